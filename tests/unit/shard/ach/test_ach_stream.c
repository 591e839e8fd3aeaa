#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include <cmocka.h>

#include "shard/ach/calendar/forecast.h"
#include "shard/ach/rules/stream.h"
#include "shard/ach/rules/validate.h"
#include "tests/support/ach_sample.h"

#define SPAN(text)                                \
    {                                             \
        (const uint8_t *)(text), sizeof(text) - 1 \
    }
#define HOUR_MS 3600000ll

static struct span sd1[] = {SPAN("SD1")};
static struct span southwind[] = {SPAN("southwind")};
/* Same-day through one mailbox, debits through another, one originator's tests nowhere, and the rest. */
static struct stream_settings streams[] = {
    {.name = SPAN("day"),
     .windows = sd1,
     .windows_count = 1,
     .same_day = STREAM_SAME_DAY,
     .endpoint = SPAN("bank-b")},
    {.name = SPAN("abroad"), .secs = 1u << SEC_IAT | 1u << SEC_POS},
    {.name = SPAN("debits"),
     .side = SIDE_DEBIT,
     .secs = 1u << SEC_PPD,
     .file_name = SPAN("D-{sequence}.ach")},
    {.name = SPAN("test"), .originators = southwind, .originators_count = 1, .stays = true},
    {.name = SPAN("rest"), .origin = SPAN("1987654321"), .apart = true},
};
static struct endpoint_settings other = {
    .name = SPAN("bank-b"), .kind = ENDPOINT_DIRECTORY, .drop_dir = SPAN("/b")};

static struct settings *with_streams(void)
{
    struct settings *s = ach_sample_settings();
    s->shard.endpoint = span_str("bank-a");
    s->endpoint = (struct endpoint_settings){
        .name = span_str("bank-a"), .kind = ENDPOINT_DIRECTORY, .drop_dir = span_str("/a")};
    s->stream_endpoints = &other;
    s->stream_endpoints_count = 1;
    s->shard.streams = streams;
    s->shard.streams_count = sizeof streams / sizeof *streams;
    return s;
}

static const struct {
    const char *reason, *accepted, *originator;
    enum side side;
    enum sec sec;
    bool same_day;
    int64_t cents;
    const char *want;
} matches[] = {
    {"the first that takes it, though others would", "", "southwind", SIDE_DEBIT, SEC_PPD, true, 1, "day"},
    {"over the limit it goes the next day", "", "northwind", SIDE_DEBIT, SEC_PPD, true,
     SAME_DAY_MAX_CENTS + 1, "debits"},
    {"every word of a match must be so", "", "northwind", SIDE_DEBIT, SEC_CCD, false, 1, "rest"},
    {"by its originator", "", "southwind", SIDE_CREDIT, SEC_PPD, false, 1, "test"},
    {"what no other takes", "", "northwind", SIDE_CREDIT, SEC_PPD, false, 1, "rest"},
    {"it keeps the one that it was accepted for", "rest", "southwind", SIDE_DEBIT, SEC_PPD, true, 1, "rest"},
    {"a class that is passed on", "", "southwind", SIDE_DEBIT, SEC_IAT, false, 1, "abroad"},
    {"another one of these", "", "southwind", SIDE_DEBIT, SEC_XCK, false, 1, "test"},
    {"unless that is gone", "gone", "northwind", SIDE_DEBIT, SEC_PPD, false, 1, "debits"},
};

static void test_match(void **state)
{
    (void)state;
    const struct settings *s = with_streams();
    for (size_t i = 0; i < sizeof matches / sizeof *matches; i++) {
        struct transfer t = ach_sample_transfer(0);
        t.originator = span_str(matches[i].originator);
        t.side = matches[i].side;
        t.sec = matches[i].sec;
        t.same_day = matches[i].same_day;
        t.amount.n = matches[i].cents;
        const struct stream_settings *found = stream_of(s, span_str(matches[i].accepted), &t);
        if (found == NULL || !span_is(found->name, matches[i].want)) {
            fail_msg("%s: %.*s", matches[i].reason, found == NULL ? 4 : (int)found->name.n,
                     found == NULL ? "none" : (const char *)found->name.p);
        }
    }
    struct transfer t = ach_sample_transfer(0);
    assert_null(stream_of(ach_sample_settings(), SPAN_NONE, &t));
}

