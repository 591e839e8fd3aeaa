#include "supervisor/http/ui/html.h"

#include <ctype.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "shard/ach/calendar/deadline.h"

#define COMMAND_SIZE 512
#define DAY_MS INT64_C(86400000)

static const char *escape_of(char c)
{
    switch (c) {
    case '&':
        return "&amp;";
    case '<':
        return "&lt;";
    case '>':
        return "&gt;";
    case '"':
        return "&quot;";
    case '\'':
        return "&#39;";
    default:
        return (unsigned char)c < ' ' || c == 0x7f ? "?" : NULL;
    }
}

static void put_text(struct bytes *out, const char *text, size_t n)
{
    size_t from = 0;
    for (size_t i = 0; i < n; i++) {
        const char *instead = escape_of(text[i]);
        if (instead != NULL) {
            bytes_append(out, text + from, i - from);
            bytes_append(out, instead, strlen(instead));
            from = i + 1;
        }
    }
    bytes_append(out, text + from, n - from);
}

/* What stands behind a '%'. Returns how long that is. */
static size_t put_one(struct bytes *out, const char *spec, va_list *args)
{
    if (spec[0] == 's') {
        const char *text = va_arg(*args, const char *);
        put_text(out, text, strlen(text));
    } else if (spec[0] == 'd') {
        bytes_printf(out, "%d", va_arg(*args, int));
    } else if (spec[0] == 'u') {
        bytes_printf(out, "%u", va_arg(*args, unsigned));
    } else if (strncmp(spec, "zu", 2) == 0) {
        bytes_printf(out, "%zu", va_arg(*args, size_t));
        return 2;
    } else if (strncmp(spec, "lld", 3) == 0) {
        bytes_printf(out, "%lld", va_arg(*args, long long));
        return 3;
    } else {
        CHECK(spec[0] == '%');
        bytes_append(out, "%", 1);
    }
    return 1;
}

void html_put(struct bytes *out, const char *fmt, ...)
{
    va_list args;
    va_start(args, fmt);
    while (*fmt != '\0') {
        size_t n = strcspn(fmt, "%");
        bytes_append(out, fmt, n);
        fmt += n;
        if (*fmt == '%') {
            fmt += 1 + put_one(out, fmt + 1, &args);
        }
    }
    va_end(args);
}

void html_put_url(struct bytes *out, const char *value)
{
    for (; *value != '\0'; value++) {
        unsigned char c = (unsigned char)*value;
        bytes_printf(out, (c < 0x80 && isalnum(c)) || c == '-' || c == '.' || c == '_' ? "%c" : "%%%02X", c);
    }
}

/* --- What documents hold ---------------------------------------------------------------------------- */

const char *ui_text(const json_t *o, const char *key)
{
    const char *text = json_string_value(json_object_get(o, key));
    return text == NULL ? "" : text;
}

long long ui_number(const json_t *o, const char *key)
{
    return json_integer_value(json_object_get(o, key));
}

void ui_count(struct bytes *out, long long n)
{
    char digits[24];
    int length = snprintf(digits, sizeof digits, "%lld", n < 0 ? -n : n);
    bytes_append(out, "-", n < 0 ? 1 : 0);
    for (int i = 0; i < length; i++) {
        bytes_append(out, ",", i > 0 && (length - i) % 3 == 0 ? 1 : 0);
        bytes_append(out, &digits[i], 1);
    }
}

void ui_money(struct bytes *out, long long cents)
{
    char text[DOLLARS_TEXT_SIZE];
    bytes_printf(out, "%s%s", cents < 0 ? "-" : "",
                 dollars_text((struct cents){cents < 0 ? -cents : cents}, text));
}

/* Parse "2026-11-23T22:00:00" at the start of a UTC time. Return false if it is not there. */
static bool parse_time(const char *time, int64_t *unix_ms)
{
    struct day day;
    int64_t seconds = 0;

    if (strlen(time) < strlen("2026-11-23T22:00:00") ||
        day_parse(span_of(time, DAY_TEXT_SIZE - 1), &day) != SG_OK) {
        return false;
    }
    for (size_t i = 0; i < 3; i++) {
        const char *digits = time + DAY_TEXT_SIZE + 3 * i;
        if (strspn(digits, "0123456789") != 2) {
            return false;
        }
        seconds = seconds * 60 + (int64_t)(digits[0] - '0') * 10 + (digits[1] - '0');
    }
    *unix_ms = (int64_t)day.n * DAY_MS + seconds * 1000;
    return true;
}

void ui_time(struct bytes *out, struct ui_clock clock, const char *time)
{
    char text[DEADLINE_TEXT_SIZE];
    int64_t at_ms;

    if (parse_time(time, &at_ms)) {
        html_put(out, "<time datetime=\"%s\">%s</time>", time,
                 local_time_text(clock.zone, at_ms, clock.now_ms, text));
    } else {
        html_put(out, "<span class=\"none\">-</span>");
    }
}

