/* Entries that share what their batch is known by, and get their content when it is written, make the same
 * file. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "proto/base/hash.h"
#include "shard/ach/build/build.h"
#include "shard/ach/build/order.h"
#include "shard/ach/verify/verify.h"
#include "tests/support/ach_sample.h"

#define COUNT 60

static enum sg_err content_by_seq(void *impl, const struct ach_entry *e, struct transfer *out)
{
    *out = ((const struct transfer *)impl)[e->seq - 1];
    return SG_OK;
}

/* Nothing of the transfers is looked at between here and the source. */
static void slim_all(struct ach_entry *entries, size_t count, struct arena *a)
{
    struct ach_slims *slims = ach_slims_new(a);
    for (size_t i = 0; i < count; i++) {
        struct transfer gone = *entries[i].transfer;
        entries[i].transfer = &gone;
        entries[i] = ach_slim(slims, &entries[i]);
        memset(&gone, 0x55, sizeof gone);
    }
    ach_slims_free(slims);
}

static void it_is_the_same_file(void **state)
{
    (void)state;
    struct transfer transfers[COUNT];
    struct ach_entry whole[COUNT];
    struct ach_entry slim[COUNT];
    struct ach_file_header header = ach_sample_header();
    struct ach_source source = {content_by_seq, transfers};
    for (size_t i = 0; i < COUNT; i++) {
        transfers[i] = ach_sample_transfer(i % ACH_SAMPLE_TRANSFERS);
        transfers[i].amount.n += (int64_t)i;
    }
    for (int is_balanced = 0; is_balanced < 2; is_balanced++) {
        const struct settings *s = is_balanced ? ach_sample_balanced() : ach_sample_settings();
        struct arena a = ARENA_INIT;
        struct ach_totals totals;
        struct ach_totals again;
        struct bytes one = BYTES_NONE;
        struct bytes other = BYTES_NONE;
        ach_sample_entries(transfers, COUNT, whole);
        memcpy(slim, whole, sizeof slim);
        slim_all(slim, COUNT, &a);
        ach_order(s, whole, COUNT);
        ach_order(s, slim, COUNT);
        assert_int_equal(ach_fit(s, slim, COUNT, 1), ach_fit(s, whole, COUNT, 1));
        assert_int_equal(ach_build(s, &header, whole, COUNT, &one, &totals), SG_OK);
        assert_int_equal(ach_build_slim(s, &header, slim, COUNT, &source, &other, &again), SG_OK);
        assert_true(span_eq(span_bytes(&one), span_bytes(&other)));
        assert_true(ach_totals_eq(&totals, &again));
        bytes_release(&one);
        bytes_release(&other);
        arena_release(&a);
    }
}

static enum sg_err fail_to_read(void *impl, const struct ach_entry *e, struct transfer *out)
{
    (void)impl;
    (void)e;
    (void)out;
    return SG_IO;
}

/* What a row says when it is written must be what it said when its batch was summed up. */
static void a_source_that_changes(void **state)
{
    (void)state;
    const struct settings *s = ach_sample_settings();
    struct transfer now = ach_sample_transfer(2);
    const struct transfer then = now;
    struct ach_file_header header = ach_sample_header();
    struct arena a = ARENA_INIT;
    struct ach_source source = {content_by_seq, &now};
    struct ach_totals totals;
    struct bytes out = BYTES_NONE;
    struct ach_entry entry;
    ach_sample_entries(&now, 1, &entry);
    slim_all(&entry, 1, &a);
    ach_order(s, &entry, 1);
    assert_int_equal(ach_build_slim(s, &header, &entry, 1, &source, &out, &totals), SG_OK);
    for (unsigned i = 0; i < 5; i++) {
        now = then;
        now.amount.n += i == 0 ? 1 : 0;
        now.side = i == 1 ? SIDE_DEBIT : now.side;
        now.sec = i == 2 ? SEC_PPD : now.sec;
        now.addenda_count -= i == 3 ? 1 : 0;
        now.cipher = i == 4 ? span_str("what nobody can read") : now.cipher;
        assert_int_equal(ach_build_slim(s, &header, &entry, 1, &source, &out, &totals), SG_CONFLICT);
        assert_int_equal(out.n, 0);
    }
    source.get = fail_to_read;
    assert_int_equal(ach_build_slim(s, &header, &entry, 1, &source, &out, &totals), SG_IO);
    assert_int_equal(out.n, 0);
    bytes_release(&out);
    arena_release(&a);
}

/* Nothing is cut off: a field that takes no such text or number is filled with what the strict judge refuses, by its line. */
static void what_fits_no_field_is_seen(void **state)
{
    (void)state;
    const struct settings *s = ach_sample_settings();
    const struct ach_file_header header = ach_sample_header();
    for (unsigned i = 0; i < 5; i++) {
        struct transfer t = ach_sample_transfer(0);
        struct ach_entry entry;
        struct ach_totals totals;
        struct bytes out = BYTES_NONE;
        char why[200] = "";
        t.amount.n = i == 1 ? AMOUNT_MAX_CENTS + 1 : t.amount.n;
        t.account = i == 2 ? span_str("123456789012345678") : t.account;
        t.account = i == 3 ? span_str("1234567890 12345678") : t.account;
        t.name = i == 4 ? span_str("A NAME OF 23 CHARACTERS") : t.name;
        ach_sample_entries(&t, 1, &entry);
        ach_order(s, &entry, 1);
        assert_int_equal(ach_build(s, &header, &entry, 1, &out, &totals), SG_OK);
        enum sg_err err = ach_verify(span_bytes(&out), VERIFY_ALL, &totals, why, sizeof why);
        assert_int_equal(err, i == 0 ? SG_OK : SG_INVALID);
        assert_true(i == 0 || strstr(why, "line 3: a field contains an invalid character") != NULL);
        bytes_release(&out);
    }
}

int main(void)
{
    hash_init();
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(it_is_the_same_file),
        cmocka_unit_test(a_source_that_changes),
        cmocka_unit_test(what_fits_no_field_is_seen),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
