#include "proto/base/bytes.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "proto/base/mem.h"

#define BYTES_CAP_MIN 64

struct span span_str(const char *s)
{
    return span_of(s, strlen(s));
}

bool span_eq(struct span a, struct span b)
{
    return a.n == b.n && (a.n == 0 || memcmp(a.p, b.p, a.n) == 0);
}

int span_cmp(struct span a, struct span b)
{
    size_t n = a.n < b.n ? a.n : b.n;
    int order = n == 0 ? 0 : memcmp(a.p, b.p, n);
    if (order != 0) {
        return order;
    }
    return (a.n > b.n) - (a.n < b.n);
}

/* Bits of those among eight characters that are not printable ASCII; 0: all are. A sum can only run over into the next character from
 * one that is none itself. */
static uint64_t odd_of(const uint8_t *p)
{
    const uint64_t each = UINT64_C(0x0101010101010101);
    uint64_t w;
    memcpy(&w, p, sizeof(w));
    return (w | (w + each) | ~((w | 0x80 * each) - 0x20 * each)) & 0x80 * each;
}

/* Each replica asks it of every text of every payment. */
bool span_is_printable(struct span s)
{
    uint64_t odd = 0;
    if (s.n < 8) {
        for (size_t i = 0; i < s.n; i++) {
            odd |= s.p[i] < 0x20 || s.p[i] > 0x7e;
        }
        return odd == 0;
    }
    for (size_t i = 0; i + 8 < s.n; i += 8) {
        odd |= odd_of(s.p + i);
    }
    return (odd | odd_of(s.p + s.n - 8)) == 0;
}

bool span_is(struct span a, const char *s)
{
    return span_eq(a, span_str(s));
}

char *span_cstr(struct span s, char *out, size_t size)
{
    CHECK(size > 0);
    size_t n = s.n < size ? s.n : size - 1;
    if (n > 0) {
        memcpy(out, s.p, n);
    }
    out[n] = '\0';
    return out;
}

static void bytes_reserve(struct bytes *b, size_t n)
{
    size_t need = 0;
    CHECK(b->n <= b->cap);
    CHECK(!__builtin_add_overflow(b->n, n, &need));
    if (need <= b->cap) {
        return;
    }
    size_t cap = b->cap < BYTES_CAP_MIN ? BYTES_CAP_MIN : b->cap + b->cap / 2;
    if (cap < need) {
        cap = need;
    }
    b->p = mem_realloc(b->p, cap);
    b->cap = cap;
}

uint8_t *bytes_extend(struct bytes *b, size_t n)
{
    bytes_reserve(b, n);
    if (n == 0) {
        return b->p; /* May be NULL: NULL + 0 is undefined in C. */
    }
    uint8_t *at = b->p + b->n;
    b->n += n;
    return at;
}

void bytes_append(struct bytes *b, const void *p, size_t n)
{
    if (n > 0) {
        memcpy(bytes_extend(b, n), p, n);
    }
}

void bytes_append_span(struct bytes *b, struct span s)
{
    bytes_append(b, s.p, s.n);
}

void bytes_printf(struct bytes *b, const char *fmt, ...)
{
    size_t room = b->cap - b->n; /* Mostly it is enough. */
    va_list args;
    va_start(args, fmt);
    int n = vsnprintf(room == 0 ? NULL : (char *)b->p + b->n, room, fmt, args);
    va_end(args);
    CHECK(n >= 0);
    if ((size_t)n >= room) {
        size_t size = (size_t)n + 1;
        bytes_reserve(b, size);
        va_start(args, fmt);
        int written = vsnprintf((char *)b->p + b->n, size, fmt, args);
        va_end(args);
        CHECK(written == n);
    }
    b->n += (size_t)n; /* The final zero is not content. */
}

void bytes_append_number(struct bytes *b, uint64_t n)
{
    char digits[20];
    size_t at = sizeof digits;
    do {
        digits[--at] = (char)('0' + n % 10);
        n /= 10;
    } while (n > 0);
    bytes_append(b, digits + at, sizeof digits - at);
}

void bytes_set(struct bytes *b, struct span s)
{
    bytes_clear(b);
    bytes_append_span(b, s);
}

void bytes_release(struct bytes *b)
{
    mem_discard(b->p, b->cap);
    mem_free(b->p);
    *b = BYTES_NONE;
}
