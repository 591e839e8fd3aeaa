/* Entries take another key only when an id in them could be found by its content. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "tests/support/ach_sample.h"
#include "tests/support/duty_world.h"

static void on_done(struct shard_submit *s, enum sg_err err, const struct submit_result *results)
{
    (void)s;
    assert_int_equal(err, SG_OK);
    assert_int_equal(results[0].outcome, OUTCOME_ACCEPTED);
}

/* An entry is answered before rows that are read show it. */
static void test_waits_for_the_rows(void **state)
{
    struct world *w = world_new(1);
    struct transfer t = ach_sample_transfer(0);
    struct shard_submit s = {.transfers = &t, .transfers_count = 1, .done = on_done};
    (void)state;
    struct submitter *q = &world_elect(w)->duties.submitter;
    world_run(w, 1000);
    assert_true(submitter_take_key(q, 1));
    assert_true(submitter_take_key(q, 0));
    submitter_add(q, &s);
    world_run(w, 1000);
    assert_true(q->answered_index > 0);
    assert_false(submitter_take_key(q, 1));
    assert_true(submitter_take_key(q, 0)); /* That it has. */
    submitter_applied(q, q->answered_index - 1);
    assert_false(submitter_take_key(q, 1));
    submitter_applied(q, q->answered_index);
    assert_true(submitter_take_key(q, 1));
    assert_true(submitter_take_key(q, 0));
    world_free(w);
}

/* What is read of an id's row while it is being encrypted anew is no more true when the entry is applied. */
static void test_waits_for_a_rekey(void **state)
{
    struct world *w = world_new(1);
    (void)state;
    struct submitter *q = &world_elect(w)->duties.submitter;
    world_run(w, 1000);
    assert_true(submitter_take_key(q, 2));
    submitter_rekeys(q, 2);
    assert_false(submitter_take_key(q, 3));
    submitter_rekeys(q, 0);
    assert_true(submitter_take_key(q, 3));
    assert_true(submitter_take_key(q, 0));
    world_free(w);
}

static void bring_key(struct world_leader *l, struct keyring *keys, uint32_t number)
{
    const uint8_t secret[KEY_SIZE] = {(uint8_t)number};
    keyring_add(keys, number, secret);
    keyring_want(keys, number);
    duty_wake(&l->duties.env, DUTY_REKEY);
}

/* The look that finds nothing left for one key says nothing of the next. */
static void test_a_key_that_comes_during_the_last_look(void **state)
{
    struct world *w = world_new(1);
    struct keyring *keys = keyring_new();
    struct world_leader *l = world_elect(w);
    (void)state;
    l->duties.env.keys = keys;
    bring_key(l, keys, 1);
    world_run(w, 0);
    test_loop_hold_done(w->t, WORKER_READ);
    world_run(w, 1000);
    assert_true(l->duties.rekey.busy);
    bring_key(l, keys, 2);
    world_run(w, 1000);
    test_loop_release(w->t, WORKER_READ);
    world_run(w, 1000);
    assert_int_equal(l->duties.rekey.done, 2);
    world_free(w);
    keyring_free(keys);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_waits_for_the_rows),
                                       cmocka_unit_test(test_waits_for_a_rekey),
                                       cmocka_unit_test(test_a_key_that_comes_during_the_last_look)};
    hash_init();
    logger_set_level(LOG_ERROR);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
