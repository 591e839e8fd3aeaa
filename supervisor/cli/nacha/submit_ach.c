/* transfers submit of NACHA files: each is taken as a whole or refused as a whole (supervisor/input/ach_submission.h). */
#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "proto/base/mem.h"
#include "proto/level.h"
#include "shard/ach/import/intake.h"
#include "supervisor/cli/each.h"
#include "supervisor/cli/output/progress.h"
#include "supervisor/cli/commands/submit.h"
#include "supervisor/cli/verbs.h"
#include "supervisor/input/ach_submission.h"
#include "supervisor/input/json_split.h"
#include "supervisor/verbs/views/view.h"

struct ach_file {
    struct cli *cli;
    struct submit_report report;
    struct result first; /* Of the first payment, without its texts. NOT_SENT: none was sent. */
    const char *path;
    struct input input;
    size_t part_max; /* Payments that it holds in memory at once. */
    struct arena arena;
    ach_rule_set forgiven;
    struct aba shard;
    struct settings settings;
    struct ach_intake intake;
    bool is_duplicate; /* A dry run found that or a barred reversal, and nothing else. */
    json_t *findings;
    enum cli_exit status; /* Of all before it was sent; why it could not be, unless there are findings. */
    struct span why;
};

bool submit_is_ach(const char *path, struct span text)
{
    size_t n = strlen(path);
    bool is_named = n > 4 && strcasecmp(path + n - 4, ".ach") == 0;
    return ach_form_is_nacha(text) || (is_named && !json_split_is_json(text));
}

static const char *name_of(const char *path)
{
    return strcmp(path, "-") == 0 ? "standard input" : path;
}

/* --- One file, on a thread of its own -------------------------------------------------------- */

static void find(struct ach_file *f, unsigned column, enum ach_rule rule, const char *text)
{
    view_ach_finding(f->findings,
                     &(struct ach_finding){.line = 1, .column = column, .rule = rule, .text = text});
    f->status = CLI_FAILED;
}

/* Nothing of it was sent, and the file is not to blame. */
static void keep(struct ach_file *f, enum cli_exit status, struct span why)
{
    f->status = status;
    f->why = arena_dup(&f->arena, why);
}

/* By which the leader judges; its answer is no older than the question. */
static void take_settings(struct ach_file *f)
{
    const struct request r = {.kind = REQUEST_SHARDS_SETTINGS, .routing_number = f->shard};
    struct reply reply;
    char text[512];
    enum sg_err err = cli_ask_in(f->cli, &r, &f->arena, &reply);
    if (err == SG_NOTFOUND) {
        find(f, FH_DESTINATION_AT + 1, ACH_RULE_DESTINATION, span_cstr(reply.text, text, sizeof text));
        return;
    }
    if (err != SG_OK) {
        keep(f, cli_exit_of(err), reply.text);
        return;
    }
    if (!ach_submission_settings(&reply, &f->arena, &f->settings)) {
        keep(f, CLI_FAILED,
             span_str("cannot validate files for the cluster, because it runs a different version than this "
                      "CLI. Use a CLI of the cluster's version"));
    }
}

static void passed(void *input, size_t offset_bytes)
{
    input_passed(input, offset_bytes);
}

/* Read up to count_max more payments into part. Return false if there are none. */
static bool read_part(struct ach_payments *payments, size_t count_max, struct arena *a,
                      struct submission *part)
{
    struct transfer t;
    uint64_t line;
    arena_reset(a);
    part->list.count = 0;
    while (part->list.count < count_max && a->total_bytes < SUBMIT_PART_SIZE_BYTES &&
           ach_payments_next(payments, a, &t, &line)) {
        *transfer_list_add(&part->list) = (struct transfer_item){.line = line, .transfer = t};
    }
    return part->list.count > 0;
}

/* The first payment goes alone, and decides whether the others go (ach_submission.h). */
static void send_payments(struct ach_file *f)
{
    struct ach_payments *payments = ach_payments_new(&f->intake, &f->settings);
    struct submission part = {.results = NULL};
    struct arena a = ARENA_INIT;
    struct result stop = {.verdict = NOT_SENT};
    progress_more(f->intake.count);
    cli_renew_time(f->cli);
    for (bool is_first = true; read_part(payments, is_first ? 1 : f->part_max, &a, &part); is_first = false) {
        struct submit_batch *batch;
        size_t batches_count;
        submission_group(&part, &a, &batch, &batches_count);
        CHECK(batches_count == 1);
        batch->stop = stop;
        submit_send(f->cli, &part, batch);
        if (is_first) {
            stop = ach_result_of_rest(&part.results[0], &f->intake, &f->arena);
            f->first = part.results[0];
        } else if (stop.verdict == NOT_SENT && batch->stop.verdict != NOT_SENT) {
            stop = (struct result){.verdict = batch->stop.verdict,
                                   .reason = arena_dup(&f->arena, batch->stop.reason)};
        }
        submit_report_add(&f->report, &part);
        arena_release(&batch->arena);
    }
    transfer_list_release(&part.list);
    arena_release(&a);
    ach_payments_free(payments);
}

