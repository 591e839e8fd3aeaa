/* Lists of a bank's files in a local directory. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "supervisor/banks/directory/directory.h"
#include "tests/support/test_dir.h"

#define PATH_SIZE (TEST_DIR_SIZE + 64)

static struct bank_request list(const struct endpoint_settings *e, enum bank_place place, const char *pattern)
{
    struct bank_request r = {.op = BANK_LIST, .endpoint = e, .place = place};
    (void)snprintf(r.name, sizeof r.name, "%s", pattern);
    directory_execute(&r);
    return r;
}

static void make_file(const char *dir, const char *name)
{
    char path[PATH_SIZE + 16];
    (void)snprintf(path, sizeof path, "%s/%s", dir, name);
    int fd = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    assert_true(fd >= 0);
    (void)close(fd);
}

static void test_list(void **state)
{
    (void)state;
    struct test_dir dir;
    char staging[PATH_SIZE], drop[PATH_SIZE], below[PATH_SIZE + 16];
    test_dir_make(&dir);
    (void)snprintf(staging, sizeof staging, "%s/staging", dir.path);
    (void)snprintf(drop, sizeof drop, "%s/inbox", dir.path);
    (void)snprintf(below, sizeof below, "%s/old.ack", drop);
    struct endpoint_settings e = {
        .kind = ENDPOINT_DIRECTORY, .staging_dir = span_str(staging), .drop_dir = span_str(drop)};
    assert_int_equal(mkdir(drop, 0700), 0);
    assert_int_equal(list(&e, BANK_STAGING, "*").answer, BANK_FAILED); /* It may be a lost mount. */
    assert_int_equal(mkdir(staging, 0700), 0);
    make_file(drop, "b.ack");
    make_file(drop, "a.ack");
    make_file(drop, "a.txt");
    assert_int_equal(mkdir(below, 0700), 0); /* No file. */
    struct bank_request r = list(&e, BANK_DROP, "*.ack");
    assert_int_equal(r.answer, BANK_OK);
    assert_int_equal(r.names_count, 2);
    assert_string_equal(r.names[0].text, "a.ack");
    assert_string_equal(r.names[1].text, "b.ack");
    assert_false(r.is_cut);
    bank_list_drop(&r);
    r = list(&e, BANK_STAGING, "*");
    assert_int_equal(r.answer, BANK_OK);
    assert_int_equal(r.names_count, 0);
    for (int i = 0; i <= BANK_LIST_MAX; i++) {
        char name[16];
        (void)snprintf(name, sizeof name, "%d", i);
        make_file(staging, name);
    }
    r = list(&e, BANK_STAGING, "*");
    assert_int_equal(r.names_count, BANK_LIST_MAX);
    assert_true(r.has_more);
    assert_false(r.is_cut);
    bank_list_drop(&r);
    test_dir_remove(&dir);
}

/* A file of n bytes in the bank's own directory. */
static void write_receipt(const char *dir, const char *name, size_t n)
{
    char path[PATH_SIZE + 16];
    (void)snprintf(path, sizeof path, "%s/%s", dir, name);
    FILE *f = fopen(path, "we");
    assert_non_null(f);
    for (size_t i = 0; i < n; i++) {
        assert_int_equal(fputc('a' + (int)(i % 26), f), 'a' + (int)(i % 26));
    }
    assert_int_equal(fclose(f), 0);
}

static struct bank_request read_receipt(const struct endpoint_settings *e, const char *name)
{
    struct bank_request r = {.op = BANK_READ, .endpoint = e, .place = BANK_RECEIPTS};
    (void)snprintf(r.name, sizeof r.name, "%s", name);
    directory_execute(&r);
    return r;
}

/* The bank's own directory needs neither of ours. */
static void test_receipts(void **state)
{
    (void)state;
    struct test_dir dir;
    char out[PATH_SIZE];
    test_dir_make(&dir);
    (void)snprintf(out, sizeof out, "%s/out", dir.path);
    struct endpoint_settings e = {.kind = ENDPOINT_DIRECTORY, .receipt_dir = span_str(out)};
    assert_int_equal(read_receipt(&e, "small").answer, BANK_FAILED);
    assert_int_equal(mkdir(out, 0700), 0);
    write_receipt(out, "small", 30);
    write_receipt(out, "large", BANK_READ_MAX_BYTES + 1);
    struct bank_request r = list(&e, BANK_RECEIPTS, "s*");
    assert_int_equal(r.names_count, 1);
    bank_list_drop(&r);
    r = read_receipt(&e, "small");
    assert_int_equal(r.answer, BANK_OK);
    assert_true(span_is(span_bytes(&r.content), "abcdefghijklmnopqrstuvwxyzabcd"));
    assert_false(r.is_cut);
    bytes_release(&r.content);
    r = read_receipt(&e, "large");
    assert_int_equal(r.answer, BANK_OK);
    assert_true(r.is_cut);
    bytes_release(&r.content);
    assert_int_equal(read_receipt(&e, "none").answer, BANK_ABSENT);
    test_dir_remove(&dir);
}

/* The copies in audit_dir have no endpoint and no drop_dir that an operator could correct. */
static void test_missing_audit_directory(void **state)
{
    (void)state;
    struct test_dir dir;
    char writing[PATH_SIZE], sent[PATH_SIZE];
    test_dir_make(&dir);
    (void)snprintf(writing, sizeof writing, "%s/writing", dir.path);
    (void)snprintf(sent, sizeof sent, "%s/sent", dir.path);
    struct endpoint_settings e = {
        .kind = ENDPOINT_DIRECTORY, .staging_dir = span_str(writing), .drop_dir = span_str(sent)};
    struct bank_request r = {
        .op = BANK_LIST, .endpoint = &e, .place = BANK_DROP, .name = "*", .is_audit_copy = true};
    directory_execute(&r);
    assert_int_equal(r.answer, BANK_FAILED);
    assert_non_null(strstr(r.text, "correct audit_dir"));
    assert_null(strstr(r.text, "drop_dir"));
    assert_null(strstr(r.text, "endpoint"));
    assert_non_null(strstr(list(&e, BANK_DROP, "*").text, "cannot open drop_dir"));
    test_dir_remove(&dir);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_missing_audit_directory),
                                       cmocka_unit_test(test_list), cmocka_unit_test(test_receipts)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
