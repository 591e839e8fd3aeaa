#include "supervisor/base/batch_cache.h"

#include <pthread.h>
#include <string.h>

#include "proto/base/mem.h"

struct batch_cache {
    pthread_mutex_t lock;
    struct sha256 file;
    struct bytes rows;
};

struct batch_cache *batch_cache_new(void)
{
    struct batch_cache *c = mem_zalloc(1, sizeof *c);
    CHECK(pthread_mutex_init(&c->lock, NULL) == 0);
    return c;
}

void batch_cache_free(struct batch_cache *c)
{
    if (c != NULL) {
        CHECK(pthread_mutex_destroy(&c->lock) == 0);
        bytes_release(&c->rows);
        mem_free(c);
    }
}

bool batch_cache_get(struct batch_cache *c, const struct sha256 *file, struct arena *a,
                     struct batch_starts *out)
{
    CHECK(pthread_mutex_lock(&c->lock) == 0);
    bool is_held = c->rows.n > 0 && memcmp(&c->file, file, sizeof *file) == 0;
    if (is_held) {
        out->rows = memcpy(arena_room(a, c->rows.n), c->rows.p, c->rows.n);
        out->count = c->rows.n / sizeof *out->rows;
    }
    CHECK(pthread_mutex_unlock(&c->lock) == 0);
    return is_held;
}

void batch_cache_put(struct batch_cache *c, const struct sha256 *file, struct batch_starts starts)
{
    CHECK(pthread_mutex_lock(&c->lock) == 0);
    c->file = *file;
    bytes_release(&c->rows);
    bytes_append(&c->rows, starts.rows, starts.count * sizeof *starts.rows);
    CHECK(pthread_mutex_unlock(&c->lock) == 0);
}
