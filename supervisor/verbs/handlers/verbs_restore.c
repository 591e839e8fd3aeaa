/* backup restore of one shard (supervisor/catalog/restore.c): the catalog's leader asks every node what it has of the
 * shard and decides; then the tool brings the backup to the nodes that are to hold it. */
#include <string.h>

#include "proto/base/mem.h"
#include "supervisor/node/control/placing.h"
#include "supervisor/verbs/json.h"
#include "supervisor/verbs/verbs.h"

static bool take_digest(struct call *c, const char *name, struct digest *out)
{
    struct span given = request_arg(&c->request, name);
    if (given.n != DIGEST_SIZE) {
        call_fail(c, SG_INVALID,
                  "%s: must be a digest of %d bytes. Use 'shardgate backup restore', which computes it from "
                  "the backup file",
                  name, DIGEST_SIZE);
        return false;
    }
    memcpy(out->b, given.p, DIGEST_SIZE);
    return true;
}

/* --- One node's replica --------------------------------------------------------------------- */

void verb_replica_state(struct call *c, struct lane_slot *slot)
{
    struct group_status g = {.stopped = true};
    uint32_t voters = 0;
    if (slot != NULL && slot->shard != NULL) {
        group_status(shard_group(slot->shard), &g);
    }
    for (size_t i = 0; i < g.replicas_count; i++) {
        voters |= g.replicas[i].is_voter ? 1u << (g.replicas[i].node - 1) : 0;
    }
    bool is_passing = slot != NULL && slot->shard == NULL && slot->why[0] == '\0' &&
                      (slot->stage == SLOT_HERE || slot->stage == SLOT_MOVES);
    call_document(c, json_pack("{s:b,s:b,s:b,s:I,s:I,s:I}", "is_passing", is_passing, "is_sound",
                               !g.stopped && !g.is_rebuilding, "leads", !g.stopped && g.is_ready, "term",
                               (json_int_t)g.term, "last", (json_int_t)g.last_index, "voters",
                               (json_int_t)voters));
}

/* While a replica goes to another lane, that one awaits what its store may have already. */
static bool wants_piece(const struct call *c, const struct lane_slot *slot, uint64_t *number)
{
    return slot != NULL && !atomic_load(&c->node->relocation.is_on) && lane_slot_wants_piece(slot, number);
}

/* wants: the piece that is to come next; null: none, or not now. */
static void answer_wants(struct call *c, const struct lane_slot *slot)
{
    uint64_t number = 0;
    bool wants = wants_piece(c, slot, &number);
    call_document(
        c, json_pack("{s:i,s:o}", "v", 1, "wants", wants ? json_integer((json_int_t)number) : json_null()));
}

struct piece_call {
    struct lane_piece piece;
    struct call *call;
    struct lane_slot *slot;
};

static void piece_is_written(struct lane_piece *piece, enum sg_err err)
{
    struct piece_call *p = CONTAINER_OF(piece, struct piece_call, piece);
    if (err == SG_OK) {
        answer_wants(p->call, p->slot);
    } else {
        call_fail(p->call, err, "node %s cannot restore the shard: %s", p->call->node->self->name,
                  piece->why);
    }
}

/* Any piece but the one that is wanted does nothing: so it may come twice, and whoever asks hears where to go on. */
void verb_restore_piece(struct call *c, struct lane_slot *slot)
{
    uint64_t number;
    uint64_t wanted;
    if (!call_number(c, "piece", UINT64_MAX, &number)) {
        return;
    }
    if (!wants_piece(c, slot, &wanted) || number != wanted) {
        answer_wants(c, slot);
        return;
    }
    struct piece_call *p = arena_alloc(&c->arena, sizeof *p);
    *p = (struct piece_call){.piece = {.data = request_arg(&c->request, "data"), .done = piece_is_written},
                             .call = c,
                             .slot = slot};
    if (!take_digest(c, "next", &p->piece.next)) {
        return;
    }
    enum sg_err err = lane_slot_load(slot, &p->piece);
    if (err == SG_BUSY) {
        call_fail(c, SG_REFUSED,
                  "node %s does not have enough disk space for the backup. Check its free space with "
                  "'shardgate nodes show %s'",
                  c->node->self->name, c->node->self->name);
    } else if (err != SG_OK) {
        call_fail(c, err,
                  "this chunk does not belong to the backup that the restore started with. Repeat the "
                  "command with the original backup file");
    }
}

/* --- The catalog's leader ---------------------------------------------------------------------- */

struct survey {
    struct call *call;
    struct catalog_restore wish;
    uint64_t version; /* Of the catalog, when the nodes were asked. */
    size_t open_count;
    bool is_unclear; /* A node that is there has not said what it has. */
    struct survey_question {
        struct survey *survey;
        uint64_t node;
    } questions[NODES_MAX];
};

static void decide(struct call *c, const struct catalog_restore *wish)
{
    struct span name;
    char why[512];
    arena_reset(&c->exec.arena);
    enum sg_err err =
        catalog_plan_restore(c->node->model, wish, &c->exec.arena, &c->exec.plan, &name, why, sizeof why);
    c->exec.operation = name.n == 0 ? NULL : arena_cstr(&c->exec.arena, name);
    c->exec.waits_as = NULL;
    if (err != SG_OK) {
        call_fail(c, err, "%s", why);
    } else if (c->exec.plan.changes_count == 0 || call_flag(c, "dry_run")) {
        plan_answer(c, false, c->node->model->version);
    } else if (name.n > 0 || plan_wait(c, RIGHT_ADMIN)) {
        plan_propose(c);
    }
}

