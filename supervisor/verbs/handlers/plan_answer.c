/* A plan for the catalog, as the answer to a request. */
#include <stdio.h>
#include <string.h>

#include "proto/base/mem.h"
#include "supervisor/config/cluster_yaml.h"
#include "supervisor/node/cluster/node_keys.h"
#include "supervisor/node/requests/rights.h"
#include "supervisor/verbs/json.h"
#include "supervisor/verbs/verbs.h"

/* The shards whose settings become others; the tool waits for them. */
static json_t *shards_json(const struct catalog_plan *plan)
{
    json_t *list = json_array();
    char aba[ABA_TEXT_SIZE];

    for (size_t i = 0; i < plan->shards_count; i++) {
        view_append(list, json_string(aba_text(plan->shards[i], aba)));
    }
    return list;
}

void plan_compare(struct catalog_plan *plan, struct arena *a)
{
    size_t told = 0;

    CHECK(plan->lines_count == plan->changes_count);
    plan->differences = arena_array(a, plan->lines_count, sizeof *plan->differences);
    for (size_t i = 0; i < plan->lines_count && told < DIFFERENCES_SIZE_SOFT_BYTES; i++) {
        struct cluster_settings before;
        struct cluster_settings after;
        struct user_settings nobody;
        struct bytes text = BYTES_NONE;
        bool is_new = plan->before[i].encoded.n == 0;
        if (is_new && plan->changes[i].kind != CATALOG_USER) {
            continue;
        }
        catalog_changed_settings(&plan->changes[i], 1, a, &after);
        if (is_new) { /* What somebody may do is told from the first time on. */
            nobody = (struct user_settings){.name = after.users[0].name};
            before = after;
            before.users = &nobody;
        } else {
            catalog_changed_settings(&plan->before[i], 1, a, &before);
        }
        cluster_yaml_compare(&before, &after, &text);
        plan->differences[i] = arena_dup(a, span_bytes(&text));
        told += text.n;
        bytes_release(&text);
    }
}

json_t *plan_differences(const struct catalog_plan *plan)
{
    json_t *list = json_array();
    for (size_t i = 0; i < plan->lines_count; i++) {
        view_append(list, lines_json(plan->differences[i]));
    }
    return list;
}

/* For the audit trail, as much as it takes: which objects change, and what somebody may do from now on. No
 * more of the configuration: who reads the trail need not know it. */
static struct span in_short(const struct call *c, struct arena *a)
{
    const struct catalog_plan *plan = &c->exec.plan;
    struct bytes text = BYTES_NONE;
    if (c->exec.waits_as != NULL) {
        bytes_printf(&text, "proposal %s: ", c->exec.waits_as);
    }
    for (size_t i = 0; i < plan->lines_count && text.n <= REASON_SIZE_MAX; i++) {
        bytes_printf(&text, "%s", i == 0 ? "" : "; ");
        bytes_append_span(&text, plan->lines[i]);
        bool is_user = plan->before != NULL && plan->before[i].kind == CATALOG_USER;
        if (is_user && plan->differences != NULL && plan->differences[i].n > 0) {
            bytes_printf(&text, ": ");
            bytes_append(&text, plan->differences[i].p, plan->differences[i].n - 1);
        }
    }
    for (size_t i = 0; i < text.n; i++) {
        text.p[i] = text.p[i] == '\n' ? ' ' : text.p[i];
    }
    if (text.n > REASON_SIZE_MAX) {
        text.n = REASON_SIZE_MAX;
        memcpy(text.p + text.n - 3, "...", 3);
    }
    struct span s = arena_dup(a, span_bytes(&text));
    bytes_release(&text);
    return s;
}

static json_t *risks_json(const struct catalog_plan *plan)
{
    json_t *list = json_array();
    for (size_t i = 0; i < plan->lines_count; i++) {
        view_append(list, json_string(catalog_risk_name(plan->risks[i])));
    }
    return list;
}

