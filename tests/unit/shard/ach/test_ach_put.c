#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <cmocka.h>

#include "shard/ach/format/put.h"

static void expect_digits(size_t size, uint64_t n)
{
    char want[32];
    uint8_t field[18];
    memset(field, '.', sizeof field);
    put_digits(field + 1, size, n);
    if ((size_t)snprintf(want, sizeof want, "%0*llu", (int)size, (unsigned long long)n) > size) {
        memset(want, PUT_MISFIT, size);
    }
    assert_memory_equal(field + 1, want, size);
    assert_true(field[0] == '.' && field[1 + size] == '.');
}

/* Digits are made in groups of four, by multiplications that are exact for such groups alone. */
static void test_every_group_of_digits(void **state)
{
    (void)state;
    for (uint64_t group = 0; group < 10000; group++) {
        expect_digits(16, group * 1000100010001u);
        expect_digits(16, group * 1000000010000u + (9999 - group) * 100000001u);
    }
    for (uint64_t size = 1, limit = 10; size <= 16; size++, limit *= 10) {
        expect_digits(size, 0);
        expect_digits(size, 1234567890123456u % limit);
        expect_digits(size, limit - 1);
        expect_digits(size, limit);
        expect_digits(size, UINT64_MAX);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_every_group_of_digits)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
