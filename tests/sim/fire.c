/* A backup is taken while all goes on. The cluster sends what was waiting then, and more, and people cancel some of it; in the
 * end every machine burns while files are on their way. New ones begin with the backup, by the product's own steps.
 *
 * Whatever window closes then, no bank may get anything before people have asked it (I-38). They know what the banks have,
 * and what was cancelled: by that they cancel or release each payment that is held, resolve the files on hold
 * (rows_out.c), and submit again what the old cluster had accepted and neither a bank nor the backup has. In the end each
 * payment is at its bank once: a second time would break I-6, as ever.
 *
 * What the checkers know of the old cluster's log says nothing of the new one, whose indexes begin far behind it
 * (sim->burnt). */
#include <fcntl.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "proto/audit.h"
#include "proto/base/mem.h"
#include "storage/own_lanes.h"
#include "supervisor/node/cluster/identity.h"
#include "supervisor/recover/load.h"
#include "supervisor/recover/refound.h"
#include "supervisor/recover/take.h"
#include "tests/sim/check.h"
#include "tests/sim/durable.h"
#include "tests/sim/fire.h"
#include "tests/sim/restore.h"
#include "tests/sim/rows.h"

#define AGAIN_US 100000
#define LAST_US 1000000  /* Of the old cluster, with files on their way. */
#define DARK_US 20000000 /* Until there are new machines: banks have done by then what they were asked for. */
#define PAYMENTS 20
#define TRIES 400u

struct fire {
    int backup;         /* Open, and under no name any more; -1: nobody has taken one yet. */
    uint64_t picky_us;  /* Until then it is taken only where a file is on its way, too. */
    bool is_asked;      /* People know what the banks have. */
    uint64_t files;     /* That the backup has, and that may have been sent; */
    uint64_t transfers; /* and payments that wait in it. */
};

static int64_t right_ms(const struct sim *s)
{
    return sim_wall_begin_ms(s) + (int64_t)(s->now_us / 1000);
}

/* --- The backup --------------------------------------------------------------------------------------- */

struct source {
    struct sim_host *host;
    struct kv *kv;
    struct kv_txn *txn;
};

static enum sg_err open_lane(void *impl, size_t lane, struct kv **kv, struct kv_txn **txn, char *why,
                             size_t why_size)
{
    struct source *from = impl;
    from->kv = &from->host->lanes[lane].kv;
    enum sg_err err = kv_begin(from->kv, false, &from->txn);
    (void)snprintf(why, why_size, "lane %zu", lane);
    *kv = from->kv;
    *txn = from->txn;
    return err;
}

static void close_lane(void *impl)
{
    struct source *from = impl;
    kv_abort(from->kv, from->txn);
}

/* Has this node all groups, so that a backup of it is enough? And is there something in it that will have been sent? */
static bool is_worth_it(struct sim_host *h)
{
    struct sim *s = h->sim;
    struct rows_read r;
    uint64_t files = 0;
    uint64_t transfers = 0;
    bool has_all = host_serves(h);
    for (unsigned number = 0; has_all && number < SIM_GROUPS_MAX; number = check_next(s, number)) {
        const struct group *g = check_group(h, number);
        has_all = g != NULL && g->failed == SG_OK && g->applied > 0 && !g->rebuild.is_on;
    }
    if (!has_all || !rows_read_begin(&r, h, 0)) {
        return false;
    }
    bool is_read = state_unasked(&r.rows, &files, &transfers) == SG_OK;
    rows_read_end(&r);
    return is_read && transfers > 0 && (files > 0 || s->now_us > s->fire->picky_us);
}

/* Opened and without a name, so that nothing is left of it however the run ends. -1: a replica of the node is no source, as it
 * may be while it gets others' rows. */
static int take_from(struct sim_host *h)
{
    const char *base = getenv("TMPDIR");
    char directory[512];
    char path[600];
    char why[ARCHIVE_WHY_SIZE];
    struct source from = {.host = h};
    const struct take_source source = {.lanes_count = h->lanes_count,
                                       .open = open_lane,
                                       .close = close_lane,
                                       .impl = &from,
                                       .is_live = true};
    const struct take_options o = {.source = &source, .path = path, .now_ms = right_ms(h->sim)};
    struct take_result result;
    int fd = -1;

    (void)snprintf(directory, sizeof directory, "%s/shardgate-sim-XXXXXX", base != NULL ? base : "/tmp");
    CHECK(mkdtemp(directory) != NULL);
    (void)snprintf(path, sizeof path, "%s/night" ARCHIVE_SUFFIX, directory);
    enum sg_err err = take_all(&o, &result, why, sizeof why);
    if (err == SG_OK && result.damaged == 0) {
        fd = open(path, O_RDONLY | O_CLOEXEC);
        CHECK(fd >= 0);
        sim_trace(h->sim, h, "is where a backup of # groups is taken", result.groups, 0);
    }
    (void)unlink(path);
    (void)rmdir(directory);
    if (err != SG_OK) {
        sim_fail(h->sim, "I-38", "no backup can be taken on %s: %s (%s)", h->name, why, sg_err_name(err));
    }
    return fd;
}

