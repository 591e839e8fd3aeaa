/* A replica of a test shard that is as if its node had died, hung, or lost its line in one direction, for a while. Its neighbours on the lane go on: so
 * people see on a running cluster, whenever they like, that the other nodes take over.
 *
 * To the others it is silent at once, as after a loss of power: no connection breaks, and they have to miss it. One that
 * "died" also forgets all that is not on disk, and begins again from there. */
#include <stdio.h>

#include "supervisor/node/lane/lane.h"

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
    (void)snprintf(s->why, sizeof s->why, "a drill is simulating a crash of this replica");
    lane_slot_count(s);
}
