#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <cmocka.h>

#include "proto/level.h"
#include "shard/ach/rules/validate.h"
#include "tests/support/ach_sample.h"

static struct span addenda[TRANSFER_ADDENDA_MAX + 1];

/* One change to a transfer (or its settings) that is otherwise fine. */
typedef void (*change)(struct settings *s, struct transfer *t);

#define CHANGE(name, code)                                   \
    static void name(struct settings *s, struct transfer *t) \
    {                                                        \
        (void)s;                                             \
        (void)t;                                             \
        code;                                                \
    }

CHANGE(nothing, (void)0)
CHANGE(other_shard, t->routing_number.n = 21000021)
CHANGE(huge_shard, t->routing_number.n = UINT32_MAX)
CHANGE(other_originator, t->originator = span_str("eastwind"))
CHANGE(originator_left, s->shard.originators_count = 0)
CHANGE(originator_unknown, s->originators_count = 0)
CHANGE(no_sec, t->sec = SEC_NONE)
CHANGE(foreign_sec, t->sec = SECS_ALL)
CHANGE(bad_rdfi, t->rdfi.n = 21000022)
CHANGE(no_rdfi, t->rdfi.n = 0)
CHANGE(foreign_account_type, t->account_type = ACCOUNT_TYPES)
CHANGE(no_side, t->side = SIDE_NONE)
CHANGE(loan_credit, t->account_type = ACCOUNT_LOAN)
CHANGE(loan_debit, t->account_type = ACCOUNT_LOAN; t->side = SIDE_DEBIT)
CHANGE(loan_reversal, loan_debit(s, t); t->entry_description = span_str("Reversal"))
CHANGE(loan_debit_prenote, loan_reversal(s, t); t->prenote = true; t->amount.n = 0)
CHANGE(reverses, t->reverses = span_str("t0"))
CHANGE(zero_amount, t->amount.n = 0)
CHANGE(negative_amount, t->amount.n = -1)
CHANGE(largest_amount, t->amount.n = AMOUNT_MAX_CENTS)
CHANGE(huge_amount, t->amount.n = AMOUNT_MAX_CENTS + 1)
CHANGE(prenote, t->prenote = true; t->amount.n = 0)
CHANGE(prenote_with_amount, t->prenote = true)
CHANGE(over_file_limit, s->shard.max_file_cents.n = t->amount.n - 1)
CHANGE(at_file_limit, s->shard.max_file_cents.n = t->amount.n)
CHANGE(long_name, t->name = span_str("12345678901234567890123"))
CHANGE(full_name, t->name = span_str("1234567890123456789012"))
CHANGE(zero_name, t->name = span_str("0 0"))
CHANGE(no_name, t->name = SPAN_NONE)
CHANGE(indented_name, t->name = span_str(" KEN"))
CHANGE(foreign_name, t->name = span_str("K\xC3\x96HLER"))
CHANGE(newline_name, t->name = span_str("KEN\nITO"))
CHANGE(long_account, t->account = span_str("123456789012345678"))
CHANGE(spaced_account, t->account = span_str("1234 5678 9012 3456 7"))
CHANGE(blank_account, t->account = span_str("   "))
CHANGE(newline_account, t->account = span_str("12\n"))
CHANGE(long_id, t->individual_id = span_str("1234567890123456"))
CHANGE(long_discretionary, t->discretionary = span_str("abc"))
CHANGE(zero_description, t->entry_description = span_str("0000"))
CHANGE(long_description, t->entry_description = span_str("ELEVEN LETT"))
CHANGE(micro, t->entry_description = span_str("acctverify"); t->amount.n = 99)
CHANGE(micro_debit, t->entry_description = span_str("ACCTVERIFY"); t->side = SIDE_DEBIT; t->amount.n = 198)
CHANGE(macro_debit, t->entry_description = span_str("ACCTVERIFY"); t->side = SIDE_DEBIT; t->amount.n = 9999;
       s->level = LEVEL_MICRO_DEBIT)
