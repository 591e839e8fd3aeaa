#include "shard/state/files/member.h"

#include <stddef.h>
#include <stdio.h>
#include <string.h>

#include "proto/base/fault.h"
#include "shard/ach/build/order.h"
#include "shard/ach/rules/stream.h"
#include "shard/ach/rules/validate.h"
#include "shard/state/inbound/dishonor.h"
#include "shard/state/transfers/recheck.h"
#include "shard/state/transfers/reversal.h"
#include "shard/state/transfers/unit.h"

#define WHY_SIZE 256

/* Of a transfer that was pending when a window closed. */
enum fit {
    FIT_LATE = 1, /* Accepted, or let go, after the close; or of a stream that only other windows have. */
    FIT_NOT_DUE,  /* Its day has not come. */
    FIT_UNFIT,    /* It is due, and the window's settings take it no more. */
    FIT_APART,    /* It is for another file than the one at hand. */
    FIT_MEMBER
};

/* A transfer is known by its id as long as it lives (I-5). One whose id is free, or
 * belongs to another, was accepted twice by rows that are damaged: before it goes
 * into a file is the last moment to see it. */
static enum sg_err check_fold(struct rows *r, const struct transfer *t, uint64_t seq)
{
    struct fold_row fold;
    struct state_key key = key_text(TABLE_FOLDS, t->id);
    enum sg_err err = store_must(r, &key, store_get_fold(r, t->id, &fold));
    if (err != SG_OK) {
        return err;
    }
    return fold.seq == seq
               ? SG_OK
               : store_corrupt(
                     r, &key,
                     "the stored index of payment IDs is damaged: the ID belongs to another payment");
}

struct processing member_processing(const struct window_row *w, const struct command_seal *seal,
                                    uint32_t level)
{
    if (level < LEVEL_WRITTEN) {
        return (struct processing){.day = w->processing_day};
    }
    return (struct processing){.day = seal->creation_day, .same_day_over = seal->same_day_over};
}

/* Is it for the file at hand, whose stream, lot and kind of trace numbers the settings say? */
static bool is_for_file(const struct settings *s, const struct member *m)
{
    bool is_kept = m->transfer.trace_sequence != 0;
    bool is_of_lot = s->lot.n == 0 || span_eq(s->lot, stream_lot(s, &m->transfer));
    if (s->traces != FILE_TRACES_ANY &&
        (is_kept != (s->traces == FILE_TRACES_KEPT) || (is_kept && !is_of_lot))) {
        return false;
    }
    return s->stream.n == 0 || (span_eq(s->stream, m->stream) && is_of_lot) || FAULT_BUG("streams-mixed");
}

/* Has what it is about changed since it was accepted, so that it must not go any more? closes: the day of its window. */
static enum sg_err is_in_vain(struct rows *r, const struct settings *s, const struct transfer_row *row,
                              const struct transfer *t, const struct transfer_row *original,
                              struct day closes, struct arena *a, char why[WHY_SIZE], bool *in_vain)
{
    bool is_late = false;
    enum sg_err err = t->dishonors != 0 ? dishonor_is_late(r, s, t->dishonors, closes, a, &is_late) : SG_OK;
    *in_vain = true;
    /* A payment that has not named its prenote does not need it: without one it would have gone at once. */
    if (original->state == TRANSFER_CANCELLED && row->prenote.n == 0) {
        (void)snprintf(why, WHY_SIZE, "%s: the original payment was never sent. Cancel this payment",
                       transfer_original_key(t));
    } else if (original->returned != 0 && t->retries.n + t->corrects.n == 0) {
        (void)snprintf(why, WHY_SIZE, "%s: the original payment has since been returned. Cancel this payment",
                       transfer_original_key(t));
    } else if (original->doubts_count > 0 && t->reverses.n > 0) {
        (void)snprintf(why, WHY_SIZE, "reverses: %s", REVERSAL_DOUBTED);
    } else if (original->changed != 0 && t->after_prenote.n > 0) {
        (void)snprintf(why, WHY_SIZE, "after_prenote: cancel this payment because %s",
                       REVERSAL_PRENOTE_CHANGED);
    } else if (is_late) {
        (void)snprintf(why, WHY_SIZE,
                       "dishonors: the deadline has passed. Cancel this entry, and ask your bank to settle "
                       "the return with the receiving bank");
    } else {
        *in_vain = false;
    }
    return err;
}

