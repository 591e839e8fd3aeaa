/* transfers submit of NACHA files: whole or not at all, and what is said when only a part went through. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <jansson.h>
#include <stdio.h>
#include <string.h>

#include "tests/support/ach_sample.h"
#include "tests/support/cli_run.h"

#define GOLDEN_SIZE 1900
#define LINE_SIZE 95

static const char golden[] = SHARDGATE_TEST_DIR "/golden/nacha_example.ach";

struct edit {
    size_t line, position;
    const char *text;
};

static void input_of(const struct cli_run *f, const struct edit *edits, size_t count)
{
    char file[GOLDEN_SIZE + 1] = {0};
    FILE *in = fopen(golden, "rb");
    assert_non_null(in);
    assert_int_equal(fread(file, 1, GOLDEN_SIZE, in), GOLDEN_SIZE);
    (void)fclose(in);
    for (size_t i = 0; i < count; i++) {
        memcpy(file + (edits[i].line - 1) * LINE_SIZE + edits[i].position - 1, edits[i].text,
               strlen(edits[i].text));
    }
    cli_run_input(f, file);
}

/* The document of a run that must end so, and leave so many payments accepted. */
static json_t *submitted(struct cli_run *f, const char *const *line, enum cli_exit status, int accepted)
{
    assert_int_equal(cli_run(f, line), status);
    json_t *o = json_loads(f->output, 0, NULL);
    assert_non_null(o);
    assert_int_equal(json_integer_value(json_object_get(o, "accepted")), accepted);
    return o;
}

static void assert_outcome(const json_t *o, size_t file, const char *wanted)
{
    const json_t *row = json_array_get(json_object_get(o, "files"), file);
    assert_string_equal(json_string_value(json_object_get(row, "outcome")), wanted);
}

static void assert_says(const char *text, const char *wanted)
{
    if (strstr(text, wanted) == NULL) {
        fail_msg("\"%s\" is not in \"%s\"", wanted, text);
    }
}

static void the_first_goes_alone(void **state)
{
    struct cli_run *f = *state;
    const char *const line[] = {"transfers", "submit", golden, "-o", "json", NULL};
    f->settings = ach_sample_settings();
    f->takes_odd = true;
    json_t *o = submitted(f, line, CLI_DONE, 4);
    assert_outcome(o, 0, "accepted");
    assert_int_equal(f->node.requests, 3); /* Settings, the first, the rest. */
    const json_t *last = json_array_get(json_object_get(o, "results"), 3);
    assert_string_equal(json_string_value(json_object_get(last, "id")), "ach-122105278-2611231305A-4");
    assert_int_equal(json_integer_value(json_object_get(last, "line")), 11);
    json_decref(o);

    f->node.requests = 0;
    f->takes_odd = false; /* The first is. */
    o = submitted(f, line, CLI_FAILED, 0);
    assert_outcome(o, 0, "refused");
    assert_int_equal(f->node.requests, 2);
    assert_int_equal(json_integer_value(json_object_get(o, "rejected")), 4);
    json_decref(o);

    f->err[REQUEST_SUBMIT] = SG_UNKNOWN;
    o = submitted(f, line, CLI_UNKNOWN, 0);
    assert_outcome(o, 0, "unknown");
    json_decref(o);
}

/* Only a cluster whose settings changed meanwhile refuses what was judged before: it is told, not hidden. */
static void what_is_incomplete_is_called_so(void **state)
{
    static const struct edit even[] = {{3, 39, "6"}, {5, 44, "6"}, {13, 55, "6"}};
    struct cli_run *f = *state;
    f->settings = ach_sample_settings();
    input_of(f, even, 3);
    json_t *o = submitted(f, (const char *const[]){"transfers", "submit", f->path, "-o", "json", NULL},
                          CLI_FAILED, 3);
    assert_outcome(o, 0, "incomplete");
    json_decref(o);
    assert_int_equal(cli_run(f, (const char *const[]){"transfers", "submit", f->path, NULL}), CLI_FAILED);
    assert_says(f->output, ":11: rejected: odd\n");
    assert_says(f->output, "3 accepted, 0 already submitted, 1 rejected\n");
}

