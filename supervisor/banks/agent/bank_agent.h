/* The bank seam of a whole node: requests of all lanes to many endpoints on the
 * WORKER_BANK of one loop.
 *
 * Which request goes next, how many go at once and what an endpoint on trial is stands in
 * turns.h; how they are carried out in carrier.h. A probe that passed a moment ago answers for
 * the next ones, of other lanes too. What came of requests is kept a place, to be shown.
 *
 * Threads: the agent lives on one loop. A lane reaches it over a desk, whose
 * requests are posted to the agent's loop and whose answers are posted back to
 * the lane's; a lane on the agent's own loop needs no posting. */
#ifndef SUPERVISOR_BANKS_AGENT_BANK_AGENT_H
#define SUPERVISOR_BANKS_AGENT_BANK_AGENT_H

#include "supervisor/banks/agent/carrier.h"

struct bank_agent;

/* loop is borrowed and must outlive the agent; it must run for as long as any
 * lane waits for an answer. carrier is borrowed; impl is its own, which the agent frees. */
struct bank_agent *bank_agent_new(struct loop *loop, const struct bank_carrier *carrier, void *impl);
/* The seam of one more lane, at most LANES_MAX. Before any loop runs; loop is the
 * lane's, borrowed like the agent's. The seam belongs to the agent. */
struct bank *bank_agent_desk(struct bank_agent *a, struct loop *loop);
/* Requests that wait or are at work. On the agent's loop. */
size_t bank_agent_pending(const struct bank_agent *a);
/* When no loop runs any more. Also with requests under way (a bank that hangs
 * while the process ends): their done() is never called then and what they point
 * to must stay for ever. */
void bank_agent_free(struct bank_agent *a);

#endif
