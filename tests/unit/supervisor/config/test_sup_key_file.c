/* The key-encryption key as people keep it, and where a node gets it from. */
#include <pthread.h>
#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#include <cmocka.h>

#include "supervisor/config/key_file.h"
#include "supervisor/daemon/key_source.h"
#include "tests/support/test_dir.h"

#define KEY_TEXT "J5ERDDEt12ltYgOuaxC+nG5OELDPSrBT2wsmkC/gtlI="

static void write_file(const char *path, const char *text, mode_t mode)
{
    FILE *f = fopen(path, "we");
    assert_non_null(f);
    assert_true(fputs(text, f) >= 0);
    assert_int_equal(fclose(f), 0);
    assert_int_equal(chmod(path, mode), 0);
}

static void test_text(void **state)
{
    static const char twice[] = KEY_TEXT KEY_TEXT;
    static const char *const bad[] = {"", "\n", "J5ER", twice, "not base64 at all, but long enough. ###"};
    uint8_t a[KEY_SIZE], b[KEY_SIZE];
    (void)state;
    assert_true(key_text_parse(span_str(KEY_TEXT), a));
    assert_true(key_text_parse(span_str("  " KEY_TEXT "\r\n"), b));
    assert_memory_equal(a, b, KEY_SIZE);
    assert_int_equal(a[0], 0x27);
    for (size_t i = 0; i < sizeof bad / sizeof bad[0]; i++) {
        assert_false(key_text_parse(span_str(bad[i]), a));
    }
}

static void test_file(void **state)
{
    struct test_dir dir;
    struct node_config c = {.node = "n1"};
    char path[TEST_DIR_SIZE + 8];
    char why[512] = "";
    uint8_t key[KEY_SIZE];
    (void)state;
    test_dir_make(&dir);
    (void)snprintf(path, sizeof path, "%s/key", dir.path);
    assert_int_equal(key_file_read(path, key, why, sizeof why), SG_NOTFOUND);
    write_file(path, KEY_TEXT "\n", 0644);
    assert_int_equal(key_file_read(path, key, why, sizeof why), SG_REFUSED);
    assert_non_null(strstr(why, "chmod 400"));
    assert_null(strstr(why, "J5ER"));
    assert_int_equal(chmod(path, 0400), 0);
    assert_int_equal(key_file_read(path, key, why, sizeof why), SG_OK);

    assert_int_equal(key_source_read(&c, "", key, why, sizeof why), SG_NOTFOUND); /* None is named. */
    (void)snprintf(c.key_file, sizeof c.key_file, "key");
    assert_int_equal(key_source_read(&c, "", key, why, sizeof why), SG_INVALID);
    assert_int_equal(key_source_read(&c, dir.path, key, why, sizeof why), SG_OK);
    (void)snprintf(c.key_file, sizeof c.key_file, "other");
    assert_int_equal(key_source_read(&c, dir.path, key, why, sizeof why), SG_IO); /* Named and not there. */
    test_dir_remove(&dir);
}

static void test_command(void **state)
{
    static const struct {
        const char *script, *why;
    } rows[] = {
        {"echo " KEY_TEXT, ""},
        {"echo " KEY_TEXT "; exit 3", "failed"},
        {"echo J5ER", "printed no key"},
        {"yes", "timed out"},
        {"exec >&-; kill -ALRM $$", "timed out"},
        {"exec python3 -c 'import signal; signal.alarm(0) and print(\"" KEY_TEXT "\")'",
         ""}, /* It has an end. */
    };
    struct node_config c = {.node = "n1", .key_command_count = 3};
    uint8_t key[KEY_SIZE];
    (void)state;
    (void)snprintf(c.key_command[0], sizeof c.key_command[0], "/bin/sh");
    (void)snprintf(c.key_command[1], sizeof c.key_command[1], "-c");
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        char why[512] = "";
        (void)snprintf(c.key_command[2], sizeof c.key_command[2], "%s", rows[i].script);
        enum sg_err err = key_source_read(&c, "", key, why, sizeof why);
        assert_int_equal(err, rows[i].why[0] == '\0' ? SG_OK : SG_INVALID);
        assert_non_null(strstr(why, rows[i].why));
        assert_null(strstr(why, "J5ER"));
    }
    (void)snprintf(c.key_command[0], sizeof c.key_command[0], "/nowhere/program");
    char why[512] = "";
    assert_int_equal(key_source_read(&c, "", key, why, sizeof why), SG_INVALID);
    assert_non_null(strstr(why, "cannot be run"));
}

/* As that of a node within a program does: what the command needs of signals is its own. */
static void test_command_of_a_thread_without_signals(void **state)
{
    sigset_t all;
    sigset_t before;
    assert_int_equal(sigfillset(&all), 0);
    assert_int_equal(pthread_sigmask(SIG_SETMASK, &all, &before), 0);
    test_command(state);
    assert_int_equal(pthread_sigmask(SIG_SETMASK, &before, NULL), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_text),
        cmocka_unit_test(test_file),
        cmocka_unit_test(test_command),
        cmocka_unit_test(test_command_of_a_thread_without_signals),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