static void take(void *arg)
{
    struct sim *s = arg;
    struct sim_host *h = &s->hosts[sim_below(s, s->plan.nodes)];
    uint64_t store_ops = h->store_ops;
    s->fire->backup = is_worth_it(h) ? take_from(h) : -1;
    h->store_ops = store_ops; /* No loop of the node has asked for that (L-3). */
    if (s->fire->backup < 0 && !s->calm) {
        (void)sim_at(s, NULL, AGAIN_US, take, s);
    }
}

void fire_start(struct sim *s)
{
    uint64_t storm_us = 1000 * s->plan.storm_ms;
    if (!s->plan.burns) {
        return;
    }
    CHECK(s->plan.nodes == 3); /* Each has all shards. */
    CHECK(s->plan.joiners == 0);
    CHECK(s->plan.own_lanes == 0);
    CHECK(!s->plan.keys);
    s->fire = mem_zalloc(1, sizeof *s->fire);
    s->fire->backup = -1;
    if (s->plan.reverts_all) {
        return; /* It needs no backup. */
    }
    s->fire->picky_us = s->now_us + storm_us * 3 / 4;
    (void)sim_at(s, NULL, storm_us / 4 + sim_below(s, storm_us / 4), take, s);
}

/* --- New machines ---------------------------------------------------------------------------------------- */

struct new_machine {
    struct sim_host *host;
    struct kv lanes[SIM_LANES_MAX];
    const struct identity *identities; /* Of all, by id - 1. */
    const uint64_t *voters;
};

static struct kv *want(void *impl, const struct archive_group *g)
{
    struct new_machine *m = impl;
    return &m->lanes[own_lanes_spread(g->id, m->host->lanes_count)];
}

static enum sg_err loaded(void *impl, struct kv *kv, const struct archive_group *g, char *why,
                          size_t why_size)
{
    const struct new_machine *m = impl;
    struct sim *s = m->host->sim;
    const struct refound_group o = {m->voters, s->plan.nodes, m->identities, NULL};
    struct recovery x = {.why = span_str("restored after a fire"), .time_ms = right_ms(s)};
    enum sg_err err = refound_group(kv, g, &o, &x);
    if (m->host->index == 0) { /* The others find the same. */
        s->fire->files += x.files;
        s->fire->transfers += x.transfers;
    }
    (void)snprintf(why, why_size, "group %" PRIu64, g->id);
    return err;
}

static void sign(struct new_machine *m, unsigned lane)
{
    const struct sim_host *h = m->host;
    struct kv *kv = &m->lanes[lane];
    struct kv_txn *txn;
    char owner[32];
    (void)snprintf(owner, sizeof owner, "sim/%s/%u", h->name, h->lanes_count);
    const struct identity_note note = {.owner = owner,
                                       .identity = m->identities[h->index],
                                       .members = m->identities,
                                       .members_count = lane == 0 ? h->sim->plan.nodes : 0};
    CHECK(kv_begin(kv, true, &txn) == SG_OK);
    CHECK(identity_write(kv, txn, &note) == SG_OK);
    CHECK(kv_commit(kv, txn) == SG_OK);
}

/* As 'recover apply' does with a data directory. */
static void furnish(struct new_machine *m)
{
    static const struct load_events events = {.want = want, .loaded = loaded};
    struct sim_host *h = m->host;
    char path[32];
    char why[ARCHIVE_WHY_SIZE] = "";
    for (unsigned i = 0; i < h->lanes_count; i++) {
        mem_kv_wipe(h->lanes[i].disk);
        durable_wipe(&h->lanes[i]);
        mem_kv_set_manual_flush(h->lanes[i].disk, false);
        mem_kv_open(h->lanes[i].disk, &m->lanes[i]);
    }
    (void)snprintf(path, sizeof path, "/proc/self/fd/%d", h->sim->fire->backup);
    enum sg_err err = load_archive(path, NULL, &events, m, why, sizeof why);
    if (err != SG_OK) {
        sim_fail(h->sim, "I-38", "the backup can't be restored on %s: %s (%s)", h->name, why,
                 sg_err_name(err));
    }
    for (unsigned i = 0; i < h->lanes_count; i++) {
        sign(m, i);
        kv_close(&m->lanes[i]);
        mem_kv_set_manual_flush(h->lanes[i].disk, true);
    }
}

