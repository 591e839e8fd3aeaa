#include "supervisor/peers/peers_impl.h"

#include <pthread.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>

#include <nng/nng.h>

#include "proto/base/check.h"
#include "proto/base/logger.h"
#include "proto/base/mem.h"
#include "supervisor/base/net_err.h"
#include "supervisor/net/listen.h"
#include "supervisor/net/lookup.h"
#include "supervisor/net/uv_loop.h"

void peers_identity(struct peers *p, struct tls_identity *identity)
{
    peers_lock(p);
    struct tls_identity *old = p->identity;
    p->identity = tls_identity_ref(identity);
    peers_unlock(p);
    tls_identity_unref(old);
    peers_uv_identity(p);
}

/* --- To the loop ----------------------------------------------------------- */

/* The oldest event; NULL: there is none, and the next one wakes the loop. */
static struct peer_event *event_pop(struct peers *p)
{
    peers_lock(p);
    struct peer_event *e = p->head;
    if (e != NULL) {
        p->head = e->next;
        p->tail = p->head == NULL ? NULL : p->tail;
        p->inbound_bytes -= sizeof *e + e->frame.n;
    }
    p->scheduled = e != NULL;
    peers_unlock(p);
    return e;
}

/* So many bytes a turn: a node that sends what this one has missed of all its groups
 * must not keep them from their votes and heartbeats. */
static void on_drain(struct task *task)
{
    struct peers *p = CONTAINER_OF(task, struct peers, drain);
    size_t taken_bytes = 0;
    struct peer_event *e = NULL;
    while (taken_bytes < INBOUND_TURN_BYTES && (e = event_pop(p)) != NULL) {
        taken_bytes += sizeof *e + e->frame.n; /* The last one may take it further. */
        peers_deliver(p, e);
        mem_free(e);
    }
    peers_lock(p);
    bool resume = p->paused && p->inbound_bytes < INBOUND_QUEUE_MAX_BYTES;
    p->paused = p->paused && !resume;
    if (resume && p->in != NULL) {
        pipes_pause(p->in, false);
    }
    bool go_on = e != NULL && !p->closing;
    peers_unlock(p);
    if (go_on) {
        loop_post(p->loop, &p->drain);
    }
    if (resume && p->port != NULL) {
        peers_uv_pause(p, false);
    }
}

/* The other side may never answer a handshake: a connection on which none comes to an end is made anew. */
static void on_watch(struct task *task)
{
    struct peers *p = CONTAINER_OF(task, struct peers, watch);
    uint64_t now_ms = loop_now_ms(p->loop);
    for (size_t i = 0; i < p->members_count; i++) {
        struct peers_peer *m = &p->members[i];
        peers_lock(p);
        uint32_t pipe = m->is_open ? 0 : m->out_pipe;
        peers_unlock(p);
        if (pipe != m->shaking) {
            m->shaking = pipe;
            m->shaking_since_ms = now_ms;
        } else if (pipe != 0 && now_ms - m->shaking_since_ms >= p->patience_ms) {
            m->shaking = 0;
            pipes_close(m->out, pipe);
        }
    }
    loop_after(p->loop, &p->watch, p->patience_ms / 2);
}

static void redial_by_name(struct peers_peer *m)
{
    struct net_address at;
    if (!net_address_parse(m->is_uv ? m->address : m->said, &at) || !lookup_is_needed(&at)) {
        return;
    }
    peers_lock(m->peers);
    bool is_open = m->is_open;
    uint32_t pipe = m->out_pipe;
    peers_unlock(m->peers);
    if (is_open && m->is_uv) {
        stream_close(m->stream, "the other node stopped responding, so the connection was closed");
    } else if (is_open) {
        pipes_close(m->out, pipe);
    }
}

/* A machine that vanishes resets no connection. If its name leads to another machine by now, our connection to it
 * would stand for minutes and carry nothing. Ticks are counted instead of time, so that a stall of our own is not
 * taken for the other node's silence. */
