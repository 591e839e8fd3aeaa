/* The rows of a shard's state (schema: proto/rows.proto). Decoders copy nothing:
 * spans point into the record. They answer SG_INVALID for what is no such row,
 * SG_UNSUPPORTED for one of a level that this program does not speak. */
#ifndef PROTO_ROWS_H
#define PROTO_ROWS_H

#include "proto/command.h"

enum transfer_state {
    TRANSFER_PENDING = 1,
    TRANSFER_SEALED,
    TRANSFER_CANCELLED,
    TRANSFER_HELD,        /* As pending, but no window takes it before somebody lets it go. */
    TRANSFER_QUARANTINED, /* As held, because no file could be made with it. */
    TRANSFER_STATES
};
const char *
transfer_state_name(enum transfer_state s); /* "pending" "in_file" "cancelled" "held" "quarantined" */
/* It goes into no file before somebody has decided about it. */
static inline bool transfer_is_kept(enum transfer_state s)
{
    return s == TRANSFER_HELD || s == TRANSFER_QUARANTINED;
}
/* It is in no file yet, and may still go into one. */
static inline bool transfer_waits(enum transfer_state s)
{
    return s == TRANSFER_PENDING || transfer_is_kept(s);
}

struct transfer_row {
    uint64_t seq;   /* In the order of acceptance, from 1. */
    uint64_t index; /* Log index of its acceptance. */
    int64_t accepted_ms;
    enum transfer_state state;
    uint64_t file;            /* 0: none. */
    uint32_t trace;           /* Sequence part of its trace number; 0: none. */
    struct day effective;     /* In the file. */
    uint64_t cancelled_index; /* 0: not cancelled. */
    struct span encoded;      /* transfer_encode() */
    /* seq of the newest transfer that takes it back; 0: none does. One that was cancelled counts no more. */
    uint64_t reversed_by;
    uint64_t retried_by[RETRIES_MAX]; /* The same of those that try it again. */
    uint64_t held_index;              /* Log index of its newest hold, or quarantine; 0: it was never held. */
    uint64_t released_index;          /* Where it was let go last: only later closes take it. 0: never. */
    struct span held_why;             /* Of that hold; or why it was refused. */
    bool refused;                     /* CANCELLED by who decided about its hold. */
    struct span receiver;             /* receiver_print(), where rules ask for it. */
    struct span stream;               /* That took it as it was accepted; empty: the shard had none. */
    /* What the bank said of it later: numbers of items, 0: nothing. */
    uint64_t returned, returned_index; /* It came back; and the log index of that. */
    uint64_t changed;                  /* The newest notification of change. */
    uint64_t reconciled;               /* The inbound file that has told it as it was sent. */
    uint64_t corrected_by; /* seq of the newest transfer that was made of it as the bank wants it. */
    struct span traced;    /* Where its request comes from (proto/traceparent.h); else empty. */
    /* Where it left a file that the bank had rejected, last: only later closes take it. Each such file has a
     * former_row. 0: it never did. */
    uint64_t requeued_index;
    int64_t held_until_ms; /* HELD by a person: Unix time at which that ends by itself; 0: it does not. */
    uint64_t
        held_again_index; /* Where a person made a hold longer, or took it over from the screening; 0: never. */
    struct span
        prenote; /* Id of the prenote that it waits for by the setting, as if it had after_prenote; or empty. */
    uint64_t doubts_count;   /* Open exceptions that say that it came back. */
    struct span submitter;   /* The user or service that submitted it; empty: not recorded. */
    enum file_answer answer; /* The bank's, for this entry in its file, as an operator recorded it. */
    uint64_t
        dishonored_by; /* seq of the newest dishonor of its return; 0: none, or from before LEVEL_STATUS. */
    bool is_contested; /* The receiving bank has contested that dishonor. */
    bool is_paid_elsewhere; /* CANCELLED here, and an operator has recorded that it was paid. */
    bool is_unscreened;     /* The screening service has not answered, whatever else holds it. */
    /* It was held because its batch repeats one of the NACHA file with this id; or empty. */
    struct span duplicate_of;
    uint64_t unit; /* seq of the first payment of its balanced NACHA batch; 0: it is of none. */
};
/* A payment in a file that the bank has rejected, as it was there. */
struct former_row {
    uint64_t file;
    uint32_t trace;
    struct day effective;
    uint64_t index;  /* Of the command that put it back, */
    int64_t time_ms; /* and that one's time. */
};
/* For people. Of one in a file the weightiest that the bank has said: "returned" (a prenote: "prenote_failed"), "changed",
 * "reconciled". Else transfer_state_name(). */
