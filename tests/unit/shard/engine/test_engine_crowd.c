/* A group on a lane with thousands of others, where a message queues for longer than a heartbeat's time. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "shard/engine/engine.h"
#include "tests/support/engine_cluster.h"

#define SEEDS 12
#define PATIENCE_MS 4000
#define QUEUE_MS 220 /* Of each message. */

static struct cluster_options options(uint64_t seed, unsigned delay_ms)
{
    return (struct cluster_options){.seed = seed,
                                    .nodes_count = 3,
                                    .delay_min_ms = delay_ms,
                                    .delay_max_ms = delay_ms,
                                    .may_sleep = true,
                                    .patience_ms = PATIENCE_MS};
}

/* One that has had a leader, and whose nodes have all stopped. */
static struct cluster *stopped(uint64_t seed, size_t *leader, uint64_t *term)
{
    struct cluster_options o = options(seed, 1);
    struct cluster *c = cluster_new(&o);
    group_stand(cluster_group(c, seed % 3));
    *leader = cluster_wait_leader(c, HEARTBEAT_MS);
    assert_int_equal(*leader, seed % 3);
    cluster_advance(c, ELECTION_TIMEOUT_MS);
    *term = cluster_status(c, *leader).term;
    for (size_t i = 0; i < 3; i++) {
        cluster_crash(c, i, false);
    }
    return c;
}

static void start_but(struct cluster *c, size_t missing)
{
    for (size_t i = 0; i < 3; i++) {
        assert_true(i == missing || cluster_start(c, i) == SG_OK);
    }
}

static void end(struct cluster *c)
{
    assert_null(cluster_violation(c));
    cluster_free(c);
}

static void after_a_restart_of_all_there_is_one_election(void **state)
{
    (void)state;
    for (uint64_t seed = 1; seed <= SEEDS; seed++) {
        size_t leader;
        uint64_t term;
        struct cluster *c = stopped(seed, &leader, &term);
        struct cluster_options o = options(seed, QUEUE_MS);
        cluster_set(c, &o);
        start_but(c, 3);
        assert_int_equal(cluster_wait_leader(c, 2 * HEARTBEAT_MS + 9 * QUEUE_MS), leader);
        assert_int_equal(cluster_status(c, leader).term, term + 1);
        end(c);
    }
}

static void nobody_waits_for_a_last_leader_whose_node_is_away(void **state)
{
    (void)state;
    for (uint64_t seed = 1; seed <= SEEDS; seed++) {
        size_t leader;
        uint64_t term;
        struct cluster *c = stopped(seed, &leader, &term);
        start_but(c, 3);
        cluster_advance(c, seed * HEARTBEAT_MS / SEEDS - 1);
        cluster_crash(c, leader, true);
        assert_int_not_equal(cluster_wait_leader(c, 4ull * HEARTBEAT_MS), 3);
        end(c);
    }
}

static void a_last_leader_that_is_silent_is_not_waited_for_for_ever(void **state)
{
    (void)state;
    size_t leader;
    uint64_t term;
    struct cluster *c = stopped(1, &leader, &term);
    start_but(c, 3);
    cluster_pause(c, leader, true);
    assert_int_equal(cluster_wait_leader(c, PATIENCE_MS), 3);
    assert_int_not_equal(cluster_wait_leader(c, ELECTION_TIMEOUT_MS), 3);
    end(c);
}

static void a_group_falls_asleep_though_answers_queue(void **state)
{
    (void)state;
    for (uint64_t seed = 1; seed <= SEEDS; seed++) {
        struct cluster_options o = options(seed, QUEUE_MS);
        struct cluster *c = cluster_new(&o);
        group_stand(cluster_group(c, 0));
        assert_int_equal(cluster_wait_leader(c, PATIENCE_MS), 0);
        uint64_t term = cluster_status(c, 0).term;
        cluster_advance(c, 3ull * ELECTION_TIMEOUT_MS);
        for (size_t i = 0; i < 3; i++) {
            assert_true(group_is_asleep(cluster_group(c, i)));
            assert_int_equal(cluster_status(c, i).term, term);
        }
        end(c);
    }
}

static bool is_not(void *kind, size_t from, size_t to, const struct message *m)
{
    (void)from;
    (void)to;
    return m->kind != *(const enum message_kind *)kind;
}

static void followers_that_never_agree_to_sleep_keep_their_leader(void **state)
{
    (void)state;
    enum message_kind lost = MESSAGE_SLEEP;
    struct cluster_options o = options(1, 1);
    struct cluster *c = cluster_new(&o);
    cluster_set_filter(c, is_not, &lost);
    group_stand(cluster_group(c, 0));
    assert_int_equal(cluster_wait_leader(c, HEARTBEAT_MS), 0);
    for (unsigned ms = 0; ms < 3 * PATIENCE_MS; ms++) {
        cluster_advance(c, 1);
        assert_true(ms < HEARTBEAT_MS || cluster_status(c, 1).leader == 1);
        assert_true(ms < HEARTBEAT_MS ||
                    loop_now_ms(cluster_group(c, 0)->o.loop) <
                        cluster_group(c, 0)->last_timeout_ms + ELECTION_TIMEOUT_MS - HEARTBEAT_MS);
    }
    end(c);
}

/* The nodes stop while leadership moves: the heir has voted for itself, and nobody has heard of it. */
static void an_heir_that_never_led_stands_second(void **state)
{
    (void)state;
    enum message_kind lost = MESSAGE_REQUEST_VOTE;
    struct cluster_options o = options(1, 1);
    struct cluster *c = cluster_new(&o);
    group_stand(cluster_group(c, 0));
    assert_int_equal(cluster_wait_leader(c, HEARTBEAT_MS), 0);
    cluster_advance(c, 50);
    cluster_set_filter(c, is_not, &lost);
    assert_int_equal(group_transfer(cluster_group(c, 0), 2), SG_OK);
    cluster_advance(c, 20);
    for (size_t i = 0; i < 3; i++) {
        cluster_crash(c, i, false);
    }
    lost = MESSAGE_SLEEP;
    start_but(c, 3);
    cluster_pause(c, 0, true);
    assert_int_equal(cluster_wait_leader(c, PATIENCE_MS / 3), 3);
    assert_int_equal(cluster_wait_leader(c, ELECTION_TIMEOUT_MS), 1);
    end(c);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(after_a_restart_of_all_there_is_one_election),
        cmocka_unit_test(nobody_waits_for_a_last_leader_whose_node_is_away),
        cmocka_unit_test(a_last_leader_that_is_silent_is_not_waited_for_for_ever),
        cmocka_unit_test(a_group_falls_asleep_though_answers_queue),
        cmocka_unit_test(followers_that_never_agree_to_sleep_keep_their_leader),
        cmocka_unit_test(an_heir_that_never_led_stands_second),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
