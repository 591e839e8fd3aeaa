/* How a visit ends: documents, bytes, and problems as RFC 9457 describes them. */
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

#include "supervisor/http/routes.h"
#include "supervisor/http/ui/views.h"
#include "supervisor/verbs/views/view.h"
#include "supervisor/base/json_text.h"

#define RETRY_AFTER_S 1
#define TYPE_JSON "application/json"
#define TYPE_PROBLEM "application/problem+json"

/* What an error means to a program that knows HTTP. */
static unsigned status_of(enum sg_err err)
{
    switch (err) {
    case SG_OK:
        return 200;
    case SG_INVALID:
    case SG_TOOBIG: /* Of an answer, mostly: 413 speaks of what was sent. */
        return 400;
    case SG_NOTFOUND:
        return 404;
    case SG_EXISTS:
    case SG_CONFLICT:
        return 409;
    case SG_REFUSED:
        return 403;
    case SG_UNSUPPORTED:
        return 501;
    case SG_NOTLEADER:
    case SG_UNAVAILABLE:
    case SG_BUSY:
    case SG_STOPPED:
        return 503;
    case SG_UNKNOWN:
    case SG_TIMEOUT:
        return 504;
    case SG_IO:
    case SG_CORRUPT:
    case SG_NOKEY:
    case SG_ERRS:
        break;
    }
    return 500;
}

/* What a browser is told with each page. Even if markup from somewhere got into one, it could load, run and send nothing.
 * "same-origin": else forms would come without their origin, by which those of other sites are refused. */
static const char *const page_headers[] = {
    "Content-Security-Policy",
    ("default-src 'none'; style-src 'self'; script-src 'self'; img-src 'self'; connect-src 'self'; "
     "form-action 'self'; frame-ancestors 'none'; base-uri 'none'"),
    "Referrer-Policy",
    "same-origin",
    "X-Frame-Options",
    "DENY",
    "Cross-Origin-Opener-Policy",
    "same-origin",
    "Cross-Origin-Resource-Policy",
    "same-origin",
};
#define PAGE_HEADERS (sizeof page_headers / sizeof page_headers[0])

/* location: NULL: it stays here. */
static const char *const *headers_of(struct http_visit *v, const char *location)
{
    const char **headers = arena_array(&v->arena, PAGE_HEADERS + 2 + 2 + 1, sizeof *headers);
    size_t n = 0;
    if (v->route == NULL || !v->route->is_page) {
        return NULL;
    }
    for (; n < PAGE_HEADERS; n++) {
        headers[n] = page_headers[n];
    }
    if (location != NULL) {
        headers[n++] = "Location";
        headers[n++] = location;
    }
    if (v->cookie != NULL) {
        headers[n++] = "Set-Cookie";
        headers[n++] = v->cookie;
    }
    return headers;
}

void http_give(struct http_visit *v, unsigned status, const char *type, struct bytes *content)
{
    struct http_answer a = {
        .status = status, .type = type, .content = *content, .headers = headers_of(v, NULL)};
    *content = BYTES_NONE;
    http_answer(v->x, &a);
}

void http_give_page(struct http_visit *v, unsigned status, struct bytes *content)
{
    http_give(v, status, "text/html; charset=utf-8", content);
}

void http_give_location(struct http_visit *v, const char *location)
{
    struct http_answer a = {.status = 303, .type = "text/plain", .headers = headers_of(v, location)};
    http_answer(v->x, &a);
}

/* Takes the reference. */
static struct bytes text_of(json_t *document)
{
    struct bytes out = BYTES_NONE;
    CHECK(document != NULL);
    char *text = json_text(document, JSON_COMPACT);
    CHECK(text != NULL);
    bytes_append_span(&out, span_str(text));
    bytes_append(&out, "\n", 1);
    free(text); /* jansson's own allocator. */
    json_decref(document);
    return out;
}

void http_give_json(struct http_visit *v, unsigned status, json_t *document)
{
    struct bytes content = text_of(document);
    http_give_json_text(v, status, &content);
}

void http_give_json_text(struct http_visit *v, unsigned status, struct bytes *content)
{
    http_give(v, status, TYPE_JSON, content);
}

/* What is told to people alone. */
static void give_problem_page(struct http_visit *v, const struct http_problem *p, const char *detail)
{
    struct bytes page = BYTES_NONE;
    ui_show_problem(&page, p->title, detail);
    json_decref(p->more);
    http_give_page(v, p->status, &page);
}

void http_give_problem(struct http_visit *v, const struct http_problem *p, const char *detail)
{
    if (v->route != NULL && v->route->is_page) {
        give_problem_page(v, p, detail);
        return;
    }
    const char **allow = arena_array(&v->arena, 3, sizeof *allow);
    allow[0] = p->allow == NULL ? NULL : "Allow";
    allow[1] = p->allow;
    json_t *o =
        json_pack("{s:o,s:s,s:i,s:s,s:o}", "type", json_sprintf("urn:shardgate:problem:%s", p->code), "title",
                  p->title, "status", (int)p->status, "code", p->code, "detail", view_text(span_str(detail)));
    CHECK(p->more == NULL || json_object_update_missing(o, p->more) == 0);
    json_decref(p->more);
    struct http_answer a = {.status = p->status,
                            .type = TYPE_PROBLEM,
                            .content = text_of(o),
                            .retry_after_s = p->retry_after_s != 0 ? p->retry_after_s
                                             : p->status == 503    ? RETRY_AFTER_S
                                                                   : 0,
                            .headers = allow};
    http_answer(v->x, &a);
}

static void fail(struct http_visit *v, enum sg_err err, const char *text)
{
    /* A type has one title (RFC 9457), and "refused" covers missing rights as well as safety checks. */
    const char *title = err == SG_REFUSED ? "not allowed" : sg_err_text(err);
    const struct http_problem p = {.status = status_of(err), .code = sg_err_name(err), .title = title};
    http_give_problem(v, &p, text);
}

void http_fail(struct http_visit *v, enum sg_err err, const char *fmt, ...)
{
    char text[HTTP_DETAIL_SIZE];
    va_list args;
    CHECK(err != SG_OK);
    va_start(args, fmt);
    (void)vsnprintf(text, sizeof text, fmt, args);
    va_end(args);
    fail(v, err, text);
}

void http_fail_large(struct http_visit *v, const char *why)
{
    const struct http_problem p = {
        .status = 413, .code = sg_err_name(SG_TOOBIG), .title = sg_err_text(SG_TOOBIG)};
    http_give_problem(v, &p, why);
}

void http_give_reply(struct http_visit *v, const struct reply *r)
{
    char text[HTTP_DETAIL_SIZE];
    struct bytes content = BYTES_NONE;
    if (r->retry_after_ms > 0) {
        const struct http_problem p = {.status = 429,
                                       .code = "toooften",
                                       .title = "rate limit exceeded",
                                       .retry_after_s = (r->retry_after_ms + 999) / 1000};
        http_give_problem(v, &p, span_cstr(r->text, text, sizeof text));
        return;
    }
    if (r->err != SG_OK) {
        fail(v, r->err, span_cstr(r->text, text, sizeof text));
        return;
    }
    bytes_append_span(&content, r->json.n > 0 ? r->json : r->data);
    http_give(v, 200, r->json.n > 0 ? TYPE_JSON : v->route->type, &content);
}
