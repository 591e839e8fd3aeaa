#include "supervisor/input/csv_file.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>

#include "proto/transfer_check.h"
#include "supervisor/input/csv_ids.h"
#include "supervisor/input/csv_rows.h"
#include "supervisor/input/csv_shape.h"
#include "supervisor/input/csv_text.h"
#include "supervisor/input/csv_unused.h"
#include "supervisor/input/json_split.h"
#include "supervisor/verbs/views/view.h"

#define SKIPPED_SHOWN 20

struct sums {
    int64_t debit, credit;
};

struct reading {
    const struct csv_options *options;
    struct csv_file *file;
    const struct csv_layout *layout;
    struct transfer_list *list;
    struct arena *arena;
    char *why;
    struct csv_rows rows;
    struct sums at_total;               /* The file's sums at the last total row. */
    size_t count_at_total;              /* And its number of payments. */
    enum csv_label label, label_before; /* Of this row, and of the last payment. */
    struct csv_unused unused;
    bool has_bad_rows;
    size_t skipped_count;
    json_t *ids; /* The row of each id so far. */
};

/* The file as a whole is wrong, because of this cell of the current row. */
static enum sg_err fail_at(struct reading *r, size_t column, const char *text)
{
    (void)snprintf(r->why, CSV_WHY_SIZE, "%s: %s",
                   csv_layout_place(r->layout, r->rows.number, column, r->arena), text);
    return SG_INVALID;
}

static struct span cell_of(const struct reading *r, enum transfer_field field)
{
    return csv_rows_cell(&r->rows, r->layout->column[field]);
}

/* --- Rows that are not payments ------------------------------------------------------------- */

static enum sg_err skip(struct reading *r)
{
    const char **list = &r->file->skipped;

    if (++r->skipped_count <= SKIPPED_SHOWN) {
        *list = arena_printf(r->arena, "%s%s%zu", *list == NULL ? "" : *list, *list == NULL ? "" : ", ",
                             r->rows.number);
    } else if (r->skipped_count == SKIPPED_SHOWN + 1) {
        *list = arena_printf(r->arena, "%s and more", *list);
    }
    return SG_OK;
}

static enum sg_err read_remark(struct reading *r)
{
    size_t column = csv_shape_unsplit_payment(r->layout, &r->rows);

    return column == CSV_NO_COLUMN ? skip(r)
                                   : fail_at(r, column,
                                             "the cell seems to hold a whole payment. Remove the quotes "
                                             "around the row and separate its "
                                             "cells as in the header, or delete the row");
}

/* Sorting a sheet together with its header puts payments above it. */
static enum sg_err read_title(struct reading *r)
{
    struct span rdfi = cell_of(r, FIELD_RDFI);

    if (rdfi.n >= ABA_TEXT_SIZE - 2 && csv_text_digits(rdfi) == rdfi.n &&
        csv_text_digits(cell_of(r, FIELD_ACCOUNT)) > 0 && csv_text_digits(cell_of(r, FIELD_AMOUNT)) > 0) {
        return fail_at(r, r->layout->column[FIELD_RDFI],
                       "this looks like a payment, but it is above the header. Move the header to the top");
    }
    return read_remark(r);
}

static bool repeats_header(const struct reading *r)
{
    for (size_t i = 0; i < r->rows.count || i < r->layout->headers_count; i++) {
        if (!span_eq(csv_rows_cell(&r->rows, i),
                     i < r->layout->headers_count ? r->layout->headers[i] : SPAN_NONE)) {
            return false;
        }
    }
    return true;
}

/* "Total Wine" with the amount of the one payment above it is more likely a payee without a bank than a subtotal. */
static bool has_total_label(const struct reading *r)
{
    struct span name = cell_of(r, FIELD_NAME);
    struct span word;
    bool is_like_payee = r->label == CSV_LABEL_POSSIBLE && r->list->count - r->count_at_total == 1 &&
                         csv_text_next_word(&name, &word) && csv_text_is_among(word, "total") &&
                         csv_text_next_word(&name, &word) && !csv_text_is_among(word, "for");

    return r->label != CSV_LABEL_NONE && !is_like_payee;
}

