/* Two persons for one act on a shard.
 *
 * The first one's PROPOSE keeps the act. The second one's command is the act itself and names the
 * proposal: it is applied only if it is exactly what was proposed, by somebody else, in time and for the
 * first time; and the same entry ends the proposal. So whatever is repeated, and whoever leads, it is done
 * once. */
#ifndef SHARD_STATE_ADMIN_PROPOSAL_H
#define SHARD_STATE_ADMIN_PROPOSAL_H

#include "shard/state/rows/effect.h"

static inline bool is_approval(const struct command *c)
{
    return c->proposal != 0 && c->kind != COMMAND_REJECT;
}
/* Judge the approval; if it holds, apply the command by kind() and end the proposal. */
MUST_USE enum sg_err apply_approved(struct apply *a, enum sg_err (*kind)(struct apply *a));
/* All that wait: what they were made on has changed, and nobody may approve them any more (recover.c). */
MUST_USE enum sg_err proposals_reject(struct apply *a, struct span by);

#endif
