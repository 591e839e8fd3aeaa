/* The client port: requests in, replies out.
 *
 * Any number of clients, each with any number of calls in flight. At most
 * REQUESTS_INFLIGHT_MAX calls are with the node at once, and of one name (or of a connection without
 * one) no more than it leaves to others (supervisor/base/shares.h); a further one, or one too many a second, is answered
 * SG_BUSY right away. At most
 * REQUESTS_TURN_MAX are taken in one turn of the loop. Of more connections than there may be,
 * one that never asked anything is closed: the oldest of the address that has most of them, and the only one
 * of an address not before it had CLIENT_FIRST_MS to ask. Have all asked, one of the name that has most is.
 * Is there none to close, the newest are answered SG_BUSY,
 * whatever they ask, until others have gone, and of those only CLIENT_CONNECTIONS_TOLD_MAX stay.
 * Who does not take his answers gets SG_UNKNOWN in place of large ones, and is closed when he is the one
 * who has most waiting, of more than CLIENTS_UNSENT_MAX_BYTES in all. Traffic that is no request, or
 * one over REQUEST_SIZE_MAX_BYTES, closes that client's connection and nothing else; so does
 * a side that stops half-way (supervisor/net/stream.h).
 *
 * The first request of a connection may be a login, with a token. Under TLS, who has neither a
 * certificate nor a token is answered SG_REFUSED, whatever he asks.
 *
 * Everything here belongs to the loop's thread, but for server_stats(). */
#ifndef SUPERVISOR_DAEMON_SERVER_H
#define SUPERVISOR_DAEMON_SERVER_H

#include "proto/base/bytes.h"
#include "proto/base/err.h"
#include "proto/base/limits.h"
#include "supervisor/base/shares.h"

struct server;
/* One request that waits for its reply. */
struct server_call;
struct tls_identity;
struct uvloop;

struct server_options {
    struct uvloop *loop; /* Borrowed for the server's life. */
    /* data (not decoded, may be empty) is borrowed until the call is answered. Each call must
     * be given to server_reply() exactly once, here or later, also when the client has gone. */
    void (*request)(void *impl, struct server_call *call, struct span data);
    /* Whose connection begins with a login: who as token_caller() says. SG_OK: he is let in. Else why is
     * a sentence, and err is answered. Does not block. */
    enum sg_err (*login)(void *impl, const char *who, char *why, size_t why_size);
    void *impl;
    const char *const *addresses; /* "tcp://127.0.0.1:7411", "ipc:///run/shardgate/n1.sock". */
    size_t addresses_count;       /* 1 to SERVER_ADDRESSES_MAX. */
    size_t connections_max;       /* 0: CLIENT_CONNECTIONS_MAX. */
    uint32_t requests_per_second; /* Of one caller, by whatever door he comes; 0: any number. */
    struct tls_identity *tls;     /* Of the node, for all TCP addresses; NULL: in clear. */
    const char *cluster;          /* With tls: whose certificates are let in. */
    const char *name;             /* Of the node, for the log; may be NULL. */
};

struct server_stats {
    uint64_t requests, busy; /* Given to the node; answered SG_BUSY here. */
    uint64_t inflight;       /* Of all who have a share, not yet answered. */
    uint64_t connections;    /* That stand. */
};

/* Listens on all addresses, or on none when it fails, with a sentence in why:
 *   SG_INVALID  an address is malformed, of an unknown kind, or to listen on and not ours.
 *   SG_EXISTS   an address is in use.
 *   SG_IO       anything else. */
MUST_USE enum sg_err server_open(const struct server_options *options, struct server **out, char *why,
                                 size_t why_size);
/* Takes the reply's bytes over (BYTES_NONE afterwards); call is gone. At most
 * REPLY_SIZE_MAX_BYTES (CHECKed). */
void server_reply(struct server_call *call, struct bytes *reply);
/* Who asks, as it has proved, also when he has gone: "user/alice", "uid/1000", by a token
 * (proto/settings/token.h); "" for anybody. */
const char *server_caller(const struct server_call *call);
/* From where: an address without a port; "" over a local socket. */
const char *server_caller_host(const struct server_call *call);
/* Connections to come get this certificate; those that stand go on. */
void server_identity(struct server *s, struct tls_identity *tls);
/* What its callers have under way, for another door of this node to count with. Valid as long as s. */
struct shares *server_shares(struct server *s);
/* Any thread. */
struct server_stats server_stats(struct server *s);
/* Or when the loop no longer runs. Calls not yet answered are gone: do not reply to them. */
void server_close(struct server *s);

#endif
