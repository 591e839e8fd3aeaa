/* What the tool tells of itself: to programs, from which manual pages are made, and to shells. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <jansson.h>
#include <stdio.h>
#include <string.h>

#include "supervisor/cli/output/sentence.h"
#include "supervisor/cli/verbs.h"
#include "tests/support/cli_run.h"

static void programs_are_told_every_verb(void **state)
{
    struct cli_run *f = *state;
    assert_int_equal(cli_run(f, (const char *const[]){"help", "-o", "json", NULL}), CLI_DONE);
    json_t *o = json_loads(f->output, 0, NULL);
    const json_t *list = json_object_get(o, "verbs");
    size_t at = 0;
    for (size_t i = 0; i < verb_specs_count; i++) {
        const char *const names[] = {verb_specs[i].name, verb_specs[i].alias};
        for (size_t k = 0; verb_specs[i].group != GROUP_HIDDEN && k < 2 && names[k] != NULL; k++) {
            assert_string_equal(json_string_value(json_object_get(json_array_get(list, at++), "name")),
                                names[k]);
        }
    }
    assert_int_equal(json_array_size(list), at);
    assert_int_equal(json_array_size(json_object_get(o, "options")), OPTIONS - 1);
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
    assert_non_null(strstr(f->output, " 'list:List shards with their leaders and pending payments'"));
    assert_non_null(strstr(f->output, " 'help:List the commands, or show how to use one'"));
    assert_non_null(strstr(f->output, " 'show:Show a user'\\''s roles and tokens'"));
    assert_int_equal(cli_run(f, (const char *const[]){"completion", "bash", NULL}), CLI_DONE);
    assert_non_null(strstr(f->output, "        shards) words='list show "));
    assert_non_null(strstr(f->output, "        replica) words='list add remove move rebuild distrust' ;;"));
    assert_non_null(strstr(f->output, " drain "));
    assert_int_equal(
        cli_run(f, (const char *const[]){"completion", "options", "--", "files", "cancel", NULL}), CLI_DONE);
    assert_non_null(strstr(f->output, "--reason:Why it is canceled"));
    assert_null(strstr(f->output, "--ttl"));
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

/* Parse a verb's example into c. text holds the words. */
#define EXAMPLE_SIZE 256
static void take_example(const struct verb_spec *v, char text[EXAMPLE_SIZE], struct cli *c)
{
    char *words[CLI_RUN_WORDS + 1];
    (void)snprintf(text, EXAMPLE_SIZE, "%s", v->example);
    int count = words_of(text, words);
    if (!cli_takes(count, words, c) || c->verb != v) {
        fail_msg("the example of '%s' is not a command of that verb", v->name);
    }
}

static void examples_are_commands_and_templates_are_complete(void **state)
{
    json_t *answer =
        json_pack("{s:b,s:b,s:b,s:[s]}", "applied", 1, "safe", 1, "finalized", 1, "changes", "a change");
    (void)state;
    for (const struct verb_spec *v = verb_specs; v < verb_specs + verb_specs_count; v++) {
        struct bytes sentence = BYTES_NONE;
        char text[EXAMPLE_SIZE];
        struct cli c;
        if (v->group == GROUP_HIDDEN) {
            continue;
        }
        take_example(v, text, &c);
        assert_true(cli_sentence(&c, answer, &sentence) == (v->sentence != NULL));
        bytes_append(&sentence, "", 1);
        assert_null(strpbrk((const char *)sentence.p, "{}[]|?"));
        bytes_release(&sentence);
    }
    json_decref(answer);
}

/* Write the command that c holds, with its routing number first or as --shard. Return the number of words. */
static int spell(const struct cli *c, char name[EXAMPLE_SIZE], bool is_option, struct arena *a, char **out)
{
    size_t first = verb_word_arg(c->verb, 0)->type == ARG_SHARD && c->args.words_count > 0;
    (void)snprintf(name, EXAMPLE_SIZE, "%s", c->verb->name);
    int count = words_of(name, out);

    out[count++] = is_option ? "--shard=121042882" : "121042882";
    for (size_t i = first; i < c->args.words_count; i++) {
        out[count++] = arena_printf(a, "%s", c->args.words[i]);
    }
    for (size_t o = 0; o < OPTIONS; o++) {
        if (c->args.option[o] != NULL && o != OPTION_SHARD && option_names[o].value != NULL) {
            out[count++] = arena_printf(a, "--%s=%s", option_names[o].name, c->args.option[o]);
        }
    }
    return count;
}

