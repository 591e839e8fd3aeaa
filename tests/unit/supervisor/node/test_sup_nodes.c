/* What the catalog says of nodes that come to a running cluster and leave it, and of zones. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "tests/support/catalog_rig.h"

#define ONE_SHARD                                                                             \
    "endpoints:\n  bank: {kind: directory, drop_dir: in, staging_dir: st}\n"                  \
    "shards:\n  \"231380104\": {destination_name: B, origin: \"121042882\", origin_name: A, " \
    "windows: {zone: UTC}, endpoint: bank}\n"

#define ABA_A 231380104u

static struct catalog_rig *begin(size_t nodes)
{
    struct catalog_rig *r = catalog_rig_new(nodes);
    const struct level_settings to = {.level = LEVEL_MOVES, .program = span_str(level_program(LEVEL_MOVES))};
    struct bytes encoded = BYTES_NONE;
    level_settings_encode(&to, &encoded);
    struct catalog_change change = {.kind = CATALOG_LEVEL, .encoded = span_bytes(&encoded)};
    r->level = LEVEL_MOVES;
    assert_int_equal(catalog_rig_apply(r, r->model->version, &change, 1), SG_OK);
    bytes_release(&encoded);
    return r;
}

static enum sg_err plan(struct catalog_rig *r, enum operation_kind kind, const char *node,
                        struct catalog_plan *out, struct span *name)
{
    struct catalog_wish w = {.kind = kind, .by = span_str("user/alice"), .now_ms = 1000};
    w.is_standby = node[0] == 's';
    if (kind == OPERATION_JOIN) {
        w.to = span_str(node);
        w.peer = span_str(arena_printf(&r->arena, "tcp://%s:1", node));
        w.client = span_str(arena_printf(&r->arena, "tcp://%s:2", node));
    } else {
        w.from = span_str(node);
    }
    r->why[0] = '\0';
    return catalog_plan_operation(r->model, &w, &r->arena, out, name, r->why, sizeof r->why);
}

static void applied(struct catalog_rig *r, const struct catalog_plan *p)
{
    assert_true(p->changes_count > 0);
    if (catalog_rig_apply(r, r->model->version, p->changes, p->changes_count) != SG_OK) {
        fail_msg("%s", r->why);
    }
}

static const struct operation_settings *open_one(const struct catalog_rig *r, enum operation_kind kind)
{
    for (size_t i = 0; i < r->model->operations_count; i++) {
        if (operation_is_open(&r->model->operations[i]) && r->model->operations[i].kind == kind) {
            return &r->model->operations[i];
        }
    }
    return NULL;
}

static void finish(struct catalog_rig *r, enum operation_kind kind)
{
    struct catalog_plan p;
    catalog_plan_end(r->model, open_one(r, kind), 2000, &r->arena, &p);
    applied(r, &p);
}

/* Added, and its data directory has answered. */
static void add(struct catalog_rig *r, const char *node, uint8_t identity)
{
    const struct identity directory = {.b = {identity}};
    struct catalog_plan p;
    struct span name;
    if (plan(r, OPERATION_JOIN, node, &p, &name) != SG_OK) {
        fail_msg("%s", r->why);
    }
    applied(r, &p);
    catalog_plan_return(r->model, open_one(r, OPERATION_JOIN), &directory, SPAN_NONE, &r->arena, &p);
    applied(r, &p);
    finish(r, OPERATION_JOIN);
}

static struct catalog_place shared(const struct catalog_rig *r)
{
    struct catalog_place place;
    catalog_place_shared(r->model, &place);
    return place;
}

