/* Whose turn it is to ask a bank: limits of servers, banks that hang, endpoints on trial, what is
 * due first. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <netinet/in.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include "supervisor/banks/agent/bank_agent.h"
#include "supervisor/net/uv_loop.h"
#include "tests/support/test_dir.h"
#include "tests/support/test_loop.h"

struct asked {
    struct bank_request request;
    unsigned done_count;
};

static void on_done(struct bank_request *r)
{
    CONTAINER_OF(r, struct asked, request)->done_count++;
}

static unsigned count_done(const struct asked *a, size_t n, enum bank_answer answer)
{
    unsigned count = 0;
    for (size_t i = 0; i < n; i++) {
        count += a[i].done_count == 1 && a[i].request.answer == answer;
    }
    return count;
}

/* --- A bank that answers when the test says so --------------------------------- */

enum { ENDPOINTS = 20, HANGING = 16, ASKED_MAX = 256 };

struct counter {
    struct test_loop *t;
    struct bank_agent *agent;
    struct bank *bank;
    struct bank_errand *at_work[BANK_THREADS];
    size_t at_work_count;
    struct endpoint_settings endpoints[ENDPOINTS];
    char names[ENDPOINTS][16];
    struct asked asked[ASKED_MAX];
    size_t asked_count;
};

static void counter_describe(void *impl, const struct endpoint_settings *e, struct bank_way *way)
{
    (void)impl;
    bytes_append_span(&way->place, e->drop_dir);
    bytes_append_span(&way->server, e->sftp.host);
    way->connections = e->sftp.connections;
}

static void counter_carry(void *impl, struct bank_errand *x)
{
    struct counter *c = impl;
    assert_true(c->at_work_count < BANK_THREADS);
    c->at_work[c->at_work_count++] = x;
}

static void counter_free(void *impl)
{
    (void)impl;
}

static const struct bank_carrier counter_carrier = {
    .describe = counter_describe, .carry = counter_carry, .free = counter_free};

/* Each endpoint has a server of its own, which takes four requests at once. */
static void counter_open(struct counter *c)
{
    *c = (struct counter){.t = test_loop_new(1)};
    hash_init();
    c->agent = bank_agent_new(test_loop_seam(c->t), &counter_carrier, c);
    c->bank = bank_agent_desk(c->agent, test_loop_seam(c->t));
    for (unsigned i = 0; i < ENDPOINTS; i++) {
        (void)snprintf(c->names[i], sizeof c->names[i], "bank-%u", i);
        c->endpoints[i] = (struct endpoint_settings){.drop_dir = span_str(c->names[i])};
        c->endpoints[i].sftp = (struct sftp_settings){.host = span_str(c->names[i]), .connections = 4};
    }
}

static void counter_close(struct counter *c)
{
    assert_int_equal(bank_agent_pending(c->agent), 0);
    bank_agent_free(c->agent);
    test_loop_free(c->t);
}

static struct asked *counter_ask(struct counter *c, unsigned endpoint, int64_t upload_by_ms)
{
    struct asked *a = &c->asked[c->asked_count++];
    assert_true(c->asked_count <= ASKED_MAX);
    *a = (struct asked){.request = {.op = BANK_STAT,
                                    .endpoint = &c->endpoints[endpoint],
                                    .place = BANK_STAGING,
                                    .upload_by_ms = upload_by_ms,
                                    .done = on_done}};
    bank_send(c->bank, &a->request);
    (void)test_loop_run(c->t);
    return a;
}

/* How many are at work for an endpoint; ENDPOINTS: for all. */
static unsigned at_work(const struct counter *c, unsigned endpoint)
{
    unsigned count = 0;
    for (size_t i = 0; i < c->at_work_count; i++) {
        count += endpoint == ENDPOINTS || c->at_work[i]->request->endpoint == &c->endpoints[endpoint];
    }
    return count;
}

/* The server answers the oldest request for the endpoint. */
static struct bank_request *counter_answer(struct counter *c, unsigned endpoint, enum bank_answer answer)
{
    size_t i = 0;
    while (i < c->at_work_count && c->at_work[i]->request->endpoint != &c->endpoints[endpoint]) {
        i++;
    }
    assert_true(i < c->at_work_count);
    struct bank_errand *x = c->at_work[i];
    struct bank_request *r = x->request;
    c->at_work_count--;
    memmove(&c->at_work[i], &c->at_work[i + 1], (c->at_work_count - i) * sizeof c->at_work[0]);
    r->answer = answer;
    (void)snprintf(r->text, sizeof r->text, "%s", answer == BANK_OK ? "" : "no route to host");
    x->done(x);
    (void)test_loop_run(c->t);
    return r;
}

