#include "supervisor/http/target.h"

#include <string.h>

static bool refuse(const char **why, const char *text)
{
    *why = text;
    return false;
}

static int digit(uint8_t c)
{
    return c >= '0' && c <= '9'   ? c - '0'
           : c >= 'a' && c <= 'f' ? c - 'a' + 10
           : c >= 'A' && c <= 'F' ? c - 'A' + 10
                                  : -1;
}

static bool unescape(struct span s, bool is_argument, struct arena *a, struct span *out, const char **why)
{
    uint8_t *to = arena_room(a, s.n + 1);
    size_t n = 0;
    for (size_t i = 0; i < s.n; i++, n++) {
        to[n] = is_argument && s.p[i] == '+' ? ' ' : s.p[i];
        if (s.p[i] == '%') {
            int high = i + 2 < s.n ? digit(s.p[i + 1]) : -1;
            int low = high < 0 ? -1 : digit(s.p[i + 2]);
            if (low < 0) {
                return refuse(why, "a '%' in the URL is not followed by two hexadecimal digits");
            }
            to[n] = (uint8_t)(high * 16 + low);
            i += 2;
        }
        if (to[n] < ' ' || to[n] == 0x7f) {
            return refuse(why, "the URL contains a control character. Remove it");
        }
    }
    *out = span_of(to, n);
    return true;
}

/* What stands before the next c, or all of it; rest goes on behind that. */
static struct span cut(struct span *rest, char c)
{
    const uint8_t *end = rest->n == 0 ? NULL : memchr(rest->p, c, rest->n);
    struct span piece = end == NULL ? *rest : span_of(rest->p, (size_t)(end - rest->p));
    *rest = end == NULL ? SPAN_NONE : span_of(end + 1, rest->n - piece.n - 1);
    return piece;
}

static bool read_path(struct span path, struct arena *a, struct http_target *out, const char **why)
{
    if (path.n == 0 || path.p[0] != '/') {
        return refuse(why, "the path does not begin with '/'");
    }
    path = span_of(path.p + 1, path.n - 1);
    while (path.n > 0) {
        bool is_last = memchr(path.p, '/', path.n) == NULL;
        struct span piece = cut(&path, '/');
        if (piece.n == 0) {
            return refuse(why, "the path has an empty segment. Remove the extra '/'");
        }
        out->is_folder = path.n == 0 && !is_last;
        if (out->parts_count == HTTP_PARTS_MAX) {
            return refuse(why, "the path has too many segments. '/v1' lists the routes");
        }
        if (!unescape(piece, false, a, &out->parts[out->parts_count++], why)) {
            return false;
        }
    }
    return true;
}

static bool read_args(struct span query, struct arena *a, struct http_target *out, const char **why)
{
    while (query.n > 0) {
        struct span value = cut(&query, '&');
        struct span name = cut(&value, '=');
        struct request_arg *arg = &out->args[out->args_count];
        if (name.n == 0 && value.n == 0) {
            continue; /* "?a=1&&b=2" */
        }
        if (out->args_count == REQUEST_ARGS_MAX) {
            return refuse(why, "the query string has too many arguments (the limit is 32)");
        }
        if (!unescape(name, true, a, &arg->name, why) || !unescape(value, true, a, &arg->value, why)) {
            return false;
        }
        for (size_t i = 0; i < out->args_count; i++) {
            if (span_eq(out->args[i].name, arg->name)) {
                return refuse(why, "the query string has the same argument twice. Give each argument once");
            }
        }
        out->args_count++;
    }
    return true;
}

bool http_target_read(struct span text, struct arena *a, struct http_target *out, const char **why)
{
    *out = (struct http_target){.parts_count = 0};
    struct span query = text;
    struct span path = cut(&query, '?');
    return read_path(path, a, out, why) && read_args(query, a, out, why);
}

bool http_target_read_form(struct span text, struct arena *a, struct http_target *out, const char **why)
{
    *out = (struct http_target){.parts_count = 0};
    return read_args(text, a, out, why);
}
