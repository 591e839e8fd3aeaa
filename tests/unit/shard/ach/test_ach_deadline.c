#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include "shard/ach/calendar/deadline.h"
#include "shard/ach/calendar/zone_rule.h"

#define MINUTE_MS INT64_C(60000)
#define HOUR_MS (60 * MINUTE_MS)

static struct zone zone_of(const char *rule)
{
    struct zone zone = {.count = 0};
    assert_true(zone_rule_parse(span_str(rule), &zone.rule));
    return zone;
}

static int64_t utc_ms(int year, int month, int day, int hour, int minute)
{
    return (int64_t)day_of(year, month, day).n * 24 * HOUR_MS + hour * HOUR_MS + minute * MINUTE_MS;
}

static void zones_are_named(void **state)
{
    (void)state;
    static const char *const cases[][3] = {
        {"EST5EDT,M3.2.0,M11.1.0", "4:15 PM ET", "5:15 PM ET"},
        {"CST6CDT,M3.2.0,M11.1.0", "3:15 PM CT", "4:15 PM CT"},
        {"PST8PDT,M3.2.0,M11.1.0", "1:15 PM PT", "2:15 PM PT"},
        {"AKST9AKDT,M3.2.0,M11.1.0", "12:15 PM AKT", "1:15 PM AKT"},
        {"MST7", "2:15 PM UTC-7", "2:15 PM UTC-7"},
        {"CST5CDT,M3.2.0/0,M11.1.0/1", "4:15 PM UTC-5", "5:15 PM UTC-4"},
        {"<+0330>-3:30", "12:45 AM UTC+3:30", "12:45 AM UTC+3:30"},
        {"UTC0", "9:15 PM UTC", "9:15 PM UTC"},
    };
    char text[DEADLINE_TEXT_SIZE];
    int64_t winter = utc_ms(2026, 12, 28, 21, 15);
    int64_t summer = utc_ms(2026, 7, 1, 21, 15);
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct zone zone = zone_of(cases[i][0]);
        assert_string_equal(local_time_text(&zone, winter, winter, text), cases[i][1]);
        assert_string_equal(local_time_text(&zone, summer, summer, text), cases[i][2]);
    }
    assert_string_equal(local_time_text(NULL, winter, winter, text), "9:15 PM UTC");
}

static void deadlines_give_the_time_left(void **state)
{
    (void)state;
    static const struct {
        int64_t left_ms;
        const char *text;
    } cases[] = {
        {999, "4:15 PM ET, now"},
        {1000, "4:15 PM ET, in 1 second"},
        {12 * MINUTE_MS + 59000, "4:15 PM ET, in 12 minutes"},
        {-MINUTE_MS, "4:15 PM ET, 1 minute ago"},
        {2 * HOUR_MS, "4:15 PM ET, in 2 hours"},
        {-4 * HOUR_MS - MINUTE_MS, "4:15 PM ET, 4 hours 1 minute ago"}, /* The next day in UTC only. */
        {17 * HOUR_MS + 5 * MINUTE_MS, "Dec 28 4:15 PM ET, in 17 hours 5 minutes"},
        {-100 * HOUR_MS, "Dec 28, 2026 4:15 PM ET, 4 days ago"},
    };
    char text[DEADLINE_TEXT_SIZE];
    struct zone eastern = zone_of("EST5EDT,M3.2.0,M11.1.0");
    int64_t at = utc_ms(2026, 12, 28, 21, 15);
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        assert_string_equal(deadline_text(&eastern, at, at - cases[i].left_ms, text), cases[i].text);
    }
}

static void a_wrong_clock_is_survived(void **state)
{
    (void)state;
    char text[DEADLINE_TEXT_SIZE];
    struct zone eastern = zone_of("EST5EDT,M3.2.0,M11.1.0");
    int64_t at = utc_ms(2026, 12, 28, 21, 15);
    assert_string_equal(deadline_text(&eastern, 0, at, text), "1970-01-01T00:00:00.000Z");
    assert_string_equal(deadline_text(&eastern, INT64_MAX, at, text), "9223372036854775807ms");
    assert_string_equal(deadline_text(&eastern, at, INT64_MIN, text), "Dec 28, 2026 4:15 PM ET");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(zones_are_named),
        cmocka_unit_test(deadlines_give_the_time_left),
        cmocka_unit_test(a_wrong_clock_is_survived),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
