/* Nearly all that is read was written by wire_encode(): each replica reads each payment many times. There is one
 * encoding of each content, so such bytes can go into our struct as they come, without protobuf-c's in between.
 *
 * Taken is that encoding alone: fields ascend, none comes twice, no number is longer than it need be, and what is
 * zero or empty is left out. What else the schema allows, and what it does not, is protobuf-c's to say; so a program
 * that reads by protobuf-c alone takes the same messages and makes the same of them. */
#include "proto/codec/wire_schema.h"

#define NO_FIELD UINT32_MAX
#define SCANNED_FREE 16u  /* Of one message's fields protobuf-c notes so many without asking for memory, */
#define SCANNED_BYTES 80u /* and takes less than this for each of a message with more. */

struct quick {
    struct arena *arena;
    const uint8_t *from, *kept; /* What is read, and its copy in the arena; NULL: nothing points there yet. */
    size_t size;
    size_t fields;     /* Seen until now, */
    size_t fields_max; /* and how many there may be. */
    size_t memory;     /* That protobuf-c would have taken at most. */
};

/* The field of a message that comes next. */
struct field {
    struct span rest; /* Behind it. */
    uint32_t number;  /* NO_FIELD: there is none any more. */
    uint32_t form;
    bool is_taken;
    uint64_t n; /* Its value, or how many bytes it has. */
    const uint8_t *bytes;
};

static bool quick_message(struct quick *q, const struct wire_message *m, struct span data, uint8_t *out);

/* false: none, or one that could be shorter. */
static bool varint_long(struct span *s, uint64_t *out)
{
    uint64_t n = 0;
    for (size_t i = 0; i < s->n && i < 10; i++) {
        uint8_t byte = s->p[i];
        n |= (uint64_t)(byte & 0x7fu) << 7 * i;
        if (byte < 0x80u) {
            *s = span_of(s->p + i + 1, s->n - i - 1);
            *out = n;
            return byte != 0 && (i < 9 || byte == 1);
        }
    }
    return false;
}

static inline bool varint_next(struct span *s, uint64_t *out)
{
    if (s->n == 0 || s->p[0] >= 0x80u) {
        return varint_long(s, out);
    }
    *out = s->p[0];
    s->p++;
    s->n--;
    return true;
}

static bool any_next(struct quick *q, struct field *f)
{
    uint64_t key = 0;
    if (f->rest.n == 0) {
        f->number = NO_FIELD;
        return true;
    }
    if (q->fields == q->fields_max || !varint_next(&f->rest, &key) || key >> 3 > UINT8_MAX) {
        return false;
    }
    f->number = (uint32_t)(key >> 3);
    f->form = key & 7u;
    q->fields++;
    if (f->form == FORM_VARINT) {
        return varint_next(&f->rest, &f->n);
    }
    f->n = 8;
    if ((f->form != FORM_BYTES && f->form != FORM_FIXED64) ||
        (f->form == FORM_BYTES && !varint_next(&f->rest, &f->n)) || f->n > f->rest.n) {
        return false;
    }
    f->bytes = f->rest.p;
    f->rest = span_of(f->rest.p + f->n, f->rest.n - (size_t)f->n);
    return true;
}

static inline bool field_next(struct quick *q, struct field *f)
{
    const uint8_t *p = f->rest.p;
    size_t n = f->rest.n;
    f->is_taken = false;
    /* Most are short texts with a number below 16. */
    if (n < 2 || p[0] < 8 || p[0] >= 0x80u || (p[0] & 7u) != FORM_BYTES || p[1] >= 0x80u || p[1] > n - 2 ||
        q->fields == q->fields_max) {
        return any_next(q, f);
    }
    q->fields++;
    f->number = p[0] >> 3;
    f->form = FORM_BYTES;
    f->n = p[1];
    f->bytes = p + 2;
    f->rest = span_of(p + 2 + p[1], n - 2 - p[1]);
    return true;
}

/* These bytes where they stay: all is copied at once. */
static inline struct span kept(struct quick *q, const struct field *f)
{
    if (f->n == 0) {
        return SPAN_NONE;
    }
    if (q->kept == NULL) {
        q->kept = arena_dup(q->arena, span_of(q->from, q->size)).p;
    }
    return span_of(q->kept + (f->bytes - q->from), (size_t)f->n);
}

