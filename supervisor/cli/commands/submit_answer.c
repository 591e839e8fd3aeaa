/* The answer of transfers submit. */
#include "supervisor/cli/commands/submit.h"

#include <pthread.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "proto/base/mem.h"
#include "proto/rows.h"
#include "supervisor/cli/nacha/scratch.h"
#include "supervisor/cli/verbs.h"
#include "supervisor/input/csv_submission.h"

#define LINES_SHOWN 5 /* Of those that have a reason in common. */

/* --- Results, kept until all payments are sent ---------------------------------------- */

struct submit_results {
    pthread_mutex_t lock;
    struct spool *parts;
    bool is_lost; /* A part could not be written. */
};

struct place {
    uint64_t offset_bytes;
    size_t size_bytes;
};

struct submit_results *submit_results_new(void)
{
    struct submit_results *results = mem_zalloc(1, sizeof *results);
    CHECK(pthread_mutex_init(&results->lock, NULL) == 0);
    results->parts = scratch_spool_new();
    return results;
}

void submit_results_free(struct submit_results *results)
{
    CHECK(pthread_mutex_destroy(&results->lock) == 0);
    spool_free(results->parts);
    mem_free(results);
}

/* A part is its rows, each followed by its texts. */
struct row {
    struct span id;
    struct aba shard;
    size_t line;
    struct result result;
};

#define ROW_TEXTS(r)                                                                                \
    {                                                                                               \
        &(r)->id, &(r)->result.reason, &(r)->result.note, &(r)->result.window, &(r)->result.stream, \
            &(r)->result.more_errors, &(r)->result.duplicate_of                                     \
    }

void submit_report_add(struct submit_report *report, const struct submission *s)
{
    struct bytes part = BYTES_NONE;
    for (size_t i = 0; i < s->list.count; i++) {
        const struct transfer_item *item = &s->list.items[i];
        struct row row;
        memset(&row, 0, sizeof row);
        row.id = item->transfer.id;
        row.shard = item->transfer.routing_number;
        row.line = item->line;
        row.result = s->results[i];
        CHECK(row.result.verdict != NOT_SENT);
        report->counts[row.result.verdict]++;
        report->suspected_count +=
            row.result.held && row.result.duplicate_of.n > 0 && row.result.verdict != FOLDED;
        report->has_unpaid |= row.result.state != SUBMIT_STATE_NONE;
        report->has_reasons |= row.result.reason.n > 0 || row.result.note.n > 0;
        struct span *texts[] = ROW_TEXTS(&row);
        bytes_append(&part, &row, sizeof row);
        for (size_t k = 0; k < sizeof texts / sizeof texts[0]; k++) {
            bytes_append_span(&part, *texts[k]);
        }
    }
    struct submit_results *all = report->results;
    CHECK(pthread_mutex_lock(&all->lock) == 0);
    struct place place = {all->is_lost ? 0 : spool_size(all->parts), part.n};
    all->is_lost = all->is_lost || spool_append(all->parts, span_bytes(&part)) != SG_OK;
    CHECK(pthread_mutex_unlock(&all->lock) == 0);
    bytes_append(&report->places, &place, sizeof place);
    bytes_release(&part);
}

void submit_report_release(struct submit_report *report)
{
    bytes_release(&report->places);
}

/* Reads the rows of several reports, one after the other. */
struct listing {
    const struct cli *cli;
    struct submit_report *const *reports;
    size_t count;
    size_t place_at; /* Of the next part, in reports[0]->places. */
    struct bytes part;
    size_t at; /* Of the next row in it. */
};

static bool read_part(struct listing *l, enum cli_exit *status)
{
    struct place place;
    while (l->count > 0 && l->place_at == l->reports[0]->places.n) {
        l->reports++;
        l->count--;
        l->place_at = 0;
    }
    if (l->count == 0) {
        return false;
    }
    const struct submit_results *all = l->reports[0]->results;
    memcpy(&place, l->reports[0]->places.p + l->place_at, sizeof place);
    l->place_at += sizeof place;
    bytes_clear(&l->part);
    l->at = 0;
    if (all->is_lost || spool_read(all->parts, place.offset_bytes, bytes_extend(&l->part, place.size_bytes),
                                   place.size_bytes) != SG_OK) {
        (void)scratch_fail(l->cli, "cannot store the results of the submission");
        *status = cli_fail(l->cli, CLI_UNKNOWN,
                           "the payments were submitted, but their results cannot be shown. Submit the same "
                           "input again: it is idempotent, so nothing is paid twice");
        return false;
    }
    return true;
}

/* The texts of the row are valid until the next call. false: the end, or, with *status, why was said. */
static bool read_row(struct listing *l, struct row *row, enum cli_exit *status)
{
    struct span *texts[] = ROW_TEXTS(row);
    if (l->at == l->part.n && !read_part(l, status)) {
        return false;
    }
    memcpy(row, l->part.p + l->at, sizeof *row);
    l->at += sizeof *row;
    for (size_t k = 0; k < sizeof texts / sizeof texts[0]; k++) {
        texts[k]->p = l->part.p + l->at;
        l->at += texts[k]->n;
    }
    return true;
}

