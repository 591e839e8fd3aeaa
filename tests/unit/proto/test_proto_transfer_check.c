/* What is refused of a transfer, and in which words. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>
#include <cmocka.h>

#include "proto/level.h"
#include "proto/base/limits.h"
#include "proto/transfer_check.h"
#include "tests/support/transfer_sample.h"

/* Each row changes the good transfer and says what must come of it. */
struct row {
    const char *why;
    void (*change)(struct transfer *t);
    const char *fault; /* How the sentence begins; NULL: good. */
};

#define CHANGE(name, code)               \
    static void name(struct transfer *t) \
    {                                    \
        code;                            \
    }

CHANGE(nothing, (void)t)
CHANGE(no_id, t->id = SPAN_NONE)
CHANGE(id_64, t->id = sample_text(64))
CHANGE(id_65, t->id = sample_text(65))
CHANGE(id_newline, t->id = span_str("a\nb"))
CHANGE(id_utf8, t->id = span_str("caf\xc3\xa9"))
CHANGE(id_zero_byte, t->id = span_of("a\0b", 3))
CHANGE(id_inner_space, t->id = span_str("a b"))
CHANGE(id_blank, t->id = span_str("   "))
CHANGE(no_routing_number, t->routing_number.n = 0)
CHANGE(routing_number_digit, t->routing_number.n = 231380105)
CHANGE(routing_number_huge, t->routing_number.n = UINT32_MAX)
CHANGE(no_originator, t->originator = SPAN_NONE)
CHANGE(originator_64, t->originator = sample_text(64))
CHANGE(no_sec, t->sec = SEC_NONE)
CHANGE(foreign_sec, t->sec = SECS_ALL)
CHANGE(no_description, t->entry_description = SPAN_NONE)
CHANGE(description_10, t->entry_description = sample_text(10))
CHANGE(description_11, t->entry_description = sample_text(11))
CHANGE(description_blank, t->entry_description = span_str("     "))
CHANGE(description_zeros, t->entry_description = span_str("0000"))
CHANGE(description_case, t->entry_description = span_str("Payroll "))
CHANGE(description_like_reserved, t->entry_description = span_str("Payroll 7"))
CHANGE(description_reversal, t->entry_description = span_str("REVERSAL"))
CHANGE(no_side, t->side = SIDE_NONE)
CHANGE(foreign_side, t->side = SIDES)
CHANGE(debit, t->side = SIDE_DEBIT)
CHANGE(tel_debit, (t->sec = SEC_TEL, t->side = SIDE_DEBIT))
CHANGE(tel_credit, t->sec = SEC_TEL)
CHANGE(no_account_type, t->account_type = ACCOUNT_NONE)
CHANGE(foreign_account_type, t->account_type = ACCOUNT_TYPES)
CHANGE(loan_credit, t->account_type = ACCOUNT_LOAN)
CHANGE(loan_debit, (t->account_type = ACCOUNT_LOAN, t->side = SIDE_DEBIT))
CHANGE(ledger_debit, (t->account_type = ACCOUNT_LEDGER, t->side = SIDE_DEBIT))
CHANGE(no_rdfi, t->rdfi.n = 0)
CHANGE(rdfi_digit, t->rdfi.n = 21000022)
CHANGE(rdfi_prefix, t->rdfi.n = 990000004)
CHANGE(no_account, t->account = SPAN_NONE)
CHANGE(account_17, t->account = sample_text(17))
CHANGE(account_18, t->account = sample_text(18))
CHANGE(account_space, t->account = span_str("44 10"))
CHANGE(account_34, t->account = span_str(" 1 2 3 4 5 6 7 8 9 0 1 2 3 4 5 6 7"))
CHANGE(account_35, t->account = sample_text(35))
CHANGE(account_tab, t->account = span_str("44\t10"))
CHANGE(amount_0, t->amount.n = 0)
CHANGE(amount_1, t->amount.n = 1)
CHANGE(amount_most, t->amount.n = 9999999999)
CHANGE(amount_eleven_digits, t->amount.n = 10000000000)
CHANGE(amount_negative, t->amount.n = -1)
CHANGE(prenote, (t->prenote = true, t->amount.n = 0))
CHANGE(prenote_amount, t->prenote = true)
CHANGE(no_name, t->name = SPAN_NONE)
CHANGE(name_22, t->name = sample_text(22))
CHANGE(name_23, t->name = sample_text(23))
CHANGE(name_blank, t->name = span_str("  "))
CHANGE(name_zeros, t->name = span_str("000"))
CHANGE(ctx_name_16, (t->sec = SEC_CTX, t->name = sample_text(16)))
CHANGE(ctx_name_17, (t->sec = SEC_CTX, t->name = sample_text(17)))
CHANGE(individual_id_15, t->individual_id = sample_text(15))
CHANGE(individual_id_16, t->individual_id = sample_text(16))
CHANGE(individual_id_control, t->individual_id = span_str("a\x1b"))
CHANGE(discretionary_2, t->discretionary = span_str("A1"))
CHANGE(discretionary_3, t->discretionary = span_str("A12"))
CHANGE(web_s, (t->sec = SEC_WEB, t->side = SIDE_DEBIT, t->payment_type = 'S'))
CHANGE(web_without, (t->sec = SEC_WEB, t->side = SIDE_DEBIT))
CHANGE(web_x, (t->sec = SEC_WEB, t->side = SIDE_DEBIT, t->payment_type = 'X'))
CHANGE(web_discretionary, (web_s(t), t->discretionary = span_str("A1")))
CHANGE(tel_r, (t->sec = SEC_TEL, t->side = SIDE_DEBIT, t->payment_type = 'R'))
CHANGE(ppd_r, t->payment_type = 'R')
CHANGE(date, t->effective_date = day_of(2026, 11, 23))
CHANGE(date_1999, t->effective_date = day_of(1999, 12, 31))
CHANGE(date_2099, t->effective_date = day_of(2099, 12, 31))
CHANGE(date_2100, t->effective_date = day_of(2100, 1, 1))
CHANGE(date_negative, t->effective_date.n = -1)
CHANGE(date_huge, t->effective_date.n = INT32_MAX)
CHANGE(same_day, t->same_day = true)
CHANGE(reverses, t->reverses = span_str("pay-0"))
CHANGE(reversal, (t->reverses = span_str("pay-0"), t->entry_description = span_str("REVERSAL")))
CHANGE(reversal_id_65, (reversal(t), t->reverses = sample_text(65)))
CHANGE(reversal_prenote, (reversal(t), t->prenote = true, t->amount.n = 0))
CHANGE(reversal_date, (reversal(t), t->effective_date = day_of(2026, 11, 23)))
CHANGE(reversal_hold, (reversal(t), t->hold = true))
CHANGE(reversal_tel, (reversal(t), t->sec = SEC_TEL))
CHANGE(reversal_loan, (reversal(t), t->account_type = ACCOUNT_LOAN, t->side = SIDE_DEBIT))
CHANGE(retries, (t->retries = span_str("pay-0"), t->side = SIDE_DEBIT))
CHANGE(retry, (retries(t), t->entry_description = span_str("RETRY PYMT")))
CHANGE(correction, (t->corrects = span_str("pay-0"), t->effective_date = day_of(2026, 11, 23)))
CHANGE(retry_case, (retries(t), t->entry_description = span_str("Retry Pymt")))
CHANGE(retry_reversal, (retry(t), t->reverses = span_str("pay-0")))
CHANGE(retry_date, (retry(t), t->effective_date = day_of(2026, 11, 23)))
CHANGE(after_prenote, (t->after_prenote = span_str("pre-0"), t->effective_date = day_of(2026, 11, 23)))
CHANGE(after_prenote_prenote, (after_prenote(t), t->prenote = true, t->amount.n = 0))
CHANGE(micro_case, t->entry_description = span_str("AcctVerify"))
CHANGE(arc, (t->sec = SEC_ARC, t->side = SIDE_DEBIT, t->check_serial = sample_text(15)))
CHANGE(arc_credit, (arc(t), t->side = SIDE_CREDIT))
CHANGE(arc_without, (arc(t), t->check_serial = SPAN_NONE))
CHANGE(arc_zeros, (arc(t), t->check_serial = span_str("000")))
CHANGE(arc_16, (arc(t), t->check_serial = sample_text(16)))
CHANGE(arc_nameless, (arc(t), t->name = SPAN_NONE))
CHANGE(arc_id, (arc(t), t->individual_id = span_str("E1")))
CHANGE(arc_most, (arc(t), t->amount.n = 2500000))
CHANGE(arc_over, (arc(t), t->amount.n = 2500001))
CHANGE(arc_addendum, (arc(t), t->addenda_count = 1))
CHANGE(ppd_serial, t->check_serial = span_str("1"))
CHANGE(boc, (arc(t), t->sec = SEC_BOC))
CHANGE(pop, (arc(t), t->sec = SEC_POP, t->check_serial = sample_text(9), t->terminal_city = span_str("NYC"),
             t->terminal_state = span_str("NY")))
