/* A group begins anew from its rows, and nobody runs it: its cluster is lost, and another one goes on with what is there.
 *
 * Raft promises nothing about entries that no majority has any more; somebody has to say which state counts. Once that is
 * said, all voters begin with that state, as the founders of a group begin with the same first entry: each majority has it
 * then, so whoever is elected has it, and nothing is committed that contradicts it. A replica of before can't take
 * part: it has another identity, and no node listens to it (supervisor/node/cluster/forming.c). Where one group begins anew in a
 * cluster that runs, it is its term that keeps such a replica out (supervisor/catalog/restore.c). */
#include "shard/engine/engine.h"
#include "shard/engine/guards.h"

enum sg_err group_edit_begin(struct group_edit *e, struct kv *kv, struct kv_txn *txn, uint64_t id,
                             uint64_t index, uint64_t term)
{
    uint8_t head[16];
    *e = (struct group_edit){.conf = BYTES_NONE};
    rows_init(&e->rows, kv, txn, id);
    enum sg_err err = applied_row_get(&e->rows, &e->row);
    err = err == SG_NOTFOUND ? SG_OK : err; /* Nothing was applied yet. */
    if (err == SG_OK && !e->row.has_set) {
        err = rows_set_of(&e->rows, &e->row.set);
    }
    if (err != SG_OK) {
        rows_release(&e->rows);
        return err;
    }
    CHECK(index > e->row.index);
    bytes_set(&e->conf, e->row.conf);
    be64_put(head, index);
    be64_put(head + 8, term);
    digester_init(&e->digester);
    digester_add(&e->digester, span_of(e->row.digest.b, DIGEST_SIZE));
    digester_add(&e->digester, span_of(head, sizeof head));
    e->row.index = index;
    e->row.term = term > e->row.term ? term : e->row.term;
    e->rows.set = e->row.set;
    e->rows.digester = &e->digester;
    return SG_OK;
}

enum sg_err group_edit_end(struct group_edit *e, enum sg_err err)
{
    e->row.digest = digester_end(&e->digester);
    e->row.set = e->rows.set;
    e->row.has_set = e->rows.level >= LEVEL_COMPARE;
    e->row.conf = span_bytes(&e->conf);
    if (e->row.conf_index == 0) { /* The first one there is comes with group_refound(). */
        e->row.conf_index = e->row.index;
    }
    err = err == SG_OK ? applied_row_put(&e->rows, &e->row) : err;
    rows_release(&e->rows);
    bytes_release(&e->conf);
    return err;
}

enum sg_err group_refound(struct kv *kv, struct kv_txn *txn, uint64_t id, uint64_t term,
                          const uint64_t *nodes, size_t nodes_count)
{
    struct group_edit e;
    struct log_hard_state hard_state;
    if (!guard_g5_voters(nodes_count)) {
        return SG_INVALID;
    }
    enum sg_err err = log_hard_state_get(kv, txn, id, &hard_state);
    if (err != SG_NOTFOUND) {
        return err == SG_OK ? SG_EXISTS : err;
    }
    struct rows rows;
    struct applied_row row = {.index = 0};
    rows_init(&rows, kv, txn, id);
    err = applied_row_get(&rows, &row);
    rows_release(&rows);
    term = (term > row.term ? term : row.term) + 1;
    err = err == SG_OK || err == SG_NOTFOUND
              ? group_edit_begin(&e, kv, txn, id, row.index + RECOVERY_AWAY, term)
              : err;
    if (err != SG_OK) {
        return err;
    }
    bytes_clear(&e.conf);
    conf_encode(nodes, nodes_count, &e.conf);
    digester_add(&e.digester, span_bytes(&e.conf));
    e.row.conf_index = e.row.index;
    const struct log_mark mark = {e.row.index, e.row.term, e.row.conf_index, span_bytes(&e.conf)};
    err = group_edit_end(&e, log_mark_put(kv, txn, id, &mark));
    err = err == SG_OK ? log_hard_state_put(kv, txn, id, (struct log_hard_state){term, 0}) : err;
    return err;
}

/* The newest that any record tells of which can be read: the term's own may be what is damaged. */
static enum sg_err term_known(struct kv *kv, struct kv_txn *txn, uint64_t id, uint64_t *out)
{
    struct log_hard_state hard_state = {0};
    struct log_mark mark = {0};
    struct log_loss loss = {0};
    struct applied_row applied = {.term = 0};
    struct rows rows;
    rows_init(&rows, kv, txn, id);
    const enum sg_err errs[] = {log_hard_state_get(kv, txn, id, &hard_state),
                                log_mark_get(kv, txn, id, &mark), log_loss_get(kv, txn, id, &loss),
                                applied_row_get(&rows, &applied)};
    const uint64_t terms[] = {hard_state.term, mark.term, loss.term, applied.term};
    rows_release(&rows);
    *out = 0;
    for (size_t i = 0; i < sizeof errs / sizeof errs[0]; i++) {
        if (errs[i] != SG_OK && errs[i] != SG_NOTFOUND && errs[i] != SG_CORRUPT) {
            return errs[i];
        }
        *out = errs[i] == SG_OK && terms[i] > *out ? terms[i] : *out;
    }
    return SG_OK;
}

enum sg_err group_supersede(struct kv *kv, struct kv_txn *txn, uint64_t id, uint64_t floor,
                            bool *is_superseded)
{
    uint64_t term = 0;
    CHECK(floor >= RESTORE_TERMS);
    enum sg_err err = term_known(kv, txn, id, &term);
    *is_superseded = term < floor;
    if (err != SG_OK || !*is_superseded) {
        return err;
    }
    const struct log_loss loss = {1, floor - RESTORE_TERMS / 2,
                                  span_str("the shard was restored from a backup")};
    err = log_hard_state_put(kv, txn, id, (struct log_hard_state){loss.term, LOG_VOTE_UNKNOWN});
    return err == SG_OK ? log_loss_put(kv, txn, id, &loss) : err;
}
