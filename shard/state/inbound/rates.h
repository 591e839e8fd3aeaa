/* Return rates: how many of an originator's debits come back within RATE_DAYS (Nacha Operating Rules, 2.17.2).
 *
 * For each originator and day a row counts the debits that went into files dated that day, and those that came back on it,
 * by what the rules limit apart. How many of them each file has stands in rows of its own, so that those of one that never
 * reached its bank can be taken back. Prenotes, entries without money and checks presented again don't count. */
#ifndef SHARD_STATE_INBOUND_RATES_H
#define SHARD_STATE_INBOUND_RATES_H

#include "shard/state/rows/effect.h"

/* Of one command: each originator's rows are read and written once. */
struct rates_tally;
struct rates_count {
    struct rates_tally *first; /* In the command's arena. */
};

/* It is in a file now, or leaves one. */
void rates_sent(struct apply *a, struct rates_count *c, const struct transfer *t);
/* Write those of this file. */
MUST_USE enum sg_err rates_sent_end(struct apply *a, const struct rates_count *c,
                                    const struct command_seal *file);
/* It goes into another file, and counts there: write what is left of this one. */
MUST_USE enum sg_err rates_left_end(struct apply *a, const struct rates_count *c, uint64_t file);
/* The bank never had the file. */
MUST_USE enum sg_err rates_take_back(struct apply *a, uint64_t file);

/* It came back with this code. */
void rates_returned(struct apply *a, struct rates_count *c, const struct transfer *t, struct span code);
/* Write them, and tell people of a rate that is above its limit, once a day. */
MUST_USE enum sg_err rates_returned_end(struct apply *a, const struct rates_count *c,
                                        const struct settings *s);

#endif
