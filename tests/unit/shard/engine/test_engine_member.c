/* Replicas that are added, promoted, demoted and removed. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "proto/base/fault.h"
#include "shard/engine/engine.h"
#include "storage/kept.h"
#include "storage/log.h"
#include "tests/support/engine_cluster.h"

#define LIMIT_MS (5ull * ELECTION_TIMEOUT_MS)

static struct cluster *begin(size_t nodes, size_t joiners, size_t *leader)
{
    struct cluster *c = cluster_new(&(struct cluster_options){
        .seed = 5, .nodes_count = nodes, .joiners_count = joiners, .disk_max_ms = 2});
    *leader = cluster_wait_leader(c, LIMIT_MS);
    assert_int_not_equal(*leader, nodes);
    return c;
}

static void end(struct cluster *c)
{
    cluster_advance(c, 50);
    assert_null(cluster_violation(c));
    cluster_free(c);
}

static enum sg_err change(struct cluster *c, size_t leader, enum group_change what, size_t node)
{
    return group_change(cluster_group(c, leader), what, node + 1);
}

/* Asks until it is decided. */
static void must_change(struct cluster *c, size_t leader, enum group_change what, size_t node)
{
    enum sg_err err = SG_BUSY;
    for (int i = 0; i < 200 && err == SG_BUSY; i++) {
        err = change(c, leader, what, node);
        cluster_advance(c, 20);
    }
    assert_int_equal(err, SG_OK);
    assert_false(cluster_status(c, leader).is_changing);
}

static const struct group_replica *replica(const struct group_status *s, size_t node)
{
    for (size_t i = 0; i < s->replicas_count; i++) {
        if (s->replicas[i].node == node + 1) {
            return &s->replicas[i];
        }
    }
    return NULL;
}

/* A whole move: in, up, and the old one out. */
static void a_replica_moves(void **state)
{
    (void)state;
    size_t leader;
    struct cluster *c = begin(4, 1, &leader);
    size_t old = (leader + 1) % 3;
    for (int i = 0; i < 20; i++) {
        assert_true(cluster_propose(c, leader, 100));
    }
    assert_int_equal(cluster_status(c, 3).term, 0);
    must_change(c, leader, GROUP_ADD, 3);
    struct group_status s = cluster_status(c, leader);
    assert_int_equal(s.replicas_count, 4);
    assert_false(replica(&s, 3)->is_voter);
    must_change(c, leader, GROUP_PROMOTE, 3);
    must_change(c, leader, GROUP_REMOVE, old);
    s = cluster_status(c, leader);
    assert_int_equal(s.replicas_count, 3);
    assert_true(replica(&s, 3)->is_voter);
    assert_null(replica(&s, old));
    cluster_stop(c, old);
    assert_true(cluster_settle(c, LIMIT_MS));
    assert_int_equal(cluster_status(c, 3).applied_index, cluster_status(c, leader).applied_index);
    end(c);
}

/* What was added and has got nothing yet must be found again after a crash. */
static void one_that_joined_starts_again(void **state)
{
    (void)state;
    size_t leader;
    struct cluster *c = begin(4, 1, &leader);
    cluster_crash(c, 3, false);
    assert_int_equal(cluster_start(c, 3), SG_OK);
    must_change(c, leader, GROUP_ADD, 3);
    cluster_advance(c, HEARTBEAT_MS);
    cluster_crash(c, 3, false);
    assert_int_equal(cluster_start(c, 3), SG_OK);
    must_change(c, leader, GROUP_PROMOTE, 3);
    assert_true(cluster_settle(c, LIMIT_MS));
    end(c);
}

