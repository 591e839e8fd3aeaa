/* Who the nodes are: the founders, as every node's file names them, and from the catalog those that came later. Lane 0
 * only, except where said.
 *
 * Ids go from 1 without a gap, and each is one name's for ever, also when its node was removed. So a table by id
 * only grows, and other lanes read names in it while it does. */
#ifndef SUPERVISOR_NODE_CLUSTER_KNOWN_H
#define SUPERVISOR_NODE_CLUSTER_KNOWN_H

#include "proto/base/err.h"
#include "proto/frame.h"

struct node;

/* From the options: founders in the order of their names, which gives their ids. SG_INVALID: why says what. */
MUST_USE enum sg_err known_init(struct node *n, char *why, size_t why_size);
/* Of one node, by the catalog or by one that is known. What is older than what is known says nothing. */
void known_learn(struct node *n, const struct hello_member *told);
/* The model was read. */
void known_learn_catalog(struct node *n);
/* All of it, for one who asks; returns how many. The texts are the table's. */
size_t known_tell(const struct node *n, struct hello_member out[NODES_MAX]);

/* A node that joins hears its id from the first one that proves to be a founder, as the name of the frame's
 * receiver. false: that one does not know this node. */
bool known_take_id(struct node *n, uint64_t id, const struct message_hello *hello);
/* Whose frame it is when its sender does not know its own id yet; 0: no node of the name that it says is known. */
uint64_t known_joining(const struct node *n, const struct frame *f);

/* This node's own. */
void known_set_id(struct node *n, uint64_t id);
/* How many clocks there are. */
void known_count_clocks(struct node *n);

#endif
