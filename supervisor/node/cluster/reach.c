#include "supervisor/node/cluster/reach.h"

#include <string.h>

#include "proto/base/mem.h"
#include "supervisor/node/node_impl.h"

static bool has(const uint8_t *set, size_t i)
{
    return (set[i / 8] >> i % 8 & 1) != 0;
}

static void put(uint8_t *set, size_t i, bool is_in)
{
    uint8_t bit = (uint8_t)(1u << i % 8);
    set[i / 8] = is_in ? set[i / 8] | bit : set[i / 8] & (uint8_t)~bit;
}

static struct reach *own(struct node *n)
{
    return &n->reach[n->self->id - 1];
}

void reach_note(struct node *n, size_t endpoint, const struct bank_report *report)
{
    struct reach *r = own(n);
    if (r->version != n->model->version) {
        *r = (struct reach){.version = n->model->version};
    }
    bool is_known = report != NULL && report->requests_count > 0;
    /* One request that fails is none: the next one may be answered. */
    bool is_lost = is_known && !report->is_reachable &&
                   loop_wall_ms(n->lanes[0].loop) - report->reachable_ms >= ENDPOINT_GIVE_AWAY_AFTER_MS;
    put(r->probed, endpoint, has(r->probed, endpoint) && reach_is_missed(n, endpoint));
    put(r->can, endpoint,
        is_known && report->is_reachable && report->found != BANK_CLASS_NONE && has(r->probed, endpoint));
    put(r->cannot, endpoint, is_lost);
    put(r->revived, endpoint, has(r->revived, endpoint) && is_known && !report->is_reachable);
}

bool reach_is_missed(const struct node *n, size_t endpoint)
{
    for (uint64_t id = node_after(n, 0); id != 0; id = node_after(n, id)) {
        const struct reach *r = &n->reach[id - 1];
        if (id != n->self->id && r->version == n->model->version && has(r->cannot, endpoint)) {
            return true;
        }
    }
    return false;
}

bool reach_needs_probe(const struct node *n, size_t endpoint)
{
    const struct reach *r = &n->reach[n->self->id - 1];
    return has(r->revived, endpoint) || (reach_is_missed(n, endpoint) && !has(r->probed, endpoint));
}

void reach_note_probe(struct node *n, size_t endpoint)
{
    put(own(n)->probed, endpoint, true);
    put(own(n)->revived, endpoint, false);
}

/* Without the zeros at its end: mostly there is nothing to say. */
static struct span trimmed(const uint8_t *set, size_t n)
{
    while (n > 0 && set[n - 1] == 0) {
        n--;
    }
    return span_of(set, n);
}

void reach_tell(struct node *n, struct message_node_status *status)
{
    const struct reach *r = own(n);
    size_t size = (n->model->cluster.endpoints_count + 7) / 8;
    if (r->version == 0 || r->version != n->model->version) {
        return;
    }
    memset(n->reach_told, 0, size);
    for (uint64_t id = node_after(n, 0); id != 0; id = node_after(n, id)) {
        const struct reach *other = &n->reach[id - 1];
        for (size_t i = 0; i < size && other != r && other->version == r->version; i++) {
            n->reach_told[i] |= other->cannot[i] & r->can[i];
        }
    }
    status->endpoints_lost = trimmed(r->cannot, size);
    status->endpoints_reached = trimmed(n->reach_told, size);
}

static void copy(uint8_t *set, struct span from)
{
    if (from.n > 0) {
        memcpy(set, from.p, from.n);
    }
}

static uint8_t byte_of(struct span set, size_t i)
{
    return i < set.n ? set.p[i] : 0;
}

/* Note the endpoints that a peer no longer misses, or newly reaches. before is what it said last. */
static void note_revived(struct node *n, const struct reach *before, const struct message_node_status *status)
{
    struct reach *r = own(n);
    if (r->version != n->model->version || before->version != r->version ||
        status->formats.catalog_version != r->version) {
        return;
    }
    for (size_t i = 0; i < (n->model->cluster.endpoints_count + 7) / 8; i++) {
        r->revived[i] |= (uint8_t)((before->cannot[i] & ~byte_of(status->endpoints_lost, i)) |
                                   (~before->can[i] & byte_of(status->endpoints_reached, i)));
    }
}

void reach_hear(struct node *n, uint64_t from, const struct message_node_status *status)
{
    struct reach *r = &n->reach[from - 1];
    note_revived(n, r, status);
    memset(r, 0, sizeof *r);
    r->version = status->formats.catalog_version;
    copy(r->can, status->endpoints_reached);
    copy(r->cannot, status->endpoints_lost);
}

void reach_forget(struct node *n, uint64_t peer)
{
    n->reach[peer - 1].version = 0;
}

void reach_judge(struct node *n, const struct catalog_shard *s, const size_t *endpoints, size_t count)
{
    struct lane_reach view = {.can = 0};
    size_t missed = endpoints[0];
    for (size_t i = 0; i < s->replicas_count; i++) {
        const struct reach *r = &n->reach[s->replicas[i] - 1];
        uint32_t bit = 1u << (s->replicas[i] - 1);
        bool is_known = r->version == n->model->version;
        view.can |= is_known ? bit : 0;
        for (size_t k = 0; is_known && k < count; k++) {
            missed = has(r->cannot, endpoints[k]) ? endpoints[k] : missed;
            view.can &= has(r->can, endpoints[k]) ? view.can : ~bit;
            view.cannot |= has(r->cannot, endpoints[k]) ? bit : 0;
        }
    }
    uint64_t now_ms = loop_now_ms(n->lanes[0].loop);
    n->reach_lost_ms = view.cannot != 0 ? now_ms : n->reach_lost_ms;
    /* That it is reached again must be told, too. */
    if (n->reach_lost_ms != 0 && now_ms - n->reach_lost_ms < REACH_KNOWN_MS) {
        uint64_t group = s->settings.routing_number.n;
        (void)span_cstr(n->model->cluster.endpoints[missed].name, view.endpoint, sizeof view.endpoint);
        lane_reached(node_lane_of(n, group), group, &view);
    }
}
