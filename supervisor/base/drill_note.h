/* The stored form of a drill. A drill is an alert in its shard's events, and alerts store only a text. This is the one
 * place that knows how that text begins: "drill: " and the name of the drill. */
#ifndef SUPERVISOR_BASE_DRILL_NOTE_H
#define SUPERVISOR_BASE_DRILL_NOTE_H

#include "proto/base/bytes.h"

/* Begin the text of such an alert. The caller appends the drill's name, and then a space or a colon and any words. */
void drill_note_begin(struct bytes *text);
/* Return the name of the drill, which points into text. It is empty if the alert is not about a drill. */
struct span drill_note_name(struct span text);

#endif