const char *transfer_state_text(const struct transfer_row *row, const struct transfer *t);
/* Is it one of these four words of the bank's? */
bool transfer_state_is_told(struct span text);

/* Payments as they were accepted by one entry, with numbers that follow on each other: what is the same of all stands here once.
 * Each is pending, and nothing else has become of it yet. */
struct block_row {
    uint64_t index;
    int64_t accepted_ms;
    struct span stream;
    struct span submitter;
    struct span *encoded; /* transfer_encode(); empty: it was removed. */
    size_t count;
    struct span *receivers;
    size_t receivers_count; /* count, or 0: no rule asked for any. */
};

struct fold_row { /* Keyed by transfer id: its answer, until the transfer is removed after its retention. */
    uint64_t seq; /* 0: it was cancelled before it came, and never does. */
    uint64_t index;
    struct digest content; /* Of the transfer's encoding. Zeros, since LEVEL_BLOCKS: as its row has it. */
    int64_t ahead_ms;      /* With seq 0: when that was. */
};

enum window_state { WINDOW_CLOSED = 1, WINDOW_SEALED, WINDOW_MISSED, WINDOW_STATES };
const char *window_state_name(enum window_state s);

struct window_row {
    struct window_id id;
    enum window_state state;
    uint64_t index;    /* Of CLOSE. */
    uint64_t last_seq; /* Transfers up to here are in. */
    int64_t scheduled_ms, closed_ms;
    bool manual, late, hold;
    uint64_t settings_version;
    uint64_t first_file, files_count;
    struct cents debit, credit;
    uint64_t entries;
    struct day processing_day;  /* For effective dates; see COMMAND_CLOSE. */
    int64_t upload_by_ms;       /* When its files should be at the bank; 0: no deadline. */
    uint64_t left_behind_count; /* Due, and not taken by its settings. */
};

/* Names as in docs/cli.md: sealed|claimed|staged|uploaded|hold|abandoned. */
enum file_state {
    FILE_SEALED = 1,
    FILE_CLAIMED,
    FILE_STAGED,
    FILE_UPLOADED,
    FILE_HOLD,
    FILE_ABANDONED,
    FILE_STATES
};
const char *file_state_name(enum file_state s);

/* What an operator said of a file on hold while its staged copy is being taken
 * back; none before, and again once that is decided. */
enum file_resolve {
    FILE_RESOLVE_NONE,
    FILE_RESOLVE_UPLOADED,
    FILE_RESOLVE_ABANDONED,
    FILE_RESOLVE_RESEND, /* By 'files resend': it goes out again. */
    FILE_RESOLVE_TAKEN,  /* By 'files take': it is delivered by hand. */
    FILE_RESOLVES
};
const char *file_resolve_name(enum file_resolve r); /* "" "uploaded" "abandoned" "resend" "taken" */

