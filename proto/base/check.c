#include "proto/base/check.h"

#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

static void (*_Atomic listener)(const char *text);

void check_set_listener(void (*say)(const char *text))
{
    atomic_store(&listener, say);
}

void check_failed(const char *file, int line, const char *condition)
{
    void (*say)(const char *text) = atomic_load(&listener);
    char text[512];
    if (say != NULL) {
        (void)snprintf(text, sizeof(text),
                       "CHECK failed: %s:%d: %s (this is a bug in Shardgate; please report it)", file, line,
                       condition);
        say(text);
        abort();
    }
    int n = snprintf(text, sizeof(text),
                     "CHECK failed: %s:%d: %s (this is a bug in Shardgate; please report it)\n", file, line,
                     condition);
    size_t size = n < 0 ? 0 : (size_t)n;
    if (size >= sizeof(text)) {
        size = sizeof(text) - 1;
    }
    /* One write(2): stdio may hold the lock of the thread that broke. A failure
     * to print changes nothing, the process ends here. */
    ssize_t written = write(STDERR_FILENO, text, size);
    (void)written;
    abort();
}
