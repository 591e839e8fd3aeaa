/* CSV files as people save them: each gives the same payments as the clean file, or is refused with its cause. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <string.h>

#include "shard/ach/import/intake.h"
#include "supervisor/input/csv_submission.h"

#define ROWS(array) (sizeof(array) / sizeof((array)[0]))
#define SHARD 231380104u
#define DEFAULTS "originator=acme,sec=PPD,entry_description=PAYROLL,side=credit,account_type=checking"

#define HEAD "Name,Routing Number,Account Number,Amount,Pay Date"
#define JOSE "Jose Munoz,091000019,00123456,1234.50,2026-12-01"
#define MARA "Mara Quill,071000013,55501234,80.00,2026-12-01"
#define CLEAN HEAD "\n" JOSE "\n" MARA "\n"
/* The clean file with one cell of its first payment replaced. */
#define FIRST(row) HEAD "\n" row "\n" MARA "\n"
#define NAME(cell) FIRST(cell ",091000019,00123456,1234.50,2026-12-01")
#define RDFI(cell) FIRST("Jose Munoz," cell ",00123456,1234.50,2026-12-01")
#define ACCOUNT(cell) FIRST("Jose Munoz,091000019," cell ",1234.50,2026-12-01")
#define AMOUNT(cell) FIRST("Jose Munoz,091000019,00123456," cell ",2026-12-01")
#define DATE(cell) FIRST("Jose Munoz,091000019,00123456,1234.50," cell)
/* The clean file with another header and other amounts. */
#define AMOUNTS(header, first, second)                                                             \
    "Name,Routing Number,Account Number," header ",Pay Date\nJose Munoz,091000019,00123456," first \
    ",2026-12-01\nMara Quill,071000013,55501234," second ",2026-12-01\n"

struct variant {
    const char *what;
    const char *text;
    const char *says; /* Part of a note or an error. NULL: there is none. */
    const char *columns, *unit, *date_order;
};

static const struct variant same[] = {
    {"the clean file", CLEAN},
    {"CRLF", HEAD "\r\n" JOSE "\r\n" MARA "\r\n"},
    {"CR", HEAD "\r" JOSE "\r" MARA "\r"},
    {"CR CR LF", HEAD "\r\r\n" JOSE "\r\r\n" MARA "\r\r\n"},
    {"no last line ending", HEAD "\n" JOSE "\n" MARA},
    {"a byte order mark", "\xef\xbb\xbf" CLEAN},
    {"Ctrl-Z", CLEAN "\x1a"},
    {"empty rows", "\n" HEAD "\n\n" JOSE "\n,,,,\n" MARA "\n \n\n"},
    {"empty columns", "," HEAD ",,\n," JOSE ",,\n," MARA ",,\n"},
    {"semicolons and decimal commas",
     "Name;Routing Number;Account Number;Amount;Pay Date\nJose Munoz;091000019;00123456;1.234,50;2026-12-01\n"
     "Mara Quill;071000013;55501234;80,00;2026-12-01\n"},
    {"tabs",
     "Name\tRouting Number\tAccount Number\tAmount\tPay Date\nJose Munoz\t091000019\t00123456\t$1,234.50\t"
     "2026-12-01\nMara Quill\t071000013\t55501234\t$80.00\t2026-12-01\n"},
    {"a sep= line", "sep=,\n" CLEAN},
    {"quotes", FIRST("\"Jose Munoz\",\"091000019\",\"00123456\",\"1234.50\",\"2026-12-01\"")},
    {"spaces", FIRST(" Jose Munoz , 091000019 , 00123456 , 1234.50 , 2026-12-01 ")},
    {"headers in capitals", "NAME,ROUTING_NUMBER,ACCOUNT,AMOUNT,EFFECTIVE DATE\n" JOSE "\n" MARA "\n"},
    {"a payroll's headers", "Employee,ABA,Account #,Net Pay,Payment Date\n" JOSE "\n" MARA "\n"},
    {"another order of columns",
     "amount,name,effective_date,account,rdfi\n1234.50,Jose Munoz,2026-12-01,00123456,"
     "091000019\n80.00,Mara Quill,2026-12-01,55501234,071000013\n"},
    {"a mapping", "Worker,Bank,No.,\"Pay, net\",When\n" JOSE "\n" MARA "\n",
     .columns = "name=worker,rdfi=Bank,account=No.,\"amount=Pay, net\",effective_date=When"},
    {"other columns", HEAD ",Gross Pay\n" JOSE ",2000.00\n" MARA ",99.00\n",
     "columns ignored: F (Gross Pay)"},
    {"title rows", "Acme Anvils, Inc.\nPayroll; December 2026,,,,\n\n" CLEAN, "remarks: 1, 2"},
    {"a total", CLEAN "Total,,,\"$1,314.50\",\n", "remarks: 4"},
    {"a total without a label", CLEAN ",,,1314.50,\n", "remarks: 4"},
    {"a footer", CLEAN "\nExported on December 1\n", "remarks: 5"},
    {"a repeated header", HEAD "\n" JOSE "\n" HEAD "\n" MARA "\n", "remarks: 3"},
    {"a dollar sign and thousands", AMOUNT("\"$1,234.50\"")},
    {"the accounting format", AMOUNT("\" $ 1,234.50 \"")},
    {"a currency code", AMOUNT("1234.50 USD")},
    {"one decimal place", AMOUNT("1234.5")},
    {"four decimal places", AMOUNT("1234.5000")},
    {"whole dollars by option", AMOUNTS("Amount", "1234.5", "80"), .unit = "dollars"},
    {"whole dollars by header", AMOUNTS("Amount ($)", "1234.5", "80")},
    {"cents by option", AMOUNTS("Amount", "123450", "8000"), .unit = "cents"},
    {"cents by header", AMOUNTS("amount_cents", "123450", "8000")},
    {"a lost leading zero", RDFI("91000019"), "leading zero was restored"},
    {"an apostrophe that keeps zeros", ACCOUNT("'00123456")},
    {"a formula that keeps zeros", ACCOUNT("=\"00123456\"")},
    {"UTF-8 accents", NAME("Jos\xc3\xa9 Mu\xc3\xb1oz"), "replaced with plain ones"},
    {"combining accents", NAME("Jose\xcc\x81 Mun\xcc\x83oz"), "replaced with plain ones"},
    {"Windows-1252 accents", NAME("Jos\xe9 Mu\xf1oz"), "replaced with plain ones"},
    {"a no-break space", NAME("Jose\xc2\xa0Munoz")},
    {"a line break in a cell", NAME("\"Jose\nMunoz\"")},
    {"month first", DATE("12/1/2026"), .date_order = "mdy"},
    {"day first", DATE("01.12.2026"), .date_order = "dmy"},
    {"a month's name", DATE("1-Dec-26")},
    {"a date of eight digits", DATE("20261201")},
    {"a date with midnight", DATE("2026-12-01 00:00:00")},
};

