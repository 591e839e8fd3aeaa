/* The streams of a shard in the cluster configuration: read, printed, judged. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "supervisor/config/cluster_yaml.h"

#define HEAD                                                                                                \
    "shards:\n  \"091000019\":\n    endpoint: bank-a\n    destination_name: B\n    origin: \"122105278\"\n" \
    "    origin_name: A\n    originators: [acme, globex]\n"                                                 \
    "    windows: {zone: UTC, at: [{name: SD1, close_at: \"10:15\"}, {name: ND, close_at: \"16:15\"}]}\n"

static enum sg_err parse(const char *text, struct arena *a, struct cluster_settings *out, char *why,
                         size_t why_size)
{
    return cluster_yaml_parse(span_str(text), "c.yaml", a, out, why, why_size);
}

static const char full[] =
    HEAD "    streams:\n"
         "      day: {match: {same_day: yes, originators: [acme], side: debit, sec: [PPD, WEB, IAT]}, "
         "windows: [SD1], "
         "endpoint: bank-b, origin: \"1987654321\", file_name: \"D-{sequence}.ach\"}\n"
         "      trial: {match: {same_day: no, side: credit}, upload: never, merge: no}\n"
         "      rest: {}\n"
         "    exposure: [{name: a-day, stream: day, hard_cents: 5}]\n";

static void assert_read(const struct shard_settings *s)
{
    assert_int_equal(s->streams_count, 3);
    const struct stream_settings *day = &s->streams[0];
    assert_true(span_is(day->name, "day") && span_is(day->endpoint, "bank-b"));
    assert_true(span_is(day->origin, "1987654321") && span_is(day->file_name, "D-{sequence}.ach"));
    assert_true(day->windows_count == 1 && span_is(day->windows[0], "SD1"));
    assert_true(day->originators_count == 1 && span_is(day->originators[0], "acme"));
    assert_true(day->same_day == STREAM_SAME_DAY && day->side == SIDE_DEBIT);
    assert_int_equal(day->secs, 1u << SEC_PPD | 1u << SEC_WEB | 1u << SEC_IAT);
    assert_true(!day->stays && !day->apart);
    const struct stream_settings *trial = &s->streams[1];
    assert_true(trial->same_day == STREAM_LATER_DAY && trial->side == SIDE_CREDIT);
    assert_true(trial->stays && trial->apart && trial->windows_count == 0);
    assert_true(span_is(s->streams[2].name, "rest") && s->streams[2].side == SIDE_NONE);
    assert_true(span_is(s->exposure[0].stream, "day"));
}

/* What export prints, apply reads. */
static void reads_what_it_prints(void **state)
{
    struct arena a = ARENA_INIT;
    struct cluster_settings c;
    struct bytes text = BYTES_NONE;
    char why[640] = "";
    (void)state;
    assert_int_equal(parse(full, &a, &c, why, sizeof why), SG_OK);
    assert_read(&c.shards[0]);
    cluster_yaml_print(&c, &text);
    char *printed = arena_cstr(&a, span_bytes(&text));
    assert_int_equal(parse(printed, &a, &c, why, sizeof why), SG_OK);
    assert_read(&c.shards[0]);
    bytes_release(&text);
    arena_release(&a);
}

static const struct {
    const char *streams, *why;
} refused[] = {
    {"[a, b]", "streams: expected a map of at most 8 names to their settings"},
    {"{a: {match: {sides: debit}}}", "sides"},
    {"{a: {upload: no}}", "upload"},
    {"{a: {match: {sec: []}}}", "sec: expected at least one SEC code. Remove the stream"},
    {"{a123456789b123456789c123456789d12: {}}", "streams: a name can have at most 32 characters"},
};

static void refuses(void **state)
{
    (void)state;
    for (size_t i = 0; i < sizeof refused / sizeof *refused; i++) {
        struct arena a = ARENA_INIT;
        struct cluster_settings c;
        char text[1024];
        char why[640] = "";
        (void)snprintf(text, sizeof text, HEAD "    streams: %s\n", refused[i].streams);
        enum sg_err err = parse(text, &a, &c, why, sizeof why);
        if (err != SG_INVALID || strstr(why, refused[i].why) == NULL || strstr(why, "c.yaml:9") == NULL) {
            fail_msg("%s: %s", refused[i].streams, why);
        }
        arena_release(&a);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(reads_what_it_prints),
        cmocka_unit_test(refuses),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
