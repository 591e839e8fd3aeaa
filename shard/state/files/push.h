/* Files whose endpoint promises less than all, and files that are sent again (docs/upload.md).
 * For upload.c, push.c and answer.c only. */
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
/* Nobody can deliver what was staged: the file goes out by a new attempt. */
MUST_USE enum sg_err push_again(struct apply *a, struct file_row *f);

/* Of upload.c: refuse what the file's state does not allow; end a hold as f->resolve says, now
 * or when its staged copy is taken back. */
enum sg_err upload_refuse(struct apply *a, const struct file_row *f, const char *what);
MUST_USE enum sg_err upload_end_hold(struct apply *a, struct file_row *f);

#endif
