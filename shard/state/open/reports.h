/* Open items that follow from no other row: the leader's review has counted them, or a command has raised them. Private to shard/state/. */
#ifndef SHARD_STATE_OPEN_REPORTS_H
#define SHARD_STATE_OPEN_REPORTS_H

#include "shard/state/rows/effect.h"
#include "shard/state/rows/keys.h"

struct open_item {
    enum open_kind kind;
    uint64_t number; /* Of its file; 0: it has none. */
    struct money money;
    bool is_lower_bound; /* Not all its payments were added up. */
    bool is_of_entries;  /* The bank has rejected single entries, and not the file. */
    int64_t since_ms;
    uint64_t version; /* It changes when the item gets worse. An acknowledgment holds for one version. */
    struct span why;
    bool is_announced, is_acknowledged;
};

/* Return the key of an item in TABLE_REPORTS or TABLE_NOTICES. */
static inline struct state_key key_open_item(enum state_table table, enum open_kind kind, uint64_t number)
{
    return key_number(table, (uint64_t)kind << 56 | number);
}

/* Set kind and number from the number in such a key. Return false if it has no kind. */
MUST_USE bool open_item_of_key(uint64_t key, struct open_item *out);
/* Decode a row that a walk has found. SG_CORRUPT. */
MUST_USE enum sg_err report_of(struct rows *r, uint64_t key, struct span value, struct arena *a,
                               struct open_item *out);
/* Without a row, *out has no payments. SG_CORRUPT, SG_IO. */
MUST_USE enum sg_err report_get(struct rows *r, enum open_kind kind, uint64_t number, struct arena *a,
                                struct open_item *out);

/* Set an item's payments. Its version changes if they have become more. */
MUST_USE enum sg_err report_put(struct apply *a, enum open_kind kind, uint64_t number, struct money money,
                                struct span why);
/* Count one more payment in an item without a file. */
MUST_USE enum sg_err report_add(struct apply *a, enum open_kind kind, const struct transfer *t,
                                struct span why);
/* It need not exist. */
MUST_USE enum sg_err report_remove(struct apply *a, enum open_kind kind, uint64_t number);

#endif
