/* What the files of ach_check() share, and intake.c uses. */
#ifndef SHARD_ACH_VERIFY_CHECK_PART_H
#define SHARD_ACH_VERIFY_CHECK_PART_H

#include "proto/base/check.h"
#include "shard/ach/verify/check.h"
#include "shard/ach/format/class.h"
#include "shard/ach/verify/verify_part.h"

/* column: 0-based place in the record and one more; 0: the whole line. */
void check_tell(struct ach_check *c, enum ach_rule rule, unsigned column, const char *fmt, ...)
    PRINTF_LIKE(4, 5);
/* Of an earlier line. */
void check_tell_at(struct ach_check *c, uint64_t line, enum ach_rule rule, unsigned column, const char *text);
/* Tell of something that makes no payment uncertain (ach_finding.is_harmless). */
void check_tell_harmless(struct ach_check *c, enum ach_rule rule, unsigned column, const char *text);

/* The same about an earlier line. */
void check_tell_harmless_at(struct ach_check *c, uint64_t line, enum ach_rule rule, unsigned column,
                            const char *text);

/* Return true if a batch header has this entry description, in any case. It is given in upper case, filled with blanks. */
bool check_is_described(const uint8_t *header, const char *description);

/* false: not all are digits, which check_characters() has told. */
bool check_digits(const uint8_t *p, size_t size, uint64_t *out);
#define DIGITS(record, field, out) check_digits((record) + field##_AT, field##_SIZE, out)
#define COLUMN(field) ((unsigned)field##_AT + 1)

void check_characters(struct ach_check *c, enum ach_record_kind kind, const uint8_t *record);

void check_batch_header(struct ach_check *c, const uint8_t *record);
void check_batch_control(struct ach_check *c, const uint8_t *record);
void check_entry(struct ach_check *c, const uint8_t *record);
void check_addenda(struct ach_check *c, const uint8_t *record);
/* No addenda follow the last entry any more, but a record of type next; 0: nothing. */
void check_entry_end(struct ach_check *c, uint8_t next);

#endif
