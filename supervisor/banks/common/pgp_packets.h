/* The outer packets of a binary OpenPGP message (RFC 9580, section 4.2), for two forms that GnuPG reads and librnp does
 * not. Nothing here interprets or trusts their content. */
#ifndef SUPERVISOR_BANKS_COMMON_PGP_PACKETS_H
#define SUPERVISOR_BANKS_COMMON_PGP_PACKETS_H

#include <stdbool.h>
#include <stdint.h>

#include "proto/base/bytes.h"

/* Return the message without the zeros, blanks, line endings and Ctrl-Z that follow its last packet. */
struct span pgp_without_padding(struct span message);

/* Write key_id into each session key packet that hides its recipient. Return false if there is none. */
bool pgp_name_recipient(struct bytes *message, uint64_t key_id);

#endif
