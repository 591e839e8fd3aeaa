/* Groups that sleep: they cost nothing, and nothing happens later than it would awake (L-6). */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "proto/base/fault.h"
#include "shard/engine/engine.h"
#include "tests/support/engine_cluster.h"

#define SEEDS 12
#define DROWSY_MS (6ull * HEARTBEAT_MS) /* From the last step to sleep, with a beat for its start. */

static const char *bug = ""; /* Planted when the group sleeps. */

static size_t asleep(struct cluster *c, size_t nodes)
{
    size_t count = 0;
    for (size_t i = 0; i < nodes; i++) {
        count += cluster_is_up(c, i) && group_is_asleep(cluster_group(c, i));
    }
    return count;
}

static struct cluster *sleeping(uint64_t seed, size_t nodes, size_t *leader)
{
    struct cluster *c = cluster_new(
        &(struct cluster_options){.seed = seed, .nodes_count = nodes, .disk_max_ms = 2, .may_sleep = true});
    *leader = cluster_wait_leader(c, 3ull * ELECTION_TIMEOUT_MS);
    assert_true(cluster_propose(c, *leader, 16));
    cluster_advance(c, DROWSY_MS + seed * 17);
    assert_int_equal(asleep(c, nodes), nodes);
    fault_set_bugs(bug);
    return c;
}

static void end(struct cluster *c)
{
    fault_set_bugs("");
    assert_null(cluster_violation(c));
    cluster_free(c);
}

static bool count_all_but_beats(void *arg, size_t from, size_t to, const struct message *m)
{
    (void)from;
    (void)to;
    *(size_t *)arg += m->kind != MESSAGE_BEAT && m->kind != MESSAGE_COMPARE;
    return true;
}

static void an_idle_group_sends_nothing_and_keeps_its_leader(void **state)
{
    (void)state;
    size_t leader;
    size_t messages = 0;
    struct cluster *c = sleeping(1, 3, &leader);
    uint64_t term = cluster_status(c, leader).term;

    cluster_set_filter(c, count_all_but_beats, &messages);
    cluster_advance(c, SLEEP_MAX_MS - 5000);
    assert_int_equal(messages, 0);
    cluster_advance(c, 10000); /* Behind everything else, it has a heartbeat now and then. */
    assert_in_range(messages, 4, 20);
    assert_int_equal(asleep(c, 3), 3);
    assert_int_equal(cluster_leader(c, true), leader);
    assert_int_equal(cluster_status(c, leader).term, term);
    end(c);
}

static void a_proposal_waits_for_nothing(void **state)
{
    (void)state;
    size_t leader;
    struct cluster *c = sleeping(2, 3, &leader);
    uint64_t term = cluster_status(c, leader).term;

    cluster_advance(c, 10ull * ELECTION_TIMEOUT_MS);
    assert_true(cluster_propose(c, leader, 16));
    cluster_advance(c, 10);
    assert_int_equal(cluster_acked(c), 2);
    cluster_advance(c, 3ull * ELECTION_TIMEOUT_MS);
    assert_int_equal(asleep(c, 3), 3);
    assert_int_equal(cluster_status(c, leader).term, term);
    end(c);
}

/* Until another one leads; limit_ms + 1: none does. */
static uint64_t until_replaced(struct cluster *c, size_t leader, uint64_t limit_ms)
{
    uint64_t ms = 0;
    for (; ms <= limit_ms && (cluster_leader(c, true) == leader || cluster_leader(c, true) == 3); ms++) {
        cluster_advance(c, 1);
    }
    return ms;
}

/* Awake, a follower stands an election timeout and a little after the last heartbeat. */
static bool is_replaced_in_time(uint64_t seed)
{
    size_t leader;
    struct cluster *c = sleeping(seed, 3, &leader);
    cluster_advance(c, 5ull * ELECTION_TIMEOUT_MS);
    cluster_pause(c, leader, true);
    uint64_t ms = until_replaced(c, leader, 3ull * ELECTION_TIMEOUT_MS);
    end(c);
    return ms >= ELECTION_TIMEOUT_MS - HEARTBEAT_MS && ms <= ELECTION_TIMEOUT_MS + HEARTBEAT_MS;
}

static void a_silent_leader_is_replaced_as_soon_as_awake(void **state)
{
    (void)state;
    for (uint64_t seed = 1; seed <= SEEDS; seed++) {
        assert_true(is_replaced_in_time(seed));
    }
}

