/* leader transfer. It runs on the lane of the shard, which this node leads. */
#include <stdio.h>
#include <string.h>

#include "proto/base/mem.h"
#include "proto/level.h"
#include "supervisor/verbs/json.h"
#include "supervisor/verbs/spec.h"
#include "supervisor/verbs/verbs.h"

#define TRANSFER_POLL_MS 2
/* The outcome goes into the audit trail, for which each node commits its store: not during the heir's election. */
#define TRANSFER_FIRST_POLL_MS 8

/* why: NULL when the outcome says it all. */
static void transfer_outcome_why(struct call *c, const char *outcome, uint64_t leader, uint64_t term,
                                 const char *why)
{
    const struct founder *f = node_founder(c->node, leader);
    char aba[ABA_TEXT_SIZE];
    json_t *o = json_pack("{s:i,s:s,s:s?,s:I,s:s,s:I}", "v", 1, "routing_number",
                          aba_text(c->request.routing_number, aba), "leader", f == NULL ? NULL : f->name,
                          "term", (json_int_t)term, "outcome", outcome, "took_ms",
                          (json_int_t)(loop_now_ms(c->lane->loop) - c->exec.started_ms));
    if (why != NULL) {
        view_add(o, "why", view_text(span_str(why)));
    }
    call_document(c, o);
}

static void transfer_outcome(struct call *c, const char *outcome, uint64_t leader, uint64_t term)
{
    transfer_outcome_why(c, outcome, leader, term, NULL);
}

/* False: the call has been answered. */
static bool transfer_is_timely(struct call *c, struct shard *s, const struct group_status *status)
{
    char reason[128];
    char why[256];
    if (call_flag(c, "force") || !shard_is_near_cutoff(s, reason, sizeof reason)) {
        return true;
    }
    (void)snprintf(why, sizeof why, "%s. Wait, or transfer leadership anyway with --force", reason);
    transfer_outcome_why(c, "REFUSED_NEAR_CUTOFF", status->leader, status->term, why);
    return false;
}

static void transfer_poll(struct task *t);

/* A majority says that this node leads still: so nobody took over, and nobody will by this transfer. */
static void transfer_stayed(struct group_read *r, enum sg_err err)
{
    struct call *c = CONTAINER_OF(r, struct call, exec.read);
    struct lane_slot *s = lane_slot(c->lane, c->request.routing_number.n);
    if (err == SG_OK) {
        transfer_outcome(c, "TIMED_OUT", c->node->self->id, s->term);
    } else {
        c->task.run = transfer_poll;
        loop_after(c->lane->loop, &c->task, TRANSFER_POLL_MS);
    }
}

static void transfer_ended(struct call *c, const struct lane_slot *s, const struct group_status *status)
{
    bool as_wished = c->exec.number == 0 || status->leader == c->exec.number;
    bool is_elsewhere = s->preferred != 0 && s->preferred != status->leader && !s->lane->is_paused;
    char why[NAME_SIZE_MAX + 128];
    if (as_wished && is_elsewhere && s->pinned == 0) {
        (void)snprintf(
            why, sizeof why,
            "leadership will return to the preferred node %s, unless you pin it with 'shardgate shards pin'",
            s->lane->founders[s->preferred - 1].name);
        transfer_outcome_why(c, "TRANSFERRED", status->leader, status->term, why);
    } else {
        transfer_outcome(c, as_wished ? "TRANSFERRED" : "LEADER_CHANGED", status->leader, status->term);
    }
}

static void transfer_poll(struct task *t)
{
    struct call *c = CONTAINER_OF(t, struct call, task);
    struct lane_slot *s = lane_slot(c->lane, c->request.routing_number.n);
    struct group_status status;
    bool over = loop_now_ms(c->lane->loop) >= c->deadline_ms || c->lane->leaving_stopped;

    if (s->shard == NULL) { /* It stopped over damage meanwhile. */
        transfer_outcome(c, "LEADER_CHANGED", 0, s->term);
        return;
    }
    group_status(shard_group(s->shard), &status);
    if (status.leader != 0 && status.leader != c->node->self->id) {
        transfer_ended(c, s, &status);
    } else if (over || (status.is_leader && status.transferee == 0 && c->lane->level < LEVEL_READ)) {
        transfer_outcome(c, "TIMED_OUT", status.leader, status.term);
    } else if (status.is_leader && status.transferee == 0) {
        /* Its heir may have been elected, and not been heard yet. */
        c->exec.read = (struct group_read){.done = transfer_stayed};
        enum sg_err err = group_read(shard_group(s->shard), &c->exec.read);
        if (err != SG_OK) {
            loop_after(c->lane->loop, &c->task, TRANSFER_POLL_MS);
        }
    } else {
        loop_after(c->lane->loop, &c->task, TRANSFER_POLL_MS);
    }
}

