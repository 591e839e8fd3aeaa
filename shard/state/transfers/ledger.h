/* The shard's money by time, so that a day's ledger needs no transfer's row.
 *
 * In each quarter of an hour the first command that moves money leaves a ledger_row with the
 * counters from before it. So the counters at the begin of a day, in any time zone, are in the
 * first row from there on (or still the counters themselves), and what happened on a day is the
 * difference of two of them. A row costs one put a quarter, whatever happens in it.
 *
 * Quarters follow each other in the order of the log: what a leader does whose clock is behind
 * that of the one before counts in the quarter that has begun.
 *
 * This goes by the level in force, not by the command's: whoever applies anything behind the
 * entry that raised it knows these rows. */
#ifndef SHARD_STATE_TRANSFERS_LEDGER_H
#define SHARD_STATE_TRANSFERS_LEDGER_H

#include "shard/state/rows/effect.h"

/* After a command with an effect; before: the counters that it found. */
MUST_USE enum sg_err ledger_note(struct apply *a, const struct counters_row *before);

#endif
