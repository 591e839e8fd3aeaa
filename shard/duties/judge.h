/* What can be refused without the log. Private to shard/. */
#ifndef SHARD_DUTIES_JUDGE_H
#define SHARD_DUTIES_JUDGE_H

#include "shard/duties/submit.h"

/* An account is kept without the blanks that people type, so that it is the same content however it was typed. true: t
 * had some, and its account lies in the arena now. */
bool judge_packs_account(struct transfer *t, struct arena *a);

/* Payments are answered before rows show them. Does t name one that they don't have, while they lack some of those that
 * were answered up to index? Then the store commits, and t is to be judged when q->shown_index is at q->awaited_index. */
bool judge_awaits_rows(struct submitter *q, const struct transfer *t, uint64_t index);

/* Name the original of t, a reversal from a NACHA file in s, the head of the queue. The id lies in the arena. Return false if
 * the search needs another turn: then ask again. If the rows cannot be read, return true with *err set. */
bool judge_finds_original(struct submitter *q, const struct shard_submit *s, struct transfer *t,
                          struct arena *texts, enum sg_err *err);

/* Is t refused here and now? Then out is its answer. Else t is complete (a reversal has all of its original), and out
 * has what is to be said of its bank. Texts come from the arena. Rows that are looked at count in q->lookups_left. */
bool judge_refuses(struct submitter *q, struct transfer *t, struct arena *texts, struct submit_result *out);

/* Set q->has_nocs. If the rows cannot be read it is true, so that each payment looks for itself. */
void judge_find_nocs(struct submitter *q);
/* Add a note to out if t's receiver has a NOC. With apply_nocs, also correct t. Return false if the NOCs cannot be read and
 * t must be corrected: then out is a rejection. */
bool judge_applies_nocs(struct submitter *q, struct transfer *t, struct arena *texts,
                        struct submit_result *out);

#endif
