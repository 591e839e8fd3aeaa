#include "supervisor/node/requests/route.h"

#include <stdio.h>
#include <string.h>

#include "proto/base/mem.h"
#include "proto/level.h"
#include "supervisor/node/cluster/upgrade.h"
#include "supervisor/node/node_impl.h"
#include "supervisor/node/requests/call.h"
#include "supervisor/node/requests/rights.h"

#define PARK_RETRY_MS 20
#define FORWARD_HEADSTART_MS 100
#define SILENT_LEADER_MS \
    1000 /* Without an answer for so long, while another node leads: it is not waited for. */
#define SHORT_REPLY_BYTES 1024 /* A reply that only says "not me" is shorter. */

static void call_try(struct call *c);
static void call_locate(struct call *c);
static void call_go(struct call *c);
static uint64_t leader_of(const struct call *c);

/* --- Waiting ------------------------------------------------------------------------- */

static void call_stopped(struct call *c)
{
    call_fail(c, c->started ? SG_UNKNOWN : SG_STOPPED, "node %s is shutting down. Try another node",
              c->node->self->name);
}

/* The lane that the call is on, as requests see it. */
static struct route *route_of(const struct call *c)
{
    return &c->node->routes[c->lane->number];
}

void route_init(struct route *r, struct node *n, struct lane *l)
{
    *r = (struct route){.node = n, .lane = l, .next_request_id = loop_random(l->loop)};
}

/* Try again in a moment, or when something has changed. */
static void route_park(struct call *c)
{
    if (c->lane->leaving_stopped) {
        call_stopped(c); /* No tick would come for it. */
        return;
    }
    c->retry_ms = loop_now_ms(c->lane->loop) + PARK_RETRY_MS;
    c->next = route_of(c)->parked;
    route_of(c)->parked = c;
    /* The news of another leader came while the try was under way, and woke only the calls that were parked then. */
    uint64_t leader = leader_of(c);
    if (leader != 0 && leader != c->leader_tried) {
        c->leader_tried = leader;
        c->retry_ms = 0;
        lane_tick_soon(c->lane);
    }
}

void call_retry(struct call *c, enum sg_err err, const char *text)
{
    c->last_err = err;
    (void)snprintf(c->last_text, sizeof c->last_text, "%s", text);
    if (err == SG_UNKNOWN && !call_is_repeatable(c)) {
        call_fail(c, SG_UNKNOWN,
                  "%s, so the outcome is unknown. Check whether the change was made before you retry", text);
        return;
    }
    c->started = c->started || err == SG_UNKNOWN;
    route_park(c);
}

static void call_expire(struct call *c)
{
    char aba[ABA_TEXT_SIZE];
    const char *whose = c->verb->facts.where == VERB_AUDIT ? "the audit trail"
                        : c->request.routing_number.n == 0 ? "the catalog"
                                                           : aba_text(c->request.routing_number, aba);

    if (c->started) {
        call_fail(c, SG_UNKNOWN, "%s: timed out waiting for %s, so the outcome is unknown%s", call_name(c),
                  whose,
                  c->verb->facts.repeat == VERB_FOLDS
                      ? ". Submit again with the same IDs; no payment is accepted twice"
                      : "");
        return;
    }
    if (c->last_err == SG_BUSY) {
        call_fail(c, SG_BUSY, "%s: %s", call_name(c), c->last_text);
        return;
    }
    call_fail(c, SG_UNAVAILABLE, "%s: cannot reach a leader of %s in time (%s)", call_name(c), whose,
              c->last_text[0] != '\0' ? c->last_text : "no election has succeeded");
}

/* --- To another node ------------------------------------------------------------------ */

/* The other node gives up a little before this one, so that it can say what it knows. */
static uint32_t left_for_another(const struct call *c)
{
    uint64_t left = c->sent_ms < c->deadline_ms ? c->deadline_ms - c->sent_ms : 1;
    uint64_t headstart = left / 5 < FORWARD_HEADSTART_MS ? left / 5 : FORWARD_HEADSTART_MS;
    return (uint32_t)(left - headstart);
}

