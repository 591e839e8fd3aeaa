/* A group that sleeps does nothing later than it would have done awake (L-6). */
#include <inttypes.h>

#include "supervisor/node/node_impl.h"
#include "tests/sim/check.h"

/* Behind an election timeout: a beat may have been long on its way, or come once more. */
#define LATE_MS 6000

/* NULL: it is not there, or does not run. */
static const struct group *at_work(struct sim *s, uint64_t node, unsigned number)
{
    struct sim_host *h = node >= 1 && node <= s->plan.nodes ? &s->hosts[node - 1] : NULL;
    const struct group *g = h == NULL || h->paused ? NULL : check_group(h, number);
    return g == NULL || g->stopped || host_lane_of(h, g->o.id)->stalled ? NULL : g;
}

/* A stall outlasts the storm. A node that starts into one knows no level and sends no beats, and would store no entry. */
static bool is_disk_stalled(const struct sim *s, uint64_t node)
{
    const struct sim_host *h = &s->hosts[node - 1];
    for (unsigned k = 0; k < h->lanes_count; k++) {
        if (h->lanes[k].stalled_until_us > s->now_us) {
            return true;
        }
    }
    return false;
}

/* No election needs a replica that its group has removed, and no leader writes to it any more. */
static bool is_removed(struct sim *s, const struct group *g, unsigned number)
{
    const struct group *led_by = g->raft.state == RAFT_FOLLOWER ? at_work(s, g->sleep.leader, number) : NULL;
    if (led_by == NULL || led_by->last_index <= g->last_index ||
        led_by->raft.configuration_uncommitted_index != 0) {
        return false;
    }
    for (unsigned i = 0; i < led_by->raft.configuration.n; i++) {
        if (led_by->raft.configuration.servers[i].id == g->o.node) {
            return false;
        }
    }
    return true;
}

/* Why it should wake; NULL: it need not. */
static const char *reason(struct sim *s, const struct group *g, unsigned number)
{
    const struct raft_configuration *conf = &g->raft.configuration;
    unsigned voters = 0;
    unsigned there = 0;
    bool is_led = false;
    for (uint64_t node = 1; node <= s->plan.nodes; node++) {
        const struct group *other = at_work(s, node, number);
        is_led = is_led || (other != NULL && other->raft.state == RAFT_LEADER);
    }
    for (unsigned i = 0; i < conf->n && g->raft.state == RAFT_LEADER; i++) {
        const struct group *other = at_work(s, conf->servers[i].id, number);
        voters += conf->servers[i].role == RAFT_VOTER;
        there += conf->servers[i].role == RAFT_VOTER && other != NULL;
        if (s->calm && other != NULL && other->last_index < g->last_index &&
            !is_disk_stalled(s, other->o.node)) {
            return "a replica lacks entries";
        }
    }
    return !is_led ? "nobody leads" : voters > 0 && there <= voters / 2 ? "its majority is gone" : NULL;
}

void check_sleep(struct sim *s)
{
    for (unsigned i = 0; i < s->plan.nodes && !s->burnt; i++) {
        for (unsigned number = 1; number <= s->plan.shards; number++) {
            const struct group *g = at_work(s, i + 1, number);
            struct replica *r = &s->checker->replicas[i][number];
            const char *why =
                g != NULL && group_is_asleep(g) && !is_removed(s, g, number) ? reason(s, g, number) : NULL;
            r->overslept_us = why == NULL ? 0 : r->overslept_us != 0 ? r->overslept_us : s->now_us;
            if (why != NULL && s->now_us - r->overslept_us > 1000 * (s->plan.election_ms + LATE_MS)) {
                sim_fail(s, "L-6", "group %" PRIu64 " sleeps on at %s, though %s", g->o.id, s->hosts[i].name,
                         why);
            }
        }
    }
}
