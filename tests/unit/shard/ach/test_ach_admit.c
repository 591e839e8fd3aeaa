#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <cmocka.h>

#include "shard/ach/rules/admit.h"
#include "tests/support/ach_sample.h"
#include "proto/level.h"
#include "shard/ach/format/reason.h"
#include "shard/ach/rules/validate.h"

/* The sample's first payment is a PPD credit of northwind. */
static enum sg_err admit(const struct settings *s, const struct transfer *t, struct day today, char *why,
                         size_t why_size)
{
    struct rejection r;
    rejection_init(&r);
    ach_admit(s, t, today, &r);
    return rejection_why(&r, why, why_size);
}

static void test_table(void **state)
{
    static const struct {
        const char *reason;
        uint32_t secs, sides, max_ahead;
        int ahead; /* Days; 0: no date. */
        bool is_reversal, is_undated;
        const char *why; /* NULL: admitted. */
    } rows[] = {
        {"no rules", 0, 0, 0, 900, false, false, NULL},
        {"its class", 1u << SEC_CCD | 1u << SEC_PPD, 0, 0, 0, false, false, NULL},
        {"another class", 1u << SEC_CCD, 0, 0, 0, false, false,
         "sec: originator northwind is not allowed to send PPD"},
        {"a list without it has no class that is passed on", 1u << SEC_IAT, 0, 0, 0, false, false,
         "sec: originator northwind is not allowed to send PPD"},
        {"its side", 0, 1u << SIDE_CREDIT, 0, 0, false, false, NULL},
        {"the other side", 0, 1u << SIDE_DEBIT, 0, 0, false, false,
         "side: originator northwind is not allowed to send a credit"},
        {"what takes back may always", 1u << SEC_CCD, 1u << SIDE_DEBIT, 1, 9, true, false, NULL},
        {"the last day", 0, 0, 30, 30, false, false, NULL},
        {"a day too far", 0, 0, 30, 31, false, false,
         "max_ahead: 30d). The latest date accepted today is 2026-12-23"},
        {"no date", 0, 0, 1, 0, false, false, NULL},
        {"a past one", 0, 0, 1, -9, false, false, NULL},
        {"nobody knows what day it is", 0, 0, 30, 31, false, true, NULL},
    };
    const struct day today = day_of(2026, 11, 23);
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        struct settings *s = ach_sample_settings();
        struct originator_settings limited[2] = {s->originators[0], s->originators[1]};
        struct transfer t = ach_sample_transfer(0);
        char why[256] = "";
        limited[0].secs = rows[i].secs;
        limited[0].sides = rows[i].sides;
        s->originators = limited;
        s->shard.max_ahead_days = rows[i].max_ahead;
        t.effective_date = rows[i].ahead == 0 ? DAY_NONE : (struct day){today.n + rows[i].ahead};
        t.reverses = rows[i].is_reversal ? span_str("t0") : SPAN_NONE;
        enum sg_err err = admit(s, &t, rows[i].is_undated ? DAY_NONE : today, why, sizeof why);
        if ((err == SG_OK) != (rows[i].why == NULL) || (err != SG_OK && strstr(why, rows[i].why) == NULL)) {
            fail_msg("%s: %s", rows[i].reason, why);
        }
    }
}

static void test_retired(void **state)
{
    struct settings *s = ach_sample_settings();
    struct transfer t = ach_sample_transfer(0);
    char why[256] = "";
    (void)state;
    s->shard.retired = true;
    assert_int_equal(admit(s, &t, DAY_NONE, why, sizeof why), SG_INVALID);
    assert_non_null(strstr(why, "routing_number: this routing number is retired"));
    t.reverses = span_str("t0"); /* The bank has that one. */
    assert_int_equal(admit(s, &t, DAY_NONE, why, sizeof why), SG_OK);
}

static void test_account_of_zeros(void **state)
{
    (void)state;
    struct settings *s = ach_sample_settings();
    struct transfer t = ach_sample_transfer(0);
    char why[256] = "";
    t.account = span_str("000 00");
    s->level = LEVEL_STATUS;
    assert_int_equal(admit(s, &t, DAY_NONE, why, sizeof why), SG_INVALID);
    assert_non_null(strstr(why, "account: must not be all zeros"));
    s->level = LEVEL_STATUS - 1;
    assert_int_equal(admit(s, &t, DAY_NONE, why, sizeof why), SG_OK);
}

static void test_r90_is_known_from_level_3(void **state)
{
    (void)state;
    struct settings *s = ach_sample_settings();
    struct span code = span_str("R90");
    char why[256] = "";
    s->shard.refuse_after = &code;
    s->shard.refuse_after_count = 1;
    s->level = LEVEL_STATUS;
    assert_int_equal(ach_settings_check(s, why, sizeof why), SG_OK);
    assert_true(ach_reason_at(code, s->level)->is_untimed);
    s->level = LEVEL_STATUS - 1;
    assert_int_equal(ach_settings_check(s, why, sizeof why), SG_INVALID);
    assert_null(ach_reason_at(code, s->level));
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_table), cmocka_unit_test(test_account_of_zeros),
                                       cmocka_unit_test(test_r90_is_known_from_level_3),
                                       cmocka_unit_test(test_retired)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
