/* FTP endpoints: their encoding, its level, what a decoder refuses. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>
#include <cmocka.h>

#include "proto/level.h"
#include "proto/settings/settings.h"
#include "tests/support/test_mutate.h"

static struct endpoint_settings good_ftps(void)
{
    static struct node_address source;
    source = (struct node_address){span_str("n1"), span_str("192.0.2.8")};
    return (struct endpoint_settings){
        .name = span_str("bank-f"),
        .kind = ENDPOINT_FTPS,
        .drop_dir = span_str("/in"),
        .staging_dir = span_str("/staging"),
        .confirm = CONFIRM_SIZE,
        .verify_window_ms = VERIFY_WINDOW_MS,
        .settle_ms = 60000,
        .ftp = {.host = span_str("ftp.example.net"),
                .port = 990,
                .user = span_str("acme"),
                .password = span_str("bank.password"),
                .tls = FTP_TLS_IMPLICIT,
                .ca = span_str("bank.ca"),
                .certificate = span_str("ours.crt"),
                .key = span_str("ours.key"),
                .passphrase = span_str("ours.pass"),
                .without_epsv = true,
                .insecure = true,
                .source_address = span_str("192.0.2.7"),
                .source_addresses = &source,
                .source_addresses_count = 1,
                .proxy = {.kind = PROXY_HTTP, .host = span_str("proxy"), .port = 8080},
                .connect_timeout_ms = 10000,
                .request_timeout_ms = 30000,
                .connections = 4},
    };
}

static void assert_ftp_equal(const struct ftp_settings *a, const struct ftp_settings *b)
{
    const struct span x[] = {a->host,        a->user, a->password,   a->ca,
                             a->certificate, a->key,  a->passphrase, a->source_address};
    const struct span y[] = {b->host,        b->user, b->password,   b->ca,
                             b->certificate, b->key,  b->passphrase, b->source_address};
    for (size_t i = 0; i < sizeof x / sizeof x[0]; i++) {
        assert_true(span_eq(x[i], y[i]));
    }
    assert_int_equal(a->source_addresses_count, b->source_addresses_count);
    assert_true(span_eq(a->proxy.host, b->proxy.host));
    assert_int_equal(a->port, b->port);
    assert_int_equal(a->tls, b->tls);
    assert_int_equal(a->without_epsv, b->without_epsv);
    assert_int_equal(a->insecure, b->insecure);
    assert_true(a->connect_timeout_ms == b->connect_timeout_ms);
    assert_true(a->request_timeout_ms == b->request_timeout_ms);
    assert_int_equal(a->connections, b->connections);
}

static void test_round_trip(void **state)
{
    (void)state;
    struct arena a = ARENA_INIT;
    struct bytes encoded = BYTES_NONE;
    struct endpoint_settings e = good_ftps();
    struct endpoint_settings decoded;
    endpoint_settings_encode(&e, &encoded);
    assert_int_equal(encoded.p[1], LEVEL_FTP); /* A program of level 1 says which version it needs. */
    assert_int_equal(endpoint_settings_decode(span_bytes(&encoded), &a, &decoded), SG_OK);
    memset(encoded.p, 0xff, encoded.n); /* The header promises copies. */
    assert_ftp_equal(&e.ftp, &decoded.ftp);
    assert_true(endpoint_is_same_place(&e, &decoded));
    bytes_release(&encoded);
    arena_release(&a);
}

static void test_same_place(void **state)
{
    (void)state;
    struct endpoint_settings a = good_ftps();
    struct endpoint_settings b = good_ftps();
    b.ftp.password = span_str("x"); /* How one gets there may change. */
    b.ftp.ca = SPAN_NONE;
    b.ftp.tls = FTP_TLS_EXPLICIT;
    assert_true(endpoint_is_same_place(&a, &b));
    b.ftp.host = span_str("other.example.net");
    assert_false(endpoint_is_same_place(&a, &b));
    b = good_ftps();
    b.ftp.port = 21;
    assert_false(endpoint_is_same_place(&a, &b));
    b = good_ftps();
    b.ftp.user = span_str("other");
    assert_false(endpoint_is_same_place(&a, &b));
}

