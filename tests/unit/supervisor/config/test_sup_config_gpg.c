/* How an endpoint's bank wants its files encrypted, as people write it: read, refused in words, judged,
 * printed. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "supervisor/config/cluster_yaml.h"
#include "tests/support/catalog_rig.h"
#include "tests/support/test_mutate.h"

#define A "EED8039F1F2A08527223C264F6DD8682B9B2CA46"
#define B "54E3DE4C66158BBC9B8E2A2F67EC134FA6E93A78"
#define GPG(gpg) "endpoints:\n  a: {kind: directory, drop_dir: in, staging_dir: st, gpg: {" gpg "}}\n"

static const char full[] = GPG("encrypt_to: [\"eed8 039f 1f2a 0852 7223  c264 f6dd 8682 b9b2 ca46\", " B
                               "], sign_with: " B ", keys: bank-a, "
                               "passphrase: acme.pass, armor: true");

static void reads_every_key(void **state)
{
    struct arena a = ARENA_INIT;
    struct cluster_settings c;
    char why[640] = "";
    (void)state;
    assert_int_equal(cluster_yaml_parse(span_str(full), "t", &a, &c, why, sizeof why), SG_OK);
    const struct gpg_settings *s = &c.endpoints[0].gpg;
    assert_int_equal(s->encrypt_to_count, 2);
    assert_true(span_is(s->encrypt_to[0], A)); /* As gpg prints it, blanks and small letters included. */
    assert_true(span_is(s->encrypt_to[1], B));
    assert_true(span_is(s->sign_with, B));
    assert_true(span_is(s->keys, "bank-a"));
    assert_true(span_is(s->passphrase, "acme.pass"));
    assert_true(s->armor);
    arena_release(&a);
}

static void says_what_is_wrong(void **state)
{
    static const struct {
        const char *yaml, *part;
    } bad[] = {
        {GPG("keys: k"), "gpg: encrypt_to and keys are required"},
        {GPG("encrypt_to: [" A "]"), "gpg: encrypt_to and keys are required"},
        {GPG("encrypt_to: [], keys: k"), "encrypt_to"},
        {GPG("encrypt_to: [bank@example.com], keys: k"), "expected a full key fingerprint"},
        {GPG("encrypt_to: [F6DD8682B9B2CA46], keys: k"), "expected a full key fingerprint"},
        {GPG("encrypt_to: [" A "0], keys: k"), "expected a full key fingerprint"},
        {GPG("encrypt_to: [" A "], sign_with: acme, keys: k"), "expected a full key fingerprint"},
        {GPG("encrypt_to: [" A "], passphrase: p, keys: k"), "is allowed only with sign_with"},
        {GPG("encrypt_to: [" A "], keys: k, recipients: x"), "unknown key recipients"},
    };
    (void)state;
    for (size_t i = 0; i < sizeof bad / sizeof bad[0]; i++) {
        struct arena a = ARENA_INIT;
        struct cluster_settings c;
        char why[640] = "";
        if (cluster_yaml_parse(span_str(bad[i].yaml), "t", &a, &c, why, sizeof why) != SG_INVALID ||
            strstr(why, bad[i].part) == NULL) {
            fail_msg("row %zu: \"%s\" is not in \"%s\"", i, bad[i].part, why);
        }
        arena_release(&a);
    }
}

/* What can be read is printed such that it is read the same way, and can be stored. */
static void read_damaged(struct span data, void *arg)
{
    struct arena a = ARENA_INIT;
    struct cluster_settings c;
    struct cluster_settings again;
    struct endpoint_settings stored;
    char why[640] = "";
    unsigned *taken = arg;
    if (cluster_yaml_parse(data, "t", &a, &c, why, sizeof why) == SG_OK && c.endpoints_count == 1) {
        struct bytes text = BYTES_NONE, before = BYTES_NONE, after = BYTES_NONE;
        ++*taken;
        cluster_yaml_print(&c, &text);
        if (cluster_yaml_parse(span_bytes(&text), "t", &a, &again, why, sizeof why) != SG_OK) {
            fail_msg("%s", why);
        }
        endpoint_settings_encode(&c.endpoints[0], &before);
        endpoint_settings_encode(&again.endpoints[0], &after);
        assert_true(span_eq(span_bytes(&before), span_bytes(&after)));
        if (c.endpoints[0].gpg.encrypt_to_count > 0) {
            assert_int_equal(before.p[1], LEVEL_GPG); /* A program of level 1 says which version it needs. */
        }
        if (endpoint_settings_decode(span_bytes(&before), &a, &stored) == SG_OK) {
            struct digest x = gpg_settings_digest(&c.endpoints[0].gpg);
            struct digest y = gpg_settings_digest(&stored.gpg);
            assert_memory_equal(&x, &y, sizeof x);
        }
        bytes_release(&text);
        bytes_release(&before);
        bytes_release(&after);
    }
    arena_release(&a);
}

