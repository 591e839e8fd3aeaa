/* One shard comes back from a backup while its cluster runs: when, with what, and whoever dies or returns meanwhile. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "storage/log.h"
#include "storage/own_lanes.h"
#include "tests/support/restore_world.h"

static void start(struct restore_world *r, size_t node)
{
    assert_int_equal(node_world_start(r->w, node), SG_OK);
}

/* Of three nodes: all replicas lose their log and their rows, while the catalog and the other shard have theirs. */
static void lose_all(struct restore_world *r)
{
    for (size_t i = 0; i < 3; i++) {
        restore_world_spoil(r, i);
    }
    node_world_start_all(r->w);
    node_world_advance(r->w, 10000);
}

static void restore_on(struct restore_world *r, size_t a, size_t b)
{
    node_check_ok(restore_world_ask(r, NULL));
    restore_world_feed(r, a);
    restore_world_feed(r, b);
    assert_false(restore_world_goes_on(r));
}

static bool shows(struct restore_world *r, enum request_kind kind, const char *text)
{
    const struct reply *reply = node_world_verb(r->w, restore_world_leader(r), kind, ABA_A, NULL);
    node_check_ok(reply);
    return node_check_has(reply->json, text);
}

static struct group_status status_of(struct restore_world *r, size_t node)
{
    struct group_status status;
    assert_int_not_equal(restore_world_term(r, node), 0);
    group_status(shard_group(node_world_slot(r->w, node, ABA_A)->shard), &status);
    return status;
}

/* Each of these nodes has the leader's rows, in this life of the group. */
static void assert_level(struct restore_world *r, const size_t *nodes, size_t count, uint64_t life)
{
    node_world_advance(r->w, 15000);
    const struct group_status leader = status_of(r, restore_world_leader(r));
    for (size_t i = 0; i < count; i++) {
        const struct group_status s = status_of(r, nodes[i]);
        assert_int_equal(s.term / RESTORE_TERMS, life);
        assert_false(s.is_rebuilding);
        assert_int_equal(s.applied_index, leader.applied_index);
        assert_memory_equal(&s.digest, &leader.digest, sizeof s.digest);
    }
}

static const size_t three[] = {0, 1, 2};

static void lose_bank(struct restore_world *r, bool lost)
{
    for (size_t i = 0; i < r->count; i++) {
        node_world_lose_bank(r->w, i, lost);
    }
}

/* Enough for several pieces. */
static void pay_much(struct restore_world *r)
{
    for (unsigned i = 0; i < 600; i++) {
        char id[16];
        (void)snprintf(id, sizeof id, "p%u", i);
        restore_world_pay(r, id);
    }
}

/* --- What comes back --------------------------------------------------------------------------- */

static void nothing_goes_twice(void **state)
{
    struct restore_world r;
    (void)state;
    restore_world_begin(&r, 3, NULL);
    lose_bank(&r, true);
    restore_world_pay(&r, "sealed");
    restore_world_cut_off(&r);
    restore_world_pay(&r, "waiting");
    restore_world_take(&r, 0, NULL);
    lose_bank(&r, false);
    node_world_advance(r.w, 120000);
    restore_world_cut_off(&r);
    assert_int_equal(node_world_delivered(r.w), 2);

    lose_all(&r);
    assert_int_equal(node_world_leader(r.w, ABA_A, 10000), 3);
    node_check_ok(restore_world_ask(&r, "dry_run"));
    assert_false(restore_world_goes_on(&r));
    restore_on(&r, 2, 1);
    node_check_ok(node_check_submit(r.w, 0, "other", ABA_B));
    assert_true(shows(&r, REQUEST_FILES_LIST, "\"state\":\"hold\""));
    assert_true(shows(&r, REQUEST_TRANSFERS_LIST, "\"state\":\"held\""));
    node_world_advance(r.w, 120000);
    restore_world_cut_off(&r);
    assert_int_equal(node_world_delivered(r.w), 2);
    restore_world_pay(&r, "new");
    restore_world_cut_off(&r);
    assert_int_equal(node_world_delivered(r.w), 3);
    assert_level(&r, three, 3, 1);
    const struct reply *trail = node_world_verb(r.w, 0, REQUEST_AUDIT_LIST, 0, NULL);
    assert_true(node_check_has(trail->json, "it is lost"));
    assert_false(node_check_has(trail->json, "backup piece"));
    restore_world_end(&r);
}

