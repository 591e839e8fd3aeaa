/* Connections of the link on libuv, for nodes whose addresses begin with uv://: they belong to the link's loop, so
 * that a frame wakes no thread on its way. Each is a stream (supervisor/net/stream.h), which does TLS and greets; a
 * message is a frame. That the other side greets says that it has taken our certificate.
 *
 * What comes of them goes the way of NNG's events: peers.c knows no difference. */
#include "supervisor/peers/peers_impl.h"

#include <stdio.h>
#include <string.h>

#include "proto/base/check.h"
#include "proto/base/logger.h"

#define PEER_PROTOCOL 0x10        /* PAIR of the SP mapping: neither a client nor its port. */
#define UV_PIPE_FIRST 0x80000000u /* NNG's ids are below. */

bool peers_uv_address(const char *text, char out[ADDRESS_SIZE_MAX + 1])
{
    bool is_ours = strncmp(text, "uv://", 5) == 0;
    if (is_ours) {
        (void)snprintf(out, ADDRESS_SIZE_MAX + 1, "tcp://%s", text + 5);
    }
    return is_ours;
}

/* --- Connections that others made --------------------------------------------------------------- */

static void guest_gone(struct peers_guest *g)
{
    peers_lock(g->peers);
    peers_in_removed(g->peers, g->pipe);
    peers_unlock(g->peers);
    *g = (struct peers_guest){.peers = g->peers};
}

/* The oldest over which nobody has proved to be a node: each takes a descriptor and the room of a frame. */
static struct peers_guest *guest_evict(struct peers *p)
{
    struct peers_guest *oldest = NULL;
    peers_lock(p);
    for (size_t i = 0; i < PEERS_GUESTS; i++) {
        struct peers_guest *g = &p->guests[i];
        bool is_node = false;
        for (size_t k = 0; k < p->members_count; k++) {
            is_node = is_node || p->members[k].in_pipe == g->pipe;
        }
        oldest = is_node || (oldest != NULL && oldest->pipe < g->pipe) ? oldest : g;
    }
    peers_unlock(p);
    CHECK(oldest != NULL); /* There are more of them than nodes. */
    stream_drop(oldest->stream);
    guest_gone(oldest);
    return oldest;
}

static void *on_accepted(void *impl, struct stream *s)
{
    struct peers *p = impl;
    struct peers_guest *g = NULL;
    for (size_t i = 0; i < PEERS_GUESTS && g == NULL; i++) {
        g = p->guests[i].stream == NULL ? &p->guests[i] : NULL;
    }
    g = g != NULL ? g : guest_evict(p);
    *g = (struct peers_guest){
        .peers = p, .stream = s, .pipe = UV_PIPE_FIRST + p->guests_count++ % UV_PIPE_FIRST};
    stream_pause(s, p->paused);
    return g;
}

static void guest_up(struct stream *s)
{
    struct peers_guest *g = stream_owner(s);
    struct peers_peer *m = g->peers->is_sealed ? peers_named(g->peers, stream_peer(s)) : NULL;
    g->node = m != NULL ? m->node : 0;
    if (g->peers->is_sealed && m == NULL) {
        peers_refused(g->peers, stream_peer(s), PEERS_NO_MEMBER);
        stream_close(s, PEERS_NO_MEMBER);
    }
    g->is_up = true;
}

/* So many bytes a turn are looked at as they come; the others wait behind what waits already. */
static void guest_message(struct stream *s, struct span message)
{
    struct peers_guest *g = stream_owner(s);
    struct peers *p = g->peers;
    struct peer_event e = {.kind = EVENT_FRAME, .pipe = g->pipe, .from = g->node};
    bytes_append_span(&e.frame, message);
    peers_lock(p);
    p->stats.frames_received++;
    bool is_next = p->head == NULL && p->turn_bytes < INBOUND_TURN_BYTES;
    if (!is_next) {
        peers_event(p, e);
        p->paused = p->paused || p->inbound_bytes >= INBOUND_QUEUE_MAX_BYTES;
    }
    peers_unlock(p);
    if (is_next) {
        p->turn_bytes += message.n + 1;
        loop_defer(p->loop, &p->turn_end);
        peers_deliver(p, &e);
    } else if (p->paused) {
        peers_uv_pause(p, true);
    }
}

