/* A replica whose journal may have lost its end takes part only after it has compared its log with the other voters'. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "proto/base/fault.h"
#include "shard/engine/engine.h"
#include "tests/support/engine_cluster.h"
#include "tests/support/engine_rig.h"

#define THREE 0x7u /* Nodes 1, 2 and 3. */

static const uint64_t threes[] = {3, 3, 3, 3};

static void mark_unverified(struct kv *kv, uint64_t group)
{
    struct kv_txn *txn;
    assert_int_equal(kv_begin(kv, true, &txn), SG_OK);
    assert_int_equal(log_unverified_put(kv, txn, group), SG_OK);
    assert_int_equal(kv_commit(kv, txn), SG_OK);
}

static bool is_stored_unverified(struct rig *r)
{
    struct kv_txn *txn;
    bool is_unverified = false;
    assert_int_equal(kv_begin(&r->kv, false, &txn), SG_OK);
    assert_int_equal(log_unverified_get(&r->kv, txn, RIG_GROUP, &is_unverified), SG_OK);
    kv_abort(&r->kv, txn);
    return is_unverified;
}

/* Its log ends with entry 1, in term 1. */
static struct rig *unverified(void)
{
    struct rig *r = rig_new(3);
    mark_unverified(&r->kv, RIG_GROUP);
    assert_int_equal(rig_open(r), SG_OK);
    rig_advance(r, 1);
    return r;
}

/* The round of the newest question. */
static uint64_t round_of(const struct rig *r)
{
    for (size_t i = r->sent_count; i-- > 0;) {
        const struct message *m = &r->sent[i].m;
        if (m->kind == MESSAGE_COMPARE && m->compare.kind == COMPARE_TAIL_QUESTION) {
            return m->compare.state;
        }
    }
    return 0;
}

/* A node in term 3 answers that its log ends at this index. */
static void answer(struct rig *r, uint64_t from, uint64_t round, uint64_t index, uint32_t voters)
{
    struct message m = {.kind = MESSAGE_COMPARE};
    m.compare = (struct message_compare){.kind = COMPARE_TAIL_ANSWER,
                                         .term = 3,
                                         .index = index,
                                         .index_term = index == 1 ? 1 : 3,
                                         .state = round,
                                         .voters = voters};
    rig_receive(r, from, &m);
    rig_run(r);
}

static void answer_round(struct rig *r, uint64_t index_of_2)
{
    uint64_t round = round_of(r);
    answer(r, 2, round, index_of_2, THREE);
    answer(r, 3, round, 1, THREE);
}

static bool grants(struct rig *r, uint64_t term, uint64_t last_index)
{
    struct message m = {.kind = MESSAGE_REQUEST_VOTE};
    m.request_vote = (struct message_request_vote){
        .version = 2, .term = term, .candidate_id = 3, .last_log_index = last_index, .last_log_term = 3};
    rig_receive(r, 3, &m);
    rig_run(r);
    const struct message *result = rig_take(r, MESSAGE_REQUEST_VOTE_RESULT);
    return result != NULL && result->request_vote_result.vote_granted;
}

static void it_takes_no_part_while_a_voter_is_missing(void **state)
{
    (void)state;
    struct rig *r = unverified();
    for (int i = 0; i < 4; i++) {
        answer(r, 3, round_of(r), 1, THREE);
        rig_advance(r, ELECTION_TIMEOUT_MS);
    }
    assert_false(grants(r, 4, 100));
    rig_append(r, 3, 3, 1, 1, 1, threes, 2); /* It may have promised a later term to node 2. */
    rig_run(r);
    assert_int_equal(rig_count_sent(r, MESSAGE_APPEND_ENTRIES_RESULT), 0);
    assert_int_equal(rig_count_sent(r, MESSAGE_REQUEST_VOTE), 0);
    rig_free(r);
}

