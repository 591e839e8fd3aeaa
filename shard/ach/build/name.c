#include "shard/ach/build/name.h"

#include <stdio.h>
#include <string.h>

#include "proto/level.h"
#include "shard/ach/build/template.h"

#define INDEX_LONGEST 9999u /* Days of 36 files each. */

static enum sg_err render(struct rendering *r, char out[ACH_NAME_SIZE])
{
    r->key = "file_name";
    r->out = out;
    r->size_max = FILE_NAME_SIZE_MAX;
    enum sg_err err = template_put(r, r->settings->file_name);
    if (err == SG_OK && !(r->has_date && r->has_modifier) && !r->has_sequence) {
        (void)snprintf(r->why, r->why_size,
                       "file_name: names would repeat, so two files could get the same name. Include "
                       "{sequence}, or both a full {date} (year, month and day) and {modifier}");
        err = SG_INVALID;
    }
    out[err == SG_OK ? r->n : 0] = '\0';
    return err;
}

enum sg_err name_render(const struct shard_settings *s, const struct ach_name *n, char out[ACH_NAME_SIZE],
                        char *why, size_t why_size)
{
    struct rendering r = {.settings = s, .name = n, .why = why, .why_size = why_size};
    return render(&r, out);
}

enum sg_err name_check(const struct settings *s, char *why, size_t why_size)
{
    char out[ACH_NAME_SIZE];
    static const char longest_window[] = "WWWWWWWWWWWWWWWW";
    struct ach_name longest = {
        .day = day_of(9999, 12, 31),
        .window = span_str(longest_window),
        .index = INDEX_LONGEST,
        .modifier = 'A',
        .sequence = UINT64_MAX,
    };
    struct rendering r = {.settings = &s->shard, .name = &longest, .why = why, .why_size = why_size};
    enum sg_err err = render(&r, out);
    bool is_later = r.has_later || !(r.has_date && r.has_modifier);
    if (err == SG_OK && is_later && s->level < LEVEL_TIMES) {
        (void)snprintf(why, why_size,
                       "file_name: time, index, originator, endpoint, :lower, :upper and names without "
                       "{date} and {modifier} are not available before format version %u",
                       LEVEL_TIMES);
        err = SG_INVALID;
    }
    return err;
}

/* --- Never two alike ------------------------------------------------------------------------------------- */

/* Can c be in the name of a window, in either case? Those that people close are called M1, M2 ... */
static bool is_in_windows(const struct shard_settings *s, uint8_t c)
{
    uint8_t other = (c >= 'A' && c <= 'Z') || (c >= 'a' && c <= 'z') ? c ^ 0x20 : c;
    bool is_in = (c >= '0' && c <= '9') || c == 'M' || c == 'm';
    for (size_t i = 0; i < s->windows_count && !is_in; i++) {
        struct span name = s->windows[i].name;
        is_in = memchr(name.p, c, name.n) != NULL || memchr(name.p, other, name.n) != NULL;
    }
    return is_in;
}

static bool begins_with(struct span s, const char *word)
{
    size_t n = strlen(word);
    return s.n >= n && memcmp(s.p, word, n) == 0;
}

/* Of a placeholder without its braces: does its length differ from file to file? */
static bool varies(struct span key)
{
    return span_is(key, "window") || begins_with(key, "window:") || span_is(key, "index") ||
           span_is(key, "sequence");
}

/* Is it certain where this part ends? next: what follows it in the template. */
static bool has_end(const struct shard_settings *s, struct span key, struct span next)
{
    if (next.n == 0 || next.p[0] == '{') {
        return false;
    }
    return begins_with(key, "window") ? !is_in_windows(s, next.p[0]) : next.p[0] < '0' || next.p[0] > '9';
}

