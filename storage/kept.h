/* Bytes that a replica keeps beside the state of a group: its files, by number, as they were made when
 * they were made. They are no part of the state: no digest, no snapshot; each replica has its own and
 * makes them from its rows. Each is a record with a checksum for every KEPT_PIECE_BYTES, in KV_META, where
 * programs that know nothing of them pass them over. So no job that writes them is long. Pieces are
 * written from the last one to the first, with which the file is there.
 *
 * They are kept in the order of their numbers, without a gap, up to the mark; the first ones go when the
 * state no longer has them (kept_drop()). A replica may keep them encrypted; what with is for whoever puts
 * them there. */
#ifndef STORAGE_KEPT_H
#define STORAGE_KEPT_H

#include "storage/kv.h"

/* One piece, from 0 on: the last is the first that is not as large as a piece may be, or behind which there is
 * none. SG_NOTFOUND, SG_CORRUPT (its checksum), SG_IO. value is borrowed from the transaction. */
MUST_USE enum sg_err kept_get(struct kv *kv, struct kv_txn *txn, uint64_t group, uint64_t number,
                              uint32_t piece, struct span *value, bool *is_encrypted);
/* Up to which number all are kept; 0: none. SG_CORRUPT, SG_IO. */
MUST_USE enum sg_err kept_mark(struct kv *kv, struct kv_txn *txn, uint64_t group, uint64_t *number);
/* In a write transaction: a piece of the next one after the mark, which it becomes with piece 0. key: the
 * number of the one that value is encrypted with; 0: it is in clear. SG_IO. */
MUST_USE enum sg_err kept_put(struct kv *kv, struct kv_txn *txn, uint64_t group, uint64_t number,
                              uint32_t piece, struct span value, uint32_t key);

/* The lowest number that is kept, damaged or not; 0: none. SG_IO. */
MUST_USE enum sg_err kept_first(struct kv *kv, struct kv_txn *txn, uint64_t group, uint64_t *number);
/* In a write transaction: what is kept of files up to this number goes, at most count pieces
 * of them. SG_IO. */
MUST_USE enum sg_err kept_drop(struct kv *kv, struct kv_txn *txn, uint64_t group, uint64_t upto,
                               size_t count);

/* All from the first up to *number are encrypted with this key; 0, 0: nobody knows.
 * SG_CORRUPT, SG_IO. */
MUST_USE enum sg_err kept_keyed(struct kv *kv, struct kv_txn *txn, uint64_t group, uint32_t *key,
                                uint64_t *number);
/* In a write transaction: a piece of a file up to the mark, encrypted, in place of the one
 * that is there; with piece 0 kept_keyed() says so. SG_CORRUPT, SG_IO. */
MUST_USE enum sg_err kept_rekey(struct kv *kv, struct kv_txn *txn, uint64_t group, uint64_t number,
                                uint32_t piece, struct span value, uint32_t key);

/* How far the group's events have been copied out of the store (shard/replica/auditor.h): a cursor,
 * 0 at first. SG_CORRUPT, SG_IO. */
MUST_USE enum sg_err kept_copied(struct kv *kv, struct kv_txn *txn, uint64_t group, uint64_t *cursor);
MUST_USE enum sg_err kept_copied_put(struct kv *kv, struct kv_txn *txn, uint64_t group, uint64_t cursor);

#endif
