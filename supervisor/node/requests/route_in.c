/* Requests as they come in, from clients and other nodes, up to where their way begins. Lane 0. */
#include "proto/base/mem.h"
#include "supervisor/node/requests/call.h"
#include "supervisor/node/node_impl.h"
#include "supervisor/node/requests/rights.h"
#include "supervisor/node/requests/route.h"

/* false: c has been answered. */
static bool call_is_served(struct call *c)
{
    struct node *n = c->node;

    c->verb = &n->options.verbs[c->request.kind];
    if (c->verb->run == NULL || (c->verb->facts.right == RIGHT_NONE && c->hops == 0)) {
        call_fail(c, SG_UNSUPPORTED, "node %s does not know the request '%s'", n->self->name, call_name(c));
        return false;
    }
    if (n->state == NODE_RUNNING || c->verb->facts.where == VERB_ITSELF) {
        return true;
    }
    call_fail(c, SG_UNAVAILABLE, "node %s is %s%s%s: ask another node", n->self->name,
              node_state_name(n->state), n->refusal[0] != '\0' ? ": " : " and takes no requests yet",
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
        call_fail(c, in->err, "the request cannot be understood: %s", in->why);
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
        call_fail(c, SG_BUSY, "too many requests are under way on node %s: try again in a moment",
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
