/* Where a payment is: its way to the bank, and a file's payments and batches. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "tests/support/ach_sample.h"
#include "tests/support/view_rig.h"

/* "accepted closed sealed": the steps of a transfer, in order; each has a time and an index. */
static void assert_steps(struct view_rig *s, struct span id, const char *expected)
{
    char text[512] = "";
    size_t i;
    json_t *one;
    json_t *o = view_trace(&s->view, id);
    json_array_foreach(json_object_get(o, "steps"), i, one)
    {
        size_t n = strlen(text);
        (void)snprintf(text + n, sizeof text - n, "%s%s", i == 0 ? "" : " ", view_rig_text(one, "what"));
        assert_non_null(view_rig_text(one, "time"));
        assert_in_range(view_rig_number(one, "index"), 1, s->rig.index);
    }
    json_decref(o);
    assert_string_equal(text, expected);
}

static void traces_a_transfer_to_the_bank(void **state)
{
    struct view_rig s;
    struct transfer first = ach_sample_transfer(0);
    (void)state;
    view_rig_open(&s, 0);
    assert_steps(&s, first.id, "accepted closed sealed");
    assert_steps(&s, span_str("extra"), "accepted cancelled");
    json_t *o = view_trace(&s.view, first.id);
    assert_string_equal(view_rig_text(o, "file_name"), "SD1-A-1.ach");
    assert_string_equal(view_rig_text(o, "window"), "2026-11-23 SD1");
    assert_int_equal(strlen(view_rig_text(o, "trace_number")), 15);
    assert_int_equal(strtoull(view_rig_text(o, "trace_number") + 8, NULL, 10), view_rig_number(o, "trace"));
    assert_in_range(view_rig_number(o, "batch"), 1, ACH_SAMPLE_TRANSFERS);
    json_decref(o);
    view_rig_end(&s);
    struct command c = view_rig_file_command(COMMAND_CLAIM, 1, 0, "");
    uint64_t attempt = view_rig_apply(&s, &c).index;
    c = view_rig_file_command(COMMAND_HOLD, 1, attempt, "who knows");
    (void)view_rig_apply(&s, &c);
    view_rig_begin(&s);
    assert_steps(&s, first.id, "accepted closed sealed claimed hold");
    view_rig_end(&s);
    c = view_rig_file_command(COMMAND_RESOLVE, 1, 0, "they have nothing");
    (void)view_rig_apply(&s, &c);
    view_rig_begin(&s);
    assert_steps(&s, first.id, "accepted closed sealed claimed hold abandoned");
    view_rig_close(&s);
}

/* Between a file's sealing and its upload a busy shard may have more events than one answer looks at. */
static void finds_the_upload_behind_many_events(void **state)
{
    struct view_rig s;
    struct transfer first = ach_sample_transfer(0);
    (void)state;
    view_rig_open(&s, 0);
    view_rig_end(&s);
    s.rig.is_hasty = true;
    for (size_t i = 0; i < LIST_VISITS_MAX; i++) {
        struct command alert = view_rig_file_command(COMMAND_ALERT, 0, 0, "busy");
        (void)view_rig_apply(&s, &alert);
    }
    struct command c = view_rig_file_command(COMMAND_CLAIM, 1, 0, "");
    (void)view_rig_apply(&s, &c);
    view_rig_begin(&s);
    assert_steps(&s, first.id, "accepted closed sealed claimed");
    view_rig_close(&s);
}

static void lists_the_payments_of_a_file(void **state)
{
    struct view_rig s;
    json_int_t cents = 0;
    size_t entries = 0;
    size_t i;
    json_t *one;
    (void)state;
    view_rig_open(&s, 0);
    json_t *o = view_file(&s.view, span_str("1"));
    json_array_foreach(json_object_get(o, "batch_totals"), i, one)
    {
        assert_int_equal(view_rig_number(one, "number"), i + 1);
        entries += (size_t)view_rig_number(one, "entries");
        cents += view_rig_number(one, "credit_cents") + view_rig_number(one, "debit_cents");
    }
    assert_int_equal(entries, ACH_SAMPLE_TRANSFERS);
    assert_int_equal(cents, view_rig_number(o, "credit_cents") + view_rig_number(o, "debit_cents"));
    json_decref(o);

    /* In pages, each going on where the one before ended. */
    s.view.limit = 3;
    json_int_t next = 0;
    json_int_t trace = 0;
    size_t count = 0;
    bool more = true;
    while (more) {
        o = view_members(&s.view, span_str("1"), (uint64_t)next);
        json_array_foreach(json_object_get(o, "members"), i, one)
        {
            assert_int_equal(view_rig_number(one, "trace"), trace + 1);
            trace = view_rig_number(one, "trace");
            cents -= view_rig_number(one, "amount");
            count++;
        }
        next = view_rig_number(o, "next");
        more = json_is_true(json_object_get(o, "more"));
        json_decref(o);
    }
    assert_int_equal(count, ACH_SAMPLE_TRANSFERS);
    assert_int_equal(cents, 0);
    assert_null(view_members(&s.view, span_str("2"), 0));
    assert_int_equal(s.view.err, SG_NOTFOUND);
    view_rig_close(&s);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(traces_a_transfer_to_the_bank),
        cmocka_unit_test(finds_the_upload_behind_many_events),
        cmocka_unit_test(lists_the_payments_of_a_file),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
