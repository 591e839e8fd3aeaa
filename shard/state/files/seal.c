#include "shard/state/files/seal.h"

#include <stdlib.h>

#include "proto/base/fault.h"
#include "shard/ach/build/order.h"
#include "shard/ach/rules/stream.h"
#include "shard/state/families.h"
#include "shard/state/holds/rollback.h"
#include "shard/state/files/member.h"
#include "shard/state/files/partner.h"
#include "shard/state/files/former.h"
#include "shard/state/inbound/rates.h"
#include "shard/state/rows/counters.h"
#include "shard/state/rows/life.h"
#include "shard/state/rows/modifier.h"
#include "shard/state/rows/reason_show.h"
#include "shard/state/transfers/reversal.h"
#include "shard/state/transfers/unit.h"
#include "shard/state/transfers/waiting.h"
#include "shard/state/rows/file_batches.h"
#include "shard/state/transfers/duplicate.h"

/* What a SEAL needs of the rows, and what was found of its members. */
struct seal_work {
    const struct command_seal *seal;
    uint64_t index; /* Its own, and its time and level: of the SEAL. */
    int64_t time_ms;
    uint32_t level;
    struct window_row window;
    struct settings settings;
    const uint64_t *members; /* Those from first on. */
    size_t first;
    uint64_t before;       /* The member before these, where that is known and matters; 0. */
    struct day *effective; /* Of each member; NULL: not kept. */
    struct file_totals sum;
    uint32_t same_day_late_count; /* Members that came too late to be same-day entries. */
    uint64_t modifiers;
    uint64_t settle_days;   /* As in file_row, of the members that are taken so far, */
    bool has_live_payments; /* and so is this. */
    const char *conflict;   /* Why the command is refused; NULL: it is not. */
};

static enum sg_err seal_make_draft(struct apply *a, const struct seal_work *s)
{
    struct draft_row draft = {.seal = *s->seal,
                              .index = s->index,
                              .time_ms = s->time_ms,
                              .level = s->level,
                              .members_count = (uint32_t)s->seal->members_count};
    enum sg_err err = store_put_members(a->rows, s->seal->file, 0, s->seal->members, s->seal->members_count);
    a->has_effect = true;
    return err == SG_OK ? store_put_draft(a->rows, &draft) : err;
}

/* s->conflict: there is a draft already, or this level knows none. */
static enum sg_err seal_judge_draft(struct apply *a, struct seal_work *s)
{
    struct draft_row draft;
    enum sg_err err = store_get_draft(a->rows, a->arena, &draft);
    if (err == SG_OK) {
        s->conflict = "another file is being sealed in steps";
    } else if (err == SG_NOTFOUND && s->seal->in_steps && s->level < LEVEL_SEAL_STEPS) {
        s->conflict = "this shard's format version is too old to seal a file in steps";
    }
    return err == SG_NOTFOUND ? SG_OK : err;
}

/* This pending transfer stays until the draft has become a file, or is given up. */
static enum sg_err seal_mark(struct apply *a, const struct seal_work *s, uint64_t seq, struct arena *scratch)
{
    uint8_t index[8];
    struct transfer_row row;
    struct state_key key = key_number(TABLE_PENDING, seq);
    bool is_indexed = false;
    enum sg_err err = store_has(a->rows, key, &is_indexed);
    if (err == SG_OK && !is_indexed) { /* It is in a block, and needs a row of its own to be in the index. */
        err = store_must(a->rows, &key, store_get_transfer(a->rows, seq, scratch, &row));
        err = err == SG_OK ? store_put_transfer(a->rows, &row, &a->scratch) : err;
    }
    be64_put(index, s->index);
    return err == SG_OK ? store_mark(a->rows, key, span_of(index, sizeof index)) : err;
}

enum sg_err seal_has_marked(struct apply *a, uint64_t seq, struct window_id *window, bool *marked)
{
    struct draft_row draft;
    struct span value = SPAN_NONE;
    struct state_key key = key_number(TABLE_PENDING, seq);
    enum sg_err err = store_get_draft(a->rows, a->arena, &draft);
    if (err == SG_OK) {
        *window = draft.seal.window;
        err = rows_get(a->rows, key_span(&key), &value);
    }
    *marked = err == SG_OK && value.n == 8 && be64_get(value.p) == draft.index;
    return err == SG_NOTFOUND ? SG_OK : err;
}

