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
enum duplicate_policy { DUPLICATES_HOLD, DUPLICATES_REFUSE, DUPLICATES_ALLOW };

enum missed_policy { MISSED_NEXT_WINDOW = 1, MISSED_UPLOAD_LATE_UNTIL, MISSED_HOLD };
enum line_ends { LINE_ENDS_LF = 1, LINE_ENDS_CRLF, LINE_ENDS_NONE };
enum confirm_kind { CONFIRM_SIZE = 1, CONFIRM_HASH, CONFIRM_READBACK, CONFIRM_NONE };

/* What an endpoint can promise (docs/design/upload.md). */
enum bank_class {
    BANK_CLASS_UNKNOWN, /* Nobody got so far as to find out. */
    BANK_CLASS_FULL,    /* Exactly once. */
    BANK_CLASS_HOLD,    /* Its rename is not atomic, or can't be made to last, or nobody knows. */
    BANK_CLASS_DIRECT,  /* It has no rename. */
    BANK_CLASS_NONE,    /* A name can be created twice, a rename leaves the old name. */
    BANK_CLASSES
};
const char *bank_class_name(enum bank_class c); /* "unknown", "full", "hold", "direct", "none" */

/* How a file gets its final name, and what is done where that is in doubt (docs/design/upload.md).
 * Zero is the default, and what endpoints of level 1 do. */
enum rename_kind { RENAME_AUTO, RENAME_POSIX, RENAME_V3, RENAME_NONE, RENAME_KINDS };
enum doubt_policy { ON_DOUBT_HOLD, ON_DOUBT_RESEND, ON_DOUBT_POLICIES };
enum final_policy { FINAL_EXISTS_HOLD, FINAL_EXISTS_OVERWRITE, FINAL_EXISTS_POLICIES };
/* AUTO: where the endpoint can. OFF: never asked for, and the endpoint keeps by itself what it
 * was sent. REQUIRE is for files only. */
enum flush_kind { FLUSH_AUTO, FLUSH_REQUIRE, FLUSH_OFF, FLUSH_KINDS };

enum gpg_cipher { GPG_AES256, GPG_AES128, GPG_3DES, GPG_CAST5 };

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

/* What the bank waits for besides the file, or how it says that it has it. That is
 * another thing than enum confirm_kind, which is how we check what we wrote. */
enum confirm_with { CONFIRM_WITH_NONE, CONFIRM_WITH_MANUAL, CONFIRM_WITH_TOTALS_FILE, CONFIRM_WITH_ACK };
const char *confirm_with_name(enum confirm_with w); /* "none", "manual", "totals-file", "ack" */

/* How a connection is protected: FTP_TLS_NONE with ENDPOINT_FTP, one of the others with ENDPOINT_FTPS. */
enum ftp_tls { FTP_TLS_NONE, FTP_TLS_EXPLICIT, FTP_TLS_IMPLICIT };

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

/* One way of several into the bank (shard/ach/rules/stream.h). */
enum stream_same_day { STREAM_ANY_DAY, STREAM_SAME_DAY, STREAM_LATER_DAY, STREAM_SAME_DAYS };

/* A program of others, which is reached by HTTP. */
struct hook_way {
    struct span url;
    struct span secret; /* A file in secrets_dir, as ca: with it requests are signed. */
    struct span ca;     /* Who may sign its certificate; empty: whom the system trusts. */
    bool insecure;      /* It may be http://, which everybody between can read. */
};

/* It hears of events: as they are, or of files that were handed in, as achgateway tells it
 * (docs/achgateway.md). */
enum hook_form { HOOK_FORM_OWN, HOOK_FORM_ACHGATEWAY, HOOK_FORMS };

/* It is asked about each payment, which is held until then. */
enum screening_policy { SCREENING_HOLD = 1, SCREENING_ACCEPT, SCREENING_REFUSE };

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

/* Which returns have a limit of their own (Nacha Operating Rules, 2.17.2). */
enum rate_kind { RATE_UNAUTHORIZED, RATE_ADMINISTRATIVE, RATE_OVERALL, RATE_KINDS };
const char *rate_kind_name(enum rate_kind k); /* "unauthorized" "administrative" "overall" */

/* What becomes of a payment to a routing number that no shard has. */
enum unknown_policy { UNKNOWN_REFUSE = 1, UNKNOWN_CREATE, UNKNOWN_PARK };

/* The structs of endpoints, hooks and shards, and of their parts. */
#define ROWS_AS_STRUCTS
#include "proto/settings/endpoint.def"
#include "proto/settings/hook.def"
#include "proto/settings/shard.def"
#undef ROWS_AS_STRUCTS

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

/* Return true if the endpoint stages files in drop_dir itself, under names that end in temp_suffix. */
bool endpoint_has_one_folder(const struct endpoint_settings *e);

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

struct key;
/* Return the key (keys.h) of the shard, its endpoint or its hooks that is set and needs more than s->level, or NULL.
 * Of several, the one with the first rank is returned. */
const struct key *settings_find_newer_key(const struct settings *s);

/* The originator of this name, or NULL. */
const struct originator_settings *settings_originator(const struct settings *s, struct span name);

/* Does it fetch files that may hold returns? */
bool shard_fetches_returns(const struct shard_settings *s);

#endif
