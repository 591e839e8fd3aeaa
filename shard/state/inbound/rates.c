#include "shard/state/inbound/rates.h"

#include <inttypes.h>
#include <string.h>

#include "proto/base/fault.h"
#include "shard/ach/format/reason.h"

#define DAY_MS INT64_C(86400000)
#define ROW_SIZE (8 * (1 + RATE_KINDS) + 1) /* Debits, returns of each kind, and what people were told. */
#define SHARE_SIZE 12                       /* Of a file: the day that it counts for, and how many. */

struct rates_tally {
    struct rates_tally *next;
    struct span originator;
    uint64_t debits, returned[RATE_KINDS];
};

static struct rates_tally *tally_of(struct apply *a, struct rates_count *c, struct span originator)
{
    struct rates_tally *t = c->first; /* A file has those of one originator together. */
    while (t != NULL && !span_eq(t->originator, originator)) {
        t = t->next;
    }
    if (t == NULL) {
        t = arena_array(a->arena, 1, sizeof *t);
        *t = (struct rates_tally){.next = c->first, .originator = arena_dup(a->arena, originator)};
        c->first = t;
    }
    return t;
}

static bool counts(const struct transfer *t)
{
    return t->side == SIDE_DEBIT && t->amount.n > 0 && t->sec != SEC_RCK && t->dishonors == 0;
}

void rates_sent(struct apply *a, struct rates_count *c, const struct transfer *t)
{
    if (counts(t)) {
        tally_of(a, c, t->originator)->debits++;
    }
}

void rates_returned(struct apply *a, struct rates_count *c, const struct transfer *t, struct span code)
{
    const struct ach_reason *reason = ach_reason_of(code);
    if (!counts(t)) {
        return;
    }
    struct rates_tally *tally = tally_of(a, c, t->originator);
    tally->returned[RATE_OVERALL]++;
    tally->returned[RATE_UNAUTHORIZED] += reason != NULL && reason->is_unauthorized;
    tally->returned[RATE_ADMINISTRATIVE] += reason != NULL && reason->is_administrative;
}

/* --- Rows ------------------------------------------------------------------------------------------- */

struct rates_day {
    uint64_t debits, returned[RATE_KINDS];
    uint8_t told; /* A bit for each kind that people heard of on this day. */
};

static bool day_decode(struct span value, struct rates_day *out)
{
    if (value.n != ROW_SIZE) {
        return false;
    }
    out->debits = be64_get(value.p);
    for (size_t k = 0; k < RATE_KINDS; k++) {
        out->returned[k] = be64_get(value.p + 8 * (k + 1));
    }
    out->told = value.p[ROW_SIZE - 1];
    return true;
}

static enum sg_err day_get(struct rows *r, struct span originator, struct day day, struct rates_day *out)
{
    struct state_key key = key_rate(originator, day);
    struct span value;
    *out = (struct rates_day){.debits = 0};
    enum sg_err err = rows_get(r, key_span(&key), &value);
    if (err == SG_OK && !day_decode(value, out)) {
        return store_corrupt(r, &key, "the stored count of returns is damaged");
    }
    return err == SG_NOTFOUND ? SG_OK : err;
}

static enum sg_err day_put(struct rows *r, struct span originator, struct day day, const struct rates_day *d)
{
    struct state_key key = key_rate(originator, day);
    uint8_t value[ROW_SIZE];
    be64_put(value, d->debits);
    for (size_t k = 0; k < RATE_KINDS; k++) {
        be64_put(value + 8 * (k + 1), d->returned[k]);
    }
    value[ROW_SIZE - 1] = d->told;
    return rows_put(r, key_span(&key), span_of(value, sizeof value));
}

/* What no rate asks for any more goes with the first row of a new day. */
static enum sg_err drop_old(struct rows *r, struct span originator, struct day today)
{
    struct state_key prefix = key_rate(originator, DAY_NONE);
    enum sg_err err = SG_OK;
    while (err == SG_OK) {
        struct kv_cursor c;
        struct day oldest;
        rows_cursor(r, &c, key_span(&prefix));
        err = kv_next(&c);
        oldest = err == SG_OK ? key_rate_day(rows_key(&c)) : today;
        kv_cursor_release(&c);
        if (err != SG_OK || oldest.n > today.n - RATE_DAYS) {
            break;
        }
        err = store_unmark(r, key_rate(originator, oldest));
    }
    return err == SG_NOTFOUND ? SG_OK : err;
}