CHANGE(pop_10, (pop(t), t->check_serial = sample_text(10)))
CHANGE(pop_nowhere, (pop(t), t->terminal_city = SPAN_NONE))
CHANGE(pop_ny, (pop(t), t->terminal_state = span_str("ny")))
CHANGE(pop_n, (pop(t), t->terminal_state = span_str("N")))
CHANGE(ppd_terminal, t->terminal_state = span_str("NY"))
CHANGE(rck, (arc(t), t->sec = SEC_RCK, t->entry_description = span_str("REDEPCHECK"), t->amount.n = 249999))
CHANGE(rck_over, (rck(t), t->amount.n++))
CHANGE(rck_other, (rck(t), t->entry_description = span_str("CHECKS")))
CHANGE(rck_nameless, (rck(t), t->name = SPAN_NONE))
CHANGE(rck_reversal, (rck(t), reversal(t), t->side = SIDE_CREDIT))
CHANGE(zero_dollar, (t->sec = SEC_CCD, t->amount.n = 0, t->addenda_count = 1))
CHANGE(zero_dollar_ppd, (t->amount.n = 0, t->addenda_count = 1))
CHANGE(zero_dollar_bare, (t->sec = SEC_CCD, t->amount.n = 0))
CHANGE(ppd_addendum, t->addenda_count = 1)
CHANGE(ppd_addenda, t->addenda_count = 2)
CHANGE(ccd_addendum, (t->sec = SEC_CCD, t->addenda_count = 1))
CHANGE(ccd_addenda, (t->sec = SEC_CCD, t->addenda_count = 2))
CHANGE(web_addendum, (web_s(t), t->addenda_count = 1))
CHANGE(tel_addendum, (tel_r(t), t->addenda_count = 1))
CHANGE(ctx_most, (t->sec = SEC_CTX, t->addenda_count = TRANSFER_ADDENDA_MAX))
CHANGE(ctx_more, (t->sec = SEC_CTX, t->addenda_count = TRANSFER_ADDENDA_MAX + 1))
CHANGE(addendum_80, (t->addenda_count = 1, t->addenda[0] = sample_text(80)))
CHANGE(addendum_81, (t->addenda_count = 1, t->addenda[0] = sample_text(81)))
CHANGE(addendum_empty, (t->addenda_count = 1, t->addenda[0] = SPAN_NONE))
CHANGE(addendum_third, (t->sec = SEC_CTX, t->addenda_count = 3, t->addenda[2] = span_str("\x7f")))

