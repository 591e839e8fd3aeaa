/* Verify a log whose journal may have lost its end. docs/design/raft.md has the safety argument.
 *
 * The replica may have forgotten entries, terms and votes that it acknowledged, and cannot tell which. The other voters
 * still know of them. So it goes through three stages:
 *
 *   1. It ignores Raft, and asks every other voter for its term and last entry, in two rounds.
 *   2. It takes the highest term, with its vote in that term spent. The newest last entry is its floor. It follows a
 *      leader, does not campaign, and votes only for candidates that have reached the floor.
 *   3. Once its own stored log has reached the floor, it is verified.
 *
 * Every replica answers at every stage, so a group in which all are unverified needs no leader to recover. Only the
 * marker (log_unverified_get()) is stored, and a restart begins again at the first stage. */
#include <inttypes.h>
#include <string.h>

#include "proto/base/fault.h"
#include "proto/base/mem.h"
#include "shard/engine/engine.h"
#include "shard/engine/trail.h"

CHECK_STATIC(NODES_MAX <= 32, "a set of nodes has a bit for each");

/* The end of a log, and the configuration there. */
struct tail {
    uint64_t term, index;
    uint32_t voters, learners; /* A voter on its way out is in both. */
};

struct survey {
    struct group *g;
    struct task timer;
    uint64_t began_ms;
    bool has_warned;
    uint32_t contacts; /* Nodes that sent a message. They may be voters of a configuration that was lost. */
    uint64_t round;    /* Random, so that an answer is newer than its question; 0: no round is under way. */
    bool is_second_round;
    uint32_t answered;            /* In this round. */
    uint32_t absent;              /* Said in this round that they have no replica. */
    uint64_t term;                /* The highest in any answer. */
    struct tail tails[NODES_MAX]; /* The newest that each node reported in either round. */
    bool has_floor;
    struct tail floor;
};

static uint32_t bit_of(uint64_t node)
{
    return node >= 1 && node <= NODES_MAX ? 1u << (node - 1) : 0;
}

/* The "at least as up-to-date" of section 5.4.1 of the Raft paper. */
static bool reaches(uint64_t term, uint64_t index, const struct tail *t)
{
    return term > t->term || (term == t->term && index >= t->index);
}

static uint32_t nodes_of(const struct raft_configuration *conf, bool are_voters)
{
    uint32_t nodes = 0;
    for (unsigned i = 0; i < conf->n; i++) {
        nodes |= (conf->servers[i].role == RAFT_VOTER) == are_voters ? bit_of(conf->servers[i].id) : 0;
    }
    return nodes;
}

/* Until a change is committed, the voters before it can still elect a leader. */
static struct tail own_tail(const struct group *g)
{
    const struct raft *r = &g->raft;
    bool is_changing = r->configuration_uncommitted_index > g->commit;
    uint32_t voters = nodes_of(&r->configuration, true);
    uint32_t leaving = is_changing ? nodes_of(&r->configuration_committed, true) & ~voters : 0;
    return (struct tail){.term = trail_term(r, g->last_index),
                         .index = g->last_index,
                         .voters = voters | leaving,
                         .learners = nodes_of(&r->configuration, false) | leaving};
}

static void send_tail(struct group *g, uint64_t to, enum compare_kind kind, uint64_t round)
{
    struct tail own = own_tail(g);
    struct message m = {.kind = MESSAGE_COMPARE, .group = g->o.id};
    m.compare = (struct message_compare){.kind = kind,
                                         .term = g->raft.current_term,
                                         .index = own.index,
                                         .index_term = own.term,
                                         .state = round,
                                         .voters = own.voters,
                                         .learners = own.learners};
    send_hold(g, to, &m);
    group_later(g);
}

/* --- Asking ------------------------------------------------------------------------------- */

/* The newest log that is known names the voters. Of equal logs, one may know that the last change is committed. */
static struct tail newest_tail(const struct survey *s)
{
    struct tail newest = own_tail(s->g);
    for (const struct tail *t = s->tails; t < s->tails + NODES_MAX; t++) {
        if (t->term == newest.term && t->index == newest.index) {
            newest.voters &= t->voters;
            newest.learners &= t->learners;
        } else if (reaches(t->term, t->index, &newest)) {
            newest = *t;
        }
    }
    return newest;
}

/* One of two voters can promote a learner and commit entries with it alone. */
static uint32_t needed_nodes(const struct survey *s)
{
    struct tail newest = newest_tail(s);
    uint32_t learners = __builtin_popcount(newest.voters) <= 2 ? newest.learners : 0;
    return (newest.voters | learners) & ~bit_of(s->g->o.node);
}

