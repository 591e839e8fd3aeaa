/* Transfers about an earlier one, their original, which the bank has: the same in company, entry
 * class, receiver and amount (Nacha Operating Rules, reversing and reinitiated entries).
 *
 * A reversal takes it back and goes the other way; one payment has one at most. A retry is a
 * debit once more that came back unpaid; two at most. That it came back is taken from who asks, unless
 * the bank has told it (returns.h): then its reason must allow a retry, and nothing is left to be taken
 * back. A payment behind a prenote waits until the receiver's bank had its days to object.
 *
 * A correction is the next payment to a receiver of whom the bank has told otherwise (a notification of change), or, where
 * the original came back, that one anew: the leader reads in the bank's file what is to be changed. */
#ifndef SHARD_STATE_TRANSFERS_REVERSAL_H
#define SHARD_STATE_TRANSFERS_REVERSAL_H

#include "shard/state/rows/effect.h"

/* Nacha Operating Rules, 2.6.2: no entry follows a prenote before the change that its receiving bank asked for is made. */
#define REVERSAL_DOUBTED \
    "an exception says that the original was returned. Resolve that first ('shardgate exceptions list')"
#define REVERSAL_PRENOTE_CHANGED                                                                       \
    "the prenote has a NOC ('shardgate nocs list'). Submit the payment with the corrected fields and " \
    "without after_prenote"

/* The settings that an original's file was made by, for the next one of the same file. */
struct reversal_past {
    uint64_t version; /* 0: none yet. */
    struct settings settings;
};

/* May t, which has an original, be accepted? By what stands in clear, so that every
 * replica says the same, whatever keys it has. NULL in *why: yes, and original is the row that
 * reversal_store() takes. Otherwise *field is what *why is about. */
MUST_USE enum sg_err reversal_judge(struct apply *a, const struct settings *s, struct reversal_past *past,
                                    const struct transfer *t, struct transfer_row *original,
                                    enum transfer_field *field, const char **why);
/* For the leader: give t, which names an original, that payment's values for the fields that it leaves out. New texts lie
 * in the arena.
 *
 * SG_INVALID: t does not fit its original, and out, which must be initialized, has the error. SG_NOKEY: the original is
 * encrypted with a key that r lacks. */
MUST_USE enum sg_err reversal_fill(struct rows *r, struct transfer *t, struct arena *a,
                                   struct rejection *out);
/* It was, as seq. */
MUST_USE enum sg_err reversal_store(struct apply *a, const struct transfer *t, struct transfer_row *original,
                                    uint64_t seq);

/* At sealing: the row of t's original. If that is cancelled, t is void: the bank may say of a file it once
 * had that it has nothing; sent again, it can be abandoned after all. */
MUST_USE enum sg_err reversal_original(struct rows *r, const struct transfer *t, struct arena *a,
                                       struct transfer_row *out);
/* A reversal is not dated before its original. */
void reversal_date(const struct settings *s, const struct transfer_row *original, struct transfer *t);
/* Is its original where it has to be? Behind a prenote, t is then not dated before the days have passed. */
bool reversal_is_due(const struct settings *s, const struct transfer_row *original, struct transfer *t);

/* From LEVEL_STATUS on, a reversal, retry or dishonor takes its original's stream. Set *stream to that, or to an empty span
 * if t is routed like a new payment. Set *why if t would never reach the bank that way, else to NULL. SG_CORRUPT, SG_IO. */
MUST_USE enum sg_err reversal_stream(struct rows *r, const struct settings *s, const struct transfer *t,
                                     struct arena *a, struct span *stream, const char **why);

#endif
