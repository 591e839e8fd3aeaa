/* A file that is sealed in steps is the file that is sealed at once. */
#include <stdio.h>
#include <string.h>

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "tests/support/ach_sample.h"
#include "tests/support/state_rig.h"

#define COUNT 10u
#define STEP 3u
#define STEPS 4u /* Of COUNT members, judged and then taken. */

static const struct window_id window = {.day = {.n = 20780}, .name = "M1"};

/* At the level of steps, with a closed window over COUNT transfers. key: that they are encrypted with; 0: none. */
static void prepare_with(struct state_rig *rig, const struct settings *settings, struct transfer *transfers,
                         uint32_t key)
{
    char ids[COUNT][8];
    struct arena a = ARENA_INIT;
    state_rig_init(rig);
    struct command level = {.kind = COMMAND_LEVEL, .level_change = {.to = LEVEL_SEAL_STEPS}};
    assert_int_equal(state_rig_apply(rig, &level).err, SG_OK);
    rig->level = LEVEL_SEAL_STEPS;
    state_rig_settings(rig, settings, SG_OK);
    for (unsigned i = 0; i < COUNT; i++) {
        ids[i][0] = (char)('a' + i);
        transfers[i].id = span_of(ids[i], 1);
    }
    struct command submit = {.kind = COMMAND_SUBMIT,
                             .submit = {.transfers = transfers, .transfers_count = COUNT}};
    if (key != 0) {
        state_rig_encrypt(rig, key, &submit, &a);
    }
    struct command_result r = state_rig_apply(rig, &submit);
    assert_int_equal(r.err, SG_OK);
    assert_int_equal(r.results[COUNT - 1].outcome, OUTCOME_ACCEPTED);
    struct command close = {.kind = COMMAND_CLOSE, .close = {.window = window, .manual = true}};
    assert_int_equal(state_rig_apply(rig, &close).err, SG_OK);
    arena_release(&a);
}

static void prepare(struct state_rig *rig)
{
    struct transfer transfers[COUNT];
    for (unsigned i = 0; i < COUNT; i++) {
        transfers[i] = ach_sample_transfer(i % 2);
    }
    prepare_with(rig, state_rig_sample_settings(1), transfers, 0);
}

static struct command seal_of(struct state_rig *rig, struct arena *a, bool in_steps)
{
    struct command c;
    assert_true(state_rig_next_seal(rig, &window, a, &c));
    assert_int_equal(c.seal.members_count, COUNT);
    c.seal.in_steps = in_steps;
    return c;
}

static struct command_result step(struct state_rig *rig, uint32_t from)
{
    struct command c = {.kind = COMMAND_SEAL_STEP, .seal_step = {.file = 1, .from = from, .count = STEP}};
    return state_rig_apply(rig, &c);
}

static struct counters_row counters(struct state_rig *rig)
{
    struct rows rows;
    struct counters_row c;
    state_rig_read(rig, &rows);
    assert_int_equal(state_counters(&rows, &c), SG_OK);
    state_rig_read_end(&rows);
    return c;
}

static bool has_file(struct state_rig *rig, struct arena *a, struct file_row *f)
{
    struct rows rows;
    state_rig_read(rig, &rows);
    enum sg_err err = state_file(&rows, 1, a, f);
    state_rig_read_end(&rows);
    assert_true(err == SG_OK || err == SG_NOTFOUND);
    return err == SG_OK;
}

/* Where the n-th step begins. */
static uint32_t from_of(unsigned n)
{
    uint32_t in_part = (n % STEPS) * STEP;
    return (n / STEPS) * COUNT + in_part;
}

