/* What a removal would change. Pure. */
#include <stdio.h>
#include <string.h>

#include "proto/settings/token.h"
#include "supervisor/catalog/rows.h"

static void note(struct catalog_plan *out, struct arena *a, enum catalog_kind kind, struct span name)
{
    out->changes[out->changes_count++] = (struct catalog_change){.kind = kind, .name = name};
    out->lines[out->lines_count++] =
        span_str(arena_printf(a, "- %s %.*s", catalog_kind_name(kind), (int)name.n, (const char *)name.p));
}

/* The user as well, if it is one, is taken out of what there is. */
static struct cluster_settings without(const struct catalog_model *m, const struct catalog_plan *plan,
                                       struct arena *a)
{
    struct cluster_settings left = m->cluster;
    left.users = arena_array(a, m->cluster.users_count, sizeof *left.users);
    left.users_count = 0;
    left.tokens_count = 0; /* Each has its owner or goes with him. */
    for (size_t i = 0; i < m->cluster.users_count; i++) {
        const struct user_settings *u = &m->cluster.users[i];
        if (plan->changes[0].kind != CATALOG_USER || !span_eq(plan->changes[0].name, u->name)) {
            left.users[left.users_count++] = *u;
        }
    }
    return left;
}

enum sg_err catalog_plan_removal(const struct catalog_model *m, enum catalog_kind kind, struct span name,
                                 struct arena *a, struct catalog_plan *out, char *why, size_t why_size)
{
    const struct cluster_settings *c = &m->cluster;
    bool is_user = kind == CATALOG_USER;
    size_t most = 1 + c->tokens_count;
    char text[NAME_SIZE_MAX + 1];

    CHECK(is_user || kind == CATALOG_TOKEN);
    if (is_user ? catalog_find(c->users, c->users_count, sizeof *c->users, name) == c->users_count
                : catalog_find(c->tokens, c->tokens_count, sizeof *c->tokens, name) == c->tokens_count) {
        char meant[CATALOG_MEANT_SIZE];
        (void)snprintf(
            why, why_size, "there is no %s %s%s. List them with 'shardgate %s list'", catalog_kind_name(kind),
            span_cstr(name, text, sizeof text),
            catalog_meant(c->users, is_user ? c->users_count : 0, sizeof *c->users, 0, name, meant),
            is_user ? "users" : "tokens");
        return SG_NOTFOUND;
    }
    *out = (struct catalog_plan){.changes = arena_array(a, most, sizeof *out->changes),
                                 .lines = arena_array(a, most, sizeof *out->lines)};
    note(out, a, kind, name);
    for (size_t i = 0; is_user && i < c->tokens_count; i++) {
        if (span_eq(c->tokens[i].owner, name)) {
            note(out, a, CATALOG_TOKEN, c->tokens[i].name);
        }
    }
    struct cluster_settings left = without(m, out, a);
    if (left.users_count == 0) {
        (void)snprintf(why, why_size,
                       "cannot remove %s, the last user or service: anyone with a certificate would then "
                       "have full access. Add another admin first",
                       span_cstr(name, text, sizeof text));
        return SG_INVALID;
    }
    return catalog_check(m->level.level, &left, m->nodes, m->nodes_count, why, why_size);
}
