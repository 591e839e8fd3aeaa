#include "shard/duties/windows.h"

#include <stdio.h>
#include <string.h>

#include "proto/base/fault.h"

#define DAY_MS (24ll * 3600 * 1000)

CHECK_STATIC(WINDOWS_MAX <= 32, "struct windows has a bit for each window of a day");

static void on_timer(struct task *t)
{
    windows_look(CONTAINER_OF(t, struct windows, timer));
}

void windows_init(struct windows *w, struct duty_env *env)
{
    *w = (struct windows){.env = env, .manual_day = DAY_NONE};
    w->timer.run = on_timer;
}

void windows_start(struct windows *w)
{
    windows_stop(w);
    w->has_since = false;
    w->is_searching = false;
    w->checked_ms = 0;
    w->tries = 0;
    w->is_clock_told = false;
}

void windows_stop(struct windows *w)
{
    loop_cancel(w->env->loop, &w->timer);
    w->busy = false;
    w->is_waiting = false;
    w->is_caught_up = false;
    w->has_next = false;
    w->closed = 0;
}

/* --- What is due ------------------------------------------------------------ */

enum window_action window_due_action(const struct settings *s, const struct zone *zone,
                                     const struct window_time *due, int64_t now_ms)
{
    if (now_ms < due->close_ms + WINDOW_GRACE_MS || FAULT_BUG("late-as-usual")) {
        return WINDOW_CLOSE;
    }
    switch (s->shard.missed) {
    case MISSED_HOLD:
        return WINDOW_CLOSE_HELD;
    case MISSED_UPLOAD_LATE_UNTIL:
        return now_ms < window_late_until_ms(s, zone, due->day, due->window) ? WINDOW_CLOSE_LATE
                                                                             : WINDOW_LEAVE;
    case MISSED_NEXT_WINDOW:
    default:
        return WINDOW_LEAVE;
    }
}

static struct window_id id_of(const struct settings *s, const struct window_time *t)
{
    struct window_id id = {.day = t->day};
    (void)span_cstr(s->shard.windows[t->window].name, id.name, sizeof id.name);
    return id;
}

/* SG_OK: has_row is set. */
static enum sg_err look_up(struct rows *rows, const struct window_id *id, bool *has_row)
{
    struct window_row row;
    enum sg_err err = state_window(rows, id, &row);
    *has_row = err == SG_OK && !FAULT_BUG("window-twice");
    return err == SG_NOTFOUND ? SG_OK : err;
}

/* When window i of that day closes, or should have. An exception may come in after the time that it names: the
 * window was open by its usual time until then and by the new one would never close on that day, so it closes at
 * once. Where it has closed already its row says so, as of all others. */
static int64_t close_of(const struct windows *w, struct day day, size_t i)
{
    const struct duty_settings *d = w->env->settings;
    int64_t close_ms = window_close_ms(&d->s, d->zone, day, i);
    int64_t usual_ms = zone_unix_ms(d->zone, day, d->s.shard.windows[i].close_minute);
    return close_ms <= w->since_ms && w->since_ms < usual_ms ? w->since_ms + 1 : close_ms;
}

/* The oldest window of one day in (after_ms, now_ms] that has no row, if it is
 * older than *due. */
static enum sg_err scan_day(struct windows *w, struct rows *rows, struct day day, int64_t after_ms,
                            int64_t now_ms, struct window_time *due)
{
    const struct duty_settings *d = w->env->settings;
    if (!window_is_day(&d->s, day)) {
        return SG_OK;
    }
    for (size_t i = 0; i < d->s.shard.windows_count; i++) {
        struct window_time t = {i, day, close_of(w, day, i)};
        if (t.close_ms <= after_ms || t.close_ms > now_ms || t.close_ms >= due->close_ms) {
            continue;
        }
        struct window_id id = id_of(&d->s, &t);
        bool has_row;
        enum sg_err err = look_up(rows, &id, &has_row);
        if (err != SG_OK) {
            return err;
        }
        if (!has_row) {
            *due = t;
        }
    }
    return SG_OK;
}

