/* How long what was sent is kept, as people say it, and what they read of what has gone. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>

#include <cmocka.h>

#include "supervisor/config/cluster_yaml.h"
#include "tests/support/ach_sample.h"
#include "tests/support/catalog_rig.h"
#include "tests/support/view_rig.h"

#define SHARDS                                                                                       \
    "endpoints:\n  bank: {kind: directory, drop_dir: in, staging_dir: st}\nshards:\n"                \
    "  \"231380104\": {endpoint: bank, destination_name: B, origin: \"121042882\", origin_name: A, " \
    "windows: {zone: UTC}}\n"

static void raise_level(struct catalog_rig *r)
{
    struct level_settings to = {.level = LEVEL_RETENTION, .program = span_str("0.2.0")};
    struct bytes encoded = BYTES_NONE;
    level_settings_encode(&to, &encoded);
    struct catalog_change change = {.kind = CATALOG_LEVEL, .encoded = span_bytes(&encoded)};
    assert_int_equal(catalog_rig_apply(r, r->model->version, &change, 1), SG_OK);
    bytes_release(&encoded);
    r->level = LEVEL_RETENTION;
}

static void is_days_within_bounds(void **state)
{
    static const char *const bad[] = {"99d", "36526d", "7y", "2557", "0d", "[90d]", "99999999999999999999d"};
    struct catalog_rig *r = catalog_rig_new(3);
    struct catalog_plan plan;
    (void)state;
    assert_int_equal(catalog_rig_plan(r, "retention: 100d\n", &plan), SG_INVALID);
    assert_non_null(strstr(r->why, "retention needs format version 2, but the cluster is at version 1"));
    raise_level(r);
    for (size_t i = 0; i < sizeof bad / sizeof bad[0]; i++) {
        struct bytes yaml = BYTES_NONE;
        struct arena a = ARENA_INIT;
        struct cluster_settings c;
        char why[256] = "";
        bytes_printf(&yaml, "retention: %s\n", bad[i]);
        if (cluster_yaml_parse(span_bytes(&yaml), "cluster.yaml", &a, &c, why, sizeof why) != SG_INVALID ||
            strstr(why, "retention") == NULL) {
            fail_msg("%s: %s", bad[i], why);
        }
        arena_release(&a);
        bytes_release(&yaml);
    }
    catalog_rig_free(r);
}

/* What goes is gone: whoever makes it shorter is told so. */
static void reaches_every_shard_and_warns(void **state)
{
    static const struct {
        const char *retention;
        uint32_t days;
        const char *warning;
    } rows[] = {{"3000d", 3000, NULL},
                {"2556d", 2556, "retention is shortened to 2556d from 3000d"},
                {"100d", 100, "within the hour once they are archived"},
                {"101d", 101, NULL}};
    struct catalog_rig *r = catalog_rig_new(3);
    struct catalog_plan plan;
    struct bytes printed = BYTES_NONE;
    (void)state;
    raise_level(r);
    catalog_rig_applied(r, SHARDS);
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct bytes yaml = BYTES_NONE;
        struct bytes encoded = BYTES_NONE;
        struct arena a = ARENA_INIT;
        struct settings settings;
        char text[320];
        uint64_t version = r->model->shards[0].version;
        bytes_printf(&yaml, "retention: %s\n", rows[i].retention);
        bytes_append(&yaml, "", 1);
        assert_int_equal(catalog_rig_plan(r, (const char *)yaml.p, &plan), SG_OK);
        assert_int_equal(plan.shards_count, 1);
        assert_int_equal(plan.warnings_count, rows[i].warning != NULL);
        assert_true(rows[i].warning == NULL ||
                    strstr(span_cstr(plan.warnings[0], text, sizeof text), rows[i].warning) != NULL);
        catalog_rig_applied(r, (const char *)yaml.p);
        assert_true(r->model->shards[0].version > version);
        catalog_model_compose(r->model, &r->model->shards[0], "test", &encoded);
        assert_int_equal(settings_decode(span_bytes(&encoded), &a, &settings), SG_OK);
        assert_int_equal(settings.retention_days, rows[i].days);
        arena_release(&a);
        bytes_release(&encoded);
        bytes_release(&yaml);
    }
    catalog_rig_applied(r, SHARDS); /* Without the key it stays as it is. */
    cluster_yaml_print(&r->model->cluster, &printed);
    bytes_append(&printed, "", 1);
    assert_non_null(strstr((const char *)printed.p, "retention: 101d\n"));
    bytes_release(&printed);
    catalog_rig_free(r);
}

static void assert_gone(const struct view_rig *s, json_t *o, const char *part)
{
    assert_null(o);
    assert_string_equal(sg_err_name(s->view.err), sg_err_name(SG_CONFLICT));
    if (strstr(s->view.why, part) == NULL || strstr(s->view.why, "its retention period") == NULL) {
        fail_msg("\"%s\" is not in \"%s\"", part, s->view.why);
    }
}

static void expire(struct view_rig *s, uint32_t count)
{
    struct command c = {.kind = COMMAND_EXPIRE, .expire.count = count};
    view_rig_end(s);
    s->rig.later_ms = (RETENTION_DAYS + 1) * INT64_C(86400000);
    (void)view_rig_apply(s, &c);
    s->rig.later_ms = 0;
    view_rig_begin(s);
}

static void tells_what_became_of_it(void **state)
{
    struct view_rig s;
    struct span id = ach_sample_transfer(0).id;
    struct bytes data = BYTES_NONE;
    (void)state;
    view_rig_open(&s, 0);
    view_rig_end(&s);
    view_rig_put_applied(&s);
    struct command c = view_rig_file_command(COMMAND_FILE_CANCEL, 1, 0, "not needed");
    (void)view_rig_apply(&s, &c);
    view_rig_begin(&s);
    expire(&s, 1);
    json_t *o = view_trace(&s.view, id); /* Its file's row went first. */
    json_t *steps = json_object_get(o, "steps");
    assert_string_equal(view_rig_text(json_array_get(steps, json_array_size(steps) - 1), "what"), "removed");
    json_decref(o);
    expire(&s, EXPIRE_ROWS);
    assert_gone(&s, view_file(&s.view, span_str("1")),
                "file 1 of shard 091000019 passed its retention period and was deleted from every replica");
    assert_gone(&s, view_file(&s.view, span_str("SD1-A-1.ach")), "file SD1-A-1.ach");
    assert_false(view_file_bytes(&s.view, span_str("1"), false, 0, &data));
    assert_gone(&s, NULL, "audit_dir");
    assert_gone(&s, view_transfer(&s.view, id), "not sent with file 1");
    assert_gone(&s, view_trace(&s.view, span_str("extra")), "canceled");
    assert_null(view_transfer(&s.view, span_str("nope")));
    assert_string_equal(sg_err_name(s.view.err), sg_err_name(SG_NOTFOUND));
    s.view.err = SG_OK;
    o = view_shard(&s.view, NULL);
    assert_int_equal(view_rig_number(o, "retention_days"), RETENTION_DAYS);
    assert_int_equal(view_rig_number(o, "removed_files"), 1);
    assert_true(json_is_null(json_object_get(o, "kept_since")));
    json_decref(o);
    bytes_release(&data);
    view_rig_close(&s);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(is_days_within_bounds),
                                       cmocka_unit_test(reaches_every_shard_and_warns),
                                       cmocka_unit_test(tells_what_became_of_it)};
    hash_init();
    return cmocka_run_group_tests(tests, NULL, NULL);
}
