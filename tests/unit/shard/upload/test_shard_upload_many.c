/* Several files of a shard on their way to the bank at once. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <string.h>

#include "shard/upload/status.h"
#include "tests/support/duty_world.h"

#define SECOND_MS UINT64_C(1000)

static uint32_t attempts_of(struct world *w, uint64_t file)
{
    struct arena a = ARENA_INIT;
    uint32_t n = world_file_row(w, file, &a).attempts_count;
    arena_release(&a);
    return n;
}

/* The server keeps every witness for a while: the files of a window wait for it together, and
 * the next leader, which knows nothing of them, delivers each once, too. */
static enum world_verdict hold_witness(struct world *w, const struct world_leader *l,
                                       const struct bank_request *r)
{
    (void)w;
    return l->number == 0 && r->op == BANK_CREATE && strstr(r->name, ".wit") != NULL ? WORLD_HOLD : WORLD_RUN;
}

static void test_files_at_once(void **state)
{
    (void)state;
    for (int is_deposed = 0; is_deposed < 2; is_deposed++) {
        struct world *w = world_new(1);
        w->settings->shard.max_lines = 10;
        world_apply_settings(w, 2);
        for (int i = 'a'; i < 'f'; i++) {
            world_submit_samples(w, (char[]){(char)i, 0});
        }
        world_close(w, "M1");
        w->on_request = hold_witness;
        struct world_leader *first = world_elect(w);
        world_run(w, 20 * SECOND_MS);
        struct window_row row;
        assert_true(world_window(w, "M1", day_of(2026, 11, 23), &row));
        assert_true(row.files_count > 2);
        if (is_deposed) {
            (void)world_elect(w);
            world_run(w, 20 * SECOND_MS);
        }
        assert_int_equal(world_release(w), row.files_count);
        world_run(w, 20 * SECOND_MS);
        if (is_deposed) {
            world_tell(first);
        }
        for (uint64_t f = 1; f <= row.files_count; f++) {
            size_t others;
            assert_int_equal(world_file_state(w, f), FILE_UPLOADED);
            assert_int_equal(world_delivered(w, f, &others), 1);
            assert_int_equal(others, row.files_count - 1);
            assert_int_equal(attempts_of(w, f), is_deposed ? 2 : 1);
        }
        world_free(w);
    }
}

static enum world_verdict hold_probe(struct world *w, const struct world_leader *l,
                                     const struct bank_request *r)
{
    (void)l;
    return w->impl != NULL && r->op == BANK_PROBE ? WORLD_HOLD : WORLD_RUN;
}

/* What a bank never answered in an earlier term takes no place in this one. */
static void test_an_office_that_comes_and_goes(void **state)
{
    (void)state;
    struct world *w = world_new(1);
    w->impl = w;
    w->on_request = hold_probe;
    world_submit_samples(w, "t");
    world_close(w, "M1");
    struct world_leader *l = world_elect(w);
    for (unsigned i = 0; i < UPLOADS_AT_ONCE; i++) {
        world_run(w, SECOND_MS);
        assert_int_equal(l->duties.env.outstanding_count, i + 1);
        world_tell(l);
        world_return(l);
    }
    w->impl = NULL;
    world_tell(l);
    world_return(l);
    world_run(w, 20 * SECOND_MS);
    assert_int_equal(world_file_state(w, 1), FILE_UPLOADED);
    world_must_deliver_once(w, 1);
    world_free(w);
}

static struct shard_memory memory; /* Of a node with further shards. */
static uint64_t most;
static bool is_counted; /* Each copy that was sent. */

static enum world_verdict look_at_memory(struct world *w, const struct world_leader *l,
                                         const struct bank_request *r)
{
    (void)w;
    (void)l;
    bool is_copy = r->op == BANK_CREATE && strstr(r->name, ".part") != NULL;
    is_counted =
        is_counted && (!is_copy || atomic_load(&memory.uploads) == NODE_UPLOADS_BYTES_MAX - 1 + r->data.n);
    most = atomic_load(&memory.uploads) > most ? atomic_load(&memory.uploads) : most;
    return WORLD_RUN;
}