static bool is_file_name(struct span name)
{
    for (size_t i = 0; i < name.n; i++) {
        if (name.p[i] <= 0x20 || name.p[i] >= 0x7f || name.p[i] == '/' || name.p[i] == '\\') {
            return false;
        }
    }
    return name.n > 0 && name.p[0] != '.';
}

static const char *judge_numbers(const struct apply *a, const struct command_seal *s)
{
    if (s->file != a->counters.next_file) {
        return "its number is not the next file number";
    }
    bool is_named =
        s->in_steps ? s->totals.entries >= s->members_count : s->totals.entries == s->members_count;
    if (s->members_count == 0 || !is_named || s->totals.entries > FILE_LINES_MAX) {
        return "the file needs at least one entry, and exactly one for each payment";
    }
    if (s->size_bytes == 0 || s->totals.batches == 0 || s->totals.lines == 0 ||
        s->creation_minute >= 24 * 60) {
        return "its size, batch count, line count or creation time is invalid";
    }
    if (s->creation_day.n < day_of(EFFECTIVE_YEAR_MIN, 1, 1).n ||
        s->creation_day.n > day_of(EFFECTIVE_YEAR_MAX, 12, 31).n) {
        return "its creation date is not in the years 2000 to 2099";
    }
    if (s->batches.n > 0 && (a->command->level < LEVEL_STATUS || s->batches.n % SEAL_BATCH_SIZE != 0)) {
        return "its list of batches is malformed";
    }
    if (!is_file_name(s->name)) {
        return "its name is empty, starts with a dot or has invalid characters";
    }
    return NULL;
}

/* A durable counter that wraps only where a file would not fit. */
static const char *judge_trace(const struct apply *a, const struct command_seal *s, uint32_t floor)
{
    if (s->trace_last != 0) { /* Its members say them: judge_member(). */
        return a->command->level >= LEVEL_KEPT_TRACES
                   ? NULL
                   : "this shard's format version is too old to keep submitted trace numbers";
    }
    uint32_t next = a->counters.next_trace > floor ? a->counters.next_trace : floor;
    uint64_t room = (uint64_t)TRACE_SEQUENCE_MAX - next + 1;
    uint64_t wanted = (uint64_t)s->totals.entries + s->offsets_count;
    uint32_t start = wanted <= room ? next : floor;
    if (s->trace_start != start) {
        return "its trace numbers do not continue from those of the previous file";
    }
    return NULL;
}

/* No file is dated before its window's close or before the shard's last file,
 * whatever the clock of a new leader says. */
static enum sg_err judge_time(const struct apply *a, struct seal_work *s)
{
    int64_t not_before_ms = 0;
    enum sg_err err = state_sealing_not_before(a->rows, &s->window, &not_before_ms);
    if (err == SG_OK && a->command->level >= LEVEL_WRITTEN &&
        (a->command->time_ms < not_before_ms || s->seal->creation_day.n < s->window.processing_day.n)) {
        s->conflict = "it is dated before its window closed or before the previous file";
    }
    return err;
}

static const char *judge_window(const struct command_seal *s, const struct window_row *w)
{
    if (w->state != WINDOW_CLOSED) {
        return "its window is not waiting for files to be built";
    }
    if (s->settings_version != w->settings_version) {
        return "it was not built with its window's settings";
    }
    return NULL;
}

static int u64_cmp(const void *a, const void *b)
{
    uint64_t x = *(const uint64_t *)a;
    uint64_t y = *(const uint64_t *)b;
    return x < y ? -1 : x > y ? 1 : 0;
}

static bool has_duplicates(const struct apply *a, const struct command_seal *s)
{
    uint64_t *sorted = arena_array(a->arena, s->members_count, sizeof(*sorted));
    for (size_t i = 0; i < s->members_count; i++) {
        sorted[i] = s->members[i];
    }
    qsort(sorted, s->members_count, sizeof(*sorted), u64_cmp);
    for (size_t i = 1; i < s->members_count; i++) {
        if (sorted[i] == sorted[i - 1]) {
            return true;
        }
    }
    return false;
}

