/* The limits of the HTTP port: what crowds, slow callers and large contents can't do to others, and how it ends. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <sched.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "proto/base/mem.h"
#include "supervisor/net/uv_loop.h"
#include "tests/support/web.h"

#define A "231380104"
#define HOST " HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n"
#define GET(target) "GET " target HOST "\r\n"
#define JSON "Content-Type: application/json\r\n"
#define KEPT "GET /ping HTTP/1.1\r\nHost: localhost\r\n\r\n"

/* A node that is well, accepts what it gets, and lists much. */
static void answer_well(struct web *w, const struct request *request, struct reply *r, struct arena *a)
{
    (void)w;
    if (request->kind == REQUEST_PING) {
        r->json = span_str("{\"cluster\":\"test\",\"node\":\"n1\",\"up\":true,\"quorum\":true,\"why\":\"\"}");
    } else if (request->kind == REQUEST_EXPORT) {
        const size_t size = (size_t)2 * CLIENT_ANSWER_SMALL_BYTES;
        uint8_t *much = arena_room(a, size);
        memset(much, '#', size);
        *r = (struct reply){.data = span_of(much, size)};
    } else if (request->kind == REQUEST_SUBMIT) {
        *r = (struct reply){.results_count = request->transfers_count};
        r->results = arena_array(a, r->results_count, sizeof *r->results);
        for (size_t i = 0; i < r->results_count; i++) {
            r->results[i] =
                (struct submit_result){.id = request->transfers[i].id, .outcome = OUTCOME_ACCEPTED};
        }
    }
}

static void say(int fd, const char *text)
{
    size_t n = strlen(text);
    assert_int_equal(send(fd, text, n, MSG_NOSIGNAL), n);
}

/* Reads until it has come; false: so did the other part before it. */
static bool hear_without(int fd, const char *part, const char *other)
{
    char text[4096] = "";
    size_t n = 0;
    while (strstr(text, part) == NULL) {
        ssize_t got = recv(fd, text + n, sizeof text - 1 - n, 0);
        assert_true(got > 0);
        n += (size_t)got;
        text[n] = '\0';
    }
    return strstr(text, other) == NULL;
}

static void hear(int fd, const char *part)
{
    (void)hear_without(fd, part, part);
}

static void assert_answer(const struct web *w, const char *request, unsigned status, const char *part)
{
    struct bytes answer = web_say(w, span_str(request));
    if (web_status(span_bytes(&answer)) != status || strstr((const char *)answer.p, part) == NULL) {
        fail_msg("%.100s: %s", request, (const char *)answer.p);
    }
    bytes_release(&answer);
}

static void append_payment(struct bytes *out, const char *id, const char *aba)
{
    bytes_printf(out,
                 "{\"id\":\"%s\",\"routing_number\":\"%s\",\"originator\":\"o\",\"sec\":\"PPD\","
                 "\"entry_description\":\"PAY\",\"side\":\"credit\",\"account_type\":\"checking\","
                 "\"rdfi\":\"" A "\",\"account\":\"1\",\"amount\":100,\"name\":\"A\"}\n",
                 id, aba);
}

static struct bytes post(struct bytes *body)
{
    struct bytes request = BYTES_NONE;
    bytes_printf(&request, "POST /v1/transfers" HOST JSON "Content-Length: %zu\r\n\r\n", body->n);
    bytes_append_span(&request, span_bytes(body));
    bytes_append(&request, "", 1);
    request.n--;
    bytes_release(body);
    return request;
}

/* --- Connections ------------------------------------------------------------------------------------------- */

/* Who came first and asks nothing makes room. */
static void test_idle_connections_keep_nobody_out(void **state)
{
    (void)state;
    struct web w = {.answer = answer_well, .connections_max = 4};
    int idle[16];
    web_open(&w);
    for (size_t i = 0; i < 16; i++) {
        idle[i] = test_connect(w.address);
    }
    struct bytes answer = web_say(&w, span_str(GET("/ping")));
    assert_int_equal(web_status(span_bytes(&answer)), 200);
    bytes_release(&answer);
    char c;
    assert_int_equal(recv(idle[0], &c, 1, 0), 0);
    for (size_t i = 0; i < 16; i++) {
        assert_int_equal(close(idle[i]), 0);
    }
    web_close(&w);
}

