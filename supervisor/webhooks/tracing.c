#include "supervisor/webhooks/tracing.h"

#include <inttypes.h>
#include <jansson.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "proto/base/hash.h"
#include "proto/base/logger.h"
#include "proto/base/mem.h"
#include "shardgate/version.h"
#include "supervisor/webhooks/http_line.h"
#include "supervisor/verbs/views/view.h"

/* Of OTLP: SpanKind, and the code of a Status. */
#define KIND_INTERNAL 1
#define KIND_SERVER 2
#define STATUS_ERROR 2

struct tracing {
    struct tracing_options options;
    struct loop *loop;
    struct tracer seam;
    struct task look;
    struct work work;
    struct http_line *line;   /* Of the work. */
    struct traced_step *sent; /* Of the work. */
    size_t sent_count;
    bool is_failing; /* The log says so. */
    pthread_mutex_t lock;
    /* Under the lock: */
    struct traced_step *steps; /* TRACED_STEPS_MAX of them. */
    size_t count;
    uint64_t lost_count;
};

/* --- What is told ------------------------------------------------------------------------------- */

static json_t *attribute(const char *key, const char *value)
{
    return json_pack("{s:s,s:{s:s}}", "key", key, "value", "stringValue", value);
}

static json_t *nanoseconds(int64_t ms)
{
    return json_sprintf("%" PRId64 "000000", ms);
}

static json_t *span_json(const struct traced_step *s)
{
    char trace[2 * TRACE_ID_SIZE + 1], id[2 * SPAN_ID_SIZE + 1], parent[2 * SPAN_ID_SIZE + 1];
    char aba[ABA_TEXT_SIZE];
    uint8_t b[SPAN_ID_SIZE];
    json_t *attributes = json_array();
    be64_put(b, s->id);
    if (s->routing_number.n != 0) {
        view_append(attributes, attribute("shardgate.routing_number", aba_text(s->routing_number, aba)));
    }
    if (s->subject[0] != '\0') {
        view_append(attributes, attribute("shardgate.file", s->subject));
    }
    json_t *o = json_pack(
        "{s:s,s:s,s:s,s:s,s:i,s:o,s:o,s:o}", "traceId", hex_text(span_of(s->trace, TRACE_ID_SIZE), trace),
        "spanId", hex_text(span_of(b, sizeof b), id), "parentSpanId",
        hex_text(span_of(s->trace + TRACE_ID_SIZE, SPAN_ID_SIZE), parent), "name", s->name, "kind",
        s->is_request ? KIND_SERVER : KIND_INTERNAL, "startTimeUnixNano", nanoseconds(s->begun_ms),
        "endTimeUnixNano", nanoseconds(s->ended_ms), "attributes", attributes);
    if (s->err != SG_OK) {
        view_add(o, "status", json_pack("{s:i,s:s}", "code", STATUS_ERROR, "message", sg_err_text(s->err)));
    }
    return o;
}

void tracing_write(const struct tracing_options *options, const struct traced_step *steps, size_t count,
                   struct bytes *out)
{
    json_t *spans = json_array();
    for (size_t i = 0; i < count; i++) {
        view_append(spans, span_json(&steps[i]));
    }
    json_t *o =
        json_pack("{s:[{s:{s:[o,o,o]},s:[{s:{s:s,s:s},s:o}]}]}", "resourceSpans", "resource", "attributes",
                  attribute("service.name", "shardgated"), attribute("service.namespace", options->cluster),
                  attribute("service.instance.id", options->node), "scopeSpans", "scope", "name", "shardgate",
                  "version", SHARDGATE_VERSION_TEXT, "spans", spans);
    CHECK(o != NULL);
    char *text = json_dumps(o, JSON_COMPACT);
    CHECK(text != NULL);
    bytes_append(out, text, strlen(text));
    free(text); /* jansson's own allocator. */
    json_decref(o);
}

/* --- On a worker --------------------------------------------------------------------------------- */

