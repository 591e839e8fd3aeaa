/* What the answer to a payment says of its window and date, against what becomes of it. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <stdio.h>
#include <string.h>

#include "shard/duties/reversal.h"
#include "tests/support/ach_sample.h"
#include "tests/support/duty_world.h"

#define MINUTE_MS 60000ull

struct payment {
    struct shard_submit submit;
    struct transfer t;
    enum outcome outcome;
    char window[WINDOW_NAME_SIZE_MAX + 1];
    int64_t closes_ms;
    uint32_t effective_day;
    char note[256];
};

static void on_done(struct shard_submit *s, enum sg_err err, const struct submit_result *results)
{
    struct payment *p = CONTAINER_OF(s, struct payment, submit);
    CHECK(err == SG_OK);
    p->outcome = results[0].outcome;
    p->closes_ms = results[0].closes_ms;
    p->effective_day = results[0].effective_day;
    (void)span_cstr(results[0].window, p->window, sizeof p->window);
    (void)span_cstr(results[0].note, p->note, sizeof p->note);
}

static void pay(struct world *w, struct payment *p, const char *id)
{
    p->t.id = span_str(id);
    p->submit = (struct shard_submit){.transfers = &p->t, .transfers_count = 1, .done = on_done};
    submitter_add(&w->current->duties.submitter, &p->submit);
    (void)test_loop_run(w->t);
}

static struct payment sample(void)
{
    return (struct payment){.t = ach_sample_transfer(0)};
}

static struct world *world_with_windows(void)
{
    struct world *w = world_new(1);
    w->settings->shard.windows_count = 2;
    world_apply_settings(w, 2);
    (void)world_elect(w);
    world_run(w, 100);
    return w;
}

static void assert_outlook(const struct payment *p, const char *window, int effective)
{
    assert_int_equal(p->outcome, OUTCOME_ACCEPTED);
    assert_string_equal(p->window, window);
    assert_int_equal(p->effective_day, effective == 0 ? 0 : day_of(2026, 11, effective).n);
    assert_int_equal(p->closes_ms != 0, effective != 0);
}

/* The clock of a world stands at ten on Monday 23 November: SD1 closes at 10:15. */
static void test_what_is_said_comes_true(void **state)
{
    (void)state;
    struct world *w = world_with_windows();
    struct payment first = sample(), second = sample(), again = sample(), later = sample();
    struct arena a = ARENA_INIT;
    struct duty_read r;
    struct transfer_row row;

    pay(w, &first, "first");
    assert_outlook(&first, "SD1", 24);
    pay(w, &again, "first");
    assert_int_equal(again.outcome, OUTCOME_FOLDED);
    assert_string_equal(again.window, ""); /* Its first answer had that. */
    later.t.effective_date = day_of(2026, 11, 30);
    pay(w, &later, "later");
    assert_outlook(&later, "SD1", 30);
    assert_true(later.closes_ms > first.closes_ms);
    world_run(w, 16 * MINUTE_MS);
    pay(w, &second, "second");
    assert_outlook(&second, "ND", 24);

    assert_int_equal(duty_read_begin(&r, &w->kv, 91000019), SG_OK);
    assert_int_equal(state_transfer_by_id(&r.rows, span_str("first"), &a, &row), SG_OK);
    assert_int_equal(row.state, TRANSFER_SEALED);
    assert_int_equal(row.effective.n, (int32_t)first.effective_day);
    assert_int_equal(state_transfer_by_id(&r.rows, span_str("later"), &a, &row), SG_OK);
    assert_int_equal(row.state, TRANSFER_PENDING);
    duty_read_end(&r);
    arena_release(&a);
    world_free(w);
}

/* Which entry comes first in the log decides, not what the clock says when the answer leaves. */
static void test_at_the_close(void **state)
{
    (void)state;
    struct world *w = world_with_windows();
    struct payment before = sample(), behind = sample();
    w->is_log_held = true;
    pay(w, &before, "before");
    world_run(w, 16 * MINUTE_MS); /* The CLOSE waits behind it. */
    pay(w, &behind, "behind");
    w->is_log_held = false;
    loop_after(w->loop, &w->apply, 0);
    world_run(w, 100);
    assert_outlook(&before, "SD1", 24);
    assert_outlook(&behind, "ND", 24);
    world_free(w);
}

