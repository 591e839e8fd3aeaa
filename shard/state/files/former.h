/* The files that a requeued payment was in before, and the links between those and its new ones. */
#ifndef SHARD_STATE_FILES_FORMER_H
#define SHARD_STATE_FILES_FORMER_H

#include "shard/state/rows/effect.h"

/* Turns the row of a payment that was in this file into what it was there: file, trace and effective day. One that is in it
 * stays as it is. SG_NOTFOUND: it never was. */
MUST_USE enum sg_err requeue_row_in(struct rows *r, uint64_t file, struct transfer_row *row);
/* Of a payment whose row has another one now: that had this trace number. SG_NOTFOUND. */
MUST_USE enum sg_err requeue_row_of_trace(struct rows *r, uint32_t trace, struct transfer_row *row);
/* As the payment stood at this index of the log: one that was put back since is in its file still. */
MUST_USE enum sg_err requeue_row_at(struct rows *r, uint64_t index, struct arena *a,
                                    struct transfer_row *row);
/* A payment goes into this file. If it was in another one before, these two are linked. */
MUST_USE enum sg_err requeue_link(struct apply *a, const struct transfer_row *row, uint64_t file);
/* The file goes after its retention: what was said here of this member. SG_NOTFOUND: nothing was, for it is there still. */
MUST_USE enum sg_err requeue_forget(struct apply *a, uint64_t file, uint64_t seq);

/* Note that all payments of this withdrawn file are to be requeued. The leader continues with state_requeue_next(). */
MUST_USE enum sg_err requeue_begin_withdrawn(struct apply *a, uint64_t file);

#endif
