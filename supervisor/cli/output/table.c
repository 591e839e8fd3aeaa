#include "supervisor/cli/output/table.h"

#include <ctype.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <time.h>
#include <unistd.h>

#include "proto/base/limits.h"
#include "proto/base/units.h"
#include "supervisor/base/json_text.h"

#define GAP "  "
#define KEY_SIZE 128
#define TIME_SIZE 24 /* "2026-11-23T15:00:00.000Z" */

void table_clean(struct span s, struct bytes *out)
{
    for (size_t i = 0; i < s.n; i++) {
        bool plain = s.p[i] >= 0x20 && s.p[i] <= 0x7e;
        bytes_append(out, plain ? (const char *)&s.p[i] : "?", 1);
    }
}

json_t *table_json(struct span s)
{
    struct bytes clean = BYTES_NONE;
    json_t *text;

    table_clean(s, &clean);
    text = json_stringn(clean.n == 0 ? "" : (const char *)clean.p, clean.n);
    bytes_release(&clean);
    CHECK(text != NULL);
    return text;
}

/* --- Cells ------------------------------------------------------------------------- */

static void money(json_int_t cents, bool is_plain, struct bytes *out)
{
    uint64_t n = cents < 0 ? 0 - (uint64_t)cents : (uint64_t)cents;
    char digits[24];
    int count = snprintf(digits, sizeof digits, "%" PRIu64, n / 100);

    bytes_printf(out, "%s%s", cents < 0 ? "-" : "", is_plain ? "" : "$");
    for (int i = 0; i < count; i++) {
        bytes_printf(out, "%s%c", !is_plain && i > 0 && (count - i) % 3 == 0 ? "," : "", digits[i]);
    }
    bytes_printf(out, ".%02" PRIu64, n % 100);
}

/* Rounded up: what is not over has a second left. */
static void duration(json_int_t ms, struct bytes *out)
{
    uint64_t s = ms > 0 ? ((uint64_t)ms + 999) / 1000 : 0;
    if (s < 60) {
        bytes_printf(out, "%" PRIu64 "s", s);
    } else if (s < 3600) {
        bytes_printf(out, "%" PRIu64 "m%02" PRIu64 "s", s / 60, s % 60);
    } else {
        bytes_printf(out, "%" PRIu64 "h%02" PRIu64 "m", s / 3600, s / 60 % 60);
    }
}

static bool number_at(const char *text, size_t n, int *out)
{
    *out = 0;
    for (size_t i = 0; i < n; i++) {
        if (text[i] < '0' || text[i] > '9') {
            return false;
        }
        *out = *out * 10 + (text[i] - '0');
    }
    return true;
}

/* Seconds since 1970 of "2026-11-23T15:00:00.123Z". */
static bool time_parse(const char *text, size_t n, time_t *out, int *ms)
{
    struct day day;
    int hour, minute, second;

    if (n != TIME_SIZE || text[10] != 'T' || text[13] != ':' || text[16] != ':' || text[19] != '.' ||
        text[23] != 'Z' || day_parse(span_of(text, 10), &day) != SG_OK || !number_at(text + 11, 2, &hour) ||
        !number_at(text + 14, 2, &minute) || !number_at(text + 17, 2, &second) ||
        !number_at(text + 20, 3, ms)) {
        return false;
    }
    *out = (time_t)day.n * 86400 + (time_t)hour * 3600 + (time_t)minute * 60 + second;
    return true;
}

bool table_time_ms(const json_t *value, int64_t *out)
{
    time_t at;
    int ms;
    if (!json_is_string(value) ||
        !time_parse(json_string_value(value), json_string_length(value), &at, &ms)) {
        return false;
    }
    *out = (int64_t)at * 1000 + ms;
    return true;
}

static bool is_time(const json_t *text)
{
    int64_t ms;
    return table_time_ms(text, &ms);
}

static void local_time(const json_t *text, struct bytes *out)
{
    char date[32];
    char zone[8];
    struct tm tm;
    time_t at;
    int ms;

    if (!time_parse(json_string_value(text), json_string_length(text), &at, &ms) ||
        localtime_r(&at, &tm) == NULL || strftime(date, sizeof date, "%Y-%m-%dT%H:%M:%S", &tm) == 0 ||
        strftime(zone, sizeof zone, "%z", &tm) != 5) {
        table_clean(span_of(json_string_value(text), json_string_length(text)), out);
        return;
    }
    bytes_printf(out, "%s", date);
    if (ms != 0) {
        bytes_printf(out, ".%03d", ms);
    }
    bytes_printf(out, "%.3s:%s", zone, zone + 3);
}

