/* What hold.c, which makes holds, shares with release.c, which ends them. */
#ifndef SHARD_STATE_HOLDS_HOLD_PART_H
#define SHARD_STATE_HOLDS_HOLD_PART_H

#include "shard/state/rows/effect.h"

/* Are both about the same of the shard: all of it, one stream, or one file? */
bool hold_has_same_way(const struct hold_row *a, const struct hold_row *b);
/* Has a window closed that this hold waited for? */
bool hold_has_met(const struct hold_row *h);
/* "091000019", "091000019 stream test": of events about a hold of the shard; in the arena. */
const char *hold_subject(struct apply *a, const struct hold_row *h);
/* The event that says that h stands. */
MUST_USE enum sg_err hold_tell(struct apply *a, const struct hold_row *h, const char *subject);

#endif
