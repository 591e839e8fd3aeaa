/* Checked reads of the rows (KV_STATE) in one LMDB snapshot.
 *
 * A checksum proves a record that was found, but not that a missing one never existed. One wrong bit in a key, a pointer or
 * a page header makes LMDB's own search report "not found". So read transactions search the mapped B+ tree here, and check
 * everything that a result depends on. docs/design/storage.md lists the checks.
 *
 * One thread at a time. Reading the map can raise SIGBUS, so call between lmdb_trap_begin() and lmdb_trap_end(). */
#ifndef STORAGE_LMDB_LMDB_ROWS_H
#define STORAGE_LMDB_LMDB_ROWS_H

#include "storage/kv.h"

struct lmdb_map {
    const uint8_t *base; /* Page 0. */
    size_t page_size;
};

/* Set map->base, given map->page_size, a pointer into a mapped leaf page, and the mapped file. Return false if that page
 * is not where its header says. */
MUST_USE bool lmdb_map_locate(struct lmdb_map *map, const uint8_t *in_leaf, int fd);

struct lmdb_rows;

struct lmdb_rows *lmdb_rows_new(struct lmdb_map map);
void lmdb_rows_free(struct lmdb_rows *r); /* NULL is allowed. */

/* Forget the free pages of the previous snapshot. The next one uses only pages below pages_count. */
void lmdb_rows_reset(struct lmdb_rows *r, uint64_t pages_count);
/* Add one record of the snapshot's free list. Return false if it is invalid. */
MUST_USE bool lmdb_rows_add_free(struct lmdb_rows *r, struct span list);
/* Return true until STORE_FREE_PAGES_CHECKED_MAX pages have been added. */
bool lmdb_rows_wants_free(const struct lmdb_rows *r);
/* Start a transaction on that snapshot. tree is LMDB's record of the table, in the map. Return false if it is damaged. */
MUST_USE bool lmdb_rows_begin(struct lmdb_rows *r, struct span tree);

/* As get and seek of struct kv_ops. A record whose key has one wrong bit is returned under its true key, with an empty
 * value. Return SG_NOTFOUND only if there is no such record, and SG_CORRUPT if a page is damaged. A value is valid until
 * the transaction ends, and a key until the next call. */
MUST_USE enum sg_err lmdb_rows_get(struct lmdb_rows *r, struct span key, struct span *value);
MUST_USE enum sg_err lmdb_rows_seek(struct lmdb_rows *r, struct span key, bool backwards, struct span *found,
                                    struct span *value);

#endif
