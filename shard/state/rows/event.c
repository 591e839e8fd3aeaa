#include "shard/state/rows/event.h"

#include <string.h>

#define EVENT(id, kind, description, sentence) {kind, sentence},
static const struct {
    const char *kind;
    const char *sentence;
} sentences[EVENT_KINDS] = {
#include "shard/state/rows/events.def"
};
#undef EVENT

const char *event_kind(size_t i)
{
    return i < sizeof sentences / sizeof sentences[0] ? sentences[i].kind : NULL;
}

bool event_is_kind(struct span word)
{
    const char *name;
    for (size_t i = 0; (name = event_kind(i)) != NULL; i++) {
        if (word.n <= strlen(name) && memcmp(word.p, name, word.n) == 0 &&
            (name[word.n] == '\0' || name[word.n] == '.')) {
            return word.n > 0;
        }
    }
    return false;
}

static const struct event_field *field_of(const struct event_row *e, const char *name, size_t size)
{
    for (size_t i = 0; i < e->fields_count; i++) {
        if (span_eq(e->fields[i].name, span_of(name, size))) {
            return &e->fields[i];
        }
    }
    return NULL;
}

static void put_field(const struct event_row *e, const char *name, size_t size, struct bytes *out)
{
    char form = size > 0 ? name[size - 1] : '\0';
    bool is_number = form == '#' || form == '$';
    const struct event_field *f = field_of(e, name, is_number ? size - 1 : size);
    uint64_t number = f != NULL ? f->number : 0;
    if (form == '#') {
        bytes_printf(out, "%llu", (unsigned long long)number);
    } else if (form == '$') {
        bytes_printf(out, "%llu.%02llu", (unsigned long long)(number / 100),
                     (unsigned long long)(number % 100));
    } else if (f != NULL) {
        bytes_append_span(out, f->text);
    }
}

/* s to end, in which no group stands inside another. */
static void put_sentence(const struct event_row *e, const char *s, const char *end, struct bytes *out)
{
    while (s < end) {
        if (*s == '{') {
            const char *close = strchr(s, '}');
            put_field(e, s + 1, (size_t)(close - s - 1), out);
            s = close + 1;
        } else if (*s == '[') {
            const char *mark = strchr(s, '?');
            const char *close = strchr(s, ']');
            const struct event_field *f = field_of(e, s + 1, (size_t)(mark - s - 1));
            if (f != NULL && (f->number != 0 || f->text.n > 0)) {
                put_sentence(e, mark + 1, close, out);
            }
            s = close + 1;
        } else {
            bytes_append(out, s++, 1);
        }
    }
}

static void put_fields(const struct event_row *e, struct bytes *out)
{
    for (size_t i = 0; i < e->fields_count; i++) {
        const struct event_field *f = &e->fields[i];
        bytes_append(out, " ", i > 0 ? 1 : 0);
        bytes_append_span(out, f->name);
        bytes_append(out, "=", 1);
        if (f->text.n > 0) {
            bytes_append_span(out, f->text);
        } else {
            bytes_printf(out, "%llu", (unsigned long long)f->number);
        }
    }
}

void event_sentence(const struct event_row *e, struct bytes *out)
{
    if (e->text.n > 0 || e->fields_count == 0) {
        bytes_append_span(out, e->text);
        return;
    }
    for (size_t i = 0; i < sizeof(sentences) / sizeof(sentences[0]); i++) {
        if (span_is(e->kind, sentences[i].kind)) {
            const char *s = sentences[i].sentence;
            put_sentence(e, s, s + strlen(s), out);
            return;
        }
    }
    put_fields(e, out);
}
