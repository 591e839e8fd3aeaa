/* Reviews a payment whose id is taken. Private to shard/.
 *
 * Apply compares bytes, which may be encrypted. The leader has the keys, and compares values. It does so only after apply has
 * reported a conflict, so other payments cost nothing more. */
#ifndef SHARD_DUTIES_REPLAY_H
#define SHARD_DUTIES_REPLAY_H

#include "shard/duties/duty.h"

/* Return true if t is an idempotent replay. It then has the stored payment's metadata and receiver, and is to be proposed again. Otherwise
 * answer, which is a REJECT_ID_USED, gets a reason with the fields that differ and the stored payment's status, and a further
 * error for originator if that differs. If the stored payment cannot be read, answer stays as it is. */
bool replay_review(struct duty_env *e, struct transfer *t, struct arena *texts, struct submit_result *answer);

#endif