/* The oldest window whose time has come and that has no row. SG_NOTFOUND. */
static enum sg_err find_due(struct windows *w, struct rows *rows, int64_t now_ms, struct window_time *due)
{
    int64_t after_ms = w->checked_ms > w->since_ms ? w->checked_ms : w->since_ms;
    if (after_ms < now_ms - MISSED_WINDOW_DAYS_MAX * DAY_MS) {
        after_ms = now_ms - MISSED_WINDOW_DAYS_MAX * DAY_MS;
    }
    struct day day = zone_local(w->env->settings->zone, after_ms).day;
    struct day last = zone_local(w->env->settings->zone, now_ms).day;
    due->close_ms = INT64_MAX;
    for (; day.n <= last.n && due->close_ms == INT64_MAX; day.n++) {
        enum sg_err err = scan_day(w, rows, day, after_ms, now_ms, due);
        if (err != SG_OK) {
            return err;
        }
    }
    return due->close_ms == INT64_MAX ? SG_NOTFOUND : SG_OK;
}

/* Before LEVEL_SETTINGS_TIME: the newest settings' time is an event's, if that is among
 * the last ones; else that of the first thing that happened to the shard. A page of
 * events a look (L-3); SG_BUSY: there are more. */
static enum sg_err search_events(struct windows *w, struct rows *rows, uint64_t next_event)
{
    struct arena a = ARENA_INIT;
    struct event_row *events;
    size_t count = 0;
    bool is_first = !w->is_searching;
    enum sg_err err = state_events(rows, is_first ? 0 : w->searched, is_first ? 1 : SETTINGS_EVENTS_PAGE, &a,
                                   &events, &count);
    for (size_t i = 0; err == SG_OK && i < count; i++) {
        bool is_it = is_first || span_is(events[i].kind, "settings.changed");
        w->since_ms = is_it ? events[i].time_ms : w->since_ms;
        w->searched = events[i].cursor;
    }
    arena_release(&a);
    if (is_first && next_event > SETTINGS_EVENTS_BACK) {
        w->searched = next_event - SETTINGS_EVENTS_BACK;
    }
    w->is_searching = err == SG_OK && count > 0;
    return w->is_searching ? SG_BUSY : err;
}

/* No window is older than the settings in force: when these came, nothing was
 * overdue by the ones before (configure.c). */
static enum sg_err load_since(struct windows *w, struct rows *rows)
{
    struct counters_row counters;
    enum sg_err err = state_counters(rows, &counters);
    if (err == SG_OK && counters.settings_ms != 0) {
        w->since_ms = counters.settings_ms;
    } else if (err == SG_OK) {
        err = search_events(w, rows, counters.next_event);
    }
    w->has_since = err == SG_OK;
    if (w->has_since && FAULT_BUG("missed-forgotten")) {
        w->since_ms = duty_now_ms(w->env);
    }
    return err;
}

/* What came in the future came by a clock that was ahead, and now is right. The
 * windows until then are ours, from the last minute on. */
static void bound_since(struct windows *w, int64_t now_ms)
{
    if (w->since_ms > now_ms) {
        w->since_ms = now_ms - WINDOW_GRACE_MS;
    }
}

static enum sg_err read_due(struct windows *w, int64_t now_ms, struct window_time *due)
{
    struct duty_read r;
    enum sg_err err = duty_read_begin(&r, w->env->kv, w->env->routing_number.n);
    if (err != SG_OK) {
        return err;
    }
    if (!w->has_since) {
        err = load_since(w, &r.rows);
    }
    if (err == SG_OK) {
        bound_since(w, now_ms);
        err = find_due(w, &r.rows, now_ms, due);
    }
    duty_read_end(&r);
    return err;
}

/* SG_OK: the oldest window that is due, and what to do with it. */
static enum sg_err decide(struct windows *w, int64_t now_ms, struct window_time *due,
                          enum window_action *action)
{
    const struct duty_settings *d = w->env->settings;
    enum sg_err err = read_due(w, now_ms, due);
    if (err != SG_OK) {
        return err;
    }
    *action = window_due_action(&d->s, d->zone, due, now_ms);
    return SG_OK;
}

/* --- Acting ------------------------------------------------------------------ */