static void a_dead_leader_is_replaced_at_once(void **state)
{
    (void)state;
    for (uint64_t seed = 1; seed <= SEEDS; seed++) {
        size_t leader;
        struct cluster *c = sleeping(seed, 3, &leader);
        cluster_crash(c, leader, true);
        assert_in_range(until_replaced(c, leader, 100), 1, 50);
        cluster_advance(c, DROWSY_MS);
        assert_int_equal(asleep(c, 3), 2); /* A node that is dead keeps no group awake. */
        end(c);
    }
}

/* Its lane beats on. */
static bool is_stopped_one_replaced(uint64_t seed)
{
    size_t leader;
    struct cluster *c = sleeping(seed, 3, &leader);
    group_stop(cluster_group(c, leader));
    bool is_replaced = until_replaced(c, leader, 3ull * ELECTION_TIMEOUT_MS) <= 3ull * ELECTION_TIMEOUT_MS;
    end(c);
    return is_replaced;
}

static void a_leader_that_stops_in_its_sleep_is_missed(void **state)
{
    (void)state;
    assert_true(is_stopped_one_replaced(3));
}

static bool steps_down_alone(uint64_t seed)
{
    size_t leader;
    struct cluster *c = sleeping(seed, 3, &leader);
    cluster_pause(c, (leader + 1) % 3, true);
    cluster_advance(c, 3ull * ELECTION_TIMEOUT_MS);
    assert_true(cluster_status(c, leader).is_ready);
    cluster_pause(c, (leader + 2) % 3, true);
    cluster_advance(c, 4ull * ELECTION_TIMEOUT_MS);
    bool leads = cluster_status(c, leader).is_leader;
    end(c);
    return !leads;
}

static void a_leader_without_a_majority_steps_down(void **state)
{
    (void)state;
    assert_true(steps_down_alone(4));
}

/* Awake, it steps down an election timeout after the last answer, and its followers stand one later. */
static void a_deaf_leader_is_replaced_as_soon_as_awake(void **state)
{
    (void)state;
    for (uint64_t seed = 1; seed <= SEEDS; seed++) {
        size_t leader;
        struct cluster *c = sleeping(seed, 3, &leader);
        cluster_advance(c, 5ull * ELECTION_TIMEOUT_MS);
        cluster_cut(c, (leader + 1) % 3, leader, true);
        cluster_cut(c, (leader + 2) % 3, leader, true);
        assert_in_range(until_replaced(c, leader, 4ull * ELECTION_TIMEOUT_MS), 1,
                        2 * ELECTION_TIMEOUT_MS + 2 * HEARTBEAT_MS);
        end(c);
    }
}

/* The answers to its heartbeat are in time, though it had given up the beats. */
static void a_leader_that_hears_again_stays(void **state)
{
    (void)state;
    size_t leader;
    struct cluster *c = sleeping(9, 3, &leader);
    uint64_t term = cluster_status(c, leader).term;
    cluster_cut(c, (leader + 1) % 3, leader, true);
    cluster_cut(c, (leader + 2) % 3, leader, true);
    while (group_is_asleep(cluster_group(c, leader))) {
        cluster_advance(c, 1);
    }
    cluster_heal(c);
    cluster_advance(c, 3ull * ELECTION_TIMEOUT_MS);
    assert_int_equal(cluster_status(c, leader).term, term);
    assert_int_equal(asleep(c, 3), 3);
    end(c);
}

static bool is_brought_level(uint64_t seed)
{
    size_t leader;
    struct cluster *c = sleeping(seed, 3, &leader);
    size_t away = (leader + 1) % 3;
    for (size_t i = 0; i < 3; i++) {
        cluster_cut(c, i, away, true);
        cluster_cut(c, away, i, true);
    }
    assert_true(cluster_propose(c, leader, 16));
    cluster_advance(c, 3ull * ELECTION_TIMEOUT_MS);
    assert_true(group_is_asleep(cluster_group(c, leader)));
    cluster_heal(c);
    bool is_level = cluster_settle(c, DROWSY_MS);
    end(c);
    return is_level;
}

static void a_replica_that_was_away_gets_what_it_missed(void **state)
{
    (void)state;
    assert_true(is_brought_level(5));
}

