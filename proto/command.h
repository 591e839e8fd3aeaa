/* What stands in a shard's log: commands, and the results of applying them.
 * Schema: proto/command.proto. Time and level (proto/level.h) are fields, stamped
 * by the proposer. */
#ifndef PROTO_COMMAND_H
#define PROTO_COMMAND_H

#include "proto/client.h"
#include "proto/level.h"
#include "proto/settings/settings.h"
#include "proto/open_item.h"

/* Numbers are in the log: append only. */
enum command_kind {
    COMMAND_NONE,
    COMMAND_SUBMIT,      /* Transfers, many at once. */
    COMMAND_CANCEL,      /* One transfer. */
    COMMAND_SETTINGS,    /* The shard's settings changed. */
    COMMAND_CLOSE,       /* A window closes: what is applied before is in. */
    COMMAND_MISSED,      /* A window passed without a quorum; what the policy did. */
    COMMAND_SEAL,        /* One file of a closed window: members and bytes fixed. */
    COMMAND_WINDOW_DONE, /* No eligible transfer of the window is without a file. */
    COMMAND_CLAIM,       /* An attempt; its number is this entry's index. */
    COMMAND_STAGED,
    COMMAND_UPLOADED,
    COMMAND_ABANDONED,
    COMMAND_HOLD,
    COMMAND_VERIFIED,    /* verify_window passed, T stayed absent, nothing of the file is left. */
    COMMAND_FILE_CANCEL, /* An operator wants the file not to be delivered. */
    COMMAND_RESOLVE,     /* What the bank has, by its own word: it ends a HOLD (what was staged is
                          * taken back first) or confirms an upload. */
    COMMAND_ALERT,       /* Something needs a person (upload fails again and again, rolled back server). */
    COMMAND_LEVEL,       /* What follows in this log may be of a higher level. */
    COMMAND_RELEASE,     /* A person lets the files of held windows go. From LEVEL_RELEASE on. */
    COMMAND_SEAL_STEP,   /* Some members of a SEAL in steps. From LEVEL_SEAL_STEPS on. */
    /* From LEVEL_CLASSES on: */
    COMMAND_PUSHING, /* What is behind it is the one push of this attempt's life (class hold or direct). */
    COMMAND_RESEND,  /* An operator has the bank's word that it has nothing: the same bytes again. */
    COMMAND_PROMISE, /* A probe found that the endpoint is of another class. */
    /* A piece of a file as it goes to the bank, encrypted. From LEVEL_GPG on. */
    COMMAND_ENCRYPTED,
    /* From LEVEL_ACCESS on: */
    COMMAND_PROPOSE, /* A person asks for what a second one must approve. */
    COMMAND_REJECT,  /* Another, or himself, does not want it. */
    COMMAND_REKEY,   /* Transfers are encrypted with another key. From LEVEL_CIPHER on. */
    COMMAND_EXPIRE, /* What has stood for its retention goes, some rows at a time. From LEVEL_RETENTION on. */
    /* From LEVEL_HOLDS on: */
    COMMAND_SCREEN,  /* One transfer is held, let go or refused. */
    COMMAND_SUSPEND, /* Nothing of the shard goes to its bank, or the files of a window that closes next. */
    COMMAND_HOOK,    /* How far a receiver of events is. From LEVEL_HOOKS on. */
    COMMAND_QUARANTINE, /* Accepted transfers that no file can be made with. From LEVEL_QUARANTINE on. */
    COMMAND_INBOUND, /* A file that came from the bank: its bytes, and what became of it. From LEVEL_INBOUND on. */
    /* From LEVEL_RETURNS on: */
    COMMAND_RETURNS, /* What the next lines of an inbound file say of payments. */
    COMMAND_DECIDE,  /* A person has decided about one of these that changed nothing. */
    COMMAND_REQUEUE, /* Payments of a file that the bank has rejected wait for the next one. From LEVEL_REQUEUE on. */
    COMMAND_ANSWER, /* An operator records what the bank has said about a file. From LEVEL_STATUS on. */
    /* From LEVEL_STATUS on: */
    COMMAND_TAKE,   /* An operator fences a file to deliver it by hand, or gives it back. */
    COMMAND_BULK,   /* Many held payments are released, or recorded as paid elsewhere. */
    COMMAND_REVIEW, /* Open items and settlement: see enum review_step. */
    COMMAND_KINDS
};

