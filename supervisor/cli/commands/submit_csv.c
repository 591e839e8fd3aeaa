/* transfers submit of a CSV file, which is submitted whole or not at all (supervisor/input/csv_submission.h). */
#include "supervisor/cli/commands/submit.h"
#include "supervisor/cli/each.h"
#include "supervisor/cli/output/progress.h"
#include "supervisor/input/csv_submission.h"

struct csv_sending {
    struct cli *cli;
    struct arena arena;
    struct csv_file file;
    struct submission all;
    struct submit_batch *batches;
    size_t batches_count;
};

static struct span option_of(const struct cli *c, enum verb_option option)
{
    return c->args.option[option] == NULL ? SPAN_NONE : span_str(c->args.option[option]);
}

struct csv_options submit_csv_options(const struct cli *c, struct aba shard)
{
    return (struct csv_options){.columns = option_of(c, OPTION_COLUMNS),
                                .defaults = option_of(c, OPTION_DEFAULTS),
                                .unit = option_of(c, OPTION_UNIT),
                                .date_order = option_of(c, OPTION_DATE_ORDER),
                                .cuts_names = c->args.option[OPTION_CUT_NAMES] != NULL,
                                .routing_number = shard};
}

static void send_batch(void *impl, size_t i)
{
    struct csv_sending *s = impl;
    submit_send(s->cli, &s->all, &s->batches[i]);
}

static void send_all(struct csv_sending *s)
{
    cli_renew_time(s->cli);
    progress_begin(PROGRESS_PAYMENTS, s->all.list.count);
    cli_each(s->cli, s->batches_count, SUBMIT_SHARDS_INFLIGHT_MAX, send_batch, s);
    progress_end();
}

static void release_batches(struct csv_sending *s)
{
    for (size_t i = 0; i < s->batches_count; i++) {
        arena_release(&s->batches[i].arena);
    }
}

static enum cli_exit check_and_send(struct csv_sending *s, const char *name)
{
    struct cli *c = s->cli;
    bool is_dry_run = c->args.option[OPTION_DRY_RUN] != NULL;
    struct reply reply;

    s->all.is_dry_run = true;
    submission_group(&s->all, &s->arena, &s->batches, &s->batches_count);
    if (s->batches_count > 0 && cli_connect(c, &reply) != SG_OK) {
        return cli_fail_err(c, reply.err, reply.text);
    }
    send_all(s);
    if (!is_dry_run && csv_submission_goes_on(&s->file, &s->all)) {
        release_batches(s);
        submission_group(&s->all, &s->arena, &s->batches, &s->batches_count);
        send_all(s);
    }
    struct submit_report report = {.results = submit_results_new(), .csv = &s->file};
    csv_submission_explain(&s->file, &s->all, &s->arena);
    submit_report_add(&report, &s->all);
    enum cli_exit status = submit_answer(c, name, &report, is_dry_run);
    submit_report_release(&report);
    submit_results_free(report.results);
    return status;
}

enum cli_exit submit_csv(struct cli *c, const struct input *input, const struct csv_options *o)
{
    struct csv_sending s = {.cli = c, .arena = ARENA_INIT};
    char why[CSV_WHY_SIZE];

    hash_init();
    enum cli_exit status = csv_file_read(input->all, o, &s.arena, &s.file, &s.all.list, why) == SG_OK
                               ? check_and_send(&s, input->name)
                               : cli_fail(c, CLI_FAILED, "%s: %s", input->name, why);
    release_batches(&s);
    transfer_list_release(&s.all.list);
    csv_file_release(&s.file);
    arena_release(&s.arena);
    return status;
}
