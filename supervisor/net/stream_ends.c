#include "supervisor/net/stream_impl.h"

#include <errno.h>
#include <netinet/tcp.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#include "proto/base/check.h"
#include "proto/base/mem.h"
#include "supervisor/net/listen.h"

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
            stream_close(s, "no thread can be started to resolve the host name");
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
        (void)snprintf(why, why_size, "%s: in use: does another process listen there?", address);
        return SG_EXISTS;
    }
    (void)snprintf(why, why_size,
                   "%s: %s (write it as tcp://ADDRESS:PORT or ipc:///PATH, with an address of this machine)",
                   address, uv_strerror(rc));
    return rc == UV_EINVAL || rc == UV_EADDRNOTAVAIL ? SG_INVALID : SG_IO;
}

enum sg_err stream_address_check(const char *what, const char *address, char *why, size_t why_size)
{
    struct net_address a;
    if (net_address_parse(address, &a) && strcmp(a.host, NET_HOST_ANY) != 0) {
        return SG_OK;
    }
    (void)snprintf(why, why_size, "%s %s: write it as tcp://HOST:PORT or ipc:///PATH", what, address);
    return SG_INVALID;
}
