/* bench submit: how many payments a test shard takes, and how long a client waits for one.
 *
 * Each client sends one payment a request, and the next one when that is answered. They are accepted like any others, and go
 * into files; so they are prenotes, which move no money even where the shard's endpoint is a bank. */
#include <inttypes.h>
#include <stdatomic.h>
#include <sys/random.h>
#include <time.h>

#include "proto/base/histogram.h"
#include "proto/base/mem.h"
#include "proto/settings/settings.h"
#include "supervisor/cli/each.h"
#include "supervisor/cli/verbs.h"

struct bench {
    struct cli *cli;
    struct transfer sample;
    uint64_t run; /* Random, in each id: those of an earlier run would fold. */
    uint64_t until_us, limit;
    _Atomic uint64_t sent;
    atomic_bool has_failed;
    struct bench_client {
        struct histogram times; /* Of those that were accepted. */
        enum cli_exit status;
        char why[512];
    } clients[CLI_QUESTIONS_INFLIGHT_MAX];
};

static uint64_t now_us(void)
{
    struct timespec now;
    CHECK(clock_gettime(CLOCK_MONOTONIC, &now) == 0);
    return (uint64_t)now.tv_sec * 1000000 + (uint64_t)now.tv_nsec / 1000;
}

/* Of the first originator that may send one. false: none may. */
static bool make_sample(const struct settings *s, struct transfer *out)
{
    for (size_t i = 0; i < s->originators_count; i++) {
        const struct originator_settings *o = &s->originators[i];
        bool has_ppd = o->secs == 0 || (o->secs & 1u << SEC_PPD) != 0;
        if (has_ppd || (o->secs & 1u << SEC_CCD) != 0) {
            *out = (struct transfer){.routing_number = s->shard.routing_number,
                                     .originator = o->name,
                                     .sec = has_ppd ? SEC_PPD : SEC_CCD,
                                     .entry_description = span_str("BENCH"),
                                     .side = o->sides == 1u << SIDE_DEBIT ? SIDE_DEBIT : SIDE_CREDIT,
                                     .account_type = ACCOUNT_CHECKING,
                                     .rdfi = s->shard.routing_number,
                                     .name = span_str("BENCHMARK"),
                                     .prenote = true,
                                     .effective_date = DAY_NONE};
            return true;
        }
    }
    return false;
}

/* By the settings that its leader has. CLI_DONE, or said why. */
static enum cli_exit ask_sample(struct cli *c, struct aba shard, struct transfer *out)
{
    const struct request r = {.kind = REQUEST_SHARDS_SETTINGS, .routing_number = shard};
    struct settings s;
    struct reply reply;
    if (cli_ask(c, &r, &reply) != SG_OK) {
        return cli_fail_err(c, reply.err, reply.text);
    }
    if (settings_decode(reply.data, &c->arena, &s) != SG_OK) {
        return cli_fail(c, CLI_FAILED,
                        "cannot read the cluster's settings, because it runs a different version than this "
                        "CLI. Use a CLI of the cluster's version");
    }
    if (!s.shard.test) {
        return cli_fail(c, CLI_REFUSED,
                        "%s is not a test shard, and benchmark payments would go into its files. Set 'test: "
                        "true' on a shard with 'shardgate apply'",
                        c->args.words[0]);
    }
    return make_sample(&s, out)
               ? CLI_DONE
               : cli_fail(c, CLI_FAILED,
                          "%s has no originator that can send PPD or CCD. Add one with 'shardgate apply'",
                          c->args.words[0]);
}

