/* Whole nodes: drained ones lead nothing, pinned shards stay, and leaders go where they are wanted. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>

#include <cmocka.h>

#include "tests/support/node_check.h"

static const char shards[] =
    "endpoints:\n  bank: {kind: directory, drop_dir: in, staging_dir: staging}\n"
    "shards:\n"
    "  \"231380104\": {endpoint: bank, destination_name: BANK, origin: \"121042882\", origin_name: ACME, %s"
    "windows: {zone: UTC, on: every-day, at: [{name: ND, close_at: \"23:30\"}]}}\n";

/* One shard, with these settings more. */
static struct node_world *serving(const char *more)
{
    char yaml[1024];
    struct node_world *w = node_check_formed(3, 1);
    (void)snprintf(yaml, sizeof yaml, shards, more);
    node_check_ok(
        node_world_verb(w, 0, REQUEST_APPLY, 0, (const char *const[]){"yaml", yaml, "source", "t", NULL}));
    assert_true(node_world_leader(w, ABA_A, 5000) < 3);
    node_world_advance(w, 1000);
    return w;
}

/* On the old disk, and with a clock that is right. */
static void restart(struct node_world *w, size_t node)
{
    int64_t now_ms = loop_wall_ms(node_world_node(w, (node + 1) % 3)->lanes[0].loop);
    assert_int_equal(node_world_start(w, node), SG_OK);
    node_world_set_wall(w, now_ms);
}

static const char *name_of(struct node_world *w, size_t node)
{
    return node_world_node(w, node)->self->name;
}

static const struct reply *drain(struct node_world *w, size_t node, const char *ttl_ms)
{
    return node_world_verb(
        w, (node + 1) % 3, REQUEST_DRAIN, 0,
        (const char *const[]){"node", name_of(w, node), "reason", "new kernel", "ttl_ms", ttl_ms, NULL});
}

/* The shard, the catalog and the audit trail. */
static bool leads_nothing(struct node_world *w, size_t node)
{
    const struct reply *r = node_world_verb(w, node, REQUEST_LEADERS, 0, NULL);
    node_check_ok(r);
    return node_check_has(r->json, "\"leads\":[]");
}

static void a_drained_node_leads_nothing(void **state)
{
    (void)state;
    struct node_world *w = serving("preferred: n1, ");
    const size_t node = 0;
    assert_int_equal(node_world_leader(w, ABA_A, 1), node);
    assert_true(node_check_has(node_world_verb(w, node, REQUEST_PING, 0, NULL)->json, "\"up\":true"));
    node_check_ok(drain(w, node, "60000"));
    node_world_advance(w, 1000);
    assert_true(leads_nothing(w, node));
    const struct reply *r = node_world_verb(w, node, REQUEST_PING, 0, NULL);
    assert_true(node_check_has(r->json, "\"up\":false") && node_check_has(r->json, "by local: new kernel\""));
    r = node_world_verb(w, 1, REQUEST_STATUS, 0, NULL);
    assert_true(node_check_has(r->json, "\"kind\":\"drain\",\"subject\":\"n1\""));
    r = node_world_verb(w, 1, REQUEST_LEADER_TRANSFER, ABA_A, (const char *const[]){"to", "n1", NULL});
    assert_true(node_check_has(r->json, "REFUSED_DRAINED"));
    node_world_advance(w, 30000); /* Preferred, and for long. */
    assert_true(leads_nothing(w, node));
    /* Whoever dies, it does not stand first. */
    size_t leader = node_world_leader(w, ABA_A, 1);
    node_world_kill(w, leader);
    node_world_advance(w, 3000);
    assert_int_equal(node_world_leader(w, ABA_A, 1), 3 - leader);
    restart(w, leader);
    /* It ends by itself, and the preferred node gets its shard back. */
    node_world_advance(w, 45000);
    assert_true(node_check_has(node_world_verb(w, node, REQUEST_PING, 0, NULL)->json, "\"up\":true"));
    assert_int_equal(node_world_leader(w, ABA_A, 1), node);
    node_world_free(w);
}

