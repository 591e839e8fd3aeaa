#include "shard/state/rows/sentence.h"

#include <inttypes.h>
#include <string.h>

#include "shard/ach/calendar/deadline.h"
#include "shard/ach/format/reason.h"

#define NUMBER_DIGITS 18 /* Any number with this many digits fits an int64_t. */

/* The name that follows the '{' or '[' at s. */
static struct span name_at(const char *s)
{
    return span_of(s + 1, strcspn(s + 1, "#.$@^|?}"));
}

/* A matched group is noted before the field of the same name inside it, so the last one counts. */
const struct event_field *sentence_field(const struct sentence_values *v, struct span name)
{
    for (size_t i = v->count; i > 0; i--) {
        if (span_eq(v->fields[i - 1].name, name)) {
            return &v->fields[i - 1];
        }
    }
    return NULL;
}

/* Read up to max digits from the front of text. Return how many there were. */
static size_t read_digits(struct span text, size_t max, uint64_t *number)
{
    size_t n = 0;
    for (*number = 0; n < text.n && n < max && text.p[n] >= '0' && text.p[n] <= '9'; n++) {
        *number = *number * 10 + (uint64_t)(text.p[n] - '0');
    }
    return n;
}

static struct span after(struct span text, size_t n)
{
    return n == 0 ? text : span_of(text.p + n, text.n - n);
}

/* --- Fill ------------------------------------------------------------------------------------- */

/* A text that time_text() did not write is appended as it is. */
static void put_time(struct span text, const struct sentence_values *v, struct bytes *out)
{
    char local[DEADLINE_TEXT_SIZE];
    struct day day;
    uint64_t hour, minute;
    if (text.n != sizeof "2026-11-23T15:00:00.000Z" - 1 ||
        day_parse(span_of(text.p, DAY_TEXT_SIZE - 1), &day) != SG_OK ||
        read_digits(after(text, DAY_TEXT_SIZE), 2, &hour) != 2 ||
        read_digits(after(text, DAY_TEXT_SIZE + 3), 2, &minute) != 2) {
        bytes_append_span(out, text);
        return;
    }
    int64_t at_ms = (((int64_t)day.n * 24 + (int64_t)hour) * 60 + (int64_t)minute) * 60000;
    bytes_printf(out, "%s", local_time_text(v->zone, at_ms, v->now_ms, local));
}

/* noun is "file}" or "entry|entries}". */
static void put_count(uint64_t count, const char *noun, struct bytes *out)
{
    size_t size = strcspn(noun, "|}");
    bool has_plural = count != 1 && noun[size] == '|';
    noun += has_plural ? size + 1 : 0;
    bytes_printf(out, "%" PRIu64 " %.*s%s", count, (int)strcspn(noun, "|}"), noun,
                 count == 1 || has_plural ? "" : "s");
}

static void put_field(const struct event_field *f, const char *form, const struct sentence_values *v,
                      struct bytes *out)
{
    char dollars[DOLLARS_TEXT_SIZE];
    switch (*form) {
    case '#':
        bytes_printf(out, "%" PRIu64, f->number);
        break;
    case '.':
        bytes_printf(out, "%" PRIu64 ".%02" PRIu64, f->number / 100, f->number % 100);
        break;
    case '$':
        bytes_printf(out, "%s", dollars_text((struct cents){(int64_t)f->number}, dollars));
        break;
    case '@':
        put_time(f->text, v, out);
        break;
    case '^': {
        const char *title = ach_reason_text_at(f->text, LEVEL_MAX);
        bytes_printf(out, "%s", title[0] != '\0' ? title : "unknown code");
        break;
    }
    case '|':
        put_count(f->number, form + 1, out);
        break;
    default:
        bytes_append_span(out, f->text);
    }
}

void sentence_fill(const char *template, const struct sentence_values *v, struct bytes *out)
{
    static const struct event_field missing;
    for (const char *s = template; *s != '\0'; s++) {
        if (*s != '{' && *s != '[') {
            bytes_append(out, s, *s == ']' ? 0 : 1);
            continue;
        }
        struct span name = name_at(s);
        const struct event_field *f = sentence_field(v, name);
        f = f != NULL ? f : &missing;
        if (*s == '{') {
            put_field(f, s + 1 + name.n, v, out);
            s = strchr(s, '}');
        } else {
            s = strchr(s, f->number != 0 || f->text.n > 0 ? '?' : ']');
        }
    }
}

/* --- Match ------------------------------------------------------------------------------------ */

static bool match(const char *s, struct span text, struct sentence_values *v);

/* Note the field and match the rest. Forget the field if that fails. */
static bool match_with(struct event_field field, const char *s, struct span text, struct sentence_values *v)
{
    size_t count = v->count;
    CHECK(count < EVENT_FIELDS_MAX);
    v->fields[v->count++] = field;
    bool is_match = match(s, text, v);
    v->count = is_match ? v->count : count;
    return is_match;
}

static bool match_field(const char *s, struct span text, struct sentence_values *v)
{
    struct event_field f = {.name = name_at(s)};
    char form = s[1 + f.name.n];
    const char *rest = strchr(s, '}') + 1;
    if (form == '}') {
        for (size_t n = 0; n <= text.n; n++) {
            f.text = span_of(text.p, n);
            if (match_with(f, rest, after(text, n), v)) {
                return true;
            }
        }
        return false;
    }
    CHECK(form == '#' || form == '.');
    size_t n = read_digits(text, form == '#' ? NUMBER_DIGITS : NUMBER_DIGITS - 2, &f.number);
    if (n > 0 && form == '.') {
        uint64_t cents;
        if (n == text.n || text.p[n] != '.' || read_digits(after(text, n + 1), 2, &cents) != 2) {
            return false;
        }
        f.number = f.number * 100 + cents;
        n += 3;
    }
    return n > 0 && match_with(f, rest, after(text, n), v);
}

static bool match(const char *s, struct span text, struct sentence_values *v)
{
    for (; *s != '\0' && *s != '{' && *s != '['; s++) {
        if (*s == ']') {
            continue;
        }
        if (text.n == 0 || text.p[0] != (uint8_t)*s) {
            return false;
        }
        text = after(text, 1);
    }
    if (*s == '[') {
        const struct event_field present = {.name = name_at(s), .number = 1};
        return match_with(present, strchr(s, '?') + 1, text, v) || match(strchr(s, ']') + 1, text, v);
    }
    return *s == '{' ? match_field(s, text, v) : text.n == 0;
}

bool sentence_match(const char *template, struct span text, struct sentence_values *v)
{
    v->count = 0;
    return match(template, text, v);
}
