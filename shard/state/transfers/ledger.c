#include "shard/state/transfers/ledger.h"

#include <inttypes.h>
#include <stdio.h>

#include "proto/base/fault.h"
#include "proto/level.h"
#include "shard/state/rows/counters.h"

#define QUARTER_MS INT64_C(900000)

/* --- Rows ---------------------------------------------------------------------------- */

static enum sg_err ledger_of(struct rows *r, uint64_t quarter, struct span value, struct ledger_row *out)
{
    struct state_key key = key_number(TABLE_LEDGER, quarter);
    enum sg_err err = ledger_row_decode(value, out);
    return store_decoded(r, &key, "a stored ledger record",
                         err == SG_OK && out->quarter != quarter ? SG_INVALID : err);
}

static enum sg_err ledger_put(struct rows *r, const struct ledger_row *row)
{
    struct state_key key = key_number(TABLE_LEDGER, row->quarter);
    struct bytes value = BYTES_NONE;
    ledger_row_encode(row, &value);
    enum sg_err err = rows_put(r, key_span(&key), span_bytes(&value));
    bytes_release(&value);
    return err;
}

/* The first row from this quarter on, or (back) the last before it. SG_NOTFOUND. */
static enum sg_err ledger_near(struct rows *r, uint64_t quarter, bool back, struct ledger_row *out)
{
    struct store_walk walk;
    struct span value;
    uint64_t found = 0;
    if (back) {
        store_walk_backwards(&walk, r, TABLE_LEDGER, quarter);
    } else {
        store_walk(&walk, r, TABLE_LEDGER, quarter - 1);
    }
    enum sg_err err = store_walk_next(&walk, &found, &value);
    if (err == SG_OK) {
        err = ledger_of(r, found, value, out);
    }
    store_walk_release(&walk);
    return err;
}

static struct ledger_row ledger_now(const struct counters_row *c)
{
    return (struct ledger_row){
        .next_file = c->next_file,
        .accepted = {c->accepted_count, c->accepted_debit, c->accepted_credit},
        .pending = {c->pending_count, c->pending_debit, c->pending_credit},
        .sealed = {c->sealed_count, c->sealed_debit, c->sealed_credit},
        .cancelled = {c->cancelled_count, c->cancelled_debit, c->cancelled_credit},
        .abandoned = c->abandoned,
        .held = c->held,
        .quarantined = c->quarantined,
        .returned = c->returned,
        .requeued = c->requeued,
        .paid_elsewhere = c->paid_elsewhere,
        .returned_apart = c->returned_apart,
    };
}

/* --- apply ------------------------------------------------------------------------------ */

/* Quarters were begun that have not come: by a leader whose clock was ahead, and that nobody had
 * compared yet. What was counted there counts from now on. Some at a time. */
static enum sg_err take_back(struct apply *a, uint64_t quarter)
{
    struct counters_row *c = &a->counters;
    struct ledger_row row = {.quarter = 0};
    struct ledger_row last;
    enum sg_err err = SG_OK;
    for (unsigned i = 0; err == SG_OK && c->ledger_quarter > quarter + 1 && i < LEDGER_BACK_MAX; i++) {
        struct state_key key = key_number(TABLE_LEDGER, c->ledger_quarter);
        err = store_must(a->rows, &key, ledger_near(a->rows, c->ledger_quarter, false, &row));
        if (err == SG_OK) {
            err = store_unmark(a->rows, key);
        }
        if (err == SG_OK) {
            err = ledger_near(a->rows, c->ledger_quarter, true, &last);
            c->ledger_quarter = err == SG_OK ? last.quarter : 0;
            err = err == SG_NOTFOUND ? SG_OK : err;
        }
    }
    if (err != SG_OK || row.quarter == 0 || c->ledger_quarter >= quarter) {
        return err;
    }
    row.quarter = quarter;
    c->ledger_quarter = quarter;
    return ledger_put(a->rows, &row);
}

/* A file that is sealed in steps has taken some of its members already, and is no file yet. Its
 * numbers would be torn in two: the quarter begins behind it. */
static enum sg_err is_sealing(struct apply *a, bool *out)
{
    struct draft_row draft;
    enum sg_err err = store_get_draft(a->rows, a->arena, &draft);
    *out = err == SG_OK || a->command->kind == COMMAND_SEAL_STEP;
    return err == SG_NOTFOUND ? SG_OK : err;
}

