/* status; nodes show; nodes log.
 *
 * Each node knows what the others can not: how its own uploads go, how full its
 * disk is, that it reaches nobody. So all are asked, and what needs a person is
 * told together. */
#include <string.h>

#include "proto/base/limits.h"
#include "supervisor/cli/each.h"
#include "supervisor/cli/verbs.h"
#include "supervisor/client/client.h"
#include "supervisor/verbs/views/view_symptoms.h"

/* Who asks for the status wants to know it now: nobody waits there for nodes to come. */
#define CONNECTED_MS 1500
#define SAY_WHY_MS 100 /* For the reason why there is none. */

static const char *field(const json_t *o, const char *key)
{
    const char *text = json_string_value(json_object_get(o, key));
    return text == NULL ? "" : text;
}

/* The row of this node in a status; NULL: none. */
static const json_t *node_row(const json_t *status, const char *name)
{
    size_t i;
    json_t *row;

    json_array_foreach(json_object_get(status, "nodes"), i, row)
    {
        if (strcmp(field(row, "name"), name) == 0) {
            return row;
        }
    }
    return NULL;
}

/* A node that is no member, or not yet, knows nothing of the cluster. */
static bool is_from_a_member(const json_t *status)
{
    return strcmp(field(node_row(status, field(status, "answered_by")), "state"), "up") == 0;
}

/* Return true if status comes from a node that takes itself for a member, although judge, which has a quorum, refuses
 * it. Such a node missed a recovery, and its status blames all the others. */
static bool is_outvoted(const json_t *status, const json_t *judge)
{
    return is_from_a_member(status) && is_from_a_member(judge) &&
           strcmp(field(judge, "health"), "unavailable") != 0 &&
           strcmp(field(node_row(judge, field(status, "answered_by")), "state"), "refused") == 0;
}

/* What depends on who looks: how a node sees others and their leaders is its own view of the network, and is said
 * with its name. */
static bool is_view(const char *kind)
{
    static const char *const facts[] = {"upload",  "overdue",   "ledger",      "disk",        "pace",
                                        "slow",    "capacity",  "endpoint",    "certificate", "insecure",
                                        "standby", "retention", "unconfigured"};
    size_t i = 0;
    while (i < sizeof facts / sizeof facts[0] && strcmp(kind, facts[i]) != 0) {
        i++;
    }
    return i == sizeof facts / sizeof facts[0];
}

/* A node knows itself better and sooner than base does. */
static void take_own_row(json_t *base, const json_t *other)
{
    const char *name = field(other, "answered_by");
    const json_t *own = node_row(other, name);
    json_t *rows = json_object_get(base, "nodes");

    for (size_t i = 0; own != NULL && i < json_array_size(rows); i++) {
        if (strcmp(field(json_array_get(rows, i), "name"), name) == 0) {
            CHECK(json_array_set_new(rows, i, json_deep_copy(own)) == 0);
        }
    }
}

/* Each node tells of the shards that it leads. */
static void add_sums(json_t *base, const json_t *other, const char *name)
{
    json_t *sums = json_object_get(base, name);
    const char *key;
    json_t *value;

    json_object_foreach(json_object_get(other, name), key, value)
    {
        json_int_t sum = json_integer_value(json_object_get(sums, key)) + json_integer_value(value);
        CHECK(sums == NULL || json_object_set_new(sums, key, json_integer(sum)) == 0);
    }
}

/* Who leads a routing number knows how far a standby is behind there: the worst of all counts. */
static void take_lags(json_t *lags, const json_t *status)
{
    size_t i;
    json_t *row;

    json_array_foreach(json_object_get(status, "nodes"), i, row)
    {
        json_t *ms = json_object_get(row, "behind_ms");
        json_t *known = json_object_get(lags, field(row, "name"));
        if (json_is_integer(ms) && json_integer_value(ms) >= json_integer_value(known)) {
            CHECK(json_object_set(lags, field(row, "name"), ms) == 0);
        }
    }
}

static void tell_standbys(json_t *base, const json_t *lags)
{
    json_t *list = json_array();
    size_t i;
    json_t *row;

    json_array_foreach(json_object_get(base, "nodes"), i, row)
    {
        json_t *ms = json_object_get(lags, field(row, "name"));
        if (strcmp(field(row, "role"), "standby") != 0) {
            continue;
        }
        CHECK(ms == NULL || json_object_set(row, "behind_ms", ms) == 0);
        json_t *one = json_pack("{s:s,s:s,s:s,s:O?}", "name", field(row, "name"), "state",
                                field(row, "state"), "zone", field(row, "zone"), "behind_ms", ms);
        CHECK(json_array_append_new(list, one) == 0);
    }
    CHECK(json_object_set_new(base, "standbys", list) == 0);
}

