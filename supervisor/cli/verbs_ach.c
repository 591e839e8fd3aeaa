/* ach check, show, diff: NACHA files of anybody's making, without a cluster. */
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "shard/ach/check.h"
#include "shard/ach/parse.h"
#include "shard/ach/reason.h"
#include "supervisor/cli/interrupt.h"
#include "supervisor/cli/progress.h"
#include "supervisor/cli/verbs.h"
#include "supervisor/verbs/view.h"

#define READ_SIZE (256u << 10)

static const char *name_of(const char *path)
{
    return strcmp(path, "-") == 0 ? "standard input" : path;
}

/* --- check -------------------------------------------------------------------------------- */

/* All whole lines; at the end of the file also what stands behind the last line end. */
static size_t feed(struct ach_check *check, struct span data, bool is_lined, bool is_end)
{
    size_t at = 0;
    while (at < data.n) {
        size_t rest = data.n - at;
        const uint8_t *end = is_lined ? memchr(data.p + at, '\n', rest) : NULL;
        size_t record = ACH_RECORD_SIZE + (check->line == 0 ? ach_mark_size(data) : 0);
        size_t size = end != NULL ? (size_t)(end - data.p) - at : is_lined ? rest : record;
        size = size < rest ? size : rest;
        bool is_whole = end != NULL || (!is_lined && size == record) || is_end || rest >= READ_SIZE;
        if (!is_whole) {
            break;
        }
        ach_check_line(check, span_of(data.p + at, size));
        at += size + (end != NULL ? 1 : 0);
    }
    return at;
}

static enum cli_exit check_stream(const struct cli *c, FILE *in, const char *path, struct ach_check *check)
{
    struct bytes data = BYTES_NONE;
    bool is_lined = true;
    bool is_begun = false;
    bool is_end = false;
    while (!is_end) {
        uint8_t *room = bytes_extend(&data, READ_SIZE);
        size_t n = fread(room, 1, READ_SIZE, in);
        data.n -= READ_SIZE - n;
        is_end = n < READ_SIZE;
        is_lined = is_begun ? is_lined : ach_has_lines(span_bytes(&data));
        is_begun = true;
        size_t taken = feed(check, span_bytes(&data), is_lined, is_end);
        memmove(data.p, data.p + taken, data.n - taken);
        data.n -= taken;
        progress_add(n);
    }
    ach_check_end(check);
    bytes_release(&data);
    return ferror(in) ? cli_fail(c, CLI_FAILED, "%s: %s", name_of(path), strerror(errno)) : CLI_DONE;
}

/* The file as a new object; NULL: it can't be read, and why was said. */
static json_t *check_file(const struct cli *c, const char *path, struct day as_of)
{
    json_t *findings = json_array();
    struct ach_check check;
    bool is_stdin = strcmp(path, "-") == 0;
    FILE *in = is_stdin ? stdin : fopen(path, "rb");
    if (in == NULL) {
        (void)cli_fail(c, CLI_FAILED, "%s: %s", path, strerror(errno));
        json_decref(findings);
        return NULL;
    }
    struct stat st;
    progress_begin(PROGRESS_BYTES,
                   fstat(fileno(in), &st) == 0 && S_ISREG(st.st_mode) ? (uint64_t)st.st_size : 0);
    ach_check_begin(&check, as_of, view_ach_finding, findings);
    check.is_for_operator = true;
    enum cli_exit status = check_stream(c, in, path, &check);
    progress_end();
    if (!is_stdin) {
        (void)fclose(in);
    }
    if (status != CLI_DONE) {
        json_decref(findings);
        return NULL;
    }
    json_t *o = json_pack("{s:o,s:I,s:I,s:I,s:I,s:I,s:I,s:o}", "file", view_text(span_str(name_of(path))),
                          "lines", (json_int_t)check.line, "batches", (json_int_t)check.batches_count,
                          "entries", (json_int_t)check.entries_count, "debit_cents",
                          (json_int_t)check.total.debit, "credit_cents", (json_int_t)check.total.credit,
                          "findings_count", (json_int_t)check.findings_count, "findings", findings);
    CHECK(o != NULL);
    return o;
}

