#include "supervisor/node/node.h"

#include <stdio.h>
#include <string.h>

#include "proto/base/mem.h"
#include "supervisor/base/batch_cache.h"
#include "supervisor/node/cluster/forming.h"
#include "supervisor/node/cluster/identity.h"
#include "supervisor/node/cluster/known.h"
#include "supervisor/node/cluster/node_keys.h"
#include "supervisor/node/cluster/upgrade.h"
#include "supervisor/node/control/reconcile.h"
#include "supervisor/node/control/rehearse.h"
#include "supervisor/node/control/steer.h"
#include "supervisor/node/node_impl.h"

static enum sg_err options_check(const struct node_options *o, char *why, size_t why_size)
{
    /* Every founder holds a replica of the catalog. */
    if (o->founders_count < REPLICAS_MIN || o->founders_count > REPLICAS_MAX) {
        (void)snprintf(why, why_size,
                       "a new cluster cannot have a node count of %zu. List %d to %d nodes, because a single "
                       "node cannot survive a failure",
                       o->founders_count, REPLICAS_MIN, REPLICAS_MAX);
        return SG_INVALID;
    }
    if (o->lanes_count < 1 || o->lanes_count > LANES_MAX) {
        (void)snprintf(why, why_size, "lanes: %zu is out of range. Use 1 to %d", o->lanes_count, LANES_MAX);
        return SG_INVALID;
    }
    CHECK(o->own_lanes_count < o->lanes_count);
    if (strlen(o->cluster) < 1 || strlen(o->cluster) > NAME_SIZE_MAX) {
        (void)snprintf(why, why_size, "the cluster name has %zu characters. Use 1 to %d", strlen(o->cluster),
                       NAME_SIZE_MAX);
        return SG_INVALID;
    }
    return SG_OK;
}

/* --- What the lanes ask and tell --------------------------------------------------- */

static void lane_fatal(void *impl, enum sg_err err, const char *why)
{
    /* Lanes above 0 end the process as well: on_fatal is thread-safe by contract. */
    node_fatal(impl, err, why);
}

static void lane_ticked(void *impl, struct lane *l)
{
    struct node *n = impl;
    route_tick(&n->routes[l->number]);
    if (l->number == 0) {
        audit_tick(n);
    }
}

static void lane_changed(void *impl, struct lane *l)
{
    struct node *n = impl;
    route_wake(&n->routes[l->number]);
}

static void lane_lost_peer(void *impl, struct lane *l, uint64_t peer)
{
    struct node *n = impl;
    route_peer_down(&n->routes[l->number], peer);
}

static void lane_stopped(void *impl, struct lane *l)
{
    struct node *n = impl;
    route_abandon(&n->routes[l->number]);
    if (l->number == 0) {
        audit_abandon(n);
    }
}

/* Lane 0 answers the calls of all lanes, and tries endpoints. */
static bool lane_is_done(void *impl, const struct lane *l)
{
    const struct node *n = impl;
    return !atomic_load(&n->relocation.is_on) &&
           (l->number != 0 || (n->calls_count == 0 && n->rehearsals_count == 0 && progress_is_idle(n)));
}

static bool lane_is_home(void *impl, const struct lane *l, uint64_t group)
{
    return node_lane_of(impl, group) == l;
}

static void lanes_init(struct node *n)
{
    struct lane_owner owner = {.options = &n->options,
                               .founders = n->founders,
                               .self = n->self,
                               .identity = n->identity,
                               .snapshot_senders = &n->snapshot_senders,
                               .files = &n->files,
                               .clocks = &n->clocks,
                               .keys = n->keys,
                               .keyless = &n->keyless,
                               .board = &n->board,
                               .events = {.fatal = lane_fatal,
                                          .tick = lane_ticked,
                                          .changed = lane_changed,
                                          .peer_down = lane_lost_peer,
                                          .stopped = lane_stopped,
                                          .is_idle = lane_is_done,
                                          .placed = placing_told,
                                          .is_home = lane_is_home,
                                          .note_journal = identity_note_journal,
                                          .left = node_lane_left},
                               .impl = n};
    for (unsigned i = 0; i < n->options.lanes_count; i++) {
        lane_init(&n->lanes[i], &owner, i);
        route_init(&n->routes[i], n, &n->lanes[i]);
    }
}

static void open_stored_group(struct node *n, uint64_t group)
{
    if (group == AUDIT_GROUP) {
        n->audit.is_stored = true;
        audit_group_look(n);
    } else if (n->catalog == NULL) {
        char why[256];
        enum sg_err err = reconcile_open_catalog(n, why, sizeof why);
        if (err != SG_OK) {
            node_fatal(n, err, why);
        }
    }
}

