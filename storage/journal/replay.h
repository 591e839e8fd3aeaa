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
/* Record that the journal of this epoch marks its end. SG_IO. */
MUST_USE enum sg_err replay_note_marked(struct kv *kv, struct kv_txn *txn, uint64_t epoch);
/* Does the store's journal mark its end? SG_OK: yes. SG_NOTFOUND: no, or there is none. SG_CORRUPT, SG_IO. */
MUST_USE enum sg_err replay_known_marked(struct kv *kv, struct kv_txn *txn, uint64_t *epoch,
                                         uint64_t *number);
/* Is it that what stands in a store's file, whole (storage/lmdb/lmdb_pages.h)? */
bool replay_is_note(struct span key, struct span stored);

/* All records behind that number, in one durable commit; how many is in *count. Nothing happens
 * when the store knows no journal. Nobody else may use the store meanwhile.
 *
 * If the journal marks its end and may have lost records, the same commit marks every log of the store as
 * unverified (log_unverified_put()), and the result is SG_OK.
 *
 * SG_CORRUPT: the journal is missing, or one without end marks has lost records that somebody was told of;
 * nothing was written. SG_IO. why is a sentence about it. */
MUST_USE enum sg_err replay(struct kv *kv, struct disk *disk, uint64_t *count, char *why, size_t why_size);

/* The same, but any gap is SG_CORRUPT, and within the caller's transaction, which he ends: without a commit when this fails, or when he only
 * wants to look (storage/over_kv.h). disk without ops: there is no file. */
MUST_USE enum sg_err replay_into(struct kv *kv, struct kv_txn *txn, struct disk *disk, uint64_t *count,
                                 char *why, size_t why_size);

#endif
