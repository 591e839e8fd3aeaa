/* A log that is damaged is dropped, and this replica votes for nobody who may have less than
 * it had, until it has all of it again; term, vote and mark are written anew while they are known. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "shard/engine/engine.h"
#include "tests/support/engine_cluster.h"
#include "tests/support/engine_rig.h"

static const uint64_t ones[] = {1, 1, 1, 1, 1, 1};

static enum sg_err salvage_knowing(struct rig *r, struct group_known known)
{
    struct kv_txn *txn;
    assert_int_equal(kv_begin(&r->kv, true, &txn), SG_OK);
    enum sg_err err = group_salvage(&r->kv, txn, RIG_GROUP, &known, "a test");
    if (err == SG_OK) {
        assert_int_equal(kv_commit(&r->kv, txn), SG_OK);
    } else {
        kv_abort(&r->kv, txn);
    }
    return err;
}

static enum sg_err salvage(struct rig *r, uint64_t last)
{
    return salvage_knowing(r, (struct group_known){.last_index = last});
}

static struct log_loss loss_of(struct rig *r)
{
    struct log_loss loss = {0};
    struct kv_txn *txn;
    assert_int_equal(kv_begin(&r->kv, false, &txn), SG_OK);
    if (log_loss_get(&r->kv, txn, RIG_GROUP, &loss) != SG_OK) {
        loss = (struct log_loss){0};
    }
    kv_abort(&r->kv, txn);
    return loss;
}

static struct log_hard_state hard_state_of(struct rig *r)
{
    struct log_hard_state hs = {0, 0};
    struct kv_txn *txn;
    assert_int_equal(kv_begin(&r->kv, false, &txn), SG_OK);
    if (log_hard_state_get(&r->kv, txn, RIG_GROUP, &hs) != SG_OK) {
        hs = (struct log_hard_state){0, 0};
    }
    kv_abort(&r->kv, txn);
    return hs;
}

/* Six entries acknowledged, three of them applied; one of the log is damaged. */
static struct rig *damaged(void)
{
    struct rig *r = rig_new(3);
    assert_int_equal(rig_open(r), SG_OK);
    rig_append(r, 2, 1, 1, 1, 3, ones, 5); /* Entries 2 to 6. */
    rig_run(r);
    assert_int_equal(rig_status(r).applied_index, 3);
    rig_close(r);
    assert_true(mem_kv_flip_bit_at(r->disk, KV_LOG, 3, 13));
    assert_int_equal(rig_open(r), SG_CORRUPT);
    return r;
}

static void ask_for_vote(struct rig *r, uint64_t term, uint64_t last_index)
{
    struct message m = {.kind = MESSAGE_REQUEST_VOTE};
    m.request_vote = (struct message_request_vote){
        .version = 2, .term = term, .candidate_id = 3, .last_log_index = last_index, .last_log_term = 1};
    rig_receive(r, 3, &m);
    rig_run(r);
}

static void the_log_is_dropped_and_the_rows_stay(void **state)
{
    (void)state;
    struct rig *r = damaged();
    assert_int_equal(salvage(r, 0), SG_OK);
    assert_int_equal(rig_open(r), SG_OK);
    struct group_status s = rig_status(r);
    assert_int_equal(s.applied_index, 3);
    assert_int_equal(s.last_index, 3);
    assert_int_equal(s.term, 1);
    assert_true(s.is_rebuilding);
    assert_int_equal(loss_of(r).last, 6);
    assert_int_equal(loss_of(r).term, 1);
    rig_free(r);
}

