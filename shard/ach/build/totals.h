/* The control totals of a file as a file of its own, for banks that want one beside it
 * (confirm_with: totals-file). Name and lines come from the endpoint's templates: the
 * placeholders of names (name.h) and
 *
 *   {file_name}                       the name of the file that it tells of
 *
 * and, in lines only:
 *
 *   {time}                            creation time, HHMM
 *   {batches} {entries} {addenda}     counts; {entries_and_addenda} their sum, as in the file control record
 *   {blocks}                          of ten records
 *   {debit} {credit}                  1234.56; {debit_cents} {credit_cents} 123456
 *   {hash}                            entry hash, ten digits
 *   {size} {sha256}                   of the file's bytes
 *
 * All of it is a function of the SEAL, so every replica makes the same bytes. */
#ifndef SHARD_ACH_BUILD_TOTALS_H
#define SHARD_ACH_BUILD_TOTALS_H

#include "proto/command.h"
#include "shard/ach/format/file.h"
#include "shard/ach/build/name.h"

/* What the SEAL says of a file that was built of these entries. */
void seal_totals(struct command_seal *seal, const struct ach_totals *built, const struct ach_entry *entries,
                 size_t count);

/* Can every name and line be rendered? SG_INVALID: why says what is wrong. */
MUST_USE enum sg_err totals_check(const struct settings *s, char *why, size_t why_size);

/* Of the file that seal makes. SG_INVALID only where totals_check() fails. */
MUST_USE enum sg_err totals_name(const struct settings *s, const struct command_seal *seal,
                                 char out[ACH_NAME_SIZE], char *why, size_t why_size);
/* Appended, with the line ends of the shard's files. */
MUST_USE enum sg_err totals_text(const struct settings *s, const struct command_seal *seal, struct bytes *out,
                                 char *why, size_t why_size);

/* The name's template with {file_name} written out, for name_may_clash(); appended. */
void totals_name_template(const struct endpoint_settings *e, const struct shard_settings *s,
                          struct bytes *out);

/* --- Acknowledgement files (confirm_with: ack) --- */

/* SG_INVALID: the pattern does not hold {file_name}, or has another placeholder. */
MUST_USE enum sg_err ack_check(const struct endpoint_settings *e, char *why, size_t why_size);
/* What the bank's file about this one is called, "*" for any characters. size: room for
 * ACK_NAME_SIZE_MAX + FILE_NAME_SIZE_MAX + 1. */
void ack_pattern(const struct endpoint_settings *e, struct span file_name, char *out, size_t size);

#endif
