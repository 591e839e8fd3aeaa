/* Record each leader change of a shard with its cause, for 'shards show'.
 *
 * Every replica can tell a leadership transfer from an election, because the transfer target's RequestVote has
 * disrupt_leader set. Only the old leader knows why it handed over. The record is written lazily, so that no election
 * waits for it, and a crash can lose the newest change. */
#include "proto/level.h"
#include "supervisor/node/lane/lane.h"

#define HISTORY_JOB_BYTES 256

static enum sg_err write_run(struct writer_job *job, struct kv *kv, struct kv_txn *txn)
{
    const struct lane_slot *s = CONTAINER_OF(job, struct lane_slot, history.job);
    struct leaders all = s->history.writing;
    enum sg_err err = leaders_read(kv, txn, s->group, &all);

    /* The read has logged a damaged record, and the write replaces it. */
    return err == SG_OK || err == SG_CORRUPT ? leaders_put(kv, txn, s->group, &all) : err;
}

static void write_done(struct writer_job *job, enum sg_err err);

/* Format versions 1 and 2 have no such record. A replica that is leaving this lane must not leave one behind. */
static void write_if_changed(struct lane_slot *s)
{
    struct lane_history *h = &s->history;

    if (!h->is_changed || h->is_writing || s->lane->level < LEVEL_STATUS || s->stage != SLOT_HERE) {
        return;
    }
    h->is_changed = false;
    h->is_writing = true;
    h->writing = h->leaders;
    h->job = (struct writer_job){
        .run = write_run, .done = write_done, .size_bytes = HISTORY_JOB_BYTES, .lazy = true};
    writer_submit(s->lane->writer, &h->job);
}

static void write_done(struct writer_job *job, enum sg_err err)
{
    struct lane_slot *s = CONTAINER_OF(job, struct lane_slot, history.job);

    (void)err; /* The store reports its own damage, and the next change writes the whole list again. */
    s->history.is_writing = false;
    write_if_changed(s);
}

void lane_history_hear(struct lane_slot *s, uint64_t from, const struct message *m)
{
    struct lane_history *h = &s->history;

    if (m->kind == MESSAGE_APPEND_ENTRIES && m->append_entries.term >= s->term &&
        m->append_entries.term != h->heard_term) {
        h->heard_term = m->append_entries.term;
        h->heard_leader = from;
        lane_history_note(s); /* If the same node won again, the slot hears of no further change. */
    } else if (m->kind == MESSAGE_TIMEOUT_NOW) {
        h->transfer_term = m->timeout_now.term + 1;
    } else if (m->kind == MESSAGE_REQUEST_VOTE && !m->request_vote.pre_vote) {
        h->election_term = m->request_vote.term;
        h->transfer_term = m->request_vote.disrupt_leader ? m->request_vote.term : h->transfer_term;
    }
}

void lane_history_intend(struct lane_slot *s, enum leader_cause cause)
{
    if (s->leader == s->lane->self->id) {
        s->history.intent = cause;
        s->history.intent_term = s->term + 1;
    }
}

static enum leader_cause cause_of(const struct lane_slot *s)
{
    const struct lane_history *h = &s->history;
    const struct lane *l = s->lane;
    uint32_t old = h->leaders.count > 0 ? h->leaders.changes[0].leader : 0;
    bool is_transfer = h->transfer_term == s->term;

    if (is_transfer && h->intent_term == s->term) {
        return h->intent;
    }
    if (s->leader != l->self->id && h->election_term != s->term) {
        return LEADER_UNKNOWN;
    }
    if (old == 0) {
        return is_transfer ? LEADER_HANDOVER : LEADER_STARTUP;
    }
    bool is_peer = old != l->self->id;
    if (is_peer && l->peer_leaves[old - 1]) {
        return LEADER_SHUTDOWN;
    }
    if (is_transfer) {
        return (l->drained & 1u << (old - 1)) != 0 ? LEADER_DRAINED : LEADER_HANDOVER;
    }
    return is_peer && !l->linked[old - 1] ? LEADER_DISCONNECTED : LEADER_TIMEOUT;
}

void lane_history_note(struct lane_slot *s)
{
    struct lane_history *h = &s->history;
    const struct leader_change *last = h->leaders.count > 0 ? &h->leaders.changes[0] : NULL;

    /* A follower that votes in a new term still names the old leader until the new one speaks. */
    bool is_confirmed = s->leader == s->lane->self->id ||
                        (s->leader != 0 && s->leader == h->heard_leader && s->term == h->heard_term);

    if (is_confirmed && (last == NULL || last->term < s->term)) {
        struct leader_change change = {.term = s->term,
                                       .time_ms = loop_wall_ms(s->lane->loop),
                                       .leader = (uint32_t)s->leader,
                                       .cause = cause_of(s)};
        change.from = last != NULL && change.cause != LEADER_UNKNOWN ? last->leader : 0;
        leaders_add(&h->leaders, &change);
        h->is_changed = true;
    }
    write_if_changed(s);
}
