/* One shard comes back from a backup while the cluster runs: what that changes in the catalog. Pure.
 *
 * The shard's replicas are lost, or no majority of them is left, so its log can't say how it goes on. The catalog says it
 * instead, by one number: the shard's floor, a term far above all that the group has had.
 *
 * Why a term. A replica keeps its term through everything: restarts, another lane, a store that is made anew. And each of its
 * messages tells it. So nothing else has to be stored or sent for the two lives of a group to be told apart:
 *
 *   - A replica of before never counts in the new group. What it says is of an old term, for which Raft has no ear; what it
 *     hears is further ahead than any sound replica could be (TERM_AHEAD_MAX), and is dropped. It never reaches the floor.
 *   - A node that learns of the floor stops such a replica and removes it (lane_restore.c), whenever that is: also when it
 *     comes back a year later. Then it is one that the leader takes in, if the shard wants it.
 *
 * The rows. The tool gives the backup to the nodes that are to hold the shard. Each makes the same replica of it by itself,
 * as after the loss of a whole cluster: what may have been sent is held (I-38) before any process has the rows, and with a
 * majority of these there is a leader. Whoever has not got them is taken in by that one, as any replica that begins later;
 * it has never been in this life of the group, so it has forgotten nothing. Nothing but the floor and the operation is kept
 * of how far it is: a node that dies in the middle has a replica below the floor, removes it and is given the backup again.
 *
 * What is left is a majority of the old replicas that lives on where it hears nothing of the catalog: it would take payments
 * and send files. No program can rule that out. So the restore is refused while the nodes that do not answer could be one,
 * unless a person says that they are off; and it ends only when too few of them are left that have not heard of the floor. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "proto/base/fault.h"
#include "supervisor/catalog/mover.h"

#define RESTORE_CHANGES (MOVER_CHANGES + 1) /* And the operation that it ends. */

static uint32_t bit_of(uint64_t id)
{
    return 1u << (id - 1);
}

static bool is_majority(uint32_t some, uint32_t of)
{
    return 2 * __builtin_popcount(some & of) > __builtin_popcount(of);
}

static uint32_t nodes_named(const struct catalog_model *m, const struct span *names, size_t count)
{
    uint32_t nodes = 0;
    for (size_t i = 0; i < count; i++) {
        const struct node_settings *n = catalog_node_named(m, names[i]);
        nodes |= n == NULL ? 0 : bit_of(n->id);
    }
    return nodes;
}

static const char *names_of(struct mover *p, uint32_t nodes)
{
    const char *text = "";
    for (size_t i = 0; i < p->m->nodes_count; i++) {
        const struct node_settings *n = &p->m->nodes[i];
        if ((nodes & bit_of(n->id)) != 0) {
            text = arena_printf(p->a, "%s%s%.*s", text, text[0] == '\0' ? "" : ", ", NAMED(n->name));
        }
    }
    return text;
}

/* The one of this shard that is open: a restore, or any other. NULL: there is none. */
static const struct operation_settings *open_one(const struct catalog_model *m, struct aba shard,
                                                 bool is_restore)
{
    for (size_t i = 0; i < m->operations_count; i++) {
        const struct operation_settings *o = &m->operations[i];
        if (operation_is_open(o) && o->routing_number.n == shard.n &&
            (o->kind == OPERATION_RESTORE) == is_restore) {
            return o;
        }
    }
    return NULL;
}

/* --- Is it this cluster's backup? ---------------------------------------------------------- */

/* Two clusters may have one name, as production and its rehearsal do; no data directory is in both. */
static bool has_a_node_of_ours(const struct catalog_model *m, struct span identities)
{
    for (size_t at = 0; at + IDENTITY_SIZE <= identities.n; at += IDENTITY_SIZE) {
        for (size_t i = 0; i < m->nodes_count; i++) {
            if (!catalog_is_gone(&m->nodes[i]) &&
                memcmp(identities.p + at, m->nodes[i].identity.b, IDENTITY_SIZE) == 0) {
                return true;
            }
        }
    }
    return false;
}

