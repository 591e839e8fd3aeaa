#include "supervisor/client/connection.h"

#include <pthread.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>

#include "proto/base/check.h"
#include "proto/base/loop.h"
#include "proto/base/mem.h"
#include "proto/client.h"
#include "supervisor/client/door.h"
#include "supervisor/client/monitor.h"
#include "supervisor/net/stream.h"
#include "supervisor/net/uv_loop.h"

#define RECONNECT_FIRST_MS 10
#define RECONNECT_LAST_MS 500

/* A call's id on the wire: REQ's final mark, a generation, a slot. */
#define ID_MARK 0x80000000u
#define ID_SLOT_BITS 12
#define ID_GENERATION_MASK ((1u << (31 - ID_SLOT_BITS)) - 1)
CHECK_STATIC(CONNECTION_CALLS_MAX == 1u << ID_SLOT_BITS,
             "CONNECTION_CALLS_MAX must equal the number of slots that a request ID can name");

struct slot {
    struct connection_call *call; /* NULL: free. */
    uint32_t generation;
    uint32_t next_free;
};

struct call_list {
    struct connection_call *head, *tail;
};

struct connection {
    char *address;
    bool is_local;
    void (*changed)(void *impl);
    void *impl;
    struct tls_identity *tls;
    struct stream_rules rules;
    char cluster[NAME_SIZE_MAX + 1];
    struct bytes login;      /* The request that shows the token; empty: there is none. */
    struct doorway *doorway; /* In place of a stream, and always up; NULL: there is none. */
    /* The thread's: */
    bool is_logging_in, is_refused;
    struct uvloop *u;
    struct stream *stream; /* NULL: between two tries. */
    unsigned tries;
    uint64_t backoff_ms;
    struct task redial, tick;
    /* Under the lock: */
    pthread_mutex_t lock;
    pthread_cond_t gone;
    struct task work; /* Posted while is_posted. */
    bool is_posted, is_up, is_closing, is_gone;
    struct bytes requests; /* To be sent, as they stand on the wire. */
    struct bytes refusal;  /* The node's last answer to login, if it refused it. */
    struct slot *slots;
    uint32_t slots_used, first_free; /* first_free: one more than the slot; 0 is none. */
    size_t calls_count;
    uint64_t due_ms;           /* No call's time is over before; UINT64_MAX: none is waited for. */
    bool is_foreign;           /* By the last try it speaks TLS, and we in clear, or the reverse. */
    char why[STREAM_WHY_SIZE]; /* The last try failed. */
};

/* --- The thread that all connections share ---------------------------------------------------- */

static struct {
    pthread_mutex_t lock;
    struct uvloop *u;
    size_t users_count;
} thread = {.lock = PTHREAD_MUTEX_INITIALIZER};

static struct uvloop *thread_take(void)
{
    (void)pthread_mutex_lock(&thread.lock);
    if (thread.users_count == 0) {
        thread.u = uvloop_new("client");
        uvloop_start(thread.u);
    }
    thread.users_count++;
    struct uvloop *u = thread.u;
    (void)pthread_mutex_unlock(&thread.lock);
    return u;
}

static void thread_give(void)
{
    (void)pthread_mutex_lock(&thread.lock);
    thread.users_count--;
    if (thread.users_count == 0) {
        uvloop_stop(thread.u);
        uvloop_join(thread.u);
        uvloop_free(thread.u);
    }
    (void)pthread_mutex_unlock(&thread.lock);
}

/* --- Calls in flight (all under the lock) ---------------------------------- */

static bool slot_take(struct connection *c, struct connection_call *call)
{
    uint32_t at = 0;
    if (c->first_free != 0) {
        at = c->first_free - 1;
        c->first_free = c->slots[at].next_free;
    } else if (c->slots_used < CONNECTION_CALLS_MAX) {
        at = c->slots_used++;
    } else {
        return false;
    }
    struct slot *s = &c->slots[at];
    s->generation = (s->generation + 1) & ID_GENERATION_MASK;
    s->call = call;
    call->id = ID_MARK | (s->generation << ID_SLOT_BITS) | at;
    c->calls_count++;
    return true;
}

