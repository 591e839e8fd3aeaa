/* One node's client port, seen from outside: calls in flight on one connection.
 *
 * All connections of a process share one thread of their own for their sockets. */
#ifndef SUPERVISOR_CLIENT_CONNECTION_H
#define SUPERVISOR_CLIENT_CONNECTION_H

#include "proto/base/bytes.h"
#include "proto/base/err.h"
#include "proto/base/limits.h"

struct connection;
struct door;
struct tls_identity;

/* A call. Memory belongs to the caller until done() was called. */
struct connection_call {
    /* On the connections' thread; must not block. It may start another call there, and free
     * this one. err:
     *   SG_OK           reply is the answer (borrowed for this call).
     *   SG_UNAVAILABLE  not connected, or CONNECTION_CALLS_MAX in flight: nothing was sent.
     *   SG_UNKNOWN      it was sent and the connection broke.
     *   SG_TIMEOUT      it was sent and the time is over.
     *   SG_STOPPED      connection_free(). */
    void (*done)(struct connection_call *call, enum sg_err err, struct span reply);
    /* The connection's. */
    struct connection_call *next;
    uint64_t deadline_ms;
    uint32_t id;
};

struct connection_options {
    const char *address; /* Copied. */
    const struct door *
        door; /* A node in this process (door.h), copied; address is only what it is called. NULL: a socket. */
    struct tls_identity *tls; /* NULL: in clear. Local sockets always are. */
    const char *cluster;      /* With tls: whose node it must be; NULL: any that the CA signed. */
    /* What is shown first, by TLS and over local sockets only (proto/settings/token.h); NULL: none. Copied. A node
     * that refuses it answers each call so. */
    const char *token;
    /* The connection came up or broke; on the connections' thread. May be NULL. */
    void (*changed)(void *impl);
    void *impl;
};

/* Starts to connect and does not wait; a broken connection is dialled again for ever.
 * SG_INVALID: the address is none; why is a sentence. */
MUST_USE enum sg_err connection_new(const struct connection_options *options, struct connection **out,
                                    char *why, size_t why_size);
bool connection_is_up(struct connection *c);
/* There is none, and to wait for it would be in vain: one side speaks TLS and the other in clear. Any thread. */
bool connection_is_hopeless(struct connection *c);
/* Why there is none, by the last try: "<address>: <reason>". Any thread. */
void connection_explain(struct connection *c, char *why, size_t why_size);
/* Send request (borrowed for this call) and call done() once. done() may be
 * called before this returns. Any thread, any number at a time. */
void connection_send(struct connection *c, struct connection_call *call, struct span request,
                     uint32_t timeout_ms);
/* Its time is over now: done() comes soon with SG_TIMEOUT, unless it has come. */
void connection_abandon(struct connection *c, struct connection_call *call);
/* Ends the calls in flight with SG_STOPPED and waits for their done(). Not on the connections'
 * thread. */
void connection_free(struct connection *c);

#endif
