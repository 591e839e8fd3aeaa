/* What a disk must not tell is encrypted: keys by number, and the payments under them. */
#define _GNU_SOURCE /* memmem() */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>

#include <cmocka.h>

#include "proto/base/keyring.h"
#include "proto/base/limits.h"
#include "proto/level.h"
#include "proto/receiver.h"
#include "proto/transfer.h"

static const uint8_t secret[KEY_SIZE] = "thirty-two bytes of good chance";
static const uint8_t other[KEY_SIZE] = "thirty-two bytes of another one";

static struct keyring *ring_with(uint32_t number, const uint8_t *key)
{
    struct keyring *r = keyring_new();
    keyring_add(r, number, key);
    return r;
}

static void test_same_text_same_bytes(void **state)
{
    (void)state;
    struct keyring *one = ring_with(7, secret);
    struct keyring *two = ring_with(7, secret);
    struct span context = span_str("payment 1");
    struct span text = span_str("123456789");
    uint8_t a[64], b[64], back[64];
    size_t n = text.n + CIPHER_OVERHEAD_BYTES;
    keyring_encrypt(one, 7, context, text, a);
    keyring_encrypt(two, 7, context, text, b);
    assert_memory_equal(a, b, n);
    assert_int_equal(keyring_number(span_of(a, n)), 7);
    assert_null(memmem(a, n, text.p, text.n));
    assert_int_equal(keyring_decrypt(two, context, span_of(a, n), back), SG_OK);
    assert_memory_equal(back, text.p, text.n);
    keyring_encrypt(one, 7, span_str("payment 2"), text, b);
    assert_memory_not_equal(a + 4, b + 4, n - 4); /* Who has the same account does not show. */
    keyring_free(one);
    keyring_free(two);
}

/* The construction is on disks: it must never change. */
static void test_bytes_are_fixed(void **state)
{
    (void)state;
    struct keyring *r = ring_with(1, secret);
    uint8_t out[3 + CIPHER_OVERHEAD_BYTES];
    char hex[2 * sizeof out + 1];
    keyring_encrypt(r, 1, span_str("c"), span_str("abc"), out);
    assert_string_equal(hex_text(span_of(out, sizeof out), hex),
                        "00000001118f93780f88d7ffb2708d82c515af8e7a261300d6ef30d39995c4");
    keyring_free(r);
}

static void test_nothing_else_decrypts(void **state)
{
    (void)state;
    struct keyring *r = ring_with(7, secret);
    struct keyring *wrong = ring_with(7, other);
    struct keyring *none = keyring_new();
    struct span context = span_str("payment 1");
    uint8_t data[9 + CIPHER_OVERHEAD_BYTES], back[64];
    keyring_encrypt(r, 7, context, span_str("123456789"), data);
    struct span all = span_of(data, sizeof data);
    assert_int_equal(keyring_decrypt(none, context, all, back), SG_NOKEY);
    assert_int_equal(keyring_decrypt(NULL, context, all, back), SG_NOKEY);
    assert_int_equal(keyring_decrypt(wrong, context, all, back), SG_INVALID);
    assert_int_equal(keyring_decrypt(r, span_str("payment 2"), all, back), SG_INVALID);
    assert_int_equal(keyring_decrypt(r, context, span_of(data, CIPHER_OVERHEAD_BYTES - 1), back), SG_INVALID);
    for (size_t i = 4; i < sizeof data; i++) { /* Not one bit of it may be another one. */
        data[i] ^= 16;
        assert_int_equal(keyring_decrypt(r, context, all, back), SG_INVALID);
        data[i] ^= 16;
    }
    keyring_free(r);
    keyring_free(wrong);
    keyring_free(none);
}

static void test_wanted_and_derived(void **state)
{
    (void)state;
    struct keyring *r = ring_with(KEY_OUTER, secret);
    struct keyring *same = ring_with(KEY_OUTER, secret);
    struct keyring *wrong = ring_with(KEY_OUTER, other);
    uint8_t a[KEY_SIZE], b[KEY_SIZE];
    assert_int_equal(keyring_wanted(r), 0);
    keyring_want(r, 3);
    keyring_want(r, 2);
    assert_int_equal(keyring_wanted(r), 3);
    assert_false(keyring_has(r, 3));
    assert_false(keyring_has(r, KEYS_MAX + 1));
    assert_true(keyring_check(r) != 0 && keyring_check(r) == keyring_check(same));
    assert_true(keyring_check(r) != keyring_check(wrong));
    keyring_derive(r, span_str("1"), a);
    keyring_derive(r, span_str("2"), b);
    assert_memory_not_equal(a, b, KEY_SIZE);
    keyring_free(r);
    keyring_free(same);
    keyring_free(wrong);
}

/* --- Payments -------------------------------------------------------------------- */

static struct transfer sample(struct span *addenda)
{
    addenda[0] = span_str("FOR CASE 12");
    return (struct transfer){.id = span_str("T1"),
                             .routing_number = {91000019},
                             .originator = span_str("acme"),
                             .sec = SEC_PPD,
                             .entry_description = span_str("SALARY"),
                             .side = SIDE_CREDIT,
                             .account_type = ACCOUNT_CHECKING,
                             .rdfi = {91000019},
                             .account = span_str("7715533001"),
                             .amount = {100},
                             .name = span_str("Goldie Locks"),
                             .individual_id = span_str("ID-12"),
                             .check_serial = span_str("4711"),
                             .effective_date = DAY_NONE,
                             .metadata = span_str("{\"a\":1}"),
                             .addenda = addenda,
                             .addenda_count = 1};
}

