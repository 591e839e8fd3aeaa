#include "tests/sim/low.h"

#include "proto/base/mem.h"
#include "shard/engine/engine.h"
#include "tests/sim/operations.h"

#define TRIES 100u

static void fill(void *arg)
{
    struct sim_host *h = arg;
    h->stays_low = true;
    host_set_disk_full(h, true);
}

void low_start(struct sim *s)
{
    if (s->plan.stays_low) {
        (void)sim_at(s, NULL, sim_below(s, 1000 * s->plan.storm_ms), fill, faults_victim(s));
    }
}

bool low_stays(const struct sim_host *h)
{
    return h->stays_low;
}

bool low_leads_no_shard(struct sim *s, char *why, size_t why_size)
{
    struct sim_host *h = faults_victim(s);
    for (unsigned shard = 0; shard < s->plan.shards; shard++) {
        const struct group *leader = operations_leader(s, shard + 1);
        if (s->people.known[shard] && (leader == NULL || leader == check_group(h, shard + 1))) {
            (void)snprintf(why, why_size, "%s is low on space, and no other node leads shard %u", h->name,
                           shard);
            return false;
        }
    }
    return true;
}

static void paid(struct client_call *c, const struct reply *r)
{
    struct people_item *item = c->impl;
    if (r == NULL || r->err != SG_OK) {
        sim_fail(c->sim, "L-7", "shard %u takes no payment while one node is low on space",
                 item->promise->shard);
    }
    people_heard(c->sim, item, &r->results[0]);
    mem_free(item);
}

void low_pay(struct sim *s)
{
    for (unsigned shard = 0; shard < s->plan.shards; shard++) {
        if (!s->people.known[shard]) {
            continue;
        }
        struct people_item *item = mem_zalloc(1, sizeof *item);
        item->promise = people_new(s, shard);
        struct transfer t = people_transfer(s, item);
        struct request r = {.kind = REQUEST_SUBMIT,
                            .routing_number = sim_shard_aba(shard),
                            .transfers = &t,
                            .transfers_count = 1};
        (void)client_send(s, &r, TRIES, false, paid, item);
    }
}

void low_end(struct sim *s)
{
    struct sim_host *h = faults_victim(s);
    h->stays_low = false;
    host_set_disk_full(h, false);
}
