/* What a list of a bank's files takes in, whatever the server calls them. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <stdio.h>
#include <string.h>

#include "shard/ports/bank.h"

static const struct {
    const char *reason;
    const char *pattern, *name;
    bool is_in;
} rows[] = {
    {"a star is any name", "*", "a", true},
    {"the name itself", "a.ack", "a.ack", true},
    {"no part of a name", "a.ack", "a.ack2", false},
    {"nor the beginning of the pattern", "a.ack", "a.ac", false},
    {"a star is nothing, too", "a*.ack", "a.ack", true},
    {"a star in the middle", "a*.ack", "a-1.ack", true},
    {"the end counts", "a*.ack", "a-1.ack.tmp", false},
    {"a star tries again", "*ab", "aab", true},
    {"two of them", "*-1-*.ack", "x-2-1-1-y.ack", true},
    {"two of them, one without a place", "*-1-*-1-", "x-1-", false},
    {"only a star is special", "a?[b]", "a?[b]", true},
    {"a question mark is no character", "a?", "ab", false},
    {"the directory itself", "*", ".", false},
    {"the one above it", "*", "..", false},
    {"a hidden file", "*", ".x", true},
    {"a path", "*", "a/b", false},
    {"an escape sequence", "*", "a\033[2J", false},
    {"another alphabet", "*", "\xc3\xa4", false},
    {"a blank", "*", "a b", false},
    {"no name", "*", "", false},
};

static void test_names(void **state)
{
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct bank_request r = {.op = BANK_LIST};
        (void)snprintf(r.name, sizeof r.name, "%s", rows[i].pattern);
        bank_list_begin(&r);
        bank_list_add(&r, span_str(rows[i].name));
        bank_list_end(&r);
        if ((r.names_count == 1) != rows[i].is_in) {
            fail_msg("%s: \"%s\" with \"%s\"", rows[i].reason, rows[i].name, rows[i].pattern);
        }
        bank_list_drop(&r);
    }
}

static void test_inbound_names(void **state)
{
    static const struct {
        const char *name, *label;
        enum bank_entry kind;
    } names[] = {
        {"Return 12-28.ach", "Return 12-28.ach", BANK_ENTRY_FILE},
        {"RETURNS.ACH", "RETURNS.ACH", BANK_ENTRY_FILE},
        {"r\303\251t.ach", "r%C3%A9t.ach", BANK_ENTRY_FILE},
        {"a\r\nb.ach", "a%0D%0Ab.ach", BANK_ENTRY_UNUSABLE},
        {"../a.ach", "..%2Fa.ach", BANK_ENTRY_UNUSABLE},
    };
    char label[BANK_NAME_SIZE];
    char text[256];
    struct bank_request r = {.op = BANK_LIST, .place = BANK_INBOUND, .name = "*.ach"};
    (void)state;
    for (size_t i = 0; i < sizeof names / sizeof *names; i++) {
        bank_list_add(&r, span_str(names[i].name));
        assert_int_equal(r.names_count, 1);
        assert_int_equal(r.names[0].kind, names[i].kind);
        bank_name_label(span_str(r.names[0].text), label);
        assert_string_equal(label, names[i].label);
        bank_list_drop(&r);
    }
    for (int i = 0; i < 2; i++) { /* Long names that differ only at the end stay apart. */
        (void)snprintf(text, sizeof text, "%0200d.ach", i);
        bank_list_add(&r, span_str(text));
        assert_int_equal(r.names[i].kind, BANK_ENTRY_UNUSABLE);
    }
    assert_string_not_equal(r.names[0].text, r.names[1].text);
    bank_list_add(&r, span_str("notes.txt"));
    assert_int_equal(r.unmatched_count, 1);
    assert_string_equal(r.unmatched.text, "notes.txt");
    bank_list_drop(&r);
}

/* Whatever order the server has, pages have each name once, ascending. */
static void test_pages(void **state)
{
    (void)state;
    enum { STEP = 7919 }; /* A prime: its multiples meet every number once. */
    const int counts[] = {BANK_LIST_MAX, BANK_LIST_MAX + 1, 2 * BANK_LIST_MAX + 1, 5 * BANK_LIST_MAX};
    for (size_t c = 0; c < sizeof counts / sizeof counts[0]; c++) {
        char name[BANK_NAME_SIZE + 1];
        struct bank_name after = {""};
        int seen = 0;
        for (bool has_more = true; has_more;) {
            struct bank_request r = {.op = BANK_LIST, .name = "*", .after = span_str(after.text)};
            bank_list_begin(&r);
            for (int i = 0; i < counts[c]; i++) {
                (void)snprintf(name, sizeof name, "%06d", i * STEP % counts[c]);
                bank_list_add(&r, span_str(name));
            }
            memset(name, 'x', BANK_NAME_SIZE);
            bank_list_add(&r, span_of(name, BANK_NAME_SIZE)); /* Too long to be asked for. */
            bank_list_end(&r);
            assert_in_range(r.names_count, 1, BANK_LIST_MAX);
            for (size_t i = 0; i < r.names_count; i++) {
                (void)snprintf(name, sizeof name, "%06d", seen++);
                assert_string_equal(r.names[i].text, name);
            }
            has_more = r.has_more;
            assert_int_equal(has_more, seen < counts[c]);
            assert_false(r.is_cut);
            after = r.names[r.names_count - 1];
            bank_list_drop(&r);
            assert_null(r.names);
        }
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_names),
        cmocka_unit_test(test_inbound_names),
        cmocka_unit_test(test_pages),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