#define CHANGE(name, code)                        \
    static void name(struct endpoint_settings *s) \
    {                                             \
        code;                                     \
    }

CHANGE(no_host, s->ftp.host = SPAN_NONE)
CHANGE(ftps_without_tls, s->ftp.tls = FTP_TLS_NONE)
CHANGE(ftp_with_tls, s->kind = ENDPOINT_FTP)
CHANGE(ftp_of_a_directory, s->kind = ENDPOINT_DIRECTORY)
CHANGE(ftp_of_sftp, s->kind = ENDPOINT_SFTP)
CHANGE(foreign_tls, s->ftp.tls = (enum ftp_tls)3)
CHANGE(no_port, s->ftp.port = 0)
CHANGE(no_user, s->ftp.user = SPAN_NONE)
CHANGE(no_password, s->ftp.password = SPAN_NONE)
CHANGE(user_newline, s->ftp.user = span_str("a\nDELE /in"))
CHANGE(connect_now, s->ftp.connect_timeout_ms = 0)
CHANGE(many_connections, s->ftp.connections = BANK_SERVER_REQUESTS_MAX + 1)

static void test_decode_refuses_out_of_range(void **state)
{
    (void)state;
    static const struct {
        const char *why;
        void (*change)(struct endpoint_settings *s);
    } bad[] = {
        {"no host", no_host},
        {"ftps in clear", ftps_without_tls},
        {"ftp with TLS", ftp_with_tls},
        {"a directory with a server", ftp_of_a_directory},
        {"sftp with an FTP server", ftp_of_sftp},
        {"a protection of a later version", foreign_tls},
        {"no port", no_port},
        {"no user", no_user},
        {"no password", no_password},
        {"a second command in a name", user_newline},
        {"no time to connect", connect_now},
        {"more connections than workers", many_connections},
    };
    for (size_t i = 0; i < sizeof(bad) / sizeof(bad[0]); i++) {
        struct arena a = ARENA_INIT;
        struct bytes encoded = BYTES_NONE;
        struct endpoint_settings e = good_ftps();
        struct endpoint_settings decoded;
        bad[i].change(&e);
        endpoint_settings_encode(&e, &encoded);
        if (endpoint_settings_decode(span_bytes(&encoded), &a, &decoded) != SG_INVALID) {
            fail_msg("%s", bad[i].why);
        }
        bytes_release(&encoded);
        arena_release(&a);
    }
}

/* Accepted means usable: it encodes, and to the same. */
static void decode_damaged(struct span data, void *arg)
{
    struct arena a = ARENA_INIT;
    struct endpoint_settings e;
    unsigned *accepted = arg;
    if (endpoint_settings_decode(data, &a, &e) == SG_OK) {
        struct bytes encoded = BYTES_NONE;
        struct endpoint_settings again;
        endpoint_settings_encode(&e, &encoded);
        assert_int_equal(endpoint_settings_decode(span_bytes(&encoded), &a, &again), SG_OK);
        assert_ftp_equal(&e.ftp, &again.ftp);
        bytes_release(&encoded);
        ++*accepted;
    }
    arena_release(&a);
}

static void test_damaged_encodings(void **state)
{
    (void)state;
    struct bytes encoded = BYTES_NONE;
    struct endpoint_settings e = good_ftps();
    unsigned accepted = 0;
    endpoint_settings_encode(&e, &encoded);
    test_mutate(span_bytes(&encoded), decode_damaged, &accepted, 30000, 817);
    assert_true(accepted > 0);
    bytes_release(&encoded);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_round_trip),
        cmocka_unit_test(test_same_place),
        cmocka_unit_test(test_decode_refuses_out_of_range),
        cmocka_unit_test(test_damaged_encodings),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
