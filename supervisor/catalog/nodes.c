/* Nodes that come to a running cluster and leave it: what that changes in the catalog. Pure.
 *
 * A node that is added is like one whose data directory was lost: it has none yet, no group counts on it, and the
 * empty one that answers at its address becomes its own (catalog_plan_return()). One that is removed first loses
 * its replicas to other nodes, each by an operation of its own; then it has no data directory any more, so that no
 * frame of it is read, and its row stays: its id is nobody else's, and what it promised under it counts for
 * nothing. */
#include <string.h>

#include "supervisor/catalog/mover.h"

static const struct identity nobody;

/* --- Where a node is ------------------------------------------------------------------------- */

/* As in a node's file. */
static bool is_address(struct span s, bool is_peer)
{
    return s.n > 6 && s.n <= ADDRESS_SIZE_MAX &&
           (memcmp(s.p, "tcp://", 6) == 0 || memcmp(s.p, "ipc://", 6) == 0 ||
            (is_peer && memcmp(s.p, "uv://", 5) == 0));
}

static enum sg_err judge_address(struct mover *p, struct span node, struct span peer, struct span client)
{
    const struct span both[] = {peer, client};
    for (size_t k = 0; k < 2; k++) {
        if (!is_address(both[k], k == 0)) {
            return mover_refuse(p, SG_INVALID,
                                "%.*s: expected an address such as tcp://HOST:PORT or ipc:///PATH",
                                NAMED(both[k]));
        }
        for (size_t i = 0; i < p->m->nodes_count; i++) {
            const struct node_settings *n = &p->m->nodes[i];
            if (!span_eq(n->name, node) && (span_eq(n->peer, both[k]) || span_eq(n->client, both[k]))) {
                return mover_refuse(p, SG_INVALID,
                                    "%.*s is already the address of node %.*s. Choose a different address",
                                    NAMED(both[k]), NAMED(n->name));
            }
        }
    }
    return span_eq(peer, client)
               ? mover_refuse(p, SG_INVALID, "%.*s: the peer address and the client address must differ",
                              NAMED(peer))
               : SG_OK;
}

enum sg_err catalog_plan_address(const struct catalog_model *m, struct span node, struct span peer,
                                 struct span client, struct arena *a, struct catalog_plan *out, char *why,
                                 size_t why_size)
{
    struct mover p = {.m = m, .a = a, .out = out, .why = why, .why_size = why_size};
    const struct node_settings *known = catalog_node_named(m, node);
    mover_begin(&p, 1);
    if (m->level.level < LEVEL_MOVES) {
        return mover_refuse(&p, SG_REFUSED,
                            "changing a node's address needs format version %u, but the cluster is at "
                            "version %u. Finish the upgrade first (see 'shardgate upgrade status')",
                            LEVEL_MOVES, m->level.level);
    }
    if (known == NULL) {
        return mover_refuse(&p, SG_NOTFOUND,
                            "there is no node %.*s. List the nodes with 'shardgate nodes list'", NAMED(node));
    }
    struct node_settings n = *known;
    n.peer = peer;
    n.client = client.n > 0 ? client : n.client;
    n.moved = m->version;
    enum sg_err err = judge_address(&p, node, n.peer, n.client);
    bool is_so = known->moved != 0 && span_eq(known->peer, n.peer) && span_eq(known->client, n.client);
    if (err == SG_OK && !is_so) {
        mover_change_node(&p, &n);
    }
    return err;
}

/* --- A node comes ------------------------------------------------------------------------------ */

static const struct operation_settings *open_one(const struct catalog_model *m, enum operation_kind kind,
                                                 struct span node)
{
    for (size_t i = 0; i < m->operations_count; i++) {
        const struct operation_settings *o = &m->operations[i];
        if (operation_is_open(o) && o->kind == kind &&
            span_eq(kind == OPERATION_LEAVE ? o->from : o->to, node)) {
            return o;
        }
    }
    return NULL;
}

/* Of a node that was here before: its own. Else the next that nobody ever had. The last one is for those who do not
 * know theirs yet (NODE_ID_JOINS). 0: there is none left. */
static uint64_t id_for(const struct catalog_model *m, struct span name, bool *is_later)
{
    uint64_t id = 0;
    *is_later = true;
    for (size_t i = 0; i < m->nodes_count; i++) {
        id = m->nodes[i].id > id ? m->nodes[i].id : id;
    }
    for (size_t i = 0; i < m->removed_count; i++) {
        if (span_eq(m->removed[i].name, name)) {
            *is_later = m->removed[i].is_later;
            return m->removed[i].id;
        }
        id = m->removed[i].id > id ? m->removed[i].id : id;
    }
    return id + 1 < NODE_ID_JOINS ? id + 1 : 0;
}

