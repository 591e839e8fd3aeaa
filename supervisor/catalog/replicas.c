/* Plan the operations that move a shard's replicas or replace a node's data directory (operate.c). Pure. */
#include <string.h>

#include "supervisor/catalog/mover.h"

static enum sg_err no_node(struct mover *p, struct span name)
{
    char meant[CATALOG_MEANT_SIZE];
    return mover_refuse(p, SG_NOTFOUND, "there is no node %.*s%s. List the nodes with 'shardgate nodes list'",
                        NAMED(name), catalog_meant_node(p->m, name, meant));
}

static bool touches(const struct catalog_model *m, const struct operation_settings *o, struct span node)
{
    const struct catalog_shard *s = catalog_model_shard(m, o->routing_number);
    bool held = s != NULL && mover_place_of(&s->settings, node) < s->settings.replicas_count;
    for (size_t i = 0; i < o->before_count; i++) {
        held = held || span_eq(o->before[i], node);
    }
    return held || span_eq(o->to, node);
}

/* --- Replicas of a shard ------------------------------------------------------------------- */

/* What takes a zone down must not take two replicas with it, where another node could hold one of them. */
static enum sg_err judge_zone(struct mover *p, const struct catalog_wish *w, const struct shard_settings *s,
                              const struct node_settings *to, const char *aba)
{
    struct span others[REPLICAS_MAX];
    size_t count = 0;
    for (size_t i = 0; i < s->replicas_count; i++) {
        if (!span_eq(s->replicas[i], w->from)) {
            others[count++] = s->replicas[i];
        }
    }
    const struct node_settings *neighbour = catalog_zone_neighbour(p->m, to, others, count);
    const struct catalog_search search = {.replicas = others, .count = count, .turn = s->routing_number.n};
    const struct node_settings *better = neighbour == NULL ? NULL : catalog_choose(p->m, &search);
    if (better == NULL || catalog_is_gone(better) ||
        catalog_zone_neighbour(p->m, better, others, count) != NULL) {
        return SG_OK; /* There are not enough zones. */
    }
    return mover_refuse(
        p, SG_REFUSED,
        "zone %.*s would have two replicas of shard %s, on %.*s and %.*s. %s %.*s, or use --force",
        NAMED(to->zone), aba, NAMED(neighbour->name), NAMED(to->name),
        span_eq(better->name, w->from) ? "Leave the replica on" : "Choose node", NAMED(better->name));
}

static enum sg_err judge_nodes(struct mover *p, const struct catalog_wish *w, const struct shard_settings *s,
                               const char *aba)
{
    const struct node_settings *to = catalog_node_named(p->m, w->to);
    size_t count = s->replicas_count;

    if (w->to.n > 0 && to == NULL) {
        return no_node(p, w->to);
    }
    if (w->from.n > 0 && mover_place_of(s, w->from) == count) {
        return mover_refuse(
            p, SG_INVALID,
            "node %.*s has no replica of shard %s. List the replicas with 'shardgate replica list %s'",
            NAMED(w->from), aba, aba);
    }
    if (to != NULL && (catalog_is_gone(to) || to->stage == NODE_LEAVES)) {
        return mover_refuse(p, SG_REFUSED,
                            "node %.*s is being %s. Wait for that to finish (see 'shardgate op list')",
                            NAMED(w->to),
                            to->stage == NODE_LEAVES  ? "removed"
                            : to->stage == NODE_JOINS ? "added"
                                                      : "replaced");
    }
    if (to != NULL && to->is_standby) {
        return mover_refuse(
            p, SG_REFUSED,
            "node %.*s is a standby, which already copies every shard and cannot vote. Choose another node",
            NAMED(w->to));
    }
    if (w->kind == OPERATION_ADD && count == REPLICAS_MAX) {
        return mover_refuse(p, SG_REFUSED,
                            "shard %s has %zu replicas, which is the limit. Move one instead (see 'shardgate "
                            "help replica move')",
                            aba, count);
    }
    if (w->kind == OPERATION_REMOVE && count <= REPLICAS_MIN) {
        return mover_refuse(p, SG_REFUSED,
                            "shard %s has %zu replicas, and the minimum is %d. Add one first with 'shardgate "
                            "replica add %s NODE'",
                            aba, count, REPLICAS_MIN, aba);
    }
    if (w->kind == OPERATION_REMOVE && (count - 2) / 2 < (count - 1) / 2 && !w->is_forced) {
        return mover_refuse(p, SG_REFUSED,
                            "removing this replica would lower the number of node failures that shard %s "
                            "tolerates to %zu from %zu. Use 'shardgate replica move' to keep the replica "
                            "count, or --force to remove it anyway",
                            aba, (count - 2) / 2, (count - 1) / 2);
    }
    return w->is_forced || to == NULL ? SG_OK : judge_zone(p, w, s, to, aba);
}