static enum sg_err add(struct apply *a, struct span originator, struct day day, const struct rates_tally *t)
{
    struct rates_day d;
    enum sg_err err = day_get(a->rows, originator, day, &d);
    bool is_new = d.debits + d.returned[RATE_OVERALL] == 0;
    if (FAULT_BUG("rate-forgotten")) {
        d = (struct rates_day){.debits = 0};
    }
    d.debits += t->debits;
    for (size_t k = 0; k < RATE_KINDS; k++) {
        d.returned[k] += t->returned[k];
    }
    err = err == SG_OK ? day_put(a->rows, originator, day, &d) : err;
    return err == SG_OK && is_new ? drop_old(a->rows, originator, day) : err;
}

/* --- Files ---------------------------------------------------------------------------------------------- */

enum sg_err rates_sent_end(struct apply *a, const struct rates_count *c, const struct command_seal *file)
{
    enum sg_err err = SG_OK;
    for (const struct rates_tally *t = c->first; err == SG_OK && t != NULL; t = t->next) {
        struct state_key key = key_share(file->file, t->originator);
        uint8_t share[SHARE_SIZE];
        struct span before;
        err = rows_get(a->rows, key_span(&key), &before); /* By an earlier step of the same file. */
        if (err == SG_OK && before.n != SHARE_SIZE) {
            return store_corrupt(a->rows, &key, "the stored count of an originator's debits is damaged");
        }
        be32_put(share, (uint32_t)file->creation_day.n);
        be64_put(share + 4, t->debits + (err == SG_OK ? be64_get(before.p + 4) : 0));
        err = err == SG_OK || err == SG_NOTFOUND
                  ? rows_put(a->rows, key_span(&key), span_of(share, sizeof share))
                  : err;
        err = err == SG_OK ? add(a, t->originator, file->creation_day, t) : err;
    }
    return err;
}

/* Of an originator's debits in this file so many count no more. */
static enum sg_err take_back(struct apply *a, uint64_t file, struct span originator, uint64_t debits)
{
    struct state_key key = key_share(file, originator);
    uint8_t share[SHARE_SIZE];
    struct span value;
    struct rates_day d;
    enum sg_err err = rows_get(a->rows, key_span(&key), &value);
    if (err != SG_OK || value.n != SHARE_SIZE) {
        return err == SG_OK
                   ? store_corrupt(a->rows, &key, "the stored count of an originator's debits is damaged")
               : err == SG_NOTFOUND ? SG_OK /* It was sealed before anybody counted. */
                                    : err;
    }
    memcpy(share, value.p, SHARE_SIZE);
    struct day day = {(int32_t)be32_get(share)};
    uint64_t before = be64_get(share + 4);
    debits = debits < before ? debits : before;
    be64_put(share + 4, before - debits);
    err = day_get(a->rows, originator, day, &d);
    if (err == SG_OK && d.debits >= debits) { /* Else that day has gone. */
        d.debits -= debits;
        err = day_put(a->rows, originator, day, &d);
    }
    return err != SG_OK      ? err
           : debits < before ? rows_put(a->rows, key_span(&key), span_of(share, sizeof share))
                             : store_unmark(a->rows, key);
}

enum sg_err rates_left_end(struct apply *a, const struct rates_count *c, uint64_t file)
{
    enum sg_err err = SG_OK;
    for (const struct rates_tally *t = c->first; err == SG_OK && t != NULL; t = t->next) {
        err = take_back(a, file, t->originator, t->debits);
    }
    return err;
}

enum sg_err rates_take_back(struct apply *a, uint64_t file)
{
    struct state_key prefix = key_share(file, SPAN_NONE);
    enum sg_err err = SG_OK;
    while (err == SG_OK) {
        struct kv_cursor c;
        struct span originator = SPAN_NONE;
        rows_cursor(a->rows, &c, key_span(&prefix));
        err = kv_next(&c);
        if (err == SG_OK) {
            originator = arena_dup(a->arena, span_of(rows_key(&c).p + prefix.n, rows_key(&c).n - prefix.n));
        }
        kv_cursor_release(&c);
        err = err == SG_OK ? take_back(a, file, originator, UINT64_MAX) : err;
    }
    return err == SG_NOTFOUND ? SG_OK : err;
}

/* --- Rates -------------------------------------------------------------------------------------------------- */

static void sum_add(struct rates *sum, const struct rates_day *d)
{
    sum->debits += d->debits;
    for (size_t k = 0; k < RATE_KINDS; k++) {
        sum->returned[k] += d->returned[k];
    }
}