/* Sixteen of twenty never answer: the others notice nothing of it, be the sixteen new or known. */
static void test_endpoints_that_hang_hold_none_of_the_others(void **state)
{
    (void)state;
    for (int are_known = 0; are_known < 2; are_known++) {
        struct counter c;
        counter_open(&c);
        for (unsigned i = 0; i < ENDPOINTS && are_known; i++) {
            (void)counter_ask(&c, i, 0);
            (void)counter_answer(&c, i, BANK_OK);
        }
        for (unsigned i = 0; i < HANGING; i++) {
            for (unsigned k = 0; k < 6; k++) {
                (void)counter_ask(&c, i, 1); /* And theirs is the most urgent. */
            }
        }
        unsigned hanging = at_work(&c, ENDPOINTS);
        assert_int_equal(hanging, are_known ? BANK_WORKERS : HANGING);
        struct asked *mine = counter_ask(&c, HANGING, 0);
        /* New ones get a try each. Known ones fill all places, until they are seen to stand still. */
        assert_int_equal(at_work(&c, HANGING), !are_known);
        test_loop_advance(c.t, 2ull * BANK_STILL_MS);
        assert_int_equal(at_work(&c, HANGING), 1);
        (void)counter_answer(&c, HANGING, BANK_ABSENT);
        assert_int_equal(count_done(mine, 1, BANK_ABSENT), 1);
        for (unsigned round = 0; round < 10; round++) {
            for (unsigned i = HANGING; i < ENDPOINTS; i++) {
                mine = counter_ask(&c, i, 0);
                assert_int_equal(at_work(&c, i), 1); /* At once. */
                (void)counter_answer(&c, i, BANK_OK);
                assert_int_equal(count_done(mine, 1, BANK_OK), 1);
            }
        }
        assert_true(at_work(&c, ENDPOINTS) <= HANGING * 4);
        while (c.at_work_count > 0) {
            struct bank_errand *x = c.at_work[0];
            (void)counter_answer(&c, (unsigned)(x->request->endpoint - c.endpoints), BANK_OK);
        }
        counter_close(&c);
    }
}

/* Endpoints of one server share what it takes at once; the least that one of them says counts. */
static void test_a_server_has_one_limit(void **state)
{
    (void)state;
    struct counter c;
    counter_open(&c);
    for (unsigned i = 0; i < 3; i++) {
        c.endpoints[i].sftp.host = span_str("one");
        (void)counter_ask(&c, i, 0);
        (void)counter_answer(&c, i, BANK_OK);
    }
    for (unsigned k = 0; k < 4; k++) {
        for (unsigned i = 0; i < 2; i++) {
            (void)counter_ask(&c, i, 0);
        }
    }
    assert_int_equal(at_work(&c, 0), 2);
    assert_int_equal(at_work(&c, 1), 2);
    c.endpoints[2].sftp.connections = 1;
    (void)counter_ask(&c, 2, 0);
    for (unsigned k = 0; k < 3; k++) {
        (void)counter_answer(&c, k % 2, BANK_OK);
    }
    assert_int_equal(at_work(&c, ENDPOINTS), 1);
    while (c.at_work_count > 0) {
        assert_int_equal(c.at_work_count, 1);
        (void)counter_answer(&c, (unsigned)(c.at_work[0]->request->endpoint - c.endpoints), BANK_OK);
    }
    /* Nobody asks for that endpoint any more. */
    for (unsigned k = 0; k < 5; k++) {
        (void)counter_ask(&c, 0, 0);
    }
    assert_int_equal(at_work(&c, 0), 4);
    for (unsigned k = 0; k < 5; k++) {
        (void)counter_answer(&c, 0, BANK_OK);
    }
    counter_close(&c);
}

