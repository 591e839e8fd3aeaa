/* Holds of a shard with several streams (hold.h). For hold.c only.
 *
 * One of the shard may be about some streams alone: nothing goes their way to the bank. One that waits for a window
 * which never closes goes on waiting for its payments: with streams they are in whichever windows have those next, and
 * these may be several. */
#ifndef SHARD_STATE_HOLDS_HOLD_STREAMS_H
#define SHARD_STATE_HOLDS_HOLD_STREAMS_H

#include "shard/state/rows/effect.h"

/* Is the shard's hold h about this file? */
bool hold_is_about(const struct hold_row *h, const struct file_row *f);

/* h waits for a window that never closes: it waits for those with its payments from now on, which go by the settings
 * `after` and went by `before`. What was of no stream, or of one that is gone, may be in any. */
void hold_follow(struct apply *a, const struct settings *before, const struct settings *after,
                 struct hold_row *h);

/* Does h, which waits for no window by name, wait for payments that this one has? Then h->streams are those that it still
 * waits for behind it; *is_over: none is left. */
bool hold_meets(struct apply *a, const struct settings *s, const struct window_id *id, struct hold_row *h,
                bool *is_over);

/* Would files of the one window have payments that the other one has as well? */
bool hold_windows_meet(const struct settings *s, const char *a, const char *b);

#endif
