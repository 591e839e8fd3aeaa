/* The leader task that runs the review (shard/state/open/review.h) on a read worker, and proposes what it finds. Private to shard/. */
#ifndef SHARD_DUTIES_REVIEW_H
#define SHARD_DUTIES_REVIEW_H

#include "shard/duties/windows.h"

struct review {
    struct duty_env *env;
    struct windows *windows;
    struct task timer;
    struct review_job *job; /* It reads, or waits for its command. */
    bool is_woken, wants_scan;
    uint64_t scan_ms;  /* No scan starts before this, by the monotonic clock. */
    int64_t settle_ms; /* When the next file settles, as Unix time; 0: none waits. */
    uint32_t tries;    /* Failures in a row. */
};

void review_init(struct review *v, struct duty_env *env, struct windows *windows);
void review_start(struct review *v);
void review_stop(struct review *v);
/* Announce what is due. scan: a fact has arrived, so check the payments too. */
void review_look(struct review *v, bool scan);

#endif
