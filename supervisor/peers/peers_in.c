#include "supervisor/peers/peers_impl.h"

#include <stddef.h>
#include <time.h>

#include "proto/base/check.h"
#include "proto/base/logger.h"
#include "proto/base/mem.h"

#define TELL_EVERY_MS 1000

/* --- TLS of connections that others made ------------------------------------------------------
 *
 * The other side is TLS's client. What it says comes in messages as frames do, and what we
 * say goes back as replies. When both have shaken hands we say one byte: only then the other
 * side knows that its certificate was taken, and sends frames. Each message holds whole
 * records, so what one message opens to is one frame. */

struct session {
    uint64_t node;   /* Who it is, when that is proved. */
    struct tls *tls; /* NULL: it has failed. */
};

static struct session *session_new(struct peers *p)
{
    struct session *s = mem_zalloc(1, sizeof *s);
    struct tls_identity *identity = peers_take_identity(p);
    const struct tls_rules rules = {.is_server = true, .cluster = p->cluster, .wants_node = true};
    s->tls = tls_new(identity, &rules);
    tls_identity_unref(identity);
    return s;
}

void peers_refused(struct peers *p, const char *certificate, const char *why)
{
    const struct log_scope scope = {.node = p->name};
    struct timespec now;
    CHECK(clock_gettime(CLOCK_MONOTONIC, &now) == 0);
    uint64_t now_ms = (uint64_t)now.tv_sec * 1000 + (uint64_t)now.tv_nsec / 1000000;
    uint64_t told_ms = atomic_load(&p->told_ms);
    /* Anybody can connect, and again. */
    if ((told_ms == 0 || now_ms >= told_ms + TELL_EVERY_MS) &&
        atomic_compare_exchange_strong(&p->told_ms, &told_ms, now_ms)) {
        LOG(PEER_REFUSED_TLS, &scope, "certificate=%s why=%s", LOG_TEXT(certificate), LOG_TEXT(why));
    }
}

/* Opens a message into e->frame, which stays empty when the message holds nothing for the node. false: the connection
 * ends. */
static bool unseal(struct peers *p, struct pipe *pipe, struct span sealed, struct peer_event *e)
{
    struct bytes raw = BYTES_NONE;
    pipe->owner = pipe->owner != NULL ? pipe->owner : session_new(p);
    struct session *s = pipe->owner;
    if (s->tls == NULL) {
        return true; /* Nothing is read after the alert. */
    }
    enum tls_state state = tls_take(s->tls, sealed, &e->frame, &raw);
    const char *why = state == TLS_FAILED  ? tls_why(s->tls)
                      : state == TLS_ENDED ? "the peer closed the TLS session"
                                           : NULL;
    if (state == TLS_UP && s->node == 0) {
        struct peers_peer *m = peers_named(p, tls_peer(s->tls));
        s->node = m != NULL ? m->node : 0;
        why = m == NULL ? PEERS_NO_MEMBER : NULL;
        if (m != NULL) {
            tls_give(s->tls, span_str("+"), &raw);
        }
    }
    bool goes_on = raw.n == 0 || (pipes_unsent_bytes(p->in, pipe->id) < PEER_REPLIES_MAX_BYTES &&
                                  pipes_send(p->in, pipe->id, SPAN_NONE, span_bytes(&raw)));
    bytes_release(&raw);
    e->from = s->node;
    if (why != NULL) {
        peers_refused(p, tls_peer(s->tls), why);
        tls_free(s->tls);
        s->tls = NULL;
        goes_on = goes_on && state == TLS_FAILED; /* The other side hears the alert, and closes. */
    }
    if (why != NULL || !goes_on || e->frame.n == 0) {
        bytes_release(&e->frame);
    }
    return goes_on;
}

/* --- Receiving ------------------------------------------------------------------------------ */

static bool on_message(void *impl, struct pipe *pipe, struct span message)
{
    struct peers *p = impl;
    if (message.n < ENVELOPE_SIZE) {
        return false; /* Not one of us. */
    }
    struct peer_event e = {.kind = EVENT_FRAME, .pipe = pipe->id};
    struct span frame = span_of(message.p + ENVELOPE_SIZE, message.n - ENVELOPE_SIZE);
    if (p->is_sealed) {
        bool goes_on = unseal(p, pipe, frame, &e);
        if (e.frame.n == 0) {
            return goes_on;
        }
    } else {
        bytes_append_span(&e.frame, frame);
    }
    peers_lock(p);
    p->stats.frames_received++;
    peers_event(p, e);
    if (!p->paused && p->inbound_bytes >= INBOUND_QUEUE_MAX_BYTES) {
        p->paused = true;
        pipes_pause(p->in, true);
    }
    peers_unlock(p);
    return true;
}

void peers_in_removed(struct peers *p, uint32_t pipe)
{
    p->removed[p->removed_next] = pipe;
    p->removed_next = (p->removed_next + 1) % REMOVED_COUNT;
    for (size_t i = 0; i < p->members_count; i++) {
        struct peers_peer *m = &p->members[i];
        if (m->in_pipe == pipe) {
            m->in_pipe = 0;
            peers_event(p, (struct peer_event){.kind = EVENT_IN_DOWN, .member = m});
        }
    }
}

static void on_down(void *impl, struct pipe *pipe)
{
    struct peers *p = impl;
    struct session *s = pipe->owner;
    peers_lock(p);
    peers_in_removed(p, pipe->id);
    peers_unlock(p);
    if (s != NULL) {
        tls_free(s->tls);
        mem_free(s);
    }
}

struct pipes_rules peers_in_rules(struct peers *p)
{
    return (struct pipes_rules){.message_size_max_bytes = PEERS_MESSAGE_SIZE_MAX_BYTES,
                                .message = on_message,
                                .down = on_down,
                                .impl = p};
}
