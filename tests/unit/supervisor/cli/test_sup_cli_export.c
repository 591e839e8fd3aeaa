/* 'export --out': what of a routing number's past is there, and what is not any more. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <stdio.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <unistd.h>

#include "proto/base/hash.h"
#include "tests/support/cli_run.h"

static enum cli_exit export(struct cli_run *f) {
    char out[TEST_DIR_SIZE + 16]; char sums[sizeof out + 16];
    (void)snprintf(out, sizeof out, "%.*s/archive", TEST_DIR_SIZE, f->dir.path);
    enum cli_exit status = cli_run(f, (const char *const[]){"export", "--out", out, "-o", "json", NULL});
    (void)snprintf(sums, sizeof sums, "%s/SHA256SUMS", out);
    assert_int_equal(access(sums, F_OK), status == CLI_DONE ? 0 : -1);
    return status;
}

/* The payment of an event never came, as its file was cancelled before; rows of the bank's went when nobody asked for archives. */
static void what_is_not_there_keeps_nothing_back(void **state)
{
    struct cli_run *f = *state;
    f->json[REQUEST_RETENTION_SHOW] = "{\"v\":1,\"from\":{\"file\":0,\"event\":4,\"inbound\":0,\"item\":0},"
                                      "\"to\":{\"file\":0,\"event\":5,\"inbound\":2,\"item\":2}}";
    f->json[REQUEST_EVENTS] = "{\"v\":1,\"events\":[{\"cursor\":5,\"kind\":\"transfer.cancelled\","
                              "\"subject\":\"ach-1-1\"}],\"next\":5,\"more\":false,\"last\":5}";
    f->err[REQUEST_TRANSFERS_SHOW] = SG_CONFLICT;
    f->err[REQUEST_INBOUND_SHOW] = SG_NOTFOUND;
    f->err[REQUEST_RETURNS_SHOW] = SG_NOTFOUND;
    assert_int_equal(export(f), CLI_DONE);
    assert_non_null(strstr(f->output, "\"events\": 2")); /* One of each routing number. */
    assert_non_null(strstr(f->output, "\"payments\": 0"));
}

/* As a node takes it: "12.5" is neither 12.05 nor 12.50. */
static void an_amount_is_dollars_and_cents(void **state)
{
    static const char *const wrong[] = {"12.5", "12.505", "x", "0"};
    struct cli_run *f = *state;
    char archive[TEST_DIR_SIZE + 16];
    (void)snprintf(archive, sizeof archive, "%.*s/archive", TEST_DIR_SIZE, f->dir.path);
    what_is_not_there_keeps_nothing_back(state);
    for (size_t i = 0; i < sizeof wrong / sizeof wrong[0]; i++) {
        const char *const line[] = {"transfers", "find", "--archive", archive, "--amount", wrong[i], NULL};
        assert_int_not_equal(cli_run(f, line), CLI_DONE);
        assert_non_null(strstr(f->errors, "expected dollars, such as 1250"));
    }
    assert_int_equal(cli_run(f, (const char *const[]){"transfers", "find", "--archive", archive, "--amount",
                                                      "12.50", NULL}),
                     CLI_DONE);
}

/* An archive has accounts in full; a screen has them when somebody says --reveal. */
static void accounts_are_masked(void **state)
{
    struct cli_run *f = *state;
    char archive[TEST_DIR_SIZE + 16];
    (void)snprintf(archive, sizeof archive, "%.*s/archive", TEST_DIR_SIZE, f->dir.path);
    f->json[REQUEST_RETENTION_SHOW] = "{\"v\":1,\"from\":{\"file\":0,\"event\":0,\"inbound\":0,\"item\":0},"
                                      "\"to\":{\"file\":0,\"event\":0,\"inbound\":0,\"item\":1}}";
    f->json[REQUEST_RETURNS_SHOW] = "{\"v\":1,\"item\":1,\"code\":\"C01\",\"account\":\"123456789\","
                                    "\"corrected\":{\"account\":\"987654321\"}}";
    assert_int_equal(export(f), CLI_DONE);
    const char *const line[] = {"returns", "list", "231380104", "--archive", archive, "-o", "json", NULL};
    assert_int_equal(cli_run(f, line), CLI_DONE);
    assert_non_null(strstr(f->output, "C01"));
    assert_null(strstr(f->output, "123456789"));
    assert_null(strstr(f->output, "987654321"));
}

