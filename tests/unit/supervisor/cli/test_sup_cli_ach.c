/* ach check, show and diff, as people and scripts see them; no node is asked. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "tests/support/cli_run.h"

static const char golden[] = SHARDGATE_TEST_DIR "/golden/nacha_example.ach";
#define GOLDEN_SIZE 1900

/* The golden file with other text at a place; without line ends if flat. */
static void input_of(const struct cli_run *f, size_t at, const char *text, bool flat)
{
    char file[GOLDEN_SIZE + 1] = {0};
    FILE *in = fopen(golden, "rb");
    assert_non_null(in);
    assert_int_equal(fread(file, 1, GOLDEN_SIZE, in), GOLDEN_SIZE);
    (void)fclose(in);
    memcpy(file + at, text, strlen(text));
    if (flat) {
        size_t n = 0;
        for (size_t i = 0; i < GOLDEN_SIZE; i++) {
            file[n] = file[i];
            n += file[i] != '\n';
        }
        file[n] = '\0';
    }
    cli_run_input(f, file);
}

static void assert_prints(const struct cli_run *f, const char *wanted)
{
    if (strstr(f->output, wanted) == NULL) {
        fail_msg("\"%s\" is not in \"%s\"", wanted, f->output);
    }
}

static void check_tells_all(void **state)
{
    struct cli_run *f = *state;
    assert_int_equal(cli_run(f, (const char *const[]){"ach", "check", golden, NULL}), CLI_DONE);
    assert_prints(f, "4 entries in 3 batches, debits $25.99, credits $15,019.75: no problems found\n");
    input_of(f, 2 * 95 + 38, "6", false);
    assert_int_equal(cli_run(f, (const char *const[]){"ach", "check", golden, f->path, NULL}), CLI_FAILED);
    assert_prints(f, ": 2 findings\n");
    assert_prints(
        f, "   5      33  totals  the credit total in cents is 251975, but the entries add up to 251976\n");
    assert_int_equal(cli_run(f, (const char *const[]){"ach", "check", "/nowhere", NULL}), CLI_FAILED);
    assert_non_null(strstr(f->errors, "/nowhere: No such file or directory"));
    assert_int_equal(cli_run(f, (const char *const[]){"ach", "check", "--as-of", "tomorrow", golden, NULL}),
                     CLI_USAGE);
}

static void check_as_json(void **state)
{
    struct cli_run *f = *state;
    input_of(f, 0, "2", false);
    assert_int_equal(cli_run(f, (const char *const[]){"ach", "check", f->path, "-o", "json", NULL}),
                     CLI_FAILED);
    json_t *document = json_loads(f->output, 0, NULL);
    const json_t *file = json_array_get(json_object_get(document, "files"), 0);
    const json_t *first = json_array_get(json_object_get(file, "findings"), 0);
    assert_int_equal(json_integer_value(json_object_get(first, "line")), 1);
    assert_string_equal(json_string_value(json_object_get(first, "rule")), "record-order");
    assert_int_equal(json_integer_value(json_object_get(file, "lines")), 20);
    json_decref(document);
}

static void check_of_something_else(void **state)
{
    static const struct {
        const char *text, *said;
    } rows[] = {
        {"id,amount\n1,2500\n2,100\n", "this is not a NACHA file"},
        {"{\"id\": 1}\n", "this is not a NACHA file"},
        {"\x1f\x8b\x08", "encrypted, compressed"},
    };
    struct cli_run *f = *state;
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        cli_run_input(f, rows[i].text);
        assert_int_equal(cli_run(f, (const char *const[]){"ach", "check", f->path, NULL}), CLI_FAILED);
        assert_prints(f, ": 1 finding\n");
        assert_prints(f, rows[i].said);
    }
    /* What an editor puts before a good file is all that is wrong with it, and hides nothing. */
    for (int flat = 0; flat < 2; flat++) {
        static char file[GOLDEN_SIZE + 4];
        (void)snprintf(file, sizeof file, "\xef\xbb\xbf");
        FILE *in = fopen(golden, "rb");
        assert_non_null(in);
        assert_int_equal(fread(file + 3, 1, GOLDEN_SIZE, in), GOLDEN_SIZE);
        (void)fclose(in);
        size_t n = 0;
        for (size_t i = 0; i < sizeof file - 1; i++) {
            file[n] = file[i];
            n += flat == 0 || file[i] != '\n';
        }
        file[n] = '\0';
        cli_run_input(f, file);
        assert_int_equal(cli_run(f, (const char *const[]){"ach", "check", f->path, NULL}), CLI_FAILED);
        assert_prints(f, ": 1 finding\n");
        assert_prints(f, "byte order mark");
        assert_int_equal(cli_run(f, (const char *const[]){"ach", "diff", f->path, golden, NULL}), CLI_DONE);
    }
}

