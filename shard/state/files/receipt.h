/* What became of files that their senders have named (shard/ach/import/intake.h), and files that came from the bank, for programs that were made for achgateway
 * (struct receipt, shard/ports/poster.h). */
#ifndef SHARD_STATE_FILES_RECEIPT_H
#define SHARD_STATE_FILES_RECEIPT_H

#include "shard/ports/poster.h"
#include "shard/state/state.h"

/* The reason for a cancellation through the achgateway API, which the shard key follows. A file that has not arrived has no
 * payment to record its key. */
#define RECEIPT_CANCEL_REASON "its file was canceled under shard key "

/* What an event says of such files and h wants, from a place on, which is 0 at first. One call looks at up to
 * RECEIPT_MEMBERS payments or entries. next: where to go on; 0: that was all. A file whose payments lie apart in one of ours may be told
 * of more than once. SG_NOKEY: r->keys can't read who sent them. */
MUST_USE enum sg_err state_receipts(struct rows *r, const struct hook_settings *h, const struct event_row *e,
                                    uint64_t from, struct arena *a, struct receipt **out, size_t *count,
                                    uint64_t *next);

#endif