/* The rows below another header may have their columns in another order. */
static bool is_other_header(const struct reading *r)
{
    static const enum transfer_field fields[] = {FIELD_RDFI, FIELD_ACCOUNT, FIELD_AMOUNT};
    size_t count = 0;

    for (size_t i = 0; i < sizeof fields / sizeof fields[0]; i++) {
        struct span cell = cell_of(r, fields[i]);
        count += csv_text_digits(cell) == 0 && csv_layout_names_field(r->layout, cell);
    }
    return count > 1;
}

static bool is_total(const struct reading *r)
{
    size_t digits = csv_text_digits(cell_of(r, FIELD_RDFI)) + csv_text_digits(cell_of(r, FIELD_ACCOUNT));
    bool has_amount = cell_of(r, FIELD_AMOUNT).n > 0;
    bool has_accounts = r->layout->column[FIELD_ACCOUNT] != CSV_NO_COLUMN;

    return has_accounts && digits == 0 && has_amount && (r->rows.filled_count == 1 || has_total_label(r));
}

static bool is_sum(struct sums s, int64_t total)
{
    return total == s.debit + s.credit || total == s.credit - s.debit || total == s.debit - s.credit ||
           (total != 0 && (total == s.debit || total == s.credit));
}

/* A total covers the rows since the last one, or all rows. If it is wrong, rows were filtered out, lost or misread. */
static enum sg_err read_total(struct reading *r)
{
    const struct csv_style *style = &r->layout->style;
    const struct sums all = {r->file->debit.n, r->file->credit.n};
    const struct sums part = {all.debit - r->at_total.debit, all.credit - r->at_total.credit};
    enum csv_unit unit =
        style->unit == CSV_UNIT_UNKNOWN ? CSV_UNIT_DOLLARS : style->unit; /* As each row has shown. */
    size_t column = r->layout->column[FIELD_AMOUNT];
    struct cents total = {0};
    char said[DOLLARS_TEXT_SIZE];
    char found[DOLLARS_TEXT_SIZE];
    const char *fault =
        csv_value_amount(cell_of(r, FIELD_AMOUNT), unit, style->may_have_decimal_comma, &total);

    r->at_total = all;
    r->count_at_total = r->list->count;
    if (fault != NULL) {
        return fail_at(r, column, arena_printf(r->arena, "the total %s", fault));
    }
    if (!r->has_bad_rows && !is_sum(all, total.n) && !is_sum(part, total.n)) {
        return fail_at(
            r, column,
            arena_printf(
                r->arena,
                "the total is %s, but the payments above it add up to %s. Check that no row is missing, "
                "then correct or delete the total",
                dollars_text(total, said), dollars_text((struct cents){all.debit + all.credit}, found)));
    }
    return skip(r);
}

/* A heading or a footer has one cell, or a label and a count. A lone value of a payment is one that lacks the rest. */
static bool is_remark(const struct reading *r)
{
    struct span first = r->rows.cells[0];
    bool is_cut_off = r->rows.rest.n == 0 && r->layout->body.p[r->layout->body.n - 1] != '\n';
    bool has_number = cell_of(r, FIELD_AMOUNT).n > 0;

    for (size_t i = 0; i < r->rows.count; i++) {
        struct span cell = r->rows.cells[i];
        bool is_bank_data = i == r->layout->column[FIELD_RDFI] || i == r->layout->column[FIELD_ACCOUNT];
        has_number |= is_bank_data && cell.n > 0 && csv_text_digits(cell) == cell.n;
    }
    if (r->rows.count == 1 && (first.p[0] == '#' || !has_number)) {
        return !is_cut_off || memchr(first.p, ' ', first.n) != NULL;
    }
    return !has_number &&
           (r->rows.filled_count == 1 || (r->rows.filled_count == 2 && r->label != CSV_LABEL_NONE));
}

/* --- Payments ------------------------------------------------------------------------------- */

/* A comma in a cell without quotes, as in $1,234.50, moves the rest of the row to the right. */
static enum sg_err check_width(struct reading *r)
{
    const struct csv_layout *l = r->layout;
    const struct csv_rows *row = &r->rows;
    size_t split = csv_shape_split_number(l, row);

