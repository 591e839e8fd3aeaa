/* Finds NACHA batches that repeat a recent one, by the fingerprints in a SUBMIT. From LEVEL_STATUS on.
 *
 * Each batch has a row under its fingerprint and its file's id. The batch's first payment decides whether it is a
 * duplicate, and the row keeps that decision for the others, also if they come after a crash. A batch that this
 * shard has built has a row too, under its fingerprint and its file's number. */
#ifndef SHARD_STATE_TRANSFERS_DUPLICATE_H
#define SHARD_STATE_TRANSFERS_DUPLICATE_H

#include "shard/state/rows/effect.h"
#include "shard/state/rows/keys.h"

/* The batch of the payment at hand. Starts as zeros for each command. */
struct duplicates {
    struct state_key key; /* Size 0: none. */
    uint64_t first, last; /* Places in its file of its accepted payments; 0: there is none yet. */
    struct span of;       /* The id of the file that it repeats, or empty. */
    bool has_changed;
    uint64_t place; /* Of the payment at hand in its file; 0: it has no fingerprint. */
};

struct block_draft;

/* Set *of to the id of the file that a payment's batch repeats, or to an empty span. at is its place in the command. draft has the
 * payments that the command has accepted and not stored yet. SG_CORRUPT, SG_IO. */
MUST_USE enum sg_err duplicates_check(struct apply *a, const struct settings *s, struct duplicates *d,
                                      struct block_draft *draft, size_t at, struct span *of);
/* Record that the payment last checked was accepted. The first one of a duplicate batch raises an alert. */
MUST_USE enum sg_err duplicates_add(struct apply *a, struct duplicates *d, const struct transfer *t);
/* Store the batch's row. Call it at the end of the command. */
MUST_USE enum sg_err duplicates_end(struct apply *a, struct duplicates *d);
/* Store a row for each batch of a newly built file. SG_IO. */
MUST_USE enum sg_err duplicates_add_built(struct apply *a, const struct command_seal *seal);

#endif
