/* The row of payments that were accepted together. */
#include <stddef.h>

#include "proto/codec/wire.h"
#include "proto/receiver.h"
#include "proto/rows.h"
#include "rows.pb-c.h"

#define BLOCK_AT(member) offsetof(struct block_row, member)
static const struct wire_field block_fields[] = {
    {2, WIRE_U64, BLOCK_AT(index), 1, UINT64_MAX},
    {3, WIRE_I64, BLOCK_AT(accepted_ms), 0, INT64_MAX},
    {4, WIRE_SPAN, BLOCK_AT(stream), 0, STREAM_NAME_SIZE_MAX},
    {5, WIRE_SPANS, BLOCK_AT(encoded), 1, BLOCK_TRANSFERS_MAX, .beside = BLOCK_AT(count)},
    {6, WIRE_SPANS, BLOCK_AT(receivers), 0, BLOCK_TRANSFERS_MAX, .beside = BLOCK_AT(receivers_count)},
};

/* The highest field that each level has. */
static const uint8_t block_last[] = {0, 1, 6, 6};

static bool is_valid(const void *in)
{
    const struct block_row *r = in;
    bool fits = r->receivers_count == 0 || r->receivers_count == r->count;
    for (size_t i = 0; i < r->receivers_count; i++) {
        fits = fits && r->receivers[i].n <= RECEIVER_SIZE;
    }
    return fits;
}

static const struct wire_message block_message = {
    .schema = &shardgate__v1__block_row__descriptor,
    WIRE_TABLE(block_fields),
    .size = sizeof(struct block_row),
    .version = LEVEL_MAX,
    .is_level = true,
    .last = block_last,
    .is_valid = is_valid,
};

void block_row_encode(const struct block_row *r, struct bytes *out)
{
    wire_encode(&block_message, r, out);
}

enum sg_err block_row_decode(struct span data, struct arena *a, struct block_row *out)
{
    return wire_decode(&block_message, data, WIRE_KNOWN, a, out, NULL);
}
