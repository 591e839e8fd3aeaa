/* Is this node up? For load balancers, and for those who start it again when it is not; and /metrics. */
#include <stdio.h>
#include <string.h>

#include "supervisor/http/http.h"
#include "supervisor/http/routes.h"

#define OPEN_METRICS "application/openmetrics-text; version=1.0.0; charset=utf-8"
#define PROMETHEUS_TEXT "text/plain; version=0.0.4; charset=utf-8"

/* What the node said of itself: an object, or NULL when it said nothing. */
static json_t *document_of(const struct reply *r)
{
    return r->err == SG_OK ? json_loadb((const char *)r->json.p, r->json.n, 0, NULL) : NULL;
}

static const char *word(const json_t *o, const char *key)
{
    const char *text = json_string_value(json_object_get(o, key));
    return text == NULL ? "" : text;
}

/* It runs, and hears a majority. */
static bool is_serving(const json_t *o)
{
    return json_is_true(json_object_get(o, "up")) && json_is_true(json_object_get(o, "quorum"));
}

/* A node that is starting or leaving says so by its state. */
static const char *why_not(const json_t *o)
{
    const char *why = word(o, "why");
    return is_serving(o) ? "" : why[0] != '\0' ? why : word(o, "state");
}

static void give_text(struct http_visit *v, bool is_well, struct bytes *text)
{
    http_give(v, is_well ? 200 : 503, "text/plain", text);
}

static void ask_ping(struct http_visit *v,
                     void (*done)(struct http_visit *v, const struct reply *r, size_t number))
{
    const struct request r = {.kind = REQUEST_PING};
    http_ask(v, &r, done, 0);
}

static void pinged(struct http_visit *v, const struct reply *r, size_t number)
{
    json_t *o = document_of(r);
    struct bytes text = BYTES_NONE;
    bool is_up = is_serving(o);
    (void)number;
    bytes_printf(&text, "%s %s/%s%s%s\n", is_up ? "UP" : "DOWN", word(o, "cluster"), word(o, "node"),
                 is_up ? "" : " ", why_not(o));
    json_decref(o);
    give_text(v, is_up, &text);
}

void http_run_ping(struct http_visit *v)
{
    ask_ping(v, pinged);
}

/* That it answers is the answer: its loop turns. One that waits for others must not be started again for it. */
static void lived(struct http_visit *v, const struct reply *r, size_t number)
{
    struct bytes text = BYTES_NONE;
    (void)r;
    (void)number;
    bytes_printf(&text, "alive\n");
    give_text(v, true, &text);
}

void http_run_live(struct http_visit *v)
{
    ask_ping(v, lived);
}

static void readied(struct http_visit *v, const struct reply *r, size_t number)
{
    json_t *o = document_of(r);
    struct bytes text = BYTES_NONE;
    bool is_ready = is_serving(o);
    (void)number;
    bytes_printf(&text, "%s%s\n", is_ready ? "ready" : "not ready: ", why_not(o));
    json_decref(o);
    give_text(v, is_ready, &text);
}

void http_run_ready(struct http_visit *v)
{
    ask_ping(v, readied);
}

static void judged(struct http_visit *v, const struct reply *r, size_t number)
{
    json_t *o = document_of(r);
    bool is_well = is_serving(o);
    (void)number;
    if (o == NULL) {
        http_give_reply(v, r);
        return;
    }
    http_give_json(v, is_well ? 200 : 503, o);
}

void http_run_health(struct http_visit *v)
{
    ask_ping(v, judged);
}

/* For a load balancer that sends what concerns a routing number to its leader. */
static void led(struct http_visit *v, const struct reply *r, size_t number)
{
    json_t *o = document_of(r);
    (void)number;
    if (o == NULL) {
        http_give_reply(v, r);
        return;
    }
    http_give_json(v, strcmp(word(o, "leader"), http_options_of(v)->node) == 0 ? 200 : 503, o);
}

void http_run_leader_health(struct http_visit *v)
{
    const struct request r = {.kind = REQUEST_LEADER_SHOW, .routing_number = v->routing_number};
    http_ask(v, &r, led, 0);
}

/* --- /metrics ------------------------------------------------------------------------------------------ */

static bool wants_open_metrics(const struct http_visit *v)
{
    const char *accept = http_header(v->x, "Accept");
    return accept != NULL && strstr(accept, "application/openmetrics-text") != NULL;
}

static void measured(struct http_visit *v, const struct reply *r, size_t number)
{
    struct bytes text = BYTES_NONE;
    (void)number;
    if (r->err != SG_OK) {
        http_give_reply(v, r);
        return;
    }
    bytes_append_span(&text, r->data);
    http_give(v, 200, wants_open_metrics(v) ? OPEN_METRICS : PROMETHEUS_TEXT, &text);
}

void http_run_metrics(struct http_visit *v)
{
    char shards[24];
    (void)snprintf(shards, sizeof shards, "%zu", http_options_of(v)->metrics_shards);
    struct request_arg args[] = {
        {span_str("limit"), span_str(shards)},
        {span_str("open"), span_str(wants_open_metrics(v) ? "true" : "false")},
    };
    const struct request r = {.kind = REQUEST_METRICS, .args = args, .args_count = 2};
    http_ask(v, &r, measured, 0);
}
