#include "shard/ach/calendar/forecast.h"

#include "shard/ach/rules/stream.h"

enum sg_err forecast_transfer(const struct settings *s, const struct zone *zone, const struct transfer *t,
                              int64_t from_ms, struct forecast *out)
{
    return forecast_in_stream(s, zone, t, stream_of(s, SPAN_NONE, t), from_ms, out);
}

enum sg_err forecast_in_stream(const struct settings *s, const struct zone *zone, const struct transfer *t,
                               const struct stream_settings *stream, int64_t from_ms, struct forecast *out)
{
    struct day today = zone_local(zone, from_ms).day;
    struct day first = effective_first_day(s, t, today);
    int64_t first_ms = first.n > today.n ? zone_unix_ms(zone, first, 0) : from_ms;
    enum sg_err err = window_next_of(s, stream, zone, first_ms, &out->window);
    if (err != SG_OK) {
        return err;
    }
    /* As sealing_run() has it, which begins at once, and still behind the close: at the deadline is too late. */
    struct processing p = {.day = zone_local(zone, out->window.close_ms).day};
    p.same_day_over = out->window.close_ms >= window_same_day_until_ms(&s->shard, zone, p.day);
    return effective_entry_date(s, t, p, &out->effective) ? SG_OK : SG_NOTFOUND;
}
