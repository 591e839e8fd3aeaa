#include "supervisor/http/port.h"

#include <arpa/inet.h>
#include <netinet/in.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>

#include <microhttpd.h>

#include "proto/base/logger.h"
#include "proto/base/loop.h"
#include "proto/base/mem.h"
#include "supervisor/net/listen.h"
#include "supervisor/net/tls.h"
#include "supervisor/net/uv_loop.h"

#define WATCH_MS 1000
#define NEVER UINT64_MAX
#define CROWD 8 /* Connections that are taken above the limit, for one of them to make room. */

struct passage;

/* A connection. */
struct line {
    struct http_port *port;
    struct line *next, **at; /* Of the port's; or among those that are gone. */
    struct tls *tls;         /* NULL: in clear. */
    int fd;
    uint64_t number;
    struct passage *request; /* Whose head is here, and whose answer was not taken to its end; NULL: none. */
    uint64_t idle_ms;        /* Since when there is none. */
    uint64_t until_ms;       /* Then it is closed. */
    char host[INET6_ADDRSTRLEN];
};

/* The port's side of an exchange. */
struct passage {
    struct http_exchange x;
    struct line *line;
    struct MHD_Connection *connection;
    char *target;
    size_t size_max;        /* Of its body. */
    size_t held_bytes;      /* Of body or answer. */
    size_t discarded_bytes; /* Of a body that is refused. */
    bool is_begun;          /* head() was called, */
    bool is_asked;          /* and request(). */
    bool is_suspended;      /* It waits for us: libmicrohttpd leaves the connection alone. */
    bool is_answered;
    struct http_answer answer;
    bool is_stream; /* The answer is what comes, */
    size_t taken;   /* of which so much of answer.content went. */
};

struct http_port {
    struct http_port_options options;
    struct loop *loop;
    struct tls_identity *tls;
    struct MHD_Daemon *daemon;
    struct line *lines, *gone;
    size_t lines_count;
    uint64_t lines_begun;
    size_t held_bytes;
    struct task again, watch;
    uint64_t told_ms; /* That somebody was refused. */
};

/* --- Connections ------------------------------------------------------------------------------------- */

static void line_list(struct line **list, struct line *l)
{
    l->next = *list;
    l->at = list;
    if (l->next != NULL) {
        l->next->at = &l->next;
    }
    *list = l;
}

static void line_unlist(struct line *l)
{
    *l->at = l->next;
    if (l->next != NULL) {
        l->next->at = l->at;
    }
}

/* libmicrohttpd finds its end and tells of it. */
static void line_end(struct line *l)
{
    l->until_ms = NEVER;
    (void)shutdown(l->fd, SHUT_RDWR);
}

/* Without a loop, when all ends, time stands still. */
static uint64_t now_ms(const struct http_port *p)
{
    return p->loop == NULL ? 0 : loop_now_ms(p->loop);
}

static void line_wait(struct line *l, uint64_t ms)
{
    uint32_t patience_ms = l->port->options.patience_ms;
    l->until_ms = now_ms(l->port) + (patience_ms != 0 ? patience_ms : ms);
}

/* A crowd keeps nobody out, however often each of it asks, or begins to: first goes who asks nothing, then who lets us
 * wait for the rest of what he asks, or for taking his answer. The newest stand first, and it is about that one. */
static void make_room(struct http_port *p)
{
    struct line *idlest = NULL;
    struct line *slowest = NULL;
    for (struct line *l = p->lines->next; l != NULL; l = l->next) {
        struct line **most = l->request == NULL ? &idlest : &slowest;
        if (l->until_ms != NEVER && (*most == NULL || l->idle_ms <= (*most)->idle_ms)) {
            *most = l;
        }
    }
    line_end(idlest != NULL ? idlest : slowest != NULL ? slowest : p->lines);
}

static void on_watch(struct task *t)
{
    struct http_port *p = CONTAINER_OF(t, struct http_port, watch);
    uint64_t now = loop_now_ms(p->loop);
    for (struct line *l = p->lines; l != NULL; l = l->next) {
        if (l->until_ms <= now) {
            line_end(l);
        }
    }
    if (p->lines != NULL) {
        loop_after(p->loop, t, WATCH_MS);
    }
}

