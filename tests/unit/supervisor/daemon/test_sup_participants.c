/* The Federal Reserve's directory of participants: both forms, and a file that changes. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "proto/base/logger.h"
#include "supervisor/daemon/jobs/participants.h"
#include "tests/support/test_charset.h"
#include "tests/support/test_dir.h"
#include "tests/support/test_loop.h"
#include "tests/support/test_mutate.h"

#define FRB "O0110000151"
#define REST                                                                                       \
    "SAMPLE BANK                         1 MAIN STREET                       BOSTON              " \
    "MA021100000617555010011     "

/* Two participants, the second of which has become the first. */
static const char lines[] = "021000021" FRB "022824000000000" REST "\r\n"
                            "011401533" FRB "022824021000021" REST "\r\n";

static const char json[] =
    "{\"fedACHParticipants\":{\"response\":{\"code\":200},\"fedACHParticipants\":["
    "{\"routingNumber\":\"021000021\",\"newRoutingNumber\":\"000000000\",\"customerName\":\"A\"},"
    "{\"routingNumber\":\"011401533\",\"newRoutingNumber\":\"021000021\"}]}}";

static void assert_two(const struct participant_table *t)
{
    assert_int_equal(t->count, 2);
    assert_int_equal(participants_find(t, (struct aba){21000021}).state, PARTICIPANT_KNOWN);
    struct participant moved = participants_find(t, (struct aba){11401533});
    assert_int_equal(moved.state, PARTICIPANT_MOVED);
    assert_int_equal(moved.now.n, 21000021);
    assert_int_equal(participants_find(t, (struct aba){322271627}).state, PARTICIPANT_ABSENT);
}

static void both_forms_say_the_same(void **state)
{
    static const char *const forms[] = {lines, json,
                                        "[{\"routingNumber\":\"021000021\"},{\"routingNumber\":\"011401533\","
                                        "\"newRoutingNumber\":\"021000021\"}]"};
    (void)state;
    for (size_t i = 0; i < sizeof forms / sizeof forms[0]; i++) {
        struct participant_table t;
        char why[256] = "";
        if (participants_read(span_str(forms[i]), &t, why, sizeof why) != SG_OK) {
            fail_msg("%zu: %s", i, why);
        }
        assert_two(&t);
        participants_release(&t);
    }
}

static void assert_reads_two(struct span text)
{
    struct participant_table t;
    char why[256] = "";
    if (participants_read(text, &t, why, sizeof why) != SG_OK) {
        fail_msg("%s", why);
    }
    assert_two(&t);
    participants_release(&t);
}

static void it_is_read_however_it_was_saved(void **state)
{
    static const char *const forms[][3] = {
        {"", "\r", "\r"},   {"", "", ""},          {"", "", "\n"},           {"\n", "  \n \n", "\x1a"},
        {"", "\r\r\n", ""}, {"$$ADD\n", "\n", ""}, {"", "\r\n", "\r\n\x1a"}, {"\xef\xbb\xbf", "\n", "\n"}};
    (void)state;
    for (size_t i = 0; i < sizeof forms / sizeof forms[0]; i++) {
        struct bytes text = BYTES_NONE;
        bytes_printf(&text, "%s%.155s%s%.155s%s", forms[i][0], lines, forms[i][1], strchr(lines, '\n') + 1,
                     forms[i][2]);
        assert_reads_two(span_bytes(&text));
        for (enum test_charset c = TEST_UTF16_LE; c < TEST_CHARSETS && text.p[0] < 0x80; c++) {
            struct bytes encoded = test_charset_encode(span_bytes(&text), c);
            assert_reads_two(span_bytes(&encoded));
            bytes_release(&encoded);
        }
        bytes_release(&text);
    }
}

static void what_is_no_directory_is_refused(void **state)
{
    static const struct {
        const char *text, *why;
    } rows[] = {
        {"", "the file is empty"},
        {"\n\n", "the file is empty"},
        {"021000021" FRB "022824000000000" REST "\n0114015", "line 2 is not a FedACH participant"},
        {"021000022" FRB "022824000000000" REST "\n", "line 1 is not a FedACH participant"},
        {"021000021" FRB "022824000000000" REST "0114015", "its record 2 is not a FedACH participant"},
        {"routing number,name\n", "line 1 is not a FedACH participant"},
        {"{\"fedACHParticipants\":{\"response\":{\"code\":200}", "not a JSON list"},
        {"{\"fedACHParticipants\":{\"response\":{\"code\":401}}}", "not a JSON list"},
        {"[{\"routingNumber\":\"021000021\"}]}]", "it has trailing data"},
        {"[{\"routingNumber\":\"021000021\"},{\"routingNumber\":7}]", "participant 2 has no routingNumber"},
    };
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct participant_table t;
        char why[256] = "";
        if (participants_read(span_str(rows[i].text), &t, why, sizeof why) != SG_INVALID ||
            strstr(why, rows[i].why) == NULL) {
            fail_msg("%zu: %s", i, why);
        }
        assert_null(t.rows);
    }
}

