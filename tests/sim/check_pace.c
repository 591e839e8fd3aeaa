/* No turn of a loop depends on how much data there is (L-3).
 *
 * Time stands still while code runs here, so operations on the store are counted:
 * each record that is looked at, put or deleted is one. */
#include <inttypes.h>

#include "supervisor/node/node_impl.h"
#include "supervisor/node/lane/pace.h"
#include "tests/sim/check.h"

/* The catalog is opened as its node starts, before anything else can wait: it reads its
 * log, what is kept of it, thrice. */
#define OPENING_READS 3
#define TURN_OPS_MAX 500
/* Entries that were evicted are read for whoever is behind; a majority is not. */
#define SENDING_READS (2ull * APPEND_ENTRIES_MAX)
/* Of each payment of a batch: is it there already, under another key? */
#define KNOWN_READS (2ull * SUBMIT_BATCH_TRANSFERS_MAX)

void pace_look(struct sim_host *h)
{
    if (h->life == h->has_long_log) {
        return; /* Its log is as long as none becomes: it is trimmed as it is applied. */
    }
    for (unsigned k = 0; k < h->lanes_count; k++) {
        uint64_t most = TURN_OPS_MAX + (k == 0 ? OPENING_READS * h->sim->plan.trailing : 0);
        most += SENDING_READS * ((h->sim->plan.nodes - 1) / 2 - 1); /* The first one's fit in that. */
        most += h->sim->plan.keys ? KNOWN_READS : 0;
        uint64_t max = histogram_max(&pace_meter(&h->node->lanes[k], PACE_TURN)->cpu);
        if (max > most) {
            sim_fail(h->sim, "L-3",
                     "a loop turn of %s asked %" PRIu64 " things of the store; %" PRIu64 " are allowed",
                     h->name, max, most);
        }
    }
}