/* Whatever he says, and however steadily. */
static void test_who_stops_half_way_is_closed(void **state)
{
    (void)state;
    static const struct {
        const char *reason, *said;
    } rows[] = {
        {"nothing", ""},
        {"half a line", "GET /pi"},
        {"half a head", "GET /ping HTTP/1.1\r\nHost: localhost\r\n"},
        {"half a body", "POST /v1/transfers" HOST JSON "Content-Length: 10\r\n\r\n[1"},
        {"no second request", "GET /ping HTTP/1.1\r\nHost: localhost\r\n\r\n"},
    };
    struct web w = {.answer = answer_well, .patience_ms = 50};
    int fd[sizeof rows / sizeof rows[0]];
    web_open(&w);
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        size_t n = strlen(rows[i].said);
        fd[i] = test_connect(w.address);
        assert_int_equal(send(fd[i], rows[i].said, n, MSG_NOSIGNAL), n);
    }
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        char piece[1024];
        ssize_t got;
        do {
            got = recv(fd[i], piece, sizeof piece, 0);
        } while (got > 0); /* Hangs here if it is not closed. */
        assert_int_equal(close(fd[i]), 0);
    }
    web_close(&w);
}

/* One connection, several requests, the last without an answer when all ends. */
static void test_a_connection_is_kept(void **state)
{
    (void)state;
    static const char request[] = "GET /ping HTTP/1.1\r\nHost: localhost\r\n\r\n";
    struct web w = {.answer = answer_well};
    web_open(&w);
    int fd = test_connect(w.address);
    for (int i = 0; i < 3; i++) {
        char text[1024] = "";
        size_t n = 0;
        assert_int_equal(send(fd, request, sizeof request - 1, MSG_NOSIGNAL), sizeof request - 1);
        while (strstr(text, "UP test/n1") == NULL) {
            ssize_t got = recv(fd, text + n, sizeof text - 1 - n, 0);
            assert_true(got > 0);
            n += (size_t)got;
        }
    }
    assert_int_equal(close(fd), 0);
    web_close(&w);
}

/* Now and then each of them asks something: the next one is let in all the same. */
static void test_who_asks_now_and_then_keeps_nobody_out(void **state)
{
    (void)state;
    struct web w = {.answer = answer_well, .connections_max = 4};
    int idle[4];
    web_open(&w);
    for (size_t i = 0; i < 4; i++) {
        idle[i] = test_connect(w.address);
        say(idle[i], KEPT);
        hear(idle[i], "UP test/n1");
    }
    assert_answer(&w, GET("/ping"), 200, "UP test/n1");
    for (size_t i = 0; i < 4; i++) {
        assert_int_equal(close(idle[i]), 0);
    }
    web_close(&w);
}

/* Who listens makes room, and does so at once. */
static void test_streams_keep_nobody_out(void **state)
{
    (void)state;
    struct web w = {.answer = answer_well, .connections_max = 4};
    int fd[32];
    web_open(&w);
    struct loop *home = uvloop_seam(w.home);
    uint64_t begun_us = loop_stamp(home).clock_us;
    for (size_t i = 0; i < 32; i++) {
        fd[i] = test_connect(w.address);
        say(fd[i], GET("/v1/events"));
        hear(fd[i], "200 OK");
    }
    assert_answer(&w, GET("/ping"), 200, "UP test/n1");
    assert_true(loop_stamp(home).clock_us - begun_us < UINT64_C(1000) * HTTP_STREAM_BEAT_MS);
    for (size_t i = 0; i < 32; i++) {
        assert_int_equal(close(fd[i]), 0);
    }
    web_close(&w);
}

/* --- Requests under way --------------------------------------------------------------------------------------- */

/* The node is as busy as can be, and no load balancer takes it for dead. */
static void test_pings_pass(void **state)
{
    (void)state;
    struct web w = {.answer = answer_well, .shares = {.inflight = REQUESTS_INFLIGHT_MAX}};
    web_open(&w);
    assert_answer(&w, GET("/v1/nodes"), 503, "busy");
    assert_answer(&w, GET("/ping"), 200, "UP test/n1");
    web_close(&w);
}

