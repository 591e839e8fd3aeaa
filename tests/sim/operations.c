/* Replicas as people have them moved: by requests, which any node takes, at any moment, and by changing their
 * minds. And a node whose disk was lost is taken in anew.
 *
 * In the end every operation has ended, each group has the voters that the catalog says, and a node that has left
 * a group has nothing of it on its disk. */
#include <inttypes.h>
#include <string.h>

#include "proto/base/mem.h"
#include "supervisor/node/node_impl.h"
#include "tests/sim/check.h"
#include "tests/sim/operations.h"

#define REPLACE_US 2000000

const struct catalog_model *operations_newest(struct sim *s)
{
    const struct catalog_model *best = NULL;
    for (unsigned i = 0; i < s->plan.nodes; i++) {
        const struct sim_host *h = &s->hosts[i];
        if (h->up && (best == NULL || h->node->model->version > best->version)) {
            best = h->node->model;
        }
    }
    return best;
}

static void answered(struct client_call *c, const struct reply *r)
{
    c->sim->stats.changes += r != NULL && r->err == SG_OK;
}

void operations_ask(struct sim *s, enum request_kind kind, unsigned shard, struct request_arg *args,
                    size_t count)
{
    struct request r = {.kind = kind, .args = args, .args_count = count};
    if (shard < SIM_SHARDS_MAX) {
        r.routing_number = sim_shard_aba(shard);
    }
    (void)client_send(s, &r, 10, false, answered, NULL);
}

static void cancel_one(struct sim *s)
{
    const struct catalog_model *m = operations_newest(s);
    if (m == NULL || m->operations_count == 0) {
        return;
    }
    struct request_arg name = {span_str("operation"), m->operations[sim_below(s, m->operations_count)].name};
    operations_ask(s, REQUEST_OP_CANCEL, SIM_SHARDS_MAX, &name, 1);
}

/* Often one that can't be. */
static void operate_one(void *arg)
{
    struct sim *s = arg;
    struct request_arg args[3];
    size_t count = 0;
    unsigned shard = (unsigned)sim_below(s, s->plan.shards);
    const struct sim_host *from = &s->hosts[sim_below(s, s->plan.nodes)];
    const struct sim_host *to = &s->hosts[sim_below(s, s->plan.nodes)];
    uint64_t what = sim_below(s, 10);

    if (s->people.resting) {
        return;
    }
    (void)sim_at(s, NULL, sim_gap_us(s, s->plan.operate_every_ms), operate_one, s);
    if (what == 0) {
        cancel_one(s);
        return;
    }
    if (what != 1) {
        args[count++] = (struct request_arg){span_str("from"), span_str(from->name)};
    }
    if (what != 2) {
        args[count++] = (struct request_arg){span_str("to"), span_str(to->name)};
    }
    /* Two voters of which one loses its disk cannot go on. */
    if (what == 2 && !s->plan.mixes_disks && sim_below(s, 2) == 0) {
        args[count++] = (struct request_arg){span_str("force"), span_str("true")};
    }
    operations_ask(s,
                   what == 1   ? REQUEST_REPLICA_ADD
                   : what == 2 ? REQUEST_REPLICA_REMOVE
                               : REQUEST_REPLICA_MOVE,
                   shard, args, count);
}

/* --- A node without its disk --------------------------------------------------------------- */

static bool is_taken_in(const struct sim_host *h)
{
    return h->up && node_state(h->node) == NODE_RUNNING && h->node->catalog != NULL &&
           h->node->model->version != 0 && !h->node->awaits_catalog;
}

bool operations_replace(struct sim *s, const struct sim_host *h)
{
    const struct catalog_model *m = operations_newest(s);
    bool is_asked = false;
    for (size_t i = 0; m != NULL && i < m->operations_count; i++) {
        const struct operation_settings *o = &m->operations[i];
        is_asked = is_asked ||
                   (o->kind == OPERATION_REPLACE && o->state == OPERATION_RUNNING && span_is(o->to, h->name));
    }
    return is_asked;
}

/* Somebody said it once more, late, and meant what has been done: the node still has its disk. */
static void call_off(struct sim *s)
{
    const struct catalog_model *m = operations_newest(s);
    for (size_t i = 0; m != NULL && i < m->operations_count; i++) {
        const struct operation_settings *o = &m->operations[i];
        for (unsigned k = 0; k < s->plan.nodes; k++) {
            if (o->kind == OPERATION_REPLACE && o->state == OPERATION_RUNNING && !s->hosts[k].lost &&
                span_is(o->to, s->hosts[k].name)) {
                struct request_arg name = {span_str("operation"), o->name};
                operations_ask(s, REQUEST_OP_CANCEL, SIM_SHARDS_MAX, &name, 1);
            }
        }
    }
}

