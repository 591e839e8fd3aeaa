#include "proto/base/mem.h"

#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "proto/base/check.h"
#include "proto/base/limits.h"

void *mem_alloc(size_t size)
{
    void *p = malloc(size == 0 ? 1 : size);
    CHECK(p != NULL);
    return p;
}

void *mem_zalloc(size_t count, size_t size)
{
    size_t total = 0;
    CHECK(!__builtin_mul_overflow(count, size, &total));
    void *p = calloc(1, total == 0 ? 1 : total);
    CHECK(p != NULL);
    return p;
}

void *mem_realloc(void *p, size_t size)
{
    void *q = realloc(p, size == 0 ? 1 : size);
    CHECK(q != NULL);
    return q;
}

void mem_free(void *p)
{
    free(p);
}

void mem_discard(void *p, size_t size)
{
    if (size < MEMORY_DISCARD_MIN_BYTES) {
        return;
    }
    size_t page = (size_t)sysconf(_SC_PAGESIZE);
    size_t skip = page - (uintptr_t)p % page; /* Whole pages only: the others hold what is malloc's. */
    (void)madvise((char *)p + skip, (size - skip) / page * page, MADV_DONTNEED); /* Locked pages stay. */
}

char *mem_strdup(const char *s)
{
    size_t size = strlen(s) + 1;
    char *copy = mem_alloc(size);
    memcpy(copy, s, size);
    return copy;
}

void mem_require(bool got)
{
    CHECK(got);
}
