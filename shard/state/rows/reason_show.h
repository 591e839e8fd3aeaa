/* Today's wording of the reasons that apply stores in rows and events.
 *
 * Replicas of two releases must store the same bytes, so apply keeps the wording of format versions 1 and 2.
 * stored_reasons.def has the wording that people read instead. */
#ifndef SHARD_STATE_ROWS_REASON_SHOW_H
#define SHARD_STATE_ROWS_REASON_SHOW_H

#include "proto/base/arena.h"
#include "shard/state/rows/sentence.h"

/* Append today's wording of a stored reason to out. Any other text, such as an operator's, is appended as it is. */
void reason_show(struct span stored, struct bytes *out);

/* Return the same as a string in the arena. */
const char *reason_shown(struct span stored, struct arena *a);

/* Fill the template as sentence_fill() does, with the field "reason" in today's wording. */
void reason_fill(const char *template, const struct sentence_values *v, struct bytes *out);

#endif
