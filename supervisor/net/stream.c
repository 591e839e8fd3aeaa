#define _GNU_SOURCE /* struct ucred */
#include "supervisor/net/stream.h"

#include <errno.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <uv.h>

#include "proto/base/check.h"
#include "proto/base/loop.h"
#include "proto/base/mem.h"
#include "supervisor/net/listen.h"
#include "supervisor/net/lookup.h"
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

#define GREETING_SIZE 8
#define LOCAL_MARK 1 /* In front of a message's length on a local socket. */
#define WATCH_MS 1000
#define BUFFER_KEPT_BYTES (256u << 10) /* Of a buffer that is empty. */

static struct loop *loop_of(const struct stream *s)
{
    return uvloop_seam(s->u);
}

/* --- The end -------------------------------------------------------------------------------- */

static void on_closed(uv_handle_t *handle)
{
    struct stream *s = handle->data;
    if (s->rules != NULL) {
        s->rules->down(s, s->why);
    }
    tls_free(s->tls);
    bytes_release(&s->in);
    bytes_release(&s->out);
    bytes_release(&s->raw);
    bytes_release(&s->writing);
    mem_free(s);
}

/* The bytes that are no whole message count for all streams together. */
static void hold(struct stream *s)
{
    struct stream_budget *b = s->rules->budget;
    if (b != NULL) {
        b->used_bytes = b->used_bytes - s->held_bytes + s->in.n;
    }
    s->held_bytes = s->in.n;
}

static size_t unsent(const struct stream *s)
{
    return s->out.n - s->sealed_bytes + s->raw.n + s->writing.n - s->written_bytes;
}

/* So does what waits for the other side, until nobody waits for that any more. */
static void weigh(struct stream *s)
{
    struct stream_budget *b = s->rules->unsent;
    size_t size = s->phase == CLOSING ? 0 : unsent(s);
    if (b != NULL) {
        b->used_bytes = b->used_bytes - s->unsent_bytes + size;
    }
    s->unsent_bytes = size;
}

void stream_close(struct stream *s, const char *why)
{
    if (s->phase == CLOSING) {
        return;
    }
    bytes_clear(&s->in);
    hold(s);
    s->phase = CLOSING;
    weigh(s);
    (void)snprintf(s->why, sizeof s->why, "%s", why);
    loop_cancel(loop_of(s), &s->flush);
    loop_cancel(loop_of(s), &s->watch);
    lookup_free(s->lookup); /* First, so that it posts nothing behind the next line. */
    loop_cancel(loop_of(s), &s->dial);
    uv_close(&s->uv.handle, on_closed);
}

void stream_drop(struct stream *s)
{
    stream_close(s, "");
    s->rules = NULL;
}

/* stream_close() with what libuv says. */
static void stream_close_uv(struct stream *s, const char *what, int rc)
{
    char why[STREAM_WHY_SIZE];
    (void)snprintf(why, sizeof why, "%s%s", what,
                   rc == UV_EOF ? "the other side closed the connection" : uv_strerror(rc));
    stream_close(s, why);
}

/* --- Out ------------------------------------------------------------------------------------- */

static void on_read(uv_stream_t *handle, ssize_t n, const uv_buf_t *buffer);
static void read_buffer(uv_handle_t *handle, size_t size, uv_buf_t *buffer);

/* A side that asks and does not take its answers is not read from. */
static void steer(struct stream *s)
{
    bool wanted =
        s->phase > DIALLING && s->phase < CLOSING && unsent(s) <= STREAM_UNSENT_MAX_BYTES && !s->is_paused;
    if (wanted != s->is_reading && s->phase < CLOSING) {
        s->is_reading = wanted;
        int rc = wanted ? uv_read_start(&s->uv.stream, read_buffer, on_read) : uv_read_stop(&s->uv.stream);
        if (rc != 0) {
            stream_close_uv(s, "", rc);
        }
    }
}

void stream_pause(struct stream *s, bool is_paused)
{
    if (s->is_paused != is_paused && s->phase != CLOSING) {
        s->is_paused = is_paused;
        s->message_ms = loop_now_ms(loop_of(s)); /* What it has begun to say could not go on. */
        steer(s);
    }
}

