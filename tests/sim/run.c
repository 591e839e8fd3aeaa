/* One run: a storm of faults and work, then calm, then the account. */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "proto/base/fault.h"
#include "proto/base/mem.h"
#include "shard/engine/engine.h"
#include "tests/sim/books.h"
#include "tests/sim/company.h"
#include "tests/sim/fire.h"
#include "tests/sim/inbound.h"
#include "tests/sim/keys.h"
#include "tests/sim/operations.h"
#include "tests/sim/programs.h"
#include "tests/sim/rejected.h"
#include "tests/sim/restore.h"
#include "tests/sim/returned.h"
#include "tests/sim/revert.h"
#include "tests/sim/sim.h"
#include "tests/sim/lanes.h"
#include "tests/sim/low.h"
#include "tests/sim/steer.h"
#include "tests/sim/trail.h"

#define LOOK_US 2000000
#define QUEUES_US 50000
#define IDLE_COMMITS_MAX 40
#define REQUESTS_OF_FILE 10
#define CALM_LOOK_US 250000
#define CLOSE_AGAIN_US 1000000
#define CLOSE_TRIES 400u
#define AFTER_US 12000000   /* Late requests may still come to life at a bank. */
#define UNASKED_US 90000000 /* Windows close once a minute. */

/* Ordinary days and those on which clocks and calendars are special. */
static const int64_t beginnings_s[] = {
    1772635800, /* 2026-03-04 14:50 UTC, a Wednesday. */
    1772953080, /* 2026-03-08 06:58 UTC: summer time begins in New York. */
    1793512740, /* 2026-11-01 05:59 UTC: it ends. */
    1783051140, /* 2026-07-02 03:59 UTC: midnight before a holiday. */
    1798779480, /* 2027-01-01 04:58 UTC: the year changes. */
    1772899200, /* 2026-03-07 16:00 UTC, a Saturday. */
};

/* One host and one shard after the other, where something was applied since the last look;
 * all of them are looked at in the end. */
static void look_at_rows(void *arg)
{
    struct sim *s = arg;
    struct sim_host *h = &s->hosts[sim_below(s, s->plan.nodes)];
    unsigned shard = (unsigned)sim_below(s, s->plan.shards);
    const struct group *g = check_group(h, shard + 1);
    if (h->up && g != NULL && g->applied != h->looked_at[shard] && !s->burnt) {
        h->looked_at[shard] = g->applied;
        rows_check(h, shard);
    }
    (void)sim_at(s, NULL, LOOK_US, look_at_rows, s);
}

static void look_at_queues(void *arg)
{
    struct sim *s = arg;
    check_queues(s);
    (void)sim_at(s, NULL, QUEUES_US, look_at_queues, s);
}

/* When nobody asks for anything, next to nothing is written: windows that
 * close by the clock, and files that stood their test. */
static void must_be_idle(struct sim *s)
{
    uint64_t backlog_us =
        inbound_laid(s) * REQUESTS_OF_FILE * s->plan.bank_max_us; /* As in wait_for_banks(). */
    uint64_t until_us = s->now_us + 1000 * s->plan.calm_ms + backlog_us;
    uint64_t most = (uint64_t)IDLE_COMMITS_MAX * (s->plan.shards + 2);
    uint64_t commits;
    do { /* What a bank laid down last may still be on its way. */
        commits = check_commits(s);
        sim_run_until(s, s->now_us + AFTER_US);
        commits = check_commits(s) - commits;
    } while (commits > most && s->now_us < until_us);
    if (commits > most) {
        sim_fail(s, "L-2", "%" PRIu64 " entries in %d seconds though nobody asks for anything", commits,
                 AFTER_US / 1000000);
    }
}

static bool everybody_answered(struct sim *s, char *why, size_t why_size)
{
    (void)snprintf(why, why_size, "%zu calls have no answer", s->people.calls_open);
    return s->people.calls_open == 0;
}

/* At one moment: a window may have closed by the clock just now. */
static bool level_and_out(struct sim *s, char *why, size_t why_size)
{
    if (!bank_has_taken_all(s)) {
        (void)snprintf(why, why_size, "a bank has not taken all files yet");
        return false;
    }
    return rows_all_out(s, why, why_size) && check_level(s, why, why_size);
}

