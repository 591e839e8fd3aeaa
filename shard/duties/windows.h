/* Closing windows at their time. Private to shard/.
 *
 * As ready leader: for each configured window of a day that has windows, once
 * its time has come, one command: CLOSE, or what the policy for missed windows
 * says. A window that has a row is done, whoever made it, so a second leader, a
 * clock that is set back or a hand that was quicker never closes it twice.
 *
 *   closed within WINDOW_GRACE_MS of its time      CLOSE
 *   later, upload_late_until, before that minute   CLOSE (late)
 *   later, upload_late_until, after it             MISSED (its transfers go to the next)
 *   later, next_window                             MISSED
 *   later, hold                                    CLOSE (late, hold)
 *
 * Never before the shard's settings came into force (a window that they bring forward to a time
 * that has passed on that day closes as they come), and no more than MISSED_WINDOW_DAYS_MAX days back. The wall clock may jump: it is read again
 * at least every WINDOW_LOOK_MS. */
#ifndef SHARD_DUTIES_WINDOWS_H
#define SHARD_DUTIES_WINDOWS_H

#include "shard/ach/calendar/window.h"
#include "shard/duties/duty.h"

struct windows {
    struct duty_env *env;
    struct task timer;
    bool busy;          /* A command is under way. */
    int64_t closing_ms; /* Of the window that it is about. */
    bool is_waiting;    /* For new settings, which are under way. */
    bool is_caught_up;  /* Nothing is overdue: new settings may come in. */
    bool has_next;      /* What closes next, and was not closed by hand already. */
    struct window_time next;
    struct day closed_day; /* Of that day's windows whose time is still to come, */
    uint32_t closed;  /* these are closed already, by hand: a bit each, by their place in the settings. */
    int64_t since_ms; /* When the settings came into force: windows until then are not theirs. */
    bool has_since;
    bool is_searching; /* since_ms is that of the newest settings among the events up to searched. */
    uint64_t searched;
    int64_t checked_ms;    /* All windows until then have rows. */
    int64_t offset_ms;     /* Wall clock less monotonic, at the last look. */
    uint32_t tries;        /* Failures in a row. */
    bool is_clock_told;    /* That nobody knows which clock is right. */
    struct day manual_day; /* Names "M<n>" given on that day: */
    unsigned manual_count;
};

void windows_init(struct windows *w, struct duty_env *env);
/* Leadership began: forget what was known. */
void windows_start(struct windows *w);
void windows_stop(struct windows *w);
/* Do what is due and arm the timer for what is next. */
void windows_look(struct windows *w);

/* A person's CLOSE was applied: what closes next may be another one. Follow with windows_look(). */
void windows_told(struct windows *w);
/* The windows that close then or later are open for what is proposed now. */
int64_t windows_open_ms(const struct windows *w);
/* Was closed by hand before its time: nothing goes with it any more. */
bool windows_is_closed(const struct windows *w, const struct window_time *t);
/* What closes next for a stream (NULL: for the shard), at from_ms or later, and is not closed already. The shard
 * has settings and a zone. SG_NOTFOUND: as window_next_of(). */
MUST_USE enum sg_err windows_next_of(const struct windows *w, const struct stream_settings *stream,
                                     int64_t from_ms, struct window_time *out);

/* Every window whose time has come has its row: new settings may come into
 * force without a window of the old ones being lost. */
bool windows_none_overdue(struct windows *w);
/* New settings are proposed: what closes now would stand behind them in the log and go by the old ones, so
 * nothing closes until windows_go_on(), whatever became of them. What is due by then closes then. */
void windows_wait(struct windows *w);
void windows_go_on(struct windows *w);
/* New settings came into force. Follow with windows_look(). */
void windows_settings_changed(struct windows *w);

/* A person's CLOSE: set window (its day is today) and the other fields of c.
 * name is a configured window, or empty: then the window is called "M<n>" and
 * has no upload_by.
 * SG_NOTFOUND: no window of that name; SG_UNAVAILABLE: no settings yet;
 * SG_CORRUPT, SG_IO. why says which. */
MUST_USE enum sg_err windows_manual(struct windows *w, struct command *c, char *why, size_t why_size);

/* What to do with a window whose time has come; separate for its test. */
enum window_action { WINDOW_CLOSE = 1, WINDOW_CLOSE_LATE, WINDOW_CLOSE_HELD, WINDOW_LEAVE };
enum window_action window_due_action(const struct settings *s, const struct zone *zone,
                                     const struct window_time *due, int64_t now_ms);

#endif
