/* Finds the payments that the entries of a submitted REVERSAL batch take back. Such an entry names no original, so it is
 * matched by originator, receiving bank, account and amount. Accounts may be encrypted, so only the leader can do this;
 * apply then treats the entry like any other reversal (reversal.h).
 *
 * Calling sequence: originals_new(), originals_search() until it is done, originals_match() for each entry in order,
 * originals_free(). Each call may have a transaction of its own. */
#ifndef SHARD_STATE_TRANSFERS_ORIGINALS_H
#define SHARD_STATE_TRANSFERS_ORIGINALS_H

#include "shard/state/transfers/facts.h"

struct originals;

/* Begin a search for those of the transfers that are transfer_is_file_reversal(). It covers the payments that were accepted
 * or put into a file within REVERSAL_SEARCH_DAYS before now_ms. The transfers are not kept. */
struct originals *originals_new(const struct transfer *transfers, size_t count, int64_t now_ms);
/* NULL is allowed. */
void originals_free(struct originals *o);

bool originals_are_found(const struct originals *o);
/* Look at about REVERSAL_SEARCH_VISITS more payments. SG_CORRUPT, SG_IO, SG_NOKEY. */
MUST_USE enum sg_err originals_search(struct originals *o, struct rows *r);

/* Set t->reverses, in r->arena, or leave it empty if no payment fits. Of several that fit, only those with t's
 * individual_id count, if there are any, and of these only those with the latest effective date: an earlier run of a
 * recurring payment is never reversed in their place. One that may still be reversed is preferred. Otherwise t names
 * one that may not, and apply refuses it. If t's id was accepted before, t names what it named then.
 * SG_CORRUPT, SG_IO. */
MUST_USE enum sg_err originals_match(struct originals *o, const struct fact_reader *r, struct transfer *t);

#endif