struct money {
    uint64_t count; /* Of transfers. */
    struct cents debit, credit;
};

enum review_step {
    REVIEW_REPORT = 1,  /* The leader has counted the payments of an open item. */
    REVIEW_FILE,        /* The leader has counted the payments of a file that are no longer allowed. */
    REVIEW_ANNOUNCE,    /* Items that opened or closed get their events. */
    REVIEW_SETTLE,      /* Files whose effective entry date has come get their events. */
    REVIEW_ACKNOWLEDGE, /* An operator ends an open item. */
    REVIEW_MARKER, /* The leader found an upload marker that its history lacks. reason: the marker's suffix. */
    REVIEW_RECOVER, /* The next step of the recovery from such a rollback. */
    REVIEW_STEPS
};

/* A window of a day: the key of its row. */
struct window_id {
    struct day day;
    char name[WINDOW_NAME_SIZE_MAX + 1];
};

struct file_totals {
    uint32_t batches;
    uint32_t entries; /* Entry detail records. */
    uint32_t addenda;
    uint32_t lines; /* Without filler. */
    struct cents debit;
    struct cents credit;
    uint64_t hash; /* Entry hash of the file control record. */
};

/* A batch of a built file is a record of these parts: its number(4), its first and last trace sequence number(4, 4), and
 * its fingerprint. A file's row keeps the records without the fingerprints. */
#define BATCH_RANGE_SIZE 12
#define SEAL_BATCH_SIZE (BATCH_RANGE_SIZE + BATCH_PRINT_SIZE)
/* The bank's answer about one batch: its number(4) and a file_answer(1). */
#define BATCH_ANSWER_SIZE 5

struct command_seal {
    struct window_id window;
    uint64_t file;    /* Number of the file in the shard, from 1; the next one. */
    struct span name; /* F, rendered. */
    char modifier;
    struct day creation_day;
    uint16_t creation_minute;
    uint32_t trace_start; /* First trace sequence number. */
    /* Of a file whose members keep their own (transfer.trace_sequence): the last one. They ascend, and may have gaps. 0: the
     * members have the shard's next ones, without gaps. From LEVEL_KEPT_TRACES on. */
    uint32_t trace_last;
    uint64_t settings_version;
    struct span built_by; /* Node name. */
    uint64_t size_bytes;
    struct sha256 sha256;
    struct file_totals totals;
    bool same_day_over; /* Sealed after the creation day's last same-day deadline. From LEVEL_WRITTEN on. */
    bool in_steps; /* It makes a draft of the file, which SEAL_STEPs complete. From LEVEL_SEAL_STEPS on. */
    int64_t confirm_by_ms; /* The endpoint's confirm_by, if it is a time of day; 0. From LEVEL_CONFIRM on. */
    /* Of a balanced file: the entries beside its members, one a batch at most, which totals leave
     * out, and the sum over their receiving banks. From LEVEL_BALANCED on. */
    uint32_t offsets_count;
    uint64_t offsets_hash;
    /* The debits, and equal credits, of members that balance each other and get no offset. From LEVEL_AS_SUBMITTED on. */
    struct cents covered;
    struct span stream;  /* Whose payments it has; empty: the shard has no streams. From LEVEL_STREAMS on. */
    struct span batches; /* SEAL_BATCH_SIZE bytes each. From LEVEL_STATUS on. */
    /* Transfer sequence numbers in the file's order; in_steps: the first ones, SEAL_STEPs name the rest. */
    uint64_t *members;
    size_t members_count;
};

/* As the file's own control record has them, and the bank counts them: with offsets. */
struct file_totals seal_control(const struct command_seal *s);

/* A transfer of a SUBMIT whose id was accepted with the same content, encrypted with another
 * key or in clear: only its proposer could compare. */
struct command_known {
    uint32_t place;        /* Of the transfer. */
    struct digest content; /* fold_row.content, as the proposer found it. */
};

/* Transfers of a SUBMIT that came with one request, and where that comes from (proto/traceparent.h). */
struct command_traced {
    uint32_t place, count; /* The first, and how many. */
    struct span trace;
};

/* Consecutive transfers of a SUBMIT, and who submitted them. */
struct command_submitter {
    uint32_t place, count;
    struct span name;
};

