/* The client port and those who want all of it: what one may have, and that others do not notice. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <arpa/inet.h>
#include <sched.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <time.h>
#include <unistd.h>

#include "proto/base/mem.h"
#include "supervisor/daemon/server.h"
#include "supervisor/net/stream.h"
#include "tests/support/certs.h"
#include "tests/support/fake_node.h"
#include "tests/support/tally.h"

#define HELLO "\0SP\0\0\x30\0\0"
#define ASKS HELLO "\0\0\0\0\0\0\0\5\x80\0\0\1?" /* And is answered. */
#define ALONE (REQUESTS_INFLIGHT_MAX / 2)        /* Of one client at once, when nobody else asks. */

static enum fake_answer answer_keep(struct fake_node *n, const struct request *request, struct reply *reply,
                                    struct arena *a)
{
    (void)n;
    (void)request;
    (void)reply;
    (void)a;
    return ANSWER_KEEP;
}

/* Nobody has more calls with the node than he leaves to others, however many connections he makes. */
static void test_too_many_calls_are_answered_busy_at_once(void **state)
{
    (void)state;
    enum { GREEDY = ALONE + 200 };
    static const struct {
        const char *name;
        unsigned taken;
    } rows[] = {{"alice", ALONE}, {"alice", 0}, {"bob", ALONE / 2}, {"carol", ALONE / 4}, {"bob", 0}};
    enum { ROWS = sizeof rows / sizeof rows[0] };
    struct certs certs;
    certs_init(&certs);
    struct fake_node n = {.answer = answer_keep,
                          .tls = certs_load(&certs, "shardgate://test/node/n1", CERTS_GOOD)};
    struct tls_identity *names[ROWS];
    struct tally t[ROWS];
    struct connection *c[ROWS];
    struct probe *p = mem_zalloc((size_t)ROWS * GREEDY, sizeof(*p));
    unsigned inflight = 0;
    fake_node_open(&n, NULL);
    for (unsigned k = 0; k < ROWS; k++) {
        char uri[64];
        (void)snprintf(uri, sizeof uri, "shardgate://test/user/%s", rows[k].name);
        names[k] = certs_load(&certs, uri, CERTS_GOOD);
        tally_init(&t[k]);
        c[k] = tally_connect(n.address, names[k], &t[k]);
        for (unsigned i = 0; i < GREEDY; i++) {
            tally_ask(c[k], &t[k], &p[k * GREEDY + i], i, 60000);
        }
        inflight += rows[k].taken;
        assert_true(tally_wait(&t[k], &t[k].ended[SG_BUSY], GREEDY - rows[k].taken));
        assert_int_equal(t[k].total, GREEDY - rows[k].taken);
        assert_int_equal(server_stats(n.server).inflight, inflight);
    }
    while (n.kept_count < inflight) {
        (void)sched_yield();
    }
    fake_node_release(&n);
    for (unsigned k = 0; k < ROWS; k++) {
        assert_true(tally_wait(&t[k], &t[k].total, GREEDY));
        assert_int_equal(t[k].ended[SG_OK], rows[k].taken);
        connection_free(c[k]);
        tls_identity_unref(names[k]);
    }
    fake_node_close(&n);
    tls_identity_unref(n.tls);
    certs_release(&certs);
    mem_free(p);
}

static enum fake_answer answer_at_length(struct fake_node *n, const struct request *request,
                                         struct reply *reply, struct arena *a)
{
    enum { SIZE = 1u << 20 };
    char *text = arena_alloc(a, SIZE);
    (void)n;
    (void)request;
    memset(text, 'x', SIZE);
    reply->json = span_of((const uint8_t *)text, SIZE);
    return ANSWER;
}

/* Asks for answers of 1 MiB, and takes none. Returns when all of them were given. */
static int ask_and_leave(struct fake_node *n, unsigned questions)
{
    static const uint8_t id[] = {0x80, 0, 0, 1};
    const struct request ping = {.kind = REQUEST_PING};
    struct bytes request = BYTES_NONE;
    struct bytes all = BYTES_NONE;
    unsigned before = n->requests;
    int fd = test_connect(n->address);
    request_encode(&ping, &request);
    bytes_append(&all, HELLO, 8);
    for (unsigned i = 0; i < questions; i++) {
        stream_write_message(false, span_of(id, sizeof id), span_bytes(&request), &all);
    }
    assert_int_equal(send(fd, all.p, all.n, MSG_NOSIGNAL), all.n);
    while (n->requests < before + questions || server_stats(n->server).inflight > 0) {
        (void)sched_yield();
    }
    bytes_release(&request);
    bytes_release(&all);
    return fd;
}

