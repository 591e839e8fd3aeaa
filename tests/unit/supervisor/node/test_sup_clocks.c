/* Which clock is right, from what heartbeats tell. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "supervisor/node/clocks.h"

#define NOW_MS 1000000u
#define WALL_MS 1800000000000ll /* 2027 */
#define HOUR_MS 3600000ll
#define UNKNOWN INT64_MIN
#define SILENT (INT64_MIN + 1)
#define IN_1970 (5000 - WALL_MS)

static const struct {
    const char *reason;
    int64_t offsets_ms[5]; /* Of members 2 to 5, of ours (member 1) the first: 0. */
    size_t count;
    enum duty_clock verdict;
    int64_t back_ms;
    uint32_t off;
} rows[] = {
    {"no other was heard", {0, UNKNOWN, UNKNOWN}, 3, DUTY_CLOCK_UNKNOWN, 0, 0},
    {"two of five are no majority", {0, 5, UNKNOWN, UNKNOWN, UNKNOWN}, 5, DUTY_CLOCK_UNKNOWN, 0, 0},
    {"the others tell no clock", {0, SILENT, SILENT}, 3, DUTY_CLOCK_GOOD, 0, 0},
    {"all alike", {0, 300, -400}, 3, DUTY_CLOCK_GOOD, 0, 0},
    {"20 hours ahead of both", {0, -20 * HOUR_MS, -20 * HOUR_MS - 10}, 3, DUTY_CLOCK_OFF, 20 * HOUR_MS, 1},
    {"three days behind both", {0, 72 * HOUR_MS, 72 * HOUR_MS}, 3, DUTY_CLOCK_OFF, -72 * HOUR_MS, 1},
    {"another is off", {0, 100, 20 * HOUR_MS}, 3, DUTY_CLOCK_GOOD, 0, 4},
    {"at the limit", {0, 2000, 2000}, 3, DUTY_CLOCK_GOOD, 0, 0},
    {"over the limit", {0, 2001, 2001}, 3, DUTY_CLOCK_OFF, -2001, 1},
    {"three times: the middle one is right", {0, HOUR_MS, -HOUR_MS}, 3, DUTY_CLOCK_GOOD, 0, 6},
    {"three times, and ours is the last", {0, -HOUR_MS, -2 * HOUR_MS}, 3, DUTY_CLOCK_OFF, HOUR_MS, 1 | 4},
    {"two that agree", {0, -1500, UNKNOWN}, 3, DUTY_CLOCK_GOOD, 0, 0},
    {"two that differ, ours ahead: it is taken back",
     {0, -HOUR_MS, UNKNOWN},
     3,
     DUTY_CLOCK_UNSURE,
     HOUR_MS,
     0},
    {"two that differ, ours behind: it is the later", {0, HOUR_MS, UNKNOWN}, 3, DUTY_CLOCK_UNSURE, 0, 0},
    {"1970 is no time: ours is right", {0, IN_1970, UNKNOWN}, 3, DUTY_CLOCK_GOOD, 0, 2},
    {"two of 1970: ours is right", {0, IN_1970, IN_1970}, 3, DUTY_CLOCK_GOOD, 0, 6},
    {"two camps", {0, 10, -HOUR_MS, -HOUR_MS}, 4, DUTY_CLOCK_UNSURE, HOUR_MS, 0},
    {"four, no majority, ours is the later of the middle two",
     {0, 5 * HOUR_MS, 5 * HOUR_MS, -HOUR_MS},
     4,
     DUTY_CLOCK_UNSURE,
     0,
     8},
    {"two in the middle, and ours is neither",
     {0, 5 * HOUR_MS, 6 * HOUR_MS, 7 * HOUR_MS},
     4,
     DUTY_CLOCK_OFF,
     -5 * HOUR_MS,
     1 | 8},
    {"three of five", {0, 5, 10, HOUR_MS, -HOUR_MS}, 5, DUTY_CLOCK_GOOD, 0, 8 | 16},
};

static void board_init(struct clock_board *b, size_t count)
{
    *b = (struct clock_board){.count = 0};
    clock_init(b, 0);
    clock_members(b, 0, count, count);
}

