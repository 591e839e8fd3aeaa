/* The Federal Reserve's directory of ACH participants, which the cluster's configuration names: read on a worker, and
 * again when the file changes. A file that is being copied has a beginning and no end, and its lines say nothing of
 * that: so one is read only when it has looked the same for PARTICIPANTS_LOOK_MS. */
#ifndef SUPERVISOR_DAEMON_JOBS_PARTICIPANTS_H
#define SUPERVISOR_DAEMON_JOBS_PARTICIPANTS_H

#include <pthread.h>
#include <time.h>

#include "proto/base/limits.h"
#include "proto/base/loop.h"
#include "supervisor/daemon/jobs/participants_read.h"

struct participants {
    struct loop *loop;
    void (*trouble)(void *impl, const char *why);
    void *impl;

    /* Of this loop: */
    struct task look;
    struct work work;
    bool is_busy;
    bool is_again;                /* Somebody wanted a look meanwhile. */
    char path[PATH_SIZE_MAX + 1]; /* That is being read, */
    uint64_t stamp;               /* and when it was last written, as it was read; 0: not at all. */
    uint64_t new_stamp;           /* As it looked last, */
    uint64_t same_ms;             /* and since when: of the loop's clock, */
    uint64_t look_ms;             /* which this look began by. */
    struct participant_table new_table;
    enum sg_err err;
    char why[PATH_SIZE_MAX + 256];
    char logged[PATH_SIZE_MAX + 256]; /* The last why that is in the log; "": all was well since. */

    pthread_mutex_t lock; /* For what follows: leaders on all lanes ask. */
    char wanted[PATH_SIZE_MAX + 1];
    struct participant_table table; /* Of the file that is wanted, or empty. */
    bool is_dropped; /* It was given up for another file's: read it again, as it may be the same. */
    struct task wake;
    bool is_woken;
};

/* trouble: why the file can't be used, as a sentence ("": it is, or none is wanted); on this loop. The struct stays
 * as long as the loop. */
void participants_begin(struct participants *p, struct loop *loop,
                        void (*trouble)(void *impl, const char *why), void *impl);
/* When the loop runs no more and nobody asks. One that never began is left alone. */
void participants_end(struct participants *p);
/* See node_options.participant; any thread. */
struct participant participants_ask(struct participants *p, struct span file, struct aba rdfi);

#endif
