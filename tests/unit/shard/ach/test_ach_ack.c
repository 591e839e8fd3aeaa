/* What banks write of our files, each in its own way. The first two forms are those of docs/returns.md. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <stdio.h>
#include <string.h>

#include "shard/ach/inbound/ack.h"

#define TEXTS(...) (struct span[]){__VA_ARGS__}, sizeof((struct span[]){__VA_ARGS__}) / sizeof(struct span)
#define S(text)                                   \
    {                                             \
        (const uint8_t *)(text), sizeof(text) - 1 \
    }

static struct span by_name_lines[] = {S("File Name: {name}"), S("File Status: {answer}"),
                                      S("Reason: {reason}")};
static struct span by_header_lines[] = {S("{date},{origin},{modifier},{answer},{reason}")};
static struct span pended[] = {S("RECEIVED"), S("IN PROCESS*")};
static struct span rejected[] = {S("REJECTED"), S("DUPLICATE")};
static struct span accepted[] = {S("ACCEPTED")};
static struct span partly[] = {S("ACCEPTED WITH *ERRORS")};

static struct ack_form form_of(struct span *lines, size_t count)
{
    return (struct ack_form){
        .lines = lines,
        .lines_count = count,
        .words = {NULL, pended, rejected, accepted, partly},
        .words_count = {0, 2, 2, 1, 1},
    };
}

/* One line for each file: "4 ND.ach rejected: why". */
static void assert_said(const struct ack_form *form, const char *text, const char *expected)
{
    struct arena arena = ARENA_INIT;
    struct ack_reader reader = {.form = form, .text = span_str(text), .arena = &arena};
    struct bytes found = BYTES_NONE;
    struct ack_said said;
    char day[DAY_TEXT_SIZE];
    while (ack_next(&reader, &said)) {
        bytes_printf(&found, "%u ", (unsigned)said.line);
        bytes_append_span(&found, said.name);
        if (said.name.n == 0 && said.modifier != '\0') {
            bytes_append_span(&found, said.origin);
            bytes_printf(&found, " %s %c", day_text(said.date, day), said.modifier);
        }
        bytes_printf(&found, " %s", said.fault != NULL ? said.fault : file_answer_name(said.answer));
        bytes_printf(&found, "%s", said.reason.n > 0 ? ": " : "");
        bytes_append_span(&found, said.reason);
        bytes_printf(&found, "\n");
    }
    bytes_append(&found, "", 1);
    assert_string_equal((const char *)found.p, expected);
    bytes_release(&found);
    arena_release(&arena);
}

static void a_block_for_each_file(void **state)
{
    (void)state;
    struct ack_form form = form_of(by_name_lines, 3);
    assert_said(&form,
                "FIRST EXAMPLE BANK      ACH FILE ACKNOWLEDGEMENT\r\n"
                "\r\n"
                "File Name:    ACH-231380104-20261121-M1-A.ach\r\n"
                "File Status:  ACCEPTED\r\n"
                "\r\n"
                "file name:    /inbox/ACH-231380104-20261121-M2-B.ach\r\n"
                "File Status:  REJECTED\r\n"
                "Reason:       entry hash does  not agree\r\n"
                "Reason:       2 batches\r\n",
                "3 ACH-231380104-20261121-M1-A.ach acknowledged\n"
                "6 ACH-231380104-20261121-M2-B.ach rejected: entry hash does not agree\n");
    assert_said(&form, "File Name: A\nFile Status: accepted with 3 errors\n", "1 A partly\n");
    assert_said(&form, "", "");
    assert_said(&form, "nothing of it", "");
}

static void a_line_for_each_file(void **state)
{
    (void)state;
    struct ack_form form = form_of(by_header_lines, 1);
    assert_said(&form,
                "DATE,ORIGIN,ID,STATUS,TEXT\n"
                "2026-11-21,231380104,A,ACCEPTED,\n"
                "11/21/2026,231380104,B,DUPLICATE,sent before\n"
                "20261121,231380104,C,IN PROCESS SINCE 10:00,\n"
                "261121,231380104,D,RECEIVED,",
                "1  the acknowledgment does not identify a file: TEXT\n2 231380104 2026-11-21 A "
                "acknowledged\n3 231380104 2026-11-21 B rejected: sent before\n4 231380104 2026-11-21 C "
                "pended\n5 231380104 2026-11-21 D pended\n");
}

