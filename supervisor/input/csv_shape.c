#include "supervisor/input/csv_shape.h"

#include <ctype.h>
#include <string.h>

#include "supervisor/input/csv_text.h"

#define GROUP_DIGITS 3
#define TOTAL_WORDS "total totals subtotal subtotals grandtotal"
#define LABEL_WORDS                                                                                    \
    "grand sub sum of for all net pay payroll payment payments amount batch file report company dept " \
    "department credit credits debit debits deposit deposits ach"
#define MONEY_WORDS "gross pay amount amt wages salary earnings bonus tax taxes deductions total balance"

/* --- Totals --------------------------------------------------------------------------------- */

static enum csv_label label_of(struct span cell, bool is_first)
{
    bool has_total = false;
    bool has_sum = false;
    bool has_other = false;

    for (struct span word; csv_text_next_word(&cell, &word);) {
        bool is_total = csv_text_is_among(word, TOTAL_WORDS);
        has_total |= is_total;
        has_sum |= csv_text_is_among(word, "sum");
        has_other |= !is_total && !csv_text_is_among(word, LABEL_WORDS);
    }
    if (!has_total && !has_sum) {
        return CSV_LABEL_NONE;
    }
    /* Sum is also a last name. */
    return !has_other && (has_total || is_first) ? CSV_LABEL_CERTAIN : CSV_LABEL_POSSIBLE;
}

enum csv_label csv_shape_total_label(const struct csv_layout *l, const struct csv_rows *row)
{
    enum csv_label best = CSV_LABEL_NONE;

    for (size_t i = 0; i < row->count; i++) {
        enum csv_label label = label_of(row->cells[i], i == 0);
        if (label > best && !(i < l->headers_count && csv_layout_is_dismissed(l, l->headers[i]))) {
            best = label;
        }
    }
    return best;
}

/* --- A payment in one cell ------------------------------------------------------------------ */

/* Return true if the separators divide the cell into at least count numbers, with a routing number among them if needs_aba. */
static bool has_numbers(struct span cell, const char *separators, size_t count, bool needs_aba)
{
    size_t numbers = 0;
    bool has_aba = false;

    for (struct span part; csv_text_next_part(&cell, separators, &part);) {
        numbers += csv_text_digits(part) > 0;
        has_aba |= csv_value_is_like_aba(part);
    }
    return numbers >= count && (has_aba || !needs_aba);
}

size_t csv_shape_unsplit_payment(const struct csv_layout *l, const struct csv_rows *row)
{
    bool has_rdfi = l->column[FIELD_RDFI] != CSV_NO_COLUMN;
    bool is_title = row->number < l->header_row;
    /* A title often gives the sender's own bank and account in a sentence. */
    const char *separators = has_rdfi && !is_title ? CSV_DELIMITERS "\"' " : CSV_DELIMITERS "\"'";

    for (size_t i = 0; i < row->count && (has_rdfi || !is_title); i++) {
        if (has_numbers(row->cells[i], separators, has_rdfi ? 3 : 2, has_rdfi)) {
            return i;
        }
    }
    return CSV_NO_COLUMN;
}

/* --- A number in two cells ------------------------------------------------------------------ */

static size_t leading_digits(struct span cell)
{
    size_t n = 0;
    while (n < cell.n && isdigit(cell.p[n])) {
        n++;
    }
    return n;
}

static bool has_byte(struct span cell, char c)
{
    return cell.n > 0 && memchr(cell.p, c, cell.n) != NULL;
}

/* "$1" or "12" */
static bool is_first_group(struct span cell)
{
    size_t digits = csv_text_digits(cell);
    return digits >= 1 && digits <= GROUP_DIGITS && isdigit(cell.p[cell.n - 1]) && !has_byte(cell, '.') &&
           !span_is(cell, "0");
}

/* "234", "234.50" or "234 USD" */
static bool is_next_group(struct span cell)
{
    if (leading_digits(cell) != GROUP_DIGITS) {
        return false;
    }
    struct span rest = csv_text_trim(span_of(cell.p + GROUP_DIGITS, cell.n - GROUP_DIGITS));
    return rest.n == 0 || rest.p[0] == '.' || csv_text_is_among(rest, "USD $");
}

static bool is_amount_split(const struct csv_layout *l, const struct csv_rows *row, size_t amount)
{
    struct span cell = csv_rows_cell(row, amount);
    struct span next = csv_rows_cell(row, amount + 1);
    bool lacks_header =
        row->count > l->headers_count || (amount + 1 < l->headers_count && l->headers[amount + 1].n == 0);
    bool is_decimals = next.n > 0 && next.n < GROUP_DIGITS && leading_digits(next) == next.n;

    if (lacks_header) {
        return cell.n > 0 && !has_byte(cell, '.') && (is_next_group(next) || is_decimals);
    }
    /* A row that leaves out its last cell has the header's width after the split. */
    return l->style.unit != CSV_UNIT_CENTS && is_first_group(cell) && is_next_group(next);
}

size_t csv_shape_split_number(const struct csv_layout *l, const struct csv_rows *row)
{
    size_t amount = l->column[FIELD_AMOUNT];

    if (amount == CSV_NO_COLUMN || l->delimiter != ',') {
        return CSV_NO_COLUMN;
    }
    /* A split further left pushes the true amount into the next column. */
    for (size_t i = 0; i < amount && csv_text_digits(csv_rows_cell(row, amount + 1)) > 0; i++) {
        if (is_first_group(row->cells[i]) && is_next_group(row->cells[i + 1]) &&
            (has_byte(row->cells[i], '$') || (!csv_layout_uses(l, i) && has_byte(row->cells[i + 1], '.') &&
                                              csv_text_mentions(l->headers[i], MONEY_WORDS)))) {
            return i;
        }
    }
    return is_amount_split(l, row, amount) ? amount : CSV_NO_COLUMN;
}
