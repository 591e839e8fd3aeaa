/* Who leads, as people want it for a while: drained nodes, pinned shards, the pause. Lane 0.
 *
 * It stands in the catalog. Each node tells its lanes, which act on it (lane_steer.c); the catalog's leader ends what
 * has expired, so that one clock decides for all. */
#ifndef SUPERVISOR_NODE_CONTROL_STEER_H
#define SUPERVISOR_NODE_CONTROL_STEER_H

#include "supervisor/catalog/catalog.h"

struct node;

/* The catalog changed: the lanes hear of it. */
void steer_tell(struct node *n);
/* The catalog's leader: end what has expired. */
void steer_tick(struct node *n);
/* Is this node drained, and why? NULL: no. */
const struct steering_settings *steer_drain_of(const struct node *n, uint64_t id);
/* Each heartbeat: how many shards each node leads, and who is slow, for the lanes. */
void steer_count(struct node *n);

#endif