struct file_row {
    struct command_seal seal; /* members live in a row of their own: NULL here. */
    uint64_t seal_index;
    int64_t sealed_ms;
    enum file_state state;
    uint64_t attempt;        /* Newest CLAIM's index; 0: none. */
    uint64_t claim_term;     /* Term of the newest CLAIM. */
    uint64_t staged_attempt; /* The live STAGED; 0: none. */
    uint32_t attempts_count;
    bool cancel_wanted; /* T goes to D: a cancel, or a resolve under way. */
    int64_t uploaded_ms;
    bool verified;          /* UPLOADED or ABANDONED: nothing of it is left to look after. */
    struct span claimed_by; /* Node name. */
    struct span reason;     /* Of HOLD, cancel or resolve. */
    enum file_resolve resolve;
    int64_t abandoned_ms; /* 0: not abandoned. */
    uint32_t level;       /* Of its SEAL: how its bytes are made; 0: 1. */
    /* What its window's settings say of the endpoint's bank, and what became of it. */
    enum confirm_with confirm_with;
    int64_t confirm_within_ms;
    int64_t confirmed_ms; /* 0: not. */
    struct span confirmed_why;
    /* A file of payments may have one beside it that tells its totals, and that has no
     * members. Each is the other's partner. */
    uint64_t totals_file; /* Of a file of payments; 0: none. */
    uint64_t totals_of;   /* Of the other; 0: this is a file of payments. */
    uint64_t waits_for; /* It is not claimed before this one, its partner, is at the bank; 0: at any time. */
    int64_t pushing_ms; /* When the one push of its staged attempt was allowed; 0: not, or of class full. */
    struct span resent; /* Reason of the last RESEND: the same one again sends nothing. */
    uint64_t encrypted; /* What its newest claim sends: encrypted_row.index; 0: the file as it was sealed. */
    bool confirmed_by_totals;  /* Both files are there: our own knowledge, and not the bank's word. */
    bool stays;                /* Its stream sends nothing: it is sealed for good, and nobody's work. */
    struct money returned;     /* Of its payments, those that came back, */
    uint64_t reconciled_count; /* and how many the bank has told as they were sent. */
    enum file_answer answer;   /* What the bank says of it since it was sent, */
    int64_t answered_ms;       /* since when, 0: nothing, */
    struct span answer_why;    /* and why; */
    uint64_t answer_inbound;   /* and in which inbound_row. */
    bool is_told;              /* The bank has told of a payment in it, right or wrong: it has the file. */
    struct money requeued;     /* Of its payments, those that have left it: it was rejected. */
    bool is_only_echoed;       /* is_told rests on reconciliation entries alone. */
    uint64_t
        contradicted_index; /* Where the bank said that it has it, after payments had left it; 0: it has not. */
    int64_t taken_ms;       /* When an operator fenced it for delivery by hand; 0: nobody has. */
    bool is_stopped;   /* It has a payment that is no longer allowed, and is withdrawn when its hold ends. */
    bool is_withdrawn; /* Abandoning it returns its payments to the queue. */
    bool has_live_payments; /* It stays, with payments that were accepted to be uploaded. */
    uint64_t settle_days;   /* Effective entry dates that are not announced yet. Bit n is creation_day + n. */
    struct money rejected;  /* Entries in it that an operator has recorded as rejected. */
    struct money paid_elsewhere; /* ABANDONED: its payments that are recorded so. */
    struct span batches;         /* BATCH_RANGE_SIZE bytes each. */
    struct span batch_answers;   /* A file_answer for each of them, or empty. */
};
/* None of its payments is in it any more. */
bool file_is_requeued(const struct file_row *f);
/* The bank says that it has it, whatever it makes of it: sent again it could be paid twice. */
bool file_is_acknowledged(const struct file_row *f);
/* file_state_name(); of one that stays: "stays". */
const char *file_state_text(const struct file_row *f);
/* The bank has it, and has not said so yet though it should. */
bool file_is_unconfirmed(const struct file_row *f);
/* Return how an upload is known to have succeeded. The records in audit_dir contain this text, so it must not change. */
const char *file_evidence(const struct file_row *f);
/* Return the evidence of an upload in the words to show to an operator. */
const char *file_evidence_plain(const struct file_row *f);
/* By when it should; 0: no time, or not known before it is uploaded. */
int64_t file_confirm_by_ms(const struct file_row *f);

/* A file on its way: sealed in steps, and not all are done. There is one of a shard at most.
 * The first members_count of its members are known and stand in their rows. When all are, the
 * first judged_count of them are known to be right, and, when all are, the first marked_count
 * say that they are in the file. */
