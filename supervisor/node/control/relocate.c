#include "supervisor/node/control/relocate.h"

#include <stdio.h>

#include "proto/base/fault.h"
#include "supervisor/node/control/reconcile.h"
#include "supervisor/node/node_impl.h"

#define LOOK_MS 20
#define QUIET_MS 10000    /* Until another node leads, and all that was under way is over. */
#define CAUGHT_UP_MS 5000 /* In its new place; it goes on after that, too. */
/* Stores never shrink: a copy leaves all lanes of the disk enough to take payments. */
#define ROOM_MIN_BYTES (2 * STORE_FREE_SPACE_MIN_BYTES)

static struct relocation *relocation_of(struct task *t)
{
    return CONTAINER_OF(t, struct relocation, task);
}

static struct relocation *relocation_of_job(struct writer_job *job)
{
    return CONTAINER_OF(job, struct relocation, job);
}

/* The next step, on that lane's loop, behind all that was posted there before. */
static void go_on(struct relocation *r, const struct lane *l, void (*run)(struct task *t))
{
    r->task.run = run;
    loop_post(l->loop, &r->task);
}

static void look_again(struct relocation *r, const struct lane *l)
{
    loop_after(l->loop, &r->task, LOOK_MS);
}

static void log_end(const struct relocation *r)
{
    struct log_scope scope = node_scope(r->node);
    scope.group = (uint32_t)r->group;
    scope.has_group = 1;
    if (r->err == SG_OK) {
        LOG(LANE_MOVED, &scope, "from=%u to=%u", r->from->number, r->to->number);
    } else {
        LOG(LANE_NOT_MOVED, &scope, "from=%u err=%s why=%s", r->from->number, sg_err_name(r->err),
            LOG_TEXT(r->why));
    }
}

static void end_run(struct task *t)
{
    struct relocation *r = relocation_of(t);
    if (!r->is_vacated) { /* Else no replica has moved. */
        log_end(r);
    }
    atomic_store(&r->is_on, false);
}

static void end(struct relocation *r, enum sg_err err, const char *why)
{
    r->err = err;
    (void)snprintf(r->why, sizeof r->why, "%s", why);
    go_on(r, &r->node->lanes[0], end_run);
}

/* --- It goes back to where it was ----------------------------------------------------------- */

static void resume_run(struct task *t)
{
    struct relocation *r = relocation_of(t);
    if (r->is_vacated) {
        lane_slot_is_left(r->from, r->group);
    } else {
        lane_slot_arrives(r->from, r->group);
    }
    go_on(r, &r->node->lanes[0], end_run);
}

/* What has been copied is left over, as after a crash. */
static void give_up_run(struct task *t)
{
    struct relocation *r = relocation_of(t);
    lane_slot_is_left(r->to, r->group);
    go_on(r, r->from, resume_run);
}

static void give_up(struct relocation *r, enum sg_err err, const char *why)
{
    r->err = err;
    (void)snprintf(r->why, sizeof r->why, "%s", why);
    go_on(r, r->to, give_up_run);
}

/* --- It is there ------------------------------------------------------------------------------ */

/* Whoever moves the next node's replica counts on this one. */
static void settled_run(struct task *t)
{
    struct relocation *r = relocation_of(t);
    const struct lane_slot *s = lane_slot(r->to, r->group);
    struct group_status status = {.leader = 0};
    if (s != NULL && s->shard != NULL) {
        group_status(shard_group(s->shard), &status);
    }
    bool is_level = status.leader != 0 && !status.is_rebuilding && status.ran_index >= status.commit_index;
    bool can_wait = !r->to->leaving && loop_now_ms(r->to->loop) < r->until_ms;
    if (!is_level && can_wait) {
        look_again(r, r->to);
    } else {
        end(r, SG_OK, "");
    }
}

static void tell_run(struct task *t)
{
    struct relocation *r = relocation_of(t);
    if (r->node->state == NODE_RUNNING) {
        reconcile_again(r->node, r->group);
    }
    if (r->is_vacated) {
        end(r, SG_OK, "");
    } else {
        go_on(r, r->to, settled_run);
    }
}

