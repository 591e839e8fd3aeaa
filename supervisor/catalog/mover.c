#include "supervisor/catalog/mover.h"

#include <stdarg.h>
#include <stdio.h>

static struct span taken(struct arena *a, struct bytes *b)
{
    struct span s = arena_dup(a, span_bytes(b));
    bytes_release(b);
    return s;
}

void mover_begin(struct mover *p, size_t changes)
{
    *p->out = (struct catalog_plan){.changes = arena_array(p->a, changes, sizeof *p->out->changes),
                                    .lines = arena_array(p->a, changes, sizeof *p->out->lines)};
}

void mover_change(struct mover *p, enum catalog_kind kind, struct span name, struct span encoded)
{
    struct catalog_plan *out = p->out;
    out->changes[out->changes_count++] =
        (struct catalog_change){.kind = kind, .name = name, .encoded = encoded};
    out->lines[out->lines_count++] = span_str(
        arena_printf(p->a, "%s %s %.*s", encoded.n == 0 ? "-" : "~", catalog_kind_name(kind), NAMED(name)));
}

void mover_change_operation(struct mover *p, const struct operation_settings *o)
{
    struct bytes b = BYTES_NONE;
    char aba[ABA_TEXT_SIZE] = "";
    operation_settings_encode(o, &b);
    mover_change(p, CATALOG_OPERATION, o->name, taken(p->a, &b));
    if (o->routing_number.n != 0) {
        (void)aba_text(o->routing_number, aba);
    }
    p->out->lines[p->out->lines_count - 1] = span_str(arena_printf(
        p->a, "%s %.*s: %s%s%s%s%.*s%s%.*s", o->state == OPERATION_RUNNING ? "+" : "~", NAMED(o->name),
        operation_kind_name(o->kind), aba[0] == '\0' ? "" : " ", aba, o->from.n == 0 ? "" : " from ",
        NAMED(o->from), o->to.n == 0 ? "" : " to ", NAMED(o->to)));
}

void mover_change_shard(struct mover *p, const struct shard_settings *s)
{
    struct bytes b = BYTES_NONE;
    char aba[ABA_TEXT_SIZE];
    shard_settings_encode(s, &b);
    mover_change(p, CATALOG_SHARD, arena_dup(p->a, span_str(aba_text(s->routing_number, aba))),
                 taken(p->a, &b));
}

void mover_change_node(struct mover *p, const struct node_settings *n)
{
    struct bytes b = BYTES_NONE;
    node_settings_encode(n, &b);
    mover_change(p, CATALOG_NODE, n->name, taken(p->a, &b));
    p->out->lines[p->out->lines_count - 1] =
        span_str(arena_printf(p->a, "%s node %.*s%s%s%.*s, at %.*s, for clients at %.*s",
                              catalog_node_named(p->m, n->name) == NULL ? "+" : "~", NAMED(n->name),
                              n->is_standby ? ", a standby" : "", n->zone.n > 0 ? ", in zone " : "",
                              NAMED(n->zone), NAMED(n->peer), NAMED(n->client)));
}

void mover_identify(struct mover *p, const struct node_settings *before, const struct identity *identity)
{
    struct node_settings n = *before;
    n.identity = *identity;
    n.since = p->m->version;
    n.stage = n.stage == NODE_JOINS ? NODE_STAYS : n.stage;
    mover_change_node(p, &n);
}

enum sg_err mover_refuse(struct mover *p, enum sg_err err, const char *fmt, ...)
{
    va_list args;
    va_start(args, fmt);
    (void)vsnprintf(p->why, p->why_size, fmt, args);
    va_end(args);
    return err;
}

/* The newest ones stay for people to read; the oldest that has ended makes room. */
enum sg_err mover_make_room(struct mover *p)
{
    const struct catalog_model *m = p->m;
    const struct operation_settings *oldest = NULL;
    if (m->operations_count + p->number < OPERATIONS_MAX) {
        return SG_OK;
    }
    for (size_t i = 0; i < m->operations_count && p->number == 0; i++) {
        const struct operation_settings *o = &m->operations[i];
        if (!operation_is_open(o) && (oldest == NULL || o->ended_ms < oldest->ended_ms)) {
            oldest = o;
        }
    }
    if (oldest == NULL) {
        return mover_refuse(p, SG_BUSY,
                            "%d operations are in progress, which is the limit. Wait for one to finish (see "
                            "'shardgate op list')",
                            OPERATIONS_MAX);
    }
    mover_change(p, CATALOG_OPERATION, oldest->name, SPAN_NONE);
    return SG_OK;
}

size_t mover_place_of(const struct shard_settings *s, struct span node)
{
    size_t i = 0;
    while (i < s->replicas_count && !span_eq(s->replicas[i], node)) {
        i++;
    }
    return i;
}

/* The version is that of no other command that is taken. */
struct operation_settings mover_operation(const struct mover *p, const struct catalog_wish *w)
{
    unsigned long long version = p->m->version;
    const char *name = p->number == 0 ? arena_printf(p->a, "op-%llu", version)
                                      : arena_printf(p->a, "op-%llu-%zu", version, p->number);
    return (struct operation_settings){.name = span_str(name),
                                       .kind = w->kind,
                                       .state = OPERATION_RUNNING,
                                       .routing_number = w->routing_number,
                                       .from = w->from,
                                       .to = w->to,
                                       .by = w->by,
                                       .reason = w->reason,
                                       .made_ms = w->now_ms};
}
