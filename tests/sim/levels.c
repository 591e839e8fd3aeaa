/* Programs of two levels in one cluster. Some nodes begin with an earlier program (one that
 * speaks level 1 only, or in a quarter of the seeds level 2) and change it as people upgrade and go back, until the level is
 * raised. One that goes back after that stops its groups and harms nobody. */
#include <inttypes.h>
#include <stdio.h>

#include "supervisor/node/node_impl.h"
#include "tests/sim/check.h"

#define BACK_TOO_LATE 10 /* One change in so many goes back though the level is raised. */

uint32_t levels_earlier(const struct sim *s)
{
    return s->plan.earlier != 0 && s->plan.seed % 4 == 3 ? 2 : 1;
}

bool levels_are_raised(const struct sim *s)
{
    bool raised = false;
    for (unsigned i = 0; i < s->plan.nodes; i++) {
        const struct sim_host *h = &s->hosts[i];
        raised = raised || (h->up && h->node != NULL && h->node->model->level.level > levels_earlier(s));
    }
    return raised;
}

/* The nodes are registered at the level that all speak then, without anybody's word. */
static bool is_founded(const struct sim *s)
{
    bool founded = false;
    for (unsigned i = 0; i < s->plan.nodes; i++) {
        const struct sim_host *h = &s->hosts[i];
        founded = founded || (h->up && h->node != NULL && h->node->model->nodes_count > 0);
    }
    return founded;
}

static void change_one(void *arg)
{
    struct sim *s = arg;
    if (s->calm) {
        return;
    }
    (void)sim_at(s, NULL, sim_gap_us(s, s->plan.program_every_ms), change_one, s);
    struct sim_host *h = &s->hosts[sim_below(s, s->plan.nodes)];
    bool back = sim_below(s, 3) == 0 && is_founded(s); /* Else nobody knows whether it is too late. */
    if (back && levels_are_raised(s) && sim_below(s, BACK_TOO_LATE) != 0) {
        back = false;
    }
    s->went_back_late = s->went_back_late || (back && levels_are_raised(s));
    uint32_t level_max = back ? levels_earlier(s) : 0;
    if (h->level_max != level_max && !h->lost) {
        sim_trace(s, h, back ? "goes back to the program before" : "gets the new program", 0, 0);
        h->level_max = level_max;
        host_kill(h);
    }
}

static void finalized(struct client_call *c, const struct reply *r)
{
    (void)r; /* Refused, or done: the catalogs tell. */
    c->sim->finalize_open = false;
}

static void finalize(struct sim *s, unsigned tries)
{
    struct request r = {.kind = REQUEST_UPGRADE_FINALIZE};
    s->finalize_open = true;
    s->finalize_asked = true;
    (void)client_send(s, &r, tries, false, finalized, NULL);
}

static void finalize_some(void *arg)
{
    struct sim *s = arg;
    if (s->calm) {
        return;
    }
    (void)sim_at(s, NULL, sim_gap_us(s, s->plan.finalize_every_ms), finalize_some, s);
    if (!s->finalize_open) {
        finalize(s, 2);
    }
}

void levels_start(struct sim *s)
{
    for (unsigned i = 0; i < s->plan.nodes; i++) {
        s->hosts[i].level_max = (s->plan.earlier >> i & 1) != 0 ? levels_earlier(s) : 0;
    }
    if (s->plan.earlier != 0) {
        (void)sim_at(s, NULL, 3000000 + sim_gap_us(s, s->plan.program_every_ms), change_one, s);
        (void)sim_at(s, NULL, 3000000 + sim_gap_us(s, s->plan.finalize_every_ms), finalize_some, s);
    }
}

void levels_heal(struct sim *s)
{
    for (unsigned i = 0; i < s->plan.nodes; i++) {
        struct sim_host *h = &s->hosts[i];
        if (h->level_max != 0) {
            h->level_max = 0;
            host_kill(h); /* It starts again with what all run. */
        }
    }
}

static bool shard_is_raised(struct sim *s, unsigned number, char *why, size_t why_size)
{
    for (unsigned i = 0; i < s->plan.nodes; i++) {
        struct sim_host *h = &s->hosts[i];
        uint64_t group = check_group_id(number);
        struct lane_slot *slot = h->up ? lane_slot(node_lane_of(h->node, group), group) : NULL;
        uint32_t level = slot != NULL && slot->shard != NULL ? shard_level(slot->shard) : 0;
        if (level == LEVEL_MAX) {
            return true;
        }
        if (level != 0) {
            (void)snprintf(why, why_size, "shard %" PRIu64 " stands at level %u", group, level);
            return false;
        }
    }
    (void)snprintf(why, why_size, "shard %" PRIu64 " has no leader", check_group_id(number));
    return false;
}

/* Also of a cluster that began at level 1 as a founder was not heard in time, and with a node whose disk is lost for good:
 * its program says what it speaks. Keys, holds and lesser banks of the run need the level. */
bool levels_raised_all(struct sim *s, char *why, size_t why_size)
{
    for (unsigned i = 0; i < s->plan.nodes; i++) {
        struct sim_host *h = &s->hosts[i];
        if (h->lost || check_is_excused(h, 0)) {
            continue;
        }
        uint32_t level = h->up && h->node != NULL ? h->node->model->level.level : 0;
        if (level != LEVEL_MAX) {
            if (!s->finalize_open) {
                finalize(s, 2);
            }
            (void)snprintf(why, why_size, "the catalog of %s stands at level %u", h->name, level);
            return false;
        }
    }
    for (unsigned number = 1; number <= s->plan.shards; number++) {
        if (!shard_is_raised(s, number, why, why_size)) {
            return false;
        }
    }
    return true;
}
