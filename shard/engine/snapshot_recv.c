#include "shard/engine/snapshot.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "proto/base/fault.h"
#include "proto/base/mem.h"
#include "shard/engine/guards.h"
#include "shard/engine/trail.h"

/* Chunks gather here until all are there; only then libraft hears of it. */
struct snapshot_stage {
    uint64_t from, transfer_id, term;
    struct snapshot_head head;
    struct spool *spool;
    struct digester digester;
    uint64_t received;
};

/* --- The stage -------------------------------------------------------------------- */

static void stage_free(struct group *g, struct snapshot_stage *stage)
{
    if (stage->spool != NULL) {
        install_drop_spool(g, stage->spool);
    }
    bytes_release(&stage->head.conf);
    mem_free(stage);
}

void snapshot_recv_stop(struct group *g)
{
    if (g->stage != NULL) {
        stage_free(g, g->stage);
        g->stage = NULL;
    }
}

/* Rows that are lost are wanted behind the log, too. */
bool snapshot_recv_is_late(const struct group *g)
{
    return g->stage != NULL && !g->rebuild.is_on && g->commit >= g->stage->head.index;
}

static void send_ack(struct group *g, uint64_t to, const struct message_snapshot_chunk *c, uint64_t received)
{
    struct message m = {.kind = MESSAGE_SNAPSHOT_ACK, .group = g->o.id};
    m.snapshot_ack = (struct message_snapshot_ack){
        .term = g->raft.current_term, .transfer_id = c->transfer_id, .received = received};
    send_hold(g, to, &m);
    group_later(g);
}

static bool chunk_is_sane(const struct message_snapshot_chunk *c)
{
    if (c->version != SNAPSHOT_VERSION || c->term == 0 || c->last_index == 0 || c->last_term == 0 ||
        c->last_term > c->term || c->conf_index == 0 || c->conf_index > c->last_index) {
        return false;
    }
    if (c->total_size == 0 || c->total_size > SNAPSHOT_SIZE_MAX_BYTES || c->offset > c->total_size ||
        c->data.n == 0 || c->data.n > c->total_size - c->offset) {
        return false;
    }
    return guard_g11_configuration(c->conf);
}

static void stage_new(struct group *g, uint64_t from, const struct message_snapshot_chunk *c)
{
    snapshot_recv_stop(g);
    struct snapshot_stage *stage = mem_zalloc(1, sizeof(*stage));
    stage->from = from;
    stage->transfer_id = c->transfer_id;
    stage->term = c->term;
    stage->head = (struct snapshot_head){.index = c->last_index,
                                         .term = c->last_term,
                                         .conf_index = c->conf_index,
                                         .total_size = c->total_size,
                                         .checksum = c->checksum};
    bytes_set(&stage->head.conf, c->conf);
    stage->spool = spool_new(g->o.spool_dir);
    digester_init(&stage->digester);
    g->stage = stage;
}

static bool is_same(const struct snapshot_stage *stage, uint64_t from, const struct message_snapshot_chunk *c)
{
    return stage != NULL && stage->from == from && stage->transfer_id == c->transfer_id &&
           stage->term == c->term && stage->head.index == c->last_index &&
           stage->head.total_size == c->total_size && stage->head.checksum == c->checksum;
}

void snapshot_recv_message(struct group *g, struct raft_message *rm)
{
    const struct snapshot_stage *stage = g->stage;
    rm->type = RAFT_INSTALL_SNAPSHOT;
    rm->server_id = stage->from;
    rm->install_snapshot = (struct raft_install_snapshot){
        .version = 0,
        .term = stage->term,
        .last_index = stage->head.index,
        .last_term = stage->head.term,
        .conf_index = stage->head.conf_index,
    };
    conf_decode(span_bytes(&stage->head.conf), &rm->install_snapshot.conf);
}

/* Like libraft's own test: nothing to do then but say so. */
static bool has_all(const struct group *g, const struct message_snapshot_chunk *c)
{
    return trail_snapshot_index(&g->raft) >= c->last_index ||
           trail_term(&g->raft, c->last_index) == c->last_term;
}

/* true: that was the last one, and all is there. */
static bool stage_append(struct group *g, uint64_t from, const struct message_snapshot_chunk *c)
{
    struct snapshot_stage *stage = g->stage;
    if (spool_append(stage->spool, c->data) != SG_OK) {
        LOG(SNAPSHOT_REFUSED, &g->scope, "from=%" PRIu64 " why=\"not enough disk space to stage it\"", from);
        snapshot_recv_stop(g);
        send_ack(g, from, c, UINT64_MAX);
        return false;
    }
    digester_add(&stage->digester, c->data);
    stage->received += c->data.n;
    send_ack(g, from, c, stage->received);
    if (stage->received < stage->head.total_size) {
        return false;
    }
    if (snapshot_checksum(&stage->digester) != stage->head.checksum) {
        LOG(SNAPSHOT_DAMAGED, &g->scope, "from=%" PRIu64 " index=%" PRIu64, stage->from, stage->head.index);
        snapshot_recv_stop(g);
        return false;
    }
    return true;
}

static void rows_gather(struct group *g);

/* All is there for a replica whose rows are lost. true: libraft is not to hear of it:
 * they come under the log as it is, or are of no use. Ahead of the log they are a
 * snapshot like any other. */
static bool is_for_rows(struct group *g)
{
    const struct snapshot_head *head = &g->stage->head;
    if (!g->rebuild.is_on || head->index > g->last_index) {
        return false;
    }
    if (rebuild_fits(g, head->index, head->term) &&
        salvage_is_whole(g, g->raft.last_stored, trail_term(&g->raft, g->raft.last_stored))) {
        rows_gather(g);
    }
    snapshot_recv_stop(g);
    return true;
}