static void a_wrong_file_is_refused_before_anything_is_sent(void **state)
{
    struct cli_run *f = *state;
    f->settings = ach_sample_settings();
    f->takes_odd = true;
    input_of(f, (const struct edit[]){{3, 39, "6"}}, 1);
    assert_int_equal(cli_run(f, (const char *const[]){"transfers", "submit", f->path, NULL}), CLI_FAILED);
    assert_int_equal(f->node.requests, 0);
    assert_says(f->output, ": the whole file was rejected, and this attempt submitted nothing:\n");
    assert_says(f->output, "'shardgate transfers cancel ach-122105278-2611231305A' before");
    assert_says(
        f->output,
        "   5      33  totals  the credit total in cents is 251975, but the entries add up to 251976\n");

    input_of(f, (const struct edit[]){{2, 5, "S"}}, 1); /* Another company's name. */
    json_t *o = submitted(
        f, (const char *const[]){"transfers", "submit", golden, f->path, "-o", "json", NULL}, CLI_FAILED, 4);
    assert_outcome(o, 0, "accepted");
    assert_outcome(o, 1, "refused");
    json_decref(o);
    json_decref(submitted(
        f, (const char *const[]){"transfers", "submit", f->path, "--lenient", "company", "-o", "json", NULL},
        CLI_DONE, 4));
}

static void no_settings_no_payments(void **state)
{
    static const struct {
        enum sg_err err;
        enum cli_exit status;
        const char *outcome;
    } rows[] = {
        {SG_NOTFOUND, CLI_FAILED, "refused"}, /* No such routing number. */
        {SG_REFUSED, CLI_REFUSED, "refused"},
        {SG_UNAVAILABLE, CLI_UNREACHED, "unavailable"},
        {SG_OK, CLI_FAILED, "unavailable"}, /* Such as this tool can't read. */
    };
    struct cli_run *f = *state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        f->err[REQUEST_SHARDS_SETTINGS] = rows[i].err;
        json_t *o = submitted(
            f, (const char *const[]){"transfers", "submit", golden, "-o", "json", "--timeout", "300ms", NULL},
            rows[i].status, 0);
        assert_outcome(o, 0, rows[i].outcome);
        json_decref(o);
    }
}

static void a_trial_sends_nothing(void **state)
{
    struct cli_run *f = *state;
    f->settings = ach_sample_settings();
    json_t *o =
        submitted(f, (const char *const[]){"transfers", "submit", golden, "--dry-run", "-o", "json", NULL},
                  CLI_DONE, 0);
    assert_outcome(o, 0, "right");
    assert_int_equal(f->node.requests, 2); /* The settings, and a dry run that looks for duplicates. */
    json_decref(o);
}

/* Else what had not come yet would be paid behind the back of who cancelled the file. */
static void of_a_cancelled_file_nothing_is_taken(void **state)
{
    static const struct edit cancelled[] = {
        {3, 30, "0000002000"}, {5, 33, "000000101900"}, {13, 44, "000001351900"}};
    struct cli_run *f = *state;
    f->settings = ach_sample_settings();
    f->takes_odd = true;
    input_of(f, cancelled, 3);
    json_t *o = submitted(f, (const char *const[]){"transfers", "submit", f->path, "-o", "json", NULL},
                          CLI_FAILED, 0);
    assert_outcome(o, 0, "cancelled");
    assert_int_equal(f->node.requests, 2);
    const json_t *second = json_array_get(json_object_get(o, "results"), 1);
    assert_says(json_string_value(json_object_get(second, "reason")),
                "accepted from this file earlier will still be sent");
    json_decref(o);
    f->node.requests = 0;
    f->unpaid = SUBMIT_STATE_ABANDONED; /* With the file that it went into. */
    o = submitted(f, (const char *const[]){"transfers", "submit", f->path, "-o", "json", NULL}, CLI_FAILED,
                  0);
    assert_outcome(o, 0, "abandoned");
    assert_int_equal(f->node.requests, 2);
    json_decref(o);
    f->unpaid = SUBMIT_STATE_CANCELLED;
    f->refused = true; /* By who screens payments: the others are as good as before. */
    o = submitted(f, (const char *const[]){"transfers", "submit", f->path, "-o", "json", NULL}, CLI_FAILED,
                  3);
    assert_outcome(o, 0, "accepted");
    json_decref(o);
}

