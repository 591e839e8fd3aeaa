/* Who may come in: users, services and their tokens.
 *
 * What changes them goes the way of apply: a plan on the catalog's leader, taken as a whole or not at
 * all. Lists are any node's, from its copy of the catalog. */
#include <stdio.h>
#include <string.h>

#include "proto/settings/token.h"
#include "supervisor/catalog/rows.h"
#include "supervisor/node/requests/rights.h"
#include "supervisor/verbs/json.h"
#include "supervisor/verbs/verbs.h"

#define DAY_MS (86400ll * 1000)

/* --- Lists ---------------------------------------------------------------------------------- */

static json_t *user_json(const struct user_settings *u)
{
    json_t *roles = json_array();
    json_t *numbers = json_array();

    for (unsigned right = RIGHT_NONE + 1; right < RIGHTS; right++) {
        if ((u->roles & 1u << right) != 0) {
            view_append(roles, json_string(verb_right_name((enum verb_right)right)));
        }
    }
    for (size_t i = 0; i < u->routing_numbers_count; i++) {
        view_append(numbers, view_text(u->routing_numbers[i]));
    }
    return json_pack("{s:o,s:o,s:o,s:b}", "name", view_text(u->name), "roles", roles, "routing_numbers",
                     numbers, "disabled", u->disabled);
}

static json_t *token_json(const struct call *c, const struct token_settings *t)
{
    char last[DAY_TEXT_SIZE];
    int64_t today = loop_wall_ms(c->lane->loop) / DAY_MS;
    return json_pack("{s:o,s:o,s:s,s:b}", "id", view_text(t->name), "owner", view_text(t->owner), "expires",
                     day_text(t->last, last), "expired", today > t->last.n);
}

/* Return the caller's name if the caller is limited to routing numbers and so sees only their own rows. */
static struct span only_name(const struct call *c)
{
    struct sight sight;
    rights_sight(c, &sight);
    return sight.is_all ? SPAN_NONE : span_str(c->name);
}

/* All, or those whose name begins with the argument "kind" ("user/"). */
void verb_users_list(struct call *c, struct lane_slot *slot)
{
    const struct cluster_settings *all = &c->node->model->cluster;
    struct span kind = request_arg(&c->request, "kind");
    struct span only = only_name(c);
    json_t *list = json_array();

    (void)slot;
    for (size_t i = 0; i < all->users_count; i++) {
        struct span name = all->users[i].name;
        if ((only.n == 0 || span_eq(name, only)) && name.n >= kind.n &&
            span_eq(span_of(name.p, kind.n), kind)) {
            view_append(list, user_json(&all->users[i]));
        }
    }
    call_document(c, json_pack("{s:i,s:o}", "v", 1, "users", list));
}

static json_t *tokens_json(const struct call *c, struct span owner)
{
    const struct cluster_settings *all = &c->node->model->cluster;
    json_t *list = json_array();
    for (size_t i = 0; i < all->tokens_count; i++) {
        if (owner.n == 0 || span_eq(all->tokens[i].owner, owner)) {
            view_append(list, token_json(c, &all->tokens[i]));
        }
    }
    return list;
}

/* NULL: there is none, and the call has been answered. */
static const struct user_settings *named_user(struct call *c)
{
    const struct cluster_settings *all = &c->node->model->cluster;
    struct span name = request_arg(&c->request, "name");
    size_t at = catalog_find(all->users, all->users_count, sizeof *all->users, name);
    char text[NAME_SIZE_MAX + 1];

    if (at == all->users_count) {
        char meant[CATALOG_MEANT_SIZE];
        call_fail(c, SG_NOTFOUND,
                  "user or service %s not found%s. See 'shardgate users list' and 'shardgate services list'",
                  span_cstr(name, text, sizeof text),
                  catalog_meant(all->users, all->users_count, sizeof *all->users, 0, name, meant));
        return NULL;
    }
    return &all->users[at];
}

void verb_users_show(struct call *c, struct lane_slot *slot)
{
    const struct user_settings *u = named_user(c);
    (void)slot;
    if (u != NULL) {
        json_t *document = user_json(u);
        CHECK(document != NULL);
        view_add(document, "v", json_integer(1));
        view_add(document, "tokens", tokens_json(c, u->name));
        call_document(c, document);
    }
}

void verb_tokens_list(struct call *c, struct lane_slot *slot)
{
    (void)slot;
    call_document(c, json_pack("{s:i,s:o}", "v", 1, "tokens", tokens_json(c, only_name(c))));
}

/* --- Changes ---------------------------------------------------------------------------------- */

/* "read,operate" in parts, in the call's arena. */
static struct span *parts_of(struct call *c, const char *name, size_t *count)
{
    struct span text = request_arg(&c->request, name);
    struct span *parts = arena_array(&c->exec.arena, text.n + 1, sizeof *parts);
    size_t from = 0;

    *count = 0;
    for (size_t i = 0; i <= text.n && text.n > 0; i++) {
        if (i == text.n || text.p[i] == ',') {
            parts[(*count)++] = span_of(text.p + from, i - from);
            from = i + 1;
        }
    }
    return parts;
}

/* The objects that these settings hold become so. */
static void change(struct call *c, const struct cluster_settings *wanted)
{
    char why[640];
    enum sg_err err = catalog_plan(c->node->model, wanted, &c->exec.arena, &c->exec.plan, why, sizeof why);
    if (err != SG_OK) {
        call_fail(c, err, "%s", why);
        return;
    }
    plan_carry_out(c);
}

