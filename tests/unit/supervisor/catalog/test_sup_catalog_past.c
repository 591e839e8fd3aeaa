/* Earlier versions of the configuration: kept, compared, shown, brought back; and what people are told of a plan. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "proto/level.h"
#include "supervisor/base/verb.h"
#include "supervisor/catalog/catalog.h"
#include "supervisor/config/cluster_yaml.h"
#include "tests/support/catalog_rig.h"

#define ENDPOINT(dir) "endpoints:\n  bank: {kind: directory, drop_dir: " dir ", staging_dir: st}\n"
#define ORIGINATOR "originators:\n  acme: {company_name: ACME, company_id: \"1234567890\"}\n"
#define SHARD(more)                                                                                        \
    "shards:\n  \"231380104\": {endpoint: bank, destination_name: B, origin: \"121042882\", origin_name: " \
    "A, "                                                                                                  \
    "originators: [acme], windows: {zone: UTC}" more "}\n"

static struct catalog_rig *rig_new(void)
{
    struct catalog_rig *r = catalog_rig_new(3);
    const struct level_settings to = {.level = LEVEL_MAX, .program = span_str("t")};
    struct bytes encoded = BYTES_NONE;
    level_settings_encode(&to, &encoded);
    struct catalog_change raise = {.kind = CATALOG_LEVEL, .encoded = span_bytes(&encoded)};
    assert_int_equal(catalog_rig_apply(r, r->model->version, &raise, 1), SG_OK);
    bytes_release(&encoded);
    r->level = LEVEL_MAX;
    return r;
}

/* As who; the version that came of it. */
static uint64_t applied(struct catalog_rig *r, const char *who, const char *yaml)
{
    struct catalog_plan plan;
    struct bytes encoded = BYTES_NONE;
    assert_int_equal(catalog_rig_plan(r, yaml, &plan), SG_OK);
    const struct catalog_command c = {.level = LEVEL_MAX,
                                      .time_ms = (int64_t)r->index * 1000,
                                      .node = span_str("n1"),
                                      .by = span_str(who),
                                      .base_version = r->model->version,
                                      .changes = plan.changes,
                                      .changes_count = plan.changes_count};
    catalog_command_encode(&c, &encoded);
    assert_int_equal(catalog_rig_apply_bytes(r, span_bytes(&encoded)), SG_OK);
    bytes_release(&encoded);
    return r->model->version;
}

static void assert_lines(const struct catalog_plan *plan, const char *const *wanted)
{
    size_t count = 0;
    for (; wanted[count] != NULL; count++) {
        assert_true(count < plan->lines_count);
        if (!span_is(plan->lines[count], wanted[count])) {
            fail_msg("%s is not %.*s", wanted[count], (int)plan->lines[count].n,
                     (const char *)plan->lines[count].p);
        }
    }
    assert_int_equal(plan->lines_count, count);
}

static void assert_prints(const struct cluster_settings *c, const char *wanted, bool is_there)
{
    struct bytes text = BYTES_NONE;
    cluster_yaml_print(c, &text);
    bytes_append(&text, "", 1);
    assert_int_equal(strstr((const char *)text.p, wanted) != NULL, is_there);
    bytes_release(&text);
}

