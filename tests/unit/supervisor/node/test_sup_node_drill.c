/* Whole nodes: a test shard's leader dies or hangs on purpose, and the others go on. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>

#include <cmocka.h>

#include "tests/support/node_check.h"

#define TEST_SHARD                                                                                         \
    "endpoints:\n  bank: {kind: directory, drop_dir: in, staging_dir: st}\n"                               \
    "originators:\n  acme: {company_name: ACME, company_id: \"1234567890\"}\n"                             \
    "shards:\n  \"231380104\": {endpoint: bank, destination_name: B, origin: \"121042882\", origin_name: " \
    "A, "                                                                                                  \
    "originators: [acme], windows: {zone: UTC}, test: true}\n"

static struct node_world *with_test_shard(void)
{
    struct node_world *w = node_check_formed(3, 1);
    node_check_ok(node_world_verb(w, 0, REQUEST_APPLY, 0, (const char *const[]){"yaml", TEST_SHARD, NULL}));
    assert_true(node_world_leader(w, ABA_A, 10000) < 3);
    return w;
}

static const struct reply *drill(struct node_world *w, const char *what)
{
    return node_world_verb(
        w, 0, REQUEST_DRILL, ABA_A,
        (const char *const[]){"what", what, "for_ms", "5000", "reason", "to see it", NULL});
}

static void the_others_take_over(void **state)
{
    static const char *const kinds[] = {"leader-kill", "pause", "partition"};
    (void)state;
    for (size_t i = 0; i < sizeof kinds / sizeof kinds[0]; i++) {
        struct node_world *w = with_test_shard();
        size_t before = node_world_leader(w, ABA_A, 1);
        node_check_ok(node_check_submit(w, 0, "a", ABA_A));
        node_check_ok(drill(w, kinds[i]));
        node_check_refused(drill(w, kinds[i]), SG_REFUSED, "is already running");
        node_world_advance(w, 3ull * ELECTION_TIMEOUT_MS);
        size_t after = 3;
        for (size_t n = 0; n < 3; n++) {
            const struct lane_slot *s = node_world_slot(w, n, ABA_A);
            after = n != before && s->led_since_ms != 0 ? n : after;
        }
        assert_true(after < 3);
        node_check_ok(node_check_submit(w, after, "b", ABA_A));
        /* The old one is back, by its disk or by its memory, and has what was accepted without it. */
        node_world_advance(w, 10000);
        const struct lane_slot *old = node_world_slot(w, before, ABA_A);
        assert_non_null(old->shard);
        assert_string_equal(old->why, "");
        const struct reply *r = node_world_verb(w, before, REQUEST_TRANSFERS_SHOW, ABA_A,
                                                (const char *const[]){"id", "b", "stale", "true", NULL});
        node_check_ok(r);
        r = node_world_verb(w, 0, REQUEST_EVENTS, ABA_A, (const char *const[]){NULL});
        node_check_ok(r);
        assert_true(node_check_has(r->json, kinds[i]));
        assert_true(node_check_has(r->json, "to see it"));
        node_world_free(w);
    }
}

static void only_test_shards_are_interrupted(void **state)
{
    (void)state;
    struct node_world *w = node_check_serving(1);
    node_check_refused(drill(w, "leader-kill"), SG_REFUSED, "is not a test shard");
    node_world_free(w);
}

static void what_is_asked_for_is_judged(void **state)
{
    (void)state;
    struct node_world *w = with_test_shard();
    node_check_refused(drill(w, "fire"), SG_INVALID, "leader-kill, pause or partition");
    node_check_refused(node_world_verb(w, 0, REQUEST_DRILL, ABA_A,
                                       (const char *const[]){"what", "pause", "for_ms", "60001", NULL}),
                       SG_INVALID, "60000 ms");
    node_world_free(w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_others_take_over),
        cmocka_unit_test(only_test_shards_are_interrupted),
        cmocka_unit_test(what_is_asked_for_is_judged),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
