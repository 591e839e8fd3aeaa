#include "supervisor/node/control/rehearse.h"

#include <stdio.h>

#include "proto/base/mem.h"
#include "shard/ach/rules/stream.h"
#include "shard/ach/calendar/window.h"
#include "supervisor/catalog/rows.h"
#include "supervisor/node/node_impl.h"

/* The model may be read anew meanwhile: it has settings of its own. */
struct rehearsal_probe {
    struct bank_request request;
    struct node *node;
    struct rehearsal_probe *next;
    struct arena arena;
    struct endpoint_settings endpoint;
};

static void probed(struct bank_request *r)
{
    struct rehearsal_probe *p = CONTAINER_OF(r, struct rehearsal_probe, request);
    struct node *n = p->node;
    struct rehearsal_probe **at = &n->rehearsals;
    while (*at != p) {
        at = &(*at)->next;
    }
    *at = p->next;
    n->rehearsals_count--;
    if (r->is_anew && n->state == NODE_RUNNING) {
        const struct cluster_settings *all = &n->model->cluster;
        size_t i =
            catalog_find(all->endpoints, all->endpoints_count, sizeof *all->endpoints, p->endpoint.name);
        if (i < all->endpoints_count) {
            reach_note_probe(n, i);
        }
    }
    if (r->answer != BANK_OK && n->state == NODE_RUNNING) {
        struct log_scope scope = node_scope(n);
        char name[NAME_SIZE_MAX + 1];
        LOG(ENDPOINT_PROBE_FAILED, &scope, "endpoint=%s why=%s",
            span_cstr(p->endpoint.name, name, sizeof name), LOG_TEXT(r->text));
    }
    arena_release(&p->arena);
    mem_free(p);
}

static bool is_under_way(const struct node *n, struct span endpoint)
{
    const struct rehearsal_probe *p = n->rehearsals;
    while (p != NULL && !span_eq(p->endpoint.name, endpoint)) {
        p = p->next;
    }
    return p != NULL;
}

static void probe(struct node *n, const struct endpoint_settings *e, bool is_anew)
{
    struct rehearsal_probe *p = mem_zalloc(1, sizeof *p);
    struct bytes encoded = BYTES_NONE;

    p->node = n;
    p->arena = ARENA_INIT;
    endpoint_settings_encode(e, &encoded);
    enum sg_err err = endpoint_settings_decode(span_bytes(&encoded), &p->arena, &p->endpoint);
    CHECK(err == SG_OK); /* It came out of the catalog. */
    bytes_release(&encoded);
    p->request = (struct bank_request){.op = BANK_PROBE,
                                       .endpoint = &p->endpoint,
                                       .place = BANK_STAGING,
                                       .is_anew = is_anew,
                                       .done = probed};
    (void)snprintf(p->request.name, sizeof p->request.name, "%s-%s-%llu.probe", n->cluster, n->self->name,
                   (unsigned long long)loop_random(n->lanes[0].loop));
    p->next = n->rehearsals;
    n->rehearsals = p;
    n->rehearsals_count++;
    bank_send(n->options.lanes[0].bank, &p->request);
}

/* From when on the next window of the shard asks for a probe; INT64_MAX: none does. */
static int64_t wanted_since_ms(const struct node *n, const struct shard_settings *shard, int64_t now_ms)
{
    const struct cluster_settings *all = &n->model->cluster;
    size_t calendar =
        catalog_find(all->calendars, all->calendars_count, sizeof *all->calendars, shard->calendar);
    const struct zone *zone = n->options.zone(n->options.zone_impl, shard->zone);
    struct settings s = {.level = n->model->level.level,
                         .shard = *shard,
                         .calendar =
                             calendar < all->calendars_count ? all->calendars[calendar] : CALENDAR_DEFAULT};
    struct window_time next;
    int64_t before_ms = shard->probe_before_ms != 0 ? shard->probe_before_ms : PROBE_BEFORE_MS;

    if (zone == NULL || window_next(&s, zone, now_ms, &next) != SG_OK) {
        return INT64_MAX;
    }
    return next.close_ms - before_ms;
}

static bool is_replica(const struct node *n, const struct catalog_shard *s)
{
    for (size_t i = 0; i < s->replicas_count; i++) {
        if (s->replicas[i] == n->self->id) {
            return true;
        }
    }
    return false;
}

/* Is it time to try it? What failed is tried again whatever the time: that it is back is
 * news, too; and what another node can't reach, since we may have to lead in its place. r NULL:
 * nothing is known of it. */
static bool is_wanted(const struct node *n, const struct catalog_shard *s, const struct bank_report *r,
                      bool is_missed)
{
    int64_t now_ms = loop_wall_ms(n->lanes[0].loop);
    bool is_known = r != NULL && r->requests_count > 0;

    if (is_known && (!r->is_reachable || r->found == BANK_CLASS_NONE || is_missed)) {
        return now_ms - r->probed_ms >= REHEARSAL_LOOK_MS;
    }
    if (is_missed) {
        return true;
    }
    int64_t since_ms = wanted_since_ms(n, &s->settings, now_ms);
    return since_ms <= now_ms && !(is_known && r->probed_ms >= since_ms);
}

static void look_at(struct node *n, const struct catalog_shard *s, size_t at)
{
    const struct endpoint_settings *e = &n->model->cluster.endpoints[at];
    struct bank_report report;
    const struct bank_report *r = bank_report(n->options.lanes[0].bank, e, &report) ? &report : NULL;
    reach_note(n, at, r);
    bool is_anew = reach_needs_probe(n, at);
    if (n->rehearsals_count < REHEARSALS_MAX && !is_under_way(n, e->name) &&
        (is_anew || is_wanted(n, s, r, reach_is_missed(n, at)))) {
        probe(n, e, is_anew);
    }
}

/* Its own endpoint, and those that its streams name. */
static void look(struct node *n, const struct catalog_shard *s)
{
    const struct cluster_settings *all = &n->model->cluster;
    struct span names[STREAMS_MAX + 1] = {s->settings.endpoint};
    size_t names_count = 1 + stream_endpoints(&s->settings, names + 1);
    size_t at[STREAMS_MAX + 1];
    size_t count = 0;

    for (size_t i = 0; is_replica(n, s) && i < names_count; i++) {
        at[count] = catalog_find(all->endpoints, all->endpoints_count, sizeof *all->endpoints, names[i]);
        if (at[count] < all->endpoints_count) {
            look_at(n, s, at[count++]);
        }
    }
    if (count > 0) {
        reach_judge(n, s, at, count);
    }
}

void rehearse_tick(struct node *n)
{
    size_t count = n->model->cluster.shards_count;

    if (n->options.lanes[0].bank->ops->report == NULL) {
        return;
    }
    for (size_t i = 0; i < REHEARSAL_SLICE_SHARDS && i < count; i++) {
        n->rehearsal_at = n->rehearsal_at < count ? n->rehearsal_at : 0;
        look(n, &n->model->shards[n->rehearsal_at++]);
    }
}
