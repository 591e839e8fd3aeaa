/* Whole nodes that join a running cluster and leave it. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "tests/support/node_check.h"

static const struct catalog_model *model(struct node_world *w)
{
    return node_world_node(w, 0)->model;
}

static bool has_ended(void *arg)
{
    const struct catalog_model *m = model(arg);
    for (size_t i = 0; i < m->operations_count; i++) {
        if (operation_is_open(&m->operations[i])) {
            return false;
        }
    }
    return m->operations_count > 0;
}

static void add_node(struct node_world *w, const char *name, const char *peer, const char *client)
{
    node_check_ok(node_world_verb(
        w, 0, REQUEST_NODES_ADD, 0,
        (const char *const[]){"to", name, "peer", peer, "client", client, "zone", "room-2", NULL}));
    node_world_advance(w, 1000);
}

/* It waits by itself until it is added, and then has all that a node has, also after its next start. */
static void a_node_joins_and_another_leaves(void **state)
{
    (void)state;
    struct node_world *w = node_world_new_joining(3, 2, 2);
    node_world_start_all(w);
    assert_int_equal(node_world_start(w, 3), SG_OK);
    assert_true(node_world_formed(w, 20000));
    node_check_ok(node_world_apply(w, 0, SHARDS_AB));
    node_world_advance(w, 3000);
    assert_int_equal(node_state(node_world_node(w, 3)), NODE_FORMING);
    assert_null(node_world_node(w, 3)->catalog);

    add_node(w, "n4", "tcp://10.0.0.4:1", "tcp://10.0.0.4:2");
    assert_true(node_world_until(w, has_ended, w, 60000));
    node_world_advance(w, 1000); /* The last word of it reaches n4, too. */
    struct node *n4 = node_world_node(w, 3);
    assert_int_equal(n4->self->id, 4);
    assert_int_equal(node_state(n4), NODE_RUNNING);
    assert_int_equal(n4->model->version, model(w)->version);
    assert_non_null(n4->audit.group);
    assert_false(n4->audit.is_new); /* Others took it in: it wrote no first entry, at no time. */
    assert_true(span_is(catalog_node_named(n4->model, span_str("n4"))->zone, "room-2"));
    node_check_ok(node_check_submit(w, 3, "through-n4", ABA_A));
    /* Who looks after the cluster looks at it, too. */
    struct node_member *seen = &node_world_node(w, 0)->members[3];
    (void)snprintf(seen->version, sizeof seen->version, "0.0.1");
    const struct reply *r = node_world_verb(w, 0, REQUEST_DOCTOR, 0, (const char *const[]){NULL});
    node_check_ok(r);
    assert_true(node_check_has(r->json, "runs version 0.0.1"));

    /* The leader of a shard goes, with all that it has; n4 takes its place. */
    size_t leader = node_world_leader(w, ABA_A, 3000);
    const char *name = node_world_node(w, leader)->self->name;
    char going[NAME_SIZE_MAX + 1];
    (void)snprintf(going, sizeof going, "%s", name);
    node_check_ok(node_world_verb(w, 3, REQUEST_NODES_REMOVE, 0, (const char *const[]){"from", going, NULL}));
    node_world_advance(w, 1000);
    size_t other = leader == 0 ? 1 : 0;
    for (int i = 0; i < 120 && (node_world_node(w, other)->model->nodes_count != 3 ||
                                node_world_node(w, other)->model->operations_count == 0);
         i++) {
        node_world_advance(w, 1000);
    }
    const struct catalog_model *m = node_world_node(w, other)->model;
    assert_int_equal(m->nodes_count, 3);
    assert_null(catalog_node_named(m, span_str(going)));
    for (size_t i = 0; i < m->cluster.shards_count; i++) {
        assert_int_equal(m->shards[i].replicas_count, 3);
    }
    node_world_advance(w, 10000);
    /* Whatever it does, nobody hears it, and its disk can't vote: also after a start. */
    node_world_kill(w, leader);
    node_check_ok(node_check_submit(w, 3, "without-it", ABA_A));
    assert_int_equal(node_world_start(w, leader), SG_OK);
    node_world_advance(w, 5000);
    assert_int_equal(node_state(node_world_node(w, leader)), NODE_REFUSED);
    assert_non_null(strstr(node_world_node(w, leader)->refusal, "removed from the cluster"));

    /* n4 knows who it is, and where the others are. */
    node_world_kill(w, 3);
    assert_int_equal(node_world_start(w, 3), SG_OK);
    node_world_advance(w, 5000);
    assert_int_equal(node_world_node(w, 3)->self->id, 4);
    assert_int_equal(node_state(node_world_node(w, 3)), NODE_RUNNING);
    node_check_ok(node_check_submit(w, 3, "after-its-start", ABA_B));
    node_world_free(w);
}

/* Payments are encrypted when most nodes could go on with them. One on another site could not. */
static void a_standby_with_the_key_takes_over_from_nobody(void **state)
{
    static const uint8_t key[KEY_SIZE] = {7};
    (void)state;
    struct node_world *w = node_world_new_joining(3, 1, 1);
    node_world_start_all(w);
    assert_true(node_world_formed(w, 20000));
    node_world_advance(w, 3000);
    node_world_set_key(w, key);
    assert_int_equal(node_world_start(w, 3), SG_OK);
    node_check_ok(node_world_verb(w, 0, REQUEST_NODES_ADD, 0,
                                  (const char *const[]){"to", "n4", "peer", "tcp://10.0.0.4:1", "client",
                                                        "tcp://10.0.0.4:2", "standby", "true", NULL}));
    node_world_advance(w, 1000);
    assert_true(node_world_until(w, has_ended, w, 60000));
    for (size_t i = 0; i < 2; i++) { /* One has it, then most. */
        node_world_kill(w, i);
        assert_int_equal(node_world_start(w, i), SG_OK);
        node_world_advance(w, 20000);
        assert_int_equal(model(w)->keys_count, i);
    }
    node_world_free(w);
}

/* With founders that were never started, or are all empty, it stays alone. */
static void who_joins_founds_nothing(void **state)
{
    (void)state;
    struct node_world *w = node_world_new_joining(3, 2, 1);
    assert_int_equal(node_world_start(w, 3), SG_OK);
    assert_int_equal(node_world_start(w, 4), SG_OK);
    assert_int_equal(node_world_start(w, 1), SG_OK);
    node_world_advance(w, 20000);
    for (size_t i = 1; i < 5; i++) {
        struct node *n = node_world_node(w, i);
        assert_true(n == NULL || (!n->formed && n->catalog == NULL));
    }
    node_world_free(w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_node_joins_and_another_leaves),
        cmocka_unit_test(a_standby_with_the_key_takes_over_from_nobody),
        cmocka_unit_test(who_joins_founds_nothing),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
