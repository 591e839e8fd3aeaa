/* The names of a cluster's nodes, as a data directory has them. */
#ifndef SUPERVISOR_CLI_OFFLINE_OFFLINE_NAMES_H
#define SUPERVISOR_CLI_OFFLINE_OFFLINE_NAMES_H

#include "proto/base/limits.h"
#include "storage/kv.h"

struct offline_names {
    char own[NAME_SIZE_MAX + 1];              /* The node that the directory belongs to. */
    char by_id[NODES_MAX][NAME_SIZE_MAX + 1]; /* By ID - 1. */
};

/* Read the names from the store of lane 0. A name that cannot be read stays empty, and views show the node's ID. */
void offline_names_read(struct kv *kv, struct kv_txn *txn, struct offline_names *out);
/* Return a node's name, or NULL. This is a view's node_name, with the names as impl. */
const char *offline_name(void *names, uint64_t id);

#endif
