/* Which pending transfers belong to a closed window.
 *
 * A member is a transfer accepted before the window closed that may go out on
 * the window's processing day and that fits the settings of the window. One
 * that does not stays pending: it waits for a later window, for its originator to
 * come back into the settings, or for a cancel. So who is a member is decided by
 * the close, whenever its file is made; which date it has there, by the sealing.
 *
 * So it is with a transfer that was held. Its number tells when it was accepted, and not when
 * it was let go: by that alone, one that is let go while the files of a closed window are made would
 * be in them or not, as its leader has come past its number or not, and WINDOW_DONE would refuse
 * or forget it. The log decides that, too: a window takes it only if it closed behind the release. Until
 * then it stays pending, and the next close has it. And what a closed window has can't be held any more,
 * as it can't be cancelled: SEAL finds all members that there were at the close. */
#ifndef SHARD_STATE_FILES_MEMBER_H
#define SHARD_STATE_FILES_MEMBER_H

#include "shard/ach/calendar/effective.h"
#include "shard/state/state.h"

/* When a file of the window is made, by what its SEAL says and the SEAL's level. */
struct processing member_processing(const struct window_row *w, const struct command_seal *seal,
                                    uint32_t level);

/* Where the shard's own trace sequence begins, and begins again. */
static inline uint32_t member_trace_floor(const struct shard_settings *s)
{
    return s->keep_traces ? TRACE_KEPT_MAX + 1 : 1;
}

/* The sequence part of the trace number of the member at this place. */
static inline uint32_t member_trace(const struct command_seal *seal, size_t place, const struct transfer *t)
{
    return seal->trace_last != 0 ? t->trace_sequence : seal->trace_start + (uint32_t)place;
}

/* Judge one transfer (a row in state PENDING) for a file that is made then; NULL:
 * only whether it is a member. With the settings of one stream's file (stream_take()) members are those that may
 * be in it; with others, those of every stream of the window. true: out is filled, its transfer in the arena. The
 * error is SG_CORRUPT (the row's transfer). */
MUST_USE enum sg_err member_judge(struct rows *r, const struct window_row *w, const struct settings *settings,
                                  const struct processing *p, const struct transfer_row *row, struct arena *a,
                                  struct member *out, bool *is_member);

/* Is any of the first visits_max pending transfers a member of the window? */
MUST_USE enum sg_err member_any(struct rows *r, const struct window_row *w, const struct settings *settings,
                                size_t visits_max, bool *any);

#endif
