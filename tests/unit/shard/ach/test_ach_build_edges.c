/* The builder's rare branches: trace numbers that are kept, offsets that differ, and arguments that it must refuse. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <string.h>

#include "shard/ach/build/build.h"
#include "shard/ach/build/order.h"
#include "shard/ach/format/records.h"
#include "tests/support/ach_sample.h"

#define COUNT 3

struct rig {
    struct transfer t[COUNT];
    struct ach_entry e[COUNT];
    struct ach_file_header header;
    struct ach_totals totals;
    struct bytes file;
};

static void rig_init(struct rig *r)
{
    *r = (struct rig){.header = ach_sample_header()};
    for (size_t i = 0; i < COUNT; i++) {
        r->t[i] = ach_sample_transfer(0);
    }
    ach_sample_entries(r->t, COUNT, r->e);
}

static void kept_trace_numbers_keep_the_order(void **state)
{
    (void)state;
    const struct settings *s = ach_sample_settings();
    struct rig r;
    rig_init(&r);
    r.t[1].entry_description = span_str("AAA"); /* It would come first, and the others share a batch. */
    for (size_t i = 0; i < COUNT; i++) {
        r.t[i].trace_sequence = (uint32_t)(70 + 10 * i);
    }
    ach_order(s, r.e, COUNT);
    assert_int_equal(ach_build(s, &r.header, r.e, COUNT, &r.file, &r.totals), SG_OK);
    assert_int_equal(r.totals.batches, COUNT);
    assert_int_equal(r.totals.trace_first % 1000, 70);
    assert_int_equal(r.totals.trace_last % 1000, 90);
    assert_true(ach_is_behind(s, &r.e[1], &r.e[0]));
    assert_false(ach_is_behind(s, &r.e[0], &r.e[1]));
    r.t[1].trace_sequence = 70;
    assert_false(ach_is_behind(s, &r.e[1], &r.e[0]));
    bytes_release(&r.file);
}

/* Two originators that write the same header. */
static void each_offset_account_has_its_batch(void **state)
{
    (void)state;
    for (int differs = 0; differs < 3; differs++) {
        struct settings *s = ach_sample_balanced();
        struct originator_settings both[] = {s->originators[0], s->originators[0]};
        struct rig r;
        both[1].name = span_str("twin");
        both[1].offset.rdfi.n += differs == 1;
        both[1].offset.account_type = differs == 2 ? ACCOUNT_LEDGER : both[1].offset.account_type;
        s->originators = both;
        s->originators_count = 2;
        rig_init(&r);
        r.t[1].originator = both[1].name;
        ach_order(s, r.e, COUNT);
        assert_int_equal(r.e[COUNT - 1].batch, differs != 0);
    }
}

static void an_unknown_originator_comes_first(void **state)
{
    (void)state;
    const struct settings *s = ach_sample_settings();
    struct rig r;
    rig_init(&r);
    r.t[1].originator = span_str("gone");
    assert_true(ach_is_behind(s, &r.e[0], &r.e[1]));
    assert_false(ach_is_behind(s, &r.e[1], &r.e[0]));
}

static void a_batch_ends_where_it_must(void **state)
{
    (void)state;
    static const uint8_t records[PASSED_RECORDS_SIZE];
    struct settings *s = ach_sample_balanced();
    struct rig r;
    rig_init(&r);
    r.e[0].same_day = true;
    assert_false(ach_goes_on(s, &r.e[0], &r.e[1], s->shard.same_day_max.n));
    s->shard.same_day_max.n = AMOUNT_MAX_CENTS;
    assert_true(ach_goes_on(s, &r.e[0], &r.e[1], AMOUNT_MAX_CENTS - r.t[1].amount.n));
    r.t[0].sec = SEC_IAT; /* Beside one whose records are encrypted. */
    r.t[0].records = span_of(records, sizeof records);
    assert_false(ach_goes_on(s, &r.e[0], &r.e[1], 0));
    assert_int_equal(ach_day_entries_max(10), 6 * FILE_MODIFIERS);
    assert_int_equal(ach_day_entries_max(4), FILE_MODIFIERS);
}

static enum sg_err cannot_read(void *impl, const struct ach_entry *e, struct transfer *out)
{
    (void)e;
    (void)out;
    ++*(unsigned *)impl;
    return SG_IO;
}

static void no_file_comes_of_an_error(void **state)
{
    (void)state;
    const struct settings *s = ach_sample_settings();
    struct arena a = ARENA_INIT;
    struct ach_slims *slims = ach_slims_new(&a);
    unsigned asked = 0;
    const struct ach_source source = {cannot_read, &asked};
    struct rig r;
    rig_init(&r);
    for (size_t i = 0; i < COUNT; i++) {
        r.e[i] = ach_slim(slims, &r.e[i]);
    }
    assert_int_equal(ach_build_slim(s, &r.header, r.e, COUNT, &source, &r.file, &r.totals), SG_IO);
    assert_int_equal(asked, 1);
    assert_int_equal(r.file.n, 0);
    r.header.creation_minute = -1;
    assert_int_equal(ach_build_slim(s, &r.header, r.e, COUNT, &source, &r.file, &r.totals), SG_INVALID);
    ach_slims_free(slims);
    ach_slims_free(NULL);
    bytes_release(&r.file);
    arena_release(&a);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(kept_trace_numbers_keep_the_order),
        cmocka_unit_test(each_offset_account_has_its_batch),
        cmocka_unit_test(an_unknown_originator_comes_first),
        cmocka_unit_test(a_batch_ends_where_it_must),
        cmocka_unit_test(no_file_comes_of_an_error),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
