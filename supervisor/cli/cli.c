/* One run of the tool. */
#include "supervisor/cli/cli.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "proto/rows.h"
#include "supervisor/cli/interrupt.h"
#include "supervisor/cli/verbs.h"
#include "supervisor/client/client.h"
#include "supervisor/base/memory.h"
#include "supervisor/net/tls.h"

#define COMMON_OPTIONS                                                                      \
    (OPTION_BIT(OPTION_CONNECT) | OPTION_BIT(OPTION_CLUSTER) | OPTION_BIT(OPTION_TIMEOUT) | \
     OPTION_BIT(OPTION_OUTPUT) | OPTION_BIT(OPTION_HELP))

static enum cli_exit find_verb(struct cli *c)
{
    struct args *a = &c->args;
    struct bytes help = BYTES_NONE;
    char why[256];
    size_t used = 0;
    const struct cli_verb *v;

    if (a->words_count == 0) {
        bool wanted = a->option[OPTION_HELP] != NULL;
        help_text(NULL, &help);
        (void)fwrite(help.p, 1, help.n, wanted ? stdout : stderr);
        bytes_release(&help);
        return wanted ? CLI_DONE : CLI_USAGE;
    }
    v = verbs_find(a->words, a->words_count, &used);
    if (v == NULL) {
        verbs_explain(a->words, a->words_count, why, sizeof why);
        return cli_fail(c, CLI_USAGE, "%s", why);
    }
    a->words_count -= used;
    memmove(a->words, a->words + used, a->words_count * sizeof a->words[0]);
    c->verb = v;
    return CLI_DONE;
}

static enum cli_exit check_options(const struct cli *c)
{
    const struct cli_verb *v = c->verb;
    uint64_t allowed = v->options | COMMON_OPTIONS |
                       (v->where == VERB_BOTH ? OPTION_BIT(OPTION_DATA_DIR) | OPTION_BIT(OPTION_ARCHIVE) |
                                                    OPTION_BIT(OPTION_KEY_FILE)
                                              : 0);
    uint64_t foreign = args_given(&c->args) & ~allowed;

    if (foreign == OPTION_BIT(OPTION_DATA_DIR)) {
        return cli_fail(c, CLI_USAGE, "needs a running node: it cannot be done on a data directory");
    }
    for (unsigned i = 0; i < OPTIONS; i++) {
        if ((foreign & OPTION_BIT(i)) != 0) {
            return cli_fail(c, CLI_USAGE, "takes no --%s: see 'shardgate help %s'", args_options()[i].name,
                            v->name);
        }
    }
    if (v->where == VERB_BOTH && c->args.option[OPTION_KEY_FILE] != NULL &&
        c->args.option[OPTION_DATA_DIR] == NULL) {
        return cli_fail(c, CLI_USAGE, "--key-file is for --data-dir: nodes have their keys");
    }
    if (c->args.option[OPTION_DATA_DIR] != NULL && c->args.option[OPTION_CONNECT] != NULL) {
        return cli_fail(c, CLI_USAGE, "either --connect or --data-dir, not both");
    }
    return CLI_DONE;
}

static enum cli_exit check_words(const struct cli *c)
{
    const struct cli_verb *v = c->verb;

    if (c->args.words_count >= v->words_min && c->args.words_count <= v->words_max) {
        return CLI_DONE;
    }
    if (c->args.words_count < v->words_min) {
        return cli_fail(c, CLI_USAGE, "something is missing: usage: shardgate %s %s: see 'shardgate help %s'",
                        v->name, v->words, v->name);
    }
    if (v->words_max == 0 && (v->options & OPTION_BIT(OPTION_FILE)) != 0) {
        return cli_fail(c, CLI_USAGE, "a file is named with -f: shardgate %s -f %.200s", v->name,
                        c->args.words[0]);
    }
    return cli_fail(c, CLI_USAGE, "%.64s is too much: usage: shardgate %s%s%s: see 'shardgate help %s'",
                    c->args.words[v->words_max], v->name, v->words[0] == '\0' ? "" : " ", v->words, v->name);
}

static enum cli_exit check_numbers(const struct cli *c)
{
    static const struct {
        enum cli_option option;
        uint64_t from, to;
    } numbers[] = {{OPTION_LIMIT, 1, INT64_MAX},
                   {OPTION_FROM, 0, INT64_MAX},
                   {OPTION_TO, 0, INT64_MAX},
                   {OPTION_TAIL, 0, LIST_ROWS_MAX},
                   {OPTION_CLIENTS, 1, CLI_QUESTIONS_INFLIGHT_MAX}};

