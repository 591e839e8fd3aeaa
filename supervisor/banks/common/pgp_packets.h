/* The outer form of OpenPGP messages (RFC 9580). librnp reads only the first message of a file, and knows no hidden
 * recipients. Nothing here interprets or trusts their content. */
#ifndef SUPERVISOR_BANKS_COMMON_PGP_PACKETS_H
#define SUPERVISOR_BANKS_COMMON_PGP_PACKETS_H

#include <stdbool.h>
#include <stdint.h>

#include "proto/base/bytes.h"

/* Return the size of the deflate stream that data begins with, or the size of data if it is damaged or too large. */
typedef size_t pgp_deflated_size(struct span data, bool has_zlib_header);

/* Return the size of the binary message that data begins with. If it has no end, return the size of data. */
size_t pgp_message_size(struct span data, pgp_deflated_size *deflated_size);

/* Return the size of the armored or cleartext signed message that text begins with. If it has no end, return the size
 * of text. */
size_t pgp_armor_size(struct span text);

/* Write key_id into each session key packet that hides its recipient. Return false if there is none. */
bool pgp_name_recipient(struct bytes *message, uint64_t key_id);

#endif
