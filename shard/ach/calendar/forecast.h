/* With which window a transfer goes, and its effective date there, if nothing changes: the
 * rules of closing and sealing, asked beforehand. */
#ifndef SHARD_ACH_CALENDAR_FORECAST_H
#define SHARD_ACH_CALENDAR_FORECAST_H

#include "shard/ach/calendar/effective.h"
#include "shard/ach/calendar/window.h"

struct forecast {
    struct window_time window;
    struct effective effective;
};

/* Of the windows that close at from_ms or later. SG_NOTFOUND: none of them takes it
 * (window_next()); out is undefined. */
MUST_USE enum sg_err forecast_transfer(const struct settings *s, const struct zone *zone,
                                       const struct transfer *t, int64_t from_ms, struct forecast *out);

/* Forecast a payment whose stream is already decided. stream is NULL if the shard has none. */
MUST_USE enum sg_err forecast_in_stream(const struct settings *s, const struct zone *zone,
                                        const struct transfer *t, const struct stream_settings *stream,
                                        int64_t from_ms, struct forecast *out);

#endif
