/* How far standby nodes are behind: what a site that is lost this moment would cost.
 *
 * Nobody waits for them, so only a leader knows. It marks where its log ends, and when a standby has that, it had all at
 * the time of the mark; then the next mark follows. So what is told is never too little, and at most twice as much as is
 * true of one that is steadily behind. */
#include <string.h>

#include "supervisor/node/lane/lane.h"

static void look(struct lane_slot *s, uint64_t now, uint32_t behind[NODES_MAX])
{
    const struct catalog_place *p = &s->place;
    struct group_status status;
    group_status(shard_group(s->shard), &status);
    for (size_t i = 0; i < status.replicas_count; i++) {
        const struct group_replica *r = &status.replicas[i];
        size_t k = 0;
        while (k < p->listeners_count && p->voters[p->voters_count + k] != r->node) {
            k++;
        }
        if (k == p->listeners_count) {
            continue;
        }
        struct standby_mark *m = &s->standbys[k];
        if (m->node != r->node) {
            *m = (struct standby_mark){r->node, status.last_index, now, now};
        }
        if (r->match_index >= m->index) {
            m->level_ms = r->match_index == status.last_index ? now : m->at_ms;
            m->index = status.last_index;
            m->at_ms = now;
        }
        uint64_t ms = now - m->level_ms < UINT32_MAX - 1 ? now - m->level_ms + 1 : UINT32_MAX;
        behind[r->node - 1] = ms > behind[r->node - 1] ? (uint32_t)ms : behind[r->node - 1];
    }
}

void lane_standby_tick(struct lane *l)
{
    uint32_t behind[NODES_MAX] = {0};
    uint64_t now = loop_now_ms(l->loop);
    for (size_t i = 0; i < l->stirred_count; i++) {
        struct lane_slot *s = l->stirred[i];
        if (s->led_since_ms == 0 || s->place.listeners_count == 0) {
            memset(s->standbys, 0, sizeof s->standbys);
        } else {
            look(s, now, behind);
        }
    }
    for (size_t i = 0; i < NODES_MAX; i++) {
        atomic_store(&l->behind_ms[i], behind[i]);
    }
}