/* Names in staging carry indexes, and programs know events by their numbers. */
static void the_same_backup_twice_gives_other_numbers(void **state)
{
    struct restore_world r;
    (void)state;
    restore_world_begin(&r, 3, NULL);
    restore_world_pay(&r, "a");
    restore_world_take(&r, 0, NULL);
    for (uint64_t life = 1; life <= 2; life++) {
        char number[32];
        lose_all(&r);
        restore_on(&r, 0, 1);
        assert_level(&r, three, 3, life);
        assert_int_equal(status_of(&r, 0).applied_index / RECOVERY_AWAY, life);
        (void)snprintf(number, sizeof number, ":%u0000000", (unsigned)life);
        assert_true(shows(&r, REQUEST_EVENTS, number));
        assert_false(shows(&r, REQUEST_EVENTS, life == 1 ? "\"seq\":20000000" : "\"seq\":10000000"));
    }
    restore_world_end(&r);
}

/* Its catalog knows a floor, and the rows that go on are of before it. */
static void a_whole_cluster_goes_on_from_earlier_rows(void **state)
{
    struct restore_world r;
    char late[PATH_SIZE];
    (void)state;
    restore_world_begin(&r, 3, NULL);
    restore_world_pay(&r, "a");
    restore_world_take(&r, 0, NULL);
    lose_all(&r);
    node_check_ok(restore_world_ask(&r, NULL));
    node_world_advance(r.w, 5000);
    (void)snprintf(late, sizeof late, "%s/late", r.dir.path);
    (void)recover_take(r.w, 1, late, false, NULL);
    recover_kill(r.w);
    const char *const paths[] = {r.path, late};
    json_t *plan = recover_plan(paths, 2, NULL);
    (void)recover_all(r.w, &r.dir, plan, paths, 2, NULL);
    node_world_start_all(r.w);
    assert_true(node_world_formed(r.w, 20000));
    assert_false(restore_world_goes_on(&r));
    assert_true(shows(&r, REQUEST_TRANSFERS_LIST, "\"id\":\"a\""));
    json_decref(plan);
    lose_all(&r);
    node_check_refused(restore_world_ask(&r, "force"), SG_REFUSED, "matches no node of this cluster");
    restore_world_end(&r);
}

/* --- What is refused ----------------------------------------------------------------------------- */

static void a_shard_that_is_well_is_refused(void **state)
{
    struct restore_world r;
    (void)state;
    restore_world_begin(&r, 3, NULL);
    restore_world_take(&r, 0, NULL);
    node_check_refused(restore_world_ask(&r, "force"), SG_REFUSED, "does not need a restore");
    size_t leader = restore_world_leader(&r);
    r.asked = (leader + 1) % 3;
    node_world_kill(r.w, leader); /* Whether the next one is elected already or not. */
    node_check_refused(restore_world_ask(&r, "force"), SG_REFUSED, "does not need a restore");
    assert_true(restore_world_wants(&r, r.asked) < 0);
    restore_world_end(&r);
}

static void another_clusters_backup_is_refused(void **state)
{
    struct restore_world r;
    (void)state;
    restore_world_begin(&r, 3, NULL);
    restore_world_take(&r, 0, NULL);
    lose_all(&r);
    struct arena a = ARENA_INIT;
    struct request_arg args[FEED_ARGS + 1];
    const struct request request = {
        .kind = REQUEST_BACKUP_RESTORE, .routing_number = {ABA_A}, .args = args, .args_count = FEED_ARGS + 1};
    feed_describe(r.feed, &a, args);
    args[FEED_ARGS] = (struct request_arg){span_str("reason"), span_str("x")};
    args[2].value = span_str("0123456789abcdef"); /* Of the same name, with other data directories. */
    node_check_refused(node_world_ask(r.w, 0, &request, 10000), SG_REFUSED,
                       "matches no node of this cluster");
    args[1].value = span_str("rehearsal");
    node_check_refused(node_world_ask(r.w, 0, &request, 10000), SG_REFUSED, "belongs to cluster rehearsal");
    arena_release(&a);
    restore_world_end(&r);
}

