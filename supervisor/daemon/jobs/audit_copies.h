/* Copies in the audit_dir go after the node's key audit_retention (shard/replica/auditor.h makes them).
 *
 * A copy goes when it is older than that, and this node's replica has removed the file itself. A replica removes a file only
 * when a verified archive has it, unless the cluster says `retention_export: none`. So neither a short audit_retention nor a
 * wrong clock takes the last copy of a file away. Copies of a routing number without a replica here stay. */
#ifndef SUPERVISOR_DAEMON_JOBS_AUDIT_COPIES_H
#define SUPERVISOR_DAEMON_JOBS_AUDIT_COPIES_H

#include "supervisor/config/node_config.h"
#include "supervisor/node/node.h"

/* Before the loop of the first lane runs; for the life of the process. Nothing without the key. config and the stores of
 * options are borrowed. */
void audit_copies_begin(const struct node_config *config, const struct node_options *options);

#endif
