/* Keep the intake directories apart from those that exchange files with a bank. */
#ifndef SUPERVISOR_DAEMON_JOBS_INTAKE_OVERLAP_H
#define SUPERVISOR_DAEMON_JOBS_INTAKE_OVERLAP_H

#include "proto/base/bytes.h"
#include "supervisor/config/node_config.h"

/* Return true if no intake directory is one of bank_dirs (from node_bank_dirs()), under any name. Otherwise append the
 * error to why. Blocks on the file system. */
MUST_USE bool intake_is_apart(const struct intake_config *c, struct span bank_dirs, struct bytes *why);

#endif
