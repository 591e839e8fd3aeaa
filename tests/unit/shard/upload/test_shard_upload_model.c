/* The steps that the model of the upload protocol walks through (tests/model) are those of the
 * program, all of them and no others. Each move of a leader is held against this table as it
 * is made (upload_move()), so what the model has tried is what a leader can do. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <stdio.h>
#include <string.h>

#include "shard/upload/steps.h"

#define LINE_SIZE 256

static enum upload_step step_named(const char *name)
{
    for (enum upload_step s = UPLOAD_START; s < UPLOAD_STEPS; s++) {
        if (strcmp(upload_step_name(s), name) == 0) {
            return s;
        }
    }
    fail_msg("the model has a step %s, and the program has none", name);
    return UPLOAD_STEPS;
}

/* "from: to to". */
static void read_line(char *line, bool allowed[UPLOAD_STEPS][UPLOAD_STEPS], bool known[UPLOAD_STEPS])
{
    char *rest = line;
    char *word = strtok_r(line, " :\n", &rest);
    if (word == NULL || word[0] == '#') {
        return;
    }
    enum upload_step from = step_named(word);
    assert_false(known[from]);
    known[from] = true;
    while ((word = strtok_r(NULL, " :\n", &rest)) != NULL) {
        allowed[from][step_named(word)] = true;
    }
}

static void test_one_table(void **state)
{
    (void)state;
    static bool allowed[UPLOAD_STEPS][UPLOAD_STEPS];
    static bool known[UPLOAD_STEPS];
    char line[LINE_SIZE];
    FILE *f = fopen(SHARDGATE_TEST_DIR "/model/steps.txt", "r");
    assert_non_null(f);
    while (fgets(line, sizeof line, f) != NULL) {
        read_line(line, allowed, known);
    }
    assert_int_equal(fclose(f), 0);
    for (enum upload_step from = UPLOAD_START; from < UPLOAD_STEPS; from++) {
        if (!known[from]) {
            fail_msg("the program has a step %s, and the model has none", upload_step_name(from));
        }
        for (enum upload_step to = UPLOAD_PROBE; to < UPLOAD_STEPS; to++) {
            if (upload_may_follow(from, to) != allowed[from][to]) {
                fail_msg("%s after %s: the program says %s, the model says %s", upload_step_name(to),
                         upload_step_name(from), allowed[from][to] ? "no" : "yes",
                         allowed[from][to] ? "yes" : "no");
            }
        }
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_one_table)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
