/* Connections that carry messages, on NNG's byte streams (nng_stream): those that a listener accepts, or the one that a
 * dialer keeps up. On the wire they are raw REQ (the dialer) and raw REP (the listener) of the SP mapping for TCP and IPC.
 *
 * They are not NNG's sockets, because a socket of NNG 1.5.2 is not safe to use while connections end. A connection that is
 * closed in the middle of a message stops NNG's reaper thread for good: the process then dials nobody and closes no
 * descriptor. And one that is closed while its message waits in the socket's queue is used after it was freed. A stranger
 * can cause both. Here no operation is begun on a closed stream, and no aio is freed with its connection.
 *
 * Threads: the callbacks run on NNG's threads, those of one pipe one after the other, and none under a lock of this
 * module. A callback may call any function but pipes_dial(), pipes_stop() and pipes_free(). */
#ifndef SUPERVISOR_PEERS_PIPES_H
#define SUPERVISOR_PEERS_PIPES_H

#include "proto/base/bytes.h"
#include "proto/base/err.h"

struct pipes;

/* One connection, as its callbacks see it. */
struct pipe {
    uint32_t id; /* Never 0; a later connection has another one. */
    void *owner; /* The callbacks'; NULL at first. */
};

struct pipes_rules {
    size_t message_size_max_bytes;             /* A longer message ends its connection. */
    void (*up)(void *impl, struct pipe *pipe); /* Both sides have greeted. May be NULL. */
    /* message is borrowed. false: the connection ends, and nothing more of it is read. */
    bool (*message)(void *impl, struct pipe *pipe, struct span message);
    void (*down)(void *impl, struct pipe *pipe); /* Once, and last, for each pipe that has greeted. */
    /* A dialer's host name did not resolve; it tries again. Called under the module's lock. May be NULL. */
    void (*unresolved)(void *impl, const char *why);
    void *impl;
};

/* Listens at "tcp://HOST:PORT" or "ipc:///PATH" (mode 0600). Of the connections that are not trusted the newest
 * PEER_STRANGERS_MAX stay. *out is set before the first callback. Errors: those of net_err() and
 * listen_resolve(); *out is NULL then. */
MUST_USE enum sg_err pipes_listen(const struct pipes_rules *rules, const char *address, struct pipes **out,
                                  char *why, size_t why_size);
/* A dialer that dials nobody yet. */
struct pipes *pipes_dialer(const struct pipes_rules *rules);
/* Ends the dialer's connection and waits for its callbacks. Then the dialer keeps a connection to this address, and
 * tries again within RECONNECT_MIN_MS, later within RECONNECT_MAX_MS. Each try resolves a host name again, and
 * takes the next of its addresses. Errors: those of net_err(), with
 * `what` as the address's name. */
MUST_USE enum sg_err pipes_dial(struct pipes *ps, const char *what, const char *address, char *why,
                                size_t why_size);
/* Ends all connections, waits for their callbacks, and makes or takes no more. NULL is allowed. */
void pipes_stop(struct pipes *ps);

/* Sends head and body as one message; both are copied. false: the connection has ended. */
bool pipes_send(struct pipes *ps, uint32_t id, struct span head, struct span body);
/* Bytes that the system has not taken yet; 0 of a connection that has ended. */
size_t pipes_unsent_bytes(struct pipes *ps, uint32_t id);
/* Its down() follows. A connection that has ended already is left alone, here and in pipes_trust(). */
void pipes_close(struct pipes *ps, uint32_t id);
/* A trusted connection does not make way for newer ones. At most NODES_MAX are trusted at a time. */
void pipes_trust(struct pipes *ps, uint32_t id, bool is_trusted);
/* While paused, no connection begins to read a message. NNG polls busily for a paused local socket whose other side has closed. */
void pipes_pause(struct pipes *ps, bool is_paused);
/* Stops it first. NULL is allowed. */
void pipes_free(struct pipes *ps);

#endif
