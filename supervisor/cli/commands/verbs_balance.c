/* shards top, rebalance: what each shard costs its leader, and moving leaders so that nodes have alike much to do.
 *
 * The plan is made here, from what all nodes say at once, and carried out by transfers of leadership, one after the
 * other. Nothing goes on behind it: run again it finds nothing to move, unless the work has changed. */
#include <stdlib.h>
#include <string.h>

#include "supervisor/cli/leads.h"
#include "supervisor/cli/verbs.h"
#include "supervisor/client/monitor.h"

#define SAMPLE_MS 2000     /* Between two looks, for rates. */
#define GAIN_MIN_PERCENT 5 /* Of what a node has on average: less is not worth a move. */
#define UNKNOWN_FIGURE (-1)

struct led {
    const char *group; /* In the arena. */
    size_t node;       /* Place in cluster.names. */
    uint32_t fit;      /* Nodes that could take over at once, a bit each by that place. */
    bool is_wanted;    /* Pinned or preferred: it stays. */
    uint64_t entries, accepted, pending, queue_bytes;
    json_int_t p50_us, p99_us, lag; /* UNKNOWN_FIGURE: its leader does not say. */
    double rate, payments;          /* A second. */
};

struct cluster {
    const char *names[NODES_MAX];
    bool may_lead[NODES_MAX]; /* It answered, and is neither drained nor slow. */
    size_t names_count;
    struct led *led;
    size_t led_count;
    uint64_t looked_ms;
};

static uint64_t number_of(const json_t *o, const char *key)
{
    json_int_t n = json_integer_value(json_object_get(o, key));
    return n > 0 ? (uint64_t)n : 0;
}

static json_int_t figure_of(const json_t *o, const char *key)
{
    const json_t *value = json_object_get(o, key);
    return json_is_integer(value) ? json_integer_value(value) : UNKNOWN_FIGURE;
}

static json_t *figure_json(json_int_t figure)
{
    return figure == UNKNOWN_FIGURE ? json_null() : json_integer(figure);
}

static void take_group(struct cli *c, struct cluster *k, size_t node, const json_t *row)
{
    struct led *l = &k->led[k->led_count];
    const char *group = leads_text(row, "group");
    struct aba aba;
    if (aba_parse(span_str(group), &aba, NULL) != SG_OK) {
        return; /* The catalog and the audit trail cost next to nothing. */
    }
    *l = (struct led){.group = arena_printf(&c->arena, "%s", group),
                      .node = node,
                      .is_wanted = json_is_true(json_object_get(row, "wanted")),
                      .entries = number_of(row, "commit_index"),
                      .accepted = number_of(row, "accepted"),
                      .pending = number_of(row, "pending"),
                      .queue_bytes = number_of(row, "queue_bytes"),
                      .p50_us = figure_of(row, "p50_us"),
                      .p99_us = figure_of(row, "p99_us"),
                      .lag = figure_of(row, "lag")};
    for (size_t i = 0; i < k->names_count; i++) {
        l->fit |= leads_has(json_object_get(row, "replicas"), k->names[i]) ? 1u << i : 0;
    }
    k->led_count++;
}

static enum cli_exit look(struct cli *c, bool needs_all, struct cluster *out)
{
    struct leads l;
    size_t total = 0;
    enum cli_exit status = needs_all ? leads_ask_whole(c, &l) : leads_ask(c, NULL, &l);
    if (status != CLI_DONE) {
        return status;
    }
    *out = (struct cluster){.names_count = l.count, .looked_ms = monitor_now_ms()};
    for (size_t i = 0; i < l.count; i++) {
        out->names[i] = arena_printf(&c->arena, "%s", l.answers[i].name);
        out->may_lead[i] = leads_of(&l, i) != NULL &&
                           !json_is_true(json_object_get(json_array_get(l.nodes, i), "drained")) &&
                           !json_is_true(json_object_get(l.answers[i].document, "slow"));
        total += json_array_size(leads_of(&l, i));
    }
    out->led = arena_array(&c->arena, total, sizeof *out->led);
    for (size_t i = 0; i < l.count; i++) {
        size_t k;
        json_t *row;
        json_array_foreach(leads_of(&l, i), k, row)
        {
            take_group(c, out, i, row);
        }
    }
    leads_release(&l);
    return CLI_DONE;
}

static int by_group(const void *a, const void *b)
{
    return strcmp(((const struct led *)a)->group, ((const struct led *)b)->group);
}

