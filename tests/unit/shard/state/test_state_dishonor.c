/* Returns that our bank sends back: from the bank's own file to the records of ours. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <stdlib.h>
#include <string.h>

#include "proto/level.h"
#include "shard/ach/inbound/inbound.h"
#include "shard/ach/rules/validate.h"
#include "shard/ach/verify/verify.h"
#include "shard/state/inbound/returns.h"
#include "tests/support/ach_returned.h"
#include "tests/support/ach_sample.h"
#include "tests/support/at_bank.h"

#define KEY 1
#define SETTLED day_of(2026, 11, 25)
#define LAST_DAY day_of(2026, 12, 3) /* The fifth banking day behind it: the 26th is Thanksgiving. */

static const struct window_id first = {.day = {.n = 20780}, .name = "M1"};
static const struct window_id second = {.day = {.n = 20784}, .name = "M1"};

struct world {
    struct state_rig rig;
    struct arena arena;
};

/* The payments of the example are at the bank, which has sent a credit and a debit back: items 1 and 2. */
static void open_world(struct world *w)
{
    const struct sent_back answers[] = {{.entry = 0, .code = "R03"}, {.entry = 3, .code = "R01"}};
    struct transfer transfers[ACH_SAMPLE_TRANSFERS];
    struct bytes sent = BYTES_NONE;
    struct bytes back = BYTES_NONE;
    struct rows rows;
    char why[256];
    struct command c = {.kind = COMMAND_LEVEL, .level_change = {.to = LEVEL_DISHONOR}};
    *w = (struct world){.arena = ARENA_INIT};
    state_rig_init(&w->rig);
    (void)at_bank_apply(&w->rig, &c);
    w->rig.level = LEVEL_DISHONOR;
    state_rig_settings(&w->rig, state_rig_sample_settings(1), SG_OK);
    for (size_t i = 0; i < ACH_SAMPLE_TRANSFERS; i++) {
        transfers[i] = ach_sample_transfer(i);
    }
    c = (struct command){.kind = COMMAND_SUBMIT,
                         .submit = {.transfers = transfers, .transfers_count = ACH_SAMPLE_TRANSFERS}};
    state_rig_encrypt(&w->rig, KEY, &c, &w->arena);
    (void)at_bank_apply(&w->rig, &c);
    uint64_t file = at_bank_seal(&w->rig, &first, &w->arena);
    at_bank_send(&w->rig, file, &w->arena);
    state_rig_read(&w->rig, &rows);
    assert_int_equal(state_file_rebuild(&rows, file, &sent, why, sizeof why), SG_OK);
    state_rig_read_end(&rows);
    ach_send_back(span_bytes(&sent), answers, 2, SETTLED, BANK_SLIP_SHORT, &back);
    (void)at_bank_store(&w->rig, KEY, "RET", span_bytes(&back));
    at_bank_read(&w->rig, &w->arena);
    bytes_release(&sent);
    bytes_release(&back);
}

static void close_world(struct world *w)
{
    arena_release(&w->arena);
    state_rig_release(&w->rig);
}

/* What a leader would submit. */
static enum sg_err make(struct world *w, uint64_t item, const char *code, const char *text,
                        struct transfer *out, char why[256])
{
    struct rows rows;
    why[0] = '\0';
    state_rig_read(&w->rig, &rows);
    enum sg_err err = state_dishonor(&rows, item, span_str(code), span_str(text), &w->arena, out, why, 256);
    state_rig_read_end(&rows);
    return err;
}

/* leaves: when the next window closes. */
static struct submit_result submit(struct world *w, const struct transfer *t, struct day leaves)
{
    struct transfer one = *t;
    struct command c = {.kind = COMMAND_SUBMIT, .submit = {.transfers = &one, .transfers_count = 1}};
    c.submit.leaves_day = (uint32_t)leaves.n;
    state_rig_encrypt(&w->rig, KEY, &c, &w->arena);
    return at_bank_apply(&w->rig, &c).results[0];
}