static const struct row rows[] = {
    {"a plain payroll credit", nothing, NULL},
    {"id is the key for repeating", no_id, "id is missing"},
    {"id of 64", id_64, NULL},
    {"id of 65", id_65, "id has 65 characters; the limit is 64"},
    {"id is shown in lines of text", id_newline, "id has a character that is not printable"},
    {"ASCII only", id_utf8, "id has a character that is not printable"},
    {"a zero byte hides what follows", id_zero_byte, "id has a character that is not printable"},
    {"space is printable", id_inner_space, NULL},
    {"an id nobody can see", id_blank, "id is blank"},
    {"the shard", no_routing_number, "routing_number is missing"},
    {"its check digit", routing_number_digit, "routing_number 231380105: the check digit"},
    {"more than nine digits", routing_number_huge, "routing_number has more than nine"},
    {"originator is a name", no_originator, "originator is missing"},
    {"originator over the limit of names", originator_64, "originator has 64 characters; the limit is 63"},
    {"sec", no_sec, "sec is missing or not one of PPD"},
    {"a sec of a later version", foreign_sec, "sec is missing or not one of PPD"},
    {"description", no_description, "entry_description is missing"},
    {"description of 10", description_10, NULL},
    {"description of 11", description_11, "entry_description has 11 characters; the limit is 10"},
    {"the operator rejects blanks", description_blank, "entry_description is blank"},
    {"the operator rejects zeros", description_zeros, "entry_description must not be all zeros"},
    {"reserved words in upper case", description_case, "entry_description must be written PAYROLL"},
    {"reserved only as a whole", description_like_reserved, NULL},
    {"not a way around reverses", description_reversal, "entry_description REVERSAL is only for reversals"},
    {"side", no_side, "side is missing or not one of credit"},
    {"foreign side", foreign_side, "side is missing or not one of credit"},
    {"a debit", debit, NULL},
    {"TEL debit, payment type optional", tel_debit, NULL},
    {"TEL credit", tel_credit, "side credit: TEL allows only debits"},
    {"account type", no_account_type, "account_type is missing or not one of checking"},
    {"foreign account type", foreign_account_type, "account_type is missing or not one of checking"},
    {"loan credit", loan_credit, NULL},
    {"loan debit is code 55, reversals only", loan_debit, "account_type loan: only a reversal can debit"},
    {"ledger debit", ledger_debit, NULL},
    {"rdfi", no_rdfi, "rdfi is missing"},
    {"rdfi check digit, R28", rdfi_digit, "rdfi 021000022: the check digit"},
    {"rdfi prefix", rdfi_prefix, "rdfi 990000004: no routing number begins"},
    {"account", no_account, "account is missing"},
    {"account of 17", account_17, NULL},
    {"account of 18 is refused, not cut", account_18,
     "account has 18 characters, not counting spaces; the limit is 17"},
    {"blanks are not counted", account_space, NULL},
    {"17 and 17 blanks", account_34, NULL},
    {"35 are no account", account_35, "account has 35 characters; the limit is 34"},
    {"control characters", account_tab, "account has a character that is not printable"},
    {"amount 0, R19", amount_0, "amount is 0 or missing"},
    {"one cent", amount_1, NULL},
    {"ten digits", amount_most, NULL},
    {"eleven digits", amount_eleven_digits, "amount 10000000000 has more than ten digits"},
    {"side carries the sign", amount_negative, "amount -1 is negative"},
    {"prenote", prenote, NULL},
    {"a prenote moves no money", prenote_amount, "amount 152075: a prenote must have an amount of 0"},
    {"name", no_name, "name is missing"},
    {"name of 22", name_22, NULL},
    {"name of 23", name_23, "name has 23 characters; the limit is 22"},
    {"blank name, R26", name_blank, "name is blank"},
    {"zero name, R26", name_zeros, "name must not be all zeros"},
    {"CTX name of 16", ctx_name_16, NULL},
    {"CTX keeps six characters for itself", ctx_name_17, "name has 17 characters; the limit is 16"},
    {"individual id of 15", individual_id_15, NULL},
    {"individual id of 16", individual_id_16, "individual_id has 16 characters; the limit is 15"},
    {"individual id printable", individual_id_control, "individual_id has a character"},
    {"discretionary of 2", discretionary_2, NULL},
    {"discretionary of 3", discretionary_3, "discretionary has 3 characters; the limit is 2"},
    {"WEB single", web_s, NULL},
    {"WEB needs a payment type", web_without, "payment_type is missing: WEB"},
    {"WEB with another letter", web_x, "payment_type must be R or S"},
    {"two fields for one place", web_discretionary, "discretionary is not allowed with WEB"},
    {"TEL recurring", tel_r, NULL},
    {"payment type elsewhere", ppd_r, "payment_type is for WEB and TEL only, not for PPD"},
    {"a date", date, NULL},
    {"two digits of year", date_1999, "effective_date must be between"},
    {"the last year", date_2099, NULL},
    {"after it", date_2100, "effective_date must be between"},
    {"not a day", date_negative, "effective_date must be between"},
    {"not a day either", date_huge, "effective_date must be between"},
    {"same day is judged at the window", same_day, NULL},
    {"a reversal is known by its description", reverses,
     "entry_description: a payment with reverses must use"},
    {"a reversal", reversal, NULL},
    {"of an id that can't be", reversal_id_65, "reverses has 65 characters; the limit is 64"},
    {"it takes money back", reversal_prenote, "prenote: not allowed with reverses"},
    {"and not some day", reversal_date, "effective_date: not allowed with reverses"},
    {"in five banking days", reversal_hold,
     "hold: a reversal cannot be held, because it must reach the bank"},
    {"TEL is credited by it", reversal_tel, NULL},
    {"and a loan debited, code 55", reversal_loan, NULL},
    {"a retry is known by its description", retries,
     "entry_description: a payment with retries must use RETRY PYMT"},
    {"a retry", retry, NULL},
    {"in upper case", retry_case, "entry_description must be written RETRY PYMT"},
    {"not both", retry_reversal, "reverses, retries, corrects, after_prenote: a payment can have only one"},
    {"it goes out at once", retry_date, "effective_date: not allowed with retries"},
    {"one that the bank wanted otherwise may have its day", correction, NULL},
    {"it waits for the prenote, and may wait longer", after_prenote, NULL},
    {"and is none", after_prenote_prenote, "prenote: not allowed with after_prenote"},
    {"micro-entries in upper case", micro_case, "entry_description must be written ACCTVERIFY"},
    {"a converted check", arc, NULL},
    {"it is a debit", arc_credit, "side credit: ARC allows only debits"},
    {"and has its number", arc_without, "check_serial is missing"},
    {"which is one", arc_zeros, "check_serial must not be all zeros"},
    {"of 15 at most", arc_16, "check_serial has 16 characters; the limit is 15"},
    {"its writer's name may be unknown", arc_nameless, NULL},
    {"the number has the place of the id", arc_id, "individual_id is not allowed with ARC"},
    {"25,000 dollars", arc_most, NULL},
    {"a cent more", arc_over, "amount 2500001 exceeds the ARC limit of 2500000 cents ($25,000.00)"},
    {"nobody adds to it", arc_addendum, "addenda has too many items (1); the limit for ARC is 0"},
    {"others have no check", ppd_serial, "check_serial is only for converted checks"},
    {"from the back office", boc, NULL},
    {"at a terminal", pop, NULL},
    {"with a shorter number", pop_10, "check_serial has 10 characters; the limit is 9"},
    {"somewhere", pop_nowhere, "terminal_city is missing"},
    {"in a state", pop_ny, "terminal_state must be two capital letters"},
    {"of two letters", pop_n, "terminal_state must be two capital letters"},
    {"others have no terminal", ppd_terminal, "terminal_city and terminal_state are only for POP"},
    {"a check presented again, under 2,500 dollars", rck, NULL},
    {"and not for more", rck_over, "amount 250000 exceeds the RCK limit of 249999 cents ($2,499.99)"},
    {"by its description", rck_other, "entry_description: RCK entries must use REDEPCHECK"},
    {"of somebody", rck_nameless, "name is missing"},
    {"taken back", rck_reversal, NULL},
    {"remittance data without money", zero_dollar, NULL},
    {"is not for consumers", zero_dollar_ppd, "amount is 0 or missing"},
    {"and is nothing without the data", zero_dollar_bare, "amount is 0 or missing"},
    {"PPD with one addendum", ppd_addendum, NULL},
    {"PPD with two, R25", ppd_addenda, "addenda has too many items (2); the limit for PPD is 1"},
    {"CCD with one", ccd_addendum, NULL},
    {"CCD with two", ccd_addenda, "addenda has too many items (2); the limit for CCD is 1"},
    {"WEB with one", web_addendum, NULL},
    {"TEL with one", tel_addendum, "addenda has too many items (1); the limit for TEL is 0"},
    {"CTX with 9999", ctx_most, NULL},
    {"CTX with 10000", ctx_more, "addenda has too many items (10000); the limit for CTX is 9999"},
    {"addendum of 80", addendum_80, NULL},
    {"addendum of 81", addendum_81, "addenda 1 has 81 characters; the limit is 80"},
    {"an addendum that says nothing", addendum_empty, "addenda 1 is missing"},
    {"which of them", addendum_third, "addenda 3 has a character that is not printable"},
};

