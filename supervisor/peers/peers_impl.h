/* The inside of the link, shared by the files of this folder. */
#ifndef SUPERVISOR_PEERS_PEERS_IMPL_H
#define SUPERVISOR_PEERS_PEERS_IMPL_H

#include <pthread.h>
#include <stdatomic.h>

#include "supervisor/peers/peers.h"
#include "supervisor/peers/pipes.h"
#include "supervisor/net/stream.h"
#include "supervisor/net/tls.h"

#define ENVELOPE_SIZE 8 /* The sender's node id. */
#define PEERS_MESSAGE_SIZE_MAX_BYTES                                     \
    (ENVELOPE_SIZE + FRAME_SIZE_MAX_BYTES + FRAME_SIZE_MAX_BYTES / 256 + \
     4096) /* TLS adds 22 bytes to 16 KiB. */
#define REMOVED_COUNT 64
#define PEERS_GUESTS (PEER_STRANGERS_MAX + NODES_MAX)
#define PEERS_MEMBER_ADDRESS "node address"
#define PEERS_NO_MEMBER "the certificate names a node that is not a member of this cluster"
#define PEERS_OTHER_NODE \
    "a different node responds at this peer's address. Check the addresses under nodes in the node file"

/* What NNG's threads hand to the loop, in the order it happened. */
enum event_kind { EVENT_FRAME, EVENT_OUT_UP, EVENT_OUT_DOWN, EVENT_IN_DOWN };

struct peer_event {
    struct peer_event *next;
    enum event_kind kind;
    struct peers_peer *member; /* Not of a frame. */
    uint32_t pipe;             /* That a frame came over. */
    uint64_t from;             /* Who proved by its certificate to be at its other end; 0: nobody. */
    struct bytes frame;
};

struct peers_peer {
    struct peers *peers;
    uint64_t node;
    char name[NAME_SIZE_MAX + 1];
    char said[ADDRESS_SIZE_MAX + 1]; /* Where it is, as file or catalog say. The loop's. */
    struct pipes *out;               /* Its dialer on NNG. */
    _Atomic bool is_unresolved;      /* The log has said so since the last connection. */
    /* TLS of the connection that stands, and the order of what goes into it. Taken before
     * the link's own lock. */
    pthread_mutex_t seal;
    struct tls *tls;
    bool is_agreed; /* The other side has said that it takes us. */
    /* Under the lock. A pipe id of 0 is none. */
    bool is_open; /* Frames may leave: the connection stands, and under TLS both sides agree. */
    uint32_t out_pipe;
    uint32_t in_pipe; /* The last one that a frame proved to come from this node over. */
    /* The loop's. */
    bool out_stands, is_up;
    unsigned
        patience_s; /* Until its silence makes us resolve its name again; 0: that is done, or it never spoke. */
    uint32_t shaking; /* The connection whose handshake goes on, */
    uint64_t shaking_since_ms;
    /* On libuv; the loop's. */
    _Atomic bool is_uv;
    char address[ADDRESS_SIZE_MAX + 1];
    struct stream_rules rules;
    struct stream *stream; /* NULL: it is dialled soon. */
    struct stream_budget unsent;
    unsigned tries;
    uint64_t wait_ms; /* Until the next. */
    struct task dial, posted;
    /* Under the lock: what other threads sent, as the stream wants it. */
    struct bytes waiting;
    uint64_t waiting_count;
    bool is_posted;
};

/* On libuv: a connection that another node made, or somebody. */
struct peers_guest {
    struct peers *peers;
    struct stream *stream; /* NULL: free. */
    uint32_t pipe;
    uint64_t node; /* By its certificate; 0: nobody knows. */
    bool is_up;
};

struct peers {
    struct link link;
    struct uvloop *uv;
    struct loop *loop;
    struct link_sink sink;
    uint64_t self;
    struct pipes *in; /* NULL: it listens on libuv. */
    char cluster[NAME_SIZE_MAX + 1];
    struct tls_identity *identity;
    bool is_sealed;           /* Under TLS. */
    const char *name;         /* Of this node, for the log. */
    _Atomic uint64_t told_ms; /* That a session was refused. */
    struct peers_peer members[NODES_MAX];
    _Atomic size_t members_count; /* Only grows, on the loop. */
    struct task drain, watch, second;
    uint64_t patience_ms; /* With a handshake. */
    pthread_mutex_t lock; /* Of what follows and the members' part. */
    struct peer_event *head, *tail;
    size_t inbound_bytes;
    uint32_t removed[REMOVED_COUNT]; /* Incoming pipes that broke last: a frame may be read later. */
    size_t removed_next;
    bool scheduled, paused, closing;
    struct peers_stats stats;
    /* Listening on libuv; the loop's. */
    struct stream_port *port; /* NULL: on NNG. */
    struct stream_rules guest_rules;
    struct peers_guest guests[PEERS_GUESTS];
    uint32_t guests_count; /* So far. */
    size_t turn_bytes;     /* Looked at in this turn. */
    struct task turn_end, renew;
    bool is_renewing; /* Under the lock. */
    pthread_t thread; /* The loop's; known before a connection stands. */
};

void peers_lock(struct peers *p);
void peers_unlock(struct peers *p);
struct peers_peer *peers_member(struct peers *p, uint64_t node);
/* Under the lock. */
void peers_event(struct peers *p, struct peer_event event);
/* On the loop; takes the frame over. */
void peers_deliver(struct peers *p, struct peer_event *e);
/* For a session to begin; to be given back. */
struct tls_identity *peers_take_identity(struct peers *p);
/* "node/n2" is one of the members; NULL: none. */
struct peers_peer *peers_named(struct peers *p, const char *owner);

/* An incoming connection has ended. Under the lock. */
void peers_in_removed(struct peers *p, uint32_t pipe);
/* For the log: somebody who came is no node of ours; a node that we reached did not agree. */
void peers_refused(struct peers *p, const char *certificate, const char *why);
void peers_no_tls(const struct peers_peer *m, const char *why);
/* Log that the member's host name does not resolve, once until it is connected again. Any thread. */
void peers_unresolved(struct peers_peer *m, const char *why);

/* On libuv. false: the address is for NNG; out is it as the stream wants it. */
bool peers_uv_address(const char *text, char out[ADDRESS_SIZE_MAX + 1]);
MUST_USE enum sg_err peers_uv_listen(struct peers *p, const char *address, char *why, size_t why_size);
MUST_USE enum sg_err peers_uv_member(struct peers_peer *m, const char *address, char *why, size_t why_size);
/* Its address is another one from now on. */
void peers_uv_leave(struct peers_peer *m);
void peers_uv_pause(struct peers *p, bool is_paused);
/* frame is taken over. */
void peers_uv_send(struct peers_peer *m, struct bytes *frame);
void peers_uv_identity(struct peers *p);
void peers_uv_close(struct peers *p);

/* On NNG: what becomes of the connections that others made, and of the one to a member. */
struct pipes_rules peers_in_rules(struct peers *p);
struct pipes_rules peers_out_rules(struct peers_peer *m);
void peers_send(void *impl, uint64_t node, struct bytes *frame);
size_t peers_pending_bytes(void *impl, uint64_t node);

#endif