CHANGE(macro_debit_once, t->entry_description = span_str("ACCTVERIFY"); t->side = SIDE_DEBIT;
       t->amount.n = 9999; s->level = LEVEL_MICRO_DEBIT - 1)
CHANGE(macro, t->entry_description = span_str("ACCTVERIFY"); t->amount.n = 100)
CHANGE(one_addenda, t->addenda_count = 1)
CHANGE(two_addenda, t->addenda_count = 2)
CHANGE(long_addenda, t->addenda_count = 1; addenda[0].n = 81)
CHANGE(bad_addenda, t->addenda_count = 1; addenda[0] = span_str("tab\there"))
CHANGE(ctx, t->sec = SEC_CTX)
CHANGE(ctx_name, t->sec = SEC_CTX; t->name = span_str("SEVENTEEN LETTERS"))
CHANGE(ctx_many, t->sec = SEC_CTX; t->addenda_count = TRANSFER_ADDENDA_MAX;
       s->shard.max_lines = FILE_LINES_MAX)
CHANGE(ctx_balanced, ctx_many(s, t); s->shard.balanced = true)
CHANGE(ctx_by_default, ctx_many(s, t); s->shard.max_lines = FILE_LINES_DEFAULT)
CHANGE(ctx_many_once, ctx_many(s, t); s->level = LEVEL_ADDENDA - 1)
CHANGE(ctx_more, t->sec = SEC_CTX; t->addenda_count = TRANSFER_ADDENDA_MAX + 1)
CHANGE(ctx_full, ctx(s, t); t->addenda_count = 5; s->shard.max_lines = 10)
CHANGE(ctx_over, ctx(s, t); t->addenda_count = 6; s->shard.max_lines = 10)
CHANGE(tel, t->sec = SEC_TEL; t->side = SIDE_DEBIT)
CHANGE(tel_addenda, tel(s, t); t->addenda_count = 1)
CHANGE(tel_credit, t->sec = SEC_TEL)
CHANGE(tel_credit_reversal, t->sec = SEC_TEL; t->entry_description = span_str("REVERSAL"))
CHANGE(web, t->sec = SEC_WEB; t->payment_type = 'R')
CHANGE(web_untyped, t->sec = SEC_WEB)
CHANGE(web_typed_wrong, t->sec = SEC_WEB; t->payment_type = 'X')
CHANGE(web_discretionary, web(s, t); t->discretionary = span_str("a"))
CHANGE(arc, t->sec = SEC_ARC; t->side = SIDE_DEBIT; t->individual_id = SPAN_NONE;
       t->check_serial = span_str("123456789012345"))
CHANGE(arc_once, arc(s, t); s->level = LEVEL_CHECKS - 1)
CHANGE(arc_credit, arc(s, t); t->side = SIDE_CREDIT)
CHANGE(arc_untold, arc(s, t); t->check_serial = SPAN_NONE)
CHANGE(arc_id, arc(s, t); t->individual_id = span_str("E1"))
CHANGE(arc_nameless, arc(s, t); t->name = SPAN_NONE)
CHANGE(arc_large, arc(s, t); t->amount.n = 2500001)
CHANGE(pop, arc(s, t); t->sec = SEC_POP; t->check_serial = span_str("123456789");
       t->terminal_city = span_str("NYC"); t->terminal_state = span_str("NY"))
CHANGE(pop_long, pop(s, t); t->check_serial = span_str("1234567890"))
CHANGE(pop_nowhere, pop(s, t); t->terminal_state = SPAN_NONE)
CHANGE(rck, arc(s, t); t->sec = SEC_RCK; t->entry_description = span_str("RedepCheck"))
CHANGE(rck_other, arc(s, t); t->sec = SEC_RCK)
CHANGE(ppd_serial, t->check_serial = span_str("1"))
CHANGE(ppd_terminal, t->terminal_city = span_str("NYC"); t->terminal_state = span_str("NY"))
CHANGE(zero_dollar, t->sec = SEC_CCD; t->amount.n = 0; t->addenda_count = 1)
CHANGE(zero_dollar_once, zero_dollar(s, t); s->level = LEVEL_ZERO_DOLLAR - 1)
CHANGE(zero_dollar_ppd, t->amount.n = 0; t->addenda_count = 1)
CHANGE(zero_dollar_loan, zero_dollar(s, t); loan_reversal(s, t))
CHANGE(ppd_typed, t->payment_type = 'R')

