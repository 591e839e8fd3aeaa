/* apply: the configuration file into the catalog. On lane 0, this node leads the
 * catalog.
 *
 * All changes go in as one command: taken whole or not at all, and only on the
 * version the plan was made from. */
#include <stdio.h>
#include <string.h>

#include "proto/base/mem.h"
#include "supervisor/config/cluster_yaml.h"
#include "supervisor/node/cluster/node_keys.h"
#include "supervisor/node/requests/rights.h"
#include "supervisor/verbs/json.h"
#include "supervisor/verbs/verbs.h"

static void propose_from(struct call *c, uint64_t base_version);

static void proposed(struct proposal *p, enum sg_err err)
{
    struct call *c = CONTAINER_OF(p, struct call, exec.proposal);
    struct catalog_result r;

    if (err == SG_OK && catalog_result_decode(p->result, &c->exec.arena, &r) != SG_OK) {
        call_fail(c, SG_UNKNOWN,
                  "cannot read the catalog's response to the configuration change. Check whether the change "
                  "was applied with 'shardgate config export'");
        return;
    }
    if (err != SG_OK) {
        /* Repeating is safe: what was applied shows no difference any more. */
        call_retry(c, err == SG_STOPPED ? SG_UNKNOWN : err, sg_err_text(err));
    } else if (r.err == SG_CONFLICT) {
        call_retry(c, SG_UNAVAILABLE, "another request changed the configuration at the same time");
    } else if (r.err != SG_OK) {
        char reason[512];
        call_fail(c, r.err, "%s", span_cstr(r.reason, reason, sizeof reason));
    } else {
        c->exec.changes_done += c->exec.changes_now;
        if (c->exec.changes_done < c->exec.plan.changes_count) {
            c->started = true; /* Whatever becomes of the rest, "nothing was done" is not true any more. */
            propose_from(c, r.version);
        } else {
            plan_answer(c, true, r.version); /* The model follows in a moment. */
        }
    }
}

static bool is_all_new(const struct catalog_plan *plan)
{
    for (size_t i = 0; i < plan->changes_count; i++) {
        if (plan->before == NULL || plan->before[i].encoded.n > 0) {
            return false;
        }
    }
    return true;
}

/* What changes goes in as a whole, or not at all. Thousands of new objects may come one part after the other: those that others
 * refer to stand first, and nobody sees anything wrong in between. If the leader is lost on the way the file is compared again,
 * and only the rest is new. */
static void propose_from(struct call *c, uint64_t base_version)
{
    struct catalog_plan *plan = &c->exec.plan;
    size_t left = plan->changes_count - c->exec.changes_done;
    struct catalog_command command = {
        .level = c->node->model->level.level,
        .time_ms = loop_wall_ms(c->lane->loop),
        .node = span_str(c->node->self->name),
        .base_version = base_version,
        .changes = plan->changes + c->exec.changes_done,
        .changes_count = left < CATALOG_CHANGES_MAX ? left : CATALOG_CHANGES_MAX,
        .by = c->node->model->level.level >= LEVEL_HISTORY ? span_str(c->name) : SPAN_NONE};
    struct bytes encoded = BYTES_NONE;
    enum sg_err err;

    catalog_command_encode(&command, &encoded);
    while (encoded.n > ENTRY_SIZE_MAX_BYTES && command.changes_count > 1) {
        command.changes_count /= 2;
        bytes_clear(&encoded);
        catalog_command_encode(&command, &encoded);
    }
    if (encoded.n > ENTRY_SIZE_MAX_BYTES || (command.changes_count < left && !is_all_new(plan))) {
        call_fail(
            c, SG_TOOBIG,
            "cannot apply %zu changes atomically: the limit is %d changes or %u bytes, unless all objects "
            "are new. Apply the file in parts, starting with the objects that others refer to. %s",
            plan->changes_count, CATALOG_CHANGES_MAX, ENTRY_SIZE_MAX_BYTES,
            c->started ? "Some changes may already be applied" : "Nothing was changed");
        bytes_release(&encoded);
        return;
    }
    c->exec.changes_now = command.changes_count;
    memset(&c->exec.proposal, 0, sizeof c->exec.proposal);
    c->exec.proposal.command = span_bytes(&encoded);
    c->exec.proposal.done = proposed;
    err = group_propose(c->node->catalog, &c->exec.proposal);
    bytes_release(&encoded);
    if (err != SG_OK) {
        call_retry(c, err, sg_err_text(err));
    }
}

