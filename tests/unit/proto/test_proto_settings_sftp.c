/* SFTP endpoints: their encoding, its level, what a decoder refuses. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>
#include <cmocka.h>

#include "proto/level.h"
#include "proto/settings/settings.h"
#include "tests/support/test_mutate.h"

#define TEXT(literal)                                   \
    {                                                   \
        (const uint8_t *)(literal), sizeof(literal) - 1 \
    }

#define HOST_KEY "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIAABAgMEBQYHCAkKCwwNDg8QERITFBUWFxgZGhscHR4f"

static struct auth_settings auth[] = {
    {.kind = AUTH_KEY,
     .secret = TEXT("bank.key"),
     .passphrase = TEXT("bank.pass"),
     .certificate = TEXT("bank.cert")},
    {.kind = AUTH_KEYBOARD, .secret = TEXT("bank.password")},
};
static struct span host_keys[] = {TEXT(HOST_KEY), TEXT("ssh-rsa AAAA")};

static struct node_address sources[] = {{TEXT("n1"), TEXT("192.0.2.1")}, {TEXT("n2"), TEXT("192.0.2.2")}};

static struct endpoint_settings good_sftp(void)
{
    return (struct endpoint_settings){
        .name = TEXT("bank-b"),
        .kind = ENDPOINT_SFTP,
        .drop_dir = TEXT("/in"),
        .staging_dir = TEXT("/in/.staging"),
        .confirm = CONFIRM_SIZE,
        .verify_window_ms = VERIFY_WINDOW_MS,
        .settle_ms = 60000,
        .temp_suffix = TEXT(".tmp"),
        .sftp = {.host = TEXT("sftp.example.net"),
                 .port = 2222,
                 .user = TEXT("acme"),
                 .auth = auth,
                 .auth_count = 2,
                 .host_keys = host_keys,
                 .host_keys_count = 2,
                 .source_address = TEXT("192.0.2.7"),
                 .source_addresses = sources,
                 .source_addresses_count = 2,
                 .proxy = {.kind = PROXY_HTTP,
                           .host = TEXT("proxy"),
                           .port = 3128,
                           .user = TEXT("u"),
                           .password = TEXT("proxy.password")},
                 .legacy = SSH_LEGACY_DH14 | SSH_LEGACY_RSA_SHA1,
                 .without_mkdir = true,
                 .connect_timeout_ms = 10000,
                 .request_timeout_ms = 30000,
                 .connections = 4},
    };
}

static void assert_span_equal(struct span a, struct span b)
{
    assert_true(span_eq(a, b));
}

static void assert_sftp_equal(const struct sftp_settings *a, const struct sftp_settings *b)
{
    assert_span_equal(a->host, b->host);
    assert_int_equal(a->port, b->port);
    assert_span_equal(a->user, b->user);
    assert_int_equal(a->auth_count, b->auth_count);
    for (size_t i = 0; i < a->auth_count; i++) {
        assert_int_equal(a->auth[i].kind, b->auth[i].kind);
        assert_span_equal(a->auth[i].secret, b->auth[i].secret);
        assert_span_equal(a->auth[i].passphrase, b->auth[i].passphrase);
        assert_span_equal(a->auth[i].certificate, b->auth[i].certificate);
    }
    assert_int_equal(a->host_keys_count, b->host_keys_count);
    for (size_t i = 0; i < a->host_keys_count; i++) {
        assert_span_equal(a->host_keys[i], b->host_keys[i]);
    }
    assert_span_equal(a->source_address, b->source_address);
    assert_int_equal(a->source_addresses_count, b->source_addresses_count);
    for (size_t i = 0; i < a->source_addresses_count; i++) {
        assert_span_equal(a->source_addresses[i].node, b->source_addresses[i].node);
        assert_span_equal(a->source_addresses[i].address, b->source_addresses[i].address);
    }
    assert_int_equal(a->proxy.kind, b->proxy.kind);
    assert_span_equal(a->proxy.host, b->proxy.host);
    assert_int_equal(a->proxy.port, b->proxy.port);
    assert_span_equal(a->proxy.user, b->proxy.user);
    assert_span_equal(a->proxy.password, b->proxy.password);
    assert_int_equal(a->legacy, b->legacy);
    assert_int_equal(a->without_mkdir, b->without_mkdir);
    assert_true(a->connect_timeout_ms == b->connect_timeout_ms);
    assert_true(a->request_timeout_ms == b->request_timeout_ms);
    assert_int_equal(a->connections, b->connections);
}

static void test_round_trip(void **state)
{
    (void)state;
    struct arena a = ARENA_INIT;
    struct bytes encoded = BYTES_NONE;
    struct endpoint_settings e = good_sftp();
    struct endpoint_settings decoded;
    endpoint_settings_encode(&e, &encoded);
    assert_int_equal(endpoint_settings_decode(span_bytes(&encoded), &a, &decoded), SG_OK);
    memset(encoded.p, 0xff, encoded.n); /* The header promises copies. */
    assert_sftp_equal(&e.sftp, &decoded.sftp);
    assert_true(endpoint_is_same_place(&e, &decoded));
    bytes_release(&encoded);
    arena_release(&a);
}