static void test_what_is_due_first_goes_first(void **state)
{
    (void)state;
    static const int64_t times_ms[] = {0, 5000, 2000, 9000, 1000, 2000};
    static const unsigned wanted[] = {4, 2, 5, 1, 3, 0};
    struct counter c;
    counter_open(&c);
    for (unsigned i = 0; i < 3; i++) {
        c.endpoints[i].sftp = (struct sftp_settings){.host = span_str("one"), .connections = 1};
        (void)counter_ask(&c, i, 0);
        (void)counter_answer(&c, i, BANK_OK);
    }
    struct asked *first = counter_ask(&c, 0, 0); /* Under way: nothing overtakes it. */
    for (unsigned i = 0; i < sizeof times_ms / sizeof times_ms[0]; i++) {
        (void)counter_ask(&c, i % 3, times_ms[i]);
    }
    assert_ptr_equal(counter_answer(&c, 0, BANK_OK), &first->request);
    for (size_t i = 0; i < sizeof wanted / sizeof wanted[0]; i++) {
        assert_int_equal(c.at_work_count, 1);
        assert_ptr_equal(c.at_work[0]->request, &first[1 + wanted[i]].request);
        (void)counter_answer(&c, wanted[i] % 3, BANK_OK);
    }
    counter_close(&c);
}

/* After some failures in a row one request at a time, none for a while after it failed too, and
 * all of them once one was answered. */
static void test_an_endpoint_on_trial(void **state)
{
    (void)state;
    struct counter c;
    struct bank_report report;
    counter_open(&c);
    (void)counter_ask(&c, 0, 0);
    (void)counter_answer(&c, 0, BANK_OK);
    struct asked *failing = &c.asked[c.asked_count];
    for (unsigned i = 0; i < BANK_TRIAL_FAILURES + 3; i++) {
        (void)counter_ask(&c, 0, 0);
    }
    for (unsigned i = 0; i < BANK_TRIAL_FAILURES; i++) {
        assert_int_equal(bank_report(c.bank, &c.endpoints[0], &report), true);
        assert_false(report.is_on_trial);
        (void)counter_answer(&c, 0, BANK_DOUBT);
    }
    /* Those that had begun come to their own ends; what waited is answered. */
    assert_true(bank_report(c.bank, &c.endpoints[0], &report));
    assert_true(report.is_on_trial && report.next_try_ms > 0);
    assert_int_equal(report.failures_in_a_row, BANK_TRIAL_FAILURES);
    while (c.at_work_count > 0) {
        (void)counter_answer(&c, 0, BANK_DOUBT);
    }
    assert_int_equal(count_done(failing, BANK_TRIAL_FAILURES + 3, BANK_DOUBT) +
                         count_done(failing, BANK_TRIAL_FAILURES + 3, BANK_FAILED),
                     BANK_TRIAL_FAILURES + 3);
    struct asked *refused = counter_ask(&c, 0, 0);
    assert_int_equal(count_done(refused, 1, BANK_FAILED), 1);
    assert_non_null(strstr(refused->request.text, "(waiting to retry)"));
    assert_non_null(strstr(refused->request.text, "no route to host"));
    assert_int_equal(at_work(&c, 0), 0);

    test_loop_advance(c.t, BANK_TRIAL_PAUSE_MAX_MS);
    for (unsigned i = 0; i < 5; i++) {
        (void)counter_ask(&c, 0, 0);
    }
    assert_int_equal(at_work(&c, 0), 1);
    (void)counter_answer(&c, 0, BANK_ABSENT);
    assert_int_equal(at_work(&c, 0), 4);
    assert_true(bank_report(c.bank, &c.endpoints[0], &report));
    assert_false(report.is_on_trial);
    assert_int_equal(report.failures_in_a_row, 0);
    while (c.at_work_count > 0) {
        (void)counter_answer(&c, 0, BANK_OK);
    }
    counter_close(&c);
}

/* Else a server that cannot list upload markers would get no files. */
static void test_optional_requests_open_no_circuit_breaker(void **state)
{
    (void)state;
    struct counter c;
    struct bank_report report;
    counter_open(&c);
    (void)counter_ask(&c, 0, 0);
    (void)counter_answer(&c, 0, BANK_OK);
    for (unsigned i = 0; i < BANK_TRIAL_FAILURES; i++) {
        counter_ask(&c, 0, 0)->request.is_optional = true;
        (void)counter_answer(&c, 0, BANK_FAILED);
    }
    assert_true(bank_report(c.bank, &c.endpoints[0], &report));
    assert_true(report.is_reachable);
    assert_int_equal(report.failures_in_a_row, 0);
    counter_close(&c);
}