enum sg_err ledger_note(struct apply *a, const struct counters_row *before)
{
    struct counters_row *c = &a->counters;
    enum command_kind kind = a->command->kind;
    uint64_t quarter = (uint64_t)(a->command->time_ms / QUARTER_MS);
    bool has_moved = c->accepted_count != before->accepted_count || c->sealed_count != before->sealed_count ||
                     c->cancelled_count != before->cancelled_count || c->held.count != before->held.count ||
                     c->returned.count != before->returned.count ||
                     c->paid_elsewhere.count != before->paid_elsewhere.count ||
                     c->returned_apart.count != before->returned_apart.count;
    bool is_open = false;
    enum sg_err err = SG_OK;
    if (state_level(c) < LEVEL_LEDGER || quarter == 0) {
        return SG_OK;
    }
    /* These are done only by a clock that the others confirm (I-20). */
    if ((kind == COMMAND_CLOSE || kind == COMMAND_SEAL) && c->ledger_quarter > quarter + 1) {
        err = take_back(a, quarter);
    }
    if (err != SG_OK || !has_moved || quarter <= c->ledger_quarter) {
        return err;
    }
    err = is_sealing(a, &is_open);
    if (err != SG_OK || is_open) {
        return err;
    }
    struct ledger_row row = ledger_now(FAULT_BUG("ledger-after") ? c : before);
    row.quarter = quarter;
    row.index = a->index;
    c->ledger_quarter = quarter;
    return ledger_put(a->rows, &row);
}

/* --- Questions ------------------------------------------------------------------------------ */

enum sg_err state_ledger_at(struct rows *r, int64_t time_ms, struct ledger_row *out)
{
    struct counters_row counters;
    uint64_t quarter = time_ms < QUARTER_MS ? 1 : (uint64_t)(time_ms / QUARTER_MS);
    enum sg_err err = ledger_near(r, quarter, false, out);
    if (err == SG_NOTFOUND) {
        err = store_get_counters(r, &counters);
        *out = ledger_now(&counters);
    }
    return err;
}

/* Without events, *index and *time_ms are 0. */
static enum sg_err last_event(struct rows *r, uint64_t *index, int64_t *time_ms)
{
    struct store_walk walk;
    struct span value;
    struct arena a = ARENA_INIT;
    struct event_row event = {.index = 0};
    uint64_t cursor = 0;
    store_walk_backwards(&walk, r, TABLE_EVENTS, 0);
    enum sg_err err = store_walk_next(&walk, &cursor, &value);
    if (err == SG_OK) {
        err = store_event_of(r, cursor, value, &a, &event);
    }
    store_walk_release(&walk);
    arena_release(&a);
    *index = event.index;
    *time_ms = event.time_ms;
    return err == SG_NOTFOUND ? SG_OK : err;
}

enum sg_err state_ledger_since(struct rows *r, int64_t *time_ms)
{
    struct ledger_row first;
    uint64_t index;
    enum sg_err err = state_ledger_at(r, 0, &first);
    *time_ms = 0;
    if (err != SG_OK || first.accepted.count == 0) {
        return err;
    }
    *time_ms = (int64_t)first.quarter * QUARTER_MS;
    if (first.index == 0) { /* No quarter has a row yet. Nothing has moved since the last event. */
        err = last_event(r, &index, time_ms);
        *time_ms += 1;
    }
    return err;
}

/* --- Counting anew ---------------------------------------------------------------------------- */

static void money_add(struct money *m, uint64_t count, struct cents debit, struct cents credit)
{
    /* Wrong rows may say anything; the sum is then as wrong, and differs. */
    m->count += count;
    m->debit.n = (int64_t)((uint64_t)m->debit.n + (uint64_t)debit.n);
    m->credit.n = (int64_t)((uint64_t)m->credit.n + (uint64_t)credit.n);
}

static void note_removed(struct ledger_count *c, const struct counters_row *now)
{
    c->revived_count = now->revived_count;
    c->removed_file = now->removed_file;
    c->removed_sealed =
        (struct money){now->removed_sealed_count, now->removed_sealed_debit, now->removed_sealed_credit};
    c->removed_cancelled = (struct money){now->removed_cancelled_count, now->removed_cancelled_debit,
                                          now->removed_cancelled_credit};
    c->removed_returned = now->removed_returned;
}

/* A file's row goes first, and its members some at a time. The payments of a rejected one leave it in the same way. */
static enum sg_err is_removing(struct rows *r, const struct counters_row *c, bool *out)
{
    struct store_walk walk;
    struct span value;
    uint64_t file = 0;
    store_walk(&walk, r, TABLE_MEMBERS, 0);
    enum sg_err err = store_walk_next(&walk, &file, &value);
    store_walk_release(&walk);
    *out = err == SG_OK && file <= c->removed_file;
    struct command next;
    err = err == SG_NOTFOUND || err == SG_OK ? state_requeue_next(r, &next) : err;
    *out = *out || err == SG_OK;
    return err == SG_NOTFOUND ? SG_OK : err;
}

