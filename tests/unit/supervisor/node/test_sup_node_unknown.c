/* Whole nodes: payments to routing numbers that nobody has configured. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>

#include <cmocka.h>

#include "tests/support/node_check.h"

static struct node_world *with_policy(const char *policy)
{
    struct node_world *w = node_check_serving(1);
    char yaml[128];
    (void)snprintf(yaml, sizeof yaml, "defaults: {unknown_routing_number: %s, template: \"231380104\"}\n",
                   policy);
    node_check_ok(node_world_verb(w, 0, REQUEST_APPLY, 0, (const char *const[]){"yaml", yaml, NULL}));
    return w;
}

#define UNKNOWN 91000019u

static void one_is_made_for_the_first_payment(void **state)
{
    static const struct {
        const char *policy, *state;
    } rows[] = {{"create", "\"state\":\"pending\""}, {"park", "\"state\":\"held\""}};
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct node_world *w = with_policy(rows[i].policy);
        node_check_ok(node_check_submit(w, 1, "first", UNKNOWN));
        const struct reply *r = node_world_verb(w, 2, REQUEST_TRANSFERS_SHOW, UNKNOWN,
                                                (const char *const[]){"id", "first", NULL});
        node_check_ok(r);
        assert_true(node_check_has(r->json, rows[i].state));
        r = node_world_verb(w, 0, REQUEST_STATUS, 0, (const char *const[]){NULL});
        assert_true(node_check_has(r->json, "the shard is not configured"));
        /* A slip in a number is nobody's bank: who retires it has said so. */
        node_check_ok(node_world_verb(w, 0, REQUEST_SHARDS_RETIRE, UNKNOWN, (const char *const[]){NULL}));
        node_world_advance(w, 1000);
        r = node_world_verb(w, 0, REQUEST_STATUS, 0, (const char *const[]){NULL});
        assert_false(node_check_has(r->json, "the shard is not configured"));
        node_world_free(w);
    }
}

static void else_it_is_refused(void **state)
{
    (void)state;
    struct node_world *w = node_check_serving(1);
    node_check_refused(node_check_submit(w, 0, "a", UNKNOWN), SG_NOTFOUND, "no shard has the routing number");
    node_check_refused(
        node_world_verb(w, 0, REQUEST_APPLY, 0,
                        (const char *const[]){"yaml", "defaults: {unknown_routing_number: create}\n", NULL}),
        SG_INVALID, "template");
    node_world_free(w);
    w = with_policy("create");
    /* Whoever only asks makes nothing. */
    node_check_refused(node_world_verb(w, 0, REQUEST_SHARDS_SHOW, UNKNOWN, (const char *const[]){NULL}),
                       SG_NOTFOUND, "no shard has the routing number");
    /* What no shard would take neither. */
    struct transfer t = node_world_transfer("a", UNKNOWN);
    t.amount.n = 0;
    for (size_t count = 0; count <= 1; count++) {
        const struct request r = {
            .kind = REQUEST_SUBMIT, .routing_number = {UNKNOWN}, .transfers = &t, .transfers_count = count};
        node_check_refused(node_world_ask(w, 0, &r, REQUEST_TIMEOUT_MS), SG_NOTFOUND,
                           "no shard has the routing number");
    }
    node_world_free(w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(one_is_made_for_the_first_payment),
        cmocka_unit_test(else_it_is_refused),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