static void test_same_day_too_late(void **state)
{
    (void)state;
    struct world *w = world_with_windows();
    struct payment early = sample(), late = sample();
    w->settings->shard.windows[1].close_minute = 17 * 60;
    world_apply_settings(w, 3);
    (void)world_elect(w);
    world_run(w, 100);
    early.t.same_day = true;
    pay(w, &early, "early");
    assert_outlook(&early, "SD1", 23);
    assert_string_equal(early.note, "");
    world_run(w, 16 * MINUTE_MS);
    late.t.same_day = true; /* Hours before the deadline, but its window closes behind it. */
    late.t.amount.n++;
    pay(w, &late, "late");
    assert_outlook(&late, "ND", 24);
    assert_non_null(strstr(late.note, "the same-day deadline has passed"));
    world_free(w);
}

/* A rule that became stricter refuses what comes, and keeps nothing back that was taken. */
static void test_rules_of_the_door(void **state)
{
    static struct originator_settings limited[2];
    (void)state;
    struct world *w = world_with_windows();
    struct payment before = sample(), again = sample(), behind = sample(), far = sample();
    struct arena a = ARENA_INIT;
    struct duty_read r;
    struct transfer_row row;

    pay(w, &before, "before");
    assert_int_equal(before.outcome, OUTCOME_ACCEPTED);
    memcpy(limited, w->settings->originators, sizeof limited);
    limited[0].sides = 1u << SIDE_DEBIT;
    w->settings->originators = limited;
    w->settings->shard.max_ahead_days = 30;
    world_apply_settings(w, 3);
    (void)world_elect(w);
    world_run(w, 100);
    pay(w, &behind, "behind");
    assert_int_equal(behind.outcome, OUTCOME_REJECTED);
    pay(w, &again, "before");
    assert_int_equal(again.outcome, OUTCOME_FOLDED); /* An id keeps its answer. */
    far.t = ach_sample_transfer(3);
    far.t.effective_date = day_of(2026, 12, 24);
    pay(w, &far, "far");
    assert_int_equal(far.outcome, OUTCOME_REJECTED);
    far.t.effective_date = day_of(2026, 12, 23);
    pay(w, &far, "far");
    assert_int_equal(far.outcome, OUTCOME_ACCEPTED);

    world_run(w, 16 * MINUTE_MS);
    assert_int_equal(duty_read_begin(&r, &w->kv, 91000019), SG_OK);
    assert_int_equal(state_transfer_by_id(&r.rows, span_str("before"), &a, &row), SG_OK);
    assert_int_equal(row.state, TRANSFER_SEALED);
    duty_read_end(&r);
    arena_release(&a);
    world_free(w);
}

/* 021000021, which the sample pays to, is what this one says. */
static struct participant directory_says;

static struct participant on_participant(void *impl, struct span file, struct aba rdfi)
{
    (void)impl;
    CHECK(span_is(file, "fedach"));
    return rdfi.n == 21000021 ? directory_says : (struct participant){.state = PARTICIPANT_KNOWN};
}

