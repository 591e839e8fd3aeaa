/* Two replicas with different rows and no third that decides: what people are told. */
#ifndef SUPERVISOR_VERBS_VIEWS_VIEW_DISAGREEMENT_H
#define SUPERVISOR_VERBS_VIEWS_VIEW_DISAGREEMENT_H

#include "proto/base/units.h"
#include "shard/engine/group.h"

#define DISAGREEMENT_TEXT_SIZE 448

/* What is known, what it means and the command that helps, of a leader's status. self and
 * other are the names of its node and of the node that disagreement_with() gives. Returns out. */
const char *disagreement_text(const struct group_status *g, struct aba aba, const char *self,
                              const char *other, char out[DISAGREEMENT_TEXT_SIZE]);
/* The first replica whose rows are others than the leader's, while nobody decides; 0: there is none. */
uint64_t disagreement_with(const struct group_status *g);

#endif