/* The answer to one file must never be taken for that to another one. */
static void nothing_is_guessed(void **state)
{
    (void)state;
    struct ack_form form = form_of(by_name_lines, 3);
    assert_said(&form, "File Status: ACCEPTED\nFile Name: A\nFile Name: B\nFile Status: REJECTED\n",
                "2 A the acknowledgment has no file status\n3 B rejected\n");
    assert_said(
        &form, "File Name: A\nFile Name:\nFile Status: REJECTED\n",
        "1 A the acknowledgment has no file status\n2  the acknowledgment does not identify a file\n");
    assert_said(&form, "File Name: A\nFile Status: ACCEPTED\nFile Status: REJECTED\n",
                "1 A the acknowledgment has conflicting values for one file\n");
    assert_said(&form, "File Name: A\nFile Status: LOST\n",
                "1 A the acknowledgment has a file status that is not listed in ack_forms: LOST\n");
    struct span any[] = {S("*")};
    form.words[FILE_ANSWER_REJECTED] = any;
    form.words_count[FILE_ANSWER_REJECTED] = 1;
    assert_said(&form, "File Name: A\nFile Status: ACCEPTED\n",
                "1 A the acknowledgment has a file status that is not listed in ack_forms: ACCEPTED\n");
}

static void assert_form(struct span *lines, size_t count, const char *expected)
{
    struct ack_form form = form_of(lines, count);
    char why[200] = "";
    enum sg_err err = ack_form_check(&form, why, sizeof why);
    assert_int_equal(err, expected[0] == '\0' ? SG_OK : SG_INVALID);
    assert_string_equal(why, expected);
}

static void forms_are_checked(void **state)
{
    (void)state;
    assert_form(by_name_lines, 3, "");
    assert_form(by_header_lines, 1, "");
    assert_form(TEXTS(S("{name} {answer} *")), "");
    assert_form(TEXTS(S("{name}"), S("{batch} {answer}")), "ack_forms: {batch} must be in the first line");
    assert_form(TEXTS(S("{name}{answer}")), "ack_forms: two placeholders must be separated by text");
    assert_form(TEXTS(S("{name} {name} {answer}")),
                "ack_forms: a placeholder can appear only once in a line");
    assert_form(TEXTS(S("{name} {status}")), "ack_forms: unknown placeholder. Use {name}, {origin}, {date}, "
                                             "{modifier}, {batch}, {answer} or {reason}");
    assert_form(TEXTS(S("{name}")), "ack_forms: lines: must contain {answer}, the status of the file");
    assert_form(
        TEXTS(S("{date} {modifier} {answer}")),
        "ack_forms: lines: must identify the file with {name}, or with {origin}, {date} and {modifier}");
    assert_form(TEXTS(S("{name} {answer}"), S("File")),
                "ack_forms: every line after the first needs a placeholder");
    assert_form(TEXTS(S("{name}  {answer}")),
                "ack_forms: use a single space, which matches any number of spaces");
}

static void the_fed_ends_pended(void **state)
{
    (void)state;
    struct span lines[] = {S("*ACKNOWLEDGEMENT OF ACH FILE DEPOSITS*"), S("FILE: {name}"),
                           S("*FILE STATUS: {answer}")};
    struct ack_form form = form_of(lines, 3);
    assert_said(
        &form,
        "ACKNOWLEDGEMENT OF ACH FILE DEPOSITS\nFILE: a\nFILE STATUS: PENDED FILE ACCEPTED\n"
        "ACKNOWLEDGEMENT OF ACH FILE DEPOSITS\nFILE: b\nFILE STATUS: PENDED FILE REJECTED\n"
        "ACKNOWLEDGEMENT OF ACH FILE DEPOSITS\nFILE: c\nFILE STATUS: FILE ACCEPTED WITH BATCH LEVEL ERROR\n",
        "1 a acknowledged\n4 b rejected\n7 c partly\n");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_block_for_each_file), cmocka_unit_test(a_line_for_each_file),
        cmocka_unit_test(nothing_is_guessed),    cmocka_unit_test(the_fed_ends_pended),
        cmocka_unit_test(forms_are_checked),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
