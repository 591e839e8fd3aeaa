#include "shard/duties/metadata.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "proto/base/hash.h"
#include "proto/base/limits.h"
#include "shard/ach/import/fingerprint.h"

#define NUMBER_SIZE 64
#define TWO_TO_53 9007199254740992.0 /* A double holds every integer up to 2^53. */

struct reader {
    struct span text;
    size_t at;
    bool is_of_file;
};

static bool is_at(const struct reader *r, const char *characters)
{
    return r->at < r->text.n && r->text.p[r->at] != 0 && strchr(characters, r->text.p[r->at]) != NULL;
}

static void skip_spaces(struct reader *r)
{
    while (is_at(r, " \t\r\n")) {
        r->at++;
    }
}

static bool take(struct reader *r, const char *character)
{
    skip_spaces(r);
    bool is_there = is_at(r, character);
    r->at += is_there ? 1 : 0;
    return is_there;
}

/* out includes the quotes. */
static bool read_string(struct reader *r, struct span *out)
{
    if (!take(r, "\"")) {
        return false;
    }
    size_t from = r->at - 1;
    while (r->at < r->text.n && r->text.p[r->at] != '"') {
        r->at += r->text.p[r->at] == '\\' ? 2 : 1;
    }
    *out = span_of(r->text.p + from, r->at + 1 - from);
    return take(r, "\"");
}

/* Integers are compared digit by digit, and other numbers as doubles. The decimal point is moved into the exponent,
 * because strtod() reads it by the locale. */
static struct digest hash_word(struct span word)
{
    char text[NUMBER_SIZE];
    char plain[2 * NUMBER_SIZE];

    if (word.n >= sizeof text) {
        return digest_of(word);
    }
    (void)span_cstr(word, text, sizeof text);
    size_t whole = strspn(text, "-0123456789");
    if (whole == 0 || whole == word.n) {
        return digest_of(word);
    }
    const char *fraction = text + whole + (text[whole] == '.' ? 1 : 0);
    size_t places = strspn(fraction, "0123456789");
    double exponent = fraction[places] == '\0' ? 0 : strtod(fraction + places + 1, NULL);
    (void)snprintf(plain, sizeof plain, "%.*s%.*se%.0f", (int)whole, text, (int)places, fraction,
                   exponent - (double)places);
    double value = strtod(plain, NULL);
    bool is_whole = value >= -TWO_TO_53 && value <= TWO_TO_53 && (double)(int64_t)value >= value &&
                    (double)(int64_t)value <= value;
    (void)snprintf(plain, sizeof plain, is_whole ? "%.0f" : "%a", value);
    return digest_of(span_str(plain));
}

static struct digest hash_pair(struct digest a, struct digest b)
{
    const struct digest both[] = {a, b};

    return digest_of(span_of(both, sizeof both));
}

static bool hash_value(struct reader *r, unsigned depth, struct digest *out);

/* The sum of its members' hashes does not depend on their order. */
static bool hash_object(struct reader *r, unsigned depth, struct digest *out)
{
    *out = digest_of(span_str("{"));
    if (take(r, "}")) {
        return true;
    }
    do {
        struct span key;
        struct digest value;
        if (!read_string(r, &key) || !take(r, ":") || !hash_value(r, depth + 1, &value)) {
            return false;
        }
        bool is_ignored = r->is_of_file && (span_is(key, "\"" FINGERPRINT_BATCH_KEY "\"") ||
                                            span_is(key, "\"" FINGERPRINT_FILE_KEY "\"") ||
                                            span_is(key, "\"" FINGERPRINT_UNIT_KEY "\""));
        struct digest member = hash_pair(digest_of(key), value);
        for (size_t i = 0; !is_ignored && i < DIGEST_SIZE; i += 8) {
            be64_put(out->b + i, be64_get(out->b + i) + be64_get(member.b + i));
        }
    } while (take(r, ","));
    return take(r, "}");
}

static bool hash_array(struct reader *r, unsigned depth, struct digest *out)
{
    *out = digest_of(span_str("["));
    if (take(r, "]")) {
        return true;
    }
    do {
        struct digest value;
        if (!hash_value(r, depth + 1, &value)) {
            return false;
        }
        *out = hash_pair(*out, value);
    } while (take(r, ","));
    return take(r, "]");
}

static bool hash_value(struct reader *r, unsigned depth, struct digest *out)
{
    struct span text;

    if (depth > METADATA_DEPTH_MAX) {
        return false;
    }
    if (take(r, "{")) {
        return hash_object(r, depth, out);
    }
    if (take(r, "[")) {
        return hash_array(r, depth, out);
    }
    if (is_at(r, "\"")) {
        bool is_read = read_string(r, &text);
        *out = digest_of(is_read ? text : span_str(""));
        return is_read;
    }
    size_t from = r->at;
    while (is_at(r, "+-.0123456789Eaeflnrstu")) {
        r->at++;
    }
    *out = hash_word(span_of(r->text.p + from, r->at - from));
    return r->at > from;
}

static bool hash_text(struct span text, bool is_of_file, struct digest *out)
{
    struct reader r = {.text = text, .is_of_file = is_of_file};
    bool is_read = text.n > 0 && hash_value(&r, 0, out);

    skip_spaces(&r);
    return is_read && r.at == text.n;
}

bool metadata_equals(struct span a, struct span b, bool is_of_file)
{
    struct digest of_a;
    struct digest of_b;

    return span_eq(a, b) || (hash_text(a, is_of_file, &of_a) && hash_text(b, is_of_file, &of_b) &&
                             memcmp(&of_a, &of_b, sizeof of_a) == 0);
}