static const struct {
    change change;
    const char *why; /* In the sentence; NULL: accepted. */
} transfer_rows[] = {
    {nothing, NULL},
    {other_shard, "021000021 does not match this shard"},
    {huge_shard, "does not match this shard"},
    {other_originator, "eastwind"},
    {originator_left, "originator"},
    {originator_unknown, "originator"},
    {no_sec, "sec"},
    {foreign_sec, "sec"},
    {bad_rdfi, "rdfi"},
    {no_rdfi, "rdfi"},
    {foreign_account_type, "account_type"},
    {no_side, "side"},
    {loan_credit, NULL},
    {loan_debit, "REVERSAL"},
    {loan_reversal, NULL},
    {loan_debit_prenote, "prenote"},
    {reverses, "REVERSAL"},
    {zero_amount, "amount"},
    {negative_amount, "amount"},
    {largest_amount, NULL},
    {huge_amount, "amount"},
    {prenote, NULL},
    {prenote_with_amount, "amount"},
    {over_file_limit, "max_file_cents"},
    {at_file_limit, NULL},
    {long_name, "name"},
    {full_name, NULL},
    {zero_name, "name"},
    {no_name, "name"},
    {indented_name, "name"},
    {foreign_name, "name"},
    {newline_name, "name"},
    {long_account, "account"},
    {spaced_account, NULL},
    {blank_account, "account"},
    {newline_account, "account"},
    {long_id, "individual_id"},
    {long_discretionary, "discretionary"},
    {zero_description, "entry_description"},
    {long_description, "entry_description"},
    {micro, NULL},
    {macro, "micro-entry"},
    {micro_debit, NULL},
    {macro_debit, "at most $1.98"},
    {macro_debit_once, NULL},
    {one_addenda, NULL},
    {two_addenda, "PPD allows at most 1"},
    {long_addenda, "addenda"},
    {bad_addenda, "addenda"},
    {ctx, NULL},
    {ctx_name, "the maximum is 16"},
    {ctx_many, NULL},
    {ctx_balanced, NULL},
    {ctx_by_default, "the file would have 10010 lines, but limits.max_lines is 10000"},
    {ctx_many_once, "CTX allows at most 999"},
    {ctx_more, "CTX allows at most 9999"},
    {ctx_full, NULL},
    {ctx_over, "20 lines"},
    {tel, NULL},
    {tel_addenda, "TEL allows at most 0"},
    {tel_credit, "REVERSAL"},
    {tel_credit_reversal, NULL},
    {web, NULL},
    {web_untyped, "payment_type"},
    {web_typed_wrong, "payment_type"},
    {web_discretionary, "discretionary"},
    {ppd_typed, "payment_type"},
    {arc, NULL},
    {arc_once, "need format version 2"},
    {arc_credit, "REVERSAL"},
    {arc_untold, "check_serial"},
    {arc_id, "individual_id"},
    {arc_nameless, NULL},
    {arc_large, "ARC allows at most"},
    {pop, NULL},
    {pop_long, "check_serial: has 10"},
    {pop_nowhere, "terminal_state"},
    {rck, NULL},
    {rck_other, "REDEPCHECK"},
    {ppd_serial, "check_serial"},
    {ppd_terminal, "terminal_city"},
    {zero_dollar, NULL},
    {zero_dollar_once, "amount"},
    {zero_dollar_ppd, "amount"},
    {zero_dollar_loan, "transaction code"},
};

