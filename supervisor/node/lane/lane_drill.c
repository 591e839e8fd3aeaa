/* A replica of a test shard that is as if its node had died, hung, or lost its line in one direction, for a while. Its neighbours on the lane go on: so
 * people see on a running cluster, whenever they like, that the other nodes take over.
 *
 * To the others it is silent at once, as after a loss of power: no connection breaks, and they have to miss it. One that
 * "died" also forgets all that is not on disk, and begins again from there. */
#include <stdio.h>

#include "supervisor/node/lane/lane.h"

bool lane_slot_is_silent(const struct lane_slot *s)
{
    return s->silent_until_ms != 0 && loop_now_ms(s->lane->loop) < s->silent_until_ms;
}

static void seam_send(void *impl, uint64_t node, const struct message *m)
{
    struct lane_slot *s = impl;
    if (m->kind == MESSAGE_SNAPSHOT_CHUNK) {
        lane_slot_chunk_leaves(s, node, &m->snapshot_chunk);
    }
    if (!lane_slot_is_silent(s)) {
        transport_send(&s->lane->transport, node, m);
    }
}

static const struct transport_ops seam_ops = {.send = seam_send};

struct transport lane_slot_transport(struct lane_slot *s)
{
    return (struct transport){&seam_ops, s};
}

void lane_slot_receive(struct lane_slot *s, uint64_t from, const struct message *m)
{
    if (s->shard != NULL && !s->lane->leaving_stopped && (s->hears || !lane_slot_is_silent(s))) {
        shard_receive(s->shard, from, m);
    }
}

enum sg_err lane_slot_drill(struct lane_slot *s, enum lane_drill what, uint64_t for_ms)
{
    if (lane_slot_is_silent(s) || s->dies || s->lane->leaving) {
        return SG_BUSY;
    }
    s->silent_until_ms = loop_now_ms(s->lane->loop) + for_ms;
    lane_slot_stir(s);
    dormitory_alarm(s->lane->dormitory); /* Replicas that sleep would not miss it. */
    s->hears = what == LANE_DRILL_CUT;
    s->dies = what == LANE_DRILL_DIES; /* Not here: who asks for it may be called by the shard. */
    return SG_OK;
}

void lane_slot_drill_tick(struct lane_slot *s)
{
    if (!s->dies || s->shard == NULL) {
        return;
    }
    shard_stop(s->shard);
    if (!shard_is_idle(s->shard)) {
        writer_flush(s->lane->writer); /* It begins again from the store, which must have all. */
        return;
    }
    shard_free(s->shard);
    s->shard = NULL;
    s->dies = false;
    s->leader = 0;
    s->led_since_ms = 0;
    s->open_err = SG_STOPPED;
    s->reopen_ms = s->silent_until_ms; /* The lane's tick opens it then. */
    (void)snprintf(s->why, sizeof s->why, "is as if its node had died, for a drill");
    lane_slot_count(s);
}
