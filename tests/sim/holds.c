/* Payments that are held: nobody pays one before somebody has let it go, and what is let go behind the
 * close of a window is in a later one. What an originator has accepted over its limit is held, whoever leads. Shards and windows that are held: nothing new is begun with their files, and
 * when the time of a hold is over they go by themselves (I-32). */
#include <inttypes.h>

#include "tests/sim/rows.h"
#include "tests/sim/streams.h"

#define TRIES 6u
#define TRIES_CALM 400u
#define SUSPEND_MAX_MS 15000u
#define CLOCKS_APART_US 5000000u

static bool have_clocks_jumped(const struct sim *s)
{
    return s->plan.clock_every_ms + s->plan.clock_wrong_every_ms > 0;
}

/* How long people hold this payment; 0: until they let it go. */
static uint64_t ttl_ms_of(const struct sim *s, const struct promise *p)
{
    static const uint64_t ttls_ms[] = {0, 1000, 60000};
    return have_clocks_jumped(s) ? 0 : ttls_ms[p->number % 3];
}

void holds_make(struct sim *s, struct promise *p)
{
    p->transfer.hold = s->plan.hold > 0 && sim_chance(s, s->plan.hold);
}

void holds_heard(struct sim *s, struct promise *p, const struct submit_result *r)
{
    if (r->outcome == OUTCOME_ACCEPTED && p->transfer.hold && !r->held) {
        sim_fail(s, "I-32", "transfer %s is to be held, and was accepted as any other", p->id);
    }
    bool may_end = r->outcome == OUTCOME_FOLDED && p->was_held && ttl_ms_of(s, p) != 0; /* A person's hold. */
    p->is_held = p->is_held || (r->held && !may_end);
}

void holds_paid(struct sim *s, const struct promise *p)
{
    if ((p->transfer.hold || p->is_held) && !p->is_let_go) {
        sim_fail(s, "I-32", "transfer %s is at the bank, and nobody has let it go", p->id);
    }
    if (!p->is_let_go && s->now_us + CLOCKS_APART_US < p->held_until_us) {
        sim_fail(s, "I-32", "transfer %s is at the bank before the time of its hold is over", p->id);
    }
}

/* --- Deciding ---------------------------------------------------------------------------------- */

static void decided(struct client_call *c, const struct reply *r)
{
    struct promise *p = c->impl;
    if (c->kind == REQUEST_TRANSFERS_HOLD && r != NULL && r->err == SG_OK &&
        !rot_spoils(c->sim, p->shard + 1) && p->held_until_us == 0) {
        uint64_t ttl_ms = ttl_ms_of(c->sim, p);
        p->held_until_us = ttl_ms == 0 ? UINT64_MAX : c->began_us + ttl_ms * 1000;
    }
    if (c->kind == REQUEST_TRANSFERS_REFUSE && r != NULL && r->err == SG_OK &&
        !rot_spoils(c->sim, p->shard + 1) && p->cancel != CANCEL_DONE) {
        p->cancel = CANCEL_DONE;
        p->cancelled_us = c->sim->now_us;
    }
}

static void decide(struct sim *s, struct promise *p, enum request_kind kind, unsigned tries)
{
    char ttl[24];
    (void)snprintf(ttl, sizeof ttl, "%" PRIu64, ttl_ms_of(s, p));
    struct request_arg args[3] = {{span_str("id"), span_str(p->id)},
                                  {span_str("ttl_ms"), span_str(ttl)},
                                  {span_str("reason"), span_str("a list")}};
    struct request r = {
        .kind = kind, .routing_number = sim_shard_aba(p->shard), .args = args, .args_count = 3};
    p->is_let_go = p->is_let_go || kind == REQUEST_TRANSFERS_RELEASE;
    p->was_held = p->was_held || kind == REQUEST_TRANSFERS_HOLD;
    (void)client_send(s, &r, tries, false, decided, p);
}

