/* Commands that are printed in docs/: the tool takes each of them, and those that need no cluster do and print what is
 * said there. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <dirent.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "proto/base/bytes.h"
#include "supervisor/cli/verbs.h"
#include "supervisor/config/text_file.h"
#include "tests/support/cli_run.h"

#define TOP SHARDGATE_TEST_DIR "/../"
#define WORDS_MAX 32
#define LINE_SIZE 1024

/* One line of a document that begins with the tool's name. */
struct printed {
    const char *file;
    unsigned line;
    char text[LINE_SIZE]; /* Cut into its words. */
    char *words[WORDS_MAX + 1];
    int count;
    bool has_output; /* "$ " stood before it: what follows is what it prints, */
    char output[8192];
};

/* As a shell does, as far as documents need it: quotes, and what ends a command. */
static void cut(struct printed *p)
{
    char *to = p->text;
    const char *from = p->text;

    p->count = 0;
    while (*from != '\0') {
        from += strspn(from, " ");
        if (*from == '\0' || strchr("#|>;&", *from) != NULL) {
            break;
        }
        assert_true(p->count < WORDS_MAX);
        char *word = to;
        char quote = '\0';
        for (; *from != '\0' && (quote != '\0' || *from != ' '); from++) {
            if (quote == *from || (quote == '\0' && (*from == '"' || *from == '\''))) {
                quote = quote == '\0' ? *from : '\0';
            } else {
                *to++ = *from;
            }
        }
        from += *from == ' ';
        *to++ = '\0';
        p->words[p->count++] = word;
    }
    p->words[p->count] = NULL;
}

/* What the tool itself says begins with its name, too: "shardgate files cancel: too late". */
static bool is_said(const struct printed *p)
{
    bool is_found = false;
    for (int i = 1; i < p->count && i < 4; i++) {
        size_t n = strlen(p->words[i]);
        is_found = is_found || (n > 1 && p->words[i][n - 1] == ':');
    }
    return is_found;
}

/* --- Would the tool take it? --------------------------------------------------------------------------- */

static const struct verb_spec *judge(const struct printed *p, struct args *args)
{
    struct cli c;
    char *words[sizeof p->words / sizeof p->words[0]] = {NULL};

    for (int i = 0; i < p->count; i++) { /* Documents may show placeholders. */
        words[i] = strcmp(p->words[i], "ABA") == 0 ? "231380104"
                   : strcmp(p->words[i], "N") == 0 ? "1"
                                                   : p->words[i];
    }
    if (!cli_takes(p->count, words, &c)) {
        fail_msg("%s:%u: the tool does not take this command", p->file, p->line);
    }
    *args = c.args;
    return c.verb;
}

/* --- Does it do what is said? ---------------------------------------------------------------------------- */

static bool needs_no_cluster(const struct verb_spec *v, const struct args *args)
{
    return (v->where == VERB_ALONE && v->kind == REQUEST_NONE) ||
           (v->kind == REQUEST_APPLY && args->option[OPTION_CHECK] != NULL &&
            args->option[OPTION_SERVER_SIDE] == NULL) ||
           (v->kind == REQUEST_DOCTOR && args->option[OPTION_CONFIG] != NULL);
}

/* Files are there if they are among the examples; a path from the root is a node's, and not this machine's. */
static bool has_files(const struct printed *p)
{
    for (int i = 1; i < p->count; i++) {
        const char *end = strrchr(p->words[i], '.');
        bool is_file = end != NULL && (strcmp(end, ".ach") == 0 || strcmp(end, ".yaml") == 0 ||
                                       strcmp(end, ".jsonl") == 0 || strcmp(end, ".json") == 0);
        if (p->words[i][0] == '/' || (is_file && access(p->words[i], R_OK) != 0)) {
            return false;
        }
    }
    return true;
}

static void run(struct cli_run *f, const struct printed *p)
{
    const char *line[CLI_RUN_WORDS + 1] = {NULL};
    assert_true(p->count <= CLI_RUN_WORDS);
    for (int i = 1; i < p->count; i++) {
        line[i - 1] = p->words[i];
    }
    enum cli_exit status = cli_run(f, line);
    if (status == CLI_USAGE) {
        fail_msg("%s:%u: %s", p->file, p->line, f->errors);
    }
    if (p->has_output && strcmp(f->output, p->output) != 0) {
        fail_msg("%s:%u: it prints\n%s\nand not\n%s", p->file, p->line, f->output, p->output);
    }
}