static void guest_down(struct stream *s, const char *why)
{
    struct peers_guest *g = stream_owner(s);
    if (!g->is_up && g->peers->is_sealed) {
        peers_refused(g->peers, "", why);
    }
    guest_gone(g);
}

void peers_uv_pause(struct peers *p, bool is_paused)
{
    for (size_t i = 0; i < PEERS_GUESTS; i++) {
        if (p->guests[i].stream != NULL) {
            stream_pause(p->guests[i].stream, is_paused);
        }
    }
}

static void on_turn_end(struct task *task)
{
    CONTAINER_OF(task, struct peers, turn_end)->turn_bytes = 0;
}

static void renew_run(struct task *task)
{
    struct peers *p = CONTAINER_OF(task, struct peers, renew);
    peers_lock(p);
    p->is_renewing = false;
    peers_unlock(p);
    struct tls_identity *identity = peers_take_identity(p);
    stream_port_identity(p->port, identity);
    tls_identity_unref(identity);
}

/* For connections to come; others take it as they are made. */
void peers_uv_identity(struct peers *p)
{
    peers_lock(p);
    if (p->port != NULL && !p->is_renewing && !p->closing) {
        p->is_renewing = true;
        loop_post(p->loop, &p->renew);
    }
    peers_unlock(p);
}

enum sg_err peers_uv_listen(struct peers *p, const char *address, char *why, size_t why_size)
{
    struct tls_identity *identity = p->is_sealed ? peers_take_identity(p) : NULL;
    p->turn_end.run = on_turn_end;
    p->renew.run = renew_run;
    p->guest_rules = (struct stream_rules){.protocol = PEER_PROTOCOL,
                                           .peer = PEER_PROTOCOL,
                                           .message_size_max_bytes = FRAME_SIZE_MAX_BYTES,
                                           .patience_ms = (uint32_t)p->patience_ms,
                                           .tls = {.cluster = p->cluster, .wants_node = true},
                                           .up = guest_up,
                                           .message = guest_message,
                                           .down = guest_down};
    enum sg_err err =
        stream_listen(p->uv, address, &p->guest_rules, identity, on_accepted, p, &p->port, why, why_size);
    tls_identity_unref(identity);
    return err;
}

/* --- Connections to others ----------------------------------------------------------------------- */

static void line_up(struct stream *s)
{
    struct peers_peer *m = stream_owner(s);
    if (m->peers->is_sealed && peers_named(m->peers, stream_peer(s)) != m) {
        stream_close(s, PEERS_OTHER_NODE);
        return;
    }
    m->wait_ms = RECONNECT_MIN_MS;
    peers_lock(m->peers);
    m->is_open = true;
    peers_event(m->peers, (struct peer_event){.kind = EVENT_OUT_UP, .member = m});
    peers_unlock(m->peers);
}

static void line_message(struct stream *s, struct span message)
{
    (void)message; /* Frames of a node come over the connection that it made. */
    stream_close(
        s, "the other node sent data on a connection that it should only read, so the connection was closed");
}

static void line_down(struct stream *s, const char *why)
{
    struct peers_peer *m = stream_owner(s);
    struct peers *p = m->peers;
    peers_lock(p);
    bool was_open = m->is_open;
    p->stats.frames_dropped += m->waiting_count;
    m->waiting_count = 0;
    bytes_clear(&m->waiting);
    m->is_open = false;
    if (was_open) {
        peers_event(p, (struct peer_event){.kind = EVENT_OUT_DOWN, .member = m});
    }
    peers_unlock(p);
    if (!was_open && p->is_sealed && stream_host(s)[0] != '\0') { /* It was reached, and did not agree. */
        peers_no_tls(m, why);
    }
    if (stream_is_unresolved(s)) {
        peers_unresolved(m, why);
    }
    m->stream = NULL;
    loop_after(p->loop, &m->dial, m->wait_ms);
    m->wait_ms = m->wait_ms * 2 < RECONNECT_MAX_MS ? m->wait_ms * 2 : RECONNECT_MAX_MS;
}

