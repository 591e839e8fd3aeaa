#include "storage/journal/replay.h"

#include <inttypes.h>
#include <stdio.h>

#include "proto/base/fault.h"
#include "storage/journal/log_change.h"

/* As term and vote in two tables, so that one damaged page or record leaves one of them: a store whose note is lost
 * would pass for one that needs no journal. */
#define META_JOURNAL "journal"
#define LOG_JOURNAL "journal" /* The key's first byte is that of no group. */

enum { NOTE_SIZE = 16 };

enum sg_err replay_note(struct kv *kv, struct kv_txn *txn, uint64_t epoch, uint64_t number)
{
    uint8_t value[NOTE_SIZE];
    be64_put(value, epoch);
    be64_put(value + 8, number);
    enum sg_err err = meta_put(kv, txn, META_JOURNAL, span_of(value, sizeof value));
    return err == SG_OK ? kv_put(kv, txn, KV_LOG, span_str(LOG_JOURNAL), span_of(value, sizeof value)) : err;
}

enum sg_err replay_known(struct kv *kv, struct kv_txn *txn, uint64_t *epoch, uint64_t *number)
{
    struct span note;
    enum sg_err first = meta_get(kv, txn, META_JOURNAL, &note);
    enum sg_err err = first == SG_OK ? first : kv_get(kv, txn, KV_LOG, span_str(LOG_JOURNAL), &note);
    if (err == SG_OK && note.n != NOTE_SIZE) {
        err = SG_CORRUPT;
    }
    if (err == SG_OK) {
        *epoch = be64_get(note.p);
        *number = be64_get(note.p + 8);
    }
    return err == SG_NOTFOUND ? first : err;
}

bool replay_is_note(struct span key, struct span stored)
{
    struct span value;
    return (span_is(key, "n" META_JOURNAL) && kv_record_open(KV_META, key, stored, &value)) ||
           (span_is(key, LOG_JOURNAL) && kv_record_open(KV_LOG, key, stored, &value));
}

struct replaying {
    struct kv *kv;
    struct kv_txn *txn;
    uint64_t count;
    char *why;
    size_t why_size;
};

static enum sg_err put_again(void *impl, const struct journal_record *record)
{
    struct replaying *r = impl;
    struct log_record change;
    r->count++;
    if (log_record_decode(record->data, &change) != SG_OK) {
        (void)snprintf(r->why, r->why_size, "journal record %" PRIu64 " is not a valid log change",
                       record->number);
        return SG_CORRUPT;
    }
    return log_change_write(r->kv, r->txn, &change.change);
}

enum sg_err replay_into(struct kv *kv, struct kv_txn *txn, struct disk *disk, uint64_t *count, char *why,
                        size_t why_size)
{
    struct replaying r = {.kv = kv, .txn = txn, .why = why, .why_size = why_size};
    uint64_t epoch = 0;
    uint64_t number = 0;
    uint64_t last = 0;
    *count = 0;
    enum sg_err err = replay_known(kv, txn, &epoch, &number);
    if (err == SG_NOTFOUND) {
        return SG_OK;
    }
    if (err != SG_OK) {
        (void)snprintf(why, why_size, "cannot read the store's journal position");
        return err;
    }
    if (disk->ops == NULL || disk->ops->size(disk->impl) == 0) {
        (void)snprintf(why, why_size, "the journal is missing");
        return SG_CORRUPT;
    }
    err = journal_read(disk, epoch, number, put_again, &r, &last, why, why_size);
    if (err == SG_OK && r.count > 0 && !FAULT_BUG("journal-replayed-twice")) {
        err = replay_note(kv, txn, epoch, last);
    }
    *count = r.count;
    return err;
}

enum sg_err replay(struct kv *kv, struct disk *disk, uint64_t *count, char *why, size_t why_size)
{
    struct kv_txn *txn = NULL;
    (void)snprintf(why, why_size, "cannot write to the store");
    *count = 0;
    enum sg_err err = kv_begin(kv, true, &txn);
    if (err != SG_OK) {
        return err;
    }
    err = replay_into(kv, txn, disk, count, why, why_size);
    if (err != SG_OK || *count == 0) {
        kv_abort(kv, txn);
        return err;
    }
    return kv_commit(kv, txn);
}
