/* The file that tells the tool of clusters, and files that are not there. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "supervisor/config/client_config.h"
#include "supervisor/config/node_config.h"
#include "tests/support/test_dir.h"

struct bad {
    const char *what;
    const char *yaml;
    unsigned line;
    const char *part;
};

static void assert_says(const struct bad *row, const char *why)
{
    char head[32];
    (void)snprintf(head, sizeof head, ":%u: ", row->line);
    if (strstr(why, head) == NULL || strstr(why, row->part) == NULL) {
        fail_msg("%s: \"%s\" in line %u is not in \"%s\"", row->what, row->part, row->line, why);
    }
}

static enum sg_err load_tool(const char *yaml, const char *cluster, struct client_config *out, char *why,
                             size_t why_size)
{
    struct test_dir dir;
    char path[TEST_DIR_SIZE + 16];
    test_dir_make(&dir);
    (void)snprintf(path, sizeof path, "%s/config.yaml", dir.path);
    FILE *f = fopen(path, "wb");
    assert_non_null(f);
    assert_int_equal(fwrite(yaml, 1, strlen(yaml), f), strlen(yaml));
    assert_int_equal(fclose(f), 0);
    enum sg_err err = client_config_load(path, cluster, out, why, why_size);
    test_dir_remove(&dir);
    return err;
}

static void chooses_a_cluster(void **state)
{
    static const char two[] =
        "clusters:\n  a: {addresses: tcp://h:1}\n"
        "  b: {addresses: [tcp://h:2, tcp://i:2], ca: ca.pem, cert: /c.pem, key: k.pem}\n";
    struct client_config c;
    char why[640] = "";
    (void)state;
    assert_int_equal(load_tool(two, "b", &c, why, sizeof why), SG_OK);
    assert_string_equal(c.addresses, "tcp://h:2,tcp://i:2");
    assert_string_equal(c.cert, "/c.pem");
    assert_non_null(strstr(c.ca, "/ca.pem")); /* Beside the file. */
    assert_true(c.ca[0] == '/');
    assert_int_equal(load_tool(two, "a", &c, why, sizeof why), SG_OK);
    assert_string_equal(c.ca, "");
    assert_int_equal(load_tool("clusters:\n  a: {addresses: h, ca: ca.pem, token: pay.token}\n", NULL, &c,
                               why, sizeof why),
                     SG_OK);
    assert_non_null(strstr(c.token, "/pay.token"));
    assert_string_equal(c.cert, "");
    static const struct {
        struct bad bad;
        const char *cluster;
    } rows[] = {
        {{"which of two", two, 1, "Choose one with --cluster"}, NULL},
        {{"one that is not there", two, 2, "has no cluster named c"}, "c"},
        {{"no cluster at all", "current: a\n", 1, "list at least one cluster"}, NULL},
        {{"no address", "clusters:\n  a: {ca: x}\n", 2, "list at least one node"}, NULL},
        {{"a certificate without its key", "clusters:\n  a: {addresses: h, ca: x, cert: y}\n", 2,
          "set ca, cert and key together"},
         NULL},
        {{"a token in clear", "clusters:\n  a: {addresses: h, token: x}\n", 2,
          "set ca, cert and key together"},
         NULL},
    };
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        assert_int_equal(load_tool(rows[i].bad.yaml, rows[i].cluster, &c, why, sizeof why), SG_INVALID);
        assert_says(&rows[i].bad, why);
    }
}

static void says_that_there_is_no_file(void **state)
{
    struct node_config c;
    struct client_config tool;
    char why[640] = "";
    (void)state;
    assert_int_equal(client_config_load("/nonexistent/config.yaml", NULL, &tool, why, sizeof why),
                     SG_NOTFOUND);
    assert_non_null(strstr(why, "/nonexistent/config.yaml: the client configuration file does not exist"));
    assert_int_equal(node_config_load("/nonexistent/node.yaml", &c, why, sizeof why), SG_NOTFOUND);
    assert_non_null(strstr(why, "/nonexistent/node.yaml"));
    assert_int_equal(node_config_load("/", &c, why, sizeof why), SG_IO);
    assert_string_not_equal(why, "");
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(chooses_a_cluster),
                                       cmocka_unit_test(says_that_there_is_no_file)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