/* What jansson holds, and held at most. */
static size_t held;
static size_t held_most;

static void *json_take(size_t n)
{
    size_t *p = malloc(n + 2 * sizeof n); /* Aligned as malloc() does. */
    assert_non_null(p);
    p[0] = n;
    held += n;
    held_most = held > held_most ? held : held_most;
    return p + 2;
}

static void json_give(void *memory)
{
    size_t *p = memory;
    if (p != NULL) {
        held -= p[-2];
        free(p - 2);
    }
}

/* As a tree it would take many times the size of its text. */
static void a_long_document_is_read_piece_by_piece(void **state)
{
    struct bytes text = BYTES_NONE;
    struct participant_table t;
    char why[256] = "";
    (void)state;
    bytes_printf(&text, "{\"list\":[");
    for (unsigned i = 0; i < 20000; i++) {
        bytes_printf(&text, "%s{\"routingNumber\":\"021000021\",\"of\":[{},{},{}]}", i == 0 ? "" : ",");
    }
    bytes_printf(&text, "]}");
    json_set_alloc_funcs(json_take, json_give);
    enum sg_err err = participants_read(span_bytes(&text), &t, why, sizeof why);
    json_set_alloc_funcs(malloc, free);
    assert_int_equal(err, SG_OK);
    assert_int_equal(t.count, 20000);
    assert_in_range(held_most, 1, 100000);
    assert_int_equal(held, 0);
    participants_release(&t);
    bytes_release(&text);
}

static void read_damaged(struct span data, void *arg)
{
    struct participant_table t;
    char why[256];
    (void)arg;
    if (participants_read(data, &t, why, sizeof why) == SG_OK) {
        assert_true(t.count > 0);
        participants_release(&t);
    }
}

static void any_bytes_are_survived(void **state)
{
    (void)state;
    test_mutate(span_str(lines), read_damaged, NULL, 5000, 7);
    test_mutate(span_str(json), read_damaged, NULL, 5000, 8);
}

/* --- The file ------------------------------------------------------------------------------------ */

/* Until a new file has looked the same for long enough. */
#define SETTLED_MS (2ull * PARTICIPANTS_LOOK_MS)

static char trouble[2048];

static void on_trouble(void *impl, const char *why)
{
    (void)impl;
    (void)snprintf(trouble, sizeof trouble, "%s", why);
}

static void put(const char *path, const char *text)
{
    char other[TEST_DIR_SIZE + 32];
    (void)snprintf(other, sizeof other, "%s.new", path);
    FILE *f = fopen(other, "w");
    assert_non_null(f);
    assert_int_equal(fputs(text, f) < 0, 0);
    assert_int_equal(fclose(f), 0);
    assert_int_equal(rename(other, path), 0); /* Another file, whatever the time. */
}

static void the_file_is_read_again_when_it_changes(void **state)
{
    struct test_dir dir;
    struct participants p;
    struct test_loop *t = test_loop_new(1);
    char path[TEST_DIR_SIZE + 16];
    const struct aba known = {21000021};
    (void)state;
    test_dir_make(&dir);
    (void)snprintf(path, sizeof path, "%s/fedach", dir.path);
    participants_begin(&p, test_loop_seam(t), on_trouble, NULL);

    /* Nobody is refused for a file that is not there. */
    assert_int_equal(participants_ask(&p, span_str(path), (struct aba){0}).state, PARTICIPANT_UNASKED);
    test_loop_advance(t, 100);
    assert_int_equal(participants_ask(&p, span_str(path), known).state, PARTICIPANT_UNASKED);
    assert_non_null(strstr(trouble, "rdfi_directory: "));

    put(path, lines);
    test_loop_advance(t, SETTLED_MS);
    assert_string_equal(trouble, "");
    assert_int_equal(participants_ask(&p, span_str(path), known).state, PARTICIPANT_KNOWN);

    /* A bad one is told and leaves the good one in force. */
    put(path, "hello");
    test_loop_advance(t, SETTLED_MS);
    assert_non_null(strstr(trouble, "line 1"));
    assert_int_equal(participants_ask(&p, span_str(path), known).state, PARTICIPANT_KNOWN);

    put(path, "[{\"routingNumber\":\"011401533\"}]");
    test_loop_advance(t, SETTLED_MS);
    assert_string_equal(trouble, "");
    assert_int_equal(participants_ask(&p, span_str(path), known).state, PARTICIPANT_ABSENT);

    /* No directory any more. */
    assert_int_equal(participants_ask(&p, SPAN_NONE, (struct aba){0}).state, PARTICIPANT_UNASKED);
    test_loop_advance(t, SETTLED_MS);
    assert_int_equal(participants_ask(&p, SPAN_NONE, known).state, PARTICIPANT_UNASKED);
    participants_release(&p.table);
    test_loop_free(t);
    test_dir_remove(&dir);
}

