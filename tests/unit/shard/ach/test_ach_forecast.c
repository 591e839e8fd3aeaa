#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <cmocka.h>

#include "shard/ach/calendar/forecast.h"
#include "tests/support/ach_sample.h"

#define HOUR_MS 3600000ll

/* Five hours west all year. The sample closes SD1 at 10:15 and ND at 16:15 on banking days. */
static const struct zone eastern = {.first_s = -5 * 3600};

/* November 2026: Thanksgiving is Thursday 26. */
static int64_t at(int day, int hour, int minute)
{
    return (day_of(2026, 11, day).n * 24ll + hour + 5) * HOUR_MS + minute * 60000ll;
}

static const struct {
    const char *reason;
    int day, hour, minute; /* Accepted. */
    enum side side;
    int wanted; /* 0: no date. */
    bool same_day;
    int64_t cents;
    int want_day; /* Of the window. */
    size_t want_window;
    int want_effective;
    bool want_same_day;
} rows[] = {
    {"the next window, the next banking day", 23, 9, 0, SIDE_CREDIT, 0, false, 1, 23, 0, 24, false},
    {"in the minute of the close: still this one", 23, 10, 15, SIDE_CREDIT, 0, false, 1, 23, 0, 24, false},
    {"behind it: the second", 23, 10, 16, SIDE_CREDIT, 0, false, 1, 23, 1, 24, false},
    {"after the last: tomorrow's", 23, 17, 0, SIDE_CREDIT, 0, false, 1, 24, 0, 25, false},
    {"over a holiday", 25, 17, 0, SIDE_CREDIT, 0, false, 1, 27, 0, 30, false},
    {"same-day", 23, 9, 0, SIDE_DEBIT, 0, true, 1, 23, 0, 23, true},
    {"same-day after the last window: the next day's", 23, 17, 0, SIDE_DEBIT, 0, true, 1, 24, 0, 24, true},
    {"same-day over the limit", 23, 9, 0, SIDE_DEBIT, 0, true, SAME_DAY_MAX_CENTS + 1, 23, 0, 24, false},
    {"a credit goes two banking days before", 16, 9, 0, SIDE_CREDIT, 23, false, 1, 19, 0, 23, false},
    {"a debit one", 16, 9, 0, SIDE_DEBIT, 23, false, 1, 20, 0, 23, false},
    {"a holiday asked for becomes the next banking day", 16, 9, 0, SIDE_DEBIT, 26, false, 1, 25, 0, 27,
     false},
    {"same-day on a later day waits for it", 16, 9, 0, SIDE_CREDIT, 23, true, 1, 23, 0, 23, true},
    {"a past date", 23, 9, 0, SIDE_CREDIT, 2, false, 1, 23, 0, 24, false},
};

static struct transfer transfer_of(size_t i)
{
    struct transfer t = ach_sample_transfer(0);
    t.side = rows[i].side;
    t.effective_date = rows[i].wanted == 0 ? DAY_NONE : day_of(2026, 11, rows[i].wanted);
    t.same_day = rows[i].same_day;
    t.amount.n = rows[i].cents;
    return t;
}

static void test_table(void **state)
{
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        struct transfer t = transfer_of(i);
        struct forecast f;
        enum sg_err err = forecast_transfer(ach_sample_settings(), &eastern, &t,
                                            at(rows[i].day, rows[i].hour, rows[i].minute), &f);
        if (err != SG_OK || f.window.day.n != day_of(2026, 11, rows[i].want_day).n ||
            f.window.window != rows[i].want_window ||
            f.effective.day.n != day_of(2026, 11, rows[i].want_effective).n ||
            f.effective.same_day != rows[i].want_same_day) {
            fail_msg("%s", rows[i].reason);
        }
    }
}

/* A window at the last deadline of the Federal Reserve or after it has no same-day entries: its file is made behind
 * the close. */
static void test_late_window(void **state)
{
    (void)state;
    struct settings *s = ach_sample_settings();
    struct transfer t = ach_sample_transfer(0);
    struct forecast f;
    t.same_day = true;
    for (int minute = 16 * 60 + 44; minute <= 16 * 60 + 46; minute++) {
        bool is_late = minute >= 16 * 60 + 45;
        s->shard.windows[1].close_minute = minute;
        assert_int_equal(forecast_transfer(s, &eastern, &t, at(23, 11, 0), &f), SG_OK);
        assert_int_equal(f.window.day.n, day_of(2026, 11, 23).n);
        assert_int_equal(f.effective.same_day, !is_late);
        assert_int_equal(f.effective.day.n, day_of(2026, 11, is_late ? 24 : 23).n);
    }
    s->shard.windows_count = 0;
    assert_int_equal(forecast_transfer(s, &eastern, &t, at(23, 11, 0), &f), SG_NOTFOUND);
}

/* What is forecast is what comes out when each window asks by itself, as sealing does. */
static void test_as_sealing_does(void **state)
{
    (void)state;
    for (int k = 0; k < 4 * 2 * 60; k++) {
        struct settings *s = ach_sample_settings();
        struct transfer t = ach_sample_transfer(0);
        struct window_time w = {.close_ms = at(2, 12, 0) - 1};
        struct effective e;
        struct forecast f;
        s->shard.every_day = k % 2 == 1;
        t.side = k / 2 % 2 == 0 ? SIDE_CREDIT : SIDE_DEBIT;
        t.same_day = k / 4 % 2 == 1;
        t.effective_date.n = day_of(2026, 10, 30).n + k / 8;
        assert_int_equal(forecast_transfer(s, &eastern, &t, w.close_ms + 1, &f), SG_OK);
        do {
            assert_int_equal(window_next(s, &eastern, w.close_ms + 1, &w), SG_OK);
        } while (!effective_entry_date(s, &t, (struct processing){.day = w.day}, &e));
        assert_true(f.window.close_ms == w.close_ms);
        assert_int_equal(f.effective.day.n, e.day.n);
        assert_int_equal(f.effective.same_day, e.same_day);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_table),
        cmocka_unit_test(test_late_window),
        cmocka_unit_test(test_as_sealing_does),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
