/* A data directory by itself, whose node may run, or may be long dead: journal dump, journal check. */
#include "supervisor/cli/offline/offline.h"
#include "supervisor/cli/verbs.h"

#define NO_SHARD ((struct aba){0})

static const struct column groups[] = {
    {"GROUP", "group", CELL_TEXT},
    {"LANE", "lane", CELL_NUMBER},
    {"STATE", "state", CELL_TEXT},
    {"TERM", "term", CELL_NUMBER},
    {"FIRST", "first_index", CELL_NUMBER},
    {"LAST", "last_index", CELL_NUMBER},
    {"APPLIED", "applied_index", CELL_NUMBER},
    {"WHY", "why", CELL_TEXT},
};
static const struct column damaged[] = {{"LANE", "lane", CELL_TEXT}, {"DAMAGE", "text", CELL_TEXT}};
const struct layout layout_journal_check = {
    false,
    {{"groups", NULL, groups, sizeof groups / sizeof groups[0]},
     {"damaged", "damaged", damaged, sizeof damaged / sizeof damaged[0]}},
    2};

/* Where something is damaged, what is left is shown, too. */
static enum cli_exit show(struct cli *c, const struct request *r, const char *dir)
{
    struct reply reply;
    enum sg_err err = offline_call(dir, r, &c->arena, &reply);
    json_t *document = reply.json.n == 0 ? NULL : cli_document(c, &reply);

    if (document != NULL) {
        cli_show(c, document);
    }
    json_decref(document);
    return err == SG_OK ? CLI_DONE : cli_fail_err(c, err, reply.text);
}

enum cli_exit run_journal_dump(struct cli *c)
{
    const struct request r = cli_request(c, REQUEST_NONE, NO_SHARD);
    return show(c, &r, c->args.words[0]);
}

enum cli_exit run_journal_check(struct cli *c)
{
    struct request r = cli_request(c, REQUEST_NONE, NO_SHARD);
    cli_argument(c, &r, OFFLINE_CHECK, "true");
    return show(c, &r, c->args.words[0]);
}
