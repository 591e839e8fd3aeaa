/* CSV files as people save them: each gives the same payments as the clean file, or is refused with its cause. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <string.h>

#include "shard/ach/import/intake.h"
#include "shard/ach/rules/validate.h"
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

/* The clean file with one more column. */
#define EXTRA(header, first, second) HEAD "," header "\n" JOSE "," first "\n" MARA "," second "\n"
/* A file without dates, whose rows may leave out the columns after the amount. */
#define BRIEF(headers) "Name,ABA,Account,Amount" headers "\n"
#define BOB "Bob Ray,071000013,555,"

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
    {"a harmless status", EXTRA("Status", "Approved", ""), "columns ignored: F (Status)"},
    {"dollars as the currency", EXTRA("Currency", "USD", "$"), "columns ignored"},
    {"a method that is ACH", EXTRA("Pay Method", "Direct Deposit", "ACH"), "columns ignored"},
    {"flags that are not set", EXTRA("Void", "No", "FALSE"), "columns ignored"},
    {"another date beside the pay date", EXTRA("Date", "2026-11-20", "2026-11-20"), "columns ignored"},
    {"a ledger account", EXTRA("GL Account", "6000", "6010"), "columns ignored"},
    {"the same account twice", EXTRA("Bank Acct #", "00123456", "55501234"), "columns ignored"},
    {"the sender's bank", EXTRA("Funding ABA", "231380104", "231380104"), "columns ignored"},
    {"an unused second deposit", EXTRA("Amount 2", "0.00", "-"), "columns ignored"},
    {"a side that agrees", EXTRA("Kind", "Credit", "credit"), "columns ignored"},
    {"a note about a voided check", EXTRA("Notes", "voided check on file", ""), "columns ignored"},
    {"columns to ignore", EXTRA("Status,Type,Tran Code", "Void,Hourly,7", "Paid,Salary,9"),
     "F (Status), G (Type), H (Tran Code)", .columns = "ignore=status,ignore=Type,ignore=Tran Code"},
    {"a label in an ignored column", EXTRA("Level", "Total", "Total"), "columns ignored",
     .columns = "ignore=Level"},
    {"a chosen account column", EXTRA("Old Acct", "1", "2"), "columns ignored",
     .columns = "account=Account Number"},
    {"a transaction code", EXTRA("Transaction Code", "22", "")},
    {"an address of several lines", EXTRA("Address", "\"1 Elm St, Apt 2\nSalem, OR\"", ""),
     "columns ignored"},
    {"a ditto mark as a spreadsheet saves it", EXTRA("Notes", "new", "\"\"\"\""), "columns ignored"},
    {"the sender's account in a title", "Routing 231380104 account 1234 on 2026-12-01\n" CLEAN, "remarks: 1"},
    {"a footer with numbers", CLEAN "\"Printed December 1, 2026, 10:15, page 1\"\n", "remarks: 4"},
    {"subtotals",
     HEAD "\n" JOSE "\nSales Total,,,1234.50,\n" MARA "\nTotal for Mara,,,80.00,\nSum,,,1314.50,\n",
     "remarks: 3, 5, 6"},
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
    {"a split amount in place of a memo", BRIEF(",Memo") BOB "$1,234.50\n",
     "row 2, column D (Amount): the amount seems to be split"},
    {"split whole dollars", BRIEF(",Memo") BOB "$12,000\n", "seems to be split"},
    {"a split amount with its currency", BRIEF(",Memo,Dept") BOB "1,234 USD\n", "seems to be split",
     .unit = "dollars"},
    {"split decimals", BRIEF("") BOB "1234,50\n", "seems to be split", .unit = "dollars"},
    {"a split before the amount", "Name,ABA,Account,Gross,Net Pay,Memo\n" BOB "1,200.00,950.00\n",
     "row 2, column D (Gross): the amount seems to be split"},
    {"ditto marks in the last column", EXTRA("Notes", "\"", "\""),
     "row 2, column F (Notes): the quoted cell seems to contain the next rows"},
    {"ditto marks in the first column", BRIEF("") "\",091000019,1,1.00\n\",091000019,2,2.00\n",
     "row 2, column A (Name): the quoted"},
    {"ditto marks in short rows", "Name,Amount,Notes,ABA,Account\nJo,1.00,\"\nAl,2.00,\",091000019,2\n",
     "contain the next rows"},
    {"stray quotes around a short row", BRIEF(",A,B,C,D") BOB "1.00,,,\"x\n" BOB "2.00\",\n",
     "contain the next rows"},
    {"stray quotes around a row without a bank", BRIEF(",Memo") BOB "1.00,\"x\nAl,,,2.00,y\"\n",
     "contain the next rows"},
    {"a second table",
     CLEAN "Name,Account Number,Routing Number,Amount,Pay Date\nBob Ray,071000013,091000019,5.00,\n",
     "row 4, column A (Name): this header differs from the first one"},
    {"a minus sign at the end", AMOUNT("1234.50-"), "is negative"},
    {"a first group of four digits", AMOUNT("\"1234,567.50\""), "is not an amount"},
    {"thousands or a decimal comma", "Name;ABA;Account;Amount\nJo;091000019;1;1,234\n",
     "could have thousands or three decimal places", .unit = "dollars"},
    {"January 12 or December 1", DATE("1/12/2026"), "could have the month or the day first"},
    {"a file that is cut off in a name", CLEAN "Bob",
     "row 4, column B (Routing Number): the row has fewer cells"},
    {"a split of six digits", BRIEF(",Memo") BOB "$123,456.00\n", "seems to be split"},
    {"neither yes nor no", EXTRA("Hold", "maybe", ""), "hold must be yes or no"},
    {"two originating banks",
     "Name,ABA,Account,Amount,routing_number\n" BOB "5.00,121000248\n" BOB "6.00,231380104\n",
     "row 3, column E (routing_number): routing_number differs from the first payment's"},
    {"one ditto mark", EXTRA("Notes", "\"", ""), "does not close it"},
    {"a ditto mark for a name", NAME("\"\"\"\""), "row 2, column A (Name): name is a ditto mark"},
    {"a total that was filled down", CLEAN "Total,071000013,55501234,1314.50,2026-12-01\n",
     "row 4, column D (Amount): this looks like a total"},
    {"a wrong total with its own account", CLEAN "Grand Total:,091000019,7,5.00,\n", "looks like a total"},
    {"a subtotal that was filled down", CLEAN "Mara Quill Total,071000013,55501234,80.00,\n",
     "looks like a total"},
    {"a total that was sorted to the top", NAME("TOTAL"),
     "row 2, column D (Amount): this looks like a total"},
    {"a total that was counted up", CLEAN "Sales Total,071000013,55501235,1314.50,\n", "looks like a total"},
    {"a filled total without a label", CLEAN "Mara Quill,071000013,55501234,1314.50,\n",
     "looks like a total"},
    {"a payee like a total, without a bank", BRIEF("") BOB "5.00\nTotal Wine,,,5.00\n",
     "row 3, column B (ABA): rdfi"},
    {"a quoted row", CLEAN "\"" BOB "12.00,2026-12-01\"\n",
     "row 4, column A (Name): the cell seems to hold a whole payment"},
    {"a quoted row in a sheet", CLEAN "\"" BOB "12.00\",,,,\n", "hold a whole payment"},
    {"a quoted row above the header", "\"" JOSE "\"\n" HEAD "\n" MARA "\n",
     "row 1, column A (Name): the cell seems"},
    {"a row with semicolons", CLEAN "Bob Ray;71000013;555;12.00\n", "hold a whole payment"},
    {"a row with tabs", CLEAN "Bob Ray\t071000013\t555\t12.00\n", "hold a whole payment"},
    {"a row with spaces", CLEAN "Bob Ray  071000013  555  12.00\n", "hold a whole payment"},
    {"a row that is commented out", NAME("#Jose Munoz"),
     "row 2, column A (Name): the row seems to be commented out"},
    {"an unknown transaction code", EXTRA("Tran Code", "22", "26"),
     "row 3, column F (Tran Code): this is not a transaction code"},
    {"a code against the side", EXTRA("Tran Code,Side", "27,credit", "22,credit"),
     "contradicts the row's side"},
    {"a code against the account type", EXTRA("Tran Code,Type", "22,savings", ","),
     "contradicts the row's side"},
    {"a code against a prenote", EXTRA("Tran Code,Prenote", "22,yes", ","), "contradicts the row's side"},
    {"a prenote code with an amount", EXTRA("Tran Code", "23", "22"), "row 2, column D (Amount)"},
    {"two transaction codes", EXTRA("Tran Code,TC", "22,22", "22,22"), "could both be the transaction code"},
    {"a check date", BRIEF(",Check Date") BOB "5.00,2027-01-15\n",
     "row 2, column E (Check Date): this could be the payment's effective_date, but the column is not read. "
     "Read it with "
     "--columns \"effective_date=Check Date\", or ignore the column with --columns \"ignore=Check Date\""},
    {"a plain date", BRIEF(",DATE") BOB "5.00,1/2/27\n", "could be the payment's effective_date"},
    {"a void row", EXTRA("Status", "Approved", "Void"),
     "row 3, column F (Status): this may mean that the row must not be paid"},
    {"an unknown status", EXTRA("Payment Status", "Sent", ""), "must not be paid"},
    {"void under any header", EXTRA("Notes", "** VOID **", ""), "must not be paid"},
    {"void under no header", EXTRA("", "Do not pay", ""), "after giving it a header"},
    {"a flag to skip", EXTRA("Skip?", "", "x"), "must not be paid"},
    {"a row that is not approved", EXTRA("Approved", "Y", "N"), "row 3, column F (Approved)"},
    {"a currency column", EXTRA("Currency", "CAD", "USD"), "the currency is not USD"},
    {"a paper check", EXTRA("Payment Method", "ACH", "Check"), "the payment method is not ACH"},
    {"a second account", EXTRA("Bank Acct #", "777", "778"), "could be the payment's account,"},
    {"a second bank", EXTRA("Payee Routing", "121000248", ""), "could be the payment's rdfi"},
    {"a second amount", EXTRA("Amt to Send", "5.00", ""), "could be the payment's amount"},
    {"a split deposit", EXTRA("Amount 2", "5.00", ""), "could be the payment's amount",
     .columns = "amount=Amount"},
    {"a side in short", EXTRA("Debit or Credit", "C", "D"),
     "row 3, column F (Debit or Credit): this could be the payment's side"},
    {"a side under any header", EXTRA("Kind", "Debit", ""), "could be the payment's side"},
    {"an account type under any header", EXTRA("Kind", "Savings", ""), "could be the payment's account_type"},
    {"a prenote flag", EXTRA("Is Pre-note", "N", "Y"), "row 3, column F (Is Pre-note)"},
    {"a hold flag", EXTRA("On Hold", "Y", ""), "could be the payment's hold"},
    {"another entry class", EXTRA("Entry Class", "CCD", ""), "could be the payment's sec"},
    {"a lost check digit", RDFI("12100024"),
     "rdfi has eight digits, and may lack either its leading zero or its check digit"},
    {"eight digits that fit two banks", RDFI("31100209"), "may lack either"},
    {"eight digits that fit no bank", RDFI("99000011"), "may lack either"},
    {"an account as a day and month", ACCOUNT("12-Mar"),
     "row 2, column C (Account Number): account is formatted as a number, a date"},
    {"an account as a month and year", ACCOUNT("Mar-45"), "a date"},
    {"an account as an ISO date", ACCOUNT("2026-03-12"), "a date"},
    {"an account as a date in digits", ACCOUNT("3-12-2026"), "a date"},
    {"an account as a time", ACCOUNT("12:30"), "a date"},
    {"an account as a difference", ACCOUNT("-4444"), "a formula"},
    {"an account from an empty cell", ACCOUNT("0"), "account is zero"},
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
    size_t wrong = 0;
    (void)state;
    for (size_t i = 0; i < ROWS(refused); i++) {
        struct parsed p;
        parse(&p, &refused[i]);
        if (strstr(error_of(&p), refused[i].says) == NULL) {
            print_error("%s: the error is '%s'\n", refused[i].what, error_of(&p));
            wrong++;
        }
        release(&p);
    }
    assert_int_equal(wrong, 0);
}

