/* A disk that stays low on space beyond the storm (L-7). Scenario: low_space. */
#ifndef TESTS_SIM_LOW_H
#define TESTS_SIM_LOW_H

#include "tests/sim/sim.h"

/* Make one machine low on space at some moment of the storm, if the plan wants that. */
void low_start(struct sim *s);
/* Return true if no other fault may give this machine room. */
bool low_stays(const struct sim_host *h);
/* Return true if every shard has a leader on another machine. Otherwise why names a shard that has none. */
bool low_leads_no_shard(struct sim *s, char *why, size_t why_size);
/* Submit a new payment to every shard. The run fails unless each gets an outcome. */
void low_pay(struct sim *s);
/* Give the machine room again. */
void low_end(struct sim *s);

#endif