/* Until it has happened, also in the calm. */
static void replace_one(void *arg)
{
    struct sim *s = arg;
    call_off(s);
    for (unsigned i = 0; i < s->plan.nodes - s->plan.joiners; i++) {
        struct sim_host *h = &s->hosts[i];
        if (h->lost && is_taken_in(h)) {
            sim_trace(s, h, "is one of the nodes again", 0, 0);
            h->lost = false;
        } else if (h->lost && h->up && node_state(h->node) == NODE_REFUSED && h->node->formed) {
            /* It came back, and somebody gave its new directory up, too: that must not vote either. */
            faults_wipe(h);
            host_start(h);
        } else if (h->lost) {
            struct request_arg name = {span_str("to"), span_str(h->name)};
            operations_ask(s, REQUEST_NODES_REPLACE, SIM_SHARDS_MAX, &name, 1);
        }
    }
    (void)sim_at(s, NULL, REPLACE_US, replace_one, s);
}

void operations_start(struct sim *s)
{
    if (s->plan.operate_every_ms > 0) {
        (void)sim_at(s, NULL, 3000000 + sim_gap_us(s, s->plan.operate_every_ms), operate_one, s);
    }
    if (s->plan.wipe && s->plan.replace) {
        (void)sim_at(s, NULL, REPLACE_US, replace_one, s);
    }
    nodes_start(s);
}

/* --- The end ------------------------------------------------------------------------------------ */

struct group *operations_leader(struct sim *s, unsigned number)
{
    struct group *best = NULL;
    for (unsigned i = 0; i < s->plan.nodes; i++) {
        struct group *g = check_group(&s->hosts[i], number);
        if (g != NULL && role_is_ready(g) &&
            (best == NULL || g->raft.current_term > best->raft.current_term)) {
            best = g;
        }
    }
    return best;
}

bool operations_is_placed(const struct group *g, const struct catalog_place *wanted)
{
    size_t nodes = wanted->voters_count + wanted->listeners_count;
    size_t found = 0;
    for (unsigned i = 0; i < g->raft.configuration.n; i++) {
        for (size_t k = 0; k < nodes; k++) {
            found += g->raft.configuration.servers[i].id == wanted->voters[k] &&
                     (g->raft.configuration.servers[i].role == RAFT_VOTER) == (k < wanted->voters_count);
        }
    }
    return found == nodes && g->raft.configuration.n == found && g->raft.configuration_uncommitted_index == 0;
}

static bool is_on_disk(struct sim_host *h, uint64_t group)
{
    struct kv *kv = host_kv(h, group);
    struct log_hard_state hard_state;
    struct kv_txn *txn;
    bool is_here = true;
    if (kv_begin(kv, false, &txn) == SG_OK) {
        is_here = log_hard_state_get(kv, txn, group, &hard_state) != SG_NOTFOUND;
        kv_abort(kv, txn);
    }
    return is_here;
}

static bool shard_ended(struct sim *s, const struct catalog_model *m, unsigned shard, char *why,
                        size_t why_size)
{
    const struct catalog_shard *known = catalog_model_shard(m, sim_shard_aba(shard));
    const struct group *g = operations_leader(s, shard + 1);
    struct catalog_place place;
    if (known == NULL) {
        return true;
    }
    catalog_place(m, known, 1, &place);
    if (g == NULL || !operations_is_placed(g, &place)) {
        (void)snprintf(why, why_size, "shard %u does not have the %zu voters that the catalog says", shard,
                       place.voters_count);
        return false;
    }
    for (unsigned i = 0; i < s->plan.nodes; i++) {
        catalog_place(m, known, i + 1, &place);
        if (!place.is_held && s->hosts[i].up && !s->hosts[i].lost && is_on_disk(&s->hosts[i], g->o.id)) {
            (void)snprintf(why, why_size, "%s still has something of shard %u", s->hosts[i].name, shard);
            return false;
        }
    }
    return true;
}

bool operations_ended(struct sim *s, char *why, size_t why_size)
{
    const struct catalog_model *m = operations_newest(s);
    bool is_replaced = s->plan.wipe && s->plan.replace;
    if (!is_replaced && s->plan.operate_every_ms == 0 && s->plan.joiners == 0) {
        return true;
    }
    for (unsigned i = 0; is_replaced && i < s->plan.nodes - s->plan.joiners; i++) {
        if (s->hosts[i].lost) {
            (void)snprintf(why, why_size, "%s is not taken in again", s->hosts[i].name);
            return false;
        }
    }
    for (size_t i = 0; m != NULL && i < m->operations_count; i++) {
        if (operation_is_open(&m->operations[i])) {
            char name[NAME_SIZE_MAX + 1];
            (void)snprintf(why, why_size, "operation %s (%s) has not ended",
                           span_cstr(m->operations[i].name, name, sizeof name),
                           operation_kind_name(m->operations[i].kind));
            return false;
        }
    }
    for (unsigned shard = 0; m != NULL && shard < s->plan.shards; shard++) {
        if (!shard_ended(s, m, shard, why, why_size)) {
            return false;
        }
    }
    return m != NULL && nodes_ended(s, why, why_size);
}
