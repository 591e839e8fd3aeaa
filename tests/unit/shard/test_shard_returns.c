/* Leaders read what the bank has sent: one dies in the middle, another is paused, and each item counts once. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <stdlib.h>

#include "proto/base/mem.h"
#include "shard/state/inbound/inbound.h"
#include "tests/support/ach_returned.h"
#include "tests/support/duty_world.h"

#define SECOND_MS UINT64_C(1000)
#define MANY 2600u /* Some commands. */

/* The samples are at the bank, which sends so many answers about them. */
static struct world *answered(size_t count)
{
    struct world *w = world_new(1);
    struct duty_read read;
    struct bytes sent = BYTES_NONE;
    struct bytes file = BYTES_NONE;
    struct bytes piece = BYTES_NONE;
    struct sent_back *answers = mem_zalloc(count, sizeof *answers);
    char why[200];
    for (size_t i = 0; i < count; i++) {
        answers[i] = (struct sent_back){.entry = i % 4, .code = "R03"};
    }
    world_submit_samples(w, "t");
    world_close(w, "M1");
    (void)world_elect(w);
    world_run(w, SECOND_MS);
    assert_int_equal(world_file_state(w, 1), FILE_UPLOADED);
    assert_int_equal(duty_read_begin(&read, &w->kv, w->settings->shard.routing_number.n), SG_OK);
    assert_int_equal(state_file_rebuild(&read.rows, 1, &sent, why, sizeof why), SG_OK);
    duty_read_end(&read);
    ach_send_back(span_bytes(&sent), answers, count, day_of(2026, 11, 25), BANK_SLIP_NONE, &file);

    struct command c = {.kind = COMMAND_INBOUND, .inbound = {.step = INBOUND_STEP_BEGIN}};
    c.inbound.name = span_str("RET.ach");
    c.inbound.size_bytes = file.n;
    c.inbound.sha256 = sha256_of(span_bytes(&file));
    assert_int_equal(world_apply(w, &c), SG_OK);
    struct command next = {.kind = COMMAND_INBOUND, .inbound = {.step = INBOUND_STEP_PIECE, .number = 1}};
    for (uint64_t from = 0; from < file.n; from += INBOUND_PIECE_BYTES) {
        size_t left = file.n - (size_t)from;
        struct span data = span_of(file.p + from, left < INBOUND_PIECE_BYTES ? left : INBOUND_PIECE_BYTES);
        state_inbound_pack(NULL, 0, 0, &c.inbound.sha256, from, data, &piece);
        next.inbound.from = from;
        next.inbound.sha256 = c.inbound.sha256;
        next.inbound.data = span_bytes(&piece);
        assert_int_equal(world_apply(w, &next), SG_OK);
    }
    next = (struct command){.kind = COMMAND_INBOUND, .inbound = {.step = INBOUND_STEP_STORED, .number = 1}};
    assert_int_equal(world_apply(w, &next), SG_OK);
    bytes_release(&sent);
    bytes_release(&file);
    bytes_release(&piece);
    mem_free(answers);
    return w;
}

static struct counters_row counters_of(struct world *w)
{
    struct duty_read read;
    struct counters_row c;
    assert_int_equal(duty_read_begin(&read, &w->kv, w->settings->shard.routing_number.n), SG_OK);
    assert_int_equal(state_counters(&read.rows, &c), SG_OK);
    duty_read_end(&read);
    return c;
}

static void must_have_read_all(struct world *w)
{
    struct counters_row c = counters_of(w);
    assert_int_equal(c.items_count, MANY);
    assert_int_equal(c.returned.count, 4);
    assert_int_equal(c.exceptions_count, MANY - 4);
    assert_int_equal(world_events(w, "inbound.done"), 1);
    assert_int_equal(world_events(w, "transfer.returned"), 4);
}

static void test_read_to_the_end(void **state)
{
    (void)state;
    struct world *w = answered(MANY);
    duty_wake(&w->current->duties.env, DUTY_RETURNS);
    world_run(w, 10 * SECOND_MS);
    must_have_read_all(w);
    size_t proposed = w->proposed_count;
    world_run(w, 60 * SECOND_MS);
    assert_in_range(w->proposed_count, proposed, proposed + 1); /* Nothing more is to be read. */
    world_free(w);
}

/* At any moment, dead or only deposed: the next one goes on where the rows say. */
static void test_each_item_once_whoever_leads(void **state)
{
    (void)state;
    for (uint64_t after_ms = 1; after_ms < 40; after_ms += 5) {
        struct world *w = answered(MANY);
        duty_wake(&w->current->duties.env, DUTY_RETURNS);
        world_run(w, after_ms);
        if (after_ms % 2 == 0) {
            world_kill(w->current);
        }
        (void)world_elect(w);
        world_run(w, after_ms);
        (void)world_elect(w);
        world_run(w, 10 * SECOND_MS);
        must_have_read_all(w);
        world_free(w);
    }
}

static enum sg_err refuse_some(struct world *w)
{
    static unsigned asked_count;
    (void)w;
    return ++asked_count % 7 == 0 ? SG_BUSY : SG_OK;
}

/* The leader has read on behind a command that the log had no room for. */
static void test_each_item_once_when_commands_are_lost(void **state)
{
    (void)state;
    struct world *w = answered(MANY);
    w->on_propose = refuse_some;
    duty_wake(&w->current->duties.env, DUTY_RETURNS);
    world_run(w, 60 * SECOND_MS);
    must_have_read_all(w);
    world_free(w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_read_to_the_end),
        cmocka_unit_test(test_each_item_once_whoever_leads),
        cmocka_unit_test(test_each_item_once_when_commands_are_lost),
    };
    logger_set_level(LOG_ERROR);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