static const struct variant refused[] = {
    {"dollars or cents", AMOUNTS("Amount", "123450", "8000"),
     "row 2, column D (Amount): 123450 could be dollars or cents"},
    {"one whole number", AMOUNTS("Amount", "1234.50", "80"),
     "row 3, column D (Amount): 80 could be dollars or cents"},
    {"dollars called cents", CLEAN, "row 2, column D (Amount): amount is written as dollars",
     .unit = "cents"},
    {"a header against the option", AMOUNTS("Cents", "123450", "8000"), "the header says cents",
     .unit = "dollars"},
    {"an unknown unit", CLEAN, "unit: expected dollars or cents", .unit = "euros"},
    {"thousands or decimals", AMOUNT("1.234"), "could have thousands or three decimal places"},
    {"a fraction of a cent", AMOUNT("1234.505"), "has a fraction of a cent"},
    {"a minus sign", AMOUNT("-1234.50"), "is negative"},
    {"parentheses", AMOUNT("($1234.50)"), "is negative"},
    {"another currency", AMOUNT("1234.50 EUR"), "is not an amount"},
    {"no amount", AMOUNT(""), "row 2, column D (Amount): amount is missing"},
    {"a comma without quotes", AMOUNT("$1,234.50"), "split at a comma"},
    {"a narrow column", AMOUNT("#######"), "error value"},
    {"scientific notation", ACCOUNT("1.23457E+11"),
     "row 2, column C (Account Number): account is in scientific notation"},
    {"scientific notation without a point", ACCOUNT("1E+11"), "scientific notation"},
    {"an account as a number", ACCOUNT("123456.0"), "formatted as a number"},
    {"a masked account", ACCOUNT("****3456"), "is masked"},
    {"eight digits that no zero repairs", RDFI("91000018"), "a leading zero does not make it valid"},
    {"a wrong check digit", RDFI("091000018"), "row 2, column B (Routing Number): rdfi is invalid"},
    {"a long name", NAME("Jose Munoz de la Fuente y Soto"), "use --cut-names"},
    {"another script", NAME("\xe7\x8e\x8b\xe4\xbc\x9f"), "cannot be written in ASCII"},
    {"Macintosh accents", NAME("Jos\x8e Mu\x96oz"), "save the file as CSV UTF-8"},
    {"month or day first", DATE("12/1/2026"), "could have the month or the day first"},
    {"a serial date", DATE("46357"), "is not a date"},
    {"a wrong total", CLEAN "Total,,,1414.50,\n",
     "the total is $1,414.50, but the payments above it add up to $1,314.50"},
    {"a file that is cut off", HEAD "\n" JOSE "\nMara Quill,071000013,555",
     "row 3, column D (Amount): the row has fewer cells"},
    {"a comma in a name", NAME("Munoz, Jose"), "more cells than the header"},
    {"an open quote", NAME("\"Jose Munoz"), "does not close it"},
    {"two stray quotes", HEAD "\n\"" JOSE "\nMara Quill\",071000013,55501234,80.00,2026-12-01\n",
     "contain the next rows"},
    {"a payment above the header", JOSE "\n" HEAD "\n" MARA "\n", "above the header"},
    {"no header", JOSE "\n" MARA "\n", "cannot find the header"},
    {"nothing", "", "cannot find the header"},
    {"only a header", HEAD "\n", "has no payments"},
    {"two amounts", HEAD ",Net Pay\n" JOSE ",1.00\n",
     "columns D (Amount) and F (Net Pay) could both be amount"},
    {"gross pay", AMOUNTS("Gross Pay", "1234.50", "80.00"), "no column for amount"},
    {"a misspelled header", "Name,ABA,Account,Amount,efective_date\n" JOSE "\n",
     "did you mean effective_date?"},
    {"a mapping without its column", CLEAN, "no column has the header 'Net'", .columns = "amount=Net"},
    {"the sender's routing number",
     HEAD ",Their Bank\nJose Munoz,231380104,00123456,1234.50,2026-12-01,091000019\n",
     "column F (Their Bank): this could be the routing number of the receiver's bank"},
    {"a repeated id", "id," HEAD "\n7," JOSE "\n7," MARA "\n",
     "row 3, column A (id): id is the same as in row 2"},
    {"an xlsx workbook", "PK\x03\x04\x14", "Save the sheet as CSV"},
    {"an xls workbook", "\xd0\xcf\x11\xe0\xa1", "Save the sheet as CSV"},
};

