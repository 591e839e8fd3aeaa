/* Files encrypted and signed for a bank (OpenPGP, RFC 4880). The only part of the program that
 * knows librnp.
 *
 * All keys of an endpoint lie in one directory of secrets_dir, as `gpg --export` and `gpg
 * --export-secret-keys` write them, armored or not. They are read for each file, so that a new one
 * serves from then on, and gone from memory afterwards. A key is known by the fingerprint that the
 * configuration says, and by nothing that stands in its file.
 *
 * Any thread; blocks, for up to a second where our key has a passphrase. */
#ifndef SUPERVISOR_BANKS_COMMON_GPG_H
#define SUPERVISOR_BANKS_COMMON_GPG_H

#include "shard/ports/bank.h"
#include "supervisor/banks/agent/bank_node.h"

/* Answers BANK_ENCRYPT: BANK_OK with content and sha256, or BANK_FAILED with what hinders and what
 * to do about it. */
void gpg_encrypt(struct bank_request *r, const struct bank_node *node);
/* What is in a message that was encrypted for us. keys: the directory in secrets_dir with our keys; one that has a passphrase
 * opens with that of the endpoint's gpg settings. Appended to out. false: why says what hinders, and what to do. */
bool gpg_decrypt(const struct endpoint_settings *e, struct span keys, const struct bank_node *node,
                 struct span data, struct bytes *out, char *why, size_t why_size);
/* Of a BANK_PROBE that has passed: could a file be encrypted now? Fills in r->key. If not, the
 * probe has failed, as if the endpoint could not be reached: another node may have the keys. */
void gpg_probe(struct bank_request *r, const struct bank_node *node);

#endif