/* Until the connection ends, or this many answers are there. Returns how many of them were whole. */
static unsigned take_answers(int fd, unsigned most)
{
    static uint8_t rest[1u << 16];
    uint8_t head[8];
    unsigned whole = 0;
    assert_int_equal(recv(fd, head, sizeof head, MSG_WAITALL), sizeof head); /* Its greeting. */
    for (unsigned i = 0; i < most && recv(fd, head, sizeof head, MSG_WAITALL) == sizeof head; i++) {
        size_t left = (size_t)be64_get(head);
        whole += left >= 1u << 20;
        while (left > 0) {
            ssize_t got = recv(fd, rest, left < sizeof rest ? left : sizeof rest, 0);
            if (got <= 0) {
                return whole;
            }
            left -= (size_t)got;
        }
    }
    return whole;
}

/* What one connection may have waiting ends somewhere, and what all may have: then who has most goes. */
static void test_answers_that_nobody_takes_are_not_kept(void **state)
{
    (void)state;
    enum { LIMIT = CLIENT_UNSENT_MAX_BYTES >> 20, SYSTEM = 24, FEW = 45, OTHERS = 5 };
    struct fake_node n = {.answer = answer_at_length};
    int others[OTHERS];
    fake_node_open(&n, NULL);

    int fd = ask_and_leave(&n, 2 * LIMIT);
    unsigned whole = take_answers(fd, 2 * LIMIT);
    assert_in_range(whole, LIMIT - 1, LIMIT + SYSTEM); /* The system's buffers hold some, too. */
    assert_int_equal(close(fd), 0);

    fd = ask_and_leave(&n, 2 * LIMIT);
    for (unsigned i = 0; i < OTHERS; i++) {
        others[i] = ask_and_leave(&n, FEW);
    }
    assert_true(take_answers(fd, 2 * LIMIT) < LIMIT - 1); /* It was closed, */
    assert_int_equal(close(fd), 0);
    for (unsigned i = 0; i < OTHERS; i++) { /* and nobody else noticed. */
        assert_int_equal(take_answers(others[i], FEW), FEW);
        assert_int_equal(close(others[i]), 0);
    }
    fake_node_close(&n);
}

/* Who came first and has asked goes on; of the rest the newest stay, and hear why they are not served. */
static void test_too_many_connections_are_told(void **state)
{
    (void)state;
    enum { FIRST = 3, MAX = FIRST + 1, MORE = CLIENT_CONNECTIONS_TOLD_MAX - 1 };
    struct fake_node n = {.answer = NULL, .connections_max = MAX};
    struct tally t[2];
    struct probe p[2];
    struct connection *c[2] = {NULL, NULL};
    int idle[FIRST + MORE + 1];
    uint8_t rest[64];
    fake_node_open(&n, NULL);
    tally_init(&t[0]);
    tally_init(&t[1]);
    c[0] = tally_connect(n.address, NULL, &t[0]);
    tally_ask(c[0], &t[0], &p[0], 0, 20000);
    assert_true(tally_wait(&t[0], &t[0].ended[SG_OK], 1));
    for (unsigned i = 0; i < FIRST + MORE + 1; i++) {
        if (i == FIRST + 1) {
            c[1] = tally_connect(n.address, NULL, &t[1]);
            tally_ask(c[1], &t[1], &p[1], 1, 20000);
            assert_true(tally_wait(&t[1], &t[1].ended[SG_BUSY], 1));
        }
        idle[i] = test_connect(n.address);
        assert_int_equal(send(idle[i], ASKS, sizeof ASKS - 1, MSG_NOSIGNAL), sizeof ASKS - 1);
        assert_int_equal(recv(idle[i], rest, 9, MSG_WAITALL), 9);
    }
    while (recv(idle[FIRST], rest, sizeof rest, 0) > 0) { /* Until it is closed. */
    }
    tally_ask(c[1], &t[1], &p[1], 1, 20000);
    assert_true(tally_wait(&t[1], &t[1].ended[SG_BUSY], 2));
    tally_ask(c[0], &t[0], &p[0], 0, 20000);
    assert_true(tally_wait(&t[0], &t[0].ended[SG_OK], 2));
    for (unsigned i = 0; i < FIRST + MORE + 1; i++) {
        assert_int_equal(close(idle[i]), 0);
    }
    while (server_stats(n.server).connections > 2) {
        (void)sched_yield();
    }
    tally_ask(c[1], &t[1], &p[1], 2, 20000); /* There is room for it now. */
    assert_true(tally_wait(&t[1], &t[1].ended[SG_OK], 1));
    connection_free(c[0]);
    connection_free(c[1]);
    fake_node_close(&n);
}

