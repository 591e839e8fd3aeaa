/* TLS over memory: who is let in, who is not and why, and that all bytes come through. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "tests/support/certs.h"

struct side {
    struct tls *tls;
    enum tls_state state;
    struct bytes clear, raw; /* What came; what is to be sent. */
};

static void side_release(struct side *s)
{
    tls_free(s->tls);
    bytes_release(&s->clear);
    bytes_release(&s->raw);
}

/* What one side sent reaches the other in pieces of this size. */
static void carry(struct side *from, struct side *to, size_t piece)
{
    struct bytes raw = from->raw;
    from->raw = BYTES_NONE;
    for (size_t at = 0; at < raw.n && to->state < TLS_ENDED; at += piece) {
        size_t n = raw.n - at < piece ? raw.n - at : piece;
        to->state = tls_take(to->tls, span_of(raw.p + at, n), &to->clear, &to->raw);
    }
    bytes_release(&raw);
}

static void shake(struct side *client, struct side *server, size_t piece)
{
    tls_begin(client->tls, &client->raw);
    tls_begin(server->tls, &server->raw);
    while (client->raw.n > 0 || server->raw.n > 0) {
        carry(client, server, piece);
        carry(server, client, piece);
    }
}

static const struct {
    const char *reason, *client, *server;
    enum certs_kind client_kind, server_kind;
    const char *cluster;
    bool server_wants_node;
    const char *server_why, *client_why; /* NULL: no objection. */
} meetings[] = {
    {"a person at the client port", "shardgate://demo/user/alice", "shardgate://demo/node/n1", CERTS_GOOD,
     CERTS_GOOD, "demo", false, NULL, NULL},
    {"a program, any cluster of the CA", "shardgate://demo/service/pay", "shardgate://demo/node/n1",
     CERTS_GOOD, CERTS_GOOD, NULL, false, NULL, NULL},
    {"a node at another node", "shardgate://demo/node/n2", "shardgate://demo/node/n1", CERTS_GOOD, CERTS_GOOD,
     "demo", true, NULL, NULL},
    {"a node's at the client port", "shardgate://demo/node/n2", "shardgate://demo/node/n1", CERTS_GOOD,
     CERTS_GOOD, "demo", false, "is a node certificate", NULL},
    {"a person's between nodes", "shardgate://demo/user/alice", "shardgate://demo/node/n1", CERTS_GOOD,
     CERTS_GOOD, "demo", true, "is not a node certificate", NULL},
    {"of another cluster", "shardgate://demos/user/alice", "shardgate://demo/node/n1", CERTS_GOOD, CERTS_GOOD,
     "demo", false, "a different cluster", NULL},
    {"names nobody", "https://demo/user/alice", "shardgate://demo/node/n1", CERTS_GOOD, CERTS_GOOD, "demo",
     false, "has no identity", NULL},
    {"expired", "shardgate://demo/user/alice", "shardgate://demo/node/n1", CERTS_EXPIRED, CERTS_GOOD, "demo",
     false, "has expired", NULL},
    {"not yet valid", "shardgate://demo/user/alice", "shardgate://demo/node/n1", CERTS_EARLY, CERTS_GOOD,
     "demo", false, "not valid yet", NULL},
    {"taken back", "shardgate://demo/user/alice", "shardgate://demo/node/n1", CERTS_REVOKED, CERTS_GOOD,
     "demo", false, "was revoked", NULL},
    {"another CA", "shardgate://demo/user/alice", "shardgate://demo/node/n1", CERTS_OTHER_CA, CERTS_GOOD,
     "demo", false, "a different CA", NULL},
    {"a server of another CA", "shardgate://demo/user/alice", "shardgate://demo/node/n1", CERTS_GOOD,
     CERTS_OTHER_CA, "demo", false, NULL, "a different CA"},
    {"a server that is a person", "shardgate://demo/user/alice", "shardgate://demo/user/bob", CERTS_GOOD,
     CERTS_GOOD, "demo", false, NULL, "is not a node certificate"},
};

static void test_who_is_let_in(void **state)
{
    (void)state;
    for (size_t i = 0; i < sizeof meetings / sizeof meetings[0]; i++) {
        struct certs certs;
        certs_init(&certs);
        struct tls_identity *a = certs_load(&certs, meetings[i].client, meetings[i].client_kind);
        struct tls_identity *b = certs_load(&certs, meetings[i].server, meetings[i].server_kind);
        const struct tls_rules at_client = {.cluster = meetings[i].cluster, .wants_node = true};
        const struct tls_rules at_server = {
            .is_server = true, .cluster = meetings[i].cluster, .wants_node = meetings[i].server_wants_node};
        struct side client = {.tls = tls_new(a, &at_client)};
        struct side server = {.tls = tls_new(b, &at_server)};
        shake(&client, &server, 1 + i * 100);
        if (meetings[i].server_why == NULL && meetings[i].client_why == NULL) {
            if (client.state != TLS_UP || server.state != TLS_UP) {
                fail_msg("%s: %s%s", meetings[i].reason, tls_why(client.tls), tls_why(server.tls));
            }
            assert_string_equal(tls_peer(server.tls), strchr(meetings[i].client + 12, '/') + 1);
            assert_string_equal(tls_peer(client.tls), "node/n1");
        } else {
            struct side *judge = meetings[i].server_why != NULL ? &server : &client;
            struct side *judged = meetings[i].server_why != NULL ? &client : &server;
            const char *why =
                meetings[i].server_why != NULL ? meetings[i].server_why : meetings[i].client_why;
            if (judge->state != TLS_FAILED || strstr(tls_why(judge->tls), why) == NULL) {
                fail_msg("%s: state %d, why '%s'", meetings[i].reason, judge->state, tls_why(judge->tls));
            }
            assert_int_equal(judged->state, TLS_FAILED); /* It hears that it is refused. */
            assert_non_null(strstr(tls_why(judged->tls), "rejected the connection"));
        }
        side_release(&client);
        side_release(&server);
        tls_identity_unref(a);
        tls_identity_unref(b);
        certs_release(&certs);
    }
}

