/* What became of payments is the same as a tree and as text. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <string.h>

#include "supervisor/input/ach_submission.h"

static void the_text_is_the_document(void **state)
{
    (void)state;
    struct transfer_item items[] = {
        {.line = 1, .transfer = {.id = span_str("plain"), .routing_number = {231380104}}},
        {.line = 2,
         .transfer = {.id = span_str("\"quoted\\\" \x01\xc3\xa9 \\"), .routing_number = {231380104}}},
        {.line = 3, .transfer = {.id = SPAN_NONE}},
        {.line = 4, .transfer = {.id = span_str("d"), .routing_number = {1}}},
        {.line = 5, .transfer = {.id = span_str("e"), .routing_number = {1}}},
        {.line = UINT32_MAX, .transfer = {.id = span_str("f"), .routing_number = {1}}},
    };
    struct result results[] = {
        {.verdict = ACCEPTED,
         .index = 12345678901234567,
         .window = span_str("ND\""),
         .closes_ms = 1798119900000,
         .effective_day = 20812,
         .stream = span_str("next-day")},
        {.verdict = FOLDED, .state = SUBMIT_STATE_CANCELLED, .reason = span_str("cancelled")},
        {.verdict = REJECTED,
         .reason = span_str("id: \"a\" has another payment\n"),
         .field = FIELD_ID,
         .more_errors = span_of("\x0c"
                                "name is blank\0\0of no field",
                                28)},
        {.verdict = UNAVAILABLE, .reason = span_str("")},
        {.verdict = REFUSED, .note = span_str("blanks are gone")},
        {.verdict = UNKNOWN, .held = true},
    };
    for (size_t count = 0; count <= sizeof items / sizeof *items; count++) {
        const struct submission s = {.list = {.items = items, .count = count}, .results = results};
        size_t counts[VERDICTS] = {0};
        struct bytes text = BYTES_NONE;
        json_t *rows = json_array();
        submission_rows(&s, rows, counts);
        json_t *document = submission_document(rows, counts);
        assert_int_equal(submission_text(&s, &text), counts[ACCEPTED] + counts[FOLDED]);
        json_t *read = json_loadb((const char *)text.p, text.n, JSON_REJECT_DUPLICATES, NULL);
        assert_non_null(read);
        assert_true(json_equal(read, document));
        json_decref(read);
        json_decref(document);
        bytes_release(&text);
    }
}

/* Under another modifier all of it would be paid again. */
static void a_file_that_is_too_old_is_not_told_to_come_again(void **state)
{
    static const struct {
        enum reject_code code;
        bool is_told;
    } rows[] = {{REJECT_ID_USED, true}, {REJECT_TOO_OLD, false}};
    struct transfer transfers[2] = {{.id = span_str("ach-1")}, {.id = span_str("ach-2")}};
    uint64_t lines[2] = {3, 4};
    const struct ach_intake in = {.transfers = transfers, .lines = lines, .count = 2};
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct arena a = ARENA_INIT;
        struct ach_submission s = {.first.count = 0};
        ach_submission_begin(&s, &in, (struct aba){231380104}, &a);
        s.all.results[0] =
            (struct result){.verdict = REJECTED, .code = rows[i].code, .reason = span_str("any words")};
        assert_false(ach_submission_goes_on(&s, &in, &a));
        assert_int_equal(strstr(arena_cstr(&a, s.all.results[0].reason), "a new modifier") != NULL,
                         rows[i].is_told);
        assert_int_equal(s.all.results[1].code == REJECT_TOO_OLD, !rows[i].is_told);
        assert_string_equal(ach_submission_outcome(&s), "refused");
        ach_submission_release(&s);
        arena_release(&a);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_text_is_the_document),
        cmocka_unit_test(a_file_that_is_too_old_is_not_told_to_come_again),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