    if (split != CSV_NO_COLUMN) {
        return fail_at(
            r, split,
            "the amount seems to be split at a comma. Put it in double quotes or remove the comma, "
            "and write it with two decimal places");
    }
    for (size_t i = l->headers_count; i < row->count; i++) {
        if (row->cells[i].n > 0) {
            return fail_at(
                r, i,
                "the row has more cells than the header. Put cells that contain the separator in double "
                "quotes, or give this column a header");
        }
    }
    for (size_t i = row->count; i < l->headers_count; i++) {
        if (csv_layout_uses(l, i)) {
            return fail_at(r, row->count,
                           "the row has fewer cells than the header. Check that the file is complete, and "
                           "save it again");
        }
    }
    return SG_OK;
}

static enum sg_err read_fields(struct reading *r, struct transfer *t, struct rejection *errors,
                               unsigned *notes)
{
    for (size_t i = 0; i < transfer_fields_count; i++) {
        const struct transfer_field_info *f = &transfer_fields[i];
        struct span cell = cell_of(r, f->field).n > 0 ? cell_of(r, f->field) : r->layout->defaults[f->field];
        const char *fault =
            cell.n == 0 ? NULL : csv_field_read(f, cell, &r->layout->style, r->arena, t, notes);
        if (fault == csv_needs_unit || fault == csv_needs_date_order) {
            return fail_at(r, r->layout->column[f->field],
                           arena_printf(r->arena, SPAN_FMT " %s", SPAN_ARG(cell), fault));
        }
        if (fault != NULL) {
            rejection_add(errors, f->field, "%s %s", f->name, fault);
        }
    }
    return SG_OK;
}

/* The code takes the place of defaults, but must agree with the row's own cells. */
static enum sg_err read_code(struct reading *r, struct transfer *t)
{
    size_t column = r->layout->code_column;
    struct span cell = csv_rows_cell(&r->rows, column);
    const struct transfer before = *t;

    if (cell.n == 0) {
        return SG_OK;
    }
    if (!csv_field_read_code(cell, t)) {
        return fail_at(
            r, column,
            "this is not a transaction code for this payment, such as 22 or 27 (checking credit or debit) "
            "or 32 or 37 (savings). Correct it, or ignore the column with --columns " CSV_IGNORE "=HEADER");
    }
    if ((cell_of(r, FIELD_SIDE).n > 0 && t->side != before.side) ||
        (cell_of(r, FIELD_ACCOUNT_TYPE).n > 0 && t->account_type != before.account_type) ||
        (t->prenote != before.prenote && (before.prenote || cell_of(r, FIELD_PRENOTE).n > 0))) {
        return fail_at(
            r, column,
            "the transaction code contradicts the row's side, account_type or prenote. Correct one of them");
    }
    return SG_OK;
}

/* Filling a column down to the end of a sheet gives its total row the last payment's bank and account. */
static bool is_filled_total(const struct reading *r, const struct transfer *t)
{
    size_t above = r->list->count - 1;

    if (above == 0 || r->label == CSV_LABEL_CERTAIN) {
        return r->label == CSV_LABEL_CERTAIN;
    }
    const struct transfer *before = &r->list->items[above - 1].transfer;
    bool is_debit = t->side == SIDE_DEBIT;
    int64_t all = is_debit ? r->file->debit.n : r->file->credit.n;
    int64_t part = all - (is_debit ? r->at_total.debit : r->at_total.credit);
    bool is_same_account =
        t->account.n > 0 && t->rdfi.n == before->rdfi.n && span_eq(t->account, before->account);
    bool is_sum_of_rows = t->amount.n > before->amount.n && (t->amount.n == all || t->amount.n == part);

    if (r->label == CSV_LABEL_POSSIBLE && r->label_before == CSV_LABEL_NONE) {
        return is_same_account || is_sum_of_rows;
    }
    return is_same_account && is_sum_of_rows && (above > 2 || csv_text_trim(r->rows.rest).n == 0);
}

/* Refuse a valid payment if its row may not be meant as one, or as another one. */
static enum sg_err check_meaning(struct reading *r, const struct transfer *t)
{
    struct span first = r->rows.cells[0];
    size_t column = r->layout->column[FIELD_AMOUNT];

    if (column != CSV_NO_COLUMN && is_filled_total(r, t)) {
        return fail_at(
            r, column,
            "this looks like a total, but the row has an account. Delete the row. If it is a payment, "
            "move it to the top and reword any cell that says only 'total'");
    }
    if (first.n > 1 && first.p[0] == '#' && !isdigit(first.p[1])) {
        return fail_at(r, 0, "the row seems to be commented out. Delete it, or remove the # to pay it");
    }
    const char *fault = csv_unused_check(&r->unused, &r->rows, t, r->arena, &column);
    return fault == NULL ? SG_OK : fail_at(r, column, fault);
}

