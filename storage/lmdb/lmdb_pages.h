/* LMDB's file, read page by page and without LMDB, which follows damaged pages out of it.
 *
 * For a store that can't be opened, or that killed the last process that read it: is its
 * tree damaged, and what do its pages still say? LMDB never writes a page in place that the
 * last commit uses. So its pages, those that are free by now included, hold the newest
 * version of each record and some older ones.
 *
 * Nobody may write to the file meanwhile. Blocks; reads the whole file. */
#ifndef STORAGE_LMDB_LMDB_PAGES_H
#define STORAGE_LMDB_LMDB_PAGES_H

#include "storage/kv.h"

struct lmdb_pages {
    const uint8_t *p; /* The file. */
    size_t n;
    size_t page_size;
};

/* dir: of the store. SG_NOTFOUND: there is none, or it was never written to. SG_IO. why says which. */
MUST_USE enum sg_err lmdb_pages_open(const char *dir, struct lmdb_pages *out, char *why, size_t why_size);
void lmdb_pages_close(struct lmdb_pages *f);

extern const char *const lmdb_table_names[KV_TABLES];

/* Do the two pages that tell where the tree begins agree, and are its tables ours, all of them or none?
 * Quick. SG_CORRUPT: why. */
MUST_USE enum sg_err lmdb_pages_check_ends(const struct lmdb_pages *f, char *why, size_t why_size);
/* Is there a way to each record, and only to pages that are not free? Records are not
 * looked at: they have their own checksums. SG_CORRUPT: why names the page. SG_UNKNOWN: a page
 * of the logs, terms or votes is missing, and with it perhaps many, so the newest version of such a record need not be there. */
MUST_USE enum sg_err lmdb_pages_check(const struct lmdb_pages *f, char *why, size_t why_size);

/* Can a record stand at this byte of the file? Headers and pointers of pages are not
 * believed. stored: with its checksum (kv_record_open()), which alone tells records from rubbish. */
bool lmdb_pages_record(const struct lmdb_pages *f, size_t at, struct span *key, struct span *stored);
/* Does it lie in the free room of a leaf, where pieces of deleted records are left? */
bool lmdb_pages_is_room(const struct lmdb_pages *f, size_t at);
/* Call found() with all of them. */
void lmdb_pages_each(const struct lmdb_pages *f,
                     void (*found)(void *impl, struct span key, struct span stored), void *impl);

#endif