static json_t *next_row(void *listing, enum cli_exit *status)
{
    struct row row;
    if (!read_row(listing, &row, status)) {
        return NULL;
    }
    if (((struct listing *)listing)->cli->args.output == OUTPUT_TEXT) {
        row.result.more_errors =
            SPAN_NONE; /* The table has no column for them: submit_reasons() prints them. */
    }
    struct transfer_item item = {.line = row.line, .transfer = {.id = row.id, .routing_number = row.shard}};
    return submission_row(&item, &row.result);
}

enum cli_exit submit_show(const struct cli *c, const json_t *document, struct submit_report *const *reports,
                          size_t count)
{
    struct listing l = {.cli = c, .reports = reports, .count = count};
    enum cli_exit status = cli_show_long(c, document, &(struct long_list){"results", next_row, &l}, 1);
    bytes_release(&l.part);
    return status;
}

/* --- Reasons, each once --------------------------------------------------------------- */

/* Print "FILE:LINE: rejected: REASON (2 more: lines 5, 7)" for each reason, and forget them. reasons maps the words
 * of a reason to an array: how many lines have it, and then the first of those lines. */
static void print_reasons(const char *path, json_t *reasons)
{
    struct bytes out = BYTES_NONE;
    const char *words;
    size_t size;
    json_t *lines;
    json_object_keylen_foreach(reasons, words, size, lines)
    {
        json_int_t more = json_integer_value(json_array_get(lines, 0)) - 1;
        table_clean(span_str(path), &out);
        bytes_printf(&out, ":%" JSON_INTEGER_FORMAT ": ", json_integer_value(json_array_get(lines, 1)));
        table_clean(span_of(words, size), &out);
        if (more > 0) {
            bytes_printf(&out, " (%" JSON_INTEGER_FORMAT " more", more);
        }
        size_t shown = json_array_size(lines) - 2;
        if (shown > 0) {
            bytes_printf(&out, ": line%s", shown == 1 ? "" : "s");
        }
        for (size_t i = 2; i < json_array_size(lines); i++) {
            bytes_printf(&out, "%s %" JSON_INTEGER_FORMAT, i == 2 ? "" : ",",
                         json_integer_value(json_array_get(lines, i)));
        }
        bytes_printf(&out, "%s%s\n", shown == LINES_SHOWN && more > LINES_SHOWN ? ", ..." : "",
                     more > 0 ? ")" : "");
    }
    cli_write(span_bytes(&out));
    bytes_release(&out);
    CHECK(json_object_clear(reasons) == 0);
}

/* Runs for each error of each line, so words is a buffer that is kept, and the text is cleaned only when it is printed. */
static void add_reason(json_t *reasons, struct bytes *words, const char *label, struct span text, size_t line)
{
    if (text.n == 0) {
        return;
    }
    bytes_set(words, span_str(label));
    bytes_append(words, ": ", 2);
    bytes_append_span(words, text);
    json_t *lines = json_object_getn(reasons, (const char *)words->p, words->n);
    if (lines == NULL) {
        lines = json_pack("[i]", 0);
        CHECK(json_object_setn_new_nocheck(reasons, (const char *)words->p, words->n, lines) == 0);
    }
    json_t *count = json_array_get(lines, 0);
    CHECK(json_integer_set(count, json_integer_value(count) + 1) == 0);
    size_t size = json_array_size(lines);
    if (size == 1 ||
        (size < 2 + LINES_SHOWN && json_integer_value(json_array_get(lines, size - 1)) != (json_int_t)line)) {
        CHECK(json_array_append_new(lines, json_integer((json_int_t)line)) == 0);
    }
}

enum cli_exit submit_reasons(const struct cli *c, const char *path, struct submit_report *report)
{
    if (!report->has_reasons) {
        return CLI_DONE;
    }
    struct listing l = {.cli = c, .reports = &report, .count = 1};
    enum cli_exit status = CLI_DONE;
    struct row row;
    struct bytes words = BYTES_NONE;
    json_t *reasons = json_object();
    while (read_row(&l, &row, &status)) {
        const struct result *r = &row.result;
        const char *label = r->held                         ? transfer_state_name(TRANSFER_HELD)
                            : r->state != SUBMIT_STATE_NONE ? submit_state_name(r->state)
                                                            : verdict_name(r->verdict);
        add_reason(reasons, &words, label, r->reason, row.line);
        struct span more = r->more_errors;
        enum transfer_field field;
        struct span message;
        while (rejection_next(&more, &field, &message)) {
            add_reason(reasons, &words, label, message, row.line);
        }
        add_reason(reasons, &words, "note", r->note, row.line);
        if (json_object_size(reasons) >= SUBMIT_REASONS_MAX) {
            print_reasons(path, reasons);
        }
    }
    print_reasons(path, reasons);
    json_decref(reasons);
    bytes_release(&words);
    bytes_release(&l.part);
    return status;
}