static void compact(const json_t *value, struct bytes *out)
{
    char *text = json_text(value, JSON_COMPACT | JSON_ENCODE_ANY);
    CHECK(text != NULL);
    table_clean(span_str(text), out);
    free(text); /* jansson's own allocator. */
}

static void id(const json_t *text, struct bytes *out)
{
    static const char cut[] = "...";
    size_t n = json_string_length(text);
    bool fits = n <= TRANSFER_ID_SIZE_MAX;

    table_clean(span_of(json_string_value(text), fits ? n : TRANSFER_ID_SIZE_MAX - (sizeof cut - 1)), out);
    bytes_printf(out, "%s", fits ? "" : cut);
}

static void texts(const json_t *list, struct bytes *out)
{
    size_t i;
    json_t *text;
    json_array_foreach(list, i, text)
    {
        bytes_printf(out, "%s", i == 0 ? "" : ", ");
        table_clean(span_of(json_string_value(text), json_string_length(text)), out);
    }
    bytes_printf(out, "%s", json_array_size(list) == 0 ? "-" : "");
}

static bool is_empty(const json_t *value)
{
    return value == NULL || json_is_null(value) || (json_is_string(value) && json_string_length(value) == 0);
}

void table_cell(const json_t *value, enum cell_kind kind, struct bytes *out)
{
    if (is_empty(value)) {
        bytes_printf(out, "-");
    } else if (json_is_string(value) && kind == CELL_TIME) {
        local_time(value, out);
    } else if (json_is_string(value) && kind == CELL_ID) {
        id(value, out);
    } else if (json_is_array(value) && kind == CELL_LIST) {
        texts(value, out);
    } else if (json_is_string(value)) {
        table_clean(span_of(json_string_value(value), json_string_length(value)), out);
    } else if (json_is_integer(value) && kind == CELL_CENTS) {
        money(json_integer_value(value), false, out);
    } else if (json_is_integer(value) && kind == CELL_DURATION) {
        duration(json_integer_value(value), out);
    } else if (json_is_boolean(value)) {
        bytes_printf(out, "%s", json_is_true(value) ? "yes" : "no");
    } else {
        compact(value, out);
    }
}

/* --- Tables ------------------------------------------------------------------------- */

static const json_t *value_at(const json_t *row, const char *key)
{
    const char *dot = strchr(key, '.');
    char first[KEY_SIZE];

    if (dot == NULL) {
        return json_object_get(row, key);
    }
    (void)span_cstr(span_of(key, (size_t)(dot - key)), first, sizeof first);
    return value_at(json_object_get(row, first), dot + 1);
}

static void pad(struct bytes *out, size_t n)
{
    for (size_t i = 0; i < n; i++) {
        bytes_append(out, " ", 1);
    }
}

static void put(struct bytes *line, struct span text, size_t width, bool right)
{
    size_t rest = width > text.n ? width - text.n : 0;
    pad(line, right ? rest : 0);
    bytes_append_span(line, text);
    pad(line, right ? 0 : rest);
}

static void end_line(struct bytes *line, struct bytes *out)
{
    while (line->n > 0 && line->p[line->n - 1] == ' ') {
        line->n--;
    }
    bytes_append_span(out, span_bytes(line));
    bytes_append(out, "\n", 1);
    bytes_clear(line);
}

/* In place of what out holds. */
static void cell_of(const struct column *c, const json_t *row, bool is_limited, struct bytes *out)
{
    bytes_clear(out);
    table_cell(value_at(row, c->key), c->kind, out);
    if (is_limited && c->kind == CELL_DIGEST && out->n > TABLE_DIGEST_SIZE) {
        out->n = TABLE_DIGEST_SIZE;
    }
}

static size_t width_of(const struct column *c, const json_t *rows, bool is_limited, struct bytes *scratch)
{
    size_t width = strlen(c->head);
    size_t i;
    json_t *row;

    json_array_foreach(rows, i, row)
    {
        cell_of(c, row, is_limited, scratch);
        width = scratch->n > width ? scratch->n : width;
    }
    return width;
}

static bool is_right(const struct column *c)
{
    return c->kind == CELL_NUMBER || c->kind == CELL_CENTS || c->kind == CELL_DURATION;
}

#define COLUMNS_COUNT 32

