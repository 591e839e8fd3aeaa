#include "shard/duties/sealing.h"

#include <stdio.h>
#include <string.h>

#include "proto/base/fault.h"
#include "proto/base/mem.h"
#include "shard/state/holds/rollback.h"
#include "shard/state/rows/store.h"

/* Work elsewhere, freed when it is back. */
struct sealing_work {
    struct work work;
    struct sealing *sealing;
    uint64_t term;
    struct sealing_job job;
    struct window_id *parked; /* A copy. */
    char node_name[NAME_SIZE_MAX + 1];
};

static void go_further(struct sealing *s);

/* Commands that the log had no room for wait. */
static bool has_further(const struct sealing *s)
{
    return s->further_at < s->further.n;
}

static void on_timer(struct task *t)
{
    struct sealing *s = CONTAINER_OF(t, struct sealing, timer);
    if (s->busy && has_further(s)) {
        go_further(s);
    } else {
        sealing_look(s);
    }
}

/* No upload has come for them: the file is held, or others are before it. */
static void on_expiry(struct task *t)
{
    bytes_release(&CONTAINER_OF(t, struct sealing, expiry)->env->built);
}

void sealing_init(struct sealing *s, struct duty_env *env)
{
    *s = (struct sealing){.env = env, .used_up_day = DAY_NONE};
    s->timer.run = on_timer;
    s->expiry.run = on_expiry;
}

void sealing_start(struct sealing *s)
{
    sealing_stop(s);
    s->tries = 0;
    s->parked_count = 0;
    s->used_up_day = DAY_NONE;
    s->is_clock_told = false;
    s->walk = (struct member_walk){.after = 0};
}

void sealing_unpark(struct sealing *s)
{
    s->parked_count = 0;
}

bool sealing_is_under_way(const struct sealing *s)
{
    return s->busy && s->tries == 0;
}

bool sealing_needs_room(const struct sealing *s)
{
    return s->is_large && s->tries == 0;
}

static void forget_further(struct sealing *s)
{
    bytes_release(&s->further);
    s->further_at = 0;
}

void sealing_stop(struct sealing *s)
{
    loop_cancel(s->env->loop, &s->timer);
    loop_cancel(s->env->loop, &s->expiry);
    bytes_release(&s->env->built);
    s->is_large = false;
    s->busy = false;
    s->under_way = 0;
    s->is_failed = false;
    forget_further(s);
    mem_free(s->parked);
    s->parked = NULL;
    s->parked_count = 0;
    s->parked_cap = 0;
}

static void retry_later(struct sealing *s, const char *why)
{
    struct log_scope scope = duty_scope(s->env);
    s->tries++;
    forget_further(s);
    s->walk = (struct member_walk){.after = 0}; /* Whatever it was, it is judged anew. */
    LOG(FILE_SEAL_RETRY, &scope, "why=%s tries=%u", LOG_TEXT(why), s->tries);
    loop_after(s->env->loop, &s->timer, duty_backoff_ms(s->env, s->tries));
}

static void park(struct sealing *s, const struct window_id *id, const char *why)
{
    char day[DAY_TEXT_SIZE], text[384];
    (void)snprintf(text, sizeof text, "cannot build the files of window %s of %s: %s", id->name,
                   day_text(id->day, day), why);
    if (s->parked_count < SEALING_PARKED_MAX) {
        if (s->parked_count == s->parked_cap) {
            s->parked_cap = s->parked_cap == 0 ? 8 : s->parked_cap * 2;
            s->parked = mem_realloc(s->parked, s->parked_cap * sizeof *s->parked);
        }
        s->parked[s->parked_count++] = *id;
        duty_alert(s->env, 0, text);
        duty_wake(s->env, DUTY_SEALING);
    } else { /* So many that nothing but the cause is of interest any more. */
        if (s->tries == 0) {
            duty_alert(s->env, 0, text);
        }
        retry_later(s, text);
    }
}

/* Before WINDOW_DONE: a leader that dies in between tells it again. */
static void tell_unfit(struct sealing *s, const struct sealing_job *j)
{
    char day[DAY_TEXT_SIZE], text[448];
    if (j->walk.unfit_count == 0) {
        return;
    }
    (void)snprintf(text, sizeof text,
                   "window %s of %s left %llu due payment%s behind, waiting for a settings change or a "
                   "cancellation. First cause: %s",
                   j->window.name, day_text(j->window.day, day), (unsigned long long)j->walk.unfit_count,
                   j->walk.unfit_count == 1 ? "" : "s", j->walk.why);
    duty_alert(s->env, 0, text);
}

/* The file has the log's time, which somebody's clock has given; this one's is
 * another. Which of them is right, people must find out. */
