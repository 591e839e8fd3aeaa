#include "supervisor/node/lane/lane.h"

#include <string.h>

#include "proto/base/fault.h"
#include "proto/base/mem.h"
#include "proto/level.h"
#include "storage/log.h"
#include "supervisor/node/lane/pace.h"

#define TICK_MS 50
#define LOST_GROUPS_A_TURN 256

#define STORE_LOST                                                                                          \
    "the data directory was moved or deleted while the node was running, so new writes would be lost. Put " \
    "the same directory back, then start the node"

static void writer_failed(void *impl, enum sg_err err)
{
    struct lane *l = impl;
    l->events.fatal(l->impl, err,
                    l->kv->ops->is_in_place(l->kv->impl)
                        ? "a write to the store failed, so the node stops instead of retrying. Acknowledged "
                          "data is intact. Check the disk, then start the node"
                        : STORE_LOST);
}

/* A group that stopped was led by that node as far as it knew. NULL: it can't be opened, perhaps on no node: then it counts
 * whether a leader speaks to it. */
static bool other_leads(const struct lane *l, const struct group *g, uint64_t heard_ms)
{
    struct group_status status;
    if (g == NULL) {
        return heard_ms != 0 && loop_now_ms(l->loop) - heard_ms < 2ull * l->options->election_timeout_ms;
    }
    group_status(g, &status);
    return status.leader != 0 && status.leader != l->self->id;
}

/* Then what this store has is there, too, and can come back from there. */
static bool others_lead(const struct lane *l)
{
    bool all = true;
    for (size_t i = 0; i < l->slots_count; i++) {
        const struct lane_slot *s = l->slots[i];
        bool counts = s->stage == SLOT_HERE || s->stage == SLOT_MOVES;
        const struct group *g = s->shard == NULL ? NULL : shard_group(s->shard);
        all = all && (!counts || other_leads(l, g, s->heard_ms));
    }
    for (size_t i = 0; i < LANE_GUESTS && l->number == 0; i++) {
        bool counts = i != AUDIT_GROUP || l->level >= LEVEL_AUDIT;
        all = all && (!counts || other_leads(l, l->guests[i], l->guests_heard_ms[i]));
    }
    return all;
}

/* A damaged page is neither read nor mended while the store is open; the next start makes the
 * store anew. If this one has just looked and found nothing, another would, too: then
 * the groups that the page does not concern go on for a while. After that no look is believed any more, for
 * nobody would ever end it; but a node that is needed never gives away what may be the only copy. */
static bool store_is_whole(struct lane *l)
{
    bool has_pages = l->kv->ops->suspect != NULL;
    bool is_trusted = l->kv->was_looked_at && loop_now_ms(l->loop) < l->opened_ms + STORE_TRUSTED_MS;
    if (!kv_is_broken(l->kv) || !has_pages || is_trusted) {
        return true;
    }
    if (l->kv->was_looked_at && others_lead(l)) {
        kv_suspect(l->kv, true);
    }
    kv_fail(l->kv);
    l->events.fatal(l->impl, SG_CORRUPT,
                    "a page of the store is damaged. The node rebuilds the store when it next starts");
    return false;
}

/* A store that writes nothing, since it leads without work or seems to have no
 * room, has to be asked. */
static bool store_is_there(struct lane *l)
{
    if (l->kv->ops->is_in_place(l->kv->impl)) {
        return true;
    }
    kv_fail(l->kv);
    l->events.fatal(l->impl, SG_IO, STORE_LOST);
    return false;
}

/* --- Orders from the catalog -------------------------------------------------------- */

static void order_run(struct task *t)
{
    struct shard_order *order = CONTAINER_OF(t, struct shard_order, task);
    struct lane *l = order->lane;
    struct lane_slot *s = lane_slot(l, order->group);
    bool is_new = s == NULL;

    if (l->leaving) {
        goto out;
    }
    if (is_new && !order->place.is_held) {
        goto out;
    }
    if (is_new) {
        s = lane_slot_add(l, order->group);
        lane_slot_stage(s, SLOT_IS_AWAY);
    }
    lane_slot_stir(s);
    s->is_placed = false;
    s->preferred = order->preferred;
    s->preferred_else = order->preferred_else;
    bytes_set(&s->settings, span_bytes(&order->settings));
    s->settings_version = order->settings_version;
    s->origin_turn = order->origin_turn;
    s->origin_turns = order->origin_turns;
    bytes_set(&s->inbound_sharers, span_bytes(&order->inbound_sharers));
    lane_slot_placed(s, order);
    if (s->shard != NULL) {
        shard_settings_changed(s->shard);
    }
out:
    bytes_release(&order->settings);
    bytes_release(&order->inbound_sharers);
    mem_free(order);
}