/* The first failure ends all clients: figures of refusals would say nothing of payments. */
static void submit_on(void *impl, size_t i)
{
    struct bench *b = impl;
    struct bench_client *own = &b->clients[i];
    struct arena a = ARENA_INIT;
    uint64_t number;

    while (!atomic_load(&b->has_failed) && now_us() < b->until_us &&
           (number = atomic_fetch_add(&b->sent, 1)) < b->limit) {
        struct transfer t = b->sample;
        const struct request r = {.kind = REQUEST_SUBMIT,
                                  .routing_number = t.routing_number,
                                  .transfers = &t,
                                  .transfers_count = 1};
        struct reply reply;
        t.id = span_str(arena_printf(&a, "bench-%016" PRIx64 "-%" PRIu64, b->run, number));
        t.account = span_str(arena_printf(&a, "BENCH%" PRIu64, number));
        uint64_t begun_us = now_us();
        enum sg_err err = cli_ask_in(b->cli, &r, &a, &reply);
        bool is_answered = err == SG_OK && reply.results_count == 1;
        /* One that folds was sent again, after a leader had gone. */
        if (is_answered && reply.results[0].outcome != OUTCOME_REJECTED) {
            histogram_add(&own->times, now_us() - begun_us);
        } else {
            own->status = err == SG_OK ? CLI_FAILED : cli_exit_of(err);
            (void)span_cstr(is_answered ? reply.results[0].reason : reply.text, own->why, sizeof own->why);
            atomic_store(&b->has_failed, true);
        }
        arena_reset(&a);
    }
    arena_release(&a);
}

static enum cli_exit tell(struct bench *b, size_t clients_count, uint64_t took_us)
{
    struct histogram *all = &b->clients[0].times;
    for (size_t i = 0; i < clients_count; i++) {
        if (b->clients[i].status != CLI_DONE) {
            return cli_fail(b->cli, b->clients[i].status,
                            "the benchmark stopped because a prenote was not accepted: %s",
                            b->clients[i].why);
        }
    }
    for (size_t i = 1; i < clients_count; i++) {
        histogram_merge(all, &b->clients[i].times);
    }
    uint64_t count = histogram_count(all);
    json_t *o = json_pack("{s:i,s:s,s:I,s:I,s:I,s:I,s:I,s:I,s:I}", "v", 1, "routing_number",
                          b->cli->args.words[0], "clients", (json_int_t)clients_count, "payments",
                          (json_int_t)count, "took_ms", (json_int_t)(took_us / 1000), "payments_per_s",
                          (json_int_t)(count * 1000000 / (took_us + 1)), "p50_us",
                          (json_int_t)histogram_quantile(all, 500), "p99_us",
                          (json_int_t)histogram_quantile(all, 990), "max_us", (json_int_t)histogram_max(all));
    CHECK(o != NULL);
    cli_show(b->cli, o);
    json_decref(o);
    return CLI_DONE;
}

/* cli.c has judged it. */
static uint64_t number_or(const struct cli *c, enum verb_option option, uint64_t otherwise)
{
    uint64_t n;
    return c->args.option[option] != NULL && args_number(c->args.option[option], &n) ? n : otherwise;
}

enum cli_exit run_bench_submit(struct cli *c)
{
    uint64_t for_ms = c->args.timeout_ms != 0 ? c->args.timeout_ms : BENCH_MS;
    size_t clients_count = (size_t)number_or(c, OPTION_CLIENTS, BENCH_CLIENTS);
    struct transfer sample;
    struct aba shard;

    if (!cli_aba(c, c->args.words[0], &shard)) {
        return CLI_USAGE;
    }
    /* --timeout says how long it sends: the question before, and the last requests, have the time of any other. */
    c->args.timeout_ms = 0;
    cli_begin_time(c);
    enum cli_exit status = ask_sample(c, shard, &sample);
    if (status != CLI_DONE) {
        return status;
    }
    cli_begin_time(c);
    c->deadline_ms += for_ms;
    struct bench *b = mem_zalloc(1, sizeof *b);
    uint64_t begun_us = now_us();
    b->cli = c;
    b->sample = sample;
    b->until_us = begun_us + for_ms * 1000;
    b->limit = number_or(c, OPTION_LIMIT, BENCH_PAYMENTS);
    CHECK(getrandom(&b->run, sizeof b->run, 0) == (ssize_t)sizeof b->run);
    cli_each(c, clients_count, clients_count, submit_on, b);
    status = tell(b, clients_count, now_us() - begun_us);
    mem_free(b);
    return status;
}