static size_t count_standbys(const struct catalog_model *m)
{
    size_t count = 0;
    for (size_t i = 0; i < m->nodes_count; i++) {
        count += m->nodes[i].is_standby;
    }
    return count;
}

enum sg_err mover_plan_join(struct mover *p, const struct catalog_wish *w, struct operation_settings *o,
                            struct span *name)
{
    const struct catalog_model *m = p->m;
    const struct node_settings *known = catalog_node_named(m, w->to);
    const struct operation_settings *same = open_one(m, OPERATION_JOIN, w->to);
    const struct operation_settings *leaves = open_one(m, OPERATION_LEAVE, w->to);
    bool is_later;
    leaves = leaves == NULL ? same : leaves; /* Without a node it has been called off. */
    if (leaves != NULL && (known == NULL || known->stage == NODE_LEAVES)) {
        return mover_refuse(p, SG_REFUSED,
                            "node %.*s is being removed. Wait for that with 'shardgate op wait %.*s'",
                            NAMED(w->to), NAMED(leaves->name));
    }
    if (known != NULL && span_eq(known->peer, w->peer) && span_eq(known->client, w->client)) {
        *name = same == NULL ? SPAN_NONE : same->name;
        return SG_OK; /* Done before, perhaps by this very request. */
    }
    if (known != NULL) {
        return mover_refuse(p, SG_REFUSED,
                            "node %.*s already exists. To change its address, run 'shardgate nodes "
                            "set-address NODE --address ADDRESS'",
                            NAMED(w->to));
    }
    if (!catalog_is_name(w->to) || (w->zone.n > 0 && !catalog_is_name(w->zone))) {
        return mover_refuse(p, SG_INVALID,
                            "%.*s: a name must have 1 to %d letters, digits, '-', '_' or '.', and start with "
                            "a letter or digit",
                            NAMED(catalog_is_name(w->to) ? w->zone : w->to), NAME_SIZE_MAX);
    }
    if (m->nodes_count >= NODES_AT_ONCE_MAX) {
        return mover_refuse(p, SG_REFUSED,
                            "the cluster has %zu nodes, which is the limit. Remove one first with 'shardgate "
                            "nodes remove NODE'",
                            m->nodes_count);
    }
    size_t standbys = count_standbys(m);
    if (w->is_standby && standbys >= STANDBYS_MAX) {
        return mover_refuse(p, SG_REFUSED,
                            "the cluster has %zu standby nodes, which is the limit. Remove one first with "
                            "'shardgate nodes remove NODE'",
                            standbys);
    }
    struct node_settings n = {.id = id_for(m, w->to, &is_later),
                              .name = w->to,
                              .peer = w->peer,
                              .client = w->client,
                              .since = m->version,
                              .zone = w->zone,
                              .is_standby = w->is_standby,
                              .stage = NODE_JOINS,
                              .moved = m->version,
                              .staged = m->version};
    if (n.id == 0) {
        return mover_refuse(p, SG_REFUSED,
                            "the cluster has used %d node names, which is its lifetime limit. Give the new "
                            "node the name of a removed node",
                            NODE_ID_JOINS - 1);
    }
    n.is_later = is_later;
    enum sg_err err = judge_address(p, w->to, w->peer, w->client);
    err = err == SG_OK ? mover_make_room(p) : err;
    if (err == SG_OK) {
        mover_change_node(p, &n);
        mover_change_operation(p, o);
        *name = o->name;
    }
    return err;
}

/* --- A node goes --------------------------------------------------------------------------------- */

/* The names of the shard's replicas on other nodes. */
static size_t others_of(const struct shard_settings *s, struct span node, struct span others[REPLICAS_MAX])
{
    size_t count = 0;
    for (size_t i = 0; i < s->replicas_count; i++) {
        if (!span_eq(s->replicas[i], node)) {
            others[count++] = s->replicas[i];
        }
    }
    return count;
}

static const struct node_settings *next_home(const struct catalog_model *m, const struct shard_settings *s,
                                             struct span node, const size_t *load)
{
    struct span others[REPLICAS_MAX];
    size_t count = others_of(s, node, others);
    const struct node_settings *home = catalog_choose(
        m,
        &(struct catalog_search){
            .replicas = others, .count = count, .without = node, .load = load, .turn = s->routing_number.n});
    return home == NULL || catalog_is_gone(home) ? NULL : home;
}

