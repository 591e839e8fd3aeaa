/* What the tool tells of itself: to programs, from which manual pages are made, and to shells. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <jansson.h>
#include <stdio.h>
#include <string.h>

#include "supervisor/cli/verbs.h"
#include "tests/support/cli_run.h"

static void programs_are_told_every_verb(void **state)
{
    struct cli_run *f = *state;
    assert_int_equal(cli_run(f, (const char *const[]){"help", "-o", "json", NULL}), CLI_DONE);
    json_t *o = json_loads(f->output, 0, NULL);
    const json_t *list = json_object_get(o, "verbs");
    assert_int_equal(json_array_size(list), verbs_count);
    for (size_t i = 0; i < verbs_count; i++) {
        const json_t *row = json_array_get(list, i);
        assert_string_equal(json_string_value(json_object_get(row, "name")), verbs[i].name);
        assert_int_equal(json_array_size(json_object_get(row, "options")),
                         __builtin_popcountll(verbs[i].options));
    }
    assert_int_equal(json_array_size(json_object_get(o, "options")), OPTIONS);
    json_decref(o);
}

static void one_verb_is_told_alone(void **state)
{
    struct cli_run *f = *state;
    assert_int_equal(cli_run(f, (const char *const[]){"help", "files", "get", "-o", "json", NULL}), CLI_DONE);
    json_t *o = json_loads(f->output, 0, NULL);
    const json_t *list = json_object_get(o, "verbs");
    assert_int_equal(json_array_size(list), 1);
    assert_string_equal(json_string_value(json_object_get(json_array_get(list, 0), "name")), "files get");
    json_decref(o);
}

/* Texts have quotes and colons in them. tests/package/install asks bash itself. */
static void shells_get_whole_words(void **state)
{
    struct cli_run *f = *state;
    assert_int_equal(cli_run(f, (const char *const[]){"completion", "zsh", NULL}), CLI_DONE);
    assert_non_null(strstr(f->output, " 'list:the routing numbers, with leader and what is pending'"));
    assert_non_null(strstr(f->output, " 'help:the verbs, or how to use one'"));
    assert_non_null(strstr(f->output, "like '\\''files resolve'\\'''"));
    assert_int_equal(cli_run(f, (const char *const[]){"completion", "bash", NULL}), CLI_DONE);
    assert_non_null(strstr(f->output, "        shards) words='list show "));
    /* In the table "nodes log" stands apart from the others. */
    assert_non_null(strstr(
        f->output, "        nodes) words='list show add remove set-address replace safe-to-stop log' ;;"));
    assert_non_null(strstr(f->output, "        replica) words='list add remove move distrust rebuild' ;;"));
}

/* "a 'b c'" as a shell cuts it, with the tool's name in front. Returns how many words there are; text is written to. */
static int words_of(char *text, char **out)
{
    int count = 0;
    out[count++] = "shardgate";
    for (char *p = text; *p != '\0';) {
        char end = *p == '"' ? '"' : ' ';
        p += end == '"';
        assert_true(count < CLI_RUN_WORDS);
        out[count++] = p;
        p = strchr(p, end) != NULL ? strchr(p, end) : p + strlen(p);
        if (*p != '\0') {
            *p++ = '\0';
            p += *p == ' ';
        }
    }
    out[count] = NULL;
    return count;
}

/* Of each verb there is one, and the tool would take it. */
static void examples_are_commands(void **state)
{
    uint64_t common = OPTION_BIT(OPTION_OUTPUT) | OPTION_BIT(OPTION_TIMEOUT);
    (void)state;
    for (size_t i = 0; i < verbs_count; i++) {
        const struct cli_verb *v = &verbs[i];
        char text[256];
        char why[256];
        char *words[CLI_RUN_WORDS + 1];
        struct args args;
        size_t used = 0;
        if (verbs_example(v) == NULL) {
            fail_msg("%s has no example: add one to supervisor/cli/examples.c", v->name);
        }
        (void)snprintf(text, sizeof text, "%s", verbs_example(v));
        int count = words_of(text, words);
        if (args_parse(count, words, &args, why, sizeof why) != SG_OK) {
            fail_msg("%s: %s", verbs_example(v), why);
        }
        assert_ptr_equal(verbs_find(args.words, args.words_count, &used), v);
        size_t rest = args.words_count - used;
        if (rest < v->words_min || rest > v->words_max || (args_given(&args) & ~(v->options | common)) != 0) {
            fail_msg("%s: its words or options are not those of the verb", verbs_example(v));
        }
    }
}

static void help_has_an_example(void **state)
{
    struct cli_run *f = *state;
    assert_int_equal(cli_run(f, (const char *const[]){"help", "drain", NULL}), CLI_DONE);
    assert_non_null(strstr(f->output, "example:\n  shardgate drain n2 --reason \"new kernel\" --ttl 1h\n"));
    assert_int_equal(cli_run(f, (const char *const[]){"help", "config", NULL}), CLI_DONE);
    assert_non_null(strstr(f->output, "  config rollback VERSION "));
    assert_null(strstr(f->output, "  drain "));
}

/* Behind what was typed: names that are there now, or the words that are allowed. */
static void names_are_completed(void **state)
{
    static const struct {
        const char *line[CLI_RUN_WORDS];
        const char *names;
    } rows[] = {
        {{"drain"}, "n1\nn2\n"},
        {{"shards", "show"}, "121042882\n231380104\n"},
        {{"shards", "prefer", "231380104"}, "n1\nn2\n"},
        {{"leader", "transfer", "231380104", "--to"}, "n1\nn2\n"},
        {{"files", "list", "--output"}, "text\nwide\njson\njsonl\n"},
        {{"completion"}, "bash\nzsh\n"},
        {{"users", "show"}, "alice\n"},
        {{"services", "show"}, "payroll\n"},
        {{"tokens", "create"}, "user/alice\nservice/payroll\n"},
        {{"ach", "check"}, ""},
        {{"status"}, ""},
    };
    struct cli_run *f = *state;
    f->json[REQUEST_NODES_LIST] = "{\"nodes\":[{\"name\":\"n1\"},{\"name\":\"n2\"}]}";
    f->json[REQUEST_USERS_LIST] = "{\"users\":[{\"name\":\"user/alice\"},{\"name\":\"service/payroll\"}]}";
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        const char *line[CLI_RUN_WORDS] = {"completion", "names", "--"};
        for (size_t k = 0; rows[i].line[k] != NULL; k++) {
            line[3 + k] = rows[i].line[k];
        }
        (void)cli_run(f, line);
        assert_string_equal(f->output, rows[i].names);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(programs_are_told_every_verb, cli_run_make, cli_run_drop),
        cmocka_unit_test_setup_teardown(one_verb_is_told_alone, cli_run_make, cli_run_drop),
        cmocka_unit_test_setup_teardown(shells_get_whole_words, cli_run_make, cli_run_drop),
        cmocka_unit_test(examples_are_commands),
        cmocka_unit_test_setup_teardown(help_has_an_example, cli_run_make, cli_run_drop),
        cmocka_unit_test_setup_teardown(names_are_completed, cli_run_make, cli_run_drop),
    };
    return cmocka_run_group_tests(tests, cli_run_open, cli_run_close);
}
