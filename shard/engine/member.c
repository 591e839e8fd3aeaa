/* Who replicates the group: one server at a time into it, up, down or out. */
#include "proto/base/fault.h"
#include "proto/base/mem.h"
#include "shard/engine/engine.h"
#include "shard/engine/guards.h"

bool member_is_catching_up(const struct group *g)
{
    return g->raft.state == RAFT_LEADER && g->raft.leader_state.promotee_id != 0;
}

static const struct raft_server *server_of(const struct group *g, uint64_t node)
{
    for (unsigned i = 0; i < g->raft.configuration.n; i++) {
        if (g->raft.configuration.servers[i].id == node) {
            return &g->raft.configuration.servers[i];
        }
    }
    return NULL;
}

/* Is the node what the change is about? */
static bool fits(const struct group *g, enum group_change change, uint64_t node)
{
    const struct raft_server *server = server_of(g, node);
    switch (change) {
    case GROUP_ADD:
        return server == NULL && node != 0 && g->raft.configuration.n < PEERS_MAX;
    case GROUP_PROMOTE:
        return server != NULL && server->role == RAFT_STANDBY;
    case GROUP_DEMOTE:
        return server != NULL && server->role == RAFT_VOTER && node != g->o.node;
    case GROUP_REMOVE:
        return server != NULL && node != g->o.node;
    }
    return false;
}

static int role_after(enum group_change change, int role)
{
    switch (change) {
    case GROUP_PROMOTE:
        return RAFT_VOTER;
    case GROUP_DEMOTE:
        return guard_g10_demoted();
    case GROUP_ADD:
    case GROUP_REMOVE:
        break;
    }
    return role;
}

/* libraft's own configuration with that one change. Returns the voters in it. */
static size_t encode_changed(const struct group *g, enum group_change change, uint64_t node,
                             struct raft_buffer *out)
{
    struct raft_configuration conf;
    size_t voters = 0;
    raft_configuration_init(&conf);
    for (unsigned i = 0; i < g->raft.configuration.n; i++) {
        const struct raft_server *server = &g->raft.configuration.servers[i];
        int role = server->id == node ? role_after(change, server->role) : server->role;
        if (server->id != node || change != GROUP_REMOVE) {
            conf_add(&conf, server->id, role);
            voters += role == RAFT_VOTER ? 1 : 0;
        }
    }
    if (change == GROUP_ADD) {
        conf_add(&conf, node, RAFT_STANDBY);
    }
    CHECK(raft_configuration_encode(&conf, out) == 0);
    raft_configuration_close(&conf);
    return voters;
}

static enum sg_err submit_change(struct group *g, enum group_change change, uint64_t node)
{
    struct raft_buffer encoded;
    size_t voters = encode_changed(g, change, node, &encoded);
    enum sg_err err = SG_INVALID;
    if (guard_g5_voters(voters)) {
        struct span data = span_of(encoded.base, encoded.len);
        err = turn_submit(g, cache_entry_new(g->raft.current_term, RAFT_CHANGE, data)) == 0 ? SG_OK : SG_BUSY;
    }
    raft_free(encoded.base);
    return g->stopped ? SG_STOPPED : err;
}

static bool is_heard(struct group *g, uint64_t node)
{
    return peer_is_heard(g, group_peer(g, node));
}

/* libraft looks at nothing here: what must hold was asked for before. */
static void catch_up(struct group *g, uint64_t node)
{
    struct event e = {.raft.type = RAFT_CATCH_UP};
    e.raft.catch_up.server_id = node;
    (void)turn_step(g, &e);
}

/* It may have been one of us, and have begun anew since: what it said then counts no more. */
static void forget(struct group *g, uint64_t node)
{
    struct peer *p = group_peer(g, node);
    if (p != NULL) {
        p->read_round = 0;
        p->heard_ms = 0;
        p->compared = (struct compared){0};
        p->resend = (struct resend){0};
        p->rebuilding = false;
        p->distrusted = false;
    }
}

enum sg_err group_change(struct group *g, enum group_change change, uint64_t node)
{
    if (g->stopped) {
        return SG_STOPPED;
    }
    if (g->raft.state != RAFT_LEADER) {
        return SG_NOTLEADER;
    }
    if (raft_transferee(&g->raft) != 0 || g->raft.configuration_uncommitted_index != 0 ||
        member_is_catching_up(g) || !guard_g4_may_change(&g->raft)) {
        return SG_BUSY;
    }
    if (!fits(g, change, node)) {
        return SG_INVALID;
    }
    if (change == GROUP_ADD) {
        forget(g, node);
    }
    if (change == GROUP_PROMOTE && !(is_heard(g, node) && guard_g9_may_promote(&g->raft, node))) {
        catch_up(g, node);
        return SG_BUSY;
    }
    return submit_change(g, change, node);
}

