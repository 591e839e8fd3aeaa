/* The audit trail's state (group AUDIT_GROUP): a chain of records, the oldest of which go. */
#ifndef SUPERVISOR_AUDIT_AUDIT_H
#define SUPERVISOR_AUDIT_AUDIT_H

#include "proto/audit.h"
#include "shard/ports/machine.h"

/* See machine_ops.apply. A record whose process has written this sequence or a later one is passed
 * over. There is no result. */
MUST_USE enum sg_err audit_apply(struct rows *rows, struct span command);

/* Where the trail stands; first and next are 1 while it is empty. SG_CORRUPT, SG_IO. */
MUST_USE enum sg_err audit_state(struct rows *rows, struct audit_state *out);

/* A record as it is kept. */
struct audit_link {
    uint64_t number;
    struct digest chain;
    struct span encoded; /* What the chain is over. */
    struct audit_record record;
};
/* state.first <= number < state.next. Spans lie in the arena. SG_CORRUPT, SG_IO. */
MUST_USE enum sg_err audit_link(struct rows *rows, uint64_t number, struct arena *a, struct audit_link *out);
/* The number of the record with the outcome of an act; 0: none has come. SG_CORRUPT, SG_IO. */
MUST_USE enum sg_err audit_outcome(struct rows *rows, uint64_t act, uint64_t *out);

#endif
