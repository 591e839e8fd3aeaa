/* What shardgated --config reads (docs: files people write).
 *
 * Unknown keys are an error that names the line and the nearest known key. */
#ifndef SUPERVISOR_CONFIG_NODE_CONFIG_H
#define SUPERVISOR_CONFIG_NODE_CONFIG_H

#include <stdbool.h>
#include <stddef.h>

#include "proto/base/check.h"
#include "proto/base/err.h"
#include "proto/base/logger.h"
#include "proto/settings/keys.h"
#include "shard/ach/import/intake.h"
#include "supervisor/achgateway/settings/gateway.h"
#include "supervisor/base/network.h"
#include "supervisor/config/founder.h"

/* struct node_config and its parts. */
#define ROWS_AS_STRUCTS
#include "supervisor/config/node.def"
#undef ROWS_AS_STRUCTS

/* The rows of node.def. */
extern const struct key node_config_keys[];

/* SG_NOTFOUND, SG_IO (the file), SG_INVALID: why is one sentence with file and
 * line, what is wrong, what to do. Without tls all addresses must be of this machine, or
 * insecure be set, or the data directory be one of 0.1.0. */
MUST_USE enum sg_err node_config_load(const char *path, struct node_config *out, char *why, size_t why_size);
/* The same of a text (SG_INVALID); source is what why calls it, as a file's path. */
MUST_USE enum sg_err node_config_read(const char *source, struct span text, struct node_config *out,
                                      char *why, size_t why_size);
/* Load the file of a node that is about to run. As node_config_load(), and SG_INVALID if everyone may write the file. */
MUST_USE enum sg_err node_config_load_guarded(const char *path, struct node_config *out, char *why,
                                              size_t why_size);
/* Return this node's client address as its entry under nodes has it, or else the first one that it listens on. */
const char *node_config_advertised(const struct node_config *c);

#endif
