/* Where groups are on their way to the nodes that the catalog wants, and operations that wait for it. Lane 0.
 *
 * Who leads a group makes the wish true (lane_place.c; of the catalog and the audit trail, which every node
 * holds, this file). While an operation waits for it, heartbeats tell of it, so that any node can show how
 * far it is, and the catalog's leader sees when it has come true. */
#ifndef SUPERVISOR_NODE_CONTROL_PLACING_H
#define SUPERVISOR_NODE_CONTROL_PLACING_H

#include "proto/frame.h"
#include "proto/operation.h"
#include "shard/engine/group.h"
#include "storage/writer.h"
#include "supervisor/node/control/estimate.h"
#include "supervisor/node/lane/lane.h"

struct node;

/* A group that every node holds: takes a node in, or is begun here. */
struct placing_guest {
    struct node *node;
    uint64_t group;
    struct group_read invitation; /* While is_inviting. */
    uint64_t invited, version;
    bool is_inviting;
    struct writer_job job; /* While is_beginning. */
    struct group_floor floor;
    bool is_beginning;
};

struct placing {
    struct bytes
        notes;   /* struct placing_note (placing.c) of each group, ascending; while an operation is open. */
    size_t told; /* Notes up to this one were in the last heartbeat. */
    struct bytes
        paces; /* struct operation_pace (placing.c) of each open operation, while this node leads the catalog. */
    struct placing_guest guests[LANE_GUESTS];
    /* Called when an invitation has stored this node's replica of the catalog or the audit trail. */
    void (*on_stored)(struct node *n, uint64_t group);
};

/* The model was read: who has which data directory? false: it is older than this node's own. */
bool placing_learn(struct node *n);
void placing_free(struct node *n);
/* Each heartbeat. */
void placing_tick(struct node *n);
/* lane_events.placed */
void placing_told(void *impl, struct lane *l, const struct message_placing *p);
/* Of the groups that this node leads, for its heartbeat: at most PLACINGS_TOLD_MAX. */
size_t placing_tell(struct node *n, struct message_placing *out);
void placing_hear(struct node *n, uint64_t from, const struct message_node_status *status);
/* The leader of the catalog or of the audit trail says that this node may begin a replica. */
void placing_joined(struct node *n, uint64_t from, const struct message *m);

/* For people: how far is it? */
struct placing_progress {
    size_t done, total;      /* Groups. */
    uint64_t left;           /* Entries that a node still lacks, as far as known. */
    uint64_t left_bytes;     /* The same of snapshots that are on their way. */
    enum estimate_unit unit; /* What its present step counts down; nothing where it waits, as for a person. */
    uint64_t units_left;
    char text[256]; /* What is done now, or what it waits for. */
};
void placing_look(const struct node *n, const struct operation_settings *o, struct placing_progress *out);

/* Of the operation's present step, at the pace that this node has seen of it. false: not known. */
MUST_USE bool placing_time_left(const struct node *n, const struct operation_settings *o, uint64_t *out_ms);

#endif
