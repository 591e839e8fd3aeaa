#include "shard/duties/recount.h"

#include <stdio.h>

#include "proto/base/mem.h"

struct recount_work {
    struct work work;
    struct recount *recount;
    uint64_t term;
    uint64_t group;
    struct kv *kv;
    struct ledger_count count;
    bool is_first;
    enum sg_err err;
    char why[LEDGER_WHY_SIZE]; /* Of a count that is done: what differs. */
};

static uint64_t every_ms(const struct recount *c)
{
    return c->env->count_every_ms == 0 ? LEDGER_EVERY_MS : c->env->count_every_ms;
}

static void begin_later(struct recount *c)
{
    c->count = (struct ledger_count){.next_seq = 0};
    loop_after(c->env->loop, &c->timer, every_ms(c) / 2 + loop_random(c->env->loop) % every_ms(c));
}

/* Rows that are lost look like money that is: is it that? */
static enum sg_err expect_rows(struct rows *rows)
{
    struct applied_row applied;
    enum sg_err err = applied_row_expect(rows, &applied);
    return err == SG_OK && applied.has_set ? rows_expect_set(rows, applied.set) : err;
}

static void work_run(struct work *work)
{
    struct recount_work *w = CONTAINER_OF(work, struct recount_work, work);
    struct duty_read read;
    w->err = duty_read_begin(&read, w->kv, w->group);
    if (w->err != SG_OK) {
        return;
    }
    if (w->is_first) {
        w->err = state_ledger_count_begin(&read.rows, &w->count);
    }
    if (w->err == SG_OK) {
        w->err = state_ledger_count(&read.rows, &w->count, LEDGER_SLICE_ROWS);
    }
    if (w->err == SG_OK && w->count.is_done && !state_ledger_adds_up(&w->count, w->why)) {
        w->err = expect_rows(&read.rows);
    }
    duty_read_end(&read);
}

static void judge(struct recount *c, const char *why)
{
    struct log_scope scope = duty_scope(c->env);
    char text[LEDGER_WHY_SIZE + 64];
    if (why[0] == '\0') {
        c->good_index = c->begun_index;
    } else if (c->trouble[0] == '\0') {
        (void)snprintf(text, sizeof text, "the ledger does not balance: %s", why);
        LOG(LEDGER_DIFFERS, &scope, "why=%s", LOG_TEXT(why));
        duty_alert(c->env, 0, text);
    }
    (void)snprintf(c->trouble, sizeof c->trouble, "%s", why);
}

static void work_done(struct work *work)
{
    struct recount_work *w = CONTAINER_OF(work, struct recount_work, work);
    struct recount *c = w->recount;
    c->env->outstanding_count--;
    if (duty_is_current(c->env, w->term)) {
        c->busy = false;
        if (w->err == SG_OK && !w->count.is_done) {
            c->count = w->count;
            loop_after(c->env->loop, &c->timer, LEDGER_PAUSE_MS);
        } else {
            if (w->err == SG_OK) {
                judge(c, w->why);
            }
            duty_judge(c->env, w->err, sg_err_text(w->err));
            begin_later(c);
        }
    }
    mem_free(w);
}

static void on_timer(struct task *t)
{
    struct recount *c = CONTAINER_OF(t, struct recount, timer);
    struct duty_env *e = c->env;
    bool is_first = c->count.next_seq == 0;
    if (!e->is_ready || c->busy) {
        return;
    }
    if (is_first && e->applied(e->impl) == c->good_index) {
        begin_later(c);
        return;
    }
    c->begun_index = is_first ? e->applied(e->impl) : c->begun_index;
    struct recount_work *w = mem_zalloc(1, sizeof *w);
    w->work.run = work_run;
    w->work.done = work_done;
    w->recount = c;
    w->term = e->term;
    w->group = e->routing_number.n;
    w->kv = e->kv;
    w->count = c->count;
    w->is_first = is_first;
    c->busy = true;
    e->outstanding_count++;
    loop_elsewhere(e->loop, WORKER_READ, &w->work);
}

void recount_init(struct recount *c, struct duty_env *env)
{
    *c = (struct recount){.env = env};
    c->timer.run = on_timer;
}

void recount_start(struct recount *c)
{
    c->busy = false;
    c->good_index = 0;
    begin_later(c);
}

void recount_stop(struct recount *c)
{
    loop_cancel(c->env->loop, &c->timer);
    c->trouble[0] = '\0';
}
