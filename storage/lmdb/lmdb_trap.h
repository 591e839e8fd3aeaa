/* The last line of a process that a damaged page kills.
 *
 * LMDB follows page numbers and offsets that it reads from the file; one that rotted
 * leads outside of the map, and the process ends by SIGSEGV or SIGBUS. Nothing can be
 * saved then, but people must learn which store it was and what was being read, and the
 * next process must look at the store before it opens it: so a file is left beside it.
 *
 * A page whose offsets lie may also make LMDB write over the process's own memory, which
 * ends it later and anywhere, by SIGABRT as a rule: then all stores that it has open are
 * to be looked at. */
#ifndef STORAGE_LMDB_LMDB_TRAP_H
#define STORAGE_LMDB_LMDB_TRAP_H

#include "storage/kv.h"

/* In the store's directory: it is to be looked at; */
#define LMDB_SUSPECT_NAME "suspect"
/* and, beside that one, it is to be made anew, whatever is seen. */
#define LMDB_DISTRUST_NAME "distrusted"

struct lmdb_place {
    const char *name;
    const char *suspect; /* Path of the file that is left; NULL: none. */
};

/* Leave that file now. Safe in a handler of signals. */
void lmdb_suspect(const struct lmdb_place *store);

/* For a process whose signals belong to another: no handler is set. The file lies there from lmdb_trap_watch() to
 * lmdb_trap_unwatch() instead, so that the next process looks at the store whatever this one died of. Before all that
 * follows, for good. */
void lmdb_trap_without_signals(void);

/* Of a store that is open for writing, until it is closed; at most LANES_MAX at once. store
 * is borrowed. */
void lmdb_trap_watch(const struct lmdb_place *store);
void lmdb_trap_unwatch(const struct lmdb_place *store);

/* Around each call of LMDB that touches the map, on the calling thread. The first one
 * of the process sets the handlers. store and op are borrowed until the end; key may
 * be SPAN_NONE. */
void lmdb_trap_begin(const struct lmdb_place *store, const char *op, enum kv_table table, struct span key);
void lmdb_trap_end(void);

#endif
