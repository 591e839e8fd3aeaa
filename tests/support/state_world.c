#include "tests/support/state_world.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <stdlib.h>
#include <string.h>

#include "tests/support/ach_sample.h"

struct known_id *state_known_id(struct state_world *w, struct span id)
{
    const char *text = arena_cstr(&w->arena, id);
    assert_memory_equal(text, "id-", 3);
    size_t n = strtoul(text + 3, NULL, 10);
    assert_in_range(n, 0, IDS + REVERSALS - 1);
    return &w->ids[n];
}

bool state_is_final(enum file_state s)
{
    return s == FILE_UPLOADED || s == FILE_ABANDONED;
}

struct sum {
    uint64_t count;
    int64_t debit, credit;
};

static void sum_add(struct sum *s, enum side side, int64_t amount)
{
    s->count++;
    *(side == SIDE_DEBIT ? &s->debit : &s->credit) += amount;
}

/* A row that was removed still counts. */
static void sum_removed(struct sum *s, uint64_t count, struct cents debit, struct cents credit)
{
    s->count += count;
    s->debit += debit.n;
    s->credit += credit.n;
}

static void check_sum(const struct sum *s, uint64_t count, struct cents debit, struct cents credit)
{
    assert_int_equal(s->count, count);
    assert_int_equal(s->debit, debit.n);
    assert_int_equal(s->credit, credit.n);
}

struct census {
    struct sum all, by_state[TRANSFER_STATES];
    struct sum by_file[FILES_MAX + 1];
    struct sum returned, returned_by_file[FILES_MAX + 1];
};

/* What left a rejected file counts there, too; the bank has said nothing of it. */
static void check_formers(struct state_world *w, struct rows *rows, const struct transfer_row *row,
                          const struct transfer *t, struct census *census)
{
    struct former_row *formers;
    size_t count;
    assert_int_equal(state_formers(rows, row->seq, &w->arena, &formers, &count), SG_OK);
    assert_true(row->requeued_index != 0 || count == 0);
    for (size_t i = 0; i < count; i++) {
        sum_add(&census->by_file[formers[i].file], t->side, t->amount.n);
        assert_true(row->file == 0 || formers[i].file < row->file);
        assert_true(formers[i].index <= row->requeued_index);
    }
}

static void check_transfer(struct state_world *w, struct rows *rows, const struct transfer_row *row,
                           struct census *census)
{
    struct transfer t;
    assert_int_equal(transfer_decode(row->encoded, &w->arena, &t), SG_OK);
    const struct known_id *known = state_known_id(w, t.id);
    assert_int_equal(known->index, row->index);
    assert_int_equal(known->amount, t.amount.n);
    assert_int_equal(known->side, t.side);
    sum_add(&census->all, t.side, t.amount.n);
    sum_add(&census->by_state[row->state], t.side, t.amount.n);
    sum_add(&census->by_file[row->file], t.side, t.amount.n);
    check_formers(w, rows, row, &t, census);
    if (row->returned != 0) {
        assert_int_equal(row->state, TRANSFER_SEALED);
        sum_add(&census->returned, t.side, t.amount.n);
        sum_add(&census->returned_by_file[row->file], t.side, t.amount.n);
    }
    assert_true((row->file != 0) == (row->trace != 0));
    assert_true(!transfer_waits(row->state) || row->file == 0);
    assert_true(!transfer_is_kept(row->state) || row->held_index > row->released_index);
    assert_true(row->held_until_ms == 0 || row->state == TRANSFER_HELD);
    assert_true(row->state != TRANSFER_SEALED || row->file != 0);
    assert_true((row->state == TRANSFER_CANCELLED) == (row->cancelled_index != 0));
}