enum sg_err node_new(const struct node_options *options, struct node **out, char *why, size_t why_size)
{
    struct node *n;
    enum sg_err err = options_check(options, why, why_size);

    if (err != SG_OK) {
        return err;
    }
    n = mem_zalloc(1, sizeof *n);
    n->options = *options;
    n->frame_arena = ARENA_INIT;
    err = known_init(n, why, why_size);
    if (err != SG_OK) {
        goto err_after_alloc;
    }
    (void)snprintf(n->cluster, sizeof n->cluster, "%s", options->cluster);
    n->options.cluster = n->cluster;
    (void)snprintf(n->zone, sizeof n->zone, "%s", options->node_zone == NULL ? "" : options->node_zone);
    n->options.node_zone = n->zone;
    n->options.name = n->self->name;
    if (options->spool_dir != NULL) {
        (void)snprintf(n->spool_dir, sizeof n->spool_dir, "%s", options->spool_dir);
        n->options.spool_dir = n->spool_dir;
    }
    n->state = NODE_FORMING;
    n->started_wall_ms = (uint64_t)loop_wall_ms(options->lanes[0].loop);
    err = identity_load(n, why, why_size);
    if (err == SG_OK) {
        (void)snprintf(why, why_size, "cannot read the store of lane 0 (lane-0 in data_dir). Check the disk");
        err = progress_load(n);
    }
    if (err != SG_OK) {
        goto err_after_alloc;
    }
    node_number_calls(n);
    n->model = catalog_model_new();
    n->batch_cache = batch_cache_new();
    n->keys = keyring_new();
    if (options->key != NULL) {
        keyring_add(n->keys, KEY_OUTER, options->key);
    }
    n->options.key = NULL; /* The caller's again. */
    clock_init(&n->clocks, options->clock_off_max_ms);
    known_count_clocks(n);
    lanes_init(n);
    n->on_formed = node_run;
    forming_init(n);
    audit_init(n, &(struct audit_router){.start = route_start, .request = route_own});
    audit_group_init(n);
    n->placing.on_stored = open_stored_group;
    if (n->self->id == NODE_ID_JOINS) {
        (void)snprintf(n->refusal, sizeof n->refusal,
                       "the node is waiting to join. Run 'shardgate nodes add %s --address ADDR' against the "
                       "cluster, with this node's peer address",
                       n->self->name);
    }
    *out = n;
    return SG_OK;

err_after_alloc:
    mem_free(n);
    CHECK(err != SG_OK);
    return err;
}

static void heartbeat_run(struct task *t)
{
    struct node *n = CONTAINER_OF(t, struct node, heartbeat);
    forming_tick(n);
    members_tick(n);
    members_watch_clocks(n);
    if (n->state == NODE_RUNNING) {
        reconcile_salvage(n);
        reconcile_tick(n);
        audit_group_look(n);
        placing_tick(n);
        upgrade_tick(n);
        node_keys_tick(n);
        steer_tick(n);
        steer_count(n);
        relocate_tick(n);
        rehearse_tick(n);
        progress_tick(n);
    }
    loop_after(n->lanes[0].loop, &n->heartbeat, NODE_HEARTBEAT_MS);
}

void node_start(struct node *n)
{
    struct log_scope scope = node_scope(n);
    LOG(NODE_STARTING, &scope, "cluster=%s lanes=%zu formed=%s", n->cluster, n->options.lanes_count,
        n->formed ? "yes" : "no");
    if (n->formed) {
        node_run(n);
    }
    n->heartbeat.run = heartbeat_run;
    loop_after(n->lanes[0].loop, &n->heartbeat, 0);
}

/* --- Frames ------------------------------------------------------------------ */

/* One frame for several lanes: decoded once, read by all, freed by the last. */
struct shared_frame {
    struct node *node;
    struct bytes bytes;
    struct arena arena;
    struct frame frame;
    size_t readers; /* Counted down on lane 0 only. */
    struct frame_reader {
        struct task task;
        struct shared_frame *shared;
        struct lane *lane;
    } reader[LANES_MAX];
};

/* On the lane's loop. */
static void group_message(struct node *n, struct lane *l, uint64_t from, const struct message *m)
{
    if (m->kind == MESSAGE_FORWARD_REPLY) {
        route_reply(&n->routes[l->number], from, &m->forward_reply);
    } else {
        lane_message(l, from, m);
    }
}

