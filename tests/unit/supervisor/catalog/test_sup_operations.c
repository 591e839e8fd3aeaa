/* Operations: what moving a replica changes in the catalog, and what a node makes of it. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "supervisor/node/control/placing.h"
#include "tests/support/catalog_rig.h"
#include "tests/support/node_check.h"

#define ABA 231380104u
#define CONFIG(replicas)                                                                      \
    "endpoints:\n  bank: {kind: directory, drop_dir: in, staging_dir: st}\n"                  \
    "shards:\n  \"231380104\": {destination_name: B, origin: \"121042882\", origin_name: A, " \
    "windows: {zone: UTC}, endpoint: bank, replicas: [" replicas "]}\n"

#define OTHER_SHARD(replicas)                                                                 \
    "endpoints:\n  other: {kind: directory, drop_dir: in2, staging_dir: st2}\n"               \
    "shards:\n  \"021000021\": {destination_name: C, origin: \"091000019\", origin_name: A, " \
    "windows: {zone: UTC}, endpoint: other, replicas: [" replicas "]}\n"

/* A catalog of level 2 with this many nodes and one shard. */
static struct catalog_rig *begin(size_t nodes, const char *config)
{
    struct catalog_rig *r = catalog_rig_new(nodes);
    struct level_settings to = {.level = LEVEL_MOVES, .program = span_str(level_program(LEVEL_MOVES))};
    struct bytes encoded = BYTES_NONE;
    level_settings_encode(&to, &encoded);
    struct catalog_change change = {.kind = CATALOG_LEVEL, .encoded = span_bytes(&encoded)};
    r->level = LEVEL_MOVES;
    assert_int_equal(catalog_rig_apply(r, r->model->version, &change, 1), SG_OK);
    bytes_release(&encoded);
    catalog_rig_applied(r, config);
    return r;
}

static struct catalog_wish wish_of(enum operation_kind kind, const char *from, const char *to)
{
    return (struct catalog_wish){.kind = kind,
                                 .routing_number = {kind == OPERATION_REPLACE ? 0 : ABA},
                                 .from = span_str(from),
                                 .to = span_str(to),
                                 .by = span_str("user/alice"),
                                 .now_ms = 1000};
}

static enum sg_err plan(struct catalog_rig *r, const struct catalog_wish *wish, struct catalog_plan *out,
                        struct span *name)
{
    return catalog_plan_operation(r->model, wish, &r->arena, out, name, r->why, sizeof r->why);
}

static void applied(struct catalog_rig *r, const struct catalog_plan *p)
{
    assert_int_equal(catalog_rig_apply(r, r->model->version, p->changes, p->changes_count), SG_OK);
}

/* Planned and applied; the operation's name. */
static struct span operate(struct catalog_rig *r, enum operation_kind kind, const char *from, const char *to)
{
    struct catalog_wish wish = wish_of(kind, from, to);
    struct catalog_plan p;
    struct span name;
    if (plan(r, &wish, &p, &name) != SG_OK) {
        fail_msg("%s", r->why);
    }
    assert_true(p.changes_count > 0);
    applied(r, &p);
    return name;
}

static const struct operation_settings *operation(const struct catalog_rig *r, struct span name)
{
    for (size_t i = 0; i < r->model->operations_count; i++) {
        if (span_eq(r->model->operations[i].name, name)) {
            return &r->model->operations[i];
        }
    }
    return NULL;
}

static void finish(struct catalog_rig *r, struct span name)
{
    struct catalog_plan p;
    catalog_plan_end(r->model, operation(r, name), 2000, &r->arena, &p);
    applied(r, &p);
    assert_false(operation_is_open(operation(r, name)));
}

static struct catalog_place place(const struct catalog_rig *r, uint64_t node)
{
    struct catalog_place out;
    catalog_place(r->model, &r->model->shards[0], node, &out);
    return out;
}

static bool votes(const struct catalog_rig *r, uint64_t node)
{
    struct catalog_place p = place(r, 1);
    for (size_t i = 0; i < p.voters_count; i++) {
        if (p.voters[i] == node) {
            return true;
        }
    }
    return false;
}

