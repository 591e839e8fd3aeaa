/* Payments of a file that the bank has rejected go with the next one, under the same ids.
 *
 * Such a payment is pending once more, as if it were newly due: the next window that closes dates it, and it gets a new
 * trace number. The file that it was in stays as it was sealed (I-6): its members row names it still, and a former_row
 * says how it stood there, so that the file's bytes can be made again and a late answer of the bank finds the payment by
 * its old trace number. Two rows link the files, one under the number of each.
 *
 * The bank must have rejected the file, by a text of its own (answer.h) or by what it has written to a person. From then on
 * that file can't be sent again. A file may have more payments than one command should move: the first REQUEUE notes
 * that there are others, and any leader goes on with them. */
#ifndef SHARD_STATE_FILES_REQUEUE_H
#define SHARD_STATE_FILES_REQUEUE_H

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
/* Payments of this file are still to be put back. */
MUST_USE enum sg_err requeue_is_open(struct rows *r, uint64_t file, bool *is_open);
/* None is any more: a person decides anew (recover.c). */
MUST_USE enum sg_err requeue_stop(struct apply *a);

#endif
