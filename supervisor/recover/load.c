#include "supervisor/recover/load.h"

#include <inttypes.h>
#include <string.h>

#include "proto/audit.h"
#include "shard/engine/group.h"
#include "shard/state/state.h"
#include "supervisor/audit/audit.h"
#include "supervisor/catalog/catalog.h"

#define ENTRY_HEAD_SIZE 9

struct loading {
    const struct load_events *events;
    void *impl;
    struct archive_group group;
    struct kv *kv;      /* NULL: this group is not wanted. */
    struct kv_txn *txn; /* NULL: nothing was written since the last commit. */
    size_t size;        /* Written in it. */
    char *why;
    size_t why_size;
};

static enum sg_err store_failed(const struct loading *l, enum sg_err err)
{
    if (err != SG_OK) {
        (void)snprintf(l->why, l->why_size, "%s: group %" PRIu64 ": %s", l->kv->name, l->group.id,
                       err == SG_CORRUPT || err == SG_UNSUPPORTED ? kv_damage()
                                                                  : "cannot write to the store");
    }
    return err;
}

static enum sg_err commit(struct loading *l)
{
    enum sg_err err = l->txn == NULL ? SG_OK : kv_commit(l->kv, l->txn);
    l->txn = NULL;
    l->size = 0;
    return store_failed(l, err);
}

static void give_up(struct loading *l)
{
    if (l->txn != NULL) {
        kv_abort(l->kv, l->txn);
        l->txn = NULL;
    }
}

static enum sg_err begin(struct loading *l, size_t size)
{
    enum sg_err err = l->size > WRITER_BATCH_SIZE_MAX_BYTES ? commit(l) : SG_OK;
    l->size += size;
    if (err == SG_OK && l->txn == NULL) {
        err = store_failed(l, kv_begin(l->kv, true, &l->txn));
        l->txn = err == SG_OK ? l->txn : NULL;
    }
    return err;
}

/* front: what stands before the key that the archive has. */
static enum sg_err put(struct loading *l, enum kv_table table, const char *front,
                       const struct archive_record *r)
{
    struct bytes key = BYTES_NONE;
    enum sg_err err = begin(l, r->key.n + r->value.n);
    if (err == SG_OK) {
        bytes_append(&key, front, strlen(front));
        be64_put(bytes_extend(&key, 8), l->group.id);
        bytes_append_span(&key, r->key);
        err = store_failed(l, kv_put(l->kv, l->txn, table, span_bytes(&key), r->value));
        bytes_release(&key);
    }
    return err;
}

static enum sg_err apply_command(struct rows *rows, uint64_t index, uint64_t term, struct span command)
{
    struct bytes result = BYTES_NONE;
    enum sg_err err = rows->group == 0             ? catalog_apply(rows, index, term, command, &result)
                      : rows->group == AUDIT_GROUP ? audit_apply(rows, command)
                                                   : state_apply(rows, index, term, command, &result);
    bytes_release(&result);
    return err;
}

/* What the log has behind the rows may be committed, and somebody may have been told so. Barriers and configurations were
 * the old cluster's. */
static enum sg_err apply(struct loading *l, const struct archive_record *r)
{
    struct group_edit e;
    if (r->key.n != 8 || r->value.n < ENTRY_HEAD_SIZE) {
        (void)snprintf(l->why, l->why_size,
                       "a log entry of Raft group %" PRIu64
                       " is invalid, so the backup is damaged. Use another backup",
                       l->group.id);
        return SG_CORRUPT;
    }
    if (strcmp(group_entry_type_name(r->value.p[8]), "command") != 0) {
        return SG_OK;
    }
    uint64_t index = be64_get(r->key.p);
    uint64_t term = be64_get(r->value.p);
    enum sg_err err = begin(l, r->value.n);
    if (err != SG_OK) {
        return err;
    }
    err = group_edit_begin(&e, l->kv, l->txn, l->group.id, index, term);
    if (err == SG_OK) {
        struct span command = span_of(r->value.p + ENTRY_HEAD_SIZE, r->value.n - ENTRY_HEAD_SIZE);
        err = group_edit_end(&e, apply_command(&e.rows, index, term, command));
    }
    return store_failed(l, err);
}

static enum sg_err end_group(struct loading *l, struct span damage)
{
    enum sg_err err = SG_OK;
    if (l->kv != NULL) {
        err = commit(l);
        err = err == SG_OK ? l->events->loaded(l->impl, l->kv, &l->group, l->why, l->why_size) : err;
    }
    if (err == SG_OK && l->events->seen != NULL) {
        l->events->seen(l->impl, &l->group, damage);
    }
    l->kv = NULL;
    return err;
}

static enum sg_err take(struct loading *l, const struct archive_record *r)
{
    switch (r->kind) {
    case ARCHIVE_GROUP:
        if (archive_group_decode(r->key, r->value, &l->group) != SG_OK) {
            (void)snprintf(l->why, l->why_size,
                           "the backup is damaged: it has an invalid group record (the header of a replica). "
                           "Use another backup");
            return SG_CORRUPT;
        }
        l->kv = l->events->want == NULL ? NULL : l->events->want(l->impl, &l->group);
        return SG_OK;
    case ARCHIVE_ROW:
        return l->kv == NULL ? SG_OK : put(l, KV_STATE, "", r);
    case ARCHIVE_ENTRY:
        return l->kv == NULL ? SG_OK : apply(l, r);
    case ARCHIVE_KEPT:
        return l->kv == NULL ? SG_OK : put(l, KV_META, "f", r);
    case ARCHIVE_GROUP_END:
        return end_group(l, r->value);
    case ARCHIVE_END:
        break;
    }
    (void)snprintf(
        l->why, l->why_size,
        "the backup has records from a newer version. Restore it with the version of shardgate that took it");
    return SG_UNSUPPORTED;
}

enum sg_err load_archive(const char *path, const struct keyring *keys, const struct load_events *events,
                         void *impl, char *why, size_t why_size)
{
    struct loading l = {.events = events, .impl = impl, .why = why, .why_size = why_size};
    struct archive_reader *reader = NULL;
    struct archive_record record;
    struct archive_head head;
    enum sg_err err = archive_open(path, keys, &head, &reader, why, why_size);
    bool is_open = err == SG_OK;
    while (err == SG_OK && (err = archive_next(reader, &record, why, why_size)) == SG_OK) {
        err = take(&l, &record);
    }
    give_up(&l);
    archive_reader_free(reader);
    return err == SG_NOTFOUND && is_open ? SG_OK : err;
}
