/* What people configure, as structs, and their encodings.
 *
 * The catalog stores one object a row; a shard's own log carries struct
 * settings, the objects it needs folded together, so that building a file
 * depends on replicated rows only (I-3). */
#ifndef PROTO_SETTINGS_SETTINGS_H
#define PROTO_SETTINGS_SETTINGS_H

#include "proto/base/arena.h"
#include "proto/base/hash.h"
#include "proto/base/limits.h"
#include "proto/base/units.h"
#include "proto/transfer.h"

enum endpoint_kind {
    ENDPOINT_NONE,
    ENDPOINT_DIRECTORY,
    ENDPOINT_SFTP,
    ENDPOINT_FTP,
    ENDPOINT_FTPS,
    ENDPOINT_PROGRAM /* Reached by the program that the node runs in (shardgate/node.h). */
};
enum missed_policy { MISSED_NEXT_WINDOW = 1, MISSED_UPLOAD_LATE_UNTIL, MISSED_HOLD };
enum line_ends { LINE_ENDS_LF = 1, LINE_ENDS_CRLF, LINE_ENDS_NONE };
enum confirm_kind { CONFIRM_SIZE = 1, CONFIRM_HASH, CONFIRM_READBACK, CONFIRM_NONE };

/* What an endpoint can promise (docs/upload.md). */
enum bank_class {
    BANK_CLASS_UNKNOWN, /* Nobody got so far as to find out. */
    BANK_CLASS_FULL,    /* Exactly once. */
    BANK_CLASS_HOLD,    /* Its rename is not atomic, or can't be made to last, or nobody knows. */
    BANK_CLASS_DIRECT,  /* It has no rename. */
    BANK_CLASS_NONE,    /* A name can be created twice, a rename leaves the old name. */
    BANK_CLASSES
};
const char *bank_class_name(enum bank_class c); /* "unknown", "full", "hold", "direct", "none" */

/* How a file gets its final name, and what is done where that is in doubt (docs/upload.md).
 * Zero is the default, and what endpoints of level 1 do. */
enum rename_kind { RENAME_AUTO, RENAME_POSIX, RENAME_V3, RENAME_NONE, RENAME_KINDS };
enum doubt_policy { ON_DOUBT_HOLD, ON_DOUBT_RESEND, ON_DOUBT_POLICIES };
enum final_policy { FINAL_EXISTS_HOLD, FINAL_EXISTS_OVERWRITE, FINAL_EXISTS_POLICIES };
/* AUTO: where the endpoint can. OFF: never asked for, and the endpoint keeps by itself what it
 * was sent. REQUIRE is for files only. */
enum flush_kind { FLUSH_AUTO, FLUSH_REQUIRE, FLUSH_OFF, FLUSH_KINDS };

/* One way to log in. Names of files in each node's secrets_dir: what is in them is
 * never replicated. */
enum auth_kind { AUTH_KEY = 1, AUTH_PASSWORD, AUTH_KEYBOARD };
struct auth_settings {
    enum auth_kind kind;
    struct span secret;      /* Private key, or password. */
    struct span passphrase;  /* Of the key, or empty. */
    struct span certificate; /* Of the key, or empty. */
};

/* The address that one node connects from. */
struct node_address {
    struct span node;
    struct span address;
};

enum proxy_kind { PROXY_NONE, PROXY_SOCKS5, PROXY_HTTP };
struct proxy_settings {
    enum proxy_kind kind;
    struct span host; /* Name or address; empty: there is no proxy. */
    uint32_t port;
    struct span user, password; /* Both or none; the password is a file in secrets_dir. */
};

/* Methods of SSH that nobody should need any more, and some banks still do: each is taken
 * only when it is named. X(bit, name, what it is for) */