/* A learner without a replica has not begun yet, and only a leader can invite it. A voter on its way out without one
 * has left. Any other voter without one proves nothing: the group may have moved on to unknown nodes. */
static uint32_t missing_nodes(const struct survey *s)
{
    return needed_nodes(s) & ~s->answered & ~(s->absent & newest_tail(s).learners);
}

static void ask(struct survey *s, uint32_t nodes)
{
    for (uint64_t node = 1; node <= NODES_MAX; node++) {
        if ((nodes & bit_of(node)) != 0) {
            send_tail(s->g, node, COMPARE_TAIL_QUESTION, s->round);
        }
    }
}

static void begin_round(struct survey *s, bool is_second)
{
    if (!is_second) {
        memset(s->tails, 0, sizeof s->tails);
    }
    s->round = loop_random(s->g->o.loop) | 1;
    s->is_second_round = is_second;
    s->answered = 0;
    s->absent = 0;
    ask(s, needed_nodes(s) | s->contacts);
}

static void warn_of_missing(struct survey *s)
{
    struct group *g = s->g;
    uint32_t missing = missing_nodes(s);
    if (!s->has_warned && !s->has_floor && missing != 0 &&
        loop_now_ms(g->o.loop) - s->began_ms >= g->o.election_timeout_ms + g->o.patience_ms) {
        s->has_warned = true;
        LOG(REPLICA_AWAITS_VOTERS, &g->scope, "voter=%d", __builtin_ffs((int)missing));
    }
}

/* Those who have answered are asked again, since they may have removed the voter that is missing. Without a leader the
 * floor is renewed: it may be an entry that its only holder had not stored yet, which no candidate will ever have. */
static void timer_run_survey(struct task *task)
{
    struct survey *s = CONTAINER_OF(task, struct survey, timer);
    struct group *g = s->g;
    if (g->stopped) {
        return;
    }
    if (s->has_floor && role_leader(g) != 0) {
        s->round = 0;
    } else if (s->round == 0) {
        begin_round(s, false);
    } else {
        ask(s, needed_nodes(s) | s->contacts);
        warn_of_missing(s);
    }
    uint64_t crowded_ms =
        g->o.patience_ms < g->o.election_timeout_ms ? g->o.patience_ms : g->o.election_timeout_ms;
    loop_after(g->o.loop, &s->timer, g->o.heartbeat_ms + crowded_ms);
}

/* --- Answers ------------------------------------------------------------------------------ */

/* libraft has no event for this. The replica is a follower that has not heard of a leader. */
static void spend_vote(struct group *g, uint64_t term)
{
    struct raft *r = &g->raft;
    CHECK(r->state == RAFT_FOLLOWER);
    if (term > r->current_term || r->voted_for == 0) {
        r->current_term = term > r->current_term ? term : r->current_term;
        r->voted_for = LOG_VOTE_UNKNOWN;
        persist_gather(g, &(struct event){0}, &(struct raft_update){.flags = RAFT_UPDATE_CURRENT_TERM});
    }
}

/* A learner's log does not count: no candidate might ever reach it. */
static void set_floor(struct survey *s)
{
    uint32_t voters = newest_tail(s).voters;
    if (!s->has_floor && !FAULT_BUG("lost-vote-forgotten")) {
        spend_vote(s->g, s->term);
    }
    s->has_floor = true;
    s->floor = (struct tail){0};
    s->round = 0;
    for (uint64_t node = 1; node <= NODES_MAX && !FAULT_BUG("lost-tail-forgotten"); node++) {
        const struct tail *t = &s->tails[node - 1];
        if ((voters & bit_of(node)) != 0 && reaches(t->term, t->index, &s->floor)) {
            s->floor = *t;
        }
    }
    group_later(s->g);
}

static void recv_answer(struct survey *s, uint64_t from, const struct message_compare *m)
{
    if (s->round == 0 || m->state != s->round || m->index_term > m->term) {
        return;
    }
    uint32_t needed_before = needed_nodes(s);
    if (reaches(m->index_term, m->index, &s->tails[from - 1])) {
        s->tails[from - 1] = (struct tail){m->index_term, m->index, m->voters, m->learners};
    }
    s->term = m->term > s->term ? m->term : s->term;
    s->answered |= m->is_new ? 0 : bit_of(from);
    s->absent |= m->is_new ? bit_of(from) : 0;
    uint32_t needed = needed_nodes(s);
    if (needed == 0 || missing_nodes(s) != 0) { /* None is needed while nobody knows a configuration. */
        ask(s, needed & ~needed_before & ~s->answered);
    } else if (!s->is_second_round) {
        begin_round(s, true);
    } else {
        set_floor(s);
    }
}

