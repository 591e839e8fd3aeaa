/* What a node stands on: the machine that this test runs on, and directories that are wrong. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cmocka.h>

#include "supervisor/machine/disk.h"
#include "supervisor/machine/machine.h"
#include "tests/support/test_dir.h"

static const struct finding *found(const struct findings *f, const char *check)
{
    for (size_t i = 0; i < f->count; i++) {
        if (strcmp(f->rows[i].check, check) == 0) {
            return &f->rows[i];
        }
    }
    fail_msg("nothing was said of %s", check);
    return NULL;
}

static void a_flush_takes_its_time(void **state)
{
    struct test_dir dir;
    struct disk_pace pace;
    struct stat st;
    char why[512];
    char path[TEST_DIR_SIZE + 64];
    (void)state;
    test_dir_make(&dir);
    assert_int_equal(disk_measure(dir.path, 10000, 7, &pace, why, sizeof why), SG_OK);
    assert_int_equal(pace.count, 7);
    assert_true(pace.p50_us <= pace.p99_us && pace.p99_us <= pace.max_us && pace.max_us > 0);
    assert_int_equal(disk_measure(dir.path, 0, 7, &pace, why, sizeof why), SG_OK);
    assert_int_equal(pace.count, 1);
    (void)snprintf(path, sizeof path, "%.*s/flush-%ld.tmp", TEST_DIR_SIZE, dir.path, (long)getpid());
    assert_int_not_equal(stat(path, &st), 0); /* It leaves nothing. */
    (void)snprintf(path, sizeof path, "%.*s/none", TEST_DIR_SIZE, dir.path);
    assert_int_equal(disk_measure(path, 0, 1, &pace, why, sizeof why), SG_IO);
    assert_non_null(strstr(why, "/none: cannot create a test file: No such file or directory"));
    test_dir_remove(&dir);
}

static void directories_are_judged(void **state)
{
    static const struct {
        const char *reason, *dir;
        mode_t mode; /* 0: it is not there. */
        enum finding_state is;
        const char *says;
    } rows[] = {
        {"as a node makes it", "own", 0700, FINDING_OK, "/own"},
        {"all may read it", "open", 0755, FINDING_WARN, "'chmod 700' on it"},
        {"all may write", "worse", 0777, FINDING_FAIL, "will not start"},
        {"a first start", "not/yet", 0, FINDING_OK, "can be created"},
    };
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct node_config c = {.lanes = 1, .map_size_bytes = STORE_MAP_SIZE_BYTES};
        struct findings f = {.count = 0};
        struct test_dir dir;
        test_dir_make(&dir);
        (void)snprintf(c.data_dir, sizeof c.data_dir, "%.200s/%s", dir.path, rows[i].dir);
        if (rows[i].mode != 0) {
            assert_int_equal(mkdir(c.data_dir, 0700), 0);
            assert_int_equal(chmod(c.data_dir, rows[i].mode), 0);
        }
        machine_look(&c, &f);
        const struct finding *one = found(&f, "data directory");
        if (one->state != rows[i].is || strstr(one->text, rows[i].says) == NULL) {
            fail_msg("%s: %s %s", rows[i].reason, finding_state_name(one->state), one->text);
        }
        assert_int_equal(found(&f, "time zones")->state, FINDING_OK);
        assert_int_equal(found(&f, "store")->state, FINDING_OK);
        assert_int_equal(found(&f, "certificate")->state, FINDING_OK);
        assert_int_not_equal(found(&f, "disk flush")->state, FINDING_FAIL);
        test_dir_remove(&dir);
    }
}

static void a_backup_is_told_when_there_is_one(void **state)
{
    struct node_config c = {.lanes = 1, .map_size_bytes = STORE_MAP_SIZE_BYTES};
    struct findings f = {.count = 0};
    struct test_dir dir;
    char path[TEST_DIR_SIZE + 32];
    (void)state;
    test_dir_make(&dir);
    (void)snprintf(c.data_dir, sizeof c.data_dir, "%.200s", dir.path);
    (void)snprintf(path, sizeof path, "%.*s/last-backup", TEST_DIR_SIZE, dir.path);
    FILE *file = fopen(path, "w");
    assert_non_null(file);
    assert_int_equal(fclose(file), 0);
    machine_look(&c, &f);
    assert_int_equal(found(&f, "backup")->state, FINDING_OK);
    test_dir_remove(&dir);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_flush_takes_its_time),
        cmocka_unit_test(directories_are_judged),
        cmocka_unit_test(a_backup_is_told_when_there_is_one),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
