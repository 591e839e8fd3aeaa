/* The entries of a reconciliation file, one receipt each. */
#ifndef SHARD_STATE_FILES_RECEIPT_ENTRIES_H
#define SHARD_STATE_FILES_RECEIPT_ENTRIES_H

#include "shard/ports/poster.h"
#include "shard/state/state.h"

/* Append up to RECEIPT_MEMBERS receipts of kind RECEIPT_ENTRY to list, for the entries after place from. An entry's place is
 * RECEIPT_KINDS plus its number in the file. IAT entries are left out, as in achgateway. *next is the place to continue
 * from, or 0 after the last entry. SG_NOTFOUND: the file's bytes were removed. SG_NOKEY: r->keys cannot decrypt them. */
MUST_USE enum sg_err receipt_entries(struct rows *r, const struct inbound_row *f, uint64_t from,
                                     struct arena *a, struct receipt *list, size_t *count, uint64_t *next);

#endif