static enum sg_err judge_backup(struct mover *p, const struct catalog_restore *w)
{
    if (!has_a_node_of_ours(p->m, w->identities)) {
        return mover_refuse(
            p, SG_REFUSED,
            "the backup matches no node of this cluster. It is from another cluster with the same name, or "
            "from before this cluster was recovered as a whole. Use a backup from one of the current nodes");
    }
    for (size_t i = 0; i < p->m->keys_count; i++) {
        const struct key_settings *k = &p->m->keys[i];
        if (k->retired_ms != 0 && k->number >= w->oldest_key && k->number <= w->newest_key) {
            return mover_refuse(p, SG_REFUSED,
                                "payments in the backup are encrypted with key %" PRIu32
                                ", which has been retired, so no node could read them. Use a newer backup "
                                "(see 'shardgate backup list DIR')",
                                k->number);
        }
    }
    return SG_OK;
}

/* --- Is the shard lost? --------------------------------------------------------------------- */

/* Whatever force says: a restore would throw away what it has accepted. */
static enum sg_err judge_health(struct mover *p, const struct catalog_restore *w, const char *aba)
{
    uint32_t sound = 0;
    for (uint64_t id = 1; id <= NODES_MAX; id++) {
        sound |= w->seen[id - 1].is_sound ? bit_of(id) : 0;
    }
    for (uint64_t id = 1; id <= NODES_MAX && !FAULT_BUG("restored-though-well"); id++) {
        const struct catalog_seen *r = &w->seen[id - 1];
        if (r->leads || (r->is_sound && is_majority(sound, r->voters))) {
            return mover_refuse(p, SG_REFUSED,
                                "shard %s does not need a restore: %s %s, and the other replicas will catch "
                                "up from there. Check with 'shardgate replica list %s'. Nothing was changed",
                                aba, r->leads ? "its leader is" : "a quorum has all its data, on",
                                names_of(p, r->leads ? bit_of(id) : sound), aba);
        }
    }
    return SG_OK;
}

static enum sg_err judge_survivors(struct mover *p, const struct catalog_restore *w, const char *aba)
{
    uint64_t life = w->term / RESTORE_TERMS;
    for (uint64_t id = 1; id <= NODES_MAX; id++) {
        const struct catalog_seen *r = &w->seen[id - 1];
        if (r->is_sound &&
            (r->term / RESTORE_TERMS != life ? r->term / RESTORE_TERMS > life : r->last > w->last)) {
            return mover_refuse(p, SG_REFUSED,
                                "node %s has newer data for shard %s than this backup (log index %" PRIu64
                                " versus %" PRIu64
                                "). Run 'shardgate backup take' on that machine and restore that backup, or "
                                "use --force to discard the newer data",
                                names_of(p, bit_of(id)), aba, r->last, w->last);
        }
    }
    return SG_OK;
}

/* Nodes whose data directory may be at work somewhere, unless they are among these. */
static uint32_t at_large(const struct catalog_model *m, uint32_t known)
{
    uint32_t nodes = 0;
    for (size_t i = 0; i < m->nodes_count; i++) {
        nodes |= catalog_is_gone(&m->nodes[i]) ? 0 : bit_of(m->nodes[i].id);
    }
    return nodes & ~known;
}

/* While replicas are on their way the group may still be as it was before. */
static enum sg_err judge_silent(struct mover *p, const struct catalog_restore *w,
                                const struct shard_settings *s, const char *aba)
{
    const struct operation_settings *move = open_one(p->m, s->routing_number, false);
    uint32_t silent = at_large(p->m, w->answering | w->empty);
    uint32_t now = nodes_named(p->m, s->replicas, s->replicas_count);
    uint32_t before = move == NULL ? now : nodes_named(p->m, move->before, move->before_count);
    if (!is_majority(silent, now) && !is_majority(silent, before)) {
        return SG_OK;
    }
    return mover_refuse(p, SG_REFUSED,
                        "%s are unreachable and form a quorum of shard %s. Behind a network partition, they "
                        "could still send files, so a restore is not safe. Bring one of them back. Or, if "
                        "you are sure that they will never start with their old disks again, use --force",
                        names_of(p, silent & (now | before)), aba);
}