void plan_propose(struct call *c)
{
    c->exec.changes_done = 0;
    propose_from(c, c->node->model->version);
}

static bool zones_are_known(struct call *c, const struct cluster_settings *wanted)
{
    const struct node_options *o = &c->node->options;
    for (size_t i = 0; i < wanted->shards_count; i++) {
        char aba[ABA_TEXT_SIZE];
        char zone[64];
        if (o->zone(o->zone_impl, wanted->shards[i].zone) == NULL) {
            call_fail(
                c, SG_INVALID,
                "shard %s: zone: unknown time zone %s on this node. Use a name such as America/New_York",
                aba_text(wanted->shards[i].routing_number, aba),
                span_cstr(wanted->shards[i].zone, zone, sizeof zone));
            return false;
        }
    }
    return true;
}

/* whose: the object that names it, as messages call that. */
static bool place_is_good(struct call *c, const char *whose, const char *key, struct span path)
{
    const struct node_options *o = &c->node->options;
    char where[256];
    char why[640];

    if (o->place == NULL || path.n == 0 || o->place(o->impl, path, why, sizeof why)) {
        return true; /* That it is missing is said with the rest. */
    }
    call_fail(c, SG_INVALID, "%s: %s: %s %s", whose, key, span_cstr(path, where, sizeof where), why);
    return false;
}

static bool is_directory(const struct cluster_settings *wanted, struct span endpoint)
{
    size_t i = 0;
    while (i < wanted->endpoints_count && !span_eq(wanted->endpoints[i].name, endpoint)) {
        i++;
    }
    return i < wanted->endpoints_count && wanted->endpoints[i].kind == ENDPOINT_DIRECTORY;
}

static bool inbound_is_good(struct call *c, const struct cluster_settings *wanted)
{
    for (size_t i = 0; i < wanted->shards_count; i++) {
        const struct shard_settings *s = &wanted->shards[i];
        char aba[ABA_TEXT_SIZE], whose[32];
        (void)snprintf(whose, sizeof whose, "shard %s", aba_text(s->routing_number, aba));
        for (size_t k = 0; k < s->inbound_count && is_directory(wanted, s->endpoint); k++) {
            if (!place_is_good(c, whose, "inbound: dir", s->inbound[k].dir) ||
                !place_is_good(c, whose, "inbound: after", s->inbound[k].move_to)) {
                return false;
            }
        }
    }
    return true;
}

bool plan_places_are_good(struct call *c, const struct cluster_settings *wanted)
{
    for (size_t i = 0; i < wanted->endpoints_count; i++) {
        const struct endpoint_settings *e = &wanted->endpoints[i];
        char whose[NAME_SIZE_MAX + 16];
        (void)snprintf(whose, sizeof whose, "endpoint %.*s", (int)e->name.n, (const char *)e->name.p);
        if (e->kind != ENDPOINT_DIRECTORY) {
            continue;
        }
        bool is_confined = !c->node->options.tolerates_places;
        if ((is_confined && !place_is_good(c, whose, "drop_dir", e->drop_dir)) ||
            !place_is_good(c, whose, "receipt_dir", e->receipt_dir) ||
            (is_confined && !place_is_good(c, whose, "staging_dir", e->staging_dir))) {
            return false;
        }
    }
    return inbound_is_good(c, wanted) && place_is_good(c, "rdfi_directory", "file", wanted->rdfi.file);
}

static bool lies_inside(struct span path, struct span dir)
{
    while (dir.n > 1 && dir.p[dir.n - 1] == '/') {
        dir.n--;
    }
    return path.n > dir.n && path.p[dir.n] == '/' && span_eq(span_of(path.p, dir.n), dir);
}

