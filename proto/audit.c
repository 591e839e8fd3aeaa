#include "proto/audit.h"

#include <inttypes.h>

#include "audit.pb-c.h"
#include "proto/codec/wire.h"

const char *audit_kind_name(enum audit_kind kind)
{
#define KIND_NAME(kind, text) [kind] = (text),
    static const char *const names[AUDIT_KINDS] = {AUDIT_KIND_TABLE(KIND_NAME)};
#undef KIND_NAME
    return (unsigned)kind < AUDIT_KINDS ? names[kind] : "";
}

#define RECORD_AT(member) offsetof(struct audit_record, member)
static const struct wire_field record_fields[] = {
    {1, WIRE_ENUM, RECORD_AT(kind), AUDIT_NONE + 1, AUDIT_KINDS - 1},
    {2, WIRE_U64, RECORD_AT(process), 1, UINT64_MAX},
    {3, WIRE_U64, RECORD_AT(sequence), 1, UINT64_MAX},
    {4, WIRE_SPAN, RECORD_AT(node), 1, NAME_SIZE_MAX},
    {5, WIRE_SIGNED, RECORD_AT(time_ms), 0, 0},
    {6, WIRE_SPAN, RECORD_AT(who), 0, CALLER_SIZE - 1},
    {7, WIRE_SPAN, RECORD_AT(from), 0, ADDRESS_SIZE_MAX},
    {8, WIRE_SPAN, RECORD_AT(verb), 0, NAME_SIZE_MAX},
    {9, WIRE_U32, RECORD_AT(routing_number), 0, ABA_MAX},
    {10, WIRE_SPAN, RECORD_AT(subject), 0, EVENT_SUBJECT_SIZE_MAX},
    {11, WIRE_SPAN, RECORD_AT(reason), 0, REASON_SIZE_MAX},
    {12, WIRE_SPAN, RECORD_AT(arguments), 0, DIGEST_SIZE},
    {13, WIRE_U64, RECORD_AT(act), 0, UINT64_MAX},
    {14, WIRE_ERR, RECORD_AT(outcome), 0, 0},
    {15, WIRE_SPAN, RECORD_AT(text), 0, REASON_SIZE_MAX},
    {16, WIRE_U32, RECORD_AT(count), 0, UINT32_MAX},
    {17, WIRE_U64, RECORD_AT(head), 0, UINT64_MAX},
    {18, WIRE_SPAN, RECORD_AT(head_chain), 0, DIGEST_SIZE},
    {19, WIRE_SPAN, RECORD_AT(signature), 0, AUDIT_SIGNATURE_SIZE_MAX},
    {20, WIRE_SPAN, RECORD_AT(certificate), 0, AUDIT_CERTIFICATE_SIZE_MAX},
};
static const struct wire_message record_message = {
    &shardgate__v1__audit_record__descriptor,
    WIRE_TABLE(record_fields),
    .size = sizeof(struct audit_record),
};

#define COMMAND_AT(member) offsetof(struct audit_command, member)
static const struct wire_field command_fields[] = {
    {1, WIRE_U32, COMMAND_AT(level), LEVEL_AUDIT, LEVEL_MAX},
    {2, WIRE_U64, COMMAND_AT(kept_max_bytes), 1, UINT64_MAX},
    {3, WIRE_MANY, COMMAND_AT(records), 1, AUDIT_BATCH_MAX, &record_message, COMMAND_AT(records_count)},
};
static const struct wire_message command_message = {
    &shardgate__v1__audit_command__descriptor,
    WIRE_TABLE(command_fields),
    .size = sizeof(struct audit_command),
};

/* Of rows: no level below LEVEL_AUDIT has any. */
static const uint8_t row_last[] = {0, 0, 3, 3};
static const uint8_t state_last[] = {0, 0, 6, 6};
static const uint8_t process_last[] = {0, 0, 3, 3};

static const struct wire_field row_fields[] = {
    {2, WIRE_FIXED, offsetof(struct audit_row, chain), DIGEST_SIZE, DIGEST_SIZE},
    {3, WIRE_SPAN, offsetof(struct audit_row, record), 1, SIZE_MAX},
};
static const struct wire_message row_message = {
    &shardgate__v1__audit_row__descriptor,
    WIRE_TABLE(row_fields),
    .size = sizeof(struct audit_row),
    .version = LEVEL_MAX,
    .is_level = true,
    .last = row_last,
};

