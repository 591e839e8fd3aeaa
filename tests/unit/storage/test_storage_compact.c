/* A store is written anew, to give room back. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <signal.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "proto/base/hash.h"
#include "storage/lmdb/lmdb_kv.h"
#include "tests/support/test_lmdb.h"

static enum sg_err compact(struct test_lmdb *f)
{
    uint64_t before = 0;
    uint64_t after = 0;
    return lmdb_kv_compact(f->store, &before, &after, f->why, sizeof f->why);
}

/* Another process, which reads the store until it is killed. */
static pid_t begin_reader(struct test_lmdb *f)
{
    int ready[2];
    char byte;
    assert_int_equal(pipe(ready), 0);
    pid_t pid = fork();
    if (pid == 0) {
        struct kv_txn *txn;
        if (test_lmdb_open_as(f, true, &f->kv) != SG_OK || kv_begin(&f->kv, false, &txn) != SG_OK ||
            write(ready[1], "r", 1) != 1) {
            _exit(1);
        }
        for (;;) {
            (void)pause();
        }
    }
    (void)close(ready[1]);
    assert_int_equal(read(ready[0], &byte, 1), 1);
    (void)close(ready[0]);
    return pid;
}

/* LMDB chooses between the two ends of its file by the number of the last transaction, even or odd. */
static void who_reads_the_old_one_does_no_harm(void **state)
{
    struct test_lmdb *f = *state;
    for (unsigned i = 0; i < 2; i++) {
        int status;
        test_lmdb_open(f);
        assert_int_equal(test_lmdb_put(&f->kv, "row", span_str("value")), SG_OK);
        assert_int_equal(i == 0 ? SG_OK : test_lmdb_put(&f->kv, "other", span_str("value")), SG_OK);
        kv_close(&f->kv);
        pid_t pid = begin_reader(f);
        assert_int_equal(compact(f), SG_OK);
        test_lmdb_open(f);
        assert_int_equal(test_lmdb_get(&f->kv, "row"), SG_OK);
        assert_int_equal(test_lmdb_put(&f->kv, "new", span_str("value")), SG_OK);
        kv_close(&f->kv);
        assert_int_equal(kill(pid, SIGKILL), 0);
        assert_int_equal(waitpid(pid, &status, 0), pid);
        test_lmdb_open(f);
        assert_int_equal(test_lmdb_get(&f->kv, "row"), SG_OK);
        assert_int_equal(test_lmdb_get(&f->kv, "new"), SG_OK);
        kv_close(&f->kv);
    }
}

/* root has it done as a rule, and the node is another user. */
static void it_is_the_same_ones_file(void **state)
{
    struct test_lmdb *f = *state;
    struct stat st;
    test_lmdb_open(f);
    kv_close(&f->kv);
    bool is_root = geteuid() == 0;
    assert_int_equal(is_root ? chown(f->data, 4321, 4321) : 0, 0);
    mode_t before = umask(0);
    enum sg_err err = compact(f);
    (void)umask(before);
    assert_int_equal(err, SG_OK);
    assert_int_equal(stat(f->data, &st), 0);
    assert_int_equal(st.st_mode & 0777, 0600);
    assert_int_equal(st.st_uid, is_root ? 4321 : geteuid());
}

/* Its old pages may be all that there is of a vote. */
static void what_is_damaged_is_the_nodes(void **state)
{
    struct test_lmdb *f = *state;
    struct stat before;
    struct stat after;
    test_lmdb_open(f);
    assert_int_equal(test_lmdb_put(&f->kv, "row", span_str("value")), SG_OK);
    kv_suspect(&f->kv, false);
    kv_close(&f->kv);
    assert_int_equal(stat(f->data, &before), 0);
    assert_int_equal(compact(f), SG_CORRUPT);
    assert_non_null(strstr(f->why, "start its node once"));
    assert_int_equal(stat(f->data, &after), 0);
    assert_int_equal(after.st_ino, before.st_ino);
}

int main(void)
{
    hash_init();
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(who_reads_the_old_one_does_no_harm, test_lmdb_make, test_lmdb_drop),
        cmocka_unit_test_setup_teardown(it_is_the_same_ones_file, test_lmdb_make, test_lmdb_drop),
        cmocka_unit_test_setup_teardown(what_is_damaged_is_the_nodes, test_lmdb_make, test_lmdb_drop),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