struct parsed {
    struct arena arena;
    struct csv_file file;
    struct submission all;
    enum sg_err err;
    char why[CSV_WHY_SIZE];
};

static struct span option(const char *text)
{
    return text == NULL ? SPAN_NONE : span_str(text);
}

static struct csv_options options_of(const struct variant *v)
{
    return (struct csv_options){.columns = option(v->columns),
                                .defaults = span_str(DEFAULTS),
                                .unit = option(v->unit),
                                .date_order = option(v->date_order),
                                .routing_number = {SHARD}};
}

static void parse_with(struct parsed *p, struct span text, const struct csv_options *o)
{
    *p = (struct parsed){.arena = ARENA_INIT};
    p->err = csv_file_read(text, o, &p->arena, &p->file, &p->all.list, p->why);
}

static void parse(struct parsed *p, const struct variant *v)
{
    const struct csv_options o = options_of(v);
    parse_with(p, span_str(v->text), &o);
}

static void release(struct parsed *p)
{
    transfer_list_release(&p->all.list);
    csv_file_release(&p->file);
    arena_release(&p->arena);
}

/* Return the file's error, or the first error of its rows, or "". */
static const char *error_of(struct parsed *p)
{
    for (size_t i = 0; i < p->all.list.count; i++) {
        struct transfer_item item = p->all.list.items[i];
        csv_file_explain(&p->file, item.line, item.field, &item.reason, &item.more_errors, &p->arena);
        if (item.reason.n > 0) {
            return arena_cstr(&p->arena, item.reason);
        }
    }
    return p->err == SG_OK ? "" : p->why;
}

static const char *notes_of(struct parsed *p)
{
    json_t *file = csv_file_json(&p->file);
    const json_t *notes = json_object_get(file, "notes");
    const char *all = "";

    for (size_t i = 0; i < json_array_size(notes); i++) {
        all = arena_printf(&p->arena, "%s%s", all, json_string_value(json_array_get(notes, i)));
    }
    json_decref(file);
    for (size_t i = 0; i < p->all.list.count; i++) {
        all = arena_cstr(&p->arena, csv_file_note(&p->file, i, span_str(all), &p->arena));
    }
    return all;
}

