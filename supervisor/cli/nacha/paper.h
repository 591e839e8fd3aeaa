/* A configuration without a cluster: taken by a catalog in memory, by all its rules, as the first one of a new
 * cluster at the newest level. */
#ifndef SUPERVISOR_CLI_NACHA_PAPER_H
#define SUPERVISOR_CLI_NACHA_PAPER_H

#include "storage/memory/mem_kv.h"
#include "supervisor/catalog/catalog.h"
#include "supervisor/cli/cli.h"

struct paper_catalog {
    struct mem_kv *disk;
    struct kv kv;
    uint64_t index;
    uint64_t set; /* The set hash of its rows. */
    struct catalog_model *model;
    struct catalog_plan plan; /* What made it. */
    struct arena *arena;
    char why[640];
};

/* The file ("-": standard input) as it would be applied. CLI_DONE: paper_release() it afterwards; or said why, and
 * there is nothing to release. */
enum cli_exit paper_apply(struct cli *c, const char *path, struct paper_catalog *out);
void paper_release(struct paper_catalog *p);

#endif