static void it_needs_two_rounds_of_fresh_answers(void **state)
{
    (void)state;
    struct rig *r = unverified();
    uint64_t first = round_of(r);
    for (int i = 0; i < 3; i++) {
        answer(r, 2, first, 1, THREE);
        answer(r, 3, first, 1, THREE);
    }
    assert_non_null(r->group->survey);
    answer_round(r, 1);
    assert_null(r->group->survey);
    rig_free(r);
}

static void it_votes_only_for_the_newest_log(void **state)
{
    (void)state;
    fault_set_bugs("lost-tail-forgotten");
    struct rig *r = unverified();
    answer_round(r, 5);
    answer_round(r, 5);
    assert_true(grants(r, 4, 4));
    fault_set_bugs("");
    rig_free(r);

    r = unverified();
    answer_round(r, 5);
    answer_round(r, 4); /* Node 2 restarted in between. */
    assert_false(grants(r, 4, 4));
    assert_true(grants(r, 4, 5));
    rig_advance(r, 3ull * ELECTION_TIMEOUT_MS);
    assert_int_equal(rig_count_sent(r, MESSAGE_REQUEST_VOTE), 0);
    rig_free(r);
}

static void it_does_not_vote_twice_in_a_forgotten_term(void **state)
{
    (void)state;
    for (int has_bug = 0; has_bug <= 1; has_bug++) {
        fault_set_bugs(has_bug ? "lost-vote-forgotten" : "");
        struct rig *r = unverified();
        answer_round(r, 1);
        answer_round(r, 1);
        rig_close(r);
        assert_int_equal(rig_open(r), SG_OK);
        assert_int_equal(grants(r, 3, 5), has_bug);
        fault_set_bugs("");
        rig_free(r);
    }
}

static void it_is_verified_when_its_log_has_caught_up(void **state)
{
    (void)state;
    struct rig *r = unverified();
    answer_round(r, 5);
    answer_round(r, 5);
    rig_append(r, 2, 3, 1, 1, 1, threes, 3);
    rig_advance(r, 1);
    assert_true(is_stored_unverified(r));
    rig_append(r, 2, 3, 4, 3, 1, threes, 1);
    rig_advance(r, 1);
    assert_false(is_stored_unverified(r));
    rig_free(r);
}

/* Otherwise nobody would ever get its vote. */
static void a_floor_that_nobody_has_is_renewed(void **state)
{
    (void)state;
    struct rig *r = unverified();
    answer_round(r, 5);
    answer_round(r, 5);
    rig_advance(r, HEARTBEAT_MS);
    answer_round(r, 4);
    answer_round(r, 4);
    assert_true(grants(r, 4, 4));
    rig_free(r);
}

static void the_newest_log_names_the_voters(void **state)
{
    const uint32_t moved = 0xbu; /* Node 4 has replaced node 3. */
    (void)state;
    struct rig *r = unverified();
    for (int i = 0; i < 2; i++) {
        uint64_t round = round_of(r);
        answer(r, 2, round, 4, moved);
        assert_false(grants(r, 4, 100));
        answer(r, 4, round, 5, moved);
    }
    assert_false(grants(r, 4, 4));
    assert_true(grants(r, 4, 5));
    rig_free(r);
}

/* Node 3 has no replica, and says so. Node 2 names it as a voter or as a learner beside two voters. */
static bool is_verified_without_node_3(uint32_t voters)
{
    struct rig *r = unverified();
    struct rig *empty = rig_new(0);
    for (int i = 0; i < 2; i++) {
        struct message m = {.kind = MESSAGE_COMPARE, .group = RIG_GROUP};
        m.compare = (struct message_compare){.kind = COMPARE_TAIL_QUESTION, .state = round_of(r)};
        group_receive_absent(&r->kv, &empty->transport, 1, &m);
        assert_null(rig_take(empty, MESSAGE_COMPARE)); /* That store has one. */
        group_receive_absent(&empty->kv, &empty->transport, 1, &m);
        m.compare = (struct message_compare){.kind = COMPARE_TAIL_ANSWER,
                                             .term = 3,
                                             .index = 2,
                                             .index_term = 3,
                                             .state = m.compare.state,
                                             .voters = voters,
                                             .learners = THREE & ~voters};
        rig_receive(r, 2, &m);
        assert_false(grants(r, 4, 2));
        rig_receive(r, 3, rig_take(empty, MESSAGE_COMPARE));
        rig_run(r);
    }
    bool is_verified = grants(r, 4, 2);
    rig_free(empty);
    rig_free(r);
    return is_verified;
}

