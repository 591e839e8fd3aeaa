/* Limits a bulk command to the payments of one originator, or of one submitted NACHA file. */
#ifndef SHARD_STATE_TRANSFERS_FILTER_H
#define SHARD_STATE_TRANSFERS_FILTER_H

#include "shard/state/state.h"

struct payment_filter {
    struct span originator, submitted_file; /* Empty: any. */
};

bool filter_selects(struct payment_filter f, const struct transfer *t);
/* Set *why to an error if the filter names something that the shard does not know, or to NULL. SG_CORRUPT, SG_IO. */
MUST_USE enum sg_err filter_check(struct rows *r, struct payment_filter f, struct arena *a, const char **why);

#endif
