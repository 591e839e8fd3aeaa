/* People give shards lanes of their own and take them back, on any node at any time, also on two at once, which costs the shard
 * no more than a pause. They start nodes with more lanes. Whatever dies meanwhile, a replica lies whole in one lane, and runs in no other (I-41). */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "proto/base/mem.h"
#include "storage/log.h"
#include "supervisor/node/cluster/identity.h"
#include "supervisor/node/node_impl.h"
#include "tests/sim/lanes.h"

#define TRIES 2u

static void answered(struct client_call *c, const struct reply *r)
{
    c->sim->stats.relocations += r != NULL && r->err == SG_OK;
}

/* Of whichever node is asked. */
static void relocate_one(void *arg)
{
    struct sim *s = arg;
    struct request r = {.kind = sim_below(s, 3) > 0 ? REQUEST_SHARDS_PROMOTE : REQUEST_SHARDS_DEMOTE,
                        .routing_number = sim_shard_aba(people_shard(s))};
    if (!s->people.resting) {
        (void)sim_at(s, NULL, sim_gap_us(s, s->plan.relocate_every_ms), relocate_one, s);
        (void)client_send(s, &r, TRIES, false, answered, NULL);
    }
}

void lanes_begin(struct sim *s)
{
    if (s->plan.relocate_every_ms > 0) {
        (void)sim_at(s, NULL, 1000000 + sim_gap_us(s, s->plan.relocate_every_ms), relocate_one, s);
    }
}

/* Where the node would not refuse it, and removes what is left over: not while replicas are moved by hand. One lane stays for a shard alone. */
void lanes_raise(struct sim_host *h)
{
    struct kv *kv = &h->lanes[0].kv;
    struct kv_txn *txn;
    struct own_lanes own;
    struct span owner;
    if (h->lanes_count - h->shared_lanes < 2 || h->rotted != 0 || h->sim->plan.full_every_ms != 0 ||
        h->sim->plan.move_every_ms != 0 || kv_begin(kv, false, &txn) != SG_OK) {
        return;
    }
    bool may = own_lanes_get(kv, txn, &own) == SG_OK && meta_get(kv, txn, META_OWNER, &owner) == SG_OK &&
               memchr(owner.p, '(', owner.n) != NULL;
    kv_abort(kv, txn);
    for (unsigned i = 0; may && i < h->lanes_count; i++) {
        may = own.group[i] == 0;
    }
    if (may && sim_below(h->sim, 2) == 0) {
        sim_trace(h->sim, h, "has # lanes now", ++h->shared_lanes, 0);
    }
}

uint32_t lanes_stored(struct sim_host *h)
{
    uint32_t stored = 0;
    for (unsigned i = 0; i < h->sim->plan.shards; i++) {
        uint64_t group = sim_shard_aba(i).n;
        struct kv *kv = &h->lanes[own_lanes_spread(group, h->shared_lanes)].kv;
        struct log_hard_state hard_state;
        struct kv_txn *txn;
        if (kv_begin(kv, false, &txn) == SG_OK) {
            stored |= log_hard_state_get(kv, txn, group, &hard_state) == SG_OK ? 1u << i : 0;
            kv_abort(kv, txn);
        }
    }
    return stored;
}

void lanes_look(struct sim_host *h, const struct lane_slot *slot, bool is_home)
{
    if (!is_home) {
        sim_fail(h->sim, "I-41", "%s runs group %" PRIu64 " in lane %u, and it lies in lane %u", h->name,
                 slot->group, slot->lane->number, node_lane_of(h->node, slot->group)->number);
    }
}

static bool is_clean(struct sim_host *h, unsigned lane, char *why, size_t why_size)
{
    struct kv *kv = &h->lanes[lane].kv;
    struct bytes groups = BYTES_NONE;
    struct kv_txn *txn;
    bool is_clean = true;
    if (kv_begin(kv, false, &txn) != SG_OK) {
        return true; /* Its disk has failed: it ends. */
    }
    if (log_groups(kv, txn, &groups) == SG_OK) {
        for (size_t i = 0; is_clean && i < groups.n; i += sizeof(uint64_t)) {
            uint64_t group;
            memcpy(&group, groups.p + i, sizeof group);
            is_clean = node_lane_of(h->node, group)->number == lane;
            (void)snprintf(why, why_size, "lane %u of %s has something left of group %" PRIu64, lane, h->name,
                           group);
        }
    }
    kv_abort(kv, txn);
    bytes_release(&groups);
    return is_clean;
}

bool lanes_are_clean(struct sim *s, char *why, size_t why_size)
{
    for (unsigned i = 0; s->plan.own_lanes > 0 && i < s->plan.nodes; i++) {
        struct sim_host *h = &s->hosts[i];
        for (unsigned k = 0; h->up && h->node != NULL && k < h->lanes_count; k++) {
            if (!is_clean(h, k, why, why_size)) {
                return false;
            }
        }
    }
    return true;
}
