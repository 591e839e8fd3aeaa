/* The store of a lane is opened, with the journal before it; a damaged store is made anew first.
 *
 * A bit that flips in a header or a pointer of the store's tree ends the process, at each
 * start anew, and what hangs on it can be neither read nor removed. Nothing is lost by it
 * that the other nodes have not: so a new store is made of what Raft and this directory
 * must not forget (storage/lmdb/remains.h), and the rest comes from the others. */
#ifndef SUPERVISOR_DAEMON_STORE_H
#define SUPERVISOR_DAEMON_STORE_H

#include "storage/journal/disk.h"
#include "storage/lmdb/lmdb_kv.h"

/* Like lmdb_kv_open(), for writing. The store is looked at before, page by page, when the last
 * process that had it open died of a damaged page, and when it can't be opened. If it is
 * damaged it is kept as "damaged.mdb", instead of an earlier one, and the new one opened.
 * SG_CORRUPT also when what must not be forgotten can't be read: nothing was changed. Nothing of *out and *journal
 * is open after an error. */
MUST_USE enum sg_err store_open(const struct lmdb_options *options, const char *node, struct kv *out,
                                struct disk *journal, char *why, size_t why_size);

#endif
