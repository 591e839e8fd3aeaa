/* Accounts and names leave the leader encrypted, or not at all. Private to shard/.
 *
 * What looks a payment up by something that is encrypted, and how (docs/security.md):
 *
 *   an id that comes again    digest of the payment as it is encrypted: fold_row.content
 *   perhaps a duplicate       a hash in the leader's memory, never stored: duties/twins.h
 *   a receiver that is known  a print with the key-encryption key: proto/receiver.h
 *   a repeated NACHA batch    the same: shard/state/transfers/duplicate.h
 *   the bytes of a file       the file's SHA-256, after decrypting: state_kept_read()
 *
 * A new look-up belongs here, and what it stores must be made with a key and follow when the
 * key changes (shard/state/admin/rekey.c). */
#ifndef SHARD_DUTIES_ENCRYPT_H
#define SHARD_DUTIES_ENCRYPT_H

#include "shard/duties/duty.h"

/* A SUBMIT before it is encoded: its transfers are encrypted with this key, and it says which
 * ids were accepted with the same content under another one, and whom rules know as receivers. key 0: they stay in clear. What is new
 * lies in the arena. SG_NOKEY, SG_IO, SG_CORRUPT: the rows could not be read. */
MUST_USE enum sg_err encrypt_submit(struct duty_env *e, uint32_t key, struct command *c, struct arena *a);

#endif
