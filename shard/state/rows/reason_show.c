#include "shard/state/rows/reason_show.h"

#define STORED_REASON(stored, shown) {stored, shown},
static const struct {
    const char *stored, *shown;
} reasons[] = {
#include "shard/state/rows/stored_reasons.def"
};
#undef STORED_REASON

void reason_fill(const char *template, const struct sentence_values *v, struct bytes *out)
{
    struct sentence_values shown = *v;
    struct bytes text = BYTES_NONE;
    const struct event_field *reason = sentence_field(v, span_str("reason"));
    if (reason != NULL && reason->text.n > 0) {
        reason_show(reason->text, &text);
        shown.fields[reason - v->fields].text = span_bytes(&text);
    }
    sentence_fill(template, &shown, out);
    bytes_release(&text);
}

/* A reason inside a reason is shorter than that, so the recursion ends. */
void reason_show(struct span stored, struct bytes *out)
{
    struct sentence_values v = {.count = 0};
    for (size_t i = 0; stored.n > 0 && i < sizeof reasons / sizeof reasons[0]; i++) {
        if (sentence_match(reasons[i].stored, stored, &v)) {
            reason_fill(reasons[i].shown, &v, out);
            return;
        }
    }
    for (enum item_fault f = ITEM_FAULT_UNREADABLE; f < ITEM_FAULTS; f++) {
        if (span_is(stored, item_fault_text(f))) {
            bytes_append_span(out, span_str(item_fault_plain_text(f)));
            return;
        }
    }
    bytes_append_span(out, stored);
}

const char *reason_shown(struct span stored, struct arena *a)
{
    struct bytes text = BYTES_NONE;
    reason_show(stored, &text);
    const char *out = arena_cstr(a, span_bytes(&text));
    bytes_release(&text);
    return out;
}
