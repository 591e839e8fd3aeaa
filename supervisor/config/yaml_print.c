#include "supervisor/config/yaml_print.h"

#include <stdarg.h>
#include <stdio.h>

#include "proto/base/limits.h"

/* If s begins with a character that YAML or a terminal would act on, return its size in UTF-8. Otherwise return 0. */
static size_t control_at(struct span s, unsigned *code)
{
    *code = s.p[0];
    if (s.n >= 2 && s.p[0] == 0xc2 && s.p[1] < 0xa0) {
        *code = s.p[1];
        return 2;
    }
    if (s.n >= 3 && s.p[0] >> 4 == 0xe) {
        *code = (s.p[0] & 0x0fu) << 12 | (s.p[1] & 0x3fu) << 6 | (s.p[2] & 0x3fu);
        return *code == 0x2028 || *code == 0x2029 || *code == 0xfeff || *code >= 0xfffe ? 3 : 0;
    }
    return *code < 0x20 || *code == 0x7f ? 1 : 0;
}

void yaml_print_text(struct bytes *out, struct span s)
{
    bytes_append(out, "\"", 1);
    for (size_t i = 0; i < s.n;) {
        unsigned code;
        size_t size = control_at(span_of(s.p + i, s.n - i), &code);
        if (size > 0) {
            bytes_printf(out, "\\u%04x", code);
            i += size;
            continue;
        }
        if (s.p[i] == '"' || s.p[i] == '\\') {
            bytes_append(out, "\\", 1);
        }
        bytes_append(out, &s.p[i++], 1);
    }
    bytes_append(out, "\"", 1);
}

void yaml_print_field(struct bytes *out, const char *indent, const char *key, struct span value)
{
    if (value.n > 0) {
        bytes_printf(out, "%s%s: ", indent, key);
        yaml_print_text(out, value);
        bytes_append(out, "\n", 1);
    }
}

void yaml_put_key(struct yaml_writer *w, const char *key)
{
    if (w->is_flow) {
        bytes_printf(w->out, "%s%s:", w->has_entry ? ", " : "", key);
    } else {
        bytes_printf(w->out, "%*s%s:", w->indent, "", key);
    }
    w->has_entry = true;
}

void yaml_put_end(struct yaml_writer *w)
{
    if (!w->is_flow) {
        bytes_append(w->out, "\n", 1);
    }
}

void yaml_put_name(struct yaml_writer *w, struct span name)
{
    CHECK(!w->is_flow);
    bytes_printf(w->out, "%*s", w->indent, "");
    yaml_print_text(w->out, name);
    bytes_append(w->out, ":", 1);
}

struct yaml_writer yaml_put_block(struct yaml_writer *w, const char *key)
{
    CHECK(!w->is_flow);
    yaml_put_key(w, key);
    yaml_put_end(w);
    return (struct yaml_writer){.out = w->out, .indent = w->indent + 2};
}

void yaml_put(struct yaml_writer *w, const char *key, const char *format, ...)
{
    char value[ADDRESS_SIZE_MAX + 1];
    va_list arguments;
    va_start(arguments, format);
    int size = vsnprintf(value, sizeof value, format, arguments);
    va_end(arguments);
    CHECK(size >= 0 && (size_t)size < sizeof value);
    yaml_put_key(w, key);
    bytes_printf(w->out, " %s", value);
    yaml_put_end(w);
}

void yaml_put_clock(struct yaml_writer *w, const char *key, unsigned minute)
{
    yaml_put(w, key, "\"%02u:%02u\"", minute / 60, minute % 60);
}

void yaml_put_text(struct yaml_writer *w, const char *key, struct span text)
{
    if (text.n > 0) {
        yaml_put_key(w, key);
        bytes_append(w->out, " ", 1);
        yaml_print_text(w->out, text);
        yaml_put_end(w);
    }
}

void yaml_put_texts(struct yaml_writer *w, const char *key, const struct span *texts, size_t count)
{
    yaml_put_key(w, key);
    bytes_printf(w->out, " [");
    for (size_t i = 0; i < count; i++) {
        bytes_printf(w->out, "%s", i == 0 ? "" : ", ");
        yaml_print_text(w->out, texts[i]);
    }
    bytes_printf(w->out, "]");
    yaml_put_end(w);
}

void yaml_put_set(struct yaml_writer *w, const char *key, uint32_t set, const char *const *names,
                  size_t count, bool is_quoted)
{
    const char *quote = is_quoted ? "\"" : "";
    const char *comma = "";
    yaml_put_key(w, key);
    bytes_printf(w->out, " [");
    for (size_t i = 0; i < count; i++) {
        if ((set >> i & 1) != 0 && names[i] != NULL) {
            bytes_printf(w->out, "%s%s%s%s", comma, quote, names[i], quote);
            comma = ", ";
        }
    }
    bytes_printf(w->out, "]");
    yaml_put_end(w);
}
