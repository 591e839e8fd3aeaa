/* A group with nothing to do sleeps: libraft's clock stands still, no timer is armed, and no heartbeat leaves.
 * (CockroachDB calls it quiescence, TiKV hibernation.)
 *
 * Safety has no part in it: to Raft a replica that sleeps is one that is slow, and no answer rests on a clock. What
 * must hold is that a group whose leader is gone elects another one as soon as it would awake. So:
 *
 * - Each lane sends each node a beat with every heartbeat's time. A beat names the lane's epoch, and says: no replica
 *   that fell asleep here under this epoch has stopped.
 * - A leader whose replicas have everything sends an order to sleep behind a heartbeat. A follower that has everything
 *   agrees, and sleeps for as long as it hears the beat that the order named. When it wakes, the last of these beats counts
 *   as the last heartbeat: so its election timeout ends when it would have.
 * - The leader sleeps when a majority has agreed, and all others are on nodes that are not heard. It wakes when that is
 *   so no more: then it steps down, or brings who has come back up to date, as any leader does.
 * - Any step of libraft wakes a replica. A follower tells its leader, unless that one woke it: else it would miss the
 *   heartbeats of a leader that is well, and depose it. One that is awake goes on sending until the others are, too: a
 *   leader its heartbeats, a follower without a leader its pre-votes, and a learner, which has none, the word that it woke.
 *   So no group sleeps on for a message that is lost.
 * - A replica that stops can send nothing. Its lane begins another epoch, which ends every sleep that relied on the last.
 * - Behind all of that, no sleep lasts longer than SLEEP_MAX_MS, or three times that on a follower. */
#include "shard/engine/sleep.h"

#include "proto/base/fault.h"
#include "proto/base/mem.h"
#include "shard/engine/engine.h"
#include "shard/engine/trail.h"

/* Those that fell asleep first stand first. */
struct sleepers {
    struct group *head, *tail;
};

enum { FOLLOWERS, LEADERS, ROLES };

/* The newest beat of another node's lane. */
struct heard {
    uint64_t epoch; /* 0: there was none, or the lane has fallen silent. */
    uint64_t at_ms;
};

struct dormitory {
    struct dormitory_options o;
    uint64_t epoch;   /* 0: no group sleeps. */
    uint32_t linked;  /* Nodes, a bit each (id - 1). */
    uint32_t present; /* Those of them with a lane that is heard. */
    struct heard heard[NODES_MAX][LANES_MAX];
    struct sleepers sleepers[ROLES];
    size_t count;
    struct task beat;
    struct task silence; /* Armed for when the next lane will have been silent for an election timeout, */
    uint64_t silence_ms; /* then. */
    struct task sweep;   /* Asks each sleeper whether its sleep holds, */
    struct group *swept[ROLES]; /* from these on. */
};

static uint32_t bit_of(uint64_t node)
{
    return node >= 1 && node <= NODES_MAX ? 1u << (node - 1) : 0;
}

/* When the beat was heard last. 0: it is not this node's newest any more. */
static uint64_t heard_ms(const struct dormitory *d, uint64_t node, const struct message_beat *beat)
{
    const struct heard *h =
        bit_of(node) != 0 && beat->lane < LANES_MAX ? &d->heard[node - 1][beat->lane] : NULL;
    return h != NULL && h->epoch != 0 && h->epoch == beat->epoch ? h->at_ms : 0;
}

static void send(struct group *g, uint64_t to, enum sleep_kind kind, uint64_t round)
{
    const struct dormitory *d = g->o.dormitory;
    struct message m = {.kind = MESSAGE_SLEEP, .group = g->o.id};
    m.sleep = (struct message_sleep){.kind = kind,
                                     .term = g->raft.current_term,
                                     .index = g->last_index,
                                     .round = round,
                                     .beat = {d->o.lane, d->epoch}};
    send_hold(g, to, &m);
    group_later(g);
}

/* --- Falling asleep and waking --------------------------------------------------------------- */

static void fall_asleep(struct group *g)
{
    struct dormitory *d = g->o.dormitory;
    struct sleepers *list = &d->sleepers[g->raft.state == RAFT_LEADER ? LEADERS : FOLLOWERS];
    struct sleep *s = &g->sleep;
    s->list = list;
    s->before = list->tail;
    s->behind = NULL;
    *(list->tail == NULL ? &list->head : &list->tail->sleep.behind) = g;
    list->tail = g;
    s->since_ms = loop_now_ms(g->o.loop);
    s->epoch = d->epoch;
    d->count++;
    loop_cancel(g->o.loop, &g->timer);
    /* Room for the messages of a step, a third of what a group takes; the next step makes it anew. */
    raft_free(g->raft.messages);
    g->raft.messages = NULL;
    g->raft.n_messages_cap = 0;
}

