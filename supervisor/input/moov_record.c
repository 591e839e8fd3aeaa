#include "supervisor/input/moov_record.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "shard/ach/format/put.h"
#include "shard/ach/format/records.h"
#include "shard/ach/format/text.h"

void moov_fail(struct moov_reader *r, const char *key, const char *fmt, ...)
{
    char text[160];
    va_list args;
    if (r->failed) {
        return;
    }
    r->failed = true;
    va_start(args, fmt);
    (void)vsnprintf(text, sizeof text, fmt, args);
    va_end(args);
    (void)snprintf(r->why, r->why_size, "%s%s%s: %s", r->where, r->where[0] == '\0' ? "" : ".", key, text);
}

/* --- Values --------------------------------------------------------------------------------- */

const json_t *moov_get(struct moov_reader *r, const json_t *o, const char *key)
{
    json_t *object = (json_t *)(uintptr_t)o; /* Jansson has no iterator over a constant object. */
    const json_t *found = NULL;
    const char *name;
    json_t *value;
    json_object_foreach(object, name, value)
    {
        if (json_is_null(value) || strcasecmp(name, key) != 0) {
            continue;
        }
        if (found != NULL && !json_equal(found, value)) {
            moov_fail(r, key,
                      "this key occurs twice, in different upper and lower case and with different values. "
                      "Remove one");
        }
        found = value;
    }
    return found;
}

const json_t *moov_list(struct moov_reader *r, const json_t *o, const char *key)
{
    const json_t *list = moov_get(r, o, key);
    if (list != NULL && !json_is_array(list)) {
        moov_fail(r, key, "expected a list");
        return NULL;
    }
    return list;
}

static struct span trim_end(struct span text)
{
    while (text.n > 0 && text.p[text.n - 1] == ' ') {
        text.n--;
    }
    return text;
}

static struct span trim(struct span text)
{
    while (text.n > 0 && text.p[0] == ' ') {
        text = span_of(text.p + 1, text.n - 1);
    }
    return trim_end(text);
}

struct span moov_string(struct moov_reader *r, const json_t *o, const char *key)
{
    const json_t *value = moov_get(r, o, key);
    return trim(span_of(json_string_value(value), json_string_length(value)));
}

/* Return a string, or an integer written into digits. */
static struct span text_of(struct moov_reader *r, const json_t *o, const char *key, char digits[24])
{
    const json_t *value = moov_get(r, o, key);
    if (json_is_integer(value)) {
        (void)snprintf(digits, 24, "%" JSON_INTEGER_FORMAT, json_integer_value(value));
        return span_str(digits);
    }
    if (value != NULL && !json_is_string(value)) {
        moov_fail(r, key, "expected a string or an integer");
    }
    return trim_end(span_of(json_string_value(value), json_string_length(value)));
}

/* In a pattern, 9 stands for any digit. */
static bool starts_like(struct span text, const char *pattern)
{
    for (size_t i = 0; pattern[i] != '\0'; i++) {
        if (i == text.n ||
            (pattern[i] == '9' ? text.p[i] < '0' || text.p[i] > '9' : text.p[i] != (uint8_t)pattern[i])) {
            return false;
        }
    }
    return true;
}

bool moov_timestamp(struct span text, char out[10])
{
    static const uint8_t of_timestamp[] = {2, 3, 5, 6, 8, 9, 11, 12, 14, 15};
    static const uint8_t of_date[] = {8, 9, 0, 1, 3, 4};
    bool is_timestamp = starts_like(text, "9999-99-99T99:99:99");
    if (!is_timestamp && !(text.n == 10 && starts_like(text, "99/99/9999"))) {
        return false;
    }
    memset(out, '0', 10);
    if (starts_like(text, "0001-01-01T")) {
        return true; /* Go's zero time stands for no date. */
    }
    for (size_t i = 0; i < (is_timestamp ? sizeof of_timestamp : sizeof of_date); i++) {
        out[i] = (char)text.p[is_timestamp ? of_timestamp[i] : of_date[i]];
    }
    return true;
}

/* --- Fields --------------------------------------------------------------------------------- */

/* Return the ASCII spelling of the two-byte UTF-8 character at p, or NULL if it is not a Latin-1 letter. */
static const char *without_accent(const uint8_t *p)
{
    static const char letters[64][3] = {"A", "A", "A", "A", "A",  "A",  "AE", "C", "E", "E", "E",  "E", "I",
                                        "I", "I", "I", "D", "N",  "O",  "O",  "O", "O", "O", "x",  "O", "U",
                                        "U", "U", "U", "Y", "TH", "ss", "a",  "a", "a", "a", "a",  "a", "ae",
                                        "c", "e", "e", "e", "e",  "i",  "i",  "i", "i", "d", "n",  "o", "o",
                                        "o", "o", "o", "/", "o",  "u",  "u",  "u", "u", "y", "th", "y"};
    if (p[0] == 0xC2 && p[1] == 0xA0) {
        return " ";
    }
    return p[0] == 0xC3 ? letters[p[1] & 0x3F] : NULL;
}