/* Also what is made meanwhile. */
static void a_new_shard_is_not_led_by_a_drained_node(void **state)
{
    char yaml[1024];
    (void)state;
    struct node_world *w = node_check_formed(3, 1);
    (void)snprintf(yaml, sizeof yaml, shards, "preferred: n1, ");
    node_check_ok(drain(w, 0, "600000"));
    node_world_advance(w, 1000);
    node_check_ok(
        node_world_verb(w, 0, REQUEST_APPLY, 0, (const char *const[]){"yaml", yaml, "source", "t", NULL}));
    for (size_t i = 0; i < 1000; i++) {
        node_world_advance(w, 1);
        assert_int_not_equal(node_world_leader(w, ABA_A, 1), 0);
    }
    assert_true(node_world_leader(w, ABA_A, 5000) < 3);
    node_world_free(w);
}

static void somebody_must_be_left_to_lead(void **state)
{
    (void)state;
    struct node_world *w = serving("replicas: [n1, n2], ");
    node_check_refused(drain(w, 0, "0"), SG_INVALID, "ttl: ");
    node_check_refused(
        node_world_verb(w, 0, REQUEST_DRAIN, 0, (const char *const[]){"node", "n9", "reason", "test", NULL}),
        SG_NOTFOUND, "there is no node n9");
    node_check_refused(node_world_verb(w, 0, REQUEST_DRAIN, 0, (const char *const[]){"node", "n1", NULL}),
                       SG_INVALID, "needs a reason");
    node_check_ok(drain(w, 0, "600000"));
    node_check_refused(drain(w, 1, "600000"), SG_REFUSED,
                       "all replicas of shard 231380104 would be on drained nodes");
    node_check_ok(drain(w, 2, "600000"));
    node_check_refused(drain(w, 1, "600000"), SG_REFUSED, "all other nodes are drained");
    node_check_ok(node_world_verb(w, 0, REQUEST_UNDRAIN, 0, (const char *const[]){"node", "n1", NULL}));
    const struct reply *r =
        node_world_verb(w, 0, REQUEST_UNDRAIN, 0, (const char *const[]){"node", "n1", NULL});
    node_check_ok(r);
    assert_true(node_check_has(r->json, "\"applied\":false"));
    node_world_free(w);
}

/* The catalog does not go to another drained node, and it is not said to be on its way. */
static void drain_that_leaves_leaders(void **state)
{
    (void)state;
    struct node_world *w = serving("");
    size_t leader = node_world_leader(w, 0, 1000);
    const struct reply *r = node_world_verb(w, leader, REQUEST_LEADERS, 0, NULL);
    assert_true(node_check_has(r->json, "\"group\":\"catalog\",\"stays\":\"\""));
    node_check_ok(drain(w, (leader + 1) % 3, "600000"));
    node_world_kill(w, (leader + 2) % 3);
    node_world_advance(w, 3000);
    assert_int_equal(node_world_leader(w, 0, 1), leader);
    node_check_ok(drain(w, leader, "600000"));
    node_world_advance(w, 2000);
    r = node_world_verb(w, leader, REQUEST_LEADERS, 0, NULL);
    assert_true(node_check_has(r->json, "\"group\":\"catalog\",\"stays\":\"no other node can take over"));
    node_world_free(w);
}

/* Whoever is nearest at hand: not a drained node. */
static void leadership_goes_to_no_drained_node_for_want_of_another(void **state)
{
    (void)state;
    struct node_world *w = serving("");
    size_t leader = node_world_leader(w, ABA_A, 1);
    node_check_ok(drain(w, (leader + 1) % 3, "600000"));
    node_world_kill(w, (leader + 2) % 3);
    node_world_advance(w, 3000);
    uint64_t term = node_world_slot(w, leader, ABA_A)->term;
    const struct reply *r = node_world_verb(w, leader, REQUEST_LEADER_TRANSFER, ABA_A, NULL);
    node_check_ok(r);
    assert_true(node_check_has(r->json, "\"REFUSED_DRAINED\""));
    assert_int_equal(node_world_slot(w, leader, ABA_A)->term, term);
    node_world_free(w);
}

