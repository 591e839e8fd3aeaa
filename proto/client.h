/* What clients ask and nodes answer (client port and, forwarded, between
 * nodes), versioned by proto/client.proto.
 *
 * Submitting is typed, because it is the hot path. Every other verb carries
 * named text arguments and answers with one JSON document, so that the tool
 * prints the same whichever node or data directory it came from. */
#ifndef PROTO_CLIENT_H
#define PROTO_CLIENT_H

#include "proto/base/err.h"
#include "proto/base/limits.h"
#include "proto/rejection.h"

#define CLIENT_VERSION 1

/* Numbers are on the wire: append only. What a node does with each stands in
 * supervisor/verbs/table.h. */
#define REQUEST_TABLE(X)                                      \
    X(REQUEST_NONE, "none")                                   \
    X(REQUEST_PING, "ping")                                   \
    X(REQUEST_STATUS, "status")                               \
    X(REQUEST_NODES_LIST, "nodes list")                       \
    X(REQUEST_SHARDS_LIST, "shards list")                     \
    X(REQUEST_SHARDS_SHOW, "shards show")                     \
    X(REQUEST_LEADER_SHOW, "leader show")                     \
    X(REQUEST_LEADER_TRANSFER, "leader transfer")             \
    X(REQUEST_SUBMIT, "transfers submit")                     \
    X(REQUEST_CANCEL, "transfers cancel")                     \
    X(REQUEST_TRANSFERS_SHOW, "transfers show")               \
    X(REQUEST_TRANSFERS_LIST, "transfers list")               \
    X(REQUEST_TRANSFERS_TRACE, "transfers trace")             \
    X(REQUEST_WINDOWS_CLOSE, "windows close")                 \
    X(REQUEST_WINDOWS_LIST, "windows list")                   \
    X(REQUEST_FILES_LIST, "files list")                       \
    X(REQUEST_FILES_SHOW, "files show")                       \
    X(REQUEST_FILES_GET, "files get")                         \
    X(REQUEST_FILES_VERIFY, "files verify")                   \
    X(REQUEST_FILES_CANCEL, "files cancel")                   \
    X(REQUEST_FILES_RESOLVE, "files resolve")                 \
    X(REQUEST_EVENTS, "events")                               \
    X(REQUEST_LOG_DUMP, "log dump")                           \
    X(REQUEST_APPLY, "apply")                                 \
    X(REQUEST_EXPORT, "export")                               \
    X(REQUEST_HASH, "hash")                                   \
    X(REQUEST_NODES_SHOW, "nodes show")                       \
    X(REQUEST_UPGRADE_STATUS, "upgrade status")               \
    X(REQUEST_UPGRADE_FINALIZE, "upgrade finalize")           \
    X(REQUEST_WINDOWS_RELEASE, "windows release")             \
    X(REQUEST_REPLICA_DISTRUST, "replica distrust")           \
    X(REQUEST_ENDPOINTS_LIST, "endpoints list")               \
    X(REQUEST_ENDPOINTS_SHOW, "endpoints show")               \
    X(REQUEST_ENDPOINTS_PROBE, "endpoints probe")             \
    X(REQUEST_ENDPOINTS_KEYS, "endpoints learn-host-key")     \
    X(REQUEST_FILES_TOTALS, "files totals")                   \
    X(REQUEST_FILES_CONFIRM, "files confirm")                 \
    X(REQUEST_FILES_RESEND, "files resend")                   \
    X(REQUEST_SHARDS_SETTINGS, "shards settings")             \
    X(REQUEST_LOGIN, "login")                                 \
    X(REQUEST_USERS_LIST, "users list")                       \
    X(REQUEST_USERS_SHOW, "users show")                       \
    X(REQUEST_USERS_ADD, "users add")                         \
    X(REQUEST_USERS_DISABLE, "users disable")                 \
    X(REQUEST_USERS_REMOVE, "users remove")                   \
    X(REQUEST_TOKENS_LIST, "tokens list")                     \
    X(REQUEST_TOKENS_CREATE, "tokens create")                 \
    X(REQUEST_TOKENS_REVOKE, "tokens revoke")                 \
    X(REQUEST_AUDIT_WRITE, "audit write")                     \
    X(REQUEST_AUDIT_LIST, "audit list")                       \
    X(REQUEST_PROPOSALS_LIST, "proposals list")               \
    X(REQUEST_PROPOSALS_SHOW, "proposals show")               \
    X(REQUEST_PROPOSALS_APPROVE, "proposals approve")         \
    X(REQUEST_PROPOSALS_REJECT, "proposals reject")           \
    X(REQUEST_AUDIT_VERIFY, "audit verify")                   \
    X(REQUEST_AUDIT_EXPORT, "audit export")                   \
    X(REQUEST_KEYS_LIST, "keys list")                         \
    X(REQUEST_KEYS_ROTATE, "keys rotate")                     \
    X(REQUEST_KEYS_RETIRE, "keys retire")                     \
    X(REQUEST_LEDGER, "ledger")                               \
    X(REQUEST_TRANSFERS_FIND, "transfers find")               \
    X(REQUEST_FILES_REVERSE, "files reverse")                 \
    X(REQUEST_METRICS, "metrics")                             \
    X(REQUEST_TRANSFERS_HOLD, "transfers hold")               \
    X(REQUEST_TRANSFERS_RELEASE, "transfers release")         \
    X(REQUEST_TRANSFERS_REFUSE, "transfers refuse")           \
    X(REQUEST_SHARDS_HOLD, "shards hold")                     \
    X(REQUEST_SHARDS_RELEASE, "shards release")               \
    X(REQUEST_WINDOWS_HOLD, "windows hold")                   \
    X(REQUEST_REPLICA_ADD, "replica add")                     \
    X(REQUEST_REPLICA_REMOVE, "replica remove")               \
    X(REQUEST_REPLICA_MOVE, "replica move")                   \
    X(REQUEST_NODES_REPLACE, "nodes replace")                 \
    X(REQUEST_OP_LIST, "op list")                             \
    X(REQUEST_OP_SHOW, "op show")                             \
    X(REQUEST_OP_CANCEL, "op cancel")                         \
    X(REQUEST_DRAIN, "drain")                                 \
    X(REQUEST_UNDRAIN, "undrain")                             \
    X(REQUEST_SHARDS_PIN, "shards pin")                       \
    X(REQUEST_SHARDS_UNPIN, "shards unpin")                   \
    X(REQUEST_SHARDS_PREFER, "shards prefer")                 \
    X(REQUEST_PAUSE, "pause")                                 \
    X(REQUEST_RESUME, "resume")                               \
    X(REQUEST_LEADERS, "nodes leaders")                       \
    X(REQUEST_NODES_LOG, "nodes log")                         \
    X(REQUEST_WEBHOOKS_LIST, "webhooks list")                 \
    X(REQUEST_WEBHOOKS_RESET, "webhooks reset")               \
    X(REQUEST_CONFIG_HISTORY, "config history")               \
    X(REQUEST_CONFIG_SHOW, "config show")                     \
    X(REQUEST_CONFIG_DIFF, "config diff")                     \
    X(REQUEST_CONFIG_ROLLBACK, "config rollback")             \
    X(REQUEST_SHARDS_CREATE, "shards create")                 \
    X(REQUEST_SHARDS_RETIRE, "shards retire")                 \
    X(REQUEST_DOCTOR, "doctor")                               \
    X(REQUEST_DRILL, "drill")                                 \
    X(REQUEST_DRILL_NOTE, "drill note")                       \
    X(REQUEST_INBOUND_LIST, "inbound list")                   \
    X(REQUEST_INBOUND_SHOW, "inbound show")                   \
    X(REQUEST_INBOUND_GET, "inbound get")                     \
    X(REQUEST_INBOUND_PUT, "inbound put")                     \
    X(REQUEST_INBOUND_RETRY, "inbound retry")                 \
    X(REQUEST_RETURNS_LIST, "returns list")                   \
    X(REQUEST_RETURNS_SHOW, "returns show")                   \
    X(REQUEST_CHANGES_LIST, "changes list")                   \
    X(REQUEST_EXCEPTIONS_LIST, "exceptions list")             \
    X(REQUEST_EXCEPTIONS_RESOLVE, "exceptions resolve")       \
    X(REQUEST_RECEIVERS_ALLOW, "receivers allow")             \
    X(REQUEST_NODES_ADD, "nodes add")                         \
    X(REQUEST_NODES_REMOVE, "nodes remove")                   \
    X(REQUEST_NODES_SET_ADDRESS, "nodes set-address")         \
    X(REQUEST_RETURNS_RATES, "returns rates")                 \
    X(REQUEST_INBOUND_LOOK, "inbound look")                   \
    X(REQUEST_FILES_REQUEUE, "files requeue")                 \
    X(REQUEST_RETURNS_DISHONOR, "returns dishonor")           \
    X(REQUEST_RETENTION_SHOW, "retention show")               \
    X(REQUEST_RETENTION_EXPORTED, "retention exported")       \
    X(REQUEST_FSCK, "fsck")                                   \
    X(REQUEST_SHARDS_PROMOTE, "shards promote")               \
    X(REQUEST_SHARDS_DEMOTE, "shards demote")                 \
    X(REQUEST_BACKUP_RESTORE, "backup restore")               \
    X(REQUEST_RESTORE_PIECE, "backup piece")                  \
    X(REQUEST_REPLICA_STATE, "replica state")                 \
    X(REQUEST_APPLY_CHECK, "config check")                    \
    X(REQUEST_LIMITS_SHOW, "limits show")                     \
    X(REQUEST_FILES_HOLD, "files hold")                       \
    X(REQUEST_FILES_RELEASE, "files release")                 \
    X(REQUEST_RETURNS_CONTEST, "returns contest")             \
    X(REQUEST_FILES_ANSWER, "files answer")                   \
    X(REQUEST_FILES_TAKE, "files take")                       \
    X(REQUEST_TRANSFERS_PAID, "transfers mark-paid")          \
    X(REQUEST_TRANSFERS_PAID_ALL, "transfers mark-paid-all")  \
    X(REQUEST_TRANSFERS_RELEASE_ALL, "transfers release-all") \
    X(REQUEST_OPEN_ITEMS_LIST, "open-items list")             \
    X(REQUEST_OPEN_ITEMS_ACKNOWLEDGE, "open-items acknowledge")

