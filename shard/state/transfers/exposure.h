/* Exposure: how much of an originator is accepted within some days (settings: exposure).
 *
 * For each originator and day with payments a row has all cents that were accepted up to the end of that day. So
 * what was accepted within N days is the newest row less the last one before them, and a payment costs the same
 * whatever the limits and however many came before. A day is the shard's own, as the command says. What was accepted counts,
 * also if it was cancelled later. Counting begins with the first limit. A limit of one stream has such rows of its own, under
 * "originator/stream": no name has a '/'. */
#ifndef SHARD_STATE_TRANSFERS_EXPOSURE_H
#define SHARD_STATE_TRANSFERS_EXPOSURE_H

#include "shard/state/rows/effect.h"

/* Of one SUBMIT: what is known of its originators, so that each is read and written once. */
struct exposure_tally;
struct exposure {
    const struct shard_settings *shard;
    struct day day;
    struct exposure_tally *first; /* In the command's arena. */
};
struct exposure exposure_begin(const struct apply *a, const struct settings *s);
/* May t be accepted? *refused: why not, else NULL; *held: why only as held, else empty. A file is taken as a whole,
 * so of its payments none is refused: what is over the hard limit is held. stream: that takes t. */
MUST_USE enum sg_err exposure_judge(struct apply *a, struct exposure *x, const struct transfer *t,
                                    struct span stream, const char **refused, struct span *held);
/* It was, after exposure_judge(). */
void exposure_add(struct exposure *x, const struct transfer *t, struct span stream);
/* Write what was added. */
MUST_USE enum sg_err exposure_end(struct apply *a, struct exposure *x);

/* Cents that count against one limit of this originator. today NONE: the last day on which it had a payment. */
MUST_USE enum sg_err exposure_used(struct rows *r, const struct exposure_settings *e, struct span originator,
                                   struct day today, uint64_t *cents);

#endif
