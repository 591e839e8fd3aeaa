/* A day's money, and payments by what people remember of them. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "proto/level.h"
#include "supervisor/base/zoneinfo.h"
#include "tests/support/ach_sample.h"
#include "tests/support/view_rig.h"

/* --- ledger ------------------------------------------------------------------------------ */

static json_int_t figure(json_t *o, const char *what, const char *key)
{
    return view_rig_number(json_object_get(o, what), key);
}

static json_int_t cents(json_t *o, const char *what)
{
    return figure(o, what, "debit_cents") + figure(o, what, "credit_cents");
}

static json_t *ledger(struct view_rig *s, const char *date)
{
    s->view.zone = zoneinfo_get;
    json_t *o = view_ledger(&s->view, span_str(date));
    if (o == NULL) {
        fail_msg("%s", s->view.why);
    }
    assert_true(json_is_true(json_object_get(o, "adds_up")));
    assert_int_equal(cents(o, "pending_before") + cents(o, "accepted"),
                     cents(o, "cancelled") + cents(o, "in_files") + cents(o, "pending"));
    return o;
}

/* At level 2, from the first payment on: four in a file, one cancelled. */
static void open_at_level(struct view_rig *s)
{
    view_rig_open(s, 0);
    view_rig_end(s);
    struct command level = {.kind = COMMAND_LEVEL, .level_change = {.to = LEVEL_LEDGER}};
    (void)view_rig_apply(s, &level);
    s->rig.level = LEVEL_LEDGER;
}

static void submit_one(struct view_rig *s, const char *id, int64_t amount, int64_t time_ms)
{
    struct transfer t = ach_sample_transfer(0);
    struct command c = {.kind = COMMAND_SUBMIT};
    s->rig.time_ms = time_ms;
    t.id = span_str(id);
    t.amount.n = amount;
    c.submit.transfers = &t;
    c.submit.transfers_count = 1;
    assert_int_equal(view_rig_apply(s, &c).results[0].outcome, OUTCOME_ACCEPTED);
}

#define DAY_MS INT64_C(86400000)
#define MIDNIGHT_MS INT64_C(1795496400000) /* 2026-11-24 00:00 in New York. */

static void tells_a_day(void **state)
{
    struct view_rig s;
    (void)state;
    open_at_level(&s);
    submit_one(&s, "late", 500, MIDNIGHT_MS - 1);
    submit_one(&s, "early", 70, MIDNIGHT_MS);
    submit_one(&s, "next", 3, MIDNIGHT_MS + DAY_MS);
    struct command cancel = {.kind = COMMAND_CANCEL, .cancel = {.id = span_str("late")}};
    (void)view_rig_apply(&s, &cancel);
    struct command file = view_rig_file_command(COMMAND_FILE_CANCEL, 1, 0, "no");
    (void)view_rig_apply(&s, &file);
    view_rig_begin(&s);
    json_t *o = ledger(&s, "2026-11-24");
    assert_string_equal(view_rig_text(o, "from"), "2026-11-24T05:00:00.000Z");
    assert_int_equal(cents(o, "pending_before"), 500);
    assert_int_equal(cents(o, "accepted"), 70);
    assert_int_equal(cents(o, "pending"), 570);
    json_decref(o);
    o = ledger(&s, "2026-11-25");
    assert_int_equal(figure(o, "accepted", "entries"), 1);
    assert_int_equal(cents(o, "cancelled"), 500); /* Before they were in a file. */
    assert_int_equal(figure(o, "abandoned", "entries"), ACH_SAMPLE_TRANSFERS);
    assert_int_equal(cents(o, "in_files"), 0);
    json_decref(o);
    /* What a program of level 1 accepted was not noted by time. */
    o = ledger(&s, "2026-11-23");
    assert_string_equal(view_rig_text(o, "since"), "2026-11-24T04:45:00.000Z");
    assert_int_equal(cents(o, "accepted"), 500);
    json_decref(o);
    assert_null(view_ledger(&s.view, span_str("24.11.2026")));
    assert_int_equal(s.view.err, SG_INVALID);
    s.view.zone = NULL;
    assert_null(view_ledger(&s.view, span_str("2026-11-24")));
    view_rig_close(&s);
}