/* Most are let go; some that nobody wanted to be held are. */
static void decide_one(void *arg)
{
    static const enum request_kind kinds[] = {REQUEST_TRANSFERS_HOLD,    REQUEST_TRANSFERS_HOLD,
                                              REQUEST_TRANSFERS_RELEASE, REQUEST_TRANSFERS_RELEASE,
                                              REQUEST_TRANSFERS_RELEASE, REQUEST_TRANSFERS_REFUSE};
    struct sim *s = arg;
    unsigned shard = people_shard(s);
    size_t count = s->people.count[shard];
    if (s->people.resting) {
        return;
    }
    (void)sim_at(s, NULL, sim_gap_us(s, s->plan.screen_every_ms), decide_one, s);
    size_t back = sim_below(s, 40); /* Of late: the others are in files. */
    struct promise *p = count > back ? s->people.of[shard][count - 1 - back] : NULL;
    if (p != NULL && p->said == SAID_ACCEPTED && !p->is_register) {
        decide(s, p, kinds[sim_below(s, sizeof kinds / sizeof kinds[0])], TRIES);
    }
}

static void answered(struct client_call *c, const struct reply *r)
{
    (void)c;
    (void)r;
}

/* Short ones, of which some are let go before their time is over. */
static void suspend_one(void *arg)
{
    static const enum request_kind kinds[] = {REQUEST_SHARDS_HOLD, REQUEST_SHARDS_HOLD, REQUEST_WINDOWS_HOLD,
                                              REQUEST_SHARDS_RELEASE, REQUEST_WINDOWS_RELEASE};
    struct sim *s = arg;
    char ttl[24];
    if (s->people.resting) {
        return;
    }
    (void)sim_at(s, NULL, sim_gap_us(s, s->plan.suspend_every_ms), suspend_one, s);
    uint64_t ttl_ms = 500 + sim_below(s, SUSPEND_MAX_MS);
    (void)snprintf(ttl, sizeof ttl, "%" PRIu64, ttl_ms);
    struct request_arg args[3] = {{span_str("ttl_ms"), span_str(ttl)},
                                  {span_str("reason"), span_str("a list")}};
    struct request r = {.kind = kinds[sim_below(s, sizeof kinds / sizeof kinds[0])], .args = args};
    unsigned shard = people_shard(s);
    r.routing_number = sim_shard_aba(shard);
    r.args_count = streams_name(s, shard, sim_below(s, 6), &args[2]) ? 3 : 2;
    (void)client_send(s, &r, TRIES, false, answered, NULL);
    uint64_t open = have_clocks_jumped(s) ? 0 : rows_open_file(s, shard);
    if (open != 0) { /* A file that waits stays behind when its shard or window is let go. */
        char file[24];
        (void)snprintf(file, sizeof file, "%" PRIu64, open);
        args[2] = (struct request_arg){span_str("file"), span_str(file)};
        r = (struct request){.kind = ttl_ms % 4 == 0 ? REQUEST_FILES_RELEASE : REQUEST_FILES_HOLD,
                             .routing_number = sim_shard_aba(shard),
                             .args = args,
                             .args_count = 3};
        (void)client_send(s, &r, TRIES, false, answered, NULL);
    }
}

void holds_begin(struct sim *s)
{
    if (s->plan.suspend_every_ms > 0) {
        (void)sim_at(s, NULL, 2000000 + sim_gap_us(s, s->plan.suspend_every_ms), suspend_one, s);
    }
    if (s->plan.screen_every_ms > 0) {
        (void)sim_at(s, NULL, 2000000 + sim_gap_us(s, s->plan.screen_every_ms), decide_one, s);
    }
}

/* By a clock that was hours ahead a hold may last for hours. */
static void end_suspensions(struct sim *s, unsigned shard)
{
    static const enum request_kind kinds[] = {REQUEST_SHARDS_RELEASE, REQUEST_WINDOWS_RELEASE};
    for (size_t i = 0; i < sizeof kinds / sizeof kinds[0]; i++) {
        struct request r = {.kind = kinds[i], .routing_number = sim_shard_aba(shard)};
        (void)client_send(s, &r, TRIES_CALM, false, answered, NULL);
    }
    struct request_arg stream;
    for (size_t i = 0; streams_name(s, shard, i, &stream); i++) {
        struct request r = {.kind = REQUEST_SHARDS_RELEASE,
                            .routing_number = sim_shard_aba(shard),
                            .args = &stream,
                            .args_count = 1};
        (void)client_send(s, &r, TRIES_CALM, false, answered, NULL);
    }
}