static void what_cannot_be_is_refused(void **state)
{
    (void)state;
    size_t leader;
    struct cluster *c = begin(3, 0, &leader);
    size_t a = (leader + 1) % 3;
    size_t b = (leader + 2) % 3;
    const struct {
        size_t at;
        enum group_change change;
        size_t node;
        enum sg_err err;
        const char *why;
    } rows[] = {
        {a, GROUP_REMOVE, b, SG_NOTLEADER, "only the leader changes its group"},
        {leader, GROUP_ADD, a, SG_INVALID, "it is there"},
        {leader, GROUP_ADD, (size_t)-1, SG_INVALID, "no node has the number 0"},
        {leader, GROUP_PROMOTE, a, SG_INVALID, "it is a voter"},
        {leader, GROUP_PROMOTE, 7, SG_INVALID, "nobody knows it"},
        {leader, GROUP_DEMOTE, 7, SG_INVALID, "nobody knows it"},
        {leader, GROUP_REMOVE, 7, SG_INVALID, "nobody knows it"},
        {leader, GROUP_DEMOTE, leader, SG_INVALID, "it leads"},
        {leader, GROUP_REMOVE, leader, SG_INVALID, "it leads"},
    };
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        if (change(c, rows[i].at, rows[i].change, rows[i].node) != rows[i].err) {
            fail_msg("row %zu: %s", i, rows[i].why);
        }
    }
    assert_int_equal(change(c, leader, GROUP_REMOVE, a), SG_OK);
    assert_true(cluster_status(c, leader).is_changing);
    assert_int_equal(change(c, leader, GROUP_REMOVE, b), SG_BUSY); /* One at a time. */
    cluster_advance(c, 50);
    assert_int_equal(change(c, leader, GROUP_REMOVE, b), SG_INVALID); /* G5 */
    assert_int_equal(change(c, leader, GROUP_DEMOTE, b), SG_INVALID); /* G5 */
    must_change(c, leader, GROUP_ADD, a);
    must_change(c, leader, GROUP_PROMOTE, a);
    must_change(c, leader, GROUP_DEMOTE, b);
    must_change(c, leader, GROUP_PROMOTE, b);
    assert_true(cluster_settle(c, LIMIT_MS));
    end(c);
}

/* G9: who hears nothing does not become a voter. */
static void adding_a_member_breaks_quorum(void **state)
{
    (void)state;
    size_t leader;
    struct cluster *c = begin(4, 1, &leader);
    cluster_stop(c, 3);
    must_change(c, leader, GROUP_ADD, 3);
    for (int i = 0; i < 20; i++) {
        assert_int_equal(change(c, leader, GROUP_PROMOTE, 3), SG_BUSY);
        cluster_advance(c, 500);
    }
    assert_int_equal(cluster_start(c, 3), SG_OK);
    must_change(c, leader, GROUP_PROMOTE, 3);
    end(c);
}

static void a_group_joins_once(void **state)
{
    (void)state;
    const uint64_t nodes[] = {1, 2, 3};
    struct mem_kv *disk = mem_kv_new("lane-0");
    struct kv_txn *txn;
    struct kv kv;
    mem_kv_open(disk, &kv);
    assert_int_equal(kv_begin(&kv, true, &txn), SG_OK);
    assert_int_equal(group_join(&kv, txn, 7, (struct group_floor){0}), SG_OK);
    assert_int_equal(group_join(&kv, txn, 7, (struct group_floor){0}), SG_EXISTS);
    assert_int_equal(group_bootstrap(&kv, txn, 7, nodes, 3), SG_EXISTS);
    assert_int_equal(group_bootstrap(&kv, txn, 8, nodes, 3), SG_OK);
    assert_int_equal(group_join(&kv, txn, 8, (struct group_floor){0}), SG_EXISTS);
    kv_abort(&kv, txn);
    kv_close(&kv);
    mem_kv_free(disk);
}

/* --- Towards the replicas that are wanted ------------------------------------------------- */

/* Whoever leads takes the next step, until there is none. Returns the steps that were seen, a bit each. */
static unsigned place_with(struct cluster *c, const struct group_wish *wish)
{
    unsigned seen = 0;
    for (int i = 0; i < 500; i++) {
        size_t leader = cluster_leader(c, true);
        if (leader < 4) {
            struct group_placing p = group_place(cluster_group(c, leader), wish, true);
            seen |= 1u << p.step;
            if (p.step == GROUP_IS_PLACED) {
                return seen;
            }
        }
        cluster_advance(c, 20);
    }
    return seen;
}

static unsigned place(struct cluster *c, const uint64_t *nodes, size_t nodes_count)
{
    return place_with(c, &(struct group_wish){.nodes = nodes, .voters_count = nodes_count});
}

