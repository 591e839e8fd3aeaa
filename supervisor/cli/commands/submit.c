/* transfers submit: several shards at once, the transfers of each in their order,
 * the results in the order of the input. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "supervisor/cli/each.h"
#include "supervisor/cli/output/progress.h"
#include "supervisor/cli/commands/submit.h"
#include "supervisor/cli/verbs.h"
#include "supervisor/input/json_split.h"
#include "supervisor/verbs/views/view.h"

/* A JSON input on its way, one part at a time. */
struct sending {
    struct cli *cli;
    struct input *input;
    struct json_split split;
    struct aba shard; /* Of payments that name none. */
    json_t *stopped;  /* Routing number: [verdict, reason], of each shard to which nothing more is sent. */
    bool is_connected;
    /* The current part, by routing number. */
    struct arena arena;
    struct submission part;
    struct submit_batch *batches;
    size_t batches_count;
};

static bool read_part(struct sending *s)
{
    struct transfer_list *list = &s->part.list;
    struct transfer_item item;
    arena_reset(&s->arena);
    list->count = 0;
    while (list->count < SUBMIT_PART_TRANSFERS_MAX && s->arena.total_bytes < SUBMIT_PART_SIZE_BYTES &&
           transfer_json_next(&s->split, s->shard, &s->arena, &item)) {
        *transfer_list_add(list) = item;
        input_passed(s->input, s->split.at);
    }
    submission_group(&s->part, &s->arena, &s->batches, &s->batches_count);
    return list->count > 0;
}

static void send_one(void *impl, size_t i)
{
    struct sending *s = impl;
    submit_send(s->cli, &s->part, &s->batches[i]);
}

static void send_part(struct sending *s, struct submit_report *report)
{
    char aba[ABA_TEXT_SIZE];
    for (size_t i = 0; i < s->batches_count; i++) {
        const json_t *stop = json_object_get(s->stopped, aba_text(s->batches[i].shard, aba));
        if (stop != NULL) {
            s->batches[i].stop =
                (struct result){.verdict = (enum verdict)json_integer_value(json_array_get(stop, 0)),
                                .reason = span_str(json_string_value(json_array_get(stop, 1)))};
        }
    }
    cli_renew_time(s->cli); /* Reading may have taken long, and so may a shard that did not answer. */
    progress_more(s->part.list.count);
    cli_each(s->cli, s->batches_count, SUBMIT_SHARDS_INFLIGHT_MAX, send_one, s);
    submit_report_add(report, &s->part);
    for (size_t i = 0; i < s->batches_count; i++) {
        struct submit_batch *b = &s->batches[i];
        if (b->stop.verdict != NOT_SENT) {
            json_t *stop = json_pack("[i,o]", (int)b->stop.verdict, table_json(b->stop.reason));
            CHECK(json_object_set_new(s->stopped, aba_text(b->shard, aba), stop) == 0);
        }
        arena_release(&b->arena);
    }
}

static enum cli_exit submit(struct cli *c, struct input *input, struct aba shard)
{
    struct sending s = {.cli = c, .input = input, .shard = shard, .arena = ARENA_INIT};
    struct submit_report report = {.has_unpaid = false};
    struct reply reply;
    char why[256];
    enum sg_err err = SG_OK;

    if (transfer_json_begin(input->all, &s.split, why, sizeof why) != SG_OK) {
        return cli_fail(c, CLI_FAILED, "%s: %s", input->name, why);
    }
    s.part.is_dry_run = c->args.option[OPTION_DRY_RUN] != NULL;
    s.stopped = json_object();
    report.results = submit_results_new();
    progress_begin(PROGRESS_PAYMENTS, 0);
    while (err == SG_OK && read_part(&s)) {
        if (s.batches_count > 0 && !s.is_connected) {
            err = cli_connect(c, &reply);
            s.is_connected = true;
        }
        if (err == SG_OK) {
            send_part(&s, &report);
        }
    }
    progress_end();
    transfer_list_release(&s.part.list);
    arena_release(&s.arena);
    json_decref(s.stopped);
    enum cli_exit status = err == SG_OK ? submit_answer(c, input->name, &report, s.part.is_dry_run)
                                        : cli_fail_err(c, err, reply.text);
    submit_report_release(&report);
    submit_results_free(report.results);
    return status;
}

enum cli_exit run_submit(struct cli *c)
{
    static const char *const standard_input[] = {"-"};
    const char *const *paths = c->args.words_count == 0 ? standard_input : c->args.words;
    const char *shard_text = c->args.option[OPTION_SHARD];
    struct input input;
    struct aba shard = {0};
    enum cli_exit status;

    if (shard_text != NULL && !cli_aba(c, shard_text, &shard)) {
        return CLI_USAGE;
    }
    const struct csv_options csv = submit_csv_options(c, shard);
    status = input_open_copy(c, paths[0], &input);
    bool is_ach = status == CLI_DONE && submit_is_ach(paths[0], input.all);
    bool is_csv = status == CLI_DONE && !is_ach && csv_file_is_csv(paths[0], input.all, &csv);
    if (status == CLI_DONE && !is_csv && csv_has_options(&csv)) {
        status = cli_fail(c, CLI_USAGE, SUBMIT_NOT_CSV, input.name);
    }
    if (status == CLI_DONE && is_ach) {
        return submit_ach(c, paths, c->args.words_count == 0 ? 1 : c->args.words_count, &input);
    }
    if (status == CLI_DONE && (c->args.words_count > 1 || c->args.option[OPTION_LENIENT] != NULL)) {
        status = cli_fail(c, CLI_USAGE,
                          "%s is not a NACHA file. Multiple files and --lenient work only with NACHA files",
                          paths[0]);
    }
    if (status == CLI_DONE) {
        status = is_csv ? submit_csv(c, &input, &csv) : submit(c, &input, shard);
    }
    input_close(&input);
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
        return cli_fail(c, CLI_USAGE, "invalid --amount %.64s: expected dollars, such as 1250 or 1250.75",
                        amount);
    }
    json_t *o = json_pack("{s:o,s:o,s:o*}", "id", table_json(span_str(c->args.words[2])), key,
                          table_json(span_str(c->args.words[1])), "amount",
                          amount == NULL ? NULL : json_integer(cents.n));
    char *text = json_dumps(o, JSON_COMPACT);
    CHECK(text != NULL);
    struct input input = {.name = "the command"};
    bytes_append_span(&input.memory, span_str(text));
    input.all = span_bytes(&input.memory);
    enum cli_exit status = submit(c, &input, shard);
    input_close(&input);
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