/* --- A replica moves ------------------------------------------------------------------------- */

static void a_move_is_a_wish_until_it_has_come_true(void **state)
{
    (void)state;
    struct catalog_rig *r = begin(4, CONFIG("n1, n2, n3"));
    assert_int_equal(place(r, 1).founders_count, 3);
    assert_false(place(r, 4).is_held);
    struct span name = operate(r, OPERATION_MOVE, "n1", "n4");
    uint64_t version = place(r, 1).version;
    assert_int_not_equal(version, 0);
    assert_true(votes(r, 4));
    assert_false(votes(r, 1));
    /* Who leaves keeps what it has, and who comes is taken in, and founds nothing. */
    assert_true(place(r, 1).is_held);
    assert_true(place(r, 1).is_watched);
    assert_int_equal(place(r, 1).founders_count, 3); /* Nobody may have begun the group yet. */
    assert_true(place(r, 4).is_held);
    assert_int_equal(place(r, 4).founders_count, 0);
    finish(r, name);
    assert_int_equal(operation(r, name)->state, OPERATION_DONE);
    assert_false(place(r, 1).is_held);
    assert_false(place(r, 4).is_watched);
    assert_int_equal(place(r, 2).founders_count, 0); /* It runs for certain. */
    /* Back again: not as a founder, since it has forgotten all. */
    name = operate(r, OPERATION_MOVE, "n4", "n1");
    assert_true(place(r, 1).version > version);
    assert_true(place(r, 1).is_held);
    assert_int_equal(place(r, 1).founders_count, 0);
    finish(r, name);
    catalog_rig_free(r);
}

static void a_cancelled_move_goes_back(void **state)
{
    (void)state;
    struct catalog_rig *r = begin(4, CONFIG("n1, n2, n3"));
    struct span name = operate(r, OPERATION_MOVE, "n1", "n4");
    uint64_t version = place(r, 1).version;
    struct catalog_plan p;
    assert_int_equal(catalog_plan_cancel(r->model, name, &r->arena, &p, r->why, sizeof r->why), SG_OK);
    applied(r, &p);
    assert_true(votes(r, 1));
    assert_false(votes(r, 4));
    assert_true(place(r, 4).is_held); /* Until the group has sent it away. */
    assert_true(place(r, 1).version > version);
    assert_int_equal(catalog_plan_cancel(r->model, name, &r->arena, &p, r->why, sizeof r->why), SG_OK);
    assert_int_equal(p.changes_count, 0);
    finish(r, name);
    assert_int_equal(operation(r, name)->state, OPERATION_CANCELLED);
    assert_false(place(r, 4).is_held);
    catalog_rig_free(r);
}

static void the_same_wish_again_is_the_same_operation(void **state)
{
    (void)state;
    struct catalog_rig *r = begin(4, CONFIG("n1, n2, n3"));
    struct catalog_wish wish = wish_of(OPERATION_MOVE, "n1", "n4");
    struct span name = operate(r, OPERATION_MOVE, "n1", "n4");
    struct catalog_plan p;
    struct span again;
    assert_int_equal(plan(r, &wish, &p, &again), SG_OK);
    assert_int_equal(p.changes_count, 0);
    assert_true(span_eq(name, again));
    finish(r, name);
    assert_int_equal(plan(r, &wish, &p, &again), SG_OK);
    assert_int_equal(p.changes_count, 0);
    assert_int_equal(again.n, 0); /* It is so. */
    catalog_rig_free(r);
}

