/* Carries what a submitted batch says to the bank, and records what cannot be carried. */
#ifndef SHARD_ACH_IMPORT_PRESERVE_H
#define SHARD_ACH_IMPORT_PRESERVE_H

#include "proto/settings/settings.h"
#include "shard/ach/import/survey.h"

/* Give t, the entry at this place in its file, the fields that a payment has from LEVEL_AS_SUBMITTED on. Its other fields
 * must be set. An offset in a batch of a debit-only class becomes a CCD entry. New texts lie in a. */
void preserve_entry(const struct settings *s, const struct originator_settings *o,
                    const struct ach_parsed_batch *b, const struct batch_survey *survey, uint32_t place,
                    struct arena *a, struct transfer *t);

/* Make t equal to first in all that Shardgate derives from an entry, which depends on the level and on the time of the
 * submission. Both are entries of a NACHA file. The texts are borrowed from first. */
void preserve_repeat(struct transfer *t, const struct transfer *first);

#endif