static void it_votes_for_nobody_with_less(void **state)
{
    (void)state;
    struct rig *r = damaged();
    assert_int_equal(salvage(r, 0), SG_OK);
    assert_int_equal(rig_open(r), SG_OK);
    rig_forget_sent(r);
    ask_for_vote(r, 7, 5);
    assert_int_equal(rig_count_sent(r, MESSAGE_REQUEST_VOTE_RESULT), 0);
    assert_int_equal(rig_status(r).term, 1);
    for (int i = 0; i < 20; i++) { /* Nor does it stand itself. */
        rig_advance(r, ELECTION_TIMEOUT_MS);
        rig_run(r);
    }
    assert_int_equal(rig_count_sent(r, MESSAGE_REQUEST_VOTE), 0);
    rig_close(r); /* It is not forgotten. */
    assert_int_equal(rig_open(r), SG_OK);
    rig_forget_sent(r);
    ask_for_vote(r, 7, 5);
    assert_int_equal(rig_count_sent(r, MESSAGE_REQUEST_VOTE_RESULT), 0);
    ask_for_vote(r, 7, 6); /* Who has as much as this replica ever had. */
    const struct message *m = rig_take(r, MESSAGE_REQUEST_VOTE_RESULT);
    assert_non_null(m);
    assert_true(m->request_vote_result.vote_granted);
    assert_int_equal(hard_state_of(r).voted_for, 3);
    rig_free(r);
}

/* Rows that a leader had applied before this replica's last entry are of no use: what was
 * acknowledged behind them would be missing still. */
static void it_asks_for_all_that_it_had(void **state)
{
    (void)state;
    struct rig *r = damaged();
    assert_int_equal(salvage(r, 0), SG_OK);
    assert_int_equal(rig_open(r), SG_OK);
    rig_append(r, 2, 1, 3, 1, 3, ones, 1); /* Entry 4; the leader is known. */
    rig_run(r);
    rig_forget_sent(r);
    rig_advance(r, REBUILD_ASK_MS);
    rig_run(r);
    const struct message *m = rig_take(r, MESSAGE_COMPARE);
    assert_non_null(m);
    assert_int_equal(m->compare.kind, COMPARE_ROWS_WANTED);
    assert_int_equal(m->compare.index, 6);
    assert_false(salvage_is_whole(r->group, 5, 1));
    assert_true(salvage_is_whole(r->group, 6, 1));
    assert_true(salvage_is_whole(r->group, 4, 2)); /* A later leader had all of it. */
    rig_append(r, 2, 2, 4, 1, 4, ones, 0);         /* And its rows hold that. */
    rig_run(r);
    rig_forget_sent(r);
    rig_advance(r, REBUILD_ASK_MS);
    rig_run(r);
    m = rig_take(r, MESSAGE_COMPARE);
    assert_non_null(m);
    assert_true(m->compare.index < 6);
    rig_free(r);
}

static void an_unknown_end_counts_as_one_more(void **state)
{
    (void)state;
    struct rig *r = rig_new(3);
    assert_int_equal(rig_open(r), SG_OK);
    rig_append(r, 2, 1, 1, 1, 3, ones, 5);
    rig_run(r);
    rig_close(r);
    assert_true(mem_kv_rename(r->disk, KV_LOG, 5, 64)); /* Entry 6 stands far behind. */
    assert_int_equal(rig_open(r), SG_CORRUPT);
    assert_int_equal(salvage(r, 0), SG_OK);
    assert_true(loss_of(r).last >= 6);
    rig_free(r);
}

static void without_rows_it_joins(void **state)
{
    (void)state;
    struct rig *r = damaged();
    assert_true(mem_kv_flip_bit_at(r->disk, KV_STATE, 0, 13)); /* The applied row. */
    assert_int_equal(salvage(r, 6), SG_OK);
    assert_int_equal(rig_open(r), SG_OK);
    assert_int_equal(rig_status(r).last_index, 0);
    assert_int_equal(rig_status(r).applied_index, 0);
    assert_true(rig_status(r).is_rebuilding);
    assert_int_equal(loss_of(r).last, 6);
    rig_free(r);
}

