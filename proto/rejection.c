#include "proto/rejection.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

CHECK_STATIC(FIELD_END <= 64, "bad_fields has a bit for each");

const char *reject_code_name(enum reject_code code)
{
    return code == REJECT_ID_USED ? "conflict" : code == REJECT_TOO_OLD ? "tooold" : "rejected";
}

bool rejection_add(struct rejection *r, enum transfer_field field, const char *fmt, ...)
{
    char text[REJECTION_TEXT_SIZE];
    va_list args;

    if (field != FIELD_NONE && rejection_has(r, field)) {
        return false;
    }
    r->bad_fields |= UINT64_C(1) << field;
    va_start(args, fmt);
    (void)vsnprintf(text, sizeof text, fmt, args);
    va_end(args);
    size_t size = strlen(text) + 1;
    if (r->code == REJECT_NONE) {
        r->code = REJECT_RULE;
        r->field = field;
        memcpy(r->text, text, size);
    } else if (r->more_size + 1 + size <= sizeof r->more) {
        r->more[r->more_size] = (uint8_t)field;
        memcpy(r->more + r->more_size + 1, text, size);
        r->more_size += 1 + size;
    }
    return false;
}

enum sg_err rejection_why(const struct rejection *r, char *why, size_t why_size)
{
    if (r->code == REJECT_NONE) {
        return SG_OK;
    }
    (void)snprintf(why, why_size, "%s", r->text);
    return SG_INVALID;
}

bool rejection_next(struct span *more, enum transfer_field *field, struct span *message)
{
    const uint8_t *end = more->n < 2 ? NULL : memchr(more->p + 1, 0, more->n - 1);
    if (end == NULL) {
        return false;
    }
    *field = (enum transfer_field)more->p[0];
    *message = span_of(more->p + 1, (size_t)(end - more->p) - 1);
    *more = span_of(end + 1, more->n - message->n - 2);
    return true;
}
