/* Whole nodes: each of them comes to say that all it stores is under the newest key, so that older ones can be retired. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "proto/base/fault.h"
#include "supervisor/node/cluster/node_keys.h"
#include "tests/support/node_check.h"

static struct node_world *with_a_key(size_t nodes)
{
    static const uint8_t outer[KEY_SIZE] = {1, 2, 3};
    struct node_world *w = node_world_new(nodes, 2);
    node_world_set_own_lanes(w, 1);
    node_world_set_key(w, outer);
    node_world_start_all(w);
    assert_true(node_world_formed(w, 3000));
    node_check_ok(node_world_apply(w, 0, "231380104"));
    assert_int_not_equal(node_world_leader(w, ABA_A, 3000), nodes);
    node_check_ok(node_check_submit(w, 0, "a", ABA_A));
    return w;
}

static void assert_all_are_keyed(struct node_world *w)
{
    char why[256] = "";
    node_world_advance(w, 15000);
    if (node_keys_may_retire(node_world_node(w, 0), why, sizeof why) != SG_OK) {
        fail_msg("%s", why);
    }
}

static void a_replica_that_went_to_another_lane_holds_nothing_up(void **state)
{
    (void)state;
    struct node_world *w = with_a_key(3);
    node_check_ok(node_world_verb(w, 1, REQUEST_SHARDS_PROMOTE, ABA_A, NULL));
    node_check_ok(node_world_verb(w, 0, REQUEST_KEYS_ROTATE, 0, NULL));
    assert_all_are_keyed(w);
    node_world_free(w);
}

static void nor_does_one_that_went_to_another_node(void **state)
{
    (void)state;
    struct node_world *w = with_a_key(4);
    size_t to = 0;
    while (node_world_slot(w, to, ABA_A) != NULL) {
        to++;
    }
    const char *const args[] = {"from", node_world_node(w, (to + 1) % 4)->self->name, "to",
                                node_world_node(w, to)->self->name, NULL};
    node_check_ok(node_world_verb(w, 0, REQUEST_REPLICA_MOVE, ABA_A, args));
    node_check_ok(node_world_verb(w, 0, REQUEST_KEYS_ROTATE, 0, NULL));
    assert_all_are_keyed(w);
    node_world_free(w);
}

/* Nothing older is there, and its leader was lost before a REKEY: no later one has a reason to propose any. */
static void the_first_payment_may_bring_the_key(void **state)
{
    (void)state;
    fault_set_bugs("never-rekeyed");
    struct node_world *w = with_a_key(3);
    assert_all_are_keyed(w);
    fault_set_bugs("");
    node_world_free(w);
}

/* The keyring is all lanes', and a lane may tick before it is told of the change. */
static void shards_at_rest_have_no_key_that_they_have_not_heard_of(void **state)
{
    (void)state;
    struct node_world *w = with_a_key(3);
    struct node *n = node_world_node(w, 0);
    struct message_node_status status = {.keyed = 0};
    assert_all_are_keyed(w);
    assert_false(node_world_slot(w, 0, ABA_A)->is_stirred);
    keyring_want(n->keys, 2);
    node_world_advance(w, 1100);
    node_keys_tell(n, &status);
    assert_int_equal(status.keyed, 1);
    node_world_free(w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_replica_that_went_to_another_lane_holds_nothing_up),
        cmocka_unit_test(nor_does_one_that_went_to_another_node),
        cmocka_unit_test(the_first_payment_may_bring_the_key),
        cmocka_unit_test(shards_at_rest_have_no_key_that_they_have_not_heard_of),
    };
    hash_init();
    logger_set_level(LOG_ERROR);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
