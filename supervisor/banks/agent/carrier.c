#include "supervisor/banks/agent/carrier.h"

#include <stdio.h>

#include "proto/base/mem.h"
#include "supervisor/banks/directory/directory.h"
#include "supervisor/banks/common/gpg.h"
#include "supervisor/banks/common/unpack.h"
#include "supervisor/banks/agent/kind.h"

/* A connection that nobody uses at the moment. */
struct idle {
    struct idle *next;
    const struct bank_kind *kind;
    struct bytes login, server;
    void *session;
    uint64_t since_ms; /* Monotonic. */
};

struct carrier {
    struct loop *loop;
    const struct allowed *allowed; /* NULL: all directories. */
    const struct bank_node *node;
    struct idle *idle; /* The one used last comes first. */
    size_t idle_count;
    struct idle *held; /* Each has an open file, and serves only the request that closes it. */
    size_t running_count;
    struct task sweep; /* Of idle connections; armed while there are some. */
};

/* By enum endpoint_kind. NULL: no configuration with it is accepted. */
static const struct bank_kind *const kinds[] = {
    [ENDPOINT_DIRECTORY] = &bank_directory,
    [ENDPOINT_SFTP] = &bank_sftp,
    [ENDPOINT_FTP] = &bank_ftp,
    [ENDPOINT_FTPS] = &bank_ftp,
    [ENDPOINT_PROGRAM] = &bank_program,
};

static const struct bank_kind *kind_of(const struct endpoint_settings *e)
{
    size_t i = (size_t)e->kind;
    return i < sizeof kinds / sizeof kinds[0] ? kinds[i] : NULL;
}

/* --- What requests share ------------------------------------------------------------- */

/* Shards of one endpoint share it, whatever the endpoint is called by now. */
static void describe(void *impl, const struct endpoint_settings *e, struct bank_way *way)
{
    const struct bank_kind *kind = kind_of(e);
    (void)impl;
    bytes_printf(&way->place, "%d", (int)e->kind);
    bytes_append(&way->place, "", 1);
    way->connections = BANK_DIRECTORY_REQUESTS;
    if (kind == NULL) {
        return;
    }
    kind->key(e, &way->place);
    if (kind->server == NULL) {
        bytes_append_span(&way->server, span_bytes(&way->place));
    } else {
        way->connections = kind->server(e, &way->server);
        CHECK(way->connections <= BANK_SERVER_REQUESTS_MAX);
    }
    struct digest gpg = gpg_settings_digest(&e->gpg);
    if (!digest_is_none(&gpg)) { /* Whether it can be used depends on its keys, too. */
        bytes_append(&way->place, gpg.b, sizeof gpg.b);
    }
}

/* --- Connections between requests ------------------------------------------------------ */

/* Ending one, which may block. */
struct hang_up {
    struct work work;
    const struct bank_kind *kind;
    void *session;
};

static void hang_up_run(struct work *w)
{
    struct hang_up *h = CONTAINER_OF(w, struct hang_up, work);
    h->kind->hang_up(h->session);
}

static void hang_up_done(struct work *w)
{
    mem_free(CONTAINER_OF(w, struct hang_up, work));
}

/* Takes it out of the list; its session is the caller's. */
static void *unlink_session(struct idle **at)
{
    struct idle *i = *at;
    void *session = i->session;
    *at = i->next;
    bytes_release(&i->login);
    bytes_release(&i->server);
    mem_free(i);
    return session;
}

static void *idle_take(struct carrier *c, struct idle **at)
{
    c->idle_count--;
    return unlink_session(at);
}

static void end_session(struct carrier *c, struct idle **at)
{
    struct hang_up *h = mem_zalloc(1, sizeof *h);
    h->work = (struct work){.run = hang_up_run, .done = hang_up_done};
    h->kind = (*at)->kind;
    h->session = unlink_session(at);
    loop_elsewhere(c->loop, WORKER_BANK, &h->work);
}

static void idle_end(struct carrier *c, struct idle **at)
{
    c->idle_count--;
    end_session(c, at);
}

static struct idle **find_held(struct carrier *c, const void *held)
{
    struct idle **at = &c->held;
    while (*at != held) {
        at = &(*at)->next;
    }
    return at;
}

static void session_hold(struct carrier *c, struct bank_errand *x)
{
    struct idle *i = mem_zalloc(1, sizeof *i);
    *i = (struct idle){.next = c->held, .kind = x->kind, .session = x->session};
    c->held = i;
    x->held = i;
}

static void drop(void *impl, void *held)
{
    end_session(impl, find_held(impl, held));
}

static void sweep_run(struct task *t)
{
    struct carrier *c = CONTAINER_OF(t, struct carrier, sweep);
    uint64_t now_ms = loop_now_ms(c->loop);
    uint64_t next_ms = 0;
    for (struct idle **at = &c->idle; *at != NULL;) {
        uint64_t end_ms = (*at)->since_ms + BANK_SESSION_IDLE_MS;
        if (end_ms <= now_ms) {
            idle_end(c, at);
        } else {
            next_ms = next_ms == 0 || end_ms < next_ms ? end_ms : next_ms;
            at = &(*at)->next;
        }
    }
    if (next_ms > 0) {
        loop_after(c->loop, &c->sweep, next_ms - now_ms);
    }
}

