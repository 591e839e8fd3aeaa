/* Ids of files that were handed in, and of their payments. */
#include <stdio.h>
#include <string.h>

#include "shard/ach/import/intake.h"
#include "shard/ach/format/records.h"
#include "shard/ach/format/text.h"
#include "shard/ach/verify/verify_part.h"

#define NAMED ".ach"
#define FILE_MEMBER "{\"ach_file\":\""
#define KEY_MEMBER "\",\"shard_key\":\""
#define PLACE_DIGITS 18 /* A number of 64 bits has more. */

CHECK_STATIC(ACH_INTAKE_NAME_SIZE_MAX + sizeof NAMED + sizeof "1000000" <= TRANSFER_ID_SIZE_MAX + 1,
             "each payment of a named file has an id");

static bool is_time(const uint8_t *p)
{
    return text_is_digits(span_of(p, FH_TIME_SIZE)) && memcmp(p, "24", 2) < 0 && p[2] < '6';
}

/* People type these, and paste them from texts of ours into a shell. */
static bool is_plain(struct span text)
{
    for (size_t i = 0; i < text.n; i++) {
        uint8_t c = text.p[i];
        if (!((c >= '0' && c <= '9') || (c >= 'A' && c <= 'Z') || (c >= 'a' && c <= 'z') || c == '-' ||
              c == '_' || c == '.')) {
            return false;
        }
    }
    return text.n > 0;
}

/* "NAME.ach" */
static bool is_named_file(struct span id, struct span *name)
{
    const size_t end = sizeof NAMED - 1;
    if (id.n <= end || id.n - end > ACH_INTAKE_NAME_SIZE_MAX || memcmp(id.p + id.n - end, NAMED, end) != 0) {
        return false;
    }
    *name = span_of(id.p, id.n - end);
    return is_plain(*name);
}

/* A payment's own id ends with its place instead of the day, time and modifier, or of ".ach". */
bool ach_intake_is_file(struct span id)
{
    const size_t tail = FH_DATE_SIZE + FH_TIME_SIZE + 1;
    struct span name;
    struct day day;
    if (is_named_file(id, &name)) {
        return true;
    }
    if (id.n < 4 + tail || memcmp(id.p, "ach-", 4) != 0 || id.p[id.n - tail - 1] != '-') {
        return false;
    }
    const uint8_t *date = id.p + id.n - tail;
    uint8_t modifier = id.p[id.n - 1];
    return verify_date(date, &day) && is_time(date + FH_DATE_SIZE) &&
           ((modifier >= 'A' && modifier <= 'Z') || (modifier >= '0' && modifier <= '9'));
}

/* The id without its place, and that; false: it has none. */
static bool split(struct span id, struct span *file, uint64_t *place)
{
    size_t n = id.n;
    uint64_t unit = 1;
    *place = 0;
    while (n > 0 && id.p[n - 1] >= '0' && id.p[n - 1] <= '9' && id.n - n < PLACE_DIGITS) {
        *place += unit * (uint64_t)(id.p[--n] - '0');
        unit *= 10;
    }
    *file = span_of(id.p, n == 0 ? 0 : n - 1);
    return n > 0 && n < id.n && id.p[n - 1] == '-';
}

bool ach_intake_is_payment(struct span id)
{
    struct span file;
    uint64_t place;
    return split(id, &file, &place) && ach_intake_is_file(file);
}

bool ach_intake_is_csv(struct span id)
{
    const size_t start = sizeof ACH_INTAKE_CSV_PREFIX - 1;
    bool is_csv = id.n == start + ACH_INTAKE_CSV_DIGITS && memcmp(id.p, ACH_INTAKE_CSV_PREFIX, start) == 0;
    for (size_t i = start; is_csv && i < id.n; i++) {
        is_csv = (id.p[i] >= '0' && id.p[i] <= '9') || (id.p[i] >= 'a' && id.p[i] <= 'f');
    }
    return is_csv;
}

bool ach_intake_split(struct span id, struct span *file, uint64_t *place)
{
    return split(id, file, place) && (ach_intake_is_file(*file) || ach_intake_is_csv(*file));
}

bool ach_intake_is_first(struct span id)
{
    struct span file;
    uint64_t place;
    return split(id, &file, &place) && place == 1 && ach_intake_is_file(file);
}

bool ach_intake_is_named(struct span id, struct span *name, uint64_t *place)
{
    struct span file;
    return split(id, &file, place) && is_named_file(file, name);
}

bool ach_intake_name(struct ach_intake *in, struct span name, struct span shard_key)
{
    if (!is_plain(name) || name.n > ACH_INTAKE_NAME_SIZE_MAX || !is_plain(shard_key) ||
        shard_key.n > ACH_INTAKE_KEY_SIZE_MAX) {
        return false;
    }
    (void)snprintf(in->id, sizeof in->id, "%.*s" NAMED, (int)name.n, (const char *)name.p);
    (void)span_cstr(shard_key, in->shard_key, sizeof in->shard_key);
    return true;
}

static bool skip(struct span *text, const char *words)
{
    size_t n = strlen(words);
    if (text->n < n || memcmp(text->p, words, n) != 0) {
        return false;
    }
    *text = span_of(text->p + n, text->n - n);
    return true;
}

static struct span until_quote(struct span text)
{
    const uint8_t *quote = text.n == 0 ? NULL : memchr(text.p, '"', text.n);
    return quote == NULL ? SPAN_NONE : span_of(text.p, (size_t)(quote - text.p));
}

/* Neither an id nor a key has a quote in it. */
struct span ach_intake_key(struct span metadata)
{
    struct span rest = metadata;
    if (!skip(&rest, FILE_MEMBER)) {
        return SPAN_NONE;
    }
    struct span id = until_quote(rest);
    rest = span_of(rest.p + id.n, rest.n - id.n);
    return skip(&rest, KEY_MEMBER) ? until_quote(rest) : SPAN_NONE;
}
