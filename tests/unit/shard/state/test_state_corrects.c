/* What the bank wants changed is used for the next payment, or for this one anew. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <string.h>

#include "shard/state/transfers/reversal.h"
#include "tests/support/ach_sample.h"
#include "tests/support/returned_world.h"
#include "proto/level.h"

/* As its leader makes it, and each replica judges it: accepted, or why not. */
static const char *correct(struct returned_world *w, const char *id, int64_t amount, struct transfer *t)
{
    struct rows rows;
    char *why = arena_alloc(&w->arena, 256);
    *t = (struct transfer){.id = span_str(id),
                           .routing_number = {STATE_RIG_GROUP},
                           .effective_date = DAY_NONE,
                           .amount = {amount},
                           .corrects = span_str("t1")};
    state_rig_read(&w->rig, &rows);
    struct rejection rejection;
    rejection_init(&rejection);
    enum sg_err err = reversal_fill(&rows, t, &w->arena, &rejection);
    state_rig_read_end(&rows);
    if (err != SG_OK) {
        assert_int_equal(rejection_why(&rejection, why, 256), err);
        return why;
    }
    struct transfer sent = *t;
    struct command c = {.kind = COMMAND_SUBMIT, .submit = {.transfers = &sent, .transfers_count = 1}};
    state_rig_encrypt(&w->rig, RETURNED_KEY, &c, &w->arena);
    struct command_result r = returned_apply(w, &c);
    return r.results[0].outcome == OUTCOME_ACCEPTED ? "" : span_cstr(r.results[0].reason, why, 256);
}

static void assert_says(const char *found, const char *part)
{
    if (strstr(found, part) == NULL || (part[0] == '\0' && found[0] != '\0')) {
        fail_msg("'%s', and not '%s'", found, part);
    }
}

/* The next payment goes where the bank says, and this one anew where it came back. */
static void changes_are_used(void **state)
{
    (void)state;
    static const struct {
        struct sent_back change;
        const char *account, *name;
        enum account_type type;
    } rows[] = {{{.code = "C01", .text = "77-0092"}, "77-0092", NULL, ACCOUNT_CHECKING},
                {{.code = "C04", .text = "MARIA LOPEZ-DIAZ"}, NULL, "MARIA LOPEZ-DIAZ", ACCOUNT_CHECKING},
                {{.code = "C06", .text = "77-0092             32"}, "77-0092", NULL, ACCOUNT_SAVINGS}};
    static const struct {
        const char *code, *first, *second;
    } back[] = {{"R03", "", "was already replaced"},
                {"R01", "Retry it with the field retries", "Retry it with the field retries"},
                {"R10", "must authorize a new payment first", "must authorize a new payment first"}};
    struct transfer t;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct returned_world w;
        const struct transfer sample = ach_sample_transfer(0);
        returned_open(&w);
        assert_says(correct(&w, "n0", 100, &t), "the bank has sent no NOC");
        returned_answer(&w, &rows[i].change, 1, RETURNED_SETTLED, BANK_SLIP_NONE);
        assert_says(correct(&w, "n1", 0, &t), "needs its own amount");
        assert_says(correct(&w, "n1", 100, &t), "");
        assert_true(rows[i].account == NULL ? span_eq(t.account, sample.account)
                                            : span_is(t.account, rows[i].account));
        assert_true(rows[i].name == NULL ? span_eq(t.name, sample.name) : span_is(t.name, rows[i].name));
        assert_int_equal(t.account_type, rows[i].type);
        assert_int_equal(t.amount.n, 100);
        assert_says(correct(&w, "n2", 200, &t), "");

        const struct sent_back returned = {.code = back[i].code};
        returned_answer(&w, &returned, 1, RETURNED_SETTLED, BANK_SLIP_NONE);
        assert_says(correct(&w, "n3", 0, &t), back[i].first);
        assert_says(correct(&w, "n4", 0, &t), back[i].second);
        returned_close(&w);
    }
}

/* The leader must refuse it. If it left that to apply, a NOC could arrive in between, and the old account would be paid. */
static void a_return_alone_is_refused_by_the_leader(void **state)
{
    (void)state;
    struct returned_world w;
    struct rows rows;
    struct rejection rejection;
    struct command raise = {.kind = COMMAND_LEVEL, .level_change = {.to = LEVEL_STATUS}};
    struct transfer t = {.id = span_str("n"), .effective_date = DAY_NONE, .corrects = span_str("t1")};
    returned_open(&w);
    raise.level_change.program = span_str(level_program(LEVEL_STATUS));
    assert_int_equal(returned_apply(&w, &raise).err, SG_OK);
    w.rig.level = LEVEL_STATUS;
    returned_answer(&w, &(struct sent_back){.code = "R03"}, 1, RETURNED_SETTLED, BANK_SLIP_NONE);
    rejection_init(&rejection);
    state_rig_read(&w.rig, &rows);
    assert_int_equal(reversal_fill(&rows, &t, &w.arena, &rejection), SG_INVALID);
    state_rig_read_end(&rows);
    assert_true(rejection_has(&rejection, FIELD_CORRECTS));
    returned_close(&w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(changes_are_used),
                                       cmocka_unit_test(a_return_alone_is_refused_by_the_leader)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
