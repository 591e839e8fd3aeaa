/* The catalog's level: moved by its log, never back, and not over the head of a program. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>

#include <cmocka.h>

#include "tests/support/catalog_rig.h"

static struct catalog_change level_change(struct catalog_rig *r, uint32_t level, const char *program)
{
    struct level_settings to = {.level = level, .program = span_str(program)};
    struct bytes encoded = BYTES_NONE;
    struct catalog_change change = {.kind = CATALOG_LEVEL};
    level_settings_encode(&to, &encoded);
    change.encoded = arena_dup(&r->arena, span_bytes(&encoded));
    bytes_release(&encoded);
    return change;
}

static enum sg_err apply_one(struct catalog_rig *r, struct catalog_change change)
{
    return catalog_rig_apply(r, r->model->version, &change, 1);
}

static void a_level_moves_by_the_log_and_never_back(void **state)
{
    struct catalog_rig *r = catalog_rig_new(3);
    struct catalog_plan plan;
    (void)state;
    assert_int_equal(r->model->level.level, 1);
    r->level = 2;
    assert_int_equal(apply_one(r, catalog_rig_node(r, 4, "n4", "n4", 4)), SG_CONFLICT);
    assert_non_null(strstr(r->why, "the change needs format version 2, but the cluster is at version 1"));
    r->level = 1;
    /* A key of level 2 waits for it. */
    assert_int_equal(catalog_rig_plan(r, "defaults: {finalize_upgrade_after: 1h}\n", &plan), SG_INVALID);
    assert_non_null(strstr(r->why, "format version 2, but the cluster is at version 1"));
    assert_int_equal(catalog_rig_plan(r, "defaults: {template: \"231380104\"}\n", &plan), SG_INVALID);
    assert_non_null(strstr(r->why, "defaults: template needs format version 2"));
    static const char keep[] = "endpoints:\n  bank: {kind: directory, drop_dir: in, staging_dir: st}\n"
                               "shards:\n  \"231380104\": {endpoint: bank, destination_name: B, origin: "
                               "\"121042882\", origin_name: A, "
                               "windows: {zone: UTC}, text: keep}\n";
    assert_int_equal(catalog_rig_plan(r, keep, &plan), SG_INVALID);
    assert_non_null(strstr(r->why, "text: keep need format version 2"));
    static const char probe[] = "endpoints:\n  bank: {kind: directory, drop_dir: in, staging_dir: st}\n"
                                "shards:\n  \"231380104\": {endpoint: bank, destination_name: B, origin: "
                                "\"121042882\", origin_name: A, windows: {zone: UTC}, probe_before: 1s}\n";
    assert_int_equal(catalog_rig_plan(r, probe, &plan), SG_INVALID);
    assert_non_null(strstr(r->why, "probe_before needs format version 2"));
    static const char classes[] = "endpoints:\n  bank: {kind: directory, drop_dir: in, staging_dir: st, "
                                  "on_doubt: resend}\n";
    assert_int_equal(catalog_rig_plan(r, classes, &plan), SG_INVALID);
    assert_non_null(strstr(r->why, "temp_suffix need format version 2"));
    static const char own[] = "endpoints:\n  bank: {kind: program, drop_dir: in, staging_dir: st}\n";
    assert_int_equal(catalog_rig_plan(r, own, &plan), SG_INVALID);
    assert_non_null(strstr(r->why, "kind: program needs format version 2"));
    assert_int_equal(apply_one(r, level_change(r, 2, "0.2.0")), SG_OK);
    assert_int_equal(r->model->level.level, 2);
    assert_int_equal(catalog_rig_plan(r, probe, &plan), SG_INVALID);
    assert_non_null(strstr(r->why, "probe_before: must be from 1m to 24h"));
    assert_true(span_is(r->model->level.program, "0.2.0"));
    assert_int_equal(apply_one(r, level_change(r, 2, "0.2.0")), SG_CONFLICT);
    assert_int_equal(apply_one(r, level_change(r, 1, "0.1.0")), SG_CONFLICT);
    assert_non_null(strstr(r->why, "can only increase"));
    /* What was made before still counts, by the rules it was made under. */
    assert_int_equal(apply_one(r, catalog_rig_node(r, 4, "n4", "n4", 4)), SG_OK);
    r->level = 2;
    catalog_rig_applied(r, "defaults: {finalize_upgrade_after: 1h}\n");
    assert_int_equal(r->model->cluster.finalize_after_ms, 3600000);
    catalog_rig_applied(r, keep);
    assert_true(r->model->shards[0].settings.keep_case);
    catalog_rig_free(r);
}