static void test_windows(void **state)
{
    (void)state;
    const struct shard_settings *s = &with_streams()->shard;
    assert_true(stream_has_window(s, &streams[0], span_str("SD1")));
    assert_false(stream_has_window(s, &streams[0], span_str("ND")));
    assert_true(stream_has_window(s, &streams[0], span_str("M1"))); /* By hand, and so of all. */
    assert_true(stream_has_window(s, &streams[1], span_str("ND")));
    assert_true(stream_has_window(s, NULL, span_str("ND")));
}

/* A same-day payment that misses SD1 waits for the next one, though ND closes before. */
static void test_forecast(void **state)
{
    static const struct zone eastern = {.first_s = -5 * 3600};
    const struct settings *s = with_streams();
    struct transfer t = ach_sample_transfer(0);
    struct forecast f;
    (void)state;
    t.same_day = true;
    t.effective_date = DAY_NONE;
    int64_t noon_ms = (day_of(2026, 11, 23).n * 24ll + 12 + 5) * HOUR_MS;
    assert_int_equal(forecast_transfer(s, &eastern, &t, noon_ms, &f), SG_OK);
    assert_int_equal(f.window.day.n, day_of(2026, 11, 24).n);
    assert_int_equal(f.window.window, 0);
    t.same_day = false;
    assert_int_equal(forecast_transfer(s, &eastern, &t, noon_ms, &f), SG_OK);
    assert_int_equal(f.window.day.n, day_of(2026, 11, 23).n);
    assert_int_equal(f.window.window, 1);
}

static void test_take(void **state)
{
    (void)state;
    struct settings s = *with_streams();
    assert_true(stream_take(&s, span_str("day")));
    assert_true(span_is(s.stream, "day") && span_is(s.shard.endpoint, "bank-b") &&
                span_is(s.endpoint.drop_dir, "/b"));
    assert_true(span_is(s.shard.origin, "122105278"));

    s = *with_streams();
    assert_true(stream_take(&s, span_str("rest")));
    assert_true(span_is(s.shard.origin, "1987654321") && span_is(s.endpoint.drop_dir, "/a"));

    s = *with_streams();
    s.endpoint.confirm_with = CONFIRM_WITH_MANUAL;
    assert_true(stream_take(&s, span_str("test")));
    assert_int_equal(s.endpoint.kind, ENDPOINT_NONE);
    assert_int_equal(s.endpoint.confirm_with, CONFIRM_WITH_NONE);

    s = *with_streams();
    assert_false(stream_take(&s, span_str("gone")));
    assert_false(stream_take(&s, SPAN_NONE));
    assert_int_equal(s.stream.n, 0);
    s = *ach_sample_settings();
    assert_true(stream_take(&s, SPAN_NONE));
}

static void test_lot(void **state)
{
    (void)state;
    struct settings s = *with_streams();
    struct transfer t = ach_sample_transfer(0);
    assert_true(stream_take(&s, span_str("rest")));
    assert_true(span_eq(stream_lot(&s, &t), t.originator));
    t.id = span_str("ach-121042882-2611231012A-17");
    assert_true(span_is(stream_lot(&s, &t), "ach-121042882-2611231012A-"));
    t.id = span_str("ach-17"); /* Of no file: it only looks a little like one. */
    assert_true(span_eq(stream_lot(&s, &t), t.originator));
    s = *with_streams();
    assert_true(stream_take(&s, span_str("debits")));
    assert_int_equal(stream_lot(&s, &t).n, 0);
}

static void test_endpoints(void **state)
{
    struct span names[STREAMS_MAX];
    struct stream_settings some[] = {
        {.endpoint = SPAN("b")}, {.endpoint = SPAN("a")}, {.endpoint = SPAN("b")}, {.stays = true}};
    struct shard_settings s = {.endpoint = span_str("a"), .streams = some, .streams_count = 4};
    (void)state;
    assert_int_equal(stream_endpoints(&s, names), 1);
    assert_true(span_is(names[0], "b"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_match), cmocka_unit_test(test_windows), cmocka_unit_test(test_forecast),
        cmocka_unit_test(test_take),  cmocka_unit_test(test_lot),     cmocka_unit_test(test_endpoints),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