static void forward(struct call *c, uint64_t to)
{
    struct message m = {.kind = MESSAGE_FORWARD, .group = c->request.routing_number.n};

    if (c->hops >= FORWARD_HOPS_MAX) {
        c->last_err = SG_NOTLEADER;
        if (c->started) {
            call_fail(c, SG_UNKNOWN,
                      "the leader changed while the request was being forwarded, and an earlier attempt got "
                      "no response, so the outcome is unknown. It is safe to repeat the request");
        } else {
            call_fail(c, SG_NOTLEADER, "the leader changed while the request was being forwarded. Try again");
        }
        return;
    }
    c->request_id = route_of(c)->next_request_id * LANES_MAX + c->lane->number;
    route_of(c)->next_request_id++;
    c->sent_to = to;
    c->sent_ms = loop_now_ms(c->lane->loop);
    m.forward.request_id = c->request_id;
    m.forward.hops = c->hops + 1;
    m.forward.timeout_ms = left_for_another(c);
    m.forward.request = span_bytes(&c->raw);
    rights_pass_on(c, &m.forward);
    transport_send(&c->lane->transport, to, &m);
    c->next = route_of(c)->forwarded;
    route_of(c)->forwarded = c;
}

/* Unlinks and returns the call that was forwarded to a node under this number, or NULL. */
static struct call *forwarded_take(struct route *r, uint64_t to, uint64_t request_id)
{
    for (struct call **p = &r->forwarded; *p != NULL; p = &(*p)->next) {
        if ((*p)->request_id == request_id && (*p)->sent_to == to) {
            struct call *c = *p;
            *p = c->next;
            return c;
        }
    }
    return NULL;
}

/* Does this answer only say "not me" or "done before"? Then the call goes on, or ends, otherwise. */
static bool reply_is_diverted(struct call *c, struct span encoded)
{
    struct arena a = ARENA_INIT;
    struct reply r;
    char text[192];
    enum sg_err err;
    bool diverted = true;

    if (encoded.n >= SHORT_REPLY_BYTES) {
        return false;
    }
    err = reply_decode(encoded, &a, &r);
    if (err != SG_OK) {
        call_retry(c, SG_UNKNOWN, "the leader's response could not be read");
    } else if (r.err == SG_NOTLEADER || r.err == SG_UNAVAILABLE || r.err == SG_STOPPED ||
               (c->started &&
                (r.err == SG_BUSY || (r.err == SG_REFUSED && c->verb->facts.repeat == VERB_FOLDS)))) {
        /* Nothing was done by this try; an earlier one may have. */
        call_retry(c, r.err, span_cstr(r.text, text, sizeof text));
    } else {
        diverted = call_done_before(c, r.err, span_cstr(r.text, text, sizeof text));
    }
    arena_release(&a);
    return diverted;
}

void route_reply(struct route *r, uint64_t from, const struct message_forward_reply *m)
{
    struct call *c = forwarded_take(r, from, m->request_id);

    /* NULL: answered, given up or repeated before. */
    if (c != NULL && !reply_is_diverted(c, m->reply)) {
        call_reply_encoded(c, m->reply);
    }
}

void route_peer_down(struct route *r, uint64_t peer)
{
    struct call **p = &r->forwarded;
    while (*p != NULL) {
        struct call *c = *p;
        if (c->sent_to != peer) {
            p = &c->next;
            continue;
        }
        *p = c->next;
        call_retry(c, SG_UNKNOWN, "the connection to the leader was lost");
    }
}

/* A replica of the call's shard that this node is connected to; 0: none. */
static uint64_t replica_linked(const struct call *c)
{
    for (size_t i = 0; i < c->replicas_count; i++) {
        uint64_t id = c->replicas[(i + c->hops) % c->replicas_count];
        if (id != c->node->self->id && c->lane->linked[id - 1]) {
            return id;
        }
    }
    return 0;
}

