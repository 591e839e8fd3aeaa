#include "shard/engine/group.h"

#include <inttypes.h>
#include <stdio.h>

#include "proto/base/mem.h"
#include "shard/engine/engine.h"
#include "shard/engine/guards.h"
#include "shard/engine/load.h"
#include "shard/engine/trail.h"

void group_stop(struct group *g)
{
    if (g->stopped) {
        return;
    }
    g->stopped = true;
    turn_stop(g);
    if (g->lost.head != NULL || g->reads.head != NULL) {
        group_later(g);
    }
}

void group_damaged(struct group *g, enum sg_err err, const char *why)
{
    if (err == SG_CORRUPT) {
        group_rows_lost(g, "%s", why);
    } else {
        group_fail(g, err, "%s", why);
    }
}

/* libraft has no event for this. A request for its vote in the next term ends a leadership or a candidacy, and gets no
 * vote, because the candidate has no log. */
static void step_down(struct group *g)
{
    char address[24];
    uint64_t other = group_replica(g, 0);
    struct raft_message rm = {.type = RAFT_REQUEST_VOTE, .server_id = other, .server_address = address};
    struct event e = {.raft.type = RAFT_RECEIVE};
    (void)snprintf(address, sizeof address, "%" PRIu64, other);
    rm.request_vote = (struct raft_request_vote){
        .version = 2, .term = g->raft.current_term + 1, .candidate_id = other, .disrupt_leader = true};
    e.raft.receive.message = &rm;
    (void)turn_step(g, &e);
}

void group_unverify(struct group *g)
{
    if (!g->stopped) {
        group_wake(g);
    }
    if (!g->stopped && g->raft.state != RAFT_FOLLOWER) {
        step_down(g);
    }
    if (!g->stopped) {
        CHECK(g->raft.state == RAFT_FOLLOWER);
        survey_stop(g);
        survey_open(g);
        group_later(g);
    }
}

bool group_is_idle(const struct group *g)
{
    return g->jobs_count == 0 && !g->turn.armed;
}

uint64_t group_replica(const struct group *g, unsigned n)
{
    for (unsigned i = 0; i < g->raft.configuration.n; i++) {
        uint64_t node = g->raft.configuration.servers[i].id;
        if (node != g->o.node && n-- == 0) {
            return node;
        }
    }
    return 0;
}

void group_free(struct group *g)
{
    CHECK(g->stopped);
    CHECK(group_is_idle(g));
    CHECK(g->waiting.head == NULL);
    CHECK(g->lost.head == NULL);
    CHECK(g->reads.head == NULL);
    raft_close(&g->raft, NULL);
    conf_truncate(g, 0);
    cache_release(&g->cache);
    mem_free(g->why);
    mem_free(g->damage);
    mem_free(g->rows_damage);
    mem_free(g->rebuild.why);
    mem_free(g);
}

/* --- Opening ---------------------------------------------------------------- */

enum sg_err group_bootstrap(struct kv *kv, struct kv_txn *txn, uint64_t id, const uint64_t *nodes,
                            size_t nodes_count)
{
    struct log_hard_state hard_state;
    struct bytes conf = BYTES_NONE;
    for (size_t i = 0; i < nodes_count; i++) {
        for (size_t j = 0; j < i; j++) {
            if (nodes[i] == nodes[j]) {
                return SG_INVALID;
            }
        }
        if (nodes[i] == 0) {
            return SG_INVALID;
        }
    }
    if (nodes_count > REPLICAS_MAX || !guard_g5_voters(nodes_count)) {
        return SG_INVALID;
    }
    enum sg_err err = log_hard_state_get(kv, txn, id, &hard_state);
    if (err != SG_NOTFOUND) {
        return err == SG_OK ? SG_EXISTS : err;
    }
    conf_encode(nodes, nodes_count, &conf);
    struct log_entry first = {.index = 1, .term = 1, .type = RAFT_CHANGE, .data = span_bytes(&conf)};
    err = log_hard_state_put(kv, txn, id, (struct log_hard_state){.term = 1, .voted_for = 0});
    if (err == SG_OK) {
        err = log_append(kv, txn, id, &first, 1);
    }
    bytes_release(&conf);
    return err;
}