static void assert_clean_payments(const char *what, struct parsed *p)
{
    static const char wanted[] = "231380104 acme PPD PAYROLL Jose Munoz 91000019 00123456 123450 2026-12-01\n"
                                 "231380104 acme PPD PAYROLL Mara Quill 71000013 55501234 8000 2026-12-01\n";
    const char *found = error_of(p);
    char day[DAY_TEXT_SIZE];

    for (size_t i = 0; i < p->all.list.count; i++) {
        const struct transfer *t = &p->all.list.items[i].transfer;
        found = arena_printf(&p->arena,
                             "%s%u " SPAN_FMT " %s " SPAN_FMT " " SPAN_FMT " %u " SPAN_FMT " %lld %s\n",
                             found, t->routing_number.n, SPAN_ARG(t->originator), sec_name(t->sec),
                             SPAN_ARG(t->entry_description), SPAN_ARG(t->name), t->rdfi.n,
                             SPAN_ARG(t->account), (long long)t->amount.n, day_text(t->effective_date, day));
    }
    if (strcmp(found, wanted) != 0) {
        fail_msg("%s: %s", what, found);
    }
    assert_int_equal(p->file.credit.n, 131450);
    assert_int_equal(p->file.debit.n, 0);
}

static void test_variants_give_the_same_payments(void **state)
{
    (void)state;
    for (size_t i = 0; i < ROWS(same); i++) {
        const struct csv_options plain = {.columns = option(same[i].columns)};
        struct parsed p;
        parse(&p, &same[i]);
        assert_clean_payments(same[i].what, &p);
        const char *notes = notes_of(&p);
        if (same[i].says == NULL ? notes[0] != '\0' : strstr(notes, same[i].says) == NULL) {
            fail_msg("%s: the notes are '%s'", same[i].what, notes);
        }
        assert_true(csv_file_is_csv("-", span_str(same[i].text), &plain));
        release(&p);
    }
}

static void test_variants_are_refused_with_their_cause(void **state)
{
    (void)state;
    for (size_t i = 0; i < ROWS(refused); i++) {
        struct parsed p;
        parse(&p, &refused[i]);
        if (strstr(error_of(&p), refused[i].says) == NULL) {
            fail_msg("%s: the error is '%s'", refused[i].what, error_of(&p));
        }
        release(&p);
    }
}

static void test_wide_encodings(void **state)
{
    static const struct {
        size_t size, low_at;
        bool has_mark;
    } forms[] = {{2, 0, true}, {2, 1, true}, {2, 0, false}, {2, 1, false}, {4, 0, true}};
    const struct csv_options o = options_of(&same[0]);
    (void)state;

    for (size_t i = 0; i < ROWS(forms); i++) {
        struct bytes text = BYTES_NONE;
        struct parsed p;
        for (const char *c = &("\xff" NAME("Jos\xe9 Mu\xf1oz"))[!forms[i].has_mark]; *c != '\0'; c++) {
            uint8_t unit[4] = {0};
            unit[forms[i].low_at] = (uint8_t)*c;
            unit[1 - forms[i].low_at] = *c == '\xff' ? 0xfe : 0;
            bytes_append(&text, unit, forms[i].size);
        }
        parse_with(&p, span_bytes(&text), &o);
        if (forms[i].size == 2) {
            assert_clean_payments("UTF-16", &p);
        } else {
            assert_non_null(strstr(error_of(&p), "UTF-32"));
        }
        release(&p);
        bytes_release(&text);
    }
}

static void test_a_long_name_is_cut_by_setting(void **state)
{
    struct csv_options o = options_of(&same[0]);
    struct parsed p;
    (void)state;

    o.cuts_names = true;
    parse_with(&p, span_str(NAME("Jose Munoz de la Fuente y Soto")), &o);
    assert_string_equal(error_of(&p), "");
    assert_true(span_is(p.all.list.items[0].transfer.name, "Jose Munoz de la Fuent"));
    assert_string_equal(notes_of(&p), "the name was shortened to fit");
    release(&p);
}