/* A program of level 1 reads endpoints that it knows, and says which version it needs for
 * others: what it knows stays to the byte. */
static void test_level_of_an_endpoint(void **state)
{
    (void)state;
    static const uint8_t of_level_1[] = {8, 1, 0x12, 1, 'e', 0x18, 1, 0x22, 1, 'd', 0x2a, 1, 's', 0x38, 2};
    struct bytes encoded = BYTES_NONE;
    struct endpoint_settings e = {.name = TEXT("e"),
                                  .kind = ENDPOINT_DIRECTORY,
                                  .drop_dir = TEXT("d"),
                                  .staging_dir = TEXT("s"),
                                  .confirm = CONFIRM_HASH};
    endpoint_settings_encode(&e, &encoded);
    assert_true(span_eq(span_bytes(&encoded), span_of(of_level_1, sizeof of_level_1)));
    bytes_clear(&encoded);
    e = good_sftp();
    endpoint_settings_encode(&e, &encoded);
    assert_int_equal(encoded.p[1], LEVEL_SFTP);
    bytes_release(&encoded);
}

static void test_source_of_a_node(void **state)
{
    (void)state;
    struct endpoint_settings e = good_sftp();
    assert_true(span_is(settings_source(&e.sftp, "n2"), "192.0.2.2"));
    assert_true(
        span_is(settings_source(&e.sftp, "n3"), "192.0.2.7")); /* For all that have none of their own. */
}

static void test_same_place(void **state)
{
    (void)state;
    struct endpoint_settings a = good_sftp();
    struct endpoint_settings b = good_sftp();
    /* How one gets there may change. */
    b.name = span_str("x");
    b.confirm = CONFIRM_NONE;
    b.sftp.auth_count = 1;
    b.sftp.host_keys_count = 1;
    b.sftp.source_address = SPAN_NONE;
    b.sftp.connect_timeout_ms = 1000;
    b.sftp.connections = 1;
    b.temp_suffix = SPAN_NONE; /* What is there keeps its name. */
    assert_true(endpoint_is_same_place(&a, &b));
    b = good_sftp();
    b.sftp.host = span_str("other.example.net");
    assert_false(endpoint_is_same_place(&a, &b));
    b = good_sftp();
    b.sftp.port = 22;
    assert_false(endpoint_is_same_place(&a, &b));
    b = good_sftp();
    b.sftp.user = span_str("other");
    assert_false(endpoint_is_same_place(&a, &b));
    b = good_sftp();
    b.staging_dir = span_str("/other");
    assert_false(endpoint_is_same_place(&a, &b));
    b = good_sftp();
    b.drop_dir = span_str("/other");
    assert_false(endpoint_is_same_place(&a, &b));
    b = good_sftp();
    b.kind = ENDPOINT_FTP;
    assert_false(endpoint_is_same_place(&a, &b));
}

#define CHANGE(name, code)                        \
    static void name(struct endpoint_settings *s) \
    {                                             \
        code;                                     \
    }

