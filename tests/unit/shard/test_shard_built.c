/* While a large file is sealed its bytes wait for the upload, and the keeper waits for sealing. Neither may do harm. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "tests/support/duty_world.h"

#define SECOND_MS UINT64_C(1000)

/* The samples are a large file for its leader, which has not begun yet. */
static struct world *world_sealing(enum sg_err (*on_propose)(struct world *w), unsigned *count)
{
    struct world *w = world_new(1);
    world_submit_samples(w, "t");
    world_close(w, "M1");
    w->impl = count;
    w->on_propose = on_propose;
    world_elect(w)->duties.env.seal_step_members = 1;
    return w;
}

static enum sg_err spoil_once(struct world *w)
{
    unsigned *count = w->impl;
    struct bytes *built = &w->current->duties.env.built;
    if (built->n > 0 && (*count)++ == 0) {
        built->p[built->n / 2] ^= 1;
    }
    return SG_OK;
}

static void test_bytes_that_changed_in_memory_are_not_sent(void **state)
{
    (void)state;
    unsigned count = 0;
    struct world *w = world_sealing(spoil_once, &count);
    world_run(w, 30 * SECOND_MS);
    assert_true(count > 0);
    assert_int_equal(world_file_state(w, 1), FILE_UPLOADED);
    world_must_deliver_once(w, 1);
    world_free(w);
}

/* Counts how often the keeper had to wait. */
static enum sg_err refuse(struct world *w)
{
    *(unsigned *)w->impl += sealing_needs_room(&w->current->duties.sealing);
    return SG_IO;
}

static void test_sealing_that_fails_does_not_keep_the_keeper_waiting(void **state)
{
    (void)state;
    unsigned count = 0;
    struct world *w = world_sealing(refuse, &count);
    const struct sealing *s = &w->current->duties.sealing;
    world_run(w, 5 * SECOND_MS);
    assert_true(count > 0);
    assert_false(sealing_needs_room(s));
    w->on_propose = NULL;
    world_run(w, 120 * SECOND_MS);
    assert_int_equal(world_file_state(w, 1), FILE_UPLOADED);
    assert_false(sealing_needs_room(s));
    world_free(w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_bytes_that_changed_in_memory_are_not_sent),
        cmocka_unit_test(test_sealing_that_fails_does_not_keep_the_keeper_waiting),
    };
    logger_set_level(LOG_ERROR);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
