/* Our bank sends a return back: the entry is a transfer of its own (shard/ach/build/dishonor.h), which names the item that it
 * answers. A return is dishonored once, while the rules allow it. What became of the payment stays as it was: nobody knows
 * yet whose money it is. */
#ifndef SHARD_STATE_INBOUND_DISHONOR_H
#define SHARD_STATE_INBOUND_DISHONOR_H

#include "shard/state/rows/effect.h"

/* May t be accepted, which has dishonors? *why: not; else item is the row that dishonor_store() takes. */
MUST_USE enum sg_err dishonor_judge(struct apply *a, const struct settings *s, const struct transfer *t,
                                    struct item_row *item, const char **why);
/* It was, as seq. */
MUST_USE enum sg_err dishonor_store(struct apply *a, struct item_row *item, uint64_t seq);
/* Count a contest in the ledger, once, if it answers a dishonor that is not noted with a payment: that of a second return,
 * or of a return from a file that the payment was requeued from. Call it from LEVEL_STATUS on. */
MUST_USE enum sg_err dishonor_count_contest(struct apply *a, const struct command_item *contest);
/* May the answer to this item not go any more with a window that closes on this day? It may have been held, or come back
 * with a rejected file, since it was accepted. */
MUST_USE enum sg_err dishonor_is_late(struct rows *r, const struct settings *s, uint64_t number,
                                      struct day closes, struct arena *a, bool *late);

#endif
