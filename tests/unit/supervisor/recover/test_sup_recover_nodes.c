/* A cluster goes on from a backup after nodes have joined it and left. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "proto/base/hash.h"
#include "proto/base/mem.h"
#include "tests/support/node_check.h"
#include "tests/support/recover_world.h"

static const struct catalog_model *model_of(struct node_world *w, size_t node)
{
    return node_world_node(w, node)->model;
}

/* Until no operation on a node is open any more. */
static void wait_for_nodes(struct node_world *w, size_t count)
{
    for (int i = 0; i < 120; i++) {
        const struct catalog_model *m = model_of(w, 0);
        bool is_over = m->nodes_count == count && m->operations_count > 0;
        for (size_t k = 0; k < m->operations_count; k++) {
            is_over = is_over && !operation_is_open(&m->operations[k]);
        }
        if (is_over) {
            return;
        }
        node_world_advance(w, 1000);
    }
    fail_msg("the cluster has %zu nodes", model_of(w, 0)->nodes_count);
}

static struct node_world *with_n4(void)
{
    struct node_world *w = node_world_new_joining(NODES, 1, LANES);
    node_world_start_all(w);
    assert_int_equal(node_world_start(w, 3), SG_OK);
    assert_true(node_world_formed(w, 20000));
    node_check_ok(node_world_apply(w, 0, SHARDS_AB));
    node_world_advance(w, 3000);
    node_check_ok(node_world_verb(w, 0, REQUEST_NODES_ADD, 0,
                                  (const char *const[]){"to", "n4", "peer", "tcp://10.0.0.4:1", "client",
                                                        "tcp://10.0.0.4:2", "zone", "room-2", NULL}));
    wait_for_nodes(w, 4);
    node_world_advance(w, 5000); /* Nobody waits until who only follows has all. */
    return w;
}

/* Three of four nodes vote about the catalog. One of them and the fourth are no majority that has all of it. */
static void who_only_follows_proves_nothing(void **state)
{
    (void)state;
    struct test_dir dir;
    char first[PATH_SIZE];
    char fourth[PATH_SIZE];
    const char *const paths[] = {first, fourth};
    test_dir_make(&dir);
    (void)snprintf(first, sizeof first, "%s/first", dir.path);
    (void)snprintf(fourth, sizeof fourth, "%s/fourth", dir.path);
    struct node_world *w = with_n4();
    for (size_t i = 0; i < NODES + 1; i++) {
        node_world_kill(w, i);
    }
    (void)recover_take(w, 0, first, true, NULL);
    (void)recover_take(w, 3, fourth, true, NULL);
    json_t *p = recover_plan(paths, 2, NULL);
    const json_t *catalog = json_array_get(json_object_get(p, "groups"), 0);
    assert_int_equal(json_array_size(json_object_get(catalog, "voters")), 3);
    assert_non_null(strstr(plan_text(catalog, "may_be_lost"), "what the other replicas had"));
    json_decref(p);
    node_world_free(w);
    test_dir_remove(&dir);
}

/* n4 joined, and n2 was removed: ids have a gap, and no founder's file names all who are there. */
static void nodes_that_came_and_went(void **state)
{
    (void)state;
    static const size_t stay[] = {0, 2, 3};
    struct test_dir dir;
    char path[PATH_SIZE];
    char why[ARCHIVE_WHY_SIZE] = "";
    const char *const paths[] = {path};
    struct refound_counts counts;
    test_dir_make(&dir);
    (void)snprintf(path, sizeof path, "%s/backup", dir.path);
    struct node_world *w = with_n4();
    node_check_ok(node_world_verb(w, 0, REQUEST_NODES_REMOVE, 0, (const char *const[]){"from", "n2", NULL}));
    wait_for_nodes(w, 3);
    node_check_ok(node_check_submit(w, 0, "accepted", ABA_A));

    for (size_t i = 0; i < NODES + 1; i++) {
        node_world_kill(w, i);
    }
    (void)recover_take(w, 0, path, true, NULL);
    json_t *p = recover_plan(paths, 1, NULL);
    for (size_t i = 0; i < 3; i++) {
        (void)recover_node(w, stay[i], &dir, p, paths, 1, NULL);
    }
    struct node_config *config = recover_config(&dir, 1);
    assert_int_equal(recover_follow(p, paths, 1, NULL, config, &counts, why), SG_REFUSED);
    assert_non_null(strstr(why, "been removed"));
    mem_free(config);
    for (size_t i = 0; i < 3; i++) {
        assert_int_equal(node_world_start(w, stay[i]), SG_OK);
    }
    assert_true(node_world_leader(w, ABA_A, 20000) < NODES + 1);
    node_world_advance(w, 3000);
    assert_int_equal(node_world_node(w, 3)->self->id, 4);
    assert_int_equal(node_state(node_world_node(w, 3)), NODE_RUNNING);
    assert_int_equal(model_of(w, 3)->nodes_count, 3);
    node_check_ok(node_check_submit(w, 3, "through-n4", ABA_A));
    json_decref(p);
    node_world_free(w);
    test_dir_remove(&dir);
}

int main(void)
{
    hash_init();
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(nodes_that_came_and_went),
        cmocka_unit_test(who_only_follows_proves_nothing),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
