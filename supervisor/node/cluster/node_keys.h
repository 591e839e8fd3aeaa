/* The keys that payments are encrypted with, as the nodes know them. Lane 0.
 *
 * They stand in the catalog, encrypted with the key-encryption key that an operator gave the
 * nodes. One that has another key-encryption key, or none, replicates and votes as all do, and
 * leads no shard for long (lane_lead.c). The first key comes by itself, once a majority has the
 * same key-encryption key; the next ones by 'keys rotate'. */
#ifndef SUPERVISOR_NODE_CLUSTER_NODE_KEYS_H
#define SUPERVISOR_NODE_CLUSTER_NODE_KEYS_H

#include "proto/catalog.h"

struct node;

/* The catalog changed: open what is new, and tell the lanes. */
void node_keys_load(struct node *n);
/* The catalog's leader: make the first key when it is due. */
void node_keys_tick(struct node *n);
/* Is the first one on its way? Then no shard should begin before it: what is stored in clear
 * leaves traces. This node leads the catalog. */
bool node_keys_is_due(const struct node *n);
/* Somebody said something, or is gone: who lacks the newest key? */
void node_keys_judge(struct node *n);
/* What this node says of its keys. */
void node_keys_tell(const struct node *n, struct message_node_status *status);
/* What node id lacks, for people; "": nothing that is known. */
void node_keys_trouble(const struct node *n, uint64_t id, char *text, size_t text_size);

/* May there be a new key? This node leads the catalog. false: why, one sentence. */
bool node_keys_may_rotate(const struct node *n, char *why, size_t why_size);
/* The change of the catalog that adds the next key, in the arena. It may be made. */
struct catalog_change node_keys_next(const struct node *n, struct arena *a);
/* Is nothing under a key older than the newest any more, on any node? SG_REFUSED, or SG_UNAVAILABLE where
 * a node is about to say so: why. */
MUST_USE enum sg_err node_keys_may_retire(const struct node *n, char *why, size_t why_size);
/* The change that takes a key away, which is there and not the newest. */
struct catalog_change node_keys_without(const struct node *n, uint32_t number, struct arena *a);

#endif
