/* Recognizes archives and OpenPGP messages by their first bytes. Pure. */
#ifndef SHARD_ACH_INBOUND_WRAPPING_H
#define SHARD_ACH_INBOUND_WRAPPING_H

#include "proto/base/bytes.h"

enum wrapping {
    WRAPPING_NONE,
    WRAPPING_GZIP,
    WRAPPING_ZIP,
    WRAPPING_PGP,          /* A binary message. */
    WRAPPING_PGP_ARMOR,    /* An armored message. */
    WRAPPING_PGP_CLEARTEXT /* Readable text with a signature. */
};

/* Return how a file is wrapped. A transmission header may come first, and armor may be in any encoding of charset.h.
 * Only the first INBOUND_FRONT_BYTES count. */
enum wrapping wrapping_of(struct span file);

/* Return data without the byte order marks, padding and transmission lines at its start. */
struct span wrapping_skip_header(struct span data);

#endif
