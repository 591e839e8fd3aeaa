/* Programs that hear of events and one that screens payments, as people write them: read, refused in words,
 * printed, and given to the shards that they belong to. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "supervisor/config/cluster_yaml.h"
#include "tests/support/catalog_rig.h"
#include "tests/support/test_mutate.h"

#define SHARD(aba, more)                                                                                    \
    "  \"" aba "\": {endpoint: bank, destination_name: B, origin: \"121042882\", origin_name: A, windows: " \
    "{zone: UTC}" more "}\n"
#define HEAD "endpoints:\n  bank: {kind: directory, drop_dir: in, staging_dir: st}\nshards:\n"
#define HOOK(more) "hooks:\n  erp: {url: \"https://erp.example.net/x\", secret: erp.key" more "}\n"
#define SCREENING(more) \
    HEAD SHARD("231380104", ", screening: {url: \"https://s.example.net/\", secret: s.key" more "}")

static const char full[] =
    "hooks:\n"
    "  erp: {url: \"https://erp.example.net/events?from=bank\", secret: erp.key, ca: erp.pem, "
    "kinds: [file, transfer.cancelled], routing_numbers: [\"231380104\"], retry_for: 12h}\n"
    "  all: {url: \"http://127.0.0.1:8080/\", secret: all.key, insecure: true, form: achgateway}\n" HEAD
        SHARD("231380104",
              ", screening: {url: \"https://s.example.net/\", secret: s.key, deadline: 90s, otherwise: "
              "refuse}") SHARD("021000021", "");

static void reads_every_key(void **state)
{
    struct arena a = ARENA_INIT;
    struct cluster_settings c;
    char why[640] = "";
    (void)state;
    assert_int_equal(cluster_yaml_parse(span_str(full), "t", &a, &c, why, sizeof why), SG_OK);
    assert_true(c.has_hooks);
    assert_int_equal(c.hooks_count, 2);
    const struct hook_settings *all = &c.hooks[0], *erp = &c.hooks[1];
    assert_true(span_is(all->name, "all"));
    assert_true(all->way.insecure);
    assert_int_equal(all->kinds_count, 0);
    assert_int_equal(all->form, HOOK_FORM_ACHGATEWAY);
    assert_int_equal(erp->form, HOOK_FORM_OWN);
    assert_true(span_is(erp->way.url, "https://erp.example.net/events?from=bank"));
    assert_true(span_is(erp->way.secret, "erp.key"));
    assert_true(span_is(erp->way.ca, "erp.pem"));
    assert_int_equal(erp->kinds_count, 2);
    assert_int_equal(erp->routing_numbers_count, 1);
    assert_int_equal(erp->retry_for_ms, 12 * 3600000);
    const struct screening_settings *s = &c.shards[0].screening;
    assert_true(span_is(s->way.url, "https://s.example.net/"));
    assert_int_equal(s->deadline_ms, 90000);
    assert_int_equal(s->otherwise, SCREENING_REFUSE);
    assert_int_equal(c.shards[1].screening.way.url.n, 0);
    arena_release(&a);
}

static void read_damaged(struct span data, void *arg)
{
    struct arena a = ARENA_INIT;
    struct cluster_settings c;
    char why[640] = "";
    unsigned *taken = arg;
    if (cluster_yaml_parse(data, "t", &a, &c, why, sizeof why) == SG_OK) {
        struct bytes first = BYTES_NONE, second = BYTES_NONE;
        ++*taken;
        cluster_yaml_print(&c, &first);
        if (cluster_yaml_parse(span_bytes(&first), "t", &a, &c, why, sizeof why) != SG_OK) {
            fail_msg("%s", why);
        }
        cluster_yaml_print(&c, &second);
        assert_true(span_eq(span_bytes(&first), span_bytes(&second)));
        bytes_release(&first);
        bytes_release(&second);
    }
    arena_release(&a);
}

static void prints_what_it_read(void **state)
{
    struct arena a = ARENA_INIT;
    struct cluster_settings c;
    struct bytes text = BYTES_NONE;
    char why[640] = "";
    unsigned taken = 0;
    (void)state;
    assert_int_equal(cluster_yaml_parse(span_str(full), "t", &a, &c, why, sizeof why), SG_OK);
    cluster_yaml_print(&c, &text);
    bytes_append(&text, "", 1);
    assert_non_null(strstr((const char *)text.p, "retry_for: 43200000ms"));
    assert_non_null(strstr((const char *)text.p, "otherwise: refuse"));
    bytes_release(&text);
    arena_release(&a);
    test_mutate(span_of(full, sizeof full - 1), read_damaged, &taken, 2000, 9);
    assert_true(taken > 1);
}

/* --- In the catalog --------------------------------------------------------------------- */

static struct catalog_rig *raised(void)
{
    struct catalog_rig *r = catalog_rig_new(3);
    struct level_settings to = {.level = LEVEL_HOOKS, .program = span_str("0.2.0")};
    struct bytes encoded = BYTES_NONE;
    level_settings_encode(&to, &encoded);
    struct catalog_change change = {.kind = CATALOG_LEVEL, .encoded = span_bytes(&encoded)};
    assert_int_equal(catalog_rig_apply(r, r->model->version, &change, 1), SG_OK);
    bytes_release(&encoded);
    r->level = LEVEL_HOOKS;
    return r;
}