static void write_about(const struct cli_run *f, const char *archive, const char *text)
{
    char path[TEST_DIR_SIZE + 32];
    (void)snprintf(path, sizeof path, "%.*s/%s", TEST_DIR_SIZE, f->dir.path, archive);
    assert_int_equal(mkdir(path, 0700), 0);
    (void)snprintf(path, sizeof path, "%.*s/%s/about.json", TEST_DIR_SIZE, f->dir.path, archive);
    FILE *file = fopen(path, "we");
    assert_non_null(file);
    assert_true(fputs(text, file) >= 0);
    assert_int_equal(fclose(file), 0);
    char hex[2 * SHA256_SIZE + 1];
    struct sha256 sum = sha256_of(span_str(text));
    (void)snprintf(path, sizeof path, "%.*s/%s/SHA256SUMS", TEST_DIR_SIZE, f->dir.path, archive);
    file = fopen(path, "we");
    assert_non_null(file);
    assert_true(fprintf(file, "%s  about.json\n", hex_text(span_of(sum.b, SHA256_SIZE), hex)) > 0);
    assert_int_equal(fclose(file), 0);
}

/* A later archive may have a lower routing number. */
static void shards_of_several_archives_are_paged_in_order(void **state)
{
    struct cli_run *f = *state;
    const char *line[] = {"shards", "list", "--archive", f->dir.path, "--limit", "1", "--from", "0", NULL};
    write_about(f, "2026", "{\"shards\":[{\"routing_number\":\"231380104\"}]}");
    write_about(f, "2027",
                "{\"shards\":[{\"routing_number\":\"121042882\"},{\"routing_number\":\"231380104\"}]}");
    assert_int_equal(cli_run(f, line), CLI_DONE);
    assert_non_null(strstr(f->output, "121042882"));
    assert_string_equal(f->errors, "there are more shards. Continue with --from 121042882\n");
    line[7] = "121042882";
    assert_int_equal(cli_run(f, line), CLI_DONE);
    assert_non_null(strstr(f->output, "231380104"));
    assert_string_equal(f->errors, "");
}

/* Anything else does. */
static void what_cannot_be_read_does(void **state)
{
    struct cli_run *f = *state;
    f->json[REQUEST_RETENTION_SHOW] = "{\"v\":1,\"from\":{\"file\":0,\"event\":0,\"inbound\":0,\"item\":0},"
                                      "\"to\":{\"file\":0,\"event\":0,\"inbound\":0,\"item\":1}}";
    f->err[REQUEST_RETURNS_SHOW] = SG_CORRUPT;
    assert_int_equal(export(f), CLI_CORRUPT);
}

/* A quote in an id is escaped in the archive. */
static void a_payment_is_found_by_any_id(void **state)
{
    struct cli_run *f = *state;
    char archive[TEST_DIR_SIZE + 16];
    (void)snprintf(archive, sizeof archive, "%.*s/archive", TEST_DIR_SIZE, f->dir.path);
    f->json[REQUEST_RETENTION_SHOW] = "{\"v\":1,\"from\":{\"file\":0,\"event\":0,\"inbound\":0,\"item\":0},"
                                      "\"to\":{\"file\":0,\"event\":1,\"inbound\":0,\"item\":0}}";
    f->json[REQUEST_EVENTS] = "{\"v\":1,\"events\":[{\"cursor\":1,\"kind\":\"transfer.cancelled\","
                              "\"subject\":\"a\\\"b\"}],\"next\":1,\"more\":false,\"last\":1}";
    f->json[REQUEST_TRANSFERS_SHOW] = "{\"v\":1,\"id\":\"a\\\"b\",\"state\":\"cancelled\"}";
    assert_int_equal(export(f), CLI_DONE);
    const char *const line[] = {"transfers", "show",      "a\"b",  "--shard",
                                "231380104", "--archive", archive, NULL};
    assert_int_equal(cli_run(f, line), CLI_DONE);
    assert_non_null(strstr(f->output, "cancelled"));
}

