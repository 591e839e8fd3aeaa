#include "shard/duties.h"

static void on_owed(struct task *t)
{
    struct duties *d = CONTAINER_OF(t, struct duties, owed);
    overdue_look(&d->overdue);
    acks_look(&d->acks);
}

/* --- The leader tasks ----------------------------------------------------------------------------- */

/* start and stop may be NULL, and so may run if no bit wakes the task. */
struct leader_task_ops {
    unsigned duty; /* The DUTY_ bit that wakes the task. It is also woken when this replica becomes ready. */
    unsigned also; /* Other bits that wake it. */
    void (*init)(struct duties *d);
    void (*start)(struct duties *d);
    void (*run)(struct duties *d, unsigned woken);
    void (*stop)(struct duties *d);
};

/* Each of these adapts a task's own function, such as holds_start(), to struct leader_task_ops. */
/* clang-format off */
#define INIT(task, ...) static void init_##task(struct duties *d) { task##_init(&d->task, __VA_ARGS__); }
#define START(task)     static void start_##task(struct duties *d) { task##_start(&d->task); }
#define RUN(task)       static void run_##task(struct duties *d, unsigned woken) { (void)woken; task##_look(&d->task); }
#define STOP(task)      static void stop_##task(struct duties *d) { task##_stop(&d->task); }

INIT(windows,   &d->env)                           START(windows)                  STOP(windows)
INIT(configure, &d->env, &d->windows)              START(configure) RUN(configure) STOP(configure)
INIT(sealing,   &d->env)                           START(sealing)                  STOP(sealing)
INIT(uploads,   &d->env)                           START(uploads)                  STOP(uploads)
INIT(rehearsal, &d->env, &d->windows, &d->uploads) START(rehearsal)                STOP(rehearsal)
INIT(overdue,   &d->env)                                                           STOP(overdue)
INIT(acks,      &d->env)                                                           STOP(acks)
INIT(submitter, &d->env, &d->windows)
INIT(rekey,     &d->env, &d->submitter)            START(rekey)     RUN(rekey)     STOP(rekey)
INIT(recount,   &d->env)                           START(recount)                  STOP(recount)
INIT(retention, &d->env)                           START(retention) RUN(retention) STOP(retention)
INIT(returns,   &d->env)                           START(returns)   RUN(returns)   STOP(returns)
INIT(holds,     &d->env)                           START(holds)     RUN(holds)     STOP(holds)
INIT(screening, &d->env)                           START(screening) RUN(screening) STOP(screening)
INIT(review,    &d->env, &d->windows)              START(review)                   STOP(review)
INIT(hooks,     &d->env)                                            RUN(hooks)     STOP(hooks)
INIT(inbound,   &d->env)                                                           STOP(inbound)

/* The preflight check follows the next cutoff, so it runs whenever the windows do. */
static void run_windows(struct duties *d, unsigned woken)
/* clang-format on */
{
    (void)woken;
    windows_look(&d->windows);
    rehearsal_look(&d->rehearsal);
}

static void run_sealing(struct duties *d, unsigned woken)
{
    if (woken & DUTY_RETRY) {
        sealing_unpark(&d->sealing);
    }
    sealing_look(&d->sealing);
}

static void run_uploads(struct duties *d, unsigned woken)
{
    if (woken & DUTY_RETRY) {
        uploads_retry(&d->uploads);
    } else if (woken & DUTY_UPLOADS) {
        uploads_look(&d->uploads);
    } else {
        uploads_confirmed(&d->uploads);
    }
}

/* overdue and acks get their own turn of the loop: they list the open files, as the uploads have just done (L-3). */
static void run_overdue(struct duties *d, unsigned woken)
{
    (void)woken;
    if (!d->owed.armed) {
        loop_after(d->env.loop, &d->owed, 0);
    }
}

static void run_submitter(struct duties *d, unsigned woken)
{
    (void)woken;
    submitter_pump(&d->submitter);
}

static void run_inbound(struct duties *d, unsigned woken)
{
    if (woken & DUTY_CONFIRMED) {
        inbound_confirmed(&d->inbound);
    }
    if (woken & DUTY_INBOUND) {
        inbound_look(&d->inbound);
    }
}

