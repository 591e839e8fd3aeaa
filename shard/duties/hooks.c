#include "shard/duties/hooks.h"

#include "proto/base/fault.h"
#include "proto/base/mem.h"
#include "shard/ports/poster.h"
#include "shard/state/files/receipt.h"
#include "shard/state/rows/event_refs.h"

/* Where the leader is with one receiver. */
struct hook_walk {
    struct hooks *hooks;
    struct hook_walk *next;
    char name[NAME_SIZE_MAX + 1];
    struct task timer;    /* Armed: it looks then, and not before. */
    struct hook_job *job; /* At work; NULL: none. */
    bool is_noted;        /* A command about it is under way. */
    bool is_woken;        /* Meanwhile something happened. */
    bool is_reset;        /* Meanwhile a person has reset it: what the job finds is of before. */
    uint64_t looked_ms;
    uint64_t passed; /* Events up to here are not for it, though its cursor does not say so yet. */
    uint32_t tries;  /* Failures in a row. */
    /* For a receiver of receipts: the event that it is being told of, and how far. */
    uint64_t told_event, told_to;
};

/* Some events on their way, from the rows to the receiver. */
struct hook_job {
    struct work work;
    struct post post;
    struct hook_walk *walk; /* NULL: it leads no more, and nobody wants to know. */
    struct duty_env *env;   /* While it reads. */
    struct kv *kv;
    uint64_t group;
    struct arena arena;
    struct duty_settings *settings;
    const struct hook_settings *hook;
    uint64_t passed;
    struct hook_row row;
    struct hook_events found;
    struct event_refs *refs; /* One for each event in found. */
    const struct keyring *keys;
    /* Of found, which then is one event: what it says of files, as far as was read. */
    struct receipt *receipts;
    size_t receipts_count, sent_count;
    uint64_t told_event, told_to; /* As the walk had them; then where to go on in this event. */
    bool is_silent;               /* None of the events says anything of files. */
    enum sg_err err;
};

static void walk_look(struct hook_walk *w);

static void on_timer(struct task *t)
{
    walk_look(CONTAINER_OF(t, struct hook_walk, timer));
}

static void job_free(struct hook_job *j)
{
    duty_settings_unref(j->settings);
    arena_release(&j->arena);
    mem_free(j);
}

static void job_end(struct hook_job *j)
{
    j->walk->job = NULL;
    job_free(j);
}

/* --- What the log says of it ------------------------------------------------------------------- */

static void try_again(struct hook_walk *w, const char *why, uint64_t least_ms)
{
    struct log_scope scope = duty_scope(w->hooks->env);
    w->tries++;
    uint64_t wait_ms = duty_backoff_ms(w->hooks->env, w->tries);
    LOG(WEBHOOK_RETRY, &scope, "name=%s why=%s tries=%u", LOG_TEXT(w->name), LOG_TEXT(why), w->tries);
    loop_after(w->hooks->env->loop, &w->timer, wait_ms > least_ms ? wait_ms : least_ms);
}

static void on_taken(void *owner, enum sg_err err, const struct command_result *result)
{
    struct hook_walk *w = owner;
    w->is_noted = false;
    if (err != SG_OK) {
        try_again(w, sg_err_text(err), 0);
        return;
    }
    w->passed = result->err == SG_OK ? w->passed : 0; /* Refused: a person has reset it. */
    w->tries = 0;
    walk_look(w);
}

/* It takes nothing, and that is known now: the next try has its time already. */
static void on_failing(void *owner, enum sg_err err, const struct command_result *result)
{
    struct hook_walk *w = owner;
    (void)err;
    (void)result;
    w->is_noted = false;
    if (w->is_woken) {
        walk_look(w);
    }
}

static void note(struct hook_walk *w, const struct hook_job *j, enum hook_step step, uint64_t to,
                 size_t count, duty_done done)
{
    struct command c = {.kind = COMMAND_HOOK};
    c.hook.step = step;
    c.hook.name = span_str(w->name);
    c.hook.from = j->row.cursor;
    c.hook.to = to;
    c.hook.count = (uint32_t)count;
    c.hook.reason = step == HOOK_TAKEN ? SPAN_NONE : span_str(j->post.text);
    w->is_noted = true;
    duty_propose(w->hooks->env, &c, done, w);
}

/* --- Sending ------------------------------------------------------------------------------------- */

/* How many of the first events have waited long enough for a receiver that takes nothing. Not by a clock that may be
 * wrong: it would give up all of them at once. */
