/* completion names: what is there to be named next. The shells' scripts ask for it at each press of the key, with
 * what stands on the line so far; so it is quick, or says nothing. */
#include <stdio.h>
#include <string.h>

#include "shard/state/rows/event.h"
#include "supervisor/cli/each.h"
#include "supervisor/cli/grammar.h"
#include "supervisor/cli/verbs.h"

#define NAMES_TIME_MS 1500
#define FILES_NAMED 20 /* The newest of each routing number. */

/* Where the names of each type of argument are listed. */
static const struct source {
    enum arg_type type;
    enum request_kind kind;
    const char *list, *key;
    const char *prefix; /* Only names that begin with it count, and it is left out. */
} sources[] = {
    {ARG_NODE, REQUEST_NODES_LIST, "nodes", "name", ""},
    {ARG_ENDPOINT, REQUEST_ENDPOINTS_LIST, "endpoints", "name", ""},
    {ARG_VERSION, REQUEST_CONFIG_HISTORY, "versions", "version", ""},
    {ARG_OPERATION, REQUEST_OP_LIST, "operations", "operation", ""},
    {ARG_PROPOSAL, REQUEST_PROPOSALS_LIST, "proposals", "id", ""},
    {ARG_TOKEN, REQUEST_TOKENS_LIST, "tokens", "id", ""},
    {ARG_USER, REQUEST_USERS_LIST, "users", "name", "user/"},
    {ARG_SERVICE, REQUEST_USERS_LIST, "users", "name", "service/"},
    {ARG_OWNER, REQUEST_USERS_LIST, "users", "name", ""},
};

static void say(const char *name, struct bytes *out)
{
    table_clean(span_str(name), out);
    bytes_append(out, "\n", 1);
}

static void say_rows(const struct source *s, const json_t *document, struct bytes *out)
{
    size_t i;
    json_t *row;

    json_array_foreach(json_object_get(document, s->list), i, row)
    {
        const json_t *value = json_object_get(row, s->key);
        const char *name = json_string_value(value);
        if (json_is_integer(value)) {
            bytes_printf(out, "%" JSON_INTEGER_FORMAT "\n", json_integer_value(value));
        } else if (name != NULL && strncmp(name, s->prefix, strlen(s->prefix)) == 0) {
            say(name + strlen(s->prefix), out);
        }
    }
}

static void say_shards(struct cli *c, struct bytes *out)
{
    struct aba *shards;
    size_t count;
    char aba[ABA_TEXT_SIZE];

    (void)cli_shards(c, &shards, &count);
    for (size_t i = 0; i < count; i++) {
        bytes_printf(out, "%s\n", aba_text(shards[i], aba));
    }
}

/* The newest files of --shard, or of every routing number. */
static void say_files(struct cli *c, struct bytes *out)
{
    static const struct source files = {ARG_FILE, REQUEST_FILES_LIST, "files", "name", ""};
    struct aba one;
    struct aba *shards = &one;
    size_t count = 1;

    if (c->args.option[OPTION_SHARD] == NULL) {
        (void)cli_shards(c, &shards, &count);
    } else if (!cli_aba(c, c->args.option[OPTION_SHARD], &one)) {
        return;
    }
    struct question *questions = arena_array(&c->arena, count, sizeof *questions);
    for (size_t i = 0; i < count; i++) {
        questions[i] = (struct question){.request = {.kind = REQUEST_FILES_LIST, .routing_number = shards[i]},
                                         .arena = ARENA_INIT};
        cli_argument(c, &questions[i].request, "limit", arena_printf(&c->arena, "%d", FILES_NAMED));
        cli_argument(c, &questions[i].request, "stale", "true");
    }
    questions_ask(c, questions, count);
    for (size_t i = 0; i < count; i++) {
        json_t *document = questions[i].reply.err == SG_OK ? cli_document(c, &questions[i].reply) : NULL;
        say_rows(&files, document, out);
        json_decref(document);
    }
    questions_release(questions, count);
}

/* "json|jsonl": the words themselves. */
static void say_choices(const char *word, struct bytes *out)
{
    for (const char *p = word; *p != '\0'; p += strspn(p, "|")) {
        size_t n = strcspn(p, "|");
        bytes_append(out, p, n);
        bytes_append(out, "\n", 1);
        p += n;
    }
}