struct draft_row {
    struct command_seal seal; /* Members: as in a file's row. */
    uint64_t index;           /* Of its SEAL, */
    int64_t time_ms;          /* and that one's time */
    uint32_t level;           /* and level, by which it goes to its end. */
    uint32_t members_count, judged_count, marked_count;
    struct file_totals sum; /* Of those judged: entries, addenda, cents, hash. */
    uint32_t same_day_late_count;
    uint64_t settle_days;   /* Of those marked, as in file_row, */
    bool has_live_payments; /* and so is this. */
    bool dropped; /* There will be no such file: its members' rows go, some at a time, and then this one. */
};

/* One attempt to upload a file; attempt is the index of its CLAIM, term that of
 * the leader that claimed. */
struct attempt_row {
    uint64_t file, attempt, term;
    bool staged;    /* STAGED was applied for it. */
    bool abandoned; /* Its copy was taken back. */
    bool cleaned;   /* VERIFIED said that nothing of it is left at the bank. */
    /* In force when it was claimed: whose directories its names are in. 0: not known
     * (claimed before LEVEL_ATTEMPT_PLACE). */
    uint64_t settings_version;
    /* What the endpoint promised when it was claimed, which holds for its life; UNKNOWN: FULL. */
    enum bank_class promise;
    bool pushed;            /* Its one push was allowed: from here on it is only looked for. */
    uint32_t resends_count; /* Further pushes that on_doubt: resend was allowed. */
};

/* A file as it goes to a bank that wants it encrypted: made once by one leader, because each
 * encryption gives other bytes. They stand in rows of pieces. */
struct encrypted_row {
    uint64_t file;
    uint64_t index; /* Of its first piece. */
    uint64_t size_bytes;
    struct sha256 sha256;
    struct digest keys;        /* gpg_settings_digest() of the endpoint that it is for. */
    uint64_t stored_bytes;     /* Less than size_bytes: pieces are missing, and nobody may use it. */
    struct sha256_part hashed; /* Of those that are stored. */
};

/* The class that the endpoint was last found to be of. No row: never less than full. */
struct promise_row {
    enum bank_class promise;
    uint64_t index; /* Of its PROMISE. */
    int64_t time_ms;
    struct span node;
    struct span why;    /* It is not full. */
    struct span stream; /* Whose endpoint it is; empty: the shard's own. */
};

/* An act that waits for a second person, or did. */
struct proposal_row {
    uint64_t number; /* Index of its PROPOSE. */
    struct span act; /* command_act() */
    uint32_t verb;   /* enum request_kind */
    struct span by;  /* "user/alice" */
    int64_t made_ms, expires_ms;
    uint32_t state;         /* enum proposal_state (proto/proposal.h) */
    struct span decided_by; /* "" while it is open. */
    uint64_t decided_index; /* Log index of what was approved, or of REJECT. */
};

/* A person's hold of a shard, or of the files of a window that closes next, until it is released or its
 * time is over. */
struct hold_row {
    uint64_t index; /* Of its SUSPEND; of a window's that another hold left behind: of its CLOSE. */
    bool is_shard;
    char window[WINDOW_NAME_SIZE_MAX + 1]; /* "": whichever closes next. */
    struct window_id closed;               /* The window that it met; name "": not yet. */
    struct span by;                        /* "user/alice"; empty: nobody known. */
    struct span reason;
    int64_t made_ms, expires_ms;
    struct span
        *streams; /* Of the shard's hold: their way alone; of one without a window's name: it waits for */
    size_t streams_count; /* payments of these. None: of all. */
    uint64_t file; /* Of the shard's hold: this file alone, with the one that tells its totals; 0: all. */
};

/* How far a receiver of events is. */
struct hook_row {
    struct span name;
    uint64_t cursor; /* Events up to here are not sent any more. */
    uint64_t taken_count;
    int64_t taken_ms;   /* When it took the last; 0: never. */
    int64_t failing_ms; /* Since then it takes nothing; 0: it is not so. */
    struct span why;    /* With that: the last reason that was noted. */
    /* Given up since a person reset it: so many, from this event to that. */
    uint64_t lost_count, lost_first, lost_last;
};