/* A column named "routing number" is taken for the receiver's bank. It may be the sender's, beside a column that was not
 * recognized. */
static enum sg_err check_rdfi_column(struct reading *r, const struct transfer *t)
{
    const struct csv_layout *l = r->layout;
    bool is_in_doubt = l->is_rdfi_assumed && t->rdfi.n != 0 && t->rdfi.n == t->routing_number.n;

    for (size_t i = 0; is_in_doubt && i < r->rows.count; i++) {
        struct span cell = r->rows.cells[i];
        struct aba other;
        const char *why;
        if (cell.n == ABA_TEXT_SIZE - 2) {
            cell = span_str(arena_printf(r->arena, "0" SPAN_FMT, SPAN_ARG(cell)));
        }
        if (!csv_layout_uses(l, i) && aba_parse(cell, &other, &why) == SG_OK) {
            return fail_at(
                r, i,
                "this could be the routing number of the receiver's bank, but so could another column. "
                "Choose one with --columns rdfi=HEADER");
        }
    }
    return SG_OK;
}

static void fit_name(const struct reading *r, struct transfer *t, struct rejection *errors, unsigned *notes)
{
    size_t size = t->sec == SEC_NONE ? RECEIVER_NAME_SIZE_MAX : sec_rules(t->sec)->name_size;

    if (t->name.n > size && r->options->cuts_names) {
        t->name = csv_text_trim(span_of(t->name.p, size));
        *notes |= CSV_NOTE_CUT;
    } else if (t->name.n > size) {
        rejection_add(errors, FIELD_NAME,
                      "name has %zu characters; the limit is %zu. Shorten it, or use --cut-names", t->name.n,
                      size);
    }
}

static void check_payment(struct reading *r, const struct transfer *t, struct rejection *errors)
{
    struct aba first = r->list->items[0].transfer.routing_number;
    struct transfer named = *t;

    if (r->layout->column[FIELD_ID] == CSV_NO_COLUMN) {
        named.id = span_str("id"); /* It gets its own when all rows are read. */
        if (first.n != 0 && t->routing_number.n != 0 && t->routing_number.n != first.n) {
            rejection_add(errors, FIELD_ROUTING_NUMBER,
                          "routing_number differs from the first payment's. Make one file for each "
                          "originating bank, or add an id column");
        }
    } else if (t->id.n > 0) {
        const char *key = arena_printf(r->arena, "%u " SPAN_FMT, t->routing_number.n, SPAN_ARG(t->id));
        json_t *row = json_object_get(r->ids, key);
        if (row != NULL) {
            rejection_add(errors, FIELD_ID,
                          "id is the same as in row %" JSON_INTEGER_FORMAT ". Give each payment its own",
                          json_integer_value(row));
        } else {
            CHECK(json_object_set_new_nocheck(r->ids, key, json_integer((json_int_t)r->rows.number)) == 0);
        }
    }
    if (cell_of(r, FIELD_AMOUNT).n + r->layout->defaults[FIELD_AMOUNT].n + transfer_original(t).n == 0 &&
        !t->prenote) {
        rejection_add(errors, FIELD_AMOUNT, "amount is missing");
    }
    transfer_check_asked(&named, errors);
}

static enum sg_err read_payment(struct reading *r)
{
    size_t count_max = r->options->payments_max != 0 ? r->options->payments_max : CSV_PAYMENTS_MAX;
    struct rejection errors;
    unsigned notes = 0;

