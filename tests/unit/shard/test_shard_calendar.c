/* Windows on days that are not like others: each closes once, at its time, with what came before. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "shard/ach/calendar/zone_rule.h"
#include "tests/support/duty_world.h"

#define MINUTE_MS 60000ull

static struct day monday(void)
{
    return day_of(2026, 11, 23);
}

/* Ten o'clock on that Monday, with two windows that close at these minutes of the day. */
static struct world *world_closing(int first, int second)
{
    struct world *w = world_new(1);
    w->settings->shard.windows_count = 2;
    w->settings->shard.windows[0].close_minute = first;
    w->settings->shard.windows[0].upload_by_minute = -1;
    w->settings->shard.windows[1].close_minute = second;
    w->settings->shard.missed = MISSED_HOLD;
    return w;
}

static void assert_closed(struct world *w, const char *name, unsigned files, int64_t scheduled_ms)
{
    struct window_row row;
    assert_true(world_window(w, name, monday(), &row));
    assert_false(row.late || row.hold);
    assert_int_equal(row.files_count, files);
    assert_true(row.scheduled_ms == scheduled_ms);
}

static int64_t greenwich(int hour, int minute)
{
    return (monday().n * 24ll + hour) * 3600000 + minute * 60000ll;
}

static void test_a_minute_apart(void **state)
{
    (void)state;
    struct world *w = world_closing(10 * 60 + 15, 10 * 60 + 16);
    world_apply_settings(w, 2);
    world_submit_samples(w, "t");
    (void)world_elect(w);
    world_run(w, 15 * MINUTE_MS + 30000);
    world_submit_samples(w, "u");
    world_run(w, 2 * MINUTE_MS);
    assert_closed(w, "SD1", 1, greenwich(15, 15));
    assert_closed(w, "ND", 1, greenwich(15, 16));
    assert_int_equal(world_events(w, "window.closed"), 2);
    world_free(w);
}

/* At eleven it is twelve: both windows of the hour between close at that moment. */
static void test_both_in_an_hour_that_is_skipped(void **state)
{
    (void)state;
    struct world *w = world_closing(11 * 60 + 10, 11 * 60 + 40);
    w->zone = (struct zone){.count = 0};
    assert_true(zone_rule_parse(span_str("XST5XDT,M11.4.1/11,M12.4.1"), &w->zone.rule));
    world_apply_settings(w, 2);
    world_submit_samples(w, "t");
    (void)world_elect(w);
    world_run(w, 59 * MINUTE_MS);
    assert_int_equal(world_events(w, "window.closed"), 0);
    world_run(w, 2 * MINUTE_MS);
    assert_closed(w, "SD1", 1, greenwich(16, 0));
    assert_closed(w, "ND", 0, greenwich(16, 0));
    world_run(w, 120 * MINUTE_MS);
    assert_int_equal(world_events(w, "window.closed"), 2);
    world_free(w);
}

/* An exception brings a close forward, and takes one away; the next day is as always. */
static void test_another_time_today(void **state)
{
    static struct window_exception exceptions[2];
    struct window_row row;
    (void)state;
    struct world *w = world_closing(16 * 60, 16 * 60 + 15);
    exceptions[0] = (struct window_exception){monday(), span_str("ND"), -1};
    exceptions[1] = (struct window_exception){monday(), span_str("SD1"), 10 * 60 + 5};
    w->settings->calendar.exceptions = exceptions;
    w->settings->calendar.exceptions_count = 2;
    world_apply_settings(w, 2);
    world_submit_samples(w, "t");
    (void)world_elect(w);
    world_run(w, 6 * MINUTE_MS);
    assert_closed(w, "SD1", 1, greenwich(15, 5));
    world_run(w, 12ull * 60 * MINUTE_MS);
    assert_false(world_window(w, "ND", monday(), &row));
    assert_int_equal(world_events(w, "window.closed"), 1);
    world_run(w, 24ull * 60 * MINUTE_MS);
    assert_int_equal(world_events(w, "window.closed"), 3);
    assert_int_equal(world_events(w, "window.missed"), 0);
    world_free(w);
}

/* ND closes at 10:05 today, it is said at 10:10: at once, then, and once, whatever settings come behind that. */
static void test_a_close_that_has_passed_today(void **state)
{
    static struct window_exception today;
    struct window_row row;
    (void)state;
    struct world *w = world_closing(9 * 60, 16 * 60 + 15);
    world_apply_settings(w, 2);
    world_submit_samples(w, "t");
    (void)world_elect(w);
    world_run(w, 10 * MINUTE_MS);
    today = (struct window_exception){monday(), span_str("ND"), 10 * 60 + 5};
    w->settings->calendar.exceptions = &today;
    w->settings->calendar.exceptions_count = 1;
    world_change_settings(w, 3);
    world_run(w, MINUTE_MS);
    assert_true(world_window(w, "ND", monday(), &row));
    assert_false(row.late || row.hold);
    assert_int_equal(row.settings_version, 3);
    assert_int_equal(row.files_count, 1);
    assert_false(world_window(w, "SD1", monday(), &row)); /* Its time passed before there were settings. */
    world_run(w, 60 * MINUTE_MS);
    world_change_settings(w, 4);
    (void)world_elect(w);
    world_run(w, 8ull * 60 * MINUTE_MS);
    assert_int_equal(world_events(w, "window.closed"), 1);
    assert_int_equal(world_events(w, "window.missed"), 0);
    world_free(w);
}

/* And where nobody leads until later, it was missed, which is told. */
static void test_a_close_that_has_passed_and_is_missed(void **state)
{
    static struct window_exception today;
    struct window_row row;
    (void)state;
    struct world *w = world_closing(9 * 60, 16 * 60 + 15);
    w->settings->shard.missed = MISSED_NEXT_WINDOW;
    today = (struct window_exception){monday(), span_str("ND"), 9 * 60 + 55};
    w->settings->calendar.exceptions = &today;
    w->settings->calendar.exceptions_count = 1;
    world_apply_settings(w, 2);
    world_run(w, 5 * MINUTE_MS);
    (void)world_elect(w);
    world_run(w, MINUTE_MS);
    assert_true(world_window(w, "ND", monday(), &row));
    assert_int_equal(row.state, WINDOW_MISSED);
    assert_int_equal(world_events(w, "window.missed"), 1);
    world_free(w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_minute_apart),
        cmocka_unit_test(test_both_in_an_hour_that_is_skipped),
        cmocka_unit_test(test_another_time_today),
        cmocka_unit_test(test_a_close_that_has_passed_today),
        cmocka_unit_test(test_a_close_that_has_passed_and_is_missed),
    };
    logger_set_level(LOG_ERROR);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
