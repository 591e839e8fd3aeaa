/* Tokens: their text, what of it is kept, and the catalog's object. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "proto/settings/token.h"
#include "tests/support/test_mutate.h"

static const char good[] =
    "sgt_000102030405_060708090a0b0c0d0e0f101112131415161718191a1b1c1d1e1f202122232425";

static void text_and_back(void **state)
{
    uint8_t random[TOKEN_RANDOM_BYTES];
    char text[TOKEN_TEXT_SIZE];
    char who[CALLER_SIZE];
    struct token t;
    struct token again;
    (void)state;
    for (size_t i = 0; i < sizeof random; i++) {
        random[i] = (uint8_t)i;
    }
    assert_string_equal(token_text(random, text), good);
    assert_true(token_read(span_str(text), &t));
    assert_string_equal(t.id, "000102030405");
    assert_null(strstr(token_caller(&t, who), good + 17)); /* The secret itself goes nowhere. */
    assert_true(token_of_caller(who, &again));
    assert_memory_equal(&t.hash, &again.hash, sizeof t.hash);
    assert_string_equal(again.id, t.id);
    who[strlen(who) - 1] = 'x';
    assert_false(token_of_caller(who, &again));
    assert_false(token_of_caller("user/alice", &again));
    assert_false(token_of_caller("token/", &again));
    assert_false(token_of_caller("", &again));
}

static void what_is_none(void **state)
{
    static const char *const rows[] = {"", "sgt_", "sgt_000102030405"};
    struct token t;
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        assert_false(token_read(span_str(rows[i]), &t));
    }
    for (size_t i = 0; i < sizeof good - 1; i++) { /* Each character counts. */
        char text[sizeof good];
        memcpy(text, good, sizeof good);
        text[i] = 'G';
        assert_false(token_read(span_of(text, sizeof good - 1), &t));
    }
}

/* What is taken can be used. */
static void decode(struct span data, void *arg)
{
    struct arena a = ARENA_INIT;
    struct token_settings t;
    (void)arg;
    if (token_settings_decode(data, &a, &t) == SG_OK) {
        assert_true(token_is_id(t.name));
        assert_true(t.owner.n > 0);
    }
    arena_release(&a);
}

static void the_object_comes_back(void **state)
{
    struct token_settings t = {.name = span_str("000102030405"),
                               .owner = span_str("service/payroll"),
                               .hash = sha256_of(span_str("x")),
                               .last = {20000}};
    struct arena a = ARENA_INIT;
    struct bytes data = BYTES_NONE;
    struct token_settings out;
    (void)state;
    token_settings_encode(&t, &data);
    assert_int_equal(token_settings_decode(span_bytes(&data), &a, &out), SG_OK);
    assert_true(span_eq(out.name, t.name));
    assert_true(span_eq(out.owner, t.owner));
    assert_memory_equal(&out.hash, &t.hash, sizeof t.hash);
    assert_int_equal(out.last.n, 20000);
    test_mutate(span_bytes(&data), decode, NULL, 5000, 1);
    t.name = span_str("00010203040X");
    bytes_clear(&data);
    token_settings_encode(&t, &data);
    assert_int_equal(token_settings_decode(span_bytes(&data), &a, &out), SG_INVALID);
    bytes_release(&data);
    arena_release(&a);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(text_and_back),
        cmocka_unit_test(what_is_none),
        cmocka_unit_test(the_object_comes_back),
    };
    hash_init();
    return cmocka_run_group_tests(tests, NULL, NULL);
}
