/* Four eyes: one proposes, a second approves. In the catalog (supervisor/catalog/decide.c says what is
 * true then) on lane 0, this node leads it; without a slot. On a shard (shard/state/admin/proposal.h) on
 * its lane, this node leads it. */
#include <stdio.h>
#include <string.h>

#include "shard/state/inbound/inbound.h"
#include "supervisor/catalog/rows.h"
#include "supervisor/config/cluster_yaml.h"
#include "supervisor/node/requests/rights.h"
#include "supervisor/verbs/json.h"
#include "supervisor/verbs/table.h"
#include "supervisor/verbs/verbs.h"

#define ID_SIZE 9 /* Eight digits. */

static const struct proposal_settings *find(const struct call *c, struct span id)
{
    const struct catalog_model *m = c->node->model;
    size_t at = catalog_find(m->proposals, m->proposals_count, sizeof *m->proposals, id);
    return at < m->proposals_count ? &m->proposals[at] : NULL;
}

/* --- Proposing ------------------------------------------------------------------------------ */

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
        call_fail(c, SG_BUSY, "%d proposals wait already: decide about some ('shardgate proposals list')",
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
        call_fail(c, SG_TOOBIG, "this is more than one proposal holds: apply the file in parts");
        return false;
    }
    plan->changes = changes;
    plan->changes_count = count;
    c->exec.waits_as = id;
    return true;
}

/* --- Looking --------------------------------------------------------------------------------- */

static json_t *proposal_json(const struct call *c, const struct proposal_settings *p)
{
    bool is_over = p->state == PROPOSAL_OPEN && loop_wall_ms(c->lane->loop) >= p->expires_ms;
    return json_pack("{s:o,s:s,s:s,s:o,s:o,s:o,s:o,s:s,s:o}", "id", view_text(p->name), "verb",
                     request_kind_name((enum request_kind)p->verb), "state",
                     is_over ? "expired" : proposal_state_name(p->state), "by", view_text(p->by), "made",
                     view_time(p->made_ms), "expires", view_time(p->expires_ms), "decided_by",
                     view_text(p->decided_by), "role", verb_right_name((enum verb_right)p->right), "changes",
                     texts_json(p->lines, p->lines_count));
}

void verb_proposals_list(struct call *c, struct lane_slot *slot)
{
    if (slot != NULL) {
        verb_read(c, slot);
        return;
    }
    const struct catalog_model *m = c->node->model;
    json_t *list = json_array();
    struct sight sight;

    rights_sight(c, &sight);
    for (size_t i = 0; i < m->proposals_count; i++) {
        if (sight.is_all || span_is(m->proposals[i].by, c->name)) {
        view_append(list, proposal_json(c, &m->proposals[i]));
}
    }
    call_document(c, json_pack("{s:i,s:o}", "v", 1, "proposals", list));
}

/* NULL: there is none, and the call has been answered. */
static const struct proposal_settings *named(struct call *c)
{
    const struct proposal_settings *p = find(c, request_arg(&c->request, "id"));
    if (p == NULL) {
        call_fail(c, SG_NOTFOUND, "there is no such proposal: 'shardgate proposals list' shows them");
    }
    return p;
}

/* All that is proposed, as one would apply it: a name alone says too little to approve it. "": it stands in no file. */
static json_t *yaml_json(struct call *c, const struct proposal_settings *p)
{
    struct cluster_settings changed;
    struct bytes text = BYTES_NONE;
    bool is_file = false;

    arena_reset(&c->exec.arena);
    catalog_changed_settings(p->changes, p->changes_count, &c->exec.arena, &changed);
    for (size_t i = 0; i < p->changes_count; i++) {
        enum catalog_kind kind = p->changes[i].kind;
        is_file = is_file || (kind != CATALOG_NODE && kind != CATALOG_OPERATION && kind != CATALOG_KEY);
    }
    if (is_file) {
        cluster_yaml_print(&changed, &text);
    }
    json_t *o = json_stringn(text.n == 0 ? "" : (const char *)text.p, text.n);
    bytes_release(&text);
    return o != NULL ? o : json_string("");
}

