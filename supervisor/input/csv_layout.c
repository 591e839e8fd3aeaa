#include "supervisor/input/csv_layout.h"

#include <ctype.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "supervisor/base/words.h"
#include "supervisor/input/csv_rows.h"
#include "supervisor/input/csv_text.h"

#define SHOWN_SIZE 40   /* Of a header in a message. */
#define TYPO_SIZE 6     /* A shorter header is too easily near a field's name. */
#define HEADER_FIELDS 2 /* A row that names fewer fields is not a header. */

#define FOR_EACH_FIELD(f)                                         \
    for (const struct transfer_field_info *(f) = transfer_fields; \
         (f) < transfer_fields + transfer_fields_count; (f)++)

/* Headers that mean a field, besides its own name, as csv_text_key() spells them. Gross pay is not what is paid, and a date
 * without a qualifier may be the day of the export. */
#define DOLLAR_HEADERS "dollars amountdollars amountindollars dollaramount amountusd"
#define CENT_HEADERS "cents amountcents amountincents"
#define CODE_HEADERS "transactioncode trancode transcode txncode trxcode achcode achtransactioncode tc"
static const char *const aliases[FIELD_END] = {
    [FIELD_ID] = "paymentid",
    [FIELD_SEC] = "seccode",
    [FIELD_ENTRY_DESCRIPTION] = "companyentrydescription",
    [FIELD_SIDE] = "creditdebit debitcredit crdr drcr transactiontype",
    [FIELD_ACCOUNT_TYPE] = "accttype checkingsavings type",
    [FIELD_RDFI] =
        "routing routingno routingnum bankrouting bankroutingnumber aba abanumber rtn transitnumber",
    [FIELD_ACCOUNT] =
        "accountnumber accountno accountnum acct acctno acctnumber bankaccount bankaccountnumber",
    [FIELD_AMOUNT] = ("netpay netamount paymentamount depositamount " DOLLAR_HEADERS " " CENT_HEADERS),
    [FIELD_NAME] = "employee employeename fullname payee payeename receiver receivername individualname",
    [FIELD_INDIVIDUAL_ID] = "employeeid employeeno employeenumber",
    [FIELD_EFFECTIVE_DATE] = "paydate paymentdate effectiveentrydate",
    [FIELD_ADDENDA] = "addendum",
};

static bool PRINTF_LIKE(2, 3) fail(struct csv_layout *l, const char *fmt, ...)
{
    va_list args;
    va_start(args, fmt);
    (void)vsnprintf(l->why, CSV_WHY_SIZE, fmt, args);
    va_end(args);
    return false;
}

static bool is_same_header(struct span a, struct span b)
{
    char a_key[CSV_KEY_SIZE];
    char b_key[CSV_KEY_SIZE];
    return span_eq(csv_text_key(a, a_key), csv_text_key(b, b_key)) &&
           (a_key[0] != '\0' || (a.n > 0 && span_eq(a, b)));
}

const char *csv_layout_shown(struct span header, struct arena *a)
{
    char *text = arena_cstr(a, span_of(header.p, header.n < SHOWN_SIZE ? header.n : SHOWN_SIZE));
    for (char *p = text; *p != '\0'; p++) {
        *p = (char)(*p == '\n' ? ' ' : isprint((unsigned char)*p) && (unsigned char)*p < 0x80 ? *p : '?');
    }
    return text;
}

static const char *column_text(const struct csv_layout *l, size_t column, struct arena *a)
{
    const char *letters = csv_rows_letters(column, a);
    bool has_header = column < l->headers_count && l->headers[column].n > 0;
    return has_header ? arena_printf(a, "%s (%s)", letters, csv_layout_shown(l->headers[column], a))
                      : letters;
}

const char *csv_layout_place(const struct csv_layout *l, size_t row, size_t column, struct arena *a)
{
    return arena_printf(a, "row %zu, column %s", row, column_text(l, column, a));
}

bool csv_layout_uses(const struct csv_layout *l, size_t column)
{
    FOR_EACH_FIELD(f)
    {
        if (l->column[f->field] == column) {
            return true;
        }
    }
    return column == l->code_column;
}

bool csv_layout_is_dismissed(const struct csv_layout *l, struct span header)
{
    for (size_t i = 0; i < l->dismissed_count; i++) {
        if (is_same_header(header, l->dismissed[i])) {
            return true;
        }
    }
    return false;
}

/* --- Options -------------------------------------------------------------------------------- */

