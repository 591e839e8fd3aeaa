/* Which node leads the groups of a lane, as far as this node has a say in it. */
#include <limits.h>
#include <stdio.h>

#include "proto/base/fault.h"
#include "supervisor/node/lane/lane.h"

#define GIVEN_AGAIN_AFTER_MS 60000

#define RETURN_STAYS_MS 600000 /* A leader that was not back for so long has stayed there. */

/* People want it to lead nothing. */
static bool is_drained(const struct lane *l, uint64_t node)
{
    return (l->drained & 1u << (node - 1)) != 0 && !FAULT_BUG("drain-overlooked");
}

bool lane_is_likeliest(const struct lane *l, const struct group_status *status, uint64_t lost)
{
    uint64_t self = l->self->id;
    bool is_own_drained = is_drained(l, self);
    uint64_t own = (status->id * 31 + self) * 0x9e3779b97f4a7c15ull;
    for (size_t i = 0; i < status->replicas_count; i++) {
        uint64_t other = status->replicas[i].node;
        if (other == self || other == lost || !status->replicas[i].is_voter || !l->linked[other - 1]) {
            continue;
        }
        bool is_more = is_drained(l, other) == is_own_drained
                           ? (status->id * 31 + other) * 0x9e3779b97f4a7c15ull > own
                           : is_own_drained;
        if (is_more) {
            return false;
        }
    }
    return true;
}

static bool clock_is_off(const struct lane *l, uint64_t node)
{
    return (l->clocks_off & 1u << (node - 1)) != 0;
}

/* It could neither accept payments nor build files. */
static bool is_keyless(const struct lane *l, uint64_t node)
{
    return (l->without_key & 1u << (node - 1)) != 0;
}

bool lead_board_is_impaired(const struct lead_board *board)
{
    return atomic_load(&board->slow_lanes) != 0 || atomic_load(&board->full_lanes) != 0;
}

static bool is_slow(const struct lane *l, uint64_t node)
{
    return (atomic_load(&l->board->slow) & 1u << (node - 1)) != 0;
}

/* What speaks against leading, the worst first. */
static unsigned drawbacks(const struct lane *l, uint64_t node)
{
    return (is_keyless(l, node) ? 8u : 0) | (is_drained(l, node) ? 4u : 0) |
           (clock_is_off(l, node) ? 2u : 0) | (is_slow(l, node) ? 1u : 0);
}

uint64_t lane_heir_among(const struct lane *l, const struct group_status *status, uint32_t among)
{
    const struct group_replica *heir = NULL;
    for (size_t i = 0; i < status->replicas_count; i++) {
        const struct group_replica *r = &status->replicas[i];
        if (r->node == l->self->id || !r->is_voter || !r->is_recent || !l->linked[r->node - 1] ||
            l->peer_leaves[r->node - 1] || (among >> (r->node - 1) & 1) == 0) {
            continue;
        }
        unsigned own = drawbacks(l, r->node);
        unsigned other = heir != NULL ? drawbacks(l, heir->node) : UINT_MAX;
        if (own < other || (own == other && r->match_index > heir->match_index)) {
            heir = r;
        }
    }
    return heir != NULL ? heir->node : 0;
}

uint64_t lane_heir(const struct lane *l, const struct group_status *status)
{
    return lane_heir_among(l, status, UINT32_MAX);
}

static struct log_scope scope_of(const struct lane_slot *s)
{
    return (struct log_scope){
        .node = s->lane->self->name, .group = (uint32_t)s->group, .has_group = 1, .term = s->term};
}

static const char *name_of(const struct lane *l, uint64_t node)
{
    return l->founders[node - 1].name;
}

static bool cannot_reach(const struct lane_slot *s, uint64_t node, uint64_t now)
{
    return s->reach_ms != 0 && now - s->reach_ms < REACH_KNOWN_MS && (s->reach.cannot >> (node - 1) & 1) != 0;
}

/* It votes still, and is to lose its replica: it would hand leadership over at once (group_place()). */
static bool is_to_go(const struct lane_slot *s, uint64_t node)
{
    const struct catalog_place *wanted = &s->place;
    bool stays = !s->is_ordered || wanted->voters_count < REPLICAS_MIN;
    for (size_t i = 0; i < wanted->voters_count; i++) {
        stays = stays || wanted->voters[i] == node;
    }
    return !stays;
}

static bool is_fit(const struct lane_slot *s, uint64_t node)
{
    const struct lane *l = s->lane;
    return l->linked[node - 1] && !l->peer_leaves[node - 1] && drawbacks(l, node) == 0 && !is_to_go(s, node);
}

