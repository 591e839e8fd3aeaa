/* The client port and a connection to it: many calls at once, limits, garbage. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <pthread.h>
#include <sched.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <time.h>
#include <unistd.h>

#include "proto/base/loop.h"
#include "proto/base/mem.h"
#include "proto/settings/token.h"
#include "supervisor/daemon/server.h"
#include "supervisor/client/connection.h"
#include "supervisor/net/stream.h"
#include "supervisor/net/uv_loop.h"
#include "tests/support/certs.h"
#include "tests/support/fake_node.h"
#include "tests/support/tally.h"

#define HELLO "\0SP\0\0\x30\0\0"
#define ALONE (REQUESTS_INFLIGHT_MAX / 2) /* Of one client at once, when nobody else asks. */

static enum fake_answer answer_slowly(struct fake_node *n, const struct request *request, struct reply *reply,
                                      struct arena *a)
{
    (void)fake_node_echo(n, request, reply, a);
    return ANSWER_SLOWLY;
}

static enum fake_answer answer_keep(struct fake_node *n, const struct request *request, struct reply *reply,
                                    struct arena *a)
{
    (void)n;
    (void)request;
    (void)reply;
    (void)a;
    return ANSWER_KEEP;
}

static void test_answers_find_their_calls(void **state)
{
    (void)state;
    enum { CALLS = ALONE - 12, ROUNDS = 5 };
    struct fake_node n = {.answer = answer_slowly};
    struct tally t;
    struct probe *p = mem_zalloc(CALLS, sizeof(*p));
    tally_init(&t);
    fake_node_open(&n, NULL);
    struct connection *c = tally_connect(n.address, NULL, &t);
    for (unsigned round = 1; round <= ROUNDS; round++) {
        for (unsigned i = 0; i < CALLS; i++) {
            tally_ask(c, &t, &p[i], round * CALLS + i, 20000);
        }
        assert_true(tally_wait(&t, &t.total, round * CALLS));
    }
    assert_int_equal(t.ended[SG_OK], ROUNDS * CALLS);
    assert_int_equal(t.wrong, 0);
    assert_int_equal(server_stats(n.server).requests, ROUNDS * CALLS);
    assert_int_equal(server_stats(n.server).inflight, 0);
    connection_free(c);
    fake_node_close(&n);
    mem_free(p);
}

static void test_silence_ends_in_time_and_a_break_at_once(void **state)
{
    (void)state;
    struct fake_node n = {.answer = answer_keep};
    struct tally t;
    struct probe late;
    struct probe broken;
    struct probe unsent;
    tally_init(&t);
    fake_node_open(&n, NULL);
    struct connection *c = tally_connect(n.address, NULL, &t);
    tally_ask(c, &t, &late, 1, 50);
    assert_true(tally_wait(&t, &t.ended[SG_TIMEOUT], 1));
    tally_ask(c, &t, &broken, 2, 60000);
    while (n.kept_count < 2) {
        (void)sched_yield();
    }
    fake_node_close(&n);
    assert_true(tally_wait(&t, &t.ended[SG_UNKNOWN], 1));
    assert_true(tally_wait(&t, &t.changes, 2));
    assert_false(connection_is_up(c));
    tally_ask(c, &t, &unsent, 3, 60000);
    assert_int_equal(t.ended[SG_UNAVAILABLE], 1); /* Known before the call returns. */
    fake_node_open(&n, n.address);                /* It is found again. */
    assert_true(tally_wait(&t, &t.changes, 3));
    connection_free(c);
    fake_node_close(&n);
}

static void test_why_there_is_no_connection(void **state)
{
    (void)state;
    char address[TEST_ADDRESS_SIZE];
    char why[STREAM_WHY_SIZE] = "";
    struct fake_node n = {.answer = NULL};
    fake_node_open(&n, NULL);
    const struct {
        const char *address, *text;
    } rows[] = {
        {test_free_address(address), "refused"},
        {"ipc:///nowhere/at/all", "no such file"},
    };
    for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
        const struct connection_options options = {.address = rows[i].address};
        struct connection *c = NULL;
        assert_int_equal(connection_new(&options, &c, why, sizeof(why)), SG_OK);
        do {
            connection_explain(c, why, sizeof(why));
            assert_non_null(strstr(why, rows[i].address));
        } while (strstr(why, rows[i].text) == NULL);
        connection_free(c);
    }
    fake_node_close(&n);
}

