/* Who has a lane of its own: what a store says, also when half of it is damaged. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "storage/memory/mem_kv.h"
#include "storage/own_lanes.h"

#define HOT 231380104u
#define OTHER 121042882u

static void test_which_lane_counts(void **state)
{
    (void)state;
    const struct own_lanes nobody = {.generation = 0};
    const struct own_lanes hot = {.generation = 5, .shared = 2, .group = {[3] = HOT}};
    static const struct {
        const char *why;
        uint64_t group;
        unsigned lane;
        bool has_record, counts;
    } rows[] = {
        {"without a record every lane has its groups", HOT, 1, false, true},
        {"its own lane", HOT, 3, true, true},
        {"where it was before, something may be left", HOT, 1, true, false},
        {"where it is to go next, a copy may have begun", HOT, 2, true, false},
        {"a shared lane has the others", OTHER, 0, true, true},
        {"and no other one: it may have had them when there were fewer", OTHER, 1, true, false},
        {"what has gone back to the shared ones is left over in its own", OTHER, 2, true, false},
        {"nobody shares an own lane", OTHER, 3, true, false},
    };
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        if (own_lanes_counts(rows[i].has_record ? &hot : &nobody, rows[i].lane, rows[i].group) !=
            rows[i].counts) {
            fail_msg("%s", rows[i].why);
        }
    }
    assert_int_equal(own_lanes_find(&hot, HOT), 3);
    assert_int_equal(own_lanes_find(&hot, OTHER), 0);
}

static void put(struct kv *kv, const struct own_lanes *o)
{
    struct kv_txn *txn;
    assert_int_equal(kv_begin(kv, true, &txn), SG_OK);
    assert_int_equal(own_lanes_put(kv, txn, o), SG_OK);
    assert_int_equal(kv_commit(kv, txn), SG_OK);
}

/* One damaged or missing record must not bring a group back to where it was. */
static void test_one_of_two_records_is_enough(void **state)
{
    static const enum kv_table tables[] = {KV_META, KV_LOG};
    const struct own_lanes hot = {.generation = 1, .shared = 1, .group = {[1] = HOT}};
    (void)state;
    for (size_t i = 0; i < 2; i++) {
        struct mem_kv *disk = mem_kv_new("test");
        struct own_lanes found;
        struct kv_txn *txn;
        struct kv kv;
        mem_kv_open(disk, &kv);
        assert_int_equal(kv_begin(&kv, false, &txn), SG_OK);
        assert_int_equal(own_lanes_get(&kv, txn, &found), SG_OK);
        assert_int_equal(found.generation, 0);
        kv_abort(&kv, txn);
        put(&kv, &hot);
        assert_int_equal(kv_begin(&kv, true, &txn), SG_OK);
        assert_int_equal(kv_del(&kv, txn, tables[i], span_str(i == 0 ? "nown-lanes" : "own-lanes")), SG_OK);
        assert_int_equal(own_lanes_get(&kv, txn, &found), SG_OK);
        assert_int_equal(found.group[1], HOT);
        assert_int_equal(found.shared, 1);
        kv_abort(&kv, txn);
        kv_close(&kv);
        mem_kv_free(disk);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_which_lane_counts),
        cmocka_unit_test(test_one_of_two_records_is_enough),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
