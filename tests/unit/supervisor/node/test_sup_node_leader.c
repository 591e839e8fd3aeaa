/* Whole nodes: leader transfer. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "proto/base/fault.h"
#include "proto/base/mem.h"
#include "tests/support/node_check.h"

#define CLOSE_MS 1795476600000 /* 2026-11-23 23:30 UTC: the window ND. */

static void leadership_moves_when_asked(void **state)
{
    (void)state;
    struct node_world *w = node_check_serving(2);
    for (size_t i = 0; i < 3; i++) {
        char to[4];
        (void)snprintf(to, sizeof to, "n%zu", i + 1);
        const struct reply *r =
            node_world_verb(w, 0, REQUEST_LEADER_TRANSFER, ABA_B, (const char *const[]){"to", to, NULL});
        node_check_ok(r);
        assert_true(node_check_has(r->json, "TRANSFERRED") || node_check_has(r->json, "ALREADY_LEADER"));
        assert_int_equal(node_world_leader(w, ABA_B, 100), i);
    }
    node_check_refused(
        node_world_verb(w, 0, REQUEST_LEADER_TRANSFER, ABA_B, (const char *const[]){"to", "n9", NULL}),
        SG_NOTFOUND, "node n9 not found");
    node_world_free(w);
}

static bool drop_of(void *arg, size_t from, size_t to, struct span frame)
{
    (void)to, (void)frame;
    return from != *(size_t *)arg;
}

/* A target that is silent is named as that, and one that is late is waited for. */
static void unknown_transfer_outcome(void **state)
{
    (void)state;
    struct node_world *w = node_check_serving(1);
    size_t leader = node_world_leader(w, ABA_A, 1);
    size_t late = (leader + 1) % 3;
    struct request_arg to = {span_str("to"), span_str(node_world_node(w, late)->self->name)};
    struct request r = {
        .kind = REQUEST_LEADER_TRANSFER, .routing_number = {ABA_A}, .args = &to, .args_count = 1};

    node_world_set_filter(w, drop_of, &late);
    node_world_advance(w, ELECTION_TIMEOUT_MS + 100);
    const struct reply *silent = node_world_ask(w, leader, &r, ELECTION_TIMEOUT_MS + AUDIT_WAIT_MS);
    node_check_ok(silent); /* The silent one may have led the audit trail, which the act waits for. */
    assert_true(node_check_has(silent->json, "UNREACHABLE"));

    size_t call = node_world_send(w, leader, &r);
    node_world_advance(w, ELECTION_TIMEOUT_MS / 2);
    assert_int_equal(node_world_answers(w, call), 0);
    node_world_set_filter(w, NULL, NULL);
    node_world_advance(w, ELECTION_TIMEOUT_MS);
    node_check_ok(node_world_answer(w, call));
    assert_true(node_check_has(node_world_answer(w, call)->json, "TRANSFERRED"));
    node_world_free(w);
}

static const struct reply *move_leader(struct node_world *w, size_t from, const char *force)
{
    const char *to = node_world_node(w, (from + 1) % 3)->self->name;
    return node_world_verb(w, from, REQUEST_LEADER_TRANSFER, ABA_A,
                           (const char *const[]){"to", to, force == NULL ? NULL : "force", force, NULL});
}

#define HEARD_MS (2ll * NODE_HEARTBEAT_MS) /* Then all have heard of the others' clocks. */

static void leadership_stays_near_a_cutoff(void **state)
{
    static const struct {
        const char *reason;
        int64_t before_ms; /* The window ND of 23:30 UTC. */
        const char *force, *outcome;
    } rows[] = {
        {"there is time", CUTOFF_NEAR_MS + 10000, NULL, "TRANSFERRED"},
        {"it closes soon", CUTOFF_NEAR_MS - 1, NULL, "REFUSED_NEAR_CUTOFF"},
        {"it closes now", 0, NULL, "REFUSED_NEAR_CUTOFF"},
        {"it closes soon, and it has to be", CUTOFF_NEAR_MS - 1, "true", "TRANSFERRED"},
    };
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct node_world *w = node_check_serving(1);
        print_message("%s\n", rows[i].reason);
        node_world_advance(w, 1000);
        size_t leader = node_world_leader(w, ABA_A, 1);
        node_world_set_wall(w, CLOSE_MS - rows[i].before_ms - HEARD_MS);
        node_world_advance(w, (uint64_t)HEARD_MS);
        const struct reply *r = move_leader(w, leader, rows[i].force);
        node_check_ok(r);
        assert_true(node_check_has(r->json, rows[i].outcome));
        assert_int_equal(node_check_has(r->json, "\"why\":\"window ND closes at 11:30 PM UTC, "),
                         rows[i].outcome[0] == 'R');
        node_world_free(w);
    }
}