/* A crowd that says nothing keeps out nobody who asks. */
static void test_who_never_asked_makes_room(void **state)
{
    (void)state;
    enum { MAX = 4, CROWD = 50 };
    struct fake_node n = {.answer = NULL, .connections_max = MAX};
    struct tally t[2];
    struct probe p[2];
    struct connection *c[2];
    int crowd[CROWD];
    uint8_t rest[64];
    fake_node_open(&n, NULL);
    for (unsigned k = 0; k < 2; k++) {
        tally_init(&t[k]);
        c[k] = tally_connect(n.address, NULL, &t[k]);
        tally_ask(c[k], &t[k], &p[k], k, 20000);
        assert_true(tally_wait(&t[k], &t[k].ended[SG_OK], 1));
        for (unsigned i = 0; k == 0 && i < CROWD; i++) {
            crowd[i] = test_connect(n.address);
            size_t said = i % 2 == 0 ? 0 : 8;
            assert_int_equal(send(crowd[i], HELLO, said, MSG_NOSIGNAL), said);
        }
        for (unsigned i = 0; k == 0 && i < CROWD - MAX; i++) {
            while (recv(crowd[i], rest, sizeof rest, 0) > 0) { /* Until it is closed. */
            }
        }
    }
    tally_ask(c[0], &t[0], &p[0], 0, 20000);
    assert_true(tally_wait(&t[0], &t[0].ended[SG_OK], 2));
    assert_int_equal(t[0].changes + t[1].changes, 2); /* Both stood all the time. */
    for (unsigned i = 0; i < CROWD; i++) {
        assert_int_equal(close(crowd[i]), 0);
    }
    connection_free(c[0]);
    connection_free(c[1]);
    fake_node_close(&n);
}

static enum fake_answer answer_all_but_the_second(struct fake_node *n, const struct request *request,
                                                  struct reply *reply, struct arena *a)
{
    return n->requests == 2 ? ANSWER_KEEP : fake_node_echo(n, request, reply, a);
}

/* Was one of so many requests answered, once all have ended? */
static bool has_answer(struct tally *t, unsigned asked)
{
    unsigned ended = 0;
    while (ended < asked) {
        ended = 0;
        (void)pthread_mutex_lock(&t->lock);
        for (unsigned i = 0; i < SG_ERRS; i++) {
            ended += t->ended[i];
        }
        (void)pthread_mutex_unlock(&t->lock);
        (void)sched_yield();
    }
    return t->ended[SG_OK] > 0;
}

static uint64_t now_ms(void)
{
    struct timespec now;
    (void)clock_gettime(CLOCK_MONOTONIC, &now);
    return (uint64_t)now.tv_sec * 1000 + (uint64_t)now.tv_nsec / 1000000;
}

/* From an address of this machine's own. */
static int connect_from(const char *host, const char *address)
{
    struct sockaddr_in to = {.sin_family = AF_INET, .sin_addr = {htonl(INADDR_LOOPBACK)}};
    struct sockaddr_in from = {.sin_family = AF_INET};
    to.sin_port = htons((uint16_t)strtoul(strrchr(address, ':') + 1, NULL, 10));
    assert_int_equal(inet_pton(AF_INET, host, &from.sin_addr), 1);
    int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    assert_true(fd >= 0);
    assert_int_equal(bind(fd, (const struct sockaddr *)&from, sizeof from), 0);
    assert_int_equal(connect(fd, (const struct sockaddr *)&to, sizeof to), 0);
    return fd;
}

/* Who has the last place and has yet to ask keeps it for a moment, whoever comes again and again from elsewhere; then
 * he makes room. */
