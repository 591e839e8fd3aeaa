#include "supervisor/banks/agent/bank_agent.h"

#include <stdio.h>

#include "proto/base/mem.h"
#include "supervisor/banks/agent/turns.h"
#include "supervisor/banks/common/strays.h"

/* The way of one lane to the agent. */
struct desk {
    struct bank seam;
    struct bank_agent *agent;
    struct loop *loop; /* The lane's. */
    bool is_cancelled; /* On the lane's loop. */
    bool is_closed;    /* The same, as the agent's loop knows it. */
    struct task close;
};

/* Nobody waits for some requests of a desk any more. */
struct withdrawal {
    struct task task;
    struct desk *desk;
};

struct job {
    struct turn turn;
    struct bank_errand errand;
    struct task task; /* Between the desk's loop and the agent's. */
    struct desk *desk;
    uint64_t started_us;
};

/* A file that a READ has left open. */
struct open_file {
    struct open_file *next;
    struct bank_agent *agent;
    struct bank_server *server;
    uint64_t ticket;
    void *held; /* The carrier's connection. */
    struct task expiry;
};

/* A ticket on its way to the agent's loop. */
struct abandonment {
    struct task task;
    struct bank_agent *agent;
    uint64_t ticket;
};

struct bank_agent {
    struct loop *loop;
    const struct bank_carrier *carrier;
    void *carrier_impl;
    struct desk desks[LANES_MAX];
    size_t desks_count;
    struct turns turns;
    size_t pending_count;
    struct open_file *open_files;
    uint64_t last_ticket;
    struct task again; /* Some of those at work may stand still by then. */
};

static struct job *job_of(struct turn *turn)
{
    return CONTAINER_OF(turn, struct job, turn);
}

/* --- Back to the lane ----------------------------------------------------------- */

static void job_answer(struct task *t)
{
    struct job *j = CONTAINER_OF(t, struct job, task);
    struct bank_request *r = j->turn.request;
    mem_free(j);
    r->done(r);
}

static void job_back(struct job *j)
{
    j->desk->agent->pending_count--;
    j->task.run = job_answer;
    loop_post(j->desk->loop, &j->task);
}

/* It has not begun and will not: that is certain. */
static void job_refuse(struct job *j, const char *why)
{
    struct bank_request *r = j->turn.request;
    r->answer = BANK_FAILED;
    r->found = BANK_CLASS_UNKNOWN;
    (void)snprintf(r->text, sizeof r->text, "%s", why);
    job_back(j);
}

/* --- Endpoints on trial ------------------------------------------------------------ */

static void job_refuse_on_trial(struct job *j)
{
    const struct bank_report *o = &j->turn.endpoint->known.report;
    char why[BANK_TEXT_SIZE];
    (void)snprintf(why, sizeof why, "%.236s (waiting to retry)",
                   o->failures_count > 0 ? o->failures[0].text : "the endpoint failed repeatedly");
    job_refuse(j, why);
}

static bool may_not_wait(const struct turn *turn, const void *now_ms)
{
    return !turns_may_wait(turn->endpoint, turn->request, *(const uint64_t *)now_ms);
}

/* What waits behind a try that failed once more is answered by it. */
static void judge(struct bank_agent *a, struct bank_endpoint *e, const struct bank_request *r)
{
    uint64_t now_ms = loop_now_ms(a->loop);
    struct turn *turn;
    turns_judge(e, known_is_reached(r), now_ms, loop_random(a->loop));
    while ((turn = turns_take_back(&a->turns, e, may_not_wait, &now_ms)) != NULL) {
        job_refuse_on_trial(job_of(turn));
    }
}

/* --- Open files ------------------------------------------------------------------------ */

static void pump(struct bank_agent *a);

/* Invalidate a ticket and return its connection, or NULL if it has none. */
static void *redeem(struct bank_agent *a, uint64_t ticket)
{
    for (struct open_file **at = &a->open_files; *at != NULL; at = &(*at)->next) {
        struct open_file *f = *at;
        if (f->ticket == ticket) {
            void *held = f->held;
            *at = f->next;
            f->server->open_count--;
            loop_cancel(a->loop, &f->expiry);
            mem_free(f);
            return held;
        }
    }
    return NULL;
}

static void abandon(struct bank_agent *a, uint64_t ticket)
{
    void *held = redeem(a, ticket);
    if (held != NULL) {
        a->carrier->drop(a->carrier_impl, held);
        pump(a);
    }
}

static void on_expiry(struct task *t)
{
    const struct open_file *f = CONTAINER_OF(t, struct open_file, expiry);
    abandon(f->agent, f->ticket);
}

static uint64_t issue_ticket(struct bank_agent *a, struct bank_server *server, void *held)
{
    struct open_file *f = mem_zalloc(1, sizeof *f);
    *f = (struct open_file){.next = a->open_files,
                            .agent = a,
                            .server = server,
                            .ticket = ++a->last_ticket,
                            .held = held,
                            .expiry.run = on_expiry};
    a->open_files = f;
    server->open_count++;
    loop_after(a->loop, &f->expiry, INBOUND_OPEN_MS);
    return f->ticket;
}

