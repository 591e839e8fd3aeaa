/* What a route's handler gets from the server: answers from the node, and the server's settings. */
#include "supervisor/http/visit.h"

#include <stdio.h>

#include "proto/base/mem.h"
#include "proto/settings/token.h"
#include "proto/traceparent.h"
#include "shard/ports/tracer.h"
#include "supervisor/http/server.h"

/* What the node is asked for a visit; on one of both loops at a time. */
struct question {
    struct task task;
    struct question *next;                 /* At home, until its turn. */
    struct question *next_open, **at_open; /* On the port's loop. */
    struct http *http;
    struct http_visit *visit;
    enum request_kind kind;
    char who[CALLER_SIZE], from[ADDRESS_SIZE_MAX + 1];
    char payer[CALLER_SIZE]; /* Who has it under way: a name, or without one a connection. */
    struct share *share;     /* While the node has it; else NULL. */
    struct bytes request, reply;
    void (*done)(struct http_visit *v, const struct reply *r, size_t number);
    size_t number;
};

static void question_free(struct question *q)
{
    *q->at_open = q->next_open;
    if (q->next_open != NULL) {
        q->next_open->at_open = q->at_open;
    }
    bytes_release(&q->request);
    bytes_release(&q->reply);
    mem_free(q);
}

static void on_answered(struct task *t)
{
    struct question *q = CONTAINER_OF(t, struct question, task);
    struct arena a = ARENA_INIT;
    struct reply r;
    if (reply_decode(span_bytes(&q->reply), &a, &r) != SG_OK) {
        r = (struct reply){.err = SG_UNKNOWN,
                           .text = span_str("cannot read the node's response. Try another node")};
    }
    q->done(q->visit, &r, q->number);
    arena_release(&a);
    question_free(q);
}

static void question_end(struct question *q)
{
    if (q->share != NULL) {
        share_leave(q->share);
        q->share = NULL;
    }
    q->task.run = on_answered;
    loop_post(q->http->loop, &q->task);
}

static void on_reply(void *token, struct bytes *reply)
{
    struct question *q = token;
    q->reply = *reply;
    *reply = BYTES_NONE;
    if (q->share != NULL) {
        share_end(q->share);
    }
    question_end(q);
}

/* Is his token good, if he has shown one, and does he ask too often? */
static void log_in(struct question *q)
{
    const struct http_options *o = &q->http->options;
    struct token shown;
    char why[256] = "";
    struct reply r = {.text = SPAN_NONE};
    if (token_of_caller(q->who, &shown)) {
        r.err = o->login(o->impl, q->who, why, sizeof why);
    }
    if (r.err == SG_OK) {
        r.retry_after_ms = shares_wait_ms(o->shares, q->who[0] != '\0' ? q->who : q->from,
                                          loop_now_ms(o->home), why, sizeof why);
        r.err = r.retry_after_ms > 0 ? SG_BUSY : SG_OK;
    }
    r.text = span_str(why);
    reply_encode(&r, &q->reply);
    question_end(q);
}

/* Whether a node is up is asked most when it has most to do, and costs next to nothing: one a connection, at most. */
static void question_begin(struct question *q)
{
    const struct http_options *o = &q->http->options;
    if (q->kind == REQUEST_LOGIN) {
        log_in(q);
        return;
    }
    if (q->kind != REQUEST_PING) {
        q->share = share_join(o->shares, q->payer);
    }
    if (q->share == NULL || share_begin(q->share)) {
        o->request(o->impl, q->who, q->from, span_bytes(&q->request), on_reply, q);
        return;
    }
    const struct reply busy = {
        .err = SG_BUSY,
        .text = span_str("this node has too many requests in progress. Retry shortly, or try another node")};
    reply_encode(&busy, &q->reply);
    question_end(q);
}

/* A crowd of them stops nothing else of this loop. */
static void on_drain(struct task *t)
{
    struct http *h = CONTAINER_OF(t, struct http, drain);
    size_t taken_bytes = 0;
    for (unsigned i = 0; i < REQUESTS_TURN_MAX && taken_bytes < REQUESTS_TURN_BYTES && h->head != NULL; i++) {
        struct question *q = h->head;
        taken_bytes += q->request.n;
        h->head = q->next;
        h->tail = h->head == NULL ? &h->head : h->tail;
        question_begin(q);
    }
    if (h->head != NULL) {
        loop_after(h->options.home, t, 0);
    }
}

