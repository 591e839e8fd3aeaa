#include "supervisor/peers/pipes.h"

#include <pthread.h>
#include <string.h>

#include <nng/nng.h>
#include <nng/supplemental/util/platform.h>

#include "proto/base/check.h"
#include "proto/base/limits.h"
#include "proto/base/mem.h"
#include "supervisor/base/net_err.h"
#include "supervisor/net/listen.h"
#include "supervisor/net/lookup.h"
#include "supervisor/peers/alarm.h"

#define GREETING_SIZE 8
#define PROTOCOL_REQ 0x30
#define PROTOCOL_REP 0x31
#define IPC_MESSAGE 1 /* Stands before each length, on IPC only. */
#define LENGTH_SIZE 8
#define REQUEST_ID_SIZE 4
#define REQUEST_ID 0x80000000u /* The top bit says: no device has passed the message on. */
#define IPC_MODE 0600
#define SLOTS_MAX (PEER_STRANGERS_MAX + NODES_MAX + 1) /* One more than can stay: the newcomer's. */

/* The place of one connection at a time. Its aios outlive the connections. */
struct slot {
    struct pipes *pipes;
    nng_aio *read_aio, *write_aio;
    /* The read callback's. */
    struct pipe pipe;
    bool has_greeted;
    struct bytes in; /* Read and not yet delivered. */
    /* Under the lock. */
    nng_stream *stream; /* NULL: the slot is free. */
    uint64_t number;    /* Older connections have smaller ones. */
    bool is_closed, is_trusted;
    bool is_reading;               /* The read callback is still to come, or runs; or the slot is parked. */
    bool is_parked;                /* It would read but for the pause. */
    struct bytes writing, waiting; /* A write is under way while `writing` holds something. */
    size_t written;
};

struct pipes {
    struct pipes_rules rules;
    nng_stream_listener *listener;
    nng_stream_dialer *dialer;
    bool is_ipc;
    pthread_mutex_t lock; /* Of what follows. */
    pthread_cond_t slot_freed;
    nng_aio *aio; /* Accepts or dials, or sleeps before the next try. */
    bool is_busy; /* That aio's callback is still to come. */
    struct alarm
        *alarm; /* Ends that sleep or dial, or a dialer's wait for the greeting. NULL until it starts. */
    bool is_sleeping, is_stopped, is_paused;
    bool is_reaping;  /* Nobody is accepted until on_reaped(). */
    uint32_t wait_ms; /* The next sleep takes up to this long. */
    uint64_t count;   /* Of connections so far. */
    /* NNG would dial only the first address of a host name, so a dialer resolves it and gives NNG a numeric one. */
    bool is_named;
    struct net_address name;
    struct lookup *lookup; /* The latest one. */
    unsigned lookups_count;
    size_t slots_count;
    struct slot slots[];
};

static void lock(struct pipes *ps)
{
    (void)pthread_mutex_lock(&ps->lock);
}

static void unlock(struct pipes *ps)
{
    (void)pthread_mutex_unlock(&ps->lock);
}

static bool is_ipc(const char *address)
{
    return strncmp(address, "ipc://", 6) == 0;
}

/* --- Under the lock ------------------------------------------------------------------------------ */

static struct slot *slot_of(struct pipes *ps, uint32_t id)
{
    for (struct slot *s = ps->slots; s < ps->slots + ps->slots_count; s++) {
        if (s->stream != NULL && !s->is_closed && s->pipe.id == id) {
            return s;
        }
    }
    return NULL;
}

static struct slot *slot_free_one(struct pipes *ps)
{
    for (struct slot *s = ps->slots; s < ps->slots + ps->slots_count; s++) {
        if (s->stream == NULL) {
            return s;
        }
    }
    return NULL;
}

/* The buffer grows with what has come, not with the length that a message claims. */
static void read_begin(struct slot *s)
{
    size_t n = s->in.n;
    (void)bytes_extend(&s->in, PIPE_READ_BYTES);
    s->in.n = n;
    const nng_iov room = {s->in.p + n,
                          s->has_greeted ? s->in.cap - n : GREETING_SIZE - n}; /* So a pause holds. */
    CHECK(nng_aio_set_iov(s->read_aio, 1, &room) == 0);
    s->is_parked = false;
    nng_stream_recv(s->stream, s->read_aio);
}

static void write_begin(struct slot *s)
{
    if (s->writing.n == 0) {
        struct bytes empty = s->writing;
        s->writing = s->waiting;
        s->waiting = empty;
        s->written = 0;
    }
    if (s->writing.n > 0) {
        const nng_iov rest = {s->writing.p + s->written, s->writing.n - s->written};
        CHECK(nng_aio_set_iov(s->write_aio, 1, &rest) == 0);
        nng_stream_send(s->stream, s->write_aio);
    }
}

