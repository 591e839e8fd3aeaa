/* What the journal has and the store has not: put in again, before anybody reads the store. */
#ifndef STORAGE_JOURNAL_REPLAY_H
#define STORAGE_JOURNAL_REPLAY_H

#include "storage/journal/journal.h"
#include "storage/kv.h"

/* How far the store has come: the number of the last record that it holds, in the transaction that
 * holds it. */
MUST_USE enum sg_err replay_note(struct kv *kv, struct kv_txn *txn, uint64_t epoch, uint64_t number);

/* What it says. SG_NOTFOUND: the store knows no journal. SG_CORRUPT, SG_IO. */
MUST_USE enum sg_err replay_known(struct kv *kv, struct kv_txn *txn, uint64_t *epoch, uint64_t *number);
/* Is it that what stands in a store's file, whole (storage/lmdb/lmdb_pages.h)? */
bool replay_is_note(struct span key, struct span stored);

/* All records behind that number, in one durable commit; how many is in *count. Nothing happens
 * when the store knows no journal. Nobody else may use the store meanwhile.
 *
 * SG_CORRUPT: records are lost that somebody was told of, so this directory has forgotten
 * promises; nothing was written. SG_IO. why is a sentence about it. */
MUST_USE enum sg_err replay(struct kv *kv, struct disk *disk, uint64_t *count, char *why, size_t why_size);

/* The same within the caller's transaction, which he ends: without a commit when this fails, or when he only
 * wants to look (storage/over_kv.h). disk without ops: there is no file. */
MUST_USE enum sg_err replay_into(struct kv *kv, struct kv_txn *txn, struct disk *disk, uint64_t *count,
                                 char *why, size_t why_size);

#endif