#define STATE_AT(member) offsetof(struct audit_state, member)
static const struct wire_field state_fields[] = {
    {2, WIRE_U64, STATE_AT(first), 1, UINT64_MAX},
    {3, WIRE_U64, STATE_AT(next), 1, UINT64_MAX},
    {4, WIRE_U64, STATE_AT(kept_bytes), 0, UINT64_MAX},
    {5, WIRE_FIXED, STATE_AT(before), DIGEST_SIZE, DIGEST_SIZE},
    {6, WIRE_FIXED, STATE_AT(head), DIGEST_SIZE, DIGEST_SIZE},
};
static bool state_is_valid(const void *in)
{
    const struct audit_state *s = in;
    return s->first <= s->next;
}
static const struct wire_message state_message = {
    &shardgate__v1__audit_state__descriptor,
    WIRE_TABLE(state_fields),
    .size = sizeof(struct audit_state),
    .version = LEVEL_MAX,
    .is_level = true,
    .last = state_last,
    .is_valid = state_is_valid,
};

static const struct wire_field process_fields[] = {
    {2, WIRE_U64, offsetof(struct audit_process, sequence), 1, UINT64_MAX},
    {3, WIRE_U64, offsetof(struct audit_process, number), 1, UINT64_MAX},
};
static const struct wire_message process_message = {
    &shardgate__v1__audit_process__descriptor,
    WIRE_TABLE(process_fields),
    .size = sizeof(struct audit_process),
    .version = LEVEL_MAX,
    .is_level = true,
    .last = process_last,
};

void audit_record_encode(const struct audit_record *r, struct bytes *out)
{
    wire_encode(&record_message, r, out);
}

enum sg_err audit_record_decode(struct span data, struct arena *a, struct audit_record *out)
{
    return wire_decode(&record_message, data, WIRE_KNOWN, a, out, NULL);
}

void audit_command_encode(const struct audit_command *c, struct bytes *out)
{
    wire_encode(&command_message, c, out);
}

enum sg_err audit_command_decode(struct span data, struct arena *a, struct audit_command *out)
{
    uint32_t level = wire_version(data);
    if (level > LEVEL_MAX) {
        *out = (struct audit_command){.level = level};
        return SG_UNSUPPORTED;
    }
    return wire_decode(&command_message, data, WIRE_KNOWN, a, out, NULL);
}

void audit_row_encode(const struct audit_row *r, struct bytes *out)
{
    wire_encode(&row_message, r, out);
}

enum sg_err audit_row_decode(struct span data, struct arena *a, struct audit_row *out)
{
    return wire_decode(&row_message, data, WIRE_KNOWN, a, out, NULL);
}

void audit_state_encode(const struct audit_state *s, struct bytes *out)
{
    wire_encode(&state_message, s, out);
}

enum sg_err audit_state_decode(struct span data, struct arena *a, struct audit_state *out)
{
    return wire_decode(&state_message, data, WIRE_KNOWN, a, out, NULL);
}

void audit_process_encode(const struct audit_process *p, struct bytes *out)
{
    wire_encode(&process_message, p, out);
}

enum sg_err audit_process_decode(struct span data, struct arena *a, struct audit_process *out)
{
    return wire_decode(&process_message, data, WIRE_KNOWN, a, out, NULL);
}

struct digest audit_chain(const struct digest *before, uint64_t number, struct span record)
{
    struct digester d;
    uint8_t n[8];
    be64_put(n, number);
    digester_init(&d);
    digester_add(&d, span_of(before->b, DIGEST_SIZE));
    digester_add(&d, span_of(n, sizeof n));
    digester_add(&d, record);
    return digester_end(&d);
}

void audit_signed(struct span cluster, uint64_t number, struct span chain, struct bytes *out)
{
    char hex[2 * DIGEST_SIZE + 1] = "";
    if (chain.n == DIGEST_SIZE) {
        (void)hex_text(chain, hex);
    }
    bytes_printf(out, "shardgate audit trail of %.*s, record %" PRIu64 ": %s", (int)cluster.n,
                 (const char *)cluster.p, number, hex);
}
