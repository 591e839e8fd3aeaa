/* What identifies a NACHA batch, and a file that Shardgate built, under any name or id. From LEVEL_STATUS on both are in
 * the metadata of the file's payments, which is encrypted with them. */
#ifndef SHARD_ACH_IMPORT_FINGERPRINT_H
#define SHARD_ACH_IMPORT_FINGERPRINT_H

#include "proto/base/hash.h"
#include "proto/command.h"
#include "shard/ach/format/parse.h"
#include "proto/base/keyring.h"

#define FINGERPRINT_BATCH_KEY "batch_hash"
#define FINGERPRINT_FILE_KEY "file_control" /* Only the file's first payment has it. */
#define FINGERPRINT_UNIT_KEY "balanced" /* "3-7": the places in the file of the payment's unit (survey.h). */
#define FINGERPRINT_FILE_SIZE 80

/* Add an entry to its batch's hash, which starts as zeros. The order of entries and their trace numbers do not count. */
void fingerprint_add(struct digest *sum, const struct ach_parsed_batch *b, const struct ach_parsed_entry *e);

/* Write the fingerprint that is stored for a batch's hash, as metadata spells that. With keys it is keyed, so that nobody can
 * test a guessed batch against a disk. keys is NULL if the shard encrypts nothing. */
void fingerprint_stored(struct span hash, const struct keyring *keys, uint8_t out[BATCH_PRINT_SIZE]);
/* Return command_seal.batches for a file that was built, in the arena. keys is as above. last_trace is the
 * trace sequence number of its last payment. Added offsets are numbered behind that, and do not extend a batch's range. */
struct span fingerprint_batches(struct span file, uint32_t last_trace, const struct keyring *keys,
                                struct arena *a);

/* Write the creation date (YYMMDD, at the start), time and modifier, the entry hash and the totals of a file from its
 * header and control records. */
void fingerprint_of_records(const uint8_t *header, const uint8_t *control, char out[FINGERPRINT_FILE_SIZE]);
/* Write the same text for a sealed file. */
void fingerprint_of_seal(const struct command_seal *seal, char out[FINGERPRINT_FILE_SIZE]);

/* Return the text under one of these keys in t's metadata. It is empty if t has none, or is not from a NACHA or CSV file. */
struct span fingerprint_in(const struct transfer *t, const char *key);

#endif