enum sg_err state_ledger_count_begin(struct rows *r, struct ledger_count *c)
{
    struct counters_row counters = {.next_seq = 0};
    struct draft_row draft;
    struct arena a = ARENA_INIT;
    enum sg_err err = store_get_draft(r, &a, &draft);
    arena_release(&a);
    if (err != SG_NOTFOUND) {
        return err == SG_OK ? SG_BUSY : err;
    }
    err = store_get_counters(r, &counters);
    *c = (struct ledger_count){
        .next_seq = counters.next_seq, .next_file = counters.next_file, .claimed = ledger_now(&counters)};
    note_removed(c, &counters);
    c->file = c->removed_file;
    bool is_going = false;
    err = err == SG_OK ? is_removing(r, &counters, &is_going) : err;
    if (err != SG_OK || is_going) {
        return err == SG_OK ? SG_BUSY : err;
    }
    int64_t last_ms;
    err = last_event(r, &c->last_index, &last_ms);
    /* All of them were removed after their retention: nobody could tell a hold of before from a later one. */
    return err == SG_OK && c->last_index == 0 && counters.held.count > 0 ? SG_BUSY : err;
}

/* Was it held as the count began? Its row tells of the newest hold and of the newest release. */
static bool was_held(struct ledger_count *c, const struct transfer_row *row)
{
    bool is_later = row->held_index > c->last_index;
    c->is_held_unsure = c->is_held_unsure || (is_later && row->released_index > c->last_index);
    return row->held_index != 0 && !is_later &&
           (row->released_index > c->last_index || row->released_index < row->held_index);
}

/* The file that it was in as the count began; 0: none. Of each other one that it was in by then, because the bank had
 * rejected that, the files' rows tell once more. */
static enum sg_err file_then(struct rows *r, struct ledger_count *c, const struct transfer_row *row,
                             const struct transfer *t, struct arena *a, uint64_t *file)
{
    struct former_row *formers = NULL;
    size_t count = 0;
    bool is_found = false;
    enum sg_err err = row->requeued_index == 0 ? SG_OK : state_formers(r, row->seq, a, &formers, &count);
    for (size_t i = 0; i < count; i++) {
        bool is_it = !is_found && formers[i].index > c->last_index;
        if (is_it) {
            *file = formers[i].file;
            is_found = true;
        } else if (!is_found) {
            money_count(&c->rejected, t->side, t->amount);
        }
    }
    *file = is_found ? *file : row->file;
    *file = *file < c->next_file ? *file : 0;
    return err;
}

/* Where it was as the count began. */
static void count_transfer(struct ledger_count *c, const struct transfer_row *row, const struct transfer *t,
                           uint64_t file)
{
    struct cents none = {0};
    struct cents debit = t->side == SIDE_DEBIT ? t->amount : none;
    struct cents credit = t->side == SIDE_DEBIT ? none : t->amount;
    bool is_filed = file != 0;
    bool is_cancelled = row->cancelled_index != 0 && row->cancelled_index <= c->last_index;
    struct money *m = is_cancelled ? &c->found.cancelled : is_filed ? &c->found.sealed : &c->found.pending;
    money_add(&c->found.accepted, 1, debit, credit);
    money_add(m, 1, debit, credit);
    if (row->returned_index != 0 && row->returned_index <= c->last_index) {
        money_add(&c->found.returned, 1, debit, credit);
    }
    if (is_cancelled && is_filed) {
        money_add(&c->found.abandoned, 1, debit, credit);
    }
    if (!is_cancelled && !is_filed && was_held(c, row)) {
        money_add(&c->found.held, 1, debit, credit);
    }
}

static enum sg_err count_transfers(struct rows *r, struct ledger_count *c, unsigned rows_max)
{
    struct store_walk walk;
    struct arena a = ARENA_INIT;
    struct span value;
    uint64_t seq = 0;
    bool has_gaps = c->removed_sealed.count + c->removed_cancelled.count > 0;
    enum sg_err err = SG_OK;
    store_walk(&walk, r, TABLE_TRANSFERS, c->seq);
    for (unsigned i = 0; i < rows_max && c->seq + 1 < c->next_seq; i++) {
        struct transfer_row row;
        struct transfer t;
        struct state_key key = key_number(TABLE_TRANSFERS, c->seq + 1);
        err = store_walk_next(&walk, &seq, &value);
        if (has_gaps && (err == SG_NOTFOUND || (err == SG_OK && seq >= c->next_seq))) {
            c->seq = c->next_seq - 1; /* What was last as it began has been removed before. */
            err = SG_OK;
            break;
        }
        err = store_must(r, &key, err);
        if (err == SG_OK) {
            err = store_transfer_of(r, seq, value, &a, &row);
        }
        if (err == SG_OK) {
            err = store_decoded(r, &key, "transfer", transfer_decode(row.encoded, &a, &t));
        }
        uint64_t file = 0;
        err = err == SG_OK ? file_then(r, c, &row, &t, &a, &file) : err;
        if (err != SG_OK) {
            break;
        }
        count_transfer(c, &row, &t, file);
        c->seq = seq;
        arena_reset(&a);
    }
    store_walk_release(&walk);
    arena_release(&a);
    return err;
}