enum screen_verdict { SCREEN_HOLD = 1, SCREEN_RELEASE, SCREEN_REFUSE, SCREEN_PAID_ELSEWHERE };

enum hook_step {
    HOOK_TAKEN = 1, /* It has what it was sent. */
    HOOK_FAILING,   /* It takes nothing, again and again. */
    HOOK_GIVEN_UP,  /* These are not sent any more. */
    HOOK_RESET,     /* A person sends it back, or on. */
    HOOK_STEPS
};

enum inbound_step {
    INBOUND_STEP_BEGIN = 1, /* A file of this content is taken; result.file: its number. */
    INBOUND_STEP_PIECE,     /* The next bytes of it. */
    INBOUND_STEP_STORED,    /* They are all there, and are what came. */
    INBOUND_STEP_FAILED,    /* It can't be taken as it is. */
    INBOUND_STEP_REMOVED,   /* The bank's copy was removed, or moved away. */
    INBOUND_STEP_RETRY,     /* A person wants it to be tried again. */
    INBOUND_STEPS
};

/* How far such a file is understood, so that any leader can go on from there. */
struct inbound_place {
    uint64_t offset;  /* Bytes before the next line, */
    uint64_t line;    /* lines before it, */
    uint64_t batch;   /* and bytes before the header of the batch that it is in; 0: in none. */
    uint64_t records; /* Entries and addenda of that batch before it. */
    uint32_t marks;   /* The reader's own. */
};

/* What an entry of an inbound file is (shard/ach/inbound/inbound.h). Numbers are stored: append only. */
enum item_kind {
    ITEM_UNREADABLE = 1,
    ITEM_RETURN,
    ITEM_DISHONORED,     /* A return, by the originating bank, */
    ITEM_CONTESTED,      /* and that, by the receiving one. */
    ITEM_CHANGE,         /* What the next entry should say. */
    ITEM_CHANGE_REFUSED, /* By the originating bank. */
    ITEM_PASSED,         /* One of these, of an entry class that is not interpreted. */
    ITEM_ENTRY,          /* As it was sent: our own told once more. */
    ITEM_KINDS
};
/* "unreadable" "return" "dishonored" "contested" "change" "change_refused" "not_interpreted" "entry" */
const char *item_kind_name(enum item_kind kind);

/* One of them. No account and no name: these stay in the file. */
struct command_item {
    enum item_kind kind;
    uint64_t line, offset; /* Of its first record in the file. */
    uint64_t seq;          /* The payment that it is about, by its trace number; 0: the leader found none. */
    struct span reason;    /* "R03", "C01" */
    uint64_t original_trace; /* Of the payment, as the bank says it; of an ENTRY its own. */
    uint64_t trace;          /* Its own. */
    uint64_t return_trace;   /* DISHONORED, CONTESTED: of the return. */
    uint64_t batch_offset;   /* DISHONORED: of its batch header in the file, which a contest repeats. */
    struct cents amount;
    enum side side;
    uint32_t rdfi;         /* Eight digits: the payment's receiving bank; 0: not told. */
    struct day day;        /* On which it settled; NONE: not told. */
    bool is_other_account; /* Than the payment's: only who has the keys could compare. */
    bool is_offset;        /* Its trace number is that of an offset entry. From LEVEL_STATUS on. */
    struct span receiver;  /* CHANGE: receiver_print() of its payment. Not stored. From LEVEL_STATUS on. */
    /* UNREADABLE: */
    uint64_t bad_line;
    uint32_t column;  /* 0: the whole line. */
    struct span rule; /* Its name, ach_rule_name(). */
    struct span why;  /* One sentence, without a name or account of anybody. */
};

/* What an inbound file says of one of our files. */
struct command_answer {
    uint64_t line;
    uint64_t file;           /* seal.file; 0: the leader found none. */
    enum file_answer answer; /* NONE: it was not understood. */
    struct span subject;     /* The file, as the bank names it. */
    struct span why;         /* As the bank says it; or why it was not understood. */
    bool is_of_batch;        /* It says nothing of the file's other batches. */
    struct span batches;     /* BATCH_ANSWER_SIZE bytes each. From LEVEL_STATUS on. */
};

