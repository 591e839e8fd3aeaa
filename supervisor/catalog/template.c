/* Copy a shard's settings, and check that the catch-all's template can be copied. Pure. */
#include <stdio.h>

#include "supervisor/catalog/rows.h"

struct shard_settings catalog_shard_like(const struct shard_settings *other, struct aba routing_number)
{
    struct shard_settings s = *other;
    s.routing_number = routing_number;
    s.odfi = SPAN_NONE; /* By its own number: two that share one would give the same trace numbers. */
    s.retired = false;
    s.test = false;
    s.made_for = 0;
    s.inbound_count = 0; /* The bank's files are about the payments of one, and may be taken away by it. */
    s.replicas_count = 0;
    s.preferred = SPAN_NONE;
    s.preferred_else = SPAN_NONE;
    s.founded = 0;
    s.moved = 0;
    s.floor = 0;
    s.line = 0;
    return s;
}

/* Return true if the plan changes the catch-all, or anything that its template uses. */
static bool is_changed(const struct catalog_model *m, const struct cluster_settings *after,
                       const struct catalog_plan *plan)
{
    for (size_t i = 0; i < plan->shards_count; i++) {
        if (plan->shards[i].n == after->template.n) {
            return true;
        }
    }
    return after->template.n != m->cluster.template.n ||
           after->unknown_routing_number != m->cluster.unknown_routing_number;
}

static const struct shard_settings *find_shard(const struct cluster_settings *c, struct aba routing_number)
{
    for (size_t i = 0; i < c->shards_count; i++) {
        if (c->shards[i].routing_number.n == routing_number.n) {
            return &c->shards[i];
        }
    }
    return NULL;
}

/* Check the configuration with one copy of the template added, under a routing number that no shard has. */
static enum sg_err check_copy(const struct catalog_model *m, const struct cluster_settings *after,
                              const struct shard_settings *template, struct arena *a, char *why,
                              size_t why_size)
{
    struct cluster_settings with = *after;
    struct aba unused;
    uint32_t prefix = 32999999;
    do {
        unused.n = prefix * 10 + aba_check_digit(prefix);
        prefix--;
    } while (find_shard(after, unused) != NULL);
    with.shards = arena_array(a, after->shards_count + 1, sizeof *with.shards);
    memcpy(with.shards, after->shards, after->shards_count * sizeof *with.shards);
    struct shard_settings *copy = &with.shards[with.shards_count++];
    *copy = catalog_shard_like(template, unused);
    catalog_inherit_inbound(m->level.level, template, copy, a);
    copy->replicas_count = template->replicas_count;
    return catalog_check(m->level.level, &with, m->nodes, m->nodes_count, why, why_size);
}

enum sg_err catalog_check_template(const struct catalog_model *m, const struct cluster_settings *after,
                                   struct arena *a, struct catalog_plan *out, char *why, size_t why_size)
{
    const struct shard_settings *template = find_shard(after, after->template);
    char aba[ABA_TEXT_SIZE];
    char cause[400];
    if (after->unknown_routing_number <= UNKNOWN_REFUSE || template == NULL || !is_changed(m, after, out)) {
        return SG_OK;
    }
    (void)aba_text(after->template, aba);
    if (template->retired) {
        catalog_warn(out, a,
                     arena_printf(a,
                                  "template %s is retired, so payments for unknown routing numbers are "
                                  "rejected. Choose another template shard under defaults",
                                  aba));
        return SG_OK;
    }
    if (check_copy(m, after, template, a, cause, sizeof cause) != SG_OK) {
        (void)snprintf(
            why, why_size,
            "defaults: template: cannot copy shard %s for unknown routing numbers. Change it, choose another "
            "template, or set unknown_routing_number: refuse. A test copy failed with: %s",
            aba, cause);
        return SG_INVALID;
    }
    if (template->inbound_count > 0 && m->level.level < LEVEL_STATUS) {
        catalog_warn(
            out, a,
            arena_printf(
                a,
                "shards created from template %s do not inherit its inbound setting, so their returns become "
                "exceptions of the template shard. Give each new shard its own inbound directory",
                aba));
    }
    return SG_OK;
}