static enum sg_err judge_keys(struct apply *a, struct seal_work *s)
{
    bool found = false;
    enum sg_err err = store_has(a->rows, key_text(TABLE_FILE_NAMES, s->seal->name), &found);
    if (err == SG_OK) {
        err = store_get_modifiers(a->rows, s->seal->creation_day, &s->modifiers);
    }
    if (err != SG_OK) {
        return err;
    }
    uint64_t bit = modifier_bit(s->seal->modifier);
    if (found) {
        s->conflict = "a file with this name already exists";
    } else if (bit == 0 || (s->modifiers & bit) != 0) {
        s->conflict = "its file ID modifier is not A-Z or 0-9, or was already used on this creation date";
    } else if (!s->seal->in_steps && has_duplicates(a, s->seal)) { /* Else judge_member() sees to it. */
        s->conflict = "a payment is in it twice";
    }
    return SG_OK;
}

static void add_member(struct file_totals *sum, const struct transfer *t)
{
    struct cents *side = t->side == SIDE_DEBIT ? &sum->debit : &sum->credit;
    enum sg_err err = cents_add(*side, t->amount, side);
    CHECK(err == SG_OK); /* At most FILE_LINES_MAX amounts of ten digits. */
    sum->entries++;
    sum->addenda += (uint32_t)t->addenda_count;
    sum->hash = (sum->hash + t->rdfi.n / 10) % ENTRY_HASH_MODULUS;
}

/* Would it have gone the same day, had the file been sealed before the deadline? */
static bool is_same_day_late(const struct seal_work *s, const struct member *m)
{
    const struct processing in_time = {.day = s->seal->creation_day};
    struct effective e;
    return s->seal->same_day_over && effective_entry_date(&s->settings, &m->transfer, in_time, &e) &&
           e.same_day;
}

/* What these members must have in common with those before them, or with the first one. */
static enum sg_err take_lot(struct apply *a, struct seal_work *s, size_t from)
{
    uint64_t seq = s->before != 0 ? s->before : s->members[from - s->first];
    struct transfer_row row;
    struct transfer t;
    const struct stream_settings *stream = stream_find(&s->settings.shard, s->settings.stream);
    s->settings.traces = s->seal->trace_last != 0 ? FILE_TRACES_KEPT : FILE_TRACES_NEXT;
    if (s->seal->trace_last == 0 && (stream == NULL || !stream->apart)) {
        return SG_OK;
    }
    enum sg_err err = store_get_transfer(a->rows, seq, a->arena, &row);
    err = err == SG_OK ? store_content(a->rows, &row, a->arena, &t) : err;
    s->settings.lot = err == SG_OK ? stream_lot(&s->settings, &t) : SPAN_NONE;
    return err == SG_NOTFOUND ? SG_OK : err; /* judge_member() says what is wrong with it. */
}

/* I-6: a transfer that is pending, of this window, and in no other file. */
static enum sg_err find_member(struct apply *a, struct seal_work *s, uint64_t seq, struct arena *scratch,
                               struct member *out)
{
    struct transfer_row row;
    bool is_member = false;
    enum sg_err err = store_get_transfer(a->rows, seq, scratch, &row);
    if (err == SG_NOTFOUND) {
        s->conflict = "a member was never accepted";
        return SG_OK;
    }
    if (err != SG_OK) {
        return err;
    }
    if (row.state != TRANSFER_PENDING) {
        s->conflict = "a member is not pending";
        return SG_OK;
    }
    struct processing p = member_processing(&s->window, s->seal, s->level);
    err = member_judge(a->rows, &s->window, &s->settings, &p, &row, scratch, out, &is_member);
    if (err == SG_OK && !is_member) {
        s->conflict = "a member does not belong to the window";
    }
    return err;
}

/* The file's order is strict. So where each member stands behind the one before it none is there twice, and
 * nobody has to look at all of them at once. */
static bool is_behind(const struct seal_work *s, const struct member *m, const struct member *last)
{
    const struct ach_entry entries[] = {
        {.transfer = &last->transfer,
         .seq = last->seq,
         .effective = last->effective,
         .same_day = last->same_day},
        {.transfer = &m->transfer, .seq = m->seq, .effective = m->effective, .same_day = m->same_day}};
    return ach_is_behind(&s->settings, &entries[1], &entries[0]);
}

