/* Trying to make a file, and whose fault it is when that fails. Private to shard/.
 *
 * Every rule about one payment is asked at the door, so nothing that was accepted should ever keep a file from being
 * made. Should it happen, by a bug in a check or a rule that became stricter, then those payments are found here
 * that can't be in any file, and the others go.
 *
 * Pure: no clock, no rows. */
#ifndef SHARD_DUTIES_MISFITS_H
#define SHARD_DUTIES_MISFITS_H

#include "proto/command.h"
#include "shard/ach/build/build.h"

struct file_try {
    const struct settings *settings;
    const struct ach_source *source; /* Of slim entries; NULL: none is. */
    struct ach_file_header header;
    struct bytes file; /* Release it. */
    struct ach_totals totals;
    enum sg_err err; /* When it failed. SG_INVALID: no such file can be made, why; others: the source's. */
    char why[200];   /* One sentence. */
};

/* Build a file of entries in a file's order, that fit one; read it back with the parser that shares no arithmetic
 * with the builder; compare both, and with the transfers. */
MUST_USE bool file_try(struct file_try *t, const struct ach_entry *entries, size_t count);

/* Of entries that file_try() has failed with: those that are in no file even alone, up to MISFITS_MAX.
 * Returns how many, in the arena. 0: no payment is to blame, as each goes alone, or as not even one goes
 * that nobody could object to: then the settings are wrong, or this program. Also when the source fails:
 * failed->err tells. */
size_t misfits_find(struct file_try *failed, const struct ach_entry *entries, size_t count, struct arena *a,
                    struct command_misfit **out);

#endif