static void test_who_comes_again_throws_nobody_out(void **state)
{
    (void)state;
    enum { MAX = 2, TIMES = 5 };
    struct fake_node n = {.answer = NULL, .connections_max = MAX};
    struct tally t;
    struct probe p;
    uint8_t answer[9];
    uint64_t took_ms;
    int fd;
    fake_node_open(&n, NULL);
    tally_init(&t);
    struct connection *c = tally_connect(n.address, NULL, &t);
    tally_ask(c, &t, &p, 0, 20000);
    assert_true(tally_wait(&t, &t.ended[SG_OK], 1));
    do { /* Once more, if this machine was so busy that the moment was over. */
        uint64_t begun_ms = now_ms();
        fd = connect_from("127.0.0.2", n.address);
        for (unsigned i = 0; i < TIMES; i++) {
            int other = connect_from("127.0.0.3", n.address);
            assert_int_equal(recv(other, answer, 8, MSG_WAITALL), 8); /* The node has taken it. */
            assert_int_equal(close(other), 0);
        }
        took_ms = now_ms() - begun_ms;
        assert_int_equal(send(fd, ASKS, sizeof ASKS - 1, MSG_NOSIGNAL), sizeof ASKS - 1);
        bool is_heard = recv(fd, answer, sizeof answer, MSG_WAITALL) == sizeof answer;
        assert_true(is_heard || took_ms >= CLIENT_FIRST_MS);
        assert_int_equal(close(fd), 0);
    } while (took_ms >= CLIENT_FIRST_MS);

    while (server_stats(n.server).connections > 1) {
        (void)sched_yield();
    }
    fd = connect_from("127.0.0.2", n.address);
    assert_int_equal(recv(fd, answer, 8, MSG_WAITALL), 8);
    while (recv(fd, answer, 1, MSG_DONTWAIT) != 0) { /* Until it is closed. */
        assert_int_equal(close(connect_from("127.0.0.3", n.address)), 0);
    }
    assert_int_equal(close(fd), 0);
    connection_free(c);
    fake_node_close(&n);
}

/* Nor does one who asks over each of his connections. */
static void test_who_has_most_connections_makes_room(void **state)
{
    (void)state;
    enum { MAX = 6, ALICE = 0, BOB = MAX, ALL };
    static const char *const uris[] = {"shardgate://test/user/alice", "shardgate://test/user/mallory",
                                       "shardgate://test/user/bob"};
    struct certs certs;
    certs_init(&certs);
    struct fake_node n = {.answer = answer_all_but_the_second,
                          .connections_max = MAX,
                          .tls = certs_load(&certs, "shardgate://test/node/n1", CERTS_GOOD)};
    struct tls_identity *names[3];
    struct tally t[ALL];
    struct probe p[ALL];
    struct connection *c[ALL];
    fake_node_open(&n, NULL);
    for (unsigned i = 0; i < 3; i++) {
        names[i] = certs_load(&certs, uris[i], CERTS_GOOD);
    }
    for (unsigned i = 0; i < ALL; i++) { /* All but the first and the last one are Mallory's. */
        tally_init(&t[i]);
        c[i] = i == BOB ? tally_dial(n.address, names[2], &t[i])
                        : tally_connect(n.address, names[i == ALICE ? 0 : 1], &t[i]);
        tally_ask(c[i], &t[i], &p[i], i, 20000);
        while (i == 1 && n.kept_count == 0) {
            (void)sched_yield();
        }
        assert_true(i == 1 || i == BOB || tally_wait(&t[i], &t[i].ended[SG_OK], 1));
    }
    /* The first of these that waits for no answer was closed. It comes again at once, perhaps before Bob has asked, who
     * then makes room: he asks again, as programs do, until he is heard. */
    assert_true(tally_wait(&t[2], &t[2].changes, 2));
    for (unsigned asked = 1; !has_answer(&t[BOB], asked); asked++) {
        tally_ask(c[BOB], &t[BOB], &p[BOB], BOB, 20000);
    }
    assert_int_equal(t[1].changes, 1);
    assert_int_equal(t[ALICE].changes, 1);
    for (unsigned i = 0; i < ALL; i++) {
        connection_free(c[i]);
    }
    fake_node_close(&n);
    for (unsigned i = 0; i < 3; i++) {
        tls_identity_unref(names[i]);
    }
    tls_identity_unref(n.tls);
    certs_release(&certs);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_too_many_calls_are_answered_busy_at_once),
        cmocka_unit_test(test_answers_that_nobody_takes_are_not_kept),
        cmocka_unit_test(test_too_many_connections_are_told),
        cmocka_unit_test(test_who_never_asked_makes_room),
        cmocka_unit_test(test_who_comes_again_throws_nobody_out),
        cmocka_unit_test(test_who_has_most_connections_makes_room),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