static void retry_later(struct windows *w, const char *what, const char *why)
{
    struct log_scope scope = duty_scope(w->env);
    w->tries++;
    LOG(WINDOW_RETRY, &scope, "what=%s why=%s tries=%u", what, LOG_TEXT(why), w->tries);
    if (w->tries == WINDOW_ALERT_TRIES) {
        char text[320];
        (void)snprintf(text, sizeof text, "cannot close windows at their cutoff: %s. The leader keeps trying",
                       why);
        duty_alert(w->env, 0, text);
    }
    loop_after(w->env->loop, &w->timer, duty_backoff_ms(w->env, w->tries));
}

static void on_applied(void *owner, enum sg_err err, const struct command_result *result)
{
    struct windows *w = owner;
    w->busy = false;
    if (err == SG_OK) {
        err = result->err;
    }
    if (err != SG_OK) {
        char why[256];
        retry_later(w, "close",
                    result != NULL ? span_cstr(result->reason, why, sizeof why) : sg_err_text(err));
        return;
    }
    FAULT_POINT("window.closed");
    w->tries = 0;
    duty_wake(w->env, DUTY_WINDOWS | DUTY_SEALING | DUTY_OVERDUE);
}

/* As a CLOSE has it. */
static int64_t upload_by_ms(const struct duty_settings *d, struct day day, size_t window)
{
    int64_t ms = window_upload_by_ms(&d->s, d->zone, day, window);
    return ms == INT64_MAX ? 0 : ms;
}

static void act(struct windows *w, const struct window_time *due, enum window_action action, int64_t now_ms)
{
    const struct settings *s = &w->env->settings->s;
    struct command c = {.time_ms = now_ms};
    if (action == WINDOW_LEAVE) {
        c.kind = COMMAND_MISSED;
        c.missed.window = id_of(s, due);
        c.missed.outcome = MISSED_TO_NEXT;
    } else {
        c.kind = COMMAND_CLOSE;
        c.close.window = id_of(s, due);
        c.close.scheduled_ms = due->close_ms;
        c.close.late = action != WINDOW_CLOSE;
        c.close.hold = action == WINDOW_CLOSE_HELD;
        c.close.processing_day = zone_local(w->env->settings->zone, now_ms).day;
        c.close.upload_by_ms = upload_by_ms(w->env->settings, due->day, due->window);
    }
    w->busy = true;
    w->closing_ms = due->close_ms;
    w->is_caught_up = false;
    duty_propose(w->env, &c, on_applied, w);
}

static void arm(struct windows *w, int64_t now_ms)
{
    if (!w->has_next) {
        return;
    }
    int64_t wait_ms = w->next.close_ms - now_ms;
    if (wait_ms > WINDOW_LOOK_MS) {
        wait_ms = WINDOW_LOOK_MS;
    }
    loop_after(w->env->loop, &w->timer, wait_ms > 0 ? (uint64_t)wait_ms : 0);
}

/* Nothing can be due when the next window is still ahead and the wall clock
 * went on with the monotonic one. */
static bool is_quiet(struct windows *w, int64_t now_ms)
{
    int64_t offset_ms = now_ms - (int64_t)loop_now_ms(w->env->loop);
    int64_t jump_ms = offset_ms - w->offset_ms;
    w->offset_ms = offset_ms;
    return w->is_caught_up && w->has_next && now_ms < w->next.close_ms && jump_ms > -1000 && jump_ms < 1000;
}

/* People may close a later window first: of the shard the one before it is still next, of a stream that has only
 * the later one it is not. */
static enum sg_err find_closed(struct windows *w, struct rows *rows, struct day today, int64_t now_ms)
{
    const struct duty_settings *d = w->env->settings;
    enum sg_err err = SG_OK;
    w->closed_day = today;
    w->closed = 0;
    for (size_t i = 0; err == SG_OK && i < d->s.shard.windows_count; i++) {
        struct window_time t = {i, today, close_of(w, today, i)};
        struct window_id id = id_of(&d->s, &t);
        bool has_row = false;
        err = t.close_ms > now_ms ? look_up(rows, &id, &has_row) : SG_OK;
        w->closed |= has_row ? UINT32_C(1) << i : 0;
    }
    return err;
}

