/* The link on NNG: a dialer for each other node and one
 * listener (pipes.h); messages go one way and are not answered. To nodes whose address begins with uv://
 * connections are made with libuv instead, which takes less time and CPU; a cluster may have both.
 *
 * A connection that
 * breaks is dialled again every RECONNECT_MIN_MS to RECONNECT_MAX_MS. The end
 * of a peer's process breaks both its connections, which is reported at once;
 * a peer that falls silent is not noticed here.
 *
 * With TLS there is a session for each connection, within the messages (peers_in.c says how);
 * then the other side's certificate says whose a frame is.
 *
 * Each message on NNG is the sender's node id (8 bytes, big-endian), which nobody
 * believes, and the frame. Whose a frame was says the receiver, who judges it; only
 * then is the connection that it came over that node's, and its end reported. */
#ifndef SUPERVISOR_PEERS_PEERS_H
#define SUPERVISOR_PEERS_PEERS_H

#include "proto/base/err.h"
#include "proto/base/limits.h"
#include "proto/base/loop.h"
#include "supervisor/node/lane/link.h"

struct peers;
struct uvloop;

struct tls_identity;

struct peers_member {
    uint64_t node;
    const char *name;
    const char *address; /* "tcp://127.0.0.1:7420", "ipc:///path" or "uv://127.0.0.1:7420". */
};

struct peers_options {
    struct uvloop *loop;   /* Events arrive here. Borrowed for the link's life. */
    struct link_sink sink; /* Called on the loop, from a later turn on. */
    uint64_t self;         /* NODE_ID_JOINS: not known yet, and none of the members. */
    const char *listen;
    const struct peers_member *members; /* The others; a member with self's id is skipped. */
    size_t members_count;               /* Up to NODES_MAX. */
    struct tls_identity *tls;           /* Of this node; NULL: in clear, on all nodes alike. */
    const char *cluster;                /* With tls: whose certificates count. */
    const char *name;                   /* Of this node, for the log. Borrowed. */
    uint64_t patience_ms;               /* With tls: until a handshake is begun anew; 0: STREAM_GREET_MS. */
};

struct peers_stats {
    uint64_t frames_sent, frames_received;
    uint64_t frames_dropped; /* Node unknown, or not connected. */
};

/* Listens, and starts to dial (does not wait). All strings are copied. The loop does not run yet.
 *
 * Errors, with a sentence in why; nothing stays open:
 *   SG_INVALID  an address is malformed, of an unknown kind, or to listen on and not ours.
 *   SG_EXISTS   the listen address is in use.
 *   SG_IO       anything else: no permission, no descriptors. */
MUST_USE enum sg_err peers_open(const struct peers_options *options, struct peers **out, char *why,
                                size_t why_size);
/* Connections to come get this certificate; those that stand go on. Any thread. */
void peers_identity(struct peers *p, struct tls_identity *tls);
/* Valid until peers_close(). */
struct link *peers_link(struct peers *p);
/* Any thread. */
struct peers_stats peers_stats(struct peers *p);
/* On the loop's thread, or when the loop no longer runs; only at the end of a
 * process or test. Frames that wait are dropped, no event comes afterwards. */
void peers_close(struct peers *p);

#endif