static enum sg_err check_apart(const struct shard_settings *s, char *why, size_t why_size)
{
    struct span t = s->file_name;
    struct span open = SPAN_NONE; /* A part of which nobody knows where it ends. */
    for (size_t i = 0; i < t.n; i++) {
        const uint8_t *end = t.p[i] == '{' ? memchr(t.p + i, '}', t.n - i) : NULL;
        if (end == NULL) {
            continue;
        }
        struct span key = span_of(t.p + i + 1, (size_t)(end - (t.p + i)) - 1);
        i += key.n + 1;
        if (!varies(key)) {
            continue;
        }
        if (open.n > 0) {
            (void)snprintf(why, why_size,
                           "file_name: {%.*s} runs into {%.*s}, so two files could get the same name. Put a "
                           "'.' directly after the first",
                           (int)open.n, (const char *)open.p, (int)key.n, (const char *)key.p);
            return SG_INVALID;
        }
        open = has_end(s, key, span_of(t.p + i + 1, t.n - i - 1)) ? SPAN_NONE : key;
    }
    return SG_OK;
}

/* Return true if the date and the modifier, which make a name unique, stand before the first part whose length varies
 * or behind the last one. */
static bool has_fixed_day(const struct shard_settings *s, const struct ach_name *any)
{
    struct span t = s->file_name;
    struct span ends[2] = {t, t};
    for (size_t i = 0; i < t.n; i++) {
        const uint8_t *end = t.p[i] == '{' ? memchr(t.p + i, '}', t.n - i) : NULL;
        if (end != NULL && varies(span_of(t.p + i + 1, (size_t)(end - (t.p + i)) - 1))) {
            ends[0].n = i < ends[0].n ? i : ends[0].n;
            ends[1] = span_of(end + 1, t.n - (size_t)(end + 1 - t.p));
        }
    }
    char out[ACH_NAME_SIZE];
    char why[64];
    struct rendering r = {.settings = s,
                          .name = any,
                          .why = why,
                          .why_size = sizeof why,
                          .key = "file_name",
                          .out = out,
                          .size_max = FILE_NAME_SIZE_MAX};
    return template_put(&r, ends[0]) == SG_OK && template_put(&r, ends[1]) == SG_OK && r.has_date &&
           r.has_modifier;
}

enum sg_err name_judge(const struct shard_settings *s, char *why, size_t why_size)
{
    char out[ACH_NAME_SIZE];
    struct ach_name any = {
        .day = day_of(2026, 11, 23), .window = span_str("M1"), .index = 1, .modifier = 'A', .sequence = 1};
    enum sg_err err = name_render(s, &any, out, why, why_size);
    for (const char *c = out; err == SG_OK && *c != '\0'; c++) {
        bool is_plain = (*c >= 'A' && *c <= 'Z') || (*c >= 'a' && *c <= 'z') || (*c >= '0' && *c <= '9') ||
                        strchr("-_.+#@()=,~", *c) != NULL;
        if (!is_plain) {
            (void)snprintf(why, why_size,
                           "file_name: %s: a name can contain only letters, digits and - _ . + # @ ( ) = , ~",
                           out);
            err = SG_INVALID;
        }
    }
    return err == SG_OK && !has_fixed_day(s, &any) ? check_apart(s, why, why_size) : err;
}

/* --- Of one shard, by two templates ------------------------------------------------------------------------- */

/* What can stand at a place of a name: a character, or one of these; with REPEATS any number of them, and one at
 * least. All three have the digits in common. */
#define PLACE_DIGIT 0x100
#define PLACE_MODIFIER 0x200
#define PLACE_WINDOW 0x400
#define PLACE_REPEATS 0x1000

struct places {
    const struct shard_settings *settings;
    uint16_t at[FILE_NAME_SIZE_MAX];
    size_t n;
};

static void put_places(struct places *p, uint16_t what, size_t count)
{
    for (; count > 0 && p->n < FILE_NAME_SIZE_MAX; count--) {
        p->at[p->n++] = what;
    }
}

static void put_date_places(struct places *p, struct span format)
{
    for (size_t i = 0; i < format.n; i++) {
        bool is_part = format.p[i] == '%' && i + 1 < format.n;
        i += is_part ? 1 : 0;
        uint8_t c = format.p[i];
        put_places(p, is_part ? PLACE_DIGIT : c, !is_part ? 1 : c == 'Y' ? 4 : c == 'j' ? 3 : 2);
    }
}

