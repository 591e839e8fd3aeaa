/* How long something will take still, by how fast it has gone so far. Pure.
 *
 * Zero it before the first use; it needs no release. */
#ifndef SUPERVISOR_NODE_CONTROL_ESTIMATE_H
#define SUPERVISOR_NODE_CONTROL_ESTIMATE_H

#include <stdbool.h>
#include <stdint.h>

#include "proto/base/check.h"

/* What is counted down. Paces of different units say nothing of each other. */
enum estimate_unit { ESTIMATE_NOTHING, ESTIMATE_BYTES, ESTIMATE_ENTRIES, ESTIMATE_REPLICAS, ESTIMATE_GROUPS };

struct estimate {
    enum estimate_unit unit;
    uint64_t first_left, first_ms; /* Where the measurement began; monotonic. */
    uint64_t left, moved_ms;       /* The newest figure, and since when it stands. */
};

/* So much is left now. The measurement begins anew with another unit, and with more than it began with. */
void estimate_note(struct estimate *e, enum estimate_unit unit, uint64_t left, uint64_t now_ms);
/* false: nobody can say: nothing is counted, or nothing has moved yet, or for ESTIMATE_STALLED_MS. */
MUST_USE bool estimate_left_ms(const struct estimate *e, uint64_t now_ms, uint64_t *out);

#endif
