/* A file that is written under its final name is never read back, because that could take it out of a read-once
 * mailbox. Settings that promise otherwise are refused, unless they are already in force. Pure. */
#include <stdio.h>

#include "supervisor/catalog/rows.h"

/* For a directory, hash is the default, so nobody has asked for it. */
static bool is_contradictory(const struct endpoint_settings *e)
{
    return e->rename == RENAME_NONE &&
           (e->confirm == CONFIRM_READBACK || (e->confirm == CONFIRM_HASH && e->kind != ENDPOINT_DIRECTORY));
}

enum sg_err catalog_check_read_back(const struct catalog_model *m, const struct cluster_settings *wanted,
                                    char *why, size_t why_size)
{
    const struct cluster_settings *have = &m->cluster;
    for (size_t i = 0; m->level.level >= LEVEL_DROP_BOXES && i < wanted->endpoints_count; i++) {
        const struct endpoint_settings *e = &wanted->endpoints[i];
        size_t at = catalog_find(have->endpoints, have->endpoints_count, sizeof *have->endpoints, e->name);
        if (is_contradictory(e) && !(at < have->endpoints_count && is_contradictory(&have->endpoints[at]))) {
            (void)snprintf(why, why_size,
                           "endpoint " SPAN_FMT
                           ": with rename: none, the bank has a file as soon as it is written, "
                           "so it cannot be read back first. Set confirm: size",
                           SPAN_ARG(e->name));
            return SG_INVALID;
        }
    }
    return SG_OK;
}
