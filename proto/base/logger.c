#include "proto/base/logger.h"

#include <errno.h>
#include <pthread.h>
#include <stdarg.h>
#include <stdatomic.h>
#include <stdio.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "proto/base/logger_json.h"
#include "proto/base/units.h"

#define LINE_SIZE LOG_LINE_SIZE
#define LINE_CUT "..."
#define EVENT_SIZE 48
#define LOG_TEXT_CUT "...\""

struct logger_output {
    logger_sink sink; /* NULL: stderr. */
    void *impl;
    int64_t (*clock_ms)(void *impl);
};

/* How a line looks on stderr. */
struct log_style {
    bool is_json, has_priority;
};

/* Lines of one event since they were counted anew. */
struct counted {
    char event[EVENT_SIZE];
    unsigned lines, dropped;
};

static _Atomic int logger_lowest = LOG_INFO; /* Of all parts: what is below needs no look at them. */
static pthread_mutex_t logger_lock = PTHREAD_MUTEX_INITIALIZER;
/* Under the lock. */
static struct logger_output logger_output;
static struct log_settings logger_settings = {.level = LOG_INFO};
static struct counted logger_counted[LOG_EVENTS_MAX];
static char logger_kept[LOG_KEPT_BYTES]; /* The newest lines, in a ring. */
static size_t logger_kept_count;         /* Bytes ever written there. */

/* One spare byte stays free for the newline. */
struct line {
    char text[LINE_SIZE + 1];
    size_t n;
};

static const char *level_text(enum log_level level)
{
    static const char *const texts[] = {"debug", "info ", "warn ", "error"};
    return (unsigned)level < sizeof(texts) / sizeof(texts[0]) ? texts[level] : "?    ";
}

/* The level from which on lines of this event are wanted. */
static enum log_level level_of(const struct log_settings *s, const char *event)
{
    size_t n = strcspn(event, ".");
    for (size_t i = 0; i < s->parts_count; i++) {
        if (strlen(s->parts[i].name) == n && memcmp(s->parts[i].name, event, n) == 0) {
            return s->parts[i].level;
        }
    }
    return s->level;
}

/* One more line of this event: too many? */
static bool is_over(const char *event, unsigned same_max)
{
    for (size_t i = 0; i < LOG_EVENTS_MAX; i++) {
        struct counted *c = &logger_counted[i];
        if (c->event[0] == '\0') {
            (void)snprintf(c->event, sizeof c->event, "%s", event);
        }
        if (strncmp(c->event, event, sizeof c->event - 1) == 0) {
            bool is_one_too_many = c->lines >= same_max;
            c->lines += !is_one_too_many;
            c->dropped += is_one_too_many;
            return is_one_too_many;
        }
    }
    return false;
}

/* false: the line is not wanted. */
static bool admit(enum log_level level, const char *event, struct logger_output *output,
                  struct log_style *style)
{
    (void)pthread_mutex_lock(&logger_lock);
    const struct log_settings *s = &logger_settings;
    bool is_wanted = level >= level_of(s, event) &&
                     (logger_output.sink != NULL || s->same_max == 0 || !is_over(event, s->same_max));
    *output = logger_output;
    *style = (struct log_style){.is_json = s->is_json, .has_priority = s->has_priority};
    (void)pthread_mutex_unlock(&logger_lock);
    return is_wanted;
}

static int64_t real_clock_ms(void)
{
    struct timespec now;
    (void)clock_gettime(CLOCK_REALTIME, &now);
    return (int64_t)now.tv_sec * 1000 + now.tv_nsec / 1000000;
}

static void PRINTF_LIKE(2, 0) line_vadd(struct line *l, const char *fmt, va_list args)
{
    size_t room = LINE_SIZE - l->n;
    int n = vsnprintf(l->text + l->n, room, fmt, args);
    if (n < 0) {
        return;
    }
    if ((size_t)n < room) {
        l->n += (size_t)n;
        return;
    }
    l->n = LINE_SIZE - 1;
    memcpy(l->text + l->n - strlen(LINE_CUT), LINE_CUT, strlen(LINE_CUT));
}

static void PRINTF_LIKE(2, 3) line_add(struct line *l, const char *fmt, ...)
{
    va_list args;
    va_start(args, fmt);
    line_vadd(l, fmt, args);
    va_end(args);
}

static void line_add_scope(struct line *l, const struct log_scope *scope)
{
    if (scope == NULL) {
        return;
    }
    if (scope->node != NULL) {
        line_add(l, " node=%s", scope->node);
    }
    if (scope->has_group && scope->group <= 1) { /* No routing numbers. */
        line_add(l, " group=%s", scope->group == 0 ? "catalog" : "audit");
    } else if (scope->has_group) {
        line_add(l, " aba=%09u", (unsigned)scope->group);
    }
    if (scope->term != 0) {
        line_add(l, " term=%llu", (unsigned long long)scope->term);
    }
}

/* The last net: whatever was handed over, it is one line. */
static void line_tame(struct line *l)
{
    for (size_t i = 0; i < l->n; i++) {
        unsigned char c = (unsigned char)l->text[i];
        if (c < 0x20 || c == 0x7f) {
            l->text[i] = '?';
        }
    }
    l->text[l->n] = '\0';
}

void logger_keep(const char *line)
{
    size_t n = strlen(line);
    (void)pthread_mutex_lock(&logger_lock);
    for (size_t i = 0; i <= n; i++) {
        logger_kept[logger_kept_count++ % LOG_KEPT_BYTES] = i < n ? line[i] : '\n';
    }
    (void)pthread_mutex_unlock(&logger_lock);
}

