#include "supervisor/node/requests/rights.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "proto/base/logger.h"
#include "proto/level.h"
#include "proto/settings/token.h"
#include "proto/traceparent.h"
#include "supervisor/catalog/rows.h"
#include "supervisor/node/node_impl.h"

#define DAY_MS (86400ll * 1000)

/* What the catalog knows of a caller. */
struct known_caller {
    const struct user_settings *user; /* NULL: he is not in it. */
    char name[CALLER_SIZE];           /* "user/alice"; of a token its owner's. */
    const char *token;                /* Why his token does not count; NULL: it does, or there is none. */
};

static const struct token_settings *find_token(const struct cluster_settings *all, const struct token *t)
{
    size_t at = catalog_find(all->tokens, all->tokens_count, sizeof *all->tokens, span_str(t->id));
    return at < all->tokens_count && memcmp(&all->tokens[at].hash, &t->hash, sizeof t->hash) == 0
               ? &all->tokens[at]
               : NULL;
}

static void know(const struct node *n, const char *who, struct known_caller *out)
{
    const struct cluster_settings *all = &n->model->cluster;
    struct token shown;

    *out = (struct known_caller){.user = NULL};
    (void)snprintf(out->name, sizeof out->name, "%s", who);
    if (token_of_caller(who, &shown)) {
        const struct token_settings *t = find_token(all, &shown);
        int64_t today = loop_wall_ms(n->lanes[0].loop) / DAY_MS;
        (void)snprintf(out->name, sizeof out->name, "token %s", shown.id);
        out->token = t == NULL ? "is unknown or was revoked" : today > t->last.n ? "has expired" : NULL;
        if (out->token != NULL) {
            return;
        }
        (void)span_cstr(t->owner, out->name, sizeof out->name);
    }
    size_t at = catalog_find(all->users, all->users_count, sizeof *all->users, span_str(out->name));
    out->user = at < all->users_count ? &all->users[at] : NULL;
}

static bool has(const struct call *c, enum verb_right right)
{
    return (c->roles & (1u << right | 1u << RIGHT_ADMIN)) != 0;
}

static bool has_routing_number(const struct user_settings *u, struct aba routing_number)
{
    char aba[ABA_TEXT_SIZE];
    bool is_named = false;
    for (size_t i = 0; i < u->routing_numbers_count; i++) {
        is_named = is_named || span_is(u->routing_numbers[i], aba_text(routing_number, aba));
    }
    return is_named;
}

/* Who changes something, and who wanted what he may not, stands in the log of the node that was
 * asked. Submitting is too much for it: each payment stands in its shard. */
static void note(struct call *c, const char *missing)
{
    struct log_scope scope = node_scope(c->node);
    const char *who = c->name[0] == '\0' ? "nobody known" : c->name;
    uint8_t trace[TRACE_SIZE];
    char id[sizeof " trace=" + (size_t)2 * TRACE_ID_SIZE] = "";
    if (traceparent_read(request_arg(&c->request, ARG_TRACEPARENT), trace)) {
        memcpy(id, " trace=", sizeof " trace=" - 1);
        (void)hex_text(span_of(trace, TRACE_ID_SIZE), id + sizeof " trace=" - 1);
    }
    scope.group = c->request.routing_number.n;
    scope.has_group = c->request.routing_number.n != 0;
    if (missing != NULL && c->lane->number == 0) { /* On others the act is on record already. */
        audit_refused(c, c->name, missing);
    }
    if (missing != NULL) {
        LOG(REQUEST_REFUSED, &scope, "request=%" PRIx64 " who=%s what=%s role=%s%s", c->number, LOG_TEXT(who),
            LOG_TEXT(call_name(c)), LOG_TEXT(missing), id);
    } else if (c->hops == 0 && verb_is_change(&c->node->options.verbs[c->request.kind].facts) &&
               c->request.kind != REQUEST_SUBMIT && c->request.kind != REQUEST_RESTORE_PIECE) {
        LOG(REQUEST_CHANGE, &scope, "request=%" PRIx64 " who=%s what=%s%s", c->number, LOG_TEXT(who),
            LOG_TEXT(call_name(c)), id);
        c->is_logged = true;
    }
}

static bool is_local(const struct call *c)
{
    return strcmp(c->who, CALLER_LOCAL) == 0;
}

/* Nobody is asked for rights before there are users: but a token is nobody's then. */
static bool is_free(const struct call *c)
{
    const struct catalog_model *m = c->node->model; /* NULL: not yet running, and knows nothing to tell. */
    struct token shown;
    return m == NULL || is_local(c) || (m->cluster.users_count == 0 && !token_of_caller(c->who, &shown));
}

bool rights_have(struct call *c, enum verb_right right)
{
    if (has(c, right)) {
        return true;
    }
    note(c, verb_right_name(right));
    call_fail(c, SG_REFUSED,
              "%s is not authorized: the request needs the role %s. An admin can grant it with 'shardgate "
              "apply -f FILE'",
              c->name[0] != '\0' ? c->name : "a caller without a certificate", verb_right_name(right));
    return false;
}

void rights_sight(const struct call *c, struct sight *out)
{
    struct known_caller k;
    out->is_all = is_free(c);
    out->count = 0;
    if (out->is_all) {
        return;
    }
    know(c->node, c->who, &k);
    out->is_all = k.user != NULL && k.user->routing_numbers_count == 0;
    for (size_t i = 0; k.user != NULL && i < k.user->routing_numbers_count; i++) {
        enum sg_err err = aba_parse(k.user->routing_numbers[i], &out->only[out->count], NULL);
        out->count += err == SG_OK ? 1 : 0;
    }
}

