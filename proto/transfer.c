#include "proto/transfer.h"

#include <string.h>

#include "proto/base/limits.h"
#include "proto/level.h"
#include "proto/transfer_field.h"
#include "proto/transfer_wire.h"
#include "transfer.pb-c.h"

#define SAME_NUMBER(a, b) _Static_assert((int)(a) == (int)(b), "the schema's number is the program's")
SAME_NUMBER(SEC_PPD, SHARDGATE__V1__SEC__SEC_PPD);
SAME_NUMBER(SEC_CCD, SHARDGATE__V1__SEC__SEC_CCD);
SAME_NUMBER(SEC_CTX, SHARDGATE__V1__SEC__SEC_CTX);
SAME_NUMBER(SEC_WEB, SHARDGATE__V1__SEC__SEC_WEB);
SAME_NUMBER(SEC_TEL, SHARDGATE__V1__SEC__SEC_TEL);
SAME_NUMBER(SEC_ARC, SHARDGATE__V1__SEC__SEC_ARC);
SAME_NUMBER(SEC_BOC, SHARDGATE__V1__SEC__SEC_BOC);
SAME_NUMBER(SEC_POP, SHARDGATE__V1__SEC__SEC_POP);
SAME_NUMBER(SEC_RCK, SHARDGATE__V1__SEC__SEC_RCK);
SAME_NUMBER(SEC_IAT, SHARDGATE__V1__SEC__SEC_IAT);
SAME_NUMBER(SEC_XCK, SHARDGATE__V1__SEC__SEC_XCK);
SAME_NUMBER(SEC_DISHONOR, SHARDGATE__V1__SEC__SEC_DISHONOR);
SAME_NUMBER(SIDE_CREDIT, SHARDGATE__V1__SIDE__SIDE_CREDIT);
SAME_NUMBER(SIDE_DEBIT, SHARDGATE__V1__SIDE__SIDE_DEBIT);
SAME_NUMBER(ACCOUNT_CHECKING, SHARDGATE__V1__ACCOUNT_TYPE__ACCOUNT_TYPE_CHECKING);
SAME_NUMBER(ACCOUNT_SAVINGS, SHARDGATE__V1__ACCOUNT_TYPE__ACCOUNT_TYPE_SAVINGS);
SAME_NUMBER(ACCOUNT_LEDGER, SHARDGATE__V1__ACCOUNT_TYPE__ACCOUNT_TYPE_LEDGER);
SAME_NUMBER(ACCOUNT_LOAN, SHARDGATE__V1__ACCOUNT_TYPE__ACCOUNT_TYPE_LOAN);

#define AT(member) offsetof(struct transfer, member)

/* Sizes and the amount are not limited here, so that a request can carry a bad payment and get a reason for it. */
#define WIRE_OF_TEXT(name, max) WIRE_SPAN, AT(name), 0, SIZE_MAX
#define WIRE_OF_TEXTS(name, max) WIRE_SPANS, AT(name), 0, SIZE_MAX, .beside = AT(name##_count)
#define WIRE_OF_JSON WIRE_OF_TEXT
#define WIRE_OF_BYTES WIRE_OF_TEXT
#define WIRE_OF_ABA(name, max) WIRE_U32, AT(name), 0, ABA_MAX
#define WIRE_OF_DAY(name, max) WIRE_DAY, AT(name), 0, WIRE_DAY_MAX
#define WIRE_OF_CENTS(name, max) WIRE_SIGNED, AT(name), 0, 0
#define WIRE_OF_FLAG(name, max) WIRE_BOOL, AT(name), 0, 1
#define WIRE_OF_SEC(name, max) WIRE_ENUM, AT(name), 0, SECS_ALL - 1
#define WIRE_OF_SIDE(name, max) WIRE_ENUM, AT(name), 0, SIDES - 1
#define WIRE_OF_ACCOUNT_TYPE(name, max) WIRE_ENUM, AT(name), 0, ACCOUNT_TYPES - 1
#define WIRE_OF_PAYMENT_TYPE(name, max) WIRE_CHAR, AT(name), 0, UINT8_MAX
#define WIRE_OF_U32(name, max) WIRE_U32, AT(name), 0, (max)
#define WIRE_OF_U64(name, max) WIRE_U64, AT(name), 0, (max)

static const struct wire_field fields[] = {
#define FIELD(number, name, ID, type, max, ...) {(number), WIRE_OF_##type(name, max)},
#include "proto/transfer.def"
#undef FIELD
};
static const uint8_t last[] = {0, FIELD_ADDENDA, FIELD_TRACE_SEQUENCE, FIELD_END - 1};
CHECK_STATIC(sizeof(last) == LEVEL_MAX + 1, "a number for each level");

uint32_t transfer_field_level(enum transfer_field field)
{
    uint32_t level = LEVEL_MIN;
    while (level < LEVEL_MAX && last[level] < field) {
        level++;
    }
    return level;
}

