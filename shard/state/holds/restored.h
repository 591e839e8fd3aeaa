/* Payments that a restore has held. Every release marks them by the same words in the reason of the hold. */
#ifndef SHARD_STATE_HOLDS_RESTORED_H
#define SHARD_STATE_HOLDS_RESTORED_H

#include "proto/rows.h"

/* Stored text: it must not change. */
#define RESTORE_WORDS ": it may have been sent, ask the bank"
#define RESTORE_BEFORE "; before: "

/* The reason for holding a reversal, retry, correction, dishonor or requeue of a payment that was sent before a restore. The
 * lost cluster may have made the same repair. */
#define RESTORE_REPAIR "it repairs a payment from before the restore" RESTORE_WORDS

enum restore_note {
    RESTORE_NONE,
    RESTORE_ONLY,       /* The restore is the only reason for its hold. */
    RESTORE_HELD_BEFORE /* It was already held in the backup. */
};
enum restore_note transfer_restore_note(const struct transfer_row *row);

static inline bool file_predates_restore(const struct counters_row *c, uint64_t file)
{
    return file != 0 && file < c->restored_file;
}

#endif
