/* Structured log lines: time, level, event, then key=value pairs.
 *
 *   2026-11-23T15:00:00.000Z info  leader.elected node=n1 aba=231380104 term=4 ...
 *
 * One line a call, written at once; safe from any thread. The sink is stderr
 * unless another is set (tests, the simulator). Not for money's record: that
 * is the replicated event table. */
#ifndef PROTO_BASE_LOGGER_H
#define PROTO_BASE_LOGGER_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "proto/base/bytes.h"
#include "proto/base/check.h"
#include "proto/base/limits.h"

enum log_level { LOG_DEBUG, LOG_INFO, LOG_WARN, LOG_ERROR };

/* Whose line it is. Zero fields are left out. */
struct log_scope {
    const char *node;  /* Name, or NULL. */
    uint32_t group;    /* Routing number as an integer; see has_group. */
    uint8_t has_group; /* The catalog is group 0, so 0 cannot mean none. */
    uint64_t term;
};

typedef void (*logger_sink)(void *impl, enum log_level level, const char *line);

/* A free text as a value, in quotes: why=%s with LOG_TEXT(why). Whoever cuts a
 * line into its values gets this one back whole, whatever is in it: quotes and
 * backslashes have a backslash before them, line ends are \n, and what is not
 * printable ASCII is \xNN. A text that is too long ends with ... in its quotes.
 * For all that may hold a blank or comes from outside; what is left are names
 * and numbers of our own. Valid until the end of the block. */
#define LOG_TEXT_SIZE 1024
#define LOG_TEXT(text) logger_text((text), (char[LOG_TEXT_SIZE]){0})
const char *logger_text(const char *text, char out[static LOG_TEXT_SIZE]);

/* event is a dotted name; fmt makes the key=value rest (may be ""). LOG_TEXT()
 * makes the quotes around values. scope may be NULL. */
void logger_line(enum log_level level, const struct log_scope *scope, const char *event, const char *fmt, ...)
    PRINTF_LIKE(4, 5);

#define LOG_EVENT(id, name, level, description) LOG_EVENT_##id,
enum log_event {
#include "proto/base/log_events.def"
    LOG_EVENTS
};
#undef LOG_EVENT

struct log_event_info {
    const char *name;
    enum log_level level;
};
extern const struct log_event_info log_events[LOG_EVENTS];

/* Log an event of log_events.def, at its usual level or at another. The rest is as for logger_line(). */
#define LOG(id, ...) LOG_NAMED(log_events[LOG_EVENT_##id].level, LOG_EVENT_##id, __VA_ARGS__)
#define LOG_AT(level, id, ...) LOG_NAMED(level, LOG_EVENT_##id, __VA_ARGS__)
#define LOG_NAMED(level, event, scope, ...) logger_line(level, scope, log_events[event].name, __VA_ARGS__)

/* Lines below level are dropped. Default LOG_INFO. */
void logger_set_level(enum log_level level);

/* --- How a node logs ------------------------------------------------------------------------- */

/* A part of the program: the first word of its events, "upload" of upload.retry. */
struct log_part {
    char name[LOG_PART_SIZE_MAX + 1];
    enum log_level level;
};

struct log_settings {
    enum log_level level; /* Of parts that have none of their own. */
    struct log_part parts[LOG_PARTS_MAX];
    size_t parts_count;
    bool is_json;      /* On stderr an object a line; all values are texts. */
    bool has_priority; /* There "<4>" stands before each line: journald takes it for the level. */
    /* So many lines of one event go to stderr until logger_tell_dropped() is called; 0: all. */
    unsigned same_max;
};

/* From the next line on, also while other threads log. */
void logger_set(const struct log_settings *settings);
/* A line log.dropped for each event of which lines were dropped since the last call; then
 * each may come same_max times again. */
void logger_tell_dropped(const struct log_scope *scope);
/* The newest lines that went to stderr, or that a sink has kept, as texts, oldest first; appended. At most
 * LOG_KEPT_BYTES. */
void logger_recent(struct bytes *out);

/* For a sink: logger_recent() tells of this line, too. */
void logger_keep(const char *line);

/* Where lines go; sink NULL restores stderr. clock_ms NULL: the real clock. */
void logger_set_sink(logger_sink sink, void *impl, int64_t (*clock_ms)(void *impl));

#endif