/* If not, *fit and why say so, or *err does. */
static bool passes_recheck(struct rows *r, const struct settings *s, const struct transfer_row *row,
                           const struct transfer *t, struct day closes, struct arena *a, char why[WHY_SIZE],
                           enum fit *fit, enum sg_err *err)
{
    const struct fact_reader reader = {.rows = r, .settings = s, .today = closes, .arena = a};
    struct recheck check;
    *err = recheck_payment(&reader, row, t, &check);
    if (*err == SG_OK && check.why != NULL) {
        (void)snprintf(why, WHY_SIZE, "%s", check.why);
        *fit = check.needs_person ? FIT_UNFIT : FIT_NOT_DUE;
    }
    return *err == SG_OK && check.why == NULL;
}

/* Date a payment like the rest of its balanced batch. Return false if that has changed since the close, or with *err. */
static bool follows_unit(struct rows *r, const struct window_row *w, const struct settings *s,
                         const struct transfer_row *row, struct transfer *dated, enum sg_err *err)
{
    uint64_t index = 0;

    *err = unit_follow(r, s, row, dated, &index);
    return *err == SG_OK && index <= w->index;
}

/* A row in state PENDING. FIT_MEMBER: out is filled. FIT_UNFIT: why, unless NULL. */
static enum sg_err judge(struct rows *r, const struct window_row *w, const struct settings *settings,
                         const struct processing *p, const struct transfer_row *row, struct arena *a,
                         struct member *out, enum fit *fit, char why[WHY_SIZE])
{
    char unused[WHY_SIZE];
    const struct processing at_close = {.day = w->processing_day};
    struct effective effective;
    CHECK(row->state == TRANSFER_PENDING);
    *fit = FIT_LATE;
    if (row->seq > w->last_seq || (row->released_index > w->index && !FAULT_BUG("released-into-closed"))) {
        return SG_OK;
    }
    if (row->requeued_index > w->index) {
        return SG_OK; /* It was in a file then, which the bank has rejected since. */
    }
    struct transfer t;
    enum sg_err err = store_member_content(r, row, a, &t);
    if (err != SG_OK) {
        return err;
    }
    const struct stream_settings *stream = stream_of(settings, row->stream, &t);
    if (!stream_has_window(&settings->shard, stream, span_str(w->id.name))) {
        return SG_OK;
    }
    struct transfer_row original = {.state = TRANSFER_SEALED};
    struct transfer dated = t;
    if (!follows_unit(r, w, settings, row, &dated, &err)) {
        return err;
    }
    err = transfer_original(&t).n > 0 ? reversal_original(r, &t, a, &original) : SG_OK;
    *fit = FIT_NOT_DUE;
    if (err != SG_OK || !reversal_is_due(settings, &original, &dated) ||
        !effective_entry_date(settings, &dated, at_close, &effective)) {
        return err;
    }
    bool is_as_at_close = p == NULL || (p->day.n == at_close.day.n && !p->same_day_over);
    if (!is_as_at_close && !effective_entry_date(settings, &dated, *p, &effective)) {
        return SG_OK; /* Only by a SEAL that is dated before the close. */
    }
    *fit = FIT_UNFIT;
    why = why != NULL ? why : unused;
    if (ach_validate(settings, &t, why, WHY_SIZE) != SG_OK) {
        return SG_OK;
    }
    bool in_vain = false;
    err = is_in_vain(r, settings, row, &t, &original, at_close.day, a, why, &in_vain);
    if (err != SG_OK || in_vain || !passes_recheck(r, settings, row, &t, at_close.day, a, why, fit, &err)) {
        return err;
    }
    *out =
        (struct member){.seq = row->seq,
                        .transfer = t,
                        .effective = effective.day,
                        .same_day = effective.same_day,
                        .stream = stream != NULL ? stream->name : SPAN_NONE,
                        .is_conditional = transfer_original(&t).n > 0 || recheck_applies(settings, row, &t)};
    *fit = is_for_file(settings, out) ? FIT_MEMBER : FIT_APART;
    return check_fold(r, &t, row->seq);
}

enum sg_err member_judge(struct rows *r, const struct window_row *w, const struct settings *settings,
                         const struct processing *p, const struct transfer_row *row, struct arena *a,
                         struct member *out, bool *is_member)
{
    enum fit fit = FIT_LATE;
    enum sg_err err = judge(r, w, settings, p, row, a, out, &fit, NULL);
    *is_member = err == SG_OK && fit == FIT_MEMBER;
    return err;
}

