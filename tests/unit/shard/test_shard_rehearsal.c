/* The endpoint is tried before the cut-off, and people are told what came of it. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <stdio.h>
#include <string.h>

#include "tests/support/duty_world.h"

#define MINUTE_MS UINT64_C(60000)

static struct {
    unsigned probes;
    enum world_verdict verdict; /* Of probes. */
} bank;

static enum world_verdict count_probes(struct world *w, const struct world_leader *l,
                                       const struct bank_request *r)
{
    (void)w;
    (void)l;
    bank.probes += r->op == BANK_PROBE;
    return r->op == BANK_PROBE ? bank.verdict : WORLD_RUN;
}

/* Monday, 23 November 2026, 9:30 in New York; SD1 10:15, ND 16:15. */
static struct world *world_before_sd1(int64_t probe_before_ms)
{
    struct world *w = world_new(1);
    w->settings->shard.windows_count = 2;
    w->settings->shard.missed = MISSED_HOLD;
    w->settings->shard.probe_before_ms = probe_before_ms;
    world_set_clock(w, 23, 9, 30, 0);
    world_apply_settings(w, 2);
    bank.probes = 0;
    bank.verdict = WORLD_RUN;
    w->on_request = count_probes;
    return w;
}

static void probes_before_each_cut_off(void **state)
{
    static const struct {
        const char *reason;
        int64_t probe_before_ms;
        unsigned minutes; /* From 9:30 to a minute before it probes. */
    } rows[] = {{"by default a quarter of an hour", 0, 29}, {"as the shard says", 5 * INT64_C(60000), 39}};
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        print_message("%s\n", rows[i].reason);
        struct world *w = world_before_sd1(rows[i].probe_before_ms);
        (void)world_elect(w);
        world_run(w, rows[i].minutes * MINUTE_MS);
        assert_int_equal(bank.probes, 1); /* Once a term. */
        world_run(w, 2 * MINUTE_MS);
        assert_int_equal(bank.probes, 2);
        world_run(w, 60 * MINUTE_MS);
        assert_int_equal(bank.probes, 2); /* Once a window. */
        world_set_clock(w, 23, 16, 14, 0);
        world_run(w, 2 * MINUTE_MS);
        assert_int_equal(bank.probes, 3); /* Also when the clock jumps. */
        assert_int_equal(world_events(w, "alert"), 0);
        world_free(w);
    }
}

/* The bank is away from 9:40 on, with no file to send: known at 10:00, not at 10:15. */
static void tells_what_it_finds(void **state)
{
    (void)state;
    for (int is_planted = 0; is_planted < 2; is_planted++) {
        if (is_planted != 0 && !world_has_faults()) {
            break;
        }
        world_set_bugs(is_planted != 0 ? "unrehearsed" : "");
        struct world *w = world_before_sd1(0);
        (void)world_elect(w);
        world_run(w, 10 * MINUTE_MS);
        bank.verdict = WORLD_FAIL;
        world_run(w, 19 * MINUTE_MS);
        assert_int_equal(world_events(w, "alert"), 0);
        world_run(w, 2 * MINUTE_MS);
        assert_int_equal(world_events(w, "alert"), is_planted != 0 ? 0 : 1);
        world_run(w, 5 * MINUTE_MS);
        assert_int_equal(world_events(w, "alert"), is_planted != 0 ? 0 : 1); /* Once. */
        bank.verdict = WORLD_RUN;
        world_run(w, 2 * MINUTE_MS);
        assert_int_equal(world_events(w, "alert"), is_planted != 0 ? 0 : 2); /* It is back. */
        world_set_bugs("");
        world_free(w);
    }
}

/* What waits for its cut-off goes out as always, a probe before it or not. */
static void a_file_goes_out_after_it(void **state)
{
    (void)state;
    struct world *w = world_before_sd1(0);
    world_submit_samples(w, "t");
    (void)world_elect(w);
    bank.verdict = WORLD_FAIL;
    world_run(w, 46 * MINUTE_MS);
    assert_int_not_equal(world_file_state(w, 1), FILE_UPLOADED);
    bank.verdict = WORLD_RUN;
    world_run(w, 3 * MINUTE_MS);
    assert_int_equal(world_file_state(w, 1), FILE_UPLOADED);
    world_must_deliver_once(w, 1);
    world_free(w);
}

/* A deposed leader tries nothing any more. */
static void only_a_leader_tries(void **state)
{
    (void)state;
    struct world *w = world_before_sd1(0);
    struct world_leader *l = world_elect(w);
    world_run(w, MINUTE_MS);
    world_tell(l);
    world_run(w, 120 * MINUTE_MS);
    assert_int_equal(bank.probes, 1);
    world_free(w);
}

/* Nothing is sent to an endpoint that can promise nothing, and it is said in words. */
static void nothing_goes_to_class_none(void **state)
{
    (void)state;
    struct world *w = world_before_sd1(0);
    world_submit_samples(w, "t");
    w->on_request = NULL;
    w->promise = BANK_CLASS_NONE;
    struct world_leader *l = world_elect(w);
    world_run(w, 60 * MINUTE_MS);
    assert_int_equal(world_file_state(w, 1), FILE_SEALED);
    assert_int_equal(world_staged(w, ""), 0);
    struct shard_upload_status s;
    assert_int_equal(uploads_status(&l->duties.uploads, &s, 1), 1);
    assert_string_equal(s.step, "probe");
    assert_int_equal(world_events(w, "alert"), 2); /* The class, and a file that is overdue by now. */
    world_free(w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(probes_before_each_cut_off), cmocka_unit_test(tells_what_it_finds),
        cmocka_unit_test(a_file_goes_out_after_it),   cmocka_unit_test(only_a_leader_tries),
        cmocka_unit_test(nothing_goes_to_class_none),
    };
    logger_set_level(LOG_ERROR);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
