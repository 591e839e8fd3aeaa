#include "proto/transfer_field.h"

#include <string.h>

#include "proto/base/limits.h"
#include "proto/transfer_wire.h"

enum {
    REQUIRED = FIELD_REQUIRED,
    INHERITED = FIELD_INHERITED,
    FIXED = FIELD_FIXED,
    KEPT = FIELD_KEPT,
    ENCRYPTED = FIELD_ENCRYPTED
};
enum source { SOURCE_API, SOURCE_JSON, SOURCE_NODE };

#define AT(member) offsetof(struct transfer, member)

const struct transfer_field_info transfer_fields[] = {
#define FIELD(number, name, ID, type, max, source, flags, rule, place, example, doc) \
    {FIELD_##ID,                                                                     \
     #name,                                                                          \
     sizeof #name - 1,                                                               \
     FIELD_TYPE_##type,                                                              \
     (max),                                                                          \
     (flags),                                                                        \
     SOURCE_##source != SOURCE_NODE,                                                 \
     (example),                                                                      \
     (doc),                                                                          \
     AT(name),                                                                       \
     sizeof(((struct transfer *)NULL)->name)},
#include "proto/transfer.def"
#undef FIELD
};
const size_t transfer_fields_count = sizeof transfer_fields / sizeof transfer_fields[0];

const struct transfer_field_info *transfer_field_find(struct span name)
{
    for (size_t i = 0; i < transfer_fields_count; i++) {
        const struct transfer_field_info *f = &transfer_fields[i];
        if (f->name_size == name.n && memcmp(f->name, name.p, name.n) == 0) {
            return f->is_input ? f : NULL;
        }
    }
    return NULL;
}

const char *transfer_field_name(enum transfer_field field)
{
    for (size_t i = 0; i < transfer_fields_count; i++) {
        if (transfer_fields[i].field == field && transfer_fields[i].is_input) {
            return transfer_fields[i].name;
        }
    }
    return NULL;
}

const char *transfer_original_key(const struct transfer *t)
{
    return transfer_field_name(transfer_original_field(t));
}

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

const char *transfer_field_choice(const struct transfer_field_info *f, size_t i)
{
    if (f->type == FIELD_TYPE_SEC && i + 1 < SECS) {
        return sec_name((enum sec)(i + 1));
    }
    if (f->type == FIELD_TYPE_SIDE && i + 1 < SIDES) {
        return side_name((enum side)(i + 1));
    }
    if (f->type == FIELD_TYPE_ACCOUNT_TYPE && i + 1 < ACCOUNT_TYPES) {
        return account_type_name((enum account_type)(i + 1));
    }
    if (f->type == FIELD_TYPE_PAYMENT_TYPE && i < 2) {
        return i == 0 ? "R" : "S";
    }
    return NULL;
}

static inline bool is_span(enum field_type type)
{
    return type == FIELD_TYPE_TEXT || type == FIELD_TYPE_JSON || type == FIELD_TYPE_BYTES;
}

static inline struct span span_at(const struct transfer *t, size_t offset)
{
    return *(const struct span *)(const void *)((const char *)t + offset);
}

bool transfer_field_is_set(const struct transfer_field_info *f, const struct transfer *t)
{
    static const uint64_t zero = 0;
    if (is_span(f->type)) {
        return span_at(t, f->offset).n > 0;
    }
    if (f->type == FIELD_TYPE_TEXTS) {
        return t->addenda_count > 0;
    }
    if (f->type == FIELD_TYPE_DAY) {
        return !day_is_none(*(const struct day *)transfer_field_in(f, t));
    }
    CHECK(f->size <= sizeof zero);
    return memcmp(transfer_field_in(f, t), &zero, f->size) != 0;
}

bool transfer_field_equals(const struct transfer_field_info *f, const struct transfer *a,
                           const struct transfer *b)
{
    CHECK(f->type != FIELD_TYPE_TEXTS);
    return is_span(f->type) ? span_eq(span_at(a, f->offset), span_at(b, f->offset))
                            : memcmp(transfer_field_in(f, a), transfer_field_in(f, b), f->size) == 0;
}

/* The functions below run several times for each payment. They expand the rows instead of walking the table, so that the
 * compiler drops the rows that do not apply. */

static inline size_t text_size(const struct transfer *t, enum field_type type, size_t offset)
{
    return is_span(type) ? span_at(t, offset).n : 0;
}

size_t transfer_texts_size(const struct transfer *t)
{
    size_t n = 0;
#define FIELD(number, name, ID, type, ...) n += text_size(t, FIELD_TYPE_##type, AT(name));
#include "proto/transfer.def"
#undef FIELD
    return n;
}

/* An encrypted payment has nothing in clear that belongs into its cipher. */
static bool is_apart(const struct transfer *t)
{
    size_t clear = 0;
#define FIELD(number, name, ID, type, max, source, flags, ...) \
    clear += ((flags)&ENCRYPTED) != 0 ? text_size(t, FIELD_TYPE_##type, AT(name)) : 0;
#include "proto/transfer.def"
#undef FIELD
    for (size_t i = 0; i < t->addenda_count; i++) {
        clear += t->addenda[i].n;
    }
    return t->cipher.n > CIPHER_OVERHEAD_BYTES && clear == 0;
}

static inline bool fits(const struct transfer *t, enum field_type type, size_t offset, uint64_t max)
{
    return text_size(t, type, offset) <= max;
}

bool transfer_is_bounded(const struct transfer *t)
{
    bool is_passed = sec_is_passed(t->sec);
    bool all_fit = t->id.n >= 1 && t->amount.n >= 0 && t->amount.n <= AMOUNT_MAX_CENTS &&
                   t->addenda_count <= (is_passed ? PASSED_ADDENDA_MAX : TRANSFER_ADDENDA_MAX) &&
                   (is_passed || t->records.n == 0);
#define FIELD(number, name, ID, type, max, ...) \
    all_fit = all_fit && fits(t, FIELD_TYPE_##type, AT(name), (max));
#include "proto/transfer.def"
#undef FIELD
    for (size_t i = 0; all_fit && i < t->addenda_count; i++) {
        all_fit = t->addenda[i].n <= (is_passed ? ACH_RECORD_SIZE : ADDENDA_TEXT_SIZE);
    }
    return all_fit && (t->cipher.n == 0 || is_apart(t));
}

void transfer_copy_encrypted(struct transfer *to, const struct transfer *from)
{
#define FIELD(number, name, ID, type, max, source, flags, ...) \
    to->name = ((flags)&ENCRYPTED) != 0 ? from->name : to->name;
#include "proto/transfer.def"
#undef FIELD
}