/* What happened between two looks. wait: false ends it. */
static enum cli_exit measure(struct cli *c, bool needs_all, bool (*wait)(int ms), struct cluster *out)
{
    struct cluster before;
    enum cli_exit status = look(c, needs_all, &before);
    if (status != CLI_DONE || !wait(SAMPLE_MS)) {
        return status == CLI_DONE ? CLI_FAILED : status;
    }
    status = look(c, needs_all, out);
    if (status != CLI_DONE) {
        return status;
    }
    qsort(before.led, before.led_count, sizeof *before.led, by_group);
    double seconds = (double)(out->looked_ms - before.looked_ms) / 1000;
    for (size_t i = 0; i < out->led_count; i++) {
        struct led *l = &out->led[i];
        const struct led *was =
            before.led_count == 0 ? NULL : bsearch(l, before.led, before.led_count, sizeof *l, by_group);
        if (was != NULL && l->entries >= was->entries && l->accepted >= was->accepted) {
            l->rate = (double)(l->entries - was->entries) / seconds;
            l->payments = (double)(l->accepted - was->accepted) / seconds;
        }
    }
    return CLI_DONE;
}

/* --- shards top --------------------------------------------------------------------------------- */

static int by_rate(const void *a, const void *b)
{
    const struct led *x = a;
    const struct led *y = b;
    int order = (x->rate < y->rate) - (x->rate > y->rate);
    return order != 0 ? order : by_group(a, b);
}

static json_t *top_json(struct cluster *k, uint64_t limit)
{
    double all[NODES_MAX] = {0};
    json_t *rows = json_array();
    if (k->led_count > 0) {
        qsort(k->led, k->led_count, sizeof *k->led, by_rate);
    }
    for (size_t i = 0; i < k->led_count; i++) {
        all[k->led[i].node] += k->led[i].rate;
    }
    for (size_t i = 0; i < k->led_count && i < limit; i++) {
        const struct led *l = &k->led[i];
        double whole = all[l->node];
        json_t *row =
            json_pack("{s:s,s:s,s:I,s:I,s:I,s:I,s:I,s:o,s:o,s:o}", "routing_number", l->group, "leader",
                      k->names[l->node], "payments_per_s", (json_int_t)(l->payments + 0.5), "entries_per_s",
                      (json_int_t)(l->rate + 0.5), "share_percent",
                      (json_int_t)(whole > 0 ? 100 * l->rate / whole + 0.5 : 0), "pending",
                      (json_int_t)l->pending, "queue_bytes", (json_int_t)l->queue_bytes, "p50_us",
                      figure_json(l->p50_us), "p99_us", figure_json(l->p99_us), "lag", figure_json(l->lag));
        CHECK(json_array_append_new(rows, row) == 0);
    }
    json_t *document = json_pack("{s:i,s:o}", "v", 1, "shards", rows);
    CHECK(document != NULL);
    return document;
}

enum cli_exit top_measure(struct cli *c, bool (*wait)(int ms), json_t **out)
{
    struct cluster k;
    enum cli_exit status = measure(c, false, wait, &k);
    *out = status == CLI_DONE ? top_json(&k, UINT64_MAX) : NULL;
    return status;
}

enum cli_exit run_top(struct cli *c)
{
    const char *text = c->args.option[OPTION_LIMIT];
    uint64_t limit = UINT64_MAX;
    enum cli_exit status;

    if (text != NULL && !args_number(text, &limit)) {
        return CLI_USAGE; /* Judged before. */
    }
    do {
        struct cluster k;
        struct arena kept = c->arena; /* This look's memory goes with it. */
        c->arena = ARENA_INIT;
        cli_begin_time(c);
        status = measure(c, false, cli_wait, &k);
        if (status == CLI_DONE) {
            json_t *document = top_json(&k, limit);
            cli_show(c, document);
            json_decref(document);
            (void)fflush(stdout);
        }
        arena_release(&c->arena);
        c->arena = kept;
    } while (status == CLI_DONE && c->args.option[OPTION_FOLLOW] != NULL);
    return status;
}

/* --- rebalance ------------------------------------------------------------------------------------ */

struct move {
    struct led *led;
    size_t from, to;
};

/* What moving l from the first to the second would take from the greater of the two. */
static double gain_of(const struct led *l, const double *load, size_t to, double weight)
{
    double rest = load[l->node] - load[to] - weight;
    return rest < weight ? rest : weight;
}