/* --- Where it goes on ------------------------------------------------------------------------- */

static bool may_hold(const struct node_settings *n, const struct catalog_restore *w)
{
    return (w->answering & bit_of(n->id)) != 0 && n->stage == NODE_STAYS && !n->is_standby;
}

/* In a zone of its own, if there is one. NULL: all that could have one already. */
static const struct node_settings *substitute(const struct catalog_model *m, const struct catalog_restore *w,
                                              const struct shard_settings *s, size_t place)
{
    struct span others[REPLICAS_MAX];
    const struct node_settings *best = NULL;
    memcpy(others, s->replicas, sizeof others);
    others[place] = SPAN_NONE;
    for (size_t i = 0; i < m->nodes_count; i++) {
        const struct node_settings *n = &m->nodes[(i + s->routing_number.n) % m->nodes_count];
        if (may_hold(n, w) && mover_place_of(s, n->name) == s->replicas_count &&
            (best == NULL || catalog_zone_neighbour(m, n, others, s->replicas_count) == NULL)) {
            best = n;
        }
    }
    return best;
}

static uint64_t next_floor(const struct catalog_restore *w, const struct shard_settings *s)
{
    uint64_t term = s->floor > w->term ? s->floor : w->term;
    for (size_t i = 0; i < NODES_MAX; i++) {
        term = w->seen[i].term > term ? w->seen[i].term : term;
    }
    return (term / RESTORE_TERMS + 1) * RESTORE_TERMS;
}

/* Nodes that do not answer give way to others, where there are some. */
static enum sg_err place(struct mover *p, const struct catalog_restore *w, struct shard_settings *s,
                         const char *aba)
{
    for (size_t i = 0; i < s->replicas_count; i++) {
        const struct node_settings *n = catalog_node_named(p->m, s->replicas[i]);
        const struct node_settings *other = n != NULL && may_hold(n, w) ? NULL : substitute(p->m, w, s, i);
        if (other != NULL) {
            mover_move(p, s, s->replicas[i], other->name);
        }
    }
    uint32_t voters = nodes_named(p->m, s->replicas, s->replicas_count);
    if (!is_majority(w->answering, voters)) {
        return mover_refuse(p, SG_REFUSED,
                            "shard %s would still have no quorum after the restore (unreachable: %s), and no "
                            "other node can take its replicas. Check the nodes with 'shardgate nodes list'",
                            aba, names_of(p, voters & ~w->answering));
    }
    s->moved = p->m->version;
    s->floor = next_floor(w, s);
    return SG_OK;
}

/* --- The plan ---------------------------------------------------------------------------------- */

/* No leader is left that could bring it to an end. */
static void call_off(struct mover *p, const struct operation_settings *o, int64_t now_ms)
{
    if (o != NULL) {
        struct operation_settings ended = *o;
        ended.state = OPERATION_CANCELLED;
        ended.ended_ms = now_ms;
        mover_change_operation(p, &ended);
    }
}

/* All that a second person has to know, and without the operation's name, which is another one each time. */
static void tell(struct mover *p, const struct catalog_restore *w, const struct operation_settings *o,
                 const char *aba)
{
    char digest[2 * DIGEST_SIZE + 1];
    p->out->lines[p->out->lines_count - 1] = span_str(arena_printf(
        p->a, "+ backup restore %s%s: back to entry %" PRIu64 " of digest %s", aba,
        o->is_forced ? " --force" : "", w->last, hex_text(span_of(w->backup.b, DIGEST_SIZE), digest)));
}

static enum sg_err judge(struct mover *p, const struct catalog_restore *w, const struct shard_settings *s,
                         bool is_forced, const char *aba)
{
    enum sg_err err = judge_backup(p, w);
    err = err == SG_OK ? judge_health(p, w, aba) : err;
    err = err == SG_OK && !is_forced ? judge_survivors(p, w, aba) : err;
    return err == SG_OK && !is_forced ? judge_silent(p, w, s, aba) : err;
}

