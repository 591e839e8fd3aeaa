/* Events: what happened, as kind and fields, and the sentence that people read.
 *
 * From level LEVEL_EVENT_FIELDS on a row holds the fields, and the sentence is made when it
 * is shown; so the words may change and the rows don't. Rows of level 1 hold a sentence whose
 * wording is frozen. Its fields are recovered from it when it is shown. */
#ifndef SHARD_STATE_ROWS_EVENT_H
#define SHARD_STATE_ROWS_EVENT_H

#include "proto/rows.h"
#include "shard/ach/calendar/zone.h"

/* A text is printed as it is, a number in digits or, by the kind's sentence, as cents. */
static inline struct event_field event_span(const char *name, struct span text)
{
    return (struct event_field){.name = span_str(name), .text = text};
}
static inline struct event_field event_text(const char *name, const char *text)
{
    return event_span(name, span_str(text));
}
static inline struct event_field event_number(const char *name, uint64_t number)
{
    return (struct event_field){.name = span_str(name), .number = number};
}
static inline struct event_field event_cents(const char *name, struct cents n)
{
    return event_number(name, (uint64_t)n.n);
}

/* Both arguments of a list of fields. */
#define EVENT_FIELDS(...)                      \
    (const struct event_field[]){__VA_ARGS__}, \
        sizeof((const struct event_field[]){__VA_ARGS__}) / sizeof(struct event_field)

#define EVENT(id, kind, description, sentence) EVENT_##id,
enum event_id {
#include "shard/state/rows/events.def"
    EVENT_KINDS
};
#undef EVENT

/* The kinds that this program knows, by a number from 0; NULL: there are no more. */
const char *event_kind(size_t i);
/* Is it one of these, as "file.hold", or a family of them, as "file"? */
bool event_is_kind(struct span word);

/* Append the sentence that people read, with times in the zone (NULL means UTC). An event of a kind that this
 * program does not know is shown as its own sentence or its fields. */
void event_show(const struct event_row *e, const struct zone *zone, struct bytes *out);

/* Append the sentence that format version 1 stores for the event. */
void event_stored_sentence(const struct event_row *e, struct bytes *out);

#endif