static void check_duplicates(struct ach_file *f)
{
    struct ach_submission s;

    ach_submission_probe(&s, &f->intake, &f->settings, &f->arena);
    if (s.rest.count > 0) {
        progress_more(s.rest.count);
        cli_renew_time(f->cli);
        submit_send(f->cli, &s.all, &s.rest);
    }
    const struct result *unchecked = ach_submission_report(&s, view_ach_finding, f->findings);
    if (unchecked != NULL) {
        keep(f, unchecked->verdict == REFUSED ? CLI_REFUSED : CLI_UNREACHED, unchecked->reason);
    } else if (json_array_size(f->findings) > 0) {
        f->status = CLI_FAILED;
        f->is_duplicate = true;
    }
    ach_submission_release(&s);
}

static void take_file(void *impl, size_t i)
{
    struct ach_file *f = &((struct ach_file *)impl)[i];
    struct cli *c = f->cli;
    if (f->status != CLI_DONE) {
        return;
    }
    if (!submit_is_ach(f->path, f->input.all)) {
        find(f, 0, ACH_RULE_ORDER, "this is not a NACHA file. Submit a JSON or CSV file separately");
        return;
    }
    if (ach_intake_open(&f->intake, (struct ach_content){f->input.all, passed, &f->input}, f->forgiven,
                        view_ach_finding, f->findings) != SG_OK) {
        f->status = CLI_FAILED;
        return;
    }
    f->shard = f->intake.destination.n != 0 ? f->intake.destination : f->shard;
    if (f->shard.n == 0) {
        find(f, FH_DESTINATION_AT + 1, ACH_RULE_DESTINATION,
             "the immediate destination is not a routing number. Give the routing number with --shard");
        return;
    }
    cli_renew_time(c); /* Reading may have taken long. */
    take_settings(f);
    if (f->status == CLI_DONE && ach_intake_judge(&f->intake, &f->settings) != SG_OK) {
        f->status = CLI_FAILED;
    }
    if (f->status == CLI_DONE && c->args.option[OPTION_DRY_RUN] == NULL) {
        send_payments(f);
    } else if (f->status == CLI_DONE) {
        check_duplicates(f);
    }
}

/* Only the files that are being sent take memory. The first one is open already. */
static void take_files(struct cli *c, struct ach_file *files, size_t count)
{
    size_t findings_count = 0;
    for (size_t from = 0; from < count; from += SUBMIT_SHARDS_INFLIGHT_MAX) {
        size_t end = count - from < SUBMIT_SHARDS_INFLIGHT_MAX ? count : from + SUBMIT_SHARDS_INFLIGHT_MAX;
        for (size_t i = from > 0 ? from : 1; i < end; i++) {
            files[i].status = input_open_copy(c, files[i].path, &files[i].input);
        }
        cli_each(c, end - from, SUBMIT_SHARDS_INFLIGHT_MAX, take_file, files + from);
        for (size_t i = from; i < end; i++) {
            json_t *findings = files[i].findings;
            input_close(&files[i].input);
            while (findings_count >= SUBMIT_REASONS_MAX && json_array_size(findings) > 1) {
                CHECK(json_array_remove(findings, json_array_size(findings) - 1) == 0);
            }
            findings_count += json_array_size(findings);
        }
    }
}

/* --- What became of them ------------------------------------------------------------------------- */

static const char *outcome_of(const struct ach_file *f)
{
    return json_array_size(f->findings) > 0 ? "refused"
           : f->status == CLI_REFUSED       ? "refused"
           : f->status != CLI_DONE          ? "unavailable"
           : f->first.verdict == NOT_SENT   ? "right" /* --dry-run */
                                            : ach_outcome_of(&f->first, f->report.counts);
}

static json_t *file_json(const struct ach_file *f)
{
    char aba[ABA_TEXT_SIZE];
    json_t *o = json_pack(
        "{s:o,s:s?,s:s,s:s,s:I,s:I,s:I,s:O}", "file", table_json(span_str(name_of(f->path))), "shard",
        f->shard.n == 0 ? NULL : aba_text(f->shard, aba), "id", f->intake.id, "outcome", outcome_of(f),
        "entries", (json_int_t)f->intake.count, "debit_cents", (json_int_t)f->intake.debit.n, "credit_cents",
        (json_int_t)f->intake.credit.n, "findings", f->findings);
    CHECK(o != NULL);
    return o;
}

