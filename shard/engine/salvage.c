/* A replica whose log is damaged gets it back from the others.
 *
 * What the log is for: a leader that was elected later must have each entry that this
 * replica has acknowledged, if it was committed. Without its log this replica might vote
 * for somebody who lacks such an entry, and nobody else need have it. So it drops the log
 * and, until it has all of it again, stands for nothing and votes only for those whose
 * log is at least as far as its own may have been (5.4.1 of the Raft paper):
 *
 *   - Term and vote are kept: they are records of their own. Can they not be read, the process in
 *     which the replica ran still knows them; it may know of a later vote than was ever told, which
 *     does no harm. After its end nobody knows what was promised to whom, and nothing is repaired.
 *   - Everything that it acknowledged has an index up to loss_last and a term up to
 *     loss_term, its own term when the log was dropped.
 *   - What of that was committed is in the log of each leader of a later term (leader
 *     completeness), behind which stands that leader's own entry; and in the log of the
 *     leader of the term loss_term itself, who wrote it or has it, at its old indexes.
 *
 * So a log that reaches loss_last by the word of a leader of loss_term, or has an entry
 * of a later term, holds all that matters (salvage_is_whole()), and this replica is one
 * like any other. Meanwhile it stores and acknowledges entries, truthfully.
 *
 * A leader takes what was acknowledged for there (guard G6), and would never send it
 * again: so this replica asks for the leader's rows, as one that rebuilds, of an index
 * that is behind all it had acknowledged; they come as a snapshot. The log goes on behind
 * the rows that are here already, if these are known to be good: else as the log of a
 * replica that joins. */
#include "proto/base/fault.h"
#include "proto/base/mem.h"
#include "shard/engine/engine.h"
#include "shard/engine/guards.h"

bool salvage_is_mute(const struct group *g)
{
    return (g->loss_last != 0 && !FAULT_BUG("salvaged-votes")) || g->survey != NULL;
}

bool salvage_may_vote(const struct group *g, uint64_t last_index, uint64_t last_term)
{
    return g->loss_last == 0 || !salvage_is_mute(g) || last_term > g->loss_term ||
           (last_term == g->loss_term && last_index >= g->loss_last);
}

bool salvage_is_whole(const struct group *g, uint64_t index, uint64_t term)
{
    return g->loss_last == 0 || index >= g->loss_last || term > g->loss_term;
}

uint64_t salvage_wants(const struct group *g)
{
    bool is_later = g->raft.current_term > g->loss_term;
    return g->loss_last == 0 || is_later || g->ran > g->loss_last ? g->ran : g->loss_last;
}

/* --- On the writer ------------------------------------------------------------------ */

/* Without an applied row they are nobody's, at either place, and are swept. */
static enum sg_err drop_rows(struct kv *kv, struct kv_txn *txn, uint64_t id)
{
    uint8_t key[APPLIED_KEY_SIZE];
    uint64_t place = rows_place_first(id);
    struct rows rows;
    enum sg_err err = kv_del(kv, txn, KV_STATE, applied_row_key(place, key));
    if (err == SG_OK) {
        err = kv_del(kv, txn, KV_STATE, applied_row_key(rows_place_other(place), key));
    }
    if (err == SG_OK) {
        rows_init(&rows, kv, txn, id);
        err = rows_place_put(&rows, place);
        rows_release(&rows);
    }
    return err;
}

/* The rows, if nothing is known against them, are a snapshot: its mark. SG_NOTFOUND: they aren't. */
static enum sg_err rows_mark(struct kv *kv, struct kv_txn *txn, uint64_t id, struct log_mark *out)
{
    struct rows rows;
    struct applied_row row;
    struct span why;
    uint64_t at;
    enum sg_err err = log_distrust_get(kv, txn, id, &at, &why);
    if (err != SG_NOTFOUND) {
        return err == SG_OK || err == SG_CORRUPT ? SG_NOTFOUND : err;
    }
    rows_init(&rows, kv, txn, id);
    err = applied_row_get(&rows, &row);
    rows_release(&rows);
    if (err == SG_OK && (row.index == 0 || row.term == 0 || !guard_g11_configuration(row.conf))) {
        err = SG_NOTFOUND;
    }
    if (err == SG_OK) {
        *out = (struct log_mark){row.index, row.term, row.conf_index, row.conf};
    }
    return err == SG_CORRUPT ? SG_NOTFOUND : err;
}

/* What the log begins behind. last grows by what the marks know of. */
static enum sg_err put_mark(struct kv *kv, struct kv_txn *txn, uint64_t id, uint64_t *last)
{
    struct log_mark mark = {0};
    struct log_mark old = {0};
    struct bytes conf = BYTES_NONE;
    enum sg_err err = log_mark_get(kv, txn, id, &old);
    if (err != SG_OK && err != SG_NOTFOUND && err != SG_CORRUPT) {
        return err;
    }
    *last = err == SG_OK && old.index > *last ? old.index : *last;
    err = rows_mark(kv, txn, id, &mark);
    if (err == SG_NOTFOUND) {
        err = drop_rows(kv, txn, id);
        if (err == SG_OK) {
            err = log_distrust_del(kv, txn, id);
        }
    }
    if (err == SG_OK) {
        *last = mark.index > *last ? mark.index : *last;
        bytes_set(&conf, mark.conf); /* Of a row that the next write may move. */
        mark.conf = span_bytes(&conf);
        err = log_mark_put(kv, txn, id, &mark);
    }
    bytes_release(&conf);
    return err;
}

static enum sg_err promises(struct kv *kv, struct kv_txn *txn, uint64_t id, const struct group_known *known,
                            struct log_hard_state *out)
{
    enum sg_err err = log_hard_state_get(kv, txn, id, out);
    if (err != SG_CORRUPT || known->term == 0) {
        return err;
    }
    *out = (struct log_hard_state){known->term, known->voted_for};
    return log_hard_state_put(kv, txn, id, *out);
}

/* If the record of an earlier loss is damaged, only the other voters know how far the log once went (survey.c). */
static enum sg_err earlier_loss(struct kv *kv, struct kv_txn *txn, uint64_t id, struct log_loss *out)
{
    enum sg_err err = log_loss_get(kv, txn, id, out);
    if (err == SG_CORRUPT) {
        return log_unverified_put(kv, txn, id);
    }
    return err == SG_NOTFOUND ? SG_OK : err;
}

enum sg_err group_salvage(struct kv *kv, struct kv_txn *txn, uint64_t id, const struct group_known *known,
                          const char *why)
{
    uint64_t last = known->last_index;
    struct log_hard_state hard_state;
    struct log_loss loss = {0};
    uint64_t dropped = 0;
    enum sg_err err = promises(kv, txn, id, known, &hard_state);
    if (err == SG_OK) {
        err = earlier_loss(kv, txn, id, &loss);
    }
    if (err == SG_OK) {
        last = loss.last > last ? loss.last : last;
        err = log_drop(kv, txn, id, &dropped);
    }
    if (err == SG_OK) {
        last = dropped > last ? dropped : last;
        err = put_mark(kv, txn, id, &last);
    }
    if (err == SG_OK) {
        loss = (struct log_loss){last == 0 ? 1 : last, hard_state.term, span_str(why)};
        err = log_loss_put(kv, txn, id, &loss);
    }
    return err;
}