/* --- On the lane of the group ------------------------------------------------------------ */

static void call_elsewhere(struct call *c, const char *why)
{
    uint64_t to = replica_linked(c);
    (void)snprintf(c->last_text, sizeof c->last_text, "%s", why);
    if (to == 0) {
        route_park(c);
    } else {
        forward(c, to);
    }
}

static void call_try_shard(struct call *c)
{
    struct lane_slot *s = lane_slot(c->lane, c->request.routing_number.n);
    bool leader_only = verb_where(&c->verb->facts, &c->request) == VERB_LEADER;

    if (s == NULL || s->stage != SLOT_HERE) {
        call_elsewhere(c, "this node has no replica of the shard");
    } else if (s->why[0] != '\0') {
        call_elsewhere(c, s->why); /* Not open or stopped: damaged here, not everywhere. */
    } else if (s->shard != NULL && (!leader_only || s->led_since_ms != 0)) {
        c->verb->run(c, s);
    } else if (s->leader != 0 && s->leader != c->node->self->id && c->lane->linked[s->leader - 1]) {
        forward(c, s->leader);
    } else {
        route_park(c);
    }
}

/* A group that all founders hold, on lane 0: the catalog or the audit trail. */
struct shared_group {
    bool is_ready; /* This node leads it. */
    uint64_t leader;
    bool has_failed; /* This node's copy is of no use. */
    const char *name;
};

static struct shared_group catalog_of(const struct node *n)
{
    return (struct shared_group){n->catalog_ready, n->catalog_leader, n->catalog_failed, "the catalog"};
}

static struct shared_group group_of(const struct call *c)
{
    const struct audit *a = &c->node->audit;
    return c->verb->facts.where != VERB_AUDIT
               ? catalog_of(c->node)
               : (struct shared_group){a->is_ready, a->leader, a->has_failed, "the audit trail"};
}

/* Who is asked for what such a group knows: its leader, or anybody while this node's own copy is of no use. */
static uint64_t guide_of(const struct call *c, struct shared_group g)
{
    const struct node *n = c->node;
    if (g.leader != 0 && g.leader != n->self->id) {
        return c->lane->linked[g.leader - 1] ? g.leader : 0;
    }
    uint64_t others[NODES_MAX];
    size_t count = g.has_failed ? node_others(n, others, NODES_MAX) : 0;
    for (size_t i = 0; i < count; i++) {
        if (c->lane->linked[others[i] - 1]) {
            return others[i];
        }
    }
    return 0;
}

/* A program of an earlier level would only say that the request is malformed. */
static bool is_known_to(const struct call *c, uint64_t node)
{
    uint32_t level_max = c->node->members[node - 1].formats.level_max;
    return level_max == 0 || level_max >= request_kind_level(c->request.kind);
}

static void catalog_confirmed(struct group_read *r, enum sg_err err)
{
    struct call *c = CONTAINER_OF(r, struct call, exec.read);
    if (err == SG_OK && c->node->catalog_ready && loop_now_ms(c->lane->loop) < c->deadline_ms) {
        c->verb->run(c, NULL);
    } else {
        call_retry(c, SG_NOTLEADER,
                   "the catalog's leader (the node that manages the configuration) could not reach a quorum "
                   "of nodes in time");
    }
}

/* A verb of the catalog answers from this node's model, also when it refuses a change or finds nothing to change. The
 * model of a leader that was replaced unawares is old, so a majority is asked first. Programs of a lower level send no
 * rounds back. */
static void call_run_catalog(struct call *c)
{
    bool may_be_stale = !verb_is_change(&c->verb->facts) && request_flag(&c->request, "stale");
    if (c->lane->level < LEVEL_READ || may_be_stale) {
        c->verb->run(c, NULL);
        return;
    }
    c->exec.read = (struct group_read){.done = catalog_confirmed};
    enum sg_err err = group_read(c->node->catalog, &c->exec.read);
    if (err != SG_OK) {
        call_retry(c, err == SG_BUSY ? SG_BUSY : SG_NOTLEADER,
                   "the catalog's leader (the node that manages the configuration) is busy or has changed");
    }
}

