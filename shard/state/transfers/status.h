/* A payment's status: the one answer to "did this money move?".
 *
 * payment_status() is pure. It reads a struct of facts, which facts.h fills from the rows. actions.h says what each
 * status allows. */
#ifndef SHARD_STATE_TRANSFERS_STATUS_H
#define SHARD_STATE_TRANSFERS_STATUS_H

#include "proto/rows.h"
#include "shard/ach/format/reason.h"

/* X(id, name, has the money moved?, meaning). Numbers are stored: append only. */
#define PAYMENT_STATUS_TABLE(X)                                                                       \
    X(SCHEDULED, "scheduled", "not yet", "it waits for its cutoff")                                   \
    X(HELD, "held", "not yet", "it waits for an operator, a screening answer or another payment")     \
    X(SENDING, "sending", "not yet", "it is in a file that the bank does not have yet")               \
    X(CANCELLED, "cancelled", "no", "it never went to the bank, and never will")                      \
    X(REJECTED, "rejected", "no", "the bank rejected it")                                             \
    X(UNKNOWN, "unknown", "unknown", "the records do not show whether the bank has paid it")          \
    X(PENDED, "pended", "unknown", "the bank has its file, and has not decided whether to accept it") \
    X(SENT, "sent", "assume yes", "the bank has it")                                                  \
    X(SETTLED, "settled", "yes", "the bank has it, and its effective entry date has come")            \
    X(RETURNED, "returned", "yes, and it came back", "the receiving bank returned it")                \
    X(DISPUTED, "disputed", "assume yes", "it was returned, and the return was dishonored")           \
    X(REVERSED, "reversed", "yes, and it was taken back", "a reversal of it has gone to the bank")    \
    X(PAID_ELSEWHERE, "paid_elsewhere", "yes", "an operator recorded that it was paid outside this cluster")

#define PAYMENT_STATUS_ENUM(id, name, moved, meaning) PAYMENT_##id,
enum payment_status {
    PAYMENT_NONE, /* There is no such payment. */
    PAYMENT_STATUS_TABLE(PAYMENT_STATUS_ENUM) PAYMENT_STATUSES
};
#undef PAYMENT_STATUS_ENUM

/* "scheduled|held|..." */
#define PAYMENT_STATUS_CHOICE(id, name, moved, meaning) "|" name
#define PAYMENT_STATUS_CHOICES (&PAYMENT_STATUS_TABLE(PAYMENT_STATUS_CHOICE)[1])

const char *payment_status_name(enum payment_status s);
const char *payment_status_meaning(enum payment_status s);
/* Return PAYMENT_NONE if no status has this name. */
enum payment_status payment_status_parse(struct span name);
/* Has a payment with this status gone to the bank, or may it still go? */
bool payment_is_live(enum payment_status s);

/* What is known about the file that a payment is in. */
struct file_facts {
    enum file_state state; /* 0: it is in none, or its file is still being built. */
    enum file_answer answer;
    bool is_never_uploaded; /* Its stream has upload: never. */
    bool is_taken;          /* It is fenced for delivery by hand. */
    bool was_attempted;     /* An upload has begun at least once. */
    bool
        is_answer_ambiguous; /* It was uploaded more than once, and the bank's answer may be about either time. */
    bool is_confirmed;
    bool is_echoed;            /* The bank has reported entries of it in a reconciliation file. */
    bool is_forwarded;         /* A return or a NOC shows that the bank has sent entries of it on. */
    bool has_requeued;         /* Payments have left it. */
    bool has_rejected_entries; /* An operator has recorded single entries as rejected. */
};

struct retry_facts {
    enum payment_status status;
    const struct ach_reason *return_reason;
    bool is_dishonored; /* A dishonor of its return is waiting or sent, and not contested. */
};

struct payment_facts {
    enum transfer_state state;
    struct file_facts file;
    enum file_answer
        answer; /* For this entry, as an operator recorded it, or for its batch. It outranks the file's. */
    bool is_former_file_accepted; /* It was requeued, and then the bank said that it has the earlier file. */
    bool is_stopped;              /* It is pending, and no file may take it now (recheck.h). */
    bool is_restored;             /* A restore has held it: the lost cluster may have sent it. */
    bool is_paid_elsewhere;
    bool has_noc;
    bool has_return_exception; /* An open exception says that it was returned. */
    bool is_returned;
    const struct ach_reason *return_reason; /* NULL: not known. */
    bool has_consent;  /* The submitter of a retry says that the receiver has agreed to it. */
    bool is_contested; /* The receiving bank has contested the dishonor of its return. */
    /* The payments that were made from it. */
    enum payment_status reversal, dishonor;
    enum payment_status
        replacement; /* A correction made after its return; for a retry, also the next retry. */
    struct retry_facts retries[RETRIES_MAX];
    struct day effective;   /* DAY_NONE: it is in no file. */
    struct day today;       /* DAY_NONE: not known, and nothing counts as settled. */
    bool is_past_rejection; /* Its settlement is so long ago that a rejection would be known by now. */
    bool fetches_returns;   /* Its shard does. */
};

enum payment_status payment_status(const struct payment_facts *f);

#endif
