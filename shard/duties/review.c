#include "shard/duties/review.h"

#include "proto/base/mem.h"
#include "shard/state/open/review.h"

struct review_job {
    struct work work;
    struct review *review; /* NULL: leadership ended while it read. */
    struct duty_env *env;
    struct kv *kv;
    uint64_t group, begun_ms;
    struct review_clock clock;
    bool is_reading;
    enum sg_err err;
    struct command command;
    struct day settle_day;
    struct review_scan *scan; /* NULL: it only announces. */
};

static void job_free(struct review_job *j)
{
    mem_free(j->scan);
    mem_free(j);
}

static void on_timer(struct task *t)
{
    struct review *v = CONTAINER_OF(t, struct review, timer);
    int64_t left_ms = v->settle_ms - duty_now_ms(v->env);
    if (v->is_woken || v->wants_scan || left_ms <= 0) {
        review_look(v, false);
    } else { /* The wall clock may jump. */
        loop_after(v->env->loop, &v->timer, left_ms < WINDOW_LOOK_MS ? (uint64_t)left_ms : WINDOW_LOOK_MS);
    }
}

void review_init(struct review *v, struct duty_env *env, struct windows *windows)
{
    *v = (struct review){.env = env, .windows = windows};
    v->timer.run = on_timer;
}

void review_start(struct review *v)
{
    *v = (struct review){.env = v->env, .windows = v->windows, .timer = v->timer, .wants_scan = true};
}

void review_stop(struct review *v)
{
    loop_cancel(v->env->loop, &v->timer);
    if (v->job != NULL && v->job->is_reading) {
        v->job->review = NULL;
    } else if (v->job != NULL) {
        job_free(v->job);
    }
    v->job = NULL;
}

static void end_job(struct review *v, enum sg_err err)
{
    struct review_job *j = v->job;
    uint64_t now_ms = loop_now_ms(v->env->loop);
    v->tries = err == SG_OK ? 0 : v->tries + 1;
    v->wants_scan = v->wants_scan || (err != SG_OK && j->scan != NULL);
    v->is_woken = v->is_woken || err != SG_OK;
    v->settle_ms =
        err != SG_OK || day_is_none(j->settle_day) ? 0 : zone_unix_ms(j->clock.zone, j->settle_day, 0);
    v->job = NULL;
    job_free(j);
    if (err != SG_OK) {
        loop_after(v->env->loop, &v->timer, duty_backoff_ms(v->env, v->tries));
    } else if (v->is_woken || v->wants_scan) {
        loop_after(v->env->loop, &v->timer, !v->is_woken && v->scan_ms > now_ms ? v->scan_ms - now_ms : 0);
    } else if (v->settle_ms != 0) {
        loop_after(v->env->loop, &v->timer, WINDOW_LOOK_MS);
    }
}

static void job_run(struct work *work)
{
    struct review_job *j = CONTAINER_OF(work, struct review_job, work);
    struct duty_read r;
    j->command.kind = COMMAND_NONE;
    j->err = duty_read_begin(&r, j->kv, j->group);
    if (j->err != SG_OK) {
        return;
    }
    if (j->scan != NULL && j->scan->phase != PHASE_DONE) {
        j->err = review_scan(&r.rows, j->clock, j->scan);
    }
    if (j->err == SG_OK && (j->scan == NULL || j->scan->phase == PHASE_DONE)) {
        j->err = review_next(&r.rows, j->clock, j->scan, &j->command, &j->settle_day);
    }
    duty_read_end(&r);
}

static void read_on(struct review_job *j)
{
    j->is_reading = true;
    j->env->outstanding_count++;
    loop_elsewhere(j->env->loop, WORKER_READ, &j->work);
}

/* A close that a window's hold refuses is not tried again: the next window takes the payments. */
static void on_applied(void *owner, enum sg_err err, const struct command_result *result)
{
    struct review *v = owner;
    const struct command *c = &v->job->command;
    if (err != SG_OK || c->kind == COMMAND_CLOSE) {
        windows_told(v->windows);
        duty_wake(v->env, DUTY_WINDOWS | DUTY_SEALING | DUTY_OVERDUE);
        end_job(v, err);
    } else if (result->err != SG_OK) {
        end_job(v, result->err);
    } else {
        if (c->review.step == REVIEW_FILE) {
            duty_wake(v->env, DUTY_RETRY | DUTY_RETURNS | DUTY_OVERDUE);
        }
        read_on(v->job);
    }
}

static void job_done(struct work *work)
{
    struct review_job *j = CONTAINER_OF(work, struct review_job, work);
    struct review *v = j->review;
    struct duty_env *e = j->env;
    enum sg_err err = j->err;
    char why[256];
    e->outstanding_count--;
    j->is_reading = false;
    if (v == NULL) {
        job_free(j);
        return;
    }
    if (j->begun_ms != 0 && (err != SG_OK || j->command.kind != COMMAND_NONE)) {
        uint64_t now_ms = loop_now_ms(e->loop);
        v->scan_ms = now_ms + (now_ms - j->begun_ms) * REVIEW_REST_FACTOR;
        j->begun_ms = 0;
    }
    if (err == SG_OK && j->command.kind == COMMAND_CLOSE) {
        err = windows_manual(v->windows, &j->command, why, sizeof why);
    }
    if (err != SG_OK) {
        end_job(v, err == SG_NOTFOUND ? SG_OK : err);
        duty_judge(e, err, sg_err_text(err)); /* Last: it may end all duties. */
    } else if (j->command.kind == COMMAND_NONE) {
        read_on(j);
    } else {
        duty_propose(e, &j->command, on_applied, v);
    }
}

void review_look(struct review *v, bool scan)
{
    struct duty_env *e = v->env;
    const char *wrong;
    v->wants_scan = v->wants_scan || scan;
    v->is_woken = true;
    if (!e->is_ready || v->job != NULL || e->level < LEVEL_STATUS || e->settings == NULL ||
        e->settings->zone == NULL) {
        return;
    }
    if (!duty_clock_serves(e, &wrong)) {
        loop_after(e->loop, &v->timer, WINDOW_LOOK_MS);
        return;
    }
    uint64_t now_ms = loop_now_ms(e->loop);
    bool scans = v->wants_scan && now_ms >= v->scan_ms;
    struct review_job *j = mem_alloc(sizeof *j);
    *j = (struct review_job){.work = {.run = job_run, .done = job_done},
                             .review = v,
                             .env = e,
                             .kv = e->kv,
                             .group = e->routing_number.n,
                             .begun_ms = scans ? now_ms : 0,
                             .clock = {e->settings->zone, duty_now_ms(e)},
                             .settle_day = DAY_NONE,
                             .scan = scans ? mem_zalloc(1, sizeof *j->scan) : NULL};
    v->wants_scan = v->wants_scan && !scans;
    v->is_woken = false;
    v->job = j;
    loop_cancel(e->loop, &v->timer);
    read_on(j);
}
