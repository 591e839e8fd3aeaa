/* POST /v1/inbound/{aba}: store a file of the bank piece by piece, as 'inbound put' does. */
#include <string.h>

#include "proto/base/hash.h"
#include "supervisor/http/routes.h"

enum { ARG_AT_SHA256, ARG_AT_SIZE, ARG_AT_FILE, ARG_AT_FROM, ARG_AT_DATA, ARG_PLACES };

struct upload {
    struct sha256 sha256;
    struct request_arg args[ARG_PLACES];
    size_t sent_bytes;
};

static struct request_arg number_arg(struct http_visit *v, const char *name, size_t n)
{
    return (struct request_arg){span_str(name), span_str(arena_printf(&v->arena, "%zu", n))};
}

static void ask_state(struct http_visit *v,
                      void (*done)(struct http_visit *v, const struct reply *r, size_t number))
{
    struct upload *u = v->work;
    const struct request r = {.kind = REQUEST_INBOUND_SHOW,
                              .routing_number = v->routing_number,
                              .args = &u->args[ARG_AT_FILE],
                              .args_count = 1};
    http_ask(v, &r, done, 0);
}

static void finish(struct http_visit *v, const struct reply *r, size_t number)
{
    (void)number;
    http_give_reply(v, r);
}

static void send_next(struct http_visit *v, const struct reply *previous, size_t number)
{
    struct upload *u = v->work;
    struct span body = span_bytes(&v->x->body);

    (void)number;
    if (previous->err != SG_OK) {
        http_give_reply(v, previous);
        return;
    }
    if (u->sent_bytes >= body.n) {
        ask_state(v, finish);
        return;
    }
    size_t n = body.n - u->sent_bytes < INBOUND_PIECE_BYTES ? body.n - u->sent_bytes : INBOUND_PIECE_BYTES;
    const struct request r = {.kind = REQUEST_INBOUND_PUT,
                              .routing_number = v->routing_number,
                              .args = u->args,
                              .args_count = ARG_PLACES};
    u->args[ARG_AT_FROM] = number_arg(v, "from", u->sent_bytes);
    u->args[ARG_AT_DATA] = (struct request_arg){span_str("data"), span_of(body.p + u->sent_bytes, n)};
    u->sent_bytes += n;
    http_ask(v, &r, send_next, 0);
}

static json_t *document_of(const struct reply *r)
{
    return r->err == SG_OK ? json_loadb((const char *)r->json.p, r->json.n, 0, NULL) : NULL;
}

/* An earlier request may have stored part of the file, or all of it. */
static void resume(struct http_visit *v, const struct reply *r, size_t number)
{
    struct upload *u = v->work;
    json_t *file = document_of(r);
    const char *state = json_string_value(json_object_get(file, "state"));
    bool is_incomplete = state != NULL && strcmp(state, "fetching") == 0;

    u->sent_bytes = (size_t)json_integer_value(json_object_get(file, "stored_bytes"));
    json_decref(file);
    (is_incomplete ? send_next : finish)(v, r, number);
}

static void begun(struct http_visit *v, const struct reply *r, size_t number)
{
    struct upload *u = v->work;
    json_t *answer = document_of(r);

    if (answer == NULL) {
        finish(v, r, number);
    } else if (json_is_string(json_object_get(answer, "proposal"))) {
        http_give_json(v, 202, answer);
    } else {
        u->args[ARG_AT_FILE] =
            number_arg(v, "file", (size_t)json_integer_value(json_object_get(answer, "file")));
        json_decref(answer);
        ask_state(v, resume);
    }
}

static struct span last_part(struct span path)
{
    size_t at = path.n;
    while (at > 0 && path.p[at - 1] != '/') {
        at--;
    }
    return at == 0 ? path : span_of(path.p + at, path.n - at);
}

void http_run_inbound(struct http_visit *v)
{
    struct span body = span_bytes(&v->x->body);

    if (v->target.args_count != 1 || body.n == 0) {
        http_fail(v, SG_INVALID,
                  "send the file as the request body, and its name in the query string as ?name=FILE");
        return;
    }
    struct upload *u = arena_alloc(&v->arena, sizeof *u);
    *u = (struct upload){.sha256 = sha256_of(body)};
    u->args[ARG_AT_SHA256] = (struct request_arg){span_str("sha256"), span_of(&u->sha256, sizeof u->sha256)};
    u->args[ARG_AT_SIZE] = number_arg(v, "size", body.n);
    v->work = u;

    struct request_arg args[] = {
        u->args[ARG_AT_SHA256], u->args[ARG_AT_SIZE], {span_str("name"), last_part(v->target.args[0].value)}};
    const struct request r = {.kind = REQUEST_INBOUND_PUT,
                              .routing_number = v->routing_number,
                              .args = args,
                              .args_count = sizeof args / sizeof args[0]};
    http_ask(v, &r, begun, 0);
}
