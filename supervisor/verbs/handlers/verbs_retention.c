/* What an archive has may go. */
#include "supervisor/verbs/json.h"
#include "supervisor/verbs/verbs.h"

/* Who made an archive has read it back. */
bool retention_fill(struct call *c, struct lane_slot *s, struct command *out)
{
    (void)s;
    struct exported *to = &out->expire.exported;
    out->kind = COMMAND_EXPIRE;
    out->by = span_str(c->name);
    out->expire.manifest = request_arg(&c->request, "manifest");
    if (out->expire.manifest.n != SHA256_SIZE) {
        call_fail(c, SG_INVALID,
                  "manifest: must be the 32-byte SHA-256 of the archive's SHA256SUMS file. Use 'shardgate "
                  "archive create', which computes it");
        return false;
    }
    return call_number(c, "file", 0, &to->file) && call_number(c, "event", 0, &to->event) &&
           call_number(c, "inbound", 0, &to->inbound) && call_number(c, "item", 0, &to->item);
}