/* An original knows the one that takes it back, so there is no other one, and those that try it again. */
static void check_reversal(struct state_world *w, struct rows *rows, const struct transfer_row *row)
{
    struct transfer t;
    struct transfer_row original;
    assert_int_equal(transfer_decode(row->encoded, &w->arena, &t), SG_OK);
    if (transfer_original(&t).n > 0 && row->state != TRANSFER_CANCELLED) {
        struct removed_transfer removed;
        enum sg_err err = state_transfer_by_id(rows, transfer_original(&t), &w->arena, &original);
        if (err == SG_NOTFOUND) { /* It stood for its retention. */
            assert_int_equal(state_transfer_removed(rows, transfer_original(&t), &removed), SG_OK);
            return;
        }
        assert_int_equal(err, SG_OK);
        assert_true(t.corrects.n > 0 ? original.corrected_by >= row->seq
                    : t.retries.n == 0
                        ? original.reversed_by == row->seq
                        : original.retried_by[0] == row->seq || original.retried_by[1] == row->seq);
        assert_true(!transfer_waits(original.state) || original.requeued_index != 0);
    }
}

/* What was held is in files of windows that closed behind its release. */
static void check_hold(struct state_world *w, struct rows *rows, const struct transfer_row *row)
{
    struct file_row file;
    struct window_row window;
    if (row->released_index != 0 && row->file > w->removed_file) {
        assert_int_equal(state_file(rows, row->file, &w->arena, &file), SG_OK);
        assert_int_equal(state_window(rows, &file.seal.window, &window), SG_OK);
        assert_true(window.index > row->released_index);
    }
}

static void check_file(struct state_world *w, struct rows *rows, const struct file_row *f, uint8_t *in_file,
                       const struct census *census)
{
    struct known_file *known = &w->files[f->seal.file - 1];
    uint64_t *members = NULL;
    size_t count = 0;
    struct attempt_row *attempts = NULL;
    size_t attempts_count = 0;
    size_t live = 0;
    assert_int_equal(state_file_members(rows, f->seal.file, &w->arena, &members, &count), SG_OK);
    struct digest digest = digest_of(span_of(members, count * sizeof(uint64_t)));
    assert_memory_equal(&known->sha256, &f->seal.sha256, SHA256_SIZE);
    assert_memory_equal(&known->members, &digest, DIGEST_SIZE);
    for (size_t i = 0; i < count; i++) {
        struct transfer_row row;
        assert_int_equal(state_transfer_by_seq(rows, members[i], &w->arena, &row), SG_OK);
        in_file[members[i]] = (uint8_t)(in_file[members[i]] + (row.file == f->seal.file));
        assert_in_range(in_file[members[i]], 0, 1);
        assert_int_equal(state_member(rows, f->seal.file, members[i], &w->arena, &row), SG_OK);
        assert_int_equal(row.trace, f->seal.trace_start + i);
    }
    check_sum(&census->by_file[f->seal.file], count, f->seal.totals.debit, f->seal.totals.credit);
    check_sum(&census->returned_by_file[f->seal.file], f->returned.count, f->returned.debit,
              f->returned.credit);
    assert_true(f->returned.count == 0 || f->state == FILE_UPLOADED);
    assert_int_equal(state_attempts_all(rows, f->seal.file, &w->arena, &attempts, &attempts_count), SG_OK);
    for (size_t i = 0; i < attempts_count; i++) {
        /* What any leader of old may still move. */
        bool is_movable = attempts[i].promise <= BANK_CLASS_FULL ||
                          (attempts[i].promise == BANK_CLASS_HOLD && attempts[i].pushed);
        /* What was uploaded and is sent again has left its attempt behind. */
        bool is_of_today = f->resent.n == 0 || attempts[i].attempt == f->attempt;
        live += attempts[i].staged && !attempts[i].abandoned && is_movable && is_of_today ? 1 : 0;
    }
    assert_in_range(live, 0, 1);
    assert_int_equal(attempts_count + known->deliveries_by_hand, f->attempts_count);
    if (known->is_said_delivered) {
        assert_int_equal(f->state, FILE_UPLOADED);
        known->is_said_delivered = false;
    } else if (state_is_final(known->state) && f->state != known->state) { /* Sent again. */
        assert_int_equal(known->state, FILE_UPLOADED);
        assert_int_equal(f->state, FILE_SEALED);
        assert_true(f->resent.n > 0);
    }
    /* No word ends a file whose staged copy may still be moved. */
    if (known->state == FILE_HOLD && live == 1) {
        w->taken_back += f->state == FILE_STAGED;
        assert_true(f->state == FILE_HOLD || (f->state == FILE_STAGED && f->cancel_wanted));
    }
    assert_true(f->state != FILE_STAGED || f->cancel_wanted || f->resolve == FILE_RESOLVE_NONE);
    assert_true(!f->verified || state_is_final(f->state));
    known->state = f->state;
    known->verified = f->verified;
    known->entries = f->seal.totals.entries;
}

