#include "supervisor/daemon/jobs/participants_read.h"

#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "proto/base/charset.h"
#include "proto/base/limits.h"
#include "proto/base/mem.h"
#include "supervisor/input/json_split.h"

/* Of a line, where the new routing number stands (FedACH directory, positions 27 to 35). */
#define ABA_SIZE 9
#define OFFICE_AT 9
#define NEW_AT 26
#define RECORD_SIZE 155
#define LINE_SIZE_MIN (NEW_AT + ABA_SIZE)

static void add(struct participant_table *t, struct aba rdfi, struct span now)
{
    struct participant_row row = {.rdfi = rdfi.n};
    struct aba other;
    if (aba_parse(now, &other, NULL) == SG_OK && other.n != rdfi.n) {
        row.now = other.n;
    }
    if ((t->count & (t->count - 1)) == 0) { /* 0 or a power of two: full. */
        t->rows = mem_realloc(t->rows, (t->count == 0 ? 1 : t->count * 2) * sizeof *t->rows);
    }
    t->rows[t->count++] = row;
}

static struct span without_padding(struct span text)
{
    while (text.n > 0 && (text.p[0] == ' ' || text.p[0] == '\t' || text.p[0] == 0)) {
        text = span_of(text.p + 1, text.n - 1);
    }
    return text;
}

/* Take the records of a line, which may be many. Return the place of the first bad one, from 1, or 0. */
static size_t read_records(struct span line, struct participant_table *t)
{
    for (size_t place = 1; (line = without_padding(line)).n > 0; place++) {
        struct aba rdfi;
        size_t size = line.n < RECORD_SIZE ? line.n : RECORD_SIZE;
        /* Without line endings, only the office code shows that a record begins here. */
        if (size < LINE_SIZE_MIN || aba_parse(span_of(line.p, ABA_SIZE), &rdfi, NULL) != SG_OK ||
            (place > 1 && line.p[OFFICE_AT] != 'O' && line.p[OFFICE_AT] != 'B')) {
            return place;
        }
        add(t, rdfi, span_of(line.p + NEW_AT, ABA_SIZE));
        line = span_of(line.p + size, line.n - size);
    }
    return 0;
}

static struct span take_line(struct span *text)
{
    size_t size = 0;
    while (size < text->n && text->p[size] != '\r' && text->p[size] != '\n') {
        size++;
    }
    struct span line = span_of(text->p, size);
    size += size < text->n && text->p[size] == '\r' ? 1 : 0;
    size += size < text->n && text->p[size] == '\n' ? 1 : 0;
    *text = span_of(text->p + size, text->n - size);
    return line;
}

static enum sg_err read_lines(struct span text, struct participant_table *t, char *why, size_t why_size)
{
    for (size_t number = 1; text.n > 0; number++) {
        struct span line = take_line(&text);
        bool is_transmission = line.n >= 2 && line.n < RECORD_SIZE && memcmp(line.p, "$$", 2) == 0;
        size_t bad = is_transmission ? 0 : read_records(line, t);
        if (bad == 1) {
            (void)snprintf(why, why_size, "line %zu is not a FedACH participant record", number);
            return SG_INVALID;
        }
        if (bad > 1) {
            (void)snprintf(why, why_size,
                           "line %zu is longer than %d characters, and its record %zu is not a FedACH "
                           "participant record. Download the directory again",
                           number, RECORD_SIZE, bad);
            return SG_INVALID;
        }
    }
    return SG_OK;
}

static struct span text_of(const json_t *o, const char *key)
{
    const char *text = json_string_value(json_object_get(o, key));
    return text == NULL ? SPAN_NONE : span_str(text);
}

/* One participant, or why not. Parsed alone: a document of nothing but brackets would fill the memory, else. */
static enum sg_err read_one(struct span text, struct participant_table *t)
{
    struct aba rdfi;
    json_t *one =
        text.n > PARTICIPANT_SIZE_MAX_BYTES ? NULL : json_loadb((const char *)text.p, text.n, 0, NULL);
    enum sg_err err = aba_parse(text_of(one, "routingNumber"), &rdfi, NULL);
    if (err == SG_OK && t != NULL) {
        add(t, rdfi, text_of(one, "newRoutingNumber"));
    }
    json_decref(one);
    return err;
}

