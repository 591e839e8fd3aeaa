/* A bank that keeps account balances (books.c), and a careless operator (careless.c). Scenario: repairs.
 *
 * The checker knows what each client meant to pay and what the bank booked. It shares no code with the product's
 * status function or its table of actions. */
#ifndef TESTS_SIM_BOOKS_H
#define TESTS_SIM_BOOKS_H

#include "shard/ach/format/parse.h"
#include "tests/sim/rows.h"

#define BOOKS_SHARD 0u

/* One payment as its client meant it. Each has a receiver's account of its own. */
struct intent {
    char id[24];
    char individual_id[16];
    int64_t meant_cents;   /* For the receiver: negative for a debit. */
    int64_t balance_cents; /* Of the receiver's account. */
    struct day effective;  /* Of the first entry that the bank got. */
    unsigned unheard;      /* Notices about it that the cluster has not recorded yet. */
    uint64_t heard_index;  /* By this log index the cluster had recorded all the others. */
    bool is_excused;  /* Its balance went wrong by an entry that was built before the cluster could know. */
    bool is_replaced; /* The bank got a retry or a correction of it. */
    struct bytes statement; /* What was booked, for the report of a failure. */
    unsigned follow_ups;    /* IDs that the operator has made from its ID. */
};

enum entry_kind { ENTRY_PAYMENT, ENTRY_REVERSAL, ENTRY_RETRY, ENTRY_DISHONOR };

struct book_entry {
    struct intent *intent;
    enum entry_kind kind;
    int64_t cents; /* For the receiver. */
    uint32_t trace;
    struct day effective;
    bool is_booked, is_returned, has_noc;
    bool is_known_delivered; /* The cluster has recorded its return or its NOC. */
};

struct book_file {
    char name[BANK_NAME_SIZE];
    struct bytes data;
    enum file_answer answer; /* The bank's present decision. */
    enum file_answer heard;  /* The last one that the cluster has recorded. */
    bool is_final; /* The operator has asked the bank about it, so the bank keeps to its decision. */
    struct book_entry *entries;
    size_t entries_count;
};

/* The file that the operator knows to be fenced. The bank must not get it from a leader. */
struct in_hand {
    uint64_t asked;            /* The newest file that the operator has considered. */
    uint64_t file;             /* The newest one that was in hand, */
    char name[BANK_NAME_SIZE]; /* and its name while it is. */
    unsigned looks_left;
};
struct in_hand *books_in_hand(struct sim *s);

/* Is this run one with balances? Then all payments are the careless operator's. */
bool books_are_kept(const struct sim *s);
/* From the first payment on, the shard must fetch returns: otherwise a retry would state a false fact. */
bool books_have_payments(const struct sim *s);
void books_begin(struct sim *s);
struct intent *books_new_intent(struct sim *s, int64_t meant_cents);
/* Return a random one, more often a recent one, or NULL if there is none. */
struct intent *books_any_intent(struct sim *s);
struct book_file *books_any_file(struct sim *s);
/* The bank takes a file, decides about it and books it (I-47). */
void books_take(struct sim *s, const struct delivery *d, const struct ach_parsed *file);
/* At the end: ask for each payment's status, and compare the answers with the balances (I-48). */
void books_compare(struct sim *s);

void careless_begin(struct sim *s);

#endif