static void test_transfers(void **state)
{
    (void)state;
    for (size_t i = 0; i < sizeof transfer_rows / sizeof *transfer_rows; i++) {
        struct settings *s = ach_sample_settings();
        struct transfer t = ach_sample_transfer(0);
        char why[300] = "";
        addenda[0] =
            span_of("12345678901234567890123456789012345678901234567890123456789012345678901234567890"
                    "1",
                    80);
        t.addenda = addenda;
        transfer_rows[i].change(s, &t);
        enum sg_err err = ach_validate(s, &t, why, sizeof why);
        if (err != (transfer_rows[i].why == NULL ? SG_OK : SG_INVALID) ||
            (transfer_rows[i].why != NULL && strstr(why, transfer_rows[i].why) == NULL)) {
            fail_msg("row %zu, %s: %s", i, transfer_rows[i].why != NULL ? transfer_rows[i].why : "fine", why);
        }
    }
}

CHANGE(odfi_default, s->shard.odfi = SPAN_NONE)
CHANGE(odfi_short, s->shard.odfi = span_str("1234567"))
CHANGE(odfi_zeros, s->shard.odfi = span_str("00000000"))
CHANGE(huge_routing_number, s->shard.routing_number.n = 1000000000)
CHANGE(odfi_letters, s->shard.odfi = span_str("1234567A"))
CHANGE(bad_routing_number, s->shard.routing_number.n = 91000018)
CHANGE(origin_ten, s->shard.origin = span_str("A123456789"))
CHANGE(origin_none, s->shard.origin = SPAN_NONE)
CHANGE(origin_zeros, s->shard.origin = span_str("0000000000"))
CHANGE(origin_nine_zeros, s->shard.origin = span_str("000000000"))
CHANGE(origin_blanks, s->shard.origin = span_str("          "))
CHANGE(sftp_once, s->endpoint.kind = ENDPOINT_SFTP; s->level = LEVEL_SFTP - 1)
CHANGE(reference_long, s->shard.reference = span_str("123456789"))
CHANGE(reference_once, s->shard.reference = span_str("REF"); s->level = LEVEL_HEADERS - 1)
CHANGE(settles_once, s->shard.windows[0].settles_minute = 780; s->level = LEVEL_HEADERS - 1)
CHANGE(mode_once, s->endpoint.mode = 0600; s->level = LEVEL_FILE_MODE - 1)
CHANGE(origin_zeros_once, s->shard.origin = span_str("0000000000"); s->level = LEVEL_ORIGIN_ZEROS - 1)
CHANGE(origin_letters, s->shard.origin = span_str("A12345678"))
CHANGE(origin_eleven, s->shard.origin = span_str("12345678901"))
CHANGE(long_destination_name, s->shard.destination_name = span_str("123456789012345678901234"))
CHANGE(long_origin_name, s->shard.origin_name = span_str("123456789012345678901234"))
CHANGE(no_line_ends, s->shard.line_ends = (enum line_ends)0)
CHANGE(balanced, s->shard.balanced = true)
CHANGE(few_lines, s->shard.max_lines = 9)
CHANGE(many_lines, s->shard.max_lines = FILE_LINES_MAX + 1)
CHANGE(most_lines, s->shard.max_lines = FILE_LINES_MAX)
CHANGE(most_lines_once, most_lines(s, t); s->level = LEVEL_ADDENDA - 1)
static struct span held[] = {{(const uint8_t *)"nobody", 6}};
CHANGE(hold_nobody, (s->shard.hold = held, s->shard.hold_count = 1))
CHANGE(hold_one, (s->shard.hold = s->shard.originators, s->shard.hold_count = 1))
CHANGE(hold_once, (hold_one(s, t), s->level = LEVEL_HOLDS - 1))
static struct exposure_settings limits[] = {
    {.name = {(const uint8_t *)"a", 1}, .days = 1, .soft = {5}, .hard = {9}},
    {.name = {(const uint8_t *)"b", 1}, .days = 1, .soft = {5}, .originators = held, .originators_count = 1},
    {.name = {(const uint8_t *)"c", 1}, .days = 1, .soft = {5}},
    {.name = {(const uint8_t *)"c", 1}, .days = 1, .hard = {5}},
    {.name = {(const uint8_t *)"d", 1}, .days = 1},
    {.name = {(const uint8_t *)"e", 1}, .days = 1, .soft = {9}, .hard = {9}},
};
CHANGE(exposure_good, (s->shard.exposure = limits, s->shard.exposure_count = 1))
CHANGE(exposure_once, (exposure_good(s, t), s->level = LEVEL_HOLDS - 1))
CHANGE(exposure_nobody, (s->shard.exposure = limits, s->shard.exposure_count = 2))
CHANGE(exposure_twice, (s->shard.exposure = limits + 2, s->shard.exposure_count = 2))
CHANGE(exposure_empty, (s->shard.exposure = limits + 4, s->shard.exposure_count = 1))
CHANGE(exposure_same, (s->shard.exposure = limits + 5, s->shard.exposure_count = 1))
static struct hold_rule rules[] = {
    {.name = {(const uint8_t *)"a", 1}, .over = {5}},
    {.name = {(const uint8_t *)"a", 1}, .a_day = 5},
    {.name = {(const uint8_t *)"b", 1}},
};
CHANGE(rule_good, (s->shard.hold_when = rules, s->shard.hold_when_count = 1))
CHANGE(rule_once, (rule_good(s, t), s->level = LEVEL_HOLDS - 1))
CHANGE(rule_twice, (s->shard.hold_when = rules, s->shard.hold_when_count = 2))
CHANGE(rule_empty, (s->shard.hold_when = rules + 2, s->shard.hold_when_count = 1))
CHANGE(wait_once, s->shard.prenote_wait_days = 3; s->level = LEVEL_REVERSAL - 1)
CHANGE(one_line, s->shard.line_ends = LINE_ENDS_NONE)
CHANGE(one_line_once, one_line(s, t); s->level = LEVEL_OUTPUT - 1)
CHANGE(base64_once, s->shard.base64 = true; s->level = LEVEL_OUTPUT - 1)
CHANGE(no_cents, s->shard.max_file_cents.n = 0)
CHANGE(many_cents, s->shard.max_file_cents.n = FILE_CENTS_MAX + 1)
CHANGE(negative_same_day, s->shard.same_day_max.n = -1)
CHANGE(no_windows, s->shard.windows_count = 0)
CHANGE(window_name, s->shard.windows[1].name = span_str("a/b"))
CHANGE(window_long_name, s->shard.windows[1].name = span_str("12345678901234567"))
CHANGE(window_no_name, s->shard.windows[1].name = SPAN_NONE)
CHANGE(window_same_name, s->shard.windows[1].name = s->shard.windows[0].name)
CHANGE(window_same_close, s->shard.windows[1].close_minute = s->shard.windows[0].close_minute)
CHANGE(window_late_close, s->shard.windows[1].close_minute = 1440)
CHANGE(late_until, s->shard.late_until_minute = -1)
CHANGE(late_until_unused, s->shard.late_until_minute = -1; s->shard.missed = MISSED_HOLD)
CHANGE(company_name, s->originators[0].company_name = span_str("SEVENTEEN LETTERS"))
CHANGE(company_id, s->originators[0].company_id = span_str("0000000000"))
CHANGE(file_name, s->shard.file_name = span_str("{date}{nonsense}"))

