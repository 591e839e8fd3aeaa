/* Where leaders are wanted: away from drained nodes, on the node that a shard is pinned to or prefers, and else
 * spread over all.
 *
 * A drained node hurries, as somebody waits for it. All else has time: one leader of a node moves at a time, none near a
 * cut-off or while a file is on its way, and one that does not stay where it was brought is brought there ever less
 * often. What nobody has a wish for is spread only while a node is new: a person, or 'rebalance', may have put it where
 * it is since. */
#include <stdio.h>

#include "proto/base/mem.h"
#include "supervisor/node/lane/lane.h"

#define WANTED_AFTER_MS 10000   /* A leader this old gives way to a node that has been here for as long. */
#define PINNED_AFTER_MS 1000    /* To the one that it is pinned to. */
#define MOVE_GAP_MS 900         /* Between two leaders of a node that move: one at each look. */
#define SPREAD_AFTER_MS 60000   /* A node that came stays, */
#define SPREAD_UNTIL_MS 3600000 /* and is new for so long. */
#define SPREAD_GROUPS_A_LOOK 512
#define DRAIN_GROUPS_A_TURN 64
#define DRAIN_AGAIN_MS 3000 /* Whoever did not take over keeps a shard waiting. */

uint32_t lane_fit(const struct lane *l, const struct group_status *status, uint32_t *voters)
{
    uint32_t fit = 0;
    *voters = 0;
    for (size_t i = 0; status->is_leader && i < status->replicas_count; i++) {
        const struct group_replica *r = &status->replicas[i];
        /* Its connection breaks before its leader misses it. */
        bool is_here = r->node == l->self->id || (l->linked[r->node - 1] && !l->peer_leaves[r->node - 1] &&
                                                  group_replica_is_near(status, r));
        *voters |= r->is_voter ? 1u << (r->node - 1) : 0;
        fit |= r->is_voter && is_here ? 1u << (r->node - 1) : 0;
    }
    return fit;
}

/* --- Orders ------------------------------------------------------------------------------ */

static void steer_run(struct task *t)
{
    struct lane_steering *s = CONTAINER_OF(t, struct lane_steering, task);
    struct lane *l = s->lane;

    if ((l->drained & ~s->drained) != 0) {
        l->spread_ms = loop_now_ms(l->loop);
    }
    l->drained = s->drained;
    l->drain_is_forced = s->is_forced;
    l->is_paused = s->is_paused;
    lane_stir_all(l);
    for (size_t i = 0; i < l->slots_count; i++) {
        l->slots[i]->pinned = 0;
        l->slots[i]->stays[0] = '\0';
    }
    for (size_t i = 0; i < s->pins_count; i++) {
        struct lane_slot *slot = lane_slot(l, s->pins[i].group);
        if (slot != NULL) {
            slot->pinned = s->pins[i].node;
        }
    }
    mem_free(s);
}

void lane_steer(struct lane_steering *s)
{
    s->task.run = steer_run;
    if (s->lane->number == 0) {
        steer_run(&s->task);
    } else {
        loop_post(s->lane->loop, &s->task);
    }
}

/* --- Drained ------------------------------------------------------------------------------- */

static bool is_better(const struct lane_slot *s, const struct group_replica *r,
                      const struct group_replica *than, uint64_t now)
{
    bool is_fit = lane_may_lead(s, r->node, now);
    return is_fit != lane_may_lead(s, than->node, now) ? is_fit : r->match_index > than->match_index;
}

/* Of those that may lead s the furthest; 0: nobody can take it over now, and why says what for. */
static uint64_t drain_heir(const struct lane_slot *s, const struct group_status *status, char *why,
                           size_t why_size)
{
    const struct lane *l = s->lane;
    uint64_t now = loop_now_ms(l->loop);
    const struct group_replica *heir = NULL;

    for (size_t i = 0; i < status->replicas_count; i++) {
        const struct group_replica *r = &status->replicas[i];
        if (r->node != l->self->id && r->is_voter && group_replica_is_near(status, r) &&
            lane_may_relieve(s, r->node, now) && (heir == NULL || is_better(s, r, heir, now))) {
            heir = r;
        }
    }
    if (heir == NULL) {
        (void)snprintf(why, why_size,
                       "no other node can take over: each is down, drained, lagging or slow, has a wrong "
                       "clock or no encryption key, or cannot reach the bank");
    } else if (!l->drain_is_forced && shard_is_near_cutoff(s->shard, why, why_size)) {
        heir = NULL;
    }
    return heir != NULL ? heir->node : 0;
}

