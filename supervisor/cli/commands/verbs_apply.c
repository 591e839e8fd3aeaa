/* apply. */
#include <stdio.h>
#include <string.h>

#include "supervisor/cli/each.h"
#include "supervisor/cli/nacha/paper.h"
#include "supervisor/cli/verbs.h"
#include "supervisor/config/cluster_yaml.h"

#define NO_SHARD ((struct aba){0})
#define PROBE_ANSWER_MS 5000 /* Of a node, about a directory. */

/* --- Directories that are not there --------------------------------------------------------------- */

/* One endpoint of the file alone, as each node finds it. */
static void try_directory(struct cli *c, const json_t *nodes, struct endpoint_settings *e, json_t *warnings)
{
    const struct cluster_settings alone = {.endpoints = e, .endpoints_count = 1};
    struct request r = {.kind = REQUEST_ENDPOINTS_PROBE, .timeout_ms = PROBE_ANSWER_MS};
    struct node_answer answers[NODES_MAX];
    const char *name = arena_cstr(&c->arena, e->name);
    struct bytes yaml = BYTES_NONE;

    cluster_yaml_print(&alone, &yaml);
    cli_argument(c, &r, "endpoint", name);
    cli_argument(c, &r, "yaml", arena_cstr(&c->arena, span_bytes(&yaml)));
    bytes_release(&yaml);
    size_t count = nodes_ask(c, nodes, "", &r, answers);
    for (size_t i = 0; i < count; i++) {
        const json_t *row = json_array_get(json_object_get(answers[i].document, "nodes"), 0);
        const char *found = json_string_value(json_object_get(row, "class"));
        const char *why = json_string_value(json_object_get(row, "last_failure"));
        bool is_usable = found != NULL && strcmp(found, "unknown") != 0 && strcmp(found, "none") != 0;
        if (row != NULL && (!is_usable || !json_is_true(json_object_get(row, "reachable")))) {
            CHECK(json_array_append_new(warnings, json_sprintf("endpoint %s: node %s cannot use it: %s", name,
                                                               answers[i].name, why == NULL ? "" : why)) ==
                  0);
        }
        json_decref(answers[i].document);
    }
}

static const json_t *nodes_now(struct cli *c, json_t **list)
{
    const struct request r = {.kind = REQUEST_NODES_LIST};
    struct reply reply;
    if (*list == NULL) {
        *list = cli_ask(c, &r, &reply) == SG_OK ? cli_document(c, &reply) : json_object();
    }
    return json_object_get(*list, "nodes");
}

/* Return the name of one of a plan's "objects" if it is of this kind, else NULL. */
static const char *name_if(const json_t *object, enum catalog_kind kind)
{
    const char *its = json_string_value(json_object_get(object, "object_kind"));
    return its != NULL && strcmp(its, catalog_kind_name(kind)) == 0
               ? json_string_value(json_object_get(object, "name"))
               : NULL;
}

/* Only directories: a probe of a bank's server is a login there, which a dry run should not make. */
static void try_directories(struct cli *c, struct cluster_settings *wanted, const json_t *plan,
                            json_t *warnings)
{
    json_t *list = NULL;
    size_t tried = 0;
    size_t i;
    json_t *object;

    json_array_foreach(json_object_get(plan, "objects"), i, object)
    {
        const char *name = name_if(object, CATALOG_ENDPOINT);
        for (size_t k = 0; name != NULL && k < wanted->endpoints_count && tried < DIRECTORIES_TRIED_MAX;
             k++) {
            struct endpoint_settings *e = &wanted->endpoints[k];
            if (e->kind == ENDPOINT_DIRECTORY && span_is(e->name, name)) {
                try_directory(c, nodes_now(c, &list), e, warnings);
                tried++;
            }
        }
    }
    json_decref(list);
}

/* What only the cluster as it is can tell of a plan. */
static void look(struct cli *c, void *impl, json_t *plan)
{
    json_t *warnings = json_object_get(plan, "warnings");
    if (json_is_array(warnings)) { /* Else it is of a node of an earlier version. */
        try_directories(c, impl, plan, warnings);
    }
}

/* --- The verb --------------------------------------------------------------------------------------- */

