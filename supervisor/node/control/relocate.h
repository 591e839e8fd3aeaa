/* A routing number gets a lane of its own on this node, or goes back to those that it shares with others.
 *
 * That is each node's own affair: only where its replica lies changes, and the group does not notice more than that this
 * replica stands still for a while. Who wants it on all nodes has one after the other do it, the leader last.
 *
 * On the loop of lane 0, except where said. */
#ifndef SUPERVISOR_NODE_CONTROL_RELOCATE_H
#define SUPERVISOR_NODE_CONTROL_RELOCATE_H

#include "shard/engine/group.h"
#include "storage/own_lanes.h"

struct lane;
struct node;

/* One at a time. Its steps run on the loops of both lanes and of lane 0, in turn. */
struct relocation {
    struct task task;      /* The step that comes next. */
    struct writer_job job; /* What a store does of it. */
    struct node *node;
    struct lane *from, *to;
    uint64_t group;
    bool wants_own;             /* Else it goes back to the shared lanes. */
    bool is_vacated;            /* This node has no replica of it any more: only the lane is given back. */
    struct own_lanes own_lanes; /* As they will be. */
    struct group_copy copied;   /* And committed, */
    struct group_copy copying;  /* or under way. */
    uint64_t until_ms;          /* Monotonic: of what may take too long. */
    _Atomic bool is_on;         /* No lane is through with leaving before it has ended. */
    enum sg_err err;            /* How the last one ended; */
    char why[256];              /* unless SG_OK: why, and nothing has changed. */
};

/* Is there a lane of its own for one more group? 0: no. */
unsigned relocate_free_lane(const struct node *n);

/* Begin to move the node's replica; is_on says how long that takes. wants_own: to a lane of its own, else back.
 * SG_EXISTS: it is there. SG_BUSY: another one is under way. SG_REFUSED: there is no free lane, or the node leaves. */
MUST_USE enum sg_err relocate_begin(struct node *n, uint64_t group, bool wants_own);
/* Each heartbeat: the lane of a group whose replica went to another node is free again. */
void relocate_tick(struct node *n);

#endif