#define SSH_LEGACY_TABLE(X)                                                   \
    X(SSH_LEGACY_DH14, 0, "diffie-hellman-group14-sha1", LEGACY_KEY_EXCHANGE) \
    X(SSH_LEGACY_DH1, 1, "diffie-hellman-group1-sha1", LEGACY_KEY_EXCHANGE)   \
    X(SSH_LEGACY_AES256_CBC, 2, "aes256-cbc", LEGACY_CIPHER)                  \
    X(SSH_LEGACY_AES192_CBC, 3, "aes192-cbc", LEGACY_CIPHER)                  \
    X(SSH_LEGACY_AES128_CBC, 4, "aes128-cbc", LEGACY_CIPHER)                  \
    X(SSH_LEGACY_3DES_CBC, 5, "3des-cbc", LEGACY_CIPHER)                      \
    X(SSH_LEGACY_HMAC_SHA1, 6, "hmac-sha1", LEGACY_MAC)                       \
    X(SSH_LEGACY_RSA_SHA1, 7, "ssh-rsa", LEGACY_SIGNATURE) /* The server's key and ours. */
enum ssh_method { LEGACY_KEY_EXCHANGE, LEGACY_CIPHER, LEGACY_MAC, LEGACY_SIGNATURE };
#define SSH_LEGACY_ENUM(name, bit, text, method) name = 1 << (bit),
enum ssh_legacy { SSH_LEGACY_TABLE(SSH_LEGACY_ENUM) SSH_LEGACY_ALL = (1 << 8) - 1 };
#undef SSH_LEGACY_ENUM
struct ssh_legacy_row {
    enum ssh_legacy bit;
    const char *name;
    enum ssh_method method;
};
#define SSH_LEGACY_ROWS 8
extern const struct ssh_legacy_row ssh_legacy_rows[SSH_LEGACY_ROWS];

struct sftp_settings {
    struct span host; /* Name or address. Never empty with ENDPOINT_SFTP, always otherwise. */
    uint32_t port;
    struct span user;
    struct auth_settings *auth; /* In this order; a server may want several of them. */
    size_t auth_count;
    struct span *host_keys;     /* "ssh-ed25519 AAAA..." (proto/settings/host_key.h); any of them will do. */
    size_t host_keys_count;     /* 0: nobody has learned them yet, and nothing is sent. */
    struct span source_address; /* Address that every node connects from, or empty. */
    struct node_address *source_addresses; /* In its place: one a node. */
    size_t source_addresses_count;
    struct proxy_settings proxy;
    int64_t connect_timeout_ms, request_timeout_ms; /* The second for each request. */
    uint32_t connections;                           /* At once, from one node. */
    uint32_t legacy;                                /* enum ssh_legacy */
    bool without_mkdir;                             /* A staging_dir that is missing is not made. */
};

/* What the bank waits for besides the file, or how it says that it has it. That is
 * another thing than enum confirm_kind, which is how we check what we wrote. */
enum confirm_with { CONFIRM_WITH_NONE, CONFIRM_WITH_MANUAL, CONFIRM_WITH_TOTALS_FILE, CONFIRM_WITH_ACK };
const char *confirm_with_name(enum confirm_with w); /* "none", "manual", "totals-file", "ack" */

/* How a connection is protected: FTP_TLS_NONE with ENDPOINT_FTP, one of the others with ENDPOINT_FTPS. */
enum ftp_tls { FTP_TLS_NONE, FTP_TLS_EXPLICIT, FTP_TLS_IMPLICIT };

struct ftp_settings {
    struct span host; /* Name or address. Never empty with ENDPOINT_FTP and _FTPS, always otherwise. */
    uint32_t port;
    struct span user;
    struct span password; /* A file in secrets_dir, as all of these; the others may be empty: */
    enum ftp_tls tls;
    struct span ca; /* Who may sign the server's certificate; empty: whom the system trusts. */
    struct span certificate, key, passphrase; /* Ours. */
    bool without_epsv;                        /* PASV at once. */
    bool insecure;                            /* Passwords and payments may go in clear. */
    struct span source_address;               /* These four as in struct sftp_settings. */
    struct node_address *source_addresses;
    size_t source_addresses_count;
    struct proxy_settings proxy;
    int64_t connect_timeout_ms, request_timeout_ms; /* The second without anything moving. */
    uint32_t connections;                           /* At once, from one node. */
};

/* Files go encrypted, and signed, to the bank (OpenPGP). Keys are named by fingerprint: no two have
 * the same one, and an operator has compared it. */
