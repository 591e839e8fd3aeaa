/* Apply commands to a private view of a shard's rows, to learn their results without the log. Private to shard/.
 *
 * The view shows the rows as they were when it was opened, and what its own commands changed. Nothing of it reaches the
 * store. It holds a read transaction, so it must be closed soon. On the shard's loop. */
#ifndef SHARD_DUTIES_DRY_RUN_H
#define SHARD_DUTIES_DRY_RUN_H

#include "shard/duties/duty.h"

struct dry_run;

/* SG_IO, SG_BUSY: the store can't be read now, and *out is unchanged. */
MUST_USE enum sg_err dry_run_open(struct duty_env *e, struct dry_run **out);
/* Apply an encoded command, and put command_result_encode() into result. SG_CORRUPT, SG_IO: the rows can't be read. */
MUST_USE enum sg_err dry_run_apply(struct dry_run *d, struct span command, struct bytes *result);
/* Return true if this log index is one that the dry run made up for its own commands. */
bool dry_run_made(const struct dry_run *d, uint64_t index);
/* Return a copy of a result's reason in the arena that cites no log index which only the dry run made. */
struct span dry_run_reason(const struct dry_run *d, struct span reason, struct arena *a);
/* NULL is allowed. */
void dry_run_close(struct dry_run *d);

#endif
