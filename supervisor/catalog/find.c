/* The shard of a routing number, and the one, or the name, that was meant. */
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "supervisor/base/words.h"
#include "supervisor/catalog/catalog.h"
#include "supervisor/catalog/rows.h"

static int by_routing_number(const void *key, const void *shard)
{
    uint32_t wanted = ((const struct aba *)key)->n;
    uint32_t at = ((const struct catalog_shard *)shard)->settings.routing_number.n;
    return (wanted > at) - (wanted < at);
}

const struct catalog_shard *catalog_model_shard(const struct catalog_model *m, struct aba routing_number)
{
    size_t count = m->cluster.shards_count;
    return count == 0 ? NULL
                      : bsearch(&routing_number, m->shards, count, sizeof m->shards[0], by_routing_number);
}

bool catalog_has_template(const struct catalog_model *m, const struct cluster_settings *wanted)
{
    struct aba template = wanted->template.n != 0 ? wanted->template : m->cluster.template;
    bool found = catalog_model_shard(m, template) != NULL;
    for (size_t i = 0; i < wanted->shards_count; i++) {
        found = found || wanted->shards[i].routing_number.n == template.n;
    }
    return found;
}

static unsigned digits_differing(struct aba a, struct aba b)
{
    char x[ABA_TEXT_SIZE];
    char y[ABA_TEXT_SIZE];
    unsigned differing = 0;
    (void)aba_text(a, x);
    (void)aba_text(b, y);
    for (unsigned i = 0; i < ABA_TEXT_SIZE - 1; i++) {
        differing += x[i] != y[i];
    }
    return differing;
}

struct aba catalog_model_nearest(const struct catalog_model *m, struct aba routing_number)
{
    struct aba best = {0};
    unsigned fewest = 3;
    for (size_t i = 0; i < m->cluster.shards_count; i++) {
        unsigned differing = digits_differing(m->shards[i].settings.routing_number, routing_number);
        if (differing < fewest) {
            fewest = differing;
            best = m->shards[i].settings.routing_number;
        }
    }
    return best;
}

const char *catalog_meant(const void *objects, size_t count, size_t size, size_t name_at, struct span name,
                          char out[CATALOG_MEANT_SIZE])
{
    char word[NAME_SIZE_MAX + 1];
    char best[NAME_SIZE_MAX + 1] = "";
    size_t fewest = SIZE_MAX;

    (void)span_cstr(name, word, sizeof word);
    for (size_t i = 0; i < count; i++) {
        char known[NAME_SIZE_MAX + 1];
        const char *const one = known;
        struct span at;
        memcpy(&at, (const char *)objects + i * size + name_at, sizeof at);
        (void)span_cstr(at, known, sizeof known);
        size_t edits = words_nearest(word, &one, 1) == NULL ? SIZE_MAX : words_distance(word, known);
        if (edits < fewest) {
            fewest = edits;
            memcpy(best, known, sizeof best);
        }
    }
    (void)snprintf(out, CATALOG_MEANT_SIZE, "%s%s%s", best[0] == '\0' ? "" : " (did you mean ", best,
                   best[0] == '\0' ? "" : "?)");
    return out;
}

const char *catalog_meant_node(const struct catalog_model *m, struct span name, char out[CATALOG_MEANT_SIZE])
{
    return catalog_meant(m->nodes, m->nodes_count, sizeof *m->nodes, offsetof(struct node_settings, name),
                         name, out);
}
