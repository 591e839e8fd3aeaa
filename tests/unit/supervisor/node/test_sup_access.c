/* Users, services and tokens of a cluster: made, used, and taken away. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "proto/settings/token.h"
#include "tests/support/node_check.h"

#define DAY_MS (86400ll * 1000)

static const char users[] = "users:\n"
                            "  root: {roles: [admin]}\n"
                            "  conf: {roles: [configure, read]}\n"
                            "services:\n"
                            "  pay: {roles: [read, submit]}\n";

static const struct reply *apply(struct node_world *w, const char *yaml)
{
    return node_world_verb(w, 0, REQUEST_APPLY, 0, (const char *const[]){"yaml", yaml, "source", "t", NULL});
}

static struct node_world *governed(void)
{
    struct node_world *w = node_check_serving(1);
    node_check_ok(apply(w, users));
    node_world_advance(w, 1000);
    return w;
}

/* The n-th token, as it is shown and as a connection then is known. */
struct shown {
    struct token token;
    char who[CALLER_SIZE];
    char hash[2 * SHA256_SIZE + 1];
};

static void token_make(struct shown *s, uint8_t n)
{
    uint8_t random[TOKEN_RANDOM_BYTES] = {n};
    char text[TOKEN_TEXT_SIZE];
    assert_true(token_read(span_str(token_text(random, text)), &s->token));
    (void)token_caller(&s->token, s->who);
    (void)hex_text(span_of(s->token.hash.b, SHA256_SIZE), s->hash);
}

static const struct reply *create(struct node_world *w, const struct shown *s, const char *owner, int days)
{
    char last[DAY_TEXT_SIZE];
    int64_t now_ms = loop_wall_ms(node_world_node(w, 0)->lanes[0].loop);
    (void)day_text((struct day){(int32_t)(now_ms / DAY_MS) + days}, last);
    return node_world_verb(
        w, 1, REQUEST_TOKENS_CREATE, 0,
        (const char *const[]){"id", s->token.id, "hash", s->hash, "name", owner, "expires", last, NULL});
}

static void assert_all(struct node_world *w, const char *who, const char *refusal)
{
    node_world_as(w, who);
    for (size_t i = 0; i < 3; i++) {
        const struct reply *r = node_world_verb(w, i, REQUEST_SHARDS_SHOW, ABA_A, NULL);
        if (refusal == NULL) {
            node_check_ok(r);
        } else {
            node_check_refused(r, SG_REFUSED, refusal);
        }
    }
    node_world_as(w, NULL);
}

static const struct reply *name_verb(struct node_world *w, enum request_kind kind, const char *name)
{
    return node_world_verb(w, 2, kind, 0, (const char *const[]){"name", name, NULL});
}

static void a_token_opens_until_it_is_revoked(void **state)
{
    struct shown s;
    (void)state;
    struct node_world *w = governed();
    token_make(&s, 1);
    assert_all(w, s.who, "is unknown or was revoked");
    node_check_ok(create(w, &s, "service/pay", 1));
    node_check_ok(create(w, &s, "service/pay", 1)); /* A lost answer is asked for again. */
    node_world_advance(w, 1000);
    assert_all(w, s.who, NULL);
    node_world_as(w, s.who);
    node_check_refused(node_world_verb(w, 0, REQUEST_WINDOWS_CLOSE, ABA_A, NULL), SG_REFUSED,
                       "service/pay is not authorized: the request needs the role operate");
    struct shown forged = s;
    forged.who[strlen(forged.who) - 1] ^= 1; /* The id is no secret. */
    assert_all(w, forged.who, "is unknown or was revoked");
    node_check_ok(name_verb(w, REQUEST_TOKENS_REVOKE, s.token.id));
    node_world_advance(w, 1000);
    assert_all(w, s.who, "was revoked");
    node_check_refused(name_verb(w, REQUEST_TOKENS_REVOKE, s.token.id), SG_NOTFOUND, "no token");
    node_world_free(w);
}

static void a_token_ends_with_its_day(void **state)
{
    struct shown s;
    (void)state;
    struct node_world *w = governed();
    token_make(&s, 2);
    node_check_refused(create(w, &s, "service/pay", -1), SG_INVALID, "in the future");
    node_check_refused(create(w, &s, "service/pay", TOKEN_DAYS_MAX + 1), SG_INVALID, "within 825 days");
    node_check_refused(create(w, &s, "service/nobody", 1), SG_INVALID,
                       "its owner service/nobody does not exist");
    node_check_ok(create(w, &s, "service/pay", 0));
    node_world_advance(w, 1000);
    assert_all(w, s.who, NULL);
    node_world_set_wall(w, loop_wall_ms(node_world_node(w, 0)->lanes[0].loop) + DAY_MS);
    assert_all(w, s.who, "has expired");
    node_world_free(w);
}

/* Before there are users whoever is let in may do everything: a token is nobody's then. */
static void a_token_is_nobodys_without_users(void **state)
{
    struct shown s;
    (void)state;
    struct node_world *w = node_check_serving(1);
    token_make(&s, 3);
    assert_all(w, s.who, "is unknown or was revoked");
    assert_all(w, "user/anybody", NULL);
    node_world_free(w);
}

