#include "supervisor/daemon/server.h"

#include <netinet/in.h>
#include <stdatomic.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>

#include "proto/base/check.h"
#include "proto/base/logger.h"
#include "proto/base/loop.h"
#include "proto/base/mem.h"
#include "proto/client.h"
#include "proto/settings/token.h"
#include "supervisor/net/stream.h"
#include "supervisor/net/uv_loop.h"

/* In front of a request stand the names of those who passed it on, four bytes each, and the id
 * that the client gave it, the first with its top bit set. All of it goes back with the reply. */
#define HEAD_WORDS 8
#define HEAD_SIZE (4 * (size_t)HEAD_WORDS)

/* In order of coming. */
struct clients {
    struct server_client *head, **tail;
};

/* A client's connection. It stays as long as calls of it are with the node. */
struct server_client {
    struct server *server;
    struct stream *stream; /* NULL: it has gone. */
    struct share *share;   /* NULL: it has not asked yet. */
    struct share *place;   /* With others from its address that have not asked, either; NULL: it has. */
    uint64_t came_ms;
    unsigned calls_count;
    char who[CALLER_SIZE], host[INET6_ADDRSTRLEN]; /* When it has gone: calls may still wait. */
    bool was_up;
    bool is_told; /* There were too many as it came. */
    bool has_asked;
    struct clients *list;
    struct server_client *next, **at;
};

struct server_call {
    struct server_client *client;
    struct server_call *next; /* In the queue. */
    struct server_call *next_open, **at_open;
    size_t head_size, size;
    uint8_t data[]; /* Head, request. */
};

struct server {
    struct server_options options;
    struct loop *loop;
    struct stream_rules rules;
    struct stream_budget budget, unsent;
    struct shares shares, places;
    struct stream_port *ports[SERVER_ADDRESSES_MAX];
    size_t ports_count;
    struct clients silent, clients; /* Those that have never asked anything, and the others. */
    struct server_call *calls;      /* With the node, or in the queue. */
    struct server_call *head, **tail;
    struct task drain;
    struct server_client *told[CLIENT_CONNECTIONS_TOLD_MAX]; /* NULL: free. */
    size_t told_next;                                        /* The oldest. */
    uint64_t told_ms;                                        /* That somebody was refused, */
    uint64_t greedy_ms;                                      /* or closed for what he does not take. */
    struct bytes busy_reply, crowded_reply, untaken_reply;
    _Atomic uint64_t requests, busy, connections;
};

/* --- Clients come and go -------------------------------------------------------------------- */

static void client_untell(struct server_client *c)
{
    struct server *s = c->server;
    for (size_t i = 0; c->is_told && i < CLIENT_CONNECTIONS_TOLD_MAX; i++) {
        if (s->told[i] == c) {
            s->told[i] = NULL;
        }
    }
    c->is_told = false;
}

static void list_add(struct clients *list, struct server_client *c)
{
    c->list = list;
    c->next = NULL;
    c->at = list->tail;
    *list->tail = c;
    list->tail = &c->next;
}

static void list_remove(struct server_client *c)
{
    *c->at = c->next;
    if (c->next != NULL) {
        c->next->at = c->at;
    } else {
        c->list->tail = c->at;
    }
}

static void client_leave_place(struct server_client *c)
{
    if (c->place != NULL) {
        share_leave(c->place);
        c->place = NULL;
    }
}

/* It has asked, or is to go: it is no longer the one that makes room. */
static void client_move(struct server_client *c)
{
    client_leave_place(c);
    list_remove(c);
    list_add(&c->server->clients, c);
}

static void client_free(struct server_client *c)
{
    client_leave_place(c);
    list_remove(c);
    if (c->share != NULL) {
        share_leave(c->share);
    }
    mem_free(c);
}

/* Of those that never asked anything: the first from the address that has most of them, c among them, and
 * rather from that of c. Who is the only one from his has a moment to ask: nobody throws him out by coming
 * again and again. some: there are any. */
