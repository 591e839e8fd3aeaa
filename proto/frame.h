/* What nodes send to each other: frames of messages, versioned by
 * proto/frame.proto.
 *
 * A frame is a header and any number of messages of any number of groups. It is
 * built by appending: frame_begin() once, frame_add() for each message. A
 * message is encoded when it is added, so everything it points to is borrowed
 * for that call only. */
#ifndef PROTO_FRAME_H
#define PROTO_FRAME_H

#include "proto/base/arena.h"
#include "proto/base/limits.h"
#include "proto/base/err.h"

#define IDENTITY_SIZE 16
#define PROOF_SIZE 16

/* Of a data directory: random, made once when it is first used. */
struct identity {
    uint8_t b[IDENTITY_SIZE];
};

/* Who can put it into a frame hears what is sent to the sender's configured address:
 * random, made by the receiver for this sender when its process starts. */
struct proof {
    uint8_t b[PROOF_SIZE];
};

/* Numbers are on the wire: append only. */
enum message_kind {
    MESSAGE_NONE,
    MESSAGE_APPEND_ENTRIES,
    MESSAGE_APPEND_ENTRIES_RESULT,
    MESSAGE_REQUEST_VOTE,
    MESSAGE_REQUEST_VOTE_RESULT,
    MESSAGE_TIMEOUT_NOW,
    MESSAGE_SNAPSHOT_CHUNK,
    MESSAGE_SNAPSHOT_ACK,
    MESSAGE_HELLO,       /* Who I am and what I know; asks for the same. */
    MESSAGE_NODE_STATUS, /* The node's heartbeat. */
    MESSAGE_FORWARD,     /* A client's request on its way to a leader. */
    MESSAGE_FORWARD_REPLY,
    MESSAGE_COMPARE, /* Are the rows of two replicas equal? */
    MESSAGE_READ,    /* Is the sender's term still the receiver's? */
    MESSAGE_KEPT,    /* The bytes of a sealed file, asked for or sent. */
    MESSAGE_JOIN,    /* The leader's: take part in this group. */
    MESSAGE_BEAT,    /* A lane's, in place of the heartbeats of its groups that sleep. */
    MESSAGE_SLEEP,   /* A group falls asleep, or wakes. */
    MESSAGE_KINDS
};

struct message_entry {
    uint64_t term;
    uint8_t type;
    struct span data;
};

struct message_append_entries {
    uint32_t version;
    uint64_t term, prev_log_index, prev_log_term, leader_commit;
    struct message_entry *entries;
    size_t entries_count;
};

struct message_append_entries_result {
    uint32_t version;
    uint64_t term, rejected, last_log_index;
    uint32_t features, capacity;
};

struct message_request_vote {
    uint32_t version;
    uint64_t term, candidate_id, last_log_index, last_log_term;
    bool disrupt_leader, pre_vote;
};

struct message_request_vote_result {
    uint32_t version;
    uint64_t term;
    bool vote_granted, pre_vote;
    uint32_t features, capacity;
};

struct message_timeout_now {
    uint32_t version;
    uint64_t term, last_log_index, last_log_term;
};

/* Part of a group's state rows. The first chunk (offset 0) and every later one
 * carry the same head, so that a receiver can start or refuse at any chunk. */
struct message_snapshot_chunk {
    uint32_t version;
    uint64_t term;        /* The sender's. */
    uint64_t transfer_id; /* Chosen by the sender; a new one restarts. */
    uint64_t last_index, last_term, conf_index;
    struct span conf; /* Encoded configuration at last_index. */
    uint64_t offset, total_size;
    uint64_t checksum; /* Of the whole spool. */
    struct span data;
};

struct message_snapshot_ack {
    uint64_t term, transfer_id;
    uint64_t received; /* Bytes held without a gap; UINT64_MAX: refused, start anew. */
};

/* What a node runs and what it goes by, so that people are told of nodes that
 * differ. program empty: the sender knows of no levels, and speaks level 1. */
/* How far a data directory has been written (supervisor/node/cluster/progress.h). All zeros: unknown. */
struct disk_position {
    uint64_t run;  /* Identifies the process that wrote it. */
    uint64_t tick; /* Grows with its writes, also from one process to the next. */
};

