/* One request by HTTP after the other, over a connection that is kept for the next. Blocks; one thread at a time. */
#ifndef SUPERVISOR_WEBHOOKS_HTTP_LINE_H
#define SUPERVISOR_WEBHOOKS_HTTP_LINE_H

#include "proto/base/bytes.h"
#include "supervisor/base/network.h"

struct http_line;

struct http_ask {
    const char *url;
    const char *const *headers; /* "Name: value" */
    size_t headers_count;
    struct span body;
    const char *ca; /* File with who may sign the server's certificate; NULL: whom the system trusts. */
    const struct networks *allowed; /* Where the server may be; NULL: anywhere. */
    uint32_t timeout_ms;            /* For all of it. */
};

struct http_reply {
    unsigned status;         /* 0: there was no answer, or not all of it. */
    struct bytes body;       /* Up to POST_REPLY_MAX_BYTES; the caller's to release. */
    uint32_t retry_after_ms; /* From a Retry-After header, up to POST_RETRY_AFTER_MAX_S; 0: none. */
    char why[192];           /* With status 0, for people. */
};

struct http_line *http_line_new(void);
void http_line_free(struct http_line *l);
/* Nobody is followed elsewhere, and no proxy is taken from the environment. */
void http_line_post(struct http_line *l, const struct http_ask *ask, struct http_reply *out);

#endif