/* Rows that were found wrong are no snapshot that a log could go on behind. */
static void wrong_rows_are_no_snapshot(void **state)
{
    (void)state;
    struct rig *r = damaged();
    struct kv_txn *txn;
    assert_int_equal(kv_begin(&r->kv, true, &txn), SG_OK);
    assert_int_equal(log_distrust_put(&r->kv, txn, RIG_GROUP, 3, span_str("a test")), SG_OK);
    assert_int_equal(kv_commit(&r->kv, txn), SG_OK);
    assert_int_equal(salvage(r, 0), SG_OK);
    assert_int_equal(rig_open(r), SG_OK);
    assert_int_equal(rig_status(r).last_index, 0);
    assert_int_equal(rig_status(r).applied_index, 0);
    rig_free(r);
}

/* What was acknowledged before the first loss still counts after the second. */
static void a_second_loss_forgets_nothing(void **state)
{
    (void)state;
    struct rig *r = damaged();
    assert_int_equal(salvage(r, 0), SG_OK);
    assert_int_equal(rig_open(r), SG_OK);
    rig_append(r, 2, 1, 3, 1, 3, ones, 1); /* Entry 4 of 6. */
    rig_run(r);
    rig_close(r);
    assert_int_equal(salvage(r, 0), SG_OK);
    assert_int_equal(loss_of(r).last, 6);
    rig_free(r);
}

/* Without the record of the first loss, only the other voters know what was acknowledged. */
static void a_damaged_record_of_the_loss_leaves_the_log_unverified(void **state)
{
    (void)state;
    struct rig *r = damaged();
    struct bytes key = BYTES_NONE;
    struct kv_txn *txn;
    bool is_unverified = false;
    assert_int_equal(salvage(r, 0), SG_OK);
    for (size_t i = 0; mem_kv_key_at(r->disk, KV_META, i, &key); i++) {
        assert_true(key.p[0] != 'l' || mem_kv_flip_bit_at(r->disk, KV_META, i, 13));
    }
    bytes_release(&key);
    assert_int_equal(rig_open(r), SG_CORRUPT);
    assert_int_equal(salvage(r, 0), SG_OK);
    assert_int_equal(kv_begin(&r->kv, false, &txn), SG_OK);
    assert_int_equal(log_unverified_get(&r->kv, txn, RIG_GROUP, &is_unverified), SG_OK);
    kv_abort(&r->kv, txn);
    assert_true(is_unverified);
    assert_int_equal(rig_open(r), SG_OK);
    rig_free(r);
}

/* A vote that can't be read is not guessed. */
static void a_lost_vote_is_a_matter_for_people(void **state)
{
    (void)state;
    struct rig *r = damaged();
    size_t n = mem_kv_count(r->disk, KV_META);
    for (size_t i = 0; i < n; i++) {
        assert_true(mem_kv_flip_bit_at(r->disk, KV_META, i, 13));
    }
    assert_int_equal(salvage(r, 0), SG_CORRUPT);
    assert_int_equal(rig_open(r), SG_CORRUPT);
    rig_free(r);
}

/* The process in which the replica ran knows its vote although the record of it is damaged, too. */
static void a_known_vote_is_written_again(void **state)
{
    (void)state;
    struct rig *r = damaged();
    size_t n = mem_kv_count(r->disk, KV_META);
    for (size_t i = 0; i < n; i++) {
        assert_true(mem_kv_flip_bit_at(r->disk, KV_META, i, 13));
    }
    assert_int_equal(salvage_knowing(r, (struct group_known){.last_index = 6, .term = 7, .voted_for = 2}),
                     SG_OK);
    assert_int_equal(hard_state_of(r).term, 7);
    assert_int_equal(hard_state_of(r).voted_for, 2);
    assert_int_equal(rig_open(r), SG_OK);
    rig_free(r);
}

static void count_rows(struct rig *r)
{
    for (int i = 0; i < 20; i++) {
        rig_advance(r, SCRUB_EVERY_MS / 10);
        rig_run(r);
    }
}