/* It listens, as four voters stand no more failures than three; a fifth one makes it vote. */
static void a_node_is_added(void **state)
{
    (void)state;
    struct catalog_rig *r = begin(3);
    struct catalog_plan p;
    struct span name;
    struct span again;
    assert_int_equal(plan(r, OPERATION_JOIN, "n4", &p, &name), SG_OK);
    applied(r, &p);
    const struct node_settings *n4 = catalog_node_named(r->model, span_str("n4"));
    assert_int_equal(n4->id, 4);
    assert_int_equal(n4->stage, NODE_JOINS);
    assert_int_equal(shared(r).voters_count + shared(r).listeners_count, 3); /* Nobody counts on it yet. */
    assert_int_equal(plan(r, OPERATION_JOIN, "n4", &p, &again), SG_OK);
    assert_int_equal(p.changes_count, 0);
    assert_true(span_eq(name, again));
    const struct identity directory = {.b = {44}};
    catalog_plan_return(r->model, open_one(r, OPERATION_JOIN), &directory, SPAN_NONE, &r->arena, &p);
    applied(r, &p);
    assert_int_equal(catalog_node_named(r->model, span_str("n4"))->stage, NODE_STAYS);
    assert_int_equal(shared(r).voters_count, 3);
    assert_int_equal(shared(r).listeners_count, 1);
    assert_int_equal(shared(r).voters[3], 4);
    finish(r, OPERATION_JOIN);
    add(r, "n5", 55);
    assert_int_equal(shared(r).voters_count, 5);
    assert_int_equal(shared(r).listeners_count, 0);
    catalog_rig_free(r);
}

/* Replicas of what stood there before go to others first; then its id is nobody's and its directory counts for
 * nothing. */
static void a_node_is_removed(void **state)
{
    (void)state;
    struct catalog_rig *r = begin(3);
    struct catalog_plan p;
    struct span name;
    catalog_rig_applied(r, ONE_SHARD);
    add(r, "n4", 44);
    uint64_t version = shared(r).version;
    assert_int_equal(plan(r, OPERATION_LEAVE, "n2", &p, &name), SG_OK);
    applied(r, &p);
    assert_true(shared(r).version > version);
    assert_int_equal(shared(r).voters_count, 3);
    assert_int_equal(shared(r).voters[3], 2); /* It listens, and leads nothing. */
    /* Not before its replica is elsewhere, however it stands with the catalog. */
    catalog_plan_leaving(r->model, open_one(r, OPERATION_LEAVE), true, 1500, &r->arena, &p);
    applied(r, &p);
    assert_non_null(open_one(r, OPERATION_MOVE));
    assert_true(span_is(open_one(r, OPERATION_MOVE)->to, "n4"));
    catalog_plan_leaving(r->model, open_one(r, OPERATION_LEAVE), true, 1500, &r->arena, &p);
    assert_int_equal(p.changes_count, 0);
    finish(r, OPERATION_MOVE);
    catalog_plan_leaving(r->model, open_one(r, OPERATION_LEAVE), false, 1500, &r->arena, &p);
    assert_int_equal(p.changes_count, 0);
    catalog_plan_leaving(r->model, open_one(r, OPERATION_LEAVE), true, 1500, &r->arena, &p);
    applied(r, &p);
    assert_null(catalog_node_named(r->model, span_str("n2")));
    assert_int_equal(r->model->removed_count, 1);
    assert_int_equal(shared(r).voters_count, 3);
    assert_int_equal(shared(r).listeners_count, 0);
    finish(r, OPERATION_LEAVE);

    /* Its old directory does not come back, under its name or another one. */
    struct catalog_change old = catalog_rig_node(r, 2, "n2", "n2", 2);
    assert_int_equal(catalog_rig_apply(r, r->model->version, &old, 1), SG_CONFLICT);
    old = catalog_rig_node(r, 2, "n9", "n9", 2);
    assert_int_equal(catalog_rig_apply(r, r->model->version, &old, 1), SG_CONFLICT);
    add(r, "n5", 55);
    assert_int_equal(catalog_node_named(r->model, span_str("n5"))->id, 5); /* Not 2. */
    add(r, "n2", 22);
    assert_int_equal(catalog_node_named(r->model, span_str("n2"))->id, 2);
    catalog_rig_free(r);
}

