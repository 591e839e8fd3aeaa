/* The shards of a lane are opened.
 *
 * Opening a shard reads all that is kept of its log, which read workers do, some shards at
 * a time: so a lane that begins with very many, or is given them by the catalog, has no long
 * turn, and its other shards go on. */
#include <stdio.h>

#include "proto/base/mem.h"
#include "supervisor/node/lane/lane.h"

/* --- What a shard asks of its surroundings ---------------------------------------- */

static const struct zone *shard_zone(void *impl, struct span name)
{
    const struct lane_slot *s = impl;
    const struct node_options *o = s->lane->options;
    return o->zone(o->zone_impl, name);
}

static const char *shard_name_of(void *impl, uint64_t node)
{
    const struct lane_slot *s = impl;
    return s->lane->founders[node - 1].name;
}

static struct participant shard_participant(void *impl, struct span file, struct aba rdfi)
{
    const struct lane_slot *s = impl;
    const struct node_options *o = s->lane->options;
    return o->participant == NULL ? (struct participant){PARTICIPANT_UNASKED}
                                  : o->participant(o->impl, file, rdfi);
}

static struct span shard_settings_now(void *impl, struct aba routing_number, uint64_t *version)
{
    const struct lane_slot *s = impl;
    (void)routing_number;
    *version = s->settings_version;
    return span_bytes(&s->settings);
}

static uint32_t shard_origin_turn(void *impl, uint32_t *turns)
{
    const struct lane_slot *s = impl;
    *turns = s->origin_turns;
    return s->origin_turn;
}

static struct span shard_inbound_sharers(void *impl)
{
    const struct lane_slot *s = impl;
    return span_bytes(&s->inbound_sharers);
}

static uint32_t shard_level_now(void *impl, struct span *program)
{
    const struct lane_slot *s = impl;
    *program = span_str(s->lane->level_program);
    return s->lane->level;
}

static struct duty_clock_view shard_clock(void *impl)
{
    const struct lane *l = ((struct lane_slot *)impl)->lane;
    return clock_judge(l->clocks, loop_now_ms(l->loop), loop_wall_ms(l->loop)).own;
}

static void shard_changed(void *impl, struct shard *shard)
{
    struct lane_slot *s = impl;
    struct group_status status;

    group_status(shard_group(shard), &status);
    s->leader = status.stopped ? 0 : status.leader;
    s->term = status.term;
    lane_history_note(s);
    if (!status.is_ready) {
        s->led_since_ms = 0;
    } else if (s->led_since_ms == 0) {
        s->led_since_ms = loop_now_ms(s->lane->loop);
        atomic_fetch_add(&s->lane->board->elections, 1);
    }
    if (status.stopped) {
        (void)snprintf(s->why, sizeof s->why, "%s", status.why);
    }
    lane_slot_count(s);
    s->lane->events.changed(s->lane->impl, s->lane);
}

static void shard_woken(void *impl)
{
    lane_slot_stir(impl);
}

/* --- One shard ----------------------------------------------------------------------- */

/* It may have been a disk that was full or away, or a read that failed once. */
static void slot_open_later(struct lane_slot *s, enum sg_err err)
{
    struct log_scope scope = lane_scope(s->lane);
    bool is_first = s->reopen_gap_ms == 0;
    uint64_t gap_ms = is_first ? REOPEN_MIN_MS : 2 * s->reopen_gap_ms;

    s->reopen_gap_ms = gap_ms < REOPEN_MAX_MS ? gap_ms : REOPEN_MAX_MS;
    s->reopen_ms = loop_now_ms(s->lane->loop) + s->reopen_gap_ms;
    scope.group = (uint32_t)s->group;
    scope.has_group = 1;
    if (is_first) { /* Status shows it for as long as it lasts. */
        LOG(SHARD_NOT_OPENED, &scope, "err=%s why=%s", sg_err_name(err), LOG_TEXT(s->why));
    }
}