/* While it runs it is known, and is written anew. */
static void term_and_vote_are_rewritten(void **state)
{
    (void)state;
    struct rig *r = rig_new(3);
    assert_int_equal(rig_open(r), SG_OK);
    rig_append(r, 2, 1, 1, 1, 3, ones, 2);
    rig_run(r);
    rig_close(r); /* It knows no leader any more, and votes. */
    assert_int_equal(rig_open(r), SG_OK);
    ask_for_vote(r, 5, 9);
    assert_int_equal(hard_state_of(r).voted_for, 3);
    assert_true(mem_kv_flip_bit_at(r->disk, KV_META, 0, 13));
    assert_int_equal(hard_state_of(r).term, 0);
    count_rows(r);
    assert_int_equal(r->failed, SG_OK);
    assert_int_equal(hard_state_of(r).term, 5);
    assert_int_equal(hard_state_of(r).voted_for, 3);
    rig_free(r);
}

/* An entry that nobody reads is read all the same. */
static void counting_reads_the_log(void **state)
{
    (void)state;
    struct rig *r = rig_new(3);
    assert_int_equal(rig_open(r), SG_OK);
    rig_append(r, 2, 1, 1, 1, 4, ones, 3);
    rig_run(r);
    count_rows(r);
    assert_int_equal(r->failed, SG_OK);
    assert_true(mem_kv_flip_bit_at(r->disk, KV_LOG, 1, 13));
    count_rows(r);
    assert_int_equal(r->failed, SG_CORRUPT);
    rig_free(r);
}

static void a_missing_entry_is_missed(void **state)
{
    (void)state;
    struct rig *r = rig_new(3);
    assert_int_equal(rig_open(r), SG_OK);
    rig_append(r, 2, 1, 1, 1, 4, ones, 3);
    rig_run(r);
    assert_true(mem_kv_vanish(r->disk, KV_LOG, 1, 1));
    count_rows(r);
    assert_int_equal(r->failed, SG_CORRUPT);
    rig_free(r);
}

/* --- With others ---------------------------------------------------------------------- */

#define NEVER_WAS 100000 /* No log here gets that far. */

/* What is left of this node's log looks as if it had gone on to last. */
static void salvage_node(struct cluster *c, size_t node, bool has_rows, uint64_t last)
{
    struct kv kv;
    struct kv_txn *txn;
    uint64_t applied = cluster_status(c, node).applied_index;
    cluster_stop(c, node);
    mem_kv_open(cluster_disk(c, node), &kv);
    assert_int_equal(kv_begin(&kv, true, &txn), SG_OK);
    if (!has_rows) {
        assert_int_equal(log_distrust_put(&kv, txn, CLUSTER_GROUP, applied, span_str("a test")), SG_OK);
    }
    const struct group_known known = {.last_index = last};
    assert_int_equal(group_salvage(&kv, txn, CLUSTER_GROUP, &known, "a test"), SG_OK);
    assert_int_equal(kv_commit(&kv, txn), SG_OK);
    kv_close(&kv);
    assert_int_equal(cluster_start(c, node), SG_OK);
}

static struct cluster *idle_three(uint64_t seed, size_t *leader)
{
    struct cluster *c = cluster_new(&(struct cluster_options){.seed = seed, .nodes_count = 3});
    *leader = cluster_wait_leader(c, 10000);
    assert_true(cluster_propose(c, *leader, 100));
    assert_true(cluster_settle(c, 10000));
    return c;
}

/* Nobody proposes anything: only another term can end its wait, and one is enough. Who was
 * helped votes again, for the next one that waits. */
