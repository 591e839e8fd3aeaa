#include "supervisor/base/drill_note.h"

#define PREFIX "drill: "

void drill_note_begin(struct bytes *text)
{
    bytes_append_span(text, span_str(PREFIX));
}

struct span drill_note_name(struct span text)
{
    const size_t from = sizeof PREFIX - 1;
    size_t end = from;
    if (text.n < from || !span_is(span_of(text.p, from), PREFIX)) {
        return SPAN_NONE;
    }
    while (end < text.n && text.p[end] != ' ' && text.p[end] != ':') {
        end++;
    }
    return span_of(text.p + from, end - from);
}