struct gpg_settings {
    struct span *encrypt_to; /* 40 of 0-9 A-F each; none: files go as they are. */
    size_t encrypt_to_count;
    struct span sign_with;  /* Ours; empty: not signed. */
    struct span keys;       /* Directory in secrets_dir with all of these keys. */
    struct span passphrase; /* Of ours: a file in secrets_dir, or empty. */
    bool armor;             /* As text (RFC 4880, 6). */
};

struct endpoint_settings {
    struct span name;
    enum endpoint_kind kind;
    struct span drop_dir;
    struct span staging_dir;
    uint64_t rate_limit_bytes; /* A second; 0: none. */
    enum confirm_kind confirm; /* Default hash for a directory. */
    int64_t verify_window_ms;
    int64_t settle_ms;         /* So long after a push in doubt it is looked at again. */
    struct sftp_settings sftp; /* ENDPOINT_SFTP. */
    uint32_t mode;             /* Permissions of a delivered file; 0: BANK_FILE_MODE. */
    enum confirm_with confirm_with;
    /* By when, with confirm_with; one of the two. */
    uint32_t confirm_by_minute; /* Of the local day, from 1: the first one after the file was sealed. */
    int64_t confirm_within_ms;  /* After the upload. */
    /* CONFIRM_WITH_TOTALS_FILE, and only then: templates (shard/ach/build/totals.h). */
    struct span totals_name;
    struct span *totals_lines;
    size_t totals_lines_count;
    bool totals_first; /* It goes to the bank before the file that it tells of. */
    /* CONFIRM_WITH_ACK, and only then. */
    struct span receipt_dir;
    struct span ack_name;    /* With {file_name}, and "*" for any characters. */
    struct span ack_text;    /* Must stand in it; may be empty. */
    struct ftp_settings ftp; /* ENDPOINT_FTP and _FTPS. */
    enum rename_kind rename;
    enum doubt_policy on_doubt;
    enum final_policy final_exists;
    enum flush_kind fsync;     /* Of files. */
    enum flush_kind dir_fsync; /* Of directories. */
    struct gpg_settings gpg;
    struct span temp_suffix; /* How the name of a staged copy ends; empty: ".part". */
    uint32_t line;           /* Of the text that it was read from; 0: of none. Not encoded. */
};

/* The originator's own account, whose entry balances a batch (balanced: true). */
struct offset_settings {
    struct aba rdfi; /* 0: none is set. */
    struct span account;
    enum account_type account_type;
};

struct originator_settings {
    struct span name;          /* Key in the configuration. */
    struct span company_name;  /* 16 */
    struct span company_id;    /* 10 */
    struct span discretionary; /* 20, optional */
    struct offset_settings offset;
    bool federal_agency; /* Originator status 2: not bound by the rules of banks. */
    uint32_t secs;       /* That it may send, a bit for each enum sec; 0: all. */
    uint32_t sides;      /* The same of enum side. */
};

/* On one day a window closes at another time, or not at all. */
struct window_exception {
    struct day day;
    struct span window; /* Name, of whichever shards have one. */
    int close_minute;   /* Of the local day; -1: it does not close. */
};

struct calendar_settings {
    struct span name;
    bool federal_reserve; /* holidays: federal-reserve */
    struct day *extra;    /* Further closed days, ascending. */
    size_t extra_count;
    struct window_exception *exceptions; /* Ascending by day, then by window. */
    size_t exceptions_count;
};

/* Who may do what, by the name in a certificate. */
struct user_settings {
    struct span name;             /* "user/alice", "service/payroll" */
    uint32_t roles;               /* A bit for each right (supervisor/base/verb.h), by its number. */
    struct span *routing_numbers; /* Those that it may ask about; none: all. */
    size_t routing_numbers_count;
    bool disabled; /* May do nothing. */
    uint32_t line; /* Of the text that it was read from; 0: of none. Not encoded. */
};

/* Of a shard that names none: a calendar is never silently empty. */
#define CALENDAR_DEFAULT \
    ((struct calendar_settings){.name = span_str("federal-reserve"), .federal_reserve = true})

struct window_settings {
    struct span name;     /* 1 to 16 of A-Z a-z 0-9 - _ */
    int close_minute;     /* Of the local day, 0 to 1439. */
    int upload_by_minute; /* -1: not set. */
    int settles_minute;   /* When its same-day entries settle, as their batches tell; 0: they don't. */
};

