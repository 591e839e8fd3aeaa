/* A change of a group's log, term and vote that says all of itself.
 *
 * Carried out, it reads nothing: so it can't meet damage, and it comes out the same
 * whatever else is there. Carried out again it changes nothing. So the same change goes to the
 * journal and to the store, and what is read from the journal after a crash makes the store
 * what it would have been. */
#ifndef STORAGE_JOURNAL_LOG_CHANGE_H
#define STORAGE_JOURNAL_LOG_CHANGE_H

#include "storage/journal/journal.h"
#include "storage/log.h"

struct log_change {
    uint64_t group;
    bool has_hard_state;
    struct log_hard_state hard_state;
    uint64_t cut_from, cut_to; /* These entries go first; 0, 0: none. */
    const struct log_entry *entries;
    size_t entries_count;
};

/* SG_IO. */
MUST_USE enum sg_err log_change_write(struct kv *kv, struct kv_txn *txn, const struct log_change *change);
/* As records of the journal: term and vote, then what goes, then each entry. Any number of
 * the first ones is a state that the log may be in. */
void log_change_record(const struct log_change *change, struct journal_batch *out);

/* What one of the records says: a change with at most one entry. */
struct log_record {
    struct log_change change; /* entries is &entry, or NULL. */
    struct log_entry entry;   /* data lies in the record. */
};
/* SG_CORRUPT: it is no record of a log. */
MUST_USE enum sg_err log_record_decode(struct span record, struct log_record *out);

#endif