static void tell_outcome(struct tracing *t, const struct http_reply *r)
{
    const struct log_scope scope = {.node = t->options.node};
    bool is_taken = r->status >= 200 && r->status < 300;
    if (!is_taken && !t->is_failing) {
        char why[64];
        (void)snprintf(why, sizeof why, "the collector responded with HTTP status %u", r->status);
        LOG(TRACES_FAILED, &scope, "url=%s why=%s", LOG_TEXT(t->options.url),
            LOG_TEXT(r->status == 0 ? r->why : why));
    } else if (is_taken && t->is_failing) {
        LOG(TRACES_SENT, &scope, "url=%s", LOG_TEXT(t->options.url));
    }
    t->is_failing = !is_taken;
}

static void work_run(struct work *work)
{
    struct tracing *t = CONTAINER_OF(work, struct tracing, work);
    const char *const headers[] = {"Content-Type: application/json"};
    struct bytes body = BYTES_NONE;
    struct http_reply reply;
    if (t->line == NULL) {
        t->line = http_line_new();
    }
    tracing_write(&t->options, t->sent, t->sent_count, &body);
    const struct http_ask ask = {.url = t->options.url,
                                 .headers = headers,
                                 .headers_count = 1,
                                 .body = span_bytes(&body),
                                 .ca = t->options.ca[0] != '\0' ? t->options.ca : NULL,
                                 .timeout_ms = POST_TIMEOUT_MS};
    http_line_post(t->line, &ask, &reply);
    tell_outcome(t, &reply);
    if (reply.status == 0) { /* Nobody knows what state it is in. */
        http_line_free(t->line);
        t->line = NULL;
    }
    bytes_release(&reply.body);
    bytes_release(&body);
}

static void work_done(struct work *work)
{
    struct tracing *t = CONTAINER_OF(work, struct tracing, work);
    mem_free(t->sent);
    t->sent = NULL;
    loop_after(t->loop, &t->look, TRACES_EVERY_MS);
}

/* --- Gathering -------------------------------------------------------------------------------------- */

static void step(void *impl, const struct traced_step *s)
{
    struct tracing *t = impl;
    (void)pthread_mutex_lock(&t->lock);
    if (t->steps == NULL) {
        t->steps = mem_alloc(TRACED_STEPS_MAX * sizeof *t->steps);
    }
    if (t->count < TRACED_STEPS_MAX) {
        t->steps[t->count++] = *s;
    } else {
        t->lost_count++;
    }
    (void)pthread_mutex_unlock(&t->lock);
}

static void look_run(struct task *task)
{
    struct tracing *t = CONTAINER_OF(task, struct tracing, look);
    (void)pthread_mutex_lock(&t->lock);
    uint64_t lost = t->lost_count;
    t->sent = t->steps;
    t->sent_count = t->count;
    t->steps = NULL;
    t->count = 0;
    t->lost_count = 0;
    (void)pthread_mutex_unlock(&t->lock);
    if (lost > 0) {
        const struct log_scope scope = {.node = t->options.node};
        LOG(TRACES_LOST, &scope, "steps=%" PRIu64, lost);
    }
    if (t->sent == NULL) {
        loop_after(t->loop, task, TRACES_EVERY_MS);
        return;
    }
    t->work = (struct work){.run = work_run, .done = work_done};
    loop_elsewhere(t->loop, WORKER_BANK, &t->work);
}

const struct tracer *tracing_begin(const struct tracing_options *options, struct loop *loop)
{
    if (options->url[0] == '\0') {
        return NULL;
    }
    struct tracing *t = mem_zalloc(1, sizeof *t);
    t->options = *options;
    t->loop = loop;
    t->seam = (struct tracer){.step = step, .impl = t};
    t->look.run = look_run;
    (void)pthread_mutex_init(&t->lock, NULL);
    loop_after(loop, &t->look, TRACES_EVERY_MS);
    return &t->seam;
}
