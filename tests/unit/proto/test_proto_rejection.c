/* Typed rejections: all bad fields of a payment, the table of fields, and replies of older nodes. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <string.h>

#include "proto/client.h"
#include "proto/level.h"
#include "proto/transfer_check.h"
#include "proto/transfer_field.h"
#include "tests/support/transfer_sample.h"

#define ROWS(array) (sizeof(array) / sizeof((array)[0]))

static void assert_bad_fields(const struct transfer *t, const char *wanted)
{
    struct rejection r;
    struct bytes names = BYTES_NONE;
    rejection_init(&r);
    transfer_check_all(LEVEL_MAX, t, &r);
    assert_int_equal(r.code, REJECT_RULE);
    enum transfer_field field = r.field;
    struct span message = span_str(r.text);
    struct span more = rejection_more(&r);
    do {
        const char *name = transfer_field_name(field);
        assert_memory_equal(message.p, name, strlen(name));
        bytes_printf(&names, "%s%s", names.n == 0 ? "" : " ", name);
    } while (rejection_next(&more, &field, &message));
    assert_string_equal((const char *)names.p, wanted);
    bytes_release(&names);
}

static void each_bad_field_is_listed_once(void **state)
{
    (void)state;
    struct transfer t = transfer_sample();
    t.rdfi.n++;
    t.amount.n = -1;
    t.name = span_str("A NAME THAT IS FAR TOO LONG");
    assert_bad_fields(&t, "rdfi amount name");
    t = (struct transfer){.effective_date = DAY_NONE};
    assert_bad_fields(
        &t, "id routing_number originator sec entry_description side account_type rdfi account amount");
}

static void a_bad_class_hides_only_its_own_rules(void **state)
{
    (void)state;
    struct transfer t = transfer_sample();
    t.sec = SEC_NONE;
    t.payment_type = 'S';
    t.check_serial = span_str("1");
    t.terminal_city = span_str("NYC");
    assert_bad_fields(&t, "sec");
    t.name = span_str("A NAME THAT IS FAR TOO LONG");
    assert_bad_fields(&t, "sec name");
}

static void errors_past_the_limit_are_dropped(void **state)
{
    (void)state;
    struct rejection r;
    enum transfer_field field;
    struct span message;
    size_t count = 0;
    rejection_init(&r);
    for (size_t i = 0; i < REJECTION_MORE_SIZE_MAX; i++) {
        rejection_add(&r, FIELD_NONE, "%s", "abc");
    }
    struct span more = rejection_more(&r);
    while (rejection_next(&more, &field, &message)) {
        assert_true(span_is(message, "abc"));
        count++;
    }
    assert_int_equal(count, REJECTION_MORE_SIZE_MAX / sizeof "?abc");
    more = span_str("\x02no end");
    assert_false(rejection_next(&more, &field, &message));
}

/* A row of transfer.def without a check would let a payment into the log that no replica can decode. */
static void each_text_is_checked_for_size_and_level(void **state)
{
    static uint8_t text[2 * TRANSFER_METADATA_SIZE_MAX];
    char why[REJECTION_TEXT_SIZE];
    (void)state;
    memset(text, 'A', sizeof text);
    for (size_t i = 0; i < transfer_fields_count; i++) {
        const struct transfer_field_info *f = &transfer_fields[i];
        if (f->type != FIELD_TYPE_TEXT && f->type != FIELD_TYPE_JSON) {
            continue;
        }
        struct transfer t = transfer_sample();
        struct span *value = transfer_field_at(f, &t);
        *value = span_of(text, f->max + 1);
        assert_int_equal(transfer_check(LEVEL_MAX, &t, why, sizeof why), SG_INVALID);
        value->n = 1;
        if (transfer_field_level(f->field) > LEVEL_MIN) {
            assert_int_equal(transfer_check(transfer_field_level(f->field) - 1, &t, why, sizeof why),
                             SG_INVALID);
        }
    }
}

static void each_encrypted_field_comes_back(void **state)
{
    static const uint8_t secret[KEY_SIZE] = "thirty-two bytes for this test";
    (void)state;
    for (size_t i = 0; i < transfer_fields_count; i++) {
        const struct transfer_field_info *f = &transfer_fields[i];
        if ((f->flags & FIELD_ENCRYPTED) == 0 || f->type == FIELD_TYPE_TEXTS) {
            continue;
        }
        struct arena a = ARENA_INIT;
        struct keyring *keys = keyring_new();
        keyring_add(keys, 1, secret);
        struct transfer clear = transfer_sample();
        clear.sec = SEC_IAT;
        *(struct span *)transfer_field_at(f, &clear) = span_str("X");
        struct transfer t = clear;
        transfer_encrypt(&t, keys, 1, &a);
        assert_false(transfer_field_is_set(f, &t));
        assert_int_equal(transfer_decrypt(&t, keys, &a), SG_OK);
        assert_true(transfer_field_equals(f, &t, &clear));
        keyring_free(keys);
        arena_release(&a);
    }
}

