/* Which slots a lane's tick looks at: those that are stirred. So a shard that sleeps costs no time.
 *
 * A slot comes to rest when no look would find anything to do or to count. Whatever can change that stirs it: its group
 * wakes or has another leader, the catalog or a person wants something of it, a node can't reach its bank. What concerns all
 * leaders of a node stirs all slots for as long as it lasts. */
#include "proto/base/mem.h"
#include "supervisor/node/lane/lane.h"

void lane_slot_stir(struct lane_slot *s)
{
    struct lane *l = s->lane;
    if (s->is_stirred) {
        return;
    }
    if (l->stirred_count == l->stirred_cap) {
        l->stirred_cap = l->stirred_cap == 0 ? 64 : 2 * l->stirred_cap;
        l->stirred = mem_realloc(l->stirred, l->stirred_cap * sizeof(struct lane_slot *));
    }
    l->stirred[l->stirred_count++] = s;
    s->is_stirred = true;
}

void lane_stir_all(struct lane *l)
{
    for (size_t i = 0; i < l->slots_count && l->stirred_count < l->slots_count; i++) {
        lane_slot_stir(l->slots[i]);
    }
}

/* Of a slot that this node leads: does it stay here, with the replicas that it has? */
static bool is_settled(const struct lane_slot *s)
{
    const struct lane *l = s->lane;
    uint64_t wanted = s->pinned != 0 ? s->pinned : s->preferred;
    bool is_placed = s->is_placed || !s->is_ordered;
    bool misses_bank = s->reach_ms != 0 && loop_now_ms(l->loop) - s->reach_ms < REACH_KNOWN_MS &&
                       (s->reach.cannot >> (l->self->id - 1) & 1) != 0;
    return is_placed && (wanted == 0 || wanted == l->self->id) && !misses_bank &&
           s->place.listeners_count == 0 && shard_level(s->shard) == l->level &&
           shard_key_missing(s->shard) == 0;
}

static bool may_rest(const struct lane_slot *s)
{
    bool is_plain = s->stage == SLOT_HERE && s->shard != NULL && !s->opening && !s->dies &&
                    !s->place.is_watched && (s->place.is_held || !s->is_ordered) &&
                    s->place.floor <= s->judged_floor;
    if (!is_plain || !group_is_asleep(shard_group(s->shard)) || !shard_is_idle(s->shard)) {
        return s->stage == SLOT_IS_AWAY && s->shard == NULL && !s->opening && !s->place.is_watched;
    }
    return shard_files_missing(s->shard) == 0 && shard_rekey_left(s->shard) == 0 &&
           shard_keyed(s->shard) == keyring_wanted(s->lane->keys) && (s->led_since_ms == 0 || is_settled(s));
}

void lane_rest(struct lane *l)
{
    size_t left = 0;
    for (size_t i = 0; i < l->stirred_count; i++) {
        struct lane_slot *s = l->stirred[i];
        s->is_stirred = s->times != NULL || !may_rest(s);
        if (s->is_stirred) {
            l->stirred[left++] = s;
        }
    }
    l->stirred_count = left;
}
