/* Payments that share a row are, to all who ask, what they are in rows of their own. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <stdio.h>
#include <string.h>

#include "proto/base/limits.h"
#include "proto/level.h"
#include "shard/state/rows/store.h"
#include "tests/support/ach_sample.h"
#include "tests/support/state_rig.h"
#include "tests/support/test_random.h"

#define LATER_MS (INT64_C(366) * 20 * 86400000)

/* Accepts under this level. */
static void begin(struct state_rig *rig, uint32_t level)
{
    state_rig_init(rig);
    struct command c = {.kind = COMMAND_LEVEL, .level_change = {.to = LEVEL_BLOCKS}};
    assert_int_equal(state_rig_apply(rig, &c).err, SG_OK);
    rig->level = level;
    state_rig_settings(rig, state_rig_sample_settings(1), SG_OK);
}

static void submit(struct state_rig *rig, size_t first, size_t count)
{
    struct arena a = ARENA_INIT;
    struct transfer *transfers = arena_array(&a, count, sizeof *transfers);
    for (size_t i = 0; i < count; i++) {
        transfers[i] = ach_sample_transfer((first + i) % 3);
        transfers[i].id = span_str(arena_printf(&a, "t%zu", first + i));
        transfers[i].account = span_str(arena_printf(&a, "77001%zu", first + i));
    }
    struct command c = {.kind = COMMAND_SUBMIT, .submit = {.transfers = transfers, .transfers_count = count}};
    assert_int_equal(state_rig_apply(rig, &c).err, SG_OK);
    arena_release(&a);
}

static void cancel(struct state_rig *rig, size_t number)
{
    char id[24];
    (void)snprintf(id, sizeof id, "t%zu", number);
    struct command c = {.kind = COMMAND_CANCEL, .cancel = {.id = span_str(id)}};
    assert_int_equal(state_rig_apply(rig, &c).err, SG_OK);
}

static size_t count_rows(struct rows *rows, enum state_table table)
{
    struct state_key prefix = key_table(table);
    struct kv_cursor c;
    size_t count = 0;
    rows_cursor(rows, &c, key_span(&prefix));
    while (kv_next(&c) == SG_OK) {
        count++;
    }
    kv_cursor_release(&c);
    return count;
}

static size_t count_of(struct state_rig *rig, enum state_table table)
{
    struct rows rows;
    state_rig_read(rig, &rows);
    size_t count = count_rows(&rows, table);
    state_rig_read_end(&rows);
    return count;
}

static void same_row(const struct transfer_row *a, const struct transfer_row *b)
{
    assert_int_equal(a->seq, b->seq);
    assert_int_equal(a->index, b->index);
    assert_int_equal(a->state, b->state);
    assert_int_equal(a->accepted_ms, b->accepted_ms);
    assert_int_equal(a->cancelled_index, b->cancelled_index);
    assert_true(day_is_none(a->effective) == day_is_none(b->effective));
    assert_true(span_eq(a->encoded, b->encoded));
}

/* From after this number on, or back from it, and each by itself. */
static void same_lists(struct rows rows[2], enum transfer_state state, uint64_t after, struct arena *a)
{
    struct transfer_row *lists[2];
    struct transfer_row one;
    size_t counts[2];
    for (size_t i = 0; i < 2; i++) {
        assert_int_equal(state_transfers(&rows[i], after, state, SIZE_MAX, a, &lists[i], &counts[i]), SG_OK);
    }
    assert_int_equal(counts[0], counts[1]);
    for (size_t i = 0; i < counts[0]; i++) {
        same_row(&lists[0][i], &lists[1][i]);
        assert_int_equal(state_transfer_by_seq(&rows[1], lists[0][i].seq, a, &one), SG_OK);
        same_row(&lists[0][i], &one);
    }
    for (size_t i = 0; i < 2; i++) {
        const struct transfer_query q = {.last_seq = after};
        struct page page = {.rows_max = 40};
        assert_int_equal(state_transfers_find(&rows[i], &page, &q, a, &lists[i], &counts[i]), SG_OK);
    }
    assert_int_equal(counts[0], counts[1]);
    for (size_t i = 0; i < counts[0]; i++) {
        same_row(&lists[0][i], &lists[1][i]);
    }
}