/* Take the call out; NULL when no call has this id (it has ended before). */
static struct connection_call *slot_give(struct connection *c, uint32_t id)
{
    uint32_t at = id & (CONNECTION_CALLS_MAX - 1);
    struct slot *s = &c->slots[at];
    if (at >= c->slots_used || s->call == NULL || s->call->id != id) {
        return NULL;
    }
    struct connection_call *call = s->call;
    s->call = NULL;
    s->next_free = c->first_free;
    c->first_free = at + 1;
    c->calls_count--;
    return call;
}

static void list_push(struct call_list *l, struct connection_call *call)
{
    call->next = NULL;
    if (l->tail != NULL) {
        l->tail->next = call;
    } else {
        l->head = call;
    }
    l->tail = call;
}

/* Take out every call whose deadline is not after limit_ms. */
static struct call_list calls_take(struct connection *c, uint64_t limit_ms)
{
    struct call_list taken = {NULL, NULL};
    c->due_ms = UINT64_MAX;
    for (uint32_t i = 0; i < c->slots_used; i++) {
        struct connection_call *call = c->slots[i].call;
        if (call != NULL && call->deadline_ms <= limit_ms) {
            (void)slot_give(c, call->id);
            list_push(&taken, call);
        } else if (call != NULL && call->deadline_ms < c->due_ms) {
            c->due_ms = call->deadline_ms;
        }
    }
    return taken;
}

/* The thread has something to do. */
static void post(struct connection *c)
{
    if (!c->is_posted) {
        c->is_posted = true;
        loop_post(uvloop_seam(c->u), &c->work);
    }
}

/* --- On the thread ------------------------------------------------------------------------------ */

static void lock(struct connection *c)
{
    (void)pthread_mutex_lock(&c->lock);
}

static void unlock(struct connection *c)
{
    (void)pthread_mutex_unlock(&c->lock);
}

/* Not under the lock: done() may call back. */
static void calls_end(struct call_list l, enum sg_err err)
{
    while (l.head != NULL) {
        struct connection_call *call = l.head;
        l.head = call->next;
        call->done(call, err, SPAN_NONE);
    }
}

static void on_tick(struct task *task)
{
    struct connection *c = CONTAINER_OF(task, struct connection, tick);
    uint64_t now_ms = monitor_now_ms();
    lock(c);
    struct call_list over = calls_take(c, now_ms);
    uint64_t due_ms = c->due_ms;
    unlock(c);
    if (due_ms != UINT64_MAX) {
        loop_after(uvloop_seam(c->u), &c->tick, due_ms - now_ms);
    }
    calls_end(over, SG_TIMEOUT);
}

static void on_redial(struct task *task)
{
    struct connection *c = CONTAINER_OF(task, struct connection, redial);
    c->stream = stream_connect(c->u, c->address, c->tries, &c->rules, c->tls, c);
    c->tries++;
}

static void be_up(struct connection *c)
{
    c->backoff_ms = RECONNECT_FIRST_MS;
    lock(c);
    c->is_up = true;
    bytes_clear(&c->refusal);
    unlock(c);
    if (c->changed != NULL) {
        c->changed(c->impl);
    }
}

static void on_up(struct stream *s)
{
    struct connection *c = stream_owner(s);
    c->is_logging_in = c->login.n > 0;
    if (c->is_logging_in) {
        uint8_t id[sizeof(uint32_t)];
        be32_put(id, ID_MARK);
        stream_send(s, span_of(id, sizeof id), span_bytes(&c->login));
    } else {
        be_up(c);
    }
}

/* The answer to login. One that refuses it is the answer to every call until the next try. */
static void on_login(struct connection *c, struct span reply)
{
    struct arena a = ARENA_INIT;
    struct reply r;
    char why[256] = "cannot read the node's response to the token";
    enum sg_err err = reply_decode(reply, &a, &r) == SG_OK ? r.err : SG_INVALID;

    c->is_logging_in = false;
    if (err == SG_OK) {
        be_up(c);
    } else {
        c->is_refused = err == SG_REFUSED;
        lock(c);
        bytes_set(&c->refusal, c->is_refused ? reply : SPAN_NONE);
        unlock(c);
        stream_close(c->stream, err != SG_INVALID ? span_cstr(r.text, why, sizeof why) : why);
    }
    arena_release(&a);
}

