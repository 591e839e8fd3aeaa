#include "supervisor/node/cluster/progress.h"

#include <inttypes.h>
#include <string.h>

#include "proto/base/fault.h"
#include "proto/base/mem.h"
#include "storage/log.h"
#include "supervisor/node/node_impl.h"

#define META_PROGRESS "progress" /* is_healing(1), then run(8) tick(8) of each peer and of each own run. */
#define POSITION_SIZE ((size_t)16)
#define HEAD_SIZE (1 + NODES_MAX * POSITION_SIZE)

CHECK_STATIC(NODES_MAX <= 32, "a set of nodes has a bit for each");

/* --- The record ------------------------------------------------------------------------------------- */

static void positions_encode(const struct disk_position *p, size_t count, struct bytes *out)
{
    for (size_t i = 0; i < count; i++) {
        be64_put(bytes_extend(out, 8), p[i].run);
        be64_put(bytes_extend(out, 8), p[i].tick);
    }
}

static void positions_decode(const uint8_t *at, size_t count, struct disk_position *out)
{
    for (size_t i = 0; i < count; i++, at += POSITION_SIZE) {
        out[i] = (struct disk_position){be64_get(at), be64_get(at + 8)};
    }
}

enum sg_err progress_record_get(struct kv *kv, struct kv_txn *txn, struct progress_record *out)
{
    struct span value;
    enum sg_err err = meta_get(kv, txn, META_PROGRESS, &value);
    *out = (struct progress_record){.runs_count = 0};
    if (err != SG_OK) {
        return err;
    }
    if (value.n < HEAD_SIZE || value.n > HEAD_SIZE + NODE_RUNS_KEPT * POSITION_SIZE ||
        (value.n - HEAD_SIZE) % POSITION_SIZE != 0) {
        return SG_CORRUPT;
    }
    out->is_healing = value.p[0] != 0;
    out->runs_count = (value.n - HEAD_SIZE) / POSITION_SIZE;
    positions_decode(value.p + 1, NODES_MAX, out->seen);
    positions_decode(value.p + HEAD_SIZE, out->runs_count, out->runs);
    return SG_OK;
}

/* A run that is older than all that are kept cannot be checked. */
bool progress_record_covers(const struct progress_record *record, struct disk_position p)
{
    bool is_covered = record->runs_count == NODE_RUNS_KEPT && p.tick < record->runs[0].tick;
    for (size_t i = 0; i < record->runs_count; i++) {
        is_covered = is_covered || (record->runs[i].run == p.run && record->runs[i].tick >= p.tick);
    }
    return is_covered;
}

static void record_append(struct progress_record *record, struct disk_position p)
{
    if (record->runs_count == NODE_RUNS_KEPT) {
        memmove(record->runs, record->runs + 1, --record->runs_count * sizeof p);
    }
    record->runs[record->runs_count++] = p;
}

/* The upper half of a run names the data directory, so a replaced disk is not judged by the old one's positions. */
static uint64_t directory_of(uint64_t run)
{
    return run >> 32;
}

static void begin_run(struct node *n)
{
    struct progress *p = &n->progress;
    uint64_t tick = 0;
    for (size_t i = 0; i < p->record.runs_count; i++) {
        tick = p->record.runs[i].tick > tick ? p->record.runs[i].tick : tick;
    }
    uint64_t run = directory_of(be64_get(n->identity.b)) << 32 | (loop_random(n->lanes[0].loop) & UINT32_MAX);
    record_append(&p->record, (struct disk_position){run, tick + 1});
    p->has_run = true;
    p->is_changed = true;
}

enum sg_err progress_load(struct node *n)
{
    struct kv *kv = n->options.lanes[0].kv;
    struct kv_txn *txn;
    enum sg_err err = kv_begin(kv, false, &txn);
    if (err != SG_OK) {
        return err;
    }
    err = progress_record_get(kv, txn, &n->progress.record);
    kv_abort(kv, txn);
    n->progress.must_check = err != SG_NOTFOUND;
    return err == SG_NOTFOUND || err == SG_CORRUPT ? SG_OK : err;
}

/* --- Storing it ------------------------------------------------------------------------------------- */

static enum sg_err store_run(struct writer_job *job, struct kv *kv, struct kv_txn *txn)
{
    return meta_keep(kv, txn, META_PROGRESS, span_bytes(&CONTAINER_OF(job, struct progress, job)->writing));
}

static void store_done(struct writer_job *job, enum sg_err err)
{
    struct progress *p = CONTAINER_OF(job, struct progress, job);
    p->is_writing = false;
    p->is_changed = p->is_changed || err != SG_OK;
    p->stored = err == SG_OK ? p->writing_position : p->stored;
}