void lane_order(struct shard_order *order)
{
    order->task.run = order_run;
    if (order->lane->number == 0) {
        order_run(&order->task);
    } else {
        loop_post(order->lane->loop, &order->task);
    }
}

struct level_order {
    struct task task;
    struct lane *lane;
    uint32_t level;
    char program[NAME_SIZE_MAX + 1];
};

static void level_run(struct task *t)
{
    struct level_order *order = CONTAINER_OF(t, struct level_order, task);
    struct lane *l = order->lane;
    l->level = order->level;
    memcpy(l->level_program, order->program, sizeof l->level_program);
    lane_journal_look(l);
    lane_stir_all(l);
    if (l->level >= LEVEL_SLEEP && !l->leaving) {
        dormitory_begin(l->dormitory);
    }
    for (size_t i = 0; !l->leaving && i < l->slots_count; i++) {
        if (l->slots[i]->shard != NULL) {
            shard_settings_changed(l->slots[i]->shard);
        }
    }
    mem_free(order);
}

static enum sg_err journal_run(struct writer_job *job, struct kv *kv, struct kv_txn *txn)
{
    return CONTAINER_OF(job, struct lane, journal_job)->events.note_journal(kv, txn);
}

static void journal_done(struct writer_job *job, enum sg_err err)
{
    struct lane *l = CONTAINER_OF(job, struct lane, journal_job);
    uint64_t epoch = loop_random(l->loop);
    const struct journal_options options = {.disk = l->journal,
                                            .epoch = epoch == 0 ? 1 : epoch,
                                            .segment_bytes = l->options->journal_segment_bytes,
                                            .has_end_mark = l->level >= LEVEL_END_MARK};
    if (err == SG_OK) { /* Else the store's commits go on doing it. */
        writer_journal(l->writer, &options);
    }
}

void lane_journal_look(struct lane *l)
{
    if (l->journal != NULL && l->journal_job.run == NULL && l->level >= LEVEL_JOURNAL && !l->leaving) {
        l->journal_job = (struct writer_job){.run = journal_run, .done = journal_done, .size_bytes = 64};
        writer_submit(l->writer, &l->journal_job);
    }
    if (l->level >= LEVEL_END_MARK) {
        writer_mark_journal(l->writer);
    }
}

void lane_level(struct lane *l, const struct level_settings *level)
{
    struct level_order *order = mem_zalloc(1, sizeof *order);
    order->task.run = level_run;
    order->lane = l;
    order->level = level->level;
    (void)span_cstr(level->program, order->program, sizeof order->program);
    if (l->number == 0) {
        level_run(&order->task);
    } else {
        loop_post(l->loop, &order->task);
    }
}

struct keys_order {
    struct task task;
    struct lane *lane;
};

static void keys_run(struct task *t)
{
    struct keys_order *order = CONTAINER_OF(t, struct keys_order, task);
    struct lane *l = order->lane;
    l->key_told = keyring_wanted(l->keys);
    lane_stir_all(l);
    for (size_t i = 0; !l->leaving && i < l->slots_count; i++) {
        if (l->slots[i]->shard != NULL) {
            shard_keys_changed(l->slots[i]->shard);
        }
    }
    mem_free(order);
}

void lane_keys(struct lane *l)
{
    struct keys_order *order = mem_zalloc(1, sizeof *order);
    order->task.run = keys_run;
    order->lane = l;
    if (l->number == 0) {
        keys_run(&order->task);
    } else {
        loop_post(l->loop, &order->task);
    }
}

struct reach_order {
    struct task task;
    struct lane *lane;
    uint64_t group;
    struct lane_reach view;
};

static void reach_run(struct task *t)
{
    struct reach_order *order = CONTAINER_OF(t, struct reach_order, task);
    struct lane_slot *s = lane_slot(order->lane, order->group);
    if (s != NULL) {
        lane_slot_stir(s);
        s->reach = order->view;
        s->reach_ms = loop_now_ms(order->lane->loop);
    }
    mem_free(order);
}

void lane_reached(struct lane *l, uint64_t group, const struct lane_reach *view)
{
    struct reach_order *order = mem_zalloc(1, sizeof *order);
    *order = (struct reach_order){.task.run = reach_run, .lane = l, .group = group, .view = *view};
    if (l->number == 0) {
        reach_run(&order->task);
    } else {
        loop_post(l->loop, &order->task);
    }
}

/* --- Messages and lost peers ----------------------------------------------------------- */

