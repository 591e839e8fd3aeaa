/* The product's own bank agent before the simulated banks (key `agents`): limits of a server, what
 * goes first, endpoints on trial, and what each node knows of them. */
#include <string.h>

#include "tests/sim/bank.h"

#define REQUESTS_AT_ONCE 2 /* Of a node and bank: few, so that many wait. */

static void describe(void *impl, const struct endpoint_settings *e, struct bank_way *way)
{
    (void)impl;
    bytes_append_span(&way->place, e->drop_dir);
    bytes_append_span(&way->server, e->drop_dir);
    way->connections = REQUESTS_AT_ONCE;
}

static void carry(void *impl, struct bank_errand *x)
{
    struct sim_lane *l = impl;
    struct sim_host *h = l->host;
    unsigned bank = bank_index(x->request);
    bool is_for_server = !bank_is_of_node(x->request->op);
    h->asked[bank] += is_for_server && x->held == NULL;
    if (h->asked[bank] > REQUESTS_AT_ONCE) {
        sim_fail(h->sim, "I-10", "%s has %u requests at bank %u at once, which takes %d", h->name,
                 h->asked[bank], bank, REQUESTS_AT_ONCE);
    }
    bank_travel(l, x->request, x);
}

/* A held connection is the count of requests that it is part of. */
static void drop(void *impl, void *held)
{
    (void)impl;
    --*(unsigned *)held;
}

static void nothing(void *impl)
{
    (void)impl;
}

static const struct bank_carrier carrier_sim = {
    .describe = describe, .carry = carry, .drop = drop, .free = nothing};

static void desk_withdraw(void *impl, struct bank_request *r)
{
    bank_withdraw(((struct sim_lane *)impl)->desk, r);
}

static void desk_cancel(void *impl)
{
    bank_cancel(((struct sim_lane *)impl)->desk);
}

static bool desk_report(void *impl, const struct endpoint_settings *e, struct bank_report *out)
{
    return bank_report(((struct sim_lane *)impl)->desk, e, out);
}

static void desk_abandon(void *impl, uint64_t ticket)
{
    bank_abandon(((struct sim_lane *)impl)->desk, ticket);
}

const struct bank_ops bank_desk_ops = {.request = bank_take_request,
                                       .withdraw = desk_withdraw,
                                       .cancel = desk_cancel,
                                       .report = desk_report,
                                       .abandon = desk_abandon};

void bank_host_begins(struct sim_host *h)
{
    if (!h->sim->plan.agents) {
        return;
    }
    memset(h->asked, 0, sizeof h->asked);
    h->agent = bank_agent_new(&h->lanes[0].loop, &carrier_sim, &h->lanes[0]);
    for (unsigned i = 0; i < h->lanes_count; i++) {
        h->lanes[i].desk = bank_agent_desk(h->agent, &h->lanes[i].loop);
    }
}

void bank_host_ended(struct sim_host *h)
{
    if (h->agent != NULL) {
        sim_buried(h->agent);
        h->agent = NULL;
    }
}
