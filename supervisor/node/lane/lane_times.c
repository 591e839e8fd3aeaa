/* How long a shard's submissions take at its leader.
 *
 * A histogram has 4 KiB, and most of ten thousand shards are idle. So a slot has one only from a submission on until
 * it has had none for a while, and it does not rest before the tick has taken that away. */
#include "proto/base/histogram.h"
#include "proto/base/mem.h"
#include "supervisor/node/lane/lane.h"

struct lane_times {
    struct histogram running;
    uint64_t begun_ms;          /* Monotonic: running is of the time since, */
    uint64_t last_ms;           /* and the newest submission ended then. */
    struct lane_quantiles told; /* Of the last interval that had any. */
};

static struct lane_quantiles quantiles_of(const struct histogram *h)
{
    return (struct lane_quantiles){.is_known = histogram_count(h) > 0,
                                   .p50_us = histogram_quantile(h, 500),
                                   .p99_us = histogram_quantile(h, 990)};
}

void lane_slot_submitted(struct lane_slot *s, uint64_t took_us)
{
    uint64_t now_ms = loop_now_ms(s->lane->loop);
    if (s->times == NULL) {
        s->times = mem_zalloc(1, sizeof *s->times);
        s->times->begun_ms = now_ms;
        lane_slot_stir(s);
    }
    histogram_add(&s->times->running, took_us);
    s->times->last_ms = now_ms;
}

void lane_slot_times_tick(struct lane_slot *s, uint64_t now_ms)
{
    struct lane_times *t = s->times;
    if (t == NULL || now_ms - t->begun_ms < SUBMIT_TIMES_MS) {
        return;
    }
    if (now_ms - t->last_ms >= SUBMIT_TIMES_IDLE_MS) {
        mem_free(t);
        s->times = NULL;
        return;
    }
    struct lane_quantiles ended = quantiles_of(&t->running);
    t->told = ended.is_known ? ended : t->told;
    t->begun_ms = now_ms;
    histogram_clear(&t->running);
}

struct lane_quantiles lane_slot_quantiles(const struct lane_slot *s)
{
    if (s->times == NULL) {
        return (struct lane_quantiles){.is_known = false};
    }
    return s->times->told.is_known ? s->times->told : quantiles_of(&s->times->running);
}
