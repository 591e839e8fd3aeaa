/* What a standard entry class asks of a file's bytes, a row each: for ach_verify() and
 * ach_check(), who judge files. Whoever writes them has rows of his own (proto/sec.h). */
#ifndef SHARD_ACH_FORMAT_CLASS_H
#define SHARD_ACH_FORMAT_CLASS_H

#include <stdbool.h>

#include "shard/ach/format/records.h"

struct ach_class {
    const char *code;    /* Three letters. */
    bool is_interpreted; /* false: registered, with a layout or rules of its own that are not judged. */
    bool is_passed;      /* Such a one, and in our files all the same, as its company has written it. */
    bool is_business;    /* Zero-dollar codes with remittance. */
    bool is_debit;       /* Debits only, but for reversals. */
    bool may_lack_name;
    bool has_serial;            /* A converted check: its number stands in the identification. */
    enum ach_record_kind entry; /* Its layout. */
    const char *description;    /* Filled up with blanks: the only one, but for reversals; NULL: any. */
    uint32_t max_cents;         /* Of an entry; 0: the field's own limit. */
    uint32_t addenda_max;
    const char *addenda_types; /* Of a forward entry, two digits each; NULL: only 05. */
    const char *codes;         /* The transaction codes of a forward entry, two digits each; NULL: any. */
    bool is_non_monetary;      /* Every amount is zero. */
};

/* NULL: no class is called so. */
const struct ach_class *ach_class_of(const uint8_t *code);

#endif
