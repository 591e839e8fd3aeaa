/* What only the journals of a data directory have: the part of the child that reads one (offline.h).
 *
 * A lane's store is behind what its node has answered by what its journal has and it has not. So who reads a
 * directory looks at the store through a view in which that is, too. Nothing is written: neither
 * to the store nor to the journal, which may be those of a node that runs, or a copy. */
#ifndef SUPERVISOR_CLI_OFFLINE_OFFLINE_JOURNAL_H
#define SUPERVISOR_CLI_OFFLINE_OFFLINE_JOURNAL_H

#include <jansson.h>

#include "storage/kv.h"

struct offline_view {
    struct kv kv;       /* Over the store, */
    struct kv_txn *txn; /* in this transaction of it. */
    char why
        [256]; /* Not empty: the journal is missing or damaged, so terms and logs are those of the store. */
};

/* store is borrowed until the end. What comes after a store's last commit is in its logs, terms and votes only: which
 * of the entries were committed one replica can't know, so rows are those of the last commit.
 * SG_IO, SG_CORRUPT: the store can't be read; nothing is open. */
MUST_USE enum sg_err offline_view_open(const char *lane_dir, struct kv *store, struct offline_view *out);
/* txn: the one that is open, which may be a later one than that of the beginning; NULL: none is. */
void offline_view_close(struct offline_view *v, struct kv_txn *txn);

/* What the journal has and the store has not, the oldest first, into rows; at most limit. *why is not empty when
 * records are missing: then these are what is left, in the order in which they lie there. SG_IO, SG_CORRUPT: as above. */
MUST_USE enum sg_err offline_journal_rows(const char *lane_dir, struct kv *store, size_t limit, json_t *rows,
                                          char *why, size_t why_size);

#endif
