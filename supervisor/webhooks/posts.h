/* Requests to programs of others, for all lanes of a node: the seam of shard/ports/poster.h for real.
 *
 * They run on a loop and workers of their own, so that no receiver, however slow, keeps anything else waiting. Of one
 * address there are POSTS_AT_ONCE at a time; one that does not answer is tried by one of them, and who comes until
 * POSTS_PAUSE_MS later hears what that one heard. How many wait is bounded by the shards: each has one request for each
 * receiver. */
#ifndef SUPERVISOR_WEBHOOKS_POSTS_H
#define SUPERVISOR_WEBHOOKS_POSTS_H

#include "shard/ports/poster.h"
#include "supervisor/banks/agent/bank_node.h"

struct loop;
struct posts;

/* node is borrowed for good: a worker reads it while the process ends. */
struct posts *posts_new(const struct bank_node *node);
/* The seam of one more lane, at most LANES_MAX. Before posts_begin(); loop is the lane's, borrowed. */
struct poster *posts_desk(struct posts *p, struct loop *loop);
/* For others that wait for programs somewhere: a node that stops does not wait for what is under way on it. Before
 * posts_begin(). */
struct loop *posts_loop(struct posts *p);
void posts_begin(struct posts *p);
/* When no lane runs any more. Ends what is under way. */
void posts_free(struct posts *p);

#endif