bool snapshot_recv_chunk(struct group *g, uint64_t from, const struct message_snapshot_chunk *c)
{
    if (!chunk_is_sane(c)) {
        LOG(MESSAGE_MALFORMED, &g->scope, "kind=snapshot_chunk from=%" PRIu64, from);
        return false;
    }
    if (!guard_g7_may_install(&g->raft) || g->rebuild.is_installing) {
        return false; /* The sender's timer, or libraft, comes back to it. */
    }
    if (c->term < g->raft.current_term || (c->term == g->raft.current_term && g->raft.state == RAFT_LEADER)) {
        send_ack(g, from, c, UINT64_MAX);
        return false;
    }
    /* A leader has sent entries that did not fit before it sends a snapshot, so it is
     * known. Nobody else fills our disk, whatever term is claimed. */
    if (!FAULT_BUG("snapshot-of-anybody") && (c->term != g->raft.current_term || role_leader(g) != from)) {
        return false;
    }
    if (!g->rebuild.is_on && has_all(g, c)) {
        send_ack(g, from, c, c->total_size);
        return false;
    }
    if (!is_same(g->stage, from, c)) {
        if (g->stage != NULL && g->stage->term > c->term) {
            return false;
        }
        if (c->offset != 0) {
            send_ack(g, from, c, 0);
            return false;
        }
        /* It is written twice, to the spool and then as rows. */
        if (g->o.kv->ops->free_bytes(g->o.kv->impl) / 2 < c->total_size) {
            LOG(SNAPSHOT_REFUSED, &g->scope,
                "from=%" PRIu64 " bytes=%" PRIu64 " why=\"not enough disk space\"", from, c->total_size);
            send_ack(g, from, c, UINT64_MAX);
            return false;
        }
        stage_new(g, from, c);
    }
    if (c->offset != g->stage->received) {
        send_ack(g, from, c, g->stage->received);
        return false;
    }
    return stage_append(g, from, c) && !is_for_rows(g);
}

/* --- The installation ------------------------------------------------------------------- */

static struct install_job *take_stage(struct group *g)
{
    struct snapshot_stage *stage = g->stage;
    struct install_job *job = install_new(g);
    job->head = stage->head;
    job->spool = stage->spool;
    job->from = stage->from;
    job->transfer_id = stage->transfer_id;
    stage->head.conf = BYTES_NONE;
    stage->spool = NULL;
    return job;
}

static void rows_gather(struct group *g)
{
    struct install_job *job = take_stage(g);
    job->rows_only = true;
    job->ends_loss = g->loss_last != 0; /* is_for_rows() has looked. */
    g->rebuild.is_installing = true;
    group_later(g);
}

/* libraft's log is the snapshot from the step on, and so is what the group knows of its log. */
void snapshot_recv_gather(struct group *g, const struct raft_update *u)
{
    struct snapshot_stage *stage = g->stage;
    CHECK(stage != NULL);
    CHECK(u->snapshot.metadata.index == stage->head.index);
    struct install_job *job = take_stage(g);
    job->metadata = u->snapshot.metadata;
    job->ends_loss = g->loss_last != 0 && salvage_is_whole(g, job->head.index, job->head.term);
    persist_forget(g);
    cache_clear(&g->cache);
    conf_truncate(g, 0);
    g->last_index = job->head.index;
}

void snapshot_recv_submit(struct group *g)
{
    struct install_job *job = g->installing;
    if (job != NULL && !job->is_submitted) {
        job->is_submitted = true;
        install_submit(job);
    }
}

/* The rows are those of the snapshot. */
static void take_rows(struct group *g, const struct install_job *job)
{
    g->applied = job->head.index;
    g->ran = g->applied;
    g->digest = job->is.digest;
    g->set = job->is.said_set;
    g->has_set = true;
    compare_forget(g);
    scrub_forget(g);
    compare_note(g, g->applied, compare_state(&job->is.digest, job->is.said_set));
    g->commit = g->commit < g->applied ? g->applied : g->commit;
    if (job->ends_loss) {
        g->loss_last = 0;
    }
    rebuild_end(g);
}

bool snapshot_recv_rows(struct group *g)
{
    struct install_job *job = g->installing;
    if (job == NULL || !job->rows_only || !job->is_durable) {
        return false;
    }
    take_rows(g, job);
    snapshot_recv_end(g);
    return true;
}

bool snapshot_recv_event(struct group *g, struct event *e)
{
    struct install_job *job = g->installing;
    if (job == NULL || !job->is_durable) {
        return false;
    }
    take_rows(g, job);
    g->mark_index = job->head.index;
    g->trimmed = job->head.index;
    g->log_bytes = 0;
    g->snapshots_installed++;
    LOG(SNAPSHOT_INSTALLED, &g->scope, "index=%" PRIu64 " bytes=%" PRIu64, job->head.index,
        job->head.total_size);
    e->raft.type = RAFT_PERSISTED_SNAPSHOT;
    e->raft.persisted_snapshot.metadata = job->metadata;
    e->raft.persisted_snapshot.last = true;
    return true;
}

void snapshot_recv_drop(struct group *g)
{
    struct install_job *job = g->installing;
    snapshot_recv_stop(g);
    if (job != NULL && (!job->is_submitted || job->is_durable)) {
        raft_configuration_close(&job->metadata.configuration);
        install_free(job);
    }
}

void snapshot_recv_end(struct group *g)
{
    install_free(g->installing);
}
