/* Who leads, as people want it: drains, pins, preferences, the pause; and what a node leads.
 *
 * The changes are the catalog's, by its leader, on the version that they were judged by. Whatever moves then moves by
 * itself (node/lane_steer.c): the tool looks with REQUEST_LEADERS how far that is. */
#include <stdio.h>
#include <string.h>

#include "supervisor/node/control/steer.h"
#include "supervisor/node/requests/rights.h"
#include "supervisor/verbs/json.h"
#include "supervisor/verbs/status/summary.h"
#include "supervisor/verbs/verbs.h"
#include "shard/ach/calendar/deadline.h"

/* --- Changes ------------------------------------------------------------------------------- */

static enum catalog_kind kind_of(enum request_kind kind)
{
    return kind == REQUEST_DRAIN || kind == REQUEST_UNDRAIN             ? CATALOG_DRAIN
           : kind == REQUEST_SHARDS_PIN || kind == REQUEST_SHARDS_UNPIN ? CATALOG_PIN
                                                                        : CATALOG_PAUSE;
}

static bool is_end(enum request_kind kind)
{
    return kind == REQUEST_UNDRAIN || kind == REQUEST_SHARDS_UNPIN || kind == REQUEST_RESUME;
}

/* The node, the shard, or nothing. */
static struct span name_of(struct call *c)
{
    char aba[ABA_TEXT_SIZE];
    switch ((unsigned)kind_of(c->request.kind)) {
    case CATALOG_DRAIN:
        return request_arg(&c->request, "node");
    case CATALOG_PIN:
        return arena_dup(&c->exec.arena, span_str(aba_text(c->request.routing_number, aba)));
    default:
        return SPAN_NONE;
    }
}

/* false: the call has been answered. */
static bool take_wanted(struct call *c, struct span name, struct steering_settings *out)
{
    int64_t now_ms = loop_wall_ms(c->lane->loop);
    uint64_t for_ms;

    *out = (struct steering_settings){.name = name,
                                      .to = request_arg(&c->request, "to"),
                                      .reason = request_arg(&c->request, "reason"),
                                      .by = span_str(c->name),
                                      .force = call_flag(c, "force")};
    if (!call_number(c, "ttl_ms", STEERING_DEFAULT_MS, &for_ms)) {
        return false;
    }
    if (for_ms < 1 || for_ms > (uint64_t)STEERING_MAX_MS) {
        call_fail(c, SG_INVALID, "ttl: must be more than 0 and at most 31 days");
        return false;
    }
    if (out->reason.n > REASON_SIZE_MAX || (out->reason.n == 0 && c->request.kind != REQUEST_PAUSE)) {
        call_fail(c, SG_INVALID,
                  "%s needs a reason (--reason TEXT, or 'reason' over HTTP) of at most %d characters, which "
                  "is shown in status",
                  call_name(c), REASON_SIZE_MAX);
        return false;
    }
    out->made_ms = now_ms > 0 ? now_ms : 1;
    out->expires_ms = out->made_ms + (int64_t)for_ms;
    return true;
}

void verb_steer(struct call *c, struct lane_slot *slot)
{
    enum request_kind kind = c->request.kind;
    struct steering_settings wanted;
    char why[320];

    (void)slot;
    arena_reset(&c->exec.arena); /* It may be tried many times. */
    struct span name = name_of(c);
    if (!is_end(kind) && !take_wanted(c, name, &wanted)) {
        return;
    }
    enum sg_err err =
        name.n <= NAME_SIZE_MAX
            ? catalog_plan_steering(c->node->model, kind_of(kind), name, is_end(kind) ? NULL : &wanted,
                                    &c->exec.arena, &c->exec.plan, why, sizeof why)
            : SG_INVALID;
    if (name.n > NAME_SIZE_MAX) {
        call_fail(c, err, "a node name must have at most %d characters", NAME_SIZE_MAX);
    } else if (err != SG_OK) {
        call_fail(c, err, "%s", why);
    } else if (c->exec.plan.changes_count == 0) {
        plan_answer(c, false, c->node->model->version);
    } else {
        plan_propose(c);
    }
}

/* "n1" or "n1,n2"; "none". As a configuration that says so of this shard. */
/* Return false if c has been answered. */
static bool is_node_or_empty(struct call *c, struct span name)
{
    char text[NAME_SIZE_MAX + 1];

    if (name.n > 0 && node_founder_named(c->node, name) == NULL) {
        call_fail(c, SG_NOTFOUND, "node %s not found. See 'shardgate nodes list'",
                  span_cstr(name, text, sizeof text));
        return false;
    }
    return true;
}