/* stored is taken over. */
static void slot_begin(struct lane_slot *s, struct group_stored *stored)
{
    struct shard_options o = {
        .group = lane_group_options(s->lane, s->group),
        .bank = s->lane->bank,
        .poster = s->lane->poster,
        .tracer = s->lane->options->tracer,
        .cluster = s->lane->options->cluster,
        .name_of = shard_name_of,
        .zone = shard_zone,
        .settings = shard_settings_now,
        .origin_turn = shard_origin_turn,
        .inbound_sharers = shard_inbound_sharers,
        .participant = shard_participant,
        .level = shard_level_now,
        .clock = shard_clock,
        .level_max = s->lane->options->level_max,
        .seal_step_members = s->lane->options->seal_step_members,
        .encrypted_piece_bytes = s->lane->options->encrypted_piece_bytes,
        .audit_dir = s->lane->options->audit_dir,
        .level_built_min = s->lane->options->level_built_min,
        .keys = s->lane->keys,
        .memory = s->lane->files,
        .changed = shard_changed,
        .woken = shard_woken,
        .impl = s,
    };
    enum sg_err err;

    o.group.stored = stored;
    o.group.transport = &s->transport;
    s->why[0] = '\0';
    s->leader = 0;
    err = shard_open(&o, &s->shard, s->why, sizeof s->why);
    s->open_err = err;
    if (err != SG_OK) {
        s->shard = NULL;
        slot_open_later(s, err);
    } else if (s->is_unverified) {
        group_unverify(shard_group(s->shard));
    } else if (s->stands_first) {
        group_stand(shard_group(s->shard));
    }
    s->is_unverified = false;
    lane_slot_count(s);
}

/* --- Some at a time ------------------------------------------------------------------ */

struct opening {
    struct work work;
    struct lane *lane;
    struct lane_slot *slots[OPENING_SHARDS_MAX];
    struct group_stored *stored[OPENING_SHARDS_MAX];
    size_t count;
};

static void opening_run(struct work *w)
{
    struct opening *o = CONTAINER_OF(w, struct opening, work);
    for (size_t i = 0; i < o->count; i++) {
        o->stored[i] = group_stored_read(o->lane->kv, o->slots[i]->group);
    }
}

static void open_next(struct lane *l);

static void opening_done(struct work *w)
{
    struct opening *o = CONTAINER_OF(w, struct opening, work);
    struct lane *l = o->lane;

    for (size_t i = 0; i < o->count; i++) {
        o->slots[i]->opening = false;
        if (l->leaving) {
            group_stored_free(o->stored[i]);
        } else {
            slot_begin(o->slots[i], o->stored[i]);
        }
    }
    mem_free(o);
    l->openings_count--;
    open_next(l);
}

static struct lane_slot *next_to_open(struct lane *l)
{
    struct lane_slot *s = l->to_open;
    l->to_open = s->next_to_open;
    s->next_to_open = NULL;
    return s;
}

/* A few shards may each have a long log. Of thousands most have a short one, which is read in less time than the way to a
 * worker and back takes. */
static void open_next(struct lane *l)
{
    while (l->to_open != NULL && l->leaving) {
        next_to_open(l)->opening = false;
    }
    while (l->to_open != NULL && l->openings_count < OPENINGS_MAX) {
        struct opening *o = mem_zalloc(1, sizeof *o);
        *o = (struct opening){.work = {.run = opening_run, .done = opening_done}, .lane = l};
        while (l->to_open != NULL && o->count < OPENING_SHARDS_MAX &&
               o->count <= l->slots_count / OPENING_SHARDS_PER) {
            o->slots[o->count++] = next_to_open(l);
        }
        l->openings_count++;
        loop_elsewhere(l->loop, WORKER_READ, &o->work);
    }
}

void lane_slot_open(struct lane_slot *s)
{
    struct lane *l = s->lane;

    CHECK(s->shard == NULL);
    s->opening = true;
    if (l->to_open == NULL) {
        l->to_open = s;
    } else {
        l->to_open_last->next_to_open = s;
    }
    l->to_open_last = s;
    open_next(l);
}
