#include "shard/state/transfers/duplicate.h"

#include <inttypes.h>
#include <string.h>

#include "proto/base/fault.h"
#include "proto/level.h"
#include "shard/ach/calendar/calendar.h"
#include "shard/ach/import/intake.h"
#include "shard/state/rows/block.h"
#include "shard/state/rows/event.h"
#include "shard/state/rows/store.h"
#include "shard/state/state.h"
#include "shard/state/transfers/facts.h"

#define DAY_MS 86400000
#define FIXED_SIZE 16
#define PREFIX_SIZE (1 + BATCH_PRINT_SIZE)
#define BUILT 0xff /* Stands before the number of a built file in a key. No id begins with it. */

CHECK_STATIC(STATE_KEY_SIZE >= PREFIX_SIZE + TRANSFER_ID_SIZE_MAX, "a fingerprint and an id are a key");

static bool is_in_period(const struct fact_reader *r, struct day since)
{
    return r->today.n <= calendar_next(&r->settings->calendar, since, DUPLICATE_BANKING_DAYS).n;
}

/* Set *is_live unless every payment that has left this file was canceled. Those that are too many to look at count as live. */
static enum sg_err has_live_member(struct apply *a, const struct settings *s, const struct file_row *f,
                                   bool *is_live)
{
    const struct fact_reader r = fact_reader_of(a, s);
    struct members_row members;
    enum sg_err err = store_get_members_at(a->rows, f->seal.file, 0, a->arena, &members);

    *is_live =
        err == SG_OK && (members.count < f->seal.totals.entries || members.count > DUPLICATE_VISITS_MAX);
    for (size_t i = 0; err == SG_OK && !*is_live && i < members.count; i++) {
        struct transfer_row row;
        struct payment_facts facts;
        err = store_get_transfer(a->rows, members.seqs[i], a->arena, &row);
        err = err == SG_OK ? facts_of_payment(&r, &row, &facts) : err;
        *is_live = err == SG_OK && payment_is_live(payment_status(&facts));
    }
    return err;
}

/* Set *name to that of a built file, if it is recent and its payments are not canceled. */
static enum sg_err find_built(struct apply *a, const struct settings *s, uint64_t file, struct span *name)
{
    const struct fact_reader r = fact_reader_of(a, s);
    struct file_row f;
    struct payment_facts facts;
    enum sg_err err = store_get_file(a->rows, file, a->arena, &f);

    err = err == SG_OK ? facts_of_file(&r, &f, &facts) : err;
    if (err != SG_OK || !is_in_period(&r, facts.effective)) {
        return err == SG_NOTFOUND ? SG_OK : err; /* Retention has removed it. */
    }
    bool is_live = payment_is_live(payment_status(&facts));
    err = file_is_requeued(&f) ? has_live_member(a, s, &f, &is_live) : SG_OK;
    if (err == SG_OK && is_live) {
        *name = apply_text(a, f.seal.name, TRANSFER_ID_SIZE_MAX);
    }
    return err == SG_NOTFOUND ? SG_OK : err;
}

/* Does a payment of this batch still wait, or was one accepted or sent recently, and not canceled? */
static enum sg_err is_recent(struct apply *a, const struct settings *s, struct span file, struct span places,
                             bool *recent)
{
    struct arena scratch = ARENA_INIT;
    struct fact_reader r = fact_reader_of(a, s);
    uint64_t first = be64_get(places.p);
    uint64_t last = be64_get(places.p + 8);
    enum sg_err err = SG_OK;

    r.arena = &scratch;
    *recent = false;
    /* From the end, because a cancel of the file starts at the front. */
    for (uint64_t i = 0; err == SG_OK && !*recent && i <= last - first && i < DUPLICATE_VISITS_MAX; i++) {
        struct transfer_row row;
        struct payment_facts f;
        const char *id = arena_printf(&scratch, SPAN_FMT "-%" PRIu64, SPAN_ARG(file), last - i);
        err = state_transfer_by_id(a->rows, span_str(id), &scratch, &row);
        err = err == SG_OK ? facts_of_payment(&r, &row, &f) : err;
        if (err == SG_OK && payment_is_live(payment_status(&f))) {
            struct day since = day_is_none(row.effective) ? (struct day){(int32_t)(row.accepted_ms / DAY_MS)}
                                                          : row.effective;
            *recent = transfer_waits(row.state) || is_in_period(&r, since);
        }
        err = err == SG_NOTFOUND ? SG_OK : err;
        arena_reset(&scratch);
    }
    arena_release(&scratch);
    return err;
}

static enum sg_err find_original(struct apply *a, const struct settings *s, struct duplicates *d)
{
    struct kv_cursor c;
    bool recent = false;
    enum sg_err err = SG_OK;

