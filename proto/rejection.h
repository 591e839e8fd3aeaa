/* Why a payment is rejected: a code and a field for programs, and a message for people. Nothing decides by the message.
 *
 *   struct rejection r;
 *   rejection_init(&r);
 *   rejection_add(&r, FIELD_NAME, "name is missing");    by each check that fails
 *   if (r.code != REJECT_NONE) ...
 *
 * The first error is the reason. Later ones follow in more, at most one for each field. */
#ifndef PROTO_REJECTION_H
#define PROTO_REJECTION_H

#include "proto/base/check.h"
#include "proto/base/limits.h"
#include "proto/transfer.h"

/* Numbers are sent: append only. */
enum reject_code {
    REJECT_NONE,
    REJECT_RULE,    /* The payment breaks a rule. It may be corrected and sent again under the same id. */
    REJECT_ID_USED, /* Its id belongs to a payment with other content. */
    REJECT_TOO_OLD, /* Its id was accepted and then removed after its retention. It must not get another id. */
    REJECT_CODES
};

/* Return "conflict" for REJECT_ID_USED, "tooold" for REJECT_TOO_OLD, and "rejected" for any other number. These are
 * also the codes of HTTP problems. */
const char *reject_code_name(enum reject_code code);

struct rejection {
    enum reject_code code;     /* REJECT_NONE: no error so far, and field and text are undefined. */
    enum transfer_field field; /* Of the first error. FIELD_NONE: it is about no single field. */
    char text[REJECTION_TEXT_SIZE];
    uint64_t bad_fields; /* A bit for each field with an error. */
    size_t more_size;
    uint8_t more[REJECTION_MORE_SIZE_MAX]; /* See rejection_next(). */
};

/* Leaves the buffers as they are: this runs for each payment. */
static inline void rejection_init(struct rejection *r)
{
    r->code = REJECT_NONE;
    r->bad_fields = 0;
    r->more_size = 0;
}

/* Add an error with the code REJECT_RULE, unless the field has one already or more is full. The message starts with the
 * field's name, because that is how 0.2.0 clients find the field. Return false, so that a check can return the call. */
bool PRINTF_LIKE(3, 4) rejection_add(struct rejection *r, enum transfer_field field, const char *fmt, ...);

static inline bool rejection_has(const struct rejection *r, enum transfer_field field)
{
    return (r->bad_fields >> field & 1) != 0;
}

/* Return the errors after the first one. The span points into r. */
static inline struct span rejection_more(const struct rejection *r)
{
    return span_of(r->more, r->more_size);
}

/* Return SG_OK if r has no error. Otherwise copy its first message to why and return SG_INVALID. */
MUST_USE enum sg_err rejection_why(const struct rejection *r, char *why, size_t why_size);

/* Take the next error off the front of more, where each is a byte with the field's number, the message and a zero byte.
 * *message points into more. Return false at the end, or if the rest is malformed. */
bool rejection_next(struct span *more, enum transfer_field *field, struct span *message);

#endif
