/* Calendars, file names and the directory of banks in the catalog: what is refused, what is told. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "tests/support/catalog_rig.h"

#define BANK "endpoints:\n  bank: {kind: directory, drop_dir: in, staging_dir: st}\n"
#define ORIGINATOR(more) "originators:\n  acme: {company_name: ACME, company_id: \"1\"" more "}\n"
#define SHARD(more)                                                                                       \
    "shards:\n  \"231380104\":\n    {endpoint: bank, destination_name: B, origin: \"121042882\", "        \
    "origin_name: A, originators: [acme], windows: {zone: UTC, calendar: fed, at: [{name: ND, close_at: " \
    "\"16:15\"}]}" more "}\n"
#define CALENDAR(exceptions) "calendars:\n  fed: {exceptions: {2026-11-27: {" exceptions "}}}\n"
#define PLAIN "calendars:\n  fed: {}\n"

static void raise_level(struct catalog_rig *r)
{
    struct level_settings to = {.level = LEVEL_TIMES, .program = span_str("0.2.0")};
    struct bytes encoded = BYTES_NONE;
    level_settings_encode(&to, &encoded);
    struct catalog_change change = {.kind = CATALOG_LEVEL, .encoded = span_bytes(&encoded)};
    assert_int_equal(catalog_rig_apply(r, r->model->version, &change, 1), SG_OK);
    bytes_release(&encoded);
    r->level = LEVEL_TIMES;
}

/* An earlier program would not understand it. */
static void each_key_has_its_level(void **state)
{
    static const struct {
        const char *yaml, *part;
    } rows[] = {
        {BANK ORIGINATOR("") CALENDAR("ND: \"13:00\"") SHARD(""),
         "calendar fed: window exceptions need format version 2"},
        {BANK ORIGINATOR("") PLAIN SHARD(", lead_days: {credit: 1}"),
         "lead_days and max_ahead are not available before format version 2"},
        {BANK ORIGINATOR("") PLAIN SHARD(", max_ahead: 30d"),
         "lead_days and max_ahead are not available before format version 2"},
        {BANK ORIGINATOR(", sides: credit") PLAIN SHARD(""),
         "sec and sides of an originator are not available before format version 2"},
        {BANK ORIGINATOR("") PLAIN SHARD(", file_name: \"{sequence}\""),
         "are not available before format version 2"},
        {"rdfi_directory: {file: f}\n", "rdfi_directory needs format version 2"},
    };
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct catalog_rig *r = catalog_rig_new(3);
        struct catalog_plan plan;
        if (catalog_rig_plan(r, rows[i].yaml, &plan) != SG_INVALID || strstr(r->why, rows[i].part) == NULL) {
            fail_msg("%zu: %s", i, r->why);
        }
        raise_level(r);
        assert_int_equal(catalog_rig_plan(r, rows[i].yaml, &plan), SG_OK);
        assert_int_equal(plan.warnings_count, 0);
        catalog_rig_free(r);
    }
}

static void a_window_that_no_shard_has_is_told(void **state)
{
    struct catalog_rig *r = catalog_rig_new(3);
    struct catalog_plan plan;
    char text[320];
    (void)state;
    raise_level(r);
    assert_int_equal(
        catalog_rig_plan(r, BANK ORIGINATOR("") CALENDAR("ND: \"13:00\", SD1: closed") SHARD(""), &plan),
        SG_OK);
    assert_int_equal(plan.warnings_count, 1);
    assert_non_null(
        strstr(span_cstr(plan.warnings[0], text, sizeof text),
               "calendar fed: exceptions: 2026-11-27: no shard with this calendar has a window named SD1"));
    catalog_rig_free(r);
}

static void new_templates_are_judged(void **state)
{
    struct catalog_rig *r = catalog_rig_new(3);
    struct catalog_plan plan;
    (void)state;
    raise_level(r);
    assert_int_equal(
        catalog_rig_plan(r, BANK ORIGINATOR("") PLAIN SHARD(", file_name: \"{window}{sequence}\""), &plan),
        SG_INVALID);
    assert_non_null(strstr(r->why, "shard 231380104: file_name: {window} runs into"));
    assert_non_null(strstr(r->why, "line "));
    catalog_rig_free(r);
}

/* Of the files 1 and 11: the eleventh could never be sealed. */
static void totals_are_not_called_as_files_are(void **state)
{
    static const char head[] =
        "endpoints:\n  bank: {kind: directory, drop_dir: in, staging_dir: st, confirm_with: "
        "totals-file, confirm_by: 1h, totals_file: {name: \"{file_name}%s\"}}\n%s";
    struct catalog_rig *r = catalog_rig_new(3);
    struct catalog_plan plan;
    char yaml[1024];
    (void)state;
    raise_level(r);
    (void)snprintf(yaml, sizeof yaml, head, "1", ORIGINATOR("") PLAIN SHARD(", file_name: \"P{sequence}\""));
    assert_int_equal(catalog_rig_plan(r, yaml, &plan), SG_INVALID);
    assert_non_null(strstr(r->why, "shard 231380104, endpoint bank: a totals file could get the same name"));
    (void)snprintf(yaml, sizeof yaml, head, ".1", ORIGINATOR("") PLAIN SHARD(", file_name: \"P{sequence}\""));
    assert_int_equal(catalog_rig_plan(r, yaml, &plan), SG_OK);
    catalog_rig_free(r);
}

