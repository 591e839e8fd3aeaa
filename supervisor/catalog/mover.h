/* What operations change in the catalog, one object after the other. Private to it. */
#ifndef SUPERVISOR_CATALOG_MOVER_H
#define SUPERVISOR_CATALOG_MOVER_H

#include "supervisor/catalog/rows.h"

#define NAMED(s) (int)(s).n, (const char *)(s).p
#define MOVER_CHANGES 4 /* Of one operation: one that makes room, a shard, its pin, and itself. */

struct mover {
    const struct catalog_model *m;
    struct arena *a;
    struct catalog_plan *out;
    char *why;
    size_t why_size;
    size_t number; /* Of the operation among those that this plan begins, from 0. */
};

/* An empty plan with room for so many changes. */
void mover_begin(struct mover *p, size_t changes);
/* encoded empty: the object is removed. */
void mover_change(struct mover *p, enum catalog_kind kind, struct span name, struct span encoded);
void mover_change_operation(struct mover *p, const struct operation_settings *o);
void mover_change_shard(struct mover *p, const struct shard_settings *s);
void mover_change_node(struct mover *p, const struct node_settings *n);
/* It has this data directory from now on, or (all zeros) none. */
void mover_identify(struct mover *p, const struct node_settings *before, const struct identity *identity);
/* Says why; returns err. */
enum sg_err PRINTF_LIKE(3, 4) mover_refuse(struct mover *p, enum sg_err err, const char *fmt, ...);
/* For one more operation. SG_BUSY: none of those that there are has ended. */
MUST_USE enum sg_err mover_make_room(struct mover *p);
/* Of the node among the shard's replicas; their count: it holds none. */
size_t mover_place_of(const struct shard_settings *s, struct span node);
/* Its replica on from is one on to, with what was said of who leads. */
void mover_move(struct mover *p, struct shard_settings *s, struct span from, struct span to);

/* What an operation begins with, by its kind (replicas.c, nodes.c); name: as catalog_plan_operation(). */
MUST_USE enum sg_err mover_plan_replica(struct mover *p, const struct catalog_wish *w,
                                        struct operation_settings *o, struct span *name);
MUST_USE enum sg_err mover_plan_replace(struct mover *p, const struct catalog_wish *w,
                                        struct operation_settings *o, struct span *name);
MUST_USE enum sg_err mover_plan_join(struct mover *p, const struct catalog_wish *w,
                                     struct operation_settings *o, struct span *name);
MUST_USE enum sg_err mover_plan_leave(struct mover *p, const struct catalog_wish *w,
                                      struct operation_settings *o, struct span *name);
/* Restore the replicas that the shard had before the operation. */
void mover_undo_replica(struct mover *p, const struct operation_settings *o);
/* Back to what the node was before. SG_REFUSED: it has gone too far for that. */
MUST_USE enum sg_err mover_undo_node(struct mover *p, const struct operation_settings *o);
/* Of a new operation: what it is before it is known what it changes. */
struct operation_settings mover_operation(const struct mover *p, const struct catalog_wish *w);

#endif