/* It waits for a cut-off and says so, unless it is forced. */
#define CLOSE_MS 1795476600000 /* 2026-11-23 23:30 UTC: the window ND. */
static void a_drain_waits_for_a_cutoff(void **state)
{
    (void)state;
    struct node_world *w = serving("");
    size_t leader = node_world_leader(w, ABA_A, 1);
    node_world_set_wall(w, CLOSE_MS - 20000);
    node_world_advance(w, 1000);
    node_check_ok(drain(w, leader, "600000"));
    node_world_advance(w, 2000);
    const struct reply *r = node_world_verb(w, leader, REQUEST_LEADERS, 0, NULL);
    assert_true(node_check_has(r->json, "\"stays\":\"window ND closes at 11:30 PM UTC, in "));
    node_check_ok(node_world_verb(
        w, leader, REQUEST_DRAIN, 0,
        (const char *const[]){"node", name_of(w, leader), "reason", "now", "force", "true", NULL}));
    node_world_advance(w, 1000);
    assert_true(leads_nothing(w, leader));
    node_world_free(w);
}

/* Who can't send from here needs nobody who can. */
static void a_drain_waits_for_no_bank_that_is_down(void **state)
{
    (void)state;
    struct node_world *w = serving("");
    size_t leader = node_world_leader(w, ABA_A, 1);
    const struct lane_slot *s = node_world_slot(w, leader, ABA_A);
    uint64_t next = (leader + 1) % 3 + 1;
    for (size_t i = 0; i < 3; i++) {
        node_world_lose_bank(w, i, true);
    }
    node_world_advance(w, 20000);
    assert_int_equal(node_world_leader(w, ABA_A, 1), leader);
    assert_false(lane_may_lead(s, next, loop_now_ms(s->lane->loop)));
    assert_true(lane_may_relieve(s, next, loop_now_ms(s->lane->loop)));
    node_world_lose_bank(w, leader, false);
    node_world_advance(w, 5000);
    assert_false(lane_may_relieve(s, next, loop_now_ms(s->lane->loop)));
    node_world_free(w);
}

static void a_pinned_shard_stays(void **state)
{
    (void)state;
    struct node_world *w = serving("preferred: n1, ");
    node_check_ok(
        node_world_verb(w, 0, REQUEST_SHARDS_PIN, ABA_A,
                        (const char *const[]){"to", "n2", "reason", "test", "ttl_ms", "60000", NULL}));
    node_world_advance(w, 4000);
    assert_int_equal(node_world_leader(w, ABA_A, 1), 1);
    const struct reply *r =
        node_world_verb(w, 0, REQUEST_LEADER_TRANSFER, ABA_A, (const char *const[]){"to", "n3", NULL});
    assert_true(node_check_has(r->json, "REFUSED_PINNED"));
    node_world_advance(w, 30000);
    assert_int_equal(node_world_leader(w, ABA_A, 1), 1);
    /* While its node is away others lead; back, it has its shard soon. */
    node_world_kill(w, 1);
    node_world_advance(w, 3000);
    assert_int_not_equal(node_world_leader(w, ABA_A, 1000), 1);
    restart(w, 1);
    node_world_advance(w, 6000);
    assert_int_equal(node_world_leader(w, ABA_A, 1), 1);
    node_check_ok(node_world_verb(w, 0, REQUEST_SHARDS_UNPIN, ABA_A, NULL));
    node_world_advance(w, 40000);
    assert_int_equal(node_world_leader(w, ABA_A, 1), 0);
    node_check_refused(node_world_verb(w, 0, REQUEST_SHARDS_PIN, ABA_A,
                                       (const char *const[]){"to", "n9", "reason", "test", NULL}),
                       SG_NOTFOUND, "there is no node n9");
    node_world_free(w);
}

/* Else the shard would wait for that node, and be kept from all others, until the pin ends. */
static void a_pin_to_who_lost_his_replica_counts_for_nothing(void **state)
{
    (void)state;
    struct node_world *w = serving("");
    node_check_ok(node_world_verb(w, 0, REQUEST_SHARDS_PIN, ABA_A,
                                  (const char *const[]){"to", "n1", "reason", "test", NULL}));
    node_world_advance(w, 1000);
    assert_int_equal(node_world_slot(w, 1, ABA_A)->pinned, 1);
    node_check_ok(node_world_verb(w, 0, REQUEST_REPLICA_REMOVE, ABA_A,
                                  (const char *const[]){"from", "n1", "force", "true", NULL}));
    node_world_advance(w, 1000);
    assert_int_equal(node_world_slot(w, 1, ABA_A)->pinned, 0);
    assert_int_equal(node_world_slot(w, 2, ABA_A)->pinned, 0);
    node_world_free(w);
}