/* With braces. What is the same in all names of the shard is written out. */
static void put_key_places(struct places *p, struct span placeholder)
{
    struct span key = span_of(placeholder.p + 1, placeholder.n - 2);
    char why[1];
    char out[FILE_NAME_SIZE_MAX];
    struct ach_name none = {.day = DAY_NONE};
    struct rendering r = {.settings = p->settings,
                          .name = &none,
                          .key = "",
                          .out = out,
                          .size_max = sizeof out,
                          .why = why,
                          .why_size = sizeof why};
    if (begins_with(key, "date:")) {
        put_date_places(p, span_of(key.p + 5, key.n - 5));
    } else if (span_is(key, "date") || span_is(key, "time")) {
        put_places(p, PLACE_DIGIT, span_is(key, "date") ? 8 : 4);
    } else if (begins_with(key, "modifier")) {
        put_places(p, PLACE_MODIFIER, 1);
    } else if (varies(key)) {
        put_places(p, (begins_with(key, "window") ? PLACE_WINDOW : PLACE_DIGIT) | PLACE_REPEATS, 1);
    } else if (template_put(&r, placeholder) == SG_OK) {
        for (size_t i = 0; i < r.n; i++) {
            put_places(p, (uint8_t)out[i], 1);
        }
    }
}

static void lay_places(struct places *p, struct span t)
{
    for (size_t i = 0; i < t.n; i++) {
        const uint8_t *end = t.p[i] == '{' ? memchr(t.p + i, '}', t.n - i) : NULL;
        if (end == NULL) {
            put_places(p, t.p[i], 1);
        } else {
            size_t size = (size_t)(end - (t.p + i)) + 1;
            put_key_places(p, span_of(t.p + i, size));
            i += size - 1;
        }
    }
}

static bool may_hold(const struct shard_settings *s, uint16_t place, uint8_t c)
{
    bool is_digit = c >= '0' && c <= '9';
    return is_digit ||
           ((place & PLACE_MODIFIER) != 0 && ((c >= 'A' && c <= 'Z') || (c >= 'a' && c <= 'z'))) ||
           ((place & PLACE_WINDOW) != 0 && is_in_windows(s, c));
}

static bool have_common(const struct shard_settings *s, uint16_t x, uint16_t y)
{
    if (x < PLACE_DIGIT && y < PLACE_DIGIT) {
        return x == y;
    }
    return (x >= PLACE_DIGIT && y >= PLACE_DIGIT) ||
           (x < PLACE_DIGIT ? may_hold(s, y, (uint8_t)x) : may_hold(s, x, (uint8_t)y));
}

/* here[k]: some name goes through the first i places of x and the first k of y. */
static bool may_meet(const struct places *x, const struct places *y)
{
    bool here[FILE_NAME_SIZE_MAX + 1] = {true};
    for (size_t i = 0; i < x->n; i++) {
        bool next[FILE_NAME_SIZE_MAX + 1] = {false};
        for (size_t k = 0; k < y->n; k++) {
            if (here[k] && have_common(x->settings, x->at[i], y->at[k])) {
                next[k + 1] = true;
                next[k] = next[k] || (y->at[k] & PLACE_REPEATS) != 0;
                here[k + 1] = here[k + 1] || (x->at[i] & PLACE_REPEATS) != 0;
            }
        }
        memcpy(here, next, sizeof here);
    }
    return here[y->n];
}

bool name_may_meet(const struct shard_settings *s, struct span a, struct span b)
{
    struct places x = {.settings = s};
    struct places y = {.settings = s};
    lay_places(&x, a);
    lay_places(&y, b);
    return may_meet(&x, &y);
}

bool name_may_be_shared(const struct shard_settings *a, const struct shard_settings *b)
{
    struct places x = {.settings = a};
    struct places y = {.settings = b};
    lay_places(&x, a->file_name);
    lay_places(&y, b->file_name);
    return !(x.n == y.n && memcmp(x.at, y.at, x.n * sizeof x.at[0]) == 0) && may_meet(&x, &y);
}
