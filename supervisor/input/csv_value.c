#include "supervisor/input/csv_value.h"

#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "supervisor/input/csv_text.h"

#define VALUE_SIZE 48
#define DIGITS "0123456789"
#define LETTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"
#define WHOLE_DIGITS 15 /* More than any entry has, and few enough to add up. */
#define MONTHS 12
#define DISTRICTS 12
#define THRIFT_OFFSET 20 /* Added to the district in the routing number of a thrift institution. */

const char csv_needs_unit[] =
    "could be dollars or cents. Say which with --unit dollars or --unit cents, or name "
    "the column amount_dollars or amount_cents";
const char csv_needs_date_order[] =
    "could have the month or the day first. Say which with --date-order mdy or "
    "--date-order dmy, or write dates as 2026-12-01";
static const char not_an_amount[] = "is not an amount such as 1234.50 or $1,234.50";

/* --- Amounts -------------------------------------------------------------------------------- */

/* Remove word from either end of text. Return true if it was there. */
static bool strip(struct span *text, const char *word)
{
    size_t n = strlen(word);
    bool is_first = text->n >= n && strncasecmp((const char *)text->p, word, n) == 0;
    bool is_last = text->n >= n && strncasecmp((const char *)text->p + text->n - n, word, n) == 0;

    if (is_first || is_last) {
        *text = csv_text_trim(span_of(text->p + (is_first ? n : 0), text->n - n));
    }
    return is_first || is_last;
}

/* Read digits that one kind of separator may divide into thousands. */
static bool read_whole(const char *text, int64_t *out)
{
    size_t first = strspn(text, DIGITS);
    char separator = text[first];
    size_t count = 0;

    if (separator != '\0' &&
        (first == 0 || first > 3 || text[0] == '0' || strchr(",. '", separator) == NULL)) {
        return false;
    }
    for (const char *p = text + first; *p != '\0'; p += 4) {
        if (*p != separator || strspn(p + 1, DIGITS) != 3) {
            return false;
        }
    }
    *out = 0;
    for (const char *p = text; *p != '\0' && count <= WHOLE_DIGITS; p++) {
        if (*p != separator) {
            *out = *out * 10 + (*p - '0');
            count += *out > 0;
        }
    }
    return count <= WHOLE_DIGITS;
}

/* Return the decimal point or comma, or NULL. A comma before three digits separates thousands. */
static char *decimal_mark(char *text)
{
    char *point = strrchr(text, '.');
    char *comma = strrchr(text, ',');

    if (point != NULL && comma != NULL) {
        return point > comma ? point : comma;
    }
    return comma != NULL && strlen(comma + 1) != 3 ? comma : point;
}

const char *csv_value_amount(struct span cell, enum csv_unit unit, bool may_have_decimal_comma,
                             struct cents *out)
{
    char text[VALUE_SIZE];
    bool has_currency = strip(&cell, "USD") || strip(&cell, "US$");
    int64_t whole = 0;

    has_currency |= strip(&cell, "$");
    if (cell.n >= sizeof text || !span_is_printable(cell) ||
        strpbrk(span_cstr(cell, text, sizeof text), DIGITS) == NULL) {
        return not_an_amount;
    }
    if (text[0] == '-' || text[0] == '(' || text[cell.n - 1] == '-') {
        return "is negative. Write it without a sign, and set side to credit or debit";
    }
    char *mark = decimal_mark(text);
    const char *fraction = mark == NULL ? "" : mark + 1;
    size_t places = strlen(fraction);
    if (mark != NULL) {
        char c = *mark;
        *mark = '\0';
        if (places == 0 || strspn(fraction, DIGITS) != places || strchr(text, c) != NULL) {
            return not_an_amount;
        }
    }
    if (!read_whole(text + (text[0] == '+'), &whole)) {
        return not_an_amount;
    }
    bool is_lone_comma = mark == NULL && strchr(text, ',') != NULL && strchr(text, ',') == strrchr(text, ',');
    if ((places == 3 && whole < 1000) || (is_lone_comma && may_have_decimal_comma && !has_currency)) {
        return "could have thousands or three decimal places. Write it with two decimal places";
    }
    if (places > 2 && strspn(fraction + 2, "0") != places - 2) {
        return "has a fraction of a cent. Round it to two decimal places";
    }
    int cents = (places > 0 ? (fraction[0] - '0') * 10 : 0) + (places > 1 ? fraction[1] - '0' : 0);
    bool shows_dollars = has_currency || cents != 0 || places == 2;
    if (unit == CSV_UNIT_CENTS && shows_dollars) {
        return "is written as dollars, but the unit is cents. Correct the cell or the unit";
    }
    out->n = unit == CSV_UNIT_CENTS ? whole : whole * 100 + cents;
    return unit == CSV_UNIT_UNKNOWN && !shows_dollars && whole != 0 ? csv_needs_unit : NULL;
}

/* --- Dates ---------------------------------------------------------------------------------- */

struct date_part {
    int value;
    size_t digits; /* 0: it is the name of a month. */
};

static bool read_part(const char **text, struct date_part *out)
{
    static const char *const months[MONTHS] = {
        "jan january", "feb february", "mar march",          "apr april",   "may",          "jun june",
        "jul july",    "aug august",   "sep sept september", "oct october", "nov november", "dec december"};
    const char *p = *text + strspn(*text, "-/., ");
    size_t letters = strspn(p, LETTERS);

    *out = (struct date_part){.digits = strspn(p, DIGITS)};
    *text = p + letters + out->digits;
    for (int i = 0; letters > 0 && i < MONTHS; i++) {
        out->value = csv_text_is_among(span_of(p, letters), months[i]) ? i + 1 : out->value;
    }
    for (size_t i = 0; out->digits <= 4 && i < out->digits; i++) {
        out->value = out->value * 10 + (p[i] - '0');
    }
    return out->value > 0;
}

