/* Whole nodes: a shard gets a lane of its own, and the lane is free again. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "proto/base/fault.h"
#include "storage/log.h"
#include "storage/memory/mem_disk.h"
#include "tests/support/node_check.h"

/* Nodes of two lanes; the second one is for one shard alone. */
static struct node_world *with_own_lanes(size_t nodes)
{
    struct node_world *w = node_world_new(nodes, 2);
    node_world_set_own_lanes(w, 1);
    node_world_start_all(w);
    assert_true(node_world_formed(w, 3000));
    node_check_ok(node_world_apply(w, 0, SHARDS_AB));
    assert_int_not_equal(node_world_leader(w, ABA_A, 3000), nodes);
    assert_int_not_equal(node_world_leader(w, ABA_B, 3000), nodes);
    return w;
}

/* Of a shard that goes to such a lane for the first time, and is half there: only one of the two is its replica. */
static void the_store_knows_its_own_lanes_from_the_start(void **state)
{
    (void)state;
    struct node_world *w = with_own_lanes(3);
    struct kv *kv = node_world_node(w, 0)->lanes[0].kv;
    struct own_lanes own;
    struct kv_txn *txn;
    assert_int_equal(kv_begin(kv, false, &txn), SG_OK);
    assert_int_equal(own_lanes_get(kv, txn, &own), SG_OK);
    kv_abort(kv, txn);
    assert_true(own_lanes_counts(&own, 0, ABA_A));
    assert_false(own_lanes_counts(&own, 1, ABA_A));
    node_world_free(w);
}

static bool has_replica(struct node_world *w, size_t node)
{
    const struct lane_slot *s = node_world_slot(w, node, ABA_A);
    return s != NULL && s->stage == SLOT_HERE;
}

/* Of the nodes that hold the shard. */
static size_t follower(struct node_world *w)
{
    size_t leader = node_world_leader(w, ABA_A, 3000);
    size_t node = 0;
    while (node == leader || !has_replica(w, node)) {
        node++;
    }
    return node;
}

/* The next one may have begun before the first one's caller looks again. */
static void who_asked_hears_of_his_own_shard(void **state)
{
    (void)state;
    struct node_world *w = with_own_lanes(3);
    size_t node = follower(w);
    struct relocation *r = &node_world_node(w, node)->relocation;
    const struct request promote = {.kind = REQUEST_SHARDS_PROMOTE, .routing_number = {ABA_A}};
    node_check_ok(node_world_verb(w, node, REQUEST_SHARDS_PROMOTE, ABA_A, NULL));
    atomic_store(&r->is_on, true);
    size_t call = node_world_send(w, node, &promote);
    node_world_advance(w, 10);
    assert_int_equal(node_world_answers(w, call), 0);
    r->group = ABA_B;
    r->err = SG_REFUSED;
    atomic_store(&r->is_on, false);
    node_world_advance(w, 50);
    node_check_ok(node_world_answer(w, call));
    node_world_free(w);
}

/* A store that has no room left fails for good, and its node with it. */
static void what_has_no_room_stays_where_it_is(void **state)
{
    (void)state;
    struct node_world *w = with_own_lanes(3);
    size_t node = follower(w);
    struct mem_kv *disk = node_world_disk(w, node, 1);
    mem_kv_set_free_bytes(disk, STORE_FREE_SPACE_MIN_BYTES);
    node_check_refused(node_world_verb(w, node, REQUEST_SHARDS_PROMOTE, ABA_A, NULL), SG_REFUSED,
                       "not have enough disk space");
    assert_int_equal(node_world_node(w, node)->own_lanes.group[1], 0);
    node_world_advance(w, 3000);
    assert_non_null(node_world_slot(w, node, ABA_A)->shard);
    mem_kv_set_free_bytes(disk, 1ull << 40);
    node_check_ok(node_world_verb(w, node, REQUEST_SHARDS_PROMOTE, ABA_A, NULL));
    node_world_free(w);
}

/* The leader that gave its shard away hears nobody for a moment. */
static void the_next_leader_is_waited_for(void **state)
{
    (void)state;
    struct node_world *w = with_own_lanes(3);
    size_t node = follower(w);
    char why[256] = "";
    node_world_kill(w, (node + 1) % 3);
    node_world_kill(w, (node + 2) % 3);
    node_world_advance(w, 5000);
    struct lane *l = node_world_slot(w, node, ABA_A)->lane;
    assert_int_equal(lane_slot_quiets(l, ABA_A, false, why, sizeof why), SG_BUSY);
    assert_int_equal(lane_slot_quiets(l, ABA_A, true, why, sizeof why), SG_REFUSED);
    assert_non_null(strstr(why, "has no leader"));
    assert_true(has_replica(w, node));
    node_world_free(w);
}