static void test_check(void **state)
{
    (void)state;
    for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
        struct transfer t = transfer_sample();
        char why[160] = "";
        rows[i].change(&t);
        enum sg_err err = transfer_check(LEVEL_MAX, &t, why, sizeof(why));
        if (rows[i].fault == NULL
                ? err != SG_OK
                : err != SG_INVALID || strncmp(why, rows[i].fault, strlen(rows[i].fault)) != 0) {
            fail_msg("%s: %s, '%s'", rows[i].why, sg_err_name(err), why);
        }
    }
}

static void test_long_ctx_is_of_a_level(void **state)
{
    (void)state;
    char why[160] = "";
    struct transfer t = transfer_sample();
    t.sec = SEC_CTX;
    t.addenda_count = TRANSFER_ADDENDA_MAX_ONCE;
    assert_int_equal(transfer_check(LEVEL_ADDENDA - 1, &t, why, sizeof(why)), SG_OK);
    t.addenda_count++;
    assert_int_equal(transfer_check(LEVEL_ADDENDA - 1, &t, why, sizeof(why)), SG_INVALID);
    assert_string_equal(why, "addenda has too many items (1000); the limit for CTX is 999");
}

static void test_reversals_are_of_a_level(void **state)
{
    (void)state;
    char why[160] = "";
    struct transfer t = transfer_sample();
    reversal(&t);
    assert_int_equal(transfer_check(LEVEL_REVERSAL - 1, &t, why, sizeof(why)), SG_INVALID);
    assert_non_null(strstr(why, "reverses needs a newer format version"));
}