static bool is_midnight(const char *rest)
{
    return *rest == '\0' ||
           ((*rest == ' ' || *rest == 'T') &&
            csv_text_is_among(span_str(rest + 1), "0:00 00:00 0:00:00 00:00:00 00:00:00.000")) ||
           strcmp(rest, " 12:00:00 AM") == 0 || strcmp(rest, " 12:00 AM") == 0;
}

const char *csv_value_date(struct span cell, enum csv_date_order order, struct day *out)
{
    static const char not_a_date[] = "is not a date such as 2026-12-01 or 12/1/2026";
    char text[VALUE_SIZE];
    struct date_part p[3];
    const char *rest = span_cstr(cell, text, sizeof text);

    if (cell.n == strlen("YYYYMMDD") && strspn(text, DIGITS) == cell.n) {
        const char *digits = (const char *)cell.p;
        (void)snprintf(text, sizeof text, "%.4s-%.2s-%.2s", digits, digits + 4, digits + 6);
    }
    if (cell.n >= sizeof text || !span_is_printable(cell) || !read_part(&rest, &p[0]) ||
        !read_part(&rest, &p[1]) || !read_part(&rest, &p[2]) || !is_midnight(rest) || p[2].digits == 0) {
        return not_a_date;
    }
    struct civil c = {.year = p[0].value, .month = p[1].value, .day = p[2].value};
    if (p[0].digits != 4) {
        bool has_name = p[0].digits == 0 || p[1].digits == 0;
        if (p[2].digits % 2 != 0 || p[0].digits + p[1].digits == 0) {
            return not_a_date;
        }
        /* With a short year, 26-12-01 could also begin with the year. */
        bool is_plain =
            p[0].value == p[1].value || p[1].value > MONTHS || (p[0].value > MONTHS && p[2].digits == 4);
        if (!has_name && order == CSV_ORDER_UNKNOWN && !is_plain) {
            return csv_needs_date_order;
        }
        bool is_day_first = has_name                     ? p[1].digits == 0
                            : order == CSV_ORDER_UNKNOWN ? p[0].value > MONTHS
                                                         : order == CSV_ORDER_DMY;
        c = (struct civil){.year = p[2].value + (p[2].digits == 2 ? 2000 : 0),
                           .month = p[is_day_first].value,
                           .day = p[!is_day_first].value};
    }
    (void)snprintf(text, sizeof text, "%04d-%02d-%02d", c.year, c.month, c.day);
    return day_parse(span_str(text), out) == SG_OK ? NULL : not_a_date;
}

bool csv_value_is_like_date(struct span cell)
{
    char text[VALUE_SIZE];
    const char *rest = span_cstr(cell, text, sizeof text);
    struct date_part p[2];
    struct day day;

    if (strpbrk(text, "- ") == NULL) {
        return false;
    }
    if (read_part(&rest, &p[0]) && strspn(rest, "- ") > 0 && read_part(&rest, &p[1]) &&
        (p[0].digits == 0) != (p[1].digits == 0)) {
        return true;
    }
    /* Account numbers have hyphens too, so a date in digits needs a year of this century. */
    size_t size = strlen(text);
    bool has_year = (p[0].digits == 4 && strncmp(text, "20", 2) == 0) ||
                    (size > strlen("-YYYY") && strncmp(text + size - strlen("-YYYY"), "-20", 3) == 0);
    return has_year && (csv_value_date(cell, CSV_ORDER_MDY, &day) == NULL ||
                        csv_value_date(cell, CSV_ORDER_DMY, &day) == NULL);
}

/* --- Routing numbers ------------------------------------------------------------------------ */

/* A routing number begins with its Federal Reserve district and office. Return true if banks use these three digits. */
static bool is_prefix_in_use(const char *digits)
{
    static const char *const offices[DISTRICTS] = {"1",     "12678", "16",  "1234",  "1234567", "1234567",
                                                   "12345", "12346", "126", "12347", "12346",   "12345"};
    int district = (digits[0] - '0') * 10 + (digits[1] - '0');

    district -= district > THRIFT_OFFSET ? THRIFT_OFFSET : 0;
    return district >= 1 && district <= DISTRICTS && strchr(offices[district - 1], digits[2]) != NULL;
}

static bool parse_with_zero(struct span digits, char text[ABA_TEXT_SIZE], struct aba *out)
{
    text[0] = '0';
    (void)span_cstr(digits, text + 1, ABA_TEXT_SIZE - 1);
    return aba_parse(span_str(text), out, NULL) == SG_OK;
}

const char *csv_value_short_aba(struct span digits, struct aba *out)
{
    char text[ABA_TEXT_SIZE];
    struct aba restored;

    CHECK(digits.n == ABA_TEXT_SIZE - 2);
    if (!parse_with_zero(digits, text, &restored)) {
        return "has eight digits, and a leading zero does not make it valid. Enter all nine";
    }
    if (!is_prefix_in_use(text) || is_prefix_in_use(text + 1)) {
        return "has eight digits, and may lack either its leading zero or its check digit. Format the column "
               "as "
               "text, and enter all nine";
    }
    *out = restored;
    return NULL;
}

bool csv_value_is_like_aba(struct span text)
{
    char padded[ABA_TEXT_SIZE];
    struct aba aba;

    return csv_text_digits(text) == text.n &&
           (text.n == ABA_TEXT_SIZE - 1 ||
            (text.n == ABA_TEXT_SIZE - 2 && parse_with_zero(text, padded, &aba)));
}