static void watch_after(struct stream *s, uint64_t delay_ms)
{
    s->watch_ms = loop_now_ms(loop_of(s)) + delay_ms;
    loop_after(loop_of(s), &s->watch, delay_ms);
}

/* An idle stream is looked at when its time is over; one that waits for the other side soon. */
static void watch_soon(struct stream *s)
{
    uint64_t now_ms = loop_now_ms(loop_of(s));
    if ((!s->watch.armed || s->watch_ms > now_ms + WATCH_MS) && s->phase < CLOSING) {
        watch_after(s, WATCH_MS);
    }
}

static void buffer_empty(struct bytes *b)
{
    if (b->cap > BUFFER_KEPT_BYTES) {
        bytes_release(b);
    } else {
        bytes_clear(b);
    }
}

/* Some of writing went. The rest waits for another turn: others of this loop come in between. */
static void go_on(struct stream *s, size_t written)
{
    s->written_bytes += written;
    if (s->written_bytes == s->writing.n) {
        buffer_empty(&s->writing);
        s->written_bytes = 0;
    }
    weigh(s);
    if (unsent(s) > 0) {
        loop_after(loop_of(s), &s->flush, 0);
    }
}

static void on_written(uv_write_t *request, int status)
{
    struct stream *s = request->data;
    uvloop_enter(s->u);
    s->is_writing = false;
    if (s->phase == CLOSING) {
        return;
    }
    if (status != 0) {
        stream_close_uv(s, "", status);
        return;
    }
    go_on(s, s->piece_bytes);
    steer(s);
}

static size_t piece_of(size_t left)
{
    return left < STREAM_TURN_BYTES ? left : STREAM_TURN_BYTES;
}

static void seal(struct stream *s)
{
    size_t piece = piece_of(s->out.n - s->sealed_bytes);
    tls_give(s->tls, span_of(s->out.p + s->sealed_bytes, piece), &s->raw);
    s->sealed_bytes += piece;
    size_t left = s->out.n - s->sealed_bytes;
    if (left == 0) {
        buffer_empty(&s->out);
        s->sealed_bytes = 0;
    } else if (left <= s->sealed_bytes) { /* What is added all the time must not let it grow for ever. */
        memcpy(s->out.p, s->out.p + s->sealed_bytes, left);
        s->out.n = left;
        s->sealed_bytes = 0;
    }
}

/* All that this turn has for the other side, in one write, up to STREAM_TURN_BYTES. */
static void flush(struct stream *s)
{
    if (s->phase == CLOSING || s->is_writing) {
        return;
    }
    if (s->writing.n == 0) {
        if (s->out.n > 0) {
            seal(s);
        }
        struct bytes empty = s->writing;
        s->writing = s->raw;
        s->raw = empty;
    }
    if (s->writing.n == 0) {
        return;
    }
    size_t size = piece_of(s->writing.n - s->written_bytes);
    uv_buf_t piece = uv_buf_init((char *)s->writing.p + s->written_bytes, (unsigned)size);
    int n = uv_try_write(&s->uv.stream, &piece, 1);
    if (n < 0 && n != UV_EAGAIN) {
        stream_close_uv(s, "", n);
        return;
    }
    size_t done = n > 0 ? (size_t)n : 0;
    if (done == size) {
        go_on(s, done);
        steer(s);
        return;
    }
    s->written_bytes += done;
    s->piece_bytes = size - done;
    piece = uv_buf_init(piece.base + done, (unsigned)s->piece_bytes);
    s->write.data = s;
    s->is_writing = true;
    s->taken_ms = loop_now_ms(loop_of(s));
    s->untaken_bytes = s->piece_bytes;
    int rc = uv_write(&s->write, &s->uv.stream, &piece, 1, on_written);
    if (rc != 0) {
        s->is_writing = false;
        stream_close_uv(s, "", rc);
        return;
    }
    weigh(s);
    watch_soon(s);
    steer(s);
}

