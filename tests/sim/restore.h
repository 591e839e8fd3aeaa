/* One shard is lost, and comes back from a backup while its cluster runs (docs/backup.md). */
#ifndef TESTS_SIM_RESTORE_H
#define TESTS_SIM_RESTORE_H

#include <stdbool.h>
#include <stddef.h>

struct sim;

#define RESTORE_SHARD 0

/* Somebody tries it while the shard is well. Then it is lost, and restored from this backup, which is open. */
void restore_lose(struct sim *s, int backup);
/* Has that ended, and has each node a replica of the new life, with the same rows? */
bool restore_is_over(struct sim *s, char *why, size_t why_size);

#endif
