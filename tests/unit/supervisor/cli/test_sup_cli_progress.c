/* How far a long command is: the line, and that it is for terminals alone. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "supervisor/cli/output/progress.h"

static void a_line_tells_all(void **state)
{
    static const struct {
        const char *why;
        enum progress_of of;
        uint64_t done, total, took_ms;
        const char *line;
    } rows[] = {
        {"half, at a steady rate", PROGRESS_PAYMENTS, 500000, 1000000, 50000,
         "[############            ] 500,000 of 1,000,000 payments, 10,000 per second, 0:50 left"},
        {"nothing yet: no rate, so no end", PROGRESS_PAYMENTS, 0, 900, 1000,
         "[                        ] 0 of 900 payments, 0 per second"},
        {"all of it", PROGRESS_PAYMENTS, 900, 900, 3000,
         "[########################] 900 of 900 payments, 300 per second, 0:00 left"},
        {"more than was said: a file that grows", PROGRESS_BYTES, 3000000, 2000000, 1000,
         "[########################] 2.0 MB of 2.0 MB, 3.0 MB per second, 0:00 left"},
        {"a pipe has no size", PROGRESS_BYTES, 1250000, 0, 500,
         "[                        ] 1.2 MB, 2.5 MB per second"},
        {"hours", PROGRESS_BYTES, 1000000, 7201000000, 1000,
         "[                        ] 1.0 MB of 7201.0 MB, 1.0 MB per second, 120:00 left"},
    };
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        char line[PROGRESS_TEXT_SIZE];
        progress_line(rows[i].of, rows[i].done, rows[i].total, rows[i].took_ms, line);
        if (strcmp(line, rows[i].line) != 0) {
            fail_msg("%s: %s", rows[i].why, line);
        }
    }
}

/* Somebody's script reads it: not a byte, however long it takes. */
static void a_pipe_hears_nothing(void **state)
{
    int ends[2];
    char text[PROGRESS_TEXT_SIZE];
    char byte;
    (void)state;
    assert_int_equal(pipe(ends), 0);
    int saved = dup(STDERR_FILENO);
    assert_true(dup2(ends[1], STDERR_FILENO) >= 0);
    progress_begin(PROGRESS_PAYMENTS, 10);
    progress_more(5);
    progress_add(7);
    bool is_counted = progress_text(text);
    progress_end();
    assert_true(dup2(saved, STDERR_FILENO) >= 0);
    (void)close(saved);
    (void)close(ends[1]);
    assert_int_equal(read(ends[0], &byte, 1), 0);
    (void)close(ends[0]);
    assert_true(is_counted);
    assert_string_equal(text, "7 of 15 payments");
    assert_false(progress_text(text));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_line_tells_all),
        cmocka_unit_test(a_pipe_hears_nothing),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
