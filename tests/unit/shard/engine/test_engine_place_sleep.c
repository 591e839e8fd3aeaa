/* Moving replicas on a lane whose groups sleep, and which knows its connections. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "proto/base/fault.h"
#include "shard/engine/engine.h"
#include "tests/support/engine_cluster.h"

/* The learner forgets its sleeping leader, and the word that it woke is lost. It ignores the leader's questions about
 * its rows meanwhile, so it could never be promoted. */
static bool learner_finds_its_leader(void)
{
    struct cluster *c = cluster_new(
        &(struct cluster_options){.seed = 1, .nodes_count = 4, .joiners_count = 1, .may_sleep = true});
    size_t leader = cluster_wait_leader(c, 10000);
    assert_int_equal(group_change(cluster_group(c, leader), GROUP_ADD, 4), SG_OK);
    cluster_advance(c, 20ull * HEARTBEAT_MS);
    assert_true(group_is_asleep(cluster_group(c, leader)));
    cluster_cut(c, 3, leader, true);
    group_peer_lost(cluster_group(c, 3), leader + 1, false);
    cluster_advance(c, HEARTBEAT_MS / 2);
    cluster_heal(c);
    cluster_advance(c, 3ull * ELECTION_TIMEOUT_MS);
    bool is_found = cluster_status(c, 3).leader == leader + 1;
    assert_null(cluster_violation(c));
    cluster_free(c);
    return is_found;
}

static void a_learner_wakes_its_leader(void **state)
{
    (void)state;
    assert_true(learner_finds_its_leader());
    fault_set_bugs("learner-wakes-nobody");
    assert_false(learner_finds_its_leader());
    fault_set_bugs("");
}

/* One of three voters is to go. The one that is to stay answers, and then dies. */
static enum group_step step_after_death(void)
{
    struct cluster *c =
        cluster_new(&(struct cluster_options){.seed = 1, .nodes_count = 3, .may_sleep = true});
    size_t leader = cluster_wait_leader(c, 10000);
    size_t stays = (leader + 1) % 3;
    const uint64_t wanted[] = {leader + 1, stays + 1};
    const struct group_wish two = {.nodes = wanted, .voters_count = 2};
    cluster_advance(c, 20);
    assert_int_equal(group_place(cluster_group(c, leader), &two, true).step, GROUP_KEEPS);
    cluster_advance(c, 20);
    cluster_crash(c, stays, true);
    enum group_step step = group_place(cluster_group(c, leader), &two, true).step;
    cluster_free(c);
    return step;
}

static void a_voter_stays_when_another_has_just_died(void **state)
{
    (void)state;
    assert_int_equal(step_after_death(), GROUP_KEEPS);
    fault_set_bugs("dead-voter-counted");
    assert_int_equal(step_after_death(), GROUP_REMOVES);
    fault_set_bugs("");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_learner_wakes_its_leader),
        cmocka_unit_test(a_voter_stays_when_another_has_just_died),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