static void flush_run(struct task *task)
{
    flush(CONTAINER_OF(task, struct stream, flush));
}

static struct bytes *way_out(struct stream *s)
{
    return s->tls != NULL ? &s->out : &s->raw;
}

void stream_write_message(bool is_local, struct span head, struct span body, struct bytes *out)
{
    uint8_t *at = bytes_extend(out, (is_local ? 1u : 0u) + 8);
    if (is_local) {
        *at++ = LOCAL_MARK;
    }
    be64_put(at, head.n + body.n);
    bytes_append_span(out, head);
    bytes_append_span(out, body);
}

static void sending(struct stream *s)
{
    s->used_ms = loop_now_ms(loop_of(s));
    weigh(s);
    loop_defer(loop_of(s), &s->flush);
}

void stream_send(struct stream *s, struct span head, struct span body)
{
    if (s->phase == UP) {
        stream_write_message(s->is_local, head, body, way_out(s));
        sending(s);
    }
}

void stream_send_messages(struct stream *s, struct span messages)
{
    if (s->phase == UP) {
        bytes_append_span(way_out(s), messages);
        sending(s);
    }
}

/* --- In ---------------------------------------------------------------------------------------- */

static void greet(struct stream *s)
{
    uint8_t hello[GREETING_SIZE] = {0, 'S', 'P', 0, 0, 0, 0, 0};
    be16_put(hello + 4, s->rules->protocol);
    s->phase = GREETING;
    bytes_append(way_out(s), hello, sizeof hello);
    loop_defer(loop_of(s), &s->flush);
}

/* Its first byte tells how the other side speaks: records of TLS begin with their kind, a greeting with 0. Who waits for
 * more of them waits for ever: TLS for the rest of a record, and a greeting for one that an alert is too short for. */
static bool is_understood(struct stream *s, uint8_t first)
{
    static const uint8_t alert[] = {21, 3, 3, 0, 2, 2, 10}; /* Fatal: an unexpected message. */
    bool is_tls = first >= 20 && first <= 23;
    s->is_foreign = !s->has_heard && !s->is_local && (s->tls != NULL ? first == 0 : is_tls);
    s->has_heard = true;
    if (s->is_foreign && s->tls != NULL) {
        bytes_append(&s->raw, alert, sizeof alert); /* So that it knows, too. */
        flush(s);
    }
    if (s->is_foreign) {
        stream_close(s, s->tls != NULL ? "the other side does not use TLS, but this side does"
                                       : "the other side uses TLS, but this side does not");
    }
    return !s->is_foreign;
}

static bool take_greeting(struct stream *s, struct span data)
{
    static const uint8_t sp[4] = {0, 'S', 'P', 0};
    if (memcmp(data.p, sp, sizeof sp) != 0) {
        stream_close(s, "the other side uses a different protocol. Check the port and TLS settings");
    } else if (be16_get(data.p + 4) != s->rules->peer) {
        stream_close(s, "the other side is the wrong kind of Shardgate port. Nodes must connect to the peer "
                        "port, and clients to the client port");
    } else {
        s->phase = UP;
        s->rules->up(s);
    }
    return s->phase == UP;
}

/* Whole messages out of data; returns how many bytes they were. */
static size_t take(struct stream *s, struct span data)
{
    size_t head = s->is_local ? 9 : 8;
    size_t at = 0;
    if (s->phase == GREETING && data.n >= GREETING_SIZE && take_greeting(s, data)) {
        at = GREETING_SIZE;
    }
    while (s->phase == UP && data.n - at >= head) {
        const uint8_t *p = data.p + at;
        uint64_t size = be64_get(p + head - 8);
        size_t most = s->is_strange ? STREAM_STRANGE_MAX_BYTES : s->rules->message_size_max_bytes;
        if ((s->is_local && p[0] != LOCAL_MARK) || size > most) {
            stream_close(
                s, "the other side sent an oversized or malformed message, so the connection was closed");
            break;
        }
        if (data.n - at - head < size) {
            break;
        }
        at += head + (size_t)size;
        s->message_ms = loop_now_ms(loop_of(s));
        s->used_ms = s->message_ms;
        s->rules->message(s, span_of(p + head, (size_t)size));
    }
    return at;
}

