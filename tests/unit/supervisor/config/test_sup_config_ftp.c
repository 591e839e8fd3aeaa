/* FTP endpoints as people write them: read, refused in words, judged, printed. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "supervisor/config/cluster_yaml.h"
#include "tests/support/catalog_rig.h"
#include "tests/support/test_mutate.h"

#define FTPS(more) \
    "endpoints:\n  a: {kind: ftps, drop_dir: in, staging_dir: st, user: u, password: p, " more "}\n"
#define FTP(more) \
    "endpoints:\n  a: {kind: ftp, drop_dir: in, staging_dir: st, user: u, password: p, " more "}\n"

static const char full[] =
    "endpoints:\n"
    "  a: {kind: ftps, host: ftp.example.net, user: acme, password: a.pw, drop_dir: /in, staging_dir: /st}\n"
    "  b: {kind: ftps, host: \"2001:db8::1\", user: u, password: b.pw, drop_dir: in, staging_dir: st, "
    "tls: implicit, ca: b.ca, certificate: b.crt, key: b.key, passphrase: b.pass, epsv: false, "
    "source_address: \"2001:db8::7\", proxy: {kind: http, host: px, port: 8080}, connect_timeout: 2s, "
    "request_timeout: 1m, connections: 1, confirm: "
    "hash}\n"
    "  c: {kind: ftp, host: 127.0.0.1, port: 2121, rename: none, on_doubt: resend, user: u, password: c.pw, "
    "drop_dir: in, staging_dir: st}\n"
    "  d: {kind: ftp, host: h, insecure: true, user: u, password: d.pw, drop_dir: in, staging_dir: st}\n";

static enum sg_err parse(struct span yaml, struct arena *a, struct cluster_settings *out, char *why,
                         size_t why_size)
{
    return cluster_yaml_parse(yaml, "t", a, out, why, why_size);
}

static void reads_every_key(void **state)
{
    struct arena a = ARENA_INIT;
    struct cluster_settings c;
    char why[640] = "";
    (void)state;
    assert_int_equal(parse(span_str(full), &a, &c, why, sizeof why), SG_OK);
    assert_int_equal(c.endpoints_count, 4);
    const struct endpoint_settings *e = &c.endpoints[0];
    assert_int_equal(e->kind, ENDPOINT_FTPS);
    assert_int_equal(e->confirm, CONFIRM_SIZE);
    assert_int_equal(e->ftp.tls, FTP_TLS_EXPLICIT);
    assert_int_equal(e->ftp.port, FTP_PORT);
    assert_false(e->ftp.without_epsv);
    assert_int_equal(e->ftp.request_timeout_ms, BANK_REQUEST_TIMEOUT_MS);
    e = &c.endpoints[1];
    assert_int_equal(e->confirm, CONFIRM_HASH);
    assert_int_equal(e->ftp.tls, FTP_TLS_IMPLICIT);
    assert_int_equal(e->ftp.port, FTPS_IMPLICIT_PORT);
    assert_true(e->ftp.without_epsv);
    assert_true(span_is(e->ftp.host, "2001:db8::1"));
    assert_true(span_is(e->ftp.password, "b.pw"));
    assert_true(span_is(e->ftp.ca, "b.ca"));
    assert_true(span_is(e->ftp.certificate, "b.crt"));
    assert_true(span_is(e->ftp.key, "b.key"));
    assert_true(span_is(e->ftp.passphrase, "b.pass"));
    assert_true(span_is(e->ftp.source_address, "2001:db8::7"));
    assert_int_equal(e->ftp.connections, 1);
    assert_int_equal(e->ftp.proxy.kind, PROXY_HTTP);
    assert_int_equal(c.endpoints[2].kind, ENDPOINT_FTP);
    assert_int_equal(c.endpoints[2].ftp.tls, FTP_TLS_NONE);
    assert_int_equal(c.endpoints[2].rename, RENAME_NONE);
    assert_int_equal(c.endpoints[2].on_doubt, ON_DOUBT_RESEND);
    assert_true(c.endpoints[3].ftp.insecure);
    arena_release(&a);
}

static void says_what_is_wrong(void **state)
{
    static const struct {
        const char *yaml, *part;
    } bad[] = {
        {FTPS(""), "missing required key host"},
        {"endpoints:\n  a: {kind: ftps, host: h, user: u, drop_dir: x, staging_dir: y}\n",
         "missing required key password"},
        {FTPS("host: h, tls: none"), "tls: "},
        {FTPS("host: h, insecure: true"), "unknown key insecure"},
        {FTP("host: h, tls: explicit"), "unknown key tls"},
        {FTPS("host: h, host_keys: x"), "unknown key host_keys"},
        {FTPS("host: h, epsv: maybe"), "epsv: expected yes or no"},
    };
    (void)state;
    for (size_t i = 0; i < sizeof bad / sizeof bad[0]; i++) {
        struct arena a = ARENA_INIT;
        struct cluster_settings c;
        char why[640] = "";
        if (parse(span_str(bad[i].yaml), &a, &c, why, sizeof why) != SG_INVALID ||
            strstr(why, bad[i].part) == NULL) {
            fail_msg("row %zu: \"%s\" is not in \"%s\"", i, bad[i].part, why);
        }
        arena_release(&a);
    }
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
    struct cluster_settings c, again;
    char why[640] = "";
    unsigned *taken = arg;
    if (parse(data, &a, &c, why, sizeof why) == SG_OK) {
        struct bytes text = BYTES_NONE, before = BYTES_NONE, after = BYTES_NONE;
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

/* --- In the catalog --------------------------------------------------------------------- */

static void catalog_refuses_what_cannot_be_meant(void **state)
{
    static const struct {
        const char *yaml, *part; /* NULL: taken. */
    } rows[] = {
        {full, NULL},
        {FTP("host: ftp.example.net"), "sends the password and every payment unencrypted"},
        {FTP("host: 10.0.0.1"), "insecure: true"},
        {FTP("host: localhost"), NULL},
        {FTP("host: \"::1\""), NULL},
        {FTPS("host: \"ftp://h\""), "endpoint a: host: expected a host name or an IP address"},
        {FTPS("host: h, ca: /etc/ssl/ca"), "the name of a file in secrets_dir"},
        {FTPS("host: h, certificate: c"), "must be set together"},
        {FTPS("host: h, passphrase: c"), "passphrase is allowed only with key"},
        {FTPS("host: h, request_timeout: 999ms"), "from 1s to 600s"},
        {"endpoints:\n  a: {kind: ftps, host: h, user: u, password: p, drop_dir: /in, staging_dir: /in/.}\n",
         "staging_dir must not be the drop_dir"},
    };
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct catalog_rig *r = catalog_rig_new(3);
        struct level_settings to = {.level = LEVEL_FTP, .program = span_str("0.2.0")};
        struct bytes encoded = BYTES_NONE;
        struct catalog_plan plan;
        assert_int_equal(catalog_rig_plan(r, rows[i].yaml, &plan), SG_INVALID); /* Of level 2. */
        level_settings_encode(&to, &encoded);
        struct catalog_change change = {.kind = CATALOG_LEVEL, .encoded = span_bytes(&encoded)};
        assert_int_equal(catalog_rig_apply(r, r->model->version, &change, 1), SG_OK);
        bytes_release(&encoded);
        r->level = LEVEL_FTP;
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
        cmocka_unit_test(catalog_refuses_what_cannot_be_meant),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
