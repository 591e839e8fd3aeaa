#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>
#include <cmocka.h>

#include "proto/level.h"
#include "proto/base/limits.h"
#include "tests/support/test_mutate.h"
#include "tests/support/transfer_sample.h"

/* Taken from the first version; see test_encoding_is_fixed(). */
#define FULL_DIGEST "488e0ee05bcf0527c52bb72c26a14c1f2edb5949048281ea118d8c49c7b2afa4"

/* Each row changes the good transfer and says what must come of it. */
struct row {
    const char *why;
    void (*change)(struct transfer *t);
    const char *fault; /* How the sentence begins; NULL: good. */
};

#define CHANGE(name, code)               \
    static void name(struct transfer *t) \
    {                                    \
        code;                            \
    }

CHANGE(no_id, t->id = SPAN_NONE)
CHANGE(id_65, t->id = sample_text(65))
CHANGE(routing_number_huge, t->routing_number.n = UINT32_MAX)
CHANGE(foreign_sec, t->sec = SECS_ALL)
CHANGE(foreign_side, t->side = SIDES)
CHANGE(foreign_account_type, t->account_type = ACCOUNT_TYPES)
CHANGE(account_18, t->account = sample_text(18))
CHANGE(amount_eleven_digits, t->amount.n = 10000000000)
CHANGE(amount_negative, t->amount.n = -1)
CHANGE(date_negative, t->effective_date.n = -1)
CHANGE(date_huge, t->effective_date.n = INT32_MAX)
CHANGE(retries, (t->retries = span_str("pay-0"), t->side = SIDE_DEBIT))
CHANGE(retry, (retries(t), t->entry_description = span_str("RETRY PYMT")))
CHANGE(corrects, t->corrects = span_str("pay-0"))
CHANGE(after_prenote, (t->after_prenote = span_str("pre-0"), t->effective_date = day_of(2026, 11, 23)))
CHANGE(hold, t->hold = true)
CHANGE(arc, (t->sec = SEC_ARC, t->side = SIDE_DEBIT, t->check_serial = sample_text(15)))
CHANGE(pop, (arc(t), t->sec = SEC_POP, t->check_serial = sample_text(9), t->terminal_city = span_str("NYC"),
             t->terminal_state = span_str("NY")))
CHANGE(addendum_81, (t->addenda_count = 1, t->addenda[0] = sample_text(81)))

static void test_names(void **state)
{
    (void)state;
    for (enum sec s = SEC_PPD; s < SECS; s++) {
        assert_int_equal(sec_parse(span_str(sec_name(s))), s);
    }
    for (enum side s = SIDE_CREDIT; s < SIDES; s++) {
        assert_int_equal(side_parse(span_str(side_name(s))), s);
    }
    for (enum account_type a = ACCOUNT_CHECKING; a < ACCOUNT_TYPES; a++) {
        assert_int_equal(account_type_parse(span_str(account_type_name(a))), a);
    }
    assert_string_equal(sec_name(SEC_NONE), "");
    assert_string_equal(sec_name(SECS_ALL), "");
    assert_string_equal(side_name(SIDES), "");
    assert_string_equal(account_type_name(ACCOUNT_TYPES), "");
    assert_int_equal(sec_parse(span_str("ppd")), SEC_NONE); /* Case counts. */
    assert_int_equal(sec_parse(span_str("PP")), SEC_NONE);
    assert_int_equal(sec_parse(span_str("IAT")), SEC_NONE);
    assert_int_equal(sec_parse_passed(span_str("IAT")), SEC_IAT);
    assert_int_equal(sec_parse_passed(span_str("PPD")), SEC_NONE);
    assert_int_equal(sec_parse(SPAN_NONE), SEC_NONE);
    assert_int_equal(side_parse(SPAN_NONE), SIDE_NONE);
    assert_int_equal(account_type_parse(span_str("Checking")), ACCOUNT_NONE);
}

/* Every field set, so that one forgotten in the codec shows. */
static struct transfer full(void)
{
    struct transfer t = transfer_sample();
    t.individual_id = span_str("EMP0001");
    t.discretionary = span_str("A1");
    t.payment_type = 'R';
    t.prenote = true;
    t.same_day = true;
    t.effective_date = day_of(2026, 11, 23);
    t.reverses = span_str("pay-0");
    t.metadata = span_str("{\"k\":1}");
    t.addenda_count = 2;
    return t;
}

static void assert_span_equal(struct span a, struct span b)
{
    assert_true(span_eq(a, b));
}