/* One at a time of a shard. The same wish again is the same operation, also after somebody changed his mind. */
static enum sg_err judge_others(struct mover *p, const struct catalog_wish *w, const char *aba,
                                const struct operation_settings **same)
{
    const struct catalog_model *m = p->m;
    for (size_t i = 0; i < m->operations_count; i++) {
        const struct operation_settings *o = &m->operations[i];
        if (!operation_is_open(o)) {
            continue;
        }
        if (o->routing_number.n == w->routing_number.n && o->kind == w->kind && span_eq(o->from, w->from) &&
            span_eq(o->to, w->to)) {
            *same = o;
            return SG_OK;
        }
        if (o->routing_number.n == w->routing_number.n) {
            return mover_refuse(p, SG_REFUSED,
                                "'%s' of shard %s is in progress. First run 'shardgate op wait %.*s' or "
                                "'shardgate op cancel %.*s'",
                                operation_kind_name(o->kind), aba, NAMED(o->name), NAMED(o->name));
        }
        if (o->kind == OPERATION_REPLACE &&
            touches(m, &(struct operation_settings){.routing_number = w->routing_number, .to = w->to},
                    o->to)) {
            return mover_refuse(p, SG_REFUSED,
                                "node %.*s, which has a replica of shard %s, is being replaced. Wait for "
                                "that with 'shardgate op wait %.*s'",
                                NAMED(o->to), aba, NAMED(o->name));
        }
    }
    return SG_OK;
}

/* Only replicas are preferred, two different ones, and no second without a first. */
static void settle_preferred(struct shard_settings *s)
{
    if (s->preferred_else.n > 0 && mover_place_of(s, s->preferred_else) == s->replicas_count) {
        s->preferred_else = SPAN_NONE;
    }
    if (s->preferred.n == 0 || span_eq(s->preferred, s->preferred_else)) {
        s->preferred = s->preferred_else;
        s->preferred_else = SPAN_NONE;
    }
}

static void wish(struct shard_settings *s, const struct catalog_wish *w, uint64_t version)
{
    size_t at = mover_place_of(s, w->from);
    if (w->kind == OPERATION_ADD) {
        s->replicas[s->replicas_count++] = w->to;
    } else if (w->kind == OPERATION_MOVE) {
        s->replicas[at] = w->to;
    } else {
        s->replicas_count--;
        memmove(&s->replicas[at], &s->replicas[at + 1], (s->replicas_count - at) * sizeof s->replicas[0]);
    }
    if (w->from.n > 0 && span_eq(s->preferred, w->from)) {
        s->preferred = w->to; /* Or nobody, any more. */
    }
    if (w->from.n > 0 && span_eq(s->preferred_else, w->from)) {
        s->preferred_else = w->to;
    }
    settle_preferred(s);
    s->moved = version;
}

/* Nobody leads where he has no replica: left as it is, the pin would keep the shard from where it is preferred. */
static void unpin(struct mover *p, const struct shard_settings *s, struct span from)
{
    char aba[ABA_TEXT_SIZE];
    size_t at = catalog_find(p->m->pins, p->m->pins_count, sizeof *p->m->pins,
                             span_str(aba_text(s->routing_number, aba)));
    if (at < p->m->pins_count && from.n > 0 && span_eq(p->m->pins[at].to, from)) {
        mover_change(p, CATALOG_PIN, p->m->pins[at].name, SPAN_NONE);
    }
}

void mover_move(struct mover *p, struct shard_settings *s, struct span from, struct span to)
{
    wish(s, &(struct catalog_wish){.kind = OPERATION_MOVE, .from = from, .to = to}, p->m->version);
    unpin(p, s, from);
}

static void put_wish(struct mover *p, struct shard_settings *s, const struct catalog_wish *w,
                     struct operation_settings *o)
{
    wish(s, w, p->m->version);
    o->state = OPERATION_RUNNING;
    mover_change_shard(p, s);
    unpin(p, s, w->from);
    mover_change_operation(p, o);
}

enum sg_err mover_plan_replica(struct mover *p, const struct catalog_wish *w, struct operation_settings *o,
                               struct span *name)
{
    const struct catalog_shard *known = catalog_model_shard(p->m, w->routing_number);
    char aba[ABA_TEXT_SIZE];
    enum sg_err err;