static void test_free_ends_open_calls(void **state)
{
    (void)state;
    struct fake_node n = {.answer = answer_keep};
    struct tally t;
    struct probe p[8];
    tally_init(&t);
    fake_node_open(&n, NULL);
    struct connection *c = tally_connect(n.address, NULL, &t);
    for (unsigned i = 0; i < 8; i++) {
        tally_ask(c, &t, &p[i], i, 60000);
    }
    while (n.kept_count < 8) {
        (void)sched_yield();
    }
    connection_free(c);
    assert_int_equal(t.ended[SG_STOPPED], 8);
    fake_node_release(&n); /* Answers to a client that has gone. */
    fake_node_close(&n);
}

static void test_garbage_closes_only_its_own_connection(void **state)
{
    (void)state;
    static const struct {
        const char *name, *data;
        size_t size;
    } rows[] = {
        {"another protocol", "GET / HTTP/1.1\r\n\r\n", 18},
        {"a push socket, which has no place here", "\0SP\0\0\x50\0\0", 8},
        {"a length over the limit", HELLO "\0\0\0\0\x7f\xff\xff\xff", 16},
        {"a length that is negative", HELLO "\xff\xff\xff\xff\xff\xff\xff\xff", 16},
        {"a request without an id", HELLO "\0\0\0\0\0\0\0\2ab", 18},
    };
    struct fake_node n = {.answer = NULL};
    struct tally t;
    struct probe p;
    tally_init(&t);
    fake_node_open(&n, NULL);
    struct connection *c = tally_connect(n.address, NULL, &t);
    for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
        int fd = test_connect(n.address);
        assert_int_equal(send(fd, rows[i].data, rows[i].size, MSG_NOSIGNAL), rows[i].size);
        uint8_t rest[64];
        ssize_t got;
        do {
            got = recv(fd, rest, sizeof(rest), 0); /* Their greeting, then the end. */
        } while (got > 0);
        assert_int_equal(close(fd), 0);
        tally_ask(c, &t, &p, (unsigned)i, 20000);
        assert_true(tally_wait(&t, &t.ended[SG_OK], (unsigned)i + 1));
    }
    assert_int_equal(t.changes, 1); /* Ours stood all the time. */
    assert_int_equal(t.wrong, 0);
    connection_free(c);
    fake_node_close(&n);
}

/* What REQ/REP lets through is the node's to judge: it answers SG_INVALID. */
static void test_a_request_of_nonsense_is_answered(void **state)
{
    (void)state;
    struct fake_node n = {.answer = NULL};
    struct tally t;
    struct probe p[2] = {{.call = {.done = tally_done}, .tally = &t},
                         {.call = {.done = tally_done}, .tally = &t}};
    tally_init(&t);
    fake_node_open(&n, NULL);
    struct connection *c = tally_connect(n.address, NULL, &t);
    connection_send(c, &p[0].call, span_str("\xff\xff nonsense"), 20000);
    connection_send(c, &p[1].call, SPAN_NONE, 20000);
    assert_true(tally_wait(&t, &t.ended[SG_INVALID], 2));
    connection_free(c);
    fake_node_close(&n);
}

static void test_the_largest_request_and_reply_pass(void **state)
{
    (void)state;
    struct fake_node n = {.answer = NULL};
    struct tally t;
    struct probe p = {.call = {.done = tally_done}, .tally = &t};
    tally_init(&t);
    fake_node_open(&n, NULL);
    struct connection *c = tally_connect(n.address, NULL, &t);
    uint8_t *large = mem_zalloc(1, REQUEST_SIZE_MAX_BYTES);
    connection_send(c, &p.call, span_of(large, REQUEST_SIZE_MAX_BYTES), 20000);
    assert_true(tally_wait(&t, &t.ended[SG_INVALID], 1)); /* Zeros are no request, but they arrived. */
    mem_free(large);
    connection_free(c);
    fake_node_close(&n);
}

static void ignore_request(void *impl, struct server_call *call, struct span data)
{
    (void)impl;
    (void)call;
    (void)data;
}