void holds_mend(struct sim *s)
{
    for (unsigned shard = 0; shard < s->plan.shards; shard++) {
        for (size_t i = 0; i < s->people.count[shard]; i++) {
            struct promise *p = s->people.of[shard][i];
            if (p->said == SAID_ACCEPTED && p->transfer.amount.n % 100 == 99) {
                decide(s, p, REQUEST_TRANSFERS_RELEASE, TRIES_CALM);
            }
        }
    }
}

void holds_end(struct sim *s)
{
    for (unsigned shard = 0; shard < s->plan.shards; shard++) {
        if (s->plan.suspend_every_ms > 0 && have_clocks_jumped(s)) {
            end_suspensions(s, shard);
        }
        for (size_t i = 0; i < s->people.count[shard]; i++) {
            struct promise *p = s->people.of[shard][i];
            if (p->said == SAID_ACCEPTED &&
                (s->plan.exposure + s->plan.programs > 0 || p->transfer.hold || p->was_held)) {
                decide(s, p, REQUEST_TRANSFERS_RELEASE, TRIES_CALM);
            }
        }
    }
}

/* --- The rows ------------------------------------------------------------------------------------ */

/* From the first one on each counts, whatever became of it. */
static void exposure_check(struct rows_read *r, const struct transfer_row *row, struct arena *a)
{
    struct sim *s = r->host->sim;
    struct transfer t;
    if (s->plan.exposure == 0 || transfer_decode(row->encoded, a, &t) != SG_OK) {
        return;
    }
    uint64_t *sum = &r->accepted[span_is(t.originator, "acme")];
    *sum += (uint64_t)t.amount.n;
    if (t.amount.n > 0 && (*sum > s->plan.exposure) && row->held_index == 0) {
        sim_fail(s, "I-32",
                 "%s, shard %u: with transfer %" PRIu64 " %" PRIu64
                 " cents of its originator were accepted, and it was not held",
                 r->host->name, r->shard, row->seq, *sum);
    }
}

void holds_check(struct rows_read *r, const struct transfer_row *row, struct arena *a)
{
    exposure_check(r, row, a);
    struct file_row f;
    struct window_row w;
    if (row->released_index != 0 && row->file != 0 && state_file(&r->rows, row->file, a, &f) == SG_OK &&
        state_window(&r->rows, &f.seal.window, &w) == SG_OK && w.index < row->released_index) {
        sim_fail(r->host->sim, "I-32",
                 "%s, shard %u: transfer %" PRIu64 " was let go by entry %" PRIu64
                 " and is in a file of window %s, which closed by entry %" PRIu64,
                 r->host->name, r->shard, row->seq, row->released_index, w.id.name, w.index);
    }
}

/* Its payments are at the bank: totals follow them all the same. */
static bool is_awaited(struct rows_read *r, const struct file_row *f)
{
    struct file_row payments;
    return f->totals_of != 0 && state_file(&r->rows, f->totals_of, &r->arena, &payments) == SG_OK &&
           payments.state == FILE_UPLOADED;
}

void holds_check_shard(struct rows_read *r)
{
    struct hold_row *holds;
    struct file_row *files;
    size_t holds_count = 0;
    size_t files_count = 0;
    if (state_holds(&r->rows, &r->arena, &holds, &holds_count) != SG_OK || holds_count == 0 ||
        state_files_open_work(&r->rows, &r->arena, &files, &files_count) != SG_OK) {
        return;
    }
    for (size_t i = 0; i < holds_count * files_count; i++) {
        const struct hold_row *h = &holds[i / files_count];
        const struct file_row *f = &files[i % files_count];
        bool is_about =
            h->file != 0 ? h->file == f->seal.file || h->file == f->totals_of
                         : h->is_shard && (h->streams_count == 0 || span_eq(h->streams[0], f->seal.stream));
        if (is_about && f->attempt > h->index && !is_awaited(r, f)) {
            sim_fail(r->host->sim, "I-32",
                     "%s: shard %u, or a file of it, is on hold since entry %" PRIu64 ", and file %" PRIu64
                     " was claimed by entry %" PRIu64,
                     r->host->name, r->shard, h->index, f->seal.file, f->attempt);
        }
    }
}
