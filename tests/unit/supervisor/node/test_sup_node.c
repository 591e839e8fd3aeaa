/* Whole nodes: forming, restarts, who belongs to the cluster. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "storage/log.h"
#include "supervisor/catalog/rows.h"
#include "tests/support/node_check.h"

/* --- Forming ---------------------------------------------------------------------------- */

static void forms_in_any_order(void **state)
{
    static const size_t orders[][3] = {{0, 1, 2}, {0, 2, 1}, {1, 0, 2}, {1, 2, 0}, {2, 0, 1}, {2, 1, 0}};
    (void)state;
    for (size_t i = 0; i < sizeof orders / sizeof orders[0]; i++) {
        struct node_world *w = node_world_new(3, 1);
        for (size_t k = 0; k < 3; k++) {
            assert_int_equal(node_world_start(w, orders[i][k]), SG_OK);
            node_world_advance(w, 700);
            if (k < 2) {
                assert_int_equal(node_state(node_world_node(w, orders[i][k])), NODE_FORMING);
            }
        }
        assert_true(node_world_formed(w, 2000));
        node_world_free(w);
    }
}

static void survives_restarts_in_any_order(void **state)
{
    (void)state;
    struct node_world *w = node_check_serving(1);
    static const size_t order[] = {2, 0, 1};
    for (size_t i = 0; i < 3; i++) {
        node_world_kill(w, i);
    }
    for (size_t i = 0; i < 3; i++) {
        assert_int_equal(node_world_start(w, order[i]), SG_OK);
        node_world_advance(w, 300);
    }
    assert_true(node_world_formed(w, 3000));
    assert_int_not_equal(node_world_leader(w, ABA_A, 3000), 3);
    assert_int_not_equal(node_world_leader(w, ABA_B, 3000), 3);
    node_world_free(w);
}

/* What it finds in its stores may be in its machine's memory only. */
static void commits_in_each_store_before_it_speaks(void **state)
{
    (void)state;
    struct node_world *w = node_check_serving(2);
    uint64_t before[2];

    node_world_kill(w, 1);
    for (size_t lane = 0; lane < 2; lane++) {
        before[lane] = mem_kv_commits(node_world_disk(w, 1, lane));
    }
    assert_int_equal(node_world_start(w, 1), SG_OK);
    for (size_t lane = 0; lane < 2; lane++) {
        /* And one more for what only the journal had. */
        assert_in_range(mem_kv_commits(node_world_disk(w, 1, lane)), before[lane] + 1, before[lane] + 2);
    }
    node_world_free(w);
}

/* A program that knows no journal compares the owner, and must not vote without what is there only. */
static void the_store_says_that_it_has_a_journal(void **state)
{
    (void)state;
    struct node_world *w = node_check_serving(2);
    node_world_advance(w, 2 * WRITER_LATE_MS);
    node_world_kill(w, 1);
    for (size_t lane = 0; lane < 2; lane++) {
        struct kv kv;
        struct kv_txn *txn = mem_kv_begin_durable(node_world_disk(w, 1, lane), &kv);
        struct span owner;
        assert_int_equal(meta_get(&kv, txn, "owner", &owner), SG_OK);
        assert_true(span_is(owner, "test/n2/2 (with a journal: it needs version 0.2.0)"));
        kv_abort(&kv, txn);
        kv_close(&kv);
    }
    assert_int_equal(node_world_start(w, 1), SG_OK); /* This one does. */
    node_world_kill(w, 1);
    node_world_lose_journals(w, 1);
    assert_int_equal(node_world_start(w, 1), SG_CORRUPT);
    assert_true(
        node_check_has(span_str(node_world_why(w)), "lane 0: the journal is missing. Votes and log entries"));
    node_world_free(w);
}

static void takes_transfers_on_every_node(void **state)
{
    (void)state;
    struct node_world *w = node_check_serving(1);
    for (size_t i = 0; i < 3; i++) {
        char id[8];
        (void)snprintf(id, sizeof id, "t%zu", i);
        const struct reply *r = node_check_submit(w, i, id, ABA_A);
        node_check_ok(r);
        assert_int_equal(r->results_count, 1);
        assert_int_equal(r->results[0].outcome, OUTCOME_ACCEPTED);
    }
    node_world_free(w);
}

