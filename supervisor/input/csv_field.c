#include "supervisor/input/csv_field.h"

#include <ctype.h>
#include <string.h>

#include "shard/ach/rules/validate.h"
#include "supervisor/input/csv_text.h"

#define DIGITS "0123456789"
#define ABA_DIGITS (ABA_TEXT_SIZE - 1)
#define SPREADSHEET_DIGITS \
    15 /* A spreadsheet keeps so many digits of a number, and makes the others zeros. */
#define AS_TEXT "Format the column as text, and enter the number again"

bool csv_field_is_input(const struct transfer_field_info *f)
{
    return f != NULL && f->is_input && f->type != FIELD_TYPE_JSON;
}

const char *csv_note_text(enum csv_note note)
{
    switch (note) {
    case CSV_NOTE_ZERO:
        return "the routing number's leading zero was restored. Check that the account number has not lost "
               "any, because those cannot be restored";
    case CSV_NOTE_ACCENTS:
        return "accented letters or typographic signs were replaced with plain ones";
    case CSV_NOTE_CUT:
        return "the name was shortened to fit";
    case CSV_NOTE_ROUNDED:
        break;
    }
    return "the account number has only zeros after its 15th digit. Check that a spreadsheet has not rounded "
           "it";
}

/* "1.23457E+11" or "1E+11". "12E34" may be a real account number. */
static bool is_scientific(const char *text)
{
    size_t mantissa = strspn(text, DIGITS ".,");
    if (mantissa == 0 || toupper((unsigned char)text[mantissa]) != 'E') {
        return false;
    }
    const char *exponent = text + mantissa + 1;
    bool has_sign = *exponent == '+';
    size_t digits = strspn(exponent + has_sign, DIGITS);
    return digits > 0 && exponent[has_sign + digits] == '\0' && (has_sign || strspn(text, DIGITS) < mantissa);
}

static const char *account_fault(const char *text, unsigned *notes)
{
    size_t n = strlen(text);

    if (strchr(text, '*') != NULL || strspn(text, "xX") >= 3) {
        return "is masked. Export the file with full account numbers";
    }
    if (strpbrk(text, DIGITS) == NULL) {
        return "has no digits. Enter the account number";
    }
    if (strpbrk(text, ".,$/'\"=%:()+") != NULL || text[0] == '-' || csv_value_is_like_date(span_str(text))) {
        return "is formatted as a number, a date or a formula. " AS_TEXT;
    }
    if (strspn(text, "0") == n) {
        return "is zero, which a formula shows for an empty cell. Enter the account number";
    }
    if (n > SPREADSHEET_DIGITS && strspn(text, DIGITS) == n && text[0] != '0' &&
        strspn(text + SPREADSHEET_DIGITS, "0") == n - SPREADSHEET_DIGITS) {
        *notes |= CSV_NOTE_ROUNDED;
    }
    return NULL;
}

static const char *read_text(const struct transfer_field_info *f, char *text, struct arena *a,
                             struct span *out, unsigned *notes)
{
    bool is_words = f->field == FIELD_NAME || f->field == FIELD_ENTRY_DESCRIPTION ||
                    f->field == FIELD_ADDENDA || f->field == FIELD_TERMINAL_CITY;

    for (char *p = text; is_words && (p = strpbrk(p, "\n\t")) != NULL;) {
        *p = ' ';
    }
    *out = span_str(text);
    if (is_words && !span_is_printable(*out)) {
        if (!csv_text_to_ascii(span_str(text), a, out)) {
            return "has a character that cannot be written in ASCII. Replace it, or save the file as CSV "
                   "UTF-8";
        }
        *notes |= CSV_NOTE_ACCENTS;
    }
    return f->field == FIELD_ACCOUNT ? account_fault(text, notes) : NULL;
}

static const char *read_aba(const char *text, struct arena *a, struct aba *out, unsigned *notes)
{
    const char *why = "";

    if (strlen(text) == ABA_DIGITS - 1 && strspn(text, DIGITS) == ABA_DIGITS - 1) {
        why = csv_value_short_aba(span_str(text), out);
        *notes |= why == NULL ? CSV_NOTE_ZERO : 0;
        return why;
    }
    return aba_parse(span_str(text), out, &why) == SG_OK ? NULL : arena_printf(a, "is invalid: %s", why);
}

