/* Directories from which the bank's files are fetched, as people write them: read, refused in words, printed. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "supervisor/config/cluster_yaml.h"
#include "tests/support/catalog_rig.h"

#define SHARD(inbound)                                                                               \
    "endpoints:\n  bank: {kind: directory, drop_dir: in, staging_dir: st}\nshards:\n"                \
    "  \"231380104\": {endpoint: bank, destination_name: B, origin: \"121042882\", origin_name: A, " \
    "windows: "                                                                                      \
    "{zone: UTC}, inbound: " inbound "}\n"

/* The same bank, which says in "out" what it has. */
#define ACKS(inbound)                                                                                \
    "endpoints:\n  bank: {kind: directory, drop_dir: in, staging_dir: st, confirm_with: ack, "       \
    "confirm_by: 1h, receipt_dir: out, ack: {name: \"{file_name}.*.ack\"}}\nshards:\n"               \
    "  \"231380104\": {endpoint: bank, destination_name: B, origin: \"121042882\", origin_name: A, " \
    "windows: {zone: UTC}, inbound: " inbound "}\n"

#define OTHER(inbound)                                                                               \
    "  \"121042882\": {endpoint: bank, destination_name: B, origin: \"121042882\", origin_name: A, " \
    "windows: {zone: UTC}, inbound: " inbound "}\n"

static const char full[] =
    SHARD("[{dir: out, kind: returns, match: \"R*.ach\", after: delete, every: 15m, "
          "decrypt: bank-keys, unpack: true}, {dir: out}, "
          "{dir: more, kind: acks, after: move seen}], return_rates: {unauthorized: 0.4, overall: 12}");

static void reads_and_prints(void **state)
{
    struct arena a = ARENA_INIT;
    struct bytes text = BYTES_NONE;
    struct cluster_settings c;
    char why[640] = "";
    (void)state;
    assert_int_equal(cluster_yaml_parse(span_str(full), "t", &a, &c, why, sizeof why), SG_OK);
    for (int round = 0; round < 2; round++) { /* And what is printed says the same. */
        const struct shard_settings *s = &c.shards[0];
        assert_int_equal(s->inbound_count, 3);
        assert_int_equal(s->return_rates[RATE_UNAUTHORIZED], 40);
        assert_int_equal(s->return_rates[RATE_ADMINISTRATIVE], 0);
        assert_int_equal(s->return_rates[RATE_OVERALL], 1200);
        assert_true(span_is(s->inbound[0].dir, "out") && span_is(s->inbound[0].match, "R*.ach"));
        assert_true(s->inbound[0].kind == INBOUND_RETURNS && s->inbound[0].deletes);
        assert_int_equal(s->inbound[0].every_ms, 900000);
        assert_true(span_is(s->inbound[0].decrypt, "bank-keys") && s->inbound[0].unpacks);
        assert_true(s->inbound[1].decrypt.n == 0 && !s->inbound[1].unpacks);
        assert_true(s->inbound[1].kind == INBOUND_AUTO && !s->inbound[1].deletes);
        assert_int_equal(s->inbound[1].move_to.n + s->inbound[1].match.n, 0);
        assert_int_equal(s->inbound[1].every_ms, INBOUND_EVERY_MS);
        assert_true(span_is(s->inbound[2].move_to, "seen") && !s->inbound[2].deletes);
        bytes_clear(&text);
        cluster_yaml_print(&c, &text);
        assert_int_equal(cluster_yaml_parse(span_bytes(&text), "t", &a, &c, why, sizeof why), SG_OK);
    }
    bytes_release(&text);
    arena_release(&a);
}

