/* A memtable against another ordered map, with so many keys that its tree is four levels deep. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>
#include <string.h>

#include "proto/base/hash.h"
#include "storage/memory/mem_kv.h"
#include "storage/memory/mem_tree.h"
#include "storage/memtable.h"
#include "tests/support/test_random.h"

/* Few different bytes, zeros among them: keys are prefixes of each other, and equal in their first 24 bytes. */
static struct span some_key(struct test_random *r, uint8_t key[40])
{
    size_t n = 1 + test_random_below(r, 40);
    size_t same = test_random_below(r, 2) * 22;
    for (size_t i = 0; i < n; i++) {
        key[i] = i < same ? 7 : (uint8_t)(test_random_below(r, 3) * 127);
    }
    return span_of(key, n);
}

static void same_answers(struct memtable *m, const struct mem_tree *model, struct span key)
{
    struct span found, value;
    const struct mem_cell *cell = mem_tree_find(model, key);
    assert_int_equal(memtable_get(m, KV_STATE, key, &value), cell != NULL);
    assert_true(cell == NULL || span_eq(value, mem_cell_value(cell)));
    for (int backwards = 0; backwards < 2; backwards++) {
        cell = mem_tree_seek(model, key, backwards);
        assert_int_equal(memtable_seek(m, KV_STATE, key, backwards, &found, &value), cell != NULL);
        assert_true(cell == NULL ||
                    (span_eq(found, mem_cell_key(cell)) && span_eq(value, mem_cell_value(cell))));
        assert_true(cell == NULL || (value.p == NULL) == (cell->value_n == 0));
    }
    assert_false(memtable_get(m, KV_LOG, key, &value));
}

static void like_the_model(void **state)
{
    struct test_random r = {20261225};
    struct memtable *m = memtable_new();
    struct mem_tree model = {0};
    uint8_t key[40], value[64];
    (void)state;
    for (unsigned i = 0; i < 60000; i++) {
        same_answers(m, &model, some_key(&r, key));
        struct span k = some_key(&r, key);
        struct span v = span_of(memset(value, (int)i, sizeof value), test_random_below(&r, 5) * 16);
        memtable_put(m, KV_STATE, k, v);
        mem_tree_put(&model, k, v);
    }
    assert_true(model.count > 32 * 32 * 32);
    same_answers(m, &model, span_of("\xff\xff\xff", 3));
    memtable_free(m);
    mem_tree_release(&model);
}

/* As jobs go: back and forth between some kinds of rows, in each one near the key before, up or down. */
static void neighbours_are_like_the_model(void **state)
{
    struct test_random r = {20261226};
    struct memtable *m = memtable_new();
    struct mem_tree model = {0};
    uint64_t at[4] = {1u << 20, 1u << 20, 1u << 20, 1u << 20};
    uint8_t key[17] = {0};
    (void)state;
    for (unsigned i = 0; i < 60000; i++) {
        size_t kind = test_random_below(&r, 4);
        key[8] = (uint8_t)(kind < 3 ? kind : KV_REGIONS); /* The last one shares the region of the first. */
        at[kind] += kind % 2 == 0 ? 3 : (uint64_t)-3;
        be64_put(key + 9, at[kind] + test_random_below(&r, 100) - 50);
        same_answers(m, &model, span_of(key, sizeof key));
        memtable_put(m, KV_STATE, span_of(key, sizeof key), span_of(&i, sizeof i));
        mem_tree_put(&model, span_of(key, sizeof key), span_of(&i, sizeof i));
    }
    memtable_free(m);
    mem_tree_release(&model);
}

static void all_changes_reach_the_store(void **state)
{
    struct mem_kv *disk = mem_kv_new("test");
    struct kv kv;
    struct kv_txn *txn;
    uint8_t key[8];
    (void)state;
    mem_kv_open(disk, &kv);
    for (uint64_t round = 0; round < 2; round++) { /* The second one deletes two of three. */
        struct memtable *m = memtable_new();
        for (uint64_t i = 0; i < 3000; i++) {
            be64_put(key, i * 0x9e3779b97f4a7c15ull);
            memtable_put(m, i % 2 == 0 ? KV_META : KV_STATE, span_of(key, sizeof key),
                         round == 1 && i % 3 != 0 ? SPAN_NONE : span_str("a value"));
        }
        assert_int_equal(kv_begin(&kv, true, &txn), SG_OK);
        assert_int_equal(memtable_write(m, &kv, txn), SG_OK);
        assert_int_equal(kv_commit(&kv, txn), SG_OK);
        assert_int_equal(mem_kv_count(disk, KV_META), round == 0 ? 1500 : 500);
        assert_int_equal(mem_kv_count(disk, KV_STATE), round == 0 ? 1500 : 500);
        memtable_free(m);
    }
    kv_close(&kv);
    mem_kv_free(disk);
}

int main(void)
{
    hash_init();
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(like_the_model),
        cmocka_unit_test(neighbours_are_like_the_model),
        cmocka_unit_test(all_changes_reach_the_store),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
