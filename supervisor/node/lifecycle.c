/* A formed node starts to run, and later shuts down in order.
 *
 * Each lane leaves on its own loop (lane_leave.c). Once all have left, a note goes
 * to every lane and back behind whatever was posted before, so that nothing is on
 * its way between loops when the owner hears that the node has left. */
#include "proto/base/mem.h"
#include "supervisor/base/batch_cache.h"
#include "supervisor/node/control/reconcile.h"
#include "supervisor/node/node.h"
#include "supervisor/node/node_impl.h"

static void lane_open_run(struct task *t)
{
    struct lane *l = CONTAINER_OF(t, struct lane, tick);
    lane_open_all(l);
}

void node_run(struct node *n)
{
    struct log_scope scope = node_scope(n);
    char why[256];
    enum sg_err err;

    CHECK(n->formed);
    n->state = NODE_RUNNING;
    lane_open_all(&n->lanes[0]);
    for (size_t i = 1; i < n->options.lanes_count; i++) {
        n->lanes[i].tick.run = lane_open_run;
        loop_post(n->lanes[i].loop, &n->lanes[i].tick);
    }
    err = reconcile_open_catalog(n, why, sizeof why);
    if (err != SG_OK) {
        node_fatal(n, err, why);
        return;
    }
    LOG(NODE_RUNNING, &scope, "groups=%zu", n->lanes[0].slots_count);
    members_tick(n);
}

/* On lane 0. */
static void drained_run(struct task *t)
{
    struct node *n = CONTAINER_OF(t, struct left_note, task)->node;
    struct log_scope scope = node_scope(n);

    if (++n->lanes_drained < n->options.lanes_count) {
        return;
    }
    LOG(NODE_LEFT, &scope, " ");
    n->options.on_left(n->options.impl);
}

/* On its lane. */
static void drain_run(struct task *t)
{
    struct left_note *note = CONTAINER_OF(t, struct left_note, task);

    lane_halt(note->lane);
    note->task.run = drained_run;
    loop_post(note->node->lanes[0].loop, &note->task);
}

/* On lane 0. */
static void left_run(struct task *t)
{
    struct node *n = CONTAINER_OF(t, struct left_note, task)->node;

    if (++n->lanes_left < n->options.lanes_count) {
        return;
    }
    n->state = NODE_LEFT;
    loop_cancel(n->lanes[0].loop, &n->heartbeat);
    for (size_t i = 0; i < n->options.lanes_count; i++) {
        n->left_notes[i].task.run = drain_run;
        loop_post(n->lanes[i].loop, &n->left_notes[i].task);
    }
}

void node_lane_left(void *impl, struct lane *l)
{
    struct node *n = impl;

    n->left_notes[l->number].task.run = left_run;
    loop_post(n->lanes[0].loop, &n->left_notes[l->number].task);
}

/* On its lane. */
static void leave_run(struct task *t)
{
    lane_leave(CONTAINER_OF(t, struct left_note, task)->lane);
}

void node_leave(struct node *n)
{
    struct log_scope scope = node_scope(n);

    if (n->state == NODE_LEAVING || n->state == NODE_LEFT) {
        return;
    }
    LOG(NODE_LEAVING, &scope, "state=%s", node_state_name(n->state));
    n->state = NODE_LEAVING;
    members_tick(n); /* So that nobody hands leadership to this node meanwhile. */
    for (size_t i = 0; i < n->options.lanes_count; i++) {
        n->left_notes[i] = (struct left_note){.node = n, .lane = &n->lanes[i]};
        n->left_notes[i].task.run = leave_run;
        loop_post(n->lanes[i].loop, &n->left_notes[i].task);
    }
}

void node_free(struct node *n)
{
    if (n->catalog != NULL) {
        group_free(n->catalog);
    }
    if (n->audit.group != NULL) {
        group_free(n->audit.group);
    }
    audit_free(n);
    placing_free(n);
    batch_cache_free(n->batch_cache);
    for (size_t i = 0; i < n->options.lanes_count; i++) {
        lane_release(&n->lanes[i]);
    }
    catalog_model_free(n->model);
    keyring_free(n->keys);
    bytes_release(&n->turns_told);
    bytes_release(&n->progress.writing);
    arena_release(&n->frame_arena);
    mem_free(n);
}
