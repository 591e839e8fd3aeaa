/* Keys compat and achgateway of a node's file. */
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

static enum sg_err load_node(const char *keys, struct node_config *out, char *why, size_t why_size)
{
    struct test_dir dir;
    char path[TEST_DIR_SIZE + 16];
    test_dir_make(&dir);
    (void)snprintf(path, sizeof path, "%s/node.yaml", dir.path);
    FILE *f = fopen(path, "wb");
    assert_non_null(f);
    assert_true(fprintf(f, HEAD "%s\n", keys) > 0);
    assert_int_equal(fclose(f), 0);
    enum sg_err err = node_config_load(path, out, why, why_size);
    test_dir_remove(&dir);
    return err;
}

#define HTTP "http: 127.0.0.1:7480\ncompat: achgateway\n"

static void reads(void **state)
{
    static struct node_config c;
    char why[640] = "";
    (void)state;
    assert_int_equal(load_node("", &c, why, sizeof why), SG_OK);
    assert_false(c.gateway.is_on);
    assert_int_equal(load_node(HTTP, &c, why, sizeof why), SG_OK);
    assert_true(c.gateway.is_on);
    assert_int_equal(c.gateway.shards_count, 0);
    assert_true((c.gateway.forgiven & 1u << ACH_RULE_LENGTH) != 0);
    assert_true((c.gateway.forgiven & 1u << ACH_RULE_HASH) == 0);
    if (load_node(HTTP "achgateway:\n"
                       "  shards: {SD-live: {routing_number: \"231380104\", stream: sameday}, ND-live: "
                       "{routing_number: \"231380104\"}}\n"
                       "  mappings: {customer-*: SD-live}\n  default: ND-live\n  lenient: [company]\n",
                  &c, why, sizeof why) != SG_OK) {
        fail_msg("%s", why);
    }
    assert_int_equal(c.gateway.shards_count, 2);
    assert_string_equal(c.gateway.shards[0].stream, "sameday");
    assert_int_equal(c.gateway.shards[1].routing_number.n, 231380104);
    assert_int_equal(c.gateway.mappings_count, 1);
    assert_string_equal(c.gateway.mappings[0].key, "customer-*");
    assert_int_equal(c.gateway.mappings[0].shard, 0);
    assert_int_equal(c.gateway.otherwise, 2);
    assert_true((c.gateway.forgiven & 1u << ACH_RULE_COMPANY) != 0);
}

static void refuses(void **state)
{
    static const struct {
        const char *keys, *part;
    } rows[] = {
        {"compat: achgateway", "requires the http setting"},
        {"http: 127.0.0.1:7480\ncompat: other", "one of achgateway"},
        {"achgateway: {}", "requires 'compat: achgateway'"},
        {HTTP "achgateway: {shard: {}}", "shard"},
        {HTTP "achgateway: {shards: {a/b: {routing_number: \"231380104\"}}}", "a name must be 1 to"},
        {HTTP "achgateway: {shards: {a: {routing_number: \"231380105\"}}}", "check digit"},
        {HTTP "achgateway: {shards: {a: {}}}", "missing required key routing_number"},
        {HTTP "achgateway: {mappings: {k: a}}", "a is not listed under shards"},
        {HTTP "achgateway: {default: a}", "a is not listed under shards"},
        {HTTP "achgateway: {mappings: {\"k?\": a}}", "a shard key must be 1 to"},
        {HTTP "achgateway: {lenient: totals}", "totals is not a rule that can be relaxed"},
    };
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        static struct node_config c;
        char why[640] = "";
        assert_int_equal(load_node(rows[i].keys, &c, why, sizeof why), SG_INVALID);
        if (strstr(why, rows[i].part) == NULL) {
            fail_msg("\"%s\" is not in \"%s\"", rows[i].part, why);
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
