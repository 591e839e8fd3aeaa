/* Shards that get a lane of their own, and give it back (lanes.c). */
#ifndef TESTS_SIM_LANES_H
#define TESTS_SIM_LANES_H

#include "tests/sim/sim.h"

struct lane_slot;

void lanes_begin(struct sim *s);
/* A process begins: perhaps with one more shared lane. */
void lanes_raise(struct sim_host *h);
/* The shards of which the shared lane that they belong in has a replica, a bit each. */
uint32_t lanes_stored(struct sim_host *h);
/* I-41: a replica runs here: is this its lane? */
void lanes_look(struct sim_host *h, const struct lane_slot *slot, bool is_home);
/* I-41: has each store what its lane has, and nothing of others? */
bool lanes_are_clean(struct sim *s, char *why, size_t why_size);

#endif