static void line_begin(struct http_port *p, struct MHD_Connection *c, void **context)
{
    const struct tls_rules rules = {.is_server = true, .cluster = p->options.cluster, .takes_nobody = true};
    const struct sockaddr *from = MHD_get_connection_info(c, MHD_CONNECTION_INFO_CLIENT_ADDRESS)->client_addr;
    struct line *l = mem_zalloc(1, sizeof *l);

    l->port = p;
    l->number = ++p->lines_begun;
    l->idle_ms = now_ms(p);
    l->fd = MHD_get_connection_info(c, MHD_CONNECTION_INFO_CONNECTION_FD)->connect_fd;
    (void)inet_ntop(from->sa_family,
                    from->sa_family == AF_INET6
                        ? (const void *)&((const struct sockaddr_in6 *)(const void *)from)->sin6_addr
                        : &((const struct sockaddr_in *)(const void *)from)->sin_addr,
                    l->host, sizeof l->host);
    if (p->tls != NULL) {
        l->tls = tls_lend(p->tls, &rules,
                          MHD_get_connection_info(c, MHD_CONNECTION_INFO_GNUTLS_SESSION)->tls_session);
    }
    line_wait(l, HTTP_HEAD_MS);
    line_list(&p->lines, l);
    *context = l;
    if (++p->lines_count > p->options.connections_max) {
        make_room(p);
    }
    if (!p->watch.armed) {
        loop_after(p->loop, &p->watch, WATCH_MS);
    }
}

/* Callers come and go; one that was not let in wants to know why. */
static void tell_refused(struct http_port *p, const struct line *l)
{
    const struct log_scope scope = {.node = p->options.name};
    uint64_t now = now_ms(p);
    if (l->tls != NULL && tls_why(l->tls)[0] != '\0' && (p->told_ms == 0 || now - p->told_ms >= 1000)) {
        p->told_ms = now;
        LOG(HTTP_REFUSED, &scope, "from=%s certificate=%s why=%s", LOG_TEXT(l->host),
            LOG_TEXT(tls_peer(l->tls)), LOG_TEXT(tls_why(l->tls)));
    }
}

static void on_line(void *impl, struct MHD_Connection *c, void **context,
                    enum MHD_ConnectionNotificationCode what)
{
    struct http_port *p = impl;
    struct line *l = *context;
    if (what == MHD_CONNECTION_NOTIFY_STARTED) {
        line_begin(p, c, context);
        return;
    }
    tell_refused(p, l);
    line_unlist(l);
    p->lines_count--;
    line_list(&p->gone, l); /* Its TLS session may still be there: lines_free(). */
}

static void lines_free(struct http_port *p)
{
    while (p->gone != NULL) {
        struct line *l = p->gone;
        line_unlist(l);
        tls_free(l->tls);
        mem_free(l);
    }
}

/* --- Requests ------------------------------------------------------------------------------------------ */

/* The first line of a request is here. What it returns is given to all later calls for it. */
static void *on_target(void *impl, const char *target, struct MHD_Connection *c)
{
    struct line *l = MHD_get_connection_info(c, MHD_CONNECTION_INFO_SOCKET_CONTEXT)->socket_context;
    struct passage *e = mem_zalloc(1, sizeof *e);
    size_t size = strlen(target) + 1;
    (void)impl;
    e->line = l;
    e->connection = c;
    e->target = mem_alloc(size);
    memcpy(e->target, target, size);
    line_wait(l, HTTP_HEAD_MS);
    return e;
}

/* What may still be held for callers; short answers always may. */
static size_t room(const struct http_port *p)
{
    return p->held_bytes < HTTP_HELD_MAX_BYTES ? HTTP_HELD_MAX_BYTES - p->held_bytes : 0;
}

/* So much, from here on. */
static void hold(struct passage *e, size_t bytes)
{
    struct http_port *p = e->line->port;
    p->held_bytes = p->held_bytes - e->held_bytes + bytes;
    e->held_bytes = bytes;
}

static void pass_over(struct passage *e, unsigned trouble)
{
    e->x.trouble = trouble;
    bytes_release(&e->x.body);
    hold(e, 0);
}

/* For so many more bytes of e. Who has most of those that we don't work on lets go of them. false: that is e itself. */
static bool make_space(struct passage *e, size_t bytes)
{
    const struct http_port *p = e->line->port;
    while (bytes > room(p)) {
        struct passage *most = e;
        for (struct line *l = p->lines; l != NULL; l = l->next) {
            struct passage *other = l->request;
            if (other != NULL && !other->is_suspended && other->held_bytes > most->held_bytes) {
                most = other;
            }
        }
        if (most == e) {
            return false;
        }
        if (most->is_answered) {
            hold(most, 0); /* libmicrohttpd frees it, as it finds the end. */
            line_end(most->line);
        } else {
            pass_over(most, MHD_HTTP_SERVICE_UNAVAILABLE);
        }
    }
    return true;
}