static void test_banks_that_are_not_there(void **state)
{
    static const struct {
        const char *reason;
        enum rdfi_policy unknown;
        struct participant says;
        enum outcome outcome;
        const char *note;
    } rows[] = {
        {"known", RDFI_REFUSE, {PARTICIPANT_KNOWN, {0}}, OUTCOME_ACCEPTED, ""},
        {"not read yet", RDFI_REFUSE, {PARTICIPANT_UNASKED, {0}}, OUTCOME_ACCEPTED, ""},
        {"absent, a hint",
         RDFI_HINT,
         {PARTICIPANT_ABSENT, {0}},
         OUTCOME_ACCEPTED,
         "is not in the Federal Reserve's directory"},
        {"absent, refused", RDFI_REFUSE, {PARTICIPANT_ABSENT, {0}}, OUTCOME_REJECTED, ""},
        {"moved",
         RDFI_REFUSE,
         {PARTICIPANT_MOVED, {11401533}},
         OUTCOME_ACCEPTED,
         "lists 011401533 as this bank's new routing number"},
    };
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct payment p = sample();
        struct world *w = world_new(1);
        w->settings->rdfi = (struct rdfi_settings){rows[i].unknown, span_str("fedach")};
        world_apply_settings(w, 2);
        (void)world_elect(w);
        world_run(w, 100);
        w->current->duties.env.participant = on_participant;
        directory_says = rows[i].says;
        pay(w, &p, "a");
        if (p.outcome != rows[i].outcome || (rows[i].note[0] == '\0') != (p.note[0] == '\0') ||
            strstr(p.note, rows[i].note) == NULL) {
            fail_msg("%s: %s", rows[i].reason, p.note);
        }
        world_free(w);
    }
}

/* Half a file would be paid, else. */
static void test_a_file_is_taken_as_a_whole(void **state)
{
    (void)state;
    struct payment p = sample();
    struct world *w = world_new(1);
    w->settings->rdfi = (struct rdfi_settings){RDFI_REFUSE, span_str("fedach")};
    world_apply_settings(w, 2);
    (void)world_elect(w);
    world_run(w, 100);
    w->current->duties.env.participant = on_participant;
    directory_says = (struct participant){.state = PARTICIPANT_ABSENT};
    pay(w, &p, "ach-1234567890-2611230930A-17");
    assert_int_equal(p.outcome, OUTCOME_ACCEPTED);
    assert_non_null(strstr(p.note, "is not in the Federal Reserve's directory"));
    world_free(w);
}

/* It is dated two days ahead and for the thirtieth day from then: so it was judged, and none of its payments is
 * refused. */
static void test_a_file_is_judged_by_its_own_day(void **state)
{
    (void)state;
    struct payment p = sample(), other = sample();
    struct world *w = world_new(1);
    w->settings->shard.max_ahead_days = 30;
    world_apply_settings(w, 2);
    (void)world_elect(w);
    world_run(w, 100);
    p.t.effective_date = day_of(2026, 12, 25);
    pay(w, &p, "ach-1234567890-2611250930A-17");
    assert_int_equal(p.outcome, OUTCOME_ACCEPTED);
    other.t.effective_date = day_of(2026, 12, 25);
    pay(w, &other, "of-nobody's-file");
    assert_int_equal(other.outcome, OUTCOME_REJECTED);
    world_free(w);
}

/* A reversal leaves with a window that is still open: today's were closed by hand. */
static void test_a_reversal_leaves_with_an_open_window(void **state)
{
    (void)state;
    struct world *w = world_with_windows();
    struct duties *d = &w->current->duties;
    struct transfer t = ach_sample_transfer(0);
    t.reverses = span_str("a");
    assert_int_equal(reversal_leaves_day(&d->windows, &t, 1), day_of(2026, 11, 23).n);
    world_close(w, "SD1");
    world_close(w, "ND");
    duties_told(d, COMMAND_CLOSE);
    world_run(w, 100);
    assert_int_equal(reversal_leaves_day(&d->windows, &t, 1), day_of(2026, 11, 24).n);
    d->windows.has_next = false;                 /* As a new leader has it, */
    w->clock.back_ms = duty_now_ms(&d->env) - 1; /* whose clock shows the first moment of 1970. */
    assert_int_equal(reversal_leaves_day(&d->windows, &t, 1), 0);
    world_free(w);
}

