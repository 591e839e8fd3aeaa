/* Two persons for one act: proposed, approved by another one, done once. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>
#include <jansson.h>

#include "proto/proposal.h"
#include "supervisor/node/cluster/node_keys.h"
#include "supervisor/verbs/table.h"
#include "tests/support/node_check.h"

static const char governed[] = "users:\n"
                               "  ann: {roles: [admin]}\n"
                               "  bob: {roles: [admin]}\n"
                               "  cat: {roles: [configure, read]}\n"
                               "  dan: {roles: [read]}\n"
                               "four_eyes: [apply, users]\n";

static const struct reply *apply_as(struct node_world *w, const char *who, const char *yaml)
{
    node_world_as(w, who);
    const struct reply *r =
        node_world_verb(w, 0, REQUEST_APPLY, 0, (const char *const[]){"yaml", yaml, "source", "t", NULL});
    node_world_as(w, NULL);
    return r;
}

static const struct reply *decide_as(struct node_world *w, const char *who, enum request_kind kind,
                                     const char *id)
{
    node_world_as(w, who);
    const struct reply *r = node_world_verb(w, 1, kind, 0, (const char *const[]){"id", id, NULL});
    node_world_as(w, NULL);
    return r;
}

/* The proposal that the answer names. */
static void id_of(const struct reply *r, char id[64])
{
    node_check_ok(r);
    json_t *o = json_loadb((const char *)r->json.p, r->json.n, 0, NULL);
    const char *text = json_string_value(json_object_get(o, "proposal"));
    assert_non_null(text);
    assert_false(json_is_true(json_object_get(o, "applied")));
    (void)snprintf(id, 64, "%s", text);
    json_decref(o);
}

static struct node_world *world(void)
{
    struct node_world *w = node_check_serving(1);
    node_check_ok(apply_as(w, NULL, governed)); /* Before it is in force, one is enough. */
    node_world_advance(w, 1000);
    return w;
}

static bool has_calendar(struct node_world *w, const char *name)
{
    node_world_advance(w, 1000);
    const struct reply *r = node_world_verb(w, 2, REQUEST_EXPORT, 0, NULL);
    node_check_ok(r);
    return node_check_has(r->data, name);
}

static void nothing_happens_before_another_one_approves(void **state)
{
    char id[64];
    char again[64];
    (void)state;
    struct node_world *w = world();
    id_of(apply_as(w, "user/cat", "calendars: {xmas: {holidays: none}}\n"), id);
    assert_false(has_calendar(w, "xmas"));
    id_of(apply_as(w, "user/cat", "calendars: {xmas: {holidays: none}}\n"), again);
    assert_string_equal(id, again); /* A lost answer makes no second one. */
    node_check_refused(decide_as(w, "user/cat", REQUEST_PROPOSALS_APPROVE, id), SG_REFUSED,
                       "someone else must approve");
    node_check_refused(decide_as(w, "user/dan", REQUEST_PROPOSALS_APPROVE, id), SG_REFUSED,
                       "needs the role configure");
    node_check_refused(decide_as(w, "user/ann", REQUEST_PROPOSALS_APPROVE, "00000000"), SG_NOTFOUND,
                       "proposal not found");
    assert_false(has_calendar(w, "xmas"));
    node_check_ok(decide_as(w, "user/ann", REQUEST_PROPOSALS_APPROVE, id));
    assert_true(has_calendar(w, "xmas"));
    node_check_ok(decide_as(w, "user/ann", REQUEST_PROPOSALS_APPROVE, id)); /* Once is enough. */
    node_check_refused(decide_as(w, "user/bob", REQUEST_PROPOSALS_APPROVE, id), SG_REFUSED,
                       "already approved by user/ann");
    node_world_free(w);
}

static void what_was_rejected_or_is_late_is_not_done(void **state)
{
    char id[64];
    (void)state;
    struct node_world *w = world();
    id_of(apply_as(w, "user/cat", "calendars: {easter: {holidays: none}}\n"), id);
    node_check_ok(decide_as(w, "user/cat", REQUEST_PROPOSALS_REJECT, id)); /* He takes it back. */
    node_check_refused(decide_as(w, "user/ann", REQUEST_PROPOSALS_APPROVE, id), SG_REFUSED,
                       "already rejected");
    id_of(apply_as(w, "user/cat", "calendars: {whitsun: {holidays: none}}\n"), id);
    node_world_set_wall(w, loop_wall_ms(node_world_node(w, 0)->lanes[0].loop) + PROPOSAL_LIFE_MS);
    node_check_refused(decide_as(w, "user/ann", REQUEST_PROPOSALS_APPROVE, id), SG_REFUSED, "has expired");
    assert_false(has_calendar(w, "easter"));
    assert_false(has_calendar(w, "whitsun"));
    node_world_free(w);
}