static void on_down(struct stream *s, const char *why)
{
    struct connection *c = stream_owner(s);
    lock(c);
    bool was_up = c->is_up;
    struct call_list broken = calls_take(c, UINT64_MAX);
    c->is_up = false;
    bytes_clear(&c->requests); /* Their calls end here: they must not leave over the next one. */
    if (!c->is_refused) {
        bytes_clear(&c->refusal);
    }
    (void)snprintf(c->why, sizeof c->why, "%s%s", why,
                   !stream_is_foreign(s) ? ""
                   : c->tls != NULL      ? ". Connect without certificates, or add tls to the node file"
                                         : ". Connect with a certificate: use '--cluster NAME' with the "
                                           "configuration from 'shardgate init'");
    c->is_foreign = stream_is_foreign(s);
    was_up = was_up || c->is_foreign; /* Nobody need wait for it. */
    unlock(c);
    was_up = was_up || c->is_refused;
    c->is_refused = false;
    c->stream = NULL;
    loop_after(uvloop_seam(c->u), &c->redial, c->backoff_ms);
    c->backoff_ms = c->backoff_ms * 2 < RECONNECT_LAST_MS ? c->backoff_ms * 2 : RECONNECT_LAST_MS;
    calls_end(broken, SG_UNKNOWN);
    if (was_up && c->changed != NULL) {
        c->changed(c->impl);
    }
}

static void on_message(struct stream *s, struct span message)
{
    struct connection *c = stream_owner(s);
    if (message.n < sizeof(uint32_t)) {
        stream_close(s, "the node sent a response that is too short to be valid");
        return;
    }
    if (c->is_logging_in) {
        on_login(c, span_of(message.p + sizeof(uint32_t), message.n - sizeof(uint32_t)));
        return;
    }
    lock(c);
    struct connection_call *call = slot_give(c, be32_get(message.p));
    unlock(c);
    if (call != NULL) { /* Else its time was over. */
        call->done(call, SG_OK, span_of(message.p + sizeof(uint32_t), message.n - sizeof(uint32_t)));
    }
}

static void on_door_answer(void *owner, uint32_t id, struct span reply)
{
    struct connection *c = owner;
    lock(c);
    struct connection_call *call = slot_give(c, id);
    unlock(c);
    if (call != NULL) { /* Else its time was over. */
        call->done(call, SG_OK, reply);
    }
}

/* What other threads want: requests sent, a call's time watched, the end. */
static void on_work(struct task *task)
{
    struct connection *c = CONTAINER_OF(task, struct connection, work);
    struct loop *loop = uvloop_seam(c->u);
    lock(c);
    c->is_posted = false;
    struct bytes requests = c->requests;
    c->requests = BYTES_NONE;
    uint64_t due_ms = c->due_ms;
    bool is_closing = c->is_closing;
    unlock(c);
    if (!is_closing) {
        uint64_t now_ms = monitor_now_ms();
        if (requests.n > 0 && c->stream != NULL) {
            stream_send_messages(c->stream, span_bytes(&requests));
        }
        bytes_release(&requests);
        if (due_ms != UINT64_MAX) {
            loop_after(loop, &c->tick, due_ms > now_ms ? due_ms - now_ms : 0);
        }
        return;
    }
    bytes_release(&requests);
    loop_cancel(loop, &c->redial);
    loop_cancel(loop, &c->tick);
    if (c->stream != NULL) {
        stream_drop(c->stream);
    }
    lock(c);
    c->is_gone = true;
    (void)pthread_cond_signal(&c->gone);
    unlock(c); /* c may be gone from here on. */
}

/* --- For the caller ------------------------------------------------------------------------------- */

bool connection_is_up(struct connection *c)
{
    lock(c);
    bool is_up = c->is_up || c->refusal.n > 0;
    unlock(c);
    return is_up;
}

bool connection_is_hopeless(struct connection *c)
{
    lock(c);
    bool is_hopeless = c->is_foreign && !c->is_up;
    unlock(c);
    return is_hopeless;
}

void connection_explain(struct connection *c, char *why, size_t why_size)
{
    lock(c);
    (void)snprintf(why, why_size, "%s: %s", c->address, c->why[0] != '\0' ? c->why : "no response");
    unlock(c);
}