static void assert_transfer_equal(const struct transfer *a, const struct transfer *b)
{
    assert_span_equal(a->id, b->id);
    assert_int_equal(a->routing_number.n, b->routing_number.n);
    assert_span_equal(a->originator, b->originator);
    assert_int_equal(a->sec, b->sec);
    assert_span_equal(a->entry_description, b->entry_description);
    assert_int_equal(a->side, b->side);
    assert_int_equal(a->account_type, b->account_type);
    assert_int_equal(a->rdfi.n, b->rdfi.n);
    assert_span_equal(a->account, b->account);
    assert_true(a->amount.n == b->amount.n);
    assert_span_equal(a->name, b->name);
    assert_span_equal(a->individual_id, b->individual_id);
    assert_span_equal(a->check_serial, b->check_serial);
    assert_span_equal(a->terminal_city, b->terminal_city);
    assert_span_equal(a->terminal_state, b->terminal_state);
    assert_span_equal(a->discretionary, b->discretionary);
    assert_int_equal(a->payment_type, b->payment_type);
    assert_int_equal(a->prenote, b->prenote);
    assert_int_equal(a->same_day, b->same_day);
    assert_int_equal(a->hold, b->hold);
    assert_int_equal(a->effective_date.n, b->effective_date.n);
    assert_span_equal(a->reverses, b->reverses);
    assert_span_equal(a->retries, b->retries);
    assert_span_equal(a->corrects, b->corrects);
    assert_span_equal(a->after_prenote, b->after_prenote);
    assert_span_equal(a->metadata, b->metadata);
    assert_int_equal(a->addenda_count, b->addenda_count);
    for (size_t i = 0; i < a->addenda_count; i++) {
        assert_span_equal(a->addenda[i], b->addenda[i]);
    }
}

static void test_round_trip(void **state)
{
    (void)state;
    struct transfer originals[] = {transfer_sample(), full(), transfer_sample()};
    pop(&originals[2]); /* full() has what encodings of the first version can have. */
    retry(&originals[2]);
    after_prenote(&originals[2]);
    corrects(&originals[2]);
    hold(&originals[2]);
    for (size_t i = 0; i < sizeof(originals) / sizeof(originals[0]); i++) {
        struct arena a = ARENA_INIT;
        struct bytes encoded = BYTES_NONE;
        struct transfer decoded;
        transfer_encode(&originals[i], &encoded);
        assert_int_equal(transfer_decode(span_bytes(&encoded), &a, &decoded), SG_OK);
        memset(encoded.p, 0xff, encoded.n); /* The header promises copies. */
        assert_transfer_equal(&originals[i], &decoded);
        arena_release(&a);
        bytes_release(&encoded);
    }
}

/* As apply takes it. */
static struct digest content_of(const struct transfer *t)
{
    struct bytes encoding = BYTES_NONE;
    transfer_encode(t, &encoding);
    struct digest digest = digest_of(span_bytes(&encoding));
    bytes_release(&encoding);
    return digest;
}

/* Folding depends on it: any single field makes another content. */
static void test_digest_sees_every_field(void **state)
{
    (void)state;
    static struct span other[1] = {{(const uint8_t *)"other", 5}};
    struct digest seen[40];
    size_t count = 0;
    struct transfer t = full();
    seen[count++] = content_of(&t);
#define ANOTHER(code)                   \
    do {                                \
        t = full();                     \
        code;                           \
        seen[count++] = content_of(&t); \
    } while (0)
    ANOTHER(t.id = other[0]);
    ANOTHER(t.routing_number.n++);
    ANOTHER(t.originator = other[0]);
    ANOTHER(t.sec = SEC_CCD);
    ANOTHER(t.entry_description = other[0]);
    ANOTHER(t.side = SIDE_DEBIT);
    ANOTHER(t.account_type = ACCOUNT_SAVINGS);
    ANOTHER(t.rdfi.n++);
    ANOTHER(t.account = other[0]);
    ANOTHER(t.amount.n++);
    ANOTHER(t.name = other[0]);
    ANOTHER(t.individual_id = other[0]);
    ANOTHER(t.check_serial = other[0]);
    ANOTHER(t.terminal_city = other[0]);
    ANOTHER(t.terminal_state = other[0]);
    ANOTHER(t.discretionary = other[0]);
    ANOTHER(t.payment_type = 'S');
    ANOTHER(t.prenote = false);
    ANOTHER(t.same_day = false);
    ANOTHER(t.effective_date.n++);
    ANOTHER(t.effective_date = DAY_NONE);
    ANOTHER(t.reverses = other[0]);
    ANOTHER(t.metadata = other[0]);
    ANOTHER(t.addenda = other; t.addenda_count = 1);
    ANOTHER(t.addenda_count = 1);
#undef ANOTHER
    for (size_t i = 0; i < count; i++) {
        for (size_t j = 0; j < i; j++) {
            assert_memory_not_equal(seen[i].b, seen[j].b, sizeof(seen[i].b));
        }
    }
    t = full();
    struct digest again = content_of(&t);
    assert_memory_equal(seen[0].b, again.b, sizeof(again.b));
}

