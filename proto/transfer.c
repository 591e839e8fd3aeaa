#include "proto/transfer.h"

#include <string.h>

#include "proto/base/limits.h"
#include "proto/level.h"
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

static const char *const side_names[SIDES] = {"", "credit", "debit"};
static const char *const account_type_names[ACCOUNT_TYPES] = {"", "checking", "savings", "ledger", "loan"};

/* The number of text in names, 0 (which is NONE everywhere) when it is not there. */
static unsigned name_find(const char *const *names, unsigned count, struct span text)
{
    for (unsigned i = 1; i < count; i++) {
        if (span_is(text, names[i])) {
            return i;
        }
    }
    return 0;
}

const char *side_name(enum side side)
{
    return (unsigned)side < SIDES ? side_names[side] : "";
}

const char *account_type_name(enum account_type type)
{
    return (unsigned)type < ACCOUNT_TYPES ? account_type_names[type] : "";
}

enum side side_parse(struct span text)
{
    return (enum side)name_find(side_names, SIDES, text);
}

enum account_type account_type_parse(struct span text)
{
    return (enum account_type)name_find(account_type_names, ACCOUNT_TYPES, text);
}

#define AT(member) offsetof(struct transfer, member)
static const struct wire_field fields[] = {
    {2, WIRE_SPAN, AT(id), 0, SIZE_MAX},
    {3, WIRE_U32, AT(routing_number), 0, ABA_MAX},
    {4, WIRE_SPAN, AT(originator), 0, SIZE_MAX},
    {5, WIRE_ENUM, AT(sec), 0, SECS_ALL - 1},
    {6, WIRE_SPAN, AT(entry_description), 0, SIZE_MAX},
    {7, WIRE_ENUM, AT(side), 0, SIDES - 1},
    {8, WIRE_ENUM, AT(account_type), 0, ACCOUNT_TYPES - 1},
    {9, WIRE_U32, AT(rdfi), 0, ABA_MAX},
    {10, WIRE_SPAN, AT(account), 0, SIZE_MAX},
    {11, WIRE_SIGNED, AT(amount), 0, 0},
    {12, WIRE_SPAN, AT(name), 0, SIZE_MAX},
    {13, WIRE_SPAN, AT(individual_id), 0, SIZE_MAX},
    {14, WIRE_SPAN, AT(discretionary), 0, SIZE_MAX},
    {15, WIRE_CHAR, AT(payment_type), 0, UINT8_MAX},
    {16, WIRE_BOOL, AT(prenote), 0, 1},
    {17, WIRE_BOOL, AT(same_day), 0, 1},
    {18, WIRE_DAY, AT(effective_date), 0, WIRE_DAY_MAX},
    {19, WIRE_SPAN, AT(reverses), 0, SIZE_MAX},
    {20, WIRE_SPAN, AT(metadata), 0, SIZE_MAX},
    {21, WIRE_SPANS, AT(addenda), 0, SIZE_MAX, .beside = AT(addenda_count)},
    {22, WIRE_SPAN, AT(cipher), 0, SIZE_MAX},
    {23, WIRE_SPAN, AT(check_serial), 0, SIZE_MAX},
    {24, WIRE_SPAN, AT(terminal_city), 0, SIZE_MAX},
    {25, WIRE_SPAN, AT(terminal_state), 0, SIZE_MAX},
    {26, WIRE_SPAN, AT(retries), 0, SIZE_MAX},
    {27, WIRE_SPAN, AT(after_prenote), 0, SIZE_MAX},
    {28, WIRE_BOOL, AT(hold), 0, 1},
    {29, WIRE_SPAN, AT(records), 0, SIZE_MAX},
    {30, WIRE_SPAN, AT(corrects), 0, SIZE_MAX},
    {40, WIRE_U64, AT(dishonors), 0, UINT64_MAX},
    {41, WIRE_U32, AT(trace_sequence), 0, TRACE_SEQUENCE_MAX},
};
static const uint8_t last[] = {0, 21, 41, 41};
CHECK_STATIC(sizeof(last) == LEVEL_MAX + 1, "a number for each level");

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

/* What is encrypted is nowhere else. */
static bool is_apart(const struct transfer *t)
{
    size_t clear =
        t->account.n + t->name.n + t->individual_id.n + t->check_serial.n + t->metadata.n + t->records.n;
    for (size_t i = 0; i < t->addenda_count; i++) {
        clear += t->addenda[i].n;
    }
    return t->cipher.n == 0 ||
           (t->cipher.n > CIPHER_OVERHEAD_BYTES &&
            t->cipher.n <= CIPHER_OVERHEAD_BYTES + TRANSFER_CIPHER_SIZE_MAX && clear == 0);
}

bool transfer_is_bounded(const struct transfer *t)
{
    bool is_passed = sec_is_passed(t->sec);
    if (t->addenda_count > (is_passed ? PASSED_ADDENDA_MAX : TRANSFER_ADDENDA_MAX) ||
        t->records.n > (is_passed ? PASSED_RECORDS_SIZE : 0)) {
        return false;
    }
    for (size_t i = 0; i < t->addenda_count; i++) {
        if (t->addenda[i].n > (is_passed ? ACH_RECORD_SIZE : ADDENDA_TEXT_SIZE)) {
            return false;
        }
    }
    return t->id.n >= 1 && t->id.n <= TRANSFER_ID_SIZE_MAX && t->originator.n <= NAME_SIZE_MAX &&
           t->entry_description.n <= ENTRY_DESCRIPTION_SIZE_MAX && t->account.n <= ACCOUNT_SIZE_MAX &&
           t->amount.n >= 0 && t->amount.n <= AMOUNT_MAX_CENTS && t->name.n <= RECEIVER_NAME_SIZE_MAX &&
           t->individual_id.n <= INDIVIDUAL_ID_SIZE_MAX && t->discretionary.n <= DISCRETIONARY_SIZE_MAX &&
           t->check_serial.n <= CHECK_SERIAL_SIZE_MAX && t->terminal_city.n <= TERMINAL_CITY_SIZE_MAX &&
           t->terminal_state.n <= TERMINAL_STATE_SIZE && t->reverses.n <= TRANSFER_ID_SIZE_MAX &&
           t->retries.n <= TRANSFER_ID_SIZE_MAX && t->after_prenote.n <= TRANSFER_ID_SIZE_MAX &&
           t->corrects.n <= TRANSFER_ID_SIZE_MAX && t->metadata.n <= TRANSFER_METADATA_SIZE_MAX &&
           is_apart(t);
}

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
    t->cipher = cipher;
    t->account = t->name = t->individual_id = t->check_serial = t->metadata = t->records = SPAN_NONE;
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
    clear.account = people.account;
    clear.name = people.name;
    clear.individual_id = people.individual_id;
    clear.check_serial = people.check_serial;
    clear.metadata = people.metadata;
    clear.records = people.records;
    clear.addenda = people.addenda;
    if (!transfer_is_bounded(&clear)) {
        return SG_INVALID;
    }
    *t = clear;
    return SG_OK;
}
