/* One request on its way through the HTTP port, for those who answer it (the run of a route). On the port's loop. */
#ifndef SUPERVISOR_HTTP_VISIT_H
#define SUPERVISOR_HTTP_VISIT_H

#include <jansson.h>

#include "proto/base/hash.h"
#include "proto/client.h"
#include "supervisor/http/port.h"
#include "supervisor/http/target.h"

struct http;
struct sessions;
struct http_options;
struct http_route;

struct http_visit {
    struct http *http;
    struct http_exchange *x;
    struct arena arena; /* Until it is over. */
    struct http_target target;
    const struct http_route *route;
    char who[CALLER_SIZE]; /* By his certificate or token. */
    bool has_session;      /* Who is by this one, and asks nothing more once it has ended. */
    struct sha256 session;
    const char *cookie; /* That his browser is given with the answer; in the arena. NULL: none. */
    /* By the path: {aba}, and the others by their names. */
    struct aba routing_number;
    struct request_arg args[HTTP_PARTS_MAX];
    size_t args_count;
    /* Of who answers it, in the arena; release is called when it is over, unless NULL. */
    void *work;
    void (*release)(void *work);
    void (*drained)(struct http_visit *v); /* Of a stream: it may go on. */
};

/* Record an error span for a submission that fails validation here, and so never reaches the node. Do nothing unless the
 * request has a sampled traceparent. */
void http_trace_invalid(struct http_visit *v);

const struct http_options *http_options_of(const struct http_visit *v);
/* NULL: all ends, and release() is called for the last of them. */
struct loop *http_loop(const struct http_visit *v);
/* Of this loop's clock. */
uint64_t http_now_ms(const struct http_visit *v);

/* Of browsers. */
struct sessions *http_sessions(const struct http_visit *v);
/* Does TLS, or that only this machine comes here, keep others from hearing a token? */
bool http_is_secret(const struct http_visit *v, bool *is_sealed);

/* Asks the node, in the name of who asked here. done is called once, on this loop, with an answer that is borrowed. Any
 * number of questions may be under way; the visit is answered after the last. r is borrowed. */
void http_ask(struct http_visit *v, const struct request *r,
              void (*done)(struct http_visit *v, const struct reply *r, size_t number), size_t number);

/* --- Answers: exactly one. v stays until the caller has returned. ------------------------------ */

/* content is taken over; type is a constant. */
void http_give(struct http_visit *v, unsigned status, const char *type, struct bytes *content);
/* Takes the reference. */
void http_give_json(struct http_visit *v, unsigned status, json_t *document);
/* The same as text, with its line end; takes content. */
void http_give_json_text(struct http_visit *v, unsigned status, struct bytes *content);
/* To a browser. Takes content. */
void http_give_page(struct http_visit *v, unsigned status, struct bytes *content);
/* 303: it asks there next. location lasts until the visit is over. */
void http_give_location(struct http_visit *v, const char *location);
/* What the node said: its document, its bytes, or why not. */
void http_give_reply(struct http_visit *v, const struct reply *r);
/* What was sent is too much: why says of what. */
void http_fail_large(struct http_visit *v, const char *why);
/* Why not. err says the status, and whether to come again. */
void http_fail(struct http_visit *v, enum sg_err err, const char *fmt, ...) PRINTF_LIKE(3, 4);

/* A problem as RFC 9457 describes them. */
struct http_problem {
    unsigned status;        /* With 503 the caller is told to come again, */
    unsigned retry_after_s; /* after a second unless this says otherwise. */
    const char *code;       /* One word, which programs compare. */
    const char *title;      /* The same for all of this code. */
    const char *allow;      /* With 405: the methods that there are. NULL: none. */
    json_t *more;           /* An object of further members, which is taken; NULL: none. */
};
#define HTTP_DETAIL_SIZE 1024
void http_give_problem(struct http_visit *v, const struct http_problem *p, const char *detail);

#endif
