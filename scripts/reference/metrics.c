/* Print docs/reference/metrics.md from metrics.def. */
#include <stdio.h>

#include "supervisor/verbs/metrics/metrics.h"

static void print_table(bool is_per_shard)
{
    printf("| Metric | Type | Labels | Description |\n|---|---|---|---|\n");
    for (enum metric id = 0; id < METRIC_COUNT; id++) {
        const struct metric_row *m = &metric_rows[id];
        if (span_is(span_str(m->labels[0] != NULL ? m->labels[0] : ""), "routing_number") != is_per_shard) {
            continue;
        }
        printf("| `shardgate_%s%s` | %s | ", m->name, m->type == METRIC_COUNTER ? "_total" : "",
               metric_type_name(m->type));
        for (size_t i = 0; m->labels[i] != NULL; i++) {
            printf("%s`%s`", i == 0 ? "" : ", ", m->labels[i]);
        }
        printf(" | %s |\n", m->help);
    }
}

int main(void)
{
    printf(
        "# Metrics\n\n"
        "What `GET /metrics` returns. [Operations](../operations.md#metrics-and-alerts) explains how to "
        "scrape "
        "it.\n\n"
        "## Per shard\n\n"
        "Only a shard's leader reports these, so sums over all nodes are correct. `metrics.per_shard` in "
        "the\n"
        "[node file](../reference/settings.md#node-file) limits how many shards get their own series.\n\n");
    print_table(true);
    printf("\n## Per node\n\nCounters and histograms start at zero when the process starts.\n\n");
    print_table(false);
    return 0;
}