static void a_backup_under_a_retired_key_is_refused(void **state)
{
    static const uint8_t outer[KEY_SIZE] = {7};
    struct restore_world r;
    struct keyring *key = keyring_new();
    (void)state;
    keyring_add(key, KEY_OUTER, outer);
    restore_world_begin(&r, 3, outer);
    restore_world_pay(&r, "a");
    restore_world_take(&r, 0, key);
    node_check_ok(node_world_verb(r.w, 0, REQUEST_KEYS_ROTATE, 0, NULL));
    node_world_advance(r.w, 15000);
    const char *const first[] = {"key", "1", NULL};
    lose_all(&r);
    node_check_ok(restore_world_ask(&r, NULL));
    node_world_advance(r.w, 15000);
    node_check_refused(node_world_verb(r.w, 0, REQUEST_KEYS_RETIRE, 0, first), SG_REFUSED, "being restored");
    restore_on(&r, 0, 1);
    node_world_advance(r.w, 15000);
    node_check_ok(node_world_verb(r.w, 0, REQUEST_KEYS_RETIRE, 0, first));
    lose_all(&r);
    node_check_refused(restore_world_ask(&r, "force"), SG_REFUSED, "key 1, which has been retired");
    restore_world_end(&r);
    keyring_free(key);
}

static void only_pieces_of_that_backup_are_taken(void **state)
{
    struct restore_world r;
    (void)state;
    restore_world_begin(&r, 3, NULL);
    restore_world_take(&r, 0, NULL);
    struct feed *first;
    char path[PATH_SIZE];
    char why[ARCHIVE_WHY_SIZE];
    (void)snprintf(path, sizeof path, "%s", r.path);
    restore_world_pay(&r, "slipped-in");
    restore_world_take(&r, 0, NULL);
    struct feed *second = r.feed;
    assert_int_equal(feed_open(path, NULL, (struct aba){ABA_A}, &first, why, sizeof why), SG_OK);
    lose_all(&r);
    r.feed = first;
    node_check_ok(restore_world_ask(&r, NULL));
    node_world_advance(r.w, 3000);
    r.feed = second;
    node_check_refused(restore_world_give(&r, 1, 0), SG_INVALID, "does not belong to the backup");
    node_check_refused(restore_world_ask(&r, NULL), SG_REFUSED, "another restore");
    assert_int_equal(restore_world_wants(&r, 1), 0);
    feed_free(first);
    restore_world_end(&r);
}

/* --- Who may ------------------------------------------------------------------------------------- */

static const struct reply *ask_as(struct restore_world *r, const char *who, const char *flag)
{
    node_world_as(r->w, who);
    const struct reply *reply = restore_world_ask(r, flag);
    node_world_as(r->w, NULL);
    return reply;
}

static void text_in(const struct reply *reply, const char *key, char out[64])
{
    node_check_ok(reply);
    json_t *o = json_loadb((const char *)reply->json.p, reply->json.n, 0, NULL);
    assert_non_null(json_string_value(json_object_get(o, key)));
    (void)snprintf(out, 64, "%s", json_string_value(json_object_get(o, key)));
    json_decref(o);
}

static void govern(struct restore_world *r)
{
    static const char *const args[] = {
        "yaml",
        "users: {ann: {roles: [admin]}, bob: {roles: [admin]}, cat: {roles: [configure, operate, release]}}\n"
        "four_eyes: [release]\n",
        "source", "t", NULL};
    node_check_ok(node_world_verb(r->w, 0, REQUEST_APPLY, 0, args));
}

static void approve(struct restore_world *r)
{
    char id[64];
    char again[64];
    text_in(ask_as(r, "user/ann", NULL), "proposal", id);
    text_in(ask_as(r, "user/ann", NULL), "proposal", again);
    assert_string_equal(id, again);
    text_in(ask_as(r, "user/ann", "force"), "proposal", again);
    assert_string_not_equal(id, again);
    node_world_as(r->w, "user/bob");
    node_check_ok(
        node_world_verb(r->w, r->asked, REQUEST_PROPOSALS_APPROVE, 0, (const char *const[]){"id", id, NULL}));
    node_world_as(r->w, NULL);
    node_world_advance(r->w, 3000);
}