static void pair_open(struct certs *certs, struct side *client, struct side *server)
{
    const struct tls_rules at_client = {.wants_node = true};
    const struct tls_rules at_server = {.is_server = true};
    certs_init(certs);
    struct tls_identity *a = certs_load(certs, "shardgate://demo/user/alice", CERTS_GOOD);
    struct tls_identity *b = certs_load(certs, "shardgate://demo/node/n1", CERTS_GOOD);
    *client = (struct side){.tls = tls_new(a, &at_client)};
    *server = (struct side){.tls = tls_new(b, &at_server)};
    tls_identity_unref(a); /* The connections keep them. */
    tls_identity_unref(b);
    shake(client, server, 4096);
    assert_int_equal(client->state, TLS_UP);
    assert_int_equal(server->state, TLS_UP);
}

static void test_all_bytes_come_through(void **state)
{
    (void)state;
    static const size_t sizes[] = {1, 16383, 16384, 16385, 1000000};
    struct certs certs;
    struct side client;
    struct side server;
    pair_open(&certs, &client, &server);
    for (size_t i = 0; i < sizeof sizes / sizeof sizes[0]; i++) {
        struct bytes text = BYTES_NONE;
        uint8_t *p = bytes_extend(&text, sizes[i]);
        for (size_t k = 0; k < sizes[i]; k++) {
            p[k] = (uint8_t)(k * 31 + i);
        }
        bytes_clear(&server.clear);
        tls_give(client.tls, span_bytes(&text), &client.raw);
        assert_true(client.raw.n > text.n);
        carry(&client, &server, 777);
        assert_true(span_eq(span_bytes(&server.clear), span_bytes(&text)));
        bytes_release(&text);
    }
    side_release(&client);
    side_release(&server);
    certs_release(&certs);
}

/* One changed, repeated or missing record ends the connection. */
static void test_records_that_are_not_as_sent(void **state)
{
    (void)state;
    for (int how = 0; how < 3; how++) {
        struct certs certs;
        struct side client;
        struct side server;
        pair_open(&certs, &client, &server);
        tls_give(client.tls, span_str("first"), &client.raw);
        size_t first = client.raw.n;
        if (how == 0) {
            client.raw.p[first - 1] ^= 1u;
        } else if (how == 1) {
            struct bytes twice = BYTES_NONE;
            bytes_append_span(&twice, span_bytes(&client.raw));
            bytes_append_span(&twice, span_bytes(&client.raw));
            bytes_release(&client.raw);
            client.raw = twice;
        } else {
            bytes_clear(&client.raw);
            tls_give(client.tls, span_str("second"), &client.raw);
        }
        carry(&client, &server, 4096);
        assert_int_equal(server.state, TLS_FAILED);
        assert_true(how == 1 ? span_is(span_bytes(&server.clear), "first") : server.clear.n == 0);
        side_release(&client);
        side_release(&server);
        certs_release(&certs);
    }
}

static void test_something_else_than_tls(void **state)
{
    (void)state;
    static const char *const texts[] = {"GET / HTTP/1.1\r\n\r\n", "\0SP\0\0\x30\0\0 and some more of it"};
    for (size_t i = 0; i < 2; i++) {
        struct certs certs;
        certs_init(&certs);
        struct tls_identity *b = certs_load(&certs, "shardgate://demo/node/n1", CERTS_GOOD);
        struct side server = {.tls = tls_new(b, &(struct tls_rules){.is_server = true})};
        tls_begin(server.tls, &server.raw);
        server.state = tls_take(server.tls, span_of(texts[i], 18), &server.clear, &server.raw);
        assert_int_equal(server.state, TLS_FAILED);
        assert_non_null(strstr(tls_why(server.tls), "the other side uses TLS"));
        side_release(&server);
        tls_identity_unref(b);
        certs_release(&certs);
    }
}

static void test_files_that_are_none_are_named(void **state)
{
    (void)state;
    struct tls_identity *i = NULL;
    char why[400] = "";
    struct tls_files files = {.cert = "/nowhere.pem", .key = "/nowhere.key", .ca = "/nowhere-ca.pem"};
    assert_int_equal(tls_identity_load(&files, &i, why, sizeof why), SG_IO);
    assert_non_null(strstr(why, "/nowhere-ca.pem"));
    char empty[] = "/tmp/test_sup_tls.XXXXXX"; /* Of mode 0600, as a key has to be. */
    int fd = mkstemp(empty);
    assert_true(fd >= 0);
    files = (struct tls_files){.cert = empty, .key = empty, .ca = empty};
    assert_int_equal(tls_identity_load(&files, &i, why, sizeof why), SG_INVALID);
    assert_non_null(strstr(why, empty));
    assert_null(i);
    (void)close(fd);
    (void)unlink(empty);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_who_is_let_in),
        cmocka_unit_test(test_all_bytes_come_through),
        cmocka_unit_test(test_records_that_are_not_as_sent),
        cmocka_unit_test(test_something_else_than_tls),
        cmocka_unit_test(test_files_that_are_none_are_named),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