static void get_up(struct group *g)
{
    struct dormitory *d = g->o.dormitory;
    struct sleep *s = &g->sleep;
    for (size_t role = 0; role < ROLES; role++) {
        d->swept[role] = d->swept[role] == g ? s->behind : d->swept[role];
    }
    *(s->before == NULL ? &s->list->head : &s->before->sleep.behind) = s->behind;
    *(s->behind == NULL ? &s->list->tail : &s->behind->sleep.before) = s->before;
    s->list = NULL;
    d->count--;
}

bool group_is_asleep(const struct group *g)
{
    return g->sleep.list != NULL;
}

static uint64_t beat_ms(struct group *g, uint64_t node)
{
    const struct peer *p = node == g->o.node || bit_of(node) == 0 ? NULL : group_peer(g, node);
    return p == NULL ? 0 : g->o.dormitory->heard[node - 1][p->beat.lane].at_ms;
}

/* Of a leader: up to when the lanes of a majority were heard, its own among them. */
static uint64_t majority_heard_ms(struct group *g)
{
    const struct raft_configuration *conf = &g->raft.configuration;
    uint64_t newest_ms = 0;
    for (unsigned i = 0; i < conf->n; i++) {
        uint64_t at_ms = beat_ms(g, conf->servers[i].id);
        unsigned voters = 0;
        unsigned heard = 0;
        for (const struct raft_server *s = conf->servers; s < conf->servers + conf->n; s++) {
            voters += s->role == RAFT_VOTER;
            heard += s->role == RAFT_VOTER && (s->id == g->o.node || beat_ms(g, s->id) >= at_ms);
        }
        newest_ms = heard > voters / 2 && at_ms > newest_ms ? at_ms : newest_ms;
    }
    return newest_ms;
}

/* Beats that a leader has missed count as answers that it has missed: one that is heard and hears nobody keeps its
 * followers from electing until it steps down. It is left the time for one heartbeat, which wakes them. */
static void count_silence(struct group *g, uint64_t now_ms)
{
    uint64_t silent_ms = now_ms - majority_heard_ms(g);
    uint64_t most_ms = g->o.election_timeout_ms - g->o.heartbeat_ms;
    if (silent_ms > 2ull * g->o.heartbeat_ms) {
        /* By its own clock, and behind the answers of before its sleep. */
        g->raft.election_timer_start = now_ms + (uint64_t)g->clock_ahead_ms + 1;
        g->clock_ahead_ms += (int64_t)(silent_ms < most_ms ? silent_ms : most_ms);
    }
}

/* Libraft's clock goes on from where it stood. On a follower it has stood until the last beat of the leader's lane,
 * whichever epoch that named: the leader wakes for a new one, and its heartbeat is on its way. */
static void wake(struct group *g)
{
    const struct dormitory *d = g->o.dormitory;
    struct sleep *s = &g->sleep;
    uint64_t now_ms = loop_now_ms(g->o.loop);
    uint64_t until_ms = now_ms;
    get_up(g);
    if (g->raft.state == RAFT_FOLLOWER && !FAULT_BUG("woken-late")) {
        until_ms = d->heard[s->leader - 1][s->beat.lane].at_ms;
    }
    g->clock_ahead_ms -= (int64_t)(until_ms > s->since_ms ? until_ms - s->since_ms : 0);
    if (g->raft.state == RAFT_LEADER) {
        count_silence(g, now_ms);
    }
    for (size_t i = 0; g->raft.state == RAFT_LEADER && i < g->peers_count; i++) {
        struct peer *p = &g->peers[i];
        uint64_t at_ms = p->beat.epoch != 0 ? d->heard[p->node - 1][p->beat.lane].at_ms : 0;
        p->heard_ms = at_ms > p->heard_ms ? at_ms : p->heard_ms;
    }
    group_later(g);
    if (g->o.machine.ops->woken != NULL) {
        g->o.machine.ops->woken(g->o.machine.impl);
    }
}

void group_wake(struct group *g)
{
    if (group_is_asleep(g)) {
        wake(g);
        if (g->raft.state == RAFT_FOLLOWER) {
            send(g, g->sleep.leader, SLEEP_WAKE, 0);
        }
    }
}

void sleep_step(struct group *g, const struct raft_event *e)
{
    const struct raft_message *m = e->type == RAFT_RECEIVE ? e->receive.message : NULL;
    if (group_is_asleep(g) && m != NULL && m->server_id == g->sleep.leader) {
        wake(g);
    }
    group_wake(g);
    g->sleep.is_ordering = g->sleep.is_ordering && m != NULL && m->type == RAFT_APPEND_ENTRIES_RESULT;
}

