/* Replicas whose log is damaged: they stopped, or were not opened. What is left of one is
 * made into one that can be opened (group_salvage()) and gets the rest from the others.
 * Its rows are the engine's own business. */
#include <inttypes.h>
#include <stdio.h>

#include "supervisor/node/lane/lane.h"

/* --- Any group of the lane's store ------------------------------------------------------ */

static enum sg_err salvage_run(struct writer_job *job, struct kv *kv, struct kv_txn *txn)
{
    struct salvage *s = CONTAINER_OF(job, struct salvage, job);
    enum sg_err err = group_salvage(kv, txn, s->group, &s->known, s->why);
    return err == SG_NOTFOUND ? SG_CORRUPT : err;
}

static void salvage_done(struct writer_job *job, enum sg_err err)
{
    struct salvage *s = CONTAINER_OF(job, struct salvage, job);
    struct log_scope scope = lane_scope(s->lane);
    scope.group = (uint32_t)s->group;
    scope.has_group = 1;
    s->is_under_way = false;
    if (err == SG_OK) {
        s->known = (struct group_known){0}; /* It goes on, and votes. */
        LOG(REPLICA_LOG_DROPPED, &scope, "why=%s", LOG_TEXT(s->why));
    }
    s->done(s, err);
}

bool lane_salvage(struct lane *l, struct salvage *s, const char *why)
{
    uint64_t now_ms = loop_now_ms(l->loop);
    /* A disk that spoils what it has just got must not keep the others busy. */
    if (s->is_under_way || (s->tried_ms != 0 && now_ms - s->tried_ms < REBUILD_AGAIN_MS)) {
        return false;
    }
    (void)snprintf(s->why, sizeof s->why, "%s", why);
    s->lane = l;
    s->is_under_way = true;
    s->tried_ms = now_ms;
    s->job = (struct writer_job){.run = salvage_run, .done = salvage_done, .size_bytes = 4096};
    writer_submit(l->writer, &s->job);
    return true;
}

bool salvage_is_due(struct salvage *s, const struct group *g)
{
    struct group_status status;
    group_status(g, &status);
    s->group = status.id;
    s->known = (struct group_known){status.last_index, status.term, status.voted_for};
    return status.stopped && status.failed == SG_CORRUPT;
}

/* --- Shards -------------------------------------------------------------------------------- */

static void slot_salvaged(struct salvage *salvage, enum sg_err err)
{
    struct lane_slot *s = CONTAINER_OF(salvage, struct lane_slot, salvage);
    s->opening = false;
    if (err == SG_OK && !s->lane->leaving) {
        lane_slot_open(s);
    }
}

void lane_slot_salvage(struct lane_slot *s)
{
    if (s->stage != SLOT_HERE || s->opening || s->why[0] == '\0') {
        return;
    }
    if (s->shard != NULL) {
        if (!salvage_is_due(&s->salvage, shard_group(s->shard))) {
            return;
        }
        shard_stop(s->shard);
        if (!shard_is_idle(s->shard)) {
            return; /* Next time. */
        }
        shard_free(s->shard);
        s->shard = NULL;
        s->open_err = SG_CORRUPT;
    }
    if (s->open_err == SG_CORRUPT) {
        s->salvage.group = s->group;
        s->salvage.done = slot_salvaged;
        s->opening = lane_salvage(s->lane, &s->salvage, s->why);
    }
}
