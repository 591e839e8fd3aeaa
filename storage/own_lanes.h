/* Which groups have a lane of their own.
 *
 * Groups are spread over the first lanes of a node by their numbers. Each lane behind those is one group's, or
 * nobody's. One record of the first lane's store says how many are shared, and whose the others are: so what a group has lies in one lane, although
 * it passes from one store to another, which have no transaction in common. What another lane's store has of the
 * group is left over, and counts for nothing. */
#ifndef STORAGE_OWN_LANES_H
#define STORAGE_OWN_LANES_H

#include "proto/base/limits.h"
#include "storage/kv.h"

struct own_lanes {
    uint64_t generation;       /* Of the record; 0: there was never one. */
    uint64_t shared;           /* Over so many lanes groups are spread. */
    uint64_t group[LANES_MAX]; /* By lane: whose it is; 0: shared, or nobody's. */
};

/* Which of so many shared lanes a group lives on, unless it has one of its own. The catalog and the audit log: the first. */
unsigned own_lanes_spread(uint64_t group, size_t shared);
/* The lane of its own that the group has; 0, which is shared: none. */
unsigned own_lanes_find(const struct own_lanes *o, uint64_t group);
/* Does what this lane's store has of the group count? */
bool own_lanes_counts(const struct own_lanes *o, unsigned lane, uint64_t group);

/* Of the first lane's store. Without a record: SG_OK, and nobody has one. SG_CORRUPT, SG_IO. */
MUST_USE enum sg_err own_lanes_get(struct kv *kv, struct kv_txn *txn, struct own_lanes *out);
/* In the caller's write transaction; the generation is one more than that of the record before. SG_IO. */
MUST_USE enum sg_err own_lanes_put(struct kv *kv, struct kv_txn *txn, const struct own_lanes *o);

/* Is it the record, as it stands in a store's file, whole (storage/lmdb/lmdb_pages.h)? */
bool own_lanes_is_record(struct span key, struct span stored, struct own_lanes *out);

#endif