static bool number_of(const ProtobufCFieldDescriptor *s, const struct field *f, uint64_t *out)
{
    CHECK(is_number(s));
    if (s->type == PROTOBUF_C_TYPE_FIXED64) {
        *out = 0;
        for (unsigned i = 0; i < 8 && f->form == FORM_FIXED64; i++) {
            *out |= (uint64_t)f->bytes[i] << 8 * i;
        }
        return *out != 0;
    }
    *out = f->n;
    return f->form == FORM_VARINT && f->n != 0 &&
           (is_wide(s) || f->n <= (s->type == PROTOBUF_C_TYPE_BOOL ? 1 : UINT32_MAX));
}

/* Numbers of a list lie behind one another in one field. */
static bool numbers_read(struct quick *q, const struct wire_field *f, const struct field *at, uint8_t *out)
{
    struct span data = span_of(at->bytes, (size_t)at->n);
    size_t size = f->type == WIRE_U64S ? sizeof(uint64_t) : sizeof(struct day);
    size_t count = 0;
    for (size_t i = 0; i < data.n; i++) {
        count += data.p[i] < 0x80u;
    }
    if (count == 0 || count < f->min || count > f->max) {
        return false;
    }
    uint8_t *list = arena_room(q->arena, count * size);
    q->memory += count * sizeof(uint64_t);
    memcpy(out + f->offset, &list, sizeof(list));
    memcpy(out + f->beside, &count, sizeof(count));
    for (size_t i = 0; i < count; i++) {
        uint64_t n = 0;
        if (!varint_next(&data, &n) || (f->type == WIRE_DAYS && n > DAY_MAX)) {
            return false;
        }
        if (f->type == WIRE_U64S) {
            memcpy(list + i * size, &n, sizeof(n));
        } else {
            memcpy(list + i * size, &(struct day){(int32_t)n}, sizeof(struct day));
        }
    }
    return data.n == 0;
}

/* at is the first of them, and the last one afterwards. */
static bool list_read(struct quick *q, const struct wire_field *f, struct field *at, uint8_t *out)
{
    size_t size = f->type == WIRE_MANY ? f->of->size : sizeof(struct span);
    size_t count = 1;
    struct quick unused = *q;
    for (struct field next = *at; field_next(&unused, &next) && next.number == f->number;) {
        count++;
    }
    if (count < f->min || count > f->max ||
        unused.fields == q->fields_max) { /* Nothing is made of too many. */
        return false;
    }
    uint8_t *list = out + f->offset;
    if (!f->in_place) {
        list = arena_array(q->arena, count, size);
        memcpy(out + f->offset, &list, sizeof(list));
    }
    memcpy(out + f->beside, &count, sizeof(count));
    q->memory += count * sizeof(ProtobufCBinaryData);
    for (size_t i = 0; i < count; i++) {
        if ((i > 0 && !field_next(q, at)) || at->form != FORM_BYTES) {
            return false;
        }
        if (f->type == WIRE_SPANS) {
            struct span one = kept(q, at);
            memcpy(list + i * size, &one, sizeof(one));
        } else if (!quick_message(q, f->of, span_of(at->bytes, (size_t)at->n), list + i * size)) {
            return false;
        }
    }
    at->is_taken = true;
    return true;
}

/* As take_message() of wire_read.c. */
static bool message_read(struct quick *q, const struct wire_field *f, const struct field *at, uint8_t *out)
{
    struct span key = {NULL, 0};
    if (f->type == WIRE_BODY) {
        unsigned chosen = beside_enum(f, out);
        unsigned kind = chosen == 0 ? (unsigned)f->min : chosen;
        if (chosen != 0 && (chosen < f->min || chosen > f->max)) {
            return true; /* Another row has this field for that one. */
        }
        memcpy(out + f->beside, &kind, sizeof(kind));
    }
    if (at->form != FORM_BYTES ||
        !quick_message(q, f->of, span_of(at->bytes, (size_t)at->n), out + f->offset)) {
        return false;
    }
    if (f->type == WIRE_ONE && f->min == 0) {
        memcpy(&key, out + f->beside, sizeof(key));
        return key.n > 0;
    }
    return true;
}

