/* Who may have what done: every verb, asked by somebody with each role. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "proto/level.h"
#include "supervisor/verbs/table.h"
#include "tests/support/node_check.h"

static const char users[] = "users:\n"
                            "  root: {roles: [admin]}\n"
                            "  one: {roles: [read, submit], routing_numbers: [\"231380104\"]}\n"
                            "  mover: {roles: [read, operate], routing_numbers: [\"231380104\"]}\n"
                            "  nobody: {roles: []}\n"
                            "services:\n";

static const struct reply *apply(struct node_world *w, const char *yaml)
{
    return node_world_verb(w, 0, REQUEST_APPLY, 0, (const char *const[]){"yaml", yaml, "source", "t", NULL});
}

/* A service for each right, which has that role only. */
static struct node_world *governed(void)
{
    struct node_world *w = node_check_serving(1);
    struct bytes yaml = BYTES_NONE;
    bytes_printf(&yaml, "%s", users);
    for (unsigned right = RIGHT_NONE + 1; right < RIGHTS; right++) {
        const char *name = verb_right_name((enum verb_right)right);
        bytes_printf(&yaml, "  %s: {roles: [%s]}\n", name, name);
    }
    bytes_append(&yaml, "", 1);
    node_check_ok(apply(w, (const char *)yaml.p));
    bytes_release(&yaml);
    node_world_advance(w, 1000); /* Every node has heard of it. */
    return w;
}

static bool is_refused(const struct reply *r)
{
    return r != NULL && r->err == SG_REFUSED && node_check_has(r->text, "needs the role ");
}

static void each_verb_wants_its_role(void **state)
{
    (void)state;
    struct node_world *w = governed();
    for (unsigned kind = REQUEST_NONE + 1; kind < REQUEST_KINDS; kind++) {
        const struct verb_facts *f = verb_facts((enum request_kind)kind);
        for (unsigned right = RIGHT_NONE + 1; f != NULL && right < RIGHTS; right++) {
            char who[64];
            (void)snprintf(who, sizeof who, "service/%s", verb_right_name((enum verb_right)right));
            node_world_as(w, who);
            bool may = right == f->right || right == RIGHT_ADMIN || kind == REQUEST_PING ||
                       (right == RIGHT_SUBMIT && f->is_for_submitter);
            struct request r = {.kind = (enum request_kind)kind, .timeout_ms = 50};
            bool is_of_shard = f->where == VERB_REPLICA || f->where == VERB_LEADER || f->where == VERB_EITHER;
            r.routing_number.n = is_of_shard ? ABA_A : 0;
            if (is_refused(node_world_ask(w, 1, &r, 1000)) == may) {
                fail_msg("%s %s '%s'", who, may ? "may not" : "may", request_kind_name(r.kind));
            }
        }
    }
    node_world_free(w);
}

static void others_may_nothing(void **state)
{
    static const char *const strangers[] = {"user/nobody", "user/unheard-of", "", "node/n1", "uid/1000"};
    (void)state;
    struct node_world *w = governed();
    for (size_t i = 0; i < sizeof strangers / sizeof strangers[0]; i++) {
        node_world_as(w, strangers[i]);
        assert_true(is_refused(node_world_verb(w, 2, REQUEST_STATUS, 0, NULL)));
    }
    node_world_as(w, NULL);
    node_check_ok(node_world_verb(w, 2, REQUEST_STATUS, 0, NULL));
    node_world_free(w);
}

