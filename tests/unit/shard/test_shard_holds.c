/* What people hold stays here until they let it go or its time is over, whoever leads, and at whatever moment of
 * an upload the word comes; then it goes, once. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <stdio.h>
#include <string.h>

#include "tests/support/ach_sample.h"
#include "tests/support/duty_world.h"

#define SECOND_MS UINT64_C(1000)
#define MINUTE_MS (60 * SECOND_MS)
#define HOUR_MS (60 * MINUTE_MS)

static void told(struct world *w, enum command_kind kind)
{
    if (w->current != NULL) {
        duties_told(&w->current->duties, kind);
    }
}

/* window NULL: the shard. */
static void hold(struct world *w, const char *window, uint64_t for_ms)
{
    struct command c = {.kind = COMMAND_SUSPEND, .by = span_str("user/ann")};
    c.suspend.shard = window == NULL;
    c.suspend.reason = span_str("who is that");
    c.suspend.for_ms = (int64_t)for_ms;
    (void)snprintf(c.suspend.window, sizeof c.suspend.window, "%s", window == NULL ? "" : window);
    assert_int_equal(world_apply(w, &c), SG_OK);
    told(w, COMMAND_SUSPEND);
}

static void release(struct world *w, bool is_shard)
{
    struct command c = {.kind = COMMAND_RELEASE, .release.shard = is_shard};
    assert_int_equal(world_apply(w, &c), SG_OK);
    told(w, COMMAND_RELEASE);
}

/* --- A shard -------------------------------------------------------------------------- */

/* Its windows close and their files are made, as dated as ever. The next leader knows of it, and ends it. */
static void test_a_shard_until_its_time_is_over(void **state)
{
    (void)state;
    struct world *w = world_new(1);
    struct arena a = ARENA_INIT;
    struct day today = zone_local(&w->zone, loop_wall_ms(w->loop)).day;
    (void)world_elect(w);
    hold(w, NULL, HOUR_MS);
    world_submit_samples(w, "t");
    world_close(w, "M1");
    told(w, COMMAND_CLOSE);
    world_run(w, 30 * MINUTE_MS);
    assert_int_equal(world_file_state(w, 1), FILE_SEALED);
    assert_int_equal(world_file_row(w, 1, &a).seal.creation_day.n, today.n);
    assert_int_equal(world_file_row(w, 1, &a).attempts_count, 0);
    assert_int_equal(world_staged(w, ""), 0);
    world_kill(w->current);
    (void)world_elect(w);
    world_run(w, 29 * MINUTE_MS);
    assert_int_equal(world_file_state(w, 1), FILE_SEALED);
    size_t proposed = w->proposed_count;
    world_run(w, 2 * MINUTE_MS);
    assert_int_equal(world_events(w, "shard.released"), 1);
    assert_int_equal(world_file_state(w, 1), FILE_UPLOADED);
    world_must_deliver_once(w, 1);
    assert_in_range(w->proposed_count - proposed, 1, 8);
    arena_release(&a);
    world_free(w);
}

/* More payments than one command lets go, and a file: the next leader ends each hold at its time. */
static void test_payments_and_a_file_until_their_time_is_over(void **state)
{
    (void)state;
    enum { MANY = HOLDS_ENDED_MAX + 3 };
    struct world *w = world_new(1);
    struct arena a = ARENA_INIT;
    struct transfer t = ach_sample_transfer(0);
    (void)world_elect(w);
    world_submit_samples(w, "t");
    hold(w, NULL, MINUTE_MS);
    world_close(w, "M1");
    told(w, COMMAND_CLOSE);
    world_run(w, SECOND_MS);
    struct command c = {.kind = COMMAND_SUSPEND,
                        .suspend = {.shard = true, .file = 1, .reason = span_str("look")}};
    c.suspend.for_ms = (int64_t)(20 * MINUTE_MS);
    assert_int_equal(world_apply(w, &c), SG_OK);
    for (unsigned i = 0; i < MANY; i++) {
        t.id = span_str(arena_printf(&a, "held-%u", i));
        c = (struct command){.kind = COMMAND_SUBMIT, .submit = {.transfers = &t, .transfers_count = 1}};
        assert_int_equal(world_apply(w, &c), SG_OK);
        c = (struct command){.kind = COMMAND_SCREEN,
                             .screen = {.verdict = SCREEN_HOLD, .id = t.id, .reason = span_str("look")}};
        c.screen.for_ms = (int64_t)((i == 0 ? 30 : 10) * MINUTE_MS);
        assert_int_equal(world_apply(w, &c), SG_OK);
    }
    world_kill(w->current);
    (void)world_elect(w);
    world_run(w, 9 * MINUTE_MS);
    assert_int_equal(world_events(w, "transfer.released"), 0);
    world_run(w, 2 * MINUTE_MS);
    assert_int_equal(world_events(w, "transfer.released"), MANY - 1);
    assert_int_equal(world_file_state(w, 1), FILE_SEALED);
    world_run(w, 10 * MINUTE_MS);
    assert_int_equal(world_file_state(w, 1), FILE_UPLOADED);
    assert_int_equal(world_events(w, "transfer.released"), MANY - 1);
    world_run(w, 10 * MINUTE_MS);
    assert_int_equal(world_events(w, "transfer.released"), MANY);
    arena_release(&a);
    world_free(w);
}