static const char *read_choice(const struct transfer_field_info *f, struct span cell, struct arena *a,
                               struct transfer *t)
{
    static const struct {
        const char *choice, *spellings;
    } short_forms[] = {{"credit", "c cr"},       {"debit", "d dr"},
                       {"checking", "c chk ck"}, {"savings", "s sav sv saving"},
                       {"R", "recurring"},       {"S", "single"}};
    struct span found = SPAN_NONE;
    const char *choice;

    for (size_t i = 0; (choice = transfer_field_choice(f, i)) != NULL; i++) {
        bool is_meant = csv_text_is_among(cell, choice);
        for (size_t k = 0; k < sizeof short_forms / sizeof short_forms[0]; k++) {
            is_meant |= strcmp(short_forms[k].choice, choice) == 0 &&
                        csv_text_is_among(cell, short_forms[k].spellings);
        }
        found = is_meant ? span_str(choice) : found;
    }
    if (found.n == 0) {
        const char *why = arena_printf(a, "must be one of %s", transfer_field_choice(f, 0));
        for (size_t i = 1; (choice = transfer_field_choice(f, i)) != NULL; i++) {
            why = arena_printf(a, "%s, %s", why, choice);
        }
        return why;
    }
    if (f->type == FIELD_TYPE_SEC) {
        t->sec = sec_parse(found);
    } else if (f->type == FIELD_TYPE_SIDE) {
        t->side = side_parse(found);
    } else if (f->type == FIELD_TYPE_ACCOUNT_TYPE) {
        t->account_type = account_type_parse(found);
    } else {
        t->payment_type = (char)found.p[0];
    }
    return NULL;
}

const char *csv_field_read(const struct transfer_field_info *f, struct span cell,
                           const struct csv_style *style, struct arena *a, struct transfer *t,
                           unsigned *notes)
{
    char *text = arena_cstr(a, cell);
    void *at = transfer_field_at(f, t);

    if (strspn(text, "#") >= 3 ||
        csv_text_is_among(cell, "#N/A #REF! #VALUE! #NAME? #DIV/0! #NUM! #NULL! #SPILL!")) {
        return "is a spreadsheet's error value. Correct the cell, and save the file again";
    }
    if (csv_text_is_among(cell, "\" '' \xe2\x80\x9c \xe2\x80\x9d \xe3\x80\x83")) {
        return "is a ditto mark. Write the value in full";
    }
    if (is_scientific(text)) {
        return "is in scientific notation, so digits may be lost. " AS_TEXT;
    }
    switch (f->type) {
    case FIELD_TYPE_TEXT:
        return read_text(f, text, a, at, notes);
    case FIELD_TYPE_TEXTS:
        t->addenda = arena_alloc(a, sizeof *t->addenda);
        t->addenda_count = 1;
        return read_text(f, text, a, t->addenda, notes);
    case FIELD_TYPE_ABA:
        return read_aba(text, a, at, notes);
    case FIELD_TYPE_DAY:
        return csv_value_date(cell, style->date_order, at);
    case FIELD_TYPE_CENTS:
        return csv_value_amount(cell, style->unit, style->may_have_decimal_comma, at);
    case FIELD_TYPE_FLAG:
        *(bool *)at = csv_text_is_among(cell, "true yes y 1");
        return *(bool *)at || csv_text_is_among(cell, "false no n 0") ? NULL : "must be yes or no";
    case FIELD_TYPE_SEC:
    case FIELD_TYPE_SIDE:
    case FIELD_TYPE_ACCOUNT_TYPE:
    case FIELD_TYPE_PAYMENT_TYPE:
        return read_choice(f, cell, a, t);
    case FIELD_TYPE_JSON:
    case FIELD_TYPE_BYTES:
    case FIELD_TYPE_U32:
    case FIELD_TYPE_U64:
        break;
    }
    check_failed(__FILE__, __LINE__,
                 "a field without a CSV form has a column. This is a bug; please report it");
}

bool csv_field_read_code(struct span cell, struct transfer *t)
{
    unsigned code =
        cell.n == 2 && csv_text_digits(cell) == 2 ? (cell.p[0] - (unsigned)'0') * 10 + cell.p[1] - '0' : 0;
    struct transfer meant = *t;

    for (unsigned i = 0; code != 0 && i < ACCOUNT_TYPES * SIDES * 2; i++) {
        meant.account_type = (enum account_type)(i / 2 / SIDES);
        meant.side = (enum side)(i / 2 % SIDES);
        meant.prenote = i % 2 != 0;
        if (ach_transaction_code(&meant) == code) {
            *t = meant;
            return true;
        }
    }
    return false;
}