static void a_whole_file_is_cancelled(void **state)
{
    const char *const line[] = {"transfers", "cancel", "ach-122105278-2611231305A",
                                "--reason",  "twice",  NULL};
    struct cli_run *f = *state;
    f->only_shard = 231380104;
    f->json[REQUEST_TRANSFERS_SHOW] = "{\"v\":1,\"metadata\":{\"entries\":1}}";
    assert_int_equal(cli_run(f, line), CLI_DONE);
    assert_says(f->asked, "transfers cancel 231380104 id=ach-122105278-2611231305A-1 reason=twice");
    assert_string_equal(f->output,
                        "1 of 1 payments in ach-122105278-2611231305A are canceled and will not be sent\n");

    f->json[REQUEST_TRANSFERS_SHOW] = "{\"v\":1,\"metadata\":{\"entries\":100}}";
    f->node.requests = 0;
    assert_int_equal(cli_run(f, line), CLI_DONE);
    assert_int_equal(f->node.requests, 104); /* All shards, each of two for the first one, and the file's. */
    f->err[REQUEST_CANCEL] = SG_CONFLICT;
    assert_int_equal(cli_run(f, line), CLI_REFUSED);
    assert_says(f->errors, "100 payments are past the cutoff");
    f->err[REQUEST_CANCEL] = SG_UNKNOWN;
    assert_int_equal(cli_run(f, line), CLI_UNKNOWN);
    assert_says(f->errors, "Cancel ach-122105278-2611231305A again");
    f->err[REQUEST_CANCEL] = SG_NOTFOUND; /* Some sender may be past the first one. */
    assert_int_equal(cli_run(f, line), CLI_UNKNOWN);
    assert_says(f->errors,
                "100 payments have not arrived and may still be accepted. Remove the file from all intake");
    f->json[REQUEST_TRANSFERS_SHOW] = "{\"v\":1}";
    assert_int_equal(cli_run(f, line), CLI_FAILED);
    assert_says(f->errors, "Cancel them one by one");
}

static void a_payment_may_be_called_as_a_file(void **state)
{
    const char *const line[] = {"transfers", "cancel", "ach-acme-26113009301", NULL};
    const char *const in_shard[] = {"transfers", "cancel",    "ach-acme-26113009301",
                                    "--shard",   "231380104", NULL};
    struct cli_run *f = *state;
    f->only_shard = 231380104;
    f->absent = "ach-acme-26113009301-1";
    assert_int_equal(cli_run(f, line), CLI_DONE);
    assert_string_equal(f->asked, "transfers cancel 231380104 id=ach-acme-26113009301");
    assert_string_equal(f->errors, "");
    assert_int_equal(cli_run(f, in_shard), CLI_DONE);
    assert_string_equal(f->asked, "transfers cancel 231380104 id=ach-acme-26113009301");
    f->err[REQUEST_TRANSFERS_SHOW] = SG_NOTFOUND;
    assert_int_equal(cli_run(f, line), CLI_FAILED);
    assert_says(
        f->errors,
        "no shard has a payment with the ID ach-acme-26113009301 (searched 2 shards). Check the spelling\n");
}

static void what_makes_no_sense_is_usage(void **state)
{
    struct cli_run *f = *state;
    cli_run_input(f, "{}\n");
    assert_int_equal(
        cli_run(f, (const char *const[]){"transfers", "submit", f->path, "--lenient", "blocking", NULL}),
        CLI_USAGE);
    assert_int_equal(cli_run(f, (const char *const[]){"transfers", "submit", f->path, golden, NULL}),
                     CLI_USAGE);
    assert_says(f->errors, "is not a NACHA file");
    assert_int_equal(
        cli_run(f, (const char *const[]){"transfers", "submit", golden, "--lenient", "totals", NULL}),
        CLI_USAGE);
    assert_says(f->errors, "totals is not a rule that can be relaxed. These are: record-length,");
    assert_int_equal(cli_run(f, (const char *const[]){"transfers", "submit", golden, f->path, NULL}),
                     CLI_FAILED);
    assert_says(f->output, "this is not a NACHA file. Submit a JSON or CSV file separately");
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, cli_run_make, cli_run_drop)
    const struct CMUnitTest tests[] = {
        TEST(the_first_goes_alone),
        TEST(what_is_incomplete_is_called_so),
        TEST(a_wrong_file_is_refused_before_anything_is_sent),
        TEST(no_settings_no_payments),
        TEST(a_trial_sends_nothing),
        TEST(of_a_cancelled_file_nothing_is_taken),
        TEST(a_whole_file_is_cancelled),
        TEST(a_payment_may_be_called_as_a_file),
        TEST(what_makes_no_sense_is_usage),
    };
    return cmocka_run_group_tests(tests, cli_run_open, cli_run_close);
}
