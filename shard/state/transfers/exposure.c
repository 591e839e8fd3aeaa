#include "shard/state/transfers/exposure.h"

#include "proto/base/fault.h"
#include "shard/ach/import/intake.h"

#define DAY_MS INT64_C(86400000)
#define ROW_SIZE 16

struct exposure_tally {
    struct exposure_tally *next;
    struct span originator;
    struct span stream; /* Of whose payments alone; empty: of all. */
    struct span key;    /* Of its rows. */
    struct day last;    /* Of its newest row; NONE: there is none. */
    int64_t sums[SIDES];
    int64_t before[EXPOSURES_MAX][SIDES]; /* As the days of each limit began. */
    bool is_changed;
};

/* --- Rows ------------------------------------------------------------------------------- */

static struct span key_of(struct span originator, struct span stream, struct arena *a)
{
    return stream.n == 0
               ? originator
               : span_str(arena_printf(a, SPAN_FMT "/" SPAN_FMT, SPAN_ARG(originator), SPAN_ARG(stream)));
}

/* Neither sum is more than the shard's counters can hold. */
static uint64_t sum_between(const struct exposure_settings *e, const int64_t before[SIDES],
                            const int64_t sums[SIDES])
{
    uint64_t sum = 0;
    for (enum side side = SIDE_CREDIT; side < SIDES; side++) {
        sum += e->side == SIDE_NONE || e->side == side ? (uint64_t)(sums[side] - before[side]) : 0;
    }
    return sum;
}

/* The last row of the originator up to this day; *found NONE: there is none. */
static enum sg_err last_upto(struct rows *r, struct span originator, struct day day, struct day *found,
                             int64_t sums[SIDES])
{
    struct state_key prefix = key_tally(originator, DAY_NONE);
    struct state_key from = key_tally(originator, day);
    struct kv_cursor c;
    *found = DAY_NONE;
    sums[SIDE_DEBIT] = sums[SIDE_CREDIT] = 0;
    rows_cursor(r, &c, key_span(&prefix));
    kv_cursor_backwards(&c);
    rows_cursor_from(&c, key_span(&from));
    enum sg_err err = kv_next(&c);
    if (err == SG_OK && (rows_key(&c).n != from.n || c.value.n != ROW_SIZE)) {
        err = kv_corrupt(r->kv, KV_STATE, rows_key(&c), "a stored total for an exposure limit is damaged");
    }
    if (err == SG_OK) {
        *found = key_tally_day(rows_key(&c));
        sums[SIDE_DEBIT] = (int64_t)be64_get(c.value.p);
        sums[SIDE_CREDIT] = (int64_t)be64_get(c.value.p + 8);
    }
    kv_cursor_release(&c);
    return err == SG_NOTFOUND ? SG_OK : err;
}

static enum sg_err load(struct apply *a, struct exposure *x, struct exposure_tally *t)
{
    struct day found;
    enum sg_err err = last_upto(a->rows, t->key, (struct day){DAY_MAX}, &t->last, t->sums);
    /* By the clock of a leader before it was a later day already. */
    struct day today = t->last.n > x->day.n ? t->last : x->day;
    for (size_t i = 0; err == SG_OK && i < x->shard->exposure_count; i++) {
        struct day before = {today.n - (int32_t)x->shard->exposure[i].days};
        err = last_upto(a->rows, t->key, before, &found, t->before[i]);
    }
    return err;
}

/* No limit asks for what lies behind the last row that is as old as EXPOSURE_DAYS_MAX. */
static enum sg_err drop_old(struct apply *a, const struct exposure_tally *t, struct day today)
{
    struct state_key prefix = key_tally(t->key, DAY_NONE);
    struct day needed;
    int64_t sums[SIDES];
    enum sg_err err = last_upto(a->rows, t->key, (struct day){today.n - EXPOSURE_DAYS_MAX}, &needed, sums);
    while (err == SG_OK && !day_is_none(needed)) {
        struct kv_cursor c;
        rows_cursor(a->rows, &c, key_span(&prefix));
        err = kv_next(&c);
        struct day oldest = err == SG_OK ? key_tally_day(rows_key(&c)) : needed;
        kv_cursor_release(&c);
        if (err != SG_OK || oldest.n >= needed.n) {
            break;
        }
        err = store_unmark(a->rows, key_tally(t->key, oldest));
    }
    return err == SG_NOTFOUND ? SG_OK : err;
}

enum sg_err exposure_used(struct rows *r, const struct exposure_settings *e, struct span originator,
                          struct day today, uint64_t *cents)
{
    struct arena a = ARENA_INIT;
    struct span key = key_of(originator, e->stream, &a);
    struct day last;
    int64_t sums[SIDES], before[SIDES];
    enum sg_err err = last_upto(r, key, (struct day){DAY_MAX}, &last, sums);
    *cents = 0;
    if (err == SG_OK && !day_is_none(last)) {
        struct day first = {(last.n > today.n ? last.n : today.n) - (int32_t)e->days};
        err = last_upto(r, key, first, &last, before);
        *cents = err == SG_OK ? sum_between(e, before, sums) : 0;
    }
    arena_release(&a);
    return err;
}