/* Lazily, so that a busy store makes no commit for it. */
static void store(struct node *n)
{
    struct progress *p = &n->progress;
    bytes_clear(&p->writing);
    *bytes_extend(&p->writing, 1) = p->record.is_healing;
    positions_encode(p->record.seen, NODES_MAX, &p->writing);
    positions_encode(p->record.runs, p->record.runs_count, &p->writing);
    p->writing_position = p->record.runs[p->record.runs_count - 1];
    p->is_changed = false;
    p->is_writing = true;
    p->job = (struct writer_job){
        .run = store_run, .done = store_done, .size_bytes = 2 * p->writing.n, .lazy = true};
    writer_submit(n->lanes[0].writer, &p->job);
}

static void watch_healing(struct node *n)
{
    struct progress *p = &n->progress;
    struct group_status catalog = {.leader = 0};
    uint64_t now_ms = loop_now_ms(n->lanes[0].loop);
    if (n->catalog != NULL) {
        group_status(n->catalog, &catalog);
    }
    if (p->healing_ms == 0 || catalog.leader == 0 || catalog.is_unverified || catalog.is_rebuilding) {
        p->healing_ms = now_ms;
    } else if (now_ms - p->healing_ms >= NODE_HEALED_MS) {
        p->record.is_healing = false;
        p->is_changed = true;
    }
}

void progress_tick(struct node *n)
{
    struct progress *p = &n->progress;
    bool has_written = false;
    if (n->model->level.level < LEVEL_ROLLBACK || !progress_is_idle(n)) {
        return;
    }
    for (size_t i = 0; i < n->options.lanes_count; i++) {
        has_written = atomic_exchange(&n->lanes[i].has_written, false) || has_written;
    }
    if (!p->has_run) {
        begin_run(n);
    } else if (has_written) {
        p->record.runs[p->record.runs_count - 1].tick++;
        p->is_changed = true;
    }
    if (p->record.is_healing) {
        watch_healing(n);
    }
    if (p->is_changed) {
        store(n);
    }
}

bool progress_is_idle(const struct node *n)
{
    return !n->progress.is_writing && n->progress.lanes_left == 0;
}

/* --- Going back ------------------------------------------------------------------------------------- */

struct lane_note {
    struct lane_unverify request;
    struct node *node;
};

/* The record takes the evidence in only now that every log is marked, so a crash before this finds it again. */
static void lane_marked(struct lane_unverify *request)
{
    struct lane_note *note = CONTAINER_OF(request, struct lane_note, request);
    struct node *n = note->node;
    struct progress *p = &n->progress;
    mem_free(note);
    if (--p->lanes_left > 0) {
        return;
    }
    for (size_t i = 0; i < NODES_MAX; i++) {
        if (p->lost[i].tick != 0) {
            record_append(&p->record, p->lost[i]);
            p->lost[i] = (struct disk_position){0};
        }
    }
    begin_run(n);
}

static void go_back(struct node *n, uint64_t from, struct disk_position seen)
{
    struct progress *p = &n->progress;
    struct log_scope scope = node_scope(n);
    p->lost[from - 1] = seen;
    if (p->lanes_left > 0) {
        return;
    }
    LOG(NODE_ROLLED_BACK, &scope, "peer=%s", n->founders[from - 1].name);
    p->record.is_healing = true;
    p->healing_ms = 0;
    p->lanes_left = n->options.lanes_count;
    for (size_t i = 0; i < n->options.lanes_count; i++) {
        struct lane_note *note = mem_zalloc(1, sizeof *note);
        note->node = n;
        note->request.lane = &n->lanes[i];
        note->request.reply_to = n->lanes[0].loop;
        note->request.done = lane_marked;
        lane_unverify(&note->request);
    }
}

/* --- Peers ------------------------------------------------------------------------------------------ */

/* The peer replaces its evidence with a newer position, so it gets none before that evidence was checked. */
void progress_tell(const struct node *n, uint64_t to, struct message_formats *out)
{
    const struct progress *p = &n->progress;
    if (to < 1 || to > NODES_MAX) {
        return;
    }
    out->seen = p->record.seen[to - 1];
    out->own = (p->checked & 1u << (to - 1)) != 0 ? p->stored : (struct disk_position){0};
}

void progress_hear(struct node *n, uint64_t from, const struct message_formats *f)
{
    struct progress *p = &n->progress;
    struct disk_position *seen = &p->record.seen[from - 1];
    bool is_ours = f->seen.tick != 0 && directory_of(f->seen.run) == directory_of(be64_get(n->identity.b));
    if (f->own.tick > seen->tick ||
        (f->own.tick != 0 && directory_of(f->own.run) != directory_of(seen->run))) {
        *seen = f->own;
        p->is_changed = true;
    }
    if (!is_ours || progress_record_covers(&p->record, f->seen) || FAULT_BUG("old-disk-believed")) {
        p->checked |= 1u << (from - 1);
        return;
    }
    p->checked &= ~(1u << (from - 1));
    p->must_check = true;
    if (n->state == NODE_RUNNING) {
        go_back(n, from, f->seen);
    }
}

bool progress_admits(const struct node *n, uint64_t from)
{
    const struct progress *p = &n->progress;
    return p->lanes_left == 0 && (!p->must_check || (p->checked & 1u << (from - 1)) != 0);
}