/* What is approved is what was looked at. */
static void what_changed_meanwhile_is_proposed_again(void **state)
{
    char old[64];
    char id[64];
    (void)state;
    struct node_world *w = world();
    id_of(apply_as(w, "user/cat", "calendars: {c: {holidays: none}}\n"), old);
    id_of(apply_as(w, "user/cat", "calendars: {c: {holidays: federal-reserve}}\n"), id);
    assert_false(node_check_has(decide_as(w, "user/ann", REQUEST_PROPOSALS_SHOW, id)->json, "- holidays"));
    node_check_ok(decide_as(w, "user/ann", REQUEST_PROPOSALS_APPROVE, id));
    node_check_refused(decide_as(w, "user/ann", REQUEST_PROPOSALS_APPROVE, old), SG_REFUSED, "since");
    node_world_advance(w, 1000);
    const struct reply *r = decide_as(w, "user/ann", REQUEST_PROPOSALS_SHOW, old);
    node_check_ok(r); /* Beside what there is now. */
    assert_true(node_check_has(r->json, "[\"- holidays: federal-reserve\",\"+ holidays: none\"]"));
    node_world_free(w);
}

static void nobody_turns_it_off_alone(void **state)
{
    char id[64];
    (void)state;
    struct node_world *w = world();
    id_of(apply_as(w, "user/ann", "four_eyes: []\n"), id);
    id_of(apply_as(w, "user/ann", "users: {eve: {roles: [admin]}}\n"), id);
    const struct reply *shown = decide_as(w, "user/bob", REQUEST_PROPOSALS_SHOW, id);
    node_check_ok(shown);
    assert_true(node_check_has(shown->json, "roles: [admin]"));       /* He sees what he would approve. */
    id_of(apply_as(w, NULL, "users: {eve: {roles: [admin]}}\n"), id); /* Root of a node is one person, too. */
    node_check_refused(decide_as(w, NULL, REQUEST_PROPOSALS_APPROVE, id), SG_REFUSED, "someone else");
    node_check_refused(decide_as(w, "user/cat", REQUEST_PROPOSALS_APPROVE, id), SG_REFUSED, "the role admin");
    node_check_ok(decide_as(w, "user/bob", REQUEST_PROPOSALS_APPROVE, id));
    node_check_refused(apply_as(w, "user/ann", "four_eyes: [nonsense]\n"), SG_INVALID, "nonsense");
    node_world_free(w);
}

/* A name that was stolen is disabled: what was proposed under it must not be approved by mistake. */
static void the_word_of_who_is_disabled_is_none(void **state)
{
    char id[64];
    (void)state;
    struct node_world *w = world();
    id_of(apply_as(w, "user/cat", "calendars: {easter: {holidays: none}}\n"), id);
    node_world_as(w, "user/ann");
    node_check_ok(
        node_world_verb(w, 0, REQUEST_USERS_DISABLE, 0, (const char *const[]){"name", "user/cat", NULL}));
    node_check_refused(decide_as(w, "user/bob", REQUEST_PROPOSALS_APPROVE, id), SG_REFUSED,
                       "no longer has access");
    node_check_ok(decide_as(w, "user/bob", REQUEST_PROPOSALS_REJECT, id));
    node_world_free(w);
}

static void two_are_left_who_can_approve(void **state)
{
    (void)state;
    struct node_world *w = node_check_serving(1);
    node_check_refused(apply_as(w, NULL, "users: {a: {roles: [admin]}}\nfour_eyes: [users]\n"), SG_INVALID,
                       "no one could approve");
    node_check_refused(apply_as(w, NULL, "four_eyes: [users]\n"), SG_INVALID, "no one could approve");
    node_world_free(w);
}