static void call_try_shared(struct call *c)
{
    struct node *n = c->node;
    struct shared_group g = group_of(c);
    uint64_t guide = g.is_ready ? n->self->id : guide_of(c, g);
    if (g.is_ready && c->verb->facts.where != VERB_AUDIT) {
        call_run_catalog(c);
    } else if (g.is_ready) {
        c->verb->run(c, NULL);
    } else if (guide != 0 && !is_known_to(c, guide)) {
        call_fail(c, SG_REFUSED,
                  "node %s leads %s, but runs an older version that does not support '%s'. Upgrade it first",
                  n->founders[guide - 1].name, g.name, call_name(c));
    } else if (guide != 0) {
        forward(c, guide);
    } else {
        route_park(c);
    }
}

static bool is_shared(const struct call *c)
{
    enum verb_where where = verb_where(&c->verb->facts, &c->request);
    return where == VERB_CATALOG || where == VERB_AUDIT;
}

/* No other node could answer instead, so nobody waits for one that is away. */
static void call_try_there(struct call *c)
{
    struct span name = request_arg(&c->request, "node");
    char text[NAME_SIZE_MAX + 1];
    if (span_is(name, c->node->self->name)) {
        if (c->lane == node_lane_of(c->node, c->request.routing_number.n)) {
            c->verb->run(c, lane_slot(c->lane, c->request.routing_number.n));
        } else {
            call_go(c);
        }
        return;
    }
    const struct founder *f = node_founder_named(c->node, name);
    if (f != NULL && c->lane->linked[f->id - 1]) {
        forward(c, f->id);
    } else {
        call_fail(c, SG_NOTFOUND, "node %s is not connected. See 'shardgate nodes list'",
                  span_cstr(name, text, sizeof text));
    }
}

/* As this lane knows it; 0: nobody. */
static uint64_t leader_of(const struct call *c)
{
    enum verb_where where = verb_where(&c->verb->facts, &c->request);
    const struct lane_slot *s = where == VERB_LEADER ? lane_slot(c->lane, c->request.routing_number.n) : NULL;
    return is_shared(c) ? group_of(c).leader : s != NULL ? s->leader : 0;
}

static void call_try(struct call *c)
{
    c->leader_tried = leader_of(c);
    if (c->lane->leaving_stopped) {
        call_stopped(c);
    } else if (c->verb->facts.where == VERB_THERE) {
        call_try_there(c);
    } else if (is_shared(c)) {
        call_try_shared(c);
    } else if (c->replicas_count == 0) {
        call_locate(c);
    } else {
        call_try_shard(c);
    }
}

static void call_arrive(struct task *t)
{
    struct call *c = CONTAINER_OF(t, struct call, task);
    call_try(c);
}

/* It was sent to the leader of then, who says nothing, and somebody else leads now. */
static bool waits_for_a_past_leader(const struct call *c, uint64_t now)
{
    uint64_t leader = leader_of(c);
    return leader != 0 && leader != c->sent_to && now - c->sent_ms >= SILENT_LEADER_MS &&
           call_is_repeatable(c);
}

void route_tick(struct route *r)
{
    uint64_t now = loop_now_ms(r->lane->loop);
    struct call *waiting = r->parked;

    r->parked = NULL;
    while (waiting != NULL) {
        struct call *c = waiting;
        waiting = c->next;
        if (now >= c->deadline_ms) {
            call_expire(c);
        } else if (now >= c->retry_ms) {
            call_try(c);
        } else {
            c->next = r->parked;
            r->parked = c;
        }
    }
    for (struct call **p = &r->forwarded; *p != NULL;) {
        struct call *c = *p;
        bool expired = now >= c->deadline_ms;
        if (!expired && !waits_for_a_past_leader(c, now)) {
            p = &c->next;
            continue;
        }
        *p = c->next;
        if (expired) {
            c->started = true;
            call_expire(c);
        } else {
            call_retry(c, SG_UNKNOWN, "the leader changed before it responded");
        }
    }
}

