#include "supervisor/node/control/reconcile.h"

#include <stdio.h>

#include "proto/base/mem.h"
#include "supervisor/node/node_impl.h"
#include "supervisor/node/cluster/node_keys.h"
#include "supervisor/node/control/placing.h"
#include "supervisor/node/control/steer.h"
#include "supervisor/node/cluster/upgrade.h"

/* --- Making it true ------------------------------------------------------------------- */

static void order_shard(struct node *n, const struct catalog_shard *s, const struct catalog_place *place)
{
    struct shard_order *order = mem_zalloc(1, sizeof *order);
    order->group = s->settings.routing_number.n;
    order->lane = node_lane_of(n, order->group);
    order->place = *place;
    order->origin_turn = s->origin.turn;
    order->origin_turns = s->origin.turns;
    order->preferred = s->preferred;
    order->preferred_else = s->preferred_else;
    order->settings_version = s->version;
    order->is_unverified = n->progress.record.is_healing;
    if (place->is_held) {
        catalog_model_compose(n->model, s, n->cluster, &order->settings);
        catalog_inbound_sharers(n->model, &s->settings, &order->inbound_sharers);
    }
    lane_order(order);
}

void reconcile_again(struct node *n, uint64_t group)
{
    const struct catalog_shard *s = catalog_model_shard(n->model, (struct aba){(uint32_t)group});
    struct catalog_place place;
    if (s != NULL) {
        catalog_place(n->model, s, n->self->id, &place);
        order_shard(n, s, &place);
        steer_tell(n);
    }
}

/* A shard's turn changes with others that have its immediate origin, and where it is held with nodes and
 * operations. */
struct turn_told {
    struct aba shard;
    struct origin_turn origin;
    uint64_t place_version;
    uint64_t sharers; /* A checksum of catalog_inbound_sharers(). */
    bool is_held, is_watched, takes_backup;
};

/* at: goes on from shard to shard, ascending. */
static bool is_turn_told(const struct node *n, const struct turn_told *now, size_t *at)
{
    const struct turn_told *told = (const void *)n->turns_told.p;
    size_t count = n->turns_told.n / sizeof *told;
    while (*at < count && told[*at].shard.n < now->shard.n) {
        ++*at;
    }
    return *at < count && told[*at].shard.n == now->shard.n && told[*at].origin.turn == now->origin.turn &&
           told[*at].origin.turns == now->origin.turns && told[*at].place_version == now->place_version &&
           told[*at].is_held == now->is_held && told[*at].is_watched == now->is_watched &&
           told[*at].takes_backup == now->takes_backup && told[*at].sharers == now->sharers;
}

static void order_shards(struct node *n, uint64_t known)
{
    size_t count = n->model->cluster.shards_count;
    struct bytes told = BYTES_NONE;
    struct bytes sharers = BYTES_NONE;
    size_t at = 0;
    for (size_t i = 0; i < count; i++) {
        const struct catalog_shard *s = &n->model->shards[i];
        struct catalog_place place;
        catalog_place(n->model, s, n->self->id, &place);
        bytes_clear(&sharers);
        catalog_inbound_sharers(n->model, &s->settings, &sharers);
        struct turn_told now = {.shard = s->settings.routing_number,
                                .sharers = checksum_of(span_bytes(&sharers), SPAN_NONE, SPAN_NONE),
                                .origin = s->origin,
                                .place_version = place.version,
                                .is_held = place.is_held,
                                .is_watched = place.is_watched,
                                .takes_backup = !digest_is_none(&place.backup)};
        if (!is_turn_told(n, &now, &at) || (s->version > known && place.is_held)) {
            order_shard(n, s, &place);
        }
        bytes_append(&told, &now, sizeof now);
    }
    bytes_release(&sharers);
    bytes_release(&n->turns_told);
    n->turns_told = told;
}

/* Whole, or nothing: without the row of a key, say, this node would make the first one again
 * and encrypt payments with what no other node has. Without an applied row there are none yet,
 * or what is left is nobody's: the group waits for others. */
static enum sg_err model_read(struct node *n, struct rows *rows)
{
    struct applied_row applied;
    enum sg_err err = applied_row_get(rows, &applied);
    if (err == SG_NOTFOUND) {
        return SG_OK;
    }
    if (err == SG_OK && applied.has_set && n->catalog_told != 0 && applied.set == n->catalog_set) {
        return SG_OK; /* A new leader's first entry, or a refused command: the model has these rows. */
    }
    if (err == SG_OK && applied.has_set) {
        err = rows_expect_set(rows, applied.set);
    }
    n->catalog_set = 0;
    err = err == SG_OK ? catalog_model_load(n->model, rows) : err;
    err = err == SG_OK ? catalog_digest(rows, &n->catalog_digest) : err;
    n->catalog_set = err == SG_OK && applied.has_set ? applied.set : 0;
    return err;
}

