#include "shard/engine/engine.h"
#include "shard/engine/guards.h"
#include "shard/engine/trail.h"

uint64_t timer_clock_ms(struct group *g)
{
    return loop_now_ms(g->o.loop) + (uint64_t)g->clock_ahead_ms;
}

static bool is_hurried(const struct group *g, uint64_t now)
{
    return now < g->hurry_until_ms;
}

/* Nobody leads: for an election timeout, ask for votes again after a pause of pause_ms and a little. */
static void hurry(struct group *g, uint64_t now, uint64_t pause_ms)
{
    g->hurry_until_ms = now + g->o.election_timeout_ms;
    g->hurry_pause_ms = pause_ms;
}

/* When libraft wants its TIMEOUT, in loop time. */
static uint64_t wanted_ms(const struct group *g)
{
    int64_t at_ms = (int64_t)raft_timeout(&g->raft) - g->clock_ahead_ms;
    return at_ms > 0 ? (uint64_t)at_ms : 0;
}

/* Jump the group's clock forward so that an election timeout ends at at_ms. */
static void hasten(struct group *g, uint64_t at_ms)
{
    uint64_t wanted = wanted_ms(g);
    if (wanted > at_ms) {
        g->clock_ahead_ms += (int64_t)(wanted - at_ms);
    }
}

/* A vote that was refused by a node which had not noticed the loss yet, or was
 * split, is asked for again soon. A round of pre-votes costs nothing; real ones
 * are spread as widely as libraft spread the two timeouts. */
static void hasten_candidate(struct group *g)
{
    uint64_t pause = g->hurry_pause_ms;
    if (!g->raft.candidate_state.in_pre_vote) {
        pause += (g->raft.candidate_state.randomized_election_timeout - g->raft.election_timeout) / 6;
        pause += g->patient_until_ms != 0 ? g->o.patience_ms : 0; /* Votes queue, and a rival is rare. */
    }
    hasten(g, g->last_timeout_ms + pause);
}

/* Of thousands of groups that open together, each would have three candidates, whose messages queue for longer than
 * their pauses last: more terms, and more messages. So the replica that led last stands first, and the others wait for
 * it as long as the node of each voter is there. */
static bool is_patient(const struct group *g, uint64_t now)
{
    return now < g->patient_until_ms && g->raft.state == RAFT_FOLLOWER && !g->stands_first &&
           sleep_are_voters_linked(g);
}

static uint64_t due_ms(struct group *g, uint64_t now)
{
    if (g->raft.state == RAFT_CANDIDATE && is_hurried(g, now)) {
        hasten_candidate(g);
    }
    uint64_t due = guard_g10_earliest(&g->raft, g->last_timeout_ms, wanted_ms(g));
    if (due <= now && g->raft.state == RAFT_LEADER && sleep_awaits_answer(g, g->last_timeout_ms)) {
        /* On a crowded lane an answer may queue for longer than a heartbeat's time. Another heartbeat would void the order
         * to sleep that went with the last one, and groups that never sleep keep the lane crowded for ever. */
        uint64_t most_ms = g->o.election_timeout_ms / 2;
        uint64_t until_ms = g->last_timeout_ms + (g->o.patience_ms < most_ms ? g->o.patience_ms : most_ms);
        return until_ms > due ? until_ms : due;
    }
    return due <= now && is_patient(g, now) ? g->patient_until_ms : due;
}

/* Lazily: a timer that rings too early looks again. */
void timer_update(struct group *g)
{
    if (group_is_asleep(g)) {
        return;
    }
    uint64_t now = loop_now_ms(g->o.loop);
    uint64_t due = due_ms(g, now);
    if (g->timer.armed && g->timer_at_ms <= due) {
        return;
    }
    g->timer_at_ms = due > now ? due : now;
    loop_after(g->o.loop, &g->timer, g->timer_at_ms - now);
}

/* libraft would not stand now, and would wait a whole election timeout more. */
static bool must_wait_for_writes(const struct group *g)
{
    return g->raft.state == RAFT_FOLLOWER && g->raft.last_stored < raft_last_index((struct raft *)&g->raft);
}

static void forget_leader(struct group *g)
{
    /* With a leader libraft refuses its vote to everybody. */
    g->raft.follower_state.current_leader.id = 0;
}