/* Whatever he asks, but whether the node is up. */
static void test_who_asks_too_often(void **state)
{
    (void)state;
    struct web w = {.answer = answer_well, .per_second = 1};
    struct bytes answer = BYTES_NONE;
    unsigned taken = 0;
    web_open(&w);
    do { /* The second one, unless this machine stood still for a second. */
        bytes_release(&answer);
        answer = web_say(&w, span_str(GET("/v1/nodes")));
        taken += web_status(span_bytes(&answer)) == 200;
    } while (web_status(span_bytes(&answer)) == 200);
    assert_in_range(taken, 1, 10);
    assert_int_equal(web_status(span_bytes(&answer)), 429);
    assert_non_null(strstr((const char *)answer.p, "Retry-After: 1\r\n"));
    assert_non_null(strstr((const char *)answer.p, "\"code\":\"toooften\""));
    bytes_release(&answer);
    for (unsigned i = 0; i < 5; i++) {
        assert_answer(&w, GET("/ping"), 200, "UP test/n1");
    }
    web_close(&w);
}

static const char *const abas[] = {"021000005", "021000018", "021000021", "021000034", "021000047",
                                   "021000050", "021000063", "021000076", "021000089"};

static struct bytes post_to_all(void)
{
    struct bytes body = BYTES_NONE;
    for (size_t i = 0; i < sizeof abas / sizeof abas[0]; i++) {
        append_payment(&body, "a", abas[i]);
    }
    return post(&body);
}

/* Who has no name leaves others as much as he takes, too. */
static void test_a_connection_has_one_share(void **state)
{
    (void)state;
    struct web w = {
        .answer = answer_well, .keeps = REQUEST_SUBMIT, .shares = {.inflight = REQUESTS_INFLIGHT_MAX - 3}};
    struct bytes request = post_to_all();
    web_open(&w);
    int fd = test_connect(w.address);
    assert_int_equal(send(fd, request.p, request.n, MSG_NOSIGNAL), request.n);
    while (w.shares.inflight == REQUESTS_INFLIGHT_MAX - 3) {
        (void)sched_yield();
    }
    assert_answer(&w, GET("/ping"), 200, "UP test/n1"); /* Behind all of them. */
    assert_int_equal(w.shares.inflight, REQUESTS_INFLIGHT_MAX - 1);
    web_close(&w);
    assert_int_equal(close(fd), 0);
    bytes_release(&request);
}

static void answer_late(struct web *w, const struct request *request, struct reply *r, struct arena *a)
{
    struct loop *home = uvloop_seam(w->home);
    uint64_t begun_us = loop_stamp(home).clock_us;
    while (loop_stamp(home).clock_us - begun_us < 60000) { /* Longer than w's patience. */
        (void)sched_yield();
    }
    answer_well(w, request, r, a);
}

/* Nobody waits for an answer for minutes: what is left then was not sent. */
static void test_a_post_ends(void **state)
{
    (void)state;
    struct web w = {.answer = answer_late, .patience_ms = 50};
    struct bytes request = post_to_all();
    web_open(&w);
    assert_answer(&w, (const char *)request.p, 207,
                  "\"accepted\":8,\"folded\":0,\"rejected\":0,\"refused\":0,\"unavailable\":1");
    web_close(&w);
    bytes_release(&request);
}

static void test_more_payments_than_there_may_be(void **state)
{
    (void)state;
    struct web w = {.answer = answer_well};
    struct bytes body = BYTES_NONE;
    for (size_t i = 0; i <= HTTP_TRANSFERS_MAX; i++) {
        bytes_append(&body, "0\n", 2);
    }
    struct bytes request = post(&body);
    web_open(&w);
    assert_answer(&w, (const char *)request.p, 413, "more than 20000 payments");
    web_close(&w);
    bytes_release(&request);
}

/* A NACHA file of so many payments of a cent each. */
static struct bytes nacha_of(unsigned count)
{
    struct bytes out = BYTES_NONE;
    unsigned lines = count + 4;
    unsigned hash = (unsigned)(2100002ull * count % 10000000000ull);
    bytes_printf(&out, "101 091000019 1221052782611231305A094101%-23s%-23s%8s\n", "DEST BANK NA",
                 "ORIGIN BANK", "");
    bytes_printf(&out, "5220%-16s%20s1987654321PPD%-10s%6s261124   1122105270000001\n", "NORTHWIND LLC", "",
                 "PAYROLL", "");
    for (unsigned i = 1; i <= count; i++) {
        bytes_printf(&out, "622021000021%-17s0000000001%-15s%-22s  012210527%07u\n", "4410023", "EMP1",
                     "ANN LEE", i);
    }
    bytes_printf(&out, "8220%06u%010u%012u%012u1987654321%25s122105270000001\n", count, hash, 0, count, "");
    bytes_printf(&out, "9000001%06u%08u%010u%012u%012u%39s\n", (lines + 9) / 10, count, hash, 0, count, "");
    for (; lines % 10 != 0; lines++) {
        for (unsigned i = 0; i < 94; i++) {
            bytes_append(&out, "9", 1);
        }
        bytes_append(&out, "\n", 1);
    }
    return out;
}