bool lane_may_lead(const struct lane_slot *s, uint64_t node, uint64_t now_ms)
{
    return is_fit(s, node) && !cannot_reach(s, node, now_ms);
}

bool lane_may_relieve(const struct lane_slot *s, uint64_t node, uint64_t now_ms)
{
    return is_fit(s, node) && (!cannot_reach(s, node, now_ms) || cannot_reach(s, s->lane->self->id, now_ms));
}

void lane_hand_over(struct lane_slot *s, uint64_t to, enum leader_cause cause)
{
    struct log_scope scope = scope_of(s);
    lane_history_intend(s, cause);
    enum sg_err err = group_transfer(shard_group(s->shard), to);
    LOG(LEADER_MOVED, &scope, "to=%s why=%s err=%s", name_of(s->lane, to), leader_cause_name(cause),
        sg_err_name(err));
}

uint64_t lane_pause_ms(const struct lane_pause *p, uint64_t least_ms)
{
    return p->gap_ms > least_ms ? p->gap_ms : least_ms;
}

void lane_pause_grow(struct lane_pause *p, uint64_t back_ms, uint64_t now_ms, uint64_t least_ms)
{
    uint64_t gap_ms = 2 * lane_pause_ms(p, least_ms);
    bool has_stayed = p->given_ms == 0 || back_ms - p->given_ms > RETURN_STAYS_MS;
    p->gap_ms = has_stayed ? least_ms : gap_ms < RETURN_GAP_MAX_MS ? gap_ms : RETURN_GAP_MAX_MS;
    p->given_ms = now_ms;
}

/* By a clock that is off nothing closes: somebody whose clock is right must lead. */
static void slot_give_away(struct lane_slot *s, uint64_t now)
{
    struct group_status status;
    if (s->led_since_ms == 0 || now - s->led_since_ms < CLOCK_GIVE_AWAY_AFTER_MS) {
        return;
    }
    group_status(shard_group(s->shard), &status);
    uint64_t heir = lane_heir(s->lane, &status);
    if (status.transferee == 0 && heir != 0 && !clock_is_off(s->lane, heir)) {
        lane_history_intend(s, LEADER_CLOCK);
        enum sg_err err = group_transfer(shard_group(s->shard), heir);
        s->led_since_ms = now; /* Wait again before the next try. */
        struct log_scope scope = scope_of(s);
        LOG(LEADER_CLOCK_OFF, &scope, "to=%s err=%s", name_of(s->lane, heir), sg_err_name(err));
    }
}

/* All that it leads waits for its disk, though the others have everything. When it gets leadership back each time, as
 * they come and go, a slow leader is better than none for a moment again and again. cause: LEADER_SLOW or LEADER_SPACE. */
static void slot_relieve(struct lane_slot *s, enum leader_cause cause, uint64_t now)
{
    const struct lane *l = s->lane;
    struct group_status status;
    char text[3 * NAME_SIZE_MAX];

    uint64_t gap_ms = lane_pause_ms(&s->relieved, SLOW_GIVE_AWAY_AFTER_MS);
    gap_ms = gap_ms < SLOW_GIVE_AWAY_MAX_MS ? gap_ms : SLOW_GIVE_AWAY_MAX_MS;
    if (s->led_since_ms == 0 || now - s->led_since_ms < gap_ms) {
        return;
    }
    group_status(shard_group(s->shard), &status);
    uint64_t heir = lane_heir(l, &status);
    if (status.transferee != 0 || heir == 0 || !lane_may_relieve(s, heir, now)) {
        return;
    }
    (void)snprintf(text, sizeof text, "%s %s, so leadership is moving to %s", l->self->name,
                   cause == LEADER_SPACE ? "is low on disk space" : "has a slow disk or event loop",
                   name_of(l, heir));
    shard_alert(s->shard, text);
    lane_pause_grow(&s->relieved, s->led_since_ms, now, SLOW_GIVE_AWAY_AFTER_MS);
    s->led_since_ms = now; /* Wait again before the next try. */
    lane_hand_over(s, heir, cause);
}