/* last: the member before this one; of seq 0: there is none, or it does not matter. */
static enum sg_err judge_member(struct apply *a, struct seal_work *s, size_t i, struct arena *scratch,
                                const struct member *last, struct member *m)
{
    enum sg_err err = find_member(a, s, s->members[i - s->first], scratch, m);
    if (err == SG_OK && s->conflict == NULL && last->seq != 0 && !is_behind(s, m, last)) {
        s->conflict = "its members are not in the file's order, or a transfer is in it twice";
    }
    if (err == SG_OK && s->conflict == NULL && s->seal->trace_last != 0 &&
        ((i == 0 && m->transfer.trace_sequence != s->seal->trace_start) ||
         (i + 1 == s->seal->totals.entries && m->transfer.trace_sequence != s->seal->trace_last))) {
        s->conflict = "its trace numbers are not those that its members keep";
    }
    if (err != SG_OK || s->conflict != NULL) {
        return err;
    }
    if (s->effective != NULL) {
        s->effective[i] = m->effective;
    }
    s->same_day_late_count += is_same_day_late(s, m) ? 1 : 0;
    add_member(&s->sum, &m->transfer);
    /* What a half-made file has stays there, whatever becomes of the payment that it is about (cancel.c). */
    return s->seal->in_steps && m->is_conditional ? seal_mark(a, s, m->seq, scratch) : SG_OK;
}

/* The members from one place up to another: may they be in the file? Adds them to the sums. */
static enum sg_err seal_judge_members(struct apply *a, struct seal_work *s, size_t from, size_t upto)
{
    struct arena scratch[2] = {ARENA_INIT, ARENA_INIT}; /* Of a member, and of the one before it. */
    struct member members[2] = {{.seq = 0}, {.seq = 0}};
    enum sg_err err = take_lot(a, s, from);
    if (err == SG_OK && s->before != 0) {
        err = find_member(a, s, s->before, &scratch[1], &members[1]);
    }
    for (size_t i = from; err == SG_OK && s->conflict == NULL && i < upto; i++) {
        size_t at = (i - from) % 2;
        arena_reset(&scratch[at]);
        members[1 - at].seq = s->seal->in_steps || s->seal->trace_last != 0 ? members[1 - at].seq : 0;
        err = judge_member(a, s, i, &scratch[at], &members[1 - at], &members[at]);
    }
    arena_release(&scratch[0]);
    arena_release(&scratch[1]);
    return err;
}

/* I-9: cents in, cents out. */
static const char *seal_judge_totals(const struct seal_work *s)
{
    const struct file_totals *t = &s->seal->totals;
    bool equal = t->entries == s->sum.entries && t->addenda == s->sum.addenda &&
                 t->debit.n == s->sum.debit.n && t->credit.n == s->sum.credit.n && t->hash == s->sum.hash;
    return equal ? NULL : "its totals are not the sums over its members";
}

/* An offset balances a batch that moves money, unless its company has balanced it. */
static const char *judge_offsets(const struct seal_work *s)
{
    const struct command_seal *f = s->seal;
    bool is_balanced =
        s->settings.shard.balanced && f->totals.debit.n + f->totals.credit.n > 2 * f->covered.n;
    if (f->covered.n > (s->level < LEVEL_AS_SUBMITTED ? 0 : f->totals.debit.n) ||
        f->covered.n > f->totals.credit.n) {
        return "its balanced batches come to more than its totals";
    }
    bool fits = is_balanced ? f->offsets_count >= 1 && f->offsets_count <= f->totals.batches
                            : f->offsets_count == 0 && f->offsets_hash == 0;
    return fits ? NULL : "it lacks the offset entries that its settings require";
}

static enum sg_err judge(struct apply *a, struct seal_work *s)
{
    s->conflict = judge_window(s->seal, &s->window);
    if (s->conflict == NULL) {
        s->conflict = judge_numbers(a, s->seal);
    }
    if (s->conflict != NULL) {
        return SG_OK;
    }
    enum sg_err err = judge_keys(a, s);
    if (err == SG_OK && s->conflict == NULL) {
        err = judge_time(a, s);
    }
    if (err == SG_OK && s->conflict == NULL) {
        err = store_get_window_settings(a->rows, &s->window, s->level, a->arena, &s->settings);
    }
    if (err == SG_OK && s->conflict == NULL && !stream_take(&s->settings, s->seal->stream)) {
        s->conflict = "its stream is not in its window's settings";
    }
    if (err == SG_OK && s->conflict == NULL) {
        s->conflict = judge_trace(a, s->seal, member_trace_floor(&s->settings.shard));
        s->conflict = s->conflict != NULL ? s->conflict : judge_offsets(s);
    }
    if (err == SG_OK && s->conflict == NULL) {
        err = partner_judge(a, &s->settings, s->seal, &s->conflict);
    }
    if (err == SG_OK && s->conflict == NULL && !s->seal->in_steps) {
        s->effective = arena_array(a->arena, s->seal->members_count, sizeof(*s->effective));
        s->members = s->seal->members;
        err = seal_judge_members(a, s, 0, s->seal->members_count);
    }
    if (err == SG_OK && s->conflict == NULL && !s->seal->in_steps) {
        s->conflict = seal_judge_totals(s);
    }
    return err;
}

