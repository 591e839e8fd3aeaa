/* Entries of classes that are not interpreted (sec_is_passed()): they go on as their company has written them. */
#ifndef SHARD_ACH_BUILD_PASSED_H
#define SHARD_ACH_BUILD_PASSED_H

#include "proto/settings/settings.h"
#include "shard/ach/format/parse.h"

/* t, of which amount, bank, date and the room for addenda are there, becomes the payment of this entry. */
void passed_take(struct transfer *t, const struct ach_parsed_batch *b, const struct ach_parsed_entry *e,
                 struct arena *a);

/* Does t say of whom it pays, and how much, what its records do? SG_INVALID: why. */
MUST_USE enum sg_err passed_check(const struct settings *s, const struct transfer *t, char *why,
                                  size_t why_size);

#endif