/* A line is short, and a payment is not. */
static void test_a_file_of_more_payments_than_there_may_be(void **state)
{
    (void)state;
    static const struct {
        unsigned count, status;
        const char *part;
    } rows[] = {{HTTP_TRANSFERS_MAX, 503, "newer version"}, /* This node has no settings to judge it by. */
                {HTTP_TRANSFERS_MAX + 1, 413, "the file has 20001 payments"}};
    struct web w = {.answer = answer_well};
    web_open(&w);
    for (size_t i = 0; i < 2; i++) {
        struct bytes body = nacha_of(rows[i].count);
        struct bytes request = BYTES_NONE;
        bytes_printf(&request,
                     "POST /v1/files" HOST
                     "Content-Type: application/octet-stream\r\nContent-Length: %zu\r\n\r\n",
                     body.n);
        bytes_append_span(&request, span_bytes(&body));
        bytes_append(&request, "", 1);
        assert_answer(&w, (const char *)request.p, rows[i].status, rows[i].part);
        bytes_release(&request);
        bytes_release(&body);
    }
    web_close(&w);
}

#define OLD "{\"cursor\":1,\"time\":\"2001-01-01T00:00:00.000Z\",\"kind\":\"file.uploaded\"}"
#define NEW "{\"cursor\":2,\"time\":\"2999-01-01T00:00:00.000Z\",\"kind\":\"file.uploaded\"}"

/* A replica has come from another node, with what happened long ago, and once more after that nothing does. The first
 * who asks what it was comes at a bad time. */
static void answer_once_busy(struct web *w, const struct request *request, struct reply *r, struct arena *a)
{
    static unsigned lists_count, questions_count;
    (void)w;
    (void)a;
    if (request->kind == REQUEST_SHARDS_LIST && lists_count++ > 0) {
        r->json = span_str("{\"shards\":[{\"routing_number\":\"" A "\",\"applied_index\":9}]}");
    } else if (request->kind == REQUEST_EVENTS && questions_count++ == 0) {
        *r = (struct reply){.err = SG_BUSY, .text = span_str("busy")};
    } else if (request->kind == REQUEST_EVENTS) {
        r->json = span_str("{\"events\":[" OLD "," NEW "],\"next\":2,\"last\":2}");
    }
}

static void test_a_stream_asks_again(void **state)
{
    (void)state;
    struct web w = {.answer = answer_once_busy};
    web_open(&w);
    int fd = test_connect(w.address);
    say(fd, GET("/v1/events"));
    /* Hangs here if nobody asks again. */
    assert_true(hear_without(fd, "id: " A "-2\n", "id: " A "-1\n"));
    assert_int_equal(close(fd), 0);
    web_close(&w);
}

/* --- What is held ------------------------------------------------------------------------------------------------ */

#define HOARDERS (HTTP_HELD_MAX_BYTES / HTTP_BODY_MAX_BYTES)

/* Contents of blanks with one payment, as large as may be, but for the last bytes. */
static void hoard(const struct web *w, int fd[HOARDERS], size_t missing)
{
    struct bytes body = BYTES_NONE;
    append_payment(&body, "a", A);
    while (body.n < HTTP_BODY_MAX_BYTES) {
        bytes_append(&body, " ", 1);
    }
    struct bytes request = post(&body);
    for (size_t i = 0; i < HOARDERS; i++) {
        fd[i] = test_connect(w->address);
        for (size_t sent = 0; sent < request.n - missing;) {
            ssize_t n = send(fd[i], request.p + sent, request.n - missing - sent, MSG_NOSIGNAL);
            assert_true(n > 0);
            sent += (size_t)n;
        }
    }
    bytes_release(&request);
}

