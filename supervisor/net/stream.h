/* Messages over TCP or a local socket, in clear or under TLS, on a libuv loop.
 *
 * On the wire it is what NNG's and nanomsg's REQ and REP sockets speak (the "SP" mapping;
 * docs/design/raft.md), so programs may use those libraries. After TLS, if there is any, both sides
 * greet at once; then each message has its length in front of it.
 *
 * What is sent in one turn of the loop leaves together, and one read may bring many
 * messages. A side that stops half-way is not waited for: there is a limit to how long a
 * greeting, a message, or taking what was sent may last, and nothing more is read from a
 * side that does not take its answers.
 *
 * Everything here belongs to the loop's thread. */
#ifndef SUPERVISOR_NET_STREAM_H
#define SUPERVISOR_NET_STREAM_H

#include <stdatomic.h>

#include "proto/base/bytes.h"
#include "proto/base/err.h"
#include "proto/base/limits.h"
#include "supervisor/net/tls.h"

struct uvloop;
struct stream;
struct stream_port;

#define STREAM_WHY_SIZE (TLS_WHY_SIZE + ADDRESS_SIZE_MAX + 16)

/* Of many streams at once: what half-received messages may hold together, or what waits to be sent. */
struct stream_budget {
    _Atomic size_t used_bytes; /* To be read on any thread. */
    size_t max_bytes;
};

/* What both ends of a kind of stream have in common. Borrowed for the life of the streams. */
struct stream_rules {
    uint16_t protocol, peer; /* What we and what the other side must say to be: STREAM_REQ, ... */
    size_t message_size_max_bytes;
    uint32_t idle_ms;             /* Without a message either way; 0: for ever. */
    uint32_t patience_ms;         /* In place of each STREAM_..._MS, for tests; 0: those. */
    struct stream_budget *budget; /* Who takes half-received messages over it is closed. NULL: none. */
    struct stream_budget *unsent; /* Counts what waits to be sent; the owner looks at it. NULL: nobody. */
    struct tls_rules tls;         /* With an identity. */
    /* Greeted: messages may be sent. */
    void (*up)(struct stream *s);
    /* Borrowed for this call, which may close the stream. */
    void (*message)(struct stream *s, struct span message);
    /* The last call; s is gone afterwards. why is a sentence, "" when stream_close() had none. */
    void (*down)(struct stream *s, const char *why);
};
#define STREAM_REQ 0x30
#define STREAM_REP 0x31

/* Could one connect to this address? "tcp://host:port" with a port from 1 to 65535, a host of
 * IPv6 in brackets; "ipc:///path". SG_INVALID otherwise: why begins with what. */
MUST_USE enum sg_err stream_address_check(const char *what, const char *address, char *why, size_t why_size);

/* Connects and does not wait: up() or down() come later. identity NULL: in clear; a local
 * socket always is. A name may have several addresses: try chooses one of them in turn.
 * rules as above; owner is the caller's. The address must have passed stream_address_check(). */
struct stream *stream_connect(struct uvloop *u, const char *address, unsigned try,
                              const struct stream_rules *rules, struct tls_identity *identity, void *owner);
/* Listens where listen_resolve() says, and blocks while a name is resolved. accepted() gives each new stream its
 * owner before anything else is called for it; NULL: it is closed at once.
 *   SG_INVALID  malformed, or not an address of this machine
 *   SG_EXISTS   in use
 *   SG_IO       anything else; why is a sentence. */
MUST_USE enum sg_err stream_listen(struct uvloop *u, const char *address, const struct stream_rules *rules,
                                   struct tls_identity *identity,
                                   void *(*accepted)(void *impl, struct stream *s), void *impl,
                                   struct stream_port **out, char *why, size_t why_size);
/* For connections to come. */
void stream_port_identity(struct stream_port *p, struct tls_identity *identity);
/* Streams that it accepted go on. The loop need not run any more. */
void stream_port_close(struct stream_port *p);

void *stream_owner(const struct stream *s);
/* Who the other side has proved to be: "user/alice", "node/n2" by its certificate, "uid/1000"
 * over a local socket, "" for anybody. From up() on. */
const char *stream_peer(const struct stream *s);
/* Return true if the stream ended because its host name did not resolve. Call it in down(). */
bool stream_is_unresolved(const struct stream *s);
/* Did it end because one side speaks TLS and the other in clear? Another try would, too. In down(). */
bool stream_is_foreign(const struct stream *s);
/* Under TLS somebody without a certificate is a stranger: his messages are short and he has
 * STREAM_GREET_MS, until stream_admit(). */
bool stream_is_strange(const struct stream *s);
/* He has proved to be somebody by a message: from here on stream_peer() says peer (copied). */
void stream_admit(struct stream *s, const char *peer);
/* Its address, without a port; "" over a local socket. */
const char *stream_host(const struct stream *s);
/* What waits here until the other side takes it. */
size_t stream_unsent_bytes(const struct stream *s);
/* Nothing more is read, until it is said otherwise: the other side has to wait. */
void stream_pause(struct stream *s, bool is_paused);
/* One message of both parts, copied. Nothing happens before up() or after stream_close(). */
void stream_send(struct stream *s, struct span head, struct span body);
/* The same in two steps: any thread may write messages into a buffer, and the loop sends all
 * of it. is_local: the stream goes to a local socket. */
void stream_write_message(bool is_local, struct span head, struct span body, struct bytes *out);
void stream_send_messages(struct stream *s, struct span messages);
/* down() comes in a later turn with this reason, which is copied; nothing else comes. */
void stream_close(struct stream *s, const char *why);
/* The same without down(): s is gone for the caller. The loop need not run any more. */
void stream_drop(struct stream *s);

#endif
