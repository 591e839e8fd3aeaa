/* Straight into the wire format, which is small: a field is its number and form, then a number or a size and bytes.
 * What protobuf-c's descriptors say of each field holds; tests compare with what protobuf-c makes of the same. */
#include <stddef.h>

#include "proto/codec/wire_schema.h"

#define VARINT_SIZE_MAX 10
#define HEAD_SIZE_MAX ((size_t)2 * VARINT_SIZE_MAX) /* Number and form, and a number or size. */

/* --- Out of ours -------------------------------------------------------------------- */

static inline uint64_t member_number(unsigned type, const uint8_t *p)
{
    union {
        uint64_t u64;
        uint32_t u32;
        uint16_t u16;
        struct day day;
        int minute;
        bool flag;
    } v;
    switch (type) {
    case WIRE_U64:
    case WIRE_I64:
    case WIRE_SIGNED:
        memcpy(&v.u64, p, sizeof(v.u64));
        return v.u64;
    case WIRE_U32:
    case WIRE_ENUM:
        memcpy(&v.u32, p, sizeof(v.u32));
        return v.u32;
    case WIRE_U16:
        memcpy(&v.u16, p, sizeof(v.u16));
        return v.u16;
    case WIRE_U8:
    case WIRE_CHAR:
        return *p;
    case WIRE_BOOL:
        memcpy(&v.flag, p, sizeof(v.flag));
        return v.flag ? 1 : 0;
    case WIRE_DAY:
        memcpy(&v.day, p, sizeof(v.day));
        if (day_is_none(v.day)) {
            return 0;
        }
        return v.day.n < 0 ? UINT32_MAX : (uint64_t)v.day.n + 1;
    case WIRE_MINUTE:
        memcpy(&v.minute, p, sizeof(v.minute));
        CHECK(v.minute >= -1);
        return (uint64_t)v.minute + 1;
    default:
        check_failed(__FILE__, __LINE__, "a number");
    }
}

static bool has_only_zeros(const uint8_t *p, size_t n)
{
    uint8_t any = 0;
    for (size_t i = 0; i < n; i++) {
        any |= p[i];
    }
    return any == 0;
}

static struct span member_bytes(const struct wire_field *f, const uint8_t *p)
{
    struct span s = SPAN_NONE;
    enum sg_err err = SG_OK;
    switch (f->type) {
    case WIRE_SPAN:
        memcpy(&s, p, sizeof(s));
        return s;
    case WIRE_NAME:
        return span_str((const char *)p);
    case WIRE_FIXED:
        return f->min == 0 && has_only_zeros(p, (size_t)f->max) ? SPAN_NONE : span_of(p, (size_t)f->max);
    case WIRE_ERR:
        memcpy(&err, p, sizeof(err));
        return err == SG_OK ? SPAN_NONE : span_str(sg_err_name(err));
    default:
        check_failed(__FILE__, __LINE__, "bytes");
    }
}

static size_t beside_count(const struct wire_field *f, const uint8_t *in)
{
    size_t n = 0;
    memcpy(&n, in + f->beside, sizeof(n));
    return n;
}

/* --- Encoding ---------------------------------------------------------------------- */

static bool is_there(const struct wire_field *f, const uint8_t *in)
{
    struct span key = SPAN_NONE;
    if (f->type == WIRE_BODY) {
        unsigned n = beside_enum(f, in);
        return n >= f->min && n <= f->max;
    }
    memcpy(&key, in + f->beside, sizeof(key));
    return f->min > 0 || key.n > 0;
}

static bool is_set(const struct wire_field *f, const uint8_t *in)
{
    switch (f->type) {
    case WIRE_ONE:
    case WIRE_BODY:
        return is_there(f, in);
    case WIRE_MANY:
    case WIRE_SPANS:
    case WIRE_U64S:
    case WIRE_DAYS:
        return beside_count(f, in) > 0;
    case WIRE_SPAN:
    case WIRE_NAME:
    case WIRE_FIXED:
    case WIRE_ERR:
        return member_bytes(f, in + f->offset).n > 0;
    default:
        return member_number(f->type, in + f->offset) > 0;
    }
}