static void model_refresh(struct node *n)
{
    struct lane *l = &n->lanes[0];
    uint64_t known = n->catalog_told;
    struct rows rows;
    struct kv_txn *txn;
    enum sg_err err = kv_begin(l->kv, false, &txn);

    if (err != SG_OK) {
        node_fatal(n, err,
                   "the catalog (the cluster's configuration) cannot be read from the store. Check this "
                   "node's disk");
        return;
    }
    rows_init(&rows, l->kv, txn, 0);
    rows.level_max = node_level_max(n);
    err = model_read(n, &rows);
    rows_release(&rows);
    kv_abort(l->kv, txn);
    if (err == SG_CORRUPT || err == SG_UNSUPPORTED) {
        group_damaged(n->catalog, err, kv_damage()); /* Others know what this node can't read. */
        return;
    }
    if (err != SG_OK) {
        node_fatal(n, err,
                   "the catalog (the cluster's configuration) cannot be read from the store. Check this "
                   "node's disk");
        return;
    }
    if (n->model->version == known) {
        return;
    }
    /* What was read before something damaged stopped it is in the model, and no lane has
     * heard of it: so it is what was told that counts. */
    if (n->model->level.level != n->catalog_told_level) {
        for (size_t i = 0; i < n->options.lanes_count; i++) {
            lane_level(&n->lanes[i], &n->model->level);
        }
    }
    node_keys_load(n);
    if (!placing_learn(n)) {
        return; /* Rows of before this data directory was the node's: newer ones are on their way. */
    }
    order_shards(n, known);
    n->catalog_told = n->model->version;
    n->catalog_told_level = n->model->level.level;
    audit_group_look(n);
    steer_tell(n);
}

/* The first catalog begins at the highest level that all founders speak. So long its
 * leader waits for a founder of which it has not heard yet what it speaks: it was there a
 * moment ago. Else the cluster has the protection of the lowest level for its first day. */
#define REGISTER_WAIT_MS 10000

/* --- Registering the founders ------------------------------------------------------------ */

struct registration {
    struct proposal proposal;
    struct node *node;
};

static void registered(struct proposal *p, enum sg_err err)
{
    struct registration *r = CONTAINER_OF(p, struct registration, proposal);
    struct log_scope scope = node_scope(r->node);

    /* A refusal (somebody else registered them first) shows in the model. */
    LOG(CATALOG_NODES_REGISTERED, &scope, "err=%s", sg_err_name(err));
    r->node->catalog_registering = false;
    mem_free(r);
}

void reconcile_tick(struct node *n)
{
    struct registration *r;
    struct catalog_change changes[NODES_MAX + 1];
    struct bytes encoded[NODES_MAX + 1] = {BYTES_NONE};
    struct upgrade upgrade;
    struct bytes command = BYTES_NONE;
    struct catalog_command c = {.level = n->model->level.level,
                                .time_ms = loop_wall_ms(n->lanes[0].loop),
                                .node = span_str(n->self->name),
                                .base_version = n->model->version,
                                .changes = changes};
    enum sg_err err;

    if (!n->catalog_ready || n->catalog_registering || n->model->nodes_count > 0) {
        return;
    }
    upgrade_look(n, &upgrade);
    if (!upgrade.may_finalize && upgrade.target > upgrade.level &&
        loop_now_ms(n->lanes[0].loop) - n->catalog_ready_ms < REGISTER_WAIT_MS) {
        return; /* Somebody was not heard yet. */
    }
    if (upgrade.may_finalize) {
        struct bytes *level = &encoded[n->options.founders_count];
        c.level = upgrade.target;
        upgrade_change(upgrade.target, level);
        changes[c.changes_count++] =
            (struct catalog_change){.kind = CATALOG_LEVEL, .encoded = span_bytes(level)};
    }
    for (size_t i = 0; i < n->options.founders_count; i++) {
        const struct founder *f = &n->founders[i];
        struct node_settings s = {.id = f->id,
                                  .name = span_str(f->name),
                                  .peer = span_str(f->peer),
                                  .client = span_str(f->client),
                                  .identity = n->members[i].identity};
        if (c.level >= LEVEL_CATALOG) {
            s.level_min = upgrade.nodes[i].level_min;
            s.level_max = upgrade.nodes[i].level_max;
            s.program = span_str(upgrade.nodes[i].program);
            s.zone = span_str(upgrade.nodes[i].zone);
        }
        node_settings_encode(&s, &encoded[i]);
        changes[c.changes_count++] =
            (struct catalog_change){.kind = CATALOG_NODE, .name = s.name, .encoded = span_bytes(&encoded[i])};
    }
    catalog_command_encode(&c, &command);
    r = mem_zalloc(1, sizeof *r);
    r->node = n;
    r->proposal.command = span_bytes(&command);
    r->proposal.done = registered;
    err = group_propose(n->catalog, &r->proposal);
    n->catalog_registering = err == SG_OK;
    if (err != SG_OK) {
        mem_free(r); /* Not taken: the next tick tries again. */
    }
    bytes_release(&command);
    for (size_t i = 0; i <= n->options.founders_count; i++) {
        bytes_release(&encoded[i]);
    }
}