static void count_line(void *impl, enum log_level level, const char *line)
{
    (void)level;
    *(unsigned *)impl += strstr(line, "participants.unread") != NULL;
}

static void a_missing_file_is_logged_once(void **state)
{
    struct participants p;
    struct test_loop *t = test_loop_new(1);
    unsigned lines_count = 0;
    (void)state;
    logger_set_level(LOG_WARN);
    logger_set_sink(count_line, &lines_count, NULL);
    participants_begin(&p, test_loop_seam(t), on_trouble, NULL);
    for (unsigned i = 1; i <= 2; i++) {
        (void)participants_ask(&p, span_str(i == 1 ? "/nowhere/a" : "/nowhere/b"), (struct aba){0});
        test_loop_advance(t, 10ull * PARTICIPANTS_LOOK_MS);
        assert_int_equal(lines_count, i);
        assert_non_null(strstr(trouble, "/nowhere"));
    }
    logger_set_sink(NULL, NULL, NULL);
    logger_set_level(LOG_ERROR);
    test_loop_free(t);
}

/* Whole lines of half a file are a directory of their own: most banks would not be in it. */
static void a_file_that_grows_is_not_believed(void **state)
{
    struct test_dir dir;
    struct participants p;
    struct test_loop *t = test_loop_new(1);
    char path[TEST_DIR_SIZE + 16];
    const struct aba second = {11401533};
    (void)state;
    test_dir_make(&dir);
    (void)snprintf(path, sizeof path, "%s/fedach", dir.path);
    participants_begin(&p, test_loop_seam(t), on_trouble, NULL);
    FILE *f = fopen(path, "w");
    assert_non_null(f);
    (void)participants_ask(&p, span_str(path), second);
    for (size_t i = 0; i < sizeof lines - 1; i++) {
        assert_int_equal(fputc(lines[i], f), lines[i]);
        if (lines[i] == '\n') {
            assert_int_equal(fflush(f), 0);
            test_loop_advance(t, PARTICIPANTS_LOOK_MS - 1);
            assert_int_equal(participants_ask(&p, span_str(path), second).state, PARTICIPANT_UNASKED);
        }
    }
    assert_int_equal(fclose(f), 0);
    test_loop_advance(t, SETTLED_MS);
    assert_int_equal(participants_ask(&p, span_str(path), second).state, PARTICIPANT_MOVED);
    participants_release(&p.table);
    test_loop_free(t);
    test_dir_remove(&dir);
}

/* A shard that has no new settings yet asks for the old file between two that have them. */
static void a_file_that_is_wanted_again_is_read_again(void **state)
{
    struct test_dir dir;
    struct participants p;
    struct test_loop *t = test_loop_new(1);
    char path[TEST_DIR_SIZE + 16];
    const struct aba known = {21000021};
    (void)state;
    test_dir_make(&dir);
    (void)snprintf(path, sizeof path, "%s/fedach", dir.path);
    put(path, lines);
    participants_begin(&p, test_loop_seam(t), on_trouble, NULL);
    (void)participants_ask(&p, span_str(path), known);
    test_loop_advance(t, SETTLED_MS);
    assert_int_equal(participants_ask(&p, span_str(path), known).state, PARTICIPANT_KNOWN);
    (void)participants_ask(&p, span_str("another"), known);
    assert_int_equal(participants_ask(&p, span_str(path), known).state, PARTICIPANT_UNASKED);
    test_loop_advance(t, 100);
    assert_int_equal(participants_ask(&p, span_str(path), known).state, PARTICIPANT_KNOWN);
    participants_release(&p.table);
    test_loop_free(t);
    test_dir_remove(&dir);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(both_forms_say_the_same),
        cmocka_unit_test(it_is_read_however_it_was_saved),
        cmocka_unit_test(what_is_no_directory_is_refused),
        cmocka_unit_test(any_bytes_are_survived),
        cmocka_unit_test(a_long_document_is_read_piece_by_piece),
        cmocka_unit_test(the_file_is_read_again_when_it_changes),
        cmocka_unit_test(a_missing_file_is_logged_once),
        cmocka_unit_test(a_file_that_grows_is_not_believed),
        cmocka_unit_test(a_file_that_is_wanted_again_is_read_again),
    };
    logger_set_level(LOG_ERROR);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
