/* The commands that stop a shard which was rolled back, and recover it (rollback.h). */
#ifndef SHARD_STATE_HOLDS_APPLY_ROLLBACK_H
#define SHARD_STATE_HOLDS_APPLY_ROLLBACK_H

#include "shard/state/holds/rollback.h"

/* REVIEW_MARKER: stop sealing and uploading, unless the rows account for the marker. */
MUST_USE enum sg_err apply_rollback_found(struct apply *a);
/* RELEASE of a shard in phase ROLLBACK_FOUND: begin the recovery. */
MUST_USE enum sg_err apply_rollback_release(struct apply *a, struct rollback_row *row);
/* Fill c with the next step of a recovery. SG_NOTFOUND: there is none, or it waits for a file that is being sealed or
 * withdrawn. */
MUST_USE enum sg_err rollback_next(struct rows *r, struct command *c);
/* REVIEW_RECOVER: take the recovery's next step. After the last one, the shard seals and uploads again. */
MUST_USE enum sg_err apply_rollback_step(struct apply *a);

#endif
