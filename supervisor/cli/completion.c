/* completion: what a shell needs to know of the verbs. */
#include <stdio.h>
#include <string.h>

#include "supervisor/cli/grammar.h"
#include "supervisor/cli/verbs.h"

/* One spelling of a verb. */
struct spelling {
    const char *name;
    const struct verb_spec *verb;
};

/* Set *out to the next spelling of the command line's verbs. *cursor begins at 0. Return false at the end. */
static bool next_spelling(size_t *cursor, struct spelling *out)
{
    while (*cursor < 2 * verb_specs_count) {
        out->verb = &verb_specs[*cursor / 2];
        out->name = (*cursor)++ % 2 == 0 ? out->verb->name : out->verb->alias;
        if (out->name != NULL && out->verb->group != GROUP_HIDDEN) {
            return true;
        }
    }
    return false;
}

static size_t first_size(const char *name)
{
    return strcspn(name, " ");
}

static bool is_same_family(const char *a, const char *b)
{
    return first_size(a) == first_size(b) && memcmp(a, b, first_size(a)) == 0;
}

/* The same as next_spelling(), but only the first verb of each first word. */
static bool next_family(size_t *cursor, struct spelling *out)
{
    while (next_spelling(cursor, out)) {
        struct spelling first = *out;
        for (size_t at = 0; next_spelling(&at, &first) && !is_same_family(first.name, out->name);) {
        }
        if (first.name == out->name) {
            return true;
        }
    }
    return false;
}

static const char *second_word(const char *name)
{
    return name[first_size(name)] == ' ' ? name + first_size(name) + 1 : NULL;
}

/* --- bash --------------------------------------------------------------------------------------- */

static void bash_family(const char *family, struct bytes *out)
{
    const char *gap = "";
    struct spelling s;

    bytes_printf(out, "        %.*s) words='", (int)first_size(family), family);
    for (size_t at = 0; next_spelling(&at, &s);) {
        if (is_same_family(s.name, family)) {
            bytes_printf(out, "%s%s", gap, second_word(s.name));
            gap = " ";
        }
    }
    bytes_printf(out, "' ;;\n");
}

static void bash_script(struct bytes *out)
{
    struct spelling s;

    bytes_printf(
        out,
        "_shardgate() {\n    local words='' current=${COMP_WORDS[COMP_CWORD]}\n"
        "    if [[ $current == -* ]]; then\n"
        "        words=$(shardgate completion options -- \"${COMP_WORDS[@]:1:COMP_CWORD-1}\" 2>/dev/null "
        "| cut -d: -f1)\n"
        "    elif ((COMP_CWORD == 1)); then\n        words='");
    for (size_t at = 0; next_family(&at, &s);) {
        bytes_printf(out, "%.*s ", (int)first_size(s.name), s.name);
    }
    bytes_printf(out, "'\n    elif ((COMP_CWORD == 2)); then\n        case ${COMP_WORDS[1]} in\n");
    for (size_t at = 0; next_family(&at, &s);) {
        if (second_word(s.name) != NULL) {
            bash_family(s.name, out);
        }
    }
    /* Names that are there now are the tool's to say. The line as it was typed: bash cuts words at colons.
     * The names never reach compgen, which would evaluate them, and go onto the command line escaped. */
    bytes_printf(out, "        esac\n    fi\n"
                      "    if [[ -n $words ]]; then\n"
                      "        mapfile -t COMPREPLY < <(compgen -W \"$words\" -- \"$current\")\n"
                      "        return\n"
                      "    fi\n"
                      "    local before=${COMP_LINE:0:COMP_POINT} name\n"
                      "    local -a typed\n"
                      "    read -r -a typed <<<\"${before%%\"$current\"}\"\n"
                      "    COMPREPLY=()\n"
                      "    while IFS= read -r name; do\n"
                      "        printf -v name %%q \"$name\"\n"
                      "        if [[ $name == \"$current\"* ]]; then\n"
                      "            COMPREPLY+=(\"$name\")\n"
                      "        fi\n"
                      "    done < <(shardgate completion names -- \"${typed[@]:1}\" 2>/dev/null)\n}\n"
                      "complete -o default -F _shardgate shardgate\n");
}

/* --- zsh ---------------------------------------------------------------------------------------- */

