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

/* Payments of this file are still to be put back. */
MUST_USE enum sg_err requeue_is_open(struct rows *r, uint64_t file, bool *is_open);
/* None is any more: a person decides anew (recover.c). */
MUST_USE enum sg_err requeue_stop(struct apply *a);

/* Take one payment whose status is rejected out of its file, without an event. It is pending afterward. */
MUST_USE enum sg_err requeue_rejected(struct apply *a, const struct transfer_row *row);

#endif
