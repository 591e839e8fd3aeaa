/* What a leader adds to reversals before they are proposed. Private to shard/. */
#ifndef SHARD_DUTIES_REVERSAL_H
#define SHARD_DUTIES_REVERSAL_H

#include "shard/duties/duty.h"
#include "shard/duties/windows.h"

/* A reversal names its original, which has the rest; any other transfer stays as it is. What is
 * new lies in the arena. An error is added to out, too. */
MUST_USE enum sg_err reversal_complete(struct duty_env *e, struct transfer *t, struct arena *a,
                                       struct rejection *out);

/* command.submit.leaves_day of these: of the first window that is still open for them, and has their stream; where they
 * are of several the latest. 0: the day is not known, for want of the time zone or of a clock that shows a possible year. */
uint32_t reversal_leaves_day(const struct windows *w, const struct transfer *transfers, size_t count);

/* For a forecast: give a reversal its earliest date, and set *stream as reversal_stream() does. SG_CORRUPT, SG_IO. */
MUST_USE enum sg_err reversal_follow(struct duty_env *e, struct transfer *t, struct arena *a,
                                     struct span *stream);

#endif