/* How much of each originator may be accepted within some days. */
struct exposure_settings {
    struct span name;
    struct span *originators; /* None: each of the shard's. */
    size_t originators_count;
    enum side side;          /* NONE: both together. */
    struct span stream;      /* Of the payments that this one takes; empty: of all. */
    uint32_t days;           /* Today included, up to EXPOSURE_DAYS_MAX. */
    struct cents soft, hard; /* What goes over them is held, or refused; 0: not set. */
};

/* A payment that fulfils all that is set here is accepted as held, or refused. */
struct hold_rule {
    struct span name;
    struct cents over;
    bool first_payment;   /* To its account. */
    bool changed_account; /* The receiver had another one. */
    uint32_t a_day;       /* It is one more than so many to its account. 0: not set. */
    bool refuses;
};

/* One way of several into the bank (shard/ach/rules/stream.h). */
enum stream_same_day { STREAM_ANY_DAY, STREAM_SAME_DAY, STREAM_LATER_DAY, STREAM_SAME_DAYS };
struct stream_settings {
    struct span name;                        /* 1 to STREAM_NAME_SIZE_MAX of A-Z a-z 0-9 - _ */
    struct span origin, endpoint, file_name; /* Empty: as the shard has it. */
    struct span *windows;                    /* Names of the shard's; none: all of them. */
    size_t windows_count;
    bool stays; /* upload: never. Its files go nowhere. */
    bool apart; /* merge: no. What came together goes in files of its own. */
    /* What it takes: payments of which all this is so. */
    struct span *originators; /* None: any. */
    size_t originators_count;
    enum stream_same_day same_day;
    enum side side; /* NONE: both. */
    uint32_t secs;  /* A bit for each enum sec; 0: any. */
};

/* A program of others, which is reached by HTTP. */
struct hook_way {
    struct span url;
    struct span secret; /* A file in secrets_dir, as ca: with it requests are signed. */
    struct span ca;     /* Who may sign its certificate; empty: whom the system trusts. */
    bool insecure;      /* It may be http://, which everybody between can read. */
};

/* It hears of events: as they are, or of files that were handed in, as achgateway tells it
 * (docs/migrating-from-achgateway.md). */
enum hook_form { HOOK_FORM_OWN, HOOK_FORM_ACHGATEWAY, HOOK_FORMS };
struct hook_settings {
    struct span name;
    struct hook_way way;
    struct span *kinds; /* "file.hold", or "file" for all of its family; none: all. */
    size_t kinds_count;
    struct span *routing_numbers; /* Of these; none: of all. */
    size_t routing_numbers_count;
    int64_t retry_for_ms; /* Then an event is given up; 0: HOOK_RETRY_FOR_MS. */
    enum hook_form form;
};

/* It is asked about each payment, which is held until then. */
enum screening_policy { SCREENING_HOLD = 1, SCREENING_ACCEPT, SCREENING_REFUSE };
struct screening_settings {
    struct hook_way way; /* url empty: nobody is asked. */
    int64_t deadline_ms; /* From its acceptance on; then */
    enum screening_policy otherwise;
};

/* What the bank puts into a directory for us. */
enum inbound_kind {
    INBOUND_AUTO, /* Each file says itself what it is. */
    INBOUND_RETURNS,
    INBOUND_RECONCILIATION,
    INBOUND_INCOMING,
    INBOUND_ACKS,
    INBOUND_KINDS
};
const char *inbound_kind_name(enum inbound_kind k); /* "auto" "returns" "reconciliation" "incoming" "acks" */

/* A directory of the shard's endpoint that the bank puts them into. */
/* Where a bank's file may be wrong and still say plainly what it means. Bits are stored: append only. */
enum inbound_slip {
    SLIP_LENGTH = 1,       /* Lines without the blanks at their ends. */
    SLIP_LINE_END = 2,     /* No line ends. */
    SLIP_BLOCKING = 4,     /* No filler up to a block of ten records. */
    SLIP_TRACE = 8,        /* An addenda's trace number is not its entry's. */
    SLIP_CHARACTERS = 16,  /* A code in lower case. */
    SLIP_CHECK_DIGIT = 32, /* Of the bank that the entry goes to. */
    SLIPS_ALL = 63
};

