/* drill: a test shard loses its leader on purpose, and what its clients notice of that is measured.
 *
 * Several threads ask without a pause what only a leader with a majority can answer, as anything that waits for a
 * payment does. The longest answer is what the failure cost. */
#include <stdatomic.h>
#include <stdio.h>
#include <string.h>

#include "supervisor/cli/each.h"
#include "supervisor/cli/leads.h"
#include "supervisor/cli/verbs.h"
#include "supervisor/client/monitor.h"

#define ASKERS 8
#define BEHIND_MS 2000 /* They go on for so long after the drill, when the old leader is back. */
#define LOOK_MS 50
#define PATIENCE_MS 10000 /* Of one question, as any client has it. */

/* quorum-loss: who leads next is to hang, too, until then. */
struct next_loss {
    struct cli *cli;
    struct aba shard;
    const char *first; /* Who hangs already. */
    uint64_t until_ms;
    bool is_wanted, is_done;
};

struct asker {
    struct next_loss *next; /* Of the last one, which asks nothing. */
    struct cli *cli;
    struct aba shard;
    uint64_t until_ms;
    uint64_t asked, lost, longest_ms;
};

/* With arenas of its own: others ask at the same time. */
static void lose_next(struct next_loss *n)
{
    while (!n->is_done && monitor_now_ms() < n->until_ms && cli_wait(LOOK_MS)) {
        struct arena arena = ARENA_INIT;
        const struct request look = {
            .kind = REQUEST_LEADER_SHOW, .routing_number = n->shard, .timeout_ms = 500};
        struct reply reply;
        json_t *o = cli_ask_in(n->cli, &look, &arena, &reply) == SG_OK
                        ? json_loadb((const char *)reply.json.p, reply.json.n, 0, NULL)
                        : NULL;
        const char *leader = leads_text(o, "leader");
        uint64_t now_ms = monitor_now_ms();
        if (leader[0] != '\0' && strcmp(leader, n->first) != 0 && now_ms < n->until_ms) {
            struct request_arg args[] = {
                {span_str("what"), span_str("pause")},
                {span_str("for_ms"),
                 span_str(arena_printf(&arena, "%llu", (unsigned long long)(n->until_ms - now_ms)))}};
            const struct request drill = {
                .kind = REQUEST_DRILL, .routing_number = n->shard, .args = args, .args_count = 2};
            n->is_done = cli_ask_in(n->cli, &drill, &arena, &reply) == SG_OK;
        }
        json_decref(o);
        arena_release(&arena);
    }
}

static void ask(void *impl, size_t i)
{
    struct asker *a = (struct asker *)impl + i;
    if (a->next != NULL) {
        if (a->next->is_wanted) {
            lose_next(a->next);
        }
        return;
    }
    struct request r = {.kind = REQUEST_SHARDS_SHOW, .routing_number = a->shard, .timeout_ms = PATIENCE_MS};

    for (uint64_t now_ms = monitor_now_ms(), then_ms; now_ms < a->until_ms; now_ms = then_ms) {
        struct arena arena = ARENA_INIT;
        struct reply reply;
        a->asked++;
        a->lost += cli_ask_in(a->cli, &r, &arena, &reply) != SG_OK;
        arena_release(&arena);
        then_ms = monitor_now_ms();
        a->longest_ms = then_ms - now_ms > a->longest_ms ? then_ms - now_ms : a->longest_ms;
    }
}

/* In the arena; "": nobody. */
static const char *leader_of(struct cli *c, struct aba shard)
{
    const struct request r = {.kind = REQUEST_LEADER_SHOW, .routing_number = shard};
    struct reply reply;
    json_t *document = cli_ask(c, &r, &reply) == SG_OK ? cli_document(c, &reply) : NULL;
    const char *name = arena_printf(&c->arena, "%s", leads_text(document, "leader"));
    json_decref(document);
    return name;
}

void cli_drill_note(struct cli *c, struct aba shard, const char *text)
{
    struct request r = {.kind = REQUEST_DRILL_NOTE, .routing_number = shard};
    struct reply reply;
    cli_argument(c, &r, "text", text);
    if (cli_ask(c, &r, &reply) != SG_OK) {
        (void)cli_fail_err(c, reply.err, reply.text);
    }
}