    (void)aba_text(w->routing_number, aba);
    if (known == NULL) {
        return mover_refuse(
            p, SG_NOTFOUND,
            "no shard has the routing number %s. List the shards with 'shardgate shards list'", aba);
    }
    if (w->from.n > 0 && catalog_node_named(p->m, w->from) == NULL) {
        return no_node(p, w->from);
    }
    struct shard_settings s = known->settings;
    const struct operation_settings *same = NULL;
    err = judge_others(p, w, aba, &same);
    if (same != NULL) {
        *o = *same;
        *name = same->name;
        if (same->state == OPERATION_CANCELLING) {
            put_wish(p, &s, w, o);
        }
    }
    if (err != SG_OK || same != NULL) {
        return err;
    }
    bool has_to = w->to.n > 0 && mover_place_of(&s, w->to) < s.replicas_count;
    bool has_from = w->from.n > 0 && mover_place_of(&s, w->from) < s.replicas_count;
    if (has_to && !has_from) {
        return SG_OK; /* It is as it was wanted: done before, perhaps by this very request. */
    }
    if (has_to) {
        return mover_refuse(p, SG_INVALID, "node %.*s already has a replica of shard %s. Choose another node",
                            NAMED(w->to), aba);
    }
    if (w->kind == OPERATION_REMOVE && !has_from) {
        return SG_OK;
    }
    err = judge_nodes(p, w, &s, aba);
    err = err == SG_OK ? mover_make_room(p) : err;
    if (err != SG_OK) {
        return err;
    }
    memcpy(o->before, s.replicas, sizeof o->before);
    o->before_count = s.replicas_count;
    o->preferred = s.preferred;
    o->is_first = s.moved == 0;
    put_wish(p, &s, w, o);
    *name = o->name;
    return SG_OK;
}

void mover_undo_replica(struct mover *p, const struct operation_settings *o)
{
    const struct catalog_shard *known = catalog_model_shard(p->m, o->routing_number);
    CHECK(known != NULL); /* Shards stay. */
    struct shard_settings s = known->settings;
    memcpy(s.replicas, o->before, sizeof s.replicas);
    s.replicas_count = o->before_count;
    if (mover_place_of(&s, s.preferred) == s.replicas_count || s.preferred.n == 0) {
        s.preferred = o->preferred;
    }
    settle_preferred(&s);
    s.moved = p->m->version;
    mover_change_shard(p, &s);
}

/* --- A node's data directory ------------------------------------------------------------------ */

/* The next directory may be lost, too, before all groups have the node again: then it begins anew. */
static bool is_under_way(const struct mover *p, const struct catalog_wish *w,
                         const struct operation_settings *o)
{
    return o->state == OPERATION_RUNNING &&
           (!w->is_empty || catalog_is_gone(catalog_node_named(p->m, w->to)));
}

static enum sg_err judge_replace(struct mover *p, const struct catalog_wish *w,
                                 const struct operation_settings **same)
{
    const struct catalog_model *m = p->m;
    for (size_t i = 0; i < m->operations_count; i++) {
        const struct operation_settings *o = &m->operations[i];
        if (!operation_is_open(o)) {
            continue;
        }
        if (o->kind == OPERATION_REPLACE && span_eq(o->to, w->to)) {
            *same = o;
            if (is_under_way(p, w, o)) {
                return SG_OK;
            }
            continue;
        }
        if (o->kind == OPERATION_REPLACE || o->kind == OPERATION_LEAVE || touches(m, o, w->to)) {
            return mover_refuse(p, SG_REFUSED,
                                "'%s' of %.*s is in progress. First run 'shardgate op wait %.*s' or "
                                "'shardgate op cancel %.*s'",
                                operation_kind_name(o->kind), NAMED(o->to.n > 0 ? o->to : o->from),
                                NAMED(o->name), NAMED(o->name));
        }
    }
    for (size_t i = 0; i < m->cluster.shards_count; i++) {
        const struct shard_settings *s = &m->cluster.shards[i];
        char aba[ABA_TEXT_SIZE];
        if (s->replicas_count <= REPLICAS_MIN && mover_place_of(s, w->to) < s->replicas_count) {
            return mover_refuse(p, SG_REFUSED,
                                "shard %s has only %zu replicas, so it has no quorum without this node, and "
                                "the node cannot be replaced. Restore the node's old data directory",
                                aba_text(s->routing_number, aba), s->replicas_count);
        }
    }
    return m->nodes_count > REPLICAS_MIN
               ? SG_OK
               : mover_refuse(p, SG_REFUSED,
                              "a cluster of %zu nodes has no quorum without one of them, so no node can be "
                              "replaced. Restore the node's old data directory",
                              m->nodes_count);
}

enum sg_err mover_plan_replace(struct mover *p, const struct catalog_wish *w, struct operation_settings *o,
                               struct span *name)
{
    static const struct identity nobody;
    const struct node_settings *node = catalog_node_named(p->m, w->to);
    if (node == NULL) {
        return no_node(p, w->to);
    }
    const struct operation_settings *same = NULL;
    enum sg_err err = judge_replace(p, w, &same);
    if (same != NULL) {
        *o = *same;
        *name = same->name;
    }
    if (err != SG_OK || (same != NULL && is_under_way(p, w, same))) {
        return err;
    }
    err = same == NULL ? mover_make_room(p) : SG_OK;
    if (err == SG_OK) {
        o->state = OPERATION_RUNNING;
        o->identity = node->identity;
        mover_identify(p, node, &nobody);
        mover_change_operation(p, o);
        *name = o->name;
    }
    return err;
}
