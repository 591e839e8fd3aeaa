#include "supervisor/node/control/placing.h"

#include <stdio.h>
#include <string.h>

#include "proto/base/fault.h"
#include "proto/base/mem.h"
#include "supervisor/node/cluster/upgrade.h"
#include "supervisor/node/node_impl.h"

struct placing_note {
    struct message_placing is;
    uint64_t from; /* Who said so. */
};

/* --- What is known --------------------------------------------------------------------------- */

static size_t notes_count(const struct node *n)
{
    return n->placing.notes.n / sizeof(struct placing_note);
}

static struct placing_note *notes(const struct node *n)
{
    return (void *)n->placing.notes.p;
}

static size_t position(const struct node *n, uint64_t group)
{
    size_t low = 0;
    size_t high = notes_count(n);
    while (low < high) {
        size_t middle = low + (high - low) / 2;
        if (notes(n)[middle].is.group < group) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    return low;
}

static const struct placing_note *note_of(const struct node *n, uint64_t group)
{
    size_t at = position(n, group);
    return at < notes_count(n) && notes(n)[at].is.group == group ? &notes(n)[at] : NULL;
}

static bool is_awaited(const struct node *n)
{
    for (size_t i = 0; i < n->model->operations_count; i++) {
        if (operation_is_open(&n->model->operations[i])) {
            return true;
        }
    }
    return false;
}

/* What has come true of a wish stays so: an older leader has nothing to say against it. A node tells the others what
 * it knows by itself, so who leads now says it anew: the one before may be gone, and who started since knows nothing. */
static void take_note(struct node *n, uint64_t from, const struct message_placing *p)
{
    size_t at = position(n, p->group);
    size_t count = notes_count(n);
    struct placing_note now = {.is = *p, .from = from};
    if (!is_awaited(n)) {
        return;
    }
    if (at < count && notes(n)[at].is.group == p->group) {
        const struct message_placing *was = &notes(n)[at].is;
        bool is_news = was->step != GROUP_IS_PLACED || (p->step == GROUP_IS_PLACED && from == n->self->id);
        if (p->version > was->version || (p->version == was->version && is_news)) {
            notes(n)[at] = now;
        }
        return;
    }
    (void)bytes_extend(&n->placing.notes, sizeof now);
    memmove(&notes(n)[at + 1], &notes(n)[at], (count - at) * sizeof now);
    notes(n)[at] = now;
}

struct told_note {
    struct task task;
    struct node *node;
    struct message_placing placing;
};

static void told_run(struct task *t)
{
    struct told_note *note = CONTAINER_OF(t, struct told_note, task);
    take_note(note->node, note->node->self->id, &note->placing);
    mem_free(note);
}

void placing_told(void *impl, struct lane *l, const struct message_placing *p)
{
    struct node *n = impl;
    if (l->number == 0) {
        take_note(n, n->self->id, p);
        return;
    }
    struct told_note *note = mem_zalloc(1, sizeof *note);
    *note = (struct told_note){.task.run = told_run, .node = n, .placing = *p};
    loop_post(n->lanes[0].loop, &note->task);
}

size_t placing_tell(struct node *n, struct message_placing *out)
{
    size_t count = notes_count(n);
    size_t told = 0;
    for (size_t i = 0; i < count && told < PLACINGS_TOLD_MAX; i++) {
        const struct placing_note *note = &notes(n)[(n->placing.told + i) % count];
        if (note->from == n->self->id) {
            out[told++] = note->is;
        }
    }
    return told;
}

void placing_hear(struct node *n, uint64_t from, const struct message_node_status *status)
{
    for (size_t i = 0; i < status->placings_count; i++) {
        take_note(n, from, &status->placings[i]);
    }
}

void placing_free(struct node *n)
{
    bytes_release(&n->placing.notes);
    bytes_release(&n->placing.paces);
}

bool placing_learn(struct node *n)
{
    const struct node_settings *self = catalog_model_node(n->model, n->self->id);
    if (self != NULL && memcmp(&self->identity, &n->identity, sizeof n->identity) != 0) {
        return false;
    }
    known_learn_catalog(n);
    n->awaits_catalog = n->awaits_catalog && n->model->version == 0;
    if (!is_awaited(n)) {
        bytes_release(&n->placing.notes);
        n->placing.told = 0;
    }
    return true;
}

/* --- The groups that every node holds ---------------------------------------------------------- */

static struct group *group_of(const struct node *n, uint64_t group)
{
    return group == AUDIT_GROUP ? n->audit.group : n->catalog;
}

static uint64_t since_of(const struct node *n, uint64_t id)
{
    const struct node_settings *row = catalog_model_node(n->model, id);
    return row == NULL ? 0 : row->since;
}

/* A majority says that we lead, asked since we knew of the node's new directory (shard/engine/join.c). */
static void invite(struct group_read *r, enum sg_err err)
{
    struct placing_guest *g = CONTAINER_OF(r, struct placing_guest, invitation);
    struct node *n = g->node;
    struct message m = {.kind = MESSAGE_JOIN, .group = g->group};
    struct group_status status;

    g->is_inviting = false;
    if (err != SG_OK || group_of(n, g->group) == NULL) {
        return;
    }
    group_status(group_of(n, g->group), &status);
    m.join = (struct message_join){.version = g->version, .term = status.term, .index = status.commit_index};
    transport_send(&n->lanes[0].transport, g->invited, &m);
}

static void place_guest(struct node *n, uint64_t number, bool is_ready, const struct catalog_place *wanted)
{
    struct placing_guest *guest = &n->placing.guests[number];
    struct group *g = group_of(n, number);
    if (g == NULL || !is_ready) {
        return;
    }
    const struct group_wish wish = {.nodes = wanted->voters,
                                    .voters_count = wanted->voters_count,
                                    .listeners_count = wanted->listeners_count};
    struct group_placing p = group_place(g, &wish, true);
    struct message_placing now = {
        .group = number, .version = wanted->version, .step = p.step, .node = p.node, .left = p.left};
    if (wanted->is_watched) {
        take_note(n, n->self->id, &now);
    }
    for (uint64_t id = node_after(n, 0); id != 0; id = node_after(n, id)) {
        p.silent &= since_of(n, id) != 0 ? UINT32_MAX : ~(1u << (id - 1)); /* A founder has one of its own. */
    }
    uint64_t silent = lane_next_silent(&n->lanes[0], p.silent, guest->invited);
    if (silent != 0 && !guest->is_inviting) {
        guest->node = n;
        guest->group = number;
        guest->invited = silent;
        guest->version = since_of(n, silent);
        guest->invitation = (struct group_read){.done = invite};
        guest->is_inviting = group_read(g, &guest->invitation) == SG_OK;
    }
}

static enum sg_err begin_run(struct writer_job *job, struct kv *kv, struct kv_txn *txn)
{
    struct placing_guest *g = CONTAINER_OF(job, struct placing_guest, job);
    enum sg_err err = group_join(kv, txn, g->group, g->floor);
    return err == SG_EXISTS ? SG_OK : err;
}

static void begin_done(struct writer_job *job, enum sg_err err)
{
    struct placing_guest *g = CONTAINER_OF(job, struct placing_guest, job);
    struct node *n = g->node;

    g->is_beginning = false;
    if (err != SG_OK || n->state != NODE_RUNNING) {
        return; /* The store says the rest; or the next process opens it. */
    }
    n->placing.on_stored(n, g->group);
}

void placing_joined(struct node *n, uint64_t from, const struct message *m)
{
    struct placing_guest *g = &n->placing.guests[m->group];
    bool is_catalog = m->group != AUDIT_GROUP;
    uint64_t since = is_catalog ? n->since : since_of(n, n->self->id);
    bool is_here = is_catalog ? n->catalog != NULL || n->catalog_failed || !n->awaits_catalog
                              : n->audit.is_stored || n->audit.is_founding;
    struct log_scope scope = node_scope(n);

    if (n->state != NODE_RUNNING || g->is_beginning || is_here || since == 0 || m->join.version != since ||
        !n->members[from - 1].is_proven) {
        return;
    }
    LOG(GROUP_BEGINS, &scope, "group=%llu by=%s index=%llu", (unsigned long long)m->group,
        n->founders[from - 1].name, (unsigned long long)m->join.index);
    g->node = n;
    g->group = m->group;
    g->floor = (struct group_floor){m->join.index, m->join.term, from};
    g->is_beginning = true;
    g->job = (struct writer_job){.run = begin_run, .done = begin_done, .size_bytes = 512};
    writer_submit(n->lanes[0].writer, &g->job);
}

/* --- Operations --------------------------------------------------------------------------------- */

static bool is_placed(const struct node *n, uint64_t group, uint64_t version)
{
    const struct placing_note *note = note_of(n, group);
    return note != NULL && note->is.version == version &&
           (note->is.step == GROUP_IS_PLACED ||
            (FAULT_BUG("ended-too-early") && note->is.step == GROUP_CATCHES_UP));
}

/* The groups that it is about, and those that are where they should be. */
static void count(const struct node *n, const struct operation_settings *o, struct placing_progress *out)
{
    struct catalog_place place;
    *out = (struct placing_progress){.total = 0};
    for (size_t i = 0; i < n->model->cluster.shards_count; i++) {
        const struct catalog_shard *s = &n->model->shards[i];
        if (catalog_concerns(n->model, o, &s->settings)) {
            catalog_place(n->model, s, n->self->id, &place);
            const struct placing_note *note = note_of(n, s->settings.routing_number.n);
            out->total++;
            out->done += is_placed(n, s->settings.routing_number.n, place.version);
            out->left += note != NULL ? note->is.left : 0;
            out->left_bytes += note != NULL ? note->is.left_bytes : 0;
        }
    }
    if (operation_is_of_node(o->kind)) {
        catalog_place_shared(n->model, &place);
        out->total += LANE_GUESTS;
        out->done += is_placed(n, 0, place.version) + is_placed(n, AUDIT_GROUP, place.version);
    }
}

/* It has joined when it goes by the catalog itself. */
static bool has_catalog(const struct node *n, const struct node_settings *node)
{
    const struct node_member *m = &n->members[node->id - 1];
    return node->id == n->self->id || (m->has_status && m->formats.catalog_version >= node->since);
}

/* Only the group's new life has leaders that know of it: those of the old one stop when they hear. */
static bool restore_has_leader(const struct node *n, const struct operation_settings *o)
{
    const struct placing_note *note = note_of(n, o->routing_number.n);
    const struct catalog_shard *s = catalog_model_shard(n->model, o->routing_number);
    return o->begun_ms != 0 && s != NULL && note != NULL && note->is.version >= s->settings.moved;
}

static bool restore_is_known(const struct node *n, const struct operation_settings *o)
{
    const struct catalog_shard *s = catalog_model_shard(n->model, o->routing_number);
    uint32_t knowing = 0;
    for (size_t i = 0; s != NULL && i < n->model->nodes_count; i++) {
        const struct node_settings *row = &n->model->nodes[i];
        bool knows = row->id == n->self->id || placing_has_next(n, row) ||
                     n->members[row->id - 1].formats.catalog_version > s->settings.moved;
        knowing |= knows ? 1u << (row->id - 1) : 0;
    }
    return catalog_restore_awaits(n->model, o, knowing) == 0;
}

/* What the catalog is to say next; no changes: the operation waits for something. */
static void go_on(struct node *n, const struct operation_settings *o, struct arena *a,
                  struct catalog_plan *plan)
{
    const struct node_settings *node =
        operation_is_of_node(o->kind) ? catalog_node_named(n->model, o->to.n > 0 ? o->to : o->from) : NULL;
    int64_t now_ms = loop_wall_ms(n->lanes[0].loop);
    struct log_scope scope = node_scope(n);
    struct placing_progress p;

    count(n, o, &p);
    *plan = (struct catalog_plan){.changes_count = 0};
    if (o->kind == OPERATION_RESTORE) {
        if (o->state == OPERATION_CANCELLING || (restore_has_leader(n, o) && restore_is_known(n, o))) {
            catalog_plan_end(n->model, o, now_ms, a, plan);
        }
    } else if (o->kind == OPERATION_LEAVE && o->state == OPERATION_RUNNING && node != NULL) {
        catalog_plan_leaving(n->model, o, p.done == p.total, now_ms, a, plan);
    } else if (p.done < p.total) {
        return;
    } else if (node != NULL && catalog_is_gone(node)) {
        const struct node_member *m = &n->members[node->id - 1];
        if (placing_has_next(n, node)) {
            LOG(NODE_RETURNS, &scope, "node=%s", m->founder->name);
            catalog_plan_return(n->model, o, &m->next, span_str(m->next_zone), a, plan);
        }
    } else if (o->kind != OPERATION_JOIN || node == NULL || has_catalog(n, node)) {
        catalog_plan_end(n->model, o, now_ms, a, plan);
    }
}

/* Operations are about different objects, so that what they change goes into one command. */
static void operations_tick(struct node *n)
{
    struct catalog_change changes[PLACING_CHANGES_MAX];
    struct bytes command = BYTES_NONE;
    struct arena a = ARENA_INIT;
    size_t changes_count = 0;
    for (size_t i = 0; i < n->model->operations_count; i++) {
        const struct operation_settings *o = &n->model->operations[i];
        struct catalog_plan plan = {.changes_count = 0};
        if (operation_is_open(o)) {
            go_on(n, o, &a, &plan);
        }
        if (changes_count + plan.changes_count > PLACING_CHANGES_MAX) {
            break; /* The next tick looks at the others. */
        }
        for (size_t k = 0; k < plan.changes_count; k++) {
            changes[changes_count++] = plan.changes[k];
        }
    }
    if (changes_count > 0) {
        upgrade_encode_changes(n, changes, changes_count, &command);
        upgrade_propose(n, &command);
    }
    bytes_release(&command);
    arena_release(&a);
}

/* --- For people ----------------------------------------------------------------------------------- */

static void tell_step(const struct node *n, const struct message_placing *p, char *text, size_t size)
{
    const struct founder *f = node_founder(n, p->node);
    const char *name = f == NULL ? "a node" : f->name;
    switch ((enum group_step)p->step) {
    case GROUP_IS_ADDED:
        (void)snprintf(text, size, "adding %s to the Raft group", name);
        return;
    case GROUP_BEGINS:
        (void)snprintf(text, size, "waiting for %s to start its replica. Check that the node is up", name);
        return;
    case GROUP_CATCHES_UP:
        if (p->left_bytes > 0) {
            (void)snprintf(text, size, "copying a snapshot to %s: %llu KiB left", name,
                           (unsigned long long)(p->left_bytes + 1023) / 1024);
        } else if (p->left > 0) {
            (void)snprintf(text, size, "%s is catching up. Log entries left: %llu", name,
                           (unsigned long long)p->left);
        } else {
            (void)snprintf(text, size,
                           "%s has the whole Raft log, and will become a voting replica once it has written "
                           "the snapshot to disk",
                           name);
        }
        return;
    case GROUP_HANDS_OVER:
        (void)snprintf(text, size, "%s is transferring leadership", name);
        return;
    case GROUP_KEEPS:
        (void)snprintf(text, size,
                       "waiting to remove the replica: %s stays in the Raft group until a quorum of the "
                       "other replicas responds",
                       name);
        return;
    case GROUP_REMOVES:
        (void)snprintf(text, size, "removing %s from the Raft group", name);
        return;
    case GROUP_DEMOTES:
        (void)snprintf(text, size, "making %s a non-voting replica", name);
        return;
    case GROUP_IS_PLACED:
        (void)snprintf(text, size, "all replicas are in place");
        return;
    case GROUP_WAITS:
    case GROUP_STEPS:
        break;
    }
    (void)snprintf(text, size,
                   f == NULL
                       ? "waiting for the next step"
                       : "%s is waiting for a safe moment to continue (a cutoff or an upload may be near)",
                   name);
}

static void look_at_node(const struct node *n, const struct operation_settings *o,
                         struct placing_progress *out)
{
    struct span which = o->to.n > 0 ? o->to : o->from;
    const struct node_settings *node = catalog_node_named(n->model, which);
    char name[NAME_SIZE_MAX + 1];
    bool is_gone = node != NULL && catalog_is_gone(node);
    size_t held = catalog_held_count(n->model, which);

    (void)span_cstr(which, name, sizeof name);
    /* What follows for a node without a data directory waits until a person starts it. */
    out->unit = is_gone && o->kind != OPERATION_LEAVE ? ESTIMATE_NOTHING : ESTIMATE_GROUPS;
    out->units_left = out->total - out->done;
    if (o->kind == OPERATION_LEAVE && held > 0) {
        out->unit = ESTIMATE_REPLICAS;
        out->units_left = held;
        (void)snprintf(out->text, sizeof out->text, "moving replicas from %s to other nodes: %zu left", name,
                       held);
    } else if (o->kind == OPERATION_LEAVE) {
        (void)snprintf(out->text, sizeof out->text,
                       "%zu of %zu cluster-wide Raft groups (catalog, audit trail) have removed %s",
                       out->done, out->total, name);
    } else if (is_gone && out->done == out->total) {
        (void)snprintf(out->text, sizeof out->text,
                       node->stage == NODE_JOINS
                           ? "waiting for %s. Start it with an empty data directory and 'join: yes'"
                           : "the old data directory of %s is no longer a member of any Raft group. Start "
                             "the node with an empty data directory",
                       name);
    } else {
        (void)snprintf(out->text, sizeof out->text, "%zu of %zu Raft groups %s", out->done, out->total,
                       !is_gone                    ? "have a replica on the node"
                       : node->stage == NODE_JOINS ? "are ready to add the node"
                                                   : "have removed the node's old data directory");
    }
}

void placing_look(const struct node *n, const struct operation_settings *o, struct placing_progress *out)
{
    count(n, o, out);
    if (!operation_is_open(o)) {
        out->done = out->total;
        out->left = 0;
        out->left_bytes = 0;
        return;
    }
    if (o->kind == OPERATION_RESTORE) {
        (void)snprintf(
            out->text, sizeof out->text, "%s",
            o->begun_ms == 0
                ? "the restore is approved. Run the same 'shardgate backup restore' command again to start it"
            : !restore_has_leader(n, o)
                ? "waiting for 'shardgate backup restore' to send the backup to a quorum of the shard's nodes"
                : "waiting for a quorum of the shard's previous nodes to learn of the restore. Check that "
                  "they are up");
        return;
    }
    if (!operation_is_of_node(o->kind)) {
        const struct placing_note *note = note_of(n, o->routing_number.n);
        if (note == NULL) {
            (void)snprintf(out->text, sizeof out->text,
                           "waiting for the shard's leader to report the operation's progress");
        } else {
            tell_step(n, &note->is, out->text, sizeof out->text);
            out->unit = out->left_bytes > 0 ? ESTIMATE_BYTES
                        : out->left > 0     ? ESTIMATE_ENTRIES
                                            : ESTIMATE_NOTHING;
            out->units_left = out->left_bytes > 0 ? out->left_bytes : out->left;
        }
        return;
    }
    look_at_node(n, o, out);
}

/* --- How fast operations progress -------------------------------------------------- */

/* The catalog's leader measures this, because clients ask the leader. A new leader starts again. */
struct operation_pace {
    char name[NAME_SIZE_MAX + 1];
    enum operation_state state; /* The way back is another one. */
    struct estimate estimate;
};

static const struct operation_pace *pace_of(const struct node *n, const struct operation_settings *o)
{
    const struct operation_pace *all = (const void *)n->placing.paces.p;
    for (size_t i = 0; i < n->placing.paces.n / sizeof *all; i++) {
        if (span_is(o->name, all[i].name) && o->state == all[i].state) {
            return &all[i];
        }
    }
    return NULL;
}

/* Each heartbeat: the catalog's leader notes how far each open operation is; others forget it. */
static void placing_measure(struct node *n)
{
    struct bytes paces = BYTES_NONE;
    for (size_t i = 0; n->catalog_ready && i < n->model->operations_count; i++) {
        const struct operation_settings *o = &n->model->operations[i];
        struct placing_progress p;
        if (!operation_is_open(o)) {
            continue;
        }
        const struct operation_pace *before = pace_of(n, o);
        struct operation_pace now = before != NULL ? *before : (struct operation_pace){.state = o->state};
        (void)span_cstr(o->name, now.name, sizeof now.name);
        placing_look(n, o, &p);
        estimate_note(&now.estimate, p.unit, p.units_left, loop_now_ms(n->lanes[0].loop));
        bytes_append(&paces, &now, sizeof now);
    }
    bytes_release(&n->placing.paces);
    n->placing.paces = paces;
}

bool placing_time_left(const struct node *n, const struct operation_settings *o, uint64_t *out_ms)
{
    const struct operation_pace *pace = pace_of(n, o);
    return pace != NULL && estimate_left_ms(&pace->estimate, loop_now_ms(n->lanes[0].loop), out_ms);
}

void placing_tick(struct node *n)
{
    struct catalog_place shared;

    if (n->model->level.level < LEVEL_MOVES || n->model->nodes_count == 0) {
        return;
    }
    n->placing.told += PLACINGS_TOLD_MAX;
    catalog_place_shared(n->model, &shared);
    place_guest(n, 0, n->catalog_ready, &shared);
    place_guest(n, AUDIT_GROUP, n->audit.is_ready, &shared);
    placing_measure(n);
    if (n->catalog_ready && !n->catalog_registering) {
        operations_tick(n);
    }
}
