#include "shard/ach/rules/stream.h"

#include "shard/ach/calendar/effective.h"
#include "shard/ach/import/intake.h"

static bool is_among(const struct span *names, size_t count, struct span name)
{
    for (size_t i = 0; i < count; i++) {
        if (span_eq(names[i], name)) {
            return true;
        }
    }
    return false;
}

const struct stream_settings *stream_find(const struct shard_settings *s, struct span name)
{
    for (size_t i = 0; i < s->streams_count; i++) {
        if (span_eq(s->streams[i].name, name)) {
            return &s->streams[i];
        }
    }
    return NULL;
}

static bool takes(const struct settings *s, const struct stream_settings *stream, const struct transfer *t)
{
    bool is_same_day = effective_wants_same_day(s, t);
    return (stream->originators_count == 0 ||
            is_among(stream->originators, stream->originators_count, t->originator)) &&
           (stream->same_day == STREAM_ANY_DAY || (stream->same_day == STREAM_SAME_DAY) == is_same_day) &&
           (stream->side == SIDE_NONE || stream->side == t->side) &&
           (stream->secs == 0 || t->dishonors != 0 || (stream->secs & 1u << t->sec) != 0);
}

const struct stream_settings *stream_of(const struct settings *s, struct span accepted,
                                        const struct transfer *t)
{
    const struct stream_settings *stream = accepted.n > 0 ? stream_find(&s->shard, accepted) : NULL;
    for (size_t i = 0; stream == NULL && i < s->shard.streams_count; i++) {
        stream = takes(s, &s->shard.streams[i], t) ? &s->shard.streams[i] : NULL;
    }
    return stream;
}

bool stream_has_window(const struct shard_settings *s, const struct stream_settings *stream,
                       struct span window)
{
    if (stream == NULL || stream->windows_count == 0 ||
        is_among(stream->windows, stream->windows_count, window)) {
        return true;
    }
    for (size_t i = 0; i < s->windows_count; i++) {
        if (span_eq(s->windows[i].name, window)) {
            return false;
        }
    }
    return true;
}

static struct endpoint_settings endpoint_of(const struct settings *s, struct span name)
{
    for (size_t i = 0; i < s->stream_endpoints_count; i++) {
        if (span_eq(s->stream_endpoints[i].name, name)) {
            return s->stream_endpoints[i];
        }
    }
    return s->endpoint;
}

bool stream_take(struct settings *s, struct span name)
{
    const struct stream_settings *stream = stream_find(&s->shard, name);
    if (stream == NULL) {
        return name.n == 0 && s->shard.streams_count == 0;
    }
    s->stream = stream->name;
    s->shard.stream_originator = stream->originators_count == 1 ? stream->originators[0] : SPAN_NONE;
    s->shard.origin = stream->origin.n > 0 ? stream->origin : s->shard.origin;
    s->shard.file_name = stream->file_name.n > 0 ? stream->file_name : s->shard.file_name;
    if (stream->endpoint.n > 0) {
        s->endpoint = endpoint_of(s, stream->endpoint);
        s->shard.endpoint = stream->endpoint;
    }
    if (stream->stays) {
        s->endpoint = (struct endpoint_settings){.name = s->shard.endpoint};
    }
    return true;
}

struct span stream_lot(const struct settings *s, const struct transfer *t)
{
    const struct stream_settings *stream = stream_find(&s->shard, s->stream);
    if (t->trace_sequence == 0 && (stream == NULL || !stream->apart)) {
        return SPAN_NONE;
    }
    return ach_intake_is_payment(t->id) ? transfer_file_prefix(t) : t->originator;
}

size_t stream_endpoints(const struct shard_settings *s, struct span out[STREAMS_MAX])
{
    size_t count = 0;
    for (size_t i = 0; i < s->streams_count; i++) {
        struct span name = s->streams[i].endpoint;
        if (name.n > 0 && !span_eq(name, s->endpoint) && !is_among(out, count, name)) {
            out[count++] = name;
        }
    }
    return count;
}