/* Compared with what is there now, as long as it waits. */
static void add_differences(struct call *c, const struct proposal_settings *p, json_t *o)
{
    const struct catalog_model *m = c->node->model;
    struct cluster_settings changed;
    struct catalog_plan plan;
    char why[640];

    catalog_changed_settings(p->changes, p->changes_count, &c->exec.arena, &changed);
    if (p->state == PROPOSAL_OPEN &&
        catalog_plan(m, &changed, &c->exec.arena, &plan, why, sizeof why) == SG_OK &&
        plan.lines_count == p->lines_count) {
        plan_compare(&plan, &c->exec.arena);
        view_add(o, "differences", plan_differences(&plan));
    }
}

void verb_proposals_show(struct call *c, struct lane_slot *slot)
{
    if (slot != NULL) {
        verb_read(c, slot);
        return;
    }
    const struct proposal_settings *p = named(c);
    if (p != NULL) {
        json_t *o = proposal_json(c, p);
        CHECK(o != NULL);
        view_add(o, "v", json_integer(1));
        view_add(o, "yaml", yaml_json(c, p));
        add_differences(c, p, o);
        call_document(c, o);
    }
}

/* --- Deciding --------------------------------------------------------------------------------- */

/* The catalog's copy goes when it changes, which is what the answer waits for. */
static struct span *copied(struct call *c, const struct span *lines, size_t count)
{
    struct span *out = arena_array(&c->exec.arena, count, sizeof *out);
    for (size_t i = 0; i < count; i++) {
        out[i] = arena_dup(&c->exec.arena, lines[i]);
    }
    return out;
}

static void decide(struct call *c, enum proposal_state state)
{
    const struct proposal_settings *p = named(c);
    if (p == NULL || !rights_have(c, (enum verb_right)p->right)) {
        return;
    }
    arena_reset(&c->exec.arena);
    c->exec.waits_as = NULL;
    c->exec.plan =
        (struct catalog_plan){.lines = copied(c, p->lines, p->lines_count), .lines_count = p->lines_count};
    if (p->state == state && span_is(p->decided_by, c->name)) {
        plan_answer(c, true, c->node->model->version); /* A lost answer, asked for again. */
        return;
    }
    struct proposal_settings decision = *p;
    struct catalog_change *change = arena_array(&c->exec.arena, 1, sizeof *change);
    decision.state = state;
    decision.decided_by = span_str(c->name);
    decision.changes_count = 0; /* What is carried out stands in the catalog, and nowhere else. */
    *change = (struct catalog_change){.kind = CATALOG_PROPOSAL,
                                      .name = p->name,
                                      .encoded = catalog_proposal_encoded(&decision, &c->exec.arena)};
    c->exec.plan.changes = change;
    c->exec.plan.changes_count = 1;
    plan_propose(c);
}

void verb_proposals_approve(struct call *c, struct lane_slot *slot)
{
    if (slot != NULL) {
        verb_command(c, slot);
    } else {
        decide(c, PROPOSAL_APPROVED);
    }
}

void verb_proposals_reject(struct call *c, struct lane_slot *slot)
{
    if (slot != NULL) {
        verb_command(c, slot);
    } else {
        decide(c, PROPOSAL_REJECTED);
    }
}

/* --- On a shard ------------------------------------------------------------------------------ */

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
        call_fail(c, err, "%s",
                  err == SG_NOTFOUND ? "there is no such proposal: 'shardgate proposals list' shows them"
                  : v.view.why[0] != 0
                      ? v.view.why
                      : "the proposal cannot be read here: 'shardgate status' tells of damage");
        return false;
    }
    if (!rights_have(c, verb_facts((enum request_kind)row.verb)->right)) {
        return false;
    }
    if (c->request.kind == REQUEST_PROPOSALS_REJECT) {
        out->kind = COMMAND_REJECT;
    } else if (command_decode(row.act, &c->exec.arena, out) != SG_OK) {
        call_fail(c, SG_CORRUPT, "what was proposed can't be read");
        return false;
    }
    out->by = span_str(c->name);
    out->proposal = number;
    return true;
}
