/* Keys log and limits of a node's file. */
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

static enum sg_err load_key(const char *key, struct node_config *out, char *why, size_t why_size)
{
    struct test_dir dir;
    char path[TEST_DIR_SIZE + 16];
    test_dir_make(&dir);
    (void)snprintf(path, sizeof path, "%s/node.yaml", dir.path);
    FILE *f = fopen(path, "wb");
    assert_non_null(f);
    assert_true(fprintf(f, HEAD "%s\n", key) > 0);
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
    assert_int_equal(load_key("", &c, why, sizeof why), SG_OK);
    assert_int_equal(c.log.level, LOG_INFO);
    assert_false(c.log.is_json);
    assert_int_equal(load_key("log: json", &c, why, sizeof why), SG_OK);
    assert_true(c.log.is_json);
    assert_int_equal(c.log.level, LOG_INFO);
    assert_int_equal(
        load_key("log: {level: warn, levels: {upload: debug, peer: error}}", &c, why, sizeof why), SG_OK);
    assert_false(c.log.is_json);
    assert_int_equal(c.log.level, LOG_WARN);
    assert_int_equal(c.log.parts_count, 2);
    assert_string_equal(c.log.parts[0].name, "upload");
    assert_int_equal(c.log.parts[0].level, LOG_DEBUG);
    assert_int_equal(c.log.parts[1].level, LOG_ERROR);
    assert_int_equal(c.requests_per_second, 0);
    assert_int_equal(load_key("limits: {requests_per_second: 250}", &c, why, sizeof why), SG_OK);
    assert_int_equal(c.requests_per_second, 250);
}

static void refuses(void **state)
{
    static const struct {
        const char *key, *part;
    } rows[] = {
        {"log: xml", "expected one of text, json"},
        {"log: {format: json, levels: warn}", "components to log levels"},
        {"log: {levels: {upload: loud}}", "one of debug, info, warn, error"},
        {"log: {levels: {upload.retry.and.all.of.that: info}}", "the first word of its event names"},
        {"log: {file: node.log}", "file"},
        {"limits: {requests_per_second: 0}", "a number from 1 to 1000000"},
        {"limits: {request_per_second: 5}", "did you mean requests_per_second?"},
    };
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct node_config c;
        char why[640] = "";
        assert_int_equal(load_key(rows[i].key, &c, why, sizeof why), SG_INVALID);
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