/* Also when the leader is to go: it hands over first. */
static void a_leader_is_moved_away(void **state)
{
    (void)state;
    size_t leader;
    struct cluster *c = begin(4, 1, &leader);
    uint64_t wanted[3] = {4};
    for (size_t i = 0, n = 1; i < 3; i++) {
        if (i != leader) {
            wanted[n++] = i + 1;
        }
    }
    assert_true(cluster_propose(c, leader, 100));
    unsigned seen = place(c, wanted, 3);
    assert_true((seen >> GROUP_IS_PLACED & 1) != 0);
    assert_true((seen >> GROUP_HANDS_OVER & 1) != 0);
    size_t next = cluster_leader(c, true);
    assert_int_not_equal(next, leader);
    struct group_status s = cluster_status(c, next);
    assert_int_equal(s.replicas_count, 3);
    assert_null(replica(&s, leader));
    assert_true(replica(&s, 3)->is_voter);
    cluster_stop(c, leader);
    assert_true(cluster_settle(c, LIMIT_MS));
    end(c);
}

static bool is_no_wish_for_rows(void *arg, size_t from, size_t to, const struct message *m)
{
    (void)arg;
    (void)from;
    (void)to;
    return m->kind != MESSAGE_COMPARE || m->compare.kind != COMPARE_ROWS_WANTED;
}

static bool votes_without_rows(void)
{
    static const uint64_t all[] = {1, 2, 3, 4};
    size_t leader;
    struct cluster *c = begin(4, 1, &leader);
    cluster_set_filter(c, is_no_wish_for_rows, NULL);
    group_rows_lost(cluster_group(c, 3), "it has none yet");
    bool votes = (place(c, all, 4) >> GROUP_IS_PLACED & 1) != 0;
    assert_true(cluster_status(c, 3).is_rebuilding);
    cluster_set_filter(c, NULL, NULL);
    assert_true((place(c, all, 4) >> GROUP_IS_PLACED & 1) != 0);
    assert_true(votes || !cluster_status(c, 3).is_rebuilding);
    end(c);
    return votes;
}

/* Where nothing of the log is trimmed, a new replica has all of it long before it has rows. */
static void a_replica_votes_when_it_has_rows(void **state)
{
    (void)state;
    assert_false(votes_without_rows());
    fault_set_bugs("promoted-without-rows");
    assert_true(votes_without_rows());
    fault_set_bugs("");
}

/* An even number of voters stands no more failures than one less. */
static void who_only_listens_has_all_and_does_not_count(void **state)
{
    (void)state;
    size_t leader;
    struct cluster *c = begin(4, 1, &leader);
    uint64_t nodes[4] = {leader + 1};
    for (size_t i = 0, n = 1; i < 4; i++) {
        if (i != leader) {
            nodes[n++] = i + 1;
        }
    }
    assert_int_equal(nodes[3], 4);
    const struct group_wish three_and_one = {.nodes = nodes, .voters_count = 3, .listeners_count = 1};
    unsigned seen = place_with(c, &three_and_one);
    assert_true((seen >> GROUP_IS_PLACED & 1) != 0);
    assert_true(cluster_propose(c, leader, 100));
    assert_true(cluster_settle(c, LIMIT_MS));
    struct group_status s = cluster_status(c, leader);
    assert_int_equal(s.replicas_count, 4);
    assert_false(replica(&s, 3)->is_voter);
    assert_int_equal(replica(&s, 3)->match_index, s.last_index);
    /* A node that votes is made a listener, and the one that listened votes. */
    const uint64_t swapped = nodes[2];
    nodes[2] = nodes[3];
    nodes[3] = swapped;
    seen = place_with(c, &three_and_one);
    assert_true((seen >> GROUP_DEMOTES & 1) != 0);
    assert_true((seen >> GROUP_IS_PLACED & 1) != 0);
    s = cluster_status(c, leader);
    assert_int_equal(s.replicas_count, 4);
    assert_true(replica(&s, 3)->is_voter);
    assert_false(replica(&s, (size_t)swapped - 1)->is_voter);
    end(c);
}

