/* doctor, bench disk: is all well, and if not, what is to be done? With --config of this machine alone, before its node
 * first starts; else of the cluster, as each node finds itself and its machine. */
#include <stdio.h>
#include <string.h>
#include <time.h>

#include "supervisor/cli/each.h"
#include "supervisor/cli/leads.h"
#include "supervisor/cli/verbs.h"
#include "supervisor/config/cluster_yaml.h"
#include "supervisor/machine/disk.h"
#include "supervisor/machine/machine.h"

#define DOCTOR_ANSWER_MS 8000 /* Flushes are measured. */
#define BENCH_FLUSHES 100000
#define NO_SHARD ((struct aba){0})

static void add(json_t *rows, const char *state, const char *node, const char *check, const char *text)
{
    json_t *row = json_pack("{s:s,s:s,s:s,s:o}", "state", state, "node", node, "check", check, "text",
                            table_json(span_str(text)));
    CHECK(row != NULL && json_array_append_new(rows, row) == 0);
}

/* All rows; the status is that of the worst. Takes rows. */
static enum cli_exit finish(struct cli *c, json_t *rows)
{
    json_t *document = json_pack("{s:i,s:o}", "v", 1, "findings", rows);
    size_t warned = 0;
    size_t failed = 0;
    size_t i;
    json_t *row;

    CHECK(document != NULL);
    json_array_foreach(rows, i, row)
    {
        warned += strcmp(leads_text(row, "state"), "WARN") == 0;
        failed += strcmp(leads_text(row, "state"), "FAIL") == 0;
    }
    cli_show(c, document);
    json_decref(document);
    if (failed > 0) {
        return cli_fail(c, CLI_FAILED,
                        "%zu FAIL, %zu WARN. Each row marked FAIL or WARN in the output says what to do",
                        failed, warned);
    }
    return warned > 0 && c->args.option[OPTION_CHECK] != NULL ? CLI_DEGRADED : CLI_DONE;
}

/* --- One machine, without a node ---------------------------------------------------------------------- */

static enum cli_exit doctor_machine(struct cli *c, const char *path)
{
    struct node_config *config = arena_alloc(&c->arena, sizeof *config);
    struct findings *found = arena_alloc(&c->arena, sizeof *found);
    json_t *rows = json_array();
    char why[640];

    if (node_config_load(path, config, why, sizeof why) != SG_OK) {
        add(rows, "FAIL", "-", "configuration", why);
        return finish(c, rows);
    }
    add(rows, "OK", config->node, "configuration", path);
    memset(found, 0, sizeof *found);
    machine_look(config, found);
    for (size_t i = 0; i < found->count; i++) {
        const struct finding *f = &found->rows[i];
        add(rows, finding_state_name(f->state), config->node, f->check, f->text);
    }
    return finish(c, rows);
}

/* --- A cluster -------------------------------------------------------------------------------------------- */

static void take_node(const struct node_answer *a, json_t *rows)
{
    size_t i;
    json_t *row;

    if (a->document == NULL) {
        add(rows, "FAIL", a->name, "node",
            "the node is unreachable or runs an older version. Check with 'shardgate nodes list', and start "
            "shardgated there");
        return;
    }
    json_array_foreach(json_object_get(a->document, "findings"), i, row)
    {
        add(rows, leads_text(row, "state"), a->name, leads_text(row, "check"), leads_text(row, "text"));
    }
}

/* Days since this time, as events have it; -1: it is none. */
static int days_since(const char *text)
{
    struct day day;
    bool is_day = strlen(text) >= 10 && day_parse(span_of(text, 10), &day) == SG_OK;
    return is_day ? (int)(time(NULL) / 86400 - day.n) : -1;
}

/* The youngest drill of one kind, of all test shards. */
struct rehearsed {
    const char *check;
    const char *what;          /* How its name begins; "": any drill. */
    const char *verb, *advice; /* Before and behind a routing number. */
};

