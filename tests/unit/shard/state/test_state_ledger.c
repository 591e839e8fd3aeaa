/* The shard's money by time: what stands where a quarter of an hour begins, wrong clocks, files that are
 * sealed in steps, and counting it all anew. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <stdio.h>
#include <string.h>

#include "proto/level.h"
#include "tests/support/ach_sample.h"
#include "tests/support/state_rig.h"

#define QUARTER_MS INT64_C(900000)
#define TEN_MS (INT64_C(1795428000000)) /* 2026-11-23T10:00Z */

struct world {
    struct state_rig rig;
    unsigned ids;
};

static void open_world(struct world *w)
{
    *w = (struct world){.ids = 0};
    struct command level = {.kind = COMMAND_LEVEL, .level_change = {.to = LEVEL_LEDGER}};
    state_rig_init(&w->rig);
    assert_int_equal(state_rig_apply(&w->rig, &level).err, SG_OK);
    w->rig.level = LEVEL_LEDGER;
    state_rig_settings(&w->rig, state_rig_sample_settings(1), SG_OK);
}

static struct command_result apply(struct world *w, struct command *c, int64_t time_ms)
{
    char why[256];
    w->rig.time_ms = time_ms;
    struct command_result r = state_rig_apply(&w->rig, c);
    if (r.err != SG_OK) {
        fail_msg("%s", span_cstr(r.reason, why, sizeof why));
    }
    return r;
}

/* A credit of so many cents. */
static void submit(struct world *w, int64_t cents, int64_t time_ms)
{
    char id[16];
    struct transfer t = ach_sample_transfer(0);
    struct command c = {.kind = COMMAND_SUBMIT};
    (void)snprintf(id, sizeof id, "id-%u", w->ids++);
    t.id = span_str(id);
    t.amount.n = cents;
    c.submit.transfers = &t;
    c.submit.transfers_count = 1;
    struct command_result r = apply(w, &c, time_ms);
    assert_int_equal(r.results[0].outcome, OUTCOME_ACCEPTED);
}

static void close_window(struct world *w, const char *name, int64_t time_ms)
{
    struct command c = {.kind = COMMAND_CLOSE,
                        .close = {.window = {.day = day_of(2026, 11, 23)}, .manual = true}};
    (void)snprintf(c.close.window.name, sizeof c.close.window.name, "%s", name);
    (void)apply(w, &c, time_ms);
}

static void seal(struct world *w, const char *name, int64_t time_ms)
{
    struct window_id id = {.day = day_of(2026, 11, 23)};
    struct arena a = ARENA_INIT;
    struct command c;
    (void)snprintf(id.name, sizeof id.name, "%s", name);
    assert_true(state_rig_next_seal(&w->rig, &id, &a, &c));
    (void)apply(w, &c, time_ms);
    arena_release(&a);
}

static void assert_ledger(struct world *w, int64_t time_ms, int64_t accepted, int64_t pending, int64_t sealed)
{
    struct rows rows;
    struct ledger_row row;
    state_rig_read(&w->rig, &rows);
    assert_int_equal(state_ledger_at(&rows, time_ms, &row), SG_OK);
    state_rig_read_end(&rows);
    assert_int_equal(row.accepted.credit.n, accepted);
    assert_int_equal(row.pending.credit.n, pending);
    assert_int_equal(row.sealed.credit.n, sealed);
}

static void keeps_what_was_there_before(void **state)
{
    struct world w;
    (void)state;
    open_world(&w);
    submit(&w, 100, TEN_MS + 1);
    submit(&w, 20, TEN_MS + QUARTER_MS - 1); /* The last of its quarter. */
    submit(&w, 3, TEN_MS + QUARTER_MS);      /* The first of the next. */
    close_window(&w, "SD1", TEN_MS + 3 * QUARTER_MS);
    seal(&w, "SD1", TEN_MS + 4 * QUARTER_MS);
    static const struct {
        const char *reason;
        int64_t quarters, accepted, pending, sealed;
    } rows[] = {
        {"before everything", -100, 0, 0, 0},
        {"as the first quarter began", 0, 0, 0, 0},
        {"the next one", 1, 120, 120, 0},
        {"one in which nothing happened: as the one behind it began", 2, 123, 123, 0},
        {"a close moves nothing", 4, 123, 123, 0},
        {"now", 5, 123, 0, 123},
        {"a time to come", 5000, 123, 0, 123},
    };
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        print_message("%s\n", rows[i].reason);
        assert_ledger(&w, TEN_MS + rows[i].quarters * QUARTER_MS, rows[i].accepted, rows[i].pending,
                      rows[i].sealed);
    }
    state_rig_release(&w.rig);
}

