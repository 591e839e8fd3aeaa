/* A replica leaves this lane for another one of its node, or comes from there (relocate.h). */
#include <stdio.h>

#include "proto/base/mem.h"
#include "supervisor/node/lane/lane.h"

/* Its group can do without it for a while: all others that vote are here. */
static bool others_are_here(const struct lane *l, const struct group_status *status)
{
    uint32_t voters;
    if (status->is_leader) {
        return lane_fit(l, status, &voters) == voters;
    }
    for (size_t i = 0; i < status->replicas_count; i++) {
        uint64_t node = status->replicas[i].node;
        if (node != l->self->id && (!l->linked[node - 1] || l->peer_leaves[node - 1])) {
            return false;
        }
    }
    return status->leader != 0;
}

static bool may_stand_still(struct lane_slot *s, const struct group_status *status, char *why,
                            size_t why_size)
{
    if (lane_slot_is_silent(s) || s->dies) {
        (void)snprintf(why, why_size, "a drill is running on the shard. Try again when it has ended");
    } else if (status->stopped || status->is_rebuilding) {
        (void)snprintf(
            why, why_size,
            "the replica on this node is stopped or being rebuilt. Follow it with 'shardgate status'");
    } else if (!others_are_here(s->lane, status)) {
        (void)snprintf(
            why, why_size,
            "the shard has no leader, or another replica is down or lagging. See 'shardgate replica list'");
    } else {
        return !status->is_leader || !shard_is_near_cutoff(s->shard, why, why_size);
    }
    return false;
}

/* SG_OK: it leads nothing and stops. */
static enum sg_err begin(struct lane_slot *s, bool is_late, char *why, size_t why_size)
{
    struct group_status status;
    group_status(shard_group(s->shard), &status);
    if (status.leader == 0 && !status.stopped && !is_late) {
        return SG_BUSY; /* This node gave it away a moment ago, and the next leader has not spoken yet. */
    }
    if (!may_stand_still(s, &status, why, why_size)) {
        return SG_REFUSED;
    }
    if (is_late) {
        (void)snprintf(why, why_size,
                       "the shard cannot move while this node leads it, and no other node took over "
                       "leadership in time. Try again");
        return SG_REFUSED;
    }
    if (status.is_leader) {
        uint64_t heir = status.transferee == 0 ? lane_heir(s->lane, &status) : 0;
        if (heir != 0) {
            lane_hand_over(s, heir, LEADER_LANE);
        }
        return SG_BUSY;
    }
    lane_slot_stage(s, SLOT_MOVES);
    s->opening = true; /* Who leaves waits for it. */
    return SG_OK;
}

enum sg_err lane_slot_quiets(struct lane *l, uint64_t group, bool is_late, char *why, size_t why_size)
{
    struct lane_slot *s = lane_slot(l, group);
    if (s == NULL || s->shard == NULL || (s->stage != SLOT_HERE && s->stage != SLOT_MOVES)) {
        (void)snprintf(why, why_size, "this node runs no replica of the shard. See 'shardgate shards list'");
        return SG_REFUSED;
    }
    enum sg_err err = s->stage == SLOT_HERE ? begin(s, is_late, why, why_size) : SG_OK;
    if (err != SG_OK) {
        return err;
    }
    shard_stop(s->shard);
    if (!shard_is_idle(s->shard) || s->history.is_writing) {
        writer_flush(l->writer); /* The copy is made of what the store has committed. */
        return SG_BUSY;
    }
    shard_free(s->shard);
    s->shard = NULL;
    s->leader = 0;
    s->led_since_ms = 0;
    s->reopen_ms = 0;
    lane_slot_count(s);
    return SG_OK;
}

bool lane_slot_is_vacant(struct lane *l, uint64_t group)
{
    struct lane_slot *s = lane_slot(l, group);
    bool is_open = l->each_second_ms != 0; /* Before its first tick it may not know its groups. */
    if (!is_open || (s != NULL && s->stage != SLOT_IS_AWAY && s->stage != SLOT_AWAITS)) {
        return false;
    }
    s = s != NULL ? s : lane_slot_add(l, group);
    lane_slot_stage(s, SLOT_MOVES);
    s->opening = true;
    return true;
}

void lane_slot_is_left(struct lane *l, uint64_t group)
{
    struct lane_slot *s = lane_slot(l, group);
    s = s != NULL ? s : lane_slot_add(l, group);
    CHECK(s->shard == NULL);
    s->opening = false;
    s->is_ordered = false;
    s->place = (struct catalog_place){.is_held = false};
    lane_slot_stage(s, SLOT_LEAVES);
    l->is_moving = true;
}

void lane_slot_arrives(struct lane *l, uint64_t group)
{
    struct lane_slot *s = lane_slot(l, group);
    s = s != NULL ? s : lane_slot_add(l, group);
    if (s->stage == SLOT_HERE && (s->shard != NULL || s->opening)) {
        return; /* The catalog wanted it here a moment ago, and found it. */
    }
    s->opening = false;
    lane_slot_stage(s, SLOT_HERE);
    if (!l->leaving) {
        lane_slot_open(s);
    }
}