/* What a second person approves changes nothing of the shard: that may be well again by then, and only who has just asked
 * its nodes knows. So it is judged once more when the same is said again, and begins then. */
static enum sg_err plan(struct mover *p, const struct catalog_restore *w, struct shard_settings s,
                        const struct operation_settings *approved, struct span *name)
{
    const struct catalog_wish wish = {.kind = OPERATION_RESTORE,
                                      .routing_number = w->routing_number,
                                      .by = w->by,
                                      .reason = w->reason,
                                      .now_ms = w->now_ms};
    struct operation_settings o = approved != NULL ? *approved : mover_operation(p, &wish);
    char aba[ABA_TEXT_SIZE];
    o.backup = w->backup;
    o.is_forced = approved != NULL ? approved->is_forced : w->is_forced;
    memcpy(o.before, s.replicas, sizeof o.before);
    o.before_count = s.replicas_count;
    enum sg_err err = judge(p, w, &s, o.is_forced, aba_text(w->routing_number, aba));
    err = err == SG_OK ? place(p, w, &s, aba) : err;
    if (approved == NULL && w->needs_second) {
        p->out->changes_count = 0;
        p->out->lines_count = 0;
    } else if (err == SG_OK) {
        o.begun_ms = w->now_ms;
        call_off(p, open_one(p->m, w->routing_number, false), w->now_ms);
        mover_change_shard(p, &s);
        p->out->lines[p->out->lines_count - 1] = span_str(arena_printf(
            p->a, "~ shard %s: on %s", aba, names_of(p, nodes_named(p->m, s.replicas, s.replicas_count))));
    }
    err = err == SG_OK && approved == NULL ? mover_make_room(p) : err;
    if (err == SG_OK) {
        mover_change_operation(p, &o);
        tell(p, w, &o, aba);
        *name = o.begun_ms != 0 ? o.name : SPAN_NONE;
    }
    return err;
}

enum sg_err catalog_plan_restore(const struct catalog_model *m, const struct catalog_restore *w,
                                 struct arena *a, struct catalog_plan *out, struct span *name, char *why,
                                 size_t why_size)
{
    struct mover p = {.m = m, .a = a, .out = out, .why = why, .why_size = why_size};
    const struct catalog_shard *s = catalog_model_shard(m, w->routing_number);
    const struct operation_settings *open = open_one(m, w->routing_number, true);
    char aba[ABA_TEXT_SIZE];
    mover_begin(&p, RESTORE_CHANGES);
    *name = SPAN_NONE;
    (void)aba_text(w->routing_number, aba);
    if (m->level.level < LEVEL_RESTORE) {
        return mover_refuse(&p, SG_REFUSED,
                            "restoring a shard needs format version %u, but the cluster is at version %u. "
                            "Finish the upgrade first (see 'shardgate upgrade status')",
                            LEVEL_RESTORE, m->level.level);
    }
    if (s == NULL) {
        return mover_refuse(
            &p, SG_NOTFOUND,
            "no shard has the routing number %s. List the shards with 'shardgate shards list'", aba);
    }
    if (open != NULL &&
        (open->state != OPERATION_RUNNING || memcmp(&open->backup, &w->backup, sizeof w->backup) != 0)) {
        return mover_refuse(&p, SG_REFUSED,
                            "another restore of shard %s is in progress. Continue it with the same backup, "
                            "or cancel it first with 'shardgate op cancel %.*s'",
                            aba, NAMED(open->name));
    }
    if (open != NULL && open->begun_ms != 0) {
        *name = open->name;
        return SG_OK;
    }
    enum sg_err err = plan(&p, w, s->settings, open, name);
    if (err != SG_OK) {
        out->changes_count = 0;
    }
    return err;
}

uint32_t catalog_restore_awaits(const struct catalog_model *m, const struct operation_settings *o,
                                uint32_t knowing)
{
    uint32_t before = nodes_named(m, o->before, o->before_count);
    uint32_t unaware = at_large(m, knowing) & before;
    return !o->is_forced && is_majority(unaware, before) ? unaware : 0;
}
