/* By which ids files that were handed in are known, and their payments. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <cmocka.h>

#include "shard/ach/import/intake.h"
#include "tests/support/ach_sample.h"

static void nothing(void *impl, const struct ach_finding *f)
{
    (void)impl;
    fail_msg("line %u: %s", (unsigned)f->line, f->text);
}

static void read_golden(struct bytes *out)
{
    FILE *file = fopen(SHARDGATE_TEST_DIR "/golden/nacha_example.ach", "rb");
    assert_non_null(file);
    size_t n = fread(bytes_extend(out, 4096), 1, 4096, file);
    out->n = n;
    assert_int_equal(fclose(file), 0);
    hash_init();
}

static void files_have_ids(void **state)
{
    static const struct {
        const char *id;
        bool is_file;
    } rows[] = {
        {"ach-122105278-2611231305A", true},
        {"ach-122105278-26112313059", true},
        {"ach-acme-20261130017", false}, /* There is no month 26. */
        {"ach-122105278-2611232400A", false},
        {"ach-122105278-2611231360A", false},
        {"ach-122105278-2611231305a", false},
        {"ach-122105278-2611231305A-1", false},
        {"ach--2611231305", false},
        {"ach-1-2", false},
        {"2611231305A", false},
        {"AE694B55-C103-4FA5-B62E-E4F6F79AD581.ach", true}, /* Named by its sender. */
        {"AE694B55-C103-4FA5-B62E-E4F6F79AD581.ach-1", false},
        {".ach", false},
        {"a b.ach", false},
        {"0123456789012345678901234567890123456789012345678901.ach", true},
        {"01234567890123456789012345678901234567890123456789012.ach", false},
    };
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        if (ach_intake_is_file(span_str(rows[i].id)) != rows[i].is_file) {
            fail_msg("%s", rows[i].id);
        }
    }
}

/* Whatever its header says: two files of one sender may have the same. */
static void a_file_may_have_a_name(void **state)
{
    struct ach_intake in;
    struct arena a = ARENA_INIT;
    struct bytes file = BYTES_NONE;
    struct span name;
    uint64_t place;
    (void)state;
    read_golden(&file);
    assert_int_equal(ach_intake_open(&in, (struct ach_content){.all = span_bytes(&file)}, 0, nothing, NULL),
                     SG_OK);
    assert_false(ach_intake_name(&in, span_str("a/b"), span_str("k")));
    assert_false(ach_intake_name(&in, span_str("a"), span_str("k\"")));
    assert_true(ach_intake_name(&in, span_str("f-1"), span_str("customer-7")));
    assert_int_equal(ach_intake_payments(&in, ach_sample_settings(), &a), SG_OK);
    const struct transfer *t = &in.transfers[3];
    assert_true(span_is(t->id, "f-1.ach-4"));
    assert_true(span_is(ach_intake_key(t->metadata), "customer-7"));
    assert_true(ach_intake_is_payment(t->id));
    assert_true(ach_intake_is_named(t->id, &name, &place));
    assert_true(span_is(name, "f-1"));
    assert_int_equal(place, 4);

    assert_int_equal(ach_intake_open(&in, (struct ach_content){.all = span_bytes(&file)}, 0, nothing, NULL),
                     SG_OK);
    assert_int_equal(ach_intake_payments(&in, ach_sample_settings(), &a), SG_OK);
    assert_int_equal(ach_intake_key(in.transfers[3].metadata).n, 0);
    assert_false(ach_intake_is_named(in.transfers[3].id, &name, &place));
    assert_int_equal(ach_intake_key(span_str("{\"ach_file\":\"x")).n, 0);
    arena_release(&a);
    bytes_release(&file);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(files_have_ids),
        cmocka_unit_test(a_file_may_have_a_name),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