static void some_are_for_some_routing_numbers(void **state)
{
    (void)state;
    struct node_world *w = governed();
    node_world_as(w, "user/one");
    node_check_ok(node_world_verb(w, 0, REQUEST_SHARDS_SHOW, ABA_A, NULL));
    node_check_refused(node_world_verb(w, 0, REQUEST_SHARDS_SHOW, ABA_B, NULL), SG_REFUSED,
                       "is not one of them");
    node_check_refused(node_world_verb(w, 0, REQUEST_STATUS, 0, NULL), SG_REFUSED, "the whole cluster");
    node_check_refused(node_world_verb(w, 0, REQUEST_STATUS, ABA_A, NULL), SG_REFUSED, "the whole cluster");
    const struct reply *list = node_world_verb(w, 0, REQUEST_SHARDS_LIST, 0, NULL);
    node_check_ok(list);
    char text[2048];
    (void)span_cstr(list->json, text, sizeof text);
    assert_non_null(strstr(text, "231380104")); /* ABA_A */
    assert_null(strstr(text, "121042882"));
    node_world_free(w);
}

/* Health checks are open to all who reach the port. */
static void who_drained_a_node_is_for_who_may_read(void **state)
{
    (void)state;
    struct node_world *w = governed();
    node_world_as(w, "service/operate");
    node_check_ok(node_world_verb(w, 0, REQUEST_DRAIN, 0,
                                  (const char *const[]){"node", "n1", "reason", "new kernel", NULL}));
    node_world_advance(w, 1000);
    node_world_as(w, "");
    const struct reply *r = node_world_verb(w, 0, REQUEST_PING, 0, NULL);
    node_check_ok(r);
    assert_true(node_check_has(r->json, "\"why\":\"is drained\""));
    node_world_as(w, "service/read");
    r = node_world_verb(w, 0, REQUEST_PING, 0, NULL);
    node_check_ok(r);
    assert_true(node_check_has(r->json, "by service/operate: new kernel"));
    node_world_free(w);
}

static void whole_accounts_need_a_role_of_their_own(void **state)
{
    static const char *const reveal[] = {"reveal", "true", NULL};
    static const char *const masked[] = {"reveal", "false", NULL};
    (void)state;
    struct node_world *w = governed();
    node_world_as(w, "service/read");
    node_check_ok(node_world_verb(w, 0, REQUEST_TRANSFERS_LIST, ABA_A, NULL));
    node_check_ok(node_world_verb(w, 0, REQUEST_TRANSFERS_LIST, ABA_A, masked));
    node_check_refused(node_world_verb(w, 0, REQUEST_TRANSFERS_LIST, ABA_A, reveal), SG_REFUSED,
                       "the role reveal");
    node_world_free(w);
}

/* Else the tool could not wait for what he has begun. */
static void who_moves_his_replicas_sees_how_far_it_is(void **state)
{
    (void)state;
    struct node_world *w = governed();
    const struct catalog_model *m = node_world_node(w, 0)->model;
    char name[NAME_SIZE_MAX + 1];
    node_world_as(w, "user/mover");
    node_check_ok(node_world_verb(w, 0, REQUEST_REPLICA_REMOVE, ABA_A,
                                  (const char *const[]){"from", "n3", "force", "true", NULL}));
    node_world_advance(w, 2000);
    assert_int_equal(m->operations_count, 1);
    (void)span_cstr(m->operations[0].name, name, sizeof name);
    const char *const show[] = {"operation", name, NULL};
    node_check_ok(node_world_verb(w, 0, REQUEST_OP_SHOW, ABA_A, show));
    node_check_ok(node_world_verb(w, 0, REQUEST_OP_SHOW, 0, show));
    node_world_as(w, NULL);
    node_check_refused(node_world_verb(w, 0, REQUEST_OP_SHOW, ABA_B, show), SG_NOTFOUND,
                       "not found. See 'shardgate op list'");
    node_world_free(w);
}

