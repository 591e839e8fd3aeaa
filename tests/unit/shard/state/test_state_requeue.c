/* A large file that the bank has rejected: its payments leave it some at a time, whichever leader goes on. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <stdio.h>
#include <string.h>

#include "proto/level.h"
#include "tests/support/ach_sample.h"
#include "tests/support/at_bank.h"

#define COUNT (2 * REQUEUE_MEMBERS + 7)
#define ODFI 12210527ull /* Of the sample settings. */

static const struct window_id first = {.day = {.n = 20780}, .name = "M1"};
static const struct window_id second = {.day = {.n = 20781}, .name = "M1"};

static struct file_row file_of(struct state_rig *rig, uint64_t number, struct arena *a)
{
    struct rows rows;
    struct file_row f;
    state_rig_read(rig, &rows);
    assert_int_equal(state_file(&rows, number, a, &f), SG_OK);
    state_rig_read_end(&rows);
    return f;
}

/* All of them are in one file, which is at the bank. */
static void open_rig(struct state_rig *rig, struct arena *a)
{
    struct transfer *transfers = arena_array(a, COUNT, sizeof *transfers);
    struct command c = {.kind = COMMAND_LEVEL, .level_change = {.to = LEVEL_REQUEUE}};
    state_rig_init(rig);
    (void)at_bank_apply(rig, &c);
    rig->level = LEVEL_REQUEUE;
    state_rig_settings(rig, state_rig_sample_settings(1), SG_OK);
    for (unsigned i = 0; i < COUNT; i++) {
        transfers[i] = ach_sample_transfer(0);
        transfers[i].id = span_str(arena_printf(a, "t%u", i));
    }
    c = (struct command){.kind = COMMAND_SUBMIT,
                         .submit = {.transfers = transfers, .transfers_count = COUNT}};
    (void)at_bank_apply(rig, &c);
    assert_int_equal(at_bank_seal(rig, &first, a), 1);
    at_bank_send(rig, 1, a);
}

/* The bank says this of the file, in one of its own. */
static void bank_says(struct state_rig *rig, enum file_answer answer)
{
    struct span text = span_str(file_answer_name(answer)); /* Nobody reads it. */
    uint64_t number = at_bank_store(rig, 0, "ACK", text);
    struct command_answer one = {.line = 1, .file = 1, .answer = answer};
    struct command c = {.kind = COMMAND_RETURNS, .returns = {.answers = &one, .answers_count = 1}};
    c.returns.inbound = number;
    c.returns.upto = (struct inbound_place){.offset = text.n, .line = 1};
    c.returns.is_last = true;
    (void)at_bank_apply(rig, &c);
}

/* It sends a payment of the file back. */
static void bank_returns(struct state_rig *rig, uint64_t seq, struct arena *a)
{
    struct rows rows;
    struct transfer_row row;
    const struct transfer t = ach_sample_transfer(0);
    struct span text = span_str("RET"); /* Nobody reads it. */
    uint64_t number = at_bank_store(rig, 0, "RET", text);
    state_rig_read(rig, &rows);
    assert_int_equal(state_transfer_by_seq(&rows, seq, a, &row), SG_OK);
    state_rig_read_end(&rows);
    struct command_item one = {.kind = ITEM_RETURN, .line = 1, .seq = seq, .reason = span_str("R01")};
    one.original_trace = ODFI * ((uint64_t)TRACE_SEQUENCE_MAX + 1) + row.trace;
    one.amount = t.amount;
    one.side = t.side;
    one.day = DAY_NONE;
    struct command c = {.kind = COMMAND_RETURNS, .returns = {.items = &one, .items_count = 1}};
    c.returns.inbound = number;
    c.returns.upto = (struct inbound_place){.offset = text.n, .line = 1};
    c.returns.is_last = true;
    (void)at_bank_apply(rig, &c);
}