static void survives_its_restarts_over_two_lanes(void **state)
{
    (void)state;
    struct node_world *w = node_check_serving(2);
    assert_ptr_not_equal(node_lane_of(node_world_node(w, 0), ABA_A),
                         node_lane_of(node_world_node(w, 0), ABA_B));
    for (size_t i = 0; i < 3; i++) {
        node_check_ok(node_check_submit(w, i, "a", ABA_A));
        node_check_ok(node_check_submit(w, i, "b", ABA_B));
        node_check_ok(node_world_verb(w, i, REQUEST_STATUS, 0, NULL));
        node_check_ok(node_world_verb(w, i, REQUEST_SHARDS_SHOW, ABA_B, NULL));
    }
    for (size_t i = 0; i < 3; i++) {
        node_world_kill(w, i);
        node_check_ok(node_check_submit(w, (i + 1) % 3, "a", ABA_A));
        node_check_ok(node_check_submit(w, (i + 2) % 3, "b", ABA_B));
        assert_int_equal(node_world_start(w, i), SG_OK);
        node_world_advance(w, 1000);
    }
    node_world_free(w);
}

/* --- The first leaders ------------------------------------------------------------------- */

static void elects_at_once_what_is_new(void **state)
{
    (void)state;
    struct node_world *w = node_world_new(3, 1);
    node_world_start_all(w);
    assert_int_not_equal(node_world_leader(w, 0, 100), 3);
    assert_true(node_world_formed(w, 300));
    node_check_ok(node_world_apply(w, 1, SHARDS_AB));
    /* The others learn of the shards with the catalog's next heartbeat. */
    assert_int_not_equal(node_world_leader(w, ABA_A, HEARTBEAT_MS + 100), 3);
    assert_int_not_equal(node_world_leader(w, ABA_B, HEARTBEAT_MS + 100), 3);
    for (size_t i = 0; i < 3; i++) {
        assert_non_null(node_world_slot(w, i, ABA_A));
        assert_non_null(node_world_slot(w, i, ABA_B));
    }
    node_world_free(w);
}

/* --- Keys ---------------------------------------------------------------------------------- */

/* The place of the catalog's row of its first key among the rows of a node. */
static size_t key_row(struct mem_kv *disk)
{
    struct bytes key = BYTES_NONE;
    for (size_t i = 0;; i++) {
        assert_true(mem_kv_key_at(disk, KV_STATE, i, &key));
        if (be64_get(key.p) == 0 && key.n == 10 && key.p[8] == catalog_row_prefix(CATALOG_KEY)) {
            bytes_release(&key);
            return i;
        }
    }
}

static bool has_first_key(void *arg)
{
    return keyring_has(arg, 1);
}

/* It would encrypt payments with what no other node has. */
static void a_node_that_lost_the_key_makes_no_other(void **state)
{
    static const uint8_t outer[KEY_SIZE] = {1, 2, 3};
    uint8_t data[1 + CIPHER_OVERHEAD_BYTES];
    uint8_t text;
    (void)state;
    for (size_t lost = 0; lost < 3; lost++) {
        struct node_world *w = node_world_new(3, 1);
        node_world_set_key(w, outer);
        node_world_start_all(w);
        assert_true(node_world_formed(w, 3000));
        for (size_t i = 0; i < 3; i++) {
            assert_true(node_world_until(w, has_first_key, node_world_node(w, i)->keys, 5000));
        }
        node_world_kill(w, lost);
        struct mem_kv *disk = node_world_disk(w, lost, 0);
        assert_true(mem_kv_vanish(disk, KV_STATE, key_row(disk), 1));
        assert_int_equal(node_world_start(w, lost), SG_OK);
        struct node *n = node_world_node(w, lost);
        struct group_status s;
        group_status(n->catalog, &s);
        assert_true(s.is_rebuilding);
        assert_int_equal(n->model->version, 0); /* Nothing was taken from the rest. */
        assert_true(node_world_until(w, has_first_key, n->keys, 5000));
        keyring_encrypt(n->keys, 1, SPAN_NONE, span_str("x"), data);
        assert_int_equal(keyring_decrypt(node_world_node(w, (lost + 1) % 3)->keys, SPAN_NONE,
                                         span_of(data, sizeof data), &text),
                         SG_OK);
        node_world_free(w);
    }
}