/* A file that came from the bank. */
enum inbound_state {
    INBOUND_FETCHING = 1, /* Its bytes are coming. */
    INBOUND_STORED,       /* They are all here, and nobody has read them. */
    INBOUND_READING,      /* They are understood up to a place. */
    INBOUND_DONE,
    INBOUND_FAILED, /* reason says why. */
    INBOUND_SAME,   /* These bytes came before. */
    INBOUND_STATES
};
const char *
inbound_state_name(enum inbound_state s); /* "fetching" "stored" "reading" "done" "failed" "same" */

struct inbound_row {
    uint64_t number; /* From 1, in the order in which they were begun. */
    uint64_t index;  /* Of its BEGIN. */
    int64_t begun_ms;
    enum inbound_state state;
    struct span dir;  /* As the setting names it; empty: a person brought the file. */
    struct span name; /* At the bank. */
    enum inbound_kind kind;
    uint64_t size_bytes;
    int64_t changed_ms; /* At the bank; 0: it does not say. */
    struct sha256 sha256;
    uint64_t stored_bytes; /* Less than size_bytes: pieces are missing. */
    uint64_t kept_bytes;   /* Of them; less once they go after their retention, or when room is short. */
    uint64_t same_as;      /* SAME: the file with these bytes. */
    int64_t ended_ms;      /* DONE, FAILED, SAME: since when; 0: not yet. */
    int64_t removed_ms;    /* The bank's copy was removed, or moved away; 0: it may be there. */
    struct span reason;    /* FAILED. */
    struct span by;        /* Who brought it, or had it tried again: "user/alice". */
    bool as_it_is;         /* A person wants it although it looks incomplete. */
    struct inbound_place read;
    uint64_t items_count, odd_count; /* Understood, and not. */
    uint32_t key;                    /* The oldest that its pieces are encrypted with; 0: in clear. */
    uint32_t next_key;               /* They are encrypted anew with this one (REKEY); 0: they are not, */
    uint64_t rekeyed_bytes;          /* up to here. */
    enum inbound_kind found;         /* DONE: what it turned out to be; AUTO: nobody has said. */
    bool is_packed;                  /* Encrypted, or an archive: what is in it are files of their own. */
    struct money incoming;           /* Entries that other banks have sent. */
};

/* Why an item of an inbound file has changed no payment. Numbers are stored: append only. */
enum item_fault {
    ITEM_FAULT_NONE,
    ITEM_FAULT_UNREADABLE,
    ITEM_FAULT_UNKNOWN,  /* Its trace number is no payment's, or that was removed. */
    ITEM_FAULT_AMOUNT,   /* Of the payment, or its side, is another one. */
    ITEM_FAULT_RECEIVER, /* The same of account and bank. */
    ITEM_FAULT_AGAIN,    /* The payment came back before. */
    ITEM_FAULT_LATE,
    ITEM_FAULT_NOT_SENT, /* For all that is known here. */
    ITEM_FAULT_REVERSED, /* The payment was taken back, too. */
    ITEM_FAULT_PERSON,   /* Nobody but a person can answer this. */
    ITEM_FAULT_REQUEUED, /* It is about the payment in a file that the bank had rejected. */
    ITEM_FAULT_OFFSET, /* It is about an offset entry that the setting balanced added. From LEVEL_STATUS on. */
    ITEM_FAULTS
};
/* "" "unreadable" "unknown_trace" "other_amount" "other_receiver" "returned_before" "too_late" "not_sent" "reversed"
 * "for_a_person" "requeued" "offset" */
const char *item_fault_name(enum item_fault f);
/* Return the sentence that events store. It is part of the replicated rows, so it must not change. */
const char *item_fault_text(enum item_fault f);
/* Return the sentence to show to an operator. */
const char *item_fault_plain_text(enum item_fault f);

