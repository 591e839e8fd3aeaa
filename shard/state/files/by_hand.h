/* Delivery by hand. A file is fenced before anybody gets its bytes, so that no leader delivers it too. Private to shard/state/. */
#ifndef SHARD_STATE_FILES_BY_HAND_H
#define SHARD_STATE_FILES_BY_HAND_H

#include "shard/state/rows/effect.h"

/* TAKE: fence the file, or give it back. With a staged copy, the fence follows once the leader has withdrawn that. */
MUST_USE enum sg_err apply_take(struct apply *a, struct file_row *f);
/* RESOLVE as uploaded, of a file that is taken, canceled or never uploaded. */
MUST_USE enum sg_err apply_delivered(struct apply *a, struct file_row *f);

#endif
