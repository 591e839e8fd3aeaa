/* Holds: what a person keeps from the bank for a while, the whole shard, the files of one window, or one file.
 * (Holds of single payments: cancel.c.)
 *
 * Windows close and files are sealed as ever while one stands, so that who is in and what it is dated by
 * do not depend on it.
 *
 * A held window's files are sealed on hold. A held shard's are not, and nothing new is begun with them, or with a held file:
 * CLAIM, STAGED and PUSHING are refused. What can reach the bank is a file's token, and there is none before
 * STAGED (of class direct: PUSHING) is applied: a copy that lies in staging then is garbage that nobody moves, and
 * the next claim has a name of its own. Once there is one, any leader of old may move it at any moment, and
 * no word of ours takes that back; so the protocol goes on with such a file to its end, and its state says what
 * the bank has. Of class hold the push alone moves it, and only its PUSHING allows that: it waits, staged. */
#ifndef SHARD_STATE_HOLDS_HOLD_H
#define SHARD_STATE_HOLDS_HOLD_H

#include "shard/state/rows/effect.h"

/* A window closes: is it on hold from the beginning, by a person's word? */
MUST_USE enum sg_err hold_close(struct apply *a, struct window_row *w);
/* It never closes: holds that waited for it wait for whichever closes next. */
MUST_USE enum sg_err hold_missed(struct apply *a, const struct window_id *id);
/* These settings come into force: what waited for a window that they don't have waits for whichever closes next. */
MUST_USE enum sg_err hold_settings(struct apply *a, const struct settings *s);
/* May it be closed by hand? Not when it would send the payments of another one that is to be held: then the command
 * is refused, and *refused. */
MUST_USE enum sg_err hold_refuse_close(struct apply *a, const struct window_id *id, bool *refused);
/* May this file go on towards the bank (CLAIM, STAGED, PUSHING)? If not, the command is refused, and *held. */
MUST_USE enum sg_err hold_refuse(struct apply *a, const struct file_row *f, const char *what, bool *held);
/* The file is at the bank, or never will be: its hold goes. */
MUST_USE enum sg_err hold_file_ended(struct apply *a, const struct file_row *f);

/* Is the command what somebody proposed before this log index, at which what it lets go was held? Nobody has
 * approved that, and it is refused. */
bool hold_is_unseen(const struct apply *a, uint64_t index);
enum sg_err hold_refuse_unseen(struct apply *a);

/* --- For release.c --- */

/* Are both about the same of the shard: all of it, one stream, or one file? */
bool hold_has_same_way(const struct hold_row *a, const struct hold_row *b);
/* Has a window closed that this hold waited for? */
bool hold_has_met(const struct hold_row *h);
/* "091000019", "091000019 stream test": of events about a hold of the shard; in the arena. */
const char *hold_subject(struct apply *a, const struct hold_row *h);
/* The event that says that h stands. */
MUST_USE enum sg_err hold_tell(struct apply *a, const struct hold_row *h, const char *subject);

#endif
