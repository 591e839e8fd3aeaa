/* How far a program is that hears of events, encoded. */
#include "proto/command_wire.h"
#include "proto/rows.h"
#include "rows.pb-c.h"

#define HOOK_AT(member) offsetof(struct hook_row, member)
static const struct wire_field hook_fields[] = {
    {2, WIRE_SPAN, HOOK_AT(name), 1, NAME_SIZE_MAX},    {3, WIRE_U64, HOOK_AT(cursor), 0, UINT64_MAX},
    {4, WIRE_U64, HOOK_AT(taken_count), 0, UINT64_MAX}, {5, WIRE_I64, HOOK_AT(taken_ms), 0, INT64_MAX},
    {6, WIRE_I64, HOOK_AT(failing_ms), 0, INT64_MAX},   {7, WIRE_SPAN, HOOK_AT(why), 0, REASON_SIZE_MAX},
    {8, WIRE_U64, HOOK_AT(lost_count), 0, UINT64_MAX},  {9, WIRE_U64, HOOK_AT(lost_first), 0, UINT64_MAX},
    {10, WIRE_U64, HOOK_AT(lost_last), 0, UINT64_MAX},
};

/* The highest field that each level has. */
static const uint8_t hook_last[] = {0, 1, 10, 10};

static const struct wire_message hook_message = {
    .schema = &shardgate__v1__hook_row__descriptor,
    WIRE_TABLE(hook_fields),
    .size = sizeof(struct hook_row),
    .version = LEVEL_MAX,
    .is_level = true,
    .last = hook_last,
};

void hook_row_encode(const struct hook_row *r, struct bytes *out)
{
    wire_encode(&hook_message, r, out);
}

enum sg_err hook_row_decode(struct span data, struct arena *a, struct hook_row *out)
{
    return wire_decode(&hook_message, data, WIRE_KNOWN, a, out, NULL);
}