/* Who is left must hold what there is, and be found by those who come. */
static enum sg_err judge_leave(struct mover *p, struct span node)
{
    const struct catalog_model *m = p->m;
    size_t stay = 0;
    size_t founders = 0;
    for (size_t i = 0; i < m->nodes_count; i++) {
        bool stays =
            m->nodes[i].stage == NODE_STAYS && !m->nodes[i].is_standby && !span_eq(m->nodes[i].name, node);
        stay += stays;
        founders += stays && !m->nodes[i].is_later;
    }
    if (stay < REPLICAS_USUAL) {
        return mover_refuse(p, SG_REFUSED,
                            "cannot remove %.*s: %zu node%s cannot tolerate a failure. Add a node first with "
                            "'shardgate nodes add NODE --address ADDRESS'",
                            NAMED(node), stay, stay == 1 ? "" : "s");
    }
    if (founders == 0) {
        return mover_refuse(p, SG_REFUSED,
                            "cannot remove %.*s: it is the last initial member (a node listed under nodes: "
                            "in every node file), and new nodes need one of those to find the cluster",
                            NAMED(node));
    }
    for (size_t i = 0; i < m->cluster.shards_count; i++) {
        const struct shard_settings *s = &m->cluster.shards[i];
        char aba[ABA_TEXT_SIZE];
        if (mover_place_of(s, node) < s->replicas_count && next_home(m, s, node, NULL) == NULL) {
            return mover_refuse(p, SG_REFUSED,
                                "shard %s has %zu replicas, and the one on node %.*s has no other node to "
                                "move to. Add a node first with 'shardgate nodes add NODE --address "
                                "ADDRESS', or run 'shardgate replica remove %s %.*s'",
                                aba_text(s->routing_number, aba), s->replicas_count, NAMED(node), aba,
                                NAMED(node));
        }
    }
    return SG_OK;
}

enum sg_err mover_plan_leave(struct mover *p, const struct catalog_wish *w, struct operation_settings *o,
                             struct span *name)
{
    const struct catalog_model *m = p->m;
    const struct node_settings *known = catalog_node_named(m, w->from);
    const struct operation_settings *same = open_one(m, OPERATION_LEAVE, w->from);
    if (same != NULL && (known == NULL || known->stage == NODE_LEAVES)) {
        *name = same->name;
        return SG_OK;
    }
    for (size_t i = 0; known == NULL && i < m->removed_count; i++) {
        if (span_eq(m->removed[i].name, w->from)) {
            return SG_OK; /* It is so. */
        }
    }
    if (known == NULL) {
        return mover_refuse(p, SG_NOTFOUND,
                            "there is no node %.*s. List the nodes with 'shardgate nodes list'",
                            NAMED(w->from));
    }
    /* It has come, or come back, and may be lost before it had all: that never ends by itself then, nor can it be called
     * off. */
    const struct operation_settings *comes = open_one(m, OPERATION_JOIN, w->from);
    comes = comes == NULL ? open_one(m, OPERATION_REPLACE, w->from) : comes;
    comes = catalog_is_gone(known) ? NULL : comes;
    for (size_t i = 0; i < m->operations_count; i++) {
        const struct operation_settings *other = &m->operations[i];
        /* Who comes meanwhile may wait for this one to be out: neither would ever go. */
        bool is_arrival = comes != NULL && other->kind != OPERATION_LEAVE;
        if (operation_is_open(other) && operation_is_of_node(other->kind) && !is_arrival) {
            return mover_refuse(p, SG_REFUSED,
                                "'%s' of %.*s is in progress. First run 'shardgate op wait %.*s' or "
                                "'shardgate op cancel %.*s'",
                                operation_kind_name(other->kind),
                                NAMED(other->to.n > 0 ? other->to : other->from), NAMED(other->name),
                                NAMED(other->name));
        }
    }
    enum sg_err err = judge_leave(p, w->from);
    err = err == SG_OK ? mover_make_room(p) : err;
    if (err == SG_OK) {
        struct node_settings n = *known;
        n.stage = NODE_LEAVES;
        n.staged = m->version;
        mover_change_node(p, &n);
        if (comes != NULL) {
            struct operation_settings ended = *comes;
            ended.state = OPERATION_CANCELLED;
            ended.ended_ms = w->now_ms;
            mover_change_operation(p, &ended);
        }
        mover_change_operation(p, o);
        *name = o->name;
    }
    return err;
}

/* No frame under its name is read from now on, whatever disk comes back. */
static void forget(struct mover *p, const struct node_settings *known)
{
    struct node_settings n = *known;
    n.identity = nobody;
    n.since = p->m->version;
    n.stage = NODE_IS_REMOVED;
    n.staged = p->m->version;
    mover_change_node(p, &n);
    if (catalog_model_drain(p->m, n.name) != NULL) {
        mover_change(p, CATALOG_DRAIN, n.name, SPAN_NONE);
    }
}

static bool is_on_its_way(const struct catalog_model *m, const struct shard_settings *s)
{
    bool is_open = false;
    for (size_t i = 0; i < m->operations_count; i++) {
        is_open = is_open || (operation_is_open(&m->operations[i]) &&
                              m->operations[i].routing_number.n == s->routing_number.n);
    }
    return is_open;
}

