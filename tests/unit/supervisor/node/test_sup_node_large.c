/* Whole nodes: what is large is decoded and encoded by workers, and others are answered meanwhile. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "proto/base/mem.h"
#include "tests/support/node_check.h"

#define COUNT 2000 /* More than REQUESTS_TURN_BYTES. */

static struct test_loop *loop_of(struct node_world *w, size_t node)
{
    return node_world_node(w, node)->lanes[0].loop->impl;
}

/* The call waits for a worker of this node, and a small one does not. */
static void waits(struct node_world *w, size_t node, size_t call, const char *id)
{
    node_world_advance(w, 500);
    assert_int_equal(node_world_answers(w, call), 0);
    assert_true(test_loop_waiting(loop_of(w, node), WORKER_READ) > 0);
    node_check_ok(node_check_submit(w, node, id, ABA_A));
}

static void a_large_submission_holds_no_loop(void **state)
{
    (void)state;
    struct node_world *w = node_check_serving(1);
    size_t leader = node_world_leader(w, ABA_A, 1);
    size_t through = (leader + 1) % 3;
    struct transfer *t = mem_zalloc(COUNT, sizeof *t);
    char(*ids)[8] = mem_zalloc(COUNT, sizeof *ids);
    struct request r = {
        .kind = REQUEST_SUBMIT, .routing_number = {ABA_A}, .transfers = t, .transfers_count = COUNT};
    for (size_t i = 0; i < COUNT; i++) {
        (void)snprintf(ids[i], sizeof ids[i], "l%u", (unsigned)i);
        t[i] = node_world_transfer(ids[i], ABA_A);
    }
    test_loop_hold(loop_of(w, through), WORKER_READ);
    size_t call = node_world_send(w, through, &r);
    waits(w, through, call, "a");
    test_loop_hold(loop_of(w, leader), WORKER_READ);
    test_loop_release(loop_of(w, through), WORKER_READ);
    waits(w, leader, call, "b");
    test_loop_release(loop_of(w, leader), WORKER_READ);
    node_world_advance(w, 500);
    const struct reply *reply = node_world_answer(w, call);
    node_check_ok(reply);
    assert_int_equal(reply->results_count, COUNT);
    for (size_t i = 0; i < COUNT; i++) {
        assert_int_equal(reply->results[i].outcome, OUTCOME_ACCEPTED);
        assert_true(span_is(reply->results[i].id, ids[i]));
    }
    mem_free(ids);
    mem_free(t);
    node_world_free(w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(a_large_submission_holds_no_loop)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
