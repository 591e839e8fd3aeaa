#include "shard/state/rows/event.h"

#include <string.h>

#include "shard/state/rows/reason_show.h"

#define EVENT(id, kind, description, sentence) {kind, sentence},
static const struct {
    const char *kind;
    const char *sentence;
} sentences[EVENT_KINDS] = {
#include "shard/state/rows/events.def"
};
#undef EVENT

#define STORED_EVENT(id, sentence) [EVENT_##id] = (sentence),
static const char *const stored_sentences[EVENT_KINDS] = {
#include "shard/state/rows/stored_events.def"
};
#undef STORED_EVENT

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

/* Return EVENT_KINDS if this program does not know the kind. */
static size_t id_of(const struct event_row *e)
{
    size_t id = 0;
    while (id < EVENT_KINDS && !span_is(e->kind, sentences[id].kind)) {
        id++;
    }
    return id;
}

static struct sentence_values values_of(const struct event_row *e, const struct zone *zone)
{
    struct sentence_values v = {.zone = zone, .now_ms = e->time_ms};
    for (; v.count < e->fields_count && v.count < EVENT_FIELDS_MAX; v.count++) {
        v.fields[v.count] = e->fields[v.count];
    }
    return v;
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

static bool has_own_text(const struct event_row *e)
{
    return e->text.n > 0 || e->fields_count == 0;
}

void event_stored_sentence(const struct event_row *e, struct bytes *out)
{
    size_t id = id_of(e);
    const struct sentence_values v = values_of(e, NULL);
    if (has_own_text(e)) {
        bytes_append_span(out, e->text);
    } else if (id == EVENT_KINDS) {
        put_fields(e, out);
    } else {
        sentence_fill(stored_sentences[id] != NULL ? stored_sentences[id] : sentences[id].sentence, &v, out);
    }
}

void event_show(const struct event_row *e, const struct zone *zone, struct bytes *out)
{
    size_t id = id_of(e);
    struct sentence_values v = values_of(e, zone);
    bool has_values = id < EVENT_KINDS &&
                      (!has_own_text(e) ||
                       (stored_sentences[id] != NULL && sentence_match(stored_sentences[id], e->text, &v)));
    if (has_values) {
        reason_fill(sentences[id].sentence, &v, out);
    } else {
        event_stored_sentence(e, out);
    }
}
