/* Does all that a store has of a group agree: entries, term, mark and rows? For who looks at a data directory, and runs nothing. */
#include <inttypes.h>
#include <stdio.h>

#include "shard/engine/engine.h"

/* What a replica must find when it starts, as load.c wants it. */
static const char *log_contradicts(const struct group_finding *f, const struct log_mark *mark,
                                   uint64_t last_term, uint64_t applied_entry_term,
                                   const struct applied_row *applied)
{
    return f->first > mark->index + 1
               ? "the replica is damaged: entries are missing between the snapshot and the log"
           : f->last < mark->index ? "the replica is damaged: the log ends before the snapshot"
           : last_term > f->term
               ? "the replica is damaged: the last log entry has a higher term than the stored term"
           : applied->index > f->last
               ? "the replica is damaged: its last applied entry is past the end of its Raft log"
           : applied->index < mark->index
               ? "the replica is damaged: its last applied entry is older than its snapshot"
           : applied_entry_term != 0 && applied_entry_term != applied->term
               ? "the replica is damaged: the applied entry's term does not match the log"
               : NULL;
}

static enum sg_err entry_term(struct kv *kv, struct kv_txn *txn, uint64_t id, uint64_t index,
                              const struct group_finding *f, uint64_t *term)
{
    struct log_entry entry;
    *term = 0;
    if (index < f->first || index > f->last || index == 0) {
        return SG_OK;
    }
    enum sg_err err = log_get(kv, txn, id, index, &entry);
    *term = err == SG_OK ? entry.term : 0;
    return err == SG_NOTFOUND ? SG_CORRUPT : err;
}

static enum sg_err verify_rows(struct kv *kv, struct kv_txn *txn, uint64_t id, struct applied_row *applied)
{
    struct rows rows;
    rows_init(&rows, kv, txn, id);
    enum sg_err err = applied_row_get(&rows, applied);
    if (err == SG_OK && applied->has_set) {
        err = rows_expect_set(&rows, applied->set);
    }
    rows_release(&rows);
    return err == SG_NOTFOUND ? SG_OK : err; /* Founded, and nothing was applied yet. */
}

enum sg_err group_verify(struct kv *kv, struct kv_txn *txn, uint64_t id, struct group_finding *out)
{
    struct log_hard_state hard_state = {0};
    struct log_bounds bounds = {0};
    struct log_mark mark = {0};
    struct applied_row applied = {.index = 0};
    struct span why;
    struct log_loss loss;
    uint64_t last_term = 0, applied_term = 0, distrusted;

    *out = (struct group_finding){.id = id};
    enum sg_err err = log_hard_state_get(kv, txn, id, &hard_state);
    out->term = hard_state.term;
    /* It has said so itself, and gets from the others what it lacks. */
    out->is_rebuilding = log_loss_get(kv, txn, id, &loss) == SG_OK ||
                         log_distrust_get(kv, txn, id, &distrusted, &why) == SG_OK;
    err = err == SG_OK ? log_verify(kv, txn, id) : err;
    err = err == SG_OK ? log_bounds(kv, txn, id, &bounds) : err;
    out->first = bounds.first;
    out->last = bounds.last;
    if (err != SG_OK || out->is_rebuilding) {
        return err;
    }
    err = log_mark_get(kv, txn, id, &mark);
    err = err == SG_NOTFOUND ? SG_OK : err;
    err = err == SG_OK ? verify_rows(kv, txn, id, &applied) : err;
    out->applied = applied.index;
    err = err == SG_OK ? entry_term(kv, txn, id, out->last, out, &last_term) : err;
    err = err == SG_OK ? entry_term(kv, txn, id, applied.index, out, &applied_term) : err;
    const char *wrong = err == SG_OK ? log_contradicts(out, &mark, last_term, applied_term, &applied) : NULL;
    (void)snprintf(out->why, sizeof out->why, "%s", wrong == NULL ? "" : wrong);
    return wrong == NULL ? err : SG_CORRUPT;
}
