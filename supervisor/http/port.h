/* HTTP/1.1 on one address: whole requests in, whole answers out.
 *
 * libmicrohttpd reads and writes it, and TLS by GnuTLS; this is the one adapter to it. The limits are ours:
 * whoever takes longer than HTTP_HEAD_MS for the head of a request, HTTP_BODY_MS for its body or HTTP_TAKE_MS
 * for the answer is closed, however steadily he sends or reads. Of more connections than there may be the one
 * makes room that has been without a request for longest. Of more bytes than may be held for callers those go first that
 * wait for the caller who has most of them: half a body is answered 503, and who does not take his answer is closed.
 *
 * Calling sequence: http_port_open() before the loop runs; for each request head(), request() and http_answer(),
 * over(); http_port_close() when the loop is gone. All of it on the loop's thread. */
#ifndef SUPERVISOR_HTTP_PORT_H
#define SUPERVISOR_HTTP_PORT_H

#include "proto/base/bytes.h"
#include "proto/base/err.h"
#include "proto/base/limits.h"

struct http_port;
struct tls_identity;
struct uvloop;

/* A request and its answer. The port's, from head() to over(). */
struct http_exchange {
    const char *method; /* "GET", also of a HEAD. */
    const char *target; /* As it came: "/v1/transfers/231380104?limit=10". */
    const char *who;    /* As his certificate says: "user/alice"; "" without one. */
    const char *from;   /* His address, without a port. */
    uint64_t line;      /* Number of his connection. */
    bool has_body;
    uint64_t size_bytes; /* Of the body, if its head says it; else 0. */
    /* Set by head(): nothing of the body is taken before http_go_on(), or never, if http_answer() comes instead. */
    bool waits;
    struct bytes body; /* From request() on. */
    /* Why it has no body: 413, larger than it may be; 503, too much was held. 0: all is well. */
    unsigned trouble;
    void *owner; /* Of who answers; NULL at first. */
};

struct http_answer {
    unsigned status;
    const char *type;       /* Of the content, as a constant. */
    struct bytes content;   /* Taken over. */
    unsigned retry_after_s; /* 0: it says nothing of it. */
    /* Names and values by turns, and NULL behind the last; all last until over(). NULL: none. */
    const char *const *headers;
};

struct http_port_options {
    struct uvloop *loop;      /* Borrowed; it may have no other descriptor to read from. */
    const char *address;      /* "tcp://127.0.0.1:7480" */
    struct tls_identity *tls; /* NULL: in clear. */
    const char *cluster;      /* Of callers' certificates. */
    const char *name;         /* Of the node, for the log. */
    size_t connections_max;
    uint32_t patience_ms; /* In place of each HTTP_..._MS, for tests; 0: those. */
    /* Its head is here. It may be answered at once, which ends the connection if a body follows; else this returns
     * how many bytes that may have. */
    size_t (*head)(void *impl, struct http_exchange *x);
    /* All of it is here: to be answered once, now or later. Not called when it was answered before. */
    void (*request)(void *impl, struct http_exchange *x);
    /* All that was put into a stream is on its way. */
    void (*drained)(void *impl, struct http_exchange *x);
    /* It is gone, answered or not: the last call for x. */
    void (*over)(void *impl, struct http_exchange *x);
    void *impl;
};

/* It listens from here on.
 *   SG_INVALID  the address is malformed, or not ours.
 *   SG_EXISTS   it is in use.
 *   SG_IO       anything else. why is a sentence. */
MUST_USE enum sg_err http_port_open(const struct http_port_options *options, struct http_port **out,
                                    char *why, size_t why_size);
/* Connections to come show this certificate; those that stand go on. */
void http_port_identity(struct http_port *p, struct tls_identity *tls);
/* The value of a header, its name in any case; NULL: it has none. */
const char *http_header(const struct http_exchange *x, const char *name);
/* x waits, and may go on. */
void http_go_on(struct http_exchange *x);
/* Also when the other side has gone. a's content is taken over, and the body is gone. When the requests that are being
 * worked on hold HTTP_HELD_MAX_BYTES, a large answer is lost, and a short one says that nobody knows what was done. */
void http_answer(struct http_exchange *x, struct http_answer *a);
/* For http_answer(): says so, and that what was asked may have been done. */
void http_answer_lose(struct http_answer *a);

/* An answer without an end: drained() says when all of it was taken, at first at once; then more may be put, and the other
 * side can't leave unseen. Who asks nothing for HTTP_STREAM_MS is closed. more is taken over. */
void http_stream(struct http_exchange *x, const char *type);
void http_stream_put(struct http_exchange *x, struct bytes *more);
/* Its connection was closed, to make room for others: whatever is put next ends it. */
bool http_stream_is_over(const struct http_exchange *x);

/* The loop must not run any more, and may be freed. Exchanges without an answer are gone. */
void http_port_close(struct http_port *p);

#endif
