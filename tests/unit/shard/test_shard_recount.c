/* A leader counts all payments anew now and then, and people hear once when the ledger does not add up. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <string.h>

#include "shard/engine/group.h"
#include "shard/state/rows/store.h"
#include "tests/support/duty_world.h"

/* As a program would that counts wrong: rows and their checksums are sound. */
static void miscount(struct world *w, int64_t cents)
{
    struct kv_txn *txn;
    struct rows rows;
    struct digester digester;
    struct counters_row c;
    assert_int_equal(kv_begin(&w->kv, true, &txn), SG_OK);
    digester_init(&digester);
    rows_init(&rows, &w->kv, txn, w->settings->shard.routing_number.n);
    rows.digester = &digester;
    assert_int_equal(store_get_counters(&rows, &c), SG_OK);
    c.accepted_credit.n += cents;
    c.pending_credit.n += cents;
    assert_int_equal(store_put_counters(&rows, &c), SG_OK);
    /* No engine writes this row here, and a count that differs asks it whether rows are lost. */
    assert_int_equal(
        applied_row_put(
            &rows,
            &(struct applied_row){.index = w->index, .term = 1, .conf_index = 1, .conf = span_str("n1")}),
        SG_OK);
    rows_release(&rows);
    assert_int_equal(kv_commit(&w->kv, txn), SG_OK);
}

static void test_a_cent_too_many(void **state)
{
    (void)state;
    struct world *w = world_new(1);
    world_submit_samples(w, "a");
    const struct recount *recount = &world_elect(w)->duties.recount;
    world_run(w, 2 * (uint64_t)LEDGER_EVERY_MS);
    assert_int_equal(world_events(w, "alert"), 0);

    miscount(w, 1);
    world_submit_samples(w, "b");
    world_run(w, 6 * (uint64_t)LEDGER_EVERY_MS);
    assert_non_null(strstr(recount->trouble, "the counters"));
    assert_int_equal(world_events(w, "alert"), 1);

    miscount(w, -1);
    world_run(w, 2 * (uint64_t)LEDGER_EVERY_MS);
    assert_string_equal(recount->trouble, "");
    world_free(w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_a_cent_too_many)};
    logger_set_level(LOG_ERROR);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