static void it_takes_two_admins(void **state)
{
    struct restore_world r;
    char operation[64];
    (void)state;
    restore_world_begin(&r, 3, NULL);
    govern(&r);
    restore_world_take(&r, 0, NULL);
    lose_all(&r);
    node_check_refused(ask_as(&r, "user/cat", NULL), SG_REFUSED, "needs the role admin");
    approve(&r);
    assert_true(restore_world_wants(&r, 0) < 0); /* Nothing has begun. */
    text_in(ask_as(&r, "user/ann", NULL), "operation", operation);
    node_world_advance(r.w, 3000);
    node_world_as(r.w, "user/cat");
    node_check_refused(restore_world_give(&r, 0, 0), SG_REFUSED, "needs the role admin");
    node_check_refused(
        node_world_verb(r.w, 0, REQUEST_OP_CANCEL, 0, (const char *const[]){"operation", operation, NULL}),
        SG_REFUSED, "needs the role admin");
    node_world_as(r.w, NULL);
    restore_on(&r, 0, 1);
    restore_world_end(&r);
}

/* One node with the only good replica is away. */
static void lose_two_with_the_third_away(struct restore_world *r)
{
    node_world_advance(r->w, 3000);
    node_world_kill(r->w, 2);
    for (size_t i = 0; i < 2; i++) {
        restore_world_spoil(r, i);
        start(r, i);
    }
    node_world_advance(r->w, 10000);
}

static void what_is_well_again_when_it_is_approved_stays(void **state)
{
    struct restore_world r;
    (void)state;
    restore_world_begin(&r, 3, NULL);
    govern(&r);
    restore_world_take(&r, 0, NULL);
    restore_world_pay(&r, "later");
    assert_int_equal(
        node_world_verb(r.w, 0, REQUEST_LEADER_TRANSFER, ABA_A, (const char *const[]){"to", "n3", NULL})->err,
        SG_OK);
    lose_two_with_the_third_away(&r);
    approve(&r);
    start(&r, 2);
    assert_true(shows(&r, REQUEST_TRANSFERS_LIST, "\"id\":\"later\""));
    node_check_refused(ask_as(&r, "user/ann", "force"), SG_REFUSED, "does not need a restore");
    restore_world_end(&r);
}

/* --- Who dies, and who returns --------------------------------------------------------------------- */

static void a_replica_of_before_counts_for_nothing(void **state)
{
    struct restore_world r;
    (void)state;
    restore_world_begin(&r, 3, NULL);
    restore_world_pay(&r, "a");
    restore_world_take(&r, 0, NULL);
    restore_world_pay(&r, "only-the-third-has-it");
    lose_two_with_the_third_away(&r);
    restore_on(&r, 0, 1);
    restore_world_pay(&r, "new");
    start(&r, 2);
    assert_level(&r, three, 3, 1);
    node_world_kill(r.w, 0); /* It counts as a new one. */
    assert_true(shows(&r, REQUEST_TRANSFERS_LIST, "\"id\":\"new\""));
    assert_false(shows(&r, REQUEST_TRANSFERS_LIST, "only-the-third"));
    restore_world_end(&r);
}

/* Nobody knows what such a replica has promised, so it stays stopped. */
static void replicas_without_their_terms_are_replaced(void **state)
{
    struct restore_world r;
    uint8_t key[9] = {'h'};
    uint8_t copy[8];
    (void)state;
    restore_world_begin(&r, 3, NULL);
    restore_world_pay(&r, "a");
    restore_world_take(&r, 0, NULL);
    be64_put(key + 1, ABA_A);
    be64_put(copy, ABA_A | 1ull << 63);
    for (size_t i = 0; i < 3; i++) {
        assert_true(node_world_leave(r.w, i, 20000));
        struct mem_kv *disk = node_world_disk(r.w, i, own_lanes_spread(ABA_A, LANES));
        assert_true(mem_kv_flip_bit(disk, KV_META, span_of(key, sizeof key), 3));
        (void)mem_kv_flip_bit(disk, KV_LOG, span_of(copy, sizeof copy), 3);
    }
    node_world_start_all(r.w);
    assert_int_equal(node_world_leader(r.w, ABA_A, 10000), 3);
    restore_on(&r, 0, 2);
    assert_level(&r, three, 3, 1);
    restore_world_end(&r);
}

