/* A SEAL fixes a file, its members and its bytes. One with few members is judged and carried out at once.
 * One in steps makes a draft: members and the numbers it takes stand in rows, and nothing else changes;
 * then each SEAL_STEP judges some members, and when all are judged and their sums are those that the SEAL
 * said, each takes some into the file. The last one makes the file. So one command never asks for more
 * than SEAL_STEP_MEMBERS, however large a file is.
 *
 * The members themselves may be more than fit a command: then the first steps name the rest of them. Only
 * the leader that made the SEAL knows those. Any other one gives such a draft up, by a step that names
 * none, and makes the file anew; once all are named, any leader goes on with it.
 *
 * A step says from which member on it works, and is refused when the draft has not come to that, or is past it. So its leader
 * can propose many without waiting for their answers.
 *
 * Between the steps nothing can come in between: members of a closed window and of a draft can't be
 * cancelled, the number is the next one, and no other SEAL is taken while there is a draft. A draft that
 * is judged wrong goes as a whole, before a member was taken. */
#ifndef SHARD_STATE_FILES_SEAL_H
#define SHARD_STATE_FILES_SEAL_H

#include "shard/state/rows/effect.h"
#include "shard/state/files/member.h"

/* Set *marked if a draft contains this pending transfer, and *window to the window of that draft. */
MUST_USE enum sg_err seal_has_marked(struct apply *a, uint64_t seq, struct window_id *window, bool *marked);

#endif