    if (r->list->count == count_max) {
        (void)snprintf(r->why, CSV_WHY_SIZE,
                       "the file has more than %zu payments. Split it into smaller files", count_max);
        return SG_TOOBIG;
    }
    struct transfer_item *item = transfer_list_add(r->list);
    struct transfer *t = &item->transfer;
    *item = (struct transfer_item){.line = r->rows.number, .transfer = {.effective_date = DAY_NONE}};
    rejection_init(&errors);
    enum sg_err err =
        is_other_header(r)
            ? fail_at(r, 0, "this header differs from the first one. Make one file for each table")
            : check_width(r);
    err = err == SG_OK ? read_fields(r, t, &errors, &notes) : err;
    err = err == SG_OK && errors.code == REJECT_NONE ? read_code(r, t) : err;
    err = err == SG_OK ? check_rdfi_column(r, t) : err;
    err = err == SG_OK && errors.code == REJECT_NONE ? check_meaning(r, t) : err;
    if (err != SG_OK) {
        return err;
    }
    r->label_before = r->label;
    fit_name(r, t, &errors, &notes);
    check_payment(r, t, &errors);
    *bytes_extend(&r->file->notes, 1) = (uint8_t)notes;
    if (errors.code != REJECT_NONE) {
        item->reason = arena_dup(r->arena, span_str(errors.text));
        item->field = errors.field;
        item->more_errors = arena_dup(r->arena, rejection_more(&errors));
        r->has_bad_rows = true;
    } else if (t->side != SIDE_NONE && t->amount.n <= AMOUNT_MAX_CENTS) {
        *(t->side == SIDE_DEBIT ? &r->file->debit.n : &r->file->credit.n) += t->amount.n;
    }
    return SG_OK;
}

/* --- The file ------------------------------------------------------------------------------- */

static enum sg_err read_rows(struct reading *r)
{
    enum sg_err err = SG_OK;

    csv_unused_init(&r->unused, r->layout);
    csv_rows_init(&r->rows, r->layout->body, r->layout->delimiter);
    while (err == SG_OK && csv_rows_next(&r->rows)) {
        if (r->rows.filled_count == 0 || r->rows.number == r->layout->header_row) {
            continue;
        }
        r->label = csv_shape_total_label(r->layout, &r->rows);
        err = r->rows.number < r->layout->header_row ? read_title(r)
              : is_total(r)                          ? read_total(r)
              : repeats_header(r)                    ? skip(r)
              : is_remark(r)                         ? read_remark(r)
                                                     : read_payment(r);
    }
    err = err == SG_OK && r->rows.fault != NULL ? fail_at(r, r->rows.count, r->rows.fault) : err;
    csv_rows_release(&r->rows);
    if (err == SG_OK && r->list->count == 0) {
        (void)snprintf(r->why, CSV_WHY_SIZE, "the file has no payments below its header in row %zu",
                       r->layout->header_row);
        return SG_INVALID;
    }
    return err;
}

static enum sg_err assign_ids(struct reading *r, struct span text)
{
    r->file->id = csv_ids_assign(text, r->list, r->arena);
    for (size_t i = 0; i < r->list->count; i++) {
        const struct transfer_item *item = &r->list->items[i];
        r->file->is_undated |= item->reason.n == 0 && day_is_none(item->transfer.effective_date);
        if (r->file->is_undated && r->options->is_unattended) {
            (void)snprintf(r->why, CSV_WHY_SIZE,
                           "row %zu: the payment has neither an id nor an effective_date, so the same "
                           "payroll in a later "
                           "period would be taken for a replay and not be paid. Add one of these columns",
                           item->line);
            return SG_INVALID;
        }
    }
    return SG_OK;
}

enum sg_err csv_file_read(struct span file, const struct csv_options *o, struct arena *a,
                          struct csv_file *out, struct transfer_list *list, char why[CSV_WHY_SIZE])
{
    struct reading r = {
        .options = o, .file = out, .layout = &out->layout, .list = list, .arena = a, .why = why};
    struct bytes text = BYTES_NONE;

    *out = (struct csv_file){.id = ""};
    *list = (struct transfer_list){.is_array = true};
    if (csv_text_is_workbook(file)) {
        (void)snprintf(why, CSV_WHY_SIZE,
                       "this is a workbook or a zip archive. Save the sheet as CSV (in Excel: File, Save As, "
                       "CSV UTF-8), and submit that file");
        return SG_INVALID;
    }
    if (file.n > CSV_SIZE_MAX_BYTES) {
        (void)snprintf(why, CSV_WHY_SIZE, "the file is larger than %u MiB. Split it into smaller files",
                       CSV_SIZE_MAX_BYTES >> 20);
        return SG_TOOBIG;
    }
    csv_text_decode(file, &text);
    if (text.n > 0 && memchr(text.p, '\0', text.n) != NULL) {
        (void)snprintf(why, CSV_WHY_SIZE,
                       "the file contains NUL bytes, so it is damaged, not text, or in UTF-32. Save it again "
                       "as CSV UTF-8");
        bytes_release(&text);
        return SG_INVALID;
    }
    r.ids = json_object();
    bool has_layout =
        csv_layout_init(&out->layout, o, a, why) && csv_layout_find(&out->layout, span_bytes(&text));
    enum sg_err err = has_layout ? read_rows(&r) : SG_INVALID;
    err = err == SG_OK && out->layout.column[FIELD_ID] == CSV_NO_COLUMN ? assign_ids(&r, span_bytes(&text))
                                                                        : err;
    if (err != SG_OK) {
        transfer_list_release(list);
    }
    out->count = list->count;
    out->layout.body = SPAN_NONE;
    json_decref(r.ids);
    bytes_release(&text);
    return err;
}

