/* Whole nodes: what each replica records about leader changes. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "proto/level.h"
#include "tests/support/node_check.h"

#define SETTLE_MS 5000 /* Longer than an election and a lazy write. */

static struct leaders stored(struct node_world *w, size_t node, size_t lane)
{
    struct kv *kv = node_world_node(w, node)->lanes[lane].kv;
    struct leaders all = {.count = 0};
    struct kv_txn *txn;
    assert_int_equal(kv_begin(kv, false, &txn), SG_OK);
    assert_int_equal(leaders_read(kv, txn, ABA_A, &all), SG_OK);
    kv_abort(kv, txn);
    return all;
}

static struct node_world *serving(uint32_t level, size_t own_lanes)
{
    struct node_world *w = node_world_new(3, 1 + own_lanes);
    node_world_set_own_lanes(w, own_lanes);
    for (size_t i = 0; i < 3; i++) {
        node_world_set_level(w, i, level);
    }
    node_world_start_all(w);
    assert_true(node_world_formed(w, 3000));
    node_check_ok(node_world_apply(w, 0, "231380104")); /* With one shard, leaders are never balanced. */
    node_world_advance(w, SETTLE_MS);
    return w;
}

/* Return the old leader. */
static size_t transfer(struct node_world *w)
{
    size_t old = node_world_leader(w, ABA_A, 3000);
    const struct reply *r = node_world_verb(w, old, REQUEST_LEADER_TRANSFER, ABA_A, NULL);
    assert_true(node_check_has(r->json, "\"TRANSFERRED\""));
    node_world_advance(w, SETTLE_MS);
    return old;
}

static void only_the_old_leader_knows_why_it_handed_over(void **state)
{
    (void)state;
    struct node_world *w = serving(0, 0);
    size_t old = transfer(w);
    for (size_t i = 0; i < 3; i++) {
        struct leader_change newest = stored(w, i, 0).changes[0];
        assert_int_equal(newest.from, old + 1);
        assert_int_equal(newest.leader, node_world_leader(w, ABA_A, 1) + 1);
        assert_int_equal(newest.cause, i == old ? LEADER_OPERATOR : LEADER_HANDOVER);
    }
    node_world_kill(w, old);
    assert_int_equal(node_world_start(w, old), SG_OK);
    node_world_advance(w, SETTLE_MS);
    assert_int_equal(stored(w, old, 0).changes[0].cause, LEADER_OPERATOR);
    node_world_free(w);
}

static bool drops_frames_of(void *silent, size_t from, size_t to, struct span frame)
{
    (void)frame;
    return from != *(size_t *)silent && to != *(size_t *)silent;
}

static void a_silent_leader_times_out_and_misses_the_election(void **state)
{
    (void)state;
    struct node_world *w = serving(0, 0);
    size_t old = node_world_leader(w, ABA_A, 1);
    node_world_set_filter(w, drops_frames_of, &old);
    node_world_advance(w, 3ull * SETTLE_MS);
    struct leader_change seen = stored(w, (old + 1) % 3, 0).changes[0];
    assert_int_equal(seen.from, old + 1);
    assert_int_equal(seen.cause, LEADER_TIMEOUT);

    node_world_set_filter(w, NULL, NULL);
    node_world_advance(w, SETTLE_MS);
    struct leader_change missed = stored(w, old, 0).changes[0];
    assert_int_equal(missed.term, seen.term);
    assert_int_equal(missed.cause, LEADER_UNKNOWN);
    node_world_free(w);
}

static void only_the_newest_changes_are_kept(void **state)
{
    (void)state;
    struct node_world *w = serving(0, 0);
    for (size_t i = 0; i < LEADERS_KEPT + 2; i++) {
        (void)transfer(w);
    }
    struct leaders all = stored(w, 0, 0);
    assert_int_equal(all.count, LEADERS_KEPT);
    for (size_t i = 0; i < all.count; i++) {
        assert_int_equal(all.changes[i].term, node_world_slot(w, 0, ABA_A)->term - i);
    }
    node_world_free(w);
}

static void released_formats_store_nothing(void **state)
{
    (void)state;
    for (uint32_t level = LEVEL_MIN; level < LEVEL_STATUS; level++) {
        struct node_world *w = serving(level, 0);
        (void)transfer(w);
        for (size_t i = 0; i < 3; i++) {
            assert_int_equal(stored(w, i, 0).count, 0);
        }
        const struct reply *r = node_world_verb(w, 0, REQUEST_SHARDS_SHOW, ABA_A, NULL);
        assert_true(node_check_has(r->json, "\"cause\":\"handover\""));
        node_world_free(w);
    }
}

static void the_history_moves_with_its_replica(void **state)
{
    (void)state;
    struct node_world *w = serving(0, 1);
    size_t old = transfer(w);
    size_t count = stored(w, old, 0).count;
    node_check_ok(node_world_verb(w, old, REQUEST_SHARDS_PROMOTE, ABA_A, NULL));
    node_world_advance(w, 3ull * SETTLE_MS);
    assert_int_equal(stored(w, old, 1).count, count);
    assert_int_equal(stored(w, old, 1).changes[0].cause, LEADER_OPERATOR);
    assert_int_equal(stored(w, old, 0).count, 0);
    node_world_free(w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_the_old_leader_knows_why_it_handed_over),
        cmocka_unit_test(a_silent_leader_times_out_and_misses_the_election),
        cmocka_unit_test(only_the_newest_changes_are_kept),
        cmocka_unit_test(released_formats_store_nothing),
        cmocka_unit_test(the_history_moves_with_its_replica),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