static void init_raft(struct group *g)
{
    const struct group_options *o = &g->o;
    CHECK(raft_init(&g->raft, NULL, NULL, o->node, g->address) == 0);
    g->raft.tracer = NULL; /* The default one formats every trace, into memory shared by all threads. */
    raft_seed(&g->raft, (unsigned)loop_random(o->loop));
    raft_set_election_timeout(&g->raft, o->election_timeout_ms);
    raft_set_heartbeat_timeout(&g->raft, o->heartbeat_ms);
    raft_set_pre_vote(&g->raft, true);
    raft_set_max_inflight_entries(&g->raft, o->inflight_entries);
}

static struct group *group_new(const struct group_options *o)
{
    CHECK(o->node > 0);
    CHECK(o->heartbeat_ms < o->election_timeout_ms);
    struct group *g = mem_zalloc(1, sizeof(*g));
    g->o = *o;
    g->o.stored = NULL;
    g->o.inflight_entries = o->inflight_entries == 0 ? INFLIGHT_ENTRIES_MAX : o->inflight_entries;
    CHECK(g->o.inflight_entries <= INFLIGHT_ENTRIES_MAX);
    g->o.snapshot_chunk_bytes = o->snapshot_chunk_bytes == 0 ? SNAPSHOT_CHUNK_BYTES : o->snapshot_chunk_bytes;
    CHECK(g->o.snapshot_chunk_bytes <= SNAPSHOT_CHUNK_BYTES);
    g->o.install_slice_rows = o->install_slice_rows == 0 ? INSTALL_SLICE_ROWS : o->install_slice_rows;
    CHECK(g->o.install_slice_rows <= INSTALL_SLICE_ROWS);
    g->o.send_turn_bytes = o->send_turn_bytes == 0 ? SEND_TURN_BYTES : o->send_turn_bytes;
    CHECK(g->o.send_turn_bytes <= SEND_TURN_BYTES);
    CHECK(o->trailing_entries >= g->o.inflight_entries);
    g->scope = (struct log_scope){.node = o->node_name, .group = (uint32_t)o->id, .has_group = 1};
    (void)snprintf(g->address, sizeof(g->address), "%" PRIu64, o->node);
    g->timer.run = timer_run;
    g->turn.run = turn_run;
    g->compare.timer.run = compare_timer_run;
    g->reads.timer.run = read_timer_run;
    init_raft(g);
    return g;
}

/* Feed START. */
static void start(struct group *g, struct group_stored *s)
{
    struct raft_snapshot_metadata metadata;
    struct event e = {.raft.type = RAFT_START};
    e.raft.start.term = s->hard_state.term;
    e.raft.start.voted_for = s->hard_state.voted_for;
    e.raft.start.start_index = s->bounds.first;
    e.raft.start.entries = s->entries_count == 0 ? NULL : s->entries;
    e.raft.start.n_entries = (unsigned)s->entries_count;
    if (s->mark.index != 0) {
        metadata = (struct raft_snapshot_metadata){
            .index = s->mark.index, .term = s->mark.term, .configuration_index = s->mark.conf_index};
        conf_decode(s->mark.conf, &metadata.configuration);
        e.raft.start.metadata = &metadata;
    }
    g->changes = s->changes; /* libraft was given their bytes; the group keeps them. */
    g->changes_count = s->changes_count;
    s->changes = NULL;
    s->changes_count = 0;
    g->log_bytes = s->log_bytes;
    g->last_index = s->bounds.last;
    g->applied = s->applied;
    g->ran = s->applied;
    g->commit = s->applied;
    g->digest = s->digest;
    g->set = s->set;
    g->has_set = s->has_set;
    if (s->has_set) {
        compare_note(g, s->applied, compare_state(&s->digest, s->set));
    }
    g->mark_index = s->mark.index;
    g->trimmed = s->bounds.first - 1;
    g->sweep_is_due = s->has_leftovers;
    g->loss_last = s->loss_last;
    g->loss_term = s->loss_term;
    if (turn_step(g, &e) != 0) {
        s->entries = NULL; /* libraft has freed it. */
        return;
    }
    CHECK(raft_last_index(&g->raft) == g->last_index);
}

