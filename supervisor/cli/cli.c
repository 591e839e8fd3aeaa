/* One run of the tool. */
#include "supervisor/cli/cli.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "supervisor/base/memory.h"
#include "supervisor/cli/grammar.h"
#include "supervisor/cli/interrupt.h"
#include "supervisor/cli/output/sentence.h"
#include "supervisor/cli/verbs.h"
#include "supervisor/net/tls.h"
#include "supervisor/verbs/table.h"

#define VERB(text, group, ...) {.name = (text), __VA_ARGS__},
#define CLI(where, function, shown) .run = (function), .layout = (shown),
#define SAYS_BY(function) .say = (function),
/* In the order of verb_specs. */
static const struct command_line {
    const char *name;
    enum cli_exit (*run)(struct cli *c);
    const struct layout *layout; /* NULL: the answer's fields, if the verb does not print by itself. */
    void (*say)(const struct cli *c, const json_t *answer, struct bytes *out);
} commands[] = {
#include "supervisor/verbs/verbs.def"
};

static enum cli_exit find_verb(struct cli *c)
{
    struct args *a = &c->args;
    struct bytes help = BYTES_NONE;
    char why[256];
    size_t used = 0;

    if (a->words_count == 0) {
        bool wanted = a->option[OPTION_HELP] != NULL;
        help_overview(&help);
        (void)fwrite(help.p, 1, help.n, wanted ? stdout : stderr);
        bytes_release(&help);
        return wanted ? CLI_DONE : CLI_USAGE;
    }
    c->verb = grammar_find(a->words, a->words_count, &c->name, &used);
    if (c->verb == NULL) {
        grammar_explain(a->words, a->words_count, why, sizeof why);
        return cli_fail(c, CLI_USAGE, "%s", why);
    }
    a->words_count -= used;
    memmove(a->words, a->words + used, a->words_count * sizeof a->words[0]);
    return CLI_DONE;
}

static enum cli_exit check_csv(const struct cli *c)
{
    bool is_list = !c->layout->is_record || c->args.option[OPTION_MEMBERS] != NULL;
    if (c->args.output == OUTPUT_CSV && (!is_list || verb_is_change(verb_facts(c->verb->kind)))) {
        return cli_fail(c, CLI_USAGE,
                        "-o csv is only for lists, and this command does not print one. Use -o json");
    }
    return CLI_DONE;
}

/* apply --check, doctor --config, backup restore without --shard: these of a verb need no cluster. */
static bool is_alone(const struct cli *c)
{
    return (c->verb->kind == REQUEST_APPLY && c->args.option[OPTION_CHECK] != NULL &&
            c->args.option[OPTION_SERVER_SIDE] == NULL) ||
           (c->verb->kind == REQUEST_DOCTOR && c->args.option[OPTION_CONFIG] != NULL) ||
           (c->verb->kind == REQUEST_BACKUP_RESTORE && c->args.option[OPTION_SHARD] == NULL);
}

static enum cli_exit check_cluster(const struct cli *c)
{
    if (is_alone(c) || c->verb->where == VERB_ALONE || c->args.option[OPTION_DATA_DIR] != NULL ||
        cli_addresses(c) != NULL) {
        return CLI_DONE;
    }
    return cli_fail(c, CLI_USAGE,
                    "no cluster is configured. Give node addresses with --connect ADDR[,ADDR...] or "
                    "SHARDGATE_CONNECT, or use a client configuration (see 'shardgate help init')%s",
                    c->verb->where == VERB_BOTH ? ". To read a data directory, use --data-dir" : "");
}

static enum cli_exit run(struct cli *c)
{
    const struct command_line *command = &commands[c->verb - verb_specs];

    if (c->args.option[OPTION_HELP] != NULL) {
        struct bytes help = BYTES_NONE;
        help_verb(c->verb, c->name, &help);
        cli_write(span_bytes(&help));
        bytes_release(&help);
        return CLI_DONE;
    }
    c->layout = command->layout != NULL ? command->layout : &layout_record;
    c->say = command->say;
    enum cli_exit status = grammar_check(c);
    status = status == CLI_DONE ? check_csv(c) : status;
    status = status == CLI_DONE && !is_alone(c) ? cli_choose(c) : status;
    status = status == CLI_DONE ? check_cluster(c) : status;
    return status == CLI_DONE ? command->run(c) : status;
}

/* A file that is opened later must not become standard input or output. Each of these fails as a closed one does. */
static void fill_closed_descriptors(void)
{
    for (int fd = STDIN_FILENO; fd <= STDERR_FILENO; fd++) {
        if (fcntl(fd, F_GETFD) < 0) {
            (void)open("/dev/null", fd == STDIN_FILENO ? O_WRONLY : O_RDONLY);
        }
    }
}

enum cli_exit cli_main(int argc, char **argv)
{
    struct cli c = {.arena = ARENA_INIT};
    char why[256];
    enum cli_exit status;

    fill_closed_descriptors();
    memory_begin();
    tzset();
    if (argc == 2 && strcmp(argv[1], "--version") == 0) {
        argv[1] += strlen("--"); /* The verb, as people type it for any program. */
    }
    if (args_parse(argc, argv, &c.args, why, sizeof why) != SG_OK) {
        status = cli_fail(&c, CLI_USAGE, "%s", why);
    } else {
        cli_begin_time(&c);
        status = find_verb(&c);
    }
    if (c.verb != NULL) {
        status = run(&c);
    }
    client_free(c.client);
    tls_identity_unref(c.access.tls);
    explicit_bzero(c.token, sizeof c.token);
    interrupt_end();
    arena_release(&c.arena);
    if ((fflush(stdout) != 0 || ferror(stdout) != 0) && status == CLI_DONE) {
        status = cli_fail(&c, CLI_FAILED, "cannot write the output: %s", strerror(errno));
    }
    cli_errors_end(&c, status);
    return status;
}