/* Held or let go alone in its quarter of an hour it counts all the same: a day that is over stays as it was. */
static void knows_what_was_held(void **state)
{
    struct world w;
    struct rows rows;
    struct ledger_row before;
    struct ledger_row after;
    (void)state;
    open_world(&w);
    submit(&w, 100, TEN_MS);
    struct command c = {
        .kind = COMMAND_SCREEN,
        .screen = {.verdict = SCREEN_HOLD, .id = span_str("id-0"), .reason = span_str("who")}};
    (void)apply(&w, &c, TEN_MS + QUARTER_MS);
    c.screen.verdict = SCREEN_RELEASE;
    (void)apply(&w, &c, TEN_MS + 3 * QUARTER_MS);
    state_rig_read(&w.rig, &rows);
    assert_int_equal(state_ledger_at(&rows, TEN_MS + QUARTER_MS, &before), SG_OK);
    assert_int_equal(state_ledger_at(&rows, TEN_MS + 2 * QUARTER_MS, &after), SG_OK);
    state_rig_read_end(&rows);
    assert_int_equal(before.held.count, 0);
    assert_int_equal(after.held.count, 1);
    state_rig_release(&w.rig);
}

/* A leader whose clock is behind counts in the quarter that has begun; one that was ahead is put right by
 * the next window, which only a confirmed clock closes. */
static void outlives_wrong_clocks(void **state)
{
    const int64_t year_ms = INT64_C(365) * 24 * 4 * QUARTER_MS;
    struct world w;
    (void)state;
    open_world(&w);
    submit(&w, 100, TEN_MS);
    submit(&w, 20, 1000); /* 1970. */
    assert_ledger(&w, TEN_MS, 0, 0, 0);
    assert_ledger(&w, TEN_MS + QUARTER_MS, 120, 120, 0);
    for (int i = 0; i < 2 * LEDGER_BACK_MAX; i++) {
        submit(&w, 1, TEN_MS + year_ms + i * QUARTER_MS);
    }
    submit(&w, 3000, TEN_MS + 4 * QUARTER_MS);
    assert_ledger(&w, TEN_MS + 5 * QUARTER_MS, 120, 120, 0); /* Not yet. */
    for (int i = 0; i < 3; i++) {
        char name[16];
        (void)snprintf(name, sizeof name, "M%d", i);
        close_window(&w, name, TEN_MS + 5 * QUARTER_MS);
    }
    assert_ledger(&w, TEN_MS + 5 * QUARTER_MS, 120, 120, 0);
    assert_ledger(&w, TEN_MS + 6 * QUARTER_MS, 3120 + 2 * LEDGER_BACK_MAX, 3120 + 2 * LEDGER_BACK_MAX, 0);
    submit(&w, 5, TEN_MS + 6 * QUARTER_MS);
    assert_ledger(&w, TEN_MS + 6 * QUARTER_MS, 3120 + 2 * LEDGER_BACK_MAX, 3120 + 2 * LEDGER_BACK_MAX, 0);
    state_rig_release(&w.rig);
}

