/* A file that is taken back: in parts, as many as it needs, and what is taken back already costs next to nothing. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include <jansson.h>

#include "supervisor/verbs/table.h"
#include "supervisor/verbs/verbs.h"
#include "tests/support/node_check.h"

#define PAYMENTS 300

/* Paid by file 1, which the bank has. */
static struct node_world *with_a_file(void)
{
    static struct transfer t[PAYMENTS];
    static char ids[PAYMENTS][8];
    struct node_world *w = node_check_serving(1);
    size_t leader = node_world_leader(w, ABA_A, 1);
    for (unsigned i = 0; i < PAYMENTS; i++) {
        (void)snprintf(ids[i], sizeof ids[i], "p%u", i);
        t[i] = node_world_transfer(ids[i], ABA_A);
    }
    const struct request r = {
        .kind = REQUEST_SUBMIT, .routing_number = {ABA_A}, .transfers = t, .transfers_count = PAYMENTS};
    node_check_ok(node_world_ask(w, leader, &r, 5000));
    node_check_ok(node_world_verb(w, leader, REQUEST_WINDOWS_CLOSE, ABA_A, NULL));
    node_world_advance(w, 10000);
    const struct reply *files = node_world_verb(w, leader, REQUEST_FILES_LIST, ABA_A, NULL);
    node_check_ok(files);
    assert_true(node_check_has(files->json, "\"uploaded\""));
    return w;
}

static json_t *reverse(struct node_world *w, json_int_t from, uint32_t timeout_ms)
{
    char text[24];
    (void)snprintf(text, sizeof text, "%lld", (long long)from);
    struct request_arg args[] = {{span_str("file"), span_str("1")}, {span_str("from"), span_str(text)}};
    const struct request r = {.kind = REQUEST_FILES_REVERSE,
                              .routing_number = {ABA_A},
                              .timeout_ms = timeout_ms,
                              .args = args,
                              .args_count = 2};
    const struct reply *answer = node_world_ask(w, node_world_leader(w, ABA_A, 1), &r, 20000);
    node_check_ok(answer);
    json_t *o = json_loadb((const char *)answer->json.p, answer->json.n, 0, NULL);
    assert_non_null(o);
    return o;
}

static json_int_t number(const json_t *o, const char *key)
{
    return json_integer_value(json_object_get(o, key));
}

static uint64_t last_index(struct node_world *w)
{
    struct group_status status;
    group_status(shard_group(node_world_slot(w, node_world_leader(w, ABA_A, 1), ABA_A)->shard), &status);
    return status.last_index;
}

static void a_large_file_is_taken_back_in_parts(void **state)
{
    (void)state;
    struct node_world *w = with_a_file();
    json_int_t from = 0, accepted = 0;
    unsigned parts = 0;
    bool more = true;
    while (more) { /* Without time for more than one. */
        json_t *o = reverse(w, from, 2);
        assert_int_equal(number(o, "entries"), PAYMENTS);
        assert_true(number(o, "next") > from);
        from = number(o, "next");
        accepted += number(o, "accepted");
        more = json_is_true(json_object_get(o, "more"));
        parts++;
        json_decref(o);
    }
    assert_int_equal(accepted, PAYMENTS);
    assert_true(parts > 1);

    uint64_t before = last_index(w);
    json_t *again = reverse(w, 0, 10000);
    assert_int_equal(number(again, "folded"), PAYMENTS);
    assert_int_equal(number(again, "accepted"), 0);
    assert_false(json_is_true(json_object_get(again, "more")));
    assert_true(last_index(w) == before);
    json_decref(again);
    node_world_free(w);
}

#define FEW 3

