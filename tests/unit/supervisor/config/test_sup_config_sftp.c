/* SFTP endpoints as people write them: read, printed, and what is wrong said with its line. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "supervisor/config/cluster_yaml.h"
#include "tests/support/test_mutate.h"

#define SFTP_DIRS "endpoints:\n  a:\n    kind: sftp\n    drop_dir: /in\n    staging_dir: /st\n"
#define SFTP_WHO "    host: h\n    user: u\n    host_keys: x\n"

static const struct {
    const char *what;
    const char *yaml;
    unsigned line;
    const char *part;
} bad[] = {
    {"a directory with a host",
     "endpoints:\n  a:\n    kind: directory\n    drop_dir: x\n    staging_dir: y\n    host: h\n", 6,
     "endpoint: unknown key host"},
    {"sftp without a host", SFTP_DIRS "    user: u\n    key: k\n    host_keys: x\n", 3,
     "missing required key host"},
    {"sftp without a user", SFTP_DIRS "    host: h\n    key: k\n    host_keys: x\n", 3,
     "missing required key user"},
    {"sftp without a way to log in", SFTP_DIRS "    host: h\n    user: u\n    host_keys: x\n", 3,
     "missing login method"},
    {"sftp without host keys", SFTP_DIRS "    host: h\n    user: u\n    key: k\n", 3,
     "missing required key host_keys"},
    {"a passphrase of nothing", SFTP_DIRS SFTP_WHO "    password: p\n    passphrase: x\n", 10,
     "passphrase is allowed only with key"},
    {"two ways to name them", SFTP_DIRS SFTP_WHO "    password: p\n    auth: [{key: k}]\n", 10,
     "auth: cannot be combined with key or password"},
    {"no item of auth", SFTP_DIRS SFTP_WHO "    auth: []\n", 9, "a list of 1 to 8"},
    {"an auth that is a map", SFTP_DIRS SFTP_WHO "    auth: {key: k}\n", 9, "a list of 1 to 8"},
    {"nine items of auth",
     SFTP_DIRS SFTP_WHO "    auth: [{key: a}, {key: b}, {key: c}, {key: d}, {key: e}, {key: f}, {key: g}, "
                        "{key: h}, {key: i}]\n",
     9, "a list of 1 to 8"},
    {"more ways than items",
     SFTP_DIRS SFTP_WHO "    auth: [{key: a}, {key: b}, {key: c}, {key: d}, {key: e}, {key: f}, {key: g}, "
                        "{key: h, password: i}]\n",
     9, "auth: the limit is 8"},
    {"an item of two", SFTP_DIRS SFTP_WHO "    auth:\n      - {key: k}\n      - {key: k, password: p}\n", 11,
     "each item must have exactly one"},
    {"an item of none", SFTP_DIRS SFTP_WHO "    auth:\n      - {}\n", 10, "each item must have exactly one"},
    {"an item's unknown key", SFTP_DIRS SFTP_WHO "    auth:\n      - {pasword: p}\n", 10,
     "did you mean password?"},
    {"a port of 17 bits", SFTP_DIRS SFTP_WHO "    key: k\n    port: 65536\n", 10, "from 1 to 65535"},
    {"a method nobody knows", SFTP_DIRS SFTP_WHO "    key: k\n    legacy: [3des-cbc, des-cbc]\n", 10,
     "des-cbc is unknown or listed twice. Valid algorithms: diffie-hellman-group14-sha1"},
    {"a method twice", SFTP_DIRS SFTP_WHO "    key: k\n    legacy: [3des-cbc, 3des-cbc]\n", 10,
     "listed twice"},
    {"a proxy without a port", SFTP_DIRS SFTP_WHO "    key: k\n    proxy: {kind: http, host: p}\n", 10,
     "proxy: kind, host and port are required"},
    {"a proxy of no kind", SFTP_DIRS SFTP_WHO "    key: k\n    proxy: {kind: socks4, host: p, port: 1}\n", 10,
     "expected one of socks5, http"},
    {"half a login", SFTP_DIRS SFTP_WHO "    key: k\n    proxy: {kind: http, host: p, port: 1, user: u}\n",
     10, "user and password must be set together"},
    {"no source", SFTP_DIRS SFTP_WHO "    key: k\n    source_address: {}\n", 10, "one per node"},
    {"a list of sources", SFTP_DIRS SFTP_WHO "    key: k\n    source_address: [192.0.2.1]\n", 10,
     "one per node"},
    {"a mode of letters", SFTP_DIRS SFTP_WHO "    key: k\n    mode: rw-r\n", 10,
     "mode: expected \"0600\" to \"0666\""},
    {"a mode that runs", SFTP_DIRS SFTP_WHO "    key: k\n    mode: \"0750\"\n", 10, "no one may execute"},
    {"a mode that hides it from us", SFTP_DIRS SFTP_WHO "    key: k\n    mode: \"0440\"\n", 10,
     "the owner must be able to read and write"},
    {"connections without end", SFTP_DIRS SFTP_WHO "    key: k\n    connections: 17\n", 10, "from 1 to 16"},
};

static enum sg_err parse(struct span yaml, struct arena *a, struct cluster_settings *out, char *why,
                         size_t why_size)
{
    return cluster_yaml_parse(yaml, "t", a, out, why, why_size);
}

static void says_what_is_wrong(void **state)
{
    (void)state;
    for (size_t i = 0; i < sizeof bad / sizeof bad[0]; i++) {
        struct arena a = ARENA_INIT;
        struct cluster_settings c;
        char why[640] = "";
        char head[32];
        if (parse(span_str(bad[i].yaml), &a, &c, why, sizeof why) != SG_INVALID) {
            fail_msg("%s: taken", bad[i].what);
        }
        (void)snprintf(head, sizeof head, ":%u: ", bad[i].line);
        if (strstr(why, head) == NULL || strstr(why, bad[i].part) == NULL) {
            fail_msg("%s: \"%s\" in line %u is not in \"%s\"", bad[i].what, bad[i].part, bad[i].line, why);
        }
        arena_release(&a);
    }
}

static const char full[] =
    "endpoints:\n"
    "  bank-c: {kind: sftp, host: sftp.example.net, user: acme, key: c.key, host_keys: [ssh-ed25519 A, "
    "ssh-rsa B], drop_dir: /in, staging_dir: /in/.staging}\n"
    "  bank-d:\n    kind: sftp\n    host: 2001:db8::1\n    port: 2222\n    user: u\n    drop_dir: in\n"
    "    staging_dir: st\n    confirm: hash\n    connections: 1\n    connect_timeout: 2s\n"
    "    request_timeout: 1m\n    source_address: 192.0.2.7\n    host_keys: ssh-ed25519 A\n"
    "    auth:\n      - {key: d.key, passphrase: d.pass, certificate: d.cert}\n      - {password: d.pw}\n"
    "      - {keyboard_interactive: d.pw}\n"
    "  bank-e: {kind: sftp, host: h, user: u, password: e.pw, key: e.key, host_keys: x, drop_dir: a, "
    "staging_dir: b}\n"
    "  bank-f:\n    kind: sftp\n    host: h\n    user: u\n    key: k\n    host_keys: []\n    drop_dir: a\n"
    "    staging_dir: b\n    mode: \"0604\"\n    source_address: {n1: 192.0.2.1, n2: \"2001:db8::2\"}\n"
    "    proxy: {kind: socks5, host: p, port: 1080, user: u, password: f.pw}\n"
    "    legacy: [hmac-sha1, diffie-hellman-group1-sha1]\n    make_staging: false\n";

static void assert_secret(const struct auth_settings *a, enum auth_kind kind, const char *secret)
{
    assert_int_equal(a->kind, kind);
    assert_true(span_is(a->secret, secret));
}

static void assert_is_read(const struct cluster_settings *c)
{
    const struct endpoint_settings *e = &c->endpoints[0];
    assert_int_equal(e->kind, ENDPOINT_SFTP);
    assert_int_equal(e->confirm, CONFIRM_SIZE);
    assert_true(span_is(e->staging_dir, "/in/.staging"));
    assert_true(span_is(e->sftp.host, "sftp.example.net"));
    assert_int_equal(e->sftp.port, 22);
    assert_true(span_is(e->sftp.user, "acme"));
    assert_int_equal(e->sftp.auth_count, 1);
    assert_secret(&e->sftp.auth[0], AUTH_KEY, "c.key");
    assert_int_equal(e->sftp.host_keys_count, 2);
    assert_true(span_is(e->sftp.host_keys[1], "ssh-rsa B"));
    assert_int_equal(e->sftp.connect_timeout_ms, CONNECT_TIMEOUT_MS);
    assert_int_equal(e->sftp.request_timeout_ms, BANK_REQUEST_TIMEOUT_MS);
    assert_int_equal(e->sftp.connections, SFTP_CONNECTIONS);
    assert_int_equal(e->sftp.source_address.n, 0);
    e = &c->endpoints[1];
    assert_int_equal(e->confirm, CONFIRM_HASH);
    assert_true(span_is(e->sftp.host, "2001:db8::1"));
    assert_int_equal(e->sftp.port, 2222);
    assert_int_equal(e->sftp.auth_count, 3);
    assert_secret(&e->sftp.auth[0], AUTH_KEY, "d.key");
    assert_true(span_is(e->sftp.auth[0].passphrase, "d.pass"));
    assert_true(span_is(e->sftp.auth[0].certificate, "d.cert"));
    assert_secret(&e->sftp.auth[1], AUTH_PASSWORD, "d.pw");
    assert_secret(&e->sftp.auth[2], AUTH_KEYBOARD, "d.pw");
    assert_int_equal(e->sftp.connect_timeout_ms, 2000);
    assert_int_equal(e->sftp.request_timeout_ms, 60000);
    assert_int_equal(e->sftp.connections, 1);
    assert_true(span_is(e->sftp.source_address, "192.0.2.7"));
    e = &c->endpoints[2];
    assert_int_equal(e->sftp.auth_count, 2); /* Key first, in whatever order they stand. */
    assert_secret(&e->sftp.auth[0], AUTH_KEY, "e.key");
    assert_secret(&e->sftp.auth[1], AUTH_PASSWORD, "e.pw");
}

