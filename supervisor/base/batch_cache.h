/* Where the batches of one outgoing file begin, kept between the pages of its member list.
 *
 * Finding that out reads the whole file. A node keeps it for the file that was listed last. Any thread. */
#ifndef SUPERVISOR_BASE_BATCH_CACHE_H
#define SUPERVISOR_BASE_BATCH_CACHE_H

#include "proto/base/arena.h"
#include "proto/base/hash.h"

struct batch_start {
    uint32_t trace; /* The sequence part of its first entry's trace number. Ascends from batch to batch. */
    uint32_t odfi;
    uint32_t number;
};

struct batch_starts {
    const struct batch_start *rows;
    size_t count;
};

struct batch_cache;

struct batch_cache *batch_cache_new(void);
void batch_cache_free(struct batch_cache *c);
/* Copy the batches of the file with this hash into a. Return false if the cache holds another file. */
bool batch_cache_get(struct batch_cache *c, const struct sha256 *file, struct arena *a,
                     struct batch_starts *out);
/* Replace what the cache holds with a copy of starts. */
void batch_cache_put(struct batch_cache *c, const struct sha256 *file, struct batch_starts starts);

#endif