static void test_transfer_there_and_back(void **state)
{
    (void)state;
    struct arena a = ARENA_INIT;
    struct keyring *r = ring_with(2, secret);
    struct span addenda[1];
    struct transfer clear = sample(addenda);
    struct transfer t = clear;
    struct transfer decoded;
    struct bytes encoded = BYTES_NONE, before = BYTES_NONE, after = BYTES_NONE;
    char why[256];
    transfer_encrypt(&t, r, 2, &a);
    assert_int_equal(transfer_key(&t), 2);
    assert_int_equal(transfer_key(&clear), 0);
    assert_int_equal(t.addenda_count, 1);
    transfer_encode(&t, &encoded);
    const char *const hidden[] = {"7715533001", "Goldie", "ID-12", "4711", "CASE", "{\"a\""};
    for (size_t i = 0; i < sizeof hidden / sizeof *hidden; i++) {
        assert_null(memmem(encoded.p, encoded.n, hidden[i], strlen(hidden[i])));
    }
    assert_int_equal(transfer_decode(span_bytes(&encoded), &a, &decoded), SG_OK);
    assert_int_equal(transfer_check(LEVEL_CIPHER, &decoded, why, sizeof why), SG_OK);
    assert_int_equal(transfer_check(LEVEL_CIPHER - 1, &decoded, why, sizeof why), SG_INVALID);
    assert_int_equal(transfer_decrypt(&decoded, r, &a), SG_OK);
    transfer_encode(&clear, &before);
    transfer_encode(&decoded, &after);
    assert_true(span_eq(span_bytes(&before), span_bytes(&after)));
    t.id = span_str("T2"); /* In another one's row it is damage. */
    assert_int_equal(transfer_decrypt(&t, r, &a), SG_INVALID);
    bytes_release(&encoded);
    bytes_release(&before);
    bytes_release(&after);
    keyring_free(r);
    arena_release(&a);
}

/* Half encrypted is nothing that a log may hold. */
static void test_clear_beside_cipher_is_refused(void **state)
{
    (void)state;
    struct arena a = ARENA_INIT;
    struct keyring *r = ring_with(2, secret);
    struct span addenda[1];
    struct transfer t = sample(addenda);
    struct transfer decoded;
    struct bytes encoded = BYTES_NONE;
    transfer_encrypt(&t, r, 2, &a);
    t.account = span_str("7715533001");
    transfer_encode(&t, &encoded);
    assert_int_equal(transfer_decode(span_bytes(&encoded), &a, &decoded), SG_INVALID);
    bytes_release(&encoded);
    keyring_free(r);
    arena_release(&a);
}

static void assert_part(const uint8_t *a, const uint8_t *b, size_t part, bool is_same)
{
    const uint8_t *x = a + 1 + part * RECEIVER_PART_SIZE;
    const uint8_t *y = b + 1 + part * RECEIVER_PART_SIZE;
    assert_int_equal(memcmp(x, y, RECEIVER_PART_SIZE) == 0, is_same);
}

/* By account, and by what its originator calls him; whatever key his payments are under. Without the key-encryption
 * key nobody can tell whether a number that he tries is the one. */
static void test_receivers_are_known_again(void **state)
{
    (void)state;
    struct keyring *r = ring_with(KEY_OUTER, secret);
    struct keyring *stranger = ring_with(KEY_OUTER, other);
    struct transfer t = {.originator = span_str("acme"),
                         .rdfi = {91000019},
                         .account = span_str("123456789"),
                         .individual_id = span_str("E-7"),
                         .name = span_str("JANE DOE")};
    uint8_t a[RECEIVER_SIZE], b[RECEIVER_SIZE];
    receiver_print(&t, r, 1, a);
    receiver_print(&t, r, 2, b);
    assert_memory_equal(a, b, sizeof a);
    receiver_print(&t, stranger, 1, b);
    assert_part(a, b, 0, false);
    assert_part(a, b, 1, false);
    receiver_print(&t, NULL, 0, b);
    assert_int_not_equal(a[0], b[0]);
    assert_part(a, b, 0, false);
    assert_part(a, b, 1, false);
    t.account = span_str("123456780");
    t.name = span_str("J DOE");
    receiver_print(&t, r, 1, b);
    assert_part(a, b, 0, false);
    assert_part(a, b, 1, true);
    t.individual_id = SPAN_NONE;
    receiver_print(&t, r, 1, b);
    assert_part(a, b, 1, false);
    t.name = SPAN_NONE; /* Two without a name are not one who has moved. */
    receiver_print(&t, r, 1, a);
    receiver_print(&t, r, 1, b);
    assert_part(a, b, 1, true);
    t.account = span_str("123456789");
    receiver_print(&t, r, 1, b);
    assert_part(a, b, 1, false);
    keyring_free(r);
    keyring_free(stranger);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_same_text_same_bytes),
        cmocka_unit_test(test_bytes_are_fixed),
        cmocka_unit_test(test_nothing_else_decrypts),
        cmocka_unit_test(test_wanted_and_derived),
        cmocka_unit_test(test_transfer_there_and_back),
        cmocka_unit_test(test_clear_beside_cipher_is_refused),
        cmocka_unit_test(test_receivers_are_known_again),
    };
    hash_init();
    return cmocka_run_group_tests(tests, NULL, NULL);
}
