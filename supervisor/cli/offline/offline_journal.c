#include "supervisor/cli/offline/offline_journal.h"

#include <stdio.h>
#include <string.h>

#include "proto/audit.h"
#include "proto/transfer.h"
#include "shard/engine/group.h"
#include "storage/journal/file_disk.h"
#include "storage/journal/log_change.h"
#include "storage/over_kv.h"
#include "storage/journal/replay.h"
#include "supervisor/verbs/views/view.h"

/* --- Beside a node that writes ------------------------------------------------------------ */

typedef enum sg_err (*journal_look)(void *impl, struct kv_txn *txn, struct disk *disk, char *why,
                                    size_t why_size);

/* A node may commit and use a segment again while we read it: then records that our transaction has not seem to
 * be missing, and a newer one has them. Damage is there each time.
 * *txn stays open unless the store can't be read (and is NULL then). */
static enum sg_err look(const char *lane_dir, struct kv *store, journal_look read, void *impl,
                        struct kv_txn **txn, char *why, size_t why_size)
{
    enum sg_err err = SG_BUSY;
    *txn = NULL;
    for (int i = 0; i < OFFLINE_LOOKS_MAX && err != SG_OK; i++) {
        struct disk disk = {0}; /* Opened each time: it grows. */
        kv_abort(store, *txn);
        *txn = NULL;
        err = kv_begin(store, false, txn);
        if (err != SG_OK) {
            *txn = NULL;
            return err;
        }
        err = file_disk_open(lane_dir, JOURNAL_NAME, true, &disk, why, why_size);
        if (err == SG_OK || err == SG_NOTFOUND) {
            err = read(impl, *txn, &disk, why, why_size);
        }
        if (disk.ops != NULL) {
            disk.ops->close(disk.impl);
        }
    }
    return err;
}

/* --- The view ------------------------------------------------------------------------------- */

struct viewing {
    struct kv *store;
    struct offline_view *out;
};

static enum sg_err view_look(void *impl, struct kv_txn *txn, struct disk *disk, char *why, size_t why_size)
{
    const struct viewing *v = impl;
    uint64_t count = 0;
    if (v->out->kv.ops != NULL) {
        kv_close(&v->out->kv);
    }
    over_kv_open(v->store, txn, &v->out->kv);
    return replay_into(&v->out->kv, txn, disk, &count, why, why_size);
}

enum sg_err offline_view_open(const char *lane_dir, struct kv *store, struct offline_view *out)
{
    struct viewing v = {store, out};
    memset(out, 0, sizeof *out);
    enum sg_err err = look(lane_dir, store, view_look, &v, &out->txn, out->why, sizeof out->why);
    if (out->txn == NULL) {
        if (out->kv.ops != NULL) {
            kv_close(&out->kv);
        }
        return err;
    }
    if (err == SG_OK) {
        out->why[0] = '\0';
        return SG_OK;
    }
    if (out->kv.ops != NULL) {
        kv_close(&out->kv); /* With a part of the records, perhaps. */
    }
    over_kv_open(store, out->txn, &out->kv);
    return SG_OK;
}

void offline_view_close(struct offline_view *v, struct kv_txn *txn)
{
    kv_abort(&v->kv, txn);
    kv_close(&v->kv);
}

/* --- As rows -------------------------------------------------------------------------------- */

struct listing {
    struct kv *store;
    json_t *rows;
    size_t limit;
    uint64_t epoch, after;
};

static json_t *group_json(uint64_t group)
{
    char aba[ABA_TEXT_SIZE];
    bool is_shard = group > AUDIT_GROUP && group <= ABA_MAX;
    return json_string(group == 0             ? "catalog"
                       : group == AUDIT_GROUP ? "audit"
                       : is_shard             ? aba_text((struct aba){(uint32_t)group}, aba)
                                              : "unknown");
}

static json_t *record_json(const struct journal_record *record)
{
    struct log_record r;
    json_t *row =
        json_pack("{s:I,s:I}", "number", (json_int_t)record->number, "bytes", (json_int_t)record->data.n);
    CHECK(row != NULL);
    if (log_record_decode(record->data, &r) != SG_OK) {
        view_add(row, "what", json_string("damaged"));
        return row;
    }
    view_add(row, "group", group_json(r.change.group));
    if (r.change.has_hard_state) {
        view_add(row, "what", json_string("term"));
        view_add(row, "term", json_integer((json_int_t)r.change.hard_state.term));
        view_add(row, "voted_for", json_integer((json_int_t)r.change.hard_state.voted_for));
    } else if (r.change.cut_from != 0) {
        view_add(row, "what", json_string("cut"));
        view_add(row, "index", json_integer((json_int_t)r.change.cut_from));
        view_add(row, "to", json_integer((json_int_t)r.change.cut_to));
    } else {
        view_add(row, "what", json_string(group_entry_type_name(r.entry.type)));
        view_add(row, "index", json_integer((json_int_t)r.entry.index));
        view_add(row, "term", json_integer((json_int_t)r.entry.term));
    }
    return row;
}

static enum sg_err take(void *impl, const struct journal_record *record)
{
    const struct listing *l = impl;
    if (record->epoch == l->epoch && record->number > l->after && json_array_size(l->rows) < l->limit) {
        view_append(l->rows, record_json(record));
    }
    return SG_OK;
}

static enum sg_err list_look(void *impl, struct kv_txn *txn, struct disk *disk, char *why, size_t why_size)
{
    struct listing *l = impl;
    uint64_t last = 0;
    CHECK(json_array_clear(l->rows) == 0);
    why[0] = '\0';
    enum sg_err err = replay_known(l->store, txn, &l->epoch, &l->after);
    if (err == SG_NOTFOUND) {
        return SG_OK;
    }
    if (err != SG_OK) {
        (void)snprintf(why, why_size,
                       "cannot tell how much of the journal (the node's write-ahead log) is already in its "
                       "database, because that record cannot be read");
        return err;
    }
    if (disk->ops == NULL || disk->ops->size(disk->impl) == 0) {
        (void)snprintf(why, why_size,
                       "the journal is missing (the write-ahead log with the node's latest writes)");
        return SG_CORRUPT;
    }
    err = journal_read(disk, l->epoch, l->after, take, l, &last, why, why_size);
    if (err == SG_CORRUPT) {
        enum sg_err rest = journal_read_all(disk, take, l);
        err = rest == SG_OK ? err : rest;
    }
    return err;
}

enum sg_err offline_journal_rows(const char *lane_dir, struct kv *store, size_t limit, json_t *rows,
                                 char *why, size_t why_size)
{
    struct listing l = {.store = store, .rows = rows, .limit = limit};
    struct kv_txn *txn;
    enum sg_err err = look(lane_dir, store, list_look, &l, &txn, why, why_size);
    bool is_read = txn != NULL;
    kv_abort(store, txn);
    if (err != SG_OK && why[0] == '\0') {
        (void)snprintf(why, why_size, "cannot read the journal (the node's write-ahead log)");
    }
    return is_read ? SG_OK : err;
}