/* What is left in the old lane is removed, and a question that waited for a worker would find nothing. */
static void who_reads_what_has_left_is_answered_elsewhere(void **state)
{
    (void)state;
    struct node_world *w = with_own_lanes(3);
    node_check_ok(node_check_submit(w, 0, "a", ABA_A));
    size_t node = follower(w);
    struct test_loop *loop = node_world_node(w, node)->lanes[0].loop->impl;
    const struct request all = {.kind = REQUEST_FSCK, .routing_number = {ABA_A}};
    test_loop_hold(loop, WORKER_FILE);
    size_t call = node_world_send(w, node, &all);
    node_world_advance(w, 100);
    assert_int_equal(test_loop_waiting(loop, WORKER_FILE), 1);
    node_check_ok(node_world_verb(w, node, REQUEST_SHARDS_PROMOTE, ABA_A, NULL));
    node_world_advance(w, 1000);
    test_loop_release(loop, WORKER_FILE);
    node_world_advance(w, 1000);
    const struct reply *r = node_world_answer(w, call);
    node_check_ok(r);
    assert_true(node_check_has(r->json, "rows, up to entry"));
    assert_false(node_check_has(r->json, "\"what\":\"rows, up to entry\",\"count\":0,"));
    node_world_free(w);
}

/* Whoever holds the shard no more can't be asked to take it back to the shared lanes. */
static void a_lane_is_free_when_its_replica_has_left(void **state)
{
    (void)state;
    struct node_world *w = with_own_lanes(4);
    size_t from = follower(w);
    size_t to = 0;
    while (has_replica(w, to)) {
        to++;
    }
    struct node *n = node_world_node(w, from);
    node_check_ok(node_world_verb(w, from, REQUEST_SHARDS_PROMOTE, ABA_A, NULL));
    assert_int_equal(n->own_lanes.group[1], ABA_A);
    node_world_advance(w, 5000);
    assert_int_equal(n->own_lanes.group[1], ABA_A);
    node_check_ok(node_world_verb(
        w, 0, REQUEST_REPLICA_MOVE, ABA_A,
        (const char *const[]){"from", n->self->name, "to", node_world_node(w, to)->self->name, NULL}));
    for (int i = 0; i < 120 && n->own_lanes.group[1] != 0; i++) {
        node_world_advance(w, 1000);
    }
    assert_int_equal(n->own_lanes.group[1], 0);
    assert_false(has_replica(w, from));
    node_check_ok(node_check_submit(w, from, "a", ABA_A));
    node_world_free(w);
}

/* --- More lanes by a restart --------------------------------------------------------------------- */

#define SHARDS_SIX SHARDS_AB " 091000019 021000021 026009593 011000015"
static const uint32_t six[] = {ABA_A, ABA_B, 91000019, 21000021, 26009593, 11000015};

/* Nodes of four stores, two of them shared; each shard has a payment. Node 0 is dead then. */
static struct node_world *with_two_lanes(void)
{
    struct node_world *w = node_world_new(3, 4);
    node_world_set_own_lanes(w, 2);
    node_world_start_all(w);
    assert_true(node_world_formed(w, 3000));
    node_check_ok(node_world_apply(w, 0, SHARDS_SIX));
    for (size_t i = 0; i < 6; i++) {
        assert_int_not_equal(node_world_leader(w, six[i], 3000), 3);
        node_check_ok(node_check_submit(w, 0, "paid", six[i]));
    }
    node_world_advance(w, 30);
    node_world_kill(w, 0);
    return w;
}

/* Before it hears of anybody, so nothing of it came from the others. Then the old copies go. */
static bool starts_with_all(struct node_world *w, size_t shared)
{
    bool has_all = true;
    node_world_set_own_lanes(w, 4 - shared);
    assert_int_equal(node_world_start(w, 0), SG_OK);
    node_world_cut(w, 0, 1, true);
    node_world_cut(w, 0, 2, true);
    node_world_advance(w, 300);
    for (size_t i = 0; i < 6; i++) {
        const struct lane_slot *s = node_world_slot(w, 0, six[i]);
        struct group_status status = {.last_index = 0};
        if (s != NULL && s->shard != NULL && s->lane->number == own_lanes_spread(six[i], shared)) {
            group_status(shard_group(s->shard), &status);
        }
        has_all = has_all && status.last_index >= 4 && !status.is_rebuilding && !status.stopped;
    }
    node_world_cut(w, 0, 1, false);
    node_world_cut(w, 0, 2, false);
    return has_all;
}

