/* Sentence templates: fill one with fields, or recover the fields from a text that was made with one.
 *
 *   {name}       a text                          {name#}  a number
 *   {name.}      cents as "1250.00"              {name$}  cents as "$1,250.00"
 *   {name@}      an RFC 3339 time, in the zone   {name^}  the title of a return or change code
 *   {name|file}  a count: "1 file", "2 files"; {name|entry|entries} gives the plural
 *   [name?...]   appears if the field is neither empty nor zero; groups do not nest */
#ifndef SHARD_STATE_ROWS_SENTENCE_H
#define SHARD_STATE_ROWS_SENTENCE_H

#include "proto/rows.h"
#include "shard/ach/calendar/zone.h"

struct sentence_values {
    struct event_field fields[EVENT_FIELDS_MAX];
    size_t count;
    const struct zone *zone; /* For times; NULL means UTC. */
    int64_t now_ms;          /* A time on another day than this gets its date. */
};

/* Return the field with this name, or NULL. */
const struct event_field *sentence_field(const struct sentence_values *v, struct span name);

/* Append the filled template to out. A missing field is empty or zero. */
void sentence_fill(const char *template, const struct sentence_values *v, struct bytes *out);

/* Return true if the template can produce the whole text, and set v's fields, which then point into both.
 * The template may have only texts, numbers, {name.} and groups. Each text is as short as possible. */
bool sentence_match(const char *template, struct span text, struct sentence_values *v);

#endif
