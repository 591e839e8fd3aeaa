/* Private keys in PKCS #8, the format that openssl writes, converted for libssh. */
#ifndef SUPERVISOR_BANKS_SFTP_SSH_PKCS8_H
#define SUPERVISOR_BANKS_SFTP_SSH_PKCS8_H

#include "supervisor/banks/common/secret.h"

/* Convert a PEM-encoded PKCS #8 key to an unencrypted key in a format that every libssh reads.
 * passphrase may be NULL. The caller releases out with secret_release().
 *
 * Return false, with out unchanged, if text is in another format, the passphrase is wrong, or the
 * key is not RSA, ECDSA or Ed25519. */
bool ssh_pkcs8_convert(const char *text, const char *passphrase, struct secret *out);

#endif
