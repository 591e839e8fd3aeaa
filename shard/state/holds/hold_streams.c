#include "shard/state/holds/hold_streams.h"

#include "proto/base/fault.h"
#include "shard/ach/rules/stream.h"

static bool is_among(const struct hold_row *h, struct span stream)
{
    for (size_t i = 0; i < h->streams_count; i++) {
        if (span_eq(h->streams[i], stream)) {
            return true;
        }
    }
    return false;
}

bool hold_is_about(const struct hold_row *h, const struct file_row *f)
{
    if (h->file != 0) {
        return (h->file == f->seal.file || h->file == f->totals_of) && !FAULT_BUG("file-hold-overlooked");
    }
    return h->is_shard && (h->streams_count == 0 || is_among(h, f->seal.stream));
}

/* Whose payments it has waited for so far. */
static bool has_waited(const struct hold_row *h, const struct shard_settings *before,
                       const struct stream_settings *stream)
{
    return h->window[0] != '\0' ? stream_has_window(before, stream, span_str(h->window))
                                : h->streams_count == 0 || is_among(h, stream->name);
}

void hold_follow(struct apply *a, const struct settings *before, const struct settings *after,
                 struct hold_row *h)
{
    size_t count = after->shard.streams_count;
    size_t had = before->shard.streams_count;
    struct span *streams = arena_array(a->arena, count, sizeof *streams);
    size_t streams_count = 0;
    bool is_any = had == 0;
    for (size_t i = 0; i < had; i++) {
        const struct stream_settings *stream = &before->shard.streams[i];
        is_any = is_any ||
                 (has_waited(h, &before->shard, stream) && stream_find(&after->shard, stream->name) == NULL);
    }
    for (size_t i = 0; i < count; i++) {
        struct span name = after->shard.streams[i].name;
        const struct stream_settings *was = is_any ? NULL : stream_find(&before->shard, name);
        if (is_any || (was != NULL && has_waited(h, &before->shard, was))) {
            streams[streams_count++] = name;
        }
    }
    h->window[0] = '\0';
    h->streams = streams;
    h->streams_count = streams_count;
}

bool hold_meets(struct apply *a, const struct settings *s, const struct window_id *id, struct hold_row *h,
                bool *is_over)
{
    struct span *left = arena_array(a->arena, h->streams_count, sizeof *left);
    size_t left_count = 0;
    for (size_t i = 0; i < h->streams_count; i++) {
        const struct stream_settings *stream = stream_find(&s->shard, h->streams[i]);
        if (!stream_has_window(&s->shard, stream, span_str(id->name))) {
            left[left_count++] = h->streams[i];
        }
    }
    bool is_met = left_count < h->streams_count || h->streams_count == 0;
    h->streams = left;
    h->streams_count = left_count;
    *is_over = left_count == 0;
    return is_met;
}

bool hold_windows_meet(const struct settings *s, const char *a, const char *b)
{
    bool has_common = s->shard.streams_count == 0;
    for (size_t i = 0; i < s->shard.streams_count; i++) {
        const struct stream_settings *stream = &s->shard.streams[i];
        has_common = has_common || (stream_has_window(&s->shard, stream, span_str(a)) &&
                                    stream_has_window(&s->shard, stream, span_str(b)));
    }
    return has_common;
}
