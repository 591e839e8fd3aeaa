/* A file of payments and the file that tells its totals (confirm_with: totals-file).
 *
 * Both are files of the same machine: each has its row, its bytes that every replica keeps,
 * its claims, its staged copy and its evidence. They are made together, here, and one goes
 * to the bank first. outcome.c applies what the end of one means for the other. */
#ifndef SHARD_STATE_FILES_PARTNER_H
#define SHARD_STATE_FILES_PARTNER_H

#include "shard/state/rows/effect.h"

/* Can the totals file be made beside the file that seal makes? conflict is set where not. */
MUST_USE enum sg_err partner_judge(struct apply *a, const struct settings *s, const struct command_seal *seal,
                                   const char **conflict);
/* Makes it, with the next number, and the two partners; f is stored by the caller. */
MUST_USE enum sg_err partner_make(struct apply *a, const struct settings *s, struct file_row *f);

#endif
