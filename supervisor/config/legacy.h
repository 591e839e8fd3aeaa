/* Data directories that 0.1.0 created.
 *
 * 0.1.0 had no TLS and no allowed_dirs, and checked no file modes. Its nodes keep starting and delivering with their
 * files unchanged: what later versions refuse is a warning for them. */
#ifndef SUPERVISOR_CONFIG_LEGACY_H
#define SUPERVISOR_CONFIG_LEGACY_H

#include <stdbool.h>
#include <stddef.h>

#include "proto/base/check.h"
#include "proto/base/err.h"

/* Return true if 0.1.0 created this data directory, and no version other than 0.3.0 or later has run in it since.
 * Only files that belong to this process's user count as evidence. Blocks on the file system. */
bool legacy_is_dir(const char *data_dir);
/* Record durably what legacy_is_dir() found. Call it before the stores are opened, which destroys the other evidence.
 * SG_IO: nothing was recorded; why is a sentence. */
MUST_USE enum sg_err legacy_mark_dir(const char *data_dir, char *why, size_t why_size);

#endif