/* --- Totals --------------------------------------------------------------------------- */

void submit_total(const size_t counts[VERDICTS], size_t suspected_count, bool is_dry_run)
{
    enum verdict good = is_dry_run ? VALID : ACCEPTED;
    (void)printf("%zu %s", counts[good], verdict_name(good));
    if (suspected_count > 0) {
        (void)printf(" (%zu %son hold as %s)", suspected_count, is_dry_run ? "would be put " : "",
                     suspected_count == 1 ? "a suspected duplicate" : "suspected duplicates");
    }
    (void)printf(", %zu already submitted, %zu rejected", counts[FOLDED], counts[REJECTED]);
    for (unsigned v = UNAVAILABLE; v <= UNKNOWN; v++) {
        if (counts[v] > 0) {
            (void)printf(", %zu %s", counts[v], verdict_name((enum verdict)v));
        }
    }
    (void)printf("%s\n", is_dry_run ? "; nothing was submitted (--dry-run)" : "");
}

enum cli_exit submit_status(const struct cli *c, const size_t counts[VERDICTS], bool has_unpaid)
{
    if (counts[UNKNOWN] > 0) {
        size_t open = counts[UNKNOWN] + counts[UNAVAILABLE];
        return cli_fail(c, CLI_UNKNOWN,
                        "%zu payment%s may or may not have been accepted. Submit the same input again: it is "
                        "idempotent, so nothing is paid twice",
                        open, open == 1 ? "" : "s");
    }
    if (counts[REFUSED] > 0) { /* Submitting again changes nothing until the reason is gone. */
        return cli_fail(
            c, CLI_REFUSED,
            "%zu %s refused and not processed. Fix the cause shown above, then submit the same input again",
            counts[REFUSED], counts[REFUSED] == 1 ? "payment was" : "payments were");
    }
    if (counts[UNAVAILABLE] > 0) {
        return cli_fail(c, CLI_UNREACHED,
                        "%zu %s not accepted, because no leader was available. Submit the same input again",
                        counts[UNAVAILABLE], counts[UNAVAILABLE] == 1 ? "payment was" : "payments were");
    }
    return counts[REJECTED] > 0 || has_unpaid ? CLI_FAILED : CLI_DONE;
}

/* --- The whole answer ----------------------------------------------------------------- */

static void print_csv_file(const char *name, const struct csv_file *f, const json_t *notes)
{
    struct bytes out = BYTES_NONE;
    char credit[DOLLARS_TEXT_SIZE];
    char debit[DOLLARS_TEXT_SIZE];

    for (size_t i = 0; i < json_array_size(notes); i++) {
        table_clean(span_str(name), &out);
        bytes_printf(&out, ": note: %s\n", json_string_value(json_array_get(notes, i)));
    }
    table_clean(span_str(name), &out);
    bytes_printf(&out, ": %zu payment%s, %s in credits, %s in debits%s%s\n", f->count,
                 f->count == 1 ? "" : "s", dollars_text(f->credit, credit), dollars_text(f->debit, debit),
                 f->id[0] == '\0' ? "" : ", file ID ", f->id);
    cli_write(span_bytes(&out));
    bytes_release(&out);
}

enum cli_exit submit_answer(struct cli *c, const char *name, struct submit_report *report, bool is_dry_run)
{
    json_t *document = submission_document(NULL, report->counts);
    if (is_dry_run) {
        submission_mark_dry_run(document, report->counts);
    }
    if (report->csv != NULL) {
        csv_submission_describe(report->csv, report->counts, document);
    }
    size_t total = 0;
    for (size_t v = 0; v < VERDICTS; v++) {
        total += report->counts[v];
    }
    /* On a terminal the reasons and the totals below must not drown in rows. */
    bool is_brief = c->args.output == OUTPUT_TEXT && !c->args.is_wide && total > SUBMIT_ROWS_SHOWN_MAX &&
                    isatty(STDOUT_FILENO);
    enum cli_exit status = is_brief ? CLI_DONE : submit_show(c, document, &report, 1);
    if (c->args.output == OUTPUT_TEXT) {
        status = status == CLI_DONE ? submit_reasons(c, name, report) : status;
        if (report->csv != NULL) {
            print_csv_file(name, report->csv, json_object_get(json_object_get(document, "file"), "notes"));
        }
        submit_total(report->counts, report->suspected_count, is_dry_run);
    }
    json_decref(document);
    if (status == CLI_DONE && is_dry_run && report->counts[UNAVAILABLE] > 0 && report->counts[REFUSED] == 0) {
        return cli_fail(c, CLI_UNREACHED,
                        "some payments could not be checked, and none were submitted. Run the command again");
    }
    return status == CLI_DONE ? submit_status(c, report->counts, report->has_unpaid) : status;
}