/* A line ending in a text would start a record of its own, so only printable characters pass. */
static void put_characters(struct moov_reader *r, const struct moov_field *f, struct span text)
{
    bool is_prose = f->type == MOOV_TEXT || f->type == MOOV_REMITTED;
    size_t n = f->type == MOOV_BANK && text.n < f->size ? f->size - text.n : 0;
    for (size_t i = 0; i < text.n; i++) {
        const char plain[] = {(char)text.p[i], '\0'};
        const char *spelling = text.p[i] >= ' ' && text.p[i] <= '~' ? plain : NULL;
        if (spelling == NULL && is_prose && i + 1 < text.n) {
            spelling = without_accent(text.p + i++);
        }
        if (spelling == NULL) {
            moov_fail(r, f->name, "only printable ASCII characters%s are allowed",
                      is_prose ? " and accented Latin-1 letters" : "");
            return;
        }
        for (; *spelling != '\0'; spelling++, n++) {
            if (n < f->size) {
                r->record[f->at + n] = (uint8_t)*spelling;
            }
        }
    }
    if (n > f->size && f->type != MOOV_TEXT) {
        moov_fail(r, f->name, "too long; the character limit is %u", f->size);
    }
}

static void put_number(struct moov_reader *r, const struct moov_field *f, struct span text)
{
    bool is_routing_number = f->type == MOOV_DFI && text.n == f->size + 1u;
    memset(r->record + f->at, '0', f->size);
    if (text.n == 0) {
        return;
    }
    if (!text_is_digits(text) || (text.n > f->size && !is_routing_number)) {
        moov_fail(r, f->name, "expected only digits, and at most %u of them", f->size);
        return;
    }
    size_t n = is_routing_number ? f->size : text.n;
    memcpy(r->record + f->at + f->size - n, text.p, n);
}

static void put_time(struct moov_reader *r, const struct moov_field *f, struct span text)
{
    char stamp[10];
    if (moov_timestamp(text, stamp)) {
        memcpy(r->record + f->at, stamp + (f->type == MOOV_TIME ? FH_DATE_SIZE : 0), f->size);
    } else if (text.n == 0 || (text.n == f->size && text_is_digits(text))) {
        put_number(r, f, text);
    } else {
        moov_fail(r, f->name, "expected %u digits, or a timestamp such as 2026-11-30T14:00:00Z", f->size);
    }
}

static void put_field(struct moov_reader *r, const struct moov_field *f, const json_t *o)
{
    char digits[24];
    struct span text = text_of(r, o, f->name, digits);
    switch (f->type) {
    case MOOV_TEXT:
    case MOOV_REMITTED:
    case MOOV_EXACT:
        put_characters(r, f, text);
        break;
    case MOOV_BANK:
        if (text.n == 0) {
            moov_fail(r, f->name, "expected 1 to %u characters", f->size);
        }
        put_characters(r, f, trim(text));
        break;
    case MOOV_DIGITS:
    case MOOV_DFI:
    case MOOV_NUMBER:
        put_number(r, f, trim(text));
        break;
    case MOOV_DATE:
    case MOOV_TIME:
        put_time(r, f, trim(text));
        break;
    case MOOV_PLACE:
        CHECK(f->size > 0);
        put_digits(r->record + f->at, f->size, r->place);
        break;
    case MOOV_TRACE:
        PUT_DIGITS(r->record, ED_TRACE, r->trace);
        break;
    case MOOV_ENTRY:
        PUT_DIGITS(r->record, AD_ENTRY, r->trace % 10000000);
        break;
    case MOOV_FIXED:
        break;
    }
}

void moov_record(struct moov_reader *r, char type, const struct moov_field *fields, const json_t *o)
{
    memset(r->record, ' ', sizeof r->record);
    r->record[0] = (uint8_t)type;
    /* A record is far larger than the "1," that could stand for it in a list. */
    if (o != NULL && !json_is_object(o)) {
        moov_fail(r, fields[0].name,
                  "expected a JSON object that contains this field, but found another kind of value");
    }
    for (const struct moov_field *f = fields; f->name != NULL; f++) {
        put_field(r, f, o);
    }
}