struct inbound_settings {
    struct span dir;
    enum inbound_kind kind;
    struct span match;   /* Of their names, "*" for any characters; empty: all. */
    struct span move_to; /* Once a file is stored the bank's copy goes to this directory, */
    bool deletes;        /* or is deleted; neither: it stays. */
    int64_t every_ms;    /* It is looked into so often. */
    struct span
        decrypt;  /* Files there may be encrypted (OpenPGP): the directory of secrets_dir with our keys. */
    bool unpacks; /* They may be archives (gzip, zip). */
};

/* What a bank says of a file of ours, in the order in which it counts: what speaks of money at the bank stands behind
 * what does not, and nothing takes the place of what stands behind it. Numbers are stored: append only. */
enum file_answer {
    FILE_ANSWER_NONE,
    FILE_ANSWER_PENDED, /* It has the file, and has yet to decide. */
    FILE_ANSWER_REJECTED,
    FILE_ANSWER_ACKNOWLEDGED,
    FILE_ANSWER_PARTLY, /* Accepted but for some payments. */
    FILE_ANSWERS
};
const char *file_answer_name(enum file_answer a); /* "" "pended" "rejected" "acknowledged" "partly" */

/* How it writes that (shard/ach/inbound/ack.h). */
struct ack_form {
    struct span *lines; /* Patterns; what fits the first one begins what is said of a file. */
    size_t lines_count;
    struct span *words[FILE_ANSWERS]; /* For each but NONE. */
    size_t words_count[FILE_ANSWERS];
};

/* Which returns have a limit of their own (Nacha Operating Rules, 2.17.2). */
enum rate_kind { RATE_UNAUTHORIZED, RATE_ADMINISTRATIVE, RATE_OVERALL, RATE_KINDS };
const char *rate_kind_name(enum rate_kind k); /* "unauthorized" "administrative" "overall" */

/* What becomes of a payment to a routing number that no shard has. */
enum unknown_policy { UNKNOWN_REFUSE = 1, UNKNOWN_CREATE, UNKNOWN_PARK };

struct shard_settings {
    struct aba routing_number;
    struct span endpoint; /* Names. */
    struct span *originators;
    size_t originators_count;
    struct span destination_name;       /* 23 */
    struct span origin;                 /* Immediate origin: 9 digits, or 10 characters as assigned. */
    struct span origin_name;            /* 23 */
    struct span odfi;                   /* 8 digits; default the routing number's first eight. */
    struct span replicas[REPLICAS_MAX]; /* Node names. */
    size_t replicas_count;
    struct span preferred;      /* Node name or empty. */
    struct span preferred_else; /* The same: who should lead while that one can't. */
    struct span zone;           /* Time zone name, e.g. America/New_York. */
    struct span calendar;       /* Name. */
    bool every_day;             /* on: banking-days (false) or every-day. */
    struct window_settings windows[WINDOWS_MAX];
    size_t windows_count;
    enum missed_policy missed;
    int late_until_minute; /* With MISSED_UPLOAD_LATE_UNTIL. */
    struct span file_name; /* Template. */
    enum line_ends line_ends;
    uint32_t max_lines;
    struct cents max_file_cents;
    struct cents same_day_max;
    int same_day_deadline_minute; /* Of the local day, from 1; 0: the Federal Reserve's last one. */
    int64_t probe_before_ms;      /* The endpoint is probed so long before a close; 0: PROBE_BEFORE_MS. */
    bool keep_case;               /* text: keep. Names and descriptions are not put in upper case. */
    bool keep_traces;  /* trace_numbers: keep. Payments of NACHA files keep theirs, in files of their own. */
    bool pass_foreign; /* foreign_batches: pass. Classes that are not interpreted go on as they come. */
    bool balanced;
    struct span reference; /* 8: reference code of the file header; may be empty. */
    bool without_filler;   /* The last block is not filled with nines. */
    bool base64;           /* The whole file is, in one line. */
    uint32_t
        prenote_wait_days; /* Banking days until a payment behind a prenote settles; 0: PRENOTE_WAIT_DAYS. */
    struct span *hold;     /* Of originators: theirs are accepted as held. */
    size_t hold_count;
    struct exposure_settings *exposure;
    size_t exposure_count;
    struct hold_rule *hold_when;
    size_t hold_when_count;
    struct span
        *refuse_after; /* Codes: who sends a payment back with one of them gets no other to that account. */
    size_t refuse_after_count;
    uint32_t return_rates[RATE_KINDS]; /* Limits in hundredths of a percent; 0: those of the rules. */
    struct stream_settings *streams;   /* In the order in which they are asked; none: the shard is one way. */
    size_t streams_count;
    /* Payments with a date go so many banking days later than the rules let them: LEAD_DAYS_CREDIT and
     * LEAD_DAYS_DEBIT before it. */
    uint32_t credit_later_days, debit_later_days;
    uint32_t max_ahead_days; /* Payments dated further ahead are refused; 0: none is. */
    /* Versions of the catalog that it was made from (0: not noted), and that its replicas were last
     * changed from (0: they are the first ones). The catalog's own, in no file that people write. */
    uint64_t founded, moved;
    /* The same: it was restored from a backup, and a replica whose term is below this one is of before. 0: never. */
    uint64_t floor;
    struct screening_settings screening;
    bool retired; /* It takes no new payments; what it has goes on, to the bank and back. */
    bool test;    /* No payment that counts is in it: drills may interrupt it. */
    /* CREATE, PARK: it was made for its first payment, and nobody has applied settings of its own since. In no file that people
     * write, either. */
    enum unknown_policy made_for;
    struct inbound_settings *inbound;
    size_t inbound_count;
    uint32_t inbound_strict; /* enum inbound_slip: those that are not forgiven. */
    struct ack_form *ack_forms;
    size_t ack_forms_count;
    struct span
        stream_originator; /* After stream_take(): the only one that the stream matches, or empty. Not encoded. */
    uint32_t line;         /* Of the text that it was read from; 0: of none. Not encoded. */
};