/* With one of three gone for good nobody else is sent away before the new one is there. */
static void nobody_goes_before_the_next_has_come(void **state)
{
    (void)state;
    size_t leader;
    struct cluster *c = begin(4, 1, &leader);
    size_t lost = (leader + 1) % 3;
    size_t other = (leader + 2) % 3;
    const uint64_t wanted[] = {leader + 1, other + 1, 4};
    cluster_stop(c, lost);
    cluster_stop(c, 3);
    unsigned seen = place(c, wanted, 3);
    assert_int_equal(seen >> GROUP_REMOVES & 1, 0);
    assert_true((seen >> GROUP_BEGINS & 1) != 0);
    assert_int_equal(cluster_start(c, 3), SG_OK);
    seen = place(c, wanted, 3);
    assert_true((seen >> GROUP_IS_PLACED & 1) != 0);
    assert_int_equal(cluster_status(c, leader).replicas_count, 3);
    end(c);
}

/* Two would stay, and one of them died just now: a group of two that has lost one is at its end. */
static void nobody_goes_when_one_who_stays_has_died(void **state)
{
    (void)state;
    size_t leader;
    struct cluster *c = begin(3, 0, &leader);
    size_t lost = (leader + 1) % 3;
    const uint64_t wanted[] = {leader + 1, lost + 1};
    cluster_stop(c, lost);
    unsigned seen = place(c, wanted, 2);
    assert_int_equal(seen >> GROUP_REMOVES & 1, 0);
    assert_true(cluster_propose(c, cluster_leader(c, true), 100));
    assert_int_equal(cluster_start(c, lost), SG_OK);
    seen = place(c, wanted, 2);
    assert_true((seen >> GROUP_REMOVES & 1) != 0);
    assert_true((seen >> GROUP_IS_PLACED & 1) != 0);
    end(c);
}

/* Between distant places an answer takes longer than the leader waits between two looks. */
static void a_slow_answer_counts(void **state)
{
    (void)state;
    size_t leader;
    struct cluster *c = begin(3, 0, &leader);
    const uint64_t wanted[] = {leader + 1, (leader + 1) % 3 + 1};
    cluster_set(c, &(struct cluster_options){.delay_min_ms = 30, .delay_max_ms = 30, .disk_max_ms = 2});
    unsigned seen = place(c, wanted, 2);
    assert_true((seen >> GROUP_REMOVES & 1) != 0);
    assert_true((seen >> GROUP_IS_PLACED & 1) != 0);
    end(c);
}

/* The one that was to go was wanted again, and now it is to go once more: who answered then may have died since. */
static void an_old_answer_does_not_count(void **state)
{
    (void)state;
    size_t leader;
    struct cluster *c = begin(3, 0, &leader);
    size_t stays = (leader + 1) % 3;
    const uint64_t all[] = {1, 2, 3};
    const uint64_t wanted[] = {leader + 1, stays + 1};
    const struct group_wish two = {.nodes = wanted, .voters_count = 2};
    assert_int_equal(group_place(cluster_group(c, leader), &two, true).step, GROUP_KEEPS);
    cluster_advance(c, 20);
    assert_true((place(c, all, 3) >> GROUP_IS_PLACED & 1) != 0);
    cluster_advance(c, 10ull * ELECTION_TIMEOUT_MS);
    assert_int_equal(cluster_leader(c, true), leader);
    cluster_stop(c, stays);
    assert_int_equal(group_place(cluster_group(c, leader), &two, true).step, GROUP_KEEPS);
    end(c);
}

/* Of four that would stay two are down. One comes back as another one dies, which had answered long before. */
static void who_answers_late_finds_the_others_asked_again(void **state)
{
    (void)state;
    size_t leader;
    struct cluster *c = begin(5, 0, &leader);
    const size_t others[] = {(leader + 1) % 5, (leader + 2) % 5, (leader + 3) % 5};
    const uint64_t wanted[] = {leader + 1, others[0] + 1, others[1] + 1, others[2] + 1};
    const struct group_wish four = {.nodes = wanted, .voters_count = 4};
    cluster_stop(c, others[1]);
    cluster_stop(c, others[2]);
    assert_int_equal(group_place(cluster_group(c, leader), &four, true).step, GROUP_KEEPS);
    cluster_advance(c, 2ull * ELECTION_TIMEOUT_MS);
    assert_int_equal(cluster_start(c, others[1]), SG_OK);
    cluster_advance(c, 2ull * HEARTBEAT_MS);
    assert_int_equal(group_place(cluster_group(c, leader), &four, true).step, GROUP_KEEPS);
    cluster_stop(c, others[0]);
    cluster_advance(c, HEARTBEAT_MS);
    assert_int_equal(group_place(cluster_group(c, leader), &four, true).step, GROUP_KEEPS);
    assert_int_equal(cluster_leader(c, true), leader);
    end(c);
}

