#include "supervisor/peers/alarm.h"

#include <signal.h>
#include <stdbool.h>
#include <time.h>

#include "proto/base/check.h"
#include "proto/base/mem.h"

#define NS_PER_S 1000000000u
#define NS_PER_MS 1000000u

struct alarm {
    pthread_mutex_t *lock;
    pthread_cond_t changed;
    pthread_t thread;
    void (*ring)(void *impl);
    void *impl;
    uint64_t due_ns; /* 0: not set. */
    bool is_stopped;
};

static uint64_t now_ns(void)
{
    struct timespec now;
    CHECK(clock_gettime(CLOCK_MONOTONIC, &now) == 0);
    return (uint64_t)now.tv_sec * NS_PER_S + (uint64_t)now.tv_nsec;
}

static void *thread_main(void *arg)
{
    struct alarm *a = arg;
    (void)pthread_mutex_lock(a->lock);
    while (!a->is_stopped) {
        if (a->due_ns == 0) {
            (void)pthread_cond_wait(&a->changed, a->lock);
        } else if (now_ns() < a->due_ns) {
            const struct timespec due = {.tv_sec = (time_t)(a->due_ns / NS_PER_S),
                                         .tv_nsec = (long)(a->due_ns % NS_PER_S)};
            (void)pthread_cond_timedwait(&a->changed, a->lock, &due);
        } else {
            a->due_ns = 0;
            a->ring(a->impl);
        }
    }
    (void)pthread_mutex_unlock(a->lock);
    return NULL;
}

struct alarm *alarm_new(pthread_mutex_t *lock, void (*ring)(void *impl), void *impl)
{
    struct alarm *a = mem_alloc(sizeof *a);
    pthread_condattr_t attributes;
    sigset_t all;
    sigset_t before;

    *a = (struct alarm){.lock = lock, .ring = ring, .impl = impl};
    CHECK(pthread_condattr_init(&attributes) == 0);
    CHECK(pthread_condattr_setclock(&attributes, CLOCK_MONOTONIC) == 0);
    CHECK(pthread_cond_init(&a->changed, &attributes) == 0);
    (void)pthread_condattr_destroy(&attributes);
    (void)sigfillset(&all);
    CHECK(pthread_sigmask(SIG_SETMASK, &all, &before) == 0);
    CHECK(pthread_create(&a->thread, NULL, thread_main, a) == 0);
    CHECK(pthread_sigmask(SIG_SETMASK, &before, NULL) == 0);
    return a;
}

void alarm_free(struct alarm *a)
{
    (void)pthread_mutex_lock(a->lock);
    a->is_stopped = true;
    (void)pthread_cond_signal(&a->changed);
    (void)pthread_mutex_unlock(a->lock);
    CHECK(pthread_join(a->thread, NULL) == 0);
    (void)pthread_cond_destroy(&a->changed);
    mem_free(a);
}

void alarm_set(struct alarm *a, uint32_t ms)
{
    a->due_ns = now_ns() + (uint64_t)ms * NS_PER_MS;
    (void)pthread_cond_signal(&a->changed);
}

void alarm_clear(struct alarm *a)
{
    a->due_ns = 0;
}
