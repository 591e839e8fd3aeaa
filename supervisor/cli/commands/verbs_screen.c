/* What is kept from the bank: payments, files, windows, shards. */
#include <stdio.h>
#include <string.h>

#include "proto/base/mem.h"
#include "supervisor/cli/each.h"
#include "supervisor/cli/verbs.h"

/* Nobody is to learn by a payment that has left that holds end. */
static json_t *held_text(const struct cli *c)
{
    const char *ttl = c->args.option[OPTION_TTL] != NULL ? c->args.option[OPTION_TTL] : "4h";
    return strcmp(ttl, "never") == 0
               ? json_string("held until a person decides")
               : json_sprintf("held for %s, then the next window takes it ('--ttl never' keeps it)", ttl);
}

static json_t *result_json(const struct cli *c, const char *id, const struct question *q)
{
    json_t *answer = q->reply.err == SG_OK ? cli_document(c, &q->reply) : NULL;
    json_t *o = json_pack("{s:o,s:s}", "id", table_json(span_str(id)), "outcome",
                          q->reply.err == SG_OK        ? "done"
                          : q->reply.err == SG_UNKNOWN ? "unknown"
                                                       : "failed");
    CHECK(o != NULL);
    if (answer != NULL) { /* "done" or "proposed", with what belongs to it. */
        const char *proposal = json_string_value(json_object_get(answer, "proposal"));
        CHECK(json_object_del(answer, "v") == 0);
        CHECK(json_object_update(o, answer) == 0);
        if (proposal != NULL) {
            CHECK(json_object_set_new(o, "text",
                                      json_sprintf("somebody else must approve it within a day: 'shardgate "
                                                   "proposals approve %s'",
                                                   proposal)) == 0);
        } else if (c->verb->kind == REQUEST_TRANSFERS_HOLD &&
                   json_string_length(json_object_get(o, "text")) == 0) {
            CHECK(json_object_set_new(o, "text", held_text(c)) == 0);
        }
    } else {
        CHECK(json_object_set_new(o, "text", table_json(q->reply.text)) == 0);
    }
    json_decref(answer);
    return o;
}

/* --ttl as the argument ttl_ms; NULL: it was not given. false: what is wrong was said. */
static bool take_ttl(struct cli *c, const char **out)
{
    const char *ttl = c->args.option[OPTION_TTL];
    bool is_payment = c->verb->kind == REQUEST_TRANSFERS_HOLD;
    uint32_t ttl_ms = 0;
    bool is_endless = ttl != NULL && is_payment && strcmp(ttl, "never") == 0;

    if (ttl != NULL && !is_endless && (!args_duration(ttl, &ttl_ms) || ttl_ms == 0)) {
        (void)cli_fail(c, CLI_USAGE, "--ttl %.64s: write it like 30m, 4h or 2d%s", ttl,
                       is_payment ? ", or never" : "");
        return false;
    }
    *out = ttl == NULL ? NULL : arena_printf(&c->arena, "%u", ttl_ms);
    return true;
}

/* Each payment is decided by itself: one that comes too late keeps no other. */
enum cli_exit run_screen(struct cli *c)
{
    struct aba shard;
    struct reply reply;
    const char *ttl_ms;
    size_t count = c->args.words_count - 1;
    const char *const *ids = c->args.words + 1;

    if (!cli_aba(c, c->args.words[0], &shard) || !take_ttl(c, &ttl_ms)) {
        return CLI_USAGE;
    }
    if (c->args.option[OPTION_REASON] == NULL && c->verb->kind != REQUEST_TRANSFERS_RELEASE) {
        return cli_fail(c, CLI_USAGE, "--reason TEXT is needed: it stands beside the transfer");
    }
    enum sg_err err = cli_connect(c, &reply);
    if (err != SG_OK) {
        return cli_fail_err(c, err, reply.text);
    }
    struct question *questions = arena_array(&c->arena, count, sizeof *questions);
    for (size_t i = 0; i < count; i++) {
        questions[i] = (struct question){.request = cli_request(c, c->verb->kind, shard)};
        cli_argument(c, &questions[i].request, "id", ids[i]);
        if (ttl_ms != NULL) {
            cli_argument(c, &questions[i].request, "ttl_ms", ttl_ms);
        }
    }
    questions_ask(c, questions, count);
    json_t *rows = json_array();
    enum cli_exit status = CLI_DONE;
    for (size_t i = 0; i < count; i++) {
        enum cli_exit one = cli_exit_of(questions[i].reply.err);
        status = one > status ? one : status;
        CHECK(json_array_append_new(rows, result_json(c, ids[i], &questions[i])) == 0);
    }
    questions_release(questions, count);
    json_t *document = json_pack("{s:i,s:o}", "v", 1, "results", rows);
    CHECK(document != NULL);
    cli_show(c, document);
    json_decref(document);
    return status;
}

enum cli_exit run_hold(struct cli *c)
{
    bool is_file = c->verb->kind == REQUEST_FILES_HOLD;
    const char *ttl_ms;
    struct aba shard;
    json_t *document;

    if ((!is_file && !cli_aba(c, c->args.words[0], &shard)) || !take_ttl(c, &ttl_ms)) {
        return CLI_USAGE;
    }
    if (c->args.option[OPTION_REASON] == NULL) {
        return cli_fail(c, CLI_USAGE,
                        "--reason TEXT is needed: it stands in the status as long as the hold does");
    }
    enum cli_exit found =
        is_file ? cli_find(c, REQUEST_FILES_SHOW, "file", c->args.words[0], &shard) : CLI_DONE;
    if (found != CLI_DONE) {
        return found;
    }
    struct request r = cli_request(c, c->verb->kind, shard);
    if (is_file) {
        cli_argument(c, &r, "file", c->args.words[0]);
    }
    if (ttl_ms != NULL) {
        cli_argument(c, &r, "ttl_ms", ttl_ms);
    }
    enum cli_exit status = cli_fetch(c, &r, &document);
    if (status == CLI_DONE) {
        cli_show(c, document);
    }
    json_decref(document);
    return status;
}