static enum sg_err check_asked(const struct transfer *t, char *why, size_t why_size)
{
    struct rejection r;
    rejection_init(&r);
    transfer_check_asked(t, &r);
    return rejection_why(&r, why, why_size);
}

/* The original has the rest. */
static void test_check_asked(void **state)
{
    (void)state;
    char why[160] = "";
    struct transfer t = {.id = span_str("r-1"), .routing_number = {231380104}, .effective_date = DAY_NONE};
    assert_int_equal(check_asked(&t, why, sizeof(why)), SG_INVALID);
    assert_string_equal(why, "originator is missing");
    t.reverses = span_str("pay-1");
    assert_int_equal(check_asked(&t, why, sizeof(why)), SG_OK);
    assert_int_equal(transfer_check(LEVEL_MAX, &t, why, sizeof(why)), SG_INVALID);
    t.id = SPAN_NONE;
    assert_int_equal(check_asked(&t, why, sizeof(why)), SG_INVALID);
    assert_string_equal(why, "id is missing");
}

/* What may end in a log line or a reply must not show who is paid where. */
static void test_check_keeps_secrets(void **state)
{
    (void)state;
    char why[160] = "";
    struct transfer t = transfer_sample();
    t.account = span_str("123456789 0 SECRET 123");
    assert_int_equal(transfer_check(LEVEL_MAX, &t, why, sizeof(why)), SG_INVALID);
    assert_null(strstr(why, "SECRET"));
    t = transfer_sample();
    t.name = span_str("SECRET NAME THAT IS TOO LONG");
    assert_int_equal(transfer_check(LEVEL_MAX, &t, why, sizeof(why)), SG_INVALID);
    assert_null(strstr(why, "SECRET"));
}

