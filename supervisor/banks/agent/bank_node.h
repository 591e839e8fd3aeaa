/* What a node gives to all its connections to banks. */
#ifndef SUPERVISOR_BANKS_AGENT_BANK_NODE_H
#define SUPERVISOR_BANKS_AGENT_BANK_NODE_H

#include "supervisor/base/network.h"

struct shardgate_endpoint;

/* All borrowed, for as long as anything is at work. */
struct bank_node {
    const char *name;               /* Of an endpoint's source addresses that of this node counts. */
    const char *secrets_dir;        /* "": it has none. */
    const struct networks *allowed; /* Where servers may be; NULL: anywhere. */
    /* Endpoints of kind program: of the one that this node runs in (shardgate/node.h). */
    const struct shardgate_endpoint *programs;
    size_t programs_count;
};

/* Without anything: enough for directories. */
extern const struct bank_node bank_node_bare; /* carrier.c */

#endif