static size_t groups_stored(struct node_world *w)
{
    struct bytes groups = BYTES_NONE;
    for (size_t i = 0; i < 4; i++) {
        struct kv *kv = node_world_node(w, 0)->lanes[i].kv;
        struct kv_txn *txn;
        assert_int_equal(kv_begin(kv, false, &txn), SG_OK);
        assert_int_equal(log_groups(kv, txn, &groups), SG_OK);
        kv_abort(kv, txn);
    }
    size_t count = groups.n / sizeof(uint64_t);
    bytes_release(&groups);
    return count;
}

static void a_node_starts_with_more_lanes(void **state)
{
    (void)state;
    struct node_world *w = with_two_lanes();
    assert_true(starts_with_all(w, 3));
    node_world_advance(w, 8000);
    assert_int_equal(groups_stored(w), 6 + LANE_GUESTS);
    node_world_kill(w, 1); /* So that nothing goes without node 0. */
    for (size_t i = 0; i < 6; i++) {
        assert_int_not_equal(node_world_leader(w, six[i], 5000), 3);
        const struct reply *r = node_check_submit(w, 0, "paid", six[i]);
        node_check_ok(r);
        assert_int_equal(r->results[0].outcome, OUTCOME_FOLDED);
    }
    node_world_kill(w, 0);
    node_world_set_own_lanes(w, 2);
    assert_int_equal(node_world_start(w, 0), SG_REFUSED);
    assert_non_null(strstr(node_world_why(w), "can only be increased. Set lanes: 3 to start the node"));
    node_world_free(w);
}

static enum sg_err fail_a_commit(void *impl, enum mem_kv_op op)
{
    int *left = impl;
    return op == MEM_KV_COMMIT && (*left)-- <= 0 ? SG_IO : SG_OK;
}

static struct own_lanes record_of(struct node_world *w)
{
    struct kv kv;
    struct own_lanes own;
    struct kv_txn *txn = mem_kv_begin_durable(node_world_disk(w, 0, 0), &kv);
    assert_int_equal(own_lanes_get(&kv, txn, &own), SG_OK);
    kv_abort(&kv, txn);
    kv_close(&kv);
    return own;
}

/* Until it gets through. Afterwards the node goes on with the number that its directory has, and the next try must not believe
 * what this one has left. Nor must who makes the store anew from its pages believe the record of a commit that failed. */
static void more_lanes_end_at_any_commit_and_nothing_is_lost(void **state)
{
    (void)state;
    enum sg_err err = SG_IO;
    int commits = 0;
    uint64_t kept_generation = 0; /* Of the start behind the last try that changed nothing. */
    uint64_t raised_generation = UINT64_MAX;
    for (; err != SG_OK; commits++) {
        struct node_world *w = with_two_lanes();
        int left = commits;
        for (size_t i = 0; i < 4; i++) {
            mem_kv_set_fault(node_world_disk(w, 0, i), fail_a_commit, &left);
        }
        node_world_set_own_lanes(w, 1);
        err = node_world_start(w, 0);
        for (size_t i = 0; i < 4; i++) {
            mem_kv_set_fault(node_world_disk(w, 0, i), NULL, NULL);
        }
        node_world_set_own_lanes(w, 2);
        if (err == SG_OK || node_world_start(w, 0) == SG_OK) {
            node_world_kill(w, 0);
        }
        struct own_lanes own = record_of(w);
        if (own.shared == 2) {
            kept_generation = own.generation;
        } else if (own.generation < raised_generation) {
            raised_generation = own.generation;
        }
        assert_true(starts_with_all(w, 3 + (size_t)commits % 2));
        node_world_free(w);
    }
    assert_true(commits > 6);
    assert_true(kept_generation > raised_generation);
}

static void put_stale_replica(struct node_world *w, size_t lane, uint64_t group)
{
    struct kv kv;
    struct kv_txn *txn;
    mem_kv_open(node_world_disk(w, 0, lane), &kv);
    assert_int_equal(kv_begin(&kv, true, &txn), SG_OK);
    assert_int_equal(group_join(&kv, txn, group, (struct group_floor){0}), SG_OK);
    assert_int_equal(kv_commit(&kv, txn), SG_OK);
    kv_close(&kv);
}

static bool is_left_over_believed(void)
{
    struct node_world *w = with_two_lanes();
    uint64_t gone = 1000;
    while (own_lanes_spread(gone, 3) != 2) {
        gone++;
    }
    put_stale_replica(w, 2, gone);
    node_world_set_own_lanes(w, 1);
    assert_int_equal(node_world_start(w, 0), SG_OK);
    node_world_advance(w, 20);
    bool is_believed = node_world_slot(w, 0, gone) != NULL;
    node_world_free(w);
    return is_believed;
}