void ui_deadline(struct bytes *out, struct ui_clock clock, const char *time)
{
    char text[DEADLINE_TEXT_SIZE];
    int64_t at_ms;

    ui_time(out, clock, time);
    if (parse_time(time, &at_ms)) { /* The distance stays outside <time>, which does not wrap. */
        size_t time_length = strlen(local_time_text(clock.zone, at_ms, clock.now_ms, text));
        html_put(out, "%s", deadline_text(clock.zone, at_ms, clock.now_ms, text) + time_length);
    }
}

void ui_state(struct bytes *out, const char *state)
{
    static const struct {
        const char *look, *states;
    } looks[] = {
        {"good", " ok up healthy uploaded confirmed acknowledged done "},
        {"busy", " closed sealed claimed staged starting installing joins fetching stored reading pended "},
        {"odd", " degraded drained rebuilding waits leaves unconfirmed "},
        {"bad", " hold late missed stopped no-leader unreachable down refused unavailable abandoned rejected "
                "partly failed "},
    };
    char word[40];
    const char *look = "plain";
    (void)snprintf(word, sizeof word, " %s ", state);
    for (size_t i = 0; i < sizeof looks / sizeof looks[0]; i++) {
        look = strstr(looks[i].states, word) != NULL ? looks[i].look : look;
    }
    html_put(out, "<span class=\"state %s\">%s</span>", look, state);
}

void ui_command(struct bytes *out, const char *fmt, ...)
{
    char text[COMMAND_SIZE];
    va_list args;
    va_start(args, fmt);
    int n = vsnprintf(text, sizeof text, fmt, args);
    va_end(args);
    bool is_whole = n > 0 && (size_t)n < sizeof text; /* Half a command may do something else. */
    html_put(out, "<code class=\"command\">%s</code>", is_whole ? text : "");
}

/* Up to the closing quote; 0: it is no command, or more than words. */
static size_t command_length(const char *text)
{
    static const char start[] = "shardgate ";
    size_t n = strspn(text, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789 -_.,:/=@");
    return strncmp(text, start, sizeof start - 1) == 0 && text[n] == '\'' && n < COMMAND_SIZE ? n : 0;
}

void ui_advice(struct bytes *out, const char *text)
{
    while (*text != '\0') {
        const char *quote = strchr(text, '\'');
        size_t n = quote == NULL ? 0 : command_length(quote + 1);
        if (n > 0) {
            put_text(out, text, (size_t)(quote - text));
            ui_command(out, "%.*s", (int)n, quote + 1);
            text = quote + n + 2;
        } else {
            size_t plain = quote == NULL ? strlen(text) : (size_t)(quote - text) + 1;
            put_text(out, text, plain);
            text += plain;
        }
    }
}

void ui_attention(struct bytes *out, const json_t *row)
{
    /* Rows of other kinds may quote a bank, a server or an operator. */
    static const char *const own_words[] = {"capacity", "exceptions",  "held",     "left behind",
                                            "pace",     "quarantined", "rejected", "retention",
                                            "sealing",  "slow",        "window"};
    for (size_t i = 0; i < sizeof own_words / sizeof own_words[0]; i++) {
        if (strcmp(ui_text(row, "kind"), own_words[i]) == 0) {
            ui_advice(out, ui_text(row, "text"));
            return;
        }
    }
    html_put(out, "%s", ui_text(row, "text"));
}

/* --- Tables ------------------------------------------------------------------------------------------- */

void ui_table_begin(struct ui_table *t, struct bytes *out, const char *caption, const char *const *heads,
                    size_t heads_count)
{
    *t = (struct ui_table){.out = out, .heads = heads, .heads_count = heads_count, .at = heads_count};
    html_put(out, "<table role=\"table\"><caption>%s</caption><thead role=\"rowgroup\"><tr role=\"row\">",
             caption);
    for (size_t i = 0; i < heads_count; i++) {
        html_put(out, "<th role=\"columnheader\" scope=\"col\">%s", heads[i]);
    }
    html_put(out, "</thead><tbody role=\"rowgroup\">\n");
}

void ui_row(struct ui_table *t)
{
    CHECK(t->at == t->heads_count); /* The one before has all its cells. */
    t->at = 0;
    html_put(t->out, "<tr role=\"row\">");
}

void ui_cell(struct ui_table *t)
{
    CHECK(t->at < t->heads_count);
    html_put(t->out, "<td role=\"cell\" data-head=\"%s\">", t->heads[t->at++]);
}

void ui_table_end(struct ui_table *t)
{
    CHECK(t->at == t->heads_count);
    html_put(t->out, "</tbody></table>\n");
}
