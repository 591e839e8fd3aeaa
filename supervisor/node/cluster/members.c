#include "supervisor/node/cluster/members.h"

#include <string.h>

#include "proto/base/mem.h"
#include "shardgate/version.h"
#include "supervisor/node/node.h"
#include "supervisor/node/node_impl.h"

/* Silent for this long and linked or not: not counted on. */
#define MEMBER_SILENT_MS (4ull * NODE_HEARTBEAT_MS)

/* By whom we refused a moment ago (it asks again and again). */
#define MEMBER_REFUSED_MS 5000

#define NEXT_LASTS_MS 5000 /* A new data directory that says nothing for so long is not there. */

struct peer_note {
    struct task task;
    struct lane *lane;
    uint64_t peer;
    struct proof proof; /* For prove_run(). */
    void (*tell)(struct lane *l, uint64_t peer);
};

static void peer_note_run(struct task *t)
{
    struct peer_note *note = CONTAINER_OF(t, struct peer_note, task);
    note->tell(note->lane, note->peer);
    mem_free(note);
}

void node_lanes_tell(struct node *n, uint64_t peer, void (*tell)(struct lane *l, uint64_t peer))
{
    tell(&n->lanes[0], peer);
    for (size_t i = 1; i < n->options.lanes_count; i++) {
        struct peer_note *note = mem_zalloc(1, sizeof *note);
        note->lane = &n->lanes[i];
        note->peer = peer;
        note->tell = tell;
        note->task.run = peer_note_run;
        loop_post(n->lanes[i].loop, &note->task);
    }
}

static void prove_run(struct task *t)
{
    struct peer_note *note = CONTAINER_OF(t, struct peer_note, task);
    outbox_prove(note->lane->outbox, note->peer, &note->proof);
    mem_free(note);
}

void node_lanes_prove(struct node *n, uint64_t peer, const struct proof *proof)
{
    outbox_prove(n->lanes[0].outbox, peer, proof);
    for (size_t i = 1; i < n->options.lanes_count; i++) {
        struct peer_note *note = mem_zalloc(1, sizeof *note);
        note->lane = &n->lanes[i];
        note->peer = peer;
        note->proof = *proof;
        note->task.run = prove_run;
        loop_post(n->lanes[i].loop, &note->task);
    }
}

bool member_is_alive(const struct node *n, uint64_t id)
{
    const struct node_member *m;

    if (id == n->self->id) {
        return n->state == NODE_RUNNING;
    }
    m = &n->members[id - 1];
    return m->is_linked && m->heard_ms != 0 && loop_now_ms(n->lanes[0].loop) - m->heard_ms < MEMBER_SILENT_MS;
}

void member_new_proof(struct node *n, struct node_member *m)
{
    be64_put(m->ours.b, loop_random(n->lanes[0].loop));
    be64_put(m->ours.b + 8, loop_random(n->lanes[0].loop));
}

bool placing_has_next(const struct node *n, const struct node_settings *node)
{
    const struct node_member *m = &n->members[node->id - 1];
    return m->next_ms != 0 && loop_now_ms(n->lanes[0].loop) - m->next_ms < NEXT_LASTS_MS &&
           memcmp(&m->next, &node->identity, sizeof m->next) != 0;
}

size_t members_down(const struct node *n)
{
    size_t down = 0;
    for (uint64_t id = node_after(n, 0); id != 0; id = node_after(n, id)) {
        down += node_is_counted(n, id) && !member_is_alive(n, id);
    }
    return down;
}

bool members_standby_behind(const struct node *n, uint64_t id, uint32_t *out_ms)
{
    uint32_t most = 0;
    for (size_t i = 0; i < n->options.lanes_count; i++) {
        uint32_t one = atomic_load(&n->lanes[i].behind_ms[id - 1]);
        most = one > most ? one : most;
    }
    *out_ms = most == 0 ? 0 : most - 1;
    return most != 0;
}

