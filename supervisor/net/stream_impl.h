/* A stream's inside, for the two files that make it: stream.c (what goes through it) and
 * stream_ends.c (how it begins). */
#ifndef SUPERVISOR_NET_STREAM_IMPL_H
#define SUPERVISOR_NET_STREAM_IMPL_H

#include <netinet/in.h>
#include <uv.h>

#include "proto/base/loop.h"
#include "supervisor/net/lookup.h"
#include "supervisor/net/stream.h"
#include "supervisor/net/uv_loop.h"

union uv_any {
    uv_handle_t handle;
    uv_stream_t stream;
    uv_tcp_t tcp;
    uv_pipe_t pipe;
};

enum stream_phase { DIALLING, SHAKING, GREETING, UP, CLOSING };

struct stream {
    const struct stream_rules *rules; /* NULL: dropped. */
    void *owner;
    struct uvloop *u;
    union uv_any uv;
    uv_connect_t connect;
    uv_write_t write;
    struct lookup *lookup; /* Until a client has resolved its host name. Freed when the stream closes. */
    struct lookup_result found;
    struct task dial; /* Posted when the lookup ends; then the timeout for connecting. */
    enum stream_phase phase;
    bool is_local, is_reading, is_paused, is_writing, is_strange;
    bool has_heard;       /* Something came. */
    bool is_foreign;      /* It was TLS, and we speak in clear, or the reverse. */
    struct tls *tls;      /* NULL: in clear. */
    struct bytes in;      /* Clear text that is no whole message yet. */
    size_t held_bytes;    /* Of it, in the budget. */
    struct bytes out;     /* Clear text to be put under TLS, */
    size_t sealed_bytes;  /* of which so much is. */
    struct bytes raw;     /* For the socket, next. */
    struct bytes writing; /* To the socket, */
    size_t written_bytes; /* so far, */
    size_t piece_bytes;   /* and with libuv, while is_writing. */
    size_t unsent_bytes;  /* Of these three, in the budget. */
    struct task flush, watch;
    uint64_t began_ms, message_ms, taken_ms, used_ms; /* See watch_run(). */
    uint64_t watch_ms;                                /* When watch rings. */
    size_t untaken_bytes;
    char peer[CALLER_SIZE];
    char host[INET6_ADDRSTRLEN];
    char why[STREAM_WHY_SIZE];
};

struct stream *stream_new(struct uvloop *u, bool is_local, const struct stream_rules *rules,
                          struct tls_identity *identity, bool is_server);
/* It is connected: who is there, as the system says, and from where. */
void stream_name(struct stream *s);
/* Shake hands, greet, read. */
void stream_begin(struct stream *s);
/* stream_close() with what libuv says. */
void stream_close_uv(struct stream *s, const char *what, int rc);

#endif