static json_int_t integer(const json_t *o, const char *key)
{
    return json_integer_value(json_object_get(o, key));
}

static void say_file(const json_t *file)
{
    struct bytes out = BYTES_NONE;
    const struct layout_list *list = &layout_ach_check.lists[0];
    const json_t *findings = json_object_get(file, "findings");
    json_int_t count = integer(file, "findings_count");
    table_cell(json_object_get(file, "file"), CELL_TEXT, &out);
    bytes_printf(&out, ": %" JSON_INTEGER_FORMAT " entries in %" JSON_INTEGER_FORMAT " batches, debits ",
                 integer(file, "entries"), integer(file, "batches"));
    table_cell(json_object_get(file, "debit_cents"), CELL_CENTS, &out);
    bytes_printf(&out, ", credits ");
    table_cell(json_object_get(file, "credit_cents"), CELL_CENTS, &out);
    if (count == 0) {
        bytes_printf(&out, ": nothing is wrong\n");
    } else {
        bytes_printf(&out, ": %" JSON_INTEGER_FORMAT " finding%s%s\n", count, count == 1 ? "" : "s",
                     count > ACH_FINDINGS_MAX ? ", of which the first are" : "");
        table_render(list->columns, list->columns_count, findings, true, TABLE_WIDTH, &out);
    }
    cli_write(span_bytes(&out));
    bytes_release(&out);
}

enum cli_exit run_ach_check(struct cli *c)
{
    struct day as_of = DAY_NONE;
    const char *day = c->args.option[OPTION_AS_OF];
    json_t *files = json_array();
    enum cli_exit status = CLI_DONE;
    if (day != NULL && day_parse(span_str(day), &as_of) != SG_OK) {
        json_decref(files);
        return cli_fail(c, CLI_USAGE, "--as-of wants a day like 2026-11-30, not '%s'", day);
    }
    interrupt_begin(c);
    for (size_t i = 0; i < c->args.words_count; i++) {
        json_t *file = check_file(c, c->args.words[i], as_of);
        if (file == NULL || integer(file, "findings_count") > 0) {
            status = CLI_FAILED;
        }
        if (file != NULL) {
            CHECK(json_array_append_new(files, file) == 0);
        }
    }
    if (c->args.output == OUTPUT_TEXT) {
        size_t i;
        json_t *file;
        json_array_foreach(files, i, file)
        {
            say_file(file);
        }
        json_decref(files);
        return status;
    }
    json_t *document = json_pack("{s:i,s:o}", "v", 1, "files", files);
    CHECK(document != NULL);
    cli_show(c, document);
    json_decref(document);
    return status;
}

/* --- show and diff --------------------------------------------------------------------------- */

static enum cli_exit read_file(struct cli *c, const char *path, struct bytes *data, struct ach_parsed *out)
{
    char why[256];
    enum cli_exit status = cli_read(c, path, ACH_TOOL_FILE_MAX_BYTES, data);
    size_t mark = ach_mark_size(span_bytes(data)); /* 'ach check' tells of it. */
    if (mark > 0) {
        data->n -= mark;
        memmove(data->p, data->p + mark, data->n);
    }
    ach_make_lines(data);
    if (status == CLI_DONE && ach_parse(span_bytes(data), &c->arena, out, why, sizeof why) != SG_OK) {
        status = cli_fail(c, CLI_FAILED, "%s: %s: 'shardgate ach check' tells all that is wrong",
                          name_of(path), why);
    }
    return status;
}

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