static bool is_on_its_way(void *arg)
{
    char why[128];
    struct lane_slot *s = arg;
    return shard_is_near_cutoff(s->shard, why, sizeof why) && strstr(why, "is being uploaded") != NULL;
}

/* A large one takes minutes, and only this leader knows all its members. */
static void leadership_stays_while_a_file_is_made(void **state)
{
    (void)state;
    struct node_world *w = node_check_serving(1);
    size_t leader = node_world_leader(w, ABA_A, 1);
    struct test_loop *loop = node_world_node(w, leader)->lanes[0].loop->impl;
    node_check_ok(node_check_submit(w, leader, "a", ABA_A));
    test_loop_hold(loop, WORKER_FILE);
    node_check_ok(node_world_verb(w, leader, REQUEST_WINDOWS_CLOSE, ABA_A, NULL));
    node_world_advance(w, 1000);
    const struct reply *r = move_leader(w, leader, NULL);
    node_check_ok(r);
    assert_true(node_check_has(r->json, "\"REFUSED_NEAR_CUTOFF\""));
    assert_true(node_check_has(r->json, "the file of a closed window is being built. "));
    test_loop_release(loop, WORKER_FILE);
    node_world_advance(w, 3000);
    r = move_leader(w, leader, NULL);
    node_check_ok(r);
    assert_true(node_check_has(r->json, "\"TRANSFERRED\""));
    node_world_free(w);
}

static void leadership_stays_while_a_file_goes_to_the_bank(void **state)
{
    (void)state;
    for (size_t force = 0; force < 2; force++) {
        struct node_world *w = node_check_serving(1);
        size_t leader = node_world_leader(w, ABA_A, 1);
        node_check_ok(node_check_submit(w, leader, "a", ABA_A));
        node_check_ok(node_world_verb(w, leader, REQUEST_WINDOWS_CLOSE, ABA_A, NULL));
        assert_true(node_world_until(w, is_on_its_way, node_world_slot(w, leader, ABA_A), 1000));
        const struct reply *r = move_leader(w, leader, force ? "true" : NULL);
        node_check_ok(r);
        assert_int_equal(node_check_has(r->json, "\"REFUSED_NEAR_CUTOFF\""), !force);
        assert_int_equal(node_check_has(r->json, "file 1 is being uploaded. "), !force);
        assert_int_equal(node_check_has(r->json, "\"TRANSFERRED\""), force);
        node_world_advance(w, 3000);
        r = node_world_verb(w, leader, REQUEST_FILES_LIST, ABA_A, NULL);
        node_check_ok(r);
        assert_true(node_check_has(r->json, "\"uploaded\""));
        /* It is looked after for a day: that is no reason to stay. */
        r = move_leader(w, node_world_leader(w, ABA_A, 1), NULL);
        node_check_ok(r);
        assert_true(node_check_has(r->json, "\"TRANSFERRED\""));
        node_world_free(w);
    }
}

/* It may wait: who leads near a cut-off goes on. */
static void a_preferred_node_takes_leadership_back(void **state)
{
    static const char yaml[] =
        "endpoints:\n  bank: {kind: directory, drop_dir: in, staging_dir: staging}\n"
        "shards:\n  \"231380104\":\n    endpoint: bank\n    destination_name: BANK\n"
        "    origin: \"121042882\"\n    origin_name: ACME\n    preferred: n1\n"
        "    windows: {zone: UTC, on: every-day, at: [{name: ND, close_at: \"23:30\"}]}\n";
    (void)state;
    for (size_t near = 0; near < 2; near++) {
        struct node_world *w = node_check_formed(3, 1);
        node_check_ok(node_world_verb(w, 0, REQUEST_APPLY, 0,
                                      (const char *const[]){"yaml", yaml, "source", "t", NULL}));
        node_world_advance(w, 1000);
        assert_int_equal(node_world_leader(w, ABA_A, 1000), 0);
        node_check_ok(move_leader(w, 0, NULL));
        node_world_set_wall(w, CLOSE_MS - (near ? 20000 : 60000));
        node_world_advance(w, 9000);
        assert_int_equal(node_world_leader(w, ABA_A, 1), 1);
        node_world_advance(w, 3000);
        assert_int_equal(node_world_leader(w, ABA_A, 1), near);
        node_world_advance(w, 10000); /* The window has closed, without any file. */
        assert_int_equal(node_world_leader(w, ABA_A, 1), 0);
        node_world_free(w);
    }
}