static enum cli_exit tell(struct cli *c, struct aba shard, const char *what, const char *node,
                          const struct asker *askers)
{
    struct asker all = {.asked = 0};
    char aba[ABA_TEXT_SIZE];

    for (size_t i = 0; i < ASKERS; i++) {
        all.asked += askers[i].asked;
        all.lost += askers[i].lost;
        all.longest_ms = askers[i].longest_ms > all.longest_ms ? askers[i].longest_ms : all.longest_ms;
    }
    const char *leader = leader_of(c, shard);
    const char *text = arena_printf(
        &c->arena, "%s of %s: %s leads now. The longest request took %llu ms, and %llu of %llu failed", what,
        node, leader[0] == '\0' ? "no node" : leader, (unsigned long long)all.longest_ms,
        (unsigned long long)all.lost, (unsigned long long)all.asked);
    cli_drill_note(c, shard, text);
    if (c->args.output == OUTPUT_TEXT) {
        struct bytes line = BYTES_NONE;
        table_clean(span_str(text), &line);
        bytes_printf(&line, "\n");
        cli_write(span_bytes(&line));
        bytes_release(&line);
    } else {
        json_t *o =
            json_pack("{s:i,s:s,s:s,s:s,s:s,s:I,s:I,s:I}", "v", 1, "routing_number", aba_text(shard, aba),
                      "what", what, "node", node, "leader", leader, "recovery_ms", (json_int_t)all.longest_ms,
                      "asked", (json_int_t)all.asked, "lost", (json_int_t)all.lost);
        CHECK(o != NULL);
        cli_show(c, o);
        json_decref(o);
    }
    /* Without a majority nobody can answer: what counts is that all goes on by itself. */
    bool may_lose = strcmp(what, "quorum-loss") == 0;
    return (all.lost == 0 || may_lose) && leader[0] != '\0'
               ? CLI_DONE
               : cli_fail(c, CLI_FAILED,
                          "failover did not work as expected. Run 'shardgate doctor' to find the cause and "
                          "'shardgate events %s' to see what happened",
                          aba_text(shard, aba));
}

enum cli_exit run_drill(struct cli *c)
{
    const char *what = strchr(c->verb->name, ' ') + 1;
    const char *ttl = c->args.option[OPTION_TTL];
    uint32_t for_ms = DRILL_MS;
    struct asker askers[ASKERS + 1];
    bool two = strcmp(what, "quorum-loss") == 0;
    struct aba shard;
    json_t *begun;

    if (!cli_aba(c, c->args.words[0], &shard)) {
        return CLI_USAGE;
    }
    if (ttl != NULL && (!args_duration(ttl, &for_ms) || for_ms > DRILL_MAX_MS)) {
        return cli_fail(c, CLI_USAGE, "invalid --ttl %.64s: expected at most %d seconds, such as 5s", ttl,
                        DRILL_MAX_MS / 1000);
    }
    /* All of it takes longer than other commands may. */
    c->args.timeout_ms = for_ms + BEHIND_MS + 2 * PATIENCE_MS;
    cli_begin_time(c);
    struct request r = cli_request(c, REQUEST_DRILL, shard);
    cli_argument(c, &r, "what", two ? "pause" : what);
    cli_argument(c, &r, "for_ms", arena_printf(&c->arena, "%u", for_ms));
    enum cli_exit status = cli_fetch(c, &r, &begun);
    if (status != CLI_DONE) {
        return status;
    }
    const char *node = arena_printf(&c->arena, "%s", leads_text(begun, "node"));
    json_decref(begun);
    for (size_t i = 0; i < ASKERS; i++) {
        askers[i] =
            (struct asker){.cli = c, .shard = shard, .until_ms = monitor_now_ms() + for_ms + BEHIND_MS};
    }
    struct next_loss next = {
        .cli = c, .shard = shard, .first = node, .until_ms = monitor_now_ms() + for_ms, .is_wanted = two};
    askers[ASKERS] = (struct asker){.next = &next};
    cli_each(c, ASKERS + 1, ASKERS + 1, ask, askers);
    if (two && !next.is_done) {
        return cli_fail(c, CLI_FAILED,
                        "no node took over from %s, so the drill did not stop a second node. Run 'shardgate "
                        "doctor' to find the cause",
                        node);
    }
    return tell(c, shard, what, node, askers);
}
