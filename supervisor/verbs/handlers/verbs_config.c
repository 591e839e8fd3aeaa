/* Earlier versions of the configuration, and the settings of one shard alone. What changes something is a plan
 * on the catalog's leader, as apply's. */
#include <stdio.h>
#include <string.h>

#include "shard/ach/rules/stream.h"
#include "supervisor/config/cluster_yaml.h"
#include "supervisor/node/requests/rights.h"
#include "supervisor/verbs/json.h"
#include "supervisor/verbs/verbs.h"

#define CHANGES_TOLD 4 /* Of each version in the list; its diff has all. */

/* --- Looking ------------------------------------------------------------------------------------ */

/* The first ones by name, and how many there are. */
static json_t *found_json(const struct past_settings *p)
{
    struct bytes text = BYTES_NONE;
    for (size_t i = 0; i < p->before_count && i < CHANGES_TOLD; i++) {
        const struct catalog_change *o = &p->before[i];
        bytes_printf(&text, "%s%s%s", i == 0 ? "" : ", ", catalog_kind_name(o->kind),
                     o->name.n == 0 ? "" : " ");
        bytes_append_span(&text, o->name);
    }
    if (p->before_count > CHANGES_TOLD) {
        bytes_printf(&text, " and %zu more", p->before_count - CHANGES_TOLD);
    }
    if (p->is_cut) {
        bytes_printf(
            &text,
            "the configuration history reached its size limit, so earlier versions were dropped from it");
    }
    json_t *o = view_text(span_bytes(&text));
    bytes_release(&text);
    return o;
}

void verb_config_history(struct call *c, struct lane_slot *slot)
{
    const struct catalog_model *m = c->node->model;
    json_t *list = json_array();

    (void)slot;
    for (size_t i = m->pasts_count; i-- > 0;) {
        const struct past_settings *p = &m->pasts[i];
        view_append(list,
                    json_pack("{s:I,s:o,s:o,s:I,s:o}", "version", (json_int_t)catalog_past_version(p), "time",
                              view_time(p->made_ms), "by", p->by.n == 0 ? json_null() : view_text(p->by),
                              "objects", (json_int_t)p->before_count, "changed", found_json(p)));
    }
    call_document(c, json_pack("{s:i,s:o}", "v", 1, "versions", list));
}

/* version: 0 where there is none and needed is false. false: the call has been answered. */
static bool take_version(struct call *c, const char *name, bool is_needed, uint64_t *out)
{
    if (is_needed && request_arg(&c->request, name).n == 0) {
        call_fail(c, SG_INVALID, "a version number is required. See 'shardgate config history'");
        return false;
    }
    return call_number(c, name, 0, out);
}

void verb_config_show(struct call *c, struct lane_slot *slot)
{
    struct cluster_settings then;
    struct bytes yaml = BYTES_NONE;
    struct reply r = {.err = SG_OK};
    uint64_t version;
    char why[256];

    (void)slot;
    if (!take_version(c, "version", true, &version)) {
        return;
    }
    arena_reset(&c->exec.arena);
    enum sg_err err = catalog_past_settings(c->node->model, version, &c->exec.arena, &then, why, sizeof why);
    if (err != SG_OK) {
        call_fail(c, err, "%s", why);
        return;
    }
    cluster_yaml_print(&then, &yaml);
    r.data = span_bytes(&yaml);
    call_reply(c, &r);
    bytes_release(&yaml);
}

void verb_config_diff(struct call *c, struct lane_slot *slot)
{
    struct catalog_plan *plan = &c->exec.plan;
    uint64_t from;
    uint64_t to;
    char why[256];

    (void)slot;
    if (!take_version(c, "from", true, &from) || !take_version(c, "to", false, &to)) {
        return;
    }
    arena_reset(&c->exec.arena);
    enum sg_err err = catalog_past_compare(c->node->model, from, to, &c->exec.arena, plan, why, sizeof why);
    if (err != SG_OK) {
        call_fail(c, err, "%s", why);
        return;
    }
    plan_compare(plan, &c->exec.arena);
    call_document(c, json_pack("{s:i,s:I,s:I,s:o,s:o}", "v", 1, "from", (json_int_t)from, "to",
                               (json_int_t)(to != 0 ? to : c->node->model->version), "changes",
                               texts_json(plan->lines, plan->lines_count), "differences",
                               plan_differences(plan)));
}

/* --- Changing ------------------------------------------------------------------------------------- */

void verb_config_rollback(struct call *c, struct lane_slot *slot)
{
    uint64_t version;
    char why[640];

    (void)slot;
    if (!take_version(c, "version", true, &version)) {
        return;
    }
    arena_reset(&c->exec.arena); /* It may be tried many times. */
    enum sg_err err =
        catalog_plan_rollback(c->node->model, version, &c->exec.arena, &c->exec.plan, why, sizeof why);
    if (err != SG_OK) {
        call_fail(c, err, "%s", why);
    } else {
        plan_carry_out(c);
    }
}

static void change_shard(struct call *c, struct shard_settings *s)
{
    const struct cluster_settings wanted = {.shards = s, .shards_count = 1};
    char why[640];
    enum sg_err err = catalog_plan(c->node->model, &wanted, &c->exec.arena, &c->exec.plan, why, sizeof why);
    if (err != SG_OK) {
        call_fail(c, err, "%s", why);
    } else {
        plan_carry_out(c);
    }
}

