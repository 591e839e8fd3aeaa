/* Shards that the catch-all creates fetch returns from their template's inbound directories. Pure. */
#include <stdlib.h>

#include "shard/ach/rules/validate.h"
#include "supervisor/catalog/rows.h"

bool catalog_shares_inbound(uint32_t level, const struct shard_settings *template,
                            const struct shard_settings *s)
{
    bool shares = level >= LEVEL_STATUS && template != NULL && s->inbound_count > 0 &&
                  s->inbound_count == template->inbound_count && span_eq(s->endpoint, template->endpoint);
    for (size_t i = 0; shares && i < s->inbound_count; i++) {
        shares = span_eq(s->inbound[i].dir, template->inbound[i].dir) &&
                 span_eq(s->inbound[i].match, template->inbound[i].match);
    }
    return shares;
}

void catalog_inherit_inbound(uint32_t level, const struct shard_settings *template, struct shard_settings *s,
                             struct arena *a)
{
    s->inbound_count = level >= LEVEL_STATUS ? template->inbound_count : 0;
    s->inbound = arena_array(a, s->inbound_count, sizeof *s->inbound);
    for (size_t i = 0; i < s->inbound_count; i++) {
        s->inbound[i] = template->inbound[i];
        s->inbound[i].deletes = false;
        s->inbound[i].move_to = SPAN_NONE;
    }
}

void catalog_inbound_sharers(const struct catalog_model *m, const struct shard_settings *s, struct bytes *out)
{
    const struct catalog_shard *template = catalog_model_shard(m, m->cluster.template);
    char odfi[ODFI_SIZE + 1];
    if (template == NULL || !catalog_shares_inbound(m->level.level, &template->settings, s)) {
        return;
    }
    for (size_t i = 0; i < m->cluster.shards_count; i++) {
        const struct shard_settings *other = &m->shards[i].settings;
        if (other->routing_number.n != s->routing_number.n && !other->retired &&
            catalog_shares_inbound(m->level.level, &template->settings, other)) {
            ach_odfi(other, odfi);
            be32_put(bytes_extend(out, 4), (uint32_t)strtoul(odfi, NULL, 10));
        }
    }
}