uint8_t wire_version_of(const struct wire_message *m, const void *in)
{
    uint8_t level = m->version;
    if (m->last != NULL) {
        level = 1;
        for (size_t i = m->fields_count; i > 0 && level < m->version; i--) {
            const struct wire_field *f = &m->fields[i - 1];
            if (f->number != 0 && f->number <= m->last[level]) {
                break;
            }
            while (level < m->version && f->number > m->last[level] && is_set(f, in)) {
                level++;
            }
        }
    }
    return level;
}

/* --- Bytes --------------------------------------------------------------------------- */

/* For n bytes behind what is there, which do not count yet. */
static inline uint8_t *room(struct bytes *out, size_t n)
{
    if (out->cap - out->n < n) {
        (void)bytes_extend(out, n);
        out->n -= n;
    }
    return out->p + out->n;
}

static inline uint8_t *varint_put(uint8_t *at, uint64_t n)
{
    for (; n >= 0x80u; n >>= 7) {
        *at++ = (uint8_t)(n | 0x80u);
    }
    *at++ = (uint8_t)n;
    return at;
}

static inline void head_put(uint8_t number, unsigned form, uint64_t n, struct bytes *out)
{
    uint8_t *at = varint_put(room(out, HEAD_SIZE_MAX), (uint64_t)number << 3 | form);
    out->n = (size_t)(varint_put(at, n) - out->p);
}

static void bytes_put(uint8_t number, struct span value, struct bytes *out)
{
    head_put(number, FORM_BYTES, value.n, out);
    bytes_append_span(out, value);
}

/* Zero is left out. */
static inline void number_put(const ProtobufCFieldDescriptor *s, uint8_t number, uint64_t n,
                              struct bytes *out)
{
    CHECK(is_number(s));
    n = is_wide(s) ? n : (uint32_t)n; /* Enums and protobuf-c's booleans are ints. */
    if (n == 0) {
        return;
    }
    if (s->type == PROTOBUF_C_TYPE_FIXED64) {
        uint8_t *at = varint_put(room(out, HEAD_SIZE_MAX), (uint64_t)number << 3 | FORM_FIXED64);
        for (unsigned i = 0; i < 8; i++) {
            *at++ = (uint8_t)(n >> 8 * i);
        }
        out->n = (size_t)(at - out->p);
        return;
    }
    CHECK(s->type != PROTOBUF_C_TYPE_ENUM || n <= INT32_MAX);
    head_put(number, FORM_VARINT, s->type == PROTOBUF_C_TYPE_BOOL ? 1 : n, out);
}

/* --- Messages ------------------------------------------------------------------------ */

static void message_put(const struct wire_message *m, const uint8_t *in, struct bytes *out);

/* How long it is shows behind it: one byte is kept for that, and what needs more moves on. */
static void inner_put(uint8_t number, const struct wire_message *m, const uint8_t *in, struct bytes *out)
{
    uint8_t size[VARINT_SIZE_MAX];
    head_put(number, FORM_BYTES, 0, out);
    size_t begin = out->n;
    message_put(m, in, out);
    size_t n = out->n - begin;
    size_t more = (size_t)(varint_put(size, n) - size) - 1;
    if (more > 0) {
        (void)bytes_extend(out, more);
        memmove(out->p + begin + more, out->p + begin, n);
    }
    memcpy(out->p + begin - 1, size, more + 1);
}