static void recv_question(struct group *g, uint64_t from, const struct message_compare *m)
{
    struct peer *p = g->raft.state == RAFT_LEADER ? group_peer(g, from) : NULL;
    if (p != NULL) {
        resend_after(g, p, m->index);
    }
    send_tail(g, from, COMPARE_TAIL_ANSWER, m->state);
}

bool survey_receive(struct group *g, uint64_t from, const struct message *m)
{
    struct survey *s = g->survey;
    bool is_question = m->kind == MESSAGE_COMPARE && m->compare.kind == COMPARE_TAIL_QUESTION;
    bool is_answer = m->kind == MESSAGE_COMPARE && m->compare.kind == COMPARE_TAIL_ANSWER;
    if (is_question) {
        recv_question(g, from, &m->compare);
    }
    if (s != NULL && is_answer && bit_of(from) != 0) {
        recv_answer(s, from, &m->compare);
    } else if (s != NULL && (s->contacts & bit_of(from)) == 0) {
        s->contacts |= bit_of(from);
        ask(s, s->round != 0 ? bit_of(from) & ~s->answered : 0);
    }
    return is_question || is_answer || (s != NULL && !s->has_floor);
}

void group_receive_absent(struct kv *kv, struct transport *transport, uint64_t from, const struct message *m)
{
    struct log_hard_state hard_state;
    struct kv_txn *txn;
    if (m->kind != MESSAGE_COMPARE || m->compare.kind != COMPARE_TAIL_QUESTION ||
        kv_begin(kv, false, &txn) != SG_OK) {
        return; /* A question is repeated. */
    }
    bool is_absent = log_hard_state_get(kv, txn, m->group, &hard_state) == SG_NOTFOUND;
    kv_abort(kv, txn);
    if (is_absent) {
        struct message answer = {.kind = MESSAGE_COMPARE, .group = m->group};
        answer.compare =
            (struct message_compare){.kind = COMPARE_TAIL_ANSWER, .state = m->compare.state, .is_new = true};
        transport_send(transport, from, &answer);
    }
}

bool survey_may_vote(const struct group *g, uint64_t last_index, uint64_t last_term)
{
    return g->survey == NULL || reaches(last_term, last_index, &g->survey->floor);
}

/* --- Beginning and end -------------------------------------------------------------------- */

static enum sg_err verified_run(struct writer_job *writer_job, struct kv *kv, struct kv_txn *txn)
{
    struct group_job *job = CONTAINER_OF(writer_job, struct group_job, job);
    return group_job_refused(job) ? SG_OK : group_job_result(job, log_unverified_del(kv, txn, job->g->o.id));
}

static void verified_done(struct writer_job *writer_job, enum sg_err err)
{
    struct group_job *job = CONTAINER_OF(writer_job, struct group_job, job);
    struct group *g = job->g;
    (void)group_job_ok(job, err);
    mem_free(job);
    group_job_end(g);
}

/* The job stands behind the term and the entries in the writer's queue, so the marker never goes without them. */
void survey_look(struct group *g)
{
    const struct survey *s = g->survey;
    uint64_t stored = g->raft.last_stored;
    if (s == NULL || !s->has_floor || !reaches(trail_term(&g->raft, stored), stored, &s->floor)) {
        return;
    }
    LOG(REPLICA_VERIFIED, &g->scope, "index=%" PRIu64 " ms=%" PRIu64, stored,
        loop_now_ms(g->o.loop) - s->began_ms);
    survey_stop(g);
    struct group_job *job = mem_zalloc(1, sizeof(*job));
    job->g = g;
    job->job.run = verified_run;
    job->job.done = verified_done;
    group_job_submit(g, job, sizeof(*job));
}

void survey_open(struct group *g)
{
    struct survey *s = mem_zalloc(1, sizeof(*s));
    s->g = g;
    s->timer.run = timer_run_survey;
    s->began_ms = loop_now_ms(g->o.loop);
    g->survey = s;
    loop_after(g->o.loop, &s->timer, 0);
}

void survey_stop(struct group *g)
{
    if (g->survey != NULL) {
        loop_cancel(g->o.loop, &g->survey->timer);
        mem_free(g->survey);
        g->survey = NULL;
    }
}
