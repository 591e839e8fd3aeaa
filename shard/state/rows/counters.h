/* Every transfer stands in one of three buckets, and what was accepted is their
 * sum, in count and in cents of each side (I-9). One that is held, or quarantined,
 * is pending, too. */
#ifndef SHARD_STATE_ROWS_COUNTERS_H
#define SHARD_STATE_ROWS_COUNTERS_H

#include "proto/rows.h"

/* Another accepted transfer, pending. false: the sum would not fit; nothing changed. */
MUST_USE bool counters_accept(struct counters_row *c, enum side side, struct cents amount);
/* From one bucket to another. CHECKs that it was there. */
void counters_move(struct counters_row *c, enum transfer_state from, enum transfer_state to, enum side side,
                   struct cents amount);
/* All payments of a file leave it, cancelled; totals are the sums over them. CHECKs that they were there. */
void counters_abandon(struct counters_row *c, const struct file_totals *totals);
/* Undo counters_abandon(). */
void counters_revive(struct counters_row *c, const struct file_totals *totals);
/* The row of one that is counted there, SEALED or CANCELLED, is removed: it still counts. */
void counters_remove(struct counters_row *c, enum transfer_state state, enum side side, struct cents amount);
/* One of those SEALED came back: it stays where it is, and counts apart. */
void counters_return(struct counters_row *c, enum side side, struct cents amount);
/* One more. */
void money_count(struct money *m, enum side side, struct cents amount);
/* CHECKs I-9. */
void counters_check(const struct counters_row *c);

#endif