/* The stream ends the read and the write that are under way. The read callback tells of the end, so it must come. */
static void slot_close(struct slot *s)
{
    if (s->is_closed) {
        return;
    }
    if (s->is_parked) {
        read_begin(s);
    }
    s->is_closed = true;
    nng_stream_close(s->stream);
}

static void dialer_free(struct pipes *ps)
{
    if (ps->dialer != NULL) {
        nng_stream_dialer_free(ps->dialer);
        ps->dialer = NULL;
    }
}

static int dialer_make(struct pipes *ps, const char *address)
{
    int rv = nng_stream_dialer_alloc(&ps->dialer, address);
    return rv != 0 || is_ipc(address) ? rv
                                      : nng_stream_dialer_set_bool(ps->dialer, NNG_OPT_TCP_NODELAY, true);
}

static void sleep_begin(struct pipes *ps)
{
    ps->is_sleeping = true;
    nng_sleep_aio(INT32_MAX, ps->aio);
    alarm_set(ps->alarm, 1 + nng_random() % ps->wait_ms);
    ps->wait_ms = 2 * ps->wait_ms < RECONNECT_MAX_MS ? 2 * ps->wait_ms : RECONNECT_MAX_MS;
}

/* Runs on the lookup's thread and takes the lock. The aio is idle: is_busy has been kept for this call. */
static void on_lookup(void *impl, const struct lookup_result *result)
{
    struct pipes *ps = impl;
    char address[NET_ADDRESS_TEXT_SIZE];
    bool is_resolved = result->why[0] == '\0';
    lock(ps);
    if (!ps->is_stopped) {
        dialer_free(ps);
        if (!is_resolved && ps->rules.unresolved != NULL) {
            ps->rules.unresolved(ps->rules.impl, result->why);
        }
        if (is_resolved && dialer_make(ps, net_address_text(&result->address, address)) == 0) {
            alarm_set(ps->alarm, result->connect_ms);
            nng_stream_dialer_dial(ps->dialer, ps->aio);
        } else {
            sleep_begin(ps);
        }
    }
    unlock(ps);
}

static void dial_begin(struct pipes *ps)
{
    if (!ps->is_named) {
        nng_stream_dialer_dial(ps->dialer, ps->aio);
        return;
    }
    lookup_free(ps->lookup); /* Its callback has released the lock and does not take it again. */
    ps->lookup = lookup_start(&ps->name, ps->lookups_count++, on_lookup, ps);
    if (ps->lookup == NULL) {
        sleep_begin(ps);
    }
}

/* Asks for the next connection, if there is a place for it. */
static void connect_next(struct pipes *ps, bool sleeps_first)
{
    if (ps->is_busy || ps->is_reaping || ps->is_stopped || slot_free_one(ps) == NULL) {
        return;
    }
    ps->is_busy = true;
    ps->is_sleeping = false;
    if (sleeps_first) {
        sleep_begin(ps);
    } else if (ps->listener != NULL) {
        nng_stream_listener_accept(ps->listener, ps->aio);
    } else {
        dial_begin(ps);
    }
}

/* The slot is free when both callbacks have seen the end. */
static void slot_end(struct slot *s)
{
    struct pipes *ps = s->pipes;
    if (s->is_reading || s->writing.n > 0) {
        return;
    }
    nng_stream_free(s->stream);
    s->stream = NULL;
    bytes_release(&s->in);
    bytes_release(&s->writing);
    bytes_release(&s->waiting);
    (void)pthread_cond_broadcast(&ps->slot_freed);
    connect_next(ps, ps->listener == NULL);
}

static void slot_begin(struct slot *s, nng_stream *stream)
{
    struct pipes *ps = s->pipes;
    const uint8_t greeting[GREETING_SIZE] = {0, 'S', 'P',
                                             0, 0,   ps->listener != NULL ? PROTOCOL_REP : PROTOCOL_REQ};
    s->stream = stream;
    s->number = ++ps->count;
    s->pipe = (struct pipe){.id = (uint32_t)(s->number % UINT32_MAX) + 1};
    s->has_greeted = s->is_closed = s->is_trusted = false;
    s->is_reading = true;
    bytes_append(&s->waiting, greeting, sizeof greeting);
    write_begin(s);
    read_begin(s);
    /* A silent stranger makes way for newer ones. A dialer has no other way out of a silence. */
    if (ps->listener == NULL) {
        alarm_set(ps->alarm, STREAM_GREET_MS);
    }
}