/* Not with a window that has no payments of its stream. */
static void test_a_reversal_leaves_with_its_stream(void **state)
{
    (void)state;
    struct span sd1 = span_str("SD1");
    struct stream_settings streams[] = {
        {.name = span_str("credits"), .side = SIDE_CREDIT, .windows = &sd1, .windows_count = 1},
        {.name = span_str("rest")}};
    struct world *w = world_new(1);
    w->settings->shard.windows_count = 2;
    w->settings->shard.streams = streams;
    w->settings->shard.streams_count = 2;
    world_apply_settings(w, 2);
    const struct windows *windows = &world_elect(w)->duties.windows;
    world_run(w, 100);
    struct transfer t[] = {ach_sample_transfer(0), ach_sample_transfer(3)};
    t[0].reverses = t[1].reverses = span_str("a");
    assert_int_equal(reversal_leaves_day(windows, t, 2), day_of(2026, 11, 23).n);
    world_run(w, 20 * MINUTE_MS); /* SD1 has closed. */
    assert_int_equal(reversal_leaves_day(windows, &t[0], 1), day_of(2026, 11, 24).n);
    assert_int_equal(reversal_leaves_day(windows, &t[1], 1), day_of(2026, 11, 23).n);
    assert_int_equal(reversal_leaves_day(windows, t, 2), day_of(2026, 11, 24).n);
    world_free(w);
}

/* People may close the later window first. The shard's next one is still SD1; what goes with ND alone waits for
 * tomorrow's. */
static void test_the_later_window_is_closed_first(void **state)
{
    (void)state;
    struct span nd = span_str("ND");
    struct stream_settings streams[] = {
        {.name = span_str("credits"), .side = SIDE_CREDIT, .windows = &nd, .windows_count = 1},
        {.name = span_str("rest")}};
    struct world *w = world_new(1);
    w->settings->shard.windows_count = 2;
    w->settings->shard.streams = streams;
    w->settings->shard.streams_count = 2;
    world_apply_settings(w, 2);
    struct duties *d = &world_elect(w)->duties;
    struct payment before = sample(), behind = sample(), other = sample();
    struct window_time next;
    world_run(w, 100);
    pay(w, &before, "before");
    assert_outlook(&before, "ND", 24);
    world_close(w, "ND");
    duties_told(d, COMMAND_CLOSE);
    world_run(w, 100);
    pay(w, &behind, "behind");
    assert_outlook(&behind, "ND", 25);
    other.t = ach_sample_transfer(3);
    pay(w, &other, "other");
    assert_outlook(&other, "SD1", 24);
    assert_int_equal(windows_next_of(&d->windows, &d->env.settings->s.shard.streams[0],
                                     windows_open_ms(&d->windows), &next),
                     SG_OK);
    assert_int_equal(next.day.n, day_of(2026, 11, 24).n);
    world_free(w);
}

/* Nobody knows when somebody lets it go. */
static void test_held(void **state)
{
    (void)state;
    struct world *w = world_with_windows();
    struct payment p = sample();
    p.t.hold = true;
    pay(w, &p, "a");
    assert_int_equal(p.outcome, OUTCOME_ACCEPTED);
    assert_outlook(&p, "", 0);
    world_free(w);
}

static void test_closed_by_hand(void **state)
{
    (void)state;
    struct world *w = world_new(1);
    struct payment p = sample();
    (void)world_elect(w);
    world_run(w, 100);
    pay(w, &p, "a");
    assert_outlook(&p, "", 0);
    world_free(w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_what_is_said_comes_true),
        cmocka_unit_test(test_at_the_close),
        cmocka_unit_test(test_held),
        cmocka_unit_test(test_same_day_too_late),
        cmocka_unit_test(test_rules_of_the_door),
        cmocka_unit_test(test_banks_that_are_not_there),
        cmocka_unit_test(test_a_file_is_taken_as_a_whole),
        cmocka_unit_test(test_closed_by_hand),
        cmocka_unit_test(test_a_file_is_judged_by_its_own_day),
        cmocka_unit_test(test_a_reversal_leaves_with_an_open_window),
        cmocka_unit_test(test_a_reversal_leaves_with_its_stream),
        cmocka_unit_test(test_the_later_window_is_closed_first),
    };
    logger_set_level(LOG_ERROR);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