static void lead_instead(struct cluster *c, size_t from, size_t to)
{
    assert_int_equal(group_transfer(cluster_group(c, from), to + 1), SG_OK);
    for (int i = 0; i < 100 && cluster_leader(c, true) != to; i++) {
        cluster_advance(c, 20);
    }
    assert_int_equal(cluster_leader(c, true), to);
}

/* Who leads again has asked in another term. */
static void an_answer_counts_in_its_term(void **state)
{
    (void)state;
    size_t leader;
    struct cluster *c = begin(3, 0, &leader);
    size_t stays = (leader + 1) % 3;
    const uint64_t wanted[] = {leader + 1, stays + 1};
    const struct group_wish two = {.nodes = wanted, .voters_count = 2};
    assert_int_equal(group_place(cluster_group(c, leader), &two, true).step, GROUP_KEEPS);
    cluster_advance(c, 20);
    lead_instead(c, leader, stays);
    lead_instead(c, stays, leader);
    cluster_stop(c, stays);
    assert_int_equal(group_place(cluster_group(c, leader), &two, true).step, GROUP_KEEPS);
    end(c);
}

/* A node that was lost as soon as it was taken in says nothing any more: others that come don't wait for it. */
static void who_is_silent_keeps_nobody_out(void **state)
{
    (void)state;
    size_t leader;
    struct cluster *c = begin(5, 2, &leader);
    const uint64_t wanted[] = {1, 2, 3, 4, 5};
    cluster_stop(c, 3);
    unsigned seen = place(c, wanted, 5);
    assert_true((seen >> GROUP_BEGINS & 1) != 0);
    assert_int_equal(seen >> GROUP_IS_PLACED & 1, 0);
    struct group_status s = cluster_status(c, cluster_leader(c, true));
    assert_int_equal(s.replicas_count, 5);
    assert_true(replica(&s, 4)->is_voter);
    assert_false(replica(&s, 3)->is_voter);
    assert_int_equal(cluster_start(c, 3), SG_OK);
    seen = place(c, wanted, 5);
    assert_true((seen >> GROUP_IS_PLACED & 1) != 0);
    end(c);
}

/* It may have been one of the group before, and forgotten it: so it begins as one that lost its log. */
static void one_that_is_taken_in_has_a_floor(void **state)
{
    (void)state;
    struct mem_kv *disk = mem_kv_new("lane-0");
    struct log_hard_state hard_state;
    struct log_loss loss;
    struct kv_txn *txn;
    struct kv kv;
    mem_kv_open(disk, &kv);
    assert_int_equal(kv_begin(&kv, true, &txn), SG_OK);
    assert_int_equal(group_join(&kv, txn, 7, (struct group_floor){.index = 50, .term = 6, .leader = 2}),
                     SG_OK);
    assert_int_equal(log_hard_state_get(&kv, txn, 7, &hard_state), SG_OK);
    assert_int_equal(hard_state.term, 6);
    assert_int_equal(hard_state.voted_for, 2);
    assert_int_equal(log_loss_get(&kv, txn, 7, &loss), SG_OK);
    assert_int_equal(loss.last, 50);
    assert_int_equal(loss.term, 6);
    kv_abort(&kv, txn);
    kv_close(&kv);
    mem_kv_free(disk);
}

/* It is sent away before it has all that it may have had once. Its node keeps it for as long as it knows a leader. */
static void who_was_sent_away_forgets_its_leader(void **state)
{
    (void)state;
    size_t leader;
    struct cluster *c = begin(4, 1, &leader);
    struct kv_txn *txn;
    struct kv kv;
    cluster_stop(c, 3);
    mem_kv_open(cluster_disk(c, 3), &kv);
    assert_int_equal(kv_begin(&kv, true, &txn), SG_OK);
    assert_int_equal(log_loss_put(&kv, txn, CLUSTER_GROUP, &(struct log_loss){.last = 1000, .term = 50}),
                     SG_OK);
    assert_int_equal(kv_commit(&kv, txn), SG_OK);
    kv_close(&kv);
    assert_int_equal(cluster_start(c, 3), SG_OK);
    must_change(c, leader, GROUP_ADD, 3);
    cluster_advance(c, HEARTBEAT_MS);
    assert_int_equal(cluster_status(c, 3).leader, leader + 1);
    must_change(c, leader, GROUP_REMOVE, 3);
    cluster_advance(c, 3ull * ELECTION_TIMEOUT_MS);
    assert_int_equal(cluster_status(c, 3).leader, 0);
    end(c);
}

