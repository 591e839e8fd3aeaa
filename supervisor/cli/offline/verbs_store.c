/* What lies on a node's disk: reading all of it, and giving room back. */
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "storage/lmdb/lmdb_kv.h"
#include "supervisor/cli/verbs.h"

#define PATH_SIZE 4096

static const struct column checked[] = {
    {"SHARD", "routing_number", CELL_TEXT},
    {"WHAT", "what", CELL_TEXT},
    {"COUNT", "count", CELL_NUMBER},
    {"OK", "ok", CELL_TEXT},
    {"WHY", "text", CELL_TEXT},
};
const struct layout layout_fsck = {
    false, {{"checked", NULL, checked, sizeof checked / sizeof checked[0]}}, 1};

/* --- fsck ---------------------------------------------------------------------------------------- */

/* The rows of one routing number into all's. Returns whether all is well. */
static bool take(json_t *all, const json_t *one)
{
    bool is_well = true;
    size_t i;
    json_t *row;
    json_array_foreach(json_object_get(one, "checked"), i, row)
    {
        is_well = is_well && json_is_true(json_object_get(row, "ok"));
        CHECK(json_array_append(all, row) == 0);
    }
    return is_well;
}

enum cli_exit run_fsck(struct cli *c)
{
    struct aba one = {0};
    struct aba *shards = &one;
    size_t count = 1;
    bool is_well = true;
    enum cli_exit status = CLI_DONE;
    if (c->args.words_count > 0 && c->args.option[OPTION_ALL] != NULL) {
        return cli_fail(c, CLI_USAGE, "give a routing number or --all, but not both");
    }
    if (c->args.words_count > 0 && !cli_aba(c, c->args.words[0], &one)) {
        return CLI_USAGE;
    }
    if (one.n == 0) {
        status = cli_shards(c, &shards, &count);
    }
    json_t *all = json_array();
    for (size_t i = 0; i < count; i++) {
        const struct request r = {.kind = REQUEST_FSCK, .routing_number = shards[i]};
        json_t *document = NULL;
        cli_begin_time(c);
        enum cli_exit asked = cli_fetch(c, &r, &document);
        is_well = take(all, document) && is_well;
        status = status == CLI_DONE ? asked : status;
        json_decref(document);
    }
    json_t *o = json_pack("{s:i,s:o}", "v", 1, "checked", all);
    CHECK(o != NULL);
    cli_show(c, o);
    json_decref(o);
    return status != CLI_DONE || is_well ? status
                                         : cli_fail(c, CLI_CORRUPT,
                                                    "the check found the damage listed above. A running node "
                                                    "repairs it automatically from the other replicas");
}

/* --- compact --------------------------------------------------------------------------------------- */

enum cli_exit run_compact(struct cli *c)
{
    const char *dir = c->args.option[OPTION_DATA_DIR];
    char path[PATH_SIZE];
    char why[512];
    size_t lanes = 0;
    uint64_t before = 0;
    uint64_t after = 0;
    while (snprintf(path, sizeof path, "%s/lane-%zu", dir, lanes) < PATH_SIZE && access(path, F_OK) == 0) {
        uint64_t was = 0;
        uint64_t is = 0;
        enum sg_err err = lmdb_kv_compact(path, &was, &is, why, sizeof why);
        if (err != SG_OK) {
            return cli_fail(c, err == SG_BUSY ? CLI_REFUSED : cli_exit_of(err), "%s%s", why,
                            err == SG_BUSY ? ". Drain the node and stop it first" : "");
        }
        before += was;
        after += is;
        lanes++;
    }
    if (lanes == 0) {
        return cli_fail(c, CLI_FAILED,
                        "%s is not a node's data directory (data_dir): it has no lane-0 subdirectory", dir);
    }
    json_t *o = json_pack("{s:i,s:I,s:I,s:I}", "v", 1, "lanes", (json_int_t)lanes, "before_bytes",
                          (json_int_t)before, "after_bytes", (json_int_t)after);
    CHECK(o != NULL);
    cli_show(c, o);
    json_decref(o);
    return CLI_DONE;
}