static struct server_client *find_silent(const struct server *s, const struct server_client *c, bool *some)
{
    struct server_client *first = NULL;
    struct server_client *most = NULL;
    unsigned most_count = 2;
    for (struct server_client *o = s->silent.head; o != NULL; o = o->next) {
        if (o == c || o->is_told) {
            continue;
        }
        unsigned count = 2 * share_members(o->place) + (o->place == c->place ? 1 : 0);
        first = first == NULL ? o : first;
        if (count > most_count) {
            most = o;
            most_count = count;
        }
    }
    *some = first != NULL;
    bool had_time = first != NULL && loop_now_ms(s->loop) - first->came_ms >= CLIENT_FIRST_MS;
    return most == NULL && had_time ? first : most;
}

/* Who makes room for c when there are too many connections: one that never asked anything; else, of the name
 * that has most of them, the first that waits for no answer. So nobody keeps others out, neither by a crowd
 * that says nothing nor by one that asks now and then; and whoever has not asked himself takes no place from
 * those who have while another one is silent. NULL: nobody, c waits. */
static struct server_client *find_room(const struct server *s, const struct server_client *c)
{
    bool some;
    struct server_client *most = find_silent(s, c, &some);
    if (most != NULL || (some && !c->has_asked)) {
        return most;
    }
    for (struct server_client *o = s->clients.head; o != NULL; o = o->next) {
        if (o != c && !o->is_told && o->stream != NULL && o->share != NULL && o->calls_count == 0 &&
            share_members(o->share) > (most == NULL ? 1 : share_members(most->share))) {
            most = o;
        }
    }
    return most;
}

/* false: nobody has. */
static bool make_room(struct server *s, const struct server_client *c)
{
    struct server_client *leaves = find_room(s, c);
    if (leaves != NULL) {
        client_move(leaves);
        stream_close(leaves->stream, "");
    }
    return leaves != NULL;
}

/* Descriptors are kept back from clients, for what moves payments. */
static void *on_accepted(void *impl, struct stream *stream)
{
    struct server *s = impl;
    struct server_client *c = mem_zalloc(1, sizeof *c);
    *c = (struct server_client){.server = s,
                                .stream = stream,
                                .place = share_join(&s->places, stream_host(stream)),
                                .came_ms = loop_now_ms(s->loop)};
    list_add(&s->silent, c);
    s->connections++;
    if (s->connections > s->options.connections_max && !make_room(s, c)) {
        struct server_client *oldest = s->told[s->told_next];
        s->told[s->told_next] = c;
        s->told_next = (s->told_next + 1) % CLIENT_CONNECTIONS_TOLD_MAX;
        c->is_told = true;
        if (oldest != NULL) {
            oldest->is_told = false;
            stream_close(oldest->stream, "");
        }
    }
    return c;
}

static void on_up(struct stream *stream)
{
    struct server_client *c = stream_owner(stream);
    c->was_up = true;
}

static void on_down(struct stream *stream, const char *why)
{
    struct server_client *c = stream_owner(stream);
    struct server *s = c->server;
    uint64_t now_ms = loop_now_ms(s->loop);
    /* Clients come and go; one that never was let in wants to know why. */
    if (!c->was_up && why[0] != '\0' && (s->told_ms == 0 || now_ms - s->told_ms >= 1000)) {
        const struct log_scope scope = {.node = s->options.name};
        s->told_ms = now_ms;
        LOG(CLIENT_REFUSED, &scope, "certificate=%s why=%s", LOG_TEXT(stream_peer(stream)), LOG_TEXT(why));
    }
    client_untell(c);
    c->server->connections--;
    (void)snprintf(c->who, sizeof c->who, "%s", stream_peer(stream));
    (void)snprintf(c->host, sizeof c->host, "%s", stream_host(stream));
    c->stream = NULL;
    if (c->calls_count == 0) {
        client_free(c);
    }
}