void lane_message(struct lane *l, uint64_t from, const struct message *m)
{
    struct lane_slot *s;
    bool is_leaders = m->kind == MESSAGE_APPEND_ENTRIES || m->kind == MESSAGE_SNAPSHOT_CHUNK;

    if (m->kind == MESSAGE_BEAT) {
        dormitory_hear(l->dormitory, from, &m->beat);
        return;
    }
    if (m->group < LANE_GUESTS) {
        l->guests_heard_ms[m->group] = is_leaders ? loop_now_ms(l->loop) : l->guests_heard_ms[m->group];
        if (l->guests[m->group] != NULL) {
            group_receive(l->guests[m->group], from, m);
        } else {
            group_receive_absent(l->kv, &l->transport, from, m);
        }
        return;
    }
    if (m->kind == MESSAGE_JOIN) {
        lane_joined(l, from, m);
        return;
    }
    s = lane_slot(l, m->group);
    if (s != NULL) {
        s->heard_ms = is_leaders ? loop_now_ms(l->loop) : s->heard_ms;
        lane_slot_receive(s, from, m);
    }
    if (s == NULL || s->stage == SLOT_AWAITS || s->stage == SLOT_IS_AWAY) {
        group_receive_absent(l->kv, &l->transport, from, m);
    }
}

static void slot_peer_lost(struct lane_slot *s, uint64_t peer)
{
    struct group_status status;
    if (s->shard == NULL || (s->leader != peer && s->leader != 0)) {
        return;
    }
    group_status(shard_group(s->shard), &status);
    group_peer_lost(shard_group(s->shard), peer, lane_is_likeliest(s->lane, &status, peer));
}

static void guests_peer_lost(struct lane *l, uint64_t peer)
{
    for (size_t i = 0; i < LANE_GUESTS; i++) {
        struct group_status status;
        if (l->guests[i] == NULL) {
            continue;
        }
        group_status(l->guests[i], &status);
        if (status.leader == peer || status.leader == 0) {
            group_peer_lost(l->guests[i], peer, lane_is_likeliest(l, &status, peer));
        }
    }
}

static void lost_run(struct task *t)
{
    struct lane *l = CONTAINER_OF(t, struct lane, lost);
    size_t left = LOST_GROUPS_A_TURN;

    while (l->lost_count > 0 && left > 0) {
        size_t *next = &l->lost_next[l->lost_count - 1];
        if (*next >= l->slots_count) {
            l->lost_count--;
            continue;
        }
        slot_peer_lost(l->slots[(*next)++], l->lost_peers[l->lost_count - 1]);
        left--;
    }
    if (l->lost_count > 0) {
        loop_after(l->loop, &l->lost, 0);
    }
}

void lane_peer_up(struct lane *l, uint64_t peer)
{
    l->linked[peer - 1] = true;
    dormitory_link(l->dormitory, peer, true);
    l->linked_ms[peer - 1] = loop_now_ms(l->loop);
    l->spread_ms = l->linked_ms[peer - 1];
    l->peer_leaves[peer - 1] = false;
}

void lane_peer_leaving(struct lane *l, uint64_t peer)
{
    l->peer_leaves[peer - 1] = true;
}

void lane_peer_down(struct lane *l, uint64_t peer)
{
    l->linked[peer - 1] = false;
    dormitory_link(l->dormitory, peer, false);
    l->peer_leaves[peer - 1] = false;
    guests_peer_lost(l, peer);
    for (size_t i = 0; i < l->lost_count; i++) {
        if (l->lost_peers[i] == peer) {
            l->lost_next[i] = 0;
            goto out;
        }
    }
    l->lost_peers[l->lost_count] = peer;
    l->lost_next[l->lost_count++] = 0;
out:
    l->lost.run = lost_run;
    loop_after(l->loop, &l->lost, 0);
    l->events.peer_down(l->impl, l, peer);
}

/* --- Tick --------------------------------------------------------------------------------- */

/* Slots at rest have the lane's level and the newest key that it was told of, and lack nothing. */
static void slots_tick(struct lane *l, uint64_t now)
{
    uint32_t lowest = 0;
    uint32_t keyed = l->key_told;
    uint32_t leaders = 0;
    uint64_t missing = 0;
    uint64_t rekey_left = 0;
    for (size_t i = 0; !l->leaving && i < l->stirred_count; i++) {
        struct lane_slot *s = l->stirred[i];
        uint32_t level = s->led_since_ms != 0 ? shard_level(s->shard) : 0;
        lowest = level != 0 && (lowest == 0 || level < lowest) ? level : lowest;
        leaders += s->counted_leader;
        missing += s->shard != NULL ? shard_files_missing(s->shard) : 0;
        rekey_left += s->shard != NULL ? shard_rekey_left(s->shard) : 0;
        bool stores_nothing = s->stage == SLOT_IS_AWAY || s->stage == SLOT_AWAITS;
        uint32_t own = s->shard != NULL ? shard_keyed(s->shard) : stores_nothing ? keyed : 0;
        keyed = own < keyed ? own : keyed;
        lane_slot_times_tick(s, now);
        lane_slot_drill_tick(s);
        lane_slot_salvage(s);
        if (s->shard == NULL && !s->opening && s->reopen_ms != 0 && now >= s->reopen_ms) {
            lane_slot_open(s);
        }
    }
    atomic_store(&l->level_lowest, lowest == 0 && leaders < atomic_load(&l->leaders) ? l->level : lowest);
    atomic_store(&l->files_missing, missing);
    atomic_store(&l->rekey_left, rekey_left);
    atomic_store(&l->keyed, keyed);
    atomic_store(&l->asleep, (uint32_t)dormitory_count(l->dormitory));
}