/* Return true if the endpoint is reached at another host or directory afterwards. */
static bool moves_endpoint(const struct catalog_change *before, const struct catalog_change *after)
{
    struct arena a = ARENA_INIT;
    struct cluster_settings settings[2];
    catalog_changed_settings(before, 1, &a, &settings[0]);
    catalog_changed_settings(after, 1, &a, &settings[1]);
    const struct endpoint_settings *x = settings[0].endpoints;
    const struct endpoint_settings *y = settings[1].endpoints;
    bool is_same = span_eq(x->drop_dir, y->drop_dir) && span_eq(x->staging_dir, y->staging_dir) &&
                   span_eq(x->receipt_dir, y->receipt_dir) && span_eq(x->sftp.host, y->sftp.host) &&
                   span_eq(x->sftp.proxy.host, y->sftp.proxy.host) && span_eq(x->ftp.host, y->ftp.host) &&
                   span_eq(x->ftp.proxy.host, y->ftp.proxy.host);
    arena_release(&a);
    return !is_same;
}

/* What each line of "changes" says, for programs. */
static json_t *objects_json(const struct catalog_plan *plan)
{
    json_t *list = json_array();
    for (size_t i = 0; i < plan->changes_count; i++) {
        const struct catalog_change *before = &plan->before[i];
        const struct catalog_change *after = &plan->changes[i];
        const char *action = before->encoded.n == 0 ? "add" : after->encoded.n == 0 ? "remove" : "change";
        json_t *o = json_pack("{s:s,s:s,s:o}", "action", action, "object_kind",
                              catalog_kind_name(after->kind), "name", view_text(after->name));
        if (after->kind == CATALOG_ENDPOINT && after->encoded.n > 0) {
            view_add(o, "new_location",
                     json_boolean(before->encoded.n == 0 || moves_endpoint(before, after)));
        }
        view_append(list, o);
    }
    return list;
}

json_t *plan_json(const struct call *c, bool applied, uint64_t version)
{
    const struct catalog_plan *plan = &c->exec.plan;
    json_t *o =
        json_pack("{s:i,s:b,s:I,s:o,s:o,s:o}", "v", 1, "applied", applied && c->exec.waits_as == NULL,
                  "version", (json_int_t)version, "changes", texts_json(plan->lines, plan->lines_count),
                  "warnings", texts_json(plan->warnings, plan->warnings_count), "shards", shards_json(plan));
    if (plan->differences != NULL) {
        view_add(o, "differences", plan_differences(plan));
        view_add(o, "objects", objects_json(plan));
    }
    if (plan->affected_count > 0) {
        const struct catalog_plan affected = {.shards = plan->affected, .shards_count = plan->affected_count};
        view_add(o, "affected_shards", shards_json(&affected));
    }
    if (plan->risks != NULL) {
        view_add(o, "risks", risks_json(plan));
    }
    if (plan->unnamed != NULL) {
        const struct catalog_unnamed *u = plan->unnamed;
        size_t told = u->count < CATALOG_UNNAMED_TOLD ? u->count : CATALOG_UNNAMED_TOLD;
        view_add(o, "unnamed",
                 json_pack("{s:I,s:o}", "count", (json_int_t)u->count, "first", texts_json(u->first, told)));
    }
    if (c->exec.operation != NULL) {
        view_add(o, "operation", json_string(c->exec.operation));
    }
    if (c->exec.waits_as != NULL) {
        view_add(o, "proposal", json_string(c->exec.waits_as));
    }
    if (c->request.kind ==
        REQUEST_PROPOSALS_REJECT) { /* "applied" is true as in 0.2.0, and means the rejection. */
        view_add(o, "rejected", json_true());
    }
    proposal_describe(c, o);
    return o;
}

void plan_answer(struct call *c, bool applied, uint64_t version)
{
    call_document_told(c, plan_json(c, applied, version), in_short(c, &c->exec.arena));
}
