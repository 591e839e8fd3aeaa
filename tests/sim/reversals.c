/* Payments that take others back, or try debits again: at most one and two for each, not both, and only
 * of what the bank has (I-31).
 *
 * Nobody here knows whether an original is at the bank yet, so any of these may be refused, and
 * accepted when it comes again. */
#include <inttypes.h>

#include "shard/ach/calendar/calendar.h"
#include "shard/ach/calendar/zone.h"
#include "shard/ach/format/text.h"
#include "shard/state/state.h"
#include "tests/sim/sim.h"

/* The last one once more, half of the time: twice is what must not be. */
static struct promise *choose(struct sim *s, const struct promise *p)
{
    struct people *w = &s->people;
    struct promise *again = w->taken_back[p->shard];
    struct promise *any = w->of[p->shard][sim_below(s, w->count[p->shard])];
    struct promise *chosen = again != NULL && sim_below(s, 2) == 0 ? again : any;
    bool may_be = chosen != p && !chosen->is_register && chosen->original == NULL && !chosen->bad;
    return may_be ? chosen : NULL;
}

void reversals_make(struct sim *s, struct promise *p)
{
    struct promise *original = s->plan.reverse > 0 && sim_chance(s, s->plan.reverse) ? choose(s, p) : NULL;
    if (original == NULL) {
        return;
    }
    bool is_retry = original->transfer.side == SIDE_DEBIT && sim_below(s, 2) == 0;
    s->people.taken_back[p->shard] = original;
    p->original = original;
    p->bad = false;
    p->may_wait = true; /* See reversals_settle(). */
    p->transfer = original->transfer;
    p->transfer.id = span_str(p->id);
    p->transfer.individual_id = span_str(p->individual_id);
    p->transfer.entry_description = span_str(is_retry ? "RETRY PYMT" : "REVERSAL");
    p->transfer.effective_date = DAY_NONE;
    p->transfer.hold = false;
    p->transfer.trace_sequence = 0; /* The original's trace number stays its own. */
    p->transfer.metadata = SPAN_NONE;
    p->transfer.from_file = false;
    p->transfer.descriptive_date = SPAN_NONE;
    p->transfer.batch_first = p->transfer.unit_first = p->transfer.unit_size = p->transfer.rewritten = 0;
    p->transfer.after_prenote = SPAN_NONE;
    if (is_retry) {
        p->transfer.retries = original->transfer.id;
    } else {
        p->transfer.side = original->transfer.side == SIDE_DEBIT ? SIDE_CREDIT : SIDE_DEBIT;
        p->transfer.reverses = original->transfer.id;
    }
}

/* The leader fills it in from its original. */
static bool is_short(const struct promise *p)
{
    return p->original != NULL && p->paper == NULL && p->number % 2 == 0;
}

void reversals_check_sent(struct sim *s, struct promise *p, struct span account)
{
    (void)span_cstr(account, p->sent_account, sizeof p->sent_account);
    /* Level 2 repeats what was submitted. A cluster whose earlier program speaks only level 1 skips it. */
    if (is_short(p) && levels_earlier(s) == 1 && p->original->sent_account[0] != '\0' &&
        !span_is(account, p->original->sent_account)) {
        sim_fail(s, "I-31", "%s goes to account %s, and its original went to %s", p->id, p->sent_account,
                 p->original->sent_account);
    }
}

void reversals_respell(const struct sim *s, const struct promise *p, struct transfer *stored)
{
    if (is_short(p) && s->plan.earlier != 0 &&
        text_cmp_written(stored->account, p->transfer.account, true) == 0) {
        stored->account = p->transfer.account;
    }
}

void reversals_shorten(const struct promise *p, struct transfer *t)
{
    if (is_short(p)) {
        *t = (struct transfer){.id = t->id,
                               .routing_number = t->routing_number,
                               .individual_id = t->individual_id,
                               .effective_date = DAY_NONE,
                               .reverses = t->reverses,
                               .retries = t->retries};
    } else if (p->paper != NULL) { /* An entry of a NACHA file names no original. */
        t->reverses = SPAN_NONE;
    }
}

struct fate {
    bool is_stored;
    enum transfer_state state;
    struct day effective;
};

static struct fate fate_of(struct rows *rows, const struct promise *p)
{
    struct arena a = ARENA_INIT;
    struct transfer_row row;
    bool is_stored = state_transfer_by_id(rows, span_str(p->id), &a, &row) == SG_OK;
    struct fate fate = {is_stored, is_stored ? row.state : (enum transfer_state)0,
                        is_stored ? row.effective : DAY_NONE};
    arena_release(&a);
    return fate;
}

/* Is there one too many with p, among those before it that are about the same? */
static const struct promise *one_too_many(struct sim *s, struct rows *rows, const struct promise *p)
{
    unsigned retries = 0;
    for (uint64_t i = 0; i + 1 < p->number; i++) {
        const struct promise *q = s->people.of[p->shard][i];
        if (q->original != p->original) {
            continue;
        }
        struct fate fate = fate_of(rows, q);
        if (!fate.is_stored || fate.state == TRANSFER_CANCELLED) {
            continue;
        }
        bool are_retries = q->transfer.retries.n > 0 && p->transfer.retries.n > 0;
        retries += are_retries ? 1 : 0;
        if (!are_retries || retries == RETRIES_MAX) {
            return q;
        }
    }
    return NULL;
}

/* A reversal is not dated before its original, so it waits if that is dated beyond the next banking day. */
static bool waits_for_date(const struct sim *s, const struct promise *p, struct fate original)
{
    const struct calendar_settings federal = {.federal_reserve = true};
    struct day first = zone_local(host_zone(NULL, span_str("America/New_York")), sim_wall_begin_ms(s)).day;
    return p->transfer.reverses.n > 0 && original.effective.n > calendar_next(&federal, first, 1).n;
}

void reversals_settle(struct sim *s, unsigned shard, struct rows *rows)
{
    for (size_t i = 0; s->plan.reverse > 0 && i < s->people.count[shard]; i++) {
        const struct promise *p = s->people.of[shard][i];
        struct fate fate = p->original == NULL ? (struct fate){.is_stored = false} : fate_of(rows, p);
        if (!fate.is_stored || fate.state == TRANSFER_CANCELLED) {
            continue;
        }
        const struct promise *other = one_too_many(s, rows, p);
        struct fate paid = fate_of(rows, p->original);
        if (other != NULL) {
            sim_fail(s, "I-31", "%s and %s are one too many about %s", other->id, p->id, p->original->id);
        }
        if (!paid.is_stored || paid.state == TRANSFER_PENDING) {
            sim_fail(s, "I-31", "%s is about %s, which was never paid", p->id, p->original->id);
        }
        if (fate.state == TRANSFER_PENDING && paid.state != TRANSFER_CANCELLED &&
            !waits_for_date(s, p, paid)) {
            sim_fail(s, "L-1", "%s, about %s, is still pending", p->id, p->original->id);
        }
    }
}