/* --- The group's machine ---------------------------------------------------------------------- */

static enum sg_err machine_apply(void *impl, struct rows *rows, uint64_t index, uint64_t term,
                                 struct span command, struct bytes *result)
{
    rows->level_max = node_level_max(impl);
    return catalog_apply(rows, index, term, command, result);
}

static void machine_applied(void *impl, uint64_t index)
{
    (void)index;
    model_refresh(impl);
}

/* Other rows than those that were read until now, perhaps wrong ones: all is told anew. */
static void machine_installed(void *impl, uint64_t index)
{
    struct node *n = impl;
    (void)index; /* machine_applied() follows. */
    n->catalog_told = 0;
}

static void machine_role(void *impl, bool is_leader, uint64_t term, uint64_t leader)
{
    struct node *n = impl;
    (void)term;
    n->catalog_ready_ms =
        is_leader && !n->catalog_ready ? loop_now_ms(n->lanes[0].loop) : n->catalog_ready_ms;
    n->catalog_ready = is_leader;
    n->catalog_leader = leader;
    if (is_leader && n->heartbeat.run != NULL) {
        loop_after(n->lanes[0].loop, &n->heartbeat, 0); /* The founders may not be in it yet. */
    }
    route_wake(&n->routes[0]);
}

static void machine_failed(void *impl, enum sg_err err, const char *why)
{
    struct node *n = impl;
    struct log_scope scope = node_scope(n);
    n->catalog_ready = false;
    n->catalog_leader = 0;
    n->catalog_failed = true;
    (void)snprintf(n->catalog_why, sizeof n->catalog_why, "%s", why);
    LOG(CATALOG_FAILED, &scope, "err=%s why=%s", sg_err_name(err), LOG_TEXT(why));
}

static const struct machine_ops catalog_machine = {
    .apply = machine_apply,
    .applied = machine_applied,
    .installed = machine_installed,
    .role = machine_role,
    .failed = machine_failed,
};

enum sg_err reconcile_open_catalog(struct node *n, char *why, size_t why_size)
{
    struct group_options o = lane_group_options(&n->lanes[0], 0);
    enum sg_err err;

    o.machine = (struct machine){.ops = &catalog_machine, .impl = n};
    o.is_acted_on = true;
    err = group_open(&o, &n->catalog, why, why_size);
    if (err == SG_CORRUPT) {
        /* Damage stops the group it is in, and no other: each shard's log holds the
         * settings it needs. */
        n->catalog = NULL;
        machine_failed(n, err, why);
        return SG_OK;
    }
    if (err == SG_NOTFOUND) {
        n->catalog = NULL; /* The others have run without this data directory: they take it in (placing.c). */
        n->awaits_catalog = true;
        return SG_OK;
    }
    if (err == SG_OK) {
        struct group_status status;
        group_status(n->catalog, &status);
        n->awaits_catalog = status.is_rebuilding && status.applied_index == 0;
        n->lanes[0].guests[0] = n->catalog;
        model_refresh(n);
    }
    return err;
}

static void catalog_salvaged(struct salvage *s, enum sg_err err)
{
    struct node *n = CONTAINER_OF(s, struct node, catalog_salvage);
    char why[256];
    if (err != SG_OK || n->state != NODE_RUNNING) {
        return;
    }
    n->catalog_failed = false;
    err = reconcile_open_catalog(n, why, sizeof why);
    if (err != SG_OK) {
        node_fatal(n, err, why);
    }
}

void reconcile_salvage(struct node *n)
{
    struct salvage *s = &n->catalog_salvage;
    if (!n->catalog_failed || n->state != NODE_RUNNING || s->is_under_way) {
        return;
    }
    if (n->catalog != NULL) {
        if (!salvage_is_due(s, n->catalog) || !group_is_idle(n->catalog)) {
            return;
        }
        group_free(n->catalog);
        n->catalog = NULL;
        n->lanes[0].guests[0] = NULL;
    }
    s->done = catalog_salvaged;
    (void)lane_salvage(&n->lanes[0], s, n->catalog_why);
}