bool windows_is_closed(const struct windows *w, const struct window_time *t)
{
    return t->day.n == w->closed_day.n && (w->closed >> t->window & 1) != 0;
}

enum sg_err windows_next_of(const struct windows *w, const struct stream_settings *stream, int64_t from_ms,
                            struct window_time *out)
{
    const struct duty_settings *d = w->env->settings;
    enum sg_err err = window_next_of(&d->s, stream, d->zone, from_ms, out);
    while (err == SG_OK && windows_is_closed(w, out)) {
        err = window_next_of(&d->s, stream, d->zone, out->close_ms + 1, out);
    }
    return err;
}

/* What closes next. A window of today may have been closed by hand. */
static bool find_next(struct windows *w, int64_t now_ms, struct window_time *next)
{
    const struct duty_settings *d = w->env->settings;
    struct day today = zone_local(d->zone, now_ms).day;
    struct window_time open = {.close_ms = INT64_MAX};
    struct duty_read r;
    enum sg_err err = duty_read_begin(&r, w->env->kv, w->env->routing_number.n);
    if (err == SG_OK) {
        err = find_closed(w, &r.rows, today, now_ms);
        err = err == SG_OK ? scan_day(w, &r.rows, today, now_ms, INT64_MAX - 1, &open) : err;
        duty_read_end(&r);
    }
    if (err != SG_OK) { /* Rows that can't be read are told of when its time comes. */
        return window_next(&d->s, d->zone, now_ms + 1, next) == SG_OK;
    }
    if (open.close_ms != INT64_MAX) {
        *next = open;
        return true;
    }
    return window_next(&d->s, d->zone, zone_unix_ms(d->zone, (struct day){today.n + 1}, 0), next) == SG_OK;
}

static void caught_up(struct windows *w, int64_t now_ms)
{
    w->checked_ms = now_ms;
    w->tries = 0;
    w->has_next = find_next(w, now_ms, &w->next);
    arm(w, now_ms);
    w->is_caught_up = true;
    duty_wake(w->env, DUTY_CONFIGURE);
}

/* By the latest clock, as new settings are dated: a window between two clocks that differ
 * would be nobody's. */
bool windows_none_overdue(struct windows *w)
{
    const char *why;
    return w->is_caught_up && !w->busy && duty_clock_serves(w->env, &why) &&
           (!w->has_next || duty_latest_ms(w->env) < w->next.close_ms);
}

void windows_told(struct windows *w)
{
    w->is_caught_up = false;
}

/* The log has what is proposed in that order. Asked for each payment: the clock is one that others judge, and
 * takes its time. */
int64_t windows_open_ms(const struct windows *w)
{
    if (!w->busy && w->has_next) {
        return w->next.close_ms;
    }
    int64_t now_ms = duty_now_ms(w->env);
    return w->busy ? (w->closing_ms > now_ms ? w->closing_ms : now_ms) + 1 : now_ms;
}

void windows_wait(struct windows *w)
{
    w->is_waiting = true;
}

void windows_go_on(struct windows *w)
{
    w->is_waiting = false;
    duty_wake(w->env, DUTY_WINDOWS);
}

void windows_settings_changed(struct windows *w)
{
    w->is_caught_up = false;
    w->has_next = false;
    w->closed = 0;     /* Other windows may stand in their places. */
    w->checked_ms = 0; /* By the windows of the settings before. */
    w->has_since = false;
    w->is_searching = false;
}

/* Two clocks differ and there is no third: once a leader. */
static void tell_unsure(struct windows *w)
{
    if (duty_clock_is_unsure(w->env) && !w->is_clock_told) {
        w->is_clock_told = true;
        duty_alert(w->env, 0,
                   "the nodes' clocks differ, and no majority agrees on the time. Windows close by the later "
                   "clock. Correct the clocks");
    }
}