static size_t count_old(const struct hook_walk *w, const struct hook_job *j)
{
    int64_t keep_ms = j->hook->retry_for_ms != 0 ? j->hook->retry_for_ms : HOOK_RETRY_FOR_MS;
    int64_t now_ms = duty_now_ms(w->hooks->env);
    const char *wrong;
    bool is_known = j->row.failing_ms != 0 && duty_clock_serves(w->hooks->env, &wrong);
    size_t n = 0;
    while (is_known && n < j->found.count) {
        int64_t since_ms = j->found.events[n].time_ms;
        since_ms = since_ms > j->row.failing_ms ? since_ms : j->row.failing_ms;
        if (now_ms - since_ms < keep_ms) {
            break;
        }
        n++;
    }
    return n;
}

static void send(struct hook_job *j);

/* One of an event's receipts was taken: the next one has its turn. false: it was the last one of the event. */
static bool go_on(struct hook_walk *w, struct hook_job *j)
{
    if (w->is_reset) { /* It will be told from the beginning. */
        job_end(j);
        walk_look(w);
        return true;
    }
    w->told_event = j->found.last;
    w->told_to = j->receipts[j->sent_count++].next;
    if (j->sent_count < j->receipts_count) {
        send(j);
        return true;
    }
    w->told_to = j->told_to;
    if (w->told_to == 0) {
        return false;
    }
    job_end(j);
    walk_look(w);
    return true;
}

static void on_answer(struct post *p)
{
    struct hook_job *j = CONTAINER_OF(p, struct hook_job, post);
    struct hook_walk *w = j->walk;
    if (w == NULL) {
        job_free(j);
        return;
    }
    size_t count = j->found.count;
    if (p->is_taken && j->receipts_count > 0 && go_on(w, j)) {
        return;
    }
    if (p->is_taken || FAULT_BUG("webhook-unheard")) {
        note(w, j, HOOK_TAKEN, j->found.last, count, on_taken);
        job_end(j);
        return;
    }
    size_t old = count_old(w, j);
    try_again(w, p->text, p->retry_after_ms);
    /* Several long pauses would hide an outage for hours. */
    bool is_failing = w->tries >= HOOK_FAILING_TRIES || p->retry_after_ms > UPLOAD_RETRY_MAX_MS;
    if (old > 0) {
        note(w, j, HOOK_GIVEN_UP, old == count ? j->found.last : j->found.events[old - 1].cursor, old,
             on_failing);
    } else if (is_failing && j->row.failing_ms == 0) {
        note(w, j, HOOK_FAILING, 0, 0, on_failing);
    }
    job_end(j);
}

/* The first event that says something of files becomes the only one. */
static enum sg_err find_receipts(struct hook_job *j, struct rows *rows)
{
    enum sg_err err = SG_OK;
    rows->keys = j->keys;
    for (size_t i = 0; err == SG_OK && i < j->found.count; i++) {
        struct event_row *e = &j->found.events[i];
        uint64_t from = e->cursor == j->told_event ? j->told_to : 0;
        uint64_t next = 0;
        if (e->cursor < j->told_event) {
            continue; /* All of it was told before that one was begun, though the log does not say so yet. */
        }
        err = state_receipts(rows, j->hook, e, from, &j->arena, &j->receipts, &j->receipts_count, &next);
        if (err == SG_OK && (j->receipts_count > 0 || next != 0)) {
            j->found = (struct hook_events){.events = e, .count = 1, .last = e->cursor, .more = true};
            j->told_to = next;
            return SG_OK;
        }
    }
    j->is_silent = j->found.count > 0;
    return err;
}

/* On a read worker. */
static void job_read(struct work *work)
{
    struct hook_job *j = CONTAINER_OF(work, struct hook_job, work);
    struct duty_read r;
    j->err = duty_read_begin(&r, j->kv, j->group);
    if (j->err != SG_OK) {
        return;
    }
    j->err = state_hook(&r.rows, j->hook->name, &j->arena, &j->row);
    if (j->err == SG_OK) {
        uint64_t after = j->passed > j->row.cursor ? j->passed : j->row.cursor;
        j->err = state_hook_events(&r.rows, j->hook, after, &j->arena, &j->found);
    }
    if (j->err == SG_OK && j->hook->form == HOOK_FORM_ACHGATEWAY) {
        j->err = find_receipts(j, &r.rows);
    } else if (j->err == SG_OK) {
        j->err = state_event_refs(&r.rows, j->found.events, j->found.count, &j->arena, &j->refs);
    }
    duty_read_end(&r);
}

static void send(struct hook_job *j)
{
    j->post = (struct post){.to = &j->hook->way,
                            .routing_number = {(uint32_t)j->group},
                            .events = j->found.events,
                            .events_count = j->found.count,
                            .refs = j->refs,
                            .receipt = j->receipts_count > 0 ? &j->receipts[j->sent_count] : NULL,
                            .taken_count = j->row.taken_count,
                            .done = on_answer};
    poster_send(j->env->poster, &j->post);
}