/* The next pending transfer up to the window's last, its number at *at. SG_NOTFOUND: no more. */
static enum sg_err next_judged(struct store_walk *walk, const struct window_row *w,
                               const struct settings *settings, const struct processing *p, struct arena *a,
                               struct member *out, enum fit *fit, uint64_t *at, char why[WHY_SIZE])
{
    uint64_t seq = 0;
    struct span value;
    struct transfer_row row;
    enum sg_err err = store_walk_next(walk, &seq, &value);
    if (err != SG_OK) {
        return err;
    }
    if (seq > w->last_seq) {
        return SG_NOTFOUND;
    }
    *at = seq;
    struct state_key key = key_number(TABLE_TRANSFERS, seq);
    err = store_must(walk->rows, &key, store_get_transfer(walk->rows, seq, a, &row));
    if (err != SG_OK) {
        return err;
    }
    if (row.state != TRANSFER_PENDING) {
        return store_corrupt(walk->rows, &key,
                             "the stored index lists a payment as pending, but the payment is not pending");
    }
    return judge(walk->rows, w, settings, p, &row, a, out, fit, why);
}

static enum sg_err next_member(struct store_walk *walk, const struct window_row *w,
                               const struct settings *settings, const struct processing *p, struct arena *a,
                               struct member *out, bool *is_member)
{
    enum fit fit = FIT_LATE;
    uint64_t at;
    enum sg_err err = next_judged(walk, w, settings, p, a, out, &fit, &at, NULL);
    *is_member = err == SG_OK && fit == FIT_MEMBER;
    return err;
}

enum sg_err member_any(struct rows *r, const struct window_row *w, const struct settings *settings,
                       size_t visits_max, bool *any)
{
    struct arena arena = ARENA_INIT;
    struct store_walk walk;
    struct member m;
    enum sg_err err = SG_OK;
    *any = false;
    store_walk(&walk, r, TABLE_PENDING, 0);
    while (!*any && visits_max-- > 0 &&
           (err = next_member(&walk, w, settings, NULL, &arena, &m, any)) == SG_OK) {
        arena_reset(&arena);
    }
    store_walk_release(&walk);
    arena_release(&arena);
    return err == SG_NOTFOUND ? SG_OK : err;
}

/* A copy in the file's order. */
static struct member *members_ordered(const struct settings *settings, const struct member *members,
                                      size_t count, struct arena *a)
{
    struct ach_entry *entries = arena_array(a, count, sizeof(*entries));
    struct member *ordered = arena_array(a, count, sizeof(*ordered));
    for (size_t i = 0; i < count; i++) {
        entries[i] = (struct ach_entry){.transfer = &members[i].transfer,
                                        .seq = members[i].seq,
                                        .effective = members[i].effective,
                                        .same_day = members[i].same_day};
    }
    ach_order(settings, entries, count);
    for (size_t i = 0; i < count; i++) {
        const char *t = (const char *)entries[i].transfer;
        ordered[i] = *(const struct member *)(const void *)(t - offsetof(struct member, transfer));
    }
    return ordered;
}

enum sg_err state_window_members(struct rows *r, const struct window_row *w, const struct settings *settings,
                                 struct processing p, struct arena *a, struct member **out, size_t *count)
{
    struct bytes found = BYTES_NONE;
    struct store_walk walk;
    struct member m;
    bool is_member = false;
    enum sg_err err = SG_OK;
    store_walk(&walk, r, TABLE_PENDING, 0);
    while ((err = next_member(&walk, w, settings, &p, a, &m, &is_member)) == SG_OK) {
        if (is_member) {
            bytes_append(&found, &m, sizeof(m));
        }
    }
    store_walk_release(&walk);
    if (err == SG_NOTFOUND) {
        *count = found.n / sizeof(m);
        *out = members_ordered(settings, (const struct member *)(const void *)found.p, *count, a);
        err = SG_OK;
    }
    bytes_release(&found);
    return err;
}

/* --- One file ---------------------------------------------------------------------------- */

void file_share_init(struct file_share *f, struct arena *a)
{
    *f = (struct file_share){.arena = a, .slims = ach_slims_new(a)};
}

void file_share_release(struct file_share *f)
{
    ach_slims_free(f->slims);
    bytes_release(&f->entries);
    bytes_release(&f->open_units);
}

struct ach_entry *file_share_entries(const struct file_share *f, size_t *count)
{
    *count = f->entries.n / sizeof(struct ach_entry);
    return (struct ach_entry *)(void *)f->entries.p;
}

static bool is_full(const struct file_share *f, const struct shard_settings *s)
{
    return f->lines > s->max_lines || f->lines > FILE_LINES_MAX ||
           f->sums[SIDE_DEBIT] > s->max_file_cents.n || f->sums[SIDE_CREDIT] > s->max_file_cents.n;
}

struct open_unit {
    struct span file;
    uint32_t first, missing;
};

/* Return the unit of t if some of it was found and some was not, or NULL. */
static struct open_unit *open_unit_of(const struct file_share *f, const struct transfer *t)
{
    struct open_unit *units = (struct open_unit *)(void *)f->open_units.p;

