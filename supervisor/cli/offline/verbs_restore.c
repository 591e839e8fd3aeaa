/* backup restore --shard: one routing number comes back into a cluster that runs (supervisor/catalog/restore.c).
 *
 * The tool keeps nothing of how far it is: each node says which piece it wants. So the same command goes on where another
 * one has ended. */
#include <stdio.h>
#include <string.h>

#include "supervisor/cli/output/progress.h"
#include "supervisor/cli/verbs.h"
#include "supervisor/client/monitor.h"
#include "supervisor/recover/feed.h"

#define ROUND_MS 100
#define STANDS_STILL_MS 120000 /* No node has taken a piece, and the operation has not ended. */

struct restoring {
    struct cli *c;
    struct aba shard;
    struct feed *feed;
    const char *operation;
    unsigned begins[REPLICAS_MAX];  /* By a node's place among the operation's. */
    uint64_t moved_ms;              /* Monotonic: when a piece was last taken. */
    bool is_taken;                  /* The last request was answered well. */
    char trouble[ARCHIVE_WHY_SIZE]; /* What was last told of a node. */
};

static const char *text_of(const json_t *o, const char *key)
{
    const char *text = json_string_value(json_object_get(o, key));
    return text == NULL ? "" : text;
}

/* It takes the time that it takes, unless --timeout says otherwise. */
static void renew_time(struct cli *c)
{
    if (c->args.timeout_ms == 0) {
        cli_begin_time(c);
    }
}

/* Another node may do instead, or this one in a moment. */
static void tell_trouble(struct restoring *r, struct span text)
{
    if (!span_is(text, r->trouble)) {
        (void)cli_fail(r->c, CLI_DONE, "%s", span_cstr(text, r->trouble, sizeof r->trouble));
    }
}

/* args: the node's name, and perhaps a piece. *wants: the next one; negative: none now. */
static enum cli_exit ask_node(struct restoring *r, struct request_arg *args, size_t count, json_int_t *wants)
{
    const struct request request = {
        .kind = REQUEST_RESTORE_PIECE, .routing_number = r->shard, .args = args, .args_count = count};
    struct arena a = ARENA_INIT;
    struct reply reply;
    enum cli_exit status = CLI_DONE;
    renew_time(r->c);
    enum sg_err err = cli_ask_in(r->c, &request, &a, &reply);
    json_t *o = err == SG_OK ? cli_document(r->c, &reply) : NULL;
    r->is_taken = o != NULL;
    *wants =
        json_is_integer(json_object_get(o, "wants")) ? json_integer_value(json_object_get(o, "wants")) : -1;
    if (err == SG_CORRUPT || err == SG_UNSUPPORTED || err == SG_INVALID) {
        status = cli_fail_err(r->c, err, reply.text);
    } else if (err != SG_OK) {
        tell_trouble(r, reply.text);
    }
    json_decref(o);
    arena_release(&a);
    return status;
}

/* As much as it wants. */
static enum cli_exit feed_node(struct restoring *r, const char *name, unsigned *begins)
{
    struct request_arg args[1 + FEED_PIECE_ARGS] = {{span_str("node"), span_str(name)}};
    char why[ARCHIVE_WHY_SIZE];
    json_int_t wants;
    enum cli_exit status = ask_node(r, args, 1, &wants);
    if (wants < 0 || *begins == RESTORE_BEGINS_MAX) {
        return status;
    }
    progress_begin(PROGRESS_BYTES, feed_size_bytes(r->feed));
    for (json_int_t given = -1; status == CLI_DONE && wants > given;) {
        given = wants;
        enum sg_err err = feed_piece(r->feed, (uint64_t)given, args + 1, why, sizeof why);
        status =
            err == SG_OK ? ask_node(r, args, 1 + FEED_PIECE_ARGS, &wants) : cli_fail_as(r->c, err, "%s", why);
        if (status == CLI_DONE && r->is_taken) {
            *begins += given == 0;
            r->moved_ms = monitor_now_ms();
            progress_add(args[FEED_PIECE_ARGS].value.n);
        }
    }
    progress_end();
    return status;
}

static enum cli_exit show_end(const struct restoring *r, json_t *o)
{
    const struct archive_head *h = feed_head(r->feed);
    const char *aba = text_of(o, "routing_number");
    char time[TIME_TEXT_SIZE];
    (void)time_text(h->taken_ms, time);
    if (strcmp(text_of(o, "state"), "done") != 0) {
        return cli_fail(r->c, CLI_FAILED,
                        "the restore (%s) was canceled. Check the shard with 'shardgate status'",
                        r->operation);
    }
    if (r->c->args.output != OUTPUT_TEXT) {
        CHECK(json_object_set_new(o, "taken_at", json_string(time)) == 0);
        cli_show(r->c, o);
        return CLI_DONE;
    }
    (void)printf(
        "%s is running again, restored to %s.\nAnything it may have sent since then is held until you check "
        "with the bank:\n  shardgate files list %s\n  shardgate transfers list %s --state held\n",
        aba, time, aba, aba);
    return CLI_DONE;
}