static void test_bad_inbound_files_fail_no_others(void **state)
{
    (void)state;
    struct counter c;
    counter_open(&c);
    for (unsigned i = 0; i < 4 * BANK_TRIAL_FAILURES; i++) {
        struct asked *a = &c.asked[c.asked_count++];
        enum bank_op op = i < 2 * BANK_TRIAL_FAILURES || i % 2 == 0 ? BANK_UNPACK : BANK_ENCRYPT;
        *a = (struct asked){.request = {.op = op, .endpoint = &c.endpoints[0], .done = on_done}};
        bank_send(c.bank, &a->request);
        (void)test_loop_run(c.t);
        assert_int_equal(at_work(&c, 0), 1);
        (void)counter_answer(&c, 0, BANK_FAILED);
    }
    counter_close(&c);
}

/* A person who asks gets a try of its own, whatever failed before. */
static void test_a_person_may_try_at_any_time(void **state)
{
    (void)state;
    struct counter c;
    counter_open(&c);
    for (unsigned i = 0; i < BANK_TRIAL_FAILURES; i++) {
        (void)counter_ask(&c, 0, 0);
        (void)counter_answer(&c, 0, BANK_FAILED);
    }
    struct asked *a = &c.asked[c.asked_count++];
    *a = (struct asked){
        .request = {.op = BANK_PROBE, .endpoint = &c.endpoints[0], .is_anew = true, .done = on_done}};
    bank_send(c.bank, &a->request);
    (void)test_loop_run(c.t);
    assert_int_equal(at_work(&c, 0), 1);
    (void)counter_answer(&c, 0, BANK_OK);
    assert_int_equal(count_done(a, 1, BANK_OK), 1);
    counter_close(&c);
}

/* What nobody waits for is not begun; what has begun is told, and comes to its own end. */
static void test_a_request_may_be_withdrawn(void **state)
{
    (void)state;
    struct counter c;
    counter_open(&c);
    struct asked *begun = counter_ask(&c, 0, 0);
    struct asked *waiting = counter_ask(&c, 0, 0);
    struct asked *kept = counter_ask(&c, 0, 0);
    assert_false(atomic_load(&begun->request.is_waiting));
    assert_true(atomic_load(&waiting->request.is_waiting));
    bank_withdraw(c.bank, &begun->request);
    bank_withdraw(c.bank, &waiting->request);
    (void)test_loop_run(c.t);
    assert_int_equal(count_done(waiting, 1, BANK_FAILED), 1);
    assert_non_null(strstr(waiting->request.text, "not attempted: the request was canceled"));
    assert_int_equal(begun->done_count, 0);
    assert_true(atomic_load(&begun->request.is_withdrawn));
    (void)counter_answer(&c, 0, BANK_DOUBT);
    assert_int_equal(count_done(begun, 1, BANK_DOUBT), 1);
    (void)counter_answer(&c, 0, BANK_OK);
    assert_int_equal(count_done(kept, 1, BANK_OK), 1);
    counter_close(&c);
}

/* --- Servers that take a connection and say nothing ------------------------------------ */

enum { QUICK = ENDPOINTS - HANGING, LOOKS = 50 };

struct silence {
    struct uvloop *u;
    struct bank *bank;
    struct task begin;
    struct asked hanging[HANGING];
    struct asked quick[QUICK];
    struct endpoint_settings servers[HANGING];
    unsigned looks_left, hanging_answered;
    unsigned hanging_answered_then; /* When the last look was answered. */
};

static void silent_answered(struct bank_request *r)
{
    struct silence *s = r->impl_data;
    s->hanging_answered++;
    if (s->hanging_answered == HANGING && s->looks_left == 0) {
        uvloop_stop(s->u);
    }
}

static void look_answered(struct bank_request *r)
{
    struct silence *s = r->impl_data;
    assert_int_equal(r->answer, BANK_ABSENT);
    if (--s->looks_left == 0) {
        s->hanging_answered_then = s->hanging_answered;
        if (s->hanging_answered == HANGING) {
            uvloop_stop(s->u);
        }
    } else if (s->looks_left >= QUICK) {
        bank_send(s->bank, r);
    }
}

static void silence_begin(struct task *t)
{
    struct silence *s = CONTAINER_OF(t, struct silence, begin);
    for (unsigned i = 0; i < HANGING; i++) {
        bank_send(s->bank, &s->hanging[i].request);
    }
    for (unsigned i = 0; i < QUICK; i++) {
        bank_send(s->bank, &s->quick[i].request);
    }
}

