#include "shard/duties/holds.h"

static void on_timer(struct task *t)
{
    holds_look(CONTAINER_OF(t, struct holds, timer));
}

void holds_init(struct holds *h, struct duty_env *env)
{
    *h = (struct holds){.env = env};
    h->timer.run = on_timer;
}

void holds_start(struct holds *h)
{
    h->busy = false;
    h->tries = 0;
}

void holds_stop(struct holds *h)
{
    loop_cancel(h->env->loop, &h->timer);
}

static void try_again(struct holds *h, const char *why)
{
    struct log_scope scope = duty_scope(h->env);
    LOG(HOLD_RETRY, &scope, "why=%s tries=%u", LOG_TEXT(why), ++h->tries);
    loop_after(h->env->loop, &h->timer, duty_backoff_ms(h->env, h->tries));
}

static void on_applied(void *owner, enum sg_err err, const struct command_result *result)
{
    struct holds *h = owner;
    h->busy = false;
    if (err != SG_OK) {
        try_again(h, sg_err_text(err));
        return;
    }
    /* Refused: a person was quicker, and perhaps another one stands in its place. */
    h->tries = 0;
    duty_wake(h->env, result->err == SG_OK ? DUTY_HOLDS | DUTY_UPLOADS | DUTY_OVERDUE : DUTY_HOLDS);
}

/* The RELEASE for the hold that ends first; *expires_ms 0: none stands. */
static enum sg_err read_first(struct holds *h, struct command *release, int64_t *expires_ms)
{
    struct arena a = ARENA_INIT;
    struct duty_read r;
    struct hold_row *rows;
    size_t count = 0;
    uint64_t seq;
    *expires_ms = 0;
    enum sg_err err = duty_read_begin(&r, h->env->kv, h->env->routing_number.n);
    if (err != SG_OK) {
        return err;
    }
    err = state_first_held(&r.rows, &seq, expires_ms);
    *release = (struct command){.kind = COMMAND_RELEASE, .release.payments = true};
    err = err == SG_OK || err == SG_NOTFOUND ? state_holds(&r.rows, &a, &rows, &count) : err;
    for (size_t i = 0; err == SG_OK && i < count; i++) {
        if (*expires_ms == 0 || rows[i].expires_ms < *expires_ms) {
            *release = (struct command){.kind = COMMAND_RELEASE, .release.expired = rows[i].index};
            *expires_ms = rows[i].expires_ms;
        }
    }
    duty_read_end(&r);
    duty_judge(h->env, err, kv_damage());
    arena_release(&a);
    return err;
}

void holds_look(struct holds *h)
{
    struct duty_env *e = h->env;
    const char *why = NULL;
    struct command c;
    int64_t expires_ms = 0;
    if (!e->is_ready || h->busy) {
        return;
    }
    enum sg_err err = read_first(h, &c, &expires_ms);
    if (err != SG_OK) {
        try_again(h, sg_err_text(err));
        return;
    }
    if (expires_ms == 0) {
        loop_cancel(e->loop, &h->timer);
        return;
    }
    int64_t left_ms = expires_ms - duty_now_ms(e);
    if (left_ms > 0 || !duty_clock_serves(e, &why)) { /* The wall clock may jump. */
        loop_after(e->loop, &h->timer,
                   left_ms > 0 && left_ms < WINDOW_LOOK_MS ? (uint64_t)left_ms : WINDOW_LOOK_MS);
        return;
    }
    h->busy = true;
    duty_propose(e, &c, on_applied, h);
}