/* It would hand leadership over at once, and get it back as often. */
static void who_loses_his_replica_is_given_nothing(void **state)
{
    (void)state;
    struct node_world *w = serving("");
    size_t leader = node_world_leader(w, ABA_A, 1);
    struct lane_slot *s = node_world_slot(w, leader, ABA_A);
    uint64_t now_ms = loop_now_ms(s->lane->loop);
    uint64_t next = (leader + 1) % 3 + 1, last = (leader + 2) % 3 + 1;
    struct catalog_place kept = s->place;
    assert_int_equal(kept.voters_count, 3);
    assert_true(lane_may_lead(s, next, now_ms) && lane_may_lead(s, last, now_ms));
    s->place.voters[0] = leader + 1;
    s->place.voters[1] = last;
    s->place.voters_count = 2;
    assert_false(lane_may_lead(s, next, now_ms));
    assert_true(lane_may_lead(s, last, now_ms));
    s->place = kept;
    node_world_free(w);
}

/* The second one leads while the first can't; paused, leaders stay where they are. */
static void who_is_preferred_while_the_first_is_away(void **state)
{
    (void)state;
    struct node_world *w = serving("");
    node_check_ok(
        node_world_verb(w, 0, REQUEST_SHARDS_PREFER, ABA_A, (const char *const[]){"to", "n3,n2", NULL}));
    node_world_advance(w, 15000);
    assert_int_equal(node_world_leader(w, ABA_A, 1), 2);
    assert_true(
        node_check_has(node_world_verb(w, 0, REQUEST_EXPORT, 0, NULL)->data, "preferred: [\"n3\", \"n2\"]"));
    node_check_ok(drain(w, 2, "600000"));
    node_world_advance(w, 30000);
    assert_int_equal(node_world_leader(w, ABA_A, 1), 1);
    node_check_ok(node_world_verb(w, 0, REQUEST_PAUSE, 0, NULL));
    node_check_ok(node_world_verb(w, 0, REQUEST_UNDRAIN, 0, (const char *const[]){"node", "n3", NULL}));
    node_world_advance(w, 40000);
    assert_int_equal(node_world_leader(w, ABA_A, 1), 1);
    node_check_ok(node_world_verb(w, 0, REQUEST_RESUME, 0, NULL));
    node_world_advance(w, 30000);
    assert_int_equal(node_world_leader(w, ABA_A, 1), 2);
    node_world_free(w);
}

/* Ten minutes of waiting here are none of staying there. */
static void flapping_balancer(void **state)
{
    (void)state;
    static const struct {
        uint64_t before_ms, after_ms;
    } gaps[] = {{60000, 120000}, {RETURN_GAP_MAX_MS, RETURN_GAP_MAX_MS}};
    for (size_t i = 0; i < sizeof gaps / sizeof gaps[0]; i++) {
        struct node_world *w = serving("preferred: n1, ");
        node_world_advance(w, 15000);
        assert_int_equal(node_world_leader(w, ABA_A, 1), 0);
        node_check_ok(
            node_world_verb(w, 0, REQUEST_LEADER_TRANSFER, ABA_A, (const char *const[]){"to", "n2", NULL}));
        assert_int_equal(node_world_leader(w, ABA_A, 1000), 1);
        struct lane_slot *s = node_world_slot(w, 1, ABA_A);
        uint64_t now_ms = loop_now_ms(s->lane->loop);
        s->returned.gap_ms = gaps[i].before_ms;
        s->returned.given_ms =
            now_ms - gaps[i].before_ms - 2000; /* It went there, and was back a second later. */
        s->led_since_ms = now_ms - gaps[i].before_ms - 1000;
        node_world_advance(w, 3000);
        assert_int_equal(node_world_leader(w, ABA_A, 1), 0);
        assert_int_equal(s->returned.gap_ms, gaps[i].after_ms);
        node_world_free(w);
    }
}

/* Nobody has said where: after a restart a node gets its part, and then all stays as it is put. */
static void skew_after_restart(void **state)
{
    (void)state;
    struct node_world *w = node_check_formed(3, 1);
    node_check_ok(node_world_apply(w, 0, SHARDS_AB " 011000015 021000021 026009593 061000052"));
    node_world_advance(w, 3000);
    node_world_kill(w, 2);
    node_world_advance(w, 5000);
    restart(w, 2);
    node_world_advance(w, 20000); /* It may die again at once: it is given nothing yet. */
    assert_int_equal(atomic_load(&node_world_node(w, 2)->lanes[0].leaders), 0);
    node_world_advance(w, 90000);
    for (size_t i = 0; i < 3; i++) {
        assert_int_equal(atomic_load(&node_world_node(w, i)->lanes[0].leaders), 2);
    }
    node_world_free(w);
}