void route_wake(struct route *r)
{
    for (struct call *c = r->parked; c != NULL; c = c->next) {
        c->retry_ms = 0;
    }
    if (r->parked != NULL) {
        lane_tick_soon(r->lane);
    }
}

void route_abandon(struct route *r)
{
    struct call *lists[] = {r->parked, r->forwarded};
    r->parked = NULL;
    r->forwarded = NULL;
    for (size_t i = 0; i < 2; i++) {
        while (lists[i] != NULL) {
            struct call *c = lists[i];
            lists[i] = c->next;
            c->started = c->started || i == 1;
            call_stopped(c);
        }
    }
}

/* --- To its lane ------------------------------------------------------------------------ */

static void call_unknown(struct call *c)
{
    struct aba nearest = catalog_model_nearest(c->node->model, c->request.routing_number);
    char aba[ABA_TEXT_SIZE];
    char near[ABA_TEXT_SIZE];

    call_fail(c, SG_NOTFOUND, "no shard has the routing number %s%s%s%s. See 'shardgate shards list'",
              aba_text(c->request.routing_number, aba), nearest.n != 0 ? " (did you mean " : "",
              nearest.n != 0 ? aba_text(nearest, near) : "", nearest.n != 0 ? "?)" : "");
}

/* Nobody takes a routing number away again: so only what could be paid makes one. */
static bool has_payment(const struct call *c)
{
    const struct request *r = &c->request;
    char why[256];
    size_t i = 0;
    while (r->kind == REQUEST_SUBMIT && i < r->transfers_count &&
           transfer_check(c->node->model->level.level, &r->transfers[i], why, sizeof why) != SG_OK) {
        i++;
    }
    return r->kind == REQUEST_SUBMIT && i < r->transfers_count;
}

/* By the defaults of the configuration. This node leads the catalog. false: nobody wants that. */
static bool make_unknown(struct node *n, struct aba routing_number)
{
    struct arena a = ARENA_INIT;
    struct bytes command = BYTES_NONE;
    struct catalog_plan plan;
    if (n->catalog_registering) {
        /* Once that has ended: a plan looks at all shards, and thousands may wait here. */
        return n->model->cluster.unknown_routing_number > UNKNOWN_REFUSE;
    }
    catalog_plan_unknown(n->model, routing_number, &a, &plan);
    if (plan.changes_count > 0) {
        upgrade_encode_changes(n, plan.changes, plan.changes_count, &command);
        upgrade_propose(n, &command);
    }
    bytes_release(&command);
    arena_release(&a);
    return plan.changes_count > 0;
}

/* A catalog leader that was replaced while it was paused does not know what was applied
 * meanwhile: a majority is asked first, and then the model looked at once more. */
static void unknown_confirmed(struct group_read *r, enum sg_err err)
{
    struct call *c = CONTAINER_OF(r, struct call, exec.read);
    if (err != SG_OK) {
        call_retry(c, SG_NOTLEADER, "the catalog's leader (the node that manages the configuration) changed");
    } else if (catalog_model_shard(c->node->model, c->request.routing_number) != NULL) {
        call_locate(c);
    } else if (has_payment(c) && make_unknown(c->node, c->request.routing_number)) {
        call_retry(c, SG_UNAVAILABLE, "the shard is still being created");
    } else {
        call_unknown(c);
    }
}

static void call_confirm_unknown(struct call *c)
{
    struct node *n = c->node;
    if (c->lane->level < LEVEL_READ) {
        call_unknown(c);
        return;
    }
    c->exec.read = (struct group_read){.done = unknown_confirmed};
    enum sg_err err = group_read(n->catalog, &c->exec.read);
    if (err != SG_OK) {
        call_retry(c, err == SG_BUSY ? SG_BUSY : SG_NOTLEADER,
                   "the catalog's leader (the node that manages the configuration) is busy or has changed");
    }
}