static bool is_snapshot_sent(struct sim *s)
{
    bool is_sent = false;
    for (unsigned i = 0; i < s->plan.nodes; i++) {
        for (unsigned number = 1; number <= s->plan.shards; number++) {
            const struct group *g = check_group(&s->hosts[i], number);
            for (size_t k = 0; g != NULL && k < g->peers_count; k++) {
                is_sent = is_sent || g->peers[k].sender != NULL;
            }
        }
    }
    return is_sent;
}

/* Some plans send megabytes in chunks of 500 bytes: the time of a snapshot does not count, up to twice the limit. */
static void wait_until(struct sim *s, const char *invariant,
                       bool (*holds)(struct sim *s, char *why, size_t why_size), uint64_t limit_us)
{
    uint64_t from_us = s->now_us;
    uint64_t until_us = from_us + limit_us;
    char why[512] = "";

    while (!holds(s, why, sizeof why)) {
        if (s->now_us >= until_us) {
            sim_fail(s, invariant, "after all faults healed: %s", why);
        }
        sim_run_until(s, s->now_us + CALM_LOOK_US);
        until_us += is_snapshot_sent(s) && until_us < from_us + 3 * limit_us ? CALM_LOOK_US : 0;
    }
    if ((s->now_us - from_us) / 1000 > s->stats.calm_ms) {
        s->stats.calm_ms = (s->now_us - from_us) / 1000;
    }
}

static void wait_for(struct sim *s, bool (*holds)(struct sim *s, char *why, size_t why_size))
{
    wait_until(s, "L-1", holds, 1000 * s->plan.calm_ms);
}

/* One request of a shard is under way at a time: for each file that may be left
 * ten of them, of which none takes longer than the slowest and most far less. Inbound files count, too: nobody has waited
 * for those of a bank that broke its word. */
static void wait_for_banks(struct sim *s, bool (*holds)(struct sim *s, char *why, size_t why_size))
{
    uint64_t files =
        s->people.total / s->plan.max_lines + s->plan.closes_max + s->plan.windows + inbound_laid(s);
    wait_until(s, "L-1", holds, 1000 * s->plan.calm_ms + files * REQUESTS_OF_FILE * s->plan.bank_max_us);
}

/* The same of what the bank has laid out for a shard: one file after the other. */
static void wait_for_inbound(struct sim *s)
{
    uint64_t requests = inbound_laid(s) * REQUESTS_OF_FILE;
    wait_until(s, "L-1", inbound_is_fetched, 1000 * s->plan.calm_ms + requests * s->plan.bank_max_us);
}

/* All processes start anew: what was kept for nothing is seen by comparing. */
static void restart_all(struct sim *s)
{
    memory_note(s);
    for (unsigned i = 0; i < s->plan.nodes; i++) {
        host_kill(&s->hosts[i]);
    }
    sim_run_until(s, s->now_us + AFTER_US);
    wait_for(s, check_level);
    memory_compare(s);
}

struct last_close {
    struct sim *sim;
    unsigned shard;
};

static void last_close_send(void *arg);

/* Leaders move in the calm, too, and find damage: who is not told "done" asks again,
 * and a window too many does no harm. */
static void last_closed(struct client_call *c, const struct reply *r)
{
    if (r == NULL || r->err != SG_OK) {
        (void)sim_at(c->sim, NULL, CLOSE_AGAIN_US, last_close_send, c->impl);
    } else {
        mem_free(c->impl);
    }
}

static void last_close_send(void *arg)
{
    struct last_close *l = arg;
    struct request r = {.kind = REQUEST_WINDOWS_CLOSE, .routing_number = sim_shard_aba(l->shard)};
    (void)client_send(l->sim, &r, CLOSE_TRIES, false, last_closed, l);
}

/* A window of every shard. */
static void close_all(struct sim *s)
{
    for (unsigned shard = 0; shard < s->plan.shards; shard++) {
        struct last_close *l = mem_zalloc(1, sizeof *l);
        *l = (struct last_close){s, shard};
        last_close_send(l);
    }
}

