#include "supervisor/node/bank_dirs.h"

#include "supervisor/node/node_impl.h"

static void add(struct bytes *out, struct span dir)
{
    if (dir.n > 0) {
        bytes_append_span(out, dir);
        bytes_append(out, "", 1);
    }
}

void node_bank_dirs(const struct node *n, struct bytes *out)
{
    bytes_clear(out);
    if (n->model == NULL) {
        return;
    }
    const struct cluster_settings *c = &n->model->cluster;
    for (size_t i = 0; i < c->endpoints_count; i++) {
        const struct endpoint_settings *e = &c->endpoints[i];
        if (e->kind != ENDPOINT_DIRECTORY) {
            continue;
        }
        add(out, e->drop_dir);
        add(out, e->staging_dir);
        add(out, e->receipt_dir);
        for (size_t k = 0; k < c->shards_count; k++) {
            const struct shard_settings *s = &c->shards[k];
            for (size_t d = 0; d < s->inbound_count && span_eq(s->endpoint, e->name); d++) {
                add(out, s->inbound[d].dir);
            }
        }
    }
}
