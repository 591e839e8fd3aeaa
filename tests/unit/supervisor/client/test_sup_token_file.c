/* Tokens in files: which are taken, and that nobody else may read them. */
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

#include "supervisor/client/token_file.h"
#include "tests/support/test_dir.h"

static void test_what_is_taken(void **state)
{
    (void)state;
    static const struct {
        const char *reason, *behind;
        size_t cut;
        mode_t mode;
        enum sg_err err;
    } rows[] = {
        {"as the tool writes it", "\n", 0, 0600, SG_OK},
        {"without a line end", "", 0, 0400, SG_OK},
        {"the group may read it", "\n", 0, 0640, SG_REFUSED},
        {"everybody may write it", "\n", 0, 0602, SG_REFUSED},
        {"half of it", "", 20, 0600, SG_INVALID},
        {"more behind it", "\nx", 0, 0600, SG_INVALID},
        {"one letter more", "a", 0, 0600, SG_INVALID},
        {"nothing", "", TOKEN_TEXT_SIZE - 1, 0600, SG_INVALID},
    };
    const uint8_t random[TOKEN_RANDOM_BYTES] = {7};
    char token[TOKEN_TEXT_SIZE];
    struct test_dir dir;
    (void)token_text(random, token);
    test_dir_make(&dir);
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        char path[TEST_DIR_SIZE + 8];
        char text[TOKEN_TEXT_SIZE + 8];
        char out[TOKEN_TEXT_SIZE] = "x";
        char why[TEST_DIR_SIZE * 3] = "";
        int n = snprintf(text, sizeof text, "%.*s%s", (int)(TOKEN_TEXT_SIZE - 1 - rows[i].cut), token,
                         rows[i].behind);
        (void)snprintf(path, sizeof path, "%s/%zu", dir.path, i);
        int fd = open(path, O_CREAT | O_WRONLY | O_CLOEXEC, 0600);
        assert_int_equal(write(fd, text, (size_t)n), n);
        assert_int_equal(fchmod(fd, rows[i].mode), 0);
        assert_int_equal(close(fd), 0);
        enum sg_err err = token_file_read(path, out, why, sizeof why);
        if (err != rows[i].err || strcmp(out, err == SG_OK ? token : "") != 0 ||
            (err != SG_OK && strstr(why, path) == NULL)) {
            fail_msg("%s: %s (%s)", rows[i].reason, sg_err_name(err), why);
        }
        assert_null(strstr(why, "sgt_")); /* No message tells a token. */
    }
    test_dir_remove(&dir);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_what_is_taken),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