static bool read_pair(struct csv_layout *l, const char *option, struct span pair, bool *is_given,
                      struct span *values)
{
    const uint8_t *sign = memchr(pair.p, '=', pair.n);
    if (sign == NULL) {
        return fail(l,
                    "%s: expected FIELD=TEXT, separated by commas. Put an item that contains a comma in "
                    "double quotes",
                    option);
    }
    struct span name = csv_text_trim(span_of(pair.p, (size_t)(sign - pair.p)));
    struct span value =
        arena_dup(l->arena, csv_text_trim(span_of(sign + 1, (size_t)(pair.p + pair.n - sign) - 1)));
    if (values == l->mapped && csv_text_is_among(name, CSV_IGNORE)) {
        if (l->dismissed_count == CSV_COLUMNS_MAX) {
            return fail(l, "%s: at most %d columns can be ignored", option, CSV_COLUMNS_MAX);
        }
        l->dismissed[l->dismissed_count++] = value;
        return true;
    }
    FOR_EACH_FIELD(f)
    {
        if (!csv_field_is_input(f) || !is_same_header(name, span_str(f->name))) {
            continue;
        }
        if (is_given[f->field]) {
            return fail(l, "%s: %s is given twice", option, f->name);
        }
        is_given[f->field] = true;
        values[f->field] = value;
        return true;
    }
    return fail(
        l, "%s: '%s' is not a field of a payment. Put the field before the '=', as in amount= or originator=",
        option, csv_layout_shown(name, l->arena));
}

static bool read_pairs(struct csv_layout *l, const char *option, struct span list, bool *is_given,
                       struct span *values)
{
    struct csv_rows r;
    bool is_valid = true;

    csv_rows_init(&r, list, ',');
    while (is_valid && csv_rows_next(&r)) {
        for (size_t i = 0; is_valid && i < r.count; i++) {
            is_valid = r.cells[i].n == 0 || read_pair(l, option, r.cells[i], is_given, values);
        }
    }
    csv_rows_release(&r);
    return is_valid && (r.fault == NULL || fail(l, "%s: a double quote is not closed", option));
}

bool csv_layout_init(struct csv_layout *l, const struct csv_options *o, struct arena *a,
                     char why[CSV_WHY_SIZE])
{
    bool has_default[FIELD_END] = {false};
    char aba[ABA_TEXT_SIZE];

    *l = (struct csv_layout){.code_column = CSV_NO_COLUMN, .arena = a, .why = why};
    l->dismissed = arena_array(a, CSV_COLUMNS_MAX, sizeof *l->dismissed);
    for (size_t i = 0; i < FIELD_END; i++) {
        l->column[i] = CSV_NO_COLUMN;
    }
    l->style.unit = span_is(o->unit, "dollars") ? CSV_UNIT_DOLLARS
                    : span_is(o->unit, "cents") ? CSV_UNIT_CENTS
                                                : CSV_UNIT_UNKNOWN;
    l->style.date_order = span_is(o->date_order, "mdy")   ? CSV_ORDER_MDY
                          : span_is(o->date_order, "dmy") ? CSV_ORDER_DMY
                                                          : CSV_ORDER_UNKNOWN;
    if (o->unit.n > 0 && l->style.unit == CSV_UNIT_UNKNOWN) {
        return fail(l, "unit: expected dollars or cents");
    }
    if (o->date_order.n > 0 && l->style.date_order == CSV_ORDER_UNKNOWN) {
        return fail(l, "date_order: expected mdy or dmy");
    }
    if (o->routing_number.n != 0) {
        has_default[FIELD_ROUTING_NUMBER] = true;
        l->defaults[FIELD_ROUTING_NUMBER] = arena_dup(a, span_str(aba_text(o->routing_number, aba)));
    }
    return read_pairs(l, "columns", o->columns, l->is_mapped, l->mapped) &&
           read_pairs(l, "defaults", o->defaults, has_default, l->defaults) &&
           (!has_default[FIELD_ID] ||
            fail(l, "defaults: id cannot have a default, because each payment needs its own"));
}

/* --- The header ----------------------------------------------------------------------------- */

static enum transfer_field field_of(const struct csv_layout *l, struct span header)
{
    char text[CSV_KEY_SIZE];
    struct span key = csv_text_key(header, text);
    enum transfer_field found = FIELD_NONE;

    for (size_t i = 0; header.n > 0 && i < transfer_fields_count; i++) {
        const struct transfer_field_info *f = &transfer_fields[i];
        if (l->is_mapped[f->field] && is_same_header(header, l->mapped[f->field])) {
            return f->field;
        }
        /* A mapping for the shard's routing number must not hide the receiver's, which often has the same header. */
        bool is_free =
            !l->is_mapped[f->field] || (f->field == FIELD_ROUTING_NUMBER && !l->is_mapped[FIELD_RDFI]);
        if (csv_field_is_input(f) && is_free &&
            (is_same_header(header, span_str(f->name)) ||
             (aliases[f->field] != NULL && csv_text_is_among(key, aliases[f->field])))) {
            found = f->field;
        }
    }
    return csv_layout_is_dismissed(l, header) ? FIELD_NONE : found;
}

