/* What must be known of a submitted file's batches before their first entries are read.
 *
 * A unit is a batch whose debits equal its credits, or the fewest consecutive batches of one company and effective date
 * that balance each other: payments with the company's own offset. */
#ifndef SHARD_ACH_IMPORT_SURVEY_H
#define SHARD_ACH_IMPORT_SURVEY_H

#include "proto/base/hash.h"
#include "proto/transfer.h"
#include "shard/ach/format/parse.h"

struct batch_survey {
    size_t line; /* Of its header. */
    uint32_t first,
        count;        /* The place in the file of its first entry, from 1, and the number of its entries. */
    uint64_t records; /* Header, entries, addenda and control. */
    int64_t cents[SIDES];
    bool has_side[SIDES];
    uint64_t company;   /* A checksum of its company and effective date. */
    struct digest hash; /* fingerprint_add(); zeros if that was not asked for. */
    struct {
        uint32_t first, count; /* As above; 0: the batch is in no unit. */
        uint64_t records;
        int64_t cents; /* Of each side. */
    } unit;
};

/* Append a struct batch_survey to out for each batch of the file, up to the first record that cannot be read. */
void survey_file(struct ach_content file, bool wants_hashes, struct bytes *out);

#endif
