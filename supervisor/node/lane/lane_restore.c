/* A shard is restored from a backup (supervisor/catalog/restore.c): the replica of before goes, and the rows come.
 *
 * From the first piece to the last step the store has a replica below the floor, as far as anybody could tell who opens it.
 * So whatever ends the loading, a crash too, ends as the replica of before did: it is removed, and the node awaits another. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "proto/base/fault.h"
#include "proto/base/mem.h"
#include "shard/replica/restore.h"
#include "supervisor/node/lane/lane.h"

/* Stores never shrink: all lanes of the disk keep enough to take payments. */
#define ROOM_MIN_BYTES (2 * STORE_FREE_SPACE_MIN_BYTES)

struct lane_loading {
    struct writer_job job;
    struct lane_slot *slot;
    struct digest backup;     /* Of all of it, */
    struct digest expected;   /* and from the next piece on; zeros: all are there. */
    uint64_t pieces_count;    /* That are committed. */
    uint64_t touched_ms;      /* Monotonic: when the last one came. */
    struct lane_piece *piece; /* With the writer. */
    struct restore committed;
    struct restore running; /* A job may run twice. */
    char why[256];
};

static struct log_scope scope_of(const struct lane_slot *s)
{
    return (struct log_scope){.node = s->lane->self->name, .group = (uint32_t)s->group, .has_group = 1};
}

/* --- The replica of before --------------------------------------------------------------- */

static bool runs_below_floor(struct lane_slot *s)
{
    struct group_status status;
    if (s->shard == NULL || s->place.floor <= s->judged_floor || FAULT_BUG("superseded-stays")) {
        return false;
    }
    group_status(shard_group(s->shard), &status);
    return status.term < s->place.floor;
}

void lane_slot_fence(struct lane_slot *s)
{
    s->lane->is_moving = s->lane->is_moving || s->place.floor > s->judged_floor;
    if (runs_below_floor(s)) {
        shard_stop(s->shard);
    }
}

static enum sg_err judge_run(struct writer_job *job, struct kv *kv, struct kv_txn *txn)
{
    struct replica_job *j = CONTAINER_OF(job, struct replica_job, job);
    const struct lane_slot *s = CONTAINER_OF(j, struct lane_slot, replica_job);
    return group_supersede(kv, txn, s->group, j->floor.term, &j->is_over);
}

static void judge_done(struct writer_job *job, enum sg_err err)
{
    struct replica_job *j = CONTAINER_OF(job, struct replica_job, job);
    struct lane_slot *s = CONTAINER_OF(j, struct lane_slot, replica_job);
    struct log_scope scope = scope_of(s);
    s->opening = false;
    if (err == SG_OK && j->is_over) {
        LOG(REPLICA_SUPERSEDED, &scope, "floor=%" PRIu64, j->floor.term);
        lane_slot_stage(s, SLOT_LEAVES);
    } else if (err == SG_OK) {
        s->judged_floor = j->floor.term; /* It is of this life, and has trouble of its own. */
    }
}

/* Of one that can't be opened only the store knows the term. true: it is of before, or may be. */
static bool supersede(struct lane_slot *s)
{
    if (s->shard != NULL && !runs_below_floor(s)) {
        s->judged_floor = s->place.floor;
        return false;
    }
    if (s->shard != NULL) {
        shard_stop(s->shard);
        if (!shard_is_idle(s->shard)) {
            writer_flush(s->lane->writer);
            return true;
        }
        shard_free(s->shard);
        s->shard = NULL;
        s->leader = 0;
        s->led_since_ms = 0;
        lane_slot_count(s);
    }
    if (!s->opening) {
        s->opening = true; /* Who leaves waits for it. */
        s->replica_job.floor = (struct group_floor){.term = s->place.floor};
        s->replica_job.job = (struct writer_job){.run = judge_run, .done = judge_done, .size_bytes = 512};
        writer_submit(s->lane->writer, &s->replica_job.job);
    }
    return true;
}

/* --- The rows come ------------------------------------------------------------------------- */

static struct lane_loading *loading_of(struct writer_job *job)
{
    return CONTAINER_OF(job, struct lane_loading, job);
}

static void end_loading(struct lane_slot *s, enum slot_stage stage)
{
    mem_free(s->loading);
    s->loading = NULL;
    s->lane->is_moving = true;
    lane_slot_stage(s, stage);
}

static void give_up(struct lane_slot *s, const char *why)
{
    struct log_scope scope = scope_of(s);
    LOG(REPLICA_NOT_RESTORED, &scope, "why=%s", LOG_TEXT(why));
    end_loading(s, SLOT_LEAVES);
}

/* It may have been called off, or the group has a leader by now, which takes this node in. */
static bool is_wanted(const struct lane_slot *s)
{
    return s->place.floor == s->loading->committed.floor &&
           memcmp(&s->place.backup, &s->loading->backup, sizeof s->place.backup) == 0;
}

static enum sg_err noted(struct lane_loading *l, enum sg_err err)
{
    if (err == SG_CORRUPT || err == SG_UNSUPPORTED) {
        (void)snprintf(l->why, sizeof l->why, "%s", kv_damage());
    }
    return err;
}