static void any_node_may_die_at_any_moment(void **state)
{
    struct restore_world r;
    (void)state;
    restore_world_begin(&r, 3, NULL);
    pay_much(&r);
    restore_world_take(&r, 0, NULL);
    for (uint64_t life = 1; life <= 12; life++) {
        size_t victim = life % 3;
        uint64_t moment =
            (life - 1) / 3; /* Before the first piece, behind it, behind the last, and when it runs. */
        r.asked = (victim + 1) % 3;
        lose_all(&r);
        node_check_ok(restore_world_ask(&r, NULL));
        node_world_advance(r.w, moment == 0 ? 50 : 3000);
        if (moment == 1) {
            node_check_ok(restore_world_give(&r, victim, 0));
            node_check_ok(restore_world_give(&r, victim, 0)); /* Twice does nothing. */
            assert_int_equal(restore_world_wants(&r, victim), 1);
        } else if (moment > 1) {
            restore_world_feed(&r, victim);
            node_world_advance(r.w, moment == 2 ? 0 : 3000);
        }
        node_world_kill(r.w, victim);
        start(&r, victim);
        node_world_advance(r.w, 5000);
        node_check_ok(restore_world_ask(&r, NULL)); /* The same operation. */
        if (restore_world_term(&r, victim) < life * RESTORE_TERMS) {
            assert_int_equal(restore_world_wants(&r, victim), 0);
            restore_world_feed(&r, victim);
        }
        restore_world_feed(&r, r.asked);
        assert_false(restore_world_goes_on(&r));
        assert_level(&r, three, 3, life);
        assert_true(shows(&r, REQUEST_TRANSFERS_LIST, "\"id\":\"p0\""));
    }
    restore_world_end(&r);
}

static void what_nobody_goes_on_with_is_given_up(void **state)
{
    struct restore_world r;
    char operation[64];
    (void)state;
    restore_world_begin(&r, 3, NULL);
    pay_much(&r);
    restore_world_take(&r, 0, NULL);
    lose_all(&r);
    text_in(restore_world_ask(&r, NULL), "operation", operation);
    node_world_advance(r.w, 3000);
    struct mem_kv *disk = node_world_disk(r.w, 1, own_lanes_spread(ABA_A, LANES));
    mem_kv_set_free_bytes(disk, STORE_FREE_SPACE_MIN_BYTES);
    node_check_refused(restore_world_give(&r, 1, 0), SG_REFUSED, "does not have enough disk space");
    mem_kv_set_free_bytes(disk, 1ull << 40);
    node_check_ok(restore_world_give(&r, 1, 0));
    node_world_advance(r.w, RESTORE_IDLE_MS + 3000);
    assert_int_equal(restore_world_wants(&r, 1), 0);
    node_check_ok(restore_world_give(&r, 1, 0));
    node_check_ok(
        node_world_verb(r.w, 0, REQUEST_OP_CANCEL, 0, (const char *const[]){"operation", operation, NULL}));
    assert_false(restore_world_goes_on(&r));
    assert_int_equal(node_world_slot(r.w, 1, ABA_A)->stage, SLOT_AWAITS);
    restore_on(&r, 1, 2);
    assert_level(&r, three, 3, 2);
    restore_world_end(&r);
}

/* Of five nodes: holders[0 .. 2] have the shard, the others not. */
static void find_holders(struct restore_world *r, size_t holders[5])
{
    size_t count = 0;
    size_t others = 3;
    for (size_t i = 0; i < 5; i++) {
        holders[node_world_slot(r->w, i, ABA_A) != NULL ? count++ : others++] = i;
    }
    assert_int_equal(count, 3);
    r->asked = holders[3];
}