static struct command_result begin(struct state_rig *rig)
{
    struct command c = {.kind = COMMAND_REQUEUE, .requeue = {.file = 1, .reason = span_str("J. Doe, 10:42")}};
    return state_rig_apply(rig, &c);
}

/* What any leader finds to go on with. */
static bool next(struct state_rig *rig, struct command *c)
{
    struct rows rows;
    state_rig_read(rig, &rows);
    enum sg_err err = state_requeue_next(&rows, c);
    state_rig_read_end(&rows);
    assert_true(err == SG_OK || err == SG_NOTFOUND);
    return err == SG_OK;
}

static void assert_sums(struct state_rig *rig, uint64_t pending, bool is_open)
{
    struct rows rows;
    struct counters_row c;
    struct ledger_count sums;
    char why[LEDGER_WHY_SIZE];
    state_rig_read(rig, &rows);
    assert_int_equal(state_counters(&rows, &c), SG_OK);
    assert_int_equal(c.accepted_count, COUNT);
    assert_int_equal(c.pending_count, pending);
    assert_int_equal(state_ledger_count_begin(&rows, &sums), is_open ? SG_BUSY : SG_OK);
    while (!is_open && !sums.is_done) {
        assert_int_equal(state_ledger_count(&rows, &sums, 10000), SG_OK);
    }
    if (!is_open && !state_ledger_adds_up(&sums, why)) {
        fail_msg("%s", why);
    }
    state_rig_read_end(&rows);
}

static void all_of_them_go(void **state)
{
    (void)state;
    struct state_rig rig;
    struct arena a = ARENA_INIT;
    struct bytes file = BYTES_NONE;
    struct rows rows;
    struct command c;
    char why[256];
    open_rig(&rig, &a);
    assert_false(next(&rig, &c));
    assert_int_equal(begin(&rig).err, SG_OK);
    assert_sums(&rig, REQUEUE_MEMBERS, true);
    assert_true(begin(&rig).reason.n > 0); /* It is under way. */
    assert_true(next(&rig, &c));
    struct command other = c;
    other.requeue.from++;
    assert_int_equal(state_rig_apply(&rig, &other).err, SG_CONFLICT);
    (void)at_bank_apply(&rig, &c);
    assert_int_equal(state_rig_apply(&rig, &c).err, SG_CONFLICT); /* Another leader had the same thought. */
    assert_sums(&rig, 2 * REQUEUE_MEMBERS, true);
    assert_true(next(&rig, &c));
    (void)at_bank_apply(&rig, &c);
    assert_false(next(&rig, &c));
    assert_sums(&rig, COUNT, false);
    struct file_row f = file_of(&rig, 1, &a);
    assert_true(file_is_requeued(&f));

    assert_int_equal(at_bank_seal(&rig, &second, &a), 2);
    assert_sums(&rig, 0, false);
    state_rig_read(&rig, &rows);
    for (uint64_t i = 1; i <= 2; i++) {
        if (state_file_rebuild(&rows, i, &file, why, sizeof why) != SG_OK) {
            fail_msg("file %u: %s", (unsigned)i, why);
        }
    }
    state_rig_read_end(&rows);
    bytes_release(&file);
    arena_release(&a);
    state_rig_release(&rig);
}

/* While they go the bank says that it has the file after all, or one of its payments: the others stay in it. */
static void the_others_stay(void **state)
{
    (void)state;
    for (unsigned i = 0; i < 2; i++) {
        struct state_rig rig;
        struct arena a = ARENA_INIT;
        struct command c;
        open_rig(&rig, &a);
        bank_says(&rig, FILE_ANSWER_REJECTED);
        assert_int_equal(begin(&rig).err, SG_OK);
        if (i == 0) {
            bank_says(&rig, FILE_ANSWER_ACKNOWLEDGED);
        } else {
            bank_returns(&rig, COUNT, &a);
        }
        assert_true(next(&rig, &c));
        (void)at_bank_apply(&rig, &c);
        assert_false(next(&rig, &c));
        assert_sums(&rig, REQUEUE_MEMBERS, false);
        assert_int_equal(begin(&rig).err, SG_CONFLICT);
        arena_release(&a);
        state_rig_release(&rig);
    }
}