/* " 'word:what it does'": zsh cuts at the first colon, and words have none. */
static void zsh_word(const char *word, size_t n, const char *help, struct bytes *out)
{
    bytes_printf(out, " '%.*s:", (int)n, word);
    for (; *help != '\0'; help++) {
        if (*help == '\'') {
            bytes_printf(out, "'\\'"); /* Out of the quotes, a quote, and the next one leads in again. */
        }
        bytes_append(out, help, 1);
    }
    bytes_printf(out, "'");
}

static void zsh_family(const char *family, struct bytes *out)
{
    struct spelling s;

    bytes_printf(out, "        %.*s) rows=(", (int)first_size(family), family);
    for (size_t at = 0; next_spelling(&at, &s);) {
        if (is_same_family(s.name, family)) {
            zsh_word(second_word(s.name), strlen(second_word(s.name)), s.verb->summary, out);
        }
    }
    bytes_printf(out, ") ;;\n");
}

static void zsh_script(struct bytes *out)
{
    struct spelling s;

    bytes_printf(
        out, "#compdef shardgate\n_shardgate() {\n    local -a rows\n"
             "    if [[ $PREFIX == -* ]]; then\n"
             "        rows=(${(f)\"$(shardgate completion options -- ${words[2,CURRENT-1]} 2>/dev/null)\"})\n"
             "    elif ((CURRENT == 2)); then\n        rows=(");
    for (size_t at = 0; next_family(&at, &s);) {
        zsh_word(s.name, first_size(s.name),
                 second_word(s.name) != NULL ? verb_group_title(s.verb->group) : s.verb->summary, out);
    }
    bytes_printf(out, ")\n    elif ((CURRENT == 3)); then\n        case $words[2] in\n");
    for (size_t at = 0; next_family(&at, &s);) {
        if (second_word(s.name) != NULL) {
            zsh_family(s.name, out);
        }
    }
    /* Read by 'source', or run by the shell when it finds the file among its functions. */
    bytes_printf(out,
                 "        esac\n    fi\n"
                 "    if (($#rows)); then\n        _describe shardgate rows\n        return\n    fi\n"
                 "    rows=(${(f)\"$(shardgate completion names -- ${words[2,CURRENT-1]} 2>/dev/null)\"})\n"
                 "    if (($#rows)); then\n        compadd -a rows\n"
                 "    else\n        _files\n    fi\n}\n"
                 "if [[ $funcstack[1] == _shardgate ]]; then\n    _shardgate \"$@\"\nelse\n"
                 "    compdef _shardgate shardgate\nfi\n");
}

/* Print "--name:description" for each option of the verb that the words name, or for the common ones. */
static enum cli_exit completion_options(const struct cli *c)
{
    const char *name;
    size_t used;
    size_t at = 1;

    while (at < c->args.words_count && c->args.words[at][0] == '-') {
        at +=
            completion_open_option(c->args.words[at]) != OPTION_NONE && at + 1 < c->args.words_count ? 2 : 1;
    }
    const struct verb_spec *v = grammar_find(c->args.words + at, c->args.words_count - at, &name, &used);

    for (enum verb_option o = OPTION_NONE + 1; o < OPTIONS; o++) {
        const struct verb_arg *arg = v != NULL ? grammar_option(v, o) : verb_option_arg(common_args, o);
        if (arg != NULL) {
            (void)printf("--%s:%s\n", option_names[o].name, arg->help);
        }
    }
    return CLI_DONE;
}

enum cli_exit run_completion(struct cli *c)
{
    static const struct {
        const char *shell;
        void (*script)(struct bytes *out);
    } shells[] = {{"bash", bash_script}, {"zsh", zsh_script}};
    struct bytes out = BYTES_NONE;

    if (strcmp(c->args.words[0], "names") == 0) {
        return completion_names(c);
    }
    if (strcmp(c->args.words[0], "options") == 0) {
        return completion_options(c);
    }
    for (size_t i = 0; i < sizeof shells / sizeof shells[0]; i++) {
        if (c->args.words_count == 1 && strcmp(c->args.words[0], shells[i].shell) == 0) {
            shells[i].script(&out);
            cli_write(span_bytes(&out));
            bytes_release(&out);
            return CLI_DONE;
        }
    }
    return cli_fail(c, CLI_USAGE, "unknown shell: expected bash or zsh");
}
