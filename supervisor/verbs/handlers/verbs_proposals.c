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
        call_fail(c, SG_NOTFOUND, "proposal not found. See 'shardgate proposals list'");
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
    c->exec.proposed = (enum request_kind)p->verb;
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