/* Others may have gone since it came, and those that say nothing go for who asks. */
static bool is_crowded_out(struct server_client *c)
{
    struct server *s = c->server;
    if (c->is_told && (s->connections <= s->options.connections_max || make_room(s, c))) {
        client_untell(c);
    }
    return c->is_told;
}

/* --- Requests --------------------------------------------------------------------------------- */

/* 0: there is none. */
static size_t head_size(struct span message)
{
    for (size_t at = 0; at + 4 <= message.n && at < HEAD_SIZE; at += 4) {
        if ((message.p[at] & 0x80u) != 0) {
            return at + 4;
        }
    }
    return 0;
}

static void answer_reply(struct server_client *c, struct span head, const struct reply *r)
{
    struct bytes encoded = BYTES_NONE;
    reply_encode(r, &encoded);
    stream_send(c->stream, head, span_bytes(&encoded));
    bytes_release(&encoded);
}

static void answer(struct server_client *c, struct span head, enum sg_err err, const char *text)
{
    const struct reply r = {.err = err, .text = span_str(text)};
    answer_reply(c, head, &r);
}

/* Is it a login? Then it has been answered. */
static bool log_in(struct server_client *c, struct span head, struct span data)
{
    struct arena a = ARENA_INIT;
    struct request r;
    struct token token;
    const char *bad = "";
    char why[256] = "";
    char who[CALLER_SIZE];
    enum sg_err err = SG_REFUSED;
    bool is_login = data.n <= STREAM_STRANGE_MAX_BYTES && request_decode(data, &a, &r, &bad) == SG_OK &&
                    r.kind == REQUEST_LOGIN;

    if (is_login && !token_read(request_arg(&r, "token"), &token)) {
        answer(c, head, SG_REFUSED, "the token is malformed. Create one with 'shardgate tokens create'");
    } else if (is_login) {
        err = c->server->options.login(c->server->options.impl, token_caller(&token, who), why, sizeof why);
        if (err == SG_OK) {
            stream_admit(c->stream, who);
        }
        answer(c, head, err, err == SG_OK ? "" : why);
    }
    arena_release(&a);
    return is_login;
}

/* Does he ask too often? Then he has been answered so. */
static bool put_off(struct server_client *c, struct span head)
{
    struct server *s = c->server;
    const char *who = stream_peer(c->stream);
    char why[256];
    uint32_t wait_ms = shares_wait_ms(&s->shares, who[0] != '\0' ? who : stream_host(c->stream),
                                      loop_now_ms(s->loop), why, sizeof why);
    if (wait_ms > 0) {
        const struct reply r = {.err = SG_BUSY, .text = span_str(why), .retry_after_ms = wait_ms};
        s->busy++;
        answer_reply(c, head, &r);
    }
    return wait_ms > 0;
}

static void on_message(struct stream *stream, struct span message)
{
    struct server_client *c = stream_owner(stream);
    struct server *s = c->server;
    size_t head = head_size(message);
    bool is_first = !c->has_asked;
    if (head == 0 || message.n - head > REQUEST_SIZE_MAX_BYTES) {
        stream_close(stream, "the client sent a request that has no request ID or exceeds the size limit");
        return;
    }
    struct span request = span_of(message.p + head, message.n - head);
    if (is_first) {
        c->has_asked = true;
        client_move(c);
    }
    if (is_first && s->options.login != NULL && log_in(c, span_of(message.p, head), request)) {
        return;
    }
    if (stream_is_strange(stream)) {
        answer(c, span_of(message.p, head), SG_REFUSED,
               "authentication is required. Present a certificate, or send a token with the first request");
        return;
    }
    if (put_off(c, span_of(message.p, head))) {
        return;
    }
    if (c->share == NULL) {
        c->share = share_join(&s->shares, stream_peer(stream));
    }
    bool is_crowded = is_crowded_out(c);
    if (is_crowded || !share_begin(c->share)) {
        s->busy++;
        stream_send(stream, span_of(message.p, head),
                    span_bytes(is_crowded ? &s->crowded_reply : &s->busy_reply));
        return;
    }
    struct server_call *call = mem_alloc(sizeof *call + message.n);
    *call = (struct server_call){
        .client = c, .next_open = s->calls, .at_open = &s->calls, .head_size = head, .size = message.n};
    memcpy(call->data, message.p, message.n);
    if (s->calls != NULL) {
        s->calls->at_open = &call->next_open;
    }
    s->calls = call;
    c->calls_count++;
    s->requests++;
    *s->tail = call;
    s->tail = &call->next;
    if (!s->drain.armed) {
        loop_defer(s->loop, &s->drain);
    }
}

