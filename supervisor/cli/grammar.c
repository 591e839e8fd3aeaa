#include "supervisor/cli/grammar.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "proto/base/mem.h"
#include "supervisor/base/words.h"

#define NAME_SIZE 96

const struct verb_arg common_args[] = {
    {.option = OPTION_CONNECT, .help = "Addresses of any of the cluster's nodes (or SHARDGATE_CONNECT)"},
    {.option = OPTION_CLUSTER,
     .help = "Name of a cluster in the client configuration (or SHARDGATE_CLUSTER)"},
    {.option = OPTION_OUTPUT,
     .help = "Output format (default: text); wide adds columns, and csv is for lists"},
    {.option = OPTION_TIMEOUT, .help = "How long to keep trying, such as 500ms or 2m (default: 10s)"},
    {.option = OPTION_HELP, .help = "Show this help"},
    {.help = NULL},
};

const struct verb_arg offline_args[] = {
    {.option = OPTION_DATA_DIR, .help = "Read a node's data directory instead of asking the cluster"},
    {.option = OPTION_ARCHIVE, .help = "Read an archive that 'archive create' wrote"},
    {.option = OPTION_KEY_FILE,
     .help = "File with the key-encryption key (storage.key), for an encrypted data directory"},
    {.help = NULL},
};

/* --- Verbs --------------------------------------------------------------------------------------------- */

static void join(const char *const *words, size_t count, char out[NAME_SIZE])
{
    (void)snprintf(out, NAME_SIZE, "%.40s%s%.40s", words[0], count > 1 ? " " : "", count > 1 ? words[1] : "");
}

const struct verb_spec *grammar_find(const char *const *words, size_t count, const char **name, size_t *used)
{
    char typed[NAME_SIZE];

    for (size_t n = count < 2 ? count : 2; n > 0; n--) {
        join(words, n, typed);
        const struct verb_spec *v = verb_named(typed);
        if (v != NULL) {
            *name = strcmp(typed, v->name) == 0 ? v->name : v->alias;
            *used = n;
            return v;
        }
    }
    return NULL;
}

void grammar_explain(const char *const *words, size_t count, char *why, size_t why_size)
{
    const char **known = mem_zalloc(2 * verb_specs_count, sizeof *known);
    struct bytes seconds = BYTES_NONE;
    size_t known_count = 0;
    size_t first = strlen(words[0]);
    char typed[NAME_SIZE];

    for (size_t i = 0; i < verb_specs_count; i++) {
        const struct verb_spec *v = &verb_specs[i];
        const char *const names[] = {v->name, v->alias};
        for (size_t k = 0; v->group != GROUP_HIDDEN && k < 2 && names[k] != NULL; k++) {
            known[known_count++] = names[k];
            if (strncmp(names[k], words[0], first) == 0 && names[k][first] == ' ') {
                bytes_printf(&seconds, "%s%s", seconds.n == 0 ? "" : ", ", names[k] + first + 1);
            }
        }
    }
    join(words, count, typed);
    const char *near = count > 1 ? words_nearest(typed, known, known_count) : NULL;
    if (near == NULL && seconds.n == 0) {
        near = words_nearest(words[0], known, known_count);
    }
    if (near != NULL) {
        (void)snprintf(why, why_size, "unknown command '%s'. Did you mean '%s'?", typed, near);
    } else if (seconds.n > 0) {
        (void)snprintf(why, why_size, "'%s' needs a subcommand: %.*s", words[0], (int)seconds.n,
                       (const char *)seconds.p);
    } else {
        (void)snprintf(why, why_size, "unknown command '%s'. See 'shardgate help'", typed);
    }
    bytes_release(&seconds);
    mem_free((void *)known);
}

/* --- Words and options ------------------------------------------------------------------------------------ */

const struct verb_arg *grammar_option(const struct verb_spec *v, enum verb_option option)
{
    const struct verb_arg *arg = verb_option_arg(v->args, option);
    if (arg == NULL && v->where == VERB_BOTH) {
        arg = verb_option_arg(offline_args, option);
    }
    return arg != NULL ? arg : verb_option_arg(common_args, option);
}

const char *grammar_words(const struct verb_spec *v, char out[GRAMMAR_WORDS_SIZE])
{
    size_t n = 0;

    out[0] = '\0';
    FOR_EACH_ARG (arg, v->args) {
        if (arg->word != NULL) {
            n += (size_t)snprintf(out + n, GRAMMAR_WORDS_SIZE - n, "%s%s%s%s%s", n == 0 ? "" : " ",
                                  arg->is_optional ? "[" : "", arg->word, arg->is_many ? "..." : "",
                                  arg->is_optional ? "]" : "");
            CHECK(n < GRAMMAR_WORDS_SIZE);
        }
    }
    return out;
}

