/* The HTTP port of a node: a second front door to the same table of verbs (supervisor/verbs/table.h).
 *
 * A route (routes.h) says which verb a method and a path stand for. What is asked goes to the node as a request of the
 * client port does, with the name that the caller has proved, so that rights, the audit trail and the limits on
 * what one name may have under way are the same; only the form of question and answer is made here. Who shows a token is
 * looked up first: of a stranger no content is taken, and the node hears nothing of him.
 *
 * It has a loop of its own, on a thread of its own: TLS, JSON and long answers take no time from payments. Requests go to
 * the node's loop as tasks, and their answers come back so.
 *
 * Calling sequence, on the thread that makes the node: http_open(), http_begin() when the node has started, http_leave() when
 * home runs no more, and, where the process does not just end, http_close(). */
#ifndef SUPERVISOR_HTTP_HTTP_H
#define SUPERVISOR_HTTP_HTTP_H

#include "proto/base/bytes.h"
#include "proto/base/err.h"
#include "proto/base/loop.h"
#include "supervisor/base/shares.h"

struct gateway_config;
struct http;
struct tls_identity;
struct tracer;

struct http_options {
    const char *address;      /* "tcp://127.0.0.1:7480" */
    const char *advertised;   /* Where the node's file says that clients find this node. May be NULL. */
    const char *cluster;      /* Whose certificates are let in. */
    const char *node;         /* Its name, for the log. */
    struct tls_identity *tls; /* NULL: in clear. */
    size_t connections_max;
    uint32_t patience_ms;                 /* As in struct http_port_options. */
    const struct gateway_config *gateway; /* Clients of achgateway are let in; NULL: they are not. */
    size_t metrics_shards;                /* That have figures of their own in /metrics. */
    struct loop *home;                    /* Of the node: shares and request() belong to it. */
    struct shares *shares;                /* Those of the client port. */
    const struct tracer *tracer;          /* NULL: no spans are recorded. */
                                          /* As that of struct server_options, for who shows a token. */
    enum sg_err (*login)(void *impl, const char *who, char *why, size_t why_size);
    /* As node_request(). */
    void (*request)(void *impl, const char *who, const char *from, struct span request,
                    void (*reply)(void *token, struct bytes *reply), void *token);
    void *impl;
};

/* options and what they point to are borrowed for its life. It listens, and answers from http_begin() on. Errors
 * as http_port_open(). */
MUST_USE enum sg_err http_open(const struct http_options *options, struct http **out, char *why,
                               size_t why_size);
void http_begin(struct http *h);
/* Connections to come show this certificate. Any thread. */
void http_identity(struct http *h, struct tls_identity *tls);
/* Blocks until those who asked have their answers, and for HTTP_LEAVE_MS at most; then it answers nobody. */
void http_leave(struct http *h);
/* home must not run any more, nor any request that the node was given be answered. */
void http_close(struct http *h);

#endif
