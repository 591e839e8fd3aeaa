/* Who leads, as people want it: nodes drain, nodes safe-to-stop, shards pin. */
#include <stdio.h>
#include <string.h>

#include "supervisor/cli/leads.h"
#include "supervisor/cli/verbs.h"
#include "supervisor/client/monitor.h"

#define LOOK_MS 100
#define SETTLE_MS 3000 /* A new leader has yet to hear from the others. */
#define NO_SHARD ((struct aba){0})

/* The change is in the catalog, and each node that answers knows it. */
static enum cli_exit make_known(struct cli *c, const struct request *r, json_t **out)
{
    enum cli_exit status = cli_fetch(c, r, out);
    cli_wait_known(c, r, *out);
    return status;
}

/* --- drain --------------------------------------------------------------------------------- */

/* Does nobody hear it? One alone may have just started, or its connection to that node be cut. */
static bool is_down_for_all(struct cli *c, const char *node)
{
    const struct request r = {.kind = REQUEST_NODES_LIST};
    struct node_answer answers[NODES_MAX];
    json_t *document;
    bool is_down = false;
    enum cli_exit status = cli_fetch(c, &r, &document);
    size_t count =
        status == CLI_DONE ? nodes_ask(c, json_object_get(document, "nodes"), node, &r, answers) : 0;

    for (size_t i = 0; i < count; i++) {
        is_down = is_down || answers[i].document != NULL;
    }
    for (size_t i = 0; i < count; i++) {
        size_t k;
        json_t *row;
        json_array_foreach(json_object_get(answers[i].document, "nodes"), k, row)
        {
            bool is_it = strcmp(leads_text(row, "name"), node) == 0;
            is_down = is_down && (!is_it || strcmp(leads_text(row, "state"), "down") == 0);
        }
        json_decref(answers[i].document);
    }
    json_decref(document);
    return is_down;
}

/* Groups that the node leads still, with why; NULL: it does not say, or has not heard that it is drained. is_down: nobody
 * hears it. */
static json_t *look_at(struct cli *c, const char *node, bool *is_down)
{
    struct leads l;
    json_t *left = NULL;

    *is_down = false;
    if (leads_ask(c, node, &l) != CLI_DONE) {
        return NULL;
    }
    const json_t *groups = l.count > 0 ? leads_of(&l, 0) : NULL;
    *is_down = groups == NULL && strcmp(leads_text(json_array_get(l.nodes, 0), "state"), "down") == 0 &&
               is_down_for_all(c, node);
    if (groups != NULL && json_is_true(json_object_get(l.answers[0].document, "drained"))) {
        size_t i;
        json_t *row;
        left = json_array();
        json_array_foreach(groups, i, row)
        {
            const char *stays = leads_text(row, "stays");
            CHECK(json_array_append_new(
                      left, json_pack("{s:s,s:s}", "group", leads_text(row, "group"), "why",
                                      stays[0] != '\0' ? stays : "leader transfer in progress")) == 0);
        }
    }
    leads_release(&l);
    return left;
}

/* Twice nothing: a leadership may have been on its way to this node when it was drained. Once is not known. */
static json_t *wait_drained(struct cli *c, const char *node, bool *is_down)
{
    json_t *left = NULL;
    unsigned empty = 0;
    while (empty < 2 && cli_left_ms(c) > 0) {
        json_decref(left);
        left = look_at(c, node, is_down);
        bool is_empty = *is_down || (left != NULL && json_array_size(left) == 0);
        empty = is_empty ? empty + 1 : 0;
        if (empty < 2 && !cli_wait(LOOK_MS)) {
            break;
        }
    }
    if (empty < 2 && json_array_size(left) == 0) {
        json_decref(left);
        left = NULL;
        *is_down = false;
    }
    return left;
}

enum cli_exit run_drain(struct cli *c)
{
    const char *node = c->args.words[0];
    struct request r = cli_request(c, c->verb->kind, NO_SHARD);
    uint64_t begun_ms = monitor_now_ms();
    json_t *document;
    bool is_down = false;

    enum cli_exit status = make_known(c, &r, &document);
    json_decref(document);
    if (status != CLI_DONE) {
        return status;
    }
    json_t *left = wait_drained(c, node, &is_down);
    bool is_known = left != NULL || is_down;
    size_t count = json_array_size(left);
    document = json_pack("{s:i,s:s,s:s,s:b,s:I,s:o}", "v", 1, "node", node, "outcome",
                         !is_known   ? "UNKNOWN"
                         : count > 0 ? "DRAINING"
                                     : "DRAINED",
                         "down", is_down, "took_ms", (json_int_t)(monitor_now_ms() - begun_ms), "left",
                         left != NULL ? left : json_array());
    CHECK(document != NULL);
    cli_show(c, document);
    json_decref(document);
    if (!is_known) {
        return cli_fail(c, CLI_UNKNOWN,
                        "the node is drained, but did not report which shards it still leads. Run the "
                        "command again, or check with 'shardgate shards list --node %s'",
                        node);
    }
    return count == 0 ? CLI_DONE
                      : cli_fail(c, CLI_FAILED,
                                 "%s still leads %zu shards or other Raft groups, and continues to hand them "
                                 "to other nodes. Run the command again, with a longer --timeout to wait, or "
                                 "with --force to move them even near a cutoff or during an upload",
                                 node, count);
}

