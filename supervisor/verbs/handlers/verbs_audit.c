/* Records of the nodes into the audit trail. On lane 0, this node leads its group. */
#include <string.h>

#include "proto/base/fault.h"
#include "supervisor/node/node_impl.h"
#include "supervisor/verbs/verbs.h"

static void written(struct proposal *p, enum sg_err err)
{
    struct call *c = CONTAINER_OF(p, struct call, exec.proposal);
    struct reply r = {.err = SG_OK};

    if (err == SG_OK || FAULT_BUG("audit-record-lost")) {
        call_reply(c, &r);
    } else {
        /* Repeating is safe: what was taken is passed over. */
        call_retry(c, err == SG_STOPPED ? SG_UNKNOWN : err, sg_err_text(err));
    }
}

void verb_audit_write(struct call *c, struct lane_slot *slot)
{
    struct span encoded = request_arg(&c->request, "command");
    struct arena a = ARENA_INIT;
    struct audit_command command;
    enum sg_err err = audit_command_decode(encoded, &a, &command);

    (void)slot;
    arena_release(&a);
    if (err != SG_OK || command.level > node_level_max(c->node)) {
        call_fail(c, SG_INVALID,
                  "the request does not contain valid audit records. This is an internal request that only "
                  "nodes should send");
        return;
    }
    memset(&c->exec.proposal, 0, sizeof c->exec.proposal);
    c->exec.proposal.command = encoded;
    c->exec.proposal.done = written;
    err = group_propose(c->node->audit.group, &c->exec.proposal);
    if (err != SG_OK) {
        call_retry(c, err, sg_err_text(err));
    }
}