/* On the lane of the shard, with the replicas known. */
static void call_go(struct call *c)
{
    c->lane = node_lane_of(c->node, c->request.routing_number.n);
    if (c->lane->number == 0) {
        call_try(c);
    } else {
        c->task.run = call_arrive;
        loop_post(c->lane->loop, &c->task);
    }
}

/* Without a catalog this node still serves what it holds; for the rest anybody
 * may have a replica, or knows who has. */
static void call_guess(struct call *c)
{
    c->replicas_count = node_others(c->node, c->replicas, REPLICAS_MAX);
    call_go(c);
}

/* Finds the shard's replicas and lane and goes there. This node's copy of the
 * catalog may be behind: only its leader can say that there is no such shard.
 * Lane 0. */
static void call_locate(struct call *c)
{
    struct node *n = c->node;
    const struct catalog_shard *s = catalog_model_shard(n->model, c->request.routing_number);

    bool is_known = s != NULL && s->replicas_count > 0;
    bool is_lost = s != NULL && !is_known; /* Rows of the catalog are missing here: it gets others. */

    if (is_known) {
        memcpy(c->replicas, s->replicas, sizeof c->replicas);
        c->replicas_count = s->replicas_count;
        call_go(c);
    } else if (!is_lost && n->catalog_ready) {
        call_confirm_unknown(c);
    } else if (!is_lost && n->catalog_failed) {
        call_guess(c);
    } else if (!is_lost && guide_of(c, catalog_of(n)) != 0) {
        forward(c, guide_of(c, catalog_of(n)));
    } else {
        route_park(c);
    }
}

void route_start(struct call *c)
{
    switch (verb_where(&c->verb->facts, &c->request)) {
    case VERB_ITSELF:
    case VERB_NODE:
        c->verb->run(c, NULL);
        break;
    case VERB_CATALOG:
    case VERB_AUDIT:
    case VERB_EITHER:
        call_try(c);
        break;
    case VERB_REPLICA:
    case VERB_LEADER:
    case VERB_THERE:
        if (c->request.routing_number.n == 0) {
            call_fail(c, SG_INVALID, "%s needs a routing number. Give the routing number of the shard",
                      call_name(c));
        } else if (c->verb->facts.where == VERB_THERE) {
            call_try(c);
        } else {
            call_locate(c);
        }
    }
}

/* --- Incoming requests, from clients and other nodes (lane 0) ---------------------- */

/* false: c has been answered. */
static bool call_is_served(struct call *c)
{
    struct node *n = c->node;

    c->verb = &n->options.verbs[c->request.kind];
    if (c->verb->run == NULL || (c->verb->facts.right == RIGHT_NONE && c->hops == 0)) {
        call_fail(
            c, SG_UNSUPPORTED,
            "node %s does not support the request '%s'. The node may run an older version than the client",
            n->self->name, call_name(c));
        return false;
    }
    if (n->state == NODE_RUNNING || c->verb->facts.where == VERB_ITSELF) {
        return true;
    }
    call_fail(c, SG_UNAVAILABLE, "node %s is %s%s%s. Try another node", n->self->name,
              node_state_name(n->state), n->refusal[0] != '\0' ? ": " : " and is not accepting requests yet",
              n->refusal);
    return false;
}

static bool has_room(const struct node *n, size_t size)
{
    return n->calls_count < (size_t)2 * REQUESTS_INFLIGHT_MAX &&
           size <= REQUESTS_INFLIGHT_MAX_BYTES - n->calls_bytes;
}

static uint32_t timeout_of(const struct request *r)
{
    uint32_t ms = r->timeout_ms != 0 ? r->timeout_ms : REQUEST_TIMEOUT_MS;
    return ms < REQUEST_TIMEOUT_MAX_MS ? ms : REQUEST_TIMEOUT_MAX_MS;
}

/* A request on its way in. What can be large is decoded by a worker. */
struct incoming {
    struct work work;
    struct call *call;
    uint32_t timeout_ms; /* As the node before says; 0: it says nothing. */
    enum sg_err err;
    const char *why;
};

