/* What steering who leads would change: drains, pins, the pause. Pure. */
#include <stdio.h>

#include "supervisor/catalog/rows.h"

const struct steering_settings *catalog_model_drain(const struct catalog_model *m, struct span node)
{
    size_t at = catalog_find(m->drains, m->drains_count, sizeof *m->drains, node);
    return at < m->drains_count ? &m->drains[at] : NULL;
}

static const struct steering_settings *present(const struct catalog_model *m, enum catalog_kind kind,
                                               struct span name)
{
    size_t at = catalog_find(m->pins, m->pins_count, sizeof *m->pins, name);
    return kind == CATALOG_DRAIN ? catalog_model_drain(m, name)
           : kind == CATALOG_PIN ? (at < m->pins_count ? &m->pins[at] : NULL)
                                 : (m->pause.made_ms != 0 ? &m->pause : NULL);
}

static bool is_node(const struct catalog_model *m, struct span name)
{
    bool is_known = false;
    for (size_t i = 0; i < m->nodes_count; i++) {
        is_known = is_known || span_eq(m->nodes[i].name, name);
    }
    return is_known;
}

/* Would every node that has a replica of it be drained? */
static bool is_left_alone(const struct catalog_model *m, const struct shard_settings *s, struct span drained)
{
    for (size_t i = 0; i < s->replicas_count; i++) {
        if (!span_eq(s->replicas[i], drained) && catalog_model_drain(m, s->replicas[i]) == NULL) {
            return false;
        }
    }
    return true;
}

static enum sg_err no_node(const struct catalog_model *m, struct span node, char *why, size_t why_size)
{
    char name[NAME_SIZE_MAX + 1];
    char meant[CATALOG_MEANT_SIZE];

    (void)snprintf(why, why_size, "there is no node %s%s. List the nodes with 'shardgate nodes list'",
                   span_cstr(node, name, sizeof name), catalog_meant_node(m, node, meant));
    return SG_NOTFOUND;
}

static enum sg_err judge_drain(const struct catalog_model *m, struct span node, char *why, size_t why_size)
{
    char aba[ABA_TEXT_SIZE];
    size_t others = 0;

    if (!is_node(m, node)) {
        return no_node(m, node, why, why_size);
    }
    for (size_t i = 0; i < m->nodes_count; i++) {
        others += !span_eq(m->nodes[i].name, node) && catalog_model_drain(m, m->nodes[i].name) == NULL;
    }
    if (others == 0) {
        (void)snprintf(why, why_size,
                       "all other nodes are drained, so no node could be leader. Undrain one first with "
                       "'shardgate nodes undrain NODE'");
        return SG_REFUSED;
    }
    for (size_t i = 0; i < m->cluster.shards_count; i++) {
        if (is_left_alone(m, &m->cluster.shards[i], node)) {
            (void)snprintf(why, why_size,
                           "all replicas of shard %s would be on drained nodes, so it could have no leader. "
                           "Undrain one first with 'shardgate nodes undrain NODE'",
                           aba_text(m->cluster.shards[i].routing_number, aba));
            return SG_REFUSED;
        }
    }
    return SG_OK;
}

static enum sg_err judge_pin(const struct catalog_model *m, struct span name, struct span to, char *why,
                             size_t why_size)
{
    struct aba routing_number = {0};
    char node[NAME_SIZE_MAX + 1];
    const struct catalog_shard *s =
        aba_parse(name, &routing_number, NULL) == SG_OK ? catalog_model_shard(m, routing_number) : NULL;
    bool has_replica = false;

    (void)span_cstr(to, node, sizeof node);
    if (s == NULL) {
        (void)snprintf(why, why_size,
                       "no shard has this routing number. List the shards with 'shardgate shards list'");
        return SG_NOTFOUND;
    }
    for (size_t i = 0; i < s->settings.replicas_count; i++) {
        has_replica = has_replica || span_eq(s->settings.replicas[i], to);
    }
    if (!is_node(m, to)) {
        return no_node(m, to, why, why_size);
    }
    if (!has_replica) {
        (void)snprintf(
            why, why_size,
            "node %s has no replica of this shard. List the replicas with 'shardgate replica list ABA'",
            node);
        return SG_INVALID;
    }
    if (catalog_model_drain(m, to) != NULL) {
        (void)snprintf(why, why_size,
                       "node %s is drained, so it cannot be leader. Run 'shardgate nodes undrain %s' first",
                       node, node);
        return SG_REFUSED;
    }
    return SG_OK;
}

static struct span encoded(const struct steering_settings *s, struct arena *a)
{
    struct bytes b = BYTES_NONE;
    steering_settings_encode(s, &b);
    struct span kept = arena_dup(a, span_bytes(&b));
    bytes_release(&b);
    return kept;
}

enum sg_err catalog_plan_steering(const struct catalog_model *m, enum catalog_kind kind, struct span name,
                                  const struct steering_settings *wanted, struct arena *a,
                                  struct catalog_plan *out, char *why, size_t why_size)
{
    const struct steering_settings *before = present(m, kind, name);
    enum sg_err err = SG_OK;

    if (m->level.level < LEVEL_STEERING) {
        (void)snprintf(why, why_size,
                       "this command needs format version %u, but the cluster is at version %u. Finish the "
                       "upgrade first (see 'shardgate upgrade status')",
                       LEVEL_STEERING, m->level.level);
        return SG_INVALID;
    }
    if (wanted != NULL && kind != CATALOG_PAUSE) {
        err = kind == CATALOG_DRAIN ? judge_drain(m, name, why, why_size)
                                    : judge_pin(m, name, wanted->to, why, why_size);
    }
    if (err != SG_OK || (wanted == NULL && before == NULL)) {
        *out = (struct catalog_plan){.changes_count = 0};
        return err;
    }
    *out = (struct catalog_plan){.changes = arena_array(a, 1, sizeof *out->changes),
                                 .changes_count = 1,
                                 .lines = arena_array(a, 1, sizeof *out->lines),
                                 .lines_count = 1};
    out->changes[0] = (struct catalog_change){
        .kind = kind, .name = name, .encoded = wanted == NULL ? SPAN_NONE : encoded(wanted, a)};
    out->lines[0] = span_str(arena_printf(a, "%s %s%s%.*s",
                                          wanted == NULL   ? "-"
                                          : before == NULL ? "+"
                                                           : "~",
                                          catalog_kind_name(kind), name.n == 0 ? "" : " ", (int)name.n,
                                          name.n == 0 ? "" : (const char *)name.p));
    return SG_OK;
}