static void test_real_servers_that_hang(void **state)
{
    (void)state;
    /* Any: none of them gets so far as to show its own. */
    struct span host_key =
        span_str("ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIMNG7cZBbhB7o+hR77mv2NU2WlsQZRGdfIxL3FaDBnQ0");
    struct silence s = {.u = uvloop_new("silence"), .looks_left = LOOKS * QUICK};
    struct test_dir dirs[QUICK];
    char paths[QUICK][2][TEST_DIR_SIZE + 16];
    struct endpoint_settings quick[QUICK];
    int listeners[HANGING];
    hash_init();
    struct bank_agent *agent =
        bank_agent_new(uvloop_seam(s.u), &carrier_real, carrier_new(uvloop_seam(s.u), &bank_node_bare));
    s.bank = bank_agent_desk(agent, uvloop_seam(s.u));
    for (unsigned i = 0; i < HANGING; i++) {
        struct sockaddr_in a = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
        socklen_t size = sizeof a;
        listeners[i] = socket(AF_INET, SOCK_STREAM, 0);
        assert_int_equal(bind(listeners[i], (struct sockaddr *)&a, size), 0);
        assert_int_equal(listen(listeners[i], 8), 0);
        assert_int_equal(getsockname(listeners[i], (struct sockaddr *)&a, &size), 0);
        s.servers[i] = (struct endpoint_settings){
            .kind = ENDPOINT_SFTP, .staging_dir = span_str("/s"), .drop_dir = span_str("/d")};
        s.servers[i].sftp = (struct sftp_settings){.host = span_str("127.0.0.1"),
                                                   .port = ntohs(a.sin_port),
                                                   .user = span_str("u"),
                                                   .host_keys = &host_key,
                                                   .host_keys_count = 1,
                                                   .connect_timeout_ms = 3000,
                                                   .request_timeout_ms = 3000,
                                                   .connections = 4};
        s.hanging[i].request = (struct bank_request){.op = BANK_STAT,
                                                     .endpoint = &s.servers[i],
                                                     .place = BANK_STAGING,
                                                     .name = "T",
                                                     .done = silent_answered,
                                                     .impl_data = &s};
    }
    for (unsigned i = 0; i < QUICK; i++) {
        test_dir_make(&dirs[i]);
        (void)snprintf(paths[i][0], sizeof paths[i][0], "%.255s/st", dirs[i].path);
        (void)snprintf(paths[i][1], sizeof paths[i][1], "%.255s/in", dirs[i].path);
        assert_int_equal(mkdir(paths[i][0], 0700) | mkdir(paths[i][1], 0700), 0);
        quick[i] = (struct endpoint_settings){.kind = ENDPOINT_DIRECTORY,
                                              .staging_dir = span_str(paths[i][0]),
                                              .drop_dir = span_str(paths[i][1])};
        s.quick[i].request = (struct bank_request){.op = BANK_STAT,
                                                   .endpoint = &quick[i],
                                                   .place = BANK_STAGING,
                                                   .name = "T",
                                                   .done = look_answered,
                                                   .impl_data = &s};
    }
    s.begin.run = silence_begin;
    loop_post(uvloop_seam(s.u), &s.begin);
    uvloop_run(s.u);
    assert_int_equal(s.looks_left, 0);
    assert_int_equal(s.hanging_answered_then, 0);
    assert_int_equal(s.hanging_answered, HANGING);
    for (unsigned i = 0; i < HANGING; i++) {
        assert_int_equal(s.hanging[i].request.answer, BANK_FAILED);
        (void)close(listeners[i]);
    }
    bank_agent_free(agent);
    uvloop_free(s.u);
    for (unsigned i = 0; i < QUICK; i++) {
        test_dir_remove(&dirs[i]);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_endpoints_that_hang_hold_none_of_the_others),
        cmocka_unit_test(test_a_server_has_one_limit),
        cmocka_unit_test(test_what_is_due_first_goes_first),
        cmocka_unit_test(test_an_endpoint_on_trial),
        cmocka_unit_test(test_optional_requests_open_no_circuit_breaker),
        cmocka_unit_test(test_bad_inbound_files_fail_no_others),
        cmocka_unit_test(test_a_person_may_try_at_any_time),
        cmocka_unit_test(test_a_request_may_be_withdrawn),
        cmocka_unit_test(test_real_servers_that_hang),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
