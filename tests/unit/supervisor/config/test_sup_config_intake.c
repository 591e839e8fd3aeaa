/* Key intake of a node's file. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "supervisor/config/node_config.h"
#include "tests/support/test_dir.h"

#define HEAD                                                                  \
    "cluster: demo\nnode: n1\ndata_dir: var/n1\npeer: tcp://127.0.0.1:7410\n" \
    "client: tcp://127.0.0.1:7411\nnodes:\n"                                  \
    "  n1: {peer: tcp://127.0.0.1:7410, client: tcp://127.0.0.1:7411}\n"      \
    "  n2: {peer: tcp://127.0.0.1:7420, client: tcp://127.0.0.1:7421}\n"

static enum sg_err load_intake(const char *intake, struct node_config *out, char *why, size_t why_size)
{
    struct test_dir dir;
    char path[TEST_DIR_SIZE + 16];
    test_dir_make(&dir);
    (void)snprintf(path, sizeof path, "%s/node.yaml", dir.path);
    FILE *f = fopen(path, "wb");
    assert_non_null(f);
    assert_true(fprintf(f, HEAD "%s\n", intake) > 0);
    assert_int_equal(fclose(f), 0);
    enum sg_err err = node_config_load(path, out, why, why_size);
    test_dir_remove(&dir);
    return err;
}

static void reads(void **state)
{
    struct node_config c;
    char why[640] = "";
    (void)state;
    assert_int_equal(load_intake("", &c, why, sizeof why), SG_OK);
    assert_string_equal(c.intake.dir, "");
    assert_int_equal(load_intake("intake: {dir: in, done_dir: done, failed_dir: bad, lenient: [blocking, "
                                 "company], as: payroll}",
                                 &c, why, sizeof why),
                     SG_OK);
    assert_string_equal(c.intake.as, "service/payroll");
    assert_string_equal(c.intake.dir, "in");
    assert_string_equal(c.intake.done_dir, "done");
    assert_string_equal(c.intake.failed_dir, "bad");
    assert_int_equal(c.intake.lenient, 1u << ACH_RULE_BLOCKING | 1u << ACH_RULE_COMPANY);
}

static void refuses(void **state)
{
    static const struct {
        const char *intake, *part;
    } rows[] = {
        {"intake: {dir: in, failed_dir: f}", "missing required key done_dir"},
        {"intake: {dir: in, done_dir: in, failed_dir: f}", "must differ from done_dir and failed_dir"},
        {"intake: {dir: in, done_dir: d, failed_dir: in}", "must differ from done_dir and failed_dir"},
        {"intake: {dir: in, done_dir: d, failed_dir: f, lenient: totals}",
         "totals is not a rule that can be relaxed"},
        {"intake: {dir: in, done_dir: d, failed_dir: f, every: 2s}", "every"},
        {"intake: {dir: in, done_dir: d, failed_dir: f, as: user/bob}", "one of the cluster's services"},
    };
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct node_config c;
        char why[640] = "";
        assert_int_equal(load_intake(rows[i].intake, &c, why, sizeof why), SG_INVALID);
        if (strstr(why, ":9: ") == NULL || strstr(why, rows[i].part) == NULL) {
            fail_msg("\"%s\" in line 9 is not in \"%s\"", rows[i].part, why);
        }
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(reads),
        cmocka_unit_test(refuses),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
