/* ach show. The file is read three times, and nothing of it is kept: for its totals, which come first and say that all of
 * it can be read; for its batches; for its entries. */
#include "supervisor/cli/nacha/ach_input.h"
#include "supervisor/cli/interrupt.h"
#include "supervisor/cli/output/progress.h"
#include "supervisor/cli/verbs.h"
#include "supervisor/verbs/views/view.h"

#define READINGS 3

struct showing {
    struct ach_input file;
    uint64_t left; /* Entries, of --limit. */
};

/* "2026-11-30T14:00", as `ach build --at` takes it. */
static json_t *created_json(const struct ach_parsed *file)
{
    json_t *day = view_ach_date(file->date);
    json_t *text = file->time.n != 4
                       ? json_incref(day)
                       : json_sprintf("%sT%.2s:%.2s", json_string_value(day), (const char *)file->time.p,
                                      (const char *)file->time.p + 2);
    json_decref(day);
    return text;
}

static json_t *next_batch(void *impl, enum cli_exit *status)
{
    struct showing *s = impl;
    while (ach_input_next(&s->file, status)) {
        if (s->file.entry == NULL) {
            return view_ach_batch(s->file.batch);
        }
    }
    ach_input_rewind(&s->file);
    return NULL;
}

static json_t *next_entry(void *impl, enum cli_exit *status)
{
    struct showing *s = impl;
    if (s->left == 0 || !ach_input_next_entry(&s->file, status)) {
        return NULL;
    }
    s->left--;
    return ach_entry_json(s->file.cli, s->file.batch, s->file.entry);
}

static enum cli_exit show(struct cli *c, struct showing *s)
{
    const struct long_list lists[] = {{"batches", next_batch, s}, {"entries", next_entry, s}};
    enum cli_exit status = CLI_DONE;
    progress_begin(PROGRESS_BYTES, (uint64_t)s->file.input.all.n * READINGS);
    while (ach_input_next(&s->file, &status)) {
    }
    if (status != CLI_DONE) {
        return status;
    }
    const struct ach_parsed *file = ach_walk_file(s->file.walk);
    json_t *document =
        json_pack("{s:i,s:o,s:o,s:o,s:o,s:o,s:o,s:I,s:I}", "v", 1, "destination",
                  view_text(file->destination), "destination_name", view_text(file->destination_name),
                  "origin", view_text(file->origin), "origin_name", view_text(file->origin_name), "created",
                  created_json(file), "modifier", view_text(span_of(&file->modifier, 1)), "debit_cents",
                  (json_int_t)file->control_debit.n, "credit_cents", (json_int_t)file->control_credit.n);
    CHECK(document != NULL);
    ach_input_rewind(&s->file);
    progress_output_begins();
    status = cli_show_long(c, document, lists, sizeof lists / sizeof lists[0]);
    json_decref(document);
    return status;
}

enum cli_exit run_ach_show(struct cli *c)
{
    struct showing s = {.left = UINT64_MAX};
    const char *rows = c->args.option[OPTION_LIMIT];
    if (rows != NULL && !args_number(rows, &s.left)) {
        return cli_fail(c, CLI_USAGE, "invalid --limit '%s': expected a number", rows);
    }
    interrupt_begin(c);
    enum cli_exit status = ach_input_open(c, c->args.words[0], &s.file);
    status = status == CLI_DONE ? show(c, &s) : status;
    progress_end();
    ach_input_close(&s.file);
    return status;
}