static void change_user(struct call *c, struct user_settings *u)
{
    const struct cluster_settings wanted = {.users = u, .users_count = 1};
    change(c, &wanted);
}

/* An empty list is more likely an unset variable than a request for every routing number. */
static bool has_empty_limit(const struct request *r)
{
    bool is_empty = false;
    for (size_t i = 0; i < r->args_count; i++) {
        is_empty = is_empty || (span_is(r->args[i].name, "routing_numbers") && r->args[i].value.n == 0);
    }
    return is_empty;
}

/* One who is there gets these roles in place of his, and is let in again. */
void verb_users_add(struct call *c, struct lane_slot *slot)
{
    struct user_settings u = {.name = request_arg(&c->request, "name")};
    size_t count;

    (void)slot;
    arena_reset(&c->exec.arena); /* It may be tried many times. */
    struct span *roles = parts_of(c, "roles", &count);
    for (size_t i = 0; i < count; i++) {
        enum verb_right right = verb_right_of(roles[i]);
        if (right == RIGHT_NONE) {
            char name[NAME_SIZE_MAX + 1];
            call_fail(c, SG_INVALID, "unknown role %s. See 'shardgate roles'",
                      span_cstr(roles[i], name, sizeof name));
            return;
        }
        u.roles |= 1u << right;
    }
    u.routing_numbers = parts_of(c, "routing_numbers", &u.routing_numbers_count);
    if (u.name.n == 0 || u.name.n > NAME_SIZE_MAX || u.routing_numbers_count > USER_SHARDS_MAX) {
        call_fail(c, SG_INVALID,
                  "the name must have 1 to %d characters, and at most %d routing numbers are allowed for a "
                  "user or service",
                  NAME_SIZE_MAX, USER_SHARDS_MAX);
        return;
    }
    if (u.roles == 0) {
        call_fail(c, SG_INVALID, "roles: at least one role is required. See 'shardgate roles'");
    } else if (has_empty_limit(&c->request)) {
        call_fail(c, SG_INVALID,
                  "routing_numbers is empty. Name at least one, or omit it to grant access to all");
    } else {
        change_user(c, &u);
    }
}

/* Let one admin take access away without a second one. The catalog still refuses a change that would leave fewer
 * than two approvers, so four eyes cannot lapse this way. */
static void waive_second_admin(struct call *c)
{
    c->four_eyes &= ~(1u << EYES_USERS);
}

void verb_users_disable(struct call *c, struct lane_slot *slot)
{
    const struct user_settings *u = named_user(c);
    (void)slot;
    if (u != NULL) {
        struct user_settings off = *u;
        arena_reset(&c->exec.arena); /* It may be tried many times. */
        off.disabled = true;
        waive_second_admin(c);
        change_user(c, &off);
    }
}

static void take_away(struct call *c, enum catalog_kind kind)
{
    char why[640];
    arena_reset(&c->exec.arena);
    enum sg_err err = catalog_plan_removal(c->node->model, kind, request_arg(&c->request, "name"),
                                           &c->exec.arena, &c->exec.plan, why, sizeof why);
    if (err == SG_OK) {
        waive_second_admin(c);
        plan_carry_out(c);
    } else if (!call_done_before(c, err, why)) {
        call_fail(c, err, "%s", why);
    }
}

bool verb_removed_before(struct call *c, enum sg_err err, const char *text)
{
    (void)text;
    if (err == SG_NOTFOUND) {
        call_document(c, json_pack("{s:i,s:b,s:[]}", "v", 1, "applied", true, "changes"));
    }
    return err == SG_NOTFOUND;
}

void verb_users_remove(struct call *c, struct lane_slot *slot)
{
    (void)slot;
    take_away(c, CATALOG_USER);
}

void verb_tokens_revoke(struct call *c, struct lane_slot *slot)
{
    (void)slot;
    take_away(c, CATALOG_TOKEN);
}

/* The caller has made the secret and keeps it: what comes here is its hash. So a lost answer may be
 * asked for again, and nobody on the way can keep a copy. */
void verb_tokens_create(struct call *c, struct lane_slot *slot)
{
    const struct cluster_settings *all = &c->node->model->cluster;
    struct token_settings t = {.name = request_arg(&c->request, "id"),
                               .owner = request_arg(&c->request, "name")};
    int64_t today = loop_wall_ms(c->lane->loop) / DAY_MS;

    (void)slot;
    arena_reset(&c->exec.arena);
    if (!token_is_id(t.name) || !token_hash_read(request_arg(&c->request, "hash"), &t.hash) ||
        day_parse(request_arg(&c->request, "expires"), &t.last) != SG_OK) {
        call_fail(c, SG_INVALID, "a token needs an ID, the hash of its secret and an expiration date");
        return;
    }
    if (t.last.n < today || t.last.n > today + TOKEN_DAYS_MAX) {
        call_fail(c, SG_INVALID, "a token must expire in the future, and within %d days", TOKEN_DAYS_MAX);
        return;
    }
    size_t at = catalog_find(all->tokens, all->tokens_count, sizeof *all->tokens, t.name);
    if (at < all->tokens_count && memcmp(&all->tokens[at].hash, &t.hash, sizeof t.hash) != 0) {
        call_fail(c, SG_EXISTS,
                  "another token already has this ID. Create the token again, which generates a new ID");
        return;
    }
    const struct cluster_settings wanted = {.tokens = &t, .tokens_count = 1};
    change(c, &wanted);
}
