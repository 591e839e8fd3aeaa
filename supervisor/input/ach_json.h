/* Convert a file from the JSON format of moov-io/ach to NACHA text. Pure.
 *
 * The conversion applies moov's defaults. It computes counts, totals, batch numbers, missing trace numbers and offset
 * entries, and cuts names and descriptions to their fields. An account number or other identifier that does not fit is an
 * error. */
#ifndef SUPERVISOR_INPUT_ACH_JSON_H
#define SUPERVISOR_INPUT_ACH_JSON_H

#include "proto/base/bytes.h"
#include "proto/base/err.h"
#include "proto/base/units.h"

/* Append the file to out. A file without a creation date gets today. One without a creation time gets 0000, so that a retry
 * gives the same text. SG_INVALID: why names the key, such as "batches[0].batchHeader.companyName", and the problem. */
MUST_USE enum sg_err ach_json_read(struct span text, struct day today, struct bytes *out, char *why,
                                   size_t why_size);

/* Describe a line (from 1) of the text that ach_json_read() produced, for a client that knows only the JSON:
 * "batch 2, entry 7". Return out. */
#define ACH_JSON_PLACE_SIZE 64
char *ach_json_place(struct span records, uint64_t line, char out[ACH_JSON_PLACE_SIZE]);

#endif