static void on_alarm(void *impl)
{
    struct pipes *ps = impl;
    struct slot *s = &ps->slots[0];
    if (ps->is_busy) {
        nng_aio_cancel(ps->aio);
    } else if (s->stream != NULL) {
        slot_close(s);
    }
}

/* Each connection takes a descriptor and the room of a message, and a node proves itself with its first. */
static void strangers_limit(struct pipes *ps)
{
    for (;;) {
        struct slot *oldest = NULL;
        size_t count = 0;
        for (struct slot *s = ps->slots; s < ps->slots + ps->slots_count; s++) {
            if (s->stream != NULL && !s->is_closed && !s->is_trusted) {
                oldest = oldest == NULL || s->number < oldest->number ? s : oldest;
                count++;
            }
        }
        if (count <= PEER_STRANGERS_MAX) {
            return;
        }
        slot_close(oldest);
    }
}

/* --- NNG's callbacks ------------------------------------------------------------------------------ */

static void on_reaped(void *arg)
{
    struct pipes *ps = arg;
    lock(ps);
    ps->is_reaping = false;
    (void)pthread_cond_broadcast(&ps->slot_freed);
    connect_next(ps, false);
    unlock(ps);
}

/* nng_stream_free() leaves the descriptor to NNG's reaper thread, which closes more slowly than a stranger connects. The
 * reaper works in order, so it ends this sleep when it has caught up. Under the lock. */
static void reaper_await(struct pipes *ps)
{
    nng_aio *mark = NULL;
    CHECK(nng_aio_alloc(&mark, on_reaped, ps) == 0);
    ps->is_reaping = true;
    nng_sleep_aio(INT32_MAX, mark);
    nng_aio_reap(mark);
}

static void on_connected(void *arg)
{
    struct pipes *ps = arg;
    lock(ps);
    bool has_failed =
        !ps->is_sleeping && nng_aio_result(ps->aio) != 0; /* Nobody there, or no descriptor here. */
    nng_stream *stream = ps->is_sleeping || has_failed ? NULL : nng_aio_get_output(ps->aio, 0);
    ps->is_busy = false;
    alarm_clear(ps->alarm);
    if (stream != NULL && ps->is_stopped) {
        nng_stream_free(stream);
    } else if (stream != NULL) {
        ps->wait_ms =
            ps->listener != NULL ? RECONNECT_MIN_MS : ps->wait_ms; /* A dialer waits for the greeting. */
        slot_begin(slot_free_one(ps), stream);
        strangers_limit(ps);
        if (ps->listener != NULL && ps->count % PIPES_UNREAPED_MAX == 0) {
            reaper_await(ps);
        }
    }
    connect_next(ps, has_failed);
    unlock(ps);
}

static void on_written(void *arg)
{
    struct slot *s = arg;
    struct pipes *ps = s->pipes;
    lock(ps);
    if (nng_aio_result(s->write_aio) != 0) {
        slot_close(s);
    }
    s->written += nng_aio_count(s->write_aio);
    if (s->is_closed || (s->written == s->writing.n && s->writing.cap > PIPE_KEPT_BYTES)) {
        bytes_release(&s->writing);
    } else if (s->written == s->writing.n) {
        bytes_clear(&s->writing);
    }
    if (s->is_closed) {
        slot_end(s);
    } else {
        write_begin(s);
    }
    unlock(ps);
}

/* Delivers the greeting and each whole message of s->in, and keeps the rest. false: the connection is of no use. */
static bool deliver(struct slot *s)
{
    const struct pipes *ps = s->pipes;
    const struct pipes_rules *rules = &ps->rules;
    const uint8_t greeting[GREETING_SIZE] = {0, 'S', 'P',
                                             0, 0,   ps->listener != NULL ? PROTOCOL_REQ : PROTOCOL_REP};
    size_t head_size = (ps->is_ipc ? 1 : 0) + LENGTH_SIZE;
    size_t at = 0;
    if (!s->has_greeted && s->in.n >= GREETING_SIZE) {
        if (memcmp(s->in.p, greeting, GREETING_SIZE) != 0) {
            return false;
        }
        at = GREETING_SIZE;
        s->has_greeted = true;
        if (rules->up != NULL) {
            rules->up(rules->impl, &s->pipe);
        }
    }
    while (s->has_greeted && s->in.n - at >= head_size) {
        const uint8_t *message = s->in.p + at + head_size;
        uint64_t size = be64_get(message - LENGTH_SIZE);
        if ((ps->is_ipc && s->in.p[at] != IPC_MESSAGE) || size < REQUEST_ID_SIZE ||
            size - REQUEST_ID_SIZE > rules->message_size_max_bytes) {
            return false;
        }
        if (s->in.n - at - head_size < size) {
            break;
        }
        if (!rules->message(rules->impl, &s->pipe,
                            span_of(message + REQUEST_ID_SIZE, size - REQUEST_ID_SIZE))) {
            return false;
        }
        at += head_size + size;
    }
    s->in.n -= at;
    if (s->in.n == 0 && s->in.cap > PIPE_KEPT_BYTES) {
        bytes_release(&s->in);
    } else if (at > 0) {
        memmove(s->in.p, s->in.p + at, s->in.n);
    }
    return true;
}