/* data is in s->in already, or comes straight from the socket. */
static void take_all(struct stream *s, struct span data)
{
    bool is_new = s->held_bytes == 0;
    size_t used = take(s, data);
    if (s->phase == CLOSING) {
        return;
    }
    if (data.p == s->in.p) {
        memmove(s->in.p, s->in.p + used, s->in.n - used);
        s->in.n -= used;
    } else {
        bytes_append(&s->in, data.p + used, data.n - used);
    }
    hold(s);
    if (s->in.n == 0) {
        buffer_empty(&s->in);
        return;
    }
    if (is_new) {
        s->message_ms = loop_now_ms(loop_of(s));
    }
    watch_soon(s);
    struct stream_budget *b = s->rules->budget;
    if (b != NULL && b->used_bytes > b->max_bytes) {
        stream_close(s, "too many requests are partially received, and the node's receive buffers are full. "
                        "Retry shortly");
    }
}

static void take_sealed(struct stream *s, struct span data)
{
    enum tls_state state = tls_take(s->tls, data, &s->in, &s->raw);
    if (state == TLS_UP && s->phase == SHAKING) {
        (void)snprintf(s->peer, sizeof s->peer, "%s", tls_peer(s->tls));
        s->is_strange = s->peer[0] == '\0';
        greet(s);
    }
    if (state != TLS_UP) {
        bytes_clear(&s->out); /* Answers that wait: nothing can be put under TLS any more. */
        s->sealed_bytes = 0;
    }
    if (s->raw.n > 0) {
        flush(s); /* An alert must leave before the end. */
    }
    if (s->phase != CLOSING && s->in.n > 0) {
        take_all(s, span_bytes(&s->in));
    }
    if (state == TLS_FAILED) {
        stream_close(s, tls_why(s->tls));
    } else if (state == TLS_ENDED) {
        stream_close_uv(s, "", UV_EOF);
    }
}

static void on_read(uv_stream_t *handle, ssize_t n, const uv_buf_t *buffer)
{
    struct stream *s = handle->data;
    uvloop_enter(s->u);
    if (n == UV_EOF && s->phase == GREETING && s->tls == NULL) {
        stream_close(s, "the other side closed the connection before the handshake. It may require TLS");
    } else if (n < 0) {
        stream_close_uv(s, "", (int)n);
    } else if (n > 0 && s->phase != CLOSING) {
        struct span data = span_of(buffer->base, (size_t)n);
        if (!is_understood(s, data.p[0])) {
            return;
        }
        if (s->tls != NULL) {
            take_sealed(s, data);
        } else if (s->in.n == 0) {
            take_all(s, data);
        } else {
            bytes_append_span(&s->in, data);
            take_all(s, span_bytes(&s->in));
        }
    }
}

/* on_read() comes with it before anything else is read. */
static void read_buffer(uv_handle_t *handle, size_t size, uv_buf_t *buffer)
{
    static _Thread_local char room[STREAM_READ_BYTES];
    (void)handle;
    (void)size;
    *buffer = uv_buf_init(room, sizeof room);
}

/* --- Time ---------------------------------------------------------------------------------------- */

static uint64_t patience(const struct stream *s, uint64_t ms)
{
    return s->rules->patience_ms != 0 ? s->rules->patience_ms : ms;
}

