#include "proto/client.h"

#include <string.h>

#include "proto/command_wire.h"
#include "proto/transfer_field.h"
#include "proto/transfer_wire.h"
#include "client.pb-c.h"

_Static_assert((int)OUTCOME_ACCEPTED == (int)SHARDGATE__V1__OUTCOME__OUTCOME_IS_ACCEPTED, "same number");
_Static_assert((int)OUTCOME_FOLDED == (int)SHARDGATE__V1__OUTCOME__OUTCOME_IS_FOLDED, "same number");
_Static_assert((int)OUTCOME_REJECTED == (int)SHARDGATE__V1__OUTCOME__OUTCOME_IS_REJECTED, "same number");

const char *request_kind_name(enum request_kind kind)
{
#define KIND_NAME(kind, text) [kind] = (text),
    static const char *const names[REQUEST_KINDS] = {REQUEST_TABLE(KIND_NAME)};
#undef KIND_NAME
    return (unsigned)kind < REQUEST_KINDS ? names[kind] : "";
}

uint32_t request_kind_level(enum request_kind kind)
{
    /* Numbers are given once, in order. */
    return kind > REQUEST_RETURNS_CONTEST ? 3 : kind > REQUEST_HASH ? 2 : LEVEL_MIN;
}

const char *outcome_name(enum outcome outcome)
{
    static const char *const names[OUTCOMES] = {"", "accepted", "folded", "rejected"};
    return (unsigned)outcome < OUTCOMES ? names[outcome] : "";
}

const char *submit_state_name(enum submit_state state)
{
    static const char *const names[SUBMIT_STATES] = {"", "cancelled", "abandoned"};
    return (unsigned)state < SUBMIT_STATES ? names[state] : "";
}

#define HEAD_BYTES 1024        /* Of a request, beside its transfers. */
#define TRANSFER_HEAD_BYTES 16 /* Of a transfer, beside its encoding. */

bool request_has_room(const struct transfer *t, size_t count, size_t *size_bytes)
{
    struct bytes encoded = BYTES_NONE;
    transfer_encode(t, &encoded);
    size_t size = *size_bytes + encoded.n + TRANSFER_HEAD_BYTES;
    bytes_release(&encoded);
    if (count > 0 && (count == REQUEST_TRANSFERS_MAX || size > REQUEST_SIZE_MAX_BYTES - HEAD_BYTES)) {
        return false;
    }
    *size_bytes = size;
    return true;
}

struct span request_arg(const struct request *r, const char *name)
{
    for (size_t i = 0; i < r->args_count; i++) {
        if (span_is(r->args[i].name, name)) {
            return r->args[i].value;
        }
    }
    return SPAN_NONE;
}

bool request_flag(const struct request *r, const char *name)
{
    return span_is(request_arg(r, name), "true");
}

/* --- Request ------------------------------------------------------------- */

#define FIELD_ARGUMENTS 5
#define FIELD_TRANSFERS 6
#define FIELD_DRY_RUN 7

#define ARGUMENT_AT(member) offsetof(struct request_arg, member)
static const struct wire_field argument_fields[] = {
    {1, WIRE_SPAN, ARGUMENT_AT(name), 1, NAME_SIZE_MAX},
    {2, WIRE_SPAN, ARGUMENT_AT(value), 0, SIZE_MAX},
};
static const struct wire_message argument_message = {
    &shardgate__v1__argument__descriptor,
    WIRE_TABLE(argument_fields),
    .size = sizeof(struct request_arg),
    .is_input = true,
};

#define REQUEST_AT(member) offsetof(struct request, member)
static const struct wire_field request_fields[] = {
    {2, WIRE_ENUM, REQUEST_AT(kind), REQUEST_NONE + 1, REQUEST_KINDS - 1},
    {3, WIRE_U32, REQUEST_AT(routing_number), 0, ABA_MAX},
    {4, WIRE_U32, REQUEST_AT(timeout_ms), 0, UINT32_MAX},
    {FIELD_ARGUMENTS, WIRE_MANY, REQUEST_AT(args), 0, REQUEST_ARGS_MAX, &argument_message,
     REQUEST_AT(args_count)},
    {FIELD_TRANSFERS, WIRE_MANY, REQUEST_AT(transfers), 0, REQUEST_TRANSFERS_MAX, &transfer_message,
     REQUEST_AT(transfers_count)},
    {FIELD_DRY_RUN, WIRE_MANY, REQUEST_AT(dry_run), 0, REQUEST_TRANSFERS_MAX, &transfer_message,
     REQUEST_AT(dry_run_count)},
    {8, WIRE_BOOL, REQUEST_AT(is_limited), 0, 1},
};
static const struct wire_message request_message = {
    &shardgate__v1__request__descriptor, WIRE_TABLE(request_fields), .size = sizeof(struct request),
    .version = CLIENT_VERSION,           .is_input = true,           .fields_max = REQUEST_FIELDS_MAX,
};

