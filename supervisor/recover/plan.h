/* What a lost cluster goes on with: made once, written down, and then the same on every node.
 *
 * A plan is a JSON file. It names the new identity of each node's data directory, and for each group the backup that it
 * comes from, why, and what may be lost. All nodes begin with exactly that, as founders begin with the same first entry. So it
 * must be the same file everywhere, and one that was changed by hand is refused. */
#ifndef SUPERVISOR_RECOVER_PLAN_H
#define SUPERVISOR_RECOVER_PLAN_H

#include <jansson.h>

#include "supervisor/recover/archive.h"

struct plan_options {
    const char *const *paths; /* Of backups: one, or of all survivors. */
    size_t paths_count;
    const struct keyring *keys;
    const char *reason;
    int64_t now_ms;
    bool is_forced; /* Also if a shard is in none of them. */
};
/* *out: a new reference. SG_REFUSED: they don't belong together, or something would be lost that need not be; and as
 * load_archive(). why. */
MUST_USE enum sg_err plan_make(const struct plan_options *o, json_t **out, char *why, size_t why_size);
/* SG_INVALID, SG_REFUSED: it was changed. */
MUST_USE enum sg_err plan_parse(struct span text, json_t **out, char *why, size_t why_size);

struct catalog_model;
/* The catalog of one backup, into a new model. Errors of load_archive() and catalog_model_load(); why. */
MUST_USE enum sg_err plan_read_catalog(const char *path, const struct keyring *keys,
                                       struct catalog_model *model, char *why, size_t why_size);

/* "id", "cluster", "reason", "digest". */
const char *plan_text(const json_t *plan, const char *key);
/* By id - 1. Returns how many nodes there ever were. Zeros: it was removed, or had not come yet. */
size_t plan_identities(const json_t *plan, struct identity out[NODES_MAX]);
const char *plan_node_name(const json_t *plan, size_t i);
bool plan_node_is_founder(const json_t *plan, size_t i); /* Else it joined later. */
/* Is this group to come from the backup with this id? Then its voters. 0: no. */
size_t plan_voters(const json_t *plan, uint64_t group, const char *archive, uint64_t out[REPLICAS_MAX]);

#endif