/* Stored identities depend on the encoding, so it must never change. */
static void test_encoding_is_fixed(void **state)
{
    (void)state;
    struct transfer t = full();
    struct digest digest = content_of(&t);
    char hex[2 * DIGEST_SIZE + 1];
    assert_string_equal(hex_text(span_of(digest.b, sizeof(digest.b)), hex), FULL_DIGEST);
}

CHANGE(too_many_addenda, t->addenda_count = TRANSFER_ADDENDA_MAX + 1)

static void test_decode_refuses_out_of_range(void **state)
{
    (void)state;
    static const struct row bad[] = {
        {"no id", no_id, ""},
        {"id too long", id_65, ""},
        {"account too long", account_18, ""},
        {"amount too large", amount_eleven_digits, ""},
        {"amount negative", amount_negative, ""},
        {"foreign sec", foreign_sec, ""},
        {"foreign side", foreign_side, ""},
        {"foreign account type", foreign_account_type, ""},
        {"day before the epoch", date_negative, ""},
        {"day after the year 9999", date_huge, ""},
        {"routing number of ten digits", routing_number_huge, ""},
        {"addendum too long", addendum_81, ""},
        {"too many addenda", too_many_addenda, ""},
    };
    for (size_t i = 0; i < sizeof(bad) / sizeof(bad[0]); i++) {
        struct arena a = ARENA_INIT;
        struct bytes encoded = BYTES_NONE;
        struct transfer t = transfer_sample();
        bad[i].change(&t);
        transfer_encode(&t, &encoded);
        if (transfer_decode(span_bytes(&encoded), &a, &t) != SG_INVALID) {
            fail_msg("%s", bad[i].why);
        }
        bytes_release(&encoded);
        arena_release(&a);
    }
}

static void test_decode_refuses_other_versions(void **state)
{
    (void)state;
    struct arena a = ARENA_INIT;
    struct bytes encoded = BYTES_NONE;
    struct transfer t = transfer_sample();
    assert_int_equal(transfer_decode(SPAN_NONE, &a, &t), SG_INVALID);
    t = transfer_sample();
    transfer_encode(&t, &encoded);
    assert_int_equal(encoded.p[0], 0x08); /* Field 1, a varint: the version. */
    encoded.p[1] = LEVEL_MAX + 1;
    assert_int_equal(transfer_decode(span_bytes(&encoded), &a, &t), SG_UNSUPPORTED);
    encoded.p[1] = 2; /* With nothing of that level in it: a second encoding. */
    assert_int_equal(transfer_decode(span_bytes(&encoded), &a, &t), SG_INVALID);
    encoded.p[1] = 1;
    assert_int_equal(transfer_decode(span_bytes(&encoded), &a, &t), SG_OK);
    bytes_append(&encoded, "\xf8\x01\x01", 3); /* Field 31, which nobody knows. */
    assert_int_equal(transfer_decode(span_bytes(&encoded), &a, &t), SG_INVALID);
    bytes_release(&encoded);
    arena_release(&a);
}

/* Accepted means usable: it encodes, and what comes of it is the same again. */
static void decode_damaged(struct span data, void *arg)
{
    struct arena a = ARENA_INIT;
    struct transfer t;
    unsigned *accepted = arg;
    if (transfer_decode(data, &a, &t) == SG_OK) {
        struct bytes encoded = BYTES_NONE;
        struct transfer again;
        char why[160];
        transfer_encode(&t, &encoded);
        assert_int_equal(transfer_decode(span_bytes(&encoded), &a, &again), SG_OK);
        assert_transfer_equal(&t, &again);
        assert_int_equal(transfer_check(LEVEL_MAX, &t, why, sizeof(why)),
                         transfer_check(LEVEL_MAX, &again, why, sizeof(why)));
        bytes_release(&encoded);
        ++*accepted;
    }
    arena_release(&a);
}

static void test_damaged_encodings(void **state)
{
    (void)state;
    struct bytes encoded = BYTES_NONE;
    struct transfer t = full();
    unsigned accepted = 0;
    transfer_encode(&t, &encoded);
    test_mutate(span_bytes(&encoded), decode_damaged, &accepted, 30000, 4711);
    assert_true(accepted > 0); /* Or the damages are too coarse to test anything. */
    bytes_release(&encoded);
}

static int setup(void **state)
{
    (void)state;
    hash_init();
    return 0;
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_names),
        cmocka_unit_test(test_round_trip),
        cmocka_unit_test(test_digest_sees_every_field),
        cmocka_unit_test(test_encoding_is_fixed),
        cmocka_unit_test(test_decode_refuses_out_of_range),
        cmocka_unit_test(test_decode_refuses_other_versions),
        cmocka_unit_test(test_damaged_encodings),
    };
    return cmocka_run_group_tests(tests, setup, NULL);
}
