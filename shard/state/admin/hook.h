/* Receivers of events: how far each of them is, in the rows, so that whoever leads goes on where the one before
 * ended. The duty (shard/duties/hooks.h) sends; here stands what is sent no more.
 *
 * A receiver hears of what happens from the settings on that name it, and is forgotten with those that don't. Its
 * cursor moves when it has taken events, when they are given up, and when a person resets it. */
#ifndef SHARD_STATE_ADMIN_HOOK_H
#define SHARD_STATE_ADMIN_HOOK_H

#include "shard/state/rows/effect.h"

/* These settings come into force. Before their event, which is the first that new receivers are sent. */
MUST_USE enum sg_err hook_settings_follow(struct apply *a, const struct settings *s);

#endif