void request_encode(const struct request *r, struct bytes *out)
{
    CHECK_IMPLIES(r->transfers_count + r->dry_run_count > 0, r->kind == REQUEST_SUBMIT);
    struct request marked = *r;
    marked.is_limited = request_arg(r, "file").n > 0 &&
                        (request_flag(r, "dry_run") ||
                         request_arg(r, "originator").n + request_arg(r, "submitted_file").n > 0);
    wire_encode(&request_message, &marked, out);
}

/* What to say to the one who sent it. */
static const char *request_fault(const struct wire_why *why)
{
    if (why->fault == WIRE_FAULT_UNREADABLE) {
        return "the node cannot decode the request, because it is malformed";
    }
    if (why->fault == WIRE_FAULT_VERSION) {
        return "the request uses a protocol version that this node does not support. Use a client of the "
               "node's release";
    }
    if (why->fault == WIRE_FAULT_UNKNOWN && !why->is_inside) {
        return "the request has a field that this node does not support. Use a client of the node's release";
    }
    switch (why->number) {
    case 2:
        return "this node does not support this kind of request. Use a client of the node's release";
    case 3:
        return "the routing number in the request has more than nine digits. Check the number";
    case FIELD_ARGUMENTS:
        return why->is_inside ? "an argument in the request has a missing or invalid name. Check the program "
                                "that sent the request"
                              : "the request has too many arguments. Send only those that the command takes";
    default:
        return why->is_inside ? "a payment in the request has a field or value that this node does not "
                                "support. Use a client of the node's release"
                              : "the request has too many payments; split it into smaller requests";
    }
}

enum sg_err request_decode(struct span data, struct arena *a, struct request *out, const char **why)
{
    struct wire_why fault;
    if (data.n > REQUEST_SIZE_MAX_BYTES) {
        *why = "the request exceeds the size limit; split it into smaller requests";
        return SG_TOOBIG;
    }
    if (wire_decode(&request_message, data, WIRE_KNOWN, a, out, &fault) != SG_OK) {
        *why = request_fault(&fault);
        return (fault.number == FIELD_TRANSFERS || fault.number == FIELD_DRY_RUN) &&
                       fault.fault == WIRE_FAULT_COUNT
                   ? SG_TOOBIG
                   : SG_INVALID;
    }
    if (out->transfers_count > 0 && out->dry_run_count > 0) {
        *why = "the request is both a submission and a dry run. Send them as separate requests";
        return SG_INVALID;
    }
    if (out->transfers_count + out->dry_run_count > 0 && out->kind != REQUEST_SUBMIT) {
        *why =
            "the request contains payments but is not a submission. Send payments only with a submit request";
        return SG_INVALID;
    }
    return SG_OK;
}

/* --- Reply --------------------------------------------------------------- */

#define RESULT_AT(member) offsetof(struct submit_result, member)
static const struct wire_field result_fields[] = {
    {1, WIRE_SPAN, RESULT_AT(id), 0, SIZE_MAX},
    {2, WIRE_U32, RESULT_AT(shard), 0, ABA_MAX},
    {3, WIRE_ENUM, RESULT_AT(outcome), OUTCOME_ACCEPTED, OUTCOMES - 1},
    {4, WIRE_U64, RESULT_AT(index), 0, UINT64_MAX},
    {5, WIRE_SPAN, RESULT_AT(reason), 0, SIZE_MAX},
    {6, WIRE_ENUM, RESULT_AT(state), 0, SUBMIT_STATES - 1},
    {7, WIRE_SPAN, RESULT_AT(note), 0, SIZE_MAX},
    {8, WIRE_SPAN, RESULT_AT(window), 0, SIZE_MAX},
    {9, WIRE_I64, RESULT_AT(closes_ms), 0, INT64_MAX},
    {10, WIRE_U32, RESULT_AT(effective_day), 0, DAY_MAX},
    {11, WIRE_BOOL, RESULT_AT(held), 0, 1},
    {14, WIRE_SPAN, RESULT_AT(stream), 0, SIZE_MAX},
    {15, WIRE_BOOL, RESULT_AT(refused), 0, 1},
    {16, WIRE_ENUM, RESULT_AT(code), 0, UINT8_MAX},
    {17, WIRE_ENUM, RESULT_AT(field), 0, UINT8_MAX},
    {18, WIRE_SPAN, RESULT_AT(more_errors), 0, SIZE_MAX},
    {19, WIRE_SPAN, RESULT_AT(prenote), 0, SIZE_MAX},
    {80, WIRE_SPAN, RESULT_AT(duplicate_of), 0, FILE_NAME_SIZE_MAX},
};
const struct wire_message submit_result_message = {
    &shardgate__v1__submit_result__descriptor,
    WIRE_TABLE(result_fields),
    .size = sizeof(struct submit_result),
    .is_input = true,
};