void windows_look(struct windows *w)
{
    const char *why;
    if (!w->env->is_ready || w->busy || w->is_waiting) {
        return;
    }
    if (!duty_clock_serves(w->env, &why)) {
        retry_later(w, "clock", why);
        return;
    }
    bool has_zone = w->env->settings != NULL && w->env->settings->zone != NULL;
    if (!has_zone && !w->is_caught_up) {
        w->is_caught_up = true; /* Other settings may bring a zone that is known here. */
        duty_wake(w->env, DUTY_CONFIGURE);
    }
    if (!has_zone) {
        if (w->env->settings != NULL) {
            retry_later(w, "zone", "this node does not know the shard's time zone");
        }
        return;
    }
    tell_unsure(w);
    int64_t now_ms = duty_now_ms(w->env);
    if (is_quiet(w, now_ms)) {
        arm(w, now_ms);
        return;
    }
    if (now_ms < w->checked_ms) {
        w->checked_ms = 0; /* The clock was set back: ask the rows again. */
    }
    struct window_time due;
    enum window_action action;
    enum sg_err err = decide(w, now_ms, &due, &action);
    if (err == SG_OK) {
        act(w, &due, action, now_ms);
    } else if (err == SG_NOTFOUND) {
        caught_up(w, now_ms);
    } else if (err == SG_BUSY) {
        loop_after(w->env->loop, &w->timer, 0);
    } else {
        duty_judge(w->env, err, kv_damage());
        retry_later(w, "read", sg_err_text(err));
    }
}

/* --- Closing by hand --------------------------------------------------------- */

/* windows_count: there is none of that name. */
static size_t find_configured(const struct shard_settings *s, const char *name)
{
    size_t i = 0;
    while (i < s->windows_count && !span_is(s->windows[i].name, name)) {
        i++;
    }
    return i;
}

/* The first of M1, M2, ... that the day does not have yet. Numbers once given
 * are not given again while this leader leads: they may be under way. */
static enum sg_err name_manual(struct windows *w, struct window_id *id)
{
    struct duty_read r;
    enum sg_err err = duty_read_begin(&r, w->env->kv, w->env->routing_number.n);
    if (err != SG_OK) {
        return err;
    }
    if (w->manual_day.n != id->day.n) {
        w->manual_day = id->day;
        w->manual_count = 0;
    }
    struct window_row row;
    do {
        (void)snprintf(id->name, sizeof id->name, "M%u", ++w->manual_count);
        err = state_window(&r.rows, id, &row);
    } while (err == SG_OK);
    duty_read_end(&r);
    return err == SG_NOTFOUND ? SG_OK : err;
}

enum sg_err windows_manual(struct windows *w, struct command *c, char *why, size_t why_size)
{
    const struct duty_settings *d = w->env->settings;
    if (d == NULL || d->zone == NULL) {
        (void)snprintf(why, why_size, "the shard has no settings yet. Apply a configuration, then try again");
        return SG_UNAVAILABLE;
    }
    const char *wrong;
    if (!duty_clock_serves(w->env, &wrong)) {
        (void)snprintf(why, why_size, "%s, then try again", wrong);
        return SG_UNAVAILABLE;
    }
    c->close.window.day = zone_local(d->zone, duty_now_ms(w->env)).day;
    c->close.processing_day = c->close.window.day;
    c->close.scheduled_ms = 0;
    c->close.manual = true;
    c->close.late = false;
    c->close.hold = false;
    c->close.upload_by_ms = 0;
    if (c->close.window.name[0] == '\0') {
        enum sg_err err = name_manual(w, &c->close.window);
        if (err != SG_OK) {
            duty_judge(w->env, err, kv_damage());
            (void)snprintf(why, why_size, "cannot read the shard's windows: %s", sg_err_text(err));
        }
        return err;
    }
    size_t window = find_configured(&d->s.shard, c->close.window.name);
    if (window == d->s.shard.windows_count) {
        (void)snprintf(
            why, why_size,
            "the shard has no window %s. Name one of its windows, or omit --window for a cutoff right now",
            c->close.window.name);
        return SG_NOTFOUND;
    }
    /* Closed by hand after its time the window has no deadline left to miss. */
    int64_t by_ms = upload_by_ms(d, c->close.window.day, window);
    c->close.upload_by_ms = by_ms > duty_now_ms(w->env) ? by_ms : 0;
    return SG_OK;
}
