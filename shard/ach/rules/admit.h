/* The rules of the door: what a shard does not want, though a file could be made of it.
 *
 * They are asked when a payment is submitted and never again. So what was accepted goes out when they become
 * stricter, and its files can be built anew. */
#ifndef SHARD_ACH_RULES_ADMIT_H
#define SHARD_ACH_RULES_ADMIT_H

#include "proto/settings/settings.h"
#include "proto/transfer.h"

/* Is its originator allowed to send this, and is its date near enough? What takes a payment back is always
 * allowed. t passed ach_validate(). today: in the shard's zone; DAY_NONE: nobody can say, and the date
 * is not judged. SG_INVALID: why is one sentence naming the key. */
MUST_USE enum sg_err ach_admit(const struct settings *s, const struct transfer *t, struct day today,
                               char *why, size_t why_size);

#endif