static void run_review(struct duties *d, unsigned woken)
{
    review_look(&d->review, (woken & DUTY_REVIEW) != 0);
}

/* Tasks start, run and stop in this order, which decides the order of their proposals. */
/* clang-format off */
static const struct leader_task_ops leader_tasks[] = {
    {DUTY_WINDOWS,   0,                           init_windows,   start_windows,   run_windows,   stop_windows},
    {DUTY_CONFIGURE, 0,                           init_configure, start_configure, run_configure, stop_configure},
    {DUTY_SEALING,   DUTY_RETRY,                  init_sealing,   start_sealing,   run_sealing,   stop_sealing},
    {DUTY_UPLOADS,   DUTY_RETRY | DUTY_CONFIRMED, init_uploads,   start_uploads,   run_uploads,   stop_uploads},
    {0,              0,                           init_rehearsal, start_rehearsal, NULL,          stop_rehearsal},
    {DUTY_OVERDUE,   0,                           init_overdue,   NULL,            run_overdue,   stop_overdue},
    {0,              0,                           init_acks,      NULL,            NULL,          stop_acks},
    {DUTY_SUBMIT,    0,                           init_submitter, NULL,            run_submitter, NULL},
    {DUTY_REKEY,     0,                           init_rekey,     start_rekey,     run_rekey,     stop_rekey},
    {0,              0,                           init_recount,   start_recount,   NULL,          stop_recount},
    {DUTY_RETENTION, 0,                           init_retention, start_retention, run_retention, stop_retention},
    {DUTY_RETURNS,   0,                           init_returns,   start_returns,   run_returns,   stop_returns},
    {DUTY_HOLDS,     0,                           init_holds,     start_holds,     run_holds,     stop_holds},
    {DUTY_SCREENING, 0,                           init_screening, start_screening, run_screening, stop_screening},
    {DUTY_HOOKS,     0,                           init_hooks,     NULL,            run_hooks,     stop_hooks},
    {DUTY_INBOUND,   DUTY_CONFIRMED,              init_inbound,   NULL,            run_inbound,   stop_inbound},
    {DUTY_REVIEW,    DUTY_ANNOUNCE,               init_review,    start_review,    run_review,    stop_review},
};
/* clang-format on */
#define LEADER_TASKS (sizeof leader_tasks / sizeof leader_tasks[0])

/* --- Running them --------------------------------------------------------------------------------- */

static void on_run(struct task *t)
{
    struct duties *d = CONTAINER_OF(t, struct duties, run);
    unsigned woken = d->woken;
    d->woken = 0;
    for (size_t i = 0; i < LEADER_TASKS; i++) {
        if (woken & (leader_tasks[i].duty | leader_tasks[i].also)) {
            leader_tasks[i].run(d, woken);
        }
    }
}

static void on_wake(struct duty_env *e, unsigned duties)
{
    struct duties *d = CONTAINER_OF(e, struct duties, env);
    d->woken |= duties;
    loop_defer(e->loop, &d->run);
}

static void on_again(struct task *t);

void duties_init(struct duties *d, const struct duty_env *env)
{
    *d = (struct duties){.env = *env};
    d->env.wake = on_wake;
    d->env.is_ready = false;
    d->env.settings = NULL;
    d->run.run = on_run;
    d->again.run = on_again;
    d->owed.run = on_owed;
    for (size_t i = 0; i < LEADER_TASKS; i++) {
        leader_tasks[i].init(d);
    }
}

/* Who can't read the level and the settings of the shard proposes nothing: a leader
 * that is not ready, until the store answers. */
static void become_ready(struct duties *d, uint64_t term)
{
    d->env.term = term;
    d->ready_term = 0;
    enum sg_err err = duty_settings_load(&d->env);
    if (err != SG_OK) {
        struct log_scope scope = duty_scope(&d->env);
        d->ready_term = term;
        loop_after(d->env.loop, &d->again, duty_backoff_ms(&d->env, ++d->tries));
        LOG(SETTINGS_UNREADABLE, &scope, "why=%s", LOG_TEXT(sg_err_text(err)));
        duty_judge(&d->env, err, kv_damage());
        return;
    }
    d->tries = 0;
    d->env.is_ready = true;
    unsigned woken = 0;
    for (size_t i = 0; i < LEADER_TASKS; i++) {
        if (leader_tasks[i].start != NULL) {
            leader_tasks[i].start(d);
        }
        woken |= leader_tasks[i].duty;
    }
    bool may_have_returns = d->env.has_inbound || d->env.has_requeued || d->env.has_payments;
    duty_wake(&d->env, may_have_returns ? woken : woken & ~(unsigned)DUTY_RETURNS);
}

