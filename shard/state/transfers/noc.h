/* The notifications of change (NOCs) that are known for a receiver, as receiver_print() identifies one.
 *
 * From LEVEL_STATUS on a row names each receiver's newest NOC, and each NOC names the one before it. The corrected data stay in
 * the bank's file, so only a node with the keys can apply them. */
#ifndef SHARD_STATE_TRANSFERS_NOC_H
#define SHARD_STATE_TRANSFERS_NOC_H

#include "shard/state/rows/effect.h"
#include "shard/state/state.h"

/* Make this NOC the newest of the receiver that its item names, and set its previous. The caller stores the row. */
MUST_USE enum sg_err noc_link(struct apply *a, struct item_row *row);

/* Set *any to whether the shard knows a NOC of any receiver. SG_CORRUPT, SG_IO. */
MUST_USE enum sg_err noc_any(struct rows *r, bool *any);

/* Apply one NOC to t; new texts lie in the arena. SG_INVALID: its data cannot be read safely. SG_NOTFOUND: the bank's file is
 * gone. t is unchanged after an error. SG_NOKEY, SG_CORRUPT, SG_IO. */
MUST_USE enum sg_err noc_apply(struct rows *r, const struct item_row *noc, struct transfer *t,
                               struct arena *a);

struct nocs {
    size_t count;
    uint64_t newest; /* An item's number; 0: there is none. */
    uint64_t
        unreadable; /* One that could not be applied, and that no later one with its code replaces; or 0. */
};

/* Apply to t, oldest first, up to count_max NOCs of receiver, and then later ones of the receiver that results. SG_NOKEY,
 * SG_CORRUPT, SG_IO. */
MUST_USE enum sg_err nocs_apply(struct rows *r, const struct transfer *receiver, size_t count_max,
                                struct transfer *t, struct arena *a, struct nocs *out);

#endif
