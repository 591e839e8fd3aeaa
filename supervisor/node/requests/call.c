#define _GNU_SOURCE /* memmem() */
#include "supervisor/node/requests/call.h"

#include <stdarg.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "proto/base/fault.h"
#include "proto/base/mem.h"
#include "shard/ports/tracer.h"
#include "supervisor/node/node_impl.h"
#include "supervisor/base/advice.h"

struct call *call_new(struct node *n, uint32_t hops, void (*reply)(void *token, struct bytes *reply),
                      void *token)
{
    struct call *c = mem_zalloc(1, sizeof *c);

    c->node = n;
    c->lane = &n->lanes[0];
    c->arena = ARENA_INIT;
    c->hops = hops;
    c->reply = reply;
    c->token = token;
    n->calls_count++;
    return c;
}

const char *call_name(const struct call *c)
{
    return request_kind_name(c->request.kind);
}

bool call_is_repeatable(const struct call *c)
{
    return verb_is_repeatable(&c->verb->facts, &c->request);
}

static void call_free(struct call *c)
{
    if (FAULT_BUG("call-leaked")) {
        return;
    }
    arena_release(&c->arena);
    arena_release(&c->exec.arena);
    bytes_release(&c->raw);
    bytes_release(&c->encoded_reply);
    bytes_release(&c->exec.text);
    mem_free(c);
}

/* How a change went that the log has from its beginning. Why not, the caller hears, and the audit trail. */
static void log_end(const struct call *c)
{
    struct log_scope scope = node_scope(c->node);
    struct arena a = ARENA_INIT;
    struct reply r;

    if (c->is_logged) {
        enum sg_err err = reply_decode(span_bytes(&c->encoded_reply), &a, &r);
        LOG(REQUEST_DONE, &scope, "request=%" PRIx64 " err=%s", c->number,
            sg_err_name(err == SG_OK ? r.err : err));
        arena_release(&a);
    }
}

void call_trace(struct call *c)
{
    struct span text = request_arg(&c->request, ARG_TRACEPARENT);
    char id[2 * SPAN_ID_SIZE + 1];
    uint8_t b[SPAN_ID_SIZE];
    if (c->node->options.tracer == NULL || c->hops > 0 || !traceparent_read(text, c->trace) ||
        !trace_is_sampled(span_of(c->trace, TRACE_SIZE))) {
        return;
    }
    c->span = loop_random(c->lane->loop) | 1;
    c->begun_ms = loop_wall_ms(c->lane->loop);
    be64_put(b, c->span);
    /* The request goes on as a part of this step: here, and as it is passed on to other nodes. There it is looked for
     * behind its name: before that others may say the same, like the id of a payment. */
    uint8_t *name = memmem(c->raw.p, c->raw.n, ARG_TRACEPARENT, sizeof ARG_TRACEPARENT - 1);
    CHECK(name != NULL);
    uint8_t *raw = memmem(name, (size_t)(c->raw.p + c->raw.n - name), text.p, text.n);
    uint8_t *here = (uint8_t *)(uintptr_t)text.p; /* In the call's arena. */
    (void)hex_text(span_of(b, sizeof b), id);
    if (raw != NULL) { /* Else a client of its own making has written the value first. */
        memcpy(raw + TRACEPARENT_SPAN_AT, id, sizeof id - 1);
    }
    memcpy(here + TRACEPARENT_SPAN_AT, id, sizeof id - 1);
}

/* Return the status of a request's span. A reply that rejects a payment counts as an error. */
static enum sg_err span_status(const struct reply *r)
{
    for (size_t i = 0; r->err == SG_OK && i < r->results_count; i++) {
        if (r->results[i].outcome == OUTCOME_REJECTED) {
            return r->results[i].code == REJECT_ID_USED ? SG_CONFLICT : SG_INVALID;
        }
    }
    return r->err;
}

static void tell_trace(const struct call *c)
{
    struct arena a = ARENA_INIT;
    struct reply r = {.err = SG_OK};
    if (c->span == 0) {
        return;
    }
    if (c->encoded_reply.n < REQUESTS_TURN_BYTES && /* Else it is no error. */
        reply_decode(span_bytes(&c->encoded_reply), &a, &r) != SG_OK) {
        r.err = SG_CORRUPT;
    }
    struct traced_step s = {.id = c->span,
                            .name = call_name(c),
                            .is_request = true,
                            .begun_ms = c->begun_ms,
                            .ended_ms = loop_wall_ms(c->node->lanes[0].loop),
                            .routing_number = c->request.routing_number,
                            .err = span_status(&r)};
    memcpy(s.trace, c->trace, TRACE_SIZE);
    c->node->options.tracer->step(c->node->options.tracer->impl, &s);
    arena_release(&a);
}

static void call_answer(struct task *t)
{
    struct call *c = CONTAINER_OF(t, struct call, task);
    tell_trace(c);
    log_end(c);
    if (c->on_answer != NULL) {
        c->on_answer(c);
    }
    c->node->calls_count--;
    c->node->calls_bytes -= c->raw.n;
    c->reply(c->token, &c->encoded_reply);
    call_free(c);
}

/* encoded_reply is set: back to lane 0 with it. */
static void call_end(struct call *c)
{
    if (c->lane->number == 0 || FAULT_BUG("reply-on-lane")) {
        call_answer(&c->task);
        return;
    }
    c->task.run = call_answer;
    loop_post(c->node->lanes[0].loop, &c->task);
}

/* encoded_reply is set, whatever its size. */
static void call_end_within_limits(struct call *c)
{
    if (c->encoded_reply.n > REPLY_SIZE_MAX_BYTES) {
        struct reply big = {.err = SG_TOOBIG,
                            .text = span_str("the response is too large. Request fewer rows with --limit")};
        bytes_clear(&c->encoded_reply);
        reply_encode(&big, &c->encoded_reply);
    }
    call_end(c);
}

void call_reply(struct call *c, const struct reply *r)
{
    struct reply completed = *r;
    if (r->err != SG_OK) {
        struct advice_subject subject = {.shard = c->request.routing_number,
                                         .file = request_arg(&c->request, "file")};
        completed.text = advice_complete(r->text, &subject, &c->arena);
    }
    bytes_clear(&c->encoded_reply);
    reply_encode(&completed, &c->encoded_reply);
    call_end_within_limits(c);
}

void call_reply_made(struct call *c, struct bytes *reply)
{
    bytes_release(&c->encoded_reply);
    c->encoded_reply = *reply;
    *reply = BYTES_NONE;
    call_end_within_limits(c);
}

void call_reply_encoded(struct call *c, struct span reply)
{
    bytes_set(&c->encoded_reply, reply);
    call_end(c);
}

void call_fail(struct call *c, enum sg_err err, const char *fmt, ...)
{
    char text[768];
    va_list args;
    struct reply r = {.err = err};

    va_start(args, fmt);
    (void)vsnprintf(text, sizeof text, fmt, args);
    va_end(args);
    r.text = span_str(text);
    call_reply(c, &r);
}

void call_json(struct call *c, struct span json)
{
    struct reply r = {.err = SG_OK, .json = json};
    call_reply(c, &r);
}

bool call_done_before(struct call *c, enum sg_err err, const char *text)
{
    return c->started && c->verb->done_before != NULL && c->verb->done_before(c, err, text);
}
