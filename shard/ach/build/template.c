#include "shard/ach/build/template.h"

#include <stdio.h>
#include <string.h>

static enum sg_err put_char(struct rendering *r, uint8_t c)
{
    const char *what = r->is_line ? "a line" : "a name";
    bool is_good = r->is_line ? c >= 0x20 && c <= 0x7E : c > 0x20 && c <= 0x7E && c != '/' && c != '\\';
    if (!is_good) {
        (void)snprintf(r->why, r->why_size, "%s: %s cannot contain the character 0x%02X", r->key, what,
                       (unsigned)c);
        return SG_INVALID;
    }
    if (r->n == 0 && c == '.' && !r->is_line) {
        (void)snprintf(r->why, r->why_size, "%s: a name cannot begin with '.'", r->key);
        return SG_INVALID;
    }
    if (r->n == r->size_max) {
        (void)snprintf(r->why, r->why_size, "%s: %s would have more than %zu characters", r->key, what,
                       r->size_max);
        return SG_INVALID;
    }
    r->out[r->n++] = (char)c;
    return SG_OK;
}

enum sg_err template_span(struct rendering *r, struct span s)
{
    enum sg_err err = SG_OK;
    for (size_t i = 0; i < s.n && err == SG_OK; i++) {
        err = put_char(r, s.p[i]);
    }
    return err;
}

enum sg_err template_number(struct rendering *r, int width, uint64_t n)
{
    char text[24];
    (void)snprintf(text, sizeof text, "%0*llu", width, (unsigned long long)n);
    return template_span(r, span_str(text));
}

static enum sg_err put_date_part(struct rendering *r, uint8_t letter)
{
    struct civil c = day_civil(r->name->day);
    int32_t day_of_year = r->name->day.n - day_of(c.year, 1, 1).n + 1;
    switch (letter) {
    case 'Y':
        return template_number(r, 4, (uint64_t)c.year);
    case 'y':
        return template_number(r, 2, (uint64_t)c.year % 100);
    case 'm':
        return template_number(r, 2, (uint64_t)c.month);
    case 'd':
        return template_number(r, 2, (uint64_t)c.day);
    case 'j':
        return template_number(r, 3, (uint64_t)day_of_year);
    case 'H':
    case 'M':
        r->has_later = true;
        return template_number(r, 2, (uint64_t)(letter == 'H' ? r->name->minute / 60 : r->name->minute % 60));
    default:
        (void)snprintf(r->why, r->why_size, "%s: {date:...} supports %%Y %%y %%m %%d %%j %%H %%M, not %%%c",
                       r->key, letter > 0x20 && letter < 0x7F ? (char)letter : '?');
        return SG_INVALID;
    }
}

static enum sg_err put_date(struct rendering *r, struct span format)
{
    char seen[128] = {0};
    for (size_t i = 0; i < format.n; i++) {
        bool is_part = format.p[i] == '%' && i + 1 < format.n;
        i += is_part ? 1 : 0;
        enum sg_err err = is_part ? put_date_part(r, format.p[i]) : put_char(r, format.p[i]);
        if (err != SG_OK) {
            return err;
        }
        if (is_part) {
            seen[format.p[i]] = 1;
        }
    }
    if ((seen['Y'] || seen['y']) && (seen['j'] || (seen['m'] && seen['d']))) {
        r->has_date = true;
    }
    return SG_OK;
}

enum letters { LETTERS_KEPT, LETTERS_LOWER, LETTERS_UPPER };

/* Takes ":lower" or ":upper" off the end of a placeholder. */
static enum letters take_letters(struct span *key)
{
    static const char *const names[] = {[LETTERS_LOWER] = ":lower", [LETTERS_UPPER] = ":upper"};
    for (int i = LETTERS_LOWER; i <= LETTERS_UPPER; i++) {
        size_t n = strlen(names[i]);
        if (key->n > n && memcmp(key->p + key->n - n, names[i], n) == 0) {
            key->n -= n;
            return (enum letters)i;
        }
    }
    return LETTERS_KEPT;
}

static enum sg_err put_text(struct rendering *r, struct span text, enum letters letters)
{
    enum sg_err err = SG_OK;
    r->has_later = r->has_later || letters != LETTERS_KEPT;
    for (size_t i = 0; i < text.n && err == SG_OK; i++) {
        uint8_t c = text.p[i];
        bool is_other = letters == LETTERS_LOWER ? c >= 'A' && c <= 'Z' : c >= 'a' && c <= 'z';
        err = put_char(r, letters != LETTERS_KEPT && is_other ? c ^ 0x20 : c);
    }
    return err;
}