static void tells_what_is_on_hold(void **state)
{
    struct view_rig s;
    struct arena a = ARENA_INIT;
    struct window_id window = view_rig_window();
    struct command c = {.kind = COMMAND_CLOSE};
    (void)state;
    open_at_level(&s);
    submit_one(&s, "a", 500, MIDNIGHT_MS);
    (void)snprintf(window.name, sizeof window.name, "SD2");
    c.close.window = window;
    c.close.manual = true;
    (void)view_rig_apply(&s, &c);
    assert_true(state_rig_next_seal(&s.rig, &window, &a, &c));
    (void)view_rig_apply(&s, &c);
    view_rig_begin(&s);
    json_t *o = ledger(&s, "");
    json_int_t in_files = cents(o, "in_files");
    assert_int_equal(figure(o, "in_files", "entries"), ACH_SAMPLE_TRANSFERS + 1); /* Those of level 1, too. */
    assert_int_equal(cents(o, "on_hold"), 0);
    json_decref(o);
    view_rig_end(&s);
    c = view_rig_file_command(COMMAND_CLAIM, 2, 0, "");
    c = view_rig_file_command(COMMAND_HOLD, 2, view_rig_apply(&s, &c).index, "who knows");
    (void)view_rig_apply(&s, &c);
    view_rig_begin(&s);
    o = ledger(&s, "");
    assert_int_equal(cents(o, "in_files"), in_files);
    assert_int_equal(cents(o, "on_hold"), 500);
    json_decref(o);
    arena_release(&a);
    view_rig_close(&s);
}

/* --- find -------------------------------------------------------------------------------- */

static void assert_found(struct view_rig *s, const struct view_args *args, const char *expected)
{
    char ids[256] = "";
    size_t i;
    json_t *one;
    s->view.zone = zoneinfo_get;
    json_t *o = view_find(&s->view, args);
    if (o == NULL) {
        fail_msg("%s", s->view.why);
    }
    json_array_foreach(json_object_get(o, "transfers"), i, one)
    {
        size_t n = strlen(ids);
        (void)snprintf(ids + n, sizeof ids - n, "%s%s", i == 0 ? "" : " ", view_rig_text(one, "id"));
    }
    json_decref(o);
    assert_string_equal(ids, expected);
}

static void finds_payments(void **state)
{
    struct view_rig s;
    char first[TRANSFER_ID_SIZE_MAX + 1];
    char trace[16];
    char name[RECEIVER_NAME_SIZE_MAX + 1];
    struct transfer t = ach_sample_transfer(0);
    (void)state;
    open_at_level(&s);
    submit_one(&s, "late", 500, MIDNIGHT_MS - 1);
    submit_one(&s, "early", 1275, MIDNIGHT_MS);
    submit_one(&s, "next", 500, MIDNIGHT_MS + DAY_MS);
    view_rig_begin(&s);
    (void)span_cstr(t.id, first, sizeof first);
    (void)span_cstr(t.name, name, sizeof name);
    json_t *o = view_trace(&s.view, t.id);
    (void)snprintf(trace, sizeof trace, "%s", view_rig_text(o, "trace_number"));
    json_decref(o);
    char both[2 * TRANSFER_ID_SIZE_MAX];
    (void)snprintf(both, sizeof both, "next early late extra %s", first);
    struct {
        const char *reason;
        struct view_args args;
        const char *found;
    } rows[] = {
        {"newest first", {.name = t.name}, both},
        {"a part, in any case", {.name = span_of(t.name.p + 1, t.name.n - 2)}, both},
        {"an amount", {.amount = span_str("5")}, "next late"},
        {"with cents", {.amount = span_str("12.75")}, "early"},
        {"both", {.amount = span_str("5.00"), .name = span_str("nobody")}, ""},
        {"a day", {.date = span_str("2026-11-24")}, "early"},
        {"a day and an amount", {.date = span_str("2026-11-24"), .amount = span_str("5")}, ""},
        {"all 15 digits", {.trace = span_str(trace)}, first},
        {"the last seven", {.trace = span_str(trace + 8)}, first},
        {"of another bank", {.trace = span_str("999999990000001")}, ""},
        {"of no file", {.trace = span_str("0009999")}, ""},
        {"a trace and an amount that is not its own",
         {.trace = span_str(trace), .amount = span_str("5")},
         ""},
        {"going on below one", {.amount = span_str("5"), .from = 7}, "late"},
    };
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        print_message("%s\n", rows[i].reason);
        assert_found(&s, &rows[i].args, rows[i].found);
    }
    static const struct view_args wrong[] = {
        {.amount = {(const uint8_t *)"5,00", 4}}, {.amount = {(const uint8_t *)"0", 1}},
        {.amount = {(const uint8_t *)"-5", 2}},   {.trace = {(const uint8_t *)"12x", 3}},
        {.date = {(const uint8_t *)"today", 5}},
    };
    for (size_t i = 0; i < sizeof wrong / sizeof wrong[0]; i++) {
        assert_null(view_find(&s.view, &wrong[i]));
        assert_int_equal(s.view.err, SG_INVALID);
    }
    view_rig_close(&s);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(tells_a_day),
        cmocka_unit_test(tells_what_is_on_hold),
        cmocka_unit_test(finds_payments),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
