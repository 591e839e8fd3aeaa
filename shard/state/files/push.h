/* Files whose endpoint promises less than all, and files that are sent again (docs/design/upload.md).
 * Private to shard/state/. */
#ifndef SHARD_STATE_FILES_PUSH_H
#define SHARD_STATE_FILES_PUSH_H

#include "shard/state/rows/effect.h"

/* Is the attempt pushed once in its life, and only after PUSHING? */
static inline bool push_is_once(const struct attempt_row *attempt)
{
    return attempt->promise == BANK_CLASS_HOLD || attempt->promise == BANK_CLASS_DIRECT;
}

MUST_USE enum sg_err apply_pushing(struct apply *a, struct file_row *f);
/* A person does not want it delivered. */
MUST_USE enum sg_err cancel_staged(struct apply *a, struct file_row *f);
MUST_USE enum sg_err apply_resend(struct apply *a, struct file_row *f);
MUST_USE enum sg_err apply_promise(struct apply *a);

#endif
