/* Replicas that move, and nodes that come back: begun and undone here, made true by whoever leads. On lane 0,
 * this node leads the catalog. */
#include <stdio.h>
#include <stdlib.h>

#include "supervisor/catalog/rows.h"
#include "supervisor/node/control/placing.h"
#include "supervisor/node/requests/rights.h"
#include "supervisor/verbs/json.h"
#include "supervisor/verbs/spec.h"
#include "supervisor/verbs/verbs.h"

/* --- Showing ------------------------------------------------------------------------------ */

static json_t *name_json(struct span name)
{
    return name.n == 0 ? json_null() : view_text(name);
}

static json_t *operation_json(const struct node *n, const struct operation_settings *o)
{
    struct placing_progress p;
    char aba[ABA_TEXT_SIZE];
    uint64_t left_ms;

    placing_look(n, o, &p);
    json_t *time_left = placing_time_left(n, o, &left_ms) ? view_number(left_ms) : json_null();
    return json_pack("{s:o,s:s,s:o,s:o,s:o,s:s,s:o,s:o,s:I,s:I,s:I,s:I,s:o,s:s,s:o,s:o}", "operation",
                     view_text(o->name), "kind", operation_kind_name(o->kind), "routing_number",
                     o->routing_number.n == 0 ? json_null() : json_string(aba_text(o->routing_number, aba)),
                     "from", name_json(o->from), "to", name_json(o->to), "state",
                     operation_state_name(o->state), "since", view_time(o->made_ms), "ended",
                     view_time(o->ended_ms), "groups", (json_int_t)p.total, "groups_done", (json_int_t)p.done,
                     "entries_left", (json_int_t)p.left, "bytes_left", (json_int_t)p.left_bytes,
                     "time_left_ms", time_left, "progress", p.text, "by", name_json(o->by), "reason",
                     name_json(o->reason));
}

static int newest_first(const void *a, const void *b)
{
    const struct operation_settings *x = *(const struct operation_settings *const *)a;
    const struct operation_settings *y = *(const struct operation_settings *const *)b;
    return x->made_ms != y->made_ms ? (x->made_ms < y->made_ms) - (x->made_ms > y->made_ms)
                                    : span_cmp(y->name, x->name);
}

void verb_op_list(struct call *c, struct lane_slot *slot)
{
    const struct catalog_model *m = c->node->model;
    json_t *list = json_array();
    struct sight sight;

    (void)slot;
    rights_sight(c, &sight);
    arena_reset(&c->exec.arena);
    const struct operation_settings **all = arena_array(&c->exec.arena, m->operations_count, sizeof *all);
    for (size_t i = 0; i < m->operations_count; i++) {
        all[i] = &m->operations[i];
    }
    if (m->operations_count > 0) {
        qsort(all, m->operations_count, sizeof *all, newest_first);
    }
    for (size_t i = 0; i < m->operations_count; i++) {
        if (sight_has(&sight, all[i]->routing_number)) {
            view_append(list, operation_json(c->node, all[i]));
        }
    }
    call_document(c, json_pack("{s:i,s:o}", "v", 1, "operations", list));
}

void verb_op_show(struct call *c, struct lane_slot *slot)
{
    const struct catalog_model *m = c->node->model;
    struct span name = request_arg(&c->request, "operation");
    struct aba shard = c->request.routing_number; /* 0: of any. */
    char text[NAME_SIZE_MAX + 1];
    struct sight sight;

    (void)slot;
    rights_sight(c, &sight);
    for (size_t i = 0; i < m->operations_count; i++) {
        bool is_meant = shard.n == 0 || shard.n == m->operations[i].routing_number.n;
        if (is_meant && sight_has(&sight, m->operations[i].routing_number) &&
            span_eq(m->operations[i].name, name)) {
            json_t *o = operation_json(c->node, &m->operations[i]);
            const struct catalog_shard *s = catalog_model_shard(m, m->operations[i].routing_number);
            if (m->operations[i].kind == OPERATION_RESTORE && s != NULL) { /* Who is given the backup. */
                view_add(o, "nodes", texts_json(s->settings.replicas, s->settings.replicas_count));
            }
            view_add(o, "v", json_integer(1));
            call_document(c, o);
            return;
        }
    }
    call_fail(c, SG_NOTFOUND, "operation %s not found. See 'shardgate op list'",
              span_cstr(name, text, sizeof text));
}