/* As it was judged; settings, window and dates are the same. */
static struct day effective_of(const struct seal_work *s, size_t i, const struct transfer *t)
{
    struct effective e;
    if (s->effective != NULL) {
        return s->effective[i];
    }
    CHECK(effective_entry_date(&s->settings, t, member_processing(&s->window, s->seal, s->level), &e));
    return e.day;
}

static enum sg_err date_as_judged(struct apply *a, const struct seal_work *s, const struct transfer_row *row,
                                  struct arena *scratch, struct transfer *t)
{
    struct transfer_row original;
    uint64_t index = 0;
    enum sg_err err = unit_follow(a->rows, &s->settings, row, t, &index);

    if (err != SG_OK || t->after_prenote.n + t->reverses.n == 0) {
        return err;
    }
    err = reversal_original(a->rows, t, scratch, &original);
    err = err == SG_OK ? requeue_row_at(a->rows, s->index, scratch, &original) : err;
    if (err == SG_OK) {
        reversal_date(&s->settings, &original, t);
        (void)reversal_is_due(&s->settings, &original, t);
    }
    return err;
}

static enum sg_err seal_member(struct apply *a, struct seal_work *s, size_t i, struct arena *scratch,
                               struct rates_count *rates)
{
    struct transfer_row row;
    struct transfer t;
    uint64_t seq = s->members[i - s->first];
    struct state_key key = key_number(TABLE_TRANSFERS, seq);
    enum sg_err err = store_must(a->rows, &key, store_get_transfer(a->rows, seq, scratch, &row));
    if (err != SG_OK) {
        return err;
    }
    err = store_member_content(a->rows, &row, scratch, &t);
    if (err != SG_OK) {
        return err;
    }
    struct transfer dated = t;
    err = date_as_judged(a, s, &row, scratch, &dated);
    if (err != SG_OK) {
        return err;
    }
    waiting_take(a, row.stream, t.side, t.amount);
    row.stream = s->seal->stream; /* Its own may be gone. */
    row.file = s->seal->file;
    row.trace =
        FAULT_BUG("kept-trace-by-place") ? s->seal->trace_start + (uint32_t)i : member_trace(s->seal, i, &t);
    row.effective = effective_of(s, i, &dated);
    if (s->level >= LEVEL_STATUS) {
        int32_t days = row.effective.n - s->seal->creation_day.n;
        s->settle_days |= UINT64_C(1) << (days < 0 ? 0 : days > 63 ? 63 : days);
        s->has_live_payments = s->has_live_payments || seq < a->counters.live_until_seq;
    }
    transfer_move(&row, TRANSFER_SEALED);
    counters_move(&a->counters, TRANSFER_PENDING, TRANSFER_SEALED, t.side, t.amount);
    rates_sent(a, rates, &t);
    err = store_move_transfer(a->rows, &row, TRANSFER_PENDING, &a->scratch);
    return err == SG_OK ? requeue_link(a, &row, row.file) : err;
}

/* They are in it from now on. */
static enum sg_err seal_take_members(struct apply *a, struct seal_work *s, size_t from, size_t upto)
{
    struct arena scratch = ARENA_INIT;
    struct rates_count rates = {.first = NULL};
    enum sg_err err = SG_OK;
    for (size_t i = from; err == SG_OK && i < upto; i++) {
        err = seal_member(a, s, i, &scratch, &rates);
        arena_reset(&scratch);
    }
    arena_release(&scratch);
    return err == SG_OK && s->level >= LEVEL_RATES ? rates_sent_end(a, &rates, s->seal) : err;
}