/* Of three nodes two must stay. */
static void a_node_tells_whom_it_needs(void **state)
{
    (void)state;
    struct node_world *w = serving("");
    size_t leader = node_world_leader(w, ABA_A, 1);
    const struct reply *r = node_world_verb(w, leader, REQUEST_LEADERS, 0, NULL);
    assert_true(node_check_has(r->json,
                               "\"group\":\"231380104\",\"stays\":\"\",\"replicas\":[\"n1\",\"n2\",\"n3\"],"
                               "\"needs\":[]"));
    node_world_kill(w, (leader + 1) % 3);
    node_world_advance(w, 3000);
    r = node_world_verb(w, leader, REQUEST_LEADERS, 0, NULL);
    assert_false(node_check_has(r->json, "\"needs\":[]"));
    node_world_free(w);
}

/* A disk that takes long now and then is none of these. */
static void slow_is_who_is_slow_for_long(void **state)
{
    static const struct {
        const char *reason;
        uint64_t at_ms, took_ms;
        bool has_news, is_slow;
    } looks[] = {
        {"well", 1000, 3, true, false},
        {"one slow write", 2000, 900, true, false},
        {"and well again", 3000, 3, true, false},
        {"slow", 4000, 900, true, false},
        {"and still", 6000, 900, true, false},
        {"nobody writes", 7000, 0, false, false},
        {"for as long as it takes", 9000, 900, true, true},
        {"well for a moment", 10000, 3, true, true},
        {"well for almost a minute", 68999, 3, true, true},
        {"well for a minute", 69000, 3, true, false},
        {"slow once", 80000, 900, true, false},
        {"and much later, with nothing between", 200000, 900, true, false},
        {"and on", 203000, 900, true, false},
        {"and on", 206000, 900, true, true},
        {"nobody writes", 207000, 0, false, true},
        {"for a minute", 266000, 0, false, false},
        {"nor later", 267000, 0, false, false},
    };
    struct slowness s = {.since_ms = 0};
    (void)state;
    for (size_t i = 0; i < sizeof looks / sizeof looks[0]; i++) {
        bool was_slow = s.is_slow;
        print_message("%s\n", looks[i].reason);
        assert_int_equal(slowness_note(&s, looks[i].at_ms, looks[i].has_news, looks[i].took_ms),
                         looks[i].is_slow != was_slow);
        assert_int_equal(s.is_slow, looks[i].is_slow);
    }
}

/* It answers in time that it lives, and all that it leads waits for its disk. */
static void slow_node(void **state)
{
    struct transfer t = node_world_transfer("a", ABA_A);
    const struct request pay = {.kind = REQUEST_SUBMIT,
                                .routing_number = {ABA_A},
                                .transfers = &t,
                                .transfers_count = 1,
                                .timeout_ms = 30000};
    (void)state;
    struct node_world *w = node_check_serving(1);
    size_t leader = node_world_leader(w, ABA_A, 1);
    node_world_hang_disk(w, leader, true);
    size_t call = node_world_send(w, (leader + 1) % 3, &pay);
    node_world_advance(w, SLOW_FOR_MS - 1000);
    assert_int_equal(node_world_leader(w, ABA_A, 1), leader);
    node_world_advance(w, 5000);
    assert_int_not_equal(node_world_leader(w, ABA_A, 1), leader);
    node_check_ok(node_world_answer(w, call));
    const struct reply *r = node_world_verb(w, leader, REQUEST_STATUS, 0, NULL);
    assert_true(node_check_has(r->json, "\"kind\":\"slow\""));
    r = node_world_verb(w, (leader + 1) % 3, REQUEST_EVENTS, ABA_A, NULL);
    assert_true(node_check_has(r->json, "has a slow disk or event loop"));
    node_world_hang_disk(w, leader, false);
    node_world_advance(w, SLOW_WELL_AFTER_MS + 1000);
    r = node_world_verb(w, leader, REQUEST_STATUS, 0, NULL);
    assert_false(node_check_has(r->json, "\"kind\":\"slow\""));
    node_world_free(w);
}