/* Whoever leads encrypts payments and builds files: not this node, without the key. */
static void slot_to_who_has_key(struct lane_slot *s, uint64_t now)
{
    struct group_status status;
    uint32_t key = s->led_since_ms != 0 ? shard_key_missing(s->shard) : 0;
    if (key == 0 || now - s->led_since_ms < KEY_GIVE_AWAY_AFTER_MS) {
        return;
    }
    group_status(shard_group(s->shard), &status);
    uint64_t heir = lane_heir(s->lane, &status);
    struct log_scope scope = scope_of(s);
    s->led_since_ms = now; /* Wait again before the next try. */
    if (heir == 0 || is_keyless(s->lane, heir)) {
        LOG_AT(LOG_ERROR, LEADER_NO_KEY, &scope, "key=%u to=nobody why=\"no other node has the key\"", key);
    } else if (status.transferee == 0) {
        lane_history_intend(s, LEADER_KEY);
        enum sg_err err = group_transfer(shard_group(s->shard), heir);
        LOG(LEADER_NO_KEY, &scope, "key=%u to=%s err=%s", key, name_of(s->lane, heir), sg_err_name(err));
    }
}

/* The files must go out before their time, and this node can't send them. Once a window, so that
 * nodes whose lines come and go don't pass it to and fro; it may come back by an election, too, and
 * then nothing would go out until the next window: so again after a while. */
static void slot_to_who_reaches(struct lane_slot *s, uint64_t now)
{
    const struct lane *l = s->lane;
    struct shard_status status;
    char text[5 * NAME_SIZE_MAX];

    if (s->led_since_ms == 0 || now - s->led_since_ms < ENDPOINT_GIVE_AWAY_AFTER_MS ||
        !cannot_reach(s, l->self->id, now) || FAULT_BUG("endpoint-lost-kept")) {
        return;
    }
    shard_status(s->shard, &status);
    uint64_t heir = lane_heir_among(l, &status.group, s->reach.can & ~l->clocks_off & ~l->drained);
    bool was_given = s->given_ms != 0 && s->given_close_ms == status.next_close_ms &&
                     now - s->given_ms < GIVEN_AGAIN_AFTER_MS;
    if (heir == 0 || status.group.transferee != 0 || was_given) {
        return;
    }
    (void)snprintf(text, sizeof text,
                   "%s cannot reach endpoint %s, so leadership is moving to %s, which will try next",
                   l->self->name, s->reach.endpoint, name_of(l, heir));
    shard_alert(s->shard, text);
    lane_history_intend(s, LEADER_ENDPOINT);
    enum sg_err err = group_transfer(shard_group(s->shard), heir);
    s->led_since_ms = now; /* Wait again before the next try. */
    s->given_ms = now;
    s->given_close_ms = status.next_close_ms;
    struct log_scope scope = scope_of(s);
    LOG(LEADER_ENDPOINT_LOST, &scope, "endpoint=%s to=%s err=%s", s->reach.endpoint, name_of(l, heir),
        sg_err_name(err));
}

/* Return true if the lane's leaders refuse payments for lack of space, and record that on the board. */
static bool space_is_low(struct lane *l)
{
    bool is_low = l->kv->ops->free_bytes(l->kv->impl) < STORE_FREE_SPACE_MIN_BYTES;
    if (is_low) {
        atomic_fetch_or(&l->board->full_lanes, 1u << l->number);
    } else {
        atomic_fetch_and(&l->board->full_lanes, ~(1u << l->number));
    }
    return is_low;
}

void lane_lead_tick(struct lane *l)
{
    uint64_t now = loop_now_ms(l->loop);
    struct clock_judgement j = clock_judge(l->clocks, now, loop_wall_ms(l->loop));
    bool is_other = j.own.verdict != l->clock_verdict;
    bool is_full = space_is_low(l) && !FAULT_BUG("low-space-leads");
    l->clock_verdict = j.own.verdict;
    l->clocks_off = j.off;
    l->without_key = atomic_load(l->keyless);
    if (is_other || is_full || j.own.verdict == DUTY_CLOCK_OFF || atomic_load(&l->board->slow_lanes) != 0) {
        lane_stir_all(l);
    }
    for (size_t i = 0; !l->leaving && i < l->stirred_count; i++) {
        struct lane_slot *s = l->stirred[i];
        if (is_other && s->led_since_ms != 0) {
            shard_clock_changed(s->shard);
        }
        slot_to_who_has_key(s, now);
        if (j.own.verdict == DUTY_CLOCK_OFF) {
            if (!is_other) { /* All clocks may have been set at once: the next heartbeats tell. */
                slot_give_away(s, now);
            }
        } else if (is_full || atomic_load(&l->board->slow_lanes) != 0) {
            slot_relieve(s, is_full ? LEADER_SPACE : LEADER_SLOW, now);
        } else {
            slot_to_who_reaches(s, now);
        }
    }
}