static void it_is_the_same_file(void **state)
{
    (void)state;
    struct state_rig whole, parts;
    struct arena a = ARENA_INIT;
    struct file_row f, g;
    char why[256];
    prepare(&whole);
    prepare(&parts);
    struct command c = seal_of(&whole, &a, false);
    assert_int_equal(state_rig_apply(&whole, &c).file, 1);
    c = seal_of(&parts, &a, true);
    struct command_result r = state_rig_apply(&parts, &c);
    assert_int_equal(r.err, SG_OK);
    assert_int_equal(r.file, 0);
    for (unsigned n = 0; n < 2 * STEPS; n++) {
        assert_false(has_file(&parts, &a, &g));
        uint64_t taken = n <= STEPS ? 0 : (n - STEPS) * STEP;
        assert_int_equal(counters(&parts).sealed_count, taken);
        assert_int_equal(counters(&parts).pending_count, COUNT - taken);
        assert_int_equal(step(&parts, from_of(n) + 1).err, SG_CONFLICT); /* Another one's. */
        r = step(&parts, from_of(n));
        assert_int_equal(r.err, SG_OK);
        assert_int_equal(r.reason.n, 0);
        assert_int_equal(r.file, n + 1 == 2 * STEPS ? 1 : 0);
    }
    assert_int_equal(step(&parts, from_of(2 * STEPS)).err, SG_CONFLICT);
    assert_true(has_file(&whole, &a, &f));
    assert_true(has_file(&parts, &a, &g));
    assert_memory_equal(&f.seal.totals, &g.seal.totals, sizeof f.seal.totals);
    assert_memory_equal(&f.seal.sha256, &g.seal.sha256, sizeof f.seal.sha256);
    assert_int_equal(f.sealed_ms, g.sealed_ms); /* That of the SEAL, */
    assert_int_equal(f.seal_index, g.seal_index);
    struct rows rows;
    struct bytes one = BYTES_NONE, other = BYTES_NONE;
    state_rig_read(&whole, &rows);
    assert_int_equal(state_file_rebuild(&rows, 1, &one, why, sizeof why), SG_OK);
    state_rig_read_end(&rows);
    state_rig_read(&parts, &rows);
    assert_int_equal(state_file_rebuild(&rows, 1, &other, why, sizeof why), SG_OK);
    state_rig_read_end(&rows);
    assert_true(span_eq(span_bytes(&one), span_bytes(&other)));
    bytes_release(&one);
    bytes_release(&other);
    struct counters_row x = counters(&whole), y = counters(&parts);
    assert_int_equal(x.sealed_credit.n, y.sealed_credit.n);
    assert_int_equal(x.next_trace, y.next_trace);
    assert_int_equal(x.next_file, y.next_file);
    struct command done = {.kind = COMMAND_WINDOW_DONE, .window_done = {.window = window}};
    assert_int_equal(state_rig_apply(&parts, &done).err, SG_OK);
    arena_release(&a);
    state_rig_release(&whole);
    state_rig_release(&parts);
}

/* Nothing takes its members, its number or its window away meanwhile. */
static void nothing_comes_in_between(void **state)
{
    (void)state;
    struct state_rig rig;
    struct arena a = ARENA_INIT;
    prepare(&rig);
    struct command first = seal_of(&rig, &a, true);
    struct command second = seal_of(&rig, &a, false);
    struct command done = {.kind = COMMAND_WINDOW_DONE, .window_done = {.window = window}};
    assert_int_equal(state_rig_apply(&rig, &first).err, SG_OK);
    for (unsigned n = 0; n < 2 * STEPS; n++) {
        assert_int_equal(state_rig_apply(&rig, &second).err, SG_CONFLICT);
        assert_int_equal(state_rig_apply(&rig, &done).err, SG_CONFLICT);
        for (unsigned i = 0; i < COUNT; i++) {
            char id = (char)('a' + i);
            struct command cancel = {.kind = COMMAND_CANCEL, .cancel = {.id = span_of(&id, 1)}};
            assert_int_equal(state_rig_apply(&rig, &cancel).err, SG_CONFLICT);
        }
        assert_int_equal(step(&rig, from_of(n)).err, SG_OK);
    }
    struct file_row f;
    assert_true(has_file(&rig, &a, &f));
    arena_release(&a);
    state_rig_release(&rig);
}