static void sftp_waits_for_its_level(void **state)
{
    static const char sftp[] =
        "endpoints:\n  bank: {kind: sftp, host: h, user: u, key: k, drop_dir: /in, staging_dir: /st, "
        "host_keys: "
        "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIMNG7cZBbhB7o+hR77mv2NU2WlsQZRGdfIxL3FaDBnQ0}\n";
    struct catalog_rig *r = catalog_rig_new(3);
    struct catalog_plan plan;
    (void)state;
    assert_int_equal(catalog_rig_plan(r, sftp, &plan), SG_INVALID);
    assert_non_null(
        strstr(r->why, "endpoint bank: kind: sftp needs format version 2, but the cluster is at version 1"));
    /* apply does not rely on the plan. */
    assert_int_equal(catalog_rig_apply(r, r->model->version, plan.changes, plan.changes_count), SG_INVALID);
    assert_non_null(strstr(r->why, "format version 2"));
    assert_int_equal(r->model->cluster.endpoints_count, 0);
    assert_int_equal(apply_one(r, level_change(r, 2, "0.2.0")), SG_OK);
    r->level = 2;
    catalog_rig_applied(r, sftp);
    assert_int_equal(r->model->cluster.endpoints[0].kind, ENDPOINT_SFTP);
    catalog_rig_free(r);
}

#define SERVER "kind: ftp, host: 127.0.0.1, user: u, password: p, "
#define ONE_FOLDER SERVER "drop_dir: /in, staging_dir: /in"

static void drop_boxes_wait_for_their_level(void **state)
{
    static const struct {
        const char *yaml;
        const char *refusals[2]; /* At levels 2 and 3; NULL: accepted. */
    } rows[] = {
        {"endpoints:\n  a: {" SERVER "drop_dir: /in, staging_dir: /st, rename: none, write_only: true}\n",
         {"write_only needs format version 3", NULL}},
        {"endpoints:\n  a: {" ONE_FOLDER ", temp_suffix: .tmp}\n", {"must not be the drop_dir", NULL}},
        {"endpoints:\n  a: {" ONE_FOLDER "}\n", {"must not be the drop_dir", "set temp_suffix"}},
        {"endpoints:\n  a: {" ONE_FOLDER ", temp_suffix: .tmp}\n  b: {" ONE_FOLDER ", temp_suffix: .tmp}\n",
         {"must not be the drop_dir", NULL}},
        {"endpoints:\n  a: {" ONE_FOLDER ", temp_suffix: .tmp}\n  b: {" ONE_FOLDER ", temp_suffix: .new}\n",
         {"must not be the drop_dir", "share a folder"}},
        {"endpoints:\n  a: {" ONE_FOLDER ", temp_suffix: .tmp}\n  b: {" SERVER
         "drop_dir: /b, staging_dir: /in}\n",
         {"must not be the drop_dir", "share a folder"}},
    };
    struct catalog_rig *r = catalog_rig_new(3);
    (void)state;
    for (r->level = 1; r->level < LEVEL_DROP_BOXES;) {
        assert_int_equal(apply_one(r, level_change(r, r->level + 1, level_program(r->level + 1))), SG_OK);
        r->level++;
        for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
            struct catalog_plan plan;
            const char *refusal = rows[i].refusals[r->level - 2];
            assert_int_equal(catalog_rig_plan(r, rows[i].yaml, &plan), refusal == NULL ? SG_OK : SG_INVALID);
            assert_true(refusal == NULL || strstr(r->why, refusal) != NULL);
        }
    }
    catalog_rig_free(r);
}

static void a_direct_upload_is_not_read_back(void **state)
{
    static const struct {
        const char *yaml;
        size_t warnings_count;
    } rows[] = {
        {"endpoints:\n  a: {" SERVER "drop_dir: /in, staging_dir: /st, rename: none, confirm: hash}\n", 1},
        {"endpoints:\n  a: {" SERVER "drop_dir: /in, staging_dir: /st, rename: none, confirm: readback}\n",
         1},
        {"endpoints:\n  a: {" SERVER "drop_dir: /in, staging_dir: /st, confirm: hash}\n", 0},
        {"endpoints:\n  a: {kind: directory, drop_dir: /in, staging_dir: /st, rename: none}\n", 0},
    };
    struct catalog_rig *r = catalog_rig_new(3);
    (void)state;
    r->level = 2;
    assert_int_equal(apply_one(r, level_change(r, 2, level_program(2))), SG_OK);
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct catalog_plan plan;
        char text[200];
        assert_int_equal(catalog_rig_plan(r, rows[i].yaml, &plan), SG_OK);
        assert_int_equal(plan.warnings_count, rows[i].warnings_count);
        assert_true(plan.warnings_count == 0 ||
                    strstr(span_cstr(plan.warnings[0], text, sizeof text), "not read back") != NULL);
    }
    catalog_rig_free(r);
}

static void stops_at_a_level_to_come(void **state)
{
    struct catalog_rig *r = catalog_rig_new(3);
    (void)state;
    struct bytes before = catalog_rig_content(r);
    assert_int_equal(apply_one(r, level_change(r, LEVEL_MAX + 1, "9.1.0")), SG_UNSUPPORTED);
    assert_non_null(strstr(r->why, "needs shardgated 9.1.0 or later"));
    struct bytes after = catalog_rig_content(r);
    assert_true(span_eq(span_bytes(&before), span_bytes(&after)));
    bytes_release(&before);
    bytes_release(&after);
    catalog_rig_free(r);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_level_moves_by_the_log_and_never_back),
        cmocka_unit_test(sftp_waits_for_its_level),
        cmocka_unit_test(drop_boxes_wait_for_their_level),
        cmocka_unit_test(a_direct_upload_is_not_read_back),
        cmocka_unit_test(stops_at_a_level_to_come),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