/* Where the word at at ends: at a blank, but not one within quotes. */
static size_t word_end(struct span text, size_t at)
{
    bool quoted = false;
    for (; at < text.n && (quoted || text.p[at] != ' '); at++) {
        bool is_apostrophe = !quoted && at > 0 && isalnum(text.p[at - 1]);
        quoted = quoted != (text.p[at] == '\'' && !is_apostrophe);
    }
    return at;
}

/* text into line, which goes on below its own beginning where room columns are full.
 * A word that is longer stands alone. */
static void put_words(struct bytes *line, struct span text, size_t room, struct bytes *out)
{
    size_t indent = line->n;
    size_t used = 0;

    for (size_t at = 0; at < text.n;) {
        size_t end = word_end(text, at);
        if (used > 0 && used + 1 + (end - at) > room) {
            end_line(line, out);
            pad(line, indent);
            used = 0;
        }
        pad(line, used > 0 ? 1 : 0);
        bytes_append(line, text.p + at, end - at);
        used += (used > 0 ? 1 : 0) + (end - at);
        at = end < text.n ? end + 1 : end;
    }
}

#define LAST_WIDTH_MIN 24 /* A narrower last column would be a ribbon, */
#define BELOW_INDENT 4    /* so its text begins on the next line instead. */

size_t table_width(void)
{
    struct winsize size;
    return ioctl(STDOUT_FILENO, TIOCGWINSZ, &size) == 0 && size.ws_col > 0 ? size.ws_col : SIZE_MAX;
}

static bool is_in_any(const json_t *rows, const char *key)
{
    size_t i;
    json_t *row;
    json_array_foreach(rows, i, row)
    {
        if (value_at(row, key) != NULL) {
            return true;
        }
    }
    return false;
}

void table_render(const struct column *columns, size_t count, const json_t *rows, bool heads, size_t width,
                  struct bytes *out)
{
    const struct column *shown[COLUMNS_COUNT];
    size_t widths[COLUMNS_COUNT];
    size_t shown_count = 0;
    struct bytes line = BYTES_NONE;
    struct bytes cell = BYTES_NONE;
    size_t i;
    json_t *row;

    CHECK(count <= COLUMNS_COUNT);
    for (size_t k = 0; k < count; k++) {
        if ((width == 0 || !columns[k].is_wide) && (!columns[k].is_rare || is_in_any(rows, columns[k].key))) {
            shown[shown_count++] = &columns[k];
        }
    }
    for (size_t k = 0; k < shown_count; k++) {
        widths[k] = width_of(shown[k], rows, width > 0, &cell);
        pad(&line, k == 0 ? 0 : strlen(GAP));
        put(&line, span_str(shown[k]->head), widths[k], is_right(shown[k]));
    }
    if (heads) {
        end_line(&line, out);
    }
    bytes_clear(&line);
    json_array_foreach(rows, i, row)
    {
        for (size_t k = 0; k < shown_count; k++) {
            bool wraps = width > 0 && k + 1 == shown_count &&
                         (shown[k]->kind == CELL_TEXT || shown[k]->kind == CELL_LIST);
            cell_of(shown[k], row, width > 0, &cell);
            pad(&line, k == 0 ? 0 : strlen(GAP));
            if (wraps && cell.n > 0 && line.n + cell.n > width && width > BELOW_INDENT) {
                if (line.n + LAST_WIDTH_MIN > width) {
                    end_line(&line, out);
                    pad(&line, BELOW_INDENT);
                }
                put_words(&line, span_bytes(&cell), width - line.n, out);
            } else {
                put(&line, span_bytes(&cell), widths[k], is_right(shown[k]));
            }
        }
        end_line(&line, out);
    }
    bytes_release(&line);
    bytes_release(&cell);
}

/* --- CSV ---------------------------------------------------------------------------- */

static void csv_cell(const struct column *c, const json_t *row, struct bytes *scratch, struct bytes *out)
{
    const json_t *value = value_at(row, c->key);

    if (json_is_integer(value) && c->kind == CELL_CENTS) {
        money(json_integer_value(value), true, out);
        return;
    }
    if (json_is_integer(value)) {
        compact(value, out);
        return;
    }
    if (is_empty(value) || (json_is_array(value) && json_array_size(value) == 0)) {
        return;
    }
    bytes_clear(scratch);
    table_cell(value, c->kind == CELL_LIST ? CELL_LIST : CELL_TEXT, scratch);
    bytes_append(scratch, "", 1);
    const char *text = (const char *)scratch->p;
    if (c->kind == CELL_PERCENT) {
        bytes_append(out, text, strspn(text, "0123456789."));
        return;
    }
    bool is_formula = strspn(text + strspn(text, " "), "=+-@") > 0;
    bytes_printf(out, "\"%s", is_formula ? "'" : "");
    for (; *text != '\0'; text++) {
        bytes_append(out, "\"", *text == '"');
        bytes_append(out, text, 1);
    }
    bytes_append(out, "\"", 1);
}

