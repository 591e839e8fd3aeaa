/* What the load generators share beside latencies: ids in no order, and open arrivals.
 *
 * With open arrivals requests come at random moments (a Poisson process) whether or not earlier ones were answered, and a
 * request's latency counts from its moment. So a stall counts for all requests that it delays, which a closed loop hides. */
#ifndef TESTS_BENCH_ARRIVALS_H
#define TESTS_BENCH_ARRIVALS_H

#include <math.h>
#include <stdbool.h>
#include <stdint.h>

/* Different numbers give different results (the last step of SplitMix64). */
static inline uint64_t scrambled(uint64_t n)
{
    n = (n ^ n >> 30) * 0xbf58476d1ce4e5b9ull;
    n = (n ^ n >> 27) * 0x94d049bb133111ebull;
    return n ^ n >> 31;
}

struct arrivals {
    double rate; /* Requests a second; 0: a closed loop. */
    double next_us;
    uint64_t count;
};

/* false: no request is due at now_us. Else *at_us is the moment of the oldest one, which is taken. */
static inline bool arrivals_take(struct arrivals *a, uint64_t now_us, uint64_t *at_us)
{
    if (a->count == 0) {
        a->next_us = (double)now_us;
    }
    if (a->next_us > (double)now_us) {
        return false;
    }
    double uniform = (double)((scrambled(++a->count) >> 11) + 1) / 0x1p53;
    *at_us = (uint64_t)a->next_us;
    a->next_us -= log(uniform) * 1e6 / a->rate;
    return true;
}

#endif