static void count_words(const struct verb_spec *v, size_t *least, size_t *most)
{
    *least = 0;
    *most = 0;
    FOR_EACH_ARG (arg, v->args) {
        if (arg->word != NULL) {
            *least += !arg->is_optional;
            *most = arg->is_many ? COMMAND_WORDS_MAX : *most + 1;
        }
    }
}

static bool looks_like_aba(const char *text)
{
    return strlen(text) == ABA_TEXT_SIZE - 1 && strspn(text, "0123456789") == ABA_TEXT_SIZE - 1;
}

/* In a list of any length, a second routing number would be taken for a payment's ID. */
static bool names_two_shards(const struct cli *c, size_t most)
{
    const struct args *a = &c->args;
    const struct verb_arg *first = verb_word_arg(c->verb, 0);
    struct aba aba;
    return most == COMMAND_WORDS_MAX && first != NULL && first->type == ARG_SHARD &&
           a->option[OPTION_SHARD] != NULL && a->words_count > 1 &&
           strcmp(a->words[0], a->option[OPTION_SHARD]) != 0 &&
           aba_parse(span_str(a->words[0]), &aba, NULL) == SG_OK;
}

/* "transfers list --shard ABA" becomes "transfers list ABA". A value that is given both ways counts once, but only
 * if there would be too many words otherwise: a payment's ID may equal the routing number. */
static void options_to_words(struct cli *c, size_t most)
{
    struct args *a = &c->args;
    size_t at = 0;
    size_t total = a->words_count;

    FOR_EACH_ARG (arg, c->verb->args) {
        total += arg->word != NULL && a->option[arg->option] != NULL;
    }
    FOR_EACH_ARG (arg, c->verb->args) {
        const char *value = arg->word == NULL ? NULL : a->option[arg->option];
        if (value != NULL && at <= a->words_count && a->words_count < COMMAND_WORDS_MAX) {
            a->option[arg->option] = NULL;
            if (total <= most || at == a->words_count || strcmp(a->words[at], value) != 0) {
                memmove((void *)(a->words + at + 1), (const void *)(a->words + at),
                        (a->words_count - at) * sizeof *a->words);
                a->words[at] = value;
                a->words_count++;
            }
        }
        at += arg->word != NULL;
    }
}

/* "files show ABA 7" becomes "files show 7 --shard ABA". */
static void words_to_options(struct cli *c, size_t most)
{
    struct args *a = &c->args;
    /* Among any number of files, the extra word is the first one if no such file exists. */
    bool has_extra = most == COMMAND_WORDS_MAX ? a->words_count > 0 && access(a->words[0], F_OK) != 0
                                               : a->words_count == most + 1;

    FOR_EACH_ARG (arg, c->verb->args) {
        if (!arg->is_also_word || a->option[arg->option] != NULL || !has_extra) {
            continue;
        }
        if (arg->type != ARG_SHARD) {
            a->option[arg->option] = a->words[--a->words_count];
        } else if (looks_like_aba(a->words[0])) {
            a->option[arg->option] = a->words[0];
            memmove((void *)a->words, (const void *)(a->words + 1), --a->words_count * sizeof *a->words);
        }
    }
}

static enum cli_exit check_options(const struct cli *c)
{
    const char *const *given = c->args.option;

    for (enum verb_option o = OPTION_NONE + 1; o < OPTIONS; o++) {
        if (given[o] == NULL || grammar_option(c->verb, o) != NULL) {
            continue;
        }
        if (o == OPTION_DATA_DIR && c->verb->where == VERB_ONLINE) {
            return cli_fail(c, CLI_USAGE,
                            "this command needs a running node and does not work with --data-dir");
        }
        return cli_fail(c, CLI_USAGE, "this command has no option --%s. See 'shardgate help %s'",
                        option_names[o].name, c->name);
    }
    if (c->verb->where == VERB_BOTH && given[OPTION_KEY_FILE] != NULL && given[OPTION_DATA_DIR] == NULL) {
        return cli_fail(c, CLI_USAGE,
                        "--key-file works only with --data-dir, because running nodes have their own keys");
    }
    if (given[OPTION_DATA_DIR] != NULL && given[OPTION_CONNECT] != NULL) {
        return cli_fail(c, CLI_USAGE, "use either --connect or --data-dir, not both");
    }
    if (given[OPTION_NODE] != NULL && given[OPTION_DATA_DIR] != NULL) {
        return cli_fail(
            c, CLI_USAGE,
            "--node does not work with --data-dir, because a data directory does not record the leader");
    }
    return CLI_DONE;
}

static enum cli_exit check_word_count(const struct cli *c, size_t least, size_t most)
{
    char words[GRAMMAR_WORDS_SIZE];