CHANGE(sftp_without_sftp, s->sftp.host = SPAN_NONE)
CHANGE(sftp_of_a_directory, s->kind = ENDPOINT_DIRECTORY)
CHANGE(no_port, s->sftp.port = 0)
CHANGE(port_large, s->sftp.port = 65536)
CHANGE(no_user, s->sftp.user = SPAN_NONE)
CHANGE(no_auth, s->sftp.auth_count = 0)
CHANGE(foreign_auth, s->sftp.auth[1].kind = (enum auth_kind)4)
CHANGE(no_secret, s->sftp.auth[1].secret = SPAN_NONE)
CHANGE(no_source, s->sftp.source_addresses[1].address = SPAN_NONE)
CHANGE(no_proxy_port, s->sftp.proxy.port = 0)
CHANGE(no_proxy_password, s->sftp.proxy.password = SPAN_NONE)
CHANGE(foreign_proxy, s->sftp.proxy.kind = (enum proxy_kind)3)
CHANGE(foreign_legacy, s->sftp.legacy = SSH_LEGACY_ALL + 1)
CHANGE(mode_of_a_program, s->mode = 0755)
CHANGE(suffix_of_a_witness, s->temp_suffix = span_str(".wit"))
CHANGE(suffix_elsewhere, s->temp_suffix = span_str("./tmp"))
CHANGE(suffix_without_dot, s->temp_suffix = span_str("tmp"))
CHANGE(host_key_empty, s->sftp.host_keys[1] = SPAN_NONE)
CHANGE(host_newline, s->sftp.host = span_str("a\nb"))
CHANGE(connect_now, s->sftp.connect_timeout_ms = 0)
CHANGE(request_endless, s->sftp.request_timeout_ms = INT64_MAX)
CHANGE(no_connections, s->sftp.connections = 0)
CHANGE(many_connections, s->sftp.connections = BANK_SERVER_REQUESTS_MAX + 1)

static void test_decode_refuses_out_of_range(void **state)
{
    (void)state;
    static const struct {
        const char *why;
        void (*change)(struct endpoint_settings *s);
    } bad[] = {
        {"sftp without a host", sftp_without_sftp},
        {"a directory with a host", sftp_of_a_directory},
        {"no port", no_port},
        {"a port of 17 bits", port_large},
        {"no user", no_user},
        {"no way to log in", no_auth},
        {"a way of a later version", foreign_auth},
        {"a password in no file", no_secret},
        {"a node without its address", no_source},
        {"a proxy without a port", no_proxy_port},
        {"a proxy's user without a password", no_proxy_password},
        {"a proxy of a later version", foreign_proxy},
        {"a method of a later version", foreign_legacy},
        {"a right to execute", mode_of_a_program},
        {"a copy that looks like a witness", suffix_of_a_witness},
        {"a copy in another directory", suffix_elsewhere},
        {"a copy whose attempt has other digits", suffix_without_dot},
        {"an empty host key", host_key_empty},
        {"a line end in a host", host_newline},
        {"no time to connect", connect_now},
        {"a timeout without end", request_endless},
        {"no connection", no_connections},
        {"more connections than workers", many_connections},
    };
    for (size_t i = 0; i < sizeof(bad) / sizeof(bad[0]); i++) {
        struct arena a = ARENA_INIT;
        struct bytes encoded = BYTES_NONE;
        struct auth_settings way = auth[1];
        struct span host_key = host_keys[1];
        struct node_address source = sources[1];
        struct endpoint_settings e = good_sftp();
        struct endpoint_settings decoded;
        bad[i].change(&e);
        endpoint_settings_encode(&e, &encoded);
        if (endpoint_settings_decode(span_bytes(&encoded), &a, &decoded) != SG_INVALID) {
            fail_msg("%s", bad[i].why);
        }
        auth[1] = way;
        host_keys[1] = host_key;
        sources[1] = source;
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
        assert_sftp_equal(&e.sftp, &again.sftp);
        bytes_release(&encoded);
        ++*accepted;
    }
    arena_release(&a);
}

static void test_damaged_encodings(void **state)
{
    (void)state;
    struct bytes encoded = BYTES_NONE;
    struct endpoint_settings e = good_sftp();
    unsigned accepted = 0;
    endpoint_settings_encode(&e, &encoded);
    test_mutate(span_bytes(&encoded), decode_damaged, &accepted, 30000, 816);
    assert_true(accepted > 0);
    bytes_release(&encoded);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_round_trip),
        cmocka_unit_test(test_level_of_an_endpoint),
        cmocka_unit_test(test_source_of_a_node),
        cmocka_unit_test(test_same_place),
        cmocka_unit_test(test_decode_refuses_out_of_range),
        cmocka_unit_test(test_damaged_encodings),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
