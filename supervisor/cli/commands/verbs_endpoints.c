/* endpoints list, show, probe: what each node knows of an endpoint, put together. */
#include <string.h>

#include "supervisor/cli/each.h"
#include "supervisor/cli/pages.h"
#include "supervisor/cli/verbs.h"

#define NO_SHARD ((struct aba){0})
/* A node that may have to connect first. */
#define PROBE_ANSWER_MS 30000
#define SHOW_ANSWER_MS NODE_ANSWER_MS

/* --- All of them ----------------------------------------------------------------------- */

/* How much an operator wants to know of it: 0 for a node that has not tried the endpoint. */
static unsigned gravity(const json_t *row)
{
    static const char *const classes[] = {"full", "hold", "direct",
                                          "none"}; /* What it promises: ever less. */
    const char *class = json_string_value(json_object_get(row, "class"));
    const json_t *reachable = json_object_get(row, "reachable");
    unsigned weight = json_is_true(reachable) ? 1 : 0;

    for (unsigned i = 0; class != NULL && i < sizeof classes / sizeof classes[0]; i++) {
        weight = strcmp(class, classes[i]) == 0 ? 2 + i : weight;
    }
    return json_is_false(reachable) ? 10 : weight;
}

/* A node knows what it tried itself, and mostly only leaders try: of each endpoint the list tells what the node
 * knows that has the worst to say, under the settings that all nodes share. */
static void complete_endpoints(struct cli *c, const struct request *r, json_t *page)
{
    const struct request list = {.kind = REQUEST_NODES_LIST};
    const char *answered_by = json_string_value(json_object_get(page, "answered_by"));
    struct node_answer others[NODES_MAX];
    json_t *nodes;

    if (cli_fetch(c, &list, &nodes) != CLI_DONE) {
        return; /* It was said why; the page has what one node knows. */
    }
    size_t count =
        nodes_ask(c, json_object_get(nodes, "nodes"), answered_by == NULL ? "" : answered_by, r, others);
    json_t *by_name = json_object();
    size_t i;
    json_t *row;
    json_array_foreach(json_object_get(page, "endpoints"), i, row)
    {
        CHECK(json_object_set(by_name, json_string_value(json_object_get(row, "name")), row) == 0);
    }
    for (size_t k = 0; k < count; k++) {
        json_array_foreach(json_object_get(others[k].document, "endpoints"), i, row)
        {
            json_t *told = json_object_get(by_name, json_string_value(json_object_get(row, "name")));
            if (told != NULL && gravity(row) > gravity(told)) {
                CHECK(json_object_update(told, row) == 0);
            }
        }
        json_decref(others[k].document);
    }
    json_decref(by_name);
    json_decref(nodes);
}

enum cli_exit run_endpoints(struct cli *c)
{
    return pages_show_complete(c, NO_SHARD, complete_endpoints);
}

/* --- One of them ------------------------------------------------------------------------- */

static void take_rows(json_t *base, const char *key, const json_t *other)
{
    CHECK(json_array_extend(json_object_get(base, key), json_object_get(other, key)) == 0);
}

static json_t *silent_row(const char *name)
{
    return json_pack("{s:s,s:s,s:n,s:s}", "node", name, "class", "unknown", "reachable", "why",
                     "this node is unreachable. Check with 'shardgate nodes list'");
}

/* All nodes' rows under the settings that one of them tells. */
static json_t *put_together(const struct node_answer *answers, size_t count)
{
    json_t *base = NULL;
    for (size_t i = 0; i < count && base == NULL; i++) {
        base = answers[i].document == NULL ? NULL : json_deep_copy(answers[i].document);
    }
    if (base == NULL || !json_is_array(json_object_get(base, "nodes")) ||
        !json_is_array(json_object_get(base, "failures"))) {
        json_decref(base);
        return NULL;
    }
    CHECK(json_array_clear(json_object_get(base, "nodes")) == 0);
    CHECK(json_array_clear(json_object_get(base, "failures")) == 0);
    for (size_t i = 0; i < count; i++) {
        if (answers[i].document != NULL) {
            take_rows(base, "nodes", answers[i].document);
            take_rows(base, "failures", answers[i].document);
        } else {
            CHECK(json_array_append_new(json_object_get(base, "nodes"), silent_row(answers[i].name)) == 0);
        }
    }
    return base;
}