static void tell_clock(struct sealing *s, const struct sealing_job *j)
{
    char now[TIME_TEXT_SIZE], time[TIME_TEXT_SIZE], text[320];
    if (j->time_ms - j->now_ms <= SEALING_BEHIND_MAX_MS || s->is_clock_told) {
        return;
    }
    s->is_clock_told = true;
    (void)snprintf(text, sizeof text,
                   "the clock of %s shows %s, but the shard has already recorded the later time %s, and "
                   "dates its files by that. Correct the clocks",
                   s->env->node_name, time_text(j->now_ms, now), time_text(j->time_ms, time));
    duty_alert(s->env, 0, text);
}

/* Every creation date has 36 modifiers; the next file waits for the next date. */
static void wait_for_day(struct sealing *s, struct day creation_day)
{
    if (s->used_up_day.n != creation_day.n) {
        char day[DAY_TEXT_SIZE], text[160];
        s->used_up_day = creation_day;
        (void)snprintf(text, sizeof text,
                       "all %d file ID modifiers of %s are used, so further files wait for the next day",
                       FILE_MODIFIERS, day_text(creation_day, day));
        duty_alert(s->env, 0, text);
    }
    loop_after(s->env->loop, &s->timer, UPLOAD_RETRY_MAX_MS);
}

/* --- The commands --------------------------------------------------------------- */

/* Rows may have moved on under the work; or the file is wrong, each time anew. */
static void end_failed(struct sealing *s)
{
    s->is_failed = false;
    if (s->failure != SG_OK || s->tries < UPLOAD_ALERT_TRIES) {
        retry_later(s, s->why);
    } else {
        s->tries = 0;
        park(s, &s->sealing, s->why);
    }
}

/* What is behind one that failed does nothing: the first failure tells why. */
static void note_failure(struct sealing *s, enum sg_err err, struct span why)
{
    forget_further(s);
    if (!s->is_failed) {
        s->is_failed = true;
        s->failure = err;
        (void)span_cstr(why, s->why, sizeof s->why);
    }
}

static void on_applied(void *owner, enum sg_err err, const struct command_result *result)
{
    struct sealing *s = owner;
    if (s->under_way == 0) {
        return; /* This leader was not ready for a while: the rows have said since what to do. */
    }
    s->under_way--;
    if (err != SG_OK) {
        note_failure(s, err, span_str(sg_err_text(err)));
    } else if (result->err != SG_OK || (s->is_of_file && result->reason.n > 0)) {
        note_failure(s, SG_OK, result->reason);
    } else if (result->file != 0) {
        FAULT_POINT("file.sealed");
        s->tries = 0;
    }
    go_further(s);
    if (s->under_way > 0 || has_further(s)) {
        return;
    }
    s->busy = false;
    if (s->is_failed) {
        end_failed(s);
        return;
    }
    /* A file that is sealed in steps may still be found wrong, and not for the first time. */
    s->tries = s->is_of_file ? s->tries : 0;
    /* When a window is done, the next one may turn out to be overdue (state_owed()). */
    duty_wake(s->env, DUTY_SEALING | DUTY_UPLOADS | (s->is_of_file ? 0 : DUTY_OVERDUE));
}

/* Behind the last one the rows are read. false: the log has no room for it. */
static bool propose_one(struct sealing *s, struct span command)
{
    s->under_way++;
    if (duty_propose_encoded(s->env, command, has_further(s), on_applied, s)) {
        return true;
    }
    s->under_way--;
    return false;
}

/* One that finds no room is proposed again in a moment. Of a large file there are hundreds, and while much is going on it
 * would be begun anew for ever if none of them might be refused. */
static void go_further(struct sealing *s)
{
    struct span next;
    size_t at = s->further_at;
    while (s->under_way < SEALING_UNDER_WAY && sealing_next(&s->further, &s->further_at, &next)) {
        if (!propose_one(s, next)) {
            s->further_at = at;
            loop_after(s->env->loop, &s->timer, UPLOAD_RETRY_MIN_MS);
            return;
        }
        at = s->further_at;
    }
}

/* The first one is made anew, for the time that it says. */
static void propose(struct sealing *s, const struct sealing_job *j)
{
    s->is_of_file = j->outcome == SEALING_STEP || j->outcome == SEALING_FILE;
    s->sealing = j->window;
    s->walk = j->walk;
    s->busy = true;
    if (propose_one(s, span_bytes(&j->command))) {
        go_further(s);
    } else {
        s->busy = false;
        retry_later(s, sg_err_text(SG_BUSY));
    }
}