static void a_new_leader_knows_what_waits(void **state)
{
    char id[64];
    (void)state;
    struct node_world *w = world();
    id_of(apply_as(w, "user/cat", "calendars: {c: {holidays: none}}\n"), id);
    size_t leader = node_world_leader(w, 0, 5000);
    node_world_kill(w, leader);
    node_world_advance(w, 3000);
    node_world_as(w, "user/ann");
    node_check_ok(node_world_verb(w, (leader + 1) % 3, REQUEST_PROPOSALS_APPROVE, 0,
                                  (const char *const[]){"id", id, NULL}));
    node_world_free(w);
}

static const struct reply *ask_as(struct node_world *w, const char *who, enum request_kind kind,
                                  const char *const *args)
{
    node_world_as(w, who);
    const struct reply *r = node_world_verb(w, 0, kind, 0, args);
    node_world_as(w, NULL);
    return r;
}

static bool has_node(struct node_world *w, const char *name)
{
    node_world_advance(w, 1000);
    return catalog_node_named(node_world_node(w, 2)->model, span_str(name)) != NULL;
}

/* A machine that gets payments, and where one is. */
static void nodes_come_and_go_by_two(void **state)
{
    static const char *const fourth[] = {"to", "n4", "peer", "tcp://10.0.0.4:1", "client", "tcp://10.0.0.4:2",
                                         NULL};
    static const char *const fifth[] = {"to", "n5", "peer", "tcp://10.0.0.5:1", "client", "tcp://10.0.0.5:2",
                                        NULL};
    static const char *const afar[] = {
        "to", "n5", "peer", "tcp://10.0.0.5:1", "client", "tcp://10.0.0.5:2", "standby", "true", NULL};
    static const char *const elsewhere[] = {
        "node", "n3", "peer", "tcp://10.6.6.6:1", "client", "tcp://10.6.6.6:2", NULL};
    char id[64];
    char other[64];
    char standby[64];
    (void)state;
    struct node_world *w = world();
    id_of(ask_as(w, "user/cat", REQUEST_NODES_ADD, fourth), id);
    id_of(ask_as(w, "user/cat", REQUEST_NODES_ADD, fourth), other);
    assert_string_equal(id, other); /* A lost answer makes no second one. */
    id_of(ask_as(w, "user/cat", REQUEST_NODES_ADD, fifth), other);
    id_of(ask_as(w, "user/cat", REQUEST_NODES_ADD, afar), standby);
    assert_string_not_equal(standby, other); /* One votes, and the other one does not. */
    assert_true(node_check_has(decide_as(w, "user/ann", REQUEST_PROPOSALS_SHOW, standby)->json, "a standby"));
    assert_false(has_node(w, "n4"));
    assert_true(
        node_check_has(decide_as(w, "user/ann", REQUEST_PROPOSALS_SHOW, id)->json, "tcp://10.0.0.4:1"));
    node_check_refused(decide_as(w, "user/cat", REQUEST_PROPOSALS_APPROVE, id), SG_REFUSED, "someone else");
    /* What else is removed meanwhile has nothing to do with it. */
    node_check_ok(ask_as(w, "user/ann", REQUEST_DRAIN,
                         (const char *const[]){"node", "n3", "reason", "test", "ttl_ms", "60000", NULL}));
    node_world_advance(w, 1000);
    node_check_ok(ask_as(w, "user/ann", REQUEST_UNDRAIN, (const char *const[]){"node", "n3", NULL}));
    node_world_advance(w, 1000);
    node_check_ok(decide_as(w, "user/ann", REQUEST_PROPOSALS_APPROVE, id));
    assert_true(has_node(w, "n4"));
    /* Both were to be the fourth. */
    node_check_refused(decide_as(w, "user/ann", REQUEST_PROPOSALS_APPROVE, other), SG_REFUSED, "since");
    assert_false(has_node(w, "n5"));
    id_of(ask_as(w, "user/cat", REQUEST_NODES_SET_ADDRESS, elsewhere), id);
    assert_true(
        node_check_has(decide_as(w, "user/ann", REQUEST_PROPOSALS_SHOW, id)->json, "tcp://10.6.6.6:1"));
    /* Who was not let in yet is kept out by one. */
    node_world_advance(w, 1000);
    const struct operation_settings *o = &node_world_node(w, 0)->model->operations[0];
    char name[NAME_SIZE_MAX + 1];
    (void)span_cstr(o->name, name, sizeof name);
    node_check_ok(ask_as(w, "user/ann", REQUEST_OP_CANCEL, (const char *const[]){"operation", name, NULL}));
    node_world_free(w);
}

