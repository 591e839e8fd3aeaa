/* Files as they go to a bank that wants them encrypted. Private to shard/state/.
 *
 * Each encryption of a file gives other bytes, and every attempt must send the same: so one
 * leader makes them, and puts them into the log piece by piece before anything is claimed. They
 * count only when they are whole and have their SHA-256. A leader that finds half of them begins
 * anew, because only who made them has the rest. Made for other keys than the endpoint has by
 * now, they are made again, as long as nothing is staged. */
#ifndef SHARD_STATE_FILES_ENCRYPTED_H
#define SHARD_STATE_FILES_ENCRYPTED_H

#include "shard/state/rows/effect.h"

MUST_USE enum sg_err apply_encrypted(struct apply *a, struct file_row *f);
/* What a claim made now sends, noted in f. *why: it can't be claimed so. */
MUST_USE enum sg_err encrypted_claim(struct apply *a, struct file_row *f, const char **why);
/* Is this what the file's newest claim sends? */
MUST_USE enum sg_err encrypted_is_sent(struct apply *a, const struct file_row *f, uint64_t size_bytes,
                                       const struct sha256 *sha256, bool *is_it);

#endif
