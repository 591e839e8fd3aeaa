/* A group's records pass to another store, a few at a time, and nobody else's. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <string.h>

#include "proto/base/mem.h"
#include "shard/engine/group.h"
#include "storage/kept.h"
#include "storage/log.h"
#include "storage/memory/mem_kv.h"

#define GROUP 231380104u
#define ENTRIES 9u
#define ROWS 7u

struct store {
    struct mem_kv *disk;
    struct kv kv;
    struct kv_txn *txn;
};

static void begin(struct store *s)
{
    assert_int_equal(kv_begin(&s->kv, true, &s->txn), SG_OK);
}

static void store_open(struct store *s)
{
    s->disk = mem_kv_new("test");
    mem_kv_open(s->disk, &s->kv);
    begin(s);
}

static void store_close(struct store *s)
{
    kv_abort(&s->kv, s->txn);
    kv_close(&s->kv);
    mem_kv_free(s->disk);
}

/* All kinds of records that a group may have. */
static void fill(struct store *s, uint64_t group)
{
    const struct log_mark mark = {.index = 3, .term = 2, .conf_index = 1, .conf = span_str("conf")};
    const struct log_loss loss = {.last = 4, .term = 2, .why = span_str("why")};
    struct rows rows;
    struct digester digester;
    assert_int_equal(log_hard_state_put(&s->kv, s->txn, group, (struct log_hard_state){7, 2}), SG_OK);
    for (uint64_t i = 1; i <= ENTRIES; i++) {
        const struct log_entry entry = {.index = i, .term = 2, .type = 1, .data = span_str("entry")};
        assert_int_equal(log_append(&s->kv, s->txn, group, &entry, 1), SG_OK);
    }
    assert_int_equal(log_mark_put(&s->kv, s->txn, group, &mark), SG_OK);
    assert_int_equal(log_loss_put(&s->kv, s->txn, group, &loss), SG_OK);
    assert_int_equal(log_distrust_put(&s->kv, s->txn, group, 3, span_str("why")), SG_OK);
    assert_int_equal(kept_put(&s->kv, s->txn, group, 1, 0, span_str("a file"), 0), SG_OK);
    rows_init(&rows, &s->kv, s->txn, group);
    digester_init(&digester);
    rows.digester = &digester;
    for (uint8_t place = 0; place < 2; place++) {
        assert_int_equal(rows_place_put(&rows, place == 0 ? rows_place_first(group)
                                                          : rows_place_other(rows_place_first(group))),
                         SG_OK);
        for (uint8_t i = 1; i <= ROWS; i++) {
            assert_int_equal(rows_put(&rows, span_of(&i, 1), span_of(&place, 1)), SG_OK);
        }
    }
    rows_release(&rows);
}

static size_t count(struct store *s, enum kv_table table)
{
    struct kv_cursor c;
    size_t n = 0;
    kv_cursor_init(&c, &s->kv, s->txn, table, SPAN_NONE);
    while (kv_next(&c) == SG_OK) {
        n++;
    }
    kv_cursor_release(&c);
    return n;
}

static void same(struct store *a, struct store *b)
{
    for (enum kv_table table = KV_META; table < KV_TABLES; table++) {
        struct kv_cursor c;
        size_t n = 0;
        kv_cursor_init(&c, &a->kv, a->txn, table, SPAN_NONE);
        while (kv_next(&c) == SG_OK) {
            struct span value;
            assert_int_equal(kv_get(&b->kv, b->txn, table, c.key, &value), SG_OK);
            assert_true(span_eq(value, c.value));
            n++;
        }
        kv_cursor_release(&c);
        assert_true(n > 0);
        assert_int_equal(count(b, table), n);
    }
}

static void test_all_of_it_and_nothing_else(void **state)
{
    static const size_t slices[] = {1, 3, 1000};
    (void)state;
    for (size_t i = 0; i < sizeof slices / sizeof slices[0]; i++) {
        struct store alone, among, copy;
        struct group_copy c = {.part = 0};
        size_t jobs = 0;
        store_open(&alone);
        store_open(&among);
        store_open(&copy);
        fill(&alone, GROUP);
        fill(&among, GROUP - 1);
        fill(&among, GROUP);
        fill(&among, GROUP + 1);
        while (!c.is_over) {
            const struct group_store from = {&among.kv, among.txn};
            const struct group_store to = {&copy.kv, copy.txn};
            assert_int_equal(group_copy(&from, &to, GROUP, &c, slices[i], 1u << 20), SG_OK);
            assert_int_equal(kv_commit(&copy.kv, copy.txn), SG_OK);
            begin(&copy);
            jobs++;
        }
        assert_true((jobs > 1) == (slices[i] < 1000));
        same(&alone, &copy);
        store_close(&alone);
        store_close(&among);
        store_close(&copy);
    }
}

/* A node that died while it copied: what is there can be removed, however little it is. */
static void test_half_a_copy_can_be_removed(void **state)
{
    (void)state;
    for (size_t records = 1; records < 40; records += 4) {
        struct store from, to;
        struct group_copy c = {.part = 0};
        bool is_over = false;
        store_open(&from);
        store_open(&to);
        fill(&from, GROUP);
        const struct group_store a = {&from.kv, from.txn};
        const struct group_store b = {&to.kv, to.txn};
        assert_int_equal(group_copy(&a, &b, GROUP, &c, records, 1u << 20), SG_OK);
        while (!is_over) {
            assert_int_equal(group_remove(&to.kv, to.txn, GROUP, 5, &is_over), SG_OK);
        }
        for (enum kv_table table = KV_META; table < KV_TABLES; table++) {
            assert_int_equal(count(&to, table), 0);
        }
        store_close(&from);
        store_close(&to);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_all_of_it_and_nothing_else),
        cmocka_unit_test(test_half_a_copy_can_be_removed),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
