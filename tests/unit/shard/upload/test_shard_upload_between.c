/* What comes between the look and the one push at an endpoint of class hold or direct, and while a
 * request is under way: a stranger's file, other settings, the end of an office, an operator's word. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <string.h>

#include "tests/support/duty_world.h"

#define SECOND_MS UINT64_C(1000)
#define MINUTE_MS (60 * SECOND_MS)
#define HOUR_MS (60 * MINUTE_MS)

/* Between the look at F and the push a stranger's file comes under our name, with as many bytes: files
 * of a few payments have all the same size. */
static enum world_verdict come_before_push(struct world *w, const struct world_leader *l,
                                           const struct bank_request *r)
{
    struct arena a = ARENA_INIT;
    char name[FILE_NAME_SIZE_MAX + 1];
    (void)l;
    if ((r->op != BANK_RENAME && r->op != BANK_WRITE) || w->impl != NULL) {
        return WORLD_RUN;
    }
    w->impl = w;
    struct file_row f = world_file_row(w, 1, &a);
    char *text = arena_alloc(&a, f.seal.size_bytes + 1);
    memset(text, '9', f.seal.size_bytes);
    text[f.seal.size_bytes] = '\0';
    world_put(w, BANK_DROP, span_cstr(f.seal.name, name, sizeof name), text);
    arena_release(&a);
    return WORLD_RUN;
}

static void test_a_stranger_of_our_size(void **state)
{
    (void)state;
    for (enum bank_class promise = BANK_CLASS_HOLD; promise <= BANK_CLASS_DIRECT; promise++) {
        size_t others;
        struct world *w = world_promising(promise);
        w->on_request = come_before_push;
        (void)world_elect(w);
        world_run(w, 3 * MINUTE_MS);
        assert_int_equal(world_delivered(w, 1, &others), 0);
        assert_int_equal(others, 1);
        assert_int_equal(world_file_state(w, 1), FILE_HOLD);
        struct arena a = ARENA_INIT;
        assert_int_equal(strncmp((const char *)world_file_row(w, 1, &a).reason.p, "another file named", 18),
                         0);
        arena_release(&a);
        world_free(w);
    }
}

/* Settings that say less of the endpoint come while it is being tried by the old ones. */
static enum world_verdict hold_first_probe(struct world *w, const struct world_leader *l,
                                           const struct bank_request *r)
{
    (void)l;
    return r->op == BANK_PROBE && w->impl != NULL ? WORLD_HOLD : WORLD_RUN;
}

static void test_a_probe_by_old_settings(void **state)
{
    (void)state;
    struct world *w = world_promising(BANK_CLASS_FULL);
    w->on_request = hold_first_probe;
    w->impl = w;
    (void)world_elect(w);
    world_run(w, SECOND_MS);
    w->settings->endpoint.rename = RENAME_V3;
    world_change_settings(w, 2);
    w->impl = NULL;
    assert_int_equal(world_release(w), 1);
    w->promise = BANK_CLASS_HOLD;
    world_run(w, MINUTE_MS);
    assert_int_equal(world_file_state(w, 1), FILE_UPLOADED);
    assert_int_equal(world_events(w, "file.pushing"), 1);
    world_must_deliver_once(w, 1);
    world_free(w);
}

static enum world_verdict hold_push(struct world *w, const struct world_leader *l,
                                    const struct bank_request *r)
{
    (void)w;
    bool is_push = r->op == BANK_WRITE || (r->op == BANK_RENAME && r->to_place == BANK_DROP);
    return is_push && l->number == 0 ? WORLD_HOLD : WORLD_RUN;
}

static unsigned withdrawn_pushes;

static void count_withdrawn(void *impl, struct bank_request *r)
{
    (void)impl;
    withdrawn_pushes += r->op == BANK_WRITE || r->op == BANK_RENAME;
}

/* A push is the only one in the file's life: its leader's end of office does not take it back. */
static void test_a_push_is_not_withdrawn(void **state)
{
    (void)state;
    struct bank_ops ops = world_bank_ops;
    ops.withdraw = count_withdrawn;
    for (enum bank_class promise = BANK_CLASS_HOLD; promise <= BANK_CLASS_DIRECT; promise++) {
        struct world *w = world_promising(promise);
        w->on_request = hold_push;
        struct world_leader *l = world_elect(w);
        l->bank.ops = &ops;
        withdrawn_pushes = 0;
        world_run(w, SECOND_MS);
        assert_int_equal(world_events(w, "file.pushing"), 1);
        world_tell(l);
        assert_int_equal(withdrawn_pushes, 0);
        (void)world_elect(w);
        assert_int_equal(world_release(w), 1);
        world_run(w, MINUTE_MS);
        assert_int_equal(world_file_state(w, 1), FILE_UPLOADED);
        world_must_deliver_once(w, 1);
        world_free(w);
    }
}

static uint64_t push_until_ms;

static enum world_verdict note_push(struct world *w, const struct world_leader *l,
                                    const struct bank_request *r)
{
    (void)l;
    if (r->op == BANK_WRITE || (r->op == BANK_RENAME && r->to_place == BANK_DROP)) {
        push_until_ms = r->not_after_ms - loop_now_ms(w->loop);
    }
    return WORLD_RUN;
}

/* Whoever looks for a push waits settle, and then others decide: by then nobody may begin it. */
static void test_a_push_has_an_end(void **state)
{
    (void)state;
    for (enum bank_class promise = BANK_CLASS_HOLD; promise <= BANK_CLASS_DIRECT; promise++) {
        struct world *w = world_promising(promise);
        w->on_request = note_push;
        push_until_ms = 0;
        (void)world_elect(w);
        world_run(w, SECOND_MS);
        assert_int_equal(world_file_state(w, 1), FILE_UPLOADED);
        assert_in_range(push_until_ms, 1, (uint64_t)w->settings->endpoint.settle_ms);
        world_free(w);
    }
}

static enum world_verdict hold_last_look(struct world *w, const struct world_leader *l,
                                         const struct bank_request *r)
{
    (void)l;
    return w->impl != NULL && r->op == BANK_STAT ? WORLD_HOLD : WORLD_RUN;
}

/* The leader waits for the bank's answer about the file that is looked after, when the word comes. */
static void test_resend_while_it_is_looked_at(void **state)
{
    (void)state;
    size_t others;
    struct world *w = world_promising(BANK_CLASS_FULL);
    w->is_bank_quick = true;
    w->on_request = hold_last_look;
    (void)world_elect(w);
    world_run(w, SECOND_MS);
    assert_int_equal(world_file_state(w, 1), FILE_UPLOADED);
    w->impl = w;
    world_run(w, HOUR_MS);
    struct command again = {.kind = COMMAND_RESEND};
    again.file.file = 1;
    again.file.reason = span_str("J. Doe, 10:42");
    assert_int_equal(world_apply(w, &again), SG_OK);
    duties_told(&w->current->duties, COMMAND_RESEND);
    world_run(w, SECOND_MS);
    w->impl = NULL;
    assert_int_equal(world_release(w), 1);
    world_run(w, MINUTE_MS);
    assert_int_equal(world_delivered(w, 1, &others), 2);
    assert_int_equal(world_file_state(w, 1), FILE_UPLOADED);
    world_free(w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_stranger_of_our_size),       cmocka_unit_test(test_a_probe_by_old_settings),
        cmocka_unit_test(test_a_push_is_not_withdrawn),      cmocka_unit_test(test_a_push_has_an_end),
        cmocka_unit_test(test_resend_while_it_is_looked_at),
    };
    logger_set_level(LOG_ERROR);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