/* Who may move replicas may not let a node's lost data directory in again. */
static void only_who_may_replace_a_node_calls_it_off(void **state)
{
    (void)state;
    struct node_world *w = governed();
    const struct catalog_model *m = node_world_node(w, 0)->model;
    char who[64];
    char name[NAME_SIZE_MAX + 1];
    node_world_kill(w, 2);
    node_world_advance(w, 2000);
    node_check_ok(node_world_verb(w, 0, REQUEST_NODES_REPLACE, 0, (const char *const[]){"to", "n3", NULL}));
    node_world_advance(w, 2000);
    assert_int_equal(m->operations_count, 1);
    (void)span_cstr(m->operations[0].name, name, sizeof name);
    const char *const cancel[] = {"operation", name, NULL};
    (void)snprintf(who, sizeof who, "service/%s", verb_right_name(RIGHT_OPERATE));
    node_world_as(w, who);
    assert_true(is_refused(node_world_verb(w, 0, REQUEST_OP_CANCEL, 0, cancel)));
    node_world_as(w, NULL);
    node_check_ok(node_world_verb(w, 0, REQUEST_OP_CANCEL, 0, cancel));
    node_world_free(w);
}

static void somebody_stays_who_can_change_it(void **state)
{
    struct user_settings root = {.name = span_str("user/root"), .roles = 1u << RIGHT_ADMIN};
    const struct cluster_settings all = {.users = &root, .users_count = 1};
    char why[300] = "";
    (void)state;
    assert_int_equal(catalog_check(LEVEL_USERS - 1, &all, NULL, 0, why, sizeof why), SG_INVALID);
    assert_non_null(strstr(why, "format version 2"));
    struct node_world *w = node_check_serving(1);
    node_check_refused(apply(w, "users: {a: {roles: [read]}}\n"), SG_INVALID,
                       "no one would have the admin role");
    node_check_refused(apply(w, "users: {a: {roles: [admin], routing_numbers: [\"231380104\"]}}\n"),
                       SG_INVALID, "no one would have the admin role");
    node_check_refused(apply(w, "users: {a: {roles: [king]}}\n"), SG_INVALID,
                       "unknown role king; expected submit, read");
    node_check_refused(apply(w, "users: {a: {roles: [admin], routing_numbers: [\"1\"]}}\n"), SG_INVALID,
                       "routing_numbers");
    node_check_ok(apply(w, "users: {a: {roles: [admin]}}\n"));
    node_check_refused(apply(w, "users: {a: {roles: [read]}}\n"), SG_INVALID,
                       "no one would have the admin role");
    node_world_free(w);
}

/* Any other verb would answer with rows of other routing numbers, because its handler does not filter them. */
static void a_limited_user_must_name_a_shard_except_for_filtered_lists(void **state)
{
    static const bool is_filtered[REQUEST_KINDS] = {
        [REQUEST_SHARDS_LIST] = true, [REQUEST_LEADERS] = true,     [REQUEST_NODES_LIST] = true,
        [REQUEST_OP_LIST] = true,     [REQUEST_OP_SHOW] = true,     [REQUEST_ENDPOINTS_LIST] = true,
        [REQUEST_USERS_LIST] = true,  [REQUEST_TOKENS_LIST] = true, [REQUEST_PROPOSALS_LIST] = true,
        [REQUEST_AUDIT_LIST] = true,
    };
    (void)state;
    struct node_world *w = governed();
    node_check_ok(apply(w, "users: {local: {roles: [admin], routing_numbers: [\"231380104\"]}}\n"));
    node_world_advance(w, 1000);
    node_world_as(w, "user/local");
    for (enum request_kind kind = REQUEST_NONE + 1; kind < REQUEST_KINDS; kind++) {
        const struct request request = {.kind = kind, .timeout_ms = 50};
        const struct reply *r = node_world_ask(w, 1, &request, 1000);
        assert_non_null(r);
        bool is_let_in = !node_check_has(r->text, "specific routing numbers only");
        if (kind != REQUEST_PING && is_let_in != is_filtered[kind]) {
            fail_msg("'%s' is %s: %.*s", request_kind_name(kind), is_let_in ? "allowed" : "refused",
                     (int)r->text.n, (const char *)r->text.p);
        }
    }
    node_world_free(w);
}

