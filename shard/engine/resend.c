/* Send entries again to a follower that acknowledged and then lost them.
 *
 * Raft assumes that a match index never goes back, so guard G6 drops a rejection of acknowledged entries as a late
 * message. A late rejection is followed by an acknowledgment, while a follower that lost entries rejects every
 * message. The leader then forgets its match index and probes it as a new leader would. That is always safe: a
 * lower match index commits nothing, and the commit index does not depend on it afterward. */
#include <inttypes.h>

#include "proto/base/fault.h"
#include "shard/engine/engine.h"
#include "shard/engine/guards.h"

static uint64_t match_of(const struct group *g, const struct peer *p)
{
    raft_index match = 0;
    return raft_match_index(&g->raft, p->node, &match) == 0 ? match : 0;
}

void resend_after(struct group *g, struct peer *p, uint64_t last_index)
{
    uint64_t match = match_of(g, p);
    if (last_index >= match || FAULT_BUG("lost-entries-not-resent")) {
        return;
    }
    LOG(REPLICA_LOST_ENTRIES, &g->scope, "follower=%" PRIu64 " acknowledged=%" PRIu64 " has=%" PRIu64,
        p->node, match, last_index);
    group_wake(g);
    guard_g6_forget_match(&g->raft, p->node);
    p->resend = (struct resend){.upto = match > p->resend.upto ? match : p->resend.upto};
}

void resend_note_result(struct group *g, struct peer *p, const struct message_append_entries_result *r)
{
    struct resend *s = &p->resend;
    uint64_t now_ms = loop_now_ms(g->o.loop);
    if (r->last_log_index >= match_of(g, p)) {
        s->rejections = 0;
    } else if (r->rejected != 0) {
        s->since_ms = s->rejections++ == 0 ? now_ms : s->since_ms;
        if (s->rejections >= RESEND_REJECTIONS && now_ms - s->since_ms >= g->o.heartbeat_ms) {
            resend_after(g, p, r->last_log_index);
        }
    }
}

bool resend_is_pending(const struct group *g, const struct peer *p)
{
    return match_of(g, p) < p->resend.upto;
}
