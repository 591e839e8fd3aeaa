/* Which nodes hold a group, as the catalog wants it. Pure. */
#include <string.h>

#include "proto/base/fault.h"
#include "supervisor/catalog/rows.h"

const struct node_settings *catalog_model_node(const struct catalog_model *m, uint64_t id)
{
    for (size_t i = 0; i < m->nodes_count; i++) {
        if (m->nodes[i].id == id) {
            return &m->nodes[i];
        }
    }
    return NULL;
}

const struct node_settings *catalog_node_named(const struct catalog_model *m, struct span name)
{
    for (size_t i = 0; i < m->nodes_count; i++) {
        if (span_eq(m->nodes[i].name, name)) {
            return &m->nodes[i];
        }
    }
    return NULL;
}

bool catalog_is_gone(const struct node_settings *n)
{
    static const struct identity nobody;
    return memcmp(&n->identity, &nobody, sizeof nobody) == 0;
}

static bool has(const struct span *names, size_t count, struct span name)
{
    for (size_t i = 0; i < count; i++) {
        if (span_eq(names[i], name)) {
            return true;
        }
    }
    return false;
}

bool catalog_concerns(const struct catalog_model *m, const struct operation_settings *o,
                      const struct shard_settings *s)
{
    const struct node_settings *node =
        operation_is_of_node(o->kind) ? catalog_node_named(m, o->to.n > 0 ? o->to : o->from) : NULL;
    return o->routing_number.n == s->routing_number.n || (node != NULL && node->is_standby) ||
           (o->kind == OPERATION_REPLACE && has(s->replicas, s->replicas_count, o->to));
}

static void add_voter(struct catalog_place *out, const struct node_settings *n)
{
    out->version = n->since > out->version ? n->since : out->version;
    if (!catalog_is_gone(n)) {
        out->voters[out->voters_count++] = n->id;
    }
}

/* Those that the group began with write the same first entry, however late they hear of it. Once replicas were
 * moved the group runs for certain, but for the first move, which may come before anybody has begun it. And
 * a node that lost its data directory may have been in the group before. */
static void find_founders(const struct catalog_model *m, const struct shard_settings *s,
                          const struct operation_settings *o, const struct node_settings *self,
                          struct catalog_place *out)
{
    bool is_first = s->moved == 0 || (o != NULL && o->is_first);
    const struct span *names = s->moved == 0 ? s->replicas : o != NULL ? o->before : NULL;
    size_t count = s->moved == 0 ? s->replicas_count : o != NULL ? o->before_count : 0;

    if (!is_first || !has(names, count, self->name) || (self->since != 0 && s->founded <= self->since)) {
        return;
    }
    for (size_t i = 0; i < m->nodes_count; i++) {
        if (has(names, count, m->nodes[i].name)) {
            out->founders[out->founders_count++] = m->nodes[i].id;
        }
    }
}

/* All of its nodes by name, whatever has become of one since: each that is given the backup must come to the same replica. */
static void find_restored(const struct catalog_shard *s, const struct operation_settings *o,
                          const struct node_settings *self, struct catalog_place *out)
{
    if (o->state == OPERATION_RUNNING && has(s->settings.replicas, s->settings.replicas_count, self->name)) {
        out->backup = o->backup;
        out->restored_ms = o->begun_ms;
        memcpy(out->founders, s->replicas, sizeof out->founders);
        out->founders_count = s->replicas_count;
    }
}

/* Standby nodes hold every group behind its voters. One that leaves, or has lost its data directory, holds none; then the
 * wish is another one, too. */
static void add_standbys(const struct catalog_model *m, struct catalog_place *out)
{
    for (size_t i = 0; i < m->nodes_count; i++) {
        const struct node_settings *n = &m->nodes[i];
        if (!n->is_standby) {
            continue;
        }
        out->version = n->since > out->version ? n->since : out->version;
        out->version = n->staged > out->version ? n->staged : out->version;
        if (n->stage != NODE_LEAVES && !catalog_is_gone(n)) {
            out->voters[out->voters_count + out->listeners_count] = n->id;
            if (FAULT_BUG("standby-votes")) {
                out->voters_count++;
            } else {
                out->listeners_count++;
            }
        }
    }
    for (size_t i = 0; i < m->removed_count; i++) {
        const struct node_settings *n = &m->removed[i];
        out->version = n->is_standby && n->since > out->version ? n->since : out->version;
    }
}

void catalog_place(const struct catalog_model *m, const struct catalog_shard *s, uint64_t node,
                   struct catalog_place *out)
{
    const struct shard_settings *settings = &s->settings;
    const struct node_settings *self = catalog_model_node(m, node);
    const struct operation_settings *own = NULL;

