/* The audit trail as this node has it, brought to a file that rotates and to syslog (RFC 5424), so that it
 * outlives the cluster and who rules it.
 *
 * Asks the node for the records behind the last that was brought, each second, and writes them on a
 * thread for slow things. Where it is stands in a file of the data directory, written behind them: after
 * a crash some come twice, and none is left out. Everything else belongs to the loop of lane 0. */
#ifndef SUPERVISOR_DAEMON_JOBS_EXPORTER_H
#define SUPERVISOR_DAEMON_JOBS_EXPORTER_H

#include "proto/base/loop.h"
#include "supervisor/config/node_config.h"
#include "supervisor/node/node.h"

/* Nothing happens without the key audit_export. config and node are borrowed for the life of the process; it
 * begins when the loop runs. */
void exporter_begin(const struct node_config *config, struct loop *loop, struct node *node);

#endif
