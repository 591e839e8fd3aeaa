/* The members of a group, read from a stored Raft configuration without running the group. */
#ifndef SHARD_ENGINE_ROSTER_H
#define SHARD_ENGINE_ROSTER_H

#include "shard/engine/group.h"

/* Set replicas_count, and each replica's node and is_voter. Return false if conf is not a valid configuration. */
MUST_USE bool group_roster(struct span conf, struct group_status *out);

#endif