static struct reply sent(const struct reply *r, struct arena *a)
{
    struct bytes data = BYTES_NONE;
    struct reply out;
    reply_encode(r, &data);
    assert_int_equal(reply_decode(span_bytes(&data), a, &out), SG_OK);
    bytes_release(&data);
    return out;
}

static void only_a_rejection_without_a_code_is_classified_by_its_reason(void **state)
{
    static const struct {
        const char *reason;
        unsigned sent_code, sent_field, code, field;
    } rows[] = {
        {"id used with other content", 0, 0, REJECT_ID_USED, FIELD_ID},
        {"too old: this id was accepted before", 0, 0, REJECT_TOO_OLD, FIELD_NONE},
        {"after_prenote: this is no prenote", 0, 0, REJECT_RULE, FIELD_AFTER_PRENOTE},
        {"account_type, side: there is no code", 0, 0, REJECT_RULE, FIELD_ACCOUNT_TYPE},
        {"identity is no field", 0, 0, REJECT_RULE, FIELD_NONE},
        {"", 0, 0, REJECT_RULE, FIELD_NONE},
        {"reworded", REJECT_TOO_OLD, 0, REJECT_TOO_OLD, FIELD_NONE},
        {"id used up", REJECT_RULE, FIELD_NAME, REJECT_RULE, FIELD_NAME},
        {"of a later version", 99, 200, 99, 200},
    };
    (void)state;
    for (size_t i = 0; i < ROWS(rows); i++) {
        struct arena a = ARENA_INIT;
        struct submit_result result = {.outcome = OUTCOME_REJECTED,
                                       .reason = span_str(rows[i].reason),
                                       .code = (enum reject_code)rows[i].sent_code,
                                       .field = (enum transfer_field)rows[i].sent_field};
        struct reply r = sent(&(struct reply){.results = &result, .results_count = 1}, &a);
        assert_int_equal(r.results[0].code, rows[i].code);
        assert_int_equal(r.results[0].field, rows[i].field);
        arena_release(&a);
    }
}

static void an_older_node_does_not_speak_for_the_whole_call(void **state)
{
    static const char *const rows[][2] = {
        {"no leader: see status; nothing was done, try again", "no leader: see status"},
        {"nothing was done", ""},
        {"no leader: ", "no leader: "},
    };
    (void)state;
    for (size_t i = 0; i < ROWS(rows); i++) {
        struct arena a = ARENA_INIT;
        struct reply r = sent(&(struct reply){.err = SG_UNAVAILABLE, .text = span_str(rows[i][0])}, &a);
        assert_true(span_is(r.text, rows[i][1]));
        arena_release(&a);
    }
}

static void a_dry_run_carries_nothing_to_submit(void **state)
{
    (void)state;
    struct transfer t = transfer_sample();
    struct request r = {.kind = REQUEST_SUBMIT, .dry_run = &t, .dry_run_count = 1};
    struct request out;
    struct arena a = ARENA_INIT;
    struct bytes data = BYTES_NONE;
    const char *why = NULL;
    request_encode(&r, &data);
    assert_int_equal(request_decode(span_bytes(&data), &a, &out, &why), SG_OK);
    assert_int_equal(out.transfers_count, 0);
    assert_int_equal(out.dry_run_count, 1);
    r.transfers = &t;
    r.transfers_count = 1;
    bytes_clear(&data);
    request_encode(&r, &data);
    assert_int_equal(request_decode(span_bytes(&data), &a, &out, &why), SG_INVALID);
    bytes_release(&data);
    arena_release(&a);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_bad_field_is_listed_once),
        cmocka_unit_test(a_bad_class_hides_only_its_own_rules),
        cmocka_unit_test(errors_past_the_limit_are_dropped),
        cmocka_unit_test(each_text_is_checked_for_size_and_level),
        cmocka_unit_test(each_encrypted_field_comes_back),
        cmocka_unit_test(only_a_rejection_without_a_code_is_classified_by_its_reason),
        cmocka_unit_test(an_older_node_does_not_speak_for_the_whole_call),
        cmocka_unit_test(a_dry_run_carries_nothing_to_submit),
    };
    hash_init();
    return cmocka_run_group_tests(tests, NULL, NULL);
}