static json_t *entry_json(const struct cli *c, const struct ach_parsed_batch *b,
                          const struct ach_parsed_entry *e)
{
    char trace[20];
    char rdfi[ABA_TEXT_SIZE];
    (void)snprintf(trace, sizeof trace, "%015" PRIu64, e->trace);
    json_t *o =
        json_pack("{s:I,s:I,s:o,s:o,s:I,s:s,s:o,s:I,s:o,s:o,s:s,s:I}", "line", (json_int_t)e->line, "batch",
                  (json_int_t)b->number, "sec", view_text(b->sec), "effective", view_ach_date(b->effective),
                  "code", (json_int_t)e->code, "rdfi", aba_text((struct aba){e->rdfi}, rdfi), "account",
                  view_account(e->account, c->args.option[OPTION_REVEAL] != NULL), "amount_cents",
                  (json_int_t)e->amount.n, "name", view_text(e->name), "individual_id",
                  view_text(e->individual_id), "trace", trace, "addenda", (json_int_t)e->addenda_count);
    CHECK(o != NULL);
    if (e->addenda_count > 0 && e->addenda[0].reason.n > 0) { /* It comes back. */
        const struct ach_parsed_addenda *a = &e->addenda[0];
        (void)snprintf(trace, sizeof trace, "%015" PRIu64, a->original_trace);
        view_add(o, "reason", view_text(a->reason));
        view_add(o, "reason_text", json_string(ach_reason_text(a->reason)));
        view_add(o, "original_trace", json_string(trace));
        if (a->type == 98) {
            view_add(o, "corrected",
                     view_correction(a->reason, a->text, c->args.option[OPTION_REVEAL] != NULL));
        }
    }
    return o;
}

enum cli_exit run_ach_show(struct cli *c)
{
    struct bytes data = BYTES_NONE;
    struct ach_parsed file;
    uint64_t limit = UINT64_MAX;
    const char *rows = c->args.option[OPTION_LIMIT];
    if (rows != NULL && !args_number(rows, &limit)) {
        return cli_fail(c, CLI_USAGE, "--limit wants a number, not '%s'", rows);
    }
    enum cli_exit status = read_file(c, c->args.words[0], &data, &file);
    if (status == CLI_DONE) {
        json_t *batches = json_array();
        json_t *entries = json_array();
        for (size_t i = 0; i < file.batches_count; i++) {
            const struct ach_parsed_batch *b = &file.batches[i];
            CHECK(json_array_append_new(batches, view_ach_batch(b)) == 0);
            for (size_t k = 0; k < b->entries_count && json_array_size(entries) < limit; k++) {
                CHECK(json_array_append_new(entries, entry_json(c, b, &b->entries[k])) == 0);
            }
        }
        json_t *document =
            json_pack("{s:i,s:o,s:o,s:o,s:o,s:o,s:o,s:I,s:I,s:o,s:o}", "v", 1, "destination",
                      view_text(file.destination), "destination_name", view_text(file.destination_name),
                      "origin", view_text(file.origin), "origin_name", view_text(file.origin_name), "created",
                      created_json(&file), "modifier", view_text(span_of(&file.modifier, 1)), "debit_cents",
                      (json_int_t)file.control_debit.n, "credit_cents", (json_int_t)file.control_credit.n,
                      "batches", batches, "entries", entries);
        CHECK(document != NULL);
        cli_show(c, document);
        json_decref(document);
    }
    bytes_release(&data);
    return status;
}

/* An entry of either file. */
struct payment {
    const struct ach_parsed_batch *batch;
    const struct ach_parsed_entry *entry;
};

static int by_number(uint64_t a, uint64_t b)
{
    return a < b ? -1 : a > b;
}

/* One that is not interpreted ends with seven digits of its entry's trace number. */
static int by_addenda(const struct ach_parsed_addenda *x, const struct ach_parsed_addenda *y)
{
    int order = by_number(x->type, y->type);
    order = order != 0 ? order : span_cmp(x->text, y->text);
    order = order != 0 ? order : span_cmp(x->reason, y->reason);
    order = order != 0 ? order : by_number(x->original_trace, y->original_trace);
    bool is_whole = x->record.n >= AD_ENTRY_AT && y->record.n >= AD_ENTRY_AT;
    return order != 0 || !is_whole ? order : memcmp(x->record.p, y->record.p, AD_ENTRY_AT);
}