/* Many may ask at once, and each reads dozens of rows: no turn of the loop does that (L-3). */
static void rows_are_read_off_the_loop(void **state)
{
    (void)state;
    static const char *const ids[FEW] = {"a", "b", "c"};
    struct node_world *w = node_check_serving(1);
    size_t leader = node_world_leader(w, ABA_A, 1);
    struct test_loop *loop = node_world_node(w, leader)->lanes[0].loop->impl;
    struct request_arg file = {span_str("file"), span_str("1")};
    struct request r = {
        .kind = REQUEST_FILES_REVERSE, .routing_number = {ABA_A}, .args = &file, .args_count = 1};

    for (size_t i = 0; i < FEW; i++) {
        node_check_ok(node_check_submit(w, leader, ids[i], ABA_A));
    }
    node_check_ok(node_world_verb(w, leader, REQUEST_WINDOWS_CLOSE, ABA_A, NULL));
    node_world_advance(w, 5000); /* It goes to the bank. */

    test_loop_hold(loop, WORKER_READ);
    size_t call = node_world_send(w, leader, &r);
    node_world_advance(w, 1000);
    assert_null(node_world_answer(w, call));
    test_loop_release(loop, WORKER_READ);
    node_world_advance(w, 1000);
    const struct reply *reply = node_world_answer(w, call);
    node_check_ok(reply);
    assert_true(node_check_has(reply->json, "\"accepted\":3,\"folded\":0,\"rejected\":0"));
    reply = node_world_ask(w, leader, &r, 1000);
    node_check_ok(reply);
    assert_true(node_check_has(reply->json, "\"accepted\":0,\"folded\":3,\"rejected\":0"));
    node_world_free(w);
}

static void count_reply(void *token, struct bytes *reply)
{
    ++*(unsigned *)token;
    bytes_release(reply);
}

/* Whoever waits for a leader is tried again and again. */
static void tries_take_no_memory_each(void **state)
{
    (void)state;
    struct node_world *w = node_check_serving(1);
    size_t other = (node_world_leader(w, ABA_A, 1) + 1) % 3;
    struct node *n = node_world_node(w, other);
    unsigned answers = 0;
    size_t bytes = 0;
    struct call *c = call_new(n, 0, count_reply, &answers);
    c->request = (struct request){.kind = REQUEST_FILES_REVERSE, .routing_number = {ABA_A}};
    c->verb = &verbs_table()[REQUEST_FILES_REVERSE];
    for (unsigned i = 0; i < 100; i++) {
        verb_files_reverse(c, node_world_slot(w, other, ABA_A)); /* It does not lead. */
        assert_ptr_equal(n->routes[0].parked, c);
        n->routes[0].parked = c->next;
        bytes = i == 0 ? c->arena.total_bytes : bytes;
    }
    assert_int_equal(c->arena.total_bytes, bytes);
    n->routes[0].parked = c;
    node_world_advance(w, 1000); /* Its time is over. */
    assert_int_equal(answers, 1);
    node_world_free(w);
}

static enum outcome outcome_of(struct node_world *w, size_t node, struct transfer t)
{
    const struct request r = {
        .kind = REQUEST_SUBMIT, .routing_number = {ABA_A}, .transfers = &t, .transfers_count = 1};
    const struct reply *answer = node_world_ask(w, node, &r, WRITER_LATE_MS / 2);
    node_check_ok(answer);
    return answer->results[0].outcome;
}

/* The prenote is answered long before the store would commit it by itself. */
static void a_payment_finds_the_prenote_that_was_just_accepted(void **state)
{
    (void)state;
    struct node_world *w = node_check_serving(1);
    size_t leader = node_world_leader(w, ABA_A, 1);
    struct transfer prenote = node_world_transfer("pre", ABA_A);
    struct transfer live = node_world_transfer("live", ABA_A);
    prenote.prenote = true;
    prenote.amount.n = 0;
    node_world_advance(w, 3000);
    assert_int_equal(outcome_of(w, leader, prenote), OUTCOME_ACCEPTED);
    live.after_prenote = prenote.id;
    assert_int_equal(outcome_of(w, leader, live), OUTCOME_ACCEPTED);
    live.id = span_str("other");
    live.after_prenote = span_str("never");
    assert_int_equal(outcome_of(w, leader, live), OUTCOME_REJECTED);
    node_world_free(w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_large_file_is_taken_back_in_parts),
        cmocka_unit_test(rows_are_read_off_the_loop),
        cmocka_unit_test(tries_take_no_memory_each),
        cmocka_unit_test(a_payment_finds_the_prenote_that_was_just_accepted),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