/* It follows every group and votes in none, whatever is asked for. */
static void a_standby_counts_nowhere(void **state)
{
    (void)state;
    struct catalog_rig *r = begin(3);
    struct catalog_place place;
    struct catalog_plan p;
    struct span name;
    catalog_rig_applied(r, ONE_SHARD);
    catalog_place(r->model, &r->model->shards[0], 1, &place);
    uint64_t version = place.version;
    assert_int_equal(plan(r, OPERATION_JOIN, "s4", &p, &name), SG_OK);
    applied(r, &p);
    const struct identity directory = {.b = {44}};
    catalog_plan_return(r->model, open_one(r, OPERATION_JOIN), &directory, SPAN_NONE, &r->arena, &p);
    applied(r, &p);
    catalog_place(r->model, &r->model->shards[0], 4, &place);
    assert_true(place.version > version && place.is_held && place.is_watched);
    assert_int_equal(place.founders_count, 0);
    assert_int_equal(place.voters_count, 3);
    assert_int_equal(place.listeners_count, 1);
    assert_int_equal(place.voters[3], 4);
    assert_int_equal(shared(r).listeners_count, 1);
    finish(r, OPERATION_JOIN);

    const struct catalog_wish add_it = {.kind = OPERATION_ADD,
                                        .routing_number = {ABA_A},
                                        .to = span_str("s4"),
                                        .is_forced = true,
                                        .now_ms = 1000};
    assert_int_equal(catalog_plan_operation(r->model, &add_it, &r->arena, &p, &name, r->why, sizeof r->why),
                     SG_REFUSED);
    assert_non_null(strstr(r->why, "s4 is a standby"));
    assert_int_equal(plan(r, OPERATION_LEAVE, "n3", &p, &name), SG_REFUSED); /* It takes nobody's place. */
    add(r, "s5", 55);
    assert_int_equal(shared(r).voters_count, 3); /* Five nodes, of which three vote. */
    assert_int_equal(plan(r, OPERATION_JOIN, "s6", &p, &name), SG_REFUSED);

    assert_int_equal(plan(r, OPERATION_LEAVE, "s4", &p, &name), SG_OK);
    version = place.version;
    applied(r, &p);
    catalog_place(r->model, &r->model->shards[0], 4, &place);
    assert_true(place.version > version && !place.is_held && place.is_watched);
    assert_int_equal(place.listeners_count, 1);
    catalog_rig_free(r);
}

static void what_would_harm_is_refused(void **state)
{
    (void)state;
    static const struct {
        const char *what;
        size_t nodes;
        enum operation_kind kind;
        const char *node;
        enum sg_err err;
        const char *part;
    } rows[] = {
        {"three stay", 3, OPERATION_LEAVE, "n3", SG_REFUSED, "cannot tolerate a failure"},
        {"a shard keeps its replicas", 4, OPERATION_LEAVE, "n4", SG_OK, ""},
        {"who is not there", 4, OPERATION_LEAVE, "n9", SG_NOTFOUND, "there is no node n9"},
        {"a name that is taken", 4, OPERATION_JOIN, "n3", SG_REFUSED, "already"},
        {"no name", 4, OPERATION_JOIN, "-n", SG_INVALID, "start with a letter"},
    };
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct catalog_rig *r = begin(rows[i].nodes);
        struct catalog_plan p;
        struct span name;
        catalog_rig_applied(r, ONE_SHARD);
        if (plan(r, rows[i].kind, rows[i].node, &p, &name) != rows[i].err ||
            strstr(r->why, rows[i].part) == NULL) {
            fail_msg("%s: %s", rows[i].what, r->why);
        }
        catalog_rig_free(r);
    }
}

/* Every other node holds one already. */
static void a_shard_does_not_fall_below_its_replicas(void **state)
{
    (void)state;
    struct catalog_rig *r = begin(4);
    struct catalog_plan p;
    struct span name;
    catalog_rig_applied(r,
                        "endpoints:\n  bank: {kind: directory, drop_dir: in, staging_dir: st}\n"
                        "shards:\n  \"231380104\": {destination_name: B, origin: \"121042882\", origin_name: "
                        "A, windows: {zone: UTC}, endpoint: bank, replicas: [n1, n2, n3, n4]}\n");
    assert_int_equal(plan(r, OPERATION_LEAVE, "n4", &p, &name), SG_REFUSED);
    assert_non_null(strstr(r->why, "shard 231380104 has 4 replicas"));
    assert_int_equal(p.changes_count, 0);
    catalog_rig_free(r);
}

