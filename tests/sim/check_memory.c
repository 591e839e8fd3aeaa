/* What a node keeps in memory (I-10).
 *
 * While it works: no more than its requests, writes and cached entries explain.
 * When all is done: what a process keeps that just started on the same disk. */
#include <inttypes.h>

#include "shard/duties/twins.h"
#include "shard/state/state.h"
#include "shard/upload/upload.h"
#include "supervisor/node/node_impl.h"
#include "tests/sim/check.h"

/* Snapshots on their way, files being built or uploaded, answers, frames. */
#define WORKING_MAX_BYTES (16u << 20)
#define GROUP_MAX_BYTES (64u << 10)
#define DECODED_FACTOR 8 /* What requests and writes take in all their forms. */
/* A snapshot is in memory here, not in a file: those that are sent and one that comes. */
#define SPOOLS_MAX (SNAPSHOT_SENDERS_MAX + 1)
#define SPOOLED_RECORD_BYTES 300
/* Arenas and arrays keep the size that they once had: the node's for a frame, the journal's for its records. */
#define LEFT_MAX_BYTES (1u << 20)
#define LEFT_MAX_BLOCKS 60

/* By all groups' caches. */
static struct kept cached(struct sim_host *h)
{
    struct kept sum = {0, 0};
    for (unsigned number = 0; number < SIM_GROUPS_MAX; number = check_next(h->sim, number)) {
        const struct group *g = check_group(h, number);
        sum.bytes += g == NULL ? 0 : g->cache.size_bytes;
        sum.blocks += g == NULL ? 0 : g->cache.count;
    }
    return sum;
}

/* A node that has lost its rows gets those of the others. */
static uint64_t rows_most(struct sim *s, unsigned lane)
{
    uint64_t most = 0;
    for (struct sim_host *h = s->hosts; h < s->hosts + s->plan.nodes; h++) {
        uint64_t rows = lane < h->lanes_count ? mem_kv_count(h->lanes[lane].disk, KV_STATE) : 0;
        most = rows > most ? rows : most;
    }
    return most;
}

void memory_look(struct sim_host *h)
{
    uint64_t most = WORKING_MAX_BYTES;

    if (h->memory <= most) {
        return;
    }
    most += 2 * cached(h).bytes + GROUP_MAX_BYTES +
            DECODED_FACTOR * (h->node->calls_bytes + h->node->shared_bytes);
    for (unsigned i = 0; i < h->lanes_count; i++) {
        const struct lane *l = &h->node->lanes[i];
        most += GROUP_MAX_BYTES * l->slots_count + DECODED_FACTOR * writer_pending_bytes(l->writer);
        most += (uint64_t)SPOOLS_MAX * SPOOLED_RECORD_BYTES * rows_most(h->sim, i);
    }
    if (h->memory > most) {
        sim_fail(h->sim, "I-10",
                 "%s holds %" PRIu64 " bytes; its requests, writes and cached entries explain %" PRIu64,
                 h->name, h->memory, most);
    }
}

/* A leader remembers the files that a bank may still ask for: UPLOADS_OPEN_MAX a shard. */
static struct kept open_files(struct sim_host *h)
{
    struct kept sum = {0, 0};
    for (unsigned number = 1; number <= h->sim->plan.shards; number++) {
        const struct group *g = check_group(h, number);
        struct kv *kv = host_kv(h, check_group_id(number));
        struct arena a = ARENA_INIT;
        struct file_row *files;
        struct kv_txn *txn;
        struct rows rows;
        size_t count = 0;
        if (g == NULL || !g->told.is_ready || kv_begin(kv, false, &txn) != SG_OK) {
            continue;
        }
        rows_init(&rows, kv, txn, g->o.id);
        if (state_files_open_work(&rows, &a, &files, &count) == SG_OK) {
            sum.bytes += count * (sizeof(struct upload) + FILE_NAME_SIZE_MAX);
            sum.blocks += 2 * count; /* Each, and its name at the bank. */
        }
        rows_release(&rows);
        kv_abort(kv, txn);
        arena_release(&a);
    }
    return sum;
}

/* Entries may be kept for a replica that is lost, and files are open while a bank may
 * ask: both are limited by themselves. */
static struct kept kept_by(struct sim_host *h)
{
    struct kept c = cached(h);
    struct kept files = open_files(h);
    c.bytes = c.bytes + files.bytes < h->memory ? c.bytes + files.bytes : h->memory;
    c.blocks += files.blocks;
    return (struct kept){.bytes = h->memory - c.bytes, .blocks = h->memory_blocks - c.blocks};
}

static bool is_whole(const struct sim_host *h)
{
    return h->up && !h->lost && h->rotted == 0;
}

void memory_note(struct sim *s)
{
    for (unsigned i = 0; i < s->plan.nodes; i++) {
        if (is_whole(&s->hosts[i])) {
            s->checker->kept[i] = kept_by(&s->hosts[i]);
        }
    }
}

/* What a leader remembers of the payments it accepted in a day: limited by itself. */
static uint64_t remembered_max(const struct sim *s)
{
    uint64_t most = (uint64_t)s->plan.shards * TWINS_MAX;
    uint64_t slots = 4 * s->stats.accepted; /* A table is at least a quarter full after it grew. */
    return (slots < most ? slots : most) * sizeof(struct twin);
}

void memory_compare(struct sim *s)
{
    uint64_t left_max = LEFT_MAX_BYTES + remembered_max(s);
    for (unsigned i = 0; i < s->plan.nodes; i++) {
        struct sim_host *h = &s->hosts[i];
        struct kept before = s->checker->kept[i];
        struct kept now;
        if (!is_whole(h)) {
            continue;
        }
        now = kept_by(h);
        if (before.bytes > now.bytes + left_max ||
            before.blocks > now.blocks + LEFT_MAX_BLOCKS + s->plan.shards) {
            sim_fail(s, "I-10",
                     "%s kept %" PRIu64 " bytes in %" PRIu64
                     " blocks when all was done; started anew it has %" PRIu64 " in %" PRIu64,
                     h->name, before.bytes, before.blocks, now.bytes, now.blocks);
        }
    }
}
