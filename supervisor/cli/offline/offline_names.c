#include "supervisor/cli/offline/offline_names.h"

#include <string.h>

#include "storage/log.h"
#include "supervisor/catalog/catalog.h"

/* The record "owner" begins with "cluster/node/". */
static void read_own(struct kv *kv, struct kv_txn *txn, struct offline_names *out)
{
    char owner[2 * NAME_SIZE_MAX + 16];
    struct span value;

    if (meta_get(kv, txn, "owner", &value) != SG_OK) {
        return;
    }
    const char *slash = strchr(span_cstr(value, owner, sizeof owner), '/');
    if (slash != NULL) {
        (void)span_cstr(span_of(slash + 1, strcspn(slash + 1, "/")), out->own, sizeof out->own);
    }
}

void offline_names_read(struct kv *kv, struct kv_txn *txn, struct offline_names *out)
{
    struct catalog_model *m = catalog_model_new();
    struct rows rows;

    read_own(kv, txn, out);
    rows_init(&rows, kv, txn, 0);
    bool is_loaded = catalog_model_load(m, &rows) == SG_OK;
    for (uint64_t id = 1; is_loaded && id <= NODES_MAX; id++) {
        const struct node_settings *node = catalog_model_node(m, id);
        if (node != NULL) {
            (void)span_cstr(node->name, out->by_id[id - 1], sizeof out->by_id[id - 1]);
        }
    }
    rows_release(&rows);
    catalog_model_free(m);
}

const char *offline_name(void *names, uint64_t id)
{
    const struct offline_names *all = names;
    return id >= 1 && id <= NODES_MAX && all->by_id[id - 1][0] != '\0' ? all->by_id[id - 1] : NULL;
}