static void on_over(void *impl, struct MHD_Connection *c, void **context, enum MHD_RequestTerminationCode how)
{
    struct http_port *p = impl;
    struct passage *e = *context;
    (void)c;
    (void)how;
    if (e == NULL) {
        return;
    }
    if (e->is_begun) {
        p->options.over(p->options.impl, &e->x);
    }
    e->line->request = NULL;
    e->line->idle_ms = now_ms(p);
    line_wait(e->line, HTTP_IDLE_MS);
    hold(e, 0);
    bytes_release(&e->x.body);
    bytes_release(&e->answer.content);
    mem_free(e->target);
    mem_free(e);
    *context = NULL;
}

static void say(struct MHD_Response *r, const char *name, const char *value)
{
    mem_require(MHD_add_response_header(r, name, value) == MHD_YES);
}

/* Until we resume it. */
static void suspend(struct passage *e)
{
    e->is_suspended = true;
    e->line->until_ms = NEVER;
    MHD_suspend_connection(e->connection);
}

/* What has come of a stream since the last time. When there is nothing more, its owner may go on: libmicrohttpd leaves
 * the connection alone meanwhile, and it makes room for others as one that asks nothing. */
static ssize_t on_reader(void *arg, uint64_t at, char *out, size_t max)
{
    struct passage *e = arg;
    struct http_port *p = e->line->port;
    struct bytes *content = &e->answer.content;
    size_t n = content->n - e->taken < max ? content->n - e->taken : max;
    (void)at;
    if (n > 0) {
        memcpy(out, content->p + e->taken, n);
        e->taken += n;
        return (ssize_t)n;
    }
    bytes_clear(content);
    e->taken = 0;
    hold(e, 0);
    suspend(e);
    line_wait(e->line, HTTP_STREAM_MS);
    p->options.drained(p->options.impl, &e->x);
    return 0;
}

static struct MHD_Response *response_of(struct passage *e)
{
    struct bytes *content = &e->answer.content;
    if (e->is_stream) {
        return MHD_create_response_from_callback(MHD_SIZE_UNKNOWN, HTTP_STREAM_PIECE_BYTES, on_reader, e,
                                                 NULL);
    }
    struct MHD_Response *r =
        MHD_create_response_from_buffer_with_free_callback(content->n, content->p, mem_free);
    *content = BYTES_NONE; /* Its own from here on. */
    return r;
}

static enum MHD_Result give(struct passage *e)
{
    struct http_answer *a = &e->answer;
    char seconds[16];
    struct MHD_Response *r = response_of(e);
    mem_require(r != NULL);
    say(r, MHD_HTTP_HEADER_CONTENT_TYPE, a->type);
    say(r, MHD_HTTP_HEADER_CACHE_CONTROL, "no-store");
    say(r, "X-Content-Type-Options", "nosniff");
    if (a->retry_after_s != 0) {
        (void)snprintf(seconds, sizeof seconds, "%u", a->retry_after_s);
        say(r, MHD_HTTP_HEADER_RETRY_AFTER, seconds);
    }
    for (const char *const *h = a->headers; h != NULL && *h != NULL; h += 2) {
        say(r, h[0], h[1]);
    }
    if (a->status == MHD_HTTP_UNAUTHORIZED) {
        say(r, MHD_HTTP_HEADER_WWW_AUTHENTICATE, "Bearer realm=\"shardgate\"");
    }
    line_wait(e->line, HTTP_TAKE_MS);
    enum MHD_Result taken = MHD_queue_response(e->connection, a->status, r);
    MHD_destroy_response(r);
    return taken;
}

static void resume(struct passage *e)
{
    struct http_port *p = e->line->port;
    e->is_suspended = false;
    MHD_resume_connection(e->connection);
    loop_after(p->loop, &p->again, 0); /* It goes on when it is run. */
}

/* Behind an answer that comes before a body the connection ends: the others wait for their turn. */
static enum MHD_Result go_on(struct passage *e)
{
    return e->is_answered && e->x.has_body ? give(e) : MHD_YES;
}

/* Its head is here. */
static enum MHD_Result begin(struct passage *e, const char *method)
{
    struct http_port *p = e->line->port;
    const char *length = http_header(&e->x, MHD_HTTP_HEADER_CONTENT_LENGTH);

