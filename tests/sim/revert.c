/* One machine is reverted once its peers have evidence, at the worst moment: it has committed entries with one node
 * alone, and comes back while only the node that lacks them can be reached. Raft's own checkers judge that.
 *
 * All machines are reverted after they have sent further files. No bank may get anything before people have asked it, and
 * in the end each payment is at its bank once, as after a fire (fire.c). */
#include "tests/sim/revert.h"

#include "proto/base/mem.h"
#include "shard/state/open/items.h"
#include "storage/journal/replay.h"
#include "supervisor/node/cluster/progress.h"
#include "tests/sim/durable.h"
#include "tests/sim/rows.h"

#define LOOK_US 500000
#define BEHIND_US 2000000
#define ALONE_US 6000000
#define DARK_US 20000000 /* Banks have done by then what they were asked for. */
#define TRIES 400u

/* Each lane's records: table(1), size of the key(4), size of the value(4), key, value. */
struct disk_copy {
    struct bytes lanes[SIM_LANES_MAX];
    struct progress_record progress;
};

struct reverts {
    struct disk_copy copies[SIM_NODES_MAX];
    unsigned behind; /* The node that is cut off before the revert. */
};

/* --- Disks ------------------------------------------------------------------------------------------ */

static bool read_progress(struct sim_host *h, struct progress_record *out)
{
    struct kv *kv;
    struct kv_txn *txn = durable_view(&h->lanes[0], &kv);
    return progress_record_get(kv, txn, out) == SG_OK;
}

/* What a crash would leave, with the journal already replayed. */
static void copy_lane(struct sim_lane *l, struct bytes *out)
{
    struct kv *kv;
    struct kv_txn *txn = durable_view(l, &kv);
    bytes_clear(out);
    for (enum kv_table table = 0; table < KV_TABLES; table++) {
        struct kv_cursor c;
        enum sg_err err;
        kv_cursor_init(&c, kv, txn, table, SPAN_NONE);
        while ((err = kv_next(&c)) == SG_OK) {
            *bytes_extend(out, 1) = (uint8_t)table;
            be32_put(bytes_extend(out, 4), (uint32_t)c.key.n);
            be32_put(bytes_extend(out, 4), (uint32_t)c.value.n);
            bytes_append_span(out, c.key);
            bytes_append_span(out, c.value);
        }
        CHECK(err == SG_NOTFOUND);
        kv_cursor_release(&c);
    }
}

static void copy_host(struct sim_host *h)
{
    struct disk_copy *copy = &h->sim->reverts->copies[h->index];
    for (unsigned i = 0; i < h->lanes_count; i++) {
        copy_lane(&h->lanes[i], &copy->lanes[i]);
    }
    (void)read_progress(h, &copy->progress); /* Without one it is empty. */
    sim_trace(h->sim, h, "is where a snapshot of the disk is taken", 0, 0);
}

static void revert_lane(struct sim_lane *l, const struct bytes *copy)
{
    struct kv kv;
    struct kv_txn *txn;
    uint64_t epoch = 0;
    uint64_t number = 0;
    mem_kv_wipe(l->disk);
    mem_kv_set_fault(l->disk, NULL, NULL);
    mem_kv_open(l->disk, &kv);
    CHECK(kv_begin(&kv, true, &txn) == SG_OK);
    for (const uint8_t *p = copy->p; p < copy->p + copy->n;) {
        struct span key = span_of(p + 9, be32_get(p + 1));
        struct span value = span_of(key.p + key.n, be32_get(p + 5));
        CHECK(kv_put(&kv, txn, (enum kv_table)p[0], key, value) == SG_OK);
        p = value.p + value.n;
    }
    if (replay_known(&kv, txn, &epoch, &number) ==
        SG_OK) { /* None of the journal's records belongs to the copy. */
        CHECK(replay_note(&kv, txn, 0, 0) == SG_OK);
    }
    CHECK(kv_commit(&kv, txn) == SG_OK);
    mem_kv_flush(l->disk);
    kv_close(&kv);
}

/* The host is down. */
static void revert_host(struct sim_host *h)
{
    for (unsigned i = 0; i < h->lanes_count; i++) {
        revert_lane(&h->lanes[i], &h->sim->reverts->copies[h->index].lanes[i]);
    }
    h->journal_rotted = true;
    h->sim->stats.rots++;
    sim_trace(h->sim, h, "is reverted to its snapshot", 0, 0);
}

/* --- One machine ------------------------------------------------------------------------------------ */

static void cut_both_ways(struct sim *s, unsigned a, unsigned b)
{
    net_cut(s, a, b, true);
    net_cut(s, b, a, true);
}

static void snapshot_one(void *arg);

static void reunite(void *arg)
{
    struct sim *s = arg;
    net_heal(s);
    (void)sim_at(s, NULL, sim_gap_us(s, s->plan.revert_every_ms), snapshot_one, s);
}