    *out = (struct catalog_place){.version = settings->moved, .floor = settings->floor};
    for (size_t i = 0; i < m->nodes_count; i++) {
        if (has(settings->replicas, settings->replicas_count, m->nodes[i].name)) {
            add_voter(out, &m->nodes[i]);
        }
    }
    add_standbys(m, out);
    for (size_t i = 0; i < m->operations_count; i++) {
        const struct operation_settings *o = &m->operations[i];
        bool is_own = operation_is_open(o) && o->routing_number.n == settings->routing_number.n;
        own = is_own && (o->kind != OPERATION_RESTORE || o->begun_ms != 0) ? o : own;
        out->is_watched =
            out->is_watched || is_own || (operation_is_open(o) && catalog_concerns(m, o, settings));
    }
    if (self == NULL) {
        return;
    }
    out->is_held =
        (self->is_standby && self->stage != NODE_LEAVES) ||
        has(settings->replicas, settings->replicas_count, self->name) ||
        (own != NULL && (has(own->before, own->before_count, self->name) || span_eq(own->to, self->name)));
    if (own != NULL && own->kind == OPERATION_RESTORE) {
        find_restored(s, own, self, out);
    } else {
        find_founders(m, settings, own, self, out);
    }
}

/* All nodes have them. As many vote as a group may have; of an even number the last one does not, if it came later:
 * four voters stand no more failures than three. Who leaves gives away what it leads before it goes. */
void catalog_place_shared(const struct catalog_model *m, struct catalog_place *out)
{
    uint64_t listeners[NODES_AT_ONCE_MAX];
    size_t listeners_count = 0;
    bool last_is_later = false;
    *out = (struct catalog_place){.is_held = true};
    for (uint64_t id = 1; id <= NODES_MAX; id++) {
        const struct node_settings *n = catalog_model_node(m, id);
        if (n == NULL) {
            continue;
        }
        out->version = n->staged > out->version ? n->staged : out->version;
        if (n->stage == NODE_LEAVES || n->is_standby || out->voters_count == REPLICAS_MAX) {
            out->version = n->since > out->version ? n->since : out->version;
            listeners[listeners_count] = n->id;
            listeners_count += !catalog_is_gone(n) && listeners_count < NODES_AT_ONCE_MAX - 1;
        } else {
            last_is_later = catalog_is_gone(n) ? last_is_later : n->is_later;
            add_voter(out, n);
        }
    }
    for (size_t i = 0; i < m->removed_count; i++) {
        out->version = m->removed[i].since > out->version ? m->removed[i].since : out->version;
    }
    if (out->voters_count > 3 && out->voters_count % 2 == 0 && last_is_later) {
        out->voters_count--;
        out->listeners_count = 1; /* It stands behind them already. */
    }
    for (size_t i = 0; i < listeners_count && out->voters_count + out->listeners_count < NODES_AT_ONCE_MAX;
         i++) {
        out->voters[out->voters_count + out->listeners_count++] = listeners[i];
    }
    for (size_t i = 0; i < m->operations_count; i++) {
        out->is_watched = out->is_watched || (operation_is_open(&m->operations[i]) &&
                                              operation_is_of_node(m->operations[i].kind));
    }
}

/* --- Where a replica should be -------------------------------------------------------------------- */

const struct node_settings *catalog_zone_neighbour(const struct catalog_model *m,
                                                   const struct node_settings *node,
                                                   const struct span *replicas, size_t count)
{
    for (size_t i = 0; i < m->nodes_count; i++) {
        const struct node_settings *other = &m->nodes[i];
        if (node->zone.n > 0 && other != node && span_eq(other->zone, node->zone) &&
            has(replicas, count, other->name)) {
            return other;
        }
    }
    return NULL;
}

/* One that lost its data directory is a last choice: it gets its replica when it is back. Then no zone twice,
 * then as few replicas as can be. */
static bool is_better(const struct catalog_model *m, const struct catalog_search *s, size_t node, size_t than)
{
    const struct node_settings *a = &m->nodes[node];
    const struct node_settings *b = &m->nodes[than];
    if (catalog_is_gone(a) != catalog_is_gone(b)) {
        return catalog_is_gone(b);
    }
    bool is_double = catalog_zone_neighbour(m, a, s->replicas, s->count) != NULL;
    bool other_is_double = catalog_zone_neighbour(m, b, s->replicas, s->count) != NULL;
    if (is_double != other_is_double && !FAULT_BUG("zones-ignored")) {
        return other_is_double;
    }
    return s->load != NULL && s->load[node] < s->load[than];
}

const struct node_settings *catalog_choose(const struct catalog_model *m, const struct catalog_search *s)
{
    size_t best = m->nodes_count;
    for (size_t i = 0; i < m->nodes_count; i++) {
        size_t k = (i + s->turn) % m->nodes_count;
        const struct node_settings *n = &m->nodes[k];
        bool may_be = n->stage == NODE_STAYS && !n->is_standby && !has(s->replicas, s->count, n->name) &&
                      !span_eq(n->name, s->without);
        if (may_be && (best == m->nodes_count || is_better(m, s, k, best))) {
            best = k;
        }
    }
    return best == m->nodes_count ? NULL : &m->nodes[best];
}

void catalog_count_load(const struct catalog_model *m, const struct shard_settings *s, size_t *load)
{
    for (size_t i = 0; i < m->nodes_count; i++) {
        load[i] += has(s->replicas, s->replicas_count, m->nodes[i].name);
    }
}
