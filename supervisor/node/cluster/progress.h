/* Notice that this node's data directory is an old copy, as after a reverted VM snapshot (docs/design/raft.md).
 *
 * A node counts a tick whenever its Raft logs have changed, stores the count, and then tells its peers. Each peer stores
 * the last position that it heard, and tells it back in every hello and heartbeat. A position that the node's own record
 * does not cover was written by a process whose writes are gone. The node then verifies all its logs
 * (shard/engine/survey.c).
 *
 * Until a peer has told its position back, that peer's Raft messages are ignored. So a node cannot vote, win a vote or
 * acknowledge an entry with a peer that has evidence against it.
 *
 * Lane 0 only. */
#ifndef SUPERVISOR_NODE_CLUSTER_PROGRESS_H
#define SUPERVISOR_NODE_CLUSTER_PROGRESS_H

#include "proto/frame.h"
#include "storage/writer.h"

struct node;

/* What the store of lane 0 keeps. */
struct progress_record {
    bool is_healing; /* The catalog may still name shards that the lost writes had created. */
    struct disk_position seen[NODES_MAX]; /* Of each peer, by id - 1. */
    struct disk_position
        runs[NODE_RUNS_KEPT]; /* Where each process stopped, oldest first. The last one may run. */
    size_t runs_count;
};

struct progress {
    struct progress_record record;
    struct disk_position stored; /* The newest own position that is durable. Only this one is told. */
    bool
        must_check; /* A peer may have evidence: the directory had a record at the start, or one has shown some. */
    bool has_run; /* The last of the runs is this process's. */
    bool is_changed, is_writing;
    uint32_t checked;                     /* Peers whose evidence was checked, a bit each (id - 1). */
    struct disk_position lost[NODES_MAX]; /* Evidence that the lanes are acting on, by id - 1. */
    size_t lanes_left;                    /* Lanes that have not marked their logs yet. */
    uint64_t healing_ms;                  /* Monotonic: when the catalog was last seen behind. */
    struct writer_job job;
    struct bytes writing; /* The job's copy of the record. */
    struct disk_position writing_position;
};

/* Read a record from lane 0's store. SG_NOTFOUND: it has none. SG_CORRUPT, SG_IO. */
MUST_USE enum sg_err progress_record_get(struct kv *kv, struct kv_txn *txn, struct progress_record *out);
/* Return whether a directory with this record has everything that was written up to the position. */
bool progress_record_covers(const struct progress_record *record, struct disk_position p);

/* Load the record, once, before the node hears any peer. A damaged record counts as empty, so any evidence of a peer
 * then has the logs verified. SG_IO. */
MUST_USE enum sg_err progress_load(struct node *n);
/* Count a tick if a log has changed, and store what is new. Call at each heartbeat. */
void progress_tick(struct node *n);
/* Fill in the positions of a hello or heartbeat for this peer. */
void progress_tell(const struct node *n, uint64_t to, struct message_formats *out);
/* Take the positions of a hello or heartbeat from a proven peer. */
void progress_hear(struct node *n, uint64_t from, const struct message_formats *f);
/* Return whether Raft messages of this peer may be used. */
bool progress_admits(const struct node *n, uint64_t from);
/* Return whether nothing is under way with the writer or on other lanes. */
bool progress_is_idle(const struct node *n);

#endif
