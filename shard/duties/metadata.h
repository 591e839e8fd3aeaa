/* Compares payments' metadata by value. Private to shard/. */
#ifndef SHARD_DUTIES_METADATA_H
#define SHARD_DUTIES_METADATA_H

#include "proto/base/bytes.h"

/* Return true if a and b are the same JSON value. Whitespace, the order of keys and the spelling of numbers do not count;
 * strings are compared as written. If is_of_file, the fingerprints that format 3 adds for a NACHA file do not count either.
 * Text that is not JSON equals only itself. */
bool metadata_equals(struct span a, struct span b, bool is_of_file);

#endif