static void say_findings(const struct ach_file *f)
{
    const struct layout_list *list = &layout_ach_check.lists[0];
    struct bytes out = BYTES_NONE;
    if (json_array_size(f->findings) > 0) {
        bytes_printf(&out, "\n");
        table_clean(span_str(name_of(f->path)), &out);
        bytes_printf(&out, "%s",
                     f->is_duplicate
                         ? ": these entries would be held or rejected:\n"
                         : ": the whole file was rejected, and this attempt submitted nothing:\n");
        table_render(list->columns, list->columns_count, f->findings, true, table_width(), &out);
        if (!f->is_duplicate && ach_intake_is_file(span_str(f->intake.id))) {
            bytes_printf(&out, ACH_INTAKE_BEFORE, f->intake.id, f->intake.id);
        }
    }
    cli_write(span_bytes(&out));
    bytes_release(&out);
}

static enum cli_exit say_files(const struct cli *c, struct ach_file *files, size_t count, const json_t *rows,
                               const size_t counts[VERDICTS])
{
    const struct layout_list *list = &layout_submit_ach.lists[0];
    struct bytes out = BYTES_NONE;
    enum cli_exit status = CLI_DONE;
    size_t suspected_count = 0;
    table_render(list->columns, list->columns_count, rows, true, 0, &out);
    cli_write(span_bytes(&out));
    bytes_release(&out);
    for (size_t i = 0; i < count; i++) {
        suspected_count += files[i].report.suspected_count;
        say_findings(&files[i]);
        enum cli_exit shown = submit_reasons(c, name_of(files[i].path), &files[i].report);
        status = shown != CLI_DONE ? shown : status;
    }
    submit_total(counts, suspected_count, false);
    return status;
}

static enum cli_exit answer(struct cli *c, struct ach_file *files, size_t count)
{
    size_t counts[VERDICTS] = {0};
    struct submit_report **reports = arena_array(&c->arena, count, sizeof(struct submit_report *));
    json_t *rows = json_array();
    enum cli_exit before = CLI_DONE;
    bool has_unpaid = false;
    for (size_t i = 0; i < count; i++) {
        reports[i] = &files[i].report;
        for (size_t v = 0; v < VERDICTS; v++) {
            counts[v] += reports[i]->counts[v];
        }
        CHECK(json_array_append_new(rows, file_json(&files[i])) == 0);
        has_unpaid |= reports[i]->has_unpaid;
        before = files[i].status > before ? files[i].status : before;
    }
    json_t *document = submission_document(NULL, counts);
    CHECK(json_object_set_new(document, "files", rows) == 0);
    enum cli_exit shown = c->args.output == OUTPUT_TEXT ? say_files(c, files, count, rows, counts)
                                                        : submit_show(c, document, reports, count);
    before = shown > before ? shown : before;
    json_decref(document);
    for (size_t i = 0; i < count; i++) {
        if (files[i].why.n > 0) {
            (void)cli_fail(c, files[i].status, "%s: this attempt submitted nothing: %.*s",
                           name_of(files[i].path), (int)files[i].why.n, (const char *)files[i].why.p);
        }
    }
    enum cli_exit status = submit_status(c, counts, has_unpaid);
    return status > before ? status : before;
}

enum cli_exit submit_ach(struct cli *c, const char *const *paths, size_t count, struct input *first)
{
    const char *lenient = c->args.option[OPTION_LENIENT];
    struct ach_file *files = mem_zalloc(count, sizeof *files);
    struct submit_results *results = submit_results_new();
    struct aba shard = {0};
    struct reply reply;
    ach_rule_set forgiven = 0;
    char why[512];
    enum cli_exit status = CLI_DONE;

    hash_init();
    if (c->args.option[OPTION_SHARD] != NULL && !cli_aba(c, c->args.option[OPTION_SHARD], &shard)) {
        status = CLI_USAGE;
    } else if (lenient != NULL &&
               ach_leniencies_parse(span_str(lenient), &forgiven, why, sizeof why) != SG_OK) {
        status = cli_fail(c, CLI_USAGE, "--lenient: %s", why);
    } else if (cli_connect(c, &reply) != SG_OK) {
        status = cli_fail_err(c, reply.err, reply.text);
    }
    for (size_t i = 0; i < count; i++) {
        files[i] =
            (struct ach_file){.cli = c,
                              .path = paths[i],
                              .arena = ARENA_INIT,
                              .report = {.results = results},
                              .part_max = count == 1 ? REQUEST_TRANSFERS_MAX : REQUEST_TRANSFERS_MAX / 5,
                              .forgiven = forgiven,
                              .shard = shard,
                              .findings = json_array()};
    }
    files[0].input = *first;
    if (status == CLI_DONE) {
        progress_begin(PROGRESS_PAYMENTS, 0);
        take_files(c, files, count);
        progress_end();
        status = answer(c, files, count);
    }
    for (size_t i = 0; i < count; i++) {
        submit_report_release(&files[i].report);
        arena_release(&files[i].arena);
        input_close(&files[i].input);
        json_decref(files[i].findings);
    }
    submit_results_free(results);
    mem_free(files);
    return status;
}
