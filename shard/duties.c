#include "shard/duties.h"

static void on_owed(struct task *t)
{
    struct duties *d = CONTAINER_OF(t, struct duties, owed);
    overdue_look(&d->overdue);
    acks_look(&d->acks);
}

static void on_run(struct task *t)
{
    struct duties *d = CONTAINER_OF(t, struct duties, run);
    unsigned woken = d->woken;
    d->woken = 0;
    if (woken & DUTY_WINDOWS) {
        windows_look(&d->windows);
        rehearsal_look(&d->rehearsal);
    }
    if (woken & DUTY_CONFIGURE) {
        configure_look(&d->configure);
    }
    if (woken & DUTY_RETRY) {
        sealing_unpark(&d->sealing);
    }
    if (woken & (DUTY_SEALING | DUTY_RETRY)) {
        sealing_look(&d->sealing);
    }
    if (woken & DUTY_RETRY) {
        uploads_retry(&d->uploads);
    } else if (woken & DUTY_UPLOADS) {
        uploads_look(&d->uploads);
    } else if (woken & DUTY_CONFIRMED) {
        uploads_confirmed(&d->uploads);
    }
    if ((woken & DUTY_OVERDUE) && !d->owed.armed) {
        loop_after(d->env.loop, &d->owed,
                   0); /* It lists the open files, as the uploads have just done (L-3). */
    }
    if (woken & DUTY_SUBMIT) {
        submitter_pump(&d->submitter);
    }
    if (woken & DUTY_REKEY) {
        rekey_look(&d->rekey);
    }
    if (woken & DUTY_RETENTION) {
        retention_look(&d->retention);
    }
    if (woken & DUTY_RETURNS) {
        returns_look(&d->returns);
    }
    if (woken & DUTY_HOLDS) {
        holds_look(&d->holds);
    }
    if (woken & DUTY_SCREENING) {
        screening_look(&d->screening);
    }
    if (woken & DUTY_HOOKS) {
        hooks_look(&d->hooks);
    }
    if (woken & DUTY_CONFIRMED) {
        inbound_confirmed(&d->inbound);
    }
    if (woken & DUTY_INBOUND) {
        inbound_look(&d->inbound);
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
    submitter_init(&d->submitter, &d->env, &d->windows);
    windows_init(&d->windows, &d->env);
    configure_init(&d->configure, &d->env, &d->windows);
    sealing_init(&d->sealing, &d->env);
    uploads_init(&d->uploads, &d->env);
    rehearsal_init(&d->rehearsal, &d->env, &d->windows, &d->uploads);
    overdue_init(&d->overdue, &d->env);
    acks_init(&d->acks, &d->env);
    rekey_init(&d->rekey, &d->env, &d->submitter);
    recount_init(&d->recount, &d->env);
    retention_init(&d->retention, &d->env);
    returns_init(&d->returns, &d->env);
    holds_init(&d->holds, &d->env);
    screening_init(&d->screening, &d->env);
    hooks_init(&d->hooks, &d->env);
    inbound_init(&d->inbound, &d->env);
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
        logger_line(LOG_ERROR, &scope, "settings.unreadable", "why=%s", LOG_TEXT(sg_err_text(err)));
        duty_judge(&d->env, err, kv_damage());
        return;
    }
    d->tries = 0;
    d->env.is_ready = true;
    windows_start(&d->windows);
    configure_start(&d->configure);
    sealing_start(&d->sealing);
    uploads_start(&d->uploads);
    rehearsal_start(&d->rehearsal);
    rekey_start(&d->rekey);
    recount_start(&d->recount);
    retention_start(&d->retention);
    returns_start(&d->returns);
    holds_start(&d->holds);
    screening_start(&d->screening);
    duty_wake(&d->env, DUTY_WINDOWS | DUTY_CONFIGURE | DUTY_SEALING | DUTY_UPLOADS | DUTY_OVERDUE |
                           DUTY_SUBMIT | DUTY_REKEY | DUTY_RETENTION | DUTY_HOLDS | DUTY_SCREENING |
                           DUTY_HOOKS | DUTY_INBOUND |
                           (d->env.has_inbound || d->env.has_requeued ? DUTY_RETURNS : 0));
}

static void on_again(struct task *t)
{
    struct duties *d = CONTAINER_OF(t, struct duties, again);
    become_ready(d, d->ready_term);
}

static void end_ready(struct duties *d)
{
    d->env.is_ready = false;
    windows_stop(&d->windows);
    configure_stop(&d->configure);
    sealing_stop(&d->sealing);
    rehearsal_stop(&d->rehearsal);
    uploads_stop(&d->uploads);
    overdue_stop(&d->overdue);
    acks_stop(&d->acks);
    rekey_stop(&d->rekey);
    recount_stop(&d->recount);
    retention_stop(&d->retention);
    returns_stop(&d->returns);
    holds_stop(&d->holds);
    screening_stop(&d->screening);
    hooks_stop(&d->hooks);
    inbound_stop(&d->inbound);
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
    if (kind == COMMAND_CLOSE) {
        windows_told(&d->windows);
        duty_wake(&d->env, DUTY_WINDOWS | DUTY_SEALING | DUTY_OVERDUE);
    } else if (kind == COMMAND_RELEASE) {
        duty_wake(&d->env, DUTY_UPLOADS | DUTY_OVERDUE);
    } else if (kind == COMMAND_SUSPEND || kind == COMMAND_SCREEN) {
        duty_wake(&d->env, DUTY_HOLDS);
    } else if (kind == COMMAND_FILE_CANCEL || kind == COMMAND_RESOLVE || kind == COMMAND_RESEND) {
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