/* One that was made the same way. Where there is none, another one to the same server must go
 * for the new one, so that there are never more than the server's `connections`. */
static void session_take(struct carrier *c, struct bank_errand *x, struct span server)
{
    struct idle **other = NULL;
    for (struct idle **at = &c->idle; *at != NULL; at = &(*at)->next) {
        if (span_eq(span_bytes(&(*at)->login), span_bytes(&x->login))) {
            x->session = idle_take(c, at);
            return;
        }
        if (span_eq(span_bytes(&(*at)->server), server)) {
            other = at;
        }
    }
    if (other != NULL) {
        idle_end(c, other);
    }
}

static void session_give(struct carrier *c, struct bank_errand *x)
{
    struct idle *i = mem_zalloc(1, sizeof *i);
    *i = (struct idle){.next = c->idle,
                       .kind = x->kind,
                       .login = x->login,
                       .session = x->session,
                       .since_ms = loop_now_ms(c->loop)};
    (void)x->kind->server(x->request->endpoint, &i->server);
    x->login = BYTES_NONE;
    c->idle = i;
    if (++c->idle_count > BANK_SESSIONS_IDLE_MAX) {
        struct idle **last = &c->idle;
        while ((*last)->next != NULL) {
            last = &(*last)->next;
        }
        idle_end(c, last);
    }
    if (!c->sweep.armed) {
        loop_after(c->loop, &c->sweep, BANK_SESSION_IDLE_MS);
    }
}

/* --- At work -------------------------------------------------------------------------------- */

static void execute(struct bank_errand *x, struct bank_request *r)
{
    if (r->op == BANK_ENCRYPT) {
        gpg_encrypt(r, x->carrier->node);
    } else if (r->op == BANK_UNPACK) {
        unpack(r, x->carrier->node);
    } else if (x->kind == &bank_directory) { /* Of this machine: its node's file says which. */
        directory_execute_within(x->carrier->allowed, r);
    } else {
        x->kind->execute(r, &x->session, x->carrier->node);
    }
    if (r->op == BANK_PROBE && r->answer == BANK_OK && r->endpoint->gpg.encrypt_to_count > 0) {
        gpg_probe(r, x->carrier->node);
    }
}

/* Touches the errand and nothing of the carrier that changes, so that a bank that hangs can be
 * left behind when the process ends. */
static void errand_run(struct work *w)
{
    struct bank_errand *x = CONTAINER_OF(w, struct bank_errand, work);
    struct bank_request *r = x->request;
    r->found = BANK_CLASS_UNKNOWN;
    r->free_bytes = 0;
    r->key = (struct bank_key){.until_ms = 0};
    if (x->kind != NULL) {
        execute(x, r);
        return;
    }
    r->answer = BANK_FAILED;
    (void)snprintf(r->text, sizeof r->text,
                   "this node's version of Shardgate does not support the endpoint's kind. Correct the "
                   "endpoint, or upgrade this node");
}

static void errand_done(struct work *w)
{
    struct bank_errand *x = CONTAINER_OF(w, struct bank_errand, work);
    struct carrier *c = x->carrier;
    c->running_count--;
    if (x->session != NULL && x->request->is_open) {
        session_hold(c, x);
    } else if (x->session != NULL) {
        session_give(c, x);
    }
    bytes_release(&x->login);
    x->done(x);
}

static void carry(void *impl, struct bank_errand *x)
{
    struct carrier *c = impl;
    x->carrier = c;
    x->kind = kind_of(x->request->endpoint);
    x->login = BYTES_NONE;
    x->session = NULL;
    x->work.run = errand_run;
    x->work.done = errand_done;
    if (x->kind != NULL && x->kind->login != NULL && !bank_is_of_node(x->request->op)) {
        struct bytes server = BYTES_NONE;
        (void)x->kind->server(x->request->endpoint, &server);
        x->kind->login(x->request->endpoint, &x->login);
        if (x->held != NULL) {
            x->session = unlink_session(find_held(c, x->held));
            x->held = NULL;
        } else {
            session_take(c, x, span_bytes(&server));
        }
        bytes_release(&server);
    }
    c->running_count++;
    loop_elsewhere(c->loop, WORKER_BANK, &x->work);
}

static void carrier_free(void *impl)
{
    struct carrier *c = impl;
    while (c->idle != NULL) {
        const struct bank_kind *kind = c->idle->kind;
        kind->hang_up(idle_take(c, &c->idle));
    }
    while (c->held != NULL) {
        const struct bank_kind *kind = c->held->kind;
        kind->hang_up(unlink_session(&c->held));
    }
    loop_cancel(c->loop, &c->sweep);
    if (c->running_count == 0) { /* Else a worker that hangs still reads it, while the process ends. */
        mem_free(c);
    }
}

const struct bank_carrier carrier_real = {
    .describe = describe, .carry = carry, .drop = drop, .free = carrier_free};

const struct bank_node bank_node_bare = {.name = "", .secrets_dir = ""};

struct carrier *carrier_new(struct loop *loop, const struct bank_node *node)
{
    struct carrier *c = mem_zalloc(1, sizeof *c);
    c->loop = loop;
    c->node = node;
    c->sweep.run = sweep_run;
    return c;
}

void carrier_confine(struct carrier *c, const struct allowed *allowed)
{
    c->allowed = allowed;
}