void verb_prefer(struct call *c, struct lane_slot *slot)
{
    const struct catalog_shard *s = catalog_model_shard(c->node->model, c->request.routing_number);
    struct span to = request_arg(&c->request, "to");
    char why[640];

    (void)slot;
    arena_reset(&c->exec.arena); /* It may be tried many times. */
    if (s == NULL) {
        call_fail(c, SG_NOTFOUND, "no shard has this routing number. See 'shardgate shards list'");
        return;
    }
    const uint8_t *comma = to.n > 0 ? memchr(to.p, ',', to.n) : NULL;
    size_t first = comma != NULL ? (size_t)(comma - to.p) : to.n;
    struct shard_settings changed = s->settings;
    changed.preferred = span_is(to, "none") ? SPAN_NONE : span_of(to.p, first);
    changed.preferred_else = comma != NULL ? span_of(comma + 1, to.n - first - 1) : SPAN_NONE;
    if (!is_node_or_empty(c, changed.preferred) || !is_node_or_empty(c, changed.preferred_else)) {
        return;
    }
    const struct cluster_settings wanted = {.shards = &changed, .shards_count = 1};
    enum sg_err err =
        to.n > 0 ? catalog_plan(c->node->model, &wanted, &c->exec.arena, &c->exec.plan, why, sizeof why)
                 : SG_INVALID;
    if (to.n == 0) {
        call_fail(c, err,
                  "give one node, two nodes separated by a comma, or none to clear the preferred leaders");
    } else if (err != SG_OK) {
        call_fail(c, err, "%s", why);
    } else {
        plan_carry_out(c);
    }
}

/* --- For people ------------------------------------------------------------------------------- */

void steering_text(const struct steering_settings *s, const char *what, int64_t now_ms, char *text,
                   size_t text_size)
{
    char until[DEADLINE_TEXT_SIZE];
    char by[CALLER_SIZE];
    char reason[REASON_SIZE_MAX + 1];
    (void)snprintf(text, text_size, "%s until %s%s%s%s%s", what,
                   deadline_text(NULL, s->expires_ms, now_ms, until), s->by.n > 0 ? ", by " : "",
                   span_cstr(s->by, by, sizeof by), s->reason.n > 0 ? ": " : "",
                   span_cstr(s->reason, reason, sizeof reason));
}

static void add_row(struct symptoms *list, const char *kind, const char *subject, const char *text)
{
    symptoms_add(list,
                 &(struct symptom){.kind = kind,
                                   .subject = subject,
                                   .text = text,
                                   .is_deliberate = strcmp(kind, "pin") == 0 || strcmp(kind, "pause") == 0});
}

/* Forgotten, a drain leaves a node idle for good: so each stands here until it ends. */
static void add_steering(const struct node *n, struct symptoms *list)
{
    const struct catalog_model *m = n->model;
    int64_t now_ms = loop_wall_ms(n->lanes[0].loop);
    char what[REASON_SIZE_MAX + 320];
    char text[REASON_SIZE_MAX + 576];

    for (size_t i = 0; i < m->drains_count; i++) {
        char node[NAME_SIZE_MAX + 1];
        (void)span_cstr(m->drains[i].name, node, sizeof node);
        steering_text(&m->drains[i], "the node is drained", now_ms, what, sizeof what);
        (void)snprintf(text, sizeof text, "%s. To end the drain, run 'shardgate nodes undrain %s'", what,
                       node);
        add_row(list, "drain", node, text);
    }
    for (size_t i = 0; i < m->pins_count; i++) {
        char aba[NAME_SIZE_MAX + 1];
        char to[2 * NAME_SIZE_MAX];
        (void)snprintf(to, sizeof to, "the leader is pinned to %.*s", (int)m->pins[i].to.n,
                       (const char *)m->pins[i].to.p);
        steering_text(&m->pins[i], to, now_ms, what, sizeof what);
        (void)span_cstr(m->pins[i].name, aba, sizeof aba);
        (void)snprintf(text, sizeof text, "%s. To remove the pin, run 'shardgate shards unpin %s'", what,
                       aba);
        add_row(list, "pin", aba, text);
    }
    if (m->pause.made_ms != 0) {
        steering_text(&m->pause, "automatic leader moves are paused", now_ms, what, sizeof what);
        (void)snprintf(text, sizeof text, "%s. To resume them, run 'shardgate resume'", what);
        add_row(list, "pause", n->cluster, text);
    }
}

