/* replica distrust: a person says whose rows are wrong. On the shard's lane, this node leads. */
#include <stdio.h>
#include <string.h>

#include "supervisor/verbs/json.h"
#include "supervisor/verbs/verbs.h"

#define DISTRUST_POLL_MS 20

static void outcome(struct call *c, const char *word)
{
    const struct founder *f = node_founder(c->node, c->exec.number);
    char aba[ABA_TEXT_SIZE];
    call_document(c, json_pack("{s:i,s:s,s:s?,s:s,s:I}", "v", 1, "routing_number",
                               aba_text(c->request.routing_number, aba), "node", f == NULL ? NULL : f->name,
                               "outcome", word, "took_ms",
                               (json_int_t)(loop_now_ms(c->lane->loop) - c->exec.started_ms)));
}

/* Until the replica says that it wants other rows: then it will have them, whoever leads. */
static void distrust_poll(struct task *t)
{
    struct call *c = CONTAINER_OF(t, struct call, task);
    struct lane_slot *s = lane_slot(c->lane, c->request.routing_number.n);
    struct group_status status = {0};

    if (s->shard != NULL) {
        group_status(shard_group(s->shard), &status);
    }
    for (size_t i = 0; status.is_leader && i < status.replicas_count; i++) {
        if (status.replicas[i].node == c->exec.number && status.replicas[i].is_rebuilding &&
            !status.replicas[i].is_distrusted) {
            outcome(c, "REBUILDING");
            return;
        }
    }
    if (!status.is_leader || c->lane->leaving_stopped || loop_now_ms(c->lane->loop) >= c->deadline_ms) {
        outcome(c, "TIMED_OUT");
        return;
    }
    loop_after(c->lane->loop, &c->task, DISTRUST_POLL_MS);
}

static void distrust(struct call *c, struct lane_slot *s)
{
    char reason[REASON_SIZE_MAX + 1];
    char aba[ABA_TEXT_SIZE];
    enum sg_err err = group_distrust(shard_group(s->shard), c->exec.number,
                                     span_cstr(request_arg(&c->request, "reason"), reason, sizeof reason));
    if (err == SG_OK && c->exec.number == c->node->self->id) {
        outcome(c, "REBUILDING");
    } else if (err == SG_OK) {
        c->task.run = distrust_poll;
        distrust_poll(&c->task);
    } else if (err == SG_INVALID) {
        call_fail(c, err, "that node has no replica of this shard. See 'shardgate replica list %s'",
                  aba_text(c->request.routing_number, aba));
    } else if (err == SG_UNAVAILABLE) {
        call_fail(c, SG_REFUSED,
                  "cannot rebuild the replica: it is unreachable, or no other replica is available to copy "
                  "from. Start the missing nodes; see 'shardgate replica list %s'",
                  aba_text(c->request.routing_number, aba));
    } else {
        call_retry(c, SG_NOTLEADER, "the shard's leader changed during the request");
    }
}

/* The event stands in the log before anything is dropped. */
static void noted(struct shard_command *command, enum sg_err err, const struct command_result *result)
{
    struct call *c = CONTAINER_OF(command, struct call, exec.command);
    struct lane_slot *s = lane_slot(c->lane, c->request.routing_number.n);
    char reason[512];

    if (err != SG_OK || s->shard == NULL) {
        call_retry(c, err == SG_OK ? SG_NOTLEADER : err, sg_err_text(err));
    } else if (result->err != SG_OK) {
        call_fail(c, result->err, "%s", span_cstr(result->reason, reason, sizeof reason));
    } else {
        distrust(c, s);
    }
}

void verb_replica_distrust(struct call *c, struct lane_slot *s)
{
    struct span node = request_arg(&c->request, "node");
    struct span reason = request_arg(&c->request, "reason");
    const struct founder *f = node_founder_named(c->node, node);
    struct bytes text = BYTES_NONE;
    char name[NAME_SIZE_MAX + 1];

    if (reason.n == 0) {
        call_fail(c, SG_INVALID,
                  "replica rebuild needs a reason (--reason TEXT, or 'reason' over HTTP), which is recorded "
                  "in the shard's events");
        return;
    }
    if (f == NULL) {
        call_fail(c, SG_NOTFOUND, "node %s not found. See 'shardgate nodes list'",
                  span_cstr(node, name, sizeof name));
        return;
    }
    c->exec.number = f->id;
    c->exec.started_ms = loop_now_ms(c->lane->loop);
    bytes_printf(&text, "an operator distrusts the rows of the replica on %s: ", f->name);
    bytes_append_span(&text, reason);
    memset(&c->exec.command, 0, sizeof c->exec.command);
    c->exec.command.done = noted;
    c->exec.command.command.kind = COMMAND_ALERT;
    c->exec.command.command.file.reason = span_bytes(&text);
    shard_command(s->shard, &c->exec.command); /* Encodes it. */
    bytes_release(&text);
}
