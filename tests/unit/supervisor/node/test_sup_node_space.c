/* Whole nodes: a leader that is low on disk space hands over to a node that has room. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "tests/support/node_check.h"

static void fill_disk(struct node_world *w, size_t node)
{
    mem_kv_set_free_bytes(node_world_disk(w, node, 0), STORE_FREE_SPACE_MIN_BYTES - 1);
}

static void leadership_goes_to_the_node_with_room_and_stays(void **state)
{
    (void)state;
    for (size_t step = 1; step <= 2; step++) {
        struct node_world *w = node_check_serving(1);
        size_t first = node_world_leader(w, ABA_A, 1);
        size_t roomy = (first + step) % 3;
        fill_disk(w, 3 - first - roomy);
        node_world_advance(w, 10000); /* The shard is asleep by now. */
        fill_disk(w, first);
        node_world_advance(w, 3000);
        for (unsigned second = 0; second < 60; second++) {
            assert_int_equal(node_world_leader(w, ABA_A, 1), roomy);
            node_world_advance(w, 1000);
        }
        node_check_ok(node_check_submit(w, first, "a", ABA_A));
        node_check_ok(node_check_submit(w, first, "b", ABA_B));
        node_world_free(w);
    }
}

static void leadership_stays_when_no_node_has_room(void **state)
{
    (void)state;
    struct node_world *w = node_check_serving(1);
    for (size_t i = 0; i < 3; i++) {
        fill_disk(w, i);
    }
    node_world_advance(w, 5000);
    size_t leader = node_world_leader(w, ABA_A, 1000);
    for (unsigned second = 0; second < 20; second++) {
        node_world_advance(w, 1000);
        assert_int_equal(node_world_leader(w, ABA_A, 1), leader);
    }
    node_world_free(w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(leadership_goes_to_the_node_with_room_and_stays),
        cmocka_unit_test(leadership_stays_when_no_node_has_room),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
