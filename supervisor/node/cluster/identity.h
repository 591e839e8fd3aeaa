/* What a data directory knows of itself: its identity, whose it is, and the
 * identities of all founding members once the cluster is formed. */
#ifndef SUPERVISOR_NODE_CLUSTER_IDENTITY_H
#define SUPERVISOR_NODE_CLUSTER_IDENTITY_H

#include "proto/frame.h"
#include "storage/kv.h"

struct node;

/* What a lane's store says of a directory that is made ready for a node before its first start
 * (supervisor/recover). */
struct identity_note {
    const char *owner;
    struct identity identity;
    const struct identity *members; /* Of all founders, by id - 1: in the first lane, where the cluster is */
    size_t members_count;           /* formed with that; 0: another lane. */
    uint64_t id;                    /* Of a node that joined; 0: it is a founder. */
};
MUST_USE enum sg_err identity_write(struct kv *kv, struct kv_txn *txn, const struct identity_note *note);

#define META_IDENTITY "identity"
#define META_OWNER "owner"     /* "cluster/node/lanes", and perhaps more behind it. */
#define META_ID "id"           /* Of a node that joined, 8 bytes; founders' follow from their names. */
#define META_MEMBERS "members" /* Records of a founder's id and its directory's identity. */
#define MEMBER_RECORD_SIZE (8 + IDENTITY_SIZE)

/* Puts into each store what only its journal has; then reads or makes this directory's identity and,
 * if formed, the members' ones. With more lanes than before it spreads the groups over them (spread.h).
 * One commit in each store: what was read is durable when it returns SG_OK.
 * SG_REFUSED, SG_CORRUPT, SG_IO: why says which and what to do. */
MUST_USE enum sg_err identity_load(struct node *n, char *why, size_t why_size);

/* From this transaction on the store has a journal: a program that knows none refuses the
 * directory, as it would vote twice. SG_IO, SG_CORRUPT. */
MUST_USE enum sg_err identity_note_journal(struct kv *kv, struct kv_txn *txn);

/* Notes META_ID, in the caller's transaction. */
MUST_USE enum sg_err identity_keep_id(const struct node *n, struct kv *kv, struct kv_txn *txn);

#endif
