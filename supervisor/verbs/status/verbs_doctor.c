/* doctor: how this node is, and the machine under it. What status tells when it is bad stands here when it is good, too:
 * so a person sees that it was looked at. */
#include <stdio.h>

#include "proto/base/mem.h"
#include "shardgate/version.h"
#include "supervisor/node/cluster/node_keys.h"
#include "supervisor/node/cluster/upgrade.h"
#include "supervisor/verbs/json.h"
#include "supervisor/verbs/status/summary.h"
#include "supervisor/verbs/verbs.h"

/* The machine is looked at elsewhere, since that waits for its disk. */
struct doctor_look {
    struct work work;
    struct call *call;
    json_t *rows;
};

static void add(json_t *rows, const char *state, const char *check, const char *text)
{
    view_append(
        rows, json_pack("{s:s,s:s,s:o}", "state", state, "check", check, "text", view_text(span_str(text))));
}

static void found(void *to, const char *state, const char *check, const char *text)
{
    add(to, state, check, text);
}

static void look_run(struct work *w)
{
    struct doctor_look *l = CONTAINER_OF(w, struct doctor_look, work);
    const struct node_options *o = &l->call->node->options;
    if (o->machine != NULL) {
        o->machine(o->machine_impl, found, l->rows);
    }
}

static void look_done(struct work *w)
{
    struct doctor_look *l = CONTAINER_OF(w, struct doctor_look, work);
    const struct node *n = l->call->node;
    call_document(l->call, json_pack("{s:i,s:s,s:s,s:o}", "v", 1, "cluster", n->cluster, "node",
                                     n->self->name, "findings", l->rows));
    mem_free(l);
}

/* --- What the node knows ----------------------------------------------------------------------------- */

static void look_at_clocks(const struct node *n, json_t *rows)
{
    struct clock_judgement j = members_clocks(n);
    long long ahead_ms = (long long)j.ahead_ms[n->self->id - 1];
    char text[256];

    if ((j.off & 1u << (n->self->id - 1)) != 0) {
        (void)snprintf(text, sizeof text,
                       "this clock is %lld ms %s the other nodes, so this node closes no windows and leads "
                       "no shards. Fix its clock ('chronyc tracking')",
                       ahead_ms < 0 ? -ahead_ms : ahead_ms, ahead_ms < 0 ? "behind" : "ahead of");
        add(rows, "FAIL", "clocks", text);
    } else if (j.own.apart_ms != 0) {
        (void)snprintf(text, sizeof text,
                       "the node clocks are %lld ms apart, and no majority agrees on the time. Fix the "
                       "clocks ('chronyc tracking')",
                       (long long)j.own.apart_ms);
        add(rows, "FAIL", "clocks", text);
    } else {
        (void)snprintf(text, sizeof text, "this clock is within %lld ms of the other nodes",
                       ahead_ms < 0 ? -ahead_ms : ahead_ms);
        add(rows, "OK", "clocks", text);
    }
}

/* Replicas compare their states all the time (shard/engine/compare.c): one that differs from a majority stops believing
 * its rows, and says so. */
static void look_at_replicas(const struct summary *s, json_t *rows)
{
    size_t stopped = 0;
    size_t rebuilding = 0;
    char text[256];

    for (size_t i = 0; i < s->shards_count; i++) {
        rebuilding += s->shards[i].is_rebuilding;
        stopped += !s->shards[i].is_rebuilding && s->shards[i].why[0] != '\0';
    }
    if (stopped > 0) {
        (void)snprintf(text, sizeof text,
                       "%zu of %zu replicas stopped. For the cause, run 'shardgate shards list --unhealthy' "
                       "against this node",
                       stopped, s->shards_count);
        add(rows, "FAIL", "digests", text);
    } else if (rebuilding > 0) {
        (void)snprintf(text, sizeof text,
                       "rebuilding %zu of %zu replicas that differed from the majority. If this happens "
                       "again, check this machine's disk and memory",
                       rebuilding, s->shards_count);
        add(rows, "WARN", "digests", text);
    } else {
        (void)snprintf(text, sizeof text, "no replica differs from the majority (%zu checked)",
                       s->shards_count);
        add(rows, "OK", "digests", text);
    }
}