    for (size_t i = 0; i < sizeof numbers / sizeof numbers[0]; i++) {
        const char *text = c->args.option[numbers[i].option];
        uint64_t n;
        bool is_end = numbers[i].option == OPTION_FROM || numbers[i].option == OPTION_TO;
        if (is_end && (c->verb->kind == REQUEST_LEADER_TRANSFER || c->verb->kind == REQUEST_REPLICA_MOVE ||
                       c->verb->kind == REQUEST_SHARDS_PIN)) {
            continue; /* A node. */
        }
        if (text != NULL && (!args_number(text, &n) || n < numbers[i].from || n > numbers[i].to)) {
            return cli_fail(c, CLI_USAGE, "--%s %.64s: a number from %llu to %llu is expected",
                            args_options()[numbers[i].option].name, text, (unsigned long long)numbers[i].from,
                            (unsigned long long)numbers[i].to);
        }
    }
    return CLI_DONE;
}

static enum cli_exit check_texts(const struct cli *c)
{
    const char *state = c->args.option[OPTION_STATE];
    const char *reason = c->args.option[OPTION_REASON];
    bool is_known = state == NULL || transfer_state_is_told(span_str(state));

    for (unsigned i = 1; i < TRANSFER_STATES && !is_known; i++) {
        is_known = strcmp(state, transfer_state_name((enum transfer_state)i)) == 0;
    }
    if (!is_known) {
        return cli_fail(c, CLI_USAGE,
                        "--state %.64s: one of pending, in_file, cancelled, held, quarantined, returned, "
                        "prenote_failed, changed, reconciled is expected",
                        state);
    }
    if (reason != NULL && strlen(reason) > REASON_SIZE_MAX) {
        return cli_fail(c, CLI_USAGE, "--reason: at most %d characters are kept", REASON_SIZE_MAX);
    }
    if (c->args.option[OPTION_NODE] != NULL && c->args.option[OPTION_DATA_DIR] != NULL) {
        return cli_fail(c, CLI_USAGE, "--node: who leads cannot be seen in a data directory");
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
    return cli_fail(
        c, CLI_USAGE,
        "which cluster? name its nodes with --connect ADDR[,ADDR...] or SHARDGATE_CONNECT, or write it "
        "into the tool's configuration ('shardgate help init')%s",
        c->verb->where == VERB_BOTH ? ", or a data directory with --data-dir" : "");
}

/* What reads a data directory reads an archive, too, which says itself what it is. */
static void take_archive(struct cli *c)
{
    if (c->verb->where == VERB_BOTH && c->args.option[OPTION_ARCHIVE] != NULL) {
        c->args.option[OPTION_DATA_DIR] = c->args.option[OPTION_ARCHIVE];
    }
}

static enum cli_exit run(struct cli *c)
{
    static enum cli_exit (*const checks[])(const struct cli *c) = {check_options, check_words, check_numbers,
                                                                   check_texts, check_cluster};
    struct bytes help = BYTES_NONE;
    enum cli_exit status = CLI_DONE;

    if (c->args.option[OPTION_HELP] != NULL) {
        help_text(c->verb, &help);
        cli_write(span_bytes(&help));
        bytes_release(&help);
        return CLI_DONE;
    }
    take_archive(c);
    status = is_alone(c) ? CLI_DONE : cli_choose(c);
    for (size_t i = 0; status == CLI_DONE && i < sizeof checks / sizeof checks[0]; i++) {
        status = checks[i](c);
    }
    return status == CLI_DONE ? c->verb->run(c) : status;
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
        return cli_fail(&c, CLI_USAGE, "%s", why);
    }
    cli_begin_time(&c);
    status = find_verb(&c);
    if (c.verb != NULL) {
        status = run(&c);
    }
    client_free(c.client);
    tls_identity_unref(c.access.tls);
    explicit_bzero(c.token, sizeof c.token);
    interrupt_end();
    arena_release(&c.arena);
    if ((fflush(stdout) != 0 || ferror(stdout) != 0) && status == CLI_DONE) {
        status = cli_fail(&c, CLI_FAILED, "the output could not be written: %s", strerror(errno));
    }
    return status;
}
