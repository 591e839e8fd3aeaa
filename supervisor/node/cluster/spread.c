#include "supervisor/node/cluster/spread.h"

#include <stdio.h>
#include <string.h>

#include "proto/base/fault.h"
#include "storage/log.h"
#include "supervisor/node/node_impl.h"

/* Writes to one store, and commits when enough has gathered: thousands of small groups must not cost a flush each. */
struct pieces {
    struct group_store store; /* txn NULL: none is open. */
    unsigned count;           /* In that transaction. */
};

static enum sg_err piece_begin(struct pieces *p)
{
    return p->store.txn != NULL ? SG_OK : kv_begin(p->store.kv, true, &p->store.txn);
}

/* err: of the piece. is_last: what is open is committed in any case. */
static enum sg_err piece_end(struct pieces *p, enum sg_err err, bool is_last)
{
    struct kv_txn *txn = p->store.txn;
    if (txn == NULL || (err == SG_OK && !is_last && ++p->count < SPREAD_PIECES_A_COMMIT)) {
        return err;
    }
    *p = (struct pieces){.store.kv = p->store.kv};
    if (err != SG_OK) {
        kv_abort(p->store.kv, txn);
        return err;
    }
    return kv_commit(p->store.kv, txn);
}

static enum sg_err groups_of(struct kv *kv, struct bytes *out)
{
    struct kv_txn *txn;
    enum sg_err err = kv_begin(kv, false, &txn);
    if (err == SG_OK) {
        err = log_groups(kv, txn, out);
        kv_abort(kv, txn);
    }
    return err;
}

static uint64_t group_at(const struct bytes *groups, size_t i)
{
    uint64_t group;
    memcpy(&group, groups->p + i * sizeof group, sizeof group);
    return group;
}

/* What a move or an earlier try has left in a lane could count there afterwards, with votes that are long overtaken. */
static enum sg_err sweep(struct kv *kv, unsigned lane, const struct own_lanes *before)
{
    struct pieces p = {.store.kv = kv};
    struct bytes groups = BYTES_NONE;
    enum sg_err err = FAULT_BUG("spread-over-left-over") ? SG_OK : groups_of(kv, &groups);

    for (size_t i = 0; err == SG_OK && i < groups.n / sizeof(uint64_t); i++) {
        bool is_over = own_lanes_counts(before, lane, group_at(&groups, i));
        while (err == SG_OK && !is_over) {
            err = piece_begin(&p);
            err = err == SG_OK
                      ? group_remove(kv, p.store.txn, group_at(&groups, i), INSTALL_SLICE_ROWS, &is_over)
                      : err;
            err = piece_end(&p, err, false);
        }
    }
    bytes_release(&groups);
    return piece_end(&p, err, true);
}

static enum sg_err copy_one(struct kv *kv, struct pieces *to, uint64_t group)
{
    struct group_store from = {.kv = kv};
    struct group_copy copy = {.is_over = false};
    enum sg_err err = kv_begin(kv, false, &from.txn);
    if (err != SG_OK) {
        return err;
    }
    while (err == SG_OK && !copy.is_over) {
        /* Stores never shrink: a copy leaves the lanes enough to take payments. */
        err = to->store.kv->ops->free_bytes(to->store.kv->impl) < 2 * STORE_FREE_SPACE_MIN_BYTES
                  ? SG_REFUSED
                  : piece_begin(to);
        err = err == SG_OK
                  ? group_copy(&from, &to->store, group, &copy, INSTALL_SLICE_ROWS, INSTALL_SLICE_BYTES)
                  : err;
        err = piece_end(to, err, false);
    }
    kv_abort(kv, from.txn);
    return err;
}

/* Those of one lane that go to one other. */
static enum sg_err copy_all(struct kv *from, unsigned from_lane, struct kv *to, unsigned to_lane,
                            const struct own_lanes *before, const struct own_lanes *after)
{
    struct pieces p = {.store.kv = to};
    struct bytes groups = BYTES_NONE;
    enum sg_err err = groups_of(from, &groups);

    for (size_t i = 0; err == SG_OK && i < groups.n / sizeof(uint64_t); i++) {
        uint64_t group = group_at(&groups, i);
        if (own_lanes_counts(before, from_lane, group) && own_lanes_counts(after, to_lane, group)) {
            err = copy_one(from, &p, group);
        }
    }
    bytes_release(&groups);
    if (FAULT_BUG("spread-uncommitted")) {
        (void)piece_end(&p, SG_IO, true);
    }
    return piece_end(&p, err, true);
}

enum sg_err spread_copy(struct node *n, const struct own_lanes *before, const struct own_lanes *after,
                        char *why, size_t why_size)
{
    const struct lane_seams *lanes = n->options.lanes;
    enum sg_err err = SG_OK;

    for (unsigned i = 0; err == SG_OK && i < n->options.lanes_count; i++) {
        err = sweep(lanes[i].kv, i, before);
    }
    for (unsigned from = 0; err == SG_OK && from < before->shared; from++) {
        for (unsigned to = 0; err == SG_OK && to < after->shared; to++) {
            err = from == to ? SG_OK : copy_all(lanes[from].kv, from, lanes[to].kv, to, before, after);
        }
    }
    if (err != SG_OK) {
        (void)snprintf(why, why_size,
                       "cannot redistribute the shards over %u lanes: %s. No data is lost. Set lanes: %u to "
                       "start the node as before",
                       (unsigned)after->shared,
                       err == SG_REFUSED   ? "there is not enough disk space to copy them"
                       : err == SG_CORRUPT ? "a record is damaged, and only a running node can repair it"
                                           : sg_err_text(err),
                       (unsigned)before->shared);
    }
    return err;
}