/* The list of participants in a whole document, however it is wrapped: the first one that begins with a participant.
 * Empty: there is none. */
static struct span find_list(struct span text)
{
    unsigned depth = 0;
    for (size_t i = 0; i < text.n; i++) {
        uint8_t c = text.p[i];
        if (c == '"') {
            i = json_value_end(text, i) - 1;
        } else if (c == '[' && depth <= PARTICIPANTS_DEPTH_MAX) {
            struct span list = span_of(text.p + i, json_value_end(text, i) - i);
            struct json_split split;
            struct json_piece first;
            json_split_init(&split, list);
            if (json_split_next(&split, &first) && read_one(first.text, NULL) == SG_OK) {
                return list;
            }
        }
        depth += c == '[' || c == '{' ? 1 : 0;
        depth -= c == ']' || c == '}' ? 1 : 0;
    }
    return SPAN_NONE;
}

static size_t skip_blanks(struct span text, size_t at)
{
    while (at < text.n && (text.p[at] == ' ' || text.p[at] == '\n' || text.p[at] == '\r')) {
        at++;
    }
    return at;
}

static enum sg_err read_json(struct span text, struct participant_table *t, char *why, size_t why_size)
{
    struct json_split split;
    struct json_piece one;
    size_t end = json_value_end(text, 0);
    bool is_whole = end > 0 && skip_blanks(text, end) == text.n;
    struct span list = is_whole ? find_list(span_of(text.p, end)) : SPAN_NONE;
    if (list.n == 0) {
        (void)snprintf(why, why_size, "the file is not a JSON list of participants%s",
                       is_whole  ? ""
                       : end > 0 ? " (it has trailing data)"
                                 : " (it is truncated)");
        return SG_INVALID;
    }
    json_split_init(&split, list);
    while (json_split_next(&split, &one)) {
        if (one.fault != NULL || read_one(one.text, t) != SG_OK) {
            (void)snprintf(why, why_size, "participant %zu %s%s", t->count + 1,
                           one.fault != NULL ? "is not valid JSON: " : "has no routingNumber",
                           one.fault != NULL ? one.fault : "");
            return SG_INVALID;
        }
    }
    return SG_OK;
}

static int by_rdfi(const void *a, const void *b)
{
    const struct participant_row *x = a;
    const struct participant_row *y = b;
    return (x->rdfi > y->rdfi) - (x->rdfi < y->rdfi);
}

enum sg_err participants_read(struct span text, struct participant_table *out, char *why, size_t why_size)
{
    struct bytes converted = BYTES_NONE;
    text = charset_plain(text, &converted);
    size_t at = skip_blanks(text, 0);
    *out = (struct participant_table){.count = 0};
    bool is_json = at < text.n && (text.p[at] == '{' || text.p[at] == '[');
    enum sg_err err = is_json ? read_json(span_of(text.p + at, text.n - at), out, why, why_size)
                              : read_lines(text, out, why, why_size);
    bytes_release(&converted);
    if (err == SG_OK && out->count == 0) {
        (void)snprintf(why, why_size, "the file is empty");
        err = SG_INVALID;
    }
    if (err != SG_OK) {
        participants_release(out);
        return err;
    }
    qsort(out->rows, out->count, sizeof *out->rows, by_rdfi);
    return SG_OK;
}

void participants_release(struct participant_table *t)
{
    mem_free(t->rows);
    *t = (struct participant_table){.count = 0};
}

struct participant participants_find(const struct participant_table *t, struct aba rdfi)
{
    const struct participant_row key = {.rdfi = rdfi.n};
    const struct participant_row *row =
        t->count == 0 ? NULL : bsearch(&key, t->rows, t->count, sizeof key, by_rdfi);
    if (row == NULL) {
        return (struct participant){.state = PARTICIPANT_ABSENT};
    }
    return row->now == 0 ? (struct participant){.state = PARTICIPANT_KNOWN}
                         : (struct participant){.state = PARTICIPANT_MOVED, .now = {row->now}};
}