static void both_can_be_called_off(void **state)
{
    (void)state;
    struct catalog_rig *r = begin(4);
    struct catalog_plan p;
    struct span name;
    assert_int_equal(plan(r, OPERATION_JOIN, "n5", &p, &name), SG_OK);
    applied(r, &p);
    name = open_one(r, OPERATION_JOIN)->name;
    assert_int_equal(catalog_plan_cancel(r->model, name, &r->arena, &p, r->why, sizeof r->why), SG_OK);
    applied(r, &p);
    assert_null(catalog_node_named(r->model, span_str("n5")));
    finish(r, OPERATION_JOIN);
    assert_int_equal(plan(r, OPERATION_LEAVE, "n4", &p, &name), SG_OK);
    applied(r, &p);
    name = open_one(r, OPERATION_LEAVE)->name;
    assert_int_equal(catalog_plan_cancel(r->model, name, &r->arena, &p, r->why, sizeof r->why), SG_OK);
    applied(r, &p);
    assert_int_equal(catalog_node_named(r->model, span_str("n4"))->stage, NODE_STAYS);
    catalog_rig_free(r);
}

/* Its machine is lost as soon as it has come: nobody waits for it for ever. */
static void who_has_just_come_can_be_removed(void **state)
{
    (void)state;
    const struct identity directory = {.b = {44}};
    struct catalog_rig *r = begin(3);
    struct catalog_plan p;
    struct span name;
    assert_int_equal(plan(r, OPERATION_JOIN, "n4", &p, &name), SG_OK);
    applied(r, &p);
    assert_int_equal(plan(r, OPERATION_LEAVE, "n4", &p, &name), SG_REFUSED); /* To be called off. */
    catalog_plan_return(r->model, open_one(r, OPERATION_JOIN), &directory, SPAN_NONE, &r->arena, &p);
    applied(r, &p);
    name = open_one(r, OPERATION_JOIN)->name;
    assert_int_equal(catalog_plan_cancel(r->model, name, &r->arena, &p, r->why, sizeof r->why), SG_REFUSED);
    assert_non_null(strstr(r->why, "'shardgate nodes remove n4'"));
    assert_int_equal(plan(r, OPERATION_LEAVE, "n4", &p, &name), SG_OK);
    applied(r, &p);
    assert_null(open_one(r, OPERATION_JOIN));
    catalog_plan_leaving(r->model, open_one(r, OPERATION_LEAVE), true, 1500, &r->arena, &p);
    applied(r, &p);
    assert_null(catalog_node_named(r->model, span_str("n4")));
    catalog_rig_free(r);
}

/* The groups are placed when both have come: so the addition of one lasts as long as that of the other. */
static void of_two_who_have_just_come_either_can_be_removed(void **state)
{
    (void)state;
    static const char *const names[] = {"n4", "n5"};
    for (size_t lost = 0; lost < 2; lost++) {
        struct catalog_rig *r = begin(3);
        struct catalog_plan p;
        struct span name;
        for (uint8_t i = 0; i < 2; i++) {
            const struct identity directory = {.b = {(uint8_t)(44 + i)}};
            assert_int_equal(plan(r, OPERATION_JOIN, names[i], &p, &name), SG_OK);
            applied(r, &p);
            const struct operation_settings *o = &r->model->operations[i];
            assert_true(span_is(o->to, names[i]));
            catalog_plan_return(r->model, o, &directory, SPAN_NONE, &r->arena, &p);
            applied(r, &p);
        }
        assert_int_equal(plan(r, OPERATION_LEAVE, "n1", &p, &name), SG_REFUSED); /* It has come long ago. */
        assert_int_equal(plan(r, OPERATION_LEAVE, names[lost], &p, &name), SG_OK);
        applied(r, &p);
        assert_true(span_is(open_one(r, OPERATION_JOIN)->to, names[1 - lost]));
        assert_int_equal(plan(r, OPERATION_LEAVE, names[1 - lost], &p, &name), SG_REFUSED); /* One by one. */
        catalog_rig_free(r);
    }
}

