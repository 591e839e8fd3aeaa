/* config diff. */
#include <stdio.h>
#include <string.h>

#include "supervisor/cli/verbs.h"

enum cli_exit run_config_diff(struct cli *c)
{
    const struct request r = cli_request(c, c->verb->kind, cli_shard(c));
    json_t *document;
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