/* What came back about a payment, or should have. */
struct item_row {
    uint64_t number;  /* From 1. */
    uint64_t index;   /* Of its RETURNS, */
    int64_t time_ms;  /* and that one's time. */
    uint64_t inbound; /* The file that it stands in. */
    struct command_item item;
    enum item_fault fault;
    /* Of an exception: what a person has decided. */
    int64_t decided_ms; /* 0: nothing yet. */
    struct span decided_by, decided_why;
    bool is_accepted;       /* It has changed the payment after all. */
    uint64_t dishonored_by; /* seq of the newest transfer that sends it back; 0: none does. */
    bool is_counted_apart;  /* It counts in returned_apart. */
    bool is_doubt;          /* It counts in doubts_count of its payment while it is open. */
    uint64_t previous;      /* The NOC before this one for the same receiver; 0: none. */
};

/* Would a dishonor of this item move the payment's money again? Not if the item is a second return, or a dishonor. */
static inline bool item_dishonor_restores_payment(const struct item_row *item)
{
    return item->item.kind == ITEM_RETURN && item->item.seq != 0 && item->fault != ITEM_FAULT_AGAIN &&
           item->fault != ITEM_FAULT_UNKNOWN && item->fault != ITEM_FAULT_REQUEUED;
}

struct counters_row {
    uint64_t next_seq, next_file;
    uint32_t next_trace;
    uint64_t settings_version;
    /* Invariant I-9: accepted = pending + sealed + cancelled, in count and cents, per side. */
    uint64_t accepted_count, pending_count, sealed_count, cancelled_count;
    struct cents accepted_debit, pending_debit, sealed_debit, cancelled_debit;
    struct cents accepted_credit, pending_credit, sealed_credit, cancelled_credit;
    uint64_t next_event;
    uint32_t level;      /* In force for what is proposed; 0: 1. */
    int64_t settings_ms; /* When settings_version came into force; 0: a program that did not note it. */
    /* What is accepted is encrypted with this key; 0: it is in clear. Transfers up to rekey_last
     * came before it, and are under older ones from rekeyed + 1 on. */
    uint32_t key;
    uint64_t rekey_last, rekeyed;
    /* From LEVEL_LEDGER on. */
    struct money abandoned;  /* Of those cancelled: with their file. */
    uint64_t ledger_quarter; /* The newest ledger_row; 0: none. */
    uint64_t removed_file;   /* Files up to this one were removed after their retention; 0: none. */
    /* Of the sums above, those whose rows were removed: so rows and counters still agree. */
    uint64_t removed_sealed_count, removed_cancelled_count;
    struct cents removed_sealed_debit, removed_cancelled_debit;
    struct cents removed_sealed_credit, removed_cancelled_credit;
    struct money held;        /* Of those pending: in states HELD and QUARANTINED, */
    struct money quarantined; /* and those in the latter. */
    uint64_t term;            /* Of the newest command that changed anything; 0: of before it was noted. */
    uint64_t inbound_count;   /* Number of the newest inbound_row; 0: there was none. */
    uint64_t inbound_bytes;   /* Sum of their kept_bytes. */
    /* Of those sealed: that came back, and (of these) whose rows were removed. */
    struct money returned, removed_returned;
    uint64_t items_count;      /* Number of the newest item_row; 0: there was none. */
    uint64_t exceptions_count; /* Of them, that wait for a person. */
    struct money requeued; /* That left a file which the bank had rejected: a payment as often as it did. */
    struct exported exported;
    /* From LEVEL_STATUS on. */
    struct money paid_elsewhere; /* Of those cancelled. */
    struct money
        returned_apart; /* Money that came back by an exception: a dishonored one, or a contested dishonor. */
    uint64_t revived_count;  /* Abandoned files that were recorded as delivered after all. */
    uint64_t live_until_seq; /* Payments below this were accepted before a stream stopped uploading. */
    int64_t items_since_ms;  /* Older answers of the bank make no open item: 0.2.0 no longer reported them. */
    bool wants_close;        /* The payments of a withdrawn file wait for a window. */
    uint64_t restored_file;  /* Files below this one were built before the last restore. */
};

/* The shard's money before the first command of a quarter of an hour in which any moved. Each
 * accepted transfer is in one of the next three; the last are a part of those cancelled, pending and sealed. */
