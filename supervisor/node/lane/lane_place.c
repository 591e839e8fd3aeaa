/* Replicas that come to a node and go from it, as the catalog wants it.
 *
 * Who leads a group takes it step by step to the wanted voters (group_place()). It does so only while the
 * settings in force in the group's own log are those of its catalog: they name the replicas, too. So a leader
 * whose catalog is older than that of the one before goes back on nothing: its log has newer settings.
 *
 * A node that is wanted waits until the leader invites it. The leader does that after a majority has said
 * that it leads, asked since it knew what the catalog wants (shard/engine/join.c says why), and names the version of
 * that wish: an invitation of an earlier one, which was long on its way, counts for nothing.
 *
 * A node that is not wanted any more removes its replica when no operation is open that might want it back, which
 * is so after the group has committed a configuration without it, and when it hears no leader of it any more. */
#include <stdio.h>
#include <string.h>

#include "proto/base/fault.h"
#include "storage/log.h"
#include "supervisor/node/lane/lane.h"

#define PLACE_EVERY_MS 100
#define LEAVE_AFTER_ELECTIONS 3 /* Timeouts in which no leader was heard of a replica that is to go. */

static struct replica_job *job_of(struct writer_job *job)
{
    return CONTAINER_OF(job, struct replica_job, job);
}

static struct log_scope scope_of(const struct lane_slot *s)
{
    return (struct log_scope){.node = s->lane->self->name, .group = (uint32_t)s->group, .has_group = 1};
}

static void submit(struct lane_slot *s,
                   enum sg_err (*run)(struct writer_job *job, struct kv *kv, struct kv_txn *txn),
                   void (*done)(struct writer_job *job, enum sg_err err))
{
    s->opening = true; /* Who leaves waits for it. */
    s->replica_job.job = (struct writer_job){.run = run, .done = done, .size_bytes = 512};
    writer_submit(s->lane->writer, &s->replica_job.job);
}

/* --- A replica begins -------------------------------------------------------------------- */

static enum sg_err begin_run(struct writer_job *job, struct kv *kv, struct kv_txn *txn)
{
    const struct replica_job *j = job_of(job);
    const struct lane_slot *s = CONTAINER_OF(j, struct lane_slot, replica_job);
    enum sg_err err = j->founders_count == 0
                          ? group_join(kv, txn, s->group, j->floor)
                          : group_bootstrap(kv, txn, s->group, j->founders, j->founders_count);
    if (err == SG_OK && j->founders_count > 0 && j->is_unverified) {
        err = log_unverified_put(kv, txn, s->group);
    }
    return err == SG_EXISTS ? SG_OK : err;
}

static void begin_done(struct writer_job *job, enum sg_err err)
{
    struct lane_slot *s = CONTAINER_OF(job_of(job), struct lane_slot, replica_job);

    s->opening = false;
    if (err != SG_OK) {
        (void)snprintf(s->why, sizeof s->why, "cannot write the shard's first log entry: %s",
                       sg_err_text(err));
        lane_slot_count(s);
    } else if (!s->lane->leaving) {
        lane_slot_open(s);
    }
}

/* One founder stands at once: the preferred one, or leaders are spread; no drained one, while there is another. */
static void found(struct lane_slot *s)
{
    const struct catalog_place *p = &s->place;
    uint64_t first = s->preferred != 0 ? s->preferred : p->founders[s->group % p->founders_count];
    for (size_t i = 0; i < p->founders_count && (s->lane->drained & 1u << (first - 1)) != 0; i++) {
        first = p->founders[i];
    }
    s->stands_first = first == s->lane->self->id;
    s->replica_job.floor = (struct group_floor){0};
    memcpy(s->replica_job.founders, p->founders, sizeof p->founders);
    s->replica_job.founders_count = p->founders_count;
    lane_slot_stage(s, SLOT_HERE);
    submit(s, begin_run, begin_done);
}