    rows_cursor(a->rows, &c, span_of(d->key.b, PREFIX_SIZE));
    for (size_t i = 0; err == SG_OK && !recent && i < DUPLICATE_VISITS_MAX && (err = kv_next(&c)) == SG_OK;
         i++) {
        struct span key = arena_dup(a->arena, rows_key(&c));
        struct span file = span_of(key.p + PREFIX_SIZE, key.n - PREFIX_SIZE);
        struct span value;
        if (file.n == 9 && file.p[0] == BUILT) {
            err = find_built(a, s, be64_get(file.p + 1), &d->of);
            recent = d->of.n > 0;
            continue;
        }
        err = rows_get(a->rows, key, &value);
        if (err == SG_OK) {
            err = value.n < FIXED_SIZE
                      ? store_corrupt(a->rows, &d->key, "the stored record of a submitted batch is damaged")
                      : is_recent(a, s, file, value, &recent);
        }
        d->of = recent && !FAULT_BUG("duplicate-unseen") ? file : SPAN_NONE;
    }
    kv_cursor_release(&c);
    return err == SG_NOTFOUND ? SG_OK : err;
}

static enum sg_err load(struct apply *a, const struct settings *s, struct duplicates *d)
{
    struct span value;
    enum sg_err err = rows_get(a->rows, key_span(&d->key), &value);

    if (err == SG_NOTFOUND) {
        return s->shard.duplicate_files == DUPLICATES_ALLOW ? SG_OK : find_original(a, s, d);
    }
    if (err != SG_OK) {
        return err;
    }
    if (value.n < FIXED_SIZE || value.n > FIXED_SIZE + TRANSFER_ID_SIZE_MAX) {
        return store_corrupt(a->rows, &d->key, "the stored record of a submitted batch is damaged");
    }
    d->first = be64_get(value.p);
    d->last = be64_get(value.p + 8);
    d->of = arena_dup(a->arena, span_of(value.p + FIXED_SIZE, value.n - FIXED_SIZE));
    return SG_OK;
}

enum sg_err duplicates_check(struct apply *a, const struct settings *s, struct duplicates *d,
                             struct block_draft *draft, size_t at, struct span *of)
{
    static const uint8_t none[BATCH_PRINT_SIZE];
    const struct command *c = a->command;
    struct span file;
    uint64_t place = 0;
    enum sg_err err = SG_OK;

    *of = SPAN_NONE;
    d->place = 0;
    if (c->level < LEVEL_STATUS || c->submit.batches.n != c->submit.transfers_count * BATCH_PRINT_SIZE) {
        return SG_OK;
    }
    const uint8_t *print = c->submit.batches.p + at * BATCH_PRINT_SIZE;
    if (memcmp(print, none, sizeof none) == 0 ||
        !ach_intake_split(c->submit.transfers[at].id, &file, &place)) {
        return SG_OK;
    }
    struct state_key key = key_text(TABLE_BATCHES, span_of(print, BATCH_PRINT_SIZE));
    memcpy(key.b + key.n, file.p, file.n);
    key.n += file.n;
    if (!span_eq(key_span(&key), key_span(&d->key))) {
        err = duplicates_end(a, d);
        err = err == SG_OK ? block_store(a->rows, draft, &a->scratch) : err;
        *d = (struct duplicates){.key = key};
        err = err == SG_OK ? load(a, s, d) : err;
    }
    d->place = place;
    *of = d->of;
    return err;
}

enum sg_err duplicates_add(struct apply *a, struct duplicates *d, const struct transfer *t)
{
    if (d->place == 0) {
        return SG_OK;
    }
    bool is_first = d->first == 0;
    d->first = is_first || d->place < d->first ? d->place : d->first;
    d->last = d->place > d->last ? d->place : d->last;
    d->has_changed = true;
    if (!is_first || d->of.n == 0) {
        return SG_OK;
    }
    const char *why =
        arena_printf(a->arena,
                     "this payment is on hold, because its batch repeats a batch of file " SPAN_FMT
                     ". Cancel it, or release it if it must be paid again",
                     SPAN_ARG(d->of));
    return apply_event(a, EVENT_ALERT, t->id, EVENT_FIELDS(event_text("reason", why)));
}

enum sg_err duplicates_end(struct apply *a, struct duplicates *d)
{
    uint8_t value[FIXED_SIZE + TRANSFER_ID_SIZE_MAX];

    if (!d->has_changed) {
        return SG_OK;
    }
    d->has_changed = false;
    be64_put(value, d->first);
    be64_put(value + 8, d->last);
    if (d->of.n > 0) {
        memcpy(value + FIXED_SIZE, d->of.p, d->of.n);
    }
    return rows_put(a->rows, key_span(&d->key), span_of(value, FIXED_SIZE + d->of.n));
}

enum sg_err duplicates_add_built(struct apply *a, const struct command_seal *seal)
{
    enum sg_err err = SG_OK;

    for (size_t at = 0; err == SG_OK && at < seal->batches.n; at += SEAL_BATCH_SIZE) {
        struct state_key key =
            key_text(TABLE_BATCHES, span_of(seal->batches.p + at + BATCH_RANGE_SIZE, BATCH_PRINT_SIZE));
        key.b[key.n] = BUILT;
        be64_put(key.b + key.n + 1, seal->file);
        key.n += 9;
        err = store_mark(a->rows, key, SPAN_NONE);
    }
    return err;
}