void connection_send(struct connection *c, struct connection_call *call, struct span request,
                     uint32_t timeout_ms)
{
    uint8_t id[sizeof(uint32_t)];
    CHECK(request.n <= REQUEST_SIZE_MAX_BYTES);
    call->deadline_ms = monitor_now_ms() + timeout_ms;
    lock(c);
    bool is_closing = c->is_closing;
    if (!is_closing && !c->is_up && c->refusal.n > 0) {
        struct bytes refusal = BYTES_NONE;
        bytes_set(&refusal, span_bytes(&c->refusal));
        unlock(c);
        call->done(call, SG_OK, span_bytes(&refusal));
        bytes_release(&refusal);
        return;
    }
    if (is_closing || !c->is_up || !slot_take(c, call)) {
        unlock(c);
        call->done(call, is_closing ? SG_STOPPED : SG_UNAVAILABLE, SPAN_NONE);
        return;
    }
    uint32_t number = call->id; /* The call may be over, and gone, as soon as the lock is free. */
    if (c->doorway == NULL) {
        be32_put(id, number);
        stream_write_message(c->is_local, span_of(id, sizeof id), request, &c->requests);
    }
    c->due_ms = call->deadline_ms < c->due_ms ? call->deadline_ms : c->due_ms;
    post(c);
    unlock(c);
    if (c->doorway != NULL) {
        doorway_ask(c->doorway, number, request);
    }
}

void connection_abandon(struct connection *c, struct connection_call *call)
{
    lock(c);
    call->deadline_ms = 0;
    c->due_ms = 0;
    post(c);
    unlock(c);
}

/* --- Life ------------------------------------------------------------------------------------------ */

static void make_login(struct connection *c, const char *token)
{
    struct request_arg arg = {span_str("token"), span_str(token)};
    const struct request r = {.kind = REQUEST_LOGIN, .args = &arg, .args_count = 1};
    request_encode(&r, &c->login);
}

enum sg_err connection_new(const struct connection_options *options, struct connection **out, char *why,
                           size_t why_size)
{
    enum sg_err err =
        options->door != NULL ? SG_OK : stream_address_check("address", options->address, why, why_size);
    if (err != SG_OK) {
        return err;
    }
    struct connection *c = mem_zalloc(1, sizeof *c);
    c->address = mem_strdup(options->address);
    c->is_local = strncmp(options->address, "ipc:", 4) == 0;
    c->changed = options->changed;
    c->impl = options->impl;
    c->tls = options->tls != NULL ? tls_identity_ref(options->tls) : NULL;
    (void)snprintf(c->cluster, sizeof c->cluster, "%s", options->cluster != NULL ? options->cluster : "");
    c->rules = (struct stream_rules){
        .protocol = STREAM_REQ,
        .peer = STREAM_REP,
        .message_size_max_bytes = REPLY_SIZE_MAX_BYTES + sizeof(uint32_t),
        .tls = {.cluster = c->cluster, .wants_node = true},
        .up = on_up,
        .message = on_message,
        .down = on_down,
    };
    if (options->token != NULL && (c->is_local || c->tls != NULL)) {
        make_login(c, options->token); /* In clear anybody on the way could take it. */
    }
    c->slots = mem_zalloc(CONNECTION_CALLS_MAX, sizeof *c->slots);
    c->due_ms = UINT64_MAX;
    c->backoff_ms = RECONNECT_FIRST_MS;
    c->redial.run = on_redial;
    c->tick.run = on_tick;
    c->work.run = on_work;
    CHECK(pthread_mutex_init(&c->lock, NULL) == 0);
    CHECK(pthread_cond_init(&c->gone, NULL) == 0);
    c->u = thread_take();
    if (options->door != NULL) {
        c->doorway = doorway_new(options->door, on_door_answer, c);
        c->is_up = true;
    } else {
        loop_post(uvloop_seam(c->u), &c->redial);
    }
    *out = c;
    return SG_OK;
}

void connection_free(struct connection *c)
{
    if (c->doorway != NULL) {
        doorway_close(c->doorway);
    }
    lock(c);
    c->is_closing = true;
    struct call_list open = calls_take(c, UINT64_MAX);
    post(c);
    while (!c->is_gone) {
        (void)pthread_cond_wait(&c->gone, &c->lock);
    }
    unlock(c);
    calls_end(open, SG_STOPPED);
    thread_give();
    tls_identity_unref(c->tls);
    (void)pthread_cond_destroy(&c->gone);
    (void)pthread_mutex_destroy(&c->lock);
    bytes_release(&c->requests);
    bytes_release(&c->refusal);
    if (c->login.n > 0) {
        explicit_bzero(c->login.p, c->login.n);
    }
    bytes_release(&c->login);
    mem_free(c->slots);
    mem_free(c->address);
    mem_free(c);
}
