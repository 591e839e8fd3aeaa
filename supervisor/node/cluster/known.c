#include "supervisor/node/cluster/known.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "supervisor/node/node_impl.h"

/* --- The table ------------------------------------------------------------------------------- */

void known_count_clocks(struct node *n)
{
    size_t ids = node_known_count(n) > n->self->id ? node_known_count(n) : n->self->id;
    uint32_t standbys = 0;
    for (uint64_t id = 1; id <= node_known_count(n); id++) {
        standbys |= node_is_standby(n, id) ? 1u << (id - 1) : 0;
    }
    clock_pass_over(&n->clocks, standbys);
    clock_members(&n->clocks, n->self->id - 1, ids, node_members_count(n));
}

/* --- From the node's file ------------------------------------------------------------------------ */

static int by_name(const void *a, const void *b)
{
    return strcmp(((const struct founder *)a)->name, ((const struct founder *)b)->name);
}

enum sg_err known_init(struct node *n, char *why, size_t why_size)
{
    size_t count = n->options.founders_count;
    memcpy(n->founders, n->options.founders, count * sizeof n->founders[0]);
    qsort(n->founders, count, sizeof n->founders[0], by_name);
    for (size_t i = 0; i < count; i++) {
        n->founders[i].id = i + 1;
        n->members[i].founder = &n->founders[i];
        if (i > 0 && strcmp(n->founders[i - 1].name, n->founders[i].name) == 0) {
            (void)snprintf(why, why_size,
                           "node %s is listed twice under nodes: in the node file. Remove one of the two",
                           n->founders[i].name);
            return SG_INVALID;
        }
    }
    atomic_store(&n->known_count, count);
    const struct founder *self = node_founder_named(n, span_str(n->options.name));
    if ((self != NULL) == n->options.joins) {
        (void)snprintf(why, why_size,
                       self == NULL ? "node %s is not listed under nodes: in its own configuration. Add it "
                                      "there, or set 'join: yes' to join a running cluster"
                                    : "node %s is an initial member (it is listed under nodes:), so it "
                                      "cannot be configured to join. Remove 'join' from its node file",
                       n->options.name);
        return SG_INVALID;
    }
    if (self != NULL) {
        n->own = *self;
    } else {
        n->own.id = NODE_ID_JOINS;
        (void)snprintf(n->own.name, sizeof n->own.name, "%s", n->options.name);
    }
    n->self = &n->own;
    n->members[n->own.id - 1].founder = n->self;
    return SG_OK;
}

void known_set_id(struct node *n, uint64_t id)
{
    n->members[n->own.id - 1].founder = NULL;
    n->own.id = id;
    n->members[id - 1].founder = n->self;
}

/* --- From others ----------------------------------------------------------------------------------- */

static void move(struct node *n, const struct hello_member *told)
{
    struct node_member *m = &n->members[told->node - 1];
    struct founder *f = &n->founders[told->node - 1];
    m->moved = told->moved;
    (void)span_cstr(told->peer, f->peer, sizeof f->peer);
    (void)span_cstr(told->client, f->client, sizeof f->client);
    if (m->founder == n->self) {
        memcpy(n->own.peer, f->peer, sizeof f->peer);
        memcpy(n->own.client, f->client, sizeof f->client);
    } else if (told->stage != NODE_IS_REMOVED) {
        link_reach(n->options.link, told->node, f->name, f->peer);
    }
}

void known_learn(struct node *n, const struct hello_member *told)
{
    size_t known = node_known_count(n);
    if (told->node == 0 || told->node > known + 1 || told->node >= NODE_ID_JOINS ||
        (told->node > known && told->name.n == 0)) {
        return;
    }
    struct node_member *m = &n->members[told->node - 1];
    if (told->node > known) {
        struct founder *f = &n->founders[known];
        (void)span_cstr(told->name, f->name, sizeof f->name);
        f->id = told->node;
        m->founder = f->id == n->self->id ? n->self : f;
        member_new_proof(n, m);
        atomic_store(&n->known_count, known + 1); /* Now other lanes may read it. */
    }
    if (told->moved > m->moved) {
        move(n, told);
    }
    if (told->since < m->since) {
        return; /* By who has missed what became of it. */
    }
    m->stage = (enum node_stage)told->stage;
    member_identified(n, told->node, &told->identity, told->since);
    known_count_clocks(n);
}

static const struct node_settings *row_of(const struct catalog_model *m, uint64_t id)
{
    for (size_t i = 0; i < m->removed_count; i++) {
        if (m->removed[i].id == id) {
            return &m->removed[i];
        }
    }
    return catalog_model_node(m, id);
}

void known_learn_catalog(struct node *n)
{
    for (uint64_t id = 1; id < NODE_ID_JOINS; id++) {
        const struct node_settings *row = row_of(n->model, id);
        if (row != NULL) {
            known_learn(n, &(struct hello_member){.node = id,
                                                  .identity = row->identity,
                                                  .since = row->since,
                                                  .name = row->name,
                                                  .peer = row->peer,
                                                  .client = row->client,
                                                  .moved = row->moved,
                                                  .stage = row->stage});
        }
    }
}

size_t known_tell(const struct node *n, struct hello_member out[NODES_MAX])
{
    size_t known = node_known_count(n);
    for (size_t i = 0; i < known; i++) {
        const struct node_member *m = &n->members[i];
        const struct founder *f = &n->founders[i];
        out[i] = (struct hello_member){.node = i + 1, .identity = m->identity, .since = m->since};
        if (m->moved != 0) { /* The receiver's file does not name it, or not where it is. */
            out[i].name = span_str(f->name);
            out[i].peer = span_str(f->peer);
            out[i].client = span_str(f->client);
            out[i].moved = m->moved;
        }
        out[i].stage = (uint32_t)m->stage;
    }
    return known;
}

/* --- A node that joins -------------------------------------------------------------------------------- */

bool known_take_id(struct node *n, uint64_t id, const struct message_hello *hello)
{
    struct log_scope scope = node_scope(n);
    if (id <= n->options.founders_count || id >= NODE_ID_JOINS || id > hello->members_count ||
        !span_is(hello->members[id - 1].name, n->self->name)) {
        return false;
    }
    known_set_id(n, id);
    /* No other lane sends or is asked anything before this node runs. */
    for (size_t i = 0; i < n->options.lanes_count; i++) {
        outbox_self(n->lanes[i].outbox, id);
    }
    node_number_calls(n);
    for (size_t i = 0; i < hello->members_count; i++) {
        known_learn(n, &hello->members[i]);
    }
    LOG(NODE_ID, &scope, "id=%llu", (unsigned long long)id);
    return true;
}

uint64_t known_joining(const struct node *n, const struct frame *f)
{
    for (size_t i = 0; i < f->messages_count; i++) {
        if (f->messages[i].kind == MESSAGE_HELLO) {
            const struct founder *who = node_founder_named(n, f->messages[i].hello.node_name);
            return who != NULL && who->id > n->options.founders_count ? who->id : 0;
        }
    }
    return 0;
}
