/* What stands in a file: its batches and entries, by its own bytes. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "shard/ach/verify/check.h"
#include "supervisor/verbs/views/view_parts.h"

static bool view_ach(const struct view *v, const struct file_row *f, struct arena *a, struct ach_parsed *out)
{
    struct bytes data = BYTES_NONE;
    char why[256] = "";
    enum sg_err err =
        f->totals_of != 0 ? SG_UNSUPPORTED : state_file_bytes(v->rows, f->seal.file, &data, why, sizeof why);
    if (err == SG_OK) {
        err = ach_parse_batches(span_bytes(&data), a, out, why, sizeof why);
    }
    if (err != SG_OK) {
        *out = (struct ach_parsed){.batches_count = 0};
    }
    bytes_release(&data);
    return err == SG_OK;
}

struct batch_starts view_batch_starts(const struct view *v, const struct file_row *f, struct arena *a)
{
    struct batch_starts starts = {.count = 0};
    if (v->batch_cache != NULL && batch_cache_get(v->batch_cache, &f->seal.sha256, a, &starts)) {
        return starts;
    }
    struct arena of_file = ARENA_INIT;
    struct ach_parsed file;
    (void)view_ach(v, f, &of_file, &file); /* Then it has no batches. */
    struct batch_start *rows = arena_array(a, file.batches_count, sizeof *rows);
    for (size_t i = 0; i < file.batches_count; i++) {
        const struct ach_parsed_batch *b = &file.batches[i];
        /* An offset in a batch of its own is no payment, and is numbered after all payments. */
        bool is_offset = b->service_class == 200 && b->entries_count == 1 && span_is(b->sec, "CCD");
        if (b->entries_count > 0 && !is_offset) {
            uint32_t trace = (uint32_t)(b->entries[0].trace % (TRACE_SEQUENCE_MAX + 1));
            rows[starts.count++] = (struct batch_start){trace, b->odfi, b->number};
        }
    }
    starts.rows = rows;
    arena_release(&of_file);
    if (v->batch_cache != NULL && starts.count > 0) {
        batch_cache_put(v->batch_cache, &f->seal.sha256, starts);
    }
    return starts;
}

const struct batch_start *view_batch_of(struct batch_starts starts, uint32_t trace, uint64_t *trace_number)
{
    size_t low = 0;
    size_t high = starts.count;
    while (low < high) { /* ach_verify() saw to their order before the file was sealed. */
        size_t middle = low + (high - low) / 2;
        if (starts.rows[middle].trace <= trace) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    if (low == 0) {
        return NULL;
    }
    *trace_number = (uint64_t)starts.rows[low - 1].odfi * (TRACE_SEQUENCE_MAX + 1) + trace;
    return &starts.rows[low - 1];
}

/* "261130" as 2026-11-30; what is no day stays as it came. */
json_t *view_ach_date(struct span yymmdd)
{
    char text[DAY_TEXT_SIZE];
    struct day day;
    if (yymmdd.n == 6) {
        (void)snprintf(text, sizeof text, "20%.2s-%.2s-%.2s", (const char *)yymmdd.p,
                       (const char *)yymmdd.p + 2, (const char *)yymmdd.p + 4);
        if (day_parse(span_str(text), &day) == SG_OK) {
            return json_string(text);
        }
    }
    return view_text(yymmdd);
}

json_t *view_ach_batch(const struct ach_parsed_batch *b)
{
    json_t *o = json_pack("{s:I,s:I,s:o,s:o,s:o,s:o,s:o,s:I,s:I,s:I}", "number", (json_int_t)b->number,
                          "service_class", (json_int_t)b->service_class, "sec", view_text(b->sec), "company",
                          view_text(b->company_name), "company_id", view_text(b->company_id), "description",
                          view_text(b->description), "effective", view_ach_date(b->effective), "entries",
                          (json_int_t)b->entries_count, "debit_cents", (json_int_t)b->control_debit.n,
                          "credit_cents", (json_int_t)b->control_credit.n);
    CHECK(o != NULL);
    return o;
}

json_t *view_file_batches(const struct view *v, const struct file_row *f)
{
    struct arena a = ARENA_INIT;
    struct ach_parsed file;
    json_t *list = view_ach(v, f, &a, &file) ? json_array() : json_null();
    for (size_t i = 0; i < file.batches_count; i++) {
        view_append(list, view_ach_batch(&file.batches[i]));
    }
    arena_release(&a);
    return list;
}

/* --- Members ------------------------------------------------------------------------------- */

void view_ach_finding(void *findings, const struct ach_finding *f)
{
    if (json_array_size(findings) < ACH_FINDINGS_MAX) {
        json_t *row = json_pack("{s:I,s:o,s:s,s:s}", "line", (json_int_t)f->line, "column",
                                f->column == 0 ? json_null() : json_integer((json_int_t)f->column), "rule",
                                ach_rule_name(f->rule), "text", f->text);
        CHECK(row != NULL && json_array_append_new(findings, row) == 0);
    }
}
