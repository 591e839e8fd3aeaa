/* Rows of a shard by their keys: get, put, and walks. For shard/state only.
 *
 * Get: what is read is copied into the arena (where there is one), so that
 * spans live on after a write. SG_NOTFOUND; SG_CORRUPT, also for a record that
 * cannot be what its key says; SG_IO. Put: SG_IO. */
#ifndef SHARD_STATE_ROWS_STORE_H
#define SHARD_STATE_ROWS_STORE_H

#include "shard/state/rows/block.h"
#include "shard/state/rows/keys.h"
#include "shard/state/state.h"

/* A damaged record, reported by key. SG_CORRUPT. */
enum sg_err store_corrupt(struct rows *r, const struct state_key *key, const char *why);
/* Something of a level that this program does not speak, or (level 0) of some such
 * level; program: the first that does, when known. SG_UNSUPPORTED, with kv_damage(). */
enum sg_err state_newer(const struct rows *r, const char *what, uint32_t level, struct span program);
/* What decoding the value under key gave. A record of a level that this program
 * does not speak is no damage: SG_UNSUPPORTED, with kv_damage() naming the level. */
MUST_USE enum sg_err store_decoded(struct rows *r, const struct state_key *key, const char *what,
                                   enum sg_err err);
/* A row that another row promises: SG_NOTFOUND becomes SG_CORRUPT. */
MUST_USE enum sg_err store_must(struct rows *r, const struct state_key *key, enum sg_err err);

/* Counters of a shard that has none yet start at 1. */
MUST_USE enum sg_err store_get_counters(struct rows *r, struct counters_row *out);
MUST_USE enum sg_err store_put_counters(struct rows *r, const struct counters_row *c);

/* The settings under which a window was closed, which are always there. */
MUST_USE enum sg_err store_get_window_settings(struct rows *r, const struct window_row *w, uint32_t level,
                                               struct arena *a, struct settings *out);

/* SG_NOTFOUND: none was accepted under this number, or it may have been removed. */
MUST_USE enum sg_err store_get_transfer(struct rows *r, uint64_t seq, struct arena *a,
                                        struct transfer_row *out);
/* Of one that was just accepted. Its index entry is the caller's. */
MUST_USE enum sg_err store_add_transfer(struct rows *r, const struct transfer_row *row,
                                        struct bytes *scratch);
/* Something about it has changed, and not its state. */
MUST_USE enum sg_err store_put_transfer(struct rows *r, const struct transfer_row *row,
                                        struct bytes *scratch);
/* Its state has: it also goes from the index of those in state `from` to that of its own, if it waits still. */
MUST_USE enum sg_err store_move_transfer(struct rows *r, const struct transfer_row *row,
                                         enum transfer_state from, struct bytes *scratch);
/* After its retention. */
MUST_USE enum sg_err store_remove_transfer(struct rows *r, uint64_t seq, struct bytes *scratch);
/* The transfer that a row holds; decrypted with r->keys, if there are any: SG_NOKEY. */
MUST_USE enum sg_err store_content(struct rows *r, const struct transfer_row *row, struct arena *a,
                                   struct transfer *out);
/* The same as it goes into a file: a payment that waits for a prenote by the setting has after_prenote. That is not what
 * was submitted, and must not be encoded again. */
MUST_USE enum sg_err store_member_content(struct rows *r, const struct transfer_row *row, struct arena *a,
                                          struct transfer *out);
/* id of any size. */
MUST_USE enum sg_err store_get_fold(struct rows *r, struct span id, struct fold_row *out);
/* The digest that it stands for: of the transfer's encoding, as long as that is there. */
MUST_USE enum sg_err store_fold_content(struct rows *r, const struct fold_row *fold, struct digest *out);
/* After store_get_fold() has found none. */
MUST_USE enum sg_err store_add_fold(struct rows *r, struct span id, const struct fold_row *row);
MUST_USE enum sg_err store_put_fold(struct rows *r, struct span id, const struct fold_row *row);

MUST_USE enum sg_err store_get_window(struct rows *r, const struct window_id *id, struct window_row *out);
MUST_USE enum sg_err store_put_window(struct rows *r, const struct window_row *row);