/* --- Beginning and undoing ------------------------------------------------------------------ */

/* One command, or none where it is under way or true already.
 *
 * is_trust: it says which machines get the payments, or where one of them is. That is two persons' to say where the
 * configuration is. One alone moves replicas among those that have them, and gives a node whose disk is lost another
 * directory, at night, too: that node is looked for where it was, and needs its certificate. */
static void carry_out(struct call *c, struct span operation, bool is_trust)
{
    c->exec.operation = operation.n == 0 ? NULL : arena_cstr(&c->exec.arena, operation);
    c->exec.waits_as = NULL;
    if (c->exec.plan.changes_count == 0 || call_flag(c, "dry_run")) {
        plan_answer(c, false, c->node->model->version);
        return;
    }
    if (is_trust && (c->four_eyes & 1u << EYES_APPLY) != 0) {
        c->exec.operation = NULL; /* There is none yet. */
        if (!plan_wait(c, RIGHT_CONFIGURE)) {
            return;
        }
    }
    plan_propose(c);
}

/* Where it runs it has all it needs: only a node that is gone is given another directory. */
static bool may_replace(struct call *c, struct catalog_wish *w)
{
    const struct node *n = c->node;
    const struct founder *f = node_founder_named(n, w->to);
    const struct node_settings *row = f == NULL ? NULL : catalog_model_node(n->model, f->id);
    w->is_empty = row != NULL && placing_has_next(n, row);
    if (row == NULL || catalog_is_gone(row) || !member_is_alive(n, f->id) ||
        (f != n->self && !n->members[f->id - 1].is_usable)) {
        return true;
    }
    call_fail(c, SG_REFUSED,
              "cannot replace node %s: it is running with its current data directory. To discard that "
              "directory, stop the node first, and never start it with that directory again",
              f->name);
    return false;
}

/* What each kind of operation must be told. */
static const struct asked {
    enum request_kind request;
    enum operation_kind kind;
    bool shard, from, to;
    const char *needs;
} asked[] = {
    {REQUEST_REPLICA_ADD, OPERATION_ADD, true, false, true,
     "a routing number and 'to', the node for the new replica"},
    {REQUEST_REPLICA_REMOVE, OPERATION_REMOVE, true, true, false,
     "a routing number and 'from', the node that holds the replica"},
    {REQUEST_REPLICA_MOVE, OPERATION_MOVE, true, true, true,
     "a routing number, 'from' (the node that holds the replica) and 'to' (the node to move it to)"},
    {REQUEST_NODES_REPLACE, OPERATION_REPLACE, false, false, true, "only 'to', the node to replace"},
    {REQUEST_NODES_ADD, OPERATION_JOIN, false, false, true,
     "'to' (the new node), and 'peer' and 'client' (its addresses)"},
    {REQUEST_NODES_REMOVE, OPERATION_LEAVE, false, true, false, "only 'from', the node to remove"},
};

static const struct asked *asked_of(enum request_kind kind)
{
    size_t i = 0;
    while (asked[i].request != kind) {
        i++;
        CHECK(i < sizeof asked / sizeof asked[0]); /* By the table of verbs. */
    }
    return &asked[i];
}

static struct span client_of(struct call *c)
{
    struct span client = request_arg(&c->request, "client");
    return client.n > 0 ? client : verb_default_client(request_arg(&c->request, "peer"), &c->arena);
}

