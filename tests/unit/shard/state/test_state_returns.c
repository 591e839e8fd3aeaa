/* What comes back, from the file that this program built to the counters. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "proto/level.h"
#include "shard/state/inbound/inbound.h"
#include "shard/state/inbound/returns.h"
#include "shard/state/transfers/reversal.h"
#include "tests/support/ach_sample.h"
#include "tests/support/returned_world.h"

/* Its state, and what the newest item says of it. */
static void assert_transfer(struct returned_world *w, const char *id, const char *state, uint64_t changed)
{
    struct rows rows;
    struct transfer_row row;
    struct transfer t;
    state_rig_read(&w->rig, &rows);
    assert_int_equal(state_transfer_by_id(&rows, span_str(id), &w->arena, &row), SG_OK);
    assert_int_equal(transfer_decode(row.encoded, &w->arena, &t), SG_OK);
    assert_string_equal(transfer_state_text(&row, &t), state);
    assert_int_equal(row.changed, changed);
    state_rig_read_end(&rows);
}

static void assert_returned(struct returned_world *w, uint64_t count, int64_t debit, int64_t credit)
{
    struct rows rows;
    struct counters_row c;
    struct file_row f;
    char why[LEDGER_WHY_SIZE];
    struct ledger_count sums;
    state_rig_read(&w->rig, &rows);
    assert_int_equal(state_counters(&rows, &c), SG_OK);
    assert_int_equal(state_file(&rows, 1, &w->arena, &f), SG_OK);
    assert_int_equal(c.returned.count, count);
    assert_int_equal(c.returned.debit.n, debit);
    assert_int_equal(c.returned.credit.n, credit);
    assert_memory_equal(&f.returned, &c.returned, sizeof f.returned);
    assert_int_equal(c.sealed_count, ACH_SAMPLE_TRANSFERS + 1);
    assert_int_equal(state_ledger_count_begin(&rows, &sums), SG_OK);
    while (!sums.is_done) {
        assert_int_equal(state_ledger_count(&rows, &sums, 100), SG_OK);
    }
    if (!state_ledger_adds_up(&sums, why)) {
        fail_msg("%s", why);
    }
    state_rig_read_end(&rows);
}

/* Of each open exception, newest first. */
static void assert_exceptions(struct returned_world *w, const char *expected)
{
    struct rows rows;
    struct page page = {.rows_max = 10};
    struct item_row *items;
    size_t count;
    char found[256] = "";
    state_rig_read(&w->rig, &rows);
    assert_int_equal(state_items_page(&rows, &page, ITEMS_OPEN, &w->arena, &items, &count), SG_OK);
    for (size_t i = 0; i < count; i++) {
        size_t n = strlen(found);
        (void)snprintf(found + n, sizeof found - n, "%s ", item_fault_name(items[i].fault));
        assert_true(strlen(item_advice(&items[i])) > 0);
    }
    state_rig_read_end(&rows);
    assert_string_equal(found, expected);
}

/* --- Tests ------------------------------------------------------------------------------------------ */

static void returns_are_matched(void **state)
{
    (void)state;
    struct returned_world w;
    /* The file's order: both of PPD by trace, then CCD, the debit, and the prenote among the first. */
    static const unsigned slips[] = {BANK_SLIP_NONE, BANK_SLIP_CRLF | BANK_SLIP_FILLER,
                                     BANK_SLIP_SHORT | BANK_SLIP_TRACE, BANK_SLIP_ENDS};
    for (size_t i = 0; i < sizeof slips / sizeof slips[0]; i++) {
        struct sent_back all[ACH_SAMPLE_TRANSFERS + 1] = {{0}};
        returned_open(&w);
        for (size_t k = 0; k < ACH_SAMPLE_TRANSFERS + 1; k++) {
            all[k] = (struct sent_back){.entry = k, .code = "R03", .text = "NO SUCH ACCOUNT"};
        }
        returned_answer(&w, all, ACH_SAMPLE_TRANSFERS + 1, RETURNED_SETTLED, slips[i]);
        assert_exceptions(&w, "");
        assert_transfer(&w, "t1", "returned", 0);
        assert_transfer(&w, "t2", "returned", 0);
        assert_transfer(&w, "t3", "returned", 0);
        assert_transfer(&w, "t4", "returned", 0);
        assert_transfer(&w, "p1", "prenote_failed", 0);
        assert_returned(&w, 5, 2599, 152075 + 99900 + 1250000);
        returned_close(&w);
    }
}