static void add_slow(const struct node *n, struct symptoms *list)
{
    char text[256 + NAME_SIZE_MAX];
    if (atomic_load(&n->board.slow_lanes) != 0) {
        (void)snprintf(
            text, sizeof text,
            "disk writes or event loop passes repeatedly took %llu ms. The node hands off leadership until "
            "it has been healthy for a minute. Check its disk with 'shardgate nodes show %s'",
            (unsigned long long)atomic_load(&n->board.took_ms), n->self->name);
        add_row(list, "slow", n->self->name, text);
    }
}

void steering_attention(const struct node *n, struct symptoms *list)
{
    add_slow(n, list);
    add_steering(n, list);
}

/* --- What this node leads --------------------------------------------------------------------- */

static json_t *names_json(const struct node *n, uint32_t nodes)
{
    json_t *list = json_array();
    for (uint64_t id = node_after(n, 0); id != 0; id = node_after(n, id)) {
        if ((nodes & 1u << (id - 1)) != 0) {
            view_append(list, json_string(n->founders[id - 1].name));
        }
    }
    return list;
}

/* Without which of them is there no majority? Without one already, nobody should stop. */
static uint32_t needed(uint32_t voters, uint32_t fit)
{
    int quorum = __builtin_popcount(voters) / 2 + 1;
    int count = __builtin_popcount(fit);
    return count > quorum ? 0 : count == quorum ? fit : voters;
}

static json_t *group_json(const struct node *n, const char *name, uint32_t voters, uint32_t fit,
                          const char *stays)
{
    return json_pack("{s:s,s:s,s:o,s:o}", "group", name, "stays", stays, "replicas", names_json(n, fit),
                     "needs", names_json(n, needed(voters, fit)));
}

/* The catalog and the audit trail, which all nodes hold. */
static void add_guests(const struct node *n, json_t *list)
{
    static const char *const names[LANE_GUESTS] = {"catalog", "audit"};
    const struct lane *l = &n->lanes[0];
    for (size_t i = 0; i < LANE_GUESTS; i++) {
        const char *stays = lane_guest_stays(l, i);
        struct group_status status;
        uint32_t voters;
        if (stays == NULL) {
            continue;
        }
        group_status(l->guests[i], &status);
        uint32_t fit = lane_fit(l, &status, &voters);
        view_append(list, group_json(n, names[i], voters, fit, stays));
    }
}

static void leaders_done(struct call *c, const struct summary *s)
{
    const struct node *n = c->node;
    json_t *list = json_array();
    struct sight sight;
    size_t seen_count = 0;

    rights_sight(c, &sight);
    if (sight.is_all) {
        add_guests(n, list);
    }
    for (size_t i = 0; i < s->shards_count; i++) {
        const struct shard_summary *one = &s->shards[i];
        char aba[ABA_TEXT_SIZE];
        bool is_seen = sight_has(&sight, (struct aba){(uint32_t)one->group});
        seen_count += is_seen;
        if (!is_seen || one->leader != n->self->id) {
            continue;
        }
        json_t *row = group_json(n, aba_text((struct aba){(uint32_t)one->group}, aba), one->voters, one->fit,
                                 one->stays);
        view_add(row, "wanted", json_boolean(one->is_wanted));
        view_add(row, "commit_index", view_number(one->commit_index));
        view_add(row, "accepted", view_number(one->accepted_count));
        view_add(row, "pending", view_number(one->pending_count));
        view_add(row, "queue_bytes", view_number(one->queue_bytes));
        view_add(row, "lag", view_number(one->lag));
        if (one->submits.is_known) {
            view_add(row, "p50_us", view_number(one->submits.p50_us));
            view_add(row, "p99_us", view_number(one->submits.p99_us));
        }
        view_append(list, row);
    }
    /* By its own copy of the catalog: as long as that does not say so it may still be given something. */
    bool is_drained = steer_drain_of(n, n->self->id) != NULL;
    call_document(c, json_pack("{s:i,s:s,s:b,s:b,s:I,s:o}", "v", 1, "node", n->self->name, "drained",
                               is_drained, "slow", atomic_load(&n->board.slow_lanes) != 0, "shards",
                               (json_int_t)seen_count, "leads", list));
}

void verb_leaders(struct call *c, struct lane_slot *slot)
{
    (void)slot;
    summary_gather(c, NULL, leaders_done);
}
