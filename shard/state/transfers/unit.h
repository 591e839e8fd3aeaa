/* A unit is a submitted NACHA batch whose debits equal its credits: payments with their offset. From LEVEL_STATUS on its payments
 * have one stream and one date, and none goes into a file unless all can. One row counts them, so no command visits them all. */
#ifndef SHARD_STATE_TRANSFERS_UNIT_H
#define SHARD_STATE_TRANSFERS_UNIT_H

#include "shard/state/rows/effect.h"

struct unit {
    uint64_t seq; /* Of its first payment. */
    uint32_t size, accepted, held, cancelled;
    uint64_t index;   /* Of its last change. Only a window that closed later takes it. */
    bool is_next_day; /* One of its payments is over the same-day limit. */
    char stream[STREAM_NAME_SIZE_MAX + 1];
};

/* SG_CORRUPT, SG_IO. */
MUST_USE enum sg_err unit_get(struct rows *r, uint64_t seq, struct unit *out);
/* Count an accepted payment in u, and store u. */
MUST_USE enum sg_err unit_add(struct apply *a, const struct settings *s, struct unit *u,
                              const struct transfer *t, bool is_held);
/* Record that a waiting payment changes its state. Does nothing for one that is of no unit. */
MUST_USE enum sg_err unit_move(struct apply *a, const struct transfer_row *row, enum transfer_state from,
                               enum transfer_state to);

/* Return why the unit's payments may not go into a file, or NULL. */
const char *unit_refusal(const struct unit *u, bool *needs_person);

/* Change a copy of a unit's payment so that effective_entry_date() gives it the same answer as the others. */
void unit_date(const struct settings *s, bool is_next_day, struct transfer *t);

#endif
