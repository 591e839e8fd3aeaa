/* Decisions about one payment, for single and bulk commands (cancel.c). Both write rows and an event, and return the errors of the store. */
#ifndef SHARD_STATE_TRANSFERS_DECIDE_H
#define SHARD_STATE_TRANSFERS_DECIDE_H

#include "shard/state/rows/effect.h"

/* Release a held or quarantined payment into the next window. */
MUST_USE enum sg_err decide_release(struct apply *a, struct transfer_row *row, struct span id,
                                    struct span reason);
/* Record a waiting or canceled payment as paid elsewhere. */
MUST_USE enum sg_err decide_paid(struct apply *a, struct transfer_row *row, const struct transfer *t,
                                 struct span reason);

#endif