static enum sg_err step_run(struct writer_job *job, struct kv *kv, struct kv_txn *txn)
{
    struct lane_loading *l = loading_of(job);
    l->running = l->committed;
    return noted(l, restore_step(kv, txn, l->slot->group, &l->running));
}

static void step_done(struct writer_job *job, enum sg_err err);

static void step(struct lane_slot *s)
{
    if (!s->lane->leaving && is_wanted(s)) {
        s->opening = true;
        s->loading->job =
            (struct writer_job){.run = step_run, .done = step_done, .size_bytes = INSTALL_SLICE_BYTES};
        writer_submit(s->lane->writer, &s->loading->job);
    }
}

static void step_done(struct writer_job *job, enum sg_err err)
{
    struct lane_loading *l = loading_of(job);
    struct lane_slot *s = l->slot;
    struct log_scope scope = scope_of(s);
    s->opening = false;
    l->committed = l->running;
    if (err != SG_OK) {
        give_up(s, l->why);
        return;
    }
    if (!l->committed.is_over) {
        step(s);
        return;
    }
    FAULT_POINT("restore.loaded");
    LOG(REPLICA_RESTORED, &scope, "files_on_hold=%" PRIu64 " transfers_held=%" PRIu64,
        l->committed.recovery.files, l->committed.recovery.transfers);
    s->stands_first = false;
    end_loading(s, SLOT_HERE);
    if (!s->lane->leaving) {
        lane_slot_open(s);
    }
}

static enum sg_err piece_run(struct writer_job *job, struct kv *kv, struct kv_txn *txn)
{
    struct lane_loading *l = loading_of(job);
    bool is_marked = true;
    enum sg_err err = l->pieces_count == 0
                          ? group_supersede(kv, txn, l->slot->group, l->committed.floor, &is_marked)
                          : SG_OK;
    CHECK(err != SG_OK || is_marked); /* The store had nothing of the group. */
    return noted(l, err == SG_OK ? restore_piece(kv, txn, l->slot->group, l->piece->data) : err);
}

static void piece_done(struct writer_job *job, enum sg_err err)
{
    struct lane_loading *l = loading_of(job);
    struct lane_slot *s = l->slot;
    struct lane_piece *p = l->piece;
    s->opening = false;
    l->piece = NULL;
    (void)snprintf(p->why, sizeof p->why, "%s", l->why);
    if (err != SG_OK) {
        give_up(s, p->why);
    } else {
        FAULT_POINT("restore.piece");
        l->pieces_count++;
        l->expected = p->next;
        l->touched_ms = loop_now_ms(s->lane->loop);
        if (digest_is_none(&l->expected)) {
            step(s);
        }
    }
    p->done(p, err);
}

static void begin_loading(struct lane_slot *s)
{
    struct lane_loading *l = mem_zalloc(1, sizeof *l);
    l->slot = s;
    l->backup = s->place.backup;
    l->expected = s->place.backup;
    l->committed = (struct restore){
        .floor = s->place.floor,
        .voters_count = s->place.founders_count,
        .recovery = {.why = span_str("restored from a backup"), .time_ms = s->place.restored_ms}};
    memcpy(l->committed.voters, s->place.founders, sizeof l->committed.voters);
    s->loading = l;
    lane_slot_stage(s, SLOT_LOADS);
}

bool lane_slot_wants_piece(const struct lane_slot *s, uint64_t *number)
{
    const struct lane_loading *l = s->loading;
    *number = l == NULL ? 0 : l->pieces_count;
    if (s->opening || s->lane->leaving || digest_is_none(&s->place.backup)) {
        return false;
    }
    return l == NULL ? s->stage == SLOT_AWAITS : is_wanted(s) && !digest_is_none(&l->expected);
}

enum sg_err lane_slot_load(struct lane_slot *s, struct lane_piece *p)
{
    const struct digest own = digest_of(p->data);
    const struct digest chain = restore_chain(&own, &p->next);
    const struct digest *expected = s->loading != NULL ? &s->loading->expected : &s->place.backup;
    struct kv *kv = s->lane->kv;
    uint64_t number;
    CHECK(lane_slot_wants_piece(s, &number));
    if (memcmp(&chain, expected, sizeof chain) != 0) {
        return SG_INVALID;
    }
    if (kv->ops->free_bytes(kv->impl) < ROOM_MIN_BYTES) {
        return SG_BUSY;
    }
    if (s->loading == NULL) {
        begin_loading(s);
    }
    s->opening = true;
    s->loading->piece = p;
    s->loading->job = (struct writer_job){.run = piece_run, .done = piece_done, .size_bytes = p->data.n};
    writer_submit(s->lane->writer, &s->loading->job);
    return SG_OK;
}

bool lane_slot_restore_tick(struct lane_slot *s)
{
    if (s->loading == NULL) {
        return s->stage == SLOT_HERE && s->place.floor > s->judged_floor && supersede(s);
    }
    if (!s->opening && !is_wanted(s)) {
        give_up(s, "the restore operation has ended, so this node no longer needs the backup");
    } else if (!s->opening && loop_now_ms(s->lane->loop) - s->loading->touched_ms >= RESTORE_IDLE_MS) {
        give_up(s, "the backup upload stalled: 'shardgate backup restore' stopped sending data");
    }
    return true;
}