static void watch_run(struct task *task)
{
    struct stream *s = CONTAINER_OF(task, struct stream, watch);
    uint64_t now_ms = loop_now_ms(loop_of(s));
    size_t left = uv_stream_get_write_queue_size(&s->uv.stream);
    bool is_idle = s->phase == UP && s->in.n == 0 && unsent(s) == 0;

    if (left != s->untaken_bytes) {
        s->untaken_bytes = left;
        s->taken_ms = now_ms;
    }
    if (s->phase < UP && now_ms - s->began_ms >= patience(s, STREAM_GREET_MS)) {
        stream_close(s, s->lookup != NULL ? "the DNS server did not respond"
                        : s->phase == DIALLING
                            ? "connection timed out"
                            : "the other side accepted the connection but did not respond");
    } else if (s->is_strange && now_ms - s->began_ms >= patience(s, STREAM_GREET_MS)) {
        stream_close(s, "the other side did not authenticate in time");
    } else if (s->phase == UP && s->in.n > 0 && !s->is_paused &&
               now_ms - s->message_ms >= patience(s, STREAM_MESSAGE_MS)) {
        stream_close(s, "timed out waiting for the rest of a message");
    } else if (s->is_writing && now_ms - s->taken_ms >= patience(s, STREAM_TAKE_MS)) {
        stream_close(s, "the other side stopped reading, so the connection was closed");
    } else if (is_idle && s->rules->idle_ms > 0 && now_ms - s->used_ms >= s->rules->idle_ms) {
        stream_close(s, "the connection was idle for too long");
    } else if (!is_idle || s->is_strange) {
        watch_after(s, WATCH_MS);
    } else if (s->rules->idle_ms > 0) {
        watch_after(s, s->rules->idle_ms - (now_ms - s->used_ms));
    }
}

/* --- The beginning ------------------------------------------------------------------------------- */

static struct stream *stream_new(struct uvloop *u, bool is_local, const struct stream_rules *rules,
                                 struct tls_identity *identity, bool is_server)
{
    struct stream *s = mem_zalloc(1, sizeof *s);
    s->u = u;
    s->rules = rules;
    s->is_local = is_local;
    s->flush.run = flush_run;
    s->watch.run = watch_run;
    s->began_ms = loop_now_ms(uvloop_seam(u));
    s->used_ms = s->began_ms;
    if (identity != NULL && !is_local) {
        struct tls_rules tls = rules->tls;
        tls.is_server = is_server;
        s->tls = tls_new(identity, &tls);
    }
    CHECK((is_local ? uv_pipe_init(uvloop_uv(u), &s->uv.pipe, 0) : uv_tcp_init(uvloop_uv(u), &s->uv.tcp)) ==
          0);
    s->uv.handle.data = s;
    watch_soon(s);
    return s;
}

/* Over a local socket the system says who it is. */
static void name_local_peer(struct stream *s)
{
    struct ucred who;
    socklen_t size = sizeof who;
    uv_os_fd_t fd;
    if (uv_fileno(&s->uv.handle, &fd) == 0 && getsockopt(fd, SOL_SOCKET, SO_PEERCRED, &who, &size) == 0) {
        (void)snprintf(s->peer, sizeof s->peer, "uid/%u", (unsigned)who.uid);
    }
}

static void name_host(struct stream *s)
{
    struct sockaddr_storage address;
    int size = sizeof address;
    if (uv_tcp_getpeername(&s->uv.tcp, (struct sockaddr *)&address, &size) == 0) {
        (void)(address.ss_family == AF_INET6
                   ? uv_ip6_name((const struct sockaddr_in6 *)&address, s->host, sizeof s->host)
                   : uv_ip4_name((const struct sockaddr_in *)&address, s->host, sizeof s->host));
    }
}

/* It is connected: who is there, as the system says, and from where. */
static void stream_name(struct stream *s)
{
    if (s->is_local) {
        name_local_peer(s);
    } else {
        name_host(s);
    }
}

/* Shake hands, greet, read. */
static void stream_begin(struct stream *s)
{
    if (!s->is_local) {
        (void)uv_tcp_nodelay(&s->uv.tcp, 1);
    }
    if (s->tls != NULL) {
        s->phase = SHAKING;
        tls_begin(s->tls, &s->raw);
        loop_defer(loop_of(s), &s->flush);
    } else {
        greet(s);
    }
    steer(s);
}

void *stream_owner(const struct stream *s)
{
    return s->owner;
}

const char *stream_peer(const struct stream *s)
{
    return s->peer;
}

bool stream_is_unresolved(const struct stream *s)
{
    return s->lookup != NULL;
}