static void assert_way_is_read(const struct endpoint_settings *e)
{
    assert_int_equal(e->mode, 0604);
    assert_int_equal(e->sftp.host_keys_count, 0);
    assert_int_equal(e->sftp.source_addresses_count, 2);
    assert_true(span_is(settings_source(&e->sftp, "n2"), "2001:db8::2"));
    assert_int_equal(settings_source(&e->sftp, "n3").n, 0);
    assert_int_equal(e->sftp.proxy.kind, PROXY_SOCKS5);
    assert_true(span_is(e->sftp.proxy.host, "p"));
    assert_int_equal(e->sftp.proxy.port, 1080);
    assert_true(span_is(e->sftp.proxy.password, "f.pw"));
    assert_int_equal(e->sftp.legacy, SSH_LEGACY_HMAC_SHA1 | SSH_LEGACY_DH1);
    assert_true(e->sftp.without_mkdir);
}

static void reads_every_key(void **state)
{
    struct arena a = ARENA_INIT;
    struct cluster_settings c;
    char why[640] = "";
    (void)state;
    assert_int_equal(parse(span_str(full), &a, &c, why, sizeof why), SG_OK);
    assert_int_equal(c.endpoints_count, 4);
    assert_is_read(&c);
    assert_way_is_read(&c.endpoints[3]);
    arena_release(&a);
}