size_t catalog_held_count(const struct catalog_model *m, struct span node)
{
    size_t held = 0;
    for (size_t i = 0; i < m->cluster.shards_count; i++) {
        held += mover_place_of(&m->cluster.shards[i], node) < m->cluster.shards[i].replicas_count;
    }
    for (size_t i = 0; i < m->operations_count; i++) {
        const struct operation_settings *o = &m->operations[i];
        const struct catalog_shard *s =
            catalog_model_shard(m, o->routing_number); /* NULL: it is of a node. */
        bool is_its = span_eq(o->from, node) || span_eq(o->to, node);
        held += operation_is_open(o) && is_its && s != NULL &&
                mover_place_of(&s->settings, node) == s->settings.replicas_count;
    }
    return held;
}

/* One of its replicas to another node. false: not now. */
static bool send_on(struct mover *p, const struct operation_settings *o, const struct shard_settings *s,
                    size_t *load, int64_t now_ms)
{
    size_t before = p->out->changes_count;
    const struct node_settings *home = next_home(p->m, s, o->from, load);
    if (home == NULL) {
        return false;
    }
    const struct catalog_wish wish = {.kind = OPERATION_MOVE,
                                      .routing_number = s->routing_number,
                                      .from = o->from,
                                      .to = home->name,
                                      .by = o->by,
                                      .reason = span_str("its node is being removed"),
                                      .is_forced = true, /* No better zone is left. */
                                      .now_ms = now_ms};
    struct operation_settings move = mover_operation(p, &wish);
    struct span name;
    if (mover_plan_replica(p, &wish, &move, &name) != SG_OK) {
        p->out->changes_count = before;
        p->out->lines_count = before;
        return false;
    }
    load[home - p->m->nodes]++;
    p->number++;
    return true;
}

void catalog_plan_leaving(const struct catalog_model *m, const struct operation_settings *o, bool is_empty,
                          int64_t now_ms, struct arena *a, struct catalog_plan *out)
{
    char why[512]; /* Nobody asks: what can't be done now is tried again. */
    struct mover p = {.m = m, .a = a, .out = out, .why = why, .why_size = sizeof why};
    const struct node_settings *node = catalog_node_named(m, o->from);
    size_t *load = arena_array(a, m->nodes_count, sizeof *load);
    size_t moving = 0;
    CHECK(node != NULL);
    mover_begin(&p, (size_t)NODE_MOVES_MAX * MOVER_CHANGES);
    if (catalog_held_count(m, o->from) == 0) {
        if (is_empty) {
            forget(&p, node);
        }
        return;
    }
    for (size_t i = 0; i < m->cluster.shards_count; i++) {
        catalog_count_load(m, &m->cluster.shards[i], load);
    }
    for (size_t i = 0; i < m->operations_count; i++) {
        moving += operation_is_open(&m->operations[i]) && m->operations[i].kind == OPERATION_MOVE &&
                  span_eq(m->operations[i].from, o->from);
    }
    for (size_t i = 0; i < m->cluster.shards_count && moving < NODE_MOVES_MAX; i++) {
        const struct shard_settings *s = &m->cluster.shards[i];
        if (mover_place_of(s, o->from) < s->replicas_count && !is_on_its_way(m, s)) {
            moving += send_on(&p, o, s, load, now_ms);
        }
    }
}

/* --- Back ----------------------------------------------------------------------------------------- */

enum sg_err mover_undo_node(struct mover *p, const struct operation_settings *o)
{
    const struct node_settings *node = catalog_node_named(p->m, o->kind == OPERATION_LEAVE ? o->from : o->to);
    if (node == NULL) {
        return mover_refuse(p, SG_REFUSED,
                            "node %.*s has already been removed. To add it again, start it with an empty "
                            "data directory and run 'shardgate nodes add NODE --address ADDRESS'",
                            NAMED(o->from));
    }
    if (o->kind == OPERATION_LEAVE) {
        struct node_settings n = *node;
        n.stage = NODE_STAYS;
        n.staged = p->m->version;
        mover_change_node(p, &n);
        return SG_OK;
    }
    if (!catalog_is_gone(node)) {
        return o->kind == OPERATION_JOIN
                   ? mover_refuse(
                         p, SG_REFUSED,
                         "node %.*s has already joined. To remove it, run 'shardgate nodes remove %.*s'",
                         NAMED(o->to), NAMED(o->to))
                   : mover_refuse(
                         p, SG_REFUSED,
                         "node %.*s already uses its new data directory, and the old one must not be used "
                         "again, so the replacement cannot be canceled. Wait with 'shardgate op wait %.*s'",
                         NAMED(o->to), NAMED(o->name));
    }
    if (o->kind == OPERATION_JOIN) {
        forget(p, node);
    } else {
        mover_identify(p, node, &o->identity);
    }
    return SG_OK;
}