static void survey_end(struct survey *s)
{
    struct call *c = s->call;
    if (--s->open_count > 0) {
        return;
    }
    if (!c->node->catalog_ready || c->node->model->version != s->version) {
        call_retry(c, SG_UNAVAILABLE,
                   "the cluster's configuration changed while the nodes were being checked for the restore");
    } else if (s->is_unclear) {
        call_retry(c, SG_BUSY, "a running node has not yet reported the state of its replica");
    } else {
        decide(c, &s->wish);
    }
    mem_free(s);
}

static uint64_t number_of(const json_t *o, const char *key)
{
    return (uint64_t)json_integer_value(json_object_get(o, key));
}

static void survey_heard(void *token, struct bytes *encoded)
{
    const struct survey_question *q = token;
    struct survey *s = q->survey;
    struct arena a = ARENA_INIT;
    struct reply r;
    bool is_answer = reply_decode(span_bytes(encoded), &a, &r) == SG_OK && r.err == SG_OK;
    json_t *o = is_answer ? json_loadb((const char *)r.json.p, r.json.n, 0, NULL) : NULL;
    s->is_unclear = s->is_unclear || !json_is_false(json_object_get(o, "is_passing"));
    s->wish.seen[q->node - 1] =
        (struct catalog_seen){.is_sound = json_is_true(json_object_get(o, "is_sound")),
                              .leads = json_is_true(json_object_get(o, "leads")),
                              .term = number_of(o, "term"),
                              .last = number_of(o, "last"),
                              .voters = (uint32_t)number_of(o, "voters")};
    json_decref(o);
    arena_release(&a);
    bytes_release(encoded);
    survey_end(s);
}

/* All nodes, not the shard's alone: a replica that was to go, or a standby, may be what is left of it. */
static void survey(struct call *c, const struct catalog_restore *wish)
{
    struct node *n = c->node;
    struct survey *s = mem_zalloc(1, sizeof *s);
    *s = (struct survey){.call = c, .wish = *wish, .version = n->model->version, .open_count = 1};
    for (size_t i = 0; i < n->model->nodes_count; i++) {
        const struct node_settings *row = &n->model->nodes[i];
        struct request_arg name = {span_str("node"), row->name};
        const struct request r = {.kind = REQUEST_REPLICA_STATE,
                                  .routing_number = wish->routing_number,
                                  .timeout_ms = RESTORE_ASK_MS,
                                  .args = &name,
                                  .args_count = 1};
        bool is_self = row->id == n->self->id;
        if (!is_self && placing_has_next(n, row)) {
            s->wish.empty |= 1u << (row->id - 1);
        } else if (is_self || (member_is_alive(n, row->id) && n->members[row->id - 1].is_usable)) {
            s->wish.answering |= 1u << (row->id - 1);
            s->questions[row->id - 1] = (struct survey_question){s, row->id};
            s->open_count++;
            route_own(n, &r, survey_heard, &s->questions[row->id - 1]);
        }
    }
    survey_end(s);
}

void verb_backup_restore(struct call *c, struct lane_slot *slot)
{
    const struct request *r = &c->request;
    int64_t now_ms = loop_wall_ms(c->lane->loop);
    /* It takes the place of all that any second person was ever asked about in that shard. */
    struct catalog_restore wish = {.routing_number = r->routing_number,
                                   .by = span_str(c->name),
                                   .reason = request_arg(r, "reason"),
                                   .now_ms = now_ms > 0 ? now_ms : 1,
                                   .is_forced = call_flag(c, "force"),
                                   .needs_second = c->four_eyes != 0,
                                   .identities = request_arg(r, "identities")};
    char cluster[NAME_SIZE_MAX + 1];
    (void)slot;
    if (!take_digest(c, "backup", &wish.backup) || !call_number(c, "term", 0, &wish.term) ||
        !call_number(c, "last", 0, &wish.last) || !call_number(c, "oldest_key", 0, &wish.oldest_key) ||
        !call_number(c, "newest_key", 0, &wish.newest_key)) {
        return;
    }
    if (wish.reason.n == 0 || wish.reason.n > REASON_SIZE_MAX) {
        call_fail(c, SG_INVALID,
                  "a restore needs a reason of 1 to %d bytes, which is recorded in the audit trail",
                  REASON_SIZE_MAX);
    } else if (wish.term / RESTORE_TERMS >= RESTORES_MAX || digest_is_none(&wish.backup)) {
        call_fail(c, SG_INVALID,
                  "the backup's header has an invalid Raft term or digest. Check the file with 'shardgate "
                  "backup verify FILE'");
    } else if (!span_is(request_arg(r, "cluster"), c->node->cluster)) {
        call_fail(c, SG_REFUSED,
                  "the backup belongs to cluster %s, but this cluster is %s. Use a backup of this cluster",
                  span_cstr(request_arg(r, "cluster"), cluster, sizeof cluster), c->node->cluster);
    } else {
        survey(c, &wish);
    }
}
