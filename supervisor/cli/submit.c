/* transfers submit: several shards at once, the transfers of each in their order,
 * the results in the order of the input. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "proto/base/mem.h"
#include "supervisor/cli/each.h"
#include "supervisor/cli/progress.h"
#include "supervisor/cli/submit.h"
#include "supervisor/cli/verbs.h"
#include "supervisor/verbs/view.h"

/* All of an input, by routing number. */
struct grouped {
    struct cli *cli;
    struct submission all;
    struct submit_batch *batches;
    size_t batches_count;
};

void submit_send(struct cli *c, struct submission *s, struct submit_batch *b)
{
    for (size_t from = 0; from < b->count;) {
        struct reply reply;
        struct request part = submission_part(s, b, from);
        (void)cli_ask_in(c, &part, &b->arena, &reply); /* reply.err says the same. */
        size_t next = submission_take(s, b, from, part.transfers_count, &reply);
        progress_add(next - from);
        from = next;
        mem_free(part.transfers);
    }
}

static void send_one(void *impl, size_t i)
{
    struct grouped *g = impl;
    submit_send(g->cli, &g->all, &g->batches[i]);
}

/* --- All together ---------------------------------------------------------------------------- */

static enum cli_exit submit(struct cli *c, struct span text, struct aba shard, const char *path)
{
    const struct transfer_usual usual = {.routing_number = shard};
    struct grouped g = {.cli = c};
    struct reply reply;
    char why[256];
    enum cli_exit status;
    enum sg_err err = transfer_json_parse(text, &usual, &c->arena, &g.all.list, why, sizeof why);

    if (err != SG_OK) {
        return cli_fail(c, CLI_FAILED, "%s: %s", path, why);
    }
    submission_group(&g.all, &c->arena, &g.batches, &g.batches_count);
    err = g.batches_count == 0 ? SG_OK : cli_connect(c, &reply);
    if (err == SG_OK) {
        progress_begin(PROGRESS_PAYMENTS, g.all.list.count);
        cli_each(c, g.batches_count, SUBMIT_SHARDS_INFLIGHT_MAX, send_one, &g);
        progress_end();
        status = submit_answer(c, &g.all, path);
    } else {
        status = cli_fail_err(c, err, reply.text);
    }
    for (size_t i = 0; i < g.batches_count; i++) {
        arena_release(&g.batches[i].arena);
    }
    transfer_list_release(&g.all.list);
    return status;
}

enum cli_exit run_submit(struct cli *c)
{
    static const char *const standard_input[] = {"-"};
    const char *const *paths = c->args.words_count == 0 ? standard_input : c->args.words;
    const char *shard_text = c->args.option[OPTION_SHARD];
    struct bytes text = BYTES_NONE;
    struct aba shard = {0};
    enum cli_exit status;

    if (shard_text != NULL && !cli_aba(c, shard_text, &shard)) {
        return CLI_USAGE;
    }
    status = cli_read(c, paths[0], INPUT_SIZE_MAX_BYTES, &text);
    if (status == CLI_DONE && submit_is_ach(paths[0], span_bytes(&text))) {
        return submit_ach(c, paths, c->args.words_count == 0 ? 1 : c->args.words_count, &text);
    }
    if (status == CLI_DONE && (c->args.words_count > 1 || c->args.option[OPTION_LENIENT] != NULL ||
                               c->args.option[OPTION_DRY_RUN] != NULL)) {
        status = cli_fail(c, CLI_USAGE,
                          "%s is no NACHA file: several files at once, --lenient and --dry-run are for these",
                          paths[0]);
    }
    if (status == CLI_DONE) {
        status =
            submit(c, span_bytes(&text), shard, strcmp(paths[0], "-") == 0 ? "standard input" : paths[0]);
    }
    bytes_release(&text);
    return status;
}

/* --- A payment that is made of another one ------------------------------------------------------- */

/* The person names the new id, so that the same command again folds, and never makes a second payment. */
static enum cli_exit submit_about(struct cli *c, const char *key)
{
    const char *amount = c->args.option[OPTION_AMOUNT];
    struct cents cents = {0};
    struct aba shard;
    if (!cli_aba(c, c->args.words[0], &shard)) {
        return CLI_USAGE;
    }
    if (amount != NULL && !view_dollars(span_str(amount), &cents)) {
        return cli_fail(c, CLI_USAGE, "--amount %.64s: dollars are expected, like 1250 or 1250.75", amount);
    }
    json_t *o = json_pack("{s:o,s:o,s:o*}", "id", table_json(span_str(c->args.words[2])), key,
                          table_json(span_str(c->args.words[1])), "amount",
                          amount == NULL ? NULL : json_integer(cents.n));
    char *text = json_dumps(o, JSON_COMPACT);
    CHECK(text != NULL);
    enum cli_exit status = submit(c, span_str(text), shard, "the command");
    free(text); /* jansson's own allocator. */
    json_decref(o);
    return status;
}

enum cli_exit run_retry(struct cli *c)
{
    return submit_about(c, "retries");
}

enum cli_exit run_correct(struct cli *c)
{
    return submit_about(c, "corrects");
}