struct span rights_submitter(const struct call *c)
{
    return has(c, RIGHT_SUBMIT) && !has(c, RIGHT_READ) ? span_str(c->name) : SPAN_NONE;
}

/* Return true if the role submit is enough, because the answer is limited to the caller's own payments. A node of an
 * earlier version would not limit it. */
static bool reads_own_payment(const struct call *c)
{
    return c->node->options.verbs[c->request.kind].facts.is_for_submitter && rights_submitter(c).n > 0 &&
           c->node->model->level.level >= LEVEL_CALLERS;
}

/* Who he is and what he may, as this node's catalog has it. */
static void recognise(struct call *c, struct known_caller *k)
{
    *k = (struct known_caller){.user = NULL};
    (void)snprintf(k->name, sizeof k->name, "%s", c->who);
    if (is_free(c)) {
        c->roles = ROLES_MAX;
    } else {
        know(c->node, c->who, k);
        c->roles = k->user != NULL && !k->user->disabled ? k->user->roles : 0;
    }
    (void)snprintf(c->name, sizeof c->name, "%s", k->name);
    c->four_eyes |= c->node->model == NULL ? 0 : c->node->model->cluster.four_eyes;
}

void rights_refuse_scope(struct call *c, const char *why)
{
    note(c, "another routing number");
    call_fail(c, SG_REFUSED, "%s is authorized for specific routing numbers only, and %s", c->name, why);
}

/* Check the request of a user who is limited to routing numbers. Return false if c has been answered. */
static bool is_in_scope(struct call *c, const struct known_caller *k)
{
    const struct verb_facts *facts = &c->node->options.verbs[c->request.kind].facts;
    enum verb_scope scope = verb_scope(facts);
    bool is_named = c->request.routing_number.n != 0;
    /* Another node may answer, and one of an earlier version would not filter. */
    bool is_filtered = facts->where == VERB_NODE || facts->where == VERB_ITSELF ||
                       c->node->model->level.level >= LEVEL_CALLERS;
    const char *why = NULL;
    char aba[ABA_TEXT_SIZE];
    char outside[ABA_TEXT_SIZE + 32];

    if (scope == SCOPE_CLUSTER) {
        why = "this request is about the whole cluster";
    } else if (is_named && !has_routing_number(k->user, c->request.routing_number)) {
        (void)snprintf(outside, sizeof outside, "%s is not one of them",
                       aba_text(c->request.routing_number, aba));
        why = outside;
    } else if (!is_named && scope == SCOPE_SHARD) {
        why = "this request does not name one";
    } else if (scope == SCOPE_LIST && !is_filtered && (!is_named || facts->where == VERB_AUDIT)) {
        why = "this list cannot be filtered by routing number until an admin has run 'shardgate upgrade "
              "finalize'";
    }
    if (why != NULL) {
        rights_refuse_scope(c, why);
    }
    return why == NULL;
}

static bool judge(struct call *c, const struct known_caller *k)
{
    enum verb_right needed = c->node->options.verbs[c->request.kind].facts.right;

    if (c->request.kind != REQUEST_PING) {
        if (k->token != NULL) {
            note(c, "token");
            call_fail(c, SG_REFUSED, "%s %s. Create a new one with 'shardgate tokens create KIND/NAME'",
                      k->name, k->token);
            return false;
        }
        if ((!reads_own_payment(c) && !rights_have(c, needed)) ||
            (request_flag(&c->request, "reveal") && !rights_have(c, RIGHT_REVEAL))) {
            return false;
        }
        if (k->user != NULL && k->user->routing_numbers_count > 0 && !is_in_scope(c, k)) {
            return false;
        }
    }
    note(c, NULL);
    return true;
}

bool rights_allow(struct call *c)
{
    uint64_t version = c->node->model == NULL ? 0 : c->node->model->version;
    bool is_judged = c->hops > 0 && version <= c->judged_version;
    struct known_caller k;

    if (c->hops == 0 && c->node->catalog_failed && c->who[0] != '\0' && !is_local(c)) {
        call_fail(c, SG_UNAVAILABLE, "node %s cannot read the users and their roles. Try another node",
                  c->node->self->name);
        return false;
    }
    if (is_judged) {
        return true; /* And known, by a catalog that is no older. */
    }
    c->judged_version = version;
    recognise(c, &k);
    return judge(c, &k);
}

void rights_pass_on(const struct call *c, struct message_forward *f)
{
    f->who = span_str(c->who);
    f->catalog_version = c->judged_version;
    f->four_eyes = c->four_eyes;
    f->name = span_str(c->name);
    f->roles = c->roles;
    f->number = c->number;
}

void rights_take(struct call *c, const struct message_forward *f)
{
    (void)span_cstr(f->who, c->who, sizeof c->who);
    c->judged_version = f->catalog_version;
    c->four_eyes = f->four_eyes;
    (void)span_cstr(f->name, c->name, sizeof c->name);
    c->roles = f->roles;
    c->number = f->number != 0 ? f->number : ++c->node->calls_number;
}

enum sg_err node_login(const struct node *n, const char *who, char *why, size_t why_size)
{
    struct known_caller k = {.token = "is not known to this node yet"};
    if (n->model == NULL || n->model->version == 0) {
        (void)snprintf(why, why_size, "node %s has not loaded the users yet. Try another node",
                       n->self->name);
        return SG_UNAVAILABLE;
    }
    know(n, who, &k);
    (void)snprintf(why, why_size, "%s %s. Create a new one with 'shardgate tokens create KIND/NAME'", k.name,
                   k.token == NULL ? "" : k.token);
    return k.token == NULL ? SG_OK : SG_REFUSED;
}