bool stream_is_foreign(const struct stream *s)
{
    return s->is_foreign;
}

bool stream_is_strange(const struct stream *s)
{
    return s->is_strange;
}

void stream_admit(struct stream *s, const char *peer)
{
    (void)snprintf(s->peer, sizeof s->peer, "%s", peer);
    s->is_strange = false;
}

size_t stream_unsent_bytes(const struct stream *s)
{
    return s->unsent_bytes;
}

const char *stream_host(const struct stream *s)
{
    return s->host;
}

#define IPC_MODE 0660 /* Of a socket in the file system, by no umask: the owner's group asks, too. */

struct stream_port {
    union uv_any uv;
    struct uvloop *u;
    const struct stream_rules *rules;
    struct tls_identity *identity;
    void *(*accepted)(void *impl, struct stream *s);
    void *impl;
    bool is_local;
};

/* --- Connecting ------------------------------------------------------------------------------------ */

/* A machine that vanishes resets no connection, and the kernel would retransmit to it for a quarter of an hour.
 * Its name may lead to another machine long before that. */
static void limit_retransmission(struct stream *s)
{
    const unsigned limit_ms = s->rules->patience_ms != 0 ? s->rules->patience_ms : STREAM_TAKE_MS;
    uv_os_fd_t fd;
    if (uv_fileno(&s->uv.handle, &fd) == 0) {
        (void)setsockopt(fd, IPPROTO_TCP, TCP_USER_TIMEOUT, &limit_ms, sizeof limit_ms);
    }
}

static void on_connect(uv_connect_t *request, int status)
{
    struct stream *s = request->data;
    uvloop_enter(s->u);
    if (s->phase == CLOSING) {
        return; /* libuv ends it when the handle closes. */
    }
    loop_cancel(uvloop_seam(s->u), &s->dial);
    if (status != 0) {
        stream_close_uv(s, "", status);
    } else {
        stream_name(s);
        stream_begin(s);
    }
}

static void dial(struct stream *s, const struct net_address *numeric)
{
    struct addrinfo *to = lookup_numeric(numeric);
    int rc = to == NULL ? UV_EAI_MEMORY : uv_tcp_connect(&s->connect, &s->uv.tcp, to->ai_addr, on_connect);
    if (to != NULL) {
        freeaddrinfo(to);
    }
    if (rc != 0) {
        stream_close_uv(s, "", rc);
    }
}

static void on_dial_timeout(struct task *task)
{
    stream_close_uv(CONTAINER_OF(task, struct stream, dial), "", UV_ETIMEDOUT);
}

static void on_resolved(struct task *task)
{
    struct stream *s = CONTAINER_OF(task, struct stream, dial);
    if (s->found.why[0] != '\0') {
        stream_close(s, s->found.why);
        return;
    }
    lookup_free(s->lookup);
    s->lookup = NULL;
    s->dial.run = on_dial_timeout;
    loop_after(uvloop_seam(s->u), &s->dial, s->found.connect_ms);
    dial(s, &s->found.address);
    if (s->phase != CLOSING) {
        limit_retransmission(s);
    }
}

/* On the lookup's thread. */
static void on_lookup(void *impl, const struct lookup_result *result)
{
    struct stream *s = impl;
    s->found = *result;
    loop_post(uvloop_seam(s->u), &s->dial);
}

struct stream *stream_connect(struct uvloop *u, const char *address, unsigned try,
                              const struct stream_rules *rules, struct tls_identity *identity, void *owner)
{
    struct net_address to;
    CHECK(net_address_parse(address, &to));
    struct stream *s = stream_new(u, to.is_local, rules, identity, false);
    s->owner = owner;
    s->connect.data = s;
    if (to.is_local) {
        uv_pipe_connect(&s->connect, &s->uv.pipe, to.host, on_connect);
    } else if (!lookup_is_needed(&to)) {
        dial(s, &to);
    } else {
        s->dial.run = on_resolved;
        s->lookup = lookup_start(&to, try, on_lookup, s);
        if (s->lookup == NULL) {
            stream_close(s, "cannot start a thread to resolve the host name. Check this machine's memory and "
                            "thread limits");
        }
    }
    return s;
}