static const struct {
    change change;
    const char *why;
} settings_rows[] = {
    {nothing, NULL},
    {odfi_default, NULL},
    {odfi_short, "odfi"},
    {odfi_letters, "odfi"},
    {odfi_zeros, "odfi"},
    {huge_routing_number, "routing_number"},
    {bad_routing_number, "routing_number"},
    {origin_ten, NULL},
    {origin_none, "origin"},
    {origin_zeros, NULL},
    {origin_nine_zeros, NULL},
    {origin_blanks, "origin"},
    {origin_zeros_once, "origin"},
    {sftp_once, "kind: sftp is not available before format version"},
    {reference_long, "reference"},
    {reference_once, "not available before format version 2"},
    {settles_once, "not available before format version 2"},
    {mode_once, "mode is not available before format version"},
    {origin_letters, "origin"},
    {origin_eleven, "origin"},
    {long_destination_name, "destination_name"},
    {long_origin_name, "origin_name"},
    {no_line_ends, "line_ends"},
    {balanced, "balanced"},
    {few_lines, "max_lines"},
    {many_lines, "max_lines"},
    {wait_once, "prenote_wait is not available before format version 2"},
    {hold_nobody, "hold: nobody is not an originator of this shard"},
    {hold_one, NULL},
    {hold_once, "hold is not available before format version 2"},
    {rule_good, NULL},
    {rule_once, "hold_when is not available before format version 2"},
    {rule_twice, "hold_when: two rules have the same name"},
    {rule_empty, "hold_when: a rule needs amount_over, days_past, first_payment, changed_account or "
                 "per_receiver_per_day"},
    {exposure_good, NULL},
    {exposure_once, "exposure is not available before format version 2"},
    {exposure_nobody, "exposure: nobody is not an originator of this shard"},
    {exposure_twice, "exposure: two limits have the same name"},
    {exposure_empty, "exposure: a limit needs soft_cents, hard_cents or both"},
    {exposure_same, "exposure: soft_cents must be less than hard_cents"},
    {one_line, NULL},
    {one_line_once, "line_ends: none"},
    {base64_once, "not available before format version 2"},
    {most_lines, NULL},
    {most_lines_once, "max_lines over 10000 is not available before format version 2"},
    {no_cents, "max_file_cents"},
    {many_cents, "max_file_cents"},
    {negative_same_day, "same_day_max_cents"},
    {no_windows, NULL},
    {window_name, "windows"},
    {window_long_name, "windows"},
    {window_no_name, "windows"},
    {window_same_name, "same name"},
    {window_same_close, "same close_at"},
    {window_late_close, "windows"},
    {late_until, "missed_window"},
    {late_until_unused, NULL},
    {originator_unknown, "there is no originator northwind"},
    {company_name, "company_name"},
    {company_id, "company_id"},
    {file_name, "{nonsense}"},
};