/* A row for each field that is FIELD_ENCRYPTED. The message has its own numbers. */
static const struct wire_field people_fields[] = {
    {1, WIRE_SPAN, AT(account), 0, SIZE_MAX},
    {2, WIRE_SPAN, AT(name), 0, SIZE_MAX},
    {3, WIRE_SPAN, AT(individual_id), 0, SIZE_MAX},
    {4, WIRE_SPANS, AT(addenda), 0, SIZE_MAX, .beside = AT(addenda_count)},
    {5, WIRE_SPAN, AT(metadata), 0, SIZE_MAX},
    {6, WIRE_SPAN, AT(check_serial), 0, SIZE_MAX},
    {7, WIRE_SPAN, AT(records), 0, SIZE_MAX},
};
static const struct wire_message people_message = {
    &shardgate__v1__people__descriptor,
    WIRE_TABLE(people_fields),
    .size = sizeof(struct transfer),
    .is_input = true,
};

static bool is_bounded(const void *transfer)
{
    return transfer_is_bounded(transfer);
}

const struct wire_message transfer_message = {
    &shardgate__v1__transfer__descriptor,
    WIRE_TABLE(fields),
    .size = sizeof(struct transfer),
    .version = LEVEL_MAX,
    .is_level = true,
    .last = last,
    .is_input = true,
};
const struct wire_message transfer_bounded_message = {
    &shardgate__v1__transfer__descriptor,
    WIRE_TABLE(fields),
    .size = sizeof(struct transfer),
    .version = LEVEL_MAX,
    .is_level = true,
    .last = last,
    .is_input = true,
    .read_from = AT(as_read),
    .is_valid = is_bounded,
};

void transfer_encode(const struct transfer *t, struct bytes *out)
{
    wire_encode(&transfer_message, t, out);
}

enum sg_err transfer_decode(struct span data, struct arena *arena, struct transfer *out)
{
    return wire_decode(&transfer_bounded_message, data, WIRE_KNOWN, arena, out, NULL);
}

/* --- What a disk must not tell ------------------------------------------------- */

#define CONTEXT_SIZE (4 + TRANSFER_ID_SIZE_MAX)

/* So that nobody puts one payment's account into another one's row. */
static struct span context_of(const struct transfer *t, uint8_t context[CONTEXT_SIZE])
{
    CHECK(t->id.n <= TRANSFER_ID_SIZE_MAX);
    be32_put(context, t->routing_number.n);
    memcpy(context + 4, t->id.p, t->id.n);
    return span_of(context, 4 + t->id.n);
}

uint32_t transfer_key(const struct transfer *t)
{
    return t->cipher.n == 0 ? 0 : keyring_number(t->cipher);
}

void transfer_seal(struct transfer *t, struct span cipher, struct arena *arena)
{
    static const struct transfer empty = {.addenda = NULL};
    t->cipher = cipher;
    transfer_copy_encrypted(t, &empty);
    t->addenda = arena_array(arena, t->addenda_count, sizeof(*t->addenda));
}

void transfer_encrypt(struct transfer *t, const struct keyring *keys, uint32_t number, struct arena *arena)
{
    uint8_t context[CONTEXT_SIZE];
    struct bytes people = BYTES_NONE;
    CHECK(t->cipher.n == 0);
    wire_encode(&people_message, t, &people);
    uint8_t *cipher = arena_room(arena, people.n + CIPHER_OVERHEAD_BYTES);
    keyring_encrypt(keys, number, context_of(t, context), span_bytes(&people), cipher);
    transfer_seal(t, span_of(cipher, people.n + CIPHER_OVERHEAD_BYTES), arena);
    bytes_release(&people);
}

enum sg_err transfer_decrypt(struct transfer *t, const struct keyring *keys, struct arena *arena)
{
    uint8_t context[CONTEXT_SIZE];
    struct transfer people;
    if (t->cipher.n == 0) {
        return SG_OK;
    }
    if (t->cipher.n <= CIPHER_OVERHEAD_BYTES || t->id.n > TRANSFER_ID_SIZE_MAX) {
        return SG_INVALID;
    }
    size_t n = t->cipher.n - CIPHER_OVERHEAD_BYTES;
    uint8_t *text = arena_room(arena, n);
    enum sg_err err = keyring_decrypt(keys, context_of(t, context), t->cipher, text);
    if (err == SG_OK) {
        err = wire_decode(&people_message, span_of(text, n), WIRE_KNOWN, arena, &people, NULL);
    }
    if (err != SG_OK || people.addenda_count != t->addenda_count) {
        return err == SG_OK ? SG_INVALID : err;
    }
    struct transfer clear = *t;
    clear.cipher = SPAN_NONE;
    transfer_copy_encrypted(&clear, &people);
    if (!transfer_is_bounded(&clear)) {
        return SG_INVALID;
    }
    *t = clear;
    return SG_OK;
}
