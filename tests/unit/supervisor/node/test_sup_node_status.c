/* What operators see of a cluster that lacks nodes, and configurations that do not fit. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "tests/support/node_check.h"

/* Two of three are gone: one row says what it means for all, and each names a
 * command; what those that are gone had is not known any more. */
static void status_without_a_quorum_is_short(void **state)
{
    (void)state;
    struct node_world *w = node_check_serving(1);
    node_world_kill(w, 1);
    node_world_advance(w, 5000);
    const struct reply *r = node_world_verb(w, 0, REQUEST_STATUS, 0, NULL);
    node_check_ok(r);
    assert_true(node_check_has(r->json, "\"health\":\"degraded\""));
    assert_true(
        node_check_has(r->json, "Its shards keep running on the other nodes. Start shardgated on it"));
    assert_true(node_check_has(r->json, "\"state\":\"down\",\"leaders\":null,\"replicas\":null"));
    r = node_world_verb(w, 0, REQUEST_SHARDS_SHOW, ABA_A, NULL);
    node_check_ok(r);
    assert_true(node_check_has(r->json, "\"match_index\":null,\"lag\":null,\"state\":\"unreachable\""));
    node_world_kill(w, 2);
    node_world_advance(w, 5000);
    r = node_world_verb(w, 0, REQUEST_STATUS, 0, NULL);
    node_check_ok(r);
    assert_true(node_check_has(r->json, "\"health\":\"unavailable\""));
    assert_true(node_check_has(r->json, "no quorum: 1 of 3 nodes up, 2 needed"));
    assert_false(node_check_has(r->json, "keep running on the other nodes"));
    assert_false(node_check_has(r->json, "has no leader"));
    assert_false(node_check_has(r->json, "has no known leader"));
    assert_true(node_check_has(r->json, "\"without_leader\":2"));
    node_world_free(w);
}

/* Two of five: the cluster has a majority, and one shard has none. Who is asked need not hold it. */
static void quorum_loss(void **state)
{
    (void)state;
    struct node_world *w = node_check_formed(5, 1);
    size_t other = 0;
    node_check_ok(node_world_apply(w, 0, "231380104"));
    assert_int_not_equal(node_world_leader(w, ABA_A, 3000), 5);
    while (node_world_slot(w, other, ABA_A) != NULL) {
        other++;
    }
    for (size_t i = 0, killed = 0; killed < 2; i++) {
        if (node_world_slot(w, i, ABA_A) == NULL) {
            continue;
        }
        node_world_kill(w, i);
        node_world_advance(w, 5000);
        bool is_lost = ++killed == 2;
        const struct reply *r = node_world_verb(w, other, REQUEST_STATUS, 0, NULL);
        assert_int_equal(node_check_has(r->json, "\"without_leader\":1"), is_lost);
        assert_int_equal(node_check_has(r->json, "the shard has no quorum"), is_lost);
        assert_int_equal(node_check_has(r->json, "keep running on the other nodes"), !is_lost);
    }
    node_world_free(w);
}

/* What a node says of itself comes with the connection, not a heartbeat later. */
static void a_node_that_is_back_is_known_at_once(void **state)
{
    (void)state;
    struct node_world *w = node_check_serving(1);
    node_world_kill(w, 2);
    node_world_advance(w, 3000);
    assert_int_equal(node_world_start(w, 2), SG_OK);
    const struct reply *r = NULL;
    for (unsigned ms = 0; ms < NODE_HEARTBEAT_MS; ms++) {
        node_world_advance(w, 1);
        r = node_world_verb(w, 0, REQUEST_STATUS, 0, NULL);
        node_check_ok(r);
        /* Until it has said something of itself it is not called healthy, nor its figures 0. */
        if (node_check_has(r->json, "starting")) {
            assert_true(node_check_has(r->json, "\"health\":\"degraded\""));
            assert_true(node_check_has(r->json, "\"state\":\"starting\",\"leaders\":null"));
        }
        if (node_world_node(w, 0)->members[2].has_status) {
            break;
        }
    }
    assert_true(node_world_node(w, 0)->members[2].has_status);
    node_world_free(w);
}

static size_t send_originators(struct node_world *w, size_t node, const char *company)
{
    struct bytes yaml = BYTES_NONE;
    bytes_printf(&yaml, "originators:\n");
    for (unsigned i = 0; i <= CATALOG_CHANGES_MAX; i++) {
        bytes_printf(&yaml, "  o%u: {company_name: %s, company_id: \"1234567890\"}\n", i, company);
    }
    struct request_arg arg = {span_str("yaml"), span_bytes(&yaml)};
    size_t call =
        node_world_send(w, node, &(struct request){.kind = REQUEST_APPLY, .args = &arg, .args_count = 1});
    bytes_release(&yaml);
    return call;
}

