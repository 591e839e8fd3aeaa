/* What people do with files that came from the bank: bring one, and have one tried again. */
#include <string.h>

#include "supervisor/verbs/json.h"
#include "supervisor/verbs/verbs.h"

/* The first request about a file begins it, and its answer says under which number; the others bring a piece each. */
static bool fill_put(struct call *c, struct command *out)
{
    struct span sha256 = request_arg(&c->request, "sha256");
    struct span name = request_arg(&c->request, "name");
    bool is_piece = request_arg(&c->request, "file").n > 0;
    uint64_t kind = 0;
    if (sha256.n != SHA256_SIZE || (!is_piece && (name.n == 0 || name.n > INBOUND_NAME_SIZE_MAX))) {
        call_fail(c, SG_INVALID,
                  "inbound put needs a file name of at most %d characters, and the file's SHA-256",
                  INBOUND_NAME_SIZE_MAX);
        return false;
    }
    if (!call_number(c, "kind", INBOUND_AUTO, &kind) || !call_number(c, "from", 0, &out->inbound.from) ||
        !call_number(c, "size", 0, &out->inbound.size_bytes)) {
        return false;
    }
    if (kind >= INBOUND_KINDS) {
        call_fail(c, SG_INVALID, "kind: must be auto, returns, reconciliation, incoming or acks");
        return false;
    }
    memcpy(&out->inbound.sha256, sha256.p, sizeof out->inbound.sha256);
    out->inbound.step = is_piece ? INBOUND_STEP_PIECE : INBOUND_STEP_BEGIN;
    out->inbound.name = is_piece ? SPAN_NONE : name;
    out->inbound.kind = (enum inbound_kind)kind;
    out->inbound.data = is_piece ? request_arg(&c->request, "data") : SPAN_NONE;
    if (out->inbound.data.n > INBOUND_PIECE_BYTES) {
        call_fail(c, SG_TOOBIG, "a chunk must have at most %u bytes. Send the inbound file in smaller chunks",
                  INBOUND_PIECE_BYTES);
        return false;
    }
    return true;
}

bool inbound_fill(struct call *c, struct lane_slot *s, struct command *out)
{
    (void)s;
    out->kind = COMMAND_INBOUND;
    out->by = span_str(c->name);
    if (!call_number(c, "file", 0, &out->inbound.number)) {
        return false;
    }
    if (c->request.kind == REQUEST_INBOUND_PUT) {
        return fill_put(c, out);
    }
    out->inbound.step = INBOUND_STEP_RETRY;
    return true;
}

/* Its answer does not wait for what the bank has: 'inbound list' tells it. */
void verb_inbound_look(struct call *c, struct lane_slot *slot)
{
    char aba[ABA_TEXT_SIZE];
    shard_look_inbound(slot->shard);
    call_document(c, json_pack("{s:i,s:s,s:s}", "v", 1, "routing_number",
                               aba_text(c->request.routing_number, aba), "outcome", "LOOKS"));
}
