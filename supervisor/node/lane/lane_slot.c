/* A lane's table of slots, and what every group on the lane is given. The lane's other files build on it. */
#include <string.h>

#include "proto/base/mem.h"
#include "supervisor/node/lane/lane.h"

struct log_scope lane_scope(const struct lane *l)
{
    return (struct log_scope){.node = l->self->name};
}

struct group_options lane_group_options(struct lane *l, uint64_t group)
{
    const struct node_options *o = l->options;
    uint32_t patience_us = o->patience_us != 0 ? o->patience_us : PATIENCE_US;
    return (struct group_options){
        .id = group,
        .node = l->self->id,
        .node_name = l->self->name,
        .loop = l->loop,
        .kv = l->kv,
        .writer = l->writer,
        .transport = &l->transport,
        .trailing_entries = o->trailing_entries,
        .scrub_every_ms = o->scrub_every_ms,
        .inflight_entries = o->inflight_entries,
        .snapshot_chunk_bytes = o->snapshot_chunk_bytes,
        .send_turn_bytes = o->send_turn_bytes,
        .install_slice_rows = o->install_slice_rows,
        .election_timeout_ms = o->election_timeout_ms,
        .patience_ms = group < LANE_GUESTS ? 0 : (uint32_t)(l->slots_count * patience_us / 1000),
        .heartbeat_ms = o->heartbeat_ms,
        .spool_dir = o->spool_dir,
        .snapshot_senders = l->snapshot_senders,
        .has_written = &l->has_written,
        .memory = &l->memory,
        .dormitory = group < LANE_GUESTS ? NULL : l->dormitory,
    };
}

/* --- A slot's transport ------------------------------------------------------------ */

/* The entries that a node lacks stay as many as they are until all of a snapshot is there: of most of a large move only the
 * bytes tell. */
static void lane_slot_chunk_leaves(struct lane_slot *s, uint64_t node,
                                   const struct message_snapshot_chunk *chunk)
{
    if (node == s->placing.node) {
        s->snapshot_left_bytes = chunk->total_size - chunk->offset - chunk->data.n;
    }
}

bool lane_slot_is_silent(const struct lane_slot *s)
{
    return s->silent_until_ms != 0 && loop_now_ms(s->lane->loop) < s->silent_until_ms;
}

static void seam_send(void *impl, uint64_t node, const struct message *m)
{
    struct lane_slot *s = impl;
    if (m->kind == MESSAGE_SNAPSHOT_CHUNK) {
        lane_slot_chunk_leaves(s, node, &m->snapshot_chunk);
    }
    if (!lane_slot_is_silent(s)) {
        transport_send(&s->lane->transport, node, m);
    }
}

static const struct transport_ops seam_ops = {.send = seam_send};

static struct transport lane_slot_transport(struct lane_slot *s)
{
    return (struct transport){&seam_ops, s};
}

void lane_slot_receive(struct lane_slot *s, uint64_t from, const struct message *m)
{
    if (s->shard != NULL && !s->lane->leaving_stopped && (s->hears || !lane_slot_is_silent(s))) {
        lane_history_hear(s, from, m);
        shard_receive(s->shard, from, m);
    }
}

/* --- The table --------------------------------------------------------------------- */

static size_t slot_position(const struct lane *l, uint64_t group)
{
    size_t low = 0;
    size_t high = l->slots_count;
    while (low < high) {
        size_t middle = low + (high - low) / 2;
        if (l->slots[middle]->group < group) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    return low;
}

struct lane_slot *lane_slot(struct lane *l, uint64_t group)
{
    size_t at = slot_position(l, group);
    return at < l->slots_count && l->slots[at]->group == group ? l->slots[at] : NULL;
}

struct lane_slot *lane_slot_add(struct lane *l, uint64_t group)
{
    size_t at = slot_position(l, group);
    struct lane_slot *s = mem_zalloc(1, sizeof *s);

    s->group = group;
    s->lane = l;
    s->transport = lane_slot_transport(s);
    if (l->slots_count == l->slots_cap) {
        l->slots_cap = l->slots_cap == 0 ? 64 : 2 * l->slots_cap;
        l->slots = mem_realloc(l->slots, l->slots_cap * sizeof l->slots[0]);
    }
    memmove(l->slots + at + 1, l->slots + at, (l->slots_count - at) * sizeof l->slots[0]);
    l->slots[at] = s;
    l->slots_count++;
    atomic_fetch_add(&l->replicas, 1);
    lane_slot_stir(s);
    return s;
}

void lane_slot_stage(struct lane_slot *s, enum slot_stage stage)
{
    if (s->stage == SLOT_HERE && stage != SLOT_HERE) {
        atomic_fetch_sub(&s->lane->replicas, 1);
    } else if (s->stage != SLOT_HERE && stage == SLOT_HERE) {
        atomic_fetch_add(&s->lane->replicas, 1);
    }
    s->stage = stage;
    lane_slot_stir(s);
}

static void count_one(_Atomic uint32_t *figure, bool *counted, bool counts)
{
    if (counts && !*counted) {
        atomic_fetch_add(figure, 1);
    } else if (!counts && *counted) {
        atomic_fetch_sub(figure, 1);
    }
    *counted = counts;
}

void lane_slot_count(struct lane_slot *s)
{
    const struct node_options *o = s->lane->options;
    bool leads = s->led_since_ms != 0;
    lane_slot_stir(s);
    s->is_placed = s->is_placed && leads;
    if (o->leads != NULL && leads != s->counted_leader) {
        o->leads(o->impl, (struct aba){(uint32_t)s->group}, leads);
    }
    count_one(&s->lane->leaders, &s->counted_leader, leads);
    count_one(&s->lane->stopped, &s->counted_stopped, s->why[0] != '\0');
}
