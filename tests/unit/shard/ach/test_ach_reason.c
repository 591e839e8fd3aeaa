/* Return and change codes are shown with Nacha's titles, while level 2 keeps storing its own descriptions. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <cmocka.h>

#include "proto/level.h"
#include "shard/ach/format/reason.h"

static void test_level_2_keeps_its_descriptions(void **state)
{
    (void)state;
    assert_string_equal(ach_reason_text_at(span_str("R03"), 2), "no account, or not this receiver's");
    assert_string_equal(ach_reason_text_at(span_str("C01"), 2), "the account number is another one");
    assert_string_equal(ach_reason_text_at(span_str("R90"), 2), "");
    assert_string_equal(ach_reason_text_at(span_str("R3"), 2), "");
}

static void test_level_3_has_titles(void **state)
{
    (void)state;
    assert_string_equal(ach_reason_text_at(span_str("R03"), LEVEL_STATUS),
                        "No Account/Unable to Locate Account");
    assert_string_equal(ach_reason_text_at(span_str("C01"), LEVEL_STATUS), "Incorrect DFI Account Number");
    assert_string_equal(ach_reason_text_at(span_str("R99"), LEVEL_STATUS), "");
}

static void test_every_code_has_both_texts(void **state)
{
    (void)state;
    for (unsigned i = 0; i < 200; i++) {
        char text[8];
        (void)snprintf(text, sizeof text, "%c%02u", i < 100 ? 'C' : 'R', i % 100);
        struct span code = span_str(text);
        bool is_known = ach_reason_of(code) != NULL;
        assert_int_equal(ach_reason_text_at(code, 2)[0] != '\0', is_known);
        assert_int_equal(ach_reason_text(code)[0] != '\0', is_known);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_level_2_keeps_its_descriptions),
        cmocka_unit_test(test_level_3_has_titles),
        cmocka_unit_test(test_every_code_has_both_texts),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