/* The next file has them, and reads as the rules want it. */
static void they_go_with_the_next_file(void **state)
{
    (void)state;
    struct world w;
    struct transfer t;
    struct bytes file = BYTES_NONE;
    struct ach_totals totals;
    struct ach_inbound reader;
    struct ach_item item;
    struct rows rows;
    char why[256];
    open_world(&w);
    assert_int_equal(make(&w, 1, "R68", "", &t, why), SG_OK);
    assert_int_equal(submit(&w, &t, LAST_DAY).outcome, OUTCOME_ACCEPTED);
    assert_int_equal(make(&w, 2, "R69", "01*03", &t, why), SG_OK);
    assert_int_equal(submit(&w, &t, LAST_DAY).outcome, OUTCOME_ACCEPTED);
    struct transfer payment = ach_sample_transfer(0);
    payment.id = span_str("beside them");
    assert_int_equal(submit(&w, &payment, LAST_DAY).outcome, OUTCOME_ACCEPTED);

    uint64_t number = at_bank_seal(&w.rig, &second, &w.arena);
    state_rig_read(&w.rig, &rows);
    if (state_file_rebuild(&rows, number, &file, why, sizeof why) != SG_OK ||
        ach_verify(span_bytes(&file), VERIFY_ALL, &totals, why, sizeof why) != SG_OK) {
        fail_msg("%s", why);
    }
    state_rig_read_end(&rows);
    assert_int_equal(totals.entries, 3);
    assert_int_equal(totals.batches, 3);

    struct span data = span_bytes(&file);
    unsigned found = 0;
    ach_inbound_begin(&reader);
    while (ach_inbound_next(&reader, &data, true, &item)) {
        if (item.kind != ITEM_ENTRY) {
            bool is_debit = item.side == SIDE_DEBIT;
            assert_int_equal(item.kind, ITEM_DISHONORED);
            assert_true(span_is(item.reason, is_debit ? "R69" : "R68"));
            assert_int_equal(item.original_trace % 10000000, is_debit ? 4 : 1);
            assert_true(item.return_trace != 0);
            assert_int_equal(item.amount.n, ach_sample_transfer(is_debit ? 3 : 0).amount.n);
            found++;
        }
    }
    assert_int_equal(found, 2);
    bytes_release(&file);
    close_world(&w);
}

static void one_goes_once(void **state)
{
    (void)state;
    struct world w;
    struct transfer t, again;
    char why[256];
    open_world(&w);
    assert_int_equal(make(&w, 1, "R68", "", &t, why), SG_OK);
    assert_int_equal(submit(&w, &t, LAST_DAY).outcome, OUTCOME_ACCEPTED);
    assert_int_equal(make(&w, 1, "R70", "", &again, why), SG_EXISTS);
    assert_true(span_eq(again.id, t.id));
    again = t;
    again.id = span_str("by another name");
    assert_int_equal(submit(&w, &again, LAST_DAY).outcome, OUTCOME_REJECTED);

    struct command cancel = {.kind = COMMAND_CANCEL, .cancel = {.id = t.id}};
    (void)at_bank_apply(&w.rig, &cancel);
    assert_int_equal(make(&w, 1, "R70", "", &again, why), SG_OK);
    assert_false(span_eq(again.id, t.id));
    assert_int_equal(submit(&w, &again, LAST_DAY).outcome, OUTCOME_ACCEPTED);
    close_world(&w);
}

static void one_goes_once_by_one_command(void **state)
{
    (void)state;
    struct world w;
    struct transfer t[2];
    char why[256];
    open_world(&w);
    assert_int_equal(make(&w, 1, "R68", "", &t[0], why), SG_OK);
    t[1] = t[0];
    t[1].id = span_str("by another name");
    struct command c = {.kind = COMMAND_SUBMIT, .submit = {.transfers = t, .transfers_count = 2}};
    c.submit.leaves_day = (uint32_t)LAST_DAY.n;
    state_rig_encrypt(&w.rig, KEY, &c, &w.arena);
    struct command_result r = at_bank_apply(&w.rig, &c);
    assert_int_equal(r.results[0].outcome, OUTCOME_ACCEPTED);
    assert_int_equal(r.results[1].outcome, OUTCOME_REJECTED);
    close_world(&w);
}

