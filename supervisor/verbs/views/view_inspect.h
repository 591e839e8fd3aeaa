/* The parts of 'shards show' that explain a shard's state. A running node and a data directory give the same keys. */
#ifndef SUPERVISOR_VERBS_VIEWS_VIEW_INSPECT_H
#define SUPERVISOR_VERBS_VIEWS_VIEW_INSPECT_H

#include "supervisor/verbs/views/view.h"

/* Each adds its keys to shard, a document of view_shard(). Those that can fail return false with v->err. */

/* Add the answering replica's term, indexes, lane and size to its row of "replicas". Offline, make the rows first. */
bool view_own_replica(struct view *v, const struct view_args *a, json_t *shard);
/* Add "leader_changes", newest first. It is null if the stored history cannot be read and there is no other. */
void view_leader_changes(const struct view *v, const struct view_args *a, json_t *shard);
/* Add "zone" and "next_cutoff". */
bool view_next_cutoff(struct view *v, const struct view_args *a, json_t *shard);
/* Add "waiting", the oldest files that are not at the bank with the reason for each, and "waiting_count". */
bool view_waiting(struct view *v, const struct view_args *a, json_t *shard);

/* Return the disagreement of replicas or the failing upload that holds up a file, or null if there is neither. Only a
 * leader knows either. live may be NULL. */
json_t *view_upload_obstacle(const struct view *v, const struct shard_status *live, uint64_t file,
                             struct span stream);

#endif
