#define _GNU_SOURCE /* memrchr() */
#include "supervisor/banks/ftp/ftp_text.h"

#include <stdio.h>
#include <string.h>

#include "proto/base/units.h"

static bool is_digit(uint8_t c)
{
    return c >= '0' && c <= '9';
}

bool ftp_reply_read(struct span line, struct ftp_reply *out)
{
    size_t n = 0;
    if (line.n < 4 || !is_digit(line.p[0]) || !is_digit(line.p[1]) || !is_digit(line.p[2]) ||
        line.p[3] != ' ') {
        return false;
    }
    int code = (line.p[0] - '0') * 100 + (line.p[1] - '0') * 10 + (line.p[2] - '0');
    if (code < 200 || code > 599) {
        return false;
    }
    for (size_t i = 4; i < line.n && line.p[i] != '\r' && line.p[i] != '\n' && n < sizeof out->text - 1;
         i++) {
        out->text[n++] = line.p[i] >= ' ' && line.p[i] <= '~' ? (char)line.p[i] : '?';
    }
    out->text[n] = '\0';
    out->code = code;
    return true;
}

void ftp_talk_begin(struct ftp_talk *t, const char *const *commands, size_t count, struct ftp_reply *replies)
{
    *t = (struct ftp_talk){.commands = commands, .replies = replies, .count = count, .is_ascii = t->is_ascii};
    for (size_t i = 0; i < count; i++) {
        replies[i] = (struct ftp_reply){.code = 0};
    }
}

void ftp_talk_sent(struct ftp_talk *t, struct span line)
{
    struct ftp_reply *reply = NULL;
    while (line.n > 0 && (line.p[line.n - 1] == '\n' || line.p[line.n - 1] == '\r')) {
        line.n--;
    }
    t->is_ascii = span_is(line, "TYPE A") || (t->is_ascii && !span_is(line, "TYPE I"));
    if (t->at < t->count && span_is(line, t->commands[t->at])) {
        reply = &t->replies[t->at++];
        reply->is_asked = true;
    }
    if (t->waiting_count == FTP_WAITING_MAX) {
        t->is_lost = true;
        return;
    }
    t->waiting[t->waiting_count++] = reply;
}

void ftp_talk_came(struct ftp_talk *t, struct span line)
{
    struct ftp_reply read = {.is_asked = true};
    if (t->waiting_count == 0 || t->is_lost || !ftp_reply_read(line, &read)) { /* 220 comes unasked. */
        return;
    }
    if (t->waiting[0] != NULL) {
        *t->waiting[0] = read;
    }
    memmove(&t->waiting[0], &t->waiting[1], --t->waiting_count * sizeof t->waiting[0]);
}

bool ftp_path_read(const char *text, char *out, size_t size)
{
    const char *p = strchr(text, '"');
    size_t n = 0;
    for (p = p == NULL ? "" : p + 1; *p != '\0' && n + 1 < size; p++) {
        if (*p == '"' && *++p != '"') {
            out[n] = '\0';
            return n > 0;
        }
        out[n++] = *p;
    }
    return false;
}

bool ftp_size_read(const char *text, uint64_t *out)
{
    const char *p = text;
    uint64_t size = 0;
    for (; is_digit((uint8_t)*p); p++) {
        if (__builtin_mul_overflow(size, 10u, &size) ||
            __builtin_add_overflow(size, (uint64_t)(*p - '0'), &size)) {
            return false;
        }
    }
    *out = size;
    return p != text && (*p == '\0' || *p == ' ');
}

int64_t ftp_time_read(const char *text)
{
    char date[DAY_TEXT_SIZE];
    struct day day;
    int64_t time = 0;
    for (size_t i = 0; i < 14; i++) {
        if (!is_digit((uint8_t)text[i])) {
            return 0;
        }
        time = i < 8 ? 0 : time * 10 + (text[i] - '0'); /* HHMMSS */
    }
    (void)snprintf(date, sizeof date, "%.4s-%.2s-%.2s", text, text + 4, text + 6);
    if (day_parse(span_str(date), &day) != SG_OK) {
        return 0;
    }
    return (((day.n * 24ll + time / 10000) * 60 + time / 100 % 100) * 60 + time % 100) * 1000;
}

bool ftp_details_is_no_file(struct span line)
{
    static const char total[] = "total ";
    static const char dos_dir[] = " <DIR> ";
    size_t n = sizeof total - 1;
    bool is_total = line.n > n && memcmp(line.p, total, n) == 0 && is_digit(line.p[n]);
    bool is_unix_dir = line.n > 10 && line.p[0] == 'd' && (line.p[1] == 'r' || line.p[1] == '-') &&
                       (line.p[2] == 'w' || line.p[2] == '-');
    return is_total || is_unix_dir || memmem(line.p, line.n, dos_dir, sizeof dos_dir - 1) != NULL;
}

static void line_end(struct ftp_names *names)
{
    size_t n = names->n;
    n -= n > 0 && names->line[n - 1] == '\r';
    const char *slash = memrchr(names->line, '/', n);
    size_t from = slash == NULL ? 0 : (size_t)(slash - names->line) + 1;
    if (names->has_details && n > 0) {
        names->take(names->arg, span_of(names->line, n));
    } else if (!names->is_long && n > from) {
        names->take(names->arg, span_of(names->line + from, n - from));
    }
    names->n = 0;
    names->is_long = false;
}

void ftp_names_take(struct ftp_names *names, struct span part)
{
    for (size_t i = 0; i < part.n; i++) {
        if (part.p[i] == '\n') {
            line_end(names);
        } else if (names->n == sizeof names->line) {
            names->is_long = true;
        } else {
            names->line[names->n++] = (char)part.p[i];
        }
    }
}

void ftp_names_end(struct ftp_names *names)
{
    if (names->n > 0) {
        line_end(names);
    }
}