static enum sg_err store_file(struct apply *a, const struct seal_work *s)
{
    const struct stream_settings *stream = stream_find(&s->settings.shard, s->settings.stream);
    bool stays = stream != NULL && stream->stays;
    bool is_held = s->window.hold && !stays;
    struct file_row file = {
        .seal = *s->seal,
        .seal_index = s->index,
        .sealed_ms = s->time_ms,
        .level = s->level > LEVEL_MIN ? s->level : 0,
        .state = is_held ? FILE_HOLD : FILE_SEALED,
        .stays = stays,
        .has_live_payments = stays && s->has_live_payments,
        .settle_days = s->settle_days,
        .reason = !is_held                                   ? SPAN_NONE
                  : s->window.late || s->level < LEVEL_HOLDS ? span_str(FILE_HELD_WITH_WINDOW)
                                                             : span_str(FILE_HELD_BY_PERSON),
        .confirm_with = s->settings.endpoint.confirm_with,
        .confirm_within_ms = s->settings.endpoint.confirm_within_ms,
    };
    uint8_t number[8];
    be64_put(number, file.seal.file);
    file.seal.members = NULL;
    file.seal.members_count = 0;
    file.seal.in_steps = false;
    file_batches_keep(&file, a->arena);
    enum sg_err err = partner_make(a, &s->settings, &file);
    err = err == SG_OK ? duplicates_add_built(a, s->seal) : err;
    if (err == SG_OK) {
        err = store_put_file(a->rows, &file);
    }
    if (err == SG_OK) {
        err =
            store_mark(a->rows, key_text(TABLE_FILE_NAMES, file.seal.name), span_of(number, sizeof(number)));
    }
    if (err == SG_OK && !stays) {
        err = store_mark(a->rows, key_number(TABLE_FILE_WORK, file.seal.file), SPAN_NONE);
    }
    if (err == SG_OK) {
        err = store_put_modifiers(a->rows, file.seal.creation_day,
                                  s->modifiers | modifier_bit(file.seal.modifier));
    }
    return err;
}

static enum sg_err count_in_window(struct apply *a, struct seal_work *s)
{
    struct window_row *w = &s->window;
    if (w->files_count == 0) {
        w->first_file = s->seal->file;
    }
    w->files_count++;
    w->entries += s->sum.entries;
    enum sg_err err = cents_add(w->debit, s->sum.debit, &w->debit);
    CHECK(err == SG_OK); /* Less than what the counters hold. */
    err = cents_add(w->credit, s->sum.credit, &w->credit);
    CHECK(err == SG_OK);
    return store_put_window(a->rows, w);
}

static void advance_counters(struct apply *a, const struct command_seal *s)
{
    uint32_t next = s->trace_start + s->totals.entries + s->offsets_count;
    if (s->trace_last == 0) {
        a->counters.next_trace = next > TRACE_SEQUENCE_MAX ? 1 : next;
    }
    a->counters.next_file++;
}

/* All of them are. */
static enum sg_err seal_make_file(struct apply *a, struct seal_work *s)
{
    a->result.file = s->seal->file;
    enum sg_err err = store_file(a, s);
    if (err == SG_OK) {
        err = count_in_window(a, s);
    }
    if (err != SG_OK) {
        return err;
    }
    advance_counters(a, s->seal);
    err =
        apply_event(a, EVENT_FILE_SEALED, s->seal->name,
                    EVENT_FIELDS(event_number("file", s->seal->file),
                                 event_text("window", apply_window_text(a, &s->window.id)),
                                 event_span("by", s->seal->built_by), event_number("entries", s->sum.entries),
                                 event_cents("debit", s->sum.debit), event_cents("credit", s->sum.credit)));
    if (err != SG_OK || s->same_day_late_count == 0) {
        return err;
    }
    char day[DAY_TEXT_SIZE];
    return apply_event(a, EVENT_FILE_SAME_DAY_LATE, s->seal->name,
                       EVENT_FIELDS(event_number("entries", s->same_day_late_count),
                                    event_text("day", day_text(s->seal->creation_day, day))));
}

static enum sg_err seal_at_once(struct apply *a, struct seal_work *s)
{
    enum sg_err err = store_put_members(a->rows, s->seal->file, 0, s->seal->members, s->seal->members_count);
    if (err == SG_OK) {
        err = seal_take_members(a, s, 0, s->seal->members_count);
    }
    return err == SG_OK ? seal_make_file(a, s) : err;
}