/* Its beats name the epoch that they did, and nobody has given it up. */
static void so_does_one_whose_connection_broke_for_a_moment(void **state)
{
    (void)state;
    size_t leader;
    struct cluster *c = sleeping(10, 3, &leader);
    size_t away = (leader + 1) % 3;
    struct dormitory *d = cluster_group(c, leader)->o.dormitory;
    cluster_advance(c, 2ull * COMPARE_EVERY_MS); /* An answer about states makes the leader look, too. */
    dormitory_link(d, away + 1, false);
    cluster_cut(c, leader, away, true);
    assert_true(cluster_propose(c, leader, 16));
    cluster_advance(c, 2ull * HEARTBEAT_MS);
    assert_true(group_is_asleep(cluster_group(c, leader)));
    cluster_heal(c);
    dormitory_link(d, away + 1, true);
    cluster_advance(c, 2ull * HEARTBEAT_MS + 10);
    assert_int_equal(cluster_status(c, away).last_index, cluster_status(c, leader).last_index);
    end(c);
}

static bool is_no_beat_of_it(void *arg, size_t from, size_t to, const struct message *m)
{
    (void)to;
    return from != *(const size_t *)arg || m->kind != MESSAGE_BEAT;
}

static bool is_no_beat_of_it_and_no_snapshot(void *arg, size_t from, size_t to, const struct message *m)
{
    return is_no_beat_of_it(arg, from, to, m) && m->kind != MESSAGE_SNAPSHOT_CHUNK;
}

/* A node whose catalog is damaged sends no beats. Its snapshot is lost, and only a clock that runs sends it again. */
static void a_replica_that_lags_and_answers_without_beats_keeps_its_leader_awake(void **state)
{
    (void)state;
    size_t leader;
    struct cluster *c = sleeping(10, 3, &leader);
    size_t silent = (leader + 1) % 3;
    cluster_crash(c, silent, true);
    while (cluster_status(c, leader).first_index < 10) {
        assert_true(cluster_propose(c, leader, 16));
        cluster_advance(c, 5);
    }
    cluster_set_filter(c, is_no_beat_of_it_and_no_snapshot, &silent);
    assert_int_equal(cluster_start(c, silent), SG_OK);
    cluster_advance(c, 3ull * ELECTION_TIMEOUT_MS);
    for (unsigned ms = 0; ms < 3 * ELECTION_TIMEOUT_MS; ms++) {
        cluster_advance(c, 1);
        assert_false(group_is_asleep(cluster_group(c, leader)));
    }
    cluster_set_filter(c, is_no_beat_of_it, &silent);
    assert_true(cluster_settle(c, SLEEP_MAX_MS / 4));
    end(c);
}

static bool is_no_heartbeat(void *arg, size_t from, size_t to, const struct message *m)
{
    (void)arg;
    (void)from;
    (void)to;
    return m->kind != MESSAGE_APPEND_ENTRIES || m->append_entries.entries_count > 0;
}

static void who_has_not_heard_of_the_commit_stays_awake(void **state)
{
    (void)state;
    size_t leader;
    struct cluster *c = sleeping(11, 3, &leader);
    cluster_advance(c, 2ull * COMPARE_EVERY_MS); /* A question tells of the commit, too. */
    cluster_set_filter(c, is_no_heartbeat, NULL);
    assert_true(cluster_propose(c, leader, 16));
    cluster_advance(c, 3ull * HEARTBEAT_MS);
    assert_int_equal(cluster_acked(c), 2);
    assert_int_equal(asleep(c, 3), 0);
    end(c);
}

struct heartbeats {
    size_t round;
    uint64_t round_ms;
    struct cluster *c;
};

static bool to_one_by_turns(void *arg, size_t from, size_t to, const struct message *m)
{
    struct heartbeats *h = arg;
    if (m->kind != MESSAGE_APPEND_ENTRIES) {
        return true;
    }
    h->round += h->round_ms != cluster_now_ms(h->c);
    h->round_ms = cluster_now_ms(h->c);
    return to == (from + 1 + h->round % 2) % 3;
}

/* Libraft has a time for each follower's heartbeat: an order may find the other follower asleep. */
static void followers_that_hear_by_turns_sleep_all_the_same(void **state)
{
    (void)state;
    size_t leader;
    struct heartbeats h = {.c = sleeping(6, 3, &leader)};
    cluster_set_filter(h.c, to_one_by_turns, &h);
    group_wake(cluster_group(h.c, leader));
    cluster_advance(h.c, DROWSY_MS);
    assert_int_equal(asleep(h.c, 3), 3);
    end(h.c);
}