void verb_operation(struct call *c, struct lane_slot *slot)
{
    const struct request *r = &c->request;
    const struct asked *must = asked_of(r->kind);
    struct catalog_wish wish = {.kind = must->kind,
                                .routing_number = r->routing_number,
                                .from = request_arg(r, "from"),
                                .to = request_arg(r, "to"),
                                .by = span_str(c->name),
                                .reason = request_arg(r, "reason"),
                                .peer = request_arg(r, "peer"),
                                .client = client_of(c),
                                .zone = request_arg(r, "zone"),
                                .is_standby = call_flag(c, "standby"),
                                .is_forced = call_flag(c, "force"),
                                .now_ms = loop_wall_ms(c->lane->loop)};
    struct span name;
    char why[512];

    (void)slot;
    if ((wish.from.n > 0) != must->from || (wish.to.n > 0) != must->to ||
        (r->routing_number.n != 0) != must->shard || wish.from.n > NAME_SIZE_MAX ||
        wish.to.n > NAME_SIZE_MAX) {
        call_fail(c, SG_INVALID, "%s needs %s", operation_kind_name(wish.kind), must->needs);
        return;
    }
    if (wish.reason.n > REASON_SIZE_MAX) {
        call_fail(c, SG_INVALID, "reason: %zu bytes is too long. The limit is %d", wish.reason.n,
                  REASON_SIZE_MAX);
        return;
    }
    if (wish.kind == OPERATION_REPLACE && !may_replace(c, &wish)) {
        return;
    }
    arena_reset(&c->exec.arena); /* It may be tried many times. */
    enum sg_err err =
        catalog_plan_operation(c->node->model, &wish, &c->exec.arena, &c->exec.plan, &name, why, sizeof why);
    if (err != SG_OK) {
        call_fail(c, err, "%s", why);
    } else {
        carry_out(c, name, wish.kind == OPERATION_JOIN || wish.kind == OPERATION_LEAVE);
    }
}

void verb_set_address(struct call *c, struct lane_slot *slot)
{
    const struct request *r = &c->request;
    char why[512];

    (void)slot;
    arena_reset(&c->exec.arena);
    enum sg_err err = catalog_plan_address(c->node->model, request_arg(r, "node"), request_arg(r, "peer"),
                                           client_of(c), &c->exec.arena, &c->exec.plan, why, sizeof why);
    if (err != SG_OK) {
        call_fail(c, err, "%s", why);
    } else {
        carry_out(c, SPAN_NONE, true);
    }
}

static const struct operation_settings *find_operation(const struct catalog_model *m, struct span name)
{
    size_t at = catalog_find(m->operations, m->operations_count, sizeof *m->operations, name);
    return at < m->operations_count ? &m->operations[at] : NULL;
}

void verb_op_cancel(struct call *c, struct lane_slot *slot)
{
    struct span name = request_arg(&c->request, "operation");
    const struct operation_settings *o = find_operation(c->node->model, name);
    bool keeps_node = o != NULL && o->kind == OPERATION_LEAVE; /* That two may have wanted out. */
    char why[512];
    struct sight sight;

    (void)slot;
    rights_sight(c, &sight);
    if (!sight.is_all && (o == NULL || !sight_has(&sight, o->routing_number))) {
        call_fail(c, SG_NOTFOUND, "operation not found. See 'shardgate op list'");
        return;
    }
    /* What it takes to have a node come or go, it takes to undo that. */
    if (o != NULL && operation_is_of_node(o->kind) && !rights_have(c, RIGHT_CONFIGURE)) {
        return;
    }
    if (o != NULL && o->kind == OPERATION_RESTORE && !rights_have(c, RIGHT_ADMIN)) {
        return;
    }
    arena_reset(&c->exec.arena);
    enum sg_err err =
        catalog_plan_cancel(c->node->model, name, &c->exec.arena, &c->exec.plan, why, sizeof why);
    if (err != SG_OK) {
        call_fail(c, err, "%s", why);
    } else {
        carry_out(c, name, keeps_node);
    }
}