#define REQUEST_ENUM(name, text) name,
enum request_kind { REQUEST_TABLE(REQUEST_ENUM) REQUEST_KINDS };
#undef REQUEST_ENUM
/* The lowest level (proto/level.h) whose programs know this kind. */
uint32_t request_kind_level(enum request_kind kind);

const char *request_kind_name(enum request_kind kind);

struct request_arg {
    struct span name;
    struct span value;
};

struct request {
    enum request_kind kind;
    struct aba routing_number; /* 0: none. */
    uint32_t timeout_ms;       /* What the client will wait; 0: the default. */
    struct request_arg *args;
    size_t args_count;
    struct transfer *transfers; /* REQUEST_SUBMIT. */
    size_t transfers_count;
    /* REQUEST_SUBMIT, in place of transfers: check these and submit nothing. They have a field of their own, so that a node
     * that knows no dry runs refuses the request and could find nothing to submit in it. */
    struct transfer *dry_run;
    size_t dry_run_count;
    /* Set by request_encode() for a dry run or a filter of a command on a file. A 0.2.0 node would ignore these arguments and
     * carry out the whole command. It refuses this field. */
    bool is_limited;
};

/* What has become of a transfer that comes again, when that is not what its sender
 * may think. */
enum submit_state { SUBMIT_STATE_NONE, SUBMIT_STATE_CANCELLED, SUBMIT_STATE_ABANDONED, SUBMIT_STATES };
const char *submit_state_name(enum submit_state state); /* "", "cancelled", "abandoned" */