/* A transfer that no file can be made with, by the leader's trial. */
struct command_misfit {
    uint64_t seq;
    struct span rule;  /* Its name, ach_rule_name(). */
    struct span field; /* Key of the transfer, "rdfi"; empty: not known. */
    struct span why;   /* One sentence, without a name or account of anybody. */
};

enum missed_outcome { MISSED_TO_NEXT = 1, MISSED_CLOSED_LATE, MISSED_HELD };

struct command {
    enum command_kind kind;
    uint32_t level;   /* Whose rules it is applied by, for ever; that in force when it was made. */
    int64_t time_ms;  /* Unix time at the proposer. */
    struct span node; /* Proposer's name. */
    /* Who asked for it, of PROPOSE, REJECT and what was approved; and then the proposal's number, the
     * index of its PROPOSE. The command is the act itself then, and applied only if it is exactly that. */
    struct span by;
    uint64_t proposal;
    union {
        struct {
            struct transfer *transfers;
            size_t transfers_count;
            struct command_known *known; /* By place. */
            size_t known_count;
            /* Number of the local day (struct day) on which the next window closes, so that these
             * leave then at the earliest. Where there are reversals among them; else 0. */
            uint32_t leaves_day;
            struct span receivers; /* RECEIVER_SIZE bytes of each; empty: no rule asks for them. */
            uint32_t day; /* The local day, where settings count by days; 0: that of the time in UTC. */
            struct command_traced *traced; /* By place. */
            size_t traced_count;
            struct command_submitter *submitters; /* By place. From LEVEL_CALLERS on. */
            size_t submitters_count;
            /* BATCH_PRINT_SIZE bytes of each: the fingerprint of its NACHA batch, or zeros. Empty: none has one. */
            struct span batches;
        } submit;
        struct {
            uint32_t key;         /* With which the ciphers were made. */
            uint64_t after;       /* They are those of the transfers from after + 1 on. */
            struct span *ciphers; /* Up to REKEY_TRANSFERS. None: the key alone. An empty one: removed. */
            size_t ciphers_count;
            uint64_t inbound; /* Instead of them: a piece of this inbound_row, */
            uint64_t from;    /* behind so many bytes, */
            struct span data; /* as state_inbound_pack() makes it. 0: transfers. */
            /* RECEIVER_SIZE bytes of each, zeros where no rule has asked for its receiver; empty: of none. */
            struct span receivers;
        } rekey;
        struct {
            uint32_t count; /* Rows that go, at most; up to EXPIRE_ROWS. 0: what was exported is noted. */
            struct exported exported;
            struct span manifest; /* SHA-256 of the archive's SHA256SUMS. */
        } expire;
        struct {
            struct span id;
            struct span reason;
            bool ahead; /* Of a NACHA file's first payment: also if it has not come. */
        } cancel;
        struct {
            enum screen_verdict verdict;
            struct span id;
            struct span reason;
            /* An answer of who screens payments, or what stands in its place: it is about one that is
             * held for that alone. From LEVEL_HOOKS on. */
            bool is_answer;
            bool
                is_default; /* With is_answer: the service gave none, and the setting decides. From LEVEL_STATUS on. */
            int64_t for_ms; /* HOLD of a person: it ends by itself after so long; 0: never. */
        } screen;
        struct {
            enum hook_step step;
            struct span name;
            uint64_t from;  /* TAKEN, GIVEN_UP: its cursor before them. */
            uint64_t to;    /* And behind; RESET: the next one goes behind it. */
            uint32_t count; /* TAKEN, GIVEN_UP: events. */
            bool is_from;   /* RESET: else it goes on where events were given up, or where it is. */
            struct span reason;
        } hook;
        struct {
            enum inbound_step step;
            uint64_t number;  /* inbound_row.number. Not with BEGIN; FAILED 0: it was never begun. */
            struct span dir;  /* BEGIN, FAILED: as the setting names it; empty: a person brought the file. */
            struct span name; /* The same: at the bank. */
            enum inbound_kind kind; /* The same. */
            uint64_t size_bytes;    /* BEGIN, FAILED. */
            int64_t changed_ms;     /* The same: Unix time at the bank; 0: it does not say. */
            struct sha256 sha256;   /* BEGIN, PIECE: of the whole file. */
            uint64_t from;          /* PIECE: bytes before it. */
            struct span data;       /* PIECE: as state_inbound_pack() makes it. */
            struct span reason;     /* FAILED. */
            bool is_packed;         /* BEGIN: it is encrypted, or an archive: what is in it counts. */
        } inbound;
        struct {
            uint64_t inbound;          /* Number of the file. */
            uint64_t from;             /* Read so far, in bytes: or it is another one's. */
            struct inbound_place upto; /* And now. */
            struct command_item *items;
            size_t items_count;      /* Up to RETURNS_ITEMS. */
            uint64_t incoming_count; /* Entries that other banks have sent, of which nothing follows here, */
            struct cents incoming_debit, incoming_credit; /* and their sums. */
            bool is_last;                                 /* The file is read to its end; */
            struct span failed;                           /* or nobody can read on: why. */
            struct command_answer *answers;
            size_t answers_count; /* Up to ACK_ANSWERS_MAX: of a text about our files. */
        } returns;
        struct {
            uint64_t item;    /* item_row.number */
            bool is_accepted; /* It is what it says of its payment; else it changes nothing. */
            bool allows; /* Of a return: the account may be paid again (refuse_after). Nothing else then. */
            struct span reason;
        } decide;
        struct {
            uint64_t file;
            struct span reason;   /* What the bank has written, if it has not said so in a file of its own. */
            uint64_t *members;    /* Sequence numbers of these payments alone; none: all of the file. */
            size_t members_count; /* Up to REQUEUE_ENTRIES. */
            bool is_step;         /* Some more of one that was begun: */
            uint64_t from;        /* from this place of the file on. */
        } requeue;
        struct {
            uint64_t file;
            enum file_answer answer; /* REJECTED or ACKNOWLEDGED. */
            struct span reason;
            uint64_t *members;    /* Sequence numbers of these payments alone; none: all of the file. */
            size_t members_count; /* Up to REQUEUE_ENTRIES. */
            struct cents
                total; /* The file's debits and credits, as the operator quotes them; 0: not given. */
        } answer;
        struct {
            enum screen_verdict verdict; /* RELEASE or PAID_ELSEWHERE. */
            struct span reason;
            /* The filter. What is empty or false selects all. */
            struct span originator, submitted_file;
            bool is_restored;
            bool is_step;     /* Continue the one that was begun. Nothing else is set. */
            uint64_t after;   /* A dry run continues behind this payment, */
            struct money sum; /* and has found these so far. */
        } bulk;
        struct {
            enum review_step step;
            enum open_kind kind;
            uint64_t number; /* Of the item's file; 0: it has none. */
            struct money money;
            struct span reason;
            struct day day; /* SETTLE: today, in the shard's time zone. */
        } review;
        struct {
            struct window_id window; /* Closed, and stopped by them. */
            struct command_misfit *misfits;
            size_t misfits_count; /* 1 to QUARANTINE_MISFITS. */
        } quarantine;
        struct {
            struct span encoded; /* settings_encode() */
        } settings;
        struct {
            struct window_id window;
            int64_t scheduled_ms; /* 0: closed by hand. */
            bool manual;
            bool late; /* Caught up after its time. */
            bool hold; /* By missed_window: hold: sealed, not uploaded, until released. */
            struct span reason;
            struct day processing_day; /* Local day on which it really closes and its files go out
                                        * (effective_entry_date); not after window.day: window.day. */
            int64_t upload_by_ms;      /* When its files should be at the bank; 0: no deadline. */
        } close;
        struct {
            struct window_id window;
            enum missed_outcome outcome;
        } missed;
        struct command_seal seal;
        struct {
            struct window_id window;
            uint64_t
                left_behind_count; /* Due, and not taken by the window's settings. From LEVEL_RELEASE on. */
        } window_done;
        struct {
            uint64_t file;
            uint32_t from;  /* Members judged, plus members taken, before it: or it is another one's. */
            uint32_t count; /* Members of this step, at most; up to SEAL_STEP_MEMBERS. */
            /* Not all were known yet: these are the next ones, from is how many there were before. */
            uint64_t *members;
            size_t members_count;
        } seal_step;
        struct {
            uint64_t file;
            uint64_t attempt;     /* Not with CLAIM. ENCRYPTED: index of the first piece; 0: this is it. */
            uint64_t size_bytes;  /* STAGED; ENCRYPTED: of all pieces, as */
            struct sha256 sha256; /* this. */
            struct span reason;   /* HOLD, FILE_CANCEL, RESOLVE, ALERT, RESEND, PROMISE. */
            bool as_uploaded;     /* RESOLVE. */
            bool resolving;       /* HOLD: the bank was looked at after the RESOLVE. */
            /* RESOLVE as uploaded, of a file on hold or one that is uploaded: the bank itself
             * says that it has it. From LEVEL_CONFIRM on. */
            bool confirmed;
            /* CLAIM, PROMISE: UNKNOWN is FULL, which level 1 knows alone. */
            enum bank_class promise;
            uint64_t from;             /* ENCRYPTED: bytes before this piece. */
            struct span data;          /* ENCRYPTED: up to ENCRYPTED_PIECE_BYTES. */
            uint64_t settings_version; /* ENCRYPTED, first piece: it was made for their keys. */
            bool undo;                 /* TAKE: give it back. */
            bool again;                /* PUSHING: an automatic resend. From LEVEL_DROP_BOXES on. */
            struct span stream;        /* PROMISE: whose endpoint it is; empty: the shard's own. */
        } file;
        struct {
            char window[WINDOW_NAME_SIZE_MAX + 1]; /* "": all that are on hold. */
            struct span reason;
            bool shard; /* Its hold ends, and no window's. */
            uint64_t
                expired; /* hold_row.index of one whose time is over, which alone ends; 0: a person asks. */
            struct span stream; /* With shard: the way of this stream alone; empty: the whole. */
            uint64_t file;      /* With shard: this file alone; 0: all. */
            bool payments;      /* None of these: payments go whose holds are over, the first ones. */
        } release;
        struct {
            bool shard;
            char window[WINDOW_NAME_SIZE_MAX + 1]; /* "": whichever closes next. */
            struct span reason;
            int64_t for_ms;
            struct span stream; /* As with release, */
            uint64_t file;      /* and this, too. */
        } suspend;
        struct {
            struct span act;    /* command_act() */
            uint32_t verb;      /* enum request_kind */
            int64_t expires_ms; /* Unix time. */
        } propose;              /* Of REJECT nothing. */
        struct {
            uint32_t to;
            struct span program; /* The first that speaks it, for one that does not. */
        } level_change;
    };
};

