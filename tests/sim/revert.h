/* The fault "old copy of a disk": a VM snapshot is reverted, on one machine or on all. */
#ifndef TESTS_SIM_REVERT_H
#define TESTS_SIM_REVERT_H

#include <stdbool.h>
#include <stddef.h>

struct sim;

/* Revert one machine again and again during the storm, if the plan says so. */
void revert_start(struct sim *s);
/* Take a snapshot of every machine while payments wait and files are on their way. */
void revert_copy_all(struct sim *s);
/* Revert every machine to that snapshot. */
void revert_all(struct sim *s);
/* Check that every shard reports the rollback (I-57), and end its hold as an operator would. */
void revert_release(struct sim *s);
/* Return whether every shard has recovered. */
bool revert_is_recovered(struct sim *s, char *why, size_t why_size);

#endif
