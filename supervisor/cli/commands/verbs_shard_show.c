/* shards show: the leader's answer, completed with what only each replica knows about itself. */
#include <string.h>

#include "storage/leaders.h"
#include "supervisor/cli/each.h"
#include "supervisor/cli/output/shard_screen.h"
#include "supervisor/cli/verbs.h"

static const char *field(const json_t *o, const char *key)
{
    const char *text = json_string_value(json_object_get(o, key));
    return text == NULL ? "" : text;
}

static json_t *replica_row(const json_t *shard, const char *node)
{
    size_t i;
    json_t *row;
    json_array_foreach(json_object_get(shard, "replicas"), i, row)
    {
        if (strcmp(field(row, "node"), node) == 0) {
            return row;
        }
    }
    return NULL;
}

static json_int_t term_of(const json_t *change)
{
    return json_integer_value(json_object_get(change, "term"));
}

static enum leader_cause cause_of(const json_t *change)
{
    return leader_cause_named(span_str(field(change, "cause")));
}

/* Keep the list in descending order of terms, with the most specific account of each. */
static void merge_change(json_t *list, json_t *change)
{
    size_t at = 0;
    while (at < json_array_size(list) && term_of(json_array_get(list, at)) > term_of(change)) {
        at++;
    }
    const json_t *there = json_array_get(list, at);
    if (there == NULL || term_of(there) != term_of(change)) {
        CHECK(json_array_insert(list, at, change) == 0);
    } else if (cause_of(change) > cause_of(there)) {
        CHECK(json_array_set(list, at, change) == 0);
    }
    if (json_array_size(list) > LEADERS_KEPT) {
        CHECK(json_array_remove(list, LEADERS_KEPT) == 0);
    }
}

static void merge_answer(json_t *shard, const char *node, const json_t *other)
{
    json_t *row = replica_row(shard, node);
    json_t *own = replica_row(other, node);
    json_t *changes = json_object_get(shard, "leader_changes");
    size_t i;
    json_t *change;

    if (row == NULL || !json_is_object(own) || strcmp(field(other, "node"), node) != 0) {
        return;
    }
    CHECK(json_object_update_missing(row, own) == 0);
    json_array_foreach(json_is_array(changes) ? json_object_get(other, "leader_changes") : NULL, i, change)
    {
        merge_change(changes, change);
    }
}

/* A replica that does not answer keeps the row that the leader gave it, and the screen says so. */
static void ask_replicas(struct cli *c, struct request r, json_t *shard)
{
    const struct request list = {.kind = REQUEST_NODES_LIST, .timeout_ms = NODE_ANSWER_MS};
    struct node_answer answers[NODES_MAX];
    struct reply reply;
    json_t *nodes = cli_ask(c, &list, &reply) == SG_OK ? cli_document(c, &reply) : NULL;
    json_t *holders = json_array();
    size_t i;
    json_t *node;

    json_array_foreach(json_object_get(nodes, "nodes"), i, node)
    {
        if (replica_row(shard, field(node, "name")) != NULL) {
            CHECK(json_array_append(holders, node) == 0);
        }
    }
    if (c->args.option[OPTION_STALE] == NULL) {
        cli_argument(c, &r, "stale", "true");
    }
    size_t count = nodes_ask(c, holders, field(shard, "node"), &r, answers);
    for (i = 0; i < count; i++) {
        merge_answer(shard, answers[i].name, answers[i].document);
        json_decref(answers[i].document);
    }
    json_decref(holders);
    json_decref(nodes);
}

enum cli_exit run_shard_show(struct cli *c)
{
    struct aba aba;
    json_t *shard;
    bool is_offline = c->args.option[OPTION_DATA_DIR] != NULL;
    enum cli_exit status = cli_locate(c, &aba);

    if (status != CLI_DONE) {
        return status;
    }
    struct request r = cli_request(c, REQUEST_SHARDS_SHOW, aba);
    cli_argument(c, &r, "size", "true");
    status = cli_fetch(c, &r, &shard);
    if (status != CLI_DONE) {
        return status;
    }
    bool is_inspected = json_object_get(shard, "waiting") != NULL; /* A node of 0.2.0 answers without it. */
    if (is_inspected && !is_offline) {
        ask_replicas(c, r, shard);
    }
    if (is_inspected && c->args.output == OUTPUT_TEXT) {
        shard_screen(c, shard);
    } else {
        cli_show(c, shard);
    }
    json_decref(shard);
    return CLI_DONE;
}
