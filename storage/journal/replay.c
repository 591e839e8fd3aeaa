#include "storage/journal/replay.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "proto/base/fault.h"
#include "storage/journal/log_change.h"
#include "proto/base/logger.h"

/* As term and vote in two tables, so that one damaged page or record leaves one of them: a store whose note is lost
 * would pass for one that needs no journal. */
#define META_JOURNAL "journal"
#define LOG_JOURNAL "journal"        /* The key's first byte is that of no group. */
#define META_MARKED "journal-marked" /* The epoch whose journal marks its end. */
#define NO_EPOCH 0                   /* Of no journal: the last one was replayed for good. */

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

enum sg_err replay_note_marked(struct kv *kv, struct kv_txn *txn, uint64_t epoch)
{
    uint8_t value[8];
    be64_put(value, epoch);
    return meta_keep(kv, txn, META_MARKED, span_of(value, sizeof value));
}

enum sg_err replay_known_marked(struct kv *kv, struct kv_txn *txn, uint64_t *epoch, uint64_t *number)
{
    struct span marked = SPAN_NONE;
    enum sg_err err = replay_known(kv, txn, epoch, number);
    err = err == SG_OK ? meta_get(kv, txn, META_MARKED, &marked) : err;
    return err == SG_OK && (marked.n != 8 || be64_get(marked.p) != *epoch) ? SG_NOTFOUND : err;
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
        (void)snprintf(r->why, r->why_size,
                       "journal record %" PRIu64 " is damaged: it is not a valid change to a Raft log",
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
        (void)snprintf(why, why_size,
                       "cannot read from the store how much of the journal it already contains");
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

/* Nobody knows which groups the lost records were of. */
static enum sg_err mark_logs_unverified(struct kv *kv, struct kv_txn *txn)
{
    size_t count = 0;
    enum sg_err err = log_unverified_put_all(kv, txn, &count);
    if (err == SG_OK) {
        LOG(JOURNAL_INCOMPLETE, NULL, "store=%s groups=%zu", kv->name, count);
    }
    return err;
}

/* The store then forgets the journal, because the next one overwrites it before the store knows the next epoch. */
static enum sg_err replay_marked(struct replaying *r, struct disk *disk, uint64_t epoch, uint64_t number)
{
    bool is_complete = false;
    enum sg_err err = journal_read_marked(disk, epoch, number, put_again, r, &is_complete);
    if (err == SG_IO) {
        (void)snprintf(r->why, r->why_size,
                       "cannot read the journal, or cannot write its records to the store");
    }
    if (err == SG_OK && !is_complete && !FAULT_BUG("journal-loss-ignored")) {
        err = mark_logs_unverified(r->kv, r->txn);
    }
    return err == SG_OK ? replay_note(r->kv, r->txn, NO_EPOCH, 0) : err;
}

enum sg_err replay(struct kv *kv, struct disk *disk, uint64_t *count, char *why, size_t why_size)
{
    struct kv_txn *txn = NULL;
    (void)snprintf(why, why_size, "cannot write to the store while replaying the journal");
    *count = 0;
    enum sg_err err = kv_begin(kv, true, &txn);
    if (err != SG_OK) {
        return err;
    }
    uint64_t epoch = 0;
    uint64_t number = 0;
    err = replay_known_marked(kv, txn, &epoch, &number);
    bool is_marked = err == SG_OK && disk->ops->size(disk->impl) > 0;
    if (is_marked) {
        struct replaying r = {.kv = kv, .txn = txn, .why = why, .why_size = why_size};
        err = replay_marked(&r, disk, epoch, number);
        *count = r.count;
    } else if (err == SG_OK || err == SG_NOTFOUND) {
        err = replay_into(kv, txn, disk, count, why, why_size);
    } else {
        (void)snprintf(why, why_size,
                       "cannot read from the store how much of the journal it already contains");
    }
    if (err != SG_OK || (*count == 0 && !is_marked)) {
        kv_abort(kv, txn);
        return err;
    }
    return kv_commit(kv, txn);
}
