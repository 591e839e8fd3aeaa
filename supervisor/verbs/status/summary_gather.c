/* The summaries of all shards, from all lanes. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "proto/base/mem.h"
#include "supervisor/node/node_impl.h"
#include "supervisor/verbs/json.h"
#include "supervisor/verbs/status/summary.h"

#define SUMMARY_SLOTS_A_TURN 256

struct summary_gather;

struct lane_part {
    struct task task;
    struct work work;
    int64_t now_ms;
    struct summary_gather *gather;
    struct lane *lane;
    struct shard_summary *shards;
    size_t shards_count, shards_cap;
    size_t here_count; /* Of these, with a replica here. */
};

struct summary_gather {
    struct call *call;
    struct summary_range range;
    void (*digest)(struct call *c, const struct summary *s);
    void (*done)(struct call *c, const struct summary *s);
    struct lane_part parts[LANES_MAX];
    size_t left;
    struct work work;
    struct summary summary;
};

/* --- A lane's part: the loop's figures some shards a turn, then the rows elsewhere ------- */

static void part_read(struct work *w)
{
    struct lane_part *p = CONTAINER_OF(w, struct lane_part, work);
    struct lane *l = p->lane;
    struct rows rows;
    struct kv_txn *txn;
    bool is_metrics = p->gather->call->request.kind == REQUEST_METRICS;
    bool only_led =
        is_metrics || p->gather->call->request.kind == REQUEST_LEADERS ||
        (p->gather->call->request.kind == REQUEST_SHARDS_LIST && call_flag(p->gather->call, "led"));
    bool can_read = kv_begin(l->kv, false, &txn) == SG_OK;

    if (can_read) {
        rows_init(&rows, l->kv, txn, 0);
    }
    for (size_t i = 0; i < p->shards_count; i++) {
        struct shard_summary *one = &p->shards[i];
        if (!can_read) {
            (void)snprintf(one->why, sizeof one->why,
                           "cannot read the shard's store (its database on this node)");
        } else if (one->is_open && (!only_led || one->leader == l->self->id)) { /* Its leader tells. */
            summary_fill_stored(one, &rows, p->gather->call, p->now_ms);
        }
    }
    if (can_read) {
        rows_release(&rows);
        kv_abort(l->kv, txn);
    }
}

static void part_back(struct task *t);

static void part_read_done(struct work *w)
{
    struct lane_part *p = CONTAINER_OF(w, struct lane_part, work);
    p->task.run = part_back;
    if (p->lane->number == 0) {
        part_back(&p->task);
    } else {
        loop_post(p->gather->call->node->lanes[0].loop, &p->task);
    }
}

/* The place of the first slot behind a group. */
static size_t slot_behind(const struct lane *l, uint64_t group)
{
    size_t low = 0;
    size_t high = l->slots_count;

    while (low < high) {
        size_t middle = low + (high - low) / 2;
        if (l->slots[middle]->group <= group) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    return low;
}

static void part_run(struct task *t)
{
    struct lane_part *p = CONTAINER_OF(t, struct lane_part, task);
    const struct summary_range *range = &p->gather->range;
    struct lane *l = p->lane;
    /* Looked for anew in each turn: other slots may have come in between. */
    size_t at = slot_behind(l, p->shards_count == 0 ? range->behind : p->shards[p->shards_count - 1].group);
    size_t end = slot_behind(l, range->last);
    size_t turn_end = at + SUMMARY_SLOTS_A_TURN;

    if (at < end && p->shards_count + end - at > p->shards_cap) {
        p->shards_cap = p->shards_count + end - at;
        p->shards = mem_realloc(p->shards, p->shards_cap * sizeof *p->shards);
    }
    for (; at < end && at < turn_end && p->here_count < range->enough; at++) {
        struct shard_summary *one = &p->shards[p->shards_count++];
        memset(one, 0, sizeof *one);
        summary_fill_live(one, l, l->slots[at]);
        p->here_count += !one->is_elsewhere;
    }
    if (at < end && p->here_count < range->enough) {
        p->task.run = part_run;
        loop_after(l->loop, &p->task, 0);
        return;
    }
    p->now_ms = loop_wall_ms(l->loop);
    p->work = (struct work){.run = part_read, .done = part_read_done};
    loop_elsewhere(l->loop, WORKER_READ, &p->work);
}

static int by_group(const void *a, const void *b)
{
    const struct shard_summary *x = a;
    const struct shard_summary *y = b;
    return x->group < y->group ? -1 : x->group > y->group;
}

static void gather_join(struct work *w)
{
    struct summary_gather *g = CONTAINER_OF(w, struct summary_gather, work);
    struct summary *s = &g->summary;
    size_t lanes = g->call->node->options.lanes_count;
    size_t count = 0;

    for (size_t i = 0; i < lanes; i++) {
        count += g->parts[i].shards_count;
    }
    /* Megabytes with thousands of shards: those of the first lane stay where they are. */
    s->shards = g->parts[0].shards = mem_realloc(g->parts[0].shards, (count + 1) * sizeof *s->shards);
    for (size_t i = 0; i < lanes; i++) {
        for (size_t k = 0; k < g->parts[i].shards_count; k++) {
            const struct shard_summary *one = &g->parts[i].shards[k];
            if (!one->is_elsewhere && one != &s->shards[s->shards_count++]) {
                s->shards[s->shards_count - 1] = *one;
            }
        }
        mem_free(i > 0 ? g->parts[i].shards : NULL);
    }
    if (lanes > 1) {
        qsort(s->shards, s->shards_count, sizeof *s->shards, by_group);
    }
    if (g->digest != NULL) {
        g->digest(g->call, s);
    }
}

static void gather_done(struct work *w)
{
    struct summary_gather *g = CONTAINER_OF(w, struct summary_gather, work);
    g->done(g->call, &g->summary);
    mem_free(g->summary.shards);
    mem_free(g);
}

static void part_back(struct task *t)
{
    struct lane_part *p = CONTAINER_OF(t, struct lane_part, task);
    struct summary_gather *g = p->gather;
    if (--g->left == 0) {
        g->work = (struct work){.run = gather_join, .done = gather_done};
        loop_elsewhere(g->call->node->lanes[0].loop, WORKER_READ, &g->work);
    }
}

static void gather(struct call *c, struct summary_range range,
                   void (*digest)(struct call *c, const struct summary *s),
                   void (*done)(struct call *c, const struct summary *s))
{
    struct summary_gather *g = mem_zalloc(1, sizeof *g);

    g->call = c;
    g->range = range;
    g->digest = digest;
    g->done = done;
    g->left = c->node->options.lanes_count;
    for (size_t i = 0; i < c->node->options.lanes_count; i++) {
        g->parts[i].gather = g;
        g->parts[i].lane = &c->node->lanes[i];
        g->parts[i].task.run = part_run;
    }
    for (size_t i = 1; i < c->node->options.lanes_count; i++) {
        loop_post(c->node->lanes[i].loop, &g->parts[i].task);
    }
    part_run(&g->parts[0].task);
}

void summary_gather(struct call *c, void (*digest)(struct call *c, const struct summary *s),
                    void (*done)(struct call *c, const struct summary *s))
{
    gather(c, (struct summary_range){.last = UINT64_MAX, .enough = SIZE_MAX}, digest, done);
}

void summary_gather_range(struct call *c, struct summary_range range,
                          void (*done)(struct call *c, const struct summary *s))
{
    gather(c, range, NULL, done);
}
