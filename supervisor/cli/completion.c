/* completion: what a shell needs to know of the verbs. */
#include <string.h>

#include "supervisor/cli/verbs.h"

static size_t first_size(const char *name)
{
    return strcspn(name, " ");
}

/* Each first word once: not all verbs of a family stand together. */
static bool is_new_first(size_t i)
{
    size_t n = first_size(verbs[i].name);
    for (size_t k = 0; k < i; k++) {
        if (first_size(verbs[k].name) == n && memcmp(verbs[k].name, verbs[i].name, n) == 0) {
            return false;
        }
    }
    return true;
}

/* Does verb k have the first word of verb i, and a second one? */
static bool is_second(size_t i, size_t k)
{
    size_t n = first_size(verbs[i].name);
    return strncmp(verbs[k].name, verbs[i].name, n) == 0 && verbs[k].name[n] == ' ';
}

/* --- bash --------------------------------------------------------------------------------------- */

static void bash_family(size_t i, struct bytes *out)
{
    size_t n = first_size(verbs[i].name);

    if (!is_second(i, i)) {
        return;
    }
    bytes_printf(out, "        %.*s) words='", (int)n, verbs[i].name);
    for (size_t k = i; k < verbs_count; k++) {
        if (is_second(i, k)) {
            bytes_printf(out, "%s%s", k == i ? "" : " ", verbs[k].name + n + 1);
        }
    }
    bytes_printf(out, "' ;;\n");
}

static void bash_script(struct bytes *out)
{
    const struct option_row *rows = args_options();

    bytes_printf(out, "_shardgate() {\n    local words='' current=${COMP_WORDS[COMP_CWORD]}\n"
                      "    if [[ $current == -* ]]; then\n        words='");
    for (unsigned i = 0; i < OPTIONS; i++) {
        bytes_printf(out, "%s--%s", i == 0 ? "" : " ", rows[i].name);
    }
    bytes_printf(out, "'\n    elif ((COMP_CWORD == 1)); then\n        words='");
    for (size_t i = 0; i < verbs_count; i++) {
        if (is_new_first(i)) {
            bytes_printf(out, "%s%.*s", i == 0 ? "" : " ", (int)first_size(verbs[i].name), verbs[i].name);
        }
    }
    bytes_printf(out, "'\n    elif ((COMP_CWORD == 2)); then\n        case ${COMP_WORDS[1]} in\n");
    for (size_t i = 0; i < verbs_count; i++) {
        if (is_new_first(i)) {
            bash_family(i, out);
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
static void zsh_word(const char *before, const char *word, size_t n, const char *help, struct bytes *out)
{
    bytes_printf(out, " '%s%.*s:", before, (int)n, word);
    for (; *help != '\0'; help++) {
        if (*help == '\'') {
            bytes_printf(out, "'\\'"); /* Out of the quotes, a quote, and the next one leads in again. */
        }
        bytes_append(out, help, 1);
    }
    bytes_printf(out, "'");
}

static void zsh_family(size_t i, struct bytes *out)
{
    size_t n = first_size(verbs[i].name);

    if (!is_second(i, i)) {
        return;
    }
    bytes_printf(out, "        %.*s) rows=(", (int)n, verbs[i].name);
    for (size_t k = i; k < verbs_count; k++) {
        if (is_second(i, k)) {
            const char *second = verbs[k].name + n + 1;
            zsh_word("", second, strlen(second), verbs[k].help, out);
        }
    }
    bytes_printf(out, ") ;;\n");
}

static void zsh_script(struct bytes *out)
{
    const struct option_row *rows = args_options();

    bytes_printf(out, "#compdef shardgate\n_shardgate() {\n    local -a rows\n"
                      "    if [[ $PREFIX == -* ]]; then\n        rows=(");
    for (unsigned i = 0; i < OPTIONS; i++) {
        zsh_word("--", rows[i].name, strlen(rows[i].name), rows[i].help, out);
    }
    bytes_printf(out, ")\n    elif ((CURRENT == 2)); then\n        rows=(");
    for (size_t i = 0; i < verbs_count; i++) {
        if (is_new_first(i)) {
            zsh_word("", verbs[i].name, first_size(verbs[i].name), is_second(i, i) ? "..." : verbs[i].help,
                     out);
        }
    }
    bytes_printf(out, ")\n    elif ((CURRENT == 3)); then\n        case $words[2] in\n");
    for (size_t i = 0; i < verbs_count; i++) {
        if (is_new_first(i)) {
            zsh_family(i, out);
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
    for (size_t i = 0; i < sizeof shells / sizeof shells[0]; i++) {
        if (c->args.words_count == 1 && strcmp(c->args.words[0], shells[i].shell) == 0) {
            shells[i].script(&out);
            cli_write(span_bytes(&out));
            bytes_release(&out);
            return CLI_DONE;
        }
    }
    return cli_fail(c, CLI_USAGE, "known are bash and zsh");
}