/* A machine that was frozen for a moment has the beats of that time in its sockets. */
static void a_follower_that_stood_still_disturbs_nobody(void **state)
{
    (void)state;
    size_t leader;
    struct cluster *c = sleeping(7, 5, &leader);
    uint64_t term = cluster_status(c, leader).term;
    cluster_pause(c, (leader + 1) % 5, true);
    cluster_advance(c, 5ull * ELECTION_TIMEOUT_MS);
    cluster_heal(c);
    cluster_advance(c, 3ull * ELECTION_TIMEOUT_MS);
    assert_int_equal(asleep(c, 5), 5);
    assert_int_equal(cluster_status(c, leader).term, term);
    end(c);
}

/* Rows are applied in sleep, and the mark that follows is a step of libraft which no leader has caused. */
static void a_mark_in_sleep_costs_no_election(void **state)
{
    (void)state;
    struct cluster *c = cluster_new(&(struct cluster_options){
        .seed = 8, .nodes_count = 3, .disk_max_ms = 2, .has_journal = true, .may_sleep = true});
    size_t leader = cluster_wait_leader(c, 3ull * ELECTION_TIMEOUT_MS);
    uint64_t term = cluster_status(c, leader).term;
    while (cluster_status(c, leader).last_index < 2 * TRAILING_ENTRIES_MIN) {
        assert_true(cluster_propose(c, leader, 16));
        cluster_advance(c, 2);
    }
    cluster_advance(c, DROWSY_MS);
    assert_true(cluster_propose(c, leader, 16));
    cluster_advance(c, 3ull * ELECTION_TIMEOUT_MS);
    assert_int_not_equal(cluster_status(c, (leader + 1) % 3).mark_index, 0);
    assert_int_equal(cluster_status(c, leader).term, term);
    assert_int_equal(asleep(c, 3), 3);
    end(c);
}

/* Its pre-votes wake the third one, and never reach the leader. */
static void who_is_cut_from_the_leader_alone_deposes_nobody(void **state)
{
    (void)state;
    for (uint64_t seed = 1; seed <= SEEDS; seed++) {
        size_t leader;
        struct cluster *c = sleeping(seed, 3, &leader);
        uint64_t term = cluster_status(c, leader).term;
        cluster_cut(c, leader, (leader + 1) % 3, true);
        cluster_cut(c, (leader + 1) % 3, leader, true);
        cluster_advance(c, 10ull * ELECTION_TIMEOUT_MS);
        assert_int_equal(cluster_status(c, (leader + 2) % 3).term, term);
        end(c);
    }
}

static void planted_bugs_are_found(void **state)
{
    (void)state;
    static const struct {
        const char *bug;
        bool (*holds)(uint64_t seed);
    } planted[] = {
        {"woken-late", is_replaced_in_time},           {"silence-unheard", is_replaced_in_time},
        {"stopped-in-sleep", is_stopped_one_replaced}, {"minority-asleep", steps_down_alone},
        {"laggard-left-asleep", is_brought_level},
    };
    for (size_t i = 0; i < sizeof planted / sizeof planted[0]; i++) {
        bug = planted[i].bug;
        uint64_t seed = 1;
        while (seed <= SEEDS && planted[i].holds(seed)) {
            seed++;
        }
        if (seed > SEEDS) {
            fail_msg("%s is not found", planted[i].bug);
        }
    }
    bug = "";
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(an_idle_group_sends_nothing_and_keeps_its_leader),
        cmocka_unit_test(a_proposal_waits_for_nothing),
        cmocka_unit_test(a_silent_leader_is_replaced_as_soon_as_awake),
        cmocka_unit_test(a_dead_leader_is_replaced_at_once),
        cmocka_unit_test(a_leader_that_stops_in_its_sleep_is_missed),
        cmocka_unit_test(a_leader_without_a_majority_steps_down),
        cmocka_unit_test(a_deaf_leader_is_replaced_as_soon_as_awake),
        cmocka_unit_test(a_leader_that_hears_again_stays),
        cmocka_unit_test(a_replica_that_was_away_gets_what_it_missed),
        cmocka_unit_test(followers_that_hear_by_turns_sleep_all_the_same),
        cmocka_unit_test(a_follower_that_stood_still_disturbs_nobody),
        cmocka_unit_test(a_mark_in_sleep_costs_no_election),
        cmocka_unit_test(who_is_cut_from_the_leader_alone_deposes_nobody),
        cmocka_unit_test(planted_bugs_are_found),
        cmocka_unit_test(so_does_one_whose_connection_broke_for_a_moment),
        cmocka_unit_test(a_replica_that_lags_and_answers_without_beats_keeps_its_leader_awake),
        cmocka_unit_test(who_has_not_heard_of_the_commit_stays_awake),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
