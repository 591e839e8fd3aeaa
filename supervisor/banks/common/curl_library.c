#include "supervisor/banks/common/curl_library.h"

#include <malloc.h>
#include <pthread.h>
#include <string.h>

#include <curl/curl.h>

#include "proto/base/check.h"
#include "proto/base/mem.h"

static void wipe_free(void *p)
{
    if (p != NULL) {
        explicit_bzero(p, malloc_usable_size(p));
        mem_free(p);
    }
}

static void *wipe_realloc(void *p, size_t size)
{
    void *anew = mem_alloc(size);
    if (p != NULL) {
        size_t had = malloc_usable_size(p);
        memcpy(anew, p, had < size ? had : size);
        wipe_free(p);
    }
    return anew;
}

static void *zalloc(size_t count, size_t size)
{
    return mem_zalloc(count, size);
}

static void prepare(void)
{
    CURLcode code =
        curl_global_init_mem(CURL_GLOBAL_DEFAULT, mem_alloc, wipe_free, wipe_realloc, mem_strdup, zalloc);
    CHECK(code == CURLE_OK);
}

void curl_library_prepare(void)
{
    static pthread_once_t once = PTHREAD_ONCE_INIT;
    (void)pthread_once(&once, prepare);
}