static void on_read(void *arg)
{
    struct slot *s = arg;
    struct pipes *ps = s->pipes;
    lock(ps);
    bool goes_on = !s->is_closed && nng_aio_result(s->read_aio) == 0;
    unlock(ps);
    if (goes_on) {
        s->in.n += nng_aio_count(s->read_aio);
        goes_on = deliver(s);
    }
    lock(ps);
    ps->wait_ms = s->has_greeted ? RECONNECT_MIN_MS : ps->wait_ms;
    if (s->has_greeted && ps->listener == NULL) {
        alarm_clear(ps->alarm);
    }
    goes_on = goes_on && !s->is_closed;
    if (!goes_on) {
        slot_close(s);
    } else if (ps->is_paused) {
        s->is_parked = true;
    } else {
        read_begin(s);
    }
    unlock(ps);
    if (goes_on) {
        return;
    }
    if (s->has_greeted) {
        ps->rules.down(ps->rules.impl, &s->pipe);
    }
    lock(ps);
    s->is_reading = false;
    slot_end(s);
    unlock(ps);
}

/* --- A connection, by its id ------------------------------------------------------------------------ */

bool pipes_send(struct pipes *ps, uint32_t id, struct span head, struct span body)
{
    uint8_t front[1 + LENGTH_SIZE + REQUEST_ID_SIZE] = {IPC_MESSAGE};
    be64_put(front + 1, REQUEST_ID_SIZE + head.n + body.n);
    be32_put(front + 1 + LENGTH_SIZE, REQUEST_ID);
    lock(ps);
    struct slot *s = slot_of(ps, id);
    if (s != NULL) {
        size_t skipped = ps->is_ipc ? 0 : 1;
        bytes_append(&s->waiting, front + skipped, sizeof front - skipped);
        bytes_append_span(&s->waiting, head);
        bytes_append_span(&s->waiting, body);
    }
    if (s != NULL && s->writing.n == 0) {
        write_begin(s);
    }
    unlock(ps);
    return s != NULL;
}

size_t pipes_unsent_bytes(struct pipes *ps, uint32_t id)
{
    lock(ps);
    const struct slot *s = slot_of(ps, id);
    size_t unsent_bytes = s == NULL ? 0 : s->waiting.n + (s->writing.n > 0 ? s->writing.n - s->written : 0);
    unlock(ps);
    return unsent_bytes;
}

void pipes_close(struct pipes *ps, uint32_t id)
{
    lock(ps);
    struct slot *s = slot_of(ps, id);
    if (s != NULL) {
        slot_close(s);
    }
    unlock(ps);
}

void pipes_trust(struct pipes *ps, uint32_t id, bool is_trusted)
{
    lock(ps);
    struct slot *s = slot_of(ps, id);
    if (s != NULL) {
        s->is_trusted = is_trusted;
        strangers_limit(ps);
    }
    unlock(ps);
}

void pipes_pause(struct pipes *ps, bool is_paused)
{
    lock(ps);
    ps->is_paused = is_paused;
    for (struct slot *s = ps->slots; !is_paused && s < ps->slots + ps->slots_count; s++) {
        if (s->is_parked) {
            read_begin(s);
        }
    }
    unlock(ps);
}

/* --- Life ---------------------------------------------------------------------------------------------- */

static struct pipes *pipes_new(const struct pipes_rules *rules, size_t slots_count)
{
    struct pipes *ps = mem_zalloc(1, sizeof *ps + slots_count * sizeof ps->slots[0]);
    ps->rules = *rules;
    ps->is_stopped = true;
    ps->slots_count = slots_count;
    CHECK(pthread_mutex_init(&ps->lock, NULL) == 0);
    CHECK(pthread_cond_init(&ps->slot_freed, NULL) == 0);
    for (struct slot *s = ps->slots; s < ps->slots + slots_count; s++) {
        s->pipes = ps;
        CHECK(nng_aio_alloc(&s->read_aio, on_read, s) == 0);
        CHECK(nng_aio_alloc(&s->write_aio, on_written, s) == 0);
    }
    return ps;
}