static const struct {
    const char *why;
    struct sent_back answer;
    int days_later;
    const char *exception;
    bool can_accept;
} odd[] = {
    {"another amount is never booked", {.code = "R03", .more_cents = 1}, 0, "other_amount ", false},
    {"another account is a person's matter", {.code = "R03", .account = "999"}, 0, "other_receiver ", true},
    {"a trace number of nobody",
     {.code = "R03", .original_trace = 12210527 * 10000000ull + 99},
     0,
     "unknown_trace ",
     false},
    {"that of another bank",
     {.code = "R03", .original_trace = 9100001 * 10000000ull + 1},
     0,
     "unknown_trace ",
     false},
    {"on the second banking day", {.code = "R03"}, 2, "", false},
    {"later than two banking days", {.code = "R03"}, 4, "too_late ", true},
    {"a consumer has sixty days", {.code = "R10"}, 50, "", false},
    {"and no more", {.code = "R10"}, 70, "too_late ", true},
    {"a dishonored return is for a person", {.code = "R68"}, 0, "for_a_person ", false},
};

static void others_are_exceptions(void **state)
{
    (void)state;
    struct returned_world w;
    for (size_t i = 0; i < sizeof odd / sizeof odd[0]; i++) {
        struct day day = {RETURNED_SETTLED.n + odd[i].days_later};
        print_message("%s\n", odd[i].why);
        returned_open(&w);
        returned_answer(&w, &odd[i].answer, 1, day, BANK_SLIP_NONE);
        assert_exceptions(&w, odd[i].exception);
        bool is_odd = odd[i].exception[0] != '\0';
        struct command c = {.kind = COMMAND_DECIDE, .decide = {.item = 1, .is_accepted = true}};
        enum sg_err err = state_rig_apply(&w.rig, &c).err;
        assert_int_equal(err, !is_odd ? SG_NOTFOUND : odd[i].can_accept ? SG_OK : SG_CONFLICT);
        if (is_odd && !odd[i].can_accept) {
            assert_returned(&w, 0, 0, 0);
            c.decide.is_accepted = false;
            assert_int_equal(state_rig_apply(&w.rig, &c).err, SG_OK);
        }
        assert_exceptions(&w, "");
        returned_close(&w);
    }
}

static void one_payment_comes_back_once(void **state)
{
    (void)state;
    struct returned_world w;
    const struct sent_back twice[] = {{.code = "R03"}, {.code = "R02"}};
    returned_open(&w);
    returned_answer(&w, twice, 2, RETURNED_SETTLED, BANK_SLIP_NONE);
    assert_exceptions(&w, "returned_before ");
    returned_answer(&w, twice + 1, 1, RETURNED_SETTLED, BANK_SLIP_CRLF);
    assert_exceptions(&w, "returned_before returned_before ");
    returned_close(&w);
}