/* The best move of all; false: none is worth it. */
static bool find_move(struct cluster *k, const double *load, bool by_load, double least, struct move *out)
{
    double best = least;
    bool is_found = false;
    for (size_t i = 0; i < k->led_count; i++) {
        struct led *l = &k->led[i];
        for (size_t to = 0; to < k->names_count && !l->is_wanted; to++) {
            double gain = gain_of(l, load, to, by_load ? l->rate : 1);
            if (to != l->node && k->may_lead[to] && (l->fit & 1u << to) != 0 && gain > best) {
                best = gain;
                *out = (struct move){l, l->node, to};
                is_found = true;
            }
        }
    }
    return is_found;
}

/* A shard moves once at most, so it ends. */
static size_t plan_moves(struct cluster *k, double *load, bool by_load, struct move *moves)
{
    double all = 0;
    size_t count = 0;
    for (size_t i = 0; i < k->led_count; i++) {
        double weight = by_load ? k->led[i].rate : 1;
        load[k->led[i].node] += weight;
        all += weight;
    }
    double least = by_load ? all / (double)k->names_count * GAIN_MIN_PERCENT / 100 : 0.5;
    while (count < k->led_count && find_move(k, load, by_load, least, &moves[count])) {
        struct move *m = &moves[count++];
        double weight = by_load ? m->led->rate : 1;
        load[m->from] -= weight;
        load[m->to] += weight;
        m->led->node = m->to;
        m->led->is_wanted = true;
    }
    return count;
}

/* "TRANSFERRED", or why not. */
static const char *carry_out(struct cli *c, const struct move *m, const char *to)
{
    struct request r = {.kind = REQUEST_LEADER_TRANSFER};
    struct reply reply;
    CHECK(aba_parse(span_str(m->led->group), &r.routing_number, NULL) == SG_OK);
    cli_argument(c, &r, "to", to);
    if (cli_ask(c, &r, &reply) != SG_OK) {
        return arena_cstr(&c->arena, reply.text);
    }
    json_t *answer = cli_document(c, &reply);
    const char *outcome = arena_printf(&c->arena, "%s", leads_text(answer, "outcome"));
    json_decref(answer);
    return outcome;
}

static json_t *nodes_json(const struct cluster *k, const double *before, const double *after)
{
    json_t *rows = json_array();
    for (size_t i = 0; i < k->names_count; i++) {
        CHECK(json_array_append_new(rows, json_pack("{s:s,s:I,s:I}", "node", k->names[i], "before",
                                                    (json_int_t)(before[i] + 0.5), "after",
                                                    (json_int_t)(after[i] + 0.5))) == 0);
    }
    return rows;
}

enum cli_exit run_rebalance(struct cli *c)
{
    const char *by = c->args.option[OPTION_BY] != NULL ? c->args.option[OPTION_BY] : "count";
    bool by_load = strcmp(by, "load") == 0;
    bool is_dry = c->args.option[OPTION_DRY_RUN] != NULL;
    double before[NODES_MAX] = {0};
    double after[NODES_MAX] = {0};
    struct cluster k;
    size_t failed = 0;

    if (!by_load && strcmp(by, "count") != 0) {
        return cli_fail(c, CLI_USAGE, "invalid --by %.32s: expected load or count", by);
    }
    enum cli_exit status = by_load ? measure(c, true, cli_wait, &k) : look(c, true, &k);
    if (status != CLI_DONE) {
        return status;
    }
    for (size_t i = 0; i < k.led_count; i++) {
        before[k.led[i].node] += by_load ? k.led[i].rate : 1;
    }
    struct move *moves = arena_array(&c->arena, k.led_count, sizeof *moves);
    size_t count = plan_moves(&k, after, by_load, moves);
    json_t *rows = json_array();
    for (size_t i = 0; i < count; i++) {
        const struct move *m = &moves[i];
        const char *outcome = is_dry ? "" : carry_out(c, m, k.names[m->to]);
        failed += !is_dry && strcmp(outcome, "TRANSFERRED") != 0;
        CHECK(json_array_append_new(rows, json_pack("{s:s,s:s,s:s,s:s}", "routing_number", m->led->group,
                                                    "from", k.names[m->from], "to", k.names[m->to], "outcome",
                                                    outcome)) == 0);
    }
    json_t *document = json_pack("{s:i,s:s,s:b,s:o,s:o}", "v", 1, "by", by, "dry_run", is_dry, "nodes",
                                 nodes_json(&k, before, after), "moves", rows);
    CHECK(document != NULL);
    cli_show(c, document);
    json_decref(document);
    return failed == 0
               ? CLI_DONE
               : cli_fail(c, CLI_FAILED, "%zu of %zu leaders did not move. Run the command again to retry",
                          failed, count);
}
