/* Routing numbers that nobody has configured. Pure.
 *
 * create: a shard like the template, whose payments go with its windows. park: the same, and every payment is held until
 * somebody has configured it and lets them go. So a payment is durable from the first one on, and there is no second place
 * where payments wait. */
#include "supervisor/catalog/rows.h"

size_t catalog_unconfigured(const struct catalog_model *m)
{
    size_t count = 0;
    for (size_t i = 0; i < m->cluster.shards_count; i++) {
        count += m->cluster.shards[i].made_for != 0;
    }
    return count;
}

/* Any number could come. */
static bool is_sound(struct aba n)
{
    return n.n <= ABA_MAX && aba_check_digit(n.n / 10) == n.n % 10;
}

void catalog_plan_unknown(const struct catalog_model *m, struct aba routing_number, struct arena *a,
                          struct catalog_plan *out)
{
    const struct catalog_shard *template = catalog_model_shard(m, m->cluster.template);
    char why[640]; /* Nobody reads it: who pays is told that there is no such shard. */
    *out = (struct catalog_plan){.changes_count = 0};
    if (m->cluster.unknown_routing_number <= UNKNOWN_REFUSE || template == NULL ||
        template->settings.retired || !is_sound(routing_number) ||
        catalog_unconfigured(m) >= UNCONFIGURED_MAX) {
        return;
    }
    struct shard_settings s = catalog_shard_like(&template->settings, routing_number);
    catalog_inherit_inbound(m->level.level, &template->settings, &s, a);
    s.made_for = m->cluster.unknown_routing_number;
    if (s.made_for == UNKNOWN_PARK) {
        s.hold = s.originators;
        s.hold_count = s.originators_count;
    }
    const struct cluster_settings wanted = {.shards = &s, .shards_count = 1};
    if (catalog_plan(m, &wanted, a, out, why, sizeof why) != SG_OK) {
        *out = (struct catalog_plan){.changes_count = 0};
    }
}
