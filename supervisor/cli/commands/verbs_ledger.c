/* ledger, transfers find: where money is, of one shard or of all. */
#include <string.h>

#include "supervisor/cli/each.h"
#include "supervisor/cli/verbs.h"

static const char *const sums[] = {"pending_before", "accepted",    "cancelled",     "in_files",  "pending",
                                   "held",           "quarantined", "on_hold",       "abandoned", "returned",
                                   "requeued",       "rejected",    "paid_elsewhere"};
static const char *const figures[] = {"entries", "debit_cents", "credit_cents"};
#define SUMS (sizeof sums / sizeof sums[0])
#define FIGURES (sizeof figures / sizeof figures[0])

/* Adds a shard's figures to those of all. */
static void add_shard(json_t *all, const json_t *shard)
{
    for (size_t i = 0; i < SUMS; i++) {
        for (size_t k = 0; k < FIGURES; k++) {
            json_t *sum = json_object_get(json_object_get(all, sums[i]), figures[k]);
            json_int_t n = json_integer_value(json_object_get(json_object_get(shard, sums[i]), figures[k]));
            CHECK(json_integer_set(sum, json_integer_value(sum) + n) == 0);
        }
    }
    if (!json_is_true(json_object_get(shard, "adds_up"))) {
        CHECK(json_object_set_new(all, "adds_up", json_false()) == 0);
    }
}

static json_t *empty_ledger(const char *date)
{
    json_t *all = json_pack("{s:i,s:s?,s:b}", "v", 1, "date", date, "adds_up", 1);
    for (size_t i = 0; i < SUMS; i++) {
        json_t *zeros = json_pack("{s:i,s:i,s:i}", figures[0], 0, figures[1], 0, figures[2], 0);
        CHECK(zeros != NULL && json_object_set_new(all, sums[i], zeros) == 0);
    }
    CHECK(json_object_set_new(all, "shards", json_array()) == 0);
    return all;
}

/* People read lines; of one shard these say it all. */
static void show(const struct cli *c, json_t *all)
{
    if (c->args.output == OUTPUT_TEXT) {
        json_t *lines = json_array();
        for (size_t i = 0; i < SUMS; i++) {
            json_t *line = json_deep_copy(json_object_get(all, sums[i]));
            CHECK(json_object_set_new(line, "what", json_string(sums[i])) == 0);
            CHECK(json_array_append_new(lines, line) == 0);
        }
        CHECK(json_object_set_new(all, "lines", lines) == 0);
        if (json_array_size(json_object_get(all, "shards")) == 1) {
            CHECK(json_object_del(all, "shards") == 0);
        }
    }
    cli_show(c, all);
}

/* What does not add up is told whatever else is asked of the answer. */
static enum cli_exit judge(const struct cli *c, const json_t *all)
{
    if (json_is_true(json_object_get(all, "adds_up"))) {
        return CLI_DONE;
    }
    return cli_fail(c, CLI_CORRUPT,
                    "the ledger does not balance. Run 'shardgate status' and 'shardgate hash --all' for "
                    "details, and report this as a bug");
}

static enum cli_exit ask(struct cli *c, const struct aba *shards, size_t count)
{
    struct question *questions = arena_array(&c->arena, count, sizeof *questions);
    json_t *all = empty_ledger(c->args.option[OPTION_DATE]);
    for (size_t i = 0; i < count; i++) {
        questions[i] =
            (struct question){.request = cli_request(c, REQUEST_LEDGER, shards[i]), .arena = ARENA_INIT};
    }
    questions_ask(c, questions, count);
    enum cli_exit status = questions_fail(c, questions, count);
    for (size_t i = 0; i < count; i++) {
        char aba[ABA_TEXT_SIZE];
        json_t *shard = questions[i].reply.err == SG_OK ? cli_document(c, &questions[i].reply) : NULL;
        if (shard != NULL) {
            json_t *row = json_pack("{s:s}", "routing_number", aba_text(shards[i], aba));
            CHECK(row != NULL && json_object_del(shard, "v") == 0 && json_object_update(row, shard) == 0);
            add_shard(all, shard);
            CHECK(json_array_append_new(json_object_get(all, "shards"), row) == 0);
        }
        json_decref(shard);
    }
    /* Sums without a shard are none. */
    if (status == CLI_DONE) {
        show(c, all);
        status = judge(c, all);
    }
    json_decref(all);
    questions_release(questions, count);
    return status;
}

enum cli_exit run_ledger(struct cli *c)
{
    struct aba one;
    struct aba *shards = &one;
    size_t count = 1;
    struct reply reply;
    bool is_all = c->args.option[OPTION_ALL] != NULL;
    enum cli_exit status = CLI_DONE;

    if (is_all == (c->args.words_count > 0)) {
        return cli_fail(c, CLI_USAGE, "give one routing number, or --all");
    }
    if (!is_all && !cli_aba(c, c->args.words[0], &one)) {
        return CLI_USAGE;
    }
    if (is_all) {
        status = cli_shards(c, &shards, &count);
    }
    if (status != CLI_DONE) {
        return status;
    }
    if (c->args.option[OPTION_DATA_DIR] == NULL && cli_connect(c, &reply) != SG_OK) {
        return cli_fail_err(c, reply.err, reply.text);
    }
    return ask(c, shards, count);
}

/* --- transfers find --------------------------------------------------------------------------- */

enum cli_exit run_find(struct cli *c)
{
    const char *const *o = c->args.option;
    if (o[OPTION_NAME] == NULL && o[OPTION_AMOUNT] == NULL && o[OPTION_TRACE] == NULL &&
        o[OPTION_DATE] == NULL) {
        return cli_fail(c, CLI_USAGE, "give a search filter: --name, --amount, --trace or --date");
    }
    return run_each(c);
}
