/* Four eyes: turn a change into a proposal, and an approved proposal back into its command. */
#include <stdio.h>
#include <string.h>

#include "shard/state/inbound/inbound.h"
#include "supervisor/catalog/rows.h"
#include "supervisor/config/cluster_yaml.h"
#include "supervisor/node/requests/rights.h"
#include "supervisor/verbs/json.h"
#include "supervisor/verbs/table.h"
#include "supervisor/verbs/verbs.h"

/* Of operations on nodes each one has a name and a time of its own: there what is told of the node counts. Of a
 * restore it is what is told of the operation. */
static bool is_same(const struct proposal_settings *p, const struct call *c)
{
    const struct catalog_plan *plan = &c->exec.plan;
    bool same = p->changes_count == plan->changes_count && p->verb == (uint32_t)c->request.kind;
    for (size_t i = 0; same && i < plan->changes_count; i++) {
        const struct catalog_change *old = &p->changes[i];
        const struct catalog_change *new = &plan->changes[i];
        bool is_told_alike =
            i < p->lines_count && i < plan->lines_count && span_eq(p->lines[i], plan->lines[i]);
        same = old->kind == new->kind &&
               (new->kind == CATALOG_OPERATION
                    ? c->request.kind != REQUEST_BACKUP_RESTORE || is_told_alike
                    : span_eq(old->name, new->name) &&
                          (new->kind == CATALOG_NODE ? is_told_alike : span_eq(old->encoded, new->encoded)));
    }
    return same;
}

/* Those that are over for long go, so that new ones have room. open: how many still wait. mine: the id of
 * an equal one, which a lost answer left. */
static size_t sweep(struct call *c, int64_t now_ms, struct catalog_change *out, size_t *open,
                    struct span *mine)
{
    const struct catalog_model *m = c->node->model;
    size_t count = 0;
    for (size_t i = 0; i < m->proposals_count; i++) {
        const struct proposal_settings *p = &m->proposals[i];
        bool waits = p->state == PROPOSAL_OPEN && now_ms < p->expires_ms;
        *open += waits;
        if (waits && span_is(p->by, c->name) && is_same(p, c)) {
            *mine = p->name;
        }
        if (now_ms - p->expires_ms > PROPOSAL_KEPT_MS) {
            out[count++] = (struct catalog_change){.kind = CATALOG_PROPOSAL, .name = p->name};
        }
    }
    return count;
}

bool plan_wait(struct call *c, enum verb_right right)
{
    const struct catalog_model *m = c->node->model;
    struct catalog_plan *plan = &c->exec.plan;
    struct arena *a = &c->exec.arena;
    int64_t now_ms = loop_wall_ms(c->lane->loop);
    struct catalog_change *changes = arena_array(a, m->proposals_count + 1, sizeof *changes);
    struct span mine = SPAN_NONE;
    size_t open = 0;
    size_t count = sweep(c, now_ms, changes, &open, &mine);

    if (mine.n > 0) {
        c->exec.waits_as = arena_cstr(a, mine);
        plan_answer(c, false, m->version);
        return false;
    }
    if (open >= PROPOSALS_OPEN_MAX) {
        call_fail(c, SG_BUSY,
                  "%d proposals are already waiting, which is the limit. Approve or reject some first; see "
                  "'shardgate proposals list'",
                  PROPOSALS_OPEN_MAX);
        return false;
    }
    const char *id = arena_printf(a, "%08x", (unsigned)loop_random(c->lane->loop));
    const struct proposal_settings p = {.name = span_str(id),
                                        .by = span_str(c->name[0] != '\0' ? c->name : "nobody known"),
                                        .verb = c->request.kind,
                                        .right = right,
                                        .made_ms = now_ms,
                                        .expires_ms = now_ms + PROPOSAL_LIFE_MS,
                                        .base_version = m->version,
                                        .state = PROPOSAL_OPEN,
                                        .lines = plan->lines,
                                        .lines_count = plan->lines_count,
                                        .changes = plan->changes,
                                        .changes_count = plan->changes_count};
    changes[count++] = (struct catalog_change){
        .kind = CATALOG_PROPOSAL, .name = p.name, .encoded = catalog_proposal_encoded(&p, a)};
    if (changes[count - 1].encoded.n > SETTINGS_SIZE_MAX_BYTES) {
        call_fail(c, SG_TOOBIG,
                  "the change is too large for one proposal (a change that waits for approval). Split the "
                  "file, and apply it in parts");
        return false;
    }
    plan->changes = changes;
    plan->changes_count = count;
    c->exec.waits_as = id;
    return true;
}

