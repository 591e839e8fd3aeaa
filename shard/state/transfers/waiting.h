/* What waits for a cut-off, by the stream that it was accepted for: payments in state PENDING, in count and cents. A
 * shard without streams has no such rows: its counters say it all. */
#ifndef SHARD_STATE_TRANSFERS_WAITING_H
#define SHARD_STATE_TRANSFERS_WAITING_H

#include "shard/state/rows/effect.h"

/* A payment of this stream (empty: of none) begins to wait, or waits no more. */
void waiting_add(struct apply *a, struct span stream, enum side side, struct cents amount);
void waiting_take(struct apply *a, struct span stream, enum side side, struct cents amount);
/* Write what the command has changed. */
MUST_USE enum sg_err waiting_write(struct apply *a);

#endif