/* It would not stay there: people want it elsewhere. False: the call has been answered. */
static bool transfer_is_wanted(struct call *c, const struct lane_slot *s, const struct group_status *status)
{
    const struct lane *l = s->lane;
    uint64_t to = c->exec.number;
    const char *outcome = "REFUSED_DRAINED";
    char why[2 * NAME_SIZE_MAX + 128];
    char aba[ABA_TEXT_SIZE];

    if (to != 0 && (l->drained & 1u << (to - 1)) != 0) {
        (void)snprintf(why, sizeof why,
                       "%s is drained and cannot lead. Run 'shardgate nodes undrain %s' first",
                       l->founders[to - 1].name, l->founders[to - 1].name);
    } else if (s->pinned != 0 && to != s->pinned) {
        outcome = "REFUSED_PINNED";
        (void)snprintf(
            why, sizeof why,
            "the shard is pinned to %s. Run 'shardgate shards unpin %s' first, or pin it to another node",
            l->founders[s->pinned - 1].name, aba_text(c->request.routing_number, aba));
    } else {
        return true;
    }
    transfer_outcome_why(c, outcome, status->leader, status->term, why);
    return false;
}

/* Whom to hand over to: exec.number, 0 for the best. False: the call has been answered. */
static bool transfer_target(struct call *c, const struct group_status *status)
{
    struct span to = request_arg(&c->request, "to");
    const struct founder *f = to.n == 0 ? NULL : node_founder_named(c->node, to);
    char name[NAME_SIZE_MAX + 1];

    if (to.n > 0 && f == NULL) {
        call_fail(c, SG_NOTFOUND, "node %s not found. See 'shardgate nodes list'",
                  span_cstr(to, name, sizeof name));
        return false;
    }
    if (f == c->node->self) {
        transfer_outcome(c, "ALREADY_LEADER", status->leader, status->term);
        return false;
    }
    c->exec.number = f == NULL ? 0 : f->id;
    return true;
}

/* Why the wished node can't take over now; NULL: it can. */
static const char *transfer_obstacle(const struct call *c, const struct group_status *status)
{
    uint64_t to = c->exec.number;
    for (size_t i = 0; i < status->replicas_count; i++) {
        const struct group_replica *r = &status->replicas[i];
        if (r->node != to) {
            continue;
        }
        if (!c->lane->linked[to - 1] || !r->is_recent) {
            return "UNREACHABLE";
        }
        return r->installing || r->match_index + INFLIGHT_ENTRIES_MAX < status->last_index ? "LAG_TOO_HIGH"
                                                                                           : NULL;
    }
    return NULL;
}

/* A new leader has yet to hear from the others, and a busy machine hears late: only
 * what stands in the way for a while is an answer. */
static void transfer_try(struct task *t)
{
    struct call *c = CONTAINER_OF(t, struct call, task);
    struct lane_slot *s = lane_slot(c->lane, c->request.routing_number.n);
    struct group *g = s->shard == NULL ? NULL : shard_group(s->shard);
    bool waits =
        loop_now_ms(c->lane->loop) < c->exec.started_ms + ELECTION_TIMEOUT_MS && !c->lane->leaving_stopped;
    struct group_status status;
    const char *obstacle;
    uint64_t to; /* 0: nobody fits, and the group says why. */
    enum sg_err err;

    if (g == NULL) {
        call_retry(c, SG_NOTLEADER, s->why);
        return;
    }
    group_status(g, &status);
    obstacle = status.is_leader ? transfer_obstacle(c, &status) : NULL;
    to = c->exec.number != 0 ? c->exec.number : lane_heir(c->lane, &status);
    if (status.is_leader && c->exec.number == 0 && to != 0 && (c->lane->drained & 1u << (to - 1)) != 0) {
        obstacle = "REFUSED_DRAINED"; /* There is nobody else, and it would come back at once. */
    }
    err = obstacle != NULL ? SG_BUSY : group_transfer(g, to);
    if (err == SG_OK) {
        lane_history_intend(s, LEADER_OPERATOR);
    }
    if (err == SG_OK || (err == SG_BUSY && waits)) {
        c->task.run = err == SG_OK ? transfer_poll : transfer_try;
        loop_after(c->lane->loop, &c->task, err == SG_OK ? TRANSFER_FIRST_POLL_MS : TRANSFER_POLL_MS);
    } else if (obstacle != NULL) {
        transfer_outcome(c, obstacle, status.leader, status.term);
    } else if (err == SG_NOTLEADER) {
        call_retry(c, err, "this node just lost leadership");
    } else if (err == SG_INVALID) {
        char aba[ABA_TEXT_SIZE];
        call_fail(c, err, "that node has no voting replica of this shard. See 'shardgate replica list %s'",
                  aba_text(c->request.routing_number, aba));
    } else {
        call_fail(c, err, "another leadership transfer is in progress. Try again in a moment");
    }
}

void verb_leader_transfer(struct call *c, struct lane_slot *s)
{
    struct group_status status;

    c->exec.started_ms = loop_now_ms(c->lane->loop);
    group_status(shard_group(s->shard), &status);
    if (transfer_target(c, &status) && transfer_is_wanted(c, s, &status) &&
        transfer_is_timely(c, s->shard, &status)) {
        transfer_try(&c->task);
    }
}
