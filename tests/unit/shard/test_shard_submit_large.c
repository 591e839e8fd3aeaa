/* Submissions of thousands: no turn of the loop judges, encrypts or answers more than one entry holds. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <stdio.h>

#include "proto/base/mem.h"
#include "tests/support/ach_sample.h"
#include "tests/support/duty_world.h"

struct large {
    struct shard_submit submit;
    struct transfer transfers[REQUEST_TRANSFERS_MAX];
    char ids[REQUEST_TRANSFERS_MAX][8];
    const struct submit_result *results; /* Kept. */
    unsigned done_count;
    enum sg_err err;
};

static void on_done(struct shard_submit *s, enum sg_err err, const struct submit_result *results)
{
    struct large *l = CONTAINER_OF(s, struct large, submit);
    l->done_count++;
    l->err = err;
    if (err == SG_OK) {
        l->results = results;
        submitter_keep(s);
    }
}

static struct world *world_with_leader(void)
{
    struct world *w = world_new(1);
    (void)world_elect(w);
    world_run(w, 100);
    return w;
}

/* cipher: what all of them bring; such ones are refused without a look at any row. */
static struct large *submit(struct world *w, const char *cipher)
{
    struct large *l = mem_zalloc(1, sizeof *l);
    l->submit = (struct shard_submit){
        .transfers = l->transfers, .transfers_count = REQUEST_TRANSFERS_MAX, .done = on_done};
    for (size_t i = 0; i < REQUEST_TRANSFERS_MAX; i++) {
        (void)snprintf(l->ids[i], sizeof l->ids[i], "%u", (unsigned)i);
        l->transfers[i] = ach_sample_transfer(0);
        l->transfers[i].id = span_str(l->ids[i]);
        l->transfers[i].cipher = span_str(cipher);
    }
    submitter_add(&w->current->duties.submitter, &l->submit);
    return l;
}

static void answered(struct world *w, struct large *l, enum outcome outcome)
{
    size_t before = 0;
    while (test_loop_turn(w->t) > 0) {
        assert_in_range(l->submit.proposed_count - before, 0, SUBMIT_BATCH_TRANSFERS_MAX);
        before = l->submit.proposed_count;
    }
    assert_int_equal(l->done_count, 1);
    assert_int_equal(l->err, SG_OK);
    for (size_t i = 0; i < REQUEST_TRANSFERS_MAX; i++) {
        assert_int_equal(l->results[i].outcome, outcome);
        assert_true(span_is(l->results[i].id, l->ids[i]));
        assert_int_equal(l->results[i].reason.n > 0, outcome == OUTCOME_REJECTED);
    }
    submitter_release(&l->submit);
    mem_free(l);
}

static void test_a_turn_judges_one_entry(void **state)
{
    (void)state;
    struct world *w = world_with_leader();
    answered(w, submit(w, ""), OUTCOME_ACCEPTED);
    world_free(w);
}

static void test_also_when_all_are_refused(void **state)
{
    (void)state;
    struct world *w = world_with_leader();
    size_t proposed = w->proposed_count;
    answered(w, submit(w, "x"), OUTCOME_REJECTED);
    assert_int_equal(w->proposed_count, proposed);
    world_free(w);
}

/* Who leads no more judges nothing in the next turn, either. */
static void test_leadership_is_lost_between_turns(void **state)
{
    (void)state;
    struct world *w = world_with_leader();
    struct large *l = submit(w, "x");
    while (!w->current->duties.submitter.more.armed) {
        assert_true(test_loop_turn(w->t) > 0);
    }
    size_t judged = l->submit.proposed_count;
    assert_in_range(judged, 1, REQUEST_TRANSFERS_MAX - 1);
    world_tell(w->current);
    (void)test_loop_run(w->t);
    assert_int_equal(l->submit.proposed_count, judged);
    assert_int_equal(l->done_count, 1);
    assert_int_equal(l->err, SG_NOTLEADER);
    mem_free(l);
    world_free(w);
}

/* A replica may go in the moment behind its last answer. */
static void test_nothing_stays_armed(void **state)
{
    (void)state;
    struct world *w = world_with_leader();
    struct duties *d = &w->current->duties;
    struct large *l = submit(w, "");
    while (l->done_count == 0) {
        assert_true(test_loop_turn(w->t) > 0);
    }
    submitter_release(&l->submit);
    duties_stop(d);
    assert_true(duties_are_idle(d));
    duties_release(d);
    assert_false(d->submitter.end.armed);
    mem_free(l);
    world_free(w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_turn_judges_one_entry),
        cmocka_unit_test(test_also_when_all_are_refused),
        cmocka_unit_test(test_leadership_is_lost_between_turns),
        cmocka_unit_test(test_nothing_stays_armed),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