/* Taken for one that is there, it would be gone a moment later; and two operations would be about one node. */
static void who_is_on_his_way_out_is_not_added(void **state)
{
    (void)state;
    struct catalog_rig *r = begin(3);
    struct catalog_plan p;
    struct span name;
    add(r, "n4", 44);
    assert_int_equal(plan(r, OPERATION_LEAVE, "n4", &p, &name), SG_OK);
    applied(r, &p);
    assert_int_equal(plan(r, OPERATION_JOIN, "n4", &p, &name), SG_REFUSED);
    assert_non_null(strstr(r->why, "is being removed"));
    assert_int_equal(plan(r, OPERATION_JOIN, "n5", &p, &name), SG_OK);
    applied(r, &p);
    name = open_one(r, OPERATION_JOIN)->name;
    assert_int_equal(catalog_plan_cancel(r->model, name, &r->arena, &p, r->why, sizeof r->why), SG_OK);
    applied(r, &p);
    assert_int_equal(plan(r, OPERATION_JOIN, "n5", &p, &name), SG_REFUSED);
    assert_non_null(strstr(r->why, "is being removed"));
    finish(r, OPERATION_JOIN);
    assert_int_equal(plan(r, OPERATION_JOIN, "n5", &p, &name), SG_OK);
    catalog_rig_free(r);
}

/* The group may have taken it in already, and without the old one there is no majority: so it must be out first. */
static void who_leaves_waits_for_what_was_called_back(void **state)
{
    (void)state;
    struct catalog_rig *r = begin(4);
    const struct catalog_wish move = {.kind = OPERATION_MOVE,
                                      .routing_number = {ABA_A},
                                      .from = span_str("n1"),
                                      .to = span_str("n4"),
                                      .by = span_str("user/alice"),
                                      .now_ms = 1000};
    struct catalog_plan p;
    struct span name;
    catalog_rig_applied(r,
                        "endpoints:\n  bank: {kind: directory, drop_dir: in, staging_dir: st}\n"
                        "shards:\n  \"231380104\": {destination_name: B, origin: \"121042882\", origin_name: "
                        "A, windows: {zone: UTC}, endpoint: bank, replicas: [n1, n2, n3]}\n");
    assert_int_equal(catalog_plan_operation(r->model, &move, &r->arena, &p, &name, r->why, sizeof r->why),
                     SG_OK);
    applied(r, &p);
    assert_int_equal(plan(r, OPERATION_LEAVE, "n4", &p, &name), SG_OK);
    applied(r, &p);
    assert_int_equal(catalog_held_count(r->model, span_str("n4")), 1);
    name = open_one(r, OPERATION_MOVE)->name;
    assert_int_equal(catalog_plan_cancel(r->model, name, &r->arena, &p, r->why, sizeof r->why), SG_OK);
    applied(r, &p);
    assert_int_equal(catalog_held_count(r->model, span_str("n4")), 1);
    assert_int_equal(catalog_held_count(r->model, span_str("n1")), 1);
    catalog_plan_leaving(r->model, open_one(r, OPERATION_LEAVE), true, 1500, &r->arena, &p);
    assert_int_equal(p.changes_count, 0);
    finish(r, OPERATION_MOVE);
    catalog_plan_leaving(r->model, open_one(r, OPERATION_LEAVE), true, 1500, &r->arena, &p);
    applied(r, &p);
    assert_null(catalog_node_named(r->model, span_str("n4")));
    catalog_rig_free(r);
}

