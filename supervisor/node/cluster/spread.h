/* A node starts with more lanes than its data directory has: its groups are spread anew, before anything runs. */
#ifndef SUPERVISOR_NODE_CLUSTER_SPREAD_H
#define SUPERVISOR_NODE_CLUSTER_SPREAD_H

#include "storage/own_lanes.h"

struct node;

/* Copies each replica that `after` has in another lane than `before` does, and commits that; none of the copies counts
 * yet. No journal has records that its store lacks, and nobody has a lane of its own. On the thread that starts the node.
 * SG_REFUSED (no room), SG_CORRUPT, SG_IO: why says which. */
MUST_USE enum sg_err spread_copy(struct node *n, const struct own_lanes *before,
                                 const struct own_lanes *after, char *why, size_t why_size);

#endif