/* It answered at once. */
static void hear(struct clock_board *b, size_t member, int64_t offset_ms, uint64_t now_ms)
{
    struct clock_beat beat = {.wall_ms = WALL_MS + offset_ms, .mono_ms = 77, .echo_mono_ms = now_ms};
    beat.wall_ms = offset_ms == SILENT ? 0 : beat.wall_ms;
    if (offset_ms != UNKNOWN) {
        clock_hear(b, member, &beat, now_ms);
    }
}

static void test_judgements(void **state)
{
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        struct clock_board b;
        board_init(&b, rows[i].count);
        for (size_t m = 1; m < rows[i].count; m++) {
            hear(&b, m, rows[i].offsets_ms[m], NOW_MS);
        }
        struct clock_judgement j = clock_judge(&b, NOW_MS, WALL_MS);
        if (j.own.verdict != rows[i].verdict || j.own.back_ms != rows[i].back_ms || j.off != rows[i].off) {
            fail_msg("%s: %s, back %lld, off %u", rows[i].reason, clock_verdict_name(j.own.verdict),
                     (long long)j.own.back_ms, j.off);
        }
    }
}

/* A standby has the same wrong clock as we: of the two that vote and are heard nobody knows which is right, all the same. */
static void test_a_standby_decides_nothing(void **state)
{
    struct clock_board b;
    (void)state;
    board_init(&b, 4);
    clock_members(&b, 0, 4, 3);
    clock_pass_over(&b, 1u << 3);
    hear(&b, 3, 0, NOW_MS);
    assert_int_equal(clock_judge(&b, NOW_MS, WALL_MS).own.verdict, DUTY_CLOCK_UNKNOWN);
    hear(&b, 1, -HOUR_MS, NOW_MS);
    struct clock_judgement j = clock_judge(&b, NOW_MS, WALL_MS);
    assert_int_equal(j.own.verdict, DUTY_CLOCK_UNSURE);
    assert_int_equal(j.own.back_ms, HOUR_MS);
}

/* Ours reads 1970: the others say by how much it is off. */
static void test_ours_of_1970(void **state)
{
    struct clock_board b;
    (void)state;
    board_init(&b, 3);
    hear(&b, 1, 0, NOW_MS);
    struct clock_judgement j = clock_judge(&b, NOW_MS, 5000);
    assert_int_equal(j.own.verdict, DUTY_CLOCK_OFF);
    assert_int_equal(j.own.back_ms, 5000 - WALL_MS);
    assert_int_equal(j.off, 1);
}

/* Our clock is set forward: it shows before any heartbeat. */
static void test_a_jump_shows_at_once(void **state)
{
    struct clock_board b;
    (void)state;
    board_init(&b, 3);
    hear(&b, 1, 0, NOW_MS);
    hear(&b, 2, 0, NOW_MS);
    assert_int_equal(clock_judge(&b, NOW_MS + 400, WALL_MS + 400).own.verdict, DUTY_CLOCK_GOOD);
    assert_int_equal(clock_judge(&b, NOW_MS + 400, WALL_MS + HOUR_MS).own.verdict, DUTY_CLOCK_OFF);
}

static void test_old_samples_are_unknown(void **state)
{
    struct clock_board b;
    (void)state;
    board_init(&b, 3);
    hear(&b, 1, 0, NOW_MS);
    hear(&b, 2, 0, NOW_MS);
    assert_int_equal(clock_judge(&b, NOW_MS + CLOCK_SAMPLE_MAX_MS, WALL_MS + CLOCK_SAMPLE_MAX_MS).own.verdict,
                     DUTY_CLOCK_GOOD);
    assert_int_equal(
        clock_judge(&b, NOW_MS + CLOCK_SAMPLE_MAX_MS + 1, WALL_MS + CLOCK_SAMPLE_MAX_MS).own.verdict,
        DUTY_CLOCK_UNKNOWN);
    clock_forget(&b, 2);
    assert_int_equal(clock_judge(&b, NOW_MS, WALL_MS).own.verdict, DUTY_CLOCK_GOOD);
    clock_forget(&b, 1);
    assert_int_equal(clock_judge(&b, NOW_MS, WALL_MS).own.verdict, DUTY_CLOCK_UNKNOWN);
}