static void prints_what_it_read(void **state)
{
    unsigned taken = 0;
    (void)state;
    read_damaged(span_str(full), &taken);
    assert_int_equal(taken, 1);
    test_mutate(span_of(full, sizeof full - 1), read_damaged, &taken, 3000, 8);
    assert_true(taken > 1);
}

/* Another key or form makes other files; where the keys lie does not. */
static void knows_what_files_depend_on(void **state)
{
    struct span to[] = {span_str(A), span_str(B)};
    const struct gpg_settings s = {.encrypt_to = to, .encrypt_to_count = 1, .keys = span_str("k")};
    struct gpg_settings other[5] = {s, s, s, s, s};
    struct digest is = gpg_settings_digest(&s);
    (void)state;
    other[0].encrypt_to = &to[1];
    other[1].encrypt_to_count = 2;
    other[2].sign_with = to[1];
    other[3].armor = true;
    other[4].keys = span_str("elsewhere");
    for (size_t i = 0; i < 5; i++) {
        struct digest d = gpg_settings_digest(&other[i]);
        assert_int_equal(memcmp(&d, &is, sizeof d) == 0, i == 4);
    }
    other[0].encrypt_to_count = 0;
    struct digest none = gpg_settings_digest(&other[0]);
    assert_true(digest_is_none(&none));
}

static void catalog_refuses_what_cannot_be_meant(void **state)
{
    static const struct {
        const char *yaml, *part; /* NULL: taken. */
    } rows[] = {
        {full, NULL},
        {GPG("encrypt_to: [" A ", " A "], keys: k"), "fingerprint 2 is a duplicate"},
        {GPG("encrypt_to: [" A "], keys: ../k"), "must be the name of a file in secrets_dir"},
        {GPG("encrypt_to: [" A "], keys: k, sign_with: " B ", passphrase: /etc/p"),
         "must be the name of a file"},
    };
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct catalog_rig *r = catalog_rig_new(3);
        struct level_settings to = {.level = LEVEL_GPG, .program = span_str("0.2.0")};
        struct bytes encoded = BYTES_NONE;
        struct catalog_plan plan;
        assert_int_equal(catalog_rig_plan(r, rows[i].yaml, &plan), SG_INVALID);
        assert_non_null(strstr(r->why, "gpg needs format version 2"));
        level_settings_encode(&to, &encoded);
        struct catalog_change change = {.kind = CATALOG_LEVEL, .encoded = span_bytes(&encoded)};
        assert_int_equal(catalog_rig_apply(r, r->model->version, &change, 1), SG_OK);
        bytes_release(&encoded);
        r->level = LEVEL_GPG;
        enum sg_err err = catalog_rig_plan(r, rows[i].yaml, &plan);
        if ((err == SG_OK) != (rows[i].part == NULL) ||
            (rows[i].part != NULL && strstr(r->why, rows[i].part) == NULL)) {
            fail_msg("row %zu: \"%s\" is not in \"%s\"", i, rows[i].part != NULL ? rows[i].part : "", r->why);
        }
        catalog_rig_free(r);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(reads_every_key),
        cmocka_unit_test(says_what_is_wrong),
        cmocka_unit_test(prints_what_it_read),
        cmocka_unit_test(knows_what_files_depend_on),
        cmocka_unit_test(catalog_refuses_what_cannot_be_meant),
    };
    hash_init();
    return cmocka_run_group_tests(tests, NULL, NULL);
}