static void what_can_not_be_sent_back(void **state)
{
    (void)state;
    static const struct {
        const char *reason;
        uint64_t item;
        const char *code, *text, *why;
    } rows[] = {
        {"no such item", 9, "R68", "", "this item is not a return"},
        {"a reason of the receiving bank", 1, "R03", "", "as: expected R61"},
        {"a contest is the receiving bank's", 1, "R73", "", "as: expected R61"},
        {"which fields?", 1, "R69", "", "reason: R69 needs Nacha's codes"},
        {"more than fits", 1, "R70", "we have never asked for it", "reason: must be at most 21"},
    };
    struct world w;
    struct transfer t;
    char why[256];
    open_world(&w);
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        enum sg_err err = make(&w, rows[i].item, rows[i].code, rows[i].text, &t, why);
        if (err != SG_INVALID || strncmp(why, rows[i].why, strlen(rows[i].why)) != 0) {
            fail_msg("%s: %s", rows[i].reason, why);
        }
    }
    assert_int_equal(make(&w, 1, "R68", "", &t, why), SG_OK);
    struct submit_result late = submit(&w, &t, (struct day){LAST_DAY.n + 1});
    assert_int_equal(late.outcome, OUTCOME_REJECTED);
    assert_non_null(strstr(span_cstr(late.reason, why, sizeof why), "until 2026-12-03"));
    t.amount.n++;
    assert_int_equal(submit(&w, &t, LAST_DAY).outcome, OUTCOME_REJECTED);
    close_world(&w);
}

/* It was in time when it was accepted, and its window closes behind the last day. */
static void what_is_held_up_does_not_go_late(void **state)
{
    (void)state;
    static const struct window_id late = {.day = {.n = 20791}, .name = "M1"}; /* The 4th of December. */
    struct world w;
    struct transfer t;
    struct command c;
    char why[256];
    open_world(&w);
    assert_int_equal(make(&w, 1, "R68", "", &t, why), SG_OK);
    assert_int_equal(submit(&w, &t, LAST_DAY).outcome, OUTCOME_ACCEPTED);
    c = (struct command){.kind = COMMAND_CLOSE, .close = {.window = late, .manual = true}};
    (void)at_bank_apply(&w.rig, &c);
    assert_false(state_rig_next_seal(&w.rig, &late, &w.arena, &c));
    close_world(&w);
}

/* --- Contested ------------------------------------------------------------------------------------------ */

/* What differs from the usual: this text at this place (from 0) of this line. */
struct odd {
    size_t line, at;
    const char *text;
};

/* Another bank (12104288) dishonors the return of a debit that ours has made, behind a batch without entries: item 3. */
static void open_odd(struct world *w, const char *to, const char *end, struct odd odd)
{
    const char *const lines[] = {
        "101 091000019 1210428822611250800A094101",
        "5200SOMEBODY ELSE                       9998887776CCDOTHER           2611253291121042880000001",
        "8200000000",
        "5200GAS AND LIGHT                       1112223334PPDGAS BILL        2611253291121042880000002",
        arena_printf(
            &w->arena,
            "626%s4410024          0000012345CUSTOMER 7     JANE DOE                1121042880000042", to),
        "799R68121042880000007      09100001   09100001000000932401                     121042880000042",
        "8200000002",
        "9"};
    struct bytes file = BYTES_NONE;
    for (size_t i = 0; i < sizeof lines / sizeof lines[0]; i++) {
        size_t at = file.n;
        bytes_printf(&file, "%-94s%s", lines[i], end);
        memcpy(file.p + at + odd.at, odd.text, i == odd.line ? strlen(odd.text) : 0);
    }
    (void)at_bank_store(&w->rig, KEY, "DISHONOR", span_bytes(&file));
    at_bank_read(&w->rig, &w->arena);
    bytes_release(&file);
}

static void open_dishonored(struct world *w, const char *to, const char *end)
{
    open_odd(w, to, end, (struct odd){.text = ""});
}

static const char *our_bank(struct world *w)
{
    char odfi[9];
    ach_odfi(&state_rig_sample_settings(1)->shard, odfi);
    return arena_printf(&w->arena, "%s%u", odfi, aba_check_digit((uint32_t)strtoul(odfi, NULL, 10)));
}

