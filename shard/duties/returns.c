#include "shard/duties/returns.h"

#include "proto/base/fault.h"
#include "proto/base/mem.h"
#include "shard/state/holds/apply_rollback.h"
#include "shard/state/inbound/returns.h"

struct returns_work {
    struct work work;
    struct returns *returns;
    uint64_t term;
    uint64_t begun_ms;
    uint64_t group;
    struct kv *kv;
    const struct keyring *keys;
    struct returns_reading reading; /* The duty's, until this work is back. */
    struct span sharers;            /* In the arena. */
    enum sg_err err;
    struct arena arena; /* Of command. */
    struct command command;
};

static void on_timer(struct task *t)
{
    returns_look(CONTAINER_OF(t, struct returns, timer));
}

void returns_init(struct returns *r, struct duty_env *env)
{
    *r = (struct returns){.env = env};
    r->timer.run = on_timer;
}

void returns_start(struct returns *r)
{
    returns_reading_release(&r->reading);
    *r = (struct returns){.env = r->env, .timer = r->timer};
}

void returns_stop(struct returns *r)
{
    loop_cancel(r->env->loop, &r->timer);
    returns_reading_release(&r->reading);
}

static void try_again(struct returns *r, const char *why)
{
    struct log_scope scope = duty_scope(r->env);
    LOG(RETURNS_RETRY, &scope, "why=%s tries=%u", LOG_TEXT(why), ++r->tries);
    loop_after(r->env->loop, &r->timer, duty_backoff_ms(r->env, r->tries));
}

/* When nothing is under way any more that began behind the command that was lost, the rows tell where to go on. */
static void end_loss(struct returns *r)
{
    if (r->commands_count == 0 && !r->is_reading) {
        try_again(r, r->lost);
        returns_reading_release(&r->reading);
        r->lost = NULL;
    }
}

/* A refusal says that somebody was here before. */
static void on_applied(void *owner, enum sg_err err, const struct command_result *result)
{
    struct returns *r = owner;
    err = err == SG_OK ? result->err : err;
    r->commands_count--;
    r->lost = err != SG_OK ? sg_err_text(err) : r->lost;
    r->tries = err == SG_OK ? 0 : r->tries;
    if (r->lost == NULL) {
        FAULT_POINT("returns.matched");
        returns_look(r);
    } else {
        end_loss(r);
    }
}

/* After the last step of a recovery, the shard seals and uploads again. */
static void on_recovery_step(void *owner, enum sg_err err, const struct command_result *result)
{
    struct returns *r = owner;
    duty_wake(r->env, DUTY_SEALING | DUTY_UPLOADS | DUTY_OVERDUE | DUTY_REVIEW);
    on_applied(owner, err, result);
}

static void work_run(struct work *work)
{
    struct returns_work *w = CONTAINER_OF(work, struct returns_work, work);
    struct duty_read read;
    w->err = duty_read_begin(&read, w->kv, w->group);
    if (w->err == SG_OK) {
        read.rows.keys = w->keys;
        w->err = state_requeue_next(&read.rows, &w->command);
        w->err = w->err == SG_NOTFOUND ? state_bulk_next(&read.rows, &w->command) : w->err;
        w->err = w->err == SG_NOTFOUND ? rollback_next(&read.rows, &w->command) : w->err;
        w->err = w->err == SG_NOTFOUND
                     ? state_returns_next(&read.rows, &w->reading, w->sharers, &w->arena, &w->command)
                     : w->err;
        duty_read_end(&read);
    }
}

/* Commands that read a file follow each other before they are applied, and the store commits only for the last one: a
 * commit for each would take the disk from the journal. After a loss the rows must tell where to go on, so the next command
 * waits for its commit. A command that puts payments back waits for itself. */
static void propose(struct returns *r, struct returns_work *w)
{
    struct command *c = &w->command;
    bool is_reading = c->kind == COMMAND_RETURNS;
    r->is_file_over = !is_reading || c->returns.is_last || c->returns.failed.n > 0;
    if (!r->is_file_over) {
        r->reading = w->reading;
        w->reading = (struct returns_reading){.inbound = 0};
    }
    r->commands_count++;
    if (r->is_file_over || r->tries > 0) {
        duty_propose(r->env, c, c->kind == COMMAND_REVIEW ? on_recovery_step : on_applied, r);
    } else {
        duty_propose_early(r->env, c, on_applied, r);
    }
    uint64_t due_ms = w->begun_ms + RETURNS_EVERY_MS; /* Payments come first. */
    uint64_t now_ms = loop_now_ms(r->env->loop);
    loop_after(r->env->loop, &r->timer, due_ms > now_ms ? due_ms - now_ms : 0);
}

static void work_done(struct work *work)
{
    struct returns_work *w = CONTAINER_OF(work, struct returns_work, work);
    struct returns *r = w->returns;
    r->env->outstanding_count--;
    if (duty_is_current(r->env, w->term)) {
        r->is_reading = false;
        if (r->lost != NULL) { /* While it read: what it found would be refused, too. */
            r->again = false;
            end_loss(r);
        } else if (w->err == SG_OK) {
            propose(r, w);
        } else if (w->err != SG_NOTFOUND) {
            duty_judge(r->env, w->err, sg_err_text(w->err));
            try_again(r, sg_err_text(w->err));
        } else if (r->again) {
            returns_look(r);
        }
    }
    returns_reading_release(&w->reading);
    arena_release(&w->arena);
    mem_free(w);
}

void returns_look(struct returns *r)
{
    struct duty_env *e = r->env;
    bool must_wait = r->lost != NULL ||
                     (r->commands_count > 0 && (r->is_file_over || r->commands_count == RETURNS_AT_ONCE));
    bool is_paced = r->timer.armed && r->tries == 0;
    r->again = r->is_reading;
    if (!e->is_ready || r->is_reading || must_wait || is_paced || e->level < LEVEL_RETURNS ||
        e->settings == NULL) {
        return;
    }
    struct returns_work *w = mem_zalloc(1, sizeof *w);
    w->work.run = work_run;
    w->work.done = work_done;
    w->returns = r;
    w->term = e->term;
    w->begun_ms = loop_now_ms(e->loop);
    w->group = e->routing_number.n;
    w->kv = e->kv;
    w->keys = e->keys;
    w->sharers = arena_dup(&w->arena, duty_inbound_sharers(e));
    w->reading = r->reading;
    r->reading = (struct returns_reading){.inbound = 0};
    r->is_reading = true;
    e->outstanding_count++;
    loop_elsewhere(e->loop, WORKER_READ, &w->work);
}
