/* What comes back from the bank about payments, matched to them.
 *
 * An item is what an inbound file says of one payment (shard/ach/inbound/inbound.h). The leader reads some of them, finds each
 * one's transfer by its trace number and compares the account, which only who has the keys can; RETURNS carries them
 * into the log. Apply believes it nothing that the rows can tell: trace number, originating and receiving bank, side and
 * amount must be the transfer's own, or the item is an exception: kept, told, and nothing else, until a person has decided.
 * A command names the place in the file where it begins, and is refused where that was read before: so each item is applied
 * once, whoever leads. */
#ifndef SHARD_STATE_INBOUND_RETURNS_H
#define SHARD_STATE_INBOUND_RETURNS_H

#include "shard/state/state.h"

/* --- For the leader ------------------------------------------------------------------------------- */

enum { RETURNS_FILE_HEADER, RETURNS_BATCH_HEADER, RETURNS_ENTRIES, RETURNS_PIECES };

/* How far a leader has read. All zeros: as the rows say. */
struct returns_reading {
    uint64_t inbound;          /* The last command that was made: of this file, */
    struct inbound_place upto; /* up to here. Rows may not show that command yet. */
    struct sha256 sha256;      /* Of the file that these pieces are of. */
    struct returns_piece {     /* Decrypted once for the many commands that begin in it. */
        uint64_t from;
        struct bytes data;
    } pieces[RETURNS_PIECES];
};

/* All zeros afterwards. */
void returns_reading_release(struct returns_reading *reading);

/* The next items of the oldest inbound file that is not read to its end: c is filled, what it points to lies in the
 * arena, and reading stands behind it. SG_NOTFOUND: all are read. SG_NOKEY: r->keys can't read them.
 * sharers: as shard_options.inbound_sharers. Returns and NOCs of their payments are only counted. */
MUST_USE enum sg_err state_returns_next(struct rows *r, struct returns_reading *reading, struct span sharers,
                                        struct arena *a, struct command *c);

/* --- Questions -------------------------------------------------------------------------------------- */

/* SG_NOTFOUND: there is none of this number, or it was removed after its retention. */
MUST_USE enum sg_err state_item(struct rows *r, uint64_t number, struct arena *a, struct item_row *out);
enum item_list {
    ITEMS_RETURNS, /* All that were returned, dishonored or contested, */
    ITEMS_CHANGES, /* that are to be changed, */
    ITEMS_OPEN     /* or that wait for a person. */
};
/* A page of them, newest first. */
MUST_USE enum sg_err state_items_page(struct rows *r, struct page *page, enum item_list list, struct arena *a,
                                      struct item_row **out, size_t *count);
/* The records of one in its file: the entry and its addenda, each 94 characters, or what stands there. SG_NOTFOUND: the
 * file's bytes are gone; SG_NOKEY. */
MUST_USE enum sg_err state_item_records(struct rows *r, const struct item_row *item, struct bytes *out);
/* The same of two records at another place of its file. */
MUST_USE enum sg_err items_records_at(struct rows *r, const struct item_row *item, uint64_t offset,
                                      struct bytes *out);
/* What a person can do about an exception: one sentence. */
const char *item_advice(const struct item_row *item);

/* --- Sent back (dishonor.c) ------------------------------------------------------------------------------- */

/* What a leader submits so that our bank sends a return back for this reason; in the arena. text: for the receiving bank.
 * SG_EXISTS: out has, or will. SG_INVALID: why, for a person. SG_NOKEY. */
MUST_USE enum sg_err state_dishonor(struct rows *r, uint64_t item, struct span code, struct span text,
                                    struct arena *a, struct transfer *out, char *why, size_t why_size);
/* The same, so that our bank contests a dishonor. settled, returned: as in struct contest (shard/ach/build/dishonor.h). */
MUST_USE enum sg_err state_contest(struct rows *r, uint64_t item, struct span code, struct day settled,
                                   struct day returned, struct arena *a, struct transfer *out, char *why,
                                   size_t why_size);

/* --- What goes (retention.c) -------------------------------------------------------------------------- */

struct apply;
MUST_USE enum sg_err items_put(struct apply *a, const struct item_row *row);
/* From *last on, the number of the last of those that ended before this time; some at a time. */
MUST_USE enum sg_err items_to_export(struct rows *r, const struct counters_row *c, int64_t before_ms,
                                     uint64_t *last);
/* May the oldest go, that ended before this time, up to the number up_to? */
MUST_USE enum sg_err items_have_expired(struct rows *r, int64_t before_ms, uint64_t up_to, bool *any);
MUST_USE enum sg_err items_expire(struct apply *a, int64_t before_ms, uint64_t up_to, uint32_t *left);

#endif