void fire_burn(struct sim *s)
{
    struct identity identities[SIM_NODES_MAX];
    uint64_t voters[SIM_NODES_MAX];
    if (s->fire->backup < 0) {
        sim_fail(s, "I-38", "in all the storm there was nothing to take a backup of");
    }
    sim_run_until(s, s->now_us + sim_below(s, LAST_US));
    if (s->plan.restores) {
        restore_lose(s, s->fire->backup);
        return;
    }
    sim_trace(s, NULL, "all machines burn", 0, 0);
    s->dark_until_us = s->now_us + DARK_US;
    for (unsigned i = 0; i < s->plan.nodes; i++) {
        host_kill(&s->hosts[i]);
        voters[i] = i + 1;
        memset(&identities[i], (int)(0xa0 + i), sizeof identities[i]);
    }
    sim_run_until(s, s->now_us + DARK_US / 2);
    s->burnt = true;
    for (unsigned i = 0; i < s->plan.nodes; i++) {
        struct new_machine m = {.host = &s->hosts[i], .identities = identities, .voters = voters};
        furnish(&m);
    }
    (void)close(s->fire->backup);
    sim_trace(s, NULL, "new machines have the backup: # files and # payments of it may have been sent",
              s->fire->files, s->fire->transfers);
}

/* --- People -------------------------------------------------------------------------------------------------- */

void fire_pay(struct sim *s)
{
    for (unsigned shard = 0; shard < s->plan.shards; shard++) {
        for (size_t i = 0; i < s->people.count[shard]; i++) {
            s->people.of[shard][i]->is_settled = true;
        }
        for (unsigned i = 0; i < PAYMENTS; i++) {
            (void)people_new(s, shard);
        }
    }
    people_repeat_all(s);
}

void fire_delivered(struct sim *s, const struct delivery *d)
{
    char aba[ABA_TEXT_SIZE];
    bool is_lost = !s->plan.restores || strstr(d->name, aba_text(sim_shard_aba(RESTORE_SHARD), aba)) != NULL;
    if (s->burnt && is_lost && !s->fire->is_asked) {
        sim_fail(s, "I-38", "a bank gets %s after a recovery, and nobody has asked it what it has", d->name);
    }
}

/* That each is decided is seen by what the banks get (fire_is_over). */
static void answered(struct client_call *c, const struct reply *r)
{
    (void)c;
    (void)r;
}

static void decide(struct sim *s, struct promise *p, bool is_wanted)
{
    struct request_arg args[2] = {{span_str("id"), span_str(p->id)},
                                  {span_str("reason"), span_str("the bank was asked")}};
    struct request r = {.kind = is_wanted ? REQUEST_TRANSFERS_RELEASE : REQUEST_CANCEL,
                        .routing_number = sim_shard_aba(p->shard),
                        .args = args,
                        .args_count = 2};
    p->is_let_go = p->is_let_go || is_wanted;
    (void)client_send(s, &r, TRIES, false, answered, NULL);
}

/* Who submitted it does so once more if the new cluster does not know it, or has it held: that folds. Nothing that the first
 * cluster said of it counts then. */
static void look_after(struct rows_read *r, struct promise *p)
{
    struct transfer_row row;
    bool is_known = state_transfer_by_id(&r->rows, span_str(p->id), &r->arena, &row) == SG_OK;
    bool is_held = is_known && row.state == TRANSFER_HELD;
    bool is_wanted = p->files == 0 && p->cancel != CANCEL_DONE && !p->bad;
    p->is_settled = !is_wanted || (is_known && !is_held);
    if (!p->is_settled) {
        p->said = SAID_NOTHING;
        p->heard_accepted = false;
    }
    if (is_held) {
        decide(r->host->sim, p, is_wanted);
    }
    arena_reset(&r->arena);
}

void fire_ask(struct sim *s)
{
    s->fire->is_asked = true;
    for (unsigned shard = 0; shard < s->plan.shards; shard++) {
        struct sim_host *h = rows_reference(s, shard);
        struct rows_read r;
        if (h == NULL || !rows_read_begin(&r, h, shard)) {
            sim_fail(s, "L-1", "nobody has shard %u after a recovery", shard);
        }
        for (size_t i = 0; i < s->people.count[shard]; i++) {
            look_after(&r, s->people.of[shard][i]);
        }
        rows_read_end(&r);
    }
    people_repeat_all(s);
}

bool fire_is_over(struct sim *s, char *why, size_t why_size)
{
    if (!bank_has_taken_all(s)) {
        (void)snprintf(why, why_size, "a bank has not taken all files yet");
        return false;
    }
    bool is_over = rows_all_out(s, why, why_size);
    for (unsigned shard = 0; is_over && shard < s->plan.shards; shard++) {
        for (size_t i = 0; is_over && i < s->people.count[shard]; i++) {
            const struct promise *p = s->people.of[shard][i];
            if (p->cancel == CANCEL_DONE && p->files > 0) {
                sim_fail(s, "I-5", "transfer %s was cancelled before a recovery, and is paid", p->id);
            }
            is_over = p->is_settled || p->may_wait || p->files > 0;
            if (!is_over) {
                (void)snprintf(why, why_size, "no bank has transfer %s, accepted before a recovery", p->id);
            }
        }
    }
    return is_over;
}