enum outcome { OUTCOME_NONE, OUTCOME_ACCEPTED, OUTCOME_FOLDED, OUTCOME_REJECTED, OUTCOMES };
const char *outcome_name(enum outcome outcome); /* "accepted" ... */

/* How the reasons with the codes REJECT_ID_USED and REJECT_TOO_OLD begin. 0.2.0 clients and users of the C library have
 * no code and read these, so they must not change. */
#define REASON_ID_USED "id used "
#define REASON_TOO_OLD "too old: "

struct submit_result {
    struct span id;
    struct aba shard;
    enum outcome outcome;
    uint64_t index;          /* Log index of the first acceptance; 0 when rejected. */
    struct span reason;      /* When rejected or held, or with a state: what, why, what to do. */
    enum submit_state state; /* With OUTCOME_FOLDED: it was not paid. */
    struct span note;        /* For people; nothing is wrong. */
    /* OUTCOME_ACCEPTED: with which window it goes, when that closes, and its effective date then, in
     * days since 1970-01-01, if nothing changes. Empty and 0: not known. */
    struct span window;
    int64_t closes_ms;
    uint32_t effective_day;
    bool held;          /* Accepted or folded: it goes into no file before somebody lets it go. */
    struct span stream; /* The same: with which of the shard's streams it goes; empty: it has none. */
    bool refused; /* SUBMIT_STATE_CANCELLED by who decided about it, and about nothing else of its file. */
    /* OUTCOME_REJECTED. A later version may send numbers that this one does not know. */
    enum reject_code code;
    enum transfer_field field; /* That reason is about. */
    struct span more_errors;   /* After reason, for rejection_next(). */
    /* OUTCOME_ACCEPTED, from apply to the leader only: the id of a prenote that the payment waits for without naming it. */
    struct span prenote;
    struct span
        duplicate_of; /* Held or rejected as a duplicate: the id or name of the file that it repeats. */
};

