/* Completes the commands that a message suggests. The state machine writes them with placeholders, because it does not
 * know how a shell reads a payment's ID. */
#ifndef SUPERVISOR_BASE_ADVICE_H
#define SUPERVISOR_BASE_ADVICE_H

#include "proto/base/arena.h"
#include "proto/base/units.h"

/* What a message is about. A member that is empty or 0 leaves its placeholder as it is. */
struct advice_subject {
    struct aba shard; /* For ABA, and for --shard behind a command that got an ID or a FILE. */
    struct span id;   /* For ID. */
    struct span file; /* For FILE in a 'files' command. */
    uint64_t item;    /* For N in a 'returns' command. */
};

/* Return text with the placeholders of each 'shardgate ...' in it replaced. The result is text itself if it suggests no
 * command, and otherwise lives in the arena. */
struct span advice_complete(struct span text, const struct advice_subject *s, struct arena *a);

#endif