/* Some banks want records one after the other. */
static void files_without_line_ends(void **state)
{
    struct cli_run *f = *state;
    input_of(f, 0, "1", true);
    assert_int_equal(cli_run(f, (const char *const[]){"ach", "check", f->path, NULL}), CLI_DONE);
    assert_int_equal(cli_run(f, (const char *const[]){"ach", "diff", f->path, golden, NULL}), CLI_DONE);
    assert_prints(f, "both files have the same entries\n");
}

static void show_masks(void **state)
{
    struct cli_run *f = *state;
    assert_int_equal(cli_run(f, (const char *const[]){"ach", "show", golden, "--limit", "3", NULL}),
                     CLI_DONE);
    assert_prints(f, "******2345");
    assert_null(strstr(f->output, "PAT DOE")); /* The fourth. */
    assert_null(strstr(f->output, "140153377"));
    assert_int_equal(cli_run(f, (const char *const[]){"ach", "show", golden, "--reveal", NULL}), CLI_DONE);
    assert_prints(f, "PAT DOE");
    assert_null(strstr(f->output, "******"));
    input_of(f, 0, "2", false);
    assert_int_equal(cli_run(f, (const char *const[]){"ach", "show", f->path, NULL}), CLI_FAILED);
    assert_non_null(strstr(f->errors, "Run 'shardgate ach check FILE' to list all errors"));
}

/* The order of entries and their trace numbers are no difference. */
static void diff_is_by_payment(void **state)
{
    struct cli_run *f = *state;
    input_of(f, 3 * 95 + 92, "9", false);
    assert_int_equal(cli_run(f, (const char *const[]){"ach", "diff", golden, f->path, NULL}), CLI_DONE);
    input_of(f, 2 * 95 + 38, "6", false);
    assert_int_equal(cli_run(f, (const char *const[]){"ach", "diff", golden, f->path, NULL}), CLI_FAILED);
    assert_prints(f, "$1,520.75");
    assert_prints(f, "$1,520.76");
    assert_null(strstr(f->output, "KEN ITO"));
}

static const char cluster_yaml[] = SHARDGATE_TEST_DIR "/../docs/examples/cluster.yaml";
static const char payments[] = SHARDGATE_TEST_DIR "/../docs/examples/payments.jsonl";
#define BUILD "ach", "build", "--config", cluster_yaml, "--shard", "231380104"

/* Without --out the bytes are the output: what is built is right by the strict rules of others. */
static void build_needs_no_cluster(void **state)
{
    struct cli_run *f = *state;
    const char *const line[] = {BUILD, "--at", "2026-11-30T14:00", payments, NULL};
    assert_int_equal(cli_run(f, line), CLI_DONE);
    assert_int_equal(strncmp(f->output, "101 231380104 2313801042611301400A094101", 40), 0);
    cli_run_input(f, f->output);
    assert_int_equal(cli_run(f, (const char *const[]){"ach", "check", f->path, NULL}), CLI_DONE);
    assert_prints(f, "420 entries in 4 batches");
}

/* A second run takes nothing away, and says nothing of files that it did not write. */
static void build_twice(void **state)
{
    struct cli_run *f = *state;
    char out[TEST_DIR_SIZE + 16];
    (void)snprintf(out, sizeof out, "%s/out", f->dir.path);
    const char *const line[] = {BUILD, "--at", "2026-11-30T14:00", "--out", out, payments, NULL};
    assert_int_equal(cli_run(f, line), CLI_DONE);
    assert_prints(f, "420");
    assert_int_equal(cli_run(f, line), CLI_FAILED);
    assert_string_equal(f->output, "");
    assert_non_null(strstr(f->errors, "already exists, so nothing was written. Move it"));
}