static void on_drain(struct task *task)
{
    struct server *s = CONTAINER_OF(task, struct server, drain);
    size_t taken_bytes = 0;
    for (unsigned i = 0; i < REQUESTS_TURN_MAX && taken_bytes < REQUESTS_TURN_BYTES && s->head != NULL; i++) {
        struct server_call *call = s->head;
        taken_bytes += call->size;
        s->head = call->next;
        s->tail = s->head == NULL ? &s->head : s->tail;
        s->options.request(s->options.impl, call,
                           span_of(call->data + call->head_size, call->size - call->head_size));
    }
    if (s->head != NULL) { /* The rest in a later turn: others of this loop come in between. */
        loop_after(s->loop, &s->drain, 0);
    }
}

static void call_free(struct server_call *call)
{
    *call->at_open = call->next_open;
    if (call->next_open != NULL) {
        call->next_open->at_open = call->at_open;
    }
    mem_free(call);
}

/* All answers that wait hold too much: who has most of them goes, and nobody else notices. */
static void relieve(struct server *s)
{
    while (s->unsent.used_bytes > s->unsent.max_bytes) {
        const struct log_scope scope = {.node = s->options.name};
        uint64_t now_ms = loop_now_ms(s->loop);
        struct server_client *most = NULL;
        for (struct server_client *c = s->clients.head; c != NULL; c = c->next) {
            if (c->stream != NULL &&
                (most == NULL || stream_unsent_bytes(c->stream) > stream_unsent_bytes(most->stream))) {
                most = c;
            }
        }
        CHECK(most != NULL);
        if (s->greedy_ms == 0 || now_ms - s->greedy_ms >= 1000) {
            s->greedy_ms = now_ms;
            LOG(CLIENT_CLOSED, &scope, "who=%s from=%s unsent=%zu", LOG_TEXT(stream_peer(most->stream)),
                LOG_TEXT(stream_host(most->stream)), stream_unsent_bytes(most->stream));
        }
        stream_close(most->stream, "");
    }
}

void server_reply(struct server_call *call, struct bytes *reply)
{
    struct server_client *c = call->client;
    struct server *s = c->server;
    CHECK(reply->n <= REPLY_SIZE_MAX_BYTES);
    CHECK(c->calls_count > 0);
    c->calls_count--;
    share_end(c->share);
    if (c->stream != NULL) {
        bool has_room = reply->n <= CLIENT_ANSWER_SMALL_BYTES ||
                        stream_unsent_bytes(c->stream) + reply->n <= CLIENT_UNSENT_MAX_BYTES;
        stream_send(c->stream, span_of(call->data, call->head_size),
                    span_bytes(has_room ? reply : &s->untaken_reply));
        relieve(s);
    } else if (c->calls_count == 0) {
        client_free(c);
    }
    bytes_release(reply);
    call_free(call);
}

const char *server_caller(const struct server_call *call)
{
    const struct server_client *c = call->client;
    return c->stream != NULL ? stream_peer(c->stream) : c->who;
}

const char *server_caller_host(const struct server_call *call)
{
    const struct server_client *c = call->client;
    return c->stream != NULL ? stream_host(c->stream) : c->host;
}