/* --- One SUBMIT ---------------------------------------------------------------------------- */

struct exposure exposure_begin(const struct apply *a, const struct settings *s)
{
    uint32_t day = a->command->submit.day;
    return (struct exposure){.shard = &s->shard,
                             .day = {day != 0 ? (int32_t)day : (int32_t)(a->command->time_ms / DAY_MS)}};
}

static enum sg_err tally_of(struct apply *a, struct exposure *x, struct span originator, struct span stream,
                            struct exposure_tally **out)
{
    struct exposure_tally *t = x->first;
    while (t != NULL && !(span_eq(t->originator, originator) && span_eq(t->stream, stream))) {
        t = t->next;
    }
    *out = t;
    if (t != NULL) {
        return SG_OK;
    }
    t = arena_array(a->arena, 1, sizeof *t);
    *t = (struct exposure_tally){.next = x->first, .originator = originator, .stream = stream};
    t->key = key_of(originator, stream, a->arena);
    x->first = t;
    *out = t;
    return load(a, x, t);
}

/* What takes a payment back makes an originator's exposure no greater. */
static bool counts(const struct transfer *t)
{
    return t->amount.n > 0 && !transfer_is_answer(t);
}

static bool is_about(const struct exposure_settings *e, const struct transfer *t, struct span stream)
{
    bool is_named = e->originators_count == 0;
    for (size_t i = 0; i < e->originators_count; i++) {
        is_named = is_named || span_eq(e->originators[i], t->originator);
    }
    return is_named && (e->side == SIDE_NONE || e->side == t->side) &&
           (e->stream.n == 0 || span_eq(e->stream, stream));
}

static const char *say(struct apply *a, const struct exposure_settings *e, const struct transfer *t,
                       uint64_t sum, struct cents limit)
{
    return arena_printf(
        a->arena,
        "exposure " SPAN_FMT ": " SPAN_FMT " would have %llu.%02llu accepted (%s) within %u day%s, and "
        "the limit is %llu.%02llu",
        SPAN_ARG(e->name), SPAN_ARG(t->originator), (unsigned long long)(sum / 100),
        (unsigned long long)(sum % 100), e->side == SIDE_NONE ? "debits and credits" : side_name(e->side),
        e->days, e->days == 1 ? "" : "s", (unsigned long long)(limit.n / 100),
        (unsigned long long)(limit.n % 100));
}

enum sg_err exposure_judge(struct apply *a, struct exposure *x, const struct transfer *t, struct span stream,
                           const char **refused, struct span *held)
{
    struct exposure_tally *tally;
    enum sg_err err = SG_OK;
    *refused = NULL;
    if (x->shard->exposure_count == 0 || !counts(t)) {
        return SG_OK;
    }
    for (size_t i = 0; err == SG_OK && *refused == NULL && i < x->shard->exposure_count; i++) {
        const struct exposure_settings *e = &x->shard->exposure[i];
        bool is_its = is_about(e, t, stream);
        err = tally_of(a, x, t->originator, is_its ? e->stream : SPAN_NONE, &tally);
        uint64_t sum = err == SG_OK && is_its && !FAULT_BUG("exposure-uncounted")
                           ? sum_between(e, tally->before[i], tally->sums) + (uint64_t)t->amount.n
                           : 0;
        bool is_over_hard = e->hard.n != 0 && sum > (uint64_t)e->hard.n;
        bool is_over_soft = e->soft.n != 0 && sum > (uint64_t)e->soft.n;
        if (is_over_hard && !ach_intake_is_payment(t->id)) {
            *refused = say(a, e, t, sum, e->hard);
        } else if ((is_over_hard || is_over_soft) && held->n == 0) {
            const char *why = say(a, e, t, sum, is_over_hard ? e->hard : e->soft);
            *held = apply_text(a, span_str(why), REASON_SIZE_MAX);
        }
    }
    return err;
}

void exposure_add(struct exposure *x, const struct transfer *t, struct span stream)
{
    for (struct exposure_tally *tally = x->first; tally != NULL; tally = tally->next) {
        bool is_its = tally->stream.n == 0 || span_eq(tally->stream, stream);
        if (counts(t) && is_its && span_eq(tally->originator, t->originator)) {
            tally->sums[t->side] += t->amount.n; /* Less than what the shard's counters hold. */
            tally->is_changed = true;
        }
    }
}

enum sg_err exposure_end(struct apply *a, struct exposure *x)
{
    enum sg_err err = SG_OK;
    for (const struct exposure_tally *t = x->first; err == SG_OK && t != NULL; t = t->next) {
        struct day today = t->last.n > x->day.n ? t->last : x->day;
        struct state_key key = key_tally(t->key, today);
        uint8_t value[ROW_SIZE];
        if (!t->is_changed) {
            continue;
        }
        be64_put(value, (uint64_t)t->sums[SIDE_DEBIT]);
        be64_put(value + 8, (uint64_t)t->sums[SIDE_CREDIT]);
        err = rows_put(a->rows, key_span(&key), span_of(value, sizeof value));
        if (err == SG_OK && t->last.n != today.n) {
            err = drop_old(a, t, today);
        }
    }
    return err;
}