bool csv_layout_names_field(const struct csv_layout *l, struct span cell)
{
    return field_of(l, cell) != FIELD_NONE;
}

/* Take the row that names the most fields, if it names more than *best. */
static void try_delimiter(struct csv_layout *l, uint8_t delimiter, int *best)
{
    struct csv_rows r;

    csv_rows_init(&r, span_of(l->body.p, l->body.n < CSV_HEAD_MAX_BYTES ? l->body.n : CSV_HEAD_MAX_BYTES),
                  delimiter);
    while (r.number < CSV_TITLE_ROWS_MAX && csv_rows_next(&r)) {
        uint64_t fields = 0;
        for (size_t i = 0; i < r.count; i++) {
            fields |= UINT64_C(1) << field_of(l, r.cells[i]);
        }
        int count = __builtin_popcountll(fields >> 1);
        if (count <= *best) {
            continue;
        }
        *best = count;
        l->delimiter = delimiter;
        l->header_row = r.number;
        l->headers_count = r.count;
        l->headers = arena_array(l->arena, r.count, sizeof *l->headers);
        for (size_t i = 0; i < r.count; i++) {
            l->headers[i] = arena_dup(l->arena, r.cells[i]);
        }
    }
    csv_rows_release(&r);
}

static bool find_header(struct csv_layout *l, struct span text)
{
    const size_t sep = strlen("sep=");
    const uint8_t *end = text.n == 0 ? NULL : memchr(text.p, '\n', text.n);
    size_t quote = text.n > 0 && text.p[0] == '"';
    bool is_named = end != NULL && (size_t)(end - text.p) > quote + sep &&
                    strncasecmp((const char *)text.p + quote, "sep=", sep) == 0;
    struct span delimiters = is_named ? span_of(text.p + quote + sep, 1) : span_str(CSV_DELIMITERS);
    int best = HEADER_FIELDS - 1;

    l->body = is_named ? span_of(end + 1, (size_t)(text.p + text.n - end) - 1) : text;
    for (size_t i = 0; i < delimiters.n; i++) {
        try_delimiter(l, delimiters.p[i], &best);
    }
    l->style.may_have_decimal_comma = l->delimiter == ';';
    return l->header_row != 0 || fail(l, "cannot find the header: a row that names the columns, such as "
                                         "Name,Routing Number,Account Number,Amount. "
                                         "Add one, separate cells with commas, semicolons or tabs, or name "
                                         "your headers with --columns FIELD=HEADER");
}

/* --- Columns -------------------------------------------------------------------------------- */

/* A misspelled header would otherwise be ignored, and its payments get the default or no value. */
static bool ignore_column(struct csv_layout *l, size_t column)
{
    char key[CSV_KEY_SIZE];
    char name[CSV_KEY_SIZE];
    const char *text = column_text(l, column, l->arena);
    size_t size = csv_text_key(l->headers[column], key).n;

    FOR_EACH_FIELD(f)
    {
        (void)csv_text_key(span_str(f->name), name);
        if (size >= TYPO_SIZE && !csv_layout_is_dismissed(l, l->headers[column]) && csv_field_is_input(f) &&
            !l->is_mapped[f->field] && l->column[f->field] == CSV_NO_COLUMN &&
            words_distance(key, name) == 1) {
            return fail(l,
                        "row %zu, column %s: did you mean %s? Correct the header, or ignore the column with "
                        "--columns %s=",
                        l->header_row, text, f->name, f->name);
        }
    }
    l->ignored = l->ignored == NULL ? text : arena_printf(l->arena, "%s, %s", l->ignored, text);
    return true;
}

/* Take a column that gives no field for the transaction code, or ignore it. */
static bool assign_other(struct csv_layout *l, size_t column)
{
    char key[CSV_KEY_SIZE];

    if (!csv_text_is_among(csv_text_key(l->headers[column], key), CODE_HEADERS) ||
        csv_layout_is_dismissed(l, l->headers[column])) {
        return ignore_column(l, column);
    }
    if (l->code_column != CSV_NO_COLUMN) {
        return fail(l,
                    "row %zu: columns %s and %s could both be the transaction code. Ignore one with "
                    "--columns " CSV_IGNORE "=HEADER",
                    l->header_row, column_text(l, l->code_column, l->arena),
                    column_text(l, column, l->arena));
    }
    l->code_column = column;
    return true;
}

