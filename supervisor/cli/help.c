/* help, version. */
#include <stdio.h>
#include <string.h>

#include "shardgate/version.h"
#include "supervisor/cli/grammar.h"
#include "supervisor/cli/output/table.h"
#include "supervisor/cli/verbs.h"

#define LEFT_SIZE 96
#define HELP_INDENT 32 /* Of descriptions. */

static size_t family_size(const char *name)
{
    return strcspn(name, " ");
}

static bool is_of_family(const char *name, const char *family)
{
    return family_size(name) == family_size(family) && memcmp(name, family, family_size(name)) == 0;
}

/* Append text, wrapped at blanks, to a line that is indent columns long, and end the line. */
static void put_wrapped(size_t indent, const char *text, struct bytes *out)
{
    size_t width = table_width();
    size_t column = indent;

    width = width > HELP_WIDTH_MAX ? HELP_WIDTH_MAX : width < HELP_WIDTH_MIN ? HELP_WIDTH_MIN : width;
    for (const char *word = text; *word != '\0'; word += strspn(word, " ")) {
        size_t n = strcspn(word, " ");
        if (column > indent && column + 1 + n > width) {
            bytes_printf(out, "\n%*s", (int)indent, "");
            column = indent;
        }
        bytes_printf(out, "%s%.*s", column > indent ? " " : "", (int)n, word);
        column += (column > indent) + n;
        word += n;
    }
    bytes_append(out, "\n", 1);
}

/* Append an argument and its description, which begins on the next line if the argument is long. */
static void put_entry(const char *left, const char *text, struct bytes *out)
{
    if (strlen(left) + 4 > HELP_INDENT) {
        bytes_printf(out, "  %s\n", left);
        left = "";
    }
    bytes_printf(out, "  %-*s", HELP_INDENT - 2, left);
    put_wrapped(HELP_INDENT, text, out);
}

static void put_options(const struct verb_spec *v, const struct verb_arg *args, struct bytes *out)
{
    FOR_EACH_ARG (arg, args) {
        const struct option_name *o = &option_names[arg->option];
        const char *value = verb_arg_placeholder(arg);
        char letter[8] = "    ";
        char left[LEFT_SIZE];
        if (arg->option == OPTION_NONE || (v != NULL && grammar_option(v, arg->option) != arg)) {
            continue;
        }
        if (o->letter != 0) {
            (void)snprintf(letter, sizeof letter, "-%c, ", o->letter);
        }
        (void)snprintf(left, sizeof left, "%s--%s%s%s", letter, o->name, value == NULL ? "" : " ",
                       value == NULL ? "" : value);
        struct arena a = ARENA_INIT;
        put_entry(left,
                  arena_printf(&a, "%s%s%s", arg->word != NULL ? "Another way to give " : "",
                               arg->word != NULL ? arg->word : arg->help,
                               arg->is_required ? " (required)" : ""),
                  out);
        arena_release(&a);
    }
}

void help_verb(const struct verb_spec *v, const char *name, struct bytes *out)
{
    char words[GRAMMAR_WORDS_SIZE];

    (void)grammar_words(v, words);
    bytes_printf(out, "usage: shardgate %s%s%s [options]\n\n", name, words[0] == '\0' ? "" : " ", words);
    put_wrapped(0, v->summary, out);
    out->n--; /* The period comes before the end of the line. */
    bytes_printf(out, ".\n");
    if (v->alias != NULL) {
        bytes_printf(out, "Also spelled '%s'.\n", strcmp(name, v->name) == 0 ? v->alias : v->name);
    }
    bytes_printf(out, "%s", words[0] == '\0' ? "" : "\narguments:\n");
    FOR_EACH_ARG (arg, v->args) {
        if (arg->word != NULL) {
            put_entry(arg->word, arg->help, out);
        }
    }
    bytes_printf(out, "\noptions:\n");
    put_options(v, v->args, out);
    put_options(v, v->where == VERB_BOTH ? offline_args : NULL, out);
    if (v->where == VERB_ALONE && v->kind == REQUEST_NONE) {
        put_entry("-o, --output FORMAT", grammar_option(v, OPTION_OUTPUT)->help, out);
    } else {
        put_options(v, common_args, out);
    }
    bytes_printf(out, "\nexample:\n  shardgate %s\n", v->example);
}