/* Found wrong, it goes before anything was taken; a right one passes then. */
static void a_wrong_one_is_dropped(void **state)
{
    (void)state;
    for (int how = 0; how < 4; how++) {
        struct state_rig rig;
        struct arena a = ARENA_INIT;
        struct file_row f;
        prepare(&rig);
        struct command wrong = seal_of(&rig, &a, true);
        wrong.seal.totals.credit.n += how == 0 ? 1 : 0;      /* Seen when all are judged, */
        wrong.seal.members[COUNT / 2] += how == 1 ? 100 : 0; /* or on the way: never accepted, */
        if (how >= 2) { /* or there twice, next to each other and far away. */
            wrong.seal.members[how == 2 ? 4 : COUNT - 1] = wrong.seal.members[how == 2 ? 3 : 0];
        }
        assert_int_equal(state_rig_apply(&rig, &wrong).err, SG_OK);
        struct command_result r = {.err = SG_OK};
        for (unsigned n = 0; n < STEPS && r.reason.n == 0; n++) {
            r = step(&rig, from_of(n));
            assert_int_equal(r.err, SG_OK);
        }
        assert_true(r.reason.n > 0);
        assert_int_equal(counters(&rig).pending_count, COUNT);
        assert_false(has_file(&rig, &a, &f));
        struct command right = seal_of(&rig, &a, true);
        assert_int_equal(state_rig_apply(&rig, &right).err, SG_OK);
        for (unsigned n = 0; n < 2 * STEPS; n++) {
            r = step(&rig, from_of(n));
            assert_int_equal(r.err, SG_OK);
            assert_int_equal(r.reason.n, 0);
        }
        assert_true(has_file(&rig, &a, &f));
        arena_release(&a);
        state_rig_release(&rig);
    }
}

/* All steps of a draft. Why it was dropped; empty: it has become a file. */
static struct span all_steps(struct state_rig *rig)
{
    struct command_result r = {.err = SG_OK};
    for (unsigned n = 0; n < 2 * STEPS && r.reason.n == 0; n++) {
        r = step(rig, from_of(n));
        assert_int_equal(r.err, SG_OK);
    }
    return r.reason;
}

/* A debit at a machine, in one of two batches that came with headers of their own. */
static struct transfer passed(unsigned batch, char records[PASSED_RECORDS_SIZE + 1])
{
    struct transfer t = ach_sample_transfer(3);
    (void)snprintf(records, PASSED_RECORDS_SIZE + 1, "%-78s1%-15s%-94s",
                   batch == 0 ? "5225NORTHWIND LLC   A                   1987654321POSPURCHASE"
                              : "5225NORTHWIND LLC   B                   1987654321POSPURCHASE",
                   "", /* Behind the originator's status. */
                   "627021000021551              0000002599ORD55          PAT DOE");
    t.sec = SEC_POS;
    t.payment_type = 0;
    t.individual_id = SPAN_NONE;
    t.entry_description = span_str("PURCHASE");
    t.records = span_of(records, PASSED_RECORDS_SIZE);
    return t;
}

/* The headers of batches that are passed on may be encrypted: replicas judge the file's order without them. */
static void what_is_passed_on_stands_as_it_came(void **state)
{
    (void)state;
    for (uint32_t key = 0; key < 2; key++) {
        struct state_rig rig;
        struct arena a = ARENA_INIT;
        struct file_row f;
        struct transfer transfers[COUNT];
        char records[COUNT][PASSED_RECORDS_SIZE + 1];
        struct settings *settings = state_rig_sample_settings(1);
        settings->shard.pass_foreign = true;
        for (unsigned i = 0; i < COUNT; i++) {
            transfers[i] = passed(i % 2, records[i]);
        }
        prepare_with(&rig, settings, transfers, key);
        struct command wrong = seal_of(&rig, &a, true);
        wrong.seal.members[COUNT - 1] = wrong.seal.members[0];
        assert_int_equal(state_rig_apply(&rig, &wrong).err, SG_OK);
        assert_true(all_steps(&rig).n > 0);
        struct command right = seal_of(&rig, &a, true);
        assert_int_equal(state_rig_apply(&rig, &right).err, SG_OK);
        assert_int_equal(all_steps(&rig).n, 0);
        assert_true(has_file(&rig, &a, &f));
        arena_release(&a);
        state_rig_release(&rig);
    }
}