/* A node of the earlier version may lead, and it would not limit its answer. */
static void limited_reads_wait_for_the_upgrade(void **state)
{
    (void)state;
    struct node_world *w = node_world_new(3, 1);
    for (size_t i = 0; i < 3; i++) {
        node_world_set_level(w, i, LEVEL_CALLERS - 1);
    }
    node_world_start_all(w);
    assert_true(node_world_formed(w, 5000));
    node_check_ok(node_world_apply(w, 0, SHARDS_AB));
    node_check_ok(apply(w, "users:\n  root: {roles: [admin]}\n  ann: {roles: [submit]}\n"
                           "  ben: {roles: [read, audit], routing_numbers: [\"231380104\"]}\n"));
    node_world_advance(w, 1000);
    node_world_as(w, "user/ann");
    node_check_ok(node_check_submit(w, 0, "own", ABA_A));
    node_check_refused(
        node_world_verb(w, 0, REQUEST_TRANSFERS_SHOW, ABA_A, (const char *const[]){"id", "own", NULL}),
        SG_REFUSED, "the role read");
    node_world_as(w, "user/ben");
    node_check_refused(node_world_verb(w, 0, REQUEST_OP_LIST, 0, NULL), SG_REFUSED, "upgrade finalize");
    node_check_refused(node_world_verb(w, 0, REQUEST_AUDIT_LIST, ABA_A, NULL), SG_REFUSED,
                       "upgrade finalize");
    node_check_ok(node_world_verb(w, 0, REQUEST_SHARDS_LIST, 0, NULL));
    node_check_ok(node_world_verb(w, 0, REQUEST_PROPOSALS_LIST, ABA_A, NULL));
    node_world_free(w);
}

static void callers_that_share_a_log_entry_keep_their_own_payments(void **state)
{
    static const char *const callers[] = {"service/submit", "service/submit", "user/root", "service/submit",
                                          "user/root"};
    static const char *const ids[] = {"p0", "p1", "p2", "p3", "p4"};
    enum { COUNT = sizeof ids / sizeof ids[0] };
    size_t calls[COUNT];
    (void)state;
    struct node_world *w = governed();
    size_t leader = node_world_leader(w, ABA_A, 1000);
    for (size_t i = 0; i < COUNT; i++) {
        struct transfer t = node_world_transfer(ids[i], ABA_A);
        const struct request r = {
            .kind = REQUEST_SUBMIT, .routing_number = {ABA_A}, .transfers = &t, .transfers_count = 1};
        node_world_as(w, callers[i]);
        calls[i] = node_world_send(w, leader, &r);
    }
    node_world_advance(w, 1000);
    node_world_as(w, "service/submit");
    for (size_t i = 0; i < COUNT; i++) {
        const struct reply *submitted = node_world_answer(w, calls[i]);
        node_check_ok(submitted);
        assert_int_equal(submitted->results[0].index, node_world_answer(w, calls[0])->results[0].index);
        const struct reply *shown = node_world_verb(w, leader, REQUEST_TRANSFERS_SHOW, ABA_A,
                                                    (const char *const[]){"id", ids[i], NULL});
        assert_non_null(shown);
        assert_int_equal(shown->err, strcmp(callers[i], "service/submit") == 0 ? SG_OK : SG_NOTFOUND);
    }
    node_world_free(w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_verb_wants_its_role),
        cmocka_unit_test(others_may_nothing),
        cmocka_unit_test(some_are_for_some_routing_numbers),
        cmocka_unit_test(who_drained_a_node_is_for_who_may_read),
        cmocka_unit_test(whole_accounts_need_a_role_of_their_own),
        cmocka_unit_test(who_moves_his_replicas_sees_how_far_it_is),
        cmocka_unit_test(only_who_may_replace_a_node_calls_it_off),
        cmocka_unit_test(somebody_stays_who_can_change_it),
        cmocka_unit_test(a_limited_user_must_name_a_shard_except_for_filtered_lists),
        cmocka_unit_test(limited_reads_wait_for_the_upgrade),
        cmocka_unit_test(callers_that_share_a_log_entry_keep_their_own_payments),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