/* What is behind a prenote is dated by that. A file that is half made keeps its members, and their days, when the
 * prenote's own file is put back meanwhile: else no replica could make its bytes. */
static void a_half_made_file_keeps_its_days(void **state)
{
    (void)state;
    const struct window_id third = {.day = {.n = 20782}, .name = "M1"};
    struct state_rig rig;
    struct arena a = ARENA_INIT;
    struct bytes file = BYTES_NONE;
    struct rows rows;
    struct transfer_row row;
    struct transfer t[] = {ach_sample_transfer(0), ach_sample_transfer(0)};
    char why[256];
    struct command c = {.kind = COMMAND_LEVEL, .level_change = {.to = LEVEL_REQUEUE}};
    state_rig_init(&rig);
    (void)at_bank_apply(&rig, &c);
    rig.level = LEVEL_REQUEUE;
    state_rig_settings(&rig, state_rig_sample_settings(1), SG_OK);
    t[0].id = span_str("before");
    t[0].prenote = true;
    t[0].amount.n = 0;
    t[1].id = span_str("behind");
    t[1].after_prenote = t[0].id;
    c = (struct command){.kind = COMMAND_SUBMIT, .submit = {.transfers = t, .transfers_count = 2}};
    assert_int_equal(at_bank_apply(&rig, &c).results[1].outcome, OUTCOME_ACCEPTED);
    assert_int_equal(at_bank_seal(&rig, &first, &a), 1);
    at_bank_send(&rig, 1, &a);

    c = (struct command){.kind = COMMAND_CLOSE, .close = {.window = third, .manual = true}};
    (void)at_bank_apply(&rig, &c);
    assert_true(state_rig_next_seal(&rig, &third, &a, &c));
    c.seal.in_steps = true;
    (void)at_bank_apply(&rig, &c);
    c = (struct command){.kind = COMMAND_SEAL_STEP, .seal_step = {.file = 2, .from = 0, .count = 1}};
    (void)at_bank_apply(&rig, &c); /* Judged, */
    assert_int_equal(begin(&rig).err, SG_OK);
    c = (struct command){.kind = COMMAND_SEAL_STEP, .seal_step = {.file = 2, .from = 1, .count = 1}};
    assert_int_equal(at_bank_apply(&rig, &c).file, 2); /* and taken. */

    state_rig_read(&rig, &rows);
    assert_int_equal(state_transfer_by_id(&rows, t[1].id, &a, &row), SG_OK);
    assert_int_equal(row.effective.n, day_of(2026, 11, 30).n);
    if (state_file_rebuild(&rows, 2, &file, why, sizeof why) != SG_OK) {
        fail_msg("%s", why);
    }
    state_rig_read_end(&rows);
    bytes_release(&file);
    arena_release(&a);
    state_rig_release(&rig);
}

/* Whoever takes the rows over lets nothing go on by itself. */
static void a_recovery_ends_it(void **state)
{
    (void)state;
    struct state_rig rig;
    struct arena a = ARENA_INIT;
    struct command c;
    open_rig(&rig, &a);
    assert_int_equal(begin(&rig).err, SG_OK);
    struct recovery x = state_rig_recover(&rig, "restored");
    assert_int_equal(x.transfers, REQUEUE_MEMBERS);
    assert_false(next(&rig, &c));
    assert_sums(&rig, REQUEUE_MEMBERS, false);
    arena_release(&a);
    state_rig_release(&rig);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(all_of_them_go),
        cmocka_unit_test(the_others_stay),
        cmocka_unit_test(a_half_made_file_keeps_its_days),
        cmocka_unit_test(a_recovery_ends_it),
    };
    hash_init();
    return cmocka_run_group_tests(tests, NULL, NULL);
}