/* Others of the node have files of more than it may hold: this one waits, and goes when they are through. What it has
 * taken itself it gives back, also when its leader loses the office in the middle. */
static void test_files_of_others_fill_the_node(void **state)
{
    (void)state;
    for (int is_told = 0; is_told < 2; is_told++) {
        struct world *w = world_new(1);
        atomic_store(&memory.uploads, NODE_UPLOADS_BYTES_MAX);
        most = 0;
        is_counted = true;
        world_submit_samples(w, "a");
        world_close(w, "M1");
        w->on_request = look_at_memory;
        struct world_leader *l = world_elect(w);
        l->duties.env.memory = &memory;
        world_run(w, 60 * SECOND_MS);
        assert_int_equal(world_file_state(w, 1), FILE_SEALED);
        assert_int_equal(most, NODE_UPLOADS_BYTES_MAX);
        atomic_store(&memory.uploads, NODE_UPLOADS_BYTES_MAX - 1); /* However large it is: it is one. */
        if (is_told) {
            w->on_request = hold_witness;
            world_run(w, SECOND_MS);
            assert_true(atomic_load(&memory.uploads) > NODE_UPLOADS_BYTES_MAX);
            world_tell(l);
        } else {
            world_run(w, 60 * SECOND_MS);
            assert_int_equal(world_file_state(w, 1), FILE_UPLOADED);
            assert_true(most > NODE_UPLOADS_BYTES_MAX && is_counted);
        }
        assert_int_equal(atomic_load(&memory.uploads), NODE_UPLOADS_BYTES_MAX - 1);
        world_free(w);
    }
}

/* A bank's part is full while the node has room: only what goes there waits. What a bank does not answer takes no room
 * from others. */
static void test_a_bank_that_hangs_keeps_its_part_only(void **state)
{
    (void)state;
    struct world *w = world_new(1);
    atomic_store(&memory.uploads, 0);
    for (size_t i = 0; i < NODE_BANK_PARTS; i++) {
        atomic_store(&memory.banks[i], BANK_UPLOADS_BYTES_MAX);
    }
    world_submit_samples(w, "a");
    world_close(w, "M1");
    w->on_request = hold_witness;
    struct world_leader *l = world_elect(w);
    l->duties.env.memory = &memory;
    world_run(w, 20 * SECOND_MS);
    assert_int_equal(world_file_state(w, 1), FILE_SEALED);
    assert_int_equal(atomic_load(&memory.uploads), 0);
    for (size_t i = 0; i < NODE_BANK_PARTS; i++) {
        atomic_store(&memory.banks[i], 0);
    }
    world_run(w, 20 * SECOND_MS);
    uint64_t size = atomic_load(&memory.uploads);
    assert_true(size > 0);
    world_run(w, BANK_SLOW_MS);
    uint64_t kept = 0;
    for (size_t i = 0; i < NODE_BANK_PARTS; i++) {
        kept += atomic_load(&memory.banks[i]);
    }
    assert_int_equal(atomic_load(&memory.uploads), 0);
    assert_int_equal(kept, size);
    assert_int_equal(world_release(w), 1);
    world_run(w, 60 * SECOND_MS);
    assert_int_equal(world_file_state(w, 1), FILE_UPLOADED);
    for (size_t i = 0; i < NODE_BANK_PARTS; i++) {
        assert_int_equal(atomic_load(&memory.banks[i]), 0);
    }
    world_free(w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_files_at_once),
        cmocka_unit_test(test_an_office_that_comes_and_goes),
        cmocka_unit_test(test_files_of_others_fill_the_node),
        cmocka_unit_test(test_a_bank_that_hangs_keeps_its_part_only),
    };
    logger_set_level(LOG_ERROR);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
