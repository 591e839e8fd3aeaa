/* Files of the bank's that are encrypted for us, or archives (gzip, zip). The only part of the program that knows zlib
 * and libzip. With signed_by, every file that comes out lay inside a message that the bank has signed.
 *
 * A file may hold several messages or archives in a row, and all of them are read.
 * Archives may be in an encrypted file, and the other way round. What comes out is no larger than INBOUND_SIZE_MAX_BYTES,
 * whatever an archive says of itself. Any thread; blocks. */
#ifndef SUPERVISOR_BANKS_COMMON_UNPACK_H
#define SUPERVISOR_BANKS_COMMON_UNPACK_H

#include "shard/ports/bank.h"
#include "supervisor/banks/agent/bank_node.h"

/* Answers BANK_UNPACK: BANK_OK with content, or BANK_FAILED with what hinders and what to do about it. */
void unpack(struct bank_request *r, const struct bank_node *node);

#endif