static void a_pin_goes_with_its_replica(void **state)
{
    (void)state;
    static const struct {
        const char *to;
        size_t left;
    } rows[] = {{"n1", 0}, {"n2", 1}};
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct catalog_rig *r = begin(4, CONFIG("n1, n2, n3"));
        const struct span shard = span_str("231380104");
        const struct steering_settings pin = {.name = shard,
                                              .to = span_str(rows[i].to),
                                              .reason = span_str("test"),
                                              .by = span_str("user/alice"),
                                              .made_ms = 1000,
                                              .expires_ms = 9000};
        struct catalog_plan p;
        assert_int_equal(
            catalog_plan_steering(r->model, CATALOG_PIN, shard, &pin, &r->arena, &p, r->why, sizeof r->why),
            SG_OK);
        applied(r, &p);
        assert_int_equal(r->model->pins_count, 1);
        (void)operate(r, OPERATION_MOVE, "n1", "n4");
        assert_int_equal(r->model->pins_count, rows[i].left);
        catalog_rig_free(r);
    }
}

static void what_would_harm_is_refused(void **state)
{
    (void)state;
    static const struct {
        const char *config;
        enum operation_kind kind;
        const char *from, *to;
        bool is_forced;
        enum sg_err err;
        const char *part;
    } rows[] = {
        {CONFIG("n1, n2, n3"), OPERATION_REMOVE, "n1", "", false, SG_REFUSED, "--force"},
        {CONFIG("n1, n2, n3"), OPERATION_REMOVE, "n1", "", true, SG_OK, ""},
        {CONFIG("n1, n2, n3, n4"), OPERATION_REMOVE, "n1", "", false, SG_OK, ""},
        {CONFIG("n1, n2"), OPERATION_REMOVE, "n1", "", true, SG_REFUSED, "the minimum is 2"},
        {CONFIG("n1, n2, n3, n4, n5"), OPERATION_ADD, "", "n6", false, SG_REFUSED, "which is the limit"},
        {CONFIG("n1, n2, n3"), OPERATION_MOVE, "n1", "n9", false, SG_NOTFOUND, "there is no node n9"},
        {CONFIG("n1, n2, n3"), OPERATION_MOVE, "n4", "n5", false, SG_INVALID, "has no replica"},
        {CONFIG("n1, n2, n3"), OPERATION_MOVE, "n1", "n2", false, SG_INVALID, "already"},
        {CONFIG("n1, n2"), OPERATION_REPLACE, "", "n1", false, SG_REFUSED, "has no quorum without this node"},
        {CONFIG("n1, n2"), OPERATION_REPLACE, "", "n3", false, SG_OK, ""},
        {CONFIG("n1, n2, n3"), OPERATION_REPLACE, "", "n9", false, SG_NOTFOUND, "there is no node n9"},
    };
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct catalog_rig *r = begin(6, rows[i].config);
        struct catalog_wish wish = wish_of(rows[i].kind, rows[i].from, rows[i].to);
        struct catalog_plan p;
        struct span name;
        wish.is_forced = rows[i].is_forced;
        r->why[0] = '\0';
        enum sg_err err = plan(r, &wish, &p, &name);
        if (err != rows[i].err || strstr(r->why, rows[i].part) == NULL) {
            fail_msg("row %zu: %s: %s", i, sg_err_name(err), r->why);
        }
        catalog_rig_free(r);
    }
}

static void one_at_a_time_of_a_shard(void **state)
{
    (void)state;
    struct catalog_rig *r = begin(5, CONFIG("n1, n2, n3"));
    struct span name = operate(r, OPERATION_MOVE, "n1", "n4");
    struct catalog_plan p;
    struct span other;
    struct catalog_wish wish = wish_of(OPERATION_MOVE, "n2", "n5");
    assert_int_equal(plan(r, &wish, &p, &other), SG_REFUSED);
    assert_non_null(strstr(r->why, "op wait"));
    wish = wish_of(OPERATION_REPLACE, "", "n1");
    assert_int_equal(plan(r, &wish, &p, &other), SG_REFUSED);
    finish(r, name);
    assert_int_equal(plan(r, &wish, &p, &other), SG_OK);
    catalog_rig_free(r);
}

/* --- A node comes back without its disk ---------------------------------------------------------- */