static enum cli_exit feed_all(struct restoring *r)
{
    struct request_arg name = {span_str("operation"), span_str(r->operation)};
    const struct request look = {
        .kind = REQUEST_OP_SHOW, .routing_number = r->shard, .args = &name, .args_count = 1};
    r->moved_ms = monitor_now_ms();
    for (size_t turn = 0;; turn++) {
        json_t *o = NULL;
        renew_time(r->c);
        enum cli_exit status = cli_fetch(r->c, &look, &o);
        if (status != CLI_DONE) {
            return cli_fail(r->c, CLI_UNKNOWN,
                            "the restore (%s) has not finished. Repeat the command to resume it",
                            r->operation);
        }
        const json_t *nodes = json_object_get(o, "nodes");
        size_t at = json_array_size(nodes) == 0 ? 0 : turn % json_array_size(nodes) % REPLICAS_MAX;
        const char *node = json_string_value(json_array_get(nodes, at));
        bool is_over = node == NULL || strcmp(text_of(o, "state"), "running") != 0;
        status = is_over ? show_end(r, o) : feed_node(r, node, &r->begins[at]);
        if (!is_over && status == CLI_DONE &&
            (monitor_now_ms() - r->moved_ms >= STANDS_STILL_MS || !cli_wait(ROUND_MS))) {
            status = cli_fail(r->c, CLI_UNKNOWN, "%s: %s. Repeat the command to resume it", r->operation,
                              text_of(o, "progress"));
        }
        json_decref(o);
        if (is_over || status != CLI_DONE) {
            return status;
        }
    }
}

static enum cli_exit begin(struct restoring *r)
{
    struct cli *c = r->c;
    struct request request = {.kind = REQUEST_BACKUP_RESTORE, .routing_number = r->shard};
    struct request_arg described[FEED_ARGS];
    bool only_plan = c->args.option[OPTION_DRY_RUN] != NULL;
    json_t *done;
    feed_describe(r->feed, &c->arena, described);
    for (size_t i = 0; i < FEED_ARGS; i++) {
        cli_argument_span(c, &request, arena_cstr(&c->arena, described[i].name), described[i].value);
    }
    cli_argument(c, &request, "reason", c->args.option[OPTION_REASON]);
    cli_argument(c, &request, "force", c->args.option[OPTION_FORCE] != NULL ? "true" : "false");
    cli_argument(c, &request, "dry_run", only_plan ? "true" : "false");
    cli_begin_time(c); /* Reading the file was no time of the cluster's. */
    enum cli_exit status = cli_fetch(c, &request, &done);
    if (status != CLI_DONE) {
        return status;
    }
    r->operation = arena_printf(&c->arena, "%s", text_of(done, "operation"));
    if (cli_waits(c, done)) {
        (void)cli_fail(c, CLI_DONE, "after the approval, repeat the command to start the restore");
    } else if (only_plan && c->args.output == OUTPUT_TEXT) {
        cli_show_changes(done);
    } else if (only_plan) {
        cli_show(c, done);
    } else {
        status = feed_all(r);
    }
    json_decref(done);
    return status;
}

enum cli_exit run_shard_restore(struct cli *c)
{
    struct restoring r = {.c = c};
    struct keyring *keys = NULL;
    char why[ARCHIVE_WHY_SIZE];
    if (c->args.words_count != 1 || c->args.option[OPTION_CONFIG] != NULL) {
        return cli_fail(c, CLI_USAGE,
                        "--shard takes exactly one backup file, with no recovery plan and no --config");
    }
    if (c->args.option[OPTION_REASON] == NULL) {
        return cli_fail(c, CLI_USAGE,
                        "missing required option --reason TEXT, which is recorded in the audit trail");
    }
    if (!cli_aba(c, c->args.option[OPTION_SHARD], &r.shard)) {
        return CLI_USAGE;
    }
    enum cli_exit status = cli_take_key(c, &keys);
    if (status != CLI_DONE) {
        return status;
    }
    enum sg_err err = feed_open(c->args.words[0], keys, r.shard, &r.feed, why, sizeof why);
    status =
        err == SG_OK ? begin(&r) : cli_fail(c, err == SG_NOKEY ? CLI_REFUSED : cli_exit_of(err), "%s", why);
    feed_free(r.feed);
    keyring_free(keys);
    return status;
}
