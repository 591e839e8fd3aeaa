#include "tests/support/tally.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <stdio.h>
#include <string.h>
#include <time.h>

#include "proto/base/loop.h"
#include "proto/client.h"

#define LIMIT_S 20

void tally_init(struct tally *t)
{
    memset(t, 0, sizeof(*t));
    (void)pthread_mutex_init(&t->lock, NULL);
    (void)pthread_cond_init(&t->changed, NULL);
}

void tally_done(struct connection_call *call, enum sg_err err, struct span data)
{
    struct probe *p = CONTAINER_OF(call, struct probe, call);
    struct tally *t = p->tally;
    struct arena a = ARENA_INIT;
    struct reply reply = {.err = err};
    bool wrong = err == SG_OK && reply_decode(data, &a, &reply) != SG_OK;
    wrong = wrong || (reply.err == SG_OK && reply.json.n > 0 && !span_is(reply.json, p->echo));
    (void)pthread_mutex_lock(&t->lock);
    t->ended[reply.err]++;
    t->total++;
    t->wrong += wrong;
    (void)pthread_cond_broadcast(&t->changed);
    (void)pthread_mutex_unlock(&t->lock);
    arena_release(&a);
}

void tally_changed(void *impl)
{
    struct tally *t = impl;
    (void)pthread_mutex_lock(&t->lock);
    t->changes++;
    (void)pthread_cond_broadcast(&t->changed);
    (void)pthread_mutex_unlock(&t->lock);
}

bool tally_wait(struct tally *t, const unsigned *counter, unsigned value)
{
    struct timespec limit;
    (void)clock_gettime(CLOCK_REALTIME, &limit);
    limit.tv_sec += LIMIT_S;
    int rc = 0;
    (void)pthread_mutex_lock(&t->lock);
    while (*counter < value && rc == 0) {
        rc = pthread_cond_timedwait(&t->changed, &t->lock, &limit);
    }
    bool reached = *counter >= value;
    (void)pthread_mutex_unlock(&t->lock);
    return reached;
}

struct connection *tally_dial(const char *address, struct tls_identity *tls, struct tally *t)
{
    struct connection *c = NULL;
    char why[200] = "";
    unsigned changes = t->changes;
    const struct connection_options options = {
        .address = address, .tls = tls, .cluster = "test", .changed = tally_changed, .impl = t};
    assert_int_equal(connection_new(&options, &c, why, sizeof(why)), SG_OK);
    assert_true(tally_wait(t, &t->changes, changes + 1));
    return c;
}

struct connection *tally_connect(const char *address, struct tls_identity *tls, struct tally *t)
{
    struct connection *c = tally_dial(address, tls, t);
    assert_true(connection_is_up(c));
    return c;
}

void tally_ask(struct connection *c, struct tally *t, struct probe *p, unsigned number, uint32_t timeout_ms)
{
    struct bytes data = BYTES_NONE;
    p->tally = t;
    p->call.done = tally_done;
    (void)snprintf(p->echo, sizeof(p->echo), "%u", number);
    struct request_arg arg = {span_str("echo"), span_str(p->echo)};
    const struct request request = {.kind = REQUEST_PING, .args = &arg, .args_count = 1};
    request_encode(&request, &data);
    connection_send(c, &p->call, span_bytes(&data), timeout_ms);
    bytes_release(&data);
}