static void arrive_run(struct task *t)
{
    struct relocation *r = relocation_of(t);
    lane_slot_arrives(r->to, r->group);
    r->until_ms = loop_now_ms(r->to->loop) + CAUGHT_UP_MS;
    go_on(r, &r->node->lanes[0], tell_run);
}

static void leave_run(struct task *t)
{
    struct relocation *r = relocation_of(t);
    lane_slot_is_left(r->from, r->group);
    if (r->is_vacated) {
        go_on(r, &r->node->lanes[0], tell_run);
    } else {
        go_on(r, r->to, arrive_run);
    }
}

static void settle_done(struct writer_job *job, enum sg_err err)
{
    struct relocation *r = relocation_of_job(job);
    if (err != SG_OK) {
        give_up(
            r, err,
            "the shard's new lane (worker thread) could not be recorded in the node's store. Check the disk");
        return;
    }
    FAULT_POINT("lane.moved");
    node_set_own_lanes(r->node, &r->own_lanes);
    go_on(r, r->from, leave_run);
}

/* The moment at which the replica is in its new lane.
 *
 * Two stores have no commit in common, so one record of the first lane's store says which of them counts. Whenever the node
 * dies, the next start finds the replica whole in exactly one of them:
 *
 *   - Before this commit the old one counts. Nothing has written to it since the group stopped, and it stopped with all its
 *     jobs committed. What the new one has is left over, whole or not, and is removed before anybody opens it.
 *   - Behind it the new one counts. All of the copy was committed there before this job was submitted. The old one is left
 *     over, and is removed in pieces.
 *   - Whether a commit under way took effect is known by then: the store has the record, or it has not.
 *
 * The journals agree. The old lane's has records of the group, which its store has committed: they are not put in again, and
 * if that store is made anew from them, they are left over, too. The new lane's gets the first one when the group runs there,
 * behind a store that has committed all before it. */
static enum sg_err settle(struct writer_job *job, struct kv *kv, struct kv_txn *txn)
{
    return own_lanes_put(kv, txn, &relocation_of_job(job)->own_lanes);
}

static void settle_run(struct task *t)
{
    struct relocation *r = relocation_of(t);
    r->job = (struct writer_job){.run = settle, .done = settle_done, .size_bytes = 512};
    writer_submit(r->node->lanes[0].writer, &r->job);
}

/* --- It is copied ------------------------------------------------------------------------------- */

static enum sg_err copy(struct writer_job *job, struct kv *kv, struct kv_txn *txn)
{
    struct relocation *r = relocation_of_job(job);
    struct group_store from = {.kv = r->from->kv};
    const struct group_store to = {kv, txn};
    enum sg_err err = kv_begin(from.kv, false, &from.txn);
    r->copying = r->copied;
    if (err != SG_OK) {
        return err == SG_BUSY ? SG_OK : err; /* Too many readers: the next job goes on. */
    }
    size_t rows = r->node->options.install_slice_rows;
    err = group_copy(&from, &to, r->group, &r->copying, rows != 0 ? rows : INSTALL_SLICE_ROWS,
                     INSTALL_SLICE_BYTES);
    kv_abort(from.kv, from.txn);
    return err;
}

static void copy_run(struct task *t);

static void copy_done(struct writer_job *job, enum sg_err err)
{
    struct relocation *r = relocation_of_job(job);
    if (err != SG_OK) {
        give_up(
            r, err,
            "the replica has a damaged record. Try again when 'shardgate status' shows that it is repaired");
    } else if (r->to->leaving) {
        give_up(r, SG_STOPPED, "the node is shutting down");
    } else if (r->to->kv->ops->free_bytes(r->to->kv->impl) < ROOM_MIN_BYTES) {
        give_up(r, SG_BUSY,
                "the target lane does not have enough disk space. Check with 'shardgate nodes show'");
    } else if (r->copying.is_over || FAULT_BUG("lane-half-copied")) {
        FAULT_POINT("lane.copied");
        go_on(r, &r->node->lanes[0], settle_run);
    } else {
        r->copied = r->copying;
        go_on(r, r->to, copy_run);
    }
}

static void copy_run(struct task *t)
{
    struct relocation *r = relocation_of(t);
    r->job = (struct writer_job){.run = copy, .done = copy_done, .size_bytes = INSTALL_SLICE_BYTES};
    writer_submit(r->to->writer, &r->job);
}