static enum cli_exit judge_probe(const struct cli *c, const json_t *document)
{
    size_t i;
    json_t *row;
    json_array_foreach(json_object_get(document, "nodes"), i, row)
    {
        const char *found = json_string_value(json_object_get(row, "class"));
        /* A lesser class is no failure: files go there, and the table says what may need a person. */
        bool is_usable = found != NULL && strcmp(found, "unknown") != 0 && strcmp(found, "none") != 0;
        if (!is_usable || !json_is_true(json_object_get(row, "reachable"))) {
            return cli_fail(c, CLI_FAILED,
                            "some nodes cannot use the endpoint. For the cause, see the FAILURE column of "
                            "the failures table, or the WHY column of the nodes table");
        }
    }
    return CLI_DONE;
}

/* All nodes' rows of one endpoint in *document. */
static enum cli_exit ask_all(struct cli *c, uint32_t answer_ms, json_t **document)
{
    struct request list = cli_request(c, REQUEST_NODES_LIST, NO_SHARD);
    struct request r = cli_request(c, c->verb->kind, NO_SHARD);
    struct node_answer answers[NODES_MAX];
    json_t *nodes;
    enum cli_exit status = cli_fetch(c, &list, &nodes);

    if (status != CLI_DONE) {
        return status;
    }
    r.timeout_ms = answer_ms;
    size_t count = nodes_ask(c, json_object_get(nodes, "nodes"), "", &r, answers);
    *document = put_together(answers, count);
    for (size_t i = 0; i < count; i++) {
        json_decref(answers[i].document);
    }
    json_decref(nodes);
    if (*document == NULL) {
        /* One that is asked as any verb asks says why: there may be no such endpoint. */
        r.timeout_ms = 0;
        status = cli_fetch(c, &r, document);
    }
    return status;
}

enum cli_exit run_endpoint(struct cli *c)
{
    bool is_probe = c->verb->kind == REQUEST_ENDPOINTS_PROBE;
    json_t *document = NULL;
    enum cli_exit status = ask_all(c, is_probe ? PROBE_ANSWER_MS : SHOW_ANSWER_MS, &document);

    if (status == CLI_DONE) {
        cli_show(c, document);
        status = is_probe ? judge_probe(c, document) : CLI_DONE;
    }
    json_decref(document);
    return status;
}

/* --- Keys of a server ------------------------------------------------------------------ */

/* Each key once, as the endpoint wants them; false: there is none. */
static bool line_to_paste(const json_t *rows, struct bytes *out)
{
    json_t *seen = json_object();
    size_t i;
    json_t *row;
    json_array_foreach(rows, i, row)
    {
        const char *key = json_string_value(json_object_get(row, "key"));
        if (key != NULL && json_object_get(seen, key) == NULL) {
            bytes_printf(out, "%s\"%s\"", json_object_size(seen) == 0 ? "host_keys: [" : ", ", key);
            CHECK(json_object_set_new(seen, key, json_true()) == 0);
        }
    }
    bool is_any = json_object_size(seen) > 0;
    bytes_printf(out, "%s", is_any ? "]\n" : "");
    json_decref(seen);
    return is_any;
}

/* Does every node that was answered see what the others see? */
static bool do_nodes_agree(const json_t *rows)
{
    size_t i, k;
    json_t *a, *b;
    json_array_foreach(rows, i, a)
    {
        const json_t *type = json_object_get(a, "type");
        json_array_foreach(rows, k, b)
        {
            if (json_is_string(type) && json_equal(type, json_object_get(b, "type")) &&
                !json_equal(json_object_get(a, "key"), json_object_get(b, "key"))) {
                return false;
            }
        }
    }
    return true;
}

enum cli_exit run_endpoint_keys(struct cli *c)
{
    struct bytes line = BYTES_NONE;
    json_t *document = NULL;
    enum cli_exit status = ask_all(c, PROBE_ANSWER_MS, &document);

    if (status != CLI_DONE) {
        return status;
    }
    const json_t *rows = json_object_get(document, "nodes");
    cli_show(c, document);
    if (!line_to_paste(rows, &line)) {
        status = cli_fail(c, CLI_FAILED,
                          "no node received a host key from the bank's SFTP server. For the cause, see the "
                          "WHY column of the table");
    } else if (!do_nodes_agree(rows)) {
        status = cli_fail(c, CLI_FAILED,
                          "the nodes received different host keys. The bank may run several servers, or a "
                          "connection may be intercepted. Ask the bank for the keys of all its servers");
    } else if (c->args.output == OUTPUT_TEXT) {
        cli_write(span_str("\nNothing was changed. Verify the fingerprints with the bank over a separate "
                           "channel, then apply the endpoint with\n"));
        cli_write(span_bytes(&line));
    }
    bytes_release(&line);
    json_decref(document);
    return status;
}