static enum sg_err count_files(struct rows *r, struct ledger_count *c, unsigned rows_max)
{
    struct arena a = ARENA_INIT;
    enum sg_err err = SG_OK;
    for (unsigned i = 0; err == SG_OK && i < rows_max && c->file + 1 < c->next_file; i++) {
        struct file_row f;
        err = store_get_file(r, ++c->file, &a, &f);
        if (err == SG_OK && f.totals_of == 0) { /* The others tell the totals of one of these. */
            money_add(&c->filed, f.seal.totals.entries, f.seal.totals.debit, f.seal.totals.credit);
        }
        arena_reset(&a);
    }
    arena_release(&a);
    return err;
}

enum sg_err state_ledger_count(struct rows *r, struct ledger_count *c, unsigned rows_max)
{
    struct counters_row now;
    enum sg_err err = store_get_counters(r, &now);
    if (err == SG_OK && (now.revived_count != c->revived_count || now.removed_file != c->removed_file ||
                         now.removed_cancelled_count != c->removed_cancelled.count)) {
        return SG_BUSY;
    }
    if (err == SG_OK) {
        err = c->seq + 1 < c->next_seq ? count_transfers(r, c, rows_max) : count_files(r, c, rows_max);
    }
    c->is_done = c->seq + 1 >= c->next_seq && c->file + 1 >= c->next_file;
    return err;
}

static bool is_same(const struct money *a, const struct money *b)
{
    return a->count == b->count && a->debit.n == b->debit.n && a->credit.n == b->credit.n;
}

bool state_ledger_adds_up(const struct ledger_count *c, char why[LEDGER_WHY_SIZE])
{
    struct money filed = c->found.sealed;
    struct ledger_row all = c->found;
    const struct money *sealed = &c->removed_sealed;
    const struct money *cancelled = &c->removed_cancelled;
    CHECK(c->is_done);
    money_add(&filed, c->found.abandoned.count, c->found.abandoned.debit, c->found.abandoned.credit);
    money_add(&filed, c->rejected.count, c->rejected.debit, c->rejected.credit);
    money_add(&all.sealed, sealed->count, sealed->debit, sealed->credit);
    money_add(&all.accepted, sealed->count, sealed->debit, sealed->credit);
    money_add(&all.cancelled, cancelled->count, cancelled->debit, cancelled->credit);
    money_add(&all.accepted, cancelled->count, cancelled->debit, cancelled->credit);
    money_add(&all.returned, c->removed_returned.count, c->removed_returned.debit,
              c->removed_returned.credit);
    const struct {
        const char *what, *by;
        const struct money *found, *claimed;
    } sums[] = {
        {"accepted", "the counters", &all.accepted, &c->claimed.accepted},
        {"pending", "the counters", &all.pending, &c->claimed.pending},
        {"in files", "the counters", &all.sealed, &c->claimed.sealed},
        {"canceled", "the counters", &all.cancelled, &c->claimed.cancelled},
        {"held", "the counters", c->is_held_unsure ? &c->claimed.held : &all.held, &c->claimed.held},
        {"returned", "the counters", &all.returned, &c->claimed.returned},
        {"in sealed, abandoned or rejected files", "the files", &filed, &c->filed},
    };
    for (size_t i = 0; i < sizeof(sums) / sizeof(sums[0]); i++) {
        const struct money *f = sums[i].found;
        const struct money *s = sums[i].claimed;
        if (!is_same(f, s)) {
            char text[4][DOLLARS_TEXT_SIZE];
            (void)snprintf(why, LEDGER_WHY_SIZE,
                           "payments %s: found %" PRIu64 " (debits %s, credits %s), but %s say %" PRIu64
                           " (debits %s, credits %s)",
                           sums[i].what, f->count, dollars_text(f->debit, text[0]),
                           dollars_text(f->credit, text[1]), sums[i].by, s->count,
                           dollars_text(s->debit, text[2]), dollars_text(s->credit, text[3]));
            return false;
        }
    }
    why[0] = '\0';
    return true;
}