/* A SEAL that names n of COUNT members, and steps for the rest. */
static struct command named(struct state_rig *rig, struct arena *a, size_t n)
{
    struct command c = seal_of(rig, a, true);
    c.seal.members_count = n;
    return c;
}

static struct command_result name(struct state_rig *rig, const struct command *seal, size_t from,
                                  size_t count)
{
    struct command c = {.kind = COMMAND_SEAL_STEP,
                        .seal_step = {.file = 1, .from = (uint32_t)from, .count = STEP}};
    c.seal_step.members = seal->seal.members + from;
    c.seal_step.members_count = count;
    return state_rig_apply(rig, &c);
}

/* Where the file's next step begins; -1: there is no draft. */
static int next_step(struct state_rig *rig)
{
    struct rows rows;
    struct draft_row d;
    struct arena a = ARENA_INIT;
    state_rig_read(rig, &rows);
    int from = state_draft(&rows, &a, &d) == SG_OK ? (int)(d.judged_count + d.marked_count) : -1;
    state_rig_read_end(&rows);
    arena_release(&a);
    return from;
}

/* More members than one command names: the others follow, and no step goes over the end of a row of them. */
static void members_in_several_commands(void **state)
{
    (void)state;
    struct state_rig rig;
    struct arena a = ARENA_INIT;
    struct file_row f;
    struct rows rows;
    uint64_t *members = NULL;
    size_t count = 0;
    prepare(&rig);
    struct command seal = named(&rig, &a, 4);
    assert_int_equal(state_rig_apply(&rig, &seal).err, SG_OK);
    assert_int_equal(name(&rig, &seal, 5, 1).err, SG_CONFLICT); /* Not the next ones. */
    assert_int_equal(name(&rig, &seal, 4, 5).err, SG_OK);
    assert_int_equal(name(&rig, &seal, 4, 5).err, SG_CONFLICT);
    assert_int_equal(name(&rig, &seal, 9, 1).err, SG_OK);
    assert_int_equal(name(&rig, &seal, 9, 1).err, SG_CONFLICT);
    for (int from = 0; (from = next_step(&rig)) >= 0;) {
        struct command_result r = step(&rig, (uint32_t)from);
        assert_int_equal(r.err, SG_OK);
        assert_int_equal(r.reason.n, 0);
    }
    assert_true(has_file(&rig, &a, &f));
    state_rig_read(&rig, &rows);
    assert_int_equal(state_file_members(&rows, 1, &a, &members, &count), SG_OK);
    assert_int_equal(count, COUNT);
    assert_memory_equal(members, seal.seal.members, COUNT * sizeof *members);
    for (size_t i = 0; i < COUNT; i++) {
        assert_int_equal(state_file_members_from(&rows, 1, i, &a, &members, &count), SG_OK);
        assert_true(count > 0);
        assert_int_equal(members[0], seal.seal.members[i]);
    }
    assert_int_equal(state_file_members_from(&rows, 1, COUNT, &a, &members, &count), SG_OK);
    assert_int_equal(count, 0);
    state_rig_read_end(&rows);
    arena_release(&a);
    state_rig_release(&rig);
}

/* Only the leader that made the SEAL knows the others. The next one gives that file up, and makes it anew. */
static void nobody_knows_the_other_members(void **state)
{
    (void)state;
    struct state_rig rig;
    struct arena a = ARENA_INIT;
    struct file_row f;
    prepare(&rig);
    struct command lost = named(&rig, &a, 1);
    assert_int_equal(state_rig_apply(&rig, &lost).err, SG_OK);
    for (size_t i = 1; i < COUNT - 1; i++) {
        assert_int_equal(name(&rig, &lost, i, 1).err, SG_OK);
    }
    struct command_result r = step(&rig, 0);
    assert_int_equal(r.err, SG_OK);
    assert_int_equal(r.reason.n, 0);
    assert_int_equal(name(&rig, &lost, COUNT - 1, 1).err, SG_CONFLICT);
    while (next_step(&rig) >= 0) {
        assert_int_equal(step(&rig, 0).err, SG_OK);
    }
    assert_false(has_file(&rig, &a, &f));
    assert_int_equal(counters(&rig).pending_count, COUNT);
    struct command seal = seal_of(&rig, &a, false);
    assert_int_equal(state_rig_apply(&rig, &seal).file, 1);
    arena_release(&a);
    state_rig_release(&rig);
}

