/* debug bundle: what goes to somebody else. That tar reads it: tests/cluster/test_service.py. */
#define _GNU_SOURCE /* memmem() */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <jansson.h>
#include <stdio.h>
#include <string.h>

#include "supervisor/cli/verbs.h"
#include "supervisor/config/text_file.h"
#include "tests/support/cli_run.h"

#define ACCOUNT "987654321"
#define PATH "T0B1/hush"
#define NODE "n7.payments.rack-12.east.example" /* All of it names its files. */

static void answer_config(struct reply *reply, const struct request *request, struct arena *a)
{
    (void)request;
    reply->data = arena_dup(
        a, span_str("originators:\n  acme: {company_name: ACME, company_id: \"1234567890\", offset: {rdfi: "
                    "\"091000019\", account: \"" ACCOUNT "\", account_type: checking}}\n"
                    "hooks:\n  chat: {url: \"https://chat.example/" PATH "\", secret: chat.key}\n"));
}

static bool has(const struct bytes *data, const char *text)
{
    return memmem(data->p, data->n, text, strlen(text)) != NULL;
}

static void has_what_came_and_no_account(void **state)
{
    struct cli_run *f = *state;
    struct bytes tar = BYTES_NONE;
    char nodes[256], why[256];

    (void)snprintf(nodes, sizeof nodes, "{\"nodes\":[{\"name\":\"" NODE "\",\"client\":\"%s\"}]}",
                   f->node.address);
    f->json[REQUEST_NODES_LIST] = nodes;
    f->json[REQUEST_NODES_LOG] = "{\"lines\":[\"first line\",\"second line\"]}";
    f->err[REQUEST_KEYS_LIST] = SG_REFUSED;
    f->make[REQUEST_EXPORT] = answer_config;
    assert_int_equal(
        cli_run(f, (const char *const[]){"debug", "bundle", "--out", f->path, "-o", "json", NULL}), CLI_DONE);
    json_t *said = json_loads(f->output, 0, NULL);
    const json_t *missing = json_object_get(said, "missing");
    assert_int_equal(json_array_size(missing), 1);
    assert_ptr_equal(strstr(json_string_value(json_array_get(missing, 0)), "keys.json: "),
                     json_string_value(json_array_get(missing, 0)));
    json_decref(said);

    assert_int_equal(text_file_read(f->path, &tar, why, sizeof why), SG_OK);
    assert_true(has(&tar, "first line\nsecond line\n"));
    assert_true(has(&tar, "/" NODE "/log.txt"));
    assert_true(has(&tar, "/" NODE "/endpoints.json"));
    assert_true(has(&tar, "company_id: \"1234567890\""));
    assert_false(has(&tar, ACCOUNT));
    assert_true(has(&tar, "https://chat.example/masked"));
    assert_false(has(&tar, PATH));
    size_t size = tar.n;
    bytes_clear(&tar);
    /* It may be of last night, and the only one. */
    assert_int_equal(cli_run(f, (const char *const[]){"debug", "bundle", "--out", f->path, NULL}),
                     CLI_FAILED);
    assert_int_equal(text_file_read(f->path, &tar, why, sizeof why), SG_OK);
    assert_int_equal(tar.n, size);
    bytes_release(&tar);
}

/* A process that is stopped keeps its connections: the time is for the others. */
static void gives_a_silent_node_up(void **state)
{
    struct cli_run *f = *state;
    char nodes[256];

    (void)snprintf(nodes, sizeof nodes, "{\"nodes\":[{\"name\":\"n7\",\"client\":\"%s\"}]}", f->node.address);
    f->json[REQUEST_NODES_LIST] = nodes;
    f->keep[REQUEST_NODES_SHOW] = true;
    f->make[REQUEST_EXPORT] = answer_config;
    assert_int_equal(cli_run(f, (const char *const[]){"debug", "bundle", "--out", f->path, "--timeout", "2s",
                                                      "-o", "json", NULL}),
                     CLI_DONE);
    json_t *said = json_loads(f->output, 0, NULL);
    assert_int_equal(json_array_size(json_object_get(said, "missing")), 5); /* All that is asked of a node. */
    json_decref(said);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(has_what_came_and_no_account, cli_run_make, cli_run_drop),
        cmocka_unit_test_setup_teardown(gives_a_silent_node_up, cli_run_make, cli_run_drop),
    };
    return cmocka_run_group_tests(tests, cli_run_open, cli_run_close);
}
