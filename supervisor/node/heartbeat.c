/* The status that nodes send each other at every heartbeat (members.h). */
#include "shardgate/version.h"
#include "supervisor/node/cluster/members.h"
#include "supervisor/node/cluster/node_keys.h"
#include "supervisor/node/node_impl.h"

/* What this node says of itself, to one other or (0) to all. */
static void tell(struct node *n, uint64_t to)
{
    struct message m = {.kind = MESSAGE_NODE_STATUS};
    struct message_placing placings[PLACINGS_TOLD_MAX];

    if (n->state != NODE_RUNNING && n->state != NODE_LEAVING) {
        return;
    }
    m.node_status.started_ms = n->started_wall_ms;
    m.node_status.leaving = n->state == NODE_LEAVING;
    m.node_status.slow = lead_board_is_impaired(&n->board);
    m.node_status.version = span_str(SHARDGATE_VERSION_TEXT);
    members_own_formats(n, &m.node_status.formats);
    members_own_counts(n, &m.node_status);
    reach_tell(n, &m.node_status);
    node_keys_tell(n, &m.node_status);
    m.node_status.placings = placings;
    m.node_status.placings_count = placing_tell(n, placings);
    uint64_t now_ms = loop_now_ms(n->lanes[0].loop);
    int64_t wall_ms = loop_wall_ms(n->lanes[0].loop);
    m.node_status.clock.wall_ms = wall_ms > 0 ? wall_ms : 1;
    m.node_status.clock.mono_ms = now_ms;
    for (uint64_t id = node_after(n, 0); id != 0; id = node_after(n, id)) {
        clock_echo(&n->clocks, id - 1, &m.node_status.clock, now_ms);
        if (id != n->self->id && (to == 0 || to == id)) {
            progress_tell(n, id, &m.node_status.formats);
            transport_send(&n->lanes[0].transport, id, &m);
        }
    }
}

void members_tick(struct node *n)
{
    tell(n, 0);
}

void members_greet(struct node *n, uint64_t peer)
{
    tell(n, peer);
}

void members_status(struct node *n, uint64_t from, const struct message_node_status *status)
{
    struct node_member *m = &n->members[from - 1];
    clock_hear(&n->clocks, from - 1, &status->clock, loop_now_ms(n->lanes[0].loop));
    if (!m->has_status) {
        tell(n, from); /* It has just become a member, and what was said before passed it by. */
    }
    if (status->leaving && !(m->has_status && m->status.leaving)) {
        node_lanes_tell(n, from, lane_peer_leaving);
    }
    reach_hear(n, from, status);
    placing_hear(n, from, status);
    m->status = *status;
    m->status.endpoints_lost = SPAN_NONE; /* They point into the frame, as these: */
    m->status.endpoints_reached = SPAN_NONE;
    m->status.placings = NULL;
    m->status.placings_count = 0;
    (void)node_clean_text(span_cstr(status->version, m->version, sizeof m->version));
    m->status.version = span_str(m->version);
    m->status.formats = (struct message_formats){.level_min = 0};
    member_says(n, m, &status->formats);
    m->has_status = true;
    node_keys_judge(n);
    member_usable(n, m);
}