static void only_a_learner_may_have_no_replica(void **state)
{
    (void)state;
    assert_true(is_verified_without_node_3(0x3u));
    assert_false(is_verified_without_node_3(THREE));
}

/* As after a power failure that tore the last write of every node. */
static void a_group_of_unverified_logs_recovers(void **state)
{
    (void)state;
    for (uint64_t seed = 1; seed <= 12; seed++) {
        size_t count = seed % 3 == 0 ? 5 : 3;
        struct cluster *c = cluster_new(&(struct cluster_options){.seed = seed,
                                                                  .nodes_count = count,
                                                                  .delay_min_ms = 1,
                                                                  .delay_max_ms = 20,
                                                                  .loss_percent = 5,
                                                                  .disk_min_ms = 1,
                                                                  .disk_max_ms = 20,
                                                                  .has_journal = true,
                                                                  .may_sleep = seed % 2 == 0});
        size_t leader = cluster_wait_leader(c, 20000);
        for (int i = 0; i < 20; i++) {
            (void)cluster_propose(c, leader, 100);
            cluster_advance(c, 5);
        }
        for (size_t node = 0; node < count; node++) {
            struct kv kv;
            cluster_crash(c, node, false);
            mem_kv_open(cluster_disk(c, node), &kv);
            mark_unverified(&kv, CLUSTER_GROUP);
            mem_kv_flush(cluster_disk(c, node));
            kv_close(&kv);
        }
        for (size_t node = 0; node < count; node++) {
            assert_int_equal(cluster_wait_leader(c, 3000), count);
            assert_int_equal(cluster_start(c, node), SG_OK);
        }
        assert_true(cluster_settle(c, 20000));
        cluster_advance(c, 3000);
        for (size_t node = 0; node < count; node++) {
            assert_null(cluster_group(c, node)->survey);
        }
        assert_null(cluster_violation(c));
        cluster_free(c);
    }
}

/* As when a node that was resumed from a snapshot with memory meets evidence. */
static void a_running_leader_steps_down_to_be_verified(void **state)
{
    (void)state;
    struct cluster *c = cluster_new(&(struct cluster_options){.seed = 1, .nodes_count = 3});
    size_t leader = cluster_wait_leader(c, 20000);
    assert_true(cluster_propose(c, leader, 100));
    assert_true(cluster_settle(c, 20000));
    cluster_crash(c, (leader + 1) % 3, true);
    group_unverify(cluster_group(c, leader));
    assert_false(cluster_status(c, leader).is_leader);
    assert_int_equal(cluster_wait_leader(c, 10000), 3);
    assert_int_equal(cluster_start(c, (leader + 1) % 3), SG_OK);
    assert_true(cluster_settle(c, 20000));
    assert_false(cluster_status(c, leader).is_unverified);
    assert_null(cluster_violation(c));
    cluster_free(c);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(it_takes_no_part_while_a_voter_is_missing),
        cmocka_unit_test(it_needs_two_rounds_of_fresh_answers),
        cmocka_unit_test(it_votes_only_for_the_newest_log),
        cmocka_unit_test(it_does_not_vote_twice_in_a_forgotten_term),
        cmocka_unit_test(it_is_verified_when_its_log_has_caught_up),
        cmocka_unit_test(a_floor_that_nobody_has_is_renewed),
        cmocka_unit_test(the_newest_log_names_the_voters),
        cmocka_unit_test(only_a_learner_may_have_no_replica),
        cmocka_unit_test(a_group_of_unverified_logs_recovers),
        cmocka_unit_test(a_running_leader_steps_down_to_be_verified),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
