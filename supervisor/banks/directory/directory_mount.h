/* What the mount that a directory lies on means for the promise of an endpoint, as far as
 * /proc/self/mountinfo tells: a probe on one node can't see what another node sees. */
#ifndef SUPERVISOR_BANKS_DIRECTORY_DIRECTORY_MOUNT_H
#define SUPERVISOR_BANKS_DIRECTORY_DIRECTORY_MOUNT_H

#include <sys/types.h>

#include "shard/ports/bank.h"

struct directory_mount {
    enum bank_class most; /* What can be promised there at best: BANK_CLASS_FULL or _HOLD. */
    const char *why;      /* It is not more, or what else should be set; "" otherwise. */
};

/* Of an open directory. Blocks as reading /proc does. */
struct directory_mount directory_mount_of(int dir);
/* The same by a text as in /proc/self/mountinfo. */
struct directory_mount directory_mount_judge(struct span mountinfo, dev_t device);

#endif