/* A page that is lost may take the applied row with it: then the rest is nobody's. */
static void rows_without_the_applied_one_are_nobodys(void **state)
{
    (void)state;
    struct node_world *w = node_check_serving(1);
    node_world_kill(w, 0);
    assert_true(mem_kv_vanish(node_world_disk(w, 0, 0), KV_STATE, 0, 2));
    assert_int_equal(node_world_start(w, 0), SG_OK);
    assert_int_equal(node_world_node(w, 0)->model->version, 0);
    node_world_advance(w, 3000);
    assert_int_equal(node_world_node(w, 0)->model->version, node_world_node(w, 1)->model->version);
    node_check_ok(node_check_submit(w, 0, "a", ABA_A));
    node_world_free(w);
}

/* --- Who belongs to the cluster ------------------------------------------------------------ */

static void assert_is_refused(struct node_world *w, size_t node, uint64_t limit_ms)
{
    for (uint64_t i = 0; i < limit_ms && node_state(node_world_node(w, node)) != NODE_REFUSED; i++) {
        node_world_advance(w, 1);
    }
    assert_int_equal(node_state(node_world_node(w, node)), NODE_REFUSED);
    assert_non_null(strstr(node_world_node(w, node)->refusal, "data directory"));
    assert_null(node_world_node(w, node)->catalog);
}

/* A node that is no member says so and does not answer as if there were nothing. */
static void assert_knows_only_itself(struct node_world *w, size_t node, const char *why)
{
    static const enum request_kind asked[] = {REQUEST_SHARDS_LIST, REQUEST_EXPORT, REQUEST_APPLY};
    static const enum request_kind itself[] = {REQUEST_PING, REQUEST_STATUS, REQUEST_NODES_LIST,
                                               REQUEST_NODES_SHOW};
    for (size_t i = 0; i < sizeof asked / sizeof asked[0]; i++) {
        node_check_refused(node_world_verb(w, node, asked[i], 0, NULL), SG_UNAVAILABLE, why);
    }
    for (size_t i = 0; i < sizeof itself / sizeof itself[0]; i++) {
        node_check_ok(node_world_verb(w, node, itself[i], 0, NULL));
    }
}

static void refuses_an_empty_disk(void **state)
{
    (void)state;
    for (size_t lost = 0; lost < 3; lost++) {
        struct node_world *w = node_check_serving(1);
        size_t other = (lost + 1) % 3;
        node_world_kill(w, lost);
        node_world_wipe(w, lost);
        assert_int_equal(node_world_start(w, lost), SG_OK);
        assert_is_refused(w, lost, 2000);
        node_world_advance(w, 3000);
        assert_is_refused(w, lost, 0);
        node_check_refused(node_check_submit(w, lost, "x", ABA_A), SG_UNAVAILABLE, "refused");
        assert_knows_only_itself(w, lost, "is refused: ");
        node_check_ok(node_check_submit(w, other, "y", ABA_A));
        node_check_ok(node_check_submit(w, other, "z", ABA_B));
        assert_string_equal(member_state_name(node_world_node(w, other), lost + 1), "refused");
        const struct reply *r = node_world_verb(w, other, REQUEST_STATUS, 0, NULL);
        node_check_ok(r);
        assert_true(node_check_has(r->json, "degraded"));
        node_world_free(w);
    }
}

/* It formed the cluster, told one other and lost its disk: the third learns it from that one. */
static bool drop_formed_to_third(void *arg, size_t from, size_t to, struct span frame)
{
    struct arena a = ARENA_INIT;
    struct frame f;
    bool passes = true;
    (void)arg;
    if (from == 0 && to == 2) { /* What it says while the cluster forms passes: else none would. */
        assert_int_equal(frame_decode(frame, &a, &f), SG_OK);
        for (size_t i = 0; i < f.messages_count; i++) {
            passes =
                passes && f.messages[i].kind == MESSAGE_HELLO && f.messages[i].hello.state == HELLO_FORMING;
        }
        arena_release(&a);
    }
    return passes;
}

static void refuses_its_founder_with_an_empty_disk(void **state)
{
    (void)state;
    struct node_world *w = node_world_new(3, 1);
    node_world_set_filter(w, drop_formed_to_third, NULL);
    node_world_start_all(w);
    for (int i = 0; i < 3000 && !node_world_node(w, 1)->formed; i++) {
        node_world_advance(w, 1);
    }
    assert_true(node_world_node(w, 1)->formed);
    assert_false(node_world_node(w, 2)->formed);
    node_world_kill(w, 0);
    node_world_wipe(w, 0);
    node_world_set_filter(w, NULL, NULL);
    assert_int_equal(node_world_start(w, 0), SG_OK);
    assert_is_refused(w, 0, 3000);
    assert_true(node_world_node(w, 2)->formed);
    assert_int_not_equal(node_world_leader(w, 0, 3000), 3);
    node_world_free(w);
}