static void incoming_decode(struct work *w)
{
    struct incoming *in = CONTAINER_OF(w, struct incoming, work);
    struct call *c = in->call;
    in->err = request_decode(span_bytes(&c->raw), &c->arena, &c->request, &in->why);
}

static void incoming_go(struct incoming *in)
{
    struct call *c = in->call;
    uint32_t timeout_ms;

    if (in->err != SG_OK) {
        call_fail(c, in->err, "cannot parse the request: %s", in->why);
        return;
    }
    call_trace(c);
    timeout_ms = timeout_of(&c->request);
    timeout_ms = in->timeout_ms != 0 && in->timeout_ms < timeout_ms ? in->timeout_ms : timeout_ms;
    c->deadline_ms += timeout_ms;
    if (rights_allow(c) && call_is_served(c) && !audit_holds(c)) {
        route_start(c);
    }
}

static void incoming_decoded(struct work *w)
{
    struct incoming *in = CONTAINER_OF(w, struct incoming, work);
    incoming_go(in);
    mem_free(in);
}

/* f: as it came from another node, or as if from one (hops 0). from: as in node_request(). */
static void request_take(struct node *n, const struct message_forward *f, const char *from,
                         void (*reply)(void *token, struct bytes *reply), void *token)
{
    bool fits = has_room(n, f->request.n);
    struct call *c = call_new(n, f->hops, reply, token);
    struct incoming in = {.call = c, .timeout_ms = f->timeout_ms, .why = ""};

    if (!fits) {
        call_fail(c, SG_BUSY, "node %s has too many requests in progress. Try again in a moment",
                  n->self->name);
        return;
    }
    bytes_set(&c->raw, f->request);
    rights_take(c, f);
    n->calls_bytes += c->raw.n;
    c->from = arena_dup(&c->arena, span_str(from));
    c->deadline_ms = loop_now_ms(n->lanes[0].loop); /* From now on. */
    if (c->raw.n < REQUESTS_TURN_BYTES) {
        incoming_decode(&in.work);
        incoming_go(&in);
        return;
    }
    struct incoming *later = mem_alloc(sizeof *later);
    *later = in;
    later->work = (struct work){.run = incoming_decode, .done = incoming_decoded};
    loop_elsewhere(n->lanes[0].loop, WORKER_READ, &later->work);
}

void node_request(struct node *n, const char *who, const char *from, struct span request,
                  void (*reply)(void *token, struct bytes *reply), void *token)
{
    const struct message_forward f = {.request = request, .who = span_str(who != NULL ? who : CALLER_LOCAL)};
    request_take(n, &f, from, reply, token);
}

void route_own(struct node *n, const struct request *r, void (*reply)(void *token, struct bytes *reply),
               void *token)
{
    struct bytes encoded = BYTES_NONE;
    request_encode(r, &encoded);
    /* As if a node had passed it on. */
    const struct message_forward f = {
        .request = span_bytes(&encoded), .who = span_str(CALLER_LOCAL), .hops = 1};
    request_take(n, &f, "", reply, token);
    bytes_release(&encoded);
}

struct forward_token {
    struct node *node;
    uint64_t from;
    uint64_t request_id;
};

static void forward_answer(void *impl, struct bytes *reply)
{
    struct forward_token *t = impl;
    struct message m = {.kind = MESSAGE_FORWARD_REPLY};

    m.forward_reply.request_id = t->request_id;
    m.forward_reply.reply = span_bytes(reply);
    transport_send(&t->node->lanes[0].transport, t->from, &m);
    bytes_release(reply);
    mem_free(t);
}

void route_forward(struct node *n, uint64_t from, const struct message_forward *f)
{
    if (!member_forward_is_new(&n->members[from - 1], f->request_id)) {
        return;
    }
    struct forward_token *t = mem_zalloc(1, sizeof *t);
    *t = (struct forward_token){.node = n, .from = from, .request_id = f->request_id};
    request_take(n, f, "", forward_answer, t);
}