static void line_write(enum log_level level, const struct line *l, struct log_style style)
{
    static const int priorities[] = {7, 6, 4, 3}; /* syslog's: debug, informational, warning, error. */
    char text[LOG_JSON_SIZE + 8];
    ssize_t written = 0;
    size_t n = 0;

    logger_keep(l->text);
    if (style.has_priority) {
        n = (size_t)snprintf(text, sizeof text, "<%d>", priorities[level]);
    }
    if (style.is_json) {
        n += logger_json(l->text, text + n);
    } else {
        memcpy(text + n, l->text, l->n);
        n += l->n;
    }
    text[n++] = '\n';
    do {
        written = write(STDERR_FILENO, text, n);
    } while (written < 0 && errno == EINTR);
    /* There is no place left to report to when stderr is gone. */
}

/* How c stands within quotes; its length. */
static size_t escaped(unsigned char c, char out[5])
{
    if (c == '\n') {
        return (size_t)snprintf(out, 5, "\\n");
    }
    if (c == '"' || c == '\\') {
        return (size_t)snprintf(out, 5, "\\%c", c);
    }
    return (size_t)snprintf(out, 5, c < 0x20 || c > 0x7e ? "\\x%02x" : "%c", c);
}

const char *logger_text(const char *text, char out[static LOG_TEXT_SIZE])
{
    const size_t end = LOG_TEXT_SIZE - sizeof LOG_TEXT_CUT; /* What closes the text fits behind it. */
    char c[5];
    size_t at = 1;
    out[0] = '"';
    for (; *text != '\0'; text++) {
        size_t n = escaped((unsigned char)*text, c);
        if (at + n > end) {
            (void)snprintf(out + at, LOG_TEXT_SIZE - at, LOG_TEXT_CUT);
            return out;
        }
        memcpy(out + at, c, n);
        at += n;
    }
    (void)snprintf(out + at, LOG_TEXT_SIZE - at, "\"");
    return out;
}

#define LOG_EVENT(id, name, level, description) {name, level},
const struct log_event_info log_events[LOG_EVENTS] = {
#include "proto/base/log_events.def"
};
#undef LOG_EVENT

void logger_line(enum log_level level, const struct log_scope *scope, const char *event, const char *fmt, ...)
{
    struct logger_output output;
    struct log_style style;
    if ((int)level < atomic_load_explicit(&logger_lowest, memory_order_relaxed) ||
        !admit(level, event, &output, &style)) {
        return;
    }
    int64_t now_ms = output.clock_ms != NULL ? output.clock_ms(output.impl) : real_clock_ms();
    char when[TIME_TEXT_SIZE];
    struct line l;
    l.n = 0;
    line_add(&l, "%s %s %s", time_text(now_ms, when), level_text(level), event);
    line_add_scope(&l, scope);
    if (fmt[0] != '\0') {
        line_add(&l, " ");
        va_list args;
        va_start(args, fmt);
        line_vadd(&l, fmt, args);
        va_end(args);
    }
    line_tame(&l);
    if (output.sink != NULL) {
        output.sink(output.impl, level, l.text);
    } else {
        line_write(level, &l, style);
    }
}

void logger_set(const struct log_settings *settings)
{
    enum log_level lowest = settings->level;
    for (size_t i = 0; i < settings->parts_count; i++) {
        lowest = settings->parts[i].level < lowest ? settings->parts[i].level : lowest;
    }
    (void)pthread_mutex_lock(&logger_lock);
    logger_settings = *settings;
    (void)pthread_mutex_unlock(&logger_lock);
    atomic_store_explicit(&logger_lowest, (int)lowest, memory_order_relaxed);
}

void logger_set_level(enum log_level level)
{
    const struct log_settings settings = {.level = level};
    logger_set(&settings);
}

void logger_tell_dropped(const struct log_scope *scope)
{
    for (size_t i = 0; i < LOG_EVENTS_MAX; i++) {
        (void)pthread_mutex_lock(&logger_lock);
        struct counted c = logger_counted[i];
        logger_counted[i].lines = 0;
        logger_counted[i].dropped = 0;
        (void)pthread_mutex_unlock(&logger_lock);
        if (c.event[0] == '\0') {
            return;
        }
        if (c.dropped > 0) {
            LOG(LOG_DROPPED, scope, "event=%s lines=%u", c.event, c.dropped);
        }
    }
}

void logger_recent(struct bytes *out)
{
    (void)pthread_mutex_lock(&logger_lock);
    size_t from = logger_kept_count > LOG_KEPT_BYTES ? logger_kept_count - LOG_KEPT_BYTES : 0;
    bool is_whole = from == 0; /* Else the oldest one was overwritten, at least in part. */
    for (; !is_whole && from < logger_kept_count; from++) {
        is_whole = logger_kept[from % LOG_KEPT_BYTES] == '\n';
    }
    for (; from < logger_kept_count; from++) {
        bytes_append(out, &logger_kept[from % LOG_KEPT_BYTES], 1);
    }
    (void)pthread_mutex_unlock(&logger_lock);
}

void logger_set_sink(logger_sink sink, void *impl, int64_t (*clock_ms)(void *impl))
{
    (void)pthread_mutex_lock(&logger_lock);
    logger_output = (struct logger_output){sink, impl, clock_ms};
    (void)pthread_mutex_unlock(&logger_lock);
}