static void dial_run(struct task *task)
{
    struct peers_peer *m = CONTAINER_OF(task, struct peers_peer, dial);
    peers_lock(m->peers);
    m->peers->thread = pthread_self();
    peers_unlock(m->peers);
    struct tls_identity *identity = m->peers->is_sealed ? peers_take_identity(m->peers) : NULL;
    m->stream = stream_connect(m->peers->uv, m->address, m->tries++, &m->rules, identity, m);
    tls_identity_unref(identity);
}

/* Frames of other threads. */
static void posted_run(struct task *task)
{
    struct peers_peer *m = CONTAINER_OF(task, struct peers_peer, posted);
    struct peers *p = m->peers;
    peers_lock(p);
    m->is_posted = false;
    struct bytes frames = m->waiting;
    p->stats.frames_sent += m->waiting_count;
    m->waiting = BYTES_NONE;
    m->waiting_count = 0;
    peers_unlock(p);
    if (frames.n > 0 && m->stream != NULL) {
        stream_send_messages(m->stream, span_bytes(&frames));
    }
    bytes_release(&frames);
}

void peers_uv_send(struct peers_peer *m, struct bytes *frame)
{
    struct peers *p = m->peers;
    peers_lock(p);
    bool goes = m->is_open && !p->closing;
    bool is_own = goes && m->waiting_count == 0 && pthread_equal(p->thread, pthread_self()) != 0;
    p->stats.frames_dropped += !goes;
    p->stats.frames_sent += is_own;
    if (goes && !is_own) {
        stream_write_message(false, SPAN_NONE, span_bytes(frame), &m->waiting);
        m->waiting_count++;
    }
    if (goes && !is_own && !m->is_posted) {
        m->is_posted = true;
        loop_post(p->loop, &m->posted);
    }
    peers_unlock(p);
    if (is_own) {
        stream_send(m->stream, SPAN_NONE, span_bytes(frame));
    }
    bytes_release(frame);
}

enum sg_err peers_uv_member(struct peers_peer *m, const char *address, char *why, size_t why_size)
{
    struct peers *p = m->peers;
    m->is_uv = true;
    m->wait_ms = RECONNECT_MIN_MS;
    m->dial.run = dial_run;
    m->posted.run = posted_run;
    m->rules = (struct stream_rules){.protocol = PEER_PROTOCOL,
                                     .peer = PEER_PROTOCOL,
                                     .message_size_max_bytes = FRAME_SIZE_MAX_BYTES,
                                     .patience_ms = (uint32_t)p->patience_ms,
                                     .unsent = &m->unsent,
                                     .tls = {.cluster = p->cluster, .wants_node = true},
                                     .up = line_up,
                                     .message = line_message,
                                     .down = line_down};
    (void)snprintf(m->address, sizeof m->address, "%s", address);
    enum sg_err err = stream_address_check(PEERS_MEMBER_ADDRESS, address, why, why_size);
    if (err == SG_OK) {
        loop_after(p->loop, &m->dial, 0);
    }
    return err;
}

void peers_uv_leave(struct peers_peer *m)
{
    loop_cancel(m->peers->loop, &m->dial);
    if (m->stream != NULL) {
        stream_drop(m->stream);
        m->stream = NULL;
    }
    peers_lock(m->peers);
    m->peers->stats.frames_dropped += m->waiting_count;
    m->waiting_count = 0;
    bytes_clear(&m->waiting);
    peers_unlock(m->peers);
}

void peers_uv_close(struct peers *p)
{
    for (size_t i = 0; i < p->members_count; i++) {
        struct peers_peer *m = &p->members[i];
        if (m->stream != NULL) {
            stream_drop(m->stream);
        }
        bytes_release(&m->waiting);
        loop_cancel(p->loop, &m->dial);
        loop_cancel(p->loop, &m->posted);
    }
    for (size_t i = 0; i < PEERS_GUESTS; i++) {
        if (p->guests[i].stream != NULL) {
            stream_drop(p->guests[i].stream);
        }
    }
    if (p->port != NULL) {
        stream_port_close(p->port);
    }
    loop_cancel(p->loop, &p->turn_end);
    loop_cancel(p->loop, &p->renew);
}