    for (size_t i = f->open_units.n / sizeof *units; t->unit_first != 0 && i > 0; i--) {
        if (units[i - 1].first == t->unit_first && span_eq(units[i - 1].file, transfer_file_prefix(t))) {
            return &units[i - 1];
        }
    }
    return NULL;
}

static void count_in_unit(struct file_share *f, const struct transfer *t)
{
    struct open_unit *u = open_unit_of(f, t);

    if (u == NULL && t->unit_first != 0) {
        const struct open_unit begun = {arena_dup(f->arena, transfer_file_prefix(t)), t->unit_first,
                                        t->unit_size - 1};
        bytes_append(&f->open_units, &begun, sizeof begun);
    } else if (u != NULL && --u->missing == 0) {
        f->open_units.n -= sizeof *u;
        memmove(u, f->open_units.p + f->open_units.n, sizeof *u);
    }
}

static void take(struct file_share *f, struct settings *s, const struct member *m)
{
    if (f->entries.n == 0) {
        CHECK(stream_take(s, m->stream)); /* It came out of these settings. */
        s->lot = arena_dup(f->arena, stream_lot(s, &m->transfer));
        s->traces = m->transfer.trace_sequence != 0 ? FILE_TRACES_KEPT : FILE_TRACES_NEXT;
    }
    f->trace_last = m->transfer.trace_sequence;
    const struct ach_entry whole = {
        .transfer = &m->transfer, .seq = m->seq, .effective = m->effective, .same_day = m->same_day};
    struct ach_entry slim = ach_slim(f->slims, &whole);
    bytes_append(&f->entries, &slim, sizeof(slim));
    f->lines += 1 + m->transfer.addenda_count;
    f->sums[m->transfer.side] += m->transfer.amount.n;
    count_in_unit(f, &m->transfer);
}

static void count_unfit(struct member_walk *walk, const char *why)
{
    if (walk->after <= walk->counted) {
        return; /* The walk was set back. */
    }
    walk->counted = walk->after;
    if (walk->unfit_count++ == 0) {
        (void)snprintf(walk->why, sizeof(walk->why), "%s", why);
    }
}

enum sg_err state_window_file(struct rows *r, const struct window_row *w, struct settings *settings,
                              struct processing p, struct member_walk *walk, struct file_share *f)
{
    struct arena scratch = ARENA_INIT;
    struct store_walk pending;
    struct member m;
    char why[WHY_SIZE] = "";
    enum fit fit = FIT_LATE;
    enum sg_err err = SG_OK;
    store_walk(&pending, r, TABLE_PENDING, walk->after);
    for (size_t left = SEALING_VISITS_MAX; left > 0 && !f->is_full; left--) {
        err = next_judged(&pending, w, settings, &p, &scratch, &m, &fit, &walk->after, why);
        if (err != SG_OK) {
            break;
        }
        /* Parts of a NACHA file may have been accepted out of their order: those behind the break get another file. */
        bool is_back = fit == FIT_MEMBER && f->trace_last != 0 && m.transfer.trace_sequence <= f->trace_last;
        bool is_extra =
            fit == FIT_MEMBER && is_full(f, &settings->shard) && open_unit_of(f, &m.transfer) == NULL;
        fit = is_back || is_extra ? FIT_APART : fit;
        if (fit == FIT_MEMBER) {
            take(f, settings, &m);
            f->is_full = is_full(f, &settings->shard) && f->open_units.n == 0;
        } else if (fit == FIT_UNFIT) {
            count_unfit(walk, why);
        } else if (fit == FIT_APART && f->apart == 0) {
            f->apart = walk->after;
        }
        arena_reset(&scratch);
    }
    store_walk_release(&pending);
    arena_release(&scratch);
    walk->more = err == SG_OK;
    return err == SG_NOTFOUND ? SG_OK : err;
}

enum sg_err file_source_next(struct file_source *s, uint64_t seq, struct transfer *out)
{
    struct state_key key = key_number(TABLE_TRANSFERS, seq);
    enum sg_err err = ++s->given_count % SEALING_VISITS_MAX == 0 ? rows_renew(s->rows) : SG_OK;
    arena_reset(&s->scratch);
    if (err == SG_OK) {
        err = store_must(s->rows, &key, store_get_transfer(s->rows, seq, &s->scratch, &s->row));
    }
    return err == SG_OK ? store_member_content(s->rows, &s->row, &s->scratch, out) : err;
}

static enum sg_err get_content(void *impl, const struct ach_entry *e, struct transfer *out)
{
    return file_source_next(impl, e->seq, out);
}

void file_source_init(struct file_source *s, struct rows *r)
{
    *s = (struct file_source){.rows = r, .scratch = ARENA_INIT};
    s->source = (struct ach_source){get_content, s};
}

void file_source_release(struct file_source *s)
{
    arena_release(&s->scratch);
}