/* Appends. CHECKs level, numbers, names and sizes against their ranges. What people
 * type is cut off instead: reasons at REASON_SIZE_MAX, the id to cancel behind
 * TRANSFER_ID_SIZE_MAX + 1 (so that it stays the id of nothing). */
void command_encode(const struct command *c, struct bytes *out);
/* What a command does, without when, by whom and under which level it is done: equal bytes for equal acts.
 * command_decode() reads it. */
void command_act(const struct command *c, struct bytes *out);
/* SG_UNSUPPORTED: made under a level that this program does not speak (out->level
 * says which). SG_INVALID: not a command. All that out points to is in
 * the arena. Transfers are decoded, not judged. */
MUST_USE enum sg_err command_decode(struct span data, struct arena *a, struct command *out);

/* The kind at the front of an encoded command, before anything is judged; COMMAND_NONE: none. */
enum command_kind command_kind_ahead(struct span data);

/* The result of one applied command, made by apply, read by the proposer. */
struct command_result {
    enum sg_err err;               /* SG_OK, or why the command was refused. */
    struct span reason;            /* Or, of SEAL_STEP with SG_OK: why there is no such file any more. */
    uint64_t index;                /* Log index of the command (CLAIM: the attempt). */
    uint64_t file;                 /* CANCEL too late: in this file; SEAL or its last SEAL_STEP: its number;
                         * PROPOSE: the proposal's. */
    struct submit_result *results; /* SUBMIT, in the order of the command. */
    size_t results_count;
    struct money money; /* The payments that an operator's command has moved or decided. */
    uint64_t next;      /* BULK: it continues behind this payment; 0: it is done. */
};
void command_result_encode(const struct command_result *r, struct bytes *out);
/* SG_INVALID. All that out points to is in the arena. */
MUST_USE enum sg_err command_result_decode(struct span data, struct arena *a, struct command_result *out);

#endif