/* A piece of a file of the bank, or its beginning; by whoever may release. */
static const struct reply *bring(struct node_world *w, struct span data, const char *number)
{
    const struct sha256 sha256 = sha256_of(data);
    char size[24];
    (void)snprintf(size, sizeof size, "%zu", data.n);
    struct request_arg args[] = {
        {span_str("sha256"), span_of(&sha256, sizeof sha256)},
        {span_str("size"), span_str(size)},
        {span_str(number == NULL ? "name" : "file"), span_str(number == NULL ? "RET.ach" : number)},
        {span_str("data"), data}}; /* With its beginning nobody looks at that. */
    const struct request r = {.kind = REQUEST_INBOUND_PUT,
                              .routing_number = {ABA_A},
                              .args = args,
                              .args_count = sizeof args / sizeof args[0]};
    node_world_as(w, "user/ann");
    const struct reply *reply = node_world_ask(w, 0, &r, 10000);
    node_world_as(w, NULL);
    return reply;
}

/* Forged returns would let people pay twice. What is approved is the file of this SHA-256. */
static void what_the_bank_says_is_brought_by_two(void **state)
{
    static const char text[] = "what no bank has sent\n";
    static const char large[PROPOSAL_ACT_MAX_BYTES + 1] = "more than a proposal holds";
    struct span data = span_of(text, sizeof text - 1);
    char id[64];
    char again[64];
    (void)state;
    struct node_world *w = node_check_serving(1);
    node_check_ok(
        apply_as(w, NULL, "users: {ann: {roles: [admin]}, bob: {roles: [admin]}}\nfour_eyes: [release]\n"));
    node_world_advance(w, 1000);
    id_of(bring(w, data, NULL), id);
    id_of(bring(w, data, NULL), again);
    assert_string_equal(id, again);
    node_check_refused(bring(w, data, "1"), SG_NOTFOUND, "");
    const char *number = strchr(id, '-') + 1;
    for (unsigned i = 0; i < 2; i++) {
        node_world_as(w, i == 0 ? "user/ann" : "user/bob");
        const struct reply *r = node_world_verb(w, 0, REQUEST_PROPOSALS_APPROVE, ABA_A,
                                                (const char *const[]){"id", number, NULL});
        node_world_as(w, NULL);
        if (i == 0) {
            node_check_refused(r, SG_REFUSED, "someone else");
        } else {
            node_check_ok(r);
        }
    }
    const struct reply *begun = bring(w, data, NULL);
    node_check_ok(begun);
    assert_true(node_check_has(begun->json, "\"file\":1"));
    node_check_ok(bring(w, data, "1"));
    id_of(bring(w, span_str("something else"), NULL), again); /* Under the same name. */
    assert_string_not_equal(id, again);
    id_of(bring(w, span_of(large, sizeof large), NULL), again);
    node_world_free(w);
}

struct wanted {
    struct node_world *w;
    uint32_t key;
};

/* Is everything encrypted with this key, on all nodes? */
static bool is_in_use(void *arg)
{
    const struct wanted *wanted = arg;
    char why[320];
    bool is = true;
    for (size_t i = 0; i < 3; i++) {
        const struct node *n = node_world_node(wanted->w, i);
        is =
            is && keyring_wanted(n->keys) == wanted->key && node_keys_may_retire(n, why, sizeof why) == SG_OK;
    }
    return is;
}

static const struct reply *keys_as(struct node_world *w, const char *who, enum request_kind kind)
{
    node_world_as(w, who);
    const struct reply *r = node_world_verb(w, 0, kind, 0, (const char *const[]){"key", "1", NULL});
    node_world_as(w, NULL);
    return r;
}