static void what_was_left_in_a_new_lane_does_not_count(void **state)
{
    (void)state;
    assert_false(is_left_over_believed());
    fault_set_bugs("spread-over-left-over");
    assert_true(is_left_over_believed());
    fault_set_bugs("");
}

static void more_lanes_are_refused_with_what_to_do(void **state)
{
    (void)state;
    struct node_world *w = with_two_lanes();
    mem_kv_set_free_bytes(node_world_disk(w, 0, 2), STORE_FREE_SPACE_MIN_BYTES);
    node_world_set_own_lanes(w, 1);
    assert_int_equal(node_world_start(w, 0), SG_REFUSED);
    assert_non_null(
        strstr(node_world_why(w), "not enough disk space to copy them. No data is lost. Set lanes: 2"));
    mem_kv_set_free_bytes(node_world_disk(w, 0, 2), 1ull << 40);
    assert_true(starts_with_all(w, 2));
    node_world_advance(w, 3000);
    node_check_ok(node_world_verb(w, 0, REQUEST_SHARDS_PROMOTE, ABA_A, NULL));
    node_world_kill(w, 0);
    node_world_set_own_lanes(w, 1);
    assert_int_equal(node_world_start(w, 0), SG_REFUSED);
    assert_non_null(strstr(node_world_why(w), "231380104 has a dedicated lane"));
    node_world_free(w);
}

static void more_lanes_make_up_for_none_that_is_lost(void **state)
{
    (void)state;
    struct node_world *w = with_two_lanes();
    mem_kv_wipe(node_world_disk(w, 0, 1));
    mem_disk_wipe(node_world_journal(w, 0, 1));
    node_world_set_own_lanes(w, 1);
    assert_int_equal(node_world_start(w, 0), SG_REFUSED);
    assert_non_null(strstr(node_world_why(w), "the store of lane 1 is empty"));
    node_world_free(w);
}

static void more_lanes_wait_until_no_earlier_program_can_come_back(void **state)
{
    (void)state;
    struct node_world *w = node_world_new(3, 2);
    node_world_set_own_lanes(w, 1);
    node_world_set_level(w, 1, LEVEL_MIN);
    node_world_start_all(w);
    assert_true(node_world_formed(w, 15000));
    node_world_kill(w, 0);
    node_world_set_own_lanes(w, 0);
    assert_int_equal(node_world_start(w, 0), SG_REFUSED);
    assert_non_null(strstr(node_world_why(w), "upgrade finalize"));
    node_world_free(w);
}

/* A node that never had lanes for one shard has no record, and then all that any of its stores has counts. */
static void the_old_number_is_noted_before_the_first_copy(void **state)
{
    (void)state;
    struct node_world *w = with_two_lanes();
    struct kv kv;
    struct kv_txn *txn;
    mem_kv_open(node_world_disk(w, 0, 0), &kv);
    assert_int_equal(kv_begin(&kv, true, &txn), SG_OK);
    assert_int_equal(kv_del(&kv, txn, KV_META, span_str("nown-lanes")), SG_OK);
    assert_int_equal(kv_del(&kv, txn, KV_LOG, span_str("own-lanes")), SG_OK);
    assert_int_equal(kv_commit(&kv, txn), SG_OK);
    kv_close(&kv);
    assert_int_equal(record_of(w).generation, 0);
    mem_kv_set_free_bytes(node_world_disk(w, 0, 2), STORE_FREE_SPACE_MIN_BYTES);
    node_world_set_own_lanes(w, 1);
    assert_int_equal(node_world_start(w, 0), SG_REFUSED);
    assert_int_equal(record_of(w).shared, 2);
    node_world_free(w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_store_knows_its_own_lanes_from_the_start),
        cmocka_unit_test(who_asked_hears_of_his_own_shard),
        cmocka_unit_test(what_has_no_room_stays_where_it_is),
        cmocka_unit_test(the_next_leader_is_waited_for),
        cmocka_unit_test(who_reads_what_has_left_is_answered_elsewhere),
        cmocka_unit_test(a_lane_is_free_when_its_replica_has_left),
        cmocka_unit_test(a_node_starts_with_more_lanes),
        cmocka_unit_test(more_lanes_end_at_any_commit_and_nothing_is_lost),
        cmocka_unit_test(what_was_left_in_a_new_lane_does_not_count),
        cmocka_unit_test(more_lanes_are_refused_with_what_to_do),
        cmocka_unit_test(more_lanes_make_up_for_none_that_is_lost),
        cmocka_unit_test(more_lanes_wait_until_no_earlier_program_can_come_back),
        cmocka_unit_test(the_old_number_is_noted_before_the_first_copy),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
