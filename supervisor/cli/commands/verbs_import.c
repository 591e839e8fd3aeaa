/* import: the configuration of other software, as ours. */
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#include "supervisor/cli/verbs.h"
#include "supervisor/achgateway/import/gateway_import.h"

static const struct column keys[] = {
    {"KEY", "key", CELL_TEXT},
    {"HERE", "here", CELL_TEXT},
    {"NOTE", "note", CELL_TEXT},
};
const struct layout layout_imported = {false, {{"keys", NULL, keys, sizeof keys / sizeof keys[0]}}, 1};

/* Both or none: a file of an earlier run may have been worked on. */
static enum cli_exit write_both(struct cli *c, const char *dir, const struct gateway_import *i)
{
    char cluster[PATH_SIZE_MAX + 16];
    char node[PATH_SIZE_MAX + 16];
    if (strlen(dir) > PATH_SIZE_MAX) {
        return cli_fail(c, CLI_USAGE, "--out: the path is too long. Choose a shorter directory path");
    }
    (void)snprintf(cluster, sizeof cluster, "%s/cluster.yaml", dir);
    (void)snprintf(node, sizeof node, "%s/node.yaml", dir);
    if (mkdir(dir, 0700) != 0 && errno != EEXIST) {
        return cli_fail(c, CLI_FAILED, "%s: %s", dir, strerror(errno));
    }
    enum cli_exit status = cli_is_free(c, cluster);
    status = status == CLI_DONE ? cli_is_free(c, node) : status;
    status = status == CLI_DONE ? cli_write_file(c, cluster, span_bytes(&i->cluster)) : status;
    return status == CLI_DONE ? cli_write_file(c, node, span_bytes(&i->node)) : status;
}

enum cli_exit run_import_achgateway(struct cli *c)
{
    const char *path = c->args.words[0];
    const char *dir = c->args.option[OPTION_OUT];
    struct gateway_import i;
    struct bytes text = BYTES_NONE;
    char why[512] = "";

    enum cli_exit status = cli_read(c, path, CONFIG_SIZE_MAX_BYTES, &text);
    if (status != CLI_DONE) {
        bytes_release(&text);
        return status;
    }
    if (gateway_import(path, span_bytes(&text), &i, why, sizeof why) != SG_OK) {
        status = cli_fail(c, CLI_FAILED, "%s", why);
    } else if (dir != NULL) {
        status = write_both(c, dir, &i);
    }
    if (status == CLI_DONE) {
        json_t *o = json_pack("{s:i,s:O}", "v", 1, "keys", i.keys);
        CHECK(o != NULL);
        cli_show(c, o);
        json_decref(o);
    }
    gateway_import_release(&i);
    bytes_release(&text);
    return status;
}