static void test_rows_have_their_values(void **state)
{
    static const struct {
        const char *text;
        const char *last; /* The last payment's transaction code, bank, account and cents. */
        const char *columns, *unit;
    } files[] = {
        {BRIEF(",Transaction Code") BOB "5.00,27\n", "27 71000013 555 500"},
        {BRIEF(",Transaction Code") BOB "5.00,32\n", "32 71000013 555 500"},
        {BRIEF(",Transaction Code") BOB "0.00,38\n", "38 71000013 555 0"},
        {BRIEF(",Dr/Cr,Type") BOB "5.00,DR,S\n", "37 71000013 555 500"},
        {BRIEF(",Memo") BOB "\"$1,234.50\"\n", "22 71000013 555 123450"},
        {BRIEF("") BOB "12045.07\n", "22 71000013 555 1204507"},
        {BRIEF(",Dept") BOB "80.00,101\n", "22 71000013 555 8000"},
        {BRIEF(",Hours") BOB "$80,40\n", "22 71000013 555 8000"},
        {BRIEF(",Dept") BOB "500,101\n", "22 71000013 555 500", .unit = "cents"},
        {"Name,ABA,Account,Hours,Amount,Tax\n" BOB "40,950.00,100.00\n", "22 71000013 555 95000"},
        {BRIEF(",Hire Date") BOB "5.00,2020-01-06\n", "22 71000013 555 500"},
        {BRIEF(",Date") BOB "5.00,2020-01-06\n", "22 71000013 555 500", .columns = "effective_date="},
        {BRIEF("") BOB "5.00\nTotal Wine,091000019,7,5.00\n", "22 91000019 7 500"},
        {BRIEF("") "Total Wine,091000019,7,5.00\nTotal Wine,091000019,7,6.00\n", "22 91000019 7 600"},
        {BRIEF("") BOB "5.00\n" BOB "5.00\n", "22 71000013 555 500"},
        {BRIEF(",Side") BOB "5.00,c\n" BOB "6.00,c\nOffset to total,091000019,7,11.00,d\n",
         "27 91000019 7 1100"},
        {BRIEF("") "#1 Auto,091000019,7,5.00\n", "22 91000019 7 500"},
        {BRIEF("") "Jo,21000021,7,5.00\n", "22 21000021 7 500"},
        {BRIEF("") "Jo,61100606,7,5.00\n", "22 61100606 7 500"},
        {BRIEF("") "Jo,091000019,12-3456-7,5.00\n", "22 91000019 12-3456-7 500"},
        {BRIEF("") "Jo,091000019,10-11-12,5.00\n", "22 91000019 10-11-12 500"},
        {BRIEF("") "Jo,091000019,12MAR34,5.00\n", "22 91000019 12MAR34 500"},
    };
    (void)state;

    for (size_t i = 0; i < ROWS(files); i++) {
        struct parsed p;
        parse(&p,
              &(struct variant){.text = files[i].text, .columns = files[i].columns, .unit = files[i].unit});
        assert_string_equal(error_of(&p), "");
        assert_null(p.file.skipped);
        const struct transfer *t = &p.all.list.items[p.all.list.count - 1].transfer;
        assert_string_equal(arena_printf(&p.arena, "%u %u " SPAN_FMT " %lld", ach_transaction_code(t),
                                         t->rdfi.n, SPAN_ARG(t->account), (long long)t->amount.n),
                            files[i].last);
        release(&p);
    }
}

static void test_defaults_that_differ_from_a_payroll(void **state)
{
    struct csv_options o = options_of(&same[0]);
    struct parsed p;
    (void)state;

    o.defaults = span_str("originator=acme,sec=PPD,entry_description=DUES,rdfi=091000019");
    parse_with(&p, span_str("Name,Account,Amount,Tran Code\nJo,1,5.00,37\nAl,2,6.00,22\n"), &o);
    assert_string_equal(error_of(&p), "");
    assert_int_equal(p.file.debit.n, 500);
    assert_int_equal(p.file.credit.n, 600);
    release(&p);
    parse_with(&p, span_str("Name,Account,Amount,Tran Code\nJo,1,5.00,37\nAl;2;6.00;22\n"), &o);
    assert_non_null(strstr(error_of(&p), "row 3, column A (Name): the cell seems to hold a whole payment"));
    release(&p);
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
        cmocka_unit_test(test_rows_have_their_values),
        cmocka_unit_test(test_defaults_that_differ_from_a_payroll),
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
