/* shards promote, shards demote: each node moves its own replica, one after the other and the leader last, so that the routing
 * number goes on with the others. What is done stays done; asked again, the rest follows. */
#include <string.h>

#include "supervisor/cli/leads.h"
#include "supervisor/cli/verbs.h"
#include "supervisor/client/client.h"

#define ANSWER_MS 10000 /* Of a node that copies; then it is asked again. */
#define AGAIN_MS 200
#define TRIES 60 /* Of one node, before it counts as lost. */
#define REPLICAS_COUNT ((size_t)REPLICAS_MAX * 2)

struct place {
    const char *node, *address;
    json_t *document; /* Its answer. */
};

static const char *address_of(const json_t *nodes, const char *name)
{
    size_t i;
    json_t *row;
    json_array_foreach(nodes, i, row)
    {
        if (strcmp(leads_text(row, "name"), name) == 0) {
            return leads_text(row, "client");
        }
    }
    return "";
}

/* The leader's comes last. In c->arena. */
static enum cli_exit find_places(struct cli *c, struct aba shard, struct place *out, size_t *count)
{
    const struct request list = {.kind = REQUEST_NODES_LIST};
    const struct request show = {.kind = REQUEST_SHARDS_SHOW, .routing_number = shard};
    json_t *nodes = NULL;
    json_t *document = NULL;
    enum cli_exit status = cli_fetch(c, &list, &nodes);
    status = status == CLI_DONE ? cli_fetch(c, &show, &document) : status;
    const json_t *replicas = json_object_get(document, "replicas");

    *count = 0;
    for (unsigned leads = 0; status == CLI_DONE && leads < 2; leads++) {
        size_t i;
        json_t *row;
        json_array_foreach(replicas, i, row)
        {
            const char *name = leads_text(row, "node");
            bool is_leader = strcmp(name, leads_text(document, "leader")) == 0;
            if (is_leader == (leads == 1) && *count < REPLICAS_COUNT) {
                const char *address = address_of(json_object_get(nodes, "nodes"), name);
                out[(*count)++] = (struct place){.node = arena_cstr(&c->arena, span_str(name)),
                                                 .address = arena_cstr(&c->arena, span_str(address))};
            }
        }
    }
    json_decref(nodes);
    json_decref(document);
    return status;
}

/* SG_OK with the document, which is the caller's; else r has the reason. */
static enum sg_err ask(struct cli *c, const struct place *p, const struct request *request, struct reply *r,
                       json_t **out)
{
    struct client *client;
    char why[256];
    enum sg_err err = client_new(p->address, cli_access(c), &client, why, sizeof why);
    *out = NULL;
    if (err != SG_OK) {
        *r = (struct reply){.err = err, .text = arena_dup(&c->arena, span_str(why))};
        return err;
    }
    err = client_call(client, request, &c->arena, r);
    client_free(client);
    *out = err == SG_OK ? cli_document(c, r) : NULL;
    return err == SG_OK && *out == NULL ? SG_INVALID : err;
}

/* However long the copying takes, unless --timeout limits it. */
static enum cli_exit move(struct cli *c, struct aba shard, struct place *p, bool is_dry)
{
    struct request request = cli_request(c, c->verb->kind, shard);
    struct reply r;
    enum sg_err err;
    request.timeout_ms = ANSWER_MS;
    if (is_dry) {
        cli_argument(c, &request, "dry_run", "true");
    }
    for (unsigned asked = 1;; asked++) {
        if (c->args.timeout_ms == 0) {
            cli_begin_time(c);
        }
        err = ask(c, p, &request, &r, &p->document);
        if ((err != SG_UNKNOWN && err != SG_TIMEOUT) || asked == TRIES || cli_left_ms(c) <= AGAIN_MS ||
            !cli_wait(AGAIN_MS)) {
            return err == SG_OK ? CLI_DONE : cli_fail_err(c, err, r.text);
        }
    }
}

static json_t *answer_of(struct aba shard, struct place *places, size_t count)
{
    char aba[ABA_TEXT_SIZE];
    json_t *rows = json_array();
    for (size_t i = 0; i < count; i++) {
        if (places[i].document != NULL) {
            (void)json_object_del(places[i].document, "v");
            (void)json_object_del(places[i].document, "routing_number");
            CHECK(json_array_append(rows, places[i].document) == 0);
        }
    }
    json_t *o = json_pack("{s:i,s:s,s:o}", "v", 1, "routing_number", aba_text(shard, aba), "replicas", rows);
    CHECK(o != NULL);
    return o;
}

static void show(const struct cli *c, const json_t *o)
{
    struct bytes line = BYTES_NONE;
    size_t i;
    json_t *row;
    if (c->args.output != OUTPUT_TEXT) {
        cli_show(c, o);
        return;
    }
    bytes_printf(&line, "%s %s", leads_text(o, "routing_number"),
                 c->verb->kind == REQUEST_SHARDS_PROMOTE
                     ? "has its own lane (thread and database):"
                     : "shares a lane (thread and database) with other shards:");
    json_array_foreach(json_object_get(o, "replicas"), i, row)
    {
        bytes_printf(&line, "%s ", i == 0 ? "" : ",");
        table_clean(span_str(leads_text(row, "node")), &line);
        bytes_printf(&line, " lane %lld", (long long)json_integer_value(json_object_get(row, "lane")));
    }
    bytes_printf(&line, "\n");
    cli_write(span_bytes(&line));
    bytes_release(&line);
}

enum cli_exit run_own_lane(struct cli *c)
{
    struct place places[REPLICAS_COUNT];
    struct aba shard;
    size_t count;
    size_t moved = 0;

    if (!cli_aba(c, c->args.words[0], &shard)) {
        return CLI_USAGE;
    }
    enum cli_exit status = find_places(c, shard, places, &count);
    /* Nobody begins before all can. */
    for (size_t i = 0; status == CLI_DONE && i < count; i++) {
        status = move(c, shard, &places[i], true);
        json_decref(places[i].document);
        places[i].document = NULL;
    }
    bool is_begun = status == CLI_DONE;
    while (status == CLI_DONE && moved < count) {
        status = move(c, shard, &places[moved], false);
        moved += status == CLI_DONE;
    }
    if (is_begun) {
        json_t *document = answer_of(shard, places, count);
        if (status == CLI_DONE || c->args.output != OUTPUT_TEXT) {
            show(c, document);
        }
        json_decref(document);
    }
    for (size_t i = 0; i < count; i++) {
        json_decref(places[i].document);
    }
    return status == CLI_DONE || !is_begun
               ? status
               : cli_fail(c, status,
                          "only %zu of %zu nodes have moved the shard to its new lane (thread and database). "
                          "Run the same command again to finish",
                          moved, count);
}