static void finish(struct sealing *s, const struct sealing_job *j)
{
    switch (j->outcome) {
    case SEALING_NOTHING:
        break; /* The rest is parked. */
    case SEALING_WINDOW_DONE:
        tell_clock(s, j);
        tell_unfit(s, j);
        propose(s, j);
        break;
    case SEALING_STEP:
        propose(s, j);
        break;
    case SEALING_QUARANTINE: /* Told before, as above, and once. */
        if (s->tries == 0) {
            duty_alert(s->env, 0, j->why);
        }
        propose(s, j);
        break;
    case SEALING_FILE:
        tell_clock(s, j);
        propose(s, j);
        break;
    case SEALING_MORE:
        s->sealing = j->window;
        s->walk = j->walk;
        duty_wake(s->env, DUTY_SEALING);
        break;
    case SEALING_NO_MODIFIER:
        wait_for_day(s, j->creation_day);
        break;
    case SEALING_BROKEN:
        park(s, &j->window, j->why);
        break;
    case SEALING_ERROR:
        duty_judge(s->env, j->err, j->why);
        retry_later(s, j->why);
        break;
    }
}

/* --- Work elsewhere ---------------------------------------------------------------- */

static void work_run(struct work *work)
{
    sealing_run(&CONTAINER_OF(work, struct sealing_work, work)->job);
}

static void note_built(struct sealing *s, struct sealing_job *j)
{
    s->is_large = j->built.n > 0 || (s->is_large && j->outcome == SEALING_MORE);
    if (j->built.n > 0) {
        bytes_release(&s->env->built);
        s->env->built_file = j->file;
        s->env->built = j->built;
        j->built = BYTES_NONE;
        loop_after(s->env->loop, &s->expiry, SEALING_BUILT_MS);
    }
}

static void work_done(struct work *work)
{
    struct sealing_work *w = CONTAINER_OF(work, struct sealing_work, work);
    struct sealing *s = w->sealing;
    s->env->outstanding_count--;
    if (duty_is_current(s->env, w->term)) {
        s->busy = false;
        forget_further(s);
        s->further = w->job.further;
        w->job.further = BYTES_NONE;
        note_built(s, &w->job);
        finish(s, &w->job);
    }
    bytes_release(&w->job.built);
    bytes_release(&w->job.command);
    bytes_release(&w->job.further);
    mem_free(w->parked);
    mem_free(w);
}

static void start(struct sealing *s)
{
    struct duty_env *e = s->env;
    struct sealing_work *w = mem_zalloc(1, sizeof *w);
    w->work.run = work_run;
    w->work.done = work_done;
    w->sealing = s;
    w->term = e->term;
    w->parked = mem_alloc((s->parked_count + 1) * sizeof *w->parked);
    if (s->parked_count > 0) {
        memcpy(w->parked, s->parked, s->parked_count * sizeof *w->parked);
    }
    (void)snprintf(w->node_name, sizeof w->node_name, "%s", e->node_name);
    w->job = (struct sealing_job){.group = e->routing_number.n, .kv = e->kv, .node_name = w->node_name};
    w->job.parked = w->parked;
    w->job.parked_count = s->parked_count;
    w->job.level = e->level;
    w->job.keys = e->keys;
    uint32_t key = 0;
    w->job.is_encrypted = duty_key(e, &key) == SG_OK && key != 0;
    w->job.step_members = e->seal_step_members;
    w->job.now_ms = duty_now_ms(e);
    w->job.walk_window = s->sealing;
    w->job.walk = s->walk;
    w->job.zone = e->settings->zone;
    w->job.turn = e->origin_turn != NULL ? e->origin_turn(e->names_impl, &w->job.turns) : 0;
    s->busy = true;
    e->outstanding_count++;
    loop_elsewhere(e->loop, WORKER_FILE, &w->work);
}

/* After a rollback no window counts, unless one of its files is already being sealed. */
static enum sg_err open_windows(struct duty_env *e, size_t *count)
{
    struct duty_read r;
    enum sg_err err = duty_read_begin(&r, e->kv, e->routing_number.n);
    if (err != SG_OK) {
        return err;
    }
    struct arena a = ARENA_INIT;
    struct window_row *rows;
    err = state_windows_open_work(&r.rows, &a, &rows, count);
    bool is_rolled_back = false;
    bool has_draft = false;
    err = err == SG_OK && *count > 0 ? rollback_is_pending(&r.rows, &is_rolled_back) : err;
    err = err == SG_OK && is_rolled_back ? store_has(&r.rows, key_table(TABLE_DRAFT), &has_draft) : err;
    if (err == SG_OK && is_rolled_back && !has_draft) {
        *count = 0;
        duty_wake(e, DUTY_RETURNS); /* A recovery may have waited for that file. */
    }
    arena_release(&a);
    duty_read_end(&r);
    return err;
}

void sealing_look(struct sealing *s)
{
    struct duty_env *e = s->env;
    if (!e->is_ready || s->busy || e->settings == NULL || e->settings->zone == NULL) {
        return;
    }
    const char *why;
    if (!duty_clock_serves(e, &why)) {
        retry_later(s, why);
        return;
    }
    size_t count = 0;
    enum sg_err err = open_windows(e, &count);
    if (err != SG_OK) {
        duty_judge(s->env, err, kv_damage());
        retry_later(s, sg_err_text(err));
    } else if (count > 0) {
        start(s);
    } else {
        s->is_large = false;
    }
}
