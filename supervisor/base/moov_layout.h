/* The JSON names that moov-io/ach gives to the fields of each NACHA record. Submitted JSON files are read by these tables,
 * and achgateway events are written by them. Pure. */
#ifndef SUPERVISOR_BASE_MOOV_LAYOUT_H
#define SUPERVISOR_BASE_MOOV_LAYOUT_H

#include "proto/base/bytes.h"

enum moov_type {
    /* JSON strings. */
    MOOV_TEXT,     /* Cut to its field. */
    MOOV_REMITTED, /* Text that must fit. */
    MOOV_EXACT,    /* An identifier, which is never changed. */
    MOOV_BANK,     /* An identifier that is right-justified. */
    MOOV_DIGITS,
    MOOV_DFI, /* Eight digits, or a whole routing number. */
    MOOV_DATE,
    MOOV_TIME,
    MOOV_TRACE, /* The trace number of the entry. Computed on input, as is the next. */
    MOOV_FIXED, /* Set by the record's type, or by the ACH operator. */
    /* JSON numbers. These stay last. */
    MOOV_NUMBER,
    MOOV_PLACE, /* The record's position among its kind. Computed on input, as is the next. */
    MOOV_ENTRY  /* The last seven digits of the entry's trace number. */
};

struct moov_field {
    const char *name; /* NULL ends a layout. */
    uint8_t at, size; /* at is 0-based. */
    enum moov_type type;
};

extern const struct moov_field moov_file_header[], moov_batch_control[], moov_file_control[];

/* The keys and layouts of a batch, which depend on its entry class. */
struct moov_batch {
    const char *list_key, *header_key, *entries_key;
    const struct moov_field *header, *entry;
};
extern const struct moov_batch moov_domestic, moov_iat;

/* Return the keys and layouts for the batch that this header record starts. */
const struct moov_batch *moov_batch_of(const uint8_t *header);

struct moov_addenda {
    const char *key;  /* In the entry; NULL ends moov_addenda[]. */
    const char *code; /* The addenda type code. */
    const struct moov_field *fields;
    bool is_list;
    const char *category; /* Of an entry with this addenda record; NULL: "Forward". */
    const char *reasons;  /* The only return or change codes that have this layout; NULL: all others. */
};
/* In the order of the records in a file. */
extern const struct moov_addenda moov_addenda[];

/* Return the layout of this addenda record, or NULL if its type code is unknown. */
const struct moov_addenda *moov_addenda_of(const uint8_t *record);

#endif
