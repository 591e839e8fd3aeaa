/* A file of payments and the file that tells its totals (confirm_with: totals-file).
 *
 * Both are files of the same machine: each has its row, its bytes that every replica keeps,
 * its claims, its staged copy and its evidence. What they have to do with each other is
 * here: they are made together, one goes to the bank first, and what becomes of one has
 * consequences for the other. */
#ifndef SHARD_STATE_FILES_PARTNER_H
#define SHARD_STATE_FILES_PARTNER_H

#include "shard/state/rows/effect.h"

/* Can the totals file be made beside the file that seal makes? conflict is set where not. */
MUST_USE enum sg_err partner_judge(struct apply *a, const struct settings *s, const struct command_seal *seal,
                                   const char **conflict);
/* Makes it, with the next number, and the two partners; f is stored by the caller. */
MUST_USE enum sg_err partner_make(struct apply *a, const struct settings *s, struct file_row *f);
/* f is uploaded or abandoned, as stored. */
MUST_USE enum sg_err partner_ended(struct apply *a, struct file_row *f);
/* f is to be sent again, as stored: the one that goes behind it waits for it once more, if nothing
 * of that is on its way yet. */
MUST_USE enum sg_err partner_again(struct apply *a, const struct file_row *f);

/* --- What a file's end is made of (upload.c, push.c) --- */

/* For good: the file will never be delivered and its transfers are cancelled.
 * note: a field of the event that says how; "plain": nothing to add. */
/* Of it: its payments are cancelled. */
MUST_USE enum sg_err file_abandon_members(struct apply *a, const struct file_row *f);
MUST_USE enum sg_err file_abandon(struct apply *a, struct file_row *f, const char *note);
/* It is staged: its leader is to take it back; nothing where it is too late (push.c). */
MUST_USE enum sg_err file_want_cancel(struct apply *a, struct file_row *f, struct span reason);
/* The bank's own word that it has it. */
MUST_USE enum sg_err file_confirm(struct apply *a, struct file_row *f, struct span why);

#endif