static const struct reply *apply_originators(struct node_world *w, const char *company)
{
    size_t call = send_originators(w, 1, company);
    for (unsigned ms = 0; ms < REQUEST_TIMEOUT_MS + 1000 && node_world_answers(w, call) == 0; ms++) {
        node_world_advance(w, 1);
    }
    return node_world_answer(w, call);
}

/* Half a configuration is another one: changes that do not go in as a whole are refused. What is new harms nobody, and
 * comes in parts. */
static void apply_is_whole_or_not_at_all(void **state)
{
    (void)state;
    struct node_world *w = node_check_formed(3, 1);
    node_check_ok(node_world_apply(w, 1, SHARDS_AB));
    node_world_advance(w, 500);
    size_t before = node_world_node(w, 0)->model->cluster.originators_count;
    node_check_ok(apply_originators(w, "ACME"));
    node_world_advance(w, 500);
    assert_int_equal(node_world_node(w, 0)->model->cluster.originators_count,
                     before + CATALOG_CHANGES_MAX + 1);
    uint64_t version = node_world_node(w, 0)->model->version;
    const struct reply *r = apply_originators(w, "FABLE");
    if (r->err != SG_TOOBIG || !node_check_has(r->text, "Nothing was changed")) {
        fail_msg("%d %.*s", (int)r->err, (int)r->text.n, (const char *)r->text.p);
    }
    node_world_advance(w, 500);
    assert_int_equal(node_world_node(w, 0)->model->version, version);
    node_world_free(w);
}

static struct group_status catalog_of(const struct node *n)
{
    struct group_status status;
    group_status(n->catalog, &status);
    return status;
}

/* The leader gives the catalog away between two parts, and then hears nobody: nobody may say that nothing was done. */
static void a_part_that_is_there_is_not_denied(void **state)
{
    (void)state;
    struct node_world *w = node_check_formed(3, 1);
    size_t leader = node_world_leader(w, 0, 3000);
    struct node *n = node_world_node(w, leader);
    node_world_advance(w, 2000);
    uint64_t before = catalog_of(n).last_index;
    size_t call = send_originators(w, leader, "ACME");
    for (int i = 0; i < 5000 && catalog_of(n).last_index == before; i++) {
        node_world_advance(w, 1);
    }
    assert_int_equal(group_transfer(n->catalog, (leader + 1) % 3 + 1), SG_OK);
    while (catalog_of(n).is_leader && n->model->cluster.originators_count == 0) {
        node_world_advance(w, 1);
    }
    node_world_cut(w, leader, (leader + 1) % 3, true);
    node_world_cut(w, leader, (leader + 2) % 3, true);
    node_world_advance(w, REQUEST_TIMEOUT_MS + 2000);
    const struct reply *r = node_world_answer(w, call);
    assert_non_null(r);
    assert_string_equal(sg_err_name(r->err), sg_err_name(SG_UNKNOWN));
    node_world_free(w);
}

/* All at once: leadership is not passed round between nodes that go down. */
static void three_leave_together_at_once(void **state)
{
    (void)state;
    struct node_world *w = node_check_serving(2);
    node_leave(node_world_node(w, 0));
    node_leave(node_world_node(w, 1));
    assert_true(node_world_leave(w, 2, 300));
    assert_true(node_world_leave(w, 1, 100));
    assert_true(node_world_leave(w, 0, 100));
    node_world_free(w);
}

/* Two leave: the third is asked to lead, and neither of the two. */
static void a_node_that_leaves_is_given_no_leadership(void **state)
{
    (void)state;
    struct node_world *w = node_check_serving(1);
    size_t leader = node_world_leader(w, ABA_A, 1);
    size_t going = (leader + 1) % 3, staying = (leader + 2) % 3;
    struct lane *l = node_world_slot(w, leader, ABA_A)->lane;
    struct group_status status;
    group_status(shard_group(node_world_slot(w, leader, ABA_A)->shard), &status);
    assert_int_not_equal(lane_heir(l, &status), 0);
    node_leave(node_world_node(w, going)); /* Tells the others before it does anything else. */
    node_world_advance(w, 5);
    assert_true(l->peer_leaves[going]);
    assert_int_equal(lane_heir(l, &status), staying + 1);
    assert_true(node_world_leave(w, leader, 1000));
    assert_int_equal(node_world_leader(w, ABA_A, 1), staying);
    assert_true(node_world_leave(w, going, 1000));
    node_world_free(w);
}

