/* The journal of a lane: its disk with its faults, and what a crash would leave of store and
 * journal together. */
#ifndef TESTS_SIM_DURABLE_H
#define TESTS_SIM_DURABLE_H

#include "storage/memory/mem_disk.h"
#include "tests/sim/sim.h"

#define JOURNAL_SEGMENT_SMALL (1u << 20) /* So that each is used again. */

void durable_init(struct sim_lane *l);
/* A new process has the journal's disk. */
void durable_renew(struct sim_lane *l);
/* What the node is given; NULL: in this run there is no journal. */
struct disk *durable_seam(struct sim_lane *l);
/* A write by the journal's thread, which then calls done(). */
void durable_start(struct sim_lane *l, struct work *w);
/* The process is gone, and perhaps its power. */
void durable_crash(struct sim_lane *l, bool power);
void durable_wipe(struct sim_lane *l);
/* Of a host that is down: cut, zero or damage the journal, if it marks its end. */
void durable_rot(struct sim_lane *l);
/* Return whether a log of this lane is unverified, or will be when its host starts. */
bool durable_is_unverified(struct sim_lane *l);
/* What the next process would find after a crash now. Nothing of it is to be ended. */
struct kv_txn *durable_view(struct sim_lane *l, struct kv **kv);

#endif