/* --- Life ----------------------------------------------------------------------------------------- */

static void encode_busy(struct server *s)
{
    const struct reply busy = {
        .err = SG_BUSY,
        .text = span_str("this node has too many requests in progress. Retry shortly, or use another node"),
    };
    const struct reply crowded = {
        .err = SG_BUSY,
        .text = span_str("this node has too many client connections. Close some, or use another node"),
    };
    /* It was carried out, but its answer is lost: as when a connection breaks. */
    const struct reply untaken = {
        .err = SG_UNKNOWN,
        .text = span_str("the response was dropped because this connection has too many unread responses. "
                         "Read them, and send fewer requests at once"),
    };
    reply_encode(&untaken, &s->untaken_reply);
    reply_encode(&busy, &s->busy_reply);
    reply_encode(&crowded, &s->crowded_reply);
}

enum sg_err server_open(const struct server_options *options, struct server **out, char *why, size_t why_size)
{
    CHECK(options->addresses_count > 0);
    CHECK(options->addresses_count <= SERVER_ADDRESSES_MAX);
    struct server *s = mem_zalloc(1, sizeof *s);
    s->options = *options;
    s->options.connections_max =
        options->connections_max != 0 ? options->connections_max : CLIENT_CONNECTIONS_MAX;
    s->shares.per_second = options->requests_per_second;
    s->loop = uvloop_seam(options->loop);
    s->tail = &s->head;
    s->silent.tail = &s->silent.head;
    s->clients.tail = &s->clients.head;
    s->drain.run = on_drain;
    s->budget.max_bytes = CLIENT_HALF_MAX_BYTES;
    s->unsent.max_bytes = CLIENTS_UNSENT_MAX_BYTES;
    s->rules = (struct stream_rules){
        .protocol = STREAM_REP,
        .peer = STREAM_REQ,
        .message_size_max_bytes = REQUEST_SIZE_MAX_BYTES + HEAD_SIZE,
        .idle_ms = CLIENT_IDLE_MS,
        .budget = &s->budget,
        .unsent = &s->unsent,
        .tls = {.cluster = options->cluster, .takes_nobody = options->login != NULL},
        .up = on_up,
        .message = on_message,
        .down = on_down,
    };
    encode_busy(s);
    for (size_t i = 0; i < options->addresses_count; i++) {
        enum sg_err err = stream_listen(options->loop, options->addresses[i], &s->rules, options->tls,
                                        on_accepted, s, &s->ports[i], why, why_size);
        if (err != SG_OK) {
            server_close(s);
            return err;
        }
        s->ports_count++;
    }
    *out = s;
    return SG_OK;
}

void server_identity(struct server *s, struct tls_identity *tls)
{
    for (size_t i = 0; i < s->ports_count; i++) {
        stream_port_identity(s->ports[i], tls);
    }
}

struct shares *server_shares(struct server *s)
{
    return &s->shares;
}

struct server_stats server_stats(struct server *s)
{
    return (struct server_stats){.requests = s->requests,
                                 .busy = s->busy,
                                 .inflight = s->shares.inflight,
                                 .connections = s->connections};
}

void server_close(struct server *s)
{
    for (size_t i = 0; i < s->ports_count; i++) {
        stream_port_close(s->ports[i]);
    }
    while (s->calls != NULL) {
        call_free(s->calls);
    }
    while (s->silent.head != NULL) {
        client_move(s->silent.head);
    }
    while (s->clients.head != NULL) {
        if (s->clients.head->stream != NULL) {
            stream_drop(s->clients.head->stream);
        }
        client_free(s->clients.head);
    }
    loop_cancel(s->loop, &s->drain);
    shares_release(&s->shares);
    bytes_release(&s->busy_reply);
    bytes_release(&s->crowded_reply);
    bytes_release(&s->untaken_reply);
    mem_free(s);
}