static void on_second(struct task *task)
{
    struct peers *p = CONTAINER_OF(task, struct peers, second);
    for (struct peers_peer *m = p->members; m < p->members + p->members_count; m++) {
        if (m->patience_s > 0 && --m->patience_s == 0) {
            redial_by_name(m);
        }
    }
    loop_after(p->loop, &p->second, 1000);
}

/* --- Life ------------------------------------------------------------------ */

static enum sg_err listen_open(struct peers *p, const char *address, char *why, size_t why_size)
{
    const struct pipes_rules rules = peers_in_rules(p);
    if (strncmp(address, "ipc://", 6) == 0 && listen_path_is_taken(address + 6)) { /* NNG would remove it. */
        return net_err(NNG_EADDRINUSE, "peer address", address, why, why_size);
    }
    return pipes_listen(&rules, address, &p->in, why, why_size);
}

/* The next free one, which nobody sees before peers.members_count counts it. */
static struct peers_peer *member_make(struct peers *p, uint64_t node, const char *name)
{
    struct peers_peer *m = &p->members[atomic_load(&p->members_count)];
    m->peers = p;
    m->node = node;
    (void)snprintf(m->name, sizeof m->name, "%s", name);
    CHECK(pthread_mutex_init(&m->seal, NULL) == 0);
    const struct pipes_rules rules = peers_out_rules(m);
    m->out = pipes_dialer(&rules);
    return m;
}

static enum sg_err members_open(struct peers *p, const struct peers_options *options, char *why,
                                size_t why_size)
{
    for (size_t i = 0; i < options->members_count; i++) {
        const struct peers_member *from = &options->members[i];
        if (from->node == options->self) {
            continue;
        }
        CHECK(peers_member(p, from->node) == NULL);
        struct peers_peer *m = member_make(p, from->node, from->name);
        atomic_fetch_add(&p->members_count, 1);
        (void)snprintf(m->said, sizeof m->said, "%s", from->address);
        char address[ADDRESS_SIZE_MAX + 1];
        enum sg_err err = SG_OK;
        if (peers_uv_address(from->address, address)) {
            err = peers_uv_member(m, address, why, why_size);
        } else {
            err = net_address_check(PEERS_MEMBER_ADDRESS, from->address, why, why_size);
        }
        if (err != SG_OK) {
            return err;
        }
    }
    return SG_OK;
}

static enum sg_err members_dial(struct peers *p, char *why, size_t why_size)
{
    enum sg_err err = SG_OK;
    for (struct peers_peer *m = p->members; err == SG_OK && m < p->members + p->members_count; m++) {
        /* On libuv its task dials. */
        err = m->is_uv ? SG_OK : pipes_dial(m->out, PEERS_MEMBER_ADDRESS, m->said, why, why_size);
    }
    return err;
}

/* What stands, or is about to, with the old address ends here. */
static void member_leave(struct peers_peer *m)
{
    pipes_stop(m->out);
    peers_lock(m->peers);
    if (m->is_open) {
        peers_event(m->peers, (struct peer_event){.kind = EVENT_OUT_DOWN, .member = m});
    }
    m->is_open = false;
    peers_unlock(m->peers);
    if (m->is_uv) {
        peers_uv_leave(m);
    }
}

static enum sg_err member_find(struct peers_peer *m, const char *said, char *why, size_t why_size)
{
    char address[ADDRESS_SIZE_MAX + 1];
    if (peers_uv_address(said, address)) {
        return peers_uv_member(m, address, why, why_size);
    }
    m->is_uv = false;
    enum sg_err err = net_address_check(PEERS_MEMBER_ADDRESS, said, why, why_size);
    return err == SG_OK ? pipes_dial(m->out, PEERS_MEMBER_ADDRESS, said, why, why_size) : err;
}

/* Two nodes are never at one address: who was there before was removed, and would be taken for a stranger there, again and
 * again. */
static void make_way(struct peers *p, const struct peers_peer *m, const char *address)
{
    for (size_t i = 0; i < p->members_count; i++) {
        struct peers_peer *other = &p->members[i];
        if (other != m && strcmp(other->said, address) == 0) {
            member_leave(other);
            other->said[0] = '\0';
        }
    }
}