static void look_at_endpoints(const struct node *n, json_t *rows)
{
    const struct cluster_settings *all = &n->model->cluster;
    const struct endpoint_settings *bad = NULL;
    const struct endpoint_settings *untried = NULL;
    size_t bad_count = 0;
    size_t tried = 0;
    char name[NAME_SIZE_MAX + 1];
    char text[320];

    for (size_t i = 0; i < all->endpoints_count; i++) {
        struct bank_report r;
        if (!bank_report(n->options.lanes[0].bank, &all->endpoints[i], &r) || r.requests_count == 0) {
            untried = &all->endpoints[i];
            continue;
        }
        tried++;
        if (!r.is_reachable || r.found == BANK_CLASS_NONE) {
            bad = bad_count++ == 0 ? &all->endpoints[i] : bad;
        }
    }
    if (bad_count > 0) {
        (void)span_cstr(bad->name, name, sizeof name);
        (void)snprintf(text, sizeof text,
                       "this node cannot use %zu of the %zu endpoints that it tried. For the cause, run "
                       "'shardgate endpoints show %s'",
                       bad_count, tried, name);
        add(rows, "FAIL", "endpoints", text);
    } else if (untried != NULL) {
        (void)span_cstr(untried->name, name, sizeof name);
        (void)snprintf(text, sizeof text,
                       "this node reached %zu of %zu endpoints and has not tried the rest. Test one from "
                       "every node with 'shardgate endpoints probe %s'",
                       tried, all->endpoints_count, name);
        add(rows, "OK", "endpoints", text);
    } else {
        (void)snprintf(text, sizeof text, "every endpoint answered its last request (%zu checked)", tried);
        add(rows, "OK", "endpoints", text);
    }
}

static void look_at_program(const struct node *n, json_t *rows)
{
    char text[320] = "";

    for (uint64_t id = node_after(n, 0); id != 0 && text[0] == '\0'; id = node_after(n, id)) {
        upgrade_difference(n, id, text, sizeof text);
    }
    if (text[0] != '\0') {
        add(rows, "WARN", "version", text);
        return;
    }
    (void)snprintf(text, sizeof text, "%s with format version %u, the same as every reachable node",
                   SHARDGATE_VERSION_TEXT, (unsigned)n->model->level.level);
    add(rows, "OK", "version", text);
}

static void look_at_key(const struct node *n, json_t *rows)
{
    char text[320];
    node_keys_trouble(n, n->self->id, text, sizeof text);
    add(rows, text[0] == '\0' ? "OK" : "FAIL", "key", text[0] == '\0' ? "the encryption key is OK" : text);
}

static void warn_of_place(void *rows, const char *endpoint, const char *text)
{
    (void)endpoint;
    add(rows, "WARN", "directories", text);
}

static void gathered(struct call *c, const struct summary *s)
{
    struct doctor_look *l = mem_zalloc(1, sizeof *l);

    l->call = c;
    l->rows = json_array();
    if (c->node->state == NODE_RUNNING) {
        look_at_program(c->node, l->rows);
        look_at_clocks(c->node, l->rows);
        look_at_replicas(s, l->rows);
        look_at_endpoints(c->node, l->rows);
        plan_places_warn(c->node, warn_of_place, l->rows);
        look_at_key(c->node, l->rows);
    } else {
        add(l->rows, "FAIL", "node",
            c->node->refusal[0] != '\0' ? c->node->refusal : node_state_name(c->node->state));
    }
    l->work.run = look_run;
    l->work.done = look_done;
    loop_elsewhere(c->lane->loop, WORKER_FILE, &l->work);
}

void verb_doctor(struct call *c, struct lane_slot *slot)
{
    (void)slot;
    summary_gather(c, NULL, gathered);
}
