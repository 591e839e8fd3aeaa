#include "supervisor/base/json_text.h"

#include <float.h>
#include <jansson.h>
#include <stdbool.h>
#include <string.h>

#define REAL_SIZE 32

/* Write the shortest spelling of the real number at from to to, which may overlap it. Return its size, at most size. */
static size_t shorten(char *to, const char *from, size_t size)
{
    json_t *real = json_loadb(from, size, JSON_DECODE_ANY, NULL);
    char text[REAL_SIZE];
    bool is_exact = false;

    for (size_t digits = DBL_DIG; !is_exact && digits < DBL_DECIMAL_DIG; digits++) {
        size_t n = json_dumpb(real, text, sizeof text, JSON_ENCODE_ANY | JSON_REAL_PRECISION(digits));
        json_t *again = n <= size && n <= sizeof text ? json_loadb(text, n, JSON_DECODE_ANY, NULL) : NULL;
        is_exact = json_equal(real, again) != 0;
        from = is_exact ? text : from;
        size = is_exact ? n : size;
        json_decref(again);
    }
    json_decref(real);
    memmove(to, from, size);
    return size;
}

/* Return the size of the string, with its quotes, or of the number or single character that text starts with. */
static size_t token_size(const char *text)
{
    size_t n = 1;

    if (text[0] != '"') {
        return text[0] >= '0' && text[0] <= '9' ? strspn(text, "0123456789.eE+-") : 1;
    }
    while (text[n] != '"') {
        n += text[n] == '\\' ? 2 : 1;
    }
    return n + 1;
}

char *json_text(const json_t *value, size_t flags)
{
    char *text = json_dumps(value, flags);
    char *to = text;

    if (text == NULL) {
        return NULL;
    }
    for (const char *from = text; *from != '\0';) {
        size_t n = token_size(from);
        if (*from != '"' && n > DBL_DIG && memchr(from, '.', n) != NULL) {
            to += shorten(to, from, n);
        } else {
            to = to == from ? to + n : (char *)memmove(to, from, n) + n;
        }
        from += n;
    }
    *to = '\0';
    return text;
}