/* --- At work ------------------------------------------------------------------------- */

static void job_done(struct bank_errand *x)
{
    struct job *j = CONTAINER_OF(x, struct job, errand);
    struct bank_agent *a = j->desk->agent;
    struct bank_endpoint *e = j->turn.endpoint;
    struct bank_request *r = j->turn.request;
    turns_end(&a->turns, &j->turn);
    if (r->op == BANK_PROBE) {
        strays_return(&e->strays, r);
    }
    if (x->held != NULL) {
        r->ticket = issue_ticket(a, e->server, x->held);
    }
    if (!r->is_optional || known_is_reached(r)) {
        known_note(&e->known, r, loop_stamp(a->loop).clock_us - j->started_us, loop_now_ms(a->loop),
                   loop_wall_ms(a->loop));
        judge(a, e, r);
    }
    if (j->desk->loop == a->loop) {
        a->pending_count--;
        job_answer(&j->task);
    } else {
        job_back(j);
    }
    pump(a);
}

static void start(struct bank_agent *a, struct job *j)
{
    struct bank_request *r = j->turn.request;
    j->errand.held = r->op == BANK_CLOSE ? redeem(a, r->ticket) : NULL;
    bool is_expired = r->op == BANK_CLOSE && j->errand.held == NULL;
    if (is_expired) {
        r->answer = BANK_ABSENT;
    }
    if (is_expired || known_answers(&j->turn.endpoint->known, r, loop_now_ms(a->loop))) {
        turns_end(&a->turns, &j->turn);
        job_back(j);
        return;
    }
    if (r->op == BANK_PROBE) {
        r->strays = strays_lend(&j->turn.endpoint->strays, r->endpoint);
    }
    atomic_store(&r->is_waiting, false);
    j->started_us = loop_stamp(a->loop).clock_us;
    j->errand.request = r;
    j->errand.done = job_done;
    a->carrier->carry(a->carrier_impl, &j->errand);
}

static void pump(struct bank_agent *a)
{
    struct turn *turn;
    while ((turn = turns_next(&a->turns, loop_now_ms(a->loop))) != NULL) {
        start(a, job_of(turn));
    }
    if (turns_are_full(&a->turns) && !a->again.armed) {
        loop_after(a->loop, &a->again, BANK_STILL_MS / 4);
    }
}

static void on_again(struct task *t)
{
    pump(CONTAINER_OF(t, struct bank_agent, again));
}

/* --- The seam ---------------------------------------------------------------------- */

/* On the agent's loop, as all that follows except where it says. */
static void job_arrive(struct task *t)
{
    struct job *j = CONTAINER_OF(t, struct job, task);
    struct bank_agent *a = j->desk->agent;
    const struct bank_request *r = j->turn.request;
    struct bank_way way = {.connections = 0};

    a->pending_count++;
    if (j->desk->is_closed) {
        job_refuse(j, "not attempted: the node is shutting down");
        return;
    }
    a->carrier->describe(a->carrier_impl, r->endpoint, &way);
    if (bank_is_of_node(r->op)) { /* It asks no server: what hinders it says nothing of that one. */
        bytes_append(&way.place, "gpg", 3);
        bytes_set(&way.server, span_bytes(&way.place));
        way.connections = BANK_DIRECTORY_REQUESTS;
    }
    j->turn.endpoint = turns_endpoint(&a->turns, span_bytes(&way.place), span_bytes(&way.server));
    bytes_release(&way.place);
    bytes_release(&way.server);
    if (turns_may_wait(j->turn.endpoint, r, loop_now_ms(a->loop))) {
        turns_add(&a->turns, &j->turn, way.connections);
        pump(a);
    } else {
        job_refuse_on_trial(j);
    }
}

static bool is_of(const struct turn *turn, const void *desk)
{
    return CONTAINER_OF(turn, const struct job, turn)->desk == desk;
}

static bool is_withdrawn(const struct turn *turn, const void *desk)
{
    return is_of(turn, desk) && atomic_load(&turn->request->is_withdrawn);
}

/* Whatever waits and pick() wants is not tried any more. */
static void take_back(struct desk *d, bool (*pick)(const struct turn *turn, const void *desk),
                      const char *why)
{
    struct turns *turns = &d->agent->turns;
    for (struct bank_endpoint *e = turns->waiting; e != NULL;) {
        struct bank_endpoint *next = e->next_waiting;
        struct turn *turn;
        while ((turn = turns_take_back(turns, e, pick, d)) != NULL) {
            job_refuse(job_of(turn), why);
        }
        e = next;
    }
}

static void desk_close(struct task *t)
{
    struct desk *d = CONTAINER_OF(t, struct desk, close);
    d->is_closed = true;
    take_back(d, is_of, "not attempted: the node is shutting down");
}

static void withdrawal_run(struct task *t)
{
    struct withdrawal *w = CONTAINER_OF(t, struct withdrawal, task);
    take_back(w->desk, is_withdrawn, "not attempted: the request was canceled");
    mem_free(w);
}

