#include "supervisor/config/calendar_yaml.h"

#include <stdlib.h>

#include "proto/settings/settings.h"

/* A closed day, from either list: each keeps days ascending, and none twice. */
static bool add_closed(struct yaml_reader *r, const char *key, size_t line, struct day day,
                       struct calendar_settings *out)
{
    size_t at = out->extra_count;
    char text[DAY_TEXT_SIZE];

    while (at > 0 && out->extra[at - 1].n > day.n) {
        at--;
    }
    if (at > 0 && out->extra[at - 1].n == day.n) {
        return yaml_fail(r, line, "%s: %s is listed twice", key, day_text(day, text));
    }
    if (out->extra_count == CALENDAR_EXTRA_MAX) {
        return yaml_fail(r, line, "%s: a calendar can have at most %d closed days", key, CALENDAR_EXTRA_MAX);
    }
    for (size_t i = out->extra_count++; i > at; i--) {
        out->extra[i] = out->extra[i - 1];
    }
    out->extra[at] = day;
    return true;
}

bool calendar_yaml_read_extra(const struct key_input *in)
{
    struct yaml_reader *r = in->r;
    struct calendar_settings *out = in->object;
    struct span *days = NULL;
    size_t count = 0;

    out->extra = arena_array(r->arena, CALENDAR_EXTRA_MAX, sizeof *out->extra);
    if (!yaml_texts(r, in->map, "extra", CALENDAR_EXTRA_MAX, 10, &days, &count)) {
        return false;
    }
    for (size_t i = 0; i < count; i++) {
        size_t line = in->node->line;
        struct day day;
        if (day_parse(days[i], &day) != SG_OK) {
            return yaml_fail(r, line,
                             "extra: expected dates as YYYY-MM-DD (the calendar's additional closed days)");
        }
        if (!add_closed(r, "extra", line, day, out)) {
            return false;
        }
    }
    return true;
}

/* {ND: "13:00", SD3: closed} of one day. */
static bool read_windows(struct yaml_reader *r, const struct yaml_pair *of, struct day day,
                         struct calendar_settings *out)
{
    const struct yaml_node *n = of->value;
    char name[WINDOW_NAME_SIZE_MAX + 1];

    if (n->kind != YAML_MAP || n->count == 0) {
        return yaml_fail(r, of->line,
                         "exceptions: expected closed, or windows with their times, such as {ND: \"13:00\"}");
    }
    for (size_t i = 0; i < n->count; i++) {
        const struct yaml_pair *w = &n->pairs[i];
        struct window_exception e = {.day = day, .window = w->key, .close_minute = -1};
        if (out->exceptions_count == CALENDAR_EXCEPTIONS_MAX) {
            return yaml_fail(r, w->line, "exceptions: a calendar can have at most %d window exceptions",
                             CALENDAR_EXCEPTIONS_MAX);
        }
        if (w->key.n == 0 || w->key.n > WINDOW_NAME_SIZE_MAX) {
            return yaml_fail(r, w->line, "exceptions: a window name must have 1 to %d characters",
                             WINDOW_NAME_SIZE_MAX);
        }
        if (w->value->kind != YAML_SCALAR ||
            (!span_is(w->value->text, "closed") && !yaml_clock_text(w->value->text, &e.close_minute))) {
            return yaml_fail(r, w->line,
                             "exceptions: %s: expected a local time as \"HH:MM\" (in quotes), or closed",
                             span_cstr(w->key, name, sizeof name));
        }
        out->exceptions[out->exceptions_count++] = e;
    }
    return true;
}

static int by_day_and_window(const void *a, const void *b)
{
    return window_exception_order(a, b);
}

bool calendar_yaml_read_exceptions(const struct key_input *in)
{
    struct yaml_reader *r = in->r;
    struct calendar_settings *out = in->object;
    const struct yaml_node *n = in->node;
    char name[WINDOW_NAME_SIZE_MAX + 1];
    char text[DAY_TEXT_SIZE];

    if (n->kind != YAML_MAP) {
        return yaml_fail(r, n->line,
                         "exceptions: expected a map from dates (YYYY-MM-DD) to the changes on each date");
    }
    out->exceptions = arena_array(r->arena, CALENDAR_EXCEPTIONS_MAX, sizeof *out->exceptions);
    for (size_t i = 0; i < n->count; i++) {
        const struct yaml_pair *p = &n->pairs[i];
        struct day day;
        if (day_parse(p->key, &day) != SG_OK) {
            return yaml_fail(r, p->line, "exceptions: expected a date as YYYY-MM-DD");
        }
        bool is_closed = p->value->kind == YAML_SCALAR && span_is(p->value->text, "closed");
        if (!(is_closed ? add_closed(r, "exceptions", p->line, day, out) : read_windows(r, p, day, out))) {
            return false;
        }
    }
    if (out->exceptions_count > 0) {
        qsort(out->exceptions, out->exceptions_count, sizeof *out->exceptions, by_day_and_window);
    }
    for (size_t i = 1; i < out->exceptions_count; i++) {
        const struct window_exception *e = &out->exceptions[i];
        if (window_exception_order(e - 1, e) == 0) {
            return yaml_fail(r, n->line, "exceptions: %s: %s is listed twice", day_text(e->day, text),
                             span_cstr(e->window, name, sizeof name));
        }
    }
    return true;
}

void calendar_yaml_print_extra(struct yaml_writer *w, const struct key *key, const void *object)
{
    const struct calendar_settings *c = object;
    if (c->extra_count == 0) {
        return;
    }
    yaml_put_key(w, key->name);
    for (size_t i = 0; i < c->extra_count; i++) {
        char text[DAY_TEXT_SIZE];
        bytes_printf(w->out, "%s%s", i == 0 ? " [" : ", ", day_text(c->extra[i], text));
    }
    bytes_printf(w->out, "]\n");
}

void calendar_yaml_print_exceptions(struct yaml_writer *w, const struct key *key, const void *object)
{
    const struct calendar_settings *c = object;
    struct bytes *out = w->out;
    if (c->exceptions_count == 0) {
        return;
    }
    struct yaml_writer days = yaml_put_block(w, key->name);
    for (size_t i = 0; i < c->exceptions_count; i++) {
        const struct window_exception *e = &c->exceptions[i];
        bool is_first = i == 0 || e[-1].day.n != e->day.n;
        bool is_last = i + 1 == c->exceptions_count || e[1].day.n != e->day.n;
        char text[DAY_TEXT_SIZE];
        if (is_first) {
            bytes_printf(out, "%*s%s: {", days.indent, "", day_text(e->day, text));
        }
        yaml_print_text(out, e->window);
        if (e->close_minute < 0) {
            bytes_printf(out, ": closed");
        } else {
            bytes_printf(out, ": \"%02d:%02d\"", e->close_minute / 60, e->close_minute % 60);
        }
        bytes_printf(out, "%s", is_last ? "}\n" : ", ");
    }
}