void lane_joined(struct lane *l, uint64_t from, const struct message *m)
{
    struct lane_slot *s = lane_slot(l, m->group);
    bool is_meant = s != NULL && s->stage == SLOT_AWAITS && !s->opening && !l->leaving &&
                    s->place.version == m->join.version && m->join.term >= s->place.floor;
    if (!is_meant) {
        return; /* Or not yet: it comes again. */
    }
    struct log_scope scope = scope_of(s);
    LOG(REPLICA_BEGINS, &scope, "by=%s index=%llu", l->founders[from - 1].name,
        (unsigned long long)m->join.index);
    s->stands_first = false;
    s->replica_job.floor = (struct group_floor){m->join.index, m->join.term, from};
    s->replica_job.founders_count = 0;
    lane_slot_stage(s, SLOT_HERE);
    submit(s, begin_run, begin_done);
}

/* --- A replica ends ------------------------------------------------------------------------- */

static enum sg_err end_run(struct writer_job *job, struct kv *kv, struct kv_txn *txn)
{
    struct lane_slot *s = CONTAINER_OF(job_of(job), struct lane_slot, replica_job);
    return group_remove(kv, txn, s->group, INSTALL_SLICE_ROWS, &s->replica_job.is_over);
}

static void end_done(struct writer_job *job, enum sg_err err)
{
    struct lane_slot *s = CONTAINER_OF(job_of(job), struct lane_slot, replica_job);
    struct log_scope scope = scope_of(s);

    s->opening = false;
    if (err != SG_OK || !s->replica_job.is_over) {
        return; /* The next tick goes on. */
    }
    LOG(REPLICA_REMOVED, &scope, " ");
    lane_slot_stage(s, s->place.is_held ? SLOT_AWAITS : SLOT_IS_AWAY);
}

/* A leader that is heard counts on this replica: the group has taken it in again, and this node's catalog is behind. After a
 * start nobody can have been heard yet, and while no other node is connected nobody will be. */
static bool is_counted_on(struct lane_slot *s)
{
    const struct lane *l = s->lane;
    uint64_t now_ms = loop_now_ms(l->loop);
    struct group_status status = {.leader = 0};
    if (s->stage != SLOT_HERE) {
        return false;
    }
    if (s->shard != NULL) {
        group_wake(shard_group(s->shard)); /* A leader that has sent it away says nothing more to it. */
        group_status(shard_group(s->shard), &status);
    }
    bool is_heard = !status.stopped && status.leader != 0;
    if (is_heard || s->opening || s->counted_ms == 0 || lane_next_silent(l, UINT32_MAX, 0) == 0) {
        s->counted_ms = now_ms;
    }
    return now_ms - s->counted_ms < LEAVE_AFTER_ELECTIONS * (uint64_t)l->options->election_timeout_ms;
}

/* The shard first, when all that it has under way is over, then what the store has of it. */
static void leave(struct lane_slot *s)
{
    if (is_counted_on(s)) {
        return;
    }
    if (s->stage == SLOT_HERE) {
        struct log_scope scope = scope_of(s);
        LOG(REPLICA_LEAVES, &scope, "version=%llu", (unsigned long long)s->place.version);
        lane_slot_stage(s, SLOT_LEAVES);
    }
    if (s->opening) {
        return;
    }
    if (s->shard != NULL) {
        shard_stop(s->shard);
        if (!shard_is_idle(s->shard)) {
            return;
        }
        shard_free(s->shard);
        s->shard = NULL;
    }
    s->leader = 0;
    s->led_since_ms = 0;
    s->reopen_ms = 0;
    s->reopen_gap_ms = 0;
    s->why[0] = '\0';
    lane_slot_count(s);
    submit(s, end_run, end_done);
}

void lane_slot_placed(struct lane_slot *s, const struct shard_order *order)
{
    s->place = order->place;
    s->is_ordered = !s->lane->options->moved_by_hand;
    s->lane->is_moving = s->lane->is_moving || s->place.is_watched || !s->place.is_held;
    s->counted_ms = s->place.is_held ? 0 : s->counted_ms;
    lane_slot_fence(s);
    if (s->stage == SLOT_IS_AWAY && s->place.is_held) {
        if (s->place.founders_count > 0 && s->place.floor == 0) {
            s->replica_job.is_unverified = order->is_unverified;
            found(s);
        } else {
            lane_slot_stage(s, SLOT_AWAITS);
        }
    } else if (s->stage == SLOT_AWAITS && !s->place.is_held) {
        lane_slot_stage(s, SLOT_IS_AWAY);
    }
}

