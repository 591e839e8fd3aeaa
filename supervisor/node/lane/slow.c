#include "supervisor/node/lane/slow.h"

#include "supervisor/node/lane/lane.h"

bool slowness_note(struct slowness *s, uint64_t now_ms, bool has_news, uint64_t took_ms)
{
    bool was_slow = s->is_slow;
    if (took_ms >= SLOW_MS) {
        bool goes_on = s->since_ms != 0 && now_ms - s->last_ms < SLOW_FOR_MS;
        s->since_ms = goes_on ? s->since_ms : now_ms;
        s->last_ms = now_ms;
        s->took_ms = took_ms;
    } else if (has_news) {
        s->since_ms = 0;
    }
    if (now_ms - s->last_ms >= SLOW_WELL_AFTER_MS) { /* Also when nobody has written since. */
        s->since_ms = 0;
        s->is_slow = false;
    } else if (s->since_ms != 0 && s->last_ms - s->since_ms >= SLOW_FOR_MS) {
        s->is_slow = true;
    }
    return s->is_slow != was_slow;
}

static uint64_t mean_ms(uint64_t us, uint64_t count)
{
    return count == 0 ? 0 : us / count / 1000;
}

static uint64_t greater(uint64_t a, uint64_t b)
{
    return a > b ? a : b;
}

/* Payments wait for the journal, what acts on the outside world for the store, too. */
void lane_slow_tick(struct lane *l, uint64_t late_ms)
{
    struct writer_stats now = writer_stats(l->writer);
    struct writer_stats was = l->written;
    uint64_t batches = now.batches - was.batches;
    uint64_t writes = now.journal_writes - was.journal_writes;
    uint64_t took_ms = greater(late_ms, writer_busy_ms(l->writer));

    l->written = now;
    took_ms = greater(took_ms, mean_ms(now.flush_us_total - was.flush_us_total, batches));
    took_ms = greater(took_ms, mean_ms(now.journal_us_total - was.journal_us_total, writes));
    if (!slowness_note(&l->slowness, loop_now_ms(l->loop), batches + writes > 0, took_ms)) {
        return;
    }
    struct log_scope scope = lane_scope(l);
    if (l->slowness.is_slow) {
        atomic_fetch_or(&l->board->slow_lanes, 1u << l->number);
        atomic_store(&l->board->took_ms, l->slowness.took_ms);
        LOG(NODE_SLOW, &scope, "lane=%u took_ms=%llu", l->number, (unsigned long long)l->slowness.took_ms);
    } else {
        atomic_fetch_and(&l->board->slow_lanes, ~(1u << l->number));
        LOG(NODE_SLOW_NO_MORE, &scope, "lane=%u", l->number);
    }
}