static void start(struct pipes *ps, const char *address)
{
    lock(ps);
    CHECK(nng_aio_alloc(&ps->aio, on_connected, ps) == 0);
    ps->alarm = ps->alarm != NULL ? ps->alarm : alarm_new(&ps->lock, on_alarm, ps);
    ps->is_ipc = is_ipc(address);
    ps->is_stopped = ps->is_busy = false;
    ps->wait_ms = RECONNECT_MIN_MS;
    connect_next(ps, false);
    unlock(ps);
}

void pipes_stop(struct pipes *ps)
{
    if (ps == NULL) {
        return;
    }
    lock(ps);
    ps->is_stopped = true;
    if (ps->alarm != NULL) {
        alarm_clear(ps->alarm);
    }
    for (struct slot *s = ps->slots; s < ps->slots + ps->slots_count; s++) {
        if (s->stream != NULL) {
            slot_close(s);
        }
        while (s->stream != NULL) {
            (void)pthread_cond_wait(&ps->slot_freed, &ps->lock);
        }
    }
    while (ps->is_reaping) {
        (void)pthread_cond_wait(&ps->slot_freed, &ps->lock);
    }
    unlock(ps);
    lookup_free(ps->lookup);
    ps->lookup = NULL;
    if (ps->dialer != NULL) { /* First: NNG 1.10 does not wait for a dial that was cancelled twice. */
        nng_stream_dialer_close(ps->dialer);
    }
    if (ps->aio != NULL) {
        nng_aio_stop(ps->aio); /* Waits for its callback, which begins nothing now. */
        nng_aio_free(ps->aio);
        ps->aio = NULL;
    }
    if (ps->listener != NULL) {
        nng_stream_listener_close(ps->listener);
        nng_stream_listener_free(ps->listener);
        ps->listener = NULL;
    }
    dialer_free(ps);
}

enum sg_err pipes_listen(const struct pipes_rules *rules, const char *address, struct pipes **out, char *why,
                         size_t why_size)
{
    struct net_address at;
    char numeric[NET_ADDRESS_TEXT_SIZE];
    *out = NULL;
    if (!net_address_parse(address, &at)) {
        return net_err(NNG_EADDRINVAL, "peer address", address, why, why_size);
    }
    if (listen_resolve(&at, why, why_size) != SG_OK) {
        return SG_INVALID;
    }
    struct pipes *ps = pipes_new(rules, SLOTS_MAX);
    int rv = nng_stream_listener_alloc(&ps->listener, at.is_local ? address : net_address_text(&at, numeric));
    if (rv == 0) { /* The mode by no umask: nobody else's. */
        rv = is_ipc(address) ? nng_stream_listener_set_int(ps->listener, NNG_OPT_IPC_PERMISSIONS, IPC_MODE)
                             : nng_stream_listener_set_bool(ps->listener, NNG_OPT_TCP_NODELAY, true);
    }
    rv = rv != 0 ? rv : nng_stream_listener_listen(ps->listener);
    *out = rv == 0 ? ps : NULL;
    if (rv != 0) {
        pipes_free(ps);
        return net_err(rv, "peer address", address, why, why_size);
    }
    start(ps, address);
    return SG_OK;
}

struct pipes *pipes_dialer(const struct pipes_rules *rules)
{
    return pipes_new(rules, 1);
}

enum sg_err pipes_dial(struct pipes *ps, const char *what, const char *address, char *why, size_t why_size)
{
    CHECK(ps->listener == NULL);
    pipes_stop(ps);
    int rv = net_address_parse(address, &ps->name) ? 0 : NNG_EADDRINVAL;
    ps->is_named = rv == 0 && lookup_is_needed(&ps->name);
    rv = rv != 0 || ps->is_named ? rv : dialer_make(ps, address);
    if (rv != 0) {
        return net_err(rv, what, address, why, why_size);
    }
    start(ps, address);
    return SG_OK;
}

void pipes_free(struct pipes *ps)
{
    if (ps == NULL) {
        return;
    }
    pipes_stop(ps);
    for (struct slot *s = ps->slots; s < ps->slots + ps->slots_count; s++) {
        nng_aio_stop(s->read_aio); /* Its last callback may not have returned yet. */
        nng_aio_stop(s->write_aio);
        nng_aio_free(s->read_aio);
        nng_aio_free(s->write_aio);
    }
    if (ps->alarm != NULL) {
        alarm_free(ps->alarm);
    }
    (void)pthread_cond_destroy(&ps->slot_freed);
    (void)pthread_mutex_destroy(&ps->lock);
    mem_free(ps);
}