/* --- In the middle of an upload ------------------------------------------------------------ */

static const struct moment {
    const char *reason;
    enum bank_class promise;
    enum bank_op op; /* The word comes while this request is under way, */
    const char *end; /* about a name that ends so. */
    enum file_state state;
    bool is_sent;
} moments[] = {
    {"its witness is written", BANK_CLASS_FULL, BANK_CREATE, ".wit", FILE_CLAIMED, false},
    {"its copy is written: nobody moves that", BANK_CLASS_FULL, BANK_CREATE, ".part", FILE_CLAIMED, false},
    {"its copy is staged: anybody may move it, and its leader goes on", BANK_CLASS_FULL, BANK_STAT, ".part",
     FILE_UPLOADED, true},
    {"it is moved", BANK_CLASS_FULL, BANK_RENAME, ".part", FILE_UPLOADED, true},
    {"class hold: staged, and not pushed", BANK_CLASS_HOLD, BANK_STAT, ".part", FILE_STAGED, false},
    {"class hold: pushed", BANK_CLASS_HOLD, BANK_RENAME, ".part", FILE_UPLOADED, true},
    {"class direct: claimed", BANK_CLASS_DIRECT, BANK_STAT, "", FILE_CLAIMED, false},
    {"class direct: it is written", BANK_CLASS_DIRECT, BANK_WRITE, "", FILE_UPLOADED, true},
};

static const struct moment *awaited; /* NULL: it has come. */

static bool ends_with(const char *name, const char *end)
{
    size_t n = strlen(name);
    return n >= strlen(end) && strcmp(name + n - strlen(end), end) == 0;
}

static enum world_verdict hold_then(struct world *w, const struct world_leader *l,
                                    const struct bank_request *r)
{
    (void)l;
    if (awaited != NULL && r->op == awaited->op && ends_with(r->name, awaited->end)) {
        awaited = NULL;
        hold(w, NULL, 24 * HOUR_MS);
    }
    return WORLD_RUN;
}

static void test_the_word_comes_during_an_upload(void **state)
{
    (void)state;
    for (size_t i = 0; i < sizeof moments / sizeof moments[0]; i++) {
        size_t others;
        struct world *w = world_promising(moments[i].promise);
        print_message("%s\n", moments[i].reason);
        awaited = &moments[i];
        w->on_request = hold_then;
        (void)world_elect(w);
        world_run(w, 10 * MINUTE_MS);
        assert_null(awaited);
        assert_int_equal(world_file_state(w, 1), moments[i].state);
        assert_int_equal(world_delivered(w, 1, &others), moments[i].is_sent);
        size_t requests = w->trace.n;
        size_t proposed = w->proposed_count;
        world_run(w, HOUR_MS);
        if (!moments[i].is_sent) { /* It waits, and does not try again and again. */
            assert_int_equal(w->trace.n, requests);
            assert_int_equal(w->proposed_count, proposed);
        }
        release(w, true);
        world_run(w, 10 * MINUTE_MS);
        assert_int_equal(world_file_state(w, 1), FILE_UPLOADED);
        world_must_deliver_once(w, 1);
        world_free(w);
    }
}

/* --- Windows ---------------------------------------------------------------------------------- */

/* Monday, 23 November 2026, 10:00 in New York; SD1 10:15, ND 16:15. */
static struct world *world_with_windows(void)
{
    struct world *w = world_new(1);
    w->settings->shard.windows_count = 2;
    world_apply_settings(w, 2);
    world_submit_samples(w, "t");
    (void)world_elect(w);
    return w;
}

static void test_the_files_of_the_next_window(void **state)
{
    static const struct {
        const char *reason, *window;
        uint64_t for_ms;
        enum file_state at_once, later; /* After 20 minutes, and after three hours. */
    } rows[] = {
        {"whichever comes", "", 2 * HOUR_MS, FILE_HOLD, FILE_UPLOADED},
        {"by its name", "SD1", 2 * HOUR_MS, FILE_HOLD, FILE_UPLOADED},
        {"another one", "ND", 10 * HOUR_MS, FILE_UPLOADED, FILE_UPLOADED},
        {"over before it closes", "", 10 * MINUTE_MS, FILE_UPLOADED, FILE_UPLOADED},
        {"for longer", "SD1", 10 * HOUR_MS, FILE_HOLD, FILE_HOLD},
    };
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct world *w = world_with_windows();
        print_message("%s\n", rows[i].reason);
        hold(w, rows[i].window, rows[i].for_ms);
        world_run(w, 20 * MINUTE_MS);
        assert_int_equal(world_file_state(w, 1), rows[i].at_once);
        world_run(w, 160 * MINUTE_MS);
        assert_int_equal(world_file_state(w, 1), rows[i].later);
        if (rows[i].later == FILE_HOLD) {
            release(w, false);
            world_run(w, MINUTE_MS);
        }
        assert_int_equal(world_file_state(w, 1), FILE_UPLOADED);
        world_must_deliver_once(w, 1);
        /* It was for one close: what comes by the next one goes. */
        world_submit_samples(w, "u");
        world_run(w, 4 * HOUR_MS);
        assert_int_equal(world_file_state(w, 2),
                         strcmp(rows[i].window, "ND") == 0 ? FILE_HOLD : FILE_UPLOADED);
        world_free(w);
    }
}

