/* Files at an SFTP server, OpenSSH's own: lists of them, and what settings say of new ones. */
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

#include "proto/base/hash.h"
#include "supervisor/banks/sftp/sftp_together.h"
#include "supervisor/banks/sftp/sftp_work.h"
#include "tests/support/sftp_child.h"
#include "tests/support/test_dir.h"

#define PATH_SIZE (TEST_DIR_SIZE + 64)

struct rig {
    struct test_dir dir;
    char staging[PATH_SIZE], drop[PATH_SIZE];
    struct endpoint_settings endpoint;
    struct sftp_child child;
    struct sftp sftp;
};

static void rig_make(struct rig *r)
{
    hash_init();
    test_dir_make(&r->dir);
    (void)snprintf(r->staging, sizeof r->staging, "%s/staging", r->dir.path);
    (void)snprintf(r->drop, sizeof r->drop, "%s/inbox", r->dir.path);
    assert_int_equal(mkdir(r->drop, 0700), 0);
    r->endpoint = (struct endpoint_settings){.kind = ENDPOINT_SFTP,
                                             .staging_dir = span_str(r->staging),
                                             .drop_dir = span_str(r->drop),
                                             .confirm = CONFIRM_SIZE};
    sftp_child_start(&r->child, false);
    sftp_init(&r->sftp, r->child.stream);
    assert_int_equal(sftp_begin(&r->sftp), SFTP_OK);
}

static void rig_release(struct rig *r)
{
    sftp_release(&r->sftp);
    sftp_child_end(&r->child);
    test_dir_remove(&r->dir);
}

static struct bank_request ask(struct rig *r, enum bank_op op, enum bank_place place, const char *name)
{
    struct bank_request q = {
        .op = op, .endpoint = &r->endpoint, .place = place, .data = span_str("0123456789")};
    (void)snprintf(q.name, sizeof q.name, "%s", name);
    q.sha256 = sha256_of(q.data);
    sftp_work(&q, &r->sftp);
    return q;
}

static void assert_text(struct bank_request r, enum bank_answer wanted, const char *part)
{
    if (r.answer != wanted || strstr(r.text, part) == NULL) {
        fail_msg("%s \"%s\", not %s with \"%s\"", bank_answer_name(r.answer), r.text,
                 bank_answer_name(wanted), part);
    }
}

static void make_file(const char *dir, const char *name)
{
    char path[PATH_SIZE + 16];
    (void)snprintf(path, sizeof path, "%s/%s", dir, name);
    int fd = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    assert_true(fd >= 0);
    (void)close(fd);
}

/* More files than one answer of the server has room for. */
static void test_list(void **state)
{
    (void)state;
    enum { MANY = 300 };
    struct rig r;
    char name[PATH_SIZE + 16];
    rig_make(&r);
    assert_text(ask(&r, BANK_LIST, BANK_STAGING, "*"), BANK_FAILED, "cannot list");
    (void)snprintf(name, sizeof name, "%s/old.ack", r.drop);
    assert_int_equal(mkdir(name, 0700), 0); /* No file. */
    make_file(r.drop, "1.txt");
    for (int i = 0; i < MANY; i++) {
        (void)snprintf(name, sizeof name, "%03d.ack", i);
        make_file(r.drop, name);
    }
    struct bank_request q = ask(&r, BANK_LIST, BANK_DROP, "*.ack");
    assert_text(q, BANK_OK, "");
    assert_int_equal(q.names_count, MANY);
    assert_string_equal(q.names[0].text, "000.ack");
    assert_string_equal(q.names[MANY - 1].text, "299.ack");
    assert_false(q.is_cut);
    bank_list_drop(&q);
    q = ask(&r, BANK_LIST, BANK_DROP, "nothing*");
    assert_text(q, BANK_OK, "");
    assert_int_equal(q.names_count, 0);
    for (int i = MANY; i <= BANK_LIST_MAX; i++) {
        (void)snprintf(name, sizeof name, "%03d.ack", i);
        make_file(r.drop, name);
    }
    q = ask(&r, BANK_LIST, BANK_DROP, "*.ack");
    assert_text(q, BANK_OK, "");
    assert_int_equal(q.names_count, BANK_LIST_MAX);
    assert_true(q.has_more);
    assert_false(q.is_cut);
    bank_list_drop(&q);
    rig_release(&r);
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

static void test_receipts(void **state)
{
    (void)state;
    struct rig r;
    char out[PATH_SIZE];
    rig_make(&r);
    (void)snprintf(out, sizeof out, "%s/out", r.dir.path);
    r.endpoint.receipt_dir = span_str(out);
    assert_text(ask(&r, BANK_LIST, BANK_RECEIPTS, "*"), BANK_FAILED, "cannot list");
    assert_int_equal(mkdir(out, 0700), 0);
    write_receipt(out, "small", 30);
    write_receipt(out, "large", BANK_READ_MAX_BYTES + 1);
    struct bank_request q = ask(&r, BANK_LIST, BANK_RECEIPTS, "s*");
    assert_int_equal(q.names_count, 1);
    bank_list_drop(&q);
    q = ask(&r, BANK_READ, BANK_RECEIPTS, "small");
    assert_text(q, BANK_OK, "");
    assert_true(span_is(span_bytes(&q.content), "abcdefghijklmnopqrstuvwxyzabcd"));
    assert_false(q.is_cut);
    bytes_release(&q.content);
    q = ask(&r, BANK_READ, BANK_RECEIPTS, "large");
    assert_text(q, BANK_OK, "");
    assert_true(q.is_cut);
    bytes_release(&q.content);
    assert_text(ask(&r, BANK_READ, BANK_RECEIPTS, "none"), BANK_FAILED, "cannot read");
    rig_release(&r);
}

static void test_settings_of_new_files(void **state)
{
    (void)state;
    struct rig r;
    struct stat st;
    char path[PATH_SIZE + 16];
    rig_make(&r);
    r.endpoint.sftp.without_mkdir = true;
    assert_text(ask(&r, BANK_CREATE, BANK_STAGING, "T"), BANK_FAILED, "make_staging is false");
    assert_text(ask(&r, BANK_PROBE, BANK_STAGING, "probe"), BANK_FAILED, "make_staging is false");
    assert_int_equal(access(r.staging, F_OK), -1);
    r.endpoint.sftp.without_mkdir = false;
    r.endpoint.mode = 0666; /* The server's umask would take some of it away. */
    assert_text(ask(&r, BANK_CREATE, BANK_STAGING, "T"), BANK_OK, "");
    (void)snprintf(path, sizeof path, "%s/T", r.staging);
    assert_int_equal(stat(path, &st), 0);
    assert_int_equal(st.st_mode & 0777, 0666);
    rig_release(&r);
}

/* What a far server costs: so many times it is waited for. */
static void test_round_trips(void **state)
{
    (void)state;
    struct rig r;
    rig_make(&r);
    assert_int_equal(mkdir(r.staging, 0700), 0);
    static const struct {
        enum bank_op op;
        unsigned waits_count;
    } rows[] = {{BANK_CREATE, 3}, {BANK_STAT, 1}, {BANK_SYNC, 2}};
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        r.child.waits_count = 0;
        assert_text(ask(&r, rows[i].op, BANK_STAGING, "T"), BANK_OK, "");
        assert_int_equal(r.child.waits_count, rows[i].waits_count);
    }
    rig_release(&r);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_list),
        cmocka_unit_test(test_receipts),
        cmocka_unit_test(test_settings_of_new_files),
        cmocka_unit_test(test_round_trips),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