static void says_what_is_wrong(void **state)
{
    static const struct {
        const char *yaml, *part; /* NULL: taken. */
    } rows[] = {
        {full, NULL},
        {SHARD("[{dir: out, decrypt: k, legacy_keys: true, signed_by: "
               "[eed8039f1f2a08527223c264f6dd8682b9b2ca46]}]"),
         "not available before format version 3"},
        {SHARD("[{dir: out, decrypt: k, signed_by: [B9B2CA46]}]"),
         "signed_by: expected a full key fingerprint"},
        {SHARD("[{dir: out, signed_by: [EED8039F1F2A08527223C264F6DD8682B9B2CA46]}]"), "Set decrypt"},
        {SHARD("[{dir: in}]"), "is used for outgoing files"},
        {SHARD("[{dir: st}]"), "is used for outgoing files"},
        {SHARD("[{dir: ./in/, after: delete}]"), "is used for outgoing files"},
        {SHARD("[{dir: out, after: delete}]") OTHER("[{dir: out/, match: \"*\"}]"),
         "one would miss the files"},
        {SHARD("[{dir: out, after: delete}]") OTHER("[{dir: out, match: \"B*\"}]"), NULL},
        {SHARD("[{dir: out}]") OTHER("[{dir: out}]"), NULL},
        {ACKS("[{dir: ./out, after: delete}]"), "the bank's acknowledgments"},
        {ACKS("[{dir: out, match: \"A*k\", after: move seen}]"), "the bank's acknowledgments"},
        {ACKS("[{dir: out, match: \"*.ach\", after: delete}]"), NULL},
        {ACKS("[{dir: out}, {dir: more, after: delete}]"), NULL},
        {SHARD("[{dir: out, after: move out}]"), "a directory other than dir"},
        {SHARD("[{dir: out, match: \"*\"}, {dir: out, match: \"*\"}]"), "the same dir and match"},
        {SHARD("[{dir: out, match: A, decrypt: a}, {dir: ./out, match: B, decrypt: b}]"),
         "two entries with the same dir"},
        {SHARD("[{dir: out, match: A, decrypt: a}, {dir: out, match: B, decrypt: a}, {dir: out}]"), NULL},
        {SHARD("[{kind: returns}]"), "missing required key dir"},
        {SHARD("[{dir: out, after: burn}]"), "keep, delete or 'move DIRECTORY'"},
        {SHARD("[{dir: out, every: 10ms}]"), "every: must be at least 1s"},
        {SHARD("{dir: out}"), "a list of at most 8 directories"},
        {SHARD("[{dir: out, kind: return}]"), "kind: "},
        {SHARD("[], return_rates: {overall: 101}"), "a percentage from 0.01 to 100"},
        {SHARD("[], return_rates: {overall: 1.005}"), "a percentage from 0.01 to 100"},
        {SHARD("[], return_rates: {all: 1}"), "all"},
    };
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct catalog_rig *r = catalog_rig_new(3);
        struct level_settings to = {.level = LEVEL_INBOUND, .program = span_str("0.2.0")};
        struct bytes encoded = BYTES_NONE;
        struct catalog_plan plan;
        level_settings_encode(&to, &encoded);
        struct catalog_change change = {.kind = CATALOG_LEVEL, .encoded = span_bytes(&encoded)};
        assert_int_equal(catalog_rig_apply(r, r->model->version, &change, 1), SG_OK);
        bytes_release(&encoded);
        r->level = LEVEL_INBOUND;
        struct cluster_settings c;
        enum sg_err err =
            cluster_yaml_parse(span_str(rows[i].yaml), "t", &r->arena, &c, r->why, sizeof r->why);
        err = err == SG_OK ? catalog_rig_plan(r, rows[i].yaml, &plan) : err;
        if ((err == SG_OK) != (rows[i].part == NULL) ||
            (rows[i].part != NULL && strstr(r->why, rows[i].part) == NULL)) {
            fail_msg("row %zu: \"%s\" is not in \"%s\"", i, rows[i].part != NULL ? rows[i].part : "", r->why);
        }
        catalog_rig_free(r);
    }
}

static void waits_for_its_level(void **state)
{
    struct catalog_rig *r = catalog_rig_new(3);
    struct catalog_plan plan;
    (void)state;
    assert_int_equal(catalog_rig_plan(r, full, &plan), SG_INVALID);
    assert_non_null(strstr(r->why, " not available before format version 2"));
    catalog_rig_free(r);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(reads_and_prints),
                                       cmocka_unit_test(says_what_is_wrong),
                                       cmocka_unit_test(waits_for_its_level)};
    hash_init();
    return cmocka_run_group_tests(tests, NULL, NULL);
}