static void encode_all(const struct cluster_settings *c, struct bytes *out)
{
    for (size_t i = 0; i < c->endpoints_count; i++) {
        endpoint_settings_encode(&c->endpoints[i], out);
    }
}

static void read_damaged(struct span data, void *arg)
{
    struct arena a = ARENA_INIT;
    struct cluster_settings c;
    struct cluster_settings again;
    char why[640] = "";
    unsigned *taken = arg;
    if (parse(data, &a, &c, why, sizeof why) == SG_OK) {
        struct bytes text = BYTES_NONE;
        struct bytes before = BYTES_NONE;
        struct bytes after = BYTES_NONE;
        ++*taken;
        cluster_yaml_print(&c, &text);
        if (parse(span_bytes(&text), &a, &again, why, sizeof why) != SG_OK) {
            fail_msg("%s", why);
        }
        encode_all(&c, &before);
        encode_all(&again, &after);
        assert_true(span_eq(span_bytes(&before), span_bytes(&after)));
        bytes_release(&text);
        bytes_release(&before);
        bytes_release(&after);
    } else {
        assert_memory_equal(why, "t:", 2);
    }
    arena_release(&a);
}

static void prints_what_it_read(void **state)
{
    unsigned taken = 0;
    (void)state;
    read_damaged(span_str(full), &taken);
    assert_int_equal(taken, 1);
    test_mutate(span_of(full, sizeof full - 1), read_damaged, &taken, 3000, 7);
    assert_true(taken > 1);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(says_what_is_wrong),
        cmocka_unit_test(reads_every_key),
        cmocka_unit_test(prints_what_it_read),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
