#include "shard/replica/restore.h"

#include "shard/engine/group.h"
#include "storage/log.h"

#define RECORD_HEAD_SIZE 9
#define COMMAND_KEY_SIZE 16
#define FRONT_SIZE 9 /* Of a key in the store, before what a record says of it: at most. */

void restore_record_add(struct bytes *piece, enum restore_kind kind, struct span key, struct span value)
{
    uint8_t *head = bytes_extend(piece, RECORD_HEAD_SIZE);
    head[0] = (uint8_t)kind;
    be32_put(head + 1, (uint32_t)key.n);
    be32_put(head + 5, (uint32_t)value.n);
    bytes_append_span(piece, key);
    bytes_append_span(piece, value);
}

struct digest restore_chain(const struct digest *own, const struct digest *next)
{
    struct digester d;
    digester_init(&d);
    digester_add(&d, span_of(own->b, DIGEST_SIZE));
    digester_add(&d, span_of(next->b, DIGEST_SIZE));
    return digester_end(&d);
}

static enum sg_err senseless(struct kv *kv, uint64_t group, const char *why)
{
    uint8_t key[8];
    be64_put(key, group);
    return kv_corrupt(kv, KV_STATE, span_of(key, sizeof key), why);
}

static enum sg_err applied_get(const struct group_store *s, uint64_t group, struct applied_row *out)
{
    struct rows rows;
    *out = (struct applied_row){.index = 0};
    rows_init(&rows, s->kv, s->txn, group);
    enum sg_err err = applied_row_get(&rows, out);
    rows_release(&rows);
    return err == SG_NOTFOUND ? SG_OK : err;
}

/* --- Pieces ------------------------------------------------------------------------------ */

static enum sg_err put(const struct group_store *s, uint64_t group, enum kv_table table, struct span key,
                       struct span value)
{
    struct bytes whole = BYTES_NONE;
    if ((key.n == 0 && table == KV_STATE) || key.n > KEY_SIZE_MAX_BYTES - FRONT_SIZE) {
        return senseless(s->kv, group, "the backup is damaged: a key has an invalid size");
    }
    bytes_append_span(&whole, span_str(table == KV_META ? "f" : ""));
    be64_put(bytes_extend(&whole, 8), group);
    bytes_append_span(&whole, key);
    enum sg_err err = kv_put(s->kv, s->txn, table, span_bytes(&whole), value);
    bytes_release(&whole);
    return err;
}

/* It may be committed, and somebody may have been told so. */
static enum sg_err apply(const struct group_store *s, uint64_t group, struct span key, struct span command)
{
    struct applied_row applied;
    struct group_edit e;
    struct bytes result = BYTES_NONE;
    enum sg_err err = applied_get(s, group, &applied);
    if (err != SG_OK) {
        return err;
    }
    if (key.n != COMMAND_KEY_SIZE || be64_get(key.p) <= applied.index) {
        return senseless(s->kv, group,
                         "the backup is damaged: it has a Raft log entry that its data already includes");
    }
    uint64_t index = be64_get(key.p);
    uint64_t term = be64_get(key.p + 8);
    err = group_edit_begin(&e, s->kv, s->txn, group, index, term);
    err = err == SG_OK ? group_edit_end(&e, state_apply(&e.rows, index, term, command, &result)) : err;
    bytes_release(&result);
    return err;
}

enum sg_err restore_piece(struct kv *kv, struct kv_txn *txn, uint64_t group, struct span piece)
{
    const struct group_store s = {kv, txn};
    enum sg_err err = SG_OK;
    for (size_t at = 0; err == SG_OK && at < piece.n;) {
        const uint8_t *head = piece.p + at;
        size_t left = piece.n - at;
        if (left < RECORD_HEAD_SIZE ||
            (uint64_t)be32_get(head + 1) + be32_get(head + 5) > left - RECORD_HEAD_SIZE) {
            return senseless(kv, group, "the backup is damaged: a record is truncated");
        }
        struct span key = span_of(head + RECORD_HEAD_SIZE, be32_get(head + 1));
        struct span value = span_of(head + RECORD_HEAD_SIZE + key.n, be32_get(head + 5));
        at += RECORD_HEAD_SIZE + key.n + value.n;
        err = head[0] == RESTORE_ROW    ? put(&s, group, KV_STATE, key, value)
              : head[0] == RESTORE_KEPT ? put(&s, group, KV_META, key, value)
              : head[0] == RESTORE_COMMAND
                  ? apply(&s, group, key, value)
                  : senseless(kv, group, "the backup is damaged: a record has an unknown type");
    }
    return err;
}

/* --- The replica ------------------------------------------------------------------------- */

enum sg_err restore_step(struct kv *kv, struct kv_txn *txn, uint64_t group, struct restore *r)
{
    const struct group_store s = {kv, txn};
    struct applied_row applied;
    struct group_edit e;
    enum sg_err err = applied_get(&s, group, &applied);
    if (err != SG_OK) {
        return err;
    }
    if (applied.term >= r->floor) {
        return senseless(
            kv, group, "the backup has a later Raft term than the restore expects, so it cannot be restored");
    }
    /* The group may have been restored since the backup was taken, from this very one: each of these lives has used
     * numbers of its own. */
    r->recovery.lives_between = r->floor / RESTORE_TERMS - applied.term / RESTORE_TERMS - 1;
    r->is_over = r->recovery.step == RECOVERY_DONE;
    uint64_t index = applied.index + 1 + (r->is_over ? r->recovery.lives_between * RECOVERY_AWAY : 0);
    err = group_edit_begin(&e, kv, txn, group, index, applied.term != 0 ? applied.term : 1);
    if (err == SG_OK) {
        err = group_edit_end(&e, r->is_over ? SG_OK : state_recover(&e.rows, index, &r->recovery));
    }
    if (err != SG_OK || !r->is_over) {
        return err;
    }
    err = log_forget(kv, txn, group); /* What group_supersede() has written. */
    return err == SG_OK ? group_refound(kv, txn, group, r->floor, r->voters, r->voters_count) : err;
}
