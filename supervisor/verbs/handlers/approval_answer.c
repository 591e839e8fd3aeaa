/* What the answer to an approval says about the approved change. */
#include "supervisor/verbs/json.h"

/* Return what remains to be done after a proposal of this kind is approved, or NULL if nothing does. */
static const char *next_step(enum request_kind proposed)
{
    if (proposed == REQUEST_BACKUP_RESTORE) {
        return "Nothing is restored yet. Run the same 'shardgate backup restore' command again to start the "
               "restore";
    }
    if (proposed == REQUEST_INBOUND_PUT) {
        return "To import the file, run the same 'shardgate inbound put' command again within an hour";
    }
    if (proposed == REQUEST_NODES_ADD || proposed == REQUEST_NODES_REMOVE ||
        proposed == REQUEST_NODES_REPLACE) {
        return "The operation runs in the background. Follow it with 'shardgate op list'";
    }
    return NULL;
}

void proposal_describe(const struct call *c, json_t *answer)
{
    if (c->request.kind != REQUEST_PROPOSALS_APPROVE) {
        return;
    }
    view_add(answer, "verb", json_string(request_kind_name(c->exec.proposed)));
    if (next_step(c->exec.proposed) != NULL) {
        view_add(answer, "next_step", json_string(next_step(c->exec.proposed)));
    }
}