void sleep_stop(struct group *g)
{
    if (group_is_asleep(g)) {
        get_up(g);
    }
    /* A replica that has failed may be anybody's reason to sleep: its last word can have come late. */
    bool may_be_relied_on = g->sleep.is_relied_on || (g->failed != SG_OK && g->sleep.epoch != 0);
    if (may_be_relied_on && !FAULT_BUG("stopped-in-sleep")) {
        dormitory_alarm(g->o.dormitory);
    }
    g->sleep = (struct sleep){.list = NULL};
}

/* --- May it sleep? ------------------------------------------------------------------------------ */

/* All of its log is committed, and libraft waits for nothing. Rows may still be applied, read and compared. */
static bool is_quiet(const struct group *g)
{
    const struct raft *r = &g->raft;
    return g->o.dormitory != NULL && g->o.dormitory->epoch != 0 && !g->stopped && !g->rebuild.is_on &&
           g->loss_last == 0 && g->installing == NULL && g->stage == NULL && g->writes == NULL &&
           r->last_stored == g->last_index && r->commit_index == g->last_index &&
           r->configuration_uncommitted_index == 0 && trail_term(r, g->last_index) == r->current_term &&
           g->survey == NULL;
}

static bool is_absent(const struct group *g, uint64_t node)
{
    return (g->o.dormitory->present & bit_of(node)) == 0;
}

/* A node sends no beats while it knows no level, which lasts if its catalog is damaged. Its replicas answer all the same.
 * One that lacks entries needs its leader's clock: libraft sends a snapshot again only after a time. */
static bool answers_and_lags(struct group *g, const struct peer *p)
{
    raft_index match = 0;
    return (g->o.dormitory->linked & bit_of(p->node)) != 0 && p->heard_ms != 0 &&
           p->heard_ms + g->o.election_timeout_ms > loop_now_ms(g->o.loop) &&
           raft_match_index(&g->raft, p->node, &match) == 0 && match < g->last_index;
}

bool sleep_is_unlinked(const struct group *g, uint64_t node)
{
    return g->o.dormitory != NULL && node != g->o.node && (g->o.dormitory->linked & bit_of(node)) == 0;
}

bool sleep_are_voters_linked(const struct group *g)
{
    const struct raft_configuration *conf = &g->raft.configuration;
    uint32_t voters = 0;
    for (unsigned i = 0; i < conf->n; i++) {
        voters |= conf->servers[i].role == RAFT_VOTER ? bit_of(conf->servers[i].id) : 0;
    }
    return g->o.dormitory != NULL && (voters & ~(g->o.dormitory->linked | bit_of(g->o.node))) == 0;
}

bool sleep_awaits_answer(const struct group *g, uint64_t since_ms)
{
    for (size_t i = 0; g->o.dormitory != NULL && i < g->peers_count; i++) {
        const struct peer *p = &g->peers[i];
        bool owes = p->heard_ms < since_ms || (g->sleep.is_ordering && p->beat.epoch == 0);
        if (owes && peer_is_heard(g, p) && !is_absent(g, p->node)) {
            return true;
        }
    }
    return false;
}

/* Of a leader: is every other replica level, or on a node that is not heard, and are the level ones a majority with it?
 * agreed: each of those must have agreed to sleep, too, under a beat that is still heard. */
static bool are_level(struct group *g, bool agreed)
{
    const struct raft_configuration *conf = &g->raft.configuration;
    unsigned voters = 0;
    unsigned level = 0;
    for (unsigned i = 0; i < conf->n; i++) {
        uint64_t node = conf->servers[i].id;
        struct peer *p = node == g->o.node ? NULL : group_peer(g, node);
        raft_index match = 0;
        bool is_level = node == g->o.node;
        if (p != NULL && is_absent(g, node) && answers_and_lags(g, p)) {
            return false;
        }
        if (p != NULL && is_absent(g, node)) {
            p->beat.epoch = 0;
        } else if (p != NULL && !p->rebuilding && !p->distrusted && !p->compared.differs &&
                   p->sender == NULL) {
            is_level = raft_match_index(&g->raft, node, &match) == 0 && match == g->last_index &&
                       (!agreed || heard_ms(g->o.dormitory, node, &p->beat) != 0);
        }
        if (!is_level && !is_absent(g, node) && !FAULT_BUG("laggard-left-asleep")) {
            return false;
        }
        voters += conf->servers[i].role == RAFT_VOTER;
        level += conf->servers[i].role == RAFT_VOTER && is_level;
    }
    return level > voters / 2 || FAULT_BUG("minority-asleep");
}

