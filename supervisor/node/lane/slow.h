/* A node that is not dead and not well: its disk or its loops take so long that all it leads waits.
 *
 * Its heartbeats are in time, so nobody else would notice. Each lane judges itself once a second; a node of which a lane
 * is slow gives its leaderships away and gets none (lane_lead.c) until it has been well for a while. */
#ifndef SUPERVISOR_NODE_LANE_SLOW_H
#define SUPERVISOR_NODE_LANE_SLOW_H

#include <stdbool.h>
#include <stdint.h>

struct lane;

/* Zero it before the first use. */
struct slowness {
    uint64_t since_ms; /* Monotonic: each look since then was a slow one; 0: the last was not. */
    uint64_t last_ms;  /* The last slow look; 0: never. */
    uint64_t took_ms;  /* What was found then. */
    bool is_slow;
};

/* A look at now_ms found that writes or turns take so long. has_news: there were any. Returns whether is_slow changed. */
bool slowness_note(struct slowness *s, uint64_t now_ms, bool has_news, uint64_t took_ms);
/* Each second, on the lane; late_ms: by so much this look itself is late. */
void lane_slow_tick(struct lane *l, uint64_t late_ms);

#endif
