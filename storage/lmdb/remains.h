/* What a damaged store still says of the promises that were made with it, for the new
 * store that takes its place.
 *
 * A replica may lose its rows and its log: the others have them. It must not forget its
 * term and its vote, nor how far its log went (shard/engine/salvage.c says why). All of
 * that is read from every page of the old file, whether the tree leads there or not:
 *
 *   - Term and vote stand in two tables (log.c), in pages of their own, written by the same
 *     transaction. So one page may be lost, and the newest is still there. Older ones may
 *     be there, too, on pages that are free again: terms only grow, so the greatest counts.
 *   - A log went as far as the greatest index of the greatest term that an entry has: a
 *     leader only adds behind its own entries, and one of a later term replaces what was behind its
 *     first. An entry may have been written and never committed to the store: then this
 *     replica waits for more than it need, and nothing is forgotten. So an entry behind the last one
 *     counts, too, that is damaged itself, if only group and index can be read.
 *   - The journal before the store has the newest of both. All of it counts that can be read,
 *     what the store had already, too: it promises no more than was promised once. */
#ifndef STORAGE_LMDB_REMAINS_H
#define STORAGE_LMDB_REMAINS_H

#include "storage/journal/disk.h"
#include "storage/lmdb/lmdb_pages.h"
#include "storage/log.h"

struct remains_group {
    uint64_t id;
    struct log_hard_state hard_state; /* voted_for may be LOG_VOTE_UNKNOWN. */
    uint64_t last, last_term;         /* Of its log; 0: nothing was found. */
};

struct remains {
    struct remains_group *groups; /* By id. */
    size_t count, cap;
};

/* Read it and its journal (NULL: there is none), and write what a new store must have of it in the caller's transaction: the
 * named records, and term and vote of each group. *out is to be released in each case.
 * SG_CORRUPT: an entry has a term that its group has not: nobody knows what was promised. SG_IO. */
MUST_USE enum sg_err remains_copy(const struct lmdb_pages *f, struct disk *journal, struct kv *kv,
                                  struct kv_txn *txn, struct remains *out, char *why, size_t why_size);
void remains_release(struct remains *r);

#endif
