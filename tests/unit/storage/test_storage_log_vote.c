/* One bad record of term and vote is repaired from the other. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "storage/log.h"
#include "storage/memory/mem_kv.h"

#define GROUP 231380104u

enum damage { VALUE_FLIPPED, RECORD_GONE, BOTH_FLIPPED };

/* Return what reading term and vote gives after the damage and a start. */
static enum sg_err after_start(enum damage damage, struct log_hard_state *out)
{
    struct mem_kv *disk = mem_kv_new("test");
    struct kv kv;
    struct kv_txn *txn;
    mem_kv_open(disk, &kv);
    assert_int_equal(kv_begin(&kv, true, &txn), SG_OK);
    assert_int_equal(log_hard_state_put(&kv, txn, GROUP, (struct log_hard_state){5, 2}), SG_OK);
    assert_int_equal(log_entry_put(&kv, txn, GROUP, &(struct log_entry){1, 1, 1, span_str("entry")}), SG_OK);
    assert_int_equal(kv_commit(&kv, txn), SG_OK);
    if (damage == RECORD_GONE) {
        (void)mem_kv_vanish(disk, KV_META, 0, 1);
    } else {
        assert_true(mem_kv_flip_bit_at(disk, KV_META, 0, 60));
    }
    if (damage == BOTH_FLIPPED) {
        assert_true(mem_kv_flip_bit_at(disk, KV_LOG, 1, 60));
    }
    assert_int_equal(kv_begin(&kv, true, &txn), SG_OK);
    assert_int_equal(log_hard_state_get(&kv, txn, GROUP, out), SG_CORRUPT);
    assert_int_equal(log_hard_states_keep(&kv, txn), SG_OK);
    enum sg_err err = log_hard_state_get(&kv, txn, GROUP, out);
    kv_abort(&kv, txn);
    kv_close(&kv);
    mem_kv_free(disk);
    return err;
}

static void the_copy_repairs_the_record(void **state)
{
    (void)state;
    for (enum damage damage = VALUE_FLIPPED; damage <= RECORD_GONE; damage++) {
        struct log_hard_state hs;
        assert_int_equal(after_start(damage, &hs), SG_OK);
        assert_int_equal(hs.term, 5);
        assert_int_equal(hs.voted_for, 2);
    }
}

static void two_bad_records_stay_damage(void **state)
{
    struct log_hard_state hs;
    (void)state;
    assert_int_equal(after_start(BOTH_FLIPPED, &hs), SG_CORRUPT);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_copy_repairs_the_record),
        cmocka_unit_test(two_bad_records_stay_damage),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