/* Which lane a message is for; NULL: it was the node's own and is done. */
static struct lane *message_lane(struct node *n, uint64_t from, const struct message *m)
{
    switch (m->kind) {
    case MESSAGE_NODE_STATUS:
        progress_hear(n, from, &m->node_status.formats);
        members_status(n, from, &m->node_status);
        return NULL;
    case MESSAGE_FORWARD:
        route_forward(n, from, &m->forward);
        return NULL;
    case MESSAGE_FORWARD_REPLY:
        /* The id's low bits say which lane asked. */
        return &n->lanes[(m->forward_reply.request_id % LANES_MAX) % n->options.lanes_count];
    case MESSAGE_APPEND_ENTRIES:
    case MESSAGE_APPEND_ENTRIES_RESULT:
    case MESSAGE_REQUEST_VOTE:
    case MESSAGE_REQUEST_VOTE_RESULT:
    case MESSAGE_TIMEOUT_NOW:
    case MESSAGE_SNAPSHOT_CHUNK:
    case MESSAGE_SNAPSHOT_ACK:
    case MESSAGE_COMPARE:
    case MESSAGE_READ:
    case MESSAGE_KEPT:
    case MESSAGE_SLEEP:
        return node_lane_of(n, m->group);
    case MESSAGE_JOIN:
        if (m->group < LANE_GUESTS) {
            placing_joined(n, from, m);
            return NULL;
        }
        return node_lane_of(n, m->group);
    case MESSAGE_BEAT: /* For every lane. */
        return &n->lanes[0];
    case MESSAGE_HELLO:
    case MESSAGE_NONE:
    case MESSAGE_KINDS:
        break;
    }
    return NULL;
}

/* What it counts for while lanes have not looked at it. */
static size_t shared_size(size_t frame_bytes)
{
    return frame_bytes + sizeof(struct shared_frame);
}

static void frame_reader_back(struct task *t)
{
    struct frame_reader *r = CONTAINER_OF(t, struct frame_reader, task);
    struct shared_frame *s = r->shared;
    if (--s->readers == 0) {
        s->node->shared_bytes -= shared_size(s->bytes.n);
        arena_release(&s->arena);
        bytes_release(&s->bytes);
        mem_free(s);
    }
}

static void frame_reader_run(struct task *t)
{
    struct frame_reader *r = CONTAINER_OF(t, struct frame_reader, task);
    struct node *n = r->shared->node;
    const struct frame *f = &r->shared->frame;
    for (size_t i = 0; i < f->messages_count; i++) {
        const struct message *m = &f->messages[i];
        if (m->kind == MESSAGE_FORWARD_REPLY
                ? (m->forward_reply.request_id % LANES_MAX) % n->options.lanes_count == r->lane->number
                : m->kind == MESSAGE_BEAT ||
                      (m->kind != MESSAGE_NONE && node_lane_of(n, m->group) == r->lane)) {
            group_message(n, r->lane, f->from, m);
        }
    }
    r->task.run = frame_reader_back;
    loop_post(n->lanes[0].loop, &r->task);
}

/* Whoever can connect can cause this line: not more than one a second. */
static void frame_dropped(struct node *n, enum sg_err err, size_t size)
{
    struct log_scope scope = node_scope(n);
    uint64_t now = loop_now_ms(n->lanes[0].loop);
    if (n->dropped_logged_ms == 0 || now - n->dropped_logged_ms >= 1000) {
        n->dropped_logged_ms = now;
        LOG(FRAME_DROPPED, &scope, "err=%s bytes=%zu", sg_err_name(err), size);
    }
}

/* Hands the frame to the lanes above 0 that it has messages for; takes it over. */
static void frame_share(struct node *n, struct bytes *bytes, const bool *wanted)
{
    struct shared_frame *s;
    enum sg_err err;

    if (n->shared_bytes + shared_size(bytes->n) > LANE_FRAMES_MAX_BYTES) {
        /* A lane stands still; the others must not wait for it. Raft repeats. */
        frame_dropped(n, SG_BUSY, bytes->n);
        return;
    }
    s = mem_zalloc(1, sizeof *s);
    n->shared_bytes += shared_size(bytes->n);
    s->node = n;
    s->bytes = *bytes;
    *bytes = BYTES_NONE;
    s->arena = ARENA_INIT;
    err = frame_decode(span_bytes(&s->bytes), &s->arena, &s->frame);
    CHECK(err == SG_OK); /* It was decoded a moment ago. */
    /* Node messages are done: only groups' ones are left for the readers. */
    for (size_t i = 0; i < s->frame.messages_count; i++) {
        enum message_kind kind = s->frame.messages[i].kind;
        if (kind == MESSAGE_HELLO || kind == MESSAGE_NODE_STATUS || kind == MESSAGE_FORWARD) {
            s->frame.messages[i].kind = MESSAGE_NONE;
        }
    }
    for (size_t i = 1; i < n->options.lanes_count; i++) {
        s->readers += wanted[i];
    }
    for (size_t i = 1; i < n->options.lanes_count; i++) {
        if (wanted[i]) {
            s->reader[i] = (struct frame_reader){.shared = s, .lane = &n->lanes[i]};
            s->reader[i].task.run = frame_reader_run;
            loop_post(n->lanes[i].loop, &s->reader[i].task);
        }
    }
}