const char *member_state_name(const struct node *n, uint64_t id)
{
    const struct node_member *m = &n->members[id - 1];
    uint64_t now = loop_now_ms(n->lanes[0].loop);
    const struct node_settings *row = catalog_model_node(n->model, id);

    if (row != NULL && catalog_is_gone(row)) {
        return row->stage == NODE_JOINS ? "joins" : "replaced";
    }
    if (id == n->self->id) {
        return n->state == NODE_RUNNING ? "up" : node_state_name(n->state);
    }
    if (m->is_linked && m->refusal_sent_ms != 0 && now - m->refusal_sent_ms < MEMBER_REFUSED_MS) {
        return "refused";
    }
    if (!member_is_alive(n, id)) {
        return "down";
    }
    return !m->has_status ? "starting" : m->status.leaving ? "leaving" : "up";
}

CHECK_STATIC((LANES_MAX & (LANES_MAX - 1)) == 0,
             "LANES_MAX must be a power of two, because numbers wrap around at it");

/* Numbers begin anywhere, in each process anew, and wrap (route.c). A late frame of the process before must not
 * make those of the next one pass for old: what is far away is of another one. */
bool member_forward_is_new(struct node_member *m, uint64_t request_id)
{
    const uint64_t wrap = UINT64_MAX / LANES_MAX;
    struct forwards_seen *s = &m->forwards[request_id % LANES_MAX];
    uint64_t number = request_id / LANES_MAX;
    uint64_t ahead = (number - s->newest) & wrap;
    if (s->has_any && ahead > wrap / 2 && wrap - ahead > FORWARDS_FAR) {
        *s = (struct forwards_seen){.has_any = false};
    }
    if (!s->has_any || (ahead != 0 && ahead <= wrap / 2)) {
        for (uint64_t i = 1; i <= ahead && i <= FORWARDS_SEEN; i++) {
            uint64_t passed = (s->newest + i) % FORWARDS_SEEN;
            s->bits[passed / 64] &= ~(1ull << passed % 64);
        }
        s->newest = number;
        s->has_any = true;
    } else if (wrap + 1 - ahead >= FORWARDS_SEEN && ahead != 0) {
        return false;
    }
    uint64_t *bits = &s->bits[number % FORWARDS_SEEN / 64];
    bool is_new = (*bits >> number % 64 & 1) == 0;
    *bits |= 1ull << number % 64;
    return is_new;
}

/* What a process said of itself ends with its connection. */
void members_peer_down(struct node *n, uint64_t peer)
{
    struct node_member *m = &n->members[peer - 1];
    clock_forget(&n->clocks, peer - 1);
    reach_forget(n, peer);
    m->is_linked = false;
    m->is_usable = false;
    m->has_status = false;
    m->status = (struct message_node_status){.version = SPAN_NONE};
    m->version[0] = '\0';
    m->formats = (struct member_formats){.level_min = 0};
    memset(m->forwards, 0, sizeof m->forwards);
}

static void renew(struct node *n, uint64_t id, const struct identity *identity)
{
    struct node_member *m = &n->members[id - 1];
    bool is_linked = m->is_linked;
    bool was_usable = m->is_usable;
    members_peer_down(n, id);
    m->is_linked = is_linked; /* The pipe is what it was. */
    m->identity = *identity;
    m->has_identity = true;
    m->is_formed = false;
    if (was_usable) {
        node_lanes_tell(n, id, lane_peer_down);
    }
}

void member_identified(struct node *n, uint64_t id, const struct identity *identity, uint64_t since)
{
    struct node_member *m = &n->members[id - 1];
    if (since < m->since) {
        return;
    }
    if (since > m->since) {
        m->next_ms = 0; /* That directory was taken in, or is of before: a newer one says so itself. */
    }
    m->since = since;
    if (m->founder != n->self && memcmp(&m->identity, identity, sizeof *identity) != 0) {
        renew(n, id, identity);
    }
}