/* Return false, after printing why, if a shard's history cannot be read. */
static bool look_at_drill(struct cli *c, const struct cluster_settings *all, const struct rehearsed *r,
                          json_t *rows)
{
    char aba[ABA_TEXT_SIZE] = "ABA";
    int newest = -1;

    for (size_t i = 0; i < all->shards_count; i++) {
        char at[TIME_TEXT_SIZE];
        if (all->shards[i].test) {
            if (cli_last_drill(c, all->shards[i].routing_number, r->what, at) != CLI_DONE) {
                add(rows, "WARN", "-", r->check,
                    "cannot read the drill history of a test shard. Check the cluster with 'shardgate "
                    "status'");
                return false;
            }
            int days = days_since(at);
            newest = days >= 0 && (newest < 0 || days < newest) ? days : newest;
            (void)aba_text(all->shards[i].routing_number, aba);
        }
    }
    if (newest < 0 || newest >= DRILL_OLD_DAYS) {
        add(rows, "WARN", "-", r->check,
            arena_printf(&c->arena, "no such drill has run in the last %d days. Run 'shardgate drill %s %s%s",
                         DRILL_OLD_DAYS, r->verb, aba, r->advice));
    } else {
        add(rows, "OK", "-", r->check,
            arena_printf(&c->arena, "the last such drill was %d day%s ago", newest, newest == 1 ? "" : "s"));
    }
    return true;
}

/* An operator who has not seen a leader fail lately does not know that the others take over; nor, without a restore, that
 * backups are of any use. */
static void look_at_drills(struct cli *c, json_t *rows)
{
    static const struct rehearsed kinds[] = {
        {"drill", "", "leader-kill", "' to test failover"},
        {"restore", "restore", "restore", " FILE' to test a backup"},
    };
    const struct request r = {.kind = REQUEST_EXPORT};
    struct cluster_settings all;
    struct reply reply;
    bool has_test = false;
    char why[640];

    if (cli_ask(c, &r, &reply) != SG_OK ||
        cluster_yaml_parse(reply.data, "export", &c->arena, &all, why, sizeof why) != SG_OK) {
        add(rows, "WARN", "-", "drill",
            "cannot read the configuration, so the drill history is unknown. Check the cluster with "
            "'shardgate status'");
        return;
    }
    for (size_t i = 0; i < all.shards_count; i++) {
        has_test = has_test || all.shards[i].test;
    }
    if (!has_test) {
        add(rows, "WARN", "-", "drill",
            "there is no test shard, so failover cannot be tested. Add a shard with 'test: true'");
    }
    for (size_t i = 0; has_test && i < sizeof kinds / sizeof kinds[0]; i++) {
        if (!look_at_drill(c, &all, &kinds[i], rows)) {
            break;
        }
    }
}

enum cli_exit run_doctor(struct cli *c)
{
    const char *path = c->args.option[OPTION_CONFIG];
    const struct request list = {.kind = REQUEST_NODES_LIST};
    const struct request r = {.kind = REQUEST_DOCTOR, .timeout_ms = DOCTOR_ANSWER_MS};
    struct node_answer answers[NODES_MAX];
    json_t *nodes = NULL;

    if (path != NULL) {
        return doctor_machine(c, path);
    }
    enum cli_exit status = cli_fetch(c, &list, &nodes);
    status = status == CLI_DONE ? cli_check_sees_all(c, nodes) : status;
    if (status != CLI_DONE) {
        json_decref(nodes);
        return status;
    }
    json_t *rows = json_array();
    size_t count = nodes_ask(c, json_object_get(nodes, "nodes"), "", &r, answers);
    for (size_t i = 0; i < count; i++) {
        take_node(&answers[i], rows);
        json_decref(answers[i].document);
    }
    json_decref(nodes);
    look_at_drills(c, rows);
    return finish(c, rows);
}

/* --- bench disk ------------------------------------------------------------------------------------------------ */

enum cli_exit run_bench_disk(struct cli *c)
{
    const char *dir = c->args.words_count > 0 ? c->args.words[0] : ".";
    uint64_t for_ms = c->args.timeout_ms != 0 ? c->args.timeout_ms : BENCH_MS;
    struct disk_pace pace;
    char why[512];

    if (disk_measure(dir, for_ms, BENCH_FLUSHES, &pace, why, sizeof why) != SG_OK) {
        return cli_fail(c, CLI_FAILED, "%s", why);
    }
    json_t *o = json_pack("{s:i,s:o,s:I,s:I,s:I,s:I}", "v", 1, "dir", table_json(span_str(dir)), "flushes",
                          (json_int_t)pace.count, "p50_us", (json_int_t)pace.p50_us, "p99_us",
                          (json_int_t)pace.p99_us, "max_us", (json_int_t)pace.max_us);
    CHECK(o != NULL);
    cli_show(c, o);
    json_decref(o);
    return CLI_DONE;
}
