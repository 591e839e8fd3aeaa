/* A busy node keeps the memory that it frees (memory_keep()). An idle one gives it back to the system, so that an
 * operator sees what the node needs, and not what it once needed. */
#ifndef SUPERVISOR_DAEMON_IDLE_H
#define SUPERVISOR_DAEMON_IDLE_H

#include "proto/base/loop.h"

struct idle {
    struct loop *loop;
    struct task look;
    struct work work;
    uint64_t cpu_ms; /* Of the process, at the last look. */
    bool was_busy;
};

/* On the loop's thread. Until the process ends, which must be the node's own. */
void idle_watch(struct idle *i, struct loop *loop);

#endif