/* --- Documents --------------------------------------------------------------------------------------------- */

/* Up to the end of the line that text is in. */
static size_t line_size(const char *text)
{
    return strcspn(text, "\n");
}

static void take_output(struct printed *p, const char *from)
{
    size_t n = 0;
    while (*from != '\0' && strncmp(from, "$ ", 2) != 0 && strncmp(from, "```", 3) != 0) {
        size_t size = line_size(from) + 1;
        assert_true(n + size < sizeof p->output);
        memcpy(p->output + n, from, size);
        n += size;
        from += size;
    }
    p->output[n] = '\0';
}

/* Returns how many commands were run. */
static unsigned read_document(struct cli_run *f, const char *path)
{
    struct bytes text = BYTES_NONE;
    struct printed *p = calloc(1, sizeof *p);
    char why[512];
    bool is_code = false;
    unsigned ran = 0;

    assert_non_null(p);
    assert_int_equal(text_file_read(path, &text, why, sizeof why), SG_OK);
    bytes_append(&text, "", 1);
    p->file = path;
    p->line = 1;
    for (const char *at = (const char *)text.p; *at != '\0';
         at += line_size(at) + (at[line_size(at)] == '\n')) {
        size_t indent = strspn(at, " ");
        const char *begin = at + indent;
        struct args args;
        is_code = is_code != (strncmp(at, "```", 3) == 0);
        p->has_output = strncmp(begin, "$ ", 2) == 0;
        begin += p->has_output ? 2 : 0;
        if ((is_code || indent >= 4) && strncmp(begin, "shardgate ", 10) == 0 &&
            strncmp(begin, "shardgate COMMAND", 17) != 0) {
            (void)snprintf(p->text, sizeof p->text, "%.*s", (int)line_size(begin), begin);
            cut(p);
            if (!is_said(p)) {
                const struct verb_spec *v = judge(p, &args);
                if (needs_no_cluster(v, &args) && has_files(p)) {
                    if (p->has_output) {
                        take_output(p, at + line_size(at) + 1);
                    }
                    run(f, p);
                    ran++;
                }
            }
        }
        p->line++;
    }
    bytes_release(&text);
    free(p);
    return ran;
}

static void copy_examples(void)
{
    static const char *const names[] = {"cluster.yaml", "payments.jsonl", "n1.yaml"};
    for (size_t i = 0; i < sizeof names / sizeof names[0]; i++) {
        char path[512];
        char why[512];
        struct bytes text = BYTES_NONE;
        (void)snprintf(path, sizeof path, TOP "docs/examples/%s", names[i]);
        assert_int_equal(text_file_read(path, &text, why, sizeof why), SG_OK);
        FILE *file = fopen(names[i], "w");
        assert_non_null(file);
        assert_int_equal(fwrite(text.p, 1, text.n, file), text.n);
        assert_int_equal(fclose(file), 0);
        bytes_release(&text);
    }
}

static void commands_in_documents_work(void **state)
{
    static const char *const folders[] = {TOP "docs", TOP "docs/design", TOP "docs/runbooks"};
    struct cli_run *f = *state;
    char before[1024];
    unsigned ran = 0;

    assert_non_null(getcwd(before, sizeof before));
    assert_int_equal(chdir(f->dir.path), 0);
    copy_examples();
    for (size_t i = 0; i < sizeof folders / sizeof folders[0]; i++) {
        DIR *folder = opendir(folders[i]);
        assert_non_null(folder);
        for (const struct dirent *e; (e = readdir(folder)) != NULL;) {
            const char *end = strrchr(e->d_name, '.');
            if (end != NULL && strcmp(end, ".md") == 0) {
                char path[1024];
                (void)snprintf(path, sizeof path, "%s/%s", folders[i], e->d_name);
                ran += read_document(f, path);
            }
        }
        assert_int_equal(closedir(folder), 0);
    }
    assert_int_equal(chdir(before), 0);
    assert_true(ran >= 3); /* Else it looks in the wrong place. */
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(commands_in_documents_work, cli_run_make, cli_run_drop),
    };
    return cmocka_run_group_tests(tests, cli_run_open, cli_run_close);
}