    e->is_begun = true;
    e->line->request = e;
    e->x.method = strcmp(method, MHD_HTTP_METHOD_HEAD) == 0 ? MHD_HTTP_METHOD_GET : method;
    e->x.target = e->target;
    e->x.who = e->line->tls != NULL ? tls_peer(e->line->tls) : "";
    e->x.from = e->line->host;
    e->x.line = e->line->number;
    e->x.size_bytes = length == NULL ? 0 : strtoull(length, NULL, 10); /* libmicrohttpd has judged it. */
    e->x.has_body = e->x.size_bytes > 0 || http_header(&e->x, MHD_HTTP_HEADER_TRANSFER_ENCODING) != NULL;
    line_wait(e->line, HTTP_BODY_MS);
    e->size_max = p->options.head(p->options.impl, &e->x);
    if (e->x.waits) {
        CHECK(!e->is_answered);
        suspend(e);
        return MHD_YES;
    }
    return go_on(e);
}

/* A piece of its body. What nobody will read is passed over. */
static void take(struct passage *e, const char *data, size_t size)
{
    if (e->x.trouble == 0 && size > e->size_max - e->x.body.n) {
        pass_over(e, MHD_HTTP_CONTENT_TOO_LARGE);
    } else if (e->x.trouble == 0 && !make_space(e, size)) {
        pass_over(e, MHD_HTTP_SERVICE_UNAVAILABLE);
    }
    if (e->x.trouble == 0) {
        bytes_append(&e->x.body, data, size);
        hold(e, e->x.body.n);
    }
}

static enum MHD_Result on_request(void *impl, struct MHD_Connection *c, const char *path, const char *method,
                                  const char *version, const char *data, size_t *size, void **context)
{
    struct http_port *p = impl;
    struct passage *e = *context;
    (void)c;
    (void)path;
    (void)version;
    if (!e->is_begun) {
        return begin(e, method);
    }
    if (e->x.waits) { /* No more: libmicrohttpd calls as it did the first time. */
        e->x.waits = false;
        line_wait(e->line, HTTP_BODY_MS);
        return go_on(e);
    }
    if (*size > 0) {
        take(e, data, *size);
        /* libmicrohttpd cannot answer before a body ends, and this one may never end. */
        e->discarded_bytes += e->x.trouble != 0 ? *size : 0;
        *size = 0;
        return e->discarded_bytes <= HTTP_DISCARD_MAX_BYTES ? MHD_YES : MHD_NO;
    }
    if (!e->is_answered) {
        CHECK(!e->is_asked);
        e->is_asked = true;
        e->line->until_ms = NEVER;
        p->options.request(p->options.impl, &e->x);
    }
    if (!e->is_answered) {
        suspend(e);
        return MHD_YES;
    }
    return give(e);
}

const char *http_header(const struct http_exchange *x, const char *name)
{
    const struct passage *e = CONTAINER_OF((uintptr_t)x, struct passage, x);
    return MHD_lookup_connection_value(e->connection, MHD_HEADER_KIND, name);
}

void http_go_on(struct http_exchange *x)
{
    resume(CONTAINER_OF(x, struct passage, x));
}

void http_answer(struct http_exchange *x, struct http_answer *a)
{
    struct passage *e = CONTAINER_OF(x, struct passage, x);
    CHECK(!e->is_answered);
    e->is_answered = true;
    e->answer = *a;
    a->content = BYTES_NONE;
    bytes_release(&e->x.body);
    hold(e, 0);
    if (e->answer.content.n > CLIENT_ANSWER_SMALL_BYTES && !make_space(e, e->answer.content.n)) {
        http_answer_lose(&e->answer);
    }
    hold(e, e->answer.content.n);
    if (e->is_suspended) {
        resume(e);
    }
}

void http_stream(struct http_exchange *x, const char *type)
{
    struct http_answer a = {.status = MHD_HTTP_OK, .type = type};
    CONTAINER_OF(x, struct passage, x)->is_stream = true;
    http_answer(x, &a);
}

void http_stream_put(struct http_exchange *x, struct bytes *more)
{
    struct passage *e = CONTAINER_OF(x, struct passage, x);
    CHECK(e->is_stream);
    CHECK(e->is_suspended);
    bytes_release(&e->answer.content);
    e->answer.content = *more;
    *more = BYTES_NONE;
    hold(e, e->answer.content.n);
    line_wait(e->line, HTTP_TAKE_MS);
    resume(e);
}

