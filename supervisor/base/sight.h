/* The routing numbers that a caller may see. Lists leave out the rows of all others. */
#ifndef SUPERVISOR_BASE_SIGHT_H
#define SUPERVISOR_BASE_SIGHT_H

#include "proto/client.h"

struct sight {
    bool is_all;
    struct aba only[USER_SHARDS_MAX];
    size_t count;
};

/* Routing number 0 stands for the cluster itself, which only an unlimited caller sees. */
static inline bool sight_has(const struct sight *s, struct aba routing_number)
{
    bool is_seen = s->is_all;
    for (size_t i = 0; i < s->count && !is_seen; i++) {
        is_seen = s->only[i].n == routing_number.n;
    }
    return is_seen;
}

#endif