/* Between two steps of a file a quarter would begin with half of it. */
static void tears_no_file_in_two(void **state)
{
    struct world w;
    struct arena a = ARENA_INIT;
    struct command c;
    struct window_id id = {.day = day_of(2026, 11, 23), .name = "SD1"};
    (void)state;
    open_world(&w);
    submit(&w, 100, TEN_MS);
    submit(&w, 20, TEN_MS);
    close_window(&w, "SD1", TEN_MS);
    assert_true(state_rig_next_seal(&w.rig, &id, &a, &c));
    c.seal.in_steps = true;
    (void)apply(&w, &c, TEN_MS);
    for (uint32_t i = 0; i < 4; i++) { /* Two are judged, then taken, one by one. */
        struct command step = {.kind = COMMAND_SEAL_STEP, .seal_step = {.file = 1, .from = i, .count = 1}};
        (void)apply(&w, &step, TEN_MS + (i + 1) * QUARTER_MS);
        submit(&w, 1000, TEN_MS + (i + 1) * QUARTER_MS);
    }
    /* The quarters of the first three steps have no begin of their own; with the fourth the file was there. */
    assert_ledger(&w, TEN_MS + QUARTER_MS, 3120, 3000, 120);
    assert_ledger(&w, TEN_MS + 5 * QUARTER_MS, 4120, 4000, 120);
    arena_release(&a);
    state_rig_release(&w.rig);
}

/* --- Counting anew ------------------------------------------------------------------------------- */

static bool adds_up(struct world *w, char why[LEDGER_WHY_SIZE])
{
    struct rows rows;
    struct ledger_count count;
    state_rig_read(&w->rig, &rows);
    assert_int_equal(state_ledger_count_begin(&rows, &count), SG_OK);
    while (!count.is_done) {
        assert_int_equal(state_ledger_count(&rows, &count, 2), SG_OK);
    }
    state_rig_read_end(&rows);
    return state_ledger_adds_up(&count, why);
}

/* As a fault of apply would leave them. */
static void spoil_counters(struct world *w)
{
    struct rows rows;
    struct counters_row c;
    struct bytes value = BYTES_NONE;
    struct kv_txn *txn;
    uint8_t key[9];
    state_rig_read(&w->rig, &rows);
    assert_int_equal(state_counters(&rows, &c), SG_OK);
    state_rig_read_end(&rows);
    c.sealed_credit.n--;
    c.pending_credit.n++;
    counters_row_encode(&c, &value);
    be64_put(key, STATE_RIG_GROUP);
    key[8] = 1; /* TABLE_COUNTERS */
    assert_int_equal(kv_begin(&w->rig.kv, true, &txn), SG_OK);
    assert_int_equal(kv_put(&w->rig.kv, txn, KV_STATE, span_of(key, sizeof key), span_bytes(&value)), SG_OK);
    assert_int_equal(kv_commit(&w->rig.kv, txn), SG_OK);
    bytes_release(&value);
}

static void finds_what_does_not_add_up(void **state)
{
    struct world w;
    char why[LEDGER_WHY_SIZE];
    (void)state;
    open_world(&w);
    assert_true(adds_up(&w, why));
    submit(&w, 100, TEN_MS);
    submit(&w, 20, TEN_MS);
    close_window(&w, "SD1", TEN_MS);
    seal(&w, "SD1", TEN_MS);
    submit(&w, 3, TEN_MS);
    struct command cancel = {.kind = COMMAND_FILE_CANCEL, .file = {.file = 1}};
    assert_true(adds_up(&w, why));
    (void)apply(&w, &cancel, TEN_MS);
    assert_true(adds_up(&w, why));
    close_window(&w, "SD2", TEN_MS);
    seal(&w, "SD2", TEN_MS);
    assert_true(adds_up(&w, why));
    spoil_counters(&w);
    assert_false(adds_up(&w, why));
    assert_non_null(strstr(why, "payments pending: found 0 (debits $0.00, credits $0.00)"));
    state_rig_release(&w.rig);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(keeps_what_was_there_before), cmocka_unit_test(knows_what_was_held),
        cmocka_unit_test(outlives_wrong_clocks),       cmocka_unit_test(tears_no_file_in_two),
        cmocka_unit_test(finds_what_does_not_add_up),
    };
    hash_init();
    return cmocka_run_group_tests(tests, NULL, NULL);
}
