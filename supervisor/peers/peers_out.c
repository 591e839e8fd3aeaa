#include <stddef.h>

#include "proto/base/check.h"
#include "supervisor/peers/peers_impl.h"

/* --- Sending --------------------------------------------------------------- */

/* body is taken over. is_frame: only when frames may leave. */
static void message_send(struct peers_peer *m, struct bytes *body, bool is_frame)
{
    struct peers *p = m->peers;
    uint8_t envelope[ENVELOPE_SIZE];
    be64_put(envelope, p->self);
    peers_lock(p);
    uint32_t pipe = p->closing || (is_frame && !m->is_open) ? 0 : m->out_pipe;
    p->stats.frames_sent += is_frame && pipe != 0;
    p->stats.frames_dropped += is_frame && pipe == 0;
    peers_unlock(p);
    if (pipe != 0) { /* A message is lost with a connection that ends, and on_down() tells of that. */
        (void)pipes_send(m->out, pipe, span_of(envelope, sizeof envelope), span_bytes(body));
    }
    bytes_release(body);
}

/* false: no session stands. */
static bool sealed_send(struct peers_peer *m, struct span frame)
{
    struct bytes sealed = BYTES_NONE;
    (void)pthread_mutex_lock(&m->seal); /* Until it is queued: records keep their order. */
    bool stands = m->tls != NULL && m->is_agreed;
    if (stands) {
        tls_give(m->tls, frame, &sealed);
        message_send(m, &sealed, true);
    }
    (void)pthread_mutex_unlock(&m->seal);
    return stands;
}

void peers_send(void *impl, uint64_t node, struct bytes *frame)
{
    struct peers *p = impl;
    struct peers_peer *m = peers_member(p, node);
    CHECK(frame->n <= FRAME_SIZE_MAX_BYTES);
    if (m != NULL && m->is_uv) {
        peers_uv_send(m, frame);
        return;
    }
    if (m != NULL && !p->is_sealed) {
        message_send(m, frame, true);
        return;
    }
    if (m == NULL || !sealed_send(m, span_bytes(frame))) {
        peers_lock(p);
        p->stats.frames_dropped++;
        peers_unlock(p);
    }
    bytes_release(frame);
}

size_t peers_pending_bytes(void *impl, uint64_t node)
{
    struct peers *p = impl;
    struct peers_peer *m = peers_member(p, node);
    if (m == NULL) {
        return LINK_IS_DOWN;
    }
    peers_lock(p);
    size_t pending_bytes = m->is_open ? m->waiting.n + m->unsent.used_bytes : LINK_IS_DOWN;
    uint32_t pipe = m->is_open ? m->out_pipe : 0;
    peers_unlock(p);
    return pending_bytes + (pipe != 0 ? pipes_unsent_bytes(m->out, pipe) : 0);
}

/* --- TLS of connections that we made ----------------------------------------------------------
 *
 * We are TLS's client; peers_in.c has the other side of it, and says how it goes. */

static void session_begin(struct peers_peer *m)
{
    struct tls_identity *identity = peers_take_identity(m->peers);
    const struct tls_rules rules = {.cluster = m->peers->cluster, .wants_node = true};
    struct bytes raw = BYTES_NONE;
    (void)pthread_mutex_lock(&m->seal);
    tls_free(m->tls);
    m->tls = tls_new(identity, &rules);
    m->is_agreed = false;
    tls_begin(m->tls, &raw);
    message_send(m, &raw, false);
    (void)pthread_mutex_unlock(&m->seal);
    tls_identity_unref(identity);
}

static void session_end(struct peers_peer *m)
{
    (void)pthread_mutex_lock(&m->seal);
    tls_free(m->tls);
    m->tls = NULL;
    m->is_agreed = false;
    (void)pthread_mutex_unlock(&m->seal);
}

/* Under m->seal: what the other side said. false: the connection is of no use. */
static bool session_take(struct peers_peer *m, struct span said)
{
    struct bytes raw = BYTES_NONE;
    struct bytes clear = BYTES_NONE;
    enum tls_state state = tls_take(m->tls, said, &clear, &raw);
    const char *why = state == TLS_FAILED ? tls_why(m->tls) : NULL;
    if (state == TLS_UP && peers_named(m->peers, tls_peer(m->tls)) != m) {
        why = PEERS_OTHER_NODE;
    }
    if (raw.n > 0 && why == NULL) { /* No alert: the end of the connection says it. */
        message_send(m, &raw, false);
    }
    if (why != NULL) {
        peers_no_tls(m, why);
    } else if (clear.n > 0 && !m->is_agreed) {
        m->is_agreed = true;
        peers_lock(m->peers);
        m->is_open = true;
        peers_event(m->peers, (struct peer_event){.kind = EVENT_OUT_UP, .member = m});
        peers_unlock(m->peers);
    }
    bytes_release(&clear);
    bytes_release(&raw);
    bool goes_on = why == NULL && state != TLS_ENDED;
    m->is_agreed = m->is_agreed && goes_on; /* The connection's end is told later than this. */
    return goes_on;
}

/* --- Connections ---------------------------------------------------------------------------------- */

static void on_up(void *impl, struct pipe *pipe)
{
    struct peers_peer *m = impl;
    struct peers *p = m->peers;
    peers_lock(p);
    m->out_pipe = pipe->id;
    if (!p->is_sealed) {
        m->is_open = true;
        peers_event(p, (struct peer_event){.kind = EVENT_OUT_UP, .member = m});
    }
    peers_unlock(p);
    if (p->is_sealed) {
        session_begin(m);
    }
}

/* Only TLS answers. In clear, an answer is the alert of a node that wants TLS: that node's log says so. */
static bool on_message(void *impl, struct pipe *pipe, struct span message)
{
    (void)pipe;
    struct peers_peer *m = impl;
    (void)pthread_mutex_lock(&m->seal);
    bool goes_on = m->tls == NULL || session_take(m, message);
    (void)pthread_mutex_unlock(&m->seal);
    return goes_on;
}

static void on_down(void *impl, struct pipe *pipe)
{
    (void)pipe;
    struct peers_peer *m = impl;
    struct peers *p = m->peers;
    peers_lock(p);
    m->out_pipe = 0;
    if (m->is_open) {
        m->is_open = false;
        peers_event(p, (struct peer_event){.kind = EVENT_OUT_DOWN, .member = m});
    }
    peers_unlock(p);
    session_end(m);
}

static void on_unresolved(void *impl, const char *why)
{
    peers_unresolved(impl, why);
}

struct pipes_rules peers_out_rules(struct peers_peer *m)
{
    return (struct pipes_rules){.message_size_max_bytes = PEER_REPLIES_MAX_BYTES,
                                .up = on_up,
                                .message = on_message,
                                .down = on_down,
                                .unresolved = on_unresolved,
                                .impl = m};
}