enum sg_err apply_seal(struct apply *a)
{
    struct seal_work s = {.seal = &a->command->seal,
                          .index = a->index,
                          .time_ms = a->command->time_ms,
                          .level = a->command->level};
    enum sg_err err = store_get_window(a->rows, &s.seal->window, &s.window);
    if (err == SG_NOTFOUND) {
        return apply_refuse(a, SG_CONFLICT, "cannot seal the file: window %s was not closed",
                            apply_window_text(a, &s.seal->window));
    }
    bool is_rolled_back = false;
    err = err == SG_OK ? rollback_is_pending(a->rows, &is_rolled_back) : err;
    if (err == SG_OK && is_rolled_back) {
        return apply_refuse(a, SG_CONFLICT, "cannot seal the file: the shard's data was rolled back");
    }
    if (err == SG_OK) {
        err = seal_judge_draft(a, &s);
    }
    if (err == SG_OK && s.conflict == NULL) {
        err = judge(a, &s);
    }
    if (err != SG_OK) {
        return err;
    }
    if (s.conflict != NULL) {
        return apply_refuse(a, SG_CONFLICT, "cannot seal the file: %s",
                            reason_shown(span_str(s.conflict), a->arena));
    }
    return s.seal->in_steps ? seal_make_draft(a, &s) : seal_at_once(a, &s);
}

/* --- Steps ------------------------------------------------------------------------------------ */

/* What the SEAL's own judgement found, and the members that this step may begin with. */
static enum sg_err load_draft(struct apply *a, const struct draft_row *d, uint32_t from, struct seal_work *s,
                              struct members_row *members)
{
    struct state_key key = key_table(TABLE_DRAFT);
    struct members_row before;
    *s = (struct seal_work){.seal = &d->seal, .index = d->index, .time_ms = d->time_ms, .level = d->level};
    s->sum = d->sum;
    s->settle_days = d->settle_days;
    s->has_live_payments = d->has_live_payments;
    s->same_day_late_count = d->same_day_late_count;
    enum sg_err err =
        store_must(a->rows, &key, store_get_members_at(a->rows, d->seal.file, from, a->arena, members));
    if (err == SG_OK && (from < members->first || from - members->first >= members->count)) {
        err = store_corrupt(
            a->rows, &key,
            "the stored data is inconsistent: the number of payments does not match the file's record");
    }
    if (err == SG_OK && from > 0 && from == d->judged_count) {
        err = store_must(a->rows, &key,
                         store_get_members_at(a->rows, d->seal.file, from - 1, a->arena, &before));
        s->before = err == SG_OK && before.count > 0 ? before.seqs[from - 1 - before.first] : 0;
    }
    s->members = members->seqs;
    s->first = members->first;
    if (err == SG_OK) {
        err = store_must(a->rows, &key, store_get_window(a->rows, &d->seal.window, &s->window));
    }
    if (err == SG_OK) {
        err = state_settings_of_file(a->rows, &d->seal, s->level, a->arena, &s->settings);
    }
    return err == SG_OK ? store_get_modifiers(a->rows, d->seal.creation_day, &s->modifiers) : err;
}

/* The rows of its members go, from the last one on and so many at a time; then itself. */
static enum sg_err clear_draft(struct apply *a, struct draft_row *d)
{
    struct members_row last = {.first = 1};
    enum sg_err err = SG_OK;
    for (unsigned i = 0; err == SG_OK && last.first != 0 && i < DRAFT_ROWS_DROPPED; i++) {
        err = store_get_members_at(a->rows, d->seal.file, UINT64_MAX, a->arena, &last);
        err = err == SG_OK ? store_unmark(a->rows, key_members(d->seal.file, last.first)) : err;
    }
    a->has_effect = true;
    d->dropped = true;
    if (err != SG_OK) {
        return err;
    }
    return last.first != 0 ? store_put_draft(a->rows, d) : store_unmark(a->rows, key_table(TABLE_DRAFT));
}

/* There will be no such file. reason: what was found wrong, for its leader to judge; it
 * does not hear that another one's draft was given up, which is as it should be. */