static enum sg_err put_modifier(struct rendering *r, enum letters letters)
{
    char c = r->name->modifier;
    if (!((c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9'))) {
        (void)snprintf(r->why, r->why_size, "the file ID modifier must be A to Z or 0 to 9");
        return SG_INVALID;
    }
    r->has_modifier = true;
    return put_text(r, span_of((const uint8_t *)&c, 1), letters);
}

static enum sg_err put_originator(struct rendering *r, enum letters letters)
{
    r->has_later = true;
    if (r->settings->stream_originator.n > 0) {
        return put_text(r, r->settings->stream_originator, letters);
    }
    if (r->settings->originators_count != 1) {
        (void)snprintf(r->why, r->why_size,
                       "%s: {originator} is ambiguous, because a file can hold payments of %zu originators. "
                       "Give each originator its own stream",
                       r->key, r->settings->originators_count);
        return SG_INVALID;
    }
    return put_text(r, r->settings->originators[0], letters);
}

/* The shard's name is its bank's. What no file's name may have becomes '-'. */
static enum sg_err put_shard_name(struct rendering *r, enum letters letters)
{
    struct span name = r->settings->destination_name;
    enum sg_err err = SG_OK;
    r->has_later = true;
    for (size_t i = 0; i < name.n && err == SG_OK; i++) {
        uint8_t small = name.p[i] | 0x20;
        bool is_plain = (small >= 'a' && small <= 'z') || (name.p[i] >= '0' && name.p[i] <= '9');
        err = put_text(r, is_plain ? span_of(name.p + i, 1) : span_str("-"), letters);
    }
    return err;
}

/* What is a text, in which case matters. SG_NOTFOUND: it is none of them. */
static enum sg_err put_named(struct rendering *r, struct span key)
{
    enum letters letters = take_letters(&key);
    if (span_is(key, "origin")) {
        return put_text(r, r->settings->origin, letters);
    }
    if (span_is(key, "window")) {
        return put_text(r, r->name->window, letters);
    }
    if (span_is(key, "modifier")) {
        return put_modifier(r, letters);
    }
    if (span_is(key, "originator")) {
        return put_originator(r, letters);
    }
    if (span_is(key, "shard_name")) {
        return put_shard_name(r, letters);
    }
    if (span_is(key, "endpoint")) {
        r->has_later = true;
        return put_text(r, r->settings->endpoint, letters);
    }
    return SG_NOTFOUND;
}

/* The same of numbers. */
static enum sg_err put_numbered(struct rendering *r, struct span key)
{
    static const char date_prefix[] = "date:";
    size_t prefix_size = sizeof date_prefix - 1;
    if (span_is(key, "routing_number")) {
        return template_number(r, 9, r->settings->routing_number.n);
    }
    if (span_is(key, "sequence")) {
        r->has_sequence = true;
        return template_number(r, 1, r->name->sequence);
    }
    if (span_is(key, "index") && r->name->index > 0) {
        r->has_later = true;
        return template_number(r, 1, r->name->index);
    }
    if (span_is(key, "time")) {
        return put_date(r, span_str("%H%M"));
    }
    if (span_is(key, "date")) {
        return put_date(r, span_str("%Y%m%d"));
    }
    if (key.n > prefix_size && memcmp(key.p, date_prefix, prefix_size) == 0) {
        return put_date(r, span_of(key.p + prefix_size, key.n - prefix_size));
    }
    return SG_NOTFOUND;
}

/* What stands between braces. */
static enum sg_err put_placeholder(struct rendering *r, struct span key)
{
    char text[40];
    enum sg_err err = put_named(r, key);
    if (err == SG_NOTFOUND) {
        err = put_numbered(r, key);
    }
    if (err == SG_NOTFOUND && r->more != NULL) {
        err = r->more(r, key);
    }
    if (err != SG_NOTFOUND) {
        return err;
    }
    (void)snprintf(r->why, r->why_size,
                   "%s: unknown placeholder {%s}. Use routing_number, shard_name, origin, originator, "
                   "endpoint, date, date:FORMAT, time, window, modifier, sequence%s",
                   r->key, span_cstr(key, text, sizeof text), r->more == NULL ? ", index" : r->more_known);
    return SG_INVALID;
}

enum sg_err template_put(struct rendering *r, struct span t)
{
    for (size_t i = 0; i < t.n; i++) {
        enum sg_err err = SG_OK;
        if (t.p[i] == '{') {
            const uint8_t *end = memchr(t.p + i, '}', t.n - i);
            if (end == NULL) {
                (void)snprintf(r->why, r->why_size, "%s: '{' without '}'", r->key);
                return SG_INVALID;
            }
            size_t size = (size_t)(end - (t.p + i)) - 1;
            err = put_placeholder(r, span_of(t.p + i + 1, size));
            i += size + 1;
        } else if (t.p[i] == '}') {
            (void)snprintf(r->why, r->why_size, "%s: '}' without '{'", r->key);
            return SG_INVALID;
        } else {
            err = put_char(r, t.p[i]);
        }
        if (err != SG_OK) {
            return err;
        }
    }
    return SG_OK;
}