static void revert_one(void *arg)
{
    struct sim *s = arg;
    struct sim_host *victim = faults_victim(s);
    if (s->calm) {
        return;
    }
    net_heal(s);
    for (unsigned i = 0; i < s->plan.nodes; i++) {
        if (i != victim->index && i != s->reverts->behind) {
            cut_both_ways(s, i, victim->index);
            cut_both_ways(s, i, s->reverts->behind);
        }
    }
    host_kill(victim);
    revert_host(victim);
    (void)sim_at(s, NULL, ALONE_US, reunite, s);
}

static bool all_have_evidence(struct sim *s, const struct sim_host *victim)
{
    const struct progress_record *copy = &s->reverts->copies[victim->index].progress;
    uint64_t copied = copy->runs_count > 0 ? copy->runs[copy->runs_count - 1].tick : 0;
    bool all_have = true;
    for (unsigned i = 0; all_have && i < s->plan.nodes; i++) {
        struct progress_record peer;
        all_have = i == victim->index ||
                   (read_progress(&s->hosts[i], &peer) && peer.seen[victim->index].tick > copied);
    }
    return all_have;
}

static void await_evidence(void *arg)
{
    struct sim *s = arg;
    const struct sim_host *victim = faults_victim(s);
    if (s->calm) {
        return;
    }
    if (!all_have_evidence(s, victim)) {
        (void)sim_at(s, NULL, LOOK_US, await_evidence, s);
        return;
    }
    s->reverts->behind = (victim->index + 1 + (unsigned)sim_below(s, s->plan.nodes - 1)) % s->plan.nodes;
    for (unsigned i = 0; i < s->plan.nodes; i++) {
        if (i != s->reverts->behind) {
            cut_both_ways(s, i, s->reverts->behind);
        }
    }
    (void)sim_at(s, NULL, BEHIND_US + sim_below(s, BEHIND_US), revert_one, s);
}

static void snapshot_one(void *arg)
{
    struct sim *s = arg;
    if (!s->calm) {
        copy_host(faults_victim(s));
        (void)sim_at(s, NULL, LOOK_US, await_evidence, s);
    }
}

void revert_start(struct sim *s)
{
    if (s->plan.revert_every_ms != 0 || s->plan.reverts_all) {
        s->reverts = mem_zalloc(1, sizeof *s->reverts);
    }
    if (s->plan.revert_every_ms != 0) {
        (void)sim_at(s, NULL, BEHIND_US + sim_gap_us(s, s->plan.revert_every_ms), snapshot_one, s);
    }
}

/* --- All machines ----------------------------------------------------------------------------------- */

void revert_copy_all(struct sim *s)
{
    for (unsigned i = 0; i < s->plan.nodes; i++) {
        sim_run_until(s, s->now_us + sim_skewed(s, 0, LOOK_US));
        copy_host(&s->hosts[i]);
    }
}

void revert_all(struct sim *s)
{
    s->dark_until_us = s->now_us + DARK_US;
    for (unsigned i = 0; i < s->plan.nodes; i++) {
        host_kill(&s->hosts[i]);
    }
    sim_run_until(s, s->now_us + DARK_US / 2);
    s->burnt = true;
    for (unsigned i = 0; i < s->plan.nodes; i++) {
        revert_host(&s->hosts[i]);
    }
}

/* revert_is_recovered() sees whether it took effect. */
static void released(struct client_call *c, const struct reply *r)
{
    (void)c;
    (void)r;
}

static bool reports_rollback(struct sim *s, unsigned shard)
{
    struct sim_host *h = rows_reference(s, shard);
    struct rows_read r;
    struct open_item item;
    if (h == NULL || !rows_read_begin(&r, h, shard)) {
        sim_fail(s, "L-1", "nobody has shard %u after a revert", shard);
    }
    enum sg_err err = open_item_get(&r.rows, OPEN_ROLLED_BACK, 0, &r.arena, &item);
    rows_read_end(&r);
    CHECK(err == SG_OK || err == SG_NOTFOUND);
    return err == SG_OK;
}

void revert_release(struct sim *s)
{
    for (unsigned shard = 0; shard < s->plan.shards; shard++) {
        struct request_arg reason = {span_str("reason"), span_str("the bank was asked")};
        struct request r = {.kind = REQUEST_SHARDS_RELEASE,
                            .routing_number = sim_shard_aba(shard),
                            .args = &reason,
                            .args_count = 1};
        if (!reports_rollback(s, shard)) {
            sim_fail(s, "I-57", "shard %u was reverted behind an upload, and has no open item that says so",
                     shard);
        }
        (void)client_send(s, &r, TRIES, false, released, NULL);
    }
}

bool revert_is_recovered(struct sim *s, char *why, size_t why_size)
{
    for (unsigned shard = 0; shard < s->plan.shards; shard++) {
        if (reports_rollback(s, shard)) {
            (void)snprintf(why, why_size, "shard %u has not recovered from its rollback", shard);
            return false;
        }
    }
    return true;
}