/* By all rules, and by no cluster: for who keeps the file under version control. */
static enum cli_exit check_alone(struct cli *c, const char *path)
{
    struct paper_catalog p;
    enum cli_exit status = paper_apply(c, path, &p);
    if (status != CLI_DONE) {
        return status;
    }
    json_t *warnings = json_array();
    for (size_t i = 0; i < p.plan.warnings_count; i++) {
        CHECK(json_array_append_new(warnings, table_json(p.plan.warnings[i])) == 0);
    }
    if (c->args.output == OUTPUT_TEXT) {
        cli_warn(c, warnings);
        const struct cluster_settings *all = &p.model->cluster;
        (void)printf("%s is valid: %zu shard%s, %zu endpoint%s, %zu originator%s\n",
                     strcmp(path, "-") == 0 ? "standard input" : path, all->shards_count,
                     all->shards_count == 1 ? "" : "s", all->endpoints_count,
                     all->endpoints_count == 1 ? "" : "s", all->originators_count,
                     all->originators_count == 1 ? "" : "s");
        json_decref(warnings);
    } else {
        json_t *o = json_pack("{s:i,s:b,s:I,s:I,s:I,s:o}", "v", 1, "good", true, "shards",
                              (json_int_t)p.model->cluster.shards_count, "endpoints",
                              (json_int_t)p.model->cluster.endpoints_count, "originators",
                              (json_int_t)p.model->cluster.originators_count, "warnings", warnings);
        CHECK(o != NULL);
        cli_show(c, o);
        json_decref(o);
    }
    paper_release(&p);
    return CLI_DONE;
}

/* By the cluster as it runs: the status is that which apply would have. Directories are not tried, since a probe writes
 * there. */
static enum cli_exit check_at_cluster(struct cli *c, const struct request *r, const char *source)
{
    json_t *plan;
    enum cli_exit status = cli_fetch(c, r, &plan);
    if (status != CLI_DONE) {
        return status;
    }
    cli_count_pending(c, plan);
    size_t count = json_array_size(json_object_get(plan, "changes"));
    if (c->args.output != OUTPUT_TEXT) {
        cli_show(c, plan);
    } else {
        struct bytes line = BYTES_NONE;
        cli_show_plan(c, plan, true);
        table_clean(span_str(source), &line);
        if (count == 0) {
            bytes_printf(&line, " is valid and already in effect\n");
        } else {
            bytes_printf(&line, " is valid. Applying it makes %zu change%s and requires the role ", count,
                         count == 1 ? "" : "s");
            table_cell(json_object_get(plan, "role"), CELL_TEXT, &line);
            bytes_printf(&line, "%s; nothing was changed\n",
                         json_is_true(json_object_get(plan, "four_eyes")) ? " and a second person's approval"
                                                                          : "");
        }
        cli_write(span_bytes(&line));
        bytes_release(&line);
    }
    json_decref(plan);
    return CLI_DONE;
}

enum cli_exit run_apply(struct cli *c)
{
    const char *path = c->args.option[OPTION_FILE];
    const char *allow = c->args.option[OPTION_ALLOW];
    bool is_server_side = c->args.option[OPTION_SERVER_SIDE] != NULL;
    struct cluster_settings wanted;
    struct bytes yaml = BYTES_NONE;
    const char *source;
    char why[640];
    enum cli_exit status;

    if (path == NULL) {
        return cli_fail(c, CLI_USAGE,
                        "missing the configuration file. Give it with -f FILE, or -f - for standard input");
    }
    if (allow != NULL && strcmp(allow, "retire") != 0) {
        return cli_fail(c, CLI_USAGE, "invalid --allow %.32s: the only valid value is retire", allow);
    }
    if (c->args.option[OPTION_CHECK] != NULL && !is_server_side) {
        return check_alone(c, path);
    }
    source = strcmp(path, "-") == 0 ? "standard input" : path;
    status = cli_read(c, path, CONFIG_SIZE_MAX_BYTES, &yaml);
    if (status == CLI_DONE && memchr(yaml.n == 0 ? (const uint8_t *)"" : yaml.p, '\0', yaml.n) != NULL) {
        status = cli_fail(c, CLI_FAILED, "%s is not a text file. Give a configuration file in YAML", source);
    }
    /* Here first: a bad file needs no cluster to say so. */
    if (status == CLI_DONE &&
        cluster_yaml_parse(span_bytes(&yaml), source, &c->arena, &wanted, why, sizeof why) != SG_OK) {
        status = cli_fail(c, CLI_FAILED, "%s", why);
    }
    if (status == CLI_DONE) {
        struct request r = cli_request(c, is_server_side ? REQUEST_APPLY_CHECK : REQUEST_APPLY, NO_SHARD);
        cli_argument(c, &r, "yaml", arena_cstr(&c->arena, span_bytes(&yaml)));
        cli_argument(c, &r, "source", source);
        status = is_server_side ? check_at_cluster(c, &r, source) : cli_carry_out(c, &r, look, &wanted);
    }
    bytes_release(&yaml);
    return status;
}
