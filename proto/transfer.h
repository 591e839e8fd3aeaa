/* One payment instruction as the program holds it, and its encoding.
 *
 * Spans point into the arena or input it was decoded from. */
#ifndef PROTO_TRANSFER_H
#define PROTO_TRANSFER_H

#include "proto/base/arena.h"
#include "proto/base/hash.h"
#include "proto/base/keyring.h"
#include "proto/base/units.h"
#include "proto/sec.h"

/* Numbers are stored and sent: append only. */
enum side { SIDE_NONE, SIDE_CREDIT, SIDE_DEBIT, SIDES };
enum account_type {
    ACCOUNT_NONE,
    ACCOUNT_CHECKING,
    ACCOUNT_SAVINGS,
    ACCOUNT_LEDGER,
    ACCOUNT_LOAN,
    ACCOUNT_TYPES
};

/* "credit", "checking"; "" for NONE or a foreign number. */
const char *side_name(enum side side);
const char *account_type_name(enum account_type type);
/* NONE when the text is not one of them. Case counts. */
enum side side_parse(struct span text);
enum account_type account_type_parse(struct span text);

/* How an entry of a submitted NACHA file is changed on its way to the bank. The bits are stored: append only. */
enum rewrite {
    REWRITE_CASE = 1,         /* A name or the description is put in upper case. */
    REWRITE_COMPANY_NAME = 2, /* The originator's takes its place. */
    REWRITE_COMPANY_DATA = 4, /* It was blank, and the originator's is filled in. */
    REWRITE_ODFI = 8,
    REWRITE_OFFSET_MOVED = 16, /* The entry is an offset, and gets a CCD batch of its own. */
    REWRITE_SPLIT = 32,        /* Its mixed batch is split by side, so that each half can get an offset. */
    REWRITE_DATE = 64          /* Its effective date is none, or no banking day. */
};

/* The values are the numbers in transfer.proto. They are sent in rejections. */
enum transfer_field {
    FIELD_NONE,
#define FIELD(number, name, ID, ...) FIELD_##ID = (number),
#include "proto/transfer.def"
#undef FIELD
    FIELD_END
};

#define FIELD_MEMBER_TEXT struct span
#define FIELD_MEMBER_TEXTS struct span *
#define FIELD_MEMBER_JSON struct span
#define FIELD_MEMBER_BYTES struct span
#define FIELD_MEMBER_ABA struct aba
#define FIELD_MEMBER_DAY struct day
#define FIELD_MEMBER_CENTS struct cents
#define FIELD_MEMBER_FLAG bool
#define FIELD_MEMBER_SEC enum sec
#define FIELD_MEMBER_SIDE enum side
#define FIELD_MEMBER_ACCOUNT_TYPE enum account_type
#define FIELD_MEMBER_PAYMENT_TYPE char /* 'R' or 'S'. */
#define FIELD_MEMBER_U32 uint32_t
#define FIELD_MEMBER_U64 uint64_t

/* transfer.def describes the members. A field that is left out is empty, zero or false; a day is DAY_NONE. */
struct transfer {
#define FIELD(number, name, ID, type, ...) FIELD_MEMBER_##type name;
#include "proto/transfer.def"
#undef FIELD
    size_t addenda_count;
    /* Of one that was read: transfer_encode(), for who has changed nothing. Empty: make it. */
    struct span as_read;
};

/* Everything that can be judged from the transfer alone, by the rules of a level
 * (proto/level.h; LEVEL_MAX where no log is asked yet): required fields,
 * character sets, lengths, check digits, amounts (zero only for prenotes, and for
 * businesses' entries that carry remittance data alone), what its SEC asks for. SG_INVALID, and why (why_size bytes) is
 * one clear sentence naming the key, the value where harmless, and the rule. */
MUST_USE enum sg_err transfer_check(uint32_t level, const struct transfer *t, char *why, size_t why_size);

/* It answers what became of a payment, and has a few days for that: rules about new payments are not for it. */
static inline bool transfer_is_answer(const struct transfer *t)
{
    return t->reverses.n > 0 || t->dishonors != 0;
}

/* Id of the transfer that this one is about; empty: none. Such a one leaves most of its fields to it. */
static inline struct span transfer_original(const struct transfer *t)
{
    return t->reverses.n > 0   ? t->reverses
           : t->retries.n > 0  ? t->retries
           : t->corrects.n > 0 ? t->corrects
                               : t->after_prenote;
}

/* Return the field that names the original. */
static inline enum transfer_field transfer_original_field(const struct transfer *t)
{
    return t->reverses.n > 0   ? FIELD_REVERSES
           : t->retries.n > 0  ? FIELD_RETRIES
           : t->corrects.n > 0 ? FIELD_CORRECTS
                               : FIELD_AFTER_PRENOTE;
}

/* Return true if t's texts are taken as other software wrote them: it is an entry of a submitted NACHA file, or may have
 * inherited them from one. */
static inline bool transfer_may_be_foreign(const struct transfer *t)
{
    return t->from_file || transfer_original(t).n > 0;
}

/* Return true if t is an entry of a REVERSAL batch in a submitted NACHA file. It has reverses only if the leader has
 * found its original. */
static inline bool transfer_is_file_reversal(const struct transfer *t)
{
    return t->from_file && span_is(t->entry_description, "REVERSAL");
}

/* Return the id of an entry of a submitted NACHA file without its place there: what the ids of all its entries share. */
static inline struct span transfer_file_prefix(const struct transfer *t)
{
    struct span prefix = t->id;
    while (prefix.n > 0 && prefix.p[prefix.n - 1] != '-') {
        prefix.n--;
    }
    return prefix;
}

/* Return the JSON key of transfer_original_field(). */
const char *transfer_original_key(const struct transfer *t);

/* No prenote, and no money moves: only its addenda are meant. */
static inline bool transfer_is_zero_dollar(const struct transfer *t)
{
    return t->amount.n == 0 && !t->prenote && t->addenda_count > 0;
}

/* Return the bytes of all of t's texts but its addenda. */
size_t transfer_texts_size(const struct transfer *t);

/* Encrypts what a disk must not tell, under a key that is in the ring. The same content
 * under the same key gives the same transfer. What is new lies in the arena. */
void transfer_encrypt(struct transfer *t, const struct keyring *keys, uint32_t number, struct arena *arena);
/* All that is in this cipher is nowhere else in t. */
void transfer_seal(struct transfer *t, struct span cipher, struct arena *arena);
/* The other way; nothing to do for one in clear. SG_NOKEY, SG_INVALID (damaged): t is as
 * it was. */
MUST_USE enum sg_err transfer_decrypt(struct transfer *t, const struct keyring *keys, struct arena *arena);
/* 0: it is in clear. */
uint32_t transfer_key(const struct transfer *t);

/* Deterministic: equal content gives equal bytes. Appends to out. "The same id
 * with the same content" is asked of digest_of() of these bytes, which stands in
 * the log's rows: the encoding must never change (test_encoding_is_fixed). */
void transfer_encode(const struct transfer *t, struct bytes *out);
/* SG_INVALID: not such an encoding, or a field out of its range. Copies into arena. */
MUST_USE enum sg_err transfer_decode(struct span data, struct arena *arena, struct transfer *out);

#endif