static void check_files(struct state_world *w, struct rows *rows, size_t transfers, uint64_t removed,
                        const struct census *census)
{
    struct file_row *files = NULL;
    struct window_row *windows = NULL;
    size_t count = 0;
    uint8_t *in_file = arena_alloc(&w->arena, transfers + 1);
    uint64_t in_windows = 0;
    uint64_t entries = 0;
    assert_int_equal(state_files(rows, SIZE_MAX, &w->arena, &files, &count), SG_OK);
    assert_int_equal(count, w->files_count - removed);
    for (size_t i = 0; i < count; i++) {
        check_file(w, rows, &files[i], in_file, census);
        entries += files[i].seal.totals.entries;
    }
    for (uint64_t i = 0; i < removed; i++) {
        int64_t time_ms = 0;
        entries += w->files[i].entries;
        assert_true(state_is_final(w->files[i].state) && w->files[i].verified);
        assert_int_equal(state_file_removed(rows, i + 1, &time_ms), SG_OK);
        assert_int_equal(state_file(rows, i + 1, &w->arena, &files[0]), SG_NOTFOUND);
    }
    assert_int_equal(state_windows(rows, SIZE_MAX, &w->arena, &windows, &count), SG_OK);
    assert_int_equal(count, w->windows_count);
    for (size_t i = 0; i < count; i++) {
        in_windows += windows[i].entries;
    }
    assert_int_equal(in_windows, entries);
}

/* A count of all money, a few rows after each command. */
static void check_ledger(struct state_world *w, struct rows *rows)
{
    char why[LEDGER_WHY_SIZE];
    if (w->count.next_seq == 0) {
        enum sg_err err = state_ledger_count_begin(rows, &w->count);
        w->count.next_seq = err == SG_BUSY ? 0 : w->count.next_seq;
        assert_true(err == SG_OK || err == SG_BUSY);
        return;
    }
    enum sg_err err = state_ledger_count(rows, &w->count, 7);
    assert_true(err == SG_OK || err == SG_BUSY);
    if (err == SG_BUSY) {
        w->count.next_seq = 0;
        return;
    }
    if (w->count.is_done) {
        if (!state_ledger_adds_up(&w->count, why)) {
            fail_msg("%s", why);
        }
        w->count.next_seq = 0;
        w->counts++;
    }
}

