/* One shard's rows come back from a backup into the store of a node that runs (supervisor/catalog/restore.c argues
 * the whole of it). All of this in write transactions of the caller's, and none takes longer for a larger shard.
 *
 *   group_supersede()       what the store has of the group from now on counts for nothing, whenever the node dies
 *   restore_piece() ...     in their order
 *   restore_step() ...      until it is over: then the replica is there, and counts
 *
 * A backup comes in pieces, each a row of records: kind(1) size of the key(4) size of the value(4) key value. Each piece
 * names the next, by a chain of digests from the last one to the first. So one digest, which people approve, stands for
 * all of it, and a piece is known to be right before anything of it is written. */
#ifndef SHARD_REPLICA_RESTORE_H
#define SHARD_REPLICA_RESTORE_H

#include "shard/state/state.h"

/* Numbers are on the wire: append only. */
enum restore_kind {
    RESTORE_ROW = 1, /* As in KV_STATE, without the place. */
    RESTORE_COMMAND, /* Of the log behind the rows. key: index(8) term(8). */
    RESTORE_KEPT     /* A record of storage/kept.h, its key without the group. */
};
void restore_record_add(struct bytes *piece, enum restore_kind kind, struct span key, struct span value);
/* Of a piece with this digest of its own, and all behind it; next: the same of the next one, zeros behind the last. */
struct digest restore_chain(const struct digest *own, const struct digest *next);

/* SG_CORRUPT, SG_UNSUPPORTED: it makes no sense here, and kv_damage() says why. SG_IO. */
MUST_USE enum sg_err restore_piece(struct kv *kv, struct kv_txn *txn, uint64_t group, struct span piece);

/* The same on each node that is given the backup, so that all come to the same rows. */
struct restore {
    uint64_t floor; /* The term behind which the group goes on: a multiple of RESTORE_TERMS. */
    uint64_t voters[REPLICAS_MAX];
    size_t voters_count;
    struct recovery recovery; /* With why and time_ms. */
    bool is_over;
};
/* What may have been sent waits for a person from now on (I-38); the last step makes a replica of the rows. Errors as
 * above. */
MUST_USE enum sg_err restore_step(struct kv *kv, struct kv_txn *txn, uint64_t group, struct restore *r);

#endif