/* The leader is left alone and does not know it yet: what it is asked to change is not
 * begun, and not done when the others are back, long after the caller has gone. */
static void a_change_is_not_done_after_its_time(void **state)
{
    (void)state;
    struct node_world *w = node_check_serving(1);
    size_t leader = node_world_leader(w, ABA_A, 1);
    struct request r = {.kind = REQUEST_WINDOWS_CLOSE, .routing_number = {ABA_A}, .timeout_ms = 1000};
    node_check_ok(node_check_submit(w, leader, "a", ABA_A));
    node_world_kill(w, (leader + 1) % 3);
    node_world_kill(w, (leader + 2) % 3);
    size_t call = node_world_send(w, leader, &r);
    node_world_advance(w, 5000);
    const struct reply *answer = node_world_answer(w, call);
    assert_non_null(answer);
    assert_string_equal(sg_err_name(answer->err), sg_err_name(SG_UNAVAILABLE));
    assert_true(node_check_has(answer->text, "cannot reach a leader"));
    assert_int_equal(node_world_start(w, (leader + 1) % 3), SG_OK);
    assert_int_equal(node_world_start(w, (leader + 2) % 3), SG_OK);
    node_world_advance(w, 6000);
    answer = node_world_verb(w, leader, REQUEST_WINDOWS_LIST, ABA_A, NULL);
    node_check_ok(answer);
    assert_true(node_check_has(answer->json, "\"windows\":[]"));
    r.timeout_ms = 3000; /* And in its time it is. */
    node_check_ok(node_world_ask(w, leader, &r, 3000));
}

/* It is there, and nobody can use it: people see it from every node. */
static void a_shard_that_cannot_be_opened_is_counted(void **state)
{
    (void)state;
    struct node_world *w = node_check_serving(1);
    struct mem_kv *disk = node_world_disk(w, 1, 0);
    node_world_advance(w, 2 * WRITER_LATE_MS); /* Else the journal has the record, too, and mends it. */
    node_world_kill(w, 1);
    uint8_t key[9] = {'h'}; /* Term and vote, which nobody else knows. A copy is beside the log. */
    be64_put(key + 1, ABA_A);
    uint8_t copy[8];
    be64_put(copy, ABA_A | UINT64_C(1) << 63);
    assert_true(mem_kv_flip_bit(disk, KV_META, span_of(key, sizeof key), 13));
    assert_true(mem_kv_flip_bit(disk, KV_LOG, span_of(copy, sizeof copy), 13));
    assert_int_equal(node_world_start(w, 1), SG_OK);
    node_world_advance(w, 3000);
    assert_int_equal(atomic_load(&node_world_node(w, 1)->lanes[0].stopped), 1);
    assert_int_equal(node_world_node(w, 0)->members[1].status.stopped_groups, 1);
    /* It is tried again, and nobody must start the node anew when the disk is right. */
    node_world_advance(w, 10000);
    assert_int_equal(atomic_load(&node_world_node(w, 1)->lanes[0].stopped), 1);
    assert_true(mem_kv_flip_bit(disk, KV_META, span_of(key, sizeof key), 13));
    assert_true(mem_kv_flip_bit(disk, KV_LOG, span_of(copy, sizeof copy), 13));
    node_world_advance(w, 20000);
    assert_int_equal(atomic_load(&node_world_node(w, 1)->lanes[0].stopped), 0);
    assert_int_equal(node_world_node(w, 0)->members[1].status.stopped_groups, 0);
    node_world_free(w);
}

/* Shards of one lane are read with one transaction, and none of them for another. */
static void each_shard_is_told_of_by_its_own_rows(void **state)
{
    (void)state;
    struct node_world *w = node_check_serving(1);
    const uint32_t shards[] = {ABA_A, ABA_B};
    for (unsigned i = 0; i < 2; i++) {
        char id[16];
        (void)snprintf(id, sizeof id, "one-%u", i);
        node_check_ok(node_check_submit(w, 0, id, shards[i]));
        node_world_advance(w, 1000);
        const struct reply *r = node_world_verb(w, 0, REQUEST_SHARDS_LIST, 0, NULL);
        node_check_ok(r);
        /* First one of them has a payment, then both. */
        assert_int_equal(node_check_has(r->json, "\"pending_entries\":0"), i == 0);
        assert_true(node_check_has(r->json, "\"pending_entries\":1"));
    }
    node_world_free(w);
}