/* --- nodes safe-to-stop ------------------------------------------------------------------------ */

static void add_unsafe(json_t *list, const char *group, const char *why)
{
    CHECK(json_array_append_new(list, json_pack("{s:s,s:s}", "group", group, "why", why)) == 0);
}

/* Notes what one node leads, and of it what can't do without the one that is to stop. */
static void judge_groups(struct cli *c, const json_t *groups, const char *node, json_t *led, json_t *unsafe)
{
    size_t i;
    json_t *row;
    json_array_foreach(groups, i, row)
    {
        const char *group = leads_text(row, "group");
        const json_t *fit = json_object_get(row, "replicas");
        CHECK(json_object_set_new(led, group, json_true()) == 0);
        if (leads_has(json_object_get(row, "needs"), node)) {
            struct bytes names = BYTES_NONE;
            size_t k;
            json_t *name;
            json_array_foreach(fit, k, name)
            {
                bytes_printf(&names, "%s%s", k == 0 ? "" : ", ", json_string_value(name));
            }
            add_unsafe(unsafe, group,
                       arena_printf(&c->arena, "up-to-date replicas: only %.*s", (int)names.n,
                                    names.n > 0 ? (const char *)names.p : ""));
            bytes_release(&names);
        }
    }
}

/* Set *out to the groups that would lose their quorum without the node. Return CLI_DONE, or print why that is not known. */
static enum cli_exit find_unsafe(struct cli *c, const char *node, const struct aba *shards, size_t count,
                                 json_t **out)
{
    struct leads l;
    char aba[ABA_TEXT_SIZE];
    enum cli_exit status = leads_ask_whole(c, &l);

    if (status != CLI_DONE) {
        return status == CLI_REFUSED ? status : CLI_UNREACHED;
    }
    json_t *unsafe = json_array();
    json_t *led = json_object();
    for (size_t i = 0; i < l.count; i++) {
        judge_groups(c, leads_of(&l, i), node, led, unsafe);
    }
    if (json_object_get(led, "catalog") == NULL) {
        add_unsafe(unsafe, "catalog", "no node reports being its leader");
    }
    for (size_t i = 0; i < count; i++) {
        if (json_object_get(led, aba_text(shards[i], aba)) == NULL) {
            add_unsafe(unsafe, aba, "no node reports being its leader");
        }
    }
    json_decref(led);
    leads_release(&l);
    *out = unsafe;
    return CLI_DONE;
}

enum cli_exit run_safe_to_stop(struct cli *c)
{
    const char *node = c->args.words[0];
    uint64_t until_ms = monitor_now_ms() + SETTLE_MS;
    struct aba *shards;
    size_t count;
    json_t *unsafe = NULL;
    enum cli_exit status = cli_node(c, node);

    status = status == CLI_DONE ? cli_shards(c, &shards, &count) : status;
    if (status != CLI_DONE) {
        return status;
    }
    for (;;) {
        status = find_unsafe(c, node, shards, count, &unsafe);
        if (status != CLI_DONE) {
            return status;
        }
        bool is_over = monitor_now_ms() >= until_ms || cli_left_ms(c) == 0;
        if (json_array_size(unsafe) == 0 || is_over || !cli_wait(LOOK_MS)) {
            break;
        }
        json_decref(unsafe);
    }
    bool is_safe = json_array_size(unsafe) == 0;
    json_t *document =
        json_pack("{s:i,s:s,s:b,s:o}", "v", 1, "node", node, "safe", is_safe, "groups", unsafe);
    CHECK(document != NULL);
    cli_show(c, document);
    json_decref(document);
    return is_safe ? CLI_DONE
                   : cli_fail(c, CLI_REFUSED,
                              "stopping %s would leave the shards or cluster-wide data listed above without "
                              "a quorum. Run 'shardgate status' to see which nodes are down",
                              node);
}

/* --- shards pin ----------------------------------------------------------------------------------- */

/* Pinned, it goes there by itself, at the latest after its cut-off; asked for, it goes now. */
enum cli_exit run_pin(struct cli *c)
{
    const char *to = c->args.option[OPTION_TO];
    struct aba shard = cli_shard(c);
    const struct request pin = cli_request(c, c->verb->kind, shard);
    json_t *document;
    enum cli_exit status = make_known(c, &pin, &document);
    json_decref(document);
    if (status != CLI_DONE) {
        return status;
    }
    struct request move = {.kind = REQUEST_LEADER_TRANSFER, .routing_number = shard};
    cli_argument(c, &move, "to", to);
    status = cli_fetch(c, &move, &document);
    if (status == CLI_DONE) {
        const char *outcome = leads_text(document, "outcome");
        cli_show(c, document);
        status = strcmp(outcome, "TRANSFERRED") == 0 || strcmp(outcome, "ALREADY_LEADER") == 0
                     ? CLI_DONE
                     : cli_fail(c, CLI_FAILED,
                                "the shard is pinned, but its leader has not moved yet. The leader will move "
                                "to %s as soon as possible",
                                to);
    }
    json_decref(document);
    return status;
}
