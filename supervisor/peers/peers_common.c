/* What both transports use: the link's lock, its members, and the events that they hand to the loop. */
#include <pthread.h>
#include <stddef.h>
#include <string.h>

#include "proto/base/logger.h"
#include "proto/base/mem.h"
#include "supervisor/peers/peers_impl.h"

void peers_lock(struct peers *p)
{
    (void)pthread_mutex_lock(&p->lock);
}

void peers_unlock(struct peers *p)
{
    (void)pthread_mutex_unlock(&p->lock);
}

struct peers_peer *peers_member(struct peers *p, uint64_t node)
{
    for (size_t i = 0; i < p->members_count; i++) {
        if (p->members[i].node == node) {
            return &p->members[i];
        }
    }
    return NULL;
}

struct peers_peer *peers_named(struct peers *p, const char *owner)
{
    for (size_t i = 0; i < p->members_count; i++) {
        if (strncmp(owner, "node/", 5) == 0 && strcmp(owner + 5, p->members[i].name) == 0) {
            return &p->members[i];
        }
    }
    return NULL;
}

struct tls_identity *peers_take_identity(struct peers *p)
{
    peers_lock(p);
    struct tls_identity *identity = tls_identity_ref(p->identity);
    peers_unlock(p);
    return identity;
}

void peers_unresolved(struct peers_peer *m, const char *why)
{
    const struct log_scope scope = {.node = m->peers->name};
    if (!atomic_exchange(&m->is_unresolved, true)) {
        LOG(PEER_NO_ADDRESS, &scope, "peer=%s why=%s", m->name, LOG_TEXT(why));
    }
}

void peers_no_tls(const struct peers_peer *m, const char *why)
{
    const struct log_scope scope = {.node = m->peers->name};
    LOG(PEER_NO_TLS, &scope, "peer=%s why=%s", m->name, LOG_TEXT(why));
}

/* --- Events for the loop ----------------------------------------------------------- */

/* Under the lock. */
void peers_event(struct peers *p, struct peer_event event)
{
    struct peer_event *e = mem_alloc(sizeof(*e));
    *e = event;
    e->next = NULL;
    if (p->tail != NULL) {
        p->tail->next = e;
    } else {
        p->head = e;
    }
    p->tail = e;
    p->inbound_bytes += sizeof *e + e->frame.n; /* Empty frames take room and time, too. */
    if (!p->scheduled && !p->closing) {
        p->scheduled = true;
        loop_post(p->loop, &p->drain);
    }
}

static void report(struct peers_peer *m, bool is_up)
{
    const struct link_sink *sink = &m->peers->sink;
    if (m->is_up == is_up) {
        return;
    }
    m->is_up = is_up;
    if (is_up) {
        sink->events->peer_up(sink->impl, m->node);
    } else {
        sink->events->peer_down(sink->impl, m->node);
    }
}

/* The pipe is m's, since a frame proved it: its end will be m's connection breaking.
 * false: it has ended already. */
static bool pipe_book(struct peers *p, struct peers_peer *m, uint32_t pipe)
{
    bool stands = true;
    peers_lock(p);
    for (size_t i = 0; i < REMOVED_COUNT; i++) {
        stands = stands && p->removed[i] != pipe;
    }
    if (stands && m->in_pipe != pipe && p->in != NULL) {
        pipes_trust(p->in, pipe, true);
        pipes_trust(p->in, m->in_pipe, false);
    }
    if (stands) {
        m->in_pipe = pipe;
    }
    peers_unlock(p);
    return stands;
}

static void frame_deliver(struct peers *p, struct peer_event *e)
{
    struct peers_peer *m = peers_member(p, p->sink.events->frame(p->sink.impl, e->from, &e->frame));
    if (m != NULL) {
        m->patience_s = PEER_SILENCE_S;
    }
    /* After a break of the incoming connection alone, its return is the first frame. */
    if (m != NULL && pipe_book(p, m, e->pipe) && m->out_stands) {
        report(m, true);
    }
}

void peers_deliver(struct peers *p, struct peer_event *e)
{
    struct peers_peer *m = e->member;
    switch (e->kind) {
    case EVENT_FRAME:
        frame_deliver(p, e);
        return;
    case EVENT_OUT_UP:
        m->out_stands = true;
        m->is_unresolved = false;
        report(m, true);
        return;
    case EVENT_OUT_DOWN:
        m->out_stands = false;
        report(m, false);
        return;
    case EVENT_IN_DOWN:
        report(m, false);
        return;
    }
}
