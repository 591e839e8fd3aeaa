/* Four eyes in the catalog: what a second person approves is carried out here, by every replica alike.
 *
 * A proposal holds its changes. The command that approves it names the proposal only, so that nothing
 * else can be slipped in; the changes are made in the same entry that ends the proposal, so that they are made
 * once, whoever leads and however often the approval is repeated. */
#include <stdio.h>
#include <string.h>

#include "proto/base/fault.h"
#include "supervisor/catalog/rows.h"

struct span catalog_proposal_encoded(const struct proposal_settings *p, struct arena *a)
{
    struct bytes b = BYTES_NONE;
    proposal_settings_encode(p, &b);
    struct span s = arena_dup(a, span_bytes(&b));
    bytes_release(&b);
    return s;
}

/* The version of an object's last change; of one that is not there, that of the last removal, which
 * may have been its own. */
static enum sg_err version_of(struct rows *rows, enum catalog_kind kind, struct span name, struct arena *a,
                              uint64_t *out)
{
    uint8_t key[CATALOG_KEY_SIZE_MAX];
    struct span value;
    struct catalog_row row;
    size_t key_size = catalog_row_key(kind, name, key);
    enum sg_err err = rows_get(rows, span_of(key, key_size), &value);

    *out = 0;
    if (err == SG_NOTFOUND) {
        return kind == CATALOG_REMOVED ? SG_OK : version_of(rows, CATALOG_REMOVED, SPAN_NONE, a, out);
    }
    if (err == SG_OK && catalog_row_decode(arena_dup(a, value), a, &row) != SG_OK) {
        return kv_corrupt(rows->kv, KV_STATE, span_of(key, key_size),
                          "a stored object of the cluster's configuration is damaged");
    }
    *out = err == SG_OK ? row.version : 0;
    return err;
}

static enum sg_err judge_object(struct rows *rows, const struct proposal_settings *p, enum catalog_kind kind,
                                struct span object, struct arena *a, char *refusal, size_t size)
{
    uint64_t version;
    char name[NAME_SIZE_MAX + 1];
    enum sg_err err = version_of(rows, kind, object, a, &version);
    if (err == SG_OK && version > p->base_version) {
        (void)snprintf(refusal, size,
                       "%s %s has changed since this proposal was made. Propose the change again",
                       catalog_kind_name(kind), span_cstr(object, name, sizeof name));
    }
    return err;
}

/* What a node may become follows from all others: its id, where its replicas go, the version by which groups know
 * that there is news. */
static enum sg_err judge_nodes(struct rows *rows, const struct catalog_model *m,
                               const struct proposal_settings *p, struct arena *a, char *refusal, size_t size)
{
    enum sg_err err = SG_OK;
    for (size_t i = 0; err == SG_OK && refusal[0] == '\0' && i < m->nodes_count + m->removed_count; i++) {
        struct span name = i < m->nodes_count ? m->nodes[i].name : m->removed[i - m->nodes_count].name;
        err = judge_object(rows, p, CATALOG_NODE, name, a, refusal, size);
    }
    return err;
}

/* Is everything that it changes as it was when it was proposed? */
static enum sg_err judge_changes(struct rows *rows, const struct catalog_model *m,
                                 const struct proposal_settings *p, struct arena *a, char *refusal,
                                 size_t size)
{
    enum sg_err err = SG_OK;
    for (size_t i = 0; err == SG_OK && refusal[0] == '\0' && i < p->changes_count; i++) {
        const struct catalog_change *c = &p->changes[i];
        /* One that begins has a name that none had before: whatever was removed since, it was not that. */
        bool begins = c->kind == CATALOG_OPERATION &&
                      catalog_find(m->operations, m->operations_count, sizeof *m->operations, c->name) ==
                          m->operations_count;
        if (!begins) {
            err = c->kind == CATALOG_NODE ? judge_nodes(rows, m, p, a, refusal, size)
                                          : judge_object(rows, p, c->kind, c->name, a, refusal, size);
        }
    }
    return err;
}