/* As if ten million payments lay between: the numbers of the first file came again. */
static void a_number_that_came_again(void **state)
{
    (void)state;
    struct returned_world w;
    struct transfer t = ach_sample_transfer(0);
    struct command c = {.kind = COMMAND_SUBMIT, .submit = {.transfers = &t, .transfers_count = 1}};
    const struct sent_back back[] = {{.code = "R03"}, {.code = "R03", .more_cents = 2}};
    returned_open(&w);
    state_rig_set_counters(&w.rig, 1, 0);
    t.id = span_str("newer");
    t.amount.n++;
    state_rig_encrypt(&w.rig, RETURNED_KEY, &c, &w.arena);
    (void)returned_apply(&w, &c);
    returned_send(&w, "SD1", 2);
    returned_answer(&w, back, 1, RETURNED_SETTLED, BANK_SLIP_NONE);
    assert_exceptions(&w, "");
    assert_transfer(&w, "t1", "returned", 0);
    assert_transfer(&w, "newer", "in_file", 0);
    returned_answer(&w, back + 1, 1, RETURNED_SETTLED, BANK_SLIP_NONE); /* It fits neither. */
    assert_exceptions(&w, "other_amount ");
    returned_close(&w);
}

static void changes_are_kept(void **state)
{
    (void)state;
    struct returned_world w;
    struct rows rows;
    struct item_row item;
    struct bytes records = BYTES_NONE;
    const struct sent_back change = {.code = "C01", .text = "77-0092"};
    returned_open(&w);
    returned_answer(&w, &change, 1, RETURNED_SETTLED, BANK_SLIP_NONE);
    assert_exceptions(&w, "");
    assert_returned(&w, 0, 0, 0);
    state_rig_read(&w.rig, &rows);
    assert_int_equal(state_item(&rows, 1, &w.arena, &item), SG_OK);
    assert_int_equal(item.item.kind, ITEM_CHANGE);
    /* The new account stands in the file alone, which is encrypted. */
    assert_int_equal(state_item_records(&rows, &item, &records), SG_OK);
    assert_memory_equal(records.p + 95 + 35, "77-0092", 7);
    state_rig_read_end(&rows);
    bytes_release(&records);
    returned_close(&w);
}

static void our_own_file_is_reconciled(void **state)
{
    (void)state;
    struct returned_world w;
    struct rows rows;
    struct file_row f;
    returned_open(&w);
    returned_store(&w, span_bytes(&w.sent));
    returned_read_all(&w);
    assert_exceptions(&w, "");
    assert_returned(&w, 0, 0, 0);
    state_rig_read(&w.rig, &rows);
    assert_int_equal(state_file(&rows, 1, &w.arena, &f), SG_OK);
    assert_int_equal(f.reconciled_count, ACH_SAMPLE_TRANSFERS + 1);
    state_rig_read_end(&rows);
    struct command resend = {.kind = COMMAND_RESEND,
                             .file = {.file = 1, .reason = span_str("nobody has it")}};
    assert_int_equal(state_rig_apply(&w.rig, &resend).err, SG_CONFLICT);
    returned_close(&w);
}

/* Each of them proposed it, and one was first. */
static void two_leaders_read_once(void **state)
{
    (void)state;
    struct returned_world w;
    struct command first;
    struct command second;
    const struct sent_back one = {.code = "R03"};
    returned_open(&w);
    ach_send_back(span_bytes(&w.sent), &one, 1, RETURNED_SETTLED, BANK_SLIP_NONE, &w.answered);
    returned_store(&w, span_bytes(&w.answered));
    assert_true(returned_next(&w, &first) && returned_next(&w, &second));
    (void)returned_apply(&w, &first);
    assert_int_equal(state_rig_apply(&w.rig, &second).err, SG_CONFLICT);
    assert_exceptions(&w, "");
    assert_false(returned_next(&w, &first));
    returned_close(&w);
}

/* More than one command takes, and more than one piece of a file. */
static void many_are_read_in_parts(void **state)
{
    (void)state;
    struct returned_world w;
    enum { MANY = 1300 };
    struct sent_back *all = calloc(MANY, sizeof *all);
    struct rows rows;
    struct counters_row c;
    assert_non_null(all);
    returned_open(&w);
    for (size_t i = 0; i < MANY; i++) {
        all[i] = (struct sent_back){.entry = i % 5, .code = "R03"};
    }
    w.rig.is_hasty = true;
    returned_answer(&w, all, MANY, RETURNED_SETTLED, BANK_SLIP_NONE);
    assert_true(w.answered.n > (size_t)2 * INBOUND_PIECE_BYTES);
    state_rig_read(&w.rig, &rows);
    assert_int_equal(state_counters(&rows, &c), SG_OK);
    assert_int_equal(c.items_count, MANY);
    assert_int_equal(c.exceptions_count, MANY - 5);
    assert_int_equal(c.returned.count, 5);
    state_rig_read_end(&rows);
    free(all);
    returned_close(&w);
}