void verb_shards_retire(struct call *c, struct lane_slot *slot)
{
    const struct catalog_shard *s = catalog_model_shard(c->node->model, c->request.routing_number);

    (void)slot;
    arena_reset(&c->exec.arena); /* It may be tried many times. */
    if (s == NULL) {
        call_fail(c, SG_NOTFOUND, "no shard has this routing number. See 'shardgate shards list'");
        return;
    }
    struct shard_settings changed = s->settings;
    changed.retired = true;
    changed.made_for = 0; /* Somebody has decided about it. */
    change_shard(c, &changed);
}

/* "n1,n2" into replicas. false: the call has been answered. */
static bool take_replicas(struct call *c, struct shard_settings *out)
{
    struct span rest = request_arg(&c->request, "replicas");
    while (rest.n > 0) {
        const uint8_t *comma = memchr(rest.p, ',', rest.n);
        size_t n = comma == NULL ? rest.n : (size_t)(comma - rest.p);
        if (out->replicas_count == REPLICAS_MAX || n == 0) {
            call_fail(c, SG_INVALID, "give up to %d node names for the shard's replicas, separated by commas",
                      REPLICAS_MAX);
            return false;
        }
        out->replicas[out->replicas_count++] = span_of(rest.p, n);
        rest = comma == NULL ? SPAN_NONE : span_of(comma + 1, rest.n - n - 1);
    }
    return true;
}

static bool uses_endpoint(const struct shard_settings *s, struct span endpoint)
{
    struct span streams[STREAMS_MAX];
    bool is_used = span_eq(s->endpoint, endpoint);
    for (size_t i = stream_endpoints(s, streams); i > 0 && !is_used; i--) {
        is_used = span_eq(streams[i - 1], endpoint);
    }
    return is_used;
}

/* A caller who is limited to routing numbers may copy only those shards, and name only an endpoint that one of them
 * uses. Return false if c has been answered. */
static bool may_copy(struct call *c, struct aba like, struct span endpoint)
{
    struct sight sight;

    rights_sight(c, &sight);
    bool may_use = sight.is_all || endpoint.n == 0;
    for (size_t i = 0; i < sight.count && !may_use; i++) {
        const struct catalog_shard *s = catalog_model_shard(c->node->model, sight.only[i]);
        may_use = s != NULL && uses_endpoint(&s->settings, endpoint);
    }
    const char *why = !sight_has(&sight, like) ? "the shard to copy is not one of them"
                      : !may_use               ? "none of them uses this endpoint"
                                               : NULL;
    if (why != NULL) {
        rights_refuse_scope(c, why);
    }
    return why == NULL;
}

/* A routing number is one more bank, or one more way into the same: nearly all of it is as another shard has it,
 * and what is not is said. The same again finds it as it is wanted. */
void verb_shards_create(struct call *c, struct lane_slot *slot)
{
    const struct catalog_model *m = c->node->model;
    const struct catalog_shard *there = catalog_model_shard(m, c->request.routing_number);
    struct span like = request_arg(&c->request, "like");
    struct span endpoint = request_arg(&c->request, "endpoint");
    struct span bank = request_arg(&c->request, "name");
    struct aba template = {0};

    (void)slot;
    arena_reset(&c->exec.arena); /* It may be tried many times. */
    const struct catalog_shard *other =
        aba_parse(like, &template, NULL) == SG_OK ? catalog_model_shard(m, template) : NULL;
    if (!may_copy(c, template, endpoint)) {
        return;
    }
    if (other == NULL || c->request.routing_number.n == 0) {
        call_fail(c, SG_INVALID,
                  "like: give the routing number of an existing shard whose settings to copy. See 'shardgate "
                  "shards list'");
        return;
    }
    struct shard_settings s = catalog_shard_like(&other->settings, c->request.routing_number);
    s.endpoint = endpoint.n > 0 ? endpoint : s.endpoint;
    s.destination_name = bank.n > 0 ? bank : s.destination_name;
    if (!take_replicas(c, &s)) {
        return;
    }
    if (there != NULL && !there->settings.retired) {
        struct shard_settings now = there->settings;
        bool is_same = span_eq(now.endpoint, s.endpoint) && span_eq(now.destination_name, s.destination_name);
        if (!is_same) {
            call_fail(c, SG_EXISTS,
                      "this shard already exists with different settings. View them with 'shardgate config "
                      "export', and change them with 'shardgate apply -f FILE'");
            return;
        }
        s = now;
    } else if (there != NULL && ((endpoint.n > 0 && !span_eq(endpoint, there->settings.endpoint)) ||
                                 (bank.n > 0 && !span_eq(bank, there->settings.destination_name)))) {
        call_fail(c, SG_EXISTS,
                  "this shard was retired with a different endpoint or name, and it reopens with its old "
                  "settings. Omit --endpoint and --name, then change them with 'shardgate apply -f FILE'");
        return;
    } else if (there != NULL) { /* It comes back as it was. */
        s = there->settings;
        s.retired = false;
    }
    change_shard(c, &s);
}
