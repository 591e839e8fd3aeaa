#include "supervisor/input/csv_text.h"

#include <ctype.h>
#include <string.h>
#include <strings.h>

#include "proto/base/charset.h"

#define INVALID 0xfffdu
#define PART_SIZE 4 /* A shorter word is too easily part of another. */
#define COUNT(array) (sizeof(array) / sizeof((array)[0]))

static bool starts_with(struct span text, const char *bytes, size_t size)
{
    return text.n >= size && memcmp(text.p, bytes, size) == 0;
}

bool csv_text_is_workbook(struct span file)
{
    return starts_with(file, "PK\x03\x04", 4) || starts_with(file, "\xd0\xcf\x11\xe0", 4);
}

static bool is_blank(uint8_t c)
{
    return c == ' ' || c == '\t' || c == '\n';
}

struct span csv_text_trim(struct span text)
{
    while (text.n > 0 && is_blank(text.p[0])) {
        text = span_of(text.p + 1, text.n - 1);
    }
    while (text.n > 0 && is_blank(text.p[text.n - 1])) {
        text.n--;
    }
    return text;
}

bool csv_text_is_among(struct span text, const char *words)
{
    while (*words != '\0') {
        size_t n = strcspn(words, " ");
        if (n == text.n && strncasecmp(words, (const char *)text.p, n) == 0) {
            return true;
        }
        words += n + (words[n] == ' ');
    }
    return false;
}

bool csv_text_mentions(struct span text, const char *words)
{
    char key[CSV_KEY_SIZE];
    size_t size = csv_text_key(text, key).n;
    struct span list = span_str(words);

    for (struct span word; csv_text_next_word(&list, &word);) {
        for (size_t at = 0; word.n >= PART_SIZE && at + word.n <= size; at++) {
            if (memcmp(key + at, word.p, word.n) == 0) {
                return true;
            }
        }
    }
    for (struct span word; csv_text_next_word(&text, &word);) {
        if (csv_text_is_among(word, words)) {
            return true;
        }
    }
    return false;
}

struct span csv_text_key(struct span text, char out[CSV_KEY_SIZE])
{
    size_t n = 0;
    for (size_t i = 0; i < text.n && n + 3 < CSV_KEY_SIZE; i++) {
        uint8_t c = text.p[i];
        if (c >= 0x80 || isalnum(c)) {
            out[n++] = (char)(c < 0x80 ? tolower(c) : c);
        } else if (c == '#' && n > 0) {
            out[n++] = 'n';
            out[n++] = 'o';
        }
    }
    out[n] = '\0';
    return span_of(out, n);
}

size_t csv_text_digits(struct span text)
{
    size_t count = 0;
    for (size_t i = 0; i < text.n; i++) {
        count += isdigit(text.p[i]) != 0;
    }
    return count;
}

bool csv_text_next_word(struct span *rest, struct span *word)
{
    size_t from = 0;
    while (from < rest->n && !isalpha(rest->p[from])) {
        from++;
    }
    size_t to = from;
    while (to < rest->n && isalpha(rest->p[to])) {
        to++;
    }
    if (to == from) {
        return false;
    }
    *word = span_of(rest->p + from, to - from);
    *rest = span_of(rest->p + to, rest->n - to);
    return true;
}

bool csv_text_next_part(struct span *rest, const char *separators, struct span *part)
{
    size_t n = 0;

    if (rest->n == 0) {
        return false;
    }
    while (n < rest->n && strchr(separators, rest->p[n]) == NULL) {
        n++;
    }
    *part = csv_text_trim(span_of(rest->p, n));
    n += n < rest->n;
    *rest = span_of(rest->p + n, rest->n - n);
    return true;
}

/* --- Encodings ------------------------------------------------------------------------------ */

/* Read the character at *at, and move past it. Return false if the bytes there are not UTF-8. */
static bool next_utf8(struct span text, size_t *at, uint32_t *out)
{
    static const uint32_t least[] = {0, 0x80, 0x800, 0x10000};
    uint8_t first = text.p[(*at)++];
    unsigned more = first >= 0xf0 ? 3 : first >= 0xe0 ? 2 : first >= 0xc0 ? 1 : 0;

    *out = more == 0 ? first : first & (0x3fu >> more);
    for (unsigned i = 0; i < more; i++, (*at)++) {
        if (*at == text.n || (text.p[*at] & 0xc0) != 0x80) {
            return false;
        }
        *out = *out << 6 | (text.p[*at] & 0x3fu);
    }
    return more == 0 ? first < 0x80 : first < 0xf5 && *out >= least[more];
}

static bool is_utf8(struct span text)
{
    uint32_t c;
    for (size_t at = 0; at < text.n;) {
        if (!next_utf8(text, &at, &c)) {
            return false;
        }
    }
    return true;
}

static bool is_lower_at(struct span text, size_t at)
{
    return at < text.n && text.p[at] >= 'a' && text.p[at] <= 'z';
}

/* The Macintosh and DOS code pages have their accented letters where Windows has these signs. */
static bool is_other_code_page(struct span text, size_t at)
{
    uint8_t c = text.p[at];
    bool is_after_lower = at > 0 && is_lower_at(text, at - 1);
    bool is_possessive = at + 1 < text.n && text.p[at + 1] == 's' && !is_lower_at(text, at + 2);

    if (c == 0x8a || c == 0x8c || c == 0x8e || c == 0x9f) { /* Capital letters. */
        return is_after_lower;
    }
    return (c == 0xa0 || (c >= 0x91 && c <= 0x97)) && is_after_lower && is_lower_at(text, at + 1) &&
           !(c == 0x92 && is_possessive);
}