/* --- Towards the replicas that are wanted -------------------------------------------------- */

static bool is_among(const uint64_t *nodes, size_t nodes_count, uint64_t node)
{
    for (size_t i = 0; i < nodes_count; i++) {
        if (nodes[i] == node) {
            return true;
        }
    }
    return false;
}

static bool is_wanted(const struct group_wish *w, uint64_t node)
{
    return is_among(w->nodes, w->voters_count + w->listeners_count, node);
}

/* Heard, and with rows: it does a voter's work, and may lead. */
static bool is_sound(struct group *g, uint64_t node)
{
    return node == g->o.node ? !g->rebuild.is_on : is_heard(g, node) && !group_peer(g, node)->rebuilding;
}

static struct group_placing placing(enum group_step step, uint64_t node)
{
    return (struct group_placing){.step = step, .node = node};
}

/* A step that is refused for now is asked for again. */
static struct group_placing change_now(struct group *g, enum group_change change, uint64_t node,
                                       enum group_step step)
{
    enum sg_err err = group_change(g, change, node);
    return placing(err == SG_OK ? step : GROUP_WAITS, node);
}

static struct group_placing bring_in(struct group *g, uint64_t node)
{
    raft_index match = 0;
    if (server_of(g, node) == NULL) {
        return change_now(g, GROUP_ADD, node, GROUP_IS_ADDED);
    }
    if (!is_heard(g, node)) {
        return placing(GROUP_BEGINS, node);
    }
    struct group_placing p = placing(GROUP_CATCHES_UP, node);
    if (raft_match_index(&g->raft, node, &match) == 0 && match < g->last_index) {
        p.left = g->last_index - match;
    }
    /* Its log may be level before it has said that it has no rows. */
    if (is_sound(g, node) && (compare_has_rows(g, node) || FAULT_BUG("promoted-without-rows"))) {
        enum sg_err err = group_change(g, GROUP_PROMOTE, node);
        p.step = err == SG_OK || err == SG_BUSY ? p.step : GROUP_WAITS; /* SG_BUSY: it is behind. */
    }
    return p;
}

static unsigned voters_count(const struct group *g)
{
    unsigned n = 0;
    for (unsigned i = 0; i < g->raft.configuration.n; i++) {
        n += g->raft.configuration.servers[i].role == RAFT_VOTER;
    }
    return n;
}

/* Would those who stay be a majority of themselves? What they said a moment ago does not count: without the one that
 * goes, one that has just died would be the end of the group. So they are asked (read.c), and it goes at a later look. */
static bool can_do_without(struct group *g, uint64_t node)
{
    struct removal *p = &g->removal;
    bool was_asked = p->node == node && p->term == g->raft.current_term;
    unsigned sound = 0;
    for (unsigned i = 0; i < g->raft.configuration.n; i++) {
        const struct raft_server *server = &g->raft.configuration.servers[i];
        const struct peer *peer = server->id == g->o.node ? NULL : group_peer(g, server->id);
        bool has_answered =
            server->id == g->o.node || (was_asked && peer != NULL && peer->read_round >= p->round);
        bool has_died = sleep_is_unlinked(g, server->id) && !FAULT_BUG("dead-voter-counted");
        sound += server->role == RAFT_VOTER && server->id != node && has_answered && !has_died &&
                 is_sound(g, server->id);
    }
    if (sound > (voters_count(g) - 1) / 2) {
        return true;
    }
    /* An answer may take longer than it is to the next look, which then waits for the same one. */
    if (!was_asked || loop_now_ms(g->o.loop) - p->asked_ms >= g->o.election_timeout_ms) {
        *p = (struct removal){.node = node,
                              .term = g->raft.current_term,
                              .round = g->reads.round + 1,
                              .asked_ms = loop_now_ms(g->o.loop)};
    }
    g->reads.is_new = true; /* The question may be lost, and an answer to a later one will do. */
    group_later(g);
    return false;
}