static void each_change_leaves_what_it_found(void **state)
{
    struct catalog_rig *r = rig_new();
    struct cluster_settings then;
    struct catalog_plan plan;
    char why[256];
    (void)state;
    assert_int_equal(r->model->pasts_count, 0); /* Nodes and levels are no configuration. */
    uint64_t first = applied(r, "user/alice", ENDPOINT("in") ORIGINATOR SHARD(""));
    uint64_t second = applied(r, "user/bob", ENDPOINT("other"));
    uint64_t third = applied(r, "",
                             "endpoints:\n  late: {kind: directory, drop_dir: l, staging_dir: ls}\n"
                             "retention: 900d\n");
    assert_int_equal(r->model->pasts_count, 3);
    assert_true(catalog_past_version(&r->model->pasts[1]) == second);
    assert_true(span_is(r->model->pasts[1].by, "user/bob"));
    assert_int_equal(r->model->pasts[1].before_count, 1);

    assert_int_equal(catalog_past_compare(r->model, first, 0, &r->arena, &plan, why, sizeof why), SG_OK);
    assert_lines(&plan, (const char *const[]){"~ endpoint bank", "+ endpoint late", "~ defaults", NULL});
    assert_int_equal(catalog_past_compare(r->model, third, second, &r->arena, &plan, why, sizeof why), SG_OK);
    assert_lines(&plan, (const char *const[]){"- endpoint late", "~ defaults", NULL});
    assert_int_equal(catalog_past_compare(r->model, first, first, &r->arena, &plan, why, sizeof why), SG_OK);
    assert_int_equal(plan.lines_count, 0);

    assert_int_equal(catalog_past_settings(r->model, first, &r->arena, &then, why, sizeof why), SG_OK);
    assert_int_equal(then.endpoints_count, 1);
    assert_int_equal(then.shards_count, 1);
    assert_prints(&then, "drop_dir: \"in\"", true);
    assert_prints(&then, "retention", false);
    assert_int_equal(catalog_past_settings(r->model, third, &r->arena, &then, why, sizeof why), SG_OK);
    assert_prints(&then, "retention: 900d", true);
    assert_int_equal(catalog_past_settings(r->model, first - 1, &r->arena, &then, why, sizeof why),
                     SG_NOTFOUND);
    catalog_rig_free(r);
}

static void going_back_is_a_change_like_others(void **state)
{
    struct catalog_rig *r = rig_new();
    struct catalog_plan plan;
    char why[640];
    (void)state;
    uint64_t first =
        applied(r, "", ENDPOINT("in") ORIGINATOR SHARD("") "users:\n  alice: {roles: [admin]}\n");
    (void)applied(r, "", ENDPOINT("other") SHARD(", text: keep, replicas: [n1, n2, n3], preferred: n2"));
    (void)applied(
        r, "",
        "endpoints:\n  late: {kind: directory, drop_dir: l, staging_dir: ls}\n"
        "retention: 900d\nretention_export: none\nusers:\n  alice: {roles: [admin], disabled: false}\n"
        "  bob: {roles: [admin]}\n");
    assert_int_equal(catalog_plan_rollback(r->model, first, &r->arena, &plan, why, sizeof why), SG_OK);
    assert_lines(&plan, (const char *const[]){"~ endpoint bank", "~ shard 231380104", "~ defaults", NULL});
    assert_int_equal(plan.warnings_count, 2);
    assert_non_null(strstr((const char *)plan.warnings[0].p, "endpoint late"));
    assert_int_equal(catalog_rig_apply(r, r->model->version, plan.changes, plan.changes_count), SG_OK);
    assert_prints(&r->model->cluster, "drop_dir: \"in\"", true);
    assert_prints(&r->model->cluster, "text: upper", true);
    assert_int_equal(r->model->cluster.retention_days, RETENTION_DAYS);
    assert_int_equal(r->model->cluster.exported, EXPORT_FIRST);
    assert_int_equal(r->model->cluster.users_count, 2); /* Bob is not shut out by going back. */
    assert_int_equal(r->model->cluster.shards[0].replicas_count, 3);
    /* There and back again: nothing is left to do. */
    assert_int_equal(catalog_plan_rollback(r->model, first, &r->arena, &plan, why, sizeof why), SG_OK);
    assert_int_equal(plan.changes_count, 0);
    catalog_rig_free(r);
}

/* Nothing was changed about it since. */
static void new_routing_numbers_are_made_as_before(void **state)
{
    struct catalog_rig *r = rig_new();
    struct catalog_plan plan;
    char why[640];
    (void)state;
    uint64_t first = applied(r, "",
                             ENDPOINT("in") ORIGINATOR SHARD("") "defaults: {unknown_routing_number: park, "
                                                                 "template: \"231380104\"}\n");
    (void)applied(r, "", ENDPOINT("other"));
    assert_int_equal(catalog_plan_rollback(r->model, first, &r->arena, &plan, why, sizeof why), SG_OK);
    assert_lines(&plan, (const char *const[]){"~ endpoint bank", NULL});
    catalog_rig_free(r);
}