/* A key is made, and taken away, by two. */
static void keys_change_by_two(void **state)
{
    static const uint8_t outer[KEY_SIZE] = {1, 2, 3};
    char next[64];
    char other[64];
    char gone[64];
    (void)state;
    struct node_world *w = node_world_new(3, 1);
    struct wanted wanted = {w, 1};
    node_world_set_key(w, outer);
    node_world_start_all(w);
    assert_true(node_world_formed(w, 3000));
    node_check_ok(node_world_apply(w, 0, SHARDS_AB));
    node_check_ok(
        apply_as(w, NULL,
                 "users: {ann: {roles: [admin]}, bob: {roles: [admin]}, cat: {roles: [configure, read]}}\n"
                 "four_eyes: [keys]\n"));
    assert_true(node_world_until(w, is_in_use, &wanted, 10000)); /* The first one comes by itself. */
    node_check_ok(node_check_submit(w, 0, "a", ABA_A));

    id_of(keys_as(w, "user/ann", REQUEST_KEYS_ROTATE), next);
    id_of(keys_as(w, "user/bob", REQUEST_KEYS_ROTATE), other);
    node_check_refused(decide_as(w, "user/ann", REQUEST_PROPOSALS_APPROVE, next), SG_REFUSED, "someone else");
    node_check_refused(decide_as(w, "user/cat", REQUEST_PROPOSALS_APPROVE, next), SG_REFUSED,
                       "the role admin");
    node_world_advance(w, 2000);
    assert_true(is_in_use(&wanted)); /* Still the first. */
    node_check_ok(decide_as(w, "user/bob", REQUEST_PROPOSALS_APPROVE, next));
    wanted.key = 2;
    assert_true(node_world_until(w, is_in_use, &wanted, 10000));
    node_check_refused(decide_as(w, "user/ann", REQUEST_PROPOSALS_APPROVE, other), SG_REFUSED, "since");

    id_of(keys_as(w, "user/ann", REQUEST_KEYS_RETIRE), gone);
    assert_true(keyring_has(node_world_node(w, 1)->keys, 1));
    node_check_ok(decide_as(w, "user/bob", REQUEST_PROPOSALS_APPROVE, gone));
    node_world_advance(w, 1000);
    assert_int_not_equal(node_world_node(w, 1)->model->keys[0].retired_ms, 0);
    node_check_ok(node_check_submit(w, 0, "b", ABA_A));
    node_world_free(w);
}

/* The list of docs/security.md, so that no row of the verb table loses its class unnoticed. */
static void the_documented_commands_need_approval(void **state)
{
    static const uint32_t wanted[REQUEST_KINDS] = {
        [REQUEST_FILES_RESOLVE] = 1u << EYES_RELEASE,
        [REQUEST_FILES_RESEND] = 1u << EYES_RELEASE,
        [REQUEST_FILES_REQUEUE] = 1u << EYES_RELEASE,
        [REQUEST_FILES_CONFIRM] = 1u << EYES_RELEASE,
        [REQUEST_FILES_RELEASE] = 1u << EYES_RELEASE,
        [REQUEST_WINDOWS_RELEASE] = 1u << EYES_RELEASE,
        [REQUEST_SHARDS_RELEASE] = 1u << EYES_RELEASE,
        [REQUEST_TRANSFERS_RELEASE] = 1u << EYES_RELEASE,
        [REQUEST_INBOUND_PUT] = 1u << EYES_RELEASE,
        [REQUEST_EXCEPTIONS_RESOLVE] = 1u << EYES_RELEASE,
        [REQUEST_RECEIVERS_ALLOW] = 1u << EYES_RELEASE,
        [REQUEST_FILES_CANCEL] = 1u << EYES_CANCEL,
        [REQUEST_FILES_ANSWER] = 1u << EYES_RELEASE,
        [REQUEST_FILES_TAKE] = 1u << EYES_RELEASE,
        [REQUEST_TRANSFERS_RELEASE_ALL] = 1u << EYES_RELEASE,
        [REQUEST_TRANSFERS_PAID] = 1u << EYES_RELEASE,
        [REQUEST_TRANSFERS_PAID_ALL] = 1u << EYES_RELEASE,
    };
    (void)state;
    for (enum request_kind kind = REQUEST_NONE + 1; kind < REQUEST_KINDS; kind++) {
        if (verb_facts(kind)->four_eyes != wanted[kind]) {
            fail_msg("'%s' has the wrong four-eyes class", request_kind_name(kind));
        }
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(nothing_happens_before_another_one_approves),
        cmocka_unit_test(what_was_rejected_or_is_late_is_not_done),
        cmocka_unit_test(what_changed_meanwhile_is_proposed_again),
        cmocka_unit_test(nobody_turns_it_off_alone),
        cmocka_unit_test(the_word_of_who_is_disabled_is_none),
        cmocka_unit_test(two_are_left_who_can_approve),
        cmocka_unit_test(a_new_leader_knows_what_waits),
        cmocka_unit_test(nodes_come_and_go_by_two),
        cmocka_unit_test(what_the_bank_says_is_brought_by_two),
        cmocka_unit_test(keys_change_by_two),
        cmocka_unit_test(the_documented_commands_need_approval),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