static struct group_placing hand_over(struct group *g, const uint64_t *nodes, size_t nodes_count, bool may)
{
    uint64_t heir = 0;
    raft_index best = 0;
    for (size_t i = 0; i < nodes_count; i++) {
        const struct raft_server *server = server_of(g, nodes[i]);
        raft_index match = 0;
        if (server != NULL && server->role == RAFT_VOTER && nodes[i] != g->o.node && is_sound(g, nodes[i]) &&
            raft_match_index(&g->raft, nodes[i], &match) == 0 && (heir == 0 || match > best)) {
            heir = nodes[i];
            best = match;
        }
    }
    enum sg_err err = heir != 0 && may ? group_transfer(g, heir) : SG_BUSY;
    return placing(err == SG_OK ? GROUP_HANDS_OVER : GROUP_WAITS, g->o.node);
}

/* Out of the group, or out of its voters alone. */
static struct group_placing send_away(struct group *g, uint64_t node, bool listens)
{
    if (!can_do_without(g, node)) {
        return placing(GROUP_KEEPS, node);
    }
    return listens ? change_now(g, GROUP_DEMOTE, node, GROUP_DEMOTES)
                   : change_now(g, GROUP_REMOVE, node, GROUP_REMOVES);
}

static struct group_placing next_step(struct group *g, const struct group_wish *w, bool may_hand_over)
{
    const struct raft_configuration *conf = &g->raft.configuration;
    const uint64_t *nodes = w->nodes;
    size_t nodes_count = w->voters_count;
    uint64_t leaves = 0; /* The voters. */
    struct group_placing silent = placing(GROUP_IS_PLACED, 0);
    if (g->stopped || g->raft.state != RAFT_LEADER || !role_is_ready(g) || raft_transferee(&g->raft) != 0 ||
        g->raft.configuration_uncommitted_index != 0) {
        return placing(GROUP_WAITS, 0);
    }
    for (unsigned i = 0; i < conf->n; i++) {
        const struct raft_server *server = &conf->servers[i];
        if (server->role != RAFT_VOTER && !is_wanted(w, server->id)) {
            return change_now(g, GROUP_REMOVE, server->id, GROUP_REMOVES); /* Nobody counts on it. */
        }
        if (server->role == RAFT_VOTER && !is_among(nodes, nodes_count, server->id)) {
            leaves = leaves == 0 || leaves == g->o.node ? server->id : leaves;
        }
    }
    for (size_t i = 0; i < nodes_count; i++) {
        const struct raft_server *server = server_of(g, nodes[i]);
        /* Before there would be too many voters one goes, as soon as the next has all. */
        bool is_full = server != NULL && leaves != 0 && leaves != g->o.node && is_sound(g, nodes[i]) &&
                       voters_count(g) == REPLICAS_MAX && guard_g9_may_promote(&g->raft, nodes[i]);
        if (server == NULL || (server->role != RAFT_VOTER && !is_full)) {
            struct group_placing p = bring_in(g, nodes[i]);
            if (p.step != GROUP_BEGINS) {
                return p;
            }
            silent = p; /* It may be lost: others come without it. */
        }
    }
    for (size_t i = nodes_count; i < nodes_count + w->listeners_count; i++) {
        if (server_of(g, nodes[i]) == NULL) { /* Nobody waits for it to have all. */
            return change_now(g, GROUP_ADD, nodes[i], GROUP_IS_ADDED);
        }
    }
    if (silent.step == GROUP_BEGINS) {
        return silent;
    }
    if (leaves == 0) {
        return placing(GROUP_IS_PLACED, 0);
    }
    return leaves == g->o.node ? hand_over(g, nodes, nodes_count, may_hand_over)
                               : send_away(g, leaves, is_wanted(w, leaves));
}

struct group_placing group_place(struct group *g, const struct group_wish *w, bool may_hand_over)
{
    struct group_placing p = next_step(g, w, may_hand_over);
    if (p.step != GROUP_KEEPS) { /* Who answered for it may be gone when it is to go once more. */
        g->removal = (struct removal){.node = 0};
    }
    size_t nodes_count = w->voters_count + w->listeners_count;
    for (size_t i = 0; !g->stopped && g->raft.state == RAFT_LEADER && i < nodes_count; i++) {
        bool is_in = w->nodes[i] != 0 && w->nodes[i] != g->o.node && server_of(g, w->nodes[i]) != NULL;
        p.silent |= is_in && !is_heard(g, w->nodes[i]) ? 1u << (w->nodes[i] - 1) : 0;
    }
    return p;
}
