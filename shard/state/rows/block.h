/* Payments that were accepted together stand in one row: a block. Nearly all that a shard accepts is one of many like it,
 * and rows are what accepting costs most.
 *
 * A payment is in its block as long as it waits and nothing about it has changed. With its first change it gets a row of its
 * own, as payments of level 1 have from the beginning, and leaves the block; what the block still says of it counts no more.
 * The last one that leaves takes the block away. So a change costs the same whatever the block has, and no command
 * writes more rows than it changes payments.
 *
 * Only the store knows of blocks (store.h): to all others a payment has a row, and its place in the index of those that wait. */
#ifndef SHARD_STATE_ROWS_BLOCK_H
#define SHARD_STATE_ROWS_BLOCK_H

#include "shard/state/rows/keys.h"
#include "shard/state/state.h"

/* --- Accepting ------------------------------------------------------------------------ */

/* Those that one command accepts, until they are stored. */
struct block_draft {
    uint64_t first;
    struct block_row row;
    uint32_t key; /* That they are encrypted with: they get another one together, and leave. */
    size_t size;
};

/* row: a payment as it was accepted, pending; its spans stay until the draft is stored. False: it does not fit to those that
 * are in the draft, which is to be stored first. */
MUST_USE bool block_add(struct block_draft *d, const struct transfer_row *row, uint32_t key, struct arena *a);
/* Nothing to do for an empty one, as it is afterwards. */
MUST_USE enum sg_err block_store(struct rows *r, struct block_draft *d, struct bytes *scratch);

/* --- One payment ---------------------------------------------------------------------- */

/* Is it in the block that was read last, and has not left? Then it has no row of its own to look for. */
bool block_is_at_hand(const struct rows *r, uint64_t seq);
/* Of one that has no row of its own. SG_NOTFOUND: it is in no block, either. */
MUST_USE enum sg_err block_get(struct rows *r, uint64_t seq, struct arena *a, struct transfer_row *out);
/* It gets a row of its own. *was_in: it was in a block until now, and in no index. */
MUST_USE enum sg_err block_leave(struct rows *r, uint64_t seq, bool *was_in);
/* It was removed after its retention: what its block still says of it goes, too. */
MUST_USE enum sg_err block_remove(struct rows *r, uint64_t seq, struct bytes *scratch);

/* --- Walks ------------------------------------------------------------------------------ */

/* Over the payments in blocks; none of them may leave meanwhile. */
struct block_walk {
    struct rows *rows;
    struct kv_cursor cursor;
    struct arena arena; /* Of the block at hand, */
    struct block_row row;
    uint64_t first, left;
    size_t place; /* and the payment; row.count: there is none. */
    uint64_t bound;
    bool is_backwards, is_over;
};
/* From after + 1 on; or backwards from before - 1 on, 0: from the end. */
void block_walk(struct block_walk *w, struct rows *r, uint64_t after);
void block_walk_backwards(struct block_walk *w, struct rows *r, uint64_t before);
/* The payment at hand. SG_NOTFOUND at the end. */
MUST_USE enum sg_err block_walk_at(struct block_walk *w, uint64_t *seq);
void block_walk_row(const struct block_walk *w, struct transfer_row *out);
void block_walk_step(struct block_walk *w);
void block_walk_release(struct block_walk *w);

#endif