void state_check(struct state_world *w)
{
    struct rows rows;
    struct counters_row c;
    struct transfer_row *list = NULL;
    size_t count = 0;
    struct census *census = arena_alloc(&w->arena, sizeof(*census));
    state_rig_read(&w->a, &rows);
    assert_int_equal(state_counters(&rows, &c), SG_OK);
    w->removed_file = c.removed_file;
    assert_int_equal(state_transfers(&rows, 0, (enum transfer_state)0, SIZE_MAX, &w->arena, &list, &count),
                     SG_OK);
    for (size_t i = 0; i < count; i++) {
        check_transfer(w, &rows, &list[i], census);
        check_reversal(w, &rows, &list[i]);
        check_hold(w, &rows, &list[i]);
    }
    assert_int_equal(count + c.removed_sealed_count + c.removed_cancelled_count, c.next_seq - 1);
    for (unsigned i = 0; i < 2; i++) {
        struct sum *all = i == 0 ? &census->all : &census->by_state[TRANSFER_SEALED];
        sum_removed(all, c.removed_sealed_count, c.removed_sealed_debit, c.removed_sealed_credit);
        all = i == 0 ? &census->all : &census->by_state[TRANSFER_CANCELLED];
        sum_removed(all, c.removed_cancelled_count, c.removed_cancelled_debit, c.removed_cancelled_credit);
    }
    check_sum(&census->all, c.accepted_count, c.accepted_debit, c.accepted_credit);
    sum_removed(&census->returned, c.removed_returned.count, c.removed_returned.debit,
                c.removed_returned.credit);
    check_sum(&census->returned, c.returned.count, c.returned.debit, c.returned.credit);
    struct sum *held = &census->by_state[TRANSFER_HELD];
    const struct sum *quarantined = &census->by_state[TRANSFER_QUARANTINED];
    assert_int_equal(quarantined->count, c.quarantined.count);
    sum_removed(held, quarantined->count, (struct cents){quarantined->debit},
                (struct cents){quarantined->credit});
    check_sum(held, c.held.count, c.held.debit, c.held.credit);
    sum_removed(&census->by_state[TRANSFER_PENDING], held->count, c.held.debit, c.held.credit);
    check_sum(&census->by_state[TRANSFER_PENDING], c.pending_count, c.pending_debit, c.pending_credit);
    check_sum(&census->by_state[TRANSFER_SEALED], c.sealed_count, c.sealed_debit, c.sealed_credit);
    check_sum(&census->by_state[TRANSFER_CANCELLED], c.cancelled_count, c.cancelled_debit,
              c.cancelled_credit);
    check_files(w, &rows, c.next_seq, c.removed_file, census);
    check_ledger(w, &rows);
    assert_int_equal(state_transfers(&rows, 0, TRANSFER_PENDING, SIZE_MAX, &w->arena, &list, &count), SG_OK);
    assert_int_equal(count, c.pending_count - c.held.count);
    assert_int_equal(state_transfers(&rows, 0, TRANSFER_HELD, SIZE_MAX, &w->arena, &list, &count), SG_OK);
    assert_int_equal(count, c.held.count - c.quarantined.count);
    state_rig_read_end(&rows);
}

void state_check_rebuilds(struct state_world *w)
{
    struct rows rows;
    struct bytes file = BYTES_NONE;
    char why[256];
    state_rig_read(&w->a, &rows);
    for (uint64_t i = w->removed_file + 1; i <= w->files_count; i++) {
        assert_int_equal(state_file_rebuild(&rows, i, &file, why, sizeof(why)), SG_OK);
    }
    state_rig_read_end(&rows);
    bytes_release(&file);
}

void state_check_equal_stores(struct state_world *w)
{
    state_rig_dump(&w->a, &w->dump_a);
    state_rig_dump(&w->b, &w->dump_b);
    assert_true(w->dump_a.n > 0);
    assert_true(span_eq(span_bytes(&w->dump_a), span_bytes(&w->dump_b)));
}

struct transfer state_random_transfer(struct state_world *w, size_t id)
{
    struct transfer t =
        ach_sample_transfer(test_random_below(&w->random, 4) == 0 ? 3 : test_random_below(&w->random, 2));
    t.id = span_str(arena_printf(&w->arena, "id-%zu", id));
    t.amount.n = 1 + (int64_t)test_random_below(&w->random, 3) * 1000;
    if (test_random_below(&w->random, 8) == 0) {
        t.originator = span_str("southwind");
    }
    if (test_random_below(&w->random, 10) == 0) {
        t.effective_date = day_of(2026, 12, 1);
    }
    if (test_random_below(&w->random, 10) == 0) {
        t.amount.n = 0;
    }
    return t;
}

struct transfer state_fixed_transfer(struct state_world *w, size_t id)
{
    struct test_random keep = w->random;
    w->random.state = 1000 + id;
    struct transfer t = state_random_transfer(w, id);
    w->random = keep;
    return t;
}