/* What the message has at this row of its table. */
static bool row_read(struct quick *q, const struct wire_field *f, const ProtobufCFieldDescriptor *s,
                     struct field *at, uint8_t *out)
{
    uint64_t n = 0;
    switch (f->type) {
    case WIRE_ONE:
    case WIRE_BODY:
        return message_read(q, f, at, out);
    case WIRE_MANY:
    case WIRE_SPANS:
        return at->form == FORM_BYTES && list_read(q, f, at, out);
    case WIRE_U64S:
    case WIRE_DAYS:
        return at->form == FORM_BYTES && numbers_read(q, f, at, out);
    case WIRE_SPAN:
        return at->form == FORM_BYTES && at->n != 0 && member_set_bytes(f, kept(q, at), out + f->offset);
    case WIRE_NAME:
    case WIRE_FIXED:
    case WIRE_ERR:
        return at->form == FORM_BYTES && at->n != 0 &&
               member_set_bytes(f, span_of(at->bytes, (size_t)at->n), out + f->offset);
    default:
        if (!number_of(s, at, &n) || (f->type != WIRE_SIGNED && (n < f->min || n > f->max))) {
            return false;
        }
        member_set_number(f->type, n, out + f->offset);
        return true;
    }
}

/* It has nothing there: *out is zero, and few members say so otherwise. */
static inline bool row_is_empty(const struct wire_field *f, uint8_t *out)
{
    if (f->type == WIRE_DAY || f->type == WIRE_MINUTE) {
        member_set_number(f->type, 0, out + f->offset);
    } else if (f->type == WIRE_BODY) {
        unsigned chosen = beside_enum(f, out);
        return chosen == 0 || chosen < f->min || chosen > f->max;
    }
    return f->min == 0 || f->type == WIRE_SIGNED;
}

/* As wire_version_of(): all that is there is set. */
static bool is_of_version(const struct wire_message *m, uint64_t version, uint32_t highest,
                          const uint8_t *out, bool has_body)
{
    uint8_t lowest = 1;
    if (m->last == NULL || has_body) {
        return version == wire_version_of(m, out);
    }
    while (lowest < m->version && highest > m->last[lowest]) {
        lowest++;
    }
    return version == lowest;
}

/* Into *out, which is zero before. */
static bool quick_message(struct quick *q, const struct wire_message *m, struct span data, uint8_t *out)
{
    const ProtobufCFieldDescriptor *s = m->schema->fields;
    struct field at = {.rest = data};
    uint64_t version = m->version;
    size_t fields = q->fields;
    uint32_t highest = 0;
    bool has_body = false;

    if (!field_next(q, &at) || m->schema->n_fields > 128) {
        return false;
    }
    if (m->version != 0) {
        if (at.number != 1 || !number_of(s, &at, &version) || version > m->version ||
            (m->last == NULL && version != m->version)) {
            return false;
        }
        at.is_taken = true;
    }
    for (size_t i = 0; i < m->fields_count; i++) {
        const struct wire_field *f = &m->fields[i];
        if (f->number == 0) {
            continue;
        }
        if (at.number < f->number) { /* What is in no row is not known. */
            highest = at.number;
            if (!at.is_taken || !field_next(q, &at) || at.number <= highest || at.number < f->number) {
                return false;
            }
        }
        if (at.number != f->number) {
            if (!row_is_empty(f, out)) {
                return false;
            }
            continue;
        }
        while (s->id < f->number) {
            s++;
        }
        if (!at.is_taken && is_oneof(s)) {
            if (has_body) {
                return false;
            }
            has_body = true;
        }
        at.is_taken = true;
        if (!row_read(q, f, s, &at, out)) {
            return false;
        }
    }
    if (m->read_from != 0) {
        struct span all = kept(q, &(struct field){.n = data.n, .bytes = data.p});
        memcpy(out + m->read_from, &all, sizeof(all));
    }
    fields = q->fields - fields;
    q->memory += m->schema->sizeof_message + (fields > SCANNED_FREE ? fields * SCANNED_BYTES : 0);
    highest = at.number == NO_FIELD ? highest : at.number;
    return (at.number == NO_FIELD || (at.is_taken && at.rest.n == 0)) &&
           is_of_version(m, version, highest, out, has_body) && (m->is_valid == NULL || m->is_valid(out));
}

bool wire_quick(const struct wire_message *m, struct span data, struct arena *a, void *out)
{
    struct quick q = {.arena = a,
                      .from = data.p,
                      .size = data.n,
                      .fields_max = m->fields_max == 0 ? SIZE_MAX : m->fields_max};
    memset(out, 0, m->size);
    return quick_message(&q, m, data, out) && q.memory + data.n <= pb_memory_limit(data.n);
}