/* --- The leader ----------------------------------------------------------------------------- */

static void invite(struct group_read *r, enum sg_err err)
{
    struct lane_slot *s = CONTAINER_OF(r, struct lane_slot, invitation);
    struct message m = {.kind = MESSAGE_JOIN, .group = s->group};
    struct group_status status;

    s->is_inviting = false;
    if (err != SG_OK || s->shard == NULL) {
        return;
    }
    group_status(shard_group(s->shard), &status);
    m.join = (struct message_join){
        .version = s->invited_version, .term = status.term, .index = status.commit_index};
    transport_send(&s->lane->transport, s->invited, &m);
}

uint64_t lane_next_silent(const struct lane *l, uint32_t silent, uint64_t after)
{
    for (uint64_t i = 0; i < NODES_MAX; i++) {
        uint64_t node = (after + i) % NODES_MAX + 1;
        if ((silent >> (node - 1) & 1) != 0 && l->linked[node - 1]) {
            return node;
        }
    }
    return 0;
}

/* It may be down in this group only, or have none. */
static void call_in(struct lane_slot *s, uint32_t silent)
{
    uint64_t node = lane_next_silent(s->lane, silent, s->invited);
    if (s->is_inviting || node == 0) {
        return;
    }
    s->invitation = (struct group_read){.done = invite};
    s->invited = node;
    s->invited_version = s->place.version;
    s->is_inviting = group_read(shard_group(s->shard), &s->invitation) == SG_OK;
}

static void lead(struct lane_slot *s, bool is_second)
{
    const struct catalog_place *wanted = &s->place;
    char why[128];

    if (s->led_since_ms == 0 || !s->is_ordered || wanted->voters_count < REPLICAS_MIN ||
        (shard_settings_version(s->shard) != s->settings_version && !FAULT_BUG("placed-by-old-wish"))) {
        return;
    }
    const struct group_wish wish = {.nodes = wanted->voters,
                                    .voters_count = wanted->voters_count,
                                    .listeners_count = wanted->listeners_count};
    struct group_placing p =
        group_place(shard_group(s->shard), &wish, !shard_is_near_cutoff(s->shard, why, sizeof why));
    struct message_placing now = {
        .group = s->group, .version = wanted->version, .step = p.step, .node = p.node, .left = p.left};
    if (p.step != GROUP_CATCHES_UP || p.node != s->placing.node) {
        s->snapshot_left_bytes = 0;
    }
    now.left_bytes = s->snapshot_left_bytes;
    s->is_placed = p.step == GROUP_IS_PLACED;
    if (is_second && p.silent != 0) {
        call_in(s, p.silent);
    }
    if (wanted->is_watched && (is_second || now.step != s->placing.step)) {
        s->placing = now;
        s->lane->events.placed(s->lane->impl, s->lane, &now);
    }
}

void lane_place_tick(struct lane *l, bool is_second)
{
    uint64_t now = loop_now_ms(l->loop);
    bool is_due = is_second || (l->is_moving && now - l->placed_ms >= PLACE_EVERY_MS);
    if (l->leaving || l->level < LEVEL_MOVES || !is_due || l->options->moved_by_hand) {
        return;
    }
    l->placed_ms = now;
    l->is_moving = false;
    for (size_t i = 0; i < l->stirred_count; i++) {
        struct lane_slot *s = l->stirred[i];
        if (lane_slot_restore_tick(s)) {
            l->is_moving = true;
            continue;
        }
        l->is_moving = l->is_moving || s->place.is_watched || s->stage == SLOT_LEAVES;
        bool is_unwanted =
            s->is_ordered && !s->place.is_held && s->stage != SLOT_IS_AWAY && s->stage != SLOT_AWAITS;
        if (is_unwanted || s->stage == SLOT_LEAVES) { /* Is it wanted again, then as a new one, after this. */
            leave(s);
        } else if (s->stage == SLOT_HERE && s->shard != NULL && (is_second || s->place.is_watched)) {
            lead(s, is_second);
        }
    }
}