/* SG_NOTFOUND: there never was one, or it was removed (state_file_removed()). */
MUST_USE enum sg_err store_get_file(struct rows *r, uint64_t file, struct arena *a, struct file_row *out);
#define REMOVED_FILE_SIZE 10
/* Fill in the state and the bank's answer of a file that retention has removed. SG_NOTFOUND: it has not. */
MUST_USE enum sg_err store_get_removed_file(struct rows *r, uint64_t file, struct file_row *out);
/* Also keeps the indexes that follow from the row. */
MUST_USE enum sg_err store_put_file(struct rows *r, const struct file_row *row);
MUST_USE enum sg_err store_get_members(struct rows *r, uint64_t file, struct arena *a, uint64_t **out,
                                       size_t *count);
/* They stand in rows, each with as many as one command has named: those from first on. The one with the
 * member at this place, or, if there are not so many, the last one. */
struct members_row {
    uint64_t first;
    uint64_t *seqs;
    size_t count;
};
MUST_USE enum sg_err store_get_members_at(struct rows *r, uint64_t file, uint64_t place, struct arena *a,
                                          struct members_row *out);
MUST_USE enum sg_err store_put_members(struct rows *r, uint64_t file, uint64_t first, const uint64_t *members,
                                       size_t count);

/* SG_NOTFOUND: no file is on its way. */
MUST_USE enum sg_err store_get_draft(struct rows *r, struct arena *a, struct draft_row *out);
MUST_USE enum sg_err store_put_draft(struct rows *r, const struct draft_row *row);

/* Of a stream's endpoint; empty: of the shard's own. SG_NOTFOUND: it was never found to be of less than class full. */
MUST_USE enum sg_err store_get_promise(struct rows *r, struct span stream, struct arena *a,
                                       struct promise_row *out);
MUST_USE enum sg_err store_put_promise(struct rows *r, const struct promise_row *row);
/* SG_NOTFOUND: there is none. */
MUST_USE enum sg_err store_get_proposal(struct rows *r, uint64_t number, struct arena *a,
                                        struct proposal_row *out);
MUST_USE enum sg_err store_put_proposal(struct rows *r, const struct proposal_row *row);

MUST_USE enum sg_err store_put_inbound(struct rows *r, const struct inbound_row *row);

MUST_USE enum sg_err store_get_modifiers(struct rows *r, struct day day, uint64_t *mask);
MUST_USE enum sg_err store_put_modifiers(struct rows *r, struct day day, uint64_t mask);

/* An index entry: a key with an empty value, or one that repeats another key. */
MUST_USE enum sg_err store_mark(struct rows *r, struct state_key key, struct span value);
MUST_USE enum sg_err store_unmark(struct rows *r, struct state_key key);
/* Add or remove an empty index entry, unless it is already as wanted. */
MUST_USE enum sg_err store_index(struct rows *r, struct state_key key, bool is_wanted);
MUST_USE enum sg_err store_has(struct rows *r, struct state_key key, bool *found);

/* A walk over one table of numbers, from after + 1 on. Release also after an error. No payment may change during a walk over
 * TRANSFERS or PENDING. */
struct store_walk {
    struct rows *rows;
    struct kv_cursor cursor;
    enum state_table table;
    bool has_blocks; /* Of payments: also those in blocks. */
    bool is_read;    /* The next one of the table is at hand: */
    enum sg_err err;
    uint64_t number;
    struct span value;
    struct block_walk blocks;
    struct bytes row; /* Of one in a block. */
};
void store_walk(struct store_walk *w, struct rows *r, enum state_table table, uint64_t after);
/* Backwards, from before - 1 on; 0: from the end. */
void store_walk_backwards(struct store_walk *w, struct rows *r, enum state_table table, uint64_t before);
/* SG_NOTFOUND at the end. value is valid until the next. */
MUST_USE enum sg_err store_walk_next(struct store_walk *w, uint64_t *number, struct span *value);
void store_walk_release(struct store_walk *w);

/* Decode a row that a walk found, copied into the arena. */
MUST_USE enum sg_err store_event_of(struct rows *r, uint64_t cursor, struct span value, struct arena *a,
                                    struct event_row *out);
MUST_USE enum sg_err store_file_of(struct rows *r, uint64_t file, struct span value, struct arena *a,
                                   struct file_row *out);
MUST_USE enum sg_err store_transfer_of(struct rows *r, uint64_t seq, struct span value, struct arena *a,
                                       struct transfer_row *out);
/* The window that an index entry names. */
MUST_USE enum sg_err store_window_of(struct rows *r, struct span tail, struct window_row *out);

#endif
