/* transfers hold, release and refuse. */
#include <stdio.h>
#include <string.h>

#include "proto/base/mem.h"
#include "supervisor/cli/each.h"
#include "supervisor/cli/verbs.h"

/* Nobody is to learn by a payment that has left that holds end. */
static json_t *held_text(const struct cli *c)
{
    const char *ttl = c->args.option[OPTION_TTL] != NULL ? c->args.option[OPTION_TTL] : "4h";
    return strcmp(ttl, "never") == 0 ? json_string("held until an operator releases or cancels it")
                                     : json_sprintf("held for %s%s, then sent in the next window (use '--ttl "
                                                    "never' to hold it indefinitely)",
                                                    ttl, args_implied_unit(ttl));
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
            CHECK(json_object_set_new(
                      o, "text",
                      json_sprintf(
                          "a second person must approve it within a day: 'shardgate proposals approve %s'",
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

static enum cli_exit run_all(struct cli *c)
{
    struct aba shard = cli_shard(c);
    const struct verb_spec *typed = c->verb;
    json_t *answer = NULL;
    if (c->args.words_count > 1 || c->args.option[OPTION_REASON] == NULL) {
        if (c->args.words_count > 1 || c->args.option[OPTION_DRY_RUN] == NULL) {
            return cli_fail(c, CLI_USAGE, "--all requires --reason and cannot be combined with IDs");
        }
        c->args.option[OPTION_REASON] = "dry run";
    }
    c->verb = verb_sending(typed->kind == REQUEST_TRANSFERS_PAID ? REQUEST_TRANSFERS_PAID_ALL
                                                                 : REQUEST_TRANSFERS_RELEASE_ALL);
    c->layout = &layout_record;
    enum cli_exit status = cli_confirmed(c, shard, &answer, cli_act);
    if (status == CLI_DONE) {
        cli_show_money(c, answer);
    }
    c->verb = typed;
    json_decref(answer);
    return status;
}

static enum cli_exit check_named(struct cli *c)
{
    const char *const *given = c->args.option;
    if (c->args.words_count < 2) {
        return cli_fail(c, CLI_USAGE, "give the IDs of the payments, or --all");
    }
    if (given[OPTION_DRY_RUN] != NULL || given[OPTION_RESTORED] != NULL || given[OPTION_ORIGINATOR] != NULL ||
        given[OPTION_SUBMITTED_FILE] != NULL) {
        return cli_fail(c, CLI_USAGE,
                        "--dry-run and the filters need --all. Add --all and omit the payment IDs, or remove "
                        "those options");
    }
    return c->verb->kind != REQUEST_TRANSFERS_PAID
               ? CLI_DONE
               : cli_ask_person(
                     c, "the named payments will count as paid outside Shardgate, and will never be sent");
}

/* Each payment is decided by itself: one that comes too late keeps no other. */
enum cli_exit run_screen(struct cli *c)
{
    if (c->args.option[OPTION_ALL] != NULL) {
        return run_all(c);
    }
    enum cli_exit checked = check_named(c);
    if (checked != CLI_DONE) {
        return checked;
    }
    struct aba shard = cli_shard(c);
    struct reply reply;
    size_t count = c->args.words_count - 1;
    const char *const *ids = c->args.words + 1;
    enum sg_err err = cli_connect(c, &reply);
    if (err != SG_OK) {
        return cli_fail_err(c, err, reply.text);
    }
    struct question *questions = arena_array(&c->arena, count, sizeof *questions);
    for (size_t i = 0; i < count; i++) {
        questions[i] = (struct question){.request = cli_request(c, c->verb->kind, shard)};
        cli_argument(c, &questions[i].request, "id", ids[i]);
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
