/* Files encrypted and signed for a bank (OpenPGP, RFC 4880). The only part of the program that
 * knows librnp.
 *
 * All keys of an endpoint lie in one directory of secrets_dir, as `gpg --export` and `gpg
 * --export-secret-keys` write them, armored or not. If that directory does not exist, the files named DIRECTORY_* count,
 * as systemd's LoadCredential= writes them. They are read for each file, so that a new one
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

struct gpg_opened {
    struct bytes content; /* The caller's to release, also after a failure. */
    bool is_signed;       /* By a key of signed_by. If it is true already, signatures are not checked. */
    char why[BANK_TEXT_SIZE];
};
/* Decrypt exactly one message with the keys of r->inbound, and verify its signature if signed_by is set. A key with a passphrase
 * opens with that of the endpoint's gpg settings. Return false, with the cause and remedy in why, if the message cannot be
 * read or has only signatures that do not count. A message without any signature opens, and is_signed stays as it was. */
bool gpg_open(const struct bank_request *r, const struct bank_node *node, struct span data,
              struct gpg_opened *out);

/* Of a BANK_PROBE that has passed: could a file be encrypted now? Fills in r->key. If not, the
 * probe has failed, as if the endpoint could not be reached: another node may have the keys. */
void gpg_probe(struct bank_request *r, const struct bank_node *node);

#endif