static bool frame_is_ours(const struct node *n, const struct frame *f)
{
    return span_is(f->cluster, n->cluster) && (f->to == n->self->id || n->self->id == NODE_ID_JOINS) &&
           f->from != n->self->id && node_founder(n, f->from) != NULL;
}

static bool is_of_node(const struct message *m)
{
    return m->kind == MESSAGE_NODE_STATUS || m->kind == MESSAGE_FORWARD || m->kind == MESSAGE_FORWARD_REPLY;
}

/* Carries out what is for lane 0 or the node; notes which other lanes are wanted. */
static bool frame_dispatch(struct node *n, const struct frame *f, bool *wanted, bool *proved)
{
    uint64_t now = loop_now_ms(n->lanes[0].loop);
    bool any = false;
    for (size_t i = 0; i < f->messages_count; i++) {
        const struct message *m = &f->messages[i];
        struct lane *l;
        /* A HELLO may be what makes us admit the messages behind it. */
        if (m->kind == MESSAGE_HELLO) {
            if (forming_hello(n, f, &m->hello)) {
                *proved = true;
                progress_hear(n, f->from, &m->hello.formats);
            }
            continue;
        }
        if (!forming_admits(n, f)) {
            continue;
        }
        *proved = true;
        n->members[f->from - 1].heard_ms = now;
        if (!progress_admits(n, f->from) && !is_of_node(m)) {
            continue;
        }
        l = message_lane(n, f->from, m);
        for (size_t lane = 1; m->kind == MESSAGE_BEAT && lane < n->options.lanes_count; lane++) {
            any = wanted[lane] = true;
        }
        if (l == &n->lanes[0]) {
            group_message(n, l, f->from, m);
        } else if (l != NULL) {
            wanted[l->number] = true;
            any = true;
        }
    }
    return any;
}

uint64_t node_frame(struct node *n, uint64_t from, struct bytes *bytes)
{
    struct frame f = {.from = 0};
    bool wanted[LANES_MAX] = {false};
    bool proved = false;
    enum sg_err err;

    if (n->state == NODE_LEFT) {
        goto out;
    }
    arena_reset(&n->frame_arena);
    err = frame_decode(span_bytes(bytes), &n->frame_arena, &f);
    if (err == SG_OK && f.from == NODE_ID_JOINS) {
        f.from = known_joining(n, &f);
    }
    if (err != SG_OK || !frame_is_ours(n, &f) || (from != 0 && f.from != from)) {
        frame_dropped(n, err, bytes->n);
        goto out;
    }
    n->frames_count++;
    if (frame_dispatch(n, &f, wanted, &proved) && progress_admits(n, f.from)) {
        frame_share(n, bytes, wanted);
    }
out:
    bytes_release(bytes);
    return proved ? f.from : 0;
}

/* --- Peers ------------------------------------------------------------------- */

static bool is_other_member(const struct node *n, uint64_t peer)
{
    return node_founder(n, peer) != NULL && peer != n->self->id && n->state != NODE_LEFT;
}

void node_peer_up(struct node *n, uint64_t peer)
{
    struct log_scope scope = node_scope(n);
    if (is_other_member(n, peer)) {
        LOG(PEER_UP, &scope, "peer=%s", n->founders[peer - 1].name);
        n->members[peer - 1].is_linked = true;
        forming_greet(n, &n->members[peer - 1], true);
        members_greet(n, peer);
    }
}

void node_peer_down(struct node *n, uint64_t peer)
{
    struct log_scope scope = node_scope(n);
    if (is_other_member(n, peer)) {
        LOG(PEER_DOWN, &scope, "peer=%s", n->founders[peer - 1].name);
        members_peer_down(n, peer);
        forming_peer_down(n, &n->members[peer - 1]);
        node_lanes_tell(n, peer, lane_peer_down);
    }
}

/* --- Status reported by the process ------------------------------------------------ */

void node_backup_trouble(struct node *n, const char *why)
{
    (void)snprintf(n->backup_why, sizeof n->backup_why, "%s", why);
}

void node_backup_taken(struct node *n, int64_t taken_ms)
{
    n->backup_ms = taken_ms;
}

void node_intake_trouble(struct node *n, const char *why)
{
    (void)snprintf(n->intake_why, sizeof n->intake_why, "%s", why);
}

void node_certificate(struct node *n, int64_t expires_s, const char *why)
{
    n->certificate_expires_s = expires_s;
    (void)snprintf(n->certificate_why, sizeof n->certificate_why, "%s", why);
}

void node_participants_trouble(struct node *n, const char *why)
{
    (void)snprintf(n->participants_why, sizeof n->participants_why, "%s", why);
}
