/* What a restore (admin/recover.c) and the recovery from a rollback (apply_rollback.c) have in common: whatever may
 * have been sent goes on hold. */
#ifndef SHARD_STATE_HOLDS_RECOVERY_H
#define SHARD_STATE_HOLDS_RECOVERY_H

#include "shard/state/rows/effect.h"

/* Return whether the file is neither uploaded nor abandoned. */
bool recovery_file_is_open(const struct file_row *f);
/* Take the next step of x, which is not done yet: hold the files, or one page of payments. */
MUST_USE enum sg_err recovery_advance(struct apply *a, struct recovery *x);

#endif
