/* What a person reads to the bank. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "supervisor/verbs/views/view_spoken.h"
#include "tests/support/view_rig.h"

static void numbers_in_words(void **state)
{
    static const struct {
        uint64_t n;
        const char *words;
    } rows[] = {
        {0, "zero"},
        {7, "seven"},
        {13, "thirteen"},
        {20, "twenty"},
        {85, "eighty-five"},
        {100, "one hundred"},
        {119, "one hundred nineteen"},
        {1000, "one thousand"},
        {20040, "twenty thousand forty"},
        {1000001, "one million one"},
        {9999999999, "nine billion nine hundred ninety-nine million nine hundred ninety-nine thousand nine "
                     "hundred ninety-nine"},
        {UINT64_MAX,
         "eighteen quintillion four hundred forty-six quadrillion seven hundred forty-four trillion "
         "seventy-three billion seven hundred nine million five hundred fifty-one thousand six "
         "hundred fifteen"},
    };
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct bytes words = BYTES_NONE;
        spoken_number(rows[i].n, &words);
        bytes_append(&words, "", 1);
        assert_string_equal(words.p, rows[i].words);
        bytes_release(&words);
    }
}

static void money_and_digits(void **state)
{
    struct bytes words = BYTES_NONE;
    (void)state;
    spoken_cents(101, &words);
    bytes_printf(&words, "; ");
    spoken_cents(0, &words);
    bytes_printf(&words, "; ");
    spoken_cents(123456, &words);
    bytes_printf(&words, "; ");
    spoken_each(span_str("B07"), &words);
    bytes_append(&words, "", 1);
    assert_string_equal(words.p,
                        "one dollar and one cent; zero dollars and zero cents; one thousand two hundred "
                        "thirty-four dollars and fifty-six cents; B as in Bravo, zero, seven");
    bytes_release(&words);
}

static const char *said(json_t *o, const char *what, const char *key)
{
    json_t *say = json_object_get(o, "say");
    for (size_t i = 0; i < json_array_size(say); i++) {
        if (strcmp(view_rig_text(json_array_get(say, i), "what"), what) == 0) {
            return view_rig_text(json_array_get(say, i), key);
        }
    }
    fail_msg("nothing is said of %s", what);
    return NULL;
}

/* The sums are those of the file control record, which the same row says. */
static void totals_of_a_file(void **state)
{
    struct view_rig s;
    (void)state;
    view_rig_open(&s, 0);
    json_t *o = view_file_totals(&s.view, span_str("1"));
    json_t *file = view_file(&s.view, span_str("1"));
    char digits[32];
    int64_t debit = 0;
    int64_t credit = 0;
    json_int_t entries = 0;
    assert_non_null(o);
    assert_int_equal(view_rig_number(o, "entries"), view_rig_number(file, "entries"));
    (void)snprintf(digits, sizeof digits, "%010lld", (long long)view_rig_number(file, "entry_hash"));
    assert_string_equal(said(o, "entry hash", "digits"), digits);
    (void)snprintf(digits, sizeof digits, "%lld.%02lld",
                   (long long)view_rig_number(file, "credit_cents") / 100,
                   (long long)view_rig_number(file, "credit_cents") % 100);
    assert_string_equal(said(o, "credits", "digits"), digits);
    assert_string_equal(said(o, "file ID modifier", "words"), "A as in Alfa");
    for (size_t i = 0; i < json_array_size(json_object_get(o, "effective_dates")); i++) {
        json_t *d = view_rig_item(o, "effective_dates", i);
        debit += view_rig_number(d, "debit_cents");
        credit += view_rig_number(d, "credit_cents");
        entries += view_rig_number(d, "entries");
    }
    assert_int_equal(entries, view_rig_number(file, "entries"));
    assert_int_equal(debit, view_rig_number(file, "debit_cents"));
    assert_int_equal(credit, view_rig_number(file, "credit_cents"));
    json_decref(o);
    json_decref(file);
    assert_null(view_file_totals(&s.view, span_str("9")));
    assert_int_equal(s.view.err, SG_NOTFOUND);
    view_rig_close(&s);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(numbers_in_words),
        cmocka_unit_test(money_and_digits),
        cmocka_unit_test(totals_of_a_file),
    };
    hash_init();
    return cmocka_run_group_tests(tests, NULL, NULL);
}
