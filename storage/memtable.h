/* A memtable (O'Neil et al. 1996; LevelDB's word): changes to a store that wait in memory, in the order of their keys.
 *
 * A B+ tree that only grows: a deletion is a change like any other, a tombstone. All of its memory goes at once.
 * One thread at a time puts, gets and seeks. When nothing is put any more, another thread may write it out meanwhile. */
#ifndef STORAGE_MEMTABLE_H
#define STORAGE_MEMTABLE_H

#include "storage/kv.h"

struct memtable;

struct memtable *memtable_new(void);
void memtable_free(struct memtable *m); /* NULL is allowed. */
/* The memory that it holds. */
size_t memtable_size_bytes(const struct memtable *m);

/* Both are copied. An empty value is a tombstone. */
void memtable_put(struct memtable *m, enum kv_table table, struct span key, struct span value);

/* What these two hand out is valid until the next put; a tombstone's value is SPAN_NONE. false: there is none. */
MUST_USE bool memtable_get(struct memtable *m, enum kv_table table, struct span key, struct span *value);
/* The first change with a key >= key or, backwards, the last with a key <= key. */
MUST_USE bool memtable_seek(struct memtable *m, enum kv_table table, struct span key, bool backwards,
                            struct span *found, struct span *value);

/* Every change, in the order of keys, into a write transaction of a store. Values go as they are: they have their
 * checksums. SG_IO: the caller's failed write (I-11). */
MUST_USE enum sg_err memtable_write(const struct memtable *m, struct kv *kv, struct kv_txn *txn);

#endif