static void job_found(struct work *work)
{
    struct hook_job *j = CONTAINER_OF(work, struct hook_job, work);
    struct hook_walk *w = j->walk;
    j->env->outstanding_count--;
    if (w == NULL) {
        job_free(j);
    } else if (j->err != SG_OK) {
        struct duty_env *e = j->env;
        enum sg_err err = j->err;
        try_again(w, sg_err_text(err), 0);
        job_end(j);
        duty_judge(e, err, sg_err_text(err)); /* Last: it may end all duties. */
    } else if (j->is_silent || (j->found.count == 0 && j->found.last - j->row.cursor >= HOOK_PASSED_MAX)) {
        /* No next leader looks at all of them again. What was told of the first in parts is told now. */
        note(w, j, HOOK_TAKEN, j->found.last, w->told_event > j->row.cursor ? 1 : 0, on_taken);
        job_end(j);
    } else if (j->found.count > 0 && j->receipts_count == 0 && j->told_to != 0) {
        w->told_event = j->found.last; /* A large file, and nobody to be told so far. */
        w->told_to = j->told_to;
        job_end(j);
        walk_look(w);
    } else if (j->found.count > 0) {
        w->is_woken = false;
        send(j);
    } else {
        bool again = j->found.more || w->is_woken;
        w->passed = w->is_reset ? 0 : j->found.last;
        job_end(j);
        if (again) {
            walk_look(w);
        }
    }
}

/* The receiver as the settings in force have it; NULL: they name it no more. */
static const struct hook_settings *settings_of(const struct hook_walk *w)
{
    const struct duty_settings *d = w->hooks->env->settings;
    for (size_t i = 0; d != NULL && i < d->s.hooks_count; i++) {
        if (span_is(d->s.hooks[i].name, w->name)) {
            return &d->s.hooks[i];
        }
    }
    return NULL;
}

static void walk_look(struct hook_walk *w)
{
    struct duty_env *e = w->hooks->env;
    const struct hook_settings *hook = settings_of(w);
    uint64_t since_ms = loop_now_ms(e->loop) - w->looked_ms;
    if (hook == NULL || w->timer.armed) {
        return;
    }
    if (w->job != NULL || w->is_noted) {
        w->is_woken = true;
        return;
    }
    if (w->looked_ms != 0 && since_ms < HOOK_GATHER_MS) { /* Events come one by one, and go together. */
        loop_after(e->loop, &w->timer, HOOK_GATHER_MS - since_ms);
        return;
    }
    struct hook_job *j = mem_zalloc(1, sizeof *j);
    j->work = (struct work){.run = job_read, .done = job_found};
    j->walk = w;
    j->env = e;
    j->kv = e->kv;
    j->group = e->routing_number.n;
    j->arena = ARENA_INIT;
    j->settings = duty_settings_ref(e);
    j->hook = hook;
    j->passed = w->passed;
    j->keys = e->keys;
    j->told_event = w->told_event;
    j->told_to = w->told_to;
    w->job = j;
    w->is_woken = w->is_reset = false;
    w->looked_ms = loop_now_ms(e->loop);
    e->outstanding_count++;
    loop_elsewhere(e->loop, WORKER_READ, &j->work);
}

/* --- All of them ------------------------------------------------------------------------------------ */

void hooks_init(struct hooks *h, struct duty_env *env)
{
    *h = (struct hooks){.env = env};
}

void hooks_stop(struct hooks *h)
{
    while (h->walks != NULL) {
        struct hook_walk *w = h->walks;
        h->walks = w->next;
        loop_cancel(h->env->loop, &w->timer);
        if (w->job != NULL) {
            w->job->walk = NULL;
        }
        mem_free(w);
    }
}

static struct hook_walk *walk_of(struct hooks *h, struct span name)
{
    struct hook_walk *w = h->walks;
    while (w != NULL && !span_is(name, w->name)) {
        w = w->next;
    }
    if (w == NULL) {
        w = mem_zalloc(1, sizeof *w);
        w->hooks = h;
        w->timer.run = on_timer;
        (void)span_cstr(name, w->name, sizeof w->name);
        w->next = h->walks;
        h->walks = w;
    }
    return w;
}

void hooks_look(struct hooks *h)
{
    const struct duty_env *e = h->env;
    if (!e->is_ready || e->poster == NULL || e->settings == NULL) {
        return;
    }
    for (size_t i = 0; i < e->settings->s.hooks_count; i++) {
        walk_look(walk_of(h, e->settings->s.hooks[i].name));
    }
}

void hooks_told(struct hooks *h)
{
    for (struct hook_walk *w = h->walks; w != NULL; w = w->next) {
        w->passed = 0;
        w->told_event = 0;
        w->is_reset = true;
        w->tries = 0;
        loop_cancel(h->env->loop, &w->timer);
    }
    hooks_look(h);
}
