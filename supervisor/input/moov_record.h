/* Build one NACHA record from a JSON object of moov-io/ach. Pure.
 *
 * Keys match in any case, as they do in Go. The first error stays in why, and later calls do not replace it. */
#ifndef SUPERVISOR_INPUT_MOOV_RECORD_H
#define SUPERVISOR_INPUT_MOOV_RECORD_H

#include <jansson.h>

#include "proto/base/limits.h"
#include "supervisor/base/moov_layout.h"

struct moov_reader {
    char *why;
    size_t why_size;
    bool failed;
    char where[96]; /* The object being read, such as "batches[0].batchHeader". */
    uint64_t place; /* For fields of type MOOV_PLACE. */
    uint64_t trace; /* For fields of type MOOV_TRACE and MOOV_ENTRY. */
    uint8_t record[ACH_RECORD_SIZE];
};

/* Report what is wrong with this key of the object in r->where. */
void moov_fail(struct moov_reader *r, const char *key, const char *fmt, ...) PRINTF_LIKE(3, 4);

/* Return the value of a key, or NULL if it is absent or null. Fail if the key occurs in two spellings. */
const json_t *moov_get(struct moov_reader *r, const json_t *o, const char *key);
/* As moov_get(), but fail and return NULL if the value is not a list. */
const json_t *moov_list(struct moov_reader *r, const json_t *o, const char *key);
/* Return a string value without the spaces around it, or an empty span for any other value. */
struct span moov_string(struct moov_reader *r, const json_t *o, const char *key);

/* Fill r->record with a record of this type. Absent text is blank, and absent numbers, dates and times are zeros. */
void moov_record(struct moov_reader *r, char type, const struct moov_field *fields, const json_t *o);

/* Convert an RFC 3339 timestamp or a date such as 11/30/2026 to YYMMDDHHMM, in the time zone it is written in.
 * Return false for any other text. */
MUST_USE bool moov_timestamp(struct span text, char out[10]);

#endif