/* Within the days up to today, and behind it: a leader's clock may have been ahead. */
static enum sg_err sum_of(struct rows *r, struct span originator, struct day today, struct rates *out)
{
    struct state_key prefix = key_rate(originator, DAY_NONE);
    struct state_key from = key_rate(originator, (struct day){today.n - RATE_DAYS + 1});
    struct kv_cursor c;
    enum sg_err err;
    *out = (struct rates){.originator = originator};
    rows_cursor(r, &c, key_span(&prefix));
    rows_cursor_from(&c, key_span(&from));
    while ((err = kv_next(&c)) == SG_OK) {
        struct rates_day d;
        if (!day_decode(c.value, &d)) {
            err = kv_corrupt(r->kv, KV_STATE, rows_key(&c), "the stored count of returns is damaged");
            break;
        }
        sum_add(out, &d);
    }
    kv_cursor_release(&c);
    return err == SG_NOTFOUND ? SG_OK : err;
}

uint32_t rates_limit(const struct shard_settings *s, enum rate_kind kind)
{
    static const uint32_t nacha[RATE_KINDS] = {
        [RATE_UNAUTHORIZED] = 50, [RATE_ADMINISTRATIVE] = 300, [RATE_OVERALL] = 1500};
    return s->return_rates[kind] != 0 ? s->return_rates[kind] : nacha[kind];
}

bool rates_is_over(const struct shard_settings *s, const struct rates *r, enum rate_kind kind)
{
    return r->returned[kind] >= RATE_RETURNS_MIN &&
           r->returned[kind] * 10000 > r->debits * rates_limit(s, kind);
}

static const char *say(struct apply *a, const struct settings *s, const struct rates *r, enum rate_kind kind)
{
    char aba[ABA_TEXT_SIZE];
    uint32_t limit = rates_limit(&s->shard, kind);
    return arena_printf(
        a->arena,
        "return rate of " SPAN_FMT ": %" PRIu64 " of %" PRIu64
        " debits came back within %d days (%s), and the limit is %u.%02u %%: 'shardgate returns "
        "rates %s' shows all",
        SPAN_ARG(r->originator), r->returned[kind], r->debits, RATE_DAYS, rate_kind_name(kind), limit / 100,
        limit % 100, aba_text(s->shard.routing_number, aba));
}

static enum sg_err judge(struct apply *a, const struct settings *s, struct span originator, struct day today)
{
    struct rates sum;
    struct rates_day d;
    enum sg_err err = sum_of(a->rows, originator, today, &sum);
    err = err == SG_OK ? day_get(a->rows, originator, today, &d) : err;
    for (enum rate_kind k = 0; err == SG_OK && k < RATE_KINDS; k++) {
        if ((d.told & 1u << k) == 0 && rates_is_over(&s->shard, &sum, k)) {
            d.told |= (uint8_t)(1u << k);
            err = apply_event(a, EVENT_ALERT, originator,
                              EVENT_FIELDS(event_text("reason", say(a, s, &sum, k))));
            err = err == SG_OK ? day_put(a->rows, originator, today, &d) : err;
        }
    }
    return err;
}

enum sg_err rates_returned_end(struct apply *a, const struct rates_count *c, const struct settings *s)
{
    struct day today = {(int32_t)(a->command->time_ms / DAY_MS)};
    enum sg_err err = SG_OK;
    for (const struct rates_tally *t = c->first; err == SG_OK && t != NULL; t = t->next) {
        err = add(a, t->originator, today, t);
        err = err == SG_OK ? judge(a, s, t->originator, today) : err;
    }
    return err;
}

enum sg_err state_rates(struct rows *r, struct day today, struct arena *a, struct rates **out, size_t *count)
{
    struct state_key prefix = key_table(TABLE_RATES);
    struct kv_cursor c;
    struct bytes found = BYTES_NONE;
    struct rates *last = NULL;
    enum sg_err err;
    rows_cursor(r, &c, key_span(&prefix));
    while ((err = kv_next(&c)) == SG_OK) {
        struct rates_day d;
        struct span originator = key_rate_originator(rows_key(&c));
        if (!day_decode(c.value, &d)) {
            err = kv_corrupt(r->kv, KV_STATE, rows_key(&c), "the stored count of returns is damaged");
            break;
        }
        if (key_rate_day(rows_key(&c)).n <= today.n - RATE_DAYS) {
            continue;
        }
        if (last == NULL || !span_eq(last->originator, originator)) {
            struct rates next = {.originator = arena_dup(a, originator)};
            bytes_append(&found, &next, sizeof next);
            last = (struct rates *)(void *)(found.p + found.n) - 1;
        }
        sum_add(last, &d);
    }
    kv_cursor_release(&c);
    *count = found.n / sizeof **out;
    *out = arena_array(a, *count, sizeof **out);
    if (*count > 0) {
        memcpy(*out, found.p, found.n);
    }
    bytes_release(&found);
    return err == SG_NOTFOUND ? SG_OK : err;
}
