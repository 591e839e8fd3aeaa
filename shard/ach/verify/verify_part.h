/* What verify.c, verify_line.c and verify_entry.c share. Each function answers
 * SG_OK, or SG_INVALID with the sentence in why. */
#ifndef SHARD_ACH_VERIFY_VERIFY_PART_H
#define SHARD_ACH_VERIFY_VERIFY_PART_H

#include <string.h>

#include "shard/ach/format/class.h"
#include "shard/ach/format/file.h"
#include "shard/ach/format/records.h"

#define TEN_DIGITS 10000000000u /* An entry hash has the last ten. */

/* What was counted since a batch header. */
struct batch_sums {
    uint64_t records; /* Entries and addenda. */
    uint64_t hash;
    int64_t debit, credit;
};

/* Sixteen characters at a time; the compilers make vector instructions of it. */
typedef uint8_t chunk __attribute__((vector_size(16)));
#define CHUNK_SIZE sizeof(chunk)

static inline bool chunk_is_zero(chunk c)
{
    uint64_t halves[2];
    memcpy(halves, &c, sizeof halves);
    return (halves[0] | halves[1]) == 0;
}

struct verifier {
    struct span file;
    size_t stride;      /* A record and its line end. */
    size_t line;        /* Lines taken so far: the number of the last one. */
    size_t lines_count; /* In the whole file. */
    struct ach_bounds bounds[ACH_RECORD_KINDS];
    unsigned leave; /* enum verify_leave */
    struct day creation;
    const uint8_t *header; /* Of the batch. */
    unsigned service_class;
    const struct ach_class *class;
    bool is_reversal;
    bool is_returned;                  /* The batch has dishonored returns, and no payment. */
    struct batch_sums batch, previous; /* This batch, and the one before it. */
    uint64_t hash_sum;                 /* Of the batches' hash fields. */
    const uint8_t *first_trace;        /* The first entry's, or NULL. */
    const uint8_t *trace;              /* The last entry's. */
    /* The same of the entries that balance a batch, which are numbered by themselves; or NULL. */
    const uint8_t *first_offset, *offset;
    struct ach_totals totals;
    char *why;
    size_t why_size;
};

/* SG_INVALID, and text with the current line in why. */
enum sg_err verify_fail(const struct verifier *v, const char *text);

/* Every line has 94 characters and the line end of the first one. */
MUST_USE enum sg_err verify_lines_init(struct verifier *v);

/* The next record, which must be of this kind, with every character in the
 * bounds of its field. NULL (and why) if it is not; the line is taken anyway. */
const uint8_t *verify_take(struct verifier *v, enum ach_record_kind kind, uint8_t type);

/* Of each kind of record, by its fields; a kind without any takes nothing. */
void verify_bounds_init(struct ach_bounds bounds[ACH_RECORD_KINDS]);
bool verify_is_in_bounds(const struct ach_bounds *b, const uint8_t *record);

/* One entry and its addenda, of the batch whose header was read last. */
MUST_USE enum sg_err verify_entry(struct verifier *v);

/* Nine digits with their check digit, not all zeros. */
bool verify_routing_number(const uint8_t *d);

/* Are the Federal Reserve Banks closed, other than for a weekend? */
bool verify_is_holiday(struct day day);

/* YYMMDD of this century. false: no such day. */
bool verify_date(const uint8_t *p, struct day *out);

/* An entry description with a meaning of its own, which is known by these very letters,
 * in others. */
bool verify_is_in_wrong_case(const uint8_t *p);

/* Blanks and zeros only. */
bool verify_is_nothing(const uint8_t *p, size_t size);

/* The type of the next record; 0 at the end. */
static inline uint8_t verify_peek(const struct verifier *v)
{
    return v->line < v->lines_count ? v->file.p[v->line * v->stride] : 0;
}

/* The bounds have shown that these are digits. Eight at a time: neighbours are joined to pairs, pairs to fours,
 * fours to the number. */
static inline uint64_t verify_number(const uint8_t *p, size_t size)
{
    uint64_t n = 0;
    for (; size >= 8; size -= 8, p += 8) {
        uint64_t x;
        memcpy(&x, p, 8);
        x &= 0x0F0F0F0F0F0F0F0Fu;
        x = (x * 10 + (x >> 8)) & 0x00FF00FF00FF00FFu;
        x = (x * 100 + (x >> 16)) & 0x0000FFFF0000FFFFu;
        n = n * 100000000 + (uint32_t)(x * 10000 + (x >> 32));
    }
    for (; size > 0; size--, p++) {
        n = n * 10 + (uint64_t)(*p - '0');
    }
    return n;
}

#define NUMBER(record, field) verify_number((record) + field##_AT, field##_SIZE)
#define IS(record, field, text) (memcmp((record) + field##_AT, (text), field##_SIZE) == 0)
#define IS_NOTHING(record, field) verify_is_nothing((record) + field##_AT, field##_SIZE)

#endif