/* Do any of its rules know receivers again? */
static inline bool shard_knows_receivers(const struct shard_settings *s)
{
    return s->hold_when_count + s->refuse_after_count + s->prenote_wait_days > 0;
}

/* What becomes of a payment to a bank that the Federal Reserve's directory of ACH participants does not have. */
enum rdfi_policy { RDFI_UNSET, RDFI_OFF, RDFI_HINT, RDFI_REFUSE };
struct rdfi_settings {
    enum rdfi_policy unknown;
    struct span file; /* That directory, on every node; with HINT and REFUSE, and only then. */
};

/* What has stood for its retention goes when an archive outside has it (also when unset), or without that. */
enum export_need { EXPORT_UNSET, EXPORT_FIRST, EXPORT_NONE };
/* Up to which numbers an archive has what a shard's rows have; 0: none of them. */
struct exported {
    uint64_t file, event, inbound, item;
};

/* Everything one shard needs. */
struct settings {
    uint64_t version;    /* Catalog index this was made from. */
    uint32_t level;      /* By whose rules they are taken (proto/level.h): of the command or file
                          * at hand. Not encoded: set by the reader. */
    struct span cluster; /* Cluster id: part of attempt names. */
    struct shard_settings shard;
    struct endpoint_settings endpoint;
    struct endpoint_settings *stream_endpoints; /* That streams name, without the shard's own. */
    size_t stream_endpoints_count;
    struct originator_settings *originators;
    size_t originators_count;
    struct calendar_settings calendar;
    uint32_t retention_days;   /* Of the cluster: what was sent is kept so long; 0: RETENTION_DAYS. */
    enum export_need exported; /* Of the cluster. */
    struct rdfi_settings rdfi; /* Of the cluster. For the door alone. */
    /* Of one file: its stream, and what its payments have in common (shard/ach/rules/stream.h). Not encoded. */
    struct span stream, lot;
    enum {
        FILE_TRACES_ANY,
        FILE_TRACES_NEXT,
        FILE_TRACES_KEPT
    } traces;                    /* The same; ANY: no file is at hand. */
    struct hook_settings *hooks; /* Those that hear of this shard. */
    size_t hooks_count;
};

