/* Runs of the tool: configurations, with a cluster and without. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "supervisor/cli/verbs.h"
#include "tests/support/cli_run.h"

#define GOOD                                                                                               \
    "endpoints:\n  bank: {kind: directory, drop_dir: in, staging_dir: st}\n"                               \
    "originators:\n  acme: {company_name: ACME, company_id: \"1234567890\"}\n"                             \
    "shards:\n  \"231380104\": {endpoint: bank, destination_name: B, origin: \"121042882\", origin_name: " \
    "A, "                                                                                                  \
    "originators: [acme], windows: {zone: UTC}}\n"

static void assert_has(const char *text, const char *wanted)
{
    if (strstr(text, wanted) == NULL) {
        fail_msg("\"%s\" is not in \"%s\"", wanted, text);
    }
}

static void a_file_is_judged_without_a_cluster(void **state)
{
    static const struct {
        const char *yaml, *says;
        enum cli_exit status;
    } rows[] = {
        {GOOD, "is valid: 1 shard, 1 endpoint, 1 originator", CLI_DONE},
        {GOOD "  \"091000019\": {endpoint: bamk, destination_name: B, origin: \"121042882\", origin_name: A, "
              "windows: "
              "{zone: UTC}}\n",
         "line 7: shard 091000019: there is no endpoint bamk (did you mean bank?)", CLI_FAILED},
        {GOOD "  \"091000019\": {endpoint: bank, destination_name: B, origin: \"121042882\", origin_name: A, "
              "windows: "
              "{zone: New_York}}\n",
         "line 7: shard 091000019: zone: New_York is not a time zone", CLI_FAILED},
        {"shard: {}\n", "did you mean shards", CLI_FAILED},
    };
    struct cli_run *f = *state;
    CHECK(setenv("SHARDGATE_CONNECT", "", 1) == 0);
    CHECK(setenv("SHARDGATE_CONFIG", "/nowhere", 1) == 0);
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        cli_run_input(f, rows[i].yaml);
        enum cli_exit status = cli_run(f, (const char *const[]){"apply", "--check", "-f", f->path, NULL});
        assert_has(status == CLI_DONE ? f->output : f->errors, rows[i].says);
        assert_int_equal(status, rows[i].status);
    }
    CHECK(unsetenv("SHARDGATE_CONFIG") == 0);
    assert_int_equal(f->node.requests, 0);
}

/* The worst first, whatever order they come in. */
static void a_dry_run_sorts_by_danger(void **state)
{
    struct cli_run *f = *state;
    f->json[REQUEST_APPLY] =
        "{\"applied\":false,\"version\":9,\"changes\":[\"+ calendar fed\",\"~ endpoint bank\",\"~ shard "
        "231380104\"],"
        "\"objects\":[{\"action\":\"add\",\"object_kind\":\"calendar\",\"name\":\"fed\"},"
        "{\"action\":\"change\",\"object_kind\":\"endpoint\",\"name\":\"bank\",\"new_location\":true},"
        "{\"action\":\"change\",\"object_kind\":\"shard\",\"name\":\"231380104\"}],"
        "\"risks\":[\"adds\",\"money\",\"stops\"],\"differences\":[[],[\"- drop_dir: a\"],[\"+ retired: "
        "true\"]],"
        "\"warnings\":[\"mind the gap\"],\"shards\":[],\"unnamed\":{\"count\":7,\"first\":[\"endpoint b\"]}}";
    f->json[REQUEST_SHARDS_SHOW] =
        "{\"pending\":{\"entries\":420,\"debit_cents\":0,\"credit_cents\":125000}}";
    cli_run_input(f, GOOD);
    assert_int_equal(cli_run(f, (const char *const[]){"apply", "-f", f->path, "--dry-run", NULL}), CLI_DONE);
    const char *stops = strstr(f->output, "~ shard 231380104\n    + retired: true\n");
    const char *money = strstr(f->output, "~ endpoint bank\n    - drop_dir: a\n");
    const char *adds = strstr(f->output, "new:\n+ calendar fed\n");
    assert_true(stops != NULL && money != NULL && adds != NULL && stops < money && money < adds);
    assert_has(f->errors, "warning: mind the gap");
    assert_has(f->errors,
               "warning: shard 231380104: 420 payments wait there now (debits $0.00, credits $1,250.00)");
    assert_has(f->errors, "warning: not in the file, so left unchanged: endpoint b and more");
    /* Somebody else asks for it: the same in one list, as ever. */
    assert_int_equal(cli_run(f, (const char *const[]){"apply", "-f", f->path, "--allow", "fire", NULL}),
                     CLI_USAGE);
}

static void versions_are_named_by_number(void **state)
{
    struct cli_run *f = *state;
    f->json[REQUEST_CONFIG_HISTORY] =
        "{\"versions\":[{\"version\":41,\"time\":\"2026-11-30T10:00:00.000Z\",\"by\":"
        "\"user/alice\",\"objects\":1,\"changed\":\"endpoint bank\"}]}";
    f->json[REQUEST_CONFIG_DIFF] =
        "{\"changes\":[\"~ endpoint bank\"],\"differences\":[[\"- a: 1\",\"+ a: 2\"]]}";
    f->json[REQUEST_CONFIG_ROLLBACK] = "{\"applied\":false,\"version\":9,\"changes\":[],\"warnings\":[]}";
    assert_int_equal(cli_run(f, (const char *const[]){"config", "history", NULL}), CLI_DONE);
    assert_has(f->output, "user/alice");
    assert_int_equal(cli_run(f, (const char *const[]){"config", "diff", "41", NULL}), CLI_DONE);
    assert_string_equal(f->output, "~ endpoint bank\n    - a: 1\n    + a: 2\n");
    assert_string_equal(f->asked, "config diff 0 from=41");
    assert_int_equal(cli_run(f, (const char *const[]){"config", "diff", "yesterday", NULL}), CLI_USAGE);
    assert_has(f->errors, "invalid VERSION 'yesterday'");
    assert_int_equal(cli_run(f, (const char *const[]){"config", "rollback", "41", NULL}), CLI_DONE);
    assert_string_equal(f->output, "no changes\n");
    assert_string_equal(f->asked, "config rollback 0 version=41 dry_run=true");
}

static void one_shard_needs_no_file(void **state)
{
    struct cli_run *f = *state;
    f->json[REQUEST_SHARDS_CREATE] = "{\"applied\":false,\"version\":9,\"changes\":[],\"warnings\":[]}";
    assert_int_equal(cli_run(f, (const char *const[]){"shards", "create", "091000019", NULL}), CLI_USAGE);
    assert_has(f->errors, "missing required option --like ABA");
    assert_int_equal(cli_run(f, (const char *const[]){"shards", "create", "091000019", "--like", "231380104",
                                                      "--endpoint", "bank-b", "--nodes", "n1,n2", NULL}),
                     CLI_DONE);
    assert_string_equal(f->asked,
                        "shards create 91000019 like=231380104 endpoint=bank-b replicas=n1,n2 dry_run=true");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(a_file_is_judged_without_a_cluster, cli_run_make, cli_run_drop),
        cmocka_unit_test_setup_teardown(a_dry_run_sorts_by_danger, cli_run_make, cli_run_drop),
        cmocka_unit_test_setup_teardown(versions_are_named_by_number, cli_run_make, cli_run_drop),
        cmocka_unit_test_setup_teardown(one_shard_needs_no_file, cli_run_make, cli_run_drop),
    };
    return cmocka_run_group_tests(tests, cli_run_open, cli_run_close);
}
