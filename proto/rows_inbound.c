/* The row of a file that came from the bank. */
#include "proto/codec/wire.h"
#include "proto/rows.h"
#include "rows.pb-c.h"

static const char *const inbound_state_names[INBOUND_STATES] = {
    [INBOUND_FETCHING] = "fetching", [INBOUND_STORED] = "stored", [INBOUND_READING] = "reading",
    [INBOUND_DONE] = "done",         [INBOUND_FAILED] = "failed", [INBOUND_SAME] = "same",
};

const char *inbound_state_name(enum inbound_state s)
{
    return s < INBOUND_STATES && inbound_state_names[s] != NULL ? inbound_state_names[s] : "";
}

#define INBOUND_AT(member) offsetof(struct inbound_row, member)
static const struct wire_field inbound_fields[] = {
    {2, WIRE_U64, INBOUND_AT(number), 1, UINT64_MAX},
    {3, WIRE_U64, INBOUND_AT(index), 1, UINT64_MAX},
    {4, WIRE_I64, INBOUND_AT(begun_ms), 0, INT64_MAX},
    {5, WIRE_ENUM, INBOUND_AT(state), INBOUND_FETCHING, INBOUND_STATES - 1},
    {6, WIRE_SPAN, INBOUND_AT(dir), 0, PATH_SIZE_MAX},
    {7, WIRE_SPAN, INBOUND_AT(name), 1, INBOUND_NAME_SIZE_MAX},
    {8, WIRE_ENUM, INBOUND_AT(kind), INBOUND_AUTO, INBOUND_KINDS - 1},
    {9, WIRE_U64, INBOUND_AT(size_bytes), 0, UINT64_MAX},
    {10, WIRE_I64, INBOUND_AT(changed_ms), 0, INT64_MAX},
    {11, WIRE_FIXED, INBOUND_AT(sha256), SHA256_SIZE, SHA256_SIZE},
    {12, WIRE_U64, INBOUND_AT(stored_bytes), 0, INBOUND_SIZE_MAX_BYTES},
    {13, WIRE_U64, INBOUND_AT(kept_bytes), 0, INBOUND_SIZE_MAX_BYTES},
    {14, WIRE_U64, INBOUND_AT(same_as), 0, UINT64_MAX},
    {15, WIRE_I64, INBOUND_AT(ended_ms), 0, INT64_MAX},
    {16, WIRE_I64, INBOUND_AT(removed_ms), 0, INT64_MAX},
    {17, WIRE_SPAN, INBOUND_AT(reason), 0, REASON_SIZE_MAX},
    {18, WIRE_SPAN, INBOUND_AT(by), 0, CALLER_SIZE - 1},
    {19, WIRE_BOOL, INBOUND_AT(as_it_is), 0, 1},
    {20, WIRE_U64, INBOUND_AT(read.offset), 0, INBOUND_SIZE_MAX_BYTES},
    {21, WIRE_U64, INBOUND_AT(read.line), 0, INBOUND_SIZE_MAX_BYTES},
    {22, WIRE_U64, INBOUND_AT(read.batch), 0, INBOUND_SIZE_MAX_BYTES},
    {23, WIRE_U64, INBOUND_AT(items_count), 0, UINT64_MAX},
    {24, WIRE_U64, INBOUND_AT(odd_count), 0, UINT64_MAX},
    {25, WIRE_ENUM, INBOUND_AT(found), INBOUND_AUTO, INBOUND_KINDS - 1},
    {26, WIRE_U32, INBOUND_AT(key), 0, KEYS_MAX},
    {27, WIRE_U32, INBOUND_AT(next_key), 0, KEYS_MAX},
    {28, WIRE_U64, INBOUND_AT(rekeyed_bytes), 0, INBOUND_SIZE_MAX_BYTES},
    {40, WIRE_U64, INBOUND_AT(read.records), 0, INBOUND_SIZE_MAX_BYTES},
    {41, WIRE_U32, INBOUND_AT(read.marks), 0, UINT32_MAX},
    {42, WIRE_BOOL, INBOUND_AT(is_packed), 0, 1},
    {43, WIRE_U64, INBOUND_AT(incoming.count), 0, UINT64_MAX},
    {44, WIRE_I64, INBOUND_AT(incoming.debit), 0, INT64_MAX},
    {45, WIRE_I64, INBOUND_AT(incoming.credit), 0, INT64_MAX},
};

/* The highest field that each level has. */
static const uint8_t inbound_last[] = {0, 1, 45, 45};

static const struct wire_message inbound_message = {
    .schema = &shardgate__v1__inbound_row__descriptor,
    WIRE_TABLE(inbound_fields),
    .size = sizeof(struct inbound_row),
    .version = LEVEL_MAX,
    .is_level = true,
    .last = inbound_last,
};

void inbound_row_encode(const struct inbound_row *r, struct bytes *out)
{
    wire_encode(&inbound_message, r, out);
}

enum sg_err inbound_row_decode(struct span data, struct arena *a, struct inbound_row *out)
{
    return wire_decode(&inbound_message, data, WIRE_KNOWN, a, out, NULL);
}