static bool leader_may_sleep(struct group *g, bool agreed)
{
    return is_quiet(g) && g->raft.state == RAFT_LEADER && raft_transferee(&g->raft) == 0 &&
           g->raft.leader_state.promotee_id == 0 && are_level(g, agreed);
}

static bool sleep_holds(struct group *g)
{
    const struct sleep *s = &g->sleep;
    if (s->epoch != g->o.dormitory->epoch) {
        return false;
    }
    return g->raft.state == RAFT_LEADER ? leader_may_sleep(g, true)
                                        : is_quiet(g) && heard_ms(g->o.dormitory, s->leader, &s->beat) != 0;
}

void sleep_look(struct group *g)
{
    if (group_is_asleep(g) && !sleep_holds(g)) {
        group_wake(g);
    }
}

/* --- The order and its answer --------------------------------------------------------------------- */

void sleep_order(struct group *g)
{
    const struct raft_configuration *conf = &g->raft.configuration;
    if (!leader_may_sleep(g, false)) {
        return;
    }
    g->sleep.round++;
    g->sleep.is_ordering = true;
    g->sleep.is_relied_on = true;
    for (size_t i = 0; i < g->peers_count; i++) {
        g->peers[i].beat.epoch = 0;
    }
    for (unsigned i = 0; i < conf->n; i++) {
        if (conf->servers[i].id != g->o.node && !is_absent(g, conf->servers[i].id)) {
            send(g, conf->servers[i].id, SLEEP_ORDER, g->sleep.round);
        }
    }
}

void sleep_call_leader(struct group *g)
{
    if (g->raft.state == RAFT_FOLLOWER && role_leader(g) == 0 && g->sleep.leader != 0 &&
        !FAULT_BUG("learner-wakes-nobody")) {
        send(g, g->sleep.leader, SLEEP_WAKE, 0);
    }
}

void sleep_receive(struct group *g, uint64_t from, const struct message_sleep *m)
{
    struct sleep *s = &g->sleep;
    if (m->kind == SLEEP_WAKE) {
        s->is_ordering = false;
        group_wake(g);
        return;
    }
    if (m->term != g->raft.current_term || m->index != g->last_index || !is_quiet(g) ||
        heard_ms(g->o.dormitory, from, &m->beat) == 0) {
        return;
    }
    if (m->kind == SLEEP_ORDER && g->raft.state == RAFT_FOLLOWER && role_leader(g) == from) {
        /* Libraft has a time for the heartbeat of each follower, and these times need not be the same. So an order may
         * come without one, to a follower that sleeps by the order before it. */
        if (group_is_asleep(g)) {
            wake(g);
        }
        s->leader = from;
        s->beat = m->beat;
        s->is_relied_on = true;
        send(g, from, SLEEP_AGREED, m->round);
        fall_asleep(g);
    } else if (m->kind == SLEEP_AGREED && s->is_ordering && !group_is_asleep(g) && m->round == s->round &&
               group_peer(g, from) != NULL) {
        group_peer(g, from)->beat = m->beat;
        if (leader_may_sleep(g, true)) {
            s->is_ordering = false;
            fall_asleep(g);
        }
    }
}

/* --- The dormitory ---------------------------------------------------------------------------------- */

static void sweep_run(struct task *task)
{
    struct dormitory *d = CONTAINER_OF(task, struct dormitory, sweep);
    size_t left = SLEEP_SWEEP_GROUPS;
    for (size_t role = 0; role < ROLES; role++) {
        while (d->swept[role] != NULL && left > 0) {
            struct group *g = d->swept[role];
            d->swept[role] = g->sleep.behind;
            sleep_look(g);
            left--;
        }
    }
    if (left == 0) {
        loop_after(d->o.loop, &d->sweep, 0);
    }
}

static void sweep(struct dormitory *d)
{
    for (size_t role = 0; role < ROLES; role++) {
        d->swept[role] = d->sleepers[role].head;
    }
    loop_after(d->o.loop, &d->sweep, 0);
}

static void silence_look(struct dormitory *d, uint64_t at_ms)
{
    uint64_t now_ms = loop_now_ms(d->o.loop);
    d->silence_ms = at_ms > now_ms ? at_ms : now_ms;
    loop_after(d->o.loop, &d->silence, d->silence_ms - now_ms);
}

