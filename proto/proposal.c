#include "proto/proposal.h"

#include "catalog.pb-c.h"
#include "proto/codec/wire.h"
#include "proto/catalog_wire.h"
#include "proto/level.h"

const char *proposal_state_name(enum proposal_state s)
{
    static const char *const names[PROPOSAL_STATES] = {"", "open", "approved", "rejected"};
    return (unsigned)s < PROPOSAL_STATES ? names[s] : "";
}

const char *eyes_class_name(enum eyes_class c)
{
    static const char *const names[EYES_CLASSES] = {"apply", "release", "keys", "cancel", "users"};
    return (unsigned)c < EYES_CLASSES ? names[c] : "";
}

#define PROPOSAL_AT(member) offsetof(struct proposal_settings, member)
static const struct wire_field proposal_fields[] = {
    {2, WIRE_SPAN, PROPOSAL_AT(name), 1, NAME_SIZE_MAX},
    {3, WIRE_SPAN, PROPOSAL_AT(by), 1, CALLER_SIZE - 1},
    {4, WIRE_U32, PROPOSAL_AT(verb), 1, REQUEST_KINDS - 1},
    {5, WIRE_U32, PROPOSAL_AT(right), 1, UINT8_MAX},
    {6, WIRE_I64, PROPOSAL_AT(made_ms), 0, INT64_MAX},
    {7, WIRE_I64, PROPOSAL_AT(expires_ms), 0, INT64_MAX},
    {8, WIRE_U64, PROPOSAL_AT(base_version), 0, UINT64_MAX},
    {9, WIRE_ENUM, PROPOSAL_AT(state), PROPOSAL_OPEN, PROPOSAL_STATES - 1},
    {10, WIRE_SPAN, PROPOSAL_AT(decided_by), 0, CALLER_SIZE - 1},
    {11, WIRE_I64, PROPOSAL_AT(decided_ms), 0, INT64_MAX},
    {12, WIRE_SPANS, PROPOSAL_AT(lines), 0, CATALOG_CHANGES_MAX, .beside = PROPOSAL_AT(lines_count)},
    {13, WIRE_MANY, PROPOSAL_AT(changes), 0, CATALOG_CHANGES_MAX, &catalog_change_message,
     PROPOSAL_AT(changes_count)},
};
static const struct wire_message proposal_message = {
    &shardgate__v1__proposal_settings__descriptor,
    WIRE_TABLE(proposal_fields),
    .size = sizeof(struct proposal_settings),
    .version = LEVEL_ACCESS,
    .is_level = true,
    .is_input = true,
};

void proposal_settings_encode(const struct proposal_settings *in, struct bytes *out)
{
    wire_encode(&proposal_message, in, out);
}

enum sg_err proposal_settings_decode(struct span data, struct arena *a, struct proposal_settings *out)
{
    return wire_decode(&proposal_message, data, WIRE_KNOWN, a, out, NULL);
}