static void test_ids_follow_the_text_and_fingerprints_the_payments(void **state)
{
    static const struct {
        const char *text;
        bool has_same_ids, has_same_fingerprint;
    } exports[] = {
        {CLEAN, true, true},
        {"\xef\xbb\xbf" HEAD "\r\n" JOSE "\r\n" MARA "\r\n", true, true},
        {"Exported at 10:15\n" CLEAN, false, true},
        {HEAD "\n" MARA "\n" JOSE "\n", false, true},
        {NAME("JOSE MUNOZ"), false, true},
        {AMOUNT("1234.51"), false, false},
        {HEAD "\n" JOSE "\nMara Quill,071000013,55501234,80.00,2026-12-15\n", false, false},
    };
    struct parsed first;
    (void)state;

    parse(&first, &same[0]);
    const struct transfer *original = &first.all.list.items[0].transfer;
    assert_true(ach_intake_is_csv(span_str(first.file.id)));
    assert_true(
        span_is(first.all.list.items[1].transfer.id, arena_printf(&first.arena, "%s-2", first.file.id)));
    assert_true(fingerprint_in(original, FINGERPRINT_BATCH_KEY).n > 0);
    for (size_t i = 0; i < ROWS(exports); i++) {
        struct parsed p;
        parse(&p, &(struct variant){.text = exports[i].text});
        const struct transfer *t = &p.all.list.items[0].transfer;
        assert_int_equal(span_eq(t->id, original->id), exports[i].has_same_ids);
        assert_int_equal(span_eq(fingerprint_in(t, FINGERPRINT_BATCH_KEY),
                                 fingerprint_in(original, FINGERPRINT_BATCH_KEY)),
                         exports[i].has_same_fingerprint);
        release(&p);
    }
    release(&first);
}

static void test_an_unattended_file_needs_ids_or_dates(void **state)
{
    struct csv_options o = options_of(&same[0]);
    struct parsed p;
    (void)state;

    parse_with(&p, span_str(DATE("")), &o);
    assert_non_null(strstr(notes_of(&p), "without an effective_date"));
    release(&p);
    o.is_unattended = true;
    parse_with(&p, span_str(DATE("")), &o);
    assert_non_null(strstr(error_of(&p), "row 2: the payment has neither an id nor an effective_date"));
    release(&p);
    parse_with(&p, span_str("id,name,aba,account,amount\np-1,Jose Munoz,091000019,1,2.50\n"), &o);
    assert_string_equal(error_of(&p), "");
    assert_true(span_is(p.all.list.items[0].transfer.id, "p-1"));
    release(&p);
}

static void test_too_many_payments(void **state)
{
    struct csv_options o = options_of(&same[0]);
    struct parsed p;
    (void)state;

    o.payments_max = 1;
    parse_with(&p, span_str(CLEAN), &o);
    assert_int_equal(p.err, SG_TOOBIG);
    assert_int_equal(p.all.list.count, 0);
    release(&p);
}

static void test_json_is_not_csv(void **state)
{
    const struct csv_options o = {.cuts_names = false};
    (void)state;

    assert_false(csv_file_is_csv("a.csv", span_str("{\"name\":\"x\",\"amount\":1,\"account\":\"2\"}\n"), &o));
    assert_false(csv_file_is_csv("a.json", span_str("not json\n"), &o));
    assert_true(csv_file_is_csv("A.CSV", span_str(JOSE "\n"), &o));
    assert_true(csv_file_is_csv("a.xlsx", span_str("PK\x03\x04"), &o));
}

static void test_a_file_goes_on_only_if_every_row_is_valid(void **state)
{
    static const struct {
        enum verdict second, first_becomes;
    } cases[] = {{VALID, VALID},
                 {FOLDED, VALID},
                 {REJECTED, REJECTED},
                 {UNAVAILABLE, UNAVAILABLE},
                 {REFUSED, REFUSED}};
    (void)state;

    for (size_t i = 0; i < ROWS(cases); i++) {
        struct result results[] = {{.verdict = VALID}, {.verdict = cases[i].second}};
        struct parsed p;
        parse(&p, &same[0]);
        p.all.results = results;
        assert_int_equal(csv_submission_goes_on(&p.file, &p.all), cases[i].first_becomes == VALID);
        assert_int_equal(results[0].verdict, cases[i].first_becomes);
        release(&p);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_variants_give_the_same_payments),
        cmocka_unit_test(test_variants_are_refused_with_their_cause),
        cmocka_unit_test(test_wide_encodings),
        cmocka_unit_test(test_a_long_name_is_cut_by_setting),
        cmocka_unit_test(test_ids_follow_the_text_and_fingerprints_the_payments),
        cmocka_unit_test(test_an_unattended_file_needs_ids_or_dates),
        cmocka_unit_test(test_too_many_payments),
        cmocka_unit_test(test_json_is_not_csv),
        cmocka_unit_test(test_a_file_goes_on_only_if_every_row_is_valid),
    };
    hash_init();
    return cmocka_run_group_tests(tests, NULL, NULL);
}