static enum cli_exit build_by(struct cli_run *f, const char *more)
{
    char yaml[2048];
    (void)snprintf(yaml, sizeof yaml,
                   "endpoints: {a: {kind: directory, drop_dir: in, staging_dir: st}}\n"
                   "originators: {acme: {company_name: ACME ANVILS, company_id: \"1234567890\"}}\n"
                   "calendars: {fed: {holidays: federal-reserve}}\n"
                   "shards:\n"
                   "  \"231380104\":\n"
                   "    endpoint: a\n"
                   "    destination_name: FIRST FABLE BANK\n"
                   "    origin: \"231380104\"\n"
                   "    origin_name: ACME ANVILS\n"
                   "    originators: [acme]\n"
                   "    %s\n"
                   "    windows:\n"
                   "      zone: America/New_York\n"
                   "      on: banking-days\n"
                   "      calendar: fed\n"
                   "      at: [{name: ND, close_at: \"16:15\", upload_by: \"16:45\"}]\n"
                   "    missed_window: next_window\n",
                   more);
    cli_run_input(f, yaml);
    return cli_run(f, (const char *const[]){"ach", "build", "--config", f->path, "--shard", "231380104",
                                            "--at", "2026-11-30T14:00", payments, NULL});
}

/* The nodes that it names, and the usual ones besides, are not the same ones twice. */
static void build_for_two_replicas(void **state)
{
    struct cli_run *f = *state;
    assert_int_equal(build_by(f, "replicas: [n1, n2]"), CLI_DONE);
    assert_int_equal(strncmp(f->output, "101 231380104", 13), 0);
}

/* Nobody could let a payment go there: it is in the file as it would be in the end. */
static void build_holds_nothing(void **state)
{
    static const char *const rows[] = {"replicas: [n1, n2, n3]", "hold: [acme]",
                                       "screening: {url: \"https://localhost/screen\", secret: s}",
                                       "hold_when: [{name: look, first_payment: yes}]",
                                       "exposure: [{name: enough, soft_cents: 1, hard_cents: 2}]"};
    struct cli_run *f = *state;
    char first[ACH_RECORD_SIZE + 1] = "";
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        print_message("%s\n", rows[i]);
        assert_int_equal(build_by(f, rows[i]), CLI_DONE);
        const char *totals = strstr(f->output, "\n9000"); /* The file's last record before it is filled up. */
        assert_non_null(totals);
        if (i == 0) {
            (void)snprintf(first, sizeof first, "%s", totals + 1);
        }
        assert_int_equal(strncmp(totals + 1, first, ACH_RECORD_SIZE), 0);
    }
}

static void build_says_why_not(void **state)
{
    static const struct {
        const char *line[14];
        enum cli_exit status;
        const char *why;
    } rows[] = {
        {{"ach", "build", "x"}, CLI_USAGE, "missing --shard"},
        {{"ach", "build", "x", "--shard", "231380104"}, CLI_USAGE, "missing --config"},
        {{BUILD, "--at", "noon", "x"}, CLI_USAGE, "invalid --at"},
        {{BUILD, "--files-today", "37", "x"}, CLI_USAGE, "invalid --files-today"},
        {{BUILD, "--files-today", "36", payments}, CLI_FAILED, "all 36 file ID modifiers"},
        {{BUILD, "/nowhere"}, CLI_FAILED, "/nowhere"},
        {{"ach", "build", "--config", payments, "--shard", "231380104", "x"}, CLI_FAILED, "payments.jsonl"},
        {{"ach", "build", "--config", cluster_yaml, "--shard", "091000019", "x"},
         CLI_FAILED,
         "does not define this shard"},
    };
    struct cli_run *f = *state;
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        assert_int_equal(cli_run(f, rows[i].line), rows[i].status);
        if (strstr(f->errors, rows[i].why) == NULL) {
            fail_msg("row %zu: \"%s\" is not in \"%s\"", i, rows[i].why, f->errors);
        }
    }
    cli_run_input(
        f, "{\"id\": \"x\", \"routing_number\": \"231380104\", \"originator\": \"nobody\", \"sec\": \"PPD\", "
           "\"entry_description\": \"SALARY\", \"side\": \"credit\", \"amount\": 1, \"account_type\": "
           "\"checking\", \"rdfi\": \"091000019\", \"account\": \"1\", \"name\": \"N\"}");
    assert_int_equal(cli_run(f, (const char *const[]){BUILD, f->path, "-o", "json", NULL}), CLI_FAILED);
    assert_prints(f, "nobody");
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, cli_run_make, cli_run_drop)
    const struct CMUnitTest tests[] = {
        TEST(check_tells_all),         TEST(check_as_json),
        TEST(files_without_line_ends), TEST(show_masks),
        TEST(diff_is_by_payment),      TEST(build_needs_no_cluster),
        TEST(build_for_two_replicas),  TEST(build_holds_nothing),
        TEST(build_says_why_not),      TEST(build_twice),
        TEST(check_of_something_else),
    };
    return cmocka_run_group_tests(tests, cli_run_open, cli_run_close);
}
