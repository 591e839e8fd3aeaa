#include "proto/operation.h"

#include "catalog.pb-c.h"
#include "proto/codec/wire.h"
#include "proto/client.h"
#include "proto/level.h"

const char *operation_kind_name(enum operation_kind k)
{
    static const char *const names[OPERATION_KINDS] = {
        "",          "replica add",  "replica remove", "replica move", "nodes replace",
        "nodes add", "nodes remove", "backup restore"};
    return (unsigned)k < OPERATION_KINDS ? names[k] : "";
}

bool operation_is_of_node(enum operation_kind k)
{
    return k == OPERATION_REPLACE || k == OPERATION_JOIN || k == OPERATION_LEAVE;
}

const char *operation_state_name(enum operation_state s)
{
    static const char *const names[OPERATION_STATES] = {"", "running", "cancelling", "done", "cancelled"};
    return (unsigned)s < OPERATION_STATES ? names[s] : "";
}

bool operation_is_open(const struct operation_settings *o)
{
    return o->state == OPERATION_RUNNING || o->state == OPERATION_CANCELLING;
}

#define OPERATION_AT(member) offsetof(struct operation_settings, member)
static const struct wire_field operation_fields[] = {
    {2, WIRE_SPAN, OPERATION_AT(name), 1, NAME_SIZE_MAX},
    {3, WIRE_ENUM, OPERATION_AT(kind), OPERATION_ADD, OPERATION_KINDS - 1},
    {4, WIRE_ENUM, OPERATION_AT(state), OPERATION_RUNNING, OPERATION_STATES - 1},
    {5, WIRE_U32, OPERATION_AT(routing_number), 0, ABA_MAX},
    {6, WIRE_SPAN, OPERATION_AT(from), 0, NAME_SIZE_MAX},
    {7, WIRE_SPAN, OPERATION_AT(to), 0, NAME_SIZE_MAX},
    {8, WIRE_SPANS, OPERATION_AT(before), 0, REPLICAS_MAX, .beside = OPERATION_AT(before_count),
     .in_place = true},
    {9, WIRE_SPAN, OPERATION_AT(preferred), 0, NAME_SIZE_MAX},
    {10, WIRE_BOOL, OPERATION_AT(is_first), 0, 1},
    {11, WIRE_FIXED, OPERATION_AT(identity), IDENTITY_SIZE, IDENTITY_SIZE},
    {12, WIRE_SPAN, OPERATION_AT(by), 0, CALLER_SIZE - 1},
    {13, WIRE_SPAN, OPERATION_AT(reason), 0, REASON_SIZE_MAX},
    {14, WIRE_I64, OPERATION_AT(made_ms), 0, INT64_MAX},
    {15, WIRE_I64, OPERATION_AT(ended_ms), 0, INT64_MAX},
    {16, WIRE_FIXED, OPERATION_AT(backup), 0, DIGEST_SIZE},
    {17, WIRE_I64, OPERATION_AT(begun_ms), 0, INT64_MAX},
    {18, WIRE_BOOL, OPERATION_AT(is_forced), 0, 1},
};
static const struct wire_message operation_message = {
    &shardgate__v1__operation_settings__descriptor,
    WIRE_TABLE(operation_fields),
    .size = sizeof(struct operation_settings),
    .version = LEVEL_MOVES,
    .is_level = true,
    .is_input = true,
};

void operation_settings_encode(const struct operation_settings *in, struct bytes *out)
{
    wire_encode(&operation_message, in, out);
}

enum sg_err operation_settings_decode(struct span data, struct arena *a, struct operation_settings *out)
{
    return wire_decode(&operation_message, data, WIRE_KNOWN, a, out, NULL);
}
