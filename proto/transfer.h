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

struct transfer {
    struct span id;            /* 1 to 64 printable ASCII characters. */
    struct aba routing_number; /* The shard: the bank our file goes to. */
    struct span originator;    /* Name in the configuration. */
    enum sec sec;
    struct span entry_description;
    enum side side; /* As seen from the receiver's account. */
    enum account_type account_type;
    struct aba rdfi;
    struct span account;
    struct cents amount;
    struct span name;
    struct span individual_id; /* The rest is optional. */
    struct span discretionary;
    char payment_type;                         /* 'R', 'S' or 0. */
    struct span check_serial;                  /* Of a converted check. */
    struct span terminal_city, terminal_state; /* Where it was taken: POP. */
    bool prenote;
    bool same_day;
    struct day effective_date; /* DAY_NONE: as soon as the rules allow. */
    struct span reverses;      /* Id of the transfer to reverse. */
    struct span retries;       /* Id of the debit that came back unpaid and is tried again. */
    struct span corrects;      /* Id of the one that the bank wants changed: the next one, as it should be. */
    struct span after_prenote; /* Id of the prenote to the same receiver, whose days it waits for. */
    uint64_t dishonors;        /* Number of the return (item_row) that it sends back; 0: it is a payment. */
    uint32_t
        trace_sequence; /* Its NACHA file gave it this one, which it keeps; 0: it gets the next of its shard. */
    bool hold;          /* It is accepted as held: it goes when somebody has let it go. */
    struct span metadata; /* JSON text, never looked at. */
    /* Of a class that is passed on (sec_is_passed()): its batch header and its entry, a record each, as they came in a
     * file. addenda hold whole records then, too. What is said of it above is read out of these. */
    struct span records;
    struct span *addenda;
    size_t addenda_count;
    /* Unless empty: account, name, individual_id, check_serial, metadata, records and the texts of addenda are in
     * here, encrypted, and empty above; addenda_count holds. From LEVEL_CIPHER on. */
    struct span cipher;
    /* Of one that was read: transfer_encode(), for who has changed nothing. Empty: make it. */
    struct span as_read;
};

/* Everything that can be judged from the transfer alone, by the rules of a level
 * (proto/level.h; LEVEL_MAX where no log is asked yet): required fields,
 * character sets, lengths, check digits, amounts (zero only for prenotes, and for
 * businesses' entries that carry remittance data alone), what its SEC asks for. SG_INVALID, and why (why_size bytes) is
 * one clear sentence naming the key, the value where harmless, and the rule. */
MUST_USE enum sg_err transfer_check(uint32_t level, const struct transfer *t, char *why, size_t why_size);

/* The same of one as somebody asks for it, who has no log at hand. One with an
 * original (transfer_original()) leaves most of its fields to that, so what can be judged of it is less. */
MUST_USE enum sg_err transfer_check_asked(const struct transfer *t, char *why, size_t why_size);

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

/* The key that names it. */
static inline const char *transfer_original_key(const struct transfer *t)
{
    return t->reverses.n > 0   ? "reverses"
           : t->retries.n > 0  ? "retries"
           : t->corrects.n > 0 ? "corrects"
                               : "after_prenote";
}

/* No prenote, and no money moves: only its addenda are meant. */
static inline bool transfer_is_zero_dollar(const struct transfer *t)
{
    return t->amount.n == 0 && !t->prenote && t->addenda_count > 0;
}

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