/* A node leads nothing for a while, though shards prefer it. */
static void drain_one(struct sim *s)
{
    wait_for(s, steer_are_others_well);
    if (!steer_drain(s)) {
        return;
    }
    wait_for(s, everybody_answered);
    wait_until(s, "L-5", steer_is_drained, 1000 * s->plan.calm_ms);
    s->steered_us = s->now_us;
    steer_stays_drained(s);
    wait_for(s, everybody_answered);
}

/* Every shard must accept a payment before the machine that is low on space gets room. */
static void work_while_low(struct sim *s)
{
    wait_until(s, "L-7", low_leads_no_shard, 1000 * s->plan.calm_ms);
    low_pay(s);
    wait_for(s, everybody_answered);
    low_end(s);
}

/* From now on files are judged by a rule more than at the door, or no longer. */
static void rules_begin(const struct sim *s, bool is_strict)
{
    static char bugs[256];
    const char *planted = getenv("SHARDGATE_BUG");
    if (s->plan.strict) {
        (void)snprintf(bugs, sizeof bugs, "%s%s", is_strict ? "stricter-check," : "",
                       planted == NULL ? "" : planted);
        fault_set_bugs(bugs);
    }
}

/* All others went; these go when what kept them is mended, and somebody has let them go. */
static void mend(struct sim *s)
{
    rules_begin(s, false);
    holds_mend(s);
    wait_for(s, everybody_answered);
    close_all(s);
    wait_for(s, everybody_answered);
    wait_for_banks(s, rows_all_out);
}

/* What the bank has not taken goes with one file more. */
static void requeue_rest(struct sim *s)
{
    wait_for(s, returned_all_read);
    wait_for(s, rejected_all_left);
    wait_for(s, everybody_answered);
    close_all(s);
    wait_for(s, everybody_answered);
    wait_for_banks(s, rows_all_out);
}

/* Compare the statuses as they stand, and then the ledger, once the cluster has heard all that the bank knows. */
static void close_books(struct sim *s)
{
    books_compare(s);
    wait_for(s, everybody_answered);
    books_close(s);
    wait_for(s, everybody_answered);
    wait_for(s, returned_all_read);
    careless_resolve_requeued(s);
    wait_for(s, everybody_answered);
    careless_record_rejections(s);
    wait_for(s, everybody_answered);
    must_be_idle(s);
    wait_for_banks(s, level_and_out);
    books_compare_net(s);
    wait_for(s, everybody_answered);
    wait_for(s, check_level);
}

/* All machines are lost while people pay, and another cluster goes on; or one shard is, and comes back. */
static void burn(struct sim *s)
{
    fire_pay(s);
    wait_for(s, everybody_answered);
    close_all(s);
    wait_for(s, everybody_answered);
    fire_pay(s); /* These are in no file yet. */
    wait_for(s, everybody_answered);
    fire_burn(s);
    if (s->plan.restores) {
        wait_until(s, "I-46", restore_is_over, 1000 * s->plan.calm_ms);
    }
    close_all(s);
    wait_for(s, everybody_answered);
    sim_run_until(s, s->now_us + UNASKED_US);
    fire_ask(s);
    wait_for(s, everybody_answered);
    close_all(s);
    wait_for(s, everybody_answered);
    wait_for_banks(s, fire_is_over);
}

/* All machines go back to a snapshot, and more payments come before anybody notices. */
static void revert(struct sim *s)
{
    fire_pay(s);
    wait_for(s, everybody_answered);
    close_all(s);
    fire_pay(s);
    revert_copy_all(s);
    wait_for(s, everybody_answered);
    fire_pay(s);
    wait_for(s, everybody_answered);
    close_all(s);
    wait_for(s, everybody_answered);
    wait_for_banks(s, rows_all_out);
    revert_all(s);
    fire_pay(s);
    wait_for(s, everybody_answered);
    close_all(s);
    wait_for(s, everybody_answered);
    sim_run_until(s, s->now_us + UNASKED_US);
    revert_release(s);
    wait_for(s, everybody_answered);
    wait_for(s, revert_is_recovered);
    close_all(s);
    sim_run_until(s, s->now_us + AFTER_US);
    fire_ask(s);
    wait_for(s, everybody_answered);
    close_all(s);
    wait_for(s, everybody_answered);
    wait_for_banks(s, fire_is_over);
}