static void lane_tick(struct task *t)
{
    struct lane *l = CONTAINER_OF(t, struct lane, tick);
    uint64_t now = loop_now_ms(l->loop);

    l->events.tick(l->impl, l);
    if (now - l->each_second_ms >= 1000) {
        lane_slow_tick(l, l->each_second_ms == 0 ? 0 : now - l->each_second_ms - 1000);
        l->each_second_ms = now;
        if (!store_is_there(l) || !store_is_whole(l)) {
            return;
        }
        pace_tick(l);
        lane_lead_tick(l);
        if (!l->leaving && l->clock_verdict != DUTY_CLOCK_OFF) {
            lane_wanted_tick(l);
        }
        lane_place_tick(l, true);
        lane_standby_tick(l);
        slots_tick(l, now);
        lane_rest(l);
    }
    lane_place_tick(l, false);
    if (l->leaving) {
        lane_leave_step(l);
    } else {
        lane_drain_step(l);
    }
    if (!l->left) {
        loop_after(l->loop, &l->tick, TICK_MS);
    }
}

static void lane_tick_begin(struct lane *l)
{
    l->tick.run = lane_tick;
    loop_after(l->loop, &l->tick, TICK_MS);
}

void lane_open_all(struct lane *l)
{
    struct bytes groups = BYTES_NONE;
    struct kv_txn *txn;
    enum sg_err err = kv_begin(l->kv, false, &txn);

    l->opened_ms = loop_now_ms(l->loop);
    if (err == SG_OK) {
        err = log_groups(l->kv, txn, &groups);
        kv_abort(l->kv, txn);
    }
    if (err != SG_OK) {
        l->events.fatal(
            l->impl, err,
            "cannot read this lane's Raft groups from its store in data_dir. Check this node's disk");
        goto out;
    }
    for (size_t i = 0; i < groups.n; i += sizeof(uint64_t)) {
        uint64_t group;
        memcpy(&group, groups.p + i, sizeof group);
        if (group >= LANE_GUESTS && !l->events.is_home(l->impl, l, group) && !FAULT_BUG("lane-left-over")) {
            lane_slot_is_left(l, group);
        } else if (group >= LANE_GUESTS && lane_slot(l, group) == NULL) {
            lane_slot_open(lane_slot_add(l, group));
        }
    }
    lane_tick_begin(l);
out:
    bytes_release(&groups);
}

void lane_tick_soon(struct lane *l)
{
    if (l->tick.run == lane_tick) {
        loop_after(l->loop, &l->tick, 0);
    }
}

void lane_leave(struct lane *l)
{
    l->leaving = true;
    /* A lane that never opened anything has no tick: this is its first. */
    l->tick.run = lane_tick;
    loop_after(l->loop, &l->tick, 0);
}

void lane_init(struct lane *l, const struct lane_owner *owner, unsigned number)
{
    const struct lane_seams *seams = &owner->options->lanes[number];

    l->options = owner->options;
    l->founders = owner->founders;
    l->self = owner->self;
    l->events = owner->events;
    l->snapshot_senders = owner->snapshot_senders;
    l->files = owner->files;
    l->clocks = owner->clocks;
    l->keys = owner->keys;
    l->keyless = owner->keyless;
    l->board = owner->board;
    l->impl = owner->impl;
    l->number = number;
    l->loop = seams->loop;
    l->kv = seams->kv;
    l->journal = seams->journal;
    l->bank = seams->bank;
    l->poster = seams->poster;
    l->writer = writer_new(l->loop, l->kv, writer_failed, l);
    l->outbox = outbox_new(&(struct outbox_options){.loop = l->loop,
                                                    .link = owner->options->link,
                                                    .cluster = span_str(owner->options->cluster),
                                                    .self = owner->self->id,
                                                    .identity = owner->identity});
    l->transport = outbox_transport(l->outbox);
    l->dormitory =
        dormitory_new(&(struct dormitory_options){.loop = l->loop,
                                                  .transport = &l->transport,
                                                  .lane = number,
                                                  .heartbeat_ms = l->options->heartbeat_ms,
                                                  .election_timeout_ms = l->options->election_timeout_ms});
}