static void adopts_the_table_after_a_crash_between(void **state)
{
    (void)state;
    /* The moment at which the founder has written it and nobody knows. */
    for (size_t killed = 0; killed < 3; killed++) {
        struct node_world *w = node_world_new(3, 1);
        node_world_start_all(w);
        while (!node_world_node(w, 0)->formed) {
            node_world_advance(w, 1);
        }
        assert_false(node_world_node(w, 1)->formed);
        assert_false(node_world_node(w, 2)->formed);
        node_world_kill(w, killed);
        node_world_advance(w, 1000);
        assert_int_equal(node_world_start(w, killed), SG_OK);
        assert_true(node_world_formed(w, 4000));
        node_world_free(w);
    }
}

/* Before the cluster was formed a disk may still be exchanged. */
static void forgets_who_went_away_while_forming(void **state)
{
    (void)state;
    struct node_world *w = node_world_new(3, 1);
    assert_int_equal(node_world_start(w, 0), SG_OK);
    assert_int_equal(node_world_start(w, 1), SG_OK);
    node_world_advance(w, 1000);
    node_world_kill(w, 1);
    node_world_wipe(w, 1);
    assert_int_equal(node_world_start(w, 2), SG_OK);
    node_world_advance(w, 1000);
    assert_int_equal(node_state(node_world_node(w, 0)), NODE_FORMING);
    assert_knows_only_itself(w, 0, "n1 is forming");
    assert_int_equal(node_world_start(w, 1), SG_OK);
    assert_true(node_world_formed(w, 3000));
    node_world_free(w);
}

/* Also one that has nothing to write. */
static void ends_when_its_store_was_moved_away(void **state)
{
    (void)state;
    for (size_t lane = 0; lane < 2; lane++) {
        struct node_world *w = node_check_serving(2);
        mem_kv_lose(node_world_disk(w, 1, lane));
        node_world_advance(w, 1100);
        assert_true(node_world_is_fatal(w, 1));
        assert_false(node_world_is_fatal(w, 0));
        node_check_ok(node_check_submit(w, 0, "a", ABA_A));
        node_world_free(w);
    }
}

static int told; /* 1: the store is to be looked at; 2: and not to be used again, whatever is seen. */

static void note_suspicion(void *impl, bool is_certain)
{
    (void)impl;
    told = is_certain ? 2 : 1;
}

/* Its replica does not run there, as one that can't be opened. */
static void stand_still(struct node_world *w, size_t node, uint64_t group)
{
    struct lane *l = node_world_slot(w, node, group)->lane;
    char why[256];
    enum sg_err err;
    while ((err = lane_slot_quiets(l, group, false, why, sizeof why)) == SG_BUSY) {
        node_world_advance(w, 1);
    }
    assert_int_equal(err, SG_OK);
}

/* All pages were found whole, and the store has damage all the same: no look will ever end that. But of what this node
 * leads, or nobody, it may have the only copy. */
static void a_store_is_given_up_where_others_lead(void **state)
{
    enum { FOLLOWS, CANNOT_OPEN, NOBODY_CAN, LEADS, CASES };
    (void)state;
    for (int is = 0; is < CASES; is++) {
        struct node_world *w = node_check_serving(1);
        size_t node = 2;
        node_check_ok(node_world_verb(w, 0, REQUEST_DRAIN, 0,
                                      (const char *const[]){"node", "n3", "reason", "test", NULL}));
        node_world_advance(w, 5000);
        if (is == LEADS) {
            node = node_world_leader(w, ABA_A, 1000);
        } else if (is != FOLLOWS) {
            stand_still(w, node, ABA_B);
        }
        if (is == NOBODY_CAN) { /* Its leader has no majority any more. */
            stand_still(w, 1 - node_world_leader(w, ABA_B, 1000), ABA_B);
        }
        struct kv *kv = node_world_node(w, node)->lanes[0].kv;
        struct kv_ops ops = *kv->ops;
        const struct kv_ops *before = kv->ops;
        ops.suspect = note_suspicion;
        kv->ops = &ops;
        kv->was_looked_at = true;
        told = 0;
        kv_suspect(kv, false);
        node_world_advance(w, 1100);
        assert_false(node_world_is_fatal(w, node)); /* What the page does not concern goes on. */
        node_world_advance(w, STORE_TRUSTED_MS);
        assert_true(node_world_is_fatal(w, node));
        assert_int_equal(told, is == FOLLOWS || is == CANNOT_OPEN ? 2 : 1);
        kv->ops = before;
        for (size_t i = 0; i < 2; i++) {
            node_world_kill(w, i); /* One whose group stands still would not leave. */
        }
        node_world_free(w);
    }
}