static void peers_reach(void *impl, uint64_t node, const char *name, const char *address)
{
    struct peers *p = impl;
    struct peers_peer *m = peers_member(p, node);
    const struct log_scope scope = {.node = p->name};
    char why[512] = "";
    bool is_new = m == NULL;
    if (node == p->self || p->closing || (!is_new && strcmp(m->said, address) == 0)) {
        return;
    }
    if (is_new) {
        CHECK(atomic_load(&p->members_count) < NODES_MAX);
        m = member_make(p, node, name);
    } else {
        member_leave(m);
    }
    make_way(p, m, address);
    enum sg_err err = member_find(m, address, why, sizeof why);
    (void)snprintf(m->said, sizeof m->said, "%s", address);
    if (is_new) {
        atomic_fetch_add(&p->members_count, 1); /* Whatever became of it: peers_close() closes it. */
    }
    if (err == SG_OK) {
        LOG(PEER_ADDRESS, &scope, "peer=%s address=%s", name, LOG_TEXT(address));
    } else {
        LOG(PEER_NO_ADDRESS, &scope, "peer=%s why=%s", name, LOG_TEXT(why));
    }
}

static const struct link_ops seam_ops = {
    .send = peers_send, .pending_bytes = peers_pending_bytes, .reach = peers_reach};

enum sg_err peers_open(const struct peers_options *options, struct peers **out, char *why, size_t why_size)
{
    CHECK(options->members_count <= NODES_MAX);
    struct peers *p = mem_zalloc(1, sizeof(*p));
    p->link = (struct link){&seam_ops, p};
    p->uv = options->loop;
    p->loop = uvloop_seam(options->loop);
    p->sink = options->sink;
    p->self = options->self;
    p->drain.run = on_drain;
    p->name = options->name;
    p->is_sealed = options->tls != NULL;
    p->patience_ms = options->patience_ms != 0 ? options->patience_ms : STREAM_GREET_MS;
    p->watch.run = on_watch;
    p->second.run = on_second;
    p->identity = p->is_sealed ? tls_identity_ref(options->tls) : NULL;
    (void)snprintf(p->cluster, sizeof p->cluster, "%s", options->cluster != NULL ? options->cluster : "");
    CHECK(pthread_mutex_init(&p->lock, NULL) == 0);
    enum sg_err err = members_open(p, options, why, why_size);
    if (err == SG_OK) {
        char address[ADDRESS_SIZE_MAX + 1];
        err = peers_uv_address(options->listen, address) ? peers_uv_listen(p, address, why, why_size)
                                                         : listen_open(p, options->listen, why, why_size);
    }
    if (err == SG_OK) {
        err = members_dial(p, why, why_size);
    }
    if (err != SG_OK) {
        peers_close(p);
        return err;
    }
    if (p->is_sealed) {
        loop_after(p->loop, &p->watch, p->patience_ms / 2);
    }
    loop_after(p->loop, &p->second, 1000);
    *out = p;
    return SG_OK;
}

struct link *peers_link(struct peers *p)
{
    return &p->link;
}

struct peers_stats peers_stats(struct peers *p)
{
    peers_lock(p);
    struct peers_stats stats = p->stats;
    peers_unlock(p);
    return stats;
}

void peers_close(struct peers *p)
{
    peers_lock(p);
    p->closing = true;
    peers_unlock(p);
    pipes_free(p->in);
    for (size_t i = 0; i < p->members_count; i++) {
        struct peers_peer *m = &p->members[i];
        pipes_free(m->out);
        tls_free(m->tls);
        (void)pthread_mutex_destroy(&m->seal);
    }
    peers_uv_close(p);
    tls_identity_unref(p->identity);
    loop_cancel(p->loop, &p->drain);
    loop_cancel(p->loop, &p->watch);
    loop_cancel(p->loop, &p->second);
    while (p->head != NULL) {
        struct peer_event *e = p->head;
        p->head = e->next;
        bytes_release(&e->frame);
        mem_free(e);
    }
    (void)pthread_mutex_destroy(&p->lock);
    mem_free(p);
}
