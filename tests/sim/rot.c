/* Rows and entries that rot on one machine (I-17): a bit of a value, which a checksum finds; and what
 * no checksum sees: a bit of a key, a row that is not there any more, all rows of a page.
 *
 * From then on that replica of the group is wrong: its digests are nobody's, and what it
 * says as a leader is believed by nobody here, until its rows have been replaced or
 * turn out to be right after all (they were written anew). The checkers know it
 * by host_is_rotten(). A replica whose log rots drops it, and must be level in the end
 * like any other; what it has acknowledged is not on its disk meanwhile. */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "proto/audit.h"
#include "proto/base/mem.h"
#include "tests/sim/check.h"

#define PAGE_ROWS_MAX 40
#define DISTRUST_EVERY_US 2000000
#define SPOILED_US 15000000 /* What a leader with rotten rows said is on its way this long. */

/* --- The fault ------------------------------------------------------------------------------ */

/* SIM_GROUPS_MAX: none of them (the row was renamed before). */
static unsigned number_of(struct span key)
{
    uint64_t group = key.n < 8 ? 0 : be64_get(key.p) & ~(3ull << 62); /* At whichever place. */
    unsigned shard = group <= AUDIT_GROUP ? 0 : sim_shard_of(group);
    return group == 0                ? 0
           : group == AUDIT_GROUP    ? SIM_AUDIT
           : shard == SIM_SHARDS_MAX ? SIM_GROUPS_MAX
                                     : shard + 1;
}

/* Rows that are being replaced are nobody's, and what is damaged then may or may not last. */
static bool may_rot(struct sim_host *h, unsigned number)
{
    const struct group *g = number == SIM_GROUPS_MAX ? NULL : check_group(h, number);
    return number != SIM_GROUPS_MAX &&
           (g == NULL || (!g->rebuild.is_on && g->installing == NULL && !g->raft.snapshot.installing));
}

/* Level 1 keeps no hash of the rows, so it cannot notice that one is missing. */
static bool has_set_hash(struct sim_host *h, unsigned number)
{
    const struct group *g = check_group(h, number);
    return g != NULL && g->has_set;
}

/* How many of the rows from the n-th on are those of the n-th's group, at most max. */
static size_t rows_of_group(const struct mem_kv *disk, size_t n, size_t max, unsigned *number)
{
    struct bytes key = BYTES_NONE;
    size_t count = 0;
    *number = SIM_GROUPS_MAX;
    while (count < max && mem_kv_key_at(disk, KV_STATE, n + count, &key)) {
        unsigned here = number_of(span_bytes(&key));
        if (count > 0 && here != *number) {
            break;
        }
        *number = here;
        count++;
    }
    bytes_release(&key);
    return count;
}

static void rot_rows(struct sim_host *h, struct mem_kv *disk)
{
    struct sim *s = h->sim;
    uint64_t kind = sim_below(s, 4);
    size_t n = sim_below(s, mem_kv_count(disk, KV_STATE));
    unsigned number;
    size_t count = rows_of_group(disk, n, kind == 3 ? 2 + sim_below(s, PAGE_ROWS_MAX) : 1, &number);

    if (!may_rot(h, number) || (s->plan.earlier != 0 && !has_set_hash(h, number))) {
        return;
    }
    h->rotten[number].is_rotten = true;
    switch (kind) {
    case 0:
        (void)mem_kv_flip_bit_at(disk, KV_STATE, n, sim_random(s));
        break;
    case 1:
        (void)mem_kv_rename(disk, KV_STATE, n, sim_random(s));
        break;
    default:
        (void)mem_kv_vanish(disk, KV_STATE, n, count);
    }
    s->stats.rots++;
    sim_trace_words(s, h,
                    kind == 0   ? "a bit of a row rots in group #"
                    : kind == 1 ? "a bit of a row's key rots in group #"
                                : "# rows vanish from group #",
                    "", "", kind < 2 ? check_group_id(number) : count, check_group_id(number));
}

/* An entry behind which another one of its group stands. The end of a log is known to
 * its process only, so whoever loses it while it is down does not notice. */
static void rot_log(struct sim_host *h, struct mem_kv *disk)
{
    struct sim *s = h->sim;
    size_t n = sim_below(s, mem_kv_count(disk, KV_LOG));
    struct bytes key = BYTES_NONE;
    unsigned number = SIM_GROUPS_MAX;
    unsigned next = SIM_GROUPS_MAX;
    if (mem_kv_key_at(disk, KV_LOG, n, &key)) {
        number = number_of(span_bytes(&key));
    }
    if (mem_kv_key_at(disk, KV_LOG, n + 1, &key)) {
        next = number_of(span_bytes(&key));
    }
    bytes_release(&key);
    if (number == SIM_GROUPS_MAX || next != number) {
        return;
    }
    h->log_rotted = true;
    if (sim_below(s, 2) == 0) {
        (void)mem_kv_flip_bit_at(disk, KV_LOG, n, sim_random(s));
    } else {
        (void)mem_kv_rename(disk, KV_LOG, n, sim_random(s));
    }
    s->stats.rots++;
    sim_trace(s, h, "a bit of an entry of group # rots", check_group_id(number), 0);
}