static void refuses_a_foreign_directory(void **state)
{
    (void)state;
    struct node_world *w = node_check_serving(2);
    node_world_kill(w, 0);
    node_world_kill(w, 1);
    node_world_swap(w, 0, 1);
    assert_int_equal(node_world_start(w, 0), SG_REFUSED);
    assert_non_null(strstr(node_world_why(w), "was created for test/n2/2"));
    node_world_swap(w, 0, 1);
    mem_kv_wipe(node_world_disk(w, 0, 1));
    assert_int_equal(node_world_start(w, 0), SG_REFUSED);
    assert_non_null(strstr(node_world_why(w), "store of lane 1 is empty"));
    mem_kv_wipe(node_world_disk(w, 1, 0));
    assert_int_equal(node_world_start(w, 1), SG_REFUSED);
    assert_non_null(strstr(node_world_why(w), "store of lane 0 is empty"));
    node_world_free(w);
}

/* A lane's store of an older directory of the same node: it knows other votes. */
static void refuses_an_older_lane_of_its_own(void **state)
{
    static const uint8_t older[IDENTITY_SIZE] = {7};
    struct kv_txn *txn;
    struct kv kv;
    (void)state;
    struct node_world *w = node_check_serving(2);
    node_world_kill(w, 0);
    mem_kv_open(node_world_disk(w, 0, 1), &kv);
    assert_int_equal(kv_begin(&kv, true, &txn), SG_OK);
    assert_int_equal(meta_put(&kv, txn, "identity", span_of(older, sizeof older)), SG_OK);
    assert_int_equal(kv_commit(&kv, txn), SG_OK);
    kv_close(&kv);
    assert_int_equal(node_world_start(w, 0), SG_REFUSED);
    assert_non_null(strstr(node_world_why(w), "from another data directory"));
    node_world_free(w);
}

static enum sg_err fails_to_commit(void *impl, enum mem_kv_op op)
{
    (void)impl;
    return op == MEM_KV_COMMIT ? SG_IO : SG_OK;
}

/* It ended before all lanes had its identity, as by a full disk: the next start makes
 * up for it, since nobody was told anything. */
static void a_first_start_may_end_between_lanes(void **state)
{
    (void)state;
    for (size_t lane = 0; lane < 3; lane++) {
        struct node_world *w = node_world_new(3, 3);
        mem_kv_set_fault(node_world_disk(w, 0, lane), fails_to_commit, NULL);
        assert_int_equal(node_world_start(w, 0), SG_IO);
        mem_kv_set_fault(node_world_disk(w, 0, lane), NULL, NULL);
        node_world_start_all(w);
        assert_true(node_world_formed(w, 5000));
        node_world_free(w);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(forms_in_any_order),
        cmocka_unit_test(survives_restarts_in_any_order),
        cmocka_unit_test(commits_in_each_store_before_it_speaks),
        cmocka_unit_test(the_store_says_that_it_has_a_journal),
        cmocka_unit_test(takes_transfers_on_every_node),
        cmocka_unit_test(survives_its_restarts_over_two_lanes),
        cmocka_unit_test(elects_at_once_what_is_new),
        cmocka_unit_test(a_node_that_lost_the_key_makes_no_other),
        cmocka_unit_test(rows_without_the_applied_one_are_nobodys),
        cmocka_unit_test(refuses_an_empty_disk),
        cmocka_unit_test(refuses_its_founder_with_an_empty_disk),
        cmocka_unit_test(adopts_the_table_after_a_crash_between),
        cmocka_unit_test(forgets_who_went_away_while_forming),
        cmocka_unit_test(ends_when_its_store_was_moved_away),
        cmocka_unit_test(a_store_is_given_up_where_others_lead),
        cmocka_unit_test(refuses_a_foreign_directory),
        cmocka_unit_test(refuses_an_older_lane_of_its_own),
        cmocka_unit_test(a_first_start_may_end_between_lanes),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
