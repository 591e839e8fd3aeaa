#include "shard/duties/screening.h"

#include <stdio.h>
#include <string.h>

#include "proto/base/mem.h"
#include "shard/ports/poster.h"
#include "shard/state/rows/counters.h"

#define NEVER INT64_MAX

/* Some payments on their way, from the rows to who screens them. */
struct screening_job {
    struct work work;
    struct post post;
    struct screening *screening; /* NULL: it leads no more, and nobody wants to know. */
    struct duty_env *env;        /* While it reads. */
    struct kv *kv;
    const struct keyring *keys;
    uint64_t group;
    struct arena arena;
    struct duty_settings *settings;
    struct page page;
    struct screened *found;
    size_t count;
    enum sg_err err;
};

static void on_timer(struct task *t)
{
    screening_look(CONTAINER_OF(t, struct screening, timer));
}

void screening_init(struct screening *s, struct duty_env *env)
{
    *s = (struct screening){.env = env};
    s->timer.run = on_timer;
}

void screening_start(struct screening *s)
{
    s->noted_count = 0;
    s->is_woken = s->has_failed = s->is_reported = false;
    s->after = 0;
    s->ask_ms = 0;
    s->led_since_ms = duty_now_ms(s->env);
    s->tries = s->refusals = 0;
}

static void job_free(struct screening_job *j)
{
    duty_settings_unref(j->settings);
    arena_release(&j->arena);
    mem_free(j);
}

static void job_end(struct screening_job *j)
{
    j->screening->job = NULL;
    job_free(j);
}

void screening_stop(struct screening *s)
{
    loop_cancel(s->env->loop, &s->timer);
    if (s->job != NULL) {
        s->job->screening = NULL;
        s->job = NULL;
    }
}

/* A program that is back must hear of each payment before its deadline. */
static uint64_t pause_ms(const struct screening *s)
{
    uint64_t wait_ms = duty_backoff_ms(s->env, s->tries);
    uint64_t most_ms = (uint64_t)s->env->settings->s.shard.screening.deadline_ms / SCREENING_TRIES_MIN;
    return most_ms != 0 && most_ms < wait_ms ? most_ms : wait_ms;
}

static void fail(struct screening *s, const char *why)
{
    struct log_scope scope = duty_scope(s->env);
    s->tries++;
    s->ask_ms = loop_now_ms(s->env->loop) + pause_ms(s);
    LOG(SCREENING_RETRY, &scope, "why=%s tries=%u", LOG_TEXT(why), s->tries);
}

/* --- Decisions ---------------------------------------------------------------------------------- */

static void on_decided(void *owner, enum sg_err err, const struct command_result *result)
{
    struct screening *s = owner;
    (void)result; /* Refused: a person was quicker. */
    s->has_failed = s->has_failed || err != SG_OK;
    if (--s->noted_count > 0) {
        return;
    }
    if (!s->has_failed) {
        s->refusals = 0;
        screening_look(s);
        return;
    }
    /* At once it would be refused again, while leadership moves, say. Who screens payments has no part in it. */
    struct log_scope scope = duty_scope(s->env);
    s->has_failed = false;
    s->refusals++;
    LOG(SCREENING_RETRY, &scope, "why=%s tries=%u",
        LOG_TEXT("the screening decisions could not be stored; the leader will try again"), s->refusals);
    loop_after(s->env->loop, &s->timer, duty_backoff_ms(s->env, s->refusals));
}

static void decide(struct screening *s, const struct transfer *t, enum screen_verdict verdict,
                   const char *reason, bool is_default)
{
    struct command c = {.kind = COMMAND_SCREEN};
    c.screen.is_default = is_default && s->env->level >= LEVEL_STATUS;
    c.screen.verdict = verdict;
    c.screen.id = t->id;
    c.screen.reason = span_str(reason);
    c.screen.is_answer = true;
    s->noted_count++;
    duty_propose(s->env, &c, on_decided, s);
}

