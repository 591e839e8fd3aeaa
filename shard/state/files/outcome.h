/* The transitions of a sealed file that several commands share: it is confirmed, abandoned, put on hold or sent again.
 * Private to shard/state/.
 *
 * One transition can cause another: abandoning a file also withdraws its totals file. "note" is a field of the event
 * that says how the file ended, or "plain". All functions return the errors of the store. */
#ifndef SHARD_STATE_FILES_OUTCOME_H
#define SHARD_STATE_FILES_OUTCOME_H

#include "shard/state/rows/effect.h"

/* The reason stored with a file that answer_hold() puts on hold. Stored text: it must not change. */
#define FILE_WAS_THERE "the bank says that it has this file from an earlier attempt"

#define FILE_WITHDRAWN                                                                                       \
    "it was withdrawn, and its payments have returned to the queue ('shardgate files show' names their new " \
    "file)"

/* Refuse with "cannot WHAT", because the file's state does not allow it. */
enum sg_err upload_refuse(struct apply *a, const struct file_row *f, const char *what);
/* Read an attempt that the file refers to. A missing row is SG_CORRUPT. */
MUST_USE enum sg_err file_get_attempt(struct apply *a, const struct file_row *f, uint64_t attempt,
                                      struct attempt_row *out);
/* Return the command's time for a field in which 0 means "never". */
int64_t file_time(const struct apply *a);
/* Remove the file from the open work, unless the bank has yet to confirm it. */
MUST_USE enum sg_err file_end_work(struct apply *a, const struct file_row *f);

/* Call after f was stored as uploaded or abandoned. Ends its hold and updates its partner file. */
MUST_USE enum sg_err file_ended(struct apply *a, struct file_row *f);
/* Record the bank's confirmation that it has the file. */
MUST_USE enum sg_err file_confirm(struct apply *a, struct file_row *f, struct span why);
/* Abandon the file permanently and cancel its transfers. */
MUST_USE enum sg_err file_abandon(struct apply *a, struct file_row *f, const char *note);
/* Have the leader take back the staged copy. Does nothing if the file was already pushed. */
MUST_USE enum sg_err file_want_cancel(struct apply *a, struct file_row *f, struct span reason);

/* Put a file that the bank says it has on hold for an operator. f is SEALED, CLAIMED or STAGED, is not being
 * resolved, and has no staged copy that can still be delivered. */
MUST_USE enum sg_err answer_hold(struct apply *a, struct file_row *f);
/* Abandon the file, or put it on hold if the bank has acknowledged it in the meantime. */
MUST_USE enum sg_err answer_give_up(struct apply *a, struct file_row *f, const char *note);
/* Send the file by a new attempt. Call only when no staged copy can still be delivered. */
MUST_USE enum sg_err push_again(struct apply *a, struct file_row *f);
/* Fence the file for delivery by hand. Call only when no staged copy can still be delivered. */
MUST_USE enum sg_err file_fence(struct apply *a, struct file_row *f);
/* End the file as uploaded, on an operator's word. f is HOLD, STAGED with no deliverable copy, or ABANDONED. */
MUST_USE enum sg_err file_resolve_uploaded(struct apply *a, struct file_row *f, const char *note);
/* End a hold as f->resolve says, either now or once the staged copy is taken back. */
MUST_USE enum sg_err upload_end_hold(struct apply *a, struct file_row *f);
/* Carry out f->resolve. Call only when no staged copy can still be delivered. */
MUST_USE enum sg_err file_end_resolve(struct apply *a, struct file_row *f, const char *note);

#endif
