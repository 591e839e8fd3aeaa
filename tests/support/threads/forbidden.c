/* Linked into the unit tests that do not run under ThreadSanitizer, so that none of them starts a thread unnoticed. */
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>

int __wrap_pthread_create(pthread_t *thread, const pthread_attr_t *attributes, void *(*run)(void *),
                          void *argument);

int __wrap_pthread_create(pthread_t *thread, const pthread_attr_t *attributes, void *(*run)(void *),
                          void *argument)
{
    (void)thread;
    (void)attributes;
    (void)run;
    (void)argument;
    (void)fputs("This test starts a thread. Add it to race_tests in tests/CMakeLists.txt.\n", stderr);
    abort();
}