struct message_formats {
    uint32_t level_min, level_max; /* proto/level.h */
    struct span program;           /* Its version. */
    struct span build;             /* Digest of it; empty: unknown. */
    uint64_t catalog_version;
    struct span catalog;       /* Digest of the catalog's objects at that version; empty: none yet. */
    struct span zone;          /* Of the sender's file; empty: it says none. */
    struct disk_position own;  /* The sender's. Unknown until the sender has checked what the receiver saw. */
    struct disk_position seen; /* The receiver's, as the sender last heard it. */
};

enum hello_state { HELLO_FORMING = 1, HELLO_FORMED, HELLO_REFUSED };

struct hello_member {
    uint64_t node;
    struct identity identity;
    uint64_t since; /* As in struct node_settings, as all that follows. */
    /* Of a node that every file names, where it says, they are empty. */
    struct span name, peer, client;
    uint64_t moved;
    uint32_t stage; /* enum node_stage */
};

struct message_hello {
    enum hello_state state;
    bool reply_wanted;
    struct span node_name;
    struct span founders_digest;  /* Of the list of founding members in the configuration. */
    struct hello_member *members; /* By id, once formed: all founders, and who came later. */
    size_t members_count;
    struct span reason; /* With HELLO_REFUSED: why the receiver is refused. */
    struct message_formats formats;
    /* struct proof each, or empty: of a program that knows of none. */
    struct span ask;    /* What the receiver is to put into its frames to the sender. */
    struct span answer; /* The ask of a hello that came under the receiver's name. */
};

/* The sender's clocks in a heartbeat. */
struct clock_beat {
    int64_t wall_ms;       /* Unix time; 0: of a program that tells none. */
    uint64_t mono_ms;      /* Its monotonic clock. */
    uint64_t echo_mono_ms; /* The receiver's monotonic clock as the sender last heard it; 0: not yet. */
    uint64_t echo_held_ms; /* For how long that lay at the sender. */
};

/* How far a group is with the replicas that the catalog wants. */
struct message_placing {
    uint64_t group;
    uint64_t version;    /* Of the catalog, from which on it wants these (supervisor/catalog/catalog.h). */
    uint32_t step;       /* enum group_step (shard/engine/group.h) */
    uint64_t node;       /* That the step is about; 0: none. */
    uint64_t left;       /* Entries that this node still lacks, */
    uint64_t left_bytes; /* and of a snapshot that is on its way to it. */
};

struct message_node_status {
    uint64_t started_ms; /* Wall clock of the sender's start. */
    uint32_t leaders, replicas, stopped_groups;
    bool leaving; /* SIGTERM came: don't hand leadership to it. */
    bool slow;    /* Its disk or a loop takes so long that it should lead nothing. */
    struct span version;
    struct message_formats formats;
    uint32_t files_missing; /* Sealed files of its replicas whose bytes it has not stored yet. */
    uint32_t level_lowest;  /* Of the shards that it leads; 0: it leads none. */
    struct clock_beat clock;
    /* Sets over the endpoints of the catalog at formats.catalog_version (supervisor/node/cluster/reach.h). */
    struct span endpoints_lost, endpoints_reached;
    uint32_t key;        /* The newest that payments are encrypted with, as far as it has it; 0: none. */
    uint32_t keyed;      /* All that it stores is encrypted with this key; 0: not all is, with any. */
    uint64_t rekey_left; /* Payments and files that are not encrypted with the newest. */
    uint64_t key_check;  /* keyring_check() */
    struct message_placing *placings; /* Of groups that it leads and an operation waits for. */
    size_t placings_count;
};

struct message_forward {
    uint64_t request_id; /* Of the sending node. */
    uint32_t hops;
    struct span request; /* proto/client.h */
    uint32_t timeout_ms; /* What is left of the request's own; 0: all of it. */
    /* Who asked the first node, as it was proved there, and by which version of the catalog he
     * was let in; empty and 0: by a program of level 1. */
    struct span who;
    uint64_t catalog_version;
    struct span name;   /* "user/alice"; of a token its owner's. */
    uint32_t roles;     /* As in struct user_settings. */
    uint32_t four_eyes; /* What needs a second person: as in struct defaults_settings. */
    uint64_t number;    /* Given by the first node: in all logs the request has it. */
};

struct message_forward_reply {
    uint64_t request_id;
    struct span reply;
};