/* Append the values that this program knows by itself. Return false if the argument has none. */
static bool say_constants(const struct verb_arg *arg, struct bytes *out)
{
    const char *placeholder = verb_arg_placeholder(arg);

    if (placeholder[0] >= 'a') { /* Placeholders are in capitals, literal values are not. */
        say_choices(placeholder, out);
    } else if (arg->type == ARG_STATE) {
        say_choices(GRAMMAR_STATES, out);
    } else if (arg->option == OPTION_ROLES) {
        for (unsigned right = RIGHT_NONE + 1; right < RIGHTS; right++) {
            say(verb_right_name((enum verb_right)right), out);
        }
    } else if (arg->option == OPTION_KIND) {
        for (size_t i = 0; event_kind(i) != NULL; i++) {
            say(event_kind(i), out);
        }
    } else {
        return false;
    }
    return true;
}

/* Append the words that can follow these in the name of a verb. The shell drops duplicates. */
static void say_verb_words(const char *const *words, size_t count, struct bytes *out)
{
    for (size_t i = 0; count < 2 && i < 2 * verb_specs_count; i++) {
        const struct verb_spec *v = &verb_specs[i / 2];
        const char *name = i % 2 == 0 ? v->name : v->alias;
        if (name == NULL || v->group == GROUP_HIDDEN) {
            continue;
        }
        size_t n = strcspn(name, " ");
        if (count == 0) {
            bytes_printf(out, "%.*s\n", (int)n, name);
        } else if (name[n] == ' ' && span_is(span_of(name, n), words[0])) {
            say(name + n + 1, out);
        }
    }
}

/* Return the argument that the next word gives after this many, or NULL. Those that an option gave do not count. */
static const struct verb_arg *next_word(const struct cli *c, size_t typed)
{
    const struct verb_arg *extra = NULL;

    FOR_EACH_ARG (arg, c->verb->args) {
        if (c->args.option[arg->option] != NULL) {
            continue;
        }
        if (arg->word != NULL && (typed == 0 || arg->is_many)) {
            return arg;
        }
        typed -= arg->word != NULL;
        extra = arg->is_also_word && arg->type != ARG_SHARD ? arg : extra;
    }
    return typed == 0 ? extra : NULL;
}

static void say_values(struct cli *c, const struct verb_arg *arg, struct bytes *out)
{
    struct reply reply;

    if (say_constants(arg, out) || c->verb == NULL || cli_choose(c) != CLI_DONE || cli_addresses(c) == NULL ||
        cli_connect(c, &reply) != SG_OK) {
        return;
    }
    if (arg->type == ARG_SHARD || arg->type == ARG_ABA) {
        say_shards(c, out);
    } else if (arg->type == ARG_FILE) {
        say_files(c, out);
    }
    for (size_t i = 0; i < sizeof sources / sizeof sources[0]; i++) {
        const struct request r = {.kind = sources[i].kind};
        if (arg->type == sources[i].type) {
            json_t *document = cli_ask(c, &r, &reply) == SG_OK ? cli_document(c, &reply) : NULL;
            say_rows(&sources[i], document, out);
            json_decref(document);
        }
    }
}

enum verb_option completion_open_option(const char *word)
{
    for (enum verb_option o = OPTION_NONE + 1; o < OPTIONS && word[0] == '-'; o++) {
        const struct option_name *name = &option_names[o];
        bool is_letter = name->letter != 0 && word[1] == name->letter && word[2] == '\0';
        if (name->value != NULL && (is_letter || strcmp(word + strspn(word, "-"), name->name) == 0)) {
            return o;
        }
    }
    return OPTION_NONE;
}

enum cli_exit completion_names(struct cli *c)
{
    /* Parse what follows "names --" as if it were the command line. */
    int argc = (int)c->args.words_count;
    char **argv = arena_array(&c->arena, c->args.words_count + 1, sizeof *argv);
    enum verb_option option = completion_open_option(c->args.words[argc - 1]);
    struct bytes out = BYTES_NONE;
    char why[256];
    size_t used = 0;

    argc -= option != OPTION_NONE;
    for (int i = 0; i < argc; i++) {
        argv[i] = arena_printf(&c->arena, "%s", c->args.words[i]);
    }
    argv[argc] = NULL;
    if (args_parse(argc, argv, &c->args, why, sizeof why) != SG_OK) {
        return CLI_USAGE;
    }
    c->verb = grammar_find(c->args.words, c->args.words_count, &c->name, &used);
    c->args.timeout_ms = NAMES_TIME_MS;
    cli_begin_time(c);
    const struct verb_arg *arg = NULL;
    if (option != OPTION_NONE) {
        arg = c->verb != NULL ? grammar_option(c->verb, option) : verb_option_arg(common_args, option);
    } else if (c->verb == NULL || c->verb == verb_named("help")) {
        say_verb_words(c->args.words + used, c->args.words_count - used, &out);
    } else {
        arg = next_word(c, c->args.words_count - used);
    }
    if (arg != NULL) {
        say_values(c, arg, &out);
    }
    cli_write(span_bytes(&out));
    bytes_release(&out);
    return CLI_DONE;
}