/* Asks the nodes that base names; takes it, answers what is to be shown. */
static json_t *ask_others(struct cli *c, json_t *base)
{
    const struct request r = {.kind = REQUEST_STATUS};
    struct node_answer others[NODES_MAX];
    struct symptoms all;
    size_t count = nodes_ask(c, json_object_get(base, "nodes"), field(base, "answered_by"), &r, others);
    size_t i;

    for (i = 0; i < count; i++) {
        if (others[i].document != NULL &&
            (!is_from_a_member(base) || is_outvoted(base, others[i].document))) {
            json_t *better = others[i].document;
            others[i].document = base;
            base = better;
        }
    }
    json_t *lags = json_object();
    take_lags(lags, base);
    symptoms_init(&all);
    symptoms_join(&all, json_object_get(base, "attention"), NULL, is_view);
    for (i = 0; i < count; i++) {
        if (is_outvoted(others[i].document, base)) {
            json_decref(others[i].document);
            continue;
        }
        symptoms_join(&all, json_object_get(others[i].document, "attention"),
                      field(others[i].document, "answered_by"), is_view);
        take_lags(lags, others[i].document);
        take_own_row(base, others[i].document);
        add_sums(base, others[i].document, "uploads");
        add_sums(base, others[i].document, "held");
        json_decref(others[i].document);
    }
    tell_standbys(base, lags);
    json_decref(lags);
    CHECK(json_object_set_new(base, "attention", symptoms_end(&all)) == 0);
    if (symptoms_are_ill(json_object_get(base, "attention")) &&
        strcmp(field(base, "health"), "healthy") == 0) {
        CHECK(json_object_set_new(base, "health", json_string("degraded")) == 0);
    }
    return base;
}

enum cli_exit run_status(struct cli *c)
{
    struct request r = cli_request(c, REQUEST_STATUS, (struct aba){0});
    json_t *document;
    const char *health;
    struct reply reply;

    if (c->args.timeout_ms == 0 && cli_connect(c, &reply) == SG_OK &&
        !client_is_connected(c->client, CONNECTED_MS)) {
        r.timeout_ms = SAY_WHY_MS;
    }
    enum cli_exit status = cli_fetch(c, &r, &document);

    if (status != CLI_DONE) {
        return status;
    }
    document = ask_others(c, document);
    cli_show(c, document);
    health = field(document, "health");
    if (c->args.option[OPTION_CHECK] != NULL && strcmp(health, "healthy") != 0) {
        status = strcmp(health, "unavailable") == 0 ? CLI_UNREACHED : CLI_DEGRADED;
    }
    json_decref(document);
    return status;
}

/* --- nodes show, nodes log -------------------------------------------------------------------------------- */

/* Only the node itself knows: its own client address is asked. */
static enum cli_exit node_ask(struct cli *c, const json_t *row, json_t **out)
{
    struct request r = cli_request(c, c->verb->kind, (struct aba){0});
    struct client *client;
    struct reply reply;
    char why[256];
    enum sg_err err;

    if (client_new(field(row, "client"), cli_access(c), &client, why, sizeof why) != SG_OK) {
        return cli_fail(c, CLI_FAILED, "node %s: %s", c->args.words[0], why);
    }
    err = client_call(client, &r, &c->arena, &reply);
    client_free(client);
    if (err != SG_OK) {
        return cli_fail_err(c, err, reply.text);
    }
    *out = cli_document(c, &reply);
    return *out == NULL ? CLI_FAILED : CLI_DONE;
}

/* As its file has them: a table would cut them. */
static void show_log(const json_t *document)
{
    struct bytes out = BYTES_NONE;
    size_t i;
    json_t *line;

    json_array_foreach(json_object_get(document, "lines"), i, line)
    {
        table_clean(span_str(json_string_value(line)), &out);
        bytes_append(&out, "\n", 1);
    }
    cli_write(span_bytes(&out));
    bytes_release(&out);
}

enum cli_exit run_node_show(struct cli *c)
{
    bool is_any = c->args.words_count == 0;
    struct request r = cli_request(c, is_any ? c->verb->kind : REQUEST_NODES_LIST, (struct aba){0});
    json_t *document;
    enum cli_exit status = cli_fetch(c, &r, &document);

    if (status == CLI_DONE && !is_any) {
        json_t *list = document;
        const json_t *row = node_row(list, c->args.words[0]);
        document = NULL;
        status = row == NULL ? cli_no_node(c, json_object_get(list, "nodes"), c->args.words[0], CLI_FAILED)
                             : node_ask(c, row, &document);
        json_decref(list);
    }
    if (status == CLI_DONE && c->verb->kind == REQUEST_NODES_LOG && c->args.output == OUTPUT_TEXT) {
        show_log(document);
    } else if (status == CLI_DONE) {
        cli_show(c, document);
    }
    json_decref(document);
    return status;
}
