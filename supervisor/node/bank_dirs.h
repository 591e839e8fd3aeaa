/* The local directories that the cluster's endpoints use. */
#ifndef SUPERVISOR_NODE_BANK_DIRS_H
#define SUPERVISOR_NODE_BANK_DIRS_H

#include "proto/base/bytes.h"

struct node;

/* Replace out with the drop, staging, receipt and inbound directories of all endpoints of kind directory, each
 * followed by a NUL. Call on the node's loop. */
void node_bank_dirs(const struct node *n, struct bytes *out);

#endif