/* Who is let in no more has no word either: his name may have been stolen, and disabled for that. */
static bool is_heard(const struct catalog_model *m, struct span name)
{
    const struct cluster_settings *c = &m->cluster;
    size_t at = catalog_find(c->users, c->users_count, sizeof *c->users, name);
    bool is_user = memchr(name.p, '/', name.n) != NULL; /* Else root of a node. */
    return !is_user || (at < c->users_count && !c->users[at].disabled);
}

static void judge_decision(const struct catalog_model *m, const struct proposal_settings *p,
                           const struct proposal_settings *decision, int64_t now_ms, char *refusal,
                           size_t size)
{
    char by[CALLER_SIZE];
    bool is_own = span_eq(p->by, decision->decided_by) && !FAULT_BUG("own-approval-counts");

    if (p->state != PROPOSAL_OPEN) {
        (void)snprintf(refusal, size, "the proposal was already %s by %s", proposal_state_name(p->state),
                       span_cstr(p->decided_by, by, sizeof by));
    } else if (now_ms >= p->expires_ms) {
        (void)snprintf(refusal, size, "the proposal has expired. Propose the change again");
    } else if (decision->state == PROPOSAL_APPROVED && is_own) {
        (void)snprintf(refusal, size, "%s made this proposal, so someone else must approve it",
                       span_cstr(p->by, by, sizeof by));
    } else if (decision->state == PROPOSAL_APPROVED && !is_heard(m, p->by)) {
        (void)snprintf(
            refusal, size,
            "%s made this proposal but no longer has access, so it cannot be approved. Reject the proposal",
            span_cstr(p->by, by, sizeof by));
    }
}

/* The decision in place of what the command says of it, and the changes behind. */
static void carry_out(struct catalog_command *c, const struct proposal_settings *p,
                      const struct proposal_settings *decision, struct arena *a)
{
    struct proposal_settings ended = *p;
    size_t count = decision->state == PROPOSAL_APPROVED ? p->changes_count : 0;
    struct catalog_change *all = arena_array(a, 1 + count, sizeof *all);

    ended.state = decision->state;
    ended.decided_by = decision->decided_by;
    ended.decided_ms = c->time_ms;
    ended.changes = NULL;
    ended.changes_count = 0;
    all[0] = (struct catalog_change){
        .kind = CATALOG_PROPOSAL, .name = p->name, .encoded = catalog_proposal_encoded(&ended, a)};
    if (count > 0) {
        memcpy(all + 1, p->changes, count * sizeof *all);
    }
    c->changes = all;
    c->changes_count = 1 + count;
    c->by = c->level >= LEVEL_HISTORY ? p->by : SPAN_NONE; /* Who approved stands in the proposal. */
}

enum sg_err catalog_decide(struct rows *rows, const struct catalog_model *m, struct catalog_command *c,
                           struct arena *a, char *refusal, size_t refusal_size)
{
    struct proposal_settings decision;
    enum sg_err err = SG_OK;

    for (size_t i = 0; i < c->changes_count; i++) {
        const struct catalog_change *change = &c->changes[i];
        if (change->kind != CATALOG_PROPOSAL || change->encoded.n == 0 ||
            proposal_settings_decode(change->encoded, a, &decision) != SG_OK) {
            continue; /* Of another kind, or refused with all that can't be decoded. */
        }
        size_t at = catalog_find(m->proposals, m->proposals_count, sizeof *m->proposals, change->name);
        bool is_there = at < m->proposals_count;
        if (is_there != (decision.state != PROPOSAL_OPEN) || (is_there && c->changes_count > 1)) {
            (void)snprintf(
                refusal, refusal_size, "%s",
                is_there ? "the request was refused, because it reuses a proposal ID or combines an approval "
                           "with other changes. Nothing was changed. Run the command again"
                         : "there is no such proposal. List the proposals with 'shardgate proposals list'");
        } else if (is_there) {
            judge_decision(m, &m->proposals[at], &decision, c->time_ms, refusal, refusal_size);
            if (refusal[0] == '\0' && decision.state == PROPOSAL_APPROVED) {
                err = judge_changes(rows, m, &m->proposals[at], a, refusal, refusal_size);
            }
            if (err == SG_OK && refusal[0] == '\0') {
                carry_out(c, &m->proposals[at], &decision, a);
            }
        }
        break;
    }
    return err;
}