static void who_is_disabled_or_gone_does_nothing(void **state)
{
    struct shown s;
    (void)state;
    struct node_world *w = governed();
    token_make(&s, 4);
    node_check_ok(create(w, &s, "service/pay", 1));
    node_world_advance(w, 1000);
    node_check_ok(name_verb(w, REQUEST_USERS_DISABLE, "service/pay"));
    node_world_advance(w, 1000);
    assert_all(w, "service/pay", "needs the role read");
    assert_all(w, s.who, "needs the role read");
    node_check_ok(
        node_world_verb(w, 0, REQUEST_USERS_ADD, 0,
                        (const char *const[]){"name", "service/pay", "roles", "read,submit", NULL}));
    node_world_advance(w, 1000);
    assert_all(w, s.who, NULL);
    node_check_ok(name_verb(w, REQUEST_USERS_REMOVE, "service/pay"));
    node_world_advance(w, 1000);
    assert_all(w, "service/pay", "needs the role read");
    assert_all(w, s.who, "was revoked"); /* Nobody who gets the name next has it. */
    node_world_free(w);
}

/* By way of a node that has not heard of it: the node that does the work judges by what it knows. */
static void a_node_behind_is_no_back_door(void **state)
{
    char name[8];
    (void)state;
    struct node_world *w = governed();
    size_t first = node_world_leader(w, 0, 5000);
    size_t worker = (first + 1) % 3;
    size_t behind = (first + 2) % 3;
    (void)snprintf(name, sizeof name, "n%zu", worker + 1);
    node_check_ok(node_world_verb(w, first, REQUEST_LEADER_TRANSFER, ABA_A,
                                  (const char *const[]){"to", name, "force", "true", NULL}));
    assert_int_equal(node_world_leader(w, ABA_A, 5000), worker);
    node_world_cut(w, first, behind, true);
    node_check_ok(node_world_verb(w, worker, REQUEST_USERS_DISABLE, 0,
                                  (const char *const[]){"name", "service/pay", NULL}));
    node_world_advance(w, 1000);
    node_world_as(w, "service/pay");
    node_check_ok(node_world_verb(w, behind, REQUEST_STATUS, 0, NULL)); /* It still knows him. */
    node_check_refused(node_world_verb(w, behind, REQUEST_SHARDS_SHOW, ABA_A, NULL), SG_REFUSED,
                       "service/pay is not authorized");
    node_world_free(w);
}

static void somebody_stays_who_can_let_others_in(void **state)
{
    (void)state;
    struct node_world *w = governed();
    node_check_refused(name_verb(w, REQUEST_USERS_DISABLE, "user/root"), SG_INVALID, "no one would have");
    node_check_refused(name_verb(w, REQUEST_USERS_REMOVE, "user/root"), SG_INVALID, "no one would have");
    node_check_refused(name_verb(w, REQUEST_USERS_REMOVE, "user/ghost"), SG_NOTFOUND, "user/ghost");
    node_check_ok(name_verb(w, REQUEST_USERS_REMOVE, "user/conf"));
    node_check_ok(name_verb(w, REQUEST_USERS_REMOVE, "service/pay"));
    node_check_refused(name_verb(w, REQUEST_USERS_REMOVE, "user/root"), SG_INVALID,
                       "the last user or service");
    node_check_ok(apply(w, users)); /* On the version of the removals. */
    node_world_free(w);
}

static void who_configures_makes_himself_no_admin(void **state)
{
    (void)state;
    struct node_world *w = governed();
    node_world_as(w, "user/conf");
    node_check_ok(apply(w, "calendars: {c: {holidays: none}}\n"));
    node_check_refused(apply(w, "users: {conf: {roles: [admin]}}\n"), SG_REFUSED, "needs the role admin");
    node_world_free(w);
}

/* Who approves or applies it sees what somebody gets, and the audit trail keeps it. */
static void what_somebody_gets_is_told(void **state)
{
    static const char more[] = "services: {pay: {roles: [read, submit, reveal]}, new: {roles: [read]}}\n";
    (void)state;
    struct node_world *w = governed();
    const struct reply *r = node_world_verb(
        w, 0, REQUEST_APPLY, 0, (const char *const[]){"yaml", more, "source", "t", "dry_run", "true", NULL});
    node_check_ok(r);
    assert_true(node_check_has(
        r->json, "[\"- roles: [submit, read]\",\"+ roles: [submit, read, reveal]\"]")); /* In their order. */
    assert_true(node_check_has(r->json, "\"+ roles: [read]\""));
    node_check_ok(apply(w, more));
    node_check_ok(node_world_verb(w, 0, REQUEST_USERS_ADD, 0,
                                  (const char *const[]){"name", "user/eve", "roles", "read,audit", NULL}));
    node_world_advance(w, 1000);
    r = node_world_verb(w, 1, REQUEST_AUDIT_LIST, 0, NULL);
    node_check_ok(r);
    assert_true(node_check_has(r->json, "name=user/eve roles=read,audit"));
    assert_true(node_check_has(r->json, "~ user service/pay: - roles: [submit, read] + roles: [submit, read, "
                                        "reveal]"));
    node_world_free(w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_token_opens_until_it_is_revoked),
        cmocka_unit_test(a_token_ends_with_its_day),
        cmocka_unit_test(a_token_is_nobodys_without_users),
        cmocka_unit_test(who_is_disabled_or_gone_does_nothing),
        cmocka_unit_test(a_node_behind_is_no_back_door),
        cmocka_unit_test(somebody_stays_who_can_let_others_in),
        cmocka_unit_test(who_configures_makes_himself_no_admin),
        cmocka_unit_test(what_somebody_gets_is_told),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