/* New settings don't have the window that it waited for: the next one that closes has it. */
static void test_a_window_that_is_no_more(void **state)
{
    (void)state;
    struct world *w = world_new(1);
    struct window_row row;
    w->settings->shard.windows[0] =
        (struct window_settings){.name = span_str("ND"), .close_minute = 17 * 60, .upload_by_minute = -1};
    w->settings->shard.windows_count = 1;
    world_apply_settings(w, 2);
    (void)world_elect(w);
    hold(w, "ND", 24 * HOUR_MS);
    w->settings->shard.windows[0].name = span_str("LATE");
    world_apply_settings(w, 3);
    world_close(w, "LATE");
    assert_true(world_window(w, "LATE", zone_local(&w->zone, loop_wall_ms(w->loop)).day, &row));
    assert_true(row.hold);
    world_free(w);
}

/* By a clock that the others don't confirm no hold is over. */
static void test_a_wrong_clock_ends_nothing(void **state)
{
    (void)state;
    struct world *w = world_promising(BANK_CLASS_FULL);
    w->clock = (struct duty_clock_view){DUTY_CLOCK_OFF, 0, 0};
    hold(w, NULL, MINUTE_MS);
    (void)world_elect(w);
    world_run(w, 10 * MINUTE_MS);
    assert_int_equal(world_events(w, "shard.released"), 0);
    w->clock = (struct duty_clock_view){DUTY_CLOCK_GOOD, 0, 0};
    world_run(w, 2 * MINUTE_MS);
    assert_int_equal(world_events(w, "shard.released"), 1);
    world_free(w);
}

/* The node samples the verdict on its clock, and may never see that it was in doubt. */
static void test_settings_wait_no_longer_than_the_clock_is_in_doubt(void **state)
{
    (void)state;
    struct world *w = world_promising(BANK_CLASS_FULL);
    w->settings->shard.windows_count = 1;
    world_apply_settings(w, 20);
    struct duty_env *e = &world_elect(w)->duties.env;
    world_run(w, 10 * MINUTE_MS);
    w->clock.verdict = DUTY_CLOCK_UNKNOWN;
    world_settings(w, 21);
    duty_wake(e, DUTY_CONFIGURE);
    world_run(w, 1);
    assert_int_equal(e->settings->s.version, 20);
    w->clock.verdict = DUTY_CLOCK_GOOD;
    world_run(w, 2 * SETTINGS_LOOK_MS);
    assert_int_equal(e->settings->s.version, 21);
    world_free(w);
}

static enum sg_err submit_err;

static void on_done(struct shard_submit *s, enum sg_err err, const struct submit_result *results)
{
    (void)s;
    (void)results;
    submit_err = err;
}

static void assert_submit(struct world *w, enum duty_clock clock, enum sg_err err)
{
    struct transfer t = ach_sample_transfer(0);
    struct shard_submit s = {.transfers = &t, .transfers_count = 1, .done = on_done};
    submit_err = SG_TIMEOUT;
    w->clock = (struct duty_clock_view){clock, 0, 0};
    submitter_add(&w->current->duties.submitter, &s);
    world_run(w, SECOND_MS);
    assert_int_equal(submit_err, err);
}

/* Limits that go by days wait for a leader that knows the day. */
static void test_a_wrong_clock_counts_no_days(void **state)
{
    (void)state;
    struct world *w = world_new(1);
    struct exposure_settings limit = {.name = span_str("enough"), .days = 1, .hard = {AMOUNT_MAX_CENTS}};
    (void)world_elect(w);
    world_run(w, SECOND_MS);
    assert_submit(w, DUTY_CLOCK_UNKNOWN, SG_OK); /* Nobody asks for the day. */
    w->settings->shard.exposure = &limit;
    w->settings->shard.exposure_count = 1;
    world_apply_settings(w, 2);
    world_kill(w->current);
    (void)world_elect(w);
    world_run(w, SECOND_MS);
    assert_submit(w, DUTY_CLOCK_UNKNOWN, SG_UNAVAILABLE);
    assert_submit(w, DUTY_CLOCK_GOOD, SG_OK);
    world_free(w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_shard_until_its_time_is_over),
        cmocka_unit_test(test_payments_and_a_file_until_their_time_is_over),
        cmocka_unit_test(test_the_word_comes_during_an_upload),
        cmocka_unit_test(test_the_files_of_the_next_window),
        cmocka_unit_test(test_a_window_that_is_no_more),
        cmocka_unit_test(test_a_wrong_clock_ends_nothing),
        cmocka_unit_test(test_settings_wait_no_longer_than_the_clock_is_in_doubt),
        cmocka_unit_test(test_a_wrong_clock_counts_no_days),
    };
    hash_init();
    return cmocka_run_group_tests(tests, NULL, NULL);
}