static void numbers_put(const struct wire_field *f, const ProtobufCFieldDescriptor *s, const uint8_t *list,
                        size_t count, struct bytes *out)
{
    struct bytes packed = BYTES_NONE;
    CHECK(s->type == (f->type == WIRE_U64S ? PROTOBUF_C_TYPE_UINT64 : PROTOBUF_C_TYPE_UINT32));
    CHECK((s->flags & PROTOBUF_C_FIELD_FLAG_PACKED) != 0);
    for (size_t i = 0; i < count; i++) {
        uint64_t n = 0;
        if (f->type == WIRE_U64S) {
            memcpy(&n, list + i * sizeof(n), sizeof(n));
        } else {
            CHECK(((const struct day *)(const void *)list)[i].n >= 0);
            n = (uint64_t)((const struct day *)(const void *)list)[i].n;
        }
        packed.n = (size_t)(varint_put(room(&packed, VARINT_SIZE_MAX), n) - packed.p);
    }
    bytes_put(f->number, span_bytes(&packed), out);
    bytes_release(&packed);
}

static void list_put(bool is_input, const struct wire_field *f, const ProtobufCFieldDescriptor *s,
                     const uint8_t *in, struct bytes *out)
{
    size_t count = beside_count(f, in);
    const uint8_t *list = in + f->offset;
    CHECK(s->label == PROTOBUF_C_LABEL_REPEATED);
    CHECK(is_input || (count >= f->min && count <= f->max));
    if (count == 0) {
        return;
    }
    if (!f->in_place) {
        memcpy(&list, in + f->offset, sizeof(list));
    }
    if (f->type == WIRE_U64S || f->type == WIRE_DAYS) {
        numbers_put(f, s, list, count, out);
    } else if (f->type == WIRE_SPANS) {
        CHECK(s->type == PROTOBUF_C_TYPE_BYTES);
        for (size_t i = 0; i < count; i++) {
            bytes_put(f->number, ((const struct span *)(const void *)list)[i], out);
        }
    } else {
        CHECK(s->type == PROTOBUF_C_TYPE_MESSAGE && s->descriptor == f->of->schema);
        for (size_t i = 0; i < count; i++) {
            inner_put(f->number, f->of, list + i * f->of->size, out);
        }
    }
}

static void message_put(const struct wire_message *m, const uint8_t *in, struct bytes *out)
{
    unsigned at = 0;
    if (m->version != 0) {
        number_put(schema_field(m->schema, 1, &at), 1, wire_version_of(m, in), out);
    }
    for (size_t i = 0; i < m->fields_count; i++) {
        const struct wire_field *f = &m->fields[i];
        if (f->number == 0) {
            continue;
        }
        const ProtobufCFieldDescriptor *s = schema_field(m->schema, f->number, &at);
        switch (f->type) {
        case WIRE_ONE:
        case WIRE_BODY:
            if (is_there(f, in)) {
                CHECK(s->type == PROTOBUF_C_TYPE_MESSAGE && s->descriptor == f->of->schema);
                inner_put(f->number, f->of, in + f->offset, out);
            }
            break;
        case WIRE_MANY:
        case WIRE_SPANS:
        case WIRE_U64S:
        case WIRE_DAYS:
            list_put(m->is_input, f, s, in, out);
            break;
        case WIRE_SPAN:
        case WIRE_NAME:
        case WIRE_FIXED:
        case WIRE_ERR: {
            struct span value = member_bytes(f, in + f->offset);
            CHECK(s->type == PROTOBUF_C_TYPE_BYTES);
            CHECK(m->is_input || f->type == WIRE_ERR || (value.n >= f->min && value.n <= f->max));
            if (value.n > 0) {
                bytes_put(f->number, value, out);
            }
            break;
        }
        default: {
            uint64_t n = member_number(f->type, in + f->offset);
            CHECK(m->is_input || f->type == WIRE_SIGNED || (n >= f->min && n <= f->max));
            number_put(s, f->number, n, out);
        }
        }
    }
}

void wire_encode(const struct wire_message *m, const void *in, struct bytes *out)
{
    message_put(m, in, out);
}

void wire_append(uint8_t number, const struct wire_message *m, const void *in, struct bytes *out)
{
    inner_put(number, m, in, out);
}