void rot_rows_one(void *arg)
{
    struct sim *s = arg;
    struct sim_host *h = faults_victim(s);
    struct sim_lane *l = &h->lanes[sim_below(s, h->lanes_count)];
    if (s->calm) {
        return;
    }
    if (sim_below(s, 5) == 0 && mem_kv_count(l->disk, KV_LOG) > 0) {
        rot_log(h, l->disk);
    } else if (mem_kv_count(l->disk, KV_STATE) > 0) {
        rot_rows(h, l->disk);
    }
    (void)sim_at(s, NULL, sim_gap_us(s, s->plan.rot_rows_every_ms), rot_rows_one, s);
}

/* --- People ----------------------------------------------------------------------------------- */

static void distrusted(struct client_call *c, const struct reply *r)
{
    (void)c;
    (void)r;
}

/* Two replicas differ and no third decides: somebody has found out which is wrong. */
void rot_distrust_one(void *arg)
{
    struct sim *s = arg;
    struct sim_host *h = faults_victim(s);
    struct request_arg args[2] = {{span_str("node"), span_str(h->name)},
                                  {span_str("reason"), span_str("the bank was asked")}};
    if (s->calm) {
        return;
    }
    (void)sim_at(s, NULL, DISTRUST_EVERY_US, rot_distrust_one, s);
    for (unsigned number = 1; number <= s->plan.shards; number++) {
        for (unsigned i = 0; i < s->plan.nodes; i++) {
            const struct group *g = check_group(&s->hosts[i], number);
            if (g != NULL && g->raft.state == RAFT_LEADER && g->compare.is_undecided &&
                host_is_rotten(h, number)) {
                struct request r = {.kind = REQUEST_REPLICA_DISTRUST,
                                    .routing_number = sim_shard_aba(number - 1),
                                    .args = args,
                                    .args_count = 2};
                (void)client_send(s, &r, 2, true, distrusted, NULL);
                break;
            }
        }
    }
}

/* --- Who is rotten ---------------------------------------------------------------------------- */

bool host_is_rotten(const struct sim_host *h, unsigned number)
{
    return h->rotten[number].is_rotten;
}

static bool leads(const struct sim_host *h, const struct group *g)
{
    return h->up && g != NULL && !g->stopped && g->raft.state == RAFT_LEADER;
}

static bool spoils(struct sim *s, unsigned number)
{
    for (unsigned i = 0; i < s->plan.nodes; i++) {
        struct sim_host *h = &s->hosts[i];
        struct rotten *r = &h->rotten[number];
        if ((r->is_rotten && leads(h, check_group(h, number))) ||
            (r->led_us != 0 && s->now_us - r->led_us < SPOILED_US)) {
            return true;
        }
    }
    return false;
}

/* The catalog's leader says which shards there are. */
bool rot_spoils(struct sim *s, unsigned number)
{
    return spoils(s, number) || spoils(s, 0);
}

void rot_led(struct sim_host *h, unsigned number)
{
    h->rotten[number].led_us = h->sim->now_us;
}

void rot_replaced(struct sim_host *h, unsigned number)
{
    struct rotten *r = &h->rotten[number];
    if (r->is_rotten) {
        sim_trace(h->sim, h, "has new rows in group #", check_group_id(number), 0);
        r->led_us = leads(h, check_group(h, number)) ? h->sim->now_us : r->led_us;
        r->is_rotten = false;
    }
}

/* --- I-17: states, and what is done on them ------------------------------------------------------ */

static uint64_t own_state(const struct group *g, uint64_t index)
{
    const struct state_at *s = &g->compare.states[index % STATES_KEPT];
    return s->index == index ? s->state | 1 : 0;
}

static void acts_on(struct sim_host *h, unsigned number, uint64_t index)
{
    sim_fail(h->sim, "I-17",
             "%s acts on the bank for group %" PRIu64 ", and its rows at index %" PRIu64
             " are not the majority's",
             h->name, check_group_id(number), index);
}