static void test_several_addresses_all_or_none(void **state)
{
    (void)state;
    char tcp[TEST_ADDRESS_SIZE];
    char path[64];
    char ipc[80];
    char why[300] = "";
    struct uvloop *u = uvloop_new("t");
    struct uvloop *other = uvloop_new("other");
    struct server *s = NULL;
    struct tally t;
    tally_init(&t);
    (void)snprintf(path, sizeof(path), "/tmp/test_sup_server.%d", (int)getpid());
    (void)snprintf(ipc, sizeof(ipc), "ipc://%s", path);
    const char *addresses[2] = {test_free_address(tcp), ipc};
    struct server_options options = {
        .loop = u, .request = ignore_request, .addresses = addresses, .addresses_count = 2};
    assert_int_equal(server_open(&options, &s, why, sizeof(why)), SG_OK);
    uvloop_start(u);
    struct connection *by_tcp = tally_connect(tcp, NULL, &t);
    struct connection *by_ipc = tally_connect(ipc, NULL, &t);

    struct server *second = NULL;
    options.loop = other;
    assert_int_equal(server_open(&options, &second, why, sizeof(why)), SG_EXISTS);
    assert_non_null(strstr(why, tcp));
    addresses[0] = "tcp://127.0.0.1:notaport";
    assert_int_equal(server_open(&options, &second, why, sizeof(why)), SG_INVALID);
    assert_non_null(strstr(why, "notaport"));
    assert_null(second);
    connection_free(by_tcp);
    connection_free(by_ipc);
    uvloop_stop(u);
    uvloop_join(u);
    server_close(s);
    uvloop_free(u);
    uvloop_free(other);
    (void)unlink(path);
}

/* Through TLS, and only for who has a certificate. */
static void test_under_tls(void **state)
{
    (void)state;
    enum { CALLS = 200 };
    struct certs certs;
    certs_init(&certs);
    struct fake_node n = {.answer = NULL, .tls = certs_load(&certs, "shardgate://test/node/n1", CERTS_GOOD)};
    struct tls_identity *alice = certs_load(&certs, "shardgate://test/user/alice", CERTS_GOOD);
    struct tls_identity *mallory = certs_load(&certs, "shardgate://test/user/mallory", CERTS_OTHER_CA);
    struct tally t;
    struct probe *p = mem_zalloc(CALLS, sizeof(*p));
    const struct {
        struct tls_identity *tls;
        const char *text;
    } refused[] = {{mallory, "the other side rejected the connection"}, {NULL, "the other side uses TLS"}};
    tally_init(&t);
    fake_node_open(&n, NULL);
    for (size_t i = 0; i < 2; i++) {
        const struct connection_options options = {.address = n.address, .tls = refused[i].tls};
        struct connection *c = NULL;
        char why[STREAM_WHY_SIZE] = "";
        assert_int_equal(connection_new(&options, &c, why, sizeof(why)), SG_OK);
        do {
            connection_explain(c, why, sizeof(why));
        } while (strstr(why, refused[i].text) == NULL);
        assert_false(connection_is_up(c));
        connection_free(c);
    }
    const struct connection_options options = {
        .address = n.address, .tls = alice, .cluster = "test", .changed = tally_changed, .impl = &t};
    struct connection *c = NULL;
    char why[STREAM_WHY_SIZE] = "";
    assert_int_equal(connection_new(&options, &c, why, sizeof(why)), SG_OK);
    assert_true(tally_wait(&t, &t.changes, 1));
    for (unsigned i = 0; i < CALLS; i++) {
        tally_ask(c, &t, &p[i], i, 20000);
    }
    assert_true(tally_wait(&t, &t.ended[SG_OK], CALLS));
    assert_int_equal(t.wrong, 0);
    uint8_t *large = mem_zalloc(1, REQUEST_SIZE_MAX_BYTES);
    connection_send(c, &p[0].call, span_of(large, REQUEST_SIZE_MAX_BYTES), 20000);
    assert_true(tally_wait(&t, &t.ended[SG_INVALID], 1));
    mem_free(large);
    connection_free(c);
    fake_node_close(&n);
    mem_free(p);
    tls_identity_unref(n.tls);
    tls_identity_unref(alice);
    tls_identity_unref(mallory);
    certs_release(&certs);
}

