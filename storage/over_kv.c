#include "storage/over_kv.h"

#include <string.h>

#include "proto/base/fault.h"
#include "proto/base/mem.h"

enum { ACTIVE, FROZEN, MEMTABLES }; /* The newer one first. */

struct over_kv {
    struct kv *store;
    struct kv_txn *txn;                  /* NULL: between two. */
    struct memtable *changes[MEMTABLES]; /* A frozen one may be NULL. */
    struct bytes walked;                 /* The key of the store's record that the last seek found, if any. */
    struct span walked_value;
    bool is_of_store; /* The value that was handed out last. */
    bool is_checked;  /* Always: memory of our own needs no checksum. */
    bool has_misplaced;
};

static enum sg_err over_begin(void *impl, bool write, struct kv_txn **txn)
{
    struct over_kv *o = impl;
    (void)write;
    CHECK(o->txn == NULL);
    enum sg_err err = kv_begin(o->store, false, txn);
    o->txn = err == SG_OK ? *txn : NULL;
    return err;
}

static enum sg_err over_commit(void *impl, struct kv_txn *txn)
{
    (void)impl;
    (void)txn;
    return SG_IO;
}

static void over_abort(void *impl, struct kv_txn *txn)
{
    struct over_kv *o = impl;
    CHECK(txn == o->txn);
    kv_abort(o->store, txn);
    o->txn = NULL;
    bytes_clear(&o->walked);
}

/* A damaged page is the store's, whichever view has met it. */
static enum sg_err of_store(struct over_kv *o, enum sg_err err)
{
    o->is_of_store = true;
    if (err == SG_CORRUPT) {
        atomic_store(&o->store->broken, true);
    }
    return err;
}

static enum sg_err over_get(void *impl, struct kv_txn *txn, enum kv_table table, struct span key,
                            struct span *value)
{
    struct over_kv *o = impl;
    for (size_t i = 0; i < MEMTABLES; i++) {
        if (o->changes[i] != NULL && memtable_get(o->changes[i], table, key, value) &&
            !(i == FROZEN && FAULT_BUG("frozen-unseen"))) {
            o->is_of_store = false;
            return value->n == 0 ? SG_NOTFOUND : SG_OK;
        }
    }
    return of_store(o, o->store->ops->get(o->store->impl, txn, table, key, value));
}

static enum sg_err over_put(void *impl, struct kv_txn *txn, enum kv_table table, struct span key,
                            struct span value)
{
    struct over_kv *o = impl;
    (void)txn;
    CHECK(value.n > 0); /* kv.c adds a checksum to each. */
    memtable_put(o->changes[ACTIVE], table, key, value);
    return SG_OK;
}

/* A record's checksum is over its key, too. */
static enum sg_err over_del(void *impl, struct kv_txn *txn, enum kv_table table, struct span key)
{
    struct over_kv *o = impl;
    struct span value;
    (void)txn;
    o->has_misplaced |=
        span_eq(key, span_bytes(&o->walked)) && !kv_record_open(table, key, o->walked_value, &value);
    memtable_put(o->changes[ACTIVE], table, key, SPAN_NONE);
    return SG_OK;
}

/* The nearest key of all three; of equal ones the newest. */
static enum sg_err over_seek(void *impl, struct kv_txn *txn, enum kv_table table, struct span key,
                             bool backwards, struct span *found, struct span *value)
{
    struct over_kv *o = impl;
    enum sg_err err =
        of_store(o, o->store->ops->seek(o->store->impl, txn, table, key, backwards, found, value));
    bytes_set(&o->walked, err == SG_OK ? *found : SPAN_NONE);
    o->walked_value = err == SG_OK ? *value : SPAN_NONE;
    if (err != SG_OK && err != SG_NOTFOUND) {
        return err;
    }
    for (size_t i = MEMTABLES; i-- > 0;) {
        struct span changed, to;
        if (o->changes[i] == NULL || !memtable_seek(o->changes[i], table, key, backwards, &changed, &to)) {
            continue;
        }
        if (err == SG_NOTFOUND || (backwards ? span_cmp(changed, *found) : span_cmp(*found, changed)) >= 0) {
            *found = changed;
            *value = to;
            o->is_of_store = false;
            err = SG_OK;
        }
    }
    return err;
}

static bool *over_checked(void *impl)
{
    struct over_kv *o = impl;
    if (!o->is_of_store) {
        return &o->is_checked;
    }
    return o->store->ops->checked == NULL ? NULL : o->store->ops->checked(o->store->impl);
}

static void over_suspect(void *impl, bool is_certain)
{
    const struct over_kv *o = impl;
    kv_suspect(o->store, is_certain);
}

static uint64_t over_free_bytes(void *impl)
{
    const struct over_kv *o = impl;
    return o->store->ops->free_bytes(o->store->impl);
}

static bool over_is_in_place(void *impl)
{
    const struct over_kv *o = impl;
    return o->store->ops->is_in_place(o->store->impl);
}

static uint64_t over_used_bytes(void *impl)
{
    const struct over_kv *o = impl;
    return o->store->ops->used_bytes(o->store->impl);
}

static void over_close(void *impl)
{
    struct over_kv *o = impl;
    memtable_free(o->changes[ACTIVE]);
    memtable_free(o->changes[FROZEN]);
    bytes_release(&o->walked);
    mem_free(o);
}

static const struct kv_ops over_ops = {
    .begin = over_begin,
    .commit = over_commit,
    .abort = over_abort,
    .get = over_get,
    .put = over_put,
    .del = over_del,
    .seek = over_seek,
    .free_bytes = over_free_bytes,
    .is_in_place = over_is_in_place,
    .suspect = over_suspect,
    .checked = over_checked,
    .used_bytes = over_used_bytes,
    .close = over_close,
};

void over_kv_open(struct kv *store, struct kv_txn *txn, struct kv *out)
{
    struct over_kv *o = mem_zalloc(1, sizeof(*o));
    o->store = store;
    o->txn = txn;
    o->changes[ACTIVE] = memtable_new();
    o->is_checked = true;
    memset(out, 0, sizeof(*out));
    out->ops = &over_ops;
    out->impl = o;
    out->name = store->name;
}

size_t over_kv_size_bytes(const struct kv *view)
{
    const struct over_kv *o = view->impl;
    return memtable_size_bytes(o->changes[ACTIVE]);
}

bool over_kv_has_misplaced(const struct kv *view)
{
    const struct over_kv *o = view->impl;
    return o->has_misplaced;
}

void over_kv_undo(struct kv *view)
{
    struct over_kv *o = view->impl;
    memtable_free(o->changes[ACTIVE]);
    o->changes[ACTIVE] = memtable_new();
    o->has_misplaced = false;
}

const struct memtable *over_kv_freeze(struct kv *view)
{
    struct over_kv *o = view->impl;
    CHECK(o->changes[FROZEN] == NULL);
    o->changes[FROZEN] = o->changes[ACTIVE];
    o->changes[ACTIVE] = memtable_new();
    return o->changes[FROZEN];
}

void over_kv_forget_frozen(struct kv *view)
{
    struct over_kv *o = view->impl;
    memtable_free(o->changes[FROZEN]);
    o->changes[FROZEN] = NULL;
}