/* Make out a rejection for the errors in r. Its texts are copied to the arena. */
void submit_result_reject(struct submit_result *out, const struct rejection *r, struct arena *a);

struct reply {
    enum sg_err err;
    struct span
        text; /* With an error: what, why, what to do next. Else what was changed, for the audit trail. */
    struct span leader; /* With SG_NOTLEADER: the leader's node name, or empty. */
    struct span json;   /* With SG_OK: one document (not for submit). */
    struct span data;   /* files get: the bytes. */
    struct submit_result *results;
    size_t results_count;
    uint32_t
        retry_after_ms; /* With SG_BUSY: he asks too often, and may come again then. 0: it says nothing. */
};

/* Who asks, when it is the machine's own: root or the node's user at a local socket. */
#define CALLER_LOCAL "local"

/* The value of a named argument, SPAN_NONE when absent. */
struct span request_arg(const struct request *r, const char *name);
/* Of one that is true or false: is it "true"? */
bool request_flag(const struct request *r, const char *name);

/* Does t fit into a submission that has count transfers already? Then size_bytes, which begins at 0, grows by what
 * it takes. The first one always does. */
bool request_has_room(const struct transfer *t, size_t count, size_t *size_bytes);
void request_encode(const struct request *r, struct bytes *out);
/* SG_INVALID, SG_TOOBIG; why says what. Transfers are decoded but not judged. */
MUST_USE enum sg_err request_decode(struct span data, struct arena *a, struct request *out, const char **why);
void reply_encode(const struct reply *r, struct bytes *out);
/* The reply of a node before 0.3.0 is brought into today's form: its rejections get a code and a field, and its error text
 * loses the claim that nothing was done, which only the client can make for a whole call. */
MUST_USE enum sg_err reply_decode(struct span data, struct arena *a, struct reply *out);

#endif