void csv_file_release(struct csv_file *f)
{
    bytes_release(&f->notes);
}

bool csv_file_is_csv(const char *name, struct span file, const struct csv_options *o)
{
    const char *dot = strrchr(name, '.');
    bool is_named = (dot != NULL && csv_text_is_among(span_str(dot), ".csv .tsv")) ||
                    (csv_has_options(o) && !o->is_unattended);
    bool is_json = json_split_is_json(file);

    if (is_json != is_named) {
        return is_named;
    }
    struct arena a = ARENA_INIT;
    struct bytes head = BYTES_NONE;
    struct csv_layout l;
    char why[CSV_WHY_SIZE];
    csv_text_decode(span_of(file.p, file.n < CSV_HEAD_MAX_BYTES ? file.n : CSV_HEAD_MAX_BYTES), &head);
    /* csv_file_read() reports what else is wrong. */
    bool has_header =
        csv_layout_init(&l, o, &a, why) && (csv_layout_find(&l, span_bytes(&head)) || l.header_row != 0);
    bytes_release(&head);
    arena_release(&a);
    return has_header || csv_text_is_workbook(file);
}

/* --- For people and programs ---------------------------------------------------------------- */

static struct span placed(const struct csv_file *f, size_t row, enum transfer_field field,
                          struct span message, struct arena *a)
{
    size_t column = field < FIELD_END ? f->layout.column[field] : CSV_NO_COLUMN;
    return column == CSV_NO_COLUMN
               ? message
               : span_str(arena_printf(a, "%s: " SPAN_FMT, csv_layout_place(&f->layout, row, column, a),
                                       SPAN_ARG(message)));
}

void csv_file_explain(const struct csv_file *f, size_t row, enum transfer_field field, struct span *reason,
                      struct span *more_errors, struct arena *a)
{
    struct bytes more = BYTES_NONE;
    struct span message;

    if (reason->n == 0) {
        return;
    }
    *reason = placed(f, row, field, *reason, a);
    while (rejection_next(more_errors, &field, &message)) {
        *bytes_extend(&more, 1) = (uint8_t)field;
        bytes_append_span(&more, placed(f, row, field, message, a));
        *bytes_extend(&more, 1) = 0;
    }
    *more_errors = arena_dup(a, span_bytes(&more));
    bytes_release(&more);
}

struct span csv_file_note(const struct csv_file *f, size_t position, struct span other, struct arena *a)
{
    for (unsigned note = CSV_NOTE_ROUNDED; note != 0; note >>= 1) {
        if ((f->notes.p[position] & note) != 0) {
            const char *text = csv_note_text((enum csv_note)note);
            other = span_str(other.n == 0 ? text : arena_printf(a, "%s; " SPAN_FMT, text, SPAN_ARG(other)));
        }
    }
    return other;
}

json_t *csv_file_json(const struct csv_file *f)
{
    json_t *notes = json_array();

    if (f->skipped != NULL) {
        view_append(notes, json_sprintf(CSV_SKIPPED "%s", f->skipped));
    }
    if (f->layout.ignored != NULL) {
        view_append(notes, json_sprintf(CSV_IGNORED "%s", f->layout.ignored));
    }
    if (f->is_undated) {
        view_append(notes, json_string("without an effective_date, the same file in a later pay period "
                                       "counts as already submitted"));
    }
    json_t *o = json_pack("{s:s?,s:I,s:I,s:I,s:o}", "id", f->id[0] == '\0' ? NULL : f->id, "entries",
                          (json_int_t)f->count, "debit_cents", (json_int_t)f->debit.n, "credit_cents",
                          (json_int_t)f->credit.n, "notes", notes);
    CHECK(o != NULL);
    return o;
}