/* --- It stands still ------------------------------------------------------------------------------ */

static void quiet_run(struct task *t)
{
    struct relocation *r = relocation_of(t);
    char why[sizeof r->why] = "";
    bool is_late = r->from->leaving || loop_now_ms(r->from->loop) >= r->until_ms;
    enum sg_err err = lane_slot_quiets(r->from, r->group, is_late, why, sizeof why);
    if (err == SG_BUSY) {
        look_again(r, r->from);
    } else if (err == SG_OK) {
        go_on(r, r->to, copy_run);
    } else {
        end(r, err, why);
    }
}

static void begin_run(struct task *t)
{
    struct relocation *r = relocation_of(t);
    r->until_ms = loop_now_ms(r->from->loop) + QUIET_MS;
    r->task.run = quiet_run;
    quiet_run(t);
}

/* The catalog wants none here. As long as there is one, it counts where it is. */
static void vacate_run(struct task *t)
{
    struct relocation *r = relocation_of(t);
    if (lane_slot_is_vacant(r->from, r->group)) {
        go_on(r, &r->node->lanes[0], settle_run);
    } else {
        end(r, SG_BUSY, "the shard's replica on this node has not stopped yet");
    }
}

/* What an earlier move has left there goes first, while the replica runs. */
static void room_run(struct task *t)
{
    struct relocation *r = relocation_of(t);
    const struct lane_slot *s = lane_slot(r->to, r->group);
    if (r->to->leaving) {
        end(r, SG_STOPPED, "the node is shutting down");
    } else if (s != NULL && s->stage != SLOT_IS_AWAY) {
        look_again(r, r->to);
    } else {
        go_on(r, r->from, begin_run);
    }
}

/* --- Whose lanes ------------------------------------------------------------------------------------ */

unsigned relocate_free_lane(const struct node *n)
{
    for (size_t i = n->options.lanes_count - n->options.own_lanes_count; i < n->options.lanes_count; i++) {
        if (n->own_lanes.group[i] == 0) {
            return (unsigned)i;
        }
    }
    return 0;
}

static enum sg_err begin(struct node *n, uint64_t group, bool wants_own, bool is_vacated)
{
    struct relocation *r = &n->relocation;
    unsigned own = relocate_own_lane(n, group);
    size_t shared = n->options.lanes_count - n->options.own_lanes_count;
    unsigned to = wants_own ? relocate_free_lane(n) : own_lanes_spread(group, shared);

    CHECK(group >= LANE_GUESTS);
    if (atomic_load(&r->is_on)) {
        return SG_BUSY;
    }
    if ((own != 0) == wants_own) {
        return SG_EXISTS;
    }
    if ((wants_own && to == 0) || n->state != NODE_RUNNING) {
        return SG_REFUSED;
    }
    CHECK_IMPLIES(n->own_lanes.generation > 0, n->own_lanes.shared == shared);
    *r = (struct relocation){.node = n,
                             .from = node_lane_of(n, group),
                             .to = &n->lanes[to],
                             .group = group,
                             .wants_own = wants_own,
                             .is_vacated = is_vacated};
    r->own_lanes = n->own_lanes;
    r->own_lanes.generation++;
    r->own_lanes.shared = shared;
    r->own_lanes.group[wants_own ? to : own] = wants_own ? group : 0;
    atomic_store(&r->is_on, true);
    if (is_vacated) {
        go_on(r, r->from, vacate_run);
    } else {
        go_on(r, r->to, room_run);
    }
    return SG_OK;
}

enum sg_err relocate_begin(struct node *n, uint64_t group, bool wants_own)
{
    return begin(n, group, wants_own, false);
}

void relocate_tick(struct node *n)
{
    for (size_t i = n->options.lanes_count - n->options.own_lanes_count; i < n->options.lanes_count; i++) {
        const struct catalog_shard *s =
            catalog_model_shard(n->model, (struct aba){(uint32_t)n->own_lanes.group[i]});
        struct catalog_place place = {.is_held = true};
        if (s != NULL) {
            catalog_place(n->model, s, n->self->id, &place);
        }
        if (!place.is_held && atomic_load(&n->lanes[i].replicas) == 0 &&
            begin(n, n->own_lanes.group[i], false, true) == SG_OK) {
            return;
        }
    }
}