/* Its bank may take no files any more. */
static void who_was_retired_stays_so(void **state)
{
    struct catalog_rig *r = rig_new();
    struct catalog_plan plan;
    char why[640];
    (void)state;
    uint64_t first = applied(r, "", ENDPOINT("in") ORIGINATOR SHARD(""));
    (void)applied(r, "", ENDPOINT("other") SHARD(", text: keep, retired: true"));
    assert_int_equal(catalog_plan_rollback(r->model, first, &r->arena, &plan, why, sizeof why), SG_OK);
    assert_lines(&plan, (const char *const[]){"~ endpoint bank", "~ shard 231380104", NULL});
    assert_int_equal(plan.warnings_count, 1);
    assert_non_null(strstr((const char *)plan.warnings[0].p, "stay retired, such as 231380104"));
    assert_int_equal(catalog_rig_apply(r, r->model->version, plan.changes, plan.changes_count), SG_OK);
    assert_true(r->model->cluster.shards[0].retired);
    assert_prints(&r->model->cluster, "text: upper", true);
    /* A file that does not know of it brings it back, and says so. */
    assert_int_equal(catalog_rig_plan(r, SHARD(""), &plan), SG_OK);
    assert_int_equal(plan.risks[0], CATALOG_RISK_MONEY);
    assert_int_equal(plan.warnings_count, 1);
    assert_non_null(strstr((const char *)plan.warnings[0].p, "will accept payments again"));
    catalog_rig_free(r);
}

static void moved_replicas_make_no_version(void **state)
{
    struct catalog_rig *r = rig_new();
    const struct catalog_wish w = {.kind = OPERATION_REMOVE,
                                   .routing_number = {231380104},
                                   .from = span_str("n3"),
                                   .by = span_str("user/alice"),
                                   .is_forced = true,
                                   .now_ms = 1000};
    struct catalog_plan plan;
    struct span name;
    char why[640];
    (void)state;
    (void)applied(r, "", ENDPOINT("in") ORIGINATOR SHARD(""));
    assert_int_equal(catalog_plan_operation(r->model, &w, &r->arena, &plan, &name, why, sizeof why), SG_OK);
    assert_int_equal(catalog_rig_apply(r, r->model->version, plan.changes, plan.changes_count), SG_OK);
    assert_int_equal(r->model->cluster.shards[0].replicas_count, 2);
    assert_int_equal(r->model->pasts_count, 1);
    catalog_rig_free(r);
}

/* Else a thousand of them would throw out what people changed. Who goes back keeps what he has configured since. */
static void payments_make_no_version(void **state)
{
    struct catalog_rig *r = rig_new();
    struct catalog_plan plan;
    char why[640];
    (void)state;
    uint64_t first = applied(r, "",
                             ENDPOINT("in") ORIGINATOR SHARD("") "defaults: {unknown_routing_number: create, "
                                                                 "template: \"231380104\"}\n");
    catalog_plan_unknown(r->model, (struct aba){91000019}, &r->arena, &plan);
    assert_int_equal(plan.changes_count, 1);
    assert_int_equal(catalog_rig_apply(r, r->model->version, plan.changes, plan.changes_count), SG_OK);
    assert_int_equal(r->model->cluster.shards_count, 2);
    assert_int_equal(r->model->pasts_count, 1);
    (void)applied(r, "",
                  "shards:\n  \"091000019\": {endpoint: bank, destination_name: C, origin: \"121042882\", "
                  "origin_name: A, originators: [acme], windows: {zone: UTC}}\n");
    assert_int_equal(r->model->pasts_count, 2);
    assert_int_equal(catalog_plan_rollback(r->model, first, &r->arena, &plan, why, sizeof why), SG_OK);
    assert_int_equal(plan.changes_count, 0);
    assert_int_equal(plan.warnings_count, 1);
    assert_non_null(strstr((const char *)plan.warnings[0].p, "shard 091000019"));
    catalog_rig_free(r);
}