/* They get their replicas from a leader, which nobody could elect. */
static void a_shard_begins_with_a_majority(void **state)
{
    (void)state;
    static const struct {
        const char *nodes;
        enum sg_err err;
    } rows[] = {{"n1, n2, n4", SG_OK}, {"n1, n4, n5", SG_INVALID}, {"n1, n4", SG_INVALID}};
    struct catalog_rig *r = begin(3);
    struct catalog_plan p;
    struct span name;
    assert_int_equal(plan(r, OPERATION_JOIN, "n4", &p, &name), SG_OK);
    applied(r, &p);
    assert_int_equal(plan(r, OPERATION_JOIN, "n5", &p, &name), SG_OK);
    applied(r, &p);
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        const char *yaml = arena_printf(
            &r->arena,
            "endpoints:\n  bank: {kind: directory, drop_dir: in, staging_dir: st}\n"
            "shards:\n  \"231380104\": {destination_name: B, origin: \"121042882\", origin_name: A, "
            "windows: {zone: UTC}, endpoint: bank, replicas: [%s]}\n",
            rows[i].nodes);
        assert_int_equal(catalog_rig_plan(r, yaml, &p), rows[i].err);
        assert_true(rows[i].err == SG_OK || strstr(r->why, "would have no quorum") != NULL);
    }
    catalog_rig_free(r);
}

static void an_address_changes(void **state)
{
    (void)state;
    struct catalog_rig *r = begin(3);
    struct catalog_plan p;
    const struct span n2 = span_str("n2");
    assert_int_equal(catalog_plan_address(r->model, n2, span_str("tcp://h:1"), span_str("tcp://h:2"),
                                          &r->arena, &p, r->why, sizeof r->why),
                     SG_OK);
    applied(r, &p);
    assert_true(span_is(catalog_node_named(r->model, n2)->peer, "tcp://h:1"));
    assert_true(catalog_node_named(r->model, n2)->moved != 0);
    assert_int_equal(catalog_plan_address(r->model, n2, span_str("tcp://h:1"), span_str("tcp://h:2"),
                                          &r->arena, &p, r->why, sizeof r->why),
                     SG_OK);
    assert_int_equal(p.changes_count, 0);
    assert_int_equal(catalog_plan_address(r->model, span_str("n1"), span_str("tcp://h:1"),
                                          span_str("tcp://h:3"), &r->arena, &p, r->why, sizeof r->why),
                     SG_INVALID);
    assert_non_null(strstr(r->why, "is already the address of node n2"));
    assert_int_equal(catalog_plan_address(r->model, span_str("n1"), span_str("h:1"), span_str("tcp://h:3"),
                                          &r->arena, &p, r->why, sizeof r->why),
                     SG_INVALID);
    catalog_rig_free(r);
}

/* --- Zones ------------------------------------------------------------------------------------ */

/* Five nodes in three racks. */
static struct catalog_rig *racks(void)
{
    static const char *const zones[] = {"a", "a", "b", "b", "c"};
    struct catalog_rig *r = begin(5);
    struct catalog_change changes[5];
    for (size_t i = 0; i < 5; i++) {
        struct node_settings n = r->model->nodes[i];
        struct bytes encoded = BYTES_NONE;
        n.zone = span_str(zones[i]);
        node_settings_encode(&n, &encoded);
        changes[i] = (struct catalog_change){.kind = CATALOG_NODE,
                                             .name = arena_dup(&r->arena, n.name),
                                             .encoded = arena_dup(&r->arena, span_bytes(&encoded))};
        bytes_release(&encoded);
    }
    assert_int_equal(catalog_rig_apply(r, r->model->version, changes, 5), SG_OK);
    return r;
}

static size_t in_zone(const struct catalog_rig *r, const struct shard_settings *s, const char *zone)
{
    size_t count = 0;
    for (size_t i = 0; i < s->replicas_count; i++) {
        count += span_is(catalog_node_named(r->model, s->replicas[i])->zone, zone);
    }
    return count;
}