/* The cluster configuration file as objects (apply -f, export, catalog). */
/* Is anything done that changes something while the audit trail can't be written? */
enum audit_need { AUDIT_NEED_UNSET, AUDIT_OPTIONAL, AUDIT_REQUIRED };
struct cluster_settings {
    struct endpoint_settings *endpoints;
    size_t endpoints_count;
    struct originator_settings *originators;
    size_t originators_count;
    struct calendar_settings *calendars;
    size_t calendars_count;
    struct user_settings *users; /* None: who is let in may do everything. */
    size_t users_count;
    struct token_settings *tokens; /* proto/settings/token.h */
    size_t tokens_count;
    struct shard_settings *shards;
    size_t shards_count;
    enum unknown_policy unknown_routing_number;
    struct aba template;         /* New ones are made like this one; 0: not given. */
    int64_t finalize_after_ms;   /* 0: not given. */
    uint32_t retention_days;     /* 0: not given. */
    enum export_need exported;   /* Unset: not given. */
    struct rdfi_settings rdfi;   /* Unset: not given. */
    struct hook_settings *hooks; /* By name. */
    size_t hooks_count;
    bool has_hooks;        /* hooks is given: these are all that there are. */
    enum audit_need audit; /* Unset: optional. */
    bool has_four_eyes;    /* four_eyes is given. */
    uint32_t four_eyes;    /* As in struct defaults_settings. */
};

/* Deterministic encodings; append to out. Decoders copy into the arena and
 * answer SG_INVALID for anything malformed or out of range: an enum that was
 * never set is out of range too (endpoint kind excepted), as are fewer lines
 * than a block, no cents, an odfi of other than 8 digits (or none), days that do
 * not ascend. So fill the defaults in before encoding. In struct settings an
 * endpoint or calendar without a name is absent. */
void endpoint_settings_encode(const struct endpoint_settings *s, struct bytes *out);
MUST_USE enum sg_err endpoint_settings_decode(struct span data, struct arena *a,
                                              struct endpoint_settings *out);
void originator_settings_encode(const struct originator_settings *s, struct bytes *out);
MUST_USE enum sg_err originator_settings_decode(struct span data, struct arena *a,
                                                struct originator_settings *out);
void calendar_settings_encode(const struct calendar_settings *s, struct bytes *out);
MUST_USE enum sg_err calendar_settings_decode(struct span data, struct arena *a,
                                              struct calendar_settings *out);
void user_settings_encode(const struct user_settings *s, struct bytes *out);
MUST_USE enum sg_err user_settings_decode(struct span data, struct arena *a, struct user_settings *out);
void shard_settings_encode(const struct shard_settings *s, struct bytes *out);
MUST_USE enum sg_err shard_settings_decode(struct span data, struct arena *a, struct shard_settings *out);
void settings_encode(const struct settings *s, struct bytes *out);
MUST_USE enum sg_err settings_decode(struct span data, struct arena *a, struct settings *out);

/* What an encrypted file depends on: the keys, and its form. Zeros: files are not encrypted. */
struct digest gpg_settings_digest(const struct gpg_settings *s);

/* Does it have a setting of LEVEL_CLASSES? */
bool endpoint_has_classes(const struct endpoint_settings *e);

/* Do both lead to the same two directories, however they get there? Looks at one place
 * may be put together as evidence, looks at two never. */
bool endpoint_is_same_place(const struct endpoint_settings *a, const struct endpoint_settings *b);
/* Of temp_suffix: a dot, and then what every server takes; nothing that other names of ours end with. */
bool endpoint_suffix_is_good(struct span suffix);

/* What both kinds of servers have: how one is reached, and by whom. For functions that look at no
 * more. */
struct sftp_settings settings_server(const struct ftp_settings *s);
/* What a server is reached from on this node: an address, or empty. */
struct span settings_source(const struct sftp_settings *s, const char *node);

/* Less than, equal to or greater than 0: by day, then by window. */
int window_exception_order(const struct window_exception *a, const struct window_exception *b);

/* Does it want events of this kind? One that a form has no words for is wanted by nobody who has that. */
bool hook_wants(const struct hook_settings *h, struct span kind);
/* Those that hear of a shard, into out, which has room for all. Of others none of them says anything there. */
size_t hooks_of(const struct cluster_settings *c, struct aba routing_number, struct hook_settings *out);

/* The originator of this name, or NULL. */
const struct originator_settings *settings_originator(const struct settings *s, struct span name);

#endif