static void the_oldest_make_room(void **state)
{
    struct catalog_rig *r = rig_new();
    struct catalog_plan plan;
    char yaml[64];
    char why[256];
    (void)state;
    uint64_t first = applied(r, "", "retention: 900d\n");
    for (unsigned i = 0; i < CONFIG_PASTS_MAX; i++) {
        (void)snprintf(yaml, sizeof yaml, "retention: %ud\n", 1000 + i);
        (void)applied(r, "", yaml);
    }
    assert_int_equal(r->model->pasts_count, CONFIG_PASTS_MAX);
    assert_int_equal(catalog_past_compare(r->model, first, 0, &r->arena, &plan, why, sizeof why),
                     SG_NOTFOUND);
    assert_non_null(strstr(why, "config history"));
    uint64_t oldest = catalog_past_version(&r->model->pasts[0]);
    assert_int_equal(catalog_past_compare(r->model, oldest, 0, &r->arena, &plan, why, sizeof why), SG_OK);
    catalog_rig_free(r);
}

/* More than is kept: then there is no way back over it, and everybody is told. */
static void too_much_ends_the_history(void **state)
{
    struct catalog_rig *r = rig_new();
    size_t count = CONFIG_PAST_MAX_BYTES / (USER_SHARDS_MAX * ABA_TEXT_SIZE) + 100;
    struct user_settings *users = arena_array(&r->arena, count, sizeof *users);
    struct span *numbers = arena_array(&r->arena, USER_SHARDS_MAX, sizeof *numbers);
    const struct cluster_settings wanted = {.users = users, .users_count = count};
    struct catalog_plan plan;
    char why[640];
    (void)state;
    for (size_t i = 0; i < USER_SHARDS_MAX; i++) {
        numbers[i] = span_str("231380104");
    }
    for (int round = 0; round < 2; round++) {
        for (size_t i = 0; i < count; i++) {
            users[i] = (struct user_settings){.name = span_str(arena_printf(&r->arena, "user/u%05zu", i)),
                                              .roles = 1u << RIGHT_ADMIN | (round > 0 ? 1u << RIGHT_READ : 0),
                                              .routing_numbers = i == 0 ? NULL : numbers,
                                              .routing_numbers_count = i == 0 ? 0 : USER_SHARDS_MAX};
        }
        if (catalog_plan(r->model, &wanted, &r->arena, &plan, why, sizeof why) != SG_OK) {
            fail_msg("%s", why);
        }
        assert_int_equal(plan.changes_count, count);
        assert_int_equal(catalog_rig_apply(r, r->model->version, plan.changes, plan.changes_count), SG_OK);
    }
    assert_int_equal(r->model->pasts_count, 1);
    assert_true(r->model->pasts[0].is_cut);
    assert_int_equal(r->model->pasts[0].before_count, 0);
    catalog_rig_free(r);
}

static void nobody_writes_history_himself(void **state)
{
    struct catalog_rig *r = rig_new();
    const struct past_settings p = {.name = span_str("00000000000000000007")};
    struct bytes encoded = BYTES_NONE;
    (void)state;
    past_settings_encode(&p, &encoded);
    struct catalog_change change = {.kind = CATALOG_PAST, .name = p.name, .encoded = span_bytes(&encoded)};
    assert_int_equal(catalog_rig_apply(r, r->model->version, &change, 1), SG_INVALID);
    assert_int_equal(r->model->pasts_count, 0);
    bytes_release(&encoded);
    catalog_rig_free(r);
}

/* --- What people are told --------------------------------------------------------------------------- */