/* Who took the setting away wants nobody's word in the place of the program's. */
static void decide_late(struct screening *s, const struct screening_job *j, const struct screened *t)
{
    static const enum screen_verdict verdicts[] = {[SCREENING_HOLD] = SCREEN_HOLD,
                                                   [SCREENING_ACCEPT] = SCREEN_RELEASE,
                                                   [SCREENING_REFUSE] = SCREEN_REFUSE};
    const struct screening_settings *set = &j->settings->s.shard.screening;
    if (set->way.url.n == 0) {
        decide(s, &t->transfer, SCREEN_HOLD,
               "screening was turned off, so an operator must decide whether to release this payment", false);
    } else {
        decide(s, &t->transfer, verdicts[set->otherwise],
               "the screening service did not answer before its deadline", true);
    }
}

/* --- Asking --------------------------------------------------------------------------------------- */

/* It is told why the payment is held, and may say just that again: such a one would count as being screened still. */
static const char *reason_of(const struct post_question *q)
{
    return q->reason[0] != '\0' && strcmp(q->reason, HELD_FOR_SCREENING) != 0
               ? q->reason
               : "decided by the screening service";
}

static void on_reported(void *owner, enum sg_err err, const struct command_result *result)
{
    struct screening *s = owner;
    (void)result;
    s->is_reported = err == SG_OK;
    duty_wake(s->env, DUTY_ANNOUNCE);
}

static void report_outage(struct screening *s, const struct screening_job *j, const char *why)
{
    struct command c = {
        .kind = COMMAND_REVIEW,
        .review = {
            .step = REVIEW_REPORT, .kind = OPEN_SCREENING_DOWN, .reason = span_str(why), .day = DAY_NONE}};
    for (size_t i = 0; i < j->count; i++) {
        money_count(&c.review.money, j->found[i].transfer.side, j->found[i].transfer.amount);
    }
    s->is_reported = true;
    duty_propose(s->env, &c, on_reported, s);
}

static void on_answer(struct post *p)
{
    struct screening_job *j = CONTAINER_OF(p, struct screening_job, post);
    struct screening *s = j->screening;
    size_t answered = 0;
    if (s == NULL) {
        job_free(j);
        return;
    }
    for (size_t i = 0; p->is_taken && i < p->questions_count; i++) {
        const struct post_question *q = &p->questions[i];
        if (q->verdict != 0) {
            answered++;
            decide(s, &q->transfer, q->verdict, reason_of(q), false);
        }
    }
    if (!p->is_taken) {
        fail(s, p->text);
        uint64_t asked_ms = loop_now_ms(s->env->loop) + p->retry_after_ms;
        s->ask_ms = asked_ms > s->ask_ms ? asked_ms : s->ask_ms;
        if (s->tries >= SCREENING_DOWN_TRIES && !s->is_reported && s->env->level >= LEVEL_STATUS) {
            report_outage(s, j, p->text);
        }
    } else if (answered < p->questions_count) {
        fail(s, "the screening service's answer omitted some payments");
    } else {
        s->tries = 0;
        s->is_reported = false;
    }
    job_end(j);
    if (answered == 0) {
        screening_look(s);
    }
}

static void ask(struct screening_job *j, int64_t left_ms)
{
    struct post_question *q = arena_array(&j->arena, j->count, sizeof *q);
    for (size_t i = 0; i < j->count; i++) {
        q[i].transfer = j->found[i].transfer;
        q[i].seq = j->found[i].seq;
        q[i].index = j->found[i].index;
        q[i].accepted_ms = j->found[i].accepted_ms;
    }
    j->post = (struct post){.to = &j->settings->s.shard.screening.way,
                            .routing_number = {(uint32_t)j->group},
                            .left_ms = left_ms <= UINT32_MAX ? (uint32_t)left_ms : 0,
                            .questions = q,
                            .questions_count = j->count,
                            .done = on_answer};
    poster_send(j->env->poster, &j->post);
}