enum sg_err group_open(const struct group_options *options, struct group **out, char *why, size_t why_size)
{
    struct group_stored *stored =
        options->stored != NULL ? options->stored : group_stored_read(options->kv, options->id);
    enum sg_err err = stored->err;
    if (err != SG_OK) {
        (void)snprintf(why, why_size, "%s", stored->why);
        goto err_after_read;
    }
    struct group *g = group_new(options);
    start(g, stored);
    if (g->stopped) {
        err = g->failed;
        (void)snprintf(why, why_size, "%s", g->why);
        goto err_after_start;
    }
    rebuild_open(g, stored->distrust);
    if (stored->is_unverified) {
        survey_open(g);
    }
    group_stored_free(stored);
    timer_open(g);
    scrub_open(g);
    *out = g;
    return SG_OK;

err_after_start:
    turn_stop(g);
    loop_cancel(g->o.loop, &g->turn);
    group_free(g);
err_after_read:
    group_stored_free(stored);
    CHECK(err != SG_OK);
    return err;
}

/* --- For people -------------------------------------------------------------- */

static void status_replica(const struct group *g, const struct raft_server *server, struct group_replica *out)
{
    raft_index match = 0;
    bool leads = g->raft.state == RAFT_LEADER;
    out->node = server->id;
    out->is_voter = server->role == RAFT_VOTER;
    out->is_leader = server->id == role_leader(g);
    if (leads && raft_match_index(&g->raft, server->id, &match) == 0) {
        out->match_index = match;
    }
    if (leads && server->id == g->o.node) {
        out->is_recent = true;
    }
    for (size_t i = 0; i < g->peers_count; i++) {
        const struct peer *p = &g->peers[i];
        if (leads && p->node == server->id) {
            out->is_recent = peer_is_heard(g, p);
            out->installing = p->sender != NULL;
            out->is_rebuilding = p->rebuilding || p->distrusted || resend_is_pending(g, p);
            out->is_new = p->rebuilding && p->is_new;
            out->is_distrusted = p->distrusted;
            out->differs = p->compared.differs;
            out->has_counted = p->compared.counted;
        }
    }
}

void group_status(const struct group *g, struct group_status *out)
{
    *out = (struct group_status){
        .id = g->o.id,
        .term = g->raft.current_term,
        .voted_for = g->raft.voted_for,
        .leader = role_leader(g),
        .transferee = raft_transferee(&g->raft),
        .is_leader = !g->stopped && g->raft.state == RAFT_LEADER,
        .is_ready = role_is_ready(g),
        .is_changing = g->raft.configuration_uncommitted_index != 0 || member_is_catching_up(g),
        .is_asleep = group_is_asleep(g),
        .stopped = g->stopped,
        .failed = g->failed,
        .why = g->why != NULL           ? g->why
               : g->rebuild.why != NULL ? g->rebuild.why
                                        : "",
        .first_index = trail_first(&g->raft),
        .last_index = g->last_index,
        .commit_index = g->commit,
        .applied_index = g->applied,
        .ran_index = g->ran,
        .mark_index = g->mark_index,
        .digest = g->digest,
        .set = g->set,
        .elections = g->elections,
        .is_rebuilding = g->rebuild.is_on,
        .rebuilds = g->rebuild.count,
        .is_unverified = g->survey != NULL,
        .snapshots_sent = g->snapshots_sent,
        .snapshots_installed = g->snapshots_installed,
    };
    if (out->is_leader && g->compare.term == g->raft.current_term) {
        out->confirmed_index = g->compare.confirmed;
        out->is_undecided = g->compare.is_undecided;
        out->has_counted = compare_has_counted(g);
    }
    for (unsigned i = 0; i < g->raft.configuration.n && i < PEERS_MAX; i++) {
        status_replica(g, &g->raft.configuration.servers[i], &out->replicas[out->replicas_count++]);
    }
}

bool group_replica_is_near(const struct group_status *status, const struct group_replica *r)
{
    return r->is_recent && !r->installing && !r->is_rebuilding &&
           r->match_index + INFLIGHT_ENTRIES_MAX >= status->last_index;
}

const char *group_entry_type_name(uint8_t type)
{
    switch (type) {
    case RAFT_COMMAND:
        return "command";
    case RAFT_BARRIER:
        return "barrier";
    case RAFT_CHANGE:
        return "change";
    default:
        return "unknown";
    }
}
