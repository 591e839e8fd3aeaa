/* Whole nodes: a leader whose catalog is behind does not undo a move that its shard has already made. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "proto/base/fault.h"
#include "tests/support/node_check.h"

#define NODES 4

static bool hides_catalog(void *behind, size_t from, size_t to, struct span frame)
{
    struct arena a = ARENA_INIT;
    struct frame f;
    bool passes = true;
    (void)from;
    assert_int_equal(frame_decode(frame, &a, &f), SG_OK);
    for (size_t i = 0; to == *(size_t *)behind && i < f.messages_count; i++) {
        const struct message *m = &f.messages[i];
        passes = passes && !(m->kind == MESSAGE_APPEND_ENTRIES && m->group == 0);
    }
    arena_release(&a);
    return passes;
}

static const char *name_of(struct node_world *w, size_t node)
{
    return node_world_node(w, node)->self->name;
}

/* Return the replicas of the shard as this node knows them, with a bit for each node. */
static unsigned replicas_of(struct node_world *w, size_t node)
{
    struct group_status status;
    unsigned nodes = 0;
    group_status(shard_group(node_world_slot(w, node, ABA_A)->shard), &status);
    for (size_t i = 0; i < status.replicas_count; i++) {
        nodes |= 1u << (status.replicas[i].node - 1);
    }
    return nodes;
}

/* Move a replica without one node's catalog hearing of it, and let that node lead. Return true if the move stands. */
static bool move_stands(void)
{
    struct node_world *w = node_check_formed(NODES, 1);
    node_check_ok(node_world_apply(w, 0, "231380104"));
    size_t catalog = node_world_leader(w, 0, 3000);
    size_t leader = node_world_leader(w, ABA_A, 3000);
    unsigned before = replicas_of(w, leader);
    size_t to = (size_t)__builtin_ctz(~before);
    size_t behind = (size_t)__builtin_ctz(before & ~(1u << catalog | 1u << leader));
    size_t from = (size_t)__builtin_ctz(before & ~(1u << behind | 1u << leader));
    unsigned after = (before & ~(1u << from)) | 1u << to;

    node_world_set_filter(w, hides_catalog, &behind);
    const char *const move[] = {"from", name_of(w, from), "to", name_of(w, to), NULL};
    node_check_ok(node_world_verb(w, catalog, REQUEST_REPLICA_MOVE, ABA_A, move));
    node_world_advance(w, 10000);
    assert_int_equal(replicas_of(w, leader), after);
    assert_true(node_world_node(w, behind)->model->version < node_world_node(w, catalog)->model->version);

    const char *const lead[] = {"to", name_of(w, behind), "force", "true", NULL};
    node_check_ok(node_world_verb(w, leader, REQUEST_LEADER_TRANSFER, ABA_A, lead));
    assert_int_equal(node_world_leader(w, ABA_A, 3000), behind);
    bool stands = true;
    for (unsigned i = 0; i < 50; i++) {
        node_world_advance(w, 100);
        stands = stands && replicas_of(w, behind) == after;
    }
    node_world_set_filter(w, NULL, NULL);
    node_world_free(w);
    return stands;
}

static void a_leader_with_an_old_catalog_undoes_no_move(void **state)
{
    (void)state;
    assert_true(move_stands());
    fault_set_bugs("placed-by-old-wish");
    assert_false(move_stands());
    fault_set_bugs("");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_leader_with_an_old_catalog_undoes_no_move),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
