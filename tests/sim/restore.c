/* One node, with the only good replica of a shard, is away, and the two others lose log and rows of theirs. Somebody restores
 * the shard as the tool does it, while nodes die, and sometimes the tool; at any moment behind the beginning the third node
 * comes back with its replica of before.
 *
 * I-46: a shard that is well is not restored, and in the end no replica of before is left, and all have the same rows. What
 * goes to banks is looked at as after a fire (fire.c). */
#include <inttypes.h>
#include <string.h>

#include "proto/base/mem.h"
#include "storage/log.h"
#include "storage/own_lanes.h"
#include "supervisor/node/node_impl.h"
#include "supervisor/recover/feed.h"
#include "tests/sim/check.h"
#include "tests/sim/restore.h"

#define TRIES 400u
#define AGAIN_US 100000
#define STILL_US 10000000 /* After it banks have done what they were asked for. */
#define RETURN_US 6000000
#define KILL_EVERY_US 1500000
#define KILLS 6

struct restoring {
    struct sim *sim;
    char path[32];
    struct feed *feed;
    bool is_done;
    unsigned turn; /* The node that is given the backup. */
    unsigned kills_left;
};

static void ask_to_restore(struct restoring *r,
                           void (*answered)(struct client_call *c, const struct reply *reply))
{
    struct arena a = ARENA_INIT;
    struct request_arg args[FEED_ARGS + 2];
    struct request request = {.kind = REQUEST_BACKUP_RESTORE,
                              .routing_number = sim_shard_aba(RESTORE_SHARD),
                              .args = args,
                              .args_count = FEED_ARGS + 2};
    feed_describe(r->feed, &a, args);
    args[FEED_ARGS] = (struct request_arg){span_str("reason"), span_str("it is lost")};
    args[FEED_ARGS + 1] = (struct request_arg){span_str("force"), span_str(r->sim->burnt ? "false" : "true")};
    (void)client_send(r->sim, &request, TRIES, false, answered, r);
    arena_release(&a);
}

/* --- The tool ------------------------------------------------------------------------------------ */

static bool has_ended(const struct sim *s)
{
    for (unsigned i = 0; i < s->plan.nodes; i++) {
        const struct catalog_model *m =
            s->hosts[i].up && s->hosts[i].node != NULL ? s->hosts[i].node->model : NULL;
        for (size_t k = 0; m != NULL && k < m->operations_count; k++) {
            if (m->operations[k].kind == OPERATION_RESTORE && m->operations[k].state == OPERATION_DONE) {
                return true;
            }
        }
    }
    return false;
}

static void piece_answered(struct client_call *c, const struct reply *reply);

/* piece: negative: none, the node only says which one it wants. */
static void give(struct restoring *r, int64_t piece)
{
    struct sim *s = r->sim;
    struct request_arg args[1 + FEED_PIECE_ARGS] = {
        {span_str("node"), span_str(s->hosts[r->turn % s->plan.nodes].name)}};
    struct request request = {.kind = REQUEST_RESTORE_PIECE,
                              .routing_number = sim_shard_aba(RESTORE_SHARD),
                              .args = args,
                              .args_count = piece < 0 ? 1 : 1 + FEED_PIECE_ARGS};
    char why[ARCHIVE_WHY_SIZE];
    if (piece >= 0 && feed_piece(r->feed, (uint64_t)piece, args + 1, why, sizeof why) != SG_OK) {
        sim_fail(s, "I-46", "%s", why);
    }
    (void)client_send(s, &request, 3, false, piece_answered, r);
}

static void next_node(void *arg)
{
    struct restoring *r = arg;
    r->is_done = has_ended(r->sim);
    r->turn++;
    if (!r->is_done) {
        give(r, -1);
    }
}

static int64_t wanted_piece(const struct reply *reply)
{
    static const char key[] = "\"wants\":";
    char text[64] = "";
    const char *at =
        reply != NULL && reply->err == SG_OK ? strstr(span_cstr(reply->json, text, sizeof text), key) : NULL;
    int64_t number = -1;
    for (at = at == NULL ? "" : at + sizeof key - 1; *at >= '0' && *at <= '9'; at++) {
        number = (number < 0 ? 0 : 10 * number) + (*at - '0');
    }
    return number;
}

static void piece_answered(struct client_call *c, const struct reply *reply)
{
    struct restoring *r = c->impl;
    int64_t wants = wanted_piece(reply);
    if (reply != NULL && reply->err != SG_OK && reply->err != SG_NOTFOUND) {
        sim_fail(r->sim, "I-46", "a piece of the backup is refused: %.*s", (int)reply->text.n,
                 (const char *)reply->text.p);
    }
    if (wants >= 0 && sim_below(r->sim, 8) != 0) {
        give(r, wants);
    } else { /* Or the tool was ended, and somebody has said the same again. */
        (void)sim_at(r->sim, NULL, AGAIN_US, next_node, r);
    }
}