static void a_wait_for_what_never_was_ends(void **state)
{
    size_t leader;
    (void)state;
    for (uint64_t seed = 1; seed <= 4; seed++) {
        struct cluster *c = idle_three(seed, &leader);
        for (size_t i = 1; i <= 2; i++) {
            size_t now = cluster_leader(c, true);
            size_t node = i == 1 ? (leader + 1) % 3 : leader;
            uint64_t term = cluster_status(c, now).term;
            assert_int_not_equal(node, now);
            salvage_node(c, node, seed % 2 == 0, NEVER_WAS);
            assert_true(cluster_status(c, node).is_rebuilding);
            cluster_advance(c, 10000);
            assert_false(cluster_status(c, node).is_rebuilding);
            assert_true(cluster_settle(c, 1000));
            assert_int_equal(cluster_status(c, node).term, term + 1);
        }
        assert_null(cluster_violation(c));
        cluster_free(c);
    }
}

/* The first one gets its rows within the term, and nobody writes: the leader must learn of it all the
 * same, or it has nobody to whom it could pass the term that the second one waits for. */
static void who_was_helped_counts_again(void **state)
{
    size_t leader;
    (void)state;
    struct cluster *c = idle_three(6, &leader);
    size_t first = (leader + 1) % 3;
    size_t second = (leader + 2) % 3;
    cluster_advance(c, 5000); /* All have been compared: there is no other cause to ask. */
    salvage_node(c, first, false, cluster_status(c, first).last_index);
    cluster_advance(c, 10000);
    assert_false(cluster_status(c, first).is_rebuilding);
    assert_int_equal(cluster_leader(c, true), leader);
    salvage_node(c, second, true, NEVER_WAS);
    cluster_advance(c, 10000);
    assert_false(cluster_status(c, second).is_rebuilding);
    assert_null(cluster_violation(c));
    cluster_free(c);
}

/* Neither the one that is gone nor the one that may not vote can take over: who leads goes on. */
static void no_leader_gives_up_for_it_in_vain(void **state)
{
    size_t leader;
    (void)state;
    struct cluster *c = idle_three(5, &leader);
    size_t node = (leader + 1) % 3;
    size_t gone = (leader + 2) % 3;
    salvage_node(c, node, true, NEVER_WAS);
    cluster_crash(c, gone, true);
    cluster_advance(c, 3ull * ELECTION_TIMEOUT_MS); /* Until it is known to be gone. */
    for (int i = 0; i < 100; i++) {
        assert_true(cluster_propose(c, leader, 100));
        cluster_advance(c, HEARTBEAT_MS);
    }
    assert_int_equal(cluster_open_proposals(c), 0);
    assert_true(cluster_status(c, node).is_rebuilding);
    assert_int_equal(cluster_start(c, gone), SG_OK);
    cluster_advance(c, 10000);
    assert_false(cluster_status(c, node).is_rebuilding);
    assert_true(cluster_settle(c, 1000));
    assert_null(cluster_violation(c));
    cluster_free(c);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_log_is_dropped_and_the_rows_stay),
        cmocka_unit_test(it_votes_for_nobody_with_less),
        cmocka_unit_test(it_asks_for_all_that_it_had),
        cmocka_unit_test(an_unknown_end_counts_as_one_more),
        cmocka_unit_test(without_rows_it_joins),
        cmocka_unit_test(wrong_rows_are_no_snapshot),
        cmocka_unit_test(a_second_loss_forgets_nothing),
        cmocka_unit_test(a_damaged_record_of_the_loss_leaves_the_log_unverified),
        cmocka_unit_test(a_lost_vote_is_a_matter_for_people),
        cmocka_unit_test(a_known_vote_is_written_again),
        cmocka_unit_test(term_and_vote_are_rewritten),
        cmocka_unit_test(counting_reads_the_log),
        cmocka_unit_test(a_missing_entry_is_missed),
        cmocka_unit_test(a_wait_for_what_never_was_ends),
        cmocka_unit_test(who_was_helped_counts_again),
        cmocka_unit_test(no_leader_gives_up_for_it_in_vain),
    };
    hash_init();
    return cmocka_run_group_tests(tests, NULL, NULL);
}