/* The others come and go, and each time it leads again. */
static void who_is_slow_is_relieved_ever_less_often(void **state)
{
    (void)state;
    struct node_world *w = node_check_serving(1);
    size_t slow = node_world_leader(w, ABA_A, 1);
    const char *const back[] = {"to", name_of(w, slow), "force", "true", NULL};
    atomic_store(&node_world_slot(w, slow, ABA_A)->lane->board->slow_lanes, 1);
    for (unsigned i = 0; i < 5; i++) {
        uint64_t led_ms = 0;
        uint64_t least_ms = i == 0 ? 0 : (uint64_t)SLOW_GIVE_AWAY_AFTER_MS << (i - 1);
        while (node_world_leader(w, ABA_A, 1) == slow) {
            node_world_advance(w, 100);
            led_ms += 100;
        }
        assert_in_range(led_ms, least_ms, least_ms + 2500);
        node_world_advance(w, 1000);
        node_check_ok(node_world_verb(w, slow, REQUEST_LEADER_TRANSFER, ABA_A, back));
        assert_int_equal(node_world_leader(w, ABA_A, 1000), slow);
    }
    node_world_free(w);
}

static void a_leader_tells_how_long_submissions_take(void **state)
{
    struct transfer t = node_world_transfer("slow", ABA_A);
    const struct request pay = {
        .kind = REQUEST_SUBMIT, .routing_number = {ABA_A}, .transfers = &t, .transfers_count = 1};
    (void)state;
    struct node_world *w = node_check_serving(1);
    size_t leader = node_world_leader(w, ABA_A, 1);
    const struct lane_slot *s = node_world_slot(w, leader, ABA_A);
    assert_null(s->times);
    node_check_ok(node_check_submit(w, leader, "quick", ABA_A));
    for (size_t i = 0; i < 3; i++) {
        node_world_hang_disk(w, i, true);
    }
    size_t call = node_world_send(w, leader, &pay);
    node_world_advance(w, 300);
    for (size_t i = 0; i < 3; i++) {
        node_world_hang_disk(w, i, false);
    }
    node_world_advance(w, 2 * SUBMIT_TIMES_MS);
    node_check_ok(node_world_answer(w, call));
    struct lane_quantiles q = lane_slot_quantiles(s);
    assert_in_range(q.p50_us, 1000, 20000);
    assert_in_range(q.p99_us, 290000, 330000);
    assert_true(
        node_check_has(node_world_verb(w, leader, REQUEST_LEADERS, 0, NULL)->json, "\"lag\":0,\"p50_us\":"));
    assert_null(node_world_slot(w, (leader + 1) % 3, ABA_A)->times);

    /* Also a shard that has fallen asleep gives the memory back. */
    node_world_advance(w, SUBMIT_TIMES_IDLE_MS);
    assert_null(s->times);
    assert_false(node_check_has(node_world_verb(w, leader, REQUEST_LEADERS, 0, NULL)->json, "p50_us"));
    node_world_free(w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_drained_node_leads_nothing),
        cmocka_unit_test(a_new_shard_is_not_led_by_a_drained_node),
        cmocka_unit_test(somebody_must_be_left_to_lead),
        cmocka_unit_test(drain_that_leaves_leaders),
        cmocka_unit_test(leadership_goes_to_no_drained_node_for_want_of_another),
        cmocka_unit_test(a_drain_waits_for_a_cutoff),
        cmocka_unit_test(a_drain_waits_for_no_bank_that_is_down),
        cmocka_unit_test(a_pinned_shard_stays),
        cmocka_unit_test(a_pin_to_who_lost_his_replica_counts_for_nothing),
        cmocka_unit_test(who_loses_his_replica_is_given_nothing),
        cmocka_unit_test(who_is_preferred_while_the_first_is_away),
        cmocka_unit_test(flapping_balancer),
        cmocka_unit_test(skew_after_restart),
        cmocka_unit_test(a_node_tells_whom_it_needs),
        cmocka_unit_test(a_leader_tells_how_long_submissions_take),
        cmocka_unit_test(slow_is_who_is_slow_for_long),
        cmocka_unit_test(slow_node),
        cmocka_unit_test(who_is_slow_is_relieved_ever_less_often),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