static void dangers_are_told(void **state)
{
    static const struct {
        const char *reason, *yaml;
        enum catalog_risk risk;
    } rows[] = {
        {"it takes no payments any more", SHARD(", retired: true"), CATALOG_RISK_STOPS},
        {"payments above it stay behind", SHARD(", limits: {max_file_cents: 5}"), CATALOG_RISK_STOPS},
        {"what is older goes", "retention: 900d\n", CATALOG_RISK_STOPS},
        {"it goes without an archive", "retention_export: none\n", CATALOG_RISK_STOPS},
        {"it waits for one, as it did", "retention_export: first\n", CATALOG_RISK_TIMES},
        {"its files look other", SHARD(", text: keep"), CATALOG_RISK_TIMES},
        {"they wait for a person", SHARD(", hold: [acme]"), CATALOG_RISK_MONEY},
        {"files go elsewhere", ENDPOINT("other"), CATALOG_RISK_MONEY},
        {"somebody may do something", "users:\n  alice: {roles: [admin]}\n", CATALOG_RISK_ACCESS},
        {"nothing uses it", "calendars:\n  fed: {holidays: federal-reserve}\n", CATALOG_RISK_ADDS},
    };
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct catalog_rig *r = rig_new();
        struct catalog_plan plan;
        (void)applied(r, "", ENDPOINT("in") ORIGINATOR SHARD(""));
        assert_int_equal(catalog_rig_plan(r, rows[i].yaml, &plan), SG_OK);
        assert_int_equal(plan.lines_count, 1);
        if (plan.risks[0] != rows[i].risk) {
            fail_msg("%s: %s", rows[i].reason, catalog_risk_name(plan.risks[0]));
        }
        assert_int_equal(plan.retiring_count, i == 0);
        catalog_rig_free(r);
    }
}

static void what_a_file_leaves_out_is_told(void **state)
{
    struct catalog_rig *r = rig_new();
    struct cluster_settings wanted;
    struct catalog_unnamed unnamed;
    char why[256];
    (void)state;
    (void)applied(r, "", ENDPOINT("in") ORIGINATOR SHARD(""));
    assert_int_equal(cluster_yaml_parse(span_str(ORIGINATOR), "t", &r->arena, &wanted, why, sizeof why),
                     SG_OK);
    catalog_unnamed(r->model, &wanted, &r->arena, &unnamed);
    assert_int_equal(unnamed.count, 2);
    assert_true(span_is(unnamed.first[0], "shard 231380104"));
    assert_true(span_is(unnamed.first[1], "endpoint bank"));
    catalog_rig_free(r);
}

static void a_slip_is_answered_with_the_name(void **state)
{
    static const struct {
        const char *name, *meant;
    } rows[] = {{"n22", " (did you mean n2?)"}, {"n2", " (did you mean n2?)"}, {"payroll", ""}};
    struct catalog_rig *r = rig_new();
    char out[CATALOG_MEANT_SIZE];
    struct catalog_plan plan;
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        assert_string_equal(catalog_meant_node(r->model, span_str(rows[i].name), out), rows[i].meant);
    }
    assert_int_equal(
        catalog_rig_plan(r,
                         ENDPOINT("in") "shards:\n  \"231380104\": {endpoint: bamk, destination_name: B, "
                                        "origin: \"121042882\", origin_name: A, windows: {zone: UTC}}\n",
                         &plan),
        SG_INVALID);
    assert_non_null(strstr(r->why, "there is no endpoint bamk (did you mean bank?)"));
    catalog_rig_free(r);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_change_leaves_what_it_found),
        cmocka_unit_test(going_back_is_a_change_like_others),
        cmocka_unit_test(new_routing_numbers_are_made_as_before),
        cmocka_unit_test(who_was_retired_stays_so),
        cmocka_unit_test(moved_replicas_make_no_version),
        cmocka_unit_test(payments_make_no_version),
        cmocka_unit_test(the_oldest_make_room),
        cmocka_unit_test(too_much_ends_the_history),
        cmocka_unit_test(nobody_writes_history_himself),
        cmocka_unit_test(dangers_are_told),
        cmocka_unit_test(what_a_file_leaves_out_is_told),
        cmocka_unit_test(a_slip_is_answered_with_the_name),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