/* settled: a day of November, with the next one as that of the return; 0: none; negative: the other way round. */
static enum sg_err contest(struct world *w, uint64_t item, const char *code, int settled,
                           struct transfer *out, char why[256])
{
    struct rows rows;
    struct day from = settled == 0 ? DAY_NONE : day_of(2026, 11, abs(settled));
    struct day then = settled == 0 ? DAY_NONE : (struct day){from.n + (settled > 0 ? 1 : -1)};
    why[0] = '\0';
    state_rig_read(&w->rig, &rows);
    enum sg_err err = state_contest(&rows, item, span_str(code), from, then, &w->arena, out, why, 256);
    state_rig_read_end(&rows);
    return err;
}

/* Each field of the addenda, written here by hand. */
static void a_contest_names_entry_return_and_dishonor(void **state)
{
    (void)state;
    static const char *const ends[] = {"\n", "\r\n", ""};
    const struct day last = day_of(2026, 11, 30); /* The second banking day behind the 25th. */
    for (size_t i = 0; i < sizeof ends / sizeof ends[0]; i++) {
        struct world w;
        struct transfer t, again;
        struct bytes file = BYTES_NONE;
        struct ach_totals totals;
        struct rows rows;
        char why[256];
        open_world(&w);
        open_dishonored(&w, our_bank(&w), ends[i]);
        assert_int_equal(contest(&w, 3, "R73", 19, &t, why), SG_OK);
        assert_int_equal(submit(&w, &t, (struct day){last.n + 1}).outcome, OUTCOME_REJECTED);
        assert_int_equal(submit(&w, &t, last).outcome, OUTCOME_ACCEPTED);
        assert_int_equal(contest(&w, 3, "R72", 0, &again, why), SG_EXISTS);
        assert_true(span_is(again.id, "contest-3"));
        uint64_t number = at_bank_seal(&w.rig, &second, &w.arena);
        state_rig_read(&w.rig, &rows);
        if (state_file_rebuild(&rows, number, &file, why, sizeof why) != SG_OK ||
            ach_verify(span_bytes(&file), VERIFY_ALL, &totals, why, sizeof why) != SG_OK) {
            fail_msg("%s", why);
        }
        state_rig_read_end(&rows);
        const char *text = arena_cstr(&w.arena, span_bytes(&file));
        assert_non_null(strstr(text, "\n5225GAS AND LIGHT                       1112223334PPDGAS BILL  "));
        assert_non_null(strstr(
            text, "\n6261210428824410024          0000012345CUSTOMER 7     JANE DOE                1"));
        assert_non_null(strstr(text, "\n799R73"
                                     "121042880000007"
                                     "261120"
                                     "09100001"
                                     "323"
                                     "091000010000009"
                                     "324"
                                     "01"
                                     "121042880000042"
                                     "329"
                                     "68"
                                     " "));
        bytes_release(&file);
        close_world(&w);
    }
}

/* A contest is refused at once, or a file can be made with it. */
static void what_the_other_bank_may_write(void **state)
{
    (void)state;
    static const struct {
        struct odd odd;
        const char *written; /* NULL: refused. */
    } rows[] = {
        {{4, 1, "21"}, "\n5220GAS"},
        {{4, 1, "56"}, "\n656"},
        {{4, 54, "  JANE"}, "  JANE"},
        {{3, 53, " Payroll "}, "PPDPAYROLL"},
        {{3, 53, "REVERSAL"}, "REVERSAL"},
        {{3, 50, "RCKREDEPCHECK"}, "RCK"},
        {{3, 53, "        "}, NULL},
        {{3, 50, "ppd"}, NULL},
        {{3, 50, "COR"}, NULL},
        {{3, 50, "RCK"}, NULL},
        {{3, 4, "             "}, NULL},
        {{3, 40, "0000000000"}, NULL},
        {{5, 6, "000000000000000"}, NULL},
        {{5, 38, "000000000000000"}, NULL},
    };
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct world w;
        struct transfer t;
        struct bytes file = BYTES_NONE;
        struct ach_totals totals;
        struct rows r;
        char why[256];
        open_world(&w);
        open_odd(&w, our_bank(&w), "\n", rows[i].odd);
        if (contest(&w, 3, "R72", 0, &t, why) != (rows[i].written != NULL ? SG_OK : SG_INVALID)) {
            fail_msg("%s: %s", rows[i].odd.text, why);
        }
        if (rows[i].written != NULL) {
            assert_int_equal(submit(&w, &t, SETTLED).outcome, OUTCOME_ACCEPTED);
            uint64_t number = at_bank_seal(&w.rig, &second, &w.arena);
            state_rig_read(&w.rig, &r);
            assert_int_equal(state_file_rebuild(&r, number, &file, why, sizeof why), SG_OK);
            state_rig_read_end(&r);
            assert_int_equal(ach_verify(span_bytes(&file), VERIFY_ALL, &totals, why, sizeof why), SG_OK);
            assert_non_null(strstr(arena_cstr(&w.arena, span_bytes(&file)), rows[i].written));
        }
        bytes_release(&file);
        close_world(&w);
    }
}

