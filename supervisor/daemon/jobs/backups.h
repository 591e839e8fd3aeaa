/* Backups that a node takes by itself, as the key backup of its file says.
 *
 * When the next one is due follows from the newest one in the directory, so it does not matter how often the node is started.
 * It is read from the stores that the node has open, in transactions that end with each lane; what was written
 * within the last moments may not be in it. */
#ifndef SUPERVISOR_DAEMON_JOBS_BACKUPS_H
#define SUPERVISOR_DAEMON_JOBS_BACKUPS_H

#include "supervisor/config/node_config.h"
#include "supervisor/node/node.h"

/* Before the loop of the first lane runs; for the life of the process. Nothing without the key. config and the stores of
 * options are borrowed. */
void backups_begin(const struct node_config *config, const struct node_options *options, struct node *node);

#endif
