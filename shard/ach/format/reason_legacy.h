/* The descriptions of return and change codes that events of level 2 store. They are replicated state: never reword them. */
#ifndef SHARD_ACH_FORMAT_REASON_LEGACY_H
#define SHARD_ACH_FORMAT_REASON_LEGACY_H

#include "proto/base/bytes.h"

/* Return the stored description of a code, or "" if level 2 does not know the code. */
const char *ach_reason_legacy_text(struct span code);

#endif