static void on_asked(struct task *t)
{
    struct question *q = CONTAINER_OF(t, struct question, task);
    struct http *h = q->http;
    *h->tail = q;
    h->tail = &q->next;
    if (!h->drain.armed) {
        loop_defer(h->options.home, &h->drain);
    }
}

/* With the trace that the visit belongs to, if its sender has told of one. */
static void ask_traced(struct http_visit *v, const struct request *r, struct bytes *out)
{
    struct request traced = *r;
    const char *traceparent = http_header(v->x, ARG_TRACEPARENT);
    uint8_t trace[TRACE_SIZE];
    if (traceparent == NULL || r->args_count == REQUEST_ARGS_MAX ||
        !traceparent_read(span_str(traceparent), trace)) {
        request_encode(r, out);
        return;
    }
    traced.args = arena_array(&v->arena, r->args_count + 1, sizeof *traced.args);
    for (size_t i = 0; i < r->args_count; i++) {
        traced.args[i] = r->args[i];
    }
    traced.args[traced.args_count++] = (struct request_arg){span_str(ARG_TRACEPARENT), span_str(traceparent)};
    request_encode(&traced, out);
}

void http_trace_invalid(struct http_visit *v)
{
    const struct tracer *tracer = v->http->options.tracer;
    const char *traceparent = http_header(v->x, ARG_TRACEPARENT);
    struct traced_step s = {.name = request_kind_name(REQUEST_SUBMIT), .is_request = true, .err = SG_INVALID};

    if (tracer == NULL || traceparent == NULL || !traceparent_read(span_str(traceparent), s.trace) ||
        !trace_is_sampled(span_of(s.trace, TRACE_SIZE))) {
        return;
    }
    s.id = loop_random(v->http->loop) | 1;
    s.begun_ms = s.ended_ms = loop_wall_ms(v->http->loop);
    tracer->step(tracer->impl, &s);
}

void http_ask(struct http_visit *v, const struct request *r,
              void (*done)(struct http_visit *v, const struct reply *r, size_t number), size_t number)
{
    struct question *q = mem_zalloc(1, sizeof *q);
    q->http = v->http;
    q->visit = v;
    q->done = done;
    q->number = number;
    q->kind = r->kind;
    (void)snprintf(q->who, sizeof q->who, "%s", v->who);
    (void)snprintf(q->payer, sizeof q->payer, "%s", v->who);
    if (v->who[0] == '\0') {
        (void)snprintf(q->payer, sizeof q->payer, "connection %llu", (unsigned long long)v->x->line);
    }
    (void)snprintf(q->from, sizeof q->from, "%s", v->x->from);
    ask_traced(v, r, &q->request);
    q->next_open = v->http->open;
    q->at_open = &v->http->open;
    if (q->next_open != NULL) {
        q->next_open->at_open = &q->next_open;
    }
    v->http->open = q;
    if (v->has_session && !sessions_has(&v->http->sessions, &v->session, http_now_ms(v))) {
        const struct reply over = {.err = SG_REFUSED,
                                   .text = span_str("the session has expired. Sign in again")};
        reply_encode(&over, &q->reply); /* A stream may have stood all the while. */
        question_end(q);
        return;
    }
    q->task.run = on_asked;
    loop_post(v->http->options.home, &q->task);
}

const struct http_options *http_options_of(const struct http_visit *v)
{
    return &v->http->options;
}

struct loop *http_loop(const struct http_visit *v)
{
    return v->http->loop;
}

uint64_t http_now_ms(const struct http_visit *v)
{
    return loop_now_ms(v->http->loop);
}

struct sessions *http_sessions(const struct http_visit *v)
{
    return &v->http->sessions;
}

bool http_is_secret(const struct http_visit *v, bool *is_sealed)
{
    *is_sealed = v->http->is_sealed;
    return v->http->is_sealed || v->http->is_private;
}

void http_questions_init(struct http *h)
{
    h->tail = &h->head;
    h->drain.run = on_drain;
}

void http_questions_release(struct http *h)
{
    while (h->open != NULL) {
        if (h->open->share != NULL) {
            share_end(h->open->share);
            share_leave(h->open->share);
        }
        question_free(h->open);
    }
}