/* Runs task on the agent's loop: now, if this is it. On the desk's loop. */
static void desk_hand_over(struct desk *d, struct task *task)
{
    if (d->loop == d->agent->loop) {
        task->run(task);
    } else {
        loop_post(d->agent->loop, task);
    }
}

/* On the desk's loop. */
static void desk_request(void *impl, struct bank_request *r)
{
    struct desk *d = impl;
    struct job *j = mem_zalloc(1, sizeof *j);
    j->task.run = job_arrive;
    j->desk = d;
    j->turn.request = r;
    atomic_store(&r->sent_bytes, 0);
    atomic_store(&r->is_withdrawn, false);
    atomic_store(&r->is_waiting, true);
    desk_hand_over(d, &j->task);
}

/* On the desk's loop. */
static void desk_withdraw(void *impl, struct bank_request *r)
{
    struct desk *d = impl;
    atomic_store(&r->is_withdrawn, true); /* Who writes a file looks at it between two parts. */
    if (!d->is_cancelled) {
        struct withdrawal *w = mem_zalloc(1, sizeof *w);
        w->task.run = withdrawal_run;
        w->desk = d;
        desk_hand_over(d, &w->task);
    }
}

/* On the desk's loop. */
static void desk_cancel(void *impl)
{
    struct desk *d = impl;
    if (d->is_cancelled) {
        return;
    }
    d->is_cancelled = true;
    d->close.run = desk_close;
    desk_hand_over(d, &d->close);
}

static void abandonment_run(struct task *t)
{
    struct abandonment *x = CONTAINER_OF(t, struct abandonment, task);
    abandon(x->agent, x->ticket);
    mem_free(x);
}

/* On the desk's loop. */
static void desk_abandon(void *impl, uint64_t ticket)
{
    struct desk *d = impl;
    if (!d->is_cancelled) { /* Otherwise the node is stopping, which ends every connection. */
        struct abandonment *x = mem_zalloc(1, sizeof *x);
        *x = (struct abandonment){.task.run = abandonment_run, .agent = d->agent, .ticket = ticket};
        desk_hand_over(d, &x->task);
    }
}

/* On the agent's loop, which is lane 0's. */
static bool desk_report(void *impl, const struct endpoint_settings *e, struct bank_report *out)
{
    const struct bank_agent *a = ((struct desk *)impl)->agent;
    struct bank_way way = {.connections = 0};
    a->carrier->describe(a->carrier_impl, e, &way);
    const struct bank_endpoint *found = turns_find(&a->turns, span_bytes(&way.place));
    bytes_release(&way.place);
    bytes_release(&way.server);
    if (found == NULL) {
        return false;
    }
    *out = found->known.report;
    out->p50_us = histogram_quantile(&found->known.took_us, 500);
    out->p99_us = histogram_quantile(&found->known.took_us, 990);
    out->failures_in_a_row = found->failures;
    out->is_on_trial = found->failures >= BANK_TRIAL_FAILURES;
    uint64_t now_ms = loop_now_ms(a->loop);
    uint64_t pause_ms = found->pause_end_ms > now_ms ? found->pause_end_ms - now_ms : 0;
    out->next_try_ms = pause_ms > 0 ? loop_wall_ms(a->loop) + (int64_t)pause_ms : 0;
    return true;
}

static const struct bank_ops desk_ops = {.request = desk_request,
                                         .withdraw = desk_withdraw,
                                         .cancel = desk_cancel,
                                         .report = desk_report,
                                         .abandon = desk_abandon};

struct bank_agent *bank_agent_new(struct loop *loop, const struct bank_carrier *carrier, void *impl)
{
    struct bank_agent *a = mem_zalloc(1, sizeof *a);
    a->loop = loop;
    a->carrier = carrier;
    a->carrier_impl = impl;
    a->again.run = on_again;
    return a;
}

struct bank *bank_agent_desk(struct bank_agent *a, struct loop *loop)
{
    CHECK(a->desks_count < LANES_MAX);
    struct desk *d = &a->desks[a->desks_count++];
    *d = (struct desk){.seam = {&desk_ops, d}, .agent = a, .loop = loop};
    return &d->seam;
}

size_t bank_agent_pending(const struct bank_agent *a)
{
    return a->pending_count;
}

static bool is_any(const struct turn *turn, const void *impl)
{
    (void)turn;
    (void)impl;
    return true;
}

void bank_agent_free(struct bank_agent *a)
{
    struct turn *turn;
    while (a->turns.waiting != NULL) {
        turn = turns_take_back(&a->turns, a->turns.waiting, is_any, NULL);
        mem_free(job_of(turn));
    }
    while (a->open_files != NULL) {
        (void)redeem(a, a->open_files->ticket); /* The carrier ends the connection. */
    }
    loop_cancel(a->loop, &a->again);
    a->carrier->free(a->carrier_impl);
    turns_release(&a->turns);
    mem_free(a);
}