void plan_places_warn(const struct node *n, void (*warn)(void *to, const char *endpoint, const char *text),
                      void *to)
{
    const struct node_options *o = &n->options;
    size_t count = 0;
    for (size_t i = 0; o->is_legacy && i < n->model->cluster.endpoints_count && count < ENDPOINTS_TOLD_MAX;
         i++) {
        const struct endpoint_settings *e = &n->model->cluster.endpoints[i];
        char name[NAME_SIZE_MAX + 1];
        char why[640] = "is inside drop_dir, where the bank may pick up partially written files. Move it "
                        "next to drop_dir";
        char text[sizeof why + NAME_SIZE_MAX + 128];
        if (e->kind != ENDPOINT_DIRECTORY) {
            continue;
        }
        bool is_drop = !o->place(o->impl, e->drop_dir, why, sizeof why);
        bool is_outside = is_drop || !o->place(o->impl, e->staging_dir, why, sizeof why);
        if (is_outside || lies_inside(e->staging_dir, e->drop_dir)) {
            (void)snprintf(
                text, sizeof text, "%s of endpoint %s %s%s", is_drop ? "drop_dir" : "staging_dir",
                span_cstr(e->name, name, sizeof name), why,
                is_outside ? ". The node's allowed_dirs replaces the defaults, so list every directory in use"
                           : "");
            warn(to, name, text);
            count++;
        }
    }
}

/* Who may configure does not make himself an admin. */
static enum verb_right right_of(const struct catalog_plan *plan)
{
    for (size_t i = 0; i < plan->changes_count; i++) {
        enum catalog_kind kind = plan->changes[i].kind;
        if (kind == CATALOG_USER || kind == CATALOG_TOKEN || kind == CATALOG_KEY) {
            return RIGHT_ADMIN;
        }
    }
    return RIGHT_CONFIGURE;
}

/* What a second person is asked for is among the defaults: as long as he is for anything, he is for those. */
static bool needs_second(const struct call *c)
{
    const struct catalog_plan *plan = &c->exec.plan;
    uint32_t classes = 0;
    for (size_t i = 0; i < plan->changes_count; i++) {
        enum catalog_kind kind = plan->changes[i].kind;
        classes |= kind == CATALOG_DEFAULTS                        ? EYES_MAX
                   : kind == CATALOG_USER || kind == CATALOG_TOKEN ? 1u << EYES_USERS
                   : kind == CATALOG_KEY                           ? 1u << EYES_KEYS
                                                                   : 1u << EYES_APPLY;
    }
    return (classes & c->four_eyes) != 0;
}

/* Whoever changes a line of a file, or goes back to an earlier version, may not mean to end a bank. false: the
 * call has been answered. */
static bool may_retire(struct call *c)
{
    const struct catalog_plan *plan = &c->exec.plan;
    char aba[ABA_TEXT_SIZE];

    if (plan->retiring_count == 0 || c->request.kind == REQUEST_SHARDS_RETIRE || call_flag(c, "dry_run") ||
        span_is(request_arg(&c->request, "allow"), "retire")) {
        return true;
    }
    call_fail(c, SG_REFUSED,
              "this change would retire shard %s%s, so new payments would be rejected. Nothing was changed. "
              "To confirm, run the command again with --allow retire",
              aba_text(plan->retiring, aba), plan->retiring_count > 1 ? " and others" : "");
    return false;
}

void plan_carry_out(struct call *c)
{
    enum verb_right right = right_of(&c->exec.plan);

    c->exec.waits_as = NULL;
    if ((right == RIGHT_ADMIN && !rights_have(c, right)) || !may_retire(c)) {
        return;
    }
    if (c->exec.plan.before != NULL) {
        plan_compare(&c->exec.plan, &c->exec.arena);
    }
    if (c->exec.plan.changes_count == 0 || call_flag(c, "dry_run")) {
        plan_answer(c, false, c->node->model->version);
    } else if (!needs_second(c) || plan_wait(c, right)) {
        plan_propose(c);
    }
}

