/* The catalog on this node: its group, its model, and making the model true.
 * Lane 0 only. */
#ifndef SUPERVISOR_NODE_CONTROL_RECONCILE_H
#define SUPERVISOR_NODE_CONTROL_RECONCILE_H

#include <stddef.h>
#include <stdint.h>

#include "proto/base/check.h"
#include "proto/base/err.h"

struct node;

/* As group_open(), but that a damaged replica of the catalog is SG_OK, and one that has not begun: the
 * shards go on without it. */
MUST_USE enum sg_err reconcile_open_catalog(struct node *n, char *why, size_t why_size);
/* Once a second: a damaged replica of the catalog begins anew. */
void reconcile_salvage(struct node *n);
/* The catalog's leader brings the founders into it. */
void reconcile_tick(struct node *n);

/* The lane that this group has just come to is told what the catalog wants of it. */
void reconcile_again(struct node *n, uint64_t group);

#endif