/* Shards that name no replicas have three, one in each zone, and nodes of a zone share them. */
static void replicas_are_spread_over_zones(void **state)
{
    (void)state;
    struct catalog_rig *r = racks();
    struct bytes yaml = BYTES_NONE;
    size_t load[5] = {0};
    bytes_printf(&yaml, "endpoints:\n  bank: {kind: directory, drop_dir: in, staging_dir: st}\nshards:\n");
    for (uint32_t i = 0, made = 0; made < 12; i++) {
        struct aba aba = {.n = 10000000u + i};
        char text[ABA_TEXT_SIZE];
        if (aba_parse(span_str(aba_text(aba, text)), &aba, NULL) == SG_OK) {
            bytes_printf(&yaml,
                         "  \"%s\": {destination_name: B, origin: \"121042882\", origin_name: A, odfi: "
                         "\"%08u\", windows: {zone: UTC}, endpoint: bank, file_name: \"%s-{date:%%Y%%m%%d}-"
                         "{window}-{modifier}\"}\n",
                         text, 12000000u + i, text);
            made++;
        }
    }
    bytes_append(&yaml, "", 1);
    catalog_rig_applied(r, (const char *)yaml.p);
    bytes_release(&yaml);
    assert_int_equal(r->model->cluster.shards_count, 12);
    for (size_t i = 0; i < 12; i++) {
        const struct shard_settings *s = &r->model->cluster.shards[i];
        assert_int_equal(s->replicas_count, 3);
        assert_int_equal(in_zone(r, s, "a"), 1);
        assert_int_equal(in_zone(r, s, "b"), 1);
        assert_int_equal(in_zone(r, s, "c"), 1);
        catalog_count_load(r->model, s, load);
    }
    assert_int_equal(load[0], 6);
    assert_int_equal(load[2], 6);
    assert_int_equal(load[4], 12);
    catalog_rig_free(r);
}

static bool is_on(const struct shard_settings *s, const char *node)
{
    return span_is(s->replicas[0], node) || span_is(s->replicas[1], node) || span_is(s->replicas[2], node);
}

static void no_move_brings_two_into_a_zone(void **state)
{
    (void)state;
    struct catalog_rig *r = racks();
    catalog_rig_applied(r, ONE_SHARD);
    const struct shard_settings *s = &r->model->cluster.shards[0];
    const struct catalog_search search = {.replicas = s->replicas, .count = 3};
    struct catalog_wish w = {.kind = OPERATION_MOVE, .routing_number = {ABA_A}, .from = span_str("n5")};
    struct catalog_plan p;
    struct span name;
    /* From the only node of its zone to the second one of another. */
    w.to = catalog_choose(r->model, &search)->name;
    assert_int_equal(catalog_plan_operation(r->model, &w, &r->arena, &p, &name, r->why, sizeof r->why),
                     SG_REFUSED);
    assert_non_null(strstr(r->why, "Leave the replica on n5"));
    /* From a zone with another node. */
    w.from = is_on(s, "n1") ? span_str("n1") : span_str("n2");
    w.to = is_on(s, "n3") ? span_str("n4") : span_str("n3");
    assert_int_equal(catalog_plan_operation(r->model, &w, &r->arena, &p, &name, r->why, sizeof r->why),
                     SG_REFUSED);
    assert_non_null(strstr(r->why, "zone b would have two replicas"));
    w.is_forced = true;
    assert_int_equal(catalog_plan_operation(r->model, &w, &r->arena, &p, &name, r->why, sizeof r->why),
                     SG_OK);
    catalog_rig_free(r);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_node_is_added),
        cmocka_unit_test(a_node_is_removed),
        cmocka_unit_test(a_standby_counts_nowhere),
        cmocka_unit_test(what_would_harm_is_refused),
        cmocka_unit_test(a_shard_does_not_fall_below_its_replicas),
        cmocka_unit_test(both_can_be_called_off),
        cmocka_unit_test(who_has_just_come_can_be_removed),
        cmocka_unit_test(of_two_who_have_just_come_either_can_be_removed),
        cmocka_unit_test(who_is_on_his_way_out_is_not_added),
        cmocka_unit_test(who_leaves_waits_for_what_was_called_back),
        cmocka_unit_test(a_shard_begins_with_a_majority),
        cmocka_unit_test(an_address_changes),
        cmocka_unit_test(replicas_are_spread_over_zones),
        cmocka_unit_test(no_move_brings_two_into_a_zone),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
