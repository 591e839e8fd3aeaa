/* config, shards create, shards retire: earlier versions of the configuration, and one shard without a file. */
#include <stdio.h>
#include <string.h>

#include "supervisor/cli/verbs.h"

#define NO_SHARD ((struct aba){0})

/* A version by its number. false: said why; exit with CLI_USAGE. */
static bool is_version(const struct cli *c, const char *text)
{
    uint64_t n;
    if (args_number(text, &n) && n > 0) {
        return true;
    }
    (void)cli_fail(c, CLI_USAGE,
                   "%.64s: a version is named by its number: 'shardgate config history' lists them", text);
    return false;
}

enum cli_exit run_config_show(struct cli *c)
{
    struct request r = cli_request(c, REQUEST_CONFIG_SHOW, NO_SHARD);
    if (!is_version(c, c->args.words[0])) {
        return CLI_USAGE;
    }
    cli_argument(c, &r, "version", c->args.words[0]);
    return cli_show_yaml(c, &r);
}

enum cli_exit run_config_diff(struct cli *c)
{
    static const char *const names[] = {"from", "to"};
    struct request r = cli_request(c, REQUEST_CONFIG_DIFF, NO_SHARD);
    size_t count = c->args.words_count;
    json_t *document;

    CHECK(count <= sizeof names / sizeof names[0]);
    for (size_t i = 0; i < count; i++) {
        if (!is_version(c, c->args.words[i])) {
            return CLI_USAGE;
        }
        cli_argument(c, &r, names[i], c->args.words[i]);
    }
    enum cli_exit status = cli_fetch(c, &r, &document);
    if (status != CLI_DONE) {
        return status;
    }
    if (c->args.output != OUTPUT_TEXT) {
        cli_show(c, document);
    } else if (json_array_size(json_object_get(document, "changes")) == 0) {
        (void)puts("no differences");
    } else {
        cli_show_changes(document);
    }
    json_decref(document);
    return CLI_DONE;
}

enum cli_exit run_config_rollback(struct cli *c)
{
    struct request r = cli_request(c, REQUEST_CONFIG_ROLLBACK, NO_SHARD);
    if (!is_version(c, c->args.words[0])) {
        return CLI_USAGE;
    }
    cli_argument(c, &r, "version", c->args.words[0]);
    return cli_carry_out(c, &r, NULL, NULL);
}

enum cli_exit run_shard_settings(struct cli *c)
{
    const char *like = c->args.option[OPTION_LIKE];
    const char *nodes = c->args.option[OPTION_NODES];
    struct aba shard;
    struct aba template;

    if (!cli_aba(c, c->args.words[0], &shard) || (like != NULL && !cli_aba(c, like, &template))) {
        return CLI_USAGE;
    }
    if (c->verb->kind == REQUEST_SHARDS_CREATE && like == NULL) {
        return cli_fail(
            c, CLI_USAGE,
            "--like ABA is needed: the new routing number gets the settings of that one, but for what "
            "you say; 'shardgate apply' takes all of them from a file");
    }
    struct request r = cli_request(c, c->verb->kind, shard);
    if (nodes != NULL) {
        cli_argument(c, &r, "replicas", nodes);
    }
    return cli_carry_out(c, &r, NULL, NULL);
}
