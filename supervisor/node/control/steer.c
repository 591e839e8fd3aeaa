#include "supervisor/node/control/steer.h"

#include "proto/base/mem.h"
#include "supervisor/node/node_impl.h"
#include "supervisor/node/cluster/upgrade.h"

const struct steering_settings *steer_drain_of(const struct node *n, uint64_t id)
{
    return n->model == NULL ? NULL : catalog_model_drain(n->model, span_str(n->founders[id - 1].name));
}

/* The node that this shard is pinned to; NULL: it has lost its replica since, and the pin counts for nothing. */
static const struct founder *pinned_to(const struct node *n, const struct steering_settings *pin,
                                       struct aba routing_number)
{
    const struct catalog_shard *s = catalog_model_shard(n->model, routing_number);
    const struct founder *to = node_founder_named(n, pin->to);
    for (size_t i = 0; s != NULL && to != NULL && i < s->replicas_count; i++) {
        if (s->replicas[i] == to->id) {
            return to;
        }
    }
    return NULL;
}

void steer_tell(struct node *n)
{
    const struct catalog_model *m = n->model;
    const struct steering_settings *own = steer_drain_of(n, n->self->id);
    bool stands = m->drains_count + m->pins_count > 0 || m->pause.made_ms != 0;

    if (!stands && !n->steers) {
        return;
    }
    n->steers = stands;
    for (size_t i = 0; i < n->options.lanes_count; i++) {
        struct lane_steering *s = mem_zalloc(1, sizeof *s + m->pins_count * sizeof s->pins[0]);
        s->lane = &n->lanes[i];
        s->is_forced = own != NULL && own->force;
        s->is_paused = m->pause.made_ms != 0;
        for (uint64_t id = node_after(n, 0); id != 0; id = node_after(n, id)) {
            s->drained |= steer_drain_of(n, id) != NULL ? 1u << (id - 1) : 0;
        }
        for (size_t k = 0; k < m->pins_count; k++) {
            struct aba routing_number;
            const struct founder *to = aba_parse(m->pins[k].name, &routing_number, NULL) == SG_OK
                                           ? pinned_to(n, &m->pins[k], routing_number)
                                           : NULL;
            if (to != NULL) {
                s->pins[s->pins_count++] = (struct lane_pin){.group = routing_number.n, .node = to->id};
            }
        }
        lane_steer(s);
    }
}

void steer_count(struct node *n)
{
    struct message_node_status own = {.slow = lead_board_is_impaired(&n->board)};
    uint32_t slow = 0;
    members_own_counts(n, &own);
    for (uint64_t id = node_after(n, 0); id != 0; id = node_after(n, id)) {
        const struct node_member *m = &n->members[id - 1];
        bool is_known = m->has_status && member_is_alive(n, id);
        const struct message_node_status *s = id == n->self->id ? &own : &m->status;
        is_known = is_known || id == n->self->id;
        atomic_store(&n->board.leaders[id - 1], is_known ? s->leaders : LEADERS_UNKNOWN);
        slow |= is_known && s->slow ? 1u << (id - 1) : 0;
    }
    atomic_store(&n->board.slow, slow);
}

/* The first whose time is over; what is left comes with the next tick. */
static const struct steering_settings *expired(const struct catalog_model *m, int64_t now_ms,
                                               enum catalog_kind *kind)
{
    for (size_t i = 0; i < m->drains_count + m->pins_count; i++) {
        bool is_drain = i < m->drains_count;
        const struct steering_settings *s = is_drain ? &m->drains[i] : &m->pins[i - m->drains_count];
        if (s->expires_ms <= now_ms) {
            *kind = is_drain ? CATALOG_DRAIN : CATALOG_PIN;
            return s;
        }
    }
    *kind = CATALOG_PAUSE;
    return m->pause.made_ms != 0 && m->pause.expires_ms <= now_ms ? &m->pause : NULL;
}

void steer_tick(struct node *n)
{
    enum catalog_kind kind;
    if (!n->catalog_ready || n->catalog_registering || n->clock_verdict == DUTY_CLOCK_OFF ||
        n->clock_verdict == DUTY_CLOCK_UNKNOWN) {
        return;
    }
    const struct steering_settings *over = expired(n->model, loop_wall_ms(n->lanes[0].loop), &kind);
    if (over == NULL) {
        return;
    }
    struct log_scope scope = node_scope(n);
    struct catalog_change end = {.kind = kind, .name = over->name};
    struct bytes command = BYTES_NONE;
    char name[NAME_SIZE_MAX + 1];
    LOG(STEERING_EXPIRED, &scope, "what=%s name=%s", catalog_kind_name(kind),
        LOG_TEXT(span_cstr(over->name, name, sizeof name)));
    upgrade_encode_changes(n, &end, 1, &command);
    upgrade_propose(n, &command);
    bytes_release(&command);
}
