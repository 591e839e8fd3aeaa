/* transfers submit: payments to the shard's queue, and what became of them. On the shard's lane, this node leads. */
#include <string.h>

#include "proto/base/mem.h"
#include "proto/traceparent.h"
#include "supervisor/node/requests/rights.h"
#include "supervisor/verbs/json.h"
#include "supervisor/verbs/metrics/refusals.h"
#include "supervisor/verbs/verbs.h"
#include "supervisor/base/advice.h"

static bool disk_is_full(const struct call *c)
{
    const struct kv *kv = c->lane->kv;
    return kv->ops->free_bytes(kv->impl) < STORE_FREE_SPACE_MIN_BYTES;
}

/* Answers of a large submission: a worker encodes them. */
struct submit_answer {
    struct work work;
    struct call *call;
    struct reply reply;
    struct bytes encoded;
};

static void answer_run(struct work *w)
{
    struct submit_answer *a = CONTAINER_OF(w, struct submit_answer, work);
    reply_encode(&a->reply, &a->encoded);
}

static void answer_encoded(struct work *w)
{
    struct submit_answer *a = CONTAINER_OF(w, struct submit_answer, work);
    shard_submit_release(&a->call->exec.submit);
    call_reply_made(a->call, &a->encoded);
    mem_free(a);
}

static void answer_elsewhere(struct call *c, const struct reply *r)
{
    struct submit_answer *a = mem_alloc(sizeof *a);
    *a = (struct submit_answer){
        .work = {.run = answer_run, .done = answer_encoded}, .call = c, .reply = *r, .encoded = BYTES_NONE};
    shard_submit_keep(&c->exec.submit);
    loop_elsewhere(c->lane->loop, WORKER_READ, &a->work);
}

/* Return results, or a copy in which each held payment's reason has the command that releases it. */
static struct submit_result *with_advice(struct call *c, const struct submit_result *results, size_t count)
{
    struct submit_result *copy = NULL;
    for (size_t i = 0; i < count; i++) {
        if (!results[i].held) {
            continue;
        }
        if (copy == NULL) {
            copy = memcpy(arena_array(&c->arena, count, sizeof *copy), results, count * sizeof *copy);
        }
        struct advice_subject subject = {.shard = c->request.routing_number, .id = results[i].id};
        copy[i].reason = advice_complete(results[i].reason, &subject, &c->arena);
    }
    return copy != NULL ? copy : (struct submit_result *)(uintptr_t)results;
}

static void submit_done(struct shard_submit *submit, enum sg_err err, const struct submit_result *results)
{
    struct call *c = CONTAINER_OF(submit, struct call, exec.submit);
    struct reply r = {.err = SG_OK};

    if (err == SG_BUSY && !c->started &&
        disk_is_full(c)) { /* Who comes again is served once there is room. */
        char aba[ABA_TEXT_SIZE];
        call_fail(c, SG_BUSY,
                  "nothing was accepted: the disk of the shard's leader, node %s, is nearly full. Free some "
                  "space, or run 'shardgate leader transfer %s'",
                  c->node->self->name, aba_text(c->request.routing_number, aba));
        return;
    }
    if (err != SG_OK) {
        call_retry(c, err, sg_err_text(err));
        return;
    }
    r.results = with_advice(c, results, submit->transfers_count);
    r.results_count = submit->transfers_count;
    if (!submit->is_dry_run) {
        lane_slot_submitted(lane_slot(c->lane, c->exec.number),
                            loop_turn_us(c->lane->loop) - c->exec.submitted_us);
        refusals_count(c->node, results, r.results_count);
    }
    if (r.results_count > SUBMIT_BATCH_TRANSFERS_MAX) {
        answer_elsewhere(c, &r);
    } else {
        call_reply(c, &r);
    }
}

void verb_submit(struct call *c, struct lane_slot *s)
{
    uint8_t *trace = arena_alloc(&c->arena, TRACE_SIZE);
    bool is_traced = traceparent_read(request_arg(&c->request, ARG_TRACEPARENT), trace);
    bool is_dry_run = c->request.dry_run_count > 0;
    c->exec.submit = (struct shard_submit){
        .transfers = is_dry_run ? c->request.dry_run : c->request.transfers,
        .transfers_count = is_dry_run ? c->request.dry_run_count : c->request.transfers_count,
        .is_dry_run = is_dry_run,
        .trace = is_traced ? span_of(trace, TRACE_SIZE) : SPAN_NONE,
        .submitter = rights_submitter(c),
        .done = submit_done,
    };
    c->exec.number = s->group;
    c->exec.submitted_us = loop_turn_us(c->lane->loop);
    if (c->exec.submit.transfers_count == 0) {
        call_fail(c, SG_INVALID, "the request contains no payments. Send at least one");
        return;
    }
    if (!dishonor_refuses(c)) {
        shard_submit(s->shard, &c->exec.submit);
    }
}