void help_overview(struct bytes *out)
{
    static const char *const first_steps[] = {"status", "transfers submit", "transfers trace", "files list",
                                              "shards show"};

    bytes_printf(out, "usage: shardgate COMMAND [options]\n\n");
    for (enum verb_group group = 0; group < GROUP_OLD; group++) {
        const char *previous = NULL;
        bytes_printf(out, "%-20s", verb_group_title(group));
        for (size_t i = 0; i < verb_specs_count; i++) {
            const char *name = verb_specs[i].name;
            if (verb_specs[i].group == group && (previous == NULL || !is_of_family(name, previous))) {
                bytes_printf(out, "%s%.*s", previous == NULL ? "" : ", ", (int)family_size(name), name);
                previous = name;
            }
        }
        bytes_printf(out, "\n");
    }
    bytes_printf(out, "\nexamples:\n");
    for (size_t i = 0; i < sizeof first_steps / sizeof first_steps[0]; i++) {
        bytes_printf(out, "  shardgate %s\n", verb_named(first_steps[i])->example);
    }
    bytes_printf(out, "\n'shardgate help files' lists the commands that begin with 'files'.\n'shardgate help "
                      "files show' explains one. 'shardgate help --all' lists all.\n");
}

static void put_verb_line(const struct verb_spec *v, const char *name, struct bytes *out)
{
    char words[GRAMMAR_WORDS_SIZE];
    char left[LEFT_SIZE];

    (void)snprintf(left, sizeof left, "%s %s", name, grammar_words(v, words));
    bytes_printf(out, "  %-32s  ", left);
    bytes_printf(out, name == v->name ? "%s" : "Same as '%s'", name == v->name ? v->summary : v->name);
    bytes_printf(out, "%s\n", v->where == VERB_BOTH ? " *" : "");
}

/* Append a line for each verb of this group whose first word is family, or for all of them if family is NULL. */
static void put_group(enum verb_group group, const char *family, struct bytes *out)
{
    for (size_t i = 0; i < verb_specs_count; i++) {
        const struct verb_spec *v = &verb_specs[i];
        const char *name = v->group == group ? v->name : group == GROUP_OLD ? v->alias : NULL;
        if (name != NULL && (family == NULL || is_of_family(name, family))) {
            put_verb_line(v, name, out);
        }
    }
}

#define OFFLINE_NOTE "\n* also works without a running node, with --data-dir DIR\n"

static void put_all(struct bytes *out)
{
    bytes_printf(out, "usage: shardgate COMMAND [options]\n");
    for (enum verb_group group = 0; group < GROUP_HIDDEN; group++) {
        bytes_printf(out, "\n%s:\n", verb_group_title(group));
        put_group(group, NULL, out);
    }
    bytes_printf(out, OFFLINE_NOTE "\nglobal options:\n");
    put_options(NULL, common_args, out);
    bytes_printf(out, "\nexit status:\n");
    for (size_t i = 0; i < CLI_EXITS; i++) {
        bytes_printf(out, "  %zu  %s\n", i, exit_statuses[i].meaning);
    }
}

/* Return false, and append nothing, if no verb begins with this word. */
static bool put_family(const char *family, struct bytes *out)
{
    for (enum verb_group group = 0; group < GROUP_HIDDEN; group++) {
        put_group(group, family, out);
    }
    if (out->n == 0) {
        return false;
    }
    bytes_printf(out, "%s\n'shardgate help %s COMMAND' explains one of them.\n",
                 memchr(out->p, '*', out->n) != NULL ? OFFLINE_NOTE : "", family);
    return true;
}

/* --- As JSON, for programs and the manual page ------------------------------------------------------------ */

static void append(json_t *list, json_t *element)
{
    CHECK(json_array_append_new(list, element) == 0);
}

static json_t *option_list(const struct verb_arg *args)
{
    json_t *names = json_array();
    FOR_EACH_ARG (arg, args) {
        if (arg->option != OPTION_NONE) {
            append(names, json_string(option_names[arg->option].name));
        }
    }
    return names;
}