/* Numbers are on the wire: append only. */
enum compare_kind {
    COMPARE_QUESTION = 1, /* The leader's: what is your state at index? It is committed. */
    COMPARE_ANSWER,       /* At index, or at the one nearest to it that is still known. */
    COMPARE_DIFFERS,      /* The leader's: a majority has this state there, you have not. */
    COMPARE_UNDECIDED,    /* The leader's: ours differ and no majority decides. Count your rows. */
    COMPARE_ROWS_WANTED,  /* To the leader: my rows are lost; yours, please, of index or later. */
    COMPARE_DISTRUSTED,   /* The leader's: a person does not believe your rows. Get mine. */
    /* Where does your log end? In both, index and index_term are the sender's last entry, and state pairs them. */
    COMPARE_TAIL_QUESTION,
    COMPARE_TAIL_ANSWER,
    COMPARE_KINDS
};

struct message_compare {
    enum compare_kind kind;
    uint64_t term, index, index_term;
    uint64_t state; /* Digest and set hash after that entry, in 8 bytes. */
    bool counted;   /* Of an answer: the sender has counted its rows since, and they are what its own set
                     * hash says. */
    bool is_new; /* Of COMPARE_ROWS_WANTED: the sender has begun and never had any: nothing is wrong there. */
    uint32_t voters, learners; /* Of a tail: the sender's configuration, a bit for each node (id - 1). */
};

/* A round of a leader before it answers from its rows. A receiver of the same term
 * sends it back. */
struct message_read {
    uint64_t term, round;
    bool is_answer;
};

/* Part of a sealed file as the sender keeps it (shard/replica/keeper.h). */
struct message_kept {
    uint64_t file, offset;
    uint64_t size;    /* Of an answer: of the whole file; 0: the sender does not keep it. */
    struct span data; /* From offset on; empty in a question. */
    bool is_answer;
};

/* To a node that the catalog wants as a replica and that says nothing in the group: it may
 * begin one, behind all that was committed when a majority confirmed the sender's term. */
struct message_join {
    uint64_t version; /* As in struct message_placing. */
    uint64_t term, index;
};

/* No replica that fell asleep on this lane of the sender under this epoch has stopped (shard/engine/sleep.c). */
struct message_beat {
    uint32_t lane;
    uint64_t epoch;
};

/* Numbers are on the wire: append only. */
enum sleep_kind {
    SLEEP_ORDER = 1, /* The leader's: the log ends here, and all of it is committed. */
    SLEEP_AGREED,    /* The sender has it, and sleeps. */
    SLEEP_WAKE,      /* To the leader: the sender has woken, and wants heartbeats. */
    SLEEP_KINDS
};

struct message_sleep {
    enum sleep_kind kind;
    uint64_t term, index;
    uint64_t round;           /* Of the order. */
    struct message_beat beat; /* That stands for the sender while it sleeps. */
};

struct message {
    enum message_kind kind;
    uint64_t group; /* 0: the catalog, or none for node messages. */
    union {
        struct message_append_entries append_entries;
        struct message_append_entries_result append_entries_result;
        struct message_request_vote request_vote;
        struct message_request_vote_result request_vote_result;
        struct message_timeout_now timeout_now;
        struct message_snapshot_chunk snapshot_chunk;
        struct message_snapshot_ack snapshot_ack;
        struct message_hello hello;
        struct message_node_status node_status;
        struct message_forward forward;
        struct message_forward_reply forward_reply;
        struct message_compare compare;
        struct message_read read;
        struct message_kept kept;
        struct message_join join;
        struct message_beat beat;
        struct message_sleep sleep;
    };
};

#define FRAME_VERSION 1

struct frame {
    uint32_t version;
    struct span cluster;      /* Name; frames of another cluster are dropped. */
    uint64_t from, to;        /* Node ids. */
    struct identity identity; /* Of the sender's data directory. */
    struct span proof;        /* struct proof, or empty: none is known, or needed. */
    struct message *messages;
    size_t messages_count;
};

/* Appends the header to out (messages of header are ignored). */
void frame_begin(const struct frame *header, struct bytes *out);
/* Appends one message. CHECKs that it keeps the limits. */
void frame_add(const struct message *m, struct bytes *out);
/* SG_INVALID: malformed, another version, a count or value out of range; SG_TOOBIG.
 * Messages of an unknown kind are left out, not an error. Spans point into
 * the arena or into data, which must both outlive out. */
MUST_USE enum sg_err frame_decode(struct span data, struct arena *a, struct frame *out);

#endif
