/* A replica begins on a node while its group runs, and ends there.
 *
 * Raft counts on it that nobody forgets: whom he elected, and which entries he has acknowledged. A node that
 * begins a replica may have had one before, which was removed, or which lay on a disk that was lost. So it
 * begins as one that has lost its log (salvage.c), with a floor that the leader tells:
 *
 *   - The leader names the index up to which it knew entries to be committed, and its term, after a majority
 *     confirmed that term, and it does so only after the catalog wants this node (again). The catalog wants it
 *     again only after the group had committed a configuration without it. So that configuration is in the
 *     leader's log, at or below the floor.
 *   - What the replica of before had acknowledged counted for configurations of before that one. Each majority
 *     of those meets each majority without this node: what was committed by its help is in the log of whoever
 *     was elected since, and at or below the floor, too.
 *   - Until it has all up to the floor it stands for nothing, and votes only for those who have it. Its vote of
 *     the floor's term counts as given to the leader of that term.
 *
 * So a vote or an entry that was forgotten is missed by nobody. */
#include "shard/engine/engine.h"

#define LEFT_WHY "it was removed from this node"

enum sg_err group_join(struct kv *kv, struct kv_txn *txn, uint64_t id, struct group_floor floor)
{
    struct log_hard_state hard_state;
    enum sg_err err = log_hard_state_get(kv, txn, id, &hard_state);
    if (err != SG_NOTFOUND) {
        return err == SG_OK ? SG_EXISTS : err;
    }
    /* Without a floor nobody was elected. */
    hard_state =
        floor.index == 0 ? (struct log_hard_state){0} : (struct log_hard_state){floor.term, floor.leader};
    err = log_hard_state_put(kv, txn, id, hard_state);
    if (err == SG_OK && floor.index != 0) {
        struct log_loss loss = {floor.index, floor.term, span_str(JOIN_WHY)};
        err = log_loss_put(kv, txn, id, &loss);
    }
    /* An empty mark tells one that began with nothing from one that lost its log. */
    return err == SG_OK ? log_mark_put(kv, txn, id, &(struct log_mark){0}) : err;
}

/* From now on it is one that has lost its log: however much of that is still here after a crash. */
static enum sg_err note_loss(struct kv *kv, struct kv_txn *txn, uint64_t id)
{
    struct log_hard_state hard_state = {0};
    struct log_bounds bounds = {0};
    struct log_loss loss;
    enum sg_err err = log_loss_get(kv, txn, id, &loss);
    if (err != SG_NOTFOUND) {
        return err == SG_CORRUPT ? SG_OK : err;
    }
    err = log_hard_state_get(kv, txn, id, &hard_state);
    if (err == SG_OK || err == SG_CORRUPT) {
        err = log_bounds(kv, txn, id, &bounds);
    }
    if (err != SG_OK && err != SG_CORRUPT) {
        return err;
    }
    loss = (struct log_loss){bounds.last == 0 ? 1 : bounds.last, hard_state.term, span_str(LEFT_WHY)};
    return log_loss_put(kv, txn, id, &loss);
}

static enum sg_err clear(struct kv *kv, struct kv_txn *txn, enum kv_table table, char kind, uint64_t group,
                         size_t *left)
{
    uint8_t key[9] = {(uint8_t)kind};
    be64_put(key + 1, group);
    return kv_clear(kv, txn, table, table == KV_META ? span_of(key, 9) : span_of(key + 1, 8), left);
}

enum sg_err group_remove(struct kv *kv, struct kv_txn *txn, uint64_t id, size_t records, bool *is_over)
{
    struct log_hard_state hard_state;
    size_t left = records;
    enum sg_err err = log_hard_state_get(kv, txn, id, &hard_state);
    *is_over = err == SG_NOTFOUND;
    if (err != SG_OK && err != SG_CORRUPT) {
        return *is_over ? SG_OK : err;
    }
    err = note_loss(kv, txn, id);
    if (err == SG_OK) {
        err = clear(kv, txn, KV_STATE, 0, rows_place_first(id), &left);
    }
    if (err == SG_OK) {
        err = clear(kv, txn, KV_STATE, 0, rows_place_other(rows_place_first(id)), &left);
    }
    if (err == SG_OK) {
        err = clear(kv, txn, KV_META, 'f', id, &left); /* storage/kept.h */
    }
    if (err == SG_OK) {
        err = clear(kv, txn, KV_META, 't', id, &left); /* storage/leaders.c */
    }
    if (err == SG_OK) {
        err = clear(kv, txn, KV_LOG, 0, id, &left);
    }
    if (err == SG_OK && left > 0) {
        *is_over = true;
        err = rows_place_del(kv, txn, id);
        err = err == SG_OK ? log_forget(kv, txn, id) : err;
    }
    return err;
}
