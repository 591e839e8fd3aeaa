/* What came back from the bank: one item of it, by its number. */
#include "supervisor/cli/verbs.h"

enum cli_exit run_item(struct cli *c)
{
    struct aba shard;
    json_t *document;
    uint64_t number;
    if (!cli_aba(c, c->args.words[0], &shard)) {
        return CLI_USAGE;
    }
    if (!args_number(c->args.words[1], &number)) {
        return cli_fail(c, CLI_USAGE, "%.64s: the number of an item is expected, as the lists show it",
                        c->args.words[1]);
    }
    bool is_contest = c->verb->kind == REQUEST_RETURNS_CONTEST;
    bool is_answer = is_contest || c->verb->kind == REQUEST_RETURNS_DISHONOR;
    if (is_answer && c->args.option[OPTION_AS] == NULL) {
        return cli_fail(c, CLI_USAGE, "--as CODE is needed: why it is wrong, from %s ('shardgate help %s')",
                        is_contest ? "R71 to R77" : "R61 to R70", request_kind_name(c->verb->kind));
    }
    if (c->verb->kind != REQUEST_RETURNS_SHOW && !is_answer && c->args.option[OPTION_REASON] == NULL) {
        return cli_fail(c, CLI_USAGE, "--reason TEXT is needed: it stands in the events");
    }
    struct request r = cli_request(c, c->verb->kind, shard);
    cli_argument(c, &r, "id", c->args.words[1]);
    enum cli_exit status = cli_fetch(c, &r, &document);
    if (status == CLI_DONE && !cli_waits(c, document)) {
        cli_show(c, document);
    }
    json_decref(document);
    return status;
}
