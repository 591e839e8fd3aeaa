#include "supervisor/input/json_plain.h"

#include <string.h>

#define SAFE_DIGITS 18 /* So many always fit. */

static void skip(struct json_plain *p, size_t n)
{
    p->rest = span_of(p->rest.p + n, p->rest.n - n);
}

static void skip_blanks(struct json_plain *p)
{
    while (p->rest.n > 0 &&
           (p->rest.p[0] == ' ' || p->rest.p[0] == '\n' || p->rest.p[0] == '\r' || p->rest.p[0] == '\t')) {
        skip(p, 1);
    }
}

static bool take(struct json_plain *p, char c)
{
    skip_blanks(p);
    if (p->rest.n == 0 || p->rest.p[0] != (uint8_t)c) {
        return false;
    }
    skip(p, 1);
    return true;
}

static bool take_text(struct json_plain *p, struct span *out)
{
    size_t n = 0;
    if (!take(p, '"')) {
        return false;
    }
    while (n < p->rest.n && p->rest.p[n] >= ' ' && p->rest.p[n] <= '~' && p->rest.p[n] != '"' &&
           p->rest.p[n] != '\\') {
        n++;
    }
    *out = span_of(p->rest.p, n);
    skip(p, n);
    return take(p, '"') && out->p + n + 1 == p->rest.p; /* Blanks before the quote are within it. */
}

static bool take_whole(struct json_plain *p, int64_t *out)
{
    size_t n = 0;
    int64_t whole = 0;
    while (n < p->rest.n && n <= SAFE_DIGITS && p->rest.p[n] >= '0' && p->rest.p[n] <= '9') {
        whole = n < SAFE_DIGITS ? 10 * whole + (p->rest.p[n] - '0') : whole;
        n++;
    }
    if (n == 0 || n > SAFE_DIGITS || (n > 1 && p->rest.p[0] == '0')) {
        return false;
    }
    *out = whole;
    skip(p, n);
    return true;
}

static bool take_word(struct json_plain *p, const char *word)
{
    size_t n = strlen(word);
    if (p->rest.n < n || memcmp(p->rest.p, word, n) != 0) {
        return false;
    }
    skip(p, n);
    return true;
}

static bool take_value(struct json_plain *p, struct json_member *out)
{
    skip_blanks(p);
    if (p->rest.n > 0 && p->rest.p[0] == '"') {
        out->kind = JSON_KIND_TEXT;
        return take_text(p, &out->text);
    }
    if (take_whole(p, &out->whole)) {
        out->kind = JSON_KIND_WHOLE;
        return true;
    }
    if (take_word(p, "null")) {
        out->kind = JSON_KIND_NULL;
        return true;
    }
    out->kind = JSON_KIND_FLAG;
    out->flag = take_word(p, "true");
    return out->flag || take_word(p, "false");
}

/* Behind a value stands a comma with another member, or the brace. */
bool json_plain_next(struct json_plain *p, struct json_member *out)
{
    *out = (struct json_member){.kind = JSON_KIND_OTHER};
    if (!p->is_begun && !take(p, '{')) {
        return false;
    }
    if (take(p, '}')) {
        skip_blanks(p);
        p->is_whole = p->rest.n == 0;
        return false;
    }
    bool is_next = !p->is_begun || take(p, ',');
    p->is_begun = true;
    return is_next && take_text(p, &out->key) && take(p, ':') && take_value(p, out);
}
