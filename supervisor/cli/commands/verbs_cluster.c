/* ping, export. */
#include <stdio.h>
#include <string.h>

#include "supervisor/cli/verbs.h"
#include "supervisor/client/client.h"

#define PING_TIMEOUT_MS 2000

/* --- ping -------------------------------------------------------------------------------- */

static void ping_show(const struct cli *c, bool up, json_t *document, struct span why)
{
    const char *cluster = json_string_value(json_object_get(document, "cluster"));
    const char *node = json_string_value(json_object_get(document, "node"));
    struct bytes line = BYTES_NONE;

    if (c->args.output != OUTPUT_TEXT) {
        json_t *o = json_pack("{s:i,s:b,s:s,s:s?,s:s?,s:o}", "v", 1, "up", up, "address", c->args.words[0],
                              "cluster", cluster, "node", node, "why", table_json(why));
        if (o != NULL) { /* NULL: the address is not UTF-8; the status says it. */
            cli_show(c, o);
            json_decref(o);
        }
        return;
    }
    bytes_printf(&line, "%s ", up ? "UP" : "DOWN");
    if (cluster != NULL && node != NULL) {
        table_clean(span_str(cluster), &line);
        bytes_append(&line, "/", 1);
        table_clean(span_str(node), &line);
    } else {
        bytes_append(&line, "-", 1);
    }
    if (!up) {
        bytes_append(&line, " ", 1);
        table_clean(why, &line);
    }
    bytes_append(&line, "\n", 1);
    cli_write(span_bytes(&line));
    bytes_release(&line);
}

static enum cli_exit ping_answer(struct cli *c, const struct reply *reply)
{
    json_t *document = cli_document(c, reply);
    const char *why = json_string_value(json_object_get(document, "why"));
    const char *state = json_string_value(json_object_get(document, "state"));
    bool up = json_is_true(json_object_get(document, "up"));

    if (document == NULL) {
        return CLI_FAILED;
    }
    why = why != NULL && why[0] != '\0' ? why : state == NULL ? "not running" : state;
    ping_show(c, up, document, span_str(up ? "" : why));
    json_decref(document);
    return up ? CLI_DONE : CLI_FAILED;
}

enum cli_exit run_ping(struct cli *c)
{
    const char *address = c->args.words[0];
    struct request r = {.kind = REQUEST_PING, .timeout_ms = c->args.timeout_ms};
    struct reply reply;
    char why[512];

    if (strchr(address, ',') != NULL) {
        return cli_fail(c, CLI_USAGE, "give only one address, because this command checks a single node");
    }
    if (client_new(address, cli_access(c), &c->client, why, sizeof why) != SG_OK) {
        return cli_fail(c, CLI_USAGE, "%s", why);
    }
    if (r.timeout_ms == 0) {
        r.timeout_ms = PING_TIMEOUT_MS;
    }
    if (client_call(c->client, &r, &c->arena, &reply) != SG_OK) {
        struct span text = span_str(arena_printf(&c->arena, "%s: %.*s", address, (int)reply.text.n,
                                                 reply.text.n == 0 ? "" : (const char *)reply.text.p));
        ping_show(c, false, NULL, text);
        return CLI_FAILED;
    }
    return ping_answer(c, &reply);
}

/* --- export ----------------------------------------------------------------------------------- */

enum cli_exit run_export(struct cli *c)
{
    if (c->args.option[OPTION_OUT] != NULL || c->args.option[OPTION_BEFORE] != NULL) {
        return c->args.option[OPTION_DATA_DIR] == NULL
                   ? run_archive(c)
                   : cli_fail(c, CLI_USAGE,
                              "creating an archive requires a running cluster. Use --connect instead of "
                              "--data-dir");
    }
    return run_yaml(c);
}