static enum sg_err drop_draft(struct apply *a, struct draft_row *d, const char *why, bool is_wrong)
{
    struct span reason = apply_text(a, span_str(why), REASON_SIZE_MAX);
    enum sg_err err = clear_draft(a, d);
    if (err != SG_OK) {
        return err;
    }
    a->result.reason = is_wrong ? span_str(reason_shown(reason, a->arena)) : SPAN_NONE;
    return apply_event(a, EVENT_FILE_REFUSED, d->seal.name, EVENT_FIELDS(event_span("reason", reason)));
}

/* More members, by the leader that made the SEAL. */
static enum sg_err step_name(struct apply *a, struct draft_row *d)
{
    const struct command *c = a->command;
    if (c->seal_step.members_count > d->seal.totals.entries - d->members_count) {
        return drop_draft(a, d, "it has more members than entries", true);
    }
    enum sg_err err = store_put_members(a->rows, d->seal.file, d->members_count, c->seal_step.members,
                                        c->seal_step.members_count);
    d->members_count += (uint32_t)c->seal_step.members_count;
    a->has_effect = true;
    return err == SG_OK ? store_put_draft(a->rows, d) : err;
}

static enum sg_err step_judge(struct apply *a, struct draft_row *d, struct seal_work *s, uint32_t upto)
{
    enum sg_err err = seal_judge_members(a, s, d->judged_count, upto);
    if (err == SG_OK && s->conflict == NULL && upto == d->members_count) {
        s->conflict = seal_judge_totals(s);
    }
    if (err != SG_OK || s->conflict != NULL) {
        return err == SG_OK ? drop_draft(a, d, s->conflict, true) : err;
    }
    d->judged_count = upto;
    d->sum = s->sum;
    d->same_day_late_count = s->same_day_late_count;
    a->has_effect = true;
    return store_put_draft(a->rows, d);
}

static enum sg_err step_take(struct apply *a, struct draft_row *d, struct seal_work *s, uint32_t upto)
{
    enum sg_err err = seal_take_members(a, s, d->marked_count, upto);
    if (err != SG_OK) {
        return err;
    }
    d->marked_count = upto;
    d->settle_days = s->settle_days;
    d->has_live_payments = s->has_live_payments;
    a->has_effect = true;
    if (upto < d->members_count && !FAULT_BUG("file-before-its-members")) {
        return store_put_draft(a->rows, d);
    }
    err = store_unmark(a->rows, key_table(TABLE_DRAFT));
    return err == SG_OK ? seal_make_file(a, s) : err;
}

/* Up to where a step goes: no further than the row that its first member stands in. */
static uint32_t end_of(const struct apply *a, const struct members_row *members, uint32_t from)
{
    uint32_t count = a->command->seal_step.count;
    uint32_t left = (uint32_t)(members->first + members->count) - from;
    count = count < SEAL_STEP_MEMBERS ? count : SEAL_STEP_MEMBERS;
    return from + (left < count ? left : count);
}

enum sg_err apply_seal_step(struct apply *a)
{
    struct draft_row d;
    struct seal_work s;
    struct members_row members;
    const struct command *c = a->command;
    enum sg_err err = store_get_draft(a->rows, a->arena, &d);
    bool is_there = err == SG_OK && d.seal.file == c->seal_step.file;
    bool is_named = is_there && d.members_count == d.seal.totals.entries;
    bool names = c->seal_step.members_count > 0;
    uint32_t from = !is_there ? 0 : names ? d.members_count : d.judged_count + d.marked_count;
    if (err == SG_NOTFOUND ||
        (err == SG_OK && (!is_there || from != c->seal_step.from || (names && (is_named || d.dropped))))) {
        return apply_refuse(a, SG_CONFLICT,
                            "one step of building a large file arrived out of order, and was ignored. No "
                            "file or payment was changed");
    }
    if (err != SG_OK || d.dropped) {
        return err == SG_OK ? clear_draft(a, &d) : err;
    }
    if (names) {
        return step_name(a, &d);
    }
    if (!is_named) {
        return drop_draft(a, &d, "its leader was lost before it had named all members", false);
    }
    bool is_judged = d.judged_count == d.members_count;
    from = is_judged ? d.marked_count : d.judged_count;
    err = load_draft(a, &d, from, &s, &members);
    if (err != SG_OK) {
        return err;
    }
    uint32_t upto = end_of(a, &members, from);
    return is_judged ? step_take(a, &d, &s, upto) : step_judge(a, &d, &s, upto);
}