static void slot_drain(struct lane_slot *s)
{
    struct group_status status;
    uint64_t now = loop_now_ms(s->lane->loop);
    char why[sizeof s->stays] = "the leadership transfer is in progress";

    group_status(shard_group(s->shard), &status);
    if (status.is_leader && status.transferee == 0 &&
        (s->drained_ms == 0 || now - s->drained_ms >= DRAIN_AGAIN_MS)) {
        uint64_t heir = drain_heir(s, &status, why, sizeof why);
        if (heir != 0) {
            s->drained_ms = now;
            lane_hand_over(s, heir, LEADER_DRAINED);
        }
    }
    (void)snprintf(s->stays, sizeof s->stays, "%s", why);
}

/* Who can take over the catalog or the audit trail at once, so that nobody waits for it in vain; 0: nobody. */
static uint64_t guest_heir(const struct lane *l, const struct group_status *status)
{
    uint32_t voters;
    uint32_t fit = lane_fit(l, status, &voters);
    return lane_heir_among(l, status, fit & ~l->drained & ~atomic_load(&l->board->slow));
}

/* They are nobody's cut-off. One that comes back, since who got it has damaged rows and gives it away, goes ever less
 * often: those rows are mended while another node leads. */
static void guests_drain(struct lane *l)
{
    uint64_t now = loop_now_ms(l->loop);
    for (size_t i = 0; i < LANE_GUESTS; i++) {
        struct group_status status;
        struct lane_pause *pause = &l->guests_given[i];
        if (l->guests[i] == NULL ||
            (pause->given_ms != 0 && now - pause->given_ms < lane_pause_ms(pause, DRAIN_AGAIN_MS))) {
            continue;
        }
        group_status(l->guests[i], &status);
        uint64_t heir = status.is_leader && status.transferee == 0 ? guest_heir(l, &status) : 0;
        if (heir != 0) {
            enum sg_err err = group_transfer(l->guests[i], heir);
            (void)err; /* Not the leader any more: seen next time. */
            lane_pause_grow(pause, now, now, DRAIN_AGAIN_MS);
        }
    }
}

const char *lane_guest_stays(const struct lane *l, size_t guest)
{
    struct group_status status;
    if (l->guests[guest] == NULL) {
        return NULL;
    }
    group_status(l->guests[guest], &status);
    return !status.is_leader                             ? NULL
           : (l->drained & 1u << (l->self->id - 1)) == 0 ? ""
           : status.transferee != 0                      ? "the leadership transfer is in progress"
           : guest_heir(l, &status) == 0
               ? "no other node can take over: each is down, drained, slow or lagging"
               : "the leadership transfer is in progress";
}

void lane_drain_step(struct lane *l)
{
    size_t left = DRAIN_GROUPS_A_TURN;
    if ((l->drained & 1u << (l->self->id - 1)) == 0) {
        return;
    }
    guests_drain(l);
    for (size_t i = 0; i < l->slots_count && left > 0; i++) {
        struct lane_slot *s = l->slots[l->drain_next++ % l->slots_count];
        if (s->led_since_ms != 0) {
            slot_drain(s);
            left--;
        }
    }
}

/* --- Where it is wanted ---------------------------------------------------------------------- */

/* The voter has everything, so that it leads at once. */
static bool has_all(const struct group_status *status, uint64_t node)
{
    for (size_t i = 0; i < status->replicas_count; i++) {
        const struct group_replica *r = &status->replicas[i];
        if (r->node == node) {
            return r->is_voter && r->is_recent && r->match_index == status->last_index;
        }
    }
    return false;
}

/* false: it stays for now. */
static bool slot_move(struct lane_slot *s, uint64_t to, enum leader_cause cause)
{
    struct group_status status;
    uint64_t now = loop_now_ms(s->lane->loop);
    char why[128];

    group_status(shard_group(s->shard), &status);
    if (status.transferee != 0 || !has_all(&status, to) || shard_is_near_cutoff(s->shard, why, sizeof why)) {
        return false;
    }
    atomic_store(&s->lane->board->moved_ms, now);
    s->led_since_ms = now; /* Wait again before the next try. */
    lane_hand_over(s, to, cause);
    return true;
}