/* Without a certificate a token opens the door, and nothing else does. */
static void test_a_token_in_place_of_a_certificate(void **state)
{
    (void)state;
    struct certs certs;
    certs_init(&certs);
    const uint8_t random[TOKEN_RANDOM_BYTES] = {1};
    char token[TOKEN_TEXT_SIZE];
    struct token read;
    assert_true(token_read(span_str(token_text(random, token)), &read));
    struct fake_node n = {.tls = certs_load(&certs, "shardgate://test/node/n1", CERTS_GOOD),
                          .token = read.id};
    struct certs_files files;
    certs_write(&certs, "shardgate://test/user/nobody", CERTS_GOOD, &files);
    files.files.cert = NULL;
    char why[STREAM_WHY_SIZE] = "";
    struct tls_identity *bare = NULL;
    assert_int_equal(tls_identity_load(&files.files, &bare, why, sizeof(why)), SG_OK);
    fake_node_open(&n, NULL);
    const struct {
        const char *token;
        enum sg_err wanted;
    } rows[] = {{token, SG_OK}, {NULL, SG_REFUSED}, {"nonsense", SG_REFUSED}};
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct tally t;
        struct probe p;
        struct connection *c = NULL;
        const struct connection_options options = {
            .address = n.address, .tls = bare, .token = rows[i].token, .changed = tally_changed, .impl = &t};
        tally_init(&t);
        assert_int_equal(connection_new(&options, &c, why, sizeof(why)), SG_OK);
        assert_true(tally_wait(&t, &t.changes, 1));
        tally_ask(c, &t, &p, 7, 20000);
        assert_true(tally_wait(&t, &t.ended[rows[i].wanted], 1));
        connection_free(c);
    }
    assert_int_equal(n.requests, 1);
    fake_node_close(&n);
    tls_identity_unref(bare);
    tls_identity_unref(n.tls);
    certs_remove(&files);
    certs_release(&certs);
}

/* Anybody on the way could take it. Who has it is nobody then, and asks as such. */
static void test_no_token_goes_in_clear(void **state)
{
    (void)state;
    const uint8_t random[TOKEN_RANDOM_BYTES] = {1};
    char token[TOKEN_TEXT_SIZE];
    struct fake_node n = {.token = NULL}; /* It refuses each login. */
    struct tally t;
    struct probe p;
    struct connection *c = NULL;
    char why[STREAM_WHY_SIZE] = "";
    tally_init(&t);
    fake_node_open(&n, NULL);
    const struct connection_options options = {
        .address = n.address, .token = token_text(random, token), .changed = tally_changed, .impl = &t};
    assert_int_equal(connection_new(&options, &c, why, sizeof(why)), SG_OK);
    assert_true(tally_wait(&t, &t.changes, 1));
    tally_ask(c, &t, &p, 7, 20000);
    assert_true(tally_wait(&t, &t.total, 1));
    assert_int_equal(t.ended[SG_OK], 1);
    connection_free(c);
    fake_node_close(&n);
}

/* Over a second connection, too. */
static void test_who_asks_too_often_is_put_off(void **state)
{
    (void)state;
    enum { CALLS = 100 };
    struct fake_node n = {.answer = NULL, .per_second = 1};
    struct tally t;
    struct probe p[CALLS];
    tally_init(&t);
    fake_node_open(&n, NULL);
    struct connection *c[] = {tally_connect(n.address, NULL, &t), tally_connect(n.address, NULL, &t)};
    for (unsigned i = 0; i < CALLS; i++) {
        tally_ask(c[i % 2], &t, &p[i], i, 20000);
    }
    assert_true(tally_wait(&t, &t.total, CALLS));
    assert_in_range(t.ended[SG_OK], 1, CALLS / 4); /* On a machine that stands still for a while. */
    assert_int_equal(t.ended[SG_OK] + t.ended[SG_BUSY], CALLS);
    assert_int_equal(n.requests, t.ended[SG_OK]);
    connection_free(c[0]);
    connection_free(c[1]);
    fake_node_close(&n);
}

static void test_a_bad_address_of_a_connection_is_named(void **state)
{
    (void)state;
    struct connection *c = NULL;
    char why[300] = "";
    const struct connection_options options = {.address = "nonsense"};
    assert_int_equal(connection_new(&options, &c, why, sizeof(why)), SG_INVALID);
    assert_non_null(strstr(why, "nonsense"));
    assert_null(c);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_answers_find_their_calls),
        cmocka_unit_test(test_silence_ends_in_time_and_a_break_at_once),
        cmocka_unit_test(test_why_there_is_no_connection),
        cmocka_unit_test(test_free_ends_open_calls),
        cmocka_unit_test(test_garbage_closes_only_its_own_connection),
        cmocka_unit_test(test_a_request_of_nonsense_is_answered),
        cmocka_unit_test(test_the_largest_request_and_reply_pass),
        cmocka_unit_test(test_several_addresses_all_or_none),
        cmocka_unit_test(test_under_tls),
        cmocka_unit_test(test_a_token_in_place_of_a_certificate),
        cmocka_unit_test(test_no_token_goes_in_clear),
        cmocka_unit_test(test_who_asks_too_often_is_put_off),
        cmocka_unit_test(test_a_bad_address_of_a_connection_is_named),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