static bool assign_columns(struct csv_layout *l)
{
    enum transfer_field *fields = arena_array(l->arena, l->headers_count, sizeof *fields);
    bool has_rdfi = l->is_mapped[FIELD_RDFI] || l->defaults[FIELD_RDFI].n > 0;

    for (size_t i = 0; i < l->headers_count; i++) {
        fields[i] = field_of(l, l->headers[i]);
        has_rdfi |= fields[i] == FIELD_RDFI;
    }
    for (size_t i = 0; i < l->headers_count; i++) {
        /* In a payroll, the only routing number is that of the receiver's bank. */
        if (fields[i] == FIELD_ROUTING_NUMBER &&
            !is_same_header(l->headers[i], l->mapped[FIELD_ROUTING_NUMBER])) {
            l->is_rdfi_assumed = !has_rdfi;
            fields[i] = !has_rdfi ? FIELD_RDFI : l->is_mapped[FIELD_ROUTING_NUMBER] ? FIELD_NONE : fields[i];
        }
        if (fields[i] != FIELD_NONE && l->column[fields[i]] != CSV_NO_COLUMN) {
            const char *name = transfer_field_name(fields[i]);
            return fail(
                l,
                "row %zu: columns %s and %s could both be %s. Rename one, or choose with --columns %s=HEADER",
                l->header_row, column_text(l, l->column[fields[i]], l->arena), column_text(l, i, l->arena),
                name, name);
        }
        l->column[fields[i]] = fields[i] == FIELD_NONE ? CSV_NO_COLUMN : i;
    }
    for (size_t i = 0; i < l->headers_count; i++) {
        if (fields[i] == FIELD_NONE && l->headers[i].n > 0 && !assign_other(l, i)) {
            return false;
        }
    }
    return true;
}

static bool has_value(const struct csv_layout *l, enum transfer_field field)
{
    return l->column[field] != CSV_NO_COLUMN || l->defaults[field].n > 0 ||
           (l->code_column != CSV_NO_COLUMN && (field == FIELD_SIDE || field == FIELD_ACCOUNT_TYPE));
}

static bool check_required(struct csv_layout *l)
{
    bool has_original = has_value(l, FIELD_REVERSES) || has_value(l, FIELD_RETRIES) ||
                        has_value(l, FIELD_CORRECTS) || has_value(l, FIELD_AFTER_PRENOTE);
    const char *missing = NULL;

    FOR_EACH_FIELD(f)
    {
        if (l->mapped[f->field].n > 0 && l->column[f->field] == CSV_NO_COLUMN) {
            return fail(l, "row %zu: no column has the header '%s', which --columns gives for %s",
                        l->header_row, csv_layout_shown(l->mapped[f->field], l->arena), f->name);
        }
        if ((f->flags & FIELD_REQUIRED) != 0 && f->field != FIELD_ID && !has_value(l, f->field) &&
            (!has_original || f->field == FIELD_ROUTING_NUMBER)) {
            const char *name =
                f->field == FIELD_ROUTING_NUMBER ? "routing_number (your bank, as in --shard)" : f->name;
            missing = missing == NULL ? name : arena_printf(l->arena, "%s, %s", missing, name);
        }
    }
    return missing == NULL ||
           fail(l,
                "row %zu: the header has no column for %s. Give a value for all rows with --defaults "
                "FIELD=VALUE, or name "
                "the column with --columns FIELD=HEADER%s%s",
                l->header_row, missing, l->ignored == NULL ? "" : ". Columns that were not recognized: ",
                l->ignored == NULL ? "" : l->ignored);
}

static bool take_unit(struct csv_layout *l)
{
    char text[CSV_KEY_SIZE];
    size_t column = l->column[FIELD_AMOUNT];
    struct span header = column == CSV_NO_COLUMN ? SPAN_NONE : l->headers[column];
    struct span key = csv_text_key(header, text);
    bool has_sign = header.n > 0 && memchr(header.p, '$', header.n) != NULL;
    enum csv_unit unit = csv_text_is_among(key, CENT_HEADERS)                 ? CSV_UNIT_CENTS
                         : csv_text_is_among(key, DOLLAR_HEADERS) || has_sign ? CSV_UNIT_DOLLARS
                                                                              : l->style.unit;

    if (l->style.unit != CSV_UNIT_UNKNOWN && unit != l->style.unit) {
        return fail(l, "%s: the header says %s, but --unit does not. Correct one of them",
                    csv_layout_place(l, l->header_row, column, l->arena),
                    unit == CSV_UNIT_CENTS ? "cents" : "dollars");
    }
    l->style.unit = unit;
    return true;
}

static bool check_defaults(struct csv_layout *l)
{
    struct transfer t = {.effective_date = DAY_NONE};
    unsigned notes = 0;

    FOR_EACH_FIELD(f)
    {
        struct span value = l->defaults[f->field];
        const char *fault = value.n == 0 ? NULL : csv_field_read(f, value, &l->style, l->arena, &t, &notes);
        if (fault != NULL) {
            return fail(l, "defaults: %s %s", f->name, fault);
        }
    }
    return true;
}

bool csv_layout_find(struct csv_layout *l, struct span text)
{
    return find_header(l, text) && assign_columns(l) && check_required(l) && take_unit(l) &&
           check_defaults(l);
}