static void test_they_are_what_they_are_alone(void **state)
{
    (void)state;
    struct state_rig rigs[2];
    struct test_random random = {7};
    struct arena a = ARENA_INIT;
    size_t count = 0;
    begin(&rigs[0], LEVEL_MIN);
    begin(&rigs[1], LEVEL_BLOCKS);
    for (size_t turn = 0; turn < 40; turn++) {
        struct rows rows[2];
        size_t more = (size_t)test_random_below(&random, turn % 8 == 0 ? 150 : 12) + 1;
        size_t gone = (size_t)test_random_below(&random, count + more);
        /* Some of them came before, and are answered as then. */
        size_t again = count == 0 ? 0 : (size_t)test_random_below(&random, 3);
        for (size_t i = 0; i < 2; i++) {
            submit(&rigs[i], count - again, more + again);
            cancel(&rigs[i], gone);
            state_rig_read(&rigs[i], &rows[i]);
        }
        count += more;
        uint64_t after = test_random_below(&random, count + 1);
        same_lists(rows, (enum transfer_state)0, after, &a);
        same_lists(rows, TRANSFER_PENDING, after, &a);
        same_lists(rows, TRANSFER_CANCELLED, after, &a);
        state_rig_read_end(&rows[0]);
        state_rig_read_end(&rows[1]);
        arena_reset(&a);
    }
    assert_int_equal(count_of(&rigs[0], TABLE_BLOCKS), 0);
    assert_true(count_of(&rigs[1], TABLE_BLOCKS) > 0);
    assert_true(count_of(&rigs[1], TABLE_TRANSFERS) < 50);
    arena_release(&a);
    state_rig_release(&rigs[0]);
    state_rig_release(&rigs[1]);
}

static void test_the_last_one_takes_the_block_away(void **state)
{
    (void)state;
    enum { COUNT = 70 };
    struct state_rig rig;
    begin(&rig, LEVEL_BLOCKS);
    submit(&rig, 0, COUNT);
    assert_int_equal(count_of(&rig, TABLE_TRANSFERS), 0);
    assert_int_equal(count_of(&rig, TABLE_PENDING), 0);
    assert_in_range(count_of(&rig, TABLE_BLOCKS), 2, COUNT / 10);
    for (size_t i = 0; i < COUNT; i++) {
        cancel(&rig, i * 29 % COUNT);
    }
    assert_int_equal(count_of(&rig, TABLE_TRANSFERS), COUNT);
    assert_int_equal(count_of(&rig, TABLE_BLOCKS), 0);
    assert_int_equal(count_of(&rig, TABLE_BLOCKS_LEFT), 0);
    state_rig_release(&rig);
}

static bool has_text(struct state_rig *rig, const char *text)
{
    struct bytes dump = BYTES_NONE;
    state_rig_dump(rig, &dump);
    bool has = false;
    for (size_t i = 0; i + strlen(text) <= dump.n; i++) {
        has = has || memcmp(dump.p + i, text, strlen(text)) == 0;
    }
    bytes_release(&dump);
    return has;
}

static void test_nothing_stays_of_what_was_removed(void **state)
{
    (void)state;
    struct state_rig rig;
    begin(&rig, LEVEL_BLOCKS);
    submit(&rig, 0, 3);
    cancel(&rig, 1);
    assert_true(has_text(&rig, "770011"));
    struct command c = {.kind = COMMAND_EXPIRE, .expire.count = EXPIRE_ROWS};
    rig.later_ms = LATER_MS;
    assert_int_equal(state_rig_apply(&rig, &c).err, SG_OK);
    assert_true(has_text(&rig, "770010"));
    assert_false(has_text(&rig, "770011"));
    assert_true(has_text(&rig, "770012"));
    assert_int_equal(count_of(&rig, TABLE_BLOCKS), 1);
    state_rig_release(&rig);
}

/* Where the row of one that has left its block is lost, the block still says that it waits. */
static void test_a_lost_row_is_damage(void **state)
{
    (void)state;
    struct state_rig rig;
    struct rows rows;
    struct digester digester;
    struct transfer_row row;
    struct arena a = ARENA_INIT;
    struct kv_txn *txn = NULL;
    begin(&rig, LEVEL_BLOCKS);
    submit(&rig, 0, 3);
    cancel(&rig, 1);
    assert_int_equal(kv_begin(&rig.kv, true, &txn), SG_OK);
    rows_init(&rows, &rig.kv, txn, STATE_RIG_GROUP);
    digester_init(&digester);
    rows.digester = &digester;
    assert_int_equal(store_unmark(&rows, key_number(TABLE_TRANSFERS, 2)), SG_OK);
    rows_release(&rows);
    assert_int_equal(kv_commit(&rig.kv, txn), SG_OK);
    state_rig_read(&rig, &rows);
    assert_int_equal(state_transfer_by_seq(&rows, 1, &a, &row), SG_OK);
    assert_int_equal(state_transfer_by_seq(&rows, 2, &a, &row), SG_CORRUPT);
    assert_int_equal(state_transfer_by_seq(&rows, 3, &a, &row), SG_OK);
    state_rig_read_end(&rows);
    arena_release(&a);
    state_rig_release(&rig);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_they_are_what_they_are_alone),
        cmocka_unit_test(test_the_last_one_takes_the_block_away),
        cmocka_unit_test(test_nothing_stays_of_what_was_removed),
        cmocka_unit_test(test_a_lost_row_is_damage),
    };
    hash_init();
    return cmocka_run_group_tests(tests, NULL, NULL);
}
