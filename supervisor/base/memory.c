#include "supervisor/base/memory.h"

#include <jansson.h>
#include <malloc.h>
#include <pthread.h>
#include <stdlib.h>
#include <string.h>

#include "proto/base/limits.h"
#include "proto/base/mem.h"
#include "shard/engine/group.h"

/* By itself malloc gives memory back to the system in whatever free() happens to find
 * much of it at the end of a heap: a loop that freed an answer was seen to give back
 * what a worker had built a file in, tens of ms of CPU. */
void memory_keep(void)
{
    (void)mallopt(M_TRIM_THRESHOLD, MEMORY_KEPT_MAX_BYTES);
    (void)mallopt(M_MMAP_THRESHOLD, MEMORY_MAPPED_MIN_BYTES);
    (void)mallopt(M_TOP_PAD, MEMORY_HEAP_BYTES); /* Else a thread's heap goes with its last piece. */
}

void memory_return(void)
{
    (void)malloc_trim(0);
}

void memory_begin(void)
{
    json_malloc_t allocate;
    json_free_t release;

    group_use_memory();
    json_get_alloc_funcs(&allocate, &release);
    if (allocate == malloc) { /* A program that has a node inside may have given it functions of its own. */
        json_set_alloc_funcs(mem_alloc, mem_free);
    }
}

/* --- Wiping ----------------------------------------------------------------------------- */

static pthread_mutex_t wiping_lock = PTHREAD_MUTEX_INITIALIZER;
static unsigned wiping_count; /* Threads that have a secret at hand. */

static void count_wiping(int by)
{
    (void)pthread_mutex_lock(&wiping_lock);
    wiping_count += (unsigned)by;
    (void)mallopt(M_PERTURB, wiping_count > 0 ? 0xff : 0); /* malloc fills what is freed. */
    (void)pthread_mutex_unlock(&wiping_lock);
}

void memory_wipe_begin(void)
{
    count_wiping(1);
}

/* What is small malloc does not fill: it lies in a cache of the thread, a few pieces of each size,
 * which the next ones who ask for that size are given. So they are asked for and filled here. */
void memory_wipe_end(void)
{
    for (size_t size = MALLOC_SIZE_STEP; size <= MALLOC_CACHED_MAX_BYTES; size += MALLOC_SIZE_STEP) {
        void *pieces[MALLOC_CACHED_PIECES];
        for (size_t i = 0; i < MALLOC_CACHED_PIECES; i++) {
            pieces[i] = mem_alloc(size - sizeof(size_t)); /* With malloc's own word, no room is left over. */
            explicit_bzero(pieces[i], size - sizeof(size_t));
        }
        for (size_t i = 0; i < MALLOC_CACHED_PIECES; i++) {
            mem_free(pieces[i]);
        }
    }
    count_wiping(-1);
}