    (void)grammar_words(c->verb, words);
    if (c->args.words_count < least) {
        return cli_fail(c, CLI_USAGE,
                        "missing required argument %s. Usage: shardgate %s %s. See 'shardgate help %s'",
                        verb_word_arg(c->verb, c->args.words_count)->word, c->name, words, c->name);
    }
    if (c->args.words_count <= most) {
        return CLI_DONE;
    }
    if (most == 0 && verb_option_arg(c->verb->args, OPTION_FILE) != NULL) {
        return cli_fail(c, CLI_USAGE, "give the file with -f: shardgate %s -f %.200s", c->name,
                        c->args.words[0]);
    }
    return cli_fail(c, CLI_USAGE,
                    "unexpected argument '%.64s'. Usage: shardgate %s%s%s. See 'shardgate help %s'",
                    c->args.words[most], c->name, most == 0 ? "" : " ", words, c->name);
}

/* --- Values ---------------------------------------------------------------------------------------------- */

static bool is_choice(const char *choices, const char *value)
{
    for (const char *p = choices; *p != '\0'; p += strspn(p, "|")) {
        size_t n = strcspn(p, "|");
        if (span_is(span_of(p, n), value)) {
            return true;
        }
        p += n;
    }
    return false;
}

/* Return what was expected in place of this value, or NULL if it is valid. */
static const char *expected_of(struct cli *c, const struct verb_arg *arg, const char *value)
{
    uint64_t max = arg->max != 0 ? arg->max : INT64_MAX;
    uint64_t n;
    uint32_t ms;

    if (arg->choices != NULL && !is_choice(arg->choices, value)) {
        return arg->choices;
    }
    if ((arg->type == ARG_NUMBER || arg->type == ARG_VERSION) &&
        (!args_number(value, &n) || n < arg->min || n > max)) {
        return arg->max != 0 ? arena_printf(&c->arena, "a number from %" PRIu64 " to %" PRIu64, arg->min, max)
                             : arena_printf(&c->arena, "a number of at least %" PRIu64, arg->min);
    }
    if (arg->type == ARG_DURATION && !args_duration(value, &ms) &&
        !(arg->may_be_never && strcmp(value, "never") == 0)) {
        return arg->may_be_never ? "a duration such as 30m, 4h or 2d, or never"
                                 : "a duration such as 30m, 4h or 2d";
    }
    if (arg->type == ARG_REASON && strlen(value) > REASON_SIZE_MAX) {
        return arena_printf(&c->arena, "at most %d characters", REASON_SIZE_MAX);
    }
    if (arg->type == ARG_STATE && !is_choice(GRAMMAR_STATES, value)) {
        return GRAMMAR_STATES;
    }
    return NULL;
}

static enum cli_exit check_value(struct cli *c, const struct verb_arg *arg, const char *value)
{
    const char *dash = strchr(value, '-');
    const char *expected = expected_of(c, arg, value);
    struct aba aba;

    if (expected != NULL) {
        return cli_fail(c, CLI_USAGE, "invalid %s%s '%.64s': expected %s. See 'shardgate help %s'",
                        arg->word == NULL ? "--" : "",
                        arg->word == NULL ? option_names[arg->option].name : arg->word, value, expected,
                        c->name);
    }
    if (arg->type == ARG_PROPOSAL && dash != NULL) {
        value = arena_printf(&c->arena, "%.*s", (int)(dash - value), value);
    } else if (arg->type != ARG_SHARD && arg->type != ARG_ABA) {
        return CLI_DONE;
    }
    return cli_aba(c, value, &aba) ? CLI_DONE : CLI_USAGE;
}

static enum cli_exit check_values(struct cli *c)
{
    enum cli_exit status = CLI_DONE;

    for (size_t i = 0; status == CLI_DONE && i < c->args.words_count; i++) {
        status = check_value(c, verb_word_arg(c->verb, i), c->args.words[i]);
    }
    FOR_EACH_ARG (arg, c->verb->args) {
        const char *value = c->args.option[arg->option];
        if (status != CLI_DONE || arg->word != NULL || arg->option == OPTION_NONE) {
            continue;
        }
        if (value != NULL) {
            status = check_value(c, arg, value);
        } else if (arg->is_required) {
            status = cli_fail(c, CLI_USAGE, "missing required option --%s %s: %s",
                              option_names[arg->option].name, verb_arg_placeholder(arg), arg->help);
        }
    }
    return status;
}

enum cli_exit grammar_check(struct cli *c)
{
    size_t least;
    size_t most;

    /* An archive identifies itself, so one reader takes both. */
    if (c->verb->where == VERB_BOTH && c->args.option[OPTION_ARCHIVE] != NULL) {
        c->args.option[OPTION_DATA_DIR] = c->args.option[OPTION_ARCHIVE];
    }
    count_words(c->verb, &least, &most);
    if (names_two_shards(c, most)) {
        return cli_fail(
            c, CLI_USAGE,
            "two routing numbers were given, %s and %s. Give one as the first argument, and omit --shard",
            c->args.words[0], c->args.option[OPTION_SHARD]);
    }
    options_to_words(c, most);
    words_to_options(c, most);
    enum cli_exit status = check_options(c);
    status = status == CLI_DONE ? check_word_count(c, least, most) : status;
    return status == CLI_DONE ? check_values(c) : status;
}