/* --- The world ----------------------------------------------------------------------------------- */

static void kill_one(void *arg)
{
    struct restoring *r = arg;
    struct sim *s = r->sim;
    if (!r->is_done && r->kills_left-- > 0) {
        /* Most of all the one that is being given the backup. */
        host_kill(
            &s->hosts[(r->turn + (sim_below(s, 2) == 0 ? sim_below(s, s->plan.nodes) : 0)) % s->plan.nodes]);
        (void)sim_at(s, NULL, sim_skewed(s, 1000, KILL_EVERY_US), kill_one, r);
    }
}

static void come_back(void *arg)
{
    faults_return(arg);
}

static void begun(struct client_call *c, const struct reply *reply)
{
    struct restoring *r = c->impl;
    struct sim *s = r->sim;
    if (reply == NULL || reply->err != SG_OK) {
        sim_fail(s, "I-46", "a shard that is lost is not restored: %.*s",
                 reply == NULL ? 0 : (int)reply->text.n, reply == NULL ? "" : (const char *)reply->text.p);
    }
    (void)sim_at(s, NULL, sim_skewed(s, 1000, RETURN_US), come_back, s);
    (void)sim_at(s, NULL, sim_skewed(s, 1000, KILL_EVERY_US), kill_one, r);
    next_node(r);
}

static void refused(struct client_call *c, const struct reply *reply)
{
    if (reply == NULL || reply->err != SG_REFUSED) {
        sim_fail(c->sim, "I-46", "the restore of a shard that is well is not refused");
    }
}

/* It is down. What its journal has of the group is put in again when it starts, and makes no replica of that. */
static void spoil(struct sim_host *h)
{
    uint64_t group = sim_shard_aba(RESTORE_SHARD).n;
    struct mem_kv *disk = h->lanes[own_lanes_spread(group, h->lanes_count)].disk;
    struct kv kv;
    struct kv_txn *txn;
    mem_kv_open(disk, &kv);
    CHECK(kv_begin(&kv, true, &txn) == SG_OK);
    CHECK(log_distrust_put(&kv, txn, group, 1, span_str("spoilt")) == SG_OK);
    CHECK(group_salvage(&kv, txn, group, &(struct group_known){0}, "spoilt") == SG_OK);
    CHECK(kv_commit(&kv, txn) == SG_OK);
    mem_kv_flush(disk);
    kv_close(&kv);
}

void restore_lose(struct sim *s, int backup)
{
    struct restoring *r = mem_zalloc(1, sizeof *r);
    char why[ARCHIVE_WHY_SIZE];
    *r = (struct restoring){.sim = s, .kills_left = KILLS};
    s->restoring = r;
    (void)snprintf(r->path, sizeof r->path, "/proc/self/fd/%d", backup);
    if (feed_open(r->path, NULL, sim_shard_aba(RESTORE_SHARD), &r->feed, why, sizeof why) != SG_OK) {
        sim_fail(s, "I-46", "%s", why);
    }
    ask_to_restore(r, refused);
    while (s->people.calls_open > 0) {
        sim_run_until(s, s->now_us + AGAIN_US / 10);
    }
    s->away = &s->hosts[sim_below(s, s->plan.nodes)];
    sim_trace(s, s->away, "has the only replica of shard # that is left, and stays away", RESTORE_SHARD, 0);
    s->dark_until_us = s->now_us + STILL_US;
    for (unsigned i = 0; i < s->plan.nodes; i++) {
        host_kill(&s->hosts[i]);
    }
    sim_run_until(s, s->now_us + STILL_US - 1);
    s->burnt = true;
    for (unsigned i = 0; i < s->plan.nodes; i++) {
        if (&s->hosts[i] != s->away) {
            spoil(&s->hosts[i]);
        }
    }
    ask_to_restore(r, begun);
}

bool restore_is_over(struct sim *s, char *why, size_t why_size)
{
    const struct group *first = check_group(&s->hosts[0], RESTORE_SHARD + 1);
    if (!s->restoring->is_done) {
        (void)snprintf(why, why_size, "the restore has not ended");
        return false;
    }
    for (unsigned i = 0; i < s->plan.nodes; i++) {
        const struct group *g = check_group(&s->hosts[i], RESTORE_SHARD + 1);
        if (first == NULL || g == NULL || g->raft.current_term < RESTORE_TERMS || g->rebuild.is_on ||
            g->applied != first->applied) {
            (void)snprintf(why, why_size, "%s has no replica of the restored shard that is level",
                           s->hosts[i].name);
            return false;
        }
        if (memcmp(&g->digest, &first->digest, sizeof g->digest) != 0 || g->rebuild.count > 1) {
            sim_fail(s, "I-46", "%s has come to other rows by the same backup", s->hosts[i].name);
        }
    }
    return true;
}