/* Where it is pinned, else where it is preferred, if that node can lead; 0: here, or nobody cares. */
static uint64_t wanted_of(const struct lane_slot *s, uint64_t now)
{
    const uint64_t wishes[] = {s->pinned, s->preferred, s->preferred_else};
    size_t count = s->lane->is_paused ? 1 : sizeof wishes / sizeof wishes[0];
    for (size_t i = 0; i < count; i++) {
        if (wishes[i] == s->lane->self->id) {
            return 0;
        }
        if (wishes[i] != 0 && lane_may_lead(s, wishes[i], now)) {
            return wishes[i];
        }
    }
    return 0;
}

static bool slot_return(struct lane_slot *s, uint64_t now)
{
    uint64_t to = wanted_of(s, now);
    uint64_t least_ms = to == s->pinned ? PINNED_AFTER_MS : WANTED_AFTER_MS;
    uint64_t gap_ms = lane_pause_ms(&s->returned, least_ms);
    uint64_t back_ms = s->led_since_ms; /* Or it never went: then this is when it was tried. */

    if (to == 0 || now - s->led_since_ms < gap_ms || now - s->lane->linked_ms[to - 1] < least_ms ||
        !slot_move(s, to, to == s->pinned ? LEADER_PINNED : LEADER_PREFERRED)) {
        return false;
    }
    lane_pause_grow(&s->returned, back_ms, now, least_ms);
    return true;
}

/* Of the nodes that may lead s the one that leads the fewest, if that is two fewer than this one. */
static uint64_t poorest(const struct lane_slot *s, uint64_t now)
{
    const struct lane *l = s->lane;
    uint32_t own = atomic_load(&l->board->leaders[l->self->id - 1]);
    uint32_t fewest = own > 0 ? own - 1 : 0;
    struct group_status status;
    uint64_t found = 0;

    group_status(shard_group(s->shard), &status);
    for (size_t i = 0; i < status.replicas_count; i++) {
        uint64_t id = status.replicas[i].node;
        uint32_t leaders = atomic_load(&l->board->leaders[id - 1]);
        if (id != l->self->id && leaders < fewest && now - l->linked_ms[id - 1] >= SPREAD_AFTER_MS &&
            lane_may_lead(s, id, now)) {
            fewest = leaders;
            found = id;
        }
    }
    return found;
}

static bool slot_spread(struct lane_slot *s, uint64_t now)
{
    bool is_free = s->pinned == 0 && s->preferred == 0 && now - s->led_since_ms >= WANTED_AFTER_MS;
    uint64_t to = is_free ? poorest(s, now) : 0;
    return to != 0 && slot_move(s, to, LEADER_SPREAD);
}

/* Does a node lead at least two fewer than this one? */
static bool has_poorer(const struct lane *l)
{
    uint32_t own = atomic_load(&l->board->leaders[l->self->id - 1]);
    bool has = false;
    for (size_t i = 0; i < NODES_MAX && own > 1; i++) {
        has = has || (l->linked[i] && atomic_load(&l->board->leaders[i]) < own - 1);
    }
    return has;
}

void lane_wanted_tick(struct lane *l)
{
    uint64_t now = loop_now_ms(l->loop);
    bool is_new = l->spread_ms != 0 && now - l->spread_ms >= SPREAD_AFTER_MS &&
                  now - l->spread_ms < SPREAD_UNTIL_MS && !l->is_paused;
    bool has_moved = now - atomic_load(&l->board->moved_ms) < MOVE_GAP_MS;

    for (size_t i = 0; i < l->stirred_count && !has_moved; i++) {
        has_moved = l->stirred[i]->led_since_ms != 0 && slot_return(l->stirred[i], now);
    }
    /* Each look goes on where the last one ended: none is long where nothing can be spread. */
    bool spreads = is_new && has_poorer(l);
    for (size_t i = 0; spreads && i < l->slots_count && i < SPREAD_GROUPS_A_LOOK && !has_moved; i++) {
        struct lane_slot *s = l->slots[l->spread_next++ % l->slots_count];
        has_moved = s->led_since_ms != 0 && slot_spread(s, now);
    }
}
