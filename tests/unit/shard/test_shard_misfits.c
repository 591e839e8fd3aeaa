/* Payments that keep a file from being made are found among those that don't, with rule and field. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "shard/ach/build/order.h"
#include "shard/duties/misfits.h"
#include "tests/support/ach_sample.h"

#define COUNT 150
#define SPAN(text) ((struct span){(const uint8_t *)(text), sizeof(text) - 1})

/* As if a check at the door had let them in. */
static void wrong_digit(struct transfer *t)
{
    t->rdfi.n ^= 1;
}

static void long_name(struct transfer *t)
{
    t->name = SPAN("A NAME THAT NO FIELD OF ANY ENTRY HAS EVER HAD ROOM FOR");
}

static void long_account(struct transfer *t)
{
    t->account = SPAN("12345 67890 12345 67890");
}

static void no_account(struct transfer *t)
{
    t->account = SPAN_NONE;
}

static void large_amount(struct transfer *t)
{
    t->amount.n = AMOUNT_MAX_CENTS + 1;
}

static void negative_amount(struct transfer *t)
{
    t->amount.n = -1;
}

static void debited_loan(struct transfer *t)
{
    t->side = SIDE_DEBIT;
    t->account_type = ACCOUNT_LOAN;
}

static void no_code(struct transfer *t)
{
    t->account_type = ACCOUNT_TYPES;
}

static void strange_description(struct transfer *t)
{
    t->entry_description = SPAN("\x01PAY");
}

static const struct {
    void (*change)(struct transfer *t);
    const char *rule, *field;
} cases[] = {
    {wrong_digit, "check-digit", "rdfi"},
    {long_name, "characters", "name"},
    {long_account, "characters", "account"},
    {no_account, "mandatory-field", "account"},
    {large_amount, "characters", "amount"},
    {negative_amount, "characters", "amount"},
    {debited_loan, "transaction-code", "account_type"},
    {no_code, "transaction-code", "account_type"},
    {strange_description, "characters", "entry_description"},
};

struct window {
    struct transfer transfers[COUNT];
    struct ach_entry entries[COUNT];
    struct file_try try;
    struct arena arena;
    struct command_misfit *found;
};

static void fill(struct window *w)
{
    *w = (struct window){.arena = ARENA_INIT};
    w->try.settings = ach_sample_settings();
    w->try.header = ach_sample_header();
    for (size_t i = 0; i < COUNT; i++) {
        w->transfers[i] = ach_sample_transfer(0);
    }
}

/* The file of the first count; how many are to blame. */
static size_t find(struct window *w, size_t count)
{
    ach_sample_entries(w->transfers, count, w->entries);
    ach_order(w->try.settings, w->entries, count);
    assert_false(file_try(&w->try, w->entries, count));
    return misfits_find(&w->try, w->entries, count, &w->arena, &w->found);
}

static void release(struct window *w)
{
    bytes_release(&w->try.file);
    arena_release(&w->arena);
}

static void test_each_is_named(void **state)
{
    (void)state;
    static struct window w;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        for (size_t count = 1; count <= COUNT; count += COUNT - 1) { /* Alone, and among others. */
            fill(&w);
            cases[i].change(&w.transfers[count / 3]);
            assert_int_equal(find(&w, count), 1);
            assert_int_equal(w.found[0].seq, count / 3 + 1);
            if (!span_is(w.found[0].rule, cases[i].rule) || !span_is(w.found[0].field, cases[i].field)) {
                fail_msg("case %zu: %.*s, %.*s: %.*s", i, (int)w.found[0].rule.n, w.found[0].rule.p,
                         (int)w.found[0].field.n, w.found[0].field.p, (int)w.found[0].why.n,
                         w.found[0].why.p);
            }
            assert_true(w.found[0].why.n > 0 && w.found[0].why.n <= REASON_SIZE_MAX);
            release(&w);
        }
    }
}

static void test_some_of_many(void **state)
{
    (void)state;
    static struct window w;
    fill(&w);
    for (size_t i = 0; i < COUNT; i += 10) {
        wrong_digit(&w.transfers[i]);
    }
    assert_int_equal(find(&w, COUNT), COUNT / 10);
    for (size_t i = 0; i < COUNT / 10; i++) {
        assert_int_equal(w.found[i].seq, 10 * i + 1);
    }
    release(&w);
}

/* All of them, and more than one command takes. */
static void test_all_of_many(void **state)
{
    (void)state;
    static struct window w;
    fill(&w);
    for (size_t i = 0; i < COUNT; i++) {
        wrong_digit(&w.transfers[i]);
    }
    assert_int_equal(find(&w, COUNT), COUNT);
    release(&w);
}

/* What is wrong in every file is no payment's fault. */
static void test_nobody_is_to_blame(void **state)
{
    (void)state;
    static struct window w;
    for (size_t count = 1; count <= COUNT; count += COUNT - 1) {
        fill(&w);
        w.try.header.creation_minute = 1440;
        assert_int_equal(find(&w, count), 0);
        release(&w);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_each_is_named),
        cmocka_unit_test(test_some_of_many),
        cmocka_unit_test(test_all_of_many),
        cmocka_unit_test(test_nobody_is_to_blame),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