void rot_states_look(struct sim_host *h, unsigned number, const struct group *g, uint64_t from)
{
    struct truth *t = &h->sim->checker->truth[number];
    from = g->applied >= from + STATES_KEPT ? g->applied - STATES_KEPT + 1 : from;
    for (uint64_t i = from; i <= g->applied; i++) {
        uint64_t state = own_state(g, i);
        if (state == 0) {
            continue;
        }
        t->states = truth_grow(t->states, &t->states_cap, i, sizeof t->states[0]);
        struct truth_state *known = &t->states[i];
        if (known->state != 0 && known->state != state) {
            sim_fail(h->sim, "I-3",
                     "%s has other rows than others at applied index %" PRIu64 " of group %" PRIu64, h->name,
                     i, check_group_id(number));
        }
        known->state = state;
        if (known->acted != 0 && known->acted != state) {
            acts_on(&h->sim->hosts[known->actor], number, i);
        }
    }
}

/* The claim's index stands in what an attempt's files are called: "sim-ABA-INDEX.part". */
static uint64_t attempt_in_name(const char *name)
{
    const char *dash = strrchr(name, '-');
    char *end = NULL;
    uint64_t attempt = dash == NULL ? 0 : strtoull(dash + 1, &end, 10);
    return end != NULL && *end == '.' && strncmp(name, "sim-", 4) == 0 ? attempt : 0;
}

void rot_act(struct sim_host *h, unsigned number, const struct group *g, const struct bank_request *r)
{
    uint64_t index = attempt_in_name(r->name);
    uint64_t state = index == 0 ? 0 : own_state(g, index);
    struct truth *t = &h->sim->checker->truth[number];

    if (!host_is_rotten(h, number) || state == 0 ||
        (r->op != BANK_CREATE && r->op != BANK_RENAME && r->op != BANK_REMOVE)) {
        return;
    }
    t->states = truth_grow(t->states, &t->states_cap, index, sizeof t->states[0]);
    if (t->states[index].state != 0 && t->states[index].state != state) {
        acts_on(h, number, index);
    }
    t->states[index].acted = state; /* Nobody else may have come here yet. */
    t->states[index].actor = (uint8_t)h->index;
}

/* --- After the faults ----------------------------------------------------------------------------- */

static bool count_rows(struct sim_host *h, unsigned number, const struct group *g)
{
    struct kv *kv = host_kv(h, check_group_id(number));
    const struct truth *t = &h->sim->checker->truth[number];
    struct kv_txn *txn;
    struct rows rows;
    struct applied_row row;
    uint64_t set = 0;

    if (kv_begin(kv, false, &txn) != SG_OK) {
        return false;
    }
    rows_init(&rows, kv, txn, g->o.id);
    bool is_sound =
        applied_row_get(&rows, &row) == SG_OK && rows_set_of(&rows, &set) == SG_OK && set == row.set;
    if (is_sound && row.index < t->states_cap && t->states[row.index].state != 0) {
        is_sound = t->states[row.index].state == (compare_state(&row.digest, row.set) | 1);
    }
    rows_release(&rows);
    kv_abort(kv, txn);
    return is_sound;
}

/* Counts them only where something was applied, or replaced, since the last time. */
static bool rows_are_sound(struct sim_host *h, unsigned number, const struct group *g)
{
    struct rotten *r = &h->rotten[number];
    if (r->wrong_at.life == h->life && r->wrong_at.applied == g->applied &&
        r->wrong_at.rebuilds == g->rebuild.count) {
        return false;
    }
    if (count_rows(h, number, g)) {
        return true;
    }
    r->wrong_at.life = h->life;
    r->wrong_at.applied = g->applied;
    r->wrong_at.rebuilds = g->rebuild.count;
    return false;
}

bool rot_is_found(struct sim *s, char *why, size_t why_size)
{
    for (unsigned i = 0; i < s->plan.nodes; i++) {
        struct sim_host *h = &s->hosts[i];
        for (unsigned number = 0; number < SIM_GROUPS_MAX; number = check_next(s, number)) {
            struct group *g = host_is_rotten(h, number) ? check_group(h, number) : NULL;
            if (!host_is_rotten(h, number) || !check_holds(s, h, number)) {
                continue;
            }
            if (g == NULL || g->rebuild.is_on || g->installing != NULL || !rows_are_sound(h, number, g)) {
                (void)snprintf(why, why_size, "rows of group %" PRIu64 " on %s are rotten, %s",
                               check_group_id(number), h->name,
                               g != NULL && g->rebuild.is_on ? "and they are not replaced"
                                                             : "and nobody finds it");
                return false;
            }
            rot_replaced(h, number); /* They were written anew, or replaced in an earlier life. */
        }
    }
    for (unsigned number = 0; number < SIM_GROUPS_MAX; number = check_next(s, number)) {
        if (rot_spoils(s, number)) {
            (void)snprintf(why, why_size, "what a rotten leader said may still be heard");
            return false;
        }
    }
    return true;
}
