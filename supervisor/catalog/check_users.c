#include <string.h>

#include "proto/settings/token.h"
#include "supervisor/base/verb.h"
#include "supervisor/catalog/check.h"

CHECK_STATIC(ROLES_MAX == (1u << RIGHTS) - 1, "ROLES_MAX must have exactly one bit for each role");

static enum sg_err check_user(struct judge *j, const struct user_settings *u)
{
    const char *why = "";
    struct aba routing_number;
    char name[NAME_SIZE_MAX + 1];
    char number[NAME_SIZE_MAX + 1];

    (void)span_cstr(u->name, name, sizeof name);
    const char *slash = strchr(name, '/');
    size_t kind = slash == NULL ? 0 : (size_t)(slash - name) + 1;
    if ((strncmp(name, "user/", kind) != 0 && strncmp(name, "service/", kind) != 0) ||
        !catalog_is_name(span_str(name + kind))) {
        return judge_refuse(
            j,
            "%s: a name must start with a letter or digit and contain only letters, digits, '-', '_' and '.'",
            name);
    }
    for (size_t i = 0; i < u->routing_numbers_count; i++) {
        if (aba_parse(u->routing_numbers[i], &routing_number, &why) != SG_OK) {
            return judge_refuse(j, "%s: routing_numbers: %s: %s", name,
                                span_cstr(u->routing_numbers[i], number, sizeof number), why);
        }
    }
    return SG_OK;
}

/* Two persons for one act: there must be two who may do it, and each for all routing numbers. */
static enum sg_err check_eyes(struct judge *j)
{
    static const enum verb_right needed[EYES_CLASSES] = {
        [EYES_APPLY] = RIGHT_CONFIGURE, [EYES_RELEASE] = RIGHT_RELEASE, [EYES_KEYS] = RIGHT_ADMIN,
        [EYES_CANCEL] = RIGHT_RELEASE,  [EYES_USERS] = RIGHT_ADMIN,
    };
    const struct cluster_settings *c = j->c;
    for (unsigned k = 0; k < EYES_CLASSES; k++) {
        size_t count = 0;
        for (size_t i = 0; i < c->users_count; i++) {
            const struct user_settings *u = &c->users[i];
            count += !u->disabled && u->routing_numbers_count == 0 &&
                     (u->roles & (1u << needed[k] | 1u << RIGHT_ADMIN)) != 0;
        }
        if ((c->four_eyes & 1u << k) != 0 && count < 2) {
            return judge_refuse(j,
                                "four_eyes: %s: fewer than two users would have the role %s, so no one could "
                                "approve a change. Give that role to another user first",
                                eyes_class_name((enum eyes_class)k), verb_right_name(needed[k]));
        }
    }
    return SG_OK;
}

/* A token that outlived its owner would be his who gets the name next. */
static enum sg_err check_tokens(struct judge *j)
{
    const struct cluster_settings *c = j->c;
    for (size_t i = 0; i < c->tokens_count; i++) {
        const struct token_settings *t = &c->tokens[i];
        char name[NAME_SIZE_MAX + 1];
        char id[TOKEN_ID_SIZE];
        size_t k = 0;
        while (k < c->users_count && !span_eq(c->users[k].name, t->owner)) {
            k++;
        }
        if (k == c->users_count) {
            j->line = t->line;
            return judge_refuse(
                j, "token %s: its owner %s does not exist. Add the owner under users or services",
                span_cstr(t->name, id, sizeof id), span_cstr(t->owner, name, sizeof name));
        }
    }
    return SG_OK;
}

enum sg_err check_users(struct judge *j)
{
    const struct cluster_settings *c = j->c;
    bool is_governed = c->users_count == 0;
    enum sg_err err = SG_OK;

    if (c->users_count > 0 && j->level < LEVEL_USERS) {
        return judge_refuse(j,
                            "users and services need format version %u, but the cluster is at version %u. "
                            "Remove them, or finish the upgrade first (see 'shardgate upgrade status')",
                            LEVEL_USERS, j->level);
    }
    for (size_t i = 0; err == SG_OK && i < c->users_count; i++) {
        const struct user_settings *u = &c->users[i];
        j->line = u->line;
        err = check_user(j, u);
        is_governed = is_governed ||
                      (!u->disabled && (u->roles & 1u << RIGHT_ADMIN) != 0 && u->routing_numbers_count == 0);
    }
    j->line = 0;
    if (err == SG_OK && !is_governed) {
        return judge_refuse(
            j, "users: no one would have the admin role for all routing numbers, so no one could undo this "
               "change. Add an admin first with 'shardgate users add NAME --roles admin'");
    }
    err = err == SG_OK ? check_tokens(j) : err;
    j->line = 0;
    return err == SG_OK ? check_eyes(j) : err;
}