static json_t *verb_document(const struct verb_spec *v, const char *name)
{
    char words[GRAMMAR_WORDS_SIZE];
    json_t *arguments = json_array();

    FOR_EACH_ARG (arg, v->args) {
        if (arg->word != NULL || arg->option != OPTION_NONE) {
            append(arguments,
                   json_pack("{s:s*,s:s*,s:s*,s:b,s:s}", "word", arg->word, "option",
                             option_names[arg->option].name, "value", verb_arg_placeholder(arg), "required",
                             arg->word != NULL ? !arg->is_optional : arg->is_required, "help", arg->help));
        }
    }
    return json_pack("{s:s,s:s,s:s,s:s,s:b,s:o,s:o,s:s,s:s*}", "name", name, "words", grammar_words(v, words),
                     "help", v->summary, "example", v->example, "offline", v->where == VERB_BOTH, "options",
                     option_list(v->args), "arguments", arguments, "group",
                     verb_group_title(name == v->name ? v->group : GROUP_OLD), "alias_of",
                     name == v->name ? NULL : v->name);
}

/* An option that is not common gets the description of the first verb that takes it. */
static json_t *option_document(enum verb_option option)
{
    const struct option_name *o = &option_names[option];
    const char letter[2] = {o->letter, '\0'};
    const struct verb_arg *arg = NULL;

    for (size_t i = 0; arg == NULL && i < verb_specs_count; i++) {
        arg = grammar_option(&verb_specs[i], option);
    }
    CHECK(arg != NULL);
    return json_pack("{s:s,s:s*,s:s*,s:s}", "name", o->name, "letter", o->letter == 0 ? NULL : letter,
                     "value", o->value, "help", arg->help);
}

/* Describe the verb of this name, or every verb if name is NULL. */
static json_t *help_document(const char *name)
{
    json_t *list = json_array();
    json_t *options = json_array();
    json_t *statuses = json_array();

    for (size_t i = 0; i < verb_specs_count; i++) {
        const struct verb_spec *v = &verb_specs[i];
        if (v->group != GROUP_HIDDEN && (name == NULL || name == v->name)) {
            append(list, verb_document(v, v->name));
        }
        if (v->alias != NULL && (name == NULL || name == v->alias)) {
            append(list, verb_document(v, v->alias));
        }
    }
    for (enum verb_option option = OPTION_NONE + 1; option < OPTIONS; option++) {
        append(options, option_document(option));
    }
    for (size_t i = 0; i < CLI_EXITS; i++) {
        append(statuses, json_string(exit_statuses[i].meaning));
    }
    json_t *o = json_pack("{s:i,s:s,s:o,s:o,s:o,s:o}", "v", 1, "version", SHARDGATE_VERSION_TEXT, "verbs",
                          list, "options", options, "common", option_list(common_args), "statuses", statuses);
    CHECK(o != NULL);
    return o;
}

enum cli_exit run_help(struct cli *c)
{
    const char *const *words = c->args.words;
    const char *name = NULL;
    size_t used;
    const struct verb_spec *v = grammar_find(words, c->args.words_count, &name, &used);
    bool is_text = c->args.output == OUTPUT_TEXT;
    struct bytes out = BYTES_NONE;

    if (v == NULL && c->args.words_count > 0 &&
        !(c->args.words_count == 1 && is_text && put_family(words[0], &out))) {
        char why[256];
        grammar_explain(words, c->args.words_count, why, sizeof why);
        return cli_fail(c, CLI_USAGE, "%s", why);
    }
    if (!is_text) {
        json_t *o = help_document(name);
        cli_show(c, o);
        json_decref(o);
    } else if (v != NULL) {
        help_verb(v, name, &out);
    } else if (c->args.words_count == 0) {
        (c->args.option[OPTION_ALL] != NULL ? put_all : help_overview)(&out);
    }
    cli_write(span_bytes(&out));
    bytes_release(&out);
    return CLI_DONE;
}

enum cli_exit run_version(struct cli *c)
{
    if (c->args.output == OUTPUT_TEXT) {
        (void)puts("shardgate " SHARDGATE_VERSION_TEXT);
    } else {
        json_t *o = json_pack("{s:i,s:s}", "v", 1, "version", SHARDGATE_VERSION_TEXT);
        CHECK(o != NULL);
        cli_show(c, o);
        json_decref(o);
    }
    return CLI_DONE;
}
