#include "shard/duties/retention.h"

#include "proto/base/fault.h"
#include "proto/base/mem.h"

struct retention_work {
    struct work work;
    struct retention *retention;
    uint64_t term;
    uint64_t group;
    struct kv *kv;
    struct duty_settings *settings;
    int64_t now_ms;
    bool any;
    enum sg_err err;
};

static void on_timer(struct task *t)
{
    retention_look(CONTAINER_OF(t, struct retention, timer));
}

void retention_init(struct retention *r, struct duty_env *env)
{
    *r = (struct retention){.env = env};
    r->timer.run = on_timer;
}

void retention_start(struct retention *r)
{
    r->busy = false;
    r->tries = 0;
}

void retention_stop(struct retention *r)
{
    loop_cancel(r->env->loop, &r->timer);
}

static void look_later(struct retention *r)
{
    int64_t every_ms = FAULT_DAY_MS() / RETENTION_LOOKS_A_DAY;
    r->tries = 0;
    loop_after(r->env->loop, &r->timer,
               every_ms > RETENTION_LOOK_MIN_MS ? (uint64_t)every_ms : RETENTION_LOOK_MIN_MS);
}

static void try_again(struct retention *r, const char *why)
{
    struct log_scope scope = duty_scope(r->env);
    LOG(RETENTION_RETRY, &scope, "why=%s tries=%u", LOG_TEXT(why), ++r->tries);
    loop_after(r->env->loop, &r->timer, duty_backoff_ms(r->env, r->tries));
}

static void on_applied(void *owner, enum sg_err err, const struct command_result *result)
{
    struct retention *r = owner;
    r->busy = false;
    if (err != SG_OK || result->err != SG_OK) {
        try_again(r, sg_err_text(err != SG_OK ? err : result->err));
    } else if (result->reason.n > 0) {
        look_later(r); /* It found nothing: the settings have changed meanwhile. */
    } else {
        r->tries = 0;
        loop_after(r->env->loop, &r->timer, EXPIRE_EVERY_MS); /* Payments come first. */
    }
}

static void work_run(struct work *work)
{
    struct retention_work *w = CONTAINER_OF(work, struct retention_work, work);
    struct duty_read read;
    w->err = duty_read_begin(&read, w->kv, w->group);
    if (w->err == SG_OK) {
        w->err = state_has_expired(&read.rows, &w->settings->s, w->now_ms, &w->any);
        duty_read_end(&read);
    }
}

static void work_done(struct work *work)
{
    struct retention_work *w = CONTAINER_OF(work, struct retention_work, work);
    struct retention *r = w->retention;
    r->env->outstanding_count--;
    if (duty_is_current(r->env, w->term)) {
        r->busy = false;
        if (w->err != SG_OK) {
            duty_judge(r->env, w->err, sg_err_text(w->err));
            try_again(r, sg_err_text(w->err));
        } else if (w->any) {
            struct command c = {.kind = COMMAND_EXPIRE, .expire.count = EXPIRE_ROWS_USUAL};
            r->busy = true;
            duty_propose(r->env, &c, on_applied, r);
        } else {
            look_later(r);
        }
    }
    duty_settings_unref(w->settings);
    mem_free(w);
}

void retention_look(struct retention *r)
{
    struct duty_env *e = r->env;
    const char *why = NULL;
    if (!e->is_ready || r->busy) {
        return;
    }
    /* By a wrong clock years could have passed. Who has it is woken when it is right again. */
    if (e->level < LEVEL_RETENTION || e->settings == NULL || !duty_clock_serves(e, &why)) {
        look_later(r);
        return;
    }
    struct retention_work *w = mem_zalloc(1, sizeof *w);
    w->work.run = work_run;
    w->work.done = work_done;
    w->retention = r;
    w->term = e->term;
    w->group = e->routing_number.n;
    w->kv = e->kv;
    w->settings = duty_settings_ref(e);
    w->now_ms = duty_now_ms(e);
    r->busy = true;
    e->outstanding_count++;
    loop_elsewhere(e->loop, WORKER_READ, &w->work);
}
