/* After everything healed: every replica level, every group led. */
#include <inttypes.h>
#include <string.h>

#include "supervisor/node/node_impl.h"
#include "tests/sim/check.h"
#include "tests/sim/durable.h"

/* A replica that starts without either copy of its term and vote must not run again. */
static bool has_lost_vote(struct sim_host *h, unsigned number)
{
    uint64_t group = check_group_id(number);
    struct log_hard_state hard_state;
    struct kv *kv;
    if (check_group(h, number) != NULL) {
        return false;
    }
    struct kv_txn *txn = durable_view(host_lane_of(h, group), &kv);
    return log_hard_state_get(kv, txn, group, &hard_state) == SG_CORRUPT;
}

bool check_is_excused(struct sim_host *h, unsigned number)
{
    return h->lost || h == h->sim->away || (h->rotted > 0 && h->up && has_lost_vote(h, number));
}

/* Its rows stand in memory until the peer has told of the last piece. */
static bool sends_snapshot(struct sim *s, const struct group *g, unsigned number)
{
    for (size_t i = 0; i < g->peers_count; i++) {
        const struct peer *p = &g->peers[i];
        bool is_known = p->node > 0 && p->node <= s->plan.nodes;
        if (p->sender != NULL && is_known && !check_is_excused(&s->hosts[p->node - 1], number)) {
            return true;
        }
    }
    return false;
}

static bool replica_level(struct sim_host *h, unsigned number, char *why, size_t why_size)
{
    struct group *g = check_group(h, number);
    const struct truth *t = &h->sim->checker->truth[number];

    if (check_is_excused(h, number)) {
        return true;
    }
    if (g == NULL) {
        (void)snprintf(why, why_size, "%s has not opened group %" PRIu64, h->name, check_group_id(number));
        return false;
    }
    if (g->applied != t->commit || g->last_index != t->commit) {
        (void)snprintf(why, why_size,
                       "%s has applied %" PRIu64 " of %" PRIu64 " in group %" PRIu64 ", last %" PRIu64
                       ", term %" PRIu64,
                       h->name, g->applied, t->commit, check_group_id(number), g->last_index,
                       (uint64_t)g->raft.current_term);
        return false;
    }
    if (sends_snapshot(h->sim, g, number)) {
        (void)snprintf(why, why_size, "%s still sends a snapshot of group %" PRIu64, h->name,
                       check_group_id(number));
        return false;
    }
    if (g->sweep_is_due || g->sweeping) {
        (void)snprintf(why, why_size, "%s still removes rows of group %" PRIu64 " that a snapshot replaced",
                       h->name, check_group_id(number));
        return false;
    }
    if (number > 0 && number != SIM_AUDIT) {
        uint64_t group = check_group_id(number);
        uint64_t missing = shard_files_missing(lane_slot(node_lane_of(h->node, group), group)->shard);
        if (missing > 0) {
            (void)snprintf(why, why_size, "%s does not keep %" PRIu64 " files of group %" PRIu64, h->name,
                           missing, group);
            return false;
        }
        if (!retention_level(h, number - 1, why, why_size)) {
            return false;
        }
    }
    return true;
}

bool check_holds(struct sim *s, struct sim_host *h, unsigned number)
{
    struct group *best = NULL;
    for (unsigned i = 0; i < s->plan.nodes; i++) {
        struct group *g = check_group(&s->hosts[i], number);
        best = g != NULL && (best == NULL || g->commit > best->commit) ? g : best;
    }
    for (unsigned i = 0; best != NULL && i < best->raft.configuration.n; i++) {
        if (best->raft.configuration.servers[i].id == h->index + 1) {
            return true;
        }
    }
    return best == NULL;
}

/* A leader cannot know of a death before the connection breaks. If it removes a voter meanwhile, the dead node may be one
 * of the last two. */
void check_changed_unaware(struct sim_host *h, const struct group *g)
{
    struct sim *s = h->sim;
    if (s->away != NULL && g->raft.state == RAFT_LEADER &&
        node_lane_of(h->node, g->o.id)->linked[s->away->index]) {
        s->away_seemed_alive = true;
    }
}

bool check_level_without_away(struct sim *s, char *why, size_t why_size)
{
    return (s->away_seemed_alive && !check_can_do_without(s, s->away)) || check_level(s, why, why_size);
}

bool check_can_do_without(struct sim *s, const struct sim_host *h)
{
    for (unsigned number = 0; number < SIM_GROUPS_MAX; number = check_next(s, number)) {
        for (unsigned voters = 1; voters < 1u << SIM_NODES_MAX; voters++) {
            int all = __builtin_popcount(voters);
            int left = __builtin_popcount(voters & ~(1u << h->index));
            if ((s->checker->truth[number].voters_seen >> voters & 1) != 0 && left <= all / 2) {
                return false;
            }
        }
    }
    return true;
}

static bool group_level(struct sim *s, unsigned number, char *why, size_t why_size)
{
    bool has_leader = false;

    if (number == SIM_AUDIT && !levels_are_raised(s)) {
        return true; /* There is none. */
    }
    for (unsigned i = 0; i < s->plan.nodes; i++) {
        struct sim_host *h = &s->hosts[i];
        struct group *g = check_group(h, number);
        if (!check_holds(s, h, number)) {
            continue;
        }
        if (!replica_level(h, number, why, why_size)) {
            return false;
        }
        has_leader = has_leader || (g != NULL && role_is_ready(g));
    }
    if (!has_leader) {
        (void)snprintf(why, why_size, "group %" PRIu64 " has no leader at work", check_group_id(number));
    }
    return has_leader;
}

bool check_level(struct sim *s, char *why, size_t why_size)
{
    for (unsigned i = 0; i < s->plan.nodes; i++) {
        if (!s->hosts[i].up && !s->hosts[i].lost && &s->hosts[i] != s->away) {
            (void)snprintf(why, why_size, "%s is down", s->hosts[i].name);
            return false;
        }
    }
    for (unsigned number = 0; number < SIM_GROUPS_MAX; number = check_next(s, number)) {
        if (!group_level(s, number, why, why_size) ||
            (s->away == NULL && !moves_level(s, number, why, why_size))) {
            return false;
        }
    }
    return true;
}