static uint32_t windows_1252(struct span text, size_t at)
{
    static const uint16_t from_0x80[] = {0x20ac,  INVALID, 0x201a, 0x0192, 0x201e, 0x2026,  0x2020, 0x2021,
                                         0x02c6,  0x2030,  0x0160, 0x2039, 0x0152, INVALID, 0x017d, INVALID,
                                         INVALID, 0x2018,  0x2019, 0x201c, 0x201d, 0x2022,  0x2013, 0x2014,
                                         0x02dc,  0x2122,  0x0161, 0x203a, 0x0153, INVALID, 0x017e, 0x0178};
    uint8_t c = text.p[at];

    return is_other_code_page(text, at) ? INVALID : c >= 0x80 && c < 0xa0 ? from_0x80[c - 0x80] : c;
}

/* No character beyond 16 bits has an ASCII spelling, so those need not be kept. */
static uint32_t next_character(struct span text, bool is_unicode, size_t *at)
{
    uint32_t c = 0;

    if (!is_unicode) {
        return windows_1252(text, (*at)++);
    }
    return !next_utf8(text, at, &c) || c > 0xffff || (c >= 0xd800 && c < 0xe000) ? INVALID : c;
}

static void append_character(struct bytes *out, uint32_t c)
{
    bool is_space = c == 0xa0 || (c >= 0x2000 && c <= 0x200a) || c == 0x202f || c == 0x3000;
    bool is_invisible =
        c == CHARSET_MARK || (c >= 0x200b && c <= 0x200f) || (c >= 0x202a && c <= 0x202e) || c == 0x2060;

    if (is_space || c < 0x80) {
        *bytes_extend(out, 1) = is_space ? ' ' : (uint8_t)c;
    } else if (c < 0x800) {
        bytes_append(out, (uint8_t[]){(uint8_t)(0xc0 | c >> 6), (uint8_t)(0x80 | (c & 0x3f))}, 2);
    } else if (!is_invisible) {
        const uint8_t three[] = {(uint8_t)(0xe0 | c >> 12), (uint8_t)(0x80 | (c >> 6 & 0x3f)),
                                 (uint8_t)(0x80 | (c & 0x3f))};
        bytes_append(out, three, sizeof three);
    }
}

void csv_text_decode(struct span file, struct bytes *out)
{
    struct bytes buffer = BYTES_NONE;
    struct span text = charset_plain(file, &buffer);
    bool is_unicode = charset_mark_size(file) > 0 || is_utf8(text);
    uint32_t before = 0;

    for (size_t at = 0; at < text.n;) {
        uint32_t c = next_character(text, is_unicode, &at);
        bool is_in_ending = before == '\r' && (c == '\n' || (c == '\r' && at < text.n && text.p[at] == '\n'));
        if (!is_in_ending) {
            append_character(out, c == '\r' ? '\n' : c);
        }
        before = c;
    }
    bytes_release(&buffer);
}

/* --- ASCII ---------------------------------------------------------------------------------- */

/* One letter for each character from first on; '?' has none. */
static const struct {
    uint32_t first;
    const char *letters;
} runs[] = {
    {0x00c0, "AAAAAA?CEEEEIIIIDNOOOOO?OUUUUY??aaaaaa?ceeeeiiiidnooooo?ouuuuy?y"},
    {0x0100, "AaAaAaCcCcCcCcDdDdEeEeEeEeEeGgGgGgGgHhHhIiIiIiIiIi??JjKkkLlLlLlL"},
    {0x0140, "lLlNnNnNnnNnOoOoOo??RrRrRrSsSsSsSsTtTtTtUuUuUuUuUuUuWwYyYZzZzZzs"},
    {0x01a0, "Oo?????????????Uu"},
    {0x01cd, "AaIiOoUu"},
    {0x0218, "SsTt"},
    {0x02bb, "''"},
    {0x1ea0, "AaAaAaAaAaAaAaAaAaAaAaAaEeEeEeEeEeEeEeEeIiIiOoOoOoOoOoOoOoOoOoOoOoOoUuUuUuUuUuUuUuYyYyYyYy"},
    {0x2010, "-----"},
    {0x2018, "''"},
    {0x201c, "\"\""},
};

static const struct {
    uint32_t character;
    const char *spelling;
} ligatures[] = {{0xc6, "AE"},  {0xde, "TH"},  {0xdf, "ss"},  {0xe6, "ae"}, {0xfe, "th"},
                 {0x132, "IJ"}, {0x133, "ij"}, {0x152, "OE"}, {0x153, "oe"}};

static bool spell(uint32_t c, struct span *out)
{
    *out = SPAN_NONE;
    for (size_t i = 0; i < COUNT(ligatures); i++) {
        *out = ligatures[i].character == c ? span_str(ligatures[i].spelling) : *out;
    }
    for (size_t i = 0; i < COUNT(runs); i++) {
        uint32_t at = c - runs[i].first;
        *out = at < strlen(runs[i].letters) && runs[i].letters[at] != '?' ? span_of(runs[i].letters + at, 1)
                                                                          : *out;
    }
    return out->n > 0 || (c >= 0x300 && c < 0x370); /* A combining accent is left out. */
}

bool csv_text_to_ascii(struct span text, struct arena *a, struct span *out)
{
    uint8_t *ascii = arena_room(a, text.n); /* No spelling is longer than its character's UTF-8. */
    size_t n = 0;

    for (size_t at = 0; at < text.n;) {
        struct span spelling = span_of(text.p + at, 1);
        uint32_t c;
        if (!next_utf8(text, &at, &c) || (c >= 0x80 && !spell(c, &spelling))) {
            return false;
        }
        for (size_t i = 0; i < spelling.n; i++) {
            ascii[n++] = spelling.p[i];
        }
    }
    *out = span_of(ascii, n);
    return true;
}