/* In many small jobs, between which it is a replica that has lost its log; a neighbour keeps what it has. */
static void what_is_removed_leaves_nothing(void **state)
{
    (void)state;
    const uint64_t nodes[] = {1, 2, 3};
    struct mem_kv *disk = mem_kv_new("lane-0");
    struct bytes groups = BYTES_NONE;
    struct log_loss loss;
    struct kv_txn *txn;
    struct kv kv;
    bool is_over = false;
    int jobs = 0;
    mem_kv_open(disk, &kv);
    assert_int_equal(kv_begin(&kv, true, &txn), SG_OK);
    assert_int_equal(group_bootstrap(&kv, txn, 8, nodes, 3), SG_OK);
    size_t before[KV_TABLES];
    assert_int_equal(kv_commit(&kv, txn), SG_OK);
    for (int t = 0; t < KV_TABLES; t++) {
        before[t] = mem_kv_count(disk, (enum kv_table)t);
    }
    assert_int_equal(kv_begin(&kv, true, &txn), SG_OK);
    assert_int_equal(group_bootstrap(&kv, txn, 7, nodes, 3), SG_OK);
    for (uint64_t i = 2; i <= 9; i++) {
        const struct log_entry e = {.index = i, .term = 1, .type = 1, .data = span_str("entry")};
        assert_int_equal(log_append(&kv, txn, 7, &e, 1), SG_OK);
        assert_int_equal(kept_put(&kv, txn, 7, i - 1, 0, span_str("bytes of a file"), 0), SG_OK);
    }
    while (!is_over && ++jobs < 100) {
        assert_int_equal(group_remove(&kv, txn, 7, 3, &is_over), SG_OK);
        assert_int_equal(log_loss_get(&kv, txn, 7, &loss), is_over ? SG_NOTFOUND : SG_OK);
    }
    assert_true(jobs > 3);
    assert_int_equal(kv_commit(&kv, txn), SG_OK);
    for (int t = 0; t < KV_TABLES; t++) {
        assert_int_equal(mem_kv_count(disk, (enum kv_table)t), before[t]);
    }
    assert_int_equal(kv_begin(&kv, true, &txn), SG_OK);
    assert_int_equal(log_groups(&kv, txn, &groups), SG_OK);
    assert_int_equal(groups.n, sizeof(uint64_t));
    assert_int_equal(group_remove(&kv, txn, 7, 3, &is_over), SG_OK); /* Once more: there is nothing. */
    assert_true(is_over);
    assert_int_equal(group_join(&kv, txn, 7, (struct group_floor){.index = 9, .term = 1, .leader = 1}),
                     SG_OK);
    kv_abort(&kv, txn);
    bytes_release(&groups);
    kv_close(&kv);
    mem_kv_free(disk);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_replica_moves),
        cmocka_unit_test(one_that_joined_starts_again),
        cmocka_unit_test(a_replica_votes_when_it_has_rows),
        cmocka_unit_test(what_cannot_be_is_refused),
        cmocka_unit_test(adding_a_member_breaks_quorum),
        cmocka_unit_test(a_group_joins_once),
        cmocka_unit_test(a_leader_is_moved_away),
        cmocka_unit_test(who_only_listens_has_all_and_does_not_count),
        cmocka_unit_test(nobody_goes_before_the_next_has_come),
        cmocka_unit_test(nobody_goes_when_one_who_stays_has_died),
        cmocka_unit_test(a_slow_answer_counts),
        cmocka_unit_test(an_old_answer_does_not_count),
        cmocka_unit_test(who_answers_late_finds_the_others_asked_again),
        cmocka_unit_test(an_answer_counts_in_its_term),
        cmocka_unit_test(who_is_silent_keeps_nobody_out),
        cmocka_unit_test(one_that_is_taken_in_has_a_floor),
        cmocka_unit_test(who_was_sent_away_forgets_its_leader),
        cmocka_unit_test(what_is_removed_leaves_nothing),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