/* Its reversal is in a file that is half sealed, and stays there: somebody must hear that both move the money. */
static void one_that_is_being_taken_back(void **state)
{
    (void)state;
    struct returned_world w;
    struct rows rows;
    struct rejection why;
    rejection_init(&why);
    const struct sent_back back = {.code = "R03"};
    const struct window_id window = {.day = day_of(2026, 11, 24), .name = "ND"};
    struct transfer t = {.id = span_str("r1"),
                         .routing_number = {STATE_RIG_GROUP},
                         .effective_date = DAY_NONE,
                         .reverses = span_str("t1")};
    returned_open(&w);
    state_rig_read(&w.rig, &rows);
    assert_int_equal(reversal_fill(&rows, &t, &w.arena, &why), SG_OK);
    state_rig_read_end(&rows);
    struct command c = {.kind = COMMAND_SUBMIT, .submit = {.transfers = &t, .transfers_count = 1}};
    c.submit.leaves_day = (uint32_t)window.day.n;
    state_rig_encrypt(&w.rig, RETURNED_KEY, &c, &w.arena);
    struct command_result r = returned_apply(&w, &c);
    assert_int_equal(r.results[0].outcome, OUTCOME_ACCEPTED);
    c = (struct command){.kind = COMMAND_CLOSE, .close = {.window = window, .manual = true}};
    (void)returned_apply(&w, &c);
    assert_true(state_rig_next_seal(&w.rig, &window, &w.arena, &c));
    c.seal.in_steps = true;
    (void)returned_apply(&w, &c);
    struct command judged = {.kind = COMMAND_SEAL_STEP, .seal_step = {.file = 2, .count = 1}};
    (void)returned_apply(&w, &judged);
    returned_answer(&w, &back, 1, RETURNED_SETTLED, BANK_SLIP_NONE);
    assert_exceptions(&w, "reversed ");
    assert_transfer(&w, "t1", "in_file", 0);
    returned_close(&w);
}

/* Longer than what is looked at for one command. */
static void a_line_without_end_is_passed(void **state)
{
    (void)state;
    struct returned_world w;
    struct command c;
    struct bytes line = BYTES_NONE;
    size_t size = (size_t)2 * RETURNS_LOOK_BYTES;
    returned_open(&w);
    w.rig.is_hasty = true;
    memset(bytes_extend(&line, size), 'x', size);
    returned_store(&w, span_bytes(&line));
    assert_true(returned_next(&w, &c));
    (void)returned_apply(&w, &c);
    assert_false(returned_next(&w, &c));
    assert_exceptions(&w, "unreadable ");
    bytes_release(&line);
    returned_close(&w);
}

static struct file_row first_file(struct returned_world *w)
{
    struct rows rows;
    struct file_row f;
    state_rig_read(&w->rig, &rows);
    assert_int_equal(state_file(&rows, 1, &w->arena, &f), SG_OK);
    state_rig_read_end(&rows);
    return f;
}