static void silence_run(struct task *task)
{
    struct dormitory *d = CONTAINER_OF(task, struct dormitory, silence);
    uint64_t now_ms = loop_now_ms(d->o.loop);
    uint64_t next_ms = UINT64_MAX;
    /* This loop has stood still, and beats may lie unread: else every group would stand for election. */
    if (now_ms > d->silence_ms + d->o.heartbeat_ms) {
        silence_look(d, now_ms + d->o.heartbeat_ms);
        return;
    }
    for (uint64_t node = 1; node <= NODES_MAX; node++) {
        bool is_heard = false;
        for (struct heard *h = d->heard[node - 1]; h < d->heard[node - 1] + LANES_MAX; h++) {
            uint64_t silent_ms = h->at_ms + d->o.election_timeout_ms;
            if (h->epoch != 0 && silent_ms <= now_ms && !FAULT_BUG("silence-unheard")) {
                h->epoch = 0;
                sweep(d);
            }
            is_heard = is_heard || h->epoch != 0;
            next_ms = h->epoch != 0 && silent_ms > now_ms && silent_ms < next_ms ? silent_ms : next_ms;
        }
        d->present &= is_heard ? UINT32_MAX : ~bit_of(node);
    }
    if (next_ms != UINT64_MAX) {
        silence_look(d, next_ms);
    }
}

void dormitory_hear(struct dormitory *d, uint64_t node, const struct message_beat *beat)
{
    if ((d->linked & bit_of(node)) == 0 || beat->lane >= LANES_MAX || d->epoch == 0) {
        return;
    }
    struct heard *h = &d->heard[node - 1][beat->lane];
    if (h->epoch != beat->epoch || (d->present & bit_of(node)) == 0) {
        sweep(d);
    }
    d->present |= bit_of(node);
    *h = (struct heard){beat->epoch, loop_now_ms(d->o.loop)};
    if (!d->silence.armed) {
        silence_look(d, h->at_ms + d->o.election_timeout_ms);
    }
}

static void beat_send(struct dormitory *d, uint64_t node)
{
    const struct message m = {.kind = MESSAGE_BEAT, .beat = {d->o.lane, d->epoch}};
    transport_send(d->o.transport, node, &m);
}

/* Its leaders' followers are for the lane to hurry (group_peer_lost()). Groups that it followed need not wake. */
void dormitory_link(struct dormitory *d, uint64_t node, bool is_up)
{
    d->linked = is_up ? d->linked | bit_of(node) : d->linked & ~bit_of(node);
    d->present &= d->linked;
    if (is_up && d->beat.armed) {
        beat_send(d, node);
    }
}

static void beat_run(struct task *task)
{
    struct dormitory *d = CONTAINER_OF(task, struct dormitory, beat);
    uint64_t now_ms = loop_now_ms(d->o.loop);
    for (uint64_t node = 1; node <= NODES_MAX; node++) {
        if ((d->linked & bit_of(node)) != 0) {
            beat_send(d, node);
        }
    }
    for (size_t role = 0; role < ROLES; role++) {
        uint64_t most_ms = role == LEADERS ? SLEEP_MAX_MS : 3 * SLEEP_MAX_MS;
        const struct sleepers *list = &d->sleepers[role];
        for (size_t n = 0;
             n < SLEEP_ENDS_MAX && list->head != NULL && list->head->sleep.since_ms + most_ms <= now_ms;
             n++) {
            group_wake(list->head);
        }
    }
    loop_after(d->o.loop, &d->beat, d->o.heartbeat_ms);
}

void dormitory_alarm(struct dormitory *d)
{
    if (d->epoch != 0) {
        d->epoch += d->epoch == UINT64_MAX ? 2 : 1;
        sweep(d);
    }
}

size_t dormitory_count(const struct dormitory *d)
{
    return d->count;
}

struct dormitory *dormitory_new(const struct dormitory_options *options)
{
    struct dormitory *d = mem_zalloc(1, sizeof *d);
    CHECK(options->lane < LANES_MAX);
    d->o = *options;
    d->beat.run = beat_run;
    d->silence.run = silence_run;
    d->sweep.run = sweep_run;
    return d;
}

void dormitory_begin(struct dormitory *d)
{
    if (d->epoch == 0) {
        d->epoch = loop_random(d->o.loop) | 1;
        loop_after(d->o.loop, &d->beat, 0);
    }
}

void dormitory_end(struct dormitory *d)
{
    d->epoch = 0;
    loop_cancel(d->o.loop, &d->beat);
    loop_cancel(d->o.loop, &d->silence);
    loop_cancel(d->o.loop, &d->sweep);
}

void dormitory_free(struct dormitory *d)
{
    CHECK(d->count == 0);
    mem_free(d);
}