static void a_dishonor_in_two_files_is_contested_once(void **state)
{
    (void)state;
    struct world w;
    struct transfer t[2], again;
    char why[256];
    open_world(&w);
    open_dishonored(&w, our_bank(&w), "\n");
    open_odd(&w, our_bank(&w), "\n", (struct odd){0, 29, "0900"});
    assert_int_equal(contest(&w, 3, "R72", 0, &t[0], why), SG_OK);
    assert_int_equal(contest(&w, 4, "R72", 0, &t[1], why), SG_OK); /* Two persons at once. */
    assert_int_equal(submit(&w, &t[0], SETTLED).outcome, OUTCOME_ACCEPTED);
    assert_int_equal(submit(&w, &t[1], SETTLED).outcome, OUTCOME_REJECTED);
    assert_int_equal(contest(&w, 4, "R72", 0, &again, why), SG_EXISTS);
    struct command cancel = {.kind = COMMAND_CANCEL, .cancel = {.id = t[0].id}};
    (void)at_bank_apply(&w.rig, &cancel);
    assert_int_equal(submit(&w, &t[1], SETTLED).outcome, OUTCOME_ACCEPTED);
    assert_int_equal(contest(&w, 3, "R72", 0, &again, why), SG_EXISTS);
    close_world(&w);
}

static void what_can_not_be_contested(void **state)
{
    (void)state;
    static const struct {
        const char *reason;
        uint64_t item;
        const char *code;
        int settled;
        const char *why;
    } rows[] = {
        {"a return is dishonored", 1, "R72", 0, "this item is not a dishonor"},
        {"a reason of the originating bank", 3, "R68", 0, "as: expected R71"},
        {"nothing here could correct the return", 3, "R74", 0, "as: R74"},
        {"in time: when?", 3, "R73", 0, "date: required for R73"},
        {"days that have no place", 3, "R72", 19, "date: required for R73"},
        {"returned before it settled", 3, "R73", -19, "date: the return date must be between"},
        {"returned after it was dishonored", 3, "R73", 25, "date: the return date must be between"},
    };
    struct world w;
    struct transfer t;
    char why[256];
    open_world(&w);
    open_dishonored(&w, our_bank(&w), "\n");
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        enum sg_err err = contest(&w, rows[i].item, rows[i].code, rows[i].settled, &t, why);
        if (err != SG_INVALID || strncmp(why, rows[i].why, strlen(rows[i].why)) != 0) {
            fail_msg("%s: %s", rows[i].reason, why);
        }
    }
    assert_int_equal(make(&w, 3, "R68", "", &t, why), SG_INVALID);
    assert_non_null(strstr(why, "returns contest"));
    open_dishonored(&w, "021000021", "\n");
    assert_int_equal(contest(&w, 4, "R72", 0, &t, why), SG_INVALID);
    assert_non_null(strstr(why, "a different bank"));
    close_world(&w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(they_go_with_the_next_file),
        cmocka_unit_test(one_goes_once),
        cmocka_unit_test(one_goes_once_by_one_command),
        cmocka_unit_test(what_can_not_be_sent_back),
        cmocka_unit_test(a_contest_names_entry_return_and_dishonor),
        cmocka_unit_test(what_can_not_be_contested),
        cmocka_unit_test(what_the_other_bank_may_write),
        cmocka_unit_test(a_dishonor_in_two_files_is_contested_once),
        cmocka_unit_test(what_is_held_up_does_not_go_late),
    };
    hash_init();
    return cmocka_run_group_tests(tests, NULL, NULL);
}