static void a_lost_directory_votes_nowhere(void **state)
{
    (void)state;
    struct catalog_rig *r = begin(3, CONFIG("n1, n2, n3"));
    const struct identity first = catalog_model_node(r->model, 3)->identity;
    struct identity next = {.b = {77}};
    struct span name = operate(r, OPERATION_REPLACE, "", "n3");
    struct catalog_place shared;
    struct catalog_plan p;
    assert_true(catalog_is_gone(catalog_model_node(r->model, 3)));
    assert_false(votes(r, 3));
    catalog_place_shared(r->model, &shared);
    assert_int_equal(shared.voters_count, 2);
    uint64_t version = place(r, 1).version;

    catalog_plan_return(r->model, operation(r, name), &next, SPAN_NONE, &r->arena, &p);
    applied(r, &p);
    assert_true(votes(r, 3));
    assert_true(place(r, 1).version > version);
    assert_int_equal(place(r, 3).founders_count, 0); /* It may have been in the group. */
    assert_int_equal(place(r, 1).founders_count, 3);
    assert_int_equal(catalog_plan_cancel(r->model, name, &r->arena, &p, r->why, sizeof r->why), SG_REFUSED);
    finish(r, name);
    /* Nobody takes its place without an operation. */
    struct node_settings back = *catalog_model_node(r->model, 3);
    struct bytes encoded = BYTES_NONE;
    back.identity = first;
    node_settings_encode(&back, &encoded);
    struct catalog_change change = {
        .kind = CATALOG_NODE, .name = span_str("n3"), .encoded = span_bytes(&encoded)};
    assert_int_equal(catalog_rig_apply(r, r->model->version, &change, 1), SG_CONFLICT);
    bytes_release(&encoded);
    catalog_rig_free(r);
}

/* A wrong name takes no good directory away, neither that of the node that leads the catalog. */
static void who_runs_is_not_replaced(void **state)
{
    (void)state;
    struct node_world *w = node_check_serving(1);
    node_world_advance(w, 1000);
    for (size_t i = 0; i < 3; i++) {
        const char *const to[] = {"to", node_world_node(w, i)->self->name, NULL};
        node_check_refused(node_world_verb(w, 0, REQUEST_NODES_REPLACE, 0, to), SG_REFUSED,
                           "running with its current data directory");
    }
    node_world_free(w);
}

static size_t tells_of(struct node *n, uint64_t group)
{
    struct message_placing told[PLACINGS_TOLD_MAX];
    size_t count = placing_tell(n, told);
    size_t found = 0;
    for (size_t i = 0; i < count; i++) {
        found += told[i].group == group;
    }
    return found;
}

/* The one before may be gone, and a leader of the catalog that started since would wait for his word for ever. */
static void who_leads_now_tells_what_has_come_true(void **state)
{
    (void)state;
    struct node_world *w = node_check_serving(1);
    size_t catalog = node_world_leader(w, 0, 1000);
    size_t lost = (catalog + 1) % 3;
    const char *const to[] = {"to", ((const char *const[]){"n1", "n2", "n3"})[lost], NULL};
    struct message_placing placed = {.group = 77, .version = 5, .step = GROUP_IS_PLACED};
    const struct message_node_status status = {.placings = &placed, .placings_count = 1};
    struct node *n = node_world_node(w, (catalog + 2) % 3);

    node_world_kill(w, lost);
    node_world_advance(w, 3000);
    node_check_ok(node_world_verb(w, catalog, REQUEST_NODES_REPLACE, 0, to));
    node_world_advance(w, 1000);
    placing_hear(n, catalog + 1, &status);
    assert_int_equal(tells_of(n, 77), 0); /* Each tells what it leads. */
    placing_told(n, &n->lanes[0], &placed);
    assert_int_equal(tells_of(n, 77), 1);
    node_world_free(w);
}

/* It would have no majority, and the node would wait for it. */
static void no_shard_begins_without_a_majority(void **state)
{
    (void)state;
    struct catalog_rig *r = begin(3, CONFIG("n1, n2, n3"));
    struct catalog_plan p;
    (void)operate(r, OPERATION_REPLACE, "", "n3");
    assert_int_equal(catalog_rig_plan(r, OTHER_SHARD("n1, n3"), &p), SG_INVALID);
    assert_non_null(strstr(r->why, "n3 is being replaced"));
    assert_int_equal(catalog_rig_plan(r, OTHER_SHARD("n1, n2"), &p), SG_OK);
    assert_int_equal(catalog_rig_plan(r, OTHER_SHARD("n1, n2, n3"), &p), SG_OK);
    catalog_rig_free(r);
}

