/* A node's data directory from backups, by a plan: the node begins with it as one of a cluster that was just founded.
 *
 * All nodes of the plan write the same rows, without asking each other, and each a directory of its own. So it is done on
 * every machine before the first node starts, and once on each: a directory that was in use and is made again has forgotten
 * its votes. From the first start on 'nodes replace' is the way to bring a lost one back. */
#ifndef SUPERVISOR_RECOVER_REFOUND_H
#define SUPERVISOR_RECOVER_REFOUND_H

#include <jansson.h>

#include "shard/state/state.h"
#include "supervisor/config/node_config.h"
#include "supervisor/recover/archive.h"

struct refound_options {
    const json_t *plan;
    const char *const *paths; /* All backups that the plan takes groups from. */
    size_t paths_count;
    const struct keyring *keys;
    const struct node_config *config;
    bool may_move_aside; /* What is in data_dir; else it must be new. */
};
struct refound_counts {
    size_t groups;
    uint64_t files, transfers;          /* That wait for a person, who asks the bank. */
    char aside[ADDRESS_SIZE_MAX + 128]; /* Where the old stores are now; "": there were none. */
    char approved_by[2][CALLER_SIZE];   /* "": the cluster asks for no second person. */
};
/* The node must be stopped. SG_REFUSED: the plan is not for this node, was followed here already, or lacks approvals
 * (approval.h); SG_BUSY: the node runs;
 * SG_EXISTS: data_dir is in use. In these cases, and with any error of load_archive(), data_dir is as it was. why. */
MUST_USE enum sg_err refound_node(const struct refound_options *o, struct refound_counts *out, char *why,
                                  size_t why_size);

/* Who goes on with a group. */
struct refound_group {
    const uint64_t *voters;
    size_t voters_count;
    /* The catalog's: */
    const struct identity *identities; /* new ones of all nodes, by id - 1, */
    const json_t *plan;                /* and which shards there are. NULL: all. */
};
/* One group that was just loaded (load.h): what may have been sent waits for a person from now on, and its voters begin anew with
 * that. Of refound_node(), and of tests that have no directories. SG_CORRUPT, SG_IO, SG_UNSUPPORTED. */
MUST_USE enum sg_err refound_group(struct kv *kv, const struct archive_group *g,
                                   const struct refound_group *o, struct recovery *x);

struct refound_rehearsal {
    struct archive_head head;
    uint64_t applied;          /* The entry that its rows are of. */
    uint64_t accepted;         /* Payments, ever. */
    uint64_t files, transfers; /* That would wait for a person. */
};
/* What a restore would make of one routing number, in memory alone. SG_NOTFOUND: the backup does not have it; and as
 * load_archive(). why. */
MUST_USE enum sg_err refound_rehearse(const char *path, const struct keyring *keys, struct aba shard,
                                      struct refound_rehearsal *out, char *why, size_t why_size);

#endif
