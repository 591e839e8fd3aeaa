#include "supervisor/net/lookup.h"

#include <pthread.h>
#include <signal.h>
#include <stdio.h>

#include "proto/base/bytes.h"
#include "proto/base/check.h"
#include "proto/base/mem.h"

struct lookup {
    struct net_address name;
    unsigned attempt;
    void (*done)(void *impl, const struct lookup_result *result);
    void *impl;
    pthread_mutex_t lock;
    pthread_cond_t call_ended;
    /* Under the lock. The thread and the owner each hold a reference. */
    unsigned references;
    bool is_calling;
};

struct addrinfo *lookup_numeric(const struct net_address *a)
{
    const struct addrinfo hints = {.ai_socktype = SOCK_STREAM, .ai_flags = AI_NUMERICHOST | AI_NUMERICSERV};
    struct addrinfo *found = NULL;
    return getaddrinfo(a->host, a->port, &hints, &found) == 0 ? found : NULL;
}

bool lookup_is_needed(const struct net_address *a)
{
    struct addrinfo *found = a->is_local ? NULL : lookup_numeric(a);
    if (found != NULL) {
        freeaddrinfo(found);
    }
    return !a->is_local && found == NULL;
}

void lookup_host_text(const struct addrinfo *at, char out[LOOKUP_HOST_SIZE])
{
    CHECK(getnameinfo(at->ai_addr, at->ai_addrlen, out, LOOKUP_HOST_SIZE, NULL, 0, NI_NUMERICHOST) == 0);
}

/* Name servers rotate their answers, so the order must be ours for the attempts to reach every address. */
static const struct addrinfo *nth(const struct addrinfo *found, unsigned n)
{
    for (const struct addrinfo *a = found;; a = a->ai_next) {
        unsigned before = 0;
        bool is_ahead = true;
        for (const struct addrinfo *b = found; b != NULL; b = b->ai_next) {
            int order = span_cmp(span_of(b->ai_addr, b->ai_addrlen), span_of(a->ai_addr, a->ai_addrlen));
            is_ahead = is_ahead && b != a;
            before += order < 0 || (order == 0 && is_ahead);
        }
        if (before == n || a->ai_next == NULL) {
            return a;
        }
    }
}

static void resolve(const struct lookup *l, struct lookup_result *out)
{
    const struct addrinfo hints = {.ai_socktype = SOCK_STREAM};
    struct addrinfo *found = NULL;
    unsigned count = 1;

    *out = (struct lookup_result){.address = l->name};
    int rc = getaddrinfo(l->name.host, NULL, &hints, &found);
    if (rc != 0) {
        (void)snprintf(out->why, sizeof out->why, "the host name does not resolve (%s)", gai_strerror(rc));
        return;
    }
    for (const struct addrinfo *a = found->ai_next; a != NULL; a = a->ai_next) {
        count++;
    }
    lookup_host_text(nth(found, l->attempt % count), out->address.host);
    freeaddrinfo(found);
    /* One silent address must not use up the time for the others. Every other round allows for a slow network. */
    out->connect_ms = count > 1 && (l->attempt / count) % 2 == 0 ? CONNECT_QUICK_MS : CONNECT_SLOW_MS;
}

/* Called under the lock, which it releases. */
static void unref(struct lookup *l)
{
    bool is_last = --l->references == 0;
    (void)pthread_mutex_unlock(&l->lock);
    if (is_last) {
        (void)pthread_cond_destroy(&l->call_ended);
        (void)pthread_mutex_destroy(&l->lock);
        mem_free(l);
    }
}

static void *thread_main(void *arg)
{
    struct lookup *l = arg;
    struct lookup_result result;

    resolve(l, &result);
    (void)pthread_mutex_lock(&l->lock);
    if (l->references == 2) {
        l->is_calling = true;
        (void)pthread_mutex_unlock(&l->lock);
        l->done(l->impl, &result);
        (void)pthread_mutex_lock(&l->lock);
        l->is_calling = false;
        (void)pthread_cond_signal(&l->call_ended);
    }
    unref(l);
    return NULL;
}

/* The thread takes no signals: they are meant for the program's own threads. */
static bool thread_start(struct lookup *l)
{
    sigset_t all;
    sigset_t before;
    pthread_t thread;

    (void)sigfillset(&all);
    CHECK(pthread_sigmask(SIG_SETMASK, &all, &before) == 0);
    bool is_started = pthread_create(&thread, NULL, thread_main, l) == 0;
    CHECK(pthread_sigmask(SIG_SETMASK, &before, NULL) == 0);
    if (is_started) {
        CHECK(pthread_detach(thread) == 0);
    }
    return is_started;
}

struct lookup *lookup_start(const struct net_address *a, unsigned attempt,
                            void (*done)(void *impl, const struct lookup_result *result), void *impl)
{
    struct lookup *l = mem_alloc(sizeof *l);
    *l = (struct lookup){.name = *a, .attempt = attempt, .done = done, .impl = impl, .references = 2};
    CHECK(pthread_mutex_init(&l->lock, NULL) == 0);
    CHECK(pthread_cond_init(&l->call_ended, NULL) == 0);
    if (thread_start(l)) {
        return l;
    }
    l->references = 1;
    lookup_free(l);
    return NULL;
}

void lookup_free(struct lookup *l)
{
    if (l == NULL) {
        return;
    }
    (void)pthread_mutex_lock(&l->lock);
    while (l->is_calling) {
        (void)pthread_cond_wait(&l->call_ended, &l->lock);
    }
    unref(l);
}
