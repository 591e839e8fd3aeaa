/* What one name may have under way, however he comes. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "proto/base/limits.h"
#include "supervisor/base/shares.h"

static unsigned begin_all(struct share *s)
{
    unsigned n = 0;
    while (share_begin(s)) {
        n++;
    }
    return n;
}

static void end(struct share *s, unsigned count)
{
    for (unsigned i = 0; i < count; i++) {
        share_end(s);
    }
}

static void test_nobody_has_more_than_he_leaves(void **state)
{
    (void)state;
    struct shares all = {.named = NULL};
    struct share *alice = share_join(&all, "user/alice");
    struct share *again = share_join(&all, "user/alice");
    struct share *bob = share_join(&all, "user/bob");
    assert_ptr_equal(alice, again);
    assert_int_equal(begin_all(alice), REQUESTS_INFLIGHT_MAX / 2);
    assert_int_equal(begin_all(bob), REQUESTS_INFLIGHT_MAX / 4);
    assert_int_equal(all.inflight, REQUESTS_INFLIGHT_MAX / 2 + REQUESTS_INFLIGHT_MAX / 4);
    end(alice, REQUESTS_INFLIGHT_MAX / 2);
    end(bob, REQUESTS_INFLIGHT_MAX / 4);
    assert_int_equal(all.inflight, 0);
    share_leave(alice);
    assert_ptr_equal(share_join(&all, "user/alice"), again); /* One of his is still there. */
    share_leave(again);
    share_leave(again);
    share_leave(bob);
    assert_null(all.named);
}

static void test_who_has_no_name_stands_for_himself(void **state)
{
    (void)state;
    struct shares all = {.named = NULL};
    struct share *one = share_join(&all, "");
    struct share *other = share_join(&all, "");
    assert_ptr_not_equal(one, other);
    share_leave(one);
    share_leave(other);
}

/* A second's worth at once, then one after the other, each name for itself, and whoever has gone is forgotten. */
static void test_how_often_one_may_ask(void **state)
{
    static const struct {
        const char *reason, *who;
        uint64_t at_ms;
        uint32_t wait_ms;
    } rows[] = {
        {"the first of a second", "user/alice", 5000, 0},
        {"the last of it", "user/alice", 5000, 0},
        {"one too many", "user/alice", 5000, 500},
        {"which did not count", "user/alice", 5000, 500},
        {"another name", "user/bob", 5000, 0},
        {"a little later", "user/alice", 5100, 400},
        {"when it was told", "user/alice", 5500, 0},
        {"and not before the next half", "user/alice", 5501, 499},
        {"after a pause there is no more than a second's worth", "user/alice", 99000, 0},
        {"of which this is the last", "user/alice", 99000, 0},
        {"and this too many", "user/alice", 99000, 500},
    };
    (void)state;
    struct shares all = {.per_second = 2};
    char why[256] = "";
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        print_message("%s\n", rows[i].reason);
        assert_int_equal(shares_wait_ms(&all, rows[i].who, rows[i].at_ms, why, sizeof why), rows[i].wait_ms);
    }
    assert_non_null(strstr(why, "allows each caller 2 per second"));
    assert_non_null(strstr(why, "in 500 ms"));
    for (uint64_t i = 0; i < 100000; i++) {
        char who[32];
        (void)snprintf(who, sizeof who, "192.0.2.%" PRIu64, i);
        assert_int_equal(shares_wait_ms(&all, who, 200000 + i, why, sizeof why), 0);
    }
    assert_in_range(shares_rates(&all), 1, 1000); /* Those of half a second, and what nobody came past. */
    shares_release(&all);
    all.per_second = 0;
    assert_int_equal(shares_wait_ms(&all, "user/alice", 1, why, sizeof why), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_nobody_has_more_than_he_leaves),
        cmocka_unit_test(test_who_has_no_name_stands_for_himself),
        cmocka_unit_test(test_how_often_one_may_ask),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