void table_csv(const struct column *columns, size_t count, const json_t *rows, bool heads, struct bytes *out)
{
    struct bytes scratch = BYTES_NONE;

    for (size_t k = 0; heads && k < count; k++) {
        for (const char *p = columns[k].head; *p != '\0'; p++) {
            bytes_printf(out, "%c", *p == ' ' ? '_' : tolower((unsigned char)*p));
        }
        bytes_printf(out, k + 1 < count ? "," : "\r\n");
    }
    for (size_t i = 0; i < json_array_size(rows); i++) {
        for (size_t k = 0; k < count; k++) {
            csv_cell(&columns[k], json_array_get(rows, i), &scratch, out);
            bytes_printf(out, k + 1 < count ? "," : "\r\n");
        }
    }
    bytes_release(&scratch);
}

/* --- Records ------------------------------------------------------------------------- */

/* Walks the object twice: once for the width of the keys, once to print. */
struct record {
    struct bytes *out; /* NULL: only the width. */
    size_t width;
    bool omits_empty;
};

static bool ends_with(const char *text, const char *end)
{
    size_t n = strlen(text);
    size_t m = strlen(end);
    return n > m && strcmp(text + n - m, end) == 0;
}

static void record_line(struct record *r, char *key, const json_t *value)
{
    enum cell_kind kind = is_time(value) ? CELL_TIME : CELL_TEXT;

    if (json_is_integer(value) && ends_with(key, "_cents")) {
        key[strlen(key) - strlen("_cents")] = '\0';
        kind = CELL_CENTS;
    } else if (json_is_integer(value) && strcmp(key, "amount") == 0) {
        kind = CELL_CENTS;
    } else if (json_is_string(json_array_get(value, 0)) && strcmp(key, "addenda") != 0 &&
               strcmp(key, "metadata") != 0) {
        kind = CELL_LIST; /* Those two are free text, which may have commas. */
    }
    if (r->out == NULL) {
        r->width = strlen(key) > r->width ? strlen(key) : r->width;
        return;
    }
    put(r->out, span_str(key), r->width, false);
    bytes_printf(r->out, GAP);
    table_cell(value, kind, r->out);
    bytes_append(r->out, "\n", 1);
}

static void record_walk(struct record *r, const char *prefix, const json_t *object)
{
    const char *name;
    json_t *value;

    json_object_foreach((json_t *)(uintptr_t)object, name, value)
    {
        struct bytes clean = BYTES_NONE;
        char key[KEY_SIZE];
        bool is_rows =
            json_is_array(value) && (json_array_size(value) == 0 || json_is_object(json_array_get(value, 0)));
        table_clean(span_str(name), &clean);
        (void)snprintf(key, sizeof key, "%s%s%.*s", prefix, prefix[0] == '\0' ? "" : ".",
                       (int)(clean.n < KEY_SIZE ? clean.n : KEY_SIZE), (const char *)clean.p);
        bytes_release(&clean);
        if (strcmp(key, "v") == 0 || is_rows || (r->omits_empty && is_empty(value))) {
            continue;
        }
        /* A file's "evidence" keeps the wording of its audit record, and people get the plain one in its place. */
        if (strcmp(key, "evidence") == 0 && json_object_get(object, "evidence_text") != NULL) {
            continue;
        }
        if (strcmp(key, "evidence_text") == 0) {
            key[strlen("evidence")] = '\0';
        }
        /* Metadata is the client's: its keys mean nothing here. */
        if (json_is_object(value) && strcmp(key, "metadata") != 0) {
            record_walk(r, key, value);
        } else {
            record_line(r, key, value);
        }
    }
}

void table_record(const json_t *object, bool omits_empty, struct bytes *out)
{
    struct record r = {.out = NULL, .width = 0, .omits_empty = omits_empty};
    record_walk(&r, "", object);
    r.out = out;
    record_walk(&r, "", object);
}

size_t shards_place(const json_t *rows, const char *aba)
{
    size_t low = 0;
    size_t high = json_array_size(rows);

    while (low < high) {
        size_t middle = low + (high - low) / 2;
        const char *there =
            json_string_value(json_object_get(json_array_get(rows, middle), "routing_number"));
        if (strcmp(there == NULL ? "" : there, aba) < 0) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    return low;
}
