#include "shard/duties/rekey.h"

#include "proto/base/fault.h"
#include "proto/base/mem.h"
#include "shard/state/inbound/inbound.h"

struct rekey_work {
    struct work work;
    struct rekey *rekey;
    uint64_t term;
    uint64_t group;
    struct kv *kv;
    const struct keyring *keys;
    uint32_t key;
    enum sg_err err;
    struct arena arena; /* Of command. */
    struct command command;
};

static void on_timer(struct task *t)
{
    rekey_look(CONTAINER_OF(t, struct rekey, timer));
}

void rekey_init(struct rekey *r, struct duty_env *env, struct submitter *submitter)
{
    *r = (struct rekey){.env = env, .submitter = submitter};
    r->timer.run = on_timer;
}

void rekey_start(struct rekey *r)
{
    r->busy = false;
    r->submitter->rekeying = 0;
    r->done = 0;
    r->tries = 0;
}

void rekey_stop(struct rekey *r)
{
    loop_cancel(r->env->loop, &r->timer);
}

static void try_again(struct rekey *r, const char *why)
{
    struct log_scope scope = duty_scope(r->env);
    LOG(KEY_RETRY, &scope, "why=%s tries=%u", LOG_TEXT(why), ++r->tries);
    loop_after(r->env->loop, &r->timer, duty_backoff_ms(r->env, r->tries));
}

static void on_applied(void *owner, enum sg_err err, const struct command_result *result)
{
    struct rekey *r = owner;
    r->busy = false;
    submitter_rekeys(r->submitter, 0);
    if (err == SG_OK && result->err == SG_OK) {
        r->tries = 0;
        loop_after(r->env->loop, &r->timer, REKEY_EVERY_MS); /* Payments come first. */
        return;
    }
    try_again(r, sg_err_text(err != SG_OK ? err : result->err));
}

static void work_run(struct work *work)
{
    struct rekey_work *w = CONTAINER_OF(work, struct rekey_work, work);
    struct duty_read read;
    w->err = duty_read_begin(&read, w->kv, w->group);
    if (w->err == SG_OK) {
        read.rows.keys = w->keys;
        w->err = state_rekey(&read.rows, w->key, &w->arena, &w->command);
        if (w->err == SG_NOTFOUND) { /* Then what came from the bank. */
            w->err = state_inbound_rekey(&read.rows, w->key, &w->arena, &w->command);
        }
        duty_read_end(&read);
    }
}

static void work_done(struct work *work)
{
    struct rekey_work *w = CONTAINER_OF(work, struct rekey_work, work);
    struct rekey *r = w->rekey;
    r->env->outstanding_count--;
    if (duty_is_current(r->env, w->term)) {
        r->busy = false;
        if (w->err == SG_OK) {
            r->busy = true;
            duty_propose(r->env, &w->command, on_applied, r);
        } else {
            submitter_rekeys(r->submitter, 0);
        }
        if (w->err == SG_NOTFOUND) {
            r->done = w->key;
            rekey_look(r); /* A newer key may have come meanwhile, and found us busy. */
        } else if (w->err != SG_OK) {
            duty_judge(r->env, w->err, sg_err_text(w->err));
            try_again(r, sg_err_text(w->err));
        }
    }
    arena_release(&w->arena);
    mem_free(w);
}

void rekey_look(struct rekey *r)
{
    struct duty_env *e = r->env;
    uint32_t key = 0;
    if (!e->is_ready || r->busy || duty_key(e, &key) != SG_OK || key == 0 || key == r->done ||
        FAULT_BUG("never-rekeyed")) {
        return;
    }
    /* Entries with the key before must not come behind the first command. */
    if (!submitter_take_key(r->submitter, key)) {
        loop_after(e->loop, &r->timer, REKEY_EVERY_MS);
        return;
    }
    struct rekey_work *w = mem_zalloc(1, sizeof *w);
    w->work.run = work_run;
    w->work.done = work_done;
    w->rekey = r;
    w->term = e->term;
    w->group = e->routing_number.n;
    w->kv = e->kv;
    w->keys = e->keys;
    w->key = key;
    r->busy = true;
    submitter_rekeys(r->submitter, key);
    e->outstanding_count++;
    loop_elsewhere(e->loop, WORKER_READ, &w->work);
}
