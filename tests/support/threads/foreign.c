/* Linked into every program that runs under ThreadSanitizer. It covers two things that libuv and NNG do out of its
 * sight, because Debian's builds of them are not instrumented. Calls from our own code pass through unchanged. */
#define _GNU_SOURCE /* dladdr(), RTLD_NEXT, syscall() */
#include <dlfcn.h>
#include <pthread.h>
#include <stdarg.h>
#include <stdbool.h>
#include <string.h>
#include <sys/syscall.h>
#include <unistd.h>

/* The runtime calls some of this before it is ready. */
#define UNWATCHED __attribute__((no_sanitize("thread")))

UNWATCHED static bool is_in_library(const void *address, const char *name)
{
    Dl_info info;
    return dladdr(address, &info) != 0 && info.dli_fname != NULL && strstr(info.dli_fname, name) != NULL;
}

UNWATCHED static int destroy(pthread_mutex_t *mutex)
{
    int (*next)(pthread_mutex_t *);
    *(void **)&next = dlsym(RTLD_NEXT, "pthread_mutex_destroy");
    return next(mutex);
}

/* tsan.supp names this frame, because the stripped library has none of its own. */
__attribute__((noinline)) static int nng_destroys_its_own_mutex(pthread_mutex_t *mutex)
{
    return destroy(mutex);
}

int pthread_mutex_destroy(pthread_mutex_t *mutex)
{
    return is_in_library(__builtin_return_address(0), "/libnng.so") ? nng_destroys_its_own_mutex(mutex)
                                                                    : destroy(mutex);
}

/* libuv closes descriptors by the raw system call. Unless ThreadSanitizer sees that, the next descriptor with the same
 * number looks like the same one. */
UNWATCHED long syscall(long number, ...)
{
    long (*next)(long, ...);
    long a[6];
    va_list args;
    va_start(args, number);
    for (size_t i = 0; i < sizeof a / sizeof a[0]; i++) {
        a[i] = va_arg(args, long);
    }
    va_end(args);
    if (number == SYS_close) {
        return close((int)a[0]);
    }
    *(void **)&next = dlsym(RTLD_NEXT, "syscall");
    return next(number, a[0], a[1], a[2], a[3], a[4], a[5]);
}