static void a_routing_number_is_a_word_or_an_option(void **state)
{
    size_t checked = 0;
    (void)state;
    for (const struct verb_spec *v = verb_specs; v < verb_specs + verb_specs_count; v++) {
        const struct verb_arg *first = verb_word_arg(v, 0);
        if (v->group == GROUP_HIDDEN || first == NULL ||
            (first->type != ARG_SHARD && first->type != ARG_FILE && first->type != ARG_TRANSFER)) {
            continue;
        }
        char text[EXAMPLE_SIZE];
        struct cli example;
        take_example(v, text, &example);
        for (int is_option = 0; is_option < 2; is_option++) {
            struct arena a = ARENA_INIT;
            char name[EXAMPLE_SIZE];
            char *words[CLI_RUN_WORDS + 1];
            struct cli c;
            assert_true(cli_takes(spell(&example, name, is_option, &a, words), words, &c));
            assert_int_equal(cli_shard(&c).n, 121042882);
            assert_true(c.args.words_count < 2 || strcmp(c.args.words[1], example.args.words[1]) == 0);
            arena_release(&a);
        }
        checked++;
    }
    assert_in_range(checked, 70, verb_specs_count);
}

static void spellings_send_the_same_request(void **state)
{
    static const char *const pairs[][2][CLI_RUN_WORDS] = {
        {{"shards", "prefer", "231380104", "n2"}, {"shards", "prefer", "--shard", "231380104", "--to", "n2"}},
        {{"replica", "add", "231380104", "n2"}, {"replica", "add", "231380104", "--to", "n2"}},
        {{"replica", "remove", "231380104", "n2"}, {"replica", "remove", "231380104", "--from", "n2"}},
        {{"leader", "transfer", "231380104", "--to", "n2"}, {"leader", "transfer", "231380104", "n2"}},
        {{"transfers", "hold", "231380104", "a", "--reason", "r"},
         {"transfers", "hold", "a", "--shard", "231380104", "--reason", "r"}},
        {{"transfers", "show", "a", "--shard", "231380104"}, {"transfers", "show", "231380104", "a"}},
        {{"replica", "move", "231380104", "--from", "n1", "n2"},
         {"replica", "move", "231380104", "--from", "n1", "--to", "n2"}},
        {{"replica", "add", "231380104", "n2"},
         {"replica", "add", "231380104", "--shard", "231380104", "--to", "n2"}},
        {{"undrain", "n2"}, {"nodes", "undrain", "n2"}},
        {{"changes", "list", "231380104"}, {"nocs", "list", "--shard", "231380104"}},
        {{"inbound", "look", "231380104"}, {"inbound", "poll", "231380104"}},
        {{"export"}, {"config", "export"}},
        {{"users", "show", "user/alice"}, {"users", "show", "alice"}},
    };
    struct cli_run *f = *state;
    f->json[REQUEST_NODES_LIST] = "{\"nodes\":[{\"name\":\"n2\"}]}";
    for (size_t i = 0; i < sizeof pairs / sizeof pairs[0]; i++) {
        char asked[2][sizeof f->asked];
        for (size_t k = 0; k < 2; k++) {
            f->asked[0] = '\0';
            assert_int_not_equal(cli_run(f, pairs[i][k]), CLI_USAGE);
            memcpy(asked[k], f->asked, sizeof f->asked);
        }
        assert_string_not_equal(asked[0], "");
        assert_string_equal(asked[0], asked[1]);
    }
}

static void errors_come_as_json(void **state)
{
    static const struct {
        const char *line[CLI_RUN_WORDS];
        const char *code;
        enum cli_exit status;
    } rows[] = {
        {{"shards", "show", "231380104", "-o", "json"}, "notfound", CLI_FAILED},
        {{"windows", "close", "231380104", "-o", "jsonl"}, "conflict", CLI_REFUSED},
        {{"--nonsense", "status", "-o", "json"}, "usage", CLI_USAGE},
        {{"nonsense", "-o", "json"}, "usage", CLI_USAGE},
        {{"files", "hold", "1", "-o", "json"}, "usage", CLI_USAGE},
    };
    struct cli_run *f = *state;
    f->err[REQUEST_SHARDS_SHOW] = SG_NOTFOUND;
    f->err[REQUEST_WINDOWS_CLOSE] = SG_CONFLICT;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        assert_int_equal(cli_run(f, rows[i].line), rows[i].status);
        assert_string_equal(f->output, "");
        json_t *line = json_loads(f->errors, 0, NULL);
        const json_t *error = json_object_get(line, "error");
        assert_non_null(error);
        assert_string_equal(json_string_value(json_object_get(error, "code")), rows[i].code);
        assert_int_equal(json_integer_value(json_object_get(error, "exit_status")), rows[i].status);
        assert_true(json_string_length(json_object_get(error, "message")) > 0);
        json_decref(line);
    }
}