struct ledger_row {
    uint64_t quarter; /* Of an hour, since 1970. */
    uint64_t index;   /* Of that command. */
    uint64_t next_file;
    struct money accepted, pending, sealed, cancelled, abandoned, held, quarantined, returned, requeued;
    struct money paid_elsewhere, returned_apart;
};

struct event_field {
    struct span name; /* "entries", "reason" ... */
    struct span text; /* One of the two. */
    uint64_t number;
};

struct event_row {
    uint64_t cursor;
    uint64_t index;
    int64_t time_ms;
    struct span kind;    /* "transfer.accepted" (one a command), "window.closed", "file.sealed", ... */
    struct span subject; /* Transfer id, window, file name; may be empty. */
    struct span text;    /* For people; of level 1. */
    struct event_field
        *fields; /* From level 2 on: what the sentence is made of (shard/state/rows/event.h). */
    size_t fields_count;
};

void transfer_row_encode(const struct transfer_row *r, struct bytes *out);
MUST_USE enum sg_err transfer_row_decode(struct span data, struct arena *a, struct transfer_row *out);
void block_row_encode(const struct block_row *r, struct bytes *out);
/* Copies into the arena. */
MUST_USE enum sg_err block_row_decode(struct span data, struct arena *a, struct block_row *out);
void former_row_encode(const struct former_row *r, struct bytes *out);
MUST_USE enum sg_err former_row_decode(struct span data, struct former_row *out);
void fold_row_encode(const struct fold_row *r, struct bytes *out);
MUST_USE enum sg_err fold_row_decode(struct span data, struct fold_row *out);
void window_row_encode(const struct window_row *r, struct bytes *out);
MUST_USE enum sg_err window_row_decode(struct span data, struct window_row *out);
void file_row_encode(const struct file_row *r, struct bytes *out);
MUST_USE enum sg_err file_row_decode(struct span data, struct arena *a, struct file_row *out);
void counters_row_encode(const struct counters_row *r, struct bytes *out);
MUST_USE enum sg_err counters_row_decode(struct span data, struct counters_row *out);
void ledger_row_encode(const struct ledger_row *r, struct bytes *out);
MUST_USE enum sg_err ledger_row_decode(struct span data, struct ledger_row *out);
void event_row_encode(const struct event_row *r, struct bytes *out);
MUST_USE enum sg_err event_row_decode(struct span data, struct arena *a, struct event_row *out);
void draft_row_encode(const struct draft_row *r, struct bytes *out);
MUST_USE enum sg_err draft_row_decode(struct span data, struct arena *a, struct draft_row *out);
void promise_row_encode(const struct promise_row *r, struct bytes *out);
MUST_USE enum sg_err promise_row_decode(struct span data, struct arena *a, struct promise_row *out);
void proposal_row_encode(const struct proposal_row *r, struct bytes *out);
MUST_USE enum sg_err proposal_row_decode(struct span data, struct arena *a, struct proposal_row *out);
void hold_row_encode(const struct hold_row *r, struct bytes *out);
MUST_USE enum sg_err hold_row_decode(struct span data, struct arena *a, struct hold_row *out);
void hook_row_encode(const struct hook_row *r, struct bytes *out);
MUST_USE enum sg_err hook_row_decode(struct span data, struct arena *a, struct hook_row *out);
void inbound_row_encode(const struct inbound_row *r, struct bytes *out);
MUST_USE enum sg_err inbound_row_decode(struct span data, struct arena *a, struct inbound_row *out);
void item_row_encode(const struct item_row *r, struct bytes *out);
MUST_USE enum sg_err item_row_decode(struct span data, struct arena *a, struct item_row *out);
void attempt_row_encode(const struct attempt_row *r, struct bytes *out);
MUST_USE enum sg_err attempt_row_decode(struct span data, struct attempt_row *out);
void encrypted_row_encode(const struct encrypted_row *r, struct bytes *out);
MUST_USE enum sg_err encrypted_row_decode(struct span data, struct encrypted_row *out);

#endif
