/* Print docs/reference/verbs.md from verbs.def. */
#include <stdio.h>

#include "supervisor/cli/grammar.h"
#include "supervisor/verbs/table.h"

/* A bar would end the cell of a table. */
static void print_cell(const char *text)
{
    for (; *text != '\0'; text++) {
        (void)printf(*text == '|' ? "\\%c" : "%c", *text);
    }
}

static void print_arguments(const struct verb_arg *args)
{
    const char *heading = "\n| argument | meaning |\n|---|---|\n";

    FOR_EACH_ARG (arg, args) {
        const char *option = option_names[arg->option].name;
        if (arg->word == NULL && option == NULL) {
            continue;
        }
        (void)printf("%s| `", heading);
        heading = "";
        if (arg->word == NULL) {
            (void)printf("--%s%s", option, verb_arg_placeholder(arg) == NULL ? "" : " ");
        }
        print_cell(verb_arg_placeholder(arg) == NULL ? "" : verb_arg_placeholder(arg));
        if (arg->word != NULL && option != NULL) {
            (void)printf("` or `--%s", option);
        }
        (void)printf("` | %s%s |\n", arg->help, arg->is_required ? " (required)" : "");
    }
}

static void print_verb(const struct verb_spec *v)
{
    char words[GRAMMAR_WORDS_SIZE];

    (void)grammar_words(v, words);
    (void)printf("\n### %s%s%s\n\n%s.", v->name, words[0] == '\0' ? "" : " ", words, v->summary);
    if (v->alias != NULL) {
        (void)printf(" Also spelled `%s`.", v->alias);
    }
    if (v->where != VERB_ALONE) {
        (void)printf(" Role: `%s`%s.", verb_right_name(verb_role(v)),
                     v->role_note == NULL ? "" : v->role_note);
    }
    (void)printf("%s\n\n    shardgate %s\n", v->where == VERB_BOTH ? " Works with `--data-dir`." : "",
                 v->example);
    print_arguments(v->args);
}

int main(void)
{
    (void)printf("# Command-line verbs\n\n[The command line](../cli.md) explains the conventions.\n\nEvery "
                 "verb takes these options:\n");
    print_arguments(common_args);
    (void)printf("\nVerbs that work with `--data-dir` also take these:\n");
    print_arguments(offline_args);
    (void)printf("\n| exit status | meaning | code in JSON |\n|---|---|---|\n");
    for (int i = 0; i < CLI_EXITS; i++) {
        (void)printf("| %d | %s | `%s` |\n", i, exit_statuses[i].meaning, exit_statuses[i].code);
    }
    for (enum verb_group group = 0; group < GROUP_HIDDEN; group++) {
        (void)printf("\n## %s\n", verb_group_title(group));
        for (size_t i = 0; i < verb_specs_count; i++) {
            if (verb_specs[i].group == group) {
                print_verb(&verb_specs[i]);
            }
        }
    }
    return 0;
}