/* Does a leader that hears nobody answer a question? */
static bool answers_alone(enum request_kind kind, uint32_t aba)
{
    struct node_world *w = node_check_serving(1);
    size_t leader = node_world_leader(w, aba == ABA_A ? ABA_A : 0, 5000);
    const struct request r = {.kind = kind, .routing_number = {aba}, .timeout_ms = 30000};
    node_world_advance(w, 2000);
    for (size_t other = 0; other < 3; other++) {
        if (other != leader) {
            node_world_cut(w, leader, other, true);
            node_world_cut(w, other, leader, true);
        }
    }
    size_t call = node_world_send(w, leader, &r);
    node_world_advance(w, HEARTBEAT_MS); /* It still takes itself for the leader. */
    bool alone = node_world_answers(w, call) > 0;
    for (size_t other = 0; other < 3; other++) {
        node_world_cut(w, leader, other, false);
        node_world_cut(w, other, leader, false);
    }
    node_world_advance(w, 15000);
    assert_int_equal(node_world_answers(w, call), 1);
    assert_int_equal(node_world_answer(w, call)->err, aba == ABA_A || aba == 0 ? SG_OK : SG_NOTFOUND);
    node_world_free(w);
    return alone;
}

/* Nor does the catalog's say that there is no such shard. */
static void no_leader_answers_alone(void **state)
{
    (void)state;
    assert_false(answers_alone(REQUEST_WINDOWS_LIST, ABA_A));
    assert_false(answers_alone(REQUEST_WINDOWS_LIST, 91000019));
    assert_false(answers_alone(REQUEST_OP_LIST, 0));
    fault_set_bugs("read-without-round");
    assert_true(answers_alone(REQUEST_WINDOWS_LIST, ABA_A));
    assert_true(answers_alone(REQUEST_WINDOWS_LIST, 91000019));
    assert_true(answers_alone(REQUEST_OP_LIST, 0));
    fault_set_bugs("");
}

static bool is_not_for(void *deaf, size_t from, size_t to, struct span frame)
{
    (void)from;
    (void)frame;
    return to != *(size_t *)deaf;
}

/* A try at the old leader fails when the new one is known already: the next try does not wait for the lane's tick. */
static void calls_follow_a_leader_at_once(void **state)
{
    (void)state;
    struct node_world *w = node_check_serving(1);
    const struct request move = {
        .kind = REQUEST_LEADER_TRANSFER, .routing_number = {ABA_A}, .timeout_ms = 5000};
    struct transfer t = node_world_transfer("a", ABA_A);
    const struct request pay = {
        .kind = REQUEST_SUBMIT, .routing_number = {ABA_A}, .transfers = &t, .transfers_count = 1};
    node_world_advance(w, 2000);
    size_t old = node_world_leader(w, ABA_A, 5000);
    size_t asked = (old + 1) % 3;
    node_world_set_filter(w, is_not_for, &old);
    size_t call = node_world_send(w, asked, &pay);
    node_world_advance(w, 10);
    node_world_set_filter(w, NULL, NULL);
    node_check_ok(node_world_ask(w, old, &move, 500));
    node_world_advance(w, 200);
    assert_null(node_world_answer(w, call));
    route_peer_down(&node_world_node(w, asked)->routes[0], old + 1);
    node_world_advance(w, 15);
    node_check_ok(node_world_answer(w, call));
    node_world_free(w);
}