static void begin(struct sim *s)
{
    s->wall_start_ms = 1000 * beginnings_s[sim_below(s, sizeof beginnings_s / sizeof beginnings_s[0])];
    s->wall_start_ms -= sim_wall_begin_ms(s) - s->wall_start_ms;
    s->wall_start_ms += 1000 * (int64_t)sim_below(s, 60); /* Windows close at full minutes. */
    s->now_us = 1000000;
    if (s->plan.day_ms != 0) {
        fault_set_day_ms((int64_t)s->plan.day_ms);
    }
    rules_begin(s, true);
    check_init(s);
    heap_start(s);
    host_watch(s);
    bank_start(s);
    for (unsigned i = 0; i < s->plan.nodes; i++) {
        host_init(&s->hosts[i], s, i);
    }
    levels_start(s);
    for (unsigned i = 0; i < s->plan.nodes; i++) {
        host_start(&s->hosts[i]);
    }
    people_start(s);
    inbound_begin(s);
    faults_start(s);
    moves_start(s);
    operations_start(s);
    keys_start(s);
    fire_start(s);
    revert_start(s);
    sim_retention_start(s);
    (void)sim_at(s, NULL, LOOK_US, look_at_rows, s);
    (void)sim_at(s, NULL, QUEUES_US, look_at_queues, s);
}

void sim_run(struct sim *s, const struct sim_plan *plan, bool verbose)
{
    memset(s, 0, sizeof *s);
    s->plan = *plan;
    s->verbose = verbose;
    s->rng = plan->seed * 0xa0761d6478bd642full + 0xe7037ed1a0b428dbull;
    begin(s);
    history_make(s);
    sim_run_until(s, s->now_us + 1000 * (s->plan.storm_ms + s->plan.dark_ms));
    people_rest(s);
    faults_heal(s);
    levels_heal(s);
    keys_heal(s);
    if (s->away != NULL) {
        wait_for(s, check_level_without_away);
        faults_return(s);
    }
    if (s->plan.stays_low) {
        work_while_low(s);
    }
    moves_restore(s);
    wait_for(s, everybody_answered);
    wait_for(s, levels_raised_all);
    wait_for(s, operations_ended);
    wait_until(s, "I-41", lanes_are_clean, 1000 * s->plan.calm_ms);
    wait_for(s, keys_done);
    wait_until(s, "I-17", rot_is_found, 1000 * s->plan.calm_ms);
    wait_for(s, check_level);
    steer_end(s);
    wait_for(s, everybody_answered);
    drain_one(s);
    people_repeat_all(s);
    wait_for(s, everybody_answered);
    company_cancel_again(s);
    holds_end(s);
    wait_for(s, everybody_answered);
    close_all(s);
    wait_for(s, everybody_answered);
    wait_for_banks(s, rows_all_out);
    if (s->plan.strict) {
        mend(s);
    }
    if (s->plan.reject_every_ms > 0) {
        requeue_rest(s);
    }
    wait_for_inbound(s);
    wait_for(s, returned_all_read);
    must_be_idle(s);
    wait_for_banks(s, level_and_out);
    wait_for(s, programs_heard_all);
    if (books_are_kept(s)) {
        close_books(s);
    }
    settle(s);
    trail_settle(s);
    keys_search_disks(s);
    for (unsigned i = 0; i < s->plan.nodes; i++) {
        heap_check(&s->hosts[i]);
    }
    if (sim_hooks == NULL) {
        restart_all(s);
    }
    if (s->plan.reverts_all) {
        revert(s);
    } else if (s->plan.burns) {
        burn(s);
    }
    s->stats.commits = check_commits(s);
    s->stats.virtual_ms = s->now_us / 1000;
}
