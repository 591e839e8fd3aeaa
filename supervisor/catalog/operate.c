/* Operations: what moving a replica, or replacing a node's data directory, changes in the catalog. Pure.
 *
 * The catalog says where replicas are to be, and who leads a group makes it true, a step at a time
 * (shard/engine/member.c). So an operation is three changes: its wish, which is what the shard says from then on;
 * perhaps the wish of before again; and the note that it has come true. Whoever leads may die at any time:
 * the next one sees the same wish. */
#include "supervisor/catalog/mover.h"

enum sg_err catalog_plan_operation(const struct catalog_model *m, const struct catalog_wish *w,
                                   struct arena *a, struct catalog_plan *out, struct span *name, char *why,
                                   size_t why_size)
{
    struct mover p = {.m = m, .a = a, .out = out, .why = why, .why_size = why_size};
    struct operation_settings o = mover_operation(&p, w);
    enum sg_err err = SG_OK;
    mover_begin(&p, MOVER_CHANGES);
    *name = SPAN_NONE;
    if (m->level.level < LEVEL_MOVES) {
        return mover_refuse(&p, SG_REFUSED,
                            "changing replicas or nodes needs format version %u, but the cluster is at "
                            "version %u. Finish the upgrade first (see 'shardgate upgrade status')",
                            LEVEL_MOVES, m->level.level);
    }
    switch (w->kind) {
    case OPERATION_REPLACE:
        err = mover_plan_replace(&p, w, &o, name);
        break;
    case OPERATION_JOIN:
        err = mover_plan_join(&p, w, &o, name);
        break;
    case OPERATION_LEAVE:
        err = mover_plan_leave(&p, w, &o, name);
        break;
    case OPERATION_ADD:
    case OPERATION_REMOVE:
    case OPERATION_MOVE:
        err = mover_plan_replica(&p, w, &o, name);
        break;
    case OPERATION_RESTORE: /* catalog_plan_restore() */
    case OPERATION_KINDS:
        err = mover_refuse(&p, SG_INVALID,
                           "the cluster's configuration cannot start this kind of operation, only those on "
                           "replicas and nodes. This is a bug; please report it");
        break;
    }
    if (err != SG_OK) {
        out->changes_count = 0;
    }
    return err;
}

/* --- Back, and the end --------------------------------------------------------------------- */

enum sg_err catalog_plan_cancel(const struct catalog_model *m, struct span name, struct arena *a,
                                struct catalog_plan *out, char *why, size_t why_size)
{
    struct mover p = {.m = m, .a = a, .out = out, .why = why, .why_size = why_size};
    size_t at = catalog_find(m->operations, m->operations_count, sizeof *m->operations, name);
    mover_begin(&p, MOVER_CHANGES);
    if (at == m->operations_count) {
        return mover_refuse(&p, SG_NOTFOUND,
                            "there is no operation %.*s. List the operations with 'shardgate op list'",
                            NAMED(name));
    }
    struct operation_settings o = m->operations[at];
    if (o.state == OPERATION_CANCELLING || o.state == OPERATION_CANCELLED) {
        return SG_OK;
    }
    if (o.state == OPERATION_DONE) {
        return mover_refuse(&p, SG_REFUSED,
                            "operation %.*s has already finished. To undo it, start a new operation",
                            NAMED(name));
    }
    if (operation_is_of_node(o.kind)) {
        enum sg_err err = mover_undo_node(&p, &o);
        if (err != SG_OK) {
            return err;
        }
    } else if (o.kind !=
               OPERATION_RESTORE) { /* Of that nothing comes back: no more nodes are given the backup. */
        mover_undo_replica(&p, &o);
    }
    o.state = OPERATION_CANCELLING;
    mover_change_operation(&p, &o);
    return SG_OK;
}

void catalog_plan_end(const struct catalog_model *m, const struct operation_settings *o, int64_t now_ms,
                      struct arena *a, struct catalog_plan *out)
{
    struct mover p = {.m = m, .a = a, .out = out};
    struct operation_settings ended = *o;
    mover_begin(&p, MOVER_CHANGES);
    ended.state = o->state == OPERATION_CANCELLING ? OPERATION_CANCELLED : OPERATION_DONE;
    ended.ended_ms = now_ms > 0 ? now_ms : 1;
    mover_change_operation(&p, &ended);
}

void catalog_plan_return(const struct catalog_model *m, const struct operation_settings *o,
                         const struct identity *identity, struct span zone, struct arena *a,
                         struct catalog_plan *out)
{
    struct mover p = {.m = m, .a = a, .out = out};
    const struct node_settings *node = catalog_node_named(m, o->to);
    CHECK(node != NULL);
    mover_begin(&p, MOVER_CHANGES);
    struct node_settings n = *node;
    n.zone = zone.n > 0 ? zone : n.zone;
    mover_identify(&p, &n, identity);
}
