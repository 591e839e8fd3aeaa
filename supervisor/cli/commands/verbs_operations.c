/* replica add|remove|move, nodes add|remove|replace|set-address, op ...: what takes its time, and waiting for it. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "supervisor/cli/verbs.h"

#define NO_SHARD ((struct aba){0})
#define ROUND_MS 200

static const char *text_of(const json_t *o, const char *key)
{
    const char *text = json_string_value(json_object_get(o, key));
    return text == NULL ? "" : text;
}

/* shard: of the operation, as far as known: who is for some routing numbers only may ask about those. */
static enum cli_exit ask(struct cli *c, const char *operation, struct aba shard, json_t **out)
{
    struct request r = {.kind = REQUEST_OP_SHOW, .routing_number = shard};
    cli_argument(c, &r, "operation", operation);
    return cli_fetch(c, &r, out);
}

static void show(const struct cli *c, const json_t *o)
{
    struct bytes line = BYTES_NONE;
    if (c->args.output != OUTPUT_TEXT) {
        cli_show(c, o);
        return;
    }
    static const char *const parts[][2] = {{"", "operation"},  {": ", "kind"}, {" ", "routing_number"},
                                           {" from ", "from"}, {" to ", "to"}, {": ", "state"}};
    for (size_t i = 0; i < sizeof parts / sizeof parts[0]; i++) {
        const char *text = text_of(o, parts[i][1]);
        if (text[0] != '\0') {
            bytes_printf(&line, "%s", parts[i][0]);
            table_clean(span_str(text), &line);
        }
    }
    bytes_printf(&line, "\n");
    cli_write(span_bytes(&line));
    bytes_release(&line);
}

static void tell_progress(const struct cli *c, const char *operation, const json_t *o)
{
    const json_t *left_ms = json_object_get(o, "time_left_ms");
    struct bytes left = BYTES_NONE;
    if (json_is_integer(left_ms)) {
        bytes_printf(&left, "; about ");
        table_cell(left_ms, CELL_DURATION, &left);
        bytes_printf(&left, " left");
    }
    bytes_append(&left, "", 1);
    (void)cli_fail(c, CLI_DONE, "%s: %s%s", operation, text_of(o, "progress"), (const char *)left.p);
    bytes_release(&left);
}

/* On stderr, each word of its progress once. It takes the time that it takes, unless --timeout says
 * otherwise: then it goes on without us. */
static enum cli_exit wait(struct cli *c, const char *operation, struct aba shard, const char *wanted)
{
    bool is_limited = c->args.timeout_ms != 0;
    char told[256] = "";
    for (;;) {
        json_t *o = NULL;
        if (!is_limited) {
            cli_begin_time(c);
        }
        enum cli_exit status = ask(c, operation, shard, &o);
        if (status != CLI_DONE) {
            return status == CLI_UNREACHED ? CLI_UNKNOWN : status;
        }
        const char *state = text_of(o, "state");
        if (strcmp(state, "running") != 0 && strcmp(state, "cancelling") != 0) {
            show(c, o);
            status = strcmp(state, wanted) == 0 ? CLI_DONE : CLI_FAILED;
            json_decref(o);
            return status;
        }
        if (strcmp(told, text_of(o, "progress")) != 0) {
            (void)snprintf(told, sizeof told, "%s", text_of(o, "progress"));
            tell_progress(c, operation, o);
        }
        json_decref(o);
        if (cli_left_ms(c) <= ROUND_MS || !cli_wait(ROUND_MS)) {
            return cli_fail(
                c, CLI_UNKNOWN,
                "the operation continues in the background. Wait for it with 'shardgate op wait %s'",
                operation);
        }
    }
}

static bool has_changes(const json_t *done)
{
    return json_array_size(json_object_get(done, "changes")) > 0;
}

enum cli_exit run_operation(struct cli *c)
{
    const char *address = c->args.option[OPTION_ADDRESS];
    struct aba shard = cli_shard(c);
    struct request r = cli_request(c, c->verb->kind, shard);
    json_t *done;

    if (address != NULL && c->args.option[OPTION_CLIENT] == NULL) {
        struct span client = verb_default_client(span_str(address), &c->arena);
        if (client.n == 0) {
            return cli_fail(c, CLI_USAGE,
                            "missing --client ADDR: the node's address for clients cannot be derived from "
                            "%.200s. Give it as HOST:PORT",
                            address);
        }
        cli_argument_span(c, &r, "client", client);
    }
    if (c->args.option[OPTION_DRY_RUN] != NULL) {
        cli_argument(c, &r, "dry_run", "true");
    }
    enum cli_exit status = cli_fetch(c, &r, &done);
    if (status != CLI_DONE) {
        return status;
    }
    if (cli_waits(c, done)) {
        json_decref(done);
        return CLI_DONE;
    }
    const char *operation = arena_printf(&c->arena, "%s", text_of(done, "operation"));
    bool only_plan = c->args.option[OPTION_DRY_RUN] != NULL;
    if (operation[0] == '\0' || only_plan || c->args.option[OPTION_NO_WAIT] != NULL) {
        if (c->args.output != OUTPUT_TEXT) {
            cli_show(c, done);
        } else if (has_changes(done) && (only_plan || operation[0] == '\0')) {
            cli_show_changes(done);
        } else {
            (void)puts(operation[0] == '\0'
                           ? "the requested state was already reached, so nothing was changed"
                           : operation);
        }
    } else {
        status = wait(c, operation, shard, c->verb->kind == REQUEST_OP_CANCEL ? "cancelled" : "done");
    }
    json_decref(done);
    return status;
}

enum cli_exit run_operation_wait(struct cli *c)
{
    return wait(c, c->args.words[0], NO_SHARD, "done");
}