static void only_lists_come_as_csv(void **state)
{
    struct cli_run *f = *state;
    f->json[REQUEST_TOKENS_LIST] = "{\"tokens\":[{\"id\":\"a\",\"owner\":\"=b\",\"expired\":false}]}";
    assert_int_equal(cli_run(f, (const char *const[]){"tokens", "list", "-o", "csv", NULL}), CLI_DONE);
    assert_string_equal(f->output, "token,owner,expires,expired\r\n\"a\",\"'=b\",,\"no\"\r\n");
    assert_int_equal(cli_run(f, (const char *const[]){"windows", "close", "231380104", "-o", "csv", NULL}),
                     CLI_USAGE);
}

static void the_overview_fits_one_screen(void **state)
{
    struct cli_run *f = *state;
    size_t lines = 0;
    assert_int_equal(cli_run(f, (const char *const[]){"help", NULL}), CLI_DONE);
    for (const char *at = f->output; *at != '\0'; at += strcspn(at, "\n") + 1) {
        assert_in_range(strcspn(at, "\n"), 0, 80);
        lines++;
    }
    assert_in_range(lines, 10, 23);
}

static void help_has_an_example(void **state)
{
    struct cli_run *f = *state;
    assert_int_equal(cli_run(f, (const char *const[]){"help", "drain", NULL}), CLI_DONE);
    assert_non_null(
        strstr(f->output, "example:\n  shardgate nodes drain n2 --reason \"new kernel\" --ttl 1h\n"));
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
        {{"files", "list", "--output"}, "text\nwide\njson\njsonl\ncsv\n"},
        {{"completion"}, "bash\nzsh\n"},
        {{"users", "show"}, "alice\n"},
        {{"services", "show"}, "payroll\n"},
        {{"tokens", "create"}, "user/alice\nservice/payroll\n"},
        {{"replica", "add", "--shard", "231380104"}, "n1\nn2\n"},
        {{"leader", "transfer", "231380104"}, "n1\nn2\n"},
        {{"--timeout", "1s", "keys"}, "list\nrotate\nretire\n"},
        {{"help", "keys"}, "list\nrotate\nretire\n"},
        {{"users", "add", "ann", "--roles"},
         "submit\nread\nreveal\noperate\nrelease\nconfigure\naudit\nadmin\n"},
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

static void verb_help_is_wrapped(void **state)
{
    struct cli_run *f = *state;
    for (const struct verb_spec *v = verb_specs; v < verb_specs + verb_specs_count; v++) {
        struct bytes help = BYTES_NONE;
        if (v->group == GROUP_HIDDEN) {
            continue;
        }
        help_verb(v, v->name, &help);
        bytes_append(&help, "", 1);
        const char *example = strstr((const char *)help.p, "\nexample:\n");
        for (const char *line = (const char *)help.p; line < example; line += strcspn(line, "\n") + 1) {
            assert_in_range(strcspn(line, "\n"), 0, 100);
        }
        bytes_release(&help);
    }
    assert_int_equal(cli_run(f, (const char *const[]){"help", "status", NULL}), CLI_DONE);
    assert_non_null(strstr(f->output, "jsonl|csv\n                                Output format"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(programs_are_told_every_verb, cli_run_make, cli_run_drop),
        cmocka_unit_test_setup_teardown(one_verb_is_told_alone, cli_run_make, cli_run_drop),
        cmocka_unit_test_setup_teardown(shells_get_whole_words, cli_run_make, cli_run_drop),
        cmocka_unit_test(examples_are_commands_and_templates_are_complete),
        cmocka_unit_test_setup_teardown(verb_help_is_wrapped, cli_run_make, cli_run_drop),
        cmocka_unit_test(a_routing_number_is_a_word_or_an_option),
        cmocka_unit_test_setup_teardown(spellings_send_the_same_request, cli_run_make, cli_run_drop),
        cmocka_unit_test_setup_teardown(errors_come_as_json, cli_run_make, cli_run_drop),
        cmocka_unit_test_setup_teardown(only_lists_come_as_csv, cli_run_make, cli_run_drop),
        cmocka_unit_test_setup_teardown(the_overview_fits_one_screen, cli_run_make, cli_run_drop),

        cmocka_unit_test_setup_teardown(help_has_an_example, cli_run_make, cli_run_drop),
        cmocka_unit_test_setup_teardown(names_are_completed, cli_run_make, cli_run_drop),
    };
    return cmocka_run_group_tests(tests, cli_run_open, cli_run_close);
}