bool http_stream_is_over(const struct http_exchange *x)
{
    const struct passage *e = CONTAINER_OF((uintptr_t)x, struct passage, x);
    return e->line->until_ms == NEVER; /* While libmicrohttpd leaves it alone, it does not look. */
}

/* --- Life ------------------------------------------------------------------------------------------------ */

/* Something came, can go on, or was answered. */
static void serve(struct http_port *p)
{
    MHD_UNSIGNED_LONG_LONG wait_ms = 0;
    (void)MHD_run(p->daemon);
    bool has_room_again = p->gone != NULL; /* It was full, perhaps: it listens again when it is run. */
    lines_free(p);
    if (has_room_again || MHD_get_timeout(p->daemon, &wait_ms) == MHD_YES) {
        loop_after(p->loop, &p->again, wait_ms);
    }
}

static void on_readable(void *impl)
{
    serve(impl);
}

static void on_again(struct task *t)
{
    serve(CONTAINER_OF(t, struct http_port, again));
}

/* libmicrohttpd wants to be told of a certificate. Ours are shown by tls_lend(), so that nobody asks. */
static int no_certificate(void)
{
    return -1;
}

static bool daemon_start(struct http_port *p, int fd)
{
    unsigned flags = MHD_USE_EPOLL | MHD_ALLOW_SUSPEND_RESUME | (p->tls != NULL ? MHD_USE_TLS : 0u);
    const struct MHD_OptionItem tls[] = {
        {MHD_OPTION_HTTPS_CERT_CALLBACK2, 0, (void *)(uintptr_t)no_certificate}, {MHD_OPTION_END, 0, NULL}};
    const struct MHD_OptionItem clear[] = {{MHD_OPTION_END, 0, NULL}};

    p->daemon = MHD_start_daemon(flags, 0, NULL, NULL, on_request, p, MHD_OPTION_LISTEN_SOCKET, fd,
                                 MHD_OPTION_CONNECTION_LIMIT, (unsigned)(p->options.connections_max + CROWD),
                                 MHD_OPTION_CONNECTION_MEMORY_LIMIT, (size_t)HTTP_HEAD_MAX_BYTES,
                                 MHD_OPTION_URI_LOG_CALLBACK, on_target, p, MHD_OPTION_NOTIFY_COMPLETED,
                                 on_over, p, MHD_OPTION_NOTIFY_CONNECTION, on_line, p, MHD_OPTION_ARRAY,
                                 p->tls != NULL ? tls : clear, MHD_OPTION_END);
    return p->daemon != NULL;
}

enum sg_err http_port_open(const struct http_port_options *options, struct http_port **out, char *why,
                           size_t why_size)
{
    int fd = -1;
    enum sg_err err = listen_tcp(options->address, &fd, why, why_size);
    if (err != SG_OK) {
        return err;
    }
    struct http_port *p = mem_zalloc(1, sizeof *p);
    p->options = *options;
    p->loop = uvloop_seam(options->loop);
    p->tls = options->tls != NULL ? tls_identity_ref(options->tls) : NULL;
    p->again.run = on_again;
    p->watch.run = on_watch;
    if (!daemon_start(p, fd)) { /* It may have closed fd. */
        (void)snprintf(why, why_size,
                       "%s: cannot start libmicrohttpd. Check that it is built with epoll and TLS",
                       options->address);
        tls_identity_unref(p->tls);
        mem_free(p);
        return SG_IO;
    }
    uvloop_on_readable(options->loop, MHD_get_daemon_info(p->daemon, MHD_DAEMON_INFO_EPOLL_FD)->epoll_fd,
                       on_readable, p);
    loop_after(p->loop, &p->again, 0); /* It looks at its socket from its first run on. */
    *out = p;
    return SG_OK;
}

void http_port_identity(struct http_port *p, struct tls_identity *tls)
{
    tls_identity_unref(p->tls);
    p->tls = tls_identity_ref(tls);
}

void http_port_close(struct http_port *p)
{
    p->loop = NULL;
    for (struct line *l = p->lines; l != NULL; l = l->next) {
        if (l->request != NULL && l->request->is_suspended) {
            MHD_resume_connection(l->request->connection); /* Else it does not stop. */
        }
    }
    MHD_stop_daemon(p->daemon);
    lines_free(p);
    tls_identity_unref(p->tls);
    mem_free(p);
}