/* A program that tells no clock is replaced by one that does, and then nobody hears it. */
static void test_once_silent(void **state)
{
    struct clock_board b;
    (void)state;
    board_init(&b, 3);
    hear(&b, 1, SILENT, NOW_MS);
    assert_int_equal(clock_judge(&b, NOW_MS, WALL_MS).own.verdict, DUTY_CLOCK_GOOD);
    hear(&b, 1, 0, NOW_MS);
    assert_int_equal(clock_judge(&b, NOW_MS + CLOCK_SAMPLE_MAX_MS + 1, WALL_MS).own.verdict,
                     DUTY_CLOCK_UNKNOWN);
}

/* Half of the way there and back is taken for the way here, and is what it may be wrong by. */
static void test_hearing(void **state)
{
    struct clock_board b;
    const struct clock_sample *s = &b.of[1];
    struct clock_beat echo = {0};
    (void)state;
    board_init(&b, 3);
    clock_echo(&b, 1, &echo, 900);
    assert_int_equal(echo.echo_mono_ms, 0);
    struct clock_beat first = {.wall_ms = WALL_MS, .mono_ms = 700};
    clock_hear(&b, 1, &first, 1000);
    assert_int_equal(s->at_ms, 0); /* It has not heard of us yet. */
    clock_echo(&b, 1, &echo, 1300);
    assert_int_equal(echo.echo_mono_ms, 700);
    assert_int_equal(echo.echo_held_ms, 300);
    /* We sent at 1000; it held that for 300 ms; here it is 1400: 100 ms on the way. */
    struct clock_beat second = {
        .wall_ms = WALL_MS + 400, .mono_ms = 1100, .echo_mono_ms = 1000, .echo_held_ms = 300};
    clock_hear(&b, 1, &second, 1400);
    assert_int_equal(s->offset_ms, WALL_MS + 450 - 1400);
    assert_int_equal(s->error_ms, 50);
    assert_int_equal(s->at_ms, 1400);
    /* A worse one waits until this one is old; too long on its way, or impossible: never. */
    struct clock_beat worse = {.wall_ms = WALL_MS, .mono_ms = 9, .echo_mono_ms = 1000, .echo_held_ms = 0};
    clock_hear(&b, 1, &worse, 2000);
    assert_int_equal(s->at_ms, 1400);
    worse.echo_mono_ms = 3500;
    clock_hear(&b, 1, &worse, 1401 + CLOCK_SAMPLE_MAX_MS / 2);
    assert_int_equal(s->at_ms, 1401 + CLOCK_SAMPLE_MAX_MS / 2);
    worse.echo_mono_ms = 20000;
    clock_hear(&b, 1, &worse, 20000 + CLOCK_WAY_MAX_MS + 1);
    worse.echo_mono_ms = 999999;
    clock_hear(&b, 1, &worse, 20000);
    worse.echo_mono_ms = 1000;
    worse.echo_held_ms = 50000;
    clock_hear(&b, 1, &worse, 20000);
    assert_int_equal(s->at_ms, 1401 + CLOCK_SAMPLE_MAX_MS / 2);
}

/* By so much as a sample may be wrong, nobody is off. */
static void test_doubt_is_no_verdict(void **state)
{
    struct clock_board b;
    struct clock_beat slow = {.wall_ms = WALL_MS - 3000 - 1000, .echo_mono_ms = NOW_MS - 2000};
    (void)state;
    board_init(&b, 3);
    clock_hear(&b, 1, &slow, NOW_MS);
    clock_hear(&b, 2, &slow, NOW_MS);
    assert_int_equal(clock_judge(&b, NOW_MS, WALL_MS).own.verdict, DUTY_CLOCK_GOOD);
    assert_int_equal(clock_judge(&b, NOW_MS, WALL_MS + 1).own.verdict, DUTY_CLOCK_OFF);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_judgements),
        cmocka_unit_test(test_a_standby_decides_nothing),
        cmocka_unit_test(test_ours_of_1970),
        cmocka_unit_test(test_a_jump_shows_at_once),
        cmocka_unit_test(test_old_samples_are_unknown),
        cmocka_unit_test(test_once_silent),
        cmocka_unit_test(test_hearing),
        cmocka_unit_test(test_doubt_is_no_verdict),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