/* A file of the bank is approved by its SHA-256, before its bytes come: the pieces are those of that one, or refused. Who
 * brings it again goes on with what was approved. false: the call has been answered. */
static bool look_approved(struct call *c, struct lane_slot *s, const struct command *command, bool *is)
{
    struct call_view v;
    struct inbound_row f;

    *is = command->kind == COMMAND_INBOUND && command->inbound.step == INBOUND_STEP_PIECE;
    if (command->kind != COMMAND_INBOUND || *is) {
        return true;
    }
    if (!call_view_init(c, &v, s->lane, s->group)) {
        return false;
    }
    if (call_view_begin(&v) == SG_OK) { /* Else it is proposed once more, which does no harm. */
        *is = state_inbound_named(&v.rows, SPAN_NONE, command->inbound.name, &c->exec.arena, &f) == SG_OK &&
              f.state != INBOUND_FAILED && memcmp(&f.sha256, &command->inbound.sha256, sizeof f.sha256) == 0;
        call_view_end(&v);
    }
    return true;
}

bool proposal_wrap(struct call *c, struct lane_slot *s, struct command *command)
{
    bool is_approved = false;
    if ((verb_facts(c->request.kind)->four_eyes & c->four_eyes) == 0) {
        return true;
    }
    if (!look_approved(c, s, command, &is_approved) || is_approved) {
        return is_approved;
    }
    struct bytes act = BYTES_NONE;
    command_act(command, &act);
    *command = (struct command){
        .kind = COMMAND_PROPOSE,
        .by = span_str(c->name),
        .propose = {.act = arena_dup(&c->exec.arena, span_bytes(&act)),
                    .verb = (uint32_t)c->request.kind,
                    .expires_ms = loop_wall_ms(c->lane->loop) + PROPOSAL_LIFE_MS},
    };
    bytes_release(&act);
    return true;
}

bool proposal_fill(struct call *c, struct lane_slot *s, struct command *out)
{
    struct call_view v;
    struct proposal_row row;
    uint64_t number;

    if (!call_number(c, "id", 0, &number) || !call_view_init(c, &v, s->lane, s->group)) {
        return false;
    }
    enum sg_err err = call_view_begin(&v);
    if (err == SG_OK) {
        err = state_proposal(&v.rows, number, &c->exec.arena, &row);
        call_view_end(&v);
    }
    if (err != SG_OK) {
        call_fail(
            c, err, "%s",
            err == SG_NOTFOUND ? "proposal not found. See 'shardgate proposals list'"
            : v.view.why[0] != 0
                ? v.view.why
                : "cannot read the proposal on this node. Check for damaged data with 'shardgate status'");
        return false;
    }
    if (!rights_have(c, verb_facts((enum request_kind)row.verb)->right)) {
        return false;
    }
    if (c->request.kind == REQUEST_PROPOSALS_REJECT) {
        out->kind = COMMAND_REJECT;
    } else if (command_decode(row.act, &c->exec.arena, out) != SG_OK) {
        call_fail(c, SG_CORRUPT,
                  "cannot decode the proposed command. Reject the proposal, and propose the change again");
        return false;
    }
    out->by = span_str(c->name);
    out->proposal = number;
    c->exec.proposed = (enum request_kind)row.verb;
    return true;
}