/* Who has a replica and hears nobody tells what it has, if that will do. */
static void a_replica_alone_tells_of_the_past(void **state)
{
    (void)state;
    struct node_world *w = node_check_serving(1);
    size_t alone = (node_world_leader(w, ABA_A, 5000) + 1) % 3;
    struct request_arg stale = {span_str("stale"), span_str("true")};
    struct request r = {.kind = REQUEST_TRANSFERS_LIST, .routing_number = {ABA_A}, .timeout_ms = 2000};
    node_check_ok(node_check_submit(w, alone, "a", ABA_A));
    node_world_advance(w, 2000);
    node_world_kill(w, (alone + 1) % 3);
    node_world_kill(w, (alone + 2) % 3);
    node_world_advance(w, 5000);
    size_t call = node_world_send(w, alone, &r);
    r.args = &stale;
    r.args_count = 1;
    const struct reply *answer = node_world_ask(w, alone, &r, 100);
    node_check_ok(answer);
    assert_true(node_check_has(answer->json, "\"id\":\"a\""));
    r.kind = REQUEST_CANCEL; /* A change is the leader's, whatever it says. */
    size_t change = node_world_send(w, alone, &r);
    node_world_advance(w, 3000);
    assert_int_equal(node_world_answer(w, call)->err, SG_UNAVAILABLE);
    assert_int_equal(node_world_answer(w, change)->err, SG_UNAVAILABLE);
    node_world_free(w);
}

/* Who gets what a node leads as it goes down: of those that stay and can be reached, the
 * voter that is furthest. */
static void the_heir_is_who_is_furthest(void **state)
{
    static const struct {
        const char *reason;
        uint64_t unlinked, leaves, silent, heir, keyless, drained, slow;
    } rows[] = {
        {"all are there", 0, 0, 0, 3},
        {"its connection broke", 3, 0, 0, 2},
        {"it leaves itself", 0, 3, 0, 2},
        {"it says nothing", 0, 0, 3, 2},
        {"and the other leaves", 3, 2, 0, 0},
        {"it lacks the key", 0, 0, 0, 2, 3},
        {"it is drained", 0, 0, 0, 2, 0, 3},
        {"its disk is slow", 0, 0, 0, 2, 0, 0, 3},
        {"it is drained, and alone", 2, 0, 0, 3, 0, 3},
    };
    const struct founder self = {.id = 1};
    struct lead_board board = {.slow = 0};
    struct lane *l = mem_zalloc(1, sizeof *l);
    (void)state;
    l->self = &self;
    l->board = &board;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct group_status s = {.replicas_count = 4};
        for (uint64_t node = 1; node <= 4; node++) { /* Node 4 has most, and no vote. */
            s.replicas[node - 1] = (struct group_replica){.node = node,
                                                          .is_voter = node != 4,
                                                          .is_recent = node != rows[i].silent,
                                                          .match_index = 10 + node};
            l->linked[node - 1] = node != rows[i].unlinked;
            l->peer_leaves[node - 1] = node == rows[i].leaves;
        }
        l->without_key = rows[i].keyless == 0 ? 0 : 1u << (rows[i].keyless - 1);
        l->drained = rows[i].drained == 0 ? 0 : 1u << (rows[i].drained - 1);
        atomic_store(&board.slow, rows[i].slow == 0 ? 0 : 1u << (rows[i].slow - 1));
        print_message("%s\n", rows[i].reason);
        assert_int_equal(lane_heir(l, &s), rows[i].heir);
        s.replicas[1].match_index = 20; /* Node 2, now, wherever it stands. */
        if (rows[i].heir != 0 && rows[i].unlinked != 2) {
            assert_int_equal(lane_heir(l, &s), 2);
        }
    }
    mem_free(l);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(leadership_moves_when_asked),
        cmocka_unit_test(unknown_transfer_outcome),
        cmocka_unit_test(leadership_stays_near_a_cutoff),
        cmocka_unit_test(leadership_stays_while_a_file_is_made),
        cmocka_unit_test(leadership_stays_while_a_file_goes_to_the_bank),
        cmocka_unit_test(a_preferred_node_takes_leadership_back),
        cmocka_unit_test(no_leader_answers_alone),
        cmocka_unit_test(calls_follow_a_leader_at_once),
        cmocka_unit_test(a_replica_alone_tells_of_the_past),
        cmocka_unit_test(the_heir_is_who_is_furthest),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