/* Texts of the bank's own, by name and by header. Beside them returns are read as before. */
static void files_are_answered(void **state)
{
    (void)state;
    struct returned_world w;
    struct span by_name[] = {span_str("File: {name}"), span_str("Status: {answer}"),
                             span_str("Reason: {reason}")};
    struct span by_header = span_str("{date},{origin},{modifier},{answer}");
    struct span bad = span_str("REJECTED");
    struct span good = span_str("OK");
    struct ack_form forms[] = {{.lines = by_name, .lines_count = 3}, {.lines = &by_header, .lines_count = 1}};
    const struct sent_back back = {.entry = 0, .code = "R03"};
    char origin[16];
    char day[DAY_TEXT_SIZE];
    forms[0].words[FILE_ANSWER_REJECTED] = &bad;
    forms[0].words_count[FILE_ANSWER_REJECTED] = 1;
    forms[1].words[FILE_ANSWER_ACKNOWLEDGED] = &good;
    forms[1].words_count[FILE_ANSWER_ACKNOWLEDGED] = 1;
    returned_open(&w);
    struct settings *s = state_rig_sample_settings(2); /* The same place each time. */
    s->shard.ack_forms = forms;
    s->shard.ack_forms_count = 2;
    state_rig_settings(&w.rig, s, SG_OK);

    struct file_row f = first_file(&w);
    returned_store(&w, span_str(arena_printf(&w.arena, "File: %.*s\r\nStatus: REJECTED\r\nReason: hash\r\n",
                                             (int)f.seal.name.n, (const char *)f.seal.name.p)));
    returned_read_all(&w);
    f = first_file(&w);
    assert_int_equal(f.answer, FILE_ANSWER_REJECTED);
    assert_true(span_is(f.answer_why, "hash"));
    assert_int_equal(f.answer_inbound, 1);

    returned_store(
        &w, span_str(arena_printf(&w.arena, "DAY,ORIGIN,ID,STATUS\n%s,%s,%c,OK\n",
                                  day_text(f.seal.creation_day, day),
                                  span_cstr(s->shard.origin, origin, sizeof origin), f.seal.modifier)));
    returned_read_all(&w);
    assert_int_equal(first_file(&w).answer, FILE_ANSWER_ACKNOWLEDGED);

    returned_answer(&w, &back, 1, RETURNED_SETTLED, BANK_SLIP_NONE);
    assert_int_equal(first_file(&w).returned.count, 1);
    returned_close(&w);
}

/* As many files as a text may be about, and a line behind them that looks like one more and says nothing. */
static void a_full_text_is_taken(void **state)
{
    (void)state;
    struct returned_world w;
    struct command c;
    struct bytes text = BYTES_NONE;
    struct span lines[] = {span_str("File: {name}"), span_str("Status: {answer}")};
    struct span bad = span_str("REJECTED");
    struct ack_form form = {.lines = lines, .lines_count = 2};
    form.words[FILE_ANSWER_REJECTED] = &bad;
    form.words_count[FILE_ANSWER_REJECTED] = 1;
    returned_open(&w);
    struct settings *s = state_rig_sample_settings(2);
    s->shard.ack_forms = &form;
    s->shard.ack_forms_count = 1;
    state_rig_settings(&w.rig, s, SG_OK);
    for (unsigned i = 0; i < ACK_ANSWERS_MAX; i++) {
        bytes_printf(&text, "File: F%u\nStatus: REJECTED\n", i);
    }
    bytes_printf(&text, "File: end of list\n");
    returned_store(&w, span_bytes(&text));
    assert_true(returned_next(&w, &c));
    assert_int_equal(c.returns.failed.n, 0);
    assert_int_equal(c.returns.answers_count, ACK_ANSWERS_MAX);
    (void)returned_apply(&w, &c);
    bytes_release(&text);
    returned_close(&w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(returns_are_matched),          cmocka_unit_test(others_are_exceptions),
        cmocka_unit_test(one_payment_comes_back_once),  cmocka_unit_test(changes_are_kept),
        cmocka_unit_test(our_own_file_is_reconciled),   cmocka_unit_test(two_leaders_read_once),
        cmocka_unit_test(many_are_read_in_parts),       cmocka_unit_test(a_line_without_end_is_passed),
        cmocka_unit_test(one_that_is_being_taken_back), cmocka_unit_test(files_are_answered),
        cmocka_unit_test(a_full_text_is_taken),         cmocka_unit_test(a_number_that_came_again),
    };
    hash_init();
    return cmocka_run_group_tests(tests, NULL, NULL);
}