static void test_settings(void **state)
{
    (void)state;
    for (size_t i = 0; i < sizeof settings_rows / sizeof *settings_rows; i++) {
        struct settings *s = ach_sample_settings();
        struct originator_settings saved = s->originators[0];
        char why[300] = "";
        settings_rows[i].change(s, NULL);
        enum sg_err err = ach_settings_check(s, why, sizeof why);
        s->originators[0] = saved;
        if (err != (settings_rows[i].why == NULL ? SG_OK : SG_INVALID) ||
            (settings_rows[i].why != NULL && strstr(why, settings_rows[i].why) == NULL)) {
            fail_msg("row %zu, %s: %s", i, settings_rows[i].why != NULL ? settings_rows[i].why : "fine", why);
        }
    }
}

static void test_transaction_codes(void **state)
{
    (void)state;
    static const struct {
        enum account_type account_type;
        unsigned credit, prenote_credit, debit, prenote_debit;
    } rows[] = {
        {ACCOUNT_CHECKING, 22, 23, 27, 28}, {ACCOUNT_SAVINGS, 32, 33, 37, 38},
        {ACCOUNT_LEDGER, 42, 43, 47, 48},   {ACCOUNT_LOAN, 52, 53, 55, 0},
        {ACCOUNT_NONE, 0, 0, 0, 0},         {ACCOUNT_TYPES, 0, 0, 0, 0},
    };
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        struct transfer t = {.account_type = rows[i].account_type, .side = SIDE_CREDIT};
        assert_int_equal(ach_transaction_code(&t), rows[i].credit);
        t.prenote = true;
        assert_int_equal(ach_transaction_code(&t), rows[i].prenote_credit);
        t.side = SIDE_DEBIT;
        assert_int_equal(ach_transaction_code(&t), rows[i].prenote_debit);
        t.prenote = false;
        assert_int_equal(ach_transaction_code(&t), rows[i].debit);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_transfers),
        cmocka_unit_test(test_settings),
        cmocka_unit_test(test_transaction_codes),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
