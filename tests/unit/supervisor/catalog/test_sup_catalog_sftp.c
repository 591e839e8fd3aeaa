/* SFTP endpoints in the catalog: which are refused, what shards may share. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "tests/support/catalog_rig.h"

#define KEY "\"ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIMNG7cZBbhB7o+hR77mv2NU2WlsQZRGdfIxL3FaDBnQ0\""
#define TO(host, user, more) \
    "{kind: sftp, host: " host ", user: " user ", key: k, host_keys: " KEY ", " more "}\n"
#define DIRS "drop_dir: /in, staging_dir: /in/.staging"
#define SFTP(more) "endpoints:\n  bank: {kind: sftp, user: u, " DIRS ", " more "}\n"
#define SFTP_TO(more) SFTP("host: h, host_keys: " KEY ", " more)
#define SHARD(aba, more) \
    "  \"" aba           \
    "\": {destination_name: B, origin: \"121042882\", origin_name: A, windows: {zone: UTC}, " more "}\n"

/* A catalog that stands at the level of sftp. */
static struct catalog_rig *rig_new(void)
{
    struct catalog_rig *r = catalog_rig_new(3);
    struct level_settings to = {.level = LEVEL_SFTP, .program = span_str("0.2.0")};
    struct bytes encoded = BYTES_NONE;
    level_settings_encode(&to, &encoded);
    struct catalog_change change = {.kind = CATALOG_LEVEL, .encoded = span_bytes(&encoded)};
    assert_int_equal(catalog_rig_apply(r, r->model->version, &change, 1), SG_OK);
    bytes_release(&encoded);
    r->level = LEVEL_SFTP;
    return r;
}

static void refuses_what_cannot_be_meant(void **state)
{
    static const struct {
        const char *yaml, *part;
    } rows[] = {
        {SFTP("host: \"sftp://h\", key: k, host_keys: " KEY),
         "endpoint bank: host: expected a host name or an IP address"},
        {SFTP("host: \"-oProxyCommand=x\", key: k, host_keys: " KEY),
         "host: expected a host name or an IP address"},
        {SFTP("host: \"user@h\", key: k, host_keys: " KEY), "host: expected a host name or an IP address"},
        {SFTP_TO("key: /etc/passwd"), "the name of a file in secrets_dir"},
        {SFTP_TO("key: ../k"), "the name of a file in secrets_dir"},
        {SFTP_TO("key: .."), "the name of a file in secrets_dir"},
        {SFTP_TO("password: \"s3cret of mine\""), "the name of a file in secrets_dir"},
        {SFTP_TO("key: k, passphrase: a/b"), "the name of a file in secrets_dir"},
        {SFTP_TO("key: k, certificate: .c"), "the name of a file in secrets_dir"},
        {SFTP_TO("key: k, source_address: bank.example.net"), "source_address: expected an IP address"},
        {SFTP_TO("key: k, source_address: beef"), "source_address: expected an IP address"},
        {SFTP_TO("key: k, connect_timeout: 999ms"), "from 1s to 600s"},
        {SFTP_TO("key: k, request_timeout: 601s"), "from 1s to 600s"},
        {SFTP("host: h, key: k, host_keys: [" KEY ", ssh-rsa]"),
         "host_keys: key 2: expected a key type and a key"},
        {SFTP("host: h, key: k, host_keys: ssh-dss AAAA"), "host_keys: key 1: the key type must be"},
        {SFTP_TO("key: k, source_address: {n1: 192.0.2.1, n9: 192.0.2.9}"), "there is no node n9"},
        {SFTP_TO("key: k, source_address: {n1: here}"), "source_address: n1: expected an IP address"},
        {SFTP_TO("key: k, proxy: {kind: http, host: \"http://p\", port: 3128}"),
         "proxy: host: expected a host name"},
        {SFTP_TO("key: k, proxy: {kind: http, host: p, port: 3128, user: u, password: ../p}"),
         "proxy: password: must be the name of a file"},
        {"endpoints:\n  bank: " TO("h", "\"a b\"", DIRS), "user: must be ASCII, without spaces"},
        {"endpoints:\n  bank: " TO("h", "u", "drop_dir: /in, staging_dir: /in/."),
         "staging_dir must not be the drop_dir"},
        {"endpoints:\n  a: " TO("h", "u", DIRS) "  b: " TO("h", "u",
                                                           "drop_dir: /in/.staging, staging_dir: /x"),
         "staging_dir must not be the drop_dir of endpoint b"},
        {"endpoints:\n  a: " TO("h", "u", DIRS) "  b: " TO(
             "h", "u", "drop_dir: /in, staging_dir: /x") "shards:\n" SHARD("231380104",
                                                                           "endpoint: a, file_name: "
                                                                           "\"{date}-{modifier}\"")
             SHARD("121042882", "endpoint: b, file_name: \"{date}-{modifier}\""),
         "share the drop_dir sftp://u@h:22 /in"},
    };
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct catalog_rig *r = rig_new();
        struct catalog_plan plan;
        assert_int_equal(catalog_rig_plan(r, rows[i].yaml, &plan), SG_INVALID);
        if (strstr(r->why, rows[i].part) == NULL) {
            fail_msg("row %zu: \"%s\" is not in \"%s\"", i, rows[i].part, r->why);
        }
        /* apply does not rely on the plan. */
        assert_int_equal(catalog_rig_apply(r, r->model->version, plan.changes, plan.changes_count),
                         SG_INVALID);
        assert_int_equal(r->model->cluster.endpoints_count, 0);
        catalog_rig_free(r);
    }
}

/* The same names of directories at another server, for another user, or here. */
static void directories_are_a_servers(void **state)
{
    struct catalog_rig *r = rig_new();
    struct catalog_plan plan;
    (void)state;
    catalog_rig_applied(
        r, "endpoints:\n  a: " TO("h", "u", DIRS) "  b: " TO(
               "h2", "u",
               "drop_dir: /in/.staging, staging_dir: /in") "  c: " TO("h", "v",
                                                                      "drop_dir: /in/.staging, staging_dir: "
                                                                      "/in") "  d: {kind: directory, "
                                                                             "drop_dir: /in/.staging, "
                                                                             "staging_dir: /in}\n"
                                                                             "shards:\n" SHARD(
                                                                                 "231380104",
                                                                                 "endpoint: a, file_name: "
                                                                                 "\"{date}-{modifier}\"")
                                                                                 SHARD("121042882",
                                                                                       "endpoint: c, "
                                                                                       "file_name: "
                                                                                       "\"{date}-{modifier}"
                                                                                       "\""));
    assert_int_equal(r->model->cluster.endpoints_count, 4);
    /* A way to get there is a change of the endpoint and of its shards. */
    assert_int_equal(catalog_rig_plan(r, "endpoints:\n  a: " TO("h", "u", DIRS ", connections: 2"), &plan),
                     SG_OK);
    assert_int_equal(plan.lines_count, 1);
    assert_true(span_is(plan.lines[0], "~ endpoint a"));
    assert_int_equal(plan.shards_count, 1);
    assert_int_equal(catalog_rig_plan(r, "endpoints:\n  a: " TO("h", "u", DIRS), &plan), SG_OK);
    assert_int_equal(plan.lines_count, 0);
    catalog_rig_free(r);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(refuses_what_cannot_be_meant),
        cmocka_unit_test(directories_are_a_servers),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
