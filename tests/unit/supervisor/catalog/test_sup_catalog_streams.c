/* Shards with several streams in the catalog: what they use, what is refused, what is told. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "tests/support/catalog_rig.h"

#define BANKS(more)                                                          \
    "endpoints:\n  bank: {kind: directory, drop_dir: in, staging_dir: st}\n" \
    "  other: {kind: directory, drop_dir: in2, staging_dir: st2" more "}\n"  \
    "originators:\n  acme: {company_name: ACME, company_id: \"1\"}\nshards:\n"
#define SHARD(aba, origin, streams)                                                                        \
    "  \"" aba "\": {endpoint: bank, destination_name: B, origin: \"" origin "\", origin_name: A, "        \
    "originators: [acme], windows: {zone: UTC, at: [{name: ND, close_at: \"16:15\"}]}, streams: {" streams \
    "}}\n"

static struct catalog_rig *rig_new(void)
{
    struct catalog_rig *r = catalog_rig_new(3);
    struct level_settings to = {.level = LEVEL_STREAMS, .program = span_str("0.2.0")};
    struct bytes encoded = BYTES_NONE;
    level_settings_encode(&to, &encoded);
    struct catalog_change change = {.kind = CATALOG_LEVEL, .encoded = span_bytes(&encoded)};
    assert_int_equal(catalog_rig_apply(r, r->model->version, &change, 1), SG_OK);
    bytes_release(&encoded);
    r->level = LEVEL_STREAMS;
    return r;
}

static void a_stream_brings_its_endpoint(void **state)
{
    static const char streams[] = BANKS("")
        SHARD("231380104", "121042882", "debits: {match: {side: debit}, endpoint: other}, rest: {}");
    static const char moved[] = BANKS(", mode: \"0640\"")
        SHARD("231380104", "121042882", "debits: {match: {side: debit}, endpoint: other}, rest: {}");
    struct catalog_rig *r = rig_new();
    struct catalog_plan plan;
    struct bytes composed = BYTES_NONE;
    struct settings s;
    (void)state;
    catalog_rig_applied(r, streams);
    catalog_model_compose(r->model, &r->model->shards[0], "demo", &composed);
    assert_int_equal(settings_decode(span_bytes(&composed), &r->arena, &s), SG_OK);
    assert_int_equal(s.stream_endpoints_count, 1);
    assert_true(span_is(s.stream_endpoints[0].drop_dir, "in2"));
    uint64_t version = r->model->shards[0].version;
    assert_int_equal(catalog_rig_plan(r, moved, &plan), SG_OK);
    assert_int_equal(plan.shards_count, 1); /* Its settings change, too. */
    catalog_rig_applied(r, moved);
    assert_true(r->model->shards[0].version > version);
    bytes_release(&composed);
    catalog_rig_free(r);
}

static void refuses_what_does_not_fit_together(void **state)
{
    static const struct {
        const char *yaml, *part;
    } rows[] = {
        {BANKS("") SHARD("231380104", "121042882", "a: {match: {side: debit}, endpoint: nope}, b: {}"),
         "shard 231380104: there is no endpoint nope"},
        {BANKS("") SHARD("231380104", "121042882", "a: {match: {side: debit}}, b: {match: {side: credit}}"),
         "shard 231380104: streams: b: the last stream takes all remaining payments"},
        {BANKS("") SHARD("231380104", "121042882",
                         "a: {match: {side: debit}, file_name: \"{window}{sequence}.ach\"}, b: {}"),
         "{window} runs into"},
        {BANKS("") SHARD(
             "231380104", "121042882",
             "a: {match: {side: debit}, endpoint: other, file_name: \"{date}-{modifier}.ach\"}, b: {}")
             SHARD("121042882", "121042881",
                   "a: {match: {side: debit}, endpoint: other, file_name: \"{date}-{modifier}.ach\"}, b: {}"),
         "shards 121042882 and 231380104 share the drop_dir in2"},
    };
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct catalog_rig *r = rig_new();
        struct catalog_plan plan;
        if (catalog_rig_plan(r, rows[i].yaml, &plan) != SG_INVALID || strstr(r->why, rows[i].part) == NULL) {
            fail_msg("%zu: %s", i, r->why);
        }
        catalog_rig_free(r);
    }
}

/* Files of the first and the last shard could be taken for one, though neither's own origin is the other's. */
static void shards_with_one_origin_among_them_take_turns(void **state)
{
    static const char yaml[] = BANKS("") SHARD("231380104", "121042882", "")
        SHARD("121042882", "231380104", "a: {match: {side: debit}, origin: \"011000015\"}, b: {}")
            SHARD("091000019", "021000021", "a: {match: {side: debit}, origin: \"011000015\"}, b: {}")
                SHARD("021000021", "091000019", "a: {match: {side: debit}, origin: \"021000021\"}, b: {}");
    static const struct origin_turn want[] = {{0, 3}, {1, 3}, {2, 3}, {0, 1}}; /* By routing number. */
    struct catalog_rig *r = rig_new();
    (void)state;
    catalog_rig_applied(r, yaml);
    for (size_t i = 0; i < 4; i++) {
        assert_int_equal(r->model->shards[i].origin.turn, want[i].turn);
        assert_int_equal(r->model->shards[i].origin.turns, want[i].turns);
    }
    catalog_rig_free(r);
}

static void tells_of_a_stream_that_goes(void **state)
{
    struct catalog_rig *r = rig_new();
    struct catalog_plan plan;
    char text[320];
    (void)state;
    catalog_rig_applied(r,
                        BANKS("") SHARD("231380104", "121042882", "old: {match: {side: debit}}, rest: {}"));
    assert_int_equal(catalog_rig_plan(r, BANKS("") SHARD("231380104", "121042882", "rest: {}"), &plan),
                     SG_OK);
    assert_int_equal(plan.warnings_count, 1);
    assert_non_null(strstr(span_cstr(plan.warnings[0], text, sizeof text),
                           "shard 231380104 will no longer have stream old. Its pending payments move to"));
    catalog_rig_free(r);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_stream_brings_its_endpoint),
        cmocka_unit_test(refuses_what_does_not_fit_together),
        cmocka_unit_test(shards_with_one_origin_among_them_take_turns),
        cmocka_unit_test(tells_of_a_stream_that_goes),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