void submit_result_reject(struct submit_result *out, const struct rejection *r, struct arena *a)
{
    CHECK(r->code != REJECT_NONE);
    out->outcome = OUTCOME_REJECTED;
    out->code = r->code;
    out->field = r->field;
    out->reason = arena_dup(a, span_str(r->text));
    out->more_errors = arena_dup(a, rejection_more(r));
}

#define REPLY_AT(member) offsetof(struct reply, member)
static const struct wire_field reply_fields[] = {
    {2, WIRE_ERR, REPLY_AT(err), 0, 0},
    {3, WIRE_SPAN, REPLY_AT(text), 0, SIZE_MAX},
    {4, WIRE_SPAN, REPLY_AT(leader), 0, NAME_SIZE_MAX},
    {5, WIRE_SPAN, REPLY_AT(json), 0, SIZE_MAX},
    {6, WIRE_SPAN, REPLY_AT(data), 0, SIZE_MAX},
    {7, WIRE_MANY, REPLY_AT(results), 0, REQUEST_TRANSFERS_MAX, &submit_result_message,
     REPLY_AT(results_count)},
    {8, WIRE_U32, REPLY_AT(retry_after_ms), 0, UINT32_MAX},
};
static const struct wire_message reply_message = {
    &shardgate__v1__reply__descriptor, WIRE_TABLE(reply_fields), .size = sizeof(struct reply),
    .version = CLIENT_VERSION,         .is_input = true,
};

void reply_encode(const struct reply *r, struct bytes *out)
{
    wire_encode(&reply_message, r, out);
}

/* --- Replies of nodes before 0.3.0: the only code that may search a message --- */

static bool has_at(struct span text, size_t at, const char *part)
{
    size_t n = strlen(part);
    return text.n - at >= n && memcmp(text.p + at, part, n) == 0;
}

/* Their reasons begin with the name of the field, if there is one. */
static void classify_reason(struct submit_result *r)
{
    size_t n = 0;
    while (n < r->reason.n && strchr(" :,", r->reason.p[n]) == NULL) {
        n++;
    }
    const struct transfer_field_info *f = transfer_field_find(span_of(r->reason.p, n));
    r->field = f == NULL ? FIELD_NONE : f->field;
    r->code = has_at(r->reason, 0, REASON_TOO_OLD)   ? REJECT_TOO_OLD
              : has_at(r->reason, 0, REASON_ID_USED) ? REJECT_ID_USED
                                                     : REJECT_RULE;
}

static struct span without_denial(struct span text)
{
    size_t at = 0;
    while (at < text.n && !has_at(text, at, "nothing was done")) {
        at++;
    }
    while (at < text.n && at > 0 && strchr(" ;:,", text.p[at - 1]) != NULL) {
        at--;
    }
    return span_of(text.p, at);
}

/* Fields of a later version are passed over: an answer is better than none. */
enum sg_err reply_decode(struct span data, struct arena *a, struct reply *out)
{
    if (data.n > REPLY_SIZE_MAX_BYTES) {
        return SG_INVALID;
    }
    enum sg_err err = wire_decode(&reply_message, data, WIRE_LENIENT, a, out, NULL);
    for (size_t i = 0; err == SG_OK && i < out->results_count; i++) {
        if (out->results[i].outcome == OUTCOME_REJECTED && out->results[i].code == REJECT_NONE) {
            classify_reason(&out->results[i]);
        }
    }
    if (err == SG_OK && out->err != SG_OK) {
        out->text = without_denial(out->text);
    }
    return err;
}
