/* Payments that keep their trace numbers: a file has them ascending, and its SEAL says the first and the last. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "tests/support/ach_sample.h"
#include "tests/support/duty_world.h"

#define COUNT 3

/* A closed window over payments that were accepted in this order. */
static struct world *world_keeping(const uint32_t traces[COUNT])
{
    static const char *const ids[COUNT] = {"a", "b", "c"};
    struct transfer t[COUNT];
    struct world *w = world_new(1);
    w->settings->shard.keep_traces = true;
    world_apply_settings(w, 2);
    for (size_t i = 0; i < COUNT; i++) {
        t[i] = ach_sample_transfer(0);
        t[i].id = span_str(ids[i]);
        t[i].trace_sequence = traces[i];
    }
    struct command c = {.kind = COMMAND_SUBMIT, .submit = {.transfers = t, .transfers_count = COUNT}};
    assert_int_equal(world_apply(w, &c), SG_OK);
    world_close(w, "M1");
    return w;
}

static void test_a_seal_says_the_numbers_of_its_members(void **state)
{
    (void)state;
    static const uint32_t wrong[][2] = {{69, 90}, {71, 90}, {70, 89}, {70, 91}};
    struct world *w = world_keeping((const uint32_t[]){70, 80, 90});
    struct arena a = ARENA_INIT;
    struct command right;
    struct sealing_job j = {.level = LEVEL_MAX,
                            .step_members = SEAL_STEP_MEMBERS,
                            .group = w->settings->shard.routing_number.n,
                            .kv = &w->kv,
                            .now_ms = loop_wall_ms(w->loop),
                            .zone = &w->zone,
                            .node_name = "n1"};
    sealing_run(&j);
    assert_int_equal(j.outcome, SEALING_FILE);
    assert_int_equal(command_decode(span_bytes(&j.command), &a, &right), SG_OK);
    for (size_t i = 0; i < sizeof wrong / sizeof wrong[0]; i++) {
        struct command c = right;
        c.seal.trace_start = wrong[i][0];
        c.seal.trace_last = wrong[i][1];
        assert_int_equal(world_apply(w, &c), SG_CONFLICT);
    }
    assert_int_equal(world_apply(w, &right), SG_OK);
    arena_release(&a);
    bytes_release(&j.command);
    world_free(w);
}

static void test_a_number_that_does_not_ascend_gets_another_file(void **state)
{
    (void)state;
    for (uint32_t second = 69; second <= 70; second++) {
        struct world *w = world_keeping((const uint32_t[]){70, second, 90});
        struct arena a = ARENA_INIT;
        (void)world_elect(w);
        world_run(w, 30000);
        assert_int_equal(world_events(w, "file.sealed"), 2);
        assert_int_equal(world_file_row(w, 1, &a).seal.trace_last, 90);
        assert_int_equal(world_file_row(w, 2, &a).seal.trace_start, second);
        arena_release(&a);
        world_free(w);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_seal_says_the_numbers_of_its_members),
        cmocka_unit_test(test_a_number_that_does_not_ascend_gets_another_file),
    };
    logger_set_level(LOG_ERROR);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