/* What makes two entries the same payment: all but their place and their trace numbers. */
static int by_payment(const void *a, const void *b)
{
    const struct payment *x = a;
    const struct payment *y = b;
    int order = by_number(x->entry->rdfi, y->entry->rdfi);
    order = order != 0 ? order : span_cmp(x->entry->account, y->entry->account);
    order = order != 0 ? order : by_number((uint64_t)x->entry->amount.n, (uint64_t)y->entry->amount.n);
    order = order != 0 ? order : by_number(x->entry->code, y->entry->code);
    order = order != 0 ? order : span_cmp(x->entry->individual_id, y->entry->individual_id);
    order = order != 0 ? order : span_cmp(x->entry->name, y->entry->name);
    order = order != 0 ? order : span_cmp(x->batch->sec, y->batch->sec);
    order = order != 0 ? order : span_cmp(x->batch->effective, y->batch->effective);
    order = order != 0 ? order : span_cmp(x->batch->company_id, y->batch->company_id);
    order = order != 0 ? order : span_cmp(x->batch->description, y->batch->description);
    order = order != 0 ? order : span_cmp(x->batch->company_name, y->batch->company_name);
    order = order != 0 ? order : span_cmp(x->batch->discretionary, y->batch->discretionary);
    order = order != 0 ? order : span_cmp(x->batch->descriptive_date, y->batch->descriptive_date);
    order = order != 0 ? order : span_cmp(x->entry->discretionary, y->entry->discretionary);
    order = order != 0 ? order : by_number(x->entry->addenda_count, y->entry->addenda_count);
    for (size_t i = 0; order == 0 && i < x->entry->addenda_count; i++) {
        order = by_addenda(&x->entry->addenda[i], &y->entry->addenda[i]);
    }
    return order;
}

static struct payment *sorted(struct arena *a, const struct ach_parsed *file, size_t *count)
{
    *count = 0;
    for (size_t i = 0; i < file->batches_count; i++) {
        *count += file->batches[i].entries_count;
    }
    struct payment *all = arena_alloc(a, (*count + 1) * sizeof *all);
    size_t n = 0;
    for (size_t i = 0; i < file->batches_count; i++) {
        for (size_t k = 0; k < file->batches[i].entries_count; k++) {
            all[n++] = (struct payment){&file->batches[i], &file->batches[i].entries[k]};
        }
    }
    qsort(all, n, sizeof *all, by_payment);
    return all;
}

static void only_in(const struct cli *c, json_t *rows, const char *path, const struct payment *s)
{
    json_t *row = entry_json(c, s->batch, s->entry);
    CHECK(json_object_set_new(row, "only_in", view_text(span_str(name_of(path)))) == 0);
    CHECK(json_array_append_new(rows, row) == 0);
}

enum cli_exit run_ach_diff(struct cli *c)
{
    struct bytes data[2] = {BYTES_NONE, BYTES_NONE};
    struct ach_parsed files[2];
    enum cli_exit status = read_file(c, c->args.words[0], &data[0], &files[0]);
    status = status == CLI_DONE ? read_file(c, c->args.words[1], &data[1], &files[1]) : status;
    if (status == CLI_DONE) {
        json_t *rows = json_array();
        size_t count[2];
        size_t at[2] = {0, 0};
        const struct payment *all[2] = {sorted(&c->arena, &files[0], &count[0]),
                                        sorted(&c->arena, &files[1], &count[1])};
        while (at[0] < count[0] || at[1] < count[1]) {
            int order = at[0] == count[0]   ? 1
                        : at[1] == count[1] ? -1
                                            : by_payment(&all[0][at[0]], &all[1][at[1]]);
            if (order != 0) {
                size_t which = order < 0 ? 0 : 1;
                only_in(c, rows, c->args.words[which], &all[which][at[which]]);
            }
            at[0] += order <= 0 ? 1 : 0;
            at[1] += order >= 0 ? 1 : 0;
        }
        status = json_array_size(rows) > 0 ? CLI_FAILED : CLI_DONE;
        json_t *document = json_pack("{s:i,s:b,s:o}", "v", 1, "same", status == CLI_DONE, "entries", rows);
        CHECK(document != NULL);
        if (status == CLI_DONE && c->args.output == OUTPUT_TEXT) {
            cli_write(span_str("both have the same entries\n"));
        } else {
            cli_show(c, document);
        }
        json_decref(document);
    }
    bytes_release(&data[0]);
    bytes_release(&data[1]);
    return status;
}
