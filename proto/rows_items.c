/* The row of what came back about a payment. */
#include "proto/command_wire.h"
#include "proto/rows.h"
#include "rows.pb-c.h"

static const char *const kind_names[ITEM_KINDS] = {
    [ITEM_UNREADABLE] = "unreadable",  [ITEM_RETURN] = "return", [ITEM_DISHONORED] = "dishonored",
    [ITEM_CONTESTED] = "contested",    [ITEM_CHANGE] = "change", [ITEM_CHANGE_REFUSED] = "change_refused",
    [ITEM_PASSED] = "not_interpreted", [ITEM_ENTRY] = "entry",
};

static const struct {
    const char *name, *text;
} faults[ITEM_FAULTS] = {
    [ITEM_FAULT_NONE] = {"", ""},
    [ITEM_FAULT_UNREADABLE] = {"unreadable", "it can't be read"},
    [ITEM_FAULT_UNKNOWN] = {"unknown_trace", "no payment of this routing number has its trace number"},
    [ITEM_FAULT_AMOUNT] = {"other_amount", "its amount, or its side, is not the payment's"},
    [ITEM_FAULT_RECEIVER] = {"other_receiver", "its account, or its bank, is not the payment's"},
    [ITEM_FAULT_AGAIN] = {"returned_before", "the payment came back before"},
    [ITEM_FAULT_LATE] = {"too_late", "it came later than the rules allow"},
    [ITEM_FAULT_NOT_SENT] = {"not_sent", "for all that is known here, the payment is not at the bank"},
    [ITEM_FAULT_REVERSED] = {"reversed", "the payment was taken back by a reversal, too"},
    [ITEM_FAULT_PERSON] = {"for_a_person", "a person must read and answer it"},
    [ITEM_FAULT_REQUEUED] = {"requeued",
                             "the bank had rejected the payment's file, and it was put into another one"},
};

const char *item_kind_name(enum item_kind kind)
{
    return (unsigned)kind < ITEM_KINDS && kind_names[kind] != NULL ? kind_names[kind] : "";
}

const char *item_fault_name(enum item_fault f)
{
    return (unsigned)f < ITEM_FAULTS ? faults[f].name : "";
}

const char *item_fault_text(enum item_fault f)
{
    return (unsigned)f < ITEM_FAULTS ? faults[f].text : "";
}

bool transfer_state_is_told(struct span text)
{
    return span_is(text, "returned") || span_is(text, "prenote_failed") || span_is(text, "changed") ||
           span_is(text, "reconciled");
}

const char *transfer_state_text(const struct transfer_row *row, const struct transfer *t)
{
    if (row->state == TRANSFER_SEALED && row->returned != 0) {
        return t->prenote ? "prenote_failed" : "returned";
    }
    return row->state != TRANSFER_SEALED ? transfer_state_name(row->state)
           : row->changed != 0           ? "changed"
           : row->reconciled != 0        ? "reconciled"
                                         : transfer_state_name(row->state);
}

#define ITEM_AT(member) offsetof(struct item_row, member)
static const struct wire_field item_fields[] = {
    {2, WIRE_U64, ITEM_AT(number), 1, UINT64_MAX},
    {3, WIRE_U64, ITEM_AT(index), 1, UINT64_MAX},
    {4, WIRE_I64, ITEM_AT(time_ms), 0, INT64_MAX},
    {5, WIRE_U64, ITEM_AT(inbound), 1, UINT64_MAX},
    {6, WIRE_ONE, ITEM_AT(item), 1, 1, &item_message},
    {7, WIRE_ENUM, ITEM_AT(fault), ITEM_FAULT_NONE, ITEM_FAULTS - 1},
    {8, WIRE_I64, ITEM_AT(decided_ms), 0, INT64_MAX},
    {9, WIRE_SPAN, ITEM_AT(decided_by), 0, CALLER_SIZE - 1},
    {10, WIRE_SPAN, ITEM_AT(decided_why), 0, REASON_SIZE_MAX},
    {11, WIRE_BOOL, ITEM_AT(is_accepted), 0, 1},
    {20, WIRE_U64, ITEM_AT(dishonored_by), 0, UINT64_MAX},
    {21, WIRE_BOOL, ITEM_AT(is_doubt), 0, 1},
};

/* The highest field that each level has. */
static const uint8_t item_last[] = {0, 1, 21, 21};

static const struct wire_message row_message = {
    .schema = &shardgate__v1__item_row__descriptor,
    WIRE_TABLE(item_fields),
    .size = sizeof(struct item_row),
    .version = LEVEL_MAX,
    .is_level = true,
    .last = item_last,
};

void item_row_encode(const struct item_row *r, struct bytes *out)
{
    wire_encode(&row_message, r, out);
}

enum sg_err item_row_decode(struct span data, struct arena *a, struct item_row *out)
{
    return wire_decode(&row_message, data, WIRE_KNOWN, a, out, NULL);
}