/* It concerns every shard, whose log gets it. */
static void the_directory_reaches_the_shards(void **state)
{
    struct catalog_rig *r = catalog_rig_new(3);
    struct catalog_plan plan;
    struct settings s;
    struct bytes composed = BYTES_NONE;
    (void)state;
    raise_level(r);
    catalog_rig_applied(r, BANK ORIGINATOR("") PLAIN SHARD(""));
    assert_int_equal(catalog_rig_plan(r, "rdfi_directory: {file: f, unknown: refuse}\n", &plan), SG_OK);
    assert_int_equal(plan.shards_count, 1);
    catalog_rig_applied(r, "rdfi_directory: {file: f, unknown: refuse}\n");
    catalog_rig_applied(r, PLAIN); /* Which does not name it, and leaves it. */
    catalog_model_compose(r->model, &r->model->shards[0], "demo", &composed);
    assert_int_equal(settings_decode(span_bytes(&composed), &r->arena, &s), SG_OK);
    assert_true(span_is(s.rdfi.file, "f"));
    assert_int_equal(s.rdfi.unknown, RDFI_REFUSE);
    uint64_t version = s.version;

    catalog_rig_applied(r, "rdfi_directory: off\n");
    bytes_clear(&composed);
    catalog_model_compose(r->model, &r->model->shards[0], "demo", &composed);
    assert_int_equal(settings_decode(span_bytes(&composed), &r->arena, &s), SG_OK);
    assert_int_equal(s.rdfi.file.n, 0);
    assert_true(s.version > version);
    bytes_release(&composed);
    catalog_rig_free(r);
}

static struct catalog_rig *configured(void)
{
    struct catalog_rig *r = catalog_rig_new(3);
    struct catalog_plan plan;
    raise_level(r);
    assert_int_equal(catalog_rig_plan(r, BANK ORIGINATOR("") PLAIN SHARD(""), &plan), SG_OK);
    assert_int_equal(catalog_rig_apply(r, r->model->version, plan.changes, plan.changes_count), SG_OK);
    return r;
}

static void changes_that_affect_accepted_payments_warn(void **state)
{
    static const struct {
        const char *yaml, *part;
        enum catalog_risk risk;
    } rows[] = {
        {SHARD(", hold: [acme]"), "acme is put on hold", CATALOG_RISK_MONEY},
        {ORIGINATOR(", sides: credit"), "acme gets stricter sides or sec", CATALOG_RISK_MONEY},
        {"originators:\n  acme: {company_name: ACME, company_id: \"2\"}\n", "new company_id",
         CATALOG_RISK_MONEY},
        {SHARD(", streams: {all: {upload: never}}"), "never be sent", CATALOG_RISK_STOPS},
        {"calendars:\n  fed: {extra: [2026-11-27]}\n", "windows on 2026-11-27", CATALOG_RISK_TIMES},
        {"shards:\n  \"231380104\": {endpoint: bank, destination_name: B, origin: \"121042882\", "
         "origin_name: A, "
         "originators: [acme], windows: {zone: UTC, calendar: fed}}\n",
         "window ND is removed", CATALOG_RISK_TIMES},
    };
    struct catalog_rig *r = configured();
    struct catalog_plan plan;
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        if (catalog_rig_plan(r, rows[i].yaml, &plan) != SG_OK) {
            fail_msg("%zu: %s", i, r->why);
        }
        assert_int_equal(plan.warnings_count, 1);
        assert_non_null(strstr(arena_cstr(&r->arena, plan.warnings[0]), rows[i].part));
        assert_int_equal(plan.affected_count, 1);
        assert_int_equal(plan.risks[0], rows[i].risk);
    }
    assert_int_equal(catalog_rig_plan(r, SHARD(", max_ahead: 30d"), &plan), SG_OK);
    assert_int_equal(plan.warnings_count, 0);
    catalog_rig_free(r);
}

#define CATCH_ALL "defaults: {unknown_routing_number: create, template: \"231380104\"}\n"

static void a_template_that_cannot_be_copied_is_refused(void **state)
{
    struct catalog_rig *r = configured();
    struct catalog_plan plan;
    (void)state;
    assert_int_equal(catalog_rig_plan(r, CATCH_ALL, &plan), SG_OK);
    assert_int_equal(catalog_rig_plan(r, SHARD(", file_name: \"P{date}{modifier}.ach\""), &plan), SG_OK);
    assert_int_equal(catalog_rig_plan(r, SHARD(", file_name: \"P{date}{modifier}.ach\"") CATCH_ALL, &plan),
                     SG_INVALID);
    assert_non_null(strstr(r->why, "cannot copy shard 231380104"));
    catalog_rig_free(r);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_key_has_its_level),
        cmocka_unit_test(a_window_that_no_shard_has_is_told),
        cmocka_unit_test(new_templates_are_judged),
        cmocka_unit_test(changes_that_affect_accepted_payments_warn),
        cmocka_unit_test(a_template_that_cannot_be_copied_is_refused),
        cmocka_unit_test(totals_are_not_called_as_files_are),
        cmocka_unit_test(the_directory_reaches_the_shards),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