/* What an earlier level knows nothing of, none of its commands does. */
static void only_from_its_level_on(void **state)
{
    (void)state;
    struct state_rig rig;
    struct arena a = ARENA_INIT;
    prepare(&rig);
    struct command c = seal_of(&rig, &a, true);
    c.level = LEVEL_SEAL_STEPS - 1;
    assert_int_equal(state_rig_apply(&rig, &c).err, SG_CONFLICT);
    arena_release(&a);
    state_rig_release(&rig);
}

/* A balanced file has entries of its own, and the bank knows it by its control record. */
static void the_bank_is_asked_for_what_it_counts(void **state)
{
    (void)state;
    struct state_rig rig;
    struct arena a = ARENA_INIT;
    struct transfer transfers[COUNT];
    struct file_row file;
    char reason[REASON_SIZE_MAX + 1];
    struct originator_settings *with_offset = ach_sample_balanced()->originators;
    struct settings *settings = state_rig_sample_settings(1);
    settings->originators = with_offset;
    settings->shard.balanced = true;
    for (unsigned i = 0; i < COUNT; i++) {
        transfers[i] = ach_sample_transfer(0);
        transfers[i].amount.n = 10050;
    }
    prepare_with(&rig, settings, transfers, 0);
    struct command seal = seal_of(&rig, &a, false);
    assert_int_equal(seal.seal.offsets_count, 1);
    assert_int_equal(state_rig_apply(&rig, &seal).err, SG_OK);
    (void)state_rig_recover(&rig, "recovered");
    assert_true(has_file(&rig, &a, &file));
    assert_non_null(
        strstr(span_cstr(file.reason, reason, sizeof reason), "(entries 11, debit 1005.00, credit 1005.00)"));
    arena_release(&a);
    state_rig_release(&rig);
}

/* Whoever takes the rows over finds a file on hold, or none and its payments held: nothing that goes by itself. */
static void at_each_step_it_can_be_recovered(void **state)
{
    (void)state;
    for (unsigned done = 0; done <= 2 * STEPS; done++) {
        struct state_rig rig;
        struct arena a = ARENA_INIT;
        struct file_row file;
        struct rows rows;
        uint64_t files;
        uint64_t transfers;
        prepare(&rig);
        struct command seal = seal_of(&rig, &a, true);
        assert_int_equal(state_rig_apply(&rig, &seal).err, SG_OK);
        for (uint32_t i = 0; i < done; i++) {
            uint32_t from = i < STEPS ? i * STEP : COUNT + (i - STEPS) * STEP;
            assert_int_equal(step(&rig, from).err, SG_OK);
        }
        struct recovery x = state_rig_recover(&rig, "recovered");
        state_rig_read(&rig, &rows);
        assert_int_equal(state_unasked(&rows, &files, &transfers), SG_OK);
        assert_int_equal(files + transfers, 0);
        assert_int_equal(state_file(&rows, 1, &a, &file), SG_OK);
        assert_int_equal(file.state, FILE_HOLD);
        assert_true(file.attempts_count > 0);
        assert_int_equal(x.files, 1);
        assert_int_equal(x.transfers, 0);
        state_rig_read_end(&rows);
        arena_release(&a);
        state_rig_release(&rig);
    }
}

int main(void)
{
    hash_init();
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(at_each_step_it_can_be_recovered),
        cmocka_unit_test(the_bank_is_asked_for_what_it_counts),
        cmocka_unit_test(it_is_the_same_file),
        cmocka_unit_test(nothing_comes_in_between),
        cmocka_unit_test(a_wrong_one_is_dropped),
        cmocka_unit_test(what_is_passed_on_stands_as_it_came),
        cmocka_unit_test(members_in_several_commands),
        cmocka_unit_test(nobody_knows_the_other_members),
        cmocka_unit_test(only_from_its_level_on),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