/* --- Listening ------------------------------------------------------------------------------------- */

static void on_connection(uv_stream_t *handle, int status)
{
    struct stream_port *p = handle->data;
    uvloop_enter(p->u);
    if (status != 0) {
        return; /* It went before it was taken, or there is no descriptor: libuv goes on. */
    }
    struct stream *s = stream_new(p->u, p->is_local, p->rules, p->identity, true);
    int rc = uv_accept(handle, &s->uv.stream);
    if (rc == 0) {
        stream_name(s);
        s->owner = p->accepted(p->impl, s);
    }
    if (s->owner == NULL) {
        stream_drop(s);
        return;
    }
    stream_begin(s);
}

static int port_bind(struct stream_port *p, const struct net_address *at)
{
    if (p->is_local) {
        listen_remove_stale(at);
        int rc = uv_pipe_bind(&p->uv.pipe, at->host);
        return rc != 0 || chmod(at->host, IPC_MODE) == 0 ? rc : -errno;
    }
    struct addrinfo *found = lookup_numeric(at);
    if (found == NULL) {
        return UV_EINVAL;
    }
    int rc = uv_tcp_bind(&p->uv.tcp, found->ai_addr, 0);
    freeaddrinfo(found);
    return rc;
}

static void on_port_closed(uv_handle_t *handle)
{
    struct stream_port *p = handle->data;
    tls_identity_unref(p->identity);
    mem_free(p);
}

void stream_port_close(struct stream_port *p)
{
    uv_close(&p->uv.handle, on_port_closed);
}

void stream_port_identity(struct stream_port *p, struct tls_identity *identity)
{
    tls_identity_unref(p->identity);
    p->identity = tls_identity_ref(identity);
}

enum sg_err stream_listen(struct uvloop *u, const char *address, const struct stream_rules *rules,
                          struct tls_identity *identity, void *(*accepted)(void *impl, struct stream *s),
                          void *impl, struct stream_port **out, char *why, size_t why_size)
{
    struct net_address at;
    bool is_good = net_address_parse(address, &at);
    if (is_good && listen_resolve(&at, why, why_size) != SG_OK) {
        return SG_INVALID;
    }
    struct stream_port *p = mem_zalloc(1, sizeof *p);
    *p = (struct stream_port){
        .u = u, .rules = rules, .accepted = accepted, .impl = impl, .is_local = is_good && at.is_local};
    p->identity = identity != NULL ? tls_identity_ref(identity) : NULL;
    CHECK((p->is_local ? uv_pipe_init(uvloop_uv(u), &p->uv.pipe, 0)
                       : uv_tcp_init(uvloop_uv(u), &p->uv.tcp)) == 0);
    p->uv.handle.data = p;
    int rc = is_good ? port_bind(p, &at) : UV_EINVAL;
    rc = rc != 0 ? rc : uv_listen(&p->uv.stream, STREAM_BACKLOG, on_connection);
    if (rc == 0) {
        *out = p;
        return SG_OK;
    }
    stream_port_close(p);
    if (rc == UV_EADDRINUSE) {
        (void)snprintf(why, why_size,
                       "%s: the address is in use. Check whether another process listens there", address);
        return SG_EXISTS;
    }
    (void)snprintf(why, why_size,
                   "%s: %s (expected tcp://ADDRESS:PORT or ipc:///PATH, with an address of this machine)",
                   address, uv_strerror(rc));
    return rc == UV_EINVAL || rc == UV_EADDRNOTAVAIL ? SG_INVALID : SG_IO;
}

enum sg_err stream_address_check(const char *what, const char *address, char *why, size_t why_size)
{
    struct net_address a;
    if (net_address_parse(address, &a) && strcmp(a.host, NET_HOST_ANY) != 0) {
        return SG_OK;
    }
    (void)snprintf(why, why_size, "%s %s: expected tcp://HOST:PORT or ipc:///PATH", what, address);
    return SG_INVALID;
}
