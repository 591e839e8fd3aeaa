/* Which nodes reach which endpoints, and what follows for who leads. Lane 0.
 *
 * A node says in its heartbeats which endpoints of its shards it can't reach, and, of those
 * that another one can't, which it can. Both are sets over the endpoints in the catalog's
 * order, which only nodes of the same catalog understand alike. A leader that can't reach its
 * endpoint while another replica's node can gives it the leadership (lane_lead.c). */
#ifndef SUPERVISOR_NODE_CLUSTER_REACH_H
#define SUPERVISOR_NODE_CLUSTER_REACH_H

#include "proto/frame.h"
#include "shard/ports/bank.h"
#include "supervisor/catalog/catalog.h"

struct node;

#define REACH_SIZE ((CATALOG_OBJECTS_MAX + 7) / 8)

/* What one node says; bits by the endpoint's place in the catalog. */
struct reach {
    uint64_t version; /* Of the catalog; 0: it says nothing. */
    uint8_t can[REACH_SIZE], cannot[REACH_SIZE];
    uint8_t probed[REACH_SIZE]; /* This node only: it has probed the endpoint since another node lost it. */
    uint8_t revived
        [REACH_SIZE]; /* This node only: another node has reached the endpoint since this one lost it. */
};

/* What this node knows of an endpoint by its own requests; report NULL: nothing. */
void reach_note(struct node *n, size_t endpoint, const struct bank_report *report);
/* Does a member miss this endpoint, so that it matters whether we reach it? */
bool reach_is_missed(const struct node *n, size_t endpoint);
/* Return true if another node has lost this endpoint and this node has not probed it since. Until it has, this node
 * does not claim to reach it: its last success may predate the outage. Also return true once when another node reports
 * that an endpoint which this node has lost is back. */
bool reach_needs_probe(const struct node *n, size_t endpoint);
/* Record that a probe sent for that reason has ended. */
void reach_note_probe(struct node *n, size_t endpoint);
/* Fills in what the heartbeat says of it; the spans point into n. */
void reach_tell(struct node *n, struct message_node_status *status);
void reach_hear(struct node *n, uint64_t from, const struct message_node_status *status);
/* Its connection is gone: what it said counts no more. */
void reach_forget(struct node *n, uint64_t peer);
/* Tells the shard's lane which of its replicas' nodes reach all of its endpoints (one, or those of its streams), while
 * any misses some. */
void reach_judge(struct node *n, const struct catalog_shard *s, const size_t *endpoints, size_t count);

#endif
