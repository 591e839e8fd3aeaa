/* The rows of transfer.def at run time, for code that treats all fields of a payment alike: JSON, schemas, metrics and
 * the reference page. Everything here is constant or pure, and may be used from any thread. */
#ifndef PROTO_TRANSFER_FIELD_H
#define PROTO_TRANSFER_FIELD_H

#include "proto/transfer.h"

/* The type of a field, and its form in JSON. */
enum field_type {
    FIELD_TYPE_TEXT,         /* A string of at most max printable ASCII characters. */
    FIELD_TYPE_TEXTS,        /* An array of at most TRANSFER_ADDENDA_MAX such strings. */
    FIELD_TYPE_JSON,         /* Any value whose compact form has at most max bytes. */
    FIELD_TYPE_ABA,          /* A string of nine digits. */
    FIELD_TYPE_DAY,          /* A string, YYYY-MM-DD. */
    FIELD_TYPE_CENTS,        /* An integer from 0 to max. */
    FIELD_TYPE_FLAG,         /* true or false. */
    FIELD_TYPE_SEC,          /* One of the strings of transfer_field_choice(). */
    FIELD_TYPE_SIDE,         /* One of the strings of transfer_field_choice(). */
    FIELD_TYPE_ACCOUNT_TYPE, /* One of the strings of transfer_field_choice(). */
    FIELD_TYPE_PAYMENT_TYPE, /* One of the strings of transfer_field_choice(). */
    FIELD_TYPE_BYTES,        /* At most max bytes. No input field has this type. */
    FIELD_TYPE_U32,          /* No input field has this type. */
    FIELD_TYPE_U64           /* No input field has this type. */
};

enum field_flag {
    /* A payment must have the field. A payment that names an original (transfer_original()) needs only id and
     * routing_number, and the request may supply those two (Idempotency-Key, --shard). Answers always show the field. */
    FIELD_REQUIRED = 1,
    FIELD_INHERITED =
        2, /* A payment that names an original and leaves the field out gets the original's value. */
    FIELD_FIXED =
        4, /* Such a payment may not have another value than the original, unless it is a correction. */
    FIELD_KEPT = 8,      /* A correction may not have another value than the original. */
    FIELD_ENCRYPTED = 16 /* The field is stored only in cipher when the shard has a key. */
};

struct transfer_field_info {
    enum transfer_field field;
    const char *name; /* The JSON key. */
    size_t name_size;
    enum field_type type;
    uint64_t max;   /* See enum field_type. */
    unsigned flags; /* Bits of enum field_flag. */
    bool is_input;  /* Clients may set it. Only these fields belong in a schema. */
    const char *
        example; /* JSON text; NULL unless is_input. The examples of the required fields make a valid payment. */
    const char *doc;     /* One sentence of plain text. */
    size_t offset, size; /* Of the member in struct transfer. */
};

/* All fields, in the order of their numbers. */
extern const struct transfer_field_info transfer_fields[];
extern const size_t transfer_fields_count;

/* Return the input field with this JSON key, or NULL. */
const struct transfer_field_info *transfer_field_find(struct span name);
/* Return the field's JSON key, or NULL if it is FIELD_NONE, unknown or not an input field. */
const char *transfer_field_name(enum transfer_field field);
/* Return the lowest level (proto/level.h) whose encoding has the field. */
uint32_t transfer_field_level(enum transfer_field field);
/* Return the i-th value, from 0, that input may have for the field. Return NULL after the last one, and for a field
 * whose type has no list of values. */
const char *transfer_field_choice(const struct transfer_field_info *f, size_t i);

/* Return the address of the field's member in t. */
static inline void *transfer_field_at(const struct transfer_field_info *f, struct transfer *t)
{
    return (char *)t + f->offset;
}

static inline const void *transfer_field_in(const struct transfer_field_info *f, const struct transfer *t)
{
    return (const char *)t + f->offset;
}

/* Return false if t leaves the field out: it is empty, zero, false or DAY_NONE. */
bool transfer_field_is_set(const struct transfer_field_info *f, const struct transfer *t);
/* Return true if a and b have the same value. The type must not be FIELD_TYPE_TEXTS. */
bool transfer_field_equals(const struct transfer_field_info *f, const struct transfer *a,
                           const struct transfer *b);

#endif
