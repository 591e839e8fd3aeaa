/* shards promote, shards demote: this node's replica gets a lane of its own, or goes back to the shared ones. The tool asks one
 * node after the other. */
#include <stdio.h>

#include "supervisor/verbs/json.h"
#include "supervisor/verbs/verbs.h"

#define MOVED_POLL_MS 20

static void outcome(struct call *c, const char *word)
{
    char aba[ABA_TEXT_SIZE];
    char told[128];
    const struct node *n = c->node;
    uint64_t group = c->request.routing_number.n;
    (void)aba_text(c->request.routing_number, aba);
    (void)snprintf(told, sizeof told, "%s on %s: lane %u", aba, n->self->name,
                   node_lane_of(c->node, group)->number);
    call_document_told(c,
                       json_pack("{s:i,s:s,s:s,s:s,s:i,s:I}", "v", 1, "routing_number", aba, "node",
                                 n->self->name, "outcome", word, "lane",
                                 (int)node_lane_of(c->node, group)->number, "took_ms",
                                 (json_int_t)(loop_now_ms(c->lane->loop) - c->exec.started_ms)),
                       span_str(told));
}

/* Another one may have begun since this one ended. */
static void moved_poll(struct task *t)
{
    struct call *c = CONTAINER_OF(t, struct call, task);
    const struct relocation *r = &c->node->relocation;
    uint64_t group = c->request.routing_number.n;
    bool wants_own = c->request.kind == REQUEST_SHARDS_PROMOTE;
    bool is_ours = r->group == group && r->wants_own == wants_own;
    bool is_over = !is_ours || !atomic_load(&r->is_on);

    if (is_over && (relocate_own_lane(c->node, group) != 0) == wants_own) {
        outcome(c, "MOVED");
    } else if (is_over) {
        call_fail(c, SG_REFUSED, "%s did not move the shard to another lane: %s", c->node->self->name,
                  is_ours ? r->why : "the cause is no longer known. Run the command again to see it");
    } else if (c->lane->leaving_stopped || loop_now_ms(c->lane->loop) >= c->deadline_ms) {
        call_fail(c, SG_UNKNOWN,
                  "%s is still moving the shard to another lane (thread and database). Check the result with "
                  "'shardgate nodes show %s'",
                  c->node->self->name, c->node->self->name);
    } else {
        loop_after(c->lane->loop, &c->task, MOVED_POLL_MS);
    }
}

static void no_lane(struct call *c)
{
    const struct node *n = c->node;
    call_fail(
        c, SG_REFUSED,
        n->options.own_lanes_count == 0
            ? "%s has no dedicated lanes (threads reserved for one busy shard each). Set own_lanes: 1 in its "
              "node file, and restart it"
            : "all dedicated lanes of %s are in use (each is a thread reserved for one shard). Free one with "
              "'shardgate shards demote ABA', or raise own_lanes in its node file and restart it",
        n->self->name);
}

/* With dry_run only: could it be done here? */
void verb_own_lane(struct call *c, struct lane_slot *slot)
{
    struct node *n = c->node;
    uint64_t group = c->request.routing_number.n;
    bool wants_own = c->request.kind == REQUEST_SHARDS_PROMOTE;
    bool has_own = relocate_own_lane(n, group) != 0;

    (void)slot;
    c->exec.started_ms = loop_now_ms(c->lane->loop);
    const struct relocation *r = &n->relocation;
    bool is_under_way = atomic_load(&r->is_on) && r->group == group && r->wants_own == wants_own;
    if (is_under_way && !call_flag(c, "dry_run")) {
        c->task.run = moved_poll;
        moved_poll(&c->task);
        return;
    }
    if (catalog_model_shard(n->model, c->request.routing_number) == NULL) {
        call_fail(c, SG_NOTFOUND, "%s has no shard with this routing number. See 'shardgate shards list'",
                  n->self->name);
    } else if (n->model->level.level < LEVEL_JOURNAL) {
        call_fail(c, SG_REFUSED,
                  "cannot move a shard to another lane (thread and database) until the upgrade is finalized, "
                  "because older versions would not find it there. See 'shardgate upgrade status'");
    } else if (has_own == wants_own) {
        outcome(c, "ALREADY_THERE");
    } else if (wants_own && relocate_free_lane(n) == 0) {
        no_lane(c);
    } else if (call_flag(c, "dry_run")) {
        outcome(c, "POSSIBLE");
    } else if (relocate_begin(n, group, wants_own) != SG_OK) {
        call_fail(c, SG_REFUSED,
                  "%s is moving another shard between its lanes (threads), or is shutting down. Try again "
                  "when it has finished",
                  n->self->name);
    } else {
        c->task.run = moved_poll;
        moved_poll(&c->task);
    }
}
