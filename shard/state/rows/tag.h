/* What stays of a payment that was removed after its retention: a tag of its id, by which the id is never accepted again
 * (I-5). 16 bytes of key and 9 of value, however long the id was.
 *
 * The value says whether the payment was paid, and with which file. Without that a client that hears "too old" could not
 * know whether to pay, and a payment that waits for a prenote would go after one that was cancelled.
 *
 * Two ids with one tag make the second one too old: that refuses a payment, and never pays one twice. */
#ifndef SHARD_STATE_ROWS_TAG_H
#define SHARD_STATE_ROWS_TAG_H

#include "shard/state/state.h"

/* row has ended: it is sealed or cancelled. status: as in struct removed_transfer. Errors of store_mark(). */
MUST_USE enum sg_err tag_put(struct rows *r, struct span id, const struct transfer_row *row, uint8_t status);
/* SG_NOTFOUND: no payment of this id was removed. SG_CORRUPT, SG_IO. */
MUST_USE enum sg_err tag_get(struct rows *r, struct span id, struct removed_transfer *out);

#endif