static void test_half_contents_make_room(void **state)
{
    (void)state;
    struct web w = {.answer = answer_well};
    int fd[HOARDERS];
    struct bytes body = BYTES_NONE;
    append_payment(&body, "b", A);
    struct bytes request = post(&body);
    web_open(&w);
    hoard(&w, fd, 1);
    for (size_t i = 0; i < HOARDERS; i++) { /* Whenever the last of them has come. */
        assert_answer(&w, (const char *)request.p, 201, "accepted");
    }
    for (size_t i = 0; i < HOARDERS; i++) {
        assert_int_equal(close(fd[i]), 0);
    }
    web_close(&w);
    bytes_release(&request);
}

/* It may have been done: nobody may read that it was not. */
static void test_a_lost_answer_says_so(void **state)
{
    (void)state;
    struct web w = {.answer = answer_well, .keeps = REQUEST_SUBMIT};
    int fd[HOARDERS];
    web_open(&w);
    hoard(&w, fd, 0);
    while (w.shares.inflight < HOARDERS) {
        (void)sched_yield();
    }
    assert_answer(&w, GET("/v1/config"), 504, "\"code\":\"unknown\"");
    assert_answer(&w, GET("/ping"), 200, "UP test/n1");
    web_close(&w);
    for (size_t i = 0; i < HOARDERS; i++) {
        assert_int_equal(close(fd[i]), 0);
    }
}

/* --- The end -------------------------------------------------------------------------------------------------------- */

static void test_it_ends_with_requests_under_way(void **state)
{
    (void)state;
    struct web w = {.keeps = REQUEST_NODES_LIST};
    web_open(&w);
    int fd = test_connect(w.address);
    assert_int_equal(send(fd, GET("/v1/nodes"), sizeof GET("/v1/nodes") - 1, MSG_NOSIGNAL),
                     sizeof GET("/v1/nodes") - 1);
    while (w.shares.inflight == 0) {
        (void)sched_yield();
    }
    web_close(&w);
    assert_int_equal(close(fd), 0);
}

/* A stream has no end of its own. */
static void test_it_ends_with_a_stream(void **state)
{
    (void)state;
    struct web w = {.answer = answer_well};
    char asked[WEB_ASKED_SIZE] = "";
    char who[CALLER_SIZE];
    web_open(&w);
    int fd = test_connect(w.address);
    say(fd, GET("/v1/events"));
    hear(fd, "200 OK");
    (void)web_asked(&w, asked, who);
    while (web_asked(&w, asked, who)[0] == '\0') { /* It looks again, and will once more. */
        (void)sched_yield();
    }
    web_close(&w);
    assert_int_equal(close(fd), 0);
}

/* The node has answered, and ends: so much is on its way yet. */
static void test_the_last_answers_arrive(void **state)
{
    (void)state;
    struct web w = {.answer = answer_well};
    char asked[WEB_ASKED_SIZE] = "";
    char who[CALLER_SIZE];
    web_open(&w);
    int fd = test_connect(w.address);
    say(fd, GET("/v1/config"));
    while (web_asked(&w, asked, who)[0] == '\0') {
        (void)sched_yield();
    }
    web_leave(&w);
    hear(fd, "200 OK");
    assert_int_equal(close(fd), 0);
    web_close(&w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_idle_connections_keep_nobody_out),
        cmocka_unit_test(test_who_stops_half_way_is_closed),
        cmocka_unit_test(test_a_connection_is_kept),
        cmocka_unit_test(test_who_asks_now_and_then_keeps_nobody_out),
        cmocka_unit_test(test_streams_keep_nobody_out),
        cmocka_unit_test(test_pings_pass),
        cmocka_unit_test(test_who_asks_too_often),
        cmocka_unit_test(test_a_connection_has_one_share),
        cmocka_unit_test(test_a_post_ends),
        cmocka_unit_test(test_more_payments_than_there_may_be),
        cmocka_unit_test(test_a_file_of_more_payments_than_there_may_be),
        cmocka_unit_test(test_a_stream_asks_again),
        cmocka_unit_test(test_half_contents_make_room),
        cmocka_unit_test(test_a_lost_answer_says_so),
        cmocka_unit_test(test_it_ends_with_requests_under_way),
        cmocka_unit_test(test_it_ends_with_a_stream),
        cmocka_unit_test(test_the_last_answers_arrive),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