static void two_of_five_machines_are_lost(void **state)
{
    struct restore_world r;
    size_t n[5];
    char name[24];
    (void)state;
    restore_world_begin(&r, 5, NULL);
    find_holders(&r, n);
    restore_world_take(&r, n[0], NULL);
    restore_world_pay(&r, "after-the-backup");
    node_world_advance(r.w, 3000);
    node_world_kill(r.w, n[1]);
    node_world_kill(r.w, n[2]);
    node_world_advance(r.w, 10000);
    (void)snprintf(name, sizeof name, "n%zu", n[1] + 1); /* What anybody would try first. It can't end. */
    node_check_ok(
        node_world_verb(r.w, r.asked, REQUEST_NODES_REPLACE, 0, (const char *const[]){"to", name, NULL}));
    node_check_refused(restore_world_ask(&r, NULL), SG_REFUSED, "has newer data for shard");
    restore_world_take(&r, n[0], NULL);
    node_check_ok(restore_world_ask(&r, NULL));
    restore_world_feed(&r, n[3]);
    restore_world_feed(&r, n[4]);
    assert_level(&r, (const size_t[]){n[0], n[3], n[4]}, 3, 1);
    assert_true(shows(&r, REQUEST_TRANSFERS_LIST, "after-the-backup"));
    start(&r, n[2]);
    node_world_advance(r.w, 10000);
    assert_int_equal(node_world_slot(r.w, n[2], ABA_A)->stage, SLOT_IS_AWAY);
    node_world_wipe(r.w, n[1]);
    start(&r, n[1]);
    node_world_advance(r.w, 30000);
    assert_false(restore_world_goes_on(&r));
    restore_world_end(&r);
}

/* They are told to be off, and start all the same, with their disks and a file that was to go. */
static void a_silent_majority_needs_a_persons_word(void **state)
{
    struct restore_world r;
    size_t n[5];
    (void)state;
    restore_world_begin(&r, 5, NULL);
    find_holders(&r, n);
    lose_bank(&r, true);
    restore_world_pay(&r, "a");
    restore_world_cut_off(&r);
    node_world_kill(r.w, n[1]);
    node_world_kill(r.w, n[2]);
    lose_bank(&r, false);
    node_world_advance(r.w, 10000);
    restore_world_take(&r, n[0], NULL);
    node_check_refused(restore_world_ask(&r, NULL), SG_REFUSED, "form a quorum of shard");
    node_check_ok(restore_world_ask(&r, "force"));
    restore_world_feed(&r, n[0]);
    restore_world_feed(&r, n[3]);
    assert_false(restore_world_goes_on(&r));
    start(&r, n[1]);
    start(&r, n[2]);
    node_world_advance(r.w, 120000);
    assert_int_equal(restore_world_term(&r, n[1]) + restore_world_term(&r, n[2]), 0);
    assert_int_equal(node_world_delivered(r.w), 0);
    restore_world_end(&r);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(nothing_goes_twice),
        cmocka_unit_test(the_same_backup_twice_gives_other_numbers),
        cmocka_unit_test(a_whole_cluster_goes_on_from_earlier_rows),
        cmocka_unit_test(a_shard_that_is_well_is_refused),
        cmocka_unit_test(another_clusters_backup_is_refused),
        cmocka_unit_test(a_backup_under_a_retired_key_is_refused),
        cmocka_unit_test(only_pieces_of_that_backup_are_taken),
        cmocka_unit_test(it_takes_two_admins),
        cmocka_unit_test(what_is_well_again_when_it_is_approved_stays),
        cmocka_unit_test(a_replica_of_before_counts_for_nothing),
        cmocka_unit_test(replicas_without_their_terms_are_replaced),
        cmocka_unit_test(any_node_may_die_at_any_moment),
        cmocka_unit_test(what_nobody_goes_on_with_is_given_up),
        cmocka_unit_test(two_of_five_machines_are_lost),
        cmocka_unit_test(a_silent_majority_needs_a_persons_word),
    };
    hash_init();
    logger_set_level(LOG_ERROR);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