static void test_check_metadata_size(void **state)
{
    (void)state;
    char why[160] = "";
    uint8_t text[TRANSFER_METADATA_SIZE_MAX + 1] = {0};
    struct transfer t = transfer_sample();
    t.metadata = span_of(text, TRANSFER_METADATA_SIZE_MAX);
    assert_int_equal(transfer_check(LEVEL_MAX, &t, why, sizeof(why)), SG_OK);
    t.metadata.n++;
    assert_int_equal(transfer_check(LEVEL_MAX, &t, why, sizeof(why)), SG_INVALID);
    assert_string_equal(why, "metadata has 1025 bytes; the limit is 1024");
}

static void test_why_is_cut_to_its_size(void **state)
{
    (void)state;
    char why[8];
    struct transfer t = transfer_sample();
    no_sec(&t);
    assert_int_equal(transfer_check(LEVEL_MAX, &t, why, sizeof(why)), SG_INVALID);
    assert_string_equal(why, "sec is ");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_check),
        cmocka_unit_test(test_long_ctx_is_of_a_level),
        cmocka_unit_test(test_reversals_are_of_a_level),
        cmocka_unit_test(test_check_asked),
        cmocka_unit_test(test_check_keeps_secrets),
        cmocka_unit_test(test_check_metadata_size),
        cmocka_unit_test(test_why_is_cut_to_its_size),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