static void on_again(struct task *t)
{
    struct duties *d = CONTAINER_OF(t, struct duties, again);
    become_ready(d, d->ready_term);
}

static void end_ready(struct duties *d)
{
    d->env.is_ready = false;
    for (size_t i = 0; i < LEADER_TASKS; i++) {
        if (leader_tasks[i].stop != NULL) {
            leader_tasks[i].stop(d);
        }
    }
    duty_settings_drop(&d->env);
}

void duties_role(struct duties *d, bool leads, bool is_ready, uint64_t term)
{
    CHECK_IMPLIES(is_ready, leads);
    if (d->env.is_ready && !(is_ready && d->env.term == term)) {
        end_ready(d);
    }
    if (d->ready_term != 0 && !(is_ready && d->ready_term == term)) {
        loop_cancel(d->env.loop, &d->again);
        d->ready_term = 0;
    }
    submitter_role(&d->submitter, leads);
    if (is_ready && !d->env.is_ready && d->ready_term == 0) {
        become_ready(d, term);
    }
}

void duties_told(struct duties *d, enum command_kind kind)
{
    if (!d->env.is_ready) {
        return;
    }
    duty_wake_review(&d->env, kind);
    if (kind == COMMAND_CLOSE) {
        windows_told(&d->windows);
        duty_wake(&d->env, DUTY_WINDOWS | DUTY_SEALING | DUTY_OVERDUE);
    } else if (kind == COMMAND_RELEASE) {
        duty_wake(&d->env, DUTY_UPLOADS | DUTY_OVERDUE);
    } else if (kind == COMMAND_SUSPEND || kind == COMMAND_SCREEN) {
        duty_wake(&d->env, DUTY_HOLDS);
    } else if (kind == COMMAND_FILE_CANCEL || kind == COMMAND_RESOLVE || kind == COMMAND_RESEND ||
               kind == COMMAND_ANSWER || kind == COMMAND_TAKE) {
        duty_wake(&d->env, DUTY_RETRY | DUTY_OVERDUE);
    } else if (kind == COMMAND_HOOK) {
        hooks_told(&d->hooks);
    } else if (kind == COMMAND_INBOUND) {
        inbound_told(&d->inbound);
    } else if (kind == COMMAND_REQUEUE) {
        duty_wake(&d->env, DUTY_RETURNS);
    }
}

void duties_applied(struct duties *d)
{
    const struct duty_settings *s = d->env.settings;
    unsigned woken = 0;
    if (d->env.is_ready && s != NULL) {
        woken |= s->s.hooks_count > 0 ? DUTY_HOOKS : 0;
        woken |= s->s.shard.screening.way.url.n > 0 ? DUTY_SCREENING : 0;
    }
    if (woken != 0) {
        duty_wake(&d->env, woken);
    }
}

void duties_confirmed(struct duties *d)
{
    if (d->env.is_ready) {
        duty_wake(&d->env, DUTY_CONFIRMED);
    }
}

void duties_stop(struct duties *d)
{
    duties_role(d, false, false, 0);
    loop_cancel(d->env.loop, &d->run);
    loop_cancel(d->env.loop, &d->owed);
    d->woken = 0;
}

bool duties_are_idle(const struct duties *d)
{
    return d->env.outstanding_count == 0 && submitter_is_idle(&d->submitter);
}

void duties_release(struct duties *d)
{
    CHECK(duties_are_idle(d));
    CHECK(d->env.settings == NULL);
    loop_cancel(d->env.loop, &d->run);
    loop_cancel(d->env.loop, &d->owed);
    loop_cancel(d->env.loop, &d->submitter.end); /* Its answers were given before it came. */
}
