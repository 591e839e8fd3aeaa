/* A call: one request on this node, and its ends; and what a verb is to a node.
 *
 * A call is answered exactly once, by one of its ends below, and is gone then. */
#ifndef SUPERVISOR_NODE_REQUESTS_CALL_H
#define SUPERVISOR_NODE_REQUESTS_CALL_H

#include "proto/traceparent.h"
#include "shard/shard.h"
#include "supervisor/base/verb.h"
#include "supervisor/catalog/catalog.h"

struct call;
struct file_reversal;
struct lane;
struct lane_slot;
struct node;

/* How a verb is carried out. */
struct verb {
    struct verb_facts facts;
    /* Called where facts.where says: on lane 0 (VERB_ITSELF, VERB_NODE; VERB_CATALOG
     * with this node leading it), or on the shard's lane with its slot, whose shard is
     * open (VERB_REPLICA; VERB_LEADER with this node leading it). Ends the call, now
     * or later. slot is NULL on lane 0. VERB_THERE: on the shard's lane, with its slot as it is, or NULL. */
    void (*run)(struct call *c, struct lane_slot *slot);
    /* NULL, or: an earlier try of this call may have done what is now refused (err,
     * text) because it is done already. Then it answers that, and returns true. */
    bool (*done_before)(struct call *c, enum sg_err err, const char *text);
};

struct call {
    struct node *node;
    struct lane *lane;  /* Where it is now. */
    struct arena arena; /* The decoded request lives here. */
    struct bytes raw;   /* The encoded request: what the spans point into. */
    struct request request;
    const struct verb *verb;
    uint32_t hops;                   /* Forwards behind it. */
    uint64_t number;                 /* "request" in the logs of all nodes that it comes to. */
    bool is_logged;                  /* As a change that begins here: its end is, too. */
    uint8_t trace[TRACE_SIZE];       /* Where it comes from, when it is traced: */
    uint64_t span;                   /* then what this node does for it has this id. 0: it is not. */
    int64_t begun_ms;                /* Unix time, of a traced one. */
    char who[CALLER_SIZE];           /* As in node_request(); CALLER_LOCAL: the machine's own. */
    char name[CALLER_SIZE];          /* Of who asks, as this node knows him: "user/alice"; "" nobody known. */
    uint32_t roles;                  /* His, a bit for each enum verb_right. */
    uint32_t four_eyes;              /* What needs a second person, a bit for each enum eyes_class. */
    uint64_t judged_version;         /* Of the catalog by which he was let in; 0: he was not judged. */
    uint64_t deadline_ms;            /* Of this node's monotonic clock. */
    uint64_t retry_ms;               /* Parked: not before. */
    uint64_t request_id;             /* Forwarded under this number. */
    uint64_t sent_to, sent_ms;       /* Node it was forwarded to, and when. */
    uint64_t leader_tried;           /* The leader that the lane knew as the last try began. */
    uint64_t replicas[REPLICAS_MAX]; /* By the catalog, set on lane 0. */
    size_t replicas_count;
    bool started;         /* Something may have happened already. */
    enum sg_err last_err; /* Why it waits. */
    char last_text[192];
    struct span from;  /* Address of who asks; empty: this machine. */
    uint64_t act;      /* Its record in the audit trail (struct audit_record.sequence); 0: none. */
    bool needs_record; /* It is not carried out without. */
    void (*on_answer)(
        struct call *c); /* Optional. Runs on lane 0 once encoded_reply is set, before reply(). */
    void (*reply)(void *token, struct bytes *reply);
    void *token;
    struct bytes encoded_reply;
    struct task task;  /* Between lanes. */
    struct call *next; /* In a list of the lane. */
    struct {           /* Room for what carries it out. */
        struct shard_submit submit;
        struct shard_command command;
        struct proposal proposal;
        struct group_read read; /* A majority says that this node leads. */
        uint64_t number;
        uint64_t started_ms;
        uint64_t submitted_us; /* loop_turn_us() when submit went to the shard. */
        struct arena arena;    /* Of the present try. */
        struct catalog_plan plan;
        size_t changes_done,
            changes_now; /* Of its changes: in the catalog by earlier commands, and on their way. */
        struct file_reversal *reversal; /* files reverse, in the call's arena. */
        struct bytes text;              /* metrics: as far as it is written. */
        const char *operation;          /* That the plan begins or ends; NULL: none. In arena. */
        const char *waits_as;           /* The proposal that the plan became; NULL: none. In arena. */
        enum request_kind proposed;     /* Of the proposal that is being decided. */
    } exec;
};

/* On lane 0; the call counts as one of the node's until it ends. */
struct call *call_new(struct node *n, uint32_t hops, void (*reply)(void *token, struct bytes *reply),
                      void *token);

/* It is decoded. If who asked records this trace, and this node is the first that was asked, what is done for him
 * is a step of it. */
void call_trace(struct call *c);

/* The call's name, for people. */
const char *call_name(const struct call *c);
bool call_is_repeatable(const struct call *c);

/* --- Ends; from the call's lane --------------------------------------------------- */

/* With this reply; r is borrowed. */
void call_reply(struct call *c, const struct reply *r);
/* With a reply that is encoded already, by another node. Borrowed. */
void call_reply_encoded(struct call *c, struct span reply);
/* With a reply that was encoded elsewhere; taken over. */
void call_reply_made(struct call *c, struct bytes *reply);
/* With an error: what, why, what to do next. */
void call_fail(struct call *c, enum sg_err err, const char *fmt, ...) PRINTF_LIKE(3, 4);
/* With a JSON document. */
void call_json(struct call *c, struct span json);
/* The leader moved on or was lost: find the next one, unless what happened is
 * unknown and repeating could do it twice. */
void call_retry(struct call *c, enum sg_err err, const char *text);
/* Has an earlier try done what is now refused with err and text? Then it is
 * answered so. */
bool call_done_before(struct call *c, enum sg_err err, const char *text);

#endif
