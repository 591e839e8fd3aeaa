/* Every node that holds a replica tries the endpoint before the cut-off, so that a
 * failover is not the first time that its key, address or mount is tried.
 *
 * The shard's leader does so by itself and goes on until it works
 * (shard/upload/rehearse.h); the others once a window. What a node could not reach it tries
 * again every REHEARSAL_LOOK_MS, by day, too, so that what it says stays true. What comes of it is the bank's report, which
 * `endpoints show` and `status` tell. Lane 0 only. */
#ifndef SUPERVISOR_NODE_CONTROL_REHEARSE_H
#define SUPERVISOR_NODE_CONTROL_REHEARSE_H

struct node;

/* With each heartbeat: a slice of the shards. Nothing where the bank keeps no report, as
 * nobody could see what came of it. */
void rehearse_tick(struct node *n);

#endif