/* As shells complete the name of a directory. */
static void a_name_may_end_in_a_slash(void **state)
{
    struct cli_run *f = *state;
    char out[TEST_DIR_SIZE + 32];
    what_is_not_there_keeps_nothing_back(state);
    (void)snprintf(out, sizeof out, "%.*s/another/", TEST_DIR_SIZE, f->dir.path);
    assert_int_equal(cli_run(f, (const char *const[]){"export", "--out", out, NULL}), CLI_DONE);
    (void)snprintf(out, sizeof out, "%.*s/nowhere/one", TEST_DIR_SIZE, f->dir.path);
    assert_int_equal(cli_run(f, (const char *const[]){"export", "--out", out, NULL}), CLI_REFUSED);
    assert_non_null(strstr(f->errors, "No such file or directory"));
}

#define MANY 300u

/* However many there are: a process may have few files open at a time. */
static void many_routing_numbers_are_one_archive(void **state)
{
    struct cli_run *f = *state;
    struct bytes shards = BYTES_NONE;
    struct rlimit before;
    char aba[ABA_TEXT_SIZE];
    for (uint32_t i = 0; i < MANY; i++) {
        const struct aba shard = {(23138010 + i) * 10 + aba_check_digit(23138010 + i)};
        bytes_printf(&shards, "%s{\"routing_number\":\"%s\"}", i == 0 ? "{\"v\":1,\"shards\":[" : ",",
                     aba_text(shard, aba));
    }
    bytes_printf(&shards, "]}");
    *bytes_extend(&shards, 1) = '\0';
    f->json[REQUEST_SHARDS_LIST] = (const char *)shards.p;
    f->json[REQUEST_RETENTION_SHOW] = "{\"v\":1,\"from\":{\"file\":0,\"event\":0,\"inbound\":0,\"item\":0},"
                                      "\"to\":{\"file\":0,\"event\":1,\"inbound\":0,\"item\":0}}";
    f->json[REQUEST_EVENTS] = "{\"v\":1,\"events\":[{\"cursor\":1,\"kind\":\"settings.changed\"}],"
                              "\"next\":1,\"more\":false,\"last\":1}";
    assert_int_equal(getrlimit(RLIMIT_NOFILE, &before), 0);
    const struct rlimit few = {.rlim_cur = MANY / 2, .rlim_max = before.rlim_max};
    assert_int_equal(setrlimit(RLIMIT_NOFILE, &few), 0);
    enum cli_exit status = export(f);
    assert_int_equal(setrlimit(RLIMIT_NOFILE, &before), 0);
    bytes_release(&shards);
    assert_int_equal(status, CLI_DONE);
    assert_non_null(strstr(f->output, "\"events\": 300"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(what_is_not_there_keeps_nothing_back, cli_run_make, cli_run_drop),
        cmocka_unit_test_setup_teardown(an_amount_is_dollars_and_cents, cli_run_make, cli_run_drop),
        cmocka_unit_test_setup_teardown(accounts_are_masked, cli_run_make, cli_run_drop),
        cmocka_unit_test_setup_teardown(shards_of_several_archives_are_paged_in_order, cli_run_make,
                                        cli_run_drop),
        cmocka_unit_test_setup_teardown(what_cannot_be_read_does, cli_run_make, cli_run_drop),
        cmocka_unit_test_setup_teardown(a_payment_is_found_by_any_id, cli_run_make, cli_run_drop),
        cmocka_unit_test_setup_teardown(a_name_may_end_in_a_slash, cli_run_make, cli_run_drop),
        cmocka_unit_test_setup_teardown(many_routing_numbers_are_one_archive, cli_run_make, cli_run_drop),
    };
    return cmocka_run_group_tests(tests, cli_run_open, cli_run_close);
}