bool timer_is_due(struct group *g, bool stored)
{
    if (group_is_asleep(g)) {
        return false;
    }
    uint64_t now = loop_now_ms(g->o.loop);
    bool must_wait = is_hurried(g, now) && must_wait_for_writes(g);
    /* What it waited for is there, however little time has passed since it was due. */
    if (stored && !must_wait && !salvage_is_mute(g) && is_hurried(g, now) && g->raft.state == RAFT_FOLLOWER &&
        role_leader(g) == 0 && wanted_ms(g) <= now && !is_patient(g, now)) {
        g->last_timeout_ms = now;
        return true;
    }
    if (now < due_ms(g, now)) {
        return false;
    }
    g->last_timeout_ms = now;
    if (g->raft.state == RAFT_FOLLOWER &&
        !is_hurried(g, now)) { /* A silent leader: rivals agree soon, too. */
        hurry(g, now, g->o.heartbeat_ms / 5);
    }
    /* libraft forgets a silent leader by the step that is left out here, and this one may have sent the replica away. */
    if (g->raft.state == RAFT_FOLLOWER && salvage_is_mute(g)) {
        forget_leader(g);
    }
    return !must_wait && !salvage_is_mute(g);
}

void timer_run(struct task *task)
{
    struct group *g = CONTAINER_OF(task, struct group, timer);
    uint64_t now = loop_now_ms(g->o.loop);
    if (now < due_ms(g, now)) {
        timer_update(g);
    } else {
        group_later(g);
    }
}

/* After a restart of all nobody leads, and waiting for it helps nobody; if one
 * does lead, its heartbeat comes first or the others refuse. */
void timer_open(struct group *g)
{
    uint64_t now = loop_now_ms(g->o.loop);
    bool has_stood = g->raft.voted_for == g->o.node;
    bool has_led = has_stood && trail_term(&g->raft, g->last_index) == g->raft.current_term;
    uint64_t spread_ms = (has_led ? 1ull : 4ull) * g->o.heartbeat_ms / 2;
    uint64_t stands_ms = now + g->o.heartbeat_ms + loop_random(g->o.loop) % (spread_ms + 1);
    /* Nodes that stop together leave heirs that stood and never led: each comes second, as its leader may not know of it. */
    g->patient_until_ms = stands_ms + (has_led ? 0 : has_stood ? g->o.patience_ms / 3 : g->o.patience_ms);
    hurry(g, now + g->o.patience_ms, g->o.heartbeat_ms);
    hasten(g, stands_ms);
    group_later(g);
}

void timer_ignore_straggler(struct group *g)
{
    uint64_t now = loop_now_ms(g->o.loop);
    if (g->raft.state != RAFT_FOLLOWER || role_leader(g) != g->lost_node) {
        return;
    }
    forget_leader(g);
    hasten(g, g->lost_likeliest ? now : now + g->o.heartbeat_ms);
}

void group_stand(struct group *g)
{
    if (g->stopped || g->raft.state != RAFT_FOLLOWER || g->raft.current_term != 1 || role_leader(g) != 0) {
        return;
    }
    uint64_t now = loop_now_ms(g->o.loop);
    g->stands_first = true;
    hurry(g, now + g->o.patience_ms, g->o.heartbeat_ms / (g->o.patience_ms > g->o.heartbeat_ms ? 1 : 5));
    hasten(g, now);
    group_later(g);
}

void group_peer_lost(struct group *g, uint64_t node, bool likeliest)
{
    /* Without a leader, node may have died between its election and its first word. */
    if (g->stopped || node == 0 || g->raft.state != RAFT_FOLLOWER ||
        (role_leader(g) != node && role_leader(g) != 0)) {
        return;
    }
    uint64_t now = loop_now_ms(g->o.loop);
    sleep_step(g, &(struct raft_event){.type = RAFT_TIMEOUT});
    forget_leader(g);
    g->patient_until_ms = 0;
    g->lost_ms = now;
    g->lost_node = node;
    g->lost_likeliest = likeliest;
    hurry(g, now, g->o.heartbeat_ms / 5);
    g->stragglers_until_ms = now + g->o.heartbeat_ms / 4;
    hasten(g, likeliest ? now : now + g->o.heartbeat_ms);
    group_later(g);
}