/* What apply would answer to somebody who may. Who reads may ask it, so that a pipeline needs no credential that can change
 * anything: it is a kind of request of its own, and no argument leads from here to a proposal. */
static void plan_check(struct call *c)
{
    c->exec.waits_as = NULL;
    if (!may_retire(c)) {
        return;
    }
    plan_compare(&c->exec.plan, &c->exec.arena);
    json_t *o = plan_json(c, false, c->node->model->version);
    view_add(o, "role", json_string(verb_right_name(right_of(&c->exec.plan))));
    view_add(o, "four_eyes", json_boolean(needs_second(c)));
    call_document(c, o);
}

/* A file as it is read: by a worker when it is large. */
struct apply_file {
    struct work work;
    struct call *call;
    struct cluster_settings wanted;
    char source[128];
    char why[640];
    enum sg_err err;
};

static void file_read(struct work *w)
{
    struct apply_file *f = CONTAINER_OF(w, struct apply_file, work);
    struct call *c = f->call;
    f->err = cluster_yaml_parse(request_arg(&c->request, "yaml"), f->source, &c->exec.arena, &f->wanted,
                                f->why, sizeof f->why);
}

static void file_plan(struct apply_file *f)
{
    struct call *c = f->call;
    if (f->err != SG_OK) {
        call_fail(c, f->err, "%s", f->why);
        return;
    }
    if (!zones_are_known(c, &f->wanted) || !plan_places_are_good(c, &f->wanted)) {
        return;
    }
    f->err = catalog_plan(c->node->model, &f->wanted, &c->exec.arena, &c->exec.plan, f->why, sizeof f->why);
    if (f->err != SG_OK) {
        call_fail(c, f->err, "%s: %s", f->source, f->why);
        return;
    }
    bool is_check = c->request.kind == REQUEST_APPLY_CHECK;
    if (is_check || call_flag(c, "dry_run")) {
        struct catalog_unnamed *unnamed = arena_alloc(&c->exec.arena, sizeof *unnamed);
        catalog_unnamed(c->node->model, &f->wanted, &c->exec.arena, unnamed);
        c->exec.plan.unnamed = unnamed;
    }
    if (is_check) {
        plan_check(c);
    } else {
        plan_carry_out(c);
    }
}

static void file_is_read(struct work *w)
{
    struct apply_file *f = CONTAINER_OF(w, struct apply_file, work);
    if (f->call->node->catalog_ready) {
        file_plan(f);
    } else {
        call_retry(
            f->call, SG_NOTLEADER,
            "the node that manages the configuration changed while the configuration file was being read");
    }
    mem_free(f);
}

void verb_apply(struct call *c, struct lane_slot *slot)
{
    struct node *n = c->node;
    struct apply_file f = {.call = c, .work = {.run = file_read, .done = file_is_read}};
    struct span dry_run = request_arg(&c->request, "dry_run");

    (void)slot;
    if (dry_run.n > 0 && !span_is(dry_run, "true") && !span_is(dry_run, "false")) {
        call_fail(c, SG_INVALID, "dry_run: must be true or false. Nothing was changed");
        return;
    }
    if (n->model->nodes_count == 0) {
        call_retry(c, SG_UNAVAILABLE, "the cluster is new and has not registered its nodes yet");
        return;
    }
    if (node_keys_is_due(n)) {
        call_retry(c, SG_UNAVAILABLE, "the cluster is still creating its first encryption key");
        return;
    }
    arena_reset(&c->exec.arena); /* It may be tried many times. */
    (void)span_cstr(request_arg(&c->request, "source"), f.source, sizeof f.source);
    if (c->raw.n < REQUESTS_TURN_BYTES) {
        file_read(&f.work);
        file_plan(&f);
        return;
    }
    struct apply_file *large = mem_alloc(sizeof *large);
    *large = f;
    loop_elsewhere(c->lane->loop, WORKER_READ, &large->work);
}
