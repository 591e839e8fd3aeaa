/* Whole nodes: a leader that can't reach the bank lets one lead that can. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>

#include <cmocka.h>

#include "tests/support/node_check.h"

#define MINUTE_MS UINT64_C(60000)

static bool is_told(struct node_world *w, size_t node, const char *text)
{
    const struct reply *r = node_world_verb(w, node, REQUEST_EVENTS, ABA_A, NULL);
    node_check_ok(r);
    return node_check_has(r->json, text);
}

static void leadership_goes_to_who_reaches_the_bank(void **state)
{
    (void)state;
    struct node_world *w = node_check_serving(2);
    size_t leader = node_world_leader(w, ABA_A, 1);
    size_t other = (leader + 1) % 3, last = (leader + 2) % 3;
    char text[96];

    node_world_lose_bank(w, leader, true);
    node_world_lose_bank(w, last, true);
    node_world_advance(w, ENDPOINT_GIVE_AWAY_AFTER_MS - 1000);
    assert_int_equal(node_world_leader(w, ABA_A, 1), leader); /* It may come back. */
    node_world_advance(w, 10000);
    assert_int_equal(node_world_leader(w, ABA_A, 1), other);
    (void)snprintf(text, sizeof text,
                   "n%zu cannot reach endpoint bank, so leadership is moving to n%zu, which will try next",
                   leader + 1, other + 1);
    assert_true(is_told(w, other, text));

    /* A file goes out, which the first leader could not have sent. */
    node_check_ok(node_check_submit(w, leader, "a", ABA_A));
    node_check_ok(node_world_verb(w, leader, REQUEST_WINDOWS_CLOSE, ABA_A, NULL));
    node_world_advance(w, 5000);
    const struct reply *r = node_world_verb(w, leader, REQUEST_FILES_LIST, ABA_A, NULL);
    node_check_ok(r);
    assert_true(node_check_has(r->json, "\"state\":\"uploaded\""));

    /* Nobody reaches it: nobody is better. */
    node_world_lose_bank(w, other, true);
    node_world_advance(w, 10000);
    assert_int_equal(node_world_leader(w, ABA_A, 1), other);

    /* The first one does again, and gets it; then it does not give it away at once, as long as the
     * window is the same. */
    node_world_lose_bank(w, leader, false);
    node_world_advance(w, 10000);
    assert_int_equal(node_world_leader(w, ABA_A, 1), leader);
    node_world_lose_bank(w, other, false);
    node_world_lose_bank(w, leader, true);
    node_world_advance(w, 10000);
    assert_int_equal(node_world_leader(w, ABA_A, 1), leader);
    node_world_advance(w, MINUTE_MS);
    assert_int_equal(node_world_leader(w, ABA_A, 1), other);
    node_world_free(w);
}

static void an_outage_at_the_bank_is_reported(void **state)
{
    (void)state;
    struct node_world *w = node_check_serving(2);
    size_t leader = node_world_leader(w, ABA_A, 1);
    for (size_t i = 0; i < 3; i++) {
        node_world_lose_bank(w, i, true);
    }
    node_check_ok(node_check_submit(w, leader, "a", ABA_A));
    node_check_ok(node_world_verb(w, leader, REQUEST_WINDOWS_CLOSE, ABA_A, NULL));
    node_world_advance(w, 2 * MINUTE_MS);
    assert_false(is_told(w, leader, "leadership is moving to"));
    const struct reply *r =
        node_world_verb(w, leader, REQUEST_FILES_SHOW, ABA_A, (const char *const[]){"file", "1", NULL});
    node_check_ok(r);
    assert_true(node_check_has(r->json, "\"waits\":\"the "));
    r = node_world_verb(w, leader, REQUEST_SHARDS_LIST, 0, (const char *const[]){"unhealthy", "true", NULL});
    node_check_ok(r);
    assert_true(node_check_has(r->json, " failed "));
    node_world_free(w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(leadership_goes_to_who_reaches_the_bank),
        cmocka_unit_test(an_outage_at_the_bank_is_reported),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