/* Somebody emptied the next one before the node was in all groups again. */
static void the_next_directory_may_be_lost_too(void **state)
{
    (void)state;
    struct catalog_rig *r = begin(3, CONFIG("n1, n2, n3"));
    const struct identity next = {.b = {77}};
    struct span name = operate(r, OPERATION_REPLACE, "", "n3");
    struct catalog_wish wish = wish_of(OPERATION_REPLACE, "", "n3");
    struct catalog_plan p;
    struct span again;
    wish.is_empty = true;
    assert_int_equal(plan(r, &wish, &p, &again), SG_OK);
    assert_int_equal(p.changes_count, 0); /* It has none: that is what the operation is about. */
    catalog_plan_return(r->model, operation(r, name), &next, SPAN_NONE, &r->arena, &p);
    applied(r, &p);
    wish.is_empty = false;
    assert_int_equal(plan(r, &wish, &p, &again), SG_OK);
    assert_int_equal(p.changes_count, 0); /* Only said once more. */
    wish.is_empty = true;
    assert_int_equal(plan(r, &wish, &p, &again), SG_OK);
    assert_true(span_eq(name, again));
    applied(r, &p);
    assert_true(catalog_is_gone(catalog_model_node(r->model, 3)));
    assert_false(votes(r, 3));
    assert_int_equal(r->model->operations_count, 1);
    assert_memory_equal(&operation(r, name)->identity, &next, sizeof next);
    catalog_rig_free(r);
}

/* The disk was found again. */
static void a_replacement_can_be_called_off(void **state)
{
    (void)state;
    struct catalog_rig *r = begin(3, CONFIG("n1, n2, n3"));
    const struct identity first = catalog_model_node(r->model, 3)->identity;
    struct span name = operate(r, OPERATION_REPLACE, "", "n3");
    struct catalog_plan p;
    assert_int_equal(catalog_plan_cancel(r->model, name, &r->arena, &p, r->why, sizeof r->why), SG_OK);
    applied(r, &p);
    assert_memory_equal(&catalog_model_node(r->model, 3)->identity, &first, sizeof first);
    assert_true(votes(r, 3));
    finish(r, name);
    assert_int_equal(operation(r, name)->state, OPERATION_CANCELLED);
    catalog_rig_free(r);
}

static void old_operations_make_room(void **state)
{
    (void)state;
    struct catalog_rig *r = begin(4, CONFIG("n1, n2, n3"));
    for (int i = 0; i < OPERATIONS_MAX + 3; i++) {
        finish(r, operate(r, OPERATION_MOVE, i % 2 == 0 ? "n1" : "n4", i % 2 == 0 ? "n4" : "n1"));
    }
    assert_int_equal(r->model->operations_count, OPERATIONS_MAX);
    catalog_rig_free(r);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_move_is_a_wish_until_it_has_come_true),
        cmocka_unit_test(a_cancelled_move_goes_back),
        cmocka_unit_test(the_same_wish_again_is_the_same_operation),
        cmocka_unit_test(a_pin_goes_with_its_replica),
        cmocka_unit_test(what_would_harm_is_refused),
        cmocka_unit_test(one_at_a_time_of_a_shard),
        cmocka_unit_test(a_lost_directory_votes_nowhere),
        cmocka_unit_test(who_runs_is_not_replaced),
        cmocka_unit_test(who_leads_now_tells_what_has_come_true),
        cmocka_unit_test(no_shard_begins_without_a_majority),
        cmocka_unit_test(the_next_directory_may_be_lost_too),
        cmocka_unit_test(a_replacement_can_be_called_off),
        cmocka_unit_test(old_operations_make_room),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
