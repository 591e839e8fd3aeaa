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
    char id[48];
    char individual_id[16];
    int64_t meant_cents;   /* For the receiver: negative for a debit. */
    int64_t balance_cents; /* Of the receiver's account. */
    struct day effective;  /* Of the first entry that the bank got. */
    unsigned unheard;      /* Notices about it that the cluster has not recorded yet. */
    uint64_t heard_index;  /* By this log index the cluster had recorded all the others. */
    bool is_excused;  /* Its balance went wrong by an entry that was built before the cluster could know. */
    bool is_replaced; /* The bank got a retry or a correction of it. */
    bool is_repeated; /* The operator has submitted a file with it again. */
    bool is_foreign;  /* It is no payment, but another bank's dishonor, which may be contested once. */
    struct bytes statement; /* What was booked, for the report of a failure. */
    unsigned follow_ups;    /* IDs that the operator has made from its ID. */
};

enum entry_kind { ENTRY_PAYMENT, ENTRY_REVERSAL, ENTRY_RETRY, ENTRY_DISHONOR, ENTRY_CONTEST };

struct book_entry {
    struct intent *intent;
    enum entry_kind kind;
    int64_t cents; /* For the receiver. */
    uint32_t trace;
    uint32_t original_trace; /* Of the entry whose return a dishonor sends back. */
    struct day effective;
    bool is_booked, is_returned, is_contested, has_noc;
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

/* Return the bank's file at this place in their order of arrival, or NULL after the last one. */
struct book_file *books_file_at(struct sim *s, size_t place);
/* The bank decides about its pended files, repeats the notices that were lost, and accepts every later file. */
void books_close(struct sim *s);
/* Ask for the ledger, and compare its net with the sum of the balances (I-9). */
void books_compare_net(struct sim *s);

void careless_begin(struct sim *s);
/* Resolve the returns from files that their payments were requeued from. While one is open, a rejection of the payment's
 * newer entry cannot be recorded. */
void careless_resolve_requeued(struct sim *s);
/* Record each entry that the bank has rejected in a file that it accepted in part. */
void careless_record_rejections(struct sim *s);

/* Submit these new payments as one NACHA file, and give the intents the IDs that they get in it (careless_files.c). */
void careless_submit_file(struct sim *s, struct intent *const *intents, const struct transfer *payments,
                          size_t count);
/* Submit a client's file, or one that the cluster built, again with another creation time. */
void careless_repeat_file(struct sim *s);
#define CARELESS_FILE_PAYMENTS_MAX 3u

/* The NACHA files that the client has written. */
struct client_files {
    struct bytes list; /* struct book_file */
    unsigned stamps;   /* Creation times that were used. */
};
struct client_files *books_client_files(struct sim *s);

#endif
