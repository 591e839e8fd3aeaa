/* Carrying requests to banks out. The agent (bank_agent.h) says when, a carrier how:
 * workers and real servers here, simulated ones in tests/sim.
 *
 * Everything on the agent's loop, except what a worker does with one errand. */
#ifndef SUPERVISOR_BANKS_AGENT_CARRIER_H
#define SUPERVISOR_BANKS_AGENT_CARRIER_H

#include "proto/base/loop.h"
#include "shard/ports/bank.h"
#include "supervisor/banks/common/allowed.h"
#include "supervisor/banks/agent/bank_node.h"

/* One request at work. Its owner sets the first two. */
struct bank_errand {
    struct bank_request *request;
    void (*done)(struct bank_errand *x); /* On the agent's loop, never before carry() returns. */
    /* A connection with an open file. The carrier sets it after a READ, and takes it back with a CLOSE or drop(). */
    void *held;
    struct work work; /* From here on the carrier's. */
    struct carrier *carrier;
    const struct bank_kind *kind;
    struct bytes login;
    void *session;
};

/* What requests share. */
struct bank_way {
    struct bytes place;   /* Of one place: probe, failures, order. */
    struct bytes server;  /* Of one server: connections, rate. */
    unsigned connections; /* Requests to that server at once. */
};

struct bank_carrier {
    /* Appends to way's keys. */
    void (*describe)(void *impl, const struct endpoint_settings *e, struct bank_way *way);
    void (*carry)(void *impl, struct bank_errand *x);
    /* End a held connection without closing its file. */
    void (*drop)(void *impl, void *held);
    /* No loop runs any more. Errands may be under way: a bank that hangs while the process ends. */
    void (*free)(void *impl);
};

extern const struct bank_carrier carrier_real;

/* For carrier_real. loop is borrowed; node for good: a worker that hangs reads it while the
 * process ends. */
struct carrier *carrier_new(struct loop *loop, const struct bank_node *node);
/* Where directories may lie; borrowed for the carrier's life. Before any loop runs. Else anywhere. */
void carrier_confine(struct carrier *c, const struct allowed *allowed);

#endif
