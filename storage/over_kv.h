/* A store with changes that only this view of it has. They wait in memtables.
 *
 *   over_kv_open(&store, NULL, &view)
 *   kv_begin(&view, false, &txn)       a read transaction of the store
 *   kv_put(&view, txn, ...)            seen through the view, and by nobody else
 *   kv_abort(&view, txn)               the changes stay
 *   kv_close(&view)
 *
 * A reader of a stopped node puts into it what only the journal has. The storage writer runs its jobs in it, and
 * brings their changes into the store while it runs the next ones:
 *
 *   m = over_kv_freeze(&view)          later changes go into a new memtable; m is still seen
 *   memtable_write(m, &store, ...)     on another thread, and kv_commit() of the store
 *   over_kv_forget_frozen(&view)
 *
 * A transaction of the view may begin before or after that commit: m hides whatever the two differ in.
 *
 * One thread at a time, and one transaction. The three functions at the end are called between two. */
#ifndef STORAGE_OVER_KV_H
#define STORAGE_OVER_KV_H

#include "storage/memtable.h"

/* txn: a read transaction of the store that is the view's first one, or NULL. Both are borrowed until kv_close(), which
 * leaves the transaction open that is there then. A commit is refused (SG_IO). */
void over_kv_open(struct kv *store, struct kv_txn *txn, struct kv *out);

/* Of the changes that are not frozen: the memory that they take; */
size_t over_kv_size_bytes(const struct kv *view);
/* and does one of them delete a record whose key has rotted? Such a record stands where no search by its key looks,
 * so memtable_write() would leave it there. */
bool over_kv_has_misplaced(const struct kv *view);

/* Take back all changes that are not frozen. */
void over_kv_undo(struct kv *view);
/* The view's until over_kv_forget_frozen(), which comes before the next call. */
const struct memtable *over_kv_freeze(struct kv *view);
/* The store has committed it. */
void over_kv_forget_frozen(struct kv *view);

#endif
