/* How a table and the schema it is about fit together. Private to wire_write.c, wire_read.c
 * and wire_quick.c: it shows protobuf-c's types. */
#ifndef PROTO_CODEC_WIRE_SCHEMA_H
#define PROTO_CODEC_WIRE_SCHEMA_H

#include <protobuf-c/protobuf-c.h>
#include <string.h>

#include "proto/base/limits.h"
#include "proto/codec/wire.h"

/* Both ascend, and a table leaves no field of its schema out, since what it left out
 * would be read and lost. at is where the last look-up ended. */
static inline const ProtobufCFieldDescriptor *schema_field(const ProtobufCMessageDescriptor *d,
                                                           uint8_t number, unsigned *at)
{
    const ProtobufCFieldDescriptor *s = &d->fields[*at];
    if (s->id < number) {
        ++*at;
        s++;
        CHECK(*at < d->n_fields);
    }
    CHECK(s->id == number);
    return s;
}

/* protobuf-c generates code for these only from our schemas; anything else is a
 * table that is wrong about its schema. */
#define WIDE_TYPES \
    (1u << PROTOBUF_C_TYPE_UINT64 | 1u << PROTOBUF_C_TYPE_INT64 | 1u << PROTOBUF_C_TYPE_FIXED64)
#define NUMBER_TYPES \
    (WIDE_TYPES | 1u << PROTOBUF_C_TYPE_UINT32 | 1u << PROTOBUF_C_TYPE_ENUM | 1u << PROTOBUF_C_TYPE_BOOL)

static inline bool is_number(const ProtobufCFieldDescriptor *s)
{
    return (NUMBER_TYPES >> s->type & 1) != 0;
}

static inline bool is_wide(const ProtobufCFieldDescriptor *s)
{
    return (WIDE_TYPES >> s->type & 1) != 0;
}

static inline bool is_oneof(const ProtobufCFieldDescriptor *s)
{
    return (s->flags & PROTOBUF_C_FIELD_FLAG_ONEOF) != 0;
}

/* How a field's value lies on the wire. */
#define FORM_VARINT 0u
#define FORM_FIXED64 1u
#define FORM_BYTES 2u

/* The enum that chooses a WIRE_BODY. */
static inline unsigned beside_enum(const struct wire_field *f, const uint8_t *in)
{
    unsigned n = 0;
    memcpy(&n, in + f->beside, sizeof(n));
    return n;
}

/* What protobuf-c may take to read so much. */
static inline size_t pb_memory_limit(size_t input_size)
{
    if (input_size > (PB_MEMORY_MAX_BYTES - PB_MEMORY_MIN_BYTES) / PB_MEMORY_FACTOR) {
        return PB_MEMORY_MAX_BYTES;
    }
    return PB_MEMORY_MIN_BYTES + input_size * PB_MEMORY_FACTOR;
}

/* --- A member of ours is set -------------------------------------------------------- */

/* In range already. */
static inline void member_set_number(unsigned type, uint64_t n, uint8_t *p)
{
    uint32_t u32 = (uint32_t)n;
    uint16_t u16 = (uint16_t)n;
    bool flag = n != 0;
    int minute = (int)u32 - 1;
    struct day day = n == 0 ? DAY_NONE : (struct day){(int32_t)(n - 1)};
    switch (type) {
    case WIRE_U64:
    case WIRE_I64:
    case WIRE_SIGNED:
        memcpy(p, &n, sizeof(n));
        return;
    case WIRE_U32:
    case WIRE_ENUM:
        memcpy(p, &u32, sizeof(u32));
        return;
    case WIRE_U16:
        memcpy(p, &u16, sizeof(u16));
        return;
    case WIRE_U8:
    case WIRE_CHAR:
        *p = (uint8_t)n;
        return;
    case WIRE_BOOL:
        memcpy(p, &flag, sizeof(flag));
        return;
    case WIRE_DAY:
        memcpy(p, &day, sizeof(day));
        return;
    case WIRE_MINUTE:
        memcpy(p, &minute, sizeof(minute));
        return;
    default:
        check_failed(__FILE__, __LINE__, "a number");
    }
}

static inline bool member_set_err(struct span name, uint8_t *p)
{
    enum sg_err err = SG_OK;
    for (unsigned i = 1; i < SG_ERRS && name.n > 0 && err == SG_OK; i++) {
        err = span_is(name, sg_err_name((enum sg_err)i)) ? (enum sg_err)i : SG_OK;
    }
    memcpy(p, &err, sizeof(err));
    return name.n == 0 || err != SG_OK;
}

static inline bool member_set_bytes(const struct wire_field *f, struct span value, uint8_t *p)
{
    if (f->type == WIRE_ERR) {
        return member_set_err(value, p);
    }
    if (value.n < f->min || value.n > f->max ||
        (f->type == WIRE_FIXED && value.n != 0 && value.n != f->max)) {
        return false;
    }
    if (f->type == WIRE_SPAN) {
        memcpy(p, &value, sizeof(value));
        return true;
    }
    if (f->type == WIRE_NAME && value.n > 0 && memchr(value.p, 0, value.n) != NULL) {
        return false;
    }
    if (value.n > 0) {
        memcpy(p, value.p, value.n);
    }
    memset(p + value.n, 0, f->type == WIRE_NAME ? (size_t)f->max + 1 - value.n : 0);
    return true;
}

/* --- wire_quick.c --------------------------------------------------------------------- */

/* Reads what wire_encode() wrote, as wire_decode() does, in a tenth of the time. false: data is anything else, or not
 * valid, and protobuf-c must say what it is; *out is undefined then. */
MUST_USE bool wire_quick(const struct wire_message *m, struct span data, struct arena *a, void *out);

#endif
