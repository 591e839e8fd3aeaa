/* The members of a JSON object as nearly every program writes them: texts of printable ASCII without escapes, whole
 * numbers, true, false and null. It takes a fifth of the library's time (scripts/bench web). What is written otherwise, or
 * is wrong, is left to the library, which also says what is wrong.
 *
 *   struct json_plain p = {.rest = object};
 *   while (json_plain_next(&p, &member)) ...
 *   if (!p.is_whole) it is for the library */
#ifndef SUPERVISOR_INPUT_JSON_PLAIN_H
#define SUPERVISOR_INPUT_JSON_PLAIN_H

#include "proto/base/bytes.h"

struct json_t;

enum json_kind { JSON_KIND_TEXT, JSON_KIND_WHOLE, JSON_KIND_FLAG, JSON_KIND_NULL, JSON_KIND_OTHER };

struct json_member {
    struct span key;
    enum json_kind kind;
    struct span text; /* In the object's own bytes. */
    int64_t whole;
    bool flag;
    const struct json_t *value; /* The library's; NULL: of json_plain_next(). */
};

struct json_plain {
    struct span rest;
    bool is_begun;
    bool is_whole; /* The object has ended, and nothing stands behind it. */
};

/* false: no member follows, or none that is as said above. Members may come twice. */
bool json_plain_next(struct json_plain *p, struct json_member *out);

#endif