void members_own_counts(const struct node *n, struct message_node_status *status)
{
    for (size_t i = 0; i < n->options.lanes_count; i++) {
        status->leaders += atomic_load(&n->lanes[i].leaders);
        status->replicas += atomic_load(&n->lanes[i].replicas);
        status->stopped_groups += atomic_load(&n->lanes[i].stopped);
        uint64_t missing = status->files_missing + atomic_load(&n->lanes[i].files_missing);
        status->files_missing = missing < UINT32_MAX ? (uint32_t)missing : UINT32_MAX;
        uint32_t lowest = atomic_load(&n->lanes[i].level_lowest);
        if (lowest != 0 && (status->level_lowest == 0 || lowest < status->level_lowest)) {
            status->level_lowest = lowest;
        }
    }
}

void members_own_formats(const struct node *n, struct message_formats *out)
{
    *out = (struct message_formats){
        .level_min = LEVEL_MIN,
        .level_max = node_level_max(n),
        .program = span_str(SHARDGATE_VERSION_TEXT),
    };
    out->zone = span_str(n->zone);
    if (!digest_is_none(&n->options.build)) {
        out->build = span_of(n->options.build.b, DIGEST_SIZE);
    }
    if (n->model != NULL && n->model->version != 0) {
        out->catalog_version = n->model->version;
        out->catalog = span_of(n->catalog_digest.b, DIGEST_SIZE);
    }
}

void member_says(const struct node *n, struct node_member *m, const struct message_formats *f)
{
    bool is_behind = f->catalog.n > 0 && n->model != NULL && f->catalog_version < n->model->version;
    struct member_formats now = {.level_min = LEVEL_MIN, .level_max = LEVEL_MIN};
    if (f->program.n > 0) { /* Else of a program that knows of no levels. */
        (void)node_clean_text(span_cstr(f->program, now.program, sizeof now.program));
        (void)node_clean_text(span_cstr(f->zone, now.zone, sizeof now.zone));
        now.level_min = f->level_min;
        now.level_max = f->level_max;
        now.has_build = f->build.n == DIGEST_SIZE;
        now.has_catalog = f->catalog.n == DIGEST_SIZE;
        now.catalog_version = f->catalog_version;
        if (now.has_build) {
            memcpy(now.build.b, f->build.p, DIGEST_SIZE);
        }
        if (now.has_catalog) {
            memcpy(now.catalog.b, f->catalog.p, DIGEST_SIZE);
        }
    }
    if (is_behind) {
        uint64_t since_ms = m->formats.catalog_behind_ms;
        now.catalog_behind_ms = since_ms != 0 ? since_ms : loop_now_ms(n->lanes[0].loop);
    }
    m->formats = now;
}

void member_usable(struct node *n, struct node_member *m)
{
    if (m->is_linked && !m->is_usable) {
        m->is_usable = true;
        node_lanes_tell(n, m->founder->id, lane_peer_up);
    }
}

struct clock_judgement members_clocks(const struct node *n)
{
    struct loop *loop = n->lanes[0].loop;
    return clock_judge(&n->clocks, loop_now_ms(loop), loop_wall_ms(loop));
}

void members_watch_clocks(struct node *n)
{
    struct clock_judgement j = members_clocks(n);
    if (j.own.verdict != n->clock_verdict) {
        struct log_scope scope = node_scope(n);
        n->clock_verdict = j.own.verdict;
        bool is_bad = j.own.verdict == DUTY_CLOCK_OFF || j.own.verdict == DUTY_CLOCK_UNSURE;
        LOG_AT(is_bad ? LOG_WARN : LOG_INFO, NODE_CLOCK, &scope, "is=%s ahead_ms=%lld",
               clock_verdict_name(j.own.verdict), (long long)j.ahead_ms[n->self->id - 1]);
    }
}