static void says_what_is_wrong(void **state)
{
    static const struct {
        const char *yaml, *part; /* NULL: taken. */
    } rows[] = {
        {full, NULL},
        {"hooks: {}\n", NULL},
        {HOOK(", kinds: [file.hold]"), NULL},
        {"hooks:\n  e: {url: \"http://h/\", secret: k}\n", "hook e: url: expected https://HOST/PATH"},
        {"hooks:\n  e: {url: \"https://u:p@h/\", secret: k}\n", "without a user"},
        {"hooks:\n  e: {url: \"https:///x\", secret: k}\n", "https://HOST/PATH"},
        {"hooks:\n  e: {url: \"https://h/\", secret: /etc/k}\n", "names of files in secrets_dir"},
        {"hooks:\n  \"e r\": {url: \"https://h/\", secret: k}\n", "hook e r: a name must have"},
        {HOOK(", kinds: [files]"), "unknown event files"},
        {HOOK(", kinds: [file.]"), "unknown event file."},
        {HOOK(", routing_numbers: [\"231380105\"]"), "hook erp: routing_numbers: 231380105"},
        {HOOK(", types: [ReturnFile]"), "types"},
        {HOOK(", form: achgateway, types: [Returns]"), "types"},
        {HOOK(", form: achgateway, types: [ReturnFile]"), "not available before format version 3"},
        {HOOK(", retry_for: 1s"), "retry_for: must be from 1m to 2160h"},
        {SCREENING(", deadline: 10ms"), "shard 231380104: screening: deadline: must be from 1s to 168h"},
        {SCREENING(", insecure: true"), NULL},
    };
    static const struct {
        const char *yaml, *part;
    } unread[] = {
        {"hooks:\n  e: {secret: k}\n", "missing required key url"},
        {"hooks:\n  e: {url: \"https://h/\"}\n", "missing required key secret"},
        {"hooks: [e]\n", "at most 8 names to their settings"},
        {HOOK(", kind: file"), "did you mean kinds"},
        {SCREENING(", otherwise: maybe"), "otherwise: "},
    };
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct catalog_rig *r = raised();
        struct catalog_plan plan;
        enum sg_err err = catalog_rig_plan(r, rows[i].yaml, &plan);
        if ((err == SG_OK) != (rows[i].part == NULL) ||
            (rows[i].part != NULL && strstr(r->why, rows[i].part) == NULL)) {
            fail_msg("row %zu: \"%s\" is not in \"%s\"", i, rows[i].part != NULL ? rows[i].part : "", r->why);
        }
        catalog_rig_free(r);
    }
    for (size_t i = 0; i < sizeof unread / sizeof unread[0]; i++) {
        struct arena a = ARENA_INIT;
        struct cluster_settings c;
        char why[640] = "";
        if (cluster_yaml_parse(span_str(unread[i].yaml), "t", &a, &c, why, sizeof why) != SG_INVALID ||
            strstr(why, unread[i].part) == NULL) {
            fail_msg("row %zu: \"%s\" is not in \"%s\"", i, unread[i].part, why);
        }
        arena_release(&a);
    }
}

static void waits_for_its_level(void **state)
{
    struct catalog_rig *r = catalog_rig_new(3);
    struct catalog_plan plan;
    (void)state;
    assert_int_equal(catalog_rig_plan(r, HOOK(""), &plan), SG_INVALID);
    assert_non_null(strstr(r->why, "hooks needs format version 2, but the cluster is at version 1"));
    assert_int_equal(catalog_rig_plan(r, SCREENING(""), &plan), SG_INVALID);
    assert_non_null(strstr(r->why, "screening is not available before format version 2"));
    catalog_rig_free(r);
}

/* Of a shard, by its place; the version that they are of. */
static uint64_t hear(struct catalog_rig *r, size_t shard, size_t expected)
{
    struct bytes composed = BYTES_NONE;
    struct settings s;
    catalog_model_compose(r->model, &r->model->shards[shard], "demo", &composed);
    assert_int_equal(settings_decode(span_bytes(&composed), &r->arena, &s), SG_OK);
    assert_int_equal(s.hooks_count, expected);
    bytes_release(&composed);
    return r->model->shards[shard].version;
}

static void each_shard_has_those_that_hear_of_it(void **state)
{
    struct catalog_rig *r = raised();
    (void)state;
    catalog_rig_applied(r, full);
    assert_int_equal(r->model->shards[0].settings.routing_number.n, 21000021);
    uint64_t first = hear(r, 0, 1);
    (void)hear(r, 1, 2);
    /* A file that does not speak of them leaves them; an empty section ends them, and each step is newer. */
    catalog_rig_applied(r, "retention: 400d\n");
    uint64_t second = hear(r, 0, 1);
    assert_true(second > first);
    catalog_rig_applied(r, "hooks: {}\n");
    assert_true(hear(r, 0, 0) > second);
    (void)hear(r, 1, 0);
    catalog_rig_free(r);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(reads_every_key),
        cmocka_unit_test(prints_what_it_read),
        cmocka_unit_test(says_what_is_wrong),
        cmocka_unit_test(waits_for_its_level),
        cmocka_unit_test(each_shard_has_those_that_hear_of_it),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
