/* Ways into one bank that come and go with the settings. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "tests/support/duty_world.h"

#define SECOND_MS UINT64_C(1000)
#define MINUTE_MS (60 * SECOND_MS)

static void close_over_samples(struct world *w)
{
    world_submit_samples(w, "t");
    world_close(w, "M1");
    duty_wake(&w->current->duties.env, DUTY_SEALING);
}

static enum world_verdict fail_probes(struct world *w, const struct world_leader *l,
                                      const struct bank_request *r)
{
    (void)w;
    (void)l;
    return r->op == BANK_PROBE ? WORLD_FAIL : WORLD_RUN;
}

/* Its bank can't be reached, and no file was ever made for it: nothing is left of it. */
static void test_a_way_that_fails_is_taken_out(void **state)
{
    (void)state;
    struct stream_settings streams[] = {{.name = span_str("debits"), .side = SIDE_DEBIT},
                                        {.name = span_str("rest")}};
    struct world *w = world_new(1);
    w->settings->shard.streams = streams;
    w->settings->shard.streams_count = 2;
    world_apply_settings(w, 2);
    w->on_request = fail_probes;
    (void)world_elect(w);
    world_run(w, 10 * SECOND_MS);
    w->settings->shard.streams = streams + 1;
    w->settings->shard.streams_count = 1;
    world_change_settings(w, 3);
    w->on_request = NULL;
    close_over_samples(w);
    world_run(w, 10 * MINUTE_MS);
    assert_false(w->current->is_damaged);
    assert_int_equal(world_file_state(w, 1), FILE_UPLOADED);
    world_must_deliver_once(w, 1);
    world_free(w);
}

static enum world_verdict run_where_it_is_a_bank(struct world *w, const struct world_leader *l,
                                                 const struct bank_request *r)
{
    (void)w;
    (void)l;
    return r->endpoint->kind == ENDPOINT_DIRECTORY ? WORLD_RUN : WORLD_FAIL;
}

/* From now on its files stay here. One that was made before is still to be sent. */
static void test_a_stream_that_sends_nothing_any_more(void **state)
{
    (void)state;
    struct stream_settings stream = {.name = span_str("all")};
    struct world *w = world_new(1);
    w->settings->shard.streams = &stream;
    w->settings->shard.streams_count = 1;
    world_apply_settings(w, 2);
    w->on_request = fail_probes;
    (void)world_elect(w);
    close_over_samples(w);
    world_run(w, 10 * SECOND_MS);
    assert_int_equal(world_file_state(w, 1), FILE_SEALED);
    stream.stays = true;
    world_change_settings(w, 3);
    w->on_request = run_where_it_is_a_bank;
    world_run(w, 10 * MINUTE_MS);
    assert_int_equal(world_file_state(w, 1), FILE_UPLOADED);
    world_must_deliver_once(w, 1);
    world_free(w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_way_that_fails_is_taken_out),
        cmocka_unit_test(test_a_stream_that_sends_nothing_any_more),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