/* Those whose time is over are decided; else all are asked about, or waited with. */
static void go_on(struct screening *s, struct screening_job *j)
{
    const struct duty_env *e = s->env;
    const struct screening_settings *set = &j->settings->s.shard.screening;
    const char *wrong;
    bool knows_time = duty_clock_serves(e, &wrong);
    int64_t now_ms = duty_now_ms(e);
    int64_t left_ms = NEVER;
    for (size_t i = 0; i < j->count; i++) {
        int64_t its_ms = set->way.url.n == 0 ? 0 : j->found[i].accepted_ms + set->deadline_ms - now_ms;
        /* The deadline may have passed while nobody led. Then the service is asked once first. */
        bool is_unasked = j->found[i].accepted_ms < s->led_since_ms && s->tries == 0 && set->way.url.n > 0 &&
                          e->poster != NULL;
        if (its_ms <= 0 && knows_time && !is_unasked) {
            decide_late(s, j, &j->found[i]);
        } else if (its_ms > 0 && its_ms < left_ms) {
            left_ms = its_ms;
        }
    }
    uint64_t now = loop_now_ms(e->loop);
    if (s->noted_count > 0) {
        job_end(j);
    } else if (now >= s->ask_ms && e->poster != NULL && set->way.url.n > 0) {
        ask(j, left_ms);
    } else {
        uint64_t wait_ms = now < s->ask_ms ? s->ask_ms - now : WINDOW_LOOK_MS;
        loop_after(e->loop, &s->timer, (uint64_t)left_ms < wait_ms ? (uint64_t)left_ms : wait_ms);
        job_end(j);
    }
}

/* On a read worker. */
static void job_read(struct work *work)
{
    struct screening_job *j = CONTAINER_OF(work, struct screening_job, work);
    struct duty_read r;
    j->err = duty_read_begin(&r, j->kv, j->group);
    if (j->err == SG_OK) {
        r.rows.keys = j->keys;
        j->err = state_screened(&r.rows, &j->page, &j->arena, &j->found, &j->count);
        duty_read_end(&r);
    }
}

static void job_found(struct work *work)
{
    struct screening_job *j = CONTAINER_OF(work, struct screening_job, work);
    struct screening *s = j->screening;
    struct duty_env *e = j->env;
    enum sg_err err = j->err;
    e->outstanding_count--;
    if (s == NULL) {
        job_free(j);
    } else if (err != SG_OK) {
        fail(s, sg_err_text(err));
        loop_after(e->loop, &s->timer, s->ask_ms - loop_now_ms(e->loop));
        job_end(j);
        duty_judge(e, err, sg_err_text(err)); /* Last: it may end all duties. */
    } else if (j->count > 0) {
        s->after = j->found[0].seq - 1;
        go_on(s, j);
    } else {
        bool again = j->page.more || s->is_woken;
        s->after = j->page.next;
        job_end(j);
        if (again) {
            screening_look(s);
        }
    }
}

void screening_look(struct screening *s)
{
    struct duty_env *e = s->env;
    if (!e->is_ready || e->settings == NULL || e->level < LEVEL_HOOKS) {
        return;
    }
    if (s->timer.armed) {
        return; /* What comes meanwhile has more time than what it waits with. */
    }
    if (s->job != NULL || s->noted_count > 0) {
        s->is_woken = true;
        return;
    }
    struct screening_job *j = mem_zalloc(1, sizeof *j);
    j->work = (struct work){.run = job_read, .done = job_found};
    j->screening = s;
    j->env = e;
    j->kv = e->kv;
    j->keys = e->keys;
    j->group = e->routing_number.n;
    j->arena = ARENA_INIT;
    j->settings = duty_settings_ref(e);
    j->page = (struct page){.after = s->after, .rows_max = SCREEN_TRANSFERS_MAX};
    s->job = j;
    s->is_woken = false;
    e->outstanding_count++;
    loop_elsewhere(e->loop, WORKER_READ, &j->work);
}