/* Nothing is sent to a node whose connection broke, on any lane, until it is back. */
static void every_lane_knows_who_can_be_reached(void **state)
{
    (void)state;
    struct node_world *w = node_check_serving(2);
    for (int is_back = 1; is_back >= 0; is_back--) {
        node_world_cut(w, 0, 2, is_back == 0);
        node_world_advance(w, 1000);
        for (size_t lane = 0; lane < 2; lane++) {
            assert_int_equal(node_world_node(w, 0)->lanes[lane].linked[2], is_back);
            assert_true(node_world_node(w, 0)->lanes[lane].linked[1]);
        }
    }
    node_world_free(w);
}

static bool drop_of_second(void *arg, size_t from, size_t to, struct span frame)
{
    (void)arg;
    (void)to;
    (void)frame;
    return from != 1;
}

/* Connected and silent: what it was an hour ago is not what it is. And what a process
 * said ends with its connection. */
static void a_silent_node_is_not_counted_on(void **state)
{
    (void)state;
    struct node_world *w = node_check_serving(1);
    const struct node *n = node_world_node(w, 0);
    assert_true(member_is_alive(n, 2));
    node_world_set_filter(w, drop_of_second, NULL);
    node_world_advance(w, 5ull * NODE_HEARTBEAT_MS);
    assert_true(n->members[1].is_linked);
    assert_false(member_is_alive(n, 2));
    assert_string_equal(member_state_name(n, 2), "down");
    assert_true(n->members[1].has_status);
    node_world_cut(w, 0, 1, true);
    node_world_advance(w, 10);
    assert_false(n->members[1].has_status);
    node_world_set_filter(w, NULL, NULL);
    node_world_free(w);
}

/* A shard's settings have a version of their own, whatever else the catalog gets: a
 * node that starts later must not take them for others. */
static void settings_keep_their_version(void **state)
{
    (void)state;
    struct node_world *w = node_check_serving(1);
    uint64_t version = node_world_slot(w, 0, ABA_A)->settings_version;
    node_check_ok(node_world_verb(
        w, 0, REQUEST_APPLY, 0,
        (const char *const[]){"yaml", "originators:\n  new: {company_name: N, company_id: \"1\"}\n", "source",
                              "test.yaml", NULL}));
    node_world_advance(w, 500);
    assert_true(node_world_node(w, 0)->model->version > version);
    node_world_kill(w, 1);
    assert_int_equal(node_world_start(w, 1), SG_OK);
    node_world_advance(w, 3000);
    for (size_t i = 0; i < 3; i++) {
        assert_int_equal(node_world_slot(w, i, ABA_A)->settings_version, version);
    }
    node_world_free(w);
}

/* The lane that lags decides about an upgrade; one that leads nothing says nothing. */
static void the_lowest_level_of_all_lanes_is_told(void **state)
{
    static const uint32_t rows[][3] = {{2, 3, 1}, {1, 2, 3}, {3, 1, 2}, {0, 1, 3}, {3, 0, 1}};
    (void)state;
    struct node_world *w = node_world_new(3, 3);
    node_world_start_all(w);
    struct node *n = node_world_node(w, 0);
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct message_node_status status = {.version = SPAN_NONE};
        for (size_t lane = 0; lane < 3; lane++) {
            atomic_store(&n->lanes[lane].level_lowest, rows[i][lane]);
            atomic_store(&n->lanes[lane].files_missing, rows[i][lane]);
        }
        members_own_counts(n, &status);
        assert_int_equal(status.level_lowest, 1);
        assert_int_equal(status.files_missing, rows[i][0] + rows[i][1] + rows[i][2]);
    }
    node_world_free(w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(status_without_a_quorum_is_short),
        cmocka_unit_test(quorum_loss),
        cmocka_unit_test(a_node_that_is_back_is_known_at_once),
        cmocka_unit_test(three_leave_together_at_once),
        cmocka_unit_test(a_shard_that_cannot_be_opened_is_counted),
        cmocka_unit_test(each_shard_is_told_of_by_its_own_rows),
        cmocka_unit_test(the_lowest_level_of_all_lanes_is_told),
        cmocka_unit_test(a_silent_node_is_not_counted_on),
        cmocka_unit_test(settings_keep_their_version),
        cmocka_unit_test(every_lane_knows_who_can_be_reached),
        cmocka_unit_test(a_node_that_leaves_is_given_no_leadership),
        cmocka_unit_test(a_change_is_not_done_after_its_time),
        cmocka_unit_test(apply_is_whole_or_not_at_all),
        cmocka_unit_test(a_part_that_is_there_is_not_denied),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
